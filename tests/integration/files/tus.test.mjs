// Uploads that continue, request by request, on a cluster of three with logins.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Conversations } from '../lib/conversations.mjs';
import { download, sha256, upload as uploadWhole, verdictOf } from '../lib/files.mjs';
import { call, exchange } from '../lib/http.mjs';
import { PATCH, Upload, metadataOf, postUpload } from '../lib/tus.mjs';

const CHUNK = 65472;
const BYTES = randomBytes(9 * CHUNK + 77);
const MAX_BYTES = 2 << 20;
const SHARE = 3 << 20;
const HOUR_MS = 3600 * 1000;
const ORIGIN = 'https://app.example';
const NOT_FOUND = '404 FILE_NOT_FOUND';

describe('/v1/uploads', () => {
  let team;
  let nodes;
  let node; // a follower
  let ann;

  const create = (length = BYTES.length, by = ann, channel = 'a') => Upload.create(node, channel, length, by);
  const attach = ({ fileId }, by = ann, channelId = 'a') =>
    outcomeOf(team.call(by, 'SendMessage', { channelId, fileIds: [fileId] }));
  const hoursLeft = ({ headers }) => Math.round((Date.parse(headers['upload-expires']) - Date.now()) / HOUR_MS);

  async function assertStored({ fileId, headers }, bytes) {
    const response = await download(nodes[0], fileId, headers);
    assert.equal(verdictOf(response), '200');
    assert.equal(sha256(response.bytes), sha256(bytes));
    assert.equal(response.headers.etag, `"${sha256(bytes)}"`);
  }

  before(async () => {
    team = await Conversations.create({
      extra: `files: {max_bytes: ${MAX_BYTES}, quota: 1GiB, quota_per_user: ${SHARE}}
http: {allowed_origins: ["${ORIGIN}"], public_url: "https://example.com/chat/"}\n`,
    });
    const { cluster } = await team.start();
    ({ nodes } = cluster);
    [node] = cluster.followersOf(cluster.knownLeader);
    ann = team.as('ann', 'almighty');
    await team.call(ann, 'CreateChannel', { channelId: 'a' });
  });
  after(() => team?.destroy());

  test('OPTIONS names the version, the extensions and the largest file, without a login', async () => {
    const { status, headers } = await exchange(node, '/v1/uploads', { method: 'OPTIONS' });
    assert.deepEqual(
      [status, headers['tus-version'], headers['tus-extension'], headers['tus-max-size']],
      [204, '1.0.0', 'creation,expiration,termination', `${MAX_BYTES}`],
    );
  });

  test('requests of any size, each on another node, make a file that a message attaches', async () => {
    const metadata = metadataOf({ channel: 'a', filename: 'a b+ü.pdf', filetype: 'application/pdf' });
    const created = await postUpload(node, 'a', BYTES.length, { ...ann, 'upload-metadata': `flag, ${metadata}` });
    assert.equal(created.status, 201);
    assert.match(created.headers.location, /^\/v1\/uploads\/[0-9a-f]{32}$/);
    assert.equal(hoursLeft(created), 24);
    const upload = new Upload(created.headers.location, ann);
    const ends = [0, 1, 63, 64, 65, 1000, CHUNK - 1, CHUNK, CHUNK + 1, 3 * CHUNK + 128, 8 * CHUNK, BYTES.length - 1];
    let offset = 0;
    for (const [i, end] of ends.entries()) {
      assert.equal(hoursLeft(await upload.append(nodes[i % 3], BYTES, offset, end)), 24);
      offset = await upload.offset(nodes[(i + 1) % 3]);
      assert.equal(offset, end);
    }
    assert.equal(await attach(upload), 'NOT_FOUND FILE_NOT_FOUND');
    assert.equal(verdictOf(await download(node, upload.fileId, ann)), NOT_FOUND);
    assert.equal(hoursLeft(await upload.append(node, BYTES, offset)), 1);

    // A client that has lost the last response finds that nothing is left to send.
    const { headers } = await upload.send(nodes[0], 'HEAD');
    assert.deepEqual(
      ['upload-offset', 'upload-length', 'upload-metadata', 'cache-control', 'tus-resumable'].map(
        (key) => headers[key],
      ),
      [`${BYTES.length}`, `${BYTES.length}`, metadata, 'no-store', '1.0.0'],
    );
    await upload.append(nodes[1], BYTES, BYTES.length);
    assert.equal(await attach(upload), 'OK');
    assert.equal(verdictOf(await upload.send(node, 'DELETE')), NOT_FOUND);
    await assertStored(upload, BYTES);
  });

  test('an empty file is complete once it is created', async () => {
    const upload = await create(0);
    assert.equal(await upload.offset(nodes[0]), 0);
    await assertStored(upload, Buffer.alloc(0));
    assert.equal(await attach(upload), 'OK');
  });

  test('a cut request keeps its whole chunks, or the little that it had', async () => {
    const upload = await create();
    for (const [from, to, kept] of [
      [0, 1000, 1000],
      [1000, 5 * CHUNK + 9, 5 * CHUNK],
    ]) {
      const { body } = await upload.begin(node, from);
      body.write(BYTES.subarray(from, to), () => body.socket.end());
      await until('the offset', async () => (await upload.offset(nodes[0])) === kept);
    }
    await upload.append(nodes[0], BYTES, 5 * CHUNK);
    await assertStored(upload, BYTES);
  });

  test('a newer PATCH ends an older one on any node, whose later bytes are not stored', async () => {
    for (const at of nodes) {
      const upload = await create();
      const older = await upload.begin(node, 0);
      older.body.write(BYTES.subarray(0, 2 * CHUNK));
      await until('two chunks', async () => (await upload.offset(at)) === 2 * CHUNK);
      const newer = await upload.begin(at, 2 * CHUNK);
      older.body.write(randomBytes(2 * CHUNK));
      assert.equal(verdictOf(await older.response), '409 UPLOAD_TAKEN_OVER');
      newer.body.end(BYTES.subarray(2 * CHUNK));
      assert.equal(verdictOf(await newer.response), '204');
      await assertStored(upload, BYTES);
    }
  });

  test("a wrong request gets tus's error, and loses nothing", async () => {
    const upload = await create();
    await upload.append(node, BYTES, 0, 100);
    const running = await upload.begin(nodes[0], 100);
    const unknown = new Upload(`/v1/uploads/${'0'.repeat(32)}`, ann);
    const rest = BYTES.subarray(100);
    const cases = [
      ['409 WRONG_OFFSET', () => upload.patch(node, 99, rest)],
      ['409 WRONG_OFFSET', () => upload.patch(node, 101, 'x')],
      ['400 INVALID_FIELD', () => upload.patch(node, '-1', 'x')],
      ['400 INVALID_FIELD', () => upload.patch(node, 100, 'x', { 'upload-length': 101 })],
      ['413 FILE_TOO_LARGE', () => upload.patch(node, 100, BYTES)],
      ['415', () => upload.patch(node, 100, 'x', { 'content-type': 'text/plain' })],
      ['415', () => upload.patch(node, 100, 'x', { 'content-encoding': 'gzip' })],
      ['412', () => upload.patch(node, 100, 'x', { 'tus-resumable': '0.2.2' })],
      ['405', () => upload.send(node, 'GET')],
      [NOT_FOUND, () => unknown.patch(node, 0, 'x')],
      [NOT_FOUND, () => unknown.send(node, 'DELETE')],
      [NOT_FOUND, () => new Upload('/v1/uploads/x', ann).patch(node, 0, 'x')],
      ['413 FILE_TOO_LARGE', () => postUpload(node, 'a', MAX_BYTES + 1, ann)],
      ['400 INVALID_FIELD', () => postUpload(node, 'a', 'many', ann)],
      ['400 INVALID_FIELD', () => postUpload(node, 'a', 1, { ...ann, 'upload-metadata': 'channel YQ==' })],
      ['400 INVALID_FIELD', () => postUpload(node, 'a', 1, { ...ann, 'upload-metadata': 'channel YQ==,filename *' })],
      ['404 CHANNEL_NOT_FOUND', () => postUpload(node, 'none', 1, ann)],
      ['403 FORBIDDEN', () => postUpload(node, 'a', 1, team.as('ann', 'reader'))],
      ['401 TOKEN_MISSING', () => postUpload(node, 'a', 1)],
    ];
    for (const [expected, send] of cases) {
      const response = await send();
      assert.equal(verdictOf(response), expected, `${send}`);
      assert.equal(response.headers['tus-resumable'], '1.0.0');
    }
    assert.equal(await unknown.offset(node), '404');
    running.body.end(BYTES.subarray(100, 200));
    assert.equal(verdictOf(await running.response), '204');

    const excessive = await upload.begin(node, 200);
    excessive.body.end(Buffer.concat([BYTES.subarray(200), Buffer.from('x')]));
    assert.equal(verdictOf(await excessive.response), '413 FILE_TOO_LARGE');
    await upload.append(node, BYTES, await upload.offset(node));
    await assertStored(upload, BYTES);
  });

  test('only the uploader sees an upload, and only while they may send', async () => {
    const [bob, cat] = [team.as('bob'), team.as('cat')];
    const channelId = await team.open('cat', ['bob']);
    const open = await create(10);
    const hidden = await create(10, bob, channelId);
    await hidden.append(node, BYTES, 0, 5);
    const verdictsOf = async (upload, by) => [
      await upload.offset(node, by),
      verdictOf(await upload.patch(node, 0, 'x', by)),
      verdictOf(await upload.send(node, 'DELETE', by)),
    ];
    const absent = ['404', NOT_FOUND, NOT_FOUND];
    assert.deepEqual(await verdictsOf(open, team.operator), absent);
    assert.deepEqual(await verdictsOf(hidden, cat), absent);
    assert.deepEqual(await verdictsOf(open, team.as('ann', 'reader')), ['403', '403 FORBIDDEN', '403 FORBIDDEN']);
    assert.equal(await open.offset(node), 0);
    await team.call(cat, 'RemoveChannelMember', { channelId, userId: 'bob' });
    assert.deepEqual(await verdictsOf(hidden, bob), absent);
  });

  test('the bytes of an open upload count toward the share until DELETE ends it', async () => {
    const dan = team.as('dan');
    const channelId = await team.open('dan');
    const large = randomBytes(MAX_BYTES);
    const [first, second] = [await create(MAX_BYTES, dan, channelId), await create(MAX_BYTES, dan, channelId)];
    await first.append(node, large, 0, MAX_BYTES - 1);
    assert.equal(verdictOf(await postUpload(node, channelId, MAX_BYTES, dan)), '429 FILE_QUOTA');
    assert.equal(verdictOf(await second.patch(node, 0, large)), '429 FILE_QUOTA');
    const running = await first.begin(node, MAX_BYTES - 1);
    assert.equal(verdictOf(await first.send(node, 'POST', { 'x-http-method-override': 'DELETE' })), '204');
    assert.equal(verdictOf(await running.response), NOT_FOUND);
    assert.equal(await first.offset(nodes[0]), '404');
    await second.append(node, large, await second.offset(node));
    await assertStored(second, large);
  });

  test('open uploads count among the 20 unattached ones, and a further one ends the oldest', async () => {
    const eve = team.as('eve', 'almighty');
    const open = [];
    for (let i = 0; i < 20; i++) open.push(await create(1, eve));
    const offsets = () => Promise.all(open.slice(0, 4).map((upload) => upload.offset(node)));
    await open[0].append(node, BYTES, 0, 1);
    assert.deepEqual(await offsets(), [1, 0, 0, 0]);
    open.push(await create(1, eve));
    assert.deepEqual(await offsets(), [1, '404', 0, 0]);
    await uploadWhole(node, 'a', 'x', { headers: eve });
    assert.deepEqual(await offsets(), [1, '404', '404', 0]);
    for (const upload of open.slice(3)) await upload.append(node, BYTES, 0, 1);
    assert.equal(verdictOf(await postUpload(node, 'a', 1, eve)), '429 FILE_QUOTA');
  });

  test('a listed page may send and read the headers of tus, and no other page', async () => {
    const preflight = (origin) =>
      exchange(node, '/v1/uploads/x', {
        method: 'OPTIONS',
        headers: { origin, 'access-control-request-method': 'PATCH' },
      });
    const { headers } = await preflight(ORIGIN);
    assert.match(headers['access-control-allow-methods'], /PATCH, DELETE.*HEAD, POST/);
    assert.match(headers['access-control-allow-headers'], /upload-offset.*authorization/);
    const created = await postUpload(node, 'a', 1, { ...ann, origin: ORIGIN });
    assert.equal(created.headers['access-control-allow-origin'], ORIGIN);
    assert.match(created.headers['access-control-expose-headers'], /location.*upload-offset/);
    assert.equal((await preflight('https://other.example')).status, 403);
    assert.equal((await postUpload(node, 'a', 1, { ...ann, origin: 'https://other.example' })).status, 403);
  });

  test('behind a proxy, Location has the path of http.public_url', async () => {
    const { headers } = await postUpload(node, 'a', 1, { ...ann, host: 'example.com' });
    assert.match(headers.location, /^\/chat\/v1\/uploads\/[0-9a-f]{32}$/);
  });
});

test('beyond the rate limit, HEAD and PATCH get 423, which tus clients repeat', async (t) => {
  const extra = 'files: {quota: 1GiB}\nlimits: {per_client: {requests_per_second: 1, burst: 5}}\n';
  const cluster = await Cluster.start({ size: 1, extra });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  await call(node, 'Messenger/CreateChannel', { channelId: 'a' });
  const upload = await Upload.create(node, 'a', 10);
  const refusalOf = (send) => until('a refusal', () => send().then((response) => response.status >= 400 && response));
  const overridden = { ...PATCH, 'upload-offset': 0, 'x-http-method-override': 'PATCH' };
  assert.equal((await refusalOf(() => upload.send(node, 'HEAD'))).status, 423);
  assert.equal(verdictOf(await refusalOf(() => upload.patch(node, 0, ''))), '423 OVERLOADED');
  assert.equal(verdictOf(await refusalOf(() => upload.send(node, 'POST', overridden, ''))), '423 OVERLOADED');
  assert.equal(verdictOf(await refusalOf(() => postUpload(node, 'a', 1))), '429 OVERLOADED');
});
