// ListConversations, and WatchChannels with defersEndUsers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const { team, users, call } = sharedTeam(
  {
    auth: `    host: {channels: {"*": [read, send]}, conversations: [create]}
    backend: {conversations: [create, access]}
    boss: {channels: {"*": [read, send, send_as]}, conversations: [create, manage]}`,
  },
  async () => {
    await team.join('ann', ['host']);
    await team.addBot('shop', ['backend']);
  },
);

let readerCount = 0;
async function newReader() {
  const id = `reader${++readerCount}`;
  await team.addBot(id, ['host']);
  return id;
}

const open = async (name, memberIds, more, owner = 'ann') =>
  (await call(owner, 'CreatePrivateChannel', { name, memberIds, ...more })).channel.channelId;

// A person may open only a few rooms for somebody who reads none of them.
async function openMany(count, memberIds) {
  const ids = [];
  while (ids.length < count) {
    const batch = Array.from({ length: Math.min(100, count - ids.length) }, () => open('many', memberIds, {}, 'shop'));
    ids.push(...(await Promise.all(batch)));
  }
  return ids;
}

const sendToEach = (ids, text = 'x') =>
  call('shop', 'SendMessages', { messages: ids.map((channelId) => ({ channelId, payload: base64(text) })) });

// The next message gets a later time, because those of one millisecond are ordered by their channels' ids.
async function say(channelId, text, more, who = 'ann') {
  const { sequence } = await call(who, 'SendMessage', { channelId, payload: base64(text), ...more });
  const now = Date.now();
  await until('the next millisecond', () => Date.now() > now + 1, { every: 1 });
  return sequence;
}

const list = (who, request = {}) => call(who, 'ListConversations', request);
const lineOf = ({ channel, lastMessage }) => `${channel.name}: ${lastMessage?.text ?? '-'}`;
const linesOf = async (who, request) => (await list(who, request)).conversations.map(lineOf);

// Each page comes from another node.
async function pagesOf(who, request, between) {
  const pages = [];
  let pageToken = '';
  do {
    const node = team.cluster.nodes[pages.length % team.cluster.nodes.length];
    const page = await team.grpc(node, users[who], 'ListConversations', { ...request, pageToken }, { isSteady: true });
    pages.push(page.conversations);
    pageToken = page.nextPageToken;
    await between?.(pages.length);
  } while (pageToken);
  return pages;
}

async function newCustomer(subject) {
  const { userId } = (await call('shop', 'SetEndUser', { subject, displayName: subject })).user;
  return { userId, headers: bearer(team.issuer.token(subject, [])) };
}

test('only a message moves a conversation up, and its deletion moves it back', async () => {
  const bob = await newReader();
  assert.deepEqual(await list(bob), { conversations: [], nextPageToken: '' });
  const [first, second] = [await open('first', [bob]), await open('second', [bob]), await open('empty', [bob])];
  await say(await open('foreign', []), 'secret');
  await call(bob, 'JoinChannel', { channelId: 'a' });
  await say('a', 'public');
  const direct = (await call('ann', 'OpenDirect', { userIds: [bob] })).channel.channelId;
  await say(direct, 'hi');
  const one = await say(first, 'one');
  await say(second, 'two');
  assert.deepEqual(await linesOf(bob), ['second: two', 'first: one', ': hi', 'empty: -']);

  await say(first, '+1', { kind: 'REACTION', targetSequence: one });
  await say(first, 'aside', { targetSequence: one, inThread: true });
  await say(first, 'one!', { kind: 'EDIT', targetSequence: one });
  await call('ann', 'AddChannelMembers', { channelId: first, userIds: ['root'] });
  assert.deepEqual(await linesOf(bob), ['second: two', 'first: one!', ': hi', 'empty: -']);

  const three = await say(first, 'three', { targetSequence: one, inThread: true, alsoInChannel: true });
  const [top] = (await list(bob)).conversations;
  assert.deepEqual([lineOf(top), top.lastMessage.message.sequence], ['first: three', three]);
  const { rows } = await call(bob, 'ListUnread', { joinedOnly: true });
  assert.deepEqual(
    top.unread,
    rows.find(({ channelId }) => channelId === first),
  );

  await say(first, '', { kind: 'DELETE', targetSequence: three });
  assert.deepEqual(await linesOf(bob), ['second: two', 'first: one!', ': hi', 'empty: -']);
});

