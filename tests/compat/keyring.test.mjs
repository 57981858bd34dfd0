// Tickets and unsubscribe links during an upgrade from 0.2.0, which has no keyring.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Backup, addApp, issue, mailedPerson, redeem, unsubscribe } from '../integration/keyring/from_backup.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { Mailing } from '../integration/notifications/mailing.mjs';
import { RELEASES, TODAY, require } from './lib/builds.mjs';

const WebSocket = require('ws');
const release = RELEASES.find(({ name }) => name === '0.2.0');

test('URLs work across releases, and a backup of 0.2.0 makes none once its last node has stopped', async (t) => {
  const mailing = await Mailing.start(
    3,
    'slack: {enabled: true}\nfiles: {quota: 8MiB, max_bytes: 1MiB}\n',
    release.daemon,
  );
  t.after(() => mailing.destroy());
  const {
    team,
    team: { cluster },
  } = mailing;
  const [first, second, last] = cluster.nodes;
  const { token, directId } = await addApp(team);
  const bob = await mailedPerson(mailing, 'bob');
  const early = await issue(first, token);
  const backup = await Backup.save(team);
  const useBackup = (node) =>
    Promise.all([
      ...backup.tickets(token, directId).map((path) => redeem(node, path)),
      unsubscribe(node, backup.stopCode(bob)),
    ]);
  assert.deepEqual(await useBackup(first), [101, 200, 200, 200]);

  const restart = async (node, build) => {
    await cluster.stopNode(node.index);
    node.program = build.daemon;
    await cluster.ready(cluster.startNode(node.index));
    await until('both streams', () => node.process.events('peer_stream_began').length >= 2);
    await cluster.leader();
  };
  await restart(first, TODAY);
  cluster.limitFormat(second, 11); // announces what 0.2.0 does, and must not be taken for it
  await restart(second, TODAY);
  await until('an upgraded leader', async () => {
    const leader = await cluster.leader();
    if (leader === last) await cluster.client(leader).transfer(first.id);
    return leader !== last;
  });
  assert.deepEqual([await redeem(first, early), await unsubscribe(first, bob.code)], [200, 200]);
  assert.equal(await unsubscribe(last, (await mailedPerson(mailing, 'cyd')).code), 200);

  const socket = new WebSocket(`ws://${first.http}${await issue(last, token, 'apps.connections.open')}`);
  t.after(() => socket.terminate());
  let url;
  socket.on('message', (data) => {
    url ??= JSON.parse(data).payload?.response_url;
  });
  await once(socket, 'message');
  await team.call(team.root, 'RunCommand', { channelId: 'a', name: 'deploy' });
  const response = new URL(await until('the command', () => url)).pathname;
  socket.terminate();
  const sealed = [await issue(first, token, 'apps.connections.open'), await issue(first, token), response];
  assert.deepEqual(await Promise.all(sealed.map((path) => redeem(last, path))), [101, 200, 200]);

  await cluster.kill(last.index);
  await until('the end of unsealed URLs', async () => (await unsubscribe(first, bob.code)) === 403);
  await restart(last, TODAY);
  for (const node of cluster.nodes) assert.deepEqual(await useBackup(node), [401, 401, 404, 403]);
  assert.equal(await redeem(last, response), 200);

  await restart(last, release); // the format has not been raised
  assert.equal(await redeem(last, response), 200);
});
