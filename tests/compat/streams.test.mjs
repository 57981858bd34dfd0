// Streamed answers while a release without them is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { addBot } from '../integration/streams/streaming.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 11)) {
  test(`beside a member of ${release.name}, a bot streams only after the upgrade`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const { token } = await addBot(team, 'agent', ['member']);
    const call = (method, request, node = upgraded) =>
      team.connect(node, bearer(token), method, { channelId: 'a', ...request });
    for (const [method, request] of [
      ['SendMessage', { isStreaming: true }],
      ['AppendStream'],
      ['SetAssistantThread'],
    ]) {
      assert.equal(await outcomeOf(call(method, request)), 'UNAVAILABLE MEMBER_TOO_OLD', method);
    }
    assert.deepEqual((await call('GetAssistantThreads', { rootSequences: [0] })).threads, []);

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    const { sequence } = await until('a stream', () => call('SendMessage', { isStreaming: true }).catch(() => null));
    for (const node of cluster.nodes) {
      await call('AppendStream', { sequence, text: 'x' }, node);
      await call('SetAssistantThread', { rootSequence: sequence, title: 'x' }, node);
    }
    assert.equal((await call('ReadStreams', { cursors: [{ sequence }] }, old)).updates[0].text, 'xxx');
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
