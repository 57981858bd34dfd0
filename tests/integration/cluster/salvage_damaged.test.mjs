// -salvage -skip-damaged: damage costs only what it has hit, is named, and never widens access.
// Long: it damages a store in many ways.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { cpSync, existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { BUILD, runDaemon, until } from '../lib/cluster.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { APPLICATION_ROLES, addEndUser, callAsBackend, createRoom } from '../lib/end_users.mjs';
import { download, sha256, upload } from '../lib/files.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { enableTotp, totp } from '../lib/totp.mjs';

const PAGE_BYTES = 4096;
const MESSAGES = 2100; // beyond two of a channel's sums
const ROLES = `    owner: {channels: {"*": [read, send, create, manage, moderate]}, kv: {"*": [read, write]}, conversations: [create]}
    manager: {conversations: [manage]}
${APPLICATION_ROLES}`;
const BROKEN = randomBytes(150000);

let healthy; // a copy of the data_dir
let healthyHash;
let out;
const people = {};
const ids = {};

const call = (who, method, request) => team.connect(team.node, people[who], method, request);
const outcome = (...args) => outcomeOf(call(...args));
const history = async (who, channelId, more) =>
  (await call(who, 'ReadHistory', { channelId, limit: 1000, ...more })).messages;
const fetchFile = (file) => download(team.node, file.fileId, people.ann);
const daemon = (...flags) => runDaemon(['-config', team.node.configPath, ...flags]);
const verify = () => JSON.parse(execFileSync(join(BUILD, 'raftogramctl'), ['backup', 'verify', out, '-o', 'json']));
const subjectKey = (subject) => createHash('sha256').update(subject).digest().subarray(0, 12);
const bytesOf = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part, 'latin1')));

// Resolves to what was found or made.
async function runImport() {
  const { userId } = await call('root', 'ImportUser', { sourceKey: 'u', userId: 'ivy' });
  await call('root', 'ImportChannel', { sourceKey: 'c', channelId: 'old' });
  const messages = [{ sourceKey: 'm', authorId: 'ivy', timestampUnixMs: '1000', payload: base64('long ago') }];
  return [userId, (await call('root', 'ImportMessages', { channelId: 'old', messages })).results[0].outcome];
}

function editStore(edit) {
  const path = join(team.node.dataDir, 'store', 'data.mdb');
  const bytes = readFileSync(path);
  edit(bytes);
  writeFileSync(path, bytes);
}

// Flips a bit in `width` bytes at `offset` from each match. Free pages may hold more than one.
function damage(pattern, { offset = 0, width = 1, isWanted = () => true } = {}) {
  editStore((bytes) => {
    const places = [];
    for (let at = bytes.indexOf(pattern); at >= 0; at = bytes.indexOf(pattern, at + 1))
      if (isWanted(bytes, at)) places.push(at);
    assert.ok(places.length > 0, `the store lacks ${pattern}`);
    for (const at of places) for (let i = 0; i < width; i++) bytes[at + offset + i] ^= 4;
  });
}

// A branch page of LMDB has keys too, but no values behind them.
const isInLeaf = (bytes, at) => bytes.readUInt16LE(at - (at % 4096) + 10) === 2;

// Damages the values of the rows whose keys have this size and start, and maybe this end.
function damageRows(keySize, start, width, end = Buffer.alloc(0)) {
  const isWanted = (bytes, at) =>
    isInLeaf(bytes, at) && bytes.subarray(at + 2 + keySize - end.length, at + 2 + keySize).equals(end);
  damage(bytesOf([keySize, 0], start), { offset: 2 + keySize + 3, width, isWanted });
}

async function salvage() {
  const { code, stderr } = await daemon('-salvage', out, '-skip-damaged');
  assert.equal(code, 3, stderr);
  return stderr;
}

async function serve() {
  team.cluster.startAll();
  await team.cluster.leader();
  await team.cluster.ready(team.node);
}

