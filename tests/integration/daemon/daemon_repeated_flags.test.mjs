// A flag of the daemon that is given twice never loses a value in silence.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, runDaemon } from '../lib/cluster.mjs';

let cluster;
let path;

before(async () => {
  cluster = await Cluster.create({ size: 1 });
  path = cluster.nodes[0].configPath;
});
after(() => cluster?.destroy());

test('the last -config applies, with a warning', async () => {
  const { code, stderr } = await runDaemon(['-config', 'missing.yaml', '-config', path, '-check-config']);
  assert.equal(code, 0);
  const { event, ignored } = JSON.parse(stderr);
  assert.deepEqual([event, ignored], ['config_flag_repeated', 'missing.yaml']);
});

test('the same -config twice, or one over the environment, needs no warning', async () => {
  const { code, stderr } = await runDaemon(['-config', path, `--config=${path}`, '-check-config'], {
    env: { RAFTOGRAM_CONFIG: 'missing.yaml' },
  });
  assert.deepEqual([code, stderr], [0, '']);
});

test('two files to restore, salvage or dump are a usage error', async () => {
  for (const flag of ['-restore', '-salvage', '-dump-log']) {
    const { code, stderr } = await runDaemon(['-config', path, flag, `${cluster.dir}/one`, flag, `${cluster.dir}/two`]);
    assert.equal(code, 2, stderr);
    assert.ok(stderr.includes(`${flag} is given more than once`), stderr);
  }
});
