// -salvage -skip-damaged: the end of the log gives nobody more access than it did with the lost records.
// Long: it salvages and restores a node for each kind of command.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { SignOnTeam } from '../lib/sign_on.mjs';
import { enableTotp, totp } from '../lib/totp.mjs';

const PAGE_BYTES = 4096;
const ROLES = `    talker: {channels: {"*": [read, send, create]}, conversations: [create]}
    auditor: {conversations: [access]}
    boss: {channels: {"*": [read, send, create, manage]}, conversations: [create, manage], cluster: [users, operate]}`;

let site;
let cluster;
let node;
let healthy; // a copy of the data_dir
const people = {};
const ids = {};

const call = (who, method, request) => site.team.connect(node, people[who] ?? {}, method, request);
const outcome = (...args) => outcomeOf(call(...args));
const signOn = (sub) => site.browser().logIn({ sub, preferred_username: sub });
const userOf = async (userId) => (await call('boss', 'GetUsers', { userIds: [userId] })).users[0];
const enable = (userId) => outcome('boss', 'SetDisabled', { userId, isDisabled: false });
const canRead = async (who, channelId) => (await outcome(who, 'ReadHistory', { channelId })) === 'OK';
const send = (who, channelId) => outcome(who, 'SendMessage', { channelId, payload: btoa('in the log') });
const hasSent = async (who, channelId) =>
  (await call(who, 'ReadHistory', { channelId })).messages.some(({ payload }) => payload === btoa('in the log'));

// Records, by the size of their keys, their tag and their end.
const account = (id) => ({ size: 3 + id.length, tag: 'au', end: id });
const member = (id) => ({ size: 23, tag: 'pm', end: createHash('sha256').update(id).digest().subarray(0, 12) });
const standing = (id) => ({ ...member(id), size: 15, tag: 'as' });
const CONVERSATIONS = { size: 11, tag: 'pc' };
const IDENTITIES = { size: 35, tag: 'ax' };
const TOKENS = { size: 15, tag: 'ct' };
const HASH_KEY = { size: 3, tag: 'ak' };

function damage(
  bytes,
  {
    size,
    tag,
    end = '',
    isWholePage = false,
    isCutOff = false,
    isTraceless = false,
    isSwapped = false,
    offsets = [3, 4],
  },
) {
  const start = Buffer.from(`${String.fromCharCode(size)}\0\0${tag}`);
  for (let at = bytes.indexOf(start); at >= 0; at = bytes.indexOf(start, at + 1)) {
    const [page, value] = [at & -PAGE_BYTES, at + 2 + size];
    const isInLeaf = bytes.readUInt16LE(page + 10) === 2;
    if (!isInLeaf || !bytes.subarray(value - end.length, value).equals(Buffer.from(end))) continue;
    for (const i of offsets) bytes[value + i] ^= 4;
    if (isWholePage) bytes.fill(0, page, page + PAGE_BYTES);
    if (isSwapped)
      bytes
        .subarray(page + 16, page + 20)
        .swap32()
        .swap16(); // the first two rows
    if (isCutOff) bytes.writeUInt16LE(18, page + 12); // the page seems to have one row
    if (isTraceless) bytes.writeUInt16LE(PAGE_BYTES, page + 14); // and no space that others have used
  }
  return bytes;
}

async function serve() {
  await cluster.ready(cluster.startNode(0));
  await node.process.event('provider_keys_fetched');
}

const salvage = () => runDaemon(['-config', node.configPath, '-salvage', join(cluster.dir, 'backup'), '-skip-damaged']);

// Leaves the test's commands only in the log, and serves what a salvage makes of that. Resolves to the report.
async function lose(...records) {
  const out = join(cluster.dir, 'backup');
  await cluster.stopNode(0);
  writeFileSync(
    join(node.dataDir, 'store/data.mdb'),
    records.reduce(damage, readFileSync(join(healthy, 'store/data.mdb'))),
  );
  rmSync(out, { force: true });
  const { code, stderr } = await salvage();
  assert.equal(code, 3, stderr);
  assert.equal((await ctl(['backup', 'verify', out])).stderr, '');
  rmSync(node.dataDir, { recursive: true });
  assert.equal((await runDaemon(['-config', node.configPath, '-restore', out, '-keep-credentials'])).code, 0);
  await serve();
  return stderr;
}

