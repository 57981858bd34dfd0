// Today's daemon opens the data directories, backups and series of each release, and finds everything in them.
import assert from 'node:assert/strict';
import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { DAY_MS, YEAR_MS } from '../integration/lib/clock.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { always } from '../integration/lib/faults.mjs';
import { PASSWORD, saveSecret } from '../integration/lib/logins.mjs';
import { parseMetrics, valueOf } from '../integration/lib/prometheus.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, execute, hashesOf, start, stop, succeed } from './lib/builds.mjs';
import { finishCall } from './lib/calls.mjs';
import { withRenewedTrash, withoutLeftovers } from './lib/changes.mjs';
import { ReleaseClient } from './lib/client.mjs';
import { EVIDENCE, EVIDENCE_TEXTS } from './lib/evidence.mjs';
import { HELD, HELD_TEXT } from './lib/holds.mjs';
import { Sample, readAll } from './lib/sample.mjs';
import { readSearch, writeSearch } from './lib/search.mjs';
import { finishUpload } from './lib/uploads.mjs';
import { sendAgain } from './lib/workload.mjs';
import { REPEATS, WAITING_TEXT, WRITING } from './lib/writing.mjs';

// Returns the state hash. The checker of records only warns.
async function verifyBackup(path) {
  const { code, stdout, stderr } = await execute(TODAY.ctl, ['backup', 'verify', path, '-o', 'json']);
  assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
  return JSON.parse(stdout).stateHash;
}

async function assertVerifies(cluster) {
  const [node] = cluster.nodes;
  const { isConsistent, members } = await until('the hashes of all members', async () => {
    const response = await new ReleaseClient(TODAY, cluster).call('Verify');
    return response.members.every(({ error }) => error === '') && response;
  });
  always(() => assert.deepEqual([isConsistent, members.length], [true, cluster.nodes.length]));
  const credential = cluster.token ? ['-token-file', saveSecret(cluster.dir, 'token', cluster.token)] : [];
  await succeed(TODAY.ctl, ['backup', 'save', join(cluster.dir, 'check'), '-addr', node.grpc, ...credential]);
  await verifyBackup(join(cluster.dir, 'check'));
}

// Starts the nodes. They read as the release did, take writes, and keep all of it when they are finalized and restarted.
async function assertWhole({ cluster, client, team, state, clockErrorMs, restoredMs }, { hasCredentials = true } = {}) {
  const read = () => readAll(client, team, { hasCredentials });
  const { credentials, ...withoutCredentials } = state.reads;
  await start(cluster);
  const restored = restoredMs && { fromMs: restoredMs, toMs: Date.now() + clockErrorMs }; // it ends with the bootstrap
  await team?.signOn(clockErrorMs); // a second account would be among the reads
  await always(async () => {
    cluster.nodes.forEach(assertNothingQuarantined);
    const [actual, expected] = [await read(), hasCredentials ? state.reads : withoutCredentials];
    assert.deepEqual(actual, restored ? withRenewedTrash(expected, actual, restored) : expected);
    assert.deepEqual(await sendAgain(client), state.sends);
  });
  if (credentials && hasCredentials) await team.awaitDeliveries('after the upgrade');

  const written = withoutLeftovers(await read());
  const today = new ReleaseClient(TODAY, cluster);
  await until('the finalization', () => today.call('FinalizeUpgrade'));
  await stop(cluster);
  await start(cluster);
  // A node is ready while it still applies the end of its log.
  await until('the new format', async () => (await today.call('Status')).upgrade.usedFormat === TODAY.format);
  await until('the same contents, once the leftovers are erased', async () => {
    assert.deepEqual(await read(), written);
    return true;
  });
  always(() => cluster.nodes.forEach(assertNothingQuarantined));
  await assertVerifies(cluster);
}

