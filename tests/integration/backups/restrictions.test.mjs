// A restore lets nobody back in whom the series knows to be out, and grants nothing.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { Command, ctl } from '../lib/ctl.mjs';
import { chunksIn, whileDamaged } from '../lib/damaged_series.mjs';
import { APPLICATION_ROLES, addEndUser, endUserToken } from '../lib/end_users.mjs';
import { upload } from '../lib/files.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { MockProvider } from '../lib/mock_provider.mjs';
import { section, take } from '../lib/schedules.mjs';
import { Browser, PUBLIC_URL } from '../lib/sign_on.mjs';
import { enableTotp } from '../lib/totp.mjs';

const ROLES = `    talker: {channels: {"*": [read, send, create]}, conversations: [create]}
    intern: {channels: {"*": [read, send], "board*": []}}
    boss: {channels: {"*": [read, send, create, moderate, manage]}, conversations: [manage, access], cluster: [users]}
${APPLICATION_ROLES}`;
const NEW_PASSWORD = 'not the stolen one';
const SINCE = [
  'a subject without an account is blocked',
  'ann is erased, with their messages',
  'channel "board" is private',
  'channel "hr" was made private since, and is in the trash: it is public once you restore it from there',
  'dan is no longer admin',
  'eve is disabled',
  'gil is a guest',
  'gus is removed from channel "shared"',
  'hold case is up to date',
  'ian is no longer member',
  'kim is erased',
  'lea is disabled',
  'lou is erased',
  'nobody is left in channel "solo": to give a new member its history, add them with conversations: [access]',
  'pam has the newer password',
  'private channel "gone" was deleted since, and is back with its earlier members: check them',
  'rex is removed from channel "plans"',
  'rex is removed from channel "solo"',
  'sam has the newer single sign-on',
  'sue is removed from channel "plans"',
  'sue is removed from group oncall',
  'tom has the newer second factor',
  'una is no longer reader, and has no role',
  'val has the newer single sign-on',
  'val is disabled',
  'vic came later as a guest, and is one without channels',
  'zoe has used recovery codes',
];

let team, node, provider, config, out, boss, earlier, middle, plans, solo, board, gone, recoveryCodes, usedCode;
const people = {};
const customers = {}; // user ids

const call = (caller, method, request) => team.connect(node, caller, method, request);
const outcome = (...args) => outcomeOf(call(...args));
const subject = (name, role) => bearer(team.issuer.token(name, [role]));
const signOn = (sub) => new Browser(node, provider).logIn({ sub, preferred_username: sub });
const say = (caller, channelId, text) => call(caller, 'SendMessage', { channelId, payload: btoa(text) });
const isWarning = (text) => /^the newest backup is damaged|could not be/.test(text);
const userOf = async (userId) => (await call(boss, 'GetUsers', { userIds: [userId] })).users?.[0];
const createPrivate = async (caller, name, memberIds) =>
  (await call(caller, 'CreatePrivateChannel', { name, memberIds })).channel.channelId;

async function textsOf(caller, channelId) {
  const { messages } = await call(caller, 'ReadHistory', { channelId });
  return messages.filter(({ kind, payload }) => kind === 'MESSAGE' && payload).map(({ payload }) => atob(payload));
}

async function erase(userId, eraseMessages) {
  await call(boss, 'SetDisabled', { userId, isDisabled: true });
  await until('the erasure', async () => !(await call(boss, 'EraseUser', { userId, eraseMessages })).isErasing);
}

