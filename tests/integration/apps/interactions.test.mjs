// Buttons, commands, presses and private answers, through a follower.
// Long: it waits for a cluster of three, an erasure and a restart.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream, textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const NO_BUTTON = 'NOT_FOUND BUTTON_NOT_FOUND';
const NO_TARGET = 'NOT_FOUND TARGET_NOT_FOUND';
const GO = { actionId: 'go', label: 'Go @ann', value: 'v1', style: 'PRIMARY' };
const STOP = { actionId: 'stop', label: 'Stop', value: '', style: 'DANGER' };

const json = (who, method, request) => team.connect(team.cluster.knownLeader, users[who], method, request);
const outcome = (...args) => outcomeOf(call(...args));
const create = async (channelId) => (await call('root', 'CreateChannel', { channelId })).channelId;
const history = async (who, channelId) => (await json(who, 'ReadHistory', { channelId })).messages;
const run = (who, channelId, more) => call(who, 'RunCommand', { channelId, name: 'deploy', ...more });
const press = (who, channelId, sequence, actionId, more) =>
  call(who, 'PressButton', { channelId, sequence, actionId, ...more });
const rowOf = async (who, channelId, joinedOnly) =>
  (await call(who, 'ListUnread', { joinedOnly })).rows.find((row) => row.channelId === channelId);

async function addBot(userId, role) {
  await call('root', 'CreateBot', { userId, roles: [role] });
  users[userId] = bearer((await call('root', 'CreateToken', { userId, name: 'test' })).token);
}

async function addPerson(userId) {
  await team.join(userId, ['person']);
  return userId;
}

const { team, users, call, say } = sharedTeam(
  {
    extra: 'search: {enabled: true}',
    auth: `    person: {channels: {"*": [read, send]}, conversations: [create]}
    narrow: {channels: {"bots-*": [read, send]}}
    mighty: {channels: {"*": [read, send, send_as, moderate, manage]}, conversations: [create]}`,
    route: { to: 'follower', isSteady: true },
  },
  async () => {
    await addPerson('ann');
    await team.join('rita', ['reader']);
    await addBot('bot', 'narrow');
    await addBot('mod', 'mighty');
    await call('root', 'SetCommands', { botId: 'bot', commands: [{ name: 'deploy' }] });
  },
);

test('buttons are kept by every way of sending, and shown by every way of reading', async (t) => {
  const channelId = await create('bots-ways');
  const message = { channelId, payload: base64('@ann choose'), buttons: [GO, STOP] };
  await call('bot', 'SendMessage', message);
  await call('bot', 'SendMessages', { messages: [{ channelId }, message] });
  await team.ws(team.follower, users.bot, 'SendMessage', message);
  const publish = await openStream(team, 'grpc', team.follower, users.bot, 'Publish', {
    frame: 1,
    messages: [message],
  });
  t.after(() => publish.close());
  await publish.until('the acknowledgement', () => publish.responses.length > 0);
  const expected = [[GO, STOP], undefined, [GO, STOP], [GO, STOP], [GO, STOP]];
  for (const encoding of [undefined, 'text']) {
    const { messages } = await json('ann', 'ReadHistory', { channelId, encoding });
    assert.deepEqual(
      messages.map(({ buttons }) => buttons),
      expected,
    );
    assert.deepEqual(
      messages.filter((row) => 'interaction' in row || 'aboutChannelId' in row),
      [],
    );
  }
  for (const protocol of ['grpc', 'ws']) {
    const stream = await openStream(team, protocol, team.follower, users.ann, 'Subscribe', { channelId });
    t.after(() => stream.close());
    await stream.until('the messages', () => stream.messages.length === 5);
    assert.deepEqual(stream.messages[4].buttons, [GO, STOP]);
  }
  await call('ann', 'SetPinned', { channelId, sequence: 1, isPinned: true });
  await say('bot', channelId, '@ann quince', { kind: 'EDIT', targetSequence: 1, buttons: [STOP] });
  assert.deepEqual((await json('ann', 'ListPins', { channelId })).pins[0].message.buttons, [STOP]);
  assert.deepEqual((await json('ann', 'ListInbox', {})).items.at(-1).message.buttons, [STOP]);
  assert.deepEqual((await json('ann', 'ReadRelated', { channelId, targetSequences: [1] })).messages[0].buttons, [STOP]);
  const hit = await until('the hit', async () => (await json('ann', 'SearchMessages', { query: 'quince' })).hits[0]);
  assert.deepEqual(hit.message.buttons, [STOP]);
});

