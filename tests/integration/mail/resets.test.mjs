// What a stranger can do with RequestPasswordReset.
// Long: hashes some dozen passwords.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { HTTP_SECTION } from './mailing.mjs';

const SHARE = 128;
const INVITES_MAX = 1000;
const HOLD_MS = 100;
const CLIENT_CALLS = 256; // limits.per_client.calls
const SAMPLES = 32;
const at = (name) => `${name}@example.com`;
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));

describe('requests for resets', needsRelay(), () => {
  let relay;
  let team;
  let node;

  before(async () => {
    relay = await Relay.start();
    team = await Team.create({ size: 1, extra: `${HTTP_SECTION}${relay.section()}` });
    await team.start();
    [node] = team.cluster.nodes;
  });
  after(() => Promise.all([team?.destroy(), relay?.stop()]));

  const request = (login) => team.call({}, 'RequestPasswordReset', { login });
  const applied = async () => Number((await team.call(team.root, 'Status')).appliedIndex);
  const metric = async (name) =>
    Number(
      new RegExp(`^raftogram_mail_${name} (\\d+)`, 'm').exec(
        (await exchange(node, '/metrics', { headers: team.root })).bytes,
      )[1],
    );

  async function enter(userId, role = 'member') {
    await team.call(team.root, 'CreateInvite', { roles: [role], email: at(userId), isMailed: true });
    const code = codeIn(await relay.next(at(userId)), 'invite');
    return bearer((await team.call({}, 'Register', { code, userId, password: PASSWORD })).token);
  }

  test("whoever has filled their share of the queue cannot use up an account's resets", async () => {
    const others = times(SHARE / 2, (i) => `other${i}`);
    for (const userId of ['ann', ...others]) await enter(userId);
    await relay.rule({ at: 'RCPT' });
    await Promise.all(others.map(request));
    await Promise.all(others.slice(1).map(request));
    await request(others[0]); // alone, since a link counts twice while it is handed to the queue
    await until('a full share', async () => (await metric('queued')) === SHARE);
    for (let count = 0; count < 3; count++) await request('ann');
    await until('the drops', async () => (await metric('dropped_total')) === 3);
    assert.deepEqual(
      (await team.call(team.root, 'ListTokens', { userId: 'ann' })).tokens.filter(({ usesLeft }) => usesLeft > 0),
      [],
    );
    await relay.rule();
    await until('an empty queue', async () => (await metric('queued')) === 0);
    await request('ann');
    await relay.next(at('ann'));
  });

  // Each sample is an account's request that is mailed. The order alternates, so that no kind always follows the other.
  test('a request that is mailed takes about as long as one for nobody, and its link is stored by then', async (t) => {
    const elapsed = async (login) => {
      const before = performance.now();
      await request(login);
      return performance.now() - before;
    };
    const links = async (userId) =>
      (await team.call(team.root, 'ListTokens', { userId })).tokens.filter(({ usesLeft }) => usesLeft > 0).length;
    const [known, unknown] = [[], []];
    for (let i = 0; i < SAMPLES; i++) {
      const mailCount = relay.mails.length;
      if (i % 2 === 0) unknown.push(await elapsed(`nobody${i}`));
      known.push(await elapsed(`other${i}`));
      assert.equal(await links(`other${i}`), 3);
      await until('the mail', () => relay.mails.length > mailCount);
      if (i % 2 === 1) unknown.push(await elapsed(`nobody${i}`));
    }
    const median = (values) => values.sort((a, b) => a - b)[values.length / 2];
    t.diagnostic(
      `medians: ${median(known).toFixed(2)} ms if it is mailed, and ${median(unknown).toFixed(2)} ms if not`,
    );
    assert.ok(median(known) < 3 * median(unknown) + 5);
    assert.ok(Math.min(...known, ...unknown) >= HOLD_MS);
  });

  test("held requests are refused before they use up their address's calls", async () => {
    const attempt = () => outcomeOf(team.grpc(node, {}, 'RequestPasswordReset', { login: 'nobody' }));
    await until('a refusal', async () => {
      const [outcomes] = await Promise.all([Promise.all(times(CLIENT_CALLS - 16, attempt)), team.login('root')]);
      return outcomes.includes('RESOURCE_EXHAUSTED OVERLOADED');
    });
  });

  test("an address that stalls holds up nobody else's reset, and links that end meanwhile are not sent", async () => {
    const slow = await enter('slow');
    await enter('quick');
    await relay.rule({ at: 'RCPT', to: at('slow') });
    for (let count = 0; count < 3; count++) await request('slow');
    await until('three mails', async () => (await metric('queued')) === 3);
    await request('quick');
    await relay.next(at('quick'));
    await team.call(slow, 'ChangePassword', { oldPassword: PASSWORD, newPassword: `new ${PASSWORD}` });
    await relay.rule();
    await until('an empty queue', async () => (await metric('queued')) === 0);
    await request('quick');
    await relay.next(at('quick'));
    assert.deepEqual(
      relay.to(at('slow')).filter(({ subject }) => subject.startsWith('Reset')),
      [],
    );
  });

  test('at a limit on connections, an address that stalls holds one, and delays the others once', async () => {
    const session = await enter('staller');
    const send = () => team.grpc(node, team.root, 'TestMail', { email: at('probe') });
    await relay.rule(
      { at: 'DATA', reply: '432 4.3.2 Concurrent connections limit exceeded', times: 1 },
      { at: 'RCPT', to: at('tarpit') },
    );
    await send();
    const stalled = Promise.allSettled(
      times(2, () => team.grpc(node, session, 'SetEmail', { email: at('tarpit'), password: PASSWORD })),
    );
    await until('two mails', async () => (await metric('queued')) === 2);
    // With a pause of 5 s before each, the last would come too late for until().
    const sent = Promise.allSettled(times(12, send));
    await until('the other mails', () => relay.to(at('probe')).length === 13);
    assert.equal(relay.ruled.filter(({ to }) => to === at('tarpit')).length, 1);
    await relay.rule();
    await Promise.all([stalled, sent]);
  });

  test('an admin with no room for another link is no way to fill the log', async () => {
    const admin = await enter('boss', 'admin');
    for (let count = 0; count < INVITES_MAX; count += 50)
      await Promise.all(times(50, () => team.call(admin, 'CreateInvite', {})));
    const [before, dropped] = [await applied(), await metric('dropped_total')];
    for (let count = 0; count < 20; count++) await request('boss');
    await until('the drops', async () => (await metric('dropped_total')) > dropped);
    assert.ok((await applied()) - before < 5);
  });
});
