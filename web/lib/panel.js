// The frame of all that opens to the right of the conversation: the lists, search results, details and a thread. One
// is open at a time, except that a thread opens beside a list. On a phone a panel fills the screen. It steps aside for
// what it leads to, and returns with Back.
import { closePanelOnBack } from './back_step.js';
import { isOfInputMethod } from './composition.js';
import { icon, make, part } from './dom.js';
import { replaceAddress } from './trail.js';
import { t } from '../languages/translate.js';

export const isPhone = window.matchMedia('(max-width: 760px)'); // as in style.css
const hasRoomForTwo = window.matchMedia('(min-width: 1701px)');

const CLOSE_LABELS = {
  customers: t('Close the list'),
  details: t('Close the details'),
  drafts: t('Close the drafts'),
  list: t('Close the list'),
  schedule: t('Close the schedule'),
  search: t('Close the search'),
  thread: t('Close the thread'),
  unread: t('Close the unread messages'),
};

/** @type {Panel[]} in the order of opening */
let opened = [];
let seenPlace = '';

const place = () => `${window.history.state?.panel} ${window.location.hash}`;
const inView = () => opened.filter(({ isAside }) => !isAside);

/** Whether a thread takes the place of the conversation, once it is open. */
export const threadCovers = () =>
  isPhone.matches || (!hasRoomForTwo.matches && opened.some(({ kind }) => kind === 'list'));

function arrange() {
  const shown = inView();
  const wide = shown.find(({ isWide }) => isWide);
  const isCovered = isPhone.matches ? shown.length > 0 : Boolean(wide) || (shown.length > 1 && threadCovers());
  for (const panel of opened) panel.element.inert = Boolean(wide) && panel !== wide;
  part('app').classList.toggle('has-panel', shown.length > 0);
  part('app').classList.toggle('is-covered', isCovered);
  part('conversation').inert = isCovered;
  part('sidebar').inert = isCovered && isPhone.matches;
  const lacksAddress = isCovered && isPhone.matches && shown.every(({ kind }) => kind !== 'thread');
  closePanelOnBack(lacksAddress ? shown.at(-1)?.dismiss : undefined);
}

export class Panel {
  /** @type {HTMLElement} */
  element;
  kind;
  /** Closes it through its owner. */
  dismiss;
  #onReturn;
  #onWidth;
  /** @type {Element | null} */
  #opener = null;

