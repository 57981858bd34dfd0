// Every library sends and reads while nodes crash, freeze, restart and are replaced.
// Long: it kills nodes and waits for timeouts.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { freePorts, runDaemon, until } from '../integration/lib/cluster.mjs';
import { ctl } from '../integration/lib/ctl.mjs';
import { saveSecret } from '../integration/lib/logins.mjs';
import { parseMetrics } from '../integration/lib/prometheus.mjs';
import { RECIPES, startProxy } from '../integration/lib/recipes.mjs';
import { assertError, forAll } from './lib/drivers.mjs';
import { Scene, deadNode } from './lib/scene.mjs';
import { Traffic } from './lib/traffic.mjs';

describe('three nodes', () => {
  const scene = new Scene({ size: 3, extra: 'http: {trusted_proxies: [127.0.0.1]}' });
  const proxies = [];
  const traffic = [];

  afterEach(async () => {
    await Promise.all(traffic.splice(0).map((each) => each.stop()));
    for (const node of scene.cluster.nodes) node.process.resume();
    await scene.closeClients();
    await scene.cluster.leader();
  });
  after(() => Promise.all(proxies.map((proxy) => proxy.stop())));

  const startTraffic = (route, options) =>
    scene.each(async (driver) => traffic.push(await Traffic.start(scene, driver, route, options)));
  const progress = () => forAll(traffic, (each) => each.progress());

  async function verify() {
    await scene.cluster.leader();
    await forAll(traffic, (each) => each.verify());
  }

  async function restart(node) {
    await scene.cluster.ready(scene.cluster.startNode(node.index));
  }

  async function startProxyTraffic(recipe) {
    const ports = await freePorts(2);
    const { proxy, authority } = await startProxy(
      recipe,
      mkdtempSync(join(scene.dir, 'proxy-')),
      scene.cluster.nodes,
      ports,
    );
    proxies.push(proxy);
    const [http, grpc] = ports.map((port) => `127.0.0.1:${port}`);
    await startTraffic(recipe.name, { nodes: [{ http, grpc }], caFile: authority.cert });
  }

  scene.test('a dead first address is skipped', async (driver) => {
    const client = await scene.connect(driver, { nodes: [await deadNode(), ...scene.cluster.nodes] });
    assert.equal(await client.send({ channel: await scene.channel(), text: 'hello' }), 1);
  });

  test('a client that is given a name of a follower writes to the leader', async () => {
    const [follower] = scene.cluster.followersOf(await scene.cluster.leader());
    const forwards = async () =>
      parseMetrics(
        await (await fetch(`http://${follower.http}/metrics`, { headers: scene.cluster.metadata })).text(),
      ).get('raftogram_forwards_total').samples[0].value;
    const channel = await scene.channel();
    const clients = await scene.each((driver) =>
      scene.connect(driver, { nodes: [{ [driver.port]: follower[driver.port].replace('127.0.0.1', 'localhost') }] }),
    );
    await until('a round of sends that the follower does not forward', async () => {
      const count = await forwards();
      await Promise.all(clients.map((client) => client.send({ channel, text: 'hello' })));
      return (await forwards()) === count;
    });
  });

  test('without discovery, a client writes through its follower and uses no other node', async () => {
    const [follower] = scene.cluster.followersOf(await scene.cluster.leader());
    const channel = await scene.channel();
    const clients = await scene.each((driver) => scene.connect(driver, { nodes: [follower], discovery: false }));
    await scene.each((_, i) => clients[i].send({ channel, text: 'forwarded' }));
    await scene.cluster.kill(follower.index);
    try {
      await scene.each((_, i) => clients[i].sendError({ channel, text: 'lost' }, { timeoutMs: 1000 }));
    } finally {
      await restart(follower);
    }
    await scene.each((_, i) => clients[i].send({ channel, text: 'the given address is tried again' }));
  });

  const recipes = RECIPES.filter(({ file }) => !file.includes('-path'));
  test(
    'nothing is lost, repeated or reordered, directly and behind proxies',
    Object.assign({}, ...recipes.map(({ options }) => options)),
    async (t) => {
      const { cluster } = scene;
      await Promise.all([startTraffic('all addresses'), ...recipes.map(startProxyTraffic)]);

      t.diagnostic('kill -9 of the leader');
      const killed = await cluster.leader();
      await cluster.kill(killed.index);
      await progress().finally(() => restart(killed));

      t.diagnostic('SIGSTOP of the leader');
      const frozen = await cluster.leader();
      await frozen.process.pause();
      await progress();
      frozen.process.resume();

      t.diagnostic('a graceful restart of the leader');
      const stopped = await cluster.leader();
      await cluster.stopNode(stopped.index);
      await progress().finally(() => restart(stopped));

      t.diagnostic('kill -9 of all nodes');
      await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
      await Promise.all(cluster.nodes.map(restart));
      await progress();
      await verify();
    },
  );

  test('clients follow the cluster when every member is replaced', async () => {
    const { cluster } = scene;
    const leader = await cluster.leader();
    await startTraffic('one address', { nodes: [leader] });
    // The leader goes first. The clients are connected to it, so they look for members while they still know some.
    for (const old of [leader, ...cluster.followersOf(leader)]) {
      await cluster.leader();
      const node = cluster.startNode((await cluster.enlist()).index);
      old.process.isAskedToEnd = true;
      const request = {
        oldNodeId: old.id,
        new: { nodeId: node.id, raftAddr: node.raft, grpcAddr: node.grpc, httpAddr: node.http },
      };
      await until('the previous change to end', () => scene.call('ReplaceMember', request));
      await until(`${old.id} to be removed`, () => !old.process.isRunning);
      await progress();
    }
    await verify();
  });
});

