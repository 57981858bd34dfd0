// WatchChannels on every protocol, and what private channels have to do with accounts.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { Conversations, base64, openStream } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const idsOf = (stream) => [...stream.list.keys()].sort();
const has = (stream, id, fits = () => true) =>
  stream.until(`${id} to change`, () => stream.list.has(id) && fits(stream.list.get(id)));
const lacks = (stream, id) => stream.until(`${id} to be gone`, () => !stream.list.has(id));

// The tests use subjects and prefixes of their own, and mostly wait for the next response.
describe('WatchChannels', { concurrency: true }, () => {
  let team;
  let node;

  const operate = (method, request) => team.call(team.operator, method, request);

  async function watch(t, protocol, headers, request) {
    const stream = await openStream(team, protocol, node, headers, 'WatchChannels', request);
    t.after(() => stream.close());
    await stream.complete();
    return stream;
  }

  before(async () => {
    team = await (await Conversations.create()).start();
    [node] = team.cluster.followersOf(team.cluster.knownLeader);
  });
  after(() => team?.destroy());

  for (const protocol of ['grpc', 'connect', 'ws']) {
    test(`over ${protocol}, follows a member through the life of its channels, and tells an outsider nothing`, async (t) => {
      const [who, other] = [`bob-${protocol}`, `eve-${protocol}`];
      const stream = await watch(t, protocol, team.as(who));
      const outsider = await watch(t, protocol, team.as(other, 'almighty'), { prefix: 'pv' });
      assert.deepEqual(
        stream.responses.map(({ changes, isComplete }) => [changes, isComplete]),
        [[[], true]],
      );

      const [first, second] = [
        await team.open('ann', [who], { name: 'First' }),
        await team.open('ann', [], { history: 'SINCE_JOIN' }),
      ];
      await has(stream, first, ({ channel }) => channel.name === 'First' && channel.memberCount === 2);
      await team.say('ann', first, `hello @${who}`);
      await team.say('ann', second, 'too early');
      await team.by('ann', 'AddChannelMembers', { channelId: second, userIds: [who] });
      await has(stream, first, ({ unread }) => unread.unread === '1' && unread.mentions === '1');
      await has(stream, second, ({ channel, unread }) => channel.firstSequence === '2' && unread.unread === '0');
      await team.by(who, 'MarkRead', { channelId: first, sequence: 1 });
      await team.by('ann', 'SetTopic', { channelId: second, topic: 'News' });
      await has(stream, first, ({ unread }) => unread.unread === '0' && unread.readSequence === '1');
      await has(stream, second, ({ channel }) => channel.topic === 'News');

      await team.by('ann', 'RemoveChannelMember', { channelId: first, userId: who });
      await team.by('ann', 'DeleteChannel', { channelId: second });
      await lacks(stream, first);
      await lacks(stream, second);
      for (const { channel, unread } of stream.changes.filter(({ isGone }) => isGone)) {
        assert.deepEqual(
          [channel.name, channel.topic, channel.lastSequence, channel.memberCount, unread ?? null],
          ['', '', '0', 0, null],
        );
      }

      const seen = stream.changes.length;
      await team.say('ann', first, 'after the removal');
      await team.by('ann', 'DeleteChannel', { channelId: first });
      const last = await team.open('ann', [who, other]);
      await Promise.all([has(stream, last), has(outsider, last)]);
      for (const changes of [stream.changes.slice(seen), outsider.changes]) {
        assert.deepEqual([...new Set(changes.map(({ channel }) => channel.channelId))], [last]);
      }
      assert.equal(stream.responses.filter(({ isComplete }) => isComplete).length, 1);
    });
  }

  test("reports all of one owner's channels, even if they have more members than a sweep visits", async (t) => {
    const members = Array.from({ length: 1000 }, (_, i) => `many-${i}`);
    const ids = [];
    for (let i = 0; i < 12; i += 1) ids.push(await team.open('mallory', members));
    const stream = await watch(t, 'connect', team.as(members[0]));
    for (const count of ['1', '2']) {
      await team.by('mallory', 'SendMessages', {
        messages: ids.map((channelId) => ({ channelId, payload: base64('hello') })),
      });
      for (const id of ids) await has(stream, id, ({ unread }) => unread.unread === count);
    }
  });

  test('begins with the rows of ListChannels and ListUnread, and keeps to its prefix', async (t) => {
    const headers = team.as('pia', 'reader');
    for (const channelId of ['in-1', 'in-2', 'out-1']) await operate('CreateChannel', { channelId });
    await operate('SendMessage', { channelId: 'in-2' });
    await team.open('ann', ['pia']);
    const stream = await watch(t, 'grpc', headers, { prefix: 'in-' });
    const { channels } = await team.call(headers, 'ListChannels', { prefix: 'in-' });
    const { rows } = await team.call(headers, 'ListUnread', { afterChannelId: 'in-', limit: 2 });
    assert.deepEqual(
      stream.responses[0].changes,
      channels.map((channel, i) => ({ channel, unread: rows[i], isGone: false })),
    );
    await team.open('ann', ['pia']);
    await operate('DeleteChannel', { channelId: 'out-1' });
    await operate('DeleteChannel', { channelId: 'in-1' });
    await operate('CreateChannel', { channelId: 'in-3' });
    await has(stream, 'in-3');
    await lacks(stream, 'in-1');
    assert.deepEqual([...new Set(stream.changes.map(({ channel }) => channel.channelId))], ['in-1', 'in-2', 'in-3']);
  });

  test('merges changes into at most four responses a second', async (t) => {
    const channelId = await team.open('ann', ['max']);
    const began = performance.now();
    const stream = await watch(t, 'ws', team.as('max'));
    let sequence;
    while (stream.responses.length < 4) ({ sequence } = await team.say('ann', channelId, 'more'));
    await has(stream, channelId, ({ unread }) => unread.unread === sequence);
    assert.ok(
      stream.responses.length <= 2 + (4 * (performance.now() - began)) / 1000,
      `${stream.responses.length} responses`,
    );
    assert.ok(stream.responses.every(({ changes }) => changes.length === 1));
  });

  test('follows another reader for a holder of access', async (t) => {
    const stream = await watch(t, 'connect', team.as('backend', 'backend'), { readerId: 'rita' });
    await team.open('ann', ['someone']);
    const channelId = await team.open('ann', ['rita']);
    await team.say('ann', channelId, 'hi');
    await has(stream, channelId, ({ unread }) => unread.unread === '1');
    assert.deepEqual(idsOf(stream), [channelId]);
  });

  test('ends with Unsubscribe on the WebSocket', async (t) => {
    const stream = await watch(t, 'ws', team.as('uma'));
    assert.deepEqual(Object.keys(stream.result), ['subscription']);
    const kept = await callOn(stream.ws, 'WatchChannels', {});
    await callOn(stream.ws, 'Unsubscribe', stream.result);
    assert.equal(await outcomeOf(callOn(stream.ws, 'Unsubscribe', stream.result)), 'NOT_FOUND SUBSCRIPTION_NOT_FOUND');
    await has(stream, await team.open('uma'));
    assert.deepEqual(
      [...new Set(stream.responses.slice(1).map(({ subscription }) => subscription))],
      [kept.subscription],
    );
  });

  test('brings a client that has stalled up to date, and serves others meanwhile', async (t) => {
    const text = 'x'.repeat(1000);
    const ids = [];
    const unlimited = bearer(team.issuer.token('stan', ['starter', 'manager'])); // in unopened channels
    const request = { memberIds: ['sue'], name: text, topic: text };
    const open = async () => (await team.call(unlimited, 'CreatePrivateChannel', request)).channel.channelId;
    for (let i = 0; i < 4; i += 1) ids.push(...(await Promise.all(Array.from({ length: 50 }, open))));
    const [stalled, reading] = [await watch(t, 'grpc', team.as('stan')), await watch(t, 'ws', team.as('sue'))];
    const listing = stalled.responses.slice(0, stalled.responses.findIndex(({ isComplete }) => isComplete) + 1);
    assert.ok(listing.length > 1);
    assert.deepEqual(
      listing.flatMap(({ changes }) => changes.map(({ channel }) => channel.channelId)),
      ids.sort(),
    );
    stalled.call.pause();
    const seen = stalled.changes.length;
    const ROUNDS = 10;
    for (let round = 1; round <= ROUNDS; round += 1) {
      await team.by('sue', 'SendMessages', { messages: ids.map((channelId) => ({ channelId, payload: base64('x') })) });
      await has(reading, ids.at(-1), ({ channel }) => channel.lastSequence === `${round}`);
    }
    await team.by('stan', 'DeleteChannel', { channelId: ids.pop() });
    stalled.call.resume();
    await stalled.until(
      'the current state',
      () =>
        stalled.list.size === ids.length &&
        [...stalled.list.values()].every(({ unread }) => unread.unread === `${ROUNDS}`),
    );
    assert.ok(stalled.changes.length - seen < ROUNDS * ids.length, 'it has skipped some states');
  });
});

