// For each method that a member may call: the smallest requests that cause the most records, response bytes or work.
import { PASSWORD } from '../lib/logins.mjs';
import { codeIn } from '../lib/relay.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';
import { enableTotp } from '../lib/totp.mjs';
import {
  PAYLOAD_BYTES,
  avatar,
  base64,
  channelOfNotices,
  controls,
  device,
  devices,
  followedThread,
  incomingHooks,
  largeChannels,
  largeEmoji,
  largeGroups,
  largeMessages,
  listeners,
  longId,
  longThread,
  longUrl,
  manyEmoji,
  mention,
  ownMentions,
  people,
  privateChannels,
  publicChannel,
  quotes,
  send,
  times,
  tokens,
  upload,
  words,
} from './states.mjs';
import { CALL_CASES } from './call_cases.mjs';
import { STREAM_CASES } from './stream_cases.mjs';
import { VIEW_CASES } from './view_cases.mjs';
import { MIB, Person } from './workspace.mjs';

/**
 * @typedef {object} WorstCase
 * @property {object | ((number: number) => object)} request Call 0 must succeed; the others are the flood.
 * @property {string} [refusal] The status of call 0 instead, where a wrong guess is the worst case.
 * @property {(response: any) => boolean} [check] Whether call 0 has met the state that was built for it.
 * @property {number} [calls] In all, if not CALLS.
 * @property {(number: number) => string} [token] If not the member's session.
 * @property {import('./calls.mjs').Protocol[]} [protocols] If not all for a unary method, and gRPC for a stream.
 * @property {string[]} [mayFail] Statuses that repeats can get, beside those of overload.
 *
 * @typedef {Record<string, (member: import('./workspace.mjs').Person) => Promise<WorstCase>>} Cases
 * A name is a method, and then what sets the case apart. Each case builds its state as a new member.
 */

const allHours = () => ({
  settings: { timeZone: 'Asia/Calcutta', hours: Array(70).fill({ weekday: 7, fromMinute: 1000, toMinute: 1440 }) },
});

export const CALLS = 145;
// Fewer, to save time: enough large responses for several times the memory, and enough work for every thread.
const LARGE_CALLS = 49;
const SLOW_CALLS = 17;
const HASHING_CALLS = 5;

/** @type {(mebibytes: number) => (response: object) => boolean} */
const isOver = (mebibytes) => (response) => JSON.stringify(response).length > mebibytes * MIB;

/** @type {Cases[string]} For a method that takes nothing, and whose response a member cannot enlarge. */
const constant = async () => ({ request: {} });

/** @type {(fields: object) => Cases[string]} */
const largePage = (fields) => async (member) => ({
  request: { channelId: await largeMessages(member), encoding: 'text', ...fields },
  calls: LARGE_CALLS,
  check: isOver(1),
});

/** @type {(fields: (number: number) => object) => Cases[string]} Changes a large row that many watch. */
const watchedChange = (fields) => async (member) => {
  const channelId = await publicChannel(member, longId());
  await member.call('UpdateChannel', { channelId, name: controls(1024) });
  await member.call('SetTopic', { channelId, topic: controls(1024) });
  await listeners(member, 'WatchChannels', { joinedOnly: true });
  return { request: (i) => ({ channelId, ...fields(i) }) };
};

/** @type {(fields: object) => Cases[string]} Adds the reader's records to another channel each time. */
const inEachChannel = (fields) => async (member) => {
  const ids = await largeChannels(member);
  return { request: (i) => ({ channelId: ids[i], ...fields }) };
};

/** @type {(message: object) => object} */
const later = (message) => ({ message, sendUnixMs: Date.now() + 3600000 });

/** @type {(member: Person, botId: string) => Promise<Person>} An app whose command is its id. */
async function newBot({ workspace }, botId) {
  await workspace.admin.call('CreateBot', { userId: botId, roles: ['member'] });
  await workspace.admin.call('SetCommands', { botId, commands: [{ name: botId }] });
  return new Person(
    workspace,
    botId,
    (await workspace.admin.call('CreateToken', { userId: botId, name: 'test' })).token,
  );
}

