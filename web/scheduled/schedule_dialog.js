// The one dialog that asks for a time, and for a text if that is not in the message box.
import { t } from '../languages/translate.js';
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { field, form } from '../lib/forms.js';
import { knownZones, loadZones } from './clock.js';
import { TimePicker } from './time_picker.js';

/** @typedef {import('./time_picker.js').When} When */

/** @type {(text: string) => HTMLTextAreaElement} */
export const textBox = (text) => make('textarea', { id: 'schedule-text', rows: '2', dir: 'auto' }, text);

/** @type {(when: When, hasFiles: boolean) => void} Throws if they do not go together. */
export function checkFiles({ repeat }, hasFiles) {
  if (repeat && hasFiles) throw new Error(t('A message that repeats cannot have files.'));
}

/**
 * Resolves to the result of `save`, or to false if the user closes the dialog. It stays open if `save` throws or returns false.
 * @template Result
 * @param {import('../raftogram.js').Client} client
 * @param {{title: string, submit: string, unixMs?: number, repeat?: When['repeat'], label?: string, box?: HTMLTextAreaElement, notes?: HTMLElement[]}} content
 * @param {(when: When) => Promise<Result | false>} save
 * @returns {Promise<Result | false>}
 */
export async function askTime(client, { title, submit, unixMs, repeat, label = '', box, notes = [] }, save) {
  if (document.getElementById('schedule-dialog')) return false;
  const picker = new TimePicker({ unixMs, repeat });
  /** @type {Promise<Result | false>} */
  let saving = Promise.resolve(false);
  const action = async () => {
    saving = save(picker.read());
    if ((await saving) === false) return;
    dialog.close();
  };
  const fields = form(
    { id: 'schedule-form', submit, action },
    box ? field(label, box) : null,
    ...notes,
    ...picker.elements,
  );
  fields.append(
    make('div', { class: 'schedule-foot' }, picker.result, ...fields.querySelectorAll('.form-error, [type="submit"]')),
  );
  const dialog = openDialog('schedule-dialog', title, fields);
  picker.offer(knownZones());
  loadZones(client).then((zones) => picker.offer(zones));
  (box && !window.matchMedia('(pointer: coarse)').matches ? box : picker).focus();
  box?.setSelectionRange(box.value.length, box.value.length);
  await new Promise((done) => {
    dialog.addEventListener('close', done);
  });
  return saving.catch(() => false);
}
