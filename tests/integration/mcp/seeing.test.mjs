// Agents as real models are: they fill every argument, name emoji and reuse ids. And they see what a person sees.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { upload } from '../lib/files.mjs';
import { blackPng, png, sizeOf } from '../lib/images.mjs';
import { callTool, request, untilWaiting } from '../lib/mcp.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

let ann;
let bot;
let tools;
let channelCount = 0;

const { team } = sharedTeam(
  {
    size: 1,
    auth: '    person: {channels: {"*": [read, send]}, conversations: [create]}\n    sender: {channels: {"*": [send]}}',
    extra: 'mcp: {enabled: true}\nsearch: {enabled: true}\nfiles: {quota: 32MiB}',
  },
  async () => {
    ann = await team.join('ann', ['person']);
    await team.call(ann, 'SetProfile', { displayName: 'Ann Lee' });
    await team.call(team.root, 'CreateBot', { userId: 'helper', displayName: 'Helper', roles: ['person'] });
    bot = bearer((await team.call(team.root, 'CreateToken', { name: 'mcp', userId: 'helper' })).token);
    ({ tools } = (await request(team.node, bot, 'tools/list')).json.result);
  },
);

const tool = (name, args) => callTool(team.node, bot, name, args);
const say = async (channelId, text, more, headers = ann) =>
  Number((await team.call(headers, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence);
const textsOf = ({ messages }) => messages.map(({ text }) => text);

async function newChannel() {
  const channelId = `c${++channelCount}`;
  await team.call(team.operator, 'CreateChannel', { channelId, name: `Name of ${channelId}` });
  return channelId;
}

async function attach(channelId, body, name = 'file', text = '') {
  const { fileId } = await upload(team.node, channelId, Buffer.from(body), { name, headers: ann });
  await say(channelId, text, { fileIds: [fileId] });
  return fileId;
}

// Every optional argument of a tool, as each kind of model fills it.
function fillingsOf(name) {
  const { properties, required } = tools.find((one) => one.name === name).inputSchema;
  const optional = Object.entries(properties).filter(([key]) => !required.includes(key));
  const ofItsType = ({ type }) => ({ string: '', integer: 0, boolean: false })[type];
  return [ofItsType, ...[null, 0, '', false, []].map((value) => () => value)].map((fill) =>
    Object.fromEntries(optional.map(([key, schema]) => [key, fill(schema)])),
  );
}

test('every optional argument may be null, and a call that fills them all does what the plain call does', async () => {
  const { channelId } = (await team.call(ann, 'CreatePrivateChannel', { name: 'filled', memberIds: ['helper'] }))
    .channel;
  const fileId = await attach(channelId, 'notes');
  const root = await say(channelId, 'question');
  await team.call(ann, 'SendMessages', {
    messages: Array.from({ length: 30 }, (_, i) => ({ channelId, payload: base64(`@helper plain ${i}`) })),
  });
  await say(channelId, 'reply', { targetSequence: root, inThread: true });
  const values = { channelId, fileId, text: '👍', sequence: root, rootSequence: root, targetSequence: root };
  // What a tool needs beyond its schema's `required`.
  const needs = { search_messages: { query: 'plain' }, send_message: { channelId } };
  await until('the index', async () => !(await tool('search_messages', needs.search_messages)).isPartial);
  for (const {
    name,
    inputSchema: { properties, required },
    annotations,
  } of tools) {
    for (const [key, { type }] of Object.entries(properties))
      assert.ok(['string', 'integer', 'boolean'].includes(type), `${name} ${key}`);
    const plain = {
      ...Object.fromEntries(required.map((key) => [key, values[key] ?? assert.fail(`no value for ${key}`)])),
      ...needs[name],
    };
    await tool(name, plain); // a write that is repeated changes nothing more
    const expected = await tool(name, plain);
    for (const filling of fillingsOf(name)) {
      if (!annotations.idempotentHint) expected.sequence++;
      assert.deepEqual(await tool(name, { ...filling, ...plain }), expected, `${name} ${JSON.stringify(filling)}`);
    }
  }
});

test('with zeros a wait waits and a read pages back, but a zero alone keeps its meaning', async () => {
  const channelId = await newChannel();
  for (const text of ['one', 'two', 'three']) await say(channelId, text);
  const [zeros] = fillingsOf('read_messages');
  assert.deepEqual(textsOf(await tool('read_messages', { ...zeros, channelId, beforeSequence: 3, limit: 1 })), ['two']);
  for (const more of [{}, { beforeSequence: null }, { beforeSequence: 3 }]) {
    assert.deepEqual(textsOf(await tool('read_messages', { channelId, afterSequence: 0, limit: 1, ...more })), ['one']);
  }
  assert.deepEqual(textsOf(await tool('read_messages', { ...zeros, channelId, afterSequence: -1, limit: 1 })), ['one']);
  for (const more of [{ timeoutMs: 0 }, { readerId: '' }, { timeoutMs: 1, readerId: '' }]) {
    assert.deepEqual(textsOf(await tool('wait_for_messages', { channelId, afterSequence: 0, limit: 1, ...more })), [
      'one',
    ]);
  }
  const waiter = await team.join('waiter');
  const pending = [{ channelId }, {}].map((args) =>
    callTool(team.node, waiter, 'wait_for_messages', { ...fillingsOf('wait_for_messages')[0], ...args }),
  );
  await untilWaiting(team.node, team.operator, 2);
  // Nothing shows when a wait has found the channel's end.
  let isOver = false;
  const results = Promise.all(pending).finally(() => {
    isOver = true;
  });
  await until('the end of both waits', async () => (await say(channelId, '@waiter new')) && isOver);
  for (const result of await results) assert.equal(textsOf(result)[0], '@waiter new');
  assert.match((await pending[0]).hint, /began at the channel's end/);
});

test('a read from 0 begins at the start unless the call fills its other numbers', async () => {
  const channelId = await newChannel();
  await team.call(ann, 'SendMessages', {
    messages: Array.from({ length: 51 }, (_, i) => ({ channelId, payload: base64(`${i}`) })),
  });
  for (const [more, first] of [
    [{ limit: 50 }, '0'],
    [{ limit: 0 }, '0'],
    [{ limit: '' }, '0'],
    [{ beforeSequence: 0 }, '31'],
    [{ beforeSequence: 0, limit: 50 }, '1'],
  ]) {
    assert.equal(
      textsOf(await tool('read_messages', { channelId, afterSequence: 0, ...more }))[0],
      first,
      JSON.stringify(more),
    );
  }
});

test('waits with zeros miss nothing in a channel that was empty', async (t) => {
  // Stopping the node ends the first wait, which would otherwise take 30 s.
  const own = await (await Team.create({ size: 1, extra: 'mcp: {enabled: true}' })).start();
  t.after(() => own.destroy());
  const [at] = own.cluster.nodes;
  const channelId = 'empty';
  await own.call(own.operator, 'CreateChannel', { channelId });
  const wait = (more) =>
    callTool(at, own.root, 'wait_for_messages', { ...fillingsOf('wait_for_messages')[0], channelId, ...more });
  const { nextAfterSequence } = await until('a wait that had begun', async () => {
    const pending = wait().catch((refusal) => assert.equal(refusal.reason, 'DRAINING', refusal.stack));
    await untilWaiting(at, own.operator, 1);
    await own.cluster.stopNode(at.index);
    own.cluster.startNode(at.index);
    await own.cluster.ready(at);
    return pending;
  });
  await own.call(own.root, 'SendMessage', { channelId, payload: base64('first') });
  const next = await wait({ afterSequence: nextAfterSequence });
  assert.deepEqual([textsOf(next), next.nextAfterSequence], [['first'], 1]);
});

test('a caller without an account finds people, though not who is online', async () => {
  const { people, lacksDetails } = await callTool(
    team.node,
    bearer(team.issuer.token('script', ['person'])),
    'find_people',
    { query: 'ann' },
  );
  assert.deepEqual([people, lacksDetails], [[{ userId: 'ann', displayName: 'Ann Lee' }], true]);
});

test("an emoji's code is stored and removed as the emoji that the web UI stores", async () => {
  const channelId = await newChannel();
  const targetSequence = await say(channelId, 'vote');
  const reactions = async () => (await tool('read_messages', { channelId })).messages[0].reactions;
  for (const [emoji, ...texts] of [
    ['👍', 'thumbsup', ':+1:', '+1', ':thumbsup:', 'Thumbs Up', 'thumbs_up', '👍\ufe0f', ' 👍 '],
    ['👎', '-1', 'thumbs-down'],
    ['❤\ufe0f', 'heart', '❤'],
    ['👍🏼', ':+1::skin-tone-3:', '👍🏼'],
    ['✅', 'white_check_mark'],
    ['1', '1'],
    ['lgtm', 'lgtm'],
  ]) {
    for (const text of texts) {
      const { text: stored, hint } = await tool('react', { channelId, targetSequence, text });
      assert.deepEqual([stored, hint !== undefined], [emoji, /^\w+$/.test(emoji)], text);
      assert.deepEqual(await reactions(), [{ text: emoji, count: 1, userIds: ['helper'], isMine: true }]);
      assert.equal((await tool('remove_reaction', { channelId, targetSequence, text: texts[0] })).isRemoved, true);
    }
  }
  await say(channelId, '👍', { kind: 'REACTION', targetSequence });
  await say(channelId, 'thumbsup', { kind: 'REACTION', targetSequence }, bot);
  for (const isRemoved of [true, false])
    assert.equal((await tool('remove_reaction', { channelId, targetSequence, text: 'thumbsup' })).isRemoved, isRemoved);
  assert.deepEqual(await reactions(), [{ text: '👍', count: 1, userIds: ['ann'] }]);
});

test('another message under a used clientMessageId is not sent, and the result says so', async () => {
  const channelId = await newChannel();
  const first = { channelId, text: 'first', clientMessageId: '1' };
  await tool('send_message', first);
  await say(channelId, 'corrected', { kind: 'EDIT', targetSequence: 1 }, bot);
  assert.deepEqual(await tool('send_message', first), { channelId, sequence: 1, deduplicated: true });
  for (const change of [{ text: 'second' }, { targetSequence: 1 }]) {
    await assert.rejects(tool('send_message', { ...first, ...change }), {
      outcome: 'ALREADY_EXISTS CLIENT_MESSAGE_ID_USED',
      message: /was not sent/,
    });
  }
  const sender = bearer(team.issuer.token('sender', ['sender']));
  await callTool(team.node, sender, 'send_message', first);
  const unread = await callTool(team.node, sender, 'send_message', { ...first, text: 'second' });
  await say(channelId, '', { kind: 'DELETE', targetSequence: 1 }, bot);
  for (const { hint } of [unread, await tool('send_message', { ...first, text: 'second' })])
    assert.match(hint, /^Not sent/);
});

test('a message has its reactions, thread, pin, edit and quote in every list', async () => {
  const channelId = await newChannel();
  const quoted = await say(channelId, 'to production');
  const sequence = await say(channelId, '@helper walrs', { targetSequence: quoted });
  await say(channelId, 'to staging', { kind: 'EDIT', targetSequence: quoted });
  await say(channelId, '@helper walrus', { kind: 'EDIT', targetSequence: sequence });
  for (const headers of [ann, bot]) await say(channelId, '🎉', { kind: 'REACTION', targetSequence: sequence }, headers);
  await say(channelId, 'reply', { targetSequence: sequence, inThread: true });
  await team.call(bot, 'FollowThread', { channelId, rootSequence: sequence, isFollowed: true });
  await team.call(ann, 'SetPinned', { channelId, sequence, isPinned: true });
  for (const [name, args] of Object.entries({
    read_messages: { channelId, afterSequence: quoted },
    read_thread: { channelId, rootSequence: sequence },
    list_pins: { channelId },
    wait_for_messages: { channelId, afterSequence: quoted },
    search_messages: { query: 'walrus' },
    list_inbox: {},
    list_threads: {},
  })) {
    const { messages, names } = await until('a complete result', async () => {
      const result = await tool(name, args);
      return !result.isPartial && result;
    });
    const { reactions, replyCount, isPinned, editorId, quote } = messages.find(({ text }) => text === '@helper walrus');
    assert.deepEqual(
      { reactions, replyCount, isPinned, editorId, quote, names },
      {
        reactions: [{ text: '🎉', count: 2, userIds: ['ann', 'helper'], isMine: true }],
        replyCount: 1,
        isPinned: true,
        editorId: 'ann',
        quote: { sequence: quoted, authorId: 'ann', text: 'to staging', editorId: 'ann' },
        names: { ann: 'Ann Lee', helper: 'Helper' },
      },
      name,
    );
  }
  const first = await tool('read_versions', { channelId, targetSequence: quoted, limit: 1 });
  const second = await tool('read_versions', {
    channelId,
    targetSequence: quoted,
    afterSequence: first.nextAfterSequence,
  });
  assert.deepEqual(
    [first, second].map(({ versions, hasMore }) => [...versions.map(({ text }) => text), hasMore]),
    [
      ['to production', true],
      ['to staging', false],
    ],
  );
  await say(channelId, '', { kind: 'DELETE', targetSequence: quoted });
  assert.deepEqual((await tool('read_messages', { channelId })).messages[0].quote, { sequence: quoted, isGone: true });
  assert.equal(
    await outcomeOf(tool('read_versions', { channelId, targetSequence: quoted })),
    'NOT_FOUND TARGET_NOT_FOUND',
  );
});

test('reactions, quotes and pinned texts are cut at their limits, and say so', async () => {
  const channelId = await newChannel();
  await say(channelId, 'x'.repeat(9000));
  for (let i = 0; i < 5; i++) await say(channelId, 'again', { targetSequence: 1 });
  await team.call(ann, 'SendMessages', {
    messages: Array.from({ length: 21 }, (_, i) => ({
      channelId,
      kind: 'REACTION',
      targetSequence: 6,
      payload: base64(`r${i}`),
    })),
  });
  const lastOf = async (limit) => (await tool('read_messages', { channelId, limit })).messages.at(-1);
  const [among, alone] = [await lastOf(5), await lastOf(1)];
  assert.deepEqual(
    [among, alone].map(({ reactions, hasMoreReactions }) => [reactions.length, hasMoreReactions]),
    [
      [20, true],
      [21, undefined],
    ],
  );
  assert.deepEqual([among.quote.text.length, among.quote.isTruncated], [256, true]);
  await team.call(ann, 'SetPinned', { channelId, sequence: 1, isPinned: true });
  const [{ text, isTruncated, pinnedBy }] = (await tool('list_pins', { channelId })).messages;
  assert.deepEqual([text.length, isTruncated, pinnedBy], [8192, true, 'ann']);
});

test('deletions and joins are events, each on one page, and a late member gets no hidden quote', async () => {
  const { channelId } = (await team.call(ann, 'CreatePrivateChannel', { name: 'plans', history: 'SINCE_JOIN' }))
    .channel;
  const hidden = await say(channelId, 'secret');
  await team.call(ann, 'AddChannelMembers', { channelId, userIds: ['helper'] });
  await say(channelId, 'kept', { targetSequence: hidden });
  for (const text of ['gone', 'also kept', 'gone']) {
    const targetSequence = await say(channelId, text);
    if (text === 'gone') await say(channelId, '', { kind: 'DELETE', targetSequence });
  }
  const eventsOf = ({ events }) =>
    events.map(({ sequence, kind, userId = '' }) => `${sequence - hidden} ${kind} ${userId}`.trim());
  const latest = await tool('read_messages', { channelId, limit: 1 });
  const earlier = await tool('read_messages', { channelId, beforeSequence: latest.nextBeforeSequence });
  assert.deepEqual([earlier, latest].map(eventsOf), [['1 JOINED helper', '3 DELETED'], ['6 DELETED']]);
  const first = await tool('read_messages', { channelId, afterSequence: 0, limit: 1 });
  const second = await tool('read_messages', { channelId, afterSequence: first.nextAfterSequence });
  assert.deepEqual([first, second].map(eventsOf), [['1 JOINED helper'], ['3 DELETED', '6 DELETED']]);
  assert.deepEqual([first.messages[0].quote, first.lacksDetails], [{ sequence: hidden, isGone: true }, undefined]);
  await say(channelId, 'still secret', { kind: 'EDIT', targetSequence: hidden });
  assert.deepEqual((await tool('read_messages', { channelId })).messages[0].quote, { sequence: hidden, isGone: true });
  await team.call(bot, 'SetStatus', { text: 'Indexing' });
  assert.deepEqual((await tool('list_members', { channelId })).people, [
    { userId: 'ann', displayName: 'Ann Lee', isOwner: true },
    { userId: 'helper', displayName: 'Helper', isBot: true, status: 'Indexing' },
  ]);
});

test('unread conversations are listed with their people, and a read can begin at a time', async () => {
  const reader = await team.join('reader', ['person']);
  const { channelId } = (await team.call(ann, 'OpenDirect', { userIds: ['reader'] })).channel;
  await say(channelId, '@reader hello');
  const { channels, names } = await callTool(team.node, reader, 'list_unread', { joinedOnly: true });
  assert.deepEqual(
    [channels.map((one) => [one.channelId, one.unread, one.mentions, one.memberIds]), names.ann],
    [[[channelId, 1, 1, ['ann', 'reader']]], 'Ann Lee'],
  );
  const old = await newChannel();
  await team.call(team.root, 'ImportChannel', { sourceKey: old, channelId: old });
  await team.call(team.root, 'ImportMessages', {
    channelId: old,
    messages: ['2020-01-01', '2020-01-02', '2020-01-03'].map((day) => ({
      sourceKey: day,
      authorId: 'ann',
      timestampUnixMs: Date.parse(day),
      payload: base64(`diary ${day}`),
    })),
  });
  for (const [fromTime, count] of [
    ['2020-01-02', 2],
    ['2020-01-02T00:00:01Z', 1],
    ['2021-01-01', 0],
  ]) {
    const { messages, nextAfterSequence } = await tool('read_messages', { channelId: old, fromTime });
    assert.deepEqual([messages.length, nextAfterSequence], [count, 3]);
  }
  await assert.rejects(tool('read_messages', { channelId: old, fromTime: '2020-01-02T00:00+02:00' }), /must be in UTC/);
});

test("a search takes the web UI's filters and word forms as arguments, and its query stays literal", async () => {
  const channelId = await newChannel();
  const direct = (await tool('send_message', { userId: 'ann', text: 'invoice direct' })).channelId;
  await say(channelId, 'invoices draft');
  await attach(channelId, 'x', 'x.txt', 'invoice final');
  await team.call(team.root, 'ImportChannel', { sourceKey: 'a', channelId: 'a' });
  await team.call(team.root, 'ImportMessages', {
    channelId: 'a',
    messages: [
      { sourceKey: 'old', authorId: 'root', timestampUnixMs: Date.parse('2020-05-05'), payload: base64('invoice old') },
    ],
  });
  const find = (args) =>
    until('a complete result', async () => {
      const result = await tool('search_messages', { query: 'invoice', ...args });
      return (
        !result.isPartial &&
        textsOf(result)
          .map((text) => text.split(' ')[1])
          .sort()
      );
    });
  for (const [args, ...expected] of [
    [{}, 'direct', 'final', 'old'],
    [{ matchForms: true }, 'direct', 'draft', 'final', 'old'],
    [{ excluded: '"invoice old" dir*' }, 'final'],
    [{ hasFile: true }, 'final'],
    [{ authorId: 'helper' }, 'direct'],
    [{ channelId: direct }, 'direct'],
    [{ fromTime: '2020-05-05', beforeTime: '2020-05-06' }, 'old'],
    [{ beforeTime: '2020-05-05' }],
    [{ fromTime: '2020-05-05T00:00:00.001Z' }, 'direct', 'final'],
    [{ query: 'invoice -final' }, 'final'],
    [{ query: 'invoice from:ann' }],
    [{ query: 'invoice has:link' }],
  ])
    assert.deepEqual(await find(args), expected, JSON.stringify(args));
  assert.match((await tool('search_messages', { query: 'invoice from:ann' })).hint, /filters are arguments/);
  for (const args of [{ beforeTime: 'today' }, { fromTime: '2020-05-05', beforeTime: '2020-05-05' }]) {
    assert.equal(
      await outcomeOf(tool('search_messages', { query: 'invoice', ...args })),
      'INVALID_ARGUMENT INVALID_FIELD',
    );
  }
});

test('an attached text comes in parts, an image as an image, and only to those who may download them', async () => {
  const channelId = await newChannel();
  const read = async (body) => tool('read_file', { fileId: await attach(channelId, body) });
  const text = 'a€"\n😀'.repeat(15000);
  const parts = [await read(text)];
  while (parts.at(-1).hasMore)
    parts.push(await tool('read_file', { fileId: parts[0].fileId, offset: parts.at(-1).nextOffset }));
  assert.deepEqual([parts.length, parts.map((part) => part.text).join('') === text], [3, true]);
  const latin = await read(Buffer.from('name;city\nRené;Paris', 'latin1'));
  assert.deepEqual([latin.text, latin.hasInvalidBytes], ['name;city\nRen\ufffd;Paris', true]);
  assert.equal((await read('%PDF-1.7\0')).isBinary, true);
  // Low bytes make a small size in any header.
  const image = (start, size) =>
    Buffer.concat([Buffer.from(start, 'latin1'), randomBytes(size - start.length).map((byte) => byte & 3)]);
  for (const [mimeType, bytes] of Object.entries({
    'image/png': image('\x89PNG\r\n\x1a\n', 3.5 * 2 ** 20),
    'image/jpeg': image('\xff\xd8\xff', 70000),
    'image/gif': image('GIF89a', 50),
    'image/webp': image('RIFF....WEBP', 50),
  })) {
    const { result } = (
      await request(team.node, bot, 'tools/call', {
        name: 'read_file',
        arguments: { fileId: await attach(channelId, bytes) },
      })
    ).json;
    const [about, { data, ...block }] = result.content;
    assert.deepEqual(
      [JSON.parse(about.text).size, block, data === bytes.toString('base64'), result.structuredContent],
      [bytes.length, { type: 'image', mimeType }, true, undefined],
    );
  }
  assert.equal((await read(image('GIF89a', 3.5 * 2 ** 20 + 1))).isTooLarge, true);
  const hidden = (await team.call(ann, 'CreatePrivateChannel', { name: 'hidden' })).channel.channelId;
  const fileId = await attach(hidden, 'secret');
  assert.equal((await callTool(team.node, ann, 'read_file', { fileId })).text, 'secret');
  assert.equal(await outcomeOf(tool('read_file', { fileId })), 'NOT_FOUND FILE_NOT_FOUND');
});

test('an image that a model would refuse comes as a preview, or not at all', async () => {
  const channelId = await newChannel();
  const read = async (bytes) => {
    const args = { name: 'read_file', arguments: { fileId: await attach(channelId, bytes) } };
    const [about, block] = (await request(team.node, bot, 'tools/call', args)).json.result.content;
    return { ...JSON.parse(about.text), image: block && Buffer.from(block.data, 'base64') };
  };
  for (const [bytes, size] of [
    [blackPng(1200, 9000), [213, 1600]],
    [blackPng(2400, 1200), [1600, 800]],
    [png(1000, 1000, () => randomBytes(4000)), [800, 800]], // whose larger preview has too many bytes too
  ]) {
    const result = await read(bytes);
    assert.deepEqual([result.isPreview, result.size, sizeOf(result.image)], [true, bytes.length, size]);
  }
  const gif = (height) => Buffer.from([...Buffer.from('GIF89a'), 1, 0, height & 255, height >> 8, 0, 0, 0, 0x3b]);
  for (const bytes of [blackPng(2000, 2000), gif(8000)]) {
    const { isPreview, image } = await read(bytes);
    assert.deepEqual([isPreview, image], [undefined, bytes]);
  }
  const { isTooLarge, image } = await read(gif(8001));
  assert.deepEqual([isTooLarge, image], [true, undefined]);
});