/** @type {Cases} */
const accounts = {
  Discover: constant,
  GetLoginOptions: constant,
  GetPushKey: constant,
  ListKeys: constant, // a member may neither write nor see a key
  SuggestUserId: async () => ({ request: { name: '\ufdfa'.repeat(85) } }), // each decomposes into 18 characters
  async Register(member) {
    const { code } = await member.workspace.admin.call('CreateInvite', { roles: ['member'], maxUses: HASHING_CALLS });
    return {
      request: (i) => ({ code, userId: `new${i}`, password: PASSWORD, displayName: words(128, i) }),
      calls: HASHING_CALLS,
    };
  },
  Login: async ({ userId }) => ({ request: { userId, password: PASSWORD }, calls: HASHING_CALLS }),
  ConnectIdentity: async () => ({ request: { password: PASSWORD }, calls: HASHING_CALLS }),
  async RequestPasswordReset(member) {
    await member.call('ConfirmEmail', { code: await confirmationCode(member) });
    return { request: { login: member.userId } };
  },
  SetEmail: async () => ({
    request: { email: 'a@example.com', password: PASSWORD },
    calls: HASHING_CALLS,
    mayFail: ['RESOURCE_EXHAUSTED'],
  }),
  ConfirmEmail: async (member) => ({
    request: { code: await confirmationCode(member) },
    mayFail: ['PERMISSION_DENIED'],
  }),
  BeginTotp: async () => ({ request: { password: PASSWORD }, calls: HASHING_CALLS }),
  async ConfirmTotp(member) {
    await member.call('BeginTotp', { password: PASSWORD });
    return { request: { code: 'wrong' }, refusal: 'UNAUTHENTICATED' };
  },
  async RemoveTotp(member) {
    await enableTotp((method, request) => member.call(method, request));
    return { request: { password: PASSWORD, code: 'wrong' }, calls: HASHING_CALLS, refusal: 'UNAUTHENTICATED' };
  },
  ConfirmLogin: async () => ({ request: { password: PASSWORD }, calls: HASHING_CALLS }),
  async ChangePassword(member) {
    await Promise.all([tokens(member), devices(member)]);
    return {
      request: { oldPassword: PASSWORD, newPassword: PASSWORD },
      calls: HASHING_CALLS,
      mayFail: ['UNAUTHENTICATED', 'ABORTED'],
    };
  },
  CreateToken: async () => ({ request: { name: quotes(128) }, calls: 100 }),
  async ListCommands({ workspace: { admin } }) {
    // A few of the 100 apps are left for other cases.
    const botIds = times(90, (i) => `listed${i}`);
    const commandsOf = (botId) => times(50, (i) => ({ name: `${botId}-${i}`, description: quotes(148) }));
    await admin.callAll(
      'CreateBot',
      botIds.map((userId) => ({ userId })),
    );
    await admin.callAll(
      'SetCommands',
      botIds.map((botId) => ({ botId, commands: commandsOf(botId) })),
    );
    return { request: {}, calls: LARGE_CALLS, check: ({ commands }) => commands.length >= 90 * 50 };
  },
  async ListGroups(member) {
    await largeGroups(member);
    return { request: { limit: 1000 }, check: ({ hasMore }) => hasMore };
  },
  async ListTokens(member) {
    await tokens(member);
    return { request: {}, check: (response) => response.tokens.length > 100 };
  },
  async RevokeToken(member) {
    const [all] = await Promise.all([
      tokens(member),
      devices(member),
      listeners(member, 'WatchChannels', { joinedOnly: true }),
    ]);
    return { request: (i) => ({ tokenId: all[i].tokenId }), calls: all.length };
  },
  async RenewSession(member) {
    await Promise.all([tokens(member), devices(member)]);
    return { request: {} };
  },
  async Logout(member) {
    const [all] = await Promise.all([tokens(member), devices(member)]);
    return { request: {}, token: (i) => all[i].token, calls: all.length, protocols: ['grpc', 'connect'] };
  },
  SetProfile: async () => ({ request: (i) => ({ displayName: words(128, i) }) }),
  SetStatus: async () => ({ request: (i) => ({ text: quotes(256, i) }) }),
  SetAvatar: async () => ({ request: () => ({ image: avatar() }) }),
  async GetAvatar(member) {
    await member.call('SetAvatar', { image: avatar() });
    return { request: { userId: member.userId }, check: isOver(1 / 16) };
  },
  SetEmoji: async () => ({ request: (i) => ({ name: `set${i}`, image: largeEmoji() }), calls: SLOW_CALLS }),
  async DeleteEmoji(member) {
    await member.call('SetEmoji', { name: 'doomed', image: largeEmoji() });
    await member.callAll(
      'SetEmoji',
      times(99, (i) => ({ name: `doomed${i}`, aliasOf: 'doomed' })),
    );
    return { request: { name: 'doomed' }, mayFail: ['NOT_FOUND'] };
  },
  async BindChannelName(member) {
    const [bot, channelId] = [await newBot(member, 'binder'), await publicChannel(member, longId())];
    return { request: (i) => ({ name: String(i).padEnd(256, 'x'), channelId }), token: () => bot.token };
  },
  FindChannelName: async (member) => ({ request: { listedIds: (await largeChannels(member)).slice(0, 250) } }),
  async ListEmoji(member) {
    await manyEmoji(member);
    return { request: { query: '_', limit: 1000 }, calls: LARGE_CALLS, check: ({ hasMore }) => hasMore };
  },
  async GetEmoji(member) {
    await member.call('SetEmoji', { name: 'largest', image: largeEmoji() });
    return { request: { name: 'largest' }, check: isOver(1 / 4) };
  },
  GetRetentionPolicy: async () => ({ request: {} }),
  async GetOrganization(member) {
    const url = 'https://example.com/{id}/'.padEnd(1024, '"');
    const patterns = Array.from({ length: 50 }, (_, i) => ({ prefix: `T${i}-`, url }));
    await member.workspace.admin.call('SetLinks', { patterns });
    return { request: {}, check: isOver(1 / 16) };
  },
  // Their own limits keep fetches few. The test's receiver is on a port that is not allowed.
  async PreviewLink({ workspace }) {
    await workspace.admin.call('SetLinkPreviews', { isEnabled: true });
    const url = `http://127.0.0.1:${workspace.receiver.address().port}/`.padEnd(2048, 'x');
    return { request: { url }, refusal: 'PERMISSION_DENIED', mayFail: ['PERMISSION_DENIED'] };
  },
  async GetLogo(member) {
    await member.workspace.admin.call('SetOrganization', { logo: avatar() });
    return { request: {}, check: isOver(1 / 16) };
  },
  async WhoAmI(member) {
    await member.call('SetStatus', { text: quotes(256) });
    return { request: {} };
  },
  GetUsers: async (member) => ({
    request: { userIds: await people(member) },
    calls: SLOW_CALLS,
    check: ({ users }) => users.length === 1000,
  }),
  GetOnline: async (member) => ({ request: { userIds: await people(member) } }),
  async ListUsers(member) {
    await people(member);
    return {
      request: { query: words(128), limit: 1000 },
      calls: SLOW_CALLS,
      check: ({ users }) => users.length === 1000,
    };
  },
  SetNotifications: async () => ({ request: allHours() }),
  async GetNotifications(member) {
    await member.call('SetNotifications', allHours());
    return { request: {} };
  },
  SetPreference: async () => ({ request: (i) => ({ key: quotes(256, i), value: controls(4096) }) }),
  async ListPreferences(member) {
    await member.callAll(
      'SetPreference',
      times(256, (i) => ({ key: quotes(256, i), value: controls(4096) })),
    );
    return { request: {}, calls: LARGE_CALLS, check: isOver(6) };
  },
  // All devices are one record, which each change writes again.
  RegisterPush: async (member) => ({ request: (i) => device(member, i) }),
  async UnregisterPush(member) {
    await devices(member);
    return { request: (i) => ({ endpoint: longUrl(member, i) }) };
  },
  async TestPush(member) {
    // each push counts the inbox, past the member's own mentions
    await send(member, await publicChannel(member), Array(5000).fill({ payload: base64('@all') }));
    await devices(member);
    return { request: {} };
  },
};

