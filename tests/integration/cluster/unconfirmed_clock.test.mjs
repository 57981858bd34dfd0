// A node that has started with a wrong clock, before a majority has agreed on the time.
// Long: it restarts a cluster for each case.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS, HOUR_MS, YEAR_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { withLeader } from '../lib/leading.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { metric } from '../lib/prometheus.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack } from '../lib/slack.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';
import { inSeconds } from '../lib/tokens.mjs';
import { enableTotp } from '../lib/totp.mjs';
import { WsClient } from '../lib/websocket.mjs';

const RETRY = 'UNAVAILABLE NO_QUORUM';
let cluster, wrong, second, third;

const { team } = sharedTeam({ irc: true, extra: 'slack: {enabled: true}' }, async () => {
  ({ cluster } = team);
  [wrong, second, third] = cluster.nodes;
});

const ask = (headers) => outcomeOf(team.connect(wrong, headers, 'Status'));
const dated = (iat, exp) =>
  bearer(team.issuer.token('operator', ['admin'], { iat: inSeconds(iat), exp: inSeconds(exp) }));

const readiness = async (node) => (await fetch(`http://${node.http}/readyz`)).text();
const allReady = () => Promise.all(cluster.nodes.map((node) => cluster.ready(node)));

async function startAlone(errorMs) {
  await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
  setClock(wrong, errorMs);
  cluster.startNode(wrong.index);
  await until('its port', () => ask(team.operator));
}

test('far behind, it accepts no token that its log shows to be expired, and rejects no new one', async () => {
  await startAlone(-YEAR_MS);
  await wrong.process.event('clock_behind_log');
  const expired = dated(-YEAR_MS / 1000 - 600, -YEAR_MS / 1000 + 600);
  assert.equal(await ask(expired), RETRY);
  assert.equal(await ask(dated(3000, 4000)), RETRY);
  setClock(wrong, 3500_000);
  assert.equal(await ask(dated(3000, 4000)), 'OK', 'a clock that passes the log counts again');
  setClock(wrong, -YEAR_MS);
  for (const { index } of [second, third]) cluster.startNode(index);
  await until('the final refusal', async () => (await ask(expired)) === 'UNAUTHENTICATED TOKEN_EXPIRED');
  assert.equal(await ask(team.operator), 'OK');
  await allReady();
});

test('far ahead, it ends no token, invite or WebSocket while the third node is down', async () => {
  const code = await team.invite({ roles: ['member'] });
  await team.call(team.root, 'CreateBot', { userId: 'bot', roles: ['member'] });
  const bot = await team.call(team.root, 'CreateToken', { userId: 'bot', name: 'test', ttlMs: YEAR_MS + DAY_MS / 2 });
  await startAlone(YEAR_MS);
  await assert.rejects(team.connect(wrong, team.operator, 'Status'), {
    outcome: RETRY,
    message: /no majority has confirmed/,
    metadata: {},
  });
  cluster.startNode(second.index);
  await wrong.process.event('clock_offset');
  await until(
    'all checks but the clock',
    async () => (await readiness(wrong)).match(/^\[-\]\w+/gm).join() === '[-]clock',
  );
  await cluster.ready(second);
  assert.equal(await ask(team.operator), RETRY);
  const register = () =>
    withLeader(() => team.connect(wrong, {}, 'Register', { code, userId: 'ann', password: PASSWORD }));
  await assert.rejects(register(), { outcome: RETRY, metadata: { clocks_differ: 'true' } });

  const token = team.root.authorization.replace('Bearer ', '');
  const path = `${wrong.configPath}.token`;
  writeFileSync(path, token, { mode: 0o600 });
  const { stderr } = await ctl(['status', '-addr', wrong.grpc, '-token-file', path], { code: 3 });
  assert.match(stderr, /clocks differ between node1 and node2.*\n.*the cluster is unavailable\n$/);
  const irc = new IrcClient(wrong.irc);
  await irc.requestCaps(['sasl']);
  assert.equal((await irc.authenticate('root', token)).command, '904');
  irc.send('NICK root', 'USER u 0 * :u', 'CAP END');
  assert.match((await irc.next(['464', 'ERROR'])).raw, /^ERROR .*try again later/);

  const lasting = dated(YEAR_MS / 1000, YEAR_MS / 1000 + 600);
  const ws = await WsClient.open(wrong.http);
  await callOn(ws, 'Authenticate', { token: lasting.authorization.replace('Bearer ', '') });
  const socket = await SlackSocket.open(wrong, bot.token);
  const early = await callSlack(wrong, bot.token, 'apps.connections.open');
  setClock(wrong, YEAR_MS + DAY_MS);
  ws.socket.send(JSON.stringify({ jsonrpc: '2.0', id: 'late', method: 'WhoAmI', params: {} }));
  assert.equal((await ws.closed).code, 1013);
  assert.deepEqual([await socket.closed, socket.disconnect.reason], [1001, 'refresh_requested']);

  cluster.startNode(third.index);
  await until('the token to be accepted', async () => (await ask(team.operator)) === 'OK');
  assert.equal(await outcomeOf(register()), 'OK');
  await allReady();
  await assert.rejects(SlackSocket.at(early.url), /401/, 'a URL that was dated a year ahead');
});