async function addPeople() {
  for (const id of ['boss', 'auditor']) people[id] = bearer(site.team.issuer.token(id, [id]));
  for (const id of ['ann', 'bob', 'cyd', 'gus']) people[id] = await site.team.join(id, ['talker']);
  for (const id of ['jay', 'out']) people[id] = bearer(site.team.issuer.token(id, ['talker']));
  await call('out', 'CreateChannel', { channelId: 'named' });
  await send('out', 'named');
  // These put whole pages between the accounts and the members.
  await Promise.all(Array.from({ length: 60 }, () => call('boss', 'CreateInvite')));
  for (const [userId, isDisabled] of [
    ['jay', true],
    ['jay', false],
    ['out', true],
  ])
    await call('boss', 'SetDisabled', { userId, isDisabled });
  people.adm = await site.team.join('adm', ['admin']);
  await call('boss', 'SetGuest', { userId: 'gus', isGuest: true });
  people.fay = await site.team.join('fay', ['talker']);
  ids.factor = await enableTotp((method, request) => call('fay', method, request));
  ids.setup = await call('cyd', 'BeginTotp', { password: PASSWORD });
  ids.reset = (await call('adm', 'CreateInvite', { userId: 'bob' })).code;
  for (const sub of ['dis', 'eve', 'sam']) await signOn(sub);
  await call('boss', 'LinkIdentity', { userId: 'dis', subject: 'second' });
  await call('boss', 'ImportUser', { sourceKey: 'u', userId: 'ivy' });
  for (const userId of ['dis', 'eve', 'ivy']) await call('boss', 'SetDisabled', { userId, isDisabled: true });
  for (const userId of ['eve', 'ivy'])
    await until('the erasure', async () => !(await call('boss', 'EraseUser', { userId })).isErasing);
}

async function addChannels() {
  for (const name of ['pair', 'late', 'archived', 'passed']) {
    ids[name] = (await call('ann', 'CreatePrivateChannel', { name, memberIds: ['bob'] })).channel.channelId;
    await call('ann', 'SendMessage', { channelId: ids[name], payload: btoa('secret') });
  }
  // These put whole pages between the settings, the members of `news`, and the membership index.
  for (const name of ['before', 'news', 'after']) {
    const memberIds = name === 'news' ? ['bob', 'fay'] : ['sam', 'adm', 'root'];
    for (let i = 0; i < (name === 'news' ? 1 : 14); i++)
      ids[name] = (
        await call(name === 'news' ? 'ann' : 'boss', 'CreatePrivateChannel', { name, memberIds })
      ).channel.channelId;
  }
  await call('ann', 'SetChannelPolicy', {
    channelId: ids.news,
    policy: { posting: 'RESTRICTED', mentioningEveryone: 'RESTRICTED', posterIds: ['fay'] },
  });
  ids.ofJay = (await call('jay', 'CreatePrivateChannel', { memberIds: ['bob'] })).channel.channelId;
  await call('boss', 'AddChannelMembers', { channelId: ids.late, userIds: ['cyd'] });
  await call('ann', 'SetChannelOwner', { channelId: ids.passed, userId: 'bob' });
  for (const channelId of ['shared', 'closed']) await call('ann', 'CreateChannel', { channelId });
  await call('boss', 'AddChannelMembers', { channelId: 'shared', userIds: ['gus'] });
  for (const channelId of [ids.archived, 'closed'])
    await call('ann', 'ArchiveChannel', { channelId, isArchived: true });
}

before(async () => {
  site = await SignOnTeam.start({ size: 1, auth: ROLES });
  ({ cluster } = site.team);
  [node] = cluster.nodes;
  await addPeople();
  await addChannels();
  await call('boss', 'Compact');
  await cluster.stopNode(0);
  healthy = join(cluster.dir, 'healthy');
  cpSync(node.dataDir, healthy, { recursive: true, filter: (path) => !path.endsWith('reserve') });
});

beforeEach(async () => {
  rmSync(node.dataDir, { recursive: true });
  cpSync(healthy, node.dataDir, { recursive: true });
  await serve();
});

afterEach(async () => {
  if (node.process.isRunning) await cluster.kill(0);
  cluster.closeClients();
});

after(() => site.destroy());

