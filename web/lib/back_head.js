// The heading of a view that has replaced a list in a tab.
import { icon, make } from './dom.js';
import { button } from './forms.js';
import { t } from '../languages/translate.js';

/**
 * @param {() => void} onBack
 * @param {Node | null} sign precedes the title
 * @param {Node | string} title
 * @param {string} [note]
 * @returns {{element: HTMLElement, focus: () => void}}
 */
export function backHead(onBack, sign, title, note = '') {
  const back = button('', onBack, 'icon-button');
  back.setAttribute('aria-label', t('Back'));
  back.append(icon('back'));
  const text = make(
    'div',
    { class: 'row-text' },
    make('h3', {}, title),
    note ? make('small', { dir: 'auto' }, note) : null,
  );
  return { element: make('div', { class: 'account-head' }, back, sign, text), focus: () => back.focus() };
}
