// The IRC port with logins: credentials, direct messages and private channels.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const clients = [];

const tokenOf = (headers) => headers.authorization.replace('Bearer ', '');
const commandsOf = (lines) => lines.map(({ command }) => command);
const brief = ({ nick, command, params }) => [nick, command, ...params].join(' ');
const say = (user, channelId, text, more) =>
  team.call(users[user], 'SendMessage', { channelId, payload: base64(text), ...more });
const direct = async (user, ...userIds) => (await team.call(users[user], 'OpenDirect', { userIds })).channel.channelId;

function connect(node = 0) {
  clients.push(new IrcClient(team.cluster.nodes[node].irc));
  return clients.at(-1);
}

async function open(user, { node = 0, caps = [] } = {}) {
  const client = connect(node);
  await client.register(user, { caps, sasl: tokenOf(users[user]) });
  return client;
}

const { team, users } = sharedTeam(
  {
    irc: true,
    extra: 'limits: {per_client: {connections: 8}}',
    auth:
      '    talker: {channels: {"*": [read, send]}, conversations: [create]}\n    backend: {conversations: [access]}\n' +
      '    picky: {channels: {a: [read], open: [read, send]}}',
  },
  async () => {
    for (const user of ['ann', 'ben', 'cat', 'dan', 'eve']) await team.join(user, ['talker']);
  },
);
afterEach(() => clients.splice(0).forEach((client) => client.close()));

test('the nick is the subject of a password or of any token, by SASL or PASS', async () => {
  const longToken = team.issuer.token('Service 1', [
    'member',
    ...Array.from({ length: 60 }, (_, i) => `unknown-role-${i}`),
  ]);
  const attempts = [
    ['ann', { sasl: PASSWORD }, 'ann'],
    ['x', { sasl: longToken }, '%53ervice%201'],
    ['x', { pass: `ben:${PASSWORD}` }, 'ben'],
    ['x', { pass: tokenOf(users.cat) }, 'cat'],
  ];
  for (const [nick, options, expected] of attempts) {
    const client = connect();
    await client.register(nick, options);
    assert.equal(client.nick, expected);
    assert.deepEqual(commandsOf(await client.ask('NICK other', 'AUTHENTICATE PLAIN')), ['432', '907']);
  }
});

test('PASS takes a password with spaces also without the colon', async () => {
  const { code } = await team.call(team.root, 'CreateInvite', { roles: ['talker'] });
  await team.call({}, 'Register', { code, userId: 'ivy', password: 'correct horse battery' });
  const client = connect();
  client.send('PASS ivy:correct horse battery', 'NICK x', 'USER u 0 * :u');
  assert.equal((await client.next('001')).params[0], 'ivy');
});

test('a missing or wrong PASS closes the connection, and SASL may be tried again', async () => {
  for (const lines of [[], ['PASS ann:wrong-password']]) {
    const client = connect();
    client.send(...lines, 'NICK ann', 'USER u 0 * :u', 'JOIN #a');
    await client.closed();
    assert.deepEqual(commandsOf(client.lines), ['464', 'ERROR']);
  }
  const client = connect();
  await client.requestCaps(['sasl']);
  assert.deepEqual(
    commandsOf(
      await client.ask(
        'AUTHENTICATE SCRAM-SHA-1',
        'AUTHENTICATE PLAIN',
        'AUTHENTICATE *',
        'AUTHENTICATE PLAIN',
        `AUTHENTICATE ${'A'.repeat(401)}`,
        'AUTHENTICATE PLAIN',
        'AUTHENTICATE !!',
      ),
    ),
    ['908', '904', 'AUTHENTICATE', '906', 'AUTHENTICATE', '905', 'AUTHENTICATE', '904'],
  );
  assert.equal((await client.authenticate('ann', 'wrong-password')).command, '904');
  assert.equal((await client.authenticate('ann', PASSWORD, 'ben')).command, '904');
  assert.equal((await client.authenticate('ann', PASSWORD, 'ann')).command, '903');
});

test('the connection ends with its credential, also outside all channels', async () => {
  const session = await team.login('ann');
  const client = connect(1);
  await client.register('ann', { sasl: tokenOf(session) });
  await team.call(session, 'Logout');
  await client.closed();
  assert.equal(client.lines.at(-1).command, 'ERROR');
});

test('a user has only so many connections', async () => {
  const pass = tokenOf(await team.join('many'));
  for (let i = 0; i < 8; i++) await connect(2).register('many', { pass });
  const client = connect(2);
  client.send(`PASS ${pass}`, 'NICK many', 'USER u 0 * :u');
  await client.closed();
  assert.match(client.lines[0].raw, /^ERROR .*limits.per_client.connections/);
});

