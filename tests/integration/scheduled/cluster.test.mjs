// Scheduled messages on three nodes, with files in S3: followers, wrong clocks and a leader that dies.
// Long: it waits for real times and an election.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { download } from '../lib/files.mjs';
import { MockS3, isMarker } from '../lib/s3.mjs';
import { DAILY, Scheduling } from './scheduling.mjs';

let world, boss, s3;

before(async () => {
  s3 = await MockS3.start();
  world = await Scheduling.start({ size: 3, extra: s3.section({ keep_deleted: '0s' }) });
  ({ boss } = world);
});
after(async () => {
  await world.team.destroy();
  await s3.destroy();
});

test('a follower and the leader agree on who may set a reminder', async () => {
  const [node] = world.cluster.followersOf(await world.cluster.leader());
  const { session } = await world.person('viewer', ['reader']);
  const request = { message: { text: 'x' }, isReminder: true, sendUnixMs: Date.now() + 30 * DAY_MS };
  const remind = () => outcomeOf(world.team.connect(node, session, 'ScheduleMessage', request));
  assert.equal(await remind(), 'PERMISSION_DENIED FORBIDDEN');
  await boss.call('SetGuest', { userId: 'viewer', isGuest: true });
  assert.equal(await remind(), 'OK');
});

test('a follower whose clock is a day ahead serves every protocol', async () => {
  const [node] = world.cluster.followersOf(await world.cluster.leader());
  setClock(node, DAY_MS);
  for (const protocol of ['grpc', 'connect', 'ws']) {
    const call = (method, request) => world.team[protocol](node, boss.session, method, request);
    const request = {
      message: { channelId: 'a', payload: base64('x'), clientMessageId: protocol },
      sendUnixMs: Date.now() + 600000,
    };
    const { scheduled } = await call('ScheduleMessage', request);
    assert.deepEqual(await call('ScheduleMessage', request), { scheduled });
    assert.deepEqual((await call('ListScheduled')).scheduled, [scheduled]);
    await call('CancelScheduled', { scheduledId: scheduled.scheduledId });
    assert.equal(
      await outcomeOf(call('ScheduleMessage', { ...request, message: { channelId: 'none' } })),
      'NOT_FOUND CHANNEL_NOT_FOUND',
    );
  }
  setClock(node, 0);
});

test('a leader whose clock is wrong, even slightly, sends nothing early and fails nothing as late', async () => {
  const leader = await world.cluster.leader();
  for (const errorMs of [1800, DAY_MS, -DAY_MS]) {
    const { sendUnixMs } = await boss.schedule('a', 'on time', {}, { sendUnixMs: Date.now() + 3000 });
    setClock(leader, errorMs);
    assert.deepEqual(await boss.settled(), {});
    assert.ok(Date.now() >= Number(sendUnixMs), `${errorMs}`);
  }
  setClock(leader, 0);
});

test('each is sent once when the leader is killed, and a cancellation deletes the object', async () => {
  const channelId = 'kill';
  await boss.call('CreateChannel', { channelId });
  const fileId = await boss.upload(channelId, 'sent');
  await boss.call(
    'CancelScheduled',
    await boss.schedule(channelId, '', { fileIds: [await boss.upload(channelId, 'cancelled')] }),
  );
  const texts = Array.from({ length: 50 }, (_, i) => `${i} ${'x'.repeat(16000)}`);
  for (const text of texts) await boss.schedule(channelId, text, { fileIds: text === texts[49] ? [fileId] : [] });
  const author = await world.person('daily', ['boss']);
  await author.call('CreateChannel', { channelId: 'series' });
  for (const text of texts) await author.schedule('series', text, {}, { repeat: DAILY });
  const leader = await world.cluster.leader();
  world.advance();
  await until('the first', async () => (await boss.call('ReadHistory', { channelId, limit: 1 })).messages.length > 0, {
    every: 5,
  });
  await world.cluster.kill(leader.index);
  const next = await world.cluster.leader();
  assert.deepEqual(await boss.settled(), {});
  assert.deepEqual(await boss.texts(channelId), texts);
  await world.pass(0, author);
  assert.deepEqual(await author.texts('series'), texts);
  assert.equal((await download(next, fileId, world.team.root)).text, 'sent');
  await until('the deletion', async () => (await s3.list()).filter(({ key }) => !isMarker(key)).length === 1);
});
