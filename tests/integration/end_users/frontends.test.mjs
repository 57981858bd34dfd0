// What an end user can reach through IRC, MCP, Slack's API, SCIM and the HTTP routes, and what a bot's buttons and
// Web Push do for them.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { Conversations } from '../lib/conversations.mjs';
import { APPLICATION_ROLES, addEndUser, callAsBackend, createRoom, endUserToken } from '../lib/end_users.mjs';
import { download, post, upload } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { callTool, request as requestMcp } from '../lib/mcp.mjs';
import { PushService } from '../lib/push_service.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';

// Every name and text outside the end user's room has this word.
const SECRET = /hidden/i;
const PICTURE = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';

const pushService = await PushService.start();
after(() => pushService.close());

let customer;
let room;
let otherRoom;

const { team, users, call, say } = sharedTeam(
  {
    size: 1,
    irc: true,
    auth: APPLICATION_ROLES,
    extra: `mcp: {enabled: true}
slack: {enabled: true}
scim: {enabled: true}
search: {enabled: true}
files: {quota: 1MiB}
push: ${JSON.stringify(pushService.settings())}`,
  },
  async () => {
    await Promise.all([team.addBot('ann', ['agent']), team.addBot('bob', ['agent'])]);
    await call('bob', 'SetProfile', { displayName: 'Hidden Bob' });
    await call('ann', 'SetStatus', { text: 'hidden status' });
    customer = await addEndUser(team, 'c:1', { displayName: 'Cy', metadata: { note: 'hidden note' } });
    const other = await addEndUser(team, 'c:2', { displayName: 'Hidden Customer' });
    room = await createRoom(team, [customer.userId, 'ann']);
    otherRoom = await createRoom(team, [other.userId, 'bob'], { name: 'hidden room' });
    await say('ann', room, 'a word for you');
    for (const channelId of ['a', otherRoom]) await say('bob', channelId, 'a hidden word');
  },
);

const tokenOf = ({ authorization }) => authorization.replace('Bearer ', '');

test('IRC shows an end user only their room', async (t) => {
  const irc = await IrcClient.open(team.node.irc, customer.userId, { caps: ALL_CAPS, sasl: customer.token });
  t.after(() => irc.close());
  for (const line of ['LIST', 'WHO *', 'WHOIS bob', 'WHOIS ann', 'PRIVMSG bob :hello']) await irc.ask(line);
  for (const id of [room, otherRoom, 'a']) {
    for (const line of [`JOIN #${id}`, `WHO #${id}`, `CHATHISTORY LATEST #${id} * 50`]) await irc.ask(line);
  }
  assert.match(JSON.stringify(irc.lines), /a word for you/);
  assert.doesNotMatch(JSON.stringify(irc.lines), SECRET);
  assert.deepEqual((await call('bob', 'ListChannels', { kinds: ['DIRECT'] })).channels, []);
});

test('no tool of MCP shows an end user anything outside their room', async () => {
  const { tools } = (await requestMcp(team.node, customer.header, 'tools/list')).json.result;
  assert.ok(!tools.some(({ name }) => name === 'find_people'));
  const results = [];
  for (const { name, inputSchema } of tools) {
    for (const channelId of [room, otherRoom, 'a']) {
      const given = Object.entries({ channelId, query: 'word', text: 'x', timeoutMs: 0, afterSequence: 0 });
      const args = Object.fromEntries(given.filter(([key]) => key in inputSchema.properties));
      results.push((await requestMcp(team.node, customer.header, 'tools/call', { name, arguments: args })).text);
    }
  }
  assert.match(results.join(), /a word for you/);
  assert.doesNotMatch(results.join(), SECRET);
  assert.equal(
    await outcomeOf(callTool(team.node, customer.header, 'send_message', { channelId: 'a', text: 'x' })),
    'NOT_FOUND CHANNEL_NOT_FOUND',
  );
});

