// raftogramctl upgrade beside the last release: what it reports is true, and only finalize ends the way back.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { HookReceiver } from '../integration/lib/hook_receiver.mjs';
import { saveSecret } from '../integration/lib/logins.mjs';
import {
  lastRelease,
  makeLeader,
  restartAs,
  TODAY,
  assertNothingQuarantined,
  createCluster,
  execute,
  start,
  stop,
  succeed,
} from './lib/builds.mjs';

const release = lastRelease();

const MANY = 500;

const ctl = (node, words) => execute(TODAY.ctl, [...words.split(' '), '-addr', node.grpc, '-timeout', '20s']);
const statusAt = async (node) => JSON.parse((await ctl(node, 'upgrade status -o json')).stdout);

// A cluster that today's build bootstraps is finalized from its start.
async function upgradedCluster(t, size) {
  const cluster = await start(await createCluster(t, release, { size }));
  await stop(cluster);
  for (const node of cluster.nodes) node.program = TODAY.daemon;
  return start(cluster);
}

async function sendMany(cluster) {
  const client = cluster.client(await cluster.leader());
  await client.createChannel({ channelId: 'a' });
  await client.sendAll(Array.from({ length: MANY }, (_, i) => ({ channelId: 'a', clientMessageId: `${i}` })));
}

async function assertWhole(cluster, node) {
  await until(
    'all messages',
    async () => Number((await cluster.client(node).channels()).channels[0].lastSequence) === MANY,
  );
}

test(`a member of ${release.name} reports itself, and prevents finalize`, async (t) => {
  const cluster = await start(await createCluster(t, release, { size: 3 }));
  const [upgraded, old, down] = cluster.nodes;
  await restartAs(cluster, upgraded, TODAY);
  const { nodes } = await statusAt(old);
  assert.deepEqual(
    nodes.map(({ supportedFormat }) => supportedFormat),
    [TODAY.format, release.format, release.format],
  );
  assert.equal(nodes[1].version, release.version);

  await until('both announcements', async () => (await cluster.status(upgraded)).upgrade.members.length === 2);
  await cluster.stopNode(down.index);
  const { stdout } = await ctl(upgraded, 'upgrade status');
  assert.match(
    stdout,
    new RegExp(`^${down.id} +unreachable +- +${release.format} like ${release.version} \\(last seen\\)`, 'm'),
  );
  const { code, stderr } = await ctl(upgraded, 'upgrade finalize');
  assert.equal(code, 1);
  assert.match(
    stderr,
    new RegExp(`${old.id} still runs ${release.version}.*\n.*${down.id} does not respond.*\n.*not finalized`),
  );
  await restartAs(cluster, upgraded, release);
});

test(`a cluster of ${release.name} returns to it until finalize, and not after`, async (t) => {
  const cluster = await start(await createCluster(t, release, { size: 3 }));
  const [node] = cluster.nodes;
  for (const each of cluster.nodes) await restartAs(cluster, each, TODAY);
  await sendMany(cluster);
  const { rollback, rollbackRelease } = await statusAt(node);
  assert.deepEqual([rollback, rollbackRelease], ['open', release.name]);
  for (const each of cluster.nodes) await restartAs(cluster, each, release);
  await assertWhole(cluster, node);

  for (const each of cluster.nodes) await restartAs(cluster, each, TODAY);
  await until('all announcements', async () => (await ctl(node, 'upgrade finalize -dry-run')).code === 0);
  const finalized = await ctl(node, 'upgrade finalize');
  assert.equal(finalized.code, 0, finalized.stderr);
  assert.match(finalized.stderr, new RegExp(`ends the rollback as far back as ${rollbackRelease}`));
  const backup = join(cluster.dir, 'backup');
  await succeed(release.ctl, ['backup', 'save', backup, '-addr', node.grpc, '-timeout', '20s']);
  for (const each of cluster.nodes) await each.process.event('data_dir_fenced', { format: TODAY.format });
  await stop(cluster);
  for (const each of cluster.nodes) {
    const { code, stdout, stderr } = await execute(release.daemon, ['-config', each.configPath]);
    assert.equal(code, 1);
    assert.match(
      stdout + stderr,
      new RegExp(
        `written by a newer raftogram \\(format ${TODAY.format}, this one knows ${release.format}\\); upgrade this node`,
      ),
    );
    assertNothingQuarantined(each);
  }
  await start(cluster);
  await assertWhole(cluster, node);

  await stop(cluster);
  rmSync(node.dataDir, { recursive: true });
  await succeed(release.daemon, ['-config', node.configPath, '-restore', backup]);
  const { code, stdout, stderr } = await execute(release.daemon, ['-config', node.configPath]);
  assert.equal(code, 1);
  assert.match(stdout + stderr, /newer.*upgrade this node/);
  assertNothingQuarantined(node);
});

