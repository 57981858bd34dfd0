// Mail reaches the mailboxes of Debian's Postfix, from a node whose host has a short name.
// Long: it needs Postfix, and root or sudo.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { ROOT, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { ROOT_RUNS } from '../lib/needs.mjs';
import { DOMAIN, Postfix, STRICT, needsPostfix } from '../lib/postfix.mjs';
import { codeIn } from '../lib/relay.mjs';
import { HTTP_SECTION, PUBLIC_URL, operatorFlags } from './mailing.mjs';

const NAME = 'Söhne 株式会社';
const PLAIN = { ...STRICT, smtpd_tls_security_level: 'none', smtputf8_enable: 'no' };

/** @param {string} tag */
const addressOf = (tag) => `ann+${tag}@${DOMAIN}`;

/**
 * Starts the team's only node under another host name.
 * @param {Team} team
 * @param {string} hostName
 */
function startOn(team, hostName) {
  const [node] = team.cluster.nodes;
  const pidFile = join(team.cluster.dir, 'pid');
  const sanitizers = Object.entries(process.env)
    .filter(([name]) => name.endsWith('SAN_OPTIONS'))
    .map((pair) => pair.join('='));
  writeFileSync(pidFile, '');
  node.wrapper = [
    ...ROOT_RUNS,
    'env',
    ...sanitizers,
    'unshare',
    '--uts',
    'sh',
    '-ec',
    `hostname ${hostName}; echo $$ >"$0"; exec "$@"`,
    pidFile,
    'setpriv',
    `--reuid=${process.getuid()}`,
    `--regid=${process.getgid()}`,
    '--clear-groups',
  ];
  const started = team.start();
  // sudo does not pass every signal on.
  node.process.child.kill = (signal) =>
    process.kill(Number(readFileSync(pidFile, 'utf8')) || node.process.child.pid, signal);
  return started;
}

