// The relay of calls, over UDP and TCP on the HTTP port: what it passes, and that it is closed and limited.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { afterEach, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { metric } from '../lib/prometheus.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { ATTRIBUTE, METHOD, TurnClient, WANTS_UDP, addressOf, encode, tagged } from '../lib/turn.mjs';

const CHANNEL = 0x4000;

const { team, call } = sharedTeam(
  { auth: '    host: {channels: {"*": [read, send]}, conversations: [create]}', extra: 'http: {threads: 2}' },
  () => Promise.all([team.addBot('ann', ['host']), team.addBot('bob'), team.addBot('eve')]),
);

const clients = [];
afterEach(() => clients.splice(0).forEach((client) => client.close()));

const read = (name) => metric(team.leader, `raftogram_relay_${name}`, team.operator);

// Returns a function that tells by how much a counter has grown since.
async function grown(name) {
  const before = await read(`${name}_total`);
  return async () => (await read(`${name}_total`)) - before;
}

async function join(who, channelId) {
  const { relays, participantId } = await call(who, 'JoinCall', { channelId });
  return { ...relays[0], leave: () => call(who, 'LeaveCall', { channelId, participantId }) };
}

const createRoom = async () =>
  (await call('ann', 'CreatePrivateChannel', { name: 'room', memberIds: ['bob'] })).channel.channelId;

async function startCall() {
  const channelId = await createRoom();
  return { channelId, ann: await join('ann', channelId), bob: await join('bob', channelId) };
}

async function open(transport, credentials, { node = team.leader, from } = {}) {
  const [host, port] = node.http.split(':');
  const client = await TurnClient.open(transport, { host, port: Number(port) }, credentials, { from });
  clients.push(client);
  return client;
}

// With a permission for the relay's other addresses.
async function allocate(...args) {
  const client = await open(...args);
  assert.equal(await client.allocate(), 0);
  assert.equal(await client.permit(client.relayed), 0);
  return client;
}

async function assertPasses(from, to) {
  from.send(to.relayed, 'passes');
  assert.deepEqual(await to.next(), { from: from.relayed, data: Buffer.from('passes') });
}

for (const transports of [
  ['udp', 'udp'],
  ['tcp', 'tcp'],
  ['udp', 'tcp'],
]) {
  test(`packets of any length pass between ${transports.join(' and ')}, as indications and on channels`, async () => {
    const { ann, bob } = await startCall();
    const [a, b] = [await allocate(transports[0], ann), await allocate(transports[1], bob)];
    const packets = await grown('packets');
    const payloads = [0, 1, 2, 3, 4, 1201, 4000].map((size) => randomBytes(size));
    async function check(from, to, target, expected) {
      for (const data of payloads) from.send(target, data);
      for (const data of payloads) assert.deepEqual(await to.next(), { ...expected, data });
    }
    await check(a, b, b.relayed, { from: a.relayed });
    assert.equal(await a.bind(CHANNEL, b.relayed), 0);
    await check(a, b, CHANNEL, { from: a.relayed });
    await check(b, a, a.relayed, { channel: CHANNEL });
    assert.equal(await b.bind(0x7fff, a.relayed), 0);
    await check(a, b, CHANNEL, { channel: 0x7fff });
    assert.equal(await packets(), 4 * payloads.length);
    assert.equal(await a.bind(CHANNEL + 1, b.relayed), 400);
    assert.equal(await a.bind(CHANNEL - 1, a.relayed), 400);
  });
}

test('requests get the responses of RFC 8656', async () => {
  const { ann, bob } = await startCall();
  const client = await open('udp', ann);
  const binding = await client.exchange(encode(METHOD.binding, []));
  assert.deepEqual(addressOf(binding, ATTRIBUTE.mapped), { host: '127.0.0.1', port: client.socket.address().port });
  assert.equal(await client.refresh(), 437);
  assert.equal((await client.request(METHOD.allocate, [[ATTRIBUTE.transport, Buffer.of(6, 0, 0, 0)]])).code, 442);
  assert.equal((await client.request(METHOD.allocate, [WANTS_UDP, [0x18, Buffer.of(0)]])).code, 420);

  const request = client.sign(METHOD.allocate, [WANTS_UDP]);
  const [first, again] = [await client.exchange(request), await client.exchange(request)];
  assert.deepEqual(addressOf(again, ATTRIBUTE.relayed), addressOf(first, ATTRIBUTE.relayed));
  assert.equal(await client.allocate(), 437);
  assert.equal((await (await open('udp', ann)).exchange(request)).code, 438, 'a replay from another address');
  client.credentials = bob;
  assert.equal(await client.refresh(0), 441);
  client.credentials = { ...ann, credential: bob.credential };
  assert.equal(await client.refresh(0), 401);
  client.credentials = ann;
  assert.deepEqual([await client.refresh(), await client.refresh(0), await client.refresh()], [0, 0, 437]);
});

