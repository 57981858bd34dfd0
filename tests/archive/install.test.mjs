// The archive's `install`, from an empty host to https://, through upgrades, to its removal. The host has no
// systemd, so the test starts what the unit names. tests/hosts/install.test.mjs has the service.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readlinkSync, rmSync, statSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { Dns, Pebble, ask } from '../integration/acme/pebble.mjs';
import { Authority } from '../integration/lib/certificates.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { Host } from './host.mjs';

const UNIT = '/usr/local/lib/systemd/system/raftogram.service';
const SUSE_CAS = '/etc/ssl/ca-bundle.pem';

describe('install', () => {
  const host = new Host('install');
  let dns;
  let pebble;
  let node;
  let first;

  const link = (name) => readlinkSync(host.path(`/opt/raftogram/${name}`));
  const versions = () =>
    readdirSync(host.path('/opt/raftogram'))
      .filter((name) => !['current', 'previous'].includes(name))
      .sort();
  const configuration = () => host.sh('cd /etc/raftogram && find . -type f | sort | xargs sha256sum');
  const ctl = (words) => host.sh(`raftogramctl ${words} -timeout 30s`);

  async function startService() {
    const user = (await host.sh('echo "$(id -u raftogram):$(id -g raftogram)"')).trim();
    node = host.start('node1', `cd /var/lib/raftogram && exec ${/^ExecStart=(.*)/m.exec(host.read(UNIT))[1]}`, {
      user,
    });
  }

  function upgradeTo(version, options) {
    host.write('/root/archive/VERSION', `${version}\n`);
    return host.sh('/root/archive/install', options);
  }

  before(async () => {
    const authority = new Authority(host.scratch);
    dns = await Dns.start();
    await dns.point('chat.test', '127.0.0.1');
    pebble = await Pebble.start({ authority, dns, httpPort: 80, lifetimeS: 90 * 86400 });
    host.write('/etc/hosts', '127.0.0.1 localhost chat.test\n');
    host.write('/root/acme-ca.pem', authority.pem);
    host.unpack('/root/archive');
    first = host.read('/root/archive/VERSION').trim();
  });
  after(() => Promise.all([node, dns?.process, pebble?.process].map((process) => process?.stop())));

  test('refuses, and changes nothing, beside another installation or with wrong arguments', async () => {
    const refuses = async (script, pattern, options) =>
      assert.match(await host.sh(script, { code: 1, ...options }), pattern);
    host.write('/tmp/debian/dpkg-query', '#!/bin/sh\necho installed\n', 0o755);
    await refuses(
      'PATH=/tmp/debian:$PATH /root/archive/install',
      /the Debian package raftogram is installed.*Do not purge/,
    );
    host.write('/usr/local/bin/raftogram', 'built from source');
    await refuses('/root/archive/install', /another installation.*: \/usr\/local\/bin\/raftogram$/m);
    rmSync(host.path('/usr/local/bin/raftogram'));
    await refuses('/root/archive/install /root', /has no raftogram.yaml/);
    await refuses(
      'cd /tmp && /root/archive/bin/raftogramctl init -in-place c a=chat.test && /root/archive/install c/a',
      /not for the service/,
    );
    await refuses(
      'cd /tmp && /root/archive/bin/raftogramctl init d a=chat.test && ln -s /etc/passwd d/a/x && /root/archive/install d/a',
      /only plain files.*\.\/x/,
    );
    for (const change of ['chown 1000', 'chmod 775']) {
      await refuses(
        `mkdir -p /opt/raftogram && ${change} /opt/raftogram && /root/archive/install`,
        /others than root can write/,
      );
      rmSync(host.path('/opt/raftogram'), { recursive: true });
    }
    await refuses('/root/archive/install --uninstall', /no archive is installed/);
    for (const words of ['--purge', '--no-start', '--no-start --uninstall'])
      await refuses(`/root/archive/install ${words}`, /^usage/, { code: 2 });
    await host.sh('cp /root/archive/install /tmp/');
    await refuses('/tmp/install', /only root/, { user: '1000:1000' });
    assert.ok(!existsSync(host.path('/opt/raftogram')));
  });

  test('creates the user, and says how to start without systemd', async () => {
    if (!existsSync(host.path('/usr/sbin/useradd'))) {
      // Debian's BusyBox has no adduser. These stand for Alpine's.
      assert.match(await host.sh('/root/archive/install', { code: 1 }), /neither useradd nor adduser/);
      host.write(
        '/sbin/addgroup',
        '#!/bin/sh\n[ "$*" = "-S raftogram" ] && echo raftogram:x:101: >>/etc/group\n',
        0o755,
      );
      host.write(
        '/sbin/adduser',
        '#!/bin/sh\n[ "$1" = -S ] && echo raftogram:x:100:101::/:/bin/false >>/etc/passwd\n',
        0o755,
      );
    }
    const text = await host.sh('umask 077 && /root/archive/install');
    assert.match(text, /does not run systemd[^]*\/usr\/local\/bin\/raftogram -config/);
    assert.match(text, /no CA certificates/);
    assert.equal(
      await host.sh('stat -c "%U %a" /var/lib/raftogram /var/lib/raftogram-backups'),
      'raftogram 700\nraftogram 700\n',
    );
    await host.sh('raftogramctl -version', { user: '1000:1000' });
    host.write('/opt/raftogram/0.2/VERSION', `${first}\n`); // as if the operator had unpacked it there
    await host.sh('/opt/raftogram/current/install --uninstall');
    assert.deepEqual(versions(), ['0.2']);
    await host.sh('rm -r /opt/raftogram/0.2 && /root/archive/install');
  });

  test('releases its lock if nobody reads its output, as behind head', async () => {
    await host.sh('mkfifo /tmp/pipe && exec 3<>/tmp/pipe 4>/tmp/pipe 3<&- && ! /root/archive/install >&4');
    assert.deepEqual(versions(), [first]);
  });

  test('configures a node with the command that init prints', async () => {
    host.write(SUSE_CAS, host.read('/root/acme-ca.pem') + pebble.root);
    const steps =
      await host.sh(`cd /root/archive && bin/raftogramctl init -acme admin@example.com ~/cluster node1=chat.test \\
      -acme-directory https://127.0.0.1:${pebble.port}/dir`);
    const [, command] = /^ +sudo (.*) # on chat.test$/m.exec(steps);
    assert.match(
      await host.sh(`umask 0 && ${command}`),
      /^raftogram .* is installed[^]*it needs the ambient capability CAP_NET_BIND_SERVICE/,
    );
    for (const name of readdirSync(host.path('/etc/raftogram'), { recursive: true })) {
      const { uid, mode } = statSync(host.path(`/etc/raftogram/${name}`));
      assert.deepEqual([name, uid, mode & 0o027], [name, 0, 0]);
    }
    await startService();
    await until(
      'the node',
      async () => (await ask('https://127.0.0.1/readyz', { rejectUnauthorized: false })).status === 200,
    );
  });

  test('can be repeated, but never replaces the configuration', async () => {
    const before = await configuration();
    await host.sh('/root/archive/install /root/cluster/node1');
    await ctl('init /root/second node1=chat.test');
    assert.match(await host.sh('/root/archive/install /root/second/node1', { code: 1 }), /exists and differs/);
    assert.equal(await configuration(), before);
    assert.deepEqual(versions(), [first]);
  });

  test('upgrades beside a running node, and keeps the version that it runs', async () => {
    const before = await configuration();
    await upgradeTo('8.0.0-a');
    await upgradeTo('9.0.0-b');
    assert.deepEqual(
      [link('current'), link('previous'), versions()],
      ['9.0.0-b', '8.0.0-a', [first, '8.0.0-a', '9.0.0-b']],
    );
    assert.ok(
      host.codeOf(node).every((path) => path.startsWith(`/opt/raftogram/${first}/`) && !path.endsWith('(deleted)')),
    );
    assert.equal(await configuration(), before);
  });

  test('does not switch to a damaged archive', async () => {
    host.write('/root/archive/lib/raftogram/libz.so.1', 'cut off');
    assert.match(await upgradeTo('9.1.0-c', { code: 1 }), /is damaged/);
    assert.deepEqual([link('current'), versions()], ['9.0.0-b', [first, '8.0.0-a', '9.0.0-b']]);
  });

  test('the node gets its certificate by ACME, and serves https://', async () => {
    const page = await until(
      'a trusted certificate',
      () => ask('https://127.0.0.1/', { ca: pebble.root, headers: { host: 'chat.test' } }),
      { timeout: 90000, every: 200 },
    );
    assert.equal(page.status, 200);
    await host.sh(
      "echo 'long enough' | raftogramctl login alice -addr chat.test:9000 -ca system -invite-file /root/cluster/node1/setup-code",
    );
    await ctl('create general');
    await ctl('send general Kept');
  });

  test('goes back to the previous version, which has the data after a restart', async () => {
    assert.equal((await node.stop()).code, 0);
    await host.sh('/opt/raftogram/previous/install');
    assert.deepEqual([link('current'), link('previous'), versions()], ['8.0.0-a', '9.0.0-b', ['8.0.0-a', '9.0.0-b']]);
    await startService();
    assert.match(await ctl('history general'), /Kept/);
    assert.ok(host.codeOf(node).includes('/opt/raftogram/8.0.0-a/lib/raftogram/raftogram'));
  });

  test('removes the programs once they have stopped, and keeps data and configuration', async () => {
    const before = await configuration();
    assert.match(await host.sh('/opt/raftogram/current/install --uninstall', { code: 1 }), /still running/);
    await node.stop();
    await host.sh('/opt/raftogram/current/install --uninstall');
    assert.equal(await host.sh('find /opt /usr/local -name "*raftogram*"'), '');
    assert.equal(await configuration(), before);
    assert.ok(existsSync(host.path('/var/lib/raftogram/store')));
  });

  test('keeps an installation in /usr/local as the previous version, also after an interruption', async () => {
    for (const program of ['raftogram', 'raftogramctl'])
      host.write(`/usr/local/bin/${program}`, `#!/bin/sh\necho ${program} 0.1.0\n`, 0o755);
    host.write('/usr/local/share/doc/raftogram/README.md', 'old manual');
    host.write(UNIT, 'old unit\n');
    host.unpack('/root/archive');
    // A mount point cannot be replaced.
    await host.sh(
      'cd /usr/local/bin && mount -o bind raftogram raftogram && ! /root/archive/install && [ -L raftogramctl ] && umount raftogram',
    );
    assert.match(await host.sh('/root/archive/install'), /To go back to 0\.1\.0-local-/);
    assert.doesNotMatch(await host.sh('raftogram -version'), /0\.1\.0/);
    assert.equal(
      await host.sh(
        '/opt/raftogram/previous/install >/dev/null 2>&1; raftogramctl; cat /usr/local/share/doc/raftogram/README.md',
      ),
      'raftogramctl 0.1.0\nold manual',
    );
    assert.match(host.read(UNIT), /^# Written by .*\nold unit\n$/);
    await host.sh('/opt/raftogram/current/install --uninstall');
    assert.equal(await host.sh('find /opt /usr/local -name "*raftogram*"'), '');
  });
});
