// Whom a guest knows, and that nobody else and no other channel shows. The guest `gia` shares `shared` with ann, and a
// private channel with cy. `left` has written in `shared` and left it, and she has never met `boss`.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { callOn, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { callTool } from '../lib/mcp.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const PNG = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
const PEOPLE = ['boss', 'left', 'cy', 'ann', 'gia'];
let own;
let secret;

const tokenOf = (who) => users[who].authorization.slice('Bearer '.length);
const createPrivate = async (who, request) => (await call(who, 'CreatePrivateChannel', request)).channel.channelId;
const known = async (more, who = 'gia') => (await call(who, 'GetUsers', { userIds: PEOPLE, ...more })).users;
const knownIds = async (more, who) => (await known(more, who)).map(({ userId }) => userId);

const { team, users, call, say } = sharedTeam(
  {
    size: 1,
    irc: true,
    extra: 'mcp: {enabled: true}\nslack: {enabled: true}',
    auth: '    staff: {channels: {"*": [read, send, create, manage]}, conversations: [create]}',
  },
  async () => {
    for (const who of PEOPLE) {
      await team.join(who, ['staff']);
      await call(who, 'SetProfile', { displayName: `Dr ${who}` });
      await call(who, 'SetAvatar', { image: PNG });
    }
    await call('root', 'SetGuest', { userId: 'gia', isGuest: true });
    for (const channelId of ['shared', 'hidden']) await call('ann', 'CreateChannel', { channelId });
    await call('ann', 'AddChannelMembers', { channelId: 'shared', userIds: ['gia', 'left'] });
    await say('left', 'shared', 'goodbye, @boss');
    await call('left', 'LeaveChannel', { channelId: 'shared' });
    own = await createPrivate('cy', { memberIds: ['boss'], history: 'SINCE_JOIN' });
    secret = await createPrivate('ann', { memberIds: ['boss'] });
    for (const channelId of ['hidden', own, secret]) await say('boss', channelId, 'not for guests');
    await call('boss', 'RemoveChannelMember', { channelId: own });
    await call('cy', 'AddChannelMembers', { channelId: own, userIds: ['gia'] });
    await call('boss', 'TrashChannel', { channelId: await createPrivate('boss', { memberIds: ['gia'] }) });
  },
);

test('GetUsers gives a guest her contacts, and the authors of readable messages that she names', async () => {
  const sequences = Array.from({ length: 1000 }, (_, i) => i);
  for (const channelId of ['', 'hidden', 'missing', 'x'.repeat(999), own, secret]) {
    assert.deepEqual(await knownIds({ channelId, sequences }), ['cy', 'ann', 'gia'], channelId);
  }
  assert.deepEqual(await knownIds({ channelId: 'shared' }), ['cy', 'ann', 'gia']);
  assert.deepEqual(await knownIds({ channelId: 'shared', sequences }), ['left', 'cy', 'ann', 'gia']);
  assert.deepEqual(await knownIds({ channelId: secret, sequences }, 'cy'), PEOPLE);
  assert.equal(await outcomeOf(known({ sequences: [...sequences, 1] })), 'INVALID_ARGUMENT INVALID_FIELD');
  assert.equal(
    (await callTool(team.node, users.gia, 'read_messages', { channelId: 'shared' })).messages[0].authorName,
    'Dr left',
  );
});

test('a guest gets the pictures of those people alone', async () => {
  const statusOf = async (path) => (await exchange(team.node, path, { headers: users.gia })).status;
  const statuses = (list) => Promise.all(list.map(({ avatarUrl }) => statusOf(avatarUrl)));
  assert.deepEqual(await statuses(await known({}, 'ann')), [404, 404, 200, 200, 200]);
  const named = await known({ channelId: 'shared', sequences: [1] });
  assert.deepEqual(await statuses(named), [200, 200, 200, 200]);
  assert.equal(await statusOf(named[0].avatarUrl.replace('left', 'boss')), 404);
  for (const userId of [
    `boss~1~${Buffer.from('hidden').toString('hex')}`,
    'left~',
    'left~1~7',
    `left~1~${'61'.repeat(300)}`,
    '~',
  ]) {
    assert.equal(await outcomeOf(call('gia', 'GetAvatar', { userId })), 'NOT_FOUND AVATAR_NOT_FOUND', userId);
  }
});

