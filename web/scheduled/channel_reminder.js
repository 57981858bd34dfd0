// "/remind #channel …", which schedules a message of the user's own in that channel.
import { isEveryoneAgreed } from '../attention/mention_warnings.js';
import { addressed } from '../compose/typed_mentions.js';
import { sentences, t } from '../languages/translate.js';
import { promptly } from '../lib/connection.js';
import { held } from '../lib/held_calls.js';
import { wellFormed } from '../lib/text.js';
import { withEmoji } from '../markup/typed.js';
import { newClientMessageId } from '../raftogram.js';
import { tab } from '../store/state.js';
import { outgoing } from '../writing/marks.js';
import { repeatText } from './repeats.js';
import { fullText } from './zoned_time.js';

/** @typedef {import('./scheduler.js').Scheduler} Scheduler */
/** @typedef {import('./time_picker.js').When} When */

/**
 * Splits off a leading channel, whose name may have spaces. Throws if the name is not that of exactly one.
 * @type {(typed: string, channels: import('../app.js').Parts['channels']) => Promise<{channelId: string, rest: string}>}
 */
export async function takeChannel(typed, channels) {
  if (!/^[#＃]\S/.test(typed)) return { channelId: '', rest: typed };
  const words = typed.slice(1);
  const [first] = words.split(/\s/);
  if (!channels.get(first) && channels.isPartial) await promptly(() => channels.learn([first]));
  /** @type {{channelId: string, name?: string, isDirect: boolean}[]} */
  const known = [...new Set([...channels.sorted, channels.get(first)])].filter((one) => one && !one.isDirect);
  const named = known
    .flatMap(({ channelId, name }) => [channelId, name || channelId].map((spelled) => ({ channelId, spelled })))
    .filter(({ spelled }) => `${words.toLowerCase().replace(/\s/g, ' ')} `.startsWith(`${spelled.toLowerCase()} `));
  const length = Math.max(...named.map(({ spelled }) => spelled.length));
  const ids = new Set(named.filter(({ spelled }) => spelled.length === length).map(({ channelId }) => channelId));
  if (ids.size === 0) throw new Error(t('You can read no channel named “{name}”.', { name: first }));
  if (ids.size > 1)
    throw new Error(
      t('Several channels are named “{name}”. Open the one that you mean, and choose “Schedule for later”.', {
        name: words.slice(0, length),
      }),
    );
  return { channelId: [...ids][0], rest: words.slice(length).trimStart() };
}

/**
 * Returns a function that schedules it, and resolves to what to tell, or to false if the user has cancelled.
 * @type {(scheduler: Scheduler, channelId: string) => (typed: string, when: When) => Promise<string | false>}
 */
export function channelReminder({ parts: { attention, channels }, list }, channelId) {
  let last = { request: '', id: '' }; // the same id after a lost response
  return async (typed, { unixMs, repeat }) => {
    const text = wellFormed(outgoing(withEmoji(typed.trim())));
    if (!text) throw new Error(t('Enter a text.'));
    const channel = channels.get(channelId);
    if (attention.asksAboutEveryone(channel) && !(await isEveryoneAgreed(text, channel?.joinedCount ?? 0, '')))
      return false;
    const { content } = await held('ScheduleMessage', () => addressed(text));
    const request = JSON.stringify([text, unixMs, repeat]);
    if (last.request !== request) last = { request, id: newClientMessageId() };
    const message = { channelId, authorId: tab.name, ...content, clientMessageId: last.id };
    await list.store({ message, isReminder: false, repeat }, unixMs);
    return sentences(
      t('Your message will be sent to {channel} on {date}.', {
        channel: channels.nameOf(channelId),
        date: fullText(unixMs),
      }),
      repeat && repeatText(repeat),
    );
  };
}
