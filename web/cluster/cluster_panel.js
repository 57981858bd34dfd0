// The panel of the cluster: the status that each node reports, over a connection of its own to each
// node while the panel is open. Behind a proxy only the page's own node is asked, and the others are shown
// as that node sees them.
import { connect } from '../raftogram.js';
import { byId, make, setText } from '../lib/dom.js';
import { duration, plural } from '../lib/format.js';

const POLL_MS = 1000;
const ANSWER_MS = 1500;

const COLUMNS = [
  ['Term', 'term'], ['Committed', 'commitIndex'], ['Applied', 'appliedIndex'], ['Log', 'lastIndex'],
  ['Snapshot', 'snapshotIndex'],
];

const CONTACT_NEVER = '18446744073709551615'; // for a member that the leader has never heard

function contactText(ms) {
  if (ms === CONTACT_NEVER) return 'never';
  return Number(ms) < 60000 ? `${ms} ms` : duration(Math.round(Number(ms) / 1000));
}

const number = (text) => (text === undefined ? '–' : Number(text).toLocaleString());

function proxiedSummary({ nodeId, leaderId, hasQuorum }) {
  const state = hasQuorum && leaderId ? `${leaderId} leads.` : 'Too few servers agree on a leader.';
  return `${state} This page is behind a proxy, so it shows the servers as ${nodeId} sees them.`;
}

// Read replicas are counted apart: however many of them answer, they make no quorum.
function directSummary(members, statuses, leader) {
  const replicas = members.filter(({ isReplica }) => isReplica);
  const others = members.filter(({ isReplica }) => !isReplica);
  const answering = (group, noun) => `${group.filter(({ nodeId }) => statuses.get(nodeId)).length} of ${plural(group.length, noun)} responding`;
  const majority = Math.floor(others.filter(({ role }) => role !== 'LEARNER').length / 2) + 1;
  const state = leader
    ? `${leader.nodeId} leads. ${answering(others, 'server')}; chat needs ${majority}.`
    : `Too few servers agree on a leader. ${answering(others, 'server')}; chat needs ${majority}.`;
  return replicas.length === 0 ? state : `${state} ${answering(replicas, 'read replica')}; chat does not depend on them.`;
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
    if (!httpAddr || this.#client.isProxied) throw new Error('no way to ask it');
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
    setText(byId('cluster-foot'), hello ? `Cluster ${hello.clusterId || 'not formed yet'} · raftogram ${hello.version}` : 'No server can be reached.');
  }

  #row({ nodeId, isReplica }, status, leader, contact, reportedState = 'unreachable') {
    const role = status ? (status.role || 'unknown').toLowerCase() : reportedState;
    const roleText = !isReplica ? role : role === 'unreachable' ? 'unreachable replica' : 'replica';
    const isHere = nodeId === this.#client.hello?.nodeId && this.#client.state === 'open';
    const row = make('tr', { class: role === 'unreachable' ? 'is-unreachable' : '' },
      make('th', { scope: 'row' }, nodeId, ...(isHere ? [' ', make('span', { class: 'here' }, 'this page')] : [])),
      make('td', { 'data-label': 'Role' }, make('span', { class: `role role-${role.replace(/[^a-z]/g, '')}` }, roleText)));
    for (const [label, field] of COLUMNS) {
      const cell = make('td', { class: 'number', 'data-label': label }, status ? number(status[field]) : '–');
      const behind = field === 'appliedIndex' && status && leader ? Number(leader.commitIndex) - Number(status[field]) : 0;
      if (behind > 0) cell.append(make('span', { class: 'behind', title: 'behind the leader' }, ` −${behind.toLocaleString()}`));
      row.append(cell);
    }
    let heard = '–';
    if (leader && nodeId === leader.nodeId) heard = 'leads';
    else if (contact) heard = contactText(contact.lastContactMs);
    row.append(make('td', { class: 'number', 'data-label': 'Contact', title: 'since the leader last heard of it' }, heard));
    row.append(make('td', { class: 'number', 'data-label': 'Uptime' }, status ? duration(Number(status.uptimeSeconds)) : '–'));
    return row;
  }
}
