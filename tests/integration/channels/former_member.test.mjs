// Nothing that happens in a private channel causes a response to somebody who was removed from it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { base64, openStream } from '../lib/conversations.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { callTool, untilWaiting } from '../lib/mcp.mjs';

const INBOX_COUNTED = 100;
const INBOX_SCANNED = 5000;

test('a former member hears nothing on any stream, also with a full inbox', async (t) => {
  const team = await (
    await Team.create({
      size: 1,
      irc: true,
      extra: 'mcp: {enabled: true}',
      auth: '    host: {channels: {"*": [read, send]}, conversations: [create, manage]}',
    })
  ).start();
  t.after(() => team.destroy());
  const [node] = team.cluster.nodes;
  const [ann, bob, cy] = [await team.join('ann', ['host']), await team.join('bob'), await team.join('cy')];
  const { channelId } = (await team.call(ann, 'CreatePrivateChannel', { name: 'plans', memberIds: ['bob', 'cy'] }))
    .channel;
  /** @param {string} method @param {object} [request] */
  const act = (method, request) => team.call(ann, method, { channelId, ...request });
  /** @param {string} text @param {object} [more] */
  const say = (text, more) => act('SendMessage', { payload: base64(text), ...more });
  await team.call(bob, 'JoinChannel', { channelId: 'a' });
  await team.call(ann, 'SendMessages', {
    messages: Array(INBOX_COUNTED - 1).fill({ channelId: 'a', payload: base64('@bob') }),
  });
  const root = (await say('@bob @cy')).sequence;
  const reply = (await say('@bob @cy', { targetSequence: root, inThread: true })).sequence;

  const [watches, subscriptions] = [[], []];
  for (const protocol of ['grpc', 'connect', 'ws']) {
    for (const joinedOnly of [false, true])
      watches.push(await openStream(team, protocol, node, bob, 'WatchChannels', { joinedOnly }));
    subscriptions.push(
      await openStream(team, protocol, node, bob, 'Subscribe', {
        channelId,
        ...(protocol === 'ws' && { userId: 'bob' }),
      }),
    );
  }
  const witness = await openStream(team, 'grpc', node, ann, 'WatchChannels');
  const irc = await IrcClient.open(node.irc, 'bob', { caps: ALL_CAPS, sasl: bob.authorization.replace('Bearer ', '') });
  t.after(() => [...watches, ...subscriptions, witness, irc].forEach((each) => each.close()));
  await irc.seen('INVITE');
  irc.send('JOIN &plans');
  await irc.seen(/ 366 bob &plans/);
  for (const stream of [...watches, ...subscriptions])
    await stream.until('a response', () => stream.responses.length > 0);

  // A change elsewhere shows that the watchers have had their turn.
  const elsewhere = (await team.call(ann, 'CreatePrivateChannel', {})).channel.channelId;
  async function settle() {
    for (let i = 0; i < 2; i++) {
      const { sequence } = await say('tick', { channelId: elsewhere });
      await witness.until('the tick', () => witness.list.get(elsewhere)?.channel.lastSequence === sequence);
    }
  }
  for (const userId of ['bob', 'cy']) await act('RemoveChannelMember', { userId });
  /** @param {number} count */
  const counted = (count) =>
    Promise.all(
      watches.map((stream) =>
        stream.until(
          `${count} items`,
          () => !stream.list.has(channelId) && stream.responses.at(-1).inboxUnread === count,
        ),
      ),
    );
  await counted(INBOX_COUNTED - 1);
  await say('@bob full', { channelId: 'a' });
  await Promise.all([counted(INBOX_COUNTED), irc.seen(/full/)]);
  await Promise.all([...subscriptions.map((stream) => stream.ended()), irc.seen('KICK'), settle()]);
  await irc.sync();
  const frames = [];
  subscriptions.at(-1).ws.socket.on('message', (data) => frames.push(String(data)));
  for (const stream of watches) stream.responses.length = 0;
  const wait = callTool(node, cy, 'wait_for_messages', {});
  await untilWaiting(node, team.operator, 1);

  await say('@bob @cy @channel');
  await say('more', { targetSequence: root, inThread: true });
  await say('nobody', { kind: 'EDIT', targetSequence: root });
  await say('+', { kind: 'REACTION', targetSequence: root });
  await say('', { kind: 'DELETE', targetSequence: reply });
  await act('SendSignal', { kind: 'typing' });
  await act('SetTopic', { topic: 'Without them' });
  await act('AddChannelMembers', { userIds: ['root'] });
  await act('PurgeChannel', { upToSequence: reply });
  await settle();
  await act('DeleteChannel');
  await settle();
  assert.deepEqual([watches.flatMap(({ responses }) => responses), frames, await irc.sync()], [[], [], []]);
  await say('@cy', { channelId: 'a' });
  assert.deepEqual(
    (await wait).messages.map(({ text }) => text),
    ['@cy'],
  );
});

test("hidden replies change no page and no token of a former member's inbox", async (t) => {
  const team = await (
    await Team.create({ size: 1, auth: '    host: {channels: {"*": [read, send]}, conversations: [create, manage]}' })
  ).start();
  t.after(() => team.destroy());
  const [ann, bob] = [await team.join('ann', ['host']), await team.join('bob')];
  const { channelId } = (await team.call(ann, 'CreatePrivateChannel', { memberIds: ['bob'] })).channel;
  const root = (await team.call(bob, 'SendMessage', { channelId, payload: base64('root') })).sequence;
  await team.call(ann, 'RemoveChannelMember', { channelId, userId: 'bob' });
  /** @param {object} [more] @returns {Promise<string>} */
  const mention = async (more) =>
    (await team.call(ann, 'SendMessage', { channelId: 'a', payload: base64('@bob'), ...more })).sequence;
  async function flood() {
    const messages = Array(500).fill({ channelId, payload: base64('x'), targetSequence: root, inThread: true });
    for (let sent = 0; sent <= INBOX_SCANNED; sent += messages.length)
      await team.call(ann, 'SendMessages', { messages });
  }
  /** @param {object} request */
  async function pages(request) {
    const all = [];
    do all.push(await team.call(bob, 'ListInbox', { ...request, pageToken: all.at(-1)?.nextPageToken }));
    while (all.at(-1).nextPageToken);
    return all;
  }
  const list = () => Promise.all([{}, { limit: 1 }, { unreadOnly: true }].map(pages));

  await flood();
  // The unread items of each thread are an index of their own, and these overlap in time.
  const sent = [];
  for (let i = 0; i < 7; i++) sent.push(await mention());
  await flood();
  for (const at of [3, 0, 6, 1, 5, 3, 2, 4, 0, 6])
    sent.push(await mention({ targetSequence: sent[at], inThread: true }));
  sent.reverse();
  const before = await list();
  assert.deepEqual(
    before.map((all) => all.map(({ items }) => items.map(({ message }) => message.sequence))),
    [[sent], sent.map((sequence) => [sequence]), [sent]],
  );
  await flood();
  assert.deepEqual(await list(), before);

  for (let i = 0; i < 25; i++) sent.unshift(await mention({ payload: base64('@bob '.padEnd(50_000, 'x')) }));
  const large = await pages({});
  assert.ok(large.length > 1, 'a page also ends at its size limit');
  assert.deepEqual(
    large.flatMap(({ items }) => items.map(({ message }) => message.sequence)),
    sent,
  );
});
