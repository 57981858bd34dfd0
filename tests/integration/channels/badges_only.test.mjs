// WatchChannels with badgesOnly is silent about what changes nothing in a sidebar.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { base64, openStream } from '../lib/conversations.mjs';

test('badgesOnly leaves out reactions, unfollowed threads and joins, and nothing else', async (t) => {
  const team = await (
    await Team.create({ size: 1, auth: '    host: {channels: {"*": [read, send]}, conversations: [create]}' })
  ).start();
  t.after(() => team.destroy());
  const [node] = team.cluster.nodes;
  const [ann, bob, cy] = [await team.join('ann', ['host']), await team.join('bob'), await team.join('cy')];
  const create = async (memberIds) => (await team.call(ann, 'CreatePrivateChannel', { memberIds })).channel.channelId;
  const say = async (channelId, text, more) =>
    (await team.call(ann, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence;
  const [plans, clock] = [await create(['bob']), await create(['bob'])];
  const direct = (await team.call(ann, 'OpenDirect', { userIds: ['bob'] })).channel.channelId;
  await team.call(bob, 'JoinChannel', { channelId: 'a' });
  const roots = new Map();
  for (const channelId of ['a', plans, direct]) roots.set(channelId, await say(channelId, 'hello'));

  const watch = async (request) => {
    const stream = await openStream(team, 'grpc', node, bob, 'WatchChannels', request);
    t.after(() => stream.close());
    await stream.until('the list', () => stream.responses.some(({ isComplete }) => isComplete));
    return stream;
  };
  const quiet = [await watch({ joinedOnly: true, badgesOnly: true }), await watch({ badgesOnly: true })];
  const full = [await watch({ joinedOnly: true })];
  const lastIn = (stream, channelId) => stream.list.get(channelId)?.channel.lastSequence;
  const allHave = (streams, channelId, sequence) =>
    Promise.all(
      streams.map((stream) => stream.until(`message ${sequence}`, () => lastIn(stream, channelId) === sequence)),
    );
  const tick = async () => allHave(quiet, clock, await say(clock, 'tick'));
  await tick();
  const before = quiet.map(({ responses }) => responses.length);

  for (const request of [null, {}]) {
    if (request) full.push(await watch(request));
    for (const channelId of ['a', plans]) {
      const targetSequence = roots.get(channelId);
      const reaction = await say(channelId, '+1', { kind: 'REACTION', targetSequence });
      await allHave(full, channelId, reaction);
      await say(channelId, '', { kind: 'DELETE', targetSequence: reaction });
      await allHave(full, channelId, await say(channelId, 'a reply', { targetSequence, inThread: true }));
    }
  }
  await team.call(cy, 'JoinChannel', { channelId: 'a' });
  await full[0].until('the join', () => Number(full[0].list.get('a').channel.joinedCount) === 2);
  await tick();
  for (const [i, { responses }] of quiet.entries()) {
    const changed = responses
      .slice(before[i])
      .flatMap(({ changes = [] }) => changes.map(({ channel }) => channel.channelId));
    assert.deepEqual([...new Set(changed)], [clock]);
  }

  for (const channelId of ['a', plans]) {
    const targetSequence = roots.get(channelId);
    const messages = [
      { payload: base64('+1'), kind: 'REACTION', targetSequence },
      { payload: base64('news') },
      { payload: base64('+2'), kind: 'REACTION', targetSequence },
    ].map((message) => ({ channelId, ...message }));
    await team.call(ann, 'SendMessages', { messages });
    for (const stream of quiet)
      await stream.until('the badge', () => Number(stream.list.get(channelId).unread.unread) === 2);
    await say(channelId, '', { kind: 'DELETE', targetSequence });
    for (const stream of quiet)
      await stream.until('a smaller badge', () => Number(stream.list.get(channelId).unread.unread) === 1);
  }

  const inbox = () => quiet[0].responses.at(-1).inboxUnread ?? 0;
  await team.call(bob, 'SetChannelSettings', { channelId: direct, isHidden: true });
  await quiet[0].until('the hiding', () => !quiet[0].list.has(direct));
  const count = inbox();
  await say(direct, 'a reply', { targetSequence: roots.get(direct), inThread: true });
  await quiet[0].until('the direct channel and its reply', () => quiet[0].list.has(direct) && inbox() === count + 1);
});
