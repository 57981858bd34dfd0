// SetCommands, ListCommands, what an app may do, and raftogramctl app, through a follower.
// Long: it waits for an election and an erasure.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const TAKEN = 'ALREADY_EXISTS COMMAND_TAKEN';

const { team, users } = sharedTeam(
  {
    extra: 'slack: {enabled: true}',
    auth: `    bot: {channels: {"*": [read, send]}}
    manager: {channels: {"*": [read, send, manage]}}`,
  },
  async () => {
    await team.join('ann', ['manager']);
  },
);

const call = (who, method, request, node = team.follower) =>
  team.grpc(node, users[who], method, request, { isSteady: true });
const named = (names) => names.map((name) => (typeof name === 'string' ? { name } : name));
const set = (who, botId, names = []) => call(who, 'SetCommands', { botId, commands: named(names) });
const namesOf = async (botId, who = 'ann') =>
  (await call(who, 'ListCommands', {})).commands.filter((row) => row.botId === botId).map(({ name }) => name);

async function addBot(userId) {
  await call('root', 'CreateBot', { userId, roles: ['bot'] });
  users[userId] = bearer((await call('root', 'CreateToken', { userId, name: 'test' })).token);
}

test('an admin makes a bot an app, which then sets its own commands and no others', async () => {
  await Promise.all(['ship', 'other'].map(addBot));
  assert.equal(await outcomeOf(set('ship', '', ['deploy'])), FORBIDDEN);
  await set('root', 'ship');
  await set('root', 'other', ['lunch']);
  const deploy = { name: 'deploy', hint: 'SERVICE [VERSION]', description: 'Déploie <b>' };
  await set('ship', '', ['rollback', deploy, '8ball']);
  const bare = { hint: '', description: '' };
  const commands = [
    { ...bare, name: '8ball', botId: 'ship' },
    { ...deploy, botId: 'ship' },
    { ...bare, name: 'lunch', botId: 'other' },
    { ...bare, name: 'rollback', botId: 'ship' },
  ];
  for (const protocol of ['grpc', 'connect', 'ws'])
    assert.deepEqual(await team[protocol](team.follower, users.ann, 'ListCommands'), { commands }, protocol);
  for (const [who, botId] of [
    ['ship', 'other'],
    ['ann', 'ship'],
    ['ann', ''],
  ])
    assert.equal(await outcomeOf(set(who, botId)), FORBIDDEN, `${who} for ${botId}`);
  for (const botId of ['ann', '']) assert.equal(await outcomeOf(set('root', botId)), 'FAILED_PRECONDITION NOT_A_BOT');
  assert.equal(await outcomeOf(set('root', 'nobody')), 'NOT_FOUND USER_NOT_FOUND');

  await assert.rejects(
    set('ship', 'ship', ['new', 'lunch']),
    /ALREADY_EXISTS COMMAND_TAKEN: .*\/lunch belongs to other/,
  );
  assert.deepEqual(await namesOf('ship'), ['8ball', 'deploy', 'rollback']);
  await set('ship', 'ship', ['deploy']);
  await set('ship', '', ['deploy']);
  await set('other', '', ['rollback']);
  const { events } = await call('root', 'ListAdminEvents', {});
  assert.deepEqual(
    events.filter(({ method, target }) => method === 'SetCommands' && target === 'ship').map(({ actorId }) => actorId),
    ['ship', 'ship', 'root'],
  );
});

test('names and texts have their limits', async () => {
  await addBot('full');
  const many = (count, more) => Array.from({ length: count }, (_, i) => ({ name: `c${i}`, ...more }));
  const refused = [
    ['/go'],
    ['Go'],
    ['g o'],
    ['-go'],
    [''],
    ['é'],
    ['n'.repeat(33)],
    ['go', 'go'],
    many(51),
    many(1, { hint: 'a\nb' }),
    many(1, { hint: 'h'.repeat(257) }),
    many(1, { description: 'd'.repeat(257) }),
    many(50, { description: 'd'.repeat(160) }),
  ];
  for (const commands of refused)
    assert.equal(await outcomeOf(set('root', 'full', commands)), INVALID, JSON.stringify(commands[0]));
  await set('root', 'full', [
    ...many(49, { description: 'd'.repeat(150) }),
    { name: 'n'.repeat(32), hint: 'h'.repeat(256), description: 'd'.repeat(256) },
  ]);
  assert.equal((await namesOf('full')).length, 50);
});

