// One member's large requests and unread counts beside everybody else. The queues have their unit tests in
// tests/unit/dispatch/turns_test.c.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { callOn } from '../lib/accounts.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { grpc } from '../lib/messenger.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const FLOOD = 12;
// Members that nobody reads, and that take long to parse.
const PADDING = Object.fromEntries(Array.from({ length: 40_000 }, (_, i) => [`k${i.toString(36)}`, 0]));
const ROLES = '    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create]}\n';

let eve;
let ann;

const { team } = sharedTeam(
  {
    size: 1,
    auth: ROLES,
    extra: 'http: {threads: 1}\nwebhooks: {posts_per_second: 1, burst: 20}',
  },
  async () => {
    eve = await team.join('eve', ['keeper']);
    ann = await team.join('ann');
  },
);

const post = (path, body, headers = {}) => exchange(team.node, path, { method: 'POST', headers, body });
const postCall = (path, body, headers) => post(path, body, { 'content-type': 'application/json', ...headers });
const texts = async (channelId) => (await team.call(ann, 'ReadHistory', { channelId })).messages.map(textOf);

async function openSocket({ authorization }) {
  const ws = await WsClient.open(team.node.http);
  await callOn(ws, 'Authenticate', { token: authorization.replace('Bearer ', '') });
  return ws;
}

// Once the first request of the flood has its response, `other` must get its own before the last.
async function expectServedMeanwhile(flood, other) {
  let left = flood.length;
  const results = flood.map((request) =>
    request.finally(() => {
      left -= 1;
    }),
  );
  await Promise.race(results);
  await other();
  const leftThen = left;
  const all = await Promise.all(results);
  assert.ok(leftThen > 0, 'the flood was served first');
  return all;
}

const many = (make) => Array.from({ length: FLOOD }, (_, i) => make(i));
const listChannels = (via) => () => team[via](team.node, ann, 'ListChannels');

test('a channel full of names is counted for everybody, however many ask', async () => {
  await team.call(eve, 'CreateChannel', { channelId: 'names' });
  const messages = Array(500).fill({ channelId: 'names', payload: base64(`@ann ${'@a '.repeat(63)}`) });
  for (let i = 0; i < 23; i += 1) await team.call(eve, 'SendMessages', { messages });
  const count = async (who) => {
    const { rows } = await team.grpc(team.node, who, 'ListUnread', { afterChannelId: 'm', limit: 1 });
    return rows.map((row) => `${row.unread} ${row.mentions ?? 0}`).join();
  };
  const counts = await Promise.all([...Array(40).fill(eve), ann, team.root].map(count));
  assert.deepEqual(counts.slice(39), ['0 0', '11500 11500', '11500 0']);
});

test('large posts to a hook are stored while others are served, until they are over its rate', async () => {
  await team.call(eve, 'CreateChannel', { channelId: 'posts' });
  const { path } = await team.call(eve, 'CreateIncomingHook', { channelId: 'posts', name: 'ci' });
  const body = JSON.stringify({ text: 'large', ...PADDING });
  const responses = await expectServedMeanwhile(
    many(() => post(path, body)),
    listChannels('connect'),
  );
  assert.deepEqual(
    responses.map(({ status }) => status),
    many(() => 200),
  );
  assert.deepEqual(
    await texts('posts'),
    many(() => 'large'),
  );
  // An empty body is a 400 once it is parsed, and uses up nothing.
  let status;
  for (let i = 0; i < 20 && status !== 429; i += 1) {
    await Promise.all(many(() => post(path, 'small')));
    ({ status } = await post(path, ''));
  }
  assert.equal(status, 429);
});

test('large posts to a paused hook are refused as paused', async () => {
  const gone = await team.join('gone', ['keeper']);
  const { path } = await team.call(gone, 'CreateIncomingHook', { channelId: 'a', name: 'ci' });
  await team.call(team.root, 'SetDisabled', { userId: 'gone', isDisabled: true });
  const responses = await Promise.all(many(() => post(path, JSON.stringify({ text: 'large', ...PADDING }))));
  assert.deepEqual(
    responses.map(({ status, json }) => `${status} ${json.details[0].debug.reason}`),
    many(() => '403 HOOK_PAUSED'),
  );
});

test('large Connect requests take turns with others', async () => {
  const body = JSON.stringify({ channelId: 'a', text: 'large', ...PADDING });
  const flood = many(() => postCall('/raftogram.v1.Messenger/SendMessage', body, eve));
  const responses = await expectServedMeanwhile(flood, listChannels('connect'));
  assert.deepEqual(
    responses.map(({ status }) => status),
    many(() => 200),
  );
});

test('so do compressed requests without a credential', async () => {
  const body = gzipSync(JSON.stringify({ list: Array(20_000).fill({ a: {} }) }));
  const flood = Array.from({ length: 3 * FLOOD }, () =>
    postCall('/raftogram.v1.Accounts/Login', body, { 'content-encoding': 'gzip' }),
  );
  await expectServedMeanwhile(flood, listChannels('connect'));
  const health = await postCall('/grpc.health.v1.Health/Check', gzipSync(`{${' '.repeat(100_000)}}`), {
    'content-encoding': 'gzip',
  });
  assert.match(health.json.message, /too large for a health check/);
});

test('large gRPC requests in JSON take turns with others', async (t) => {
  const client = new grpc.Client(team.node.grpc, grpc.credentials.createInsecure());
  t.after(() => client.close());
  const metadata = new grpc.Metadata();
  metadata.set('authorization', eve.authorization);
  const body = Buffer.from(JSON.stringify({ messages: [{ channelId: 'a', payload: base64('large') }], ...PADDING }));
  const send = () =>
    new Promise((done, fail) => {
      client.makeUnaryRequest(
        '/raftogram.v1.Messenger/SendMessages',
        (bytes) => bytes,
        (bytes) => JSON.parse(bytes),
        body,
        metadata,
        (error, response) => (error ? fail(error) : done(response)),
      );
    });
  await expectServedMeanwhile(many(send), listChannels('grpc'));
});

test('large WebSocket messages take turns with others', async (t) => {
  const sockets = await Promise.all(many(() => openSocket(eve)));
  t.after(() => sockets.forEach((ws) => ws.socket.terminate()));
  const flood = sockets.map((ws) => callOn(ws, 'SendMessage', { channelId: 'a', text: 'large', ...PADDING }));
  await expectServedMeanwhile(flood, listChannels('ws'));
});

test('what follows a large WebSocket message waits for it, also the close', async () => {
  await team.call(eve, 'CreateChannel', { channelId: 'order' });
  const ws = await openSocket(eve);
  for (const [text, more] of [
    ['1', PADDING],
    ['2', {}],
    ['3', PADDING],
    ['4', {}],
  ]) {
    ws.send(ws.request('SendMessage', { channelId: 'order', text, ...more }).text);
  }
  ws.socket.close();
  await ws.closed;
  await team.call(eve, 'SendMessage', { channelId: 'order', payload: base64('5') });
  assert.deepEqual(await texts('order'), ['1', '2', '3', '4', '5']);
});
