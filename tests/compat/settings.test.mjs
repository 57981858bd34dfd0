// A release that does not compare settings is no difference, and hides none between the others.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, createCluster, execute, start, stop } from './lib/builds.mjs';

test('status names what differs between the upgraded nodes while 0.2.0 leads', async (t) => {
  const cluster = await createCluster(t, TODAY, {
    size: 3,
    extra: ({ index }) => `files: {max_bytes: ${index + 1}MiB}\n`,
  });
  const [old] = cluster.nodes;
  old.program = RELEASES.find(({ format }) => format === 11).daemon;
  await start(cluster);
  const ctl = (...words) => execute(TODAY.ctl, [...words, '-addr', old.grpc, '-timeout', '20s']);
  assert.equal((await ctl('transfer-leader', old.id)).code, 0);
  const { stdout } = await until('the difference', async () => {
    const result = await ctl('status');
    return result.code === 0 && result.stdout.includes('DIFFER') && result;
  });
  assert.deepEqual(stdout.match(/^SETTINGS.*/gm), ['SETTINGS DIFFER between [node2] and [node3]: files.max_bytes']);
  await stop(cluster);
});
