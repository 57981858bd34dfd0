// Commands, buttons and Slack's tickets, while a release without them is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { exchange } from '../integration/lib/http.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

const buttons = [{ actionId: 'go', label: 'Go', value: 'v1' }];

for (const release of RELEASES.filter(({ format }) => format === 10)) {
  test(`beside a member of ${release.name}, apps wait for the upgrade, and plain bots do not`, async (t) => {
    let oldIndex = 0;
    const team = await Team.create({
      auth: '    bot: {channels: {"*": [read, send]}, conversations: [create]}\n',
      extra: (node) => (node.index === oldIndex ? '' : 'slack: {enabled: true}'),
    });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const ann = await team.join('ann');
    await team.call(team.root, 'CreateBot', { userId: 'ship', roles: ['bot'] });
    const { token } = await team.call(team.root, 'CreateToken', { userId: 'ship', name: 'app' });
    const bot = bearer(token);
    const direct = (await team.call(bot, 'OpenDirect', { userIds: ['ann'] })).channel.channelId;
    const calls = [
      [team.root, 'SetCommands', { botId: 'ship', commands: [{ name: 'deploy' }] }],
      [bot, 'SendMessage', { channelId: direct, text: 'choose', buttons }],
      [
        bot,
        'SendMessages',
        {
          messages: [
            { channelId: direct, text: 'plain' },
            { channelId: direct, text: 'private', aboutChannelId: 'a' },
          ],
        },
      ],
      [ann, 'RunCommand', { channelId: 'a', name: 'deploy' }],
      [ann, 'PressButton', { channelId: direct, sequence: 1, actionId: 'go' }],
    ];
    const slack = async (method, form = '') =>
      JSON.parse(
        (await exchange(upgraded, `/slack/api/${method}?${form}`, { method: 'POST', headers: bearer(`xoxb-${token}`) }))
          .text,
      );

    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      for (const [who, method, request] of calls) {
        assert.equal(
          await outcomeOf(team.connect(upgraded, who, method, request)),
          'UNAVAILABLE MEMBER_TOO_OLD',
          `${method}: ${leader.id} leads`,
        );
      }
      assert.deepEqual(await team.connect(upgraded, ann, 'ListCommands'), { commands: [] });
      assert.equal((await slack('chat.postMessage', 'channel=a&text=plain')).ok, true);
      assert.equal((await slack('apps.connections.open')).ok, false);
    }

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    oldIndex = -1;
    cluster.writeConfigs();
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    for (const [who, method, request] of calls) {
      await until(
        `${method} to succeed`,
        async () => (await outcomeOf(team.connect(upgraded, who, method, request))) === 'OK',
      );
    }
    assert.equal((await slack('apps.connections.open')).ok, true);
    const { messages } = await team.connect(old, bot, 'ReadHistory', { channelId: direct });
    assert.deepEqual(
      messages.map(
        ({ buttons: [button] = [], aboutChannelId, interaction }) =>
          button?.label ?? aboutChannelId ?? (interaction?.command || interaction?.value),
      ),
      ['Go', undefined, 'a', 'deploy', 'v1'],
    );
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
