// Which servers are down, and what that means for the team. The cluster does not announce it, so this polls Status
// for those who may call it.
import { backupHealthOf } from '../backups/backup_health.js';
import { plural } from '../lib/format.js';
import { tab } from '../store/state.js';

/** @typedef {import('../raftogram.js').Methods['Status'][1]} Status */
/** @typedef {{nodeId: string, isDown: boolean, isVoter: boolean, isReplica: boolean}} Server */
/** @typedef {{servers: Server[], sign: string, text: string}} Health `sign` is empty while all servers are running and agree */

const POLL_MS = 10000;
const POLL_WHILE_DOWN_MS = 3000;
const SILENCE_MS = 10000; // a frozen node keeps its connections, but the leader stops hearing from it

/** @param {number} spare the voters that may still fail */
function outlook(spare) {
  if (spare < 0) return 'Nobody can send messages until more are back.';
  return spare === 0 ? 'Chat works, but it stops if another server fails.' : `Chat works, and goes on if ${spare} more ${spare === 1 ? 'fails' : 'fail'}.`;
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
  const recovering = members.filter(({ nodeId, state }) => state === 'recovering' && voters.some((voter) => voter.nodeId === nodeId && !voter.isDown));
  const spare = voters.filter(({ isDown }) => !isDown).length - recovering.length - (Math.floor(voters.length / 2) + 1);
  const down = servers.filter(({ isDown }) => isDown).map(({ nodeId }) => nodeId);
  if (down.length > 0) {
    const which = `${new Intl.ListFormat('en').format(down)} ${down.length === 1 ? 'is' : 'are'} not responding.`;
    return { servers, sign: `${plural(down.length, 'server')} down`, text: `${which} ${outlook(spare)} Tell whoever runs your servers.` };
  }
  const running = servers.length === 1 ? 'The server is running.' : `All ${servers.length} servers are running.`;
  if (configDifferences.length > 0) {
    const keys = configDifferences.map(({ key }) => key).join(', ');
    return { servers, sign: 'settings differ', text: `${running} Their settings differ, so some things may work only at times: ${keys}. Tell whoever runs your servers.` };
  }
  const margin = spare > 0 ? `Chat goes on even if ${spare} of them ${spare === 1 ? 'fails' : 'fail'}.`
    : `Chat stops if ${servers.length === 1 ? 'it' : voters.length === 1 ? voters[0].nodeId : 'one of them'} fails.`;
  return { servers, sign: '', text: `${running} ${margin}` };
}

export class ClusterHealth {
  #client;
  #mayAsk;
  #timer = 0;
  #round = 0; // the response to an earlier poll is dropped

  /** What is wrong, in two or three words; empty while all is well. */
  get sign() {
    return tab.health?.sign || tab.backups?.sign || '';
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
    const status = canAsk ? await this.#client.call('Status', {}, { timeoutMs: POLL_WHILE_DOWN_MS }).catch(() => null) : null;
    if (round !== this.#round) return;
    tab.health = status?.members.length ? healthOf(status) : null;
    tab.backups = status && tab.health ? backupHealthOf(status.backups, Date.now()) : undefined;
    this.#timer = window.setTimeout(() => this.poll(), tab.health?.sign ? POLL_WHILE_DOWN_MS : POLL_MS);
  }
}
