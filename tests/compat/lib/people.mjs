// The part of the workload in which people arrive by an import, and leave.
import assert from 'node:assert/strict';
import { until } from '../../integration/lib/cluster.mjs';
import { grpcUpload } from '../../integration/lib/files.mjs';
import { PASSWORD } from '../../integration/lib/logins.mjs';
import { FORMER_CUSTOMER } from './end_users.mjs';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

const IMPORTED = 'team-imported';
const LEFT = 'team-left';
const EPOCH_MS = 1600000000000;

/** @param {TeamWorkload} team */
export async function writeImport(team) {
  const { cluster } = team.client;
  for (const user of [
    { userId: 'ivy', displayName: 'Ivy Søren', email: 'ivy@example.com', roles: ['member'] },
    { userId: 'ivy' },
    { userId: 'amy' },
    { userId: 'old-bot', isBot: true },
    { userId: 'gone', isDisabled: true },
    { userId: 'ben', useExisting: true },
  ])
    await team.call('root', 'ImportUser', { sourceKey: user.userId, ...user });

  const message = (second, more) => ({
    sourceKey: `m${second}`,
    authorId: 'ivy',
    timestampUnixMs: EPOCH_MS + 1000 * second,
    payload: Buffer.from(`imported ${second}`),
    ...more,
  });
  for (const kind of ['PUBLIC', 'PRIVATE', 'DIRECT']) {
    const channel = {
      sourceKey: kind,
      kind,
      channelId: IMPORTED,
      name: 'History',
      topic: 'From elsewhere',
      memberIds: ['ivy', 'ben'],
      oldestUnixMs: EPOCH_MS,
    };
    const { channelId } = await team.call('root', 'ImportChannel', channel);
    team.channels[`imported ${kind}`] = channelId;
    const { fileId } = await grpcUpload(
      cluster.client(cluster.knownLeader),
      { channelId, name: 'old.txt', isImport: true },
      Buffer.from('an old file'),
      team.people.root.metadata,
    );
    team.files.push(fileId);
    const { results } = await team.call('root', 'ImportMessages', {
      channelId,
      messages: [
        message(1, { fileIds: [fileId], isPinned: true, reactions: [{ authorId: 'ben', emoji: '👍' }] }),
        message(3, { parentKey: 'm1', mentioned: { userIds: ['ben'] } }),
        message(4, { parentKey: 'm1', alsoInChannel: true }),
        message(5, { parentKey: 'absent' }),
        message(2),
        message(6, { authorId: '' }),
      ],
    });
    assert.equal(results[0].outcome, 'STORED', 'the upload of an import');
    await team.call('root', 'ImportMessages', { channelId, messages: [message(2), message(7)] });
    if (kind !== 'PRIVATE') continue;
    await team.call('root', 'ImportChannel', { ...channel, isArchived: true });
    if (team.client.release.format >= 13)
      await team.call('root', 'ImportChannel', { ...channel, memberIds: ['ivy'], removesMembers: true });
  }
}

/** @param {TeamWorkload} team */
export async function writeLeaver(team) {
  const { code } = await team.call('root', 'CreateInvite', { roles: ['admin'] });
  await team.acquire('lee', 'nobody', 'Register', { code, userId: 'lee', password: PASSWORD });
  team.channels.left = LEFT;
  await team.call('lee', 'CreateChannel', { channelId: LEFT });
  const { hookId } = await team.call('lee', 'CreateIncomingHook', { channelId: LEFT, name: 'adopted' });
  await team.call('lee', 'CreateBot', { userId: 'lees-bot' });
  await team.call('lee', 'CreateToken', { userId: 'lees-bot', name: 'handed over' });
  await team.attach('lee', LEFT, 'of a leaver');
  await team.upload('lee', LEFT, 'never sent');
  const { channelId } = (
    await team.call('lee', 'CreatePrivateChannel', { name: 'inherited', memberIds: ['ben', 'cat'] })
  ).channel;
  team.channels.inherited = channelId;
  await team.say('lee', channelId, 'erased, @ben');

  await team.call('root', 'SetDisabled', { userId: 'lee', isDisabled: true });
  await team.call('root', 'ListHandovers', { userId: 'lee' });
  await team.call('root', 'AdoptHook', { hookId });
  await team.call('ben', 'SetChannelOwner', { channelId, userId: 'ben' });
  await team.attempt('ben', 'SetChannelOwner', { channelId, userId: 'lee' });

  // Hooks are listed by their random ids, so the second one comes only now.
  await team.call('root', 'SetDisabled', { userId: 'lee', isDisabled: false });
  await team.acquire('lee', 'nobody', 'Login', { userId: 'lee', password: PASSWORD });
  await team.call('lee', 'CreateIncomingHook', { channelId: LEFT, name: 'erased' });
  await team.call('root', 'SetDisabled', { userId: 'lee', isDisabled: true });
  if (team.client.release.format < 13) await eraseLeaver(team);
}

/**
 * Since 0.4.0, each node compacts its log a few seconds later. So the caller chooses the moment.
 * @param {TeamWorkload} team
 */
export async function eraseLeaver(team) {
  const { client, people } = team;
  const userIds = ['lee'];
  if (client.release.has('SetEndUser')) {
    const { userId } = (await people.shop.call('GetEndUser', { subject: FORMER_CUSTOMER })).user;
    await client.call('SetDisabled', { userId, isDisabled: true });
    userIds.push(userId);
  }
  for (const userId of userIds) await client.call('EraseUser', { userId, eraseMessages: userId === 'lee' });
  await until('the erasure to end', async () =>
    (await client.call('GetUsers', { userIds })).users.every(({ isErasing }) => !isErasing),
  );
}

/**
 * Leaves two tokens of a bot that a disabled person has created. One of them works.
 * @param {TeamWorkload} team
 */
export async function writeAdoption(team) {
  const { code } = await team.call('admin', 'CreateInvite', { roles: ['admin'] });
  await team.acquire('kim', 'nobody', 'Register', { code, userId: 'kim', password: PASSWORD });
  const userId = 'kims-bot';
  await team.call('kim', 'CreateBot', { userId });
  await team.acquire('paused', 'kim', 'CreateToken', { userId, name: 'paused' });
  const { tokenId } = await team.acquire('adopted', 'kim', 'CreateToken', { userId, name: 'adopted' });
  await team.call('root', 'SetDisabled', { userId: 'kim', isDisabled: true });
  await team.call('root', 'ConfirmLogin', { password: PASSWORD });
  await team.call('root', 'AdoptToken', { userId, tokenId });
}

/** @param {import('./client.mjs').ReleaseClient} admin */
export async function readPeople(admin) {
  return {
    bySurname: await admin.call('ListUsers', { query: 'søren' }),
    avatar: await admin.call('GetAvatar', { userId: 'amy' }),
    suggested: await admin.call('SuggestUserId', { name: 'Jürgen Müller' }),
    loginOptions: await admin.call('GetLoginOptions'),
    importedUser: await admin.call('ImportUser', { sourceKey: 'amy', userId: 'amy', dryRun: true }),
    importedMessages: await admin.call('FindImported', { channelId: IMPORTED, sourceKeys: ['m1', 'm6', 'm7'] }),
  };
}
