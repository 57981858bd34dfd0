// Every way into an account with a second factor, and the sessions of those who must have one.
// Long: it needs oathtool.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Team, basic, bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { PASSWORD, Person, saveSecret } from '../lib/logins.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { BUILD, ROOT } from '../lib/paths.mjs';
import { SignOnTeam } from '../lib/sign_on.mjs';
import { enableTotp, totp } from '../lib/totp.mjs';
import { WsClient } from '../lib/websocket.mjs';

const REQUIRED = 'UNAUTHENTICATED SECOND_FACTOR_REQUIRED';
const FAILED = 'UNAUTHENTICATED LOGIN_FAILED';
const ENDED = 'UNAUTHENTICATED TOKEN_INVALID';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const IRC_PASSWORD = 'no-spaces-in-here';

let site;
let team;
let leader;
let follower;

before(async () => {
  site = await SignOnTeam.start({ irc: true, auth: '    talker: {conversations: [create]}\n' });
  ({ team } = site);
  leader = await team.cluster.leader();
  [follower] = team.cluster.followersOf(leader);
});
after(() => site?.destroy());

// On a follower, so that the leader judges every command too.
const call = (headers, method, request) => team.grpc(follower, headers, method, request);
const outcome = (...args) => outcomeOf(call(...args));
const logIn = (userId, secondFactor, node = follower) =>
  outcomeOf(team.grpc(node, {}, 'Login', { userId, password: PASSWORD, secondFactor }));
const userOf = async (userId, asker = team.operator) => (await call(asker, 'GetUsers', { userIds: [userId] })).users[0];
const resetLink = (userId) => team.invite({ userId }, team.operator);

async function secured(userId, roles) {
  const { token } = await call({}, 'Register', {
    code: await team.invite({ roles: roles ?? ['member'] }, team.operator),
    userId,
    password: PASSWORD,
  });
  const session = bearer(token);
  return { userId, session, ...(await enableTotp((method, request) => call(session, method, request))) };
}

async function demand(rule, nodes = team.cluster.nodes) {
  for (const node of nodes) {
    writeFileSync(
      node.configPath,
      team.cluster.config(node).replace('accounts: {', `accounts: {second_factor: ${rule}, `),
    );
    const count = node.process.events('reloaded').length;
    node.process.signal('SIGHUP');
    await until('the reload', () => node.process.events('reloaded').length > count);
  }
}

async function ircRefusal(userId, password) {
  const irc = new IrcClient(follower.irc);
  irc.send(`PASS :${userId}:${password}`, `NICK ${userId}`, 'USER u 0 * :u');
  return (await irc.next(['464', 'ERROR', '001']).finally(() => irc.close())).text;
}

test(
  'the secret works in oathtool, and no code is stored',
  needs(runs('oathtool', '--version'), 'oathtool is missing'),
  async () => {
    await call(team.root, 'SetOrganization', { name: 'Müller & Co' });
    const session = await team.join('olga');
    const { secret, uri } = await call(session, 'BeginTotp', { password: PASSWORD });
    assert.match(
      uri,
      new RegExp(
        `^otpauth://totp/M%C3%BCller%20%26%20Co:olga%40[^:?]+\\?secret=${secret}&issuer=M%C3%BCller%20%26%20Co$`,
      ),
    );
    assert.equal(await logIn('olga'), 'OK', 'nothing changes before the confirmation');
    assert.equal(await outcome(session, 'ConfirmTotp', { code: totp(secret, 5) }), FAILED);
    const { recoveryCodes } = await call(session, 'ConfirmTotp', {
      code: String(execFileSync('oathtool', ['--totp', '-b', secret])),
    });
    assert.equal(new Set(recoveryCodes).size, 10);
    assert.equal(await logIn('olga', recoveryCodes[0].toUpperCase()), 'OK');
    const files = readdirSync(leader.dataDir, { recursive: true }).map((name) => join(leader.dataDir, name));
    for (const data of files.filter((file) => statSync(file).isFile()).map((file) => readFileSync(file))) {
      for (const code of recoveryCodes.slice(0, 2))
        assert.ok(!data.includes(code) && !data.includes(code.replaceAll('-', '')));
    }
  },
);

