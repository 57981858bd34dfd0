// Sets the user's status and "do not disturb".
import { make } from '../lib/dom.js';
import { button, field, form, input, select } from '../lib/forms.js';
import { STATUS_BYTES_MAX, endTime, statusOf } from '../people/status.js';
import { actions } from '../store/actions.js';
import { t } from '../languages/translate.js';

const HOUR_MS = 3600000;
const MORNING_HOUR = 8;

/**
 * @param {number} days from today
 * @param {number} hour in the user's time zone
 */
function dayAt(days, hour) {
  const now = new Date();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, hour).getTime();
}

/** @type {[string, () => number][]} */
const ENDS = [
  [t('Never'), () => 0],
  [t('In 30 minutes'), () => Date.now() + HOUR_MS / 2],
  [t('In 1 hour'), () => Date.now() + HOUR_MS],
  [t('In 4 hours'), () => Date.now() + 4 * HOUR_MS],
  [t('Tomorrow morning'), () => dayAt(1, MORNING_HOUR)],
  [t('In a week'), () => dayAt(7, MORNING_HOUR)],
];

/**
 * @param {{userId: string, onProfileChange: () => void}} options
 * @returns {HTMLElement}
 */
export function statusSection({ userId, onProfileChange }) {
  const text = input(
    'status-text',
    { autocomplete: 'off', dir: 'auto', placeholder: t('On holiday') },
    { bytesMax: STATUS_BYTES_MAX },
  );
  const quiet = make('input', { id: 'status-quiet', type: 'checkbox' });
  const end = select('status-end', []);
  let ends = ENDS;
  const fill = () => {
    const status = statusOf(userId);
    text.value = status?.text ?? '';
    text.setCustomValidity('');
    quiet.checked = status?.isQuiet ?? false;
    clear.hidden = status === null;
    const untilMs = Number(status?.untilUnixMs);
    ends =
      untilMs > 0 ? [[t('Keep it until {date}', { date: endTime.format(untilMs) }), () => untilMs], ...ENDS] : ENDS;
    end.replaceChildren(...ends.map(([label]) => make('option', {}, label)));
  };
  const action = async () => {
    const status = { text: text.value.trim(), isQuiet: quiet.checked, untilUnixMs: ends[end.selectedIndex][1]() };
    const isSet = status.text !== '' || status.isQuiet;
    const isStored = await actions.submit('status', userId, isSet ? status : {});
    onProfileChange();
    fill();
    if (!isStored) return t('Others will see this once you are connected.');
    return isSet ? t('Saved.') : t('You have no status.');
  };
  const clear = button(
    t('Clear|verb'),
    () => {
      text.value = '';
      text.setCustomValidity('');
      quiet.checked = false;
      text.focus();
      element.requestSubmit();
    },
    'text-button',
  );
  const element = form(
    { id: 'status-form', submit: t('Save status'), action, look: '' },
    make('div', { class: 'field-pair' }, field(t('Status'), text), field(t('Ends|when a status ends'), end)),
    make(
      'label',
      { class: 'check' },
      quiet,
      make('span', {}, `${t('Do not disturb')} `, make('small', {}, t('silences notifications on all your devices'))),
    ),
  );
  element.querySelector('[type=submit]')?.after(clear);
  fill();
  return make('section', { class: 'part' }, element);
}
