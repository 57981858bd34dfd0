// The panel of the cluster: the status that each node reports, over a connection of its own to each
// node while the panel is open. Behind a proxy only the page's own node is asked, and the others are shown
// as that node sees them.
import { connect } from '../raftogram.js';
import { byId, make, setText } from '../lib/dom.js';
import { duration } from '../lib/format.js';
import { numberText, sentences, t, tn } from '../languages/translate.js';

const POLL_MS = 1000;
const ANSWER_MS = 1500;

const COLUMNS = [
  [t('Term'), 'term'], [t('Committed'), 'commitIndex'], [t('Applied'), 'appliedIndex'], [t('Log'), 'lastIndex'],
  [t('Snapshot'), 'snapshotIndex'],
];

const ROLES = {
  leader: t('leader|server'), follower: t('follower|server'), candidate: t('candidate|server'), recovering: t('recovering|server'),
  unreachable: t('unreachable|server'), unknown: t('unknown|role of a server'),
};

const CONTACT_NEVER = '18446744073709551615'; // for a member that the leader has never heard

function contactText(ms) {
  if (ms === CONTACT_NEVER) return t('never');
  return Number(ms) < 60000 ? t('{milliseconds} ms', { milliseconds: ms }) : duration(Math.round(Number(ms) / 1000));
}

const number = (text) => (text === undefined ? '–' : numberText(Number(text)));

function proxiedSummary({ nodeId, leaderId, hasQuorum }) {
  const state = hasQuorum && leaderId ? t('{server} leads.', { server: leaderId }) : t('Too few servers agree on a leader.');
  return sentences(state, t('This page is behind a proxy, so it shows the servers as {server} sees them.', { server: nodeId }));
}

// Read replicas are counted apart: however many of them answer, they make no quorum.
function directSummary(members, statuses, leader) {
  const replicas = members.filter(({ isReplica }) => isReplica);
  const others = members.filter(({ isReplica }) => !isReplica);
  const answering = (group) => group.filter(({ nodeId }) => statuses.get(nodeId)).length;
  const majority = Math.floor(others.filter(({ role }) => role !== 'LEARNER').length / 2) + 1;
  return sentences(
    leader ? t('{server} leads.', { server: leader.nodeId }) : t('Too few servers agree on a leader.'),
    tn('{responding} of {count} server responding; chat needs {majority}.', '{responding} of {count} servers responding; chat needs {majority}.', others.length, { responding: answering(others), majority }),
    replicas.length > 0 && tn('{responding} of {count} read replica responding; chat does not depend on them.', '{responding} of {count} read replicas responding; chat does not depend on them.', replicas.length, { responding: answering(replicas) }),
  );
}

export class ClusterPanel {
  #client;
  #getToken;
  #dialog = byId('cluster-dialog');
  #clients = new Map(); // nodeId -> client, for the nodes other than ours
  #timer = null;
  #round = 0;

  constructor({ client, getToken }) {
    this.#client = client;
    this.#getToken = getToken;
    this.#dialog.addEventListener('close', () => this.#stop());
  }

  open() {
    this.#dialog.showModal();
    this.#round += 1;
    this.#poll(this.#round);
  }

  #stop() {
    this.#round += 1;
    clearTimeout(this.#timer);
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  async #poll(round) {
    const { hello } = this.#client;
    const peers = hello?.peers ?? [];
    const answers = await Promise.all(peers.map(async (peer) => {
      try {
        return await this.#clientOf(peer).call('Status', {}, { timeoutMs: ANSWER_MS + this.#client.slackMs });
      } catch {
        return null;
      }
    }));
    if (round !== this.#round) return;
    this.#render(peers, answers);
    this.#timer = setTimeout(() => this.#poll(round), POLL_MS);
  }

  #clientOf({ nodeId, httpAddr }) {
    if (nodeId === this.#client.hello.nodeId) {
      this.#clients.get(nodeId)?.close();
      this.#clients.delete(nodeId);
      return this.#client;
    }
    const { hasTls } = this.#client.hello;
    if (!httpAddr || this.#client.isProxied) throw new Error('no way to ask it'); // not translated: #poll() drops it
    if (!this.#clients.has(nodeId)) {
      this.#clients.set(nodeId, connect(`${hasTls ? 'wss' : 'ws'}://${httpAddr}/ws`, { followPeers: false, backoffMaxMs: 2000, getToken: this.#getToken }));
    }
    return this.#clients.get(nodeId);
  }

  #render(peers, answers) {
    const statuses = new Map(peers.map(({ nodeId }, i) => [nodeId, answers[i]]));
    const leader = answers.find((status) => status?.role?.toLowerCase() === 'leader' && status.hasQuorum);
    const contacts = new Map((leader?.members ?? []).map((member) => [member.nodeId, member]));
    const witness = this.#client.isProxied ? answers.find(Boolean) : null;
    const states = new Map((witness?.members ?? []).map(({ nodeId, state }) => [nodeId, state]));
    const members = (leader ?? answers.find(Boolean))?.members ?? peers;
    const replicas = new Set(members.filter(({ isReplica }) => isReplica).map(({ nodeId }) => nodeId));
    const rows = [...statuses].map(([nodeId, status]) =>
      this.#row({ nodeId, isReplica: replicas.has(nodeId) }, status, leader, contacts.get(nodeId), states.get(nodeId)));
    byId('cluster-nodes').replaceChildren(...rows);
    setText(byId('cluster-summary'), witness ? proxiedSummary(witness) : directSummary(members, statuses, leader));
    const { hello } = this.#client;
    setText(byId('cluster-foot'), !hello ? t('No server can be reached.')
      : hello.clusterId ? t('Cluster {id} · raftogram {version}', { id: hello.clusterId, version: hello.version })
        : t('Cluster not formed yet · raftogram {version}', { version: hello.version }));
  }

  #row({ nodeId, isReplica }, status, leader, contact, reportedState = 'unreachable') {
    const role = status ? (status.role || 'unknown').toLowerCase() : reportedState;
    const roleText = !isReplica ? ROLES[role] ?? role : role === 'unreachable' ? t('unreachable replica') : t('replica');
    const isHere = nodeId === this.#client.hello?.nodeId && this.#client.state === 'open';
    const row = make('tr', { class: role === 'unreachable' ? 'is-unreachable' : '' },
      make('th', { scope: 'row' }, nodeId, ...(isHere ? [' ', make('span', { class: 'here' }, t('this page'))] : [])),
      make('td', { 'data-label': 'Role' }, make('span', { class: `role role-${role.replace(/[^a-z]/g, '')}` }, roleText))); // not translated: the style sheet selects this label, and hides it
    for (const [label, field] of COLUMNS) {
      const cell = make('td', { class: 'number', 'data-label': label }, status ? number(status[field]) : '–');
      const behind = field === 'appliedIndex' && status && leader ? Number(leader.commitIndex) - Number(status[field]) : 0;
      if (behind > 0) cell.append(make('span', { class: 'behind', title: t('behind the leader') }, ` −${numberText(behind)}`));
      row.append(cell);
    }
    let heard = '–';
    if (leader && nodeId === leader.nodeId) heard = t('leads|this server is the leader');
    else if (contact) heard = contactText(contact.lastContactMs);
    row.append(make('td', { class: 'number', 'data-label': t('Contact'), title: t('since the leader last heard of it') }, heard));
    row.append(make('td', { class: 'number', 'data-label': t('Uptime') }, status ? duration(Number(status.uptimeSeconds)) : '–'));
    return row;
  }
}
