// Scheduled messages and reminders on one node.
// Long: it waits for the leader's job in each test, and restores the node twice.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { DAY_MS, HOUR_MS, YEAR_MS } from '../lib/clock.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download } from '../lib/files.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { PushService } from '../lib/push_service.mjs';
import { offlineJson } from '../lib/schedules.mjs';
import { STEP_MS, Scheduling } from './scheduling.mjs';

const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const GONE = 'NOT_FOUND SCHEDULED_NOT_FOUND';
const NO_FILE = 'NOT_FOUND FILE_NOT_FOUND';
let world, boss, node, push;

before(async () => {
  push = await PushService.start();
  const extra = (_, dir) =>
    `files: {quota: 16MiB}\nbackups: {dir: ${dir}/backups}\npush: ${JSON.stringify(push.settings({ delay: '100ms' }))}`;
  world = await Scheduling.start({ size: 1, extra });
  ({
    boss,
    cluster: {
      nodes: [node],
    },
  } = world);
});
after(async () => {
  push.close();
  await world.team.destroy();
});

const refuses = async (call, outcome) => assert.equal(await outcomeOf(call), outcome);
const channel = async (channelId) => (await boss.call('CreateChannel', { channelId })) && channelId;
const statusOf = async (fileId, { session }) => (await download(node, fileId, session)).status;

test('only what could be sent now can be scheduled, by an account and for itself', async () => {
  const reader = await world.person('rea', ['reader']);
  const hidden = (await boss.call('CreatePrivateChannel')).channel.channelId;
  for (const sendUnixMs of [0, -1, world.now - 1, world.now + YEAR_MS + 2 * DAY_MS])
    await refuses(boss.schedule('a', 'x', {}, { sendUnixMs }), INVALID);
  await refuses(boss.call('ScheduleMessage'), INVALID);
  await refuses(boss.schedule('a', 'x', { kind: 'REACTION', targetSequence: 1 }), INVALID);
  await refuses(boss.schedule('a', 'x', {}, { isReminder: true }), INVALID);
  await refuses(boss.schedule('', 'x', {}, { isReminder: false }), INVALID);
  await refuses(boss.schedule('a', 'x'.repeat(65537)), 'INVALID_ARGUMENT PAYLOAD_TOO_LARGE');
  for (const id of ['a', ''])
    await refuses(boss.schedule(id, 'x', { authorId: 'rea' }), 'PERMISSION_DENIED AUTHOR_MISMATCH');
  await refuses(boss.schedule('a', 'x', { targetSequence: 9 }), 'NOT_FOUND TARGET_NOT_FOUND');
  await refuses(boss.schedule('', 'x', { fileIds: ['0'.repeat(32)] }), NO_FILE);
  await refuses(boss.schedule('a', 'x', { buttons: [{ actionId: 'a', label: 'A' }] }), 'PERMISSION_DENIED FORBIDDEN');
  await refuses(world.as(world.team.operator).schedule('a', 'x'), 'NOT_FOUND USER_NOT_FOUND');
  for (const who of [reader, world.as(world.team.root)]) {
    for (const channelId of [hidden, `pv${'0'.repeat(32)}`, 'none'])
      assert.equal(
        await outcomeOf(who.schedule(channelId, 'x')),
        await outcomeOf(who.call('SendMessage', { channelId })),
      );
  }
  assert.deepEqual([await boss.list(), await boss.own()], [[], undefined]);
});

