// Reduces the HTML that programs put on the clipboard to plain elements. They format by styles, as in Google Docs'
// <b style="font-weight:normal">, and Word's lists are paragraphs. All nodes stay in a document without a window, which
// runs and fetches nothing.

/**
 * @typedef {object} Look what a text inherits. The first five are named after the elements that they become.
 * @property {string} [a] the address
 * @property {boolean} [strong]
 * @property {boolean} [em]
 * @property {boolean} [s]
 * @property {boolean} [code]
 * @property {boolean} [keepsSpace]
 * @property {boolean} [isHeading]
 * @property {number} depth
 */
/** @typedef {Look & {text: string}} Run */

const ELEMENTS_MAX = 30000;
const TEXT_MAX = 131072; // UTF-16 units, with the addresses
const SPACE_MAX = 1000; // in a row
const BREAKS_MAX = 2000;
const DEPTH_MAX = 100;
const MARKS = /** @type {const} */ (['strong', 'em', 's', 'a', 'code']);
const UNSEEN = 'script, noframes, noscript, template, title, xml, iframe, object, svg, annotation, comment, [hidden]'; // not translated: a selector
const OWN_CONTROLS = '.link-host, .code-language, [data-copies], .message > .avatar, .message > .actions';
const KEPT_BLOCK = /^(?:h[1-6]|p|blockquote|[uo]l|li|table|caption|t[rdh]|thead|tbody|tfoot|br|hr)$/;
const OTHER_BLOCK =
  /^(?:div|section|article|header|footer|main|aside|nav|address|center|figure|figcaption|d[ltd]|details|summary|form|option)$/;
// The parser reopens each unclosed one of these in every later block, so 10 kB could make 400,000 elements.
const REOPENED = /<(\/?)(?=(?:[abisu]|big|code|em|font|nobr|small|strike|strong|tt)[\s/>])/gi;
const MONOSPACE = /\bmono\b|monospace|courier|consolas|menlo|monaco/;

/** @param {string} html Excel has bold and italics in its style sheet. Returns them by class. */
const classStylesOf = (html) =>
  new Map(
    [...html.matchAll(/\.((?:xl|font)\d+)\s*\{([^{}]*)\}/g)].map(([, name, rules]) => [
      name,
      rules
        .match(/\bfont-(?:weight|style): ?\w{1,9}/g)
        ?.slice(0, 2)
        .join(';'),
    ]),
  );

/** @param {Element} element */
const stylesOf = (element, ofClass = '') =>
  new Map(
    `${ofClass};${element.getAttribute('data-style') ?? ''}`
      .toLowerCase()
      .split(';')
      .map((rule) => /** @type {[string, string]} */ (rule.split(':', 2).map((word) => word.trim()))),
  );

/** @param {string} html Styles and handlers are renamed, because the Content-Security-Policy would drop and report each. */
export function parsed(html) {
  if ((html.match(/<(?:[a-z]|\/(?:p|br)\b)/gi) ?? []).length > ELEMENTS_MAX) return null;
  const quiet = html.replace(REOPENED, '<$1x-').replace(/<\/?[a-z][^<>]*>/gi, (tag) =>
    tag
      .replace(/\s(style|on[a-z]+)(?=\s*=)/gi, ' data-$1')
      .replace(/^(<\/?)style\b/i, '$1noframes')
      .replace(/^<(?:base|link|meta)\b/i, '<wbr'),
  );
  const lacksTable = /<tr\b/i.test(html) && !/<table\b/i.test(html); // Excel's fragment begins inside it
  return new DOMParser().parseFromString(lacksTable ? `<table>${quiet}` : quiet, 'text/html');
}

