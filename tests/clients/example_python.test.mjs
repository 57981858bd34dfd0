// examples/mention_bot, against a single node.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, Hopeless, Process, ROOT, until } from '../integration/lib/cluster.mjs';
import { PYTHON_ENV } from './lib/programs.mjs';

test('the mention bot answers each mention once, across restarts', async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  const [node] = cluster.nodes;
  let bot;
  t.after(async () => {
    await bot?.stop();
    await cluster.destroy();
  });
  await cluster.ready(node);
  const client = cluster.client(node);
  const channelId = 'general';
  const say = (authorId, text, fields) => client.send({ channelId, authorId, payload: Buffer.from(text), ...fields });
  const replies = async () =>
    (await client.all(channelId))
      .filter(({ authorId }) => authorId === 'greeter')
      .map(({ payload }) => payload.toString());
  const answered = (name) =>
    until(`the reply to ${name}`, async () => {
      if (!bot.isRunning) throw new Hopeless(bot.stderr);
      return (await replies()).includes(`Hello, ${name}!`);
    });
  const startBot = () =>
    new Process('bot', [join(ROOT, 'examples/mention_bot/bot.py')], {
      program: 'python3',
      env: { ...PYTHON_ENV, RAFTOGRAM_ADDR: node.grpc },
    });

  bot = startBot();
  await client.createChannel({ channelId });
  await say('nobody', 'not for @greeters');
  await say('ann', 'hi @greeter');
  await answered('ann');
  await bot.stop('SIGKILL');

  // This is what a crash leaves behind if it comes after a reply and before the read mark.
  const { sequence } = await say('bob', '@greeter?');
  const hash = createHash('sha256').update(`greeter\n${channelId}\n${sequence}\n1`).digest('hex');
  await say('greeter', 'Hello, bob!', { clientMessageId: `re-${hash.slice(0, 32)}`, targetSequence: sequence });
  await say('cy', '@Greeter, are you back?');
  bot = startBot();
  await answered('cy');
  assert.deepEqual(await replies(), ['Hello, ann!', 'Hello, bob!', 'Hello, cy!']);
});
