// Compaction of a log whose trailing entries alone exceed its limit.
// Long: it writes about 300 MiB.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { upload } from '../lib/files.mjs';

const SEGMENT_MIB = 4;

test('a log of large entries shrinks to about half of its limit', async (t) => {
  const cluster = await Cluster.start({ size: 1, extra: 'files: {quota: 1GiB}' });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  await cluster.client(node).createChannel({ channelId: 'a' });
  // The log is checked only while it grows, or after two minutes.
  const compactions = () => node.process.events('log_compacted').length;
  for (let i = 0; compactions() === 0; i++) {
    assert.ok(i < 100, 'no compaction after 400 MiB');
    const { fileId } = await upload(node, 'a', Buffer.alloc(SEGMENT_MIB << 20, i));
    await cluster.client(node).send({ channelId: 'a', fileIds: [fileId] });
  }
  const sizeMib = () =>
    readdirSync(join(node.dataDir, 'log')).filter((name) => name.startsWith('log-')).length * SEGMENT_MIB;
  await until('a short log', () => sizeMib() <= 160);
  assert.ok(compactions() <= 3, 'the log has no line for each segment');
});
