// An app whose manifest only has commands and posts does its work, and reads no history.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';
import { operatorFlags } from '../mail/mailing.mjs';

test('only a scope that reads gives an app a role that does', async (t) => {
  const auth = '    bot: {channels: {"*": [read, send]}}\n    sender: {channels: {"*": [send]}}';
  const team = await (await Team.create({ size: 1, extra: 'slack: {enabled: true}', auth })).start();
  t.after(() => team.destroy());
  const [node] = team.cluster.nodes;
  const admin = (method, request) => team.call(team.root, method, request);
  const add = async (name, ...bot) => {
    const manifest = {
      display_information: { name },
      features: { slash_commands: [{ command: `/${name}` }] },
      oauth_config: { scopes: { bot } },
    };
    const path = saveSecret(team.cluster.dir, 'manifest.json', JSON.stringify(manifest));
    return JSON.parse((await ctl([...operatorFlags(team, node), 'app', 'add', '-manifest', path, '-o', 'json'])).stdout)
      .token;
  };
  const reader = await add('reader', 'commands', 'channels:history');
  const sender = await add('ship', 'commands', 'chat:write');
  const channel = slackId('C', 'a');
  await admin('SendMessage', { channelId: 'a', payload: btoa('a secret') });
  assert.equal((await callSlack(node, reader, 'conversations.history', { channel })).messages[0].text, 'a secret');
  assert.equal((await callSlack(node, sender, 'conversations.history', { channel })).ok, false);
  assert.notEqual(await outcomeOf(team.call(bearer(sender), 'ReadHistory', { channelId: 'a' })), 'OK');

  const socket = await SlackSocket.open(node, sender);
  t.after(() => socket.close());
  await admin('RunCommand', { channelId: 'a', name: 'ship', text: 'now' });
  const envelope = await socket.next('slash_commands');
  socket.ack(envelope);
  const { ts, ...posted } = await callSlack(node, sender, 'chat.postMessage', {
    channel: envelope.payload.channel_id,
    text: 'shipping',
  });
  assert.equal(posted.ok, true, posted.error);
  const updated = await callSlack(node, sender, 'chat.update', { channel, ts, text: 'shipped' });
  assert.equal(updated.ok, true, updated.error);
  assert.equal((await callSlack(node, reader, 'conversations.history', { channel })).messages[0].text, 'shipped');
});
