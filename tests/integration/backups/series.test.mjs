// raftogramctl backup list, fetch, verify and prune, on what a node has stored in a directory and in a real bucket.
// Long: it waits for SeaweedFS to start.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, readFileSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { assertServes, attach } from '../lib/attachments.mjs';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { BUILD, ROOT } from '../lib/paths.mjs';
import { S3Server, needsS3 } from '../lib/s3.mjs';
import {
  bucketOf,
  listed,
  offline as run,
  offlineJson as json,
  say,
  section,
  take,
  untilStatus,
} from '../lib/schedules.mjs';

async function create(t, extra) {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  cluster.extra = () => extra(cluster);
  cluster.writeConfigs();
  return [cluster, cluster.nodes[0]];
}

async function start(cluster) {
  cluster.startAll();
  await cluster.ready(await cluster.leader());
}

async function startWithChannel(cluster) {
  await start(cluster);
  await untilStatus('a first backup', cluster, cluster.nodes[0], (status) => status.lastBackupId && !status.isRunning);
  await cluster.client(cluster.nodes[0]).createChannel({ channelId: 'a' });
}

async function restore(t, file, extra) {
  const [cluster, node] = await create(t, () => extra);
  const { code, stderr } = await runDaemon(['-config', node.configPath, '-restore', file]);
  assert.equal(code, 0, stderr);
  await start(cluster);
  return [cluster, node];
}

