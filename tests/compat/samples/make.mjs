// Writes the sample of a release, with that release's own programs. Run it once for each release, after `./do build`,
// with build-tools/bin and build-tools/python/bin on PATH:
//
//   node tests/compat/samples/make.mjs COMMIT      writes tests/compat/samples/COMMIT.tar.xz
//
// The release 71b341c needs the package libjwt-dev. An archive has what the release had of these:
//
//   source/               the files that describe its interfaces
//   node/state.json       the time, the credentials, the contents of the bucket, and the expected reads
//   node/killed/          the data directory of a killed node: its log is whole, and its store lacks the last messages
//   node/stopped/         one whose log is compacted
//   node/calling/         the same, with a call that is running
//   node/backup           a backup file
//   node/series/          scheduled backups, and node/encrypted/ with a key
//   cluster/              the data directories of three stopped nodes, and their state.json
//   imports/NAME          backups after the imports of ../lib/imports.mjs
//   clients/NAME.json     the requests of its clients, and their responses
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { ROOT, until } from '../../integration/lib/cluster.mjs';
import { saveSecret } from '../../integration/lib/logins.mjs';
import { RELEASES, buildOf, hashesOf, start, stop, succeed } from '../lib/builds.mjs';
import { beginCall } from '../lib/calls.mjs';
import { ReleaseClient } from '../lib/client.mjs';
import { IMPORTS, createTarget, useRoot } from '../lib/imports.mjs';
import { eraseLeaver } from '../lib/people.mjs';
import { BACKUP_KEY, archiveOf, createClusterAt, readAll, releasePortsAfter } from '../lib/sample.mjs';
import { sendAgain, writeHistory } from '../lib/workload.mjs';
import { recordOpenClients, recordTeamClients } from './clients.mjs';

const SOURCES = ['proto', 'conf/config.yaml.dist', 'node/chat/command.h', 'CMakeLists.txt', 'README.md'];
const ARCHIVE_BYTES_MAX = 4 << 20;
const COMPACTS = '\nraft: {snapshot_interval: 100ms, snapshot_threshold: 10, trailing_logs: 10}\n';

const line = RELEASES.find(({ commit }) => process.argv[2]?.startsWith(commit));
assert.ok(line, 'usage: make.mjs COMMIT, which is listed in tests/compat/releases');
execFileSync(join(ROOT, 'tests/compat/run'), ['--build', line.commit], { stdio: 'inherit' });
const release = buildOf(line);
const work = mkdtempSync(join(tmpdir(), 'raftogram-sample-'));
after(() => rmSync(work, { recursive: true }));

function pathOf(name) {
  mkdirSync(dirname(join(work, name)), { recursive: true });
  return join(work, name);
}

const keep = (from, name) => cpSync(from, pathOf(name), { recursive: true });
const keepJson = (value, name) => writeFileSync(pathOf(name), JSON.stringify(value, null, 1));

function ctl(cluster, ...args) {
  const credential = cluster.token ? ['-token-file', saveSecret(cluster.dir, 'token', cluster.token)] : [];
  return succeed(release.ctl, [...args, '-addr', cluster.nodes[0].grpc, '-timeout', '60s', ...credential]);
}

const awaitDiskErasure = ({ nodes }) =>
  until('the erasure to reach the disks', () => nodes.every(({ dataDir }) => existsSync(join(dataDir, 'erased'))));

async function write(t, size) {
  const cluster = await createClusterAt(t, line, release, size);
  const client = new ReleaseClient(release, cluster);
  const team = await writeHistory(t, client, cluster.ports.servers);
  releasePortsAfter(t, cluster);
  if (release.format >= 13) await team.awaitActivity();
  return { cluster, client, team };
}

// Adds a learner that never starts, moves it and removes it. Then a replica comes and goes.
async function changeMembers(client) {
  const [raftAddr, grpcAddr, httpAddr] = client.cluster.ports.spare.map((port) => `127.0.0.1:${port}`);
  const change = (method, request) => until(method, () => client.call(method, { nodeId: 'learner', ...request }));
  await change('AddMember', { raftAddr, grpcAddr });
  await change('UpdateMember', { raftAddr, grpcAddr, httpAddr });
  await change('RemoveMember');
  if (!release.has('AddReplica')) return;
  await change('AddReplica', { nodeId: 'replica', raftAddr, grpcAddr });
  await change('RemoveMember', { nodeId: 'replica' });
}

