// A backup's contents make no unsubscribe link.
// Long: needs aiosmtpd, and waits for a mail.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runDaemon } from '../lib/cluster.mjs';
import { needsRelay } from '../lib/relay.mjs';
import { Mailing } from '../notifications/mailing.mjs';
import { Backup, mailedPerson, unsubscribe } from './from_backup.mjs';

test(
  'a code from a backup is refused, and a mailed one outlasts a restore only with the keyring',
  needsRelay(),
  async (t) => {
    const mailing = await Mailing.start(1);
    t.after(() => mailing.destroy());
    const {
      cluster,
      cluster: {
        nodes: [node],
      },
    } = mailing.team;
    const bob = await mailedPerson(mailing, 'bob');
    const backup = await Backup.save(mailing.team);
    assert.deepEqual([await unsubscribe(node, backup.stopCode(bob)), await unsubscribe(node, bob.code)], [403, 200]);

    const file = join(node.dataDir, 'keyring');
    const keyring = readFileSync(file);
    for (const keepsKeyring of [false, true]) {
      await cluster.stopNode(0);
      rmSync(node.dataDir, { recursive: true });
      assert.equal((await runDaemon(['-config', node.configPath, '-restore', backup.path])).code, 0);
      if (keepsKeyring) writeFileSync(file, keyring, { mode: 0o600 });
      await cluster.ready(cluster.startNode(0));
      assert.equal(await unsubscribe(node, bob.code), keepsKeyring ? 200 : 403);
    }
  },
);
