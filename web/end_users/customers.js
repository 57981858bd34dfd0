// The user's conversations with end users: the entry "Customers", and those of them that the store keeps.
// An agent may be in thousands, so the watch sends one only when it changes. Each connection therefore loads the unread
// ones, for the badges, and the newest ones, for the quick switcher and the offline copy.
import { isPassing } from '../raftogram.js';
import { textBefore } from '../channels/read_marks.js';
import { t } from '../languages/translate.js';
import { icon, make, part, setText } from '../lib/dom.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { paced } from '../lib/paced.js';
import { isPrivateId } from '../people/channel_names.js';
import { afterChange, follow, watch } from '../store/effects.js';
import { overrides } from '../store/overrides.js';
import { tab } from '../store/state.js';
import { CustomersPanel } from './customers_panel.js';

const UNREAD_MAX = 100; // a badge counts no further
const NEWEST_MAX = 30;
const MARKED_MAX = 50; // conversations that the user has marked as unread, which the cluster counts as read

export class Customers {
  #parts;
  #count = make('span', { class: 'count is-urgent', id: 'customers-count', hidden: '' });
  #button = make(
    'button',
    { type: 'button', class: 'place-row', id: 'customers-button', 'aria-expanded': 'false' },
    icon('people'),
    t('Customers'),
    this.#count,
  );
  /** @type {CustomersPanel | undefined} */
  #panel;
  #hasMoreUnread = false;
  #reload = paced(() => this.#load());

  /** @param {import('../app.js').Parts} parts */
  constructor(parts) {
    const { channels } = parts;
    this.#parts = parts;
    part('places').after(this.#button);
    this.#button.addEventListener('click', () => (this.#panel ??= new CustomersPanel(parts, this.#button)).toggle());
    follow(() => {
      const count = this.#unread.filter(({ channelId }) => !memory.isMuted(channelId)).length;
      this.#button.hidden = !channels.hasCustomers;
      this.#count.hidden = count === 0;
      setText(this.#count, count >= UNREAD_MAX ? '99+' : String(count));
    });
    watch(
      () => channels.hasListedJoined,
      (isListed) => isListed && this.#reload(),
    );
    afterChange(
      () => Math.min(this.#unread.length, UNREAD_MAX),
      () => this.#hasMoreUnread && this.#unread.length < UNREAD_MAX && this.#reload(),
    );
    afterChange(
      () => this.#markedIds,
      () => this.#loadMarked().catch(() => {}), // the next connection asks again
    );
  }

  get #unread() {
    const { channels } = this.#parts;
    return channels.unread.filter(({ channelId }) => channels.about(channelId)?.hasEndUsers);
  }

  get #markedIds() {
    return [...overrides.all.keys()].filter((id) => isPrivateId(id) && overrides.markIn(id)).slice(0, MARKED_MAX);
  }

  async #load() {
    const { client, channels } = this.#parts;
    if (!channels.hasListedJoined || !channels.hasCustomers) return;
    try {
      const [unread, newest] = await Promise.all(
        [{ limit: UNREAD_MAX, unreadOnly: true }, { limit: NEWEST_MAX }].map((query) =>
          client.call('ListConversations', { ...query, endUsersOnly: true }, CALL_OPTIONS),
        ),
      );
      this.#hasMoreUnread = unread.nextPageToken !== '';
      channels.listCustomers([...unread.conversations, ...newest.conversations]);
      await this.#loadMarked();
      if (channels.hasListedJoined) channels.unlist([...channels.staleCustomerIds]);
    } catch (/** @type {any} */ error) {
      if (isPassing(error)) this.#reload();
    }
  }

  async #loadMarked() {
    const { client, channels } = this.#parts;
    for (const channelId of this.#markedIds) {
      const isCurrent = channels.isListed(channelId) && !channels.staleCustomerIds.has(channelId);
      if (isCurrent || !tab.isListed) continue;
      const [{ channels: found }, { rows }] = await Promise.all([
        client.call('ListChannels', { prefix: channelId, limit: 1, withPermissions: true }),
        client.call('ListUnread', { afterChannelId: textBefore(channelId), limit: 1 }),
      ]);
      if (found[0]?.channelId === channelId && rows[0]?.channelId === channelId)
        channels.listCustomers([{ channel: found[0], unread: rows[0] }]);
    }
  }
}
