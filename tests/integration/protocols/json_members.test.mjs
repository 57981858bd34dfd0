// Misspelt JSON members and oversized messages get the same response on every protocol.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Cluster } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { refused } from '../lib/messenger.mjs';
import { frame, http2Call } from '../lib/raw.mjs';
import { WsClient } from '../lib/websocket.mjs';

const SERVICE = '/raftogram.v1.Messenger/';
const LIMIT = 50000;
const BOM = '\ufeff';

let cluster;
let node;
let client;
let socket;
let channels = 0;

before(async () => {
  cluster = await Cluster.start({ size: 1, extra: `limits: {max_payload_bytes: ${LIMIT}}` });
  [node] = cluster.nodes;
  await cluster.ready(node);
  client = cluster.client(node);
  socket = await WsClient.open(node.http);
});

after(async () => {
  await socket?.close();
  await cluster?.destroy();
});

async function newChannel(retention) {
  channels += 1;
  return (await client.createChannel({ channelId: `c${channels}`, retention })).channelId;
}

const stored = async (channelId) => (await client.all(channelId)).map((message) => String(message.payload));

const post = (method, body, headers = {}) =>
  exchange(node, SERVICE + method, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body,
  });

// Each returns null for success, else the error's text. An error must be INVALID_FIELD.
const protocols = {
  async gRPC(method, request, prefix = '') {
    const { trailers } = await http2Call(node.grpc, SERVICE + method, frame(prefix + JSON.stringify(request)));
    if (trailers['grpc-status'] === '0') return null;
    assert.equal(trailers['grpc-status'], '3');
    assert.ok(Buffer.from(trailers['grpc-status-details-bin'], 'base64').includes('INVALID_FIELD'));
    return decodeURIComponent(trailers['grpc-message']);
  },
  async Connect(method, request, prefix = '') {
    const response = await post(method, prefix + JSON.stringify(request));
    if (response.status === 200) return null;
    assert.equal(response.status, 400);
    assert.match(response.text, /INVALID_FIELD/);
    return response.json.message;
  },
  async WebSocket(method, params, prefix = '') {
    const { text, answer } = socket.request(method, params);
    const { error } = await socket.answerTo(prefix + JSON.stringify(text));
    if (error === undefined) return answer.then(() => null);
    assert.equal(error.data?.reason, 'INVALID_FIELD');
    return error.message;
  },
};

const senders = [
  ...Object.entries(protocols).flatMap(([name, call]) => [
    [`${name} SendMessage`, (message, prefix) => call('SendMessage', message, prefix)],
    [`${name} SendMessages`, (message, prefix) => call('SendMessages', { messages: [message] }, prefix)],
  ]),
  ['gRPC Publish', (message, prefix) => protocols.gRPC('Publish', { frame: 1, messages: [message] }, prefix)],
];

for (const [name, send] of senders) {
  describe(name, () => {
    test('content under an unknown name is refused, and the name is given', async () => {
      const channelId = await newChannel();
      assert.match(await send({ channelId, message: 'x' }), /\bmessage: unknown member/);
      assert.match(await send({ channelId, text: null, body: 'x' }), /\bbody: unknown member/);
      assert.match(
        await send({ channelId, kind: 'EDIT', targetSequence: 1, message: 'x' }),
        /\bmessage: unknown member/,
      );
      assert.deepEqual(await stored(channelId), []);
    });

    test('text, payload and clientMessageId have any letter case, and the exact one wins', async () => {
      const channelId = await newChannel();
      for (const members of [
        { Text: 'a', clientMessageID: '1' },
        { Text: 'repeat', CLIENT_MESSAGE_ID: '1' },
        { PAYLOAD: 'Yg==' },
        { TEXT: 'wrong', text: 'c', Text: 'wrong' },
        { Payload: '?', payload: 'ZA==', ClientMessageId: '1', client_message_id: '2', clientmessageid: '1' },
      ]) {
        assert.equal(await send({ channelId, ...members }), null);
      }
      assert.deepEqual(await stored(channelId), ['a', 'b', 'c', 'd']);
    });

    test('other unknown members, empty messages and a byte order mark are accepted', async () => {
      const channelId = await newChannel();
      assert.equal(await send({ channelId, text: 'a', colour: 'red' }, BOM), null);
      assert.equal(await send({ channelId, text: '', colour: 'red' }, `${BOM}\r\n`), null);
      assert.equal(await send({ channelId, traceparent: 'x' }), null);
      assert.deepEqual(await stored(channelId), ['a', '', '']);
      assert.equal(await send({ channelId, kind: 'DELETE', targetSequence: 1, why: 'spam' }), null);
    });
  });
}

