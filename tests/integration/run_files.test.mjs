// The runner of the test files: which files it runs, which get a second try, and how that is told.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { ROOT } from './lib/paths.mjs';

let folder;
before(() => { folder = mkdtempSync(join(tmpdir(), 'raftogram-files-')); });
after(() => rmSync(folder, { recursive: true }));

const FAULTS = join(ROOT, 'tests/integration/lib/faults.mjs');
// Test files by what their test does; `first` is true at the first try.
const BODIES = {
  good: '',
  late: 'assert.ok(!first, "too late")',
  bad: 'assert.fail("always")',
  crashed: 'if (first) { noteEnd("node1", { signal: "SIGSEGV" }, ""); assert.fail("gone"); }',
  lost: 'if (first) always(() => assert.equal(1, 2, "a message is lost"))',
  reported: 'noteEnd("node1", { signal: null }, "==1==ERROR: AddressSanitizer: heap-use-after-free")',
};

function runner(args, settings) {
  const { NODE_TEST_CONTEXT, RAFTOGRAM_FILE_TIMES, ...env } = process.env;
  return spawnSync(process.execPath, [join(ROOT, 'tests/run_files.mjs'), ...args], { cwd: folder, encoding: 'utf8', env: { ...env, ...settings } });
}

function run(...names) {
  for (const name of names) {
    writeFileSync(join(folder, `${name}.test.mjs`), `import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { always, noteEnd } from '${FAULTS}';
const first = !existsSync('${name}.tried');
writeFileSync('${name}.tried', '');
describe('a suite', () => { test('a claim', () => { ${BODIES[name]}; }); test('another', () => {}); });
`);
    rmSync(join(folder, `${name}.tried`), { force: true });
  }
  const notes = join(folder, 'notes');
  rmSync(notes, { force: true });
  const { status, stdout, stderr } = runner(names.map((name) => `${name}.test.mjs`), { RAFTOGRAM_SECOND_TRIES: notes });
  assert.equal(stderr, '');
  return { status, stdout, notes: existsSync(notes) ? readFileSync(notes, 'utf8') : '' };
}

test('a file that fails once passes at its second try, and that is told', () => {
  const { status, stdout, notes } = run('good', 'late');
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^FAILED +\S+ s {2}late\.test\.mjs \(1 passed, [\d.]+ s of CPU time\)$/m);
  assert.match(stdout, /late\.test\.mjs: a suite > a claim\n[^]*too late/);
  assert.equal(notes, 'passed only at the second try: late.test.mjs: a suite > a claim\n');
  assert.match(stdout, /\nall 2 files passed\n$/);
});

test('a file that fails twice fails', () => {
  const { status, stdout, notes } = run('good', 'bad');
  assert.equal(status, 1);
  assert.match(stdout, /bad\.test\.mjs once more, alone\nFAILED[^]*\nfailed: bad\.test\.mjs\n$/);
  assert.equal(notes, '');
});

test('a crash, a lost message and a report of a sanitizer have no second try', () => {
  for (const [name, text] of [['crashed', /node1 crashed \(SIGSEGV\)/], ['lost', /a message is lost/], ['reported', /heap-use-after-free/]]) {
    const { status, stdout } = run(name);
    assert.equal(status, 1, name);
    assert.match(stdout, text);
    assert.doesNotMatch(stdout, /once more/);
  }
});

test('each file of a folder is either quick or long, by its opening comment', () => {
  mkdirSync(join(folder, 'feature/below'), { recursive: true });
  writeFileSync(join(folder, 'feature/plain.test.mjs'), '// A file.\n\n// Long: not in the opening comment.\n');
  writeFileSync(join(folder, 'feature/below/marked.test.mjs'), '// A file.\n// Long: it waits.\n');
  const times = join(folder, 'times');
  const ran = (...options) => {
    rmSync(times, { force: true });
    assert.equal(runner([...options, 'feature'], { RAFTOGRAM_FILE_TIMES: times }).status, 0);
    return readFileSync(times, 'utf8').match(/\w+(?=\.test\.mjs$)/gm).sort();
  };
  assert.deepEqual(ran('--quick'), ['plain']);
  assert.deepEqual(ran('--long'), ['marked']);
  assert.deepEqual(ran(), ['marked', 'plain']);
});

test('each feature has a quick file', () => {
  const root = join(ROOT, 'tests/integration');
  const isLong = (path) => /^\/\/ Long: /m.test(readFileSync(path, 'utf8'));
  const onlyLong = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isDirectory()).filter(({ name }) => {
    const files = readdirSync(join(root, name)).filter((file) => file.endsWith('.test.mjs'));
    return files.length > 0 && files.every((file) => isLong(join(root, name, file)));
  });
  assert.deepEqual(onlyLong.map(({ name }) => name), []);
});

test('the shards together run each long file once', () => {
  mkdirSync(join(folder, 'shards'));
  for (const name of 'abcdef') writeFileSync(join(folder, `shards/${name}.test.mjs`), name === 'b' ? '' : '// Long: it waits.\n');
  const ran = (shard) => runner(['--long', '--shard', shard, 'shards']).stdout.match(/\w(?=\.test\.mjs)/g).sort().join('');
  assert.deepEqual(['1/3', '2/3', '3/3'].map(ran), ['ae', 'cf', 'd']);
});

// Three files that each wait for the others, with two jobs, on one CPU without a quota that is idle for this share.
function runTogether(reasons, idleShare) {
  const names = reasons.map((_, i) => `${idleShare}-${i}`);
  names.forEach((name, i) => writeFileSync(join(folder, `${name}.test.mjs`), `// Long: it ${reasons[i]}.
import { readdirSync, writeFileSync } from 'node:fs';
import { until } from '${join(ROOT, 'tests/integration/lib/cluster.mjs')}';
writeFileSync('${name}.started', '');
await until('all to have started', () => ${JSON.stringify(names)}.every((name) => readdirSync('.').includes(name + '.started')));
`));
  writeFileSync(join(folder, 'machine.cjs'), `require('node:os').cpus = () => [{ times: { idle: ${idleShare} * performance.now() } }];
const fs = require('node:fs');
const { existsSync } = fs;
fs.existsSync = (path) => !String(path).startsWith('/sys/fs/cgroup/') && existsSync(path);`);
  const { status, stdout } = runner(['--jobs', '2', ...names.map((name) => `${name}.test.mjs`)],
    { RAFTOGRAM_SECOND_TRIES: '', NODE_OPTIONS: '--require ./machine.cjs' });
  assert.equal(status, 0, stdout);
  assert.doesNotMatch(stdout, /FAILED/);
}

test('a file that mostly waits runs beside the others', () => runTogether(['works', 'works', 'waits'], 0));

test('further files start while the CPUs are idle', () => runTogether(['works', 'works', 'works'], 1));

test('a selection without files fails', () => {
  mkdirSync(join(folder, 'empty'));
  const { status, stderr } = runner(['empty']);
  assert.equal(status, 1);
  assert.match(stderr, /no test files/);
});
