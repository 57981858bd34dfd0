// Somebody who takes part in a call through one node, as the manual describes it for programs.
import { outcomeOf } from '../lib/accounts.mjs';

export const NOT_IN_CALL = 'FAILED_PRECONDITION NOT_IN_CALL';

/** @typedef {(method: string, request: object) => Promise<any>} Caller */

export class Participant {
  /** @param {Caller} caller @param {string} channelId @param {object} [more] fields of the request */
  static async join(caller, channelId, more) {
    return new Participant(caller, channelId, await caller('JoinCall', { channelId, ...more }));
  }

  /** @param {Caller} caller @param {string} channelId @param {any} joined the response of JoinCall */
  constructor(caller, channelId, joined) {
    this.caller = caller;
    this.channelId = channelId;
    this.joined = joined;
    /** @type {string} */
    this.id = joined.participantId;
    this.call = joined.call;
    /** @type {Map<string, {version: number, data: string}>} The newest of each sender. */
    this.signals = new Map();
  }

  /** @returns {string[]} */
  get userIds() {
    return this.call.participants.map((/** @type {any} */ { userId }) => userId);
  }

  /** @param {string} method @param {object} [more] */
  request(method, more) {
    return this.caller(method, { channelId: this.channelId, participantId: this.id, ...more });
  }

  /** @param {Participant} to @param {number} version @param {string} data */
  signal(to, version, data) {
    return this.request('SendCallSignal', { signal: { participantId: to.id, version, data } });
  }

  async wait() {
    const seen = [...this.signals].map(([participantId, { version }]) => ({ participantId, version }));
    const { call, signals } = await this.request('WaitForCall', { callVersion: this.call.version, seen });
    this.call = call ?? this.call;
    for (const { participantId, version, data } of signals) this.signals.set(participantId, { version, data });
  }

  /** @param {() => unknown} isDone @param {number} [timeoutMs] */
  async waitUntil(isDone, timeoutMs = 25_000) {
    const deadline = Date.now() + timeoutMs;
    while (!isDone()) {
      if (Date.now() > deadline) throw new Error(`timed out with ${JSON.stringify(this.call)}`);
      await this.wait();
    }
  }

  /** Resolves to the outcome that ends their waiting. */
  ended() {
    return outcomeOf(this.waitUntil(() => false));
  }
}
