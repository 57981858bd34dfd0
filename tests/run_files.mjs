// Runs the test files of a folder and its subfolders side by side, the longest ones first.
//
//   node ../run_files.mjs [--jobs N] [--quick | --long] [--shard K/N] [FILE | FOLDER...]
//
// Run it in that folder. It takes all files by default, and with --shard every Nth of them by name, from the Kth on.
//
// A file is long if its opening comment has a line "// Long: REASON", and quick otherwise. `./do test` runs the quick
// ones, which may use only what it installs. A file whose reason says that it "waits" needs little CPU time, so N - 1
// such files run beside the N others. While the CPUs are idle, further files start, up to 3 N in all, unless N is 1.
//
// A file that fails is run once more, alone and after the others: on a busy machine a test of real processes may fail
// by its deadlines. What fails twice fails the run. There is no second try for a file that notes a fault which no busy
// machine explains (integration/lib/faults.mjs), nor when many files fail.
//
// $RAFTOGRAM_SECOND_TRIES names a file that gets a line for each test that passed only at its second try, and
// $RAFTOGRAM_FILE_TIMES one that gets the seconds and the path of each file.
import { spawn } from 'node:child_process';
import { appendFileSync, existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, cpus, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const JOBS = 3;
const IDLE_CHECK_MS = 400;
const IDLE_SHARE_MIN = 0.2;
const FILE_MS_MAX = 15 * 60 * 1000;
const SECOND_TRIES_MAX = 6;
const REPORTS = /ERROR: (Address|Leak)Sanitizer|WARNING: ThreadSanitizer|runtime error: /;

const scratch = mkdtempSync(join(tmpdir(), 'raftogram-run-'));
const running = new Set();

// With extra CAs, each start of Node.js parses all its certificates, which takes 0.2 s. Only a test that downloads
// packages needs them.
const { NODE_EXTRA_CA_CERTS, ...environment } = process.env;
environment.DOWNLOAD_CA_CERTS ??= NODE_EXTRA_CA_CERTS;

let chargedTicks = 0;
// The CPU time of the files that have ended since the last call, with the processes that they have waited for.
function takeCpuSeconds() {
  const stat = readFileSync('/proc/self/stat', 'latin1');
  const [user, system] = stat.slice(stat.lastIndexOf(')') + 2).split(' ').slice(13).map(Number);
  const ticks = user + system - chargedTicks;
  chargedTicks += ticks;
  return ticks / 100;
}

// A process and all that it has started.
function family(pid) {
  const parents = readdirSync('/proc').filter((name) => /^\d+$/.test(name)).flatMap((name) => {
    try {
      const stat = readFileSync(`/proc/${name}/stat`, 'latin1');
      return [[Number(name), Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1])]];
    } catch {
      return []; // it has ended
    }
  });
  const all = [pid];
  for (const one of all) all.push(...parents.filter(([, parent]) => parent === one).map(([child]) => child));
  return all;
}

function kill(child) {
  for (const pid of family(child.pid)) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // it has ended
    }
  }
}

// The tests that failed, from TAP: [{name, text}]. Suites that failed by their tests are left out.
function failures(tap) {
  const names = [];
  const found = [];
  const lines = tap.split('\n');
  lines.forEach((line, i) => {
    const [, indent, name] = /^( *)# Subtest: (.*)$/.exec(line) ?? [];
    if (name !== undefined) names.splice(indent.length / 4, Infinity, name);
    const [, space] = /^( *)not ok \d+/.exec(line) ?? [];
    if (space === undefined) return;
    const block = lines.slice(i + 1, lines.indexOf(`${space}  ...`, i) + 1);
    if (block.some((text) => /failureType: 'subtestsFailed'/.test(text))) return;
    found.push({ name: names.slice(0, space.length / 4 + 1).join(' > '), text: block.join('\n') });
  });
  return found;
}

