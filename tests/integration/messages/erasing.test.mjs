// Edits with erasesEarlier, the edits and reactions of trimmed messages, and threads whose root is gone.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { callTool } from '../lib/mcp.mjs';
import { errorDetails, grpc } from '../lib/messenger.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, tsOf } from '../lib/slack.mjs';

/** @type {Record<string, string>} */
const tokens = {};

const { team } = sharedTeam(
  {
    size: 1,
    irc: true,
    auth: '    keeper: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [create]}\n',
    extra: 'slack: {enabled: true}\nmcp: {enabled: true}\nsearch: {enabled: true}',
  },
  async () => {
    for (const [userId, role] of [
      ['ann', 'member'],
      ['bo', 'member'],
      ['kay', 'keeper'],
    ]) {
      await team.call(team.root, 'CreateBot', { userId, roles: [role] });
      tokens[userId] = (await team.call(team.root, 'CreateToken', { userId, name: 'test' })).token;
    }
    await team.call(team.root, 'SetCommands', { botId: 'bo' });
  },
);

/** @type {(user: string, method: string, request: object) => Promise<any>} */
const call = (user, method, request) => team.call(bearer(tokens[user]), method, request);
/** @type {(user: string, channelId: string, text: string, more?: object) => Promise<any>} */
const say = (user, channelId, text, more) => call(user, 'SendMessage', { channelId, payload: base64(text), ...more });
/** @type {(channelId: string) => Promise<any[]>} */
const history = async (channelId) => (await call('kay', 'ReadHistory', { channelId })).messages;
/** @type {(messages: any[]) => string[]} */
const shown = (messages) =>
  messages.map((each) => (each.isDeleted ? `(${textOf(each)})` : `${each.isRewritten ? '*' : ''}${textOf(each)}`));
const EDIT = { kind: 'EDIT', targetSequence: 1 };
const REWRITE = { ...EDIT, erasesEarlier: true };

/** @type {(channelId: string, message: any) => Promise<string>} */
async function slackTs(channelId, message) {
  const { tsOffset } = await call('kay', 'FindChannelName', { channelId });
  return tsOf({ ...message, tsOffset });
}

/** Sends one frame. @type {(client: any, headers: Record<string, string>, messages: object[]) => Promise<void>} */
async function publish(client, headers, messages) {
  const stream = client.messenger.Publish(grpc.Metadata.fromHttp2Headers(headers));
  stream.end({ frame: 1, messages });
  await finished(stream.resume());
}

/** Returns all that IRC replays of a channel. @type {(channelId: string) => Promise<string>} */
async function replayInIrc(channelId) {
  const client = new IrcClient(team.node.irc);
  try {
    await client.register('x', { caps: ALL_CAPS, pass: tokens.bo });
    await client.join(`#${channelId}`);
    return JSON.stringify(await client.ask(`CHATHISTORY LATEST #${channelId} * 50`));
  } finally {
    client.close();
  }
}

test('every protocol can send it, alone and in a batch', async () => {
  const headers = bearer(tokens.ann);
  for (const protocol of ['grpc', 'connect', 'ws']) {
    const channelId = `by-${protocol}`;
    await call('kay', 'CreateChannel', { channelId });
    await say('ann', channelId, 'one');
    await say('ann', channelId, 'two', EDIT);
    await team[protocol](team.node, headers, 'SendMessage', { channelId, payload: base64('three'), ...REWRITE });
    assert.deepEqual(shown(await history(channelId)), ['*three', '()', 'three']);
    const messages = ['four', 'five'].map((text) => ({ channelId, payload: base64(text), ...REWRITE }));
    await team[protocol](team.node, headers, 'SendMessages', { messages });
    const stored = (await team[protocol](team.node, headers, 'ReadHistory', { channelId })).messages;
    assert.deepEqual(shown(stored), ['*five', '()', '()', '()', 'five']);
  }
});

test('Publish can send it', async () => {
  const channelId = 'published';
  await call('kay', 'CreateChannel', { channelId });
  const messages = [
    { channelId, payload: base64('one') },
    { channelId, payload: base64('two'), ...REWRITE },
  ];
  await publish(team.client(team.node), bearer(tokens.ann), messages);
  assert.deepEqual(shown(await history(channelId)), ['*two', 'two']);
});

test("it is refused for other kinds, and for somebody else's message", async () => {
  const channelId = 'refusals';
  await call('kay', 'CreateChannel', { channelId });
  await say('ann', channelId, 'one');
  for (const kind of ['MESSAGE', 'DELETE', 'REACTION']) {
    const refusal = /INVALID_FIELD: erases_earlier needs an EDIT/;
    await assert.rejects(say('ann', channelId, 'x', { ...REWRITE, kind }), refusal);
  }
  await assert.rejects(say('kay', channelId, 'x', REWRITE), /NOT_AUTHOR.*erases_earlier/);
  await say('kay', channelId, 'moderated', EDIT);
  assert.deepEqual(shown(await history(channelId)), ['one', 'moderated']);
});

