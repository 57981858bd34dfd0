// Manifests in raftogramctl, and Slack's methods for profiles, groups, pins and scheduled messages.
// Long: it waits for a scheduled message.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';
import { WsClient } from '../lib/websocket.mjs';
import { SDK_TYPES, mismatches } from './sdk_types.mjs';

const MANIFEST = join(ROOT, 'tests/fuzz/corpus/manifest/whole.yaml');
const PNG = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
const BLOCKS = [{ type: 'section', block_id: 'b', text: { type: 'mrkdwn', text: '*Stand-up*' } }];
const channel = slackId('C', 'a');
const user = slackId('U', 'root');
let token;

const asRoot = (method, request) => team.call(team.root, method, request);
const errorOf = async (method, args) => (await callSlack(team.node, token, method, args)).error;

async function slack(method, args, required = []) {
  const response = await callSlack(team.node, token, method, args);
  assert.ok(response.ok, JSON.stringify(response));
  if (!SDK_TYPES.skip) assert.deepEqual(mismatches(method, response, required), []);
  return response;
}

function app({ cluster, root }, args, code = 0) {
  const file = saveSecret(cluster.dir, 'root.token', root.authorization.slice('Bearer '.length));
  return ctl(['-addr', cluster.nodes[0].grpc, '-timeout', '30s', '-token-file', file, 'app', ...args], { code });
}

const { team } = sharedTeam(
  {
    size: 1,
    extra: 'slack: {enabled: true}',
    auth: '    bot: {channels: {"*": [read, send]}}\n    sender: {channels: {"*": [send]}}',
  },
  async () => {
    ({ token } = JSON.parse((await app(team, ['add', 'helper', '-o', 'json'])).stdout));
  },
);

test('a manifest adds a whole app or none, and a changed one updates it', async () => {
  const features = async (id) => (await asRoot('ListApps')).apps.find(({ botId }) => botId === id).features;
  const { stdout, stderr } = await app(team, ['add', '-manifest', MANIFEST]);
  assert.match(stdout, /^(SLACK_\w+=\S+\n){3}$/);
  assert.match(
    stderr,
    /unfurl_domains[^]*dnd:read[^]*link_shared[^]*shipper is an app[^]*\/slack\/preload\.cjs[^]*\/slack\/sitecustomize\.py/,
  );
  assert.deepEqual((await asRoot('ListCommands')).commands, [
    { name: 'ship', hint: '[service]', description: 'Ships a service', botId: 'shipper' },
  ]);
  const { mutedEvents, ...listed } = await features('shipper');
  assert.deepEqual([mutedEvents.includes('app_mention'), mutedEvents.includes('message.im')], [false, true]);
  assert.deepEqual(listed, {
    shortcuts: [{ callbackId: 'ship_this', name: 'Ship this', description: 'Ships a service', isForMessage: true }],
    hasHome: true,
    isAssistant: true,
    description: 'Ask me',
    prompts: [{ title: 'Status', message: 'What is out?' }],
    events: ['team_join'],
  });

  await asRoot('SetDisabled', { userId: 'shipper', isDisabled: true });
  assert.match(
    (await app(team, ['add', 'heir', '-manifest', MANIFEST], 1)).stderr,
    /nothing was changed: .*belongs to shipper/,
  );
  assert.deepEqual((await asRoot('GetUsers', { userIds: ['heir'] })).users, []);
  await asRoot('SetDisabled', { userId: 'shipper', isDisabled: false });
  await app(team, [
    'set',
    '-manifest',
    saveSecret(
      team.cluster.dir,
      'bare.json',
      Buffer.from('\ufeff{"display_information": {"name": "Shipper"}}', 'utf16le'),
    ),
  ]);
  assert.equal((await features('shipper')).hasHome, false);
  await app(team, ['add', 'heir', '-manifest', MANIFEST]);
  assert.equal((await asRoot('GetUsers', { userIds: ['heir'] })).users[0].displayName, "Søren's Shipper");
  for (const args of [['add'], ['set', '', '-manifest', MANIFEST], ['add', 'x', 'ship', '-manifest', MANIFEST]])
    await app(team, args, 2);
});

test('a person is active while they are connected', async (t) => {
  assert.equal((await slack('users.getPresence', { user })).presence, 'away');
  const { socket } = await WsClient.open(team.node.http, { headers: team.root });
  t.after(() => socket.terminate());
  await until(
    'the presence',
    async () => (await callSlack(team.node, token, 'users.getPresence', { user })).presence === 'active',
  );
  assert.equal(await errorOf('users.getPresence', { user: slackId('U', 'nobody') }), 'user_not_found');
});

