// Channels whose policy refuses a message, and channels that are made private.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { assertError } from './lib/drivers.mjs';
import { Scene, numbered } from './lib/scene.mjs';

describe('managed channels', () => {
  const scene = new Scene({ size: 3, extra: '  accounts: {enabled: true}' });

  async function bot(driver) {
    const subject = scene.name('bot');
    await scene.call('CreateBot', { userId: subject, roles: ['member'] });
    const { token } = await scene.call('CreateToken', { userId: subject, name: 'test' });
    return scene.connect(driver, { subject, token });
  }

  const restrict = (channelId) => scene.call('SetChannelPolicy', { channelId, policy: { posting: 'RESTRICTED' } });
  const makePrivate = async (channelId, { subject }) =>
    (await scene.call('MakeChannelPrivate', { channelId, memberIds: [subject] })).channel.channelId;

  // Every third message goes to `refusing`.
  async function assertFailAlone(client, refusing, expected) {
    const open = await scene.channel();
    const messages = numbered(60).map((text, i) => ({ channel: i % 3 === 1 ? refusing : open, text }));
    const results = await client.call('send', { messages });
    for (const { error } of results.filter((_, i) => i % 3 === 1))
      assertError(error, { ...expected, unknown: undefined });
    assert.deepEqual(
      (await client.call('history', { channel: open })).map(({ text }) => text),
      messages.filter(({ channel }) => channel === open).map(({ text }) => text),
    );
  }

  scene.test('restricted messages fail alone, and the others keep their order', async (driver) => {
    const channel = await scene.channel();
    await restrict(channel);
    await assertFailAlone(await bot(driver), channel, { code: 'PERMISSION_DENIED', reason: 'CHANNEL_RESTRICTED' });
  });

  scene.test('a restricted reply fails once, and blocks no later message', async (driver) => {
    const client = await bot(driver);
    const channel = await scene.channel([`@${client.subject} first`, 'second']);
    await restrict(channel);
    const start = () => client.start('consume', { channel, replies: ['pong'] });
    assertError(await start().error(), { reason: 'CHANNEL_RESTRICTED' });
    const consumer = start();
    await consumer.received('second');
    await consumer.cancel();
    assert.deepEqual(consumer.texts, ['second']);
  });

  scene.test('messages to the former id of a private channel fail alone, and name the new one', async (driver) => {
    const client = await bot(driver);
    const channel = await scene.channel();
    const movedTo = await makePrivate(channel, client);
    await assertFailAlone(client, channel, { code: 'NOT_FOUND', reason: 'CHANNEL_MOVED', movedTo });
    assert.deepEqual(await client.call('history', { channel: movedTo }), []);
  });

  scene.test('a move ends a subscription as lost access, with the new id', async (driver) => {
    const client = await bot(driver);
    const channel = await scene.channel();
    const subscription = client.start('subscribe', { channel });
    await subscription.opened();
    const movedTo = await makePrivate(channel, client);
    assertError(await subscription.error(), { type: 'accessLost', reason: 'CHANNEL_MOVED', channel, movedTo });
  });

  scene.test('a move ends the consumer of that channel, with the new id', async (driver) => {
    const client = await bot(driver);
    const channel = await scene.channel(['first']);
    const consumer = client.start('consume', { channel });
    await consumer.received('first');
    const movedTo = await makePrivate(channel, client);
    assertError(await consumer.error(), { type: 'accessLost', reason: 'CHANNEL_MOVED', channel, movedTo });
  });

  scene.test('a message that comes again under the new id is not answered twice', async (driver) => {
    const client = await bot(driver);
    const text = `@${client.subject} ping`;
    const channel = await scene.channel([text]);
    const answer = async (source) => {
      const consumer = client.start('consume', { ...source, replies: ['pong'], step: true });
      await consumer.received(text);
      await consumer.cancel(); // leaves it unfinished
    };
    await answer({ channel });
    const movedTo = await makePrivate(channel, client);
    for (const source of [{ channel: movedTo }, { inbox: true }]) await answer(source);
    assert.deepEqual(
      (await client.call('history', { channel: movedTo })).map((message) => message.text).filter(Boolean),
      [text, 'pong'],
    );
  });

  scene.test('a consumer of all channels is told the new id, and continues under it', async (driver) => {
    const client = await bot(driver);
    const [before, after] = [scene.name('before'), scene.name('after')];
    const channel = await scene.channel([before]);
    const consumer = client.start('consume', { onGap: true });
    await consumer.received(before);
    const channelId = await makePrivate(channel, client);
    await scene.stock.send({ channelId, payload: Buffer.from(after) });
    await consumer.received(after);
    const gap = () => consumer.gaps.find((each) => each.channel === channel);
    await consumer.until('the gap', gap);
    assertError(gap(), { type: 'accessLost', reason: 'CHANNEL_MOVED', movedTo: channelId });
    await consumer.cancel();
  });
});
