// The URLs of Slack's API that carry a ticket, its files, and the shapes of its responses.
// Long: it needs three nodes, and the types of Slack's SDK.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import WebSocket from 'ws';
import { Team, bearer } from '../lib/accounts.mjs';
import { setClock } from '../lib/clock.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { SDK_TYPES, lacking, mismatches } from './sdk_types.mjs';

const SETTINGS = 'slack: {enabled: true}\nfiles: {quota: 8MiB, quota_per_user: 3MiB, max_bytes: 2MiB}\n';
let team, nodes, ann, token, socket;
const envelopes = [];

const pathOf = (url) => new URL(url).pathname;
const post = (node, url, body, headers = {}) => exchange(node, pathOf(url), { method: 'POST', body, headers });
const tokenOf = async (userId) => team.call(team.root, 'CreateToken', { userId, name: 'test' });
const history = async (channelId) => (await team.call(ann, 'ReadHistory', { channelId, limit: 100 })).messages;
const last = async (channelId) => (await history(channelId)).at(-1);

async function api(method, args = {}, as = token) {
  const headers = { ...bearer(`xoxb-${as}`), 'content-type': 'application/json' };
  return (await exchange(nodes[0], `/slack/api/${method}`, { method: 'POST', headers, body: JSON.stringify(args) }))
    .json;
}

async function ok(method, args, as) {
  const response = await api(method, args, as);
  assert.ok(response.ok, `${method}: ${JSON.stringify(response)}`);
  return response;
}

const announce = (length, as, filename = 'a.png') => ok('files.getUploadURLExternal', { filename, length }, as);

async function upload(content, as) {
  const { upload_url: url, file_id: id } = await announce(content.length, as);
  assert.equal((await post(nodes[1], url, content)).status, 200);
  return id;
}

// Resolves to the interaction's direct channel, and a function that posts to its response_url.
async function interact(method, request) {
  const seen = envelopes.length;
  const { channelId: direct } = await team.call(ann, method, request);
  const { payload } = await until('the envelope', () =>
    envelopes.slice(seen).find((envelope) => envelope.payload?.response_url),
  );
  const url = payload.response_url;
  return {
    direct,
    url,
    respond: (body, node = nodes[1]) => post(node, url, JSON.stringify(body), { 'content-type': 'application/json' }),
  };
}

const command = (channelId = 'a') => interact('RunCommand', { channelId, name: 'deploy' });
const BUTTON = [
  { type: 'actions', elements: [{ type: 'button', action_id: 'go', text: { type: 'plain_text', text: 'Go' } }] },
];
const press = (channelId, { sequence, buttons }) =>
  interact('PressButton', { channelId, sequence, actionId: buttons[0].actionId });

// One clock alone would be outvoted.
async function setClocks(errorMs) {
  for (const node of nodes) setClock(node, errorMs);
  for (const node of nodes) {
    await until('the new time', async () => {
      const probe = new WebSocket(`ws://${node.http}/ws`, { headers: ann });
      const [hello] = await once(probe, 'message');
      probe.terminate();
      return Math.abs(JSON.parse(hello).params.unixMs - errorMs - Date.now()) < 4000;
    });
  }
}

async function withClock(errorMs, action) {
  const [node] = team.cluster.followersOf(await team.cluster.leader());
  await setClocks(errorMs);
  try {
    return await action(node);
  } finally {
    await setClocks(0);
  }
}

before(async () => {
  team = await Team.create({ extra: SETTINGS, auth: '    keeper: {channels: {"*": [read, manage]}}' });
  nodes = team.cluster.nodes;
  for (const node of nodes) setClock(node, 0);
  await team.start();
  ann = await team.join('ann');
  for (const [userId, role] of [
    ['bot', 'admin'],
    ['small', 'member'],
    ['quiet', 'reader'],
  ]) {
    await team.call(team.root, 'CreateBot', { userId, roles: [role] });
  }
  await team.call(team.root, 'SetCommands', { botId: 'bot', commands: [{ name: 'deploy' }] });
  ({ token } = await tokenOf('bot'));
  socket = new WebSocket((await ok('apps.connections.open')).url);
  socket.on('message', (data) => {
    envelopes.push(JSON.parse(data));
    const { envelope_id: id } = envelopes.at(-1);
    if (id) socket.send(JSON.stringify({ envelope_id: id }));
  });
  await once(socket, 'message');
});
after(() => {
  socket?.terminate();
  return team?.destroy();
});

