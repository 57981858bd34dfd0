// A team with accounts is upgraded node by node from a release without joining, mentions, threads and push.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { runDaemon, until } from '../integration/lib/cluster.mjs';
import { base64 } from '../integration/lib/conversations.mjs';
import { PushService } from '../integration/lib/push_service.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter((build) => build.has('Register') && !build.has('JoinChannel'))) {
  test(`beside a member of ${release.name} sends go on, and afterwards what was read is joined`, async (t) => {
    const service = await PushService.start();
    t.after(() => service.close());
    const device = service.subscribe();
    const pushCalls = [
      ['GetPushKey', {}],
      ['RegisterPush', device.subscription],
      ['TestPush', {}],
      ['UnregisterPush', { endpoint: device.subscription.endpoint }],
    ];
    const pushing = new Set(); // the release refuses that section
    const auth = '    keeper: {channels: {"*": [send, manage]}}\n';
    const team = await Team.create({
      auth,
      extra: (node) => (pushing.has(node) ? `push: ${JSON.stringify(service.settings())}` : ''),
    });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [upgraded, second, old] = cluster.nodes;
    for (const node of cluster.nodes) node.program = release.daemon;
    await team.start();
    const ann = await team.join('ann');
    const call = (headers, method, request) => team.connect(upgraded, headers, method, { channelId: 'a', ...request });
    const mention = () => call(team.root, 'SendMessage', { payload: base64('@ann') });
    const joined = async () =>
      (await call(ann, 'ListUnread', { joinedOnly: true })).rows.map(({ channelId }) => channelId);
    async function upgrade(node) {
      assert.equal((await cluster.stopNode(node.index)).code, 0);
      node.program = TODAY.daemon;
      pushing.add(node);
      cluster.writeConfigs();
      cluster.startNode(node.index);
      await cluster.leader();
      await cluster.ready(node);
    }
    await call(ann, 'MarkRead', await mention());
    const hook =
      release.has('CreateIncomingHook') &&
      (await call(await team.join('keeper', ['keeper']), 'CreateIncomingHook', { name: 'ci' }));
    const post = (content) => hook && call({}, 'PostToHook', { secret: hook.path.split('/').at(-1), content });
    await upgrade(upgraded);
    await upgrade(second);

    for (const leader of [old, upgraded, second]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      const { sequence } = await mention();
      await call(team.root, 'SendMessages', {
        messages: [{ channelId: 'a', targetSequence: sequence, payload: base64('@all') }],
      });
      await post('@root');
      await call(team.root, 'CreateChannel', { channelId: `under-${leader.id}` });
      for (const [method, request] of [
        ['JoinChannel', {}],
        ['SendMessage', { targetSequence: sequence, inThread: true }],
      ]) {
        assert.equal(
          await outcomeOf(call(ann, method, request)),
          'UNAVAILABLE MEMBER_TOO_OLD',
          `${method}: ${leader.id} leads`,
        );
      }
      for (const [method, request] of pushCalls) {
        assert.equal(
          await outcomeOf(team.connect(upgraded, ann, method, request)),
          'UNAVAILABLE MEMBER_TOO_OLD',
          `${method}: ${leader.id} leads`,
        );
      }
    }
    assert.deepEqual(await joined(), ['a']);
    assert.equal((await call(ann, 'ListUnread')).rows[0].mentions, '3');

    await upgrade(old);
    // What needs no newer format keeps the way back open.
    await call(team.root, 'CreateChannel');
    await post('built');
    const plain = await call(ann, 'SendMessage', { payload: base64('plain') });
    await call(ann, 'SendMessage', { kind: 'REACTION', targetSequence: plain.sequence, payload: base64('+') });
    const { stdout: log } = await runDaemon(['-dump-log', (await cluster.leader()).dataDir]);
    assert.match(log, /author_id="ann".*kind=3/);
    assert.doesNotMatch(log, /sender_id=|mentions_bytes=|push timestamp_ms=/);

    await until(
      'the first join',
      async () => (await outcomeOf(call(ann, 'JoinChannel', { channelId: `under-${old.id}` }))) === 'OK',
    );
    assert.deepEqual(await joined(), ['a', `under-${old.id}`]);
    await team.connect(old, ann, 'RegisterPush', device.subscription);
    const { sequence } = await mention();
    assert.equal(`${(await device.received(1))[0].json.sequence}`, sequence);
    assert.deepEqual(
      (await team.connect(old, ann, 'ListInbox')).items.map(({ message }) => message.sequence),
      [sequence],
    );
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
