// Mail about missed messages in a cluster that is restored from a backup.
// Long: needs aiosmtpd, and waits for delays.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { needsRelay } from '../lib/relay.mjs';
import { Mailing, notNow } from './mailing.mjs';

test('what waited in the backup is not mailed, and new messages are', needsRelay(), async (t) => {
  const mailing = await Mailing.start(1);
  t.after(() => mailing.destroy());
  const { cluster, issuer } = mailing.team;
  const [node] = cluster.nodes;
  const bob = await mailing.person('bob');
  await bob.call('SetNotifications', { settings: notNow() });
  await mailing.send('a', '@bob earlier');
  await mailing.settle();
  const backup = join(cluster.dir, 'backup');
  const token = saveSecret(cluster.dir, 'token', issuer.token('operator', ['admin']));
  await ctl(['-addr', node.grpc, '-token-file', token, 'backup', 'save', backup]);

  await cluster.stopNode(0);
  rmSync(node.dataDir, { recursive: true });
  assert.equal((await runDaemon(['-config', node.configPath, '-restore', backup, '-keep-credentials'])).code, 0);
  await cluster.ready(cluster.startNode(0));
  await bob.call('SetNotifications', {});
  await mailing.send('a', '@bob later');
  assert.deepEqual((await bob.next()).text.match(/earlier|later/g), ['later']);
});
