// Sets the user's status and "do not disturb".
import { make } from '../lib/dom.js';
import { button, field, form, input, select } from '../lib/forms.js';
import { statusOf, untilText } from '../people/status.js';
import { actions } from '../store/actions.js';

const TEXT_BYTES_MAX = 256;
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
  ['Never', () => 0],
  ['In 30 minutes', () => Date.now() + HOUR_MS / 2],
  ['In 1 hour', () => Date.now() + HOUR_MS],
  ['In 4 hours', () => Date.now() + 4 * HOUR_MS],
  ['Tomorrow morning', () => dayAt(1, MORNING_HOUR)],
  ['In a week', () => dayAt(7, MORNING_HOUR)],
];

/**
 * @param {{userId: string, onProfileChange: () => void}} options
 * @returns {HTMLElement}
 */
export function statusSection({ userId, onProfileChange }) {
  const text = input('status-text', { autocomplete: 'off', dir: 'auto', placeholder: 'On holiday' }, { bytesMax: TEXT_BYTES_MAX });
  const quiet = make('input', { id: 'status-quiet', type: 'checkbox' });
  const end = select('status-end', []);
  let ends = ENDS;
  const fill = () => {
    const status = statusOf(userId);
    text.value = status?.text ?? '';
    text.setCustomValidity('');
    quiet.checked = status?.isQuiet ?? false;
    clear.hidden = status === null;
    ends = status && untilText(status) ? [[`Keep it ${untilText(status)}`, () => Number(status.untilUnixMs)], ...ENDS] : ENDS;
    end.replaceChildren(...ends.map(([label]) => make('option', {}, label)));
  };
  const action = async () => {
    const status = { text: text.value.trim(), isQuiet: quiet.checked, untilUnixMs: ends[end.selectedIndex][1]() };
    const isSet = status.text !== '' || status.isQuiet;
    const isStored = await actions.submit('status', userId, isSet ? status : {});
    onProfileChange();
    fill();
    if (!isStored) return 'Others will see this once you are connected.';
    return isSet ? 'Saved.' : 'You have no status.';
  };
  const clear = button('Clear', () => {
    text.value = '';
    text.setCustomValidity('');
    quiet.checked = false;
    text.focus();
    element.requestSubmit();
  }, 'text-button');
  const element = form({ id: 'status-form', submit: 'Save status', action, look: '' },
    make('div', { class: 'field-pair' }, field('Status', text), field('Ends', end)),
    make('label', { class: 'check' }, quiet, make('span', {}, 'Do not disturb ', make('small', {}, 'silences notifications on all your devices'))));
  element.querySelector('[type=submit]')?.after(clear);
  fill();
  return make('section', { class: 'part' }, element);
}
