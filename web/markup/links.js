// Addresses in a text that are links: only http and https, and only so that no link reads as another host
// than it leads to.

export const LENGTH_MAX = 2048;
// The whole host and the start of the path, what is left out, and the end.
export const LONG_ADDRESS = /^(.*?[^:/][/?#].{10})(.{20,})(.{10})$/u;
const ENCLOSED_MAX = 8192; // of an address in brackets, such as a dashboard's query
const BEFORE_MAX = 40; // UTF-16 units that are examined before an address

// An address ends at white space, quotes, angle brackets, and at characters that are invisible or
// change the direction of writing: a misleading address is no link.
// Persian writes words with a non-joiner.
const ADDRESS = /(?:https?:\/\/|www\.)(?:[^\s<>"`“”„«»\p{C}]|(?<=\p{sc=Arabic})\u200c(?=\p{sc=Arabic}))+/iuy;
const BRACKETED = /<((?:https?:\/\/|www\.)[^\0- <>]*)>/iy;
const AFTER = new Set('.,;:!?|·—‘’،؛؟।'); // ends the sentence, not the address
// Where the sentence goes on without a space: at its punctuation, and at a bracket or an emoji after ASCII.
// Letters and a single dash may be part of a path, as in /wiki/LG전자.
const SENTENCE = /[、。，；：！？…]|——|(?<=[!-~])[（「『【《〈\p{Emoji_Presentation}]/u;
const NEXT_ADDRESS = /[,;|]https?:\/\//; // except in a query
const AFTER_HOST = /['’—]|(?<=\.[a-z]{2,24}|:\d{2,5})[^\0-\u024f]/iu;
const PAIRS = new Map([[')', '('], [']', '['], ['}', '{'], ['）', '（'], ['」', '「'], ['』', '『'], ['】', '【'], ['》', '《'], ['〉', '〈']]);
const HOST = /^(?:[a-z0-9._-]+|\[[0-9a-f:]+\])$/;
// A label may have escaped brackets, or pairs of them. It may also end with a backslash, as in [C:\](…).
const LABEL = /\[((?:[^\\[\]\n]|\\[[\]]|\\(?![[\]])|\\(?=\]\()|\[[^\\[\]\n]*\](?!\()){0,2000})\]\(/y;
const TARGET = /^(?:<(https?:\/\/[^\0- <>]+)>|(https?:\/\/[^\s<>"`\p{C}]+))/iu;
const TARGET_END = /(?: +"[^"\n]*")?\)/y; // the title is not shown
const BLANKS = /[\s\p{Cc}\u115f\u1160\u2800\u3164\uffa0]+/gu;

// In a label: the host after a scheme, one that begins with www, or one before a path.
const NAMED_HOST = /(?::\/\/|^(?=www\.|[^\s/.]+\.[^\s/]+\/))([^\s/?#]*)/gu;

// Scripts whose letters do not resemble Latin ones, apart from a few strokes.
const DISTINCT = /^[\p{Script=Han}\p{Script=Hiragana}\uac00-\ud7a3]+$/u;
const LIKE_PUNCTUATION = /[丿乀乁丶丨一くへ〇\u2e80-\u2fdf\u3021-\u3029]/u;

// Characters that end an address without a visible gap. The text on their other side reads as part of it.
const UNSEEN = String.raw`(?:(?![\n\r\t])[\p{C}\u2006\u2009\u200a\u202f\u205f])`;
const GOES_ON = new RegExp(String.raw`(?:${UNSEEN}|\x60)+[.:]?(?:${UNSEEN})*[\p{L}\p{N}@_-]`, 'uy');
const SEEMS_BEGUN = new RegExp(String.raw`[!-~]${UNSEEN}+$|^${UNSEEN}{${BEFORE_MAX / 2},}$`, 'u');

// Only punctuation stands between an address and the white space on that side.
const FREE_BEFORE = /(?<=(?:^|[ \t\n，。：（「])[(["'“*_~]{0,8})/y;
const FREE_AFTER = /[.,;:!?)\]"'”*_~]{0,8}(?:[ \t\n，。、）」]|$)/y;

/** @type {(pattern: RegExp, text: string, at: number) => boolean} */
function isAt(pattern, text, at) {
  pattern.lastIndex = at;
  return pattern.test(text);
}

// Where the first bracket closes that the address has not opened.
function unpairedAt(address) {
  const depths = new Map([...PAIRS.values()].map((open) => [open, 0]));
  for (let at = 0; at < address.length; at += 1) {
    const sign = address[at];
    const open = PAIRS.get(sign);
    if (depths.has(sign)) depths.set(sign, depths.get(sign) + 1);
    else if (open && depths.get(open) > 0) depths.set(open, depths.get(open) - 1);
    else if (open && !/[A-Za-z\d/]/.test(address[at + 1] ?? '')) return at;
  }
  return address.length;
}

// Removes what belongs to the sentence: "(see http://a/b)." ends at b; http://a/b_(c) keeps its
// parenthesis. `open` has the quotation mark and the marks of emphasis that are open before it.
function trimmed(run, open) {
  const hostEnd = /^(?:\w+:\/\/)?[^/?#]*/.exec(run)[0].length;
  const ends = [run.search(SENTENCE), run.split('?', 1)[0].search(NEXT_ADDRESS), run.slice(0, hostEnd).search(AFTER_HOST), unpairedAt(run),
    ...[...open].filter((sign) => sign !== '_').map((sign) => run.indexOf(sign === "'" ? sign : sign + sign))];
  // What looks like the rest of the host stays, so that it cannot disguise the link.
  const isEnd = (at) => at > 0 && (run[at] === "'" || !/\.\p{L}/u.test(run.slice(at, hostEnd)));
  let end = Math.min(run.length, ...ends.filter(isEnd));
  const hasQuoted = /[=:(,]'[^']*'$/.test(run.slice(0, end).replace(/[.,;:!?]{1,3}$/, ''));
  const isOutside = (sign) => AFTER.has(sign) || (sign === "'" && !hasQuoted) ||
    ('*_~'.includes(sign) && (open.includes(sign) || end <= hostEnd));
  while (end > 0 && isOutside(run[end - 1])) end -= 1;
  return run.slice(0, end);
}

const withScheme = (address) => address.replace(/^(?=www\.)/i, 'https://');

// A name before an @ can disguise an address, and so can punctuation in its host.
export function targetOf(address) {
  try {
    const url = new URL(withScheme(address));
    const isPlain = ['http:', 'https:'].includes(url.protocol) && HOST.test(url.hostname) && url.username === '' && url.password === '';
    return isPlain ? url : null;
  } catch {
    return null;
  }
}

const authorityOf = (address) => withScheme(address).replace(/^\w+:\/\//, '').split(/[/?#]/, 1)[0];
/** @param {string} address */
const endsWithHost = (address) => withScheme(address).endsWith(`//${authorityOf(address)}`);

// Returns whether the host is written as the browser reads it: without look-alike letters, escapes or backslashes.
function showsItsHost(address, url) {
  const written = authorityOf(address).replace(/:\d+$/, '').split('.');
  const real = url.hostname.split('.');
  return written.length === real.length && written.every((label, i) =>
    (/^[!-~]*$/.test(label) ? label.toLowerCase() === real[i] : DISTINCT.test(label) && !LIKE_PUNCTUATION.test(label)));
}

// The address that begins at `at`: {text, href, shown, needsGap}; `href` is null if `text` must not be a link, `shown` is
// what the link says, and `needsGap` is true if the text beside it could read as a part of it. `isCut`: the text
// continues, so that an address at its end is incomplete. `openMarks`: those of the emphasis that it may stand in.
export function addressAt(text, at, { isCut = false, openMarks = '' } = {}) {
  ADDRESS.lastIndex = at;
  const run = ADDRESS.exec(text)?.[0] ?? '';
  const end = at + run.length;
  const hasOpenHost = endsWithHost(run) && isAt(GOES_ON, text, end);
  const isWhole = run.length <= LENGTH_MAX && !(isCut && end === text.length) && !hasOpenHost;
  const address = isWhole ? trimmed(run, text[at - 1] === "'" ? `${openMarks}'` : openMarks) : run;
  const url = isWhole && !SEEMS_BEGUN.test(text.slice(Math.max(0, at - BEFORE_MAX), at)) ? targetOf(address) : null;
  if (!url) return { text: run, href: null };
  const needsGap = endsWithHost(address) && !isAt(FREE_AFTER, text, at + address.length);
  return { text: address, href: url.href, shown: showsItsHost(address, url) ? address : url.href, needsGap };
}

// The <address> that begins at `at`, as addressAt() returns it, with its `length`; null: none.
export function bracketedAt(text, at) {
  BRACKETED.lastIndex = at;
  const [whole, address] = BRACKETED.exec(text) ?? [];
  if (!whole) return null;
  const url = address.length <= ENCLOSED_MAX ? targetOf(address) : null;
  const isLegible = url && showsItsHost(address, url) && !/[\s\p{C}]/u.test(address);
  const needsGap = !isAt(FREE_BEFORE, text, at) || !isAt(FREE_AFTER, text, at + whole.length);
  return { length: whole.length, text: address, href: url?.href ?? null, shown: isLegible ? address : url?.href, needsGap };
}

// The address after the "(" of a link, and the length up to the ")"; null: none.
function targetAt(text) {
  const [whole = '', bracketed, run] = TARGET.exec(text) ?? [];
  let end = bracketed ? whole.length : 0;
  for (let depth = 0; end < whole.length && (whole[end] !== ')' || depth > 0); end += 1) {
    depth += Number(whole[end] === '(') - Number(whole[end] === ')');
  }
  TARGET_END.lastIndex = end;
  return whole && TARGET_END.test(text) ? { address: bracketed ?? run.slice(0, end), length: TARGET_END.lastIndex } : null;
}

// The [label](address) that begins at `at`: {length, label, href, host}; null: none. `isMisleading`: the label is
// itself the address of another host. `isImage`: a "!" before it is part of it, and the label may be empty.
export function labelledAt(text, at) {
  LABEL.lastIndex = at;
  const [head, written] = LABEL.exec(text) ?? [];
  const isImage = text[at - 1] === '!' && text[at - 2] !== '\\';
  const target = head && (written || isImage) ? targetAt(text.slice(at + head.length, at + head.length + ENCLOSED_MAX)) : null;
  const url = target ? targetOf(target.address) : null;
  if (!url) return null;
  const label = written.replace(/\\(?=[[\]])|\p{Bidi_Control}/gu, '').replace(BLANKS, ' ').replace(/(\p{M}{3})\p{M}+/gu, '$1').trim();
  const legible = label.normalize('NFKC').replace(/[\p{C}\p{Default_Ignorable_Code_Point}*_~`<>]/gu, '').toLowerCase();
  const isMisleading = [...legible.matchAll(NAMED_HOST)].some(([, host]) => host !== url.host);
  return { length: head.length + target.length, label: label || url.host, href: url.href, host: url.host, isMisleading, isImage };
}
