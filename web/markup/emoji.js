// All emoji with their names and short codes, fetched on first use. scripts/vendor.py generates the data.
import { download } from '../lib/download.js';

/** @typedef {[text: string, label: string, codes: string, tags: string, version: number, tones?: string[]]} Row */
/**
 * @typedef {object} Emoji
 * @property {string} text
 * @property {string} label
 * @property {string[]} codes without their colons
 * @property {string} words to search in, each after a space
 * @property {number} version of Unicode's emoji that introduced it
 * @property {string[]} tones its five skin tones, or none
 */

// The letters of Chinese, Japanese, Korean, Thai and their neighbors: a word needs no space before what follows it.
const UNSPACED = String.raw`[\u0e00-\u109f\u1780-\u17ff\u3005-\u9fff\uac00-\ud7a3\uff66-\uff9f\u{20000}-\u{3ffff}]`;
export const SPACED_LETTER = String.raw`(?!${UNSPACED})[\p{L}\p{N}]`;
// One character of an emoji's name, as in node/chat/emoji/emoji.c.
export const NAME_CHARACTER = String.raw`[a-z0-9_+\-\u00df-\u061b\u061d-\u167f\u1681-\u1fff\u3005-\ud7ff\uf900-\ufdff\ufe70-\ufefc\uff01-\uffdc\u{20000}-\u{3ffff}]`;
// A number must stand alone, and not be the port in "[::1]:443: refused".
const CODE = new RegExp(
  String.raw`(?<!${SPACED_LETTER}|[/\\])(?!(?<=[\]\p{L}\p{N}]):\d+:|:\d+:[\p{L}\p{N}]):(${NAME_CHARACTER}{1,62}):(?!${SPACED_LETTER})`,
  'uy',
);
const CODES_BEFORE = new RegExp(String.raw`(?:^|[^\w:])(?::${NAME_CHARACTER}+:)+$`, 'u');
const BEFORE_MAX = 200; // UTF-16 units

/** @param {string} text */
const wordsOf = (text) =>
  ` ${text
    .toLowerCase()
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .replace(/[\s_:,-]+/gu, ' ')
    .trim()}`;

class Catalog {
  /** @type {Map<string, Emoji[]>} by the name of the group; empty until it has loaded */
  groups = new Map();
  /** @type {Map<string, Emoji>} by short code and by text */
  #index = new Map();
  /** @type {Promise<boolean> | null} */
  #loading = null;

  /** Resolves to whether the data is there. After a failure, the next call tries again. */
  load() {
    this.#loading ??= download(new URL('../vendor/emoji/emoji.json', import.meta.url).href)
      .then((text) => {
        this.fill(JSON.parse(text));
        return true;
      })
      .catch(() => {
        this.#loading = null;
        return false;
      });
    return this.#loading;
  }

  /** @param {Record<string, Row[]>} data */
  fill(data) {
    for (const [name, rows] of Object.entries(data)) {
      this.groups.set(
        name,
        rows.map(([text, label, codes, tags, version, tones = []]) => {
          const emoji = {
            text,
            label,
            codes: codes.split(' '),
            words: wordsOf(`${label} ${codes} ${tags}`),
            version,
            tones,
          };
          for (const key of [text, ...tones, ...emoji.codes]) if (!this.#index.has(key)) this.#index.set(key, emoji);
          return emoji;
        }),
      );
    }
  }

  /** @param {string} key a short code, or the emoji itself */
  get(key) {
    return this.#index.get(key);
  }

  /**
   * The emoji that have a word beginning with each word of the query. Matches of a short code come first.
   * @param {string} query
   */
  search(query) {
    const code = query.trim().toLowerCase().replace(/^:|:$/g, '').replaceAll(' ', '_');
    const exact = this.get(code);
    const words = wordsOf(query).slice(1).split(' ');
    const found = [...this.groups.values()]
      .flat()
      .filter((emoji) => words.every((word) => emoji.words.includes(` ${word}`)));
    const begun = found.filter(({ codes }) => codes.some((other) => other.startsWith(code)));
    return [...new Set([...(exact ? [exact] : []), ...begun, ...found])];
  }
}

export const catalog = new Catalog();

/**
 * The name between two colons at `at`, unless it is part of something else, such as 10:30:00 or a::b::c.
 * @param {string} text
 * @param {number} at
 */
export function shortCodeAt(text, at) {
  if (text[at - 1] === ':' && !CODES_BEFORE.test(text.slice(Math.max(0, at - BEFORE_MAX), at))) return null;
  CODE.lastIndex = at;
  return CODE.exec(text)?.[1] ?? null;
}
