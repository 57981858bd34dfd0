// Wrong wall clocks: one of three deletes nothing and dates nothing. Also expire_newest.
// Long: it waits for messages to expire.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { DAY_MS, HOUR_MS, YEAR_MS, setClock } from '../lib/clock.mjs';
import { BUILD, Cluster, until } from '../lib/cluster.mjs';
import { call } from '../lib/http.mjs';
import { metric } from '../lib/prometheus.mjs';

async function start(size, extra = '') {
  const cluster = await Cluster.create({ size, extra });
  for (const node of cluster.nodes) setClock(node, 0);
  cluster.startAll();
  await cluster.leader();
  return cluster;
}

const ctl = (node, ...words) =>
  execFileSync(join(BUILD, 'raftogramctl'), ['-addr', node.grpc, '-timeout', '30s', ...words], { encoding: 'utf8' });
const info = (node, channelId) => JSON.parse(ctl(node, '-o', 'json', 'channel', 'info', channelId));
const history = async (node, channelId) => (await call(node, 'Messenger/ReadHistory', { channelId })).json.messages;

// Sends a message; returns how far its timestamp is from the true time.
async function errorOfSend(node, channelId) {
  ctl(node, 'send', channelId, 'text');
  return Number((await history(node, channelId)).at(-1).timestampUnixMs) - Date.now();
}

async function assertDatedNow(node, channelId) {
  const errorMs = await errorOfSend(node, channelId);
  assert.ok(Math.abs(errorMs) < HOUR_MS / 2, `dated ${errorMs} ms from now`);
}

const offsetNear = (node, ms) =>
  until(
    `${node.id} to report an offset of ${ms} ms`,
    async () => Math.abs((await metric(node, 'raftogram_clock_offset_seconds')) - ms / 1000) < 60,
  );

describe('three nodes', () => {
  let cluster;
  before(async () => {
    cluster = await start(3, 'defaults: {retention: {max_age: 720h, expire_newest: true}}');
  });
  after(() => cluster.destroy());

  test('a leader whose clock is years ahead deletes nothing and dates nothing', async () => {
    const leader = await cluster.leader();
    ctl(leader, 'create', 'kept');
    for (let i = 0; i < 5; i += 1) ctl(leader, 'send', 'kept', `fresh ${i}`);
    setClock(leader, 5 * YEAR_MS);
    await assertDatedNow(leader, 'kept');
    // When this channel has aged, a pass of ageing has run under the wrong clock.
    ctl(leader, 'channel', 'create', 'brief', '-max-age', '1ms', '-expire-newest');
    ctl(leader, 'send', 'brief', 'text');
    await until('the brief message to expire', async () => (await history(leader, 'brief')).length === 0);
    for (const node of cluster.nodes) assert.equal((await history(node, 'kept')).length, 6);

    await offsetNear(leader, 5 * YEAR_MS);
    for (const node of cluster.followersOf(leader)) {
      await offsetNear(node, 0);
      assert.match((await node.process.event('clock_offset', { member: leader.id })).msg, /clock/);
    }
    setClock(leader, 0);
    await cluster.followersOf(leader)[0].process.event('clock_recovered', { member: leader.id });
  });

  test('with one node down, a clock that is years behind or ahead dates nothing', async () => {
    const [down] = cluster.followersOf(await cluster.leader());
    await cluster.kill(down.index);
    for (const node of cluster.running) {
      for (const errorMs of [-5 * YEAR_MS, 5 * YEAR_MS]) {
        setClock(node, errorMs);
        await offsetNear(node, errorMs);
        const channelId = `${node.id}${errorMs}`;
        ctl(node, 'create', channelId);
        await assertDatedNow(node, channelId);
      }
      setClock(node, 0);
      await offsetNear(node, 0);
    }
    await cluster.ready(cluster.startNode(down.index));
  });

  test('expire_newest is a default, a flag and a field, and survives a restart', async () => {
    const [node] = cluster.nodes;
    assert.equal(info(node, 'kept').retention.expireNewest, true);
    ctl(node, 'channel', 'update', 'kept', '-max-messages', '100');
    assert.equal(info(node, 'kept').retention.expireNewest, true);
    ctl(node, 'channel', 'create', 'plain', '-max-age', '720h', '-expire-newest');
    ctl(node, 'channel', 'update', 'plain', '-expire-newest=false');
    ctl(node, 'send', 'plain', 'old');
    ctl(node, 'send', 'plain', 'newest');
    await Promise.all(cluster.nodes.map(({ index }) => cluster.stopNode(index)));
    for (const each of cluster.nodes) setClock(each, 31 * DAY_MS);
    cluster.startAll();
    await cluster.leader();
    await until('all messages to expire', async () => (await history(node, 'kept')).length === 0);
    await until('all but the newest to expire', async () => (await history(node, 'plain')).length === 1);
    assert.equal(info(node, 'kept').firstSequence, '7');
    ctl(node, 'verify');
  });
});