/** @type {Cases} */
const reads = {
  'ReadHistory of the largest page': largePage({}),
  'ReadReplies of the largest page': largePage({ targetSequences: [1] }),
  ReadRelated: largePage({ targetSequences: [1] }),
  ReadThread: largePage({ rootSequence: 1 }),
  ListPins: largePage({}),
  'SearchMessages for the largest page': largePage({ query: 'large' }),
  Subscribe: async (member) => ({
    request: { channelId: await largeMessages(member), afterSequence: 1, encoding: 'text' },
    protocols: ['ws', 'grpc'],
  }),
  'ReadHistory past a long thread': async (member) => ({
    request: { channelId: await longThread(member), skipThreads: true },
    calls: SLOW_CALLS,
    check: ({ messages }) => messages.length === 1,
  }),
  'ReadReplies to many replies of a long thread': async (member) => ({
    request: { channelId: await longThread(member), targetSequences: times(1000, (i) => 2 + 40 * i) },
    calls: SLOW_CALLS,
  }),
  'ReadReplies that finds none': async (member) => ({
    request: { channelId: await longThread(member), targetSequences: [2] },
    calls: SLOW_CALLS,
    check: ({ scannedSequence }) => scannedSequence > 1000,
  }),
  'SearchMessages for a phrase that none has': async (member) => ({
    request: { channelId: await longThread(member), query: '"two one*"' },
    calls: SLOW_CALLS,
  }),
  GetThreads: async (member) => ({
    request: { channelId: await longThread(member), rootSequences: Array(1000).fill(1) },
    calls: SLOW_CALLS,
    check: ({ threads }) => threads[0].unread >= 10_000,
  }),
  async ListThreads(member) {
    // own replies are scanned, and none is unread
    const channelId = await publicChannel(member);
    const replies = (count, root) => Array(count).fill({ targetSequence: root, inThread: true });
    // 1000 threads for each cause of a follow: a mention, a reply to the member's message, and their own reply.
    const { admin } = member.workspace;
    await send(admin, channelId, Array(1000).fill({ mentioned: { userIds: [member.userId] } }));
    await send(member, channelId, Array(2000).fill({}));
    await send(admin, channelId, times(2000, (i) => replies(1, i + 1)).flat());
    await member.callAll(
      'MarkRead',
      times(2000, (i) => ({ channelId, rootSequence: i + 1, sequence: 3000 + i + 1 })),
    );
    await send(member, channelId, times(1000, (i) => replies(i < 990 ? 5 : 2000, 2001 + i)).flat());
    return { request: { unreadOnly: true }, calls: SLOW_CALLS, check: ({ threads }) => threads.length === 0 };
  },
  async ListUnread(member) {
    const channelId = await publicChannel(member, '!');
    await send(
      member,
      channelId,
      times(2000, (i) => ({ payload: base64(times(64, (name) => `@n${i}-${name}`).join(' ')) })),
      500,
    );
    await largeChannels(member);
    return { request: { limit: 1000 }, calls: SLOW_CALLS, check: ({ rows }) => rows[0].channelId === channelId };
  },
  async ListConversations(member) {
    for (const channelId of await privateChannels(member, 60)) {
      await send(member, channelId, [{ payload: base64(controls(PAYLOAD_BYTES)) }]);
    }
    return { request: { limit: 1000 }, calls: SLOW_CALLS, check: isOver(1) };
  },
  async 'ListInbox of the largest page'(member) {
    const [channelId] = await privateChannels(member, 1, ['admin']);
    await send(
      member.workspace.admin,
      channelId,
      Array(16).fill({ payload: base64(controls(PAYLOAD_BYTES, '@all ')) }),
      8,
    );
    return { request: { encoding: 'text' }, calls: LARGE_CALLS, check: isOver(1) };
  },
  async 'ListInbox past its own mentions'(member) {
    await ownMentions(member);
    return { request: {}, calls: SLOW_CALLS };
  },
  async 'ListChannels of the largest page'(member) {
    await largeChannels(member);
    return { request: { limit: 1000 }, calls: LARGE_CALLS, check: isOver(1) };
  },
  async 'ListChannels with a query that none matches'(member) {
    await largeChannels(member);
    return { request: { query: 'nowhere' }, calls: SLOW_CALLS };
  },
  async 'ListChannels of kinds, with a query that none matches'(member) {
    await largeChannels(member);
    return { request: { kinds: ['PUBLIC', 'PRIVATE'], query: 'nowhere' }, calls: SLOW_CALLS };
  },
  async 'ListChannels of kinds, with the largest page'(member) {
    await largeChannels(member);
    return { request: { kinds: ['PUBLIC', 'PRIVATE'], limit: 1000 }, check: isOver(1) };
  },
  async 'ListChannels of the defaults'(member) {
    await largeChannels(member);
    return { request: { defaultOnly: true } };
  },
  async 'ListChannels of a member'(member) {
    await largeChannels(member);
    return {
      token: () => member.workspace.admin.token,
      request: { memberId: member.userId, query: 'nowhere' },
      calls: SLOW_CALLS,
    };
  },
  async WatchChannels(member) {
    await Promise.all([largeChannels(member), ownMentions(member)]);
    return { request: {}, calls: LARGE_CALLS, protocols: ['ws', 'grpc'] };
  },
  async ListChannelMembers(member) {
    const [channelId] = await privateChannels(member, 1, await people(member));
    return { request: { channelId, limit: 1000 }, check: ({ members }) => members.length === 1000 };
  },
  async 'ListChannelMembers of a public channel'(member) {
    const channelId = await publicChannel(member);
    await member.call('AddChannelMembers', { channelId, userIds: await people(member) });
    return { request: { channelId, limit: 1000 }, check: ({ members }) => members.length === 1000 };
  },
  async GetPresence(member) {
    // a member can be present only under their own name
    const channelId = await publicChannel(member);
    await listeners(member, 'Subscribe', { channelId, presence: true, userId: member.userId });
    return { request: { channelId } };
  },
  async DownloadFile(member) {
    const { fileId } = await member.call('UploadFile', upload(await publicChannel(member), 4 * MIB));
    return { request: { fileId } };
  },
};

