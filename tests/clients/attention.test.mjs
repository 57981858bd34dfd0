// Threads, stored mentions, joining, and consumers of the inbox and from now on, in a cluster with accounts.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Process, ROOT, until } from '../integration/lib/cluster.mjs';
import { Driver, assertError } from './lib/drivers.mjs';
import { PYTHON_ENV } from './lib/programs.mjs';
import { Scene, numbered } from './lib/scene.mjs';

const PAGE_ITEMS = 100;

describe('attention', () => {
  const scene = new Scene({ size: 3, extra: '  accounts: {enabled: true}\nfiles: {quota: 1GiB}' });

  async function bot(driver, role = 'member') {
    const subject = scene.name('bot');
    await scene.call('CreateBot', { userId: subject, roles: [role] });
    const { token } = await scene.call('CreateToken', { userId: subject, name: 'test' });
    return Object.assign(await scene.connect(driver, { subject, token }), { token });
  }

  const post = async (channelId, text, fields) =>
    Number((await scene.stock.send({ channelId, payload: Buffer.from(text), ...fields })).sequence);
  const inThread = (targetSequence) => ({ targetSequence, inThread: true });
  const unread = async ({ subject }) =>
    (await scene.call('ListInbox', { readerId: subject, unreadOnly: true })).items.map(({ text }) => text);
  const allRead = (client) => until('the marks', async () => (await unread(client)).length === 0);

  scene.test('erases the earlier texts of a message', async (driver) => {
    const client = await bot(driver);
    const channel = await scene.channel(['root']);
    await client.send({ channel, text: 'secret', target: 1, inThread: true });
    await client.send({ channel, text: 'public', kind: 'EDIT', target: 2, erasesEarlier: true });
    const [reply] = await client.call('thread', { channel, root: 1 });
    assert.deepEqual([reply.text, reply.isRewritten], ['public', true]);
  });

  scene.test('sends link previews and a recording, and reads the previews of the latest edit', async (driver) => {
    await scene.call('SetLinkPreviews', { isEnabled: true });
    const client = await bot(driver);
    const channel = await scene.channel([]);
    const path = join(scene.dir, scene.name('voice'));
    writeFileSync(path, 'sound');
    const file = await client.call('upload', { channel, name: 'voice.m4a', durationMs: 4200, path });
    const text = 'https://a.example/';
    await client.send({ channel, text, files: [file.id], linkPreviews: [{ url: text, title: 'first' }] });
    assert.equal((await scene.stock.all(channel))[0].files[0].durationMs, 4200);
    const titles = async (current) => (await client.call('history', { channel, current }))[0].linkPreviews ?? [];
    await client.send({ channel, text, kind: 'EDIT', target: 1, linkPreviews: [{ url: text, title: 'second' }] });
    assert.deepEqual([await titles(false), await titles(true)], [['first'], ['second']]);
    await client.send({ channel, text, kind: 'EDIT', target: 1 });
    assert.deepEqual(await titles(true), []);
  });

  scene.test('sends and reads threads', async (driver) => {
    const client = await bot(driver);
    const channel = await scene.channel(['root']);
    await client.send({ channel, text: 'a', target: 1, inThread: true });
    await client.send({ channel, text: 'outside', target: 1 });
    await client.send({ channel, text: 'b', target: 2, inThread: true, alsoInChannel: true });
    const replies = await client.call('thread', { channel, root: 1 });
    assert.deepEqual(
      replies.map(({ text, thread, isThreadOnly }) => [text, thread, isThreadOnly]),
      [
        ['a', 1, true],
        ['b', 1, undefined],
      ],
    );
  });

  scene.test(
    'a thread and the current history follow edits and deletions, and the plain history keeps all',
    async (driver) => {
      const client = await bot(driver);
      const channel = await scene.channel(['root']);
      for (const text of ['deploy to production', 'oops', 'rude'])
        await client.send({ channel, text, target: 1, inThread: true });
      for (const text of ['deploy to test', 'deploy to staging'])
        await client.send({ channel, text, kind: 'EDIT', target: 2 });
      await client.send({ channel, text: '👍', kind: 'REACTION', target: 2 });
      await client.send({ channel, text: 'oops again', kind: 'EDIT', target: 3 });
      await client.send({ channel, kind: 'DELETE', target: 3 });
      // These fill more than one page of ReadRelated.
      await scene.stock.sendAll(
        numbered(1000).map((text) => ({
          channelId: channel,
          kind: 'EDIT',
          targetSequence: 4,
          payload: Buffer.from(text),
        })),
      );
      const read = async (op, fields) =>
        (await client.call(op, { channel, ...fields })).map(({ text, editor, isDeleted }) =>
          isDeleted ? (text ?? '') : [text, editor],
        );
      const [root, corrected, moderated] = [
        ['root', undefined],
        ['deploy to staging', undefined],
        ['m1000', 'operator'],
      ];
      assert.deepEqual(await read('thread', { root: 1 }), [corrected, '', moderated]);
      assert.deepEqual(await read('history', { current: true }), [root, corrected, moderated]);
      assert.deepEqual(await read('historyBefore', { current: true }), [moderated, corrected, root]);
      assert.deepEqual((await read('historyBefore', { before: 6 })).flat().filter(Boolean), [
        'deploy to test',
        'rude',
        'deploy to production',
        'root',
      ]);
    },
  );

  scene.test(
    'with `direct`, the inbox has each direct message once, in order and with its current text',
    async (driver) => {
      const client = await bot(driver);
      const mention = `@${client.subject}`;
      const [
        other,
        {
          channel: { channelId: channel },
        },
      ] = [await scene.channel(), await scene.call('OpenDirect', { userIds: [client.subject] })];
      const backlog = numbered(PAGE_ITEMS + 5);
      await scene.say(channel, ...backlog);
      await post(channel, 'right', { kind: 'EDIT', targetSequence: await post(channel, 'wrong') });
      await post(channel, '', { kind: 'DELETE', targetSequence: await post(channel, 'deleted') });
      await client.send({ channel, text: 'its own' });
      const root = await post(channel, `${mention} named`);
      await scene.purge(channel, 2);
      await scene.call('MarkRead', { channelId: channel, readerId: client.subject, sequence: 1 });
      const consumer = client.start('consume', { inbox: true, direct: true });
      await consumer.received(`${mention} named`);
      for (const [at, text, fields] of [
        [channel, 'threaded', inThread(root)],
        [other, mention],
        [channel, 'live'],
      ]) {
        await scene.say(other, 'chatter');
        await post(at, text, fields);
        await consumer.received(text);
      }
      await until('the mark', async () => (await scene.unread(channel, client.subject)).unread === '0');
      await allRead(client);
      await consumer.cancel();
      assert.deepEqual(
        consumer.events.map(({ message, reason, isDirect }) => [message.text, reason, isDirect]),
        [
          ...[...backlog.slice(2), 'right'].map((text) => [text, undefined, true]),
          [`${mention} named`, 'MENTION', true],
          ['threaded', 'REPLY', true],
          [mention, 'MENTION', undefined],
          ['live', undefined, true],
        ],
      );

      await post(channel, 'missed');
      const resumed = client.start('consume', { inbox: true, direct: true });
      await resumed.received('missed');
      await resumed.cancel();
      const skipped = await post(channel, 'skipped');
      const fresh = client.start('consume', { inbox: true, direct: true, fromNow: true });
      await until('the mark', async () => (await scene.mark(channel, client.subject)) === skipped);
      await post(channel, 'new');
      await fresh.received('new');
      await fresh.cancel();
      assert.deepEqual([resumed.texts, fresh.texts], [['missed'], ['new']]);
      assertError(await client.start('consume', { direct: true }).error(), { reason: 'INVALID_FIELD' });
    },
  );

  scene.test(
    'with `direct`, a conversation that begins later is answered once, and the bot does not get its own replies',
    async (driver) => {
      const [client, third] = [await bot(driver), await bot(driver)];
      const settings = { inbox: true, direct: true, replies: ['on it'] };
      const consumer = client.start('consume', settings);
      await post(await scene.channel(), `@${client.subject}`);
      await consumer.received(`@${client.subject}`);
      const {
        channel: { channelId: channel },
      } = await scene.call('OpenDirect', { userIds: [client.subject, third.subject] });
      const texts = ['hello', `@${client.subject} help`, 'thanks'];
      for (const text of texts) {
        await post(channel, text);
        await consumer.received(text);
      }
      await until('the mark', async () => (await scene.unread(channel, client.subject)).unread === '0');
      await consumer.cancel();
      await post(channel, 'again');
      const resumed = client.start('consume', settings);
      await resumed.received('again');
      await resumed.cancel();
      assert.deepEqual([consumer.texts.slice(1), resumed.texts], [texts, ['again']]);
      assert.equal((await client.call('history', { channel })).filter(({ text }) => text === 'on it').length, 1);
    },
  );

  test("the manual's bot answers a direct message, and a mention in a thread", async (t) => {
    const [code] = /^for message in client\.consume\(inbox=True[^]*?(?=^```)/m.exec(
      readFileSync(join(ROOT, 'docs/develop/clients.md'), 'utf8'),
    );
    const { subject, token } = await bot(scene.drivers[0]);
    const start = `import os, raftogram\nclient = raftogram.Client("${scene.cluster.knownLeader.grpc}", token=os.environ["TOKEN"])\n`;
    const program = new Process('bot', ['-c', start + code], {
      program: 'python3',
      env: { ...PYTHON_ENV, TOKEN: token },
    });
    t.after(() => program.stop('SIGKILL'));
    const {
      channel: { channelId: direct },
    } = await scene.call('OpenDirect', { userIds: [subject] });
    for (const [channelId, text, isThreadOnly] of [
      [direct, 'hello', false],
      [await scene.channel(), `@${subject} hello`, true],
    ]) {
      await post(channelId, text);
      const reply = await until('the reply', async () =>
        (await scene.stock.all(channelId)).find(({ authorId }) => authorId === subject),
      );
      assert.equal(Boolean(reply.isThreadOnly), isThreadOnly);
    }
  });

  scene.test('a reply takes files', async (driver) => {
    const client = await bot(driver);
    const channel = await scene.channel([`@${client.subject} the report, please`]);
    const path = join(scene.dir, client.subject);
    writeFileSync(path, 'all is well');
    const { id } = await client.call('upload', { channel, name: 'report.txt', contentType: 'text/plain', path });
    const consumer = client.start('consume', { channel, replies: ['here'], replyFiles: [id], inThread: true });
    await consumer.received('here');
    await consumer.cancel();
    assert.deepEqual([consumer.messages[1].files, consumer.messages[1].thread], [[id], 1]);
  });

  scene.test('joins, leaves, finds and archives channels', async (driver) => {
    const client = await bot(driver, 'operator');
    const [channel, other] = [await scene.channel([], `word${driver.name}`), await scene.channel()];
    for (const each of [channel, other]) await client.call('join', { channel: each });
    await client.call('leave', { channel: other });
    assert.deepEqual(await client.call('findChannels', { joinedOnly: true }), [channel]);
    assert.deepEqual(await client.call('findChannels', { query: `WORD${driver.name}` }), [channel]);
    await client.call('setArchived', { channel, isArchived: true });
    assertError(await client.sendError({ channel, text: 'no' }), { reason: 'CHANNEL_ARCHIVED' });
    await client.call('setArchived', { channel, isArchived: false });
    await client.send({ channel, text: 'yes' });
  });

  scene.test('`mentions` follows the stored mentions, and the text for a name without an account', async (driver) => {
    const [named, sender, unnamed] = [await bot(driver), await bot(driver), await scene.connect(driver)];
    const channel = await scene.channel();
    const both = `@${named.subject} @${unnamed.subject}`;
    await sender.call('send', {
      messages: [
        { text: both },
        { text: `quiet ${both}`, mentioned: [] },
        { text: 'explicit', mentioned: [named.subject] },
        { text: '@channel' },
      ].map((message) => ({ channel, ...message })),
    });
    for (const [client, expected] of [
      [named, [both, 'explicit']],
      [unnamed, [both, `quiet ${both}`]],
    ]) {
      const consumer = client.start('consume', { channel });
      await consumer.received('@channel');
      await consumer.cancel();
      assert.deepEqual(
        consumer.events.filter(({ mentions }) => mentions).map(({ message }) => message.text),
        expected,
      );
      assert.deepEqual(consumer.messages[2].mentioned, [named.subject]);
    }
  });

  scene.test('an imported message has its flag, and mentions nobody', async (driver) => {
    const [named, unnamed] = [await bot(driver), await scene.connect(driver)];
    const channel = await scene.channel();
    const text = `@${named.subject} @${unnamed.subject} roll back`;
    await scene.call('ImportChannel', { sourceKey: channel, channelId: channel });
    await scene.call('ImportMessages', {
      channelId: channel,
      messages: [
        {
          sourceKey: 'm',
          authorId: 'ann',
          timestampUnixMs: 1000,
          payload: Buffer.from(text),
          mentioned: { userIds: [named.subject] },
        },
      ],
    });
    await post(channel, `${text} now`);
    for (const client of [named, unnamed]) {
      const consumer = client.start('consume', { channel });
      await consumer.received(`${text} now`);
      await consumer.cancel();
      assert.deepEqual(
        consumer.events
          .filter(({ message }) => message)
          .map(({ message, mentions }) => [Boolean(message.isImported), Boolean(mentions)]),
        [
          [true, false],
          [false, true],
        ],
      );
    }
  });

  for (const kind of ['one channel', 'all channels', 'the inbox']) {
    scene.test(`a consumer of ${kind} starts from now, and later resumes`, async (driver) => {
      const client = await bot(driver, 'guest');
      const channel = await scene.privateChannel(client.subject);
      const scope = { 'one channel': { channel }, 'all channels': {}, 'the inbox': { inbox: true } }[kind];
      const say = (text, fields) => post(channel, text, { mentioned: { userIds: [client.subject] }, ...fields });
      const old = await say('old reply', inThread(await say('old')));
      const first = client.start('consume', { ...scope, fromNow: true });
      await (scope.inbox
        ? allRead(client)
        : until('the mark', async () => (await scene.mark(channel, client.subject)) === old));
      await say('new');
      await first.received('new');
      await until('the mark', async () => (await scene.mark(channel, client.subject)) === old + 1);
      await first.cancel();
      await say('missed');
      const second = client.start('consume', scope);
      await second.received('missed');
      await second.cancel();
      assert.deepEqual([first.texts, second.texts], [['new'], ['missed']]);
    });
  }

  scene.test('the inbox has mentions and replies with their current text, and nothing else', async (driver) => {
    const client = await bot(driver);
    const [joined, other] = [await scene.channel(), await scene.channel()];
    await client.call('join', { channel: joined });
    const edited = await post(other, `@${client.subject} tpyo`);
    await post(other, `@${client.subject} typo`, { kind: 'EDIT', targetSequence: edited });
    const consumer = client.start('consume', { inbox: true, replies: ['pong'], inThread: true });
    await consumer.received(`@${client.subject} typo`);
    await scene.say(other, 'chatter', '@channel elsewhere');
    await post(joined, '@channel');
    await post(other, 'thanks', inThread(edited));
    await consumer.received('thanks');
    await allRead(client);
    await consumer.cancel();
    assert.deepEqual(
      consumer.events.map(({ message, reason, mentions }) => [message.channel, message.text, reason, mentions]),
      [
        [other, `@${client.subject} typo`, 'MENTION', true],
        [joined, '@channel', 'EVERYONE', undefined],
        [other, 'thanks', 'REPLY', undefined],
      ],
    );
    assert.deepEqual(
      (await client.call('thread', { channel: other, root: edited })).map(({ text }) => text),
      ['pong', 'thanks'],
    );
  });

  scene.test('an item in an archived channel fails its reply once, and blocks no later one', async (driver) => {
    const client = await bot(driver);
    const [archived, open] = [await scene.channel(), await scene.channel()];
    await post(archived, `@${client.subject} first`);
    await scene.call('ArchiveChannel', { channelId: archived, isArchived: true });
    await post(open, `@${client.subject} second`);
    const start = () => client.start('consume', { inbox: true, replies: ['pong'] });
    assertError(await start().error(), { reason: 'CHANNEL_ARCHIVED' });
    const consumer = start();
    await consumer.received(`@${client.subject} second`);
    await consumer.cancel();
    assert.equal(consumer.texts.length, 1);
  });

  scene.test('the inbox needs an account, and takes no channel', async (driver) => {
    const invalid = { code: 'INVALID_ARGUMENT', reason: 'INVALID_FIELD' };
    assertError(await (await scene.connect(driver)).start('consume', { inbox: true }).error(), invalid);
    assertError(await (await bot(driver)).start('consume', { inbox: true, channel: 'any' }).error(), invalid);
  });

  scene.test('a reply in a thread hides no later mention there from a bot that is killed', async (driver) => {
    const { subject, token } = await bot(driver);
    const channel = await scene.channel(['root']);
    const texts = numbered(3).map((text) => `@${subject} ${text}`);
    for (const text of texts) await post(channel, text, inThread(1));
    const doomed = new Driver(driver.name);
    try {
      await (
        await scene.connect(doomed, { subject, token })
      )
        .start('consume', { inbox: true, replies: ['pong'], step: true })
        .received(texts[0]);
    } finally {
      await doomed.kill();
    }
    const client = await scene.connect(driver, { subject, token });
    const consumer = client.start('consume', { inbox: true, replies: ['pong'] });
    await consumer.received(texts[2]);
    await consumer.cancel();
    assert.deepEqual(consumer.texts, texts);
    assert.deepEqual(
      (await client.call('thread', { channel, root: 1 })).map(({ text }) => text),
      [...texts, 'pong', 'pong', 'pong'],
    );
  });

  test('an inbox of several pages comes once and oldest first, across a restart and the loss of the leader', async () => {
    const bots = await scene.each((driver) => bot(driver));
    const channels = [await scene.channel(['root']), await scene.channel()];
    // The long texts make some pages short.
    const texts = numbered(3 * PAGE_ITEMS + 20).map((text, i) =>
      i >= 150 && i < 165 ? text.padEnd(60000, '.') : text,
    );
    const mentioned = { userIds: bots.map(({ subject }) => subject) };
    const mention = (from, to) =>
      scene.stock.sendAll(
        texts.slice(from, to).map((text, i) => ({
          channelId: channels[from > 0 ? 1 : 0],
          payload: Buffer.from(text),
          mentioned,
          ...(from === 0 && i % 3 === 0 ? inThread(1) : {}),
        })),
      );
    await mention(0, 2 * PAGE_ITEMS + 10);
    await mention(2 * PAGE_ITEMS + 10, 3 * PAGE_ITEMS + 10);
    const consumers = await scene.each(async (_, i) => {
      const first = bots[i].start('consume', { inbox: true, step: true });
      for (const text of numbered(2)) {
        await first.received(text);
        await bots[i].call('continue', { target: first.id });
      }
      await first.received('m3');
      await first.cancel();
      const second = bots[i].start('consume', { inbox: true, step: true });
      await second.received('m3');
      return second;
    });
    await scene.cluster.kill((await scene.cluster.leader()).index);
    for (const consumer of consumers) consumer.release();
    await scene.cluster.leader();
    await scene.each((_, i) => consumers[i].received(texts[3 * PAGE_ITEMS + 9]));
    await mention(3 * PAGE_ITEMS + 10);
    await scene.each(async (_, i) => {
      await consumers[i].received(texts.at(-1));
      await allRead(bots[i]);
      await consumers[i].cancel();
      assert.deepEqual(consumers[i].texts, texts.slice(2));
    });
  });
});
