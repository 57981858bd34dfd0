// After Compact no file of a node contains what was deleted before it.
// Long: it compacts stores.
import assert from 'node:assert/strict';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { LeadingClient } from '../lib/leading.mjs';
import { refusal } from '../lib/messenger.mjs';
import { compact, ctl, filesWith, purge, statusOf } from '../lib/space.mjs';

const of = (channelId, text, more = {}) => ({ channelId, authorId: 'ann', payload: Buffer.from(text), ...more });
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));

describe('Compact', () => {
  let cluster;
  let client;
  before(async () => {
    cluster = await Cluster.start({ size: 3 });
    client = new LeadingClient(cluster, await cluster.leader());
  });
  after(() => cluster.destroy());

  const holders = (text, nodes = cluster.nodes) => nodes.flatMap((node) => filesWith(node.dataDir, text));
  const stored = (text) =>
    until(`the stores to hold ${text}`, () =>
      cluster.running.every((node) => filesWith(join(node.dataDir, 'store'), text).length > 0),
    );
  async function compactAll() {
    const { code, stderr } = await ctl(cluster, 'compact');
    assert.equal(code, 0, stderr);
    return stderr;
  }

  test('erases every kind of deleted text from all files, and keeps the rest over a crash', async () => {
    const channels = ['kept', 'purged', 'trimmed', 'dropped'];
    for (const channelId of channels)
      await client.createChannel({ channelId, name: channelId === 'dropped' ? 'GONE-name' : '' });
    // Interleaved and of many sizes, so that deleted and kept rows share pages and overflow pages.
    const text = (channelId, i) =>
      (channelId === 'kept' && i % 2 === 0 ? `KEPT-${i} ` : `GONE-${channelId} `).repeat(1 + (i ** 3 % 401));
    await client.sendAll(range(100, (i) => channels.map((channelId) => of(channelId, text(channelId, i)))).flat());
    await client.send(of('kept', 'GONE-edit', { kind: 'EDIT', targetSequence: 2 }));
    await Promise.all(
      range(300, (i) => client.propose({ op: 'SET', key: `GONE-key-${i}`, value: 'GONE-value '.repeat(20) })),
    );
    await Promise.all(range(300, (i) => client.propose({ op: 'SET', key: `key-${i}`, value: 'GONE-overwritten' })));
    await client.send(of('trimmed', 'KEPT-newest'));
    await stored('KEPT-newest');

    await client.sendAll(range(50, (i) => of('kept', '', { kind: 'DELETE', targetSequence: 2 * i + 2 })));
    await Promise.all(range(300, (i) => client.propose({ op: 'DELETE', key: `GONE-key-${i}` })));
    await Promise.all(range(300, (i) => client.propose({ op: 'SET', key: `key-${i}`, value: 'new' })));
    await purge(client, 'purged');
    await client.call(client.messenger, 'UpdateChannel', { channelId: 'trimmed', retention: { maxMessages: 1 } });
    await client.call(client.messenger, 'DeleteChannel', { channelId: 'dropped' });
    const history = await client.all('kept');

    assert.equal(await compactAll(), '');
    assert.deepEqual(holders('GONE'), []);
    await Promise.all(cluster.nodes.map((node) => cluster.kill(node.index)));
    cluster.startAll();
    await cluster.leader();
    assert.deepEqual(await client.all('kept'), history);
    assert.deepEqual(holders('GONE'), []);
    assert.equal((await ctl(cluster, 'verify')).code, 0);
  });

  test('erases a large purge at once while clients send', async () => {
    await client.createChannel({ channelId: 'large' });
    for (let i = 0; i < 40; i += 1) await client.sendAll(range(1000, () => of('large', 'GONE-large')));
    await client.send(of('large', 'GONE-last'));
    await stored('GONE-last');
    await purge(client, 'large');
    let isDone = false;
    const compacted = compactAll().finally(() => {
      isDone = true;
    });
    let sent = 0;
    for (; !isDone; sent += 1) await client.send(of('large', 'during', { clientMessageId: `${sent}` }));
    await compacted;
    assert.deepEqual(holders('GONE'), []);
    assert.equal((await client.history({ channelId: 'large', afterSequence: 40000 + sent })).messages.length, 1);
  });

  test('fills a follower behind the cut by snapshot, and erases that snapshot in turn', async () => {
    const leader = await cluster.leader();
    const [behind] = cluster.followersOf(leader);
    await cluster.stopNode(behind.index);
    const { sequence } = await client.send(of('kept', 'GONE-snapshot'));
    for (const node of cluster.running) await compact(cluster.client(node));
    cluster.startNode(behind.index);
    await until(
      'it to install a snapshot',
      async () => filesWith(behind.dataDir, 'GONE-snapshot').length > 0 && (await statusOf(behind)).is_ready,
    );
    assert.ok(holders('GONE-snapshot').some((path) => path.includes('/snapshots/')));

    await client.send(of('kept', '', { kind: 'DELETE', targetSequence: sequence }));
    await compactAll();
    assert.deepEqual(holders('GONE'), []);
  });

  test('reports quarantined folders and leaves them alone', async () => {
    const [node] = cluster.nodes;
    const folder = join(node.dataDir, 'damaged-1');
    mkdirSync(folder);
    writeFileSync(join(folder, 'data.mdb'), 'QUARANTINED');
    assert.deepEqual(await compact(cluster.client(node)), { damagedFolders: [folder] });
    const { code, stderr } = await ctl(cluster, 'compact', node.id);
    assert.equal(code, 0);
    assert.ok(stderr.includes(folder), stderr);
    await node.process.event('damaged_not_erased');
    assert.equal(holders('QUARANTINED').length, 1);
  });

  test('goes on to the other nodes if one is down', async () => {
    const [down] = cluster.followersOf(await cluster.leader());
    await cluster.stopNode(down.index);
    const { code, stdout, stderr } = await ctl(cluster, 'compact');
    assert.equal(code, 3);
    assert.ok(stderr.includes(down.id), stderr);
    for (const { id } of cluster.running) assert.ok(stdout.includes(id), stdout);
    await cluster.ready(cluster.startNode(down.index));
  });

  test('only compacts the store, and fails, on a node that cannot learn what was deleted', async () => {
    const [alone, ...others] = cluster.nodes;
    await Promise.all(others.map((node) => cluster.kill(node.index)));
    const inode = () => statSync(join(alone.dataDir, 'store', 'data.mdb')).ino;
    const old = inode();
    assert.deepEqual(await refusal(compact(cluster.client(alone))), { code: 'UNAVAILABLE', reason: 'NO_QUORUM' });
    assert.notEqual(inode(), old);
  });
});
