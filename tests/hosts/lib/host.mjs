// A Debian host that boots systemd, and the shells of its users. Only for the namespaces of tests/hosts/run.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Hopeless, Process, until } from '../../integration/lib/cluster.mjs';
import { entries } from '../../integration/lib/log.mjs';

export const { RAFTOGRAM_HOSTS: SCRATCH } = process.env;
assert.ok(SCRATCH, 'run this through tests/hosts/run');
const CGROUPS = process.env.RAFTOGRAM_HOSTS_CGROUPS.split('\n');
const COMMAND_MS_MAX = 150_000;
// They would only use CPU time.
const MASKED = [
  'apt-daily.timer',
  'apt-daily-upgrade.timer',
  'dpkg-db-backup.timer',
  'e2scrub_all.timer',
  'e2scrub_reap.service',
  'console-getty.service',
  'systemd-logind.service',
  'ldconfig.service',
  'systemd-journal-catalog-update.service',
];

export const OPERATOR = 'ops';
export const CONFIG = '/etc/raftogram/raftogram.yaml';
export const tool = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' });
export const markOf = (block) => join(SCRATCH, 'typed', encodeURIComponent(block.id));

// One login. Like a terminal, it keeps its directory from one command to the next.
class Shell {
  constructor(host, user) {
    Object.assign(this, { host, user, directory: '' });
  }

  // Runs text or a block of the manual, up to the first command that fails. Checks the exit code, unless `code` is
  // null, and resolves to all output. An editor saves `edited`.
  async type(commands, { code = 0, input = '', edited } = {}) {
    if (commands.id) writeFileSync(markOf(commands), '');
    if (edited !== undefined) this.host.write('/srv/edited', `${edited}`);
    const script = `exec 2>&1; umask 077; cd ${this.directory}; export SUDO_EDITOR='cp /srv/edited'; set -eo pipefail\n${commands}\nprintf '\\0%q' "$PWD"`;
    const { error, stdout, stderr } = await new Promise((done) => {
      const { stdin } = execFile(
        'nsenter',
        ['-t', this.host.pid, '-a', '-r', '-w', 'runuser', '-l', this.user, '-c', script],
        {
          env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' },
          timeout: COMMAND_MS_MAX,
          killSignal: 'SIGKILL',
          maxBuffer: 1 << 26,
        },
        (...results) => done({ error: results[0], stdout: results[1], stderr: results[2] }),
      );
      stdin.on('error', () => {}).end(input);
    });
    const [text, directory = this.directory] = stdout.split('\0');
    this.directory = directory;
    const actual = error ? (error.code ?? 'a timeout') : 0;
    assert.ok(
      code === null || actual === code,
      `${this.user}@${this.host.name} got ${actual}, not ${code}, from:\n${commands}\n${text}${stderr}`,
    );
    return text;
  }

  async json(command) {
    return JSON.parse(await this.type(`${command} -o json 2>/dev/null`));
  }
}

export class Host {
  // As on a hardened server, the operator's home is private, and the umask is 077, also through sudo.
  constructor(network, name, address) {
    Object.assign(this, { network, name, address, id: `${network.name}-${address.split('.')[3]}` });
    const folder = join(network.dir, this.id);
    this.root = join(folder, 'root');
    for (const part of ['root', 'upper', 'work']) mkdirSync(join(folder, part), { recursive: true });
    tool(
      'mount',
      '-t',
      'overlay',
      'overlay',
      '-o',
      `lowerdir=${SCRATCH}/system,upperdir=${folder}/upper,workdir=${folder}/work`,
      this.root,
    );
    tool('chroot', this.root, 'useradd', '--create-home', '--key', 'HOME_MODE=0700', '--shell', '/bin/bash', OPERATOR);
    this.write('/etc/sudoers.d/operator', `Defaults umask=0077\n${OPERATOR} ALL=(ALL:ALL) NOPASSWD: ALL\n`, 0o440);
    const [hostname] = name.split('.');
    this.write('/etc/hostname', `${hostname}\n`);
    this.write('/etc/hosts', `127.0.0.1 localhost\n127.0.1.1 ${hostname}\n`);
    rmSync(this.path('/etc/resolv.conf'), { force: true });
    this.write('/etc/resolv.conf', `nameserver ${network.address}\n`);
    appendFileSync(this.path('/etc/ssl/certs/ca-certificates.crt'), network.trusted);
    for (const unit of MASKED) symlinkSync('/dev/null', this.path(`/etc/systemd/system/${unit}`));

    this.write('/root/.ssh/authorized_keys', readFileSync(`${network.sshKey}.pub`));
    this.write(`/home/${OPERATOR}/.ssh/id_ed25519`, readFileSync(network.sshKey), 0o600);
    this.write('/etc/ssh/ssh_known_hosts', `* ${this.read('/etc/ssh/ssh_host_ed25519_key.pub')}`);
    tool('chroot', this.root, 'chown', '-R', `${OPERATOR}:`, `/home/${OPERATOR}`);

    tool('ip', 'netns', 'add', this.id);
    this.ip('link', 'set', 'lo', 'up');
    tool(
      'ip',
      'link',
      'add',
      this.id,
      'master',
      'bridge0',
      'up',
      'type',
      'veth',
      'peer',
      'name',
      'eth0',
      'netns',
      this.id,
    );
    this.ip('link', 'set', 'eth0', 'up');
    this.connect();
    for (const cgroup of CGROUPS) mkdirSync(join(cgroup, this.id));
  }

