// The backups' part of the cluster sign. The sentences of backup_health.js load with the admin's area.
import { t } from '../languages/translate.js';

/** @param {(import('./backup_health.js').BackupsStatus | null | undefined)[]} nodes Empty unless a restore is at risk. */
export function backupSign(...nodes) {
  const all = nodes.flatMap((backups) => backups ?? []);
  if (all.some(({ destination }) => !destination)) return t('Isolated copy');
  if (all.some(({ damagedCount }) => damagedCount > 0)) return t('Backups damaged');
  if (all.some(({ error }) => error)) return t('Backups failing');
  return all.some(({ histories }) => histories?.length > 1) ? t('Backups conflict') : '';
}
