// Pages of ListChannels, for lists with a search box.
import { titleOf } from './channel_names.js';
import { CALL_OPTIONS } from '../lib/forms.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {Pick<import('../raftogram.js').Methods['ListChannels'][0], 'kinds' | 'defaultOnly'>} Narrowing */

const PAGE = 200;
const WORD = /[\p{L}\p{M}\p{N}]+/gu;

/** @param {string} text */
export const wordsOf = (text) =>
  text
    .normalize('NFKD')
    .replace(/[\u0300-\u036f]/g, '')
    .toLowerCase()
    .match(WORD) ?? [];

/**
 * Whether each word of a search begins a word of `text`, regardless of case and accents.
 * @param {string} text
 * @param {string} sought
 */
export function hasWords(text, sought) {
  const words = wordsOf(text);
  return wordsOf(sought).every((begin) => words.some((word) => word.startsWith(begin)));
}

/** @param {Channel} channel not a direct one */
export const nameOfChannel = (channel) => titleOf(channel, '') || channel.channelId;

/**
 * The cluster searches for one word, and the others are checked here. Direct channels are left out.
 * @param {Client} client
 * @param {string} afterChannelId
 * @param {string} text
 * @param {(channel: Channel) => boolean} isWanted
 * @param {Narrowing} [narrowing]
 * @returns {Promise<import('../lib/paged_list.js').Page<Channel>>}
 */
export async function channelPage(client, afterChannelId, text, isWanted, narrowing = {}) {
  const [query = '', ...others] = [...(text.match(WORD) ?? [])].sort((a, b) => b.length - a.length);
  const { channels, hasMore } = await client.call(
    'ListChannels',
    { kinds: ['PUBLIC', 'PRIVATE'], ...narrowing, query, afterChannelId, limit: PAGE, withPermissions: true },
    CALL_OPTIONS,
  );
  return {
    items: channels.filter(
      (channel) =>
        isWanted(channel) &&
        hasWords(`${channel.channelId} ${channel.formerId ?? ''} ${channel.name} ${channel.topic}`, others.join(' ')),
    ),
    next: hasMore ? (channels.at(-1)?.channelId ?? '') : '',
  };
}

/**
 * @param {Client} client
 * @param {string} channelId
 * @returns {Promise<Channel | undefined>}
 */
export async function findChannel(client, channelId) {
  const {
    channels: [channel],
  } = await client.call('ListChannels', { prefix: channelId, limit: 1, withPermissions: true }, CALL_OPTIONS);
  return channel?.channelId === channelId ? channel : undefined;
}