test('nothing passes to another call, another relay or a real socket', async (t) => {
  const one = await startCall();
  const eve = await join('eve', 'a');
  const [a, b] = [await allocate('udp', one.ann), await allocate('udp', one.bob)];
  const outsider = await allocate('udp', eve);
  const remote = await allocate('udp', one.bob, { node: team.follower });
  assert.notEqual(remote.relayed.host, a.relayed.host);
  const server = createSocket('udp4');
  t.after(() => server.close());
  await once(server.bind(0, '127.0.0.1'), 'listening');
  const heard = once(server, 'message');
  const real = { host: '127.0.0.1', port: server.address().port };

  const dropped = await grown('dropped_no_peer');
  const targets = [outsider.relayed, remote.relayed, real, { ...real, port: b.relayed.port }];
  assert.equal(await a.permit(...targets), 0);
  assert.equal(await outsider.bind(CHANNEL, a.relayed), 0);
  outsider.send(CHANNEL, 'intrusion');
  for (const [i, target] of targets.entries()) {
    assert.equal(await a.bind(CHANNEL + i, target), 0);
    a.send(target, 'leak');
    a.send(CHANNEL + i, 'leak');
  }
  await assertPasses(a, b);
  await assertPasses(b, a);
  await assertPasses(outsider, await allocate('udp', eve));
  assert.equal(await dropped(), 2 * targets.length + 1);
  assert.deepEqual([outsider.received, remote.received], [[], []]);
  server.send('first', real.port, real.host);
  assert.equal(String((await heard)[0]), 'first');
});

test('allocations and credentials end with a place in the call', async () => {
  const { channelId, ann, bob } = await startCall();
  const [a, bobUdp, bobTcp] = [await allocate('tcp', ann), await allocate('udp', bob), await allocate('tcp', bob)];
  const silent = await open('tcp', ann);
  await silent.greet();
  await call('ann', 'RemoveChannelMember', { channelId, userId: 'bob' });
  await until("the removed member's stream to close", () => bobTcp.isClosed);
  const dropped = await grown('dropped_unauthenticated');
  bobUdp.send(a.relayed, 'late');
  assert.equal(await bobUdp.refresh(), 401);
  assert.equal(await dropped(), 1);
  assert.equal(await bobUdp.allocate(), 401);

  await until('the stream without an allocation to close', () => silent.isClosed);
  await assertPasses(a, a);
  await ann.leave();
  await until('the stream to close after leaving', () => a.isClosed);
});

test('an allocation waits for a join that its node applies late', async () => {
  const channelId = await createRoom();
  const early = [await open('tcp', {}, { node: team.follower }), await open('udp', {}, { node: team.follower })];
  for (const client of early) await client.greet();
  await team.follower.process.pause();
  const ann = await join('ann', channelId);
  const codes = early.map((client) => Object.assign(client, { credentials: ann }).allocate());
  team.follower.process.resume();
  assert.deepEqual(await Promise.all(codes), [0, 0]);
});

test('a participant has at most 256 allocations', async () => {
  const { ann, bob } = await startCall();
  const many = await Promise.all(Array.from({ length: 257 }, () => open('tcp', ann)));
  const codes = await Promise.all(many.map((client) => client.allocate()));
  assert.deepEqual(codes.filter(Boolean), [486]);
  await allocate('tcp', bob);
  const before = await read('allocations');
  for (const client of many) client.close();
  await until('their end', async () => (await read('allocations')) <= before - 256);
});

