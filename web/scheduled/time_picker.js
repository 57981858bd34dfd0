// Presets, a custom time and a repetition, with the result in words.
import { locale, sentences, t } from '../languages/translate.js';
import { make, setText } from '../lib/dom.js';
import { field } from '../lib/forms.js';
import { deviceZone } from '../lib/times.js';
import { nowMs } from './clock.js';
import { RepeatPicker } from './repeat_picker.js';
import { firstTime, repeatText, upcoming } from './repeats.js';
import { AHEAD_MAX_MS, MINUTE_MS, fullText, instantsOf, presetsAt, shortText, wallOf } from './zoned_time.js';

/** @typedef {import('./repeats.js').Repeat} Repeat */
/** @typedef {{unixMs: number, repeat?: Repeat}} When */

const WRONG_CLOCK_MS = 2 * MINUTE_MS;
const DEFAULT_PRESET = 2;

/** @param {string} zone One without a name is shown as its offset. */
const nameOf = (zone) =>
  zone.replaceAll('_', ' ') ||
  new Intl.DateTimeFormat(locale, { timeZoneName: 'shortOffset' })
    .formatToParts()
    .find(({ type }) => type === 'timeZoneName')?.value;

function choice(label = '') {
  const [radio, name, time] = [make('input', { type: 'radio', name: 'when' }), make('b', {}, label), make('small')];
  return { radio, name, time, unixMs: 0, element: make('label', {}, radio, make('span', {}, name, ' ', time)) };
}

export class TimePicker {
  #presets = presetsAt(nowMs(), deviceZone()).map(() => choice());
  #custom = choice(t('Custom time'));
  #date = make('input', { type: 'date', id: 'schedule-date' });
  #time = make('input', { type: 'time', id: 'schedule-time' });
  #fields = make(
    'div',
    { class: 'schedule-custom' },
    field(t('Date'), this.#date),
    field(t('Time|of day'), this.#time),
  );
  #zone = make(
    'select',
    { id: 'schedule-zone' },
    make('option', { value: deviceZone() }, t('{zone} (this device)', { zone: nameOf(deviceZone()) })),
  );
  #zoneField = field(t('Time zone'), this.#zone);
  #second = make('input', { type: 'checkbox' });
  #twice = make(
    'label',
    { class: 'check' },
    this.#second,
    t('This time occurs twice, as the clocks go back. Use the second.'),
  );
  #note = make('span', { class: 'part-note', 'aria-live': 'polite' });
  #text = make('b', { role: 'status' });
  #givenMs;
  #unixMs = NaN;
  #days;
  /** @type {Repeat | undefined} */
  #repeat;
  /** @type {HTMLElement[]} */
  elements = [
    make(
      'fieldset',
      { class: 'choices', 'aria-label': t('When') },
      ...[...this.#presets, this.#custom].map(({ element }) => element),
    ),
    this.#fields,
    this.#twice,
    this.#zoneField,
  ];

  /** @type {HTMLElement} */
  result = make('p', { id: 'schedule-result' }, this.#text, ' ', this.#note);

  /** @param {Partial<When>} given is preselected, unless it has passed */
  constructor({ unixMs = 0, repeat }) {
    if (repeat && repeat.timeZone !== deviceZone()) {
      this.#zone.append(make('option', { value: repeat.timeZone }, nameOf(repeat.timeZone)));
      this.#zone.value = repeat.timeZone;
    }
    this.#days = new RepeatPicker(repeat);
    this.elements.splice(-1, 0, ...this.#days.elements);
    const givenMs = upcoming(repeat, unixMs, nowMs());
    this.#givenMs = givenMs;
    const isGiven = givenMs > nowMs();
    (isGiven ? this.#custom : this.#presets[DEFAULT_PRESET]).radio.checked = true;
    if (isGiven) this.#fill(givenMs);
    for (const element of this.elements) element.addEventListener('input', () => this.#draw());
    this.#draw();
  }

  /** @param {string[]} zones */
  offer([, saved]) {
    if (!saved || [...this.#zone.options].some(({ value }) => value === saved)) return;
    this.#zone.append(make('option', { value: saved }, t('{zone} (your account)', { zone: nameOf(saved) })));
    this.#draw();
  }

  focus() {
    [...this.#presets, this.#custom].find(({ radio }) => radio.checked)?.radio.focus();
  }

  /** @returns {When} what is shown. Throws why that cannot be used. */
  read() {
    const problem = this.#problem;
    if (!problem) return { unixMs: this.#unixMs, repeat: this.#repeat };
    this.#draw();
    throw new Error(problem);
  }

  get #problem() {
    if (this.#repeat?.weekdays?.length === 0) return t('Choose a day of the week.');
    if (this.#repeat?.timeZone === '')
      return t('To repeat it, set your time zone under “Notifications”. This device does not name one.');
    if (Number.isNaN(this.#unixMs)) return t('Enter a date and a time.');
    if (this.#unixMs <= nowMs()) return t('That time has passed.');
    return this.#unixMs > nowMs() + AHEAD_MAX_MS ? t('Choose a time within a year.') : '';
  }

  /** @param {number} unixMs */
  #fill(unixMs) {
    const wall = wallOf(unixMs, this.#zone.value);
    [this.#date.value, this.#time.value] = new Date(wall).toISOString().slice(0, 16).split('T');
    this.#second.checked = unixMs >= instantsOf(wall, this.#zone.value).instants[1];
  }

  #draw() {
    const zone = this.#zone.value;
    presetsAt(nowMs(), zone).forEach(([label, unixMs], i) => {
      this.#presets[i].unixMs = unixMs;
      setText(this.#presets[i].name, label);
      setText(this.#presets[i].time, shortText(unixMs, zone));
    });
    const preset = this.#presets.find(({ radio }) => radio.checked);
    if (preset) this.#fill(preset.unixMs);
    const wall = Date.parse(`${this.#date.value}T${this.#time.value.slice(0, 5)}Z`);
    const { instants, isSkipped } = wall > 0 ? instantsOf(wall, zone) : { instants: [NaN], isSkipped: false };
    const typedMs = instants[this.#second.checked ? instants.length - 1 : 0];
    const isUnchanged = typedMs === this.#givenMs - (this.#givenMs % MINUTE_MS); // it keeps its seconds
    const days = this.#days.update(wall);
    this.#repeat = days && { ...days, timeZone: zone };
    if (this.#repeat) {
      const firstMs = wall > 0 ? firstTime(this.#repeat, wall, nowMs()) : NaN;
      this.#unixMs = isUnchanged && firstMs === typedMs ? this.#givenMs : firstMs;
    } else {
      this.#unixMs = preset?.unixMs ?? (isUnchanged ? this.#givenMs : typedMs);
    }
    this.#fields.hidden = Boolean(preset);
    this.#twice.hidden = Boolean(preset || days) || instants.length < 2;
    this.#zoneField.hidden = this.#zone.length < 2;
    setText(this.#text, this.#unixMs ? fullText(this.#unixMs, zone) : '');
    setText(
      this.#note,
      sentences(
        days && !this.#problem && repeatText(days),
        this.#problem || t('The time zone is {zone}.', { zone: nameOf(zone) }),
        isSkipped && !days && t('The clocks skip the time that you entered, so it has moved forward.'),
        Math.abs(nowMs() - Date.now()) > WRONG_CLOCK_MS &&
          t('This device’s clock differs from the server’s, which says {time}.', { time: shortText(nowMs(), zone) }),
      ),
    );
  }
}
