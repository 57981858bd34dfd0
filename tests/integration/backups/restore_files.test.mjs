// A fetched backup has the files of files.s3: -restore, export and import bring them back.
// Long: it waits for backups.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { BUILD, Cluster, ROOT, runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, upload } from '../lib/files.mjs';
import { Target } from '../lib/imports.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';

const CONTENTS = [0, 1, 300000, ...Array(7).fill(1000)].map((size) => randomBytes(size));
let [store, target, path] = [];
const fileIds = [];

before(async () => {
  store = await MockS3.start();
  target = await Target.start({ size: 1, extra: (_, dir) => `${store.section()}\nbackups: {dir: ${dir}/series}` });
  const [node] = target.team.cluster.nodes;
  for (const bytes of CONTENTS) fileIds.push((await upload(node, 'a', bytes, { headers: target.team.root })).fileId);
  await target.call('SendMessage', { channelId: 'a', fileIds });
  await target.run(['backup', 'now']);
  path = join(target.dir, 'fetched.backup');
  await ctl(['backup', 'fetch', 'latest', path, '-config', node.configPath]);
});
after(async () => {
  try {
    await target?.stop();
  } finally {
    await store?.destroy();
  }
});

async function emptyNode(t, extra) {
  const cluster = await Cluster.create({ size: 1, extra: `${extra ?? ''}\nauth: {mode: off}` });
  t.after(() => cluster.destroy());
  return [cluster, cluster.nodes[0], ['-config', cluster.nodes[0].configPath, '-restore', path]];
}

test('a restore stores the objects that are missing or cut, and leaves the data_dir empty if it cannot', async (t) => {
  const [cluster, node, args] = await emptyNode(t, store.section());
  const original = new Map(store.objects);
  const [cut, kept, ...lost] = [...original.keys()].sort((a, b) => original.get(b).length - original.get(a).length);
  store.objects.set(cut, original.get(cut).subarray(0, 10));
  for (const key of lost) store.objects.delete(key);
  store.intercept = ({ method }, response) => method === 'PUT' && (refuse(response, 403, 'AccessDenied') ?? true);
  const failed = await runDaemon(args);
  store.intercept = undefined;
  assert.match(failed.stderr, /cannot be stored in files\.s3: .*AccessDenied/);
  assert.deepEqual([failed.code, readdirSync(node.dataDir)], [1, []]);

  store.requests.length = 0;
  const { code, stdout, stderr } = await runDaemon(args);
  assert.equal(code, 0, stderr);
  assert.match(stdout, new RegExp(`the backup has ${original.size}, and ${original.size - 1} of them were missing`));
  assert.deepEqual(store.objects, original);
  assert.ok(!store.requests.some(({ method, key }) => method === 'PUT' && key === kept));
  await cluster.ready(cluster.startNode(0));
  for (const [i, fileId] of fileIds.entries()) assert.deepEqual((await download(node, fileId)).bytes, CONTENTS[i]);
});

test('a restore shows its progress on a terminal, and says if files.s3 is not set', async (t) => {
  const [, , args] = await emptyNode(t);
  const { stdout } = spawnSync(
    'python3',
    [join(ROOT, 'tests/integration/lib/terminal.py'), '[]', join(BUILD, 'raftogram'), ...args],
    { encoding: 'utf8' },
  );
  assert.match(
    JSON.parse(stdout).screen,
    /copying \[.* % [^]*checking \[[^]*not restored, because files\.s3 is not set/,
  );
});

test('export and import take the files from the backup, without the bucket', async () => {
  const [node] = target.team.cluster.nodes;
  store.objects.clear();
  assert.match((await ctl(['backup', 'info', path])).stdout, /files in S3 (\d+), of which \1 have their contents/);
  await ctl(['backup', 'export', path, '-files', join(target.dir, 'files')]);
  assert.deepEqual(
    fileIds.map((id) => readFileSync(join(target.dir, 'files', id))),
    CONTENTS,
  );

  await target.import(path, ['-channel', 'a', '-rename', 'a=b'], { format: 'backup' });
  const { files } = (await target.history('b'))[0];
  assert.deepEqual(
    await Promise.all(files.map(async ({ fileId }) => (await download(node, fileId, target.team.root)).bytes)),
    CONTENTS,
  );
});

test('a file that a backup lacks shows in the status, until one has it', async () => {
  const [node] = target.team.cluster.nodes;
  const bytes = randomBytes(777);
  const { fileId } = await upload(node, 'a', bytes, { headers: target.team.root });
  await target.call('SendMessage', { channelId: 'a', fileIds: [fileId] });
  const [key] = [...store.objects].find(([, object]) => object.equals(bytes));
  const statusAfterBackup = async () => {
    await target.run(['backup', 'now']);
    return (await target.run(['status'])).stdout;
  };
  store.objects.delete(key);
  for (let i = 0; i < 2; i += 1)
    assert.match(await statusAfterBackup(), /BACKUPS FAIL: the last backup lacks 1 file .*file verify/);
  store.objects.set(key, bytes);
  assert.doesNotMatch(await statusAfterBackup(), /BACKUPS FAIL/);
});