// Each takes the account and a code, and makes the call.
const credentials = ({ userId }, secondFactor) => ({ userId, password: PASSWORD, secondFactor });
const WAYS_WITH_A_CODE = {
  'Login on gRPC': (who, code) => team.grpc(leader, {}, 'Login', credentials(who, code)),
  'Login on Connect': (who, code) => team.connect(follower, {}, 'Login', credentials(who, code)),
  'Login on the WebSocket': (who, code) => team.ws(follower, {}, 'Login', credentials(who, code)),
  ConnectIdentity: (who, secondFactor) => call(who.session, 'ConnectIdentity', { password: PASSWORD, secondFactor }),
  ChangePassword: (who, secondFactor) =>
    call(who.session, 'ChangePassword', { oldPassword: PASSWORD, newPassword: PASSWORD, secondFactor }),
  'a reset link': async (who, secondFactor) =>
    call({}, 'Register', { code: await resetLink(who.userId), password: PASSWORD, secondFactor }),
};

test('every way in needs the factor', async (t) => {
  const ann = await secured('ann');
  const codes = [...ann.recoveryCodes];
  let used = ann.code;
  for (const [name, way] of Object.entries(WAYS_WITH_A_CODE)) {
    await t.test(name, async () => {
      assert.equal(await outcomeOf(way(ann, '')), REQUIRED);
      assert.equal(await outcomeOf(way(ann, used)), FAILED);
      assert.equal(await outcomeOf(way(ann, (used = codes.pop()))), 'OK');
    });
  }
  const others = {
    Basic: () =>
      assert.rejects(
        team.connect(follower, basic('ann', PASSWORD), 'WhoAmI'),
        /SECOND_FACTOR_REQUIRED.*use an API token/,
      ),
    IRC: async () => assert.match(await ircRefusal('ann', PASSWORD), /use an API token/),
    async 'an import'() {
      await call(team.operator, 'ImportUser', { sourceKey: 'ann', userId: 'ann', useExisting: true });
      assert.equal(await logIn('ann'), REQUIRED);
    },
    async 'an API token'() {
      const { token: session } = await call({}, 'Login', credentials(ann, codes.pop()));
      const { token } = await call(bearer(session), 'CreateToken', { name: 'irc' });
      (await IrcClient.open(follower.irc, 'ann', { sasl: token })).close();
    },
    async 'a restore'() {
      const dir = team.cluster.dir;
      const [backup, tokenFile] = [
        join(dir, 'backup'),
        saveSecret(dir, 'operator', team.operator.authorization.slice(7)),
      ];
      const person = new Person(dir);
      await person.run(['backup', 'save', backup, '-addr', leader.grpc, '-token-file', tokenFile]);
      const { stdout } = await person.run(['backup', 'export', backup, '-all']);
      assert.deepEqual(
        stdout.split('\n').filter((line) => /factor|recovery/i.test(line) && line.includes('"ann"')),
        ['{"type":"secondFactor","userId":"ann","failures":"0","failedMs":"0"}'],
      );
      const restored = await Team.create({ size: 1 });
      t.after(() => restored.destroy());
      assert.equal((await runDaemon(['-config', restored.cluster.nodes[0].configPath, '-restore', backup])).code, 0);
      restored.cluster.startAll();
      await restored.cluster.leader();
      for (const [code, expected] of [
        ['', REQUIRED],
        [used, FAILED],
        [codes.pop(), 'OK'],
        [totp(ann.secret, 1), 'OK'],
      ]) {
        assert.equal(await outcomeOf(restored.call({}, 'Login', credentials(ann, code))), expected);
      }
    },
    async 'single sign-on, once an admin has linked it'() {
      await call(team.operator, 'LinkIdentity', { userId: 'ann', subject: 'ann-at-provider' });
      assert.equal((await site.browser(follower).logIn({ sub: 'ann-at-provider', roles: ['member'] })).userId, 'ann');
      assert.equal(await logIn('ann', codes.pop()), FAILED);
      assert.equal((await userOf('ann')).hasSecondFactor, false);
    },
  };
  for (const [name, check] of Object.entries(others)) await t.test(name, check);
});

test('of the same code on every node at once, one works', async () => {
  const { secret } = await secured('bea');
  const code = totp(secret, 1);
  assert.deepEqual((await Promise.all(team.cluster.nodes.map((node) => logIn('bea', code, node)))).sort(), [
    'OK',
    FAILED,
    FAILED,
  ]);
});

