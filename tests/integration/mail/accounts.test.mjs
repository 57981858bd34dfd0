// Invites, resets and addresses, through a real relay and the followers of a cluster.
// Long: hashes some dozen passwords.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { enableTotp } from '../lib/totp.mjs';
import { HTTP_SECTION, PUBLIC_URL, operatorFlags } from './mailing.mjs';

const INVALID = 'PERMISSION_DENIED INVITE_INVALID';
const LOGIN_FAILED = 'UNAUTHENTICATED LOGIN_FAILED';
const NEW_PASSWORD = 'another long password';
const at = (name) => `${name}@example.com`;

describe('accounts and mail', needsRelay(), () => {
  let relay;
  let team;
  let follower;
  let other;

  before(async () => {
    relay = await Relay.start();
    team = await Team.create({
      extra: (node, dir) => `${HTTP_SECTION}${relay.section()}audit: {file: ${dir}/${node.id}.audit}\n`,
    });
    await team.start();
    [follower, other] = team.cluster.followersOf(await team.cluster.leader());
    await enter('witness');
    await enter('ann', at('Ann'));
  });
  after(() => Promise.all([team?.destroy(), relay?.stop()]));

  const call = (caller, method, request) => team.grpc(follower, caller, method, request);
  const outcome = (caller, method, request) => outcomeOf(call(caller, method, request));
  const register = (code, userId = '', password = PASSWORD) =>
    team.grpc(other, {}, 'Register', { code, userId, password });
  const userOf = async (userId) => (await call(team.root, 'GetUsers', { userIds: [userId] })).users[0];
  const requestReset = (login, node = follower) => team.grpc(node, {}, 'RequestPasswordReset', { login });
  const setEmail = (caller, email, password = PASSWORD) => call(caller, 'SetEmail', { email, password });
  const confirm = (code) => team.grpc(other, {}, 'ConfirmEmail', { code });
  const nextCode = async (address, name = 'invite') => codeIn(await relay.next(address), name);
  const invites = async () => (await call(team.root, 'ListTokens', {})).tokens.filter(({ usesLeft }) => usesLeft > 0);
  const applied = async () => Number((await team.grpc(follower, team.root, 'Status')).appliedIndex);

  // Returns the session of a new account with a proven address.
  async function enter(userId, email = at(userId)) {
    await call(team.root, 'CreateInvite', { roles: ['member'], email, isMailed: true });
    return bearer((await register(await nextCode(email), userId)).token);
  }

  test('a refused invite is revoked, and every node tells an admin why', async () => {
    await relay.rule({ at: 'DATA', reply: '554 5.7.1 looks like spam' });
    await assert.rejects(
      call(team.root, 'CreateInvite', { email: at('spam'), isMailed: true }),
      /MAIL_FAILED: .*554 5\.7\.1 looks like spam/,
    );
    await relay.rule();
    assert.deepEqual(await invites(), []);
    const {
      failures: [failure],
      isEnabled,
      lastSentUnixMs,
    } = await until('the failure', async () => {
      const status = await team.grpc(other, team.root, 'GetMailStatus');
      return status.failures.length > 0 && status;
    });
    assert.deepEqual([failure.purpose, isEnabled, Number(lastSentUnixMs) > 0], ['invite', true, true]);
    assert.match(failure.error, /looks like spam/);
  });

  test('a reset leaves sessions and other links alone until it is used, and there are three an hour', async () => {
    const session = await enter('bob');
    const { code: ofAdmin } = await call(team.root, 'CreateInvite', { userId: 'bob' });
    const before = await applied();
    const responses = await Promise.all(
      Array.from({ length: 60 }, (_, i) =>
        requestReset(i % 4 < 2 ? 'bob' : ' BOB@example.com', i % 2 ? follower : other),
      ),
    );
    assert.ok(responses.every((response) => Object.keys(response).length === 0));
    const codes = [await nextCode(at('bob')), await nextCode(at('bob')), await nextCode(at('bob'))];
    await requestReset('witness');
    await relay.next(at('witness'));
    assert.equal(relay.to(at('bob')).length, 1 + 3);
    assert.ok((await applied()) - before < 20, 'few requests beyond the third are proposed');
    assert.ok(relay.to(at('bob'))[1].text.includes(`${PUBLIC_URL}#invite=${codes[0]}&user=bob\n`));
    const links = (await call(session, 'ListTokens', {})).tokens.filter(({ usesLeft }) => usesLeft > 0);
    assert.deepEqual(
      links.map((link) => link.expiresUnixMs - link.createdUnixMs),
      [3600_000, 3600_000, 3600_000],
    );
    assert.equal((await invites()).length, 1);
    assert.equal((await register(codes[0], '', NEW_PASSWORD)).user.userId, 'bob');
    assert.equal((await relay.next(at('bob'))).subject, 'Your password for chat.example.com has changed');
    for (const code of [...codes, ofAdmin]) assert.equal(await outcomeOf(register(code)), INVALID);
    assert.match(await outcome(session, 'WhoAmI'), /^UNAUTHENTICATED/);
    await team.login('bob', NEW_PASSWORD);
  });

  test('nobody else gets a reset, and asking writes nothing', async () => {
    assert.equal(
      (await register(await team.invite({ email: at('unproven') }), 'unproven')).user.isEmailConfirmed,
      false,
    );
    await call(team.root, 'CreateUser', { userId: 'unclaimed', email: at('unclaimed') });
    await enter('gone');
    await call(team.root, 'SetDisabled', { userId: 'gone', isDisabled: true });
    const [mailCount, before] = [relay.mails.length, await applied()];
    for (const login of ['nobody', 'root', 'unproven', 'unclaimed', 'gone'].flatMap((id) => [id, at(id)]))
      assert.deepEqual(await requestReset(login), {});
    assert.equal(await outcomeOf(confirm('rge_guess.ann')), INVALID);
    assert.equal(await applied(), before);
    await requestReset('witness');
    await relay.next(at('witness'));
    assert.equal(relay.mails.length, mailCount + 1);
    for (const login of ['', 'a'.repeat(255)])
      assert.equal(await outcomeOf(requestReset(login)), 'INVALID_ARGUMENT INVALID_FIELD');
  });

  test('a reset responds while the relay is in trouble, and is tried again', async () => {
    await relay.rule({ at: 'RCPT', reply: '450 4.2.0 greylisted', times: 1 });
    await requestReset('ann');
    await relay.untilRuled(at('Ann'));
    await relay.next(at('Ann'));
    const [failure] = (await team.grpc(other, team.root, 'GetMailStatus')).failures;
    assert.deepEqual([failure.purpose, failure.userId], ['reset', 'ann']);
  });

  test('a changed address counts once it is confirmed, ends reset links, and the old one is told', async () => {
    const session = await enter('cy');
    await requestReset('cy');
    const links = [await nextCode(at('cy')), (await call(team.root, 'CreateInvite', { userId: 'cy' })).code];
    assert.equal(await outcomeOf(setEmail(session, at('cy2'), 'wrong password')), LOGIN_FAILED);
    assert.equal(
      await outcomeOf(setEmail(bearer((await call(session, 'CreateToken', {})).token), at('cy2'))),
      'PERMISSION_DENIED FORBIDDEN',
    );
    await setEmail(session, at('cy2'));
    const code = await nextCode(at('cy2'), 'confirm');
    assert.equal((await userOf('cy')).email, at('cy'));
    const { user } = await confirm(code);
    assert.deepEqual([user.userId, user.email, user.isEmailConfirmed], ['cy', at('cy2'), true]);
    assert.match((await relay.next(at('cy'))).text, /is now cy2@example\.com/);
    assert.equal(await outcomeOf(confirm(code)), INVALID);
    for (const link of links) assert.equal(await outcomeOf(register(link)), INVALID);
    assert.equal(await outcome({}, 'Login', { userId: at('cy'), password: PASSWORD }), LOGIN_FAILED);
    const [event] = (await call(team.root, 'ListAdminEvents', {})).events;
    assert.deepEqual([event.method, event.target], ['ConfirmEmail', 'cy']);
    const {
      users: [seen],
    } = await call(session, 'GetUsers', { userIds: ['ann'] });
    assert.deepEqual([seen.email, seen.isEmailConfirmed], ['', false]);

    await setEmail(session, at('ANN'));
    assert.equal(await outcomeOf(confirm(await nextCode(at('ANN'), 'confirm'))), 'ALREADY_EXISTS EMAIL_TAKEN');
    await setEmail(session, at('cy3'));
    assert.equal(await outcomeOf(setEmail(session, at('cy4'))), 'RESOURCE_EXHAUSTED RATE_LIMITED');
    await call(session, 'ChangePassword', { oldPassword: PASSWORD, newPassword: NEW_PASSWORD });
    assert.equal(await outcomeOf(confirm(await nextCode(at('cy3'), 'confirm'))), INVALID);
  });

  test('with a second factor, neither the password nor a link alone changes the address, or causes a notice', async () => {
    const session = await enter('flo');
    const { recoveryCodes } = await enableTotp((method, request) => call(session, method, request));
    const change = (secondFactor) =>
      outcome(session, 'SetEmail', { email: at('flo2'), password: PASSWORD, secondFactor });
    assert.deepEqual(
      [await change(''), await change('wrong'), await change(recoveryCodes[0]), await change(recoveryCodes[0])],
      ['UNAUTHENTICATED SECOND_FACTOR_REQUIRED', LOGIN_FAILED, 'OK', LOGIN_FAILED],
    );
    await assert.rejects(
      call(session, 'SetEmail', { email: at('flo2'), password: PASSWORD, secondFactor: recoveryCodes[0] }),
      /the recovery code/,
    );
    assert.equal(relay.to(at('flo2')).length, 1);

    const { code } = await call(team.root, 'CreateInvite', { userId: 'flo', email: at('flo3') });
    const reset = (secondFactor) =>
      outcomeOf(team.grpc(other, {}, 'Register', { code, password: NEW_PASSWORD, secondFactor }));
    const notices = () => relay.to(at('flo')).filter(({ subject }) => subject.endsWith('has changed'));
    assert.deepEqual([await reset(''), await reset('wrong')], ['UNAUTHENTICATED SECOND_FACTOR_REQUIRED', LOGIN_FAILED]);
    await requestReset('flo', other);
    await until('a later mail of the same queue', () =>
      relay.to(at('flo')).some(({ subject }) => subject.startsWith('Reset')),
    );
    assert.deepEqual(notices(), []);
    assert.equal(await reset(recoveryCodes[1]), 'OK');
    assert.match((await until('the notice', () => notices()[0])).text, /is now flo3@example\.com/);
  });

  test('an address logs in if one enabled account has it, and shares its count of failures', async () => {
    const login = (userId, password = PASSWORD) => call({}, 'Login', { userId, password });
    assert.equal((await login('aNN@Example.com ')).user.userId, 'ann');
    await call(team.root, 'CreateUser', { userId: 'twin', email: at('ann') });
    assert.equal(await outcomeOf(login(at('ann'))), LOGIN_FAILED);
    await call(team.root, 'SetDisabled', { userId: 'twin', isDisabled: true });
    assert.equal((await login(at('ann'))).user.userId, 'ann');
    for (const names of [
      ['unproven', at('Unproven')],
      [at('nobody'), at('Nobody')],
    ]) {
      for (let count = 0; count < 10; count++)
        assert.equal(await outcomeOf(login(names[count % 2], 'wrong')), LOGIN_FAILED);
      let next = 0; // the first lock lasts only a second
      await until('the lock', async () => (await outcomeOf(login(names[next++ % 2], 'wrong'))) !== LOGIN_FAILED);
      assert.ok(next < 5, `${next}`);
    }
  });

  test('a link that gives an account an address ends the earlier one, which may have gone astray', async () => {
    await call(team.root, 'CreateUser', { userId: 'gil' });
    const [plain, astray, corrected] = [
      await team.invite({ userId: 'gil' }),
      await team.invite({ userId: 'gil', email: at('gill') }),
      await team.invite({ userId: 'gil', email: at('gil') }),
    ];
    assert.equal(await outcomeOf(register(astray)), INVALID);
    assert.equal((await invites()).filter(({ name }) => name.includes('gil')).length, 2);
    assert.equal((await register(corrected)).user.email, at('gil'));
    assert.equal(await outcomeOf(register(plain)), INVALID);
  });

  test('raftogramctl mails an invite, and everybody who is unclaimed', async () => {
    const flags = operatorFlags(team, follower);
    const { stdout: link } = await ctl([...flags, 'invite', '-roles', 'member', '-email', at('dee'), '-mail']);
    assert.equal(link, `${PUBLIC_URL}#invite=${await nextCode(at('dee'))}\n`);
    await ctl([...flags, 'invite', '-mail'], { code: 2 });
    await call(team.root, 'CreateUser', { userId: 'bounce', email: at('bounce') });
    await call(team.root, 'CreateUser', { userId: 'offline' });
    await relay.rule({ at: 'RCPT', to: 'bounce', reply: '550 unknown' });
    const { stdout, stderr } = await ctl([...flags, 'invite', '-unclaimed', '-mail'], { code: 1 });
    assert.match(
      stdout,
      /^user,name,email,link,mail\nbounce,bounce,bounce@example.com,,.*550 unknown\noffline,offline,,https.*,no address\nunclaimed,.*,sent\n$/,
    );
    assert.match(stderr, /Mailed: 1\. Failed: 1\. Without an address: 1/);
    assert.equal((await register(await nextCode(at('unclaimed')))).user.isEmailConfirmed, true);

    await ctl([...flags, 'user', 'reset', 'unclaimed', '-email', at('moved'), '-mail']);
    assert.equal((await register(await nextCode(at('moved')))).user.email, at('moved'));
    assert.match((await relay.next(at('unclaimed'))).text, /is now moved@example\.com/);
  });

  test("an erasure removes a person's failures and invites, which may have their address", async () => {
    const hasFailure = async () =>
      (await call(team.root, 'GetMailStatus')).failures.some(({ userId }) => userId === 'bounce');
    await until('the failure', hasFailure);
    const { tokenId } = await call(team.root, 'CreateInvite', { userId: 'bounce', email: at('bounce2') });
    await call(team.root, 'SetDisabled', { userId: 'bounce', isDisabled: true });
    await call(team.root, 'EraseUser', { userId: 'bounce' });
    await until('the erasure', async () => !(await hasFailure()));
    assert.equal(await outcome(team.root, 'RevokeToken', { tokenId }), 'NOT_FOUND TOKEN_NOT_FOUND');
  });

  test('an invite or a reset link cannot give an account the address of another', async () => {
    const TAKEN = 'ALREADY_EXISTS EMAIL_TAKEN';
    const invite = (fields) =>
      call(team.root, 'CreateInvite', { ...(fields.userId ? {} : { roles: ['member'] }), ...fields });
    await enter('holder');
    assert.equal(await outcomeOf(invite({ email: 'Holder@example.com' })), TAKEN);
    await invite({ userId: 'holder', email: at('holder') });

    // These links are all made while the address is free.
    const [spare, reset] = [
      await invite({ email: at('rival') }),
      await invite({ userId: 'holder', email: at('rival3') }),
    ];
    for (const userId of ['rival', 'rival3']) await call(team.root, 'CreateUser', { userId, email: at(userId) });
    assert.deepEqual(
      [await outcomeOf(register(spare.code, 'rival2')), await outcomeOf(register(reset.code))],
      [TAKEN, TAKEN],
    );
    await register((await invite({ userId: 'rival' })).code);
    assert.equal(await outcomeOf(invite({ userId: 'rival', email: at('holder') })), TAKEN);
    assert.equal((await call({}, 'Login', { userId: at('rival'), password: PASSWORD })).user.userId, 'rival');

    await call(team.root, 'SetDisabled', { userId: 'rival', isDisabled: true });
    assert.equal(await outcomeOf(register(spare.code, 'rival2')), INVALID);
  });
});
