// Whether an age limit removes a channel's newest message.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { call } from '../lib/http.mjs';

const HOUR = '3600000';
let cluster;
let node;

before(async () => {
  cluster = await Cluster.start({ size: 1, extra: 'defaults: {retention: {max_age: 2h}}' });
  node = await cluster.leader();
  await cluster.ready(node);
});
after(() => cluster.destroy());

const ask = async (method, request) => (await call(node, `Messenger/${method}`, request)).json;
const info = async (prefix) => (await ask('ListChannels', { prefix })).channels[0];
const expires = async (channelId) => (await info(channelId)).retention.expireNewest;

// Protobuf by hand, for short fields: stubs would hide what is on the wire.
const field = (number, bytes) => Buffer.concat([Buffer.of((number << 3) | 2, bytes.length), Buffer.from(bytes)]);
const AGE = [3 << 3, 100];
const FALSE = [5 << 3, 0];
const ECHO = [6 << 3, 1];
async function update(channelId, retention) {
  const response = await fetch(`http://${node.http}/raftogram.v1.Messenger/UpdateChannel`, {
    method: 'POST',
    headers: { 'content-type': 'application/proto' },
    body: Buffer.concat([field(1, channelId), field(3, retention)]),
  });
  assert.equal(response.status, 200);
  return Buffer.from(await response.arrayBuffer());
}

test('an age limit removes the newest message, unless expireNewest is false', async () => {
  for (const [channelId, more] of [
    ['stays', { expireNewest: false }],
    ['goes', {}],
  ]) {
    await ask('CreateChannel', { channelId, retention: { maxAgeMs: 100, ...more } });
    await ask('SendMessage', { channelId, payload: btoa('text'), authorId: 'ann' });
  }
  await until('the newest message to go', async () => (await info('goes')).firstSequence === '2');
  assert.equal((await info('stays')).firstSequence, '1');
});

test('the default retention removes it too', async () => {
  await ask('CreateChannel', { channelId: 'default' });
  assert.equal(await expires('default'), true);
});

test('binary protobuf tells false from absent, and a false survives stubs that omit it', async () => {
  await ask('CreateChannel', { channelId: 'binary' });
  assert.ok((await update('binary', [...AGE, ...FALSE])).includes(field(5, [...AGE, ...FALSE, ...ECHO])));
  await update('binary', [...AGE, ...ECHO]);
  assert.equal(await expires('binary'), false);
  await update('binary', [...AGE, 5 << 3, 1, ...ECHO]);
  assert.equal(await expires('binary'), true);
  await update('binary', AGE);
  assert.equal(await expires('binary'), true);
});

test('a false survives being read and written back, also by raftogramctl', async () => {
  const channelId = 'again';
  const change = (...flags) => ctl(['-addr', node.grpc, 'channel', 'update', channelId, ...flags]);
  await ask('CreateChannel', { channelId, retention: {} });
  await change('-max-age', '1h');
  assert.equal(await expires(channelId), true);
  await ask('UpdateChannel', { channelId, retention: { maxAgeMs: HOUR, expireNewest: false } });
  await ask('UpdateChannel', { channelId, retention: (await info(channelId)).retention });
  assert.match((await change('-max-age', '2h')).stdout, /expire newest +no/);
  assert.equal(await expires(channelId), false);
});
