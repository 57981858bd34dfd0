// backup fetch -skip-damaged: damage costs only what it has hit, is named, and widens nobody's access.
// Long: it restores and starts a node for each damaged object.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { Workspace, chunksIn, whileDamaged } from '../lib/damaged_series.mjs';
import { upload } from '../lib/files.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { listed, section, take } from '../lib/schedules.mjs';

const workspace = new Workspace();
before(() => workspace.create());
after(() => workspace.destroy());

/** @param {...string} kinds */
const chunksOf = (...kinds) => workspace.chunks.filter(({ kind }) => kinds.includes(kind));
/** @param {string} tag */
const recordsWith = (tag) => chunksOf('records').filter(({ contents }) => contents.includes(`\0${tag}`));

/** @param {import('../lib/damaged_series.mjs').Loss} loss @param {{name?: string, channelId?: string, sequence?: string}} item */
const names = (loss, { name, channelId, sequence }) =>
  name
    ? loss.name === name
    : loss.channelId === channelId && +loss.firstSequence <= +sequence && +sequence <= +loss.lastSequence;

test('each object costs only what the report names', async (t) => {
  assert.deepEqual([...new Set(workspace.chunks.map(({ kind }) => kind))].sort(), [
    'channels',
    'deleted',
    'file',
    'ids',
    'messages',
    'records',
    'spares',
    'sums',
    'values',
  ]);
  for (const chunk of workspace.chunks) {
    await t.test(chunk.kind, async () => {
      const { lost, stateHash, messageCount } = await workspace.fetch([chunk]);
      assert.equal(messageCount, workspace.original.messageCount);
      if (['channels', 'deleted', 'spares', 'sums'].includes(chunk.kind)) {
        assert.deepEqual([lost, stateHash], [[], workspace.original.stateHash]);
        return;
      }
      const expected = {
        file: /^file "\w+" \(.*\.bin\)[^\n]*$/,
        ids: /^client message ids of channel "long"/m,
        values: /^all keys: left out$/,
        messages: /^messages \d+ to/m,
      };
      if (expected[chunk.kind]) assert.match(lost.map(({ text }) => text).join('\n'), expected[chunk.kind]);
      assert.deepEqual(
        lost.filter(({ text }) => /its reaction \d/.test(text)),
        [],
      );
      for (const { text } of lost.filter(
        ({ kind, channelId }) => kind === 'messages' && channelId === workspace.privateId,
      ))
        assert.match(text, /\(plans\)/);
      let missed = await workspace.restore();
      if (lost.some(({ text }) => text.startsWith('token'))) {
        // sessions have ended
        assert.equal(
          (
            await workspace.call(await workspace.team.login('ann'), 'ReadHistory', { channelId: workspace.privateId })
          ).messages.at(-1).payload,
          btoa('welcome'),
        );
        missed = missed.filter(({ id }) => id === 'outsider');
      }
      assert.deepEqual(
        missed.filter((item) => !lost.some((loss) => names(loss, item))),
        [],
      );
    });
  }
});

test('channels without a spare are rebuilt from their messages, and a former id stays reserved', async () => {
  const { messageCount } = await workspace.fetch(chunksOf('spares', 'channels', 'deleted'));
  assert.equal(messageCount, workspace.original.messageCount);
  const missed = (await workspace.restore()).filter(({ id }) => id === 'ann');
  assert.deepEqual(
    missed.map(({ text }) => text).filter((text) => !/before the block|second life/.test(text)),
    [],
  );
  assert.notEqual(
    await outcomeOf(workspace.call(workspace.people.outsider, 'CreateChannel', { channelId: 'moved' })),
    'OK',
  );
});

