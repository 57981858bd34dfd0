// The part of the workload that joins channels, and uses threads, pins, the inbox and Web Push.
import { PASSWORD } from '../../integration/lib/logins.mjs';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

export const THREADS = 'team-threads';
const ARCHIVED = 'team-archived';

/** @param {TeamWorkload} team */
export async function writeAttention(team) {
  const call = (who, method, request) => team.call(who, method, { channelId: THREADS, ...request });
  team.channels.threads = THREADS;
  await call('root', 'CreateChannel');
  await call('root', 'SetChannelDefault', { isDefault: true });
  const { code } = await team.call('root', 'CreateInvite', { roles: ['member', 'creator'] });
  await team.acquire('dan', 'nobody', 'Register', { code, userId: 'dan', password: PASSWORD });
  for (const who of ['amy', 'ben', 'cat']) await call(who, 'JoinChannel');
  await call('dan', 'LeaveChannel');
  await call('ben', 'SetChannelSettings', { notify: 'ALL' });
  await call('cat', 'SetChannelSettings', { notify: 'NONE' });
  await call('cat', 'SetChannelSettings', { channelId: team.channels.group, isHidden: true });

  const { sequence: rootSequence } = await team.say('amy', THREADS, 'a question for @ben');
  const inThread = { targetSequence: rootSequence, inThread: true };
  await call('cat', 'FollowThread', { rootSequence, isFollowed: true });
  await call('cat', 'MarkRead', { rootSequence, ...(await team.say('ben', THREADS, 'a reply', inThread)) });
  await call('amy', 'FollowThread', { rootSequence, isFollowed: false });
  await team.say('dan', THREADS, 'a reply for @all', { ...inThread, alsoInChannel: true });
  const { sequence: deleted } = await team.say('dan', THREADS, 'a mistake, @cat', inThread);
  const { sequence: edited } = await team.say('amy', THREADS, 'no name', {
    mentioned: { userIds: ['ben'], isEveryone: true },
  });
  for (const [sequence, isPinned] of [
    [rootSequence, true],
    [deleted, true],
    [edited, true],
    [rootSequence, false],
  ]) {
    await call('amy', 'SetPinned', { sequence, isPinned });
  }
  await team.say('dan', THREADS, '', { kind: 'DELETE', targetSequence: deleted });
  await team.say('root', THREADS, 'now for @cat', { kind: 'EDIT', targetSequence: edited });
  await team.say('root', THREADS, 'in her name', { authorId: 'amy' });
  await team.say('ben', THREADS, '👍', { kind: 'REACTION', targetSequence: rootSequence });
  await team.call('amy', 'SendMessages', {
    messages: [inThread, {}].map((place) => ({
      channelId: THREADS,
      payload: Buffer.from('in a batch, @ben'),
      ...place,
    })),
  });

  // Dan may not manage channels, apart from those that he has created.
  team.channels.archived = ARCHIVED;
  await team.call('dan', 'CreateChannel', { channelId: ARCHIVED });
  await team.call('dan', 'UpdateChannel', { channelId: ARCHIVED, name: 'Old plans' });
  for (const isArchived of [true, false, true])
    await team.call('dan', 'ArchiveChannel', { channelId: ARCHIVED, isArchived });
  await team.attempt('dan', 'SendMessage', { channelId: ARCHIVED });
  await team.attempt('dan', 'ArchiveChannel', { channelId: THREADS, isArchived: true });
}

/**
 * Leaves Dan with one subscription, `team.device`.
 * @param {TeamWorkload} team
 */
export async function writePush(team) {
  const [kept, removed] = [team.pushService.subscribe(), team.pushService.subscribe()];
  team.device = kept;
  await team.call('dan', 'GetPushKey');
  for (const { subscription } of [kept, removed]) await team.call('dan', 'RegisterPush', subscription);
  await team.call('dan', 'TestPush', { endpoint: removed.subscription.endpoint });
  await removed.received(1);
  await team.call('dan', 'UnregisterPush', { endpoint: removed.subscription.endpoint });
  await team.say('amy', THREADS, 'a notification for @dan');
  await team.notification('a notification');
}

/** @param {import('./client.mjs').ReleaseClient} reader */
export async function readAttention(reader) {
  const channelId = THREADS;
  return {
    thread: await reader.call('ReadThread', { channelId, rootSequence: 1 }),
    threads: await reader.call('GetThreads', { channelId, rootSequences: [1] }),
    outsideThreads: await reader.call('ReadHistory', { channelId, skipThreads: true }),
    pins: await reader.call('ListPins', { channelId }),
    inbox: await reader.call('ListInbox'),
    joined: await reader.call('ListChannels', { prefix: 'team-', joinedOnly: true }),
    found: await reader.call('ListChannels', { query: 'old' }),
    preferences: await reader.call('ListPreferences'),
  };
}
