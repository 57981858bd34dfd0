// Scheduled backups into a folder: the schedule, `backup now`, failures and ownership.
// Long: it waits for schedules and timeouts.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  cpSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { YEAR_MS, setClock } from '../lib/clock.mjs';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { hang } from '../lib/hang.mjs';
import { canMount, mountDisk, needs, resizeDisk, unmountDisk } from '../lib/needs.mjs';
import { metric } from '../lib/prometheus.mjs';
import {
  change,
  create,
  listed,
  objectsOf,
  say,
  section,
  start,
  statusOf,
  statusText,
  take,
  untilStatus,
} from '../lib/schedules.mjs';
import { compact, filesWith } from '../lib/space.mjs';

const KEEP_TWO = { last: 2, daily: 0, weekly: 0 };
const MOUNTS = needs(canMount(), 'cannot mount a tmpfs');

const ownerNote = (node) =>
  readdirSync(node.backups, { recursive: true })
    .map((name) => join(node.backups, name))
    .find((path) => /\/node-[0-9a-f]+$/.test(path));

test('without a destination, status says so and backup now names the keys', async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  assert.match(await statusText(node), /no backups are scheduled/);
  assert.match(
    (await ctl(['backup', 'now', '-addr', node.grpc], { code: 1 })).stderr,
    /backups\.dir.*BACKUPS_DISABLED/,
  );
  assert.equal(await metric(node, 'raftogram_backup_interval_seconds'), 0);
});

test('the schedule stores changes, prunes, and counts a run without a change as a success', async (t) => {
  const [cluster, node] = await create(t, { every: '1s', keep: KEEP_TWO });
  const ids = [];
  while (ids.length < 3) {
    await say(cluster, `message ${ids.length}`);
    const sentMs = Date.now();
    ids.push(
      (await untilStatus('a backup', cluster, node, (status) => Number(status.lastSuccessUnixMs) > sentMs))
        .lastBackupId,
    );
  }
  assert.deepEqual(await listed(node), ids.slice(1));
  const stored = await metric(node, 'raftogram_backup_stored_bytes_total');
  const seconds = await metric(node, 'raftogram_backup_last_success_timestamp_seconds');
  await until(
    'two more runs',
    async () => (await metric(node, 'raftogram_backup_last_success_timestamp_seconds')) >= seconds + 2,
  );
  assert.deepEqual(
    [await listed(node), await metric(node, 'raftogram_backup_stored_bytes_total')],
    [ids.slice(1), stored],
  );
  assert.match(await statusText(node), /node1: last backup \ds ago.*\n.*do not survive/);
});

test('status does not call a backup from the future recent', async (t) => {
  const [, node] = await create(t, {}, { prepare: (each) => setClock(each, YEAR_MS) });
  assert.match(await statusText(node), /last backup 36\dd\w* IN THE FUTURE \(check the clocks\)/);
});

test('status does not count a backup that verify has marked as damaged', async (t) => {
  const [cluster, node] = await create(t, { verify_every: 0 });
  const intact = await change(cluster, node);
  const damaged = await change(cluster, node);
  const { lastSuccessUnixMs } = await statusOf(cluster, node);
  for (const path of objectsOf(node, new RegExp(`${damaged}-index`))) rmSync(path);
  await ctl(['backup', 'verify', '-config', node.configPath], { code: 1 });
  const status = await untilStatus('the damage', cluster, node, ({ error }) => error);
  assert.equal(status.lastBackupId, intact);
  assert.ok(Number(status.lastSuccessUnixMs) < Number(lastSuccessUnixMs));
  assert.match(
    await statusText(node),
    new RegExp(`BACKUPS FAIL: backup ${damaged} is damaged.*the next one replaces it`),
  );
  assert.equal(await metric(node, 'raftogram_backup_failing'), 1);

  const { backupId } = await take(cluster, node);
  const { lastBackupId, error } = await statusOf(cluster, node);
  assert.deepEqual([lastBackupId, error], [backupId, '']);
});

test("backup now fills every node's series with all that was acknowledged, beside a manual backup", async (t) => {
  const [cluster, node] = await create(t, {}, { size: 3 });
  await say(cluster, 'the last word');
  const [{ stdout }] = await Promise.all(
    [['now'], ['save', join(cluster.dir, 'manual')]].map((args) => ctl(['backup', ...args, '-addr', node.grpc])),
  );
  assert.equal(stdout.match(/: stored backup/g).length, 3);
  for (const { id, configPath } of cluster.nodes) {
    const file = join(cluster.dir, `${id}.backup`);
    await ctl(['backup', 'fetch', 'latest', file, '-config', configPath]);
    assert.match((await ctl(['backup', 'export', file])).stdout, new RegExp(`the last word|${btoa('the last word')}`));
  }
  assert.equal(JSON.parse((await ctl(['backup', 'now', '-o', 'json', '-addr', node.grpc])).stdout).isUnchanged, true);
  await cluster.stopNode(2);
  await cluster.leader();
  assert.match(
    (await ctl(['backup', 'now', '-addr', node.grpc], { code: 3 })).stderr,
    new RegExp(`left out: ${cluster.nodes[2].grpc}`),
  );
});