test('a repeat returns the first result, also after sending and after a cancellation', async () => {
  const ann = await world.person('ann');
  const id = await channel('once');
  const message = { clientMessageId: 'c', mentioned: { userIds: ['boss'], groupIds: ['later'] } };
  const firsts = [await ann.schedule(id, 'one', message), await ann.schedule('', 'one', message)];
  const cancelled = await ann.schedule(id, 'never', { clientMessageId: 'd' });
  await refuses(boss.call('CancelScheduled', cancelled), GONE);
  await ann.call('CancelScheduled', cancelled);
  assert.deepEqual(await ann.schedule(id, 'never', { clientMessageId: 'd' }), cancelled);
  assert.deepEqual([await ann.schedule(id, 'other', message), await ann.schedule('', 'other', message)], firsts);
  assert.deepEqual([await ann.list(), await boss.list(), await ann.texts(id)], [firsts, [], []]);
  assert.deepEqual(await ann.call('ListScheduled', { limit: 1 }), { scheduled: [firsts[0]], hasMore: true, files: [] });
  assert.deepEqual((await ann.call('ListScheduled', { afterScheduledId: firsts[0].scheduledId })).scheduled, [
    firsts[1],
  ]);
  assert.deepEqual((await boss.call('ListInbox')).items, []);
  world.advance();
  assert.deepEqual(await ann.settled(), {});
  for (const first of firsts) {
    assert.deepEqual((await ann.call('ScheduleMessage', first)).scheduled, first);
    await refuses(ann.call('CancelScheduled', first), GONE);
  }
  assert.equal((await ann.call('SendMessage', firsts[0].message)).deduplicated, true);
  assert.deepEqual([await ann.texts(id), await ann.texts(await ann.own()), await ann.list()], [['one'], ['one'], []]);
  assert.equal((await boss.call('ListInbox')).items.length, 1);
});

