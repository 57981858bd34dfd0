// The application's own data on messages and private channels.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { openStream } from '../lib/conversations.mjs';
import { grpc } from '../lib/messenger.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

/** @typedef {Record<string, string>} Metadata */

const auth = `    talker: {channels: {"*": [read, send]}, conversations: [create]}
    backend: {conversations: [create, access]}
    manager: {conversations: [manage]}
`;
const { team, users, call } = sharedTeam(
  { size: 3, auth, extra: 'search: {enabled: true}', route: { to: 'follower', protocol: 'connect' } },
  async () => {
    for (const name of ['ann', 'bob', 'gia']) await team.join(name, ['talker']);
    await team.join('max', ['manager']);
    await team.addBot('shop', ['backend']);
    await team.addBot('helper');
    await team.call(team.root, 'SetGuest', { userId: 'gia', isGuest: true });
  },
);

const ORDER = { order: '4711', note: '<b>"ü"</b>' };
const TOO_LARGE = 'INVALID_ARGUMENT METADATA_TOO_LARGE';
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';

/** @param {number} count @param {string} [prefix] @returns {Metadata} */
const entries = (count, prefix = 'k') => Object.fromEntries(Array.from({ length: count }, (_, i) => [prefix + i, 'v']));
/** @param {object} [more] @returns {Promise<string>} */
const createRoom = async (more) =>
  (await call('ann', 'CreatePrivateChannel', { memberIds: ['bob', 'gia', 'helper'], ...more })).channel.channelId;
/** @param {string} channelId @param {object} more @returns {Promise<string>} */
const send = async (channelId, more, who = 'ann') =>
  (await call(who, 'SendMessage', { channelId, text: 'hello', ...more })).sequence;
/** @param {string} channelId @returns {Promise<(Metadata | undefined)[]>} */
const historyOf = async (channelId) =>
  (await call('bob', 'ReadHistory', { channelId })).messages.map((/** @type {any} */ { metadata }) => metadata);
/** @param {string} channelId @param {string} who */
const channelOf = async (channelId, who) => (await call(who, 'ListChannels', { prefix: channelId })).channels[0];

test('every way of sending stores it, and subscribers on every protocol get it', async (t) => {
  const channelId = await createRoom();
  const odd = JSON.parse('{"__proto__": "x", "constructor": "y", "empty": ""}');
  await send(channelId, { metadata: odd }, 'gia');
  await call('ann', 'SendMessages', { messages: [{ channelId, metadata: ORDER }, { channelId }] });
  await team.ws(team.follower, users.ann, 'SendMessage', { channelId, metadata: { by: 'ws' } });
  const { metadata } = await call('ann', 'ScheduleMessage', {
    message: { channelId, text: 'later', metadata: { by: 'job' } },
    sendUnixMs: Date.now() + 1500,
  }).then(({ scheduled }) => scheduled.message);
  assert.deepEqual(metadata, { by: 'job' });
  await until('the scheduled message', async () => (await historyOf(channelId)).length === 5);
  assert.deepEqual(await historyOf(channelId), [odd, ORDER, undefined, { by: 'ws' }, { by: 'job' }]);

  for (const protocol of ['grpc', 'connect', 'ws']) {
    const stream = await openStream(team, protocol, team.follower, users.gia, 'Subscribe', { channelId });
    t.after(() => stream.close());
    await stream.until('all messages', () => stream.messages.length === 5);
    assert.deepEqual(stream.messages[1].metadata, ORDER, protocol);
    if (protocol === 'connect') assert.deepEqual(Object.keys(stream.responses[0]), ['messages']);
  }
});

test('Publish stores it', async () => {
  const channelId = await createRoom();
  const client = team.client(team.leader);
  const metadata = new grpc.Metadata();
  metadata.set('authorization', users.ann.authorization);
  const stream = client.stubs.find((/** @type {any} */ stub) => stub.Publish).Publish(metadata);
  for (const frame of [1, 2, 3]) stream.write({ frame, messages: [{ channelId, metadata: { frame: `${frame}` } }] });
  await stream.end().toArray();
  assert.deepEqual(await historyOf(channelId), [{ frame: '1' }, { frame: '2' }, { frame: '3' }]);
});

test('an edit replaces it or keeps it, and pins, the inbox and search show the current one', async () => {
  const channelId = await createRoom();
  const targetSequence = await send(channelId, { text: '@bob parcel', metadata: ORDER });
  /** @param {object} more */
  const edit = (more) => send(channelId, { kind: 'EDIT', targetSequence, text: '@bob parcel', ...more });
  const shipped = { state: 'shipped' };
  await edit({});
  await edit({ metadata: shipped });
  await edit({});
  assert.deepEqual(await historyOf(channelId), [ORDER, ORDER, shipped, shipped]);

  await call('ann', 'SetPinned', { channelId, sequence: targetSequence, isPinned: true });
  assert.deepEqual((await call('bob', 'ListPins', { channelId })).pins[0].message.metadata, shipped);
  assert.deepEqual((await call('bob', 'ListInbox', {})).items[0].message.metadata, shipped);
  /** @param {string} query */
  const search = async (query) => (await call('bob', 'SearchMessages', { query, channelId })).hits;
  const hit = await until('the search index', async () => (await search('parcel'))[0]);
  assert.deepEqual(hit.message.metadata, shipped);
  assert.deepEqual(await search('shipped'), []);

  await edit({ erasesEarlier: true });
  assert.deepEqual(await historyOf(channelId), [shipped, undefined, undefined, undefined, shipped]);
  await send(channelId, { kind: 'DELETE', targetSequence, text: '' });
  assert.deepEqual(await historyOf(channelId), Array(6).fill(undefined));
});

