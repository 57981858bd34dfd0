// Repeating messages on one node. tests/unit/services/scheduled has their calendar.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS, HOUR_MS } from '../lib/clock.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { DAILY, STEP_MS, Scheduling } from './scheduling.mjs';

let world, boss, node;

before(async () => {
  world = await Scheduling.start({ size: 1, extra: 'files: {quota: 1MiB}' });
  ({ boss } = world);
  [node] = world.cluster.nodes;
});
afterEach(async () => {
  for (const { scheduledId } of await boss.list()) await boss.call('CancelScheduled', { scheduledId });
});
after(() => world.team.destroy());

const channel = async (channelId) => (await boss.call('CreateChannel', { channelId })) && channelId;
const daily = (channelId, text, message, more) => boss.schedule(channelId, text, message, { repeat: DAILY, ...more });

test('a repetition is checked, and is listed only where there is one', async () => {
  const [fileId, timeZone] = [await boss.upload('a', 'data'), 'UTC'];
  for (const [repeat, message, error] of [
    [{ timeZone }, {}, /either weekdays or day_of_month/],
    [{ weekdays: [1], dayOfMonth: 1, timeZone }, {}, /either/],
    [{ weekdays: [0], timeZone }, {}, /1 to 7/],
    [{ weekdays: [8], timeZone }, {}, /1 to 7/],
    [{ dayOfMonth: 32, timeZone }, {}, /1 to 31/],
    ...['', 'Mars/Olympus', '../UTC', 'X'.repeat(99)].map((zone) => [{ ...DAILY, timeZone: zone }, {}, /IANA name/]),
    [DAILY, { fileIds: [fileId] }, /cannot have files/],
    [DAILY, { clientMessageId: 'x'.repeat(201) }, /200 bytes/],
  ])
    await assert.rejects(daily('a', 'x', message, { repeat }), error);
  assert.equal(await outcomeOf(daily('a', 'x'.repeat(65537))), 'INVALID_ARGUMENT PAYLOAD_TOO_LARGE');
  await daily('a', 'x', {}, { repeat: { weekdays: [4, 1, 4], timeZone: 'Asia/Calcutta' } });
  await boss.schedule('a', 'once');
  const [series, once] = await boss.list();
  assert.deepEqual([series.repeat.weekdays, series.repeat.timeZone], [[1, 4], 'Asia/Calcutta']);
  assert.ok(!('repeat' in once));
});

test('each day has its own message, until the series is replaced or cancelled', async () => {
  const channelId = await channel('days');
  const { scheduledId, sendUnixMs } = await daily(channelId, 'old', { clientMessageId: 'stand-up' });
  for (const ms of [STEP_MS, DAY_MS]) await world.pass(ms, boss);
  const times = [0, 1, 2].map((day) => Number(sendUnixMs) + day * DAY_MS);
  assert.deepEqual(
    (await boss.history(channelId)).map(({ clientMessageId }) => clientMessageId),
    times.slice(0, 2).map((unixMs) => `stand-up:${unixMs}`),
  );
  assert.equal((await daily(channelId, 'old', { clientMessageId: 'stand-up' })).scheduledId, scheduledId);
  const replaced = await daily(channelId, 'new', {}, { replacesScheduledId: scheduledId, sendUnixMs: times[2] });
  await world.pass(DAY_MS, boss);
  await boss.call('CancelScheduled', { scheduledId: replaced.scheduledId });
  await boss.schedule(channelId, 'last', {}, { sendUnixMs: times[2] + DAY_MS });
  await world.pass(DAY_MS, boss);
  assert.deepEqual(await boss.texts(channelId), ['old', 'old', 'new', 'last']);
});

test('after an outage a message is sent only if today’s is in time, and a reminder comes once', async () => {
  const channelId = await channel('outage');
  await daily(channelId, 'too late');
  await daily('', 'reminder');
  await daily(channelId, 'in time', {}, { sendUnixMs: world.now + 2 * HOUR_MS });
  await world.pass(3 * DAY_MS + 2.5 * HOUR_MS, boss);
  assert.deepEqual(await boss.texts(channelId), ['in time']);
  assert.deepEqual(await boss.texts(await boss.own()), ['reminder']);
  assert.deepEqual(
    (await boss.list()).map(({ failure }) => failure),
    ['', '', ''],
  );
});

test('a failure or a revoked token stops it, and its author is told', async () => {
  const channelId = await channel('gone');
  world.team.root = await world.team.login('root');
  const bot = world.as(await world.team.addBot('bot'));
  await bot.schedule('a', 'by a token', {}, { repeat: DAILY });
  await daily(channelId, 'archived');
  await world.pass(STEP_MS, boss);
  await boss.call('ArchiveChannel', { channelId, isArchived: true });
  const [{ tokenId }] = (await world.team.call(world.team.root, 'ListTokens', { userId: 'bot' })).tokens;
  await world.team.call(world.team.root, 'RevokeToken', { userId: 'bot', tokenId });
  await world.pass(DAY_MS, boss);
  assert.deepEqual(await boss.settled(), { archived: 'CHANNEL_ARCHIVED' });
  assert.match((await boss.texts(await boss.own())).at(-1), /to #gone was not sent: the channel is archived/);
  assert.equal((await boss.texts('a')).filter((text) => text === 'by a token').length, 1);
});

test('raftogramctl schedules and lists one', async () => {
  const token = saveSecret(world.cluster.dir, 'boss', boss.session.authorization.slice('Bearer '.length));
  const run = async (args, options) => (await ctl(['-addr', node.grpc, '-token-file', token, ...args], options)).stdout;
  const remind = (flags, options) => run(['remind', '90d', 'tea', ...flags], options);
  for (const days of ['fri-mon,wed', '31', 'day']) await remind(['-every', days, '-zone', 'UTC']);
  assert.match(await run(['scheduled', 'list']), /every:mon,wed,fri,sat,sun .*every:31 .*every:mon,tue,/s);
  for (const days of ['0', '32', 'mon,', 'monday', '']) await remind(['-every', days, '-zone', 'UTC'], { code: 2 });
  await remind(['-every', 'day'], { code: 2 });
});

test('it outlives the login that scheduled it', async () => {
  const channelId = await channel('weeks');
  await daily(channelId, 'stand-up');
  await world.restart(() => world.advance(40 * DAY_MS + STEP_MS));
  await until('the login to expire', async () => (await outcomeOf(boss.list())).startsWith('UNAUTHENTICATED'));
  boss.session = await world.team.login('boss');
  for (const ms of [0, DAY_MS]) await world.pass(ms, boss);
  assert.deepEqual(await boss.texts(channelId), ['stand-up', 'stand-up']);
});

test('a restore stops a message, and a reminder goes on', async () => {
  await daily('a', 'message');
  await daily('', 'restored');
  const backup = join(world.cluster.dir, 'backup');
  await world.team.call(await world.team.login('root'), 'Compact');
  await world.restart(async () => {
    assert.equal((await runDaemon(['-config', node.configPath, '-salvage', backup])).code, 0);
    rmSync(node.dataDir, { recursive: true });
    assert.equal((await runDaemon(['-config', node.configPath, '-restore', backup])).code, 0);
  });
  boss.session = await world.team.login('boss');
  for (const ms of [STEP_MS, DAY_MS]) await world.pass(ms, boss);
  assert.deepEqual(
    (await boss.list()).map(({ failure }) => failure),
    ['RESTORED', ''],
  );
  assert.match((await boss.texts(await boss.own())).join(), /restored from a backup[^,]*,[^,]*,restored,restored$/);
  assert.ok(!(await boss.texts('a')).includes('message'));
});
