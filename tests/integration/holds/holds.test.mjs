// What a hold covers, what it stops, and what follows when it ends; through a follower.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { textOf } from '../lib/conversations.mjs';
import { download, upload } from '../lib/files.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ON_HOLD = 'FAILED_PRECONDITION ON_HOLD';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';

const { team, users, call, say } = sharedTeam(
  {
    extra: 'files: {quota: 1MiB}\ndefaults: {trash: 1s}',
    auth: `    maker: {channels: {"*": [read, send, create]}, conversations: [create]}
    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create, manage]}`,
    route: { to: 'follower', isSteady: true },
  },
  async () => {
    users.root = await team.join('ida', ['admin', 'keeper']);
    await team.join('max', ['keeper']);
    for (const who of ['ann', 'bob', 'cy', 'dee']) await team.join(who, ['maker']);
  },
);

const create = async (channelId, more) => (await call('max', 'CreateChannel', { channelId, ...more })).channelId;
const get = (holdId) => call('root', 'GetHold', { holdId });
async function hold(holdId, more) {
  await call('root', 'SetHold', { holdId, name: 'A case', ...more });
  await until('the hold to be complete', async () => (await get(holdId)).isComplete);
}
async function countsOf(holdId) {
  const { conversationCount, keptMessageCount, keptFileCount } = await get(holdId);
  return [conversationCount, keptMessageCount, keptFileCount].map(Number);
}
const release = (holdId) => call('root', 'ReleaseHold', { holdId });
const purge = (who, channelId) => outcomeOf(call(who, 'PurgeChannel', { channelId, upToSequence: 1000 }));
const texts = async (channelId, who = 'max') =>
  (await call(who, 'ReadHistory', { channelId, beforeSequence: 1000 })).messages.map(textOf).filter(Boolean);
const becomes = (channelId, expected, who) =>
  until(`${expected} in ${channelId}`, async () => `${await texts(channelId, who)}` === `${expected}`);

test('a hold covers where its people are, were, come or write, also after they leave', async () => {
  for (const id of ['before', 'later', 'written', 'left-early', 'wrote-early', 'other']) await create(id);
  await say('ann', 'wrote-early', 'hello');
  await call('ann', 'JoinChannel', { channelId: 'before' });
  await call('ann', 'JoinChannel', { channelId: 'left-early' });
  await call('ann', 'LeaveChannel', { channelId: 'left-early' });
  const direct = (await call('ann', 'OpenDirect', { userIds: ['bob'] })).channel.channelId;
  await hold('people', { userIds: ['ann'] });
  await call('ann', 'JoinChannel', { channelId: 'later' });
  await say('ann', 'written', 'hello');
  for (const channelId of ['before', 'later', 'written']) await call('ann', 'LeaveChannel', { channelId });

  for (const id of ['before', 'later', 'written', 'left-early', 'wrote-early'])
    assert.equal(await purge('root', id), ON_HOLD, id);
  assert.equal(await purge('root', 'other'), 'OK');
  assert.deepEqual(await countsOf('people'), [6, 0, 0]);
  assert.equal(await purge('max', 'written'), FORBIDDEN);
  assert.equal(await outcomeOf(call('max', 'DeleteChannel', { channelId: 'written' })), FORBIDDEN);
  assert.equal(await outcomeOf(call('root', 'DeleteChannel', { channelId: 'written' })), ON_HOLD);
  assert.equal(await outcomeOf(call('max', 'ListHolds', {})), FORBIDDEN);

  await hold('people', { userIds: ['ann', 'cy'] });
  assert.equal(await purge('root', 'before'), ON_HOLD, 'a change of the hold keeps what it has covered');
  await hold('second', { userIds: ['ann'] });
  await release('people');
  assert.equal(await purge('root', 'before'), ON_HOLD, 'she had left before the second hold');
  assert.equal(await outcomeOf(call('root', 'DeleteChannel', { channelId: direct })), ON_HOLD);
  await release('second');
  assert.equal(await outcomeOf(call('root', 'DeleteChannel', { channelId: direct })), 'OK');
  assert.equal(await outcomeOf(get('second')), 'NOT_FOUND HOLD_NOT_FOUND');
});

