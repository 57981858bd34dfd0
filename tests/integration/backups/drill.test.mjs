// raftogramctl backup drill, beside a running node.
// Long: it waits for backups and nodes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { BUILD, DAEMON, Process, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { upload } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { Target } from '../lib/imports.mjs';
import { InitCluster } from '../lib/init.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { canMount, mountDisk, needs, unmountDisk } from '../lib/needs.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { listed, offlineJson } from '../lib/schedules.mjs';

let [store, target, node, scratch, archive] = [];

/** @param {string[]} args @param {{code?: number, env?: object, config?: string}} [options] */
const drill = (args, { code, env, config = node.configPath } = {}) =>
  ctl(['backup', 'drill', '-config', config, ...args], { code, env: { TMPDIR: scratch, ...env } });

/** @param {string} name @param {Buffer} bytes */
async function attach(name, bytes) {
  const { fileId } = await upload(node, 'a', bytes, { name, headers: target.team.root });
  await target.call('SendMessage', { channelId: 'a', fileIds: [fileId] });
}

/** The processes that drills have started, and the drills themselves. */
const processes = () =>
  readdirSync('/proc').filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/environ`, 'latin1').includes(`TMPDIR=${scratch}\0`);
    } catch {
      return false;
    }
  });

/**
 * Starts a drill from a folder like the portable archive.
 * @param {string} [serve] shell commands in place of the node's start; without them the daemon is missing
 */
function drillWith(serve) {
  const launcher = join(archive, 'bin/raftogram');
  rmSync(launcher, { force: true });
  if (serve) writeFileSync(launcher, `#!/bin/sh\n[ $# = 3 ] || exec ${DAEMON} "$@"\n${serve}\n`, { mode: 0o755 });
  const options = { program: join(archive, 'libexec/raftogramctl'), env: { TMPDIR: scratch, PATH: archive } };
  return Object.assign(new Process('drill', ['backup', 'drill', '-config', node.configPath], options), {
    mayCrash: true,
  });
}

/** A drill that waits, because its node serves HTTP at another address. */
async function heldDrill() {
  const earlier = readdirSync(scratch);
  const command =
    drillWith(`while read -r key value; do [ "$key" != health_bind_addr: ] || port=\${value#*:}; done < drill.yaml
    echo $port > port; RAFTOGRAM_CLUSTER__HEALTH_BIND_ADDR=127.0.0.2:$port exec ${DAEMON} "$@"`);
  return until('the node of the drill', async () => {
    const folder = join(
      scratch,
      readdirSync(scratch).find((name) => !earlier.includes(name)),
    );
    const [port] = /\d+/.exec(readFileSync(join(folder, 'port'), 'utf8'));
    const http = `127.0.0.2:${port}`;
    return (await exchange({ http }, '/readyz')).status === 200 && { command, folder, http };
  });
}

before(async () => {
  store = await MockS3.start();
  target = await Target.start({ size: 1, extra: (_, dir) => `${store.section()}\nbackups: {dir: ${dir}/series}` });
  [node] = target.team.cluster.nodes;
  scratch = mkdtempSync(join(target.dir, 'a "scratch": '));
  archive = join(target.dir, 'archive');
  for (const name of ['bin', 'libexec']) mkdirSync(join(archive, name), { recursive: true });
  copyFileSync(join(BUILD, 'raftogramctl'), join(archive, 'libexec/raftogramctl'));
  for (const size of [0, 3 << 20]) await attach('file.bin', randomBytes(size));
  await target.call('SendMessage', { channelId: 'a', payload: Buffer.from('hello') });
  await target.run(['backup', 'now']);
});
afterEach(() => assert.deepEqual([readdirSync(scratch), processes()], [[], []]));
after(() => Promise.all([target?.stop(), store?.destroy()]));

test('it reports a whole backup without the bucket, whatever the environment says', async () => {
  const env = {
    RAFTOGRAM_CLUSTER__DATA_DIR: node.dataDir,
    RAFTOGRAM_CLUSTER__GRPC_BIND_ADDR: node.grpc,
    http_proxy: store.endpoint,
  };
  store.objects.clear();
  store.requests.length = 0;
  const { id, unixMs, ageSeconds, ...counts } = JSON.parse((await drill(['-o', 'json'], { env })).stdout);
  assert.equal(id, (await listed(node)).at(-1));
  assert.ok(ageSeconds >= 0 && ageSeconds * 1000 <= Date.now() - unixMs);
  assert.deepEqual(counts, {
    accountCount: 1,
    channelCount: 1,
    messageCount: 3,
    fileCount: 2,
    lostFileCount: 0,
    findingCount: 0,
    isWhole: true,
  });
  assert.deepEqual(store.requests, []);
});

test('it works with what init writes for three nodes', async (t) => {
  const directory = join(target.dir, 'cluster');
  const cluster = await InitCluster.start(
    directory,
    { a: '127.0.0.1', b: '127.0.0.1', c: '127.0.0.1' },
    '-in-place',
    '-backup-key',
  );
  t.after(() => cluster.stop());
  const [first] = cluster.nodes;
  const code = readFileSync(join(directory, 'a/setup-code'), 'utf8').trim();
  const { token } = (await cluster.call(first, 'Accounts/Register', { code, userId: 'ann', password: PASSWORD })).json;
  await cluster.call(first, 'Messenger/CreateChannel', { channelId: 'a' }, token);
  await cluster.ask(first, '/v1/files?channel=a&name=in-the-store', {
    body: 'text',
    headers: { authorization: `Bearer ${token}` },
  });
  const { backupId } = (await cluster.call(first, 'Cluster/TakeBackup', {}, token)).json;
  const { clusterId, backups } = (await cluster.call(first, 'Cluster/Status', {}, token)).json;
  const { stdout } = await drill([backupId, '-cluster', backups.series || clusterId], {
    config: join(directory, 'a/raftogram.yaml'),
  });
  assert.match(
    stdout,
    new RegExp(
      `^backup +${backupId}\nage +\\d.*\naccounts +1\nchannels +1\nmessages +0\nfiles +1\nThe backup is whole`,
    ),
  );
});

