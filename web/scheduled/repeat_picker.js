// The controls that choose on which days a message repeats.
import { t } from '../languages/translate.js';
import { make } from '../lib/dom.js';
import { field } from '../lib/forms.js';
import { EVERY_DAY, WORKDAYS, dayOfMonthOf, isOn, weekdayName, weekdayOf } from './repeats.js';

/** @typedef {import('./repeats.js').Days} Days */

/** @type {Record<string, number[]>} */
const FIXED = { daily: EVERY_DAY, workdays: WORKDAYS };

/** @param {Days} days */
function kindOf({ weekdays = [], dayOfMonth }) {
  if (dayOfMonth) return 'monthly';
  return Object.keys(FIXED).find((kind) => String(FIXED[kind]) === String(weekdays)) ?? 'weekly';
}

export class RepeatPicker {
  #kind = make(
    'select',
    { id: 'schedule-repeat' },
    ...Object.entries({
      '': t('Does not repeat'),
      daily: t('Every day'),
      workdays: t('Monday to Friday'),
      weekly: t('Every week'),
      monthly: t('Every month'),
    }).map(([value, label]) => make('option', { value }, label)),
  );
  #boxes = EVERY_DAY.map((weekday) => make('input', { type: 'checkbox', 'aria-label': weekdayName(weekday) }));
  #week = make(
    'fieldset',
    { class: 'schedule-week', 'aria-label': t('Days of the week') },
    ...this.#boxes.map((box, i) => make('label', {}, box, weekdayName(i + 1, 'short'))),
  );
  #dayOfMonth;
  #hasOwnWeekdays;
  /** @type {HTMLElement[]} */
  elements = [field(t('Repeat|a scheduled message'), this.#kind), this.#week];

  /** @param {Days} [given] */
  constructor(given) {
    this.#kind.value = given ? kindOf(given) : '';
    this.#dayOfMonth = given?.dayOfMonth ?? 0;
    this.#hasOwnWeekdays = Boolean(given?.weekdays?.length);
    this.#check(given?.weekdays ?? []);
    this.#week.addEventListener('input', () => {
      this.#hasOwnWeekdays = true;
    });
  }

  /** @param {number[]} weekdays */
  #check(weekdays) {
    for (const weekday of EVERY_DAY) this.#boxes[weekday - 1].checked = weekdays.includes(weekday);
  }

  /**
   * Returns the days of a series that begins at this wall time. They follow it until the user chooses some.
   * @type {(wall: number) => Days | undefined}
   */
  update(wall) {
    const kind = this.#kind.value;
    this.#week.hidden = kind !== 'weekly';
    if (!this.#hasOwnWeekdays) this.#check([weekdayOf(wall)]);
    if (kind === 'monthly') {
      const given = { dayOfMonth: this.#dayOfMonth }; // the 31st stays so when it begins on February 28
      return isOn(given, wall) ? given : { dayOfMonth: dayOfMonthOf(wall) };
    }
    return kind ? { weekdays: FIXED[kind] ?? EVERY_DAY.filter((_, i) => this.#boxes[i].checked) } : undefined;
  }
}