test('buttons have the limits of Slack, and need the credential of the bot', async () => {
  const channelId = await create('bots-limits');
  const send = (buttons, more, who = 'bot') => outcomeOf(say(who, channelId, 'x', { buttons, ...more }));
  const largest = (i) => ({
    actionId: String(i).padEnd(255, 'a'),
    label: 'é'.repeat(75),
    value: 'x'.repeat(1999) + '語',
  });
  const many = (length) => Array.from({ length }, (_, i) => largest(i + 10));
  assert.equal(await send(many(25)), 'OK');
  assert.equal((await history('ann', channelId))[0].buttons[24].value, largest(0).value);
  for (const buttons of [
    many(26),
    [GO, GO],
    [{ ...GO, actionId: '' }],
    [{ ...GO, label: '' }],
    [{ ...GO, style: 3 }],
    [{ ...GO, value: 'a\0b' }],
    ...Object.entries(largest(0)).map(([name, text]) => [{ ...GO, [name]: `${text}x` }]),
  ])
    assert.equal(await send(buttons), INVALID);
  assert.equal(
    await outcome('bot', 'SendMessages', { messages: [{ channelId, buttons: [{ ...GO, value: 'a\0b' }] }] }),
    INVALID,
  );
  assert.equal(await send([GO], { kind: 'REACTION', targetSequence: 1 }), INVALID);
  assert.equal(await send([GO], {}, 'ann'), FORBIDDEN);
  assert.equal(await send([GO], { authorId: 'bot' }, 'mod'), FORBIDDEN);
  users.namesake = bearer(team.issuer.token('bot', ['person']));
  assert.notEqual(await send([GO], {}, 'namesake'), 'OK');
});

test('a command becomes one message in the direct channel, and gives the bot no access', async () => {
  const who = await addPerson('cy');
  const request = { text: 'web for @ann and @channel', clientMessageId: 'c1' };
  const first = await run(who, 'a', request);
  assert.deepEqual(await run(who, 'a', request), first);
  assert.equal((await call(who, 'OpenDirect', { userIds: ['bot'] })).channel.channelId, first.channelId);
  const [message, ...rest] = await history('bot', first.channelId);
  assert.deepEqual(rest, []);
  assert.deepEqual(
    [message.authorId, textOf(message), message.mentioned.userIds, message.mentioned.isEveryone],
    [who, `/deploy ${request.text}`, [], false],
  );
  assert.deepEqual(message.interaction, {
    command: 'deploy',
    text: request.text,
    actionId: '',
    value: '',
    channelId: 'a',
    sequence: '0',
  });
  assert.equal(await outcome('bot', 'ReadHistory', { channelId: 'a' }), 'NOT_FOUND CHANNEL_NOT_FOUND');
  assert.equal(
    await outcomeOf(say(who, first.channelId, 'other', { kind: 'EDIT', targetSequence: 1 })),
    'FAILED_PRECONDITION NOT_EDITABLE',
  );
  await json(who, 'SendMessage', { channelId: first.channelId, text: '/deploy', interaction: { command: 'deploy' } });
  await say(who, first.channelId, '', { kind: 'DELETE', targetSequence: 1 });
  assert.deepEqual(
    (await history('bot', first.channelId)).map((row) => [textOf(row), row.interaction]),
    [
      ['', undefined],
      ['/deploy', undefined],
      ['', undefined],
    ],
  );
});

