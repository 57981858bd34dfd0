// The JavaScript, Python and Go libraries of each release pass that release's own scenarios against today's daemon.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { RELEASES, TODAY, execute } from './lib/builds.mjs';

// The others mostly test the libraries' own handling of faults, or their installation.
const SCENARIOS = ['calls', 'sending', 'subscribing', 'consumers'];

for (const release of RELEASES.filter(({ source }) => existsSync(join(source, 'tests/clients')))) {
  test(`the libraries of ${release.name}`, async (t) => {
    // The scenarios build their Go driver next to the daemon, where today's driver is.
    const programs = mkdtempSync(join(tmpdir(), 'raftogram-'));
    t.after(() => rmSync(programs, { recursive: true }));
    symlinkSync(TODAY.daemon, join(programs, 'raftogram'));
    symlinkSync(TODAY.ctl, join(programs, 'raftogramctl'));
    for (const modules of ['node_modules', 'tests/integration/node_modules']) {
      rmSync(join(release.source, modules), { force: true });
      symlinkSync(join(TODAY.source, modules), join(release.source, modules));
    }

    for (const name of SCENARIOS) {
      await t.test(name, async () => {
        const { code, stdout, stderr } = await execute(process.execPath, ['--test-reporter=spec', `${name}.test.mjs`], {
          cwd: join(release.source, 'tests/clients'), timeoutMs: 480000,
          env: { ...process.env, NODE_TEST_CONTEXT: undefined, RAFTOGRAM_DRIVERS: undefined, RAFTOGRAM_BUILD: programs },
        });
        assert.equal(code, 0, stdout + stderr);
        assert.match(stdout, / pass [1-9]/);
      });
    }
  });
}
