// raftogram -restore voids tokens, invites and webhooks, unless -keep-credentials is given.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { Client } from '../lib/messenger.mjs';
import { PASSWORD, Person, SETUP_CODE, accountsSection, saveSecret } from '../lib/logins.mjs';

let dir;
let backup;
let invite;
let hook;
let receiver;
const tokenFiles = [];

const create = (size) =>
  Cluster.create({
    size,
    extra: `${accountsSection(dir).replace('send, create', 'send, create, manage')}\nwebhooks: {allowed_hosts: ["${receiver.host}"]}`,
  });
const createOutgoing = (node, person, name) =>
  callHooks(node, person, 'CreateOutgoingHook', { channelId: 'general', name, url: `${receiver.origin}/${name}` });
const postToHook = async (node) =>
  (await fetch(`http://${node.http}${hook.path}`, { method: 'POST', body: 'posted' })).status;

async function callHooks(node, person, method, request) {
  const client = new Client(node.grpc, undefined, { metadata: { authorization: `Bearer ${person.stored.token}` } });
  return client
    .call(client.hooks, method, request, { metadata: { 'raftogram-forward': '1' } })
    .finally(() => client.close());
}

async function restore(node, ...flags) {
  const { code, stdout, stderr } = await runDaemon(['-config', node.configPath, '-restore', backup, ...flags]);
  assert.equal(code, 0, stderr);
  return stdout;
}

before(async () => {
  dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  backup = join(dir, 'backup');
  receiver = await HookReceiver.start();
  const cluster = await create(1);
  try {
    cluster.startAll();
    const ann = new Person(dir);
    await ann.login('ann', '-addr', cluster.nodes[0].grpc, '-invite', SETUP_CODE);
    await ann.run(['create', 'general']);
    await ann.run(['send', 'general', 'kept']);
    await ann.run(['user', 'bot', 'ci', '-roles', 'member']);
    tokenFiles.push(
      saveSecret(dir, 'session', ann.stored.token),
      saveSecret(dir, 'api', (await ann.json('token', 'create', 'a', 'ci')).token),
    );
    invite = (await ann.json('invite')).code;
    hook = await callHooks(cluster.nodes[0], ann, 'CreateIncomingHook', { channelId: 'general', name: 'ci' });
    await createOutgoing(cluster.nodes[0], ann, 'old');
    await ann.run(['backup', 'save', backup]);
  } finally {
    await cluster.destroy();
  }
});
after(() => {
  receiver.close();
  rmSync(dir, { recursive: true, force: true });
});

test('tokens, invites and hooks are void; accounts, passwords and messages stay', async (t) => {
  const cluster = await create(3);
  t.after(() => cluster.destroy());
  for (const node of cluster.nodes)
    assert.match(await restore(node), /tokens and invites are void.*\nPasswords.* as of the backup/);
  cluster.startAll();
  const at = ['-addr', cluster.nodes[0].grpc];
  const ann = new Person(dir);
  await ann.login('ann', ...at);
  for (const file of tokenFiles) assert.match(await ann.fails(1, ['whoami', '-token-file', file]), /TOKEN_INVALID/);
  for (const code of [invite, SETUP_CODE]) {
    assert.match(await ann.fails(1, ['login', 'bob', '-invite', code], { input: PASSWORD }), /INVITE_INVALID/);
  }
  assert.deepEqual(
    (await ann.json('token', 'list')).tokens.map((token) => token.isCurrent),
    [true],
  );
  assert.match((await ann.run(['history', 'general'])).stdout, /ann +kept/);
  await ann.run(['token', 'create', 'b', 'ci']);
  assert.equal(await postToHook(cluster.nodes[0]), 404);
  const { hooks } = await callHooks(cluster.nodes[0], ann, 'ListHooks', { channelId: 'general' });
  assert.deepEqual(
    hooks.map(({ lastError }) => /restore/.test(lastError)),
    [true, true],
  );
  await createOutgoing(cluster.nodes[0], ann, 'new');
  for (const text of ['one', 'two']) await ann.run(['send', 'general', text]);
  await receiver.received('/new', 2);
  assert.deepEqual(receiver.at('/old'), []);
  for (const { hookId } of hooks) await callHooks(cluster.nodes[0], ann, 'DeleteHook', { hookId });
  await ann.run(['verify']);
  await ann.run(['backup', 'save', join(dir, 'again')]);
  await ann.run(['backup', 'verify', join(dir, 'again')]);
});

test('-keep-credentials keeps them', async (t) => {
  const cluster = await create(1);
  t.after(() => cluster.destroy());
  assert.match(
    await restore(cluster.nodes[0], '-keep-credentials'),
    /tokens and invites stay valid.*\nPasswords.* as of the backup/,
  );
  cluster.startAll();
  const at = ['-addr', cluster.nodes[0].grpc];
  const bob = new Person(dir);
  for (const file of tokenFiles) await bob.run(['history', 'general', ...at, '-token-file', file]);
  await bob.login('bob', ...at, '-invite', invite);
  assert.equal(await postToHook(cluster.nodes[0]), 200);
  await receiver.received('/old', 1);
});

test('nodes restored with and without the flag form no cluster', async (t) => {
  const cluster = await create(3);
  t.after(() => cluster.destroy());
  for (const node of cluster.nodes) await restore(node, ...(node.index === 0 ? ['-keep-credentials'] : []));
  cluster.startAll();
  await cluster.nodes[0].process.event(['peer_stream_refused', 'refused_by_peer'], { reason: /-keep-credentials/ });
  assert.match(
    await new Person(dir).fails(3, ['login', 'ann', '-addr', cluster.nodes[1].grpc, '-timeout', '1s'], {
      input: PASSWORD,
    }),
    /unavailable/,
  );
});

test('the flag without -restore is a usage error', async () => {
  const { code, stderr } = await runDaemon(['-keep-credentials']);
  assert.equal(code, 2);
  assert.match(stderr, /needs -restore/);
});
