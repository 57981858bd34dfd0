// Groups and their mentions, through a follower.
// Long: it creates 1000 accounts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const TAKEN = 'ALREADY_EXISTS USER_EXISTS';
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';

const { team, call, say } = sharedTeam(
  {
    auth: `    starter: {channels: {"*": [read, send]}, conversations: [create]}
    outsider: {channels: {"elsewhere": [read]}}`,
    route: { to: 'follower', isSteady: true },
  },
  async () => {
    for (const [who, role] of Object.entries({ ann: 'starter', bob: 'member', cy: 'member', otto: 'outsider' }))
      await team.join(who, [role]);
  },
);

const set = (groupId, memberIds = [], more = {}) => call('root', 'SetGroup', { groupId, memberIds, ...more });
const create = async (channelId) => (await call('root', 'CreateChannel', { channelId })).channelId;
const mentionsIn = async (channelId) =>
  (await call('ann', 'ReadHistory', { channelId })).messages.map(({ mentioned }) => [
    mentioned.userIds,
    mentioned.groupIds,
  ]);
const inboxOf = async (who, channelId) =>
  (await call(who, 'ListInbox', {})).items
    .filter((item) => item.channelId === channelId)
    .map(({ message, reason }) => `${message.sequence} ${reason}`);
const countOf = async (who, channelId) =>
  Number((await call(who, 'ListUnread', {})).rows.find((row) => row.channelId === channelId).mentions ?? 0);
const membersOf = async (groupId) =>
  (await call('bob', 'ListGroups', {})).groups.find((group) => group.groupId === groupId)?.memberIds;

test('admins set and delete groups, and everybody lists them', async () => {
  const own = { channelIds: [], isProvisioned: false };
  const devs = { groupId: 'devs', name: 'Developers', memberIds: ['ann', 'cy'], memberCount: 2, ...own };
  assert.deepEqual((await set('devs', ['cy', 'bob', 'cy'])).group, {
    groupId: 'devs',
    name: 'devs',
    memberIds: ['bob', 'cy'],
    memberCount: 2,
    ...own,
  });
  assert.deepEqual((await set('devs', ['cy', 'ann'], { name: ' Developers ' })).group, devs);
  await set('dev');
  const pages = [
    await call('otto', 'ListGroups', { limit: 1 }),
    await call('otto', 'ListGroups', { afterGroupId: 'dev' }),
  ];
  assert.deepEqual(pages, [
    { groups: [{ groupId: 'dev', name: 'dev', memberIds: [], memberCount: 0, ...own }], hasMore: true },
    { groups: [devs], hasMore: false },
  ]);
  for (const method of ['SetGroup', 'DeleteGroup'])
    assert.equal(await outcomeOf(call('ann', method, { groupId: 'devs' })), 'PERMISSION_DENIED FORBIDDEN');
  await assert.rejects(set('devs', ['bob', 'nobody']), /NOT_FOUND USER_NOT_FOUND: .*nobody/);
  assert.deepEqual((await call('root', 'DeleteGroup', { groupId: 'devs' })).group, devs);
  assert.equal(await outcomeOf(call('root', 'DeleteGroup', { groupId: 'devs' })), 'NOT_FOUND GROUP_NOT_FOUND');
  assert.deepEqual((await set('devs')).group.memberIds, []);
  assert.deepEqual(await membersOf('devs'), []);
  for (const bad of [
    set('Devs'),
    set(''),
    set('devs', ['Ann']),
    set('devs', Array(1001).fill('ann')),
    set('devs', [], { name: 'a\nb' }),
  ].map(outcomeOf))
    assert.equal(await bad, INVALID);
});

