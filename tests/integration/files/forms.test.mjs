// Uploads as multipart/form-data. The parser has its unit tests in tests/unit/http1/http_form_test.c.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { download, sha256 } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { curl } from '../lib/senders.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const PHOTO = randomBytes(3 << 20); // far more than a node holds of an upload
const TYPE = { 'content-type': 'multipart/form-data; boundary=b' };
const FILE = '--b\r\nContent-Disposition: form-data; name="file"; filename="a.txt"\r\n\r\n';

let ann;

const { team } = sharedTeam({ size: 1, extra: 'files: {quota: 32MiB, max_bytes: 4MiB}' }, async () => {
  ann = await team.join('ann');
});

const post = (body, { query = 'channel=a', headers = ann } = {}) =>
  exchange(team.node, `/v1/files?${query}`, { method: 'POST', body, headers: { ...TYPE, ...headers } });

test('curl -F stores the file, with its name and type', async () => {
  const path = `${team.node.dataDir}.jpg`;
  writeFileSync(path, PHOTO);
  const file = JSON.parse(
    await curl(
      `http://${team.node.http}/v1/files?channel=a`,
      '-H',
      `authorization: ${ann.authorization}`,
      '-F',
      'before=1',
      '-F',
      `file=@${path};filename=photo é.jpg`,
      '-F',
      'after=2',
    ),
  );
  assert.deepEqual([file.name, file.contentType, file.sha256], ['photo é.jpg', 'image/jpeg', sha256(PHOTO)]);
  assert.ok((await download(team.node, file.fileId, ann)).bytes.equals(PHOTO));
});

test("fetch's FormData works, and the query's name replaces the file's", async () => {
  const body = new FormData();
  body.append('upload', new Blob([]), 'empty.txt');
  const response = await fetch(`http://${team.node.http}/v1/files?channel=a&name=other.txt`, {
    method: 'POST',
    body,
    headers: ann,
  });
  const { name, size } = await response.json();
  assert.deepEqual([name, size], ['other.txt', '0']);
});

test('a form without exactly one whole file is refused, and leaves nothing', async () => {
  const usage = async () => (await team.call(ann, 'ListChannels', { prefix: 'a' })).channels[0].storedBytes;
  const earlier = await usage();
  for (const [body, status, cause, options] of [
    [Buffer.concat([Buffer.from(FILE), PHOTO, Buffer.from(`\r\n${FILE}2\r\n--b--`)]), 400, /several files/],
    [`${FILE}1\r\n${FILE}2\r\n--b--`, 400, /several files/],
    ['--b\r\nContent-Disposition: form-data; name="file"\r\n\r\na.txt\r\n--b--', 400, /no file/],
    [`${FILE}cut off`, 400, /last boundary/],
    ['', 400, /last boundary/],
    [`${FILE.replace('a.txt', 'a\tb')}1\r\n--b--`, 400, /control characters/],
    [`${FILE}1\r\n--b--`, 400, /boundary/, { headers: { ...ann, 'content-type': 'multipart/form-data' } }],
    [`${FILE}1\r\n--b--`, 400, /channel is missing/, { query: '' }],
    [`${FILE}1\r\n--b--`, 401, /./, { headers: {} }],
    [`${FILE}1\r\n--b--`, 404, /./, { query: 'channel=absent' }],
    [Buffer.concat([Buffer.from(FILE), PHOTO, PHOTO, Buffer.from('\r\n--b--')]), 413, /max_bytes/],
  ]) {
    const response = await post(body, options);
    assert.equal(response.status, status, response.text);
    assert.match(response.json.message, cause);
  }
  await until('the removal', async () => (await usage()) === earlier);
});

test('a client may leave before its file begins, or in the middle of it', async () => {
  for (const piece of ['--b\r\n', `${FILE}half`]) {
    const sent = request(`http://${team.node.http}/v1/files?channel=a`, {
      method: 'POST',
      headers: { ...TYPE, ...ann, expect: '100-continue' },
    });
    sent.on('error', () => {});
    await once(sent, 'continue');
    await new Promise((done) => {
      sent.write(piece, done);
    });
    sent.socket.resetAndDestroy();
  }
  assert.equal((await post(`${FILE}1\r\n--b--`)).json.size, '1');
});
