// The unread messages of one conversation or thread, oldest first. Its button marks only those that it shows.
import { t, tn } from '../languages/translate.js';
import { icon, make, setText } from '../lib/dom.js';
import { button, describe, moreButton } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { hasRow, isKnownTo, isPlain } from '../lib/story.js';
import { messageHash, placeOf, threadHash } from '../messages/message_rows.js';
import { fillMessage, messageElement } from '../messages/message_view.js';
import { Transcript } from '../messages/transcript.js';
import { labelOf } from '../people/channel_names.js';
import { markRead } from '../store/actions.js';
import { markEntry, overrides } from '../store/overrides.js';
import { whenConnected } from '../lib/connection.js';

/** @typedef {import('../raftogram.js').StoredMessage} Message */
/**
 * @typedef {object} Source
 * @property {string} channelId
 * @property {number} root 0: the channel itself
 * @property {import('../store/overrides.js').Mark} mark what is unread
 * @property {import('../store/overrides.js').Item} [item] only this one: the user has not joined its channel
 */

const FIRST = 10; // messages
const STEP = 30;
const SHOWN_MAX = 310; // beyond it, those that were marked make room

export class UnreadGroup {
  source;
  element;
  state = ''; // of the channel, when it was loaded
  #parts;
  /** @type {Transcript | undefined} */
  #transcript;
  /** @type {Map<number, {sequence: number, message: Message, element: HTMLElement}>} */
  #rows = new Map();
  #after;
  #limit = 0;
  #end = 0; // of what was loaded
  #marked = 0; // with the button
  #dropped = 0; // unread messages that have made room
  #hasMore = false;
  #queue = Promise.resolve();
  #list = make('ol', { class: 'messages', role: 'list' });
  #note = make('span', { role: 'status' }, t('Loading…'));
  #more = moreButton(t('Show more'), () => this.load(STEP), 'text-button');
  #mark = button(t('Mark as read'), () => this.#toggle(), 'text-button');