test('a command is refused where a send is, and if its bot is disabled', async () => {
  const { channel } = await call('mod', 'CreatePrivateChannel', { memberIds: ['ann'] });
  const archived = await create('archived');
  await call('mod', 'ArchiveChannel', { channelId: archived, isArchived: true });
  await addBot('old', 'narrow');
  await call('root', 'SetCommands', { botId: 'old', commands: [{ name: 'old' }] });
  await call('root', 'SetDisabled', { userId: 'old', isDisabled: true });
  const who = await addPerson('dee');
  for (const [expected, ...args] of [
    ['NOT_FOUND CHANNEL_NOT_FOUND', who, channel.channelId],
    ['NOT_FOUND CHANNEL_NOT_FOUND', who, 'missing'],
    [FORBIDDEN, 'rita', 'a'],
    ['FAILED_PRECONDITION CHANNEL_ARCHIVED', who, archived],
    ['NOT_FOUND COMMAND_NOT_FOUND', who, 'a', { name: 'nothing' }],
    ['FAILED_PRECONDITION BOT_UNAVAILABLE', who, 'a', { name: 'old' }],
    [INVALID, who, 'a', { name: '/deploy' }],
    ['INVALID_ARGUMENT PAYLOAD_TOO_LARGE', who, 'a', { text: 'x'.repeat(16385) }],
    ['OK', 'ann', channel.channelId],
  ])
    assert.equal(await outcomeOf(run(...args)), expected, JSON.stringify(args).slice(0, 80));
  assert.deepEqual((await call(who, 'ListChannels', { prefix: 'pv' })).channels, []);
});

test('a guest may run a command only where its bot is', async () => {
  const channelId = await create('bots-guests');
  const code = await team.invite({ isGuest: true, channelIds: [channelId] });
  users.gia = bearer((await team.call({}, 'Register', { code, userId: 'gia', password: PASSWORD })).token);
  assert.equal(await outcomeOf(run('gia', channelId)), FORBIDDEN);
  const { sequence } = await say('bot', channelId, 'choose', { buttons: [GO] });
  const pressed = await press('gia', channelId, sequence, 'go');
  const group = (await call('mod', 'OpenDirect', { userIds: ['gia', 'bot'] })).channel;
  for (const place of [pressed, group]) assert.equal(await outcomeOf(run('gia', place.channelId)), FORBIDDEN);
  const listed = await call('gia', 'ListCommands', { withApps: true });
  assert.deepEqual([listed.commands, listed.apps.botIds], [[], ['bot']]);
  await call('bot', 'JoinChannel', { channelId });
  const direct = await run('gia', channelId);
  assert.equal(await outcomeOf(run('gia', direct.channelId)), 'OK');
  assert.equal(await outcomeOf(run('gia', 'a')), 'NOT_FOUND CHANNEL_NOT_FOUND');
  const { channel } = await call('mod', 'CreatePrivateChannel', { memberIds: ['gia'] });
  assert.equal(await outcomeOf(run('gia', channel.channelId)), FORBIDDEN);
});

test('a press has the value of the latest edit, and only the bot keeps buttons alive', async () => {
  const channelId = await create('bots-presses');
  const edit = (who, more) => say(who, channelId, 'edited', { kind: 'EDIT', targetSequence: 1, ...more });
  await say('bot', channelId, 'choose', { buttons: [GO, STOP] });
  const first = await press('rita', channelId, 1, 'go', { clientMessageId: 'p1' });
  await edit('bot', { buttons: [{ ...GO, value: 'v2' }] });
  await press('rita', channelId, 1, 'go');
  const messages = await history('bot', first.channelId);
  assert.deepEqual(
    messages.map(({ interaction }) => interaction),
    ['v1', 'v2'].map((value) => ({ command: '', text: '', actionId: 'go', value, channelId, sequence: '1' })),
  );
  assert.deepEqual([textOf(messages[0]), messages[0].mentioned.userIds], ['Pressed "Go @ann"', []]);
  assert.equal(await outcomeOf(press('rita', channelId, 1, 'stop')), NO_BUTTON);
  for (const sequence of [2, 99]) assert.equal(await outcomeOf(press('rita', channelId, sequence, 'go')), NO_TARGET);
  for (const authorId of ['mod', 'bot'])
    assert.equal(await outcomeOf(edit('mod', { authorId, buttons: [GO] })), FORBIDDEN);
  await edit('mod', { authorId: 'bot' });
  assert.equal(await outcomeOf(press('rita', channelId, 1, 'go')), NO_BUTTON);
  await say('bot', channelId, '', { kind: 'DELETE', targetSequence: 1 });
  assert.equal(await outcomeOf(press('rita', channelId, 1, 'go')), NO_TARGET);
  assert.deepEqual(await press('rita', channelId, 1, 'go', { clientMessageId: 'p1' }), first);
  assert.deepEqual(
    (await history('rita', channelId)).filter((row) => 'buttons' in row),
    [],
  );
});

