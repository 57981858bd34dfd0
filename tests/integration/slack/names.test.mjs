// How Slack's API addresses channels and messages: names, timestamps and the ranges of history.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { runDaemon } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';

const MISSING = 'channel_not_found';
const tokens = {};

const { team, users, call } = sharedTeam(
  {
    size: 1,
    auth: `    maker: {channels: {"*": [read, send, create]}, conversations: [create]}
    keeper: {channels: {"*": [manage]}}
    sender: {channels: {"*": [send]}}`,
    extra: 'slack: {enabled: true}',
  },
  async () => {
    await team.join('boss', ['admin', 'maker', 'keeper']);
    await team.join('ann', ['maker']);
    for (const [userId, role] of [
      ['app', 'maker'],
      ['other', 'maker'],
      ['blind', 'sender'],
    ]) {
      await call('boss', 'CreateBot', { userId, roles: [role] });
      tokens[userId] = (await call('boss', 'CreateToken', { name: 'slack', userId })).token;
      users[userId] = bearer(tokens[userId]);
    }
  },
);

const slack = (method, args, as = 'app') => callSlack(team.cluster.nodes[0], tokens[as], method, args);
const run = (caller, ...args) =>
  ctl([
    ...args,
    '-addr',
    team.cluster.nodes[0].grpc,
    '-token-file',
    saveSecret(team.cluster.dir, 'token', caller.authorization.replace('Bearer ', '')),
  ]);
const idOf = (channelId) => slackId(channelId.startsWith('pv') ? 'G' : 'C', channelId);
const open = async (who, channelId, name) => (await call(who, 'CreateChannel', { channelId, name })).channelId;
const closed = async (who, name, memberIds = ['app']) =>
  (await call(who, 'CreatePrivateChannel', { name, memberIds })).channel.channelId;
const post = async (channel, text, more) => (await slack('chat.postMessage', { channel, text, ...more })).ts;
const listed = async (name) =>
  (await slack('conversations.list', { types: 'public_channel,private_channel' })).channels
    .filter((each) => each.name === name)
    .map(({ id }) => id);

/** Posts to a name. @param {string} name @param {string} expected our id, or MISSING @param {string} [as] */
async function assertMeans(name, expected, as) {
  const { channel, error } = await slack('chat.postMessage', { channel: name, text: 'x' }, as);
  assert.equal(channel ?? error, expected === MISSING ? MISSING : idOf(expected));
}

test("an admin's name works, and no namesake takes it before or after its first use", async () => {
  await open('boss', 'team-ops', 'team_ops');
  await assertMeans('#team_ops', 'team-ops', 'blind');
  await open('ann', 'team_ops', 'team_ops');
  await closed('ann', 'team_ops');
  assert.deepEqual(await listed('team_ops'), [idOf('team-ops')]);
  for (const name of ['#team_ops', 'team_ops', '#Team_Ops', '#team-ops']) await assertMeans(name, 'team-ops');
  await assertMeans('#team_ops', 'team-ops', 'blind');
  await call('boss', 'UpdateChannel', { channelId: 'team-ops', name: 'Site Crew' });
  for (const name of ['#site-crew', '#team_ops']) await assertMeans(name, 'team-ops');
  assert.deepEqual([await listed('team-ops'), await listed('team_ops')], [[idOf('team-ops')], []]);
});

test('an imported name works', async () => {
  await team.call(team.root, 'ImportChannel', { sourceKey: 'k', channelId: 'from-slack', name: 'from_slack' });
  await assertMeans('#from_slack', 'from-slack');
});

test('an earlier id beats a name, and two names beat each other', async () => {
  await open('ann', 'first');
  await closed('boss', 'first');
  await assertMeans('#first', 'first');
  const [one, two] = [await closed('boss', 'twin'), await closed('boss', 'twin')];
  await assertMeans('#twin', MISSING);
  await call('boss', 'DeleteChannel', { channelId: one });
  await assertMeans('#twin', two);
});

test('an id keeps its channel when that is renamed, left or in the trash', async () => {
  await open('ann', 'builds');
  await assertMeans('#builds', 'builds', 'other');
  await closed('boss', 'builds', ['app', 'other']);
  await assertMeans('#builds', 'builds');
  await call('boss', 'UpdateChannel', { channelId: 'builds', name: 'CI' });
  await call('boss', 'RemoveChannelMember', { channelId: 'builds', userId: 'app' });
  await assertMeans('#builds', 'builds');
  for (const [method, expected] of [
    ['TrashChannel', MISSING],
    ['RestoreChannel', 'builds'],
  ]) {
    await call('boss', method, { channelId: 'builds' });
    for (const bot of ['app', 'other']) await assertMeans('#builds', expected, bot);
  }
});

