// The service Calls on three nodes, through a follower: joining, signals, ringing, history, and every way to lose access.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import { describe, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { openStream, textOf } from '../lib/conversations.mjs';
import { metric } from '../lib/prometheus.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { NOT_IN_CALL, Participant } from './participant.mjs';

const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const ROLES = `    staff: {channels: {"*": [read, send]}, conversations: [create]}
    temp: {channels: {"*": [read, send]}}
    boss: {channels: {"*": [read, send, create, send_as, moderate, manage]}, conversations: [create, manage, access], cluster: [users]}
`;

const { team, users, call } = sharedTeam({ size: 3, auth: ROLES }, async () => {
  users.boss = bearer(team.issuer.token('boss', ['boss']));
  for (const id of ['ann', 'bob', 'cat']) await team.join(id, ['staff']);
});

/** @typedef {string | object} Who a key of `users`, or headers */
/** @param {Who} who @param {any} [node] @returns {import('./participant.mjs').Caller} */
const as =
  (who, node = team.follower) =>
  (method, request) =>
    team.grpc(node, typeof who === 'string' ? users[who] : who, method, request, { isSteady: true });
/** @param {Who} who @param {string} channelId @param {object} [more] */
const join = (who, channelId, more) => Participant.join(as(who), channelId, more);
/** @param {string} id @param {string} [role] */
const withJwt = (id, role = 'staff') => bearer(team.issuer.token(id, [role]));
/** @param {Promise<unknown>} promise @param {string} outcome */
const refuses = async (promise, outcome) => assert.equal(await outcomeOf(promise), outcome);
/** @param {string} channelId */
const callIn = async (channelId) => (await call('boss', 'GetCall', { channelId })).call;
/** @param {Who} who @param {Participant} participant */
const recordOf = async (who, { channelId, call: { sequence } }) =>
  (await call(who, 'ReadCalls', { channelId, sequences: [sequence] })).calls[0];
/** @param {string} who @param {string[]} userIds @returns {Promise<string>} */
const direct = async (who, userIds) => (await call(who, 'OpenDirect', { userIds })).channel.channelId;
/** @param {object} request @returns {Promise<string>} */
const privateChannel = async (request) => (await call('ann', 'CreatePrivateChannel', request)).channel.channelId;

let count = 0;
async function publicChannel() {
  const channelId = `room${++count}`;
  await call('boss', 'CreateChannel', { channelId });
  return channelId;
}

test('starting posts one message with a link, and the call ends with its last participant', async () => {
  const channelId = await publicChannel();
  assert.ok(!(await callIn(channelId)));
  assert.equal((await call('ann', 'GetOrganization')).hasCalls, true);
  const ann = await join('ann', channelId, { requestId: 'once' });
  const repeated = await join('ann', channelId, { requestId: 'once' });
  assert.equal(repeated.id, ann.id);
  assert.equal(repeated.joined.relays[0].credential, ann.joined.relays[0].credential);
  const bob = await Participant.join(as('bob', team.leader), channelId, { callId: ann.call.callId });
  assert.deepEqual([bob.userIds, bob.call.ringingIds], [['ann', 'bob'], []]);
  const nodeIds = bob.joined.relays.map((/** @type {any} */ { nodeId }) => nodeId);
  assert.deepEqual(nodeIds.sort(), team.cluster.nodes.map((/** @type {any} */ { id }) => id).sort());
  const { messages } = await call('cat', 'ReadHistory', { channelId });
  assert.equal(messages.length, 1);
  assert.match(messages[0].clientMessageId, /^call:/);
  assert.equal(textOf(messages[0]), `I have started a call. http://${team.follower.http}/#${channelId}`);
  const participants = () => metric(team.follower, 'raftogram_call_participants', team.operator);
  await until('the metric', async () => (await participants()) === 2);

  await refuses(as('bob')('WaitForCall', { channelId, participantId: ann.id }), NOT_IN_CALL);
  await as('bob')('LeaveCall', { channelId, participantId: ann.id });
  assert.equal((await callIn(channelId)).participants.length, 2, 'only one’s own part can be left');
  for (const participant of [ann, ann, bob]) await participant.request('LeaveCall');
  assert.ok(!(await callIn(channelId)));
  await refuses(join('cat', channelId, { callId: ann.call.callId }), 'FAILED_PRECONDITION CALL_ENDED');
  const ended = await recordOf('cat', ann);
  assert.deepEqual([ended.callId, ended.attendeeIds, ended.isMissed], [ann.call.callId, ['ann', 'bob'], false]);
  assert.ok(Number(ended.endedUnixMs) >= Number(ended.startedUnixMs));
  await call('ann', 'SendMessage', { channelId, kind: 'DELETE', targetSequence: 1 });
  assert.equal(await recordOf('cat', ann), undefined);
  await until('the metric', async () => (await participants()) === 0);
});

