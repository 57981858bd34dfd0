// A release's search index serves on after an upgrade, with the same results, and is rebuilt after a rollback.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, createCluster, start, stop, succeed } from './lib/builds.mjs';

const TEXTS = ['green teas', 'Café, 2 CUPS of tea', 'a team for C++', '東京の会議', 'OR NOT "quoted" teapot'];
const QUERIES = ['tea', 'tea*', 'cups', '"green teas"', 'c++', '会議', '東', 'OR', 'cafe tea'];

test('the index of the last release is kept, and that release can return', async (t) => {
  const release = RELEASES.at(-1);
  const cluster = await start(
    await createCluster(t, release, { size: 1, extra: 'search: {enabled: true, languages: [english]}' }),
  );
  const [node] = cluster.nodes;
  const call = async (method, request) => {
    const response = await fetch(`http://${node.http}/raftogram.v1.Messenger/${method}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(request),
    });
    assert.equal(response.status, 200);
    return response.json();
  };
  const send = async () => {
    for (const text of TEXTS) await call('SendMessage', { channelId: 'a', authorId: 'ann', text });
  };
  const counts = () =>
    Promise.all(
      QUERIES.flatMap((query) => [{ query }, { query, matchForms: true, channelId: 'a', authorId: 'ann' }]).map(
        async (request) =>
          (
            await until('the index', async () => {
              const result = await call('SearchMessages', request);
              return !result.isPartial && result;
            })
          ).hits.length,
      ),
    );
  const metric = async (name) =>
    Number(
      new RegExp(`^raftogram_${name} (\\d+)`, 'm').exec(await (await fetch(`http://${node.http}/metrics`)).text())[1],
    );
  const rebuilds = () => metric('search_rebuilds_total');
  const restartAs = async (build) => {
    // Before its first flush a store has no cluster id, so the index would be another cluster's.
    await until('the store', async () => (await metric('durable_applied_index')) === (await metric('applied_index')));
    await stop(cluster);
    node.program = build.daemon;
    await start(cluster);
  };

  await succeed(TODAY.ctl, ['channel', 'create', 'a', '-addr', node.grpc, '-timeout', '20s']);
  await send();
  const once = await counts();
  assert.ok(
    once.every((count) => count > 0),
    `${once}`,
  );
  const twice = once.map((count) => 2 * count);

  await restartAs(TODAY);
  assert.deepEqual([await counts(), await rebuilds()], [once, 0]);
  await send();
  assert.deepEqual(await counts(), twice);
  await restartAs(TODAY);
  assert.deepEqual([await counts(), await rebuilds()], [twice, 0]);

  await restartAs(release);
  assert.deepEqual([await counts(), await rebuilds()], [twice, 1]);
});