test('groups and accounts share their ids', async () => {
  for (const id of ['ann', 'here', 'channel', 'ops']) assert.equal(await outcomeOf(set(id)), TAKEN, id);
  await set('sales');
  assert.equal(
    await outcomeOf(
      team.call({}, 'Register', {
        code: await team.invite({ roles: ['member'] }),
        userId: 'sales',
        password: PASSWORD,
      }),
    ),
    TAKEN,
  );
  for (const method of ['CreateUser', 'CreateBot'])
    assert.equal(await outcomeOf(call('root', method, { userId: 'sales' })), TAKEN, method);
  for (const dryRun of [true, false]) {
    assert.equal(
      (await call('root', 'ImportUser', { sourceKey: 'slack:T1:U1', userId: 'sales', dryRun })).userId,
      'sales2',
    );
  }
  await call('root', 'DeleteGroup', { groupId: 'sales' });
  const { events } = await call('root', 'ListAdminEvents', { limit: 100 });
  assert.deepEqual(
    events.filter(({ target }) => target === 'sales').map(({ method }) => method),
    ['DeleteGroup', 'SetGroup'],
  );
  await call('root', 'CreateBot', { userId: 'sales' });
});

test('a mention reaches the members of that moment, in their inbox and their counts', async () => {
  const channelId = await create('alerts');
  await set('oncall', ['ann', 'bob', 'otto']);
  await say('ann', channelId, '@OnCall look, not `@oncall` or @nothing');
  await set('oncall', ['cy']);
  await say('ann', channelId, 'and you', { mentioned: { groupIds: ['oncall', 'oncall', 'nothing'], userIds: ['cy'] } });
  await call('root', 'DeleteGroup', { groupId: 'oncall' });
  await say('ann', channelId, '@oncall');
  assert.deepEqual(await mentionsIn(channelId), [
    [[], ['oncall']],
    [['cy'], ['oncall']],
    [[], []],
  ]);
  assert.deepEqual(await Promise.all(['ann', 'bob', 'cy', 'otto'].map((who) => inboxOf(who, channelId))), [
    [],
    ['1 MENTION'],
    ['2 MENTION'],
    [],
  ]);
  assert.deepEqual(await Promise.all(['ann', 'bob', 'cy', 'root'].map((who) => countOf(who, channelId))), [0, 1, 1, 0]);
});

test('the latest edit decides, and a deletion ends the mention', async () => {
  const channelId = await create('edits');
  await set('one', ['bob']);
  await set('two', ['cy']);
  const state = () =>
    Promise.all(
      ['bob', 'cy'].map(async (who) => [(await inboxOf(who, channelId)).length, await countOf(who, channelId)]),
    );
  await say('ann', channelId, '@one');
  await say('ann', channelId, '@two', { kind: 'EDIT', targetSequence: 1 });
  assert.deepEqual(await state(), [
    [0, 0],
    [1, 1],
  ]);
  await say('ann', channelId, '', { kind: 'DELETE', targetSequence: 1 });
  assert.deepEqual(await state(), [
    [0, 0],
    [0, 0],
  ]);
});

test('in a private channel only its members are reached', async () => {
  const { channelId } = (await call('ann', 'CreatePrivateChannel', { memberIds: ['bob'] })).channel;
  await set('both', ['bob', 'cy']);
  await say('ann', channelId, '@both');
  await call('ann', 'AddChannelMembers', { channelId, userIds: ['cy'] });
  assert.deepEqual([await inboxOf('bob', channelId), await inboxOf('cy', channelId)], [['1 MENTION'], []]);
});

test('a guest cannot list groups, and their mention of one counts for nothing', async () => {
  const channelId = await create('shared');
  await team.join('gil');
  for (const who of ['gil', 'cy']) await call(who, 'JoinChannel', { channelId });
  await call('root', 'SetGuest', { userId: 'gil', isGuest: true });
  await set('staff', ['bob', 'gil']);
  await say('gil', channelId, '@staff @cy');
  await say('ann', channelId, '@staff');
  assert.deepEqual(await mentionsIn(channelId), [
    [['cy'], []],
    [[], ['staff']],
  ]);
  assert.deepEqual([await inboxOf('bob', channelId), await inboxOf('gil', channelId)], [['2 MENTION'], ['2 MENTION']]);
  assert.equal(await outcomeOf(call('gil', 'ListGroups', {})), 'PERMISSION_DENIED FORBIDDEN');
});

test('a guest is not reached in a channel that is not theirs', async () => {
  const channelId = await create('inside');
  await say('ann', channelId, '@staff');
  await call('root', 'SetGuest', { userId: 'gil', isGuest: false });
  await say('ann', channelId, '@staff');
  assert.deepEqual([await inboxOf('gil', channelId), await countOf('gil', channelId)], [['2 MENTION'], 1]);
});

