// Tells of a problem with a message that was written elsewhere, above whatever is on the screen. An alert names no
// channel and quotes no message, so it may outlast the access to them.
import { make, part } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { threadHash } from '../messages/message_rows.js';
import { t } from '../languages/translate.js';

const SHOWN_MAX = 5; // the newest; the others' messages stay drafts or unsent in their channels

const list = make('div', { class: 'send-alerts', id: 'send-alerts', role: 'alert' });
part('notice-rows').append(list);

/**
 * @param {import('../files/upload_tray.js').Place} place
 * @param {string} text
 */
export function alertAbout({ channelId, thread }, text) {
  const href = thread ? threadHash(channelId, thread) : `#${encodeURIComponent(channelId)}`;
  if (
    [...list.children].some(
      (other) => other.firstChild?.textContent === text && other.querySelector('a')?.getAttribute('href') === href,
    )
  )
    return;
  const show = make('a', { href }, t('Show'));
  const alert = add(text, show);
  show.addEventListener('click', () => alert.remove());
  [...list.children]
    .filter((other) => other.querySelector('a'))
    .slice(0, -SHOWN_MAX)
    .forEach((other) => other.remove());
}

/**
 * An alert that stays until it is dismissed, because its button may be the only way to a text.
 * @param {string} text
 * @param {string} [label]
 * @param {() => unknown} [action]
 */
export const alertWith = (text, label = '', action = undefined) =>
  add(text, action ? button(label, action, 'text-button') : null);

/**
 * @param {string} text
 * @param {HTMLElement | null} control
 * @returns {HTMLElement}
 */
function add(text, control) {
  const alert = make(
    'p',
    {},
    make('span', {}, text),
    control,
    button(t('Dismiss'), () => alert.remove(), 'text-button'),
  );
  list.append(alert);
  return alert;
}

export function clearAlerts() {
  list.replaceChildren();
}
