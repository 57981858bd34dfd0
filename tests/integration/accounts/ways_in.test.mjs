// Every way in against every restriction, and what becomes of an address's invites.
// Long: needs a relay, and hashes some hundred passwords.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Team, basic, bearer, outcomeOf } from '../lib/accounts.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { MockProvider, reloadUntil, sendJson } from '../lib/mock_provider.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { Browser, PUBLIC_URL } from '../lib/sign_on.mjs';
import { filesWith } from '../lib/space.mjs';
import { enableTotp } from '../lib/totp.mjs';
import { operatorFlags } from '../mail/mailing.mjs';

const INVALID = 'PERMISSION_DENIED INVITE_INVALID';
const roles = ['member'];
let team;
let node;
let relay;
let provider;
let count = 0;

const admin = (method, request) => team.connect(node, team.operator, method, request);
const open = (method, request) => team.connect(node, {}, method, request);
const own = (person, method, request) => team.connect(node, person.session, method, request);
const invite = async (request) => (await admin('CreateInvite', { roles, ...request })).code;
const register = async (code, userId) => bearer((await open('Register', { code, userId, password: PASSWORD })).token);
const logIn = async (userId) => bearer((await open('Login', { userId, password: PASSWORD })).token);
const disable = ({ userId }) => admin('SetDisabled', { userId, isDisabled: true });
const erase = (person) => disable(person).then(() => admin('EraseUser', { userId: person.userId }));
const somebody = () => ({ userId: `p${++count}`, email: `p${count}@example.com` });
const claimsOf = ({ userId, email }) => ({
  sub: `sub-${userId}`,
  email: email.toUpperCase(),
  email_verified: true,
  roles,
});
const sessionOf = ({ status, token }) => {
  assert.ok(status < 500);
  return token && bearer(token);
};
const signOn = async (person) => sessionOf(await new Browser(node, provider).logIn(claimsOf(person)));
const unclaimed = ({ userId, email }) => admin('CreateUser', { userId, email, roles });
const enter = async (person, isMailed = false) => {
  person.session = await register(await invite({ email: person.email, isMailed }), person.userId);
};

const withoutEmail = (url) => url.replace('%20email', '');

async function signOnAs(sub, claims) {
  const result = await new Browser(node, provider).logIn({ sub, preferred_username: sub, roles, ...claims });
  const person = { ...result, session: sessionOf(result) };
  return { ...person, user: (await own(person, 'WhoAmI')).user };
}

/** Resolves to what the attempt's credential gives: "out", "guest" or "member". */
async function accessOf(attempt) {
  try {
    const headers = await attempt;
    if (!headers) return 'out';
    await team.connect(node, headers, 'ReadHistory', { channelId: 'a' });
    return 'member';
  } catch (error) {
    if (error.outcome === 'NOT_FOUND CHANNEL_NOT_FOUND') return 'guest';
    assert.match(
      error.outcome ?? error.stack,
      /^(UNAUTHENTICATED|PERMISSION_DENIED|FAILED_PRECONDITION|ALREADY_EXISTS|NOT_FOUND) /,
    );
    return 'out';
  }
}

const RESTRICTIONS = {
  guest: ({ userId }) => admin('SetGuest', { userId, isGuest: true }),
  'ended guest': async ({ userId }) => {
    await until(
      'a date that is still ahead',
      async () =>
        (await outcomeOf(admin('SetGuest', { userId, isGuest: true, untilUnixMs: Date.now() + 300 }))) === 'OK',
    );
    await until('the end', async () => (await admin('GetUsers', { userIds: [userId] })).users[0].isDisabled);
  },
  disabled: disable,
  erased: erase,
  'second factor': (person) => enableTotp((method, request) => own(person, method, request)),
};

const spareInvite = (isMailed) => ({
  uses: 'CREATE_INVITE REGISTER Register',
  prepare: async (person) => {
    person.code = await invite({ email: person.email, isMailed });
    await unclaimed(person);
  },
  attempt: ({ code, userId }) => register(code, `${userId}b`),
  results: 'out out out out -',
});

