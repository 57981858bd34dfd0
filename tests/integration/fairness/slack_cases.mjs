// The worst cases of Slack's methods. Each is a chain of our own methods, so these are the longest chains and the
// largest responses that the frontend holds.
import assert from 'node:assert/strict';
import { slackId, tsOf } from '../lib/slack.mjs';
import {
  PAYLOAD_BYTES,
  base64,
  largeChannels,
  largeGroups,
  largeMessages,
  manyEmoji,
  people,
  privateChannels,
  publicChannel,
  quotes,
  send,
  times,
} from './states.mjs';
import { SLACK_STREAM_CASES } from './stream_cases.mjs';
import { SLACK_VIEW_CASES } from './view_cases.mjs';

const CALLS = 49;

/** Names a message in each way that a method has. */
async function itemOf(member, channelId, sequence) {
  const [message] = (await member.call('ReadHistory', { channelId, afterSequence: sequence - 1, limit: 1 })).messages;
  const { tsOffset } = await member.call('FindChannelName', { channelId });
  const ts = tsOf({ ...message, tsOffset });
  return { channel: slackId('C', channelId), ts, timestamp: ts, message_ts: ts };
}

const isOk = (response) => response.ok || assert.fail(JSON.stringify(response));
const constant = async () => ({ request: {}, check: isOk, calls: CALLS });

/** The response repeats the blocks, most of which are not stored. */
const largeContent = async (member) => ({
  text: (await people(member))
    .slice(0, 64)
    .map((id) => `<@${slackId('U', id)}>`)
    .join(' '),
  attachments: [{ text: quotes(PAYLOAD_BYTES / 2), unknown: times(20_000, () => ({})) }],
});

const onOwnMessages = (fields) => async (member) => {
  const channelId = await publicChannel(member);
  await send(
    member,
    channelId,
    times(CALLS, () => ({})),
  );
  const items = await Promise.all(times(CALLS, (i) => itemOf(member, channelId, i + 1)));
  const more = await fields(member);
  return { request: (i) => ({ ...items[i], ...more }), check: isOk, calls: CALLS };
};

/** Message 1 has a page of the largest edits, and the channel as many pins as it may have. */
const onLargeMessage = (sequence, fields, error) => async (member) => ({
  request: { ...(await itemOf(member, await largeMessages(member), sequence)), ...fields },
  check: (response) => response.error === error || assert.fail(JSON.stringify(response).slice(0, 200)),
  calls: CALLS,
});

/** A page of texts whose every line is converted and read back twice, and which name more channels than are looked up. */
async function hardTexts(member) {
  const channelId = await publicChannel(member);
  const payload = base64(times(PAYLOAD_BYTES / 16, (i) => `~a~ #c${i % 100} *b*\n`).join(''));
  await send(
    member,
    channelId,
    [{ payload }, ...Array(24).fill({ payload, targetSequence: 1, inThread: true, alsoInChannel: true })],
    10,
  );
  return { request: await itemOf(member, channelId, 1), check: (page) => isOk(page) && page.has_more, calls: CALLS };
}

const onLargeTeam =
  (fields, check = isOk) =>
  async (member) => {
    const userIds = await people(member);
    const [channel] = await privateChannels(member, 1, userIds);
    return { request: { channel, ...fields(userIds) }, check, calls: CALLS };
  };

const onOwnChannels = (fields) => async (member) => {
  const channels = await privateChannels(member, CALLS);
  const more = await fields(member);
  return { request: (i) => ({ channel: channels[i], ...more }), check: isOk, calls: CALLS };
};

/** A name that is no id must cost no search among all channels. */
const byUnknownName = async (member) => {
  await largeChannels(member);
  return { request: { channel: '#no such name' }, check: ({ error }) => error === 'channel_not_found', calls: CALLS };
};

const listOfLargeChannels = (method) => async (member) => {
  const ids = await largeChannels(member);
  if (method === 'users.conversations')
    await member.callAll(
      'JoinChannel',
      ids.map((channelId) => ({ channelId })),
    );
  return { request: { limit: 1000 }, check: (page) => isOk(page) && page.response_metadata.next_cursor, calls: CALLS };
};

