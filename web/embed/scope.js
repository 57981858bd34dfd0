// The world of one embedded chat. The web UI's modules assume that the document is theirs, and keep one user's data in
// their variables. So each chat evaluates them anew, inside a function in which `globals` hide those of the host's page.
// Its `document` is an element in the shadow root, and its listeners, timers and broadcast channels end with it.
import { SHEET, SYMBOLS } from './built.js';

/** @typedef {(request: {reason: string}) => string | Promise<string>} GetToken */
/**
 * @typedef {object} Options
 * @property {URL} base the folder of embed.js
 * @property {string} channelId
 * @property {string} language
 * @property {GetToken} getToken
 * @property {(count: number) => void} onUnread
 * @property {() => void} restart replaces the chat, for another account or cluster
 */
/** @typedef {ReturnType<typeof createScope>} Scope */

const SVG = 'http://www.w3.org/2000/svg';
const HOST_EVENTS = ['beforeunload', 'online', 'pagehide', 'pageshow', 'visibilitychange']; // not translated: types of events

/** @type {CSSStyleSheet | undefined} Unlike a <style>, it needs no permission from a content security policy. */
let sheet;

// A host that requires Trusted Types would refuse innerHTML.
function symbols() {
  const svg = document.createElementNS(SVG, 'svg');
  svg.setAttribute('class', 'symbols');
  svg.setAttribute('aria-hidden', 'true');
  for (const [, name, attributes] of SYMBOLS.matchAll(/<(\w+)([^>]*)>/g)) {
    const element = document.createElementNS(SVG, name);
    for (const [, key, value] of attributes.matchAll(/(\w+)="([^"]*)"/g)) element.setAttribute(key, value);
    (name === 'symbol' ? svg : svg.lastChild)?.appendChild(element);
  }
  return svg;
}

/**
 * Runs the one custom element of files/attachments.js without a definition, which would be global and permanent.
 * @param {HTMLElement} page
 */
function localElements(page) {
  let name = '';
  function LocalElement() {
    return Object.setPrototypeOf(document.createElement(name), new.target.prototype);
  }
  LocalElement.prototype = HTMLElement.prototype;
  new MutationObserver((changes) => {
    for (const node of changes.flatMap(({ addedNodes, removedNodes }) => [...addedNodes, ...removedNodes])) {
      for (const element of node instanceof Element && name ? node.querySelectorAll(name) : [])
        Reflect.get(element, element.isConnected ? 'connectedCallback' : 'disconnectedCallback')?.call(element);
    }
  }).observe(page, { childList: true, subtree: true });
  const define = (/** @type {string} */ given) => {
    name = given;
  };
  return { HTMLElement: LocalElement, customElements: { define } };
}

/** @type {(root: ShadowRoot, page: HTMLElement, language: string, signal: AbortSignal) => object} */
function globalsOf(root, page, language, signal) {
  /** @param {EventTarget} host */
  const eventsOf = (host) => {
    const targetOf = (/** @type {string} */ type) => (HOST_EVENTS.includes(type) ? host : page);
    return {
      /** @type {(type: string, listener: EventListener, options?: object) => void} */
      addEventListener: (type, listener, options) =>
        targetOf(type).addEventListener(type, listener, { signal, ...options }),
      /** @type {(type: string, listener: EventListener) => void} */
      removeEventListener: (type, listener) => targetOf(type).removeEventListener(type, listener),
      dispatchEvent: (/** @type {Event} */ event) => page.dispatchEvent(event),
    };
  };
  /** @type {(action: () => void, ms?: number) => number} */
  const setLocalTimeout = (action, ms) => window.setTimeout(() => signal.aborted || action(), ms);
  return {
    ...localElements(page),
    document: {
      ...eventsOf(document),
      body: page,
      documentElement: page,
      get activeElement() {
        return root.activeElement;
      },
      get hidden() {
        return document.hidden;
      },
      hasFocus: () => document.hasFocus(),
      createElement: document.createElement.bind(document),
      createElementNS: document.createElementNS.bind(document),
      elementFromPoint: root.elementFromPoint.bind(root),
      getElementById: (/** @type {string} */ id) => page.querySelector(`#${id}`),
      getElementsByClassName: page.getElementsByClassName.bind(page),
      querySelector: page.querySelector.bind(page),
      querySelectorAll: page.querySelectorAll.bind(page),
    },
    window: {
      ...eventsOf(window),
      location: { hash: '' },
      screen,
      localStorage: { getItem: () => language }, // languages/choice.js looks for the user's choice there
      setTimeout: setLocalTimeout,
    },
    navigator: { clipboard: navigator.clipboard }, // without `storage`, whose persist() asks the user
    setTimeout: setLocalTimeout,
    /** @type {(action: () => void, ms: number) => number} */
    setInterval: (action, ms) => {
      const timer = window.setInterval(() => (signal.aborted ? clearInterval(timer) : action()), ms);
      return timer;
    },
    BroadcastChannel: class extends BroadcastChannel {
      /** @param {string} name */
      constructor(name) {
        super(name);
        signal.addEventListener('abort', () => {
          this.onmessage = null; // a write that is under way still tells the other tabs
        });
      }
    },
  };
}

/**
 * @param {ShadowRoot} root
 * @param {Options} options
 */
export function createScope(root, options) {
  if (!sheet) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync(SHEET);
  }
  const ending = new AbortController();
  const page = document.createElement('div');
  page.className = 'page';
  page.append(symbols());
  root.adoptedStyleSheets = [sheet];
  root.replaceChildren(page);
  return {
    ...options,
    page,
    signal: ending.signal,
    globals: globalsOf(root, page, options.language, ending.signal),
    moduleUrl: new URL('embed/', options.base).href, // in place of import.meta.url
    /** @type {Record<string, () => unknown>} by file name: what the web UI loads on demand, as far as the chat has it */
    parts: {},
    onOtherGetToken: () => {},
    stop() {
      page.remove();
      ending.abort();
    },
  };
}