describe('Postfix', needsPostfix(), () => {
  let postfix, team, node, config, flags;

  before(async () => {
    postfix = await Postfix.start(['ann']);
    team = await Team.create({ size: 1, extra: HTTP_SECTION });
    await startOn(team, 'chat1');
    [node] = team.cluster.nodes;
    config = readFileSync(node.configPath, 'utf8');
    flags = operatorFlags(team, node);
    await team.call(team.root, 'SetOrganization', { name: NAME });
  });
  after(() => Promise.all([team?.destroy(), postfix?.stop()]));

  /**
   * @param {Record<string, string | number>} settings of Postfix
   * @param {object} keys of the section `mail`
   */
  async function use(settings, keys = {}) {
    await postfix.configure(settings);
    const count = node.process.events('reloaded').length;
    writeFileSync(node.configPath, `${config}\n${postfix.section(keys)}`);
    node.process.signal('SIGHUP');
    await until('the reload', () => node.process.events('reloaded').length > count);
  }

  /** @param {string} email */
  const deliver = (email) => ctl([...flags, 'mail', 'test', email]).then(() => postfix.next(email));
  /** @param {string} email */
  const failure = (email) =>
    team.grpc(node, team.root, 'TestMail', { email }).then(
      () => assert.fail('the mail was sent'),
      (error) => {
        assert.equal(error.outcome, 'UNAVAILABLE MAIL_FAILED');
        return error.message;
      },
    );

  test('as installed, it works with what the manual says of a server on the same host', async () => {
    const [, url] = /same host.*`(smtp:\S+):25`/.exec(readFileSync(join(ROOT, 'docs/admin/mail.md'), 'utf8'));
    await use({}, { url: `${url}:${postfix.port}` });
    assert.equal((await deliver(`ann@${DOMAIN}`)).subject, `Test mail from ${NAME}`);
    assert.equal((await deliver(addressOf('zoë'))).headers.to, addressOf('zoë'));
  });

  for (const [userId, how, settings] of [
    ['ida', 'as installed', {}],
    ['sue', 'with restrictions', STRICT],
    ['pam', 'without TLS and SMTPUTF8', PLAIN],
  ]) {
    test(`${how}, it delivers an invite, a reset and a missed message intact`, async () => {
      await use(settings, { from: `${NAME} <chat@example.com>`, delay: '1s' });
      const email = addressOf(userId);
      await team.grpc(node, team.root, 'CreateInvite', { email, isMailed: true, roles: ['member'] });
      const invite = await postfix.next(email);
      assert.ok(invite.subject.includes(NAME) && invite.text.includes(`${PUBLIC_URL}#invite=`), invite.text);
      await team.call({}, 'Register', { code: codeIn(invite, 'invite'), userId, password: PASSWORD });

      await team.call({}, 'RequestPasswordReset', { login: email });
      const reset = await postfix.next(email);
      const { token } = await team.call({}, 'Register', {
        code: codeIn(reset, 'invite'),
        userId,
        password: `new ${PASSWORD}`,
      });
      assert.match((await postfix.next(email)).subject, /password/); // the notice of that change

      await team.call(bearer(token), 'JoinChannel', { channelId: 'a' });
      // However the text is wrapped or indented, one of the dots begins a line.
      await team.call(team.root, 'SendMessage', {
        channelId: 'a',
        payload: Buffer.from(`@${userId} Grüße\n.\n.profile\n${'.'.repeat(90)} end`),
      });
      const missed = await postfix.next(email);
      assert.match(missed.text, /Grüße[\s>]+\.[\s>]+\.profile[\s>]+\.{90} end/);
      for (const { from, defects } of [invite, reset, missed]) assert.deepEqual([from.name, defects], [NAME, []]);
      assert.doesNotMatch(await postfix.log(), /improper command pipelining|bare <LF>|status=bounced/);
    });
  }

  test('mail.ehlo_name is sent, and named when Postfix rejects it only at RCPT', async () => {
    const settings = { ...STRICT, smtpd_helo_restrictions: 'check_helo_access inline:{node.example.org=OK}, reject' };
    await use(settings);
    const message = await failure(addressOf('ehlo'));
    assert.match(message, /mail\.ehlo_name/);
    assert.doesNotMatch(message, /refused the recipient/);
    await use(settings, { ehlo_name: 'node.example.org' });
    assert.match((await deliver(addressOf('ehlo'))).headers.received, /^from node\.example\.org /);
  });

  test('a rejected sender is not blamed on the recipient', async () => {
    await use(STRICT, { from: 'chat@chat1' });
    const message = await failure(addressOf('sender'));
    assert.match(message, /mail\.from/);
    assert.doesNotMatch(message, /refused the recipient/);
  });

  test('each rejected recipient has its cause, and the next mail arrives', async () => {
    await use(PLAIN, { allow_plaintext: true });
    assert.match(await failure(`no-such-user@${DOMAIN}`), /recipient.*550 .*User unknown/);
    assert.match(await failure('ann@elsewhere.invalid'), /554 .*Relay access denied/);
    assert.match(await failure(addressOf('zoë')), /SMTPUTF8/);
    assert.match((await deliver(addressOf('next'))).headers.received, /with ESMTP id/);
  });

  test('invite -unclaimed -mail waits out a rate limit, and everybody gets one invite that works', async () => {
    await use({ ...STRICT, smtpd_client_message_rate_limit: 2, anvil_rate_time_unit: '4s' });
    const userIds = ['new1', 'new2', 'new3', 'new4', 'new5'];
    for (const userId of userIds) await team.call(team.root, 'CreateUser', { userId, email: addressOf(userId) });
    for (let run = 0; run < 2; run++) await ctl([...flags, 'invite', '-unclaimed', '-mail']);
    for (const userId of userIds) {
      const code = codeIn(await postfix.next(addressOf(userId)), 'invite');
      assert.equal((await team.call({}, 'Register', { code, password: PASSWORD })).user.userId, userId);
    }
    for (const userId of userIds) assert.equal((await postfix.to(addressOf(userId))).length, 1, userId);
    assert.match(await postfix.log(), /rate limit exceeded/);
  });
});