test('lost accounts without a spare stay closed until an admin opens them', async () => {
  const { lost } = await workspace.fetch([
    ...chunksOf('spares'),
    ...new Set([...recordsWith('auann'), ...recordsWith('ax')]),
  ]);
  assert.ok(lost.some(({ text }) => text.startsWith('account "ann": now disabled')));
  await workspace.restore();
  assert.equal((await workspace.signOn('new')).status, 403);
  for (const userId of ['sso:newcomers', 'ann']) await workspace.call(workspace.auditor, 'SetDisabled', { userId });
  assert.equal((await workspace.signOn('new')).status, 200);
  await workspace.call(workspace.auditor, 'SetDisabled', { userId: 'sso:newcomers', isDisabled: true });
  assert.deepEqual([(await workspace.signOn('new')).status, (await workspace.signOn('newer')).status], [200, 403]);
  assert.match(
    await outcomeOf(workspace.call({}, 'Register', { code: workspace.endedLink, password: 'another long password' })),
    /INVITE_INVALID/,
  );
  const { code } = await workspace.call(workspace.auditor, 'CreateInvite', { userId: 'ann' });
  const { token } = await workspace.call({}, 'Register', { code, password: 'another long password' });
  await workspace.call({ authorization: `Bearer ${token}` }, 'ReadHistory', { channelId: workspace.privateId });
});

test('lost settings of channels open nothing, and files are rebuilt from their messages', async () => {
  await workspace.fetch([...chunksOf('spares'), ...new Set([...recordsWith('pc'), ...recordsWith('ff')])]);
  assert.deepEqual(
    (await workspace.restore()).filter(({ id }) => id === 'outsider'),
    [],
  );
});

test('nothing opens if only the messages are left, or if they go with the channels', async () => {
  for (const damaged of [
    workspace.chunks.filter(({ kind }) => kind !== 'messages'),
    chunksOf('spares', 'channels', 'messages'),
  ]) {
    await workspace.fetch(damaged);
    await workspace.restore();
  }
});

test('a lost piece costs one file in S3, and the error without the flag names a backup that was read', async (t) => {
  const store = await MockS3.start();
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy().finally(() => store.destroy()));
  const [dir, out] = ['series', 'out'].map((name) => join(cluster.dir, name));
  cluster.extra = `${store.section()}\n${section({ dir })}`;
  cluster.writeConfigs();
  const node = cluster.startNode(0);
  await cluster.ready(await cluster.leader());
  await cluster.client(node).createChannel({ channelId: 'a' });
  const contents = [1000, 2000, (2 << 20) + 3000].map((size) => randomBytes(size));
  for (const [i, bytes] of contents.entries()) {
    await cluster
      .client(node)
      .send({ channelId: 'a', fileIds: [(await upload(node, 'a', bytes, { name: `file${i}` })).fileId] });
    await take(cluster, node);
  }
  await cluster.stopNode(0);
  const ends = contents.map((bytes) => chunksIn(dir).find((chunk) => chunk.contents.includes(bytes.subarray(-100))));
  const fetch = (damaged, code, ...flags) =>
    whileDamaged(damaged, () =>
      ctl(['backup', 'fetch', 'latest', out, '-config', node.configPath, ...flags], { code }),
    );

  assert.match(
    (await fetch(ends.slice(1), 1)).stderr,
    new RegExp(`-skip-damaged .* newest intact backup is ${(await listed(node)).at(-3)}`),
  );
  assert.match((await fetch(chunksIn(dir), 1)).stderr, /-skip-damaged .* no backup is intact/);
  assert.ok(!existsSync(out));
  for (const damaged of [chunksIn(dir), ends]) {
    await fetch(damaged, 4, '-skip-damaged');
    await ctl(['backup', 'verify', out]);
  }
  assert.deepEqual((await fetch([ends[2]], 4, '-skip-damaged')).stderr.match(/file\d/g), ['file2']);
  store.objects.clear();
  node.dataDir += '-restored';
  cluster.writeConfigs();
  assert.equal((await runDaemon(['-config', node.configPath, '-restore', out])).code, 0);
  assert.deepEqual(
    [...store.objects.values()].sort((a, b) => a.length - b.length),
    contents.slice(0, 2),
  );
});
