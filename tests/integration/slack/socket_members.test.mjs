// Socket Mode's events about members, and how often it sends an interaction.
// Long: it waits for a repeat.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';
import { SlackSocket, kindOf } from '../lib/slack_socket.mjs';

const tokens = {};
const never = () => false;

const { team, users } = sharedTeam(
  {
    size: 1,
    auth: '    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create]}\n    narrow: {channels: {narrow: [read]}}',
    extra: 'slack: {enabled: true}',
  },
  async () => {
    for (const id of ['ann', 'bob']) await team.join(id, ['keeper']);
  },
);

const call = (who, method, request) => team.call(users[who] ?? team.root, method, request);
const nameOf = (id) => [...Object.keys(users), 'cy'].find((each) => slackId('U', each) === id);
const changesOf = (socket) =>
  socket.envelopes
    .filter((each) => /^member_/.test(kindOf(each)))
    .map(
      ({ payload: { event } }) =>
        `${event.type === 'member_joined_channel' ? '+' : '-'}${nameOf(event.user)} ${event.channel_type}${event.inviter ? ` by ${nameOf(event.inviter)}` : ''}`,
    );

/** Creates the app if it is new. @param {import('node:test').TestContext} t @param {string} id @param {object} [options] */
async function connect(t, id, options) {
  if (!tokens[id]) {
    await call('root', 'CreateBot', { userId: id, roles: ['keeper'] });
    await call('root', 'SetCommands', { botId: id, commands: [{ name: id }] });
    tokens[id] = (await call('root', 'CreateToken', { name: 'slack', userId: id })).token;
    users[id] = bearer(tokens[id]);
  }
  const socket = await SlackSocket.open(team.cluster.nodes[0], tokens[id], options);
  t.after(() => socket.close());
  return socket;
}

/** Takes the next changes, and resolves to their envelopes. @param {SlackSocket} socket @param {...string} expected */
async function expect(socket, ...expected) {
  await until(expected.join(), () => changesOf(socket).length >= expected.length, { every: 5 });
  assert.deepEqual(changesOf(socket), expected);
  return socket.envelopes.splice(0);
}

// The bot's own: slackapi/bolt-js 225 and 1847. No inviter: Netflix/dispatch 562.
test('each way into and out of a public channel is an event', async (t) => {
  const socket = await connect(t, 'greeter');
  const channelId = 'hall';
  await call('ann', 'CreateChannel', { channelId });
  await call('ann', 'AddChannelMembers', { channelId, userIds: ['greeter', 'ann'] });
  for (const method of ['JoinChannel', 'JoinChannel', 'RemoveChannelMember', 'JoinChannel'])
    await call('bob', method, { channelId });
  await call('ann', 'RemoveChannelMember', { channelId, userId: 'bob' });
  await call('bob', 'JoinChannel', { channelId: 'a' });
  await call('ann', 'SetChannelDefault', { channelId, isDefault: true });
  await team.join('cy');
  await call('root', 'SetDisabled', { userId: 'cy', isDisabled: true });
  await call('root', 'EraseUser', { userId: 'cy' });
  const [{ payload }] = await expect(
    socket,
    '+greeter C by ann',
    '+bob C',
    '-bob C',
    '+bob C',
    '-bob C',
    '+cy C',
    '-cy C',
  );
  assert.deepEqual([payload.event.channel, payload.event.team], [slackId('C', channelId), payload.team_id]);
  await call('ann', 'SetChannelDefault', { channelId });
  await callSlack(team.cluster.nodes[0], tokens.greeter, 'conversations.leave', { channel: channelId });
  await call('bob', 'JoinChannel', { channelId });
  await call('greeter', 'CreateChannel', { channelId: 'own' });
  await expect(socket, '-greeter C', '+greeter C');
});