test('wrong codes count on all nodes, but only after the right password', async () => {
  const {
    recoveryCodes: [code],
  } = await secured('cem');
  assert.equal(await outcome({}, 'Login', { userId: 'cem', password: 'a guess', secondFactor: code }), FAILED);
  let failures = 0;
  while ((await logIn('cem', 'wrong', team.cluster.nodes[failures % 3])) === FAILED) assert.ok(++failures < 16);
  assert.ok(failures >= 10, `blocked after ${failures}`);
  await until('the end of the block', async () => (await logIn('cem', code)) === 'OK');
});

test('ConfirmTotp ends what the password alone has opened', async () => {
  const { token } = await call({}, 'Register', {
    code: await team.invite({ roles: ['member'] }),
    userId: 'dan',
    password: IRC_PASSWORD,
  });
  const session = bearer(token);
  const other = await team.login('dan', IRC_PASSWORD);
  const api = bearer((await call(session, 'CreateToken', { name: 'x' })).token);
  const link = await resetLink('dan');
  const { ticket } = await call(session, 'ConnectIdentity', { password: IRC_PASSWORD });
  const byPassword = basic('dan', IRC_PASSWORD);
  await call(byPassword, 'WhoAmI');
  const irc = await IrcClient.open(follower.irc, 'dan', { sasl: IRC_PASSWORD });
  const ws = await WsClient.open(follower.http, { headers: byPassword });
  await ws.call('WhoAmI', {});

  assert.equal(await outcome(api, 'BeginTotp', { password: IRC_PASSWORD }), FORBIDDEN);
  assert.equal(await outcome(session, 'BeginTotp', { password: 'a guess' }), FAILED);
  const { secret } = await call(session, 'BeginTotp', { password: IRC_PASSWORD });
  assert.equal(await outcome(other, 'ConfirmTotp', { code: totp(secret) }), 'FAILED_PRECONDITION NO_SECOND_FACTOR');
  const { recoveryCodes } = await call(session, 'ConfirmTotp', { code: totp(secret) });

  assert.deepEqual(await Promise.all([session, other, api, byPassword].map((each) => outcome(each, 'WhoAmI'))), [
    'OK',
    ENDED,
    ENDED,
    REQUIRED,
  ]);
  assert.equal(
    await outcome({}, 'Register', { code: link, password: PASSWORD, secondFactor: recoveryCodes[0] }),
    'PERMISSION_DENIED INVITE_INVALID',
  );
  const [tab, claims] = [site.browser(follower), { sub: 'dan-at-provider' }];
  const offer = await tab.identify(ticket, claims);
  assert.ok((offer.error ? offer : await tab.finish(await tab.confirm(ticket, offer.identity), claims)).error);
  await Promise.all([irc.closed(), ws.closed]);
  assert.equal(
    await outcome(session, 'BeginTotp', { password: IRC_PASSWORD }),
    'FAILED_PRECONDITION SECOND_FACTOR_EXISTS',
  );
});

test('after a lost response, the same session gets new recovery codes for the next code', async () => {
  const { userId, session, secret, code, recoveryCodes: lost } = await secured('lotte');
  const other = bearer((await call({}, 'Login', { userId, password: PASSWORD, secondFactor: lost[0] })).token);
  const next = totp(secret, 1);
  assert.equal(await outcome(other, 'ConfirmTotp', { code: next }), 'FAILED_PRECONDITION SECOND_FACTOR_EXISTS');
  assert.equal(await outcome(session, 'ConfirmTotp', { code }), FAILED);
  const { recoveryCodes } = await call(session, 'ConfirmTotp', { code: next });
  assert.deepEqual(
    [await logIn(userId, next), await logIn(userId, lost[1]), await logIn(userId, recoveryCodes[1])],
    [FAILED, FAILED, 'OK'],
  );
  await call(session, 'ChangePassword', {
    oldPassword: PASSWORD,
    newPassword: PASSWORD,
    secondFactor: recoveryCodes[2],
  });
  assert.equal(
    await outcome(session, 'ConfirmTotp', { code: recoveryCodes[3] }),
    'FAILED_PRECONDITION SECOND_FACTOR_EXISTS',
  );
});