function testDataDirs(sample) {
  test('a stopped node opens whole', async (t) => assertWhole(await sample.prepare(t, 'node', ['stopped'])));

  test('a killed node opens whole, with what was only in its log', async (t) => {
    const site = await sample.prepare(t, 'node', ['killed']);
    assert.ok((await hashesOf(site.cluster.nodes[0].dataDir)).appliedIndex < site.state.unstoredIndex);
    await assertWhole(site);
  });

  // A salvage applies the log to the store, and adds no command of its own.
  test('its whole log gives the state that the release has stored', async (t) => {
    const site = await sample.prepare(t, 'node', ['killed']);
    const [{ configPath, dataDir, env }] = site.cluster.nodes;
    const salvage = async (name) => {
      await succeed(TODAY.daemon, ['-config', configPath, '-salvage', join(site.cluster.dir, name)], { env });
      return verifyBackup(join(site.cluster.dir, name));
    };
    const stored = await salvage('stored');
    rmSync(join(dataDir, 'store'), { recursive: true });
    assert.equal(await salvage('replayed'), stored);
    await assertWhole(site);
  });

  if (sample.release.format < 11) return;
  test('a cluster upgrades by stopping all nodes', async (t) =>
    assertWhole(await sample.prepare(t, 'cluster', ['node1', 'node2', 'node3'])));
}

function testBackups(sample) {
  const backup = sample.path('node/backup');

  test('its backup verifies with the same state hash, and restores', async (t) => {
    const site = await sample.prepare(t, 'node');
    assert.equal(await verifyBackup(backup), site.state.backupHash);
    await site.restore(backup);
    await assertWhole(site, { hasCredentials: false });
  });

  if (!sample.release.has('Register')) return;
  test('its backup restores with its tokens and hooks', async (t) => {
    const site = await sample.prepare(t, 'node');
    if (sample.release.has('BackupFiles')) site.team.bucket.objects.clear(); // the backup has them
    await site.restore(backup, '-keep-credentials');
    await assertWhole(site);
  });
}

function testSeries(sample, name) {
  test(`its ${name} backups verify, and restore into an empty bucket`, async (t) => {
    const site = await sample.prepare(t, 'node');
    const { cluster, team } = site;
    const offline = site.useSeries(name);
    await offline('verify');
    if (sample.release.format >= 14) assert.ok((await offline('list')).backups.at(-1).isExtra);
    await offline('fetch', 'latest', join(cluster.dir, 'fetched'));
    await verifyBackup(join(cluster.dir, 'fetched'));
    for (const objects of [team.bucket.objects, team.bucket.markers]) objects.clear();
    await site.restore(join(cluster.dir, 'fetched'), '-keep-credentials');
    await assertWhole(site);
  });

  test(`an upgraded node continues its ${name} backups`, async (t) => {
    const site = await sample.prepare(t, 'node', ['stopped']);
    const offline = site.useSeries(name);
    const list = async () => (await offline('list')).backups.map(({ id }) => id);
    const before = await list();
    site.team.settings.backups = site.backups;
    site.cluster.writeConfigs();
    await start(site.cluster);
    await sendAgain(site.client);
    const { backupId } = await site.client.call('TakeBackup');
    const kept = (await list()).filter((id) => before.includes(id) || id === backupId);
    assert.deepEqual(kept, [...before, backupId]);
    await offline('verify');
  });
}

function testSearchIndex(sample) {
  const isOutdated = sample.release.format < 14;
  test(`its search index is ${isOutdated ? 'rebuilt once' : 'kept'}, and finds the same`, async (t) => {
    const { cluster, client, state } = await sample.prepare(t, 'node', ['stopped']);
    const once = state.reads.team.search;
    assert.ok(once.every((count) => count > 0));
    await start(cluster);
    await writeSearch(client);
    for (const isRestarted of [false, true]) {
      const rebuilds = isOutdated && !isRestarted ? 1 : 0;
      if (isRestarted) await stop(cluster).then(() => start(cluster));
      assert.deepEqual(
        await readSearch(client),
        once.map((count) => 2 * count),
      );
      const metrics = await (
        await fetch(`http://${cluster.nodes[0].http}/metrics`, { headers: cluster.metadata })
      ).text();
      assert.equal(valueOf(parseMetrics(metrics), 'raftogram_search_rebuilds_total'), rebuilds);
    }
  });
}

// Returns the pages of a channel's export, with what is deleted.
async function exportChannel(t, sample, channelId) {
  const { cluster } = await sample.prepare(t, 'node', ['stopped']);
  const out = join(cluster.dir, 'export');
  await start(cluster);
  const flags = ['-addr', cluster.nodes[0].grpc, '-token-file', saveSecret(cluster.dir, 'token', cluster.token)];
  await succeed(TODAY.ctl, ['export', '-format', 'html', out, '-channel', channelId, '-deleted', ...flags]);
  return globSync(`${out}/**/*.html`)
    .map((page) => readFileSync(page, 'utf8'))
    .join('\n');
}

