// The user's keywords. A node matches new messages against them, and the watch of the channels reports each hit.
import { onDemand } from '../lib/on_demand.js';
import { watch } from '../store/effects.js';
import { session } from '../store/state.js';

/** @typedef {{channelId: string, message: import('../raftogram.js').StoredMessage}} Hit */

const sheet = new URL('./keywords.css', import.meta.url);
const withMarks = onDemand(() => import('./marks.js'), { sheet, isOptional: true });

/** @type {((hit: Hit) => unknown)[]} */
export const hitListeners = [];
/** @type {Map<string, string>} by channel: the watch repeats the last hit with each change */
const lastHits = new Map();

/**
 * @param {import('../raftogram.js').Client} client
 * @param {{channel: {channelId: string}, keywordSequence?: string}[]} changes
 */
export function takeHits(client, changes) {
  for (const { channel, keywordSequence } of changes) {
    const { channelId } = channel;
    if (!keywordSequence || keywordSequence === lastHits.get(channelId)) continue;
    lastHits.set(channelId, keywordSequence);
    const afterSequence = Number(keywordSequence) - 1;
    client.call('ReadHistory', { channelId, afterSequence, limit: 1, encoding: 'text' }, { retry: true }).then(
      ({ messages: [message] }) => {
        if (message?.sequence !== keywordSequence || message.isDeleted) return;
        for (const listener of hitListeners) listener({ channelId, message });
      },
      () => {}, // it is gone, or the user can no longer read it
    );
  }
}

watch(
  () => session.notifications?.keywords?.words ?? [],
  (words) => withMarks(({ markKeywords }) => markKeywords(words)),
  [],
);
