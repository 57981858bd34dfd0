// -salvage: a backup from the data_dir of a stopped node, which stays as it is.
// Long: it damages a store in many ways.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { WITH_FILES, assertServes } from '../lib/attachments.mjs';
import { BUILD, Cluster, Process, runDaemon, until } from '../lib/cluster.mjs';
import { upload } from '../lib/files.mjs';
import { LeadingClient } from '../lib/leading.mjs';
import { canMount, mountDisk, needs, remountDisk, unmountDisk } from '../lib/needs.mjs';

const SECTOR = 512;
const ctl = (...args) => String(execFileSync(join(BUILD, 'raftogramctl'), args, { stdio: 'pipe', maxBuffer: 1 << 26 }));
const info = (file) => JSON.parse(ctl('backup', 'verify', file, '-o', 'json'));
const listing = (dir) =>
  ['', ...readdirSync(dir, { recursive: true }).sort()].map((name) => {
    const status = statSync(join(dir, name));
    return [
      name,
      status.ctimeMs,
      status.isFile() &&
        createHash('sha256')
          .update(readFileSync(join(dir, name)))
          .digest('hex'),
    ];
  });

describe('the survivor of three nodes', () => {
  let dir;
  let cluster;
  let survivor;
  let earlyDir; // its data_dir before the second half of the messages
  let early; // the store in that
  let expected; // what a backup of the healthy cluster says
  let messages;
  const files = []; // one in each half
  let count = 0;

  const newDir = () => {
    const path = join(dir, `${(count += 1)}`);
    mkdirSync(path);
    return path;
  };
  const copyOfSurvivor = () => {
    const copy = newDir();
    cpSync(survivor.dataDir, copy, { recursive: true });
    return copy;
  };
  const command = (dataDir, out, env) => [
    ['-config', survivor.configPath, '-salvage', out],
    { env: { RAFTOGRAM_CLUSTER__DATA_DIR: dataDir, ...env } },
  ];

  async function salvage(dataDir, { outDir = newDir(), env } = {}) {
    const before = listing(dataDir);
    const out = join(outDir, 'out.backup');
    const result = await runDaemon(...command(dataDir, out, env));
    assert.deepEqual(listing(dataDir), before);
    assert.deepEqual(readdirSync(outDir), result.code === 0 ? ['out.backup'] : []);
    return { ...result, out };
  }

  async function assertWhole(dataDir, options) {
    const { code, stderr, out } = await salvage(dataDir, options);
    assert.deepEqual([code, stderr], [0, '']);
    const { stateHash, clusterId, messageCount } = info(out);
    assert.deepEqual(
      [stateHash, clusterId, messageCount],
      [expected.stateHash, expected.clusterId, expected.messageCount],
    );
  }

  async function assertRefused(dataDir, cause, options) {
    const { code, stderr } = await salvage(dataDir, options);
    assert.equal(code, 1);
    const [line] = /^raftogram: .*\n$/m.exec(stderr);
    assert.match(line, cause);
    return line;
  }

  // Changes the log segment, given its bytes and the end of its last frame.
  function editLog(dataDir, edit) {
    const path = join(
      dataDir,
      'log',
      readdirSync(join(dataDir, 'log')).find((name) => name.startsWith('log-')),
    );
    const bytes = readFileSync(path);
    edit(bytes, Math.ceil((bytes.findLastIndex((byte) => byte !== 0) + 1) / SECTOR) * SECTOR);
    writeFileSync(path, bytes);
  }

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-salvage-'));
    cluster = await Cluster.start({ extra: WITH_FILES });
    [survivor] = cluster.nodes;
    const client = new LeadingClient(cluster, await cluster.leader());
    const send = async (from) => {
      files.push(await upload(await cluster.leader(), 'general', randomBytes(100000)));
      await client.sendAll(
        Array.from({ length: 200 }, (_, i) => ({
          channelId: 'general',
          authorId: 'ann',
          payload: Buffer.from(`text ${from + i};`),
          clientMessageId: `id-${from + i}`,
          fileIds: i === 0 ? [files.at(-1).fileId] : [],
        })),
      );
    };
    await client.createChannel({ channelId: 'general' });
    await send(0);
    ctl('backup', 'save', join(dir, 'early'), '-addr', survivor.grpc); // which flushes the store
    await cluster.stopNode(0);
    earlyDir = copyOfSurvivor();
    early = readFileSync(join(earlyDir, 'store/data.mdb'));
    cluster.startNode(0);
    await send(200);
    await client.propose({ op: 'SET', key: 'a', value: 'b' });
    await cluster.ready(survivor);
    messages = await cluster.client(survivor).all('general');
    ctl('backup', 'save', join(dir, 'healthy'), '-addr', survivor.grpc);
    expected = info(join(dir, 'healthy'));
  });
  after(async () => {
    await cluster?.destroy();
    rmSync(dir, { recursive: true });
  });

  test('is refused while it runs', async () => {
    const outDir = newDir();
    const { code, stderr } = await runDaemon(...command(survivor.dataDir, join(outDir, 'out')));
    assert.deepEqual([code, readdirSync(outDir)], [1, []]);
    assert.match(stderr, /in use.*stop the node/);
  });

  test('gives a new cluster every message', async (t) => {
    await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
    for (const node of cluster.nodes.slice(1)) rmSync(node.dataDir, { recursive: true });
    const { code, stdout, stderr, out } = await salvage(survivor.dataDir);
    assert.equal(code, 0, stderr);
    assert.match(stdout, new RegExp(`last index ${info(out).index} [^]*may be missing.*never have been acknowledged`));
    const next = await Cluster.create();
    t.after(() => next.destroy());
    for (const node of next.nodes)
      assert.equal((await runDaemon(['-config', node.configPath, '-restore', out])).code, 0);
    next.startAll();
    const client = new LeadingClient(next, await next.leader());
    assert.equal(messages.length, 400);
    for (const node of next.nodes) assert.deepEqual(await next.client(node).all('general'), messages);
    for (const node of next.nodes) await assertServes(node, files);
    const again = {
      channelId: 'general',
      authorId: 'ann',
      payload: Buffer.from('text 399;'),
      clientMessageId: 'id-399',
    };
    assert.deepEqual(await client.send(again), { sequence: '400', deduplicated: true });
    assert.equal((await client.send({ ...again, clientMessageId: 'new' })).sequence, '401');
  });

  test('has the entries that only its log holds', async () => {
    const copy = copyOfSurvivor();
    writeFileSync(join(copy, 'store/data.mdb'), early);
    await assertWhole(copy);
    rmSync(join(copy, 'store'), { recursive: true });
    rmSync(join(copy, 'LOCK'));
    await assertWhole(copy);
  });

  test('may have a torn last write', async () => {
    const copy = copyOfSurvivor();
    editLog(copy, (bytes, end) => bytes.fill(0xa5, end + SECTOR, end + 2 * SECTOR));
    assert.match((await runDaemon(['-dump-log', copy])).stdout, /^torn/m);
    await assertWhole(copy);
  });

  test('may be in the middle of installing a snapshot', async () => {
    const copy = newDir();
    cpSync(earlyDir, copy, { recursive: true });
    // The store in a backup is a snapshot. The log has not been reset yet, and ends before it.
    const ahead = (await salvage(survivor.dataDir)).out;
    mkdirSync(join(copy, 'incoming'), { recursive: true });
    renameSync(ahead, join(copy, 'incoming/data.mdb'));
    writeFileSync(join(copy, 'install'), '');
    await assertWhole(copy);
  });

  test('ignores a snapshot that was still arriving', async () => {
    const copy = copyOfSurvivor();
    mkdirSync(join(copy, 'incoming'), { recursive: true });
    writeFileSync(join(copy, 'incoming/data.mdb'), early.subarray(0, 5000));
    await assertWhole(copy);
  });

  test('may have the first format', async () => {
    const old = newDir();
    execFileSync('tar', ['-xzf', new URL('../data/store_format_1.tar.gz', import.meta.url).pathname, '-C', old]);
    const { code, stderr, out } = await salvage(old);
    assert.equal(code, 0, stderr);
    assert.deepEqual([Number(info(out).channelCount), Number(info(out).messageCount)], [2, 41]);
  });

  test(
    'may be on a full or a read-only volume, which is no place for the backup',
    needs(canMount(), 'no permission to mount'),
    async (t) => {
      const volume = newDir();
      mountDisk(volume, 16 << 20);
      t.after(() => unmountDisk(volume));
      const [copy, outDir] = [join(volume, 'data'), join(volume, 'out')];
      cpSync(survivor.dataDir, copy, { recursive: true, filter: (path) => !path.endsWith('/reserve') });
      mkdirSync(outDir);
      assert.throws(() => writeFileSync(join(volume, 'filler'), Buffer.alloc(16 << 20)), { code: 'ENOSPC' });
      await assertWhole(copy);
      await assertRefused(copy, /No space left.*room/, { outDir });
      assert.equal(remountDisk(volume, 'ro').status, 0);
      await assertWhole(copy);
    },
  );

  test('is refused with a damaged log, and salvaged after a start has quarantined that', async () => {
    const copy = copyOfSurvivor();
    // A sector's mark may split one of the texts.
    editLog(copy, (bytes) => {
      bytes[Math.max(bytes.indexOf('text 300;'), bytes.indexOf('text 301;'))] ^= 1;
    });
    writeFileSync(join(copy, 'store/data.mdb'), early);
    assert.doesNotMatch(await assertRefused(copy, /damaged/), /\.tmp-/);
    const process = new Process('copy', ['-config', survivor.configPath], {
      env: { RAFTOGRAM_CLUSTER__DATA_DIR: copy },
    });
    await until('the node to serve', () => cluster.health(survivor));
    await process.stop();
    assert.equal(Number(info((await salvage(copy)).out).messageCount), 200);
  });

  test('is refused with a damaged store', async () => {
    const copy = copyOfSurvivor();
    writeFileSync(
      join(copy, 'store/data.mdb'),
      Buffer.from(early.toString('latin1').replaceAll('text 100;', 'text 1O0;'), 'latin1'),
    );
    await assertRefused(copy, /damaged/);
    writeFileSync(join(copy, 'store/data.mdb'), Buffer.from(early).fill(0xff, 8192));
    await assertRefused(copy, /damaged/);
  });

  test('is refused without data, or as another node', async () => {
    await assertRefused(newDir(), /holds no data/);
    await assertRefused(survivor.dataDir, /belongs to node "node1"/, { env: { RAFTOGRAM_CLUSTER__NODE_ID: 'node2' } });
  });

  test('replaces no file, and writes none into the data_dir', async () => {
    const out = join(newDir(), 'out');
    writeFileSync(out, 'precious');
    const { code, stderr } = await runDaemon(...command(survivor.dataDir, out));
    assert.deepEqual([code, String(readFileSync(out))], [1, 'precious']);
    assert.match(stderr, /exists already/);
    const copy = copyOfSurvivor();
    mkdirSync(join(copy, 'out'));
    await assertRefused(copy, /inside the data_dir/, { outDir: join(copy, 'out') });
  });

  test('leaves nothing when it is interrupted', async () => {
    const outDir = newDir();
    const [args, options] = command(survivor.dataDir, join(outDir, 'out'));
    const withPendingSigterm = ['env', '--block-signal=TERM', 'bash', '-c', 'kill -TERM $$; exec "$@"', '-'];
    const { code, stderr } = await runDaemon(args, { ...options, wrapper: withPendingSigterm });
    assert.deepEqual([code, readdirSync(outDir)], [1, []]);
    assert.match(stderr, /interrupted/);
  });
});
