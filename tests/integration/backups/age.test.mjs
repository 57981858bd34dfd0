// The real age opens our files and keys, and we open its.
// Long: it needs age.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ctl } from '../lib/ctl.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { BUILD } from '../lib/paths.mjs';

const CHUNK = 65536;
const hasAge = needs(runs('age', '--version'), 'age is missing; ./do setup installs it');
const folder = mkdtempSync(join(tmpdir(), 'raftogram-keys-'));
after(() => rmSync(folder, { recursive: true }));

const run = (program, args, input) => execFileSync(program, args, { input, stdio: 'pipe', maxBuffer: 1 << 26 });
const recipientOf = (key) => String(run('age-keygen', ['-y', key])).trim();

function exchange(key, size) {
  const plain = randomBytes(size);
  const ours = run(join(BUILD, 'raftogram-age'), ['-e', key], plain);
  const theirs = run('age', ['-r', recipientOf(key)], plain);
  assert.ok(run('age', ['-d', '-i', key], ours).equals(plain), `ours of ${size} bytes`);
  assert.ok(run(join(BUILD, 'raftogram-age'), ['-d', key], theirs).equals(plain), `theirs of ${size} bytes`);
}

test('with a key of age-keygen, files pass both ways at the chunk boundaries, and past 256 chunks', hasAge, () => {
  const key = join(folder, 'key');
  run('age-keygen', ['-o', key]);
  for (const size of [0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK, 256 * CHUNK + 1]) exchange(key, size);
});

test('age takes the key of init -backup-key, and derives the public key in its comment', hasAge, async () => {
  await ctl(['init', join(folder, 'cluster'), 'a=localhost', '-backup-key']);
  const key = join(folder, 'cluster/a/backup.key');
  assert.equal(/^# public key: (.*)/m.exec(readFileSync(key, 'utf8'))[1], recipientOf(key));
  exchange(key, 100);
});