describe('files', () => {
  test('an upload of any type is shared in a thread, described and downloaded', async () => {
    const content = randomBytes(1500000);
    const { ts } = await ok('chat.postMessage', { channel: 'a', text: 'root' });
    const root = await last('a');
    const { upload_url: url, file_id: id } = await announce(content.length);
    assert.ok(url.startsWith(`http://${nodes[0].http}/slack/upload/`) && !url.includes(token));
    const stored = await post(nodes[2], url, content, { 'content-type': 'application/x-www-form-urlencoded' });
    assert.deepEqual([stored.status, stored.text], [200, 'OK - 1500000']);

    const request = { files: [{ id, title: 'Plan' }], channel_id: 'a', thread_ts: ts };
    const completed = await ok('files.completeUploadExternal', request);
    assert.deepEqual(
      [completed.files.map((file) => [file.id, file.title]), completed.warning],
      [[[id, 'Plan']], 'ignored_title'],
    );
    assert.equal(
      (await ok('files.completeUploadExternal', { ...request, files: [{ id, title: 'a.png' }] })).warning,
      undefined,
    );
    const message = await last('a');
    assert.deepEqual(
      [Number(message.sequence), message.targetSequence, message.files.length],
      [Number(root.sequence) + 1, root.sequence, 1],
    );

    const { file } = await ok('files.info', { file: id });
    assert.deepEqual([file.id, file.name, file.size, file.mimetype], [id, 'a.png', content.length, 'image/png']);
    const download = (headers) => exchange(nodes[1], pathOf(file.url_private), { headers });
    assert.ok((await download(bearer(`xoxb-${token}`))).bytes.equals(content));
    assert.deepEqual([(await download({})).status, (await download(bearer('xoxb-rgt_wrong'))).status], [401, 401]);
    assert.equal((await post(nodes[0], url, randomBytes(content.length))).status, 409);
    assert.ok((await download(bearer(`xoxb-${token}`))).bytes.equals(content));
  });

  test("a file without a channel is its uploader's alone, until it is shared", async () => {
    const { token: other } = await tokenOf('small');
    const id = await upload('mine');
    await ok('files.completeUploadExternal', { files: [{ id }] });
    assert.equal((await ok('files.info', { file: id })).file.size, 4);
    assert.deepEqual((await ok('files.info', { file: id })).file.shares, {});
    assert.equal((await api('files.info', { file: id }, other)).error, 'file_not_found');
    assert.equal(
      (await api('files.completeUploadExternal', { files: [{ id }], channel_id: 'a' }, other)).error,
      'file_not_found',
    );
    assert.equal(
      (await api('files.completeUploadExternal', { files: [{ id }], channel_id: 'nowhere' })).error,
      'channel_not_found',
    );
    await ok('files.completeUploadExternal', { files: [{ id }], channels: 'a', initial_comment: 'now' });
    assert.equal(`${(await last('a')).payload}`, 'now');
    const [[channel, [{ ts }]]] = Object.entries((await ok('files.info', { file: id }, other)).file.shares.public);
    assert.equal((await ok('conversations.history', { channel, limit: 1 })).messages[0].ts, ts);
  });

  test('sizes, quotas and permissions hold', async () => {
    const { token: small } = await tokenOf('small');
    assert.equal(
      (await api('files.getUploadURLExternal', { filename: 'a', length: 3 << 20 })).error,
      'file_upload_size_restricted',
    );
    assert.equal((await api('files.getUploadURLExternal', { filename: 'a', length: 'x' })).error, 'invalid_arguments');
    for (const content of ['abc', 'abcde'])
      assert.equal((await post(nodes[0], (await announce(4)).upload_url, content)).status, 400);
    await upload(Buffer.alloc(2 << 20), small);
    assert.match(
      (await post(nodes[0], (await announce(2 << 20, small)).upload_url, Buffer.alloc(2 << 20))).text,
      /FILE_QUOTA/,
    );
    const { upload_url: url } = await announce(1, (await tokenOf('quiet')).token);
    for (const node of nodes) assert.equal((await post(node, url, 'a')).status, 403);
  });
});

