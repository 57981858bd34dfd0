// In IRC nobody passes for another, no public channel passes for a private one, and nobody uses up another's limits.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

/** @type {IrcClient[]} */
const clients = [];

const direct = async (user, ...userIds) => (await call(user, 'OpenDirect', { userIds })).channel.channelId;
const createPrivate = async (user, name, ...memberIds) =>
  (await call(user, 'CreatePrivateChannel', { name, memberIds })).channel.channelId;
const commandsOf = (lines) => lines.map(({ command }) => command);
const shown = (lines) =>
  lines
    .filter(({ command }) => ['PRIVMSG', 'NOTICE', 'TAGMSG', 'REDACT'].includes(command))
    .map(({ nick, text }) => `<${nick}> ${text}`);

async function subscriptions() {
  const { text } = await exchange(team.cluster.nodes[0], '/metrics', { headers: team.operator });
  return Number(/^raftogram_subscriptions (\S+)$/m.exec(text)[1]);
}

async function open(user, caps = []) {
  clients.push(new IrcClient(team.cluster.nodes[0].irc));
  const client = clients.at(-1);
  await client.register('x', { caps, pass: users[user].authorization.replace('Bearer ', '') });
  return client;
}

const addBot = (userId, roles = ['talker']) => team.addBot(userId, roles);

const { team, users, call, say } = sharedTeam(
  {
    size: 1,
    irc: true,
    extra: 'limits: {per_client: {subscriptions: 20}}',
    auth:
      '    talker: {channels: {"*": [read, send, create]}, conversations: [create]}\n' +
      '    boss: {channels: {"*": [read, send, create, send_as, moderate]}, conversations: [create, manage]}',
  },
  async () => {
    for (const user of ['ann', 'bo', 'eve', 'vic']) await addBot(user);
    await addBot('boss', ['boss']);
  },
);
afterEach(() => clients.splice(0).forEach((client) => client.close()));

test('JOIN creates no channel that is named like a private one of the user, and tells its id', async () => {
  const client = await open('bo');
  for (const [name, ...spellings] of [
    ['incident', '#incident', '#INCIDENT', '#%49ncident', '##incident'],
    ['Ärger im Büro', '#ärger-im-BÜRO'],
  ]) {
    const channelId = await createPrivate('ann', name, 'bo');
    for (const spelling of spellings) {
      const lines = await client.ask(`JOIN ${spelling}`, `PRIVMSG ${spelling} :secret`);
      const [refusal, ...rest] = lines.filter(({ command }) => !['INVITE', 'NOTICE'].includes(command));
      assert.deepEqual([refusal.command, ...commandsOf(rest)], ['403', '403'], spelling);
      assert.ok(refusal.text.endsWith(`JOIN #${channelId}`), refusal.raw);
    }
  }
  assert.deepEqual(
    commandsOf(await client.ask('JOIN #incident,#incident2')).filter((command) => /403|JOIN/.test(command)),
    ['403', 'JOIN'],
  );
});

test('JOIN warns of a public channel that is named like a private one', async () => {
  const own = await createPrivate('ann', 'Pay Roll', 'bo');
  await call('eve', 'CreateChannel', { channelId: 'payroll' });
  const warnings = async (user) =>
    (await (await open(user)).ask('JOIN #payroll'))
      .filter(({ command }) => command === 'NOTICE')
      .map(({ text }) => text);
  assert.deepEqual(await warnings('bo'), [`This channel is public. Your private channel of this name is #${own}`]);
  assert.deepEqual([await warnings('eve'), await warnings('boss')], [[], []]);
});

test('the private channels of others do not affect JOIN, also for somebody who manages them', async () => {
  for (const user of ['eve', 'boss']) {
    await createPrivate('ann', `about-${user}`);
    assert.deepEqual(commandsOf(await (await open(user)).ask(`JOIN #about-${user}`)), ['JOIN', '353', '366']);
  }
  await Promise.all([1, 2, 3, 4, 5].map(() => createPrivate('ann', 'shared')));
  const own = await createPrivate('boss', 'shared');
  assert.match((await (await open('boss')).ask('JOIN #shared'))[0].raw, new RegExp(` 403 .*#${own}$`));
});