for (const [what, records, sub] of [
  ['an account with two identities', account('dis'), 'second'],
  ['an identity', IDENTITIES, 'second'],
  ['the key of erased identities', HASH_KEY, 'eve'],
  ['a page of identities', { ...IDENTITIES, isWholePage: true }, 'second'],
  ['rows that leave no trace', { size: 35, tag: 'az', isCutOff: true, isTraceless: true }, 'eve'],
]) {
  test(`a refused login creates no account after the loss of ${what}`, async () => {
    await enable('sso:newcomers');
    assert.equal((await signOn(sub)).status, 403);
    await lose(records);
    assert.equal((await signOn(sub)).status, 403);
  });
}

test('a login that is the only entry creates no account either, and is named', async () => {
  assert.equal((await signOn('second')).status, 403);
  const report = await lose(account('dis'));
  assert.equal((await signOn('second')).status, 403);
  assert.match(report, /entry \d+ is left out.*operation=enrol/);
});

test('the identity of a disabled person is not linked to another account', async () => {
  assert.match(await outcome('boss', 'LinkIdentity', { userId: 'cyd', subject: 'second' }), /IDENTITY_TAKEN/);
  await lose(account('dis'));
  assert.equal((await signOn('second')).status, 403);
});

test('an erased account is not enabled', async () => {
  assert.notEqual(await enable('eve'), 'OK');
  await lose(account('eve'));
  assert.equal((await userOf('eve')).isDisabled, true);
});

test('an import does not bring an erased person back', async () => {
  await call('boss', 'ImportUser', { sourceKey: 'u', userId: 'ivy' });
  await lose(HASH_KEY);
  assert.equal(await userOf('ivy2'), undefined);
});

test('a used reset link stays used', async () => {
  const { code } = await call('boss', 'CreateInvite', { userId: 'cyd' });
  await call('nobody', 'Register', { code, password: PASSWORD });
  await lose(account('cyd'));
  assert.equal(await enable('cyd'), 'OK');
  assert.match(await outcome('nobody', 'Register', { code, password: PASSWORD }), /INVITE_INVALID/);
});

test('the sessions that a new password has ended stay ended', async () => {
  people.other = bearer((await call('nobody', 'Login', { userId: 'cyd', password: PASSWORD })).token);
  await call('other', 'ChangePassword', { oldPassword: PASSWORD, newPassword: `new ${PASSWORD}` });
  const report = await lose(account('cyd'));
  assert.equal(await enable('cyd'), 'OK');
  assert.match(await outcome('cyd', 'WhoAmI'), /^UNAUTHENTICATED/);
  assert.match(report, /entry \d+ is refused.*operation=set_password/);
});

test('nobody registers the id of an account on a lost page', async () => {
  const { code } = await call('boss', 'CreateInvite');
  assert.match(await outcome('nobody', 'Register', { code, userId: 'sam', password: PASSWORD }), /USER_EXISTS/);
  assert.match(await lose({ ...account('sam'), isWholePage: true }), /account "\w+": now disabled/);
  assert.match(await outcome('nobody', 'Login', { userId: 'sam', password: PASSWORD }), /LOGIN_FAILED/);
});

test('a refused erasure does not erase a lost account', async () => {
  assert.match(await outcome('boss', 'EraseUser', { userId: 'cyd' }), /USER_ENABLED/);
  await lose(account('cyd'));
  assert.equal(await enable('cyd'), 'OK');
});

test('a password that was reset with a lost link stays invalid', async () => {
  await call('nobody', 'Register', { code: ids.reset, password: `new ${PASSWORD}` });
  assert.match(await lose(TOKENS), /log: entry/);
  assert.match(await outcome('nobody', 'Login', { userId: 'bob', password: PASSWORD }), /LOGIN_FAILED/);
  await call('nobody', 'Register', {
    code: (await call('boss', 'CreateInvite', { userId: 'bob' })).code,
    password: PASSWORD,
  });
});

test('a new password or second factor ends the old ways in, though the factor is lost', async () => {
  await call('cyd', 'ConfirmTotp', { code: totp(ids.setup.secret) });
  const { code } = await call('boss', 'CreateInvite', { userId: 'fay' });
  await call('nobody', 'Register', { code, password: `new ${PASSWORD}`, secondFactor: totp(ids.factor.secret, 1) });
  await lose({ size: 6, tag: 'Tf' }, { size: 6, tag: 'cb' });
  assert.notEqual(await outcome('nobody', 'Login', { userId: 'cyd', password: PASSWORD }), 'OK');
  assert.match(await outcome('fay', 'WhoAmI'), /^UNAUTHENTICATED/);
});

