// A job of the leader that keeps failing shows in the log and in /metrics.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, test } from 'node:test';
import { WITH_FILES, attach } from '../lib/attachments.mjs';
import { BUILD, Cluster, ROOT, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';

let cluster;
let store;

const metrics = async (node) => parseMetrics(await (await fetch(`http://${node.http}/metrics`)).text());
const failures = async (node, name) => valueOf(await metrics(node), 'raftogram_job_failures_total', { name });
const success = async (node, name) =>
  valueOf(await metrics(node), 'raftogram_job_last_success_timestamp_seconds', { name });

async function startWithFile(extra) {
  cluster = await Cluster.start({ size: 1, extra });
  const [node] = cluster.nodes;
  await cluster.client(node).createChannel({ channelId: 'a' });
  return { node, file: await attach(cluster, 'a', Buffer.from('contents')) };
}

afterEach(async () => {
  await cluster?.destroy();
  await store?.destroy();
  cluster = store = undefined;
});

test('a record that the file sweep cannot read is reported, and the other jobs go on', async () => {
  const { node, file } = await startWithFile(WITH_FILES);
  await until('the sweep to succeed', async () => (await success(node, 'sweep_files')) > 0);
  await ctl(['verify', '-addr', node.grpc]); // then the file is in the store
  assert.deepEqual(node.process.events('job_failed'), []);
  cluster.closeClients();
  await cluster.stopNode(0);
  const key = `${Buffer.from('\0ff').toString('hex')}${file.fileId}`;
  execFileSync(join(BUILD, 'raftogram-alter-store'), ['-record', join(node.dataDir, 'store'), key, 'no file']);
  cluster.startNode(0);

  assert.match((await node.process.event('job_failed', { job: 'sweep_files' })).reason, /\w/);
  await until('more failures', async () => (await failures(node, 'sweep_files')) >= 3);
  assert.equal(node.process.events('job_failed').length, 1);
  assert.equal(await success(node, 'sweep_files'), 0);
  await until('retention to succeed', async () => (await success(node, 'retention')) > 0);
  assert.ok(Math.abs((await success(node, 'retention')) - Date.now() / 1000) < 300);
  assert.equal(await failures(node, 'retention'), 0);
});

test('objects that S3 refuses to delete are reported, until it works again', async () => {
  store = await MockS3.start();
  const { node } = await startWithFile(store.section({ keep_deleted: '1s' }));
  store.intercept = (_, response) => refuse(response, 403, 'AccessDenied') ?? true;
  await cluster.client(node).send({ channelId: 'a', kind: 'DELETE', targetSequence: 1 });
  await node.process.event('job_failed', { job: 'delete_objects' });
  await until('more failures', async () => (await failures(node, 'delete_objects')) >= 2);

  const before = await success(node, 'delete_objects');
  store.intercept = undefined;
  await until('the deleter to succeed', async () => (await success(node, 'delete_objects')) > before);
  await until('the object to go', () => store.objects.size === 0);

  const manual = /^\| `name` .*\n(\|.*\n)*/m.exec(readFileSync(join(ROOT, 'docs/reference/metrics.md'), 'utf8'))[0];
  const documented = [...manual.matchAll(/^\| (`.*?`) \|/gm)].flatMap(([, cell]) => cell.match(/\w+/g)).slice(1);
  const names = (await metrics(node)).get('raftogram_job_failures_total').samples.map(({ labels }) => labels.name);
  assert.deepEqual(names.sort(), documented.sort());
});