test('resumed at the time of its last stop, it accepts nothing that has expired by the other clock', async () => {
  const code = await team.invite({ roles: ['member'], ttlMs: HOUR_MS });
  const lastingBot = await team.call(team.root, 'CreateToken', { userId: 'bot', name: 'lasting' });
  const ticket = await callSlack(wrong, lastingBot.token, 'apps.connections.open');
  assert.ok(ticket.ok);
  const brief = await team.call(team.root, 'CreateToken', { userId: 'bot', name: 'brief', ttlMs: HOUR_MS });
  const cyd = await team.join('cyd');
  const { recoveryCodes } = await enableTotp((method, request) => team.call(cyd, method, request));
  await startAlone(0);
  const write = () => outcomeOf(team.grpc(wrong, team.operator, 'CreateChannel', { channelId: 'late' }));
  const register = () => outcomeOf(team.connect(wrong, {}, 'Register', { code, userId: 'bob', password: PASSWORD }));
  // A read waits for only 2 s, which a busy machine may miss.
  const waiting = await until('the calls to wait', async () => {
    const calls = [write(), outcomeOf(team.grpc(wrong, team.operator, 'ListChannels')), register()];
    const arePending = async () => (await metric(wrong, 'raftogram_requests_pending', team.operator)) >= calls.length;
    if (await until('all three', arePending, { timeout: 2000 }).catch(() => false)) return calls;
    await Promise.all(calls);
    return null;
  });
  for (const node of [second, third]) setClock(node, DAY_MS);
  cluster.startNode(second.index);
  assert.deepEqual(await Promise.all(waiting), [RETRY, RETRY, RETRY]);
  await until('its readiness', async () => (await readiness(wrong)) === 'ok\n');
  assert.deepEqual([await ask(team.operator), await write(), await register()], [RETRY, RETRY, RETRY]);
  assert.equal(await ask(dated(-7200, -3600)), 'UNAUTHENTICATED TOKEN_EXPIRED');
  const fresh = [DAY_MS / 2, DAY_MS].map((ms) => dated(ms / 1000, ms / 1000 + 600));
  assert.deepEqual(await Promise.all(fresh.map(ask)), [RETRY, 'OK']);
  assert.equal(await outcomeOf(team.grpc(wrong, fresh[1], 'UpdateChannel', { channelId: 'a', name: 'new' })), 'OK');
  await assert.rejects(SlackSocket.at(ticket.url), /503/);
  const ws = await WsClient.open(wrong.http);
  assert.equal(await outcomeOf(callOn(ws, 'Authenticate', { token: brief.token })), RETRY);
  ws.socket.terminate();
  const login = (secondFactor) =>
    outcomeOf(team.connect(wrong, {}, 'Login', { userId: 'cyd', password: PASSWORD, secondFactor }));
  assert.deepEqual([await login('123456'), await login(recoveryCodes[0])], [RETRY, 'OK']);
  for (const [method, more] of [
    ['RemoveTotp', { password: PASSWORD }],
    ['ConfirmTotp', {}],
  ]) {
    assert.equal(await outcomeOf(team.connect(wrong, cyd, method, { code: '123456', ...more })), RETRY, method);
  }
  await (await SlackSocket.open(wrong, lastingBot.token)).close();
  const { channels } = await team.grpc(wrong, team.root, 'ListChannels');
  assert.deepEqual(
    channels.map(({ channelId }) => channelId),
    ['a'],
  );

  cluster.startNode(third.index);
  await until('the final refusal', async () => (await ask(team.operator)) === 'UNAUTHENTICATED TOKEN_EXPIRED');
});