  ip(...words) {
    tool('ip', '-n', this.id, ...words);
  }

  connect() {
    this.ip('address', 'add', `${this.address}/24`, 'dev', 'eth0');
  }

  disconnect() {
    this.ip('address', 'flush', 'dev', 'eth0');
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

  // Gives the operator a file, as scp would.
  async receive(name, content) {
    this.write(`/home/${OPERATOR}/${name}`, content, 0o600);
    await this.asRoot(`chown ${OPERATOR}: /home/${OPERATOR}/${name}`);
  }

  fileOfOperator(name) {
    return readFileSync(this.path(`/home/${OPERATOR}/${name}`));
  }

  login(user = OPERATOR) {
    return new Shell(this, user);
  }

  asRoot(commands, options) {
    return this.login('root').type(commands, options);
  }

  async boot() {
    this.boots = (this.boots ?? 0) + 1;
    const cgroups = CGROUPS.map((cgroup) => join(cgroup, this.id, `${this.boots}`));
    const enter = cgroups.map((cgroup) => `mkdir '${cgroup}'; echo $$ >'${cgroup}/cgroup.procs'; `).join('');
    this.nspawn = Object.assign(
      new Process(
        this.name,
        [
          '-ec',
          `${enter}exec "$@"`,
          'sh',
          'unshare',
          '--mount',
          'systemd-nspawn',
          '--quiet',
          '--boot',
          `--directory=${this.root}`,
          `--machine=${this.id}`,
          '--register=no',
          '--keep-unit',
          `--network-namespace-path=/run/netns/${this.id}`,
          '--resolv-conf=off',
          '--timezone=off',
          '--link-journal=no',
          '--console=passive',
        ],
        { program: 'sh' },
      ),
      { mayCrash: true },
    );
    await until(
      `${this.name} to boot`,
      async () => {
        if (!this.nspawn.isRunning) throw new Hopeless(`systemd-nspawn has ended: ${this.nspawn.stderr}`);
        const { pid } = this.nspawn.child;
        this.pid = tool('pgrep', '-x', '-P', `${pid}`, 'systemd').trim();
        return /^(running|degraded)$/m.test(await this.asRoot('systemctl is-system-running --wait', { code: null }));
      },
      { timeout: 120_000, every: 250 },
    );
    return this;
  }

  async shutDown() {
    await this.asRoot('systemctl poweroff', { code: null });
    await until(`${this.name} to shut down`, () => !this.nspawn.isRunning, { timeout: 90_000, every: 100 });
  }

  async reboot() {
    await this.shutDown();
    await this.boot();
  }

  // Cuts the power.
  async lose() {
    if (!this.nspawn?.isRunning) return;
    process.kill(Number(this.pid), 'SIGKILL');
    await this.nspawn.exited;
  }

  async property(name) {
    return (await this.asRoot(`systemctl show --value -p ${name} raftogram`)).trim();
  }

  journal() {
    return this.asRoot('journalctl --boot -u raftogram -o cat');
  }

  // The node's log since the boot.
  async log() {
    return entries(await this.journal());
  }

  event(name) {
    return until(`${this.name} to log ${name}`, async () => (await this.log()).find(({ event }) => event === name), {
      timeout: 120_000,
      every: 500,
    });
  }
}
