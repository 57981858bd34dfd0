// The parts of mentions, threads and the inbox that need no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import '../lib/fake_dom.mjs';
import { ChannelCache } from '../../../web/attention/channel_cache.js';
import { cardsOf, marksOf } from '../../../web/attention/inbox_cards.js';
import { readInbox } from '../../../web/attention/inbox_marks.js';
import { InboxCount } from '../../../web/channels/inbox_count.js';
import { MessageCounts } from '../../../web/channels/message_counts.js';
import { hasRow, threads } from '../../../web/lib/story.js';
import { markedNodes } from '../../../web/markup/markdown.js';
import { readReplies } from '../../../web/messages/replies.js';
import { directory } from '../../../web/people/directory.js';
import { session, tab } from '../../../web/store/state.js';
import { isAddressed } from '../../../web/references.js';

const mockTime = (t) => t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'], now: 1e9 });

test('the mentions that the cluster finds are drawn', () => {
  const expected = {
    '@ann/@bob': '@ann @bob',
    '@ann@bob': '@ann @bob',
    '@cy/@Bob/@channel': '@Bob @channel',
    '@bob--thanks @ann-': '@bob @ann',
    '_@bob_ @here--now': '@bob @here',
    '@bob-2 a/@bob a@bob @cy@bob.example @channel/x': '',
  };
  for (const [text, drawn] of Object.entries(expected)) {
    const found = [];
    markedNodes(text, {
      mentioned: { userIds: ['ann', 'bob'], isEveryone: true },
      refer: (mention) => String(found.push(mention.text)),
    });
    assert.equal(found.join(' '), drawn, text);
  }
});

test('the text decides for a reader without an account', async (t) => {
  mockTime(t);
  document.addEventListener = () => {};
  directory.start({
    state: 'open',
    hello: { hasAccounts: true },
    on() {},
    call: async () => ({ users: [{ userId: 'ann', displayName: '' }] }),
  });
  await Promise.all([directory.load('ann'), directory.load('guest')]);
  const message = { text: '@ann @guest', mentioned: { userIds: [], isEveryone: false } };
  assert.deepEqual(
    ['ann', 'guest'].map((name) => isAddressed(directory.asReadBy(message, name), name)),
    [false, true],
  );
});

test('the inbox is read again, after a pause, when its count may hide a change', (t) => {
  mockTime(t);
  const marks = { read: 1, last: 5, unread: 4, mentions: 0 };
  const ordinary = { last: 6, unread: 5 };
  for (const [unread, change, pauseMs] of [
    [100, ordinary, 2000],
    [1, { last: 6 }, 2000],
    [1, { read: 5, unread: 0 }, 2000],
    [1, ordinary, 60000],
  ]) {
    session.inboxUnread = 0;
    tab.inboxChanges = 0;
    const inbox = new InboxCount();
    for (let i = 0; i < 3; i += 1) inbox.take(unread, [[marks, { ...marks, ...change }]]);
    t.mock.timers.tick(pauseMs - 1);
    assert.equal(inbox.changes, 1);
    t.mock.timers.tick(1);
    assert.equal(tab.inboxChanges, 2);
  }
});

test('without an inbox, thread-only messages have a row and count', async (t) => {
  const reply = (sequence, text) => ({ sequence, text, isThreadOnly: true });
  assert.equal(hasRow(reply('2')), false);
  t.mock.method(threads, 'areApart', () => false);
  assert.equal(hasRow(reply('2')), true);
  const client = {
    call: async () => ({
      messages: [{ sequence: '1', text: '@ann' }, reply('2', '@ann'), reply('3', 'hi')],
      hasMore: false,
    }),
  };
  let counts;
  await new Promise((onChange) => {
    counts = new MessageCounts({
      client,
      isOwn: () => false,
      isMention: (message) => isAddressed(message, 'ann'),
      onChange,
    });
    counts.inThreads('a', 0, 3);
  });
  assert.deepEqual([counts.count('a', 0, 3), counts.inThreads('a', 0, 3)], [3, { unread: 2, mentions: 1 }]);
});

