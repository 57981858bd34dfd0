// What the nodes report about themselves, in sentences that name them. Their own warnings are in English.
import { backupHealthOf } from '../backups/backup_health.js';
import { backupSign } from '../backups/backup_sign.js';
import { dateText } from '../lib/times.js';
import { commaList, isolate, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../cluster/cluster_health.js').NodeReport} NodeReport */
/** @typedef {import('../cluster/cluster_health.js').Nodes} Nodes */
/** @typedef {{problems: string[], texts: string[]}} Verdict `texts` say what needs nobody */

/**
 * Says each text once, with the nodes of which it is true. A text that is true of all members needs no names.
 * @type {(nodes: Nodes, textsOf: (report: NodeReport) => (string | false)[]) => string[]}
 */
function byNode({ reports, silentIds }, textsOf) {
  /** @type {Map<string, string[]>} */
  const idsOf = new Map();
  for (const report of reports.toSorted((a, b) => (a.nodeId < b.nodeId ? -1 : 1)))
    for (const text of textsOf(report)) if (text) idsOf.set(text, [...(idsOf.get(text) ?? []), report.nodeId]);
  return [...idsOf].map(([text, ids]) =>
    ids.length === reports.length + silentIds.length ? text : t('{servers}: {text}', { servers: commaList(ids), text }),
  );
}

/** @type {(nodes: Nodes) => string[]} */
export const silenceOf = ({ silentIds }) =>
  silentIds.length > 0 ? [t('Could not be checked: {servers}.', { servers: commaList(silentIds) })] : [];

/** @param {string} warning as node/daemon/expiry.c writes it */
const isOfCertificate = (warning) => warning.startsWith('CERTIFICATE ');

/** @type {(nodes: Nodes) => string[]} */
export function otherWarningsOf(nodes) {
  const missingCount = Math.max(...nodes.reports.map(({ missingObjectCount = 0 }) => Number(missingObjectCount)));
  const missing = tn(
    '{count} file is missing from the storage bucket.',
    '{count} files are missing from the storage bucket.',
    missingCount,
  );
  const warnings = byNode(nodes, ({ warnings = [], hasQuorum, isBucketUnowned }) => [
    !hasQuorum && t('There is no contact with a server that leads the others.'),
    isBucketUnowned && t('Deleted files stay in the storage bucket, because this chat was restored, moved or copied.'),
    ...warnings.filter((warning) => !isOfCertificate(warning)).map(isolate),
  ]);
  return missingCount > 0 ? [missing, ...warnings] : warnings;
}

/** @type {(report: NodeReport) => string[]} */
function certificateProblemsOf({ nodeId: server, acme, warnings = [] }) {
  const problems = warnings
    .filter(isOfCertificate)
    .map((warning) => sentences(t('A certificate of {server} must be renewed.', { server }), isolate(warning)));
  if (acme && (acme.failures > 0 || Number(acme.expiresUnixMs) === 0))
    problems.push(
      sentences(t('{server} has not got its new certificate.', { server }), acme.error && isolate(acme.error)),
    );
  return problems;
}

/** @type {(nodes: Nodes) => Verdict} */
export function certificateHealthOf(nodes) {
  const texts = byNode(nodes, (report) => {
    const { expiresUnixMs = '0' } = report.acme ?? {};
    return [
      Number(expiresUnixMs) > 0 &&
        t('The automatic certificate is valid until {date}.', { date: dateText(expiresUnixMs) }),
      certificateProblemsOf(report).length === 0 && t('No certificate needs renewal.'),
    ];
  });
  return {
    problems: nodes.reports.flatMap(certificateProblemsOf),
    texts: [...texts, t('Certificates on a proxy are not checked here.')],
  };
}

/** @type {(nodes: Nodes) => string[]} Empty while all run the same. */
export const releasesOf = (nodes) =>
  new Set(nodes.reports.map(({ version }) => version)).size > 1
    ? [t('The servers run different releases.'), ...byNode(nodes, ({ version }) => [isolate(version)])]
    : [];

/**
 * Nodes with the same bucket share a series, and learn of each other's backups a little later. So the newest counts.
 * @type {(nodes: Nodes, report: NodeReport) => NodeReport['backups']}
 */
function withSharedSeries({ reports }, { backups: own }) {
  if (!own?.destination.startsWith('s3://')) return own;
  const sharing = reports
    .flatMap(({ backups }) => backups ?? [])
    .filter(({ destination, series }) => destination === own.destination && series === own.series);
  /** @param {'lastSuccessUnixMs' | 'lastVerifiedUnixMs'} time */
  const newest = (time) => String(Math.max(...sharing.map((backups) => Number(backups[time]))));
  return {
    ...own,
    lastSuccessUnixMs: newest('lastSuccessUnixMs'),
    lastVerifiedUnixMs: newest('lastVerifiedUnixMs'),
    isRunning: sharing.some(({ isRunning }) => isRunning),
  };
}

/**
 * A node may go without backups if another takes them.
 * @type {(nodes: Nodes) => import('../backups/backups_section.js').ClusterBackups}
 */
export function clusterBackupsOf(nodes) {
  const statuses = nodes.reports.flatMap((report) => withSharedSeries(nodes, report) ?? []);
  /** @param {NodeReport} report */
  const healthOf = (report) => backupHealthOf(withSharedSeries(nodes, report), nodes.atMs);
  return {
    own: healthOf(nodes.reports[0]),
    isAtRisk: backupSign(...statuses) !== '',
    lacksBackup: statuses.some(({ lastSuccessUnixMs }) => !(Number(lastSuccessUnixMs) > 0)),
    texts: byNode(nodes, (report) => [healthOf(report).text]),
    verifications: byNode(nodes, (report) => [healthOf(report).verification]),
    destinations: byNode(nodes, (report) => [healthOf(report).destination]),
    problems: byNode(nodes, (report) => (report.backups || statuses.length === 0 ? healthOf(report).warnings : [])),
  };
}
