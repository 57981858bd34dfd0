// -check-config and the start agree about every file: its contents, its encoding and its mode.
// Long: it starts the daemon for each case.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate, createPrivateKey } from 'node:crypto';
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { grpc } from '../lib/messenger.mjs';
import { ROOT_RUNS, canMount, mountDisk, needs, remountDisk, runs, unmountDisk } from '../lib/needs.mjs';
import { Issuer, writeUsers } from '../lib/tokens.mjs';

const STRANGER = 54321; // neither this user nor one of its groups
const asRoot = (...command) => {
  const [program, ...rest] = [...ROOT_RUNS, ...command];
  execFileSync(program, rest);
};
const utf16 = (text) => Buffer.from(`\ufeff${text}`.replaceAll('\n', '\r\n'), 'utf16le');

// Sets the ACL that systemd's LoadCredential= sets: owner and `reader` may read, the group may not.
function setCredentialAcl(path, reader) {
  asRoot(
    'python3',
    '-c',
    `import os, struct, sys
entries = [(1, 4, -1), (2, 4, ${reader}), (4, 0, -1), (16, 4, -1), (32, 0, -1)]
os.chown(sys.argv[1], 0, ${STRANGER})
os.setxattr(sys.argv[1], 'system.posix_acl_access', struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *e) for e in entries))`,
    path,
  );
}

