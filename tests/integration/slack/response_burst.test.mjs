// A burst of commands makes a program post to many response_urls at once, and no stock client repeats such a post.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';

test('a response is sent although the bot has used up its connections, and its own is then closed', async (t) => {
  const team = await Team.create({ size: 1, extra: 'slack: {enabled: true}\nlimits: {per_client: {connections: 4}}' });
  t.after(() => team.destroy());
  await team.start();
  await team.call(team.root, 'CreateChannel', { channelId: 'ops' });
  await team.call(team.root, 'CreateBot', { userId: 'app', roles: ['member'] });
  await team.call(team.root, 'SetCommands', { botId: 'app', commands: [{ name: 'go' }] });
  const { token } = await team.call(team.root, 'CreateToken', { userId: 'app', name: 'slack' });
  const socket = await SlackSocket.open(team.cluster.nodes[0], token);
  t.after(() => socket.close());
  const urls = [];
  for (const text of '12345678') {
    await team.call(team.root, 'RunCommand', { channelId: 'ops', name: 'go', text, clientMessageId: text });
    urls.push((await socket.withText('slash_commands', text)).payload.response_url);
  }

  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"response_type":"in_channel","text":"done"}',
  };
  const responses = await Promise.all(urls.map((url) => fetch(url, request)));
  assert.deepEqual(
    responses.map(({ status }) => status),
    urls.map(() => 200),
  );
  assert.ok(responses.filter(({ headers }) => headers.get('connection') !== 'close').length < 4);
  assert.equal((await team.call(team.root, 'ReadHistory', { channelId: 'ops' })).messages.length, urls.length);
});
