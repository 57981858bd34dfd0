// A restored cluster deletes nothing by retention for a week.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';

test('limits of age and of size wait, and then apply', async (t) => {
  const team = await Team.create({ size: 1, auth: '    boss: {channels: {"*": [read, send, create, manage]}}' });
  t.after(() => team.destroy());
  const { cluster } = team;
  const [node] = cluster.nodes;
  setClock(node, 0);
  await team.start();
  await team.join('bob', ['boss']);
  const call = async (method, request) => team.call(await team.login('bob'), method, request);
  const say = (channelId) => call('SendMessage', { channelId, payload: Buffer.from('text') });
  const limits = { aged: { maxAgeMs: DAY_MS }, sized: { maxMessages: 2 } };
  const counts = () =>
    Promise.all(
      Object.keys(limits).map(async (channelId) => (await call('ReadHistory', { channelId })).messages.length),
    );
  const pauseMs = async () => Number((await call('GetRetentionPolicy')).pausedUntilUnixMs);
  for (const [channelId, retention] of Object.entries(limits)) {
    await call('CreateChannel', { channelId, retention });
    for (let i = 0; i < 2; i += 1) await say(channelId);
  }
  assert.equal(await pauseMs(), 0);

  const file = join(cluster.dir, 'saved');
  const token = saveSecret(cluster.dir, 'token', team.operator.authorization.slice('Bearer '.length));
  await ctl(['backup', 'save', file, '-addr', node.grpc, '-token-file', token]);
  await cluster.stopNode(0);
  rmSync(node.dataDir, { recursive: true });
  assert.equal((await runDaemon(['-config', node.configPath, '-restore', file])).code, 0);
  // A single voter believes a jump of its clock only at a start.
  const startAt = async (days) => {
    if (node.process.isRunning) await cluster.stopNode(0);
    setClock(node, days * DAY_MS);
    cluster.startAll();
    await until('a login', () => team.login('bob'));
  };
  await startAt(0);
  assert.ok(Math.abs((await pauseMs()) - Date.now() - 7 * DAY_MS) < 600000);

  await startAt(6);
  for (const channelId of Object.keys(limits)) await say(channelId);
  assert.deepEqual(await counts(), [3, 3]);

  await startAt(7.5);
  await until('the trimming', async () => assert.deepEqual(await counts(), [0, 2]) ?? true);
  assert.equal(await pauseMs(), 0);
});
