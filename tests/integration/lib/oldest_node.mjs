// The oldest Node.js that the JavaScript library supports.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './paths.mjs';

/** @returns {string} the path of the program, whose version is checked against package.json */
export function oldestNode() {
  const program = join(ROOT, 'build-tools/bin/node-oldest');
  assert.ok(existsSync(program), `${program} is missing; ./do setup installs it`);
  const { engines } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const version = execFileSync(program, ['--version'], { encoding: 'utf8' }).trim();
  assert.equal(
    version.replace(/^v/, '>=').replace(/(\.0)+$/, ''),
    engines.node,
    'scripts/node/package.json must pin the oldest version',
  );
  return program;
}