test('it follows archiving, the trash, purges, erasure and leaving', async () => {
  const [bob, cy] = [await newReader(), await newReader()];
  const [old, room] = [await open('old', [bob]), await open('room', [bob, cy])];
  await say(room, 'early');
  await say(old, 'middle');
  await say(room, 'late', {}, cy);
  const both = ['room: late', 'old: middle'];
  assert.deepEqual(await linesOf(bob), both);

  for (const [hide, show] of [
    [
      ['ArchiveChannel', { isArchived: true }],
      ['ArchiveChannel', { isArchived: false }],
    ],
    [['TrashChannel'], ['RestoreChannel']],
  ]) {
    await call('ann', hide[0], { channelId: room, ...hide[1] });
    assert.deepEqual(await linesOf(bob), ['old: middle']);
    await call('ann', show[0], { channelId: room, ...show[1] });
    assert.deepEqual(await linesOf(bob), both);
  }

  await call('root', 'SetDisabled', { userId: cy, isDisabled: true });
  await call('root', 'EraseUser', { userId: cy, eraseMessages: true });
  await until('the erasure', async () => (await linesOf(bob))[0] === 'old: middle');
  assert.deepEqual((await pagesOf(bob, { limit: 1 })).flat().map(lineOf), ['old: middle', 'room: early']);

  await call('root', 'SetHold', { holdId: 'case', channelIds: [old] });
  await call('ann', 'UpdateChannel', { channelId: old, retention: { maxMessages: 1 } });
  await call('ann', 'AddChannelMembers', { channelId: old, userIds: ['root'] });
  await until('the trim', async () => (await linesOf(bob)).join() === 'room: early,old: -');
  await call('root', 'ReleaseHold', { holdId: 'case' });
  await call('ann', 'PurgeChannel', { channelId: room, upToSequence: 1000 });
  await call(bob, 'RemoveChannelMember', { channelId: old });
  assert.deepEqual(await linesOf(bob), ['room: -']);
});

test('a message from before the reader could read shows neither as a text nor in the order', async () => {
  const bob = await newReader();
  await say(await open('older', [bob]), 'known');
  const room = await open('room', ['root'], { history: 'SINCE_JOIN' });
  await say(room, 'secret');
  await call('ann', 'AddChannelMembers', { channelId: room, userIds: [bob] });
  assert.equal((await linesOf('root'))[0], 'room: secret');
  assert.deepEqual((await pagesOf(bob, { limit: 1 })).flat().map(lineOf), ['older: known', 'room: -']);
  assert.deepEqual(await linesOf('shop', { readerId: bob }), ['older: known', 'room: -']);
});

test('pages from any node neither repeat nor lose a conversation that has not changed', async () => {
  const bob = await newReader();
  const ids = await openMany(300, [bob]);
  // The messages of a batch have one time.
  for (let i = 0; i < 200; i += 50) await sendToEach(ids.slice(i, i + 50));
  const idsOf = (conversations) => conversations.map(({ channel }) => channel.channelId);
  const { conversations } = await list(bob, { limit: 1000 });
  const times = conversations.map(({ lastMessage }) => Number(lastMessage?.message.timestampUnixMs ?? 0));
  assert.deepEqual(
    times,
    times.toSorted((a, b) => b - a),
  );
  assert.equal(times.indexOf(0), 200);

  const order = idsOf(conversations);
  assert.deepEqual(order.toSorted(), ids.toSorted());
  const moved = [order[3], order[150], order[280]];
  const pages = await pagesOf(bob, { limit: 30 }, (count) => count === 1 && sendToEach(moved));
  assert.deepEqual(
    idsOf(pages.flat()),
    order.filter((id) => !moved.slice(1).includes(id)),
  );
  assert.equal((await list(bob)).conversations.length, 100);
  for (const pageToken of ['x', '1.', `-1.${ids[0]}`, `${'9'.repeat(30)}.${ids[0]}`])
    assert.equal(await outcomeOf(list(bob, { pageToken })), 'INVALID_ARGUMENT INVALID_FIELD');
});