test('its owner removes it with a code, and an admin removes that of another', async () => {
  const [eve, fay] = [await secured('eve', ['admin']), await secured('fay')];
  assert.deepEqual(
    [
      (await userOf('eve', eve.session)).hasSecondFactor,
      (await userOf('fay', eve.session)).hasSecondFactor,
      (await userOf('eve', fay.session)).hasSecondFactor,
    ],
    [true, true, false],
  );
  assert.equal(await outcome(fay.session, 'RemoveTotp', { userId: 'eve' }), FORBIDDEN);
  assert.equal(await outcome(eve.session, 'RemoveTotp', { userId: 'eve' }), FAILED);
  assert.equal(await outcome(eve.session, 'RemoveTotp', { password: PASSWORD }), REQUIRED);
  assert.equal(await outcome(eve.session, 'RemoveTotp', { password: PASSWORD, code: 'wrong' }), FAILED);
  await call(eve.session, 'RemoveTotp', { userId: 'fay' });
  await call(eve.session, 'RemoveTotp', { password: PASSWORD, code: eve.recoveryCodes[0] });
  assert.deepEqual([await logIn('eve'), await logIn('fay')], ['OK', 'OK']);
  const newest = (await call(team.root, 'ListAdminEvents', { limit: 3 })).events;
  assert.deepEqual(
    newest.map(({ actorId, method, target }) => `${actorId} ${method} ${target}`),
    ['eve RemoveTotp eve', 'eve RemoveTotp fay', 'fay ConfirmTotp fay'],
  );
});

test('raftogramctl sets one up, asks for its code, and removes it', async () => {
  await team.join('gus');
  const gus = new Person(team.cluster.dir);
  const input = `${PASSWORD}\n`;
  await gus.login('gus', '-addr', leader.grpc);
  const [secret] = (await gus.run(['totp', 'setup'], { input })).stdout.split('\n');
  const codes = (await gus.run(['totp', 'confirm', totp(secret)])).stdout.trim().split('\n');
  assert.match((await gus.run(['totp', 'show'])).stdout, /^gus +totp/m);
  assert.match(await gus.fails(1, ['totp', 'list']), /FORBIDDEN/);
  const tokenFile = saveSecret(team.cluster.dir, 'root', team.root.authorization.slice(7));
  assert.match((await gus.run(['totp', 'list', '-token-file', tokenFile])).stdout, /^gus +totp[^]*^root +none/m);
  assert.match(await gus.fails(1, ['login', 'gus'], { input }), /SECOND_FACTOR_REQUIRED[^]*-code CODE/);
  await gus.login('gus', '-code', codes.pop());
  const replies = [
    ['for gus: ', input],
    ['recovery code: ', `${codes.pop()}\n`],
  ];
  const { stdout } = await promisify(execFile)(
    'python3',
    [
      join(ROOT, 'tests/integration/lib/terminal.py'),
      JSON.stringify(replies),
      join(BUILD, 'raftogramctl'),
      'login',
      'gus',
      '-timeout',
      '30s',
    ],
    { env: { PATH: process.env.PATH, ...gus.env }, timeout: 60000 },
  );
  assert.match(JSON.parse(stdout).screen, /Logged in as gus/);
  await gus.run(['user', 'password', '-code', codes.pop()], { input: input + input });
  await gus.run(['totp', 'remove', '-code', codes.pop()], { input });
  assert.equal(await logIn('gus'), 'OK');
});

test('the leader restricts a session that a follower does not restrict yet', async () => {
  const session = await team.join('hal');
  const api = bearer((await call(session, 'CreateToken', { name: 'x' })).token);
  await demand('everyone', [leader]);
  const sends = [session, basic('hal', PASSWORD), api, api, session].map(
    (each) => () => outcome(each, 'SendMessage', { channelId: 'a' }),
  );
  for (const expected of [FORBIDDEN, FORBIDDEN, 'OK', 'OK', FORBIDDEN]) assert.equal(await sends.shift()(), expected);
  await enableTotp((method, request) => call(session, method, request));
  await call(session, 'SendMessage', { channelId: 'a' });
  await demand('optional', [leader]);
});

