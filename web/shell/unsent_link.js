// A row below the list of conversations, which leads to unsent messages outside the open one. Failed ones come first.
import { icon, part } from '../lib/dom.js';
import { place, tab } from '../store/state.js';
import { tn } from '../languages/translate.js';

/** @param {import('../app.js').Parts} parts */
export function showUnsentLink({ outbox }) {
  const { channelId } = place;
  const elsewhere = tab.isLocked ? [] : outbox.unsentMessages.filter((entry) => entry.channelId !== channelId);
  const failed = elsewhere.filter(({ state }) => state === 'failed');
  const [first] = [...failed, ...elsewhere];
  const link = part('unsent-link');
  link.hidden = !first;
  if (!first) return;
  const text =
    failed.length > 0
      ? tn('{count} message was not sent.', '{count} messages were not sent.', failed.length)
      : tn('{count} message waits.', '{count} messages wait.', elsewhere.length);
  link.onclick = () => {
    window.location.hash = encodeURIComponent(first.channelId);
  };
  if (link.textContent !== text) link.replaceChildren(icon(failed.length > 0 ? 'alert' : 'clock'), text);
}