// Some commands are the leader's own, and it proposes them only every 30 s.
async function awaitEveryKind(node, { except } = {}) {
  const [list] = /enum command_kind \{[^}]*\}/.exec(release.read('node/chat/command.h'));
  const finalize = release.format === 11 ? 'finalize_upgrade' : `finalize_${release.format}`; // each format has its own
  const kinds = [...list.matchAll(/COMMAND_(\w+) = /g)]
    .map(([, name]) => name.toLowerCase())
    .filter((kind) => kind !== except && (!kind.startsWith('finalize_') || kind === finalize));
  const hasAll = async () => {
    const dump = await succeed(release.daemon, ['-dump-log', node.dataDir]);
    assert.deepEqual(
      kinds.filter((kind) => !dump.includes(`${kind} timestamp_ms=`)),
      [],
    );
    return true;
  };
  await until('a log with every kind of command', hasAll, { timeout: 100000, every: 1000 });
}

// Returns the index of an entry that the store lacks, and that an acknowledged message follows.
async function killAfterWrite(client) {
  const { cluster } = client;
  const [node] = cluster.nodes;
  for (;;) {
    await client.call('SendMessage', { channelId: 'first-other', payload: Buffer.from('almost the last words') });
    const unstoredIndex = Number((await cluster.status(node)).lastIndex);
    await client.call('SendMessage', { channelId: 'first-other', payload: Buffer.from('the last words') });
    await cluster.kill(0);
    if ((await hashesOf(node.dataDir)).appliedIndex < unstoredIndex) return unstoredIndex;
    await start(cluster);
  }
}

// Without the beginning of the log, a store that cannot be read cannot be rebuilt either.
async function compactLog(client) {
  const { cluster } = client;
  const [node] = cluster.nodes;
  const propose = (command) =>
    client.call('Propose', { data: Buffer.from(JSON.stringify({ key: 'bulk', ...command })) });
  writeFileSync(node.configPath, cluster.config(node) + COMPACTS);
  await start(cluster);
  await until('the log to be compacted', async () => {
    await propose({ op: 'SET', value: 'x'.repeat(60000) });
    return Number((await cluster.status(node)).firstIndex) > 1;
  });
  await propose({ op: 'DELETE' });
  await stop(cluster);
  cluster.writeConfigs();
}

// Half a minute after a loss of access, the node takes an extra backup. The reads stay as they are.
async function awaitExtraBackup(client) {
  const { lastBackupId } = (await client.call('Status')).backups;
  for (const roles of [['member'], []]) await client.call('SetRoles', { userId: 'witness', roles });
  const isTaken = async () => {
    const { backups } = await client.call('Status');
    return backups.lastBackupId !== lastBackupId && !backups.isRunning;
  };
  await until('an extra backup', isTaken, { timeout: 100000, every: 1000 });
}

// The second backup stores only what has changed: it lacks a channel of the first.
async function keepSeries(team, name, keys) {
  const { client } = team;
  const { cluster } = client;
  team.settings.backups = { dir: join(cluster.dir, name), ...keys };
  await team.restart();
  for (const methods of [['CreateChannel', 'SendMessage'], ['DeleteChannel']]) {
    for (const method of methods) await client.call(method, { channelId: 'only-in-a-backup' });
    await ctl(cluster, 'backup', 'now');
    await until('the end of the run', async () => !(await client.call('Status')).backups.isRunning);
  }
  if (release.format >= 14) await awaitExtraBackup(client);
  keep(team.settings.backups.dir, `node/${name}`);
  delete team.settings.backups;
}