const link = (makeAccount, results) => ({
  uses: 'CREATE_USER',
  prepare: async (person) => {
    await makeAccount(person);
    person.code = await invite({ userId: person.userId });
  },
  attempt: ({ code }) => register(code),
  results,
});

// `prepare` runs before the restriction, and `attempt` after it. `results` has a word for each restriction; "-": it does
// not apply. A second factor guards its account, so "member" there is another account, or an admin's explicit step.
// `uses` names the operations on accounts, the open methods and the routes that the row covers.
const WAYS = {
  password: {
    uses: 'LOGIN Login',
    prepare: enter,
    attempt: ({ email }) => logIn(email),
    results: 'guest out out out out',
  },
  'HTTP Basic': { prepare: enter, attempt: ({ userId }) => basic(userId, PASSWORD), results: 'guest out out out out' },
  'API token': {
    uses: 'CREATE_TOKEN',
    prepare: async (person) => {
      await enter(person);
      person.token = (await own(person, 'CreateToken')).token;
    },
    attempt: ({ token }) => bearer(token),
    results: 'guest out out out out',
  },
  'spare invite': spareInvite(false),
  'spare mailed invite': spareInvite(true),
  "new invite, an admin's explicit step after an erasure": {
    prepare: enter,
    attempt: async ({ userId, email }) => register(await invite({ email }), `${userId}b`),
    results: 'out out out member out',
  },
  'general invite': {
    prepare: enter,
    attempt: async ({ userId }) => register(await invite(), userId),
    results: 'out out out out out',
  },
  'claim link': link(unclaimed, 'guest out out out -'),
  'reset link': link(enter, 'guest out out out out'),
  'requested reset': {
    uses: 'RequestPasswordReset',
    prepare: async (person) => {
      await enter(person, true);
      await relay.next(person.email);
      await open('RequestPasswordReset', { login: person.email });
      person.code = codeIn(await relay.next(person.email), 'invite');
    },
    attempt: ({ code }) => register(code),
    results: 'out out out out out', // a new guest loses the invites that they own
  },
  'single sign-on with a new identity': {
    uses: 'ENROL /login/oidc /login/callback',
    prepare: enter,
    attempt: signOn,
    results: 'out out out out out',
  },
  'single sign-on that claims': { prepare: unclaimed, attempt: signOn, results: 'guest out out out -' },
  'single sign-on that claims a duplicate': {
    prepare: (person) => enter(person).then(() => unclaimed({ ...person, userId: `${person.userId}b` })),
    attempt: signOn,
    results: 'out out out out -',
  },
  "single sign-on that claims a new account, an admin's explicit step after an erasure": {
    prepare: unclaimed,
    attempt: (person) => unclaimed({ ...person, userId: `${person.userId}b` }).then(() => signOn(person)),
    results: '- - - member -',
  },
  'single sign-on with an unverified address': {
    prepare: unclaimed,
    attempt: async (person) =>
      sessionOf(await new Browser(node, provider).logIn({ ...claimsOf(person), email_verified: undefined })),
    results: 'out out out out -',
  },
  'an access token with an unverified address': {
    prepare: unclaimed,
    attempt: (person) =>
      bearer(team.issuer.token(claimsOf(person).sub, roles, { iss: provider.url, email: person.email })),
    results: 'out out out out -',
  },
  'single sign-on with a linked identity': {
    uses: 'LINK',
    prepare: (person) =>
      unclaimed(person).then(() => admin('LinkIdentity', { userId: person.userId, subject: claimsOf(person).sub })),
    attempt: (person) => signOn({ ...person, email: `other-${person.email}` }),
    results: 'guest out out out -',
  },
  'connecting single sign-on': {
    uses: 'CREATE_TICKET CONNECT /login/connect',
    prepare: async (person) => {
      await enter(person);
      person.ticket = (await own(person, 'ConnectIdentity', { password: PASSWORD })).ticket;
    },
    attempt: async (person) => {
      const browser = new Browser(node, provider);
      const { identity } = await browser.identify(person.ticket, claimsOf(person));
      return sessionOf(await browser.finish(await browser.confirm(person.ticket, identity), claimsOf(person)));
    },
    results: 'guest out out out out',
  },
  "the provider's access token": {
    prepare: unclaimed,
    attempt: (person) =>
      bearer(team.issuer.token(claimsOf(person).sub, roles, { iss: provider.url, ...claimsOf(person) })),
    results: 'out out out out -',
  },
  import: {
    uses: 'IMPORT',
    prepare: enter,
    attempt: async ({ userId, email }) => {
      const imported = await admin('ImportUser', { sourceKey: userId, userId: `${userId}b`, email, roles });
      return register(await invite({ userId: imported.userId }));
    },
    results: 'guest out out out member',
  },
  'restore, then the password': {
    prepare: enter,
    restores: true,
    attempt: ({ userId }) => logIn(userId),
    results: 'guest out out out out',
  },
  'restore, then single sign-on': {
    prepare: unclaimed,
    restores: true,
    attempt: signOn,
    results: 'guest out out out -',
  },
};

