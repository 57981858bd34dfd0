// Who is notified of what, and what a notification says.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { addEndUser, createRoom } from '../lib/end_users.mjs';
import { CONTACT } from '../lib/push_service.mjs';
import { Pushing } from './pushing.mjs';

let pushing;
let bob;
let cy;

const byAnn = (method, request) => pushing.team.call(pushing.ann, method, request);
const next = async ({ device }) => (await device.received(1)).shift();
const setNotify = (person, channelId, notify) => person.call('SetChannelSettings', { channelId, notify });
const openDirect = async (userId) => (await byAnn('OpenDirect', { userIds: [userId] })).channel.channelId;

// Nothing is sent until `act` has ended.
async function duringDelay(act) {
  await pushing.reload({ delay: '10m' });
  await act();
  await pushing.reload();
}

before(async () => {
  pushing = await Pushing.start(1);
  await byAnn('SetProfile', { displayName: 'Ann Lee' });
  bob = await pushing.person('bob');
  cy = await pushing.person('cy');
});
afterEach(async () => assert.deepEqual(await Promise.all([bob, cy].map((person) => pushing.settle(person))), [[], []]));
after(() => pushing.destroy());

test('a mention is pushed to each device after the delay, signed and with a topic of its own', async () => {
  const tablet = await pushing.device(bob.session);
  await byAnn('CreateChannel', { channelId: 'a b/ü', name: 'Plans' });
  await pushing.reload({ delay: '600ms' });
  const began = performance.now();
  const sequence = await pushing.send('a b/ü', '@bob "look"\nhere');
  const [phone, other] = [await next(bob), await next({ device: tablet })];
  assert.ok(performance.now() - began >= 600);
  assert.deepEqual(phone.json, {
    channelId: 'a b/ü',
    sequence,
    url: '#a%20b%2F%C3%BC/1',
    inboxUnread: 1,
    title: 'Ann Lee mentions you in #Plans',
    body: 'Ann Lee: @bob "look"\nhere',
  });
  assert.deepEqual(other.json, phone.json);
  assert.equal(phone.publicKey, (await bob.call('GetPushKey')).publicKey);
  assert.equal(phone.claims.sub, CONTACT);
  assert.ok(phone.headers.ttl > 86000 && phone.headers.ttl <= 86400);
  assert.match(phone.headers.topic, /^[\da-f]{32}$/); // not every service takes all of base64url
  assert.notEqual(other.headers.topic, phone.headers.topic);
  await bob.call('UnregisterPush', { endpoint: tablet.subscription.endpoint });
  await pushing.reload();
  await pushing.send('a b/ü', '@bob again');
  assert.equal((await next(bob)).headers.topic, phone.headers.topic);
  await pushing.send('a', '@bob elsewhere');
  assert.notEqual((await next(bob)).headers.topic, phone.headers.topic);
});

test("a customer's message is pushed to the staff who have not muted it, and a colleague's is not", async () => {
  const customer = await addEndUser(pushing.team, 'c1', { displayName: 'Kim' });
  const channelId = await createRoom(pushing.team, [customer.userId, 'ann', 'bob', 'cy']);
  await setNotify(cy, channelId, 'NONE');
  await duringDelay(async () => {
    await pushing.send(channelId, 'help', {}, customer.header);
    await pushing.send(channelId, 'one moment');
  });
  assert.match((await next(bob)).json.body, /^Kim.*: help$/);
  await pushing.send(channelId, 'anything else?');
});

test('a direct message is pushed to the other person, unless they have muted the channel', async () => {
  const channelId = await openDirect('bob');
  await pushing.send(channelId, 'hello');
  const { title, body } = (await next(bob)).json;
  assert.deepEqual([title, body], ['Ann Lee writes to you', 'Ann Lee: hello']);
  await pushing.send(channelId, 'my own', {}, bob.session);
  assert.deepEqual(await pushing.settle(bob), []);
  await setNotify(bob, channelId, 'NONE');
  await pushing.send(channelId, 'muted');
});

