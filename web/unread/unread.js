// Catching up: the buttons in the sidebar, and keeping the overrides in step with the account's other devices.
import { UNREAD_MAX } from '../channels/inbox_count.js';
import { t } from '../languages/translate.js';
import { part, setText } from '../lib/dom.js';
import { explain, explainRefusal } from '../lib/errors.js';
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { paced } from '../lib/paced.js';
import { actions } from '../store/actions.js';
import { afterChange, follow, signal, watch } from '../store/effects.js';
import { itemOf, overrides } from '../store/overrides.js';
import { session, slices, tab } from '../store/state.js';
import { slotOf, takeLost } from './override_writes.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('../store/overrides.js').Item} Item */

const load = () => import('./unread_panel.js'); // eslint-disable-line no-restricted-syntax -- for onDemand()
const withPanel = onDemand(load, { sheet: new URL('./unread.css', import.meta.url) });
const withCheck = onDemand(load, { isOptional: true });

/** @type {import('./unread_panel.js').UnreadPanel | undefined} */
let panel;

/** @param {(channelId: string) => boolean} isGone */
export const forgetUnread = (isGone) => panel?.forget(isGone);

/** @type {(parts: Parts, items: Item[]) => Item[]} What is new in the inbox, and in none of the sidebar's unread conversations. */
export function beyondSidebar({ channels, sidebar }, items) {
  const listed = new Set(sidebar.unreadIds);
  return [...session.overridden, ...items].filter((item) => {
    const { channelId, root, sequence } = item;
    if (root) return overrides.isNew(item);
    const read = Math.max(channels.get(channelId)?.marks?.read ?? 0, memory.markIn(channelId));
    return !listed.has(channelId) && overrides.isNew({ ...item, isRead: item.isRead || sequence <= read });
  });
}

/** @param {Parts} parts It counts the groups of the view: conversations, threads, and mentions elsewhere. */
function showBadge(parts) {
  const { client, channels, sidebar } = parts;
  const newest = signal(/** @type {Item[]} */ ([]));
  const reload = paced(async () => {
    if (session.inboxUnread === 0) newest.value = [];
    else
      await client.call('ListInbox', { unreadOnly: true, limit: UNREAD_MAX }).then(
        ({ items }) => {
          newest.value = items.map(itemOf);
        },
        () => {}, // the view shows the error
      );
  });
  watch(
    () => session.isJoinedOnly && tab.listings > 0 && !tab.isLocked && [tab.inboxChanges, tab.listings],
    (isDue) => isDue && reload(),
  );
  follow(() => {
    const items = beyondSidebar(parts, channels.inbox.unread > 0 ? newest.value : []);
    const groups = new Set(items.map(({ channelId, root, sequence }) => `${root || -sequence}/${channelId}`));
    const others = Math.max(groups.size, channels.inbox.isFull ? session.threadsUnread : 0); // one page may lack some
    const count = tab.isLocked ? 0 : sidebar.unreadIds.length + others;
    part('unread-count').hidden = count === 0;
    setText(part('unread-count'), count > 99 ? '99+' : String(count));
  });
}

/** @param {Parts} parts */
export function startUnread(parts) {
  const { channels, attention, sidebar, timeline } = parts;
  const waiting = () =>
    memory.actions.find((/** @type {{kind: string}} */ { kind }) => kind === 'overrides')?.args.entries ?? []; // also another tab's
  overrides.change = (news) => {
    const entries = [...new Map([...waiting(), ...news].map((entry) => [slotOf(entry), entry])).values()];
    if (news.length > 0)
      actions
        .submit('overrides', '', { entries })
        .catch((error) =>
          sidebar.tell(explainRefusal(t('That was not stored.'), explain(error), error.outcomeUnknown)),
        );
  };
  afterChange(
    () => [slices.preferences.version, tab.hasPreferences, tab.accountPolls],
    async () => {
      const lost = tab.hasPreferences ? await takeLost(parts.client).catch(() => []) : []; // the next poll tries again
      if (lost.length > 0) overrides.change([...lost, ...waiting()]);
    },
  );
  afterChange(
    () => tab.repeatedRows,
    paced(() => attention.loadPreferences().catch(() => {})),
  );
  window.addEventListener('storage', ({ key }) => {
    if (!tab.isConnected && key?.endsWith('/actions')) actions.resume();
  });
  watch(
    () => ({ all: overrides.all, also: [session.overridden, tab.isConnected] }),
    ({ all }, before) => {
      for (const channelId of new Set([...all.keys(), ...(before?.all.keys() ?? [])])) channels.recount(channelId);
    },
  );
  watch(
    () => overrides.entries.filter(([, field]) => /^u[^0]/.test(field)),
    (threads, before = []) => {
      for (const [channelId, field] of [...threads, ...before])
        timeline.refreshThread(Number(field.slice(1)), channelId);
    },
    [],
  );
  // A deletion or an edit changes this, and an ordinary message does not.
  const uncounted = () =>
    [...overrides.all.keys()]
      .map((id) => channels.get(id)?.marks)
      .map((marks) => marks && [marks.read, marks.last - marks.unread]);
  watch(
    () => overrides.all.size > 0 && attention.isCurrent && [overrides.all, tab.inboxChanges, uncounted()],
    (isDue) => {
      if (overrides.all.size === 0) session.overridden = [];
      if (isDue) withCheck(({ checkSoon }) => checkSoon(parts));
    },
    false,
  );
  showBadge(parts);
  follow(() => {
    const hasUnread = channels.unread.some(({ channelId }) => !channels.about(channelId)?.hasEndUsers);
    part('read-all-button').hidden = !hasUnread && channels.totals.inbox === 0;
  });
  part('read-all-button').addEventListener('click', () => withPanel(({ askToReadAll }) => askToReadAll(parts)));
  part('unread-button').addEventListener('click', () =>
    withPanel(({ UnreadPanel }) => (panel ??= new UnreadPanel(parts)).toggle()),
  );
}