const NO_WAY_IN = `SET_NAME SET_PASSWORD CREATE_BOT SET_ROLES SET_DISABLED REVOKE SET_STATUS SET_AVATAR SET_GUEST END_GUEST MARK_GUEST
  ConfirmEmail GetLoginOptions GetLogo GetOrganization PostToHook StopMail SuggestUserId`;

test('every operation on accounts, open method and login route has a row, or is no way in', () => {
  const root = new URL('../../../', import.meta.url);
  const find = (path, pattern) =>
    [...readFileSync(new URL(path, root), 'utf8').matchAll(pattern)].map(([, name]) => name);
  const found = [
    ...find('node/chat/accounts/account.c', /\[ACCOUNT_(\w+)\] =/g),
    ...find('frontends/http/routes.c', /"(\/login[^"]*)"/g),
    ...readdirSync(new URL('node/services', root), { recursive: true })
      .filter((path) => path.endsWith('.c'))
      .flatMap((path) => find(`node/services/${path}`, /METHOD\(\s*\w+,\s*"(\w+)",[^)]*METHOD_OPEN\b/g)),
  ];
  assert.deepEqual(
    new Set(found),
    new Set([NO_WAY_IN, ...Object.values(WAYS).map(({ uses }) => uses)].join(' ').match(/\S+/g)),
  );
});

