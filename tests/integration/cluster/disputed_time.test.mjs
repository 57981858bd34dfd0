// New credentials while nodes have restarted with different clocks, and log time follows the earlier one.
// Long: needs a mail relay, and restarts a cluster for each case.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Team, basic, bearer, outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS, HOUR_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { withLeader } from '../lib/leading.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { MockProvider } from '../lib/mock_provider.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { Browser, PUBLIC_URL } from '../lib/sign_on.mjs';
import { callSlack } from '../lib/slack.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';
import { inSeconds } from '../lib/tokens.mjs';
import { enableTotp, totp } from '../lib/totp.mjs';

const RETRY = 'UNAVAILABLE NO_QUORUM';
const GAP_MS = 20 * DAY_MS; // a session lasts 30
const SCRIPT = basic('root', PASSWORD); // a session's login would not stay recent

const connect = (team, ...call) => withLeader(() => team.connect(...call));

// Kills the voters, and starts one for each clock.
async function restart(team, errorsMs, voters = team.cluster.nodes) {
  await Promise.all(voters.map(({ index }) => team.cluster.kill(index)));
  const nodes = errorsMs.map((errorMs, index) => {
    setClock(voters[index], errorMs);
    return team.cluster.startNode(index);
  });
  for (const node of nodes) await until('a quorum', () => team.connect(node, team.root, 'ListChannels'));
  if (errorsMs[0] !== errorsMs[1]) await Promise.all(nodes.map((node) => node.process.event('clock_offset')));
}

describe('two clocks', needsRelay(), () => {
  let relay, provider, team, cluster, slow, fast, third;

  before(async () => {
    [relay, provider] = await Promise.all([Relay.start(), MockProvider.start()]);
    team = await Team.create({
      accounts: ', session_max: 2160h',
      auth: `  oidc: {issuer: "${provider.url}", client_id: chat}`,
      extra: `http: {public_url: "${PUBLIC_URL}"}\nslack: {enabled: true}\n${relay.section()}`,
    });
    ({ cluster } = await team.start());
    [slow, fast, third] = cluster.nodes;
    await team.call(team.root, 'CreateBot', { userId: 'bot', roles: ['member'] });
  });
  after(() => Promise.all([team?.destroy(), relay?.stop(), provider?.down()]));

  const signOn = (node, errorMs = GAP_MS) =>
    withLeader(() =>
      new Browser(node, provider).logIn({
        sub: 'ann',
        roles: ['member'],
        iat: inSeconds(errorMs / 1000),
        exp: inSeconds(errorMs / 1000 + 600),
      }),
    );

  test('single sign-on works on both nodes if they are an hour apart', async () => {
    await restart(team, [0, HOUR_MS]);
    for (const node of [slow, fast]) assert.equal((await signOn(node, HOUR_MS)).status, 200);
    assert.match((await signOn(fast, 0)).error, /clock is not confirmed/);
  });

  test('no identity is connected with a ticket that has expired by the later one', async () => {
    await restart(team, [0, 0, 0]);
    const { ticket } = await team.call(await team.join('nora'), 'ConnectIdentity', { password: PASSWORD });
    await restart(team, [0, HOUR_MS]);
    const { status, error } = await withLeader(async () => {
      const tab = new Browser(slow, provider);
      const claims = { sub: 'nora', roles: ['member'] };
      const { identity } = await tab.identify(ticket, claims);
      return tab.finish(await tab.confirm(ticket, identity), claims);
    });
    assert.match(`${status} ${error}`, /^503 .*clocks differ/);
  });

  test('no one-time code is checked once log time has gone over to the earlier one', async () => {
    await restart(team, [0, 0, 0]);
    await team.call(team.root, 'CreateChannel', { channelId: 'dates-the-log' });
    await restart(team, [-HOUR_MS, 0]);
    const confirm = () => connect(team, fast, team.root, 'ConfirmTotp', { code: '123456' });
    await until('a final refusal', async () => (await outcomeOf(confirm())) !== RETRY);
    setClock(fast, HOUR_MS); // first, so that the clocks never agree
    setClock(slow, 0);
    await until('its doubt', () => confirm().catch(({ metadata }) => metadata.clocks_differ));
  });

  test('a Slack URL that was dated ahead does not work when that date comes', async () => {
    const { token } = await team.call(SCRIPT, 'CreateToken', { userId: 'bot', name: 'test' });
    const issue = async () =>
      (await callSlack(fast, token, 'apps.connections.open')).url.replace(new URL(PUBLIC_URL).host, fast.http);
    await restart(team, [0, DAY_MS]);
    const issuedMs = Date.now();
    const url = await issue();
    await (await SlackSocket.at(url)).close();
    const errorMs = DAY_MS - (Date.now() - issuedMs) - 120_000; // the restart must not outlast the URL
    await restart(team, [errorMs, errorMs, errorMs]);
    await (await SlackSocket.at(await issue())).close();
    await assert.rejects(SlackSocket.at(url), /401/);
  });

  test('nothing is issued that would lose most of its lifetime', async () => {
    await restart(team, [DAY_MS, DAY_MS, DAY_MS]);
    const setEmail = { email: 'root@example.com', password: PASSWORD };
    await connect(team, slow, team.root, 'SetEmail', setEmail);
    const confirmation = { code: codeIn(await relay.next(setEmail.email), 'confirm') };
    const { code } = await connect(team, slow, team.root, 'CreateInvite', { roles: ['member'], ttlMs: 3 * GAP_MS });
    const calls = [
      [{}, 'Login', { userId: 'root', password: PASSWORD }],
      [{}, 'Register', { code, userId: 'bob', password: PASSWORD }],
      [{}, 'RequestPasswordReset', { login: 'root' }],
      [{}, 'RequestPasswordReset', { login: 'nobody' }],
      [team.root, 'CreateInvite', { roles: ['member'] }],
      [SCRIPT, 'CreateToken', { userId: 'bot', name: 'brief', ttlMs: GAP_MS }],
      [team.root, 'SetEmail', setEmail],
      [team.root, 'BeginTotp', { password: PASSWORD }],
      [team.root, 'RenewSession', {}],
    ];

    await restart(team, [DAY_MS, GAP_MS]);
    const refusal = { outcome: RETRY, message: /clocks differ/, metadata: { clocks_differ: 'true' } };
    for (const node of [slow, fast]) {
      for (const call of calls) await assert.rejects(connect(team, node, ...call), refusal, call[1]);
      assert.equal(await outcomeOf(connect(team, node, {}, 'ConfirmEmail', confirmation)), RETRY);
      const { status, error } = await signOn(node);
      assert.match(`${status} ${error}`, /^503 .*clocks differ/);
      for (const ttlMs of [0, 3 * GAP_MS]) {
        const { token } = await connect(team, node, SCRIPT, 'CreateToken', {
          userId: 'bot',
          name: 'lasting',
          ttlMs,
        });
        assert.equal(await outcomeOf(connect(team, node, bearer(token), 'WhoAmI')), 'OK');
      }
    }

    setClock(third, GAP_MS);
    cluster.startNode(third.index);
    for (const node of [slow, fast]) await until('a single sign-on', async () => (await signOn(node)).status === 200);
    assert.match(await outcomeOf(connect(team, slow, {}, 'ConfirmEmail', confirmation)), /^PERMISSION_DENIED/);
    for (const call of calls) assert.equal(await outcomeOf(connect(team, slow, ...call)), 'OK', call[1]);
  });
});

