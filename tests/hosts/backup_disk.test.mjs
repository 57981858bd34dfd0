// A host on a private network, with its backups on a second disk. First the host is lost, and then the disk.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CONFIG, tool } from './lib/host.mjs';
import { printed, recipe } from './lib/manual.mjs';
import { Network, PASSWORD } from './lib/network.mjs';
import { download, texts, waitUntilReady } from './lib/operator.mjs';

const BACKUPS = '/var/lib/raftogram-backups';
const restore = (heading) => recipe('operate/restore', heading);

const network = await Network.start('disk');
const disk = join(network.dir, 'disk');
let host = await network.addHost('chat.example.com', 1);
let shell = host.login();

// A container has no block devices, so the disk is a folder.
async function mountDisk() {
  await host.shutDown();
  for (const folder of [disk, host.path('/mnt/disk')]) mkdirSync(folder, { recursive: true });
  tool('mount', '--bind', disk, host.path('/mnt/disk'));
  host.write('/etc/fstab', `/mnt/disk ${BACKUPS} none bind,nofail 0 0\n`);
  await host.boot();
  await host.asRoot(`mountpoint ${BACKUPS}`);
}

network.step('backup.md: backups go to a second disk', async () => {
  const steps = await shell.type('/srv/archive/bin/raftogramctl init cluster node1=chat.example.com');
  await shell.type(printed(steps, /^sudo /));
  await shell.type(
    `${printed(steps, /^raftogramctl login/).replace('USER', 'alice')} -invite-file cluster/node1/setup-code`,
    { input: PASSWORD },
  );
  await mountDisk();
  await shell.type(recipe('operate/backup', 'Setting up')[3]);
  await shell.type('raftogramctl create general; raftogramctl send general "On the disk"; raftogramctl backup now');
  await shell.type(recipe('operate/backup', 'What to keep besides the bucket')[0]);
});

network.step('restore.md: a drill beside the running node leaves nothing behind', async () => {
  assert.match(await shell.type(restore('Rehearsing a restore')[0]), /^accounts +1$[^]*^The backup is whole/m);
  assert.equal(await host.asRoot(`find /var/tmp -name 'raftogram-drill-*'; find ${BACKUPS} ! -user raftogram`), '');
});

// sysown/proxysql#4893
network.step('what root does to the backups leaves no file that the node cannot use', async () => {
  assert.match(await shell.type(`raftogramctl backup list -config ${CONFIG}`, { code: 1 }), /run this with sudo/);
  // Only damage makes `verify` write.
  await host.asRoot(`find ${BACKUPS}/*/* -type f ! -path '*/catalog/*' ! -path '*/notes/*' -exec truncate -s 20 {} +`);
  assert.match(await shell.type(recipe('operate/backup', 'Backups')[1], { code: 1 }), /0 of \d+ backups are intact/);
  assert.equal(await host.asRoot(`find ${BACKUPS} ! -user raftogram`), '');
  // The repair stores a backup, which would be kept too if it came during the next steps.
  await shell.type('raftogramctl backup now');
  assert.match(await shell.type(recipe('operate/backup', 'Erased data')[0]), /^removed [1-9]\d*, kept 1,/m);
  assert.equal(await host.asRoot(`find ${BACKUPS} ! -user raftogram`), '');
  await shell.type(
    `for FILE in own.backup /tmp/other.backup; do sudo raftogramctl backup fetch latest $FILE -config ${CONFIG}; done`,
  );
  assert.equal(await shell.type('stat -c "%U %a" own.backup /tmp/other.backup'), 'ops 600\nroot 600\n');
});

network.step(
  'restore.md: the disk moves to a new host, where the user has another id and the service starts too early',
  async () => {
    const [kept, oldUser, oldSeries] = [
      host.fileOfOperator('cluster.tar.gz'),
      await shell.type('id -u raftogram'),
      (await shell.json('raftogramctl backup series')).series,
    ];
    await host.lose();
    host = await network.addHost('chat.example.com', 2);
    shell = host.login();
    await host.receive('cluster.tar.gz', kept);
    const [install, , fetchAndStart, logIn] = restore('After the loss of a host');
    await host.asRoot('useradd --system other');
    await shell.type(await download(host, install));
    assert.notEqual(await shell.type('id -u raftogram'), oldUser);
    await mountDisk(); // with a reboot, which starts the service
    await shell.type(`sudo chown -R raftogram: ${BACKUPS}`);
    assert.match(
      await host.asRoot(`runuser -u raftogram -- raftogram -config ${CONFIG}`, { code: 1 }),
      /does not bootstrap/,
    );

    await host.asRoot(fetchAndStart);
    assert.match(
      await shell.type(logIn.with('-ca system', '-ca ~/cluster/ca.pem'), { input: PASSWORD }),
      /backup \d+-/,
    );
    assert.deepEqual(await texts(shell, 'general'), ['On the disk']);

    await shell.type(restore('Deleting the old backups')[0].with('OLD_ID', oldSeries));
    assert.match(
      await shell.type(`sudo raftogramctl backup list -cluster ${oldSeries} -config ${CONFIG}`, { code: 1 }),
      /has no backups here/,
    );
  },
);

network.step('after a reboot with the disk dead, the chat starts, and backups fail', async () => {
  host.write('/etc/fstab', `/mnt/dead ${BACKUPS} ext4 nofail 0 0\n`);
  await host.reboot();
  await host.asRoot(`systemctl start ${BACKUPS}`, { code: 1 });
  assert.equal(await host.property('ActiveState'), 'active');
  await waitUntilReady(host, { isAcme: false });
  await shell.type('raftogramctl send general "Without the disk"');
  assert.match(await shell.type('raftogramctl backup now', { code: 3 }), /not mounted/);
});
