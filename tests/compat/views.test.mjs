// Views and the threads of commands while a release without them is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 11)) {
  test(`beside a member of ${release.name}, a command in a thread works, and views wait for the upgrade`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const call = (method, request, who = team.root) => team.connect(upgraded, who, method, request);
    await call('CreateBot', { userId: 'app' });
    await call('SetCommands', { botId: 'app', commands: [{ name: 'go' }] });
    const app = bearer((await call('CreateToken', { userId: 'app', name: 'test' })).token);
    await call('CreateChannel', { channelId: 'hall' });
    const { sequence } = await call('SendMessage', { channelId: 'hall', text: 'root' });
    const run = () => call('RunCommand', { channelId: 'hall', name: 'go', threadSequence: sequence });
    const threadOfCommand = async () =>
      (await call('ReadHistory', { channelId: (await run()).channelId })).messages.at(-1).interaction.threadSequence;
    const open = async () =>
      call('SetView', { trigger: await run(), content: '{"type":"modal","title":{"text":"x"},"blocks":[]}' }, app);
    assert.equal(await threadOfCommand(), undefined);
    assert.equal(await outcomeOf(open()), 'UNAVAILABLE MEMBER_TOO_OLD');
    assert.equal(await outcomeOf(call('SetAppFeatures', {}, app)), 'UNAVAILABLE MEMBER_TOO_OLD');
    assert.deepEqual((await call('GetViews', { trigger: await run() })).views, []);

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    await until(
      'all members to be known',
      async () => (await outcomeOf(call('OpenHome', { botId: 'app' }))) === 'FAILED_PRECONDITION NO_HOME',
    );
    assert.equal(await threadOfCommand(), undefined, 'nothing has raised the format');
    await open();
    await call('ListApps', {}); // the node catches up
    assert.equal(await threadOfCommand(), sequence);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
