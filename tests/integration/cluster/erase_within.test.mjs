// What is deleted for good leaves every file of every node within defaults.erase_within, without a command.
// Long: it waits for several periods.
import assert from 'node:assert/strict';
import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { upload } from '../lib/files.mjs';
import { filesWith } from '../lib/space.mjs';

/** @typedef {import('node:test').TestContext} Context */
/** @typedef {{ id: string, index: number, dataDir: string, http: string, configPath: string, process: any }} Member */

/** @param {string} period */
const settings = (period) => `defaults: {erase_within: ${period}}
files: {quota: 4MiB}
search: {enabled: true}
backups: {dir: BACKUPS, unencrypted: true}`;

const ROLE = `    manager: {channels: {"*": [manage]}, kv: {"*": [write]}}`;

class Scene {
  /** @param {any} team */
  constructor(team) {
    this.team = team;
    this.cluster = team.cluster;
    /** @type {Member[]} */
    this.nodes = team.cluster.nodes;
  }

  /** @param {Context} t @param {string} period @param {object} [options] */
  static async start(t, period, options = { size: 1 }) {
    const scene = new Scene(await Team.create({ ...options, auth: ROLE }));
    t.after(() => scene.team.destroy());
    const auth = scene.cluster.extra;
    scene.configure = (/** @type {string} */ value) => {
      const more = settings(value).replace('BACKUPS', join(scene.cluster.dir, 'backups'));
      scene.cluster.extra = (/** @type {Member} */ node) => `${auth(node)}\n${more}`;
      scene.cluster.writeConfigs();
    };
    scene.configure(period);
    await scene.team.start();
    return scene;
  }

  /** Sets the period for the next start. @type {(period: string) => void} */
  configure = () => {};

  /** @param {string} method @param {object} [request] */
  call(method, request) {
    return this.team.call(this.team.root, method, request);
  }

  /** For what an admin may not do. @param {string} method @param {object} request */
  manage(method, request) {
    return this.team.call(bearer(this.team.issuer.token('manager', ['manager'])), method, request);
  }

  /** @param {string} text @param {object} [more] @returns {Promise<string>} its sequence */
  async say(text, more) {
    return (await this.call('SendMessage', { channelId: 'a', payload: Buffer.from(text), ...more })).sequence;
  }

  /** @param {string} targetSequence */
  remove(targetSequence) {
    return this.say('', { kind: 'DELETE', targetSequence });
  }

  /** @param {string} word @param {Member[]} [nodes] */
  filesWith(word, nodes = this.nodes) {
    return nodes.flatMap((node) => filesWith(node.dataDir, word));
  }

  /** A scan can miss a file that is being replaced, so it counts only between two erasures.
   * @param {string} word @param {Member[]} [nodes] */
  async awaitGone(word, nodes = this.nodes) {
    const isGone = async (/** @type {Member} */ node) =>
      !(await isPending(node)) && filesWith(node.dataDir, word).length === 0 && !(await isPending(node));
    const isPending = (/** @type {Member} */ node) => this.isPending(node);
    for (const node of nodes) await until(`${word} to leave ${node.id}`, () => isGone(node), { every: 200 });
  }

  /** @param {Member} node */
  async isPending(node) {
    const metrics = await (await fetch(`http://${node.http}/metrics`, { headers: this.team.operator })).text();
    assert.match(metrics, /^raftogram_erasure_pending [01]$/m);
    return /^raftogram_erasure_pending 1$/m.test(metrics);
  }

  /** @param {Member} node @param {string} query */
  search(node, query) {
    return this.team.grpc(node, this.team.root, 'SearchMessages', { query });
  }

  /** Waits until the word is in the search index of every running node. @param {string} word */
  async awaitIndexed(word) {
    for (const node of this.cluster.running)
      await until(`the index of ${node.id}`, async () => (await this.search(node, word)).hits.length);
  }

  async restart() {
    this.cluster.closeClients();
    this.cluster.startAll();
    await this.cluster.leader();
    for (const node of this.nodes) await this.cluster.ready(node);
  }
}

/** @param {Member} node @param {string} event @returns {number[]} */
const timesOf = (node, event) => node.process.events(event).map((/** @type {any} */ line) => Date.parse(line.time));
/** @param {number} ms */
const pass = (ms, end = Date.now() + ms) => until(`${ms} ms to pass`, () => Date.now() > end);

/** Each stores the word, and returns the step that deletes it.
 * @type {Record<string, (scene: Scene, word: string) => Promise<() => Promise<unknown>>>} */