/** @type {(element: Element, styles: Map<string, string>, outer: Look) => Look} */
function lookOf(element, styles, outer) {
  /** @type {(style: string, pattern: RegExp, tags: string, inherited?: boolean) => boolean} */
  const has = (style, pattern, tags, inherited = false) =>
    (styles.get(style) ?? 'inherit') === 'inherit'
      ? inherited || element.matches(tags)
      : pattern.test(styles.get(style) ?? '');
  const isHeading = outer.isHeading || element.matches('h1, h2, h3, h4, h5, h6, th');
  const href = element.matches('x-a:not(.reference)') ? (element.getAttribute('href')?.trim() ?? '') : '';
  return {
    a: /^(?:https?:\/\/|mailto:)/i.test(href) ? href : outer.a,
    strong: !isHeading && has('font-weight', /bold|[6-9]\d\d/, 'x-b, x-strong', outer.strong),
    em: has('font-style', /italic|oblique/, 'x-i, x-em', outer.em),
    s:
      outer.s ||
      ['text-decoration', 'text-decoration-line'].some((style) => has(style, /line-through/, 'x-s, del, x-strike')),
    code: has('font-family', MONOSPACE, 'x-code, x-tt, kbd, samp', outer.code), // not translated: a selector
    keepsSpace: has(
      styles.has('white-space') ? 'white-space' : 'white-space-collapse',
      /pre|break-spaces/,
      '.message .text',
      outer.keepsSpace,
    ),
    isHeading,
    depth: outer.depth + 1,
  };
}

export class ClipboardHtml {
  /** The text that was left out on purpose. */
  dropped = '';
  /** Whether some text is not code. */
  hasProse = false;
  #document;
  #plain;
  #classStyles;
  #units = 0;
  #breaks = 0;
  #layouts; // tables that only arrange a page

  /**
   * Throws a RangeError beyond the limits.
   * @param {string} html
   * @param {string} plain the clipboard's text
   */
  constructor(html, plain) {
    const inert = parsed(html);
    if (!inert) throw new RangeError('too many elements');
    this.#document = inert;
    this.#plain = plain;
    this.#classStyles = classStylesOf(html);
    this.#layouts = new Set(
      [...this.#document.querySelectorAll('table')]
        .flatMap((table) => [table.parentElement?.closest('table'), table.matches('[role=presentation]') && table])
        .filter(Boolean),
    );
    this.root = this.#make('div', this.#nested(this.#children(this.#document.body, { depth: 0 })));
    // Turndown's patterns take quadratic time on white space.
    if (this.root.textContent?.match(/\s+/g)?.some(({ length }) => length > SPACE_MAX))
      throw new RangeError('too much space');
  }

  /** @type {(name: string, children?: (Node | string)[]) => HTMLElement} */
  #make(name, children = []) {
    if (name === 'br' && (this.#breaks += 1) > BREAKS_MAX) throw new RangeError('too many lines');
    const element = this.#document.createElement(name);
    for (const child of children) element.append(child);
    return element;
  }

  /** @param {string} text */
  #count(text) {
    this.#units += text.length;
    if (this.#units > TEXT_MAX) throw new RangeError('too much text');
  }

  /** @type {(parent: Element, look: Look) => (Run | HTMLElement)[]} */
  #children(parent, look) {
    if (look.depth > DEPTH_MAX) throw new RangeError('too many levels');
    return [...parent.childNodes].flatMap((node) =>
      node instanceof Element ? this.#element(node, look) : node instanceof Text ? this.#text(node.data, look) : [],
    );
  }