test('no read has an earlier text, also after a crash', async () => {
  const channelId = 'secrets';
  await call('kay', 'CreateChannel', { channelId });
  await call('bo', 'JoinChannel', { channelId });
  const layout = (/** @type {string} */ text) =>
    JSON.stringify({ blocks: [{ type: 'section', text: { type: 'mrkdwn', text } }] });
  await say('ann', channelId, '', { layout: layout('hunter1 @bo'), mentioned: { userIds: ['bo'] } });
  await say('ann', channelId, 'hunter2 @bo', EDIT);
  await say('kay', channelId, 'a quote', { targetSequence: 1 });
  await call('kay', 'SetPinned', { channelId, sequence: 1, isPinned: true });
  assert.equal((await call('bo', 'SearchMessages', { query: 'hunter2' })).hits.length, 1);
  await say('ann', channelId, '', { ...REWRITE, layout: layout('harmless @bo'), mentioned: { userIds: ['bo'] } });
  const [original] = await history(channelId);
  assert.match(original.layout, /harmless/);
  const ts = await slackTs(channelId, original);
  /** @type {(key: string, value: any) => any} */
  const decoded = (key, value) => (key === 'payload' ? textOf({ payload: value }) : value);
  const reads = {
    history: () => history(channelId),
    related: () => call('bo', 'ReadRelated', { channelId, targetSequences: [1] }),
    pins: () => call('bo', 'ListPins', { channelId }),
    inbox: () => call('bo', 'ListInbox', {}),
    search: () => call('bo', 'SearchMessages', { query: 'harmless' }),
    irc: () => replayInIrc(channelId),
    mcp: () => callTool(team.node, bearer(tokens.bo), 'read_messages', { channelId }),
    slack: () => callSlack(team.node, tokens.bo, 'conversations.history', { channel: `#${channelId}` }),
    replies: () => callSlack(team.node, tokens.bo, 'conversations.replies', { channel: `#${channelId}`, ts }),
  };
  for (const crashes of [false, true]) {
    if (crashes) {
      await team.cluster.stopNode(team.node.index, 'SIGKILL');
      team.cluster.startNode(team.node.index);
      await team.cluster.leader();
      await until('the index', async () => !(await reads.search()).isPartial);
    }
    for (const [name, read] of Object.entries(reads)) {
      const text = JSON.stringify(await read(), decoded);
      assert.match(text, /harmless/, name);
      assert.doesNotMatch(text, /hunter/, name);
    }
    assert.deepEqual((await call('bo', 'SearchMessages', { query: 'hunter*' })).hits, []);
  }
});

test("a removed member's stalled subscription gets no text from after the removal", async () => {
  const { channelId } = (await call('kay', 'CreatePrivateChannel', { name: 'Stalled', memberIds: ['bo'] })).channel;
  const stream = team
    .client(team.node)
    .messenger.Subscribe({ channelId }, grpc.Metadata.fromHttp2Headers(bearer(tokens.bo)));
  await say('kay', channelId, 'first');
  await once(stream, 'readable', { signal: AbortSignal.timeout(20_000) });
  // More than the stream's buffers take, page by page.
  const filler = Array(15).fill({ channelId, payload: base64('x'.repeat(60_000)) });
  for (let i = 0; i < 40; i++) await call('kay', 'SendMessages', { messages: filler });
  const { sequence } = await say('kay', channelId, 'before');
  await call('kay', 'RemoveChannelMember', { channelId, userId: 'bo' });
  await say('kay', channelId, 'after', { ...REWRITE, targetSequence: sequence });
  /** @type {any[]} */
  const received = [];
  stream.on('data', (/** @type {any} */ { messages }) => received.push(...messages));
  const [error] = await once(stream, 'error', { signal: AbortSignal.timeout(30_000) });
  assert.equal(errorDetails(error).info.reason, 'REMOVED_FROM_CHANNEL');
  assert.deepEqual(shown(received.slice(-2)), ['()', 'bo']);
});

test('the edits and reactions of a trimmed message lose their payloads', async () => {
  const channelId = 'trimmed';
  await call('kay', 'CreateChannel', { channelId, retention: { maxMessages: 3 } });
  await say('ann', channelId, 'one');
  await say('ann', channelId, 'hunter3', EDIT);
  await say('bo', channelId, '👍', { kind: 'REACTION', targetSequence: 1 });
  assert.deepEqual(shown(await history(channelId)), ['one', 'hunter3', '👍']);
  await say('ann', channelId, 'four');
  assert.deepEqual(shown(await history(channelId)), ['()', '()', 'four']);
  assert.doesNotMatch(await replayInIrc(channelId), /hunter|👍/);
});

