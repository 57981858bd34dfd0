// How far the user has read, as the cluster knows it: all devices of one name agree. Marks are sent a
// moment after reading, the last one of each channel, and a few at a time: thousands of channels may be
// marked at once. Those without a prompt response go to the durable queue.
import { ACTIONS_MAX, DEFER_MS, actions, isTransient, markRead } from '../store/actions.js';

const SEND_MS = 400;
const SENT_MAX = 50; // on their way
const ASK_MS = 3000; // for the mark of a channel that is being opened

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
    if (!this.#person.name) return;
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
        .catch((error) => isTransient(error) && defer())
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
    markRead(mark).catch(() => {}); // the next reading sends another
    return true;
  }

  // How far one channel was read on any device, as rowOf() returns it; undefined: not known.
  async rowIn(channelId) {
    const readerId = this.#person.name;
    if (!readerId) return undefined;
    const params = { readerId, afterChannelId: textBefore(channelId), limit: 1 };
    const page = await this.#client.call('ListUnread', params, { timeoutMs: ASK_MS }).catch(() => null);
    return page?.rows[0]?.channelId === channelId ? this.rowOf(page.rows[0]) : undefined;
  }

  // A mark that the cluster does not have yet counts already.
  rowOf({ channelId, readSequence, lastSequence, unread, mentions = 0 }) {
    const last = Number(lastSequence);
    const own = Math.max(this.#due.get(channelId) ?? 0, this.#sent.get(channelId) ?? 0);
    if (own >= last) return { read: own, last, unread: 0, mentions: 0 };
    return { read: Number(readSequence), last, unread: Number(unread), mentions: Number(mentions) };
  }
}
