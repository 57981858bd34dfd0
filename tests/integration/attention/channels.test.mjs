// Defaults, archiving, creators, hidden channels, and what a send may say about mentions and threads.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ARCHIVED = 'FAILED_PRECONDITION CHANNEL_ARCHIVED';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const ROLES = `    person: {channels: {"*": [read, send, create]}, conversations: [create]}
    boss: {channels: {"*": [read, send, create, manage, moderate]}}
    bridge: {channels: {"*": [read], "bridged-*": [read, send_as], "bridged-not": [read]}}
`;

describe('attention in channels', { concurrency: true }, () => {
  const outcome = (...args) => outcomeOf(call(...args));
  const say = async (who, channelId, text, more) =>
    (await call(who, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence;
  const create = async (who, channelId) => (await call(who, 'CreateChannel', { channelId })).channelId;
  const inbox = async (who, id) => (await call(who, 'ListInbox')).items.filter(({ channelId }) => channelId === id);
  async function watch(t, who, protocol = 'ws') {
    const stream = await openStream(team, protocol, team.follower, users[who], 'WatchChannels', { joinedOnly: true });
    t.after(() => stream.close());
    await stream.complete();
    return stream;
  }
  const shows = (stream, id, isShown) => stream.until(`${id} to come or go`, () => stream.list.has(id) === isShown);

  const { team, users, call } = sharedTeam(
    { auth: ROLES, extra: 'search: {enabled: true}', route: { to: 'follower', protocol: 'connect' } },
    async () => {
      for (const who of ['ann', 'bo', 'cy', 'far']) await team.join(who, ['person']);
      for (const who of ['boss', 'bridge']) await team.join(who, [who]);
    },
  );

  test('a newcomer has the default channels, and nothing from before', async () => {
    const channelId = await create('boss', 'welcome');
    await say('ann', channelId, '@channel and @newcomer');
    assert.equal(await outcome('ann', 'SetChannelDefault', { channelId, isDefault: true }), FORBIDDEN);
    assert.equal((await call('boss', 'SetChannelDefault', { channelId, isDefault: true })).channel.isDefault, true);
    await team.call(team.root, 'CreateBot', { userId: 'robot', roles: ['person'] });
    await team.join('newcomer', ['person']);
    const { rows } = await call('newcomer', 'ListUnread', { joinedOnly: true });
    assert.deepEqual(
      rows.map((row) => [row.channelId, row.unread]),
      [[channelId, '0']],
    );
    assert.deepEqual(await inbox('newcomer', channelId), []);
    await say('ann', channelId, '@everyone');
    assert.deepEqual(
      (await inbox('newcomer', channelId)).map(({ reason }) => reason),
      ['EVERYONE'],
    );
    assert.equal((await call('newcomer', 'ListChannels', { joinedOnly: true })).channels[0].joinedCount, 2);
  });

  test('the creator has joined, and may rename and archive but not set the retention', async () => {
    const channelId = await create('ann', 'of-ann');
    await create('bo', channelId);
    const { channel } = await call('ann', 'UpdateChannel', { channelId, name: 'Renamed' });
    assert.deepEqual(
      [channel.name, channel.creatorId, channel.joinedCount, channel.memberCount, channel.memberIds],
      ['Renamed', 'ann', 1, 0, []],
    );
    assert.equal((await call('bo', 'SetTopic', { channelId })).channel.creatorId, 'ann');
    assert.equal(await outcome('ann', 'UpdateChannel', { channelId, retention: {} }), FORBIDDEN);
    assert.equal(await outcome('bo', 'UpdateChannel', { channelId, name: 'Mine' }), FORBIDDEN);
    assert.equal(await outcome('bo', 'ArchiveChannel', { channelId, isArchived: true }), FORBIDDEN);
    assert.equal((await call('ann', 'ArchiveChannel', { channelId, isArchived: true })).channel.isArchived, true);
    await call('boss', 'SetChannelDefault', { channelId, isDefault: true });
    assert.equal(await outcome('ann', 'ArchiveChannel', { channelId }), FORBIDDEN);
  });

  test('an archived channel takes nothing new, and comes back when it is unarchived', async (t) => {
    const channelId = await create('ann', 'attic');
    const sequence = await say('ann', channelId, 'old', { clientMessageId: 'old' });
    const stream = await watch(t, 'ann', 'grpc');
    await call('boss', 'ArchiveChannel', { channelId, isArchived: true });
    await shows(stream, channelId, false);
    const late = await watch(t, 'ann');
    for (const [method, request] of [
      ['SendMessage', {}],
      ['SendMessage', { kind: 'EDIT', targetSequence: sequence }],
      ['SetTopic', { topic: 'x' }],
      ['JoinChannel', {}],
      ['SendMessage', { kind: 'DELETE', targetSequence: sequence, payload: base64('smuggled') }],
      ['SetPinned', { sequence, isPinned: true }],
      ['SendMessages', { messages: [{ channelId }] }],
      ['CreateIncomingHook', { name: 'x' }],
    ])
      assert.equal(await outcome('boss', method, { channelId, ...request }), ARCHIVED, method);
    assert.equal(await say('ann', channelId, 'old', { clientMessageId: 'old' }), sequence);
    await call('bo', 'MarkRead', { channelId, sequence });
    await say('ann', channelId, '', { kind: 'DELETE', targetSequence: sequence });
    await call('boss', 'ArchiveChannel', { channelId });
    await Promise.all([shows(stream, channelId, true), shows(late, channelId, true)]);
    await say('bo', channelId, 'new');
  });

  test('the hook of an archived channel tells senders not to retry', async () => {
    const channelId = await create('boss', 'hooked');
    const { path } = await call('boss', 'CreateIncomingHook', { channelId, name: 'ci' });
    for (const [isArchived, status] of [
      [true, 410],
      [false, 200],
    ]) {
      await call('boss', 'ArchiveChannel', { channelId, isArchived });
      const response = await fetch(`http://${team.follower.http}${path}`, { method: 'POST', body: 'built' });
      assert.deepEqual([response.status, response.headers.get('retry-after')], [status, null]);
    }
  });

  test('the lists of another reader have only the channels that send_as covers', async (t) => {
    const ids = await Promise.all(['bridged-in', 'bridged-not', 'unbridged'].map((id) => create('far', id)));
    ids.push((await call('far', 'CreatePrivateChannel', { memberIds: ['boss', 'bridge'] })).channel.channelId);
    for (const id of ids) await say('boss', id, '@far');
    const [all, joined] = [{ readerId: 'far' }, { readerId: 'far', joinedOnly: true }];
    for (const [method, field, request] of [
      ['ListInbox', 'items', all],
      ['ListUnread', 'rows', all],
      ['ListUnread', 'rows', joined],
      ['ListChannels', 'channels', joined],
    ]) {
      assert.deepEqual(
        (await call('bridge', method, request))[field].map(({ channelId }) => channelId),
        ['bridged-in'],
        method,
      );
      assert.equal(await outcome('boss', method, request), 'PERMISSION_DENIED AUTHOR_MISMATCH', method);
    }
    for (const request of [all, joined]) {
      const stream = await openStream(team, 'ws', team.follower, users.bridge, 'WatchChannels', request);
      t.after(() => stream.close());
      await stream.complete();
      await stream.until('the count of the inbox', () => stream.responses.some(({ inboxUnread }) => inboxUnread === 1));
      assert.deepEqual([...stream.list.keys()], ['bridged-in']);
    }
  });

  test('a private channel is renamed and archived by its owner, and takes no members then', async () => {
    const {
      channel: { channelId },
    } = await call('ann', 'CreatePrivateChannel', { memberIds: ['bo'] });
    await call('ann', 'UpdateChannel', { channelId, name: 'Ours' });
    assert.equal(await outcome('bo', 'ArchiveChannel', { channelId, isArchived: true }), FORBIDDEN);
    await call('ann', 'ArchiveChannel', { channelId, isArchived: true });
    assert.equal(await outcome('ann', 'AddChannelMembers', { channelId, userIds: ['cy'] }), ARCHIVED);
    await call('bo', 'RemoveChannelMember', { channelId });
  });

  test('a channel that is deleted and created again is listed once', async () => {
    const channelId = await create('boss', 'twice');
    await say('boss', channelId, 'hello');
    await call('boss', 'DeleteChannel', { channelId });
    await create('boss', channelId);
    const request = { joinedOnly: true, prefix: channelId };
    assert.equal((await call('boss', 'ListChannels', request)).channels.length, 1);
    const { rows } = await call('boss', 'ListUnread', { joinedOnly: true });
    assert.equal(rows.filter((row) => row.channelId === channelId).length, 1);
  });

  test('a hidden direct channel is gone until its next message', async (t) => {
    const {
      channel: { channelId },
    } = await call('bo', 'OpenDirect', { userIds: ['ann'] });
    const stream = await watch(t, 'bo', 'connect');
    assert.equal(
      await outcome('bo', 'ArchiveChannel', { channelId, isArchived: true }),
      'FAILED_PRECONDITION DIRECT_CHANNEL',
    );
    const targetSequence = await say('bo', channelId, 'bye');
    await call('bo', 'SetChannelSettings', { channelId, isHidden: true });
    await shows(stream, channelId, false);
    await say('ann', channelId, '+', { kind: 'REACTION', targetSequence });
    assert.deepEqual((await call('bo', 'ListChannels', { joinedOnly: true, prefix: channelId })).channels, []);
    await say('ann', channelId, 'hello');
    await shows(stream, channelId, true);
  });

  test('a reply in a direct channel reaches the other member, also in a thread of its own author', async () => {
    const {
      channel: { channelId },
    } = await call('ann', 'OpenDirect', { userIds: ['boss'] });
    await say('ann', channelId, 'cancelled', { inThread: true, targetSequence: await say('ann', channelId, 'lunch?') });
    assert.deepEqual(
      (await inbox('boss', channelId)).map(({ reason, text }) => `${reason} ${text}`),
      ['REPLY cancelled'],
    );
  });

  test('a mention reaches a watcher that has not joined, and goes with a trim and with its channel', async (t) => {
    const channelId = await create('ann', 'elsewhere');
    const stream = await watch(t, 'cy');
    const counts = (count) =>
      stream.until(`${count} unread items`, () => stream.responses.at(-1).inboxUnread === count);
    await say('ann', channelId, 'look, @CY');
    await counts(1);
    await call('boss', 'UpdateChannel', { channelId, retention: { maxMessages: 1 } });
    await say('ann', channelId, 'this trims it');
    await counts(0);
    await say('ann', channelId, 'again, @cy');
    await counts(1);
    await call('boss', 'DeleteChannel', { channelId });
    await counts(0);
    assert.deepEqual(stream.changes, []);
  });

  test('mentions that are given replace those of the text, and a deletion erases them', async () => {
    const channelId = await create('ann', 'given');
    await say('ann', channelId, '@bo @here', { mentioned: {} });
    await say('ann', channelId, 'no sign', { mentioned: { userIds: ['bo', 'nobody', 'Not An Id', 'bo'] } });
    await say('ann', channelId, '', { kind: 'DELETE', targetSequence: await say('ann', channelId, '@bo') });
    const { messages } = await call('bo', 'ReadHistory', { channelId });
    assert.deepEqual(
      messages.map(({ mentioned }) => mentioned),
      [
        { userIds: [], isEveryone: false, isHere: false, groupIds: [] },
        { userIds: ['bo'], isEveryone: false, isHere: false, groupIds: [] },
        undefined,
        undefined,
      ],
    );
    const mentionsOf = async (headers) =>
      (await team.connect(team.follower, headers, 'ListUnread', { afterChannelId: 'give', limit: 1 })).rows[0].mentions;
    assert.deepEqual(
      [await mentionsOf(users.bo), await mentionsOf(users.boss), await mentionsOf(team.operator)],
      ['1', undefined, '1'],
    );
  });

  test('a search hit has the mentions of its current text', async () => {
    const channelId = await create('ann', 'searched');
    await say('ann', channelId, 'haystack @boss', { kind: 'EDIT', targetSequence: await say('ann', channelId, '@bo') });
    const hit = await until('the hit', async () => (await call('bo', 'SearchMessages', { query: 'haystack' })).hits[0]);
    assert.deepEqual(hit.message.mentioned.userIds, ['boss']);
  });

  test('what cannot be meant is refused', async () => {
    const channelId = await create('ann', 'wrong');
    const targetSequence = await say('ann', channelId, 'root');
    for (const request of [
      { inThread: true },
      { targetSequence, alsoInChannel: true },
      { targetSequence, inThread: true, kind: 'EDIT' },
      { mentioned: { userIds: Array(65).fill('bo') } },
      { targetSequence, kind: 'DELETE', mentioned: { isEveryone: true } },
    ]) {
      assert.equal(await outcome('ann', 'SendMessage', { channelId, ...request }), INVALID, JSON.stringify(request));
      assert.equal(
        await outcome('ann', 'SendMessages', { messages: [{ channelId }, { channelId, ...request }] }),
        INVALID,
      );
    }
    assert.equal(await outcome('ann', 'ListInbox', { pageToken: 'x' }), INVALID);
    assert.equal(await outcome('ann', 'FollowThread', { channelId, rootSequence: 9 }), 'NOT_FOUND TARGET_NOT_FOUND');
  });
});
