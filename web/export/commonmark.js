// Writes what the chat has drawn as CommonMark, with GitHub's tables and strikethrough. The chat's own syntax would read
// differently there, and would let HTML through. Here all text is escaped, so only a drawn element becomes markup.

const LINE_END = /\r\n|[\n\v\f\r\u0085\u2028\u2029]/;
const CONTROL = /(?![\t\n])\p{Cc}/gu;
// An underscore within a word is never markup. $ and { are, for some renderers.
const MARKUP = /[\\`*[\]<>~${]|&(?=#?\w+;)|#(?![\p{L}\p{N}])|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;
const LETTER = /[\p{L}\p{N}]/u;
const JOINER = '\u2060'; // invisible; keeps two signs apart
const BLOCKS = 'div, p, pre, blockquote, ul, ol, table, hr, details, summary, h3, h4, h5, h6'; // not translated: tags
const LEFT_OUT = 'button, .code-language, .link-host'; // not translated: a selector
/** @type {Record<string, string>} */
const MARKS = { strong: '**', em: '*', s: '~~' };

/** @param {string} text */
const cleaned = (text) => text.split(LINE_END).join('\n').replace(CONTROL, '\ufffd');

/** @param {string} text */
const oneLine = (text) => text.replaceAll('\n', ' ');

/** @param {string} text */
const escapedLines = (text) => cleaned(text).replace(MARKUP, '\\$&');

/** @param {string} text becomes a part of one line */
export const escaped = (text) => oneLine(escapedLines(text));

/** @type {(text: string, first: string, others?: string) => string} */
const prefixed = (text, first, others = first) =>
  text
    .split('\n')
    .map((line, i) => (line === '' ? others.trimEnd() : (i === 0 ? first : others) + line))
    .join('\n');

/** @param {string} markdown */
export const quoted = (markdown) => prefixed(markdown, '> ');

/** @type {(code: string, least: number) => string} More backticks than the code has in a row. */
const ticksAround = (code, least) =>
  '`'.repeat((code.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length + 1), least));

/** @param {string} text */
function codeSpan(text) {
  const code = oneLine(cleaned(text));
  const [ticks, gap] = [ticksAround(code, 1), /^`|`$|^ .*\S.* $/.test(code) ? ' ' : ''];
  return code && ticks + gap + code + gap + ticks;
}

/** @param {Element} element */
function codeBlock(element) {
  const code = cleaned(element.textContent ?? '');
  const fence = ticksAround(code, 3);
  const language = element.parentElement?.querySelector('.code-language')?.textContent ?? '';
  return `${fence}${language}\n${code}\n${fence}`;
}

/** @param {string} href */
const encoded = (href) => href.replace(/[\s<>\\`]/g, encodeURIComponent);

/** @param {Element} element A mention and a channel lead into the web UI, and stay text. */
function link(element) {
  const [href, label] = [element.getAttribute('href') ?? '', inlineOf(element)];
  if (!/^https?:\/\//.test(href)) return label;
  const isBare = [href, href.replace(/\/$/, '')].includes(element.textContent ?? '');
  if (isBare) return `<${encoded(element.textContent ?? '')}>`;
  const target = encoded(href).replace(/&(?=#?\w+;)/g, '&amp;');
  const host = element.querySelector('.link-host')?.textContent;
  return `[${oneLine(label)}](${/[()]/.test(target) ? `<${target}>` : target})${host ? ` (${escaped(host)})` : ''}`;
}

/**
 * CommonMark ignores a mark beside a space, and one that stands between a letter and punctuation.
 * @type {(element: Element, mark: string) => string}
 */
function marked(element, mark) {
  const content = inlineOf(element);
  const words = content.trim();
  if (words === '') return content;
  const [before, after] = [element.previousSibling?.textContent?.at(-1), element.nextSibling?.textContent?.[0]];
  const gap = (inner = '', outer = '') => (!LETTER.test(inner) && LETTER.test(outer) ? JOINER : '');
  return content.replace(words, () => mark + gap(words[0], before) + words + gap(words.at(-1), after) + mark);
}

/** @type {(node: Node) => string} */
function pieceOf(node) {
  if (!(node instanceof Element)) return escapedLines(node.textContent ?? '');
  if (node.matches(LEFT_OUT)) return '';
  if (node.localName === 'svg') return node.ariaLabel ? `${escaped(node.ariaLabel)}:` : '';
  if (node.localName === 'code' || node.localName === 'pre') return codeSpan(node.textContent ?? '');
  if (node.localName === 'a') return link(node);
  if (Object.hasOwn(MARKS, node.localName)) return marked(node, MARKS[node.localName]);
  return node.matches(`${BLOCKS}, li`) ? `${inlineOf(node)}\n` : inlineOf(node);
}

/** @param {Node[]} nodes Where two pieces meet, they must not make an image, or a longer run of marks. */
function joined(nodes) {
  let text = '';
  for (const piece of nodes.map(pieceOf)) {
    const seam = text.slice(-1) + piece.slice(0, 1);
    if (seam === '![') text = `${text.slice(0, -1)}\\!`;
    text += (['``', '**', '~~'].includes(seam) ? JOINER : '') + piece;
  }
  return text;
}

/** @param {Element} element */
function inlineOf(element) {
  const nodes = [...element.childNodes];
  return element.querySelector(':scope > .link-host') ? joined(nodes).trimEnd() : joined(nodes);
}

/** @param {string} line Its start could make a list, a rule, a heading, a table or code. */
const textLine = (line) =>
  line
    .trimEnd()
    .replace(/^[ \t]+/, (blanks) => blanks.replaceAll('\t', '    ').replaceAll(' ', '\u00a0'))
    .replace(/^[-+=:|#]/, '\\$&')
    .replace(/^(\d+)([.)])/, '$1\\$2');

/** @param {Node[]} nodes Two spaces at the end of a line keep its break. */
const paragraphsOf = (nodes) =>
  joined(nodes)
    .split('\n')
    .map(textLine)
    .join('\n')
    .split(/\n{2,}/)
    .map((paragraph) => paragraph.replace(/^\n|\n$/g, '').replaceAll('\n', '  \n'));

/** @param {Element} element In the chat each item keeps its own number. Here that takes a new list, by another sign. */
function list(element) {
  let [next, sign] = [Number(element.getAttribute('start') ?? 1), '.'];
  const items = [...element.children].map((item, i) => {
    const number = Number(item.getAttribute('value') ?? next);
    if (i > 0 && number !== next) sign = sign === '.' ? ')' : '.';
    next = number + 1;
    const marker = element.localName === 'ol' ? `${number}${sign} ` : '- ';
    const content = blocksOf(item).reduce((all, block) => all + (/^(-|1\.) /.test(block) ? '\n' : '\n\n') + block, '');
    return prefixed(content.replace(/^\n+/, '') || JOINER, marker, ' '.repeat(marker.length));
  });
  return items.join('\n');
}

/** @param {HTMLTableElement} element */
function table(element) {
  const rows = [...element.rows].map((row) => [...row.cells]);
  const columns = Array.from({ length: Math.max(0, ...rows.map(({ length }) => length)) }, (_, i) => i);
  /** @type {(cell?: Element) => string} */
  const content = (cell) => (cell ? oneLine(inlineOf(cell)).trim().replaceAll('|', '\\|') : '');
  /** @type {(cell?: Element) => string} */
  const rule = (cell) => (cell?.matches('.is-right') ? '--:' : cell?.matches('.is-centered') ? ':-:' : '---');
  /** @type {(cells: Element[], write: typeof rule) => string} */
  const line = (cells, write) => `| ${columns.map((i) => write(cells[i])).join(' | ')} |`;
  const lines = rows.flatMap((cells, i) =>
    i === 0 ? [line(cells, content), line(cells, rule)] : line(cells, content),
  );
  return [...(element.caption ? blocksOf(element.caption) : []), columns.length > 0 ? lines.join('\n') : ''];
}

/** @type {(element: Element) => string | string[]} */
function blockOf(element) {
  const { localName } = element;
  if (element instanceof HTMLTableElement) return table(element);
  if (localName === 'pre') return codeBlock(element);
  if (localName === 'blockquote') return quoted(commonMarkOf(element));
  if (localName === 'ul' || localName === 'ol') return list(element);
  if (localName === 'hr') return '***';
  if (/^h\d$/.test(localName)) return `${'#'.repeat(Number(localName[1]))} ${oneLine(inlineOf(element))}`;
  if (element.matches('.block-title') && !element.querySelector(`${BLOCKS}, strong`)) {
    const title = marked(element, MARKS.strong);
    return oneLine(title).trim();
  }
  return blocksOf(element);
}

/** @type {(element: Element) => string[]} */
function blocksOf(element) {
  /** @type {string[]} */
  const blocks = [];
  /** @type {Node[]} */
  let run = [];
  for (const node of element.childNodes) {
    if (node instanceof Element && (node.matches(BLOCKS) || node.querySelector(BLOCKS))) {
      blocks.push(...paragraphsOf(run), ...[blockOf(node)].flat());
      run = [];
    } else {
      run.push(node);
    }
  }
  return [...blocks, ...paragraphsOf(run)].filter(Boolean);
}

/** @param {Element} element */
export function commonMarkOf(element) {
  element.normalize();
  return blocksOf(element).join('\n\n');
}
