// What the state of the scheduled backups means for the team.
import { backupSign } from './backup_sign.js';
import { duration } from '../lib/format.js';
import { commaList, isolate, sentences, t, tn } from '../languages/translate.js';

/** @typedef {NonNullable<import('../raftogram.js').Methods['Status'][1]['backups']>} BackupsStatus */
/**
 * @typedef {object} BackupHealth
 * @property {string} sign empty unless a restore is at risk
 * @property {boolean} isFailing
 * @property {string} text
 * @property {string} verification empty if the server does not report on it
 * @property {string} destination empty if none is set
 * @property {string[]} warnings
 */

const CLOCK_SKEW_MS = 60000; // between this device and a node, without a remark
const ASK = t('Ask whoever runs your servers to look at “raftogramctl status”.');

/** @param {number} ms */
function span(ms) {
  const seconds = Math.max(0, Math.round(ms / 1000));
  const [hours, days] = [Math.floor(seconds / 3600), Math.floor(seconds / 86400)];
  const text =
    days > 0 && hours % 24 === 0
      ? t('{days} d', { days })
      : days === 0 && hours > 0 && seconds % 3600 < 60
        ? t('{hours} h', { hours })
        : duration(seconds);
  return text.replace(/(\d) /g, '$1\u00a0');
}

/** @param {BackupsStatus} backups */
function destinationOf({ destination, isEncrypted }) {
  const [, bucket, prefix] = /^s3:\/\/([^/]+)\/?(.*)$/.exec(destination) ?? [];
  const place = !bucket
    ? t('Backups are kept in this server’s folder “{folder}”.', { folder: destination.replace(/^\.\//, '') })
    : prefix
      ? t('Backups are kept in the storage bucket “{bucket}”, under “{prefix}”.', { bucket, prefix })
      : t('Backups are kept in the storage bucket “{bucket}”.', { bucket });
  return sentences(
    place,
    isEncrypted
      ? t('They are encrypted, and cannot be restored without their key.')
      : t('They are not encrypted.|backups'),
  );
}

/**
 * @param {BackupsStatus} backups
 * @param {number} now
 */
function verificationOf({ verifyEveryMs, lastVerifiedUnixMs }, now) {
  if (verifyEveryMs === undefined) return '';
  const [everyMs, lastMs] = [Number(verifyEveryMs), Number(lastVerifiedUnixMs)];
  const last =
    lastMs > 0
      ? t('The last complete verification was {duration} ago.', { duration: span(now - lastMs) })
      : t('There has been no complete verification yet.');
  return sentences(
    last,
    everyMs > 0
      ? t('All backups are checked for damage every {duration}.', { duration: span(everyMs) })
      : t('Checks for damage are turned off.'),
  );
}

/**
 * @param {BackupsStatus | null | undefined} backups
 * @param {number} now
 * @returns {BackupHealth}
 */
export function backupHealthOf(backups, now) {
  if (!backups) {
    return {
      sign: '',
      isFailing: false,
      text: t('No automatic backups are set up.'),
      verification: '',
      destination: '',
      warnings: [
        t(
          'If the servers’ disks are lost, so is everything in this chat. Ask whoever runs your servers to set up backups.',
        ),
      ],
    };
  }
  if (!backups.destination) {
    return {
      sign: backupSign(backups),
      isFailing: false,
      text: t('Backups are off.'),
      verification: '',
      destination: '',
      warnings: [t('This server runs with “-isolated”. It takes no backups, and sends no mail or push notifications.')],
    };
  }
  const { error, isRunning, isOnDataDisk, isUnowned, damagedCount = 0, histories = [] } = backups;
  const lastMs = Number(backups.lastSuccessUnixMs);
  const none = damagedCount > 0 ? t('There is no intact backup.') : t('There is no backup yet.');
  const age = { duration: span(now - lastMs) };
  const latest =
    damagedCount > 0
      ? t('The last intact backup was {duration} ago.', age)
      : t('The last good backup was {duration} ago.', age);
  const last =
    lastMs > now + CLOCK_SKEW_MS
      ? t('The last backup is dated in the future, so a clock is or was wrong.')
      : lastMs > 0
        ? latest
        : none;
  const next = isRunning
    ? t('One is running now.|backup')
    : t('They run every {duration}.|backups', { duration: span(Number(backups.everyMs)) });
  const hosts = commaList([...new Set(histories.map(({ host }) => host || t('an unknown server')))].sort());
  const problems = [
    {
      holds: damagedCount > 0,
      text: sentences(
        tn(
          '{count} backup is damaged, and cannot be restored in full.',
          '{count} backups are damaged, and cannot be restored in full.',
          damagedCount,
          { count: damagedCount },
        ),
        ASK,
      ),
    },
    {
      holds: Boolean(error),
      text: sentences(t('Backups are failing. Tell whoever runs your servers.'), isolate(error)),
    },
    {
      holds: histories.length > 1,
      text: sentences(
        tn(
          '{count} copy of this chat has stored backups here (from {hosts}), so a restore could bring back the wrong one.',
          '{count} copies of this chat have stored backups here (from {hosts}), so a restore could bring back the wrong one.',
          histories.length,
          { hosts },
        ),
        ASK,
      ),
    },
    { holds: isOnDataDisk, text: t('The backups are on the same disk as the chat, and would be lost with it.') },
    {
      holds: isUnowned,
      text: sentences(t('Old backups are not removed, because this server was moved or copied.'), ASK),
    },
  ].filter(({ holds }) => holds);
  return {
    sign: backupSign(backups),
    isFailing: Boolean(error),
    text: error ? last : sentences(last, next),
    verification: verificationOf(backups, now),
    destination: destinationOf(backups),
    warnings: problems.map(({ text }) => text),
  };
}