test('the channel, its policy and the groups count as they are at the time of sending', async () => {
  const bob = await world.person('bob');
  const changes = {
    archived: (channelId) => boss.call('ArchiveChannel', { channelId, isArchived: true }),
    restricted: (channelId) => boss.call('SetChannelPolicy', { channelId, policy: { posting: 'RESTRICTED' } }),
    trashed: (channelId) => boss.call('TrashChannel', { channelId }),
    again: async (channelId) => (await boss.call('DeleteChannel', { channelId })) && channel(channelId),
    purged: (channelId) => boss.call('PurgeChannel', { channelId, upToSequence: 1 }),
    without: (channelId) => boss.call('MakeChannelPrivate', { channelId }),
    moved: (channelId) => boss.call('MakeChannelPrivate', { channelId, memberIds: ['bob'] }),
    rootless: (channelId) => boss.call('SendMessage', { channelId, kind: 'DELETE', targetSequence: 1 }),
  };
  for (const [channelId, change] of Object.entries(changes)) {
    await boss.call('SendMessage', { channelId: await channel(channelId) });
    await bob.schedule(channelId, channelId, { targetSequence: 1, inThread: true, alsoInChannel: true });
    await change(channelId);
  }
  const ids = Object.fromEntries((await bob.list()).map(({ message }) => [textOf(message), message.channelId]));
  assert.deepEqual([ids.without, ids.moved.slice(0, 2)], ['without', 'pv']);
  await refuses(bob.schedule('archived', 'x'), 'FAILED_PRECONDITION CHANNEL_ARCHIVED');
  await refuses(bob.schedule('restricted', 'x'), 'PERMISSION_DENIED CHANNEL_RESTRICTED');
  await refuses(bob.schedule('moved', 'x'), 'NOT_FOUND CHANNEL_MOVED');
  await boss.schedule('restricted', '@crew');
  await boss.call('SetGroup', { groupId: 'crew', memberIds: ['bob'] });
  world.advance();
  const missing = 'CHANNEL_NOT_FOUND';
  assert.deepEqual(await bob.settled(), {
    archived: 'CHANNEL_ARCHIVED',
    restricted: 'CHANNEL_RESTRICTED',
    trashed: missing,
    again: missing,
    purged: 'TARGET_NOT_FOUND',
    without: missing,
  });
  assert.deepEqual(await boss.settled(), {});
  for (const id of [ids.moved, 'rootless']) assert.equal(Number((await bob.history(id)).at(-1).threadSequence), 1);
  assert.equal((await bob.call('ListInbox')).items.length, 1);
  const notices = await bob.texts(await bob.own());
  assert.equal(notices.length, 6);
  assert.match(notices[0], /#archived was not sent: the channel is archived\. It is still/);
  for (const failed of await bob.list()) await bob.call('CancelScheduled', failed);
});

test('so do the roles, and what a disabled account had scheduled is never sent', async () => {
  const id = await channel('roles');
  const people = {};
  for (const userId of ['demoted', 'visitor', 'invited', 'back', 'away']) {
    people[userId] = await world.person(userId);
    await people[userId].schedule(id, userId, { mentioned: { userIds: ['root'] } });
  }
  await people.away.schedule('', 'reminder');
  await boss.call('SetRoles', { userId: 'demoted', roles: ['reader'] });
  for (const userId of ['visitor', 'invited']) await boss.call('SetGuest', { userId, isGuest: true });
  await boss.call('AddChannelMembers', { channelId: id, userIds: ['invited'] });
  for (const [userId, isDisabled] of [
    ['away', true],
    ['back', true],
    ['back', false],
  ])
    await boss.call('SetDisabled', { userId, isDisabled });
  await boss.schedule(id, 'last');
  world.advance();
  await boss.settled();
  await boss.call('SetDisabled', { userId: 'away', isDisabled: false });
  for (const userId of ['away', 'back']) people[userId].session = await world.team.login(userId);
  const failures = Object.assign(...(await Promise.all(Object.values(people).map((person) => person.settled()))));
  assert.deepEqual(failures, {
    demoted: 'FORBIDDEN',
    visitor: 'CHANNEL_NOT_FOUND',
    back: 'USER_DISABLED',
    away: 'USER_DISABLED',
    reminder: 'USER_DISABLED',
  });
  assert.deepEqual(
    (await boss.history(id)).map((message) => [textOf(message), message.mentioned.userIds]),
    [
      ['invited', []],
      ['last', []],
    ],
  );
  for (const { texts, own } of [people.back, people.visitor])
    assert.match((await texts(await own())).join(), /was not sent/);
});

test('a reminder is unread, is pushed and reopens its channel; a note to oneself does none of that', async () => {
  const cy = await world.person('cy', ['boss']);
  const device = push.subscribe();
  await cy.call('RegisterPush', device.subscription);
  const joined = async () => (await cy.call('ListChannels', { joinedOnly: true })).channels.length;
  await cy.schedule('', 'tea');
  assert.equal(await joined(), 0);
  const channelId = await cy.own();
  await cy.call('SendMessage', { channelId, payload: base64('note') });
  await cy.call('SetChannelSettings', { channelId, isHidden: true });
  world.advance();
  await until('the push', () => device.pushes.length > 0);
  assert.deepEqual(
    device.pushes.map(({ json }) => [json.title, json.body]),
    [['Reminder', 'cy (reminder): tea']],
  );
  assert.deepEqual(
    (await cy.history(channelId)).map(({ senderId }) => senderId),
    [undefined, 'cy'],
  );
  assert.equal(Number((await cy.call('ListUnread')).rows.find((row) => row.channelId === channelId).unread), 1);
  assert.equal(await joined(), 1);
});

test('a message that is scheduled to oneself arrives unread', async () => {
  const di = await world.person('di', ['boss']);
  const { channelId } = (await di.call('OpenDirect')).channel;
  await di.schedule(channelId, 'milk');
  world.advance();
  await until('the message', async () => (await di.history(channelId)).length > 0);
  assert.equal(Number((await di.call('ListUnread')).rows.find((row) => row.channelId === channelId)?.unread), 1);
});

test('a reminder opens no channel for an account that may send nowhere', async () => {
  const [viewer, outsider] = [await world.person('viewer', ['reader']), await world.person('outsider', ['reader'])];
  await refuses(viewer.schedule('', 'x'), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await viewer.own(), undefined);
  for (const role of ['member', 'reader']) {
    // the second time it has the channel, and can write there
    await boss.call('SetRoles', { userId: 'viewer', roles: [role] });
    await viewer.schedule('', role);
  }
  await boss.call('SetGuest', { userId: 'outsider', isGuest: true });
  await outsider.schedule('', 'x');
  assert.equal((await outsider.call('OpenDirect')).channel.channelId, await outsider.own());
});

test('a bot schedules buttons and private answers, and can still take /remind', async () => {
  await boss.call('ConfirmLogin', { password: PASSWORD });
  await boss.call('CreateBot', { userId: 'bot', roles: ['boss'] });
  const bot = world.as(bearer((await boss.call('CreateToken', { userId: 'bot', name: 't' })).token));
  await boss.call('SetCommands', { botId: 'bot', commands: [{ name: 'remind' }] });
  const { channelId } = (await bot.call('OpenDirect', { userIds: ['root'] })).channel;
  const scheduled = await bot.schedule(channelId, 'x', {
    aboutChannelId: 'a',
    buttons: [{ actionId: 'go', label: 'Go' }],
  });
  assert.deepEqual(await bot.list(), [scheduled]);
  world.advance();
  assert.deepEqual(await bot.settled(), {});
  assert.deepEqual((await bot.history(channelId))[0].buttons, scheduled.message.buttons);
});

test("one person's 100 large messages keep their order, and do not hold up a later one", async () => {
  const hog = await world.person('hog');
  const id = await channel('busy');
  const sendUnixMs = world.now + STEP_MS;
  for (let i = 0; i < 100; i++) await hog.schedule(id, 'x'.repeat(32000), { clientMessageId: `${i}` }, { sendUnixMs });
  await refuses(hog.schedule('', 'x'), 'RESOURCE_EXHAUSTED TOO_MANY_SCHEDULED');
  assert.equal((await hog.call('ListScheduled')).hasMore, true);
  await boss.schedule(id, 'small', { clientMessageId: 'small' });
  world.advance();
  await boss.settled();
  await hog.settled();
  const ids = (await boss.history(id)).map(({ clientMessageId }) => clientMessageId);
  assert.ok(ids.includes('small'));
  assert.deepEqual(ids.filter((text) => text !== 'small').map(Number), [...ids.slice(1).keys()]);
});

test('files are held for their author alone; after an outage a message is too late, and a reminder is not', async () => {
  const dee = await world.person('dee');
  const id = await channel('files');
  const held = [];
  for (let i = 0; i < 3; i++) {
    const fileIds = await Promise.all(Array.from({ length: 8 }, () => dee.upload(id, 'data')));
    held.push(
      await dee.schedule(
        id,
        `files ${i}`,
        { fileIds, clientMessageId: `${i}` },
        { sendUnixMs: world.now + (i === 0 ? STEP_MS : DAY_MS) },
      ),
    );
  }
  const [[late], [cancelled], [kept, dropped]] = held.map(({ message }) => message.fileIds);
  await dee.call('DiscardUpload', { channelId: id, fileId: kept });
  await refuses(dee.call('SendMessage', { channelId: id, fileIds: [kept] }), NO_FILE);
  await refuses(dee.schedule(id, 'twice', { fileIds: [kept] }), NO_FILE);
  assert.equal((await dee.call('ListScheduled', { withFiles: true })).files.length, 24);
  await dee.call('CancelScheduled', held[1]);
  await dee.schedule(
    id,
    'edited',
    { fileIds: [kept], clientMessageId: '2' },
    { replacesScheduledId: held[2].scheduledId, sendUnixMs: world.now + 2 * HOUR_MS + STEP_MS },
  );
  await refuses(dee.schedule(id, 'x', {}, { replacesScheduledId: held[2].scheduledId }), GONE);
  await dee.schedule('', 'however late');
  const loose = await dee.upload(id, 'data');
  await world.restart(() => world.advance(2 * HOUR_MS));
  await until('the sweep', async () => (await statusOf(loose, dee)) === 404);
  assert.deepEqual(
    await Promise.all([late, kept, cancelled, dropped].map((fileId) => statusOf(fileId, dee))),
    [200, 200, 404, 404],
  );
  assert.equal(await statusOf(kept, boss), 404);
  world.advance();
  assert.deepEqual(await dee.settled(), { 'files 0': 'TOO_LATE' });
  assert.deepEqual([await dee.texts(id), await statusOf(kept, boss)], [['edited'], 200]);
  assert.ok((await dee.texts(await dee.own())).includes('however late'));
});

test('an erasure removes the messages and their files', async () => {
  const fay = await world.person('fay');
  await fay.schedule('a', 'words of fay', { fileIds: [await fay.upload('a', 'file of fay')] });
  await boss.call('SetDisabled', { userId: 'fay', isDisabled: true });
  await boss.call('EraseUser', { userId: 'fay' });
  await until('the erasure', async () => !(await boss.call('GetUsers', { userIds: ['fay'] })).users[0].isErasing);
  await world.team.call(world.team.root, 'Compact');
  assert.ok(!readFileSync(join(node.dataDir, 'store', 'data.mdb')).includes(' of fay'));
});

test('raftogramctl schedules, reminds, lists and cancels', async () => {
  const token = saveSecret(world.cluster.dir, 'token', boss.session.authorization.slice('Bearer '.length));
  const run = async (args, options) => (await ctl(['-addr', node.grpc, '-token-file', token, ...args], options)).stdout;
  await run(['schedule', 'a', '30d', 'Søren', '-file', '-', '-name', 'f.txt'], { input: 'data' });
  const time = new Date(world.now + DAY_MS);
  assert.equal(
    Number(JSON.parse(await run(['remind', time.toISOString(), '-', '-o', 'json'], { input: 'tea' })).sendUnixMs),
    time.getTime(),
  );
  assert.match(await run(['scheduled', 'list']), / a +1 +waiting +Søren\n.*\(reminder\) +0 +waiting +tea\n/);
  await run(['remind', 'soon', 'tea'], { code: 2 });
  for (const when of ['３０ｄ', '٣٠d', time.toISOString().replace('T', '\u3000')]) await run(['remind', when, 'tea']);
  for (const { scheduledId } of await boss.list())
    for (const code of [0, 1]) await run(['scheduled', 'cancel', scheduledId], { code });
});

for (const flags of [['-keep-credentials'], []]) {
  test(`a restore ${flags} holds all but reminders, and damage costs one message and its file`, async () => {
    const userId = `eve${flags.length}`;
    const eve = await world.person(userId);
    const [held, lost] = [await eve.upload('a', 'data'), await eve.upload('a', 'data')];
    await eve.schedule('a', 'held', { fileIds: [held] });
    await eve.schedule('a', 'to be damaged', { fileIds: [lost] });
    await eve.schedule('', 'reminder');
    if (flags.length > 0) {
      await world.team.call(world.team.root, 'TakeBackup');
      assert.ok(Number((await offlineJson(node, ['drill'])).fileCount) >= 2);
    }
    await world.team.call(world.team.root, 'Compact');
    await world.restart(async () => {
      const [backup, store] = [join(world.cluster.dir, userId), join(node.dataDir, 'store', 'data.mdb')];
      writeFileSync(store, readFileSync(store, 'latin1').replaceAll('to be damaged', 'to be DAMAGED'), 'latin1');
      assert.match(
        (await runDaemon(['-config', node.configPath, '-salvage', backup, '-skip-damaged'])).stderr,
        /scheduled content .*left out/,
      );
      await ctl(['backup', 'verify', backup]);
      rmSync(node.dataDir, { recursive: true });
      assert.equal((await runDaemon(['-config', node.configPath, '-restore', backup, ...flags])).code, 0);
    });
    eve.session = await world.team.login(userId);
    assert.deepEqual(
      (await eve.list()).map(({ failure }) => failure),
      ['RESTORED', ''],
    );
    await eve.schedule('a', userId);
    world.advance();
    assert.deepEqual(await eve.settled(), { held: 'RESTORED' });
    assert.match((await eve.texts(await eve.own())).join(), /restored from a backup.*,reminder$/);
    assert.ok(!(await eve.texts('a')).includes('held'));
    assert.deepEqual([await statusOf(held, eve), await statusOf(lost, eve)], [200, 404]);
  });
}
