// Streamed answers across the loss of the leader, and their mail.
// Long: needs aiosmtpd, and waits for delays and an election.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsRelay } from '../lib/relay.mjs';
import { Mailing } from '../notifications/mailing.mjs';
import { SLACK, addBot, startNotifying } from './streaming.mjs';

test('no piece is lost or doubled when the leader dies, and mail has the final texts once', needsRelay(), async (t) => {
  const mailing = await Mailing.start(3, SLACK);
  t.after(() => mailing.destroy());
  const { cluster } = mailing.team;
  const [bot, bob] = [await addBot(mailing.team, 'agent', ['person']), await mailing.person('bob')];
  const answers = await startNotifying(bot, bob, [await mailing.channel(bob), await mailing.channel()]);
  await mailing.settle();
  assert.equal(bob.mails().length, 0);

  const [leader, channelId] = [await cluster.leader(), await mailing.channel()];
  const followers = cluster.nodes.filter((node) => node !== leader);
  const pieces = Array.from({ length: 20 }, (_, i) => `${i} `);
  await Promise.all(
    [0, 1, 2, 3].map(async (number) => {
      const { channel, ts } = await bot.slack('chat.startStream', { channel: channelId }, followers[0]);
      for (const [i, text] of pieces.entries()) {
        const appending = bot.slack('chat.appendStream', { channel, ts, markdown_text: text }, followers[i % 2]);
        if (number === 0 && i === 10) await cluster.kill(leader.index);
        assert.deepEqual(await appending, { ok: true, channel, ts });
      }
      assert.equal((await bot.slack('chat.stopStream', { channel, ts }, followers[0])).message.text, pieces.join(''));
    }),
  );

  await cluster.leader();
  await Promise.all(answers.map((answer) => bot.call('StopStream', answer)));
  const words = () =>
    bob
      .mails()
      .flatMap(({ text }) => text.match(/\bw-[a-z]+/g))
      .sort();
  while (words().length < 3) await bob.next();
  await mailing.settle();
  assert.deepEqual(words(), ['w-direct', 'w-mention', 'w-thread']);
});