test('a restart keeps the age and the ownership, and takes no backup before its time', async (t) => {
  const [cluster, node] = await create(t, { keep: KEEP_TWO });
  await change(cluster, node);
  const { lastSuccessUnixMs } = await statusOf(cluster, node);
  await say(cluster, 'not due yet');
  for (let i = 0; i < 2; i += 1) {
    const note = readFileSync(ownerNote(node));
    await cluster.kill(0);
    await start(cluster);
    await until('a new token', () => !readFileSync(ownerNote(node)).equals(note));
    assert.equal((await statusOf(cluster, node)).lastSuccessUnixMs, lastSuccessUnixMs);
  }
  const ids = [await change(cluster, node), await change(cluster, node)];
  await until('the pruning', async () => String(await listed(node)) === String(ids), { every: 500 });
});

test('an emptied folder counts as an unmounted disk, until that is back or backup own accepts a new one', async (t) => {
  const [cluster, node] = await create(t, { keep: KEEP_TWO });
  const disk = `${node.backups}.disk`;
  const first = await change(cluster, node);
  renameSync(node.backups, disk);
  mkdirSync(node.backups);
  await assert.rejects(change(cluster, node), /not mounted.*backup own/);
  await cluster.kill(0);
  await start(cluster);
  const { isOnDataDisk } = await untilStatus('the error', cluster, node, ({ error }) => /not mounted/.test(error));
  assert.deepEqual([readdirSync(node.backups), isOnDataDisk], [[], false]);

  renameSync(disk, node.backups);
  await untilStatus('the disk', cluster, node, ({ error, lastBackupId }) => !error && lastBackupId === first);
  const ids = [await change(cluster, node), await change(cluster, node)];
  await until('the pruning', async () => String(await listed(node)) === String(ids), { every: 500 });

  renameSync(node.backups, disk);
  await ctl(['backup', 'own', '-yes', '-addr', node.grpc]);
  const { error, lastBackupId } = await statusOf(cluster, node);
  assert.deepEqual([error, await listed(node)], ['', [lastBackupId]]);
  assert.equal(await metric(node, 'raftogram_backup_vanished_total'), 0);
  assert.equal((await node.process.event('backup_disk_changed')).id, ids[1]);

  for (let i = 0; i < 5; i += 1) await change(cluster, node); // so that the first disk has only earlier ids
  await cluster.kill(0);
  rmSync(node.backups, { recursive: true });
  renameSync(disk, node.backups);
  await start(cluster);
  await node.process.event('backup_disk_changed');
  assert.equal(await metric(node, 'raftogram_backup_vanished_total'), 0);
});

test('a folder in the data_dir works, unless the node empties it', async (t) => {
  const [cluster, node] = await create(
    t,
    {},
    {
      prepare: (each) => {
        each.backups = join(each.dataDir, 'backups');
      },
    },
  );
  await cluster.kill(0);
  await start(cluster);
  assert.equal(await change(cluster, node), (await listed(node)).at(-1));
  for (const folder of ['backup', './snapshots//mine/']) {
    node.backups = `${node.dataDir}/${folder}`;
    cluster.writeConfigs();
    const { code, stderr } = await runDaemon(['-config', node.configPath, '-check-config']);
    assert.notEqual(code, 0);
    assert.match(stderr, /backups\.dir: the node uses this folder/);
  }
});

test('a full disk of their own fails backups but not the chat, and harms no earlier one', MOUNTS, async (t) => {
  const [cluster, node] = await create(
    t,
    {},
    {
      prepare: ({ backups }) => {
        mkdirSync(backups);
        assert.equal(mountDisk(backups, 1 << 20).status, 0);
      },
    },
  );
  try {
    const ids = await listed(node);
    for (let i = 0; i < 30; i += 1) await cluster.client(node).send({ channelId: 'a', payload: randomBytes(60000) });
    await assert.rejects(take(cluster, node), /space|full/);
    assert.match(await statusText(node), /BACKUPS FAIL/);
    await say(cluster, 'still works');
    assert.deepEqual(await listed(node), ids);
    await ctl(['backup', 'verify', '-config', node.configPath]);
    resizeDisk(node.backups, 16 << 20);
    await take(cluster, node);
    assert.equal((await statusOf(cluster, node)).error, '');
  } finally {
    await cluster.kill(0);
    unmountDisk(node.backups);
  }
});

