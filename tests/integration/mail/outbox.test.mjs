// Resets and notices outlast the node that was sending them.
// Long: waits for leases of 10 s.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { HTTP_SECTION } from './mailing.mjs';

const DEFER = { at: 'RCPT', reply: '450 4.2.0 greylisted' };
/** @param {string} name */
const at = (name) => `${name}@example.com`;

/**
 * @param {import('node:test').TestContext} t
 * @param {{size: number}} options
 * @param {string[]} people
 */
async function open(t, options, people) {
  const relay = await Relay.start();
  const team = await Team.create({ ...options, extra: `${HTTP_SECTION}${relay.section()}` });
  t.after(() => Promise.all([team.destroy(), relay.stop()]));
  await team.start();
  const sessions = {};
  for (const userId of people) {
    await team.call(team.root, 'CreateInvite', { roles: ['member'], email: at(userId), isMailed: true });
    const code = codeIn(await relay.next(at(userId)), 'invite');
    sessions[userId] = bearer((await team.call({}, 'Register', { code, userId, password: PASSWORD })).token);
  }
  const leader = await team.cluster.leader();
  const [node = leader] = team.cluster.followersOf(leader);
  const call = (caller, method, request = {}) => team.connect(leader, caller, method, request);
  return {
    relay,
    team,
    node,
    sessions,
    call,
    request: async (login) => {
      await team.connect(node, {}, 'RequestPasswordReset', { login });
      await relay.untilRuled(at(login));
    },
    links: async (userId) => (await call(sessions[userId], 'ListTokens')).tokens.filter(({ usesLeft }) => usesLeft > 0),
    drained: () =>
      until(
        'an empty queue',
        async () =>
          /^raftogram_mail_queued 0/m.test((await exchange(leader, '/metrics', { headers: team.root })).bytes),
        { every: 250 },
      ),
  };
}