  /**
   * @param {import('../app.js').Parts} parts
   * @param {Source} source
   */
  constructor(parts, source) {
    const { channelId, root, mark, item } = source;
    this.#parts = parts;
    this.source = source;
    this.#after = mark.sequence - 1;
    const name = labelOf({ ...parts.channels.about(channelId), name: parts.channels.nameOf(channelId) });
    const href = root
      ? threadHash(channelId, root)
      : item
        ? messageHash(channelId, item.sequence)
        : `#${encodeURIComponent(channelId)}`;
    this.#more.hidden = true;
    this.#mark.hidden = true;
    this.element = make(
      'div',
      {
        class: 'unread-group is-loading',
        role: 'group',
        'aria-label': root ? t('Thread in {channel}', { channel: name }) : name,
      },
      make(
        'h3',
        {},
        make('a', { class: 'hit', href }, root ? icon('thread', t('Thread:')) : null, make('bdi', {}, name)),
      ),
      this.#list,
      make('div', { class: 'unread-foot' }, this.#note, this.#more, this.#mark),
    );
  }

  close() {
    this.#transcript?.close();
    this.element.remove();
  }

  /** Reads the shown messages again, for their edits and deletions, and `more` after them. */
  load(more = FIRST) {
    this.state = this.#parts.channels.stateOf([this.source.channelId]);
    this.#queue = this.#queue
      .then(() => whenConnected(this.#note, () => this.#load(more)))
      .catch((error) => setText(this.#note, describe(error)))
      .finally(() => this.element.classList.remove('is-loading'));
    return this.#queue;
  }

  /** @param {Message} message */
  #isShown = (message) =>
    isPlain(message) && (this.source.root > 0 || hasRow(message)) && !message.isImported && !message.isDeleted;

  /** @param {Message} message */
  #counts = (message) => this.#isShown(message) && !isKnownTo(message, this.#parts.person.name);

  get #counted() {
    return [...this.#rows.values()].filter(({ message }) => this.#counts(message));
  }

  /** @type {(history: Transcript['history'], limit: number) => Promise<{messages: Message[], hasMore: boolean}>} */
  async #read(history, limit) {
    const {
      root,
      item,
      mark: { last = 0, count },
    } = this.source;
    if (item)
      return { messages: [await history.message(item.sequence)].filter((message) => message !== null), hasMore: false };
    if (root) return history.thread(root, this.#after, limit);
    const page = await history.after(this.#after, limit);
    if (this.#rows.size > 0 || !page.hasMore || page.messages.slice(0, 1).some(this.#counts)) return page;
    // Imported history lies behind the mark too.
    const first = Number(
      page.messages.find(this.#counts)?.sequence ??
        (await history.firstOf({ after: this.#after, last, count }, this.#counts)),
    );
    this.#after = first > 0 ? first - 1 : Number(page.messages.at(-1)?.sequence ?? this.#after);
    return history.after(this.#after, limit);
  }

  /** @param {number} more */
  async #load(more) {
    if (!this.element.isConnected) return;
    const isTurned = more > 0 && this.#limit >= SHOWN_MAX;
    if (isTurned && this.#marked < this.#end) {
      setText(this.#note, t('Mark these as read to see the next ones.'));
      return;
    }
    if (isTurned) [this.#after, this.#limit, this.#dropped] = [this.#end, 0, this.#dropped + this.#counted.length];
    this.#transcript?.close();
    let isLoaded = false;
    const transcript = new Transcript({
      client: this.#parts.client,
      channelId: this.source.channelId,
      shown: () => [],
      onChange: () => {
        if (isLoaded) this.#fill(transcript);
      },
    });
    this.#transcript = transcript;
    const page = await this.#read(transcript.history, this.#limit + more || FIRST);
    const messages = page.messages.filter(({ sequence }) => more > 0 || Number(sequence) <= this.#end);
    await transcript.reading(async () => messages);
    isLoaded = true;
    this.#limit += more;
    this.#hasMore = page.hasMore || page.messages.slice(messages.length).some(this.#isShown);
    this.#end = Number(messages.at(-1)?.sequence ?? this.#after);
    this.#place(messages.filter(this.#isShown));
    this.#fill(transcript);
    this.#showState();
    if (isTurned) this.element.scrollIntoView();
  }

  /** @param {Message[]} messages */
  #place(messages) {
    const before = this.#rows;
    this.#rows = new Map(
      messages.map((message) => {
        const sequence = Number(message.sequence);
        return [
          sequence,
          before.get(sequence) ?? {
            sequence,
            message,
            element: this.#list.appendChild(messageElement({ ...message, sequence: undefined })),
          },
        ];
      }),
    );
    for (const [sequence, { element }] of before) if (!this.#rows.has(sequence)) element.remove();
  }

  /** @param {Transcript} transcript */
  #fill(transcript) {
    const { channelId, root } = this.source;
    [...this.#rows.values()].forEach(({ sequence, message, element }, i) => {
      const target = root ? i === 0 && root : Number(message.targetSequence ?? 0);
      const quote = target
        ? {
            ...transcript.quoteOf(target),
            link: placeOf(channelId, message),
            isThread: Boolean(message.threadSequence),
          }
        : null;
      const threadLink = message.threadSequence ? '' : threadHash(channelId, sequence);
      const previews = fillMessage(element, {
        view: transcript.viewOf(message),
        place: { channelId, isCard: true },
        me: this.#parts.person.name,
        quote,
        threadLink,
      });
      if (previews) this.#parts.timeline.rows.preview(previews);
    });
  }

  #showState() {
    const isRead = this.#marked >= this.#end;
    const left = this.source.mark.count - this.#dropped - this.#counted.length;
    this.element.classList.toggle('is-read', isRead);
    this.#mark.hidden = false;
    if (!this.#hasMore && document.activeElement === this.#more) this.#mark.focus({ preventScroll: true });
    this.#more.hidden = !this.#hasMore;
    setText(this.#mark, isRead ? t('Mark as unread') : this.#hasMore ? t('Mark these as read') : t('Mark as read'));
    setText(
      this.#note,
      this.#hasMore && left > 0
        ? tn('{count} more message', '{count} more messages', left)
        : isRead
          ? t('Read|these messages have been read')
          : '',
    );
  }

  #toggle() {
    const isRead = this.#marked < this.#end;
    this.#marked = isRead ? this.#end : 0;
    if (isRead) this.#markRead();
    else this.#markUnread();
    this.#showState();
  }

  #markRead() {
    const { channels, attention } = this.#parts;
    const { channelId, root, item } = this.source;
    const sequence = this.#end;
    if (item) {
      overrides.open(item);
    } else if (root) {
      overrides.readThread(channelId, root, sequence);
      markRead({ channelId, rootSequence: root, sequence }).then(
        () => attention.threadChanged(channelId, String(root)),
        (error) => setText(this.#note, describe(error)),
      );
    } else {
      const mark = memory.unreadMarkIn(channelId);
      if (mark && mark.sequence <= sequence) {
        const count = mark.count - this.#counted.filter((row) => row.sequence >= mark.sequence).length;
        memory.setUnreadMarkIn(
          channelId,
          count > 0 && this.#hasMore ? { ...mark, sequence: sequence + 1, count } : undefined,
        );
      }
      channels.readTo(channelId, sequence);
    }
  }

  #markUnread() {
    const { channelId, root, item } = this.source;
    const rest = root ? overrides.markIn(channelId, root) : memory.unreadMarkIn(channelId);
    const counted = this.#counted.filter(({ sequence }) => !(sequence >= Number(rest?.sequence)));
    // The cluster's mark may have passed the item since.
    if (item)
      overrides.change([
        [channelId, `o${item.sequence}`, null],
        markEntry(channelId, 0, rest && rest.sequence < item.sequence ? rest : this.source.mark),
      ]);
    if (item || counted.length === 0) return;
    const [{ sequence, message }] = counted;
    const mark = {
      sequence,
      count: counted.length + (rest?.count ?? 0),
      sinceMs: Number(message.timestampUnixMs),
      last: rest?.last ?? this.#end,
    };
    if (root) overrides.change([markEntry(channelId, root, mark)]);
    else memory.setUnreadMarkIn(channelId, mark);
    this.#parts.channels.recount(channelId);
  }
}
