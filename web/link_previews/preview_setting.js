// The admin's switch for link previews, and the offer that the overview makes until an admin has decided.
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { tab } from '../store/state.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../admin/overview_checks.js').Finding} Finding */

const EFFECT = t(
  'A link can show the title and picture of its page. For that, the server fetches the public pages and pictures that members link to, so those sites see its address. In private and direct conversations it does so only on a click. Readers contact nobody.',
);

/** @param {boolean} isEnabled */
const outcomeOf = (isEnabled) => (isEnabled ? t('Link previews are on.') : t('Link previews are off.'));

/** @type {(client: Client, isEnabled: boolean) => Promise<void>} */
async function store(client, isEnabled) {
  await client.call('SetLinkPreviews', { isEnabled }, CALL_OPTIONS);
  tab.hasLinkPreviews = isEnabled;
}

/** @type {(client: Client, isEnabled?: boolean) => HTMLElement} */
export function previewsSection(client, isEnabled = false) {
  const box = make('input', { type: 'checkbox', id: 'link-previews', checked: isEnabled ? '' : null });
  const result = make('p', { class: 'part-note', role: 'status' });
  box.addEventListener('change', async () => {
    const wanted = box.checked;
    try {
      await store(client, wanted);
      setText(result, outcomeOf(wanted));
    } catch (error) {
      box.checked = !wanted;
      setText(result, describe(error));
    }
  });
  return section(
    t('Link previews'),
    EFFECT,
    make('label', { class: 'check' }, box, t('Let members add link previews')),
    result,
  );
}

/** @type {(client: Client, report: (finding: Finding) => void) => void} */
export function offerPreviews(client, report) {
  const problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  /** @param {boolean} isEnabled */
  const decide = (isEnabled) =>
    store(client, isEnabled).then(
      () => report({ state: isEnabled ? 'good' : 'off', texts: [outcomeOf(isEnabled)] }),
      (error) => Object.assign(problem, { textContent: describe(error), hidden: false }),
    );
  const choices = [
    button(t('Turn on|link previews'), () => decide(true)),
    ' ',
    button(t('Leave off|link previews'), () => decide(false)),
  ];
  report({ state: 'off', texts: [EFFECT], extras: [make('p', {}, ...choices), problem] });
}