describe('the files of a node', needs(runs('openssl', 'version'), 'no openssl'), () => {
  let pki;
  let root;
  let issuing;
  let pair;
  let other;
  let cluster;
  let node;
  let dir;
  let issuer;
  const at = (name) => join(dir, name);
  const save = (name, ...parts) =>
    writeFileSync(at(name), Buffer.concat(parts.map((part) => Buffer.from(part))), { mode: 0o600 });
  const replace = (name, make) => {
    rmSync(at(name), { recursive: true });
    make(at(name));
  };
  const check = (options) => runDaemon(['-config', node.configPath, '-check-config'], options);
  const key = (options) => createPrivateKey(pair.keyPem).export(options);
  const encrypted = { cipher: 'aes-128-cbc', passphrase: 'secret' };

  before(() => {
    pki = mkdtempSync(join(tmpdir(), 'raftogram-files-'));
    root = new Authority(pki);
    issuing = new Authority(pki, 'issuing', { parent: root });
    pair = issuing.issue('node1', 'DNS:node1,IP:127.0.0.1');
    other = issuing.issue('other', 'DNS:node1');
  });
  after(() => rmSync(pki, { recursive: true }));

  beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-check-'));
    issuer = new Issuer(dir);
    save('tls.crt', pair.certPem, issuing.pem);
    save('tls.key', pair.keyPem);
    save('ca.crt', root.pem);
    mkdirSync(at('logs'));
    const files = `cert_file: ${at('tls.crt')}, key_file: ${at('tls.key')}`;
    cluster = await Cluster.create({
      size: 1,
      dir,
      credentials: grpc.credentials.createSsl(root.pem),
      metadata: { authorization: `Bearer ${issuer.token('ann', ['admin'])}` },
      extra: `tls: {${files}}
peer_tls: {mode: required, ${files}, ca_file: ${at('ca.crt')}}
auth: {mode: required, jwt: {keys_dir: ${issuer.dir}}, users_file: ${writeUsers(dir)}, roles: {admin: {cluster: [status]}}}
audit: {file: ${at('logs/audit')}}`,
    });
    [node] = cluster.nodes;
  });
  afterEach(() => cluster.destroy());

  async function assertRefused(cause, options) {
    const checked = await check(options);
    assert.deepEqual([checked.code, checked.stdout], [1, '']);
    assert.match(checked.stderr, /^raftogram: [^\n]*\n$/);
    assert.match(checked.stderr, cause);
    const started = await runDaemon(['-config', node.configPath], { timeout: 20000, ...options });
    assert.deepEqual([started.code, started.stderr], [1, checked.stderr]);
  }

  // The status needs the certificate, its chain and the JWT key.
  async function assertServes() {
    const { code, stderr } = await check();
    assert.deepEqual([code, stderr], [0, '']);
    cluster.startAll();
    await cluster.leader();
  }

  for (const [what, change, cause] of [
    ['a missing certificate', () => rmSync(at('tls.crt')), /tls\.crt: .*No such file/],
    ['a key of another certificate', () => save('tls.key', other.keyPem), /tls\.key: is not the key of/],
    [
      'swapped key and certificate',
      () => {
        save('tls.crt', pair.keyPem);
        save('tls.key', pair.certPem);
      },
      /tls\.crt: .*swapped/,
    ],
    [
      'a certificate as the key',
      () => replace('tls.key', (path) => writeFileSync(path, pair.certPem, { mode: 0o644 })),
      /tls\.key: .*but a certificate/,
    ],
    [
      'an encrypted key',
      () => save('tls.key', key({ type: 'pkcs8', format: 'pem', ...encrypted })),
      /tls\.key: is encrypted.*openssl pkey/,
    ],
    [
      'an encrypted key in the old format',
      () => save('tls.key', key({ type: 'sec1', format: 'pem', ...encrypted })),
      /is encrypted/,
    ],
    [
      'an encrypted key in DER',
      () => save('tls.key', key({ type: 'pkcs8', format: 'der', ...encrypted })),
      /is encrypted/,
    ],
    [
      'a PKCS#12 archive',
      () =>
        save(
          'tls.crt',
          execFileSync('openssl', ['pkcs12', '-export', '-in', pair.cert, '-inkey', pair.key, '-passout', 'pass:x']),
        ),
      /PKCS#12.*openssl pkcs12/,
    ],
    [
      'a chain that is cut short',
      () => save('tls.crt', pair.certPem, issuing.pem.subarray(0, 200)),
      /tls\.crt: .*cut short/,
    ],
    ['an empty CA file', () => save('ca.crt'), /ca\.crt: .*empty/],
    ['a CA that is commented out', () => save('ca.crt', String(root.pem).replace(/^/gm, '# ')), /ca\.crt: /],
    ['a directory', () => replace('ca.crt', mkdirSync), /ca\.crt: .*directory/],
    [
      'a FIFO as the certificate',
      () => replace('tls.crt', (path) => execFileSync('mkfifo', [path])),
      /tls\.crt: .*FIFO/,
    ],
    [
      'a FIFO as a JWT key',
      () => replace('jwt.d/key1.pem', (path) => execFileSync('mkfifo', [path])),
      /key1\.pem: .*FIFO/,
    ],
    ['a huge file', () => truncateSync(at('tls.key'), 2 ** 33), /tls\.key: .*larger than (1 MiB|1048576)/],
    [
      'a private key that others can read',
      () => chmodSync(at('tls.key'), 0o644),
      /tls\.key: others can read.*chmod 0600/,
    ],
    [
      'a public key that others can write',
      () => chmodSync(at('jwt.d/key1.pem'), 0o646),
      /key1\.pem: others can write.*chmod 0644/,
    ],
    ['a private key among the JWT keys', () => save('jwt.d/key1.pem', pair.keyPem), /key1\.pem: is a private key/],
    ['a broken users file', () => save('users', 'ann\n'), /users:1: /],
    ['an audit file without its directory', () => rmSync(at('logs'), { recursive: true }), /audit: cannot be written/],
    ['a file as the data_dir', () => save('node1', 'x'), /node1: cannot be created/],
    [
      'an isolated copy without the flag',
      () => {
        mkdirSync(node.dataDir);
        save('node1/isolated');
      },
      /restored with -isolated.*node1\/isolated/,
    ],
    [
      'the data_dir of another node',
      () => {
        mkdirSync(node.dataDir);
        save('node1/identity', 'raftogram data_dir 1\nnode_id: node7\n');
      },
      /belongs to node "node7"/,
    ],
  ]) {
    test(`both refuse ${what}`, async () => {
      change();
      await assertRefused(cause);
    });
  }

  const pems = () => [
    ['tls.crt', `${pair.certPem}${issuing.pem}`],
    ['tls.key', pair.keyPem],
    ['ca.crt', root.pem],
    ['jwt.d/key1.pem', issuer.publicPem],
  ];
  const saveAll = (encode) => pems().forEach(([name, text]) => save(name, encode(String(text))));
  for (const [what, change] of [
    ['UTF-16', () => saveAll(utf16)],
    [
      'a BOM, CRLF and text around the blocks',
      () => saveAll((text) => `\ufeffBag Attributes\n${text}the end`.replaceAll('\n', '\r\n')),
    ],
    ['indented blocks', () => saveAll((text) => text.replace(/^/gm, '    '))],
    [
      'Latin-1 before the block and a NUL after it',
      () => saveAll((text) => Buffer.from(`M\xfcller\n${text}\0`, 'latin1')),
    ],
    ['files joined without a line break', () => save('tls.crt', String(pair.certPem).trim(), issuing.pem)],
    ['the CA before the certificate', () => save('tls.crt', issuing.pem, pair.certPem)],
    [
      'key and chain in one file',
      () => ['tls.crt', 'tls.key'].forEach((name) => save(name, pair.certPem, pair.keyPem, issuing.pem)),
    ],
    [
      'DER',
      () => {
        save('tls.key', key({ type: 'pkcs8', format: 'der' }));
        save('ca.crt', new X509Certificate(root.pem).raw);
        save('jwt.d/key1.pem', issuer.pair.publicKey.export({ type: 'spki', format: 'der' }));
      },
    ],
    ['a public key that others can read', () => chmodSync(at('jwt.d/key1.pem'), 0o644)],
  ]) {
    test(`both accept ${what}`, async () => {
      change();
      await assertServes();
    });
  }

  test('the check creates nothing, and changes nothing beside a running node', async () => {
    const before = readdirSync(dir, { recursive: true });
    assert.equal((await check()).code, 0);
    assert.deepEqual(readdirSync(dir, { recursive: true }), before);
    cluster.startAll();
    await cluster.leader();
    rmSync(join(node.dataDir, 'identity')); // which a start writes again
    const { mtimeMs } = statSync(node.dataDir);
    assert.equal((await check()).code, 0);
    assert.deepEqual([statSync(node.dataDir).mtimeMs, existsSync(join(node.dataDir, 'identity'))], [mtimeMs, false]);
  });

  // Root without its capabilities is bound by modes as any owner is.
  const unprivileged = { wrapper: process.getuid() === 0 ? ['setpriv', '--bounding-set=-all'] : [] };
  test('the check finds a data_dir, or a store in it, that this user cannot write', async () => {
    mkdirSync(node.dataDir, { mode: 0o500 });
    await assertRefused(/node1: cannot be locked/, unprivileged);
    chmodSync(node.dataDir, 0o700);
    mkdirSync(at('node1/store'));
    writeFileSync(at('node1/store/data.mdb'), '', { mode: 0o400 });
    const { code, stderr } = await check(unprivileged);
    assert.equal(code, 1);
    assert.match(stderr, /data\.mdb: cannot be opened/);
  });

  test('the check finds a backups.dir or a folder of the data_dir that this user cannot write', async () => {
    appendFileSync(node.configPath, `\nbackups: {dir: ${at('nas/backups')}}\n`);
    const outcome = async () => (await check(unprivileged)).stderr;
    for (const [folder, cause] of [
      [at('nas'), /backups\.dir: .* cannot be written/],
      [at('nas/backups'), /backups\.dir: .* cannot be written/],
      ...['search', 'snapshots', 'backup'].map((name) => [join(node.dataDir, name), RegExp(`/${name}: cannot be`)]),
    ]) {
      mkdirSync(folder, { recursive: true });
      chmodSync(folder, 0o500);
      assert.match(await outcome(), cause);
      chmodSync(folder, 0o700);
      assert.equal(await outcome(), '');
    }
    replace('nas/backups', (path) => writeFileSync(path, ''));
    assert.match(await outcome(), /a file is in its way/);
  });

  const hasRoot = needs(canMount(), 'no permission to mount');
  test('an ACL may admit this user to a secret, and no other', hasRoot, async () => {
    for (const name of ['tls.key', 'users', 'jwt.d/key1.pem']) setCredentialAcl(at(name), process.getuid());
    assert.equal(statSync(at('tls.key')).mode & 0o777, 0o440);
    await assertServes();
    await cluster.stopNode(0);
    setCredentialAcl(at('tls.key'), STRANGER);
    asRoot('chown', String(process.getuid()), at('tls.key'));
    await assertRefused(/tls\.key: another user or group in its ACL/);
  });

  test('root is not advised to lock the service out of its secrets', hasRoot, async () => {
    asRoot('chmod', '-R', 'g-w', dir);
    for (const name of ['users', 'tls.key']) {
      asRoot('chown', `0:${STRANGER}`, at(name));
      for (const [mode, advice] of [
        ['644', /run: chmod 0640/],
        ['640', /run this command as the service's user/],
      ]) {
        asRoot('chmod', mode, at(name));
        const { code, stderr } = await check({ wrapper: ROOT_RUNS });
        assert.deepEqual([code, stderr.includes(at(name)), stderr.includes('0600')], [1, true, false], stderr);
        assert.match(stderr, advice);
      }
    }
  });

  test('a read-only mount excuses the mode of keys_dir, but not that of a key', hasRoot, async () => {
    mountDisk(issuer.dir, 1 << 20);
    try {
      save('jwt.d/key1.pem', issuer.publicPem);
      save('jwt.d/tls.key', pair.keyPem);
      for (const [name, mode] of [
        ['jwt.d', 0o1777],
        ['jwt.d/key1.pem', 0o644],
        ['jwt.d/tls.key', 0o644],
      ])
        chmodSync(at(name), mode);
      remountDisk(issuer.dir, 'ro');
      assert.equal((await check()).code, 0);
      remountDisk(issuer.dir, 'rw');
      chmodSync(at('jwt.d/key1.pem'), 0o666);
      remountDisk(issuer.dir, 'ro');
      await assertRefused(/key1\.pem: others can write/);
      replace('tls.key', (path) => symlinkSync(at('jwt.d/tls.key'), path));
      await assertRefused(/tls\.key: others can read.*defaultMode: 0440/);
    } finally {
      unmountDisk(issuer.dir);
    }
  });
});
