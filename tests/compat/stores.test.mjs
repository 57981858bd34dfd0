// Today's daemon opens the data directories and the backups of each release, and finds everything in them.
// Long: it writes and reopens the data of each release.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { always } from '../integration/lib/faults.mjs';
import { fill } from '../integration/lib/load.mjs';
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
import { ReleaseClient } from './lib/client.mjs';
import { readContents, sendAgain, writeHistory } from './lib/workload.mjs';

const COMPACTS = 'raft: {snapshot_interval: 100ms, snapshot_threshold: 10, trailing_logs: 10}';

// Without the beginning of the log, a store that cannot be read cannot be rebuilt either.
async function compactLog(cluster) {
  await start(cluster);
  await fill(cluster, { channelId: 'bulk', count: 100, bytes: 60000, window: 4 });
  await until('the log to be compacted', async () => Number((await cluster.status(cluster.nodes[0])).firstIndex) > 1);
  await stop(cluster);
}

// The checker of records only warns.
async function assertNoFindings(backup) {
  const { code, stderr } = await execute(TODAY.ctl, ['backup', 'verify', backup]);
  assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
}

for (const release of RELEASES) {
  // A cluster of one, so that no peer can repair the node.
  test(`the data of ${release.name}`, async (t) => {
    const cluster = await createCluster(t, release, { size: 1, extra: COMPACTS });
    const [node] = cluster.nodes;
    const client = new ReleaseClient(release, cluster);
    const saved = (name) => join(cluster.dir, name);
    const ctl = (build, ...args) =>
      succeed(build.ctl, args, {
        env: { RAFTOGRAM_ADDR: node.grpc, ...(cluster.token && { RAFTOGRAM_TOKEN_FILE: saved('token') }) },
      });

    await compactLog(cluster);
    cluster.extra = '';
    cluster.writeConfigs();
    const team = await writeHistory(t, client);
    await cluster.kill(0);
    // Such a fence also means store format 4, with the second round's client ids in tables.
    if (release.format > 8)
      assert.match(
        readFileSync(join(node.dataDir, 'identity'), 'utf8'),
        new RegExp(`^raftogram data_dir ${release.format}\n`),
      );
    cpSync(node.dataDir, saved('killed'), { recursive: true });
    await start(cluster);
    const contents = await readContents(client);
    const [credentials, teamContents] = [await team?.useCredentials(), await team?.readContents()];
    if (cluster.token) writeFileSync(saved('token'), cluster.token, { mode: 0o600 });
    if (release.has('Backup')) await ctl(release, 'backup', 'save', saved('backup'));
    await stop(cluster);
    cpSync(node.dataDir, saved('stopped'), { recursive: true });
    await start(cluster);
    const outcomes = await sendAgain(client);
    assert.equal(outcomes.repeated.deduplicated, true);

    async function assertWhole(name, fillDataDir, { hasCredentials = true } = {}) {
      await stop(cluster);
      rmSync(node.dataDir, { recursive: true });
      await fillDataDir();
      node.program = TODAY.daemon;
      await start(cluster);
      await always(async () => {
        assertNothingQuarantined(node);
        assert.deepEqual(await readContents(client), contents);
        assert.deepEqual(await sendAgain(client), outcomes);
        if (hasCredentials) assert.deepEqual(await team?.useCredentials(), credentials);
        assert.deepEqual(await team?.readContents(), teamContents);
      });
      if (hasCredentials) await team?.awaitDeliveries(`new after ${name}`);
      await ctl(TODAY, 'backup', 'save', saved('check'));
      await assertNoFindings(saved('check'));
    }

    for (const name of ['stopped', 'killed']) {
      await t.test(`the data directory of a ${name} node opens whole`, () =>
        assertWhole(name, () => cpSync(saved(name), node.dataDir, { recursive: true })),
      );
    }
    if (!release.has('Backup')) return;
    const restore = (...flags) =>
      succeed(TODAY.daemon, ['-config', node.configPath, '-restore', saved('backup'), ...flags]);
    await t.test('its backup restores', () => assertWhole('restore', restore, { hasCredentials: false }));
    if (team)
      await t.test('its backup restores with its tokens and hooks', () =>
        assertWhole('restore', () => restore('-keep-credentials')),
      );
    await t.test('its backup verifies, with the same state hash', async () => {
      const [then, now] = await Promise.all(
        [release, TODAY].map((build) => ctl(build, 'backup', 'verify', saved('backup'), '-o', 'json')),
      );
      assert.match(JSON.parse(then).stateHash, /^[0-9a-f]{16}$/);
      assert.equal(JSON.parse(now).stateHash, JSON.parse(then).stateHash);
      await assertNoFindings(saved('backup'));
    });
  });
}