describe('a cluster that is restored from a backup', () => {
  const scene = new Scene({ size: 1 });
  let channel;
  let questions;
  let readers;

  before(async () => {
    const { cluster } = scene;
    const [node] = cluster.nodes;
    const backup = join(scene.dir, 'backup');
    channel = await scene.channel(['saved'], 'news');
    questions = await scene.channel(['saved']);
    await ctl(['backup', 'save', backup, '-addr', node.grpc], {
      env: { RAFTOGRAM_TOKEN_FILE: saveSecret(scene.dir, 'token', scene.operatorToken) },
    });
    await scene.say(channel, 'lost');
    await scene.say(questions, 'lost', scene.drivers.map(({ name }) => `@${name}`).join(' '));
    readers = await scene.each(async (driver) => {
      const start = async (op, fields) => {
        const call = (await scene.connect(driver, { role: 'news' })).start(op, fields);
        await call.received('lost');
        return call;
      };
      const subscription = await start('subscribe', { channel, after: 0 });
      const busy = (await scene.connect(driver, { subject: driver.name })).start('consume', {
        channel: questions,
        replies: ['pong'],
        step: true,
      });
      await busy.received('saved');
      return {
        subscription,
        busy,
        position: await subscription.position(),
        one: await start('consume', { channel }),
        all: await start('consume'),
      };
    });

    await cluster.kill(node.index);
    rmSync(node.dataDir, { recursive: true });
    assert.equal((await runDaemon(['-config', node.configPath, '-restore', backup])).code, 0);
    await cluster.ready(cluster.startNode(node.index));
    // The old cursors are valid sequences again.
    for (const each of [channel, questions]) await scene.say(each, 'in place of the lost one', 'next');
  });

  for (const [key, what] of [
    ['subscription', 'a subscription'],
    ['one', 'a consumer of one channel'],
    ['all', 'a consumer of all channels'],
  ]) {
    scene.test(`ends ${what}`, async (_, i) => {
      assertError(await readers[i][key].error(), { type: 'clusterChanged', reason: 'CLUSTER_CHANGED' });
      assert.deepEqual(readers[i][key].texts, ['saved', 'lost']);
    });
  }

  scene.test('gets neither marks nor replies for the messages that it has lost', async (driver, i) => {
    readers[i].busy.release();
    assertError(await readers[i].busy.error(), { type: 'clusterChanged' });
    assert.deepEqual(await scene.stored(questions), ['saved', 'in place of the lost one', 'next']);
    assert.equal(await scene.mark(questions, driver.name), 0);
  });

  scene.test('rejects a stored cursor', async (driver, i) => {
    const { cursor, clusterId } = readers[i].position;
    const client = await scene.connect(driver);
    assertError(await client.start('subscribe', { channel, after: cursor, clusterId }).error(), {
      type: 'clusterChanged',
    });
  });
});
