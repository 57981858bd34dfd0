// A client that never gets the response of RenewSession.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';

test('the overlap starts at the first use, and a repeat ends the lost token', async (t) => {
  const team = await Team.create({ size: 1 });
  t.after(() => team.destroy());
  const { cluster } = team;
  const config = cluster.config.bind(cluster);
  cluster.config = (node) => config(node).replace('accounts: {', 'accounts: {session_max: 365d, ');
  cluster.writeConfigs();
  await team.start();
  const call = (caller, method) => team.connect(cluster.nodes[0], caller, method);
  const expiry = async () =>
    Number(
      (
        await team.ws(cluster.nodes[0], {}, 'Authenticate', {
          token: team.root.authorization.slice('Bearer '.length),
        })
      ).expiresUnixMs,
    );
  const expiresMs = await expiry();
  const lost = await call(team.root, 'RenewSession');
  await cluster.stopNode(0);
  cluster.startNode(0);
  await cluster.leader();
  await cluster.ready(cluster.nodes[0]);
  const isInOverlap = async () => (await expiry()) <= Date.now() + 60000;
  assert.equal(await expiry(), expiresMs);
  const next = bearer((await call(team.root, 'RenewSession')).token);
  assert.equal(await outcomeOf(call(bearer(lost.token), 'ListTokens')), 'UNAUTHENTICATED TOKEN_INVALID');

  const commits = async () => Number((await call(team.root, 'Status')).commitIndex);
  const before = await commits();
  await Promise.all(Array.from({ length: 40 }, () => call(next, 'WhoAmI')));
  await until('the overlap', isInOverlap);
  assert.ok((await commits()) - before < 5, 'the connections share one command');
  assert.equal((await call(next, 'ListTokens')).tokens.length, 1);
  await call(next, 'RenewSession');
  assert.equal(await outcomeOf(call(team.root, 'RenewSession')), 'UNAUTHENTICATED TOKEN_EXPIRED');
});
