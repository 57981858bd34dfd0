// The unit's ExecReload reports what the node has done, and fails if the node would not start again.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { Cluster, ROOT, freePorts, runDaemon, until } from '../lib/cluster.mjs';
import { metric } from '../lib/prometheus.mjs';
import { Manager } from '../lib/systemd.mjs';

const [, COMMAND] = /^ExecReload=\/usr\/local\/bin\/raftogram (.*)/m.exec(
  readFileSync(join(ROOT, 'conf/raftogram.service'), 'utf8'),
);
let cluster;
let node;
let manager;
let credentials;

const reload = (env) =>
  runDaemon(COMMAND.replace('$MAINPID', node.process.child.pid).split(' '), {
    env: { MAINPID: node.process.child.pid, ...env },
  });
const configure = (extra) => writeFileSync(node.configPath, cluster.config(node) + extra);
const isRejected = () => metric(node, 'raftogram_file_reload_rejected');

before(async () => {
  const [closed] = await freePorts(1);
  cluster = await Cluster.start({ size: 1 }); // it would not bootstrap while its bucket is down
  [node] = cluster.nodes;
  await cluster.ready(node);
  await cluster.stopNode(0);
  credentials = join(cluster.dir, 'credentials');
  writeFileSync(credentials, '[default]\naws_access_key_id = id\naws_secret_access_key = secret\n', { mode: 0o600 });
  cluster.extra = `backups: {unencrypted: true, s3: {endpoint: "http://127.0.0.1:${closed}", bucket: down, credentials_file: ${credentials}}}`;
  cluster.writeConfigs();
  manager = new Manager(cluster.dir);
  await manager.ready();
  node.env = { NOTIFY_SOCKET: manager.path };
  cluster.startAll();
  await cluster.ready(node);
});
after(() => {
  manager?.close();
  return cluster?.destroy();
});
afterEach(async () => {
  configure('');
  const { code, stdout, stderr } = await reload();
  assert.deepEqual({ code, stdout, stderr }, { code: 0, stdout: 'reloaded\n', stderr: '' });
  assert.equal(await isRejected(), 0);
});

test('every one of many reloads returns after it took effect, although the bucket is down', async () => {
  await node.process.event('backup_failed');
  const count = await metric(node, 'raftogram_file_reloads_total');
  assert.deepEqual(
    (await Promise.all(Array.from({ length: 6 }, reload))).map(({ code }) => code),
    Array(6).fill(0),
  );
  assert.ok((await metric(node, 'raftogram_file_reloads_total')) > count);
});

test('a wrong key fails the reload, and shows in the metrics and to systemd until it is fixed', async () => {
  configure('log: {levle: debug}\n');
  const { code, stderr } = await reload();
  assert.equal(code, 1);
  assert.match(stderr, /not reloaded.*node1\.yaml:\d+: log\.levle/);
  assert.equal(await isRejected(), 1);
  await until('the status', () => manager.told.some((line) => /^STATUS=.*rejected/.test(line)));
});

test('what only the running node rejects fails the reload', async () => {
  configure(
    'http: {public_url: "https://chat.example.com/"}\nmail: {url: "smtp://127.0.0.1:1", from: chat@example.com}\n',
  );
  const { code, stderr } = await reload();
  assert.deepEqual([code, /not reloaded.*only a restart/.test(stderr)], [1, true], stderr);
});

test('what only the next start would reject fails the reload', async () => {
  for (const [text, cause] of [
    [`${cluster.config(node)}tls: {cert_file: /missing.pem, key_file: /missing.key}\n`, /missing\.pem/],
    [`${cluster.config(node)}audit: {file: /missing/audit.log}\n`, /missing\/audit\.log/],
    [cluster.config(node).replace(node.dataDir, '/var/lib/raftogram-mistyped'), /raftogram-mistyped does not exist/],
    [cluster.config(node).replaceAll('node_id: node1', 'node_id: other'), /belongs to node "node1"/],
    [
      `${cluster.config(node).replace('health_bind_addr: 127.0.0.1', 'health_bind_addr: 192.0.2.1')}auth: {mode: off}\n`,
      /cluster\.health_bind_addr/,
    ],
  ]) {
    writeFileSync(node.configPath, text);
    const { code, stderr } = await reload();
    assert.equal(code, 1, stderr);
    assert.match(stderr, /before the next start/);
    assert.match(stderr, cause);
  }
});