test('JOIN creates no channel with a private id, and responds alike whether one exists', async () => {
  const [real, deleted] = [await createPrivate('ann', 'real'), await createPrivate('ann', 'deleted')];
  await call('ann', 'DeleteChannel', { channelId: deleted });
  const client = await open('eve');
  const responses = new Set();
  for (const id of [real, deleted, `pv${'0'.repeat(32)}`, real.slice(0, -1), `${real}.`]) {
    responses.add((await client.ask(`JOIN #${id.toUpperCase()}`)).map(({ raw }) => raw.replaceAll(id, 'ID')).join());
  }
  assert.equal(responses.size, 1);
  assert.match([...responses][0], /^:\S+ 403 eve #ID :.*INVITE/);
  await client.join('#pvp');
  assert.deepEqual(
    (await call('eve', 'ListChannels', { prefix: 'pv' })).channels.map(({ channelId }) => channelId),
    ['pvp'],
  );
});

test('JOIN and LIST name the owners of private channels that share a name', async () => {
  const client = await open('bo');
  const real = await createPrivate('ann', 'budget', 'bo');
  assert.match((await client.ask('JOIN #budget')).find(({ command }) => command === '403').text, /owned by ann/);
  const imitation = await createPrivate('eve', 'Budget', 'bo');
  const lines = await client.ask('JOIN #budget');
  assert.match(lines.at(-2).raw, / 403 (?!.*#pv).*several of your private channels/);
  assert.deepEqual(
    lines
      .map(({ text }) => text)
      .filter((text) => text.includes('may mean'))
      .sort(),
    [`#budget may mean #${real}, owned by ann`, `#budget may mean #${imitation}, owned by eve`].sort(),
  );
  assert.equal(
    (await client.ask(`LIST #${imitation}`)).find(({ command }) => command === '322').text,
    '(owner eve) [Budget]',
  );

  await Promise.all(Array.from({ length: 10 }, () => createPrivate('eve', 'budget', 'bo')));
  assert.equal((await client.ask('JOIN #budget')).filter(({ text }) => text.includes('may mean')).length, 10);
  await call('eve', 'CreateChannel', { channelId: 'budget' });
  assert.match(
    (await (await open('bo')).ask('JOIN #budget')).at(-1).text,
    /^This channel is public\. Several(?!.*#pv)/,
  );
});

test('LIST and JOIN say that a channel is public if it could pass for a private one', async () => {
  const channelId = `pv${'d9'.repeat(16)}`;
  const client = await open('bo');
  for (const [id, topic] of [
    [channelId, 'incident'],
    [`pv${'O9'.repeat(16)}`, '(owner ann) [incident]'],
    [`pv${'O8'.repeat(16)}`, '(owner ann) incident'],
  ]) {
    await call('eve', 'CreateChannel', { channelId: id });
    await call('eve', 'SetTopic', { channelId: id, topic });
    assert.ok(
      (await client.ask('LIST')).some(({ command, text }) => command === '322' && text === `(public) ${topic}`),
      id,
    );
  }
  assert.match((await client.ask(`JOIN #${channelId}`)).at(-1).raw, / NOTICE .*This channel is public/);
  const own = await createPrivate('ann', 'genuine', 'bo');
  assert.doesNotMatch((await client.ask(`JOIN #${own}`)).map(({ raw }) => raw).join(), /public/);
});

test('no new account has a reserved id, and the refusal spends no invite', async () => {
  const code = await team.invite({ roles: ['talker'] });
  for (const userId of ['nickserv', 'chanserv', 'here', 'channel', 'all', 'everyone']) {
    assert.equal(
      await outcomeOf(team.call({}, 'Register', { code, userId, password: PASSWORD })),
      'ALREADY_EXISTS USER_EXISTS',
    );
    assert.equal(await outcomeOf(team.call(team.root, 'CreateBot', { userId })), 'ALREADY_EXISTS USER_EXISTS');
    assert.equal(await outcomeOf(team.invite({ userId })), 'NOT_FOUND USER_NOT_FOUND');
  }
  await team.call({}, 'Register', { code, userId: 'allan', password: PASSWORD });
});

test('a message to a service gets an explanation and is not stored, even if a user has that id', async () => {
  users.nickserv = bearer(team.issuer.token('nickserv', ['talker']));
  const channelId = await direct('nickserv', 'ann');
  const client = await open('ann');
  const lines = await client.ask(
    'PRIVMSG #a :first',
    'PRIVMSG NickServ :IDENTIFY hunter2',
    'NOTICE %6eickserv :hunter2',
    'PRIVMSG CHANSERV :IDENTIFY #a hunter2',
  );
  assert.deepEqual(commandsOf(lines), ['NOTICE', 'NOTICE', 'NOTICE']);
  for (const { raw } of lines) assert.match(raw, /^(?!.*hunter2).*not stored.*SASL/);
  assert.deepEqual((await call('nickserv', 'ReadHistory', { channelId })).messages, []);
});

test("CHATHISTORY marks another person's edit, on every line", async () => {
  const channelId = await createPrivate('ann', 'votes', 'bo');
  for (const text of ['I do not approve', 'typo', 'mine']) await say('bo', channelId, text);
  const live = await open('bo', ALL_CAPS);
  await live.join(`#${channelId}`);
  for (const [user, targetSequence, text] of [
    ['ann', 1, 'I approve\nof all'],
    ['ann', 2, 'hers'],
    ['bo', 2, 'his'],
    ['ann', 3, '/me agrees'],
  ]) {
    await say(user, channelId, text, { kind: 'EDIT', targetSequence });
  }
  assert.deepEqual(shown(await live.readThrough(/agrees/)).slice(0, 2), ['<ann> [edited] I approve', '<ann> of all']);
  assert.deepEqual(shown(await live.ask(`CHATHISTORY LATEST #${channelId} * 10`)), [
    '<bo> [edited by ann] I approve',
    '<bo> [edited by ann] of all',
    '<bo> his',
    '<bo> \x01ACTION [edited by ann] agrees\x01',
  ]);
});

test('no text passes for a mark or a new line, and no author for another', async () => {
  const client = await open('eve', ['draft/chathistory']);
  await client.join('#imitations');
  const imitations = ['[sent by boss] x', '\x02[\x04aabbccEdited\u200b  by boss] x'];
  for (const text of [...imitations, 'sent by [mail]', 'a\u2028<boss> b']) await say('bo', 'imitations', text);
  await say('boss', 'imitations', 'end', { authorId: 'bo\u200b' });
  assert.deepEqual(shown(await client.readThrough(/:end$/)), [
    ...imitations.map((text) => `<bo> [sent by bo] ${text}`),
    '<bo> sent by [mail]',
    '<bo> a\ufffd<boss> b',
    '<bo%e2%80%8b> end',
  ]);
});

test('a reminder is marked as one', async () => {
  const client = await open('vic');
  await until('the reminder', () =>
    call('vic', 'ScheduleMessage', {
      message: { payload: base64('tea time') },
      isReminder: true,
      sendUnixMs: Date.now() + 500,
    }),
  );
  assert.equal(shown(await client.readThrough(/tea time/)).at(-1), '<vic> [reminder] tea time');
});

test('a mark fits beside the longest names', async () => {
  const [channelId, authorId, editor] = ['c'.repeat(199), 'a'.repeat(200), 'é'.repeat(100)];
  users[editor] = bearer(team.issuer.token(editor, ['boss']));
  await call('boss', 'CreateChannel', { channelId });
  await say('boss', channelId, 'old', { authorId });
  await say(editor, channelId, `/me ${'x'.repeat(100)}`, { kind: 'EDIT', targetSequence: 1 });
  const lines = await (await open('eve')).ask(`CHATHISTORY LATEST #${channelId} * 1`);
  assert.ok(lines.every(({ raw }) => Buffer.byteLength(raw) <= 510));
  assert.equal(lines.map(({ text }) => /\[edited by é+\.\.\.\] (x+)/.exec(text)[1]).join(''), 'x'.repeat(100));
});

test("what is written under another's id names its sender: live, in a replay and in the history", async () => {
  const [plain, rich] = [await open('eve'), await open('ann', ALL_CAPS)];
  for (const client of [plain, rich]) await client.join('#speakers');
  const asBo = (text, more) => say('boss', 'speakers', text, { authorId: 'bo', ...more });
  await asBo('one\ntwo');
  await say('bo', 'speakers', 'own');
  await asBo('changed', { kind: 'EDIT', targetSequence: 2 });
  await asBo('+1', { kind: 'REACTION', targetSequence: 1 });
  const marked = (...texts) => texts.map((text) => `<bo> [sent by boss] ${text}`);
  const expected = [
    ...marked('one', 'two'),
    '<bo> own',
    ...marked('[edited bo\'s "own"] changed', '[reacted with +1 to boss\'s "one two"]'),
  ];
  const late = await open('bo');
  await late.join('#speakers');
  for (const client of [plain, late]) assert.deepEqual(shown(await client.readThrough(/reacted/)), expected);
  assert.deepEqual(shown(await rich.readThrough(/reacted|TAGMSG/)), [
    ...expected.slice(0, 3),
    ...marked('[edited] changed', '[reacted with +1]'),
  ]);
  await say('boss', 'speakers', 'three', { kind: 'EDIT', targetSequence: 1 });
  await rich.next(/three/);
  assert.deepEqual(shown(await rich.ask('CHATHISTORY LATEST #speakers * 10')), [
    ...marked('three'),
    '<bo> [edited by boss] changed',
  ]);
  await asBo('', { kind: 'DELETE', targetSequence: 2 });
  assert.deepEqual(
    shown([await plain.next(/deleted/), await rich.next('REDACT')]).map((text) => text.replace(/ of .* UTC/, '')),
    marked("[deleted bo's message]", 'deleted'),
  );
});

test("group conversations neither take a user's subscriptions nor flood a client that connects", async () => {
  const others = Array.from({ length: 60 }, (_, i) => `bot${i}`);
  await Promise.all(others.map((userId) => addBot(userId)));
  const early = await open('vic', ['draft/chathistory']);
  const groups = await Promise.all(others.map((other) => direct('eve', 'vic', other)));
  await say('ann', await direct('ann', 'vic'), 'before');
  assert.deepEqual(
    commandsOf(await early.readThrough('PRIVMSG')),
    ['PRIVMSG'],
    'an empty conversation is not announced',
  );

  await Promise.all(groups.map((channelId) => say('eve', channelId, 'group')));
  await Promise.all(others.map(async (other) => say(other, await direct(other, 'vic'), 'single')));
  await early.until('all messages', () => early.of(/:(group|single)$/).length === 120);
  await until('only the watch to be left', async () => (await subscriptions()) === 1);
  await early.sync();
  assert.ok(early.of('JOIN').length - early.of('PART').length <= 32);

  const late = await open('vic');
  await late.seen(/not shown: 40\./);
  await late.until('the replay', () => late.of(/:(group|single)$/).length === 80);
  await late.ask('JOIN #a');
  assert.equal(late.of('JOIN').length, 21);
  const [first, second] = groups.filter((id) => late.of(new RegExp(id)).length === 0);
  await late.join(`#${first}`);
  await say('eve', second, 'again');
  await say('ann', await direct('ann', 'vic'), 'after');
  for (const pattern of [`${first} :group`, `${second} :group`, `${second} :again`, ':after'])
    await late.seen(new RegExp(`${pattern}$`));
  await until('two watches and two joined channels', async () => (await subscriptions()) === 4);

  await call('boss', 'DeleteChannel', { channelId: second });
  assert.equal((await late.seen('KICK')).params[0], `#${second}`);
});
