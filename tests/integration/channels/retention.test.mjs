// What channels keep: limits, purges, deletion; and what readers in the middle are told. Over gRPC with
// a stock client, over the WebSocket, and by raftogramctl.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { BUILD, Cluster, until } from '../lib/cluster.mjs';
import { call as http } from '../lib/http.mjs';
import { LeadingClient } from '../lib/leading.mjs';
import { KEEPS_ALL, PUBLIC, errorDetails, grpc, refusal, refused } from '../lib/messenger.mjs';
import { metric } from '../lib/prometheus.mjs';
import { WsClient } from '../lib/websocket.mjs';

const of = (channelId, text, clientMessageId = '') => ({ channelId, payload: Buffer.from(text), clientMessageId });

// A call by each protocol: resolves to the answer, or to what a refusal says, in one form.
const refusalOf = (code, reason, { first_sequence: first, last_sequence: last } = {}) => ({ code, reason, ...(first && { first, last }) });
const WAYS = {
  gRPC: (cluster, node) => async (method, request) => {
    const to = cluster.client(node);
    try {
      return await to.call(to.messenger, method, request, { deadline: 30000, metadata: { 'raftogram-forward': '1' } });
    } catch (error) {
      const { info } = errorDetails(error);
      return refusalOf(grpc.status[error.code], info?.reason, info?.metadata);
    }
  },
  HTTP: (cluster, node) => async (method, request) => {
    const { status, json } = await http(node, `Messenger/${method}`, request);
    if (status === 200) return json;
    const { reason, metadata } = json.details.find(({ type }) => type === 'google.rpc.ErrorInfo').debug;
    return refusalOf(json.code.toUpperCase(), reason, metadata);
  },
  WebSocket: (cluster, node, socket) => async (method, request) => {
    try {
      return await socket.call(method, request);
    } catch ({ data: { status, reason, firstSequence, lastSequence } }) {
      return refusalOf(status, reason, { first_sequence: firstSequence, last_sequence: lastSequence });
    }
  },
};

// The whole life of a channel.
async function live(call, channelId) {
  const shown = async () => {
    const { channels: [channel] } = await call('ListChannels', { prefix: channelId, limit: 1 });
    return channel && [channel.name, channel.firstSequence, channel.lastSequence, channel.storedBytes, channel.retention.maxMessages];
  };
  const read = async (afterSequence) => {
    const page = await call('ReadHistory', { channelId, afterSequence });
    return page.messages?.map(({ sequence }) => sequence).join() ?? page;
  };
  const send = (clientMessageId) => call('SendMessage', { channelId, clientMessageId });
  const gone = { code: 'NOT_FOUND', reason: 'CHANNEL_NOT_FOUND' };
  const cut = (first, last) => ({ code: 'OUT_OF_RANGE', reason: 'CURSOR_TRIMMED', first, last });

  assert.deepEqual(await call('CreateChannel', { channelId, name: 'One', retention: { maxMessages: 3 } }), { channelId, name: 'One', created: true });
  for (let i = 1; i <= 5; i += 1) assert.deepEqual(await send(`id-${i}`), { sequence: `${i}`, deduplicated: false });
  assert.deepEqual(await shown(), ['One', '3', '5', '12', '3']);
  assert.deepEqual([await read(0), await read(2), await read(4), await read(5)], ['3,4,5', '3,4,5', '5', '']);
  assert.deepEqual(await read(1), cut('3', '5'));
  assert.equal((await call('UpdateChannel', { channelId, name: 'Two' })).channel.retention.maxMessages, '3');
  assert.deepEqual((await call('UpdateChannel', { channelId, retention: {} })).channel.retention, KEEPS_ALL);
  assert.deepEqual(await call('PurgeChannel', { channelId, upToSequence: 4 }), { firstSequence: '5' });
  assert.deepEqual(await call('PurgeChannel', { channelId, upToSequence: '18446744073709551615' }), { firstSequence: '6' });
  assert.deepEqual(await shown(), ['Two', '6', '5', '0', '0']);
  assert.deepEqual(await send('id-1'), { sequence: '1', deduplicated: true });
  assert.deepEqual(await send('id-6'), { sequence: '6', deduplicated: false });

  assert.deepEqual(await call('DeleteChannel', { channelId }), {});
  assert.equal(await shown(), undefined);
  for (const method of ['UpdateChannel', 'PurgeChannel', 'DeleteChannel', 'ReadHistory', 'SendMessage']) {
    assert.deepEqual(await call(method, { channelId }), gone, method);
    assert.equal((await call(method, { channelId: '' })).reason, 'INVALID_FIELD', method);
  }
  assert.equal((await call('CreateChannel', { channelId })).created, true);
  assert.deepEqual(await shown(), ['', '7', '6', '0', '1000']);
  assert.deepEqual([await read(0), await read(6), await read(3)], ['', '', cut('7', '6')]);
  assert.deepEqual(await send('id-1'), { sequence: '7', deduplicated: false });
}

