// On a terminal, raftogramctl asks before a step that cannot be undone. Without one, destroying data needs -yes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ctl, onTerminal } from '../lib/ctl.mjs';
import { upload } from '../lib/files.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { change, create, listed } from '../lib/schedules.mjs';
import { FLOOR } from '../lib/formats.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

let flags;

const { team } = sharedTeam(
  { size: 1, maxFormat: FLOOR, auth: '    manager: {channels: {"*": [read, manage]}}', extra: 'files: {quota: 64MiB}' },
  async () => {
    await team.cluster.liftMaxFormat();
    await team.cluster.leader();
    const token = saveSecret(team.cluster.dir, 'token', team.issuer.token('operator', ['admin', 'manager']));
    flags = ['-addr', team.cluster.nodes[0].grpc, '-timeout', '40s', '-token-file', token];
  },
);

const json = async (...args) => JSON.parse((await ctl([...flags, ...args, '-o', 'json'])).stdout);

const decline = (...args) => onTerminal('no', [...flags, ...args], 1);
const needsYes = async (args) => assert.match((await ctl(args, { code: 2 })).stderr, /for good[^]*needs -yes/);
const accept = (...args) => onTerminal('yes', [...flags, ...args], 0);
const runUnasked = (...args) => onTerminal('no', [...flags, ...args], 0);

test('upgrade finalize asks while the rollback is open', async () => {
  await runUnasked('upgrade', 'finalize', '-dry-run');
  assert.match(await decline('upgrade', 'finalize'), /ends the rollback/);
  assert.equal((await json('upgrade', 'status')).rollback, 'open');
  await accept('upgrade', 'finalize');
  assert.equal((await json('upgrade', 'status')).rollback, 'closed');
  await runUnasked('upgrade', 'finalize');
});

test('channel update asks before a limit removes messages', async () => {
  const update = ['channel', 'update', 'a'];
  for (const text of ['one', 'two']) await json('send', 'a', text);
  assert.match(await decline(...update, '-max-age', '6min'), /messages of a from before 20\d\d-/);
  assert.match(await decline(...update, '-max-messages', '1'), /oldest messages/);
  assert.match(await decline(...update, '-max-bytes', '1'), /oldest messages/);
  await needsYes([...flags, ...update, '-max-messages', '1']);
  assert.equal((await team.call(team.root, 'ReadHistory', { channelId: 'a' })).messages.length, 2);
  await runUnasked(...update, '-max-messages', '2');
  await runUnasked(...update, '-max-age', '1h', '-yes');
  await runUnasked(...update, '-max-age', '2h');
  await accept(...update, '-max-age', '1h');
});

test('file purge asks', async () => {
  const headers = await team.join('ann');
  const { fileId } = await upload(team.cluster.nodes[0], 'a', Buffer.from('numbers'), { headers });
  await team.call(headers, 'SendMessage', { channelId: 'a', fileIds: [fileId] });
  assert.match(await decline('file', 'purge', 'ann', '-since', '2020-01-01'), /files of ann since 2020-01-01/);
  await needsYes([...flags, 'file', 'purge', 'ann']);
  assert.match(await runUnasked('file', 'purge', 'ann', '-yes'), /Deleted 1 file/);
});

test('user erase asks', async () => {
  await team.join('bob');
  await json('user', 'disable', 'bob');
  assert.match(await decline('user', 'erase', 'bob', '-messages'), /erases bob for good.*all their texts/);
  await needsYes([...flags, 'user', 'erase', 'bob', '-messages']);
  await decline('user', 'erase', 'bob', '-o', 'json');
  await json('user', 'enable', 'bob');
  await json('user', 'disable', 'bob');
  assert.match(await runUnasked('user', 'erase', 'bob', '-yes'), /Erased bob/);
});

test('backup prune asks before -before removes backups', async (t) => {
  const [cluster, node] = await create(t);
  await change(cluster, node);
  const prune = (time) => ['backup', 'prune', '-config', node.configPath, '-before', time];
  const backups = await listed(node);
  await onTerminal('no', prune('2020-01-01'), 0);
  assert.match(await onTerminal('no', prune('1ms'), 1), /up to 1 of the 2 backups/);
  assert.deepEqual(await listed(node), backups);
  await onTerminal('yes', prune('1ms'), 0);
  assert.deepEqual(await listed(node), backups.slice(1));
});

test('file own and backup own ask', async () => {
  for (const subcommand of ['file', 'backup']) {
    assert.match(await decline(subcommand, 'own'), /original/);
    await needsYes([...flags, subcommand, 'own']);
  }
});