test("Slack's API and SCIM list no end user, and nobody to an end user", async () => {
  const { members } = await callSlack(team.node, tokenOf(users.ann), 'users.list');
  assert.deepEqual(members.map(({ name }) => name).sort(), ['ann', 'bob', 'root']);
  const asCustomer = (method, args) =>
    exchange(team.node, `/slack/api/${method}`, {
      method: 'POST',
      headers: { ...customer.header, 'content-type': 'application/json' },
      body: JSON.stringify(args),
    });
  for (const [method, args] of [
    ['users.list', {}],
    ['users.info', { user: slackId('U', 'bob') }],
    ['conversations.open', { users: slackId('U', 'ann') }],
    ['conversations.history', { channel: slackId('C', 'a') }],
  ]) {
    assert.equal((await asCustomer(method, args)).json.ok, false, method);
  }
  const listed = await exchange(team.node, '/scim/v2/Users', { headers: team.root });
  assert.equal(listed.json.totalResults, 1);
  assert.equal((await exchange(team.node, '/scim/v2/Users', { headers: customer.header })).status, 403);
});

test('an end user gets only the files and pictures of their room', async () => {
  const headers = customer.header;
  const own = await upload(team.node, room, 'photo', { headers });
  await say(headers, room, '', { fileIds: [own.fileId] });
  assert.equal((await download(team.node, own.fileId, users.ann)).status, 200);
  const foreign = await upload(team.node, otherRoom, 'hidden', { headers: users.bob });
  await say('bob', otherRoom, '', { fileIds: [foreign.fileId] });
  assert.equal((await download(team.node, foreign.fileId, headers)).status, 404);
  assert.equal((await post(team.node, otherRoom, 'x', { headers })).status, 404);

  const statusOfPicture = async (who) => {
    const { user } = await call(who, 'SetAvatar', { image: PICTURE });
    return (await exchange(team.node, user.avatarUrl, { headers })).status;
  };
  assert.deepEqual([await statusOfPicture('ann'), await statusOfPicture('bob')], [200, 404]);
});

test("an end user presses a bot's button, which starts no conversation with the bot", async () => {
  const buttons = [{ actionId: 'rate', label: 'Good', value: '5' }];
  const { sequence } = await say('ann', room, 'How was it?', { buttons });
  const { channelId } = await call(customer.header, 'PressButton', { channelId: room, sequence, actionId: 'rate' });
  const [press] = (await call('ann', 'ReadHistory', { channelId })).messages;
  assert.deepEqual([press.authorId, press.interaction.value], [customer.userId, '5']);

  const refused = 'FAILED_PRECONDITION IS_END_USER';
  assert.equal(await outcomeOf(say(customer.header, channelId, 'just us')), refused);
  assert.equal(await outcomeOf(call(customer.header, 'SendMessages', { messages: [{ channelId }] })), refused);
  await say('ann', channelId, 'Thank you', { aboutChannelId: room });
});

test('a policy does not tell an end user who may post', async () => {
  const channelId = await createRoom(team, [customer.userId]);
  await callAsBackend(team, 'SetChannelPolicy', { channelId, policy: { posting: 'RESTRICTED', posterIds: ['bob'] } });
  const { channels } = await call(customer.header, 'ListChannels', {});
  const { policy } = channels.find((channel) => channel.channelId === channelId);
  assert.deepEqual([policy.posting, policy.posterIds], ['RESTRICTED', []]);
});

test('every answer is pushed to an end user, until they are banned', async () => {
  const { userId, header } = await addEndUser(team, 'c:3');
  const channelId = await createRoom(team, [userId, 'ann']);
  const device = pushService.subscribe();
  await call(header, 'RegisterPush', device.subscription);
  await say('ann', channelId, 'your parcel is here');
  const [{ json }] = await device.received(1);
  assert.deepEqual([json.channelId, json.body], [channelId, 'ann: your parcel is here']);

  for (const isDisabled of [true, false]) await callAsBackend(team, 'SetDisabled', { userId, isDisabled });
  assert.equal(await outcomeOf(call(header, 'TestPush', {})), 'NOT_FOUND PUSH_NOT_REGISTERED');
});

test('a token with end_user is refused without accounts', async (t) => {
  const plain = await Conversations.create({ size: 1 });
  t.after(() => plain.destroy());
  plain.cluster.startAll();
  const node = await plain.cluster.leader();
  const header = bearer(endUserToken(plain, 'c:1', { roles: ['almighty'] }));
  await assert.rejects(plain.connect(node, header, 'ListChannels'), /TOKEN_INVALID.*auth\.accounts is off/);
});
