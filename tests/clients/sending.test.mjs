// Sending: order, batches, rejections, and what a caller learns when a response is lost.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { assertError } from './lib/drivers.mjs';
import { Scene, deadNode, numbered, sequences } from './lib/scene.mjs';

const sequencesOf = (results) => results.map(({ sequence, error }) => sequence ?? error);

describe('sending', () => {
  const scene = new Scene({ size: 1 });

  // A client with an open connection, which gets no more responses on it.
  async function muted(driver, options) {
    const client = await scene.connectByRelay(driver, options);
    const channel = await scene.channel();
    await client.send({ channel, text: 'm1' });
    client.relay.mute();
    return { client, channel, relay: client.relay };
  }

  const isStored = (channel, text) =>
    until(`"${text}" to be stored`, async () => (await scene.stored(channel)).includes(text));

  const commitIndex = async () => Number((await scene.stock.status()).commitIndex);

  test('many sends at once keep their order, and are batched', async () => {
    const COUNT = 2500;
    const first = await commitIndex();
    await scene.each(async (driver) => {
      const channel = await scene.channel();
      const client = await scene.connect(driver, { role: 'sender' });
      assert.deepEqual(sequencesOf(await client.sendAll(channel, numbered(COUNT))), sequences(COUNT));
      const messages = await scene.stock.all(channel);
      assert.deepEqual(
        messages.map(({ payload }) => payload.toString()),
        numbered(COUNT),
      );
      assert.equal(
        new Set(messages.map(({ clientMessageId }) => clientMessageId)).size,
        COUNT,
        'each has an id of its own',
      );
    });
    assert.ok((await commitIndex()) - first < COUNT, 'a library has used a log entry for each message');
  });

  scene.test('a batch stays within the size limit of a request', async (driver) => {
    const texts = numbered(40).map((text) => text.padEnd(60000, '"'));
    const client = await scene.connect(driver);
    assert.deepEqual(sequencesOf(await client.sendAll(await scene.channel(), texts)), sequences(40));
  });

  scene.test("the caller's id is kept, so a repeat gets the first sequence", async (driver) => {
    const channel = await scene.channel();
    const client = await scene.connect(driver);
    const results = await client.call('send', { messages: ['a', 'b', 'a'].map((id) => ({ channel, text: id, id })) });
    assert.deepEqual(sequencesOf(results), [1, 2, 1]);
    assert.equal(await client.send({ channel, text: 'b', id: 'b' }), 2);
    assert.deepEqual(await scene.stored(channel), ['a', 'b']);
  });

  scene.test('a rejected message fails alone', async (driver) => {
    const channel = await scene.channel();
    const client = await scene.connect(driver);
    const invalid = [
      [
        { channel: 'absent', text: 'x' },
        { code: 'NOT_FOUND', reason: 'CHANNEL_NOT_FOUND' },
      ],
      [
        { channel, text: 'x', kind: 'EDIT', target: 9999 },
        { code: 'NOT_FOUND', reason: 'TARGET_NOT_FOUND' },
      ],
      [
        { channel, text: 'x', author: 'someone else' },
        { code: 'PERMISSION_DENIED', reason: 'AUTHOR_MISMATCH' },
      ],
      [{ channel, text: 'x', id: 'i'.repeat(5000) }, { code: 'INVALID_ARGUMENT' }],
      [
        { channel, text: 'x'.repeat(70000) },
        { code: 'INVALID_ARGUMENT', reason: 'PAYLOAD_TOO_LARGE' },
      ],
      [{ channel, text: 'x'.repeat(2 << 20) }, { code: 'INVALID_ARGUMENT' }],
      [{ channel, text: 'x'.repeat(17 << 20) }, { code: 'INVALID_ARGUMENT' }],
      [{ channel: 'a\0b', text: 'x' }, { code: 'INVALID_ARGUMENT' }],
      [{ channel: '', text: 'x' }, { code: 'INVALID_ARGUMENT' }],
      [{ channel, text: 'x', files: Array(200000).fill('') }, { code: 'INVALID_ARGUMENT' }],
    ];
    const messages = invalid.flatMap(([message], i) => [
      message,
      ...numbered(10, 10 * i + 1).map((text) => ({ channel, text })),
    ]);
    const results = await client.call('send', { messages });
    invalid.forEach(([, expected], i) =>
      assertError(results[11 * i].error ?? {}, { type: 'error', unknown: undefined, ...expected }),
    );
    assert.deepEqual(sequencesOf(results.filter((_, i) => i % 11 !== 0)), sequences(10 * invalid.length));
    assert.deepEqual(await scene.stored(channel), numbered(10 * invalid.length));
  });

  test('messages to a missing channel fail together, so they do not hold up the queue', async () => {
    const COUNT = 500;
    const first = await commitIndex();
    await scene.each(async (driver) => {
      const messages = [
        ...numbered(COUNT).map((text) => ({ channel: 'absent', text })),
        { channel: await scene.channel(), text: 'x' },
      ];
      const client = await scene.connect(driver);
      // Isolating these rejections makes the batches small, which must not last.
      await client.call('send', { messages: numbered(4).map((text) => ({ channel: `absent-${text}`, text })) });
      const results = await client.call('send', { messages });
      assert.deepEqual(
        results.map(({ sequence, error }) => sequence ?? error.reason),
        [...Array(COUNT).fill('CHANNEL_NOT_FOUND'), 1],
      );
    });
    assert.ok((await commitIndex()) - first < COUNT, 'a library has used a log entry for each rejection');
  });

  describe('on a bad connection', { concurrency: true }, () => {
    scene.test('the outcome is known if no node was reached', async (driver) => {
      const client = await scene.connect(driver, { nodes: [await deadNode()] });
      assertError(await client.sendError({ channel: 'any', text: 'x' }, { timeoutMs: 500 }), {
        type: 'error',
        unknown: undefined,
      });
    });

    scene.test('messages whose responses were lost are stored once', async (driver) => {
      const { client, channel, relay } = await muted(driver);
      const results = client.sendAll(channel, numbered(300, 2));
      await isStored(channel, 'm2');
      relay.cut();
      assert.deepEqual(sequencesOf(await results), sequences(300, 2));
      assert.deepEqual(await scene.stored(channel), numbered(301));
    });

    scene.test('a silent connection is replaced', async (driver) => {
      const { client, channel } = await muted(driver);
      assert.equal(await client.send({ channel, text: 'm2' }), 2);
      assert.deepEqual(await scene.stored(channel), numbered(2));
    });

    scene.test('the outcome is unknown if the deadline passes without a response', async (driver) => {
      const { client, channel, relay } = await muted(driver);
      relay.refuse();
      const message = { channel, text: 'm2', id: 'mine' };
      assertError(await client.sendError(message, { timeoutMs: 2000 }), { type: 'error', unknown: true });
      await isStored(channel, 'm2');
      relay.cut();
      await relay.up();
      assert.equal(await client.send(message), 2);
    });

    scene.test('the outcome stays unknown if a later attempt is rejected', async (driver) => {
      const { client, channel, relay } = await muted(driver);
      relay.refuse();
      const error = client.sendError({ channel, text: 'm2' });
      await isStored(channel, 'm2');
      await scene.call('DeleteChannel', { channelId: channel });
      relay.cut();
      await relay.up();
      assertError(await error, { reason: 'CHANNEL_NOT_FOUND', unknown: true });
    });

    scene.test('a message is not sent after its deadline', async (driver) => {
      const channel = await scene.channel();
      const client = await scene.connectByRelay(driver);
      client.relay.down();
      await client.sendError({ channel, text: 'late' }, { timeoutMs: 300 });
      await client.relay.up();
      await client.send({ channel, text: 'in time' });
      assert.deepEqual(await scene.stored(channel), ['in time']);
    });

    scene.test('a private channel whose response was lost is created once', async (driver) => {
      const { client, relay } = await muted(driver, { role: 'author' });
      const name = scene.name('room');
      const count = async () =>
        (await scene.call('ListChannels', { limit: 1000 })).channels.filter((each) => each.name === name).length;
      const call = client.start('createPrivate', { name, members: [] });
      await until('the channel', count);
      relay.cut();
      assert.match((await call.result()).channel, /^pv/);
      assert.equal(await count(), 1);
    });

    scene.test('a lost response does not bring back a member who was removed meanwhile', async (driver) => {
      const { client, relay } = await muted(driver);
      const channelId = await scene.privateChannel(client.subject);
      await scene.call('SetChannelOwner', { channelId, userId: client.subject });
      const isMember = async () =>
        (await scene.call('ListChannelMembers', { channelId })).members.some(({ userId }) => userId === 'eve');
      const call = client.start('addMembers', { channel: channelId, users: ['eve'] });
      await until('the new member', isMember);
      await scene.call('RemoveChannelMember', { channelId, userId: 'eve' });
      relay.cut();
      assertError(await call.error(), { type: 'error', unknown: true });
      assert.equal(await isMember(), false);
    });

    scene.test('a lost response does not undo a later topic', async (driver) => {
      const { client, channel, relay } = await muted(driver);
      const topic = async () => (await scene.call('ListChannels', { prefix: channel })).channels[0].topic;
      const call = client.start('rawSetTopic', { channel, topic: 'earlier' });
      await until('the topic', topic);
      await scene.call('SetTopic', { channelId: channel, topic: 'later' });
      relay.cut();
      assertError(await call.error(), { type: 'error', unknown: true });
      assert.equal(await topic(), 'later');
    });

    scene.test('an idempotent write is repeated', async (driver) => {
      const { client, relay } = await muted(driver, { role: 'author' });
      const call = client.start('openDirect', { users: ['eve'] });
      await until('the channel', async () =>
        (await scene.call('ListUnread', { readerId: client.subject, limit: 1000 })).rows.some(
          ({ channelId }) => !channelId.startsWith('channel-'),
        ),
      );
      relay.cut();
      assert.ifError((await call.ended()).error);
    });

    scene.test('a read is repeated', async (driver) => {
      const { client, channel } = await muted(driver);
      assert.equal((await client.call('history', { channel })).length, 1);
    });

    scene.test('behind a proxy, the members are used only if discovery is forced on', async (driver) => {
      const channel = await scene.channel();
      const clients = [await scene.connectByRelay(driver), await scene.connectByRelay(driver, { discovery: true })];
      for (const client of clients) {
        await client.send({ channel, text: 'through the proxy' });
        client.relay.down();
      }
      await clients[0].sendError({ channel, text: 'around it' }, { timeoutMs: 1000 });
      await clients[1].send({ channel, text: 'around it' });
    });

    scene.test('a closed client fails its calls', async (driver) => {
      const client = await scene.connect(driver);
      const subscription = client.start('subscribe', { channel: await scene.channel() });
      await subscription.opened();
      await client.call('close');
      assert.notEqual((await subscription.ended()).error?.type, 'foreign');
    });

    // 0.0.0.0 reaches the same port, but is not a loopback address.
    scene.test('a token is not sent in plain text to another host', async (driver) => {
      const channel = await scene.channel();
      const nodes = [{ [driver.port]: scene.cluster.nodes[0][driver.port].replace('127.0.0.1', '0.0.0.0') }];
      await assert.rejects(
        async () => (await scene.connect(driver, { nodes })).send({ channel, text: 'x' }),
        /TLS|https|wss/,
      );
      assert.deepEqual(await scene.stored(channel), []);
    });
  });
});

describe('sending to many inboxes', () => {
  const scene = new Scene({ size: 1, extra: '  accounts: {enabled: true}' });

  test('a batch that changes too many inbox items is split, in order', async () => {
    const COUNT = 700;
    const mentioned = numbered(50);
    await Promise.all(mentioned.map((userId) => scene.call('CreateBot', { userId, roles: ['member'] })));
    await scene.each(async (driver) => {
      const channel = await scene.channel();
      const client = await scene.connect(driver, { role: 'operator' });
      const messages = numbered(COUNT).map((text) => ({ channel, text, mentioned }));
      assert.deepEqual(sequencesOf(await client.call('send', { messages })), sequences(COUNT));
    });
  });
});
