// docs/operate/backup.md and restore.md, word for word: init, use it, lose the host, and come back from the bucket and
// what the page says to keep.
// A folder stands for each host's file system, and functions for ssh, sudo, runuser and systemctl.
// Long: it waits for SeaweedFS.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { BUILD, Process, ROOT, freePorts } from '../lib/cluster.mjs';
import { S3Server, needsS3 } from '../lib/s3.mjs';

const PAGES = ['backup', 'restore'].map((name) => readFileSync(join(ROOT, `docs/operate/${name}.md`), 'utf8')).join('');
const INSTALLER = readFileSync(join(ROOT, 'release/portable/install'), 'utf8');
const PASSWORD = 'a long password\n';
const STAND_INS = `
installed() { "$@" && sed -i -E "s# (/etc|/var/lib)/raftogram# $HOST&#; s#$HOST /#$HOST/#" "$HOST/etc/raftogram/raftogram.yaml"; }
sudo() { if [ "$1" = tar ]; then installed "$@"; else "$@"; fi; }
ssh() { shift; sudo "$@"; }
runuser() { shift 3; "$@"; }
systemctl() { [ "$*" = "restart raftogram" ] && touch "$HOST/started"; }`;

// The blocks of commands between a heading and the next one.
function blocks(heading) {
  const [section] = PAGES.split(`\n${heading}\n`)[1].split(/^#+ /m);
  return [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, text]) => text);
}

test('a team comes back on a new host', needsS3(), async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-walk-'));
  const [store, ports] = await Promise.all([S3Server.start(), freePorts(3)]);
  let [host, laptop, node] = [];
  t.after(async () => {
    await node?.stop('SIGKILL');
    await store.destroy();
    rmSync(dir, { recursive: true, force: true });
  });

  function getMachines(name) {
    [host, laptop] = [join(dir, `${name}-host`), join(dir, `${name}-laptop`)];
    const installed = ['etc/raftogram', ...INSTALLER.match(/^DATA_DIRS="(.*)"/m)[1].split(' ')];
    for (const path of [laptop, ...installed.map((each) => join(host, each))]) mkdirSync(path, { recursive: true });
  }
  async function type(text, input = '') {
    const script = text.replace('node1=chat.example.com', `node1=localhost:${ports}`).replace('chat.example.com:9000', `localhost:${ports[1]}`)
      .replace('https://s3.example.com/chat-backups', `${store.endpoint}/${store.bucket}`).replace(/ (?=\/(etc|var\/lib)\/raftogram)/g, ` ${host}`);
    const env = { PATH: `${BUILD}:${process.env.PATH}`, HOME: laptop, HOST: host };
    const running = promisify(execFile)('bash', ['--norc', '-eo', 'pipefail', '-c', `${STAND_INS}\n${script}`], { cwd: laptop, env });
    running.child.stdin.on('error', () => {}).end(input);
    const { stdout } = await running;
    if (existsSync(join(host, 'started'))) {
      rmSync(join(host, 'started'));
      node = new Process('node1', ['-config', join(host, 'etc/raftogram/raftogram.yaml')], { cwd: join(host, 'var/lib/raftogram') });
      await node.event('backup_stored');
    }
    return stdout;
  }

  getMachines('old');
  copyFileSync(store.credentialsFile, join(laptop, 'backup.credentials'));
  const [init, check] = blocks('## Setting up');
  const steps = await type(init);
  await type(steps.match(/^ +(tar|sudo) .*$/gm).join('\n'));
  await type(`${steps.match(/^ +raftogramctl login .*$/m)[0].replace('USER', 'alice')} -invite-file cluster/node1/setup-code`, PASSWORD);
  const plan = randomBytes(300000);
  writeFileSync(join(laptop, 'plan.bin'), plan);
  await type('raftogramctl create general; raftogramctl send general "Før brannen" -file plan.bin; raftogramctl channel create -private secret');
  assert.match(await type(check), /stored backup[^]*last backup .* ago, in s3:/);
  await type(blocks('## What to keep besides the bucket')[0]);

  await node.stop('SIGKILL');
  const old = { host, laptop };
  getMachines('new');
  copyFileSync(join(old.laptop, 'cluster.tar.gz'), join(laptop, 'cluster.tar.gz'));
  for (const lost of Object.values(old)) rmSync(lost, { recursive: true });
  const [copy, restore, login] = blocks('## After the loss of a host');
  await type(copy);
  await type(restore); // which ends with the first scheduled backup of the new cluster
  assert.match(await type(login, PASSWORD), /backup \d+-/);

  const [message] = (await type('raftogramctl history general -o json')).trim().split('\n').map((line) => JSON.parse(line)).flatMap((each) => each.messages ?? each);
  assert.deepEqual([message.authorId, Buffer.from(message.payload, 'base64').toString()], ['alice', 'Før brannen']);
  await type(`raftogramctl file get ${message.files[0].fileId} saved.bin`);
  assert.deepEqual(readFileSync(join(laptop, 'saved.bin')), plan);
  assert.match(await type('raftogramctl channels'), /secret/);
  const folderOf = ({ key }) => key.split('/')[0];
  const series = new Set((await store.list()).filter(({ key }) => dirname(key) !== '.').map(folderOf));
  assert.equal(series.size, 2);

  // The page says to delete the old series. Then erased data leaves with the earlier backups.
  const [, clusterId] = /"clusterId": *"(\w+)"/.exec(await type('raftogramctl status -o json'));
  for (const object of await store.list()) if (folderOf(object) !== clusterId) await store.delete(object.key);
  await type('raftogramctl channel delete general');
  assert.match(await type(blocks('## Erased data')[0]), /^removed [1-9]\d*, kept 1,/m);
  assert.ok((await store.list()).reduce((sum, { size }) => sum + size, 0) < plan.length);
});