test('a series in a directory', async (t) => {
  const [cluster, node] = await create(t, ({ dir }) => section({ dir: join(dir, 'backups'), verify_every: 0 }));
  const [dir, file] = ['backups', 'fetched'].map((name) => join(cluster.dir, name));
  const message = { channelId: 'a', payload: Buffer.from('once'), clientMessageId: 'first' };
  const chunks = () =>
    readdirSync(dir, { recursive: true })
      .filter((name) => name.includes('/data/'))
      .map((name) => join(dir, name));

  await t.test('is empty at first, which only list accepts', async () => {
    assert.deepEqual(await json(node, ['list']), { backups: [] });
    assert.match((await run(node, ['verify'], { code: 1 })).stderr, /no backups in/);
    assert.match((await run(node, ['fetch', 'latest', file], { code: 1 })).stderr, /no backups in/);
    assert.match((await run(node, ['prune', '-before', '2100-01-01T00:00:00Z'], { code: 1 })).stderr, /no backups in/);
  });

  await t.test('says where a relative directory was looked for', async () => {
    const configPath = join(cluster.dir, 'relative.yaml');
    writeFileSync(configPath, readFileSync(node.configPath, 'utf8').replace(dir, './no-such-backups'));
    assert.match((await run({ configPath }, ['list'])).stderr, /working directory/);
    assert.match((await run({ configPath }, ['verify'], { code: 1 })).stderr, /working directory/);
  });

  await t.test('gives a file with the state hash and the client ids of the cluster', async () => {
    await startWithChannel(cluster);
    const sent = await cluster.client(node).send(message);
    await take(cluster, node);
    const saved = JSON.parse(
      (await ctl(['backup', 'save', join(cluster.dir, 'saved'), '-addr', node.grpc, '-o', 'json'])).stdout,
    );
    const fetched = await json(node, ['fetch', 'latest', file]);
    assert.deepEqual([fetched.stateHash, fetched.clusterId, fetched.format], [saved.stateHash, saved.clusterId, 1]);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    await ctl(['backup', 'verify', file]);
    const [restored, restoredNode] = await restore(t, file, '');
    assert.deepEqual((await restored.client(restoredNode).send(message)).sequence, sent.sequence);
  });

  await t.test('is found beside the configuration of a node that runs in place', async () => {
    const configPath = join(cluster.dir, 'in-place.yaml');
    writeFileSync(configPath, readFileSync(node.configPath, 'utf8').replace(dir, './backups'));
    assert.notDeepEqual(await listed(node), []);
    assert.deepEqual(await listed({ configPath }), await listed(node));
  });

  await t.test('shows progress on a terminal', () => {
    const { stdout } = spawnSync('python3', [
      join(ROOT, 'tests/integration/lib/terminal.py'),
      '[]',
      join(BUILD, 'raftogramctl'),
      'backup',
      'verify',
      '-config',
      node.configPath,
    ]);
    assert.match(String(stdout), /verifying/);
  });

  await t.test('is repaired by the backup after a verification', async () => {
    for (const path of chunks()) writeFileSync(path, readFileSync(path).reverse());
    assert.match((await run(node, ['fetch', 'latest', `${file}2`], { code: 1 })).stderr, /is damaged/);
    assert.deepEqual([existsSync(`${file}2`), existsSync(`${file}2.partial`)], [false, false]);
    assert.match((await run(node, ['verify'], { code: 1 })).stderr, /missing or damaged; backup \w+-\w+ needs it/);
    assert.equal((await json(node, ['list'])).backups.at(-1).isDamaged, true);
    await take(cluster, node);
    await run(node, ['fetch', 'latest', file]);
  });

  await t.test('loses deleted data with prune -before, but never its newest backup', async () => {
    const secret = randomBytes(2000); // zstd stores it as it is
    const { sequence } = await cluster.client(node).send({ channelId: 'a', payload: secret });
    const hasSecret = () => chunks().some((path) => readFileSync(path).includes(secret.subarray(900, 1000)));
    await take(cluster, node);
    await cluster.client(node).send({ channelId: 'a', kind: 'DELETE', targetSequence: sequence });
    await take(cluster, node);
    assert.ok(hasSecret());
    const { id } = (await json(node, ['list'])).backups.at(-1);
    assert.match(
      (await run(node, ['prune', '-before', '2100-01-01T00:00:00Z'])).stderr,
      /stays until there is a later/,
    );
    assert.deepEqual(await listed(node), [id]);
    assert.ok(!hasSecret());
    await run(node, ['verify']);
  });

  await t.test('gets past the leftovers of a killed run, also while nothing changes', async () => {
    const catalog = join(dir, readdirSync(dir)[0], 'catalog');
    writeFileSync(join(catalog, 'v1-00000100-00000001-claim-00000001-00000001'), '');
    await take(cluster, node);
    assert.match((await listed(node)).at(-1), /^00000101-/);
    await run(node, ['prune', '-before', '2100-01-01T00:00:00Z']);
  });

  await t.test('warns if the latest backup is that of a copy', async () => {
    const catalog = join(dir, readdirSync(dir)[0], 'catalog');
    for (const name of readdirSync(catalog).filter((each) => each.includes('-done-'))) {
      renameSync(join(catalog, name), join(catalog, name.replace(/0(-copy)?$/, '1$1')));
    }
    assert.match((await run(node, ['fetch', 'latest', file])).stderr, /copied or moved/);
  });

  await t.test('needs -cluster beside another one, and names what is wrong', async () => {
    const [id] = readdirSync(dir);
    cpSync(join(dir, id), join(dir, 'f'.repeat(32)), { recursive: true });
    assert.match((await run(node, ['list'], { code: 2 })).stderr, new RegExp(`-cluster: .*${id}`));
    assert.equal((await json(node, ['list', '-cluster', id])).backups.length, 1);
    assert.match((await run(node, ['list', '-cluster', '0'.repeat(32)], { code: 1 })).stderr, /has no backups here/);
    assert.match((await run(node, ['list', '-cluster', '..'], { code: 2 })).stderr, /hexadecimal/);
    assert.match((await run(node, ['fetch', '../x', file, '-cluster', id], { code: 1 })).stderr, /no backup "\.\.\/x"/);
    assert.match((await run(node, ['verify', file], { code: 2 })).stderr, /either FILE or -config/);
    assert.match((await run(node, ['info', file], { code: 2 })).stderr, /does not take -config/);
    assert.match((await ctl(['backup', 'list'], { code: 2 })).stderr, /needs -config/);
  });

  await t.test('needs no -cluster to fetch an id that only one has', async () => {
    const id = readdirSync(dir).find((name) => name !== 'f'.repeat(32));
    const [old] = (await json(node, ['list', '-cluster', id])).backups;
    await say(cluster, 'only here');
    const { backupId } = await take(cluster, node);
    assert.equal((await json(node, ['fetch', backupId, file])).clusterId, id);
    for (const each of [old.id, 'latest'])
      assert.match((await run(node, ['fetch', each, file], { code: 2 })).stderr, /-cluster: /);
    assert.match((await run(node, ['fetch', '00000999-00000000', file], { code: 1 })).stderr, /no backup "00000999/);
  });
});

let store;
after(() => store?.destroy());

test('a series in a bucket restores the files of another bucket that is lost', needsS3(), async (t) => {
  store = await S3Server.start();
  const files = store.section({ prefix: 'files/' });
  const [cluster, node] = await create(t, () => `${files}\n${section({ s3: bucketOf(store, 'backups/') })}`);
  await startWithChannel(cluster);
  const attached = [await attach(cluster, 'a', randomBytes(4500000)), await attach(cluster, 'a', randomBytes(10))];
  await take(cluster, node);

  // More leftovers than one page of a listing has.
  const [{ key }] = await store.list('backups/');
  const leftover = () => `backups/${key.split('/')[1]}/data/00000000-00000001-${randomBytes(32).toString('hex')}`;
  for (let i = 0; i < 1010; i += 10) await Promise.all(Array.from({ length: 10 }, () => store.put(leftover(), '')));
  for (const object of await store.list('files/')) if (!object.key.includes('owner')) await store.delete(object.key);
  await say(cluster, 'later');
  await take(cluster, node);
  await run(node, ['prune', '-before', '2100-01-01T00:00:00Z']);
  const objects = await store.list('backups/');
  assert.ok(objects.length < 50, `${objects.length} objects`);
  assert.ok(objects.reduce((sum, { size }) => sum + size, 0) < 4600000);
  assert.equal((await json(node, ['verify'])).backupCount, 1);

  const configPath = join(store.dir, 'in-place.yaml');
  writeFileSync(configPath, readFileSync(node.configPath, 'utf8').replaceAll(store.credentialsFile, './credentials'));
  assert.deepEqual(await listed({ configPath }), await listed(node));

  const file = join(cluster.dir, 'fetched');
  assert.equal((await json(node, ['fetch', 'latest', file])).format, 2);
  await ctl(['backup', 'verify', file]);
  await assertServes((await restore(t, file, files))[1], attached);

  await store.delete(objects.find(({ size }) => size > 1000000).key);
  assert.equal((await json(node, ['verify'], { code: 1 })).damagedCount, 1);
});
