// The leader's job, without logins, on a node whose clock the test sets.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOUR_MS, setClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { call } from '../lib/http.mjs';

test('the trash outlasts a restart, and is emptied after defaults.trash', async (t) => {
  const cluster = await Cluster.create({ size: 1, extra: 'defaults: {trash: 2h}' });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  const startAt = async (errorMs) => {
    if (node.process?.isRunning) await cluster.stopNode(0);
    setClock(node, errorMs);
    cluster.startAll();
    await cluster.ready(await cluster.leader());
  };
  const ask = async (method, request) => (await call(node, `Messenger/${method}`, request)).json;
  const listed = async () => (await ask('ListTrash')).channels.map(({ channel }) => channel.channelId);
  await startAt(0);
  for (const channelId of ['again', 'due']) {
    await ask('CreateChannel', { channelId });
    await ask('TrashChannel', { channelId });
  }
  await startAt(HOUR_MS);
  assert.deepEqual([await listed(), (await ask('ListChannels')).channels], [['again', 'due'], []]);
  await ask('RestoreChannel', { channelId: 'again' });
  await ask('TrashChannel', { channelId: 'again' });
  await startAt(2.5 * HOUR_MS);
  await until('the deletion', async () => !(await listed()).includes('due'));
  assert.deepEqual(await listed(), ['again']);
  assert.equal((await ask('CreateChannel', { channelId: 'due' })).created, true);
});
