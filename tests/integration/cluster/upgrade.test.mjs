// The version and the commit, and raftogramctl upgrade. tests/compat/ has the earlier releases.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { BUILD, Cluster, ROOT, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { FLOOR, FORMAT, PREVIOUS_RELEASE } from '../lib/formats.mjs';

const [, VERSION] = /^project\(raftogram VERSION (\S+)/m.exec(readFileSync(join(ROOT, 'CMakeLists.txt'), 'utf8'));
const [, COMMIT] = /"(.+)"/.exec(readFileSync(join(BUILD, 'commit.c'), 'utf8'));

async function startCluster(t, options) {
  const cluster = await Cluster.create(options);
  t.after(() => cluster.destroy());
  cluster.startAll();
  await cluster.leader();
  for (const node of cluster.nodes) await cluster.ready(node);
  return cluster;
}

async function startUpgraded(t, options) {
  const cluster = await startCluster(t, { ...options, maxFormat: FLOOR });
  await cluster.liftMaxFormat();
  return cluster;
}

const run = (node, words, code) => ctl([...words.split(' '), '-addr', node.grpc, '-timeout', '20s'], { code });
const statusAt = async (node, code) => JSON.parse((await run(node, 'upgrade status -o json', code)).stdout);

const awaitStatus = (node, rollbackRelease, code) =>
  until(`the rollback to be "${rollbackRelease}"`, async () => {
    const status = await statusAt(node, code);
    return status.nodes.every((each) => !each.isReachable || each.rollbackRelease === rollbackRelease) && status;
  });

test('both programs, status and the metrics show the version and the commit', async (t) => {
  for (const program of ['raftogram', 'raftogramctl']) {
    const { stdout, stderr } = spawnSync(join(BUILD, program), ['-version'], { encoding: 'utf8' });
    assert.deepEqual([stdout, stderr], [`${program} ${VERSION}\n`, `commit ${COMMIT}\n`]);
  }
  const [node] = (await startCluster(t, { size: 1 })).nodes;
  assert.ok((await run(node, 'status')).stdout.includes(` ${VERSION}+${COMMIT} `));
  const get = (path) => fetch(`http://${node.http}${path}`);
  for (const { version, commit } of [
    JSON.parse((await run(node, 'status -o json')).stdout).nodes[0],
    await (await get('/status')).json(),
  ]) {
    assert.deepEqual([version, commit], [VERSION, COMMIT]);
  }
  const metrics = (await (await get('/metrics')).text()).split('\n');
  assert.ok(metrics.includes(`raftogram_build_info{version="${VERSION}"} 1`));
  assert.ok(metrics.includes(`raftogram_commit_info{commit="${COMMIT}"} 1`));
});

test(
  'a build finds its commit in a clone and in an archive, and in no other repository',
  needs(runs('git', '--version'), 'no git'),
  (t) => {
    const clone = mkdtempSync(join(tmpdir(), 'raftogram-commit-'));
    t.after(() => rmSync(clone, { recursive: true }));
    const shell = (command) =>
      execFileSync('sh', ['-ec', command], { cwd: clone, encoding: 'utf8', env: { PATH: process.env.PATH } }).trim();
    const copyTo = (tree) => {
      for (const file of ['.gitattributes', 'release/commit']) cpSync(join(ROOT, file), join(tree, file));
      writeFileSync(join(tree, 'release/archived_commit'), '$Format:%H$\n');
    };
    copyTo(clone);
    const head = shell(
      'git init -q 2>/dev/null; git add .; git -c user.name=a -c user.email=a@example.com commit -qm a; git rev-parse HEAD',
    ).slice(0, 9);
    assert.equal(shell('mkdir archive; git archive HEAD | tar -x -C archive; archive/release/commit'), head);
    copyTo(join(clone, 'copy'));
    assert.equal(shell('copy/release/commit'), 'unknown');
    assert.equal(shell('release/commit'), head);
    assert.equal(shell('echo >>.gitattributes; release/commit'), `${head}.changed`);
    assert.equal(shell('release/commit >copy/release/archived_commit; copy/release/commit'), `${head}.changed`);
  },
);

test('status and a metric say that an upgrade is unfinished, from the last member until finalizing', async (t) => {
  const cluster = await startCluster(t, { maxFormat: FLOOR });
  const awaitUnfinished = async (isUnfinished) => {
    for (const node of cluster.nodes) {
      await until(`${node.id} to report it`, async () => {
        const metrics = await (await fetch(`http://${node.http}/metrics`)).text();
        return metrics.includes(`\nraftogram_upgrade_unfinished ${Number(isUnfinished)}\n`);
      });
      assert.equal((await cluster.client(node).status()).upgrade.isUnfinished, isUnfinished);
    }
    assert.equal((await run(cluster.nodes[0], 'status')).stdout.includes('upgrade is UNFINISHED'), isUnfinished);
  };
  await awaitUnfinished(false);
  await cluster.liftMaxFormat();
  await awaitUnfinished(true);
  await run(cluster.nodes[0], 'upgrade finalize');
  await awaitUnfinished(false);
});

test('upgrade status has the rollback, and shows a node that is down as it was last seen', async (t) => {
  const cluster = await startUpgraded(t);
  const leader = await cluster.leader();
  await run(leader, 'create a');
  await run(leader, 'send a hello');
  const fresh = await statusAt(leader);
  assert.deepEqual([fresh.rollback, fresh.rollbackRelease], ['open', PREVIOUS_RELEASE]);
  assert.deepEqual(
    fresh.nodes.map(({ nodeId, version, commit, supportedFormat }) => [nodeId, version, commit, supportedFormat]),
    cluster.nodes.map(({ id }) => [id, VERSION, COMMIT, FORMAT]),
  );

  const [down] = cluster.followersOf(leader);
  await cluster.kill(down.index);
  const { error, ...rest } = (await statusAt(leader, 3)).nodes[down.index];
  assert.notEqual(error, '');
  assert.deepEqual(
    [rest.isReachable, rest.version, rest.commit, rest.rollback, rest.supportedFormat],
    [false, '', '', 'unknown', FORMAT],
  );
  const { stdout, stderr } = await run(leader, 'upgrade status', 3);
  assert.match(stdout, new RegExp(`^${down.id} +unreachable +- +${FORMAT} .*\\(last seen\\) +- +-$`, 'm'));
  assert.match(
    stdout,
    new RegExp(`^rollback is open, as far back as ${PREVIOUS_RELEASE}, for the nodes that respond$`, 'm'),
  );
  assert.match(stderr, new RegExp(`${down.id} did not respond`));
  assert.equal((await run(down, 'upgrade status', 3)).stdout, '');
});

test('upgrade finalize says what it ends, closes the rollback on every node, and may be repeated', async (t) => {
  const cluster = await startUpgraded(t);
  const leader = await cluster.leader();
  const [follower, down] = cluster.followersOf(leader);
  const ending = new RegExp(`^finalizing ends the rollback as far back as ${PREVIOUS_RELEASE}: `);
  assert.match((await run(follower, 'upgrade finalize -dry-run')).stderr, ending);
  assert.equal((await statusAt(leader)).rollback, 'open');
  const client = cluster.client(follower);
  await assert.rejects(client.call(client.cluster, 'FinalizeUpgrade', {}, { patience: 0 }), /leader/);

  // The others remember what it supports.
  await cluster.kill(down.index);
  const { stdout, stderr } = await run(follower, 'upgrade finalize');
  assert.match(stderr, ending);
  assert.match(stdout, /^the upgrade is finalized/);
  await cluster.ready(cluster.startNode(down.index));
  for (const node of cluster.nodes) await node.process.event('data_dir_fenced', { format: FORMAT });
  const status = await awaitStatus(down, '');
  assert.deepEqual(
    [status.rollback, ...status.nodes.map(({ usedFormat }) => usedFormat)],
    ['closed', FORMAT, FORMAT, FORMAT],
  );
  assert.match((await run(leader, 'upgrade status')).stdout, /^rollback is closed/m);

  const again = await run(leader, 'upgrade finalize -o json');
  assert.match(again.stderr, /closed already/);
  assert.deepEqual(JSON.parse(again.stdout), { usedFormat: FORMAT });
  await run(leader, 'verify');
  await cluster.stopNode(leader.index);
  assert.match(
    execFileSync(join(BUILD, 'raftogram'), ['-dump-log', leader.dataDir], { encoding: 'utf8' }),
    new RegExp(`finalize_${FORMAT} .* format=${FORMAT}`),
  );
});

test('a member that has never connected prevents finalize until it is removed', async (t) => {
  const cluster = await startUpgraded(t, { size: 1 });
  const [node] = cluster.nodes;
  const absent = await cluster.enlist();
  await run(node, `member add ${absent.id}=${absent.raft},${absent.grpc}`);
  assert.match(
    (await run(node, 'upgrade finalize', 1)).stderr,
    new RegExp(`${absent.id} does not respond, and is not known to support`),
  );
  const client = cluster.client(node);
  await assert.rejects(
    client.call(client.cluster, 'FinalizeUpgrade', {}, { patience: 0 }),
    new RegExp(`${absent.id} is not known`),
  );
  assert.equal((await statusAt(node, 3)).rollback, 'open');
  await run(node, `member remove ${absent.id}`);
  await run(node, 'upgrade finalize');
});