test('nobody passes for another person, a hook or a public channel, and a group is told from a pair', async () => {
  const say = (channelId, text) => pushing.send(channelId, text, {}, cy.session);
  const {
    channel: { channelId },
  } = await cy.call('OpenDirect', { userIds: ['bob', 'ann'] });
  const names = {
    'Ann Lee': 'Ann Lee (@cy)',
    'Ann Lee (@ann)': '@cy “Ann Lee (@ann)”',
    'Ann （＠ann）': '@cy “Ann （＠ann）”',
    'Webhook “ci”': '@cy “Webhook “ci””',
    'Webh00k ci': 'Webh00k ci (@cy)',
    '\u3164': '\u3164 (@cy)',
    'Ann Lee: yes': '“Ann Lee: yes”',
    '佐々木\u3000健': '佐々木\u3000健',
    'Eva\u3000\u3000B': '“Eva\u3000\u3000B”',
    Reminder: 'Reminder (@cy)',
    Erinnerung: 'Erinnerung (@cy)',
    リマインダー: 'リマインダー (@cy)',
    'Eva\u115f\u115fB': '“Eva\u115f\u115fB”',
    'Eva\u3000\u0301\u3000B': '“Eva\u3000\u0301\u3000B”',
    张伟: '张伟',
  };
  for (const [displayName, shown] of Object.entries(names)) {
    await cy.call('SetProfile', { displayName });
    await say(channelId, 'hi');
    const { title, body } = (await next(bob)).json;
    assert.deepEqual([title, body], [`${shown} writes to you and others`, `${shown}: hi`]);
  }
  const { channel } = await cy.call('CreatePrivateChannel', { name: '#general', memberIds: ['bob'] });
  await say(channel.channelId, '@bob');
  assert.equal((await next(bob)).json.title, '张伟 mentions you in “#general” (private channel)');
});

test('ALL notifies of every message, also from a hook, but not of reactions or thread-only replies', async () => {
  const channelId = await pushing.channel(bob, cy);
  await setNotify(bob, channelId, 'ALL');
  const targetSequence = await pushing.send(channelId, 'plain');
  assert.equal((await next(bob)).json.title, `#${channelId}`);
  const { path } = await byAnn('CreateIncomingHook', { channelId, name: 'ci' });
  await byAnn('PostToHook', { secret: path.split('/').at(-1), content: '@cy built' });
  assert.equal((await next(bob)).json.body, 'Webhook “ci”: @张伟 built');
  assert.equal((await next(cy)).json.body, 'Webhook “ci”: @张伟 built', 'she is mentioned');
  await pushing.send(channelId, '+1', { kind: 'REACTION', targetSequence });
  await pushing.send(channelId, 'aside', { targetSequence, inThread: true });
  await pushing.send(channelId, 'my own', {}, bob.session);
  assert.deepEqual(await pushing.settle(bob), []);
  await bob.call('LeaveChannel', { channelId });
  await pushing.send(channelId, 'after leaving');
});

test('everyone means those who have joined, and NONE lets only a mention by name through', async () => {
  const channelId = await pushing.channel(bob);
  await pushing.send(channelId, '@channel lunch');
  assert.equal((await next(bob)).json.body, 'Ann Lee: @channel lunch');
  await setNotify(bob, channelId, 'NONE');
  const targetSequence = await pushing.send(channelId, 'a question', {}, bob.session);
  await pushing.send(channelId, '@channel muted');
  await pushing.send(channelId, 'a muted reply', { targetSequence });
  assert.deepEqual(await pushing.settle(bob), []);
  await pushing.send(channelId, '@bob by name');
  assert.equal((await next(bob)).json.body, 'Ann Lee: @bob by name');
  const { channel } = await byAnn('CreatePrivateChannel', { name: 'Board', memberIds: ['cy'] });
  await pushing.send(channel.channelId, '@channel and @bob, who is no member');
  assert.equal((await next(cy)).json.title, 'Ann Lee mentions you in Board');
});

