// Makes the browser's notifications and push follow the counts. Restored counts notify of nothing.
import { areNoticesOn } from '../channels/notice_settings.js';
import { hitListeners } from '../keywords/keywords.js';
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { Push } from '../push/push.js';
import { watch } from '../store/effects.js';
import { place, tab } from '../store/state.js';

const withNotices = onDemand(() => import('../channels/notices.js'), { isOptional: true });

/** @type {import('../channels/notices.js').Notices | undefined} once they are turned on */
export let notices;

/** @param {import('../app.js').Parts} parts */
export function startNotifying({ client, login, channels, person }) {
  const push = new Push(client);
  hitListeners.push((hit) => notices?.tellKeyword(hit, channels));
  /** @type {(select: () => unknown, act: () => unknown) => unknown} */
  const whenLoaded = (select, act) =>
    watch(
      () => channels.isSwept && !tab.isLocked && select(),
      (isDue) => isDue && act(),
    );
  whenLoaded(
    () => [areNoticesOn(), tab.confirmations],
    () => push.follow(areNoticesOn(), login.session),
  );
  whenLoaded(
    () => [channels.inbox.unread, channels.totals.unread, channels.totals.inbox],
    () => push.review(channels),
  );
  whenLoaded(
    () => [areNoticesOn(), channels.statesVersion, tab.inboxChanges, place.channelId, tab.name],
    () => {
      if (!notices && !areNoticesOn()) return;
      withNotices(({ Notices }) => {
        notices ??= new Notices({ client, memory, person });
        notices.look(channels, place.channelId);
        notices.lookInbox(channels);
      });
    },
  );
}
