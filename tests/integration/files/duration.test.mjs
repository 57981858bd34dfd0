// The duration of a recording, through every kind of upload.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { grpcDownload, grpcUpload, uploadPath, verdictOf } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';

/** @type {any} */
let cluster, node, client;
before(async () => {
  cluster = await Cluster.start({ size: 1, extra: 'files: {quota: 1GiB}' });
  node = await cluster.leader();
  client = cluster.client(node);
  await client.createChannel({ channelId: 'c' });
});
after(() => cluster.destroy());

/** @param {string} query @param {object} [more] */
const post = (query, more) =>
  exchange(node, uploadPath('c', 'voice.m4a') + query, { method: 'POST', body: 'sound', ...more });

/** @param {string} query @param {Record<string, string>} pairs */
async function uploadResumably(query, pairs) {
  const tus = { 'tus-resumable': '1.0.0' };
  const metadata = Object.entries({ channel: 'c', filename: 'voice.m4a', ...pairs }).map(
    ([key, value]) => `${key} ${btoa(value)}`,
  );
  const created = await exchange(node, `/v1/uploads${query}`, {
    method: 'POST',
    headers: { ...tus, 'upload-length': '4', 'upload-metadata': metadata.join() },
  });
  for (const offset of ['0', '2']) {
    const headers = { ...tus, 'upload-offset': offset, 'content-type': 'application/offset+octet-stream' };
    assert.equal(
      (await exchange(node, created.headers.location, { method: 'PATCH', headers, body: 'ab' })).status,
      204,
    );
  }
  return created.headers.location.split('/').at(-1);
}

test('every upload stores it, and a file without one has no such field', async () => {
  const form = {
    headers: { 'content-type': 'multipart/form-data; boundary=x' },
    body: '--x\r\ncontent-disposition: form-data; name="file"; filename="a"\r\n\r\nsound\r\n--x--\r\n',
  };
  const files = [
    (await post('')).json,
    (await post('&durationMs=1')).json,
    (await post('&durationMs=4294967295', form)).json,
    await grpcUpload(client, { channelId: 'c', name: 'a', durationMs: 3 }, Buffer.from('sound')),
  ];
  const durations = [undefined, 1, 4294967295, 3];
  assert.deepEqual(
    files.map((file) => file.durationMs),
    durations,
  );
  const fileIds = files.map((file) => file.fileId);
  fileIds.push(await uploadResumably('', { durationMs: '4' }), await uploadResumably('?durationMs=5', {}));
  await client.send({ channelId: 'c', authorId: 'ann', fileIds });

  const { json } = await exchange(node, '/raftogram.v1.Messenger/ReadHistory', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"channelId": "c"}',
  });
  assert.deepEqual(
    json.messages[0].files.map((/** @type {any} */ file) => file.durationMs),
    [...durations, 4, 5],
  );
  assert.equal((await grpcDownload(client, { fileId: fileIds[1] })).files[0].durationMs, 1);
});

test('a duration that is no whole number of 32 bits is refused', async () => {
  for (const value of ['-1', '1.5', 'NaN', '4294967296'])
    assert.equal(verdictOf(await post(`&durationMs=${value}`)), '400 INVALID_FIELD', value);
});
