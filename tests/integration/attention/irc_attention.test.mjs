// IRC for a person in a team: marks, channels at connect, the names of private channels, and what plain clients show.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { textOf } from '../lib/conversations.mjs';
import { upload } from '../lib/files.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const clients = [];

const create = (channelId) => call('bo', 'CreateChannel', { channelId });
const createPrivate = async (user, name, memberIds, more) =>
  (await call(user, 'CreatePrivateChannel', { name, memberIds, ...more })).channel.channelId;
const history = async (channelId) => (await call('bo', 'ReadHistory', { channelId })).messages;
const rowOf = async (user, id) => (await call(user, 'ListUnread', {})).rows.find(({ channelId }) => channelId === id);
const textsOf = (client, commands = 'PRIVMSG') => client.of(commands).map(({ text }) => text);
const brief = ({ nick, command, params }) => [nick, command, ...params].join(' ');

const addBot = (userId) => team.addBot(userId, ['talker']);

// Resolves after all that the server sends at connect.
async function open(user, { node = 0, caps = [], join } = {}) {
  const client = new IrcClient(team.cluster.nodes[node].irc);
  clients.push(client);
  await client.register('x', { caps, pass: users[user].authorization.replace('Bearer ', '') });
  await client.sync();
  if (join) await client.ask(`JOIN ${join}`);
  return client;
}

async function quit(client) {
  client.send('QUIT');
  await client.closed();
}

const { team, users, call, say } = sharedTeam(
  {
    irc: true,
    extra: 'files: {quota: 16MiB}\nlimits: {max_subscriptions_per_connection: 3}',
    auth: '    talker: {channels: {"*": [read, send, create, manage]}, conversations: [create]}\n',
  },
  async () => {
    for (const user of ['ann', 'joy']) await team.join(user, ['talker']);
    for (const user of ['bo', 'eve', 'kim']) await addBot(user);
  },
);
afterEach(() => clients.splice(0).forEach((client) => client.close()));

test('what a plain client was sent stays unread, and is not repeated on another node', async () => {
  await create('kept');
  const {
    channel: { channelId: direct },
  } = await call('bo', 'OpenDirect', { userIds: ['ann'] });
  const first = await open('ann', { join: '#kept' });
  for (const id of ['kept', direct]) await say('bo', id, 'one');
  await first.until('both', () => textsOf(first).length === 2);
  await quit(first);
  for (const id of ['kept', direct]) {
    assert.equal(Number((await rowOf('ann', id)).unread), 1);
    await say('bo', id, 'two');
  }
  const second = await open('ann', { node: 1, join: '#kept' });
  await second.until('both', () => second.of(/:two$/).length === 2);
  assert.deepEqual(textsOf(second), ['two', 'two']);
  await second.ask('NOTICE bo :automatic', 'PRIVMSG #kept :read it');
  await until('the read mark', async () => Number((await rowOf('ann', 'kept')).readSequence) === 3);
  assert.equal(Number((await rowOf('ann', direct)).unread), 2);
});

test('the sent marks are stored without a QUIT, and do not apply to a new channel with the same id', async () => {
  await create('again');
  const first = await open('kim', { join: '#again' });
  await say('bo', 'again', 'old');
  await until('the preference', async () => (await call('kim', 'ListPreferences', {})).preferences.length === 1);
  await quit(first);
  await call('bo', 'DeleteChannel', { channelId: 'again' });
  await create('again');
  for (const text of ['new', 'newer']) await say('bo', 'again', text);
  assert.deepEqual(textsOf(await open('kim', { join: '#again' })), ['new', 'newer']);
});

test('writing in a channel does not mark as read what the client has not received', async () => {
  await create('behind');
  const slow = await open('kim', { join: '#behind' });
  slow.socket.pause();
  for (let i = 0; i < 16; i += 1) await say('bo', 'behind', 'x'.repeat(60000));
  await say('bo', 'behind', 'the last');
  slow.send('PRIVMSG #behind :hello', 'QUIT');
  await until('the QUIT', async () => (await call('bo', 'GetPresence', { channelId: 'behind' })).userIds.length === 0);
  await (await open('kim', { join: '#behind' })).seen(/:the last$/);
});

