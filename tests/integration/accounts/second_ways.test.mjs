// Whoever has been disabled has no second way in, and single sign-on asks when it must.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { SignOnTeam } from '../lib/sign_on.mjs';
import { operatorFlags } from '../mail/mailing.mjs';

const FIREFOX = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0';
let signOn;
let team;

before(async () => {
  signOn = await SignOnTeam.start({ size: 1, oidc: ', token_lifetime: 7d' });
  ({ team } = signOn);
});
after(() => signOn?.destroy());

const admin = (method, request) => team.call(team.root, method, request);
const setDisabled = (userId, isDisabled) => admin('SetDisabled', { userId, isDisabled });
const register = (code, userId) => team.call({}, 'Register', { code, userId, password: PASSWORD });
const whoAmI = (headers) => outcomeOf(team.call(headers, 'WhoAmI'));

test('enabling revives the tokens of bots, but none of the person’s own', async () => {
  const session = await team.join('ida', ['admin']);
  const own = bearer((await team.call(session, 'CreateToken')).token);
  await admin('CreateBot', { userId: 'robot', roles: ['member'] });
  const ofBot = bearer((await team.call(own, 'CreateToken', { userId: 'robot' })).token);
  await setDisabled('ida', true);
  assert.equal(await whoAmI(session), 'UNAUTHENTICATED USER_DISABLED');
  await setDisabled('ida', false);
  for (const ended of [session, own]) assert.equal(await whoAmI(ended), 'UNAUTHENTICATED TOKEN_INVALID');
  for (const isDisabled of [true, false]) await setDisabled('robot', isDisabled);
  for (const working of [ofBot, await team.login('ida')]) assert.equal(await whoAmI(working), 'OK');
});

test('disabling ends the shared link by which the person came, and says so', async () => {
  const [shared, other] = [await team.invite({ maxUses: 9 }), await team.invite({ maxUses: 9 })];
  for (const userId of ['ann', 'amy']) await register(shared, userId);
  const { stdout } = await ctl([...operatorFlags(team, signOn.nodes[0]), 'user', 'disable', 'ann']);
  assert.match(stdout, /invite link by which they came has ended/);
  assert.equal((await admin('ListAdminEvents', {})).events[0].detail, 'disabled endedInvite');
  assert.equal(await outcomeOf(register(shared, 'ann2')), 'PERMISSION_DENIED INVITE_INVALID');
  assert.equal((await setDisabled('amy', true)).hasEndedInvite, false);
  await register(other, 'newcomer');
});

test('somebody who has a login gets no second account by single sign-on', async () => {
  await register(await team.invite({ email: 'bob@example.com' }), 'bob');
  assert.ok((await signOn.browser().logIn({ sub: 'cy', email: 'cy@example.com', email_verified: true })).token);
  for (const claims of [
    { email: 'Bob@example.com', email_verified: true },
    { email: 'bob@example.com' },
    { email: 'cy@example.com', email_verified: true },
  ])
    assert.match((await signOn.browser().logIn({ sub: 'second', ...claims })).error, /connect single sign-on/);
});

test('a login is recent only if the provider has asked recently', async () => {
  const mayCreateToken = async (url, claims) => {
    const { token } = await browser.finish(url, { sub: 'dee', ...claims });
    return outcomeOf(team.call(bearer(token), 'CreateToken'));
  };
  const browser = signOn.browser();
  const agedBy = (minutes) => ({ auth_time: Math.floor(Date.now() / 1000) - 60 * minutes });
  assert.equal(await mayCreateToken(await browser.begin(), agedBy(11)), 'FAILED_PRECONDITION LOGIN_NOT_RECENT');
  assert.equal(await mayCreateToken(await browser.begin(), agedBy(8)), 'OK');
  assert.doesNotMatch(await browser.begin(), /prompt=/);
  const { location } = (await browser.fetch('/login/oidc?ask')).headers;
  assert.match(location, /&prompt=login&max_age=0/);
  assert.equal(await mayCreateToken(location, {}), 'OK');
});

test('a session has the device of its login', async () => {
  await team.join('eve');
  const devices = {
    [FIREFOX]: 'Firefox on Linux',
    'Mozilla/5.0 (Linux; Android 16; K) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Mobile Safari/537.36':
      'Chrome on Android',
    'Mozilla/5.0 (iPhone; CPU iPhone OS 18_6 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/26.0 Mobile/15E148 Safari/604.1':
      'Safari on iPhone',
    'Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36 Edg/140.0.0.0':
      'Edge on Windows',
    '<script>': '',
  };
  for (const [agent, device] of Object.entries(devices)) {
    await team.connect(signOn.nodes[0], { 'user-agent': agent }, 'Login', { userId: 'eve', password: PASSWORD });
    assert.equal((await admin('ListTokens', { userId: 'eve' })).tokens.at(-1).device, device);
  }
});
