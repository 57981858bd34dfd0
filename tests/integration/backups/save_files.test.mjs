// backup save includes the files that are in S3.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { BUILD, Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, upload } from '../lib/files.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';

// More than one request to the node takes.
const CONTENTS = [700000, 300000, 1000, 0, ...Array(260).fill(10)].map((size) => randomBytes(size));
/** @type {MockS3} */
let store;
/** @type {Cluster} */
let cluster;
/** @type {string[]} */
const fileIds = [];

const createCluster = () => Cluster.create({ size: 1, extra: store.section() });

before(async () => {
  store = await MockS3.start();
  cluster = await createCluster();
  const node = cluster.startNode(0);
  await cluster.ready(node);
  const client = cluster.client(node);
  await client.createChannel({ channelId: 'a' });
  for (let at = 0; at < CONTENTS.length; at += 10) {
    const files = await Promise.all(CONTENTS.slice(at, at + 10).map((bytes) => upload(node, 'a', bytes)));
    const ids = files.map(({ fileId }) => fileId);
    await client.send({ channelId: 'a', fileIds: ids });
    fileIds.push(...ids);
  }
});
after(async () => {
  try {
    await cluster?.destroy();
  } finally {
    await store?.destroy();
  }
});

/** @param {string} name @param {string[]} flags */
const saving = (name, ...flags) => ['backup', 'save', name, '-addr', cluster.nodes[0].grpc, ...flags];

/** @param {string[]} flags @param {Record<string, string>} env */
async function saveToPipe(flags = [], env = {}) {
  const child = spawn(join(BUILD, 'raftogramctl'), saving('-', ...flags), { env: { ...process.env, ...env } });
  const [bytes, stderr, [code]] = await Promise.all([buffer(child.stdout), text(child.stderr), once(child, 'close')]);
  return { bytes, stderr, code };
}

/** Puts the bucket back as it is now, after the test. @param {import('node:test').TestContext} t */
function keepBucket(t) {
  const objects = new Map(store.objects);
  t.after(() => objects.forEach((bytes, key) => store.objects.set(key, bytes)));
}

/** Empties the bucket, and resolves to the places of the files that a restored node lacks.
 * @param {import('node:test').TestContext} t @param {string} path */
async function lostAfterRestore(t, path) {
  store.objects.clear();
  const restored = await createCluster();
  t.after(() => restored.destroy());
  const { code, stderr } = await runDaemon(['-config', restored.nodes[0].configPath, '-restore', path]);
  assert.equal(code, 0, stderr);
  const node = restored.startNode(0);
  await restored.ready(node);
  const lost = [];
  for (const [place, fileId] of fileIds.entries()) {
    if (!(await download(node, fileId)).bytes.equals(CONTENTS[place])) lost.push(place);
  }
  return lost;
}

test('a saved file brings back an emptied bucket, and says what it has', async (t) => {
  keepBucket(t);
  const path = join(cluster.dir, 'whole');
  const { stdout } = await ctl(saving(path));
  assert.match(stdout, /files in S3 (26\d), of which \1 have their contents/);
  assert.equal((await ctl(['backup', 'verify', path])).stdout, stdout);
  assert.deepEqual(await lostAfterRestore(t, path), []);
});

test('so does stdout', async (t) => {
  keepBucket(t);
  const path = join(cluster.dir, 'piped');
  const { bytes, stderr, code } = await saveToPipe(['-o', 'json']);
  assert.equal(code, 0, stderr);
  writeFileSync(path, bytes);
  const header = JSON.parse(stderr);
  assert.deepEqual(JSON.parse((await ctl(['backup', 'verify', path, '-o', 'json'])).stdout), { file: path, ...header });
  assert.equal(header.includedBucketFileCount, header.bucketFiles.fileCount);
  assert.deepEqual(await lostAfterRestore(t, path), []);
});

test('stdout needs a temporary folder only for files in S3', async () => {
  const env = { TMPDIR: join(cluster.dir, 'absent') };
  const refused = await saveToPipe([], env);
  assert.deepEqual([refused.code, refused.bytes.length], [1, 0]);
  assert.match(refused.stderr, /set TMPDIR.*-without-s3-files/);
  const { code, stderr } = await until('the node to end that backup', async () => {
    const result = await saveToPipe(['-without-s3-files'], env);
    return !result.stderr.includes('BACKUP_RUNNING') && result;
  });
  assert.equal(code, 0, stderr);
  assert.match(stderr, /descriptions only/);
});

test('a missing and a damaged object are named and left out, with exit code 4', async (t) => {
  keepBucket(t);
  const [damaged, missing] = fileIds.slice(0, 2).map((id) => [...store.objects.keys()].find((key) => key.includes(id)));
  store.objects.set(damaged, randomBytes(CONTENTS[0].length));
  store.objects.delete(missing);
  assert.equal((await saveToPipe()).code, 4);
  const path = join(cluster.dir, 'incomplete');
  const { stdout, stderr } = await ctl(saving(path, '-o', 'json'), { code: 4 });
  assert.deepEqual(stderr.match(/\b[0-9a-f]{32}\b/g)?.sort(), fileIds.slice(0, 2).sort());
  const { bucketFiles, includedBucketFileCount, sizeBytes } = JSON.parse(stdout);
  assert.equal(bucketFiles.fileCount - includedBucketFileCount, 2);
  assert.deepEqual([bucketFiles.missingObjectCount, Number(sizeBytes)], ['2', statSync(path).size]);
  assert.match((await ctl(['backup', 'verify', path])).stdout, new RegExp(`of which ${includedBucketFileCount} have`));
  assert.deepEqual(await lostAfterRestore(t, path), [0, 1]);
});

test('while S3 refuses, nothing is saved, and the error names the flag', async () => {
  store.intercept = (_, response) => refuse(response, 403, 'AccessDenied') ?? true;
  const path = join(cluster.dir, 'refused');
  assert.match((await ctl(saving(path, '-timeout', '2s'), { code: 1 })).stderr, /no backup: -without-s3-files/);
  assert.deepEqual(
    readdirSync(cluster.dir).filter((name) => name.startsWith('refused')),
    [],
  );
  await ctl(saving(path, '-without-s3-files'));
});
