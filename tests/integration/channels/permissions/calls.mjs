// The rows of the matrix.
import { isDeepStrictEqual } from 'node:util';
import { Refusal, outcomeOf } from '../../lib/accounts.mjs';
import { base64, openStream } from '../../lib/conversations.mjs';
import { download, upload } from '../../lib/files.mjs';
import { findChannel, readState } from './channels.mjs';

export const OK = 'OK';
export const NO_EFFECT = 'OK, but nothing changed, the mention was dropped, or the item is absent';

const payload = base64('x');
const everyone = base64('@channel x');
const reply = ({ root }) => ({ targetSequence: root, inThread: true });
const asOther =
  (field, more) =>
  (channel, { otherId }) => ({ [field]: otherId, ...more });

// A row's `run(session, channel, method)` resolves to false if the call succeeded without an effect. `fields` are those
// of the request besides the channel's id, or a function of the channel and the session.
const call = (fields, hasEffect) => ({
  async run(session, channel, method) {
    const response = await session.call(method, {
      channelId: channel.channelId,
      ...(typeof fields === 'function' ? fields(channel, session) : fields),
    });
    return hasEffect?.(session, channel, response);
  },
});
const custom = (run) => ({ run });
// After such a row has had an effect, the next one gets a fresh channel.
const spoiling = (row) => ({ ...row, spoils: true });
const busy = (row) => ({ ...row, contents: 'busy' });

// A call whose effect shows in readState(). `undo(session)` returns an admin's call that saves making a fresh channel.
const change = (fields, undo) =>
  call(fields, async (session, channel, response) => {
    channel.currentId = response.channel?.channelId || channel.currentId;
    if (isDeepStrictEqual(await readState(session, channel), channel.state)) return false;
    if (undo) {
      const [method, request] = undo(session);
      await outcomeOf(session.byAdmin(method, { channelId: channel.channelId, ...request }));
    }
    channel.isSpoiled = !undo || !isDeepStrictEqual(await readState(session, channel), channel.state);
    return true;
  });

// Sends share a channel, because one more message in a busy one changes no rule.
const send = (fields, hasEffect) =>
  busy(call((channel, session) => ({ payload, authorId: session.id, ...fields?.(channel, session) }), hasEffect));

// Without accounts, no decision is stored and the text counts.
const mention = (fields) =>
  send(
    (channel) => ({ payload: everyone, ...fields?.(channel) }),
    async ({ byAdmin }, { channelId }, { sequence }) => {
      const [{ mentioned }] = (await byAdmin('ReadHistory', { channelId, afterSequence: sequence - 1, limit: 1 }))
        .messages;
      return !mentioned || mentioned.isEveryone === true;
    },
  );

const reading =
  (fields) =>
  (channel, { id }) => ({ readerId: id, ...fields?.(channel) });
const justBefore = (channelId) => ({ afterChannelId: channelId.slice(0, -1), limit: 1 });

async function publish({ team, node, headers, id }, { channelId }) {
  const stream = await openStream(team, 'grpc', node, headers, 'Publish', {
    frame: 1,
    messages: [{ channelId, payload, authorId: id }],
  });
  await new Promise((done) => {
    stream.call.once('data', done).once('error', done);
  });
  if (stream.refusal) throw stream.refusal;
  stream.call.end();
}

async function uploadFile(session, { channelId }) {
  const { fileId } = await upload(session.node, channelId, 'x', { headers: session.headers });
  await session.call('DiscardUpload', { channelId, fileId });
}

async function downloadFile({ node, headers }, { fileId }) {
  const response = await download(node, fileId, headers);
  if (response.status !== 200) throw Refusal.ofConnect(response.json);
}