describe('unsent resets and notices', { ...needsRelay(), concurrency: true }, () => {
  for (const [size, signal] of [
    [1, 'SIGTERM'],
    [3, 'SIGKILL'],
  ]) {
    test(`they arrive after a ${signal} to one node of ${size}, unless they have ended`, async (t) => {
      const { relay, team, node, sessions, call, request, links, drained } = await open(t, { size }, [
        'ann',
        'bob',
        'revoked',
        'erased',
      ]);
      const codes = [];
      for (const id of ['erased', 'bob']) {
        await call(sessions[id], 'SetEmail', { email: at(`${id}2`), password: PASSWORD });
        codes.push(codeIn(await relay.next(at(`${id}2`)), 'confirm'));
      }
      await relay.rule(DEFER);
      for (const code of codes) await team.connect(node, {}, 'ConfirmEmail', { code });
      await relay.untilRuled(at('bob'));
      for (const id of ['revoked', 'ann']) await request(id);
      await call(sessions.revoked, 'RevokeToken', { tokenId: (await links('revoked'))[0].tokenId });
      await call(team.root, 'SetDisabled', { userId: 'erased', isDisabled: true });
      await call(team.root, 'EraseUser', { userId: 'erased' });
      await node.process.stop(signal);
      await relay.rule();
      if (size === 1) team.cluster.startNode(0);

      const notice = await relay.next(at('bob'));
      assert.equal(notice.subject, 'Your address for chat.example.com has changed');
      assert.match(notice.text, /is now bob2@example\.com[^]*tell an admin/);
      const code = codeIn(await relay.next(at('ann')), 'invite');
      assert.equal(new Set((await links('ann')).map(({ expiresUnixMs }) => expiresUnixMs)).size, 1);
      await drained();
      assert.deepEqual(
        ['ann', 'bob', 'revoked', 'erased'].map((id) => relay.to(at(id)).length),
        [2, 2, 1, 1],
      );
      assert.equal((await call({}, 'Register', { code, password: PASSWORD })).user.userId, 'ann');
    });
  }

  test('they outlast a kill right after the response, and a short deadline does not avoid a notice', async (t) => {
    const { relay, team, node, sessions, call } = await open(t, { size: 1 }, ['ann', 'bob', 'cy']);
    const codeFor = async (id) => {
      await call(sessions[id], 'SetEmail', { email: at(`${id}2`), password: PASSWORD });
      return codeIn(await relay.next(at(`${id}2`)), 'confirm');
    };
    const [hurried, code] = [await codeFor('cy'), await codeFor('bob')];
    for (let ms = 1; (await call(sessions.cy, 'WhoAmI')).user.email !== at('cy2'); ms++) {
      await outcomeOf(call({ 'connect-timeout-ms': ms }, 'ConfirmEmail', { code: hurried }));
    }
    await relay.next(at('cy'));

    await relay.rule(DEFER);
    for (const [method, request] of [
      ['RequestPasswordReset', { login: 'ann' }],
      ['ConfirmEmail', { code }],
    ]) {
      await call({}, method, request);
      await node.process.stop('SIGKILL');
      await team.cluster.ready(team.cluster.startNode(0));
    }
    await relay.rule();
    assert.match((await relay.next(at('ann'))).subject, /^Reset/);
    assert.match((await relay.next(at('bob'))).subject, /has changed$/);
  });

  test('a notice outlasts a kill also in a language of many bytes, with long names and addresses', async (t) => {
    const userId = 'a'.repeat(32);
    const { relay, team, node, sessions, call } = await open(t, { size: 1 }, [userId]);
    const addresses = ['old', 'new'].map(
      (name) => `${name.padEnd(64, 'x')}@${`${'d'.repeat(55)}.`.repeat(3)}example.com`,
    );
    const codeFor = async (email) => {
      await call(sessions[userId], 'SetEmail', { email, password: PASSWORD });
      return codeIn(await relay.next(email), 'confirm');
    };
    await team.call(team.root, 'SetOrganization', { name: '会'.repeat(42) });
    await call({}, 'ConfirmEmail', { code: await codeFor(addresses[0]) });
    const code = await codeFor(addresses[1]);
    await call(sessions[userId], 'SetNotifications', { settings: { language: 'ja' } });
    await relay.rule(DEFER);
    await call({}, 'ConfirmEmail', { code });
    await node.process.stop('SIGKILL');
    await relay.rule();
    team.cluster.startNode(0);
    assert.ok((await relay.next(addresses[0])).text.includes(addresses[1]));
  });

  test('a follower keeps its deferred mail, and two addresses that stall do not hold it', async (t) => {
    const { relay, team, node, sessions, call, request, links } = await open(t, { size: 3 }, ['ann', 'slow1', 'slow2']);
    await relay.rule({ at: 'RCPT', to: 'slow' }, { ...DEFER, times: 2 });
    for (const id of ['slow1', 'slow2', 'ann']) await request(id);
    await call(sessions.slow1, 'RevokeToken', { tokenId: (await links('slow1'))[0].tokenId });
    await relay.next(at('ann'));
    assert.equal((await links('ann')).length, 1);
    await relay.rule();
    await until('an empty queue', async () =>
      /^raftogram_mail_queued 0/m.test((await exchange(node, '/metrics', { headers: team.root })).bytes),
    );
    await relay.next(at('slow2'));
    assert.deepEqual(
      ['ann', 'slow1', 'slow2'].map((id) => relay.to(at(id)).length),
      [2, 1, 2],
    );
  });

  test('a reset whose time ran out while its node was down is reported once, even if its link is gone', async (t) => {
    const {
      relay,
      team: { cluster, root },
      node,
      call,
      request,
    } = await open(t, { size: 1 }, ['ann', 'bob']);
    const restart = async (days, extra) => {
      await cluster.stopNode(0);
      setClock(node, days * DAY_MS);
      cluster.extra = extra;
      cluster.writeConfigs();
      await cluster.ready(cluster.startNode(0));
    };
    const givenUp = (last) =>
      until(
        `the report about ${last}`,
        async () => {
          const ids = (await call(root, 'GetMailStatus')).failures
            .filter(({ error }) => error.startsWith('given up: its time'))
            .map(({ userId }) => userId);
          return ids.includes(last) && ids;
        },
        { every: 250 },
      );
    const withMail = cluster.extra;
    await relay.rule(DEFER);
    await request('ann');
    await restart(1, (...args) => withMail(...args).replace(relay.url, ''));
    await call({}, 'Login', { userId: 'ann', password: PASSWORD }); // removes her expired link
    await restart(1, withMail);
    await givenUp('ann');

    await request('bob');
    await restart(2, withMail);
    assert.deepEqual(await givenUp('bob'), ['bob', 'ann']);
    await cluster.stopNode(0);
    assert.deepEqual(
      node.process.events('mail_given_up').map(({ user }) => user),
      ['bob'],
    );
  });

  test('a mail that is refused for good is listed as given up', async (t) => {
    const { relay, team, call, request } = await open(t, { size: 1 }, ['bob']);
    await relay.rule({ at: 'RCPT', to: at('bob'), reply: '550 5.1.1 unknown' });
    await request('bob');
    await until('the failure', async () =>
      (await call(team.root, 'GetMailStatus')).failures?.some(
        ({ userId, error }) => userId === 'bob' && error.startsWith('given up: '),
      ),
    );
  });
});
