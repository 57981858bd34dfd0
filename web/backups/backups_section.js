// The backups' part of the admin's tab Servers.
import { make, setText } from '../lib/dom.js';
import { form } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { t } from '../languages/translate.js';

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
  const summary = make('p', { id: 'backups-summary', class: 'part-note' });
  const verification = make('p', { id: 'backups-verification', class: 'part-note' });
  const place = make('p', { id: 'backups-destination', class: 'part-note' });
  const warnings = make('div', { id: 'backups-warnings', role: 'status' });
  const backUp = backUpForm(admin);
  const element = section(t('Backups'), '', summary, verification, place, warnings, backUp);
  let shown = '';
  let wasFailing = false;
  /** @param {import('./backup_health.js').BackupHealth | undefined} health */
  const render = (health) => {
    element.hidden = !health;
    if (!health) return;
    setText(summary, health.text);
    setText(verification, health.verification);
    setText(place, health.destination);
    backUp.hidden = !health.destination || !admin.allows('backup');
    warnings.classList.toggle('is-urgent', health.sign !== '');
    if (wasFailing && !health.isFailing) backUp.querySelector('.form-error')?.setAttribute('hidden', '');
    wasFailing = health.isFailing;
    // A screen reader would announce the warnings again at every poll.
    if (shown === health.warnings.join()) return;
    shown = health.warnings.join();
    // An earlier success would contradict the new warning.
    if (health.sign) backUp.querySelector('.form-result')?.replaceChildren();
    warnings.replaceChildren(...health.warnings.map((text) => make('p', { class: 'part-news' }, text)));
  };
  return { element, render };
}
