// -isolated: nothing reaches the outside, and what was pending is still delivered by a later normal start.
// Long: needs aiosmtpd, and waits for delays.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, post, upload, verdictOf } from '../lib/files.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { Client } from '../lib/messenger.mjs';
import { runs } from '../lib/needs.mjs';
import { PushService } from '../lib/push_service.mjs';
import { Relay, needsRelay } from '../lib/relay.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { callSlack } from '../lib/slack.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';
import { Manager } from '../lib/systemd.mjs';

/**
 * The local addresses that listen on the port, as the kernel writes them.
 * @param {string} port
 */
const listenersOn = (port) =>
  ['/proc/net/tcp', '/proc/net/tcp6']
    .filter(existsSync)
    .flatMap((path) => [...readFileSync(path, 'utf8').matchAll(/: (\w+):(\w+) \w+:0000 0A /g)])
    .filter((match) => parseInt(match[2], 16) === Number(port))
    .map((match) => match[1]);

/** @param {import('../lib/cluster.mjs').Process} process */
async function reload(process) {
  const { stdout, stderr } = await runDaemon(['-reload', `${process.child.pid}`]);
  assert.equal(stdout, 'reloaded\n', stderr);
}

test(
  'mail, push, hooks, Socket Mode, backups, the audit file and the bucket wait for a normal start',
  needsRelay(),
  async (t) => {
    const [relay, push, receiver, store] = await Promise.all(
      [Relay, PushService, HookReceiver, MockS3].map((kind) => kind.start()),
    );
    t.after(() => Promise.all([relay.stop(), push.close(), receiver.close(), store.destroy()]));
    const auth = '    owner: {channels: {"*": [read, send, manage]}}';
    const team = await Team.create({
      size: 1,
      auth,
      extra: (_, dir) => `${relay.section({ delay: '1s' })}${store.section({ keep_deleted: '1s' })}
http: {public_url: "https://chat.example.com/"}
push: ${JSON.stringify(push.settings())}
webhooks: {allowed_hosts: ["${receiver.host}"]}
slack: {enabled: true}
audit: {file: ${dir}/audit.log}
backups: {dir: ${dir}/series, every: 1s}`,
    });
    t.after(() => team.destroy());
    const {
      cluster,
      cluster: {
        nodes: [node],
      },
      root,
    } = await team.start();
    const call = (method, request) => team.call(root, method, request);
    const people = {};
    for (const userId of ['bob', 'eve']) {
      const code = await team.invite({ email: `${userId}@example.com`, isMailed: true, roles: ['owner'] });
      await relay.next(`${userId}@example.com`);
      people[userId] = bearer((await team.call({}, 'Register', { code, userId, password: PASSWORD })).token);
    }
    const device = push.subscribe();
    await team.call(people.eve, 'RegisterPush', device.subscription);
    await team.call(people.eve, 'CreateOutgoingHook', { channelId: 'a', name: 'out', url: `${receiver.origin}/out` });
    await call('CreateBot', { userId: 'app', roles: ['member'] });
    const { token } = await call('CreateToken', { userId: 'app', name: 'app' });
    const { fileId } = await upload(node, 'a', Buffer.from('contents'), { headers: root });
    const { sequence } = await call('SendMessage', {
      channelId: 'a',
      payload: Buffer.from('@eve before'),
      fileIds: [fileId],
    });
    await Promise.all([device.received(1), receiver.received('/out', 1), call('TakeBackup')]);
    const { url } = await callSlack(node, token, 'apps.connections.open');
    await cluster.stopNode(0);

    const writes = [];
    store.server.on('request', ({ method }) => method === 'GET' || writes.push(method));
    const outside = async () => ({
      mails: relay.mails.length,
      pushes: (await device.received(1)).length,
      posts: receiver.deliveries.length,
      writes: [...writes],
      audit: readFileSync(join(cluster.dir, 'audit.log'), 'utf8'),
      series: readdirSync(join(cluster.dir, 'series'), { recursive: true }),
    });
    const before = await outside();
    assert.equal((await runDaemon(['-config', node.configPath, '-check-config', '-isolated'])).code, 0);
    await cluster.ready(cluster.startNode(0, '-isolated'));
    await reload(node.process);
    assert.equal(String((await download(node, fileId, root)).bytes), 'contents');
    assert.equal(verdictOf(await post(node, 'a', Buffer.from('new'), { headers: root })), '503 FILE_STORE_UNAVAILABLE');
    await call('SendMessage', { channelId: 'a', payload: Buffer.from('@bob @eve meanwhile') });
    await call('SendMessage', { channelId: 'a', kind: 'DELETE', targetSequence: sequence });
    await assert.rejects(team.grpc(node, root, 'TestMail', { email: 'bob@example.com' }), /-isolated/);
    await assert.rejects(call('OwnFiles'), /-isolated/);
    assert.equal(await outcomeOf(call('TakeBackup')), 'FAILED_PRECONDITION BACKUPS_DISABLED');
    await assert.rejects(call('TakeBackup'), /-isolated/);
    assert.equal((await callSlack(node, token, 'apps.connections.open')).error, 'service_unavailable');
    await assert.rejects(SlackSocket.at(url.replace(/^wss:\/\/[^/]+/, `ws://${node.http}`)), /503/);
    const uptime = async () => Number((await cluster.status(node)).uptimeSeconds);
    const due = (await uptime()) + 3;
    await until('all delays to pass', async () => (await uptime()) >= due, { every: 200 });
    await until('Compact to have an object to delete', () =>
      call('Compact').then(
        () => false,
        ({ message }) => /-isolated/.test(message),
      ),
    );
    await cluster.stopNode(0);
    assert.deepEqual(await outside(), before);

    const fetched = join(cluster.dir, 'fetched');
    await ctl(['backup', 'fetch', 'latest', fetched, '-config', node.configPath]);
    store.objects.clear();
    const env = { RAFTOGRAM_CLUSTER__DATA_DIR: join(cluster.dir, 'copy') };
    const restored = await runDaemon(['-config', node.configPath, '-isolated', '-restore', fetched], { env });
    assert.match(restored.stdout, /Files in S3 are not restored, because of -isolated/, restored.stderr);
    const forgotten = await runDaemon(['-config', node.configPath], { env });
    assert.deepEqual(
      [forgotten.code, /restored with -isolated.*copy\/isolated/.test(forgotten.stderr)],
      [1, true],
      forgotten.stderr,
    );
    assert.deepEqual(writes, []);

    cluster.startNode(0);
    assert.match((await relay.next('bob@example.com')).text, /meanwhile/);
    await until('the push', async () => JSON.stringify(await device.received(2)).includes('meanwhile'));
    await until('the post', () => receiver.deliveries.some(({ body }) => body.includes('meanwhile')));
    await until('the deletion', () => writes.includes('DELETE'));
  },
);

