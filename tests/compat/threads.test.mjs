// ListThreads and the members of public channels after an upgrade: limited while the way back is open, and whole once
// the upgrade is finalized.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { base64 } from '../integration/lib/conversations.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter((build) => build.has('FollowThread') && !build.has('ListThreads'))) {
  test(`follows and joins of ${release.name} are listed, and keep the way back to it open`, async (t) => {
    const team = await Team.create({ size: 1 });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [node] = cluster.nodes;
    node.program = release.daemon;
    await team.start();
    const ann = await team.join('ann');
    async function restartAs(build) {
      assert.equal((await cluster.stopNode(node.index)).code, 0);
      node.program = build.daemon;
      await cluster.ready(cluster.startNode(node.index));
      assertNothingQuarantined(node);
    }
    async function discuss(text, author, replier) {
      const { sequence } = await team.call(author, 'SendMessage', { channelId: 'a', payload: base64(text) });
      await team.call(replier, 'SendMessage', {
        channelId: 'a',
        payload: base64('reply'),
        targetSequence: sequence,
        inThread: true,
      });
    }
    async function listed() {
      const { threads, isPartial } = await team.call(ann, 'ListThreads', {});
      return { texts: threads.map(({ text }) => text), isPartial };
    }
    const members = async () =>
      (await team.call(ann, 'ListChannelMembers', { channelId: 'a' })).members.map(({ userId }) => userId);
    const addRoot = () => outcomeOf(team.call(ann, 'AddChannelMembers', { channelId: 'a', userIds: ['root'] }));
    for (const who of [ann, team.root]) await team.call(who, 'JoinChannel', { channelId: 'a' });
    await discuss('quiet', team.root, ann);
    await discuss('old', ann, team.root);
    await restartAs(TODAY);
    await discuss('new', ann, team.root);
    await until('a round of the job that finalizes a new cluster', async () =>
      /^raftogram_job_last_success\w*\{name="fence"\} [1-9]/m.test(
        await (await fetch(`http://${node.http}/metrics`, { headers: team.operator })).text(),
      ),
    );
    assert.deepEqual(await listed(), { texts: ['new', 'old'], isPartial: true });
    assert.deepEqual(await members(), ['ann', 'operator', 'root']);
    await team.call(team.root, 'RemoveChannelMember', { channelId: 'a' });
    assert.deepEqual(await members(), ['ann', 'operator']);

    await restartAs(release);
    await discuss('back', ann, team.root);
    await restartAs(TODAY);
    await team.call(team.operator, 'FinalizeUpgrade', {});
    await until('the index of follows', async () => !(await listed()).isPartial);
    assert.deepEqual((await listed()).texts, ['back', 'new', 'old', 'quiet']);
    assert.equal(await addRoot(), 'OK');
    assert.deepEqual(await members(), ['ann', 'operator', 'root']);
  });
}