function testUnfinished(sample) {
  test('its open upload can be finished', async (t) => {
    const { cluster, team } = await sample.prepare(t, 'node', ['stopped']);
    await start(cluster);
    await finishUpload(team);
  });

  test('its hold keeps a deleted message for an export', async (t) => {
    assert.ok((await exportChannel(t, sample, HELD)).includes(HELD_TEXT));
  });

  if (sample.release.format < 14) return;
  test('its hold keeps expired, rewritten and streamed texts for an export', async (t) => {
    const pages = await exportChannel(t, sample, EVIDENCE);
    for (const text of Object.values(EVIDENCE_TEXTS)) assert.ok(pages.includes(text), text);
  });

  test('its running call can be ended', async (t) => {
    const { cluster, team, state } = await sample.prepare(t, 'node', ['calling']);
    await start(cluster);
    await finishCall(team, state.participants);
  });

  test('its groups add whoever waits for a channel, and remove whom they have added', async (t) => {
    const { cluster, client, team } = await sample.prepare(t, 'node', ['stopped']);
    const { root, ben, cat } = team.people;
    const isIn = async (person, channelId) => !(await person.attempt('ReadHistory', { channelId })).reason;
    await start(cluster);
    await root.call('ArchiveChannel', { channelId: team.channels.awaited, isArchived: false });
    await until('Cat to enter', () => isIn(cat, team.channels.awaited));
    assert.ok(await isIn(ben, team.channels.ofGroup));
    await client.call('ProvisionGroup', { group: { groupId: 'sales' }, removedMemberIds: ['ben'] });
    await until('Ben to leave', async () => !(await isIn(ben, team.channels.ofGroup)));
  });

  test('disabling a person ends the shared invite that they came by', async (t) => {
    const { cluster, client } = await sample.prepare(t, 'node', ['stopped']);
    await start(cluster);
    assert.ok((await client.call('SetDisabled', { userId: 'pia', isDisabled: true })).hasEndedInvite);
  });
}

function testLater(sample) {
  if (sample.release.has('ScheduleMessage')) {
    test('a scheduled message is sent at its time', async (t) => {
      const site = await sample.prepare(t, 'node', ['stopped']);
      site.setTime(site.state.unixMs + 30 * DAY_MS);
      await start(site.cluster);
      await until(
        'the message',
        async () => atob((await site.client.history(WRITING)).at(-1).payload) === WAITING_TEXT,
      );
    });
  }

  if (sample.release.format >= 14) {
    test('a repeating message is sent again', async (t) => {
      const site = await sample.prepare(t, 'node', ['stopped']);
      const { scheduled } = site.state.reads.team['writing of cat'];
      site.setTime(Number(scheduled.find(({ message }) => message.channelId === REPEATS).sendUnixMs));
      await start(site.cluster);
      await until('the second message', async () => (await site.client.history(REPEATS)).length === 2);
    });
  }

  test('a stopped node opens ten years later', async (t) => {
    const site = await sample.prepare(t, 'node', ['stopped']);
    site.setTime(site.state.unixMs + 10 * YEAR_MS);
    await start(site.cluster);
    const messages = JSON.parse(JSON.stringify(await site.client.history('second-plain')));
    assert.deepEqual(messages, site.state.reads['second-plain'].messages);
    await site.team?.people.nobody.call('Login', { userId: 'cat', password: PASSWORD });
    await assertVerifies(site.cluster);
  });
}

describe('samples', { concurrency: 3 }, () => {
  for (const release of RELEASES.toReversed()) {
    describe(release.name, { concurrency: 1 }, () => {
      const sample = new Sample(release);
      testDataDirs(sample);
      if (sample.release.has('Backup')) testBackups(sample);
      if (sample.release.has('TakeBackup')) testSeries(sample, 'series');
      if (sample.release.format >= 12) testSeries(sample, 'encrypted');
      if (sample.release.format >= 11) testSearchIndex(sample);
      if (sample.release.format >= 13) testUnfinished(sample);
      testLater(sample);
    });
  }
});
