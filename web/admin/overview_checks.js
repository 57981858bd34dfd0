// Decides what needs the admin. What could not be checked is `unknown`, never `good`.
import { certificateHealthOf, clusterBackupsOf, otherWarningsOf, releasesOf, silenceOf } from './node_health.js';
import { errorText, statusTexts } from '../provisioning/provisioning_words.js';
import { DAY_MS, timeText } from '../lib/times.js';
import { isolate, sentences, t } from '../languages/translate.js';

/** @typedef {'urgent' | 'unknown' | 'partial' | 'off' | 'paused' | 'good'} State */
/** @typedef {{state: State, texts: string[], extras?: Node[]}} Finding */
/** @typedef {Pick<typeof import('../store/state.js').tab, 'health' | 'nodes' | 'isUpgradeUnfinished'>} Polled */

const ERRORS_SHOWN_MAX = 3;
const RECENT_MS = 7 * DAY_MS; // an older error is settled once a request has succeeded

/** @type {Finding} */
export const NO_RESPONSE = { state: 'unknown', texts: [t('Waiting for the server to respond…')] };

/** @type {(nodes: import('./node_health.js').Nodes, isUrgent: boolean, texts: string[]) => Finding} */
const ofAllNodes = (nodes, isUrgent, texts) => ({
  state: isUrgent ? 'urgent' : nodes.silentIds.length > 0 ? 'partial' : 'good',
  texts: [...texts, ...silenceOf(nodes)],
});

/** @type {(polled: Polled) => Finding} */
export function checkServers({ health, nodes }) {
  if (!health || !nodes) return NO_RESPONSE;
  const warnings = otherWarningsOf(nodes);
  return ofAllNodes(nodes, health.sign !== '' || warnings.length > 0, [health.text, ...warnings]);
}

/** @type {(polled: Polled) => Finding} */
export function checkBackups({ nodes }) {
  if (!nodes) return NO_RESPONSE;
  const { texts, problems, lacksBackup } = clusterBackupsOf(nodes);
  return ofAllNodes(nodes, problems.length > 0 || lacksBackup, [...texts, ...problems]);
}

/** @type {(polled: Polled) => Finding} */
export function checkCertificates({ nodes }) {
  if (!nodes) return NO_RESPONSE;
  const { problems, texts } = certificateHealthOf(nodes);
  return ofAllNodes(nodes, problems.length > 0, problems.length > 0 ? problems : texts);
}

/** @type {(polled: Polled) => Finding} */
export function checkUpgrade({ nodes, isUpgradeUnfinished }) {
  if (!nodes) return NO_RESPONSE;
  const releases = releasesOf(nodes);
  if (releases.length > 0) return ofAllNodes(nodes, true, releases);
  return ofAllNodes(nodes, isUpgradeUnfinished, [
    isUpgradeUnfinished
      ? t('All servers run the new release. Some of its features work only once the upgrade is finalized.')
      : t('No upgrade is waiting to be finalized.'),
  ]);
}

/** @type {(status: import('../provisioning/provisioning_words.js').Status, nowMs: number) => Finding} */
export function checkProvisioning(status, nowMs) {
  const { isEnabled, errors, missingNodeIds } = status;
  const successMs = Number(status.lastSuccessUnixMs);
  const open = errors.filter(({ unixMs }) => Number(unixMs) > Math.min(successMs, nowMs - RECENT_MS));
  const texts = [...open.slice(0, ERRORS_SHOWN_MAX).map(errorText), ...statusTexts(status)];
  if (open.length > 0) return { state: 'urgent', texts };
  if (!isEnabled) return { state: 'off', texts };
  if (successMs === 0) return { state: 'unknown', texts };
  return { state: missingNodeIds.length > 0 ? 'partial' : 'good', texts };
}

/**
 * Each node sends mail, so a later success does not show that a recent failure is over.
 * @type {(status: import('../raftogram.js').Methods['GetMailStatus'][1], nowMs: number) => Finding}
 */
export function checkMail({ failures, lastSentUnixMs }, nowMs) {
  const sentMs = Number(lastSentUnixMs);
  const open = failures.find(({ unixMs }) => Number(unixMs) > Math.min(sentMs, nowMs - DAY_MS));
  const last =
    sentMs > 0
      ? t('The last mail was accepted {date}.', { date: timeText(lastSentUnixMs) })
      : t('No mail is known to have been sent.');
  if (!open) return { state: sentMs > 0 ? 'good' : 'unknown', texts: [last] };
  const failure = sentences(t('A mail has failed: {time}.', { time: timeText(open.unixMs) }), isolate(open.error));
  return { state: 'urgent', texts: sentMs > 0 ? [failure, last] : [failure] };
}
