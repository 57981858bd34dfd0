// What only JavaScript can get wrong, in the package and in /raftogram.js, and the life cycle of a Node.js program.
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../clients/js/src/node.js';
import { socketClassWith } from '../../clients/js/src/node_socket.js';
import { connect as connectCore } from '../../web/raftogram.js';
import { Cluster } from '../integration/lib/cluster.mjs';
import { ROOT } from '../integration/lib/paths.mjs';
import { run } from './lib/programs.mjs';

const HALF = 'Good job 🎉'.slice(0, 10);
const nested = (depth) => Array.from({ length: depth }).reduce((inner) => [inner], []);
const cyclic = {};
cyclic.self = cyclic;

const INVALID = [
  ...['text', 'channelId', 'authorId', 'clientMessageId', 'kind', HALF].map((field) => ({ [field]: HALF })),
  { fileIds: ['🎉'.slice(1)] },
  { text: `\\${HALF}` },
  ...[undefined, null, NaN, 42, {}, () => {}, Symbol('text')].map((text) => ({ text })),
  ...[undefined, new ArrayBuffer(1), 'not base64!'].map((payload) => ({ text: undefined, payload })),
  { authorId: {} },
  { kind: 'SHOUT' },
  { targetSequence: -1 },
  { targetSequence: 1n },
  { fileIds: 'one' },
  { 'a\0b': 1 },
  { extra: nested(2047) },
  { extra: Array(140000).fill(0) },
  { extra: cyclic },
];

describe('JavaScript', () => {
  let cluster;
  let address;
  let number = 0;
  before(async () => {
    cluster = await Cluster.start({ size: 1 });
    address = cluster.nodes[0].http;
  });
  after(() => cluster?.destroy());

  async function open(t, connectTo = connect) {
    const client = connectTo(address, { WebSocket: socketClassWith() });
    t.after(() => client.close());
    const channelId = `c${++number}`;
    await client.call('CreateChannel', { channelId }, { retry: true });
    const stored = async () =>
      (await client.call('ReadHistory', { channelId, encoding: 'text', limit: 1000 })).messages.map(({ text }) => text);
    return { client, channelId, stored };
  }

  for (const [name, connectTo] of [
    ['the package', connect],
    ['raftogram.js', connectCore],
  ]) {
    test(`${name}: an invalid message fails alone, and at once`, async (t) => {
      const { client, channelId, stored } = await open(t, connectTo);
      const sends = INVALID.map((fields, i) => [
        client.send({ channelId, text: 'bad', ...fields }).then(
          () => 'stored',
          (error) => [error.status, error.outcomeUnknown],
        ),
        client.send({ channelId, text: `good ${i}` }),
      ]);
      await Promise.all(sends.flat());
      for (const [i, [bad]] of sends.entries())
        assert.deepEqual(await bad, ['INVALID_ARGUMENT', false], `message ${i}`);
      assert.deepEqual(
        await stored(),
        INVALID.map((_, i) => `good ${i}`),
      );
    });

    test(`${name}: what only looks invalid is stored`, async (t) => {
      const { client, channelId, stored } = await open(t, connectTo);
      const texts = ['🎉', '\\ud83c', '\\\\ud83c', 'a\0b', ''];
      const extra = Array.from({ length: 40000 }, () => ({})); // two of these would be too many values for a batch
      await Promise.all(texts.map((text) => client.send({ channelId, text, payload: undefined, extra })));
      assert.deepEqual(await stored(), texts);
      await client.send({ channelId, kind: 'DELETE', targetSequence: 1, text: undefined });
    });

    test(`${name}: a URL is a text, and false stands for no options`, async (t) => {
      const { client, channelId, stored } = await open(t, connectTo);
      await client.send({ channelId, text: new URL('https://example.com/') }, false);
      await client.call('Status', {}, false);
      assert.deepEqual(await stored(), ['https://example.com/']);
    });

    test(`${name}: a call or a subscription that a node cannot parse fails at once`, async (t) => {
      const { client, channelId, stored } = await open(t, connectTo);
      const invalid = { reason: 'INVALID_FIELD', outcomeUnknown: false };
      await assert.rejects(client.call('SetTopic', { channelId, topic: HALF }), invalid);
      await assert.rejects(client.call('SendMessage', { channelId, text: undefined }), invalid);
      await assert.rejects(client.call('SendMessages', { messages: [{ channelId, text: null }] }), invalid);
      await assert.rejects(
        new Promise((_, onEnd) => {
          client.subscribe(HALF, {}, { onEnd });
        }),
        invalid,
      );
      assert.deepEqual(await stored(), []);
    });

    test(`${name}: a signal that outlives a client does not keep it`, async (t) => {
      const { client, channelId } = await open(t, connectTo);
      const { signal } = new AbortController();
      await Promise.all(['a', 'b'].map((text) => client.send({ channelId, text }, { signal })));
      assert.deepEqual(getEventListeners(signal, 'abort'), []);
    });
  }

  test('a string or a number in place of options is an error', async (t) => {
    const { client, channelId: id } = await open(t);
    for (const misuse of [
      () => client.consume('name'),
      () => client.consume({ name: 'bot', channel: id }),
      () => client.channels('prefix'),
      () => client.kv.keys('prefix'),
      () => client.history(id, 5),
      () => client.historyBefore(id, 5),
      () => client.subscribe(id, 5),
      () => client.subscribe(id, () => {}),
      () => client.subscribe(id, {}, () => {}),
      () => client.watchChannels('prefix'),
      () => client.search('word').next(),
      () => client.send(id, 'text'),
      () => client.send({ channelId: id, text: '' }, 5),
      () => client.createChannel(id, 'Name'),
      () => client.call('Status', {}, 5),
      () => connect(address, 'token').close(),
    ])
      await assert.rejects(async () => misuse(), { name: 'TypeError', message: /as in|channelId/ }, String(misuse));
  });

  test('send() and createChannel() may be the callback of map()', async (t) => {
    const { client, channelId, stored } = await open(t);
    await Promise.all([channelId].map(client.createChannel, client));
    await Promise.all(['a', 'b'].map((text) => ({ channelId, text })).map(client.send, client));
    assert.deepEqual(await stored(), ['a', 'b']);
  });

  test('a reply without content is rejected', async (t) => {
    const { client, channelId, stored } = await open(t);
    await client.send({ channelId, text: 'question' });
    for await (const message of client.consume({ name: 'bot', channelId })) {
      await assert.rejects(message.reply(undefined), { reason: 'INVALID_FIELD' });
      await message.reply(new TextEncoder().encode('bytes'));
      break;
    }
    assert.deepEqual(await stored(), ['question', 'bytes']);
  });

  test('workers of a cluster and threads store all their messages, and end once their clients are closed', async (t) => {
    const { channelId, stored } = await open(t);
    const file = join(cluster.dir, 'workers.mjs');
    writeFileSync(
      file,
      `
      import cluster from 'node:cluster';
      import { Worker, isMainThread } from 'node:worker_threads';
      import { connect } from ${JSON.stringify(join(ROOT, 'clients/js/src/node.js'))};
      for (let request = 0; request < 5; request += 1) {
        const client = connect('${address}');
        await client.send({ channelId: '${channelId}', text: 'x' });
        await client.close();
      }
      if (isMainThread && cluster.isPrimary) for (let i = 0; i < 2; i += 1) [cluster.fork(), new Worker(new URL(import.meta.url))];
      else cluster.worker?.disconnect();`,
    );
    await run([process.execPath, file], { timeout: 60000 });
    assert.equal((await stored()).length, 25);
  });
});
