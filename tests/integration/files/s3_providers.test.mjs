// A node whose bucket has Object Lock, whose credentials lack s3:ListBucket, and whose store throttles.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, afterEach, before, describe, test } from 'node:test';
import { assertServes, attach } from '../lib/attachments.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, verdictOf } from '../lib/files.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';

describe('a locked bucket without s3:ListBucket', () => {
  let store;
  let cluster;
  let node;
  let file;

  const keyOf = ({ fileId }) => [...store.objects.keys()].find((key) => key.includes(fileId));
  const deny = ({ method }, response) => method === 'GET' && (refuse(response, 403, 'AccessDenied') ?? true);

  before(async () => {
    store = Object.assign(await MockS3.start(), { hasObjectLock: true, hidesMissing: true, refusesListings: true });
    cluster = await Cluster.start({ size: 1, extra: store.section({ keep_deleted: '0s' }) });
    [node] = cluster.nodes;
    await cluster.client(node).createChannel({ channelId: 'a' });
  });
  afterEach(() => {
    store.intercept = store.interceptMarker = undefined;
  });
  after(() => Promise.all([cluster?.destroy(), store?.destroy()]));

  test('takes uploads, and loses the objects of removed files', async () => {
    const removed = await attach(cluster, 'a', randomBytes(10));
    file = await attach(cluster, 'a', randomBytes(100000));
    await cluster.client(node).send({ channelId: 'a', kind: 'DELETE', targetSequence: 1 });
    await until('the deletion', () => !keyOf(removed));
    await assertServes(node, [file]);
  });

  test('a missing object is reported as missing, and denied reads are not', async () => {
    store.intercept = store.interceptMarker = deny;
    assert.equal(verdictOf(await download(node, file.fileId)), '503 FILE_STORE_UNAVAILABLE');
    store.intercept = store.interceptMarker = undefined;
    const key = keyOf(file);
    const bytes = store.objects.get(key);
    store.objects.delete(key);
    assert.match(verdictOf(await download(node, file.fileId)), /CORRUPT/);
    assert.ok((await ctl(['file', 'verify', '-addr', node.grpc], { code: 1 })).stderr.includes(key));
    store.objects.set(key, bytes);
  });

  test('a denial that passes is no loss', async () => {
    store.intercept = (request, response) => {
      store.intercept = undefined;
      return deny(request, response);
    };
    await assertServes(node, [file]);
  });

  test('an upload and a download outlast two seconds of SlowDown', async () => {
    let end;
    store.intercept = (_, response) =>
      Date.now() < (end ??= Date.now() + 2000) && (refuse(response, 503, 'SlowDown') ?? true);
    const [uploaded] = await Promise.all([attach(cluster, 'a', randomBytes(10)), assertServes(node, [file])]);
    await assertServes(node, [uploaded]);
  });

  test('a store that knows only Content-MD5 gets that, and from then on at once', async () => {
    store.checksums = ['content-md5'];
    await assertServes(node, [await attach(cluster, 'a', randomBytes(700001))]);
    store.requests = [];
    await attach(cluster, 'a', Buffer.alloc(0));
    assert.equal(store.requests.filter(({ method }) => method === 'PUT').length, 1);
  });
});