async function restore() {
  verify();
  rmSync(team.node.dataDir, { recursive: true });
  assert.equal((await daemon('-restore', out, '-keep-credentials')).code, 0);
  await serve();
}

// Everything can be purged, which reads the sums and extents, and the store is sound after that.
async function assertWorks() {
  await call('ann', 'PurgeChannel', { channelId: 'long', upToSequence: '2059' });
  assert.equal((await history('ann', 'long'))[0].sequence, '2060');
  await call('ann', 'DeleteChannel', { channelId: 'general' });
  await call('root', 'Compact');
  await call('root', 'Verify');
  assert.equal((await team.cluster.stopNode(0)).code, 0);
  rmSync(out);
  assert.equal((await daemon('-salvage', out, '-skip-damaged')).code, 0);
}

async function populate() {
  people.root = team.root;
  for (const name of ['ann', 'bob', 'cyd', 'dee']) people[name] = await team.join(name, ['owner']);
  people.eve = bearer(team.issuer.token('eve', ['member']));
  await call('root', 'SetDisabled', { userId: 'eve', isDisabled: true });
  for (const channelId of ['general', 'long']) await call('ann', 'CreateChannel', { channelId });
  for (const [name, bytes] of [
    ['broken', BROKEN],
    ['sound', randomBytes(70000)],
  ]) {
    ids[name] = await upload(team.node, 'general', bytes, { name, headers: people.ann });
    await call('ann', 'SendMessage', {
      channelId: 'general',
      payload: base64(`see ${name}`),
      fileIds: [ids[name].fileId],
    });
  }
  for (let first = 1; first <= MESSAGES; first += 700) {
    const messages = Array.from({ length: 700 }, (_, i) => ({
      channelId: 'long',
      payload: base64(`text ${first + i};`),
      clientMessageId: `${first + i}`,
    }));
    await call('ann', 'SendMessages', { messages });
  }
  ids.private = (await call('ann', 'CreatePrivateChannel', { memberIds: ['bob', 'cyd'] })).channel.channelId;
  ids.direct = (await call('ann', 'OpenDirect', { userIds: ['bob'] })).channel.channelId;
  for (const channelId of [ids.private, ids.direct])
    await call('ann', 'SendMessage', { channelId, payload: base64('secret'), mentioned: { userIds: ['bob'] } });
  for (const key of ['lost', 'kept', 'theme'])
    await call('ann', 'SetPreference', { key, value: `the ${key} preference` });
  people.fay = await team.join('fay');
  ids.factor = await enableTotp((method, request) => call('fay', method, request));
  await call('root', 'SetOrganization', { name: 'the lost organization' });
  const hired = { userName: 'hired', email: 'hired@example.com', title: 'the lost title' };
  await call('root', 'ProvisionUser', { user: hired, fields: Object.keys(hired) });
  const sales = { displayName: 'Sales', externalId: 'the lost external id', memberIds: ['hired'] };
  await call('root', 'ProvisionGroup', { group: sales, fields: Object.keys(sales) });
  await call('root', 'SetLinks', { callUrl: 'https://the.lost.links.example/{id}' });
  await call('root', 'SetLinkPreviews', { isEnabled: true });
  for (const name of ['lost', 'kept']) {
    await call('root', 'SetEmoji', {
      name,
      image: Buffer.from(`GIF89a\x01\0\x01\0\0\0\0;the ${name} emoji`).toString('base64'),
    });
    await call('root', 'SetEmoji', { name: `${name}2`, aliasOf: name });
  }
  for (const name of ['lost', 'kept']) {
    await call('root', 'CreateBot', { userId: `${name}-app` });
    await call('root', 'SetCommands', {
      botId: `${name}-app`,
      commands: [{ name, description: `the ${name} command` }],
    });
    await call('root', 'SetAppFeatures', {
      botId: `${name}-app`,
      features: { hasHome: true, description: `the ${name} features` },
    });
  }
  people.app = {
    authorization: `Bearer ${(await call('root', 'CreateToken', { userId: 'kept-app', name: 'test' })).token}`,
  };
  const { channel: direct } = await call('dee', 'OpenDirect', { userIds: ['kept-app'] });
  ids.answer = { channelId: direct.channelId, sequence: 1 };
  await call('app', 'SendMessage', { channelId: direct.channelId, payload: btoa('At first'), isStreaming: true });
  await call('app', 'AppendStream', { ...ids.answer, text: 'a lost piece' });
  ids.customer = await addEndUser(team, 'c:1');
  ids.room = await createRoom(team, [ids.customer.userId]);
  await runImport();
  ids.hook = await call('ann', 'CreateIncomingHook', { channelId: 'general', name: 'ci' });
  for (const [key, value] of [
    ['lost', 'first value'],
    ['kept', 'second value'],
  ]) {
    await team.call(people.ann, 'Propose', { data: Buffer.from(JSON.stringify({ op: 'SET', key, value })) });
  }
}

