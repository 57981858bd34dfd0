// What goes to the trash instead of being lost, and what comes back from it.
// Long: it fills a trash, and waits for a channel's time there to end.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { call as post } from '../lib/http.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ABSENT = 'NOT_FOUND CHANNEL_NOT_FOUND';
const TRASH_OWN_MAX = 1000;
const idsOf = ({ channels }) => channels.map((item) => (item.channel ?? item).channelId);

describe('with accounts', () => {
  const open = async (who) => (await call(who, 'CreatePrivateChannel', { name: 'secret' })).channel.channelId;

  const { team, call } = sharedTeam(
    {
      size: 1,
      auth: `    maker: {channels: {"*": [read, send]}, conversations: [create]}
    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [manage]}`,
      route: { to: 'leader', isSteady: true },
    },
    async () => {
      for (const who of ['ann', 'bob']) await team.join(who, ['maker']);
      await team.join('max', ['keeper']);
    },
  );

  test('a private channel goes to the trash with its last member, who can restore it', async () => {
    const channelId = await open('ann');
    await call('ann', 'SendMessage', { channelId, payload: base64('kept') });
    await call('ann', 'RemoveChannelMember', { channelId });
    assert.equal(await outcomeOf(call('ann', 'ReadHistory', { channelId })), ABSENT);
    const { channels } = await call('ann', 'ListTrash');
    assert.deepEqual([idsOf({ channels }), channels[0]?.trashedBy], [[channelId], 'ann']);
    assert.equal((await call('ann', 'RestoreChannel', { channelId })).channel.memberCount, 1);
    assert.equal((await call('ann', 'ReadHistory', { channelId })).messages.length, 1);
  });

  test('a last member whom an admin has removed can neither restore nor delete it', async () => {
    const channelId = await open('ann');
    await call('max', 'RemoveChannelMember', { channelId, userId: 'ann' });
    for (const method of ['RestoreChannel', 'DeleteChannel', 'ReadHistory']) {
      const unknown = await outcomeOf(call('ann', method, { channelId: `pv${'0'.repeat(32)}` }));
      assert.equal(await outcomeOf(call('ann', method, { channelId })), unknown, method);
    }
    assert.deepEqual(idsOf(await call('ann', 'ListTrash')), []);
    await call('max', 'RestoreChannel', { channelId });
  });

  test('an erasure deletes the channel of which the person was the last member', async () => {
    await team.join('eve', ['maker']);
    const [kept, left] = [await open('eve'), await open('eve')];
    await call('eve', 'RemoveChannelMember', { channelId: left });
    assert.deepEqual(idsOf(await call('max', 'ListTrash')), [left]);
    await call('root', 'SetDisabled', { userId: 'eve', isDisabled: true });
    await until('the erasure', async () => !(await call('root', 'EraseUser', { userId: 'eve' })).isErasing);
    for (const channelId of [kept, left]) {
      assert.equal(await outcomeOf(call('max', 'RestoreChannel', { channelId })), ABSENT);
    }
  });

  test('a default channel is one again, also for whoever came while it was in the trash', async () => {
    for (const channelId of ['first', 'second']) {
      await call('max', 'CreateChannel', { channelId });
      await call('max', 'SetChannelDefault', { channelId, isDefault: true });
      if (channelId === 'first') await call('max', 'TrashChannel', { channelId });
    }
    const joinedOf = async (who) => idsOf(await call(who, 'ListChannels', { joinedOnly: true }));
    await team.join('cy', ['maker']);
    assert.deepEqual(await joinedOf('cy'), ['second']);
    assert.equal((await call('max', 'RestoreChannel', { channelId: 'first' })).channel.isDefault, true);
    await team.join('di', ['maker']);
    for (const who of ['cy', 'di']) assert.deepEqual(await joinedOf(who), ['first', 'second'], who);
  });

  test('the last member leaves also with a full trash', async () => {
    const trashOne = async () => call('bob', 'TrashChannel', { channelId: await open('bob') });
    for (let count = 0; count < TRASH_OWN_MAX; count += 50) await Promise.all(Array.from({ length: 50 }, trashOne));
    const channelId = await open('bob');
    assert.equal(await outcomeOf(call('bob', 'TrashChannel', { channelId })), 'RESOURCE_EXHAUSTED TRASH_FULL');
    await call('bob', 'RemoveChannelMember', { channelId });
    assert.equal(await outcomeOf(call('bob', 'ReadHistory', { channelId })), ABSENT);
    await call('bob', 'RestoreChannel', { channelId });
  });

  test('the records of all this are consistent', async () => {
    const backup = join(team.cluster.dir, 'backup');
    const token = saveSecret(team.cluster.dir, 'token', team.operator.authorization.slice('Bearer '.length));
    await ctl(['-addr', team.node.grpc, '-token-file', token, 'backup', 'save', backup]);
    await ctl(['backup', 'verify', backup]);
  });
});

test('restoring a backup starts the time in the trash again, and for good', async (t) => {
  const KEEP_MS = 4000;
  const create = async (trash) => {
    const cluster = await Cluster.create({ size: 1, extra: `defaults: {trash: ${trash}}` });
    t.after(() => cluster.destroy());
    return cluster;
  };
  const start = async (cluster) => {
    cluster.startAll();
    await cluster.ready(await cluster.leader());
  };
  const [source, target] = [await create('30d'), await create(`${KEEP_MS}ms`)];
  const ask = async ({ nodes }, method, request) => (await post(nodes[0], `Messenger/${method}`, request)).json;
  await start(source);
  await ask(source, 'CreateChannel', { channelId: 'old' });
  await ask(source, 'TrashChannel', { channelId: 'old' });
  const backup = join(source.dir, 'backup');
  await ctl(['-addr', source.nodes[0].grpc, 'backup', 'save', backup]);
  assert.equal((await runDaemon(['-config', target.nodes[0].configPath, '-restore', backup])).code, 0);

  const restoredMs = Date.now();
  await start(target);
  const listed = async () => (await ask(target, 'ListTrash')).channels;
  const [{ deleteUnixMs }] = await listed();
  assert.ok(Number(deleteUnixMs) >= restoredMs + KEEP_MS - 4);
  await target.stopNode(0);
  await start(target);
  await until('the deletion', async () =>
    (await listed()).every((item) => assert.equal(item.deleteUnixMs, deleteUnixMs)),
  );
  assert.ok(Date.now() >= Number(deleteUnixMs));
});
