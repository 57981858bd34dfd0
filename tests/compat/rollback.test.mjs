// Until finalize, the last release can take over what today's daemon has written, and can be a replica or a voter beside it.
// Long: it runs the whole workload.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { always } from '../integration/lib/faults.mjs';
import { lastRelease, TODAY, assertNothingQuarantined, createCluster, start, stop, succeed } from './lib/builds.mjs';
import { withRenewedTrash } from './lib/changes.mjs';
import { ReleaseClient } from './lib/client.mjs';
import { readContents, writeHistory } from './lib/workload.mjs';

const release = lastRelease();

test(`the way back to ${release.name}`, async (t) => {
  // A cluster that today's build has bootstrapped starts finalized.
  const cluster = await start(await createCluster(t, release, { size: 1 }));
  const [voter] = cluster.nodes;
  await stop(cluster);
  voter.program = TODAY.daemon;
  const client = new ReleaseClient(release, cluster);
  const team = await writeHistory(t, client);
  const read = async () => [await team.useCredentials(), await team.readContents(), await readContents(client)];
  const contents = await read();
  const backup = join(cluster.dir, 'backup');

  async function assertWhole(restored) {
    const now = await read();
    always(() => {
      cluster.running.forEach(assertNothingQuarantined);
      assert.deepEqual(now, restored ? withRenewedTrash(contents, now, restored) : contents);
    });
  }

  async function assertSameHashes() {
    const { members } = await until('the hashes of both members', async () => {
      const response = await client.call('Verify');
      assert.deepEqual(
        response.members.map(({ error }) => error),
        ['', ''],
      );
      return response;
    });
    always(() => assert.equal(members[0].stateHash, members[1].stateHash));
  }

  const replica = await cluster.enlist();
  await t.test("as a replica, it applies today's log", async () => {
    replica.program = release.daemon;
    cluster.startNode(replica.index);
    await client.call('AddReplica', { nodeId: replica.id, raftAddr: replica.raft, grpcAddr: replica.grpc });
    await cluster.ready(replica);
    await assertSameHashes();
  });

  await t.test("it opens today's data directory, and leads an upgraded replica", async () => {
    await stop(cluster);
    await succeed(TODAY.daemon, ['-config', voter.configPath, '-salvage', backup]);
    [voter.program, replica.program] = [release.daemon, TODAY.daemon];
    await start(cluster);
    await assertWhole();
    await assertSameHashes();
  });

  await t.test("it restores today's backup", async () => {
    await stop(cluster);
    rmSync(voter.dataDir, { recursive: true });
    const fromMs = Date.now();
    await succeed(release.daemon, ['-config', voter.configPath, '-restore', backup, '-keep-credentials']);
    await cluster.ready(cluster.startNode(voter.index));
    await assertWhole({ fromMs, toMs: Date.now() });
  });
});