describe('a response_url', () => {
  test('works five times over all nodes, privately by default', async () => {
    const { direct, respond } = await command();
    assert.equal((await respond({})).json.error, 'no_text');
    const responses = await Promise.all([0, 1, 2, 0, 1, 2, 0].map((i) => respond({ text: 'five' }, nodes[i])));
    assert.deepEqual(responses.map(({ status, json }) => `${status} ${json.error}`).sort(), [
      ...Array(5).fill('200 undefined'),
      '404 used_url',
      '404 used_url',
    ]);
    assert.equal(
      (await history(direct)).filter(({ payload, aboutChannelId }) => `${payload}` === 'five' && aboutChannelId === 'a')
        .length,
      5,
    );
  });

  test('sends in a thread, and replaces and deletes the original', async () => {
    const { ts } = await ok('chat.postMessage', { channel: 'a', text: 'choose', blocks: BUTTON });
    const original = await last('a');
    const { respond } = await press('a', original);
    for (const [body, kind] of [
      [{ text: 'reply', response_type: 'in_channel', thread_ts: ts, replace_original: false }, 'MESSAGE'],
      [{ text: 'chosen', replace_original: 'true' }, 'EDIT'],
      [{ delete_original: true }, 'DELETE'],
    ]) {
      assert.equal((await respond(body)).status, 200);
      const entry = await last('a');
      assert.deepEqual(
        [entry.kind, entry.targetSequence, `${entry.payload}`],
        [kind, original.sequence, body.text ?? ''],
      );
    }
  });

  test('of a press replaces the original, unless it says where else to go', async () => {
    await ok('chat.postMessage', { channel: 'a', text: 'choose', blocks: BUTTON });
    const original = await last('a');
    const { direct, respond } = await press('a', original);
    for (const [body, channelId, kind] of [
      [{ text: 'psst', response_type: 'ephemeral' }, direct, 'MESSAGE'],
      [{ text: 'aside', replace_original: false }, direct, 'MESSAGE'],
      [{ text: 'all', response_type: 'in_channel' }, 'a', 'MESSAGE'],
      [{ text: 'approved' }, 'a', 'EDIT'],
    ]) {
      assert.equal((await respond(body)).status, 200);
      const entry = await last(channelId);
      assert.deepEqual([entry.kind, `${entry.payload}`], [kind, body.text]);
    }
  });

  test('sends its text although the original cannot be deleted', async () => {
    await team.call(team.root, 'CreateChannel', { channelId: 'old' });
    await ok('chat.postMessage', { channel: 'old', text: 'choose', blocks: BUTTON });
    const pressed = await press('old', await last('old'));
    await team.call(await team.join('keeper', ['keeper']), 'DeleteChannel', { channelId: 'old' });
    assert.equal((await pressed.respond({ delete_original: true })).status, 404);
    assert.equal((await pressed.respond({ delete_original: true, text: 'gone' })).status, 200);
    assert.equal(`${(await last(pressed.direct)).payload}`, 'gone');
  });

  test('of a private answer deletes that, and then sends in its channel', async () => {
    const { direct, respond } = await command();
    await respond({ text: 'preview', blocks: BUTTON });
    const pressed = await press(direct, await last(direct));
    await pressed.respond({ delete_original: true });
    assert.equal((await last(direct)).kind, 'DELETE');
    await pressed.respond({ text: 'for all', response_type: 'in_channel' });
    assert.equal(`${(await last('a')).payload}`, 'for all');
  });

  test('answers privately where the bot may not send', async () => {
    await team.call(team.root, 'CreateChannel', { channelId: 'news' });
    await team.call(team.root, 'SetChannelPolicy', {
      channelId: 'news',
      policy: { posting: 'RESTRICTED', posterIds: ['ann'] },
    });
    const { direct, respond } = await command('news');
    assert.equal((await respond({ text: 'no entry', response_type: 'in_channel' })).status, 200);
    const { payload, aboutChannelId } = await last(direct);
    assert.deepEqual([`${payload}`, aboutChannelId], ['no entry', 'news']);
  });
});

