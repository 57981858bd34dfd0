// raftogramctl and Slack's API with a group's channels, and with a group that is too large to be listed.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';
import { Provider } from '../provisioning/provider.mjs';

/** @type {string[]} */
let flags;

const { team } = sharedTeam(
  { size: 1, auth: '    starter: {conversations: [create]}', extra: 'slack: {enabled: true}' },
  async () => {
    await admin('SetRoles', { userId: 'root', roles: ['admin', 'starter'] });
    const token = saveSecret(team.cluster.dir, 'root.token', team.root.authorization.slice('Bearer '.length));
    flags = ['-addr', team.cluster.nodes[0].grpc, '-timeout', '30s', '-token-file', token];
  },
);

const admin = (method, request) => team.call(team.root, method, request);
const group = (args, code) => ctl([...flags, 'group', ...args], { code });
const channelsOf = async (groupId) =>
  JSON.parse((await group(['channels', groupId, '-o', 'json'])).stdout).group.channelIds;

test('group channels shows and sets them, and a private one shows nothing earlier', async () => {
  const ann = await team.join('ann');
  await group(['set', 'duty', 'ann']);
  const { channelId } = (await admin('CreatePrivateChannel', { name: 'Plans' })).channel;
  assert.match((await group(['channels', 'duty'])).stderr, /has no channels/);
  assert.equal((await group(['channels', 'duty', 'a'])).stderr, '');

  await admin('SendMessage', { channelId });
  assert.equal((await group(['channels', 'duty', 'a', channelId])).stderr, '');
  const page = await until('the addition', () => team.call(ann, 'ReadHistory', { channelId }).catch(() => false));
  assert.equal(page.messages[0].kind, 'JOINED');
  assert.match((await group(['channels', 'duty'])).stdout, new RegExp(`^${channelId} +Plans \\(private`, 'm'));
  assert.match((await group(['list'])).stdout, new RegExp(`^duty +duty +1 +a,${channelId} +ann$`, 'm'));

  await group(['channels', 'duty', '']);
  assert.deepEqual(await channelsOf('duty'), []);
  assert.match((await group(['channels', 'nobody', 'a'], 1)).stderr, /GROUP_NOT_FOUND/);
  assert.match((await group(['channels', 'duty', 'nowhere'], 1)).stderr, /CHANNEL_NOT_FOUND/);
});

test('a group of over 1000 is never taken for an empty one', async () => {
  const provider = await Provider.create(team);
  const memberIds = [];
  while (memberIds.length < 1001) {
    const names = Array.from({ length: 91 }, (_, i) => `p${memberIds.length + i}-x@example.com`);
    for (const { userId } of await Promise.all(names.map((userName) => provider.user({ userName }))))
      memberIds.push(userId);
  }
  const { groupId } = await provider.group({ displayName: 'Staff', memberIds });
  assert.match((await group(['list'])).stdout, /^staff +Staff +1001 +- +\(too many to list\)$/m);
  for (const args of [[], ['-name', 'All']])
    assert.match((await group(['set', groupId, ...args], 1)).stderr, /has 1001 members/);
  assert.match((await ctl([...flags, 'user', 'show', memberIds[0]])).stdout, / provider /);

  const slack = (method, args) =>
    callSlack(team.cluster.nodes[0], provider.headers.authorization.slice(7), method, args);
  const { usergroups } = await slack('usergroups.list', { include_users: true });
  const listed = usergroups.find(({ handle }) => handle === groupId);
  assert.deepEqual([listed.user_count, listed.users], [1001, undefined]);
  assert.equal((await slack('usergroups.users.list', { usergroup: slackId('S', groupId) })).error, 'too_many_users');
});
