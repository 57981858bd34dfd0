// The JavaScript, Python and Go libraries of the last release pass that release's own scenarios against today's daemon.
// Long: it builds and runs the release's drivers.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { lastRelease, TODAY, execute } from './lib/builds.mjs';

const release = lastRelease();

// Parts of the scenarios' names, by file. The others test a library's own timers and handling of faults. They are slow,
// and a release's test cannot be fixed if it turns out to be flaky.
const SCENARIOS = {
  calls: [
    'files are uploaded',
    'go through all pages',
    'keep their text',
    'can be deleted',
    'private channels have members',
    'one direct channel',
    'keys are set',
    'the generated stubs',
  ],
  sending: [
    'a repeat gets the first sequence',
    'a rejected message fails alone',
    'changes too many inbox items',
    'whose response was lost is created once',
  ],
  subscribing: [
    'continues at the position',
    'in a trimmed channel',
    'ends an open subscription as lost access',
    'resumes the TLS session',
  ],
  consumers: [
    'marks what is finished',
    'takes up new ones',
    'only with send_as',
    'finds the same mentions',
    'tells its gap handler',
    'without a gap handler',
  ],
  attention: [
    'sends and reads threads',
    'joins, leaves, finds',
    'follows the stored mentions',
    'starts from now',
    'the inbox has mentions',
    'an item in an archived channel',
    'the inbox needs an account',
    'follow edits and deletions',
    'has each direct message once',
    'a conversation that begins later',
    'a reply takes files',
    'an imported message has its flag',
  ],
  apps: ['an app handles commands and presses', 'an app uses layouts', 'no consumer marks the commands'],
  managed_channels: [
    'restricted messages fail alone',
    'a restricted reply fails once',
    'the former id of a private channel',
    'a move ends a subscription',
    'a move ends the consumer',
    'comes again under the new id',
    'is told the new id',
  ],
  speakers: ['names its sender'],
  replicas: ['leaves the voters alone'],
};

test(`the libraries of ${release.name}`, async (t) => {
  // The scenarios build their Go driver next to the daemon, where today's driver is.
  const programs = mkdtempSync(join(tmpdir(), 'raftogram-'));
  t.after(() => rmSync(programs, { recursive: true }));
  symlinkSync(TODAY.daemon, join(programs, 'raftogram'));
  symlinkSync(TODAY.ctl, join(programs, 'raftogramctl'));
  for (const installed of ['build-tools', 'node_modules', 'tests/integration/node_modules']) {
    rmSync(join(release.source, installed), { force: true });
    symlinkSync(join(TODAY.source, installed), join(release.source, installed));
  }

  for (const [file, names] of Object.entries(SCENARIOS)) {
    await t.test(file, async () => {
      const args = ['--test-reporter=spec', `--test-name-pattern=${names.join('|')}`, `${file}.test.mjs`];
      const { code, stdout, stderr } = await execute(process.execPath, args, {
        cwd: join(release.source, 'tests/clients'),
        timeoutMs: 480000,
        env: {
          ...process.env,
          NODE_TEST_CONTEXT: undefined,
          RAFTOGRAM_DRIVERS: undefined,
          RAFTOGRAM_BUILD: programs,
        },
      });
      assert.equal(code, 0, stdout + stderr);
      for (const name of names) assert.match(stdout, new RegExp(`✔ .*${name}`));
    });
  }
});