async function trimmed(promise) {
  const error = await refused(promise);
  const { info } = errorDetails(error);
  return [grpc.status[error.code], info?.reason, info?.metadata?.first_sequence, info?.metadata?.last_sequence];
}

describe('the life of a channel', () => {
  let cluster;
  let client;

  before(async () => {
    cluster = await Cluster.start({ extra: 'defaults: {retention: {max_messages: 1000}}' });
    client = new LeadingClient(cluster, await cluster.leader());
  });
  after(async () => { await cluster?.destroy(); });

  const call = (method, request) => client.call('messenger', method, request);
  const fill = async (channelId, count, from = 1) => {
    for (let at = 0; at < count; at += 500) {
      const size = Math.min(500, count - at);
      await client.sendAll(Array.from({ length: size }, (_, i) => of(channelId, `${from + at + i}`, `id-${from + at + i}`)));
    }
  };
  const info = async (channelId) => (await client.channels({ prefix: channelId, limit: 1 })).channels[0];
  const everywhere = (body) => Promise.all(cluster.nodes.map((node) => body(cluster.client(node))));

  test('a channel without a retention of its own takes the default, an empty one keeps all', async () => {
    await client.createChannel({ channelId: 'plain' });
    await client.createChannel({ channelId: 'all', retention: {} });
    assert.deepEqual((await info('plain')).retention, { ...KEEPS_ALL, maxMessages: '1000' });
    assert.deepEqual((await info('all')).retention, KEEPS_ALL);
    // A follower that forwards changes nothing of it.
    const follower = cluster.followersOf(await cluster.leader())[0];
    await cluster.client(follower).createChannel({ channelId: 'forwarded' }, { metadata: { 'raftogram-forward': '1' } });
    assert.equal((await info('forwarded')).retention.maxMessages, '1000');
  });

  test('the oldest messages go, and every node says the same', async () => {
    await client.createChannel({ channelId: 'short', retention: { maxMessages: 10 } });
    await fill('short', 100);
    const last = await info('short');
    assert.deepEqual([last.firstSequence, last.lastSequence], ['91', '100']);
    await everywhere(async (reader) => {
      const { messages } = await reader.history({ channelId: 'short' });
      assert.deepEqual(messages.map((message) => String(message.payload)), Array.from({ length: 10 }, (_, i) => `${91 + i}`));
      assert.equal((await reader.history({ channelId: 'short', afterSequence: 90 })).messages.length, 10);
      assert.deepEqual(await trimmed(reader.history({ channelId: 'short', afterSequence: 89 })),
        ['OUT_OF_RANGE', 'CURSOR_TRIMMED', '91', '100']);
      const stream = reader.subscribe({ channelId: 'short', afterSequence: 5 });
      await until('the end of the subscription', () => stream.isEnded);
      assert.equal(errorDetails(stream.error).info.reason, 'CURSOR_TRIMMED');
    });
  });

  test('a client message id outlives its message', async () => {
    assert.deepEqual(await client.send(of('short', 'again', 'id-7')), { sequence: '7', deduplicated: true });
  });

  test('UpdateChannel answers the channel, trimmed, and leaves what it does not name', async () => {
    await client.createChannel({ channelId: 'update', name: 'Old', retention: {} });
    await fill('update', 3000);
    const { channel } = await call('UpdateChannel', { channelId: 'update', name: 'New' });
    assert.deepEqual([channel.name, channel.firstSequence, channel.lastSequence], ['New', '1', '3000']);
    const limited = (await call('UpdateChannel', { channelId: 'update', retention: { maxBytes: 100 } })).channel;
    assert.equal(limited.name, 'New');
    assert.equal(limited.lastSequence, '3000');
    assert.equal(limited.storedBytes, `${(3001 - Number(limited.firstSequence)) * 11}`);
    assert.ok(Number(limited.storedBytes) <= 100 && Number(limited.storedBytes) > 80);
    assert.deepEqual(await refusal(call('UpdateChannel', { channelId: 'none' })), { code: 'NOT_FOUND', reason: 'CHANNEL_NOT_FOUND' });
  });

  test('by age, without any command of a client, within ten seconds', async () => {
    await client.createChannel({ channelId: 'aged', retention: { maxAgeMs: 500, expireNewest: false } });
    await fill('aged', 20);
    await until('old messages to go', async () => (await info('aged')).firstSequence === '20', { timeout: 15000 });
    assert.equal((await client.history({ channelId: 'aged' })).messages.length, 1);
  });

  test('PurgeChannel removes up to a sequence, and past the end all', async () => {
    await client.createChannel({ channelId: 'purge' });
    await fill('purge', 20);
    assert.deepEqual(await call('PurgeChannel', { channelId: 'purge', upToSequence: 5 }), { firstSequence: '6' });
    assert.deepEqual(await call('PurgeChannel', { channelId: 'purge', upToSequence: 1000 }), { firstSequence: '21' });
    const empty = await info('purge');
    assert.deepEqual([empty.firstSequence, empty.lastSequence, empty.storedBytes], ['21', '20', '0']);
    assert.equal((await client.send(of('purge', 'next'))).sequence, '21');
  });

  test('a deleted channel ends its readers; its sequences are never used again', async () => {
    await client.createChannel({ channelId: 'gone', name: 'First' });
    await fill('gone', 5);
    const streams = cluster.nodes.map((node) => cluster.client(node).subscribe({ channelId: 'gone' }));
    const socket = await WsClient.open(cluster.nodes[0].http);
    const { subscription } = await socket.call('Subscribe', { channelId: 'gone' });
    for (const stream of streams) await until('the messages', () => stream.messages.length === 5);
    assert.deepEqual(await call('DeleteChannel', { channelId: 'gone' }), {});
    for (const stream of streams) {
      await until('the end of the subscription', () => stream.isEnded);
      assert.deepEqual([stream.error.code, errorDetails(stream.error).info.reason], [grpc.status.NOT_FOUND, 'CHANNEL_DELETED']);
    }
    const ended = await until('the end on the WebSocket', () => socket.of('ended').find((params) => params.subscription === subscription));
    assert.deepEqual([ended.code, ended.data.reason], [grpc.status.NOT_FOUND, 'CHANNEL_DELETED']);
    socket.socket.close();
    assert.deepEqual(await refusal(client.send(of('gone', 'x'))), { code: 'NOT_FOUND', reason: 'CHANNEL_NOT_FOUND' });
    assert.equal(await info('gone'), undefined);
    const again = await client.createChannel({ channelId: 'gone', name: 'Second' });
    assert.deepEqual([again.created, again.name], [true, 'Second']);
    assert.deepEqual(await client.send(of('gone', 'new', 'id-3')), { sequence: '6', deduplicated: false });
  });

  test('each protocol says the same, on the leader and on a follower', async () => {
    const leader = await cluster.leader();
    for (const node of [leader, cluster.followersOf(leader)[0]]) {
      const socket = await WsClient.open(node.http);
      for (const [name, way] of Object.entries(WAYS)) await live(way(cluster, node, socket), `${name}-${node.id}`);
      socket.socket.close();
    }
  });

  test('all of it survives a restart of all nodes', async () => {
    const before = (await client.channels()).channels;
    await Promise.all(cluster.nodes.map((_, i) => cluster.kill(i)));
    cluster.startAll();
    await cluster.leader();
    assert.deepEqual((await client.channels()).channels, before);
    assert.deepEqual(await trimmed(client.history({ channelId: 'short', afterSequence: 3 })),
      ['OUT_OF_RANGE', 'CURSOR_TRIMMED', '91', '100']);
    assert.equal((await client.send(of('gone', 'next'))).sequence, '7');
  });

  test('the store says how much of it is free', async () => {
    const [node] = cluster.nodes;
    assert.ok(await metric(node, 'raftogram_store_free_bytes') < await metric(node, 'raftogram_store_bytes'));
  });

  test('raftogramctl channel does all of it', () => {
    const ctl = (...words) => {
      const { status, stdout, stderr } = spawnSync(join(BUILD, 'raftogramctl'),
        ['channel', ...words, '-addr', cluster.nodes.map((node) => node.grpc).join()], { encoding: 'utf8' });
      return { status, stdout, stderr };
    };
    const json = (...words) => JSON.parse(ctl(...words, '-o', 'json').stdout);
    assert.equal(json('create', 'tool', '-max-age', '24h', '-max-messages', '5').created, true);
    assert.deepEqual(json('info', 'tool').retention, { ...KEEPS_ALL, maxAgeMs: '86400000', maxMessages: '5', expireNewest: true });
    assert.deepEqual(json('update', 'tool', '-max-age', '0', '-max-bytes', '1KiB', '-name', 'Tool').channel ?? json('info', 'tool'),
      { channelId: 'tool', name: 'Tool', lastSequence: '0', firstSequence: '1', storedBytes: '0', ...PUBLIC,
        retention: { ...KEEPS_ALL, maxMessages: '5', maxBytes: '1024' } });
    assert.match(ctl('list', '-prefix', 'tool').stdout, /tool +Tool/);
    assert.match(ctl('info', 'tool').stdout, /max messages +5\n/);
    assert.match(ctl('update', 'tool', '-max-age', '90min').stdout, /max age +90min\n/);
    assert.deepEqual(json('purge', 'tool', 'all', '-yes'), { firstSequence: '1' });
    assert.equal(ctl('delete', 'tool', '-yes').status, 0);
    assert.equal(ctl('info', 'tool').status, 1);
    assert.equal(ctl('purge', 'tool').status, 2);
    assert.equal(ctl('info', 'tool', '-max-age', '1h').status, 2);
    assert.equal(ctl('shrink').status, 2);
  });
});

