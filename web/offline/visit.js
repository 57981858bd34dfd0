// The tail of the open conversation, for the timeline: first as it was kept, and then as the cluster has it.
import { outage } from '../lib/outage.js';
import { lastOf, leadsTo, respond, rootsOf } from './tail.js';
import { sleep } from '../client/timing.js';

/** @typedef {import('./tail.js').Tail} Tail */

const RETRY_MS = 500;
const STORAGE_MS = 1000; // a slower storage does not hold up the read

export class Visit {
  /** @type {Tail | null} responds to the timeline's reads while it opens */
  opening = null;
  channelId;
  kept;
  #tails;
  #reading;

  /**
   * @param {import('./tails.js').Tails} tails
   * @param {object} options
   * @param {string} options.channelId
   * @param {Promise<Tail | undefined>} options.kept
   * @param {number} options.listedLast see TailReader
   * @param {(tail: Tail, deleted: import('./tail.js').StoredMessage[]) => void} options.onRead after each read from the cluster
   */
  constructor(tails, { channelId, kept, listedLast, onRead }) {
    this.#tails = tails;
    this.channelId = channelId;
    this.onRead = onRead;
    tails.shown = this;
    this.kept = kept;
    this.#reading = Promise.race([this.kept, sleep(STORAGE_MS)]).then(() => this.#read(listedLast));
  }

  close() {
    this.#tails.shown = null;
  }

  /**
   * Resolves to a confirmed tail that reaches the subscription, or to null.
   * @param {number} start the subscription brings what follows this sequence
   */
  async current(start) {
    let tail = await this.#reading;
    if (tail && lastOf(tail) < start) tail = await this.#read(start);
    return tail && lastOf(tail) >= start ? tail : null;
  }

  /**
   * Undefined if the cluster must be asked.
   * @param {string} method
   * @param {object} params
   */
  respond(method, params) {
    const tail = this.opening ?? (outage.isOn ? this.#tails.get(this.channelId) : null);
    // An opening does not confirm older threads.
    return tail ? respond(outage.isOn ? tail : { ...tail, threads: [] }, method, params) : undefined;
  }

  /** @param {import('./tail.js').StoredMessage[]} messages live ones */
  receive(messages) {
    this.#tails.receive(this.channelId, messages);
  }

  /** @param {import('./tail.js').Summary[]} summaries */
  takeSummaries(summaries) {
    const tail = this.#tails.get(this.channelId);
    const roots = tail && summaries.length > 0 ? rootsOf(tail) : [];
    if (roots.length > 0)
      this.#tails.takeSummaries(
        this.channelId,
        summaries.filter(({ rootSequence }) => roots.includes(Number(rootSequence))),
      );
  }

  /** @param {number} sequence Whether the tail has this message and all later ones. */
  reaches(sequence) {
    const tail = this.#tails.get(this.channelId);
    return tail !== undefined && leadsTo(tail, sequence + 1);
  }

  /** @param {number} root */
  keepThread(root) {
    this.#tails.keepThread(this.channelId, root);
  }

  /** @param {number} listedLast */
  async #read(listedLast) {
    while (this.#tails.shown === this) {
      try {
        return await this.#tails.read(this.channelId, listedLast, true);
      } catch {
        await sleep(RETRY_MS);
      }
    }
    return null;
  }
}
