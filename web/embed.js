// /embed.js: defines <raftogram-chat>, which shows one conversation on an application's own page.
import { run } from './embed/built.js';
import { createScope } from './embed/scope.js';

const NAME = 'raftogram-chat';

// A module has no currentScript, and a classic script must not mention import.meta.
const scriptUrl =
  /** @type {HTMLScriptElement | null} */ (document.currentScript)?.src ||
  /https?:\/\/[^\s()]+\/embed\.js/.exec(new Error().stack ?? '')?.[0];

class Chat extends HTMLElement {
  static observedAttributes = ['channel', 'lang', 'theme'];

  #root = this.attachShadow({ mode: 'open' });
  /** @type {import('./embed/scope.js').GetToken | null} */
  #getToken = null;
  /** @type {import('./embed/scope.js').Scope | null} */
  #scope = null;
  #key = ''; // the attributes with which the scope was created
  #unread = -1;

  constructor() {
    super();
    // A property that was set before the element was defined hides the accessor.
    const early = Object.getOwnPropertyDescriptor(this, 'getToken');
    if (early && Reflect.deleteProperty(this, 'getToken')) this.getToken = early.value;
  }

  get getToken() {
    return this.#getToken;
  }

  set getToken(getToken) {
    if (getToken !== null && getToken !== undefined && typeof getToken !== 'function')
      throw new TypeError('getToken must be a function that returns a token'); // not translated: for the console
    if (getToken === this.#getToken) return;
    this.#getToken = getToken ?? null;
    if (getToken) this.#scope?.onOtherGetToken();
    this.#updateSoon();
  }

  connectedCallback() {
    this.#updateSoon();
  }

  disconnectedCallback() {
    this.#updateSoon();
  }

  attributeChangedCallback() {
    this.#updateSoon();
  }

  // Several changes in a row, or a move within the page, restart the chat once at most.
  #updateSoon() {
    queueMicrotask(() => this.#update());
  }

  #update() {
    const channelId = this.getAttribute('channel') ?? '';
    const language = this.closest('[lang]')?.getAttribute('lang') ?? '';
    const key = this.isConnected && channelId && this.#getToken ? `${language} ${channelId}` : '';
    if (key !== this.#key) {
      this.#stop();
      this.#key = key;
      if (key) this.#start(channelId, language);
    }
    this.#scope?.page.setAttribute('data-theme', this.getAttribute('theme') ?? '');
  }

  /** @type {(channelId: string, language: string) => void} */
  #start(channelId, language) {
    const scope = createScope(this.#root, {
      base: new URL('./', scriptUrl),
      channelId,
      language,
      getToken: (request) => this.#getToken?.(request) ?? '',
      onUnread: (count) => {
        if (this.#scope === scope) this.#reportUnread(count);
      },
      restart: () => {
        if (this.#scope !== scope) return;
        this.#stop();
        this.#update();
      },
    });
    this.#scope = scope;
    run(scope);
  }

  #stop() {
    this.#scope?.stop();
    this.#scope = null;
    this.#key = '';
    if (this.#unread > 0) this.#reportUnread(0);
  }

  /** @param {number} count */
  #reportUnread(count) {
    if (count === this.#unread) return;
    this.#unread = count;
    this.dispatchEvent(new CustomEvent('unread', { detail: { count }, bubbles: true, composed: true }));
  }
}

if (!customElements.get(NAME)) customElements.define(NAME, Chat);
