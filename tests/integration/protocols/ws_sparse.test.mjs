// Subscriptions without default fields, and the client that fills them in again.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expandMessage, Subscription } from '../../../web/client/feeds.js';
import { until } from '../lib/cluster.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const channelId = 'general';
const COUNT = 8;

const { team, users, call, say } = sharedTeam({ size: 1 }, async () => {
  for (const name of ['ann', 'bob']) await team.join(name);
  await call(team.root, 'CreateChannel', { channelId });
  await say('ann', channelId, 'plain');
  await say('ann', channelId, 'for bob', { clientMessageId: 'a-1', mentioned: { userIds: ['bob'] } });
  await say('bob', channelId, 'a reply', { targetSequence: 1, metadata: { empty: '' } });
  await say('bob', channelId, '+1', { kind: 'REACTION', targetSequence: 1 });
  await call('ann', 'SendMessage', { channelId, payload: '/w==' });
  await say('ann', channelId, 'a mistake');
  await say('ann', channelId, '', { kind: 'DELETE', targetSequence: 6 });
  await say('ann', channelId, 'for all', { mentioned: { isEveryone: true } });
});

/** @param {import('node:test').TestContext} t @param {object} params */
async function receive(t, params) {
  const client = await WsClient.open(team.node.http, { headers: users.bob });
  t.after(() => client.close());
  const { subscription } = await client.call('Subscribe', params);
  const messages = () => client.of('messages').flatMap((page) => page.messages ?? page[1]);
  await until('all messages', () => messages().length === COUNT);
  return { subscription, page: client.of('messages')[0], messages: messages() };
}

test('a sparse subscription gets only what differs from the defaults', async (t) => {
  const { subscription, page, messages } = await receive(t, { channelId, encoding: 'text', sparse: true });
  assert.deepEqual(page, [subscription, messages.slice(0, page[1].length)]);
  const [plain, mentioning] = messages;
  const timestampUnixMs = plain[2];
  assert.match(timestampUnixMs, /^\d{13}$/);
  assert.deepEqual(plain, ['1', 'ann', timestampUnixMs, { text: 'plain', mentioned: {} }]);
  assert.deepEqual(mentioning[3].mentioned, { userIds: ['bob'] });
  assert.deepEqual(messages[COUNT - 1][3].mentioned, { isEveryone: true });
});

for (const encoding of /** @type {const} */ (['text', 'base64']))
  test(`the client asks for it, and restores each message exactly: ${encoding}`, async (t) => {
    const feed = new Subscription({ unsubscribe() {} }, channelId, { encoding }, {});
    const sparse = await receive(t, feed.request('').params);
    const full = await receive(t, { channelId, encoding });
    assert.equal(full.page.channelId, channelId);
    assert.equal('files' in sparse.messages[0][3], false);
    assert.equal(JSON.stringify(sparse.messages.map(expandMessage)), JSON.stringify(full.messages));
  });

test('WatchChannels ignores it', async (t) => {
  const client = await WsClient.open(team.node.http, { headers: users.bob });
  t.after(() => client.close());
  await client.call('WatchChannels', { prefix: channelId, sparse: true });
  assert.equal((await client.notification('channels')).changes[0].channel.channelId, channelId);
});