test("an error in the unit's edited environment fails the reload, and a shell's environment does not", async () => {
  for (const [env, cause] of [
    [{ RAFTOGRAM_LOG__LEVLE: 'debug' }, /next start.*RAFTOGRAM_LOG__LEVLE/],
    [{ RAFTOGRAM_AUDIT__FILE: '/missing/audit.log' }, /next start.*missing\/audit\.log/],
  ]) {
    const { code, stderr } = await reload(env);
    assert.deepEqual([code, cause.test(stderr)], [1, true], stderr);
    assert.equal((await reload({ ...env, MAINPID: '' })).code, 0);
  }
  assert.equal((await reload({ RAFTOGRAM_LOG__LEVEL: 'debug' })).code, 0);
});

test('after SIGHUP, the log and the metrics show what the next start would reject', async () => {
  configure('audit: {file: /absent/audit.log}\n');
  node.process.child.kill('SIGHUP');
  await until('the metric', async () => (await isRejected()) === 1);
  await until('the log', () => /absent\/audit\.log.*start_check_failed/.test(node.process.stderr));
});

test('a new port that another program holds fails the reload', async () => {
  const [port] = await freePorts(1);
  const other = createServer().listen(port, '127.0.0.1');
  await once(other, 'listening');
  configure(`irc: {bind_addr: "127.0.0.1:${port}"}\n`);
  const { code, stderr } = await reload();
  await once(other.close(), 'close');
  assert.deepEqual([code, /in use by another process.*irc\.bind_addr/.test(stderr)], [1, true], stderr);
  assert.equal((await reload()).code, 0);
});

// A process loses its POSIX locks on a file when it closes any descriptor of that file.
test('the check of the data_dir leaves the store locked', async () => {
  const locks = () =>
    readFileSync('/proc/locks', 'utf8')
      .match(new RegExp(`POSIX +ADVISORY +\\w+ +${node.process.child.pid} .*`, 'g'))
      ?.sort();
  await cluster.stopNode(0);
  cluster.startNode(0);
  await cluster.ready(node);
  const held = locks();
  assert.ok(held.length > 0);
  assert.equal((await reload()).code, 0);
  assert.deepEqual(
    held.filter((lock) => !locks()?.includes(lock)),
    [],
  );
});

test('credentials for backups that others can read fail the reload', async () => {
  chmodSync(credentials, 0o666);
  const { code, stderr } = await reload();
  chmodSync(credentials, 0o600);
  assert.deepEqual([code, stderr.includes(credentials)], [1, true], stderr);
});

test('keys that need a restart are named, and the port that the node holds is no error', async () => {
  writeFileSync(
    node.configPath,
    `${cluster.config(node).replace('health_bind_addr: 127.0.0.1', 'health_bind_addr: 0.0.0.0')}auth: {mode: off}\nmcp: {enabled: true}\n`,
  );
  const { code, stdout, stderr } = await reload();
  assert.equal(code, 0, stderr);
  assert.match(stdout, /need a restart: cluster\.health_bind_addr, mcp\.enabled\n/);
});

test('it takes the id of one process, never of a group', async () => {
  for (const args of [['0'], ['-1'], [''], ['12x'], ['4294967297'], ['2147483647', '-check-config']]) {
    assert.equal((await runDaemon(['-reload', ...args])).code, 2, args.join());
  }
  const { code, stderr } = await runDaemon(['-reload', '2147483647']);
  assert.deepEqual([code, /No such process/.test(stderr)], [1, true], stderr);
});
