// The filters in_thread and with_user_id, and the count of hits.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';

let team;
const call = (who, method, request) => team.call(team.users[who], method, request);
const say = async (who, channelId, text, more) =>
  (await call(who, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence;
const reply = (who, channelId, text, targetSequence) => say(who, channelId, text, { targetSequence, inThread: true });
const direct = async (who, ...userIds) => (await call(who, 'OpenDirect', { userIds })).channel.channelId;
const search = (request, who = 'ann') =>
  until('a complete response', async () => {
    const page = await call(who, 'SearchMessages', request);
    return !page.isPartial && page;
  });
const texts = async (...all) => (await search(...all)).hits.map(({ text }) => text).sort();

before(async () => {
  team = await Team.create({
    size: 1,
    auth: '    talker: {conversations: [create]}\n',
    extra: 'search: {enabled: true}',
  });
  await team.start();
  for (const id of ['ann', 'bob', 'cat']) await team.join(id, ['member', 'talker']);
  await say('bob', 'a', 'alone');
  await reply('cat', 'a', 'reply to bob', await say('bob', 'a', 'root of bob'));
  const root = await say('cat', 'a', 'root of cat');
  await reply('cat', 'a', 'reply of cat', root);
  await say('bob', 'a', '', { kind: 'DELETE', targetSequence: await reply('bob', 'a', 'deleted', root) });
  await reply('bob', 'a', 'reply of bob', await say('ann', 'a', 'root of ann'));
  await say('ann', await direct('ann', 'bob'), 'to bob');
  await say('cat', await direct('cat', 'ann', 'bob'), 'to both');
  await say('ann', await direct('ann', 'cat'), 'to cat');
  await say('bob', await direct('bob', 'cat'), 'secret');
});
after(() => team.destroy());

test('in_thread finds replies and their roots', async () => {
  assert.equal((await texts({ inThread: true })).length, 6);
  assert.deepEqual(await texts({ inThread: true, authorId: 'bob' }), ['reply of bob', 'root of bob']);
  assert.deepEqual(await texts({ inThread: true, query: 'alone OR ann' }), ['root of ann']);
});

test('with_user_id finds the caller’s direct channels and the threads of that person', async () => {
  const threads = ['reply of bob', 'reply to bob', 'root of ann', 'root of bob'];
  assert.deepEqual(await texts({ withUserId: 'bob' }), [...threads, 'to bob', 'to both']);
  assert.deepEqual(await texts({ withUserId: 'bob', inThread: true }), threads);
  assert.deepEqual(await texts({ withUserId: 'nobody' }), []);
  await assert.rejects(call('ann', 'SearchMessages', { withUserId: 'x'.repeat(257) }), /at most 256 bytes/);
  const token = saveSecret(team.cluster.dir, 'ann', team.users.ann.authorization.slice('Bearer '.length));
  const flags = ['-addr', team.cluster.nodes[0].grpc, '-token-file', token, '-o', 'json'];
  const { stdout } = await ctl([...flags, 'search', '-with-user', 'bob', '-in-thread']);
  assert.equal(JSON.parse(stdout).hits.length, threads.length);
});

test('count has only what the caller may read, from this page on, up to 501', async () => {
  const count = async (request, who) => (await search({ withCount: true, limit: 2, ...request }, who)).count;
  assert.deepEqual([await count({ query: 'secret' }), await count({ query: 'secret' }, 'cat')], [0, 1]);
  assert.ok(!('count' in (await search({ query: 'secret' }))));
  const messages = Array.from({ length: 510 }, (_, i) => ({ channelId: 'a', payload: base64(`many n${i % 2}`) }));
  await team.call(team.root, 'SendMessages', { messages });
  assert.deepEqual([await count({ query: 'many' }), await count({ query: 'many', limit: 1000 })], [501, 501]);
  const request = { query: 'many', excluded: 'n1', limit: 100 };
  const [{ count: all, ...counted }, plain] = [await search({ ...request, withCount: true }), await search(request)];
  assert.deepEqual([all, counted], [255, plain]);
  assert.equal(await count({ ...request, pageToken: plain.nextPageToken }), 155);
});

test('with_user_id finds old threads behind more messages than a search may read', async () => {
  const root = await say('bob', 'a', 'deleted root');
  await reply('cat', 'a', 'reply to a deleted root', root);
  await say('bob', 'a', '', { kind: 'DELETE', targetSequence: root });
  const firstReply = await reply('bob', 'a', 'early reply', await say('cat', 'a', 'early root'));
  const afterUnixMs = (await search({ query: 'early reply' })).hits[0].message.timestampUnixMs;
  await until('a later time', () => Date.now() > Number(afterUnixMs));
  await reply('cat', 'a', 'late reply', firstReply);
  const requests = [{}, { channelId: 'a' }, { inThread: true }, { query: 'reply' }, { afterUnixMs }];
  const findAll = async () => {
    const found = [];
    for (const request of requests) found.push(await texts({ withUserId: 'bob', ...request }));
    return found;
  };
  const expected = await findAll();
  assert.ok(!expected[0].includes('reply to a deleted root'));
  assert.deepEqual(expected.at(-1), ['late reply']);

  const messages = Array.from({ length: 1000 }, () => ({ channelId: 'a', payload: base64('no reply') }));
  for (let i = 0; i < 21; i++) await team.call(team.root, 'SendMessages', { messages });
  assert.deepEqual(await findAll(), expected);
  assert.deepEqual(await texts({ withUserId: 'nobody' }), []);
  const first = await search({ withUserId: 'bob', withCount: true, limit: 2 });
  assert.equal(first.count, expected[0].length);
  const rest = await texts({ withUserId: 'bob', pageToken: first.nextPageToken });
  assert.deepEqual([...first.hits.map(({ text }) => text), ...rest].sort(), expected[0]);
});