const { team } = sharedTeam(
  { size: 1, auth: ROLES, extra: 'files: {quota: 16MiB}\nsearch: {enabled: true}' },
  async () => {
    await populate();
    await call('root', 'Compact');
    await team.cluster.stopNode(0);
    healthy = join(team.cluster.dir, 'healthy');
    out = join(team.cluster.dir, 'backup');
    cpSync(team.node.dataDir, healthy, { recursive: true, filter: (path) => !path.endsWith('reserve') });
    assert.equal((await daemon('-salvage', out, '-skip-damaged')).code, 0);
    healthyHash = verify().stateHash;
  },
);

beforeEach(() => {
  rmSync(out, { force: true });
  rmSync(team.node.dataDir, { recursive: true });
  cpSync(healthy, team.node.dataDir, { recursive: true });
});

afterEach(async () => {
  if (team.node.process.isRunning) await team.cluster.kill(0);
  team.cluster.closeClients();
});

test('a flipped bit in a file, a message and a key costs only those, and each refusal points to the flag', async () => {
  damage(BROKEN.subarray(70000, 70032));
  damage('text 1024;');
  damage(`text ${MESSAGES};`);
  damage('first value');
  const plain = await daemon('-salvage', out);
  assert.deepEqual([plain.code, existsSync(out)], [1, false]);
  assert.match(plain.stderr, /-skip-damaged/);
  writeFileSync(join(team.node.dataDir, 'store', 'suspect'), '');
  assert.match((await daemon()).stderr, /-skip-damaged/);

  const report = await salvage();
  for (const name of [ids.broken.fileId, 'message 1024 of channel "long"', `message ${MESSAGES} of`, 'key "lost"'])
    assert.ok(report.includes(name), report);
  await restore();
  assert.deepEqual((await history('ann', 'general')).map(textOf), ['see broken', 'see sound']);
  assert.equal((await fetchFile(ids.broken)).status, 404);
  assert.equal(sha256((await fetchFile(ids.sound)).bytes), ids.sound.sha256);
  assert.match(`${(await team.call(people.ann, 'Read', { key: 'kept' })).value}`, /second value/);
  const around = await history('ann', 'long', { afterSequence: '1022', limit: 3 });
  assert.deepEqual(
    around.map((message) => (message.isDeleted ? 'deleted' : textOf(message))),
    ['text 1023;', 'deleted', 'text 1025;'],
  );
  assert.equal((await call('ann', 'SendMessage', { channelId: 'long', clientMessageId: '7' })).sequence, '7');
  assert.equal((await call('ann', 'SendMessage', { channelId: 'long' })).sequence, `${MESSAGES + 1}`);
  await call('ann', 'SendMessage', { channelId: 'general', kind: 'DELETE', targetSequence: '1' });
  await assertWorks();
});

