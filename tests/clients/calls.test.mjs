// The rest of the API, over TLS: history, channels, members, files, search, keys and the generated stubs.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { sha256 } from '../integration/lib/files.mjs';
import { assertError } from './lib/drivers.mjs';
import { Scene, numbered, sequences } from './lib/scene.mjs';

// More than the largest page.
const MANY = 1100;

describe('calls to a follower', { concurrency: 4 }, () => {
  const scene = new Scene({ size: 3, hasTls: true, extra: 'files: {quota: 1GiB}\nsearch: {enabled: true}' });

  const connect = (driver, role = 'author') =>
    scene.connect(driver, {
      role,
      nodes: scene.cluster.followersOf(scene.cluster.knownLeader).slice(0, 1),
      discovery: false,
    });

  async function transfer(client, size) {
    const channel = await scene.channel();
    const bytes = randomBytes(size);
    const path = join(scene.dir, scene.name('file'));
    writeFileSync(path, bytes);
    const file = await client.call('upload', { channel, name: 'größe.bin', contentType: 'application/x-test', path });
    assert.deepEqual([file.size ?? 0, file.sha256], [size, sha256(bytes)]);
    await client.send({ channel, text: 'attached', files: [file.id] });
    const [
      {
        files: [{ name, contentType }],
      },
    ] = await scene.stock.all(channel);
    assert.deepEqual([name, contentType], ['größe.bin', 'application/x-test']);
    assert.deepEqual((await client.call('history', { channel }))[0].files, [file.id]);
    await client.call('download', { file: file.id, path: `${path}.copy` });
    assert.ok(readFileSync(`${path}.copy`).equals(bytes));
  }

  scene.test('a transfer may take longer than a silent node is waited for', async (driver) => {
    await transfer(await scene.connectByRelay(driver, { bytesPerSecond: 256 << 10 }), 1 << 20);
  });

  scene.test('files are uploaded, attached and downloaded', async (driver) => {
    const client = await connect(driver);
    for (const size of [0, 5 << 20]) await transfer(client, size);
    assertError(
      await client.start('download', { file: '0'.repeat(32), path: join(scene.dir, scene.name('file')) }).error(),
      { type: 'error', code: 'NOT_FOUND', reason: 'FILE_NOT_FOUND' },
    );
  });

  test('history, search and channels go through all pages', async () => {
    const channel = await scene.channel(numbered(MANY).map((text) => `needle ${text}`));
    const listed = [];
    while (listed.length < MANY)
      listed.push(...(await Promise.all(numbered(100).map(() => scene.channel([], 'listed')))));
    await scene.each(async (driver) => {
      const client = await connect(driver, 'reader');
      const history = async (after) =>
        (await client.call('history', { channel, after })).map(({ sequence }) => sequence);
      assert.deepEqual(await history(), sequences(MANY));
      assert.deepEqual(await history(MANY - 2), [MANY - 1, MANY]);
      const backwards = async (before) =>
        (await client.call('historyBefore', { channel, before })).map(({ sequence }) => sequence);
      assert.deepEqual(await backwards(), sequences(MANY).reverse());
      assert.deepEqual(await backwards(3), [2, 1]);
      assert.deepEqual(await client.call('channels', { prefix: 'listed-' }), listed.sort());
      const hits = await until(
        'the index',
        async () => {
          const found = await client.call('search', { query: 'needle', channel });
          return found.length >= MANY && found;
        },
        { every: 200 },
      );
      assert.deepEqual(
        hits,
        sequences(MANY)
          .reverse()
          .map((sequence) => ({ channel, sequence, text: `needle m${sequence}` })),
      );
    });
  });

  scene.test('messages keep their text, kind and target', async (driver) => {
    const client = await connect(driver);
    const channel = scene.name('größe');
    for (let i = 0; i < 2; i += 1) await client.call('createChannel', { channel });
    const text = '\ufeffgrüß "dich"\n\u0000👍';
    const sent = [
      { text },
      { text: 'reply', target: 1 },
      { text: '👍', kind: 'REACTION', target: 1 },
      { text: 'edited', kind: 'EDIT', target: 1 },
      { kind: 'DELETE', target: 2 },
    ];
    for (const [i, message] of sent.entries()) await client.send({ channel, id: `id${i}`, ...message });
    sent[1] = { target: 1, isDeleted: true };
    assert.deepEqual(
      (await client.call('history', { channel })).map(
        ({ files: _files, mentioned: _mentioned, ...message }) => message,
      ),
      sent.map((message, i) => ({
        channel,
        sequence: i + 1,
        author: client.subject,
        id: `id${i}`,
        kind: 'MESSAGE',
        buttons: [],
        ...message,
      })),
    );
    assert.equal((await scene.stored(channel))[0], text);
  });

  scene.test('a channel is named after its id, and can be deleted', async (driver) => {
    const client = await connect(driver, 'operator');
    const channel = `${scene.name('brief')}.`;
    const names = async () => (await scene.call('ListChannels', { prefix: channel })).channels.map(({ name }) => name);
    await client.call('createChannel', { channel });
    assert.deepEqual(await names(), [channel]);
    await client.call('deleteChannel', { channel });
    assert.deepEqual(await names(), []);
  });

  scene.test('private channels have members', async (driver) => {
    const client = await connect(driver);
    const users = numbered(MANY);
    const { channel } = await client.call('createPrivate', { name: 'room', members: users.slice(0, 600) });
    await client.call('addMembers', { channel, users: users.slice(600) });
    await client.call('removeMember', { channel, user: users.pop() });
    assert.deepEqual(await client.call('members', { channel }), [client.subject, ...users].sort());
  });

  scene.test('two people have one direct channel', async (driver) => {
    const [ann, bob] = [await connect(driver), await connect(driver)];
    const { channel } = await ann.call('openDirect', { users: [bob.subject] });
    assert.deepEqual(await bob.call('openDirect', { users: [ann.subject] }), { channel });
    await ann.send({ channel, text: 'psst' });
    assert.equal((await bob.call('history', { channel })).at(-1).text, 'psst');
  });

  scene.test('keys are set, read and deleted', async (driver) => {
    const client = await connect(driver);
    const key = scene.name('"key" ü');
    assert.deepEqual(await client.call('kvGet', { key }), {});
    await client.call('kvSet', { key, value: 'a "value"\n👍' });
    assert.deepEqual(await client.call('kvGet', { key }), { found: true, value: 'a "value"\n👍' });
    await client.call('kvSet', { key, value: '' });
    assert.deepEqual(await client.call('kvGet', { key }), { found: true });
    await client.call('kvDelete', { key });
    assert.deepEqual(await client.call('kvGet', { key }), {});
    const member = await connect(driver, 'member');
    assertError(await member.start('kvSet', { key, value: 'x' }).error(), {
      type: 'error',
      code: 'PERMISSION_DENIED',
      unknown: undefined,
    });
  });

  scene.test("the generated stubs have the client's token and ask for forwarding", async (driver) => {
    const client = await connect(driver);
    assert.deepEqual(await client.call('rawSetTopic', { channel: await scene.channel(), topic: 'raw' }), {
      topic: 'raw',
    });
  });
});