test('buttons move with their channel, and only members who see the message press them', async () => {
  const former = await create('bots-moved');
  await say('bot', former, 'choose', { buttons: [GO] });
  const { channelId } = (await call('mod', 'MakeChannelPrivate', { channelId: former, memberIds: ['ann'] })).channel;
  assert.equal(await outcomeOf(press('ann', channelId, 1, 'go')), 'OK');
  assert.equal(await outcomeOf(press('ann', former, 1, 'go')), 'NOT_FOUND CHANNEL_MOVED');
  assert.equal(await outcomeOf(press('rita', channelId, 1, 'go')), 'NOT_FOUND CHANNEL_NOT_FOUND');
  const late = (await call('mod', 'CreatePrivateChannel', { history: 'SINCE_JOIN' })).channel.channelId;
  await say('mod', late, 'choose', { buttons: [GO] });
  await call('mod', 'AddChannelMembers', { channelId: late, userIds: ['ann'] });
  assert.equal(await outcomeOf(press('ann', late, 1, 'go')), NO_TARGET);
});

test('a private answer is about a channel that the bot may read, or where the person has called it', async () => {
  const who = await addPerson('eve');
  const [readable, other] = [await create('bots-readable'), await create('other')];
  const { channelId } = await run(who, 'a');
  const answer = (aboutChannelId, more, from = 'bot') =>
    outcomeOf(say(from, channelId, 'done', { aboutChannelId, ...more }));
  assert.deepEqual([await answer('a'), await answer(readable)], ['OK', 'OK']);
  assert.deepEqual(
    (await history(who, channelId)).map(({ aboutChannelId }) => aboutChannelId),
    [undefined, 'a', readable],
  );
  await run('ann', other);
  for (const id of [other, 'missing', 'bots-missing']) assert.equal(await answer(id), FORBIDDEN, id);
  assert.equal(await answer('a', {}, who), FORBIDDEN);
  assert.equal(await answer('a', { channelId: readable }), INVALID);
  assert.equal(await answer('a', { targetSequence: 1, inThread: true }), INVALID);
});

test('asides reach the bot and an open page at once, and neither show the conversation nor notify', async (t) => {
  const who = await addPerson('fay');
  const watch = async (user, more) => {
    const stream = await openStream(team, 'ws', team.follower, users[user], 'WatchChannels', {
      joinedOnly: true,
      badgesOnly: true,
      ...more,
    });
    t.after(() => stream.close());
    await stream.complete();
    return stream;
  };
  const [plain, page, bot] = [await watch(who), await watch(who, { withHidden: true }), await watch('bot')];
  const { channelId } = await run(who, 'a');
  await bot.until('the command', () => bot.list.get(channelId)?.unread.unread === '1');
  const answer = {
    channelId,
    payload: base64(`@${who} @channel done`),
    aboutChannelId: 'a',
    targetSequence: 1,
    buttons: [GO],
  };
  await call('bot', 'SendMessages', { messages: Array(60).fill(answer) });
  await call('bot', 'SendMessages', {
    messages: Array(60).fill({ channelId, kind: 'EDIT', targetSequence: 2, payload: answer.payload }),
  });
  await press(who, channelId, 3, 'go');
  await page.until('the answers', () => page.list.get(channelId)?.channel.lastSequence === '122');
  assert.deepEqual([page.list.get(channelId).isHidden, page.list.get(channelId).unread.unread], [true, '0']);
  assert.deepEqual(
    [await rowOf(who, channelId, true), Number((await rowOf(who, channelId, false)).unread)],
    [undefined, 0],
  );
  assert.deepEqual((await call(who, 'ListInbox', {})).items, []);
  await say('bot', channelId, 'an ordinary message');
  await plain.until('the conversation', () => plain.list.has(channelId));
  assert.deepEqual(
    plain.changes.filter(({ channel }) => channel.channelId === channelId).map(({ unread }) => unread.unread),
    ['1'],
  );
  await run(who, 'a');
  assert.equal(Number((await rowOf(who, channelId, true)).unread), 1);
});