test('a folder that cannot be written stops neither the start nor the chat, and backups resume', async (t) => {
  const [cluster, node] = await create(
    t,
    { every: '1s' },
    { fails: true, prepare: ({ backups }) => writeFileSync(backups, '') },
  );
  await untilStatus('the error', cluster, node, ({ error }) => error.includes(node.backups));
  await say(cluster, 'still works');
  assert.match(await statusText(node), /NO BACKUP yet[^]*node1: BACKUPS FAIL: /);
  assert.match((await ctl(['backup', 'now', '-addr', node.grpc], { code: 3 })).stderr, /BACKUP_FAILED/);
  assert.equal(await metric(node, 'raftogram_backup_failing'), 1);
  rmSync(node.backups);
  await untilStatus('a backup', cluster, node, ({ error, lastBackupId }) => lastBackupId && !error);
});

test('a folder that hangs shows in status and the log, and delays no chat, Compact, reload, shutdown or start', async (t) => {
  const [cluster, node] = await create(t, { every: '1s' });
  const release = await hang(t, join(dirname(dirname(ownerNote(node))), 'lock'));
  await say(cluster, 'only a change needs the lock');
  await untilStatus('the error', cluster, node, ({ error }) => /has not responded/.test(error));
  assert.equal(await metric(node, 'raftogram_backup_failing'), 1);
  await say(cluster, 'still works');
  await compact(cluster.client(node));
  assert.equal((await node.process.event('backup_destination_hangs')).destination, node.backups);
  assert.equal((await runDaemon(['-reload', `${node.process.child.pid}`])).code, 0);
  assert.equal((await cluster.stopNode(0)).code, 0);
  await start(cluster);
  await say(cluster, 'after the start');
  release();
  await node.process.event('backup_stored');
});

test(
  'backups fail while the disk in fstab is not mounted, leave its mount point empty, and resume',
  MOUNTS,
  async (t) => {
    let disk;
    const [cluster, node] = await create(
      t,
      { every: '1s' },
      {
        fails: true,
        prepare: (each) => {
          disk = `${each.backups} disk`;
          mkdirSync(disk);
          symlinkSync(disk, each.backups);
          each.env = { LIBMOUNT_FSTAB: `${each.backups}.fstab` };
          const lines = [
            '/dev/a / ext4 defaults',
            `/dev/b ${dirname(disk)} ext4 defaults`,
            `/dev/c ${each.backups.slice(0, -1)} ext4 defaults`,
            `LABEL=backups ${disk.replace(' ', '\\040')}/ ext4 nofail 0 2`,
          ];
          writeFileSync(each.env.LIBMOUNT_FSTAB, `${lines.join('\n')}\n`);
        },
      },
    );
    const { error } = await untilStatus('the error', cluster, node, (status) => status.error);
    assert.ok(error.startsWith(`${disk}/ is not mounted`), error);
    await node.process.event('backup_failed');
    await assert.rejects(take(cluster, node), /is not mounted/);
    assert.deepEqual(readdirSync(disk), []);
    mountDisk(disk, 16 << 20);
    try {
      await untilStatus('a backup', cluster, node, (status) => status.lastBackupId && !status.error);
    } finally {
      await cluster.kill(0);
      unmountDisk(disk);
    }
  },
);

test('Compact leaves no copy of erased text in the data_dir while backups run', async (t) => {
  const [cluster, node] = await create(t);
  const client = cluster.client(node);
  const { sequence } = await client.send({ channelId: 'a', payload: Buffer.from('a regretted secret') });
  for (let i = 0; i < 60; i += 1) await client.send({ channelId: 'a', payload: randomBytes(60000) });
  const taking = take(cluster, node);
  await client.send({ channelId: 'a', kind: 'DELETE', targetSequence: sequence });
  await compact(client);
  assert.deepEqual(filesWith(node.dataDir, 'a regretted secret'), []);
  assert.ok((await taking).backupId);
});