for (const [method, request] of [
  ['SetDisabled', { isDisabled: true }],
  ['SetRoles', { roles: ['member'] }],
  ['SetGuest', { isGuest: true }],
]) {
  test(`${method} demotes an admin, though the other one is lost`, async () => {
    await call('boss', method, { userId: 'adm', ...request });
    await lose(account('root'));
    assert.match(await outcome('adm', 'CreateInvite'), /^(UNAUTHENTICATED|PERMISSION_DENIED)/);
  });
}

test('a member does not take the channel of an owner whom a loss has disabled', async () => {
  const assertRefused = async () => {
    for (const channelId of [ids.pair, ids.ofJay])
      assert.match(await outcome('bob', 'SetChannelOwner', { channelId, userId: 'bob' }), /^PERMISSION_DENIED/);
  };
  await assertRefused();
  await lose(account('ann'), standing('jay'));
  await assertRefused();
});

test('a record is restricted though its damaged key names another', async () => {
  await lose({ ...standing('out'), offsets: [-2, -1] }, { ...account('cyd'), offsets: [-1, 0] });
  assert.deepEqual([await canRead('out', 'shared'), (await userOf('cyd'))?.isDisabled], [false, true]);
});

test('an unreadable page does not hide the loss of rows elsewhere', async () => {
  await lose({ ...standing('out'), isCutOff: true }, { ...member('cyd'), isWholePage: true });
  assert.equal(await canRead('out', 'shared'), false);
});

test('a lost member who was added twice does not get the earlier history', async () => {
  await call('ann', 'AddChannelMembers', { channelId: ids.late, userIds: ['cyd'] });
  const seesSecret = async () =>
    (await canRead('cyd', ids.late)) &&
    (await call('cyd', 'ReadHistory', { channelId: ids.late })).messages.some(
      ({ payload }) => payload === btoa('secret'),
    );
  assert.equal(await seesSecret(), false);
  await lose(member('cyd'));
  assert.equal(await seesSecret(), false);
});

test('nobody is added to a channel that was archived', async () => {
  assert.match(await outcome('ann', 'AddChannelMembers', { channelId: ids.archived, userIds: ['cyd'] }), /ARCHIVED/);
  assert.match(await outcome('boss', 'AddChannelMembers', { channelId: 'closed', userIds: ['gus'] }), /ARCHIVED/);
  await lose(CONVERSATIONS);
  assert.deepEqual([await canRead('cyd', ids.archived), await canRead('gus', 'closed')], [false, false]);
});

test('those whom a lost owner has removed stay out, and the channel stays', async () => {
  for (const channelId of [ids.pair, ids.late]) await call('ann', 'RemoveChannelMember', { channelId, userId: 'bob' });
  assert.notEqual(await outcome('bob', 'AddChannelMembers', { channelId: ids.pair, userIds: ['cyd'] }), 'OK');
  await lose(member('ann'));
  assert.deepEqual(
    [await canRead('bob', ids.pair), await canRead('bob', ids.late), await canRead('cyd', ids.pair)],
    [false, false, false],
  );
  assert.ok(await canRead('cyd', ids.late));
  await call('boss', 'AddChannelMembers', { channelId: ids.pair, userIds: ['ann'] });
});

test('removed members and guests stay out when it is lost who owned the channel', async () => {
  await call('bob', 'RemoveChannelMember', { channelId: ids.passed, userId: 'ann' });
  await call('ann', 'RemoveChannelMember', { channelId: 'shared', userId: 'gus' });
  assert.notEqual(await outcome('cyd', 'RemoveChannelMember', { channelId: ids.pair, userId: 'bob' }), 'OK');
  await lose(CONVERSATIONS);
  assert.deepEqual(
    [await canRead('ann', ids.passed), await canRead('gus', 'shared'), await canRead('bob', ids.pair)],
    [false, false, true],
  );
});

