// Certificates with chains, and reloads of node certificates that other nodes would refuse.
// Long: it starts the daemon for each case.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { Authority } from '../lib/certificates.mjs';
import { BUILD, Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { grpc } from '../lib/messenger.mjs';
import { needs, runs } from '../lib/needs.mjs';

const hasOpenssl = needs(runs('openssl', 'version'), 'no openssl');
let dir;
before(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftogram-chains-'));
});
after(() => rmSync(dir, { recursive: true }));

const save = (name, ...parts) => {
  writeFileSync(join(dir, name), Buffer.concat(parts), { mode: 0o600 });
  return join(dir, name);
};
// Writes the files that `tlsSection(name)` names.
function install(name, pair, chain, cas) {
  save(`${name}.crt`, pair.certPem, ...chain);
  save(`${name}.secret`, pair.keyPem);
  save(`${name}.cas`, ...cas);
}
const tlsSection = (name, caKey) =>
  `cert_file: ${dir}/${name}.crt, key_file: ${dir}/${name}.secret, ${caKey}: ${dir}/${name}.cas`;
const peerTls = (node) => `peer_tls: {mode: required, ${tlsSection(node.id, 'ca_file')}}`;
const expiry = (authority) => Date.parse(new X509Certificate(authority.pem).validTo) / 1000;
const metric = (text, name) => Number(new RegExp(`^raftogram_${name} (\\S+)$`, 'm').exec(text)[1]);

// Returns the log line of the reload.
async function reload(node) {
  node.process.stderr = '';
  node.process.signal('SIGHUP');
  return node.process.event(['reloaded', 'reload_refused']);
}

describe('nodes that trust an intermediate CA alone', hasOpenssl, () => {
  let root;
  let issuing;
  let cluster;
  const metrics = async (node) => (await fetch(`http://${node.http}/metrics`)).text();
  const renew = (node, authority, cas) =>
    install(
      node.id,
      authority.issue(node.id, `DNS:${node.id}`),
      [],
      cas.map(({ pem }) => pem),
    );
  async function restart(node) {
    await cluster.stopNode(node.index);
    cluster.startNode(node.index);
    await cluster.ready(node);
  }

  before(async () => {
    root = new Authority(dir, 'root');
    issuing = new Authority(dir, 'issuing', { parent: root, days: 3 });
    cluster = await Cluster.create({ extra: peerTls });
    for (const node of cluster.nodes) renew(node, issuing, [issuing]);
    cluster.startAll();
  });
  after(() => cluster?.destroy());

  test('form a cluster, and report the expiry of the CA, which comes first', async () => {
    await cluster.leader({ timeout: 20000 });
    assert.equal(metric(await metrics(cluster.nodes[0]), 'peer_certificate_expiry_timestamp_seconds'), expiry(issuing));
  });

  const withChain = (ca) => [ca.issue('bad', 'DNS:node1'), [ca.pem]];
  for (const [what, issue, cause] of [
    [
      'without clientAuth',
      () => [issuing.issue('bad', 'DNS:node1', { usage: 'serverAuth' }), []],
      /not allow clientAuth/,
    ],
    [
      'without serverAuth',
      () => [issuing.issue('bad', 'DNS:node1', { usage: 'clientAuth' }), []],
      /not allow serverAuth/,
    ],
    ['of another node', () => [issuing.issue('bad', 'DNS:node2'), []], /is for node2.* name is node1/],
    ['of an unknown CA', () => withChain(new Authority(dir, 'unknown')), /"unknown", is not trusted/],
    [
      'of a sibling of the CA',
      () => withChain(new Authority(dir, 'sibling', { parent: root })),
      /"sibling", is not trusted/,
    ],
    [
      'whose issuer has expired',
      () => withChain(new Authority(dir, 'late', { parent: issuing, days: 0 })),
      /CA "late" .* expired/,
    ],
    [
      'whose issuer is left out',
      () => [new Authority(dir, 'lower', { parent: issuing }).issue('bad', 'DNS:node1'), []],
      /intermediate/,
    ],
  ]) {
    test(`a reload and -check-config refuse a certificate ${what}`, async () => {
      const [node] = cluster.nodes;
      install(node.id, ...issue(), [issuing.pem]);
      const checked = await runDaemon(['-config', node.configPath, '-check-config']);
      assert.equal(checked.code, 1);
      assert.match(checked.stderr, cause);
      const line = await reload(node);
      assert.equal(line.event, 'reload_refused');
      assert.equal(checked.stderr, `raftogram: ${line.reason}\n`);
    });
  }

  test('the old certificate stays in use for new connections', async () => {
    await cluster.stopNode(2);
    await restart(cluster.nodes[1]); // its only peer is node1
    cluster.startNode(2);
    await cluster.ready(cluster.nodes[2]);
  });

  test('the CA is rotated in the documented order, and not before', async () => {
    const next = new Authority(dir, 'next');
    renew(cluster.nodes[0], issuing, [next]);
    assert.equal((await reload(cluster.nodes[0])).event, 'reload_refused');
    for (const [signer, cas] of [
      [issuing, [issuing, next]],
      [next, [issuing, next]],
      [next, [next]],
    ]) {
      for (const node of cluster.nodes) {
        renew(node, signer, cas);
        assert.equal((await reload(node)).event, 'reloaded');
      }
    }
    await restart(cluster.nodes[2]);
  });

  test('a start refuses a certificate without clientAuth', async () => {
    const node = cluster.nodes[2];
    await cluster.stopNode(node.index);
    install(node.id, issuing.issue('bad', 'DNS:node3', { usage: 'serverAuth' }), [], [issuing.pem]);
    const { code, stderr } = await runDaemon(['-config', node.configPath], { timeout: 20000 });
    assert.equal(code, 1);
    assert.match(stderr, /^raftogram: \S+node3\.crt: .*not allow clientAuth.*\n$/);
  });
});

