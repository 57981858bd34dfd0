// The organization's name and logo, which stand in place of the product's. The browser remembers them, so that a later
// visit does not begin with the wrong ones.
import { withoutControls } from '../lib/bidi.js';
import { make, setText } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { onRestDue } from '../lib/rest.js';
import { watch } from '../store/effects.js';
import { session, tab } from '../store/state.js';

/** @typedef {{name: string, logoUrl: string}} Identity */

const PRODUCT = 'raftogram';
const ROOT = new URL('../', import.meta.url);
const LOAD_MS = 5000;

class Organization {
  #productLogo = document.querySelector('link[rel=icon]')?.getAttribute('href') ?? '';

  /** @returns {Identity} */
  get #current() {
    return session.organization ?? { name: '', logoUrl: '', ...memory.organization };
  }

  get name() {
    return withoutControls(this.#current.name).trim() || PRODUCT;
  }

  /** @param {import('../raftogram.js').Client} client */
  start(client) {
    onRestDue(() => this.load(client));
    document.addEventListener('visibilitychange', () => {
      if (!document.hidden && client.state === 'open') this.load(client);
    });
    watch(
      () => this.#current,
      () => this.#render(),
    );
  }

  /**
   * Nothing announces a change. The name and the logo need no login.
   * @param {import('../raftogram.js').Client} client
   */
  async load(client) {
    try {
      const hasLogin = client.state === 'open';
      const {
        name = '',
        logoUrl = '',
        callUrl = '',
        patterns = [],
        hasCalls = false,
        hasLinkPreviews = false,
      } = client.hello?.hasAccounts
        ? await client.call('GetOrganization', {}, { timeoutMs: LOAD_MS })
        : { hasCalls: true }; // without accounts, only JoinCall tells whether calls are off
      this.learn({ name, logoUrl });
      if (!hasLogin) return;
      Object.assign(session, { links: { callUrl, patterns }, hasCalls });
      tab.hasLinkPreviews = hasLinkPreviews;
    } catch {
      // The next connection asks again.
    }
  }

  /** @param {Identity} identity */
  learn({ name, logoUrl }) {
    session.organization = { name, logoUrl };
    memory.organization = name || logoUrl ? this.#current : undefined;
  }

  /** The name, in an element that follows it. */
  nameElement() {
    return make('bdi', { 'data-organization': '' }, this.name);
  }

  /**
   * The logo, in an element that follows it.
   * @param {number} sidePixels
   */
  logoElement(sidePixels) {
    return this.#fill(make('img', { 'data-organization': '', alt: '', width: sidePixels, height: sidePixels }));
  }

  /** @param {HTMLImageElement} image */
  #fill(image) {
    /** @param {string} logoUrl */
    const show = (logoUrl) => {
      image.src = logoUrl ? new URL(`.${logoUrl}`, ROOT).href : this.#productLogo;
      image.classList.toggle('is-logo', logoUrl !== '');
      image.onerror = logoUrl ? () => show('') : null;
    };
    show(this.#current.logoUrl);
    return image;
  }

  #render() {
    for (const element of document.querySelectorAll('[data-organization]')) {
      if (element instanceof HTMLImageElement) this.#fill(element);
      else if (element instanceof HTMLMetaElement) element.content = this.name;
      else setText(element, this.name);
    }
  }
}

export const organization = new Organization();