test('a one-time code does not excuse a session that would lose most of its lifetime', async (t) => {
  const team = await Team.create({ accounts: ', session_lifetime: 40s' });
  t.after(() => team.destroy());
  const { cluster } = await team.start();
  const { secret } = await enableTotp((method, request) => team.call(team.root, method, request));
  await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
  setClock(cluster.nodes[1], 27_000);
  const [slow] = [0, 1].map((index) => cluster.startNode(index));
  await slow.process.event('clock_offset');
  await until('a quorum', () => team.connect(slow, team.operator, 'ListChannels'));
  await assert.rejects(
    connect(team, slow, {}, 'Login', { userId: 'root', password: PASSWORD, secondFactor: totp(secret, 1) }),
    /clocks differ/,
  );
});

test('two clocks against two decide nothing', async (t) => {
  const team = await Team.create({ size: 5 });
  t.after(() => team.destroy());
  const [slow] = (await team.start()).cluster.nodes;
  await restart(team, [0, GAP_MS, 0, GAP_MS]);
  for (const member of ['node2', 'node4']) await slow.process.event('clock_offset', { member });
  await until(
    'its doubt about a token of an hour',
    async () => (await outcomeOf(connect(team, slow, team.operator, 'Status'))) === RETRY,
  );
  await assert.rejects(connect(team, slow, {}, 'Login', { userId: 'root', password: PASSWORD }), /clocks differ/);
});

test('a read replica that remembers the agreed time decides between two clocks', async (t) => {
  const team = await Team.create();
  t.after(() => team.destroy());
  const voters = [...team.cluster.nodes];
  for (const node of voters) setClock(node, 0);
  const replica = await (await team.start()).cluster.addReadReplica();
  for (const node of voters) setClock(node, GAP_MS);
  await until(
    'the later time',
    async () => (await outcomeOf(connect(team, replica, team.operator, 'Status'))) === 'UNAUTHENTICATED TOKEN_EXPIRED',
  );
  for (const { id } of voters) await replica.process.event('clock_offset', { member: id });
  await restart(team, [0, GAP_MS], voters);
  const { token } = await until('a write', () =>
    team.connect(replica, SCRIPT, 'CreateToken', { name: 'brief', ttlMs: HOUR_MS }),
  );
  assert.equal(await outcomeOf(connect(team, replica, bearer(token), 'WhoAmI')), 'OK');
});

test('with a single voter, Slack URLs go by its clock, also after it was paused', async (t) => {
  const team = await Team.create({ size: 1, extra: 'slack: {enabled: true}' });
  t.after(() => team.destroy());
  const [voter] = team.cluster.nodes;
  setClock(voter, 0);
  const replica = await (await team.start()).cluster.addReadReplica();
  await team.call(team.root, 'CreateBot', { userId: 'bot', roles: ['member'] });
  const { token } = await team.call(SCRIPT, 'CreateToken', { userId: 'bot', name: 'test' });
  const issue = async (node) =>
    (await callSlack(node, token, 'apps.connections.open')).url.replace(voter.http, replica.http);
  async function restartReplica() {
    await team.cluster.kill(replica.index);
    setClock(replica, DAY_MS);
    await team.cluster.ready(team.cluster.startNode(replica.index));
  }
  await restartReplica();
  await replica.process.event('clock_offset');
  const early = await issue(replica);
  setClock(voter, DAY_MS);
  await voter.process.event('clock_jumped');
  await restartReplica();
  await (await SlackSocket.at(await issue(voter))).close();
  await assert.rejects(SlackSocket.at(early), /401/);
});
