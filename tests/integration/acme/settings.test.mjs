// What needs no CA: the files of `init -acme`, browser-ca.pem, the checks of tls.acme, and the redirecting port.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { Process, freePorts, runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { operands } from '../lib/init.mjs';

const ACME = ['-acme', 'admin@example.com'];
const scratch = mkdtempSync(join(tmpdir(), 'raftogram-acme-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

const newPath = () => join(mkdtempSync(join(scratch, 'case-')), 'cluster');
async function written(...args) {
  const directory = newPath();
  const { stdout } = await ctl(['init', directory, ...args]);
  return { directory, stdout, read: (path) => readFileSync(join(directory, path), 'utf8') };
}

describe('init -acme', () => {
  test('writes ports 443 and 80, shared and own names, one account key, and the drop-in; -add-node continues that', async () => {
    const ca = new Authority(scratch).cert;
    const { directory, stdout, read } = await written(
      ...ACME,
      '-domain',
      'Chat.example.com',
      '-acme-directory',
      'https://127.0.0.1:1/dir',
      '-acme-ca',
      ca,
      'a=a.example.com',
      'b=b.example.com',
      'c=c.example.com',
    );
    for (const pattern of [
      /terms .*https:\/\/127\.0\.0\.1:1\/dir/,
      /^ +https:\/\/chat\.example\.com\/#invite=/m,
      /login USER -addr a\.example\.com:9000,\S+ -ca system$/m,
      /ssh root@b\.example\.com 'install .*raftogram\.service\.d \/etc\/raftogram\/ports\.conf && systemctl daemon-reload && systemctl restart raftogram'/,
    ]) {
      assert.match(stdout, pattern);
    }
    const added = await ctl(['init', '-add-node', directory, 'd=d.example.com']);
    assert.doesNotMatch(stdout + added.stdout, /Import/);
    assert.ok(!existsSync(join(directory, 'browser-ca.pem')));
    for (const name of 'abcd') {
      const config = read(`${name}/raftogram.yaml`);
      for (const line of [
        'health_bind_addr: "[::]:443"',
        'redirect_bind_addr: "[::]:80"',
        'public_url: "https://chat.example.com/"',
        'push:\n  contact: "mailto:admin@example.com"',
        `names:\n      - "chat.example.com"\n      - "${name}.example.com"\n`,
        'https://127.0.0.1:1/dir',
      ]) {
        assert.ok(config.includes(line), `${line} in ${config}`);
      }
      assert.equal(read(`${name}/tls/acme-account.key`), read('ca/acme-account.key'));
      assert.equal(read(`${name}/tls/acme-ca.pem`), readFileSync(ca, 'utf8'));
      assert.match(
        read(`${name}/ports.conf`),
        /^PrivateUsers=no\nCapabilityBoundingSet=CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE$/m,
      );
    }
    const folder = join(directory, 'd');
    writeFileSync(
      join(folder, 'here.yaml'),
      read('d/raftogram.yaml').replaceAll('/etc/raftogram', '.').replace('/var/lib/raftogram', 'data'),
    );
    const { code, stderr } = await runDaemon(['-config', 'here.yaml', '-check-config'], { cwd: folder });
    assert.equal(code, 0, stderr);
  });

  test('copies the key of an external account, also for -add-node, and the node checks it', async () => {
    const key = join(scratch, 'eab.key');
    const args = [
      ...ACME,
      '-acme-directory',
      'https://127.0.0.1:1/dir',
      '-acme-eab-key-id',
      'kid-1',
      '-acme-eab-key-file',
      key,
      'a=a.example.com',
    ];
    writeFileSync(key, 'not a key', { mode: 0o600 });
    assert.match((await ctl(['init', newPath(), ...args], { code: 1 })).stderr, /eab\.key: not an HMAC key/);
    writeFileSync(key, 'c2VjcmV0-_8\n');
    const { directory, read } = await written(...args);
    await ctl(['init', '-add-node', directory, 'b=b.example.com']);
    assert.equal(read('b/tls/acme-eab.key'), 'c2VjcmV0-_8\n');
    const cwd = join(directory, 'b');
    const config = read('b/raftogram.yaml').replaceAll('/etc/raftogram', '.').replaceAll('/var/lib/raftogram', 'data');
    for (const [from, to, pattern] of [
      ['eab_key_id: "kid-1"', '$&', /^$/],
      [/eab_key_id.*/, '', /eab_key_id: is missing/],
      [/eab_key_file.*/, '', /eab_key_file: is missing/],
      ['acme-eab.key', 'acme-account.key', /not an HMAC key/],
    ]) {
      writeFileSync(join(cwd, 'here.yaml'), config.replace(from, to));
      assert.match((await runDaemon(['-config', 'here.yaml', '-check-config'], { cwd })).stderr, pattern);
    }
  });

  test('orders only the domain for hosts without a name, and gives one port for challenges to nodes that share a host', async () => {
    const { stdout, read } = await written(
      ...ACME,
      '-acme-directory',
      'https://127.0.0.1:1/dir',
      '-domain',
      'chat.example.com',
      'a=10.0.0.1',
      'b=10.0.0.1',
      'c=10.0.0.3',
    );
    assert.match(stdout, /login USER -forward -addr chat\.example\.com:9000 -ca system/);
    assert.match(read('a/raftogram.yaml'), /names:\n +- "chat\.example\.com"\n +account_key_file/);
    assert.deepEqual(
      [...'abc'].map((name) => read(`${name}/raftogram.yaml`).includes('redirect_bind_addr')),
      [true, false, true],
    );
  });

  test('orders private names only from another CA than the default', async () => {
    const args = [...ACME, '-domain', 'chat.example.com', 'a=a.internal', 'b=b', 'c=c.example.com'];
    const namesOf = ({ read }, node) =>
      read(`${node}/raftogram.yaml`)
        .match(/names:\n((?: +- .*\n)+)/)[1]
        .match(/[\w.]+/g);
    const usual = await written(...args); // no node starts with these files
    await ctl(['init', '-add-node', usual.directory, 'd=d.lan']);
    assert.deepEqual(
      [...'abcd'].map((node) => namesOf(usual, node).slice(1)),
      [[], [], ['c.example.com'], []],
    );
    assert.match(usual.stdout, /login USER -forward -addr chat\.example\.com:9000 -ca system/);
    assert.deepEqual(namesOf(await written(...args, '-acme-directory', 'https://127.0.0.1:1/dir'), 'a'), [
      'chat.example.com',
      'a.internal',
    ]);
  });

  test("-add-node says that the new nodes do not serve the first one's name", async () => {
    const { directory } = await written(...ACME, '-acme-directory', 'https://127.0.0.1:1/dir', 'a=chat.example.com');
    const { stdout } = await ctl(['init', '-add-node', directory, 'b=b.example.com']);
    assert.match(
      stdout,
      /Without -domain, links lead to https:\/\/chat\.example\.com\/, .*\nOnly the first node has a certificate/,
    );
  });

  test('refuses what could not work', async () => {
    for (const [args, pattern] of [
      ...['admin', 'a@', '@b', 'a"@b', 'a@b,c@d'].map((mail) => [['-acme', mail, 'a=h'], /not a mail address/]),
      [[...ACME, 'a=10.0.0.1'], /DNS names/],
      [[...ACME, '-domain', '10.0.0.1', 'a=h'], /not a DNS name/],
      ...['http://h/', 'https://', 'https://h/"'].map((url) => [
        [...ACME, '-acme-directory', url, 'a=h'],
        /not an https URL/,
      ]),
      ...['', '0', '65536', '8o'].map((port) => [[...ACME, '-acme-port', port, 'a=h'], /not a port/]),
      [[...ACME, '-acme-port', '443', 'a=h'], /port 443 is for ACME/],
      [['-domain', 'h', 'a=h'], /need -acme/],
      ...[['a=chat.lan'], ['a=localhost'], ['-domain', 'chat.internal', 'a=10.0.0.1']].map((rest) => [
        [...ACME, ...rest],
        /is a private name/,
      ]),
      [[...ACME, '-acme-eab-key-id', 'k', 'a=h'], /need each other/],
      [[...ACME, '-acme-eab-key-id', 'k"', '-acme-eab-key-file', 'f', 'a=h'], /not a key id/],
      [[...ACME, '-add-node', 'a=h'], /for a new cluster/],
    ]) {
      const directory = newPath();
      assert.match((await ctl(['init', directory, ...args], { code: 2 })).stderr, pattern);
      assert.ok(!existsSync(directory));
    }
  });
});

describe('browser-ca.pem', () => {
  const verifies = (ca, certificate) =>
    spawnSync('openssl', ['verify', '-x509_strict', '-purpose', 'sslserver', '-CAfile', ca, certificate]).status === 0;

  test("it accepts the nodes' certificates, and no other name from the same key; -add-node widens it", async () => {
    const { directory, stdout, read } = await written(
      'a=a.chat.example.com',
      'b=10.0.0.2',
      'c=fd00::3',
      '-san',
      'chat.example.com',
    );
    const [plain, limited] = ['ca.pem', 'browser-ca.pem'].map((name) => join(directory, name));
    assert.match(stdout, /Import \S+\/browser-ca\.pem into/);
    for (const name of 'abc') assert.ok(verifies(limited, join(directory, name, 'tls/server.pem')), name);
    const issuer = Object.assign(Object.create(Authority.prototype), {
      dir: scratch,
      cert: plain,
      key: join(directory, 'ca/clients-ca.key'),
    });
    for (const name of [
      'DNS:example.com',
      'DNS:d.example.com',
      'DNS:x.a.chat.example.com',
      'DNS:x.localhost',
      'IP:10.0.0.3',
      'IP:127.0.0.2',
      'IP:fd00::4',
    ]) {
      const { cert } = issuer.issue('other', name);
      assert.deepEqual([verifies(plain, cert), verifies(limited, cert)], [true, false], name);
    }

    const old = { plain: read('ca.pem'), limited: join(scratch, 'old.pem') };
    writeFileSync(old.limited, read('browser-ca.pem'));
    assert.match(
      (await ctl(['init', '-add-node', directory, 'd=d.example.com'])).stdout,
      /Import \S+\/browser-ca\.pem again/,
    );
    assert.ok(!verifies(old.limited, join(directory, 'd/tls/server.pem')));
    for (const name of 'abcd') assert.ok(verifies(limited, join(directory, name, 'tls/server.pem')), name);
    assert.equal(read('ca.pem'), old.plain);
  });

  test('-renew writes it for a directory that has none', async () => {
    const { directory } = await written('a=h');
    rmSync(join(directory, 'browser-ca.pem'));
    await ctl(['init', '-renew', directory]);
    assert.ok(verifies(join(directory, 'browser-ca.pem'), join(directory, 'a/tls/server.pem')));
  });
});

describe('a node with tls.acme', () => {
  let cwd;
  let config;
  let port;
  let node;

  before(async () => {
    let closedPort;
    [port, closedPort] = await freePorts(2);
    const { directory, read } = await written(
      ...ACME,
      '-in-place',
      '-domain',
      'chat.test',
      '-acme-port',
      `${port}`,
      '-acme-directory',
      `https://127.0.0.1:${closedPort}/dir`,
      ...(await operands({ a: '127.0.0.1' })),
    );
    cwd = join(directory, 'a');
    config = read('a/raftogram.yaml');
    node = new Process('a', ['-config', 'raftogram.yaml'], {
      cwd,
      env: { RAFTOGRAM_HTTP__PUBLIC_URL: 'https://chat.test/team/' },
    });
    await node.event('serving');
  });
  after(async () => assert.equal((await node.stop()).code, 0, node.stderr));

  async function plain(line, rest = '\r\n') {
    const socket = connect(port, '127.0.0.1');
    socket.write(`${line} HTTP/1.1\r\nhost: other.test\r\n${rest}`);
    const [head, body] = (await text(socket)).split('\r\n\r\n');
    return { status: Number(head.split(' ')[1]), location: /^location: (.*)/m.exec(head)?.[1], body };
  }

  test('responds to a challenge with its token and the thumbprint, if the token is base64url', async () => {
    const { crv, kty, x, y } = createPublicKey(readFileSync(join(cwd, 'tls/acme-account.key'))).export({
      format: 'jwk',
    });
    const thumbprint = createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
    assert.deepEqual(await plain('GET /.well-known/acme-challenge/aZ0-_'), {
      status: 200,
      location: undefined,
      body: `aZ0-_.${thumbprint}`,
    });
    for (const token of ['', 'a.b', 'a/b', 'a=', '%3Cb%3E', 'a'.repeat(257)]) {
      assert.equal((await plain(`GET /.well-known/acme-challenge/${token}`)).status, 404, token);
    }
  });

  test('redirects everything else to public_url, whatever the host', async () => {
    for (const [line, path] of [
      ['GET /', ''],
      ['GET /a/b?c=%0d%0a', 'a/b?c=%0d%0a'],
      ['GET /team', ''],
      ['GET /team/a', 'a'],
      ['HEAD /metrics', 'metrics'],
      ['GET //other.test/', '/other.test/'],
      ['GET http://other.test/a', 'a'],
      ['OPTIONS *', ''],
    ]) {
      assert.deepEqual(await plain(line), { status: 308, location: `https://chat.test/team/${path}`, body: '' }, line);
    }
    assert.equal((await plain('POST /hooks/a', 'content-length: 2\r\n\r\n{}')).status, 308);
    assert.equal((await plain('GET /', 'no colon\r\n\r\n')).status, 400);
  });

  test('-check-config names what is wrong', async () => {
    writeFileSync(
      join(cwd, 'p384.key'),
      generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey.export({ type: 'pkcs8', format: 'pem' }),
      { mode: 0o600 },
    );
    for (const [from, to, pattern] of [
      ...['*.chat.test', '10.0.0.1', 'chat.test:443', 'a..b'].map((name) => [
        'names:\n',
        `names:\n      - "${name}"\n`,
        /names\[0\]: .* not a DNS name/,
      ]),
      ['names:\n', 'names:\n      - CHAT.test\n', /names\[1\]: .* twice/],
      ['accept_terms: true', 'accept_terms: false', /accept_terms: must be true/],
      [/ +account_key_file.*\n/, '', /account_key_file: is missing/],
      ['tls/acme-account.key', 'p384.key', /p384\.key: not a P-256 key/],
      [/ +cert_file.*\n +key_file.*\n/, '', /tls\.cert_file: is missing/],
      ['"admin@example.com"', 'admin', /contact: .* mail address/],
      ['directory: "https', 'directory: "ftp', /tls\.acme\.directory/],
      ['public_url: "https', 'public_url: "http', /redirect_bind_addr: .*https/],
      [/redirect_bind_addr: .*/, `redirect_bind_addr: ${/grpc_bind_addr: (.*)/.exec(config)[1]}`, /duplicate address/],
    ]) {
      writeFileSync(join(cwd, 'wrong.yaml'), config.replace(from, to));
      const { code, stderr } = await runDaemon(['-config', 'wrong.yaml', '-check-config'], { cwd });
      assert.notEqual(code, 0, to);
      assert.match(stderr, pattern);
    }
  });
});