test('erasure takes a person out of their groups', async () => {
  await call('root', 'CreateUser', { userId: 'leaver' });
  await set('kept', ['bob', 'leaver']);
  await call('root', 'SetDisabled', { userId: 'leaver', isDisabled: true });
  await call('root', 'EraseUser', { userId: 'leaver' });
  await until('the erasure', async () => (await membersOf('kept')).length === 1);
  assert.equal(await outcomeOf(set('kept', ['leaver'])), 'NOT_FOUND USER_NOT_FOUND');
});

test("one message's groups reach at most 1000 people, also after a restart", async () => {
  const channelId = await create('crowd');
  const ids = Array.from({ length: 999 }, (_, i) => `a${String(i).padStart(31, '0')}`);
  for (let at = 0; at < ids.length; at += 111)
    await Promise.all(ids.slice(at, at + 111).map((userId) => team.call(team.root, 'CreateBot', { userId })));
  await set('big', [...ids, 'bob']);
  await set('part', ['bob']);
  await set('more', ['cy']);
  await say('ann', channelId, '@big @part @more');
  const batch = { messages: Array(17).fill({ channelId, payload: base64('@big') }) };
  assert.equal(await outcomeOf(call('ann', 'SendMessages', batch)), 'INVALID_ARGUMENT BATCH_TOO_LARGE');
  await team.follower.process.stop();
  team.cluster.startNode(team.follower.index);
  await team.cluster.ready(team.follower);
  assert.deepEqual(await mentionsIn(channelId), [[[], ['big', 'part']]]);
  assert.deepEqual(
    [await inboxOf('bob', channelId), await countOf('bob', channelId), await countOf('cy', channelId)],
    [['1 MENTION'], 1, 0],
  );
  assert.equal((await call('root', 'DeleteGroup', { groupId: 'big' })).group.memberIds.length, 1000);
});

test('raftogramctl group set keeps what it is not told to change', async () => {
  const token = saveSecret(team.cluster.dir, 'set.token', team.root.authorization.slice('Bearer '.length));
  const flags = ['-addr', team.follower.grpc, '-timeout', '30s', '-token-file', token, '-o', 'json'];
  const run = async (...args) => {
    const { group } = JSON.parse((await ctl([...flags, 'group', 'set', 'duty', ...args])).stdout);
    return [group.name, group.memberIds];
  };
  assert.deepEqual(await run(), ['duty', []]);
  await run('ann,bob', '-name', 'On call');
  assert.deepEqual(await run('-name', 'On duty'), ['On duty', ['ann', 'bob']]);
  assert.deepEqual(await run('cy'), ['On duty', ['cy']]);
  assert.match((await ctl([...flags, 'group', 'set', 'duty'], { code: 2 })).stderr, /'' to remove all/);
  assert.deepEqual(await membersOf('duty'), ['cy']);
  assert.deepEqual(await run(''), ['On duty', []]);
  assert.deepEqual(await run('-name', ''), ['duty', []]);
  await call('root', 'DeleteGroup', { groupId: 'duty' });
});

test('raftogramctl sets, lists and deletes them, and a backup with them is sound', async () => {
  const token = saveSecret(team.cluster.dir, 'root.token', team.root.authorization.slice('Bearer '.length));
  const run = async (...args) =>
    (await ctl(['-addr', team.follower.grpc, '-timeout', '30s', '-token-file', token, ...args])).stdout;
  assert.match(
    await run('group', 'set', 'zed', 'cy,bob', '-name', 'The last'),
    /^GROUP.*\nzed +The last +2 +- +bob,cy\n$/,
  );
  assert.match(await run('group', 'list'), /\nzed +The last +2 +- +bob,cy\n$/);
  assert.deepEqual(JSON.parse(await run('group', 'list', '-o', 'json')).groups.at(-1).memberIds, ['bob', 'cy']);
  const file = `${team.cluster.dir}/groups.backup`;
  await run('backup', 'save', file);
  await ctl(['backup', 'verify', file]);
  assert.match(await run('backup', 'export', file), /"groupIds":\["big","part"\]/);
  assert.equal(await run('group', 'delete', 'zed'), 'zed deleted\n');
});
