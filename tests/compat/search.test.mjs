// An earlier release ignores `excluded` and `hasFile`, which raftogramctl must not pass off as a result.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, createCluster, execute, start } from './lib/builds.mjs';

for (const build of [RELEASES.findLast(({ format }) => format <= 10), TODAY]) {
  test(`search -without and -has-file are ${build === TODAY ? 'applied' : 'refused'} at a node of ${build.name}`, async (t) => {
    const [node] = (await start(await createCluster(t, build, { size: 1, extra: 'search: {enabled: true}' }))).nodes;
    const ctl = (words) => execute(TODAY.ctl, [...words.split(' '), '-addr', node.grpc, '-timeout', '20s']);
    assert.equal((await ctl('channel create a')).code, 0);
    for (const text of ['ship,draft', 'ship,final']) assert.equal((await ctl(`send a ${text}`)).code, 0);
    await until('the index', async () => JSON.parse((await ctl('search ship -o json')).stdout).hits.length === 2);
    for (const [flags, texts] of [
      ['-without draft', ['ship,final']],
      ['-has-file', []],
    ]) {
      const { code, stdout, stderr } = await ctl(`search ship ${flags} -o json`);
      if (build === TODAY) {
        assert.deepEqual([code, JSON.parse(stdout).hits.map(({ text }) => text)], [0, texts]);
      } else {
        assert.equal(code, 1);
        assert.doesNotMatch(stdout, /ship/);
        assert.match(stderr, /is too old for -without and -has-file/);
      }
    }
  });
}