test(`upgrade status warns of a node that missed finalize, and was then rolled back to ${release.name}`, async (t) => {
  const cluster = await upgradedCluster(t, 3);
  const leader = await cluster.leader();
  const [late] = cluster.followersOf(leader);
  await until('all announcements', async () => (await ctl(leader, 'upgrade finalize -dry-run')).code === 0);
  await cluster.stopNode(late.index);
  assert.equal((await ctl(leader, 'upgrade finalize')).code, 0);
  late.program = release.daemon;
  cluster.startNode(late.index);
  const { stderr } = await until('its status', async () => {
    const result = await ctl(leader, 'upgrade status');
    return result.code === 0 && result;
  });
  assert.match(
    stderr,
    new RegExp(`warning: ${late.id} runs ${release.version}, which cannot read the cluster's new writes`),
  );
  await restartAs(cluster, late, TODAY);
  assert.equal((await ctl(leader, 'upgrade status')).stderr, '');
});

test(`the leader refuses to finalize beside a replica of ${release.name}`, async (t) => {
  const cluster = await upgradedCluster(t, 1);
  const [voter] = cluster.nodes;
  const replica = await cluster.enlist();
  replica.program = release.daemon;
  cluster.startNode(replica.index);
  assert.equal((await ctl(voter, `member add -replica ${replica.id}=${replica.raft},${replica.grpc}`)).code, 0);
  await cluster.ready(replica);
  const client = cluster.client(voter);
  await assert.rejects(
    client.call(client.cluster, 'FinalizeUpgrade', {}, { patience: 0 }),
    new RegExp(`${replica.id} is not known`),
  );
  await restartAs(cluster, replica, TODAY);
  assert.equal((await ctl(voter, 'upgrade finalize')).code, 0);
});

test(`the methods of a new format are refused beside ${release.name}, and work after finalize`, async (t) => {
  const receiver = await HookReceiver.start();
  t.after(() => receiver.close());
  const team = await Team.create({
    size: 3,
    auth: '    staff: {conversations: [create, access]}',
    extra: `webhooks: {allowed_hosts: ["${receiver.host}"]}`,
  });
  t.after(() => team.destroy());
  const { cluster } = team;
  const [upgraded, ...old] = cluster.nodes;
  for (const node of cluster.nodes) node.program = release.daemon;
  await team.start();
  await team.call(team.root, 'SetHold', { holdId: 'case', userIds: ['root'] });
  const { sequence } = await team.call(team.root, 'SendMessage', { channelId: 'a', payload: btoa('first') });
  const edit = { channelId: 'a', kind: 'EDIT', targetSequence: sequence, payload: btoa('second') };
  await team.call(team.root, 'SetRoles', { userId: 'root', roles: ['admin', 'staff'] });
  const { channel } = await team.call(team.root, 'CreatePrivateChannel', {});
  await team.call(team.root, 'SendMessage', { channelId: channel.channelId, payload: btoa('last') });
  const metadata = { order: '4711' };
  const calls = Object.entries({
    GetHold: { holdId: 'case' },
    GetCall: { channelId: 'a' },
    JoinCall: { channelId: 'a' },
    SetEndUser: { subject: 'customer:1' },
    Export: { format: 'html' },
    SetLinkPreviews: { isEnabled: true },
    SetProfile: { title: 'Engineer' },
    SetNotifications: { settings: { keywords: { words: ['outage'] } } },
    SendMessage: { ...edit, erasesEarlier: true },
    SendMessages: { messages: [{ channelId: 'a', metadata }] },
    ScheduleMessage: { message: { channelId: 'a', metadata }, sendUnixMs: Date.now() + 86_400_000 },
    CreatePrivateChannel: { metadata, sharesReads: true },
    ImportChannel: { sourceKey: 'room', kind: 'PRIVATE', memberIds: ['root'], metadata },
    SetChannelMetadata: { channelId: channel.channelId, metadata },
    CreateOutgoingHook: { allConversations: true, name: 'shop', url: receiver.origin },
  });
  const repeat = { weekdays: [1], timeZone: 'UTC' };
  calls.push(['ScheduleMessage', { message: { channelId: 'a' }, sendUnixMs: Date.now() + 86_400_000, repeat }]);
  const url = 'https://a.example/';
  calls.push(['SendMessage', { channelId: 'a', payload: Buffer.from(url), linkPreviews: [{ url }] }]);
  const assertAll = async (outcome) => {
    for (const [method, request] of calls)
      assert.equal(await outcomeOf(team.grpc(upgraded, team.root, method, request)), outcome, method);
    const customer = bearer(team.issuer.token('customer:2', ['admin'], { end_user: true }));
    assert.equal(await outcomeOf(team.grpc(upgraded, customer, 'WhoAmI')), outcome, 'a first login');
  };

  await restartAs(cluster, upgraded, TODAY);
  await makeLeader(cluster, upgraded);
  const { conversations } = await team.grpc(upgraded, team.root, 'ListConversations', {});
  assert.deepEqual(
    conversations.map(({ lastMessage }) => lastMessage.text),
    ['last'],
  );
  await assertAll('UNAVAILABLE MEMBER_TOO_OLD');
  for (const node of old) await restartAs(cluster, node, TODAY);
  await makeLeader(cluster, upgraded);
  await assertAll('UNAVAILABLE MEMBER_TOO_OLD');
  await until('the finalization', () => team.call(team.root, 'FinalizeUpgrade'));
  await assertAll('OK');
});

