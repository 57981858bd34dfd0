// An earlier backup in a series of the last release gets the later restrictions, and either build restores it.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { PASSWORD } from '../integration/lib/logins.mjs';
import { offlineJson, section, take } from '../integration/lib/schedules.mjs';
import { TODAY, execute, lastRelease, succeed } from './lib/builds.mjs';

test('whoever the last release has put out since stays out', async (t) => {
  const release = lastRelease();
  const team = await Team.create({
    size: 1,
    auth: '    talker: {channels: {"*": [read, send]}, conversations: [create]}',
    extra: (_, dir) => section({ dir: join(dir, 'series') }),
  });
  t.after(() => team.destroy());
  const { cluster } = team;
  const [node] = cluster.nodes;
  const file = join(cluster.dir, 'fetched');
  node.program = release.daemon;
  await team.start();
  const people = {};
  for (const id of ['ann', 'eve', 'pam', 'rex']) people[id] = await team.join(id, ['talker']);
  const { channelId } = (await team.call(people.pam, 'CreatePrivateChannel', { name: 'plans', memberIds: ['rex'] }))
    .channel;
  await team.call(people.ann, 'SendMessage', { channelId: 'a', payload: Buffer.from('to be erased') });
  const { backupId } = await take(cluster, node);
  for (const userId of ['ann', 'eve']) await team.call(team.root, 'SetDisabled', { userId, isDisabled: true });
  const erase = () => team.call(team.root, 'EraseUser', { userId: 'ann', eraseMessages: true });
  await until('the erasure', async () => !(await erase()).isErasing);
  await team.call(people.pam, 'RemoveChannelMember', { channelId, userId: 'rex' });
  await team.call(people.pam, 'ChangePassword', { oldPassword: PASSWORD, newPassword: 'another password' });
  await team.call(team.root, 'SetHold', { holdId: 'case', userIds: ['rex'] });
  await take(cluster, node);
  const { restrictions } = await offlineJson(node, ['fetch', backupId, file]);
  assert.deepEqual(restrictions.map(({ kind }) => kind).sort(), ['disabled', 'erased', 'hold', 'login', 'removed']);

  for (const build of [release, TODAY]) {
    const { code, stderr } = await execute(build.ctl, ['backup', 'verify', file]);
    assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
    await cluster.stopNode(0);
    rmSync(node.dataDir, { recursive: true });
    await succeed(build.daemon, ['-config', node.configPath, '-restore', file]);
    node.program = build.daemon;
    cluster.startAll();
    await cluster.leader();
    for (const userId of ['ann', 'eve', 'pam']) assert.notEqual(await outcomeOf(team.login(userId)), 'OK', userId);
    const rex = await team.login('rex');
    assert.equal(await outcomeOf(team.call(rex, 'ReadHistory', { channelId })), 'NOT_FOUND CHANNEL_NOT_FOUND');
    const { messages } = await team.call(rex, 'ReadHistory', { channelId: 'a' });
    assert.equal(messages.map(({ payload }) => payload).join(''), '');
    await team.call(await team.login('pam', 'another password'), 'ReadHistory', { channelId });
  }
});
