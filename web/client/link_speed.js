// Measures how slow the link is, and derives how much longer timeouts have to be.
import { now } from './timing.js';

export const SLOW_MS = 500; // a link with a lower latency gets no slack
const CONNECT_GROWTH_MAX = 4; // times connectTimeoutMs
const LATENCY_FADING = 0.9; // with each response
const SLACK_MAX_MS = 30000;
const STRIKE_SLACK_MS = 10000;
const PROVEN_MS = 60000; // a connection that has lived as long was not too slow

export class LinkSpeed {
  dialMs = 0; // from the last successful attempt to its hello
  #dialedAt = 0;
  #dialTimeouts = 0; // since the last hello
  #latencyMs = 0; // of the slowest recent read or handshake
  #strikes = 0; // young connections in a row that were left for their silence
  #connection;

  /** @param {import('./connection.js').Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  // How much longer than usual things may take on this link; 0 on a fast one. One silent connection is taken for a
  // dead node, and several in a row for frames that take long.
  get slackMs() {
    const measuredMs = this.#latencyMs < SLOW_MS ? 0 : Math.round(2 * this.#latencyMs);
    return Math.min(SLACK_MAX_MS, measuredMs + Math.max(0, this.#strikes - 1) * STRIKE_SLACK_MS);
  }

  // What is added to each timeout.
  get extraMs() {
    return this.#connection.options.adaptsTimeouts ? this.slackMs : 0;
  }

  // The same for a call. Before the first hello nothing is known of the link, so a call waits as long as a dial may.
  get callExtraMs() {
    const isDialing = this.#connection.is('connecting') || this.#dialTimeouts > 0;
    return this.#isUnmeasured && isDialing ? this.dialLimitMs : this.extraMs;
  }

  get dialLimitMs() {
    const { connectTimeoutMs } = this.#connection.options;
    const grownMs = Math.max(connectTimeoutMs * 2 ** this.#dialTimeouts, this.#usualDialMs);
    return Math.min(connectTimeoutMs * CONNECT_GROWTH_MAX, grownMs);
  }

  get isDialLate() {
    return now() - this.#dialedAt > this.#usualDialMs;
  }

  get #isUnmeasured() {
    return this.#connection.options.adaptsTimeouts && !this.#connection.hello;
  }

  // TCP, TLS and the upgrade take three round trips, of a length that is unknown at first.
  get #usualDialMs() {
    return Math.max(this.#connection.options.connectTimeoutMs * (this.#isUnmeasured ? 2 : 1), 2 * this.dialMs);
  }

  get #isProven() {
    return now() - this.#connection.openedAt >= PROVEN_MS;
  }

  noteDial() {
    this.#dialedAt = now();
  }

  noteDialTimeout() {
    this.#dialTimeouts += 1;
  }

  noteHello() {
    this.dialMs = now() - this.#dialedAt;
    this.#latencyMs = this.dialMs;
    this.#dialTimeouts = 0;
  }

  /** @param {number} sentAt of a read */
  noteResponse(sentAt) {
    this.#latencyMs = Math.min(SLACK_MAX_MS, Math.max(now() - sentAt, this.#latencyMs * LATENCY_FADING));
    if (this.#isProven) this.#strikes = 0;
  }

  noteSilence() {
    this.#strikes = this.#isProven ? 0 : this.#strikes + 1;
  }
}