test('no protocol tells a guest an unknown person from an id without an account', async (t) => {
  const irc = new IrcClient(team.node.irc);
  t.after(() => irc.close());
  await irc.register('gia', { pass: tokenOf('gia') });
  await irc.sync();
  const slack = async (path) => (await exchange(team.node, `/slack/api/${path}`, { headers: users.gia })).json;
  assert.equal((await slack('users.info?user=ann')).ok, true);
  const responsesAbout = async (userId) => {
    const responses = [];
    const userIds = [userId];
    const inChannels = ['shared', own].flatMap((channelId) => [
      ['AddChannelMembers', { channelId, userIds }],
      ['RemoveChannelMember', { channelId, userId }],
      ['SetChannelOwner', { channelId, userId }],
      ['SetChannelPolicy', { channelId, policy: { posting: 'RESTRICTED', posterIds: userIds } }],
      ['SetChannelPolicy', { channelId, policy: {} }],
      ['SendMessage', { channelId, authorId: userId }],
    ]);
    for (const [method, request] of [
      ...inChannels,
      ['GetUsers', { userIds }],
      ['GetOnline', { userIds }],
      ['OpenDirect', { userIds }],
      ['GetAvatar', { userId }],
      ['SetAvatar', { userId }],
      ['ListTokens', { userId }],
      ['ListUsers', { prefix: userId }],
      ['ListUnread', { readerId: userId }],
      ['ListHooks', { creatorId: userId }],
      ['SetCommands', { botId: userId }],
    ]) {
      responses.push([method, await call('gia', method, request).catch((error) => error.message)]);
    }
    for (const line of ['WHOIS $', 'WHO $', 'USERHOST $', 'PRIVMSG $ :hello', 'INVITE $ #shared', 'KICK #shared $']) {
      responses.push((await irc.ask(line.replace('$', userId))).map(({ raw }) => raw));
    }
    for (const path of [
      'users.info?user=',
      'bots.info?bot=',
      'conversations.open?users=',
      'users.conversations?user=',
      'chat.postMessage?text=x&channel=@',
    ]) {
      responses.push(await slack(path + userId));
    }
    responses.push(await callTool(team.node, users.gia, 'find_people', { query: userId }));
    return JSON.parse(JSON.stringify(responses).replaceAll(userId, 'ID'));
  };
  assert.deepEqual(await responsesAbout('boss'), await responsesAbout('nemo'));
});

test('a guest mentions only her contacts, also in an edit, a batch or a thread', async () => {
  await call('root', 'SetGroup', { groupId: 'board', memberIds: ['boss'] });
  const inbox = async (who) => (await call(who, 'ListInbox', {})).items.length;
  const earlier = await inbox('boss');
  const text = '@boss @ann @board @nemo @cy @left';
  const { sequence } = await say('gia', 'shared', 'plain');
  for (const more of [{}, { kind: 'EDIT', targetSequence: sequence }, { inThread: true, targetSequence: sequence }])
    await say('gia', 'shared', text, more);
  await call('gia', 'SendMessages', {
    messages: [
      { channelId: 'shared', mentioned: { userIds: ['boss', 'ann', 'boss', 'cy'], groupIds: ['board', 'boss'] } },
    ],
  });
  const { messages } = await call('gia', 'ReadHistory', { channelId: 'shared', afterSequence: sequence });
  assert.deepEqual(
    messages.map(({ mentioned }) => mentioned.userIds),
    Array(4).fill(['ann', 'cy']),
  );
  assert.deepEqual([await inbox('boss'), await inbox('cy')], [earlier, 4]);
});