async function writeNode(t) {
  const { cluster, client, team } = await write(t, 1);
  const [node] = cluster.nodes;
  if (release.has('AddMember')) await changeMembers(client);
  if (release.has('FinalizeUpgrade')) await until('the finalization', () => client.call('FinalizeUpgrade'));
  await awaitEveryKind(node, { except: 'erasure' });
  if (release.format >= 13) await eraseLeaver(team);
  const state = { unstoredIndex: await killAfterWrite(client) };
  await awaitEveryKind(node); // the erasure has not cut the log yet
  keep(node.dataDir, 'node/killed');

  await start(cluster);
  if (release.format >= 13) await awaitDiskErasure(cluster);
  state.reads = await readAll(client, team);
  if (release.has('Backup')) {
    await ctl(cluster, 'backup', 'save', pathOf('node/backup'));
    state.backupHash = JSON.parse(
      await ctl(cluster, 'backup', 'verify', pathOf('node/backup'), '-o', 'json'),
    ).stateHash;
  }
  if (release.has('TakeBackup')) await keepSeries(team, 'series');
  if (release.format >= 12)
    await keepSeries(team, 'encrypted', { key_file: saveSecret(cluster.dir, 'key', BACKUP_KEY) });
  await stop(cluster);
  await compactLog(client);
  keep(node.dataDir, 'node/stopped');
  Object.assign(state, { team: team?.save(), unixMs: Date.now() });
  await start(cluster);
  assert.deepEqual(await readAll(client, team), state.reads, 'the release itself reads the same again');
  state.sends = await sendAgain(client);
  if (release.has('JoinCall')) state.participants = await beginCall(team);
  keepJson(state, 'node/state.json');

  await stop(cluster);
  if (state.participants) keep(node.dataDir, 'node/calling');
  rmSync(node.dataDir, { recursive: true });
  cpSync(pathOf('node/stopped'), node.dataDir, { recursive: true });
  if (team) keepJson(await recordTeamClients(t, team), 'clients/team.json');
}

async function writeCluster(t) {
  const { cluster, client, team } = await write(t, 3);
  if (release.format >= 13) await eraseLeaver(team).then(() => awaitDiskErasure(cluster));
  const reads = await readAll(client, team);
  await stop(cluster);
  for (const node of cluster.nodes) keep(node.dataDir, `cluster/${node.id}`);
  const state = { reads, team: team.save(), unixMs: Date.now() };
  await start(cluster);
  keepJson({ ...state, sends: await sendAgain(client) }, 'cluster/state.json');
}

async function writeImport(t, name, scene) {
  const target = await createTarget(t, scene.extra);
  const { cluster } = target.team;
  cluster.nodes[0].program = release.daemon;
  await target.team.start();
  await useRoot(target);
  const run = (...args) => succeed(release.ctl, [...args, ...target.flags()]);
  const consent = release.format >= 13 ? ['-yes'] : []; // to replace invalid bytes
  await scene.write(target, (...args) => run('import', ...args, ...consent));
  await run('backup', 'save', pathOf(`imports/${name}`));
}

test(`the sample of ${release.name}`, async (t) => {
  const parts = {
    node: writeNode,
    clients: async (part) => keepJson(await recordOpenClients(part, line, release), 'clients/open.json'),
    ...(release.format >= 11 && { cluster: writeCluster }),
  };
  for (const [name, scene] of Object.entries(release.has('ImportUser') ? IMPORTS : {})) {
    if ((scene.release ?? line.name) === line.name) parts[name] = (part) => writeImport(part, name, scene);
  }
  const written = [];
  for (const [name, writePart] of Object.entries(parts))
    await t.test(name, { timeout: 600000 }, (part) => writePart(part).then(() => written.push(name)));
  assert.deepEqual(written, Object.keys(parts));

  for (const name of SOURCES) keep(join(release.source, name), `source/${name}`);
  // The large dictionary finds what the directories have in common. A node creates its reserve of disk space again.
  const options = ['--sparse', '--sort=name', '--owner=0', '--group=0', '--exclude=reserve', '-I', 'xz -T1 -9'];
  writeFileSync(
    archiveOf(line),
    execFileSync('tar', ['-c', ...options, '-C', work, '.'], { maxBuffer: ARCHIVE_BYTES_MAX }),
  );
});