describe("responses have the fields of the SDK's types", SDK_TYPES, () => {
  test('for every method', async () => {
    const found = [];
    const checked = async (method, args, required = '') => {
      const response = await ok(method, args);
      found.push(...mismatches(method, response, required.split(' ').filter(Boolean)));
      return response;
    };
    const MESSAGE = (at) => ['type', 'user', 'text', 'ts', 'bot_id'].map((name) => `${at}.${name}`).join(' ');
    const CHANNEL = (at) =>
      ['id', 'name', 'created', 'is_channel', 'is_private', 'is_archived', 'is_member', 'topic.value']
        .map((name) => `${at}.${name}`)
        .join(' ');
    const USER = (at) =>
      ['id', 'name', 'deleted', 'is_bot', 'profile.display_name', 'profile.real_name']
        .map((name) => `${at}.${name}`)
        .join(' ');
    await checked('api.test');
    const self = await checked('auth.test', {}, 'url team user team_id user_id bot_id');
    await checked('team.info', {}, 'team.id team.name team.domain');
    await checked('bots.info', { bot: self.bot_id }, 'bot.id bot.name bot.user_id bot.deleted');
    await checked('apps.connections.open', {}, 'url');
    const channel = (await checked('conversations.create', { name: 'shapes' }, CHANNEL('channel'))).channel.id;
    await checked('conversations.join', { channel }, CHANNEL('channel'));
    await checked('conversations.invite', { channel, users: 'ann' }, 'channel.id');
    await checked('conversations.setTopic', { channel, topic: 'types' }, 'channel.topic.value');
    const { ts } = await checked(
      'chat.postMessage',
      { channel, text: 'one', blocks: BUTTON },
      `channel ts ${MESSAGE('message')}`,
    );
    const reply = await checked('chat.postMessage', { channel, text: 'two', thread_ts: ts }, 'message.thread_ts');
    await checked('chat.postEphemeral', { channel, user: 'ann', text: 'psst' }, 'message_ts');
    await checked('chat.update', { channel, ts, text: 'three' }, 'channel ts text');
    await checked('chat.getPermalink', { channel, message_ts: ts }, 'channel permalink');
    const item = { channel, timestamp: ts, name: 'tada' };
    await checked('reactions.add', item);
    await checked(
      'reactions.get',
      item,
      'type channel message.reactions.0.name message.reactions.0.users message.reactions.0.count',
    );
    await checked('pins.add', item);
    await checked('files.getUploadURLExternal', { filename: 'a', length: 1 }, 'upload_url file_id');
    const id = await upload('shape');
    await checked('files.completeUploadExternal', { files: [{ id }], channel_id: channel }, 'files.0.id files.0.title');
    await checked('files.info', { file: id }, 'file.id file.name file.size file.mimetype file.url_private');
    await checked(
      'conversations.history',
      { channel },
      `has_more ${MESSAGE('messages.0')} messages.0.files.0.url_private`,
    );
    await checked(
      'conversations.replies',
      { channel, ts },
      `has_more ${MESSAGE('messages.1')} messages.0.reply_count messages.1.thread_ts`,
    );
    await checked('conversations.info', { channel }, CHANNEL('channel'));
    await checked('conversations.list', {}, `${CHANNEL('channels.0')} response_metadata.next_cursor`);
    await checked('conversations.members', { channel }, 'members.0 response_metadata.next_cursor');
    await checked('conversations.open', { users: 'ann' }, 'channel.id');
    await checked('users.list', {}, `${USER('members.0')} response_metadata.next_cursor`);
    await checked('users.info', { user: self.user_id }, USER('user'));
    await checked('users.conversations', {}, 'channels.0.id channels.0.name');
    await team.call(team.root, 'CreateUser', { userId: 'eve', email: 'eve@example.com' });
    await checked('users.lookupByEmail', { email: 'eve@example.com' }, `${USER('user')} user.profile.email`);
    await checked('pins.remove', item);
    await checked('reactions.remove', item);
    await checked('chat.delete', { channel, ts: reply.ts }, 'channel ts');
    await checked('conversations.leave', { channel });
    await checked('conversations.archive', { channel });
    assert.deepEqual([...new Set(found)], []);
  });

  test('and events have those that it requires', async () => {
    await ok('conversations.join', { channel: 'a' });
    await ok('chat.postMessage', { channel: 'a', text: 'choose', blocks: BUTTON });
    await press('a', await last('a'));
    await command();
    const send = async (payload, more) =>
      (await team.call(ann, 'SendMessage', { channelId: 'a', payload: Buffer.from(payload), ...more })).sequence;
    const payloadOf = (what, matches) =>
      until(what, () => envelopes.findLast(({ payload }) => payload && matches(payload))?.payload);
    const found = [
      ...lacking(
        'bolt/dist/types/command/index.d.ts',
        'SlashCommand',
        await payloadOf('a command', (payload) => payload.command),
      ),
      ...lacking(
        'bolt/dist/types/actions/block-action.d.ts',
        'BlockAction',
        await payloadOf('a press', (payload) => payload.actions),
      ),
    ];
    const check = async (file, name, type, subtype) => {
      const payload = await payloadOf(name, ({ event }) => event?.type === type && event.subtype === subtype);
      found.push(
        ...lacking(`types/dist/events/${file}.d.ts`, name, payload.event),
        ...lacking('bolt/dist/types/events/index.d.ts', 'EnvelopedEvent', payload),
      );
    };
    const targetSequence = await send('@bot hi');
    await check('app', 'AppMentionEvent', 'app_mention');
    await check('message', 'GenericMessageEvent', 'message');
    const reaction = await send('👍', { kind: 'REACTION', targetSequence });
    await check('reaction', 'ReactionAddedEvent', 'reaction_added');
    await send('', { kind: 'DELETE', targetSequence: reaction });
    await check('reaction', 'ReactionRemovedEvent', 'reaction_removed');
    await send('hello', { kind: 'EDIT', targetSequence });
    await check('message', 'MessageChangedEvent', 'message', 'message_changed');
    await send('', { kind: 'DELETE', targetSequence });
    await check('message', 'MessageDeletedEvent', 'message', 'message_deleted');
    assert.deepEqual(found, []);
  });
});