describe('channels that change fast', () => {
  let cluster;
  let client;

  before(async () => {
    cluster = await Cluster.start({ size: 1, extra: 'defaults: {retention: {max_messages: 50}}\nlimits: {max_in_flight: 256}' });
    client = new LeadingClient(cluster, await cluster.leader());
  });
  after(async () => { await cluster?.destroy(); });

  async function times(count, action) {
    for (let at = 0; at < count; at += 100) await Promise.all(Array.from({ length: 100 }, (_, i) => action(at + i)));
  }

  test('a page by its end or by time is never told that its cursor was trimmed', async () => {
    await client.createChannel({ channelId: 'ring' });
    await times(3000, (i) => [
      () => client.send(of('ring', `${i}`)),
      () => client.history({ channelId: 'ring', beforeSequence: 1e9, limit: 100 }),
      () => client.history({ channelId: 'ring', fromTimeUnixMs: 1 }),
    ][i % 3]());
  });

  test('the default retention uses no slot up', async () => {
    await times(600, (i) => client.createChannel({ channelId: `many-${i}` }));
    assert.equal((await client.channels({ prefix: 'many-599' })).channels[0].retention.maxMessages, '50');
  });
});

describe('the space of a store', () => {
  let cluster;

  beforeEach(async () => { cluster = await Cluster.create({ size: 1 }); });
  afterEach(async () => { await cluster?.destroy(); });

  const storeBytes = () => statSync(join(cluster.nodes[0].dataDir, 'store', 'data.mdb')).size;
  const compact = () => new Promise((done) => {
    spawn(join(BUILD, 'raftogramctl'), ['compact', '-addr', cluster.nodes[0].grpc], { stdio: 'ignore' }).on('exit', done);
  });

  async function fillAndPurge() {
    cluster.startAll();
    const client = new LeadingClient(cluster, await cluster.leader());
    await client.createChannel({ channelId: 'big' });
    const text = 'x'.repeat(4000);
    for (let at = 0; at < 2000; at += 200) {
      await client.sendAll(Array.from({ length: 200 }, (_, i) => of('big', text, `big-${at + i}`)));
    }
    // What is purged before it is flushed never takes space.
    await until('the store to hold the messages', () => storeBytes() > 8e6);
    await client.call('messenger', 'PurgeChannel', { channelId: 'big', upToSequence: 1990 });
    return client;
  }

  test('Compact gives it back at once while clients send, and a crash after it loses nothing', async () => {
    const client = await fillAndPurge();
    const before = storeBytes();
    const compacted = compact();
    let sent = 0;
    let status;
    compacted.then((code) => { status = code; });
    while (status === undefined || sent < 20) await client.send(of('big', `during ${sent}`, `during-${sent++}`));
    assert.equal(status, 0);
    assert.ok(storeBytes() < before / 2, `${storeBytes()} of ${before} bytes`);
    await cluster.kill(0);
    cluster.startAll();
    await cluster.leader();
    const { messages } = await client.history({ channelId: 'big', limit: 1000 });
    assert.deepEqual(messages.slice(10).map((message) => String(message.payload)),
      Array.from({ length: Math.min(sent, 990) }, (_, i) => `during ${i}`));
    assert.deepEqual(await client.send(of('big', 'again', 'big-7')), { sequence: '8', deduplicated: true });
  });

  test('what is purged becomes free space by itself', async () => {
    await fillAndPurge();
    await until('the store to have free space',
      async () => await metric(cluster.nodes[0], 'raftogram_store_free_bytes') > 4e6);
  });

  // data/store_format_1.tar.gz is the data_dir of a node of commit 1078692.
  test('a data_dir of the first store format is taken over', async () => {
    const [node] = cluster.nodes;
    mkdirSync(node.dataDir);
    execFileSync('tar', ['-xzf', new URL('../data/store_format_1.tar.gz', import.meta.url).pathname, '-C', node.dataDir]);
    cluster.startAll();
    const client = new LeadingClient(cluster, await cluster.leader());
    const { channels } = await client.channels();
    assert.deepEqual(channels.map((channel) => [channel.channelId, channel.name, channel.lastSequence]),
      [['empty', '', '0'], ['general', 'General', '41']]);
    const { messages } = await client.history({ channelId: 'general' });
    assert.deepEqual(messages.map((message) => String(message.payload)),
      [...Array.from({ length: 40 }, (_, i) => `${i + 1}`), 'hello']);
    assert.deepEqual(await client.send(of('general', 'again', 'one')), { sequence: '41', deduplicated: true });
    assert.deepEqual(await client.send(of('general', 'new', 'two')), { sequence: '42', deduplicated: false });
  });
});
