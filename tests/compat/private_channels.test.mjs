// Private channels and topics are asked for while a release without them is still a member.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { Conversations } from '../integration/lib/conversations.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, start } from './lib/builds.mjs';

const PRIVATE_FORMAT = 6;
// A public channel may have an id of the form that private ones have.
const LOOKALIKE = `pv${'a'.repeat(32)}`;

for (const release of RELEASES.filter((build) => build.hasLogins && build.format < PRIVATE_FORMAT)) {
  test(`beside a member of ${release.name}, public channels work and private ones wait for the upgrade`, async (t) => {
    const team = await Conversations.create();
    t.after(() => team.destroy());
    const { cluster, operator } = team;
    const [old, upgraded] = cluster.nodes;
    const config = readFileSync(old.configPath, 'utf8');
    writeFileSync(
      old.configPath,
      config.replace(', users], conversations: [create]', ']').replaceAll(/conversations: \[\w+\]/g, ''),
    );
    old.program = release.daemon;
    await start(cluster);
    for (const channelId of ['a', LOOKALIKE]) await team.call(operator, 'CreateChannel', { channelId });

    const call = (method, request) => team.grpc(upgraded, operator, method, request, { isSteady: true });
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      for (const method of ['CreatePrivateChannel', 'OpenDirect', 'SetTopic']) {
        assert.equal(
          await outcomeOf(team.connect(upgraded, operator, method, { channelId: 'a' })),
          'UNAVAILABLE MEMBER_TOO_OLD',
          `${method}: ${leader.id} leads`,
        );
      }
      for (const channelId of ['a', LOOKALIKE]) {
        const { messages } = await call('ReadHistory', { channelId });
        assert.equal(
          (await team.connect(upgraded, operator, 'SendMessage', { channelId })).sequence,
          `${messages.length + 1}`,
        );
      }
    }

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    writeFileSync(old.configPath, config);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    const channelId = await until('the first private channel', () => team.open('ann', ['bob']));
    await team.say('ann', channelId, 'hello');
    assert.equal((await team.connect(old, team.as('bob'), 'ReadHistory', { channelId })).messages.length, 1);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
