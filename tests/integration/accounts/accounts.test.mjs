// The rules of raftogram.v1.Accounts, on one node. accounts_cluster.test.mjs has what needs three.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Team, basic, bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { EventReader } from '../lib/events.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD, SETUP_CODE, saveSecret } from '../lib/logins.mjs';
import { Client, grpc, refusal } from '../lib/messenger.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { filesWith } from '../lib/space.mjs';
import { OPS } from '../lib/tokens.mjs';
import { WsClient } from '../lib/websocket.mjs';

const INVALID_FIELD = 'INVALID_ARGUMENT INVALID_FIELD';
const INVITE_INVALID = 'PERMISSION_DENIED INVITE_INVALID';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const LOGIN_FAILED = 'UNAUTHENTICATED LOGIN_FAILED';
const TOKEN_INVALID = 'UNAUTHENTICATED TOKEN_INVALID';
const USER_DISABLED = 'UNAUTHENTICATED USER_DISABLED';
const USER_EXISTS = 'ALREADY_EXISTS USER_EXISTS';
const LOCKED_OUT = 'RESOURCE_EXHAUSTED TOO_MANY_ATTEMPTS';

const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const user = (userId, more) => ({
  userId,
  displayName: userId,
  isBot: false,
  isDisabled: false,
  roles: [],
  isExternal: false,
  email: '',
  avatarUrl: '',
  status: null,
  isErased: false,
  isErasing: false,
  isNameShared: false,
  isGuest: false,
  guestUntilUnixMs: '0',
  hasSecondFactor: false,
  needsSecondFactor: false,
  isEmailConfirmed: false,
  ...more,
});
const tokenOf = ({ authorization }) => authorization.replace('Bearer ', '');
const from = (address, protocol = 'https') => ({ 'x-forwarded-for': address, 'x-forwarded-proto': protocol });

