// Backups: from a running cluster into a file, and from there into a new one. And whether nodes agree.
// Long: it saves and restores large stores.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { WITH_FILES, assertServes } from '../lib/attachments.mjs';
import { BUILD, Cluster, Process, delay, runDaemon, until } from '../lib/cluster.mjs';
import { electionsFail } from '../lib/elections.mjs';
import { upload } from '../lib/files.mjs';
import { Senders, fill } from '../lib/load.mjs';
import { errorDetails, grpc } from '../lib/messenger.mjs';

const CTL = process.env.RAFTOGRAMCTL ?? join(BUILD, 'raftogramctl');
const FILES = new Map([['../größer "1".bin', randomBytes(200000)], ['empty', Buffer.alloc(0)]]);

function start(...args) {
  const child = spawn(CTL, args, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, RAFTOGRAM_ADDR: '' } });
  const output = { child, stdout: [], stderr: '' };
  child.stdout.on('data', (data) => output.stdout.push(data));
  child.stderr.on('data', (data) => { output.stderr += data; });
  output.exited = new Promise((done) => child.on('close', (code) => done(code)));
  return output;
}

async function ctl(...args) {
  const command = start(...args);
  const code = await command.exited;
  return { code, stdout: Buffer.concat(command.stdout), stderr: command.stderr };
}

async function succeed(...args) {
  const result = await ctl(...args);
  assert.equal(result.code, 0, `raftogramctl ${args.join(' ')}: ${result.stderr}`);
  return result.stdout;
}

const save = async (file, node) => JSON.parse(await succeed('backup', 'save', file, '-addr', node.grpc, '-o', 'json'));
const rows = async (file) => (await succeed('backup', 'export', file)).toString().split('\n').slice(0, -1).map((line) => JSON.parse(line));
const restore = (node, path, ...flags) => runDaemon(['-config', node.configPath, '-restore', path, ...flags], { timeout: 60000 });
const entries = (folder) => (existsSync(folder) ? readdirSync(folder) : []);

// Reads Cluster.Backup as any client would.
function readBackup(client) {
  const stream = client.cluster.Backup({});
  const backup = { stream, header: null, data: [] };
  stream.on('data', (chunk) => {
    backup.header ??= chunk.header;
    backup.data.push(chunk.data);
  });
  backup.ended = new Promise((done) => {
    stream.on('error', (error) => done(error));
    stream.on('end', () => done(null));
  });
  return backup;
}

const callHooks = (client, method, request) => client.call(client.hooks, method, request, { metadata: { 'raftogram-forward': '1' } });
const hooksOf = async (client) => (await callHooks(client, 'ListHooks', { channelId: 'trimmed' })).hooks;

// All that clients can see of a node.
async function contentsOf(cluster, node) {
  const client = cluster.client(node);
  const patient = { deadline: 30000 };
  const { channels } = await client.channels({}, patient);
  return {
    channels,
    messages: await Promise.all(channels.map(({ channelId }) => client.all(channelId, patient))),
    keys: (await client.keys({}, patient)).keys,
    marks: (await client.call(client.messenger, 'ListUnread', { readerId: 'ann' }, patient)).rows,
  };
}

