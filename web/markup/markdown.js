// Shows a message's Markdown, from the tokens of parser.js. Nodes are created one by one, and nothing is parsed as
// HTML, so no text can do more than look different.
import { make } from '../lib/dom.js';
import { emojiElement } from './emoji_element.js';
import { LONG_ADDRESS } from './links.js';
import { Parser } from './parser.js';
import { imported } from '../lib/download.js';
import { isRightToLeft, t } from '../languages/translate.js';

/** @typedef {import('./parser.js').Token} Token */
/** @typedef {HTMLElement | string} Piece */
/** @typedef {NonNullable<Parameters<Parser['inline']>[1]>} Place */
/** @typedef {(found: any) => Piece} Refer makes the element of a reference, as references.js finds it */

const EMPHASIS_DEPTH_MAX = 8;
const NEIGHBORS_MAX = 80; // UTF-16 units from a link to the host that is shown for it
const GAP_MAX = 24; // of them, between two links
// Words with single spaces: nothing that is invisible, wide, or like the dot of a host.
const PLAIN = /^(?: ?[\w\p{sc=Latn}\p{sc=Cyrl}\p{sc=Han}ぁ-ゖァ-ヺー、,:;#/()'&|+-]| ·(?= ))* ?$/u;
const HEADING_LEVEL_MIN = 3; // below those of the page

// These would show the text after them backwards. Code keeps them, for copying; its direction is isolated.
/** @param {string} text */
export const withoutOverrides = (text) => text.replace(/[\u202d\u202e]/g, '');

// Such a link sends no referrer, and gives the other site no access to the page.
/** @type {(link: {href: string, needsGap?: boolean}, ...children: Piece[]) => HTMLElement} */
export const linkTo = ({ href, needsGap }, ...children) =>
  make(
    'a',
    { href, target: '_blank', rel: 'noopener noreferrer', ...(needsGap && { class: 'link-apart' }) },
    ...children,
  );

/** @param {{href: string, shown: string}} link The style sheet hides the middle of a long one, so a selection still has it. */
function bareLink(link) {
  const [, start, middle, end] = LONG_ADDRESS.exec(link.shown) ?? [];
  if (!middle) return linkTo(link, link.shown);
  return linkTo(link, start, make('span', { class: 'link-middle', title: link.shown }, middle), end);
}

/** @param {string} href */
const isOfThisPage = (href) => href.split(/[?#]/, 1)[0] === globalThis.location?.href.split(/[?#]/, 1)[0];

/** @type {(link: {href: string, host: string, isMisleading: boolean, sharesHost?: boolean}, label: Piece[]) => HTMLElement} */
export function labelledLink(link, label) {
  if (link.isMisleading) return make('span', {}, make('bdi', {}, ...label), ' (', linkTo(link, link.href), ')');
  return linkTo(
    link,
    make('bdi', {}, ...label),
    ...(link.sharesHost || isOfThisPage(link.href) ? [] : [' ', make('span', { class: 'link-host' }, link.host)]),
  );
}

/**
 * Of neighboring links to one host, only the last shows it. Nothing between them may read as a host, or reorder them.
 * @param {Token[]} tokens of a line
 */
function shareHosts(tokens) {
  if (tokens.some(({ content }) => /\p{Bidi_Control}/u.test(content))) return;
  let [host, words, gap] = ['', '', 0];
  for (const { type, content, meta } of tokens.toReversed()) {
    const hasHost = type === 'labelled' && !meta.isMisleading && !isOfThisPage(meta.href);
    if (host) words = (hasHost ? meta.label : content) + words;
    const isNear = words.length <= NEIGHBORS_MAX && gap <= GAP_MAX && PLAIN.test(words);
    gap = hasHost ? 0 : gap + content.length;
    if (hasHost) meta.sharesHost = isNear && host === meta.host;
    if (hasHost && !meta.sharesHost) [host, words] = [meta.host, meta.label];
    else if (!hasHost && (!isNear || type === 'labelled' || type === 'address')) [host, words] = ['', ''];
  }
}

/** @type {WeakMap<Element, () => string | undefined>} by the Copy button of its block */
export const codeToCopy = new WeakMap();

/** @type {(token: {content: string, info?: string}, whole?: () => string | undefined) => HTMLElement} */
export function codeBlock({ content, info: language }, whole = () => content) {
  const code = make('code', {}, content);
  const copy = make('button', { type: 'button', class: 'text-button copy', 'data-copies': 'code' }, t('Copy|verb'));
  codeToCopy.set(copy, whole);
  if (language)
    imported(() => import('./highlight.js')).then(
      ({ highlight }) => highlight(code, language),
      () => {},
    ); // else it stays plain
  return make(
    'div',
    { class: 'code-block', ...(isRightToLeft && { dir: 'ltr' }) }, // or its button would decide the text's direction
    language ? make('span', { class: 'code-language' }, language) : null,
    make('pre', { tabindex: '0', dir: 'ltr' }, code),
    copy,
  );
}

/** @type {(text: string, line: number) => string | undefined} Returns the code that begins at a line. */
function codeAt(text, line) {
  const parser = new Parser(text, { isCut: true });
  const block = parser.blocks.find(({ nesting, map }) => nesting === 0 && map?.[0] === line);
  const tokens = block?.type === 'text' ? parser.inline(block.content) : [block];
  return tokens.find((token) => token?.type === 'code_block')?.content;
}

/** @param {string} box */
const boxElement = (box) =>
  make(
    'span',
    {
      class: 'task-box',
      role: 'checkbox',
      'aria-checked': `${box === '☑'}`,
      'aria-disabled': 'true',
      'aria-label': t('Done|task'),
    },
    `${box} `,
  );

/** @type {(token: Token, first: Token) => [name: string, attributes: Record<string, string | null>]} */
function elementOf({ type, tag, info, markup }, first) {
  if (type === 'heading_open') return [`h${Math.min(6, HEADING_LEVEL_MIN + Number(tag[1]) - 1)}`, {}];
  if (markup === '-' && tag === 'li' && /^[\p{Sc}.]?\p{Nd}/u.test(first.content))
    return [tag, { class: 'may-be-minus' }];
  return [tag, { value: info ? String(Number(info)) : null }]; // each item keeps its own number
}

class Drawing {
  #parser;
  #refer;
  #whole;
  #next = 0; // of the blocks
  #line = 0; // the first that is not drawn

  /**
   * @param {Parser} parser
   * @param {Refer} refer
   * @param {string} [whole] the text of which the parser has the beginning
   */
  constructor(parser, refer, whole) {
    this.#whole = whole;
    this.#parser = parser;
    this.#refer = refer;
  }

  /** @type {(text: string, place: Place) => Piece[]} */
  inline(text, place) {
    return this.#marked(this.#parser.inline(text, place));
  }

  /** @param {Token[]} tokens */
  #marked(tokens) {
    /** @type {Piece[][]} */
    const open = [[]];
    shareHosts(tokens);
    for (const token of tokens) {
      if (token.nesting > 0) {
        open.push([]);
        continue;
      }
      const inner = token.nesting < 0 ? (open.pop() ?? []) : null;
      const outer = open[open.length - 1];
      if (!inner) outer.push(this.#piece(token));
      else if (open.length > EMPHASIS_DEPTH_MAX) outer.push(token.markup, ...inner, token.markup);
      else outer.push(make(token.tag, {}, ...inner));
    }
    return open[0];
  }

  /** @type {(token: Token) => Piece} */
  #piece(token) {
    const { type, content, meta } = token;
    switch (type) {
      case 'code_inline':
        return make('code', {}, content);
      case 'code_block':
        return codeBlock(token);
      case 'emoji':
        return emojiElement(content);
      case 'reference':
        return this.#refer(meta);
      case 'address':
        return bareLink(meta);
      case 'labelled':
        return labelledLink(meta, this.inline(meta.label, { isLabel: true }));
      default:
        return withoutOverrides(content);
    }
  }

  /** @type {(token: Token, place: Place) => HTMLElement} */
  #table(
    {
      meta: {
        rows: [head, ...body],
        alignments,
      },
    },
    place,
  ) {
    const row = (/** @type {string[]} */ cells) =>
      make(
        'tr',
        {},
        ...cells.map((text, i) =>
          make(cells === head && text !== '' ? 'th' : 'td', { class: alignments[i] }, ...this.inline(text, place)),
        ),
      );
    return make(
      'div',
      { class: 'table-block', tabindex: '0' },
      make('table', {}, make('thead', {}, row(head)), make('tbody', {}, ...body.map(row))),
    );
  }

  /**
   * Draws the blocks up to the end of their parent. Empty lines have no tokens, and are put back.
   * @param {number} end the line after the parent, or 0 if its last empty lines are left to its own parent
   * @param {boolean} isQuoted a quotation mentions nobody
   * @returns {Piece[]}
   */
  blocks(end, isQuoted, isList = false) {
    const { blocks, lineCount } = this.#parser;
    /** @type {Piece[]} */
    const nodes = [];
    let isAfterText = false;
    const skipTo = (/** @type {number} */ line, isText = false) => {
      const breaks = line - this.#line + Number(isText) - Number(!isAfterText);
      if (breaks > 0 && !isList) nodes.push('\n'.repeat(breaks));
      this.#line = Math.max(this.#line, line);
    };
    for (let token = blocks[this.#next++]; token && token.nesting >= 0; token = blocks[this.#next++]) {
      const [first, next] = token.map ?? [];
      const isText = token.type === 'text' || token.type === 'inline';
      const place = { isQuiet: isQuoted || token.meta?.isQuiet, isLast: next >= lineCount };
      skipTo(first, isText);
      isAfterText = false;
      if (isText) {
        const tokens = this.#parser.inline(token.content, place);
        if (token.meta?.box) nodes.push(boxElement(token.meta.box));
        nodes.push(...this.#marked(tokens));
        isAfterText = tokens.at(-1)?.type !== 'code_block';
      } else if (token.nesting > 0) {
        const isQuote = token.tag === 'blockquote';
        nodes.push(
          make(
            ...elementOf(token, blocks[this.#next]),
            ...this.blocks(isQuote ? next : 0, isQuoted || isQuote, token.type.endsWith('list_open')),
          ),
        );
      } else {
        const whole = next >= lineCount - 1 && this.#whole; // a cut after a line break leaves an empty line
        nodes.push(
          token.type === 'table'
            ? this.#table(token, place)
            : codeBlock(token, whole ? () => codeAt(whole, first) : undefined),
        );
      }
      if (token.nesting === 0) this.#line = next;
    }
    skipTo(end);
    return nodes;
  }
}

/**
 * Returns the nodes of a text. `isCut`: the text continues, as in `whole`. `mentioned`: as the message has stored it.
 * @param {string} text
 * @param {{isCut?: boolean, whole?: string, mentioned?: import('./parser.js').Mentioned, refer?: Refer}} options
 */
export function markedNodes(text, { refer = (found) => found.text, whole, isCut = Boolean(whole), mentioned } = {}) {
  const parser = new Parser(text, { isCut, mentioned });
  const drawing = new Drawing(parser, refer, whole);
  if (parser.action) return [make('em', {}, ...drawing.inline(parser.action, { isLast: true }))];
  return drawing.blocks(parser.lineCount, false);
}

/**
 * Returns the nodes of a text on one line, such as a topic. Emphasis, code and links stay, and blocks lose their form.
 * @param {string} text
 * @returns {Piece[]}
 */
export function lineNodes(text) {
  const parser = new Parser(text.replace(/\p{Bidi_Control}/gu, ''));
  const drawing = new Drawing(parser, (found) => found.text);
  /** @param {string} line */
  const draw = (line) =>
    drawing
      .inline(line, { isQuiet: true })
      .map((piece) =>
        typeof piece !== 'string' && piece.className === 'code-block' ? (piece.querySelector('code') ?? '') : piece,
      );
  return [...parser.lines()]
    .flatMap(({ lead, cells, isCode }) => [
      ' ',
      lead,
      ...(isCode ? [make('code', {}, ...cells)] : draw(cells.join(' | '))),
    ])
    .slice(1);
}