async function admit() {
  for (const id of 'ann bob eve gil gus kim pam rex sue tom zoe'.split(' '))
    people[id] = await team.join(id, ['talker']);
  for (const [id, role] of Object.entries({ dan: 'admin', ian: 'member', una: 'reader', max: 'member' }))
    people[id] = await team.join(id, [role]);
  for (const name of ['early', 'erased']) customers[name] = (await addEndUser(team, `c:${name}`)).userId;
  await signOn('sam');
  await call(boss, 'CreateUser', { userId: 'val' });
  [usedCode] = (await enableTotp((method, request) => call(people.zoe, method, request))).recoveryCodes;
  gone = await createPrivate(people.bob, 'gone', []);
  for (const channelId of ['board', 'shared', 'mistake', 'hr']) await call(people.bob, 'CreateChannel', { channelId });
  for (const id of ['ann', 'kim']) await say(people[id], 'a', `by ${id}`);
  await say(people.kim, 'mistake', 'deleted by mistake');
  await call(people.gil, 'JoinChannel', { channelId: 'a' });
  await call(boss, 'SetGuest', { userId: 'gus', isGuest: true });
  await call(boss, 'AddChannelMembers', { channelId: 'shared', userIds: ['gus'] });
  plans = await createPrivate(people.rex, 'plans', ['bob', 'pam']);
  solo = await createPrivate(people.rex, 'solo', []);
  await say(people.rex, solo, 'kept for the next owner');
  await call(boss, 'SetGroup', { groupId: 'oncall', memberIds: ['sue', 'bob'] });
  await call(boss, 'SetGroupChannels', { groupId: 'oncall', channelIds: [plans] });
  await until('the group', async () => (await outcome(people.sue, 'ReadHistory', { channelId: plans })) === 'OK');
}

async function restrict() {
  for (const sub of ['lea', 'lou', 'vic']) await signOn(sub);
  await call(boss, 'SetGuest', { userId: 'vic', isGuest: true });
  const hr = (await call(people.bob, 'MakeChannelPrivate', { channelId: 'hr' })).channel.channelId;
  await call(boss, 'LinkIdentity', { userId: 'val', subject: 'valerie' });
  await call({}, 'Login', { userId: 'zoe', password: PASSWORD, secondFactor: usedCode });
  await call(people.rex, 'SetChannelOwner', { channelId: plans, userId: 'pam' });
  for (const userId of ['eve', 'lea', 'val', 'blocked']) await call(boss, 'SetDisabled', { userId, isDisabled: true });
  await erase('ann', true);
  await erase('kim', false);
  await erase('lou', false);
  await erase(customers.erased, false);
  customers.late = (await addEndUser(team, 'c:late')).userId;
  customers.again = (await addEndUser(team, 'c:erased')).userId;
  for (const userId of [customers.early, customers.late, customers.again]) {
    await call(boss, 'SetDisabled', { userId, isDisabled: true });
    SINCE.push(`${userId} is disabled`);
  }
  SINCE.push(`${customers.erased} is erased`);
  SINCE.sort();
  for (const [userId, role] of Object.entries({ dan: 'member', ian: 'intern', una: 'intern', max: 'admin' }))
    await call(boss, 'SetRoles', { userId, roles: [role] });
  await call(people.pam, 'ChangePassword', { oldPassword: PASSWORD, newPassword: NEW_PASSWORD });
  ({ recoveryCodes } = await enableTotp((method, request) => call(people.tom, method, request)));
  await call(boss, 'LinkIdentity', { userId: 'sam', subject: 'sam-again' });
  await call(boss, 'SetGuest', { userId: 'gil', isGuest: true });
  await call(boss, 'RemoveChannelMember', { channelId: 'shared', userId: 'gus' });
  await call(people.rex, 'AddChannelMembers', { channelId: solo, userIds: ['max'] });
  for (const channelId of [plans, solo]) await call(boss, 'RemoveChannelMember', { channelId, userId: 'rex' });
  await call(boss, 'SetGroup', { groupId: 'oncall', memberIds: ['bob'] });
  await until('the group', async () => (await outcome(people.sue, 'ReadHistory', { channelId: plans })) !== 'OK');
  board = (await call(people.bob, 'MakeChannelPrivate', { channelId: 'board', memberIds: ['max'] })).channel.channelId;
  for (const channelId of ['mistake', gone, hr]) await call(boss, 'DeleteChannel', { channelId });
  await call(boss, 'SetHold', { holdId: 'case', userIds: ['rex'], channelIds: [board] });
  await upload(node, 'a', randomBytes(20000), { name: 'later.bin', headers: people.bob });
}

