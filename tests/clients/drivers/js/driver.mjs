// Exposes the JavaScript package to the scenarios. The protocol is in ../../README.md.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { AccessLostError, ClusterChangedError, CursorTrimmedError, RaftogramError, connect } from 'raftogram';

const clients = new Map();
const readers = new Map(); // by the id of their request

/** @param {object} line */
const write = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);

/** @param {any} error */
function errorOf(error) {
  const types = {
    trimmed: CursorTrimmedError,
    clusterChanged: ClusterChangedError,
    accessLost: AccessLostError,
    error: RaftogramError,
  };
  return {
    type: Object.entries(types).find(([, type]) => error instanceof type)?.[0] ?? 'foreign',
    code: error.status,
    reason: error.reason,
    unknown: error.outcomeUnknown,
    message: error.message,
    channel: error.channelId,
    movedTo: error.movedTo ?? error.data?.channelId,
    first: Number(error.firstSequence ?? 0),
    last: Number(error.lastSequence ?? 0),
  };
}

/** @param {string} channel @param {import('raftogram').CurrentMessage} message */
const messageOf = (channel, message) => ({
  channel,
  sequence: Number(message.sequence),
  author: message.authorId,
  sender: message.senderId,
  text: message.text ?? '',
  id: message.clientMessageId,
  kind: message.kind,
  editor: message.editorId,
  target: Number(message.targetSequence),
  isDeleted: message.isDeleted,
  files: message.files?.map(({ fileId }) => fileId),
  thread: Number(message.threadSequence ?? 0),
  isThreadOnly: message.isThreadOnly,
  isImported: message.isImported,
  isRewritten: message.isRewritten,
  mentioned: message.mentioned?.userIds ?? [],
  buttons: message.buttons ?? [],
  interaction: message.interaction && { ...message.interaction, sequence: Number(message.interaction.sequence) },
  about: message.aboutChannelId,
  aboutThread: Number(message.aboutThreadSequence ?? 0),
  layout: message.layout,
  isStreaming: message.isStreaming,
  isStreamEnd: message.isStreamEnd,
  metadata: message.metadata,
  linkPreviews: message.linkPreviews?.map((/** @type {{title: string}} */ { title }) => title),
});

/** @param {import('raftogram').User} user */
const userOf = ({ userId, displayName, metadata }) => ({ id: userId, name: displayName, metadata });

/** @param {number} id @returns {import('raftogram').StreamOptions['presence']} */
const presenceOf = (id) => ({
  onPresence: (presence) => write({ id, event: { presence } }),
  onSignal: ({ userId, kind, data }) => write({ id, event: { signal: { user: userId, kind, data } } }),
  onReads(marks) {
    for (const { userId, sequence } of marks)
      write({ id, event: { read: { user: userId, sequence: Number(sequence) } } });
  },
});

/** @template T, U @param {AsyncIterable<T>} items @param {(item: T) => U} convert */
async function list(items, convert) {
  const all = [];
  for await (const item of items) all.push(convert(item));
  return all;
}

/**
 * Emits an event for each message of a subscription or a consumer.
 * @template T
 * @param {{id: number, step?: boolean}} request
 * @param {AsyncIterable<T>} source
 * @param {(message: T) => object} eventOf
 */
async function read({ id, step }, source, eventOf) {
  const reader = { source, permits: 0, isCancelled: false, wake() {} };
  readers.set(id, reader);
  for await (const message of source) {
    write({ id, event: await eventOf(message) });
    if (!step) continue;
    while (reader.permits === 0 && !reader.isCancelled)
      await new Promise((resolve) => {
        reader.wake = () => resolve(null);
      });
    if (reader.permits === 0) break;
    reader.permits -= 1;
  }
}

