// The MCP endpoint and its tools, by plain POSTs to a cluster with accounts. The SDKs are in sdks.test.mjs.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { MODERN, callTool, metaOf, metricOf, post, request, untilWaiting } from '../lib/mcp.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const READING = [
  'list_channels',
  'read_messages',
  'read_thread',
  'search_messages',
  'list_inbox',
  'wait_for_messages',
  'read_versions',
  'read_file',
  'list_unread',
  'list_threads',
  'list_pins',
  'list_members',
];

let node;
let other;
let plain; // has no mcp.enabled
let ann;
let bot;
let channelCount = 0;

const { team } = sharedTeam(
  {
    auth: '    person: {channels: {"*": [read, send]}, conversations: [create]}\n    keeper: {channels: {"*": [manage, moderate]}}',
    extra: ({ index }) =>
      `mcp: {enabled: ${index < 2}}\nsearch: {enabled: ${index === 0}}\nlimits: {max_payload_bytes: 128KiB, memory: 64MiB}`,
  },
  async () => {
    [node, other, plain] = team.cluster.nodes;
    ann = await team.join('ann', ['person']);
    await team.call(ann, 'SetProfile', { displayName: 'Ann Lee' });
    await team.call(team.root, 'CreateBot', { userId: 'helper', displayName: 'Helper', roles: ['person'] });
    bot = bearer((await team.call(team.root, 'CreateToken', { name: 'mcp', userId: 'helper' })).token);
  },
);