describe('ways in', needsRelay(), () => {
  let oidc = 'link_verified_email: true';
  const run = (args, options) =>
    ctl([...operatorFlags({ cluster: team.cluster, root: team.operator }, node), ...args], options);

  before(async () => {
    [relay, provider] = await Promise.all([Relay.start(), MockProvider.start()]);
    const extra = () =>
      `  oidc: {issuer: "${provider.url}", client_id: chat, ${oidc}}\nhttp: {public_url: "${PUBLIC_URL}"}\n${relay.section()}`;
    team = await Team.create({ size: 1, extra });
    [node] = (await team.start()).cluster.nodes;
  });
  after(() => Promise.all([team?.destroy(), relay?.stop(), provider?.down()]));

  async function restore() {
    const { cluster } = team;
    const backup = join(cluster.dir, `backup${count}`);
    await run(['backup', 'save', backup]);
    await ctl(['backup', 'verify', backup]);
    await cluster.stopNode(0);
    cluster.closeClients();
    rmSync(node.dataDir, { recursive: true });
    assert.equal((await runDaemon(['-config', node.configPath, '-restore', backup])).code, 0);
    cluster.startAll();
    await cluster.leader();
    await cluster.ready(node);
  }

  for (const [name, { prepare, restores, attempt, results }] of Object.entries(WAYS)) {
    test(`a restriction holds: ${name}`, async () => {
      const cells = Object.keys(RESTRICTIONS)
        .map((restriction, i) => ({ restriction, expected: results.split(' ')[i], person: somebody() }))
        .filter(({ expected }) => expected !== '-');
      for (const { person } of cells) await prepare(person);
      await Promise.all(cells.map(({ restriction, person }) => RESTRICTIONS[restriction](person)));
      if (restores) await restore();
      for (const { restriction, expected, person } of cells)
        assert.equal(await accessOf(attempt(person)), expected, restriction);
    });
  }

  test("single sign-on redeems a guest's invite, and an ended one admits nobody until an admin invites again", async () => {
    const [guest, late] = [somebody(), somebody()];
    await admin('CreateChannel', { channelId: 'project' });
    const code = await invite({ email: guest.email, isGuest: true, channelIds: ['project'] });
    guest.session = await signOn(guest);
    assert.equal(await accessOf(guest.session), 'guest');
    await own(guest, 'ReadHistory', { channelId: 'project' });
    assert.equal(await outcomeOf(register(code, guest.userId)), INVALID);

    await admin('RevokeToken', {
      tokenId: (await admin('CreateInvite', { email: late.email, isGuest: true })).tokenId,
    });
    assert.equal(await accessOf(signOn(late)), 'out');
    await invite({ email: late.email });
    assert.equal(await accessOf(signOn(late)), 'member');
  });

  test('a guest does not free their address by changing it', async () => {
    const guest = somebody();
    await enter(guest);
    await RESTRICTIONS.guest(guest);
    await own(guest, 'SetEmail', { email: `new-${guest.email}`, password: PASSWORD });
    await open('ConfirmEmail', { code: codeIn(await relay.next(`new-${guest.email}`), 'confirm') });
    assert.equal(await accessOf(signOn(guest)), 'out');
  });

  test('a new invite ends the earlier ones of its address, unless its mail fails', async () => {
    for (const isMailed of [false, true]) {
      const { userId, email } = somebody();
      const first = await admin('CreateInvite', { email, roles });
      const second = await invite({ email: email.toUpperCase(), isGuest: true, isMailed });
      await relay.rule({ at: 'RCPT', reply: '550 full', times: 1 });
      assert.equal(await outcomeOf(invite({ email, isMailed: true })), 'UNAVAILABLE MAIL_FAILED');
      assert.ok(!JSON.stringify(await admin('ListTokens')).includes(first.tokenId));
      assert.equal(await outcomeOf(register(first.code, userId)), INVALID);
      assert.equal(await accessOf(register(second, userId)), 'guest');
    }
  });

  test("a leaver's address gets no invite, and after an erasure it is stored nowhere", async () => {
    const leaver = somebody();
    const { userId, email } = leaver;
    const isShown = async () =>
      JSON.stringify([await admin('GetMailStatus'), await admin('ListTokens')]).includes(email);
    await relay.rule({ at: 'RCPT', reply: `550 <${email}> is full`, times: 1 });
    await outcomeOf(invite({ email, isMailed: true }));
    await until('the failure', isShown);
    await invite({ email });
    await unclaimed(leaver);
    await disable(leaver);
    for (const request of [{ email }, { userId, isMailed: true }]) {
      assert.equal(await outcomeOf(invite(request)), 'FAILED_PRECONDITION EMAIL_OF_DISABLED_USER');
    }
    assert.match(
      (await run(['invite', '-roles', 'member', '-email', email], { code: 1 })).stderr,
      new RegExp(`EMAIL_OF_DISABLED_USER[^]*${email}`),
    );
    assert.notDeepEqual(filesWith(node.dataDir, email), []);
    await erase(leaver);
    await run(['compact']);
    assert.equal(await isShown(), false);
    assert.deepEqual(filesWith(node.dataDir, email), []);
  });

  test('an erasure keeps the failures of others, and a mail that fails later does not bring the address back', async () => {
    const leaver = somebody();
    const { email } = leaver;
    const failures = async () => JSON.stringify((await admin('GetMailStatus')).failures);
    await relay.rule({ at: 'RCPT', reply: `550 <jo${email}> is full`, times: 1 });
    await outcomeOf(invite({ email: `jo${email}`, isMailed: true }));
    await until('the failure', async () => (await failures()).includes(`<jo${email}`));
    await relay.rule({ at: 'RCPT' });
    const late = outcomeOf(invite({ email, isMailed: true }));
    await relay.untilRuled(email);
    await unclaimed(leaver);
    await erase(leaver);
    const earlier = await failures();
    await relay.rule({ at: 'DATA', reply: `550 <${email}> has left`, times: 1 });
    assert.equal(await late, 'UNAVAILABLE MAIL_FAILED');
    await until('the late failure', async () => (await failures()) !== earlier);
    assert.deepEqual((await failures()).match(new RegExp(`\\w*${email}`, 'g')), [`jo${email}`]);
  });

  test('disabling ends the claim link of a second account with the address', async () => {
    const leaver = somebody();
    await enter(leaver);
    await unclaimed({ userId: `${leaver.userId}b`, email: leaver.email.toUpperCase() });
    const code = await invite({ userId: `${leaver.userId}b` });
    await disable(leaver);
    assert.equal(await outcomeOf(register(code)), INVALID);
  });

  test('invite -unclaimed goes on past people who are disabled while it runs', async () => {
    const people = [...'abcde'].map((letter) => ({ userId: `list-${letter}`, email: `list-${letter}@example.com` }));
    await Promise.all(people.map(unclaimed));
    await relay.rule({ at: 'RCPT' });
    const running = run(['invite', '-unclaimed', '-prefix', 'list-', '-mail'], { code: 1 });
    await relay.untilRuled(people[0].email);
    await Promise.all(people.slice(1, 4).map(disable));
    await relay.rule();
    const { stdout, stderr } = await running;
    assert.match(stdout, /^list-d,.*a disabled account has this address.*\nlist-e,.*,sent$/m);
    assert.match(stderr, /Mailed: 2\. Failed: 3\./);
  });

  test("with the manual's configuration, a guest's address is refused, also if only userinfo has it", async () => {
    [oidc] = readFileSync(new URL('../../../docs/admin/single-sign-on.md', import.meta.url), 'utf8').match(
      /scopes: \[.*?\]/,
    );
    team.cluster.writeConfigs();
    await reloadUntil(node, 'provider_keys_fetched');
    const { userId, email } = somebody();
    const code = await invite({ email, isGuest: true });
    const claims = { sub: `sub-${userId}`, name: 'Guest', preferred_username: 'guest', roles };
    assert.equal(
      sessionOf(await new Browser(node, provider).logIn(claims, { email, email_verified: true })),
      undefined,
    );
    assert.equal(await accessOf(register(code, userId)), 'guest');
    const known = { ...claims, sub: 'known', preferred_username: 'known' };
    await new Browser(node, provider).logIn(known, { email: 'known@example.com', email_verified: true });
    for (const status of [429, 503]) {
      provider.overrides['/userinfo'] = (response) => sendJson(response, {}, status);
      assert.equal((await new Browser(node, provider).logIn(claims)).token, undefined);
      const session = sessionOf(await new Browser(node, provider).logIn(known));
      assert.match(JSON.stringify(await own({ session }, 'WhoAmI')), /known@example/);
    }
    // This provider will never say more, so only an address in the ID token admits a newcomer.
    provider.overrides['/userinfo'] = (response) => sendJson(response, {}, 401);
    assert.match((await new Browser(node, provider).logIn(claims)).error, /sent none/);
    const other = { ...claims, sub: 'other', email: 'other@example.com' };
    assert.equal(await accessOf(sessionOf(await new Browser(node, provider).logIn(other))), 'member');
  });

  test('the scope email is also added at a provider that lists no scopes', async () => {
    oidc = 'label: Unlisted';
    provider.overrides = {};
    team.cluster.writeConfigs();
    await reloadUntil(node, 'provider_keys_fetched');
    const { email } = somebody();
    await invite({ email, isGuest: true });
    const browser = new Browser(node, provider);
    const claims = { sub: 'gus', name: 'Gus', preferred_username: 'gus', roles };
    assert.match(await browser.begin(), /scope=openid%20profile%20email&/);
    assert.match((await browser.logIn(claims, { email, email_verified: true })).error, /belongs to a guest/);
    for (const omitsScope of [true, false]) {
      provider.omitsScope = omitsScope;
      assert.match(
        (await browser.finish(withoutEmail(await browser.begin()), claims)).error,
        /needs your mail address/,
      );
    }
  });

  test('after disabling, the added scope confirms the address of a linked account only if it was confirmed', async () => {
    for (const isMailed of [true, false]) {
      const person = somebody();
      const { userId, email } = person;
      await enter(person, isMailed);
      await admin('LinkIdentity', { userId, subject: userId });
      for (const isDisabled of [true, false, true, false]) await admin('SetDisabled', { userId, isDisabled });
      assert.equal((await signOnAs(userId, { email, email_verified: true })).user.isEmailConfirmed, isMailed);
    }
  });

  test('with the default scopes, the scope email is added, and a newcomer cannot withhold it', async () => {
    oidc = 'label: Default';
    provider.metadata = { scopes_supported: ['openid', 'profile', 'email'] };
    team.cluster.writeConfigs();
    await reloadUntil(node, 'provider_keys_fetched');
    const { email } = somebody();
    await invite({ email, isGuest: true });
    const browser = new Browser(node, provider);
    const named = (sub) => ({ sub, name: sub, preferred_username: sub, roles });
    const refuse = (url, error = 'invalid_scope') =>
      browser.fetch(`/login/callback?error=${error}&state=${new URL(url).searchParams.get('state')}`);
    const restart = async (error) => (await refuse(await browser.begin(), error)).headers.location;
    assert.match(await browser.begin(), /scope=openid%20profile%20email&/);
    assert.match((await browser.logIn(named('gia'), { email })).error, /belongs to a guest/);
    assert.match((await browser.logIn(named('addressless'))).error, /sent none.*allow_missing_email/);
    assert.equal((await browser.logIn({ ...named('upn'), upn: 'upn@example.com' })).userId, 'upn');
    const session = sessionOf(await browser.logIn(named('una'), { email: 'una@example.com' }));
    assert.doesNotMatch(JSON.stringify(await own({ session }, 'WhoAmI')), /una@/);

    for (const claims of [{ upn: email }, { preferred_username: email, upn: 'gia#EXT#@tenant.example' }]) {
      assert.match((await browser.logIn({ ...named('gia'), ...claims })).error, /belongs to a guest/);
    }
    assert.equal((await refuse(await restart())).status, 403);
    const evasions = [
      async () => withoutEmail(await browser.begin()),
      async () => (await browser.begin()).replace('%20profile', ''),
      restart,
      () => restart('access_denied'),
      () => restart('invalid_request'),
    ];
    for (const omitsScope of [true, false]) {
      provider.omitsScope = omitsScope;
      for (const evade of evasions) {
        assert.match((await browser.finish(await evade(), named('gia'))).error, /set auth.oidc.allow_missing_email\.$/);
        assert.equal((await browser.finish(await evade(), named('una'))).userId, 'una');
      }
    }

    oidc = 'allow_missing_email: true';
    team.cluster.writeConfigs();
    await reloadUntil(node, 'provider_keys_fetched');
    assert.match(await browser.begin(), /&scope=openid%20profile%20email&/);
    assert.match((await browser.logIn(named('gia'), { email })).error, /belongs to a guest/);
    assert.equal((await browser.logIn(named('addressless'))).userId, 'addressless');
    for (const [i, evade] of evasions.entries())
      assert.equal((await browser.finish(await evade(), named(`ned${i}`))).userId, `ned${i}`);
  });

  test('an added scope gives an existing account no address', async () => {
    assert.equal((await signOnAs('una', { email: 'una@example.com', email_verified: true })).user.email ?? '', '');
    for (const email of ['vic@example.com', 'victor@example.com']) {
      assert.equal((await signOnAs('vic', { email, email_verified: true })).user.email, email);
    }
  });

  test('a configured scope email is mandatory for newcomers, however the provider spells it', async () => {
    oidc = 'scopes: [openid, profile, email]';
    team.cluster.writeConfigs();
    await reloadUntil(node, 'provider_keys_fetched');
    const browser = new Browser(node, provider);
    const finish = async (claims) => browser.finish(withoutEmail(await browser.begin()), { roles, ...claims });
    assert.match((await finish({ sub: 'gia' })).error, /needs your mail address/);
    assert.ok((await finish({ sub: 'una' })).token);
    assert.ok((await finish({ sub: 'goo', email: 'goo@example.com' })).token);
  });

  test("Entra ID's xms_edov and Cognito's string verify an address", async () => {
    for (const [claims, isVerified] of [
      [{ xms_edov: true }, true],
      [{ email_verified: 'true' }, true],
      [{}, false],
      [{ xms_edov: false }, false],
      [{ xms_edov: true, email_verified: false }, false],
    ]) {
      const { userId, email } = somebody();
      const { user, offeredEmail } = await signOnAs(userId, { email, ...claims });
      assert.deepEqual([Boolean(user.isEmailConfirmed), offeredEmail], [isVerified, isVerified ? undefined : email]);
    }
  });

  test('a person of single sign-on confirms an address by mail, which is no way in and takes nothing from others', async () => {
    oidc += ', allow_missing_email: true';
    team.cluster.writeConfigs();
    await reloadUntil(node, 'provider_keys_fetched');
    const confirm = async (userId, email) => {
      await own(await signOnAs(userId), 'SetEmail', { email });
      return open('ConfirmEmail', { code: /#confirm=(\S+)/.exec((await relay.next(email)).text)[1] });
    };
    const { userId, email } = somebody();
    await confirm(userId, email);
    const { user } = await signOnAs(userId, { email: 'mutable@example.com' });
    assert.deepEqual([user.email, user.isEmailConfirmed], [email, true]);
    assert.equal(await accessOf(logIn(email)), 'out');
    await open('RequestPasswordReset', { login: email });

    for (const hold of [
      unclaimed,
      (other) => invite({ email: other.email, isGuest: true }),
      (other) => unclaimed(other).then(() => disable(other)),
    ]) {
      const other = somebody();
      await hold(other);
      assert.equal(await outcomeOf(confirm('taker', other.email)), 'ALREADY_EXISTS EMAIL_TAKEN');
    }
    assert.equal(await outcomeOf(confirm('taker', email)), 'RESOURCE_EXHAUSTED RATE_LIMITED');
    assert.ok(!relay.to(email).some(({ text }) => text.includes('#invite=')));
  });

  const askFor = async (person, email) => {
    await own(person, 'SetEmail', { email });
    return { code: /#confirm=(\S+)/.exec((await relay.next(email)).text)[1] };
  };

  test('an admin undoes what a stolen session of single sign-on does to the address', async () => {
    const [userId, email] = ['robbed', 'robbed@example.com'];
    const revoked = await askFor(await signOnAs(userId), `a${email}`);
    for (const { tokenId } of (await admin('ListTokens', { userId })).tokens) await admin('RevokeToken', { tokenId });
    await assert.rejects(open('ConfirmEmail', revoked));
    const thief = await signOnAs(userId);
    await open('ConfirmEmail', await askFor(thief, `b${email}`));
    const pending = await askFor(thief, `c${email}`);
    await disable(thief);
    assert.equal(await outcomeOf(invite({ email: `b${email}` })), 'FAILED_PRECONDITION EMAIL_OF_DISABLED_USER');
    await admin('SetDisabled', { userId, isDisabled: false });
    await assert.rejects(open('ConfirmEmail', pending));
    assert.equal((await signOnAs(userId)).user.isEmailConfirmed, false);
    const { user } = await signOnAs(userId, { email, email_verified: true });
    assert.deepEqual([user.email, user.isEmailConfirmed], [email, true]);
  });

  test('the code for a reserved address is no way to fill the log', async () => {
    const { userId, email } = somebody();
    await invite({ email, isGuest: true });
    const request = await askFor(await signOnAs(userId), email);
    assert.equal(await outcomeOf(open('ConfirmEmail', request)), 'ALREADY_EXISTS EMAIL_TAKEN');
    const commits = async () => Number((await admin('Status', {})).commitIndex);
    const earlier = await commits();
    for (let i = 0; i < 20; i++) await assert.rejects(open('ConfirmEmail', request));
    const count = (await commits()) - earlier;
    assert.ok(count < 10, `${count} entries`);
  });

  test('whoever was invited by mail and used single sign-on confirms that address, which ends the invite', async () => {
    const { userId, email } = somebody();
    const code = await invite({ email, isMailed: true });
    await relay.next(email);
    assert.equal(
      (await open('ConfirmEmail', await askFor(await signOnAs(userId, { email }), email))).user.email,
      email,
    );
    assert.equal(await accessOf(register(code, `${userId}b`)), 'out');
  });

  test('an address confirmed without a password needs a live account and its session, and captures no identity', async () => {
    oidc = 'link_verified_email: true, allow_missing_email: true';
    team.cluster.writeConfigs();
    await reloadUntil(node, 'provider_keys_fetched');
    const { userId, email } = somebody();
    const person = await signOnAs(userId);
    const session = bearer(team.issuer.token(userId, roles, { iss: provider.url }));
    assert.equal(await outcomeOf(own({ session }, 'SetEmail', { email })), 'PERMISSION_DENIED FORBIDDEN');
    await open('ConfirmEmail', await askFor(person, email));
    const owner = await new Browser(node, provider).logIn({ sub: `${userId}b`, email, email_verified: true });
    assert.match(owner.error, /connect single sign-on/);
    const pending = await askFor(person, somebody().email);
    await disable(person);
    await assert.rejects(open('ConfirmEmail', pending));
    await erase(person);
    await assert.rejects(open('ConfirmEmail', pending));

    const linked = somebody();
    await enter(linked);
    await admin('LinkIdentity', { userId: linked.userId, subject: linked.userId });
    assert.match(await outcomeOf(own(linked, 'SetEmail', { email })), /^UNAUTHENTICATED/);
  });
});

test('after an erasure, a provider that states no scopes admits newcomers while the team has no addresses', async (t) => {
  provider = await MockProvider.start();
  provider.omitsScope = true;
  team = await Team.create({
    size: 1,
    extra: `  oidc: {issuer: "${provider.url}", client_id: chat}\nhttp: {public_url: "${PUBLIC_URL}"}\n`,
  });
  t.after(() => Promise.all([team.destroy(), provider.down()]));
  [node] = (await team.start()).cluster.nodes;
  const arrive = (sub) => new Browser(node, provider).logIn({ sub, preferred_username: sub, roles });
  await erase(await arrive('leaver'));
  assert.equal(sessionOf(await arrive('leaver')), undefined);
  assert.equal((await arrive('first')).userId, 'first');
  await unclaimed(somebody());
  assert.match((await arrive('second')).error, /needs your mail address/);
  assert.equal((await arrive('first')).userId, 'first');
});
