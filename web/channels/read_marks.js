// How far the user has read, as the cluster knows it: all devices of one name agree. Marks are sent a
// moment after reading, the last one of each channel, and a few at a time: thousands of channels may be
// marked at once. Those without a prompt response go to the durable queue.
import { ACTIONS_MAX, DEFER_MS, actions, isTransient, markRead } from '../store/actions.js';

const SEND_MS = 400;
const SENT_MAX = 50; // on their way
const ASK_MS = 3000; // for the mark of a channel that is being opened
const OVERLOAD_PAUSE_MS = 60000; // a node counts for seconds before it refuses

// A text that comes directly before another one in the order of the cluster, as far as ids go.
export function textBefore(text) {
  const [last] = /.$/su.exec(text) ?? [''];
  const point = last.codePointAt(0) ?? 0;
  const previous = point === 0xe000 ? 0xd7ff : point - 1;
  return text.slice(0, text.length - last.length) + (point > 1 ? `${String.fromCodePoint(previous)}\u{10ffff}` : '');
}

export class ReadMarks {
  #client;
  #person;
  #due = new Map(); // channelId -> sequence
  #sent = new Map(); // the same, on their way
  #readerId = ''; // of both
  #timer = null;
  #overloadedAtMs = -Infinity; // when a node last refused to count
  #isKnown = true; // nodes of older versions do not have the methods

  constructor({ client, person }) {
    this.#client = client;
    this.#person = person;
    window.addEventListener('pagehide', () => {
      this.#send();
      for (const [channelId, sequence] of this.#sent) this.#defer({ channelId, readerId: this.#readerId, sequence });
    });
    client.on('clusterChanged', () => this.forget()); // sequences mean other messages there
    client.on('hello', () => this.#send());
  }

  read(channelId, sequence) {
    if (!this.#person.name || !this.#isKnown) return;
    this.#readerId = this.#person.name;
    this.#due.set(channelId, Math.max(sequence, this.#due.get(channelId) ?? 0));
    this.#timer ??= setTimeout(() => this.#send(), SEND_MS);
  }

  // Drops the marks that are not sent yet, because another user reads from now on.
  forget() {
    this.#due.clear();
    this.#sent = new Map();
  }

  // The same after a change of the name, when they can still be sent for the previous one.
  finish() {
    this.#send();
    this.forget();
  }

  #send() {
    clearTimeout(this.#timer);
    this.#timer = null;
    const sent = this.#sent;
    for (const [channelId, sequence] of this.#due) {
      if (this.#sent.size >= SENT_MAX) return;
      if (this.#sent.has(channelId)) continue;
      const mark = { channelId, readerId: this.#readerId, sequence: String(sequence) };
      const isConnected = this.#client.state === 'open';
      if (!isConnected && !this.#defer(mark)) return;
      this.#due.delete(channelId);
      if (!isConnected) continue;
      this.#sent.set(channelId, sequence);
      const defer = () => sent === this.#sent && this.#defer(mark);
      const timer = setTimeout(defer, DEFER_MS);
      this.#client.call('MarkRead', mark, { retry: true })
        .catch((error) => (isTransient(error) ? defer() : this.#failed(error)))
        .finally(() => {
          clearTimeout(timer);
          sent.delete(channelId);
          if (this.#due.size > 0) this.#send();
        });
    }
  }

  // Returns whether the queue has taken it. Half of its capacity is left to other actions.
  #defer(mark) {
    if (actions.size >= ACTIONS_MAX / 2 || this.#client.state === 'closed') return false;
    markRead(mark).catch((error) => this.#failed(error));
    return true;
  }

  #failed(error) { if (error.code === -32601) this.#isKnown = false; }

  // How far one channel was read on any device, as rowOf() returns it; undefined: not known.
  async rowIn(channelId) {
    const marks = await this.page(textBefore(channelId), 1, { timeoutMs: ASK_MS });
    return marks?.rows.get(channelId);
  }

  // The rows of a page of channels: {rows by id, isCut}; null without a name. A node that has much to
  // count answers with a part. `isCut`: rows are missing after `callsMax` calls, and are worth asking for.
  async page(afterChannelId, limit, { callsMax = 1, timeoutMs } = {}) {
    const readerId = this.#person.name;
    if (!readerId || !this.#isKnown) return null;
    const rows = new Map();
    try {
      for (let calls = 0, after = afterChannelId; calls < callsMax; calls += 1) {
        const answer = await this.#client.call('ListUnread',
          { readerId, afterChannelId: after, limit: limit - rows.size }, { timeoutMs });
        for (const row of answer.rows) rows.set(row.channelId, this.rowOf(row));
        const isPaused = performance.now() - this.#overloadedAtMs < OVERLOAD_PAUSE_MS;
        if (!answer.hasMore || rows.size >= limit || isPaused) return { rows, isCut: false };
        after = answer.rows.at(-1).channelId;
      }
      return { rows, isCut: true };
    } catch (error) {
      this.#failed(error);
      if (error.reason === 'OVERLOADED') this.#overloadedAtMs = performance.now();
      return { rows, isCut: error.reason !== 'OVERLOADED' && rows.size > 0 };
    }
  }

  // A mark that the cluster does not have yet counts already.
  rowOf({ channelId, readSequence, lastSequence, unread, mentions = 0 }) {
    const last = Number(lastSequence);
    const own = Math.max(this.#due.get(channelId) ?? 0, this.#sent.get(channelId) ?? 0);
    if (own >= last) return { read: own, last, unread: 0, mentions: 0 };
    return { read: Number(readSequence), last, unread: Number(unread), mentions: Number(mentions) };
  }
}
