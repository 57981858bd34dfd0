// Purging the Debian package, on a folder that stands for the root.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../lib/paths.mjs';

function keepsData(t, install) {
  const root = mkdtempSync(join(tmpdir(), 'raftogram-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['var/lib/raftogram/store', 'opt/raftogram', 'usr/local/bin']) {
    mkdirSync(join(root, folder), { recursive: true });
  }
  install(root);
  // The paths are replaced, so that no mistake in the script can reach this machine's own data.
  const script = readFileSync(join(ROOT, 'debian/raftogram.postrm'), 'utf8');
  execFileSync('sh', ['-c', script.replaceAll(/(?<= )\/(var|etc|opt|usr)\//g, `${root}$&`), 'postrm', 'purge']);
  return existsSync(join(root, 'var/lib/raftogram/store'));
}

test("a purge deletes the data, unless an archive's installation uses it", (t) => {
  assert.ok(!keepsData(t, () => {}));
  assert.ok(keepsData(t, (root) => symlinkSync('0.4.0', join(root, 'opt/raftogram/current'))));
  assert.ok(keepsData(t, (root) => writeFileSync(join(root, 'usr/local/bin/raftogram'), '')));
});