test('a login counts as a connection of its user before the registration ends', async () => {
  const token = tokenOf(await team.join('early'));
  const logIn = async () => {
    const client = connect(2);
    await client.requestCaps(['sasl']);
    return client.authenticate('early', token);
  };
  for (let i = 0; i < 8; i++) await logIn();
  await assert.rejects(logIn(), /ERROR .*limits.per_client.connections/);
});

test('permissions decide about creating and sending', async () => {
  const client = connect();
  await client.register('x', { sasl: team.issuer.token('lurker', ['reader']) });
  assert.deepEqual(commandsOf(await client.ask('JOIN #missing', 'JOIN #a', 'PRIVMSG #a :hi', 'PRIVMSG ann :hi')), [
    '403',
    'JOIN',
    '353',
    '366',
    '404',
    '531',
  ]);
});

test('a forbidden line fails alone among those that arrive together', async () => {
  await team.call(team.root, 'CreateChannel', { channelId: 'open' });
  const client = connect();
  await client.register('x', { sasl: team.issuer.token('picky', ['picky']) });
  assert.deepEqual(commandsOf(await client.ask('PRIVMSG #open :1', 'PRIVMSG #a :x', 'PRIVMSG #open :2')), ['404']);
  assert.equal((await team.call(team.root, 'ReadHistory', { channelId: 'open' })).messages.length, 2);
});

test('direct messages arrive without JOIN, on every connection of both users', async () => {
  const [ann, annToo] = [await open('ann', { caps: ALL_CAPS }), await open('ann', { node: 1 })];
  const ben = await open('ben', { node: 2, caps: ['message-tags'] });
  const [echo, refusal] = await ann.ask('@label=1 PRIVMSG Ben :hello', 'PRIVMSG nobody :hello');
  assert.deepEqual([brief(echo), echo.tags.label, refusal.command], ['ann PRIVMSG ben hello', '1', '401']);
  assert.equal((await ben.next('PRIVMSG')).tags.msgid, echo.tags.msgid);
  ann.send('@+typing=active TAGMSG ben');
  assert.equal(brief(await ben.next('TAGMSG')), 'ann TAGMSG ben');
  await ben.ask('PRIVMSG ann :hi');
  await say('ben', await direct('ben', 'ann'), 'from the page');
  const all = ['ann PRIVMSG ben hello', 'ben PRIVMSG ann hi', 'ben PRIVMSG ann from the page'];
  for (const [client, expected] of [
    [ann, all],
    [annToo, all],
    [ben, [all[0], all[2]]],
  ]) {
    await client.seen(/from the page/);
    assert.deepEqual(client.of(['PRIVMSG', 'JOIN', 'PART']).map(brief), expected);
  }
});

test('the permission to access all conversations does not deliver those of others', async () => {
  await team.join('audit', ['backend']);
  const [client, witness] = [await open('audit'), await open('eve')];
  await team.join('fay', ['talker']);
  await say('fay', await direct('fay', 'eve'), 'for eve');
  await witness.seen(/for eve/);
  await say('fay', await direct('fay', 'audit'), 'for audit');
  await client.seen(/for audit/);
  assert.deepEqual(client.of(['PRIVMSG', 'INVITE']).map(brief), ['fay PRIVMSG audit for audit']);
});

test('a CTCP request opens no direct channel', async () => {
  const client = await open('ben', { caps: ['draft/chathistory'] });
  assert.deepEqual(commandsOf(await client.ask('PRIVMSG root :\x01VERSION\x01')), ['FAIL']);
  assert.equal((await team.call(users.ben, 'OpenDirect', { userIds: ['root'] })).created, true);
});

test('on one node, a first direct message precedes the next PONG of its recipient', async () => {
  const [ben, cat] = [
    await open('ben', { caps: ['draft/chathistory'] }),
    await open('cat', { caps: ['draft/chathistory'] }),
  ];
  await ben.ask('PRIVMSG cat :at once');
  assert.deepEqual((await cat.sync()).map(brief), ['ben PRIVMSG cat at once']);
});

test('a note to oneself is delivered, beside its labeled echo', async () => {
  const client = await open('eve', { caps: ['echo-message', 'labeled-response', 'draft/chathistory'] });
  assert.deepEqual(
    (await client.ask('@label=1 PRIVMSG eve :note')).map(({ text, tags }) => [text, tags.label]),
    [
      ['note', '1'],
      ['note', undefined],
    ],
  );
});