before(async () => {
  provider = await MockProvider.start();
  let hasBackups = true;
  team = await Team.create({
    size: 1,
    auth: ROLES,
    extra: (_, dir) =>
      `  oidc: {issuer: "${provider.url}", client_id: chat}\nhttp: {public_url: "${PUBLIC_URL}"}\nfiles: {quota: 64MiB}\n` +
      (hasBackups ? section({ dir: join(dir, 'series') }) : ''),
  });
  const { cluster } = team;
  [node] = cluster.nodes;
  [config, out] = ['series.yaml', 'fetched'].map((name) => join(cluster.dir, name));
  await team.start();
  boss = subject('boss', 'boss');
  await admit();
  earlier = (await take(cluster, node)).backupId;
  await restrict();
  middle = (await take(cluster, node)).backupId;
  await team.join('new');
  await take(cluster, node);
  await cluster.stopNode(0);
  writeFileSync(config, readFileSync(node.configPath));
  hasBackups = false;
  cluster.writeConfigs();
});
after(() => Promise.all([team?.destroy(), provider?.down()]));

async function fetchBackup(id, ...flags) {
  const { code, stdout, stderr } = await new Command([
    'backup',
    'fetch',
    id,
    out,
    '-config',
    config,
    '-o',
    'json',
    ...flags,
  ]).exited;
  const { restrictions = [], stateHash } = JSON.parse(stdout);
  const texts = restrictions.map(({ text }) => text);
  assert.deepEqual(stderr.match(/(?<=^(since then|warning): ).*/gm)?.sort() ?? [], texts.sort());
  assert.equal(code, texts.some(isWarning) ? 4 : 0);
  return { texts, stateHash };
}

async function restore(...flags) {
  assert.equal((await ctl(['backup', 'verify', out])).stderr, '');
  if (node.process.isRunning) await team.cluster.stopNode(0);
  rmSync(node.dataDir, { recursive: true });
  const { code, stderr } = await runDaemon(['-config', node.configPath, '-restore', out, ...flags]);
  assert.equal(code, 0, stderr);
  team.cluster.startAll();
  await team.cluster.leader();
  await team.cluster.ready(node);
}

async function assertAllAreOut() {
  assert.deepEqual(await textsOf(boss, 'a'), ['by kim']);
  for (const userId of ['ann', 'eve', 'kim', 'pam', 'tom'])
    assert.notEqual(await outcome({}, 'Login', { userId, password: PASSWORD }), 'OK', userId);
  for (const userId of ['ann', 'kim', 'lou']) assert.ok((await userOf(userId)).isErased, userId);
  for (const sub of ['lea', 'lou', 'valerie']) assert.equal((await signOn(sub)).status, 403, sub);
  assert.notEqual((await signOn('sam')).userId, 'sam');
  assert.notEqual(await outcome(bearer((await signOn('vic')).token), 'ReadHistory', { channelId: 'a' }), 'OK');
  assert.notEqual(await outcome(subject('blocked', 'talker'), 'WhoAmI'), 'OK');
  for (const name of ['c:early', 'c:late', 'c:erased']) {
    for (const token of [bearer(endUserToken(team, name)), subject(name, 'talker')])
      assert.equal(await outcome(token, 'WhoAmI'), 'UNAUTHENTICATED USER_DISABLED', name);
  }
  assert.deepEqual((await userOf('dan')).roles, ['member']);
  assert.deepEqual((await userOf('ian')).roles, ['intern']);
  for (const [userId, channelId] of [
    ['rex', plans],
    ['rex', solo],
    ['sue', plans],
    ['sue', board],
    ['sue', 'board'],
    ['sue', 'hr'],
    ['gus', 'shared'],
    ['gil', 'shared'],
  ])
    assert.notEqual(
      await outcome(await team.login(userId), 'ReadHistory', { channelId }),
      'OK',
      `${userId} ${channelId}`,
    );
  const [{ userIds, channelIds }] = (await call(boss, 'ListHolds')).holds;
  assert.deepEqual([userIds, channelIds], [['rex'], [board]]);

  assert.notEqual(await outcome({}, 'Login', { userId: 'zoe', password: PASSWORD, secondFactor: usedCode }), 'OK');

  await call(await team.login('pam', NEW_PASSWORD), 'SetChannelOwner', { channelId: plans, userId: 'bob' });
  await call({}, 'Login', { userId: 'tom', password: PASSWORD, secondFactor: recoveryCodes[0] });
  assert.equal((await signOn('sam-again')).userId, 'sam');
  const bob = await team.login('bob');
  for (const channelId of [plans, board]) await say(bob, channelId, 'still here');
  await say(await team.login('gil'), 'a', 'still here');
}

