// Stock tus clients, on a cluster of three whose nodes are killed.
// Long: it stores 100 MB on three nodes, and needs Debian's tuspy.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import * as tus from 'tus-js-client';
import { Cluster, until } from '../lib/cluster.mjs';
import { download, sha256 } from '../lib/files.mjs';
import { call } from '../lib/http.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { Upload } from '../lib/tus.mjs';

const PYTHON = '/usr/bin/python3';
const MB = 1e6;
const LARGE = randomBytes(100 * MB);
const SMALL = LARGE.subarray(0, 1234567);
const TUSPY = `
import sys
from tusclient.client import TusClient
first, second, path = sys.argv[1:]
uploader = TusClient(first + "/v1/uploads").uploader(path, chunk_size=100001, metadata={"channel": "a", "filename": "py"})
uploader.upload(stop_at=300003)
url = uploader.url.replace(first, second)
TusClient(second + "/v1/uploads").uploader(path, url=url, chunk_size=77777).upload()
print(url)`;

describe('stock tus clients', () => {
  let cluster;

  const originOf = (node) => `http://${node.http}`;
  const memoryOf = ({ process }) =>
    1024 * Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${process.child.pid}/status`, 'utf8'))[1]);

  /** `ended` resolves to the upload's URL. */
  function start(node, bytes, options) {
    let upload;
    const ended = new Promise((resolve, reject) => {
      upload = new tus.Upload(bytes, {
        endpoint: `${originOf(node)}/v1/uploads`,
        metadata: { channel: 'a', filename: 'js' },
        onSuccess: () => resolve(upload.url),
        onError: reject,
        ...options,
      });
      upload.start();
    });
    ended.catch(() => {});
    return { upload, ended };
  }

  async function assertAttachable(url, bytes) {
    const [node] = cluster.running;
    const fileId = url.trim().split('/').at(-1);
    assert.equal((await call(node, 'Messenger/SendMessage', { channelId: 'a', fileIds: [fileId] })).status, 200);
    const response = await download(node, fileId);
    assert.ok(response.bytes.equals(bytes));
    assert.equal(response.headers.etag, `"${sha256(bytes)}"`);
  }

  before(async () => {
    cluster = await Cluster.start({ extra: 'files: {max_bytes: 100MiB, quota: 1GiB}\n' });
    await call(await cluster.leader(), 'Messenger/CreateChannel', { channelId: 'a' });
  });
  after(() => cluster?.destroy());

  test('tus-js-client uploads in one request, in many, through POST alone, and an empty file', async () => {
    for (const options of [{}, { chunkSize: 100001 }, { overridePatchMethod: true }])
      await assertAttachable(await start(cluster.nodes[0], SMALL, options).ended, SMALL);
    await assertAttachable(await start(cluster.nodes[0], Buffer.alloc(0)).ended, Buffer.alloc(0));
  });

  test(
    'tuspy continues on another node',
    needs(runs(PYTHON, '-c', 'import tusclient'), 'python3-tuspy is not installed'),
    async () => {
      const path = join(cluster.dir, 'small');
      writeFileSync(path, SMALL);
      const origins = cluster.nodes.slice(0, 2).map(originOf);
      const { stdout } = await promisify(execFile)(PYTHON, ['-c', TUSPY, ...origins, path]);
      await assertAttachable(stdout, SMALL);
    },
  );

  test('a read replica takes and continues an upload', async (t) => {
    const replicated = await Cluster.start({ size: 1, extra: 'files: {quota: 1GiB}\n' });
    t.after(() => replicated.destroy());
    await call(replicated.nodes[0], 'Messenger/CreateChannel', { channelId: 'a' });
    const replica = await replicated.addReadReplica();
    const url = await start(replica, SMALL, { chunkSize: 500001 }).ended;
    assert.ok((await download(replica, url.split('/').at(-1))).bytes.equals(SMALL));
  });

  test('tus-js-client keeps its upload while the cluster has no leader', async () => {
    const [node, ...others] = cluster.nodes;
    const upload = await Upload.create(node, 'a', SMALL.length);
    await upload.append(node, SMALL, 0, 1000);
    await Promise.all(others.map(({ index }) => cluster.kill(index)));
    const statuses = [];
    const { ended } = start(node, SMALL, {
      uploadUrl: originOf(node) + upload.path,
      retryDelays: Array(300).fill(100),
      onAfterResponse: (_, response) => statuses.push(response.getStatus()),
    });
    await until('a refusal', () => statuses.length > 0);
    for (const { index } of others) cluster.startNode(index);
    const url = await ended;
    await Promise.all(cluster.nodes.map((each) => cluster.ready(each)));
    assert.equal(url, originOf(node) + upload.path);
    assert.equal(statuses[0], 423);
    await assertAttachable(url, SMALL);
  });

  test('100 MB go on through a kill of their node and of the leader, in little memory', async (t) => {
    const leader = await cluster.leader();
    const [first, second] = cluster.followersOf(leader);
    const idle = memoryOf(second);
    let peak = idle;
    const sampling = setInterval(() => (peak = Math.max(peak, memoryOf(second))), 10);
    t.after(() => clearInterval(sampling));
    const upload = await Upload.create(first, 'a', LARGE.length);
    const resumeAt = (node, options) => start(node, LARGE, { uploadUrl: originOf(node) + upload.path, ...options });
    const passes = (bytes) => until(`${bytes} bytes`, async () => (await upload.offset(second)) >= bytes);

    const cut = await upload.begin(first, 0);
    cut.body.write(LARGE.subarray(0, 40 * MB));
    await passes(10 * MB);
    await cluster.kill(first.index);
    cluster.startNode(first.index);
    await cluster.ready(first);

    // The leader dies while chunks are in flight. Their node sends them again, so the request succeeds.
    const offset = await upload.offset(second);
    assert.ok(offset >= 10 * MB);
    const surviving = await upload.begin(second, offset);
    const flushed = promisify(surviving.body.write.bind(surviving.body))(LARGE.subarray(offset, offset + 20 * MB));
    surviving.body.end(LARGE.subarray(offset + 20 * MB, 90 * MB));
    await flushed;
    await cluster.kill(leader.index);
    assert.equal((await surviving.response).status, 204);

    const url = await resumeAt(second).ended;
    assert.equal(url, originOf(second) + upload.path);
    assert.ok(peak - idle < 50 * MB, `it has grown by ${peak - idle} bytes`);
    await assertAttachable(url, LARGE);
  });
});
