// One person's share of the file quota and of the hooks, and how an admin sees and frees what people hold.
import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { Command } from '../lib/ctl.mjs';
import { beginUpload, download, post, upload, verdictOf } from '../lib/files.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { filesWith } from '../lib/space.mjs';

const KIB = 1024;
const SHARE = 300 * KIB;
const QUOTA = 5 * SHARE;
const FULL = '429 FILE_QUOTA';
const NO_MORE_HOOKS = 'RESOURCE_EXHAUSTED TOO_MANY_HOOKS';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const ROLES = '    person: {channels: {"*": [read, send]}, conversations: [create]}\n';
const EARLIER_FILES = 130; // more than one command of a recount holds

/** @type {<T>(count: number, make: (i: number) => T) => T[]} */
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));

describe('shares', () => {
  let team;
  let receiver;
  let node; // a follower
  let hasShares = false;
  let mallory;
  let notes; // mallory's private channel

  const call = (by, method, request) => team.grpc(node, by, method, request);
  const tryUpload = async (by, size, at = node) => verdictOf(await post(at, 'a', Buffer.alloc(size), { headers: by }));
  const person = (userId) => team.join(userId, ['person']);
  const privateChannel = async (by, name) => (await call(by, 'CreatePrivateChannel', { name })).channel.channelId;
  const outgoing = (by, channelId) =>
    call(by, 'CreateOutgoingHook', { channelId, name: 'out', url: `${receiver.origin}/x` });
  const incoming = (by, channelId) => call(by, 'CreateIncomingHook', { channelId, name: 'in' });
  const usageOf = async (userId) =>
    (await call(team.root, 'ListFileUsage', {})).users.find((row) => row.userId === userId);

  async function attach(by, channelId, bytes) {
    const { fileId } = await upload(node, channelId, bytes, { headers: by });
    return { fileId, ...(await call(by, 'SendMessage', { channelId, fileIds: [fileId] })) };
  }

  async function ctl(...args) {
    const tokenFile = join(team.cluster.dir, 'token');
    writeFileSync(tokenFile, team.root.authorization.replace('Bearer ', ''), { mode: 0o600 });
    const { code, stdout, stderr } = await new Command([...args, '-addr', node.grpc, '-token-file', tokenFile]).exited;
    assert.equal(code, 0, stderr);
    return stdout;
  }

  before(async () => {
    receiver = await HookReceiver.start();
    const extra = () => `files: {quota: ${QUOTA}, quota_per_user: ${hasShares ? SHARE : 0}}
webhooks: {allowed_hosts: ["${receiver.host}"]${hasShares ? ', max_outgoing_per_user: 3, max_incoming_per_user: 2' : ''}}`;
    team = await Team.create({ auth: ROLES, extra });
    await team.start();
    [node] = team.cluster.followersOf(team.cluster.knownLeader);
    mallory = await person('mallory');
    notes = await privateChannel(mallory, 'secret plans');
  });
  after(() => {
    receiver.close();
    return team?.destroy();
  });

  test('announced sizes hold no quota, but one that cannot fit is refused at once', async () => {
    const held = range(8, () => beginUpload(node, 'a', { size: QUOTA / 2, headers: mallory }));
    await Promise.all(held.map(({ opened }) => opened));
    const { sequence } = await attach(team.root, 'a', Buffer.alloc(QUOTA - KIB));
    await assert.rejects(beginUpload(node, 'a', { size: 2 * KIB, headers: mallory }).opened, /FILE_QUOTA/);
    await call(team.root, 'SendMessage', { channelId: 'a', kind: 'DELETE', targetSequence: sequence });
    held.forEach(({ body }) => body.destroy());
  });

  test("Compact on a follower erases a file that was just deleted, with an account's session", async () => {
    for (let round = 0; round < 3; round++) {
      const { sequence } = await attach(team.root, 'a', Buffer.alloc(100 * KIB, 'GONE-bytes '));
      await call(team.root, 'SendMessage', { channelId: 'a', kind: 'DELETE', targetSequence: sequence });
      await call(team.root, 'Compact', {});
      assert.deepEqual(filesWith(node.dataDir, 'GONE-bytes'), []);
    }
  });

  test('without shares, hooks are found by their creator, and no newer format is used', async () => {
    for (let done = 0; done < EARLIER_FILES; done += 10) {
      await Promise.all(range(10, () => attach(mallory, notes, Buffer.alloc(2 * KIB))));
    }
    await Promise.all([outgoing(mallory, notes), outgoing(mallory, notes), incoming(mallory, notes)]);
    assert.equal((await call(team.root, 'ListHooks', { creatorId: 'mallory' })).hooks.length, 3);
    await Promise.all(team.cluster.nodes.map(({ process }) => process.stop()));
    const { stdout } = await runDaemon(['-dump-log', node.dataDir]);
    assert.match(stdout, /operation=create/);
    assert.doesNotMatch(stdout, /census/);
  });

  test('a share counts what was stored before it was set', async () => {
    hasShares = true;
    team.cluster.writeConfigs();
    team.cluster.startAll();
    [node] = team.cluster.followersOf(await team.cluster.leader());
    await Promise.all(team.cluster.nodes.map((at) => team.cluster.ready(at)));
    const left = SHARE - EARLIER_FILES * 2 * KIB;
    const [verdict, ...outcomes] = await Promise.all([
      tryUpload(mallory, left + 1),
      ...range(20, () => outcomeOf(outgoing(mallory, notes))),
    ]);
    assert.equal(verdict, FULL);
    assert.deepEqual(outcomes.sort(), ['OK', ...range(19, () => NO_MORE_HOOKS)]);
    await attach(mallory, 'a', Buffer.alloc(left));
    assert.equal(await tryUpload(mallory, 1), FULL);
    await incoming(mallory, notes);
    assert.equal(await outcomeOf(incoming(mallory, await privateChannel(mallory, 'more'))), NO_MORE_HOOKS);
  });

  test('uploads without a size, on all nodes at once, stay within the share', async () => {
    const ann = await person('ann');
    const verdicts = await Promise.all(
      team.cluster.nodes.map(async (at) => {
        const { body, opened, response } = beginUpload(at, 'a', { headers: ann });
        await opened;
        return { body, response };
      }),
    ).then((open) =>
      Promise.all(open.map(({ body, response }) => body.end(Buffer.alloc(SHARE * 0.6)) && response.then(verdictOf))),
    );
    assert.ok(verdicts.filter((verdict) => verdict === FULL).length >= 2, `${verdicts}`);
    await call(team.root, 'DeleteUserFiles', { userId: 'ann' });
  });

  test('a deleted message or channel gives the share back', async () => {
    const bob = await person('bob');
    const channelId = await privateChannel(bob, 'drafts');
    const { sequence } = await attach(bob, channelId, Buffer.alloc(SHARE));
    await call(bob, 'SendMessage', { channelId, kind: 'DELETE', targetSequence: sequence });
    await attach(bob, channelId, Buffer.alloc(SHARE));
    await Promise.all(range(3, () => outgoing(bob, channelId)));
    await call(bob, 'DeleteChannel', { channelId });
    await outgoing(bob, await privateChannel(bob, 'next'));
    await until('the sweep', async () => (await usageOf('bob')) === undefined);
  });

  test('a holder of users is bound only by the quota', async () => {
    await attach(team.root, 'a', Buffer.alloc(SHARE + 1));
    assert.equal(await tryUpload(team.root, QUOTA - SHARE), FULL);
  });

  test('an admin sees who holds the quota, also without an account', async () => {
    const service = bearer(team.issuer.token('service@example.com', ['member']));
    await attach(service, 'a', Buffer.alloc(7));
    const { users } = JSON.parse(await ctl('file', 'usage', '-o', 'json'));
    assert.deepEqual(users, [
      { userId: 'root', fileCount: '1', bytes: `${SHARE + 1}` },
      { userId: 'mallory', fileCount: `${EARLIER_FILES + 1}`, bytes: `${SHARE}` },
      { userId: 'service@example.com', fileCount: '1', bytes: '7' },
    ]);
    assert.equal((await call(team.root, 'ListFileUsage', { limit: 2 })).hasMore, true);
    assert.match(await ctl('file', 'usage'), /mallory +131 +300/);
  });

  test("an admin deletes a person's files, also in private channels, and the messages stay", async () => {
    const history = async (channelId) => (await call(mallory, 'ReadHistory', { channelId, limit: 1000 })).messages;
    const earlier = await history(notes);
    const afterUnixMs = earlier.at(-1).timestampUnixMs;
    assert.equal(await outcomeOf(call(mallory, 'DeleteUserFiles', { userId: 'root' })), FORBIDDEN);
    assert.equal((await call(team.root, 'DeleteUserFiles', { userId: 'mallory', afterUnixMs })).fileCount, '1');
    assert.match(await ctl('file', 'purge', 'mallory', '-yes'), /Deleted 130 files/);
    assert.deepEqual(await history(notes), earlier);
    assert.equal(verdictOf(await download(node, earlier[0].files[0].fileId, mallory)), '404 FILE_NOT_FOUND');
    await call(mallory, 'SendMessage', { channelId: notes, kind: 'DELETE', targetSequence: earlier[0].sequence });
    assert.equal(await usageOf('mallory'), undefined);
    assert.equal(await tryUpload(mallory, SHARE), '200');

    const [backup, folder] = ['backup', 'exported'].map((name) => join(team.cluster.dir, name));
    await ctl('backup', 'save', backup);
    const { code, stderr } = await new Command(['backup', 'export', backup, '-files', folder]).exited;
    assert.equal(code, 0, stderr);
    assert.equal(readdirSync(folder).length, 2);
  });

  test("an admin finds and deletes a person's hooks, and learns nothing of the private channel", async () => {
    const own = async () => (await call(mallory, 'ListHooks', { creatorId: 'mallory' })).hooks;
    await until('a delivery', async () => (await own()).some((hook) => hook.deliveredSequence !== '0'));
    assert.equal(await outcomeOf(call(mallory, 'ListHooks', { creatorId: 'bob' })), FORBIDDEN);
    const listed = await ctl('hook', 'list', '-creator', 'mallory', '-o', 'json');
    assert.ok(!listed.includes('secret plans') && !listed.includes(notes));
    const { hooks } = await call(team.root, 'ListHooks', { creatorId: 'mallory' });
    assert.deepEqual(
      JSON.parse(listed).hooks.map(({ hookId }) => hookId),
      hooks.map(({ hookId }) => hookId).sort(),
    );
    assert.deepEqual(
      hooks.map((hook) => hook.deliveredSequence),
      range(5, () => '0'),
    );
    const page = await call(team.root, 'ListHooks', { creatorId: 'mallory', afterHookId: hooks[1].hookId, limit: 2 });
    assert.deepEqual([page.hooks, page.hasMore], [hooks.slice(2, 4), true]);
    assert.equal(await outcomeOf(call(await team.login('bob'), 'DeleteHook', hooks[0])), 'NOT_FOUND HOOK_NOT_FOUND');
    for (const { hookId } of hooks) await call(team.root, 'DeleteHook', { hookId });
    assert.deepEqual(await own(), []);
    await outgoing(mallory, notes);
    await ctl('verify');
  });
});

test('without logins, an address has a share of the files', async (t) => {
  const cluster = await Cluster.start({ size: 1, extra: 'files: {quota: 1000, quota_per_user: 200}' });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });
  await upload(node, 'a', Buffer.alloc(200));
  assert.equal(verdictOf(await post(node, 'a', Buffer.alloc(1))), FULL);
});
