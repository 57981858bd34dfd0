// Asks where in the open channel to go: to a date, the first unread message, the beginning or the end.
import { make } from '../lib/dom.js';
import { t } from '../languages/translate.js';

/** @param {Date} date as the value of a date field */
const dateValue = (date) => new Date(date.getTime() - date.getTimezoneOffset() * 60000).toISOString().slice(0, 10);

/** @param {import('./timeline.js').Timeline} timeline */
export function showJumpDialog(timeline) {
  const { channelId } = timeline;
  if (document.querySelector('#jump-dialog')) return;
  const today = dateValue(new Date());
  const field = make('input', { type: 'date', id: 'jump-date', required: '', max: today, value: today, autofocus: '' });
  /** @type {Record<string, {label: string, go: () => void}>} */
  const places = {
    ...(timeline.hasUnread && { unread: { label: t('First unread message'), go: () => timeline.toUnread() } }),
    oldest: { label: t('Oldest message'), go: () => timeline.toTime(0) },
    newest: { label: t('Newest message'), go: () => timeline.showLatest() },
  };
  const dialog = make('dialog', { id: 'jump-dialog', 'aria-labelledby': 'jump-dialog-title' });
  /** @type {(label: string, value: string) => HTMLElement} */
  const closer = (label, value) => {
    const button = make('button', { type: 'button', class: 'button' }, label);
    button.addEventListener('click', () => dialog.close(value));
    return button;
  };
  dialog.append(
    make(
      'form',
      { method: 'dialog' },
      make('h2', { id: 'jump-dialog-title' }, t('Jump to')),
      make(
        'div',
        { class: 'jump-places' },
        ...Object.entries(places).map(([value, { label }]) => closer(label, value)),
      ),
      make('div', { class: 'field' }, make('label', { for: 'jump-date' }, t('Date')), field),
      make(
        'menu',
        {},
        make('li', {}, closer(t('Cancel'), '')),
        make('li', {}, make('button', { type: 'submit', class: 'button primary', value: 'date' }, t('Go to the date'))),
      ),
    ),
  );
  dialog.addEventListener('close', () => {
    dialog.remove();
    if (timeline.channelId !== channelId) return;
    if (dialog.returnValue === 'date')
      timeline.toTime(new Date(`${field.value}T00:00`).getTime()); // local midnight
    else places[dialog.returnValue]?.go();
  });
  document.body.append(dialog);
  dialog.showModal();
}
