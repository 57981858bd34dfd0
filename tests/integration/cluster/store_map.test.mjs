// The store's memory map: pages that cannot be read, and an address space that is too small for it.
// Long: it fills large stores.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, test } from 'node:test';
import { BUILD, Cluster, DAEMON, Process, runDaemon, until } from '../lib/cluster.mjs';
import { fill } from '../lib/load.mjs';
import { writeUsers } from '../lib/tokens.mjs';

const GIB = 2 ** 30;
let cluster;
afterEach(async () => {
  await cluster?.destroy();
});

function startWith(wrapper, node) {
  node.process = new Process(node.id, ['-config', node.configPath], { logPath: node.logPath, wrapper });
}

describe('a page that cannot be read', () => {
  test('ends the node with a line and a mark when /status reads it', async () => {
    cluster = await Cluster.start({ size: 1 });
    const [node] = cluster.nodes;
    await cluster.ready(node);
    node.process.isAskedToEnd = true;
    truncateSync(join(node.dataDir, 'store/data.mdb'), 0);
    await assert.rejects(fetch(`http://${node.http}/status`));
    assert.deepEqual(await node.process.exited, { code: 1, signal: null });
    assert.match(node.process.stderr, /^raftogram: .*data\.mdb: /m);
    assert.ok(existsSync(join(node.dataDir, 'store/suspect')));
  });

  test('can be reported by every thread, even if the parent process blocked the signals', async () => {
    cluster = await Cluster.create({ size: 1 });
    const [node] = cluster.nodes;
    cluster.extra = `audit: {file: ${cluster.dir}/audit}
auth: {mode: required, users_file: ${writeUsers(cluster.dir)}, roles: {admin: {cluster: [status]}}}`;
    cluster.writeConfigs();
    startWith(['env', '--block-signal=BUS,SEGV'], node);
    const headers = { authorization: `Basic ${Buffer.from('ops:wrong').toString('base64')}` };
    await until(
      'a login to be refused',
      async () => (await fetch(`http://${node.http}/status`, { headers })).status === 401,
    );

    const FAULTS = (1n << 6n) | (1n << 10n); // SIGBUS and SIGSEGV
    const tasks = `/proc/${node.process.child.pid}/task`;
    // A thread that is just starting blocks everything for a moment.
    await until(
      'no thread to block them',
      () => {
        const threads = readdirSync(tasks)
          .map((task) => readFileSync(join(tasks, task, 'status'), 'utf8'))
          .map((text) => ({
            name: /^Name:\s+(.*)/.exec(text)[1],
            isBlocking: (BigInt(`0x${/^SigBlk:\s+(\w+)/m.exec(text)[1]}`) & FAULTS) !== 0n,
          }))
          .filter(({ name }) => !name.startsWith('iou-')); // the kernel's own
        for (const wanted of ['http', 'log', 'login', 'audit'])
          assert.ok(
            threads.some(({ name }) => name === wanted),
            wanted,
          );
        assert.deepEqual(
          threads.filter(({ isBlocking }) => isBlocking),
          [],
        );
        return true;
      },
      { timeout: 20000 },
    );
  });
});

// A sanitizer reserves terabytes of address space for itself.
const isSanitized = /lib[at]san|__[at]san_init/.test(readFileSync(DAEMON, 'latin1'));

describe('a small address space', { skip: isSanitized && 'the daemon is built with a sanitizer' }, () => {
  for (const gib of [512, 8]) {
    test(`with ${gib} GiB a wiped node is filled, and compaction, backup and restore work`, async () => {
      const limit = ['prlimit', `--as=${gib * GIB}`];
      cluster = await Cluster.create({
        extra: 'raft: {snapshot_interval: 1s, snapshot_threshold: 100, trailing_logs: 50}',
      });
      for (const node of cluster.nodes) startWith(limit, node);
      await fill(cluster, { channelId: 'c', count: 300, bytes: 32768, window: 16 });
      await until('all logs to be cut', async () =>
        (await Promise.all(cluster.nodes.map((node) => cluster.status(node)))).every(
          ({ firstIndex }) => Number(firstIndex) > 1,
        ),
      );

      const [wiped] = cluster.followersOf(await cluster.leader());
      await cluster.stopNode(wiped.index);
      rmSync(wiped.dataDir, { recursive: true });
      startWith(limit, wiped);
      await cluster.ready(wiped, { timeout: 30000 });
      assert.equal((await cluster.client(wiped).all('c')).length, 300);
      assert.ok((await wiped.process.event('store_size_lowered')).store_size_bytes >= (gib * GIB) / 8);

      const ctl = (...args) => execFileSync(limit[0], [limit[1], join(BUILD, 'raftogramctl'), ...args]);
      const backup = join(cluster.dir, 'backup');
      for (let i = 0; i < 3; i += 1) ctl('compact', '-addr', wiped.grpc);
      ctl('backup', 'save', backup, '-addr', wiped.grpc);
      ctl('backup', 'verify', backup);
      await cluster.stopNode(wiped.index);
      rmSync(wiped.dataDir, { recursive: true });
      const restored = await runDaemon(['-config', wiped.configPath, '-restore', backup], {
        wrapper: ['prlimit', `--as=${GIB}`],
      });
      assert.equal(restored.code, 0, restored.stderr);
    });
  }
});