test('a binding leaves an earlier id of another spelling alone', async () => {
  for (const id of ['qa', 'QA']) await open('ann', id);
  const named = await closed('boss', 'Qa');
  await open('ann', 'qA');
  await assertMeans('#Qa', named);
  for (const id of ['qa', 'QA']) await assertMeans(`#${id}`, id);
  await assertMeans('#qA', named);
});

test("an admin's id beats an earlier name", async () => {
  await closed('boss', 'bare');
  await assertMeans('#bare', await open('boss', 'bare'));
});

test('an id without a namesake can be created again, and its ts goes on', async () => {
  const channelId = await open('ann', 'again', 'again');
  await call('boss', 'AddChannelMembers', { channelId, userIds: ['other'] });
  const oldest = await post('#again', 'a');
  await call('boss', 'DeleteChannel', { channelId });
  await open('ann', channelId);
  assert.equal((await post('#again', 'b')).slice(-6) - oldest.slice(-6), 1);
  assert.equal(await pagesOf('history', { channel: '#again', oldest }), 'b');
});

test('adding a bot approves only the present name, and only for that bot', async () => {
  const channelId = await closed('ann', 'mine', ['boss', 'app', 'other']);
  await assertMeans('#mine', MISSING);
  await call('boss', 'AddChannelMembers', { channelId, userIds: ['app'] });
  await assertMeans('#mine', MISSING, 'other');
  await assertMeans('#mine', channelId);
  await call('ann', 'UpdateChannel', { channelId, name: 'payroll' });
  await assertMeans('#payroll', MISSING);
  await assertMeans('#mine', channelId);
  await open('ann', 'mine');
  await call('ann', 'RemoveChannelMember', { channelId, userId: 'app' });
  await assertMeans('#mine', MISSING);
  await call('ann', 'DeleteChannel', { channelId });
  await assertMeans('#mine', MISSING);
  await call('boss', 'AddChannelMembers', { channelId: 'mine', userIds: ['app'] });
  await assertMeans('#mine', 'mine');
});

test('only an admin moves a name that is in use', async () => {
  const first = await closed('boss', 'alerts');
  await assertMeans('#alerts', first);
  const second = await closed('boss', 'alerts');
  await assertMeans('#alerts', first);
  await call('boss', 'UpdateChannel', { channelId: first, name: 'old-alerts' });
  await assertMeans('#alerts', second);
  const third = await closed('boss', 'alerts');
  await call('boss', 'RemoveChannelMember', { channelId: second, userId: 'app' });
  await assertMeans('#alerts', third);
  const binding = { name: 'alerts', channelId: first };
  for (const [who, more] of [
    ['app', {}],
    ['app', { channelId: '' }],
    ['ann', {}],
    ['ann', { botId: 'app' }],
  ]) {
    await assert.rejects(call(who, 'BindChannelName', { ...binding, ...more }), /PERMISSION_DENIED/);
  }
  await run(users.boss, 'app', 'bind', 'app', '#alerts', first);
  await assertMeans('#alerts', first);
  await run(users.boss, 'app', 'bind', 'app', 'alerts');
  await assertMeans('#alerts', MISSING);
});

test('a name and a ts stay with a channel that is made private', async () => {
  await open('boss', 'moving', 'news');
  const ts = await post('#news', 'before');
  await assertMeans('#news', 'moving', 'other');
  const { channelId } = (await call('boss', 'MakeChannelPrivate', { channelId: 'moving', memberIds: ['app'] })).channel;
  await open('ann', 'news');
  await assertMeans('#news', channelId);
  await assertMeans('#news', MISSING, 'other');
  assert.equal((await slack('conversations.replies', { channel: '#moving', ts })).messages[0].ts, ts);
});

test('a bot finds, renames and unarchives its own channels', async () => {
  for (const is_private of [false, true]) {
    const [made, name] = [`inc-${is_private}`, `inc-${is_private}-outage`];
    const channel = (await slack('conversations.create', { name: made, is_private })).channel.id;
    assert.equal((await slack('conversations.rename', { channel: `#${made}`, name })).channel.name, name);
    await open('ann', name);
    assert.deepEqual(
      [await listed(name), (await slack('conversations.info', { channel: `#${name}` })).channel.id],
      [[channel], channel],
    );
    for (const [wrong, error] of [
      ['a', 'name_taken'],
      ['A b', 'invalid_name_specials'],
      [name, undefined],
    ]) {
      assert.equal((await slack('conversations.rename', { channel, name: wrong })).error, error);
    }
    await slack('conversations.archive', { channel });
    for (const error of [undefined, 'not_archived'])
      assert.equal((await slack('conversations.unarchive', { channel })).error, error);
  }
  assert.equal((await slack('conversations.rename', { channel: 'a', name: 'taken-over' })).error, 'not_authorized');
});

