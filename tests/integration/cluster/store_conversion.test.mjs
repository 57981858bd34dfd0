// A node converts a store of format 1 at its start. Until that is complete, its data_dir stays as the old release left it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { BUILD, Cluster, runDaemon } from '../lib/cluster.mjs';
import { entries } from '../lib/log.mjs';
import { canMount, mountDisk, needs, resizeDisk, unmountDisk } from '../lib/needs.mjs';
import { FLOOR } from '../lib/formats.mjs';

const MESSAGES = 50000;
let cluster;
let node;
let template;
let storeBytes;

// Every file's path and hash. LMDB's lock file holds no data.
function fingerprint(dir) {
  return readdirSync(dir, { withFileTypes: true })
    .filter(({ name }) => name !== 'lock.mdb')
    .flatMap((entry) => {
      const path = join(dir, entry.name);
      if (entry.isDirectory()) return fingerprint(path).map((line) => `${entry.name}/${line}`);
      return [`${entry.name} ${createHash('sha256').update(readFileSync(path)).digest('hex')}`];
    })
    .sort();
}

const events = (stderr) =>
  entries(stderr)
    .map(({ event }) => event)
    .filter((event) => event?.startsWith('store_conversion_'));

function configure(extra) {
  cluster.extra = extra;
  cluster.writeConfigs();
}

const run = (options) => runDaemon(['-config', node.configPath], { timeout: 20000, ...options });

async function assertServesAll() {
  cluster.startNode(0);
  await cluster.leader();
  const { channels } = await cluster.client(node).channels();
  assert.deepEqual(
    channels.map(({ lastSequence }) => Number(lastSequence)),
    Array(10).fill(MESSAGES / 10),
  );
  const messages = await cluster.client(node).all('c3');
  assert.equal(messages.length, MESSAGES / 10);
  const again = {
    channelId: 'c3',
    authorId: 'ann',
    payload: messages[0].payload,
    clientMessageId: messages[0].clientMessageId,
  };
  assert.deepEqual(await cluster.client(node).send(again), { sequence: '1', deduplicated: true });
  cluster.closeClients();
  assert.equal((await cluster.stopNode(0)).code, 0);
}

before(async () => {
  cluster = await Cluster.start({ size: 1, maxFormat: FLOOR });
  [node] = cluster.nodes;
  // A backup flushes the first log entries, and so the membership, to the store.
  execFileSync(join(BUILD, 'raftogramctl'), ['backup', 'save', join(cluster.dir, 'backup'), '-addr', node.grpc]);
  cluster.closeClients();
  await cluster.stopNode(0);
  execFileSync(join(BUILD, 'raftogram-alter-store'), ['-format-1', join(node.dataDir, 'store'), `${MESSAGES}`]);
  writeFileSync(join(node.dataDir, 'identity'), `raftogram data_dir 1\nnode_id: ${node.id}\n`);
  storeBytes = statSync(join(node.dataDir, 'store/data.mdb')).size;
  template = join(cluster.dir, 'template');
  cpSync(node.dataDir, template, { recursive: true });
});
beforeEach(async () => {
  await node.process.stop();
  rmSync(node.dataDir, { recursive: true });
  cpSync(template, node.dataDir, { recursive: true });
  configure('');
});
after(async () => {
  await cluster?.destroy();
});

test('a store at 80 % of limits.store_size is converted, with progress lines', async () => {
  configure(`limits: {store_size: ${Math.ceil(storeBytes / 0.8 / 1024)}KiB}`);
  await assertServesAll();
  assert.deepEqual(
    [...new Set(events(node.process.stderr))],
    ['store_conversion_started', 'store_conversion_progress', 'store_conversion_finished'],
  );
  assert.match(readFileSync(join(node.dataDir, 'identity'), 'utf8'), new RegExp(`^raftogram data_dir ${FLOOR}\n`));
  assert.deepEqual(readdirSync(join(node.dataDir, 'store')).sort(), ['data.mdb', 'lock.mdb']);
});

test('too small a limits.store_size changes nothing, and the size that the error names works', async () => {
  configure('limits: {store_size: 2MiB}');
  const { code, stderr } = await run();
  assert.equal(code, 1);
  assert.deepEqual(fingerprint(node.dataDir), fingerprint(template));
  const [, size] = /limits\.store_size.* at least (\d+MiB)/.exec(stderr);
  configure(`limits: {store_size: ${size}}`);
  await assertServesAll();
});

test(
  'too little free space changes nothing, and the space that the error names works',
  needs(canMount(), 'may not mount'),
  async () => {
    const store = join(node.dataDir, 'store');
    rmSync(store, { recursive: true });
    mkdirSync(store);
    assert.equal(mountDisk(store, storeBytes + (1 << 20)).status, 0);
    try {
      cpSync(join(template, 'store'), store, { recursive: true });
      const { code, stderr } = await run();
      assert.equal(code, 1);
      assert.deepEqual(fingerprint(node.dataDir), fingerprint(template));
      const [, mib] = /needs (\d+) MiB of free space/.exec(stderr);
      assert.equal(resizeDisk(store, storeBytes + (64 << 10) + (Number(mib) << 20)).status, 0);
      await assertServesAll();
    } finally {
      await node.process.stop();
      unmountDisk(store);
    }
  },
);

test('SIGTERM cancels the conversion: exit code 0, and nothing has changed', async () => {
  // The signal is blocked and pending when the daemon starts, so the conversion cannot outrun it.
  const wrapper = ['env', '--block-signal=TERM', 'bash', '-c', 'kill -TERM $$; exec "$@"', 'bash'];
  const { code, stderr } = await run({ wrapper });
  assert.equal(code, 0, stderr);
  assert.deepEqual(fingerprint(node.dataDir), fingerprint(template));
  assert.deepEqual(events(stderr), ['store_conversion_started', 'store_conversion_cancelled']);
});

test('a damaged row changes nothing in a cluster of one', async () => {
  const path = join(node.dataDir, 'store/data.mdb');
  const data = readFileSync(path);
  data[data.indexOf('Channel 3')] ^= 1;
  writeFileSync(path, data);
  const damaged = fingerprint(node.dataDir);
  assert.equal((await run()).code, 1);
  assert.deepEqual(fingerprint(node.dataDir), damaged);
});
