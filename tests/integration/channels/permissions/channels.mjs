// The kinds of channels in the matrix, and how a fresh one is made.
import { randomBytes } from 'node:crypto';
import { base64 } from '../../lib/conversations.mjs';
import { upload } from '../../lib/files.mjs';

const RESTRICTED = {
  posting: 'RESTRICTED',
  replying: 'RESTRICTED',
  mentioningEveryone: 'RESTRICTED',
  curating: 'RESTRICTED',
};
const ARCHIVE = ['ArchiveChannel', { isArchived: true }];

// `policy` is set before the messages are sent, and `last` is called after them: by the creator, unless `isByAdmin`.
export const KINDS = {
  public: {},
  default: { last: ['SetChannelDefault', { isDefault: true }], isByAdmin: true },
  'archived/creator': { last: ARCHIVE },
  'archived/manage': { last: ARCHIVE, isByAdmin: true },
  'restricted/creator': { policy: RESTRICTED },
  'restricted/manage': { policy: RESTRICTED, isByAdmin: true },
  'replies-only': { policy: { posting: 'RESTRICTED' } },
  'no-everyone': { policy: { mentioningEveryone: 'RESTRICTED' } },
  'trashed/creator': { last: ['TrashChannel'], needsOneWriter: true },
  'trashed/manage': { last: ['TrashChannel'], isByAdmin: true },
  moved: { isMoved: true, needsOneWriter: true },
  'public-pv-id': { prefix: 'pv' },
  private: { isPrivate: true },
  'private-archived': { isPrivate: true, last: ARCHIVE },
  'private-restricted': { isPrivate: true, policy: RESTRICTED },
  'private-trashed': { isPrivate: true, last: ['TrashChannel'] },
  direct: { isPrivate: true, isDirect: true },
};

// To save CPU time, these kinds get only the callers for whom they could differ from `public` or `private`.
const PUBLIC_CALLERS = 'mem own gue gow man mg cr ex off';
const PRIVATE_CALLERS = 'mem own gue gow adm cmm cmo acc';
const SOME_CALLERS = {
  default: `${PUBLIC_CALLERS} non`,
  'archived/creator': `${PUBLIC_CALLERS} out non smd`,
  'archived/manage': 'mem own man mg cr off',
  'restricted/creator': `${PUBLIC_CALLERS} pos app cmm s smd`,
  'restricted/manage': 'mem own pos man cr off',
  'replies-only': 'mem',
  'no-everyone': 'mem pos',
  'trashed/creator': `${PUBLIC_CALLERS} out acc`,
  'trashed/manage': 'mem own man mg cr off',
  moved: `${PRIVATE_CALLERS} out non r`,
  'public-pv-id': 'out mem own gue man cmo acc r s mg cr',
  'private-archived': PRIVATE_CALLERS,
  'private-restricted': `${PRIVATE_CALLERS} pos man`,
  'private-trashed': `${PRIVATE_CALLERS} out`,
  direct: `${PRIVATE_CALLERS} out app`,
};

// The names and kinds of the channels in which a caller is tried. Private channels need logins.
export const kindsOf = (session) =>
  Object.entries(KINDS).filter(
    ([name, kind]) =>
      !(session.isAnonymous && kind.isPrivate) && (SOME_CALLERS[name]?.split(' ').includes(session.name) ?? true),
  );

export const findChannel = async (call, channelId, more) =>
  (await call('ListChannels', { prefix: channelId, ...more })).channels[0];

// The Channel that an admin gets, without what each new message changes.
export const readState = async ({ byAdmin }, { channelId }) => ({
  ...(await findChannel(byAdmin, channelId)),
  lastSequence: 0,
  lastUnixMs: 0,
  storedBytes: 0,
});

async function create({ byCreator, isLate }, kind, userIds) {
  const id = `${kind.prefix ?? 'c'}${randomBytes(16).toString('hex')}`;
  if (kind.isDirect) return (await byCreator('OpenDirect', { userIds })).channel;
  if (kind.isPrivate)
    return (await byCreator('CreatePrivateChannel', { name: 'Old', history: isLate ? 'SINCE_JOIN' : 'ALL' })).channel;
  return byCreator('CreateChannel', { channelId: id, name: 'Old' });
}

// Adds a message of somebody else and one of the caller. The contents 'file' also have a file and a hook.
async function fill(session, kind, channel) {
  const { byAdmin, node, adminHeaders: headers } = session;
  const { channelId } = channel;
  if (channel.contents === 'file')
    channel.hookId = (await byAdmin('CreateIncomingHook', { channelId, name: 'x' })).hookId;
  if (kind.needsOneWriter) return;
  if (channel.contents === 'file') channel.fileId = (await upload(node, channelId, 'x', { headers })).fileId;
  const messages = [
    { authorId: session.otherId, fileIds: channel.contents === 'file' ? [channel.fileId] : [] },
    { authorId: session.id },
  ];
  const { results } = await byAdmin('SendMessages', {
    messages: messages.map((more) => ({ channelId, payload: base64('x'), ...more })),
  });
  [channel.others, channel.own] = results.map(({ sequence }) => sequence);
}

// Only the creator has written in the channel, unless `contents` is 'busy' or 'file'.
export async function makeChannel(session, kind, contents) {
  const { id, byAdmin, byCreator } = session;
  await session.setOrdinary(true);
  const userIds = session.isOutside || session.isCreator ? [session.otherId] : [session.otherId, id];
  const { channelId } = await create(session, kind, userIds);
  // A follower that does not have the channel yet takes such an id for a private one.
  if (kind.prefix) await findChannel(byAdmin, channelId);
  const say = async () =>
    (await byCreator('SendMessage', { channelId, payload: base64('x'), authorId: session.creatorId })).sequence;
  const early = session.isLate && (await say());
  if (!kind.isDirect) await byAdmin('AddChannelMembers', { channelId, userIds });
  const root = await say();
  const channel = {
    channelId,
    currentId: channelId,
    contents,
    root,
    first: early || root,
    others: root,
    own: root,
    fileId: '0'.repeat(32),
    hookId: '0'.repeat(32),
  };
  const change = (method, request) => (kind.isByAdmin ? byAdmin : byCreator)(method, { channelId, ...request });
  if (kind.policy)
    await change('SetChannelPolicy', { policy: { ...kind.policy, posterIds: session.isPoster ? [id] : [] } });
  if (contents) await fill(session, kind, channel);
  if (kind.last) await change(...kind.last);
  if (kind.isMoved) channel.currentId = (await change('MakeChannelPrivate', { memberIds: userIds })).channel.channelId;
  await session.setOrdinary(false);
  // This read also makes a follower catch up.
  channel.state = await readState(session, channel);
  return channel;
}
