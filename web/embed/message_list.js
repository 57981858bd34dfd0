// The messages of the embedded chat. Unlike the web UI's timeline, it always reaches the end of its channel, and it
// shows the replies in threads among the other messages. It has what the outbox's view and bots' buttons ask of a timeline.
import { textBefore } from '../channels/read_marks.js';
import { make, part, perFrame, setText } from '../lib/dom.js';
import { explain } from '../lib/errors.js';
import { authorOf, isPlain } from '../lib/story.js';
import { excerptText } from '../markup/excerpt.js';
import { messageExcerpt } from '../messages/excerpts.js';
import { MessageRows } from '../messages/message_rows.js';
import { arrange } from '../messages/message_view.js';
import { Receipts } from '../messages/receipts.js';
import { Transcript } from '../messages/transcript.js';
import { nameText } from '../people/names.js';
import { isOnScreen } from './on_screen.js';
import { memory, scope } from './stand_ins.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {import('../messages/message_rows.js').Row} Row */

const PAGE = 50;
const ROWS_MAX = 300; // while the reader is at the end
const ROWS_ABOVE_END_MAX = 5000; // beyond it, new messages take the reader to the end
const NEAR_PX = 400; // distance to the top at which earlier messages are read
const BOTTOM_PX = 48; // distance that counts as the end
const LOOK_MS = 500; // a page can uncover the chat without any event
const RETRY_MS = 3000;
const ANNOUNCED_MAX = 5;

export class MessageList extends EventTarget {
  channelId = scope.channelId;
  latest = 0;
  isLive = false;
  rows = new MessageRows({
    memory,
    person: memory,
    allows: (permission) => permission === 'send',
    channelOf: () => undefined,
  });