test('only a changed channel is loaded again, and a busy one rarely', (t) => {
  mockTime(t);
  const cache = new ChannelCache();
  let loads = 0;
  const get = (channelId, state) =>
    Object.values(
      cache.get(channelId, state, 'key', () => {
        loads += 1;
        return loads;
      }),
    );
  assert.deepEqual(
    [get('a', '1'), get('b', '1'), get('a', '2'), get('a', '3')],
    [
      [1, false],
      [2, false],
      [3, false],
      [3, true],
    ],
  );
  t.mock.timers.tick(15000);
  assert.deepEqual(
    [get('a', '3'), get('b', '1')],
    [
      [4, false],
      [2, false],
    ],
  );
  cache.forget((channelId) => channelId === 'b');
  assert.deepEqual(get('b', '1'), [5, false]);
});

test('reading the inbox marks each channel and thread once, on every page', async () => {
  const item = (channelId, sequence, threadSequence, isThreadOnly) => ({
    channelId,
    message: { sequence, threadSequence, isThreadOnly },
  });
  const pages = {
    '': { items: [item('a', '9', '1', true), item('a', '8', '1'), item('a', '7')], nextPageToken: 'next' },
    next: { items: [item('a', '6', '1', true), item('b', '5')], nextPageToken: '' },
  };
  const marks = [];
  await readInbox(
    {
      call: async (method, params) =>
        method === 'MarkRead' ? marks.push(Object.values(params).join()) : pages[params.pageToken],
    },
    {},
    () => {},
  );
  assert.deepEqual(marks, ['a,9,1', 'a,8,', 'b,5,']);
});

// The replies to message 1 in a channel that ends at `last`. afterCall() may store more.
function historyOf(channel, afterCall = () => {}) {
  const between = (after, end) => channel.replies.filter(({ sequence }) => sequence > after && sequence <= end);
  const respond = (page) => {
    afterCall();
    return page;
  };
  return {
    thread: async (_, after) =>
      respond({
        messages: between(after, channel.last).filter(({ threadSequence }) => threadSequence),
        hasMore: false,
      }),
    async replies(_, after) {
      const scanned = Math.min(channel.last, after + 50000);
      return respond({ messages: between(after, scanned), hasMore: scanned < channel.last, scanned });
    },
  };
}

test('a page of replies is complete as far as it says, whatever is stored between its calls', async () => {
  const channel = { last: 2, replies: [{ sequence: 2, threadSequence: 1 }] };
  const store = () => {
    channel.replies.push(
      { sequence: channel.last + 1, threadSequence: 1 },
      { sequence: channel.last + 2 },
      { sequence: channel.last + 3, threadSequence: 1 },
    );
    channel.last += 3;
  };
  const { messages, scanned } = await readReplies(historyOf(channel, store), 1, 1, 100);
  assert.ok(scanned >= 2);
  assert.deepEqual(
    messages,
    channel.replies.filter(({ sequence }) => sequence <= scanned),
  );
});

test('a thread is read from its index, however much has come since', async () => {
  const replies = [{ sequence: 2, threadSequence: 1 }, { sequence: 9 }, { sequence: 2e6, threadSequence: 1 }];
  let calls = 0;
  assert.deepEqual(
    await readReplies(
      historyOf({ last: 5e6, replies }, () => {
        calls += 1;
      }),
      1,
      1,
      100,
    ),
    { messages: replies, hasMore: false, scanned: 2e6 },
  );
  assert.equal(calls, 2);
});

test('a thread and its first message have one card, which shows the oldest unread mention', () => {
  const item = (channelId, sequence, threadSequence, reason, isRead = false) => ({
    channelId,
    message: { sequence, threadSequence },
    reason,
    isRead,
  });
  const cards = cardsOf([
    item('a', '9', '1', 'REPLY'),
    item('b', '8', '1', 'REPLY', true),
    item('a', '7', undefined, 'EVERYONE'),
    item('a', '6', '1', 'MENTION'),
    item('a', '1', undefined, 'MENTION'),
  ]);
  assert.deepEqual(
    cards.map(({ channelId, sequence, shown, isThread }) => [channelId, sequence, shown.message.sequence, isThread]),
    [
      ['a', '1', '1', true],
      ['b', '1', '8', true],
      ['a', '7', '7', false],
    ],
  );
  assert.deepEqual(cards.map(marksOf), [
    [
      { channelId: 'a', sequence: '9', rootSequence: '1' },
      { channelId: 'a', sequence: '1' },
    ],
    [],
    [{ channelId: 'a', sequence: '7' }],
  ]);
});
