// Buckets whose listings have short pages, empty pages, no tokens or no end.
// Long: it waits for schedules.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { MockS3, refuse, sendPage } from '../lib/s3.mjs';
import { bucketOf, listed, say, section, take } from '../lib/schedules.mjs';

let store;
let cluster;
let node;
const backup = (args, options) => ctl(['backup', ...args, '-config', node.configPath], options);

before(async () => {
  store = await MockS3.start();
  store.markers = store.objects; // so that it lists them
  cluster = await Cluster.start({
    size: 1,
    extra: `${section({ s3: bucketOf(store, 'backups/') })}\n${store.section({ prefix: 'files/' })}`,
  });
  [node] = cluster.nodes;
  await cluster.client(node).createChannel({ channelId: 'a' });
  await take(cluster, node);
});
beforeEach(() => {
  Object.assign(store, { pageSize: 1000, emptyPages: 0, omitsTokens: false, interceptListing: undefined });
});
after(async () => {
  await cluster?.destroy();
  await store.destroy();
});

test('backups are taken and fetched across empty pages', async () => {
  Object.assign(store, { pageSize: 4, emptyPages: 2 });
  await say(cluster, 'after deletions');
  const { backupId } = await take(cluster, node);
  assert.equal((await listed(node)).at(-1), backupId);
  await backup(['fetch', 'latest', join(cluster.dir, 'fetched')]);
});

test('an empty page never hides another cluster in the bucket of the files', async () => {
  const marker = `files/owner-${'f'.repeat(32)}`;
  const token = '0'.repeat(16); // without a newline, as the first release with S3 wrote it
  store.objects.set(marker, Buffer.from(token));
  store.emptyPages = 1;
  store.interceptListing = (listing, response) => listing.token && (refuse(response, 400, 'InvalidArgument'), true);
  const client = cluster.client(node);
  await assert.rejects(client.call(client.cluster, 'OwnFiles', {}, { patience: 0 }), { code: 14 });
  store.interceptListing = undefined;
  await ctl(['file', 'own', '-yes', '-addr', node.grpc]);
  assert.notEqual(String(store.objects.get(marker)), token);
});

test('no backup is missed without tokens, or if a page ends with the key of another program', async () => {
  await cluster.stopNode(0);
  const all = await listed(node);
  Object.assign(store, { pageSize: 1, omitsTokens: true });
  assert.deepEqual(await listed(node), all);
  store.omitsTokens = false;
  const data = [...store.objects.keys()].find((key) => key.includes('/data/')).replace(/[^/]*$/, '');
  for (const key of ['backups/0.txt', `${data}0.tmp`]) store.objects.set(key, Buffer.from('x'));
  assert.deepEqual(await listed(node), all);
  await backup(['verify']);
});

test('list needs only the permission to list', async (t) => {
  const all = await listed(node);
  store.intercept = (_, response) => (refuse(response, 403, 'AccessDenied'), true);
  t.after(() => {
    store.intercept = undefined;
  });
  assert.deepEqual(await listed(node), all);
});

test('a listing that cannot end is an error', async () => {
  const cases = [
    [[], '', /without a continuation token/],
    [[], 'same', /too many empty pages/],
    [[['backups/a', 1]], 'same', /does not advance/],
  ];
  for (const [objects, token, error] of cases) {
    store.interceptListing = (_, response) => sendPage(response, objects, token);
    assert.match((await backup(['list'], { code: 1 })).stderr, error);
  }
});
