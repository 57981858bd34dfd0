// The organization's name and logo: over every protocol, without a credential, and with raftogramctl.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const PNG = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
);
const padded = (size) => Buffer.concat([PNG], size);
const NONE = { name: '', logoUrl: '', callUrl: '', patterns: [] };
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';

let follower;
let other;

const { team } = sharedTeam({}, async () => {
  [follower, other] = team.cluster.followersOf(team.leader);
});

const set = (request, caller = team.root) => team.grpc(follower, caller, 'SetOrganization', request);
const get = (node = other) => team.grpc(node, {}, 'GetOrganization');

test('there is no name and no logo at first', async () => {
  assert.deepEqual(await get(), NONE);
  assert.equal(await outcomeOf(team.grpc(other, {}, 'GetLogo')), 'NOT_FOUND AVATAR_NOT_FOUND');
  for (const path of ['/v1/logo/', '/v1/logo/0000000000000000'])
    assert.equal((await exchange(other, path)).status, 404);
});

test('everybody reads at once, on every node and protocol, what an admin has set', async () => {
  for (const protocol of ['grpc', 'connect', 'ws']) {
    const logo = padded(64 * 1024 - protocol.length + 2);
    const request = {
      name: ` <b>${protocol}</b> & Söhne `,
      logo: protocol === 'grpc' ? logo : logo.toString('base64'),
    };
    const response = await team[protocol](follower, team.root, 'SetOrganization', request);
    assert.equal(response.name, request.name.trim());
    assert.match(response.logoUrl, /^\/v1\/logo\/[0-9a-f]{16}$/);
    for (const node of [other, team.leader])
      assert.deepEqual(await team[protocol](node, {}, 'GetOrganization'), response);
    const { image, ...rest } = await team[protocol](other, {}, 'GetLogo');
    assert.deepEqual(
      [Buffer.from(image, 'base64'), rest],
      [logo, { contentType: 'image/png', logoUrl: response.logoUrl }],
    );
  }
});

test('the logo is served like a picture, and its URL ends with it', async () => {
  const { logoUrl } = await set({ name: 'Fernwick', logo: PNG });
  const { status, headers, bytes } = await exchange(other, logoUrl, { headers: bearer('rgt_expired') });
  assert.deepEqual([status, bytes], [200, PNG]);
  assert.deepEqual(
    [headers['content-type'], headers['x-content-type-options'], headers['content-security-policy']],
    ['image/png', 'nosniff', "default-src 'none'; sandbox"],
  );
  assert.equal((await exchange(other, logoUrl, { headers: { 'if-none-match': headers.etag } })).status, 304);
  assert.equal((await exchange(other, logoUrl, { method: 'HEAD' })).headers['content-length'], `${PNG.length}`);
  assert.equal((await exchange(other, logoUrl, { method: 'DELETE' })).status, 405);
  for (const path of [`${logoUrl}0`, `${logoUrl}/x`, `/v1/logo/${'a'.repeat(200)}`, '/v1/logo/%ff'])
    assert.equal((await exchange(other, path)).status, 404, path);
  assert.equal((await exchange(other, '/v1/logo/../avatars/root/0')).status, 404);

  assert.equal((await set({ name: 'Renamed', logo: PNG })).logoUrl, logoUrl);
  assert.deepEqual(await set({ name: 'Fernwick' }), { ...NONE, name: 'Fernwick' });
  assert.equal((await exchange(other, logoUrl)).status, 404);
});

test('invalid requests and those of others change nothing', async () => {
  const expected = await set({ name: 'n'.repeat(128), logo: PNG });
  const wide = Buffer.from(PNG);
  wide.writeUInt32BE(2049, 16);
  for (const request of [
    { name: 'n'.repeat(129) },
    { name: 'a\nb' },
    { logo: Buffer.from('<svg onload="alert(1)"/>') },
    { logo: padded(64 * 1024 + 1) },
    { logo: wide },
  ])
    assert.equal(await outcomeOf(set(request)), INVALID);
  assert.equal(await outcomeOf(set({ name: 'Mine' }, await team.join('ann'))), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcomeOf(set({ name: 'Mine' }, {})), 'UNAUTHENTICATED TOKEN_MISSING');
  assert.deepEqual(await get(), expected);
});

test('raftogramctl changes the name and the logo one at a time', async () => {
  const { dir } = team.cluster;
  const token = saveSecret(dir, 'token', team.root.authorization.replace('Bearer ', ''));
  const run = (words, code) =>
    ctl(['organization', ...words, '-addr', follower.grpc, '-timeout', '20s', '-token-file', token], { code });
  const json = async (...words) => JSON.parse((await run([...words, '-o', 'json'])).stdout);
  writeFileSync(join(dir, 'logo.png'), padded(100));
  writeFileSync(join(dir, 'empty.png'), '');
  await set({ name: 'Before' });
  const { name, logoUrl } = await json('logo', join(dir, 'logo.png'));
  assert.equal(name, 'Before');
  assert.deepEqual(await json('name', 'Fernwick Ltd'), { ...NONE, name: 'Fernwick Ltd', logoUrl });
  for (const file of ['missing.png', 'empty.png', 'token']) await run(['logo', join(dir, file)], 1);
  await run(['rename', 'x'], 2);
  assert.match(
    (await ctl(['organization', '-addr', other.grpc])).stdout,
    new RegExp(`^Fernwick Ltd +${logoUrl}$`, 'm'),
  );
  assert.deepEqual(await json('remove-logo'), { ...NONE, name: 'Fernwick Ltd' });
});

test('without a quorum, many readers at once get what the node has', async () => {
  const expected = await set({ name: 'Alone', logo: PNG });
  await get();
  await Promise.all([team.leader, follower].map(({ index }) => team.cluster.kill(index)));
  for (const response of await Promise.all(Array.from({ length: 100 }, () => get())))
    assert.deepEqual(response, expected);
});
