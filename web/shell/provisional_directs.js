// Lists the conversations of people/new_directs.js, and opens them once there is a connection.
import { explain, explainRefusal } from '../lib/errors.js';
import { memory } from '../lib/memory.js';
import { isProvisional, realChannel } from '../people/new_directs.js';
import { isTransient } from '../store/actions.js';
import { watch } from '../store/effects.js';
import { place, tab } from '../store/state.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../app.js').Parts} Parts */

const LISTED_MAX = 50; // the others follow as these are opened

/** @param {Parts} parts */
export function listProvisional({ outbox }) {
  tab.provisionalIds = [
    ...new Set([place.channelId, ...memory.unfinishedChannelIds, ...outbox.channelIds].filter(isProvisional)),
  ]
    .slice(0, LISTED_MAX)
    .sort();
}

/** @type {(parts: Parts, channelId: string) => Promise<void>} Moves all that was written to the real id. */
export async function openProvisional(parts, channelId) {
  const channel = await realChannel(parts.client, channelId).catch((error) => {
    throw isTransient(error)
      ? error
      : Object.assign(new Error(explain(error)), { outcomeUnknown: error.outcomeUnknown }); // the outbox would repeat one at a limit forever
  });
  await parts.outbox.loaded;
  parts.channels.add(channel, true);
  parts.composer.started(channelId, channel.channelId);
  parts.departures.moved(channelId, channel.channelId);
  listProvisional(parts);
}

/** @param {Parts} parts */
export function startProvisional(parts) {
  const { outbox, composer } = parts;
  const tried = new Set();
  watch(
    () => [place.channelId, memory.subject],
    () => listProvisional(parts),
  );
  watch(
    () => tab.isConnected && tab.isIdentified && [tab.provisionalIds, tab.polls],
    () => {
      for (const channelId of tried) if (!tab.provisionalIds.includes(channelId)) tried.delete(channelId);
      for (const channelId of tab.isConnected ? tab.provisionalIds.filter((id) => !tried.has(id)) : []) {
        tried.add(channelId);
        openProvisional(parts, channelId).catch((error) => {
          if (isTransient(error)) tried.delete(channelId);
          else if (outbox.entriesIn(channelId).length === 0)
            composer.tell(
              { channelId, thread: 0 },
              explainRefusal(t('The conversation was not started.'), explain(error), error.outcomeUnknown),
            );
        });
      }
    },
  );
}