  #client;
  #transcript;
  #region = part('timeline');
  /** @type {Row[]} */
  #items = [];
  #first = Infinity; // the sequence from which all messages are shown
  #isLoading = false;
  #problem = '';
  #isAtBottom = true;
  #settledTop = 0;
  #settledEnd = 0; // the greatest scrollTop at that time
  #read = Infinity; // the reader's mark, once it is known
  #unreadAbove = 0; // among the messages that are not shown
  /** @type {Receipts | undefined} */
  #receipts;
  settleSoon = perFrame(() => this.#settle());

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {import('../people/people.js').People} people
   * @param {(error: import('../raftogram.js').RaftogramError) => void} onEnd
   */
  constructor(client, people, onEnd) {
    super();
    const { channelId } = this;
    this.#client = client;
    this.#transcript = new Transcript({ client, channelId, shown: () => this.#items, onChange: this.settleSoon });
    client.subscribe(
      channelId,
      { liveOnly: true, encoding: 'text', presence: true },
      {
        onMessages: (messages) => this.#receive(messages),
        onSignal: (signal) => people.signalled(signal),
        onReads: (reads) => this.#marksMoved(reads),
        onState: (state, { lastSequence }) => state === 'live' && this.#resume(Number(lastSequence)),
        onEnd: (error) => {
          this.#close();
          onEnd(error);
        },
      },
    );
    this.#region.addEventListener('scroll', () => this.#scrolled(), { passive: true });
    part('jump').addEventListener('click', () => {
      this.#region.focus({ preventScroll: true }); // the button goes
      this.toEnd();
    });
    const observer = new ResizeObserver(this.settleSoon);
    for (const element of [this.#region, ...this.#region.children]) observer.observe(element);
    setInterval(() => this.#look(), LOOK_MS);
  }

  toEnd() {
    this.#isAtBottom = true;
    this.settleSoon();
  }

  redraw() {
    for (const item of this.#items) this.rows.fill(item);
  }

  /** @param {number} sequence */
  quoteOf(sequence) {
    return this.#transcript.quoteOf(sequence);
  }

  #close() {
    this.isLive = false;
    this.#transcript.close();
    this.#remove(0, Infinity);
    for (const id of ['timeline-edge', 'announcer']) part(id).replaceChildren();
    part('jump').hidden = true;
    scope.onUnread(0);
  }

  /** @param {number} lastSequence after which the subscription delivers */
  #resume(lastSequence) {
    const [client, { channelId }] = [this.#client, this];
    this.#receipts = new Receipts({ client, channelId, readerId: memory.subject, onChange: this.settleSoon });
    if (!this.isLive) {
      this.latest = Math.max(this.latest, lastSequence);
      this.#first = Math.min(this.#first, this.latest + 1);
      this.isLive = true;
    }
    this.#loadEarlier();
  }

  /** @param {{userId: string, sequence: string}[]} reads */
  #marksMoved(reads) {
    this.#receipts?.moved(reads);
    for (const { userId, sequence } of reads) if (userId === memory.subject) this.#readTo(Number(sequence));
  }

  /** @param {number} sequence */
  #readTo(sequence) {
    if (sequence <= this.#read) return;
    this.#read = sequence;
    if (sequence >= this.#first) this.#unreadAbove = 0;
  }

  /** @param {StoredMessage[]} messages */
  #receive(messages) {
    this.#first = Math.min(this.#first, Number(messages[0].sequence));
    this.latest = Number(messages[messages.length - 1].sequence);
    this.#transcript.receive(messages);
    const added = this.#insert(this.#items.length, messages);
    this.#isAtBottom ||= this.#items.length > ROWS_ABOVE_END_MAX;
    const news = added.filter((row) => !this.rows.isByUser(row)).slice(-ANNOUNCED_MAX);
    const wordsOf = (/** @type {Row} */ { message }) =>
      make('p', {}, nameText(authorOf(message)), ': ', excerptText(messageExcerpt({ message }, Infinity)));
    if (news.length > 0) part('announcer').replaceChildren(...news.map(wordsOf));
    this.dispatchEvent(new CustomEvent('messages', { detail: messages }));
    this.settleSoon();
  }

  async #loadEarlier() {
    if (this.#isLoading) return;
    this.#isLoading = true;
    const [first, isOpening] = [this.#first, this.#read === Infinity];
    try {
      const [messages, marks] = await Promise.all([this.#transcript.before(first, PAGE), isOpening && this.#marks()]);
      if (!this.isLive || first !== this.#first) return;
      this.#problem = '';
      this.#first = Number(messages[0]?.sequence ?? first);
      const added = this.#keepingPlace(() => this.#insert(0, messages));
      if (marks) [this.#read, this.#unreadAbove] = [Number(marks.readSequence), Number(marks.unread)];
      this.#unreadAbove = Math.max(0, this.#unreadAbove - this.#unreadAmong(added).length);
      this.dispatchEvent(new CustomEvent('loaded', { detail: messages }));
    } catch (/** @type {any} */ error) {
      this.#problem = sentences(t('The messages could not be loaded.'), explain(error));
      this.settleSoon();
      await new Promise((done) => {
        setTimeout(done, RETRY_MS);
      });
    } finally {
      this.#isLoading = false;
      this.settleSoon();
    }
  }

  async #marks() {
    const request = { afterChannelId: textBefore(this.channelId), limit: 1 };
    const { rows } = await this.#client.call('ListUnread', request, { retry: true });
    return rows.find(({ channelId }) => channelId === this.channelId) ?? { readSequence: this.latest, unread: 0 };
  }

  /** @type {(index: number, messages: StoredMessage[]) => Row[]} `index` is one of the two ends. */
  #insert(index, messages) {
    const added = messages
      .filter((message) => isPlain(message) && this.rows.isShown(message, this.#transcript))
      .map((message) => this.rows.create(message, this.#transcript));
    this.#items.splice(index, 0, ...added);
    for (const item of added) this.rows.fill(item);
    part('messages')[index === 0 ? 'prepend' : 'append'](...added.map(({ element }) => element));
    for (let i = index; i <= index + added.length; i += 1) this.#arrange(i);
    return added;
  }

  /** @type {(index: number, count: number) => void} */
  #remove(index, count) {
    for (const item of this.#items.splice(index, count)) {
      item.element.remove();
      this.rows.discard(item);
    }
    this.#arrange(index);
  }

  /** @param {number} index */
  #arrange(index) {
    const item = this.#items[index];
    if (item) arrange(item.element, item.message, this.#items[index - 1]?.message, { isInThread: true });
  }

  /** @type {<Result>(change: () => Result) => Result} What is below the change stays where it is on the screen. */
  #keepingPlace(change) {
    const fromEnd = this.#region.scrollHeight - this.#region.scrollTop;
    const result = change();
    this.#region.scrollTop = this.#region.scrollHeight - fromEnd;
    this.#settledTop = this.#region.scrollTop;
    return result;
  }

  // The event may come after more messages, so only scrolling up leaves the end. The browser also scrolls up when a row
  // shrinks, so after a change of the layout it takes more than a screenful.
  #scrolled() {
    const { scrollTop, scrollHeight, clientHeight } = this.#region;
    const slack = scrollHeight - clientHeight === this.#settledEnd ? 1 : clientHeight;
    if (!this.#isAtBottom || scrollTop < this.#settledTop - slack)
      this.#isAtBottom = scrollHeight - scrollTop - clientHeight < BOTTOM_PX;
    this.settleSoon();
  }

  #settle() {
    if (!this.isLive) return;
    const [region, transcript, items] = [this.#region, this.#transcript, this.#items];
    this.rows.update(items, transcript.takeChanged());
    this.rows.dropDeleted(items, (index) => this.#remove(index, 1));
    if (this.#isAtBottom && items.length > ROWS_MAX) {
      this.#unreadAbove += this.#unreadAmong(items.slice(0, -ROWS_MAX)).length;
      this.#remove(0, items.length - ROWS_MAX);
      this.#first = items[0].sequence;
    }
    this.#receipts?.show(items);
    const hasEarlier = this.#first > transcript.firstKept || this.#read === Infinity;
    const edge = hasEarlier ? t('Loading…') : items.length === 0 ? t('No message yet.') : '';
    setText(part('timeline-edge'), this.#problem || edge);
    part('jump').hidden = this.#isAtBottom;
    if (this.#isAtBottom) region.scrollTop = region.scrollHeight;
    this.#settledTop = region.scrollTop;
    this.#settledEnd = region.scrollHeight - region.clientHeight;
    const isNearTop = region.clientHeight > 0 && region.scrollTop < NEAR_PX;
    if (hasEarlier && (isNearTop || this.#read === Infinity)) this.#loadEarlier();
    this.#look();
    this.dispatchEvent(new Event('change'));
  }

  /** @param {Row[]} rows */
  #unreadAmong(rows) {
    return rows.filter((row) => row.sequence > this.#read && !this.rows.isByUser(row) && !row.message.isImported);
  }

  // Moves the read mark to the lowest unread message that is on the screen, and reports how many are left.
  #look() {
    if (!this.isLive || this.#read === Infinity) return;
    const seen = this.#unreadAmong(this.#items).findLast(({ element }) => isOnScreen(element, this.#region));
    if (seen) {
      const [before, sequence] = [this.#read, seen === this.#items.at(-1) ? this.latest : seen.sequence];
      this.#readTo(sequence);
      this.#client.call('MarkRead', { channelId: this.channelId, sequence }, { retry: true }).catch(() => {
        setTimeout(() => {
          if (this.#read === sequence) this.#read = before; // it is marked again when it is seen
        }, RETRY_MS);
      });
    }
    const count = this.#unreadAbove + this.#unreadAmong(this.#items).length;
    const label = count > 0 ? tn('{count} new message', '{count} new messages', count) : t('Latest messages');
    setText(part('jump-text'), label);
    scope.onUnread(count);
  }
}
