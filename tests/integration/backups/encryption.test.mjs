// An encrypted series, and the former ones that a new key or a restore leaves behind.
// Long: it needs age.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { YEAR_MS, setClock } from '../lib/clock.mjs';
import { runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { sha256 } from '../lib/files.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { BUILD, ROOT } from '../lib/paths.mjs';
import {
  change,
  create,
  listed,
  objectsOf,
  offline,
  offlineJson,
  restartWith,
  start,
  take,
} from '../lib/schedules.mjs';

const run = (program, args, input) => execFileSync(program, args, { input, stdio: 'pipe' });
const seriesOf = async (node) => (await ctl(['backup', 'series', '-addr', node.grpc])).stdout.trim();
const pruneArgs = (series, ...flags) => ['prune', '-cluster', series, '-before', new Date().toISOString(), ...flags];

// Lists a backup in a series, without its contents.
function addBackup(node, series, version, unixMs = Date.now()) {
  const catalog = join(node.backups, series, 'catalog');
  const [time, zero] = [unixMs.toString(16).padStart(12, '0'), '0'.repeat(16)];
  const paths = ['claim-00000000-00000000', 'index', `done-${time}-${zero}-${zero}-0`].map((part) =>
    join(catalog, `v${version}-00000099-00000001-${part}`),
  );
  mkdirSync(catalog, { recursive: true });
  for (const path of paths) writeFileSync(path, '');
  return paths;
}

test('with a key', needs(runs('age', '--version'), 'age is missing; ./do setup installs it'), async (t) => {
  const [cluster, node] = await create(t);
  const [key, file] = ['key', 'fetched'].map((name) => join(cluster.dir, name));
  const keyless = { configPath: join(cluster.dir, 'keyless.yaml') };
  cpSync(node.configPath, keyless.configPath);
  for (let i = 0; i < 3; i += 1) await change(cluster, node);
  const plain = await seriesOf(node);
  const secret = randomBytes(2000); // zstd stores it as it is
  run('age-keygen', ['-o', key]);
  renameSync(node.backups, `${node.backups}.disk`);
  await restartWith(cluster, { key_file: key });
  await assert.rejects(take(cluster, node), /not mounted/);
  await node.process.event('backup_key_changed');
  renameSync(`${node.backups}.disk`, node.backups);
  await cluster.client(node).send({ channelId: 'a', payload: secret });
  await take(cluster, node);
  const series = await seriesOf(node);

  await t.test('age opens every object that has data, and no name is a plain hash', async () => {
    const paths = objectsOf(node, new RegExp(`${series}/(data|catalog)/`));
    const opened = paths
      .filter((path) => statSync(path).size > 0)
      .map((path) => [path, run('age', ['-d', '-i', key, path])]);
    const chunks = opened.filter(([path]) => path.includes('/data/')).map(([, frame]) => run('zstd', ['-d'], frame));
    assert.ok(chunks.some((bytes) => bytes.includes(secret)));
    const { stateHash, messageCount } = await offlineJson(node, ['fetch', 'latest', file]);
    assert.equal(messageCount, '4');
    for (const hash of [stateHash, ...chunks.map(sha256)]) assert.ok(!paths.join().includes(hash));
    assert.equal((await take(cluster, node)).isUnchanged, true);
  });

  await t.test('fetch takes no unencrypted backup, and no old one for want of the key', async () => {
    assert.match(
      (await offline(node, ['fetch', 'latest', file, '-cluster', plain], { code: 1 })).stderr,
      /not encrypted.*forged/,
    );
    assert.match((await offline(keyless, ['fetch', 'latest', file], { code: 2 })).stderr, /needs its key/);
    for (const args of [['fetch', 'latest', file], ['verify'], ['prune']]) {
      assert.match(
        (await offline(keyless, [...args, '-cluster', series], { code: 1 })).stderr,
        /is encrypted; set backups.key_file/,
      );
    }
    const ids = await listed(node);
    for (const folder of ['catalog', 'data'])
      cpSync(join(node.backups, plain, folder), join(node.backups, series, folder), { recursive: true });
    assert.deepEqual(await listed(node), ids);
    await offline(node, ['verify']);
  });

  await t.test('a key that is lost fails the backups, and another begins a new series', async () => {
    writeFileSync(key, '');
    await assert.rejects(change(cluster, node), new RegExp(key));
    run('age-keygen', ['-o', `${key}.new`]);
    renameSync(`${key}.new`, key);
    const { backupId } = await take(cluster, node);
    const { backups, seriesOfOtherKeys } = await offlineJson(node, ['list']);
    assert.deepEqual([backups.map(({ id }) => id), seriesOfOtherKeys.sort()], [[backupId], [plain, series].sort()]);
    assert.match((await offline(node, ['list'])).stdout, new RegExp(`${plain} is not encrypted`));
  });

  await t.test('prune ends the former series without their keys, but not the current one', async () => {
    const current = await seriesOf(node);
    const unreadable = ['f'.repeat(32), current.slice(0, 16).padEnd(32, 'f')]; // of another chat, and of a key that is lost
    for (const name of unreadable) addBackup(node, name, 2);
    assert.match((await offline(node, pruneArgs(current, '-yes'), { code: 1 })).stderr, /no former series/);
    for (const name of unreadable) rmSync(join(node.backups, name), { recursive: true });
    addBackup(node, unreadable[0], 2, 1); // the lost chat, beside a node that was started empty
    assert.match((await offline(node, pruneArgs(unreadable[0], '-yes'), { code: 1 })).stderr, /no former series/);
    assert.match((await offline(node, ['fetch', 'latest', file])).stderr, /ffff has backups of another cluster/);
    rmSync(join(node.backups, unreadable[0]), { recursive: true });
    const [claim, index, done] = addBackup(node, unreadable[0], 2, 1);
    for (const path of [claim, done]) rmSync(path);
    assert.match((await offline(node, pruneArgs(unreadable[0], '-yes'), { code: 1 })).stderr, /lists no backup/);
    rmSync(index); // as an interrupted removal leaves it
    await offline(node, pruneArgs(unreadable[0], '-yes'));
    for (const former of [series, plain]) await offline(node, pruneArgs(former, '-yes'));
    assert.deepEqual(readdirSync(node.backups), [current]);
    await offline(node, ['fetch', 'latest', file, '-cluster', plain]);
  });
});

test('prune -before fails while the series from before a restore is left, and asks before it ends that', async (t) => {
  const [cluster, node] = await create(t);
  const [other, otherNode] = await create(t);
  await other.kill(0);
  cpSync(otherNode.backups, node.backups, { recursive: true });
  const [former, file] = [await seriesOf(node), join(cluster.dir, 'fetched')];
  await offline(node, ['fetch', await change(cluster, node), file]);
  await cluster.stopNode(0);
  rmSync(node.dataDir, { recursive: true });
  assert.equal((await runDaemon(['-config', node.configPath, '-restore', file])).code, 0);
  await start(cluster);
  await change(cluster, node);
  const current = await seriesOf(node);
  assert.match(
    (await offline(node, pruneArgs(current), { code: 1 })).stderr,
    new RegExp(`${former} is from before a restore`),
  );
  const later = addBackup(node, former, 1);
  assert.match((await offline(node, pruneArgs(current), { code: 1 })).stderr, new RegExp(`${former} .*still runs`));
  for (const path of later) rmSync(path);
  assert.equal((await offlineJson(node, pruneArgs(former))).keptCount, 1);
  assert.match((await offline(node, ['prune', '-cluster', former, '-yes'], { code: 2 })).stderr, /only with -before/);
  for (const [reply, code] of [
    ['no', 1],
    ['\x03', -2],
    ['yes', 0],
  ]) {
    const result = JSON.parse(
      run('python3', [
        join(ROOT, 'tests/integration/lib/terminal.py'),
        JSON.stringify([['Go on?', `${reply}\n`]]),
        join(BUILD, 'raftogramctl'),
        'backup',
        ...pruneArgs(former),
        '-config',
        node.configPath,
      ]),
    );
    assert.deepEqual([result.code, readdirSync(node.backups).includes(former)], [code, reply !== 'yes']);
    assert.match(result.screen, /for good/);
  }
  await offline(node, pruneArgs(current));
  assert.equal(readdirSync(node.backups).length, 2);
});

test(
  'prune knows the former series after an older backup is restored under a new key',
  needs(runs('age', '--version'), 'age is missing; ./do setup installs it'),
  async (t) => {
    const keys = {};
    const [cluster, node] = await create(t, keys, {
      prepare: (each) => run('age-keygen', ['-o', (keys.key_file = `${each.backups}.key`)]),
    });
    const [former, file] = [await seriesOf(node), join(cluster.dir, 'fetched')];
    await offline(node, ['fetch', await change(cluster, node), file]);
    for (let i = 0; i < 30; i += 1) await cluster.client(node).send({ channelId: 'a', payload: randomBytes(8) });
    await take(cluster, node);
    await cluster.stopNode(0);
    for (const path of [node.dataDir, keys.key_file]) rmSync(path, { recursive: true });
    run('age-keygen', ['-o', keys.key_file]);
    assert.equal((await runDaemon(['-config', node.configPath, '-restore', file])).code, 0);
    await start(cluster);
    await change(cluster, node);
    const current = await seriesOf(node);
    assert.match(
      (await offline(node, pruneArgs(current), { code: 1 })).stderr,
      new RegExp(`${former} is from before a restore`),
    );
    assert.match((await offline(node, pruneArgs(former, '-yes'))).stderr, /for good, with its newest backup/);
    assert.deepEqual(readdirSync(node.backups), [current]);
  },
);

test('prune -before removes a backup with a date in the future, or fails', async (t) => {
  const [cluster, node] = await create(t, {}, { prepare: (each) => setClock(each, 0) });
  const series = await seriesOf(node);
  const secret = randomBytes(2000);
  const { sequence } = await cluster.client(node).send({ channelId: 'a', payload: secret });
  setClock(node, YEAR_MS);
  await take(cluster, node);
  assert.match((await offline(node, pruneArgs(series), { code: 1 })).stderr, /date in the future/);
  assert.match((await offline(node, ['list'])).stdout, /date in the future/);
  setClock(node, 0);
  await cluster.client(node).send({ channelId: 'a', kind: 'DELETE', targetSequence: sequence });
  await take(cluster, node);
  await offline(node, pruneArgs(series));
  assert.ok(!objectsOf(node, /\/data\//).some((path) => readFileSync(path).includes(secret.subarray(900, 1000))));
});
