// How far the user has read, as the cluster knows it: all devices of one name agree. Marks are sent a
// moment after reading, the last one of each channel, and a few at a time: thousands of channels may be
// marked at once.
const SEND_MS = 400;
const SENT_MAX = 50; // on their way
const ASK_MS = 3000; // for the mark of a channel that is being opened

// A text that comes directly before another one in the order of the cluster, as far as ids go.
function textBefore(text) {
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
  #timer = null;
  #isKnown = true; // nodes of older versions do not have the methods

  constructor({ client, person }) {
    this.#client = client;
    this.#person = person;
    window.addEventListener('pagehide', () => this.#send());
  }

  read(channelId, sequence) {
    if (!this.#person.name || !this.#isKnown) return;
    this.#due.set(channelId, Math.max(sequence, this.#due.get(channelId) ?? 0));
    this.#timer ??= setTimeout(() => this.#send(), SEND_MS);
  }

  // Drops the marks that are not sent yet, because another user reads from now on.
  forget() { this.#due.clear(); }

  #send() {
    clearTimeout(this.#timer);
    this.#timer = null;
    for (const [channelId, sequence] of this.#due) {
      if (this.#sent.size >= SENT_MAX) return;
      if (this.#sent.has(channelId)) continue;
      this.#due.delete(channelId);
      this.#sent.set(channelId, sequence);
      this.#client.call('MarkRead', { channelId, readerId: this.#person.name, sequence: String(sequence) }, { retry: true })
        .catch((error) => this.#failed(error)) // the next mark covers this one
        .finally(() => {
          this.#sent.delete(channelId);
          if (this.#due.size > 0) this.#send();
        });
    }
  }

  #failed(error) { if (error.code === -32601) this.#isKnown = false; }

  // How far one channel was read on any device; 0: not known.
  async markIn(channelId) {
    const marks = await this.page(textBefore(channelId), 1, { timeoutMs: ASK_MS });
    return marks?.get(channelId)?.read ?? 0;
  }

  // The rows of a page of channels, by id; null without a name.
  async page(afterChannelId, limit, options) {
    const readerId = this.#person.name;
    if (!readerId || !this.#isKnown) return null;
    try {
      const { rows } = await this.#client.call('ListUnread', { readerId, afterChannelId, limit }, options);
      return new Map(rows.map((row) => [row.channelId, this.#rowOf(row)]));
    } catch (error) {
      this.#failed(error);
      return null;
    }
  }

  // A mark that the cluster does not have yet counts already.
  #rowOf({ channelId, readSequence, lastSequence, unread, mentions = 0 }) {
    const last = Number(lastSequence);
    const own = Math.max(this.#due.get(channelId) ?? 0, this.#sent.get(channelId) ?? 0);
    if (own >= last) return { read: own, last, unread: 0, mentions: 0 };
    return { read: Number(readSequence), last, unread: Number(unread), mentions: Number(mentions) };
  }
}
