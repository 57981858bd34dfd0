// Presence, signals and read receipts are the same on every protocol and node, and reach only a channel's members.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createFileRegistry, fromBinary, toJson } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { createClient } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-node';
import { bearer } from '../lib/accounts.mjs';
import { BUILD, until } from '../lib/cluster.mjs';
import { APPLICATION_ROLES } from '../lib/end_users.mjs';
import { EventReader } from '../lib/events.mjs';
import { exchange } from '../lib/http.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const descriptors = readFileSync(join(BUILD, 'proto/gen/descriptors.bin'));
const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, descriptors));
/** @type {any} */
const MESSENGER = registry.getService('raftogram.v1.Messenger');
/** @type {any} */
const CHUNK = registry.getMessage('raftogram.v1.SubscribeChunk');

/** @type {(() => unknown)[]} */
const closers = [];
after(() => closers.forEach((close) => close()));

/** @type {any} */
const { team, users, call, say } = sharedTeam({ auth: APPLICATION_ROLES }, async () => {
  await Promise.all(['ann', 'bob', 'cat'].map((name) => team.addBot(name, ['agent'])));
  users.backend = bearer(team.issuer.token('backend', ['backend']));
});

/** What a subscription has received, as SubscribeChunks in JSON. */
class Received {
  /** @type {any[]} */
  chunks = [];
  /** @type {string | undefined} */
  error;

  /** @param {string} field @returns {any[]} */
  all(field) {
    return this.chunks.flatMap((chunk) => chunk[field] ?? []);
  }

  get joined() {
    return this.all('presence').flatMap(({ joined }) => joined ?? []);
  }

  get marks() {
    return this.all('reads').map(({ userId, sequence }) => `${userId}@${sequence}`);
  }

  /** @param {string} mark */
  marked(mark) {
    return until(`the mark ${mark}`, () => this.marks.includes(mark));
  }

  /** @param {string} name @param {any} params of a notification or an event */
  take(name, { subscription, channelId, ...fields }) {
    const wrapped = { presence: { presence: fields }, signal: { signals: [fields] }, message: { messages: [fields] } };
    this.chunks.push(/** @type {any} */ (wrapped)[name] ?? fields);
  }
}

/** @typedef {(node: any, who: string, request: any, received: Received) => any} Opener */

/** @param {boolean} useBinaryFormat @returns {Opener} */
const connect = (useBinaryFormat) => (node, who, request, received) => {
  const transport = createConnectTransport({ baseUrl: `http://${node.http}`, httpVersion: '1.1', useBinaryFormat });
  const stop = new AbortController();
  closers.push(() => stop.abort());
  /** @type {any} */
  const client = createClient(MESSENGER, transport);
  const read = async () => {
    for await (const chunk of client.subscribe(request, { headers: users[who], signal: stop.signal }))
      received.chunks.push(toJson(CHUNK, chunk));
  };
  read().catch((error) => (received.error = error.message));
};

/** @type {Record<string, Opener>} */
const PROTOCOLS = {
  async ws(node, who, request, received) {
    const ws = await WsClient.open(node.http);
    closers.push(() => ws.socket.terminate());
    await ws.call('Authenticate', { token: users[who].authorization.replace('Bearer ', '') });
    ws.socket.on('message', (/** @type {Buffer} */ text) => {
      const { method, params } = JSON.parse(text.toString());
      if (method === 'ended') received.error = params.message;
      else if (params?.subscription) received.take(method, params);
    });
    await ws.call('Subscribe', request).catch((error) => (received.error = error.message));
  },
  grpc(node, who, request, received) {
    const stream = team.client(node).openStream(request, { metadata: users[who] });
    closers.push(() => stream.cancel());
    stream.on('data', (/** @type {any} */ { signals, ...chunk }) => {
      const inJson = (/** @type {any} */ signal) => ({ ...signal, data: signal.data.toString('base64') });
      received.chunks.push({ ...chunk, signals: signals.map(inJson) });
    });
    stream.on('error', (/** @type {Error} */ error) => (received.error = error.message));
    return stream;
  },
  connectProto: connect(true),
  connectJson: connect(false),
  events(node, who, { channelId, ...rest }, received) {
    const each = (/** @type {any} */ { event, data }) =>
      event === 'ended' ? (received.error = data.message) : received.take(event, data);
    const reader = new EventReader(
      node,
      { channel: channelId, ...rest },
      /** @type {any} */ ({ headers: users[who], each }),
    );
    closers.push(() => reader.close());
    return reader;
  },
};

