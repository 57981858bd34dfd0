// A post to an unknown or paused hook is refused before its body is parsed, also on a node that lags.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { textOf } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';
import { putProxiesBetween } from '../lib/proxies.mjs';

describe('refused posts', () => {
  let team;
  let keeper;
  let follower;
  let closeProxies;
  let held = null; // the writes to the follower that wait

  before(async () => {
    team = await Team.create({
      auth: '    keeper: {channels: {"*": [read, send, manage]}}\n',
      extra: 'raft: {election_timeout: 1500ms}',
    });
    closeProxies = await putProxiesBetween(team.cluster, (left, right, to) =>
      left.on('data', (data) => {
        if (held !== null && to === follower) held.push(() => right.write(data));
        else right.write(data);
      }),
    );
    await team.start();
    keeper = await team.join('keeper', ['keeper']);
    [follower] = team.cluster.followersOf(await team.cluster.leader());
  });
  after(async () => {
    await team?.destroy();
    closeProxies?.();
  });

  const post = (path, body, headers) => exchange(follower, path, { method: 'POST', body, headers });
  const newHook = async () => (await team.call(keeper, 'CreateIncomingHook', { channelId: 'a', name: 'ci' })).path;
  const metric = async (name) =>
    valueOf(parseMetrics((await exchange(follower, '/metrics', { headers: team.operator })).text), `raftogram_${name}`);
  const parsed = () => metric('http_hook_bodies_parsed_total');

  test('a follower that does not know the hook yet handles its posts as any other node', async () => {
    held = [];
    let responses;
    try {
      const path = await newHook();
      const requests = await metric('http_requests_total');
      const key = { 'idempotency-key': 'k' };
      responses = Promise.all([
        post(path, '{"text": "early"}', key),
        post(path, '{"text": "early"}', key),
        post(path, '{"text": ""}'),
      ]);
      let polls = 0;
      await until(
        'the posts at the follower',
        async () => (await metric('http_requests_total')) >= requests + 3 + ++polls,
      );
      assert.equal(await parsed(), 0);
    } finally {
      for (const write of held.splice(0)) write();
      held = null;
    }
    const [first, second, empty] = await responses;
    assert.deepEqual([first.status, second.status, empty.status], [200, 200, 400]);
    assert.match(empty.json.message, /no text/);
    assert.deepEqual((await team.call(keeper, 'ReadHistory', { channelId: 'a' })).messages.map(textOf), ['early']);
    assert.equal(await parsed(), 3);
  });

  test('no body is parsed for an unknown or paused hook, whatever its size', async () => {
    const path = await newHook();
    await team.call(team.root, 'SetDisabled', { userId: 'keeper', isDisabled: true });
    await team.grpc(follower, team.root, 'ReadHistory', { channelId: 'a' }); // it has caught up
    const earlier = await parsed();
    for (const size of [10, 16 << 10, 100 << 10]) {
      const body = 'x'.repeat(size);
      assert.deepEqual([(await post(path, body)).status, (await post(`${path}x`, body)).status], [403, 404]);
    }
    assert.equal(await parsed(), earlier);
  });
});
