// Warns before a channel gets the name of another.
import { confirmed } from '../lib/confirm.js';
import { slug } from '../lib/format.js';
import { held } from '../lib/held_calls.js';
import { t } from '../languages/translate.js';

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
  const { channels } = await held(method, () =>
    client
      .call('ListChannels', { kinds: ['PUBLIC', 'PRIVATE'], query, limit: 1000 }, { timeoutMs: ASK_MS })
      .catch(() => ({ channels: [] })),
  );
  const other = channels.find(
    (channel) =>
      !channel.isDirect && channel.channelId !== channelId && fold(channel.name || channel.channelId) === fold(name),
  );
  if (!other) return true;
  const values = { name: other.name || other.channelId };
  const text = other.isArchived
    ? t('An archived channel is already named “{name}”. People may confuse the two.', values)
    : other.isPrivate
      ? t('A private channel is already named “{name}”. People may confuse the two.', values)
      : t('A channel is already named “{name}”. People may confuse the two.', values);
  return confirmed({ title: t('This name is in use'), text, action });
}