test('a profile has a picture and a time zone, and a response has scopes', async () => {
  const headers = { authorization: `Bearer xoxb-${token}` };
  const { profile: own } = await slack(
    'users.profile.get',
    {},
    ['avatar_hash', 'first_name', 'image_24', 'image_512'].map((name) => `profile.${name}`),
  );
  assert.equal((await fetch(own.image_48)).headers.get('content-type'), 'image/png');
  await asRoot('SetAvatar', { image: Buffer.from(PNG, 'base64') });
  await asRoot('SetNotifications', { settings: { timeZone: 'Asia/Kolkata' } });
  const { user: found } = await slack('users.info', { user });
  assert.deepEqual([found.tz, found.tz_offset], ['Asia/Kolkata', 19800]);
  assert.equal((await slack('users.info', { user, include_locale: 1 })).user.locale, 'en-US');
  assert.equal(
    Buffer.from(await (await fetch(found.profile.image_original, { headers })).arrayBuffer()).toString('base64'),
    PNG,
  );
  assert.deepEqual(
    (await slack('users.list')).members.find(({ id }) => id === user),
    found,
  );
  assert.deepEqual((await slack('users.profile.get', { user })).profile, found.profile);
  assert.equal(await errorOf('users.profile.get', { user: 'U0123456789' }), 'user_not_found');
  assert.match(
    (await exchange(team.node, '/slack/api/auth.test', { headers })).headers['x-oauth-scopes'],
    /,chat:write,/,
  );
  assert.equal((await exchange(team.node, '/slack/api/auth.test')).headers['x-oauth-scopes'], undefined);
});

test('each group is found among those with similar ids', async () => {
  const ids = ['o', 'op', 'op-', 'op0', 'op_', 'opa', 'opazz', 'opb', 'opb-a', `${'z'.repeat(31)}y`, 'z'.repeat(32)];
  for (const groupId of ids) await asRoot('SetGroup', { groupId, memberIds: ['root'] });
  const { usergroups } = await slack('usergroups.list', { include_users: true });
  assert.deepEqual(
    usergroups.map(({ handle, users }) => [handle, users]),
    ids.map((id) => [id, [user]]),
  );
  for (const { id } of usergroups)
    assert.deepEqual((await slack('usergroups.users.list', { usergroup: id })).users, [user]);
  for (const usergroup of [slackId('S', 'opq'), 'S0123', 'À'])
    assert.equal(await errorOf('usergroups.users.list', { usergroup }), 'no_such_subteam');
});

test('pins have their whole, current messages', async () => {
  assert.deepEqual((await slack('pins.list', { channel })).items, []);
  const long = 'x'.repeat(9000);
  const posts = [
    await slack('chat.postMessage', { channel, text: long }),
    await slack('chat.postMessage', { channel, text: 'draft' }),
  ];
  for (const { ts } of posts) await slack('pins.add', { channel, timestamp: ts });
  await slack('chat.update', { channel, ts: posts[1].ts, text: 'final', blocks: BLOCKS });
  const { items } = await slack('pins.list', { channel });
  assert.deepEqual(
    items.map(({ message }) => [message.ts, message.text]),
    [
      [posts[1].ts, 'final'],
      [posts[0].ts, long],
    ],
  );
  assert.deepEqual(
    [items[0].created_by, items[0].message.pinned_to, items[0].message.blocks],
    [slackId('U', 'helper'), [channel], BLOCKS],
  );
  assert.equal(
    items[0].message.permalink,
    (await slack('chat.getPermalink', { channel, message_ts: posts[1].ts })).permalink,
  );
});

test('scheduled messages are listed, deleted, and sent with their blocks', async () => {
  const now = Math.floor(Date.now() / 1000);
  const list = (args) => slack('chat.scheduledMessages.list', args);
  const listed = async (args) =>
    (await list(args)).scheduled_messages.map(({ id, channel_id, text }) => [id, channel_id, text]);
  const later = [];
  for (const [to, post_at] of [
    ['#a', now + 600.5],
    [user, `${now + 900}`],
  ]) {
    const response = await slack('chat.scheduleMessage', { channel: to, post_at, text: `*hi* <@${user}>` });
    later.push([response.scheduled_message_id, response.channel, response.message.text]);
  }
  assert.deepEqual(await listed(), later);
  for (const filter of [{ channel }, { latest: now + 600 }, { limit: 1 }])
    assert.deepEqual(await listed(filter), [later[0]]);
  assert.deepEqual(await listed({ cursor: (await list({ limit: 1 })).response_metadata.next_cursor }), [later[1]]);
  for (const error of [undefined, 'invalid_scheduled_message_id']) {
    assert.equal(await errorOf('chat.deleteScheduledMessage', { channel, scheduled_message_id: later[0][0] }), error);
  }
  for (const [post_at, error] of [
    ['soon', 'invalid_time'],
    [now - 1, 'time_in_past'],
    [Date.now(), 'time_too_far'],
  ]) {
    assert.equal(await errorOf('chat.scheduleMessage', { channel, post_at, text: 'x' }), error);
  }

  const { ts } = await slack('chat.postMessage', { channel, text: 'root' });
  await until(
    'a time that has not passed',
    async () =>
      !(await errorOf('chat.scheduleMessage', {
        channel,
        thread_ts: ts,
        post_at: Date.now() / 1000 + 2,
        text: 'due',
        blocks: BLOCKS,
      })),
  );
  const reply = await until(
    'the reply',
    async () => (await callSlack(team.node, token, 'conversations.replies', { channel, ts })).messages[1],
    { every: 200 },
  );
  assert.deepEqual([reply.text, reply.blocks], ['due', BLOCKS]);
  assert.deepEqual(await listed(), [later[1]]);
});
