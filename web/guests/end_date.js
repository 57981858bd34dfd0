// The field for the last day of a guest's account.
import { make } from '../lib/dom.js';
import { field } from '../lib/forms.js';
import { t } from '../languages/translate.js';

/** @param {Date} date */
const dayOf = (date) =>
  [date.getFullYear(), date.getMonth() + 1, date.getDate()].map((part) => String(part).padStart(2, '0')).join('-');

/**
 * A day ends by this browser's clock. A time that the user leaves alone keeps its exact value.
 * @param {string} id
 * @param {string} [untilUnixMs]
 * @returns {{element: HTMLElement, control: HTMLInputElement, read: () => string}} `read` returns '0' for no end
 */
export function endDateField(id, untilUnixMs = '0') {
  const shown = Number(untilUnixMs) > 0 ? dayOf(new Date(Number(untilUnixMs))) : '';
  /** @type {HTMLInputElement} */
  const control = make('input', { id, type: 'date', min: dayOf(new Date()), max: '2099-12-31', value: shown });
  const read = () => {
    if (control.value === shown) return untilUnixMs;
    return control.value === '' ? '0' : String(new Date(`${control.value}T23:59:59`).getTime());
  };
  return { element: field(t('Last day'), control, t('optional; the account is then disabled')), control, read };
}
