// The rollback to 0.2.0: what keeps it, and what ends it.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, bearer } from '../integration/lib/accounts.mjs';
import { saveSecret } from '../integration/lib/logins.mjs';
import { addBot } from '../integration/streams/streaming.mjs';
import { until } from '../integration/lib/cluster.mjs';
import {
  RELEASES,
  TODAY,
  assertNothingQuarantined,
  createCluster,
  execute,
  start,
  stop,
  succeed,
} from './lib/builds.mjs';

const LAST = RELEASES.find(({ format }) => format === 11);

const ctl = (node, words, build = TODAY) =>
  execute(build.ctl, [...words.split(' '), '-addr', node.grpc, '-timeout', '20s']);
const statusAt = async (node) => JSON.parse((await ctl(node, 'upgrade status -o json')).stdout);

async function restartAs(cluster, node, build, maxFormat) {
  await cluster.stopNode(node.index);
  node.program = build.daemon;
  node.env = {};
  if (maxFormat) cluster.limitFormat(node, maxFormat);
  await cluster.ready(cluster.startNode(node.index));
  assertNothingQuarantined(node);
}

test('an upgraded cluster returns to 0.2.0 until it is finalized, which max_format prevents', async (t) => {
  const cluster = await start(await createCluster(t, LAST, { size: 3 }));
  const [first, second, third] = cluster.nodes;
  for (const words of ['create a', 'upgrade finalize']) assert.equal((await ctl(first, words, LAST)).code, 0);

  await restartAs(cluster, first, TODAY, 11);
  await restartAs(cluster, second, TODAY);
  const mixed = await statusAt(third);
  assert.deepEqual([mixed.rollback, mixed.rollbackRelease], ['open', '0.2.0']);
  assert.deepEqual(
    mixed.nodes.map(({ rollback }) => rollback),
    ['open', 'open', 'open'],
  );
  assert.match(
    (await ctl(third, 'upgrade finalize', TODAY)).stderr,
    new RegExp(`${first.id} has cluster.max_format.*\n.*${third.id} still runs 0\\.2\\.0`),
  );

  await restartAs(cluster, third, TODAY);
  for (const build of [TODAY, LAST]) assert.notEqual((await ctl(third, 'upgrade finalize -timeout 2s', build)).code, 0);
  assert.equal((await ctl(third, 'send a upgraded')).code, 0);
  for (const node of cluster.nodes) await restartAs(cluster, node, LAST);
  assert.match((await ctl(first, 'history a', LAST)).stdout, /upgraded/);

  for (const node of cluster.nodes) await restartAs(cluster, node, TODAY);
  await until('finalize to succeed', async () => (await ctl(first, 'upgrade finalize')).code === 0);
  await first.process.event('data_dir_fenced', { format: 12 });
  await stop(cluster);
  const { code, stderr } = await execute(LAST.daemon, ['-config', first.configPath]);
  assert.equal(code, 1, stderr);
  assertNothingQuarantined(first);
});

test("a browser's language keeps the rollback to 0.2.0, and a chosen one waits for all voters", async (t) => {
  const team = await Team.create({ size: 3 });
  t.after(() => team.destroy());
  const [old, node] = team.cluster.nodes;
  old.program = LAST.daemon;
  await team.start();
  const set = async (language, isLanguageSuggestion) => {
    const headers = { ...team.root, 'content-type': 'application/json' };
    const body = JSON.stringify({ settings: { language }, isLanguageSuggestion });
    return (
      await fetch(`http://${node.http}/raftogram.v1.Accounts/SetNotifications`, { method: 'POST', headers, body })
    ).json();
  };
  await until('the refusal', async () => /MEMBER_TOO_OLD/.test(JSON.stringify(await set('de'))));
  for (const build of [TODAY, LAST, TODAY]) {
    await restartAs(team.cluster, old, build);
    for (const request of [['de', true], ['']])
      assert.equal((await until('a response', async () => (await set(...request)).settings)).language, '');
  }
  await until('the language', async () => (await set('de')).settings?.language === 'de');
});

test('0.2.0 refuses the data and the backup of a new cluster, unless that has max_format', async (t) => {
  for (const maxFormat of [0, 11]) {
    const cluster = await start(await createCluster(t, TODAY, { size: 1, maxFormat }));
    const [node] = cluster.nodes;
    const backup = join(cluster.dir, 'saved.backup');
    await succeed(TODAY.ctl, ['create', 'a', '-addr', node.grpc]);
    await succeed(TODAY.ctl, ['backup', 'save', backup, '-addr', node.grpc]);
    const empty = await createCluster(t, LAST, { size: 1 });
    await succeed(LAST.daemon, ['-config', empty.nodes[0].configPath, '-restore', backup]);
    if (maxFormat === 11) {
      await start(empty);
      await restartAs(cluster, node, LAST);
    } else {
      await stop(cluster);
      for (const { configPath } of [node, empty.nodes[0]])
        assert.equal((await execute(LAST.daemon, ['-config', configPath])).code, 1);
    }
  }
});

test('a cluster that is bootstrapped with a member of 0.2.0 does not finalize once that is upgraded', async (t) => {
  const cluster = await createCluster(t, TODAY, { size: 3 });
  const [old, other] = cluster.nodes;
  old.program = LAST.daemon;
  await start(cluster);
  await restartAs(cluster, old, TODAY);
  for (const node of [old, other]) {
    await until(`${node.id} to lead`, async () => {
      const leader = await cluster.leader();
      if (leader !== node) await cluster.client(leader).transfer(node.id);
      return leader === node;
    });
    await cluster.client(node).createChannel({ channelId: node.id });
    assert.equal((await statusAt(node)).rollback, 'open');
  }
});

test('a raftogramctl without store format 4 saves the backup of a new cluster, and says why it cannot read it', async (t) => {
  const cluster = await start(await createCluster(t, TODAY, { size: 1 }));
  const releases = RELEASES.filter((release) => release.has('Backup') && release.format < 9);
  assert.equal(releases.length, 2);
  for (const release of releases) {
    const backup = join(cluster.dir, `${release.name}.backup`);
    await succeed(release.ctl, ['backup', 'save', backup, '-addr', cluster.nodes[0].grpc]);
    await succeed(TODAY.ctl, ['backup', 'verify', backup]);
    const { code, stderr } = await execute(release.ctl, ['backup', 'verify', backup]);
    assert.equal(code, 1);
    assert.match(stderr, /format|version/);
  }
});

test("the raftogramctl of 0.2.0 saves a backup with a bot's blocks, and does not call it damaged", async (t) => {
  const team = await Team.create({ size: 1 });
  t.after(() => team.destroy());
  await team.start();
  const {
    dir,
    nodes: [node],
  } = team.cluster;
  const { token } = await addBot(team, 'agent', ['member']);
  await team.connect(node, bearer(token), 'SendMessage', {
    channelId: 'a',
    layout: '{"blocks":[{"type":"divider"}],"text":"line"}',
  });
  const [release, backup] = [RELEASES.find(({ format }) => format === 11), join(dir, 'blocks.backup')];
  await succeed(release.ctl, [
    'backup',
    'save',
    backup,
    '-addr',
    node.grpc,
    '-token-file',
    saveSecret(dir, 'token', team.operator.authorization.slice(7)),
  ]);
  await succeed(TODAY.ctl, ['backup', 'verify', backup]);
  const { code, stderr } = await execute(release.ctl, ['backup', 'verify', backup]);
  assert.equal(code, 1);
  assert.match(stderr, /format|version/);
  assert.doesNotMatch(stderr, /damage|corrupt/);
});
