// raftogramctl upgrade beside earlier releases: what it reports is true, and only finalize ends the way back.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import {
  RELEASES,
  ROLLBACK_RELEASES,
  TODAY,
  assertNothingQuarantined,
  createCluster,
  execute,
  start,
  stop,
  succeed,
} from './lib/builds.mjs';

const BEFORE_FINALIZE = RELEASES.findLast((release) => !release.has('FinalizeUpgrade'));
// More than a cluster that was bootstrapped with format 11 takes without finalizing.
const MANY = 5000;
// A subcommand that needs each format.
const FIRST_USES = { 10: 'pin add a 1', 11: 'channel policy a posting=restricted' };

const ctl = (node, words) => execute(TODAY.ctl, [...words.split(' '), '-addr', node.grpc, '-timeout', '20s']);
const statusAt = async (node) => JSON.parse((await ctl(node, 'upgrade status -o json')).stdout);

async function restartAs(cluster, node, build) {
  await cluster.stopNode(node.index);
  node.program = build.daemon;
  cluster.startNode(node.index);
  await cluster.leader();
  await cluster.ready(node);
  assertNothingQuarantined(node);
}

// A cluster that today's build bootstraps is finalized from its start.
async function upgradedFrom(t, release, size) {
  const cluster = await start(await createCluster(t, release, { size }));
  await stop(cluster);
  for (const node of cluster.nodes) node.program = TODAY.daemon;
  return start(cluster);
}

// Returns once the job that finalizes a new cluster has looked at the messages.
async function sendMany(cluster) {
  const leader = await cluster.leader();
  const client = cluster.client(leader);
  await client.createChannel({ channelId: 'a' });
  for (let sent = 0; sent < MANY; sent += 500) {
    await client.sendAll(Array.from({ length: 500 }, (_, i) => ({ channelId: 'a', clientMessageId: `${sent + i}` })));
  }
  await until('a round of the job', async () =>
    /^raftogram_job_last_success\w*\{name="fence"\} [1-9]/m.test(
      await (await fetch(`http://${leader.http}/metrics`)).text(),
    ),
  );
}

async function assertWhole(cluster, node) {
  await until(
    'all messages',
    async () => Number((await cluster.client(node).channels()).channels[0].lastSequence) === MANY,
  );
}

for (const release of RELEASES.filter((build) => !build.has('FinalizeUpgrade'))) {
  test(`a member of ${release.name} is shown as such, and prevents finalize`, async (t) => {
    const cluster = await start(await createCluster(t, release, { size: 3 }));
    const [upgraded, old, down] = cluster.nodes;
    const before = await statusAt(old);
    assert.deepEqual(
      [before.rollback, before.nodes[0].version, before.nodes[0].supportedFormat],
      ['unknown', '0.1.0', 0],
    );
    assert.equal((await ctl(old, 'upgrade finalize')).code, 1);

    await restartAs(cluster, upgraded, TODAY);
    const { nodes, rollbackRelease } = await until('both announcements', async () => {
      const status = await statusAt(old);
      return status.nodes.every(({ supportedFormat }) => supportedFormat > 0) && status;
    });
    assert.deepEqual(
      nodes.map(({ supportedFormat }) => supportedFormat),
      [TODAY.format, release.format, release.format],
    );
    assert.deepEqual(
      [nodes[1].version, nodes[1].commit, nodes[1].release.slice(0, 7), nodes[1].rollback],
      ['0.1.0', '', release.name, 'unknown'],
    );

    await cluster.stopNode(down.index);
    const { stdout } = await ctl(upgraded, 'upgrade status');
    assert.match(stdout, new RegExp(`^${old.id} +0\\.1\\.0 +- +${release.format} like ${release.name}`, 'm'));
    assert.match(
      stdout,
      new RegExp(`^${down.id} +unreachable +- +${release.format} like ${release.name}\\w? \\(last seen\\)`, 'm'),
    );
    const { code, stderr } = await ctl(upgraded, 'upgrade finalize');
    assert.equal(code, 1);
    assert.match(
      stderr,
      new RegExp(`${old.id} still runs 0\\.1\\.0.*\n.*${down.id} does not respond.*\n.*not finalized`),
    );

    await restartAs(
      cluster,
      upgraded,
      RELEASES.find(({ name }) => rollbackRelease.startsWith(name)),
    );
  });
}

for (const release of RELEASES.filter((build) => build.has('FinalizeUpgrade') && build.format < TODAY.format)) {
  test(`a member of ${release.name} reports itself, and prevents finalize`, async (t) => {
    const cluster = await start(await createCluster(t, release, { size: 3 }));
    const [upgraded, old, down] = cluster.nodes;
    await restartAs(cluster, upgraded, TODAY);
    const { nodes } = await statusAt(old);
    assert.deepEqual(
      nodes.map(({ supportedFormat }) => supportedFormat),
      [TODAY.format, release.format, release.format],
    );
    assert.equal(nodes[1].version, release.version);

    await until('both announcements', async () => (await cluster.status(upgraded)).upgrade.members.length === 2);
    await cluster.stopNode(down.index);
    const { stdout } = await ctl(upgraded, 'upgrade status');
    assert.match(
      stdout,
      new RegExp(`^${down.id} +unreachable +- +${release.format} like ${release.version} \\(last seen\\)`, 'm'),
    );
    const { code, stderr } = await ctl(upgraded, 'upgrade finalize');
    assert.equal(code, 1);
    assert.match(
      stderr,
      new RegExp(`${old.id} still runs ${release.version}.*\n.*${down.id} does not respond.*\n.*not finalized`),
    );
    await restartAs(cluster, upgraded, release);
  });
}

