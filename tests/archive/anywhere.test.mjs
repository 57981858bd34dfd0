// Three nodes run from an unpacked archive, on a host that has none of their libraries and is laid out unlike Debian.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { Authority } from '../integration/lib/certificates.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { HookReceiver } from '../integration/lib/hook_receiver.mjs';
import { said, writeSlack } from '../integration/lib/imports.mjs';
import { Manager } from '../integration/lib/systemd.mjs';
import { Host } from './host.mjs';

const FOLDER = '/srv/my chat';
const RED_HAT_CAS = '/etc/pki/tls/certs/ca-bundle.crt';
// A zip as Windows writes it: one name in the code page 866, and one marked as UTF-8.
const ZIP = `
import pathlib, sys, zipfile
folder, path = map(pathlib.Path, sys.argv[1:])
with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as out:
    for file in folder.rglob("*.json"):
        out.write(file, str(file.relative_to(folder)).replace("да", "QQ"))
path.write_bytes(path.read_bytes().replace(b"QQ/2020", "да/2020".encode("cp866")))`;

// Every name has the address 127.0.0.1.
function startDns() {
  const socket = createSocket('udp4').bind(53, '127.0.0.1');
  return socket.on('message', (query, { port, address }) => {
    const end = query.indexOf(0, 12) + 5;
    const isA = query.readUInt16BE(end - 4) === 1;
    const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(isA), 0, 0, 0, 0]);
    const record = Buffer.from(isA ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1] : []);
    socket.send(Buffer.concat([header, query.subarray(12, end), record]), port, address);
  });
}