  /**
   * @param {object} options
   * @param {keyof typeof CLOSE_LABELS} options.name its title has the id NAME-title, and its button NAME-close
   * @param {string} [options.id] NAME-panel by default
   * @param {'list' | 'details' | 'thread'} options.kind
   * @param {(Node | string)[]} options.title
   * @param {Node} [options.subtitle]
   * @param {Node[]} [options.actions] between the title and the button that closes it
   * @param {Node[]} options.content
   * @param {() => void} [options.onDismiss] the user closes it, or opens another. It must call close().
   * @param {() => void} [options.onReturn] it had stepped aside
   * @param {(isWide: boolean) => void} [options.onWidth]
   */
  constructor({
    name,
    id = `${name}-panel`,
    kind,
    title,
    subtitle,
    actions = [],
    content,
    onDismiss,
    onReturn,
    onWidth,
  }) {
    this.kind = kind;
    this.dismiss = onDismiss ?? (() => this.close());
    this.#onReturn = onReturn;
    this.#onWidth = onWidth;
    const close = make(
      'button',
      {
        type: 'button',
        class: 'icon-button',
        id: `${name}-close`,
        'aria-label': CLOSE_LABELS[name],
        title: t('Close (Esc)'),
      },
      icon('close'),
    );
    const heading = make(
      'div',
      { class: 'conversation-title' },
      make('h2', { id: `${name}-title` }, ...title),
      subtitle,
    );
    this.element = make(
      'section',
      { class: `side-panel ${name}-panel`, id, 'aria-labelledby': `${name}-title`, hidden: '' },
      make('header', { class: 'panel-head' }, heading, ...actions, close),
      ...content,
    );
    close.addEventListener('click', () => this.dismiss());
    this.element.addEventListener('click', (event) => this.#clicked(event));
    part('side-panels')[kind === 'thread' ? 'prepend' : 'append'](this.element);
  }

  get isOpen() {
    return !this.element.hidden;
  }

  get isAside() {
    return isPhone.matches && this.element.classList.contains('is-aside');
  }

  get isWide() {
    return !isPhone.matches && this.element.classList.contains('is-wide');
  }

  /** @param {boolean} isWide It then covers the conversation, until the user goes to one. */
  setWide(isWide) {
    this.element.classList.toggle('is-wide', isWide);
    this.#onWidth?.(isWide);
    arrange();
  }

  /** The owner then moves the focus into it. */
  open() {
    const isThread = this.kind === 'thread';
    if (!this.isOpen || this.isAside) {
      for (const other of opened) if (other !== this && !(isThread && other.kind === 'list')) other.dismiss();
      opened = [...opened.filter((other) => other !== this), this];
    }
    if (!isThread) {
      if (!this.element.contains(document.activeElement)) this.#opener = document.activeElement;
      replaceAddress(window.location.href, { panel: this.element.id }); // Back finds it here
      seenPlace = place();
    }
    this.element.hidden = false;
    this.#stepAside(false);
  }

  /** Returns the focus to what has opened it. A thread does that itself. */
  close() {
    if (!this.isOpen) return;
    const hadFocus = this.element.contains(document.activeElement) || document.activeElement === document.body;
    this.element.hidden = true;
    opened = opened.filter((other) => other !== this);
    this.setWide(false);
    if (!hadFocus || this.kind === 'thread') return;
    const heirs = /** @type {(HTMLElement | null)[]} */ ([
      this.#opener,
      part('search-button'),
      part('switcher-button'),
    ]);
    heirs.find((heir) => heir?.offsetParent)?.focus({ preventScroll: true });
  }

  /** Focuses the card that was opened last, or else the list. */
  focus() {
    const target =
      this.element.querySelector('.hit[aria-current]') ?? this.element.querySelector('[tabindex="-1"].panel-body');
    if (target instanceof HTMLElement) target.focus({ preventScroll: true });
  }

  /** @param {boolean} isAside */
  #stepAside(isAside) {
    this.element.classList.toggle('is-aside', isAside);
    arrange();
  }

  /** @param {MouseEvent} event */
  #clicked(event) {
    const hit = event.target instanceof Element ? event.target.closest('a.hit') : null;
    if (!(hit instanceof HTMLAnchorElement) || event.ctrlKey || event.metaKey || event.shiftKey) return;
    this.setWide(false);
    this.element.querySelector('.hit[aria-current]')?.removeAttribute('aria-current');
    hit.setAttribute('aria-current', 'true');
    if (hit.hash !== window.location.hash) return;
    event.preventDefault();
    this.#stepAside(isPhone.matches);
    window.dispatchEvent(new HashChangeEvent('hashchange'));
  }

  static dismissAll() {
    for (const panel of opened) if (panel.kind !== 'thread') panel.dismiss();
  }

  /** For when the address may have changed. */
  static followAddress() {
    if (place() === seenPlace) return;
    seenPlace = place();
    const panel = opened.find(({ kind }) => kind !== 'thread');
    if (panel?.isWide) panel.setWide(false);
    if (!panel || !isPhone.matches) return;
    const isHere = window.history.state?.panel === panel.element.id;
    if (!isHere && window.location.hash !== '') {
      panel.#stepAside(true);
    } else if (panel.isAside) {
      panel.#stepAside(false);
      panel.#onReturn?.();
      panel.focus();
    } else if (!isHere) {
      panel.dismiss();
    }
  }
}

for (const query of [isPhone, hasRoomForTwo]) query.addEventListener('change', arrange);

// Escape closes the panel with the focus, or else the one that was opened last.
document.addEventListener('keydown', (event) => {
  const { key, target, defaultPrevented } = event;
  if (key !== 'Escape' || defaultPrevented || isOfInputMethod(event) || !(target instanceof Element)) return;
  if (target.closest('dialog') || document.querySelector('dialog:modal')) return;
  const shown = inView();
  (shown.find(({ element }) => element.contains(target)) ?? shown.at(-1))?.dismiss();
});