test(`a cluster of ${release.name} that was never finalized is not too old, and an upgraded leader raises it`, async (t) => {
  const auth = '    staff: {channels: {"*": [read, send]}, conversations: [create], cluster: [users]}';
  const team = await Team.create({ size: 3, auth, maxFormat: release.format - 1 });
  t.after(() => team.destroy());
  const { cluster } = team;
  const [upgraded, ...held] = cluster.nodes;
  for (const node of cluster.nodes) node.program = release.daemon;
  await team.start();
  const [ann, gone, gia] = [
    await team.join('ann', ['staff']),
    await team.join('gone', ['staff']),
    await team.join('gia', ['staff']),
  ];
  const open = async (owner, memberIds) =>
    (await team.call(owner, 'CreatePrivateChannel', { memberIds })).channel.channelId;
  const [alone, shared] = [await open(ann, []), await open(gia, ['ann'])];
  await team.call(team.root, 'SetGuest', { userId: 'gia', isGuest: true });
  await team.call(team.root, 'CreateBot', { userId: 'script', roles: ['staff'] });
  const script = bearer((await team.call(gone, 'CreateToken', { userId: 'script' })).token);
  await team.call(team.root, 'SetDisabled', { userId: 'gone', isDisabled: true });
  await team.call(script, 'WhoAmI');
  const ownerOf = async (channelId) =>
    (await team.call(ann, 'ListChannelMembers', { channelId })).members.find(({ isOwner }) => isOwner)?.userId;
  const usedFormat = async (node) => (await cluster.status(node)).upgrade.usedFormat;
  const outcome = (...call) => outcomeOf(team.grpc(upgraded, ...call));

  cluster.limitFormat(upgraded, 0);
  await restartAs(cluster, upgraded, TODAY);
  await makeLeader(cluster, held[0]);
  await until('a write', () => team.grpc(upgraded, ann, 'SendMessage', { channelId: alone }));
  assert.deepEqual([await usedFormat(upgraded), await ownerOf(shared)], [release.format - 1, 'gia']);
  assert.equal(await outcome(script, 'WhoAmI'), 'UNAUTHENTICATED USER_DISABLED');
  // That leader would delete the channel for good.
  assert.equal(await outcome(ann, 'RemoveChannelMember', { channelId: alone }), 'UNAVAILABLE MEMBER_TOO_OLD');

  await makeLeader(cluster, upgraded);
  await team.call(ann, 'RemoveChannelMember', { channelId: alone });
  await team.call(ann, 'RestoreChannel', { channelId: alone });
  await until('an owner who is no guest', async () => (await ownerOf(shared)) === 'ann');
  for (const node of cluster.nodes)
    await until(`${node.id} to use the floor`, async () => (await usedFormat(node)) === release.format);
  await makeLeader(cluster, held[0]);
  await team.call(ann, 'SendMessage', { channelId: alone });
  await until('the same hashes', async () => (await team.call(team.operator, 'Verify')).isConsistent);
  assert.deepEqual(upgraded.process.events('peer_too_old'), []);
});

test(`a backup is an admin event, whichever of ${release.name} and this build leads`, async (t) => {
  const team = await Team.create({ size: 3 });
  t.after(() => team.destroy());
  const { cluster } = team;
  const [old, upgraded] = cluster.nodes;
  old.program = release.daemon;
  await team.start();
  const token = saveSecret(cluster.dir, 'token', team.operator.authorization.slice('Bearer '.length));
  for (const [leader, source] of [
    [old, upgraded],
    [upgraded, old],
  ]) {
    await makeLeader(cluster, leader);
    await succeed(TODAY.ctl, [
      'backup',
      'save',
      join(cluster.dir, source.id + '.backup'),
      '-addr',
      source.grpc,
      '-token-file',
      token,
    ]);
  }
  const { events } = await team.call(team.root, 'ListAdminEvents');
  assert.equal(events.filter(({ method }) => method === 'Backup').length, 2);
});

test(`${release.name} refuses the data of a new cluster, unless that has max_format`, async (t) => {
  const finalized = await start(await createCluster(t, TODAY, { size: 1 }));
  await sendMany(finalized);
  await stop(finalized);
  assert.equal((await execute(release.daemon, ['-config', finalized.nodes[0].configPath])).code, 1);

  const held = await start(await createCluster(t, TODAY, { size: 1, maxFormat: release.format }));
  await sendMany(held);
  await restartAs(held, held.nodes[0], release);
  await assertWhole(held, held.nodes[0]);
});

test(`a cluster that is bootstrapped with a member of ${release.name} does not finalize once that is upgraded`, async (t) => {
  const cluster = await createCluster(t, TODAY, { size: 3 });
  const [old, other] = cluster.nodes;
  old.program = release.daemon;
  await start(cluster);
  await restartAs(cluster, old, TODAY);
  for (const node of [old, other]) {
    await makeLeader(cluster, node);
    await cluster.client(node).createChannel({ channelId: node.id });
    assert.equal((await statusAt(node)).rollback, 'open');
  }
});
