// Operators and admins see that a node is isolated.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupHealthOf } from '../../../web/backups/backup_health.js';
import { Cluster } from '../lib/cluster.mjs';
import { Command, ctl } from '../lib/ctl.mjs';

test('status says that the node is isolated, and does not ask for a destination of backups', async (t) => {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  const node = cluster.startNode(0, '-isolated');
  await cluster.ready(node);
  const { stdout } = await ctl(['status', '-addr', node.grpc]);
  assert.match(stdout, /^node1: ISOLATED: .*mail.*backups$/m);
  assert.doesNotMatch(stdout, /backups\.dir|BACKUP/);
  assert.match((await new Command(['backup', 'now', '-addr', node.grpc]).exited).stderr, /-isolated/);
  assert.equal(backupHealthOf((await cluster.status(node)).backups, 0).sign, 'Isolated copy');
});
