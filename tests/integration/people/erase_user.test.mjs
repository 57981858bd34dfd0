// EraseUser: after Compact no file of a node, and no new backup, has anything of the person but the id.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, upload } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { metric } from '../lib/prometheus.mjs';
import { filesWith } from '../lib/space.mjs';
import { PushService } from '../lib/push_service.mjs';

const ROLES = `    keeper: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [create]}
    bridge: {channels: {"*": [read, send, send_as]}}
`;
const PNG = Buffer.from('89504e470d0a1a0a0000000d49484452000000010000000108060000001f15c489', 'hex');
// Each is one word that begins like no other, because the search index leaves out a shared beginning.
const MARKS = Object.fromEntries(
  [
    'name',
    'mail',
    'picture',
    'status',
    'preference',
    'token',
    'hook',
    'upload',
    'text',
    'edit',
    'moderated',
    'moderating',
    'bridged',
    'reaction',
    'reason',
    'file',
    'filename',
    'private',
    'direct',
    'alone',
    'archived',
    'thread',
    'endpoint',
  ].map((what, i) => [what, `${i.toString(36)}${what}gone`]),
);

describe('EraseUser', () => {
  let team;
  let keeper;
  let pushService;

  const call = (...args) => team.call(...args);
  const outcome = (...args) => outcomeOf(call(...args));
  const send = async (caller, channelId, text, more = {}) =>
    Number((await call(caller, 'SendMessage', { channelId, payload: Buffer.from(text), ...more })).sequence);
  const disable = (userId, isDisabled = true) => call(team.root, 'SetDisabled', { userId, isDisabled });
  const userOf = async (userId) => (await call(team.root, 'GetUsers', { userIds: [userId] })).users[0];
  const run = (...args) =>
    ctl([
      ...args,
      '-addr',
      team.cluster.running.map(({ grpc }) => grpc).join(','),
      '-timeout',
      '40s',
      '-token-file',
      saveSecret(team.cluster.dir, 'token', team.root.authorization.replace('Bearer ', '')),
    ]);
  const room = async (owner, memberIds) => (await call(owner, 'CreatePrivateChannel', { memberIds })).channel.channelId;

  async function history(channelId) {
    const messages = [];
    for (let page = { hasMore: true }; page.hasMore;) {
      page = await call(keeper, 'ReadHistory', {
        channelId,
        afterSequence: messages.at(-1)?.sequence ?? 0,
        limit: 1000,
      });
      messages.push(...page.messages);
    }
    return messages;
  }
  const textsOf = async (channelId) =>
    (await history(channelId))
      .filter(({ kind, isDeleted }) => kind === 'MESSAGE' && !isDeleted)
      .map(({ payload }) => String(payload));

  before(async () => {
    pushService = await PushService.start();
    team = await Team.create({
      auth: ROLES,
      extra: (node, dir) => `files: {quota: 4MiB}\nsearch: {enabled: true}\naudit: {file: ${dir}/${node.id}.audit}
push: ${JSON.stringify(pushService.settings({ delay: '10m' }))}`,
    });
    await team.start();
    keeper = await team.join('keeper', ['keeper']);
  });
  after(() => {
    pushService.close();
    return team.destroy();
  });

  test('needs a disabled account, and without eraseMessages leaves the texts', async () => {
    const bob = await team.join('bob', ['keeper']);
    const channelId = await room(bob, ['keeper']);
    const hook = await call(bob, 'CreateIncomingHook', { channelId: 'a', name: 'ci' });
    await call(bob, 'SetProfile', { displayName: 'Robert' });
    await call(bob, 'JoinChannel', { channelId: 'a' });
    await send(bob, channelId, 'stays');
    const joinedCount = async () => (await call(keeper, 'ListChannels', { prefix: 'a' })).channels[0].joinedCount;
    const joined = await joinedCount();
    const countFound = () =>
      Promise.all(
        [{ prefix: 'rob' }, { query: 'rob' }].map(
          async (request) => (await call(team.root, 'ListUsers', request)).users.length,
        ),
      );
    assert.deepEqual(await countFound(), [1, 1]);
    assert.equal(await outcome(team.root, 'EraseUser', { userId: 'bob' }), 'FAILED_PRECONDITION USER_ENABLED');
    assert.equal(await outcome(team.root, 'EraseUser', { userId: 'nobody' }), 'NOT_FOUND USER_NOT_FOUND');
    assert.equal(await outcome(team.root, 'EraseUser', { userId: 'No id' }), 'INVALID_ARGUMENT INVALID_FIELD');
    await disable('bob');
    const [follower] = team.cluster.followersOf(await team.cluster.leader());
    await team.grpc(follower, team.root, 'EraseUser', { userId: 'bob' });
    await until('the end of the erasure', async () => !(await userOf('bob')).isErasing);

    const { displayName, isErased, isDisabled, roles } = await userOf('bob');
    assert.deepEqual([displayName, isErased, isDisabled, roles], ['bob', true, true, []]);
    assert.deepEqual(await countFound(), [0, 0]);
    assert.deepEqual(await textsOf(channelId), ['stays']);
    assert.deepEqual(
      (await call(keeper, 'ListChannelMembers', { channelId })).members.map(({ userId, isOwner }) => [userId, isOwner]),
      [['keeper', true]],
    );
    assert.equal(await joinedCount(), joined - 1);
    assert.equal((await exchange(follower, hook.path, { method: 'POST', body: 'hi' })).status, 404);
    assert.equal(await outcome(bob, 'WhoAmI'), 'UNAUTHENTICATED TOKEN_INVALID');
    assert.equal(
      await outcome({}, 'Register', { code: await team.invite(), userId: 'bob', password: PASSWORD }),
      'ALREADY_EXISTS USER_EXISTS',
    );
    assert.equal(
      await outcome(keeper, 'AddChannelMembers', { channelId, userIds: ['bob'] }),
      'NOT_FOUND USER_NOT_FOUND',
    );
    await outcomeOf(disable('bob', false));
    assert.equal((await userOf('bob')).isDisabled, true);

    assert.match((await run('user', 'erase', 'bob', '-messages', '-yes')).stdout, /^Erased bob/);
    assert.deepEqual(await textsOf(channelId), []);
    assert.match((await run('user', 'show', 'bob')).stdout, /^bob +user +erased /m);
  });

  test('a new leader finishes a long erasure, Compact waits for it, and subscribers get few deletions', async () => {
    const cem = await team.join('cem');
    await call(keeper, 'CreateChannel', { channelId: 'long' });
    const batch = (count, text) => ({ messages: Array(count).fill({ channelId: 'long', payload: Buffer.from(text) }) });
    for (let i = 0; i < 12; i += 1) {
      await call(cem, 'SendMessages', batch(1000, 'his words'));
      await call(keeper, 'SendMessages', batch(5, 'kept'));
    }
    await disable('cem');
    const leader = await team.cluster.leader();
    const isErased = async (afterSequence) =>
      (await team.grpc(leader, keeper, 'ReadHistory', { channelId: 'long', afterSequence, limit: 1 })).messages[0]
        .isDeleted;
    const lost = team.grpc(leader, team.root, 'EraseUser', { userId: 'cem', eraseMessages: true }).catch(() => {});
    await until('the first step', () => isErased(0), { every: 1 });
    await team.cluster.kill(leader.index);
    await lost;
    const [follower] = team.cluster.followersOf(await team.cluster.leader());
    await team.grpc(follower, team.root, 'Compact');
    assert.deepEqual(filesWith(follower.dataDir, 'his words'), []);
    assert.equal((await userOf('cem')).isErasing, false);

    const messages = await history('long');
    assert.deepEqual(await textsOf('long'), Array(60).fill('kept'));
    const announced = messages
      .filter(({ kind }) => kind === 'DELETE')
      .map(({ targetSequence }) => Number(targetSequence));
    assert.ok(announced.length <= 100 && announced.includes(12055), `${announced}`);
    await team.cluster.ready(team.cluster.startNode(leader.index));
    await run('verify');
  });

  test('after Compact no file of a node and no new backup has the name, the address, the picture or a text', async () => {
    const node = await team.cluster.leader();
    await call(team.root, 'CreateUser', {
      userId: 'eve',
      displayName: MARKS.name,
      email: `${MARKS.mail}@example.com`,
      roles: ['keeper'],
    });
    const eve = bearer(
      (await call({}, 'Register', { code: await team.invite({ userId: 'eve' }), password: PASSWORD })).token,
    );
    await call(eve, 'SetAvatar', { image: Buffer.concat([PNG, Buffer.from(MARKS.picture)]) });
    await call(eve, 'SetStatus', { text: MARKS.status });
    await call(eve, 'SetPreference', { key: 'draft', value: MARKS.preference });
    await call(eve, 'RegisterPush', {
      ...pushService.subscribe().subscription,
      endpoint: `${pushService.origin}/${MARKS.endpoint}`,
    });
    await call(eve, 'CreateToken', { name: MARKS.token });
    await call(keeper, 'CreateChannel', { channelId: 'town' });
    await call(eve, 'CreateIncomingHook', { channelId: 'town', name: MARKS.hook });
    await upload(node, 'town', MARKS.upload, { headers: eve });

    const others = await send(keeper, 'town', 'kept by others');
    const hers = await send(eve, 'town', `@keeper ${MARKS.text}`);
    await send(eve, 'town', MARKS.edit, { kind: 'EDIT', targetSequence: hers });
    await send(keeper, 'town', MARKS.moderated, { kind: 'EDIT', targetSequence: hers });
    await call(keeper, 'SetPinned', { channelId: 'town', sequence: hers, isPinned: true });
    await send(eve, 'town', MARKS.moderating, { kind: 'EDIT', targetSequence: others });
    await send(eve, 'town', MARKS.reaction, { kind: 'REACTION', targetSequence: others });
    await send(eve, 'town', MARKS.thread, { targetSequence: others, inThread: true });
    await send(eve, 'town', MARKS.reason, { kind: 'DELETE', targetSequence: await send(keeper, 'town', 'spam') });
    await send(await team.join('bridge', ['bridge']), 'town', MARKS.bridged, { authorId: 'eve' });
    await send(keeper, 'town', 'kept, too');
    const { fileId } = await upload(node, 'town', MARKS.file.repeat(20000), { name: MARKS.filename, headers: eve });
    await send(eve, 'town', '', { fileIds: [fileId] });
    const [shared, direct] = [
      await room(eve, ['keeper']),
      (await call(eve, 'OpenDirect', { userIds: ['keeper'] })).channel.channelId,
    ];
    await send(eve, shared, MARKS.private);
    await send(eve, direct, MARKS.direct);
    await send(keeper, direct, 'kept answer');
    await send(eve, await room(eve, []), MARKS.alone);
    await call(keeper, 'CreateChannel', { channelId: 'old' });
    await send(eve, 'old', MARKS.archived);
    await call(keeper, 'ArchiveChannel', { channelId: 'old', isArchived: true });

    const search = async (at, query) => (await team.grpc(at, keeper, 'SearchMessages', { query })).hits;
    const backups = join(team.cluster.dir, 'backups');
    const marksIn = (folder) => {
      const contents = filesWith(folder, 'gone').map((path) => readFileSync(path));
      return Object.values(MARKS).filter((mark) => contents.some((bytes) => bytes.includes(mark)));
    };
    for (const each of team.cluster.nodes) {
      // The erasures of the tests above replace the files that are read here.
      const isSettled = async () => (await metric(each, 'raftogram_erasure_pending', team.root)) === 0;
      await until(`${each.id} to finish its erasures`, isSettled, { timeout: 90000 });
      await until(`the index of ${each.id}`, async () => (await search(each, MARKS.archived)).length === 1);
      assert.deepEqual(marksIn(each.dataDir), Object.values(MARKS));
      assert.ok(
        filesWith(each.dataDir, MARKS.archived).some((path) => path.includes('search')),
        'the index has the word',
      );
    }

    await disable('eve');
    await call(team.root, 'EraseUser', { userId: 'eve', eraseMessages: true });
    await run('compact');
    mkdirSync(backups);
    await run('backup', 'save', join(backups, 'new'));
    for (const each of team.cluster.nodes) {
      await until(`the new index of ${each.id}`, async () => (await search(each, 'kept others')).length === 1);
    }
    assert.notDeepEqual(filesWith(backups, 'kept by others'), []);
    assert.deepEqual(marksIn(team.cluster.dir), [], 'data directories, logs, audit logs and the backup');

    assert.deepEqual(await Promise.all(['town', shared, direct].map(textsOf)), [
      ['kept by others', 'kept, too'],
      [],
      ['kept answer'],
    ]);
    assert.deepEqual(
      (await call(keeper, 'ReadRelated', { channelId: 'town', targetSequences: [others] })).messages,
      [],
    );
    assert.deepEqual((await call(keeper, 'ListPins', { channelId: 'town' })).pins, []);
    assert.deepEqual((await call(keeper, 'ListInbox', {})).items, []);
    assert.equal((await download(node, fileId, keeper)).status, 404);
    assert.deepEqual((await call(keeper, 'OpenDirect', { userIds: ['eve'] })).channel.memberIds, ['eve', 'keeper']);
    assert.notDeepEqual(
      filesWith(team.cluster.dir, '"EraseUser"').filter((path) => path.endsWith('.audit')),
      [],
    );
    await run('verify');
  });
});

