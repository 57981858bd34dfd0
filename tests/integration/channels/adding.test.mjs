// Who may add others to a private channel. The rule holds before an upgrade is finalized too.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { FLOOR } from '../lib/formats.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    starter: {conversations: [create]}
    manager: {conversations: [manage]}
    backend: {conversations: [access]}
`;
const REFUSED = /PERMISSION_DENIED FORBIDDEN: adding others .* conversations: \[create\], \[manage\] or \[access\]/;

const { team, users, call } = sharedTeam({ auth: ROLES, maxFormat: FLOOR, route: { to: 'follower' } }, async () => {
  await team.join('ann', ['starter']);
  await team.join('cy', ['starter']);
  await team.join('bob');
  await team.addBot('robot');
  await team.addBot('newcomer');
});

async function open() {
  const memberIds = ['bob', 'cy', 'robot', 'root'];
  const { channel } = await call('ann', 'CreatePrivateChannel', { memberIds });
  return { channelId: channel.channelId, userIds: ['newcomer'] };
}

/** @param {string} who @param {string} prefix */
async function isOffered(who, prefix) {
  const { channels } = await call(who, 'ListChannels', { prefix, withPermissions: true });
  return channels[0].permissions.includes('add_members');
}

test('a member without a permission adds nobody, until they own the channel', async () => {
  const request = await open();
  const { channelId } = request;
  for (const node of [team.follower, team.leader]) {
    await assert.rejects(team.grpc(node, users.bob, 'AddChannelMembers', request), REFUSED);
  }
  assert.equal(await isOffered('bob', channelId), false);
  assert.equal((await call('ann', 'ListChannelMembers', { channelId })).members.length, 5);

  await team.call(users.ann, 'SetChannelOwner', { channelId, userId: 'bob' });
  assert.equal((await call('bob', 'AddChannelMembers', request)).channel.memberCount, 6);
  assert.equal(await isOffered('bob', channelId), true);
});

test('bots and holders of create, manage or access add others', async () => {
  for (const role of ['manager', 'backend']) users[role] = bearer(team.issuer.token(role, [role]));
  for (const who of ['robot', 'cy', 'manager', 'backend']) {
    const request = await open();
    assert.equal(await isOffered(who, request.channelId), true, who);
    assert.equal((await call(who, 'AddChannelMembers', request)).channel.memberCount, 6, who);
  }
});

test('an outsider learns nothing of the channel', async () => {
  const request = await open();
  const missing = { ...request, channelId: request.channelId.replace(/.$/, (last) => (last === '0' ? '1' : '0')) };
  const outcome = await outcomeOf(call('newcomer', 'AddChannelMembers', missing));
  await team.join('dee');
  for (const tried of [request, missing])
    assert.equal(await outcomeOf(call('dee', 'AddChannelMembers', tried)), outcome);
  assert.equal(outcome, 'NOT_FOUND CHANNEL_NOT_FOUND');
});

test('an admin without a permission adds nobody by an invite or a group', async () => {
  const { channelId } = await open();
  const invite = { roles: ['member'], channelIds: [channelId] };
  const group = { groupId: 'crew', channelIds: [channelId] };
  await call('root', 'SetGroup', { groupId: 'crew', name: 'Crew' });
  await assert.rejects(call('root', 'CreateInvite', invite), REFUSED);
  await assert.rejects(call('root', 'SetGroupChannels', group), REFUSED);

  await call('ann', 'SetChannelOwner', { channelId, userId: 'root' });
  await call('root', 'CreateInvite', invite);
  await call('root', 'SetGroupChannels', group);
  await call('root', 'SetChannelOwner', { channelId, userId: 'ann' });
  await call('root', 'SetGroupChannels', group); // a channel that stays needs no permission
});