test('a channel that its lost creator has hidden is not public again', async () => {
  await call('ann', 'MakeChannelPrivate', { channelId: 'shared', memberIds: ['bob'] });
  await call('ann', 'TrashChannel', { channelId: 'closed' });
  const report = await lose(CONVERSATIONS);
  assert.deepEqual([await canRead('cyd', 'shared'), await canRead('cyd', 'closed')], [false, false]);
  assert.match(report, /into the trash.*"shared"/);
  await call('boss', 'RestoreChannel', { channelId: 'shared' });
});

test('what a lost owner has deleted or archived stays closed', async () => {
  await call('ann', 'DeleteChannel', { channelId: ids.pair });
  await call('ann', 'ArchiveChannel', { channelId: ids.late, isArchived: true });
  await lose(member('ann'));
  assert.deepEqual([await canRead('bob', ids.pair), /ARCHIVED/.test(await send('bob', ids.late))], [false, true]);
});

for (const [what, record] of [
  ['membership', member('ann')],
  ['conversation', CONVERSATIONS],
]) {
  test(`what an owner has deleted or purged is hidden, but not destroyed, without the ${what}`, async () => {
    const { sequence } = await call('bob', 'SendMessage', { channelId: ids.pair, payload: btoa('in the log') });
    await call('ann', 'SendMessages', {
      messages: [{ channelId: ids.pair, kind: 'DELETE', targetSequence: sequence }],
    });
    await call('ann', 'PurgeChannel', { channelId: ids.late, upToSequence: '1' });
    await lose(record);
    assert.deepEqual([await canRead('bob', ids.pair), await canRead('bob', ids.late)], [false, false]);
    await call('boss', 'RestoreChannel', { channelId: ids.pair });
    assert.ok(await hasSent('bob', ids.pair));
  });
}

test('the messages and deletions of a lost member count until the removal', async () => {
  const channelId = ids.pair;
  const { sequence } = await call('bob', 'SendMessage', { channelId, payload: btoa('regret') });
  await call('bob', 'SendMessages', {
    messages: [
      { channelId, payload: btoa('kept') },
      { channelId, kind: 'DELETE', targetSequence: sequence },
    ],
  });
  await call('ann', 'RemoveChannelMember', { channelId, userId: 'bob' });
  assert.notEqual(await send('bob', channelId), 'OK');
  await lose(member('bob'));
  const { messages } = await call('ann', 'ReadHistory', { channelId });
  assert.deepEqual(
    messages.filter(({ authorId, payload }) => authorId === 'bob' && payload).map(({ payload }) => atob(payload)),
    ['kept'],
  );
});

for (const [what, records] of [
  ['records', ['ann', 'bob', 'fay'].map(member)],
  ['page', [{ ...member('fay'), isWholePage: true }]],
]) {
  test(`a policy decides about the messages of members as it did with their lost ${what}`, async () => {
    const channelId = ids.news;
    const history = async () => (await call('auditor', 'ReadHistory', { channelId })).messages;
    const { sequence } = await call('ann', 'SendMessage', {
      channelId,
      payload: btoa('news'),
      mentioned: { isEveryone: true },
    });
    const reply = {
      channelId,
      payload: btoa('reply'),
      targetSequence: sequence,
      inThread: true,
      mentioned: { isEveryone: true },
    };
    await call('bob', 'SendMessage', reply);
    await call('bob', 'SendMessages', { messages: [reply, reply] });
    for (const who of ['bob', 'fay', 'jay']) await send(who, channelId);
    await call('ann', 'SetChannelOwner', { channelId, userId: 'bob' });
    for (const who of ['ann', 'bob']) await send(who, channelId);
    const sent = await history();
    assert.deepEqual(
      sent.map(({ authorId }) => authorId),
      ['ann', 'bob', 'bob', 'bob', 'fay', 'bob'],
    );
    assert.equal(/cannot be checked for outdated/.test(await lose(...records)), what === 'page');
    assert.deepEqual(await history(), sent);
  });
}