for (const [name, call] of Object.entries(protocols)) {
  test(`${name}: an unknown member of a retention is refused, and the limits stay`, async () => {
    const channelId = await newChannel({ maxMessages: 7 });
    const retention = { maxBytes: 1, maxAge: '24h' };
    assert.match(await call('UpdateChannel', { channelId, retention }), /retention\.maxAge: .*maxAgeMs/);
    assert.match(await call('CreateChannel', { channelId: `${channelId}-new`, retention }), /retention\.maxAge:/);
    assert.equal(await call('UpdateChannel', { channelId, colour: 'red' }), null);
    const listed = (await client.channels({ prefix: channelId })).channels;
    assert.deepEqual(
      listed.map((channel) => channel.retention.maxMessages),
      ['7'],
    );
  });
}

test('a SET whose value is under an unknown name is refused, and the old value stays', async () => {
  assert.equal((await client.propose({ op: 'SET', key: 'kept', value: 'old', note: 'x' })).success, true);
  assert.match((await client.propose({ op: 'SET', key: 'kept', val: 'new' })).error, /unknown member and no value/);
  assert.equal((await client.read('kept')).value, 'old');
  assert.equal((await client.propose({ op: 'SET', key: 'kept' })).success, true);
});

test('a byte order mark is skipped in a GET and in a key-value command', async () => {
  const message = encodeURIComponent(`${BOM}{}`);
  assert.equal((await exchange(node, `${SERVICE}ListChannels?encoding=json&message=${message}`)).status, 200);
  assert.equal((await client.proposeData(`${BOM}{"op":"SET","key":"k","value":"v"}`)).success, true);
});

test('text beside a payload is refused over HTTP and ignored over gRPC', async () => {
  const request = { channelId: await newChannel(), text: 'a', payload: 'Yg==' };
  assert.match(await protocols.Connect('SendMessage', request), /either text or payload/);
  assert.equal(await protocols.gRPC('SendMessage', request), null);
  assert.deepEqual(await stored(request.channelId), ['b']);
});

test('UTF-16, Latin-1 and curly quotes in a body are named', async () => {
  for (const [body, cause] of [
    [Buffer.from(`${BOM}{}`, 'utf16le'), /UTF-16/],
    [Buffer.from('{"text":"café"}', 'latin1'), /UTF-8/],
    ['{“text”:"x"}', /curly/],
  ]) {
    assert.match((await post('SendMessage', body)).json.message, cause);
  }
});

for (const size of [LIMIT + 1, 700000, 2000000, 5000000]) {
  test(`the error for ${size} bytes names limits.max_payload_bytes and its value`, async () => {
    const channelId = await newChannel();
    const text = 'x'.repeat(size);
    const payload = Buffer.from(text);
    const body = JSON.stringify({ channelId, text });
    const overCtl = async (...args) => (await ctl([...args, '-addr', node.grpc], { input: text, code: 1 })).stderr;
    const own = await WsClient.open(node.http);
    const errors = {
      gRPC: (await refused(client.send({ channelId, payload }))).details,
      batch: (await refused(client.sendAll([{ channelId, payload }]))).details,
      Connect: (await post('SendMessage', body)).text,
      gzip: (await post('SendMessage', gzipSync(body), { 'content-encoding': 'gzip' })).text,
      WebSocket: await Promise.race([
        own.refused('SendMessage', { channelId, text }).then((error) => error.message),
        own.closed.then(({ reason }) => reason),
      ]),
      send: await overCtl('send', channelId, '-'),
      lines: await overCtl('send', channelId, '-lines'),
      put: await overCtl('put', 'k', '-'),
    };
    await own.close();
    for (const [protocol, error] of Object.entries(errors)) {
      assert.ok(error.includes('limits.max_payload_bytes'), `${protocol}: ${error}`);
      assert.match(error, new RegExp(`\\b${LIMIT}\\b`), protocol);
    }
    assert.deepEqual(await stored(channelId), []);
  });
}