function run(file) {
  const faultsPath = join(scratch, `${encodeURIComponent(file)}.faults`);
  const since = Date.now();
  const child = spawn(process.execPath, ['--test-reporter=tap', file],
    { stdio: ['ignore', 'pipe', 'pipe'], env: { ...environment, RAFTOGRAM_TEST_FAULTS: faultsPath } });
  running.add(child);
  let output = '';
  let isLate = false;
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8');
    stream.on('data', (text) => { output += text; });
  }
  const timer = setTimeout(() => { isLate = true; kill(child); }, FILE_MS_MAX);
  return new Promise((done) => {
    child.on('close', (code) => {
      clearTimeout(timer);
      running.delete(child);
      const faults = existsSync(faultsPath) ? readFileSync(faultsPath, 'utf8') : '';
      const failed = failures(output);
      if (isLate) {
        const last = output.split('\n').filter((line) => /^ *((not )?ok|# Subtest)/.test(line)).slice(-5);
        failed.push({ name: 'the file', text: `  it was not done after ${FILE_MS_MAX / 60000} minutes; last:\n${last.join('\n')}` });
      }
      if (code !== 0 && failed.length === 0) failed.push({ name: 'the file', text: output.split('\n').slice(-60).join('\n') });
      const result = { file, failed, faults, hasFault: faults !== '' || REPORTS.test(output), isPassed: code === 0 && faults === '' };
      tell(result, (Date.now() - since) / 1000, /^# pass (\d+)$/m.exec(output)?.[1] ?? 0);
      rmSync(faultsPath, { force: true });
      done(result);
    });
  });
}

function tell({ file, failed, faults, isPassed }, seconds, count) {
  console.log(`${isPassed ? 'ok    ' : 'FAILED'} ${seconds.toFixed(1).padStart(6)} s  ${file} (${count} passed, ${takeCpuSeconds().toFixed(1)} s of CPU time)`);
  if (process.env.RAFTOGRAM_FILE_TIMES) appendFileSync(process.env.RAFTOGRAM_FILE_TIMES, `${seconds.toFixed(1)} ${resolve(file)}\n`);
  if (isPassed) return;
  for (const { name, text } of failed) console.log(`\n  ${file}: ${name}\n${text}`);
  if (faults) console.log(`\n  ${file} noted what must not happen on any machine:\n${faults}`);
}

// Returns a function that gives the share of the CPUs' time that was idle since its last call.
function watchIdleShare() {
  const read = () => ({ at: performance.now(), idle: cpus().reduce((sum, { times }, _, all) => sum + times.idle / all.length, 0) });
  let last = read();
  return () => {
    const before = last;
    last = read();
    return (last.idle - before.idle) / (last.at - before.at);
  };
}

// In a container, the idle CPUs may be those of the host.
function mayUseAllCpus() {
  const quotas = ['/sys/fs/cgroup/cpu.max', '/sys/fs/cgroup/cpu/cpu.cfs_quota_us'].filter((path) => existsSync(path));
  return availableParallelism() >= cpus().length && !quotas.some((path) => /^\d/.test(readFileSync(path, 'utf8')));
}

async function runAll(files, jobs) {
  const results = [];
  const idle = files.filter(mostlyWaits);
  const busy = files.filter((file) => !idle.includes(file));
  const filesMax = jobs > 1 && mayUseAllCpus() ? 3 * jobs : 0;
  const extras = [];
  const idleShare = watchIdleShare();
  const timer = setInterval(() => {
    const file = idleShare() >= IDLE_SHARE_MIN && running.size < filesMax && (idle.shift() ?? busy.shift());
    if (file) extras.push(run(file));
  }, IDLE_CHECK_MS);
  await Promise.all(Array.from({ length: 2 * jobs - 1 }, async (_, lane) => {
    for (const queue of lane < jobs ? [busy, idle] : [idle]) {
      while (queue.length > 0) results.push(await run(queue.shift()));
    }
  }));
  clearInterval(timer);
  return [...results, ...await Promise.all(extras)].filter(({ isPassed }) => !isPassed);
}

function testFiles(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : testFiles(path);
    return path.endsWith('.test.mjs') ? [path] : [];
  });
}

const isLong = (file) => /^(\/\/.*\n)*\/\/ Long: \S/.test(readFileSync(file, 'utf8'));
const mostlyWaits = (file) => /^(\/\/.*\n)*\/\/ Long: .*\bwaits\b/.test(readFileSync(file, 'utf8'));

// Among the long files, and among the quick ones, the size of a file says well enough how long it takes.
const longestFirst = (a, b) => isLong(b) - isLong(a) || statSync(b).size - statSync(a).size;

// True if it passed then.
async function tryAgain({ file, failed }) {
  console.log(`\n${file} once more, alone`);
  const { isPassed } = await run(file);
  for (const { name } of isPassed ? failed : []) {
    const line = `passed only at the second try: ${file}: ${name}`;
    console.log(line);
    if (process.env.RAFTOGRAM_SECOND_TRIES) appendFileSync(process.env.RAFTOGRAM_SECOND_TRIES, `${line}\n`);
  }
  return isPassed;
}

process.on('exit', () => {
  running.forEach(kill);
  rmSync(scratch, { recursive: true, force: true });
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));

const { values: options, positionals: paths } = parseArgs({
  options: { jobs: { type: 'string', default: `${JOBS}` }, quick: { type: 'boolean' }, long: { type: 'boolean' },
    shard: { type: 'string', default: '1/1' } },
  allowPositionals: true,
});
const chosen = (paths.length > 0 ? paths : ['.'])
  .flatMap((path) => (statSync(path).isDirectory() ? testFiles(path).sort(longestFirst) : [path]))
  .filter((file) => !(isLong(file) ? options.quick : options.long));
const [shard, shards] = options.shard.split('/').map(Number);
const names = [...chosen].sort();
const files = chosen.filter((file) => names.indexOf(file) % shards === shard - 1);
if (files.length === 0) {
  console.error(`no test files in ${process.cwd()} match: ${process.argv.slice(2).join(' ')}`);
  process.exit(1);
}
const failed = await runAll(files, Number(options.jobs));
const lost = failed.filter(({ hasFault }) => hasFault);
if (failed.length > SECOND_TRIES_MAX) lost.splice(0, Infinity, ...failed);
for (const result of failed) {
  if (!lost.includes(result) && !await tryAgain(result)) lost.push(result);
}
console.log(lost.length === 0 ? `\nall ${files.length} files passed` : `\nfailed: ${lost.map(({ file }) => file).join(', ')}`);
process.exitCode = lost.length === 0 ? 0 : 1;