/** @param {string} protocol @param {string} who @param {string} channelId @param {object} [fields] */
async function watch(protocol, who, channelId, fields = {}, node = team.follower) {
  const received = new Received();
  const source = await PROTOCOLS[protocol](node, who, { channelId, presence: true, ...fields }, received);
  await until(`${protocol} to open`, () => received.chunks.length > 0 || received.error);
  return Object.assign(received, { source, protocol });
}

/** Subscribes once with each protocol, across all nodes. @param {string} who @param {string} channelId @param {object} [fields] */
const watchAll = (who, channelId, fields) =>
  Promise.all(Object.keys(PROTOCOLS).map((name, i) => watch(name, who, channelId, fields, team.cluster.nodes[i % 3])));

/** A channel of ann, bob and cat. Its last three messages are `first` and the two after it. */
async function room(sharesReads = true) {
  const { channel } = await call('ann', 'CreatePrivateChannel', { memberIds: ['bob', 'cat'], sharesReads });
  const first = Number((await say('ann', channel.channelId, 'one')).sequence);
  for (const text of ['two', 'three']) await say('ann', channel.channelId, text);
  return { channelId: channel.channelId, first };
}

/** @param {string} who @param {string} channelId @param {number} sequence @param {object} [more] */
const mark = (who, channelId, sequence, more) => call(who, 'MarkRead', { channelId, sequence, ...more });

/** @param {string} channelId */
async function listMarks(channelId) {
  const { members } = await team.connect(team.follower, users.bob, 'ListChannelMembers', { channelId });
  return members.map((/** @type {any} */ { readSequence }) => readSequence);
}

test('every protocol gets presence, signals, the marks so far and those that move', async () => {
  const { channelId, first } = await room();
  await mark('cat', channelId, first);
  const all = await watchAll('ann', channelId);
  await Promise.all(all.map((each) => each.marked(`cat@${first}`)));
  await watch('grpc', 'bob', channelId);
  // A signal is lost unless its node reaches the others, which bob's presence proves.
  for (const each of all) await until(`bob on ${each.protocol}`, () => each.joined.includes('bob'));
  await team.grpc(team.follower, users.bob, 'SendSignal', { channelId, kind: 'typing', data: 'AP8=' });
  await team.grpc(team.follower, users.bob, 'MarkRead', { channelId, sequence: first + 2 });
  for (const each of all) {
    await each.marked(`bob@${first + 2}`);
    await until(`the signal on ${each.protocol}`, () => each.all('signals').length > 0);
    assert.deepEqual(each.marks, [`cat@${first}`, `bob@${first + 2}`], each.protocol);
    assert.deepEqual(each.all('signals'), [{ userId: 'bob', kind: 'typing', data: 'AP8=' }], each.protocol);
    assert.equal(each.all('presence').at(-1).count, 2, each.protocol);
    assert.equal(each.all('messages').length, first + 2, each.protocol);
  }
  assert.match(all.at(-1)?.source.lastEventId, new RegExp(`;${channelId}=${first + 2}$`));
  assert.deepEqual(await listMarks(channelId), ['0', `${first + 2}`, `${first}`]);
});

test('a mark that goes back, is of a thread or is of no member is not shown, and nor is that watcher', async () => {
  const { channelId, first } = await room();
  const reply = await say('ann', channelId, 'reply', { targetSequence: first, inThread: true });
  const backend = await watch('grpc', 'backend', channelId);
  const ann = await watch('ws', 'ann', channelId);
  await mark('bob', channelId, first + 1);
  await ann.marked(`bob@${first + 1}`);
  await mark('bob', channelId, first);
  await mark('bob', channelId, reply.sequence, { rootSequence: first });
  await mark('backend', channelId, first + 2);
  await mark('cat', channelId, first);
  await Promise.all([ann.marked(`cat@${first}`), backend.marked(`cat@${first}`)]);
  assert.deepEqual(ann.marks, [`bob@${first + 1}`, `cat@${first}`]);
  assert.deepEqual(await team.connect(team.follower, users.ann, 'GetPresence', { channelId }), {
    userIds: ['ann'],
    count: 1,
  });
});