const WAYS = {
  async deletion(scene, word) {
    const sequence = await scene.say(word);
    await scene.awaitIndexed(word);
    return () => scene.remove(sequence);
  },
  async rewrite(scene, word) {
    const targetSequence = await scene.say(word);
    return () => scene.say('corrected', { kind: 'EDIT', targetSequence, erasesEarlier: true });
  },
  async purge(scene, word) {
    await scene.call('CreateChannel', { channelId: 'purged' });
    const upToSequence = await scene.say(word, { channelId: 'purged' });
    return () => scene.call('PurgeChannel', { channelId: 'purged', upToSequence });
  },
  async leftover(scene, word) {
    const channelId = 'edited';
    await scene.call('CreateChannel', { channelId });
    const targetSequence = await scene.say('original', { channelId });
    await scene.say(word, { channelId, kind: 'EDIT', targetSequence });
    return () => scene.call('PurgeChannel', { channelId, upToSequence: targetSequence });
  },
  async limit(scene, word) {
    await scene.call('CreateChannel', { channelId: 'short', retention: { maxMessages: 1 } });
    await scene.say(word, { channelId: 'short' });
    return () => scene.say('next', { channelId: 'short' });
  },
  async age(scene, word) {
    await scene.call('CreateChannel', { channelId: 'old' });
    await scene.say(word, { channelId: 'old' });
    return () => scene.manage('UpdateChannel', { channelId: 'old', retention: { maxAgeMs: 1000, expireNewest: true } });
  },
  async channel(scene, word) {
    await scene.call('CreateChannel', { channelId: 'doomed', name: word });
    return () => scene.manage('DeleteChannel', { channelId: 'doomed' });
  },
  async file(scene, word) {
    const { fileId } = await upload(scene.nodes[0], 'a', Buffer.from(word), { headers: scene.team.root });
    await scene.say('attached', { fileIds: [fileId] });
    return () => scene.call('DeleteUserFiles', { userId: 'root' });
  },
  async scheduled(scene, word) {
    const message = { channelId: 'a', payload: base64(word) };
    const request = { message, sendUnixMs: Date.now() + 3600000 };
    const { scheduled } = await scene.team.connect(scene.nodes[0], scene.team.root, 'ScheduleMessage', request);
    return () => scene.call('CancelScheduled', { scheduledId: scheduled.scheduledId });
  },
  async key(scene, word) {
    const propose = (/** @type {object} */ change) =>
      scene.manage('Propose', { data: Buffer.from(JSON.stringify(change)) });
    await propose({ op: 'SET', key: 'k', value: word });
    return () => propose({ op: 'DELETE', key: 'k' });
  },
  async release(scene, word) {
    await scene.call('SetHold', { holdId: 'case', channelIds: ['a'] });
    const count = timesOf(scene.nodes[0], 'disk_erasure_finished').length;
    await scene.remove(await scene.say(word));
    await until('an erasure under the hold', () => timesOf(scene.nodes[0], 'disk_erasure_finished').length > count);
    return () => scene.call('ReleaseHold', { holdId: 'case' });
  },
};

test('each way of deleting starts an erasure by itself', async (t) => {
  const scene = await Scene.start(t, '1s');
  await scene.say('keptword');
  for (const [name, store] of Object.entries(WAYS)) {
    await t.test(name, async () => {
      const word = `zq${name}word`;
      const remove = await store(scene, word);
      assert.notDeepEqual(scene.filesWith(word), []);
      await remove();
      await scene.awaitGone(word);
    });
  }
  await scene.awaitIndexed('keptword');
});

test('a node where nothing was deleted does not rewrite its store, also after a kill', async (t) => {
  const scene = await Scene.start(t, '1s');
  const [node] = scene.nodes;
  const inode = () => statSync(join(node.dataDir, 'store', 'data.mdb')).ino;
  const before = inode();
  const ann = await scene.team.join('ann', ['member']);
  const { fileId } = await upload(node, 'a', Buffer.from('contents'), { headers: scene.team.root });
  const targetSequence = await scene.say('first', { fileIds: [fileId], mentioned: { userIds: ['ann'] } });
  await scene.say('edited', { kind: 'EDIT', targetSequence });
  await scene.say('👍', { kind: 'REACTION', targetSequence });
  await scene.say('reply', { targetSequence });
  await scene.team.call(ann, 'MarkRead', { channelId: 'a', sequence: targetSequence });
  await scene.team.call(ann, 'Logout', {});
  await pass(2000);
  assert.deepEqual(timesOf(node, 'erased'), []);
  await scene.cluster.kill(0);
  await scene.restart();
  await pass(2000);
  assert.deepEqual(timesOf(node, 'erased'), []);
  assert.equal(inode(), before);
  const { eraseWithinMs, backupsKeptMs } = await scene.call('GetRetentionPolicy');
  assert.deepEqual([eraseWithinMs, backupsKeptMs].map(Number), [1000, 28 * 86400000]);
  const ofMember = await scene.team.call(await scene.team.join('bob', ['member']), 'GetRetentionPolicy');
  assert.deepEqual([ofMember.eraseWithinMs, ofMember.backupsKeptMs].map(Number), [0, 0]);
});

