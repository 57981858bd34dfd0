// The methods of raftogram.v1.Push, and what ends a subscription.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Pushing } from './pushing.mjs';

const METHODS = ['GetPushKey', 'RegisterPush', 'UnregisterPush', 'TestPush'];
const NOT_REGISTERED = 'NOT_FOUND PUSH_NOT_REGISTERED';

let pushing;
let team;

const outcome = (caller, method, request) => outcomeOf(team.call(caller, method, request));
const testOf = (caller, device) => outcome(caller, 'TestPush', { endpoint: device.subscription.endpoint });

before(async () => {
  pushing = await Pushing.start(1, (cluster) => setClock(cluster.nodes[0], 0));
  team = pushing.team;
});
after(() => pushing.destroy());

test('the methods need push.contact and a session', async () => {
  const apiToken = bearer((await team.call(pushing.ann, 'CreateToken', { name: 'script' })).token);
  const { subscription } = pushing.service.subscribe();
  for (const method of METHODS) {
    for (const caller of [apiToken, team.operator])
      assert.equal(await outcome(caller, method, subscription), 'PERMISSION_DENIED FORBIDDEN');
    assert.equal(await outcome({}, method, subscription), 'UNAUTHENTICATED TOKEN_MISSING');
  }
  await pushing.reload({ contact: '' });
  for (const method of METHODS)
    assert.equal(await outcome(pushing.ann, method, subscription), 'FAILED_PRECONDITION PUSH_DISABLED');
  await pushing.reload();
});

test('RegisterPush checks the endpoint and the keys', async () => {
  const { subscription } = pushing.service.subscribe();
  const register = (more) => outcome(pushing.ann, 'RegisterPush', { ...subscription, ...more });
  const offCurve = Buffer.concat([Buffer.of(4), Buffer.alloc(64, 1)]).toString('base64url');
  for (const bad of [
    { endpoint: '' },
    { endpoint: 'ftp://a.invalid/' },
    { endpoint: `${subscription.endpoint}${'x'.repeat(2048)}` },
    { p256dh: '' },
    { p256dh: offCurve },
    { p256dh: `${subscription.p256dh}AAAA` },
    { auth: 'AAAA' },
    { auth: '!'.repeat(22) },
  ]) {
    assert.equal(await register(bad), 'INVALID_ARGUMENT INVALID_FIELD', JSON.stringify(bad));
  }
  await pushing.reload({ allowed_hosts: ['*.push.invalid'] });
  for (const endpoint of [
    subscription.endpoint,
    'http://a.push.invalid/',
    'https://push.invalid/',
    'https://apush.invalid/',
    'https://a.push.invalid:8443/',
    'https://a.push.invalid.other.invalid/',
  ]) {
    assert.equal(await register({ endpoint }), 'PERMISSION_DENIED HOST_NOT_ALLOWED', endpoint);
  }
  // Nothing is sent while it exists.
  assert.equal(await register({ endpoint: 'https://a.b.PUSH.invalid/x' }), 'OK');
  assert.equal(await outcome(pushing.ann, 'UnregisterPush', { endpoint: 'https://a.b.PUSH.invalid/x' }), 'OK');
  assert.equal(await outcome(pushing.ann, 'TestPush'), NOT_REGISTERED);
  await pushing.reload();
});

test('TestPush sends without the delay, also while quiet, and once in 10 s', async () => {
  const bob = await pushing.person('bob');
  await bob.call('SetStatus', { isQuiet: true });
  await pushing.reload({ delay: '10m' });
  assert.equal(await testOf(pushing.ann, bob.device), NOT_REGISTERED);
  await bob.call('TestPush');
  await bob
    .call('UnregisterPush', bob.device.subscription)
    .then(() => bob.call('RegisterPush', bob.device.subscription));
  assert.equal(await testOf(bob.session, bob.device), 'RESOURCE_EXHAUSTED RATE_LIMITED');
  const cy = await pushing.person('cy');
  await cy.call('SetStatus', { isQuiet: true });
  await cy.call('TestPush');
  const [{ json }] = await cy.device.received(1);
  assert.deepEqual([json.channelId, json.sequence, json.url, json.title], ['', '0', '', 'Test notification']);
  await pushing.reload();
});

test('the 21st subscription ends the oldest, and a repeat adds none', async () => {
  const dee = await pushing.person('dee');
  const devices = [];
  for (let i = 0; i < 20; i++) devices.push(await pushing.device(dee.session));
  await dee.call('RegisterPush', devices[5].subscription);
  assert.equal(await testOf(dee.session, dee.device), NOT_REGISTERED);
  await dee.call('TestPush');
  for (const device of devices) assert.equal((await device.received(1)).length, 1);
});

test('Logout, a revocation, a new password and disabling end the subscriptions that they should', async () => {
  const eve = await pushing.person('eve');
  const ends = {
    Logout: (session) => team.call(session, 'Logout'),
    RevokeToken: async () => {
      const { tokens } = await eve.call('ListTokens');
      await eve.call('RevokeToken', {
        tokenId: tokens.toSorted((a, b) => a.createdUnixMs - b.createdUnixMs).at(-1).tokenId,
      });
    },
    ChangePassword: () => eve.call('ChangePassword', { oldPassword: PASSWORD, newPassword: PASSWORD }),
  };
  for (const [name, end] of Object.entries(ends)) {
    const session = await team.login('eve');
    const device = await pushing.device(session);
    await end(session);
    assert.equal(await testOf(eve.session, device), NOT_REGISTERED, name);
  }
  await pushing.settle(eve);
  for (const isDisabled of [true, false]) await team.call(team.root, 'SetDisabled', { userId: 'eve', isDisabled });
  assert.equal(await testOf(await team.login('eve'), eve.device), NOT_REGISTERED);
});

test('after its session has expired, a subscription lasts 30 days, without text', async () => {
  const fay = await pushing.person('fay');
  const { expiresUnixMs } = await team.call({}, 'Login', { userId: 'fay', password: PASSWORD });
  async function goTo(days) {
    pushing.service.clockOffsetMs = expiresUnixMs - Date.now() + days * DAY_MS;
    await team.cluster.stopNode(0);
    setClock(team.cluster.nodes[0], pushing.service.clockOffsetMs);
    team.cluster.startNode(0);
    await team.cluster.ready(team.cluster.nodes[0]);
    pushing.ann = await team.login('ann');
    await pushing.send('a', '@fay secret');
  }
  await goTo(29);
  assert.equal((await fay.device.received(1))[0].json.title, 'New message');
  assert.doesNotMatch(fay.device.pushes[0].text, /secret/);
  const session = await team.login('fay'); // it removes the expired one
  await pushing.send(await pushing.channel(), '@fay more');
  await fay.device.received(2);
  await team.call(session, 'Logout');
  await goTo(31);
  await pushing.settle({ id: 'fay', device: await pushing.device(await team.login('fay')) });
  assert.equal(fay.device.pushes.length, 2);
});
