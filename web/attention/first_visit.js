// What happens once: an account that has joined no channel joins the default ones, and takes over the settings that this
// browser has stored. What fails is tried again at the next visit.
import { isPassing } from '../raftogram.js';
import { textBefore } from '../channels/read_marks.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { actions } from '../store/actions.js';

/** @typedef {import('./attention.js').Attention} Attention */

const PAGES_MAX = 20; // of 1000 default channels

/** @param {Attention} attention */
async function joinDefaults(attention) {
  const { client, channels } = attention.parts;
  if (channels.sorted.some(({ isPrivate }) => !isPrivate)) return;
  for (let pages = 0, afterChannelId = ''; pages < PAGES_MAX; pages += 1) {
    const page = await client.call('ListChannels', { defaultOnly: true, afterChannelId, limit: 1000 }, CALL_OPTIONS);
    for (const { channelId, isArchived } of page.channels) if (!isArchived) await attention.join(channelId);
    if (!page.hasMore) return;
    afterChannelId = page.channels.at(-1)?.channelId ?? '';
  }
}

/** @param {Attention} attention Once there is imported history, a node lists "auto" as "auto:slack" or "auto:markdown". */
async function askForMarks(attention) {
  const key = 'web.marks';
  if (attention.preferences.has(key) || actions.get('marks', '')) return;
  await attention.prefer(key, memory.marks || 'auto');
  const { preferences } = await attention.parts.client.call('ListPreferences', {}, CALL_OPTIONS);
  if (attention.preferences.get(key) === 'auto')
    attention.preferences.set(key, preferences.find((row) => row.key === key)?.value);
}

/**
 * The list of channels has only the levels of the joined ones.
 * @param {Attention} attention
 * @param {string} channelId
 */
async function hasOwnLevel({ parts: { client } }, channelId) {
  const {
    rows: [row],
  } = await client.call('ListUnread', { afterChannelId: textBefore(channelId), limit: 1 }, CALL_OPTIONS);
  return row?.channelId === channelId && (row.notify === 'ALL' || row.notify === 'NONE');
}

/**
 * What the account has already, from another browser, stays.
 * @param {Attention} attention
 */
async function carrySettings(attention) {
  const { theme } = document.documentElement.dataset;
  if (theme && !attention.preferences.has('web.theme')) await attention.prefer('web.theme', theme);
  for (const [channelId, level] of memory.storedLevels) {
    if (level !== 'mentions' && !(await hasOwnLevel(attention, channelId))) {
      await attention.keepSettings(channelId, { level }).catch((error) => {
        if (isPassing(error)) throw error;
      }); // else it is gone
    }
    memory.setNoticeLevelIn(channelId, undefined);
  }
}

/** @param {Attention} attention */
export async function firstVisit(attention) {
  askForMarks(attention).catch(() => {});
  try {
    if (attention.preferences.get('web.visit') === 'first') {
      await joinDefaults(attention);
      await attention.prefer('web.visit', 'done');
    }
    await carrySettings(attention);
  } catch {
    // See above.
  }
}
