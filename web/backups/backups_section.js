// The backups' part of the admin's tab Servers.
import { make, setText } from '../lib/dom.js';
import { form } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { t } from '../languages/translate.js';

/**
 * @typedef {object} ClusterBackups the sentences are about all nodes
 * @property {import('./backup_health.js').BackupHealth} own of the connected node, which "Back up now" asks
 * @property {boolean} isAtRisk
 * @property {boolean} lacksBackup
 * @property {string[]} texts
 * @property {string[]} verifications
 * @property {string[]} destinations
 * @property {string[]} problems
 */

const BACKUP_TIMEOUT_MS = 10 * 60 * 1000;

/** @param {import('../admin/admin_account.js').Admin} admin */
function backUpForm({ client, health }) {
  const action = async () => {
    setText(submit, t('Backing up…'));
    try {
      const { isUnchanged } = await client.call('TakeBackup', {}, { timeoutMs: BACKUP_TIMEOUT_MS });
      return isUnchanged ? t('Nothing has changed since the last backup.') : t('The backup is complete.');
    } finally {
      setText(submit, t('Back up now'));
      health.poll();
    }
  };
  const element = form({ id: 'backup-form', submit: t('Back up now'), action, look: '' });
  const [submit] = element.getElementsByTagName('button');
  return element;
}

/** @param {import('../admin/admin_account.js').Admin} admin */
export function backupsSection(admin) {
  const summary = make('p', { id: 'backups-summary', class: 'part-note has-lines' });
  const verification = make('p', { id: 'backups-verification', class: 'part-note has-lines' });
  const place = make('p', { id: 'backups-destination', class: 'part-note has-lines' });
  const warnings = make('div', { id: 'backups-warnings', role: 'status' });
  const backUp = backUpForm(admin);
  const element = section(t('Backups'), '', summary, verification, place, warnings, backUp);
  let shown = '';
  let wasFailing = false;
  /** @param {ClusterBackups | null} backups */
  const render = (backups) => {
    element.hidden = !backups;
    if (!backups) return;
    const { own, isAtRisk, problems } = backups;
    setText(summary, backups.texts.join('\n'));
    setText(verification, backups.verifications.join('\n'));
    setText(place, backups.destinations.join('\n'));
    backUp.hidden = !own.destination || !admin.allows('backup');
    warnings.classList.toggle('is-urgent', isAtRisk);
    if (wasFailing && !own.isFailing) backUp.querySelector('.form-error')?.setAttribute('hidden', '');
    wasFailing = own.isFailing;
    // A screen reader would announce the warnings again at every poll.
    if (shown === problems.join()) return;
    shown = problems.join();
    // An earlier success would contradict the new warning.
    if (own.sign) backUp.querySelector('.form-result')?.replaceChildren();
    warnings.replaceChildren(...problems.map((text) => make('p', { class: 'part-news' }, text)));
  };
  return { element, render };
}
