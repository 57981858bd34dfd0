// Tabs, and a modal dialog with them. It is removed when it closes, together with any secret that it showed.
import { icon, make } from './dom.js';
import { isRightToLeft, t } from '../languages/translate.js';

/** @typedef {(Node | null)[]} Content */
/**
 * @typedef {object} Tab
 * @property {string} label
 * @property {(show: (content: Content) => void) => Content} render `show` replaces the tab's content, until that is discarded
 * @property {() => void} [discard] its content will not be shown again
 * @property {() => boolean} [isOffered] true for at least one tab
 */

/**
 * @param {{id: string, titleId: string, tabs: Tab[], first: number}} options
 * @returns {{content: HTMLElement[], offerTabs: () => void}} `offerTabs` asks each tab's `isOffered`, and the first call
 *   selects a tab
 */
export function makeTabs({ id, titleId, tabs, first }) {
  const panel = make('div', { id: `${id}-panel`, class: 'tab-panel', role: 'tabpanel', tabindex: '0' });
  /** @type {HTMLButtonElement[]} */
  const buttons = tabs.map(({ label }, i) =>
    make('button', { type: 'button', role: 'tab', id: `${id}-tab-${i}`, 'aria-controls': panel.id }, label),
  );
  /** @param {Content} content */
  const show = (content) => {
    panel.replaceChildren(...content.filter(Boolean));
    panel.scrollTop = 0;
  };
  let selected = -1;
  /** @type {Map<number, {content: Content}>} the selected tab, and those in which something was entered and not sent */
  const views = new Map();
  const unsent = new WeakSet();
  panel.addEventListener('input', (/** @type {any} */ { target }) => target.form && unsent.add(target.form));
  panel.addEventListener('submit', (/** @type {any} */ { target }) => unsent.delete(target));
  /** @param {number} index */
  const select = (index) => {
    const left = views.get(selected);
    if (left && [...panel.querySelectorAll('form')].some((form) => unsent.has(form)))
      left.content = [...panel.childNodes];
    else if (views.delete(selected)) tabs[selected].discard?.();
    selected = index;
    buttons.forEach((button, i) => {
      button.setAttribute('aria-selected', String(i === index));
      button.tabIndex = i === index ? 0 : -1;
    });
    panel.setAttribute('aria-labelledby', buttons[index].id);
    buttons[index].focus();
    const view = views.get(index) ?? { content: [] };
    if (!views.has(index)) {
      views.set(index, view);
      view.content = tabs[index].render((content) => {
        view.content = content;
        if (views.get(selected) === view) show(content);
      });
    }
    show(view.content);
  };
  buttons.forEach((button, i) => {
    button.addEventListener('click', () => select(i));
    button.addEventListener('keydown', (event) => {
      const offered = buttons.filter(({ hidden }) => !hidden);
      const at = offered.indexOf(button);
      const right = isRightToLeft ? -1 : 1;
      const next = {
        ArrowRight: at + right,
        ArrowDown: at + 1,
        ArrowLeft: at - right,
        ArrowUp: at - 1,
        Home: 0,
        End: -1,
      }[event.key];
      if (next === undefined) return;
      event.preventDefault();
      select(buttons.indexOf(offered[(next + offered.length) % offered.length]));
    });
  });
  const offerTabs = () => {
    buttons.forEach((button, i) => {
      button.hidden = tabs[i].isOffered?.() === false;
    });
    if (buttons[selected]?.hidden !== false)
      select(buttons[first]?.hidden === false ? first : buttons.findIndex(({ hidden }) => !hidden));
  };
  return {
    content: [make('div', { class: 'tabs', role: 'tablist', 'aria-labelledby': titleId }, ...buttons), panel],
    offerTabs,
  };
}

/**
 * @param {{id: string, title: Node | string, tabs: Tab[], first?: number, lead?: Node, action?: Node}} options
 *   `lead` precedes the title and `action` follows it
 * @returns {{dialog: HTMLDialogElement, offerTabs: () => void}}
 */
export function openTabbedDialog({ id, title, tabs, first = 0, lead, action }) {
  const { content, offerTabs } = makeTabs({ id, titleId: `${id}-title`, tabs, first });
  const close = make('button', { type: 'button', class: 'icon-button', 'aria-label': t('Close') }, icon('close'));
  const dialog = make(
    'dialog',
    { id, class: 'tabbed', 'aria-labelledby': `${id}-title` },
    make('div', { class: 'tabbed-head' }, lead, make('h2', { id: `${id}-title` }, title), action, close),
    ...content,
  );
  close.addEventListener('click', () => dialog.close());
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  offerTabs();
  return { dialog, offerTabs };
}

/**
 * A titled part of a tab.
 * @param {string} title empty where the page's heading says it
 * @param {string} note
 * @param {...(Node | null)} content
 * @returns {HTMLElement}
 */
export const section = (title, note, ...content) =>
  make(
    'section',
    { class: 'part' },
    title ? make('h3', {}, title) : null,
    note ? make('p', { class: 'part-note' }, note) : null,
    ...content,
  );