test('a flipped bit in a row that others depend on loses nothing', async () => {
  damageRows(5, 'state', 1);
  damageRows(7, 'general', 1);
  damageRows(6, '\0aubob', 1);
  damage(bytesOf([15, 0], '\0as', subjectKey('eve')), { offset: 9 }); // in the key
  for (const [size, kind] of [
    [23, 'pm'],
    [11, 'pc'],
    [19, 'hh'],
    [19, 'ff'],
    [15, 'ct'],
  ])
    damageRows(size, `\0${kind}`, 1);
  const report = await salvage();
  assert.match(report, /account "bob": one byte is corrected/);
  assert.doesNotMatch(report, /left out/);
  assert.equal(verify().stateHash, healthyHash);
});

test('lost indexes and counts are derived again', async () => {
  for (const [size, kind] of [
    [49, 'pu'],
    [35, 'pd'],
    [3, 'pv'],
    [3, 'av'],
    [8, 'ar'],
    [36, 'fi'],
    [3, 'fq'],
    [11, 'hc'],
    [3, 'hn'],
  ]) {
    damage(bytesOf([size, 0], `\0${kind}`), { offset: 2 + size, width: 2, isWanted: isInLeaf });
  }
  await salvage();
  assert.equal(verify().stateHash, healthyHash);
});

test('lost accounts, blocks, members, tokens, hooks and channel rows never widen access', async () => {
  damageRows(6, '\0aubob', 2);
  damageRows(15, bytesOf('\0as', subjectKey('eve')), 2);
  damageRows(15, bytesOf('\0co', subjectKey('dee')), 2);
  damageRows(23, '\0pm', 2, subjectKey('cyd'));
  damageRows(11, '\0pc', 2);
  damageRows(19, '\0hh', 2);
  damageRows(19, bytesOf('\0ff', Buffer.from(ids.broken.fileId, 'hex')), 2);
  for (const id of ['long', `\xff${ids.private}`])
    damage(bytesOf([id.length, 0], id), { offset: 2 + id.length, width: 2 });
  const report = await salvage();
  for (const name of ['account "bob"', 'channel "long"', ids.hook.hookId, ids.broken.fileId, 'it has no owner now'])
    assert.ok(report.includes(name), report);
  await restore();
  await call('ann', 'ArchiveChannel', { channelId: 'general', isArchived: false });
  for (const who of ['bob', 'eve', 'dee'])
    assert.notEqual(await outcome(who, 'SendMessage', { channelId: 'general' }), 'OK', who);
  assert.match(
    await outcomeOf(team.call({}, 'Register', { code: await team.invite(), userId: 'bob', password: PASSWORD })),
    /USER_EXISTS/,
  );
  people.returned = await team.login('dee');
  for (const who of ['cyd', 'returned'])
    assert.match(await outcome(who, 'ReadHistory', { channelId: ids.private }), /^NOT_FOUND/);
  assert.equal((await history('ann', ids.private)).map(textOf).at(-1), 'secret');
  assert.equal((await call('ann', 'OpenDirect', { userIds: ['bob'] })).channel.channelId, ids.direct);
  people.manager = bearer(team.issuer.token('manager', ['manager']));
  await call('manager', 'SetChannelOwner', { channelId: ids.private, userId: 'ann' });
  await call('ann', 'ArchiveChannel', { channelId: ids.private, isArchived: false });
  await call('ann', 'AddChannelMembers', { channelId: ids.private, userIds: ['cyd'] });
  await call('ann', 'RemoveChannelMember', { channelId: ids.private, userId: 'bob' });
  assert.equal(
    (await fetch(`http://${team.node.http}${ids.hook.path}`, { method: 'POST', body: 'posted' })).status,
    404,
  );
  assert.equal((await fetchFile(ids.broken)).status, 404);
  await assertWorks();
});

test('shares are counted again, without the files that were left out', async () => {
  const usage = async () => (await call('root', 'ListFileUsage')).users;
  await serve();
  assert.deepEqual(await usage(), [{ userId: 'ann', fileCount: '2', bytes: '220000' }]);
  await call('root', 'Compact');
  await team.cluster.stopNode(0);
  damage(BROKEN.subarray(70000, 70032));
  await salvage();
  await restore();
  assert.deepEqual(await usage(), [{ userId: 'ann', fileCount: '1', bytes: '70000' }]);
});