test('a call has 8 people, 4 cameras and 1 screen', async () => {
  const channelId = await publicChannel();
  const people = [];
  for (let i = 0; i < 8; i++) people.push(await join(withJwt(`person${i}`), channelId));
  await refuses(join('ann', channelId), 'FAILED_PRECONDITION CALL_FULL');
  for (const person of people.slice(0, 4)) await person.request('SetCallMedia', { hasCamera: true });
  await refuses(people[4].request('SetCallMedia', { hasCamera: true }), 'FAILED_PRECONDITION TOO_MANY_CAMERAS');
  const shared = await people[0].request('SetCallMedia', { hasScreen: true });
  assert.deepEqual([shared.call.participants[0].hasCamera, shared.call.participants[0].hasScreen], [false, true]);
  await refuses(people[4].request('SetCallMedia', { hasScreen: true }), 'FAILED_PRECONDITION SCREEN_IN_USE');
  await join(withJwt('person0'), channelId);
  await refuses(people[0].request('SetCallMedia'), NOT_IN_CALL);
  await people[4].request('SetCallMedia', { hasCamera: true, hasScreen: true });
});

test('another device moves a person, also to another conversation', async () => {
  const [first, second] = [await publicChannel(), await publicChannel()];
  const laptop = await join('ann', first);
  const moved = laptop.ended();
  const phone = await join('ann', first);
  assert.notEqual(phone.id, laptop.id);
  assert.deepEqual([phone.call.callId, phone.userIds, await moved], [laptop.call.callId, ['ann'], NOT_IN_CALL]);
  await join('ann', second);
  assert.equal(await phone.ended(), NOT_IN_CALL);
  assert.ok(!(await callIn(first)));
});

test('a signal reaches only its recipient, on any node, and stays out of the files', async () => {
  const channelId = await publicChannel();
  const ann = await join('ann', channelId);
  const bob = await Participant.join(as('bob', team.leader), channelId);
  const cat = await join('cat', channelId);
  const offered = bob.waitUntil(() => bob.signals.has(ann.id));
  await ann.signal(bob, 2, 'the secret offer');
  await offered;
  await ann.signal(bob, 1, 'late');
  bob.signals.clear();
  await bob.waitUntil(() => bob.signals.has(ann.id));
  assert.deepEqual(bob.signals.get(ann.id), { version: 2, data: 'the secret offer' });
  await bob.signal(cat, 1, 'x'.repeat(32 << 10));
  await cat.waitUntil(() => cat.signals.size > 0);
  assert.deepEqual([...cat.signals.keys()], [bob.id]);

  await refuses(ann.signal(bob, 3, 'x'.repeat((32 << 10) + 1)), 'INVALID_ARGUMENT PAYLOAD_TOO_LARGE');
  await refuses(ann.signal(bob, 0, ''), INVALID);
  await refuses(ann.signal(ann, 1, ''), INVALID);
  await refuses(ann.request('WaitForCall', { participantId: 'x' }), INVALID);
  const signal = { participantId: bob.id, version: 9 };
  await refuses(cat.request('SendCallSignal', { participantId: ann.id, signal }), NOT_IN_CALL);
  for (const file of readdirSync(team.leader.dataDir, { recursive: true, withFileTypes: true }))
    if (file.isFile()) assert.ok(!readFileSync(joinPath(file.parentPath, file.name)).includes('secret offer'));
});

