// Slack's names and timestamps over an upgrade: what the release has given out stays valid.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { callSlack } from '../integration/lib/slack.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 11)) {
  test(`beside a member of ${release.name}, a #name is an id and a ts has no offset`, async (t) => {
    const team = await Team.create({ extra: 'slack: {enabled: true}', auth: '    maker: {conversations: [create]}' });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const boss = await team.join('boss', ['admin', 'maker']);
    const call = (method, request) => team.connect(upgraded, boss, method, request);
    await call('CreateBot', { userId: 'app', roles: ['member', 'maker'] });
    const { token } = await call('CreateToken', { name: 'slack', userId: 'app' });
    const slack = (method, args) => callSlack(upgraded, token, method, args);
    const post = (channel, more) => slack('chat.postMessage', { channel, text: 'x', ...more });
    const create = async (name) => (await call('CreatePrivateChannel', { name, memberIds: ['app'] })).channel.channelId;
    const channelId = await create('early');
    const { ts } = await callSlack(old, token, 'chat.postMessage', { channel: channelId, text: 'x' });
    assert.match((await post('#a')).ts, /\.000001$/);
    assert.equal(
      await outcomeOf(call('BindChannelName', { name: 'x', channelId, botId: 'app' })),
      'UNAVAILABLE MEMBER_TOO_OLD',
    );

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    assert.ok((await slack('conversations.create', { name: 'own', is_private: true })).ok);
    assert.match((await post(await create('between'))).ts, /\.000001$/);
    await until('a binding', () => call('BindChannelName', { name: 'x', channelId, botId: 'app' }).catch(() => null));
    assert.equal((await post('#early')).error, 'channel_not_found');
    await call('AddChannelMembers', { channelId, userIds: ['app'] });
    for (const name of ['#early', '#x']) assert.equal((await post(name, { thread_ts: ts })).message.thread_ts, ts);
    await create('late');
    assert.doesNotMatch((await post('#late')).ts, /\.000001$/);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
