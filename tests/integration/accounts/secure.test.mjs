// A cluster as it stands on a network: TLS on every port, between nodes too, and a credential for every
// call. Stock clients, clients' certificates, and clients that want to be nodes.
// Long: it needs grpcurl.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { BUILD, Cluster, until } from '../lib/cluster.mjs';
import { Client, grpc, refusal, refused } from '../lib/messenger.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { Issuer, OPS, writeUsers } from '../lib/tokens.mjs';
import { WsClient } from '../lib/websocket.mjs';

const bearer = (token) => ({ authorization: `Bearer ${token}` });
const run = (program, ...args) => new Promise((done) => {
  execFile(program, args, { timeout: 30000 }, (error, stdout, stderr) => done({ code: error?.code ?? 0, stdout, stderr }));
});

describe('everything required', needs(runs('openssl', 'version'), 'no openssl'), () => {
  let dir;
  let clients; // the CA of what clients see and show
  let nodes; // that of the nodes
  let issuer;
  let bot;
  let cluster;
  let leader;
  let follower;
  const open = [];

  const config = (node) => `peer_tls: {mode: required, cert_file: ${dir}/${node.id}.pem, key_file: ${dir}/${node.id}.key, ca_file: ${nodes.cert}}
tls: {cert_file: ${dir}/server.pem, key_file: ${dir}/server.key, client_ca_file: ${clients.cert}}
audit: {file: ${dir}/${node.id}.audit}
auth:
  mode: required
  jwt: {keys_dir: ${issuer.dir}}
  users_file: ${dir}/users
  certificate_roles: {bot.example.com: [member]}
  roles:
    member: {channels: {general: [read, send]}}
    admin: {channels: {"*": [read, send, create]}, cluster: [status]}
`;

  function connect(node, { pair, ...metadata } = {}) {
    const client = new Client(node.grpc, grpc.credentials.createSsl(clients.pem, pair?.keyPem, pair?.certPem), { metadata });
    open.push(client);
    return client;
  }

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-secure-'));
    clients = new Authority(dir, 'clients');
    nodes = new Authority(dir, 'nodes');
    issuer = new Issuer(dir);
    writeUsers(dir);
    clients.issue('server', 'DNS:localhost,IP:127.0.0.1', { usage: 'serverAuth' });
    bot = clients.issue('bot', 'DNS:bot.example.com', { usage: 'clientAuth' });
    cluster = await Cluster.create({ extra: config, credentials: grpc.credentials.createSsl(clients.pem), metadata: bearer(issuer.token('root', ['admin'])) });
    cluster.nodes[0].tlsName = 'first.nodes.example';
    for (const node of cluster.nodes) nodes.issue(node.id, `DNS:${node.tlsName ?? node.id}`);
    cluster.writeConfigs();
    cluster.startAll();
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
    await cluster.client(leader).createChannel({ channelId: 'general' });
    await until('the followers', async () => (await Promise.all(cluster.nodes.map((node) => cluster.client(node).history({ channelId: 'general' })))).length);
  });
  after(async () => {
    open.forEach((client) => client.close());
    await cluster?.destroy();
  });

  test('curl, ws and raftogramctl log in with a token', async () => {
    const token = issuer.token('ann', ['member', 'admin']);
    writeFileSync(join(dir, 'header'), `authorization: Bearer ${token}\n`);
    writeFileSync(join(dir, 'token'), token, { mode: 0o600 });
    const curl = (...args) => run('curl', '-sS', '-w', '%{http_code}', '--cacert', clients.cert, `https://${follower.http}/metrics`, ...args);
    assert.match((await curl()).stdout, /401$/);
    assert.match((await curl('-H', `@${dir}/header`)).stdout, /^raftogram_is_ready 1$[^]*200$/m);
    assert.match((await curl('-u', 'ops:open sesame')).stdout, /200$/);
    const ws = await WsClient.open(follower.http, { scheme: 'wss', ca: clients.pem, headers: bearer(token) });
    assert.equal((await ws.call('SendMessage', { channelId: 'general', text: 'over wss' })).deduplicated, false);
    await ws.close();
    const ctl = await run(join(BUILD, 'raftogramctl'), '-ca', clients.cert, '-token-file', join(dir, 'token'), '-addr', follower.grpc, 'send', 'general', 'hi');
    assert.equal(ctl.code, 0, ctl.stderr);
    assert.deepEqual((await cluster.client(leader).all('general')).map(({ authorId }) => authorId), ['ann', 'ann']);
  });

  test('grpcurl lists the services for a token only', needs(runs('grpcurl', '-version'), 'no grpcurl'), async () => {
    const list = (...args) => run('grpcurl', '-cacert', clients.cert, ...args, follower.grpc, 'list');
    assert.match((await list()).stderr, /Unauthenticated/);
    assert.match((await list('-H', `authorization: Bearer ${issuer.token('ann', [])}`)).stdout, /^raftogram\.v1\.Messenger$/m);
  });

  test('a client certificate is an identity, and a token counts before it', async () => {
    const client = connect(leader, { pair: bot });
    const { sequence } = await client.send({ channelId: 'general', payload: Buffer.from('by certificate') });
    assert.equal((await client.all('general')).find((message) => message.sequence === sequence).authorId, 'bot.example.com');
    const unnamed = connect(leader, { pair: clients.issue('other', 'DNS:other.example.com', { usage: 'clientAuth' }) });
    assert.deepEqual((await unnamed.channels()).channels, []);
    assert.equal((await refusal(unnamed.history({ channelId: 'general' }))).reason, 'CHANNEL_NOT_FOUND');
    const both = connect(leader, { pair: bot, ...bearer(issuer.token('nobody', [])) });
    assert.deepEqual((await both.channels()).channels, []);
    assert.equal((await refusal(connect(leader, { pair: bot, ...bearer('x') }).channels())).reason, 'TOKEN_INVALID');
    const late = clients.issue('late', 'DNS:bot.example.com', { usage: 'clientAuth', days: 0 });
    assert.equal((await refused(connect(leader, { pair: late }).channels())).code, grpc.status.UNAVAILABLE);
    await leader.process.event('client_handshake_failed', { reason: /certificate has expired/ });
  });

  test('a client that wants to be a node is refused, whatever it shows', async () => {
    const disguised = clients.issue('disguised', `DNS:${follower.id}`);
    const half = nodes.issue('half', `DNS:${follower.id}`, { usage: 'serverAuth' });
    for (const [pair, pattern] of [[undefined, /expected TLS|no certificate|UNAVAILABLE/], [disguised, /signed by "clients"/], [half, /unsuit(ed|able) certificate purpose/]]) {
      const client = new grpc.Client(leader.raft, grpc.credentials.createSsl(nodes.pem, pair?.keyPem, pair?.certPem), { 'grpc.ssl_target_name_override': leader.tlsName ?? leader.id });
      const error = await refused(new Promise((done, fail) => {
        const stream = client.makeClientStreamRequest('/phalanx.Consensus/Stream', (value) => value, (bytes) => bytes, new grpc.Metadata(),
          { deadline: Date.now() + 10000 }, (fault, answer) => (fault ? fail(fault) : done(answer)));
        stream.on('error', () => {});
        stream.write(Buffer.from('0a00', 'hex'));
      }));
      client.close();
      assert.match(`${grpc.status[error.code]} ${error.details}`, pattern);
      assert.ok([grpc.status.UNAUTHENTICATED, grpc.status.UNAVAILABLE].includes(error.code), error.message);
    }
  });

  test('a start says which doors are open', async () => {
    const lone = await Cluster.create({ size: 1, extra: `auth: {mode: required, jwt: {keys_dir: ${issuer.dir}}}` });
    const [node] = lone.nodes;
    const start = async (text, event) => {
      writeFileSync(node.configPath, text.replace('grpc_bind_addr: 127.0.0.1', 'grpc_bind_addr: 0.0.0.0'));
      lone.startNode(0);
      await node.process.event(event);
      await lone.stopNode(0);
    };
    await start(lone.config(node), 'exposed_without_tls');
    await start(lone.config(node).replace(/^auth:.*/m, 'auth: {mode: off}'), 'exposed_without_auth');
    await lone.destroy();
  });

  test('a start warns of an open IRC port, for which no proxy can vouch', async (t) => {
    const lone = await Cluster.create({ size: 1, irc: true,
      extra: `auth: {mode: required, jwt: {keys_dir: ${issuer.dir}}}\nhttp: {trusted_proxies: [127.0.0.2]}` });
    t.after(() => lone.destroy());
    const [node] = lone.nodes;
    node.irc = node.irc.replace('127.0.0.1', '0.0.0.0');
    lone.writeConfigs();
    lone.startNode(0);
    assert.equal((await node.process.event('exposed_without_tls')).address, node.irc);
  });

  test('no log and no audit file has a secret', async () => {
    const [, password] = OPS.split(' ');
    for (const node of cluster.nodes) {
      const text = readFileSync(node.logPath, 'utf8') + readFileSync(join(dir, `${node.id}.audit`), 'utf8');
      for (const secret of ['eyJ', 'sesame', password, 'PRIVATE KEY', 'argon2id']) assert.ok(!text.includes(secret), `${secret} in the logs of ${node.id}`);
    }
  });
});
