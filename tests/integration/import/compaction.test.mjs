// A node compacts its store by itself after a large import.
// Long: it waits up to a minute for the node's turn.
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const MESSAGES = 50000;
const BATCH = 250;
const THEN = Date.UTC(2019, 4, 6);
const timeout = 180000;

const { team, call } = sharedTeam({ size: 1, extra: () => 'search: {enabled: true}' });

// Every other message is a reply.
const message = (number) => ({
  sourceKey: `m${number}`,
  parentKey: number % 2 ? `m${number - 1}` : '',
  authorId: 'root',
  timestampUnixMs: THEN + number,
  payload: Buffer.from(`word${number}`),
});
const search = (query) => call(team.root, 'SearchMessages', { query });

test('the store shrinks after a large import, and the search index stays', async () => {
  const channelId = 'old';
  await call(team.root, 'ImportChannel', { sourceKey: channelId, channelId, memberIds: ['root'], oldestUnixMs: THEN });
  const indexFile = () => statSync(join(team.node.dataDir, 'search/index.db'));
  for (let first = 0; first < MESSAGES; first += BATCH) {
    const messages = Array.from({ length: BATCH }, (_, i) => message(first + i));
    await call(team.root, 'ImportMessages', { channelId, messages });
  }
  const index = indexFile();
  await until('the index', async () => !(await search('word0')).isPartial, { timeout });

  const event = await team.node.process.event('store_compacted', {}, { timeout });
  assert.ok(Number(event.bytes) < 0.9 * Number(event.bytes_before), JSON.stringify(event));
  assert.deepEqual([indexFile().ino, indexFile().birthtimeMs], [index.ino, index.birthtimeMs]);
  for (const number of [0, MESSAGES - 1]) {
    const { hits, isPartial } = await search(`word${number}`);
    assert.deepEqual([hits.length, Boolean(isPartial)], [1, false]);
  }
});
