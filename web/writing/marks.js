// The setting for Slack's *bold* and ~strike~. Without an account, the browser keeps it.
import { part } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { toStored } from '../markup/typed.js';
import { actions } from '../store/actions.js';
import { follow, watch } from '../store/effects.js';
import { slices, tab } from '../store/state.js';
import { t } from '../languages/translate.js';

const { preferences } = slices;
const chosen = () => actions.get('marks', '')?.args.marks ?? preferences.get('web.marks');

export const hasSlackMarks = () => (chosen() ?? memory.marks).endsWith('slack');

/** @type {(typed: string, stored?: string) => string} What is sent. `stored` is the text before an edit. */
export const outgoing = (typed, stored) => toStored(typed, { hasSlackMarks: hasSlackMarks(), stored });

/** @param {import('../app.js').Parts} parts */
export function startMarks({ attention }) {
  const button = part('marks-button');
  follow(() => button.setAttribute('aria-pressed', String(hasSlackMarks())));
  button.addEventListener('click', () => {
    const marks = hasSlackMarks() ? 'markdown' : 'slack';
    if (attention.isOn)
      attention.attempt(t('The setting was not stored.'), () => actions.submit('marks', '', { marks }));
    else memory.marks = marks;
  });
  // See askForMarks() in first_visit.js.
  watch(
    () => tab.hasPreferences && chosen()?.split('auto:')[1],
    (marks) => {
      if (marks) attention.prefer('web.marks', marks).catch(() => {});
    },
  );
}
