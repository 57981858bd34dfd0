// Moves a client that sends to the leader, which saves a hop. Clients that only read stay spread over the nodes,
// and so do those that were given a read replica.
import { isAddressOf } from './addresses.js';

const AFTER_MOVE_MS = 1000;
const AFTER_FAILURE_MS = 10000;

export class LeaderSeeker {
  #client;
  #link;
  #greet;
  #dueAt = 0;

  /**
   * @param {import('../../../web/raftogram.js').Client} client
   * @param {import('./client.js').Link} link
   * @param {import('./greeting.js').Greet} greet
   */
  constructor(client, link, greet) {
    this.#client = client;
    this.#link = link;
    this.#greet = greet;
    client.on('leader', () => {
      if (this.#dueAt < Infinity) this.#dueAt = 0;
    });
  }

  // Cheap enough for every send.
  consider() {
    const { leader, state } = this.#client;
    if (state !== 'open' || !leader?.leaderId || leader.role === 'leader' || this.#link.wantsReplica()) return;
    if (performance.now() >= this.#dueAt) this.#seek(leader.leaderId);
  }

  /**
   * The working connection is kept until the leader has responded: it may be out of this client's reach.
   * @param {string} leaderId
   */
  async #seek(leaderId) {
    this.#dueAt = Infinity;
    const peers = /** @type {import('./client.js').Peer[]} */ (this.#client.hello?.peers ?? []);
    const httpAddr = peers.find(({ nodeId }) => nodeId === leaderId)?.httpAddr;
    const node = this.#client.nodes.find(({ url, nodeId }) => nodeId === leaderId || isAddressOf(url, httpAddr));
    const hello = node && (await this.#greet(node.url));
    const isLeader = hello?.role === 'leader' && hello.clusterId === this.#client.clusterId;
    if (node && isLeader) this.#link.moveTo(node.url);
    this.#dueAt = performance.now() + (isLeader ? AFTER_MOVE_MS : AFTER_FAILURE_MS);
  }
}