for (const release of ROLLBACK_RELEASES) {
  test(`a cluster of ${release.name} returns to it until finalize, and not after`, async (t) => {
    const cluster = await start(await createCluster(t, release, { size: 3 }));
    const [node] = cluster.nodes;
    for (const each of cluster.nodes) await restartAs(cluster, each, TODAY);
    await sendMany(cluster);
    assert.equal((await statusAt(node)).rollback, 'open');
    assert.equal((await ctl(node, FIRST_USES[release.format])).code, 0);
    const { rollbackRelease } = await statusAt(node);
    assert.ok(rollbackRelease.startsWith(release.name), rollbackRelease);
    for (const each of cluster.nodes) await restartAs(cluster, each, release);
    await assertWhole(cluster, node);

    for (const each of cluster.nodes) await restartAs(cluster, each, TODAY);
    const finalized = await ctl(node, 'upgrade finalize');
    assert.equal(finalized.code, 0, finalized.stderr);
    assert.match(finalized.stderr, new RegExp(`ends the rollback as far back as ${rollbackRelease}`));
    const backup = join(cluster.dir, 'backup');
    await succeed(release.ctl, ['backup', 'save', backup, '-addr', node.grpc, '-timeout', '20s']);
    for (const each of cluster.nodes) await each.process.event('data_dir_fenced', { format: TODAY.format });
    await stop(cluster);
    for (const each of cluster.nodes) {
      const { code, stdout, stderr } = await execute(release.daemon, ['-config', each.configPath]);
      assert.equal(code, 1);
      assert.match(
        stdout + stderr,
        new RegExp(
          `written by a newer raftogram \\(format ${TODAY.format}, this one knows ${release.format}\\); upgrade this node`,
        ),
      );
      assertNothingQuarantined(each);
    }
    await start(cluster);
    await assertWhole(cluster, node);

    await stop(cluster);
    rmSync(node.dataDir, { recursive: true });
    await succeed(release.daemon, ['-config', node.configPath, '-restore', backup]);
    const { code, stdout, stderr } = await execute(release.daemon, ['-config', node.configPath]);
    assert.equal(code, 1);
    assert.match(stdout + stderr, /newer.*upgrade this node/);
    assertNothingQuarantined(node);
  });

  test(`upgrade status warns of a node that missed finalize, and was then rolled back to ${release.name}`, async (t) => {
    const cluster = await upgradedFrom(t, release, 3);
    const leader = await cluster.leader();
    const [late] = cluster.followersOf(leader);
    await until('all announcements', async () => (await ctl(leader, 'upgrade finalize -dry-run')).code === 0);
    await cluster.stopNode(late.index);
    assert.equal((await ctl(leader, 'upgrade finalize')).code, 0);
    late.program = release.daemon;
    cluster.startNode(late.index);
    const { stderr } = await until('its status', async () => {
      const result = await ctl(leader, 'upgrade status');
      return result.code === 0 && result;
    });
    assert.match(
      stderr,
      new RegExp(`warning: ${late.id} runs ${release.version}, which cannot read the cluster's new writes`),
    );
    await restartAs(cluster, late, TODAY);
    assert.equal((await ctl(leader, 'upgrade status')).stderr, '');
  });

  test(`the leader refuses to finalize beside a replica of ${release.name}`, async (t) => {
    const cluster = await upgradedFrom(t, release, 1);
    const [voter] = cluster.nodes;
    const replica = await cluster.enlist();
    replica.program = release.daemon;
    cluster.startNode(replica.index);
    assert.equal((await ctl(voter, `member add -replica ${replica.id}=${replica.raft},${replica.grpc}`)).code, 0);
    await cluster.ready(replica);
    const client = cluster.client(voter);
    await assert.rejects(
      client.call(client.cluster, 'FinalizeUpgrade', {}, { patience: 0 }),
      new RegExp(`${replica.id} is not known`),
    );
    await restartAs(cluster, replica, TODAY);
    assert.equal((await ctl(voter, 'upgrade finalize')).code, 0);
  });
}

// A single node hears no announcement that would tell it.
test(`a new cluster of format 11 does not finalize by itself once ${BEFORE_FINALIZE.name} has run it`, async (t) => {
  const cluster = await start(await createCluster(t, TODAY, { size: 1, maxFormat: 11 }));
  const [node] = cluster.nodes;
  delete node.env;
  for (const build of [BEFORE_FINALIZE, TODAY]) await restartAs(cluster, node, build);
  await sendMany(cluster);
  await restartAs(cluster, node, BEFORE_FINALIZE);
  await assertWhole(cluster, node);
});
