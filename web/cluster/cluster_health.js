// Which servers are down, and what that means for the team. The cluster does not announce it, so this polls Status
// for those who may call it.
import { backupSign } from '../backups/backup_sign.js';
import { tab } from '../store/state.js';
import { commaList, language, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Methods['Status'][1]} Status */
/** @typedef {Status['peerReports'][number]} NodeReport */
/**
 * @typedef {object} Nodes
 * @property {NodeReport[]} reports what each says of itself, the connected one first
 * @property {string[]} silentIds the members without a report
 * @property {number} atMs
 */
/** @typedef {{nodeId: string, isDown: boolean, isVoter: boolean, isReplica: boolean}} Server */
/** @typedef {{servers: Server[], sign: string, text: string}} Health `sign` is empty while all servers are running and agree */

const POLL_MS = 10000;
const POLL_WHILE_DOWN_MS = 3000;
const SILENCE_MS = 10000; // a frozen node keeps its connections, but the leader stops hearing from it

/** @param {number} spare the voters that may still fail */
function outlook(spare) {
  if (spare < 0) return t('Nobody can send messages until more are back.');
  return spare === 0
    ? t('Chat works, but it stops if another server fails.')
    : tn('Chat works, and goes on if {count} more fails.', 'Chat works, and goes on if {count} more fail.', spare);
}

/**
 * @param {Pick<Status, 'nodeId' | 'role' | 'members'> & Partial<Pick<Status, 'configDifferences'>>} status
 * @returns {Health}
 */
export function healthOf({ nodeId: ownId, role: ownRole, members, configDifferences = [] }) {
  const servers = members.map(({ nodeId, state, role, isReplica = false, lastContactMs }) => ({
    nodeId,
    isReplica,
    isVoter: role !== 'LEARNER',
    isDown: state === 'unreachable' || (ownRole === 'leader' && nodeId !== ownId && Number(lastContactMs) > SILENCE_MS),
  }));
  const voters = servers.filter(({ isVoter }) => isVoter);
  const recovering = members.filter(
    ({ nodeId, state }) => state === 'recovering' && voters.some((voter) => voter.nodeId === nodeId && !voter.isDown),
  );
  const spare = voters.filter(({ isDown }) => !isDown).length - recovering.length - (Math.floor(voters.length / 2) + 1);
  const down = servers.filter(({ isDown }) => isDown).map(({ nodeId }) => nodeId);
  if (down.length > 0) {
    const names = new Intl.ListFormat(language).format(down);
    const which =
      down.length === 1
        ? t('{server} is not responding.', { server: names })
        : t('{servers} are not responding.', { servers: names });
    return {
      servers,
      sign: tn('{count} server down', '{count} servers down', down.length),
      text: sentences(which, outlook(spare), t('Tell whoever runs your servers.')),
    };
  }
  const running =
    servers.length === 1
      ? t('The server is running.')
      : tn('All {count} server is running.', 'All {count} servers are running.', servers.length);
  if (configDifferences.length > 0) {
    const keys = commaList(configDifferences.map(({ key }) => key));
    return {
      servers,
      sign: t('settings differ'),
      text: sentences(
        running,
        t('Their settings differ, so some things may work only at times: {settings}. Tell whoever runs your servers.', {
          settings: keys,
        }),
      ),
    };
  }
  const margin =
    spare > 0
      ? tn('Chat goes on even if {count} of them fails.', 'Chat goes on even if {count} of them fail.', spare)
      : servers.length === 1
        ? t('Chat stops if it fails.')
        : voters.length === 1
          ? t('Chat stops if {server} fails.', { server: voters[0].nodeId })
          : t('Chat stops if one of them fails.');
  return { servers, sign: '', text: sentences(running, margin) };
}

/** @type {(status: Status) => Nodes} */
function nodesOf({ nodeId, version, hasQuorum, acme, backups, isBucketUnowned, warnings, ...status }) {
  const { missingObjectCount = '0', peerReports = [], members } = status;
  const own = { nodeId, version, hasQuorum, acme, backups, isBucketUnowned, missingObjectCount, warnings };
  const reports = [own, ...peerReports];
  const silentIds = members
    .map((member) => member.nodeId)
    .filter((id) => !reports.some((other) => other.nodeId === id));
  return { reports, silentIds, atMs: Date.now() };
}

export class ClusterHealth {
  #client;
  #mayAsk;
  #timer = 0;
  #round = 0; // the response to an earlier poll is dropped

  /** What is wrong, in two or three words; empty while all is well. */
  get sign() {
    return tab.health?.sign || backupSign(...(tab.nodes?.reports ?? []).map(({ backups }) => backups));
  }

  /** @param {{client: import('../raftogram.js').Client, mayAsk: () => boolean}} options */
  constructor({ client, mayAsk }) {
    this.#client = client;
    this.#mayAsk = mayAsk;
    client.on('leader', () => this.poll());
    document.addEventListener('visibilitychange', () => this.poll());
  }

  async poll() {
    clearTimeout(this.#timer);
    if (document.hidden) return;
    this.#round += 1;
    const round = this.#round;
    const canAsk = this.#client.state === 'open' && this.#mayAsk();
    const status = canAsk
      ? await this.#client.call('Status', {}, { timeoutMs: POLL_WHILE_DOWN_MS }).catch(() => null)
      : null;
    if (round !== this.#round) return;
    tab.health = status?.members.length ? healthOf(status) : null;
    tab.nodes = status && tab.health && nodesOf(status);
    if (status) tab.isUpgradeUnfinished = status.upgrade.isUnfinished;
    this.#timer = window.setTimeout(() => this.poll(), tab.health?.sign ? POLL_WHILE_DOWN_MS : POLL_MS);
  }
}
