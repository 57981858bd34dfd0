// The part of the workload in which the identity provider manages people and groups, and a group has channels.
import { until } from '../../integration/lib/cluster.mjs';

/** @param {import('./team.mjs').TeamWorkload} team */
export async function writeProvisioning(team) {
  const provision = (userId, user) =>
    team.call('admin', 'ProvisionUser', { user: { userId, ...user }, fields: Object.keys(user) });
  const memberIds = ['sue', 'tom', 'una', 'vic'];
  for (const name of memberIds)
    await provision('', {
      userName: name,
      givenName: name,
      familyName: 'Ødegård',
      externalId: `id-${name}`,
      email: `${name}@example.com`,
    });
  const { group } = await team.call('admin', 'ProvisionGroup', {
    group: { displayName: 'Sales', externalId: 'id-sales', memberIds },
    fields: ['displayName', 'externalId', 'memberIds'],
  });
  const { groupId } = group;
  const { channelId } = (await team.call('root', 'CreatePrivateChannel', { name: 'of a group' })).channel;
  team.channels.ofGroup = channelId;
  const awaitMembers = (count) =>
    until(
      'the leader to follow the group',
      async () => (await team.people.root.call('ListChannelMembers', { channelId })).members.length === count,
    );
  // The private channel is the last step of each task.
  await team.call('root', 'SetGroupChannels', { groupId, channelIds: [team.channels.shared, channelId] });
  await awaitMembers(5);
  await provision('tom', { title: 'Away', isActive: false });
  await team.call('admin', 'DeprovisionUser', { userId: 'una' });
  await awaitMembers(4);
  await team.call('admin', 'ProvisionGroup', {
    group: { groupId },
    addedMemberIds: ['ben', 'cat'],
    removedMemberIds: ['vic'],
  });
  await awaitMembers(5);
}

/**
 * Leaves Cat in a group with a long name, where she waits for its archived channel.
 * @param {import('./team.mjs').TeamWorkload} team
 */
export async function writeWaiter(team) {
  const provision = (request) => team.call('admin', 'ProvisionGroup', request);
  const { group } = await provision({ group: { displayName: 'Long '.repeat(30).trim() }, fields: ['displayName'] });
  const { groupId } = group;
  const { channelId } = (await team.call('root', 'CreatePrivateChannel', { name: 'awaited' })).channel;
  team.channels.awaited = channelId;
  await team.call('root', 'SetGroupChannels', { groupId, channelIds: [channelId] });
  await team.call('root', 'ArchiveChannel', { channelId, isArchived: true });
  await provision({ group: { groupId }, addedMemberIds: ['cat'] });
}

/** @param {import('./client.mjs').ReleaseClient} admin */
export async function readProvisioning(admin) {
  const find = (filter) => admin.call('ListProvisionedUsers', { filter, fields: Object.keys(filter), limit: 1000 });
  return {
    users: await find({}),
    byName: await find({ userName: 'SUE' }),
    byExternalId: await find({ externalId: 'id-tom' }),
    groups: await admin.call('ListProvisionedGroups', { withMembers: true, limit: 1000 }),
  };
}