  /** @type {(text: string, look: Look) => (Run | HTMLElement)[]} */
  #text(text, look) {
    this.#count(text + (look.a ?? ''));
    const hasWords = text.trim() !== '';
    this.hasProse ||= hasWords && !look.code;
    // Firefox copies no styles, but the plain text shows which line breaks count.
    if (!look.keepsSpace && !(text.trim().includes('\n') && this.#plain.includes(text))) return [{ ...look, text }];
    return text
      .split('\n')
      .flatMap((line, i) => [
        ...(i > 0 ? [this.#make('br')] : []),
        { ...look, text: line.replaceAll('\t', '    ').replace(/ {2,}/g, ({ length }) => '\u00a0'.repeat(length)) },
      ]);
  }

  /** @type {(element: Element, outer: Look) => (Run | HTMLElement)[]} */
  #element(element, outer) {
    const name = element.localName;
    const styles = stylesOf(element, this.#classStyles.get(element.className));
    const mention = element.matches('x-a.reference') && element.getAttribute('data-mention');
    if (mention || element.matches(OWN_CONTROLS) || styles.get('mso-list') === 'ignore') {
      this.dropped += element.textContent;
      return mention ? this.#text(`@${mention}`, outer) : [];
    }
    if (element.matches(UNSEEN) || styles.get('display') === 'none') return [];
    if (element.matches('li[aria-checked]:has(> img + p)')) {
      // Google Docs draws the box as a picture before the line
      element.querySelector('img')?.remove();
      element.querySelector('p')?.prepend(element.getAttribute('aria-checked') === 'true' ? '☑ ' : '☐ ');
    }
    if (name === 'img') return this.#text(element.getAttribute('alt') ?? '', outer);
    if (element.matches('input[type=checkbox]'))
      return this.#text(element.hasAttribute('checked') ? '☑ ' : '☐ ', outer);
    if (name === 'pre') return [this.#code(element)];
    if (element.matches('x-a:has(> .link-host)')) element.querySelector('bdi')?.nextSibling?.remove(); // the space before the host
    if (name === 'time' && element.closest('.message-head')) element.prepend(' ');
    if ((name === 'sup' || styles.get('vertical-align') === 'super') && /^-?\d+$/.test(element.textContent ?? ''))
      element.prepend('^');
    const items = this.#children(element, lookOf(element, styles, outer));
    return KEPT_BLOCK.test(name) || OTHER_BLOCK.test(name)
      ? [this.#block(element, styles, this.#nested(items))]
      : items;
  }

  /** @param {Element} element */
  #code(element) {
    for (const line of element.querySelectorAll('br, div:not(:has(br, div))')) line.after('\n');
    this.#count(element.textContent ?? '');
    const pre = this.#make('pre', [element.textContent ?? '']);
    pre.lang =
      element.closest('.code-block')?.querySelector('.code-language')?.textContent ??
      /language-(\S+)/.exec(element.querySelector('x-code')?.className ?? '')?.[1] ??
      '';
    return pre;
  }

  /** @type {(element: Element, styles: Map<string, string>, children: (Node | string)[]) => HTMLElement} */
  #block(element, styles, children) {
    const name = element.localName;
    const level = name === 'p' && /level(\d)/.exec(styles.get('mso-list') ?? '')?.[1];
    const isLine =
      name === 'p' && (/^0[a-z]*$/.test(styles.get('margin-bottom') ?? '') || element.matches('[class^=Mso], li > p'));
    const isLayout = /^t/.test(name)
      ? this.#layouts.has(element.closest('table'))
      : element.matches('.message, :has(> .message)');
    const block = this.#make(level ? 'li' : isLine || isLayout || !KEPT_BLOCK.test(name) ? 'div' : name, children);
    for (const attribute of ['colspan', 'rowspan', 'start', 'value']) {
      const value = element.getAttribute(attribute);
      if (value && /^\d{1,9}$/.test(value)) block.setAttribute(attribute, value);
    }
    if (level) {
      const marker = element.querySelector('[data-style*="Ignore"]')?.textContent?.trim() ?? '';
      block.dataset.marker =
        '   '.repeat(Math.max(0, Number(level) - 1)) +
        (/^\d+[.)]$/.test(marker) ? marker : marker.length > 1 ? `- ${marker}` : '-');
    }
    return block;
  }

  /** @type {(items: (Run | HTMLElement)[], level?: number) => (Node | string)[]} Neighbors with the same mark share its element. */
  #nested(items, level = 0) {
    const name = MARKS[level];
    if (!name) return items.map((item) => (item instanceof Element ? item : item.text));
    /** @type {{value: string | boolean, members: (Run | HTMLElement)[]}[]} */
    const groups = [];
    for (const item of items) {
      const value = (!(item instanceof Element) && item[name]) || false;
      if (groups.at(-1)?.value !== value) groups.push({ value, members: [] });
      groups.at(-1)?.members.push(item);
    }
    return groups.flatMap(({ value, members }) => {
      const inner = this.#nested(members, level + 1);
      if (!value) return inner;
      const element = this.#make(name, inner);
      if (name === 'a') element.setAttribute('href', String(value));
      return element.textContent?.trim() ? [element] : inner;
    });
  }
}
