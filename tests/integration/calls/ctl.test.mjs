// Calls for operators: the subcommand call, what init says about the firewall, and the secret of a TURN server.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, DAEMON } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';

test('call show lists the participants in the order in which they joined', async (t) => {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  cluster.startAll();
  const node = await cluster.leader();
  const show = (/** @type {string[]} */ ...more) => ctl(['-addr', node.grpc, 'call', 'show', 'general', ...more]);
  const client = cluster.client(node);
  const calls = client.stubs.find((/** @type {object} */ stub) => 'JoinCall' in stub);
  await client.createChannel({ channelId: 'general' });
  assert.equal((await show()).stdout, 'general has no call\n');
  assert.deepEqual(JSON.parse((await show('-o', 'json')).stdout), { call: null });

  await client.call(calls, 'JoinCall', { channelId: 'general', userId: 'bob' });
  const { participantId } = await client.call(calls, 'JoinCall', { channelId: 'general', userId: 'ann' });
  await client.call(calls, 'SetCallMedia', { channelId: 'general', userId: 'ann', participantId, hasCamera: true });
  assert.match((await show()).stdout, /^USER +CAMERA +SCREEN +CALL STARTED\nbob +no +no +20.*\nann +yes +no +20.*\n$/);
  const { call } = JSON.parse((await show('-o', 'json')).stdout);
  assert.equal(call.participants[1].participantId, participantId);

  const { stderr } = await ctl(['-addr', node.grpc, 'call', 'show', 'absent'], { code: 1 });
  assert.match(stderr, /absent/);
});

test('init names the UDP port of each host, and writes no key that the previous release lacks', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const { stdout } = await ctl(['init', join(dir, 'cluster'), 'node1=chat.example.com']);
  assert.match(stdout, /chat\.example\.com: 8080\/tcp, 8080\/udp, .* 7000\/tcp only to other nodes/);
  assert.doesNotMatch(readFileSync(join(dir, 'cluster/node1/raftogram.yaml'), 'utf8'), /^calls:/m);
});

test("-check-config reads the TURN server's secret, and never prints it", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const secret = join(dir, 'secret');
  const extra = `calls: {turn: {urls: ["turn:127.0.0.1:3478"], secret_file: ${secret}}}\n`;
  const cluster = await Cluster.create({ size: 1, dir, extra });
  t.after(() => cluster.destroy());
  const check = () =>
    spawnSync(DAEMON, ['-config', cluster.nodes[0].configPath, '-check-config'], { encoding: 'utf8' });
  assert.match(check().stderr, /calls\.turn\.secret_file: /);
  writeFileSync(secret, 'hunter2\nmore\n', { mode: 0o600 });
  const { stderr } = check();
  assert.match(stderr, /must be one line of 1 to 1024 bytes/);
  assert.doesNotMatch(stderr, /hunter2/);
  writeFileSync(secret, 'hunter2\n');
  assert.equal(check().status, 0);
});