test('bad input gets an error', async () => {
  assert.match((await ctl(['backup', 'drill'], { code: 2 })).stderr, /drill needs -config/);
  await drill(['-skip-damaged'], { code: 2 });
  assert.match((await drill(['nothing'], { code: 1 })).stderr, /no backup "nothing"/);
  assert.match((await drill([], { code: 1, env: { TMPDIR: join(scratch, 'absent') } })).stderr, /set TMPDIR/);
});

test('it fails if the node is missing, fails or never serves', async () => {
  for (const [serve, pattern] of [
    [undefined, /install it beside/],
    ['echo its last words; exit 1', /its last words/],
    ['exit 0', /before it was ready/],
  ]) {
    const command = drillWith(serve);
    assert.equal((await command.exited).code, 1);
    assert.match(command.stderr, pattern);
    assert.doesNotMatch(command.stdout, /is whole/);
  }
});

test('its data is private, another drill leaves it alone, and Ctrl-C removes it', async () => {
  const { command, folder, http } = await heldDrill();
  assert.equal(statSync(folder).mode & 0o777, 0o700);
  const statusOf = async (method, body) =>
    (
      await exchange({ http }, `/raftogram.v1.${method}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      })
    ).status;
  assert.equal(await statusOf('Messenger/ListChannels', {}), 401);
  assert.notEqual(await statusOf('Accounts/Login', { userId: 'root', password: PASSWORD }), 200);
  await drill(['nothing'], { code: 1 });
  assert.ok(existsSync(join(folder, 'data')));
  assert.deepEqual([(await command.stop('SIGINT')).code, command.stdout], [1, '']);
});

test('SIGKILL leaves nothing', async () => {
  await (await heldDrill()).command.stop('SIGKILL');
  await until('the end of its processes', () => processes().length === 0);
});

// restic/restic#3382
test('if all its processes are killed, the next drill removes the folder, and no other', async () => {
  const { command, folder } = await heldDrill();
  await command.pause();
  for (const pid of processes()) if (Number(pid) !== command.child.pid) process.kill(Number(pid), 'SIGKILL');
  await command.stop('SIGKILL');
  assert.ok(existsSync(folder));
  mkdirSync(join(scratch, 'raftogram-drill-monday'), { mode: 0o700 });
  await drill(['nothing'], { code: 1 });
  rmSync(join(scratch, 'raftogram-drill-monday'), { recursive: true });
});

// restic/restic#4558
test('it stops before the disk is full', needs(canMount, 'cannot mount'), async (t) => {
  mountDisk(scratch, 80 << 20);
  t.after(() => unmountDisk(scratch));
  const { command } = await heldDrill();
  writeFileSync(join(scratch, 'chat'), Buffer.alloc(36 << 20));
  assert.equal((await command.exited).code, 1);
  for (const { stderr } of [command, await drill([], { code: 1 })]) assert.match(stderr, /not enough space .*TMPDIR/);
  rmSync(join(scratch, 'chat'));
});

test('a backup that lacks a file is not whole, even if the bucket has it', async () => {
  await attach('Søren.pdf', randomBytes(100));
  const objects = store.objects;
  store.objects = new Map();
  await target.run(['backup', 'now']);
  const id = (await listed(node)).at(-1);
  store.objects = objects;
  const { stdout, stderr } = await drill([id], { code: 1 });
  assert.match(stderr, /"Søren.pdf" .* is missing from the backup/);
  assert.match(stdout, /FAILED: lost files: 1; inconsistent records: 0; the node has started/);
  const fetched = await ctl(
    ['backup', 'fetch', id, join(target.dir, 'fetched'), '-skip-damaged', '-config', node.configPath],
    { code: 4 },
  );
  assert.deepEqual(fetched.stderr.match(/(?<=^damaged: file "\w+" ).*?\)/gm), ['(Søren.pdf)']);
});

test('nor is one with inconsistent records, or with a damaged object', async () => {
  const { cluster } = target.team;
  await cluster.stopNode(0);
  execFileSync(join(BUILD, 'raftogram-alter-store'), [
    '-record',
    join(node.dataDir, 'store'),
    Buffer.from('\0fq').toString('hex'),
    '\x01\x01',
  ]);
  await cluster.ready(cluster.startNode(0));
  await target.run(['backup', 'now']);
  await cluster.stopNode(0);
  const { findingCount, lostFileCount, isWhole } = JSON.parse((await drill(['-o', 'json'], { code: 1 })).stdout);
  assert.deepEqual([findingCount, lostFileCount, isWhole], [1, 0, false]);

  const paths = readdirSync(join(cluster.dir, 'series'), { recursive: true }).map((name) =>
    join(cluster.dir, 'series', name),
  );
  writeFileSync(
    paths.find((path) => statSync(path).size > 1 << 20),
    'damaged',
  );
  const { stdout, stderr } = await drill([], { code: 1 });
  assert.match(stderr, /is damaged/);
  assert.equal(stdout, '');
  assert.equal((await offlineJson(node, ['list'])).backups.at(-1).isDamaged, true);
});