test("a private channel's changes are for its members, and a direct one has none", async (t) => {
  const [inside, outside] = [await connect(t, 'inside'), await connect(t, 'outside')];
  await call('ann', 'OpenDirect', { userIds: ['inside'] });
  await call('ann', 'CreateChannel', { channelId: 'moving' });
  await call('ann', 'AddChannelMembers', { channelId: 'moving', userIds: ['inside', 'outside'] });
  await expect(inside, '+inside C by ann', '+outside C by ann');
  await expect(outside, '+outside C by ann');
  const { channelId } = (await call('ann', 'MakeChannelPrivate', { channelId: 'moving', memberIds: ['inside', 'bob'] }))
    .channel;
  await expect(inside, '+inside G', '+bob G by ann', '-outside G');
  await call('bob', 'RemoveChannelMember', { channelId });
  await call('ann', 'AddChannelMembers', { channelId, userIds: ['bob'] });
  await expect(inside, '-bob G', '+bob G by ann');
  await call('ann', 'RemoveChannelMember', { channelId, userId: 'inside' });
  await call('bob', 'CreatePrivateChannel', { name: 'new', memberIds: ['outside'] });
  await expect(inside, '-inside G');
  await expect(outside, '-outside C', '+outside G by bob');
});

test('an app that an import adds learns nothing of the time before', async (t) => {
  await (await connect(t, 'imported')).close();
  const source = { sourceKey: 'k', channelId: 'history', memberIds: ['ann', 'bob'] };
  await call('root', 'ImportChannel', source);
  await call('bob', 'RemoveChannelMember', { channelId: 'history' });
  await call('root', 'ImportChannel', { ...source, memberIds: ['imported'] });
  await call('ann', 'RemoveChannelMember', { channelId: 'history' });
  await expect(await connect(t, 'imported'), '-ann C');
});

test('changes wait for an absent app, also over a restart, and keep their event_id', async (t) => {
  const first = await connect(t, 'absent', { acks: never });
  await call('absent', 'JoinChannel', { channelId: 'a' });
  const [{ payload }] = await expect(first, '+absent C');
  await first.close();
  await call('ann', 'CreateChannel', { channelId: 'later' });
  for (const who of ['absent', 'bob']) await call(who, 'JoinChannel', { channelId: 'later' });
  await team.cluster.stopNode(0);
  await team.cluster.ready(team.cluster.startNode(0));
  await team.cluster.leader();
  const second = await connect(t, 'absent');
  assert.equal((await expect(second, '+absent C', '+absent C', '+bob C'))[0].payload.event_id, payload.event_id);
  await second.close();
  await call('bob', 'RemoveChannelMember', { channelId: 'later' });
  await expect(await connect(t, 'absent'), '-bob C');
});

// Karmabot greets people and joins channels by these, and slack-machine fills its cache. Hubot crashes on one.
test('new people, changed accounts and new public channels are events for subscribers, and an import greets nobody', async (t) => {
  const [hubot, narrow] = [await connect(t, 'hubot'), await connect(t, 'narrow')];
  const subscribe = (botId, ...events) => call('root', 'SetAppFeatures', { botId, features: { events } });
  await assert.rejects(subscribe('karma', 'link_shared'), /events: /);
  await subscribe('narrow', 'channel_created');
  await call('root', 'SetRoles', { userId: 'narrow', roles: ['narrow'] });
  await (await connect(t, 'karma')).close();
  await subscribe('karma', 'team_join', 'user_change', 'channel_created');
  await team.join('dan', ['keeper']);
  await call('dan', 'SetProfile', { displayName: 'Søren' });
  await call('root', 'ImportUser', { sourceKey: 'u', userId: 'old', roles: ['keeper'] });
  await call('dan', 'CreatePrivateChannel', { name: 'secret' });
  await call('dan', 'CreateChannel', { channelId: 'withdrawn' });
  await call('dan', 'MakeChannelPrivate', { channelId: 'withdrawn', memberIds: ['ann'] });
  await call('dan', 'CreateChannel', { channelId: 'fresh' });
  const socket = await connect(t, 'karma');
  const { channel } = (await socket.next('channel_created')).payload.event;
  assert.deepEqual([channel.id, channel.name, channel.creator], [slackId('C', 'fresh'), 'fresh', slackId('U', 'dan')]);
  const { user } = await callSlack(team.cluster.nodes[0], tokens.karma, 'users.info', { user: channel.creator });
  assert.deepEqual(socket.envelopes[0].payload.event.user, user);
  await call('root', 'SetDisabled', { userId: 'dan', isDisabled: true });
  await socket.next('user_change', ({ payload }) => payload.event.user.deleted);
  assert.deepEqual(
    socket.envelopes.map(({ payload: { event } }) => `${event.type} ${(event.user ?? event.channel).name}`),
    ['team_join dan', 'user_change dan', 'user_change old', 'channel_created fresh', 'user_change dan'],
  );
  await call('hubot', 'CreateChannel', { channelId: 'narrow' });
  assert.equal((await expect(hubot, '+hubot C')).length, 1);
  assert.equal((await narrow.next('channel_created')).payload.event.channel.name, 'narrow');
});

