// No release without replicas is ever a voter beside one: it would take the replica for a learner, and promote it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Hopeless, until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, createCluster, execute, start, succeed } from './lib/builds.mjs';

const release = RELEASES.findLast((build) => build.has('AddMember') && !build.has('AddReplica'));

test(`a replica is added only once ${release.name} is gone, which then cannot return`, async (t) => {
  const cluster = await createCluster(t, TODAY, { size: 3 });
  const [old, upgraded] = cluster.nodes;
  old.program = release.daemon;
  await start(cluster);
  const replica = await cluster.enlist();
  const addr = cluster.running.map((node) => node.grpc).join();
  const add = [
    'member',
    'add',
    '-replica',
    `${replica.id}=${replica.raft},${replica.grpc}`,
    '-addr',
    addr,
    '-timeout',
    '2s',
  ];

  for (const leader of [old, upgraded]) {
    // On a busy machine, the leader can change or the timeout expire before the refusal.
    await until(`${leader.id} to lead and refuse the replica`, async () => {
      const current = await cluster.leader();
      if (current !== leader) {
        await cluster.client(current).transfer(leader.id);
        return false;
      }
      const { code, stderr } = await execute(TODAY.ctl, add);
      if (code === 0) throw new Hopeless('the replica was added');
      assert.match(stderr, leader === old ? /UNIMPLEMENTED/ : new RegExp(`${old.id} is not known to run`));
      return true;
    });
    assert.equal((await cluster.status(leader)).members.length, 3);
  }

  await cluster.stopNode(old.index);
  old.program = TODAY.daemon;
  cluster.startNode(old.index);
  await cluster.ready(old);
  await succeed(TODAY.ctl, [...add, '-timeout', '20s']);
  cluster.startNode(replica.index);
  await cluster.ready(replica);
  for (const node of [old, replica]) await node.process.event('data_dir_fenced', { format: 10 });

  // Its raftogramctl sees a member that does not vote.
  const { stdout } = await execute(release.ctl, ['member', 'list', '-addr', replica.grpc]);
  assert.match(stdout, new RegExp(`${replica.id} +LEARNER`));

  for (const node of [old, replica]) {
    await cluster.stopNode(node.index);
    const { code, stdout: out, stderr } = await execute(release.daemon, ['-config', node.configPath]);
    assert.equal(code, 1);
    assert.match(out + stderr, /newer.*upgrade this node/);
    assertNothingQuarantined(node);
  }
});
