// After EraseUser, the nodes remove the person's data from their disks without a further command.
// Long: it waits for the nodes' turns.
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { upload } from '../lib/files.mjs';
import { canMount, mountDisk, needs, unmountDisk } from '../lib/needs.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { filesWith } from '../lib/space.mjs';

async function start(t, options) {
  const team = await Team.create(options);
  t.after(() => team.destroy());
  await team.start();
  return team;
}

// Resolves to the message's sequence.
async function post(team, person, text, contents) {
  const file = await upload(await team.cluster.leader(), 'a', Buffer.from(contents), { headers: person });
  const request = { channelId: 'a', payload: Buffer.from(text), fileIds: [file.fileId] };
  return (await team.call(person, 'SendMessage', request)).sequence;
}

async function erase(team, userId) {
  await team.call(team.root, 'SetDisabled', { userId, isDisabled: true });
  await team.call(team.root, 'EraseUser', { userId, eraseMessages: true });
}

const finished = (node) =>
  until(`${node.id} to erase`, () => node.process.events('disk_erasure_finished')[0], { timeout: 60000 });

for (const maxFormat of [0, 13]) {
  test(`two erasures share one turn on each node, also on one that was down (max_format ${maxFormat})`, async (t) => {
    const team = await start(t, { maxFormat, extra: 'files: {quota: 4MiB}\nsearch: {enabled: true}' });
    const { cluster } = team;
    const MARKS = ['xevetext', 'yevefile', 'zfaytext', 'qfayfile'];
    await post(team, await team.join('eve', ['member']), MARKS[0], MARKS[1]);
    await post(team, await team.join('fay', ['member']), MARKS[2], MARKS[3]);
    await post(team, team.root, 'keptword', 'keptfile');
    const marksOn = (node) => MARKS.filter((mark) => filesWith(node.dataDir, mark).length > 0);
    const finds = async (node, query) => (await team.grpc(node, team.root, 'SearchMessages', { query })).hits.length;
    for (const node of cluster.nodes) {
      await until(`the index of ${node.id}`, () => finds(node, 'keptword'));
      assert.deepEqual(marksOn(node), MARKS);
    }
    const leader = await cluster.leader();
    const [follower, down] = cluster.followersOf(leader);
    await cluster.stopNode(down.index);

    await erase(team, 'eve');
    await erase(team, 'fay');
    await finished(leader);
    const timeOf = (node, event) => Date.parse(node.process.events(event)[0].time);
    assert.ok(timeOf(follower, 'disk_erasure_finished') < timeOf(leader, 'erased'), 'the leader is last');
    await finished(cluster.startNode(down.index));
    for (const node of cluster.nodes) {
      assert.deepEqual(marksOn(node), [], node.id);
      assert.equal(node.process.events('erased').length, 1);
      assert.notDeepEqual(filesWith(node.dataDir, 'keptfile'), []);
      await until(`the new index of ${node.id}`, () => finds(node, 'keptword'));
    }
  });
}

test('the work survives a kill, and Compact makes it needless', async (t) => {
  const team = await start(t, { size: 1, extra: 'files: {quota: 4MiB}' });
  const { cluster } = team;
  const [node] = cluster.nodes;
  await post(team, await team.join('eve', ['member']), 'xevetext', 'yevefile');
  await erase(team, 'eve');
  await cluster.kill(0);
  assert.notDeepEqual(filesWith(node.dataDir, 'xevetext'), []);
  await finished(cluster.startNode(0));
  assert.deepEqual(filesWith(node.dataDir, 'xevetext'), []);

  await team.call(team.root, 'EraseUser', { userId: 'eve', eraseMessages: true });
  const client = cluster.client(node);
  await client.call(client.cluster, 'Compact', {});
  await until('the second erasure', () => node.process.events('disk_erasure_finished').length === 2);
  assert.equal(node.process.events('erased').length, 2);
});

test("the person's objects leave S3, and those that others have deleted are kept", async (t) => {
  const store = await MockS3.start();
  t.after(() => store.destroy());
  const team = await start(t, { size: 1, extra: store.section() });
  await post(team, await team.join('eve', ['member']), 'mine', 'of eve');
  const [ofEve] = await until('her object', () => store.objects.size > 0 && [...store.objects.keys()]);
  const targetSequence = await post(team, team.root, 'deleted', 'of root');
  await team.call(team.root, 'SendMessage', { channelId: 'a', kind: 'DELETE', targetSequence });
  assert.equal(store.objects.size, 2);
  await erase(team, 'eve');
  await finished(team.cluster.nodes[0]);
  await until('her object to go', () => !store.objects.has(ofEve));
  assert.equal(store.objects.size, 1);
});

test(
  'a node without the space says so, leaves its log alone, and erases once it has it',
  needs(canMount(), 'may not mount'),
  async (t) => {
    const MiB = 1 << 20;
    const team = await Team.create({ size: 1, extra: 'files: {quota: 64MiB}' });
    const [node] = team.cluster.nodes;
    mkdirSync(node.dataDir, { recursive: true });
    assert.equal(mountDisk(node.dataDir, 256 * MiB).status, 0);
    t.after(async () => {
      await node.process.stop();
      unmountDisk(node.dataDir);
      await team.destroy();
    });
    await team.start();
    for (let i = 0; i < 2; i++) await post(team, team.root, 'large', Buffer.alloc(24 * MiB, i));
    await post(team, await team.join('eve', ['member']), 'xevetext', 'yevefile');
    const client = team.cluster.client(node);
    await client.call(client.cluster, 'Compact', {}); // the files are in the store then
    const { bavail, bsize } = statfsSync(node.dataDir);
    const filler = join(node.dataDir, 'filler');
    writeFileSync(filler, Buffer.alloc(bavail * bsize - 40 * MiB));
    await erase(team, 'eve');
    await node.process.event('disk_erasure_failed');
    const { warnings, snapshotIndex } = await client.status();
    assert.match(warnings.join(), /ERASURE PENDING.*free space/);
    assert.equal(Number(snapshotIndex), node.process.events('erased')[0].index);
    rmSync(filler);
    await finished(node);
    assert.deepEqual(filesWith(node.dataDir, 'xevetext'), []);
  },
);

test('a snapshot may come from a node that has not erased yet, so its receiver does it again', async (t) => {
  const team = await start(t, { extra: 'raft: {trailing_logs: 1}' });
  const { cluster } = team;
  await team.join('eve', ['member']);
  await erase(team, 'eve');
  const [behind] = cluster.followersOf(await cluster.leader());
  await finished(behind);
  await cluster.stopNode(behind.index);
  for (const channelId of ['b', 'c', 'd']) await team.call(team.root, 'CreateChannel', { channelId });
  for (const client of cluster.running.map((node) => cluster.client(node)))
    await client.call(client.cluster, 'Compact', {});
  await cluster.startNode(behind.index).process.event('snapshot_installed');
  await finished(behind);
});
