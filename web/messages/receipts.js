// "Seen", in a channel whose members share their read marks. It stands under the reader's latest message that somebody
// else has read.
import { icon, make } from '../lib/dom.js';
import { authorOf, isPlain } from '../lib/story.js';
import { t } from '../languages/translate.js';

const PAGE = 1000; // members
const PAGES_MAX = 10; // the marks of further members count once they move

export class Receipts {
  #readerId;
  #onChange;
  #seenUpTo = 0; // the furthest mark of the others

  /**
   * Create another one whenever the subscription is live again, because it does not repeat the marks that it missed.
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {string} options.channelId
   * @param {string} options.readerId
   * @param {() => void} options.onChange show() is due
   */
  constructor({ client, channelId, readerId, onChange }) {
    this.#readerId = readerId;
    this.#onChange = onChange;
    this.#load(client, channelId).catch(() => {}); // the next mark that moves is shown
  }

  /** @type {(client: import('../raftogram.js').Client, channelId: string) => Promise<void>} */
  async #load(client, channelId) {
    for (let pages = 0, afterUserId = ''; pages < PAGES_MAX; pages += 1) {
      const request = { channelId, afterUserId, limit: PAGE };
      const { members, hasMore } = await client.call('ListChannelMembers', request, { retry: true });
      this.moved(members.map(({ userId, readSequence = 0 }) => ({ userId, sequence: readSequence })));
      if (!hasMore) return;
      afterUserId = members[members.length - 1].userId;
    }
  }

  /** @param {{userId: string, sequence: string | number}[]} reads */
  moved(reads) {
    const others = reads.filter(({ userId }) => userId !== this.#readerId);
    const furthest = others.reduce((most, { sequence }) => Math.max(most, Number(sequence)), 0);
    if (furthest <= this.#seenUpTo) return;
    this.#seenUpTo = furthest;
    this.#onChange();
  }

  /** @param {import('./message_rows.js').Row[]} rows */
  show(rows) {
    if (this.#seenUpTo === 0) return;
    const row = rows.findLast(
      ({ sequence, message, transcript }) =>
        sequence <= this.#seenUpTo &&
        isPlain(message) &&
        authorOf(message) === this.#readerId &&
        !transcript.isDeleted(message),
    );
    const note = document.getElementById('seen');
    const body = row?.element.querySelector('.message-body');
    if (note?.parentElement === body) return;
    note?.remove();
    body?.append(make('div', { class: 'message-status', id: 'seen' }, icon('check'), t('Seen|message')));
  }
}
