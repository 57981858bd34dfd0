// A program that shortens a text may cut an emoji in half. Its JSON then has half of a surrogate pair.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack } from '../lib/slack.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';

const cut = (word) => `${word} 🎉`.slice(0, -1);
const blocksOf = (text) => [{ type: 'section', text: { type: 'mrkdwn', text } }];

let token;

const { team } = sharedTeam({ size: 1, extra: 'slack: {enabled: true}' }, async () => {
  await team.call(team.root, 'CreateChannel', { channelId: 'ops' });
  await team.call(team.root, 'CreateBot', { userId: 'app', roles: ['member'] });
  await team.call(team.root, 'SetCommands', { botId: 'app', commands: [{ name: 'go' }] });
  ({ token } = await team.call(team.root, 'CreateToken', { userId: 'app', name: 'slack' }));
});

const arrival = (word) =>
  until(
    word,
    async () => {
      const { messages } = await team.call(team.root, 'ReadHistory', { channelId: 'ops' });
      return messages.some(({ payload }) => `${payload}` === `${word} \uFFFD`);
    },
    { timeout: 5000 },
  );

test('in a body, and in blocks that are a string', async () => {
  assert.equal(
    (await callSlack(team.node, token, 'chat.postMessage', { channel: 'ops', text: cut('body') })).error,
    undefined,
  );
  await arrival('body');
  const blocks = JSON.stringify(blocksOf(cut('blocks')));
  assert.equal((await callSlack(team.node, token, 'chat.postMessage', { channel: 'ops', blocks })).error, undefined);
  await arrival('blocks');
});

test('in an acknowledgement, and for a response_url', async (t) => {
  const socket = await SlackSocket.open(team.node, token, { acks: () => false });
  t.after(() => socket.close());
  await team.call(team.root, 'RunCommand', { channelId: 'ops', name: 'go', clientMessageId: '1' });
  const envelope = await socket.next('slash_commands');
  socket.ack(envelope, { response_type: 'in_channel', text: cut('ack') });
  await arrival('ack');
  await exchange(team.node, new URL(envelope.payload.response_url).pathname, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ response_type: 'in_channel', text: cut('url') }),
  });
  await arrival('url');
});