test('under constant deletions the nodes take turns, each at most twice in a period', async (t) => {
  const PERIOD_MS = 4000;
  const scene = await Scene.start(t, `${PERIOD_MS}ms`, { size: 3 });
  await scene.say('keptword');
  await scene.awaitIndexed('keptword');
  await until(
    'three erasures on every node',
    async () => {
      await scene.remove(await scene.say('zqconstant'));
      return scene.nodes.every((node) => timesOf(node, 'disk_erasure_finished').length >= 3);
    },
    { every: 200, timeout: 90000 },
  );
  await scene.awaitGone('zqconstant');
  const turns = scene.nodes.flatMap((node) => {
    const ends = timesOf(node, 'disk_erasure_finished');
    for (let i = 2; i < ends.length; i++) assert.ok(ends[i] - ends[i - 2] >= PERIOD_MS, `${node.id}: ${ends.join()}`);
    return ends;
  });
  // A node keeps its turn for a second after that, for its index.
  turns.sort((a, b) => a - b);
  for (let i = 1; i < turns.length; i++) assert.ok(turns[i] - turns[i - 1] >= 1000, turns.join());
  await scene.awaitIndexed('keptword');
});

test('the others do not wait for a node that is down, and it erases when it is back', async (t) => {
  const scene = await Scene.start(t, '2s', { size: 3 });
  const sequence = await scene.say('zqdownword');
  await scene.awaitIndexed('zqdownword');
  const [down] = scene.cluster.followersOf(await scene.cluster.leader());
  await scene.cluster.kill(down.index);
  await scene.remove(await scene.say('zqmissedword'));
  await scene.remove(sequence);
  for (const word of ['zqdownword', 'zqmissedword']) await scene.awaitGone(word, scene.cluster.running);
  assert.notDeepEqual(scene.filesWith('zqdownword', [down]), []);
  await scene.cluster.startNode(down.index).process.event('snapshot_installed');
  await down.process.event('disk_erasure_finished');
  for (const word of ['zqdownword', 'zqmissedword']) assert.deepEqual(scene.filesWith(word), []);
});

test('a kill at any step only delays the erasure', async (t) => {
  const scene = await Scene.start(t, '1s');
  const [node] = scene.nodes;
  const seen = (/** @type {string} */ event) => {
    const count = timesOf(node, event).length;
    return () => timesOf(node, event).length > count;
  };
  const moments = {
    atonce: () => () => true,
    pending: () => () => scene.isPending(node),
    log: () => seen('log_compacted'),
    store: () => seen('erased'),
  };
  for (const [name, watch] of Object.entries(moments)) {
    const word = `zq${name}word`;
    const remove = await WAYS.deletion(scene, word);
    const isReached = watch();
    await remove();
    await until(name, isReached, { every: 1 });
    await scene.cluster.kill(0);
    await scene.restart();
    await scene.awaitGone(word);
  }
});

test('restarts and a restore neither start the period again nor lose the deletion', async (t) => {
  const scene = await Scene.start(t, '7d');
  const [node] = scene.nodes;
  const saved = join(scene.cluster.dir, 'saved');
  const sequence = await scene.say('zqrestoredword');
  await scene.remove(sequence);
  await pass(8000);
  assert.deepEqual(timesOf(node, 'erased'), []);
  assert.equal(await scene.isPending(node), false);
  await scene.cluster.stopNode(0);
  assert.equal((await runDaemon(['-config', node.configPath, '-salvage', saved])).code, 0);

  // Half of this period has passed since the deletion, so the work is due from the start.
  scene.configure('16s');
  for (const isRestored of [false, true]) {
    if (isRestored) {
      await scene.cluster.stopNode(0);
      rmSync(node.dataDir, { recursive: true });
      assert.equal((await runDaemon(['-config', node.configPath, '-restore', saved, '-keep-credentials'])).code, 0);
    }
    const startedMs = Date.now();
    await scene.restart();
    const { due_unix_ms: dueMs } = await node.process.event('disk_erasure_finished');
    assert.ok(dueMs > 0 && dueMs <= startedMs);
    assert.deepEqual(scene.filesWith('zqrestoredword'), []);
  }
});

test('finalizing begins it, also for what was deleted before', async (t) => {
  const scene = await Scene.start(t, '1s', { size: 1, maxFormat: 13 });
  await scene.remove(await scene.say('zqearlyword'));
  await scene.cluster.liftMaxFormat();
  await pass(2000);
  assert.notDeepEqual(scene.filesWith('zqearlyword'), []);
  assert.equal(Number((await scene.call('GetRetentionPolicy')).eraseWithinMs), 0);
  await scene.call('FinalizeUpgrade');
  await scene.awaitGone('zqearlyword');
});
