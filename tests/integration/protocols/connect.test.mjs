// Connect: every method by plain HTTP, for curl and for the protocol's own clients.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { Code, ConnectError, createClient } from '@connectrpc/connect';
import { compressionGzip, createConnectTransport } from '@connectrpc/connect-node';
import { BUILD, Cluster, until } from '../lib/cluster.mjs';
import { call, exchange } from '../lib/http.mjs';
import { RawSocket } from '../lib/websocket.mjs';

const HISTORY = '/raftogram.v1.Messenger/ReadHistory';
const SEND = '/raftogram.v1.Messenger/SendMessage';
const JSON_TYPE = { 'content-type': 'application/json' };

const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(join(BUILD, 'proto/gen/descriptors.bin'))));
const [MESSENGER, CLUSTER, ACCOUNTS, HOOKS, PUSH, IMPORT, KV] = ['raftogram.v1.Messenger', 'raftogram.v1.Cluster', 'raftogram.v1.Accounts', 'raftogram.v1.Hooks', 'raftogram.v1.Push', 'raftogram.v1.Import', 'phalanx.KV']
  .map((name) => registry.getService(name));

describe('Connect', () => {
  let cluster;
  let leader;
  let follower;
  let slow;

  // A body that comes a byte at a time, while the other tests run.
  async function sendSlowly(node) {
    const socket = new RawSocket(node.http);
    const since = Date.now();
    socket.write(`POST ${SEND} HTTP/1.1\r\nHost: localhost\r\nOrigin: http://friend.example\r\nContent-Type: application/json\r\nContent-Length: 1000\r\n\r\n{`);
    const drip = setInterval(() => socket.write(' '), 500);
    await until('the answer and the end', () => socket.isEnded);
    clearInterval(drip);
    socket.destroy();
    return { received: socket.received.toString(), took: Date.now() - since };
  }

  before(async () => {
    cluster = await Cluster.start({ extra: 'http: {allowed_origins: ["http://friend.example"]}\nwebsocket: {allowed_origins: ["http://old.example:81", "null"]}' });
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
    await until('the first channel', async () => (await call(follower, 'Messenger/CreateChannel', { channelId: 'first', name: 'First' })).status === 200);
    await call(leader, 'Messenger/SendMessage', { channelId: 'first', authorId: 'ann', text: 'hällo' });
    slow = sendSlowly(leader);
  });
  after(async () => cluster?.destroy());

  const client = (service, node, options = {}) =>
    createClient(service, createConnectTransport({ baseUrl: `http://${node.http}`, httpVersion: '1.1', ...options }));

  test('curl\'s view: JSON in and out, text for payload, on every node', async () => {
    for (const node of cluster.nodes) {
      const sent = await call(node, 'Messenger/SendMessage', { channelId: 'first', text: 'hi', client_message_id: 'once' });
      assert.equal(sent.status, 200, sent.text);
      assert.equal(sent.headers['content-type'], 'application/json');
      assert.deepEqual(sent.json, { sequence: '2', deduplicated: node !== cluster.nodes[0] });
      const plain = (await call(node, 'Messenger/ReadHistory', { channelId: 'first' })).json;
      assert.deepEqual(plain.messages.map(({ payload }) => Buffer.from(payload, 'base64').toString()), ['hällo', 'hi']);
      const text = (await call(node, 'Messenger/ReadHistory', { channelId: 'first', encoding: 'text' })).json;
      assert.deepEqual(text.messages.map((message) => message.text), ['hällo', 'hi']);
      assert.equal(text.hasMore, false);
      assert.deepEqual((await call(node, 'KV/Propose', { op: 'SET', key: 'k', value: 'v' })).json.success, true);
    }
    const both = await call(leader, 'Messenger/SendMessage', { channelId: 'first', text: 'a', payload: 'YQ==' });
    assert.equal(both.status, 400);
    assert.match(both.json.message, /either text or payload/);
  });

  test('each method without side effects answers GET, the others say POST', async () => {
    const get = (node, path, query) => exchange(node, `${path}?${new URLSearchParams(query)}`);
    const message = JSON.stringify({ channelId: 'first' });
    const json = await get(follower, HISTORY, { encoding: 'json', message });
    assert.equal(json.json.messages[0].authorId, 'ann');
    const coded = await get(follower, HISTORY, { connect: 'v1', encoding: 'json', base64: '1', compression: 'gzip', message: gzipSync(message).toString('base64url') });
    assert.equal(coded.json.messages[0].authorId, 'ann');
    for (const service of [MESSENGER, CLUSTER, ACCOUNTS, HOOKS, PUSH, IMPORT, KV, registry.getService('raftogram.v1.Apps'), registry.getService('raftogram.v1.Calls')]) {
      for (const method of service.methods.filter(({ methodKind }) => methodKind === 'unary')) {
        const { status, headers } = await get(leader, `/${service.typeName}/${method.name}`, { encoding: 'json', message: '{}' });
        if (method.idempotency === 1) assert.notEqual(status, 405, method.name);
        else assert.deepEqual([status, headers.allow], [405, 'POST'], method.name);
      }
    }
    const cases = [[{ message }, 415], [{ encoding: 'xml', message }, 415], [{ encoding: 'json' }, 400], [{ encoding: 'json', message: '{' }, 400],
      [{ encoding: 'json', base64: '1', message: '!' }, 400], [{ connect: 'v2', encoding: 'json', message }, 400], [{ encoding: 'json', compression: 'br', message }, 501]];
    for (const [query, status] of cases) assert.equal((await get(leader, HISTORY, query)).status, status, JSON.stringify(query));
    const head = await exchange(leader, `${HISTORY}?${new URLSearchParams({ encoding: 'json', message })}`, { method: 'HEAD' });
    assert.deepEqual([head.status, head.text], [200, '']);
    const put = await exchange(leader, HISTORY, { method: 'PUT' });
    assert.deepEqual([put.status, put.headers.allow], [405, 'GET, HEAD, POST']);
  });

  test('an error has the protocol\'s status, code and details', async () => {
    const missing = await call(leader, 'Messenger/ReadHistory', { channelId: 'nowhere' });
    assert.equal(missing.status, 404);
    assert.equal(missing.headers['content-type'], 'application/json');
    const [detail] = missing.json.details;
    assert.deepEqual(missing.json, { code: 'not_found', message: 'no such channel', details: [detail] });
    assert.equal(detail.type, 'google.rpc.ErrorInfo');
    assert.deepEqual(detail.debug, { reason: 'CHANNEL_NOT_FOUND', domain: 'raftogram', metadata: {} });
    assert.doesNotMatch(detail.value, /=/);
    assert.match(Buffer.from(detail.value, 'base64').toString(), /CHANNEL_NOT_FOUND/);
    const batch = await call(leader, 'Messenger/SendMessages', { messages: [{ channelId: 'first' }, { channelId: 'nowhere' }] });
    assert.deepEqual([batch.status, batch.json.details[0].debug.metadata], [404, { item: '1' }]);
    const cases = [
      ['Messenger/ReadHistory', {}, 400, 'invalid_argument'], ['Messenger/ReadHistory', { channelId: 3 }, 400, 'invalid_argument'],
      ['Messenger/ReadHistory', [], 400, 'invalid_argument'], ['Messenger/Nothing', {}, 404, 'unimplemented'],
      ['Messenger/Publish', {}, 404, 'unimplemented'], ['Messenger/SendMessage', { channelId: 'first', payload: '!' }, 400, 'invalid_argument'],
      ['Cluster/TransferLeadership', { targetNodeId: 'nobody' }, 400, 'invalid_argument'],
    ];
    for (const [name, message, status, code] of cases) {
      const answer = await call(leader, name, message);
      assert.deepEqual([answer.status, answer.json.code], [status, code], `${name} ${JSON.stringify(message)}: ${answer.text}`);
    }
  });

  // After the suite of connectrpc.com/conformance, whose reference service is not ours.
  test('the conformance suite\'s rules for types, versions, timeouts and compressions', async () => {
    const body = '{"channelId":"first"}';
    const cases = [
      [{ 'content-type': 'application/json' }, body, 200], [{ 'content-type': 'application/json; charset=utf-8' }, body, 200],
      [{ 'content-type': 'Application/JSON' }, body, 200], [{}, body, 415], [{ 'content-type': 'text/plain' }, body, 415],
      [{ 'content-type': 'application/jsonx' }, body, 415], [{ 'content-type': 'application/connect+json' }, body, 415],
      [{ 'content-type': 'application/grpc' }, body, 415], [{ ...JSON_TYPE, 'connect-protocol-version': '1' }, body, 200],
      [{ ...JSON_TYPE, 'connect-protocol-version': '2' }, body, 400], [{ ...JSON_TYPE, 'connect-timeout-ms': '5000' }, body, 200],
      [{ ...JSON_TYPE, 'connect-timeout-ms': '0' }, body, 504], [{ ...JSON_TYPE, 'connect-timeout-ms': '-1' }, body, 400],
      [{ ...JSON_TYPE, 'connect-timeout-ms': '12345678901' }, body, 400], [{ ...JSON_TYPE, 'connect-timeout-ms': '9999999999' }, body, 200],
      [{ ...JSON_TYPE, 'content-encoding': 'identity' }, body, 200], [{ ...JSON_TYPE, 'content-encoding': 'gzip' }, gzipSync(body), 200],
      [{ ...JSON_TYPE, 'content-encoding': 'gzip' }, body, 400], [{ ...JSON_TYPE, 'content-encoding': 'br' }, body, 501],
      [JSON_TYPE, '', 400], [JSON_TYPE, '{"channelId":"first"', 400], [{ 'content-type': 'application/proto' }, '\x0a\x05first', 200],
      [{ 'content-type': 'application/proto' }, '\x0a\x09first', 400],
    ];
    for (const [headers, sent, status] of cases) {
      const answer = await exchange(leader, HISTORY, { method: 'POST', headers, body: sent });
      assert.equal(answer.status, status, `${JSON.stringify(headers)}: ${answer.text}`);
      const expected = status === 200 && headers['content-type'] === 'application/proto' ? 'application/proto' : 'application/json';
      assert.equal(answer.headers['content-type'], expected);
      if (status !== 200) assert.match(answer.json.code, /^[a-z_]+$/);
    }
  });

  test('@connectrpc/connect-node calls every kind of method, as JSON and protobuf, packed and by GET', async () => {
    for (const [i, options] of [{}, { useBinaryFormat: false }, { useHttpGet: true }, { sendCompression: compressionGzip, compressMinBytes: 1 }].entries()) {
      const messenger = client(MESSENGER, follower, options);
      const channelId = `node-${i}`;
      assert.equal((await messenger.createChannel({ channelId, name: 'N' })).created, true);
      const payload = Buffer.alloc(5000, 'ab');
      assert.equal((await messenger.sendMessage({ channelId, authorId: 'a', payload })).sequence, 1n);
      const { results } = await messenger.sendMessages({ messages: [{ channelId, payload }, { channelId }] });
      assert.deepEqual(results.map(({ sequence }) => sequence), [2n, 3n]);
      const history = await messenger.readHistory({ channelId });
      assert.deepEqual(history.messages.map((message) => message.payload.length), [5000, 5000, 0]);
      assert.deepEqual(Buffer.from(history.messages[0].payload), payload);
      const status = await client(CLUSTER, follower, options).status({});
      assert.deepEqual([status.nodeId, status.leaderId], [follower.id, leader.id]);
      const failure = await messenger.readHistory({ channelId: 'nowhere' }).catch((error) => error);
      assert.ok(failure instanceof ConnectError);
      assert.equal(failure.code, Code.NotFound);
      const [info] = failure.findDetails(registry.getMessage('google.rpc.ErrorInfo'));
      assert.equal(info.reason, 'CHANNEL_NOT_FOUND');
    }
  });

  test('@connectrpc/connect-node subscribes: stored messages, then new ones', async () => {
    for (const [i, options] of [{}, { useBinaryFormat: false }, { sendCompression: compressionGzip, compressMinBytes: 1 }].entries()) {
      const channelId = `stream-${i}`;
      await call(leader, 'Messenger/CreateChannel', { channelId });
      const text = 'x'.repeat(60000);
      for (let n = 0; n < 20; n++) await call(leader, 'Messenger/SendMessage', { channelId, text });
      const messenger = client(MESSENGER, follower, options);
      const sequences = [];
      const abort = new AbortController();
      const reading = (async () => {
        for await (const { messages } of messenger.subscribe({ channelId, afterSequence: 1n }, { signal: abort.signal })) {
          messages.forEach(({ sequence }) => sequences.push(Number(sequence)));
          if (sequences.length === 19) await call(leader, 'Messenger/SendMessage', { channelId, text });
          if (sequences.length === 20) return 'whole';
        }
        return 'ended';
      })();
      assert.equal(await reading, 'whole');
      assert.deepEqual(sequences, Array.from({ length: 20 }, (_, n) => n + 2));
      const failure = async (request, callOptions) => {
        try {
          for await (const chunk of messenger.subscribe(request, callOptions)) void chunk;
        } catch (error) { return [error.code, error.findDetails(registry.getMessage('google.rpc.ErrorInfo'))[0]?.reason]; }
        return 'none';
      };
      assert.deepEqual(await failure({ channelId: 'nowhere' }), [Code.NotFound, 'CHANNEL_NOT_FOUND']);
      assert.deepEqual(await failure({ channelId, afterSequence: 1000n }), [Code.OutOfRange, 'CURSOR_AHEAD']);
      assert.deepEqual(await failure({ channelId, afterSequence: 21n }, { timeoutMs: 300 }), [Code.DeadlineExceeded, undefined]);
    }
  });

  test('the conformance suite\'s rules for the envelopes of a stream', async () => {
    const envelope = (flags, data) => Buffer.concat([Buffer.from([flags, 0, 0, data.length >> 8, data.length & 255]), Buffer.from(data)]);
    const message = '{"channelId":"nowhere"}';
    const cases = [
      [Buffer.alloc(0), 'unimplemented'], [Buffer.alloc(4), 'unimplemented'], [envelope(0, message), 'not_found'],
      [Buffer.concat([envelope(0, message), envelope(0, message)]), 'unimplemented'], [envelope(0, message).subarray(0, 20), 'invalid_argument'],
      [envelope(1, gzipSync(message)), 'internal'], [envelope(1, gzipSync(message)), 'not_found', { 'connect-content-encoding': 'gzip' }],
      [envelope(1, message), 'invalid_argument', { 'connect-content-encoding': 'gzip' }], [envelope(4, message), 'invalid_argument'],
      [envelope(0, '{}'), 'invalid_argument'], [envelope(0, '{'), 'invalid_argument'], [envelope(0, ''), 'invalid_argument'],
    ];
    for (const [body, code, headers] of cases) {
      const answer = await exchange(leader, '/raftogram.v1.Messenger/Subscribe', { method: 'POST', headers: { 'content-type': 'application/connect+json', ...headers }, body });
      assert.equal(answer.status, 200);
      assert.equal(answer.headers['content-type'], 'application/connect+json');
      assert.equal(answer.bytes[0], 2);
      assert.equal(answer.bytes.readUInt32BE(1), answer.bytes.length - 5);
      assert.equal(JSON.parse(answer.bytes.subarray(5)).error.code, code, answer.text);
    }
    for (const type of ['application/json', 'application/connect+xml', 'application/proto']) {
      assert.equal((await exchange(leader, '/raftogram.v1.Messenger/Subscribe', { method: 'POST', headers: { 'content-type': type }, body: '' })).status, 415);
    }
  });

  test('pages that a reader\'s thread encodes are answered whole', async () => {
    await call(leader, 'Messenger/CreateChannel', { channelId: 'pages' });
    for (let i = 0; i < 4; i += 1) await call(leader, 'Messenger/SendMessage', { channelId: 'pages', text: 'x'.repeat(30000) });
    const answers = await Promise.all(Array.from({ length: 50 }, () => call(leader, 'Messenger/ReadHistory', { channelId: 'pages', limit: 10 })));
    for (const { status, json } of answers) assert.deepEqual([status, json.messages.length], [200, 4]);
  });

  test('an answer is compressed when that is asked for', async () => {
    await call(leader, 'Messenger/CreateChannel', { channelId: 'long' });
    await call(leader, 'Messenger/SendMessage', { channelId: 'long', text: 'x'.repeat(20000) });
    for (const [accepted, encoding] of [['gzip', 'gzip'], ['br, gzip;q=0.5', 'gzip'], ['gzip;q=0', undefined], ['br', undefined], [undefined, undefined]]) {
      const answer = await call(leader, 'Messenger/ReadHistory', { channelId: 'long', encoding: 'text' }, accepted && { 'accept-encoding': accepted });
      assert.equal(answer.headers['content-encoding'], encoding);
      assert.match(answer.headers.vary, /Accept-Encoding/);
      const { messages } = JSON.parse(encoding ? gunzipSync(answer.bytes) : answer.bytes);
      assert.equal(messages[0].text.length, 20000);
      assert.equal(answer.bytes.length < 1000, encoding === 'gzip');
    }
  });

  test('bodies stay within limits.max_frame_bytes, packed or not, announced or in chunks', async () => {
    const large = JSON.stringify({ channelId: 'first', text: 'x'.repeat(2 << 20) });
    const post = (headers, body) => exchange(leader, SEND, { method: 'POST', headers: { ...JSON_TYPE, ...headers }, body });
    for (const headers of [{}, { 'transfer-encoding': 'chunked' }, { expect: '100-continue' }]) {
      const answer = await post(headers, large);
      assert.deepEqual([answer.status, answer.json.code], [413, 'resource_exhausted']);
    }
    const bomb = await post({ 'content-encoding': 'gzip' }, gzipSync(Buffer.alloc(32 << 20)));
    assert.deepEqual([bomb.status, bomb.json.code], [429, 'resource_exhausted']);
    const fitting = await post({ expect: '100-continue' }, JSON.stringify({ channelId: 'first', text: 'x'.repeat(60000) }));
    assert.equal(fitting.status, 200);
  });

  test('a body that comes too slowly is 408, and the connection ends', async () => {
    const { received, took } = await slow;
    assert.match(received, /^HTTP\/1\.1 408 /);
    assert.match(received, /^access-control-allow-origin: http:\/\/friend\.example\r$/m);
    assert.ok(took < 20000 && took > 5000, `${took} ms`);
  });

  test('calls follow each other on one connection, also when sent ahead', async () => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const ports = new Set();
    agent.on('free', (socket) => ports.add(socket.localPort));
    for (let i = 0; i < 5; i++) {
      const body = JSON.stringify({ channelId: 'first', limit: 1 });
      assert.equal((await exchange(leader, HISTORY, { method: 'POST', headers: JSON_TYPE, body, agent })).status, 200);
    }
    assert.equal(ports.size, 1);
    agent.destroy();
    const socket = new RawSocket(follower.http);
    const body = '{"channelId":"first","text":"ahead"}';
    const one = `POST ${SEND} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    socket.write(one.repeat(20));
    await until('all answers', () => socket.received.toString().split('"deduplicated":false').length === 21);
    const sequences = [...socket.received.toString().matchAll(/"sequence":"(\d+)"/g)].map(([, sequence]) => Number(sequence));
    assert.deepEqual(sequences, sequences.map((_, i) => sequences[0] + i));
    socket.destroy();
  });

  test('a POST of a foreign page is refused, an allowed one is served and may be read', async () => {
    const cases = [['http://evil.example', 403], ['null', 403], ['http://friend.example', 200, true], ['http://old.example:81', 200, true], [`http://${leader.http}`, 200]];
    for (const [origin, status, isReadable] of cases) {
      const answer = await call(leader, 'Messenger/ReadHistory', { channelId: 'first' }, { origin });
      assert.equal(answer.status, status, origin);
      assert.equal(answer.headers['access-control-allow-origin'], isReadable && origin);
      assert.match(answer.headers.vary, /^Origin/);
      for (const path of ['/health', '/status', '/metrics', '/readyz', '/nothing']) {
        assert.equal((await exchange(leader, path, { headers: { origin } })).headers['access-control-allow-origin'], isReadable && origin);
      }
    }
  });

  test('preflights are answered for allowed pages only', async () => {
    const ask = (origin, path = SEND) => exchange(follower, path, { method: 'OPTIONS', headers: {
      ...(origin && { origin }), 'access-control-request-method': 'POST', 'access-control-request-headers': 'connect-protocol-version,content-type' } });
    const { status, headers, text } = await ask('http://friend.example');
    assert.deepEqual([status, text, headers.vary], [204, '', 'Origin']);
    assert.equal(headers['access-control-allow-origin'], 'http://friend.example');
    assert.match(headers['access-control-allow-methods'], /POST/);
    for (const name of ['content-type', 'authorization', 'last-event-id', 'connect-protocol-version', 'connect-timeout-ms']) {
      assert.ok(headers['access-control-allow-headers'].split(', ').includes(name), name);
    }
    for (const origin of ['http://evil.example', 'null', 'http://friend.example:81', 'https://friend.example']) {
      const refused = await ask(origin);
      assert.equal(refused.status, 403);
      assert.deepEqual(Object.keys(refused.headers).filter((name) => name.startsWith('access-control')), []);
      assert.equal(refused.headers.vary.startsWith('Origin'), true);
    }
    const plain = await ask(undefined);
    assert.deepEqual([plain.status, plain.headers.allow], [405, 'POST']);
  });
});