test('isHere reaches the inbox, and is pushed only to those whom the message concerns anyway', async () => {
  const channelId = await pushing.channel(bob, cy);
  const here = (text, more, userIds = []) =>
    pushing.send(channelId, text, { mentioned: { userIds, isHere: true }, ...more });
  const pushed = async () => [await pushing.settle(bob), await pushing.settle(cy)];
  const sequence = await here('quiet');
  assert.deepEqual(await pushed(), [[], []]);
  const { items } = await bob.call('ListInbox', {});
  assert.equal(items.find((item) => item.channelId === channelId).reason, 'EVERYONE');
  await here('by name', {}, ['cy']);
  assert.deepEqual(await pushed(), [[], ['Ann Lee: by name']]);
  await bob.call('FollowThread', { channelId, rootSequence: sequence, isFollowed: true });
  await here('followed', { targetSequence: sequence, inThread: true });
  assert.deepEqual(await pushed(), [['Ann Lee: followed'], []]);
  await duringDelay(async () => {
    await pushing.send(channelId, '@here from a program');
    await here('does not hide it');
    await here('calmed', { kind: 'EDIT', targetSequence: await pushing.send(channelId, '@channel') });
  });
  assert.deepEqual(await pushed(), [['Ann Lee: @here from a program'], ['Ann Lee: @here from a program']]);
});

test('a reply reaches the followers of its thread, also beyond the first 50, and opens the thread', async () => {
  const channelId = await pushing.channel();
  const rootSequence = await pushing.send(channelId, 'root', {}, bob.session);
  const userIds = Array.from({ length: 50 }, (_, i) => `bot${i}`);
  await Promise.all(userIds.map((userId) => pushing.team.call(pushing.team.root, 'CreateBot', { userId })));
  const reply = (text, more) =>
    pushing.send(channelId, text, { targetSequence: rootSequence, inThread: true, ...more });
  const sequence = await reply('first', { mentioned: { userIds } });
  const { title, url } = (await next(bob)).json;
  assert.deepEqual(
    [title, url],
    [`Ann Lee replies in #${channelId}`, `#${channelId}/${rootSequence}/thread/${sequence}`],
  );
  await bob.call('FollowThread', { channelId, rootSequence, isFollowed: false });
  await cy.call('FollowThread', { channelId, rootSequence, isFollowed: true });
  await reply('second');
  assert.equal((await next(cy)).json.body, 'Ann Lee: second');
});

test('nothing is sent of what was read, deleted or put out of reach during the delay, and an edit counts', async () => {
  const guest = await pushing.person('dee');
  const [read, deleted, edited] = [await pushing.channel(), await pushing.channel(), await pushing.channel()];
  const { channelId: left } = (await byAnn('CreatePrivateChannel', { memberIds: ['bob'] })).channel;
  const direct = await openDirect('cy');
  await duringDelay(async () => {
    await bob.call('MarkRead', { channelId: read, sequence: await pushing.send(read, '@bob read') });
    await cy.call('MarkRead', { channelId: direct, sequence: await pushing.send(direct, 'read') });
    await pushing.send(deleted, '@bob kept');
    await pushing.send(deleted, '', { kind: 'DELETE', targetSequence: await pushing.send(deleted, '@bob deleted') });
    await pushing.send(edited, '@bob right', {
      kind: 'EDIT',
      targetSequence: await pushing.send(edited, '@bob wrong'),
    });
    await pushing.send(left, '@bob removed');
    await byAnn('RemoveChannelMember', { channelId: left, userId: 'bob' });
    await pushing.send('a', '@dee without the role');
    await pushing.team.call(pushing.team.root, 'SetRoles', { userId: 'dee', roles: ['guest'] });
  });
  await bob.device.received(2);
  assert.deepEqual((await pushing.settle(bob)).sort(), ['Ann Lee: @bob kept', 'Ann Lee: @bob right']);
  assert.deepEqual(await pushing.settle(guest), []);
});

test('a guest is told the name of somebody who is mentioned only if they are in the channel', async () => {
  const gia = await pushing.person('gia');
  await pushing.team.call(await pushing.team.join('boss'), 'SetProfile', { displayName: 'Dr Boss' });
  await pushing.team.call(pushing.team.root, 'SetGuest', { userId: 'gia', isGuest: true });
  await pushing.send(await openDirect('gia'), 'ask @boss or @ann');
  assert.equal((await next(gia)).json.body, 'Ann Lee: ask @boss or @Ann Lee');
});