test('the admin events of a hold name whom and what it has gained and lost', async () => {
  const many = [];
  for (let i = 0; i < 30; i++) many.push(await create(`${'long'.repeat(50)}-${i}`));
  await hold('events', { userIds: ['ann', 'bob'], channelIds: [await create('a, b')] });
  await hold('events', { userIds: ['bob', 'cy'] });
  await hold('events', { userIds: ['bob', 'cy'], channelIds: many });
  await hold('events', { userIds: ['bob'] });
  await release('events');
  const { events } = await call('root', 'ListAdminEvents', {});
  const details = events.filter(({ target }) => target === 'events').map(({ detail }) => detail);
  details.reverse();
  assert.deepEqual(
    [details[0], details[1], details.at(-1)],
    [
      'addedUsers=ann,bob addedChannels=a%2C%20b',
      'addedUsers=cy removedUsers=ann removedChannels=a%2C%20b',
      'removedUsers=bob',
    ],
  );
  const added = details.slice(2).flatMap((detail) => /^addedChannels=(\S+)$/.exec(detail)?.[1].split(',') ?? []);
  assert.deepEqual(added, many);
});

test('a hold follows a channel that is made private, and names what it does not find', async () => {
  await hold('moved', { channelIds: [await create('moving')] });
  const { channel } = await call('max', 'MakeChannelPrivate', { channelId: 'moving' });
  assert.deepEqual((await call('root', 'ListHolds', {})).holds[0].channelIds, [channel.channelId]);
  assert.equal(await purge('max', channel.channelId), FORBIDDEN);
  await assert.rejects(hold('moved', { userIds: ['ann', 'anne'] }), /anne has no account/);
  await assert.rejects(hold('moved', { channelIds: ['moving', 'nowhere'] }), /no channel nowhere/);
  await release('moved');
  assert.equal(await purge('max', channel.channelId), 'OK');
  assert.equal(await outcomeOf(release('moved')), 'NOT_FOUND HOLD_NOT_FOUND');
});

test('limits hide messages as anywhere, and the trash and purged files wait for the end of the hold', async () => {
  const channelIds = [await create('limited', { retention: { maxMessages: 1 } }), await create('trashed')];
  await hold('waiting', { channelIds: [...channelIds, await create('files')] });
  const expired = await upload(team.follower, 'limited', 'expired', { headers: users.bob });
  await say('bob', 'limited', 'one', { fileIds: [expired.fileId] });
  await say('bob', 'limited', 'two');
  await say('bob', 'trashed', 'in the trash');
  await call('max', 'TrashChannel', { channelId: 'trashed' });
  await call('max', 'TrashChannel', { channelId: await create('uncovered') });
  const attach = async (text) => {
    const { fileId } = await upload(team.follower, 'files', text, { headers: users.bob });
    return { fileId, ...(await say('bob', 'files', text, { fileIds: [fileId] })) };
  };
  const [deleted, purged] = [await attach('deleted'), await attach('purged')];
  const status = async ({ fileId }) => (await download(team.follower, fileId, users.bob)).status;
  await say('bob', 'files', '', { kind: 'DELETE', targetSequence: deleted.sequence });
  const counted = async () => (await call('root', 'ListFileUsage', {})).users[0].fileCount;
  await until('the expired file to leave the share', async () => Number(await counted()) === 1);
  const { fileCount, heldFileCount } = await call('root', 'DeleteUserFiles', { userId: 'bob' });
  const trash = async () => (await call('max', 'ListTrash', {})).channels.length;
  await until('the uncovered channel to go', async () => (await trash()) === 1);

  assert.deepEqual([Number(fileCount), Number(heldFileCount)], [0, 1]);
  assert.deepEqual(await texts('limited'), ['two']);
  assert.deepEqual(await texts('files'), ['purged']);
  assert.deepEqual([await status(deleted), await status(expired), await status(purged)], [404, 404, 200]);
  assert.deepEqual(await countsOf('waiting'), [3, 3, 3]);
  await hold('overlapping', { channelIds: ['files'] });
  assert.deepEqual(await countsOf('waiting'), [3, 2, 1]);
  await release('overlapping');
  await release('waiting');
  await until('the file to go', async () => (await status(purged)) === 404);
  await until('the trash to empty', async () => (await trash()) === 0);
});

test('a named person cannot be erased, and the erasure of another waits where it must', async () => {
  await hold('erasure', { userIds: ['cy'], channelIds: [await create('kept')] });
  for (const channelId of ['kept', await create('free')]) await say('dee', channelId, 'words');
  const erase = async (userId) => {
    await call('root', 'SetDisabled', { userId, isDisabled: true });
    return call('root', 'EraseUser', { userId, eraseMessages: true });
  };
  assert.equal(await outcomeOf(erase('cy')), ON_HOLD);
  await erase('dee');
  const waiting = async () => `${(await call('root', 'ListHolds', {})).waitingErasureUserIds}`;
  await until('the erasure to wait', async () => (await waiting()) === 'dee');
  await becomes('free', []);
  assert.deepEqual(await texts('kept'), ['words']);
  assert.deepEqual(await countsOf('erasure'), [1, 1, 0]);
  await release('erasure');
  await becomes('kept', []);
  await until('the erasure to end', async () => (await waiting()) === '');
});