/** @type {Cases} A member manages the hooks of their own private channels. */
const hooks = {
  async CreateIncomingHook(member) {
    const [channelId] = await privateChannels(member, 1);
    return { request: { channelId, name: quotes(64) } };
  },
  async CreateOutgoingHook(member) {
    const [channelId] = await privateChannels(member, 1);
    return { request: (i) => ({ channelId, name: quotes(64), url: longUrl(member, i) }), calls: 100 };
  },
  async ListHooks(member) {
    await incomingHooks(member, ...(await privateChannels(member, 1)));
    return {
      request: { creatorId: member.userId, limit: 1000 },
      calls: SLOW_CALLS,
      check: (response) => response.hooks.length === 500,
    };
  },
  async DeleteHook(member) {
    const all = await incomingHooks(member, ...(await privateChannels(member, 1)));
    return { request: (i) => ({ hookId: all[i].hookId }) };
  },
  async AdoptHook(member) {
    const former = await member.workspace.join('member');
    const [channelId] = await privateChannels(former, 1, [member.userId]);
    const all = await incomingHooks(former, channelId);
    await former.call('SetChannelOwner', { channelId, userId: member.userId });
    return { request: (i) => ({ hookId: all[i].hookId }) };
  },
  async PostToHook(member) {
    const userIds = (await people(member)).slice(0, 64);
    const [channelId] = await privateChannels(member, 1, userIds);
    const { path } = await member.call('CreateIncomingHook', { channelId, name: 'hook' });
    return {
      request: { secret: path.split('/').at(-1), content: `@all @${userIds.join(' @')}` },
      check: ({ sequence }) => sequence > 0,
    };
  },
};