test('nothing in a hidden channel causes a frame, or changes a list', async (t) => {
  // A full inbox is sent whenever it is counted. She has also written in a thread of `lost`.
  const lost = 'lost'.repeat(64);
  await call('ann', 'CreateChannel', { channelId: lost });
  await call('ann', 'AddChannelMembers', { channelId: lost, userIds: ['gia'] });
  const thread = { inThread: true, targetSequence: (await say('ann', lost, '@gia')).sequence };
  await say('gia', lost, 'following', thread);
  await call('ann', 'SendMessages', { messages: Array(100).fill({ channelId: 'shared', payload: base64('@gia') }) });
  await call('ann', 'RemoveChannelMember', { channelId: lost, userId: 'gia' });
  const [ws, ann] = await Promise.all([WsClient.open(team.node.http), WsClient.open(team.node.http)]);
  t.after(() => {
    for (const { socket } of [ws, ann]) socket.terminate();
  });
  const frames = [];
  ws.socket.on('message', (data) =>
    frames.push(...[JSON.parse(data)].flat().filter(({ method }) => method && method !== 'heartbeat')),
  );
  await callOn(ws, 'Authenticate', { token: tokenOf('gia') });
  await callOn(ann, 'Authenticate', { token: tokenOf('ann') });
  const watches = [{}, { readerId: 'gia' }, { readerId: 'gia', joinedOnly: true, withPermissions: true }];
  for (const request of watches) await callOn(ws, 'WatchChannels', request);
  // Returns the frames before those of a change that she does see.
  const framesBefore = async (topic) => {
    const isMarker = (frame) => JSON.stringify(frame).includes(topic);
    await call('ann', 'SetTopic', { channelId: 'shared', topic });
    await until(topic, () => frames.filter(isMarker).length >= watches.length, { every: 5 });
    return frames.splice(0).filter((frame) => !isMarker(frame) || frame.params.changes.length !== 1);
  };
  const lists = () =>
    Promise.all(
      ['ListChannels', 'ListUnread', 'ListInbox', 'ListThreads', 'ListTrash', 'ListUsers'].map((method) =>
        call('gia', method, {}),
      ),
    );
  await until('the lists', () => frames.filter(({ params }) => params.isComplete).length >= watches.length);
  await framesBefore('first marker');
  await say('ann', lost, 'a reply', thread);
  // Beyond 1 MiB, the list of changes leaves out long ids. She follows the thread for up to a second more.
  const mentions = Array(999).fill({ channelId: lost, payload: base64('@boss @left @cy @root') });
  await call('ann', 'SendMessages', { messages: [...mentions, { ...mentions[0], ...thread }] });
  const listsBefore = await lists();
  // A marker's frame would include the count, so wait for two frames of another watcher instead.
  const witness = await openStream(team, 'ws', team.node, users.ann, 'WatchChannels', {});
  t.after(() => witness.close());
  await witness.complete();
  const settle = async () => {
    for (const topic of [randomUUID(), randomUUID()]) {
      await call('ann', 'SetTopic', { channelId: 'a', topic });
      await witness.until(topic, () => JSON.stringify(witness.changes).includes(topic));
    }
    assert.deepEqual(frames, []);
  };
  await settle();
  await call('root', 'PurgeChannel', { channelId: lost, upToSequence: 3 });
  for (const channelId of ['hidden', lost, secret]) {
    await callOn(ann, 'Subscribe', { channelId });
    const { sequence } = await say('ann', channelId, '@gia @channel');
    for (const more of [{ inThread: true }, { kind: 'EDIT' }, { kind: 'REACTION' }])
      await say('ann', channelId, '@gia @here', { targetSequence: sequence, ...more });
    await say('ann', channelId, '', { kind: 'DELETE', targetSequence: sequence });
    for (const [method, request] of [
      ['SetTopic', { topic: 'x' }],
      ['AddChannelMembers', { userIds: ['cy'] }],
      ['RemoveChannelMember', { userId: 'cy' }],
      ['ArchiveChannel', { isArchived: true }],
      ['ArchiveChannel'],
      ['TrashChannel'],
      ['RestoreChannel'],
      ['DeleteChannel'],
    ])
      await call('ann', method, { channelId, ...request });
  }
  for (const method of ['CreateChannel', 'MakeChannelPrivate']) await call('ann', method, { channelId: 'closing' });
  await settle();
  assert.deepEqual(await lists(), listsBefore);
  assert.deepEqual(await framesBefore('second marker'), []);
});

test('a guest in many channels knows a colleague in the last one, in every message of a batch', async () => {
  const ids = Array.from({ length: 100 }, (_, i) => `many${100 + i}`);
  await Promise.all(
    ids.map(async (channelId) => {
      await call('ann', 'CreateChannel', { channelId });
      await call('ann', 'AddChannelMembers', { channelId, userIds: ['gia'] });
    }),
  );
  // Private channels, such as the one with cy, are searched last.
  const userIds = [...Array.from({ length: 998 }, (_, i) => `nemo${i}`), 'boss', 'cy'];
  assert.deepEqual(await knownIds({ userIds }), ['cy']);
  const [channelId] = ids;
  /** @param {number} count */
  const send = (count) =>
    call('gia', 'SendMessages', { messages: Array(count).fill({ channelId, payload: base64('@boss @nemo @cy') }) });
  await send(20);
  const { messages } = await call('gia', 'ReadHistory', { channelId });
  assert.deepEqual(
    messages.map(({ mentioned }) => mentioned?.userIds),
    Array(20).fill(['cy']),
  );
  assert.equal(await outcomeOf(send(100)), 'INVALID_ARGUMENT BATCH_TOO_LARGE');

  // Nor does one message lose a mention: it is sent whole, or refused.
  const text = `${userIds
    .slice(0, 63)
    .map((id) => `@${id}`)
    .join(' ')} @cy`;
  await say('gia', ids[1], text);
  assert.deepEqual((await call('gia', 'ReadHistory', { channelId: ids[1] })).messages[0].mentioned?.userIds, ['cy']);
  for (const suffix of 'ab') {
    await Promise.all(
      ids.map(async (id) => {
        await call('ann', 'CreateChannel', { channelId: id + suffix });
        await call('ann', 'AddChannelMembers', { channelId: id + suffix, userIds: ['gia'] });
      }),
    );
  }
  assert.equal(await outcomeOf(say('gia', ids[1], text)), 'INVALID_ARGUMENT BATCH_TOO_LARGE');
});

test("a colleague's message overtakes a guest's burst of mentions", async () => {
  await team.join('gus'); // no estimate of his has been too low yet
  await call('root', 'SetGuest', { userId: 'gus', isGuest: true });
  await call('ann', 'AddChannelMembers', { channelId: 'shared', userIds: ['gus'] });
  await say('gus', 'shared', 'hello');
  const sent = await Promise.all([...Array(15).fill('gus'), 'ann'].map((who) => say(who, 'shared', '@nemo')));
  assert.ok(Number(sent.at(-1).sequence) < Number(sent.at(-2).sequence));
});
