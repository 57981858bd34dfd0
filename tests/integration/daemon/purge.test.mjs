// Purging the Debian package, on a folder that stands for the root.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../lib/paths.mjs';

const FOLDERS = ['var/lib/raftogram', 'var/lib/raftogram-backups', 'etc/raftogram'];
const FILES = ['var/lib/raftogram/store', 'var/lib/raftogram-backups/series', 'etc/raftogram/backups.key'];

function purge(t, files, install = () => {}) {
  const root = mkdtempSync(join(tmpdir(), 'raftogram-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const folder of [...FOLDERS, 'opt/raftogram', 'usr/local/bin']) {
    mkdirSync(join(root, folder), { recursive: true });
  }
  for (const file of files) writeFileSync(join(root, file), '');
  install(root);
  // The paths are replaced, so that no mistake in the script can reach this machine's own data.
  const script = readFileSync(join(ROOT, 'debian/raftogram.postrm'), 'utf8');
  const rooted = script.replaceAll(/(?<= )\/(var|etc|opt|usr)\//g, `${root}$&`);
  const output = execFileSync('sh', ['-c', rooted, 'postrm', 'purge'], { encoding: 'utf8' }).replaceAll(root, '');
  return { output, left: [...FOLDERS, ...FILES].filter((path) => existsSync(join(root, path))) };
}

test('a purge keeps the data, the backups and their key, and says how to delete them', (t) => {
  const { output, left } = purge(t, FILES);
  assert.deepEqual(left, [...FOLDERS, ...FILES]);
  assert.match(output, /rm -r \/var\/lib\/raftogram \/var\/lib\/raftogram-backups \/etc\/raftogram$/m);
});

test('a purge removes empty folders', (t) => {
  assert.deepEqual(purge(t, []), { output: '', left: [] });
});

test("a purge does not suggest deleting what an archive's installation uses", (t) => {
  for (const install of [
    (root) => symlinkSync('0.4.0', join(root, 'opt/raftogram/current')),
    (root) => writeFileSync(join(root, 'usr/local/bin/raftogram'), ''),
  ]) {
    const { output, left } = purge(t, FILES, install);
    assert.deepEqual(left, [...FOLDERS, ...FILES]);
    assert.doesNotMatch(output, /rm -r/);
  }
});