test('renaming, archiving and deleting a channel are events for the subscribers that may see it', async (t) => {
  const events = [
    'channel_created',
    'channel_deleted',
    ...['rename', 'archive', 'unarchive'].flatMap((name) => [`channel_${name}`, `group_${name}`]),
  ];
  for (const botId of ['karma', 'narrow']) await call('root', 'SetAppFeatures', { botId, features: { events } });
  const [socket, narrow] = [await connect(t, 'karma'), await connect(t, 'narrow')];
  const make = async (method, request) => (await call('ann', method, request)).channel?.channelId ?? request.channelId;
  const [hidden, joined] = [
    await make('CreatePrivateChannel', { name: 'hidden' }),
    await make('CreatePrivateChannel', { name: 'joined', memberIds: ['karma'] }),
  ];
  for (const channelId of [hidden, joined, await make('CreateChannel', { channelId: 'aging' })]) {
    for (const name of ['later', 'later'])
      await call('ann', 'UpdateChannel', { channelId, name: `${name}-${channelId.slice(0, 5)}` });
    for (const isArchived of [true, true, false]) await call('ann', 'ArchiveChannel', { channelId, isArchived });
  }
  const { event } = (await socket.next('channel_unarchive')).payload;
  assert.deepEqual([event.channel, event.user], [slackId('C', 'aging'), slackId('U', 'ann')]);
  const { channel } = await callSlack(team.cluster.nodes[0], tokens.karma, 'conversations.info', {
    channel: event.channel,
  });
  assert.equal((await socket.next('channel_rename')).payload.event.channel.name, channel.name);
  for (const method of ['TrashChannel', 'DeleteChannel'])
    for (const channelId of [hidden, 'aging']) await call('ann', method, { channelId });
  await call('ann', 'DeleteChannel', { channelId: 'narrow' });
  const typesOf = async (each) => {
    await each.next('channel_deleted', ({ payload }) => payload.event.channel === slackId('C', 'narrow'));
    return each.envelopes
      .map(({ payload }) => payload.event.type)
      .filter((type) => events.slice(1).includes(type))
      .join(' ');
  };
  assert.equal(
    await typesOf(socket),
    'group_rename group_archive group_unarchive channel_rename channel_archive channel_unarchive channel_deleted channel_deleted',
  );
  assert.equal(await typesOf(narrow), 'channel_deleted');
  const joins = () =>
    socket.envelopes.filter(
      ({ payload }) => payload.event.type === 'member_joined_channel' && payload.event.channel === slackId('G', joined),
    ).length;
  const before = joins();
  for (const method of ['TrashChannel', 'RestoreChannel']) await call('ann', method, { channelId: joined });
  await until('its return', () => joins() > before);
});

test('a command goes to a live socket once, holds up no later one, and can be answered late', async (t) => {
  const slow = await connect(t, 'ship', { acks: never });
  const texts = Array.from({ length: 300 }, (_, i) => `${i}`);
  let direct;
  for (const text of texts) direct = await call('ann', 'RunCommand', { channelId: 'a', name: 'ship', text });
  await slow.withText('slash_commands', texts.at(-1));
  await call('ship', 'JoinChannel', { channelId: 'a' });
  await slow.next('member_joined_channel', (envelope) => envelope.retry_attempt > 0);
  assert.deepEqual(slow.texts('slash_commands'), texts);
  slow.ack(slow.envelopes[0], { text: 'shipped' });
  await until(
    'the answer',
    async () =>
      (await call('ann', 'ReadHistory', { channelId: direct.channelId, afterSequence: direct.sequence })).messages
        .length,
  );
  const next = await connect(t, 'ship');
  await slow.close();
  await next.withText('slash_commands', texts.at(-1));
  assert.deepEqual(next.texts('slash_commands'), texts.slice(1));
});
