// For tests of programs whose default URL is slack.com: the file runs itself again in a network that has only loopback.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { BUILD } from './cluster.mjs';
import { ROOT_RUNS, needs, runs } from './needs.mjs';

/**
 * Returns true inside that network. Outside, it declares one test that runs the file there.
 * @param {string} fileUrl
 * @param {string} name of that test
 * @param {unknown} hasTools whether the file's other tools are there
 */
export function isInLoopback(fileUrl, name, hasTools) {
  if (process.env.RAFTOGRAM_SLACK_INSIDE) {
    assert.deepEqual(Object.keys(networkInterfaces()), ['lo']);
    return true;
  }
  // A chroot allows no user namespace.
  const hasUsers = runs('unshare', '--map-root-user', 'true');
  const prefix = hasUsers ? [] : ROOT_RUNS;
  const unshare = ['unshare', ...(hasUsers ? ['--map-root-user'] : []), '--net'];
  const options = needs(
    hasTools && runs(...prefix, ...unshare, 'ip', 'link', 'set', 'lo', 'up'),
    'its programs or network namespaces are missing',
  );
  test(`${name}, in a network with only loopback`, options, (t) => {
    const kept = ['PATH', 'PYTHONPATH', 'RAFTOGRAM_TEST_ALL', 'ASAN_OPTIONS', 'TSAN_OPTIONS', 'UBSAN_OPTIONS']
      .filter((name) => name in process.env)
      .map((name) => `${name}=${process.env[name]}`);
    const [command, ...args] = [
      ...prefix,
      'env',
      '-i',
      ...kept,
      `RAFTOGRAM_BUILD=${BUILD}`,
      'RAFTOGRAM_SLACK_INSIDE=1',
      ...unshare,
      'sh',
      '-c',
      'ip link set lo up && exec "$@"',
      'sh',
      process.execPath,
      '--test-reporter=tap',
      fileURLToPath(fileUrl),
    ];
    const { status, stdout, stderr } = spawnSync(command, args, { encoding: 'utf8', maxBuffer: 1 << 26 });
    assert.equal(status, 0, `${stdout}\n${stderr}`);
    for (const line of stdout.match(/^# (pass|skipped) .*|# SKIP .*/gm)) t.diagnostic(line);
  });
  return false;
}
