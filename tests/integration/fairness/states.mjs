// The states that worst cases start from. Apart from the accounts, one member can build each of them.
import { createECDH, randomBytes } from 'node:crypto';
import { flood } from './calls.mjs';

/** @typedef {import('./workspace.mjs').Person} Person */

const CHUNK_BYTES = 32 << 10;
export const PAYLOAD_BYTES = 64 << 10;

/** @type {<T>(count: number, make: (number: number) => T) => T[]} */
export const times = (count, make) => Array.from({ length: count }, (_, number) => make(number));

/** @type {(size: number, start?: string | number) => string} JSON takes six bytes for each of its characters. */
export const controls = (size, start = '') => String(start).padEnd(size, '\x01');

/** @type {(size: number, start?: string | number) => string} Two bytes, where control characters are not allowed. */
export const quotes = (size, start = '') => String(start).padEnd(size, '"');

/** @type {(size: number, seed?: number) => string} Short, distinct words, which cost the most to index. */
export const words = (size, seed = 0) =>
  times(size / 2, (i) => (seed * size + i).toString(36))
    .join(' ')
    .slice(0, size)
    .trim();

/** @type {(data: string | Buffer) => string} */
export const base64 = (data) => Buffer.from(data).toString('base64');

/** Each inbox item holds its channel's id twice. */
export const longId = () => randomBytes(128).toString('hex');

/** @type {<T>(build: (admin: Person) => Promise<T>) => (member: Person) => Promise<T>} Built once, for all cases. */
function shared(build) {
  let built;
  return (member) => (built ??= build(member.workspace.admin));
}

/** @type {(member: Person, channelId: string, messages: object[], batch?: number) => Promise<void>} */
export async function send(member, channelId, messages, batch = 1000) {
  for (let at = 0; at < messages.length; at += batch) {
    await member.call('SendMessages', {
      messages: messages.slice(at, at + batch).map((message) => ({ channelId, ...message })),
    });
  }
}

/** @type {(member: Person, channelId?: string) => Promise<string>} */
export const publicChannel = async (member, channelId = '') =>
  (await member.call('CreateChannel', { channelId })).channelId;

/** @type {(member: Person, count: number, memberIds?: string[]) => Promise<string[]>} */
export const privateChannels = async (member, count, memberIds = []) =>
  (
    await member.callAll(
      'CreatePrivateChannel',
      times(count, () => ({ memberIds, name: controls(1024), topic: controls(1024) })),
    )
  ).map(({ channel }) => channel.channelId);

/** As many accounts as one request can name. */
export const people = shared(async (admin) => {
  const userIds = times(1000, (i) => `u${i}`);
  await admin.callAll(
    'CreateUser',
    userIds.map((userId) => ({ userId, displayName: words(128), roles: ['member'] })),
  );
  return userIds;
});

/** More members of groups than one response lists. */
export const largeEmoji = () => base64(Buffer.concat([Buffer.from(avatar(), 'base64'), randomBytes(192 << 10)]));

export const manyEmoji = shared(async (admin) => {
  await admin.callAll(
    'SetEmoji',
    times(2000, (i) => ({ name: `many${i}`.padEnd(62, '_'), aliasOf: 'tada' })),
  );
});

export const largeGroups = shared(async (admin) => {
  const memberIds = await people(admin);
  const groupIds = times(16, (i) => `group${i}`);
  await admin.callAll(
    'SetGroup',
    groupIds.map((groupId) => ({ groupId, memberIds })),
  );
  return groupIds;
});

/** @type {(member: Person, from?: number) => Promise<object>} A message that mentions as many as it may. */
export const mention = async (member, from = 0) => ({
  mentioned: { userIds: (await people(member)).slice(from, from + 64), isEveryone: true },
});

/** @type {(member: Person, channelId: string) => Promise<object>} Resolves to a reply that goes to 50 inboxes. */
export async function followedThread(member, channelId) {
  const { sequence } = await member.call('SendMessage', { channelId, ...(await mention(member)) });
  return { channelId, targetSequence: sequence, inThread: true, payload: base64('x') };
}

