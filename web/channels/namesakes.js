// Warns before a channel gets the name of another.
import { confirmed } from '../lib/confirm.js';
import { slug } from '../lib/format.js';
import { held } from '../lib/held_calls.js';

const ASK_MS = 3000;

/** @param {string} name */
const fold = (name) => slug(name) || name.toLowerCase();

/**
 * Resolves to true if no other channel that the user can see has the name, or if they want it all the same.
 * @param {import('../raftogram.js').Client} client
 * @param {{name: string, channelId?: string}} channel
 * @param {string} action labels the button that confirms
 */
export async function isNameAgreed(client, { name, channelId }, action, method = 'UpdateChannel') {
  const [query] = (name.match(/[\p{L}\p{N}]+/gu) ?? [name]).sort((a, b) => b.length - a.length);
  // If this fails, so does the change, which reports it.
  const { channels } = await held(method, () => client.call('ListChannels', { query, limit: 1000 }, { timeoutMs: ASK_MS }).catch(() => ({ channels: [] })));
  const other = channels.find((channel) => !channel.isDirect && channel.channelId !== channelId && fold(channel.name || channel.channelId) === fold(name));
  if (!other) return true;
  const kind = other.isArchived ? 'An archived channel' : other.isPrivate ? 'A private channel' : 'A channel';
  return confirmed({ title: 'This name is in use', text: `${kind} is already named “${other.name || other.channelId}”. People may confuse the two.`, action });
}
