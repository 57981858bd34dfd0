// Decides when to leave a node: it does not greet, has fallen silent, or stays without a quorum.
import { deadlineTimer, now } from './timing.js';

const HEARTBEATS_MISSED = 2.5;
const LATE_MS = 1000; // for frames that waited while the page was suspended
const QUORUM_ROUNDS_MAX = 10;

export class Patience {
  /** @type {import('./timing.js').Timer} */
  #timer;
  /** @type {import('./timing.js').Timer} */
  #quorumTimer;
  #quorumRounds = 0;
  #connection;

  /** @param {import('./connection.js').Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  stop() {
    clearTimeout(this.#timer);
    clearTimeout(this.#quorumTimer);
  }

  /**
   * Replaces the previous limit, or the expectation of heartbeats.
   * @param {number} ms
   * @param {() => void} expire
   */
  limit(ms, expire) {
    clearTimeout(this.#timer);
    this.#timer = deadlineTimer(expire, ms);
  }

  expectHello() {
    const { speed } = this.#connection;
    this.limit(speed.dialLimitMs, () => {
      speed.noteDialTimeout();
      this.#connection.leave();
    });
  }

  // After a page was suspended, the timer is due before the frames that arrived meanwhile. A late check is repeated
  // once, after those frames.
  expectHeartbeats() {
    const { hello, wire, speed } = this.#connection;
    const heartbeatMs = Math.max(1, Number(hello?.heartbeatMs) || 10000);
    const limitMs = heartbeatMs * HEARTBEATS_MISSED;
    let dueAt = 0;
    let isSecond = false;
    const plan = (/** @type {number} */ pauseMs) => {
      dueAt = now() + pauseMs;
      this.limit(pauseMs, check);
    };
    const check = () => {
      const silentMs = now() - wire.lastHeard - speed.extraMs;
      const isLate = now() - dueAt >= heartbeatMs;
      if (silentMs >= limitMs && (isSecond || !isLate)) {
        this.#leaveSilent();
        return;
      }
      isSecond = silentMs >= limitMs;
      plan(isSecond ? Math.min(heartbeatMs, LATE_MS) : limitMs - silentMs);
    };
    plan(limitMs);
  }

  // A node that is cut off from the others cannot serve; one of the others may.
  expectQuorum() {
    const connection = this.#connection;
    clearTimeout(this.#quorumTimer);
    if (connection.leader?.hasQuorum) {
      this.#quorumRounds = 0;
      return;
    }
    const { quorumPatienceMs, quorumPatienceMaxMs } = connection.options;
    const patienceMs = Math.min(quorumPatienceMaxMs, quorumPatienceMs * 2 ** this.#quorumRounds);
    this.#quorumTimer = setTimeout(() => {
      if (!connection.hasOtherNodes || connection.calls.isCommitted) {
        this.expectQuorum();
        return;
      }
      this.#quorumRounds = Math.min(this.#quorumRounds + 1, QUORUM_ROUNDS_MAX);
      connection.leave();
    }, patienceMs);
  }

  /**
   * A node responds to every call within 10 s, if need be with an error. One that does not hangs, whatever else it sends.
   * @param {number} overdueMs how long a call was without a response, beyond the wait that it asked for
   */
  leaveIfMute(overdueMs) {
    const connection = this.#connection;
    const { answerPatienceMs, attemptTimeoutMs } = connection.options;
    const isMute = overdueMs >= Math.min(answerPatienceMs, attemptTimeoutMs * 0.9);
    if (isMute && connection.is('open') && connection.hasOtherNodes) this.#leaveSilent();
  }

  #leaveSilent() {
    this.#connection.speed.noteSilence();
    this.#connection.leave();
  }
}