describe('an unpacked archive', () => {
  const host = new Host('anywhere');
  const nodes = {};
  let dns;
  let manager;
  let receiver;
  let receiverHost;

  const ctl = (words, options) => host.sh(`cd /root && raftogramctl ${words} -timeout 30s`, options);
  const start = (name, env) => {
    nodes[name] = host.start(name, `cd /root/cluster/${name} && exec raftogram -config raftogram.yaml`, {
      env: { RAFTOGRAM_WEBHOOKS__ALLOWED_HOSTS: `["${receiverHost}"]`, ...env },
    });
  };

  before(async () => {
    dns = startDns();
    const authority = new Authority(host.scratch);
    const { keyPem, certPem } = authority.issue('receiver', 'DNS:hooks.test');
    receiver = await HookReceiver.start({ key: keyPem, cert: certPem });
    receiverHost = receiver.host.replace('127.0.0.1', 'hooks.test');
    manager = new Manager(host.path('/tmp'));
    host.unpack(FOLDER);
    // The other names are in DNS. With this nsswitch.conf, glibc alone would find no name.
    host.write('/etc/hosts', '127.0.0.1 localhost\n127.0.0.11 one.test\n127.0.0.12 two.test\n');
    host.write(
      '/etc/nsswitch.conf',
      'hosts: absent [UNAVAIL=return] files dns\npasswd: absent [UNAVAIL=return] files\n',
    );
    host.write(
      '/usr/lib/ssl/openssl.cnf',
      'config_diagnostics = 1\nopenssl_conf = a\n[a]\nproviders = b\n[b]\nfips = c\n[c]\nactivate = 1\n',
    );
    await host.sh(`mkdir -p /usr/local/bin && ln -s '${FOLDER}'/bin/* /usr/local/bin/`);
    await ctl(
      'init -in-place cluster node1=one.test:7101,9101,8101 node2=two.test:7102,9102,8102 node3=three.test:7103,9103,8103',
    );
    host.write(RED_HAT_CAS, authority.pem + host.read('/root/cluster/ca.pem'));
    await manager.ready();
    start('node1', { NOTIFY_SOCKET: '/tmp/notify', WATCHDOG_USEC: '2000000' });
    start('node2');
    start('node3');
    await host.sh(`echo 'long enough' | raftogramctl login alice -addr one.test:9101,two.test:9102,three.test:9103 -ca system \\
      -invite-file /root/cluster/node1/setup-code -timeout 30s`);
    await ctl('create general');
  });

  after(async () => {
    await Promise.all(Object.values(nodes).map((node) => node.stop()));
    for (const server of [dns, manager, receiver]) server?.close();
  });

  test('runs only code of its own, under its own name', () => {
    const code = host.codeOf(nodes.node1);
    assert.ok(code.includes(`${FOLDER}/lib/raftogram/libc.so.6`), code.join());
    assert.deepEqual(
      code.filter((path) => !path.startsWith(`${FOLDER}/`)),
      [],
    );
    assert.equal(readFileSync(`/proc/${nodes.node1.child.pid}/comm`, 'utf8'), 'raftogram\n');
  });

  test('ignores the libraries that the environment names, and finds its examples', async () => {
    host.write('/tmp/libraries/libgrpc.so.29', 'not a library');
    const env = { LD_LIBRARY_PATH: '/tmp/libraries' };
    assert.match(await host.sh('raftogram', { env, code: 2 }), /\/srv\/my chat\/share\/doc\/raftogram\/examples/);
  });

  test('finds users in /etc/passwd', async () => {
    assert.match(await ctl("whoami -addr one.test:9101 -ca '~root/cluster/ca.pem'"), /alice/);
  });

  test("trusts the CAs of SSL_CERT_FILE in place of the host's", async () => {
    host.write('/tmp/other.pem', new Authority(host.scratch, 'other').pem);
    assert.match(await ctl('whoami', { env: { SSL_CERT_FILE: '/tmp/other.pem' }, code: 2 }), /no CA of -ca has signed/);
  });

  test('notifies systemd and its watchdog', async () => {
    await until(
      'the notifications',
      () => manager.told.some((line) => line.includes('READY=1')) && manager.count('WATCHDOG=1') > 0,
    );
  });

  test("delivers a hook to a name in DNS, with the host's CAs", async () => {
    await ctl(`hook add general mirror https://${receiverHost}/in`);
    await ctl("send general 'Hello from anywhere'");
    assert.match((await receiver.received('/in', 1))[0].body, /Hello from anywhere/);
  });

  test('imports a zip with names in other encodings, and finds its messages', async () => {
    const channels = {
      да: { messages: [said('ann', 1, 'invoice one')] },
      café: { messages: [said('ann', 2, 'invoice two')] },
    };
    execFileSync('python3', [
      '-c',
      ZIP,
      writeSlack(host.scratch, { users: ['ann'], channels }),
      host.path('/root/export.zip'),
    ]);
    await ctl('import slack export.zip');
    await until(
      'both hits',
      async () => /invoice one/.test(await ctl('search invoice')) && /invoice two/.test(await ctl('search invoice')),
    );
  });

  test('reads UTF-16 with the converter of the archive', async () => {
    host.write('/root/lines.txt', Buffer.from('\ufeffsaved as UTF-16: é😀\r\n', 'utf16le'));
    await ctl('send general -lines <lines.txt');
    assert.match(await ctl('history general'), /saved as UTF-16: é😀/);
  });

  test('takes backups, and executes itself again after a needless restore', async () => {
    await ctl('backup now');
    await host.sh('raftogramctl backup drill -config /root/cluster/node3/raftogram.yaml');
    await ctl('backup save saved.backup');
    await ctl('backup verify saved.backup');
    assert.equal((await nodes.node3.stop()).code, 0);
    await host.sh(
      'cd /root/cluster/node3 && rm -r data && raftogram -config raftogram.yaml -restore /root/saved.backup',
    );
    start('node3');
    await nodes.node3.event('restore_set_aside');
    await until('the history on node3', async () =>
      (await ctl('history general -addr three.test:9103 -forward')).includes('Hello from anywhere'),
    );
    assert.deepEqual(
      host.codeOf(nodes.node3).filter((path) => !path.startsWith(`${FOLDER}/`)),
      [],
    );
  });
});