test('nodes that trust only the CAs of the others still start and reload', hasOpenssl, async (t) => {
  const cluster = await Cluster.create({ extra: peerTls });
  t.after(() => cluster.destroy());
  const cas = cluster.nodes.map(({ id }) => new Authority(dir, `ca-${id}`));
  for (const { id, index } of cluster.nodes) {
    install(
      id,
      cas[index].issue(id, `DNS:${id}`),
      [],
      cas.filter((_, i) => i !== index).map(({ pem }) => pem),
    );
  }
  cluster.startAll();
  await cluster.leader();
  await cluster.nodes[0].process.event('peer_certificate_unusable');
  assert.equal((await reload(cluster.nodes[0])).event, 'reloaded');
});

describe('clients under an intermediate CA', hasOpenssl, () => {
  let root;
  let issuing;
  let lower;
  let cluster;
  let node;
  const serve = (authority, options, cas = [issuing.pem]) =>
    install('server', authority.issue('server', 'IP:127.0.0.1', options), [authority.pem], cas);
  const ctl = (...args) =>
    promisify(execFile)(join(BUILD, 'raftogramctl'), ['status', '-addr', node.grpc, '-timeout', '20s', ...args]);

  before(async () => {
    root = new Authority(dir, 'client-root');
    issuing = new Authority(dir, 'client-issuing', { parent: root, days: 3 });
    lower = new Authority(dir, 'client-lower', { parent: issuing });
    serve(issuing);
    cluster = await Cluster.create({
      size: 1,
      credentials: grpc.credentials.createSsl(root.pem),
      extra: `tls: {${tlsSection('server', 'client_ca_file')}}
auth: {mode: required, certificate_roles: {ops: [admin]}, roles: {admin: {cluster: [status]}}}`,
    });
    node = cluster.startNode(0);
    await cluster.ready(node);
  });
  after(() => cluster?.destroy());

  test('raftogramctl trusts it alone, and logs in with a chain that leads to it', async () => {
    const ops = lower.issue('ops', 'DNS:ops');
    const { stdout } = await ctl(
      '-ca',
      issuing.cert,
      '-cert',
      save('ops.chain', ops.certPem, lower.pem),
      '-key',
      ops.key,
    );
    assert.match(stdout, /node1/);
  });

  const getMetrics = (pair, chain = []) =>
    new Promise((done, fail) => {
      const options = { ca: root.pem, key: pair.keyPem, cert: Buffer.concat([pair.certPem, ...chain]), agent: false };
      get(`https://${node.http}/metrics`, options, (response) => {
        let text = '';
        response
          .on('data', (data) => {
            text += data;
          })
          .on('end', () => done(text));
      }).on('error', fail);
    });

  test('the expiry metric is that of the chain', async () => {
    const text = await until('the metrics', () => getMetrics(issuing.issue('ops', 'DNS:ops')), { timeout: 20000 });
    assert.equal(metric(text, 'certificate_expiry_timestamp_seconds'), expiry(issuing));
  });

  test('a client of a sibling CA is refused', async () => {
    const sibling = new Authority(dir, 'client-sibling', { parent: root });
    await assert.rejects(getMetrics(sibling.issue('ops', 'DNS:ops'), [sibling.pem, root.pem]));
  });

  test('a reload refuses what would lock clients out', async () => {
    const late = new Authority(dir, 'client-late', { parent: root, days: 0 });
    for (const [change, cause] of [
      [() => serve(late), /server\.crt: the CA "client-late" .* expired/],
      [() => serve(issuing, { usage: 'clientAuth' }), /server\.crt: .*not allow serverAuth/],
      [() => serve(issuing, {}, [late.pem]), /server\.cas: .*expired/],
    ]) {
      change();
      assert.match((await reload(node)).reason, cause);
    }
    serve(issuing, {}, [late.pem, issuing.pem]);
    assert.equal((await reload(node)).event, 'reloaded');
  });

  test('a reload accepts an expired link above the issuer, which clients replace', async () => {
    const crossSigned = new Authority(dir, 'client-cross', { parent: root, days: 0 });
    const below = new Authority(dir, 'client-below', { parent: crossSigned });
    install('server', below.issue('server', 'IP:127.0.0.1'), [below.pem, crossSigned.pem], [issuing.pem]);
    assert.equal((await reload(node)).event, 'reloaded');
  });

  test('the constraints of a root hold if the file has it too', async () => {
    // Self-signed, so that it is a root, and allowed to have no CA below it.
    const strict = new Authority(dir, 'client-strict', { constraints: 'CA:TRUE,pathlen:0' });
    const below = new Authority(dir, 'client-forbidden', { parent: strict });
    const ops = below.issue('ops', 'DNS:ops');
    serve(issuing, {}, [below.pem]);
    assert.equal((await reload(node)).event, 'reloaded');
    await getMetrics(ops);
    serve(issuing, {}, [below.pem, strict.pem]);
    assert.equal((await reload(node)).event, 'reloaded');
    await assert.rejects(getMetrics(ops));
  });
});
