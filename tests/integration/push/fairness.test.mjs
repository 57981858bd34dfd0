// One member's notifications and devices do not hold up those of others.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Pushing } from './pushing.mjs';

/** @type {Pushing} */
let pushing;

before(async () => {
  pushing = await Pushing.start(1);
});
after(() => pushing.destroy());

/** @param {string} id */
async function personWith20Devices(id) {
  const person = await pushing.person(id);
  const more = await Promise.all(Array.from({ length: 19 }, () => pushing.device(person.session)));
  return { ...person, devices: [person.device, ...more] };
}

test("one person's endpoints that hang leave requests for others of the same service", async () => {
  const [dee, eve] = [await personWith20Devices('dee'), await pushing.person('eve')];
  const held = [];
  for (const device of dee.devices) device.respond = (response) => held.push(response);
  await pushing.send('a', '@dee');
  await until('two requests', () => held.length === 2);
  await pushing.settle(eve);
  await dee.call('Logout');
  for (const response of held) response.writeHead(201).end();
  assert.equal(held.length, 2);
});

test("a mention overtakes another sender's flood, also to the same devices and in the same channel", async () => {
  const [bob, mallory] = [await personWith20Devices('bob'), await pushing.person('mallory')];
  const channels = await Promise.all(Array.from({ length: 100 }, () => pushing.channel()));
  const held = [];
  for (const device of bob.devices) device.respond = (response) => held.push(response);
  await mallory.call('SendMessages', {
    messages: channels.map((channelId) => ({ channelId, payload: Buffer.from('@bob') })),
  });
  await until('the flood', async () => (await pushing.metric('push_waiting')) === 2000);
  await pushing.send(channels.at(-1), '@bob urgent');
  await pushing.send('a', '@bob urgent');
  await until('the mentions', async () => (await pushing.metric('push_waiting')) === 2020);
  const order = [];
  for (const device of bob.devices) {
    device.respond = (response, { json }) => {
      order.push(json.body.endsWith('urgent'));
      response.writeHead(201).end();
    };
  }
  for (const response of held) response.writeHead(201).end();
  await until('both on all devices', () => order.filter(Boolean).length === 40);
  await bob.call('Logout');
  assert.ok(order.lastIndexOf(true) < 1000, `they came after ${order.lastIndexOf(true)} others`);
});

test('a window of many messages reaches everybody whom one of them concerns', async () => {
  const people = [];
  for (const id of ['first', 'last', 'plain']) people.push(await pushing.person(id));
  const channelId = await pushing.channel(people[2]);
  const targetSequence = await pushing.send(channelId, 'root');
  await pushing.settle(people[2]);
  await people[2].call('SetChannelSettings', { channelId, notify: 'ALL' });
  const replies = ['@first', ...Array(200).fill('filler')].map((text) => ({ text, targetSequence, inThread: true }));
  const messages = [{ text: 'for all' }, ...replies, { ...replies[0], text: '@last' }].map(({ text, ...more }) => ({
    channelId,
    payload: Buffer.from(text),
    ...more,
  }));
  await pushing.team.call(pushing.ann, 'SendMessages', { messages });
  const bodies = await Promise.all(people.map(async ({ device }) => (await device.received(1))[0].json.body));
  assert.deepEqual(bodies, ['ann: @last', 'ann: @last', 'ann: for all']);
});
