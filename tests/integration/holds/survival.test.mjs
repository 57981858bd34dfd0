// What a hold has kept is hidden from every reader, and survives a restore and a salvage. So does a pending policy.
// Long: it restores a node several times.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS } from '../lib/clock.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, post, upload } from '../lib/files.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const SECRETS = ['zebra first', 'zebra edited', 'zebra attached', 'zebra streamed', 'zebra expired'];
let saved;

const remove = (who, channelId, { sequence }) => say(who, channelId, '', { kind: 'DELETE', targetSequence: sequence });
const purge = (channelId) => outcomeOf(call('root', 'PurgeChannel', { channelId, upToSequence: 1 }));
const daemon = (...flags) => runDaemon(['-config', team.node.configPath, ...flags]);
const storePath = () => join(team.node.dataDir, 'store', 'data.mdb');

async function storedSecrets() {
  await call('root', 'Compact');
  const store = readFileSync(storePath());
  return SECRETS.filter((secret) => store.includes(secret));
}

async function restore(whileStopped, ...flags) {
  await team.cluster.stopNode(0);
  await whileStopped();
  rmSync(saved, { force: true });
  await daemon('-salvage', saved, ...flags);
  await ctl(['backup', 'verify', saved]);
  rmSync(team.node.dataDir, { recursive: true });
  assert.equal((await daemon('-restore', saved, '-keep-credentials')).code, 0);
  team.cluster.closeClients();
  team.cluster.startAll();
  await team.cluster.leader();
  await team.cluster.ready(team.node);
}

const { team, users, call, say } = sharedTeam(
  {
    size: 1,
    extra: 'files: {quota: 1MiB, quota_per_user: 100KiB}\nsearch: {enabled: true}',
    route: { to: 'leader', protocol: 'connect' },
  },
  async () => {
    saved = join(team.cluster.dir, 'backup');
    for (const who of ['ann', 'bob']) await team.join(who);
    for (const channelId of ['held', 'free']) await call('root', 'CreateChannel', { channelId });
    await call('root', 'CreateBot', { userId: 'bot', roles: ['member'] });
    users.bot = bearer((await call('root', 'CreateToken', { userId: 'bot', name: 'test' })).token);
    await call('root', 'SetHold', { holdId: 'case', name: 'the damaged case', userIds: ['ann'] });
  },
);

test('a deleted message, its edits, its file, a streamed answer and an expired one are kept, and no reader sees them', async () => {
  const { fileId } = await upload(team.node, 'held', SECRETS[2], { headers: users.ann });
  await call('root', 'CreateChannel', { channelId: 'short', retention: { maxMessages: 1 } });
  for (const text of [SECRETS[4], 'newest']) await say('ann', 'short', text);
  const first = await say('ann', 'held', SECRETS[0], { fileIds: [fileId], mentioned: { userIds: ['bob'] } });
  await say('ann', 'held', SECRETS[1], { kind: 'EDIT', targetSequence: first.sequence });
  const answer = await say('bot', 'held', 'zebra', { isStreaming: true });
  await call('bot', 'AppendStream', { channelId: 'held', sequence: answer.sequence, text: ' streamed' });
  await remove('ann', 'held', first);
  await remove('bot', 'held', answer);

  for (const who of ['ann', 'bob', 'root']) {
    assert.equal((await call(who, 'ReadHistory', { channelId: 'held' })).messages.filter((m) => m.payload).length, 0);
    assert.deepEqual((await call(who, 'SearchMessages', { query: 'zebra' })).hits ?? [], []);
    assert.deepEqual((await call(who, 'ListInbox', {})).items ?? [], []);
    assert.equal((await download(team.node, fileId, users[who])).status, 404);
  }
  assert.deepEqual(await storedSecrets(), SECRETS);
});

test('deleting frees the share, but uploading and deleting cannot take the whole quota', async () => {
  let count = 0;
  for (let response; count < 10; count++) {
    response = await post(team.node, 'held', Buffer.alloc(90 << 10), { headers: users.bob });
    if (response.status !== 200) break;
    await remove('bob', 'held', await say('bob', 'held', 'big', { fileIds: [response.json.fileId] }));
  }
  assert.ok(count >= 1 && count <= 3, `${count}`);
  await upload(team.node, 'free', Buffer.alloc(90 << 10), { headers: users.root });
});

test('a restore keeps the hold, and gives a pending policy its delay again', async () => {
  await say('bob', 'free', 'old words');
  const { effectiveUnixMs } = await call('root', 'SetRetentionPolicy', { publicMaxAgeMs: 1, delayMs: 5000 });
  await restore(() => until('the time of the policy', () => Date.now() > Number(effectiveUnixMs)));
  assert.ok((await call('bob', 'GetRetentionPolicy')).effectiveUnixMs > Date.now() + 6 * DAY_MS);
  assert.deepEqual((await call('bob', 'ReadHistory', { channelId: 'free' })).messages.map(textOf), ['old words']);
  await call('root', 'SetRetentionPolicy', {});
  assert.match(await purge('held'), /ON_HOLD/);
  assert.deepEqual(await storedSecrets(), SECRETS);
});

test('a hold that damage has taken covers everything, and its release removes what it has kept', async () => {
  await restore(() => {
    const store = readFileSync(storePath());
    for (let at; (at = store.indexOf('the damaged case')) >= 0;) store.write('XX', at);
    writeFileSync(storePath(), store);
  }, '-skip-damaged');
  for (const channelId of ['held', 'free']) assert.match(await purge(channelId), /ON_HOLD/);
  assert.deepEqual(await storedSecrets(), SECRETS);
  for (const { holdId } of (await call('root', 'ListHolds')).holds) await call('root', 'ReleaseHold', { holdId });
  await until('the sweep', async () => (await storedSecrets()).length === 0);
  assert.equal(await purge('held'), 'OK');
});
