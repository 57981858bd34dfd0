// Compaction of a log whose trailing entries alone exceed its limit.
// Long: it writes 264 MiB.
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
  for (let i = 0; i < 11; i++) await upload(node, 'a', Buffer.alloc(24 << 20, i));
  const sizeMib = () => readdirSync(join(node.dataDir, 'log')).filter((name) => name.startsWith('log-')).length * SEGMENT_MIB;
  await until('a short log', () => sizeMib() <= 160);
});