describe('private channels with accounts', () => {
  let ann;

  const { team } = sharedTeam(
    { size: 1, auth: '    starter: {conversations: [create]}\n    backend: {conversations: [access]}\n' },
    async () => {
      ann = await team.join('ann', ['starter']);
    },
  );

  async function open(t, headers, method, request) {
    const stream = await openStream(team, 'ws', team.cluster.knownLeader, headers, method, request);
    t.after(() => stream.close());
    return stream;
  }

  test('take only accounts as members, and add all or none', async () => {
    await team.join('bob');
    const { channelId } = (await team.call(ann, 'CreatePrivateChannel')).channel;
    const ids = ['bob', 'ghost'];
    for (const method of ['CreatePrivateChannel', 'OpenDirect', 'AddChannelMembers']) {
      assert.equal(
        await outcomeOf(team.call(ann, method, { channelId, memberIds: ids, userIds: ids })),
        'NOT_FOUND USER_NOT_FOUND',
      );
    }
    assert.deepEqual(
      (await team.call(ann, 'ListChannels')).channels.map(({ memberCount }) => memberCount),
      [1],
    );
  });

  test('a change of roles shows in the list and ends what access allowed, but not a membership', async (t) => {
    const cy = await team.join('cy', ['reader', 'backend']);
    const [own, foreign] = await Promise.all(
      [['cy'], []].map(
        async (memberIds) => (await team.call(ann, 'CreatePrivateChannel', { memberIds })).channel.channelId,
      ),
    );
    const watcher = await open(t, cy, 'WatchChannels');
    const [ofOwn, ofForeign] = await Promise.all(
      [own, foreign].map((channelId) => open(t, cy, 'Subscribe', { channelId })),
    );
    await Promise.all(['a', own, foreign].map((id) => has(watcher, id)));

    await team.call(team.root, 'SetRoles', { userId: 'cy', roles: [] });
    await watcher.until('only its own channel to be left', () => idsOf(watcher).join() === own);
    assert.match(await ofForeign.ended(), /^(NOT_FOUND|PERMISSION_DENIED) /);
    await team.call(cy, 'SendMessage', { channelId: own });
    await ofOwn.until('the message', () => ofOwn.messages.length === 1);

    await team.call(team.root, 'SetRoles', { userId: 'cy', roles: ['reader'] });
    await has(watcher, 'a');
    await team.call(team.root, 'SetDisabled', { userId: 'cy', isDisabled: true });
    assert.equal((await watcher.ws.closed).code, 4401);
    await until('the member to be disconnected', () => ofOwn.ws.socket.readyState === ofOwn.ws.socket.CLOSED);
  });
});