/** @type {Cases} */
const writes = {
  CreateChannel: async () => ({ request: () => ({ channelId: longId(), name: controls(1024) }) }),
  'UpdateChannel with a name': watchedChange((i) => ({ name: controls(1024, i) })),
  SetTopic: watchedChange((i) => ({ topic: controls(1024, i) })),
  ArchiveChannel: watchedChange((i) => ({ isArchived: i % 2 === 0 })),
  async SetChannelPolicy(member) {
    // every other one reads the channel for other authors
    const { request } = await watchedChange((i) => ({
      policy: { posting: i % 2 === 0 ? 'RESTRICTED' : 'ANYONE', posterIds: times(100, (j) => quotes(250) + j) },
    }))(member);
    await send(member, request(0).channelId, Array(4096).fill({}));
    return { request };
  },
  async TrashChannel(member) {
    // each reads the channel for other authors, and counts the member's trash
    const ids = await Promise.all(times(CALLS, () => publicChannel(member, longId())));
    await send(member, ids[0], Array(4096).fill({}));
    return { request: (i) => ({ channelId: ids[i] }) };
  },
  async RestoreChannel(member) {
    // the watchers of every member hear of it
    const ids = await privateChannels(member, SLOW_CALLS, await people(member));
    await member.callAll(
      'TrashChannel',
      ids.map((channelId) => ({ channelId })),
    );
    await listeners(member, 'WatchChannels', { joinedOnly: true });
    return { request: (i) => ({ channelId: ids[i] }), calls: SLOW_CALLS };
  },
  async MakeChannelPrivate(member) {
    // each lists those who have joined, checks their roles, and makes them members
    const ids = await Promise.all(times(SLOW_CALLS, () => publicChannel(member, longId())));
    const userIds = await people(member);
    await member.callAll(
      'AddChannelMembers',
      ids.map((channelId) => ({ channelId, userIds })),
    );
    await listeners(member, 'WatchChannels', { joinedOnly: true });
    return {
      request: (i) => ({ channelId: ids[i] }),
      calls: SLOW_CALLS,
      check: ({ channel }) => channel.memberCount > 1000,
    };
  },
  async ListTrash(member) {
    await member.callAll(
      'TrashChannel',
      (await privateChannels(member, 190)).map((channelId) => ({ channelId })),
    );
    return { request: { limit: 1000 }, calls: LARGE_CALLS, check: isOver(1) };
  },
  async 'SendMessage to sockets that read nothing'(member) {
    const channelId = await publicChannel(member);
    const bots = await Promise.all(times(4, (i) => newBot(member, `deaf${i}`)));
    for (const bot of bots) {
      await bot.call('JoinChannel', { channelId });
      for (const { ws } of await Promise.all(times(8, () => SlackSocket.open(member.workspace.node, bot.token)))) {
        ws.pause();
        member.workspace.closers.push(() => ws.terminate());
      }
    }
    const mentioned = { userIds: bots.map(({ userId }) => userId) };
    return { request: { channelId, mentioned, payload: base64(controls(PAYLOAD_BYTES)) }, calls: LARGE_CALLS };
  },
  JoinChannel: inEachChannel({}),
  SetChannelSettings: inEachChannel({ notify: 'ALL' }),
  async LeaveChannel(member) {
    const { request } = await writes.JoinChannel(member);
    await member.callAll('JoinChannel', times(CALLS, request));
    return { request };
  },
  async OpenDirect(member) {
    const userIds = await people(member);
    return { request: (i) => ({ userIds: userIds.slice(i, i + 8) }), check: ({ created }) => created };
  },
  async CreatePrivateChannel(member) {
    // a member can add the same people to only 50
    return {
      request: { memberIds: await people(member) },
      calls: LARGE_CALLS,
      check: ({ channel }) => channel.memberCount > 1000,
    };
  },
  async AddChannelMembers(member) {
    const [ids, userIds] = await Promise.all([privateChannels(member, LARGE_CALLS), people(member)]);
    return {
      request: (i) => ({ channelId: ids[i], userIds }),
      calls: LARGE_CALLS,
      check: ({ channel }) => channel.memberCount > 1000,
    };
  },
  async 'AddChannelMembers to a public channel'(member) {
    const [ids, userIds] = await Promise.all([
      Promise.all(times(LARGE_CALLS, () => publicChannel(member, longId()))),
      people(member),
    ]);
    return {
      request: (i) => ({ channelId: ids[i], userIds }),
      calls: LARGE_CALLS,
      check: ({ channel }) => channel.joinedCount > 1000,
    };
  },
  async RemoveChannelMember(member) {
    const userIds = await people(member);
    const [channelId] = await privateChannels(member, 1, userIds);
    await listeners(member, 'Subscribe', { channelId });
    return { request: (i) => ({ channelId, userId: userIds[i] }) };
  },
  async SetChannelOwner(member) {
    // each time, the channel's hooks are checked again
    const [channelId] = await privateChannels(member, 1, await people(member));
    await incomingHooks(member, channelId);
    return { request: { channelId, userId: member.userId } };
  },
  async SetChannelMetadata(member) {
    // each time, every watcher gets all of it
    const [channelId] = await privateChannels(member, 1, await people(member));
    await member.call('SetChannelMetadata', { channelId, metadata: { large: controls(4000) } });
    await listeners(member, 'WatchChannels', { joinedOnly: true });
    return { request: (i) => ({ channelId, metadata: { small: String(i) } }) };
  },
  async SendSignal(member) {
    const channelId = await publicChannel(member);
    await listeners(member, 'Subscribe', { channelId, presence: true });
    return { request: { channelId, kind: 'typing', data: base64(controls(1024)) } };
  },
  async SetPinned(member) {
    const channelId = await largeMessages(member);
    return { request: (i) => ({ channelId, sequence: 2 + (i % 100), isPinned: i >= 50 }) };
  },
  async MarkRead(member) {
    // it removes the items that it passes from the index of unread ones
    const channelId = await publicChannel(member);
    await send(member.workspace.admin, channelId, Array(10_000).fill({ mentioned: { userIds: [member.userId] } }));
    return { request: (i) => ({ channelId, sequence: 10_000 - CALLS + i }) };
  },
  async FollowThread(member) {
    // it opens the thread, which all who are mentioned then follow
    const channelId = await publicChannel(member, longId());
    await send(member, channelId, Array(CALLS).fill(await mention(member)), 50);
    return { request: (i) => ({ channelId, rootSequence: i + 1, isFollowed: true }) };
  },
  UploadFile: async (member) => ({ request: upload(await publicChannel(member), MIB), calls: 20 }),
  async ScheduleMessage(member) {
    // its trial does the work of the send
    const message = {
      channelId: await publicChannel(member, longId()),
      mentioned: { groupIds: await largeGroups(member) },
    };
    return { request: later({ ...message, payload: base64(controls(PAYLOAD_BYTES)) }), calls: SLOW_CALLS };
  },
  async ListScheduled(member) {
    await member.callAll(
      'ScheduleMessage',
      Array(17).fill(later({ channelId: await publicChannel(member), payload: base64(controls(PAYLOAD_BYTES)) })),
    );
    return { request: { withFiles: true }, calls: LARGE_CALLS, check: isOver(1) };
  },
  async CancelScheduled(member) {
    // it reads no content
    const { scheduled } = await member.call('ScheduleMessage', later({ channelId: await publicChannel(member) }));
    return { request: { scheduledId: scheduled.scheduledId }, mayFail: ['NOT_FOUND'] };
  },
  ...VIEW_CASES,
  ...CALL_CASES,
  ...STREAM_CASES,
  async RunCommand(member) {
    await newBot(member, 'runner');
    return { request: { channelId: await publicChannel(member, longId()), name: 'runner', text: controls(16384) } };
  },
  async GetInteraction(member) {
    await newBot(member, 'acker');
    const { channelId, sequence } = await member.call('RunCommand', {
      channelId: await publicChannel(member),
      name: 'acker',
      text: controls(16384),
    });
    return { request: { channelId, sequence } };
  },
  async UseElement(member) {
    // it parses the largest layout, and stores the largest values
    const bot = await newBot(member, 'chooser');
    const channelId = await publicChannel(member, longId());
    const elements = times(20, (i) => ({ type: 'plain_text_input', action_id: String(i) }));
    const menu = { type: 'static_select', options: times(13_000, (i) => ({ value: String(i) })) };
    await bot.call('SendMessage', {
      channelId,
      layout: JSON.stringify({ blocks: [{ type: 'actions', block_id: 'b', elements: [...elements, menu] }] }),
    });
    const values = JSON.stringify({ b: { ...times(20, () => 'x'.repeat(3000)) } });
    return { request: { channelId, sequence: 1, blockId: 'b', actionId: '0', values } };
  },
  async PressButton(member) {
    // it reads the list of edits and the largest buttons, and stores the largest value
    const bot = await newBot(member, 'presser');
    const channelId = await publicChannel(member, longId());
    const buttons = times(25, (i) => ({
      actionId: String(i),
      label: controls(75),
      value: (i === 24 ? '😀' : 'x').repeat(2000),
    }));
    const edit = { kind: 'EDIT', targetSequence: 1 };
    await send(bot, channelId, [{}, ...Array(999).fill(edit)]);
    await bot.call('SendMessage', { channelId, ...edit, buttons });
    return { request: { channelId, sequence: 1, actionId: '24' } };
  },
  async 'SendMessage to 114 inboxes'(member) {
    const reply = await followedThread(member, await publicChannel(member, longId()));
    return { request: { ...reply, ...(await mention(member, 64)) } };
  },
  async 'SendMessage to 100 outgoing hooks'(member) {
    const { request } = await hooks.CreateOutgoingHook(member);
    await member.callAll('CreateOutgoingHook', times(100, request));
    return { request: { channelId: request(0).channelId, payload: base64(controls(PAYLOAD_BYTES)) }, calls: 3 };
  },
  async 'SendMessages of thread replies'(member) {
    return {
      request: { messages: Array(300).fill(await followedThread(member, await publicChannel(member))) },
      calls: SLOW_CALLS,
    };
  },
  async 'SendMessages that mention a group'(member) {
    const [groupId] = await largeGroups(member);
    return {
      request: { messages: Array(16).fill({ channelId: await publicChannel(member), payload: base64(`@${groupId}`) }) },
      calls: 9,
    };
  },
  async 'SendMessages of reactions'(member) {
    // each writes the list of all before it again
    const channelId = await publicChannel(member);
    await send(member, channelId, Array(20).fill({}));
    const reaction = (i, j) => ({
      channelId,
      kind: 'REACTION',
      targetSequence: 1 + (i >> 1),
      payload: base64(`${i % 2}${j}`),
    });
    return { request: (i) => ({ messages: times(1000, (j) => reaction(i, j)) }), calls: 40 };
  },
  async 'SendMessages that concern its own devices'(member) {
    const messages = await ownMentions(member);
    await devices(member);
    return { request: { messages }, calls: 9 };
  },
  async Publish(member) {
    const messages = Array(100).fill(await followedThread(member, await publicChannel(member, longId())));
    return { request: (i) => times(i === 0 ? 1 : 4, (frame) => ({ frame: frame + 1, messages })), calls: SLOW_CALLS };
  },
};

