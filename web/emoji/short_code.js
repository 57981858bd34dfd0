// <short-code data-emoji="name"> shows a custom emoji, or else the text ":name:", and keeps that up to date.
import { make, perFrame, setText } from '../lib/dom.js';
import { catalog } from '../markup/emoji.js';
import { PENDING_MS } from '../markup/emoji_element.js';
import { afterChange, untracked } from '../store/effects.js';
import { session, slices, tab } from '../store/state.js';
import { forgetFailures, images, loadImages } from './emoji_images.js';
import { ask, canAsk, known } from './known_emoji.js';

const POLL_MS = 20000;
const IDLE_AFTER_MS = 2 * 60000; // since the last key or movement
const POLL_IDLE_MS = 10 * 60000;
const TONES = ['light', 'medium_light', 'medium', 'medium_dark', 'dark'];
// Slack has these as custom emoji in every workspace, and programs draw progress bars with them.
const SLACK_DEFAULTS = new Map([
  ['black_square', '⬛'],
  ['white_square', '⬜'],
]);
const WITH_TONE = new RegExp(`^(.*?)(?:::skin-tone-([2-6])|_(${TONES.join('|')})_skin_tone)?$`);

const reducedMotion = window.matchMedia('(prefers-reduced-motion: reduce)');
/** @type {Set<ShortCode>} */
const all = new Set();
/** @type {Set<ShortCode>} */
const near = new Set();
let pendingTimer = 0;
let touchedAtMs = performance.now();
let checkedAtMs = performance.now();

/** @param {string} target of an alias, in any spelling that node/markup/emoji.c knows */
function standardText(target) {
  const [, code, number, word] = WITH_TONE.exec(target) ?? [];
  const emoji = catalog.get(code === 'simple_smile' ? 'slightly_smiling_face' : code);
  return emoji?.tones[number ? Number(number) - 2 : TONES.indexOf(word)] ?? emoji?.text;
}

const update = perFrame(() => {
  for (const element of all) element.draw();
  loadImages(new Set([...near].flatMap(({ emoji }) => emoji?.url || [])), update);
});

const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) {
    const element = /** @type {ShortCode} */ (target);
    if (isIntersecting && element.isConnected) near.add(element);
    else near.delete(element);
    if (isIntersecting && performance.now() - element.sinceMs > PENDING_MS) ask(element.name);
  }
  update();
}, /** @type {IntersectionObserverInit} */ ({ rootMargin: '300px', scrollMargin: '300px' }));

class ShortCode extends HTMLElement {
  /** @type {ReturnType<typeof known>} It outlasts the store's entry. */
  emoji;
  sinceMs = performance.now();
  /** @type {Node[] | undefined} what it was made with, which may be in italics */
  #text;
  #hasFailed = false; // the text stays during another attempt

  get name() {
    return this.dataset.emoji ?? '';
  }

  connectedCallback() {
    this.#text ??= [...this.childNodes];
    all.add(this);
    observer.observe(this);
    ask(this.name);
    untracked(() => this.draw());
  }

  disconnectedCallback() {
    all.delete(this);
    near.delete(this);
    observer.unobserve(this);
  }

  draw() {
    const current = known(this.name);
    if (current !== undefined) this.emoji = current;
    const { emoji } = this;
    const code = `:${this.name}:`;
    const image = images.get(emoji?.url ?? '');
    if (image && image.state !== 'loading') this.#hasFailed = image.state !== 'ready';
    const fallback = emoji ? undefined : SLACK_DEFAULTS.get(this.name);
    const standard = emoji?.url === '' ? standardText(emoji.aliasOf) : fallback;
    const needsCatalog = emoji?.url === '' && catalog.groups.size === 0;
    if (needsCatalog) catalog.load().then((isLoaded) => isLoaded && update());
    const mayBeProse = /[^ -~]/.test(this.name); // without spaces, words often stand between colons
    const isPending =
      ((emoji === undefined && !mayBeProse) || needsCatalog) &&
      canAsk() &&
      performance.now() - this.sinceMs < PENDING_MS;
    if (isPending) {
      pendingTimer ||= window.setTimeout(() => {
        pendingTimer = 0;
        update();
      }, PENDING_MS / 10);
    }
    this.classList.toggle('is-square', isPending || (Boolean(emoji?.url) && !this.#hasFailed));
    this.classList.toggle('is-standard', standard !== undefined);
    const src = image?.state === 'ready' && (reducedMotion.matches ? image.still : image.moving);
    if (!emoji && !fallback && this.#text?.length) {
      if (this.firstChild !== this.#text[0]) this.replaceChildren(...this.#text);
    } else if (!src) setText(this, standard ?? code);
    else if (this.querySelector('img')?.src !== src)
      this.replaceChildren(make('img', { src, alt: code, draggable: 'false' }));
  }
}

function recheck() {
  if (document.hidden || all.size === 0) return;
  checkedAtMs = performance.now();
  for (const element of all) if (near.has(element) || element.emoji === undefined) ask(element.name, 0);
  forgetFailures();
  update();
}

const isIdle = () => performance.now() - touchedAtMs > IDLE_AFTER_MS;

function touched() {
  if (isIdle()) recheck();
  touchedAtMs = performance.now();
}

export function defineShortCode() {
  customElements.define('short-code', ShortCode);
  slices.emoji.observe(update);
  reducedMotion.addEventListener('change', update);
  afterChange(() => [tab.isConnected, tab.confirmations, session.hello?.hasAccounts], recheck);
  document.addEventListener('visibilitychange', recheck);
  for (const type of ['pointermove', 'pointerdown', 'keydown', 'wheel'])
    document.addEventListener(type, touched, { capture: true, passive: true });
  setInterval(() => {
    if (!isIdle() || performance.now() - checkedAtMs > POLL_IDLE_MS) recheck();
  }, POLL_MS);
}