test('the last message is found behind many slices of replies, and large ones shorten a page', async () => {
  const bob = await newReader();
  const channelId = await open('thread', [bob]);
  const targetSequence = await say(channelId, 'root');
  await say(await open('other', [bob]), 'newer');
  const messages = Array(1000).fill({ channelId, payload: base64('r'), targetSequence, inThread: true });
  for (let i = 0; i < 7; i++) await call('ann', 'SendMessages', { messages });
  assert.deepEqual(await linesOf(bob), ['other: newer', 'thread: root']);
  await say(channelId, '', { kind: 'DELETE', targetSequence: await say(channelId, 'oops') });
  assert.deepEqual(await linesOf(bob), ['other: newer', 'thread: root']);

  const cy = await newReader();
  for (let i = 0; i < 2; i++) await sendToEach(await openMany(75, [cy]), 'x'.repeat(10_000));
  const pages = await pagesOf(cy, { limit: 1000 });
  assert.deepEqual([pages.length, pages.flat().length, pages[0][0].lastMessage.text.length], [2, 150, 8192]);
});

test('filters keep unread conversations, those with all given metadata, and those with end users', async () => {
  const bob = await newReader();
  const customer = await newCustomer('customer-1');
  const urgent = await open('urgent', [bob, customer.userId], { metadata: { state: 'open', rank: '1' } }, 'shop');
  const plain = await open('plain', [bob], { metadata: { state: 'open' } });
  const own = await open('own', [bob]);
  await say(urgent, 'help', {}, customer.headers);
  const read = await say(plain, 'hello');
  await say(own, 'mine', {}, bob);
  assert.deepEqual(await linesOf(bob, { unreadOnly: true }), ['plain: hello', 'urgent: help']);
  await call(bob, 'MarkRead', { channelId: plain, sequence: read });
  const page = await list(bob, { unreadOnly: true, limit: 1 });
  assert.deepEqual([page.conversations.map(lineOf), page.nextPageToken], [['urgent: help'], '']);
  assert.deepEqual(page.conversations[0].channel.metadata, { state: 'open', rank: '1' });

  assert.deepEqual(await linesOf(bob, { endUsersOnly: true }), ['urgent: help']);
  assert.deepEqual(await linesOf(bob, { metadata: { state: 'open' } }), ['plain: hello', 'urgent: help']);
  assert.deepEqual(await linesOf(bob, { metadata: { state: 'open', rank: '1' } }), ['urgent: help']);
  await call('shop', 'SetChannelMetadata', { channelId: urgent, metadata: { state: 'closed' } });
  assert.deepEqual(await linesOf(bob, { metadata: { state: 'open' } }), ['plain: hello']);
  await call('shop', 'AddChannelMembers', { channelId: own, userIds: [(await newCustomer('customer-2')).userId] });
  assert.deepEqual(await linesOf(bob, { endUsersOnly: true }), ['own: mine', 'urgent: help']);
  assert.equal(
    await outcomeOf(list(bob, { metadata: { key: 'x'.repeat(5000) } })),
    'INVALID_ARGUMENT METADATA_TOO_LARGE',
  );

  const { conversations } = await list(customer.headers);
  assert.deepEqual([conversations.map(lineOf), conversations[0].channel.metadata], [['urgent: help'], undefined]);
  assert.equal(await outcomeOf(list(customer.headers, { metadata: { rank: '1' } })), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcomeOf(list(customer.headers, { readerId: bob })), 'PERMISSION_DENIED AUTHOR_MISMATCH');
});