test("it goes with a bot's buttons, and lasts to the end of a streamed answer", async () => {
  const channelId = await createRoom();
  await send(channelId, { buttons: [{ actionId: 'go', label: 'Go' }], metadata: ORDER }, 'helper');
  const sequence = await send(channelId, { isStreaming: true, metadata: ORDER }, 'helper');
  await call('helper', 'StopStream', { channelId, sequence, text: ' there' });
  const { messages } = await call('bob', 'ReadHistory', { channelId });
  assert.equal(messages[0].buttons[0].label, 'Go');
  assert.equal(messages[2].isStreamEnd, true);
  assert.deepEqual(await historyOf(channelId), [ORDER, ORDER, ORDER]);
});

test('it counts toward stored bytes, and what is invalid or over a limit is refused', async () => {
  const channelId = await createRoom();
  const targetSequence = await send(channelId, { metadata: { k: 'v'.repeat(4095) } });
  assert.ok(Number((await channelOf(channelId, 'ann')).storedBytes) > 4096);
  await send(channelId, { metadata: entries(32) });
  await assert.rejects(send(channelId, { metadata: entries(33) }), /at most 32 entries, with 4 KiB/);
  for (const [more, outcome] of /** @type {[object, string][]} */ ([
    [{ metadata: { k: 'ü'.repeat(2048) } }, TOO_LARGE],
    [{ metadata: { '': 'v' } }, INVALID],
    [{ metadata: { k: 1 } }, INVALID],
    [{ metadata: { k: 'a\0b' } }, INVALID],
    [{ metadata: ORDER, kind: 'REACTION', targetSequence }, INVALID],
    [{ metadata: ORDER, kind: 'DELETE', targetSequence }, INVALID],
  ]))
    assert.equal(await outcomeOf(send(channelId, more)), outcome, JSON.stringify(more).slice(0, 80));
  // protobuf-c would cut a string at its NUL.
  const messages = [{ channelId, metadata: { 'a\0b': 'v' } }];
  assert.equal(await outcomeOf(team.call(users.ann, 'SendMessages', { messages })), INVALID);
  assert.equal((await historyOf(channelId)).length, 2);
});

test('a channel is created with it, and a repeat returns the first', async () => {
  const request = { requestId: 'r', metadata: { ...ORDER, dropped: '' }, sharesReads: true };
  const { channel } = await call('ann', 'CreatePrivateChannel', request);
  assert.deepEqual([channel.metadata, channel.sharesReads], [ORDER, true]);
  const repeat = await call('ann', 'CreatePrivateChannel', { requestId: 'r', metadata: { other: 'x' } });
  assert.deepEqual(repeat.channel, channel);
  const plain = await channelOf(await createRoom(), 'ann');
  assert.deepEqual(['metadata' in plain, 'sharesReads' in plain], [false, false]);
  assert.equal(await outcomeOf(createRoom({ metadata: entries(33) })), TOO_LARGE);
});

test('SetChannelMetadata merges within the limits, for the owner and holders of access', async () => {
  const channelId = await createRoom({ metadata: { a: '1', c: '3' } });
  /** @param {string} who @param {Metadata} metadata */
  const set = async (who, metadata, id = channelId) =>
    (await call(who, 'SetChannelMetadata', { channelId: id, metadata })).channel.metadata;
  assert.deepEqual(await set('ann', { b: '2', c: '', d: '' }), { a: '1', b: '2' });
  assert.deepEqual(await set('shop', { a: 'new' }), { a: 'new', b: '2' });
  for (const who of ['bob', 'gia', 'max'])
    assert.equal(await outcomeOf(set(who, ORDER)), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcomeOf(set('root', ORDER)), 'NOT_FOUND CHANNEL_NOT_FOUND');
  assert.equal(await outcomeOf(set('root', ORDER, 'a')), 'FAILED_PRECONDITION NOT_PRIVATE');
  const direct = (await call('ann', 'OpenDirect', { userIds: ['bob'] })).channel.channelId;
  assert.equal(await outcomeOf(set('ann', ORDER, direct)), 'FAILED_PRECONDITION DIRECT_CHANNEL');

  assert.equal(await outcomeOf(set('ann', entries(31))), TOO_LARGE);
  assert.equal(await outcomeOf(set('ann', { k: 'v'.repeat(4095) })), TOO_LARGE);
  await call('ann', 'SetTopic', { channelId, topic: 'Order' });
  await call('ann', 'RemoveChannelMember', { channelId, userId: 'helper' });
  assert.deepEqual((await channelOf(channelId, 'bob')).metadata, { a: 'new', b: '2' });
  assert.equal(await set('ann', { a: '', b: '' }), undefined);
});

test("watchers are told of a change, and a guest never gets a channel's metadata", async (t) => {
  const channelId = await createRoom({ metadata: { state: 'open-secret' } });
  const [member, guest] = await Promise.all(
    ['bob', 'gia'].map((who) => openStream(team, 'connect', team.follower, users[who], 'WatchChannels')),
  );
  t.after(() => [member, guest].forEach((stream) => stream.close()));
  const stateSeen = () => member.list.get(channelId)?.channel.metadata?.state;
  await member.until('the first list', () => stateSeen() === 'open-secret');
  await call('ann', 'SetChannelMetadata', { channelId, metadata: { state: 'closed-secret' } });
  await member.until('the change', () => stateSeen() === 'closed-secret');

  const response = await call('gia', 'SetTopic', { channelId, topic: 'Thanks' });
  await guest.until('the topic', () => guest.list.get(channelId)?.channel.topic === 'Thanks');
  assert.doesNotMatch(JSON.stringify([response, guest.responses, await channelOf(channelId, 'gia')]), /secret/);
});