test('the reserved names are exactly the commands of the web UI that do not yield to an app', async () => {
  const between = (file, pattern) =>
    pattern.exec(readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8'))[1];
  const rows = between('web/compose/commands.js', /export const COMMANDS = \[(.*?)\n\];/s)
    .split(/\bname: '/)
    .slice(1);
  const own = rows.filter((row) => !row.includes('yieldsToApp: true')).map((row) => row.split("'")[0]);
  assert.deepEqual(
    between('node/chat/apps/reserved.h', /reserved_names\[\] = \{(.*?)\};/s).match(/[\w-]+/g),
    own.sort(),
  );
  await addBot('copy');
  for (const name of own) assert.equal(await outcomeOf(set('root', 'copy', [name])), TAKEN, name);
});

test('an app finds people and opens direct channels on every node, and another bot does not', async () => {
  await Promise.all(['helper', 'plain'].map(addBot));
  await set('root', 'helper');
  for (const node of [team.follower, team.leader]) {
    assert.deepEqual(
      (await call('helper', 'ListUsers', { prefix: 'ann' }, node)).users.map(({ userId, roles }) => [userId, roles]),
      [['ann', []]],
    );
    const person = node === team.leader ? 'root' : 'ann';
    const {
      channel: { channelId },
      created,
    } = await call('helper', 'OpenDirect', { userIds: [person] }, node);
    assert.ok(created);
    await call('helper', 'SendMessage', { channelId, payload: base64('hello') }, node);
    assert.equal((await call(person, 'ReadHistory', { channelId }, node)).messages.at(-1).authorId, 'helper');
    const refused = [
      ['plain', 'ListUsers', {}],
      ['plain', 'OpenDirect', { userIds: ['ann'] }],
      ['helper', 'CreatePrivateChannel', { name: 'x' }],
      ['helper', 'ListUsers', { filter: 'DISABLED' }],
    ];
    for (const [who, method, request] of refused)
      assert.equal(await outcomeOf(call(who, method, request, node)), FORBIDDEN, `${who} ${method}`);
  }
});

test('a guest sees only the commands of bots in their channels', async () => {
  await addBot('poll');
  await set('root', 'poll', ['vote']);
  await team.join('gia');
  await call('root', 'SetGuest', { userId: 'gia', isGuest: true });
  await call('ann', 'AddChannelMembers', { channelId: 'a', userIds: ['gia'] });
  assert.deepEqual(await call('gia', 'ListCommands', {}), { commands: [] });
  await call('poll', 'JoinChannel', { channelId: 'a' });
  assert.deepEqual(
    (await call('gia', 'ListCommands', {})).commands.map(({ name }) => name),
    ['vote'],
  );
});

test('a disabled app keeps its names but is not listed, and an erased one frees them', async () => {
  await Promise.all(['old', 'heir'].map(addBot));
  const disable = (isDisabled) => call('root', 'SetDisabled', { userId: 'old', isDisabled });
  await set('root', 'old', ['first', 'second']);
  await disable(true);
  assert.deepEqual(await namesOf('old'), []);
  assert.equal(await outcomeOf(set('root', 'heir', ['first'])), TAKEN);
  await set('root', 'old', ['second']);
  await set('root', 'heir', ['first']);
  await disable(false);
  assert.deepEqual(await namesOf('old'), ['second']);
  await disable(true);
  await call('root', 'EraseUser', { userId: 'old' });
  await set('root', 'heir', ['first', 'second']);
  assert.equal(await outcomeOf(set('root', 'old')), 'NOT_FOUND USER_NOT_FOUND');
});

test('raftogramctl adds an app, and sets and lists commands, which a backup holds', async () => {
  const token = saveSecret(team.cluster.dir, 'root.token', team.root.authorization.slice('Bearer '.length));
  const run = (args, code = 0) =>
    ctl(['-addr', team.follower.grpc, '-timeout', '30s', '-token-file', token, ...args], { code });
  const { stdout, stderr } = await run(['app', 'add', 'zed', '/zap:TARGET:Zaps it: twice', '-name', 'Zed']);
  assert.match(stderr, /would send this token to slack\.com/);
  const [, secret] =
    /^SLACK_API_URL=http:\/\/[^/]+\/slack\/api\/\nSLACK_BOT_TOKEN=xoxb-(rgt_\S+)\nSLACK_APP_TOKEN=xapp-\1\n$/.exec(
      stdout,
    );
  users.zed = bearer(secret);
  const { user } = await call('zed', 'WhoAmI', {});
  assert.deepEqual([user.displayName, user.roles], ['Zed', ['bot']]);
  assert.match((await run(['app', 'list'])).stdout, /\nzap +zed +TARGET +Zaps it: twice\n$/);
  assert.equal(
    (await run(['app', 'set', 'zed', ...Array.from({ length: 50 }, (_, i) => `z${i}`)])).stdout,
    'zed is an app with 50 commands\n',
  );
  await run(['app', 'set', 'zed', 'zip::Packs']);
  assert.deepEqual(JSON.parse((await run(['app', 'list', '-o', 'json'])).stdout).commands.at(-1), {
    name: 'zip',
    hint: '',
    description: 'Packs',
    botId: 'zed',
  });

  assert.match((await run(['app', 'add', 'late', 'zip'], 1)).stderr, /nothing was changed: .* belongs to zed/);
  assert.equal(await outcomeOf(set('root', 'late', ['zip'])), 'NOT_FOUND USER_NOT_FOUND');
  await run(['app', 'add', 'late']);
  assert.match((await run(['app', 'list'])).stdout, /^- +late\b/m);
  assert.match((await run(['app', 'token', 'late'])).stdout, /^SLACK_BOT_TOKEN=xoxb-rgt_/m);
  assert.match((await run(['app', 'token', ''], 2)).stderr, /id is empty/);

  const file = `${team.cluster.dir}/apps.backup`;
  await run(['backup', 'save', file]);
  await ctl(['backup', 'verify', file]);
  assert.match((await run(['backup', 'export', file, '-all'])).stdout, /"zed".*"commands":\["zip","","Packs"\]/);

  await Promise.all(
    Array.from({ length: 100 }, async (_, i) => {
      await call('root', 'CreateBot', { userId: `filler${i}`, roles: ['bot'] });
      await set('root', `filler${i}`).catch((error) => assert.match(error.message, /TOO_MANY_APPS/));
    }),
  );
  assert.match((await run(['app', 'add', 'surplus'], 1)).stderr, /nothing was changed: .*TOO_MANY_APPS/);
  assert.deepEqual((await call('root', 'GetUsers', { userIds: ['surplus'] })).users, []);
});