test("only a holder of access gets another reader's conversations", async () => {
  const bob = await newReader();
  await say(await open('room', [bob]), 'secret');
  assert.deepEqual(await linesOf('shop', { readerId: bob }), ['room: secret']);
  assert.ok(!(await linesOf('shop')).includes('room: secret'));
  assert.equal(await outcomeOf(list('ann', { readerId: bob })), 'PERMISSION_DENIED AUTHOR_MISMATCH');
  await team.addBot('boss', ['boss']);
  assert.deepEqual(await linesOf('boss', { readerId: bob }), []);
});

test("a manager's query leaves out other people's rooms with end users, and finds channels as they appear", async () => {
  await team.addBot('manager', ['boss']);
  const { userId } = await newCustomer('searched');
  const namesOf = async (who, request) =>
    (await call(who, 'ListChannels', { query: 'zebra', ...request })).channels.map(({ name }) => name).sort();
  const kinds = ['PUBLIC', 'PRIVATE'];
  await open('zebra staff', []);
  const later = await open('zebra later', [], {}, 'shop');
  assert.deepEqual(await namesOf('manager', { kinds }), ['zebra later', 'zebra staff']);
  await call('shop', 'AddChannelMembers', { channelId: later, userIds: [userId] });
  await open('zebra own', [userId, 'manager'], {}, 'shop');
  await open('zebra new', []);
  const foreign = await open('zebra foreign', [userId], {}, 'shop');
  for (const request of [{ kinds }, {}])
    assert.deepEqual(await namesOf('manager', request), ['zebra new', 'zebra own', 'zebra staff']);
  assert.deepEqual(await namesOf('manager', { kinds, query: '', prefix: foreign }), ['zebra foreign']);
  await team.addBot('other-shop', ['backend']);
  assert.equal((await namesOf('other-shop', { kinds })).length, 5);
});

for (const joinedOnly of [true, false]) {
  test(`a watcher gets a deferred channel once it changes (joinedOnly: ${joinedOnly})`, async (t) => {
    const bob = await newReader();
    const { userId } = await newCustomer(`watched-${joinedOnly}`);
    const room = (name) => open(name, [bob, userId], {}, 'shop');
    const [written, liked, lost, quiet] = await Promise.all(['written', 'liked', 'lost', 'quiet'].map(room));
    const targetSequence = await say(liked, 'hello', {}, 'shop');
    const staff = await open('staff', [bob]);
    const watch = async () => {
      const request = { joinedOnly, defersEndUsers: true, prefix: 'pv' };
      const stream = await openStream(team, 'grpc', team.leader, users[bob], 'WatchChannels', request);
      t.after(() => stream.close());
      await stream.complete();
      return stream;
    };
    // A node sends recent changes to a new watcher too. They are over when an earlier watcher has had a later one.
    const earlier = await watch();
    const sequence = await say(staff, 'tick');
    await earlier.until('the tick', () => earlier.list.get(staff).channel.lastSequence === sequence);
    const stream = await watch();
    assert.deepEqual([...stream.list.keys()], [staff]);

    await say(written, 'news', {}, 'shop');
    await say(liked, '+1', { kind: 'REACTION', targetSequence }, 'shop');
    await call('shop', 'RemoveChannelMember', { channelId: lost, userId: bob });
    const added = await room('added');
    await stream.until('the changes', () => [written, liked, added].every((id) => stream.list.has(id)));
    await stream.until('the loss', () =>
      stream.changes.some(({ channel, isGone }) => isGone && channel.channelId === lost),
    );
    assert.equal(stream.list.get(written).unread.unread, '1');

    // So many changes at once make the node list the channels again.
    const flood = await openMany(joinedOnly ? 900 : 0, [bob, userId]);
    await stream.until('the new rooms', () => stream.list.size === 4 + flood.length);
    await sendToEach([...flood, written]);
    await stream.until('every change', () => {
      const channels = stream.list;
      return channels.get(written).unread.unread === '2' && flood.every((id) => channels.get(id).unread.unread === '1');
    });
    assert.ok(!stream.list.has(quiet));
  });
}
