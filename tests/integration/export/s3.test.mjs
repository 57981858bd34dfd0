// raftogramctl export with files in S3: through a node, from a fetched backup, and when objects are lost.
import grpc from '@grpc/grpc-js';
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { ctl } from '../lib/ctl.mjs';
import { Company, everythingIn, readFolder } from '../lib/exports.mjs';
import { MockS3 } from '../lib/s3.mjs';

const FORMATS = /** @type {const} */ (['slack', 'html']);
const LARGE = randomBytes(700000);
const SMALL_COUNT = 260; // more than one call takes
/** @type {MockS3} */
let store;
/** @type {Company} */
let company;
/** @type {string} */
let tokenFile;

before(async () => {
  store = await MockS3.start();
  company = await Company.start({
    extra: (/** @type {unknown} */ _, /** @type {string} */ dir) => `${store.section()}\nbackups: {dir: ${dir}/series}`,
  });
  company.as.archivist = await company.target.team.join('archivist', ['archivist']);
  tokenFile = company.target.saveToken('archivist.token', company.as.archivist);
  await company.attach('ann', 'a', 'with files', { 'far.txt': 'in the bucket', 'large.bin': LARGE, empty: '' });
  await company.by('boss', 'SetHold', { holdId: 'case', channelIds: ['a'] });
  const targetSequence = await company.attach('ann', 'a', '', { 'gone.txt': '=kept-file' });
  await company.say('ann', 'a', '', { kind: 'DELETE', targetSequence });
});
after(() => company?.target.team.destroy().finally(() => store.destroy()));

test('a backup -without-s3-files lacks the files, and a fetched one has them', async () => {
  await company.target.run(['backup', 'now']);
  const [saved, fetched] = [await company.save('-without-s3-files'), company.newPath()];
  await ctl(['backup', 'fetch', 'latest', fetched, '-config', company.node.configPath]);
  for (const format of FORMATS) {
    const { counts, stderr, manifest } = await company.export(format, ['-backup', saved], { code: 4 });
    assert.equal(counts.files + counts.missingFiles, 3);
    assert.match(stderr, /leave out -backup, or .* has their contents/);
    assert.match(JSON.stringify(manifest.leftOut), /"filesInS3".*\/far\.txt/);
    const whole = everythingIn((await company.export(format, ['-backup', fetched])).files);
    assert.match(whole, /in the bucket/);
    assert.doesNotMatch(whole, /gone\.txt|=kept/);
    assert.match(everythingIn((await company.export(format, ['-backup', fetched, '-deleted'])).files), /=kept-file/);
  }
  const { stdout } = await ctl(['backup', 'export', fetched, '-all']);
  assert.ok(stdout.includes('"type":"object"') && !stdout.includes('gone.txt'));
});

test('the permission backup alone exports the files, held ones too', async () => {
  const channelId = await company.createPrivate('ann', 'many', []);
  for (let i = 0; i < SMALL_COUNT; i += 10) {
    const files = Array.from({ length: 10 }, (_, k) => [`${i + k}.txt`, `small ${i + k}`]);
    await company.attach('ann', channelId, '', Object.fromEntries(files));
  }
  for (const format of FORMATS) {
    const { files, counts } = await company.export(format, ['-private'], { tokenFile });
    const named = new Map([...files].map(([path, data]) => [path.split('/').at(-1), data]));
    assert.deepEqual([counts.files, counts.missingFiles], [3 + SMALL_COUNT, 0]);
    assert.deepEqual([named.get('large.bin'), named.get('empty')?.length], [LARGE, 0]);
    for (let i = 0; i < SMALL_COUNT; i++) assert.equal(String(named.get(`${i}.txt`)), `small ${i}`);
    assert.doesNotMatch(everythingIn(files), /=kept/);
    assert.match(everythingIn((await company.export(format, ['-hold', 'case'], { tokenFile })).files), /=kept-file/);
  }
});

test('a missing or damaged object is listed as lost, and the other files are exported', async () => {
  const channelId = await company.createPrivate('ann', 'losses', []);
  await company.attach('ann', channelId, '', { missing: 'to be lost', wrong: 'to be changed', right: 'intact' });
  for (const [key, data] of store.objects) {
    if (String(data) === 'to be lost') store.objects.delete(key);
    if (String(data) === 'to be changed') store.objects.set(key, Buffer.from('has been done'));
  }
  for (const format of FORMATS) {
    const flags = ['-private', '-channel', channelId];
    const { files, counts, manifest } = await company.export(format, flags, { code: 4 });
    assert.deepEqual([counts.files, counts.missingFiles], [1, 2]);
    assert.match(JSON.stringify(manifest.leftOut), /"lostFiles".*\/missing","\w+\/wrong"/);
    assert.match(everythingIn(files), /intact/);
    assert.doesNotMatch(everythingIn(files), /has been done/);
  }
});

test('BackupFiles reads only the objects of files', async () => {
  const key = `${'0'.repeat(32)}-${'0'.repeat(16)}`;
  const [marker] = store.markers.keys();
  const client = company.target.team.client(company.node);
  const metadata = new grpc.Metadata();
  metadata.set('authorization', company.as.archivist.authorization);
  /** @param {object[]} objects */
  const read = (objects) => client.cluster.BackupFiles({ objects }, metadata).toArray();
  assert.equal((await read([{ key, sizeBytes: 1 }]))[0].isMissing, true);
  for (const objects of [
    [{ key: marker.replace(/.*\//, ''), sizeBytes: 1 }],
    [{ key: `../${key.slice(3)}`, sizeBytes: 1 }],
    [{ key, sizeBytes: 0 }],
    Array(257).fill({ key, sizeBytes: 1 }),
  ])
    await assert.rejects(read(objects), /INVALID_ARGUMENT/);
});

test('while S3 is down, the export has everything else, and says what is missing', async () => {
  await store.stop();
  const path = company.newPath();
  const words = ['export', '-format', 'html', path, ...company.target.flags(), '-timeout', '3s'];
  const { stderr } = await ctl(words, { code: 4 });
  assert.match(stderr, /files in S3 are missing \(\d\): try again/);
  assert.match(everythingIn(readFolder(path)), /with files/);
});