describe('one node', () => {
  let cluster;
  let node;
  before(async () => {
    cluster = await start(1);
    [node] = cluster.nodes;
  });
  after(() => cluster.destroy());

  test('after a jump ahead it goes by elapsed time, until the clock returns', async () => {
    ctl(node, 'channel', 'create', 'a', '-max-age', '720h');
    ctl(node, 'send', 'a', 'fresh');
    setClock(node, 5 * YEAR_MS);
    await assertDatedNow(node, 'a');
    assert.equal((await history(node, 'a')).length, 2);
    assert.match((await node.process.event('clock_jumped')).msg, /clock/);
    await offsetNear(node, 5 * YEAR_MS);
    setClock(node, 0);
    await node.process.event('clock_recovered');
  });

  test('a restart accepts the clock; a channel created again starts at the present', async () => {
    await cluster.stopNode(0);
    setClock(node, 5 * YEAR_MS);
    await cluster.ready(cluster.startNode(0));
    assert.ok((await errorOfSend(node, 'a')) > 4 * YEAR_MS);
    setClock(node, 0);
    assert.ok((await errorOfSend(node, 'a')) > 4 * YEAR_MS, 'timestamps of a channel never decrease');
    ctl(node, 'channel', 'delete', 'a', '-yes');
    await cluster.stopNode(0);
    await cluster.ready(cluster.startNode(0));
    ctl(node, 'create', 'a');
    await assertDatedNow(node, 'a');
  });
});

test('a single node that starts with its clock weeks ahead deletes nothing by age, until the clock is right', async (t) => {
  const cluster = await start(1);
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  ctl(node, 'channel', 'create', 'month', '-max-age', '720h');
  ctl(node, 'send', 'month', 'fresh');
  ctl(node, 'create', 'trashed');
  await call(node, 'Messenger/TrashChannel', { channelId: 'trashed' });
  ctl(node, 'channel', 'create', 'minute', '-max-age', '1min');
  ctl(node, 'send', 'minute', 'brief');
  await cluster.stopNode(0);
  setClock(node, 31 * DAY_MS);
  await cluster.ready(cluster.startNode(0));
  for (const name of ['retention', 'empty_trash']) {
    await until(`a round of ${name}`, async () => {
      const metrics = await (await fetch(`http://${node.http}/metrics`)).text();
      return new RegExp(`job_last_success_timestamp_seconds{name="${name}"} [1-9]`).test(metrics);
    });
  }
  const left = async () => [
    (await history(node, 'month')).length,
    (await call(node, 'Messenger/ListTrash', {})).json.channels.length,
  ];
  assert.deepEqual(await left(), [1, 1]);
  assert.match(ctl(node, 'status'), /CLOCK JUMPED/);

  setClock(node, HOUR_MS);
  await until('retention to go on', async () => (await history(node, 'minute')).length === 0);
  assert.deepEqual(await left(), [1, 1]);
});