test('a new factor ends the invites of all other credentials, also ended ones', async () => {
  const own = await team.join('inviter', ['admin']);
  const left = bearer((await call({}, 'Login', { userId: 'inviter', password: PASSWORD })).token);
  const [kept, ended] = [await team.invite({}, own), await team.invite({}, left)];
  await call(left, 'Logout');
  await enableTotp((method, request) => call(own, method, request));
  const register = (code) => outcome({}, 'Register', { code, userId: 'invited', password: PASSWORD });
  assert.match(await register(ended), /INVITE_INVALID/);
  assert.equal(await register(kept), 'OK');
});

test('where one is demanded, a session may only set it up', async () => {
  const [admin, member] = [await team.join('ida', ['admin']), await team.join('jon')];
  const api = bearer((await call(member, 'CreateToken', { name: 'x' })).token);
  const external = bearer((await site.browser(follower).logIn({ sub: 'kim', roles: ['admin'] })).token);
  const ws = await WsClient.open(follower.http, { headers: member });
  const { channel } = await call(await team.join('max', ['talker']), 'OpenDirect', { userIds: ['jon'] });
  const channelIds = ['a', channel.channelId];
  for (const channelId of channelIds) await ws.call('Subscribe', { channelId, liveOnly: true });
  const irc = await IrcClient.open(follower.irc, 'jon', { sasl: member.authorization.slice(7) });
  const lists = () => Promise.all([admin, member, api, external].map((each) => outcome(each, 'ListChannels')));

  await demand('admins');
  assert.deepEqual(await lists(), [REQUIRED, 'OK', 'OK', 'OK']);
  await demand('everyone');
  assert.deepEqual(await lists(), [REQUIRED, REQUIRED, 'OK', 'OK']);
  await until(
    'the end of both subscriptions',
    () => JSON.stringify(ws.notifications).match(/SECOND_FACTOR_REQUIRED/g)?.length === 2,
  );
  await irc.closed();
  assert.match(await ircRefusal('jon', PASSWORD), /use an API token/);
  assert.match(await ircRefusal('jon', member.authorization.slice(7)), /needs a second factor/);
  assert.equal(await outcome(basic('jon', PASSWORD), 'WhoAmI'), REQUIRED);
  for (const channelId of channelIds) assert.equal(await outcomeOf(callOn(ws, 'Subscribe', { channelId })), REQUIRED);
  assert.equal(await outcomeOf(callOn(ws, 'WatchChannels', {})), REQUIRED);

  const allowed = [];
  const stubs = team.client(follower).stubs.flatMap((stub) => Object.entries(Object.getPrototypeOf(stub)));
  const isCalled = ([name, { path, requestStream, responseStream }]) =>
    /^[A-Z]/.test(name) &&
    /^\/(raftogram|phalanx\.KV)/.test(path) &&
    !requestStream &&
    !responseStream &&
    name !== 'Logout';
  for (const [name] of stubs.filter(isCalled)) {
    const isOpen = async () => (await outcome({}, name)) !== 'UNAUTHENTICATED TOKEN_MISSING';
    if ((await outcome(member, name)) !== REQUIRED && !(await isOpen())) allowed.push(name);
  }
  assert.deepEqual(allowed.sort(), ['BeginTotp', 'ConfirmTotp', 'WhoAmI']);

  const { token, user } = await call({}, 'Login', { userId: 'jon', password: PASSWORD });
  assert.equal(user.needsSecondFactor, true);
  await call(bearer(token), 'Logout');
  await enableTotp((method, request) => callOn(ws, method, request));
  await callOn(ws, 'Subscribe', { channelId: 'a', liveOnly: true });
  assert.equal((await call(member, 'WhoAmI')).user.needsSecondFactor, false);
  await call(team.operator, 'RemoveTotp', { userId: 'jon' });
  assert.equal(await outcome(member, 'ListChannels'), REQUIRED);
  await ws.close();
});

test('a new setup code recovers a cluster whose admin has lost the factor', async () => {
  await secured('lea', ['admin']);
  const code = 'a-new-setup-code-of-some-length';
  saveSecret(team.cluster.dir, 'setup-code', code);
  await demand('admins');
  const session = bearer((await call({}, 'Register', { code, userId: 'rescue', password: PASSWORD })).token);
  await enableTotp((method, request) => call(session, method, request));
  await call(session, 'RemoveTotp', { userId: 'lea' });
  assert.equal(await logIn('lea'), 'OK');
});
