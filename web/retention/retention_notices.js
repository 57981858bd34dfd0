// Tells the readers of the open conversation how long it keeps messages: where its history begins, and in a banner if
// some are about to be deleted.
import { pendingAgeIn, pendingText, presentText } from './ages.js';
import { icon, make, part, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { policies, refreshPolicies } from './known_policy.js';
import { STORAGE_NAME } from '../lib/storage_name.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { DAY_MS } from '../lib/times.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../app.js').Parts} Parts */

const TIMEOUT_MS_MAX = 20 * DAY_MS; // browsers run a timer of over 24 days at once
const CLOSED_KEY = `raftogram.retentionNotice/${STORAGE_NAME}`;
const CLOSED_MAX = 3; // one for each kind of conversation

/** @type {string[]} */
let closed = [];
let isStarted = false;

/** @param {string} [notice] is added to those that the user has closed, in any tab */
function syncClosed(notice) {
  try {
    closed = localStorage.getItem(CLOSED_KEY)?.split(' ') ?? closed;
    if (notice) localStorage.setItem(CLOSED_KEY, [...closed, notice].slice(-CLOSED_MAX).join(' '));
  } catch {
    // Without storage, it stays closed in this tab.
  }
  if (notice) closed = [...closed, notice].slice(-CLOSED_MAX);
}

/** @param {Parts} parts */
function startBanner({ client, channels }) {
  const words = make('span', { id: 'retention-notice-text' });
  const close = button('', () => {}, 'icon-button');
  close.setAttribute('aria-label', t('Hide this hint'));
  close.append(icon('close'));
  const banner = make('div', { class: 'banner is-hint', id: 'retention-notice', hidden: '' }, words, close);
  part('preview').before(banner);
  const select = () => {
    const { open } = channels;
    const ageMs = open && !tab.isLocked ? pendingAgeIn(open, policies.value) : 0;
    if (!open || ageMs === 0) return null;
    const limitMs = Number(policies.value?.effectiveUnixMs) - ageMs;
    return { channelId: open.channelId, limitMs, text: pendingText(open, policies.value) };
  };
  let rounds = 0;
  watch(select, async (notice) => {
    rounds += 1;
    const round = rounds;
    banner.hidden = true;
    syncClosed();
    if (!notice || closed.includes(String(notice.limitMs))) return;
    const isAffected = await client
      .call('ReadHistory', { channelId: notice.channelId, limit: 1 }, { retry: true })
      .then(
        ({ messages: [oldest] }) => Number(oldest?.timestampUnixMs) <= notice.limitMs,
        () => true,
      );
    if (round !== rounds) return;
    setText(words, notice.text);
    banner.hidden = !isAffected;
    close.onclick = () => {
      syncClosed(String(notice.limitMs));
      banner.hidden = true;
      part('timeline').focus({ preventScroll: true });
    };
  });
}

/** @param {Parts} parts */
export function startRetentionNotices(parts) {
  if (isStarted) return;
  isStarted = true;
  const { client, channels, timeline } = parts;
  const refresh = () => refreshPolicies(client);
  // The watch of the channels reports every change that follows its listing.
  watch(
    () => tab.listings > 0 && !tab.isLocked && [tab.retentionChanges, tab.listings],
    (isDue) => isDue && refresh(),
  );
  let timer = 0;
  watch(
    () => policies.value,
    (known) => {
      clearTimeout(timer);
      const leftMs = known?.pending ? Number(known.effectiveUnixMs) - Date.now() : 0;
      if (leftMs > 0 && leftMs < TIMEOUT_MS_MAX) timer = window.setTimeout(refresh, leftMs + 1000);
    },
  );
  watch(
    () => (channels.open ? presentText(channels.open, policies.value) : ''),
    (text) => {
      timeline.retentionText = text;
      timeline.scheduleSettle();
    },
    '',
  );
  startBanner(parts);
}