describe('a cluster with a backup', () => {
  let cluster;
  let dir;
  let file;
  let saved;
  let contents;
  const attached = []; // FILES, as they are stored
  let unattached;
  let hooks; // as they are listed
  let webhooks; // the section of the configuration
  const delivered = []; // to the outgoing hook: cluster id and sequence
  const receiver = createServer(async (request, response) => {
    let body = '';
    for await (const piece of request) body += piece;
    const { clusterId, message } = JSON.parse(body);
    delivered.push({ clusterId, sequence: message.sequence });
    response.end();
  });
  const others = []; // clusters that were restored
  const make = async (size) => {
    const made = await Cluster.create({ size, extra: webhooks });
    others.push(made);
    return made;
  };

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'backup-'));
    file = join(dir, 'first.backup');
    await once(receiver.listen(0, '127.0.0.1'), 'listening');
    const host = `127.0.0.1:${receiver.address().port}`;
    webhooks = `webhooks: {allowed_hosts: ["${host}"]}`;
    // A wiped node needs a snapshot.
    cluster = await Cluster.start({ extra: `raft: {snapshot_interval: 1s, snapshot_threshold: 100, trailing_logs: 50}\n${WITH_FILES}\n${webhooks}` });
    const client = cluster.client(await cluster.leader());
    await client.createChannel({ channelId: 'empty', name: 'Nobody wrote' });
    await client.createChannel({ channelId: 'großes "Café"', name: 'names\nof any kind' });
    await fill(cluster, { channelId: 'many', count: 2500, bytes: 700 });
    for (const [name, bytes] of FILES) attached.push(await upload(cluster.nodes[0], 'großes "Café"', bytes, { name }));
    unattached = await upload(cluster.nodes[0], 'empty', randomBytes(100));
    for (let i = 0; i < 100; i += 1) {
      const fileIds = i === 7 ? attached.map(({ fileId }) => fileId) : [];
      await client.send({ channelId: 'großes "Café"', authorId: `author ${i}`, payload: Buffer.from([i, 0, 255]), clientMessageId: i % 2 ? `id-${i}` : '', fileIds });
    }
    await client.createChannel({ channelId: 'trimmed', retention: { maxMessages: '5' } });
    for (let i = 0; i < 8; i += 1) await client.send({ channelId: 'trimmed', payload: Buffer.from('x'), clientMessageId: `t-${i}` });
    const { path } = await callHooks(client, 'CreateIncomingHook', { channelId: 'trimmed', name: 'in "1"' });
    await callHooks(client, 'CreateOutgoingHook', { channelId: 'trimmed', name: 'out', url: `http://${host}/secret-path` });
    await callHooks(client, 'PostToHook', { secret: path.split('/').at(-1), content: 'posted' });
    await until('the position of the delivery', async () => (await hooksOf(client)).some((hook) => hook.deliveredSequence === '9'));
    hooks = await hooksOf(client);
    await client.call(client.messenger, 'MarkRead', { readerId: 'ann', channelId: 'many', sequence: '7' });
    await client.propose({ op: 'SET', key: 'a key', value: 'a "value"' });
    await client.propose({ op: 'SET', key: 'gone', value: 'x' });
    await client.propose({ op: 'DELETE', key: 'gone' });
    contents = await contentsOf(cluster, await cluster.leader());
    saved = await save(file, cluster.followersOf(await cluster.leader())[0]);
  });
  after(async () => {
    for (const one of [cluster, ...others]) await one?.destroy();
    receiver.close();
    rmSync(dir, { recursive: true, force: true });
  });

  const verify = (node) => cluster.client(node).call(cluster.client(node).cluster, 'Verify', {}, { deadline: 20000 });
  const addresses = () => cluster.nodes.map(({ grpc }) => grpc).join();
  const differs = async (node) => /^raftogram_state_differs (\d)$/m.exec(await (await fetch(`http://${node.http}/metrics`)).text())[1];

  test('is told what the file is: all that was acknowledged, saved from a follower', async () => {
    const { clusterId } = await cluster.status(cluster.nodes[0]);
    const { takenUnixMs, stateHash, index, term, ...rest } = saved;
    assert.deepEqual(rest, { file, format: 1, clusterId, channelCount: '4', messageCount: '2605', valueCount: '1', sizeBytes: String(statSync(file).size), bucketFiles: null });
    assert.ok(Math.abs(Date.now() - Number(takenUnixMs)) < 600000);
    assert.match(stateHash, /^[0-9a-f]{16}$/);
    assert.ok(Number(index) > 2600 && Number(term) > 0);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    assert.deepEqual(JSON.parse(await succeed('backup', 'info', file, '-o', 'json')), saved);
    assert.match((await succeed('backup', 'info', file)).toString(), /^messages +2605$/m);
    for (const node of cluster.nodes) assert.deepEqual(entries(join(node.dataDir, 'backup')), []);
  });

  test('has it exported as it was, one object a line', async () => {
    const all = await rows(file);
    const pick = (type) => all.filter((row) => row.type === type);
    const facts = ({ channelId, name, lastSequence }) => ({ channelId, name, lastSequence });
    assert.deepEqual(pick('channel').map(facts), contents.channels.map(facts));
    assert.deepEqual(pick('key'), [{ type: 'key', key: 'a key', value: 'a "value"' }]);
    const messages = contents.messages.flatMap((list, i) => list.map(({ payload, ...message }) =>
      ({ ...message, channelId: contents.channels[i].channelId, payload: payload.toString('base64') })));
    const exported = pick('message');
    assert.equal(exported.length, messages.length);
    messages.forEach(({ buttons, linkPreviews, ...message }, i) => {
      assert.deepEqual(exported[i].linkPreviews ?? [], linkPreviews);
      assert.deepEqual(exported[i].buttons ?? [], buttons);
      for (const [name, value] of Object.entries(message)) assert.deepEqual(exported[i][name], value, name);
    });
    assert.deepEqual(exported.filter((row) => row.isFromHook).map((row) => row.authorId), ['hook:in "1"']);
    const outgoing = { url: `http://127.0.0.1:${receiver.address().port}`, format: 'JSON', deliveredSequence: '9', lastError: '' };
    assert.deepEqual(pick('hook'), hooks.map(({ hookId, name, isIncoming }) =>
      ({ type: 'hook', hookId, channelId: 'trimmed', name, creatorId: '', isIncoming, ...(isIncoming ? {} : outgoing) })));
  });

  test('has its files exported by their ids, and only into the directory', async () => {
    const out = join(dir, 'files');
    const assertExports = async () => {
      const text = (await succeed('backup', 'export', file, '-files', out)).toString();
      assert.deepEqual(text.split('\n').slice(0, -1).flatMap((line) => JSON.parse(line).files ?? []), attached);
      assert.deepEqual(entries(out).sort(), attached.map(({ fileId }) => fileId).sort());
      for (const { fileId, name } of attached) assert.ok(readFileSync(join(out, fileId)).equals(FILES.get(name)), name);
    };
    await assertExports();
    assert.deepEqual([out, join(out, attached[0].fileId)].map((path) => statSync(path).mode & 0o777), [0o700, 0o600]);
    rmSync(join(out, attached[0].fileId));
    for (const suffix of ['', '.partial']) symlinkSync(join(dir, 'outside'), join(out, attached[0].fileId + suffix));
    await assertExports();
    assert.ok(!existsSync(join(dir, 'outside')));

    const { code, stdout, stderr } = await ctl('backup', 'export', file, '-files', file);
    assert.deepEqual([code, stdout.length], [1, 0]);
    assert.match(stderr, /cannot write files to .*first\.backup: Not a directory/);
    assert.equal((await ctl('backup', 'verify', file, '-files', out)).code, 2);
  });

  // tests/unit/backup tries many more places.
  test('finds it cut, longer, or with a flipped byte', async () => {
    await succeed('backup', 'verify', file);
    const whole = readFileSync(file);
    const bad = join(dir, 'bad.backup');
    const refused = async (what) => {
      const { code, stderr } = await ctl('backup', 'verify', bad);
      assert.equal(code, 1, what);
      assert.match(stderr, /^raftogramctl: .*bad\.backup: .+\n$/);
    };
    for (const place of [17, whole.length >> 1, whole.length - 40, whole.indexOf(FILES.get(attached[0].name).subarray(0, 64))]) {
      const copy = Buffer.from(whole);
      copy[place] ^= 1 << (place % 8);
      writeFileSync(bad, copy);
      await refused(`byte ${place} of ${whole.length}`);
    }
    writeFileSync(bad, Buffer.concat([whole, Buffer.from('x')]));
    await refused('longer');
    for (const size of [whole.length - 1, whole.length >> 1, 0]) {
      truncateSync(bad, size);
      await refused(`${size} bytes`);
      for (const verb of ['info', 'export']) assert.equal((await ctl('backup', verb, bad)).code, 1, `${verb} of ${size} bytes`);
    }
    assert.equal((await ctl('backup', 'verify', join(dir, 'absent'))).code, 1);
    assert.equal((await ctl('backup', 'burn', file)).code, 2);
  });

  test('exports no row of a file with a flipped bit', async () => {
    const bytes = readFileSync(file);
    bytes[bytes.indexOf('a "value"')] ^= 1; // keys are exported last
    writeFileSync(join(dir, 'flipped'), bytes);
    const { code, stdout } = await ctl('backup', 'export', join(dir, 'flipped'));
    assert.deepEqual([code, stdout.length], [1, 0]);
  });

  test('neither replaces a pipe nor writes into a file that another has put there', async () => {
    const [pipe, planted] = ['pipe', 'planted'].map((name) => join(dir, name));
    spawnSync('mkfifo', [pipe]);
    assert.match((await ctl('backup', 'save', pipe, '-addr', addresses())).stderr, /no regular file/);
    writeFileSync(`${planted}.partial`, '', { mode: 0o644 });
    await save(planted, cluster.nodes[0]);
    assert.equal(statSync(planted).mode & 0o777, 0o600);
  });

  test('gives the same contents on stdout, to any gRPC client, and from every node', async () => {
    const [node, other, third] = cluster.nodes;
    const piped = join(dir, 'piped.backup');
    writeFileSync(piped, await succeed('backup', 'save', '-', '-addr', node.grpc));
    const backup = readBackup(cluster.client(other));
    assert.equal(await backup.ended, null);
    const own = join(dir, 'own.backup');
    writeFileSync(own, Buffer.concat(backup.data));
    assert.equal(backup.header.stateHash, saved.stateHash);
    assert.equal((await save(join(dir, 'third.backup'), third)).stateHash, saved.stateHash);
    const line = `'${CTL}' backup save '${join(dir, 'shown.backup')}' -addr ${node.grpc}`;
    const terminal = spawnSync('script', ['-qec', line, '/dev/null'], { env: { ...process.env, SHELL: '/bin/bash' }, encoding: 'utf8' });
    assert.match(terminal.stdout, /the node copies its store.*saving \[[ #]{24}\] +\d+ % +\S+ \w+ of \S+ MiB +\S+ \w+\/s/s);
    assert.equal((await ctl('backup', 'save', join(dir, 'shown.backup'), '-addr', node.grpc)).stderr, '');
    for (const path of [piped, own]) {
      assert.equal(JSON.parse(await succeed('backup', 'verify', path, '-o', 'json')).stateHash, saved.stateHash);
    }
  });

  test('makes one at a time on a node, and a client that goes frees it', async () => {
    const [node] = cluster.nodes;
    // On one connection they arrive in order, and the first has a store to copy.
    const first = readBackup(cluster.client(node));
    const busy = await readBackup(cluster.client(node)).ended;
    assert.equal(busy.code, grpc.status.RESOURCE_EXHAUSTED);
    assert.equal(errorDetails(busy).info.reason, 'BACKUP_RUNNING');
    first.stream.cancel();
    await until('the next one to be made', async () => (await ctl('backup', 'save', join(dir, 'next'), '-addr', node.grpc)).code === 0);
  });

  test('makes them exact at one index while writes go on, and whole or not at all when killed', async () => {
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'busy' });
    const senders = new Senders(cluster, { channelId: 'busy', count: 4 });
    await until('some messages', () => senders.acknowledged.size > 100, { timeout: 60000 });
    const acknowledged = senders.acknowledged.size;
    const busy = join(dir, 'busy.backup');
    await save(busy, cluster.nodes[0]);
    for (const wait of [10, 40, 100]) {
      const name = join(dir, `killed-${wait}.backup`);
      const command = start('backup', 'save', name, '-addr', cluster.nodes[1].grpc);
      await delay(wait);
      command.child.kill('SIGKILL');
      await command.exited;
      if (existsSync(name)) await succeed('backup', 'verify', name);
    }
    await senders.stop();
    await senders.verify();
    await succeed('backup', 'verify', busy);
    const messages = (await rows(busy)).filter((row) => row.type === 'message' && row.channelId === 'busy');
    assert.ok(messages.length >= acknowledged, `${messages.length} of at least ${acknowledged}`);
    messages.forEach((message, i) => assert.equal(message.sequence, String(i + 1)));
    assert.equal((await ctl('backup', 'save', join(dir, 'no', 'such', 'folder'), '-addr', cluster.nodes[0].grpc)).code, 1);
    assert.equal((await ctl('backup', 'save', join(dir, 'x'), '-addr', '127.0.0.1:1', '-timeout', '300ms')).code, 3);
    assert.deepEqual(entries(dir).filter((name) => /^x/.test(name)), []);
  });

  for (const size of [1, 5]) {
    test(`is restored from three nodes into ${size}: a new cluster with the same contents`, async () => {
      const made = await make(size);
      for (const { code, stdout, stderr } of await Promise.all(made.nodes.map((node) => restore(node, file, '-keep-credentials')))) {
        assert.equal(code, 0, stderr);
        assert.match(stdout, /4 channels, 2605 messages and 1 keys are restored/);
      }
      made.startAll();
      const leader = await made.leader({ timeout: 60000 });
      const client = made.client(leader);
      for (const node of made.nodes) assert.deepEqual(await contentsOf(made, node), contents, node.id);
      for (const node of made.nodes) await assertServes(node, [...attached, unattached]);
      const { clusterId } = await made.status(leader);
      assert.notEqual(clusterId, saved.clusterId);
      const kept = ({ lastError, ...hook }) => hook; // an error is known only to the leader that saw it
      assert.deepEqual((await hooksOf(client)).map(kept), hooks.map(kept));
      const channelId = 'großes "Café"';
      const subscription = client.subscribe({ channelId, afterSequence: '5', clusterId: saved.clusterId });
      await until('the old cursor to be refused', () => subscription.isEnded);
      assert.equal(errorDetails(subscription.error).info.reason, 'CLUSTER_CHANGED');
      const send = (id, clientMessageId) => client.send({ channelId: id, payload: Buffer.from('x'), clientMessageId });
      assert.deepEqual(await send(channelId, 'id-41'), { sequence: '42', deduplicated: true });
      assert.deepEqual(await send(channelId, 'new'), { sequence: '101', deduplicated: false });
      // The message is gone, its id is not; and the limit waits, as after every restore.
      assert.deepEqual(await send('trimmed', 't-1'), { sequence: '2', deduplicated: true });
      await send('trimmed', '');
      assert.deepEqual((await client.all('trimmed')).map(({ sequence }) => sequence), ['5', '6', '7', '8', '9', '10']);
      const first = await until('a delivery', () => delivered.find((each) => each.clusterId === clusterId));
      assert.equal(first.sequence, '10', 'the outgoing hook goes on from its position');
      // What was restored outlives restarts, and a wiped node gets all of it.
      const now = await contentsOf(made, leader);
      const node = made.nodes.at(-1);
      await made.kill(node.index);
      if (size > 1) rmSync(node.dataDir, { recursive: true });
      made.startNode(node.index);
      await made.ready(node, { timeout: 60000 });
      assert.deepEqual(await contentsOf(made, node), now);
      await assertServes(node, attached);
      await made.destroy();
      others.splice(others.indexOf(made), 1);
    });
  }

  test('is restored into an empty data_dir only, which stays empty when that fails or is killed', async () => {
    const [node] = (await make(1)).nodes;
    const bad = join(dir, 'bad.backup');
    const whole = readFileSync(file);
    whole[whole.length >> 1] ^= 4;
    writeFileSync(bad, whole);
    for (const path of [bad, join(dir, 'absent'), node.configPath]) {
      const { code, stderr } = await restore(node, path);
      assert.equal(code, 1);
      assert.match(stderr, /^raftogram: [^\n]+\n$/);
      assert.deepEqual(entries(node.dataDir), []);
    }
    for (const wait of [10, 30, 60]) {
      const run = new Process('restore', ['-config', node.configPath, '-restore', file]);
      await delay(wait);
      await run.stop('SIGKILL');
      assert.ok(['', 'restored'].includes(entries(node.dataDir).join()));
      rmSync(node.dataDir, { recursive: true, force: true });
    }
    assert.equal((await restore(node, file)).code, 0);
    const { code, stderr } = await restore(node, file);
    assert.equal(code, 1);
    assert.match(stderr, /not empty/);
  });

  test('is not restored from different files: the nodes refuse each other, and say why', async () => {
    const made = await make(3);
    const [first, second, third] = made.nodes;
    const later = join(dir, 'later.backup');
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'later' });
    await save(later, cluster.nodes[0]);
    const results = await Promise.all([restore(first, file), restore(second, file), restore(third, later)]);
    assert.deepEqual(results.map(({ code }) => code), [0, 0, 0]);
    made.startAll();
    const refusals = ['peer_stream_refused', 'refused_by_peer'];
    await first.process.event(refusals, { reason: /different backups.*same file/ });
    await third.process.event(refusals, { reason: /different backups/ });
    await made.kill(third.index);
    rmSync(third.dataDir, { recursive: true });
    made.startNode(third.index);
    await first.process.event(refusals, { reason: /node3 was not.*same file/ });
    assert.equal((await made.status(first)).clusterId, '');
    await made.kill(third.index);
    rmSync(third.dataDir, { recursive: true });
    assert.equal((await restore(third, file)).code, 0);
    made.startNode(third.index);
    await made.leader();
    assert.deepEqual(await contentsOf(made, third), contents);
  });

  test('takes no vote from a node that was restored alone beside it, and fills it', async () => {
    const leader = await cluster.leader();
    const [node, other] = cluster.followersOf(leader);
    const message = { channelId: 'trimmed', payload: Buffer.from('after the backup'), clientMessageId: 'after' };
    const { sequence } = await cluster.client(leader).send(message);
    await cluster.kill(node.index);
    await cluster.kill(leader.index);
    rmSync(node.dataDir, { recursive: true });
    assert.equal((await restore(node, file)).code, 0);
    cluster.startNode(node.index);
    await node.process.event('restore_meets_other_cluster');
    // Its vote would make a majority.
    await electionsFail(other, 3);
    assert.equal((await cluster.status(other)).hasQuorum, false);
    cluster.startNode(leader.index);
    await node.process.event('restore_set_aside');
    await cluster.ready(node, { timeout: 60000 });
    assert.deepEqual(await contentsOf(cluster, node), await contentsOf(cluster, await cluster.leader()));
    assert.deepEqual(await cluster.client(await cluster.leader()).send(message), { sequence, deduplicated: true });
  });

  test('compares the contents of all nodes at one index, asked anywhere, also under load', async () => {
    await until('all to answer', async () => (await ctl('verify', '-addr', addresses())).code === 0);
    const results = [];
    let hashes;
    // A new leader's jobs may still change the contents between two of these calls.
    await until('each node and a backup to report one hash', async () => {
      hashes = new Set([(await save(join(dir, `same-${results.length}.backup`), cluster.nodes[2])).stateHash]);
      for (const node of cluster.nodes) {
        results.push(await verify(node));
        for (const { stateHash } of results.at(-1).members) hashes.add(stateHash);
      }
      return hashes.size === 1;
    });
    for (const { index, isConsistent, members } of results) {
      assert.equal(isConsistent, true);
      assert.deepEqual(members.map((member) => [member.nodeId, member.error, member.index]), cluster.nodes.map(({ id }) => [id, '', index]));
    }
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'verified' });
    const senders = new Senders(cluster, { channelId: 'verified', count: 4 });
    await until('some messages', () => senders.acknowledged.size > 50, { timeout: 60000 });
    const busy = await verify(cluster.nodes[1]);
    await senders.stop();
    assert.equal(busy.isConsistent, true);
    assert.ok(!hashes.has(busy.members[0].stateHash), 'other contents have another hash');
  });

  test('finds by itself that one node holds something else, and is mended by emptying that node', async () => {
    const leader = await cluster.leader();
    const [node] = cluster.followersOf(leader);
    await verify(leader); // then all is in the stores
    await cluster.kill(node.index);
    const partial = await verify(leader);
    assert.deepEqual(partial.members.filter(({ error }) => error !== '').map(({ nodeId }) => nodeId), [node.id]);
    assert.equal((await ctl('verify', '-addr', addresses())).code, 3);
    const altered = spawnSync(join(BUILD, 'raftogram-alter-store'), [join(node.dataDir, 'store'), 'a key', 'another value'], { encoding: 'utf8' });
    assert.equal(altered.status, 0, altered.stderr);
    cluster.startNode(node.index);
    await until('all nodes to say so', async () => (await Promise.all(cluster.nodes.map(differs))).join('') === '111', { timeout: 60000 });
    const { code, stderr } = await ctl('verify', '-addr', addresses());
    assert.equal(code, 1);
    assert.match(stderr, /the nodes hold different contents at entry \d+/);
    const { isConsistent, members } = await verify(leader);
    assert.equal(isConsistent, false);
    const hashOf = (one) => members[one.index].stateHash;
    assert.deepEqual(cluster.nodes.filter((one) => hashOf(one) !== hashOf(leader)), [node]);
    await cluster.kill(node.index);
    rmSync(node.dataDir, { recursive: true });
    cluster.startNode(node.index);
    await cluster.ready(node, { timeout: 60000 });
    await until('all to agree', async () => (await ctl('verify', '-addr', addresses())).code === 0);
    await until('all nodes to say so', async () => (await Promise.all(cluster.nodes.map(differs))).join('') === '000');
  });
});
