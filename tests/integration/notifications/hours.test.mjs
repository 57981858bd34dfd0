// Hours hold back Web Push, and raftogramctl sets them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { Pushing } from '../push/pushing.mjs';
import { notNow } from './mailing.mjs';

let pushing;
before(async () => {
  pushing = await Pushing.start(1);
});
after(() => pushing.destroy());

test('nothing is pushed outside the hours, except a test', async () => {
  const [bob, cyd] = [await pushing.person('bob'), await pushing.person('cyd')];
  const always = [1, 2, 3, 4, 5, 6, 7].map((weekday) => ({ weekday, toMinute: 1440 }));
  await bob.call('SetNotifications', { settings: notNow() });
  await cyd.call('SetNotifications', { settings: { timeZone: 'Pacific/Auckland', hours: always } });
  await pushing.send(await pushing.channel(), '@bob @cyd at night');
  assert.equal((await pushing.settle(cyd)).length, 1);
  await bob.call('TestPush', {});
  await until('the test', () => bob.device.pushes.length > 0);
  await bob.call('SetNotifications', {});
  assert.deepEqual(await pushing.settle(bob), ['Notifications reach this device.']);
});

test('a reminder is pushed outside the hours, and a direct message is not', async () => {
  const eve = await pushing.person('eve');
  await eve.call('SetNotifications', { settings: notNow() });
  const sender = await pushing.person('fay');
  const { channel } = await sender.call('OpenDirect', { userIds: ['eve'] });
  await sender.call('SendMessage', { channelId: channel.channelId, payload: btoa('at night') });
  await eve.call('ScheduleMessage', {
    message: { payload: btoa('the oven') },
    isReminder: true,
    sendUnixMs: Date.now() + 3000,
  });
  await until('the reminder', () => eve.device.pushes.length > 0);
  await eve.call('SetNotifications', {});
  assert.match((await pushing.settle(eve)).join('|'), /^[^|]*the oven$/);
});

test('the notice of a failure is not pushed outside the hours', async () => {
  const [ida, jon] = [await pushing.person('ida'), await pushing.person('jon')];
  await ida.call('SetNotifications', { settings: notNow() });
  const text =
    'Your scheduled message was not sent: the channel is archived. It is still among your scheduled messages.';
  for (const [i, person] of [ida, jon].entries()) {
    const sendUnixMs = Date.now() + 2000 + i * 1000;
    await person.call('ScheduleMessage', { message: { payload: btoa(text) }, isReminder: true, sendUnixMs });
  }
  await until("the other person's notice", () => jon.device.pushes.length > 0);
  await ida.call('SetNotifications', {});
  assert.deepEqual(await pushing.settle(ida), []);
});

test('a reminder that is only a link is pushed with the words of a message that its owner may read', async () => {
  const [gil, hal] = [await pushing.person('gil'), await pushing.person('hal')];
  const privately = async (memberIds) =>
    (await hal.call('CreatePrivateChannel', { name: 'P', memberIds })).channel.channelId;
  const say = async (channelId, text, more) =>
    (await hal.call('SendMessage', { channelId, payload: btoa(text), ...more })).sequence;
  const { clusterId } = await pushing.team.connect(pushing.team.cluster.nodes[0], pushing.team.operator, 'Status');
  async function remindOf(channelId, sequence, forward = clusterId.slice(0, 8)) {
    gil.device.pushes.length = 0;
    const link = `[Open](https://chat.example/?forward=${forward}#${encodeURIComponent(channelId)}/${sequence})`;
    await gil.call('ScheduleMessage', {
      message: { payload: btoa(link) },
      isReminder: true,
      sendUnixMs: Date.now() + 2000,
    });
    const reminder = () => gil.device.pushes.find(({ json }) => json.title === 'Reminder');
    await until('the reminder', reminder);
    return reminder().json.body;
  }
  const [shared, foreign] = [await privately(['gil']), await privately([])];
  const sequence = await say(shared, 'which day?');
  assert.match(await remindOf(shared, sequence), /: hal: which day\?$/);
  assert.doesNotMatch(await remindOf(shared, sequence, '0123abcd'), /which day/);
  assert.doesNotMatch(await remindOf(foreign, await say(foreign, 'a secret')), /secret/);
  await say(shared, '', { kind: 'DELETE', targetSequence: sequence });
  assert.doesNotMatch(await remindOf(shared, sequence), /which day/);
});

test('raftogramctl changes the hours and the mail one at a time', async () => {
  const { cluster } = pushing.team;
  const token = saveSecret(cluster.dir, 'ann.token', pushing.ann.authorization.replace('Bearer ', ''));
  const run = (words, code) =>
    ctl(
      ['notifications', ...words.split(' '), '-addr', cluster.nodes[0].grpc, '-timeout', '20s', '-token-file', token],
      { code },
    );
  await run('hours Europe/Berlin sun-mon=9-17:30 Wed=0:05-24');
  assert.match((await run('mail off')).stdout, /^off +Europe\/Berlin +sun=9:00-17:30 mon=9:00-17:30 wed=0:05-24:00$/m);
  assert.match((await run('hours UTC monday=9-17', 2)).stderr, /such as mon-fri/);
  assert.match((await run('hours UTC mon=22-6', 1)).stderr, /pass midnight/);
  assert.match((await run('always')).stdout, /^off +- +always$/m);
});