/** @type {import('./worst_cases.mjs').Cases} */
export const SLACK_CASES = {
  'api.test': async () => ({ request: { list: times(40_000, () => ({})) }, check: isOk, calls: CALLS }),
  'auth.test': constant,
  'emoji.list': (member) => manyEmoji(member).then(constant),
  'team.info': constant,
  'bots.info': async () => ({
    request: { bot: 'nobody' },
    check: ({ error }) => error === 'bot_not_found',
    calls: CALLS,
  }),
  'chat.postMessage': onOwnMessages(largeContent),
  'chat.postEphemeral': async (member) => ({
    request: { channel: await publicChannel(member), user: 'admin', ...(await largeContent(member)) },
    check: ({ error }) => error === 'missing_scope', // only a bot may, but the content is converted first
    calls: CALLS,
  }),
  'chat.update': onOwnMessages(largeContent),
  'chat.getPermalink': onLargeMessage(2, {}),
  'reactions.add': onOwnMessages(() => ({ name: 'tada' })),
  'reactions.get': onLargeMessage(1, {}),
  'reactions.remove': onLargeMessage(1, { name: 'tada' }, 'no_reaction'),
  'chat.scheduleMessage': onOwnMessages(async (member) => ({
    ...(await largeContent(member)),
    post_at: Date.now() / 1000 + 86400,
  })),
  'chat.scheduledMessages.list': async (member) => {
    const payload = base64(quotes(PAYLOAD_BYTES));
    const channels = await privateChannels(member, 17);
    await member.callAll(
      'ScheduleMessage',
      channels.map((channelId) => ({ message: { channelId, payload }, sendUnixMs: Date.now() + 86_400_000 })),
    );
    return constant();
  },
  'chat.deleteScheduledMessage': async () => ({
    request: { scheduled_message_id: slackId('Q', 'f'.repeat(16)) },
    check: ({ error }) => error === 'invalid_scheduled_message_id',
    calls: CALLS,
  }),
  'apps.manifest.validate': async () => ({
    request: { manifest: `display_information: {name: a}\nb: [${'{},'.repeat(21_000)}]` },
    check: isOk,
    calls: CALLS,
  }),
  'usergroups.list': (member) =>
    largeGroups(member).then(() => ({ request: { include_users: true }, check: isOk, calls: CALLS })),
  'usergroups.users.list': (member) =>
    largeGroups(member).then(([usergroup]) => ({ request: { usergroup }, check: isOk, calls: CALLS })),
  'users.getPresence': onLargeTeam(([user]) => ({ user })),
  'users.profile.get': onLargeTeam(([user]) => ({ user })),
  'bookmarks.add': async (member) => ({
    request: {
      channel_id: await publicChannel(member),
      title: quotes(3000),
      link: 'https://example.org/'.padEnd(3000, 'a'),
    },
    check: isOk,
    calls: CALLS,
  }),
  'pins.list': onLargeMessage(2, {}),
  'pins.add': onLargeMessage(2, {}, 'already_pinned'),
  'pins.remove': onLargeMessage(1, {}, 'no_pin'),
  'chat.delete': onOwnMessages(() => ({})),
  'conversations.history': hardTexts,
  'conversations.replies': onLargeMessage(1, {}),
  'conversations.list': listOfLargeChannels('conversations.list'),
  'users.conversations': listOfLargeChannels('users.conversations'),
  'conversations.info': byUnknownName,
  'conversations.join': async (member) => {
    const channels = await largeChannels(member);
    return { request: (i) => ({ channel: channels[i] }), check: isOk, calls: CALLS };
  },
  'conversations.create': async (member) => {
    await largeChannels(member);
    return { request: (i) => ({ name: `made-${i}` }), check: isOk, calls: CALLS };
  },
  'conversations.members': onLargeTeam(
    () => ({ limit: 1000 }),
    ({ members }) => members.length === 1000,
  ),
  'conversations.open': async (member) => {
    const userIds = await people(member);
    return { request: (i) => ({ users: userIds.slice(i, i + 8) }), check: isOk, calls: CALLS };
  },
  'conversations.invite': onOwnChannels(async (member) => ({ users: await people(member) })),
  'conversations.setTopic': onOwnChannels(() => ({ topic: '😀'.repeat(250) })),
  'conversations.archive': onOwnChannels(() => ({})),
  'conversations.unarchive': onLargeTeam(
    () => ({}),
    ({ error }) => error === 'not_archived',
  ),
  'conversations.rename': async (member) => {
    await largeChannels(member);
    const channels = await privateChannels(member, CALLS);
    return { request: (i) => ({ channel: channels[i], name: `renamed-${i}` }), check: isOk, calls: CALLS };
  },
  'conversations.leave': onOwnChannels(() => ({})),
  ...SLACK_VIEW_CASES,
  ...SLACK_STREAM_CASES,
  'users.list': onLargeTeam(
    () => ({}),
    ({ members }) => members.length === 1000,
  ),
  'users.info': onLargeTeam(([user]) => ({ user })),
  'users.lookupByEmail': onLargeTeam(
    () => ({ email: 'a@example.com' }),
    ({ error }) => error === 'missing_scope',
  ),
};