test("backups on the data's own disk leave space for the chat, and resume when there is more", MOUNTS, async (t) => {
  let disk;
  const [cluster, node] = await create(
    t,
    {},
    {
      prepare: (each) => {
        disk = `${each.dataDir}-disk`;
        mkdirSync(disk);
        assert.equal(mountDisk(disk, 256 << 20).status, 0);
        Object.assign(each, { dataDir: join(disk, 'data'), backups: join(disk, 'backups') });
      },
    },
  );
  try {
    const free = () => statfsSync(disk).bavail * statfsSync(disk).bsize;
    for (let i = 0; i < 100; i += 1) await cluster.client(node).send({ channelId: 'a', payload: randomBytes(60000) });
    await compact(cluster.client(node));
    // A log segment and a sixteenth are kept for the chat. The rest is less than the backup.
    writeFileSync(join(disk, 'filler'), Buffer.alloc(free() - ((4 + 16 + 3) << 20)));
    await assert.rejects(take(cluster, node), /nearly full/);
    assert.match((await statusOf(cluster, node)).error, /nearly full/);
    await say(cluster, 'still works');
    assert.equal(await metric(node, 'raftogram_store_full'), 0);
    resizeDisk(disk, 400 << 20);
    await take(cluster, node);
    assert.equal((await statusOf(cluster, node)).error, '');
  } finally {
    await cluster.kill(0);
    unmountDisk(disk);
  }
});

test('a moved copy of a data_dir prunes nothing until backup own, which the original then loses', async (t) => {
  const [original, node] = await create(t, { keep: KEEP_TWO });
  const ids = [await change(original, node), await change(original, node)];
  const copy = await Cluster.create({ size: 1, extra: section({ dir: node.backups, keep: KEEP_TWO }) });
  t.after(() => copy.destroy());
  const [twin] = copy.nodes;
  await node.process.pause();
  cpSync(node.dataDir, twin.dataDir, { recursive: true });
  node.process.resume();
  await start(copy);
  for (let i = 0; i < 3; i += 1) await change(copy, twin);
  assert.deepEqual((await listed(node)).slice(0, 2), ids);
  assert.match(await statusText(twin), /NOT PRUNED.*raftogramctl backup own/);
  assert.equal(await metric(twin, 'raftogram_backup_unowned'), 1);
  const shared = await listed(node);
  const own = [await change(original, node), await change(original, node), await change(original, node)];
  assert.deepEqual(await listed(node), [...shared, ...own.slice(1)]);

  await ctl(['backup', 'own', '-yes', '-addr', twin.grpc]);
  await untilStatus('the original to give up', original, node, ({ isUnowned }) => isUnowned);
  await change(copy, twin);
  assert.equal((await statusOf(copy, twin)).isUnowned, false);
  assert.ok(!(await listed(node)).includes(ids[1]));
});

test('a moved node without tokens owns an emptied folder only after backup own', async (t) => {
  const [original, node] = await create(t, {});
  await original.kill(0);
  const moved = await Cluster.create({ size: 1, extra: section({ dir: node.backups }) });
  t.after(() => moved.destroy());
  const [twin] = moved.nodes;
  cpSync(node.dataDir, twin.dataDir, { recursive: true });
  rmSync(join(twin.dataDir, 'backups.state'));
  await start(moved);
  await untilStatus('a backup', moved, twin, (status) => status.isUnowned && status.lastBackupId && !status.isRunning);
  renameSync(node.backups, `${node.backups}.old`);
  await assert.rejects(take(moved, twin), /not mounted/);
  await take(moved, twin, { takeOwnership: true });
  await untilStatus('the ownership', moved, twin, (status) => !status.isUnowned);
  await moved.kill(0); // it writes into the original's directory
});

// As a cloned machine has it: the same path and address, with the tokens of the moment of the copy.
test('an earlier state of the same data_dir is no owner, and a running node outlasts its clone', async (t) => {
  const [cluster, node] = await create(t, { every: '1s' });
  const noteOf = () => readFileSync(ownerNote(node));
  const memory = join(node.dataDir, 'backups.state');
  const [first, firstMemory] = [noteOf(), readFileSync(memory)];
  await cluster.kill(0);
  await start(cluster);
  await until('a new token', () => !noteOf().equals(first));
  const claim = noteOf();

  // The node is again the process that wrote a token, and finds a claim that was made from that token.
  await cluster.kill(0);
  writeFileSync(memory, firstMemory);
  writeFileSync(ownerNote(node), first);
  await start(cluster);
  await until('a new token', () => !noteOf().equals(first));
  writeFileSync(`${node.backups}.note`, claim);
  renameSync(`${node.backups}.note`, ownerNote(node));
  await until("the node to replace the clone's token", () => !noteOf().equals(claim));
  assert.equal((await statusOf(cluster, node)).isUnowned, false);

  await cluster.kill(0);
  writeFileSync(memory, firstMemory);
  await start(cluster);
  await untilStatus('the node to give up', cluster, node, ({ isUnowned }) => isUnowned);
});
