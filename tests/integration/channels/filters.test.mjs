// ListChannels with kinds, defaultOnly and memberId.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    staff: {channels: {"*": [read, send, create]}, conversations: [create]}
    narrow: {channels: {"open-*": [read]}, conversations: [create], cluster: [users]}
    boss: {channels: {"*": [read, send, create, manage]}, conversations: [create, manage], cluster: [users]}`;
const PEOPLE = Array.from({ length: 9 }, (_, i) => `p${i}`);
const ids = {};
let directs;

const createPrivate = async (who, memberIds) =>
  (await call(who, 'CreatePrivateChannel', { name: 'plans', memberIds })).channel.channelId;
const openDirect = async (who, userIds) => (await call(who, 'OpenDirect', { userIds })).channel.channelId;

// Also checks that no page is short, and that none claims more at the end.
async function assertListed(who, request, expected, limit = 2) {
  const found = [];
  let calls = 0;
  for (let hasMore = true; hasMore; calls += 1) {
    const page = await call(who, 'ListChannels', { ...request, limit, afterChannelId: found.at(-1) });
    found.push(...page.channels.map(({ channelId }) => channelId));
    ({ hasMore } = page);
  }
  assert.deepEqual(found, expected.toSorted(), `${who} ${JSON.stringify(request)}`);
  assert.equal(calls, Math.max(1, Math.ceil(expected.length / limit)));
}

const { team, users, call } = sharedTeam({ size: 1, auth: ROLES }, async () => {
  for (const [who, role] of Object.entries({ boss: 'boss', narrow: 'narrow', ann: 'staff', bob: 'staff' }))
    await team.join(who, [role]);
  for (const userId of PEOPLE) await team.call(team.root, 'CreateUser', { userId, roles: ['staff'] });
  for (const channelId of ['zoo', 'open-a', 'open-b', 'lobby']) await call('boss', 'CreateChannel', { channelId });
  for (const channelId of ['zoo', 'open-b', 'lobby'])
    await call('boss', 'SetChannelDefault', { channelId, isDefault: true });
  await call('boss', 'SetChannelDefault', { channelId: 'lobby', isDefault: false });
  for (const channelId of ['zoo', 'open-a', 'lobby']) await call('ann', 'JoinChannel', { channelId });
  await call('ann', 'LeaveChannel', { channelId: 'lobby' });
  await call('boss', 'ArchiveChannel', { channelId: 'open-a', isArchived: true });
  ids.secret = await createPrivate('ann', []);
  ids.shared = await createPrivate('ann', ['narrow']);
  ids.bobs = await createPrivate('bob', []);
  ids.pair = await openDirect('ann', ['bob']);
  // More than the node looks at in one slice.
  const groups = Array.from({ length: 300 }, (_, i) => PEOPLE.filter((__, bit) => ((i + 1) >> bit) & 1));
  directs = [ids.pair];
  for (const [i, group] of groups.entries()) {
    const source = { sourceKey: `D${i}`, kind: 'DIRECT', memberIds: ['bob', ...group] };
    directs.push((await team.call(team.root, 'ImportChannel', source)).channelId);
  }
});

test('kinds select among what the caller sees, in full pages', async () => {
  const publics = ['a', 'lobby', 'open-a', 'open-b', 'zoo'];
  const privates = [ids.secret, ids.shared, ids.bobs];
  await assertListed('boss', { kinds: ['PUBLIC'] }, publics);
  await assertListed('boss', { kinds: ['PRIVATE'] }, privates);
  await assertListed('boss', { kinds: ['PRIVATE', 'PUBLIC', 'PRIVATE'] }, [...publics, ...privates]);
  await assertListed('boss', { kinds: ['DIRECT'] }, directs, 100);
  await assertListed('boss', { kinds: ['DIRECT', 'PUBLIC'] }, [...publics, ...directs], 100);
  await assertListed('boss', { kinds: ['DIRECT'], prefix: ids.pair }, [ids.pair]);
  await assertListed('boss', { kinds: ['PUBLIC', 'PRIVATE', 'DIRECT'] }, [...publics, ...privates, ...directs], 1000);
  await assertListed('boss', { kinds: ['PRIVATE'], prefix: ids.shared }, [ids.shared]);
  await assertListed('boss', { kinds: ['PUBLIC', 'PRIVATE'], query: 'plans' }, privates);
  await assertListed('bob', { kinds: ['PRIVATE'] }, [ids.bobs]);
  await assertListed('ann', { kinds: ['DIRECT'] }, [ids.pair]);
  await assertListed('ann', { kinds: ['PUBLIC'], joinedOnly: true }, ['zoo']);
  await assertListed('ann', { kinds: ['PRIVATE'], joinedOnly: true }, [ids.secret, ids.shared]);
  await assertListed('narrow', { kinds: ['PUBLIC', 'PRIVATE'] }, ['open-a', 'open-b', ids.shared]);
});

test('defaultOnly lists the defaults that the caller sees', async () => {
  await assertListed('boss', { defaultOnly: true }, ['open-b', 'zoo'], 1);
  await assertListed('boss', { defaultOnly: true, prefix: 'z' }, ['zoo']);
  await assertListed('boss', { defaultOnly: true, kinds: ['PRIVATE', 'DIRECT'] }, []);
  await assertListed('boss', { defaultOnly: true, memberId: 'ann' }, ['zoo']);
  await assertListed('ann', { defaultOnly: true, joinedOnly: true }, ['zoo']);
  await assertListed('narrow', { defaultOnly: true }, ['open-b']);
});

test('memberId is for admins, and shows no channel that they would not see otherwise', async () => {
  await assertListed('boss', { memberId: 'ann' }, ['open-a', 'zoo', ids.secret, ids.shared, ids.pair]);
  await assertListed('boss', { memberId: 'bob', kinds: ['PRIVATE'] }, [ids.bobs]);
  await assertListed('boss', { memberId: 'bob', kinds: ['DIRECT'] }, directs, 100);
  await assertListed('boss', { memberId: 'nobody' }, []);
  await assertListed('narrow', { memberId: 'ann' }, ['open-a', ids.shared]);
  await assertListed('narrow', { memberId: 'bob' }, []);
  assert.equal(await outcomeOf(call('bob', 'ListChannels', { memberId: 'ann' })), 'PERMISSION_DENIED FORBIDDEN');
  for (const request of [{ memberId: 'x'.repeat(257) }, { kinds: [3] }, { kinds: [-1] }])
    assert.equal(await outcomeOf(call('boss', 'ListChannels', request)), 'INVALID_ARGUMENT INVALID_FIELD');
});

test('raftogramctl channels has the filters', async () => {
  const [node] = team.cluster.nodes;
  const tokenFile = saveSecret(team.cluster.dir, 'boss-token', users.boss.authorization.slice('Bearer '.length));
  const command = ['channels', '-addr', node.grpc, '-token-file', tokenFile, '-o', 'json'];
  const listed = async (...flags) =>
    JSON.parse((await ctl([...command, ...flags])).stdout).channels.map((row) => row.channelId);
  assert.deepEqual(await listed('-default-only'), ['open-b', 'zoo']);
  assert.deepEqual(await listed('-kinds', 'public,direct', '-member-id', 'ann'), ['open-a', ids.pair, 'zoo']);
  await ctl([...command, '-kinds', 'secret'], { code: 2 });
  await ctl([...command, '-kinds', 'public', '-watch'], { code: 2 });
});

test("an admin's private channels follow each way in which one comes or goes", async () => {
  const expected = new Set([ids.secret, ids.shared, ids.bobs]);
  const check = () => assertListed('boss', { kinds: ['PRIVATE'] }, [...expected]);
  await call('ann', 'TrashChannel', { channelId: ids.secret });
  expected.delete(ids.secret);
  expected.add(await createPrivate('ann', []));
  await check();
  await call('ann', 'RestoreChannel', { channelId: ids.secret });
  expected.add(ids.secret);
  await check();
  expected.add((await call('boss', 'MakeChannelPrivate', { channelId: 'lobby' })).channel.channelId);
  await check();
  const source = { sourceKey: 'G1', kind: 'PRIVATE', memberIds: ['ann'] };
  expected.add((await team.call(team.root, 'ImportChannel', source)).channelId);
  await check();
  await call('bob', 'DeleteChannel', { channelId: ids.bobs });
  expected.delete(ids.bobs);
  await check();
});
