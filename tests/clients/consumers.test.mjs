// Consumers: read marks, replies, mentions and gaps.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { Driver, assertError } from './lib/drivers.mjs';
import { Scene, numbered } from './lib/scene.mjs';

const SUBSCRIPTIONS_MAX = 5;

// For each name: the texts that mention it, and those that do not.
const MENTIONS = {
  ann: [
    [
      '@ann',
      'hi @ann!',
      '@ANN',
      '(@ann)',
      '@ann, @bob',
      '@anna @ann',
      '@ann.',
      "@ann's",
      '@ann-',
      '@ann- x',
      'a\n@ann\nb',
      '-@ann',
      '@@ann',
      '«@ann»',
      '@ann…',
      '👍@ann👍',
      '@ann、',
      '@ann\u00a0x',
    ],
    [
      'ann',
      '@',
      '@an',
      '@ ann',
      '@anna',
      '@ann1',
      '@ann_',
      '@ann-lee',
      '@ann-é',
      '@anné',
      'é@ann',
      '@annさん',
      'bob@ann',
      '_@ann',
      '1@ann',
      'https://example.com/@ann',
      '@ann\u0301',
    ],
  ],
  'Kim Lée': [
    ['@Kim Lée', 'so, @kim lée?'],
    ['@Kim', '@Kim Lées', '@Kim  Lée', '@KIM LÉE', '@\u212aim Lée'],
  ],
  'c++.bot': [
    ['@c++.bot', '@C++.BOT: go'],
    ['@cc.bot', '@c++xbot'],
  ],
};

const replyId = (...parts) => `re-${createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 32)}`;

