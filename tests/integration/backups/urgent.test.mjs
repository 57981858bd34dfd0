// Each kind of restriction soon leads to a backup, which displaces none of the kept ones.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { offlineJson, section, statusOf, take, untilStatus } from '../lib/schedules.mjs';

test('after a restriction', async (t) => {
  const team = await Team.create({
    size: 1,
    auth: '    talker: {channels: {"*": [read, send]}, conversations: [create]}',
    extra: (_, dir) => section({ dir: join(dir, 'series'), every: '24h', keep: { last: 2, daily: 0, weekly: 0 } }),
  });
  t.after(() => team.destroy());
  const { cluster } = team;
  const [node] = cluster.nodes;
  cluster.metadata = bearer(
    team.issuer.token('operator', ['admin'], { exp: Math.floor((Date.now() + DAY_MS) / 1000) }),
  );
  let aheadMs = 0;
  setClock(node, aheadMs);
  await team.start();
  const ann = await team.join('ann', ['talker']);
  const kept = [];
  for (const userId of ['bob', 'eve']) {
    await team.join(userId);
    kept.push((await take(cluster, node)).backupId);
  }
  const { channelId } = (await team.call(ann, 'CreatePrivateChannel', { name: 'plans', memberIds: ['bob'] })).channel;
  const admin = async (method, request) => team.call(await team.login('root'), method, request);

  const dates = [];
  for (const restrict of [
    () => admin('SetDisabled', { userId: 'eve', isDisabled: true }),
    () => until('the erasure', async () => !(await admin('EraseUser', { userId: 'eve' })).isErasing),
    () => admin('SetRoles', { userId: 'bob', roles: ['reader'] }),
    () => team.call(ann, 'RemoveChannelMember', { channelId, userId: 'bob' }),
    () => team.call(ann, 'ChangePassword', { oldPassword: PASSWORD, newPassword: 'another password' }),
    () => admin('SetHold', { holdId: 'case', channelIds: ['a'] }),
  ]) {
    const { lastBackupId } = await untilStatus('the end of a run', cluster, node, ({ isRunning }) => !isRunning);
    await restrict();
    await until(
      `a backup after ${restrict}`,
      async () => {
        const status = await statusOf(cluster, node);
        if (!status.isRunning) setClock(node, (aheadMs += 20000));
        return status.lastBackupId !== lastBackupId;
      },
      { every: 50 },
    );
    const newest = (await offlineJson(node, ['list'])).backups.at(-1);
    assert.ok(newest.isExtra, `${restrict}`);
    dates.push(Number(newest.unixMs));
  }
  for (const [i, unixMs] of dates.slice(1).entries()) assert.ok(unixMs - dates[i] >= 300000);
  const regular = async () =>
    (await offlineJson(node, ['list'])).backups.filter(({ isExtra }) => !isExtra).map(({ id }) => id);
  assert.deepEqual(await regular(), kept);

  const { backupId } = await take(cluster, node);
  assert.equal((await regular()).at(-1), backupId, 'an extra backup does not stand in for a regular one');
});
