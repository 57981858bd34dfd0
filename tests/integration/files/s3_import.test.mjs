// raftogramctl import into a cluster whose files are in S3.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { Target, said } from '../lib/imports.mjs';
import { download } from '../lib/files.mjs';
import { png, sizeOf } from '../lib/images.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3 } from '../lib/s3.mjs';

test('imported files go to the bucket, and have previews', async (t) => {
  const store = await MockS3.start();
  const target = await Target.start({ size: 1, extra: store.section() });
  t.after(() => target.stop().finally(() => store.destroy()));
  const bytes = png(500, 150, () => randomBytes(2000));
  const path = target.slack({
    users: ['ann'],
    channels: {
      files: {
        messages: [said('ann', 0, 'Here', { files: [{ id: 'F1', name: 'plan.bin', mimetype: 'text/plain' }] })],
      },
    },
    files: { '__uploads/F1/plan.bin': bytes },
  });
  assert.equal((await target.import(path)).files, 1);
  const [node] = target.team.cluster.nodes;
  const [
    {
      files: [{ fileId }],
    },
  ] = await target.history('files');
  assert.ok((await download(node, fileId, target.team.root)).bytes.equals(bytes));
  assert.deepEqual(sizeOf((await download(node, `${fileId}?preview=400`, target.team.root)).bytes), [400, 120]);
  assert.deepEqual(
    [store.objects.size, await metric(node, 'raftogram_files_s3_bytes', target.team.root)],
    [1, bytes.length],
  );
});