// Each name starts with the method. Rows with the same `contents` are adjacent, which saves channels.
export const CALLS = {
  ListChannels: custom(async (session, { channelId }) => Boolean(await findChannel(session.call, channelId))),
  'ListChannels isManager': custom(async (session, { channelId }) =>
    Boolean((await findChannel(session.call, channelId))?.isManager),
  ),
  ListTrash: custom(
    async (session, { channelId }) =>
      (await session.call('ListTrash', justBefore(channelId))).channels[0]?.channel.channelId === channelId,
  ),
  ListUnread: custom(
    async (session, { channelId }) =>
      (await session.call('ListUnread', { readerId: session.id, ...justBefore(channelId) })).rows[0]?.channelId ===
      channelId,
  ),
  ReadHistory: call(),
  'ReadHistory first message': call({}, (session, { first }, { messages }) =>
    messages.some(({ sequence }) => sequence === first),
  ),
  Subscribe: call({ liveOnly: true }, (session, channel, { subscription }) =>
    session.call('Unsubscribe', { subscription }),
  ),
  ReadRelated: call(({ root }) => ({ targetSequences: [root] })),
  ReadReplies: call(({ root }) => ({ targetSequences: [root] })),
  ReadThread: call(({ root }) => ({ rootSequence: root })),
  GetThreads: call(reading(({ root }) => ({ rootSequences: [root] }))),
  SearchMessages: call({ query: 'word' }),
  ListPins: call(),
  ListChannelMembers: call(),
  ListHooks: call(),
  GetPresence: call(),
  SendSignal: call((channel, { id }) => ({ kind: 'typing', userId: id })),
  RunCommand: call({ name: 'unknown' }),
  UseElement: call(({ root }) => ({ sequence: root, blockId: 'b', actionId: 'unknown', clientMessageId: 'element' })),
  PressButton: call(({ root }) => ({ sequence: root, actionId: 'unknown' })),
  ScheduleMessage: custom(async (session, { channelId }) => {
    const { scheduled } = await session.call('ScheduleMessage', {
      message: { channelId, payload },
      sendUnixMs: Date.now() + 3600000,
    });
    await session.call('CancelScheduled', { scheduledId: scheduled.scheduledId });
  }),
  GetInteraction: call(({ root }) => ({ sequence: root })),
  ReadInteraction: call(({ root }) => ({ sequence: root })),
  RunShortcut: call(({ root }) => ({ sequence: root, botId: 'unknown', callbackId: 'x' })),
  AppendStream: call(({ root }) => ({ sequence: root })),
  StopStream: call(({ root }) => ({ sequence: root })),
  ReadStreams: call(({ root }) => ({ cursors: [{ sequence: root }] })),
  GetCall: call({}),
  ReadCalls: call({ sequences: [1] }),
  JoinCall: call((channel, { id }) => ({ userId: id, callId: '1'.repeat(32) })),
  StartAssistantThread: call({}),
  SetAssistantThread: call(({ root }) => ({ rootSequence: root })),
  GetAssistantThreads: call(({ root }) => ({ rootSequences: [root] })),
  FindChannelName: call({}, (session, channel, response) => Boolean(response.channel)),
  'FindChannelName first time': call(
    ({ first }) => ({ sequence: first }),
    (session, channel, { unixMs }) => unixMs > 0,
  ),
  // Only an admin can free the name for the next channel.
  BindChannelName: call({ name: 'bound' }, ({ byAdmin, id }) =>
    byAdmin('BindChannelName', { name: 'bound', botId: id }),
  ),
  DiscardUpload: call(({ fileId }) => ({ fileId })),
  UploadFile: custom(uploadFile),
  FindImported: call({ sourceKeys: ['x'] }),
  'CreateInvite guest': custom((session, { channelId }) =>
    session.call('CreateInvite', { isGuest: true, channelIds: [channelId] }),
  ),
  // No host is allowed, so HOST_NOT_ALLOWED means that the caller has passed the access check.
  CreateOutgoingHook: call((channel, { node }) => ({ name: 'x', url: `http://${node.http}/` })),
  CreateIncomingHook: call({ name: 'x' }, ({ byAdmin }, channel, { hookId }) => byAdmin('DeleteHook', { hookId })),
  SetPinned: call(
    ({ root }) => ({ sequence: root, isPinned: true }),
    (session, { channelId, root }) => session.call('SetPinned', { channelId, sequence: root }),
  ),
  SetChannelMetadata: change({ metadata: { order: '1' } }, () => ['SetChannelMetadata', { metadata: { order: '' } }]),
  SetTopic: change({ topic: 'New' }, () => ['SetTopic']),
  CreateChannel: change({ name: 'Old' }),
  'UpdateChannel name': change({ name: 'New' }, () => ['UpdateChannel', { name: 'Old' }]),
  'UpdateChannel retention': change({ retention: { maxMessages: 100 } }, () => ['UpdateChannel', { retention: {} }]),
  PurgeChannel: change(({ root }) => ({ upToSequence: root })),
  'ArchiveChannel on': change({ isArchived: true }, () => ['ArchiveChannel']),
  'ArchiveChannel off': change({ isArchived: false }),
  'SetChannelDefault on': change({ isDefault: true }, () => ['SetChannelDefault']),
  'SetChannelDefault off': change({ isDefault: false }),
  'SetChannelPolicy set': change({ policy: { posting: 'RESTRICTED', posterIds: ['new'] } }),
  'SetChannelPolicy remove': change(),
  'AddChannelMembers other': change({ userIds: ['newcomer'] }, () => ['RemoveChannelMember', { userId: 'newcomer' }]),
  'AddChannelMembers self': change((channel, { id }) => ({ userIds: [id] })),
  'AddChannelMembers guest': change({ userIds: ['visitor'] }, () => ['RemoveChannelMember', { userId: 'visitor' }]),
  'RemoveChannelMember other': change(asOther('userId'), ({ otherId }) => [
    'AddChannelMembers',
    { userIds: [otherId] },
  ]),
  'RemoveChannelMember self': change((channel, { id }) => ({ userId: id })),
  JoinChannel: change(reading()),
  LeaveChannel: change(reading()),
  SetChannelOwner: spoiling(call(asOther('userId'))),
  MakeChannelPrivate: change((channel, { otherId }) => ({ memberIds: [otherId] })),
  TrashChannel: change(),
  RestoreChannel: change(),
  DeleteChannel: spoiling(call()),
  ImportMessages: spoiling(call({ messages: [{ sourceKey: 'x', authorId: 'visitor', payload, timestampUnixMs: 1 }] })),
  DownloadFile: { run: downloadFile, contents: 'file' },
  'FindChannelName file': {
    ...call(
      ({ fileId }) => ({ fileId }),
      (session, channel, response) => Boolean(response.channel),
    ),
    contents: 'file',
  },
  'SendMessage post': send(),
  'SendMessage reply': send(reply),
  'SendMessage alsoInChannel': send((channel) => ({ ...reply(channel), alsoInChannel: true })),
  'SendMessage @channel post': mention(),
  'SendMessage @channel reply': mention(reply),
  'SendMessage @channel edit': mention(({ own }) => ({ kind: 'EDIT', targetSequence: own })),
  'SendMessage reaction': send(({ root }) => ({ kind: 'REACTION', targetSequence: root })),
  'SendMessage as other': send(asOther('authorId')),
  SendMessages: busy(
    custom((session, { channelId }) =>
      session.call('SendMessages', { messages: [{ channelId, payload, authorId: session.id }] }),
    ),
  ),
  Publish: busy(custom(publish)),
  "SendMessage edit other's": send(({ others }) => ({ kind: 'EDIT', targetSequence: others })),
  // No later row uses the two messages or the hook that these delete.
  "SendMessage delete other's": send(({ others }) => ({ kind: 'DELETE', targetSequence: others, payload: '' })),
  'SendMessage delete own': send(({ own }) => ({ kind: 'DELETE', targetSequence: own, payload: '' })),
  AdoptHook: busy(custom((session, { hookId }) => session.call('AdoptHook', { hookId }))),
  DeleteHook: busy(custom((session, { hookId }) => session.call('DeleteHook', { hookId }))),
  FollowThread: busy(call(reading(({ root }) => ({ rootSequence: root, isFollowed: true })))),
  SetChannelSettings: busy(call(reading(() => ({ notify: 'ALL' })))),
  'MarkRead as other': busy(call(asOther('readerId', { sequence: 1 }))),
  MarkRead: busy(call(reading(({ root }) => ({ sequence: root })))),
  'SetChannelPolicy busy': busy(spoiling(call({ policy: { posting: 'RESTRICTED' } }))),
  'MakeChannelPrivate busy': busy(change((channel, { otherId }) => ({ memberIds: [otherId] }))),
  'TrashChannel busy': busy(spoiling(call())),
};

export const methodOf = (name) => name.split(' ')[0];