describe('a consumer', { concurrency: 4 }, () => {
  const scene = new Scene({
    size: 1,
    extra: `limits: {max_subscriptions_per_connection: ${SUBSCRIPTIONS_MAX}, per_client: {subscriptions: ${SUBSCRIPTIONS_MAX}}}`,
  });

  const textsIn = (consumer, channel) =>
    consumer.messages.filter((each) => each.channel === channel && each.kind === 'MESSAGE').map(({ text }) => text);

  // A guest can read only the private channel, so its consumer of all channels is independent of the other tests.
  async function guest(driver, isOfAll) {
    const client = await scene.connect(driver, { role: 'guest' });
    const channel = await scene.privateChannel(client.subject);
    return { client, channel, scope: isOfAll ? {} : { channel } };
  }

  for (const [kind, isOfAll] of [
    ['of one channel', false],
    ['of all channels', true],
  ]) {
    scene.test(`${kind} does not answer twice after kill -9, or when it repeats a failed reply`, async (driver) => {
      const subject = scene.name('bot');
      const channel = await scene.privateChannel(subject);
      await scene.say(channel, `@${subject} ping`);
      const fields = { ...(isOfAll ? {} : { channel }), replies: ['pong', 'again'] };

      const doomed = new Driver(driver.name);
      let first;
      try {
        first = (await scene.connect(doomed, { subject, role: 'guest' })).start('consume', {
          ...fields,
          step: true,
          failFirst: true,
        });
        await first.received(`@${subject} ping`);
      } finally {
        await doomed.kill();
      }
      assert.equal(await scene.mark(channel, subject), 0, 'the message was not finished');

      const second = (await scene.connect(driver, { subject, role: 'guest' })).start('consume', fields);
      await second.received(`@${subject} ping`);
      await second.cancel();
      for (const { events } of [first, second]) assert.deepEqual(events[0].replies, [2, 3]);
      const answers = (await scene.stock.all(channel)).slice(1);
      assert.deepEqual(
        answers.map(({ authorId, payload, clientMessageId }) => [authorId, payload.toString(), clientMessageId]),
        fields.replies.map((text, i) => [subject, text, replyId(subject, channel, 1, i + 1)]),
      );
    });

    scene.test(`${kind} marks what is finished, and resumes there`, async (driver) => {
      const { client, channel, scope } = await guest(driver, isOfAll);
      await scene.say(channel, ...numbered(5));
      const first = client.start('consume', { ...scope, step: true });
      for (const text of numbered(2)) {
        await first.received(text);
        await client.call('continue', { target: first.id });
      }
      await first.received('m3');
      await first.cancel();
      assert.deepEqual(first.texts, numbered(3));
      assert.equal(await scene.mark(channel, client.subject), 2, 'closing flushes the mark');

      const second = client.start('consume', scope);
      await until(
        'the mark to be written in the background',
        async () => (await scene.mark(channel, client.subject)) === 5,
      );
      await second.cancel();
      assert.deepEqual(second.texts, ['m3', 'm4', 'm5']);
    });

    scene.test(`${kind} tells its gap handler of a trimmed mark, and goes on`, async (driver) => {
      const { client, channel, scope } = await guest(driver, isOfAll);
      await scene.say(channel, ...numbered(5));
      await scene.call('MarkRead', { channelId: channel, readerId: client.subject, sequence: 1 });
      await scene.purge(channel, 3);
      const trimmed = { type: 'trimmed', channel, first: 4, last: 5 };
      const lenient = client.start('consume', { ...scope, onGap: true });
      await lenient.received('m5');
      await lenient.cancel();
      assertError(lenient.events[0].gap ?? {}, trimmed);
      assert.deepEqual([lenient.gaps.length, lenient.texts], [1, ['m4', 'm5']]);
    });
  }

  scene.test(
    'without a gap handler, of one channel ends at a trimmed mark, and of all logs it and goes on',
    async (driver) => {
      const { client, channel, scope } = await guest(driver, false);
      await scene.say(channel, ...numbered(5));
      await scene.call('MarkRead', { channelId: channel, readerId: client.subject, sequence: 1 });
      await scene.purge(channel, 3);
      const one = client.start('consume', scope);
      assertError(await one.error(), { type: 'trimmed', channel, first: 4, last: 5 });
      assert.deepEqual(one.events, []);

      const all = client.start('consume', {});
      await all.received('m5');
      await all.cancel();
      assert.deepEqual(all.texts, ['m4', 'm5']);
      await until('the gap to be logged', () => driver.stderr.includes(`skipping a gap in ${channel}`));
    },
  );

  scene.test('of one channel ends when it loses access', async (driver) => {
    const { client, channel, scope } = await guest(driver, false);
    await scene.say(channel, 'm1');
    const consumer = client.start('consume', scope);
    await consumer.received('m1');
    await scene.call('RemoveChannelMember', { channelId: channel, userId: client.subject });
    assertError(await consumer.error(), { type: 'accessLost', channel });
  });

  scene.test('of all channels drops one that it may no longer read, and takes up new ones', async (driver) => {
    const { client, channel } = await guest(driver, true);
    await scene.say(channel, 'm1');
    const consumer = client.start('consume', { onGap: true });
    await consumer.received('m1');
    await scene.call('RemoveChannelMember', { channelId: channel, userId: client.subject });
    await consumer.until('the gap', () => consumer.gaps.length > 0);
    const next = await scene.privateChannel(client.subject);
    await scene.say(next, 'm2');
    await consumer.received('m2');
    await consumer.cancel();
    assert.equal(consumer.gaps.length, 1);
    assertError(consumer.gaps[0], { type: 'accessLost', channel });
  });

  scene.test('of all channels reads more channels than it may subscribe to', async (driver) => {
    const create = () => Promise.all(numbered(SUBSCRIPTIONS_MAX).map(() => scene.channel(numbered(3), 'news')));
    const old = await create();
    const consumer = (await scene.connect(driver, { role: 'news' })).start('consume');
    await consumer.received('m1');
    const channels = [...old, ...(await create())];
    for (const channel of channels) await scene.say(channel, 'm4');
    await consumer.until('all messages', () => channels.every((channel) => textsIn(consumer, channel).includes('m4')));
    await consumer.cancel();
    for (const channel of channels) assert.deepEqual(textsIn(consumer, channel), numbered(4));
  });

  scene.test('may have another name only with send_as', async (driver) => {
    const name = scene.name('worker');
    const channel = await scene.channel([`@${name}`]);
    const member = await scene.connect(driver);
    assertError(await member.start('consume', { name, channel }).error(), { reason: 'AUTHOR_MISMATCH' });
    const consumer = (await scene.connect(driver, { role: 'backend' })).start('consume', {
      name,
      channel,
      replies: ['pong'],
    });
    await until('the mark', async () => (await scene.mark(channel, name)) >= 1);
    await consumer.cancel();
    const [, { authorId, clientMessageId }] = await scene.stock.all(channel);
    assert.deepEqual([authorId, clientMessageId], [name, replyId(name, channel, 1, 1)]);
  });

  for (const [name, [mentioning, others]] of Object.entries(MENTIONS)) {
    scene.test(`finds the same mentions of "${name}" as the server`, async (driver) => {
      const channel = await scene.channel([...mentioning, ...others]);
      assert.equal(Number((await scene.unread(channel, name)).mentions), mentioning.length);

      const payload = Buffer.from(`@${name}`);
      await scene.say(channel, '@here', '@channel');
      await scene.stock.send({ channelId: channel, payload, authorId: name });
      for (const kind of ['EDIT', 'REACTION'])
        await scene.stock.send({ channelId: channel, payload, kind, targetSequence: mentioning.length + 1 });
      const { sequence } = await scene.stock.send({ channelId: channel, payload });
      await scene.stock.send({ channelId: channel, kind: 'DELETE', targetSequence: sequence });
      await scene.say(channel, 'end');

      const consumer = (await scene.connect(driver, { role: 'backend' })).start('consume', { name, channel });
      await consumer.received('end');
      await consumer.cancel();
      assert.deepEqual(
        consumer.events.filter(({ mentions }) => mentions).map(({ message }) => message.text),
        mentioning,
      );
    });
  }
});