test('neither a bridge nor a node without accounts puts an erased account into a channel', async (t) => {
  const team = await Team.create({ size: 1, auth: ROLES });
  t.after(() => team.destroy());
  const { cluster } = await team.start();
  await team.join('eve');
  await team.call(team.root, 'SetDisabled', { userId: 'eve', isDisabled: true });
  await team.call(team.root, 'EraseUser', { userId: 'eve' });
  const caller = bearer(team.issuer.token('relay', ['bridge', 'keeper']));
  assert.equal(
    await outcomeOf(team.call(caller, 'JoinChannel', { channelId: 'a', readerId: 'eve' })),
    'NOT_FOUND USER_NOT_FOUND',
  );

  const [node] = cluster.nodes;
  await cluster.stopNode(node.index);
  writeFileSync(node.configPath, cluster.config(node).replace(/^ {2}accounts:.*\n/m, ''));
  await cluster.ready(cluster.startNode(node.index));
  await assert.rejects(
    team.call(caller, 'CreatePrivateChannel', { memberIds: ['bob', 'eve'] }),
    /USER_NOT_FOUND.*"eve"/,
  );
  await assert.rejects(team.call(caller, 'OpenDirect', { userIds: ['eve'] }), /USER_NOT_FOUND.*"eve"/);
  const { channel } = await team.call(caller, 'CreatePrivateChannel', { memberIds: ['bob'] });
  await assert.rejects(
    team.call(caller, 'AddChannelMembers', { channelId: channel.channelId, userIds: ['eve'] }),
    /USER_NOT_FOUND.*"eve"/,
  );
});
