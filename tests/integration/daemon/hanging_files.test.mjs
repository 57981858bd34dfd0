// A start or a reload that waits says so, and claims no success.
// Long: it waits for timeouts, and needs strace.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { hang } from '../lib/hang.mjs';
import { needs, runs } from '../lib/needs.mjs';

async function start(t) {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.destroy());
  return [cluster, cluster.nodes[0]];
}

describe('files that hang', { concurrency: true }, () => {
  test('a start logs that it waits for the data_dir, and continues', async (t) => {
    const [cluster, node] = await start(t);
    await cluster.stopNode(0);
    const release = await hang(t, join(node.dataDir, 'identity'));
    cluster.startNode(0);
    assert.match((await node.process.event('start_waiting')).waiting_for, /data_dir/);
    release();
    await cluster.ready(node);
  });

  // Without -f, strace sees only the main thread. On a mount that hangs, even access() blocks.
  test(
    'the thread that starts and stops a node with data never touches backups.dir',
    needs(runs('strace', '-DD', '-qq', 'true'), 'no strace'),
    async (t) => {
      const [cluster, node] = await start(t);
      await cluster.stopNode(0);
      const dir = join(cluster.dir, 'second-disk');
      const trace = join(cluster.dir, 'trace');
      node.wrapper = ['strace', '-DD', '-qq', '-e', 'trace=%file,exit_group', '-o', trace];
      node.env = { RAFTOGRAM_BACKUPS__DIR: dir, ASAN_OPTIONS: 'detect_leaks=0' }; // that check cannot run under a tracer
      cluster.startAll();
      await until('the first backup', () => existsSync(dir));
      await cluster.stopNode(0);
      const calls = await until('the trace', () => /[^]*exit_group/.exec(readFileSync(trace, 'utf8'))?.[0]);
      assert.ok(calls.includes(node.configPath));
      assert.deepEqual(
        calls.split('\n').filter((line) => line.includes(dir)),
        [],
      );
    },
  );

  test('a process that is no node survives a reload, which fails', async (t) => {
    const other = spawn('cat');
    t.after(() => other.kill('SIGKILL'));
    const { code, stderr } = await runDaemon(['-reload', `${other.pid}`]);
    assert.deepEqual([code, /no response/.test(stderr), other.signalCode], [1, true, null], stderr);
  });

  test(
    'only the process that has asked for a reload gets the result',
    needs(runs('python3', '-c', 'import ctypes'), 'no Python'),
    async (t) => {
      const [, node] = await start(t);
      const script = `
import ctypes, os, signal, socket
listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
listener.bind('')
listener.listen()
listener.settimeout(60)
ask = lambda: ctypes.CDLL(None).sigqueue(${node.process.child.pid}, signal.SIGURG, ctypes.c_void_p(int(listener.getsockname()[1:], 16)))
if os.fork() == 0:
    os._exit(ask())
print(listener.accept()[0].recv(100))
ask()
print(listener.accept()[0].recv(100))`;
      assert.equal((await promisify(execFile)('python3', ['-c', script])).stdout, "b''\nb'+reloaded'\n");
    },
  );

  test('a reload of a node that does not respond fails', async (t) => {
    const [, node] = await start(t);
    await node.process.pause();
    const { code, stderr } = await runDaemon(['-reload', `${node.process.child.pid}`]);
    assert.deepEqual([code, /no response/.test(stderr)], [1, true], stderr);
    node.process.resume();
    assert.equal((await runDaemon(['-reload', `${node.process.child.pid}`])).code, 0);
  });
});