test('a replay is inside a batch, and what is live is not', async () => {
  await create('commands');
  const {
    channel: { channelId: direct },
  } = await call('bo', 'OpenDirect', { userIds: ['eve'] });
  for (const id of ['commands', direct]) await say('bo', id, '!old');
  const client = await open('eve', { caps: ['batch'], join: '#commands' });
  for (const id of ['commands', direct]) await say('bo', id, '!new');
  await client.until('all', () => textsOf(client).length === 4);
  const batchOf = ({ tags }) =>
    client
      .of('BATCH')
      .find(({ params }) => params[0] === `+${tags.batch}`)
      ?.params.slice(1)
      .join(' ');
  assert.deepEqual(
    client
      .of('PRIVMSG')
      .map((line) => `${line.text} ${batchOf(line)}`)
      .sort(),
    ['!new undefined', '!new undefined', '!old chathistory #commands', '!old chathistory bo'],
  );
  assert.equal(client.of('BATCH').length, 4);
});

test('at connect a person joins their channels and is invited to unread private ones, and a bot is not', async () => {
  for (const channelId of ['mine', 'theirs', 'shelved']) await create(channelId);
  for (const user of ['joy', 'kim'])
    for (const channelId of ['mine', 'shelved']) await call(user, 'JoinChannel', { channelId });
  await call('bo', 'ArchiveChannel', { channelId: 'shelved', isArchived: true });
  const [unread, read] = [
    await createPrivate('bo', 'Big Plans', ['joy', 'kim']),
    await createPrivate('bo', 'done', ['joy']),
  ];
  const added = await createPrivate('bo', 'welcome', []);
  await createPrivate('bo', 'empty', ['joy']);
  await call('bo', 'AddChannelMembers', { channelId: added, userIds: ['joy'] });
  for (const id of ['mine', unread, read]) await say('bo', id, 'news');
  await call('joy', 'MarkRead', { channelId: read, sequence: 1 });
  const client = await open('joy');
  assert.deepEqual(client.of(['JOIN', 'INVITE', 'PRIVMSG']).map(brief).sort(), [
    'bo PRIVMSG #mine news',
    'joy JOIN #mine',
    'raftogram INVITE joy &big-plans',
    'raftogram INVITE joy &empty',
    'raftogram INVITE joy &welcome',
  ]);
  assert.match((await client.ask('PART #mine')).at(-1).text, /next connection joins #mine again/);
  for (const name of ['#shelved', '#big-plans', '&none', `#pv${'0'.repeat(32)}`]) {
    const [refusal, notice] = await client.ask(`JOIN ${name}`); // irssi hides the text of a 403
    assert.deepEqual([refusal.command, notice?.command, notice?.text], ['403', 'NOTICE', `${name}: ${refusal.text}`]);
  }
  assert.match((await client.ask('LIST #shelved'))[1].text, /^\(archived\)/);
  assert.deepEqual((await open('kim')).of(['JOIN', 'INVITE']), []);
});

test('a connected person is invited when added, and once when a private channel that they are not in has news', async () => {
  await team.join('una', ['talker']);
  const [quiet, later] = [await createPrivate('bo', 'quiet', ['una', 'eve']), await createPrivate('bo', 'later', [])];
  await call('una', 'MarkRead', { channelId: quiet, sequence: (await say('bo', quiet, 'read')).sequence });
  const [client, bot] = [await open('una'), await open('eve')];
  const invited = (who) => who.of('INVITE').map(({ text }) => text);
  await say('bo', quiet, 'one');
  await client.seen(/INVITE una &quiet$/);
  await say('bo', quiet, 'two');
  await call('bo', 'AddChannelMembers', { channelId: later, userIds: ['una', 'eve'] });
  for (const who of [client, bot]) await who.seen(/INVITE \w+ &later$/);
  assert.deepEqual([invited(client), invited(bot)], [['&quiet', '&later'], ['&later']]);
  await client.ask('JOIN &quiet', 'PART &quiet');
  await say('bo', quiet, 'three');
  await client.until('another invitation', () => invited(client)[2] === '&quiet');
});

test('the limit of joined channels does not keep back the invitations at connect', async () => {
  await team.join('max', ['talker']);
  for (const channelId of ['a1', 'a2', 'a3', 'a4', 'a5']) {
    await create(channelId);
    await call('max', 'JoinChannel', { channelId });
  }
  await say('bo', await createPrivate('bo', 'late', ['max']), 'news');
  const client = await open('max');
  assert.deepEqual(
    client.of(['405', 'INVITE']).map(({ params }) => params[1]),
    ['#a4', '&late'],
  );
});

test('a private channel is also &NAME, and nobody can take that name over', async () => {
  const [client, byId] = [await open('kim'), await open('eve')];
  const real = await createPrivate('bo', 'Pay Roll', ['kim', 'eve']);
  assert.equal((await client.next('INVITE')).params[1], '&pay-roll');
  assert.equal((await client.ask('LIST &pay*'))[1].params[1], '&pay-roll');
  const joined = await client.ask('JOIN &Pay-Roll');
  assert.equal(brief(joined[0]), 'kim JOIN &pay-roll');
  assert.ok(joined.some(({ text }) => text === `This is the private channel #${real}, owned by bo`));
  await byId.ask(`JOIN #${real}`);
  assert.equal(brief(await client.next('JOIN')), 'eve JOIN &pay-roll');
  await say('bo', real, 'for both');
  assert.deepEqual(
    [(await client.next('PRIVMSG')).params[0], (await byId.next('PRIVMSG')).params[0]],
    ['&pay-roll', `#${real}`],
  );

  const imitation = await createPrivate('eve', 'pay_roll', ['kim']);
  assert.equal((await client.next('INVITE')).params[1], `#${imitation}`);
  await client.ask('PRIVMSG &pay-roll :still here');
  assert.equal(textOf((await history(real)).at(-1)), 'still here');
  const commandsOf = async (who, ...lines) => (await who.ask(...lines)).map(({ command }) => command);
  assert.deepEqual(
    await commandsOf(await open('kim'), 'JOIN &pay-roll', 'PRIVMSG &pay-roll :x', 'JOIN &none', 'JOIN &'),
    ['403', 'NOTICE', '403', '403', 'NOTICE', '403', 'NOTICE'],
  );

  await call('bo', 'RemoveChannelMember', { channelId: real, userId: 'kim' });
  assert.equal((await client.next('KICK')).params[0], '&pay-roll');
  assert.deepEqual(await commandsOf(client, 'PRIVMSG &pay-roll :secret'), ['403']);
  assert.deepEqual((await call('eve', 'ReadHistory', { channelId: imitation })).messages, []);
});

test('a plain client is told what a reply, an edit, a reaction and a deletion are about', async () => {
  const id = await createPrivate('bo', 'targets', [], { history: 'SINCE_JOIN' });
  await say('bo', id, 'before her time');
  await call('bo', 'AddChannelMembers', { channelId: id, userIds: ['ann', 'eve'] });
  const client = await open('ann', { join: '&targets' });
  const shown = async (user, text, more) => {
    const { sequence } = await say(user, id, text, more);
    return [(await client.next(['PRIVMSG', 'NOTICE'])).text, sequence];
  };
  const [, targetSequence] = await shown('bo', `lunch?"] \x02${'long '.repeat(20)}`);
  const quote = `bo's "lunch?')  ${'long '.repeat(6)}..."`;
  assert.equal((await shown('eve', 'at noon', { targetSequence }))[0], `[reply to ${quote}] at noon`);
  assert.equal((await shown('bo', 'dinner?', { kind: 'EDIT', targetSequence }))[0], `[edited ${quote}] dinner?`);
  const [reacted, reaction] = await shown('eve', '👍', { kind: 'REACTION', targetSequence });
  assert.equal(reacted, `[reacted with 👍 to ${quote}]`);
  assert.equal(
    (await shown('eve', '', { kind: 'DELETE', targetSequence: reaction }))[0],
    `[deleted a reaction to ${quote}]`,
  );
  assert.match(
    (await shown('bo', '', { kind: 'DELETE', targetSequence }))[0],
    /^\[deleted bo's message of [\d-]+ [\d:]+ UTC\]$/,
  );
  assert.equal((await shown('bo', 'as I said', { targetSequence: 1 }))[0], '[reply to message 1] as I said');
  for (const text of [
    '[reply to bo\'s "I quit"] oh',
    '[deleted bo\'s "x"]',
    '[reacted with x to bo\'s "y"]',
    '[edited bo\'s "x"] y',
  ]) {
    assert.equal((await shown('eve', text))[0], `[sent by eve] ${text}`);
  }
});

test('a bot gets a command as it was written, also in a reply', async () => {
  await create('orders');
  const bot = await open('kim', { join: '#orders' });
  const { sequence: targetSequence } = await say('bo', 'orders', 'ready');
  await say('bo', 'orders', '!deploy', { targetSequence });
  assert.equal((await bot.seen(/!deploy$/)).text, '!deploy');
});

test('a mention of the person begins with their nick, and a file is a whole URL', async () => {
  await create('ping');
  const [plain, modern, bot] = [
    await open('ann', { join: '#ping' }),
    await open('ann', { caps: ALL_CAPS, join: '#ping' }),
    await open('kim', { join: '#ping' }),
  ];
  const texts = ['@Ann, look', 'ask @ann and @kim', '`@ann` and @anna', '/me pokes @ann'];
  for (const text of texts) await say('bo', 'ping', text);
  await (await open('eve')).ask('PRIVMSG #ping :ann: hello');
  const node = team.cluster.nodes[0];
  const { fileId } = await upload(node, 'ping', Buffer.from('12345'), { name: 'a.txt', headers: users.bo });
  await say('bo', 'ping', '', { fileIds: [fileId] });
  const rest = ['ann: hello', `[file] a.txt (5 bytes) http://${node.http}/#file=${fileId}`];
  const unchanged = [...texts.slice(0, 3), '\x01ACTION pokes @ann\x01'];
  const highlighted = ['ann: look', 'ann: ask @ann and @kim', texts[2], '\x01ACTION ann: pokes @ann\x01'];
  for (const [client, expected] of [
    [plain, highlighted],
    [modern, unchanged],
    [bot, unchanged],
  ]) {
    await client.seen(/#file=/);
    assert.deepEqual(
      client.of(/PRIVMSG #ping/).map(({ text }) => text),
      [...expected, ...rest],
    );
  }
});

test('CHATHISTORY AFTER has the edits and deletions of earlier messages', async () => {
  await create('catch');
  for (const text of ['one', 'two', 'three']) await say('bo', 'catch', text);
  const client = await open('kim', { caps: ALL_CAPS });
  const ask = async (parameters) => (await client.ask(`CHATHISTORY ${parameters}`)).filter(({ tags }) => tags.batch);
  const [one, two, three] = (await ask('LATEST #catch * 9')).map(({ tags }) => tags);
  await until('a later millisecond', () => Date.now() > Date.parse(three.time));
  await say('bo', 'catch', '', { kind: 'DELETE', targetSequence: 1 });
  await say('bo', 'catch', 'TWO', { kind: 'EDIT', targetSequence: 2 });
  await say('bo', 'catch', 'four');
  await say('bo', 'catch', 'FOUR', { kind: 'EDIT', targetSequence: 6 });
  for (const selector of [`msgid=${three.msgid} 9`, `timestamp=${three.time} 9`, `msgid=${three.msgid} 1`]) {
    assert.deepEqual(
      (await ask(`AFTER #catch ${selector}`)).map(({ command, text, tags }) => [command, text, tags['+reply']]),
      [
        ['REDACT', one.msgid, undefined],
        ['NOTICE', '[edited] TWO', two.msgid],
        ['PRIVMSG', 'FOUR', undefined],
      ],
    );
  }
});

test('a multiline batch is one message, in both directions', async () => {
  await create('multi');
  const [client, plain] = [
    await open('kim', { caps: [...ALL_CAPS, 'draft/multiline'], join: '#multi' }),
    await open('eve', { join: '#multi' }),
  ];
  const batch = (...lines) => [
    '@label=l BATCH +b draft/multiline #multi',
    ...lines.map((line) => `@batch=b${line}`),
    'BATCH -b',
  ];
  const long = 'word '.repeat(80);
  const echo = (
    await client.ask(
      ...batch(
        ' PRIVMSG #multi :hello',
        ' PRIVMSG #multi :',
        ` PRIVMSG #multi :ann: ${long}`,
        `;draft/multiline-concat PRIVMSG #MULTI :${long}`,
      ),
    )
  ).filter(({ command }) => command !== 'JOIN');
  const [stored] = await history('multi');
  assert.deepEqual([textOf(stored), stored.mentioned.userIds], [`hello\n\nann: ${long}${long}`, ['ann']]);
  const textOfBatch = ([start, ...lines]) => {
    assert.deepEqual(
      [start.params.slice(1), 'msgid' in start.tags, lines.pop().params],
      [['draft/multiline', '#multi'], true, [start.params[0].replace('+', '-')]],
    );
    assert.ok(lines.every(({ tags }) => `+${tags.batch}` === start.params[0] && !tags.msgid));
    return lines
      .map(({ tags, text }) => ('draft/multiline-concat' in tags ? text : `\n${text}`))
      .join('')
      .slice(1);
  };
  assert.deepEqual([textOfBatch(echo), echo[0].tags.label], [textOf(stored), 'l']);
  const [outer, ...inner] = await client.ask('CHATHISTORY LATEST #multi * 1');
  assert.deepEqual(
    [textOfBatch(inner.slice(0, -1)), `+${inner[0].tags.batch}`, `+${inner.at(-2).tags.batch}`],
    [textOf(stored), outer.params[0], outer.params[0]],
  );
  await plain.until('three lines', () => plain.of(/PRIVMSG #multi/).length === 3);
  assert.ok(plain.lines.every(({ raw, text }) => raw[0] !== '@' && text !== ''));

  const refusals = [
    ['MULTILINE_INVALID_TARGET #multi #a', [' PRIVMSG #a :x']],
    ['MULTILINE_INVALID', [' PRIVMSG #multi :']],
    ['MULTILINE_INVALID', [' PRIVMSG #multi :x', ' NOTICE #multi :y']],
    ['MULTILINE_INVALID', [' PRIVMSG #multi :x', ` PRIVMSG #multi :${long}${long}`]],
    ['MULTILINE_MAX_LINES 500', Array(501).fill(' PRIVMSG #multi :x')],
    ['MULTILINE_MAX_BYTES 16384', Array(41).fill(` PRIVMSG #multi :${long}`)],
  ];
  for (const [expected, lines] of refusals) {
    const { command, params, tags } = (await client.ask(...batch(...lines))).at(-1);
    assert.deepEqual([command, params.slice(0, -1).join(' '), tags.label], ['FAIL', `BATCH ${expected}`, 'l']);
  }
  assert.deepEqual(
    (await plain.ask(...batch(' PRIVMSG #multi :x'))).map(({ command }) => command),
    ['FAIL', 'FAIL', 'FAIL'],
  );
  assert.equal((await history('multi')).length, 1);
});

test('names have hosts on request, and 265, 329 and 333 say what the node knows', async () => {
  const client = await open('kim', { caps: ['userhost-in-names'], join: '#fresh' });
  assert.equal(client.of('353').at(-1).text, 'kim!u@raftogram');
  const lines = await client.ask('TOPIC #fresh :new', 'TOPIC #fresh', 'MODE #fresh', 'LUSERS');
  const paramsOf = (code) =>
    lines
      .find(({ command }) => command === code)
      .params.slice(1)
      .join(' ');
  assert.match(
    `${paramsOf('333')}; ${paramsOf('329')}; ${paramsOf('265')}`,
    /^#fresh kim \d{10}; #fresh \d{10}; \d+ \d+ Current/,
  );
  await call('bo', 'SetTopic', { channelId: 'fresh', topic: 'by another' });
  await client.seen(/TOPIC .*by another/);
  assert.deepEqual(
    (await client.ask('TOPIC #fresh')).map(({ command }) => command),
    ['332'],
  );
});

test('a login name may have any case, and WHOIS tells of a disabled account', async () => {
  for (const [nick, options] of [
    ['ANN', { sasl: PASSWORD }],
    ['x', { pass: `Ann:${PASSWORD}` }],
  ]) {
    clients.push(await IrcClient.open(team.cluster.nodes[0].irc, nick, options));
    assert.equal(clients.at(-1).nick, 'ann');
  }
  await team.call(team.root, 'SetDisabled', { userId: 'joy', isDisabled: true });
  assert.ok(
    (await clients[0].ask('WHOIS joy')).some(({ command, text }) => command === '301' && /disabled/.test(text)),
  );
});