/** @type {Record<string, (client: import('raftogram').Client, request: any, options: {timeoutMs?: number}) => unknown>} */
const OPS = {
  connect(_, { client, addresses, caFile, token, tokenFile, discovery, timeoutMs }) {
    const readToken = () => {
      appendFileSync(`${tokenFile}.calls`, '.');
      return readFileSync(tokenFile, 'utf8');
    };
    clients.set(
      client,
      connect(addresses, {
        tls: caFile ? { ca: readFileSync(caFile) } : undefined,
        token: tokenFile ? readToken : token,
        followPeers: discovery,
        ...(timeoutMs && { callTimeoutMs: timeoutMs }),
      }),
    );
  },
  close: (client) => client.close(),
  send: (client, { messages }, options) =>
    Promise.all(
      messages.map((/** @type {any} */ { channel, text, id, author, target, files, mentioned, about, ...same }) =>
        client
          .send(
            {
              ...same,
              channelId: channel,
              text,
              clientMessageId: id,
              authorId: author,
              targetSequence: target,
              fileIds: files,
              mentioned: mentioned && { userIds: mentioned },
              aboutChannelId: about,
            },
            options,
          )
          .then(
            ({ sequence }) => ({ sequence: Number(sequence) }),
            (error) => ({ error: errorOf(error) }),
          ),
      ),
    ),
  subscribe(client, request, options) {
    const { channel, after, clusterId } = request;
    const stream = client.subscribe(channel, {
      afterSequence: after,
      liveOnly: after === undefined,
      clusterId,
      presence: request.presence && presenceOf(request.id),
      ...options,
    });
    return read(request, stream, (message) => ({ message: messageOf(channel, message) }));
  },
  consume(client, request, options) {
    const { id, name, channel, replies = [], onGap, inbox, direct, fromNow, inThread, replyFiles: fileIds } = request;
    const report = (/** @type {Error} */ error) => write({ id, event: { gap: errorOf(error) } });
    const consumer = client.consume({
      name,
      channelId: channel,
      inbox,
      direct,
      fromNow,
      onGap: onGap ? report : undefined,
      ...options,
    });
    return read(request, consumer, async (message) => {
      const sequences = [];
      for (const text of message.mentions ? replies : []) {
        const content = inThread || fileIds ? { text, inThread, fileIds } : text;
        if (request.failFirst) await assert.rejects(message.reply(content, { signal: AbortSignal.abort() }));
        sequences.push(Number((await message.reply(content)).sequence));
      }
      const { channelId, mentions, reason, editorId, isDirect } = message;
      return {
        message: messageOf(channelId, message),
        mentions,
        replies: sequences,
        reason,
        editor: editorId,
        isDirect,
      };
    });
  },
  async serve(client, { id, commands, scripts, types = [], withMessages, failFirst }) {
    const stopping = new AbortController();
    const stopped = new Promise((resolve) => {
      stopping.signal.addEventListener('abort', resolve);
    });
    readers.set(id, { wake() {}, source: { close: () => stopping.abort() } });
    /** @param {import('raftogram').Invocation} invocation */
    const run = async (invocation) => {
      const {
        userId: user,
        channelId: channel,
        command,
        text,
        actionId,
        value,
        sequence,
        type,
        values,
        view,
        message,
      } = invocation;
      const typed = type && { type, values, callback: view?.callbackId, quoted: message?.text };
      write({
        id,
        event: {
          invocation: {
            id: invocation.id,
            user,
            channel,
            command,
            text,
            actionId,
            value,
            sequence: Number(sequence),
            ...typed,
          },
        },
      });
      for (const { step, ...content } of scripts[command || actionId || view?.callbackId || type] ?? []) {
        if (step === 'hang') await stopped;
        if (step === 'hang' || step === 'fail') throw new Error('scripted');
        if (step === 'answer' && failFirst)
          await assert.rejects(invocation.answer(content, { signal: AbortSignal.abort() }));
        if (step === 'home') await client.publishHome(user, content.layout);
        else if (step === 'open') await invocation.openModal(content.layout);
        else if (step === 'respond') await invocation.respond(content.text, content.layout);
        else await invocation[/** @type {'answer' | 'say' | 'update'} */ (step)](content);
      }
    };
    await client
      .serve({
        commands:
          commands &&
          Object.fromEntries(commands.map((/** @type {any} */ { name, ...fields }) => [name, { ...fields, run }])),
        onPress: run,
        on: Object.fromEntries(types.map((/** @type {string} */ type) => [type, run])),
        onMessage: withMessages
          ? (message) => write({ id, event: { message: messageOf(message.channelId, message) } })
          : undefined,
        onError: (error) => write({ id, event: { failure: errorOf(error) } }),
        signal: stopping.signal,
      })
      .catch((error) => {
        if (error.status !== 'CANCELLED') throw error;
      });
  },
  async runCommand(client, { channel, name, text, messageId }, options) {
    const { channelId, sequence } = await client.runCommand(channel, name, text, {
      clientMessageId: messageId,
      ...options,
    });
    return { channel: channelId, sequence: Number(sequence) };
  },
  async pressButton(client, { channel, sequence: pressed, actionId, messageId }, options) {
    const { channelId, sequence } = await client.pressButton(channel, pressed, actionId, {
      clientMessageId: messageId,
      ...options,
    });
    return { channel: channelId, sequence: Number(sequence) };
  },
  async streamAnswer(client, { channel, sequence, pieces, layout }, options) {
    function* source() {
      for (const piece of pieces) {
        if (piece === 'fail') throw new Error('scripted');
        yield piece;
      }
    }
    return { isComplete: await client.streamAnswer(channel, sequence, source(), { layout, ...options }) };
  },
  position(_, { target }) {
    const { lastSequence, clusterId } = readers.get(target).source;
    return { cursor: Number(lastSequence), clusterId };
  },
  continue(_, { target }) {
    readers.get(target).permits += 1;
    readers.get(target).wake();
  },
  async cancel(_, { target }) {
    const reader = readers.get(target);
    reader.isCancelled = true;
    reader.wake();
    await reader.source.close();
  },
  history: (client, { channel, after, current }, options) =>
    list(client.history(channel, { afterSequence: after, current, ...options }), (message) =>
      messageOf(channel, message),
    ),
  historyBefore: (client, { channel, before, current }, options) =>
    list(client.historyBefore(channel, { beforeSequence: before, current, ...options }), (message) =>
      messageOf(channel, message),
    ),
  thread: (client, { channel, root }, options) =>
    list(client.thread(channel, root, options), (message) => messageOf(channel, message)),
  join: (client, { channel }, options) => client.joinChannel(channel, options),
  leave: (client, { channel }, options) => client.leaveChannel(channel, options),
  setArchived: (client, { channel, isArchived }, options) => client.setArchived(channel, isArchived, options),
  findChannels: (client, { query, joinedOnly }, options) =>
    list(client.channels({ query, joinedOnly, ...options }), ({ channelId }) => channelId),
  deleteChannel: (client, { channel }, options) => client.deleteChannel(channel, options),
  async createChannel(client, { channel }, options) {
    await client.createChannel(channel, options);
  },
  channels: (client, { prefix }, options) =>
    list(client.channels({ prefix, ...options }), ({ channelId }) => channelId),
  createPrivate: async (client, { name, members, metadata, sharesReads }, options) => ({
    channel: (await client.createPrivateChannel({ name, memberIds: members, metadata, sharesReads }, options))
      .channelId,
  }),
  setEndUser: async (client, { subject, name, metadata }, options) =>
    userOf(await client.setEndUser({ subject, displayName: name, metadata }, options)),
  getEndUser: async (client, { subject }, options) => userOf(await client.getEndUser(subject, options)),
  setChannelMetadata: async (client, { channel, metadata }, options) => ({
    metadata: (await client.setChannelMetadata(channel, metadata, options)).metadata,
  }),
  conversations: (client, { unreadOnly, metadata }, options) =>
    list(client.conversations({ unreadOnly, metadata, ...options }), ({ channel, lastMessage }) => ({
      channel: channel.channelId,
      text: lastMessage?.text,
    })),
  async createConversationsHook(client, { name, url }, options) {
    const { hookId, secret } = await client.createConversationsHook(name, url, options);
    return { id: hookId, secret };
  },
  openDirect: async (client, { users }, options) => ({ channel: (await client.openDirect(users, options)).channelId }),
  addMembers: (client, { channel, users }, options) => client.addMembers(channel, users, options),
  removeMember: (client, { channel, user }, options) => client.removeMember(channel, user, options),
  members: (client, { channel }, options) => list(client.members(channel, options), ({ userId }) => userId),
  async upload(client, { channel, name, contentType, durationMs, path }, options) {
    const { fileId, size, sha256 } = await client.upload(
      { channelId: channel, name, contentType, durationMs, data: readFileSync(path) },
      options,
    );
    return { id: fileId, size: Number(size), sha256 };
  },
  async download(client, { file, path }, options) {
    writeFileSync(path, new Uint8Array(await (await client.download(file, options)).arrayBuffer()));
  },
  search: async (client, { query, channel }, options) =>
    (await list(client.search({ query, channelId: channel }, options), ({ hits }) => hits))
      .flat()
      .map(({ channelId, message, text, editorId }) => ({
        channel: channelId,
        sequence: Number(message.sequence),
        text,
        editor: editorId,
      })),
  kvSet: (client, { key, value }, options) => client.kv.set(key, value, options),
  kvDelete: (client, { key }, options) => client.kv.delete(key, options),
  async kvGet(client, { key }, options) {
    const value = await client.kv.get(key, options);
    return { found: value !== undefined, value };
  },
  rawSetTopic: async (client, { channel, topic }, options) => ({
    topic: (await client.call('SetTopic', { channelId: channel, topic }, options)).channel.topic,
  }),
};

createInterface({ input: process.stdin })
  .on('close', () => process.exit(0))
  .on('line', async (line) => {
    const request = JSON.parse(line);
    try {
      write({
        id: request.id,
        result: (await OPS[request.op](clients.get(request.client), request, { timeoutMs: request.timeoutMs })) ?? {},
      });
    } catch (error) {
      write({ id: request.id, error: errorOf(error) });
    }
  });