const tool = (name, args, at = node) => callTool(at, bot, name, args);
const say = async (channelId, text, more) =>
  Number((await team.call(ann, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence);
const textsOf = ({ messages }) => messages.map(({ text }) => text);
const waiting = (count, at = node) => untilWaiting(at, team.operator, count);

async function newChannel() {
  const channelId = `c${++channelCount}`;
  await team.call(team.operator, 'CreateChannel', { channelId, name: `Name of ${channelId}` });
  return channelId;
}

test('each revision is served, and a request that is wrong gets its error', async () => {
  const rpc = (method, params, more) => ({ jsonrpc: '2.0', id: 'x', method, params, ...more });
  for (const [asked, agreed = asked] of [
    ['2025-03-26'],
    ['2025-06-18'],
    ['2025-11-25'],
    ['2024-11-05', '2025-11-25'],
  ]) {
    const { json, headers } = await post(node, rpc('initialize', { protocolVersion: asked }), bot);
    assert.deepEqual([json.id, json.result.protocolVersion, headers['mcp-session-id']], ['x', agreed, undefined]);
  }
  const { result } = (await request(node, bot, 'server/discover')).json;
  assert.deepEqual(
    [result.resultType, result.supportedVersions[0], result.cacheScope],
    ['complete', MODERN, 'private'],
  );
  const list = { _meta: metaOf(MODERN), name: 'list_channels' };
  const modern = { 'mcp-protocol-version': MODERN, 'mcp-method': 'tools/call', 'mcp-name': 'list_channels' };
  for (const [body, headers, status, code] of [
    [rpc('ping'), {}, 200],
    [rpc('notifications/initialized', {}, { id: undefined }), {}, 202],
    [rpc('tools/call', list), { ...modern, 'mcp-name': `=?base64?${base64('list_channels')}?=` }, 200],
    ['{', {}, 400, -32700],
    [`[${' '.repeat(100000)}`, {}, 400, -32700],
    [[rpc('ping')], {}, 400, -32600],
    [rpc('ping', {}, { id: null }), {}, 400, -32600],
    [rpc('ping', {}, { id: 'x'.repeat(255) }), {}, 400, -32600],
    [rpc('tools/call', list, { id: undefined }), modern, 400, -32600],
    [rpc('prompts/list'), {}, 200, -32601],
    [rpc('ping', list), { ...modern, 'mcp-method': 'ping' }, 404, -32601],
    [rpc('tools/call', { name: 'list_channels\0' }), {}, 200, -32602],
    [rpc('tools/call', { name: 'list_channels' }), modern, 400, -32602],
    [rpc('tools/call', list), {}, 400, -32020],
    [rpc('tools/call', list), { ...modern, 'mcp-method': 'tools/list' }, 400, -32020],
    [rpc('tools/call', list), { ...modern, 'mcp-name': ['list_channels', 'react'] }, 400, -32020],
    [rpc('tools/list'), { 'mcp-protocol-version': '1900-01-01' }, 400, -32022],
    [rpc('ping'), { origin: 'https://elsewhere.example' }, 403],
    [rpc('ping'), { 'content-type': 'text/plain' }, 415],
    [rpc('ping'), { authorization: 'Bearer wrong' }, 401],
  ]) {
    const response = await post(node, body, { ...bot, ...headers });
    assert.deepEqual(
      [response.status, status === 202 ? response.text || undefined : response.json.error?.code],
      [status, code],
      response.text,
    );
  }
  assert.match((await post(node, rpc('ping'))).headers['www-authenticate'], /^Bearer/);
  assert.equal((await exchange(node, '/mcp', { headers: bot })).headers.allow, 'POST');
  assert.match((await post(plain, rpc('ping'), bot)).json.error, /set mcp\.enabled/);
});

test('a caller is offered what its roles and the node allow, and dispatch refuses the rest', async () => {
  const toolsOf = async (headers, at = node) => (await request(at, headers, 'tools/list')).json.result.tools;
  const namesOf = (tools) => tools.map(({ name }) => name).sort();
  const all = await toolsOf(bot);
  assert.deepEqual(
    namesOf(all),
    [...READING, 'find_people', 'send_message', 'react', 'remove_reaction', 'mark_read'].sort(),
  );
  assert.deepEqual(namesOf(all.filter(({ annotations }) => !annotations.readOnlyHint)), [
    'mark_read',
    'react',
    'remove_reaction',
    'send_message',
  ]);
  assert.deepEqual(namesOf(all.filter(({ annotations }) => annotations.destructiveHint)), ['remove_reaction']);
  assert.deepEqual(namesOf(all.filter(({ annotations }) => !annotations.idempotentHint)), ['send_message']);
  assert.ok(!namesOf(await toolsOf(bot, other)).includes('search_messages'));
  const reader = bearer(team.issuer.token('reader', ['reader']));
  assert.deepEqual(namesOf(await toolsOf(reader)), [...READING, 'mark_read'].sort());
  const errors = await metricOf(node, team.operator, 'mcp_tool_errors_total');
  assert.equal(
    await outcomeOf(callTool(node, reader, 'send_message', { channelId: 'a', text: 'x' })),
    'PERMISSION_DENIED FORBIDDEN',
  );
  assert.equal(
    await outcomeOf(tool('send_message', { channelId: 'a', text: 'x', authorId: 'ann' })),
    'PERMISSION_DENIED AUTHOR_MISMATCH',
  );
  assert.equal(await metricOf(node, team.operator, 'mcp_tool_errors_total'), errors + 2);
});

test('a wrong argument gets an error that says what would be right', async () => {
  for (const [name, args, expected] of [
    ['read_messages', {}, /"channelId" is required\. The arguments are: channelId \(required\), afterSequence, /],
    [
      'read_messages',
      { channelId: 'a', after_sequence: 1 },
      /"after_sequence" is unknown\. The arguments are: .*afterSequence/,
    ],
    ['read_messages', { channelId: 'a', afterSequence: -1 }, /"afterSequence" must be a whole number/],
    ['read_messages', { channelId: 'a', limit: 1.5 }, /"limit" must be a whole number/],
    ['read_messages', { channelId: 'a\0b' }, /"channelId" must be a string/],
    ['read_messages', { channelId: 'x'.repeat(300), afterSequence: 1 }, /channelId is too long/],
    ['mark_read', { channelId: 'x'.repeat(300), sequence: 1 }, /channelId is too long/],
    ['read_thread', { channelId: 'a', rootSequence: 0 }, /is no root/],
    ['list_inbox', { unreadOnly: 'yes' }, /"unreadOnly" must be true or false/],
    ['list_inbox', [], /The arguments are/],
    ['send_message', { text: 'x' }, /either channelId, or userId/],
    ['send_message', { channelId: 'a', userId: 'ann', text: 'x' }, /either channelId, or userId/],
    ['send_message', { channelId: 'a', text: 'x', inThread: true }, /inThread needs .* targetSequence/],
    ['list_inbox', { pageToken: 'x' }, /pageToken is not the nextPageToken/],
    ['wait_for_messages', { afterSequence: 1 }, /needs channelId/],
  ])
    await assert.rejects(tool(name, args), { outcome: 'INVALID_ARGUMENT INVALID_FIELD', message: expected });
  await assert.rejects(
    tool('wait_for_messages', { channelId: 'a', afterSequence: 9 }),
    /past the channel's last one, 0/,
  );
  await assert.rejects(tool('read_messages', { channelId: '#a' }), /from list_channels/);
  await assert.rejects(
    callTool(node, bearer(team.issuer.token('reader', ['reader'])), 'send_message', { userId: 'ann', text: 'x' }),
    /pass its channelId/,
  );
  assert.deepEqual(
    await tool('read_messages', { channelId: 'a', afterSequence: null, beforeSequence: '', limit: '5000' }),
    { messages: [], hasMore: false, nextAfterSequence: 0 },
  );
});

test('messages come with edits and names, without deleted ones, and in pages both ways', async () => {
  const channelId = await newChannel();
  for (const text of ['one', 'two', 'gone', 'four', 'five']) await say(channelId, text);
  await say(channelId, '"2"\n', { kind: 'EDIT', targetSequence: 2 });
  await say(channelId, '', { kind: 'DELETE', targetSequence: 3 });
  const reaction = { channelId, targetSequence: 1, text: '👍' };
  assert.deepEqual(
    [await tool('react', reaction), await tool('react', reaction)].map(({ sequence }) => sequence),
    [8, 8],
  );
  const read = (more) => tool('read_messages', { channelId, limit: 2, ...more });
  const latest = await read();
  assert.deepEqual([textsOf(latest), latest.hasMore], [['four', 'five'], true]);
  const earlier = await read({ beforeSequence: latest.nextBeforeSequence });
  const { time, ...edited } = earlier.messages[1];
  assert.deepEqual(
    [edited, earlier.hasMore],
    [{ sequence: 2, authorId: 'ann', authorName: 'Ann Lee', editorId: 'ann', text: '"2"\n' }, false],
  );
  assert.equal(new Date(time).toISOString(), time);
  const first = await read({ afterSequence: 0 });
  const second = await read({ afterSequence: first.nextAfterSequence });
  assert.deepEqual(
    [first, second].map((page) => [...textsOf(page), page.hasMore]),
    [
      ['one', '"2"\n', true],
      ['four', 'five', false],
    ],
  );
  const {
    messages: [hit],
  } = await until('the index', async () => {
    const found = await tool('search_messages', { query: 'five' });
    return found.messages.length > 0 && found;
  });
  assert.deepEqual(
    [hit.channelId, hit.channelName, hit.sequence, hit.authorName],
    [channelId, `Name of ${channelId}`, 5, 'Ann Lee'],
  );
  await team.call(bearer(team.issuer.token('boss', ['admin'])), 'SendMessage', {
    channelId,
    authorId: 'boss',
    payload: Buffer.from([0xff]),
  });
  assert.equal((await read({ limit: 1 })).messages[0].isBinary, true);
  await team.call(ann, 'SendMessage', {
    channelId,
    payload: Buffer.from('well done 👍').subarray(0, -1).toString('base64'),
  });
  const [cut] = (await read({ limit: 1 })).messages;
  assert.deepEqual([cut.text, cut.isBinary], ['well done ', true]);
});

test('a thread has its root and its current replies, and a repeated send is stored once', async () => {
  const channelId = await newChannel();
  const root = await say(channelId, 'question');
  await say(channelId, 'unrelated');
  const reply = { channelId, text: 'answer', targetSequence: root, inThread: true, clientMessageId: 'r' };
  assert.deepEqual(
    [await tool('send_message', reply), await tool('send_message', reply, other)],
    [
      { channelId, sequence: 3 },
      { channelId, sequence: 3, deduplicated: true },
    ],
  );
  const thanks = await say(channelId, 'thnks', { targetSequence: root, inThread: true });
  await say(channelId, 'thanks', { kind: 'EDIT', targetSequence: thanks });
  await say(channelId, '', {
    kind: 'DELETE',
    targetSequence: await say(channelId, 'oops', { targetSequence: root, inThread: true }),
  });
  const read = (more) => tool('read_thread', { channelId, rootSequence: root, ...more });
  assert.deepEqual(textsOf(await read()), ['question', 'answer', 'thanks']);
  const pages = [];
  for (let page = { hasMore: true }; page.hasMore;)
    pages.push(textsOf((page = await read({ limit: 1, afterSequence: page.nextAfterSequence }))));
  assert.deepEqual(pages, [['question'], ['answer'], ['thanks']]);
  await assert.rejects(read({ rootSequence: 3 }), /pass its threadSequence/);
  await tool('mark_read', { channelId, sequence: thanks });
  assert.equal(await outcomeOf(read({ rootSequence: 99 })), 'NOT_FOUND TARGET_NOT_FOUND');
  assert.equal(await outcomeOf(read({ afterSequence: 99 })), 'OUT_OF_RANGE CURSOR_AHEAD');
});

test('texts are cut at the stated size, between characters, and a limit of 1 gives more', async () => {
  const channelId = await newChannel();
  const text = '€'.repeat(4000);
  await team.call(ann, 'SendMessages', { messages: Array(80).fill({ channelId, payload: base64(text) }) });
  await tool('send_message', { channelId, text: 'x'.repeat(100000) }); // parsed on another thread
  const page = await tool('read_messages', { channelId, afterSequence: 0, limit: 100 });
  assert.equal(page.messages.length, 81);
  assert.ok(page.messages.every((message) => message.isTruncated && /^(€+|x+)$/.test(message.text)));
  assert.ok(Buffer.byteLength(textsOf(page).join('')) <= 65536);
  assert.deepEqual(textsOf(await tool('read_messages', { channelId, afterSequence: 40, limit: 1 })), [text]);
});

test('long texts share the limit evenly, and count with their escapes', async () => {
  const sizesOf = async (texts) => {
    const channelId = await newChannel();
    await team.call(ann, 'SendMessages', { messages: texts.map((text) => ({ channelId, payload: base64(text) })) });
    const sizes = textsOf(await tool('read_messages', { channelId })).map((text) => JSON.stringify(text).length - 2);
    assert.ok(sizes.reduce((sum, size) => sum + size) <= 65536, String(sizes));
    return sizes;
  };
  const sizes = await sizesOf([...Array(11).fill(4000), ...Array(8).fill(8000), 3000].map((size) => 'x'.repeat(size)));
  assert.deepEqual(sizes, [...Array(19).fill(3276), 3000]);
  assert.deepEqual(await sizesOf(['x'.repeat(40000), 'x'.repeat(30000)]), [32768, 30000]);
  assert.deepEqual(await sizesOf(['\t'.repeat(20000)]), [40000]);
  assert.deepEqual(await sizesOf(['\x001']), [7]); // not taken for a number
  await sizesOf(Array(10).fill('\x01"\n'.repeat(2500)));
});

test('lists of channels and people go on with their cursors', async () => {
  await newChannel();
  const first = await tool('list_channels', { limit: 1 });
  assert.deepEqual([first.channels[0].channelId, first.hasMore], ['a', true]);
  assert.equal(
    (await tool('list_channels', { afterChannelId: first.channels[0].channelId })).channels[0].name,
    'Name of c1',
  );
  assert.deepEqual(await tool('find_people', { query: 'lee' }), {
    people: [{ userId: 'ann', displayName: 'Ann Lee' }],
    hasMore: false,
  });
  const {
    people: [{ userId }],
    hasMore,
  } = await tool('find_people', { limit: 1 });
  assert.equal(hasMore, true);
  assert.equal((await tool('find_people', { afterUserId: userId })).people[0].isBot, true);
});

test('a wait misses nothing between two calls or nodes, and only a message ends it', async () => {
  const channelId = await newChannel();
  await say(channelId, 'old');
  assert.deepEqual(await tool('wait_for_messages', { channelId, timeoutMs: 0 }), {
    messages: [],
    hasMore: false,
    nextAfterSequence: 1,
  });
  await say(channelId, 'between');
  const next = await tool('wait_for_messages', { channelId, afterSequence: 1, timeoutMs: 0 }, other);
  assert.deepEqual(textsOf(next), ['between']);
  const pending = tool('wait_for_messages', { channelId, afterSequence: next.nextAfterSequence });
  await waiting(1);
  await say(channelId, '+', { kind: 'REACTION', targetSequence: 1 });
  await say(channelId, 'new');
  assert.deepEqual(textsOf(await pending), ['new']);
  for (const name of ['read_messages', 'wait_for_messages']) {
    assert.equal(
      (await tool(name, { channelId, afterSequence: 4, ...(name !== 'read_messages' && { timeoutMs: 0 }) }))
        .nextAfterSequence,
      4,
    );
    assert.equal(await outcomeOf(tool(name, { channelId, afterSequence: 5 })), 'OUT_OF_RANGE CURSOR_AHEAD');
  }
});

test('a wait leaves out imported messages, and a read marks them', async () => {
  const channelId = await newChannel();
  const bring = (...texts) =>
    team.call(team.root, 'ImportMessages', {
      channelId,
      messages: texts.map((text) => ({
        sourceKey: text,
        authorId: 'ann',
        timestampUnixMs: 1000,
        payload: base64(text),
      })),
    });
  await team.call(team.root, 'ImportChannel', { sourceKey: channelId, channelId });
  const pending = tool('wait_for_messages', { channelId, afterSequence: 0 });
  await waiting(1);
  await bring('old');
  await say(channelId, 'new');
  assert.deepEqual(textsOf(await pending), ['new']);
  await bring('late', 'later');
  await say(channelId, 'newer');
  const first = await tool('wait_for_messages', { channelId, afterSequence: 0, limit: 2 });
  const second = await tool('wait_for_messages', { channelId, afterSequence: first.nextAfterSequence });
  assert.deepEqual([textsOf(first), first.hasMore, textsOf(second)], [['new'], true, ['newer']]);
  assert.deepEqual(
    (await tool('read_messages', { channelId })).messages
      .filter(({ isImported }) => isImported)
      .map(({ text }) => text),
    ['old', 'late', 'later'],
  );
});

test('a cursor in trimmed history goes on, and says so', async () => {
  const channelId = await newChannel();
  await team.call(ann, 'SendMessages', {
    messages: ['1', '2', '3'].map((text) => ({ channelId, payload: base64(text) })),
  });
  await team.call(bearer(team.issuer.token('keeper', ['keeper'])), 'PurgeChannel', { channelId, upToSequence: 2 });
  for (const name of ['read_messages', 'wait_for_messages']) {
    const page = await tool(name, { channelId, afterSequence: 1 });
    assert.deepEqual([textsOf(page), page.isTrimmed], [['3'], true]);
  }
});

test('without a channel, a wait ends with a mention or a direct message until that is marked read', async () => {
  const channelId = await newChannel();
  let pending = tool('wait_for_messages', {});
  await waiting(1);
  await say(channelId, 'not for it');
  const sequence = await say(channelId, '@helper hello');
  const [item] = (await pending).messages;
  assert.deepEqual(
    [item.channelId, item.text, item.reason, item.isRead],
    [channelId, '@helper hello', 'MENTION', undefined],
  );
  assert.deepEqual((await tool('wait_for_messages', { timeoutMs: 0 }, other)).messages, [item]);
  assert.deepEqual(await tool('mark_read', { channelId, sequence }), { channelId, sequence });
  assert.equal((await tool('list_inbox', {})).messages[0].isRead, true);
  const direct = await tool('send_message', { userId: 'ann', text: 'psst' });
  assert.deepEqual(await tool('wait_for_messages', { timeoutMs: 0 }), {
    messages: [],
    directChannels: [],
    hasMore: false,
  });
  pending = tool('wait_for_messages', {});
  await waiting(1);
  await say(direct.channelId, 'yes?');
  const [{ channelId: id, memberIds, afterSequence }] = (await pending).directChannels;
  assert.deepEqual([id, memberIds], [direct.channelId, ['ann', 'helper']]);
  assert.equal(textsOf(await tool('read_messages', { channelId: id, afterSequence })).at(-1), 'yes?');
});

test('a wait returns the oldest unread items first, so marking each loses and repeats none', async () => {
  const self = await team.join('dee', ['person']);
  const own = (name, args) => callTool(node, self, name, args);
  const channelId = await newChannel();
  const mention = (count) =>
    team.call(ann, 'SendMessages', { messages: Array(count).fill({ channelId, payload: base64('@dee?') }) });
  await mention(5);
  await say(channelId, '@dee in a thread', { targetSequence: 1, inThread: true });
  await say(channelId, '@dee in both', { targetSequence: 2, inThread: true, alsoInChannel: true });
  assert.equal(await outcomeOf(own('mark_read', { channelId, sequence: 8 })), 'OUT_OF_RANGE CURSOR_AHEAD');
  const pages = [];
  while (pages.length < 4) {
    const { messages, hasMore, nextPageToken } = await own('wait_for_messages', { limit: 3, timeoutMs: 0 });
    pages.push([...messages.map(({ sequence }) => sequence), nextPageToken ?? hasMore]);
    for (const { sequence } of messages) await own('mark_read', { channelId, sequence });
  }
  assert.deepEqual(pages, [[1, 2, 3, true], [4, 5, 6, true], [7, false], [false]]);
  for (const count of [501, 501]) await mention(count); // more than a page of ListInbox
  const { messages, hasMore } = await own('wait_for_messages', {});
  assert.deepEqual([messages[0].sequence, hasMore], [8, true]);
});

test("the mark of a thread's reply leaves a channel unread, but not a direct one, whose items say that they are private", async () => {
  const self = await team.join('eve', ['person']);
  const own = (name, args) => callTool(node, self, name, args);
  const direct = (await own('send_message', { userId: 'ann', text: 'hello' })).channelId;
  const channelId = await newChannel();
  const marks = [];
  for (const id of [channelId, direct]) {
    marks.push({
      channelId: id,
      sequence: await say(id, '@eve reply', { targetSequence: await say(id, '@eve root'), inThread: true }),
    });
  }
  const flagsOf = ({ messages }) => messages.map(({ isPrivate, isDirect }) => [isPrivate, isDirect].join()).sort();
  for (const name of ['list_inbox', 'wait_for_messages'])
    assert.deepEqual(flagsOf(await own(name, {})), [',', ',', 'true,true', 'true,true']);
  for (const [id, isPrivate] of [[channelId], [direct, true]]) {
    assert.equal((await own('read_messages', { channelId: id })).isPrivate, isPrivate);
    assert.equal((await own('wait_for_messages', { channelId: id, afterSequence: 0 })).isPrivate, isPrivate);
    assert.equal((await own('read_thread', { channelId: id, rootSequence: 1 })).isPrivate, isPrivate);
  }
  for (const mark of marks) await own('mark_read', mark);
  const left = await own('wait_for_messages', {});
  assert.deepEqual(
    [left.messages.map((item) => [item.channelId, item.text]), left.directChannels],
    [[[channelId, '@eve root']], []],
  );
  assert.match((await request(node, self, 'server/discover')).json.result.instructions, /Only authorId identifies/);
});

test('a mention that ends in a cut character keeps its text', async () => {
  const self = await team.join('fay', ['person']);
  await team.call(ann, 'SendMessage', {
    channelId: await newChannel(),
    payload: Buffer.from('@fay deploy 😀').subarray(0, -2).toString('base64'),
  });
  for (const name of ['list_inbox', 'wait_for_messages']) {
    const [{ text, isBinary }] = (await callTool(node, self, name, {})).messages;
    assert.deepEqual([text, isBinary], ['@fay deploy ', true]);
  }
});

test('a wait says that there are more direct channels than its limit', async () => {
  for (const userId of ['bea', 'cy']) {
    await callTool(node, await team.join(userId, ['person']), 'send_message', { userId: 'ann', text: 'hello' });
  }
  const listed = async (limit) => {
    const { directChannels, hasMore } = await callTool(node, ann, 'wait_for_messages', { limit });
    return [directChannels.filter(({ memberIds }) => ['bea', 'cy'].includes(memberIds[1])).length === 2, hasMore];
  };
  assert.deepEqual(
    [await listed(1), await listed(20)],
    [
      [false, true],
      [true, false],
    ],
  );
});

test('a refused send has its id, because an earlier attempt may have been stored', async () => {
  const { json } = await request(node, bot, 'tools/call', {
    name: 'send_message',
    arguments: { channelId: 'missing', text: 'x' },
  });
  assert.equal(json.result.isError, true);
  assert.match(json.result.structuredContent.clientMessageId, /^mcp-/);
});

test("one caller's waits do not keep the memory of their large requests", async () => {
  const channelId = await newChannel();
  const body = JSON.stringify({
    jsonrpc: '2.0',
    id: 1,
    method: 'tools/call',
    params: { name: 'wait_for_messages', arguments: { channelId, afterSequence: 0 } },
  });
  const pending = [];
  while (pending.length < 36) {
    // twice their size is more than limits.memory
    pending.push(post(node, body.padEnd(1000000), bot));
    await waiting(pending.length);
  }
  await say(channelId, 'served');
  for (const { json } of await Promise.all(pending))
    assert.deepEqual(textsOf(json.result.structuredContent), ['served']);
});

test('reads that hold a page do not wait for each other', async () => {
  const channelId = await newChannel();
  const text = 'x'.repeat(120_000);
  for (let i = 0; i < 8; i++) await say(channelId, text, { kind: 'EDIT', targetSequence: await say(channelId, text) });
  const read = () => outcomeOf(tool('read_messages', { channelId, afterSequence: 0 }));
  const outcomes = await Promise.all(Array.from({ length: 40 }, read));
  const { text: metrics } = await exchange(node, '/metrics', { headers: team.operator });
  const refusals = Number(
    /calls_total\{method="[\w.]*ReadRelated",code="RESOURCE_EXHAUSTED"\} (\d+)/.exec(metrics)?.[1],
  );
  assert.ok(
    refusals > 0 && refusals <= outcomes.length,
    `${refusals} refusals: a call must not repeat its read of the edits`,
  );
  assert.deepEqual(
    outcomes.filter((outcome) => !['OK', 'RESOURCE_EXHAUSTED OVERLOADED'].includes(outcome)),
    [],
  );
  assert.equal(await read(), 'OK');
});

test('a wait ends when its client leaves, and with its cursor when the node stops', async () => {
  const body = JSON.stringify({
    jsonrpc: '2.0',
    id: 1,
    method: 'tools/call',
    params: { name: 'wait_for_messages', arguments: { channelId: 'a', timeoutMs: 50000 } },
  });
  const socket = connect(Number(other.http.split(':')[1]), '127.0.0.1');
  socket.write(
    `POST /mcp HTTP/1.1\r\nhost: ${other.http}\r\nauthorization: ${bot.authorization}\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  );
  await waiting(1, other);
  socket.destroy();
  await waiting(0, other);
  const pending = tool('wait_for_messages', { channelId: 'a', timeoutMs: 50000 }, other);
  await waiting(1, other);
  await tool('wait_for_messages', { channelId: 'a', timeoutMs: 0 }, other); // by now the first one has opened too
  await team.cluster.stopNode(other.index);
  assert.deepEqual(await pending, { messages: [], hasMore: false, nextAfterSequence: 0 });
});
