// The part of the workload in which managers add members, set policies, use the trash and make a channel private.
import { until } from '../../integration/lib/cluster.mjs';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

export const RESTRICTED = 'team-restricted';
const EXPIRED = 'team-expired';
const MOVED = 'team-moved';

/**
 * Needs a short `defaults.trash`. The leader deletes the channel while the workload goes on.
 * @param {TeamWorkload} team
 */
export async function beginTrashExpiry(team) {
  for (const method of ['CreateChannel', 'TrashChannel']) await team.call('root', method, { channelId: EXPIRED });
}

/**
 * After the next restart, the trash keeps its channels.
 * @param {TeamWorkload} team
 */
export async function endTrashExpiry(team) {
  await until(
    'the leader to empty the trash',
    async () => (await team.people.root.call('ListTrash')).channels.length === 0,
    { every: 100 },
  );
  delete team.settings.defaults;
}

/** @param {TeamWorkload} team */
async function writePolicy(team) {
  const channelId = (team.channels.restricted = RESTRICTED);
  const call = (who, method, request) => team.call(who, method, { channelId, ...request });
  await call('root', 'CreateChannel');
  await call('root', 'AddChannelMembers', { userIds: ['amy', 'ben', 'cat'] });
  await call('root', 'RemoveChannelMember', { userId: 'amy' });
  const rules = Object.fromEntries(
    ['posting', 'replying', 'mentioningEveryone', 'curating'].map((rule) => [rule, 'RESTRICTED']),
  );
  await call('root', 'SetChannelPolicy', { policy: { ...rules, posterIds: ['amy'] } });
  const { sequence } = await team.say('amy', channelId, 'news for @here');
  await team.attempt('ben', 'SendMessage', { channelId });
  await team.attempt('ben', 'SetPinned', { channelId, sequence, isPinned: true });
  await call('root', 'SetTopic', { topic: 'Announcements' });
  await call('root', 'SetChannelPolicy');
  await call('root', 'SetChannelPolicy', { policy: { mentioningEveryone: 'RESTRICTED' } });
  await team.say('ben', channelId, 'not for @channel');
}

/** @param {TeamWorkload} team */
async function writeTrash(team) {
  for (const [name, last] of Object.entries({
    restored: 'RestoreChannel',
    emptied: 'DeleteChannel',
    trashed: undefined,
  })) {
    const channelId = (team.channels[name] = `team-${name}`);
    await team.call('root', 'CreateChannel', { channelId });
    await team.say('amy', channelId, 'before the trash, @ben');
    await team.call('root', 'TrashChannel', { channelId });
    await team.attempt('amy', 'SendMessage', { channelId });
    if (last) await team.call('root', last, { channelId, onlyFromTrash: true });
  }
}

/** @param {TeamWorkload} team */
async function writeMove(team) {
  await team.call('root', 'CreateChannel', { channelId: MOVED });
  for (const who of ['ben', 'cat']) await team.call(who, 'JoinChannel', { channelId: MOVED });
  const { sequence: targetSequence } = await team.say('cat', MOVED, 'before the move, @ben');
  await team.say('ben', MOVED, 'a reply', { targetSequence, inThread: true });
  const { channel } = await team.call('root', 'MakeChannelPrivate', { channelId: MOVED, memberIds: ['ben'] });
  Object.assign(team.channels, { former: MOVED, moved: channel.channelId });
  await team.say('ben', channel.channelId, 'after the move');
  await team.attempt('cat', 'SendMessage', { channelId: MOVED });
}

/** @param {TeamWorkload} team */
export async function writeManagers(team) {
  await writePolicy(team);
  await writeTrash(team);
  await writeMove(team);
}
