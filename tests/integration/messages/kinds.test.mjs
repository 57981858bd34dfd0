// Section 16 of the contract: edits, deletions, reactions, replies, read marks and unread counts.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { refusal } from '../lib/messenger.mjs';
import { WsClient } from '../lib/websocket.mjs';

const FORWARD = { metadata: { 'raftogram-forward': '1' } };
const NOT_FOUND = { code: 'NOT_FOUND', reason: 'TARGET_NOT_FOUND' };
const NOT_AUTHOR = { code: 'PERMISSION_DENIED', reason: 'NOT_AUTHOR' };
const INVALID = { code: 'INVALID_ARGUMENT', reason: 'INVALID_FIELD' };

describe('kinds of messages', () => {
  let cluster;
  let client; // of a follower
  let channelId;
  let count = 0;
  before(async () => {
    cluster = await Cluster.start();
    client = cluster.client(cluster.followersOf(await cluster.leader())[0]);
  });
  after(async () => { await cluster?.destroy(); });

  async function open() {
    count += 1;
    channelId = `c${count}`;
    await client.createChannel({ channelId }, FORWARD);
  }
  const send = (authorId, text, rest = {}) =>
    client.send({ channelId, authorId, payload: Buffer.from(text), ...rest }, FORWARD);
  const say = async (authorId, text, rest) => (await send(authorId, text, rest)).sequence;
  const call = (method, request, options) => client.call(client.messenger, method, request, options);
  const shown = (messages) => messages.map((m) => [m.sequence, m.authorId, m.kind, m.targetSequence, String(m.payload), m.isDeleted]);

  test('each is a message of its own, the same for history and subscriptions on every node', async () => {
    await open();
    await say('ann', 'helo');
    await say('bo', 'hi ann', { targetSequence: 1 });
    await say('ann', 'hello', { kind: 'EDIT', targetSequence: 1 });
    await say('bo', '👍', { kind: 'REACTION', targetSequence: 1 });
    const before = [
      ['1', 'ann', 'MESSAGE', '0', 'helo', false], ['2', 'bo', 'MESSAGE', '1', 'hi ann', false],
      ['3', 'ann', 'EDIT', '1', 'hello', false], ['4', 'bo', 'REACTION', '1', '👍', false]];
    for (const node of cluster.nodes) {
      const other = cluster.client(node);
      assert.deepEqual(shown(await other.all(channelId)), before);
      const subscription = other.subscribe({ channelId });
      await until('the messages', () => subscription.messages.length === 4);
      assert.deepEqual(shown(subscription.messages), before);
      subscription.cancel();
    }
    assert.equal(await say('ann', '', { kind: 'DELETE', targetSequence: 1 }), '5');
    const after = [
      ['1', 'ann', 'MESSAGE', '0', '', true], before[1], ['3', 'ann', 'EDIT', '1', '', true], before[3],
      ['5', 'ann', 'DELETE', '1', '', false]];
    for (const node of cluster.nodes) assert.deepEqual(shown(await cluster.client(node).all(channelId)), after);
  });

  test('wrong targets and authors are refused, and store nothing', async () => {
    await open();
    await say('ann', 'one');
    for (const kind of ['EDIT', 'DELETE']) assert.deepEqual(await refusal(send('bo', 'x', { kind, targetSequence: 1 })), NOT_AUTHOR);
    for (const kind of ['EDIT', 'DELETE', 'REACTION', 'MESSAGE']) {
      assert.deepEqual(await refusal(send('ann', 'x', { kind, targetSequence: 7 })), NOT_FOUND);
    }
    await say('ann', 'uno', { kind: 'EDIT', targetSequence: 1 });
    for (const kind of ['EDIT', 'DELETE', 'REACTION', 'MESSAGE']) {
      assert.deepEqual(await refusal(send('ann', 'x', { kind, targetSequence: 2 })), NOT_FOUND);
    }
    await say('ann', '', { kind: 'DELETE', targetSequence: 1 });
    for (const kind of ['EDIT', 'REACTION']) assert.deepEqual(await refusal(send('ann', 'x', { kind, targetSequence: 1 })), NOT_FOUND);
    assert.equal(await say('bo', 'what was it?', { targetSequence: 1 }), '4');
    for (const text of ['', 'x'.repeat(65)]) assert.deepEqual(await refusal(send('bo', text, { kind: 'REACTION', targetSequence: 4 })), INVALID);
    assert.deepEqual(await refusal(client.send({ channelId, kind: 'REACTION', targetSequence: 4, payload: Buffer.from([0xff]) }, FORWARD)), INVALID);
    assert.deepEqual(await refusal(send('bo', 'x', { kind: 9 })), INVALID);
    assert.equal((await client.all(channelId)).length, 4);
  });

  test('a reaction counts once, until it is taken back', async () => {
    await open();
    await say('ann', 'one');
    assert.deepEqual(await send('bo', '👍', { kind: 'REACTION', targetSequence: 1 }), { sequence: '2', deduplicated: false });
    assert.deepEqual(await send('bo', '👍', { kind: 'REACTION', targetSequence: 1 }), { sequence: '2', deduplicated: true });
    assert.deepEqual(await send('ann', '👍', { kind: 'REACTION', targetSequence: 1 }), { sequence: '3', deduplicated: false });
    assert.deepEqual(await send('bo', '🎉', { kind: 'REACTION', targetSequence: 1 }), { sequence: '4', deduplicated: false });
    await say('bo', '', { kind: 'DELETE', targetSequence: 2 });
    assert.deepEqual(await send('bo', '👍', { kind: 'REACTION', targetSequence: 1 }), { sequence: '6', deduplicated: false });
  });

  test('a batch with a wrong target stores nothing and names it', async () => {
    await open();
    const message = (rest) => ({ channelId, authorId: 'ann', payload: Buffer.from('x'), ...rest });
    assert.deepEqual(await refusal(client.sendAll([message(), message({ kind: 'EDIT', targetSequence: 9 })], FORWARD)), NOT_FOUND);
    assert.equal((await client.all(channelId)).length, 0);
    const { results } = await client.sendAll([message(), message({ kind: 'EDIT', targetSequence: 1 })], FORWARD);
    assert.deepEqual(results.map(({ sequence }) => sequence), ['1', '2']);
  });

  test('a deleted payload is in no store after its next copy', async () => {
    await open();
    const secret = 'correct horse battery staple';
    await say('ann', secret);
    await say('ann', `${secret} again`, { kind: 'EDIT', targetSequence: 1 });
    await until('the stores to have it', () => cluster.nodes.every((node) => has(node, secret)));
    await say('ann', '', { kind: 'DELETE', targetSequence: 1 });
    await until('the erased rows', async () => {
      await say('ann', 'more'.repeat(1000)); // pages that are free are used again
      return cluster.nodes.every((node) => !has(node, secret));
    }, { every: 300 });
  });
  const has = (node, text) => {
    try {
      return execFileSync('grep', ['-rlaF', text, `${node.dataDir}/store`], { encoding: 'utf8' }) !== '';
    } catch {
      return false;
    }
  };

  test('history is read from three sides, one at a time', async () => {
    await open();
    for (let i = 1; i <= 30; i += 1) await say('ann', `${i}`);
    const read = async (request) => {
      const { messages, hasMore } = await client.history({ channelId, ...request });
      return [messages.map((m) => Number(m.sequence)).join(), hasMore];
    };
    assert.deepEqual(await read({ beforeSequence: 31, limit: 3 }), ['28,29,30', true]);
    assert.deepEqual(await read({ beforeSequence: '18446744073709551615', limit: 2 }), ['29,30', true]);
    assert.deepEqual(await read({ beforeSequence: 4, limit: 10 }), ['1,2,3', false]);
    assert.deepEqual(await read({ beforeSequence: 1 }), ['', false]);
    const all = await client.all(channelId);
    const time = all[14].timestampUnixMs;
    const first = all.findIndex((m) => m.timestampUnixMs >= time) + 1;
    assert.equal((await read({ fromTimeUnixMs: time, limit: 2 }))[0], `${first},${first + 1}`);
    assert.deepEqual(await read({ fromTimeUnixMs: 1, limit: 2 }), ['1,2', true]);
    assert.deepEqual(await read({ fromTimeUnixMs: Date.now() + 1e6 }), ['', false]);
    assert.deepEqual(await refusal(client.history({ channelId, afterSequence: 1, beforeSequence: 3 })), INVALID);
    assert.deepEqual(await refusal(client.history({ channelId, beforeSequence: 3, fromTimeUnixMs: 1 })), INVALID);
  });

  test('unread counts are right after edits, reactions and deletions, on every node', async () => {
    await open();
    const rowOf = async (readerId, node) => {
      const other = cluster.client(node);
      const { rows } = await other.call(other.messenger, 'ListUnread', { readerId, limit: 1000 });
      return rows.find((row) => row.channelId === channelId);
    };
    const expect = async (readerId, readSequence, lastSequence, unread) => {
      for (const node of cluster.nodes) {
        assert.deepEqual(await rowOf(readerId, node), { channelId, readSequence: `${readSequence}`, lastSequence: `${lastSequence}`, unread: `${unread}`, isJoined: false, notify: 'MENTIONS' });
      }
    };
    for (const [who, text] of [['ann', 'a'], ['bo', 'b'], ['ann', 'c'], ['cat', 'd']]) await say(who, text);
    await expect('ann', 0, 4, 2);
    await expect('bo', 0, 4, 3);
    const mark = (readerId, sequence) => call('MarkRead', { channelId, readerId, sequence }, FORWARD);
    assert.deepEqual(await mark('bo', 2), { sequence: '2' });
    assert.deepEqual(await mark('bo', 1), { sequence: '2' });
    await expect('bo', 2, 4, 2);
    await say('ann', 'c!', { kind: 'EDIT', targetSequence: 3 });
    await say('cat', '👍', { kind: 'REACTION', targetSequence: 2 });
    await expect('bo', 2, 6, 2);
    await say('cat', '', { kind: 'DELETE', targetSequence: 4 });
    await expect('bo', 2, 7, 1);
    assert.deepEqual(await mark('bo', 1000), { sequence: '7' });
    await expect('bo', 7, 7, 0);
    assert.deepEqual(await refusal(call('MarkRead', { channelId, sequence: 1 }, FORWARD)), INVALID);
    assert.deepEqual(await refusal(call('MarkRead', { channelId: 'nowhere', readerId: 'bo' }, FORWARD)), { code: 'NOT_FOUND', reason: 'CHANNEL_NOT_FOUND' });
    assert.deepEqual(await refusal(call('ListUnread', {})), INVALID);
    const first = await call('ListUnread', { readerId: 'bo', limit: 1 });
    assert.deepEqual([first.rows.length, first.hasMore], [1, true]);
    const next = await call('ListUnread', { readerId: 'bo', limit: 1, afterChannelId: first.rows[0].channelId });
    assert.ok(next.rows[0].channelId > first.rows[0].channelId);
  });

  test('one answer counts hundreds of short channels, and the pages of large ones add up', async () => {
    const fill = (prefix, channels, text, messages) => Promise.all(Array.from({ length: channels }, async (_, i) => {
      const id = `${prefix}${i}`;
      await client.createChannel({ channelId: id }, FORWARD);
      for (let j = 0; j < messages; j += 1) await send('bo', text, { channelId: id });
    }));
    const list = (afterChannelId, limit) => call('ListUnread', { readerId: 'ann', afterChannelId, limit });
    await fill('short-', 200, 'x', 1);
    assert.deepEqual((await list('short-', 200)).rows.map(({ unread }) => unread), Array(200).fill('1'));
    await fill('wide-', 40, 'x'.repeat(64000), 15);
    const rows = [];
    while (rows.length < 40) {
      const page = await list(rows.at(-1)?.channelId ?? 'wide-', 40 - rows.length);
      assert.ok(page.rows.length > 0);
      rows.push(...page.rows);
    }
    assert.deepEqual(rows.map(({ channelId: id, unread }) => [id.slice(0, 5), unread]), Array(40).fill(['wide-', '15']));
  });

  const sendAll = (messages) => call('SendMessages', { messages: messages.map((rest) => ({ channelId, payload: Buffer.from('x'), ...rest })) }, FORWARD);
  const range = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => from + i);
  const sequences = ({ messages }) => messages.map(({ sequence }) => Number(sequence));

  test('ReadRelated pages through the reactions to one message, also while they change', async () => {
    await open();
    await sendAll([{ authorId: 'ann' }, { authorId: 'ann' }]);
    const react = (from, to) => sendAll(range(from, to).map((i) => ({ authorId: `u${i}`, kind: 'REACTION', targetSequence: 1 })));
    await react(3, 1002);
    await react(1003, 1502);
    await sendAll([1, 2].map((targetSequence) => ({ authorId: 'ann', kind: 'EDIT', targetSequence })));
    const request = { channelId, targetSequences: [1, 2] };
    const first = await call('ReadRelated', request);
    assert.deepEqual([sequences(first), first.hasMore], [[1503, ...range(3, 1001)], true]);
    await say('u3', '', { kind: 'DELETE', targetSequence: 3 });
    const second = await call('ReadRelated', { ...request, pageToken: first.nextPageToken });
    assert.deepEqual([sequences(second), second.hasMore, second.nextPageToken], [[...range(1002, 1502), 1504], false, '']);
    assert.deepEqual(await refusal(call('ReadRelated', { ...request, pageToken: 'next' })), INVALID);
  });

  test('ReadReplies finds the replies that are not deleted, in steps of bounded work', async () => {
    await open();
    await sendAll([{}, {}, {}, ...[2, 1, 3, 2].map((targetSequence) => ({ targetSequence })), { kind: 'REACTION', targetSequence: 1 }]);
    await sendAll([{ kind: 'DELETE', targetSequence: 7 }]);
    const request = { channelId, targetSequences: [2, 1] };
    const one = await call('ReadReplies', { ...request, limit: 1 });
    assert.deepEqual([sequences(one), one.hasMore, one.scannedSequence], [[4], true, '4']);
    for (let i = 0; i < 20; i += 1) await sendAll(Array(15).fill({ payload: Buffer.alloc(64000) }));
    const last = Number(await say('bo', 'late', { targetSequence: 1 }));
    const two = await call('ReadReplies', { ...request, afterSequence: one.scannedSequence });
    assert.deepEqual([sequences(two), two.hasMore], [[5], true]);
    const three = await call('ReadReplies', { ...request, afterSequence: two.scannedSequence });
    assert.deepEqual([sequences(three), three.hasMore], [[last], false]);
    assert.deepEqual(await refusal(call('ReadReplies', { channelId })), INVALID);
  });

  test('the WebSocket has it all, with text', async () => {
    await open();
    const ws = await WsClient.open(cluster.nodes[0].http);
    await ws.call('SendMessage', { channelId, authorId: 'ann', text: 'one' });
    await ws.call('SendMessage', { channelId, authorId: 'ann', text: '👍', kind: 'REACTION', targetSequence: '1' });
    const { messages } = await ws.call('ReadHistory', { channelId, beforeSequence: '3', limit: 1, encoding: 'text' });
    const [{ timestampUnixMs, ...message }] = messages;
    assert.deepEqual(message, { sequence: '2', authorId: 'ann', text: '👍', clientMessageId: '', kind: 'REACTION', targetSequence: '1', isDeleted: false, files: [] });
    assert.equal((await ws.refused('SendMessage', { channelId, authorId: 'bo', kind: 'DELETE', targetSequence: 1 })).data.reason, 'NOT_AUTHOR');
    assert.deepEqual(await ws.call('MarkRead', { channelId, readerId: 'ann', sequence: 2 }), { sequence: '2' });
    ws.socket.terminate();
  });
});