test('the first messages of conversations differ in their digits', async () => {
  const [one, two] = [await post('@ann', 'hi'), await post('@boss', 'hi')];
  assert.notEqual(one.split('.')[1], two.split('.')[1]);
  assert.equal(
    (await slack('chat.postMessage', { channel: '@ann', text: 'x', thread_ts: one })).message.thread_ts,
    one,
  );
});

/** Resolves to the texts of each page, joined. @param {string} method @param {object} args */
async function pagesOf(method, args) {
  const pages = [];
  for (let cursor; cursor !== '';) {
    const page = await slack(`conversations.${method}`, { ...args, cursor });
    pages.push(page.messages.map(({ text }) => text).join(''));
    cursor = page.response_metadata.next_cursor;
  }
  return pages.join(' ');
}

// slackhq/slack-api-docs 4, and getsentry/sentry 114442 for the single reply.
test('pages begin at oldest unless there is a latest', async () => {
  const channel = await open('ann', 'ranges');
  const ts = {};
  for (const text of 'abcde') {
    ts[text] = await post(channel, text);
    ts[text.toUpperCase()] = await post(channel, text.toUpperCase(), { thread_ts: ts.a });
  }
  for (const [method, args, expected] of [
    ['history', { oldest: ts.b, inclusive: true, limit: 1 }, 'b c d e'],
    ['history', { oldest: ts.b }, 'dc e'],
    ['history', { oldest: '1' }, 'ba dc e'],
    ['history', { oldest: '0' }, 'ed cb a'],
    ['history', { oldest: ts.e }, ''],
    ['history', { oldest: '9999999999' }, ''],
    ['history', { latest: ts.c, inclusive: true }, 'cb a'],
    ['history', { oldest: ts.a, latest: ts.e }, 'dc b'],
    ['history', { oldest: ts.c, latest: ts.c, inclusive: true }, 'c'],
    ['history', { oldest: ts.d, latest: ts.b }, ''],
    ['replies', {}, 'aA BC DE'],
    ['replies', { oldest: ts.B }, 'aCD E'],
    ['replies', { latest: ts.B, inclusive: true }, 'aA B'],
    ['replies', { oldest: ts.C, latest: ts.C, inclusive: true, limit: 1 }, 'aC'],
  ]) {
    assert.equal(
      await pagesOf(method, { channel, ts: ts.a, limit: 2, ...args }),
      expected,
      `${method} ${JSON.stringify(args)}`,
    );
  }
  await call('boss', 'UpdateChannel', { channelId: channel, retention: { maxMessages: 5 } });
  assert.equal(await pagesOf('history', { channel, oldest: ts.a, limit: 1 }), 'd e');
});

test('history has neither interactions nor private answers', async () => {
  await call('boss', 'SetCommands', { botId: 'app', commands: [{ name: 'ship' }] });
  await team.join('cy', ['maker']);
  const { channelId, sequence } = await call('cy', 'RunCommand', { channelId: 'a', name: 'ship', text: 'prod' });
  await call('cy', 'SendMessage', {
    channelId,
    payload: base64('hello'),
    targetSequence: sequence,
    inThread: true,
    alsoInChannel: true,
  });
  for (const channel of ['a', channelId])
    assert.ok((await slack('chat.postEphemeral', { channel, user: 'cy', text: 'psst' })).ok);
  assert.equal(await pagesOf('history', { channel: channelId, limit: 1 }), 'hello');
  assert.equal(await pagesOf('replies', { channel: channelId, ts: '0.000001' }), 'hello');
});

test('a name and a ts outlast a restore', async (t) => {
  await closed('boss', 'saved');
  const ts = await post('#saved', 'kept');
  await closed('boss', 'saved');
  const file = join(team.cluster.dir, 'backup');
  await run(team.operator, 'backup', 'save', file);
  await ctl(['backup', 'verify', file]);
  const restored = await Team.create({ size: 1, extra: 'slack: {enabled: true}' });
  t.after(() => restored.destroy());
  const [node] = restored.cluster.nodes;
  assert.equal((await runDaemon(['-config', node.configPath, '-restore', file, '-keep-credentials'])).code, 0);
  await restored.cluster.ready(restored.cluster.startNode(0));
  assert.equal((await callSlack(node, tokens.app, 'conversations.history', { channel: '#saved' })).messages[0].ts, ts);
});
