// Invites through a relay that throttles, is slow, or never responds.
// Long: it needs aiosmtpd, and waits for retries.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { HTTP_SECTION, operatorFlags } from './mailing.mjs';

const THROTTLED = '454 Throttling failure: Maximum sending rate exceeded';
const at = (name) => `${name}@example.com`;

describe('mailed invites', needsRelay(), () => {
  let relay;
  let team;
  let node;

  before(async () => {
    relay = await Relay.start();
    team = await Team.create({ size: 1, extra: () => HTTP_SECTION + relay.section() });
    await team.start();
    [node] = team.cluster.nodes;
  });
  after(() => Promise.all([team?.destroy(), relay?.stop()]));

  const admin = (method, request) => team.connect(node, team.root, method, request);
  const create = (...ids) => Promise.all(ids.map((userId) => admin('CreateUser', { userId, email: at(userId) })));
  const run = (prefix, flags, code = 0) =>
    ctl([...operatorFlags(team, node), 'invite', '-unclaimed', '-prefix', prefix, ...flags], { code });
  const invitesOf = async (id) =>
    (await admin('GetMailStatus', { withInvites: true })).invites.filter(({ userId }) => userId === id);
  const claim = async (id) =>
    team.connect(node, {}, 'Register', { code: codeIn(await relay.next(at(id)), 'invite'), password: PASSWORD });
  const inviteBriefly = async (userId) =>
    (
      await exchange(node, '/raftogram.v1.Accounts/CreateInvite', {
        method: 'POST',
        body: JSON.stringify({ userId, isMailed: true }),
        headers: { 'content-type': 'application/json', 'connect-timeout-ms': 2000, ...team.root },
      })
    ).json.message;

  test('one run outlasts throttling and greylisting, and the next skips everybody', async () => {
    const ids = ['a1', 'a2', 'a3', 'a4'];
    await create(...ids);
    await run('a', []);
    await relay.rule(
      { at: 'RCPT', to: 'a1@', reply: '450 4.2.0 greylisted', times: 2 },
      { at: 'DATA', reply: THROTTLED, times: 1 },
    );
    assert.match((await run('a', ['-mail'])).stderr, /Will try a2 again: .*454[^]*Mailed: 4\. Failed: 0/);
    assert.match((await run('a', ['-mail'])).stderr, /Mailed: 0[^]*Skipped: 4/);
    assert.deepEqual(
      relay.mails.flatMap(({ recipients }) => recipients),
      ['a3', 'a4', 'a2', 'a1'].map(at),
    );
    const { events } = await admin('ListAdminEvents', {});
    assert.equal(events.filter(({ method, target }) => method === 'CreateInvite' && ids.includes(target)).length, 8);
    assert.match((await run('a', ['-mail', '-all'])).stderr, /Mailed: 4/);
    assert.equal(
      (await admin('ListTokens', {})).tokens.filter(({ name }) => /^claim link for a\d$/.test(name)).length,
      4,
    );
  });

  test('a daily quota stops the run, and the next one resumes', async () => {
    await create('b1', 'b2', 'b3');
    await relay.rule({
      at: 'DATA',
      to: 'b2@',
      reply: '454 Throttling failure: Daily message quota exceeded',
      times: 1,
    });
    assert.match((await run('b', ['-mail'], 1)).stderr, /Left: 1\./);
    assert.match((await run('b', ['-mail'])).stdout, /\nb1,.*,,sent earlier\nb2,.*,sent\nb3,.*,sent\n$/);
  });

  test('a mail outlasts its call, and its real result settles or revokes the invite', async () => {
    await create('c1', 'c2');
    await relay.rule({ at: 'DATA', to: 'c1@' }, { at: 'RCPT', to: 'c2@' });
    for (const message of await Promise.all(['c1', 'c2'].map(inviteBriefly)))
      assert.match(message, /^the mail may still arrive, and its link works/);
    assert.equal((await invitesOf('c1'))[0].isPending, true);
    await relay.rule({ at: 'DATA', to: 'c2@', reply: '554 no' });
    await until('both results', async () => (await invitesOf('c1'))[0].isSent && (await invitesOf('c2')).length === 0);
    await claim('c1');
  });

  test('a run waits for a late result, and sends no second mail', async () => {
    await create('d1', 'd2');
    await relay.rule({ at: 'DATA', to: 'd1@' });
    const running = run('d', ['-mail', '-timeout', '2s']);
    await relay.next(at('d2'));
    await relay.rule();
    assert.match((await running).stderr, /Mailed: 2\. Failed: 0/);
    assert.equal(relay.to(at('d1')).length, 1);
  });

  test('deferred confirmations do not count toward the three of an hour', async () => {
    const session = bearer((await claim('d1')).token);
    const setEmail = () => team.grpc(node, session, 'SetEmail', { email: at('new'), password: PASSWORD });
    await relay.rule({ at: 'RCPT', reply: '450 4.2.0 greylisted', times: 3 });
    for (let i = 0; i < 3; i++) await assert.rejects(setEmail(), /MAIL_FAILED/);
    await setEmail();
  });

  test('deferred confirmations leave the earlier link working, and have a limit too', async () => {
    const session = bearer((await claim('b1')).token);
    const setEmail = (name) => team.grpc(node, session, 'SetEmail', { email: at(name), password: PASSWORD });
    await setEmail('first');
    await relay.rule({ at: 'RCPT', reply: '450 4.1.2 Domain not found' });
    for (let i = 0; i < 6 + 2; i++) await assert.rejects(setEmail('second'), /MAIL_FAILED/);
    await assert.rejects(setEmail('second'), /RATE_LIMITED/);
    const { user } = await team.connect(node, {}, 'ConfirmEmail', {
      code: codeIn(await relay.next(at('first')), 'confirm'),
    });
    assert.equal(user.email, at('first'));
  });

  test('a refused reset, or claim link to another address, stays among the admin events', async () => {
    const count = async () => (await admin('ListAdminEvents', { limit: 100 })).events.length;
    await relay.rule({ at: 'DATA', reply: '554 no' });
    for (const request of [{ userId: 'd1' }, { userId: 'c2', email: at('eve') }]) {
      const earlier = await count();
      await assert.rejects(admin('CreateInvite', { ...request, isMailed: true }), /MAIL_FAILED/);
      assert.equal(await count(), earlier + 1);
    }
  });

  test('a node that stops before the relay confirms leaves the link working, but not sent', async () => {
    await create('e1');
    await relay.rule({ at: 'DATA' });
    await inviteBriefly('e1');
    const mail = await relay.untilRuled(at('e1'));
    assert.equal((await team.cluster.stopNode(0)).code, 0);
    team.cluster.startNode(0);
    await team.cluster.leader();
    await team.cluster.ready(node);
    assert.deepEqual(
      (await invitesOf('e1')).map(({ isSent }) => isSent),
      [false],
    );
    await team.connect(node, {}, 'Register', { code: codeIn(mail, 'invite'), password: PASSWORD });
  });

  test('a connection that is lost after the contents leaves the link working', async () => {
    await create('f1');
    await relay.rule({ at: 'DATA' });
    const running = run('f', ['-mail'], 1);
    const mail = await relay.untilRuled(at('f1'));
    await relay.stop();
    assert.match((await running).stderr, /may still arrive, and its link works[^]*Not confirmed by the relay: 1/);
    await team.connect(node, {}, 'Register', { code: codeIn(mail, 'invite'), password: PASSWORD });
  });
});