test('it listens on loopback, and calls no member, CA, provider, proxy or service manager', async (t) => {
  const called = new Set();
  const ports = {};
  for (const name of ['ca', 'member', 'provider', 'proxy']) {
    const server = createServer((socket) => called.add(name) && socket.destroy()).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    ports[name] = server.address().port;
  }
  const cluster = await Cluster.create({ size: 1, irc: true });
  const manager = new Manager(cluster.dir);
  t.after(() => Promise.all([manager.close(), cluster.destroy()]));
  await manager.ready();
  const [node] = cluster.nodes;
  const { keyPem, certPem } = new Authority(cluster.dir).issue('node', 'IP:127.0.0.1');
  const accountKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
    type: 'pkcs8',
    format: 'pem',
  });
  node.join = [`localhost:${ports.member}`];
  cluster.extra = `tls:
  cert_file: ${saveSecret(cluster.dir, 'cert', certPem)}
  key_file: ${saveSecret(cluster.dir, 'key', keyPem)}
  acme: {names: [chat.example.com], accept_terms: true, account_key_file: ${saveSecret(cluster.dir, 'account', accountKey)},
         directory: "https://127.0.0.1:${ports.ca}/"}
http: {public_url: "https://chat.example.com/"}
auth:
  mode: required
  accounts: {enabled: true}
  roles: {admin: {cluster: [users]}}
  oidc: {issuer: "https://127.0.0.1:${ports.provider}", client_id: chat}
  jwt: {jwks_url: "https://keys.invalid/", issuer: test, audience: chat}`;
  cluster.writeConfigs();
  const env = {
    NOTIFY_SOCKET: manager.path,
    https_proxy: `http://127.0.0.1:${ports.proxy}`,
    no_proxy: '',
    NO_PROXY: '',
  };
  const own = [node.raft, node.grpc, node.http, node.irc].map((address) => address.split(':')[1]);
  node.env = {
    ...env,
    RAFTOGRAM_CLUSTER__RAFT_BIND_ADDR: `0.0.0.0:${own[0]}`,
    RAFTOGRAM_CLUSTER__GRPC_BIND_ADDR: `[::]:${own[1]}`,
    RAFTOGRAM_CLUSTER__HEALTH_BIND_ADDR: `localhost:${own[2]}`,
    RAFTOGRAM_IRC__BIND_ADDR: `0.0.0.0:${own[3]}`,
  };
  await cluster.startNode(0, '-isolated').process.event('isolated_without_quorum');
  await reload(node.process);
  // The first order comes after a random delay, so the thread stands for it.
  const wouldOrder = () => runs('sh', '-c', `grep -qx acme /proc/${node.process.child.pid}/task/*/comm`);
  assert.ok(!wouldOrder());
  assert.deepEqual(
    own.map(listenersOn),
    own.map(() => ['0100007F']),
  );
  assert.equal((await runDaemon(['-isolated', '-reload', `${node.process.child.pid}`])).code, 2);
  assert.equal((await cluster.stopNode(0)).code, 0);
  assert.deepEqual([[...called], manager.told], [[], ['BOUND']]);

  node.env = env;
  cluster.startNode(0);
  await until(
    'a normal start to call them all',
    () => ['member', 'provider', 'proxy'].every((name) => called.has(name)) && wouldOrder() && manager.count('READY=1'),
  );
});

test('the mark of a copy fails a reload only without the flag', async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  await cluster.ready(node);
  writeFileSync(join(node.dataDir, 'isolated'), '');
  assert.match(
    (await runDaemon(['-reload', `${node.process.child.pid}`])).stderr,
    /before the next start.*restored with -isolated/,
  );
  await cluster.stopNode(0);
  assert.equal((await runDaemon(['-config', node.configPath, '-check-config', '-isolated'])).code, 0);
  await cluster.ready(cluster.startNode(0, '-isolated'));
  await reload(node.process);
});

test('it takes no part in a cluster that calls it', async (t) => {
  const cluster = await Cluster.start();
  t.after(() => cluster.destroy());
  const leader = await cluster.leader();
  const [node] = cluster.followersOf(leader);
  await cluster.stopNode(node.index);
  await cluster.startNode(node.index, '-isolated').process.event('isolated_without_quorum');
  await node.process.event('peer_unreachable');
  const peer = new Client(node.raft);
  t.after(() => peer.close());
  await assert.rejects(peer.status(), /-isolated/);
  const { leaderId, hasQuorum } = await cluster.status(node);
  assert.deepEqual([leaderId, hasQuorum], ['', false]);
});
