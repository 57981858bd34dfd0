// What the state of the scheduled backups means for the team.
import { duration } from '../lib/format.js';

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

const ASK = 'Ask whoever runs your servers to look at “raftogramctl status”.';

/** @param {number} ms */
const span = (ms) => duration(Math.max(0, Math.round(ms / 1000))).replace(/ 0 \w+$/, '').replace(/(\d) /g, '$1\u00a0');

/** @param {BackupsStatus} backups */
function destinationOf({ destination, isEncrypted }) {
  const [, bucket, prefix] = /^s3:\/\/([^/]+)\/?(.*)$/.exec(destination) ?? [];
  const place = bucket ? `the storage bucket “${bucket}”${prefix && `, under “${prefix}”`}` : `this server’s folder “${destination.replace(/^\.\//, '')}”`;
  return `Backups are kept in ${place}. ${isEncrypted ? 'They are encrypted, and cannot be restored without their key.' : 'They are not encrypted.'}`;
}

/**
 * @param {BackupsStatus} backups
 * @param {number} now
 */
function verificationOf({ verifyEveryMs, lastVerifiedUnixMs }, now) {
  if (verifyEveryMs === undefined) return '';
  const [everyMs, lastMs] = [Number(verifyEveryMs), Number(lastVerifiedUnixMs)];
  const last = lastMs > 0 ? `The last complete verification was ${span(now - lastMs)} ago.` : 'There has been no complete verification yet.';
  return `${last} ${everyMs > 0 ? `All backups are checked for damage every ${span(everyMs)}.` : 'Checks for damage are turned off.'}`;
}

/**
 * @param {BackupsStatus | null | undefined} backups
 * @param {number} now
 * @returns {BackupHealth}
 */
export function backupHealthOf(backups, now) {
  if (!backups) {
    return { sign: '', isFailing: false, text: 'No automatic backups are set up.', verification: '', destination: '',
      warnings: ['If the servers’ disks are lost, so is everything in this chat. Ask whoever runs your servers to set up backups.'] };
  }
  if (!backups.destination) {
    return { sign: 'Isolated copy', isFailing: false, text: 'Backups are off.', verification: '', destination: '',
      warnings: ['This server runs with “-isolated”. It takes no backups, and sends no mail or push notifications.'] };
  }
  const { error, isRunning, isOnDataDisk, isUnowned, damagedCount = 0, histories = [] } = backups;
  const lastMs = Number(backups.lastSuccessUnixMs);
  const none = damagedCount > 0 ? 'There is no intact backup.' : 'There is no backup yet.';
  const last = lastMs > 0 ? `The last ${damagedCount > 0 ? 'intact' : 'good'} backup was ${span(now - lastMs)} ago.` : none;
  const next = isRunning ? 'One is running now.' : `They run every ${span(Number(backups.everyMs))}.`;
  const hosts = [...new Set(histories.map(({ host }) => host || 'an unknown server'))].sort().join(', ');
  const problems = [
    { holds: damagedCount > 0, sign: 'Backups damaged',
      text: `${damagedCount === 1 ? '1 backup is' : `${damagedCount} backups are`} damaged, and cannot be restored in full. ${ASK}` },
    { holds: Boolean(error), sign: 'Backups failing', text: `Backups are failing. Tell whoever runs your servers: ${error}` },
    { holds: histories.length > 1, sign: 'Backups conflict',
      text: `${histories.length} copies of this chat have stored backups here (from ${hosts}), so a restore could bring back the wrong one. ${ASK}` },
    { holds: isOnDataDisk, text: 'The backups are on the same disk as the chat, and would be lost with it.' },
    { holds: isUnowned, text: `Old backups are not removed, because this server was moved or copied. ${ASK}` },
  ].filter(({ holds }) => holds);
  return { sign: problems[0]?.sign ?? '', isFailing: Boolean(error), text: error ? last : `${last} ${next}`,
    verification: verificationOf(backups, now), destination: destinationOf(backups), warnings: problems.map(({ text }) => text) };
}