test('marks stay private without sharesReads, and a subscription without presence gets only messages', async () => {
  const [quiet, shared] = [await room(false), await room()];
  const plain = await watchAll('ann', shared.channelId, { presence: false, userId: 'bob' });
  const all = await watchAll('ann', quiet.channelId);
  const witnesses = await watchAll('cat', shared.channelId);
  for (const { channelId, first } of [quiet, shared]) await mark('bob', channelId, first);
  await Promise.all(witnesses.map((each) => each.marked(`bob@${shared.first}`)));
  for (const { channelId } of [quiet, shared]) await say('ann', channelId, 'last');
  for (const each of [...all, ...plain]) {
    await until('the last message', () => each.all('messages').length === shared.first + 3);
    assert.deepEqual(each.marks, [], each.protocol);
  }
  for (const each of plain) assert.deepEqual(each.all('presence'), [], each.protocol);
  assert.deepEqual(await listMarks(quiet.channelId), [undefined, undefined, undefined]);
});

test('a removed member gets nothing more, and their mark is no longer shown', async () => {
  const { channelId, first } = await room();
  const ann = await watch('ws', 'ann', channelId);
  const all = await watchAll('cat', channelId);
  await mark('cat', channelId, first);
  await Promise.all(all.map((each) => each.marked(`cat@${first}`)));
  await until('cat to come', () => ann.joined.includes('cat'));
  await call('ann', 'RemoveChannelMember', { channelId, userId: 'cat' });
  await mark('bob', channelId, first + 1);
  await ann.marked(`bob@${first + 1}`);
  for (const each of all) {
    assert.match(await until('the end', () => each.error), /no longer a member/, each.protocol);
    assert.deepEqual(each.marks, [`cat@${first}`], each.protocol);
  }
  const late = await watch('grpc', 'bob', channelId);
  await late.marked(`bob@${first + 1}`);
  assert.equal(late.marks.length, 1);
  await until('cat to leave', () => ann.all('presence').some(({ left }) => left.includes('cat')));
});

test("no protocol accepts another person's name, or one that is too long", async () => {
  const { channelId } = await room();
  for (const where of ['a', channelId]) {
    for (const each of await watchAll('ann', where, { userId: 'bob' }))
      assert.match(each.error ?? '', /send_as|naming someone else/, each.protocol);
  }
  const userId = 'x'.repeat(257);
  for (const protocol of ['ws', 'grpc', 'connectJson'])
    assert.match((await watch(protocol, 'ann', 'a', { userId })).error ?? '', /256 bytes/, protocol);
  for (const query of ['presence=yes', `presence=true&userId=${userId}`, 'presence=true&userId=a%00b']) {
    const { status } = await exchange(team.follower, `/v1/events?channel=a&${query}`, { headers: users.ann });
    assert.equal(status, 400, query);
  }
});

test('a stalled gRPC subscriber loses no message, and gets only the newest mark', async () => {
  const { channelId, first } = await room();
  const [slow, quick] = [await watch('grpc', 'ann', channelId), await watch('ws', 'cat', channelId)];
  slow.source.pause();
  const count = 30;
  for (let i = 0; i < count; i++) await say('bob', channelId, 'x'.repeat(50000));
  const data = Buffer.alloc(1024).toString('base64');
  // A node refuses signals while too many wait for the other nodes, so each one has to reach another node first.
  const remote = await watch(
    'ws',
    'cat',
    channelId,
    {},
    team.cluster.nodes.find((/** @type {any} */ node) => node !== team.follower),
  );
  for (let sent = 1; sent <= 20; sent++) {
    await team.grpc(team.follower, users.bob, 'SendSignal', { channelId, data });
    await until('the signal', () => remote.all('signals').length === sent);
  }
  for (let sequence = first; sequence <= first + 5; sequence++) {
    await mark('bob', channelId, sequence);
    await quick.marked(`bob@${sequence}`);
  }
  slow.source.resume();
  await slow.marked(`bob@${first + 5}`);
  assert.deepEqual(slow.marks, [`bob@${first + 5}`]);
  const last = first + 2 + count;
  await until(
    'all messages and signals',
    () => slow.all('messages').length >= last && slow.all('signals').length === 20,
  );
  assert.deepEqual(
    slow.all('messages').map(({ sequence }) => Number(sequence)),
    Array.from({ length: last }, (_, i) => i + 1),
  );
});