test('after damage to the sources of an import, its next run still finds the messages', async () => {
  for (const kind of ['\0iu', '\0ic']) damageRows(35, kind, 2);
  const report = await salvage();
  for (const what of ['account', 'channel'])
    assert.match(report, new RegExp(`source of an imported ${what} "\\w+": left out`));
  await restore();
  assert.deepEqual(await runImport(), ['ivy2', 'EXISTS']);
  assert.deepEqual(
    (await history('ann', 'old')).map(({ isImported }) => isImported),
    [true],
  );
});

// Damages an id in each page of blocks. The last digest is also in the block's key, before an inverted sequence.
function damageIdBlocks(width) {
  editStore((bytes) => {
    const inverted = Buffer.alloc(6, 0xff);
    const places = new Map(); // outdated keys name further ids of a block, which must not get a second bit
    // eslint-disable-next-line no-control-regex -- the size of such a key, and its first byte
    for (const { index } of bytes.toString('latin1').matchAll(/[\x1c-\x1e]\0\0/g)) {
      const end = index + 2 + bytes[index];
      if (!isInLeaf(bytes, index) || !bytes.subarray(end - 8, end - 2).equals(inverted)) continue;
      const digest = bytes.subarray(end - 25, end - 9);
      for (let at = bytes.indexOf(digest); at >= 0; at = bytes.indexOf(digest, at + 1)) {
        if (!bytes.subarray(at + 17, at + 23).equals(inverted)) places.set(width === 1 ? at & -PAGE_BYTES : at, at);
      }
    }
    assert.ok(places.size > 0, 'the store has no block of ids');
    for (const at of places.values()) for (let i = 0; i < width; i++) bytes[at + i] ^= 4;
  });
}

for (const [what, width, lost] of [
  ['are corrected', 1, 0],
  ['are rebuilt, and those of purged messages are reported', 2, 10],
]) {
  test(`damaged client message ids ${what}`, async () => {
    const channelId = 'general';
    const sendAll = async () => {
      await call('ann', 'SendMessages', {
        messages: Array.from({ length: 600 }, (_, i) => ({ channelId, payload: base64('x'), clientMessageId: `${i}` })),
      });
      await call('bob', 'SendMessage', { channelId, clientMessageId: '50' });
      await call('ann', 'SendMessage', {
        channelId,
        kind: 'DELETE',
        targetSequence: '100',
        clientMessageId: 'deletion',
      });
      await fetch(`http://${team.node.http}${ids.hook.path}`, {
        method: 'POST',
        body: 'posted',
        headers: { 'idempotency-key': 'k' },
      });
      return Number((await history('ann', channelId)).at(-1).sequence);
    };
    await serve();
    const last = await sendAll();
    await call('ann', 'PurgeChannel', { channelId, upToSequence: '12' }); // the first two have no id
    await call('root', 'Compact');
    await team.cluster.stopNode(0);
    team.cluster.closeClients();
    damageIdBlocks(width);
    const report = await salvage();
    await restore();
    assert.equal(await sendAll(), last + lost, report);
    assert.deepEqual(await runImport(), ['ivy', 'EXISTS']);
    assert.deepEqual(
      report.match(/"\w+": up to \d+ cannot be rebuilt/g),
      lost ? ['"general": up to 12 cannot be rebuilt'] : null,
    );
  });
}

test('a damaged preference is left out, and no longer counts toward the limit', async () => {
  damage('the lost preference', { width: 2 });
  assert.match(await salvage(), /preference "\w+": left out/);
  await restore();
  assert.deepEqual(
    (await call('ann', 'ListPreferences')).preferences.map(({ key }) => key),
    ['kept', 'theme'],
  );
  for (let i = 0; i < 254; i++) await call('ann', 'SetPreference', { key: `${i}`, value: 'x' });
  assert.match(await outcome('ann', 'SetPreference', { key: 'more', value: 'x' }), /TOO_MANY_PREFERENCES/);
});

