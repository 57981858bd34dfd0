// The warnings of `raftogramctl status`. That of a full disk is in space.test.mjs.
// Long: it starts a cluster for each case.
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { DAY_MS, YEAR_MS, setClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Conversations } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { needs, runs } from '../lib/needs.mjs';

async function warningsOf(cluster, flags = []) {
  const { stdout } = await ctl(['-addr', cluster.nodes.map(({ grpc }) => grpc).join(), ...flags, 'status']);
  return (stdout.match(/^node\d: [A-Z]{2}.*/gm) ?? []).join('\n');
}

test('a running node warns of its certificate from two weeks before its end', needs(runs('openssl', 'version'), 'no openssl'), async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const ca = new Authority(dir, 'ca', { days: 100 });
  const issue = (days) => ca.issue('node1', 'DNS:node1', { days });
  const { cert, key } = issue(20);
  const cluster = await Cluster.create({ size: 1, dir, extra: `peer_tls: {mode: required, cert_file: ${cert}, key_file: ${key}, ca_file: ${ca.cert}}` });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  setClock(node, 0);
  cluster.startAll();
  await cluster.leader();
  assert.equal(await warningsOf(cluster), '');
  for (const [days, text] of [[7, /CERTIFICATE EXPIRES \d{4}-.*peer_tls\.cert_file/], [21, /CERTIFICATE EXPIRED/]]) {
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
});

test('the others name the clock of a node that takes every token for expired', async (t) => {
  const team = await Conversations.create();
  const { cluster } = team;
  t.after(() => team.destroy());
  for (const node of cluster.nodes) setClock(node, 0);
  await team.start();
  const flags = ['-token-file', join(cluster.dir, 'token')];
  writeFileSync(flags[1], team.issuer.token('operator', ['almighty']), { mode: 0o600 });
  const [wrong] = cluster.followersOf(await cluster.leader());
  setClock(wrong, YEAR_MS);
  await until('both to name it', async () => (await warningsOf(cluster, flags)).split(`CLOCK DIFFERS from that of ${wrong.id}:`).length === 3);
  assert.match(await warningsOf(cluster, flags), new RegExp(`^${wrong.id}: REFUSES .*expired`, 'm'));
  setClock(wrong, 0);
  await until('the warnings to end', async () => await warningsOf(cluster, flags) === '');
});