test('media is dropped for a client that does not read, and over the rate limit', async () => {
  const { ann, bob } = await startCall();
  const [a, b] = [await allocate('tcp', ann), await allocate('tcp', bob)];
  const [overRate, overQueue] = [await grown('dropped_rate'), await grown('dropped_queue')];
  const data = randomBytes(3999);
  const burst = Buffer.concat(Array(3000).fill(tagged(CHANNEL, data)));
  assert.equal(await a.bind(CHANNEL, b.relayed), 0);
  b.socket.pause();
  await until('both kinds of drops', async () => {
    await new Promise((done) => a.socket.write(burst, done));
    return (await overRate()) > 0 && (await overQueue()) > 0;
  });
  await assertPasses(b, await allocate('udp', bob));
  b.socket.resume();
  await until('media to pass again', () => {
    a.send(CHANNEL, 'end');
    return b.received.at(-1)?.data.length === 3;
  });
  assert.ok(b.received.every((packet) => packet.data.length === 3 || packet.data.equals(data)));
});

test('responses without credentials are small, and limited for each address', async () => {
  const flooder = await open('udp', {}, { from: '127.0.0.2' });
  const request = encode(METHOD.allocate, [WANTS_UDP]);
  assert.ok((await flooder.exchange(request)).packet.length <= 2 * request.length);
  const dropped = await grown('dropped_unauthenticated');
  await until('requests to be dropped', async () => {
    for (let i = 0; i < 100; i += 1) flooder.write(request);
    return (await dropped()) > 0;
  });
  await allocate('udp', (await startCall()).ann, { from: '127.0.0.3' });

  const stream = await open('tcp', {});
  stream.write(Buffer.concat(Array.from({ length: 1000 }, () => encode(METHOD.binding, []))));
  await until('the flooding stream to close', () => stream.isClosed);
  assert.ok(stream.responses.size < 1000);
});

test('an address that keeps sending wrong credentials has them checked only where it has an allocation', async () => {
  const { ann } = await startCall();
  const from = '127.0.0.4';
  const [settled, client] = [await allocate('udp', ann, { from }), await open('udp', ann, { from })];
  await client.greet();
  const right = client.sign(METHOD.refresh, []);
  client.credentials = { ...ann, credential: 'wrong' };
  const wrong = client.sign(METHOD.refresh, []);
  const dropped = await grown('dropped_unauthenticated');
  let wrongCount = 0;
  await until('requests to be dropped unchecked', async () => {
    for (const packet of [...Array(100).fill(wrong), ...Array(150).fill(right)]) client.write(packet);
    wrongCount += 100;
    assert.equal(await settled.refresh(), 0);
    return (await dropped()) > wrongCount;
  });
});

test('malformed packets are dropped and counted, and a stream may be cut anywhere', async () => {
  const { ann, bob } = await startCall();
  const [a, b] = [await allocate('udp', ann), await allocate('tcp', bob)];
  const malformed = await grown('dropped_malformed');
  const garbage = [
    Buffer.alloc(0),
    Buffer.alloc(20),
    Buffer.from('GET / HTTP/1.1\r\n\r\n'),
    encode(METHOD.allocate, [WANTS_UDP]).subarray(0, -4),
    encode(METHOD.send, [[ATTRIBUTE.peer, Buffer.of(0, 1)]]),
    encode(METHOD.data, []),
    tagged(CHANNEL, Buffer.alloc(8)).subarray(0, -1),
    tagged(CHANNEL, Buffer.alloc(5000)),
  ];
  for (const packet of garbage) a.write(packet);
  await assertPasses(a, b);
  assert.equal(await malformed(), garbage.length);

  assert.equal(await b.bind(CHANNEL, a.relayed), 0);
  const stream = Buffer.concat(['one', 'three', 'fifteen'].map((text) => tagged(CHANNEL, Buffer.from(text))));
  for (const [start, end, text] of [
    [0, 10, 'one'],
    [10, 27, 'three'],
    [27, 32, 'fifteen'],
  ]) {
    b.write(stream.subarray(start, end));
    assert.equal(String((await a.next()).data), text);
  }
  b.write(Buffer.of(0x40, 0, 0xff, 0xfd));
  await until('the malformed stream to close', () => b.isClosed);
  assert.equal(await malformed(), garbage.length + 1);
});