describe('accounts', () => {
  let root;

  const call = (...args) => team.call(...args);
  const outcome = (...args) => outcomeOf(call(...args));
  const register = (code, userId, more) => outcome({}, 'Register', { code, userId, password: PASSWORD, ...more });
  // A write may be acknowledged before Status shows it, but not before a read that follows it has ended.
  const lastIndex = () =>
    call(root, 'ListChannels')
      .then(() => team.cluster.status(team.node))
      .then(({ commitIndex }) => commitIndex);
  const auditFile = () => join(team.cluster.dir, 'audit');
  const audited = () =>
    readFileSync(auditFile(), 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));

  async function reload() {
    const count = team.node.process.events('reloaded').length;
    team.node.process.signal('SIGHUP');
    await until('the reload', () => team.node.process.events('reloaded').length > count);
  }

  const { team } = sharedTeam(
    {
      size: 1,
      extra: (_, dir) => `audit: {file: ${dir}/audit}\nhttp: {trusted_proxies: [127.0.0.1]}\nlog: {level: debug}`,
    },
    async () => {
      ({ root } = team);
    },
  );

  for (const protocol of ['grpc', 'connect', 'ws']) {
    test(`every method works over ${protocol}`, async () => {
      const over = (...args) => team[protocol](team.node, ...args);
      const [userId, botId] = [`${protocol}-user`, `${protocol}-bot`];
      const invite = await over(root, 'CreateInvite', { roles: ['member'] });
      assert.match(invite.code, /^rgi_[\w-]{43}$/);
      assert.equal(invite.url, `http://${team.node.http}/#invite=${invite.code}`);
      assert.equal(Math.round((invite.expiresUnixMs - Date.now()) / 3600000), 7 * 24);

      const first = await over({}, 'Register', { code: invite.code, userId, password: PASSWORD, displayName: ' Zoë ' });
      assert.deepEqual(first.user, user(userId, { displayName: 'Zoë', roles: ['member'] }));
      assert.equal(Math.round((first.expiresUnixMs - Date.now()) / 3600000), 30 * 24);
      const session = bearer((await over({}, 'Login', { userId, password: PASSWORD })).token);
      assert.deepEqual((await over(session, 'WhoAmI')).user, first.user);
      assert.equal((await over(session, 'SetProfile', { displayName: '' })).user.displayName, userId);
      const { sequence } = await over(session, 'SendMessage', { channelId: 'a' });
      assert.equal(
        (await over(session, 'ReadHistory', { channelId: 'a', afterSequence: sequence - 1 })).messages[0].authorId,
        userId,
      );

      const api = await over(session, 'CreateToken', { name: 'script' });
      const { tokens } = await over(session, 'ListTokens');
      assert.deepEqual(
        tokens.map(({ kind, isCurrent }) => [kind, isCurrent]),
        [
          ['SESSION', false],
          ['SESSION', true],
          ['API', false],
        ],
      );
      assert.deepEqual(tokens[2], { ...tokens[2], tokenId: api.tokenId, name: 'script', expiresUnixMs: '0' });
      await over(session, 'RevokeToken', { tokenId: api.tokenId });
      assert.equal(await outcomeOf(over(bearer(api.token), 'WhoAmI')), TOKEN_INVALID);

      const bot = user(botId, { isBot: true, roles: ['reader'] });
      assert.deepEqual((await over(root, 'CreateBot', { userId: botId, roles: ['reader'] })).user, bot);
      assert.deepEqual((await over(root, 'SetRoles', { userId: botId, roles: ['member'] })).user.roles, ['member']);
      await over(root, 'SetDisabled', { userId: botId, isDisabled: true });
      assert.deepEqual((await over(session, 'GetUsers', { userIds: [botId, 'unknown', userId] })).users, [
        { ...bot, isDisabled: true, roles: [] },
        user(userId, { roles: ['member'] }),
      ]);
      assert.deepEqual(await over(root, 'ListUsers', { prefix: `${protocol}-`, limit: 1 }), {
        users: [{ ...bot, isDisabled: true, roles: ['member'] }],
        hasMore: true,
      });

      await over(session, 'ChangePassword', { oldPassword: PASSWORD, newPassword: 'another password' });
      assert.equal(await outcomeOf(over(bearer(first.token), 'WhoAmI')), TOKEN_INVALID);
      assert.equal(await outcomeOf(over({}, 'Login', { userId, password: PASSWORD })), LOGIN_FAILED);
      await over(session, 'Logout');
      assert.equal(await outcomeOf(over(session, 'WhoAmI')), TOKEN_INVALID);
      assert.equal(await outcomeOf(over({}, 'WhoAmI')), 'UNAUTHENTICATED TOKEN_MISSING');
    });
  }

  test("Basic takes an account's password on every protocol, until it changes", async (t) => {
    const session = await team.join('basil');
    const headers = basic('basil', PASSWORD);
    for (const protocol of ['grpc', 'connect'])
      assert.equal((await team[protocol](team.node, headers, 'WhoAmI')).user.userId, 'basil');
    const ws = await WsClient.open(team.node.http, { headers });
    const events = new EventReader(team.node, { channel: 'a' }, { headers });
    t.after(() => events.close());
    assert.equal((await ws.call('WhoAmI')).user.userId, 'basil');
    await until('the event stream', () => events.lastEventId);
    assert.equal(await outcome(headers, 'Logout'), 'FAILED_PRECONDITION NOT_REVOCABLE');
    assert.equal(await outcome(basic('basil', 'wrong'), 'WhoAmI'), TOKEN_INVALID);

    await call(session, 'ChangePassword', { oldPassword: PASSWORD, newPassword: 'another password' });
    assert.equal(await outcome(headers, 'WhoAmI'), TOKEN_INVALID);
    assert.equal(await outcome(basic('basil', 'another password'), 'WhoAmI'), 'OK');
    assert.equal((await ws.closed).code, 4401);
    await until('the event stream to end', () => events.isEnded);
  });

  test('on a WebSocket, Login may precede Authenticate and does not replace it', async () => {
    const open = async () => {
      const ws = await WsClient.open(team.node.http);
      assert.equal(ws.of('hello')[0].hasAccounts, true);
      return [ws, (await ws.call('Login', { userId: 'root', password: PASSWORD })).token];
    };
    const [hasty] = await open();
    assert.equal(await outcomeOf(callOn(hasty, 'WhoAmI')), 'UNAUTHENTICATED TOKEN_MISSING');
    const [ws, token] = await open();
    assert.deepEqual((await ws.call('Authenticate', { token })).allRoles.sort(), ['admin', 'member', 'reader']);
    const { roleGrants } = await ws.call('Authenticate', { token });
    assert.deepEqual(Object.keys(roleGrants).sort(), ['admin', 'member', 'reader']);
    const guest = await ws.call('Authenticate', { token: team.issuer.token('guest', ['member']) });
    assert.deepEqual([guest.allRoles, guest.roleGrants, guest.grants], [undefined, undefined, [roleGrants.member]]);
    await ws.close();
  });

  test('a WebSocket is told when its roles change, and keeps the subscriptions that it may still read', async () => {
    const ws = await WsClient.open(team.node.http, { headers: await team.join('rolf') });
    const { subscription } = await ws.call('Subscribe', { channelId: 'a', liveOnly: true });
    await call(root, 'SetRoles', { userId: 'rolf', roles: ['reader'] });
    const changed = await ws.notification('rolesChanged');
    assert.deepEqual([changed.subject, changed.roles], ['rolf', ['reader']]);
    assert.equal(await outcomeOf(callOn(ws, 'SendMessage', { channelId: 'a' })), FORBIDDEN);
    await call(root, 'SendMessage', { channelId: 'a' });
    await until('the message', () => ws.messages(subscription).length === 1);
    await ws.close();
  });

  test('Register checks the code first, and a refusal spends no use', async () => {
    const code = await team.invite({ maxUses: 2 });
    const index = await lastIndex();
    for (const wrong of ['', 'rgi_unknown', tokenOf(root), SETUP_CODE])
      assert.equal(await register(wrong, 'root', { password: '' }), INVITE_INVALID);
    for (const id of ['', 'Upper', '1st', 'a.b', 'hook:a', 'é', 'x'.repeat(33)])
      assert.equal(await register(code, id), INVALID_FIELD, id);
    for (const more of [{ password: 'x'.repeat(1025) }, { displayName: 'x'.repeat(129) }, { displayName: 'a\nb' }]) {
      assert.equal(await register(code, 'valid', more), INVALID_FIELD);
    }
    assert.equal(await register(code, 'valid', { password: '7 bytes' }), 'INVALID_ARGUMENT WEAK_PASSWORD');
    assert.equal(await register(code, 'ops'), USER_EXISTS, 'the users file has this name');
    assert.equal(await lastIndex(), index);
    assert.equal(await register(code, 'root'), USER_EXISTS);
    assert.equal(await outcome(bearer(code), 'WhoAmI'), TOKEN_INVALID);
    assert.equal(await register(code, 'x'.repeat(32), { password: 'x'.repeat(1024) }), 'OK');
    assert.equal(await register(code, 'x', { password: '8 bytes!' }), 'OK');
    assert.equal(await register(code, 'third'), INVITE_INVALID);
  });

  test('an invite ends when it expires or is revoked, or its maker is disabled or no longer an admin', async () => {
    let maker = await team.join('maker', ['admin']);
    const ends = [
      ({ tokenId }) => call(maker, 'RevokeToken', { tokenId }),
      async () => {
        for (const isDisabled of [true, false]) await call(root, 'SetDisabled', { userId: 'maker', isDisabled });
        maker = await team.login('maker');
      },
      () => call(root, 'SetRoles', { userId: 'maker', roles: ['member'] }),
    ];
    const invitesOf = async () =>
      (await call(maker, 'ListTokens')).tokens.filter(({ kind }) => kind === 'INVITE').map(({ tokenId }) => tokenId);
    for (const end of ends) {
      const invite = await call(maker, 'CreateInvite');
      assert.deepEqual(await invitesOf(), [invite.tokenId]);
      await end(invite);
      assert.equal(await register(invite.code, 'late'), INVITE_INVALID);
    }
    const brief = await call(root, 'CreateInvite', { ttlMs: 1 });
    await until('the expiry', () => Date.now() > Number(brief.expiresUnixMs));
    assert.equal(await register(brief.code, 'late'), INVITE_INVALID);
  });

  test('an invite with a user id resets the password, ends the tokens and keeps the roles', async () => {
    const session = await team.join('rita');
    const api = bearer((await call(session, 'CreateToken')).token);
    const { code, url } = await call(root, 'CreateInvite', { userId: 'rita', roles: ['admin'] });
    assert.ok(url.endsWith(`#invite=${code}&user=rita`));
    assert.equal(await register(code, 'root'), INVITE_INVALID);
    assert.deepEqual(
      (await call({}, 'Register', { code, password: 'another password' })).user,
      user('rita', { roles: ['member'] }),
    );
    for (const headers of [session, api, basic('rita', PASSWORD)])
      assert.equal(await outcome(headers, 'WhoAmI'), TOKEN_INVALID);
    await team.login('rita', 'another password');
    assert.equal(await outcome(root, 'CreateInvite', { userId: 'unknown' }), 'NOT_FOUND USER_NOT_FOUND');
  });

  test('the last admin stays, and each new setup code makes one more', async () => {
    for (const [method, request] of [
      ['SetRoles', { roles: ['member'] }],
      ['SetDisabled', { isDisabled: true }],
    ]) {
      assert.equal(
        await outcome(team.operator, method, { userId: 'root', ...request }),
        'FAILED_PRECONDITION LAST_ADMIN',
      );
    }
    const code = 'a second setup code, long enough';
    writeFileSync(team.setupFile, code);
    await reload();
    assert.deepEqual((await call({}, 'Register', { code, userId: 'heir', password: PASSWORD })).user.roles, ['admin']);
    assert.equal(await register(code, 'heir2'), INVITE_INVALID);
    await call(root, 'SetDisabled', { userId: 'heir', isDisabled: true });
    assert.equal(
      await outcome(root, 'SetRoles', { userId: 'root' }),
      'FAILED_PRECONDITION LAST_ADMIN',
      'a disabled admin does not count',
    );
    writeFileSync(team.setupFile, SETUP_CODE);
    await reload();
    assert.equal(await register(SETUP_CODE, 'heir2'), INVITE_INVALID);
  });

  test('people create their own API tokens, and admins those of bots', async () => {
    const session = await team.join('tom');
    await call(root, 'CreateBot', { userId: 'robot', roles: ['member'] });
    const own = await call(session, 'CreateToken');
    const ofBot = await call(root, 'CreateToken', { userId: 'robot' });
    assert.equal((await call(bearer(ofBot.token), 'WhoAmI')).user.isBot, true);
    const cases = [
      [bearer(own.token), 'CreateToken', {}, FORBIDDEN],
      [bearer(ofBot.token), 'CreateToken', {}, FORBIDDEN],
      [team.operator, 'CreateToken', {}, FORBIDDEN],
      [root, 'CreateToken', { userId: 'tom' }, FORBIDDEN],
      [session, 'CreateToken', { userId: 'robot' }, FORBIDDEN],
      [session, 'ListTokens', { userId: 'robot' }, FORBIDDEN],
      [session, 'RevokeToken', { tokenId: ofBot.tokenId }, 'NOT_FOUND TOKEN_NOT_FOUND'],
      [session, 'RevokeToken', { tokenId: own.token }, INVALID_FIELD],
      [session, 'ChangePassword', { oldPassword: 'wrong', newPassword: PASSWORD }, LOGIN_FAILED],
      [session, 'GetUsers', {}, INVALID_FIELD],
      [session, 'GetUsers', { userIds: range(1001, String) }, INVALID_FIELD],
      [{}, 'Login', { userId: 'robot', password: '' }, LOGIN_FAILED],
      [root, 'CreateInvite', { userId: 'robot' }, 'FAILED_PRECONDITION NO_PASSWORD'],
      [root, 'CreateBot', { userId: 'tom' }, USER_EXISTS],
      [root, 'CreateBot', { userId: 'ops' }, USER_EXISTS],
      [root, 'SetRoles', { userId: 'tom', roles: ['unknown'] }, INVALID_FIELD],
      [root, 'SetRoles', { userId: 'unknown' }, 'NOT_FOUND USER_NOT_FOUND'],
      [root, 'RevokeToken', { tokenId: own.tokenId }, 'OK'],
    ];
    for (const [headers, method, request, expected] of cases)
      assert.equal(await outcome(headers, method, request), expected, `${method} ${JSON.stringify(request)}`);
    const brief = bearer((await call(session, 'CreateToken', { ttlMs: 1 })).token);
    await until('the expiry', async () => (await outcome(brief, 'WhoAmI')) === 'UNAUTHENTICATED TOKEN_EXPIRED');
  });

  test('an account has at most 100 API tokens', async () => {
    await call(root, 'CreateBot', { userId: 'hoarder' });
    const outcomes = await Promise.all(range(101, () => outcome(root, 'CreateToken', { userId: 'hoarder' })));
    assert.deepEqual(
      outcomes.filter((item) => item !== 'OK'),
      ['RESOURCE_EXHAUSTED TOO_MANY_TOKENS'],
    );
  });

  test('ListUsers finds ids and display names in any case, page by page', async () => {
    const names = { 'list-a': 'Éclair', 'list-b': 'éCLAT', 'list-c': 'Other', other: 'LIST-maker' };
    for (const [userId, displayName] of Object.entries(names)) await call(root, 'CreateBot', { userId, displayName });
    const list = async (request) => {
      const { users, hasMore } = await call(root, 'ListUsers', request);
      return [users.map(({ userId }) => userId).join(), hasMore];
    };
    assert.deepEqual(await list({ prefix: 'ÉCLA' }), ['list-a,list-b', false]);
    assert.deepEqual(await list({ prefix: 'List-', limit: 2 }), ['list-a,list-b', true]);
    assert.deepEqual(await list({ prefix: 'List-', limit: 2, afterUserId: 'list-b' }), ['list-c,other', false]);
  });

  test('a disabled subject is refused until it is enabled, also one without an account', async () => {
    const credentials = {
      dora: await team.join('dora'),
      'Jay@example.com': bearer(team.issuer.token('Jay@example.com', ['member'])),
      ops: { authorization: OPS },
    };
    for (const [userId, headers] of Object.entries(credentials)) {
      assert.equal((await call(headers, 'WhoAmI')).user.userId, userId);
      await call(root, 'SetDisabled', { userId, isDisabled: true });
      assert.equal(await outcome(headers, 'SendMessage', { channelId: 'a' }), USER_DISABLED, userId);
      assert.equal((await exchange(team.node, '/v1/events?channel=a', { headers })).status, 401);
      if (userId === 'dora') {
        assert.equal(await outcome({}, 'Login', { userId, password: PASSWORD }), USER_DISABLED);
        assert.equal(await outcome({}, 'Login', { userId, password: 'wrong' }), LOGIN_FAILED);
      }
      await call(root, 'SetDisabled', { userId, isDisabled: false });
      const again = userId === 'dora' ? await team.login(userId) : headers;
      assert.equal(await outcome(again, 'SendMessage', { channelId: 'a' }), 'OK', userId);
    }
  });

  test('a new account takes over its id from a JWT and the users file, but not the messages', async () => {
    const jwt = bearer(team.issuer.token('tina', ['member']));
    const { sequence } = await call(jwt, 'SendMessage', { channelId: 'a' });
    const ws = await WsClient.open(team.node.http, { headers: jwt });
    const session = await team.join('tina');
    assert.equal(await outcome(jwt, 'WhoAmI'), TOKEN_INVALID);
    assert.equal((await ws.closed).code, 4401);
    const edit = { channelId: 'a', kind: 'EDIT', targetSequence: sequence, payload: Buffer.from('mine') };
    assert.match(await outcome(session, 'SendMessage', edit), /NOT_AUTHOR/);

    const users = join(team.cluster.dir, 'users');
    const line = readFileSync(users, 'utf8');
    writeFileSync(users, line + line.replace('ops', 'tina'));
    await reload();
    assert.equal(await outcome(basic('tina', 'open sesame'), 'WhoAmI'), TOKEN_INVALID);
    assert.deepEqual((await call(basic('tina', PASSWORD), 'WhoAmI')).user.roles, ['member']);
    assert.equal(await outcome(bearer(team.issuer.token('hook:a', ['member'])), 'WhoAmI'), TOKEN_INVALID);
  });

  test('a wrong password and an unknown user get the same error, and write no log entry', async () => {
    const index = await lastIndex();
    const errors = await Promise.all(
      ['root', 'unknown', 'ops', 'No Such Id'].map((userId) =>
        call({}, 'Login', { userId, password: 'open sesame' }).catch(({ message }) => message),
      ),
    );
    assert.match(errors[0], /LOGIN_FAILED/);
    assert.equal(new Set(errors).size, 1);
    assert.equal(await lastIndex(), index);
  });

  test('ten wrong passwords lock out one user at one address, or its /64', async () => {
    await team.join('lola');
    const login = (address, userId, password) =>
      outcomeOf(team.connect(team.node, from(address), 'Login', { userId, password }));
    // They are queued together, since the lock lasts only a second.
    const outcomes = await Promise.all(range(14, (i) => login(`2001:db8:0:1::${i + 1}`, 'lola', 'wrong')));
    assert.deepEqual(outcomes.sort(), [...range(4, () => LOCKED_OUT), ...range(10, () => LOGIN_FAILED)]);
    const locked = '2001:db8:0:1::ff';
    assert.deepEqual(
      await Promise.all([
        login(locked, 'lola', PASSWORD),
        outcomeOf(team.connect(team.node, { ...from(locked), ...basic('lola', PASSWORD) }, 'WhoAmI')),
        login(locked, 'root', PASSWORD),
        login('2001:db8:0:2::1', 'lola', PASSWORD),
      ]),
      [LOCKED_OUT, LOCKED_OUT, 'OK', 'OK'],
    );
    await until('the lock to end', async () => (await login(locked, 'lola', PASSWORD)) === 'OK', { every: 100 });
    const { text } = await exchange(team.node, '/metrics', { headers: root });
    for (const reason of ['LOGIN_FAILED', 'TOO_MANY_ATTEMPTS'])
      assert.match(text, new RegExp(`auth_failures_total\\{.*reason="${reason}"\\} [1-9]`));
  });

  test('a password that a full queue turns away counts as a wrong one', async () => {
    await team.join('quinn');
    const ask = (name, password) =>
      outcomeOf(team.connect(team.node, { ...from('192.0.2.77'), ...basic(name, password) }, 'WhoAmI'));
    assert.equal(await ask('quinn', PASSWORD), 'OK'); // it is remembered now
    const fill = range(48, (i) => ask(`nobody${i}`, 'wrong'));
    await Promise.race(fill);
    await Promise.all(range(20, (i) => ask('quinn', `guess ${i}`)));
    assert.equal(await ask('quinn', PASSWORD), LOCKED_OUT);
    await Promise.all(fill);
  });

  test('a certificate that names an account is refused', async (t) => {
    const authority = new Authority(team.cluster.dir);
    const server = authority.issue('server', 'IP:127.0.0.1');
    const { keyPem: key, certPem: cert } = authority.issue('carl', 'DNS:carl');
    const secure = await Team.create({
      size: 1,
      credentials: grpc.credentials.createSsl(authority.pem),
      extra: `tls: {cert_file: ${server.cert}, key_file: ${server.key}, client_ca_file: ${authority.cert}}`,
    });
    t.after(() => secure.destroy());
    const { cluster } = await secure.start();
    await secure.join('carl');
    await cluster.stopNode(0);
    const [{ configPath, grpc: address }] = cluster.nodes;
    writeFileSync(
      configPath,
      readFileSync(configPath, 'utf8').replace(
        '  roles:',
        '  certificate_roles: {carl: [admin], service: [member]}\n  roles:',
      ),
    );
    cluster.startAll();
    await cluster.leader();
    const client = new Client(address, grpc.credentials.createSsl(authority.pem, key, cert));
    t.after(() => client.close());
    await assert.rejects(client.channels(), { code: grpc.status.UNAUTHENTICATED, details: /id of an account/ });
    assert.equal(await outcomeOf(secure.call(secure.root, 'CreateBot', { userId: 'service' })), USER_EXISTS);
  });

  test('passwords and codes need TLS or loopback', async () => {
    const code = await team.invite();
    for (const [method, request] of [
      ['Login', { userId: 'root' }],
      ['Register', { userId: 'remote', code }],
    ]) {
      const send = (protocol) =>
        team.connect(team.node, from('192.0.2.1', protocol), method, { ...request, password: PASSWORD });
      await assert.rejects(send('http'), { outcome: TOKEN_INVALID, message: /TLS/ });
      await send('https');
    }
  });

  test('a login request has at most 16 KiB', async () => {
    for (const protocol of ['grpc', 'connect', 'ws']) {
      const result = await outcomeOf(
        team[protocol](team.node, {}, 'Login', { userId: 'x'.repeat(17000), password: PASSWORD }),
      );
      assert.match(result, /^(INVALID_ARGUMENT|RESOURCE_EXHAUSTED) /, protocol);
    }
  });

  test('the audit file names who did what, and no file holds a secret', async () => {
    const [password, newPassword, mistyped] = ['First Secret 1', 'Second Secret 2', 'Third Secret 3'];
    const code = await team.invite({ maxUses: 2 });
    const { token } = await call({}, 'Register', { code, userId: 'sam', password, displayName: 'Visible Name' });
    await call(bearer(token), 'ChangePassword', { oldPassword: password, newPassword });
    const api = await call(basic('sam', newPassword), 'CreateToken');
    await outcome({}, 'Login', { userId: mistyped, password: mistyped });
    await outcome(basic(api.token, ''), 'WhoAmI');
    await outcome({}, 'Login', { userId: 'sam', password });
    await outcome(bearer(token), 'RevokeToken', { tokenId: api.token });
    await outcome(bearer(code), 'WhoAmI');
    await call(bearer(token), 'Logout');
    await outcome(bearer(token), 'WhoAmI');
    await call(root, 'SetDisabled', { userId: 'sam', isDisabled: true });
    await until('the last audit line', () =>
      audited().some(({ method, target }) => method === 'SetDisabled' && target === 'sam'),
    );
    assert.deepEqual(
      audited()
        .filter(({ subject }) => subject === 'sam')
        .map(({ method, result }) => `${method} ${result}`),
      [
        'Register OK',
        'ChangePassword OK',
        'CreateToken OK',
        'Login LOGIN_FAILED',
        'RevokeToken INVALID_FIELD',
        'Logout OK',
      ],
    );

    const { dir } = team.cluster;
    await ctl([
      'backup',
      'save',
      join(dir, 'backup'),
      '-addr',
      team.node.grpc,
      '-token-file',
      saveSecret(dir, 'jwt', tokenOf(team.operator)),
    ]);
    const stored = filesWith(dir, 'Visible Name');
    assert.ok(
      stored.includes(join(dir, 'backup')) && stored.length >= 3,
      `the search reads the log, the store and the backup: ${stored}`,
    );
    for (const secret of [
      password,
      newPassword,
      mistyped,
      ...[code, token, api.token].flatMap((text) => [text.slice(4), Buffer.from(text.slice(4), 'base64url')]),
    ]) {
      assert.deepEqual(filesWith(dir, secret), [], String(secret));
    }
    assert.deepEqual(filesWith(dir, SETUP_CODE), [team.setupFile]);
  });
});

