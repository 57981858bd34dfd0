// The worst cases of Slack's methods. Each is a chain of our own methods, so these are the longest chains and the
// largest responses that the frontend holds.
import { slackId, tsOf } from '../lib/slack.mjs';
import { PAYLOAD_BYTES, largeMessages, people, publicChannel, quotes, send, times } from './states.mjs';

const CALLS = 49;

/** Names a message in each way that a method has. */
async function itemOf(member, channelId, sequence) {
  const [message] = (await member.call('ReadHistory', { channelId, afterSequence: sequence - 1, limit: 1 })).messages;
  const ts = tsOf(message);
  return { channel: slackId('C', channelId), ts, timestamp: ts, message_ts: ts };
}

const isOk = ({ ok }) => ok;
const constant = async () => ({ request: {}, check: isOk, calls: CALLS });

/** The response repeats the blocks, most of which are not stored. */
const largeContent = async (member) => ({
  text: (await people(member)).slice(0, 64).map((id) => `<@${slackId('U', id)}>`).join(' '),
  attachments: [{ text: quotes(PAYLOAD_BYTES / 2), unknown: times(20_000, () => ({})) }],
});

const onOwnMessages = (fields) => async (member) => {
  const channelId = await publicChannel(member);
  await send(member, channelId, times(CALLS, () => ({})));
  const items = await Promise.all(times(CALLS, (i) => itemOf(member, channelId, i + 1)));
  const more = await fields(member);
  return { request: (i) => ({ ...items[i], ...more }), check: isOk, calls: CALLS };
};

/** Message 1 has a page of the largest edits, and the channel as many pins as it may have. */
const onLargeMessage = (sequence, fields, error) => async (member) => ({
  request: { ...await itemOf(member, await largeMessages(member), sequence), ...fields },
  check: (response) => response.error === error,
  calls: CALLS,
});

/** @type {import('./worst_cases.mjs').Cases} */
export const SLACK_CASES = {
  'api.test': async () => ({ request: { list: times(40_000, () => ({})) }, check: isOk, calls: CALLS }),
  'auth.test': constant,
  'team.info': constant,
  'bots.info': async () => ({ request: { bot: 'nobody' }, check: ({ error }) => error === 'bot_not_found', calls: CALLS }),
  'chat.postMessage': onOwnMessages(largeContent),
  'chat.postEphemeral': async (member) => ({
    request: { channel: await publicChannel(member), user: 'admin', ...await largeContent(member) },
    check: ({ error }) => error === 'missing_scope', // only a bot may, but the content is converted first
    calls: CALLS,
  }),
  'chat.update': onOwnMessages(largeContent),
  'chat.getPermalink': onLargeMessage(2, {}),
  'reactions.add': onOwnMessages(() => ({ name: 'tada' })),
  'reactions.get': onLargeMessage(1, {}),
  'reactions.remove': onLargeMessage(1, { name: 'tada' }, 'no_reaction'),
  'pins.add': onLargeMessage(2, {}, 'already_pinned'),
  'pins.remove': onLargeMessage(1, {}, 'no_pin'),
  'chat.delete': onOwnMessages(() => ({})),
};
