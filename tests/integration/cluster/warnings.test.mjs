// The warnings of `raftogramctl status`. That of a full disk is in space.test.mjs.
// Long: it starts a cluster for each case.
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { Authority } from '../lib/certificates.mjs';
import { DAY_MS, HOUR_MS, YEAR_MS, setClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Conversations } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { Issuer, inSeconds } from '../lib/tokens.mjs';

async function warningsOf(cluster, flags = []) {
  const { stdout } = await ctl(['-addr', cluster.nodes.map(({ grpc }) => grpc).join(), ...flags, 'status']);
  return (stdout.match(/^node\d: [A-Z]{2}.*/gm) ?? []).join('\n');
}

test(
  'a running node warns of its certificate from two weeks before its end',
  needs(runs('openssl', 'version'), 'no openssl'),
  async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    const ca = new Authority(dir, 'ca', { days: 100 });
    const issue = (days) => ca.issue('node1', 'DNS:node1', { days });
    const { cert, key } = issue(20);
    const cluster = await Cluster.create({
      size: 1,
      dir,
      extra: `peer_tls: {mode: required, cert_file: ${cert}, key_file: ${key}, ca_file: ${ca.cert}}`,
    });
    t.after(() => cluster.destroy());
    const [node] = cluster.nodes;
    setClock(node, 0);
    cluster.startAll();
    await cluster.leader();
    assert.equal(await warningsOf(cluster), '');
    for (const [days, text] of [
      [7, /CERTIFICATE EXPIRES \d{4}-.*peer_tls\.cert_file/],
      [21, /CERTIFICATE EXPIRED/],
    ]) {
      node.process.stderr = '';
      setClock(node, days * DAY_MS);
      await until('the warning', async () => text.test(await warningsOf(cluster)));
      node.process.signal('SIGHUP'); // instead of waiting for its next check
      assert.match((await node.process.event('certificate_expiry')).reason, text);
    }
    issue(90);
    node.process.signal('SIGHUP');
    await until('only the clock to be wrong', async () => /^node1: CLOCK JUMPED.*$/.test(await warningsOf(cluster)));
    appendFileSync(node.configPath, '\nunknown_key: 1\n');
    node.process.signal('SIGHUP');
    await until('the rejection', async () => /CONFIGURATION REJECTED/.test(await warningsOf(cluster)));
  },
);

test('a wrong clock is named, and neither ends nor revives a token; a node that lacks its key refuses it', async (t) => {
  const team = await Conversations.create();
  const { cluster, issuer } = team;
  t.after(() => team.destroy());
  for (const node of cluster.nodes) setClock(node, 0);
  await team.start();
  const flags = ['-token-file', join(cluster.dir, 'token')];
  writeFileSync(flags[1], issuer.token('operator', ['almighty']), { mode: 0o600 });
  const expired = bearer(issuer.token('operator', ['almighty'], { iat: inSeconds(-4000), exp: inSeconds(-3000) }));
  const leader = await cluster.leader();
  const [follower] = cluster.followersOf(leader);
  for (const [wrong, errorMs] of [
    [leader, YEAR_MS],
    [follower, YEAR_MS],
    [follower, -HOUR_MS],
  ]) {
    setClock(wrong, errorMs);
    await team.grpc(wrong, team.operator, 'Status');
    await until(
      'both to name it',
      async () => (await warningsOf(cluster, flags)).split(`CLOCK DIFFERS from that of ${wrong.id}:`).length === 3,
    );
    await team.grpc(wrong, team.operator, 'CreateChannel', { channelId: `${wrong.id}${errorMs}` });
    await assert.rejects(team.grpc(wrong, expired, 'Status'), /expired/i);
    setClock(wrong, 0);
    await until('the warnings to end', async () => (await warningsOf(cluster, flags)) === '');
  }
  const other = new Issuer(mkdtempSync(join(cluster.dir, 'other-')));
  const [odd] = cluster.followersOf(await cluster.leader());
  writeFileSync(odd.configPath, readFileSync(odd.configPath, 'utf8').replace(issuer.dir, other.dir));
  odd.process.signal('SIGHUP');
  await until('the refusal', async () => (await warningsOf(cluster, flags)).includes(`${odd.id}: REFUSES`));
});
