// Tells an admin that the upgrade is unfinished, and finalizes it.
import { confirmed } from '../lib/confirm.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, form } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { sentences, t } from '../languages/translate.js';

const NODES_TRIED_MAX = 12;
const NO_WAY_BACK = t('Your servers can then no longer go back to the previous release.');

/**
 * Only the leader serves this call. Behind a load balancer it has no address, so the page reconnects until it is there.
 * @param {import('../raftogram.js').Client} client
 */
async function finalize(client) {
  for (let tries = 0; tries < NODES_TRIED_MAX; tries += 1) {
    try {
      return await client.call('FinalizeUpgrade', {}, CALL_OPTIONS);
    } catch (/** @type {any} */ error) {
      if (error.reason !== 'NOT_LEADER') throw error;
      /** @type {any} */ (client)[Symbol.for('raftogram.link')]().leave();
    }
  }
  throw new Error(
    sentences(
      t('This page cannot reach the server that leads the others.'),
      t('Whoever runs your servers can finalize the upgrade.'),
    ),
  );
}

/** @param {import('./admin_account.js').Admin} admin */
export function upgradeSection({ client, allows, health }) {
  let isFinished = false; // the outcome stays

  async function action() {
    if (!(await confirmed({ title: t('Finalize the upgrade?'), text: NO_WAY_BACK, action: t('Finalize') }))) return;
    await finalize(client);
    isFinished = true;
    const outcome = make('p', { class: 'outcome', tabindex: '-1' }, t('The upgrade is finished.'));
    element.replaceChildren(outcome);
    render(false);
    outcome.focus();
    health.poll();
  }

  const element = section(
    t('The upgrade is unfinished'),
    sentences(
      t('All servers run the new release. Some of its features work only once the upgrade is finalized.'),
      NO_WAY_BACK,
    ),
    allows('operate')
      ? form({ id: 'finalize-form', submit: t('Finalize the upgrade…'), action, look: '' })
      : make('p', { class: 'part-note' }, t('Whoever runs your servers can finalize the upgrade.')),
  );
  element.id = 'upgrade-section';

  /** @param {boolean} isUnfinished */
  function render(isUnfinished) {
    element.hidden = !isUnfinished && !isFinished;
  }

  return { element, render };
}
