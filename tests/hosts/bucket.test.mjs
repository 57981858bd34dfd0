// The operator works from a laptop, over SSH: backup.md with a bucket from the start, the loss of the host, and the way
// back from the bucket and what the page says to keep.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { printed, recipe } from './lib/manual.mjs';
import { Network, PASSWORD } from './lib/network.mjs';

const backup = (heading) => recipe('operate/backup', heading);
const PLAN = randomBytes(300000);

const network = await Network.start('bucket');
const storing = network.startS3();
const acmeFlag = await network.startAcme();
const laptop = await network.addLaptop();
const shell = laptop.login();
let host;
let store;

async function prepareHost(number) {
  host = await network.addHost('chat.example.com', number);
  await host.login().type('sudo /srv/archive/install');
}

network.step('backup.md: a new cluster stores encrypted backups in the bucket', async () => {
  [store] = await Promise.all([storing, prepareHost(1)]);
  await laptop.receive('backup.credentials', readFileSync(store.credentialsFile));
  const [init, , check] = backup('Setting up');
  const steps = await shell.type(init.with(' init ', ` init -acme admin@example.com ${acmeFlag} `));
  await shell.type(printed(steps, /^(tar|ssh) /));
  await host.event('acme_issued');
  await shell.type(
    `${printed(steps, /^raftogramctl login/).replace('USER', 'alice')} -invite-file cluster/node1/setup-code`,
    { input: PASSWORD },
  );
  await laptop.receive('plan.bin', PLAN);
  await shell.type(
    'raftogramctl create general; raftogramctl send general "Før brannen" -file plan.bin; raftogramctl channel create -private secret',
  );
  assert.match(await shell.type(check), /stored backup[^]*last backup .* ago, in s3:/);
  await shell.type(backup('Backups')[0]);
  await shell.type(backup('Saving a backup file')[0]);
  await shell.type(backup('What to keep besides the bucket')[0]);
});

network.step('restore.md: the team comes back on a new host', async () => {
  await host.lose();
  await shell.type('rm -r cluster backup.credentials raftogram.backup plan.bin .config');
  await prepareHost(2);
  const [, copy, fetchAndStart, logIn] = recipe('operate/restore', 'After the loss of a host');
  await shell.type(copy);
  await host.asRoot(fetchAndStart);
  await Promise.all(['acme_issued', 'backup_stored'].map((name) => host.event(name)));
  assert.match(await shell.type(logIn, { input: PASSWORD }), /backup \d+-/);

  const [message] = [await shell.json('raftogramctl history general')].flatMap((each) => each.messages ?? each);
  assert.deepEqual([message.authorId, Buffer.from(message.payload, 'base64').toString()], ['alice', 'Før brannen']);
  await shell.type(`raftogramctl file get ${message.files[0].fileId} saved.bin`);
  assert.deepEqual(laptop.fileOfOperator('saved.bin'), PLAN);
  assert.match(await shell.type('raftogramctl channels'), /secret/);
});

network.step('without the old series, erased data leaves the bucket with the earlier backups', async () => {
  const folderOf = ({ key }) => key.split('/')[0];
  const folders = async () => [
    ...new Set((await store.list()).filter(({ key }) => dirname(key) !== '.').map(folderOf)),
  ];
  const { series } = await shell.json('raftogramctl backup series');
  const old = (await folders()).find((folder) => folder !== series);
  const onNode = host.login();
  await onNode.type(recipe('operate/restore', 'Deleting the old backups')[0].with('OLD_ID', old));
  assert.deepEqual(await folders(), [series]);

  await shell.type('raftogramctl channel delete general -yes');
  await onNode.type('raftogramctl login alice -addr chat.example.com:9000 -ca system', { input: PASSWORD });
  assert.match(await onNode.type(backup('Erased data')[0]), /^removed [1-9]\d*, kept 1,/m);
  assert.ok((await store.list()).reduce((sum, { size }) => sum + size, 0) < PLAN.length);
});