test('the latest backup has the restrictions by itself', async () => {
  assert.deepEqual((await fetchBackup('latest')).texts, []);
  await restore();
  await assertAllAreOut();
});

test('an earlier backup gets them, the same each time, and nothing that was granted since', async () => {
  const first = await fetchBackup(earlier);
  assert.deepEqual(first.texts, SINCE);
  assert.deepEqual(await fetchBackup(earlier), first);
  await restore('-keep-credentials');
  for (const id of ['ann', 'eve', 'pam', 'tom']) assert.notEqual(await outcome(people[id], 'WhoAmI'), 'OK', id);
  await assertAllAreOut();
  assert.deepEqual((await userOf('max')).roles, ['member']);
  assert.equal(await outcome(people.una, 'SendMessage', { channelId: 'a' }), 'NOT_FOUND CHANNEL_NOT_FOUND');
  assert.equal(await userOf('new'), undefined);
  assert.deepEqual(await textsOf(people.bob, 'mistake'), ['deleted by mistake']);
  assert.notEqual(await outcome(people.max, 'ReadHistory', { channelId: solo }), 'OK');
  assert.deepEqual(await textsOf(boss, solo), ['kept for the next owner']);
  await call(boss, 'AddChannelMembers', { channelId: solo, userIds: ['max'] });
  assert.deepEqual(await textsOf(people.max, solo), ['kept for the next owner']);
});

test('-as-it-was leaves them out', async () => {
  assert.deepEqual((await fetchBackup(earlier, '-as-it-was')).texts, []);
  await restore();
  for (const userId of ['ann', 'eve', 'pam']) await team.login(userId);
  assert.deepEqual(await textsOf(await team.login('rex'), solo), ['kept for the next owner']);
});

const seriesDir = () => join(team.cluster.dir, 'series');
const isAfter = (id, path) => /\/(v1-)?([0-9a-f]{8}-[0-9a-f]{8})-[^/]*$/.exec(path)?.[2] > id;

// The indexes of the backups after this one, and then each chunk that those have added.
function damagesAfter(id) {
  const indexes = readdirSync(seriesDir(), { recursive: true })
    .filter((name) => /-index/.test(name))
    .map((name) => ({ path: join(seriesDir(), name), kind: 'index' }));
  const isLater = ({ path }) => isAfter(id, path);
  return [
    indexes.filter(isLater),
    ...chunksIn(seriesDir())
      .filter(isLater)
      .map((chunk) => [chunk]),
  ];
}

test('damage of the newest backup alone costs nothing that the one before it knows', async () => {
  for (const damaged of damagesAfter(middle)) {
    const { texts } = await whileDamaged(damaged, () => fetchBackup(earlier));
    assert.deepEqual(
      texts.filter((text) => !isWarning(text)),
      SINCE,
      damaged[0].kind,
    );
  }
});

test('any damage invents no restriction, and is named if it may cost one', async () => {
  const warned = new Set();
  for (const damaged of damagesAfter(earlier)) {
    const { texts } = await whileDamaged(damaged, () => fetchBackup(earlier));
    const invented = texts.filter(
      (text) => !isWarning(text) && !/is in the trash/.test(text) && !SINCE.some((known) => known.startsWith(text)),
    );
    assert.deepEqual(invented, [], damaged[0].kind);
    if (!texts.some(isWarning)) assert.deepEqual(texts, SINCE, damaged[0].kind);
    assert.equal((await ctl(['backup', 'verify', out])).stderr, '');
    warned.add(texts.some(isWarning));
  }
  assert.equal(warned.size, 2);
});
