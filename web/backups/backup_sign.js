// The backups' part of the cluster sign. The sentences of backup_health.js load with the admin's area.
import { t } from '../languages/translate.js';

/** @param {import('./backup_health.js').BackupsStatus | null | undefined} backups Empty unless a restore is at risk. */
export function backupSign(backups) {
  if (!backups) return '';
  if (!backups.destination) return t('Isolated copy');
  if (backups.damagedCount > 0) return t('Backups damaged');
  if (backups.error) return t('Backups failing');
  return backups.histories?.length > 1 ? t('Backups conflict') : '';
}
