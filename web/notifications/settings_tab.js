// The account's keywords, its settings for mail about missed messages, and its hours.
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, form } from '../lib/forms.js';
import { joinAtMidnight, loadSettings, splitAtMidnight, withChange } from './hours.js';
import { keywordsField } from '../keywords/keywords_field.js';
import { section } from '../lib/tabbed_dialog.js';
import { deviceZone } from '../lib/times.js';
import { promptly, queuedNote, whenConnected } from '../lib/connection.js';
import { actions } from '../store/actions.js';
import { session } from '../store/state.js';
import { locale, sentences, t } from '../languages/translate.js';

/** @typedef {import('./hours.js').Hours} Hours */
/** @typedef {{client: import('../raftogram.js').Client, user: import('../raftogram.js').User, hasMail: boolean}} Options */

const dayFormat = new Intl.DateTimeFormat(locale, { weekday: 'long', timeZone: 'UTC' });
const DAYS = Array.from({ length: 7 }, (_, i) => dayFormat.format(Date.UTC(2024, 0, i + 1))); // 2024 began on a Monday
const USUAL = { fromMinute: 8 * 60, toMinute: 18 * 60 };

/**
 * @param {string | null} id
 * @param {string} label
 * @param {boolean} isChecked
 */
function checkbox(id, label, isChecked) {
  /** @type {HTMLInputElement} */
  const box = make('input', { id, type: 'checkbox', checked: isChecked ? '' : null });
  return { box, element: make('label', { class: 'check' }, box, label) };
}

/**
 * @param {string} label
 * @param {number} minute
 * @returns {HTMLInputElement}
 */
const timeInput = (label, minute) =>
  make('input', {
    type: 'time',
    required: '',
    'aria-label': label,
    value: new Date(minute * 60000).toISOString().slice(11, 16),
  });

/**
 * @param {Hours} span
 * @param {boolean} isOn
 */
function dayRow({ weekday, fromMinute, toMinute }, isOn) {
  const day = DAYS[weekday - 1];
  const { box, element: label } = checkbox(null, day, isOn);
  const [from, to] = [
    timeInput(t('{weekday}, from', { weekday: day }), fromMinute),
    timeInput(t('{weekday}, until', { weekday: day }), toMinute),
  ];
  const follow = () => {
    for (const control of [from, to]) control.disabled = !box.checked;
  };
  box.addEventListener('change', follow);
  follow();
  return {
    element: make('div', { class: 'day-row' }, label, from, make('span', { 'aria-hidden': 'true' }, '–'), to),
    read: () =>
      box.checked ? [{ weekday, fromMinute: from.valueAsNumber / 60000, toMinute: to.valueAsNumber / 60000 }] : [],
  };
}

/** @param {string} saved */
function zoneChoice(saved) {
  const own = deviceZone();
  const chosen = saved || own || 'UTC';
  const names = [...new Set([...Intl.supportedValuesOf('timeZone'), own || chosen, chosen])].sort();
  /** @type {HTMLSelectElement} */
  const control = make(
    'select',
    { id: 'hours-zone' },
    ...names.map((name) => make('option', { value: name }, name.replaceAll('_', ' '))),
  );
  control.value = chosen;
  const useOwn = button(
    t('Use this device’s time zone, {zone}', { zone: own.replaceAll('_', ' ') }),
    () => {
      control.value = own;
      useOwn.hidden = true;
      control.focus();
    },
    'text-button',
  );
  const follow = () => {
    useOwn.hidden = !own || control.value === own;
  };
  control.addEventListener('change', follow);
  follow();
  return {
    control,
    element: make('div', {}, field(t('Time zone'), control, t('Others see your local time on your card.')), useOwn),
  };
}

/**
 * @param {Options} options
 * @param {import('./hours.js').Settings} settings
 */
function settingsForm({ user, hasMail }, { isMailOff, timeZone, hours, keywords }) {
  const words = keywordsField(keywords?.words ?? []);
  const wantsMail = checkbox('notify-mail', t('Mail me mentions and direct messages that I have missed'), !isMailOff);
  const hasHours = checkbox('hours-on', t('Notify me only during these hours'), hours.length > 0);
  const spans = joinAtMidnight(hours);
  // A program may have given a day several spans, and each has a row.
  const rows = DAYS.flatMap((_, i) => {
    const own = spans.filter(({ weekday }) => weekday === i + 1);
    return own.length > 0
      ? own.map((span) => dayRow(span, true))
      : [dayRow({ weekday: i + 1, ...USUAL }, hours.length === 0 && i < 5)];
  });
  const zone = zoneChoice(timeZone);
  /** @type {HTMLFieldSetElement} */
  const days = make(
    'fieldset',
    { id: 'hours-days', 'aria-label': t('Hours|of notifications') },
    ...rows.map(({ element }) => element),
  );
  const follow = () => {
    days.hidden = !hasHours.box.checked;
    days.disabled = days.hidden; // a hidden field must not fail the form's validation
  };
  hasHours.box.addEventListener('change', follow);
  follow();
  const chosen = () => ({
    isMailOff: !wantsMail.box.checked,
    keywords: { words: words.read() },
    timeZone: zone.control.value,
    hours: hasHours.box.checked ? splitAtMidnight(rows.flatMap(({ read }) => read())) : [],
  });
  let before = chosen();
  const action = async () => {
    const after = chosen();
    if (hasHours.box.checked && after.hours.length === 0)
      throw new Error(t('Choose a day. For no notifications at all, set “Do not disturb” in your profile.'));
    const isStored = await actions.append('notifications', { before, after });
    before = after;
    return isStored ? t('Saved.') : queuedNote();
  };
  const note = hasMail
    ? t(
        'Outside them, none of your devices shows a notification or makes a sound, and mail waits. Hours may run past midnight.',
      )
    : t('Outside them, none of your devices shows a notification or makes a sound. Hours may run past midnight.');
  return form(
    { id: 'notifications-form', submit: t('Save'), action },
    section(
      t('Keywords'),
      t('A message that has one of them notifies you, unless you have muted its conversation. Nobody else sees them.'),
      words.element,
    ),
    hasMail
      ? section(
          t('Mail|noun'),
          user.isEmailConfirmed
            ? t('Sent to {email} when messages stay unread.', { email: user.email })
            : t('Confirm your address under “Login”. Until then, you get no such mail.'),
          wantsMail.element,
        )
      : null,
    section(t('Hours|of notifications'), note, hasHours.element, days, zone.element),
  );
}

/**
 * @param {Options} options
 * @param {(content: Node[]) => void} show
 */
export function notificationsTab(options, show) {
  const status = make('p', { class: 'part-note' }, t('Loading…'));
  const load = () => loadSettings(options.client, CALL_OPTIONS);
  promptly(load)
    .then(() => session.notifications ?? whenConnected(status, load))
    .then(
      (settings) =>
        show([
          settingsForm(
            options,
            actions.all('notifications').reduce((now, { args }) => withChange(now, args), settings),
          ),
        ]),
      (error) =>
        show([
          make(
            'p',
            { class: 'part-news', role: 'alert' },
            sentences(t('Your settings could not be loaded.'), describe(error)),
          ),
        ]),
    );
  return [status];
}
