// An assistant, as somebody on IRC meets it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';
import { SLACK, addBot } from './streaming.mjs';

test('a question from IRC begins a thread, and gets the whole answer', async (t) => {
  const team = await (
    await Team.create({ size: 1, irc: true, auth: '    person: {conversations: [create]}', extra: SLACK })
  ).start();
  t.after(() => team.destroy());
  const [node] = team.cluster.nodes;
  const bot = await addBot(team, 'agent', ['person']);
  await team.call(team.root, 'SetAppFeatures', { botId: 'agent', features: { isAssistant: true } });
  const socket = await SlackSocket.open(node, bot.token);
  const client = new IrcClient(node.irc);
  t.after(() => [socket, client].forEach((each) => each.close()));
  await client.register('ann', { pass: (await team.join('ann', ['person'])).authorization.slice('Bearer '.length) });
  client.send('PRIVMSG agent :Why?');
  const { channel, ts, thread_ts } = (await socket.withText('message', 'Why?')).payload.event;
  assert.equal(thread_ts, ts);
  const answer = await bot.slack('chat.startStream', { channel, thread_ts, markdown_text: 'Be' });
  await bot.slack('chat.stopStream', { channel, ts: answer.ts, markdown_text: 'cause' });
  await client.seen(/NOTICE ann :.*Because/);
});
