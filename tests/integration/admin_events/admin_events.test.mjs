// Admin events: what is one, who sees its target, and that every node has the same.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create]}
    chief: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [create, manage], cluster: [users]}
`;

let follower;
let other;
let kim; // a member who manages channels
let chief; // an admin with conversations: [manage], which root lacks

const { team } = sharedTeam({ auth: ROLES }, async () => {
  [follower, other] = team.cluster.followersOf(team.leader);
  [kim, chief] = [await team.join('kim', ['keeper']), await team.join('chief', ['chief'])];
  await team.join('ann');
});

const call = (...args) => team.grpc(follower, ...args);
const list = (request = {}, caller = chief, node = other) =>
  team.grpc(node, caller, 'ListAdminEvents', { limit: 1000, ...request });
const brief = ({ actorId, method, target }) => `${actorId} ${method} ${target}`;

// The events that `act` adds, oldest first.
async function eventsOf(act, caller = chief) {
  const { events } = await list({}, caller);
  await act();
  const now = (await list({}, caller)).events;
  return now
    .slice(0, now.length - events.length)
    .map(brief)
    .reverse();
}

test('a change through a follower is recorded with its time', async () => {
  const earlier = (await list()).events;
  const start = Date.now();
  await call(team.root, 'SetRoles', { userId: 'ann', roles: ['reader'] });
  const {
    events: [event, ...rest],
  } = await list();
  assert.deepEqual([brief(event), rest], ['root SetRoles ann', earlier]);
  assert.ok(Math.abs(Number(event.unixMs) - start) < 60000);
});

test('each change is one event, on the leader and through a follower, over every protocol', async () => {
  for (const [protocol, node] of [
    ['grpc', team.leader],
    ['connect', follower],
    ['ws', follower],
  ]) {
    const userId = `u-${protocol}`;
    const channelId = `c-${protocol}`;
    await team.join(userId);
    await call(kim, 'CreateChannel', { channelId });
    await call(kim, 'SendMessage', { channelId, payload: Buffer.from('to be purged') });
    const steps = [
      ['root', 'SetRoles', { userId, roles: ['reader'] }],
      ['root', 'SetGuest', { userId, isGuest: true }],
      ['root', 'SetGroup', { groupId: 'oncall', name: 'On call', memberIds: ['kim'] }],
      ['kim', 'SetChannelPolicy', { channelId, policy: { posting: 'RESTRICTED' } }],
      ['chief', 'DeleteGroup', { groupId: 'oncall' }],
      ['kim', 'ArchiveChannel', { channelId, isArchived: true }],
      ['root', 'CreateInvite', { userId }],
      ['kim', 'ArchiveChannel', { channelId, isArchived: false }],
      ['chief', 'PurgeChannel', { channelId, upToSequence: 1 }],
      ['operator', 'SetDisabled', { userId, isDisabled: true }],
      ['root', 'EraseUser', { userId }],
      ['kim', 'DeleteChannel', { channelId }],
    ];
    const callers = { root: team.root, operator: team.operator, kim, chief };
    assert.deepEqual(
      await eventsOf(async () => {
        for (const [actor, method, request] of steps) await team[protocol](node, callers[actor], method, request);
      }),
      steps.map(
        ([actor, method, request]) => `${actor} ${method} ${request.userId ?? request.groupId ?? request.channelId}`,
      ),
    );
  }
});

test('refusals and everyday writes are none, and a repeated erasure is one', async () => {
  await team.join('bob');
  await call(team.root, 'SetDisabled', { userId: 'bob', isDisabled: true });
  assert.deepEqual(
    await eventsOf(async () => {
      for (const [caller, method, request] of [
        [kim, 'SetRoles', { userId: 'ann' }],
        [team.root, 'SetRoles', { userId: 'nobody' }],
        [team.root, 'EraseUser', { userId: 'ann' }],
        [kim, 'DeleteChannel', { channelId: 'missing' }],
        [kim, 'PurgeChannel', { channelId: 'a', upToSequence: 1 }],
      ]) {
        assert.notEqual(await outcomeOf(call(caller, method, request)), 'OK', method);
      }
      await call(kim, 'SendMessage', { channelId: 'a', payload: Buffer.from('hello') });
      await call(kim, 'JoinChannel', { channelId: 'a' });
      await call(kim, 'SetProfile', { displayName: 'Kim' });
      for (let i = 0; i < 2; i++) await call(team.root, 'EraseUser', { userId: 'bob' });
    }),
    ['root EraseUser bob'],
  );
});

test('a call that leaves a channel as it is has no event', async () => {
  const channelId = 'idle';
  await call(kim, 'CreateChannel', { channelId });
  await call(kim, 'SendMessage', { channelId, payload: Buffer.from('to be purged') });
  const steps = [
    ['SetChannelPolicy', { policy: { posting: 'RESTRICTED' } }],
    ['SetChannelPolicy', { policy: { posting: 'RESTRICTED', posterIds: ['ann'] } }],
    ['SetChannelPolicy', {}],
    ['PurgeChannel', { upToSequence: 1 }],
    ['ArchiveChannel', { isArchived: true }],
    ['ArchiveChannel', {}],
    ['RestoreChannel', {}],
  ];
  assert.deepEqual(
    await eventsOf(async () => {
      for (const [method, request] of steps)
        for (let i = 0; i < 2; i++) await call(chief, method, { channelId, ...request });
    }),
    steps.slice(0, -1).map(([method]) => `chief ${method} idle`),
  );
});

test('a private channel is named only with conversations: [manage], also once it is deleted', async () => {
  const { channelId } = (await call(kim, 'CreatePrivateChannel', { name: 'secret', memberIds: ['root'] })).channel;
  assert.deepEqual(
    await eventsOf(async () => {
      await call(kim, 'ArchiveChannel', { channelId, isArchived: true });
      await call(kim, 'DeleteChannel', { channelId });
    }, team.root),
    ['kim ArchiveChannel ', 'kim DeleteChannel '],
  );
  assert.deepEqual(
    (await list({ limit: 2 })).events.map(({ target }) => target),
    [channelId, channelId],
  );
});

test('a channel that is made private takes its earlier events along, and keeps them so once it is deleted', async () => {
  await call(kim, 'CreateChannel', { channelId: 'oops' });
  await call(kim, 'TrashChannel', { channelId: 'oops' });
  await call(kim, 'RestoreChannel', { channelId: 'oops' });
  const newest = async (limit, caller) => (await list({ limit }, caller)).events.map(brief).reverse();
  assert.deepEqual(await newest(2, team.root), ['kim TrashChannel oops', 'kim RestoreChannel oops']);
  const { channelId } = (await call(kim, 'MakeChannelPrivate', { channelId: 'oops', memberIds: ['chief'] })).channel;
  await call(kim, 'DeleteChannel', { channelId });
  assert.deepEqual(await newest(4, team.root), [
    'kim TrashChannel ',
    'kim RestoreChannel ',
    'kim MakeChannelPrivate ',
    'kim DeleteChannel ',
  ]);
  assert.deepEqual(await newest(4, chief), [
    'kim TrashChannel oops',
    'kim RestoreChannel oops',
    'kim MakeChannelPrivate oops',
    `kim DeleteChannel ${channelId}`,
  ]);
});

test("a guest's end is an event without an actor", async () => {
  await team.join('gus');
  assert.deepEqual(
    await eventsOf(async () => {
      await call(team.root, 'SetGuest', { userId: 'gus', isGuest: true, untilUnixMs: Date.now() + 1000 });
      await until('the end', async () => (await call(team.root, 'GetUsers', { userIds: ['gus'] })).users[0].isDisabled);
    }),
    ['root SetGuest gus', ' SetDisabled gus'],
  );
});

test('a page token works on any node, and later events do not disturb it', async () => {
  const { events } = await list();
  const found = [];
  let pageToken = '';
  do {
    const page = await list({ limit: 4, pageToken }, chief, team.cluster.nodes[found.length % 3]);
    found.push(...page.events);
    pageToken = page.nextPageToken;
    await call(found.length % 8 ? kim : chief, 'ArchiveChannel', {
      channelId: 'a',
      isArchived: found.length % 8 !== 0,
    });
  } while (pageToken);
  assert.deepEqual(found, events);
  for (const token of ['x', 'f'.repeat(31), 'F'.repeat(32)])
    assert.equal(await outcomeOf(list({ pageToken: token })), 'INVALID_ARGUMENT INVALID_FIELD');
  assert.equal(await outcomeOf(list({}, kim)), 'PERMISSION_DENIED FORBIDDEN');
});

test('raftogramctl events prints them, page by page or all', async () => {
  const token = saveSecret(team.cluster.dir, 'token', team.root.authorization.replace('Bearer ', ''));
  const run = (...words) => ctl(['events', ...words, '-addr', follower.grpc, '-timeout', '20s', '-token-file', token]);
  const json = async (...words) => JSON.parse((await run(...words, '-o', 'json')).stdout);
  const { events } = await team.connect(other, team.root, 'ListAdminEvents');
  assert.deepEqual(await json('-all'), { events, nextPageToken: '' });
  const first = await json('-limit', '3');
  assert.deepEqual([...first.events, ...(await json('-page', first.nextPageToken)).events], events);
  const { stdout } = await run();
  assert.match(stdout, /^TIME +ACTOR +METHOD +TARGET +DETAIL\n/);
  assert.match(stdout, /^\S+Z +kim +DeleteChannel +\(private\) +-$/m);
  assert.match(stdout, /^\S+Z +root +SetRoles +ann +roles=reader$/m);
});

test('they outlive the leader, and the next one goes on', async () => {
  const { events } = await list();
  await team.cluster.kill(team.leader.index);
  await team.cluster.leader();
  await team.call(chief, 'SetDisabled', { userId: 'ann', isDisabled: true });
  const [newest, ...rest] = (await list()).events;
  assert.deepEqual([brief(newest), rest], ['chief SetDisabled ann', events]);
});