test('people take part only as themselves, where they may post, and as members of a private channel', async () => {
  const channelId = await publicChannel();
  await refuses(join('boss', channelId, { userId: 'ann' }), 'PERMISSION_DENIED AUTHOR_MISMATCH');
  await refuses(join(withJwt('rea', 'reader'), channelId), 'PERMISSION_DENIED FORBIDDEN');
  await call('boss', 'SetChannelPolicy', { channelId, policy: { posting: 'RESTRICTED' } });
  await join('boss', channelId);
  await refuses(join('ann', channelId), 'PERMISSION_DENIED CHANNEL_RESTRICTED');
  const hidden = await privateChannel({ history: 'SINCE_JOIN' });
  const ann = await join('ann', hidden);
  await refuses(join('boss', hidden), 'PERMISSION_DENIED FORBIDDEN');
  await refuses(join('bob', hidden), 'NOT_FOUND CHANNEL_NOT_FOUND');
  await ann.request('LeaveCall');
  await call('ann', 'AddChannelMembers', { channelId: hidden, userIds: ['bob'] });
  assert.ok(await recordOf('ann', ann));
  assert.equal(await recordOf('bob', ann), undefined, 'it was before he joined');
});

test('a direct call rings until each has joined or declined, three times in ten minutes', async () => {
  await team.addBot('bot', ['staff']);
  const channelId = await direct('ann', ['bob', 'cat', 'bot']);
  const request = { joinedOnly: true, badgesOnly: true };
  const watch = await openStream(team, 'grpc', team.follower, users.cat, 'WatchChannels', request);
  /** @param {string | undefined} version */
  const shows = (version) =>
    watch.until('the version', () => watch.list.get(channelId)?.channel.callVersion === version);
  await watch.complete();
  const ann = await join('ann', channelId);
  assert.deepEqual(ann.call.ringingIds, ['bob', 'cat']);
  assert.ok(ann.call.ringingMs > 0 && ann.call.ringingMs <= 45_000);
  await shows(ann.call.version);
  const bob = await join('bob', channelId);
  assert.deepEqual(bob.call.ringingIds, ['cat']);
  await shows(bob.call.version);
  await as('cat')('DeclineCall', { channelId, callId: ann.call.callId });
  await ann.waitUntil(() => ann.call.ringingIds.length === 0);
  for (const participant of [ann, bob]) await participant.request('LeaveCall');
  await shows(undefined);
  watch.close();
  assert.equal((await recordOf('cat', ann)).isMissed, false);

  const pair = await direct('ann', ['bob']);
  const declined = await join('ann', pair);
  await as('bob')('DeclineCall', { channelId: pair, callId: declined.call.callId });
  assert.equal(await declined.ended(), NOT_IN_CALL);
  const abandoned = await join('ann', pair);
  await abandoned.request('LeaveCall');
  for (const missed of [declined, abandoned]) assert.equal((await recordOf('bob', missed)).isMissed, true);
  const fourth = await join('ann', channelId);
  assert.deepEqual([fourth.call.ringingIds, fourth.joined.unrungIds], [['cat'], ['bob']]);
});

describe('the leader ends the part of somebody who never asks again', { concurrency: true }, () => {
  /** @param {string} method @param {object} [more] @returns {(channelId: string, userId: string) => Promise<unknown>} */
  const onUser = (method, more) => (_, userId) => call('boss', method, { userId, ...more });
  /** @param {string} method @param {object} [more] @returns {(channelId: string) => Promise<unknown>} */
  const onChannel = (method, more) => (channelId) => call('boss', method, { channelId, ...more });
  /** @type {Record<string, (channelId: string, userId: string, other: object) => Promise<unknown>>} */
  const doors = {
    'private removal': (channelId, userId) => call('boss', 'RemoveChannelMember', { channelId, userId }),
    'private leaving': (channelId, userId) => call(userId, 'RemoveChannelMember', { channelId, userId }),
    ban: onUser('SetDisabled', { isDisabled: true }),
    roles: onUser('SetRoles', { roles: ['reader'] }),
    logout: (_, userId) => call(userId, 'Logout'),
    policy: onChannel('SetChannelPolicy', { policy: { posting: 'RESTRICTED' } }),
    'make-private': (channelId, _, other) => call(other, 'MakeChannelPrivate', { channelId }),
    archive: onChannel('ArchiveChannel', { isArchived: true }),
    trash: onChannel('TrashChannel'),
    deletion: onChannel('DeleteChannel'),
  };
  for (const [door, close] of Object.entries(doors)) {
    test(door, async () => {
      const [userId, otherId] = [`goes${++count}`, `stays${count}`];
      await team.join(userId, ['staff']);
      const other = withJwt(otherId, 'boss');
      const channelId = door.startsWith('private')
        ? (await call(other, 'CreatePrivateChannel', { memberIds: [userId] })).channel.channelId
        : await publicChannel();
      await join(userId, channelId);
      const witness = await join(other, channelId);
      await close(channelId, userId, other);
      if (['archive', 'trash', 'deletion'].includes(door)) return assert.equal(await witness.ended(), NOT_IN_CALL);
      await witness.waitUntil(() => witness.userIds.length === 1);
      assert.deepEqual(witness.userIds, [otherId]);
    });
  }
});