test('an outdated record is reported, also beside a damaged one', async () => {
  await call('boss', 'SetDisabled', { userId: 'jay', isDisabled: true });
  await call('boss', 'Compact');
  await cluster.stopNode(0);
  const path = join(node.dataDir, 'store/data.mdb');
  const [old, bytes] = [join(healthy, 'store/data.mdb'), path].map((file) => readFileSync(file));
  const key = Buffer.concat([Buffer.from('\x0f\0\0as'), standing('jay').end]);
  const places = function* (file) {
    for (let at = file.indexOf(key); at >= 0; at = file.indexOf(key, at + 1))
      if (file.readUInt16LE((at & -PAGE_BYTES) + 10) === 2) yield at;
  };
  const [from] = places(old);
  const row = old.subarray(from - 6, from + key.length + old.readUInt32LE(from - 6));
  for (const at of places(bytes)) row.copy(bytes, at - 6);
  for (const records of [[member('cyd')], []]) {
    rmSync(join(cluster.dir, 'backup'), { force: true });
    writeFileSync(path, records.reduce(damage, Buffer.from(bytes)));
    const { code, stderr } = await salvage();
    assert.equal(code, 3, stderr);
    assert.match(stderr, /may be back/);
  }
});

test('rows that are only out of order cost nothing', async () => {
  assert.doesNotMatch(await lose({ ...account('cyd'), offsets: [], isSwapped: true }), /disabled|outdated/);
  assert.ok(await canRead('boss', 'shared'));
});

test('what was refused under a known owner stays without effect, but not what a lost successor has done', async () => {
  const refused = [
    await outcome('bob', 'PurgeChannel', { channelId: ids.pair, upToSequence: '1' }),
    await outcome('bob', 'RemoveChannelMember', { channelId: ids.pair, userId: 'ann' }),
    await outcome('cyd', 'RemoveChannelMember', { channelId: ids.late, userId: 'bob' }),
  ];
  assert.deepEqual(
    refused,
    refused.map(() => 'PERMISSION_DENIED FORBIDDEN'),
  );
  await send('bob', ids.late);
  await call('ann', 'SetChannelOwner', { channelId: ids.late, userId: 'bob' });
  await call('bob', 'RemoveChannelMember', { channelId: ids.late, userId: 'cyd' });
  await lose(member('bob'));
  assert.deepEqual(
    [await canRead('ann', ids.pair), await hasSent('ann', ids.late), await canRead('cyd', ids.late)],
    [true, true, false],
  );
});

test('a channel outlasts the departure of the only member who is not lost', async () => {
  await call('bob', 'RemoveChannelMember', { channelId: ids.pair, userId: 'bob' });
  await lose(member('ann'));
  assert.equal(await canRead('bob', ids.pair), false);
  await call('boss', 'AddChannelMembers', { channelId: ids.pair, userIds: ['ann'] });
});

test('a refused deletion costs neither the channel nor its later messages', async () => {
  for (const [who, method, channelId] of [
    ['cyd', 'TrashChannel', 'shared'],
    ['ann', 'DeleteChannel', ids.passed],
  ]) {
    assert.match(await outcome(who, method, { channelId }), /^PERMISSION_DENIED/);
    assert.equal(await send('bob', channelId), 'OK');
  }
  await lose(CONVERSATIONS);
  const { channels } = await call('boss', 'ListTrash');
  assert.deepEqual(
    channels.map(({ deleteUnixMs }) => deleteUnixMs),
    ['0', '0'],
  );
  for (const channelId of ['shared', ids.passed]) await outcome('boss', 'RestoreChannel', { channelId });
  assert.deepEqual(
    [await hasSent('bob', 'shared'), (await canRead('bob', ids.passed)) && (await hasSent('bob', ids.passed))],
    [true, true],
  );
});

for (const isWholePage of [false, true]) {
  test(`channels on a ${isWholePage ? 'lost' : 'damaged'} page of settings are archived after their last messages`, async () => {
    assert.equal(await send('bob', 'shared'), 'OK');
    await enable('dis');
    await lose({ ...CONVERSATIONS, isWholePage });
    assert.match(await send('boss', 'closed'), /ARCHIVED/);
    assert.notEqual(await send('bob', ids.archived), 'OK');
    assert.deepEqual([await hasSent('boss', 'shared'), (await userOf('dis')).isDisabled], [true, false]);
  });
}

test('commands that the loss does not concern are applied', async () => {
  people.new = bearer((await signOn('new')).token);
  await call('ann', 'AddChannelMembers', { channelId: ids.pair, userIds: ['cyd'] });
  await enable('dis');
  assert.doesNotMatch(await lose(account('sam')), /log: entry/);
  assert.deepEqual(
    [await outcome('new', 'WhoAmI'), await canRead('cyd', ids.pair), (await signOn('second')).status],
    ['OK', true, 200],
  );
});
