// A host for the portable archive: a chroot without our libraries. Only for the namespaces of tests/archive/run.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Process } from '../integration/lib/cluster.mjs';
import { ROOT } from '../integration/lib/paths.mjs';

const { RAFTOGRAM_ARCHIVE: ARCHIVE, RAFTOGRAM_ARCHIVE_SCRATCH: SCRATCH, RAFTOGRAM_ARCHIVE_ROOT: SYSTEM } = process.env;
assert.ok(SCRATCH, 'run this through tests/archive/run');

const tool = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' });

export class Host {
  constructor(name) {
    this.scratch = join(SCRATCH, name);
    this.root = join(this.scratch, 'root');
    for (const folder of ['root', 'upper', 'work']) mkdirSync(join(this.scratch, folder), { recursive: true });
    if (SYSTEM) {
      tool(
        'mount',
        '-t',
        'overlay',
        'overlay',
        '-o',
        `lowerdir=${SYSTEM},upperdir=${this.scratch}/upper,workdir=${this.scratch}/work`,
        this.root,
      );
    } else {
      this.addBusyBox();
    }
    for (const folder of ['/proc', '/dev', '/tmp', '/root']) mkdirSync(this.path(folder), { recursive: true });
    chmodSync(this.path('/tmp'), 0o1777);
    tool('mount', '-t', 'proc', 'proc', this.path('/proc'));
    tool('mount', '--rbind', '/dev', this.path('/dev'));
    for (const folder of ['/etc/ssl', '/etc/pki', '/etc/resolv.conf'])
      rmSync(this.path(folder), { recursive: true, force: true });
    this.write('/etc/resolv.conf', 'nameserver 127.0.0.1\n');
  }

  addBusyBox() {
    const busybox = join(ROOT, 'build-tools/bin/busybox-static');
    mkdirSync(this.path('/bin'));
    copyFileSync(busybox, this.path('/bin/busybox'));
    for (const name of execFileSync(busybox, ['--list'], { argv0: 'busybox', encoding: 'utf8' }).trim().split('\n')) {
      if (name !== 'busybox') symlinkSync('busybox', this.path(`/bin/${name}`));
    }
    this.write('/etc/passwd', 'root:x:0:0::/root:/bin/sh\n');
    this.write('/etc/group', 'root:x:0:\n');
  }

  path(inside) {
    return join(this.root, inside);
  }

  read(inside) {
    return readFileSync(this.path(inside), 'utf8');
  }

  write(inside, content, mode = 0o644) {
    mkdirSync(dirname(this.path(inside)), { recursive: true });
    writeFileSync(this.path(inside), content, { mode });
  }

  unpack(inside) {
    mkdirSync(this.path(inside), { recursive: true });
    tool('tar', '-C', this.path(inside), '--strip-components', '1', '-xzf', ARCHIVE);
  }

  // The arguments of `env` that run a shell script on the host.
  command(script, { user = '0:0', env = {} } = {}) {
    const variables = Object.entries({ PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root', ...env });
    return [
      '-i',
      ...variables.map((pair) => pair.join('=')),
      '/usr/sbin/chroot',
      `--userspec=${user}`,
      this.root,
      '/bin/sh',
      '-ec',
      script,
    ];
  }

  // Checks the exit code, and resolves to all output.
  async sh(script, { code = 0, ...options } = {}) {
    const result = await new Promise((done) => {
      execFile('env', this.command(script, options), (error, stdout, stderr) =>
        done({ code: error?.code ?? 0, text: stdout + stderr }),
      );
    });
    assert.equal(result.code, code, `${script}: ${result.text}`);
    return result.text;
  }

  start(name, script, options) {
    return new Process(name, this.command(script, options), { program: 'env' });
  }

  // The programs and libraries that a process has mapped, by their paths on the host.
  codeOf({ child }) {
    const lines = readFileSync(`/proc/${child.pid}/maps`, 'utf8').matchAll(/ r-xp \S+ \S+ \S+ +(\/.*)/g);
    return [...lines].map(([, path]) => path.slice(this.root.length));
  }
}
