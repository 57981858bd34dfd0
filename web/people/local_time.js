// A person's local time on their card. One's own card offers to save this device's time zone.
import { directory } from './directory.js';
import { whenConnected } from '../lib/connection.js';
import { make, setText } from '../lib/dom.js';
import { explain } from '../lib/errors.js';
import { CALL_OPTIONS, button } from '../lib/forms.js';
import { deviceZone } from '../lib/times.js';
import { actions } from '../store/actions.js';
import { locale, t } from '../languages/translate.js';

/** @type {(timeZone: string, now: Date) => string} Names the day if it is not the reader's. Empty for an unknown zone. */
export function localTimeText(timeZone, now) {
  try {
    const weekday =
      now.toLocaleDateString(locale, { timeZone }) === now.toLocaleDateString(locale) ? undefined : 'long';
    return t('Local time: {time}', {
      time: now.toLocaleString(locale, { timeZone, weekday, hour: 'numeric', minute: '2-digit' }),
    });
  } catch {
    return '';
  }
}

/** @type {(userId: string, isMe: boolean) => {element: HTMLElement, render: () => void}} */
export function localTime(userId, isMe) {
  const { client } = directory;
  const own = deviceZone();
  /** @type {string | undefined} */
  let zone;
  const time = make('p', { class: 'person-note', id: 'person-time' });
  const problem = make('div', { role: 'alert' });
  const offer = button(
    t('Show others my local time, in {timeZone}', { timeZone: own.replaceAll('_', ' ') }),
    async () => {
      const before = { isMailOff: false, hours: [], timeZone: zone }; // only what differs is changed
      await actions.append('notifications', { before, after: { ...before, timeZone: own } }).then(
        () => {
          zone = own;
        },
        (error) => setText(problem, explain(error)),
      );
      render();
    },
    'text-button',
  );
  const render = () => {
    setText(time, zone ? localTimeText(zone, new Date()) : '');
    time.hidden = !time.textContent;
    offer.hidden = !isMe || !own || zone !== '';
  };
  if (client?.hello?.hasAccounts) {
    whenConnected(null, () => client.call('GetUsers', { userIds: [userId], withTimeZones: true }, CALL_OPTIONS)).then(
      ({ users: [user] }) => {
        zone = user && (user.timeZone ?? '');
        render();
      },
      () => {},
    ); // the card then has no time
  }
  return { element: make('div', {}, time, offer, problem), render };
}
