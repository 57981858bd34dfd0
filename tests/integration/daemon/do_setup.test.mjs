// Where `./do` cannot install packages, it names them and points to the container.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../lib/paths.mjs';

// Runs `./do build` with only these shell scripts on PATH.
function buildWith(programs) {
  const bin = mkdtempSync(join(tmpdir(), 'raftogram-path-'));
  try {
    for (const [name, script] of Object.entries({ dirname: 'echo "${1%/*}"', env: 'shift; exec "$@"', ...programs })) {
      writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    return spawnSync('/bin/bash', [join(ROOT, 'do'), 'build'], { env: { PATH: bin }, encoding: 'utf8' });
  } finally {
    rmSync(bin, { recursive: true });
  }
}

const debian = {
  'dpkg-query': 'case $3 in liblmdb-dev | esbuild) exit 1 ;; esac; echo installed',
  'apt-get': 'exit 0',
  id: 'echo 1000',
};
const TWO = /^ {2}esbuild liblmdb-dev$/m;

for (const [situation, programs, reason, packages] of [
  ['without apt', { id: 'echo 0' }, /no apt/, /^ {2}build-essential .* liblmdb-dev /m],
  ['without root or sudo', debian, /not root/, TWO],
  ['when sudo refuses', { ...debian, sudo: 'exit 1' }, /not root/, TWO],
  ['when apt fails', { ...debian, id: 'echo 0', 'apt-get': '[ "$1" = update ]' }, /apt-get install failed/, TWO],
]) {
  test(`${situation}, ./do names the missing packages and the container build`, () => {
    const { status, stderr } = buildWith(programs);
    assert.equal(status, 1, stderr);
    for (const pattern of [reason, packages, /docker compose up --build/]) assert.match(stderr, pattern);
  });
}