/** @type {(member: Person) => Promise<string>} A private channel whose messages leave 50,000 records to remove. */
export async function channelOfNotices(member) {
  const [channelId] = await privateChannels(member, 1, await people(member));
  await send(member, channelId, Array(500).fill(await followedThread(member, channelId)), 50);
  return channelId;
}

/** Message 1 has 100 pinned replies of the largest size in its thread, and then a page of such edits. */
export const largeMessages = shared(async (admin) => {
  const channelId = await publicChannel(admin);
  const large = { payload: base64(controls(PAYLOAD_BYTES, 'large ')), targetSequence: 1 };
  await send(
    admin,
    channelId,
    [{}, ...Array(100).fill({ ...large, inThread: true }), ...Array(16).fill({ ...large, kind: 'EDIT' })],
    10,
  );
  await admin.callAll(
    'SetPinned',
    times(100, (i) => ({ channelId, sequence: i + 2, isPinned: true })),
  );
  return channelId;
});

/** Message 1 has as many replies in its thread as any read scans. */
export const longThread = shared(async (admin) => {
  const channelId = await publicChannel(admin);
  await send(admin, channelId, [
    {},
    ...Array(50_000).fill({ payload: base64('one two'), targetSequence: 1, inThread: true }),
  ]);
  return channelId;
});

/** A page of public channels with the longest ids, names and topics. They come first in a list. */
export const largeChannels = shared(async (admin) => {
  const ids = times(1000, (i) => quotes(256, `!${i}`));
  await admin.callAll(
    'CreateChannel',
    ids.map((channelId) => ({ channelId, name: controls(1024) })),
  );
  await admin.callAll(
    'SetTopic',
    ids.map((channelId) => ({ channelId, topic: controls(1024) })),
  );
  return ids;
});

/** @type {(member: Person) => Promise<object[]>} The member's inbox must pass over 5130 messages. Resolves to 190 more. */
export async function ownMentions(member) {
  const messages = (await member.callAll('CreateChannel', Array(190).fill({}))).map(({ channelId }) => ({
    channelId,
    payload: base64('@all'),
  }));
  for (let i = 0; i < 27; i += 1) await member.call('SendMessages', { messages });
  return messages;
}

/** @type {(member: Person, name: string, request: object) => Promise<void>} Opens 144 subscriptions that read nothing. */
export async function listeners({ workspace, token }, name, request) {
  workspace.closers.push(
    await flood(workspace.node, workspace.methods.get(name), Array(144).fill({ token, request }), ['ws']),
  );
}

/** @type {(member: Person, number: number) => string} */
export const longUrl = (member, number) => `http://${member.workspace.receiverHost}/${number}`.padEnd(2048, 'x');

const p256dh = createECDH('prime256v1').generateKeys('base64url');

/** @type {(member: Person, number: number) => object} */
export const device = (member, number) => ({
  endpoint: longUrl(member, number),
  p256dh,
  auth: randomBytes(16).toString('base64url'),
});

/** @type {(member: Person) => Promise<unknown>} */
export const devices = (member) =>
  member.callAll(
    'RegisterPush',
    times(20, (i) => device(member, i)),
  );

/** @type {(member: Person) => Promise<{token: string, tokenId: string}[]>} */
export const tokens = (member) =>
  member.callAll(
    'CreateToken',
    times(100, (i) => ({ name: quotes(128, i) })),
  );

/** @type {(member: Person, channelId: string) => Promise<{hookId: string, path: string}[]>} */
export const incomingHooks = (member, channelId) =>
  member.callAll(
    'CreateIncomingHook',
    times(500, (i) => ({ channelId, name: quotes(64, i) })),
  );

/** @type {(channelId: string, size: number) => object[]} The requests of one UploadFile. */
export const upload = (channelId, size) => [
  { channelId, name: quotes(255) },
  ...Array(size / CHUNK_BYTES).fill({ data: base64(randomBytes(CHUNK_BYTES)) }),
];

/** A PNG of one pixel, filled up to the largest size. */
export const avatar = () =>
  base64(
    Buffer.concat(
      [Buffer.from('\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x01\0\0\0\x01', 'latin1'), randomBytes(64 << 10)],
      64 << 10,
    ),
  );
