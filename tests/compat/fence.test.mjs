// A release refuses a data_dir or a backup that is too new for it, and the way back is open until then.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import {
  RELEASES,
  TODAY,
  assertNothingQuarantined,
  createCluster,
  execute,
  start,
  stop,
  succeed,
} from './lib/builds.mjs';

// The last release that refuses every fence.
const UNFENCED = RELEASES.find(({ format }) => format === 8);
const BEFORE_FENCES = RELEASES.filter(({ format }) => format <= UNFENCED.format);

async function createTeam(t, build, size, maxFormat) {
  const team = await Team.create({ size, maxFormat, auth: '    agent: {channels: {"*": [read, send, send_as]}}\n' });
  t.after(() => team.destroy());
  for (const node of team.cluster.nodes) node.program = build.daemon;
  await team.start();
  team.agent = await team.join('ann', ['agent']);
  return team;
}

// A message under another account's id has format 9.
const sendAsRoot = (team) =>
  team.connect(team.cluster.knownLeader, team.agent, 'SendMessage', { channelId: 'a', authorId: 'root' });

async function restartAs(cluster, node, build) {
  await cluster.stopNode(node.index);
  node.program = build.daemon;
  cluster.startNode(node.index);
  await cluster.leader();
  await cluster.ready(node);
}

// A configuration that every release accepts.
function plainConfig(node) {
  const path = `${node.configPath}.plain`;
  writeFileSync(path, readFileSync(node.configPath, 'utf8').split('auth:')[0]);
  return path;
}

async function assertRefused(node, releases) {
  for (const release of releases) {
    const { code, stdout, stderr } = await execute(release.daemon, ['-config', plainConfig(node)]);
    assert.equal(code, 1, release.name);
    assert.match(stdout + stderr, /newer.*upgrade this node/, release.name);
  }
  assertNothingQuarantined(node);
}

test('9ad814d8 returns until the first command of format 9, and no release up to it does after it', async (t) => {
  const team = await createTeam(t, UNFENCED, 1);
  const { cluster } = team;
  const [node] = cluster.nodes;
  await restartAs(cluster, node, TODAY);
  await team.call(team.root, 'SetDisabled', { userId: 'eve', isDisabled: true });
  await team.call(team.root, 'Compact');
  await restartAs(cluster, node, UNFENCED);
  await restartAs(cluster, node, TODAY);
  await sendAsRoot(team);
  await cluster.kill(0);
  await assertRefused(node, BEFORE_FENCES);

  const backup = join(cluster.dir, 'backup');
  await succeed(TODAY.daemon, ['-config', node.configPath, '-salvage', backup]);
  rmSync(node.dataDir, { recursive: true });
  const withBackups = BEFORE_FENCES.filter((release) => release.has('Backup'));
  for (const release of withBackups) {
    const { code, stderr } = await execute(release.daemon, ['-config', plainConfig(node), '-restore', backup]);
    assert.equal(code, 1, release.name);
    assert.match(stderr, /newer/);
  }
  await succeed(TODAY.daemon, ['-config', node.configPath, '-restore', backup]);
  await assertRefused(node, withBackups);
  await start(cluster);
});

test('a data_dir that 9ad814d8 never used refuses older ones from its first account on', async (t) => {
  // Without the limit, a new cluster is fenced from its start.
  const { cluster } = await createTeam(t, TODAY, 1, 10);
  await cluster.kill(0);
  await assertRefused(
    cluster.nodes[0],
    RELEASES.filter(({ format }) => format < UNFENCED.format),
  );
});

test('a member that was rolled back is remembered as old, and a snapshot fences its receiver', async (t) => {
  const team = await createTeam(t, UNFENCED, 3);
  const { cluster } = team;
  const [first, second, third] = cluster.nodes;
  for (const node of cluster.nodes) await restartAs(cluster, node, TODAY);
  await restartAs(cluster, third, UNFENCED);
  for (const node of [first, second]) await restartAs(cluster, node, TODAY);
  await stop(cluster);
  for (const node of [first, second]) cluster.startNode(node.index);
  await cluster.leader();
  assert.equal(await outcomeOf(sendAsRoot(team)), 'OK');
  assert.match(readFileSync(join(first.dataDir, 'identity'), 'utf8'), /^raftogram data_dir 2\n/);

  third.program = TODAY.daemon;
  cluster.startNode(third.index);
  await until('a message of format 9', async () => {
    await sendAsRoot(team);
    return readFileSync(join(third.dataDir, 'identity'), 'utf8').startsWith('raftogram data_dir 9\n');
  });
  for (const node of [first, second]) await team.connect(node, team.root, 'Compact');
  await cluster.stopNode(third.index);
  rmSync(third.dataDir, { recursive: true });
  cluster.startNode(third.index);
  await third.process.event('snapshot_installed');
  await cluster.kill(third.index);
  await assertRefused(third, BEFORE_FENCES);
});

// More than a cluster that this release has bootstrapped takes without fencing itself.
async function sendMany(client, prefix) {
  for (let batch = 0; batch < 12; batch++) {
    const messages = Array.from({ length: 500 }, (_, i) => ({
      channelId: 'a',
      clientMessageId: `${prefix}/${batch}/${i}`,
    }));
    await client.sendAll(messages);
    if (batch >= 9) await client.call(client.cluster, 'Compact', {});
  }
}

test('load does not end the rollback of an upgraded cluster, even with a new data_dir, but a pin does', async (t) => {
  const cluster = await start(await createCluster(t, UNFENCED, { size: 3 }));
  const [, , emptied] = cluster.nodes;
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });
  for (const node of cluster.nodes) await restartAs(cluster, node, TODAY);
  await cluster.stopNode(emptied.index);
  rmSync(emptied.dataDir, { recursive: true });
  cluster.startNode(emptied.index);
  await cluster.ready(emptied);
  await until('the emptied node to lead', async () => {
    const current = await cluster.leader();
    if (current !== emptied) await cluster.client(current).transfer(emptied.id);
    return current === emptied;
  });
  const client = cluster.client(emptied);
  await sendMany(client, 'old');
  await restartAs(cluster, cluster.nodes[0], UNFENCED);
  assertNothingQuarantined(cluster.nodes[0]);
  await restartAs(cluster, cluster.nodes[0], TODAY);

  await succeed(TODAY.ctl, ['pin', 'add', 'a', '1', '-addr', emptied.grpc, '-timeout', '20s']);
  await cluster.nodes[0].process.event('data_dir_fenced', { format: 10 });
  for (const prefix of ['new', 'old', 'new']) await sendMany(client, prefix);
  assert.equal(Number((await client.send({ channelId: 'a' })).sequence), 12001);
  await cluster.kill(0);
  await assertRefused(cluster.nodes[0], BEFORE_FENCES);
});
