// Files and webhooks are used while a release without them is still a member, and that release meets data with files.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { outcomeOf } from '../integration/lib/accounts.mjs';
import { WITH_FILES, assertServes, attach } from '../integration/lib/attachments.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { grpcUpload, upload } from '../integration/lib/files.mjs';
import { errorDetails } from '../integration/lib/messenger.mjs';
import { metric } from '../integration/lib/prometheus.mjs';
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

const FILE_FORMAT = 7;
const HOOK_FORMAT = 8;
const BYTES = randomBytes(200000);
const RECEIVER = '127.0.0.1:9'; // never called: no hook is created
const HOOK_CHANGES = {
  CreateIncomingHook: { channelId: 'a', name: 'in' },
  CreateOutgoingHook: { channelId: 'a', name: 'out', url: `http://${RECEIVER}/` },
};

// An older release rejects the keys `files` and `webhooks`.
function install(cluster, node, build) {
  node.program = build.daemon;
  writeFileSync(node.configPath, cluster.config(node));
  if (build === TODAY) appendFileSync(node.configPath, `${WITH_FILES}\nwebhooks: {allowed_hosts: ["${RECEIVER}"]}\n`);
}

for (const release of RELEASES.filter((build) => build.hasLogins && build.format < FILE_FORMAT)) {
  test(`files, webhooks and ${release.name}`, async (t) => {
    const cluster = await createCluster(t, TODAY);
    const [old, upgraded] = cluster.nodes;
    for (const node of cluster.nodes) install(cluster, node, node === old ? release : TODAY);
    await start(cluster);
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });
    const [store, earlyStore] = [join(old.dataDir, 'store'), join(cluster.dir, 'early-store')];
    let file;
    const assertReleaseRefuses = async () => {
      install(cluster, old, release);
      const { code, stderr } = await execute(release.daemon, ['-config', old.configPath]);
      assert.equal(code, 1);
      assert.match(stderr, new RegExp(`written by a newer raftogram \\(format ${FILE_FORMAT},`));
    };
    const assertUpgradeServes = async () => {
      install(cluster, old, TODAY);
      cluster.startNode(old.index);
      await cluster.ready(old);
      await assertServes(old, [file]);
      assertNothingQuarantined(old);
    };

    await t.test('beside it, uploads and webhooks are refused and leave no trace', async () => {
      const client = cluster.client(upgraded);
      for (const leader of [old, upgraded]) {
        await until(`${leader.id} to lead`, async () => {
          const current = await cluster.leader();
          if (current !== leader) await cluster.client(current).transfer(leader.id);
          return current === leader;
        });
        assert.equal(await outcomeOf(upload(upgraded, 'a', BYTES)), 'UNAVAILABLE MEMBER_TOO_OLD', `${leader.id} leads`);
        assert.equal(
          await outcomeOf(grpcUpload(client, { channelId: 'a', name: 'b' }, BYTES)),
          'UNAVAILABLE MEMBER_TOO_OLD',
        );
        const send = client.send(
          { channelId: 'a', fileIds: ['0'.repeat(32)] },
          { metadata: { 'raftogram-forward': '1' } },
        );
        assert.equal(errorDetails(await send.catch((error) => error)).info.reason, 'MEMBER_TOO_OLD');
        for (const [method, request] of Object.entries(HOOK_CHANGES)) {
          const call = client.call(client.hooks, method, request, { metadata: { 'raftogram-forward': '1' } });
          assert.equal(
            errorDetails(await call.catch((error) => error)).info.reason,
            'MEMBER_TOO_OLD',
            `${method}, ${leader.id} leads`,
          );
        }
      }
      assert.equal(await metric(upgraded, 'raftogram_files'), 0);
      assert.deepEqual((await client.call(client.hooks, 'ListHooks', { channelId: 'a' })).hooks, []);
      assert.equal((await client.send({ channelId: 'a', clientMessageId: 'first' })).sequence, '1');
      assert.equal((await cluster.client(old).all('a')).length, 1, 'the old member follows the log');
    });

    await t.test('once it is upgraded, every node serves files', async () => {
      assert.equal((await cluster.stopNode(old.index)).code, 0);
      cpSync(store, earlyStore, { recursive: true });
      install(cluster, old, TODAY);
      cluster.startNode(old.index);
      await cluster.ready(old);
      file = await until('the first file', () => attach(cluster, 'a', BYTES));
      for (const node of cluster.nodes) await assertServes(node, [file]);
    });

    await t.test('it refuses a log with files, and the export of a backup with them', async () => {
      await cluster.stopNode(old.index);
      cpSync(earlyStore, store, { recursive: true }); // as if it had not been flushed since
      await assertReleaseRefuses();
      await assertUpgradeServes();

      const backup = join(cluster.dir, 'with-files.backup');
      await succeed(TODAY.ctl, ['backup', 'save', backup, '-addr', old.grpc]);
      const exported = await execute(release.ctl, ['backup', 'export', backup]);
      assert.equal(exported.code, 1);
      assert.match(exported.stderr, /written by a newer version/);
    });

    await t.test('it refuses a store with files, and takes nothing for damage', async () => {
      await succeed(TODAY.ctl, ['compact', '-addr', cluster.nodes.map((node) => node.grpc).join()]);
      await cluster.stopNode(old.index);
      await assertReleaseRefuses();
      await assertUpgradeServes();
    });

    const formatWithheldFromOld = async () => {
      await stop(cluster);
      rmSync(old.dataDir, { recursive: true });
      install(cluster, old, release);
      cluster.startAll();
      const logged = (event) => cluster.nodes.flatMap((node) => node.process.events(event));
      await until(
        'the leader to decide',
        () => logged('snapshot_sending').length + logged('snapshot_peer_too_old').length > 0,
      );
      assert.deepEqual(logged('snapshot_sending'), []);
      return logged('snapshot_peer_too_old')[0].required_format;
    };

    await t.test('it gets no snapshot with files, also when no log tells of them any more', async () => {
      assert.equal(await formatWithheldFromOld(), FILE_FORMAT);
    });

    await t.test('after the first webhook, a snapshot needs the format of webhooks', async () => {
      await cluster.stopNode(old.index);
      await assertUpgradeServes();
      const client = cluster.client(await cluster.leader());
      await until('the first hook', () =>
        client.call(client.hooks, 'CreateIncomingHook', HOOK_CHANGES.CreateIncomingHook),
      );
      await succeed(TODAY.ctl, ['compact', '-addr', cluster.nodes.map((node) => node.grpc).join()]);
      assert.equal(await formatWithheldFromOld(), HOOK_FORMAT);
    });
  });
}
