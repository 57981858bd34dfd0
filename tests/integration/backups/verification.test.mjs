// A node reads its backups back, and repairs them or says that it cannot.
// Long: it waits for schedules.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { attach } from '../lib/attachments.mjs';
import { YEAR_MS, setClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';
import {
  bucketOf,
  change,
  create,
  listed,
  objectsOf,
  offline,
  offlineJson,
  restartWith,
  section,
  statusOf,
  statusText,
  take,
  untilStatus,
} from '../lib/schedules.mjs';

const KEY = `AGE-SECRET-KEY-1${'GFPYYSJZ'.repeat(6)}GFPQ4EGAEX`;

const flipped = (bytes, at = bytes.length >> 1) => bytes.map((byte, i) => (i === at ? byte ^ 1 : byte));
const flip = (path, at) => writeFileSync(path, flipped(readFileSync(path), at));

// The pass that is under way may have gone past the damage.
async function awaitWholePass(cluster, node) {
  for (let i = 0, sinceMs = Date.now(); i < 2; i += 1) {
    sinceMs = Number(
      (await untilStatus('a pass', cluster, node, (status) => Number(status.lastVerifiedUnixMs) > sinceMs))
        .lastVerifiedUnixMs,
    );
  }
  return untilStatus('the end of the run', cluster, node, ({ isRunning }) => !isRunning);
}

test('an idle node repairs the old object that all backups share, and a damaged note', async (t) => {
  const [cluster, node] = await create(t, { verify_every: '1s' });
  await cluster.client(node).createChannel({ channelId: 'old' });
  await cluster.client(node).createChannel({ channelId: 'new' });
  await cluster.client(node).send({ channelId: 'old', payload: randomBytes(50000) });
  for (let i = 0; i < 3; i += 1) {
    await cluster.client(node).send({ channelId: 'new', payload: randomBytes(8) });
    await take(cluster, node);
  }
  const [path, ...others] = objectsOf(node, /\/data\//).filter((each) => statSync(each).size > 50000);
  const bytes = readFileSync(path);
  assert.deepEqual(others, []);
  flip(path);
  flip(objectsOf(node, /notes\/node-/)[0], 6);
  assert.equal(Number((await node.process.event('backups_repaired')).damaged), 0);
  const { error, damagedCount, isUnowned, lastVerifiedUnixMs } = await awaitWholePass(cluster, node);
  assert.deepEqual([error, damagedCount, isUnowned, readFileSync(path).equals(bytes)], ['', 0, false, true]);
  for (const id of await listed(node)) await offline(node, ['fetch', id, join(cluster.dir, 'fetched')]);

  await restartWith(cluster, { verify_every: '7d' });
  assert.ok(
    (await metric(node, 'raftogram_backup_last_verified_timestamp_seconds')) >= Math.floor(lastVerifiedUnixMs / 1000),
  );
  assert.match(await statusText(node), /last complete verification/);
});

test('a verification that a wrong clock has dated in the future does not count', async (t) => {
  const [cluster, node] = await create(t, { verify_every: '1s' });
  await change(cluster, node);
  setClock(node, YEAR_MS);
  await restartWith(cluster, { verify_every: '1s' });
  await untilStatus('a pass', cluster, node, (status) => Number(status.lastVerifiedUnixMs) > Date.now() + YEAR_MS / 2);
  await restartWith(cluster, { verify_every: '7d' });
  setClock(node, 0);
  await until(
    'the date to be dropped',
    async () => (await metric(node, 'raftogram_backup_last_verified_timestamp_seconds')) <= Date.now() / 1000,
  );
});

test('a backup that cannot be repaired shows until it is pruned, and is tried only once', async (t) => {
  const [cluster, node] = await create(t, { verify_every: '1s' });
  const lost = await change(cluster, node);
  await change(cluster, node);
  for (const path of objectsOf(node, new RegExp(`data/${lost}`))) rmSync(path);
  await node.process.event('backups_repaired');
  await untilStatus('the repair', cluster, node, ({ damagedCount, error }) => damagedCount === 1 && !error);
  const repairs = node.process.events('backups_repaired').length;
  await awaitWholePass(cluster, node);
  assert.equal(node.process.events('backups_repaired').length, repairs);
  assert.match(await statusText(node), /BACKUPS DAMAGED: 1 /);
  assert.equal(await metric(node, 'raftogram_backup_damaged'), 1);
  assert.deepEqual(
    (await offlineJson(node, ['list'])).backups.filter(({ isDamaged }) => isDamaged).map(({ id }) => id),
    [lost],
  );
  await offline(node, ['prune', '-before', new Date().toISOString()]);
  await untilStatus('the pruning', cluster, node, ({ damagedCount }) => damagedCount === 0);
});

test('backup now reports and replaces objects that are gone or truncated, with and without a change', async (t) => {
  const [cluster, node] = await create(t);
  await change(cluster, node);
  const findings = () => node.process.events('backup_damaged').length;
  const takeOnly = async () => (await take(cluster, node)).backupId;
  for (const [harm, backUp] of [
    [rmSync, takeOnly],
    [truncateSync, takeOnly],
    [rmSync, change],
  ]) {
    const before = findings();
    for (const path of objectsOf(node, /\/data\//)) harm(path);
    await offline(node, ['fetch', await backUp(cluster, node), join(cluster.dir, 'fetched')]);
    await until('a finding', () => findings() > before);
  }
});

test('an older backup that vanishes shows as damaged until it is given up', async (t) => {
  const [cluster, node] = await create(t, { verify_every: '1s' });
  const lost = await change(cluster, node);
  await change(cluster, node);
  for (const path of objectsOf(node, new RegExp(`catalog/v1-${lost}`))) rmSync(path);
  await node.process.event('backups_repaired');
  await change(cluster, node);
  assert.match(await statusText(node), /BACKUPS DAMAGED: 1 /);
  assert.equal((await offlineJson(node, ['prune'])).removedCount, 1);
  assert.equal((await awaitWholePass(cluster, node)).damagedCount, 0);
});

test('a last backup that has left the catalog is replaced at once', async (t) => {
  const [cluster, node] = await create(t);
  const lost = await change(cluster, node);
  for (const path of objectsOf(node, new RegExp(`catalog/v1-${lost}`))) rmSync(path);
  const { lastBackupId } = await untilStatus(
    'a backup',
    cluster,
    node,
    (status) => status.lastBackupId !== lost && !status.error,
  );
  assert.equal((await offlineJson(node, ['fetch', lastBackupId, join(cluster.dir, 'fetched')])).messageCount, '1');
  assert.equal((await node.process.event('backup_vanished')).id, lost);
  assert.equal(await metric(node, 'raftogram_backup_vanished_total'), 1);

  await cluster.kill(0);
  for (const [pattern, code] of [
    [`${lastBackupId}-done`, 0],
    ['-done', 1],
  ]) {
    for (const path of objectsOf(node, new RegExp(pattern))) rmSync(path);
    assert.match(
      (await offline(node, ['fetch', 'latest', join(cluster.dir, 'fetched')], { code })).stderr,
      /empty files/,
    );
  }
});

for (const hasKey of [false, true]) {
  test(`-skip-damaged fetches a backup whose empty files are lost, ${hasKey ? 'with' : 'without'} a key`, async (t) => {
    const keys = {};
    const prepare = (node) => {
      if (hasKey) writeFileSync((keys.key_file = `${node.backups}.key`), KEY, { mode: 0o600 });
    };
    const [cluster, node] = await create(t, keys, { prepare });
    const [first, last, file] = [
      await change(cluster, node),
      await change(cluster, node),
      join(cluster.dir, 'fetched'),
    ];
    await cluster.kill(0);
    const { takenUnixMs } = await offlineJson(node, ['fetch', last, file]);
    async function rescue(id) {
      const { stdout, stderr } = await offline(node, ['fetch', id, file, '-skip-damaged', '-o', 'json']);
      return { ...JSON.parse(stdout), stderr };
    }
    for (const path of objectsOf(node, new RegExp(`${last}-done`))) rmSync(path);
    assert.equal((await rescue('latest')).messageCount, '2');
    for (const path of objectsOf(node, /-claim|-done/)) rmSync(path);
    assert.match((await offline(node, ['fetch', 'latest', file], { code: 1 })).stderr, /-skip-damaged/);
    const rescued = await rescue('latest');
    assert.deepEqual([rescued.messageCount, rescued.takenUnixMs], ['2', hasKey ? takenUnixMs : '0']);
    assert.match(rescued.stderr, new RegExp(`${last} is not listed`));
    assert.equal((await rescue(first)).messageCount, '1');

    // An index counts neither under another run's name, nor if it is damaged.
    for (const path of objectsOf(node, new RegExp(`${last}-index`)))
      renameSync(path, path.replace(last, '00000099-00000001'));
    assert.equal((await rescue('latest')).messageCount, '1');
    for (const path of objectsOf(node, /-index/)) flip(path);
    await offline(node, ['fetch', 'latest', file, '-skip-damaged'], { code: 1 });
  });
}

test('verify says once that it cannot mark the backups, and then promises no repair', async (t) => {
  const [cluster, node] = await create(t);
  await change(cluster, node);
  await cluster.kill(0);
  for (const path of objectsOf(node, /\/data\//)) rmSync(path);
  for (const path of objectsOf(node, /-index$/)) mkdirSync(path.replace(/index$/, 'damaged')); // also root cannot write that
  const { stderr } = await offline(node, ['verify'], { code: 1 });
  assert.equal(stderr.match(/cannot record/g).length, 1);
  assert.doesNotMatch(stderr, /sends again/);
});

async function createWithBucket(t, size, keys) {
  const store = await MockS3.start();
  store.markers = store.objects; // so that it lists them
  const cluster = await Cluster.start({ size, extra: section({ s3: bucketOf(store, 'backups/'), ...keys }) });
  t.after(() => cluster.destroy().finally(() => store.destroy()));
  const leader = await cluster.leader();
  await cluster.client(leader).createChannel({ channelId: 'a' });
  return { store, cluster, leader, id: await change(cluster, leader) };
}

test('a backup right after the loss of the last one, or of the whole bucket, does not hide that', async (t) => {
  const { store, cluster, leader, id } = await createWithBucket(t, 1);
  for (const [i, part] of [`${id}-done`, ''].entries()) {
    for (const key of [...store.objects.keys()].filter((each) => each.includes(part))) store.objects.delete(key);
    await take(cluster, leader);
    assert.equal(await metric(leader, 'raftogram_backup_vanished_total'), i + 1);
  }
});

test('the nodes of a bucket share the verification, and an object that cannot be read is no damage', async (t) => {
  const { store, cluster, leader, id } = await createWithBucket(t, 3, { verify_every: '1s' });
  const [key, bytes] = [...store.objects].find(([each]) => each.includes(`data/${id}`));
  store.objects.set(key, flipped(bytes));
  await until('the repair', () => store.objects.get(key).equals(bytes));
  await cluster.kill(cluster.followersOf(leader)[0].index);
  await untilStatus(
    'a pass',
    cluster,
    leader,
    ({ damagedCount, lastVerifiedUnixMs }) => damagedCount === 0 && Number(lastVerifiedUnixMs) > 0,
  );
  await awaitWholePass(cluster, leader);

  store.intercept = (request, response) => request.key === key && (refuse(response, 403, 'InvalidObjectState'), true);
  await until('the error', async () => /BACKUPS FAIL: .*InvalidObjectState/.test(await statusText(leader)), {
    every: 500,
  });
  assert.equal((await statusOf(cluster, leader)).damagedCount, 0);
  assert.match((await ctl(['backup', 'now', '-addr', leader.grpc])).stderr, /InvalidObjectState/);
  store.intercept = undefined;
  for (const node of cluster.running) await untilStatus('no error', cluster, node, ({ error }) => !error);
});

// backups_repair_test.c does the same to the other kinds of object.
for (const hasKey of [false, true]) {
  test(`any harm to a note or to a piece of a file in S3 is repaired, ${hasKey ? 'with' : 'without'} a key`, async (t) => {
    const store = await MockS3.start();
    store.markers = store.objects; // so that it lists them
    const keys = { s3: bucketOf(store, 'backups/'), ...(hasKey && { key_file: join(store.dir, 'key') }) };
    if (hasKey) writeFileSync(keys.key_file, KEY, { mode: 0o600 });
    const cluster = await Cluster.start({ size: 1, extra: `${section(keys)}\n${store.section({ prefix: 'files/' })}` });
    t.after(() => cluster.destroy().finally(() => store.destroy()));
    const [node] = cluster.nodes;
    await cluster.client(node).createChannel({ channelId: 'a' });
    await attach(cluster, 'a', randomBytes(100000));
    const { backupId } = await take(cluster, node);
    const objects = [...store.objects].filter(
      ([key, { length }]) => key.includes('/notes/') || (key.includes('/data/') && length > 100000),
    );
    assert.equal(objects.length, 3);
    for (const [key, { length }] of objects) {
      for (const harm of [(bytes) => flipped(bytes, 20), (bytes) => bytes.subarray(0, 20), () => undefined]) {
        const harmed = harm(store.objects.get(key));
        store.objects[harmed ? 'set' : 'delete'](key, harmed);
        if (key.includes('/data/')) await offline(node, ['verify'], { code: 1 });
        await take(cluster, node);
        const { error, damagedCount, isUnowned } = await statusOf(cluster, node);
        assert.deepEqual([error, damagedCount, isUnowned, store.objects.get(key).length], ['', 0, false, length]);
        assert.notEqual(store.objects.get(key), harmed);
      }
    }
    await offline(node, ['fetch', backupId, join(cluster.dir, 'fetched')]);
  });
}
