// An app gets only the events that its manifest lists.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';

const EVENTS = `app_home_opened app_mention assistant_thread_started member_joined_channel member_left_channel
  message.channels message.groups message.im message.mpim reaction_added reaction_removed`.split(/\s+/);
const PLACES = { channel: 'channels', group: 'groups' };
let team, ann;

const create = async () =>
  (
    await Team.create({
      size: 1,
      extra: 'slack: {enabled: true}',
      auth: '    bot: {channels: {"*": [read, send, create, manage]}, conversations: [create]}',
    })
  ).start();

async function applyManifest({ cluster, root }, verb, id, events) {
  const path = join(cluster.dir, 'manifest.json');
  const manifest = {
    display_information: { name: id },
    features: { assistant_view: {}, app_home: { home_tab_enabled: true } },
    settings: { event_subscriptions: { bot_events: events } },
  };
  writeFileSync(path, JSON.stringify(manifest));
  const file = saveSecret(cluster.dir, 'root.token', root.authorization.slice('Bearer '.length));
  return ctl([
    '-addr',
    cluster.nodes[0].grpc,
    '-timeout',
    '30s',
    '-token-file',
    file,
    'app',
    verb,
    id,
    '-manifest',
    path,
    ...(verb === 'add' ? ['-roles', 'bot'] : []),
  ]);
}

async function connect(t, own, userId) {
  const { token } = await own.call(own.root, 'CreateToken', { name: 'test', userId });
  const socket = await SlackSocket.open(own.cluster.nodes[0], token);
  t.after(() => socket.close());
  return socket;
}

const namesOf = (socket) => {
  const names = socket.envelopes.map(({ payload: { event } }) =>
    event.type === 'message' ? `message.${PLACES[event.channel_type] ?? event.channel_type}` : event.type,
  );
  return [...new Set(names)].sort();
};

// Causes each of EVENTS.
async function provoke(botId) {
  const call = (method, request) => team.call(ann, method, request);
  const send = (channelId, text, more) => call('SendMessage', { channelId, payload: btoa(text), ...more });
  const channelId = `${botId}-room`;
  await call('CreateChannel', { channelId });
  await call('AddChannelMembers', { channelId, userIds: [botId] });
  await team.call(team.root, 'JoinChannel', { channelId });
  await team.call(team.root, 'LeaveChannel', { channelId });
  const { sequence } = await send(channelId, `@${botId} deploy`);
  await send(channelId, 'changed', { kind: 'EDIT', targetSequence: sequence });
  const react = () => send(channelId, '+1', { kind: 'REACTION', targetSequence: sequence });
  await send(channelId, '', { kind: 'DELETE', targetSequence: (await react()).sequence });
  await react();
  await send(channelId, `@${botId} again`);
  for (const [method, request] of [
    ['CreatePrivateChannel', { name: channelId, memberIds: [botId] }],
    ['OpenDirect', { userIds: [botId, 'root'] }],
    ['OpenDirect', { userIds: [botId] }],
  ])
    await send((await call(method, request)).channel.channelId, 'hello');
  await call('OpenHome', { botId });
}

before(async () => {
  team = await create();
  ann = await team.join('ann', ['bot']);
});
after(() => team?.destroy());

test('each event goes only to the apps that list it, and to those without a manifest', async (t) => {
  const few = ['app_mention', 'message.im', 'message.groups', 'member_left_channel', 'reaction_added'].sort();
  const lists = { few, rest: EVENTS.filter((name) => !few.includes(name)), stored: EVENTS };
  const sockets = {};
  for (const [botId, events] of Object.entries(lists)) {
    await applyManifest(team, 'add', botId, botId === 'stored' ? [] : events);
    if (botId === 'stored')
      await team.call(team.root, 'SetAppFeatures', { botId, features: { hasHome: true, isAssistant: true } });
    sockets[botId] = await connect(t, team, botId);
    await provoke(botId);
    await until(`the events of ${botId}`, () => events.every((name) => namesOf(sockets[botId]).includes(name)));
  }
  for (const [botId, events] of Object.entries(lists)) assert.deepEqual(namesOf(sockets[botId]), events);

  const { apps } = await team.call(team.root, 'ListApps');
  assert.deepEqual(apps.find(({ botId }) => botId === 'few').features.mutedEvents, lists.rest);
  await assert.rejects(
    team.call(team.root, 'SetAppFeatures', { botId: 'few', features: { mutedEvents: ['team_join'] } }),
    /muted_events/,
  );
});
