// Socket Mode for a bot that is away or leaves events unacknowledged, with a replica, and with a wrong clock.
// Long: it waits for repeats.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { metric } from '../lib/prometheus.mjs';
import { SlackSocket, kindOf, textOf } from '../lib/slack_socket.mjs';

const users = {};
const tokens = {};
let team;
let leader;
let follower;
let replica;

const call = (who, method, request) => team.grpc(leader, users[who], method, request, { isSteady: true });
const say = async (who, channelId, text, more) =>
  (await call(who, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence;
const leases = (node) => metric(node, 'raftogram_slack_leases', users.root);

async function connect(t, id, node = leader, options = {}) {
  const socket = await until('a socket', () => SlackSocket.open(node, tokens[id], options));
  t.after(() => socket.ws.terminate());
  return socket;
}

async function leave(socket, node = leader) {
  await socket.close();
  await until('the end of the lease', async () => (await leases(node)) === 0);
}

/** Creates an app that has a command and a channel of its own name, and has connected once. */
async function addBot(t, id) {
  await call('root', 'CreateBot', { userId: id, roles: ['person'] });
  tokens[id] = (await call('root', 'CreateToken', { userId: id, name: 'test' })).token;
  users[id] = bearer(tokens[id]);
  await call('root', 'SetCommands', { botId: id, commands: [{ name: id }] });
  await call('root', 'CreateChannel', { channelId: id });
  await call(id, 'JoinChannel', { channelId: id });
  await leave(await connect(t, id));
  return id;
}

before(async () => {
  team = await Team.create({
    extra: 'slack: {enabled: true}',
    auth: `    person: {channels: {"*": [read, send]}, conversations: [create]}
    owner: {channels: {"*": [read, manage]}}`,
  });
  team.cluster.nodes.forEach((node) => setClock(node, 0));
  await team.start();
  users.root = team.root;
  await team.call(team.root, 'SetRoles', { userId: 'root', roles: ['admin', 'owner'] });
  users.ann = await team.join('ann', ['person']);
  leader = await team.cluster.leader();
  [follower] = team.cluster.followersOf(leader);
  replica = await team.cluster.addReadReplica();
});
after(() => team.destroy());

test('a bot that returns gets what has happened in new, archived and restored channels', async (t) => {
  const id = await addBot(t, 'away');
  const names = ['archived', 'restored', 'trashed', 'joined'];
  for (const channelId of names) {
    await call('root', 'CreateChannel', { channelId });
    if (channelId === 'joined') await call(id, 'JoinChannel', { channelId });
    await say('ann', channelId, `@away ${channelId}`);
  }
  await call('root', 'ArchiveChannel', { channelId: 'archived' });
  for (const channelId of ['restored', 'trashed']) await call('root', 'TrashChannel', { channelId });
  await call('root', 'RestoreChannel', { channelId: 'restored' });
  await call(id, 'JoinChannel', { channelId: 'joined' });
  await say('ann', (await call('ann', 'OpenDirect', { userIds: [id] })).channel.channelId, 'direct');
  const socket = await connect(t, id);
  await until('the events', () => socket.envelopes.length >= 6);
  await leave(socket);
  assert.deepEqual(
    socket.envelopes
      .map((envelope) => `${kindOf(envelope)} ${textOf(envelope)?.split(' ').at(-1) ?? ''}`.trim())
      .sort(),
    [
      'app_mention archived',
      'app_mention joined',
      'app_mention restored',
      'member_joined_channel',
      'message direct',
      'message joined',
    ],
  );
});

test('deleting a private answer, an interaction or a deleted message gives no event', async (t) => {
  const id = await addBot(t, 'aside');
  const { channelId, sequence } = await call('ann', 'RunCommand', { channelId: id, name: id });
  const answer = await say(id, channelId, 'privately', { aboutChannelId: id });
  const plain = await say('ann', channelId, 'plain');
  for (const [who, targetSequence] of [
    [id, answer],
    ['ann', sequence],
    ['ann', plain],
    [id, answer],
    ['ann', plain],
  ]) {
    await say(who, channelId, '', { kind: 'DELETE', targetSequence });
  }
  await say('ann', channelId, 'last');
  const socket = await connect(t, id);
  await socket.withText('message', 'last');
  await leave(socket);
  assert.deepEqual(socket.envelopes.map(kindOf), ['message_deleted', 'message']);
  const { tsOffset } = await call('ann', 'FindChannelName', { channelId });
  assert.equal(Number(socket.envelopes[0].payload.event.deleted_ts.split('.')[1]), Number(plain) + tsOffset);
});

// Bolt for Python does not acknowledge an event for which the app has no listener.
test('more ignored events than a window do not keep later ones back, and none is forgotten', async (t) => {
  const id = await addBot(t, 'picky');
  const ignored = Array.from({ length: 150 }, (_, i) => `m${i}`);
  const first = await connect(t, id, leader, { acks: (envelope) => textOf(envelope) === 'hello' });
  await call('ann', 'SendMessages', {
    messages: [...ignored, 'hello', 'last'].map((text) => ({ channelId: id, payload: base64(text) })),
  });
  await first.withText('message', 'last');
  await leave(first);
  const second = await connect(t, id);
  await second.withText('message', 'last');
  await leave(second);
  assert.deepEqual(second.texts('message'), [...ignored, 'last']);
});

test('a node whose clock jumps ahead lets nothing expire', async (t) => {
  const id = await addBot(t, 'timely');
  const socket = await connect(t, id, follower);
  setClock(follower, 2 * DAY_MS);
  t.after(() => setClock(follower, 0));
  await Promise.all([say('ann', id, 'fresh'), call('ann', 'RunCommand', { channelId: id, name: id })]);
  await Promise.all([socket.withText('message', 'fresh'), socket.next('slash_commands')]);
  await leave(socket, follower);
});

test('a replica keeps a lease while a voter stands by, and then passes it on', async (t) => {
  const id = await addBot(t, 'remote');
  const first = await connect(t, id, replica);
  await until('the lease', async () => (await leases(replica)) === 1);
  const second = await connect(t, id, follower);
  first.acks = () => false;
  await say('ann', id, 'open');
  await first.next('message', (envelope) => envelope.retry_attempt === 1);
  assert.deepEqual(second.envelopes, []);
  await first.close();
  assert.equal((await second.withText('message', 'open')).payload.event_id, first.envelopes[0].payload.event_id);
});
