// A series that a restore or a new key has left behind goes in time, and no other does.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DAY_MS, HOUR_MS, setClock } from '../lib/clock.mjs';
import { runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { change, create, offline, start, untilStatus } from '../lib/schedules.mjs';

const KEEP = { last: 2, daily: 3, weekly: 0 };
const seriesOf = async (node) => (await ctl(['backup', 'series', '-addr', node.grpc])).stdout.trim();

async function restore(cluster, node) {
  const [series, file] = [await seriesOf(node), join(cluster.dir, 'fetched')];
  await change(cluster, node);
  await cluster.stopNode(0);
  await offline(node, ['fetch', 'latest', file, '-cluster', series]);
  rmSync(node.dataDir, { recursive: true });
  const { code, stderr } = await runDaemon(['-config', node.configPath, '-restore', file], { env: node.env });
  assert.equal(code, 0, stderr);
  await start(cluster);
  await change(cluster, node);
  return series;
}

test('after two restores, both former series go once the kept backups are all later', async (t) => {
  const [cluster, node] = await create(t, { keep: KEEP }, { prepare: (only) => setClock(only, 0) });
  const unmarked = 'f'.repeat(32);
  cpSync(join(node.backups, await seriesOf(node)), join(node.backups, unmarked), { recursive: true });
  const former = [await restore(cluster, node), await restore(cluster, node)];
  const present = await seriesOf(node);
  const { stderr } = await offline(node, ['fetch', 'latest', join(cluster.dir, 'old'), '-cluster', former[1]], {
    code: 4,
  });
  assert.match(stderr, new RegExp(`the series ${present} continues this one`));
  // The node prunes only once its ownership is certain, and does so before it responds.
  await untilStatus('the ownership', cluster, node, ({ isRunning }) => !isRunning);

  for (const aheadMs of [4 * HOUR_MS, DAY_MS]) {
    setClock(node, aheadMs);
    for (let i = 0; i < KEEP.last; i += 1) await change(cluster, node);
    if (aheadMs < DAY_MS) assert.deepEqual(readdirSync(node.backups).sort(), [...former, present, unmarked].sort());
  }
  setClock(node, 2 * DAY_MS);
  await change(cluster, node);
  for (const series of former) await node.process.event('backup_series_removed', { series });
  assert.deepEqual(readdirSync(node.backups).sort(), [present, unmarked].sort());
  await offline(node, ['verify', '-cluster', present]);
});
