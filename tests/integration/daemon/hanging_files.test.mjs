// A start or a reload that waits says so, and claims no success.
// Long: it waits for timeouts.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { hang } from '../lib/hang.mjs';

async function start(t) {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.destroy());
  return [cluster, cluster.nodes[0]];
}

describe('files that hang', { concurrency: true }, () => {
  test('a start logs that it waits for the data_dir, and continues', async (t) => {
    const [cluster, node] = await start(t);
    await cluster.stopNode(0);
    const release = await hang(t, join(node.dataDir, 'identity'));
    cluster.startNode(0);
    assert.match((await node.process.event('start_waiting')).waiting_for, /data_dir/);
    release();
    await cluster.ready(node);
  });

  test('a reload of a node that does not respond fails, and falls back to SIGHUP', async (t) => {
    const [, node] = await start(t);
    await node.process.pause();
    const { code, stderr } = await runDaemon(['-config', node.configPath, '-reload', `${node.process.child.pid}`]);
    assert.deepEqual([code, /no response/.test(stderr)], [1, true], stderr);
    node.process.resume();
    await node.process.event('reloaded');
  });
});