describe('a ticket', () => {
  const socketStatus = (node, url) =>
    new Promise((done) => {
      const ws = new WebSocket(`ws://${node.http}${pathOf(url)}`);
      ws.on('open', () => {
        done(101);
        ws.terminate();
      });
      ws.on('unexpected-response', (_, response) => {
        done(response.statusCode);
        ws.terminate();
      });
      ws.on('error', () => {});
    });

  test('cannot be altered, or used for another purpose or as a token', async () => {
    const { upload_url: url } = await announce(1);
    const ticket = url.split('/').at(-1);
    const bytes = Buffer.from(ticket, 'base64url');
    for (let i = 0; i < bytes.length; i += 1) {
      const altered = Buffer.from(bytes);
      altered[i] ^= 1;
      assert.equal(
        (await post(nodes[0], url.replace(ticket, altered.toString('base64url')), 'a')).status,
        401,
        `byte ${i}`,
      );
    }
    assert.equal(
      (await post(nodes[0], url.replace('/upload/', '/response/'), '{"text":"a"}')).json.error,
      'invalid_token',
    );
    assert.equal(await socketStatus(nodes[0], url.replace('/upload/', '/socket/')), 401);
    assert.equal((await api('auth.test', {}, ticket)).error, 'invalid_auth');
    assert.equal((await post(nodes[0], url, 'a')).status, 200);
  });

  test('expires: that of a socket after 30 s, the others after 30 minutes', async () => {
    const { url } = await ok('apps.connections.open', {}, (await tokenOf('small')).token);
    assert.equal(await withClock(15000, (node) => socketStatus(node, url)), 101);
    assert.equal(await withClock(30001, (node) => socketStatus(node, url)), 401);
    const { respond } = await command();
    const { upload_url: uploadUrl } = await announce(1);
    assert.equal((await withClock(29 * 60000, (node) => respond({ text: 'in time' }, node))).status, 200);
    await withClock(30 * 60000 + 1, async (node) => {
      assert.equal((await respond({ text: 'late' }, node)).json.error, 'expired_url');
      assert.equal((await post(node, uploadUrl, 'a')).status, 401);
    });
  });

  test('ends with its token and its account', async () => {
    const [revoked, kept] = [await tokenOf('small'), await tokenOf('small')];
    const urls = [(await announce(1, revoked.token)).upload_url, (await announce(1, kept.token)).upload_url];
    await team.call(team.root, 'RevokeToken', { tokenId: revoked.tokenId });
    for (const node of nodes) assert.equal((await post(node, urls[0], 'a')).status, 401);
    await team.call(team.root, 'SetDisabled', { userId: 'small', isDisabled: true });
    for (const node of nodes) assert.equal((await post(node, urls[1], 'a')).status, 401);
  });

  test('ends with a restore, from a backup that has an unshared file', async (t) => {
    await upload('unshared');
    const { upload_url: url } = await announce(1);
    const file = join(team.cluster.dir, 'backup');
    const tokenFile = saveSecret(team.cluster.dir, 'token', team.operator.authorization.replace('Bearer ', ''));
    await ctl(['backup', 'save', file], {
      env: { RAFTOGRAM_ADDR: (await team.cluster.leader()).grpc, RAFTOGRAM_TOKEN_FILE: tokenFile },
    });
    await ctl(['backup', 'verify', file]);
    assert.doesNotMatch((await ctl(['backup', 'export', file, '-all'])).stdout, /ticket|secret/i);

    const restored = await Team.create({ size: 1, extra: SETTINGS });
    t.after(() => restored.destroy());
    const [node] = restored.cluster.nodes;
    assert.equal((await runDaemon(['-config', node.configPath, '-restore', file])).code, 0);
    await restored.cluster.ready(restored.cluster.startNode(0));
    assert.deepEqual([(await post(node, url, 'a')).status, (await post(nodes[0], url, 'a')).status], [401, 200]);
  });

  test('outlasts a restart', async () => {
    const { upload_url: url } = await announce(1);
    await team.cluster.kill(2);
    await team.cluster.ready(team.cluster.startNode(2));
    await team.cluster.leader();
    assert.equal((await post(nodes[2], url, 'a')).status, 200);
  });
});
