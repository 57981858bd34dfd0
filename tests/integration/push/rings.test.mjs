// A direct call rings by push, and another push says how that has ended.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { Pushing } from './pushing.mjs';

let pushing;
const people = [];

const byAnn = (method, request) => pushing.team.call(pushing.ann, method, request);
const next = async (device) => (await device.received(1)).shift();

// A caller may ring a person only three times, so each test has new ones.
async function newPerson() {
  people.push(await pushing.person(`person${people.length}`));
  return people.at(-1);
}

const openDirect = async (...called) =>
  (await byAnn('OpenDirect', { userIds: called.map(({ id }) => id) })).channel.channelId;

async function ring(channelId) {
  const { call, participantId } = await byAnn('JoinCall', { channelId });
  return { ...call, hangUp: () => byAnn('LeaveCall', { channelId, participantId }) };
}

before(async () => {
  pushing = await Pushing.start(1);
  await byAnn('SetProfile', { displayName: 'Ann Lee' });
});
afterEach(async () => assert.deepEqual(await pushing.settle(people.at(-1)), []));
after(() => pushing.destroy());

test('a ring does not wait for the delay, and an answer on one device replaces it on all', async () => {
  const bob = await newPerson();
  const devices = [bob.device, await pushing.device(bob.session)];
  const channelId = await openDirect(bob);
  await pushing.reload({ delay: '10m' });
  await pushing.send(channelId, 'can you talk?');
  const { sequence } = await ring(channelId);
  const rings = await Promise.all(devices.map(next));
  for (const { json, headers } of rings) {
    assert.deepEqual(
      [json.ring, json.title, json.url],
      ['ringing', 'Ann Lee is calling you', `#${channelId}/${sequence}`],
    );
    assert.equal(headers.urgency, 'high');
    assert.ok(Number(headers.ttl) <= 45);
  }
  await bob.call('JoinCall', { channelId });
  for (const [i, { json, headers }] of (await Promise.all(devices.map(next))).entries())
    assert.deepEqual([json.ring, headers.topic], ['answered', rings[i].headers.topic]);

  await pushing.reload();
  const { json, headers } = await next(bob.device);
  assert.equal(json.body, 'Ann Lee: can you talk?');
  assert.notEqual(headers.topic, rings[0].headers.topic);
});

test('in a group, the ring ends for the one who declines, and is missed by the other', async () => {
  const [bob, cy] = [await newPerson(), await newPerson()];
  const channelId = await openDirect(bob, cy);
  const { callId, hangUp } = await ring(channelId);
  await Promise.all([next(bob.device), next(cy.device)]);
  await bob.call('DeclineCall', { channelId, callId });
  assert.equal((await next(bob.device)).json.ring, 'answered');
  assert.deepEqual(await pushing.settle(cy), []);
  await hangUp();
  const { json } = await next(cy.device);
  assert.deepEqual([json.ring, json.title], ['missed', 'Missed call from Ann Lee']);
  assert.deepEqual(await pushing.settle(bob), []);
});

test('do not disturb, quiet hours and muting silence a ring, and a channel has none', async () => {
  const [busy, asleep, muted, awake] = [await newPerson(), await newPerson(), await newPerson(), await newPerson()];
  const channelId = await openDirect(busy, asleep, muted, awake);
  await busy.call('SetStatus', { isQuiet: true });
  const weekday = ((new Date().getUTCDay() + 2) % 7) + 1;
  const hours = [{ weekday, fromMinute: 0, toMinute: 60 }];
  await asleep.call('SetNotifications', { settings: { timeZone: 'UTC', hours } });
  await muted.call('SetChannelSettings', { channelId, notify: 'NONE' });
  await ring(await pushing.channel(awake));
  await ring(channelId);
  assert.equal((await next(awake.device)).json.channelId, channelId);
  assert.deepEqual(await pushing.settle(awake), []);
  for (const { device } of [busy, asleep, muted]) assert.deepEqual(device.pushes, []);
});

test('without texts, a ring names nobody', async () => {
  const bob = await newPerson();
  await pushing.reload({ include_text: false });
  await ring(await openDirect(bob));
  assert.equal((await next(bob.device)).json.title, 'Incoming call');
});