test('a quiet person is not notified', async () => {
  const channelId = await pushing.channel();
  await bob.call('SetStatus', { isQuiet: true });
  await pushing.send(channelId, '@bob @cy hush');
  await next(cy);
  await pushing.settle(cy);
  await bob.call('SetStatus', {});
});

test('a burst gives one push in each delay, the last of its newest message', async () => {
  const channelId = await pushing.channel();
  const times = [];
  bob.device.respond = (response) => times.push(performance.now()) && response.writeHead(201).end();
  await pushing.reload({ delay: '300ms' });
  let last;
  while (times.length < 2) last = await pushing.send(channelId, '@bob more');
  while ((await next(bob)).json.sequence !== last);
  for (let i = 1; i < times.length; i++) assert.ok(times[i] - times[i - 1] >= 300, `${times}`);
  await pushing.reload();
});

test('a mention is found behind more than 100 newer ones', async () => {
  const [early, late] = [await pushing.channel(), await pushing.channel()];
  await duringDelay(async () => {
    await pushing.send(early, '@cy early');
    await byAnn('SendMessages', { messages: Array(120).fill({ channelId: late, payload: Buffer.from('@cy late') }) });
  });
  assert.equal((await cy.device.received(2))[0].json.inboxUnread, 100);
  assert.deepEqual((await pushing.settle(cy)).sort(), ['Ann Lee: @张伟 early', 'Ann Lee: @张伟 late']);
});

test('long content is cut between characters, to what a lock screen shows', async () => {
  const channelId = '"'.repeat(256);
  await byAnn('CreateChannel', { channelId });
  for (const filler of ['😀', '👩‍👩‍👧', '🇩🇰', 'e\u0301\u0323', '"', 'x']) {
    await pushing.send(channelId, `@bob **${filler.repeat(1000)}**`);
    const { json } = await next(bob);
    const size = Buffer.byteLength(JSON.stringify(json.body));
    assert.ok(size > 570 && size <= 600, `${size}`);
    assert.equal(json.body.replaceAll(filler, ''), 'Ann Lee: @bob …'.replaceAll(filler, ''));
    assert.equal(json.channelId, channelId);
  }
});

test('without include_text, title and body name nothing', async () => {
  await pushing.reload({ include_text: false });
  const channelId = await pushing.channel();
  await pushing.send(channelId, '@bob secret');
  const { title, body, url } = (await next(bob)).json;
  assert.doesNotMatch(`${title} ${body}`, new RegExp(`ann|bob|secret|${channelId}`, 'i'));
  assert.equal(url, `#${channelId}/1`);
  await pushing.reload();
});

test('nothing is pushed or counted from a channel in the trash, and a restored one notifies again', async () => {
  const eve = await pushing.person('eve');
  const hidden = (await byAnn('CreatePrivateChannel', { name: 'hidden', memberIds: ['eve'] })).channel.channelId;
  const channelIds = [await pushing.channel(eve), hidden];
  const unread = async () => {
    await pushing.send('a', '@eve how many?');
    return (await next(eve)).json.inboxUnread;
  };
  const count = await unread();
  await duringDelay(async () => {
    for (const channelId of channelIds) {
      await pushing.send(channelId, '@eve pending');
      await byAnn('TrashChannel', { channelId });
    }
  });
  assert.equal(await unread(), count + 1);
  assert.deepEqual(await pushing.settle(eve), []);
  for (const channelId of channelIds) {
    await byAnn('RestoreChannel', { channelId });
    await pushing.send(channelId, '@eve back');
    assert.equal((await next(eve)).json.body, 'Ann Lee: @eve back');
  }
});

test('a push is not tried again once its channel is in the trash', async () => {
  const dan = await pushing.person('dan');
  const channelId = await pushing.channel(dan);
  const { respond } = dan.device;
  const held = new Promise((resolve) => {
    dan.device.respond = resolve;
  });
  await pushing.send(channelId, '@dan failing');
  const response = await held;
  dan.device.respond = respond;
  await byAnn('TrashChannel', { channelId });
  response.writeHead(503).end();
  assert.deepEqual(await pushing.settle(dan), ['Ann Lee: @dan failing']);
  await until('the end of all retries', async () => (await pushing.metric('push_waiting')) === 0);
  assert.deepEqual(dan.device.pushes, []);
});