test('a direct channel that a bot opens for a private answer stays hidden', async () => {
  const who = await addPerson('gus');
  const { channelId } = (await call('mod', 'OpenDirect', { userIds: [who] })).channel;
  await say('mod', channelId, 'psst', { aboutChannelId: 'a' });
  assert.equal(await rowOf(who, channelId, true), undefined);
});

test('a direct channel that an app opens appears with its first ordinary message', async () => {
  const who = await addPerson('gwen');
  const { channelId } = (await call('bot', 'OpenDirect', { userIds: [who] })).channel;
  assert.equal(await rowOf(who, channelId, true), undefined);
  assert.ok(await rowOf('bot', channelId, true));
  await say('bot', channelId, 'welcome');
  assert.equal(Number((await rowOf(who, channelId, true)).unread), 1);
  for (const [opener, partner] of [
    ['mod', who],
    [await addPerson('gil'), 'bot'],
  ]) {
    const { channel } = await call(opener, 'OpenDirect', { userIds: [partner] });
    for (const member of [opener, partner])
      assert.ok(await rowOf(member, channel.channelId, true), `${member} of ${opener}`);
  }
});

test('an erasure removes interactions, and the rest survives a restart and is exported', async () => {
  const who = await addPerson('hal');
  const erased = await run(who, 'a', { text: 'regretted words' });
  await call('root', 'SetDisabled', { userId: who, isDisabled: true });
  await call('root', 'EraseUser', { userId: who, eraseMessages: true });
  await until('the erasure', async () => (await history('bot', erased.channelId))[0].isDeleted);
  const { channelId, sequence } = await run('ann', 'a', { text: 'kept words' });
  await say('bot', channelId, 'done', { aboutChannelId: 'a', buttons: [GO] });
  const stored = await history('ann', channelId);
  const index = team.cluster.nodes.indexOf(team.follower);
  await team.cluster.stopNode(index);
  team.cluster.startNode(index);
  await team.cluster.ready(team.follower);
  assert.deepEqual((await team.connect(team.follower, users.ann, 'ReadHistory', { channelId })).messages, stored);
  const file = join(team.cluster.dir, 'backup');
  const tokenFile = saveSecret(team.cluster.dir, 'token', users.root.authorization.replace('Bearer ', ''));
  await ctl(['-addr', team.follower.grpc, '-token-file', tokenFile, 'backup', 'save', file]);
  await ctl(['backup', 'verify', file]);
  const { stdout } = await ctl(['backup', 'export', '-all', file]);
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter((line) => line.channelId === channelId && Number(line.sequence) >= Number(sequence));
  assert.deepEqual(
    lines.map((line) => [line.interaction?.text, line.aboutChannelId, line.buttons]),
    [
      ['kept words', undefined, undefined],
      [undefined, 'a', [GO]],
    ],
  );
  assert.doesNotMatch(stdout, /regretted/);
});

test('only its sender learns whether the bot has acknowledged an interaction', async () => {
  await Promise.all([addBot('nod', 'person'), addPerson('asker')]);
  await call('root', 'SetCommands', { botId: 'nod', commands: [{ name: 'nod' }] });
  const { channelId, sequence } = await run('asker', await create('nodding'), { name: 'nod' });
  const chat = await say('asker', channelId, 'no command');
  const isAcknowledged = async () => (await call('asker', 'GetInteraction', { channelId, sequence })).isAcknowledged;
  assert.equal(await isAcknowledged(), false);
  await call('nod', 'MarkRead', { channelId, sequence });
  assert.equal(await isAcknowledged(), true);
  for (const [who, asked] of [
    ['nod', sequence],
    ['asker', chat.sequence],
    ['asker', 0],
    ['asker', 99],
  ]) {
    assert.equal(await outcome(who, 'GetInteraction', { channelId, sequence: asked }), NO_TARGET, `${who} ${asked}`);
  }
});