test('unread direct messages are replayed to a plain client only', async () => {
  const channelId = await direct('cat', 'dan');
  await say('cat', channelId, 'read');
  await say('cat', channelId, 'unread');
  await team.call(users.dan, 'MarkRead', { channelId, sequence: 1 });
  const [modern, plain] = [await open('dan', { caps: ALL_CAPS }), await open('dan')];
  await say('cat', channelId, 'new');
  for (const [client, expected] of [
    [modern, ['new']],
    [plain, ['unread', 'new']],
  ]) {
    await client.seen(/:new$/);
    assert.deepEqual(
      client.of('PRIVMSG').map(({ text }) => text),
      expected,
    );
  }
  await plain.ask('PRIVMSG cat :seen');
  await modern.seen(/MARKREAD cat timestamp=/);
});

test('a direct channel that was set aside for newer ones wakes up again', async () => {
  const others = Array.from({ length: 34 }, (_, i) => `bot${i}`);
  await Promise.all(others.map((userId) => team.call(team.root, 'CreateBot', { userId })));
  const client = await open('cat', { caps: ['draft/chathistory'] });
  await client.ask(...others.map((nick) => `PRIVMSG ${nick} :hello`));
  const channelId = await direct('cat', 'bot0');
  await until(
    'the oldest to be left',
    async () => (await team.call(users.cat, 'GetPresence', { channelId })).count === 0,
  );
  await say('cat', channelId, 'again');
  assert.equal(brief(await client.next('PRIVMSG')), 'cat PRIVMSG bot0 again');
});

test('a direct channel of three is joined by the server', async () => {
  const client = await open('eve');
  const channelId = await direct('ann', 'ben', 'eve');
  await say('ann', channelId, 'all of us');
  await client.seen(/all of us/);
  assert.match(client.of('NOTICE').at(-1).text, /conversation of "ann, ben, eve"/);
  assert.deepEqual(
    client
      .of(['JOIN', 'PRIVMSG'])
      .map(brief)
      .filter((line) => line.includes('#')),
    [`eve JOIN #${channelId}`, `ann PRIVMSG #${channelId} all of us`],
  );
  await client.ask(`PART #${channelId}`);
  await say('ben', channelId, 'come back');
  assert.deepEqual(commandsOf(await client.readThrough('PRIVMSG')), ['JOIN', '353', '366', 'PRIVMSG']);
});

test('a private channel is absent until one is added, and from the removal on', async () => {
  const { channelId } = (await team.call(users.ann, 'CreatePrivateChannel', { name: 'Plans' })).channel;
  const [ann, ben] = [await open('ann', { caps: ALL_CAPS }), await open('ben', { node: 1, caps: ALL_CAPS })];
  const never = channelId.replace(/.$/, (last) => (last === 'a' ? 'b' : 'a'));
  const probe = async (id) =>
    (await ben.ask(`JOIN #${id}`, `PRIVMSG #${id} :x`, `@+typing=active TAGMSG #${id}`)).map(({ raw }) =>
      raw.replaceAll(id, 'ID'),
    );
  assert.deepEqual(await probe(channelId), await probe(never));
  await ann.join(`#${channelId}`);
  await team.call(users.ann, 'AddChannelMembers', { channelId, userIds: ['ben'] });
  assert.deepEqual((await ben.next('INVITE')).params, ['ben', '&plans']);
  assert.match((await ben.next('NOTICE')).text, /"Plans"/);
  assert.equal((await ann.next('NOTICE')).text, '[added ben]');
  await ben.join(`#${channelId}`);
  await say('ann', channelId, 'inside');
  await team.call(users.ann, 'RemoveChannelMember', { channelId, userId: 'ben' });
  await say('ann', channelId, 'secret');
  for (const client of [ann, ben])
    assert.deepEqual((await client.next('KICK')).params.slice(0, 2), [`#${channelId}`, 'ben']);
  await ann.seen(/secret/);
  await ben.sync();
  assert.deepEqual(
    ben.of(['PRIVMSG', 'KICK']).map(({ nick, command }) => `${nick} ${command}`),
    ['ann PRIVMSG', 'ann KICK'],
  );
});

test('a removed member who may access all conversations is out of the channel, and can join again', async () => {
  const keeper = await team.join('keeper', ['backend']);
  const { channelId } = (await team.call(users.ann, 'CreatePrivateChannel', { memberIds: ['keeper'] })).channel;
  const client = connect();
  await client.register('keeper', { caps: ALL_CAPS, sasl: tokenOf(keeper) });
  await client.join(`#${channelId}`);
  await team.call(users.ann, 'RemoveChannelMember', { channelId, userId: 'keeper' });
  await client.next('KICK');
  await say('ann', channelId, 'after the removal');
  assert.equal((await client.ask(`JOIN #${channelId}`))[0]?.command, 'JOIN');
  assert.deepEqual(client.of('PRIVMSG'), []);
});