test('with a full store, an admin can log in, revoke and free space', async (t) => {
  const team = await Team.create({ size: 1, extra: 'limits: {store_size: 16MiB}' });
  t.after(() => team.destroy());
  const { root, cluster } = await team.start();
  const [node] = cluster.nodes;
  const send = () => outcomeOf(team.call(root, 'SendMessage', { channelId: 'a', payload: Buffer.alloc(60000) }));
  await until(
    'a full store',
    async () => {
      await Promise.all(range(8, send));
      return (await exchange(node, '/status', { headers: root })).json.is_store_full;
    },
    { every: 0 },
  );
  assert.equal(await outcomeOf(team.call(root, 'CreateBot', { userId: 'robot' })), 'RESOURCE_EXHAUSTED DISK_FULL');
  const session = await team.login('root');
  await team.call(root, 'Logout');
  await team.call(session, 'SetDisabled', { userId: 'flooder', isDisabled: true });
  await team.call(session, 'PurgeChannel', { channelId: 'a', upToSequence: 1000000 });
  await until('a write to succeed', () => team.call(session, 'CreateBot', { userId: 'robot' }));
});

test('without auth.accounts.enabled only WhoAmI works', async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.destroy());
  const client = cluster.client(cluster.nodes[0]);
  assert.equal((await client.call(client.accounts, 'WhoAmI', {})).user.userId, '');
  for (const method of Object.keys(client.accounts.constructor.service).filter((name) => name !== 'WhoAmI')) {
    assert.deepEqual(
      await refusal(client.call(client.accounts, method, {})),
      { code: 'FAILED_PRECONDITION', reason: 'ACCOUNTS_DISABLED' },
      method,
    );
  }
});