test('an account whose second factor is damaged stays closed to its password', async () => {
  damageRows(6, '\0Tffay', 2);
  assert.match(await salvage(), /second factor.*accepts only recovery codes/);
  await restore();
  const logIn = (secondFactor) =>
    outcomeOf(team.connect(team.node, {}, 'Login', { userId: 'fay', password: PASSWORD, secondFactor }));
  assert.equal(await logIn(''), 'UNAUTHENTICATED SECOND_FACTOR_REQUIRED');
  assert.equal(await logIn(totp(ids.factor.secret, 1)), 'UNAUTHENTICATED LOGIN_FAILED');
  assert.equal(await logIn(ids.factor.recoveryCodes[0]), 'OK');
  await call('root', 'RemoveTotp', { userId: 'fay' });
  assert.equal(await logIn(''), 'OK');
});

test('a damaged account keeps its second factor, and takes a reset invite', async () => {
  damageRows(6, '\0aufay', 2);
  assert.match(await salvage(), /account.*now disabled/);
  await restore();
  assert.equal((await call('root', 'GetUsers', { userIds: ['fay'] })).users[0].hasSecondFactor, true);
  await call('root', 'SetDisabled', { userId: 'fay', isDisabled: false });
  await call('root', 'CreateInvite', { userId: 'fay' });
});

test('the subject of a damaged end user gets a new account, without the channels of the old one', async () => {
  const { userId, header } = ids.customer;
  damageRows(31, `\0Vu${userId}`, 2);
  damageRows(11, '\0Vr', 2);
  assert.match(await salvage(), /end user.*left out; the subject no longer logs in/);
  await restore();
  const { user } = await team.connect(team.node, header, 'WhoAmI');
  assert.deepEqual([user.isEndUser, user.userId === userId], [true, false]);
  assert.match(await outcomeOf(team.connect(team.node, header, 'ReadHistory', { channelId: ids.room })), /^NOT_FOUND/);
  await call('root', 'Verify');
});

test("an end user's lost account becomes a banned end user, who takes no password", async () => {
  const { userId, header } = ids.customer;
  damageRows(31, `\0au${userId}`, 2);
  await salvage();
  await restore();
  assert.equal(await outcome('root', 'CreateInvite', { userId }), 'FAILED_PRECONDITION IS_END_USER');
  assert.equal(await outcomeOf(team.connect(team.node, header, 'WhoAmI')), 'UNAUTHENTICATED USER_DISABLED');
  await callAsBackend(team, 'SetDisabled', { userId, isDisabled: false });
  await team.connect(team.node, header, 'SendMessage', { channelId: ids.room });
});

test('an emoji with a damaged image is left out with its aliases, and can be added again', async () => {
  damage('the lost emoji', { width: 2 });
  assert.match(await salvage(), /emoji image.*: left out/);
  await restore();
  assert.deepEqual(
    (await call('root', 'ListEmoji')).emoji.map(({ name }) => name),
    ['kept', 'kept2'],
  );
  await call('root', 'SetEmoji', { name: 'lost', aliasOf: 'kept' });
});

test('damaged links, and a damaged name of the organization, are left out, and admin events go on after the restore', async () => {
  damage('the lost organization', { width: 2 });
  damage('the.lost.links', { width: 2 });
  const report = await salvage();
  for (const lost of [/organization.*: left out/, /links.*: left out/]) assert.match(report, lost);
  await restore();
  const { name, callUrl } = await call('root', 'GetOrganization');
  assert.deepEqual([name, callUrl], ['', '']);
  await call('root', 'SetDisabled', { userId: 'bob', isDisabled: true });
  const { events } = await call('root', 'ListAdminEvents');
  assert.deepEqual(
    [events[0].target, events.at(-1).method, events.some(({ target }) => target === 'eve')],
    ['bob', 'Register', true],
  );
});

test('link previews are off if their setting is damaged', async () => {
  damageRows(3, '\0Yp', 2);
  assert.match(await salvage(), /link_previews.*: left out/);
  await restore();
  assert.equal((await call('root', 'GetOrganization')).hasLinkPreviews, undefined);
});