test('a new guest must join again, and is then marked; an erased person leaves the history', async () => {
  await team.join('gia', ['staff']);
  const channelId = await privateChannel({ memberIds: ['gia'] });
  const ann = await join('ann', channelId);
  const asMember = await join('gia', channelId);
  await call('boss', 'SetGuest', { userId: 'gia', isGuest: true });
  assert.equal(await asMember.ended(), NOT_IN_CALL);
  const gia = await join('gia', channelId);
  await ann.waitUntil(() => ann.call.participants[1]?.isGuest);
  for (const participant of [ann, gia]) await participant.request('LeaveCall');
  await call('boss', 'SetDisabled', { userId: 'gia', isDisabled: true });
  await call('boss', 'EraseUser', { userId: 'gia' });
  await until('the erasure', async () => (await recordOf('ann', ann)).attendeeIds.join() === 'ann');
});

test('the session of the latest wait counts, and reloaded roles count', async () => {
  const channelId = await publicChannel();
  const dan = await join(await team.join('dan'), channelId);
  await join(withJwt('tim', 'temp'), channelId);
  const ann = await join('ann', channelId);
  const renewed = await team.login('dan');
  dan.caller = as(renewed, team.leader);
  await dan.wait();
  await call('dan', 'Logout');
  for (const { configPath, process } of team.cluster.nodes) {
    writeFileSync(configPath, readFileSync(configPath, 'utf8').replace(/temp: .*/, 'temp: {}'));
    process.signal('SIGHUP');
  }
  await ann.waitUntil(() => !ann.userIds.includes('tim'));
  assert.deepEqual(ann.userIds, ['dan', 'ann']);
  await call(renewed, 'Logout');
  await ann.waitUntil(() => ann.userIds.length === 1);
});

test('a renewed JWT that may no longer post can neither stay nor signal', async () => {
  const channelId = await publicChannel();
  const ann = await join('ann', channelId);
  const joe = await join(withJwt('joe'), channelId);
  await ann.signal(joe, 1, 'offer');
  joe.caller = as(withJwt('joe', 'reader'));
  await refuses(joe.wait(), 'PERMISSION_DENIED FORBIDDEN');
  await refuses(joe.signal(ann, 1, 'answer'), 'PERMISSION_DENIED FORBIDDEN');
  await joe.request('LeaveCall');
  await ann.waitUntil(() => ann.call.version !== ann.joined.call.version && ann.userIds.length === 1);
});

test('a call outlives the leader, and signals need no quorum', async () => {
  const channelId = await publicChannel();
  const ann = await join('ann', channelId);
  const bob = await join('bob', channelId);
  await team.leader.process.stop('SIGKILL');
  const cat = await until('a join', () => join('cat', channelId, { requestId: 'cat' }));
  assert.deepEqual([cat.call.callId, cat.userIds], [ann.call.callId, ['ann', 'bob', 'cat']]);
  await until('the warning', async () => (await as('root')('TestCalls', {})).warnings.length === 1);
  const late = await join('cat', channelId);
  assert.equal(late.joined.relays.at(-1).nodeId, team.leader.id);
  for (const node of team.cluster.running) if (node !== team.follower) await node.process.stop('SIGKILL');
  await ann.signal(bob, 1, 'still here');
  await bob.waitUntil(() => bob.signals.has(ann.id));
});