/** @type {Cases} */
const removals = {
  async DiscardUpload(member) {
    const channelId = await publicChannel(member);
    const files = await member.callAll('UploadFile', Array(20).fill(upload(channelId, MIB / 4)));
    return { request: (i) => ({ channelId, fileId: files[i % files.length].fileId }) };
  },
  async 'SendMessages that delete messages with 1000 edits each'(member) {
    const channelId = await publicChannel(member);
    await send(member, channelId, [
      ...Array(16).fill({}),
      ...times(16_000, (i) => ({ kind: 'EDIT', targetSequence: 1 + (i % 16), payload: base64('x') })),
    ]);
    return {
      request: (i) => ({
        messages: times(i === 0 ? 1 : 15, (j) => ({ channelId, kind: 'DELETE', targetSequence: i === 0 ? 16 : 1 + j })),
      }),
    };
  },
  async DeleteChannel(member) {
    const ids = [...(await privateChannels(member, 16, await people(member))), await channelOfNotices(member)];
    await incomingHooks(member, ids[0]);
    return { request: (i) => ({ channelId: ids[i] }), calls: ids.length };
  },
  async PurgeChannel(member) {
    const channelId = await channelOfNotices(member);
    return { request: (i) => ({ channelId, upToSequence: 1 + 100 * i }) };
  },
  async 'UpdateChannel with a retention'(member) {
    const channelId = await channelOfNotices(member);
    return { request: (i) => ({ channelId, retention: { maxMessages: CALLS - i } }) };
  },
};

/** @param {import('./workspace.mjs').Person} member */
async function confirmationCode(member) {
  const email = `${member.userId}@example.com`;
  await member.call('SetEmail', { email, password: PASSWORD });
  return codeIn(await member.workspace.relay.next(email), 'confirm');
}

/** Removals come last, or the space that they free would hide another case's growth. */
export const WORST_CASES = { ...accounts, ...reads, ...hooks, ...writes, ...removals };

/** @type {(name: string) => string} */
export const methodOf = (name) => name.split(' ')[0];