test('the provider finds a person and a group whose attributes are damaged, and sets them again', async () => {
  damage('the lost title', { width: 2 });
  damage('the lost external id', { width: 2 });
  const report = await salvage();
  for (const lost of [/provisioned user.*by their address/, /group details.*loses its externalId/])
    assert.match(report, lost);
  await restore();
  const filter = { userName: 'hired@example.com' };
  const { users } = await call('root', 'ListProvisionedUsers', { filter, fields: ['userName'], limit: 1 });
  await call('root', 'ProvisionUser', { user: { ...users[0], userName: 'hired' }, fields: ['userName'] });
  await call('root', 'ProvisionGroup', { group: { groupId: 'sales' }, addedMemberIds: ['bob'] });
  assert.equal((await call('root', 'ListGroups')).groups[0].memberCount, 2);
});

test('a damaged app is left out, and the names of its commands are free again', async () => {
  damage('the lost command', { width: 2 });
  assert.match(await salvage(), /app.*: left out; an admin sets the bot's commands again/);
  await restore();
  assert.deepEqual(
    (await call('root', 'ListCommands')).commands.map(({ name }) => name),
    ['kept'],
  );
  await call('root', 'SetCommands', { botId: 'kept-app', commands: [{ name: 'lost' }] });
});

test("an app's damaged features are left out", async () => {
  damage('the lost features', { width: 2 });
  assert.match(await salvage(), /app features.*: left out/);
  await restore();
  assert.deepEqual(
    (await call('root', 'ListApps')).apps.filter(({ features }) => features.hasHome).map(({ botId }) => botId),
    ['kept-app'],
  );
});

test('an answer whose pieces are damaged keeps its first text', async () => {
  damage('a lost piece', { width: 2 });
  assert.match(await salvage(), /stream segment.*: left out/);
  await restore();
  const { channelId, sequence } = ids.answer;
  assert.equal(atob((await history('dee', channelId))[0].payload), 'At first');
  assert.equal((await call('dee', 'ReadStreams', { channelId, cursors: [{ sequence }] })).updates[0].hasEnded, true);
});

test('a blank page costs the messages on it', async () => {
  editStore((bytes) => {
    const page = bytes.indexOf('text 500;') & -PAGE_BYTES;
    bytes.fill(0, page, page + PAGE_BYTES);
  });
  const lost = (await salvage()).match(/message \d+ of channel "long"/g);
  assert.ok(lost.includes('message 500 of channel "long"') && lost.length < 200, `${lost}`);
  await restore();
  assert.equal((await history('ann', 'long')).filter(({ isDeleted }) => isDeleted).length, lost.length);
  assert.equal((await call('bob', 'ListInbox')).items.length, 2);
  await assertWorks();
});

test('damage to the log is named, and the store is saved', async () => {
  await serve();
  for (const text of ['in the log', 'after it'])
    await call('ann', 'SendMessage', { channelId: 'general', payload: base64(text) });
  await team.cluster.stopNode(0);
  cpSync(join(healthy, 'store'), join(team.node.dataDir, 'store'), { recursive: true });
  for (const name of readdirSync(join(team.node.dataDir, 'log'))) {
    const bytes = readFileSync(join(team.node.dataDir, 'log', name));
    if (bytes.includes('in the log')) bytes[bytes.indexOf('in the log')] ^= 1;
    writeFileSync(join(team.node.dataDir, 'log', name), bytes);
  }
  assert.match(await salvage(), /all entries after \d+ are left out/);
  assert.equal(verify().stateHash, healthyHash);
});

test('a meta row is found without its sizes, flags and offset', async () => {
  const flips = ['commands', 'contents', 'format', 'state'].flatMap((name) => [0, -6].map((offset) => [name, offset]));
  for (const [name, offset] of [...flips, ['format', 1], ['format', -2], ['state', -2]]) {
    const flip = () => damage(bytesOf([0, 0, name.length, 0], name), { offset: 2 + offset });
    flip();
    assert.doesNotMatch(await salvage(), /left out/, `${name} ${offset}`);
    assert.equal(verify().stateHash, healthyHash);
    rmSync(out);
    cpSync(join(healthy, 'store'), join(team.node.dataDir, 'store'), { recursive: true });
  }
  editStore((bytes) => {
    const row = bytesOf([6, 0], 'format');
    for (let at = bytes.indexOf(row); at >= 0; at = bytes.indexOf(row, at + 1)) bytes[(at & -PAGE_BYTES) + 12] ^= 8; // the page's count
  });
  assert.match(await salvage(), /meta row "format": found/);
});

test('damage that cannot be skipped gets advice that holds for a cluster of one', async () => {
  const refusal = async () => {
    damageRows(5, 'state', 2);
    const { code, stderr } = await daemon('-salvage', out, '-skip-damaged');
    assert.equal(code, 1, stderr);
    return stderr;
  };
  const compacted = await refusal();
  assert.match(compacted, /restore the latest backup/);
  assert.doesNotMatch(compacted, /another node|start th/);

  rmSync(team.node.dataDir, { recursive: true });
  await serve();
  await team.cluster.stopNode(0);
  assert.match(await refusal(), /the log is complete: start the node/);
  await serve();
});

test('a single node that meets damage does not promise a repair', async () => {
  damage('text 500;');
  const { code, stderr } = await daemon();
  assert.equal(code, 1);
  assert.match(stderr, /-skip-damaged/);
  assert.doesNotMatch(stderr, /again to repair|is repaired/);
});

test('lost edits, reactions and deletions are named with their targets, and search agrees with history', async () => {
  const channelId = ids.private;
  const send = async (text, kind, targetSequence) =>
    (
      await call('ann', 'SendMessage', {
        channelId,
        payload: base64(text),
        kind,
        targetSequence,
        clientMessageId: `id of ${text};`,
      })
    ).sequence;
  await serve();
  const [once, twice, erased, gone] = [
    await send('wrong figure'),
    await send('draft'),
    await send('regret'),
    await send('lost original'),
  ];
  const edit = await send('lost edit', 'EDIT', once);
  await send('middle', 'EDIT', twice);
  await send('lost last', 'EDIT', twice);
  await send('orphan', 'EDIT', gone);
  const reaction = await send('lost-reaction', 'REACTION', once);
  await send('', 'DELETE', erased);
  await call('root', 'Compact');
  await team.cluster.stopNode(0);
  team.cluster.closeClients();
  for (const text of ['id of lost', 'id of ;']) damage(text);
  damage(bytesOf([channelId.length + 1, 0], `\xff${channelId}`), { offset: channelId.length + 6 });

  const report = await salvage();
  for (const [target, text] of [
    [once, `edit ${edit} is lost`],
    [once, `reaction ${reaction} is lost`],
    [twice, 'edit'],
    [gone, 'edit'],
  ]) {
    assert.ok(report.includes(`message ${target} of channel "${channelId}": its ${text}`), report);
  }
  assert.doesNotMatch(report, /\\xff/);
  await restore();
  const found = async (query) =>
    (await call('ann', 'SearchMessages', { query })).hits.map((hit) => hit.message.sequence);
  await until('the index', async () => !(await call('ann', 'SearchMessages', { query: 'middle' })).isPartial);
  assert.deepEqual(await Promise.all(['figure', 'middle', 'draft', 'regret', 'orphan'].map(found)), [
    [once],
    [twice],
    [],
    [],
    [],
  ]);
  assert.ok((await history('ann', channelId)).find(({ sequence }) => sequence === erased).isDeleted);
  const again = await call('ann', 'SendMessage', {
    channelId,
    payload: base64('lost-reaction'),
    kind: 'REACTION',
    targetSequence: once,
  });
  assert.notEqual(again.sequence, reaction);
  await assertWorks();
});

test('-skip-damaged needs -salvage', async () => {
  assert.equal((await daemon('-skip-damaged')).code, 2);
});
