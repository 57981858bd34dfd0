// The signals between this participant and one other. Each holds the sender's whole state, so only the newest matters,
// and it is repeated until the other has acknowledged it. docs/develop/calls.md describes them for programs.
import { sleep } from '../client/timing.js';

const GAP_MS = 50; // candidates come in bursts, and a node limits the bytes of a participant's signals
const REPEAT_MIN_MS = 400;
const REPEAT_MAX_MS = 3000;
const UNHEARD_MAX = 8;
export const CANDIDATES_MAX = 64;

/**
 * @typedef {object} State
 * @property {number} round of negotiation; 0 before the first offer
 * @property {string} sdp the offer of that round, or the answer to it
 * @property {string[]} candidates of that round, so far
 * @property {boolean} wantsRestart the answerer asks for the next round
 * @property {'on' | 'muted' | 'none'} microphone with 'none', no audio packets are sent
 * @property {string[]} unheard the participants whom the sender cannot hear
 */

/** @type {(list: unknown, countMax: number) => string[]} */
const strings = (list, countMax) =>
  Array.isArray(list) ? list.filter((item) => typeof item === 'string').slice(0, countMax) : [];

/** @type {(value: unknown) => number} */
const counter = (value) => (Number.isSafeInteger(value) ? Number(value) : 0);

/**
 * The other side may be any program. What is missing or invalid gets its default.
 * @param {string} data
 * @returns {State & {ack: number, wantsAck: boolean}}
 */
export function parseSignal(data) {
  let given;
  try {
    given = Object(JSON.parse(data));
  } catch {
    given = {};
  }
  return {
    round: counter(given.round),
    sdp: typeof given.sdp === 'string' ? given.sdp : '',
    candidates: strings(given.candidates, CANDIDATES_MAX),
    wantsRestart: given.wantsRestart === true,
    microphone: ['on', 'muted'].includes(given.microphone) ? given.microphone : 'none',
    unheard: strings(given.unheard, UNHEARD_MAX),
    ack: counter(given.ack),
    wantsAck: given.wantsAck === true,
  };
}

export class Signals {
  /** The version of the newest signal that was received. */
  seen = 0;
  /** @type {State} */
  own = parseSignal('{}');
  #version = 0;
  #changedIn = 0; // the first version that has the present state
  #acknowledged = 0;
  #isDue = false;
  #isSending = false;
  #isClosed = false;
  #repeatMs = REPEAT_MIN_MS;
  #timer = 0;
  #send;

  /** @param {(version: number, data: string) => Promise<void>} send never fails */
  constructor(send) {
    this.#send = send;
  }

  /** @param {Partial<State>} change */
  update(change) {
    const next = { ...this.own, ...change };
    if (JSON.stringify(next) === JSON.stringify(this.own)) return;
    this.own = next;
    this.#changedIn = this.#version + 1;
    this.#repeatMs = REPEAT_MIN_MS;
    this.#flush();
  }

  /**
   * Returns the other's state, unless a newer one is known.
   * @param {{version: number, data: string}} signal
   */
  receive({ version, data }) {
    if (version <= this.seen) return null;
    this.seen = version;
    const state = parseSignal(data);
    this.#acknowledged = state.ack;
    if (state.wantsAck) this.#flush();
    return state;
  }

  close() {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  get #isPending() {
    return this.#acknowledged < this.#changedIn;
  }

  // One request is in flight at a time, and the next has all that has changed meanwhile.
  async #flush() {
    this.#isDue = true;
    if (this.#isSending) return;
    this.#isSending = true;
    clearTimeout(this.#timer);
    while (this.#isDue && !this.#isClosed) {
      this.#isDue = false;
      this.#version += 1;
      const data = JSON.stringify({ ...this.own, ack: this.seen, wantsAck: this.#isPending });
      await Promise.all([this.#send(this.#version, data), sleep(GAP_MS)]);
    }
    this.#isSending = false;
    if (this.#isClosed) return;
    this.#timer = window.setTimeout(() => this.#isPending && this.#flush(), this.#repeatMs);
    this.#repeatMs = Math.min(REPEAT_MAX_MS, this.#repeatMs * 1.5);
  }
}