test('a thread whose root is gone is read and continued on every protocol', async (t) => {
  const channelId = 'rootless';
  await call('kay', 'CreateChannel', { channelId });
  await say('ann', channelId, 'root');
  await say('ann', channelId, 'first', { targetSequence: 1, inThread: true });
  const [root] = await history(channelId);
  const thread = { channel: `#${channelId}`, ts: await slackTs(channelId, root) };
  await call('kay', 'PurgeChannel', { channelId, upToSequence: 1 });
  assert.equal((await history(channelId)).length, 1);
  const irc = new IrcClient(team.node.irc);
  t.after(() => irc.close());
  await irc.register('x', { caps: ALL_CAPS, pass: tokens.ann });
  await irc.join(`#${channelId}`);

  await say('bo', channelId, 'api', { targetSequence: 1, inThread: true });
  const { tags } = await irc.seen(/\[thread 1\] api/);
  await irc.ask(`@+draft/reply=${tags.msgid} PRIVMSG #${channelId} :irc`);
  await callTool(team.node, bearer(tokens.bo), 'send_message', {
    channelId,
    text: 'mcp',
    targetSequence: 1,
    inThread: true,
  });
  const posted = await callSlack(team.node, tokens.bo, 'chat.postMessage', {
    channel: thread.channel,
    thread_ts: thread.ts,
    text: 'slack',
  });
  assert.equal(posted.ok, true, posted.error);

  const texts = ['first', 'api', 'irc', 'mcp', 'slack'];
  assert.deepEqual(shown((await call('bo', 'ReadThread', { channelId, rootSequence: 1 })).messages), texts);
  const inMcp = await callTool(team.node, bearer(tokens.bo), 'read_thread', { channelId, rootSequence: 1 });
  assert.deepEqual(
    inMcp.messages.map((/** @type {any} */ { text }) => text),
    texts,
  );
  const inSlack = await callSlack(team.node, tokens.bo, 'conversations.replies', thread);
  assert.deepEqual(inSlack.messages.map((/** @type {any} */ { text }) => text).slice(-texts.length), texts);
  await assert.rejects(say('bo', channelId, 'a quote', { targetSequence: 1 }), /TARGET_NOT_FOUND/);
});

test('nothing is erased before finalizing, and then also what was trimmed before', async (t) => {
  const cluster = await Cluster.start({ size: 1, maxFormat: 13 });
  t.after(() => cluster.destroy());
  await cluster.liftMaxFormat();
  const leader = await cluster.leader();
  const client = cluster.client(leader);
  const channelId = 'old';
  /** @type {(text: string, more?: object) => object} */
  const message = (text, more) => ({ channelId, authorId: 'ann', payload: Buffer.from(text), ...more });
  /** @type {(method: string, request: object) => Promise<any>} */
  const callOnce = (method, request) => client.call(client.messenger, method, request, { patience: 0 });
  const isTooOld = (/** @type {any} */ error) => errorDetails(error).info.reason === 'MEMBER_TOO_OLD';
  let backupCount = 0;
  // Readers get a leftover as deleted before it is. A backup has what is stored.
  const stored = async () => {
    const path = join(cluster.dir, `${backupCount++}.backup`);
    await ctl(['-addr', leader.grpc, 'backup', 'save', path]);
    const { stdout } = await ctl(['backup', 'export', path]);
    return stdout.replace(/"payload":"(.*?)"/g, (/** @type {string} */ _, /** @type {string} */ payload) =>
      textOf({ payload }),
    );
  };
  await client.createChannel({ channelId });
  await client.send(message('one'));
  await client.send(message('hunter4', EDIT));
  const messages = [message('two', REWRITE)];
  await assert.rejects(callOnce('SendMessage', messages[0]), isTooOld);
  await assert.rejects(callOnce('SendMessages', { messages }), isTooOld);
  await assert.rejects(publish(client, {}, messages), isTooOld);
  await callOnce('PurgeChannel', { channelId, upToSequence: 1 });
  assert.match(await stored(), /hunter4/);

  await client.call(client.cluster, 'FinalizeUpgrade', {});
  await until('the edit to leave the store', async () => !(await stored()).includes('hunter4'));

  await client.send(message('three'));
  await client.send(message('hunter5', { kind: 'EDIT', targetSequence: 3 }));
  assert.match(await stored(), /hunter5/);
  await callOnce('PurgeChannel', { channelId, upToSequence: 3 });
  await until('the next one to leave it', async () => !(await stored()).includes('hunter5'));
});
