// What happens to the hooks, channels and tokens of a person who is disabled, and how they are handed over.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Webhook } from 'standardwebhooks';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { exchange } from '../lib/http.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';

const ROLES = `    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create]}
    watcher: {channels: {"*": [read, manage]}}
    steward: {conversations: [manage], cluster: [users]}
`;
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';

describe('leavers', () => {
  let team;
  let receiver;
  let follower;
  let heir;

  // At a follower, so that the leader judges each write again.
  const call = (caller, method, request) => team.grpc(follower, caller, method, request, { isSteady: true });
  const outcome = (...args) => outcomeOf(call(...args));
  const disable = (userId, isDisabled = true) => call(team.root, 'SetDisabled', { userId, isDisabled });
  const post = async ({ path }) => (await exchange(follower, path, { method: 'POST', body: 'alert' })).status;
  const pausedCount = (count) =>
    until(
      `${count} paused hooks`,
      async () =>
        count ===
        valueOf(
          parseMetrics((await exchange(team.cluster.knownLeader, '/metrics', { headers: team.operator })).text),
          'raftogram_hooks_paused',
        ),
    );
  const run = (caller, args, options) =>
    ctl(
      [
        ...args,
        '-addr',
        follower.grpc,
        '-timeout',
        '30s',
        '-token-file',
        saveSecret(team.cluster.dir, 'token', caller.authorization.replace('Bearer ', '')),
      ],
      options,
    );
  const room = async (owner, memberIds) =>
    (await call(owner, 'CreatePrivateChannel', { name: 'plans', memberIds })).channel.channelId;
  const ownerOf = async (caller, channelId) =>
    (await call(caller, 'ListChannelMembers', { channelId })).members.find(({ isOwner }) => isOwner).userId;

  before(async () => {
    receiver = await HookReceiver.start();
    team = await Team.create({
      auth: ROLES,
      extra: `webhooks: {allowed_hosts: ["${receiver.host}"], max_incoming_per_user: 2}`,
    });
    await team.start();
    [follower] = team.cluster.followersOf(await team.cluster.leader());
    heir = await team.join('heir', ['keeper']);
  });
  after(async () => {
    receiver.close();
    await team.destroy();
  });

  // The first test: nothing has needed the newest command format yet.
  test('a channel does not pass to a disabled member, and the first enabled one may take it from a disabled owner', async () => {
    const [olga, , second] = await Promise.all(['olga', 'gone', 'second'].map((id) => team.join(id, ['keeper'])));
    const [left, kept] = [await room(olga, ['gone', 'heir', 'second']), await room(olga, ['gone', 'heir', 'second'])];
    await disable('gone');
    await call(olga, 'RemoveChannelMember', { channelId: left });
    assert.equal(await ownerOf(heir, left), 'heir');

    const handOver = (caller, userId) => outcome(caller, 'SetChannelOwner', { channelId: kept, userId });
    assert.equal(await handOver(olga, 'gone'), 'FAILED_PRECONDITION MEMBER_DISABLED');
    assert.equal(await handOver(heir, 'heir'), FORBIDDEN, 'the owner is enabled');
    await disable('olga');
    assert.equal(await ownerOf(heir, kept), 'olga');
    assert.equal(await handOver(second, 'second'), FORBIDDEN, 'another has been there longer');
    assert.equal(await handOver(heir, 'second'), 'OK');
    assert.equal(await ownerOf(heir, kept), 'second');
  });

  test('blocking an owner without an account gives its channel to nobody', async () => {
    const channelId = await room(bearer(team.issuer.token('back-end', ['keeper'])), ['heir']);
    await disable('back-end');
    assert.equal(await outcome(heir, 'SetChannelOwner', { channelId, userId: 'heir' }), FORBIDDEN);
  });

  test('paused hooks are reported, logged and counted, and go on with the same secrets once adopted', async () => {
    const ann = await team.join('ann', ['keeper']);
    const incoming = await call(ann, 'CreateIncomingHook', { channelId: 'a', name: 'alerts' });
    const outgoing = await call(ann, 'CreateOutgoingHook', {
      channelId: 'a',
      name: 'mirror',
      url: `${receiver.origin}/hers`,
    });
    assert.equal(await outcome(heir, 'AdoptHook', { hookId: incoming.hookId }), 'FAILED_PRECONDITION HOOK_NOT_PAUSED');

    const { pausedHooks } = await disable('ann');
    assert.deepEqual(pausedHooks, (await call(team.root, 'ListHooks', { creatorId: 'ann' })).hooks);
    assert.deepEqual(pausedHooks.map(({ name, channelId, isPaused }) => [name, channelId, isPaused]).sort(), [
      ['alerts', 'a', true],
      ['mirror', 'a', true],
    ]);
    await pausedCount(2);
    for (const { hookId } of pausedHooks)
      await team.cluster.knownLeader.process.event('hook_paused', { hook_id: hookId, creator_id: 'ann' });
    assert.equal(await post(incoming), 403);
    await call(heir, 'SendMessage', { channelId: 'a', payload: Buffer.from('while paused') });

    const watcher = await team.join('watcher', ['watcher']);
    const url = `${receiver.origin}/ours`;
    for (const [caller, request, expected] of [
      [team.root, { hookId: incoming.hookId }, FORBIDDEN],
      [watcher, { hookId: incoming.hookId }, FORBIDDEN],
      [await team.join('nobody', []), { hookId: incoming.hookId }, 'NOT_FOUND HOOK_NOT_FOUND'],
      [heir, { hookId: incoming.hookId, url }, 'INVALID_ARGUMENT INVALID_FIELD'],
      [heir, { hookId: outgoing.hookId }, 'INVALID_ARGUMENT INVALID_FIELD'],
      [heir, { hookId: outgoing.hookId, url: 'http://127.0.0.1:1/' }, 'PERMISSION_DENIED HOST_NOT_ALLOWED'],
    ])
      assert.equal(await outcome(caller, 'AdoptHook', request), expected, JSON.stringify(request));

    await run(heir, ['hook', 'adopt', incoming.hookId]);
    await run(watcher, ['hook', 'adopt', outgoing.hookId, '-'], { input: url });
    assert.equal(await post(incoming), 200);
    const deliveries = await receiver.received('/ours', 2);
    assert.equal(deliveries[0].json.message.text, 'while paused');
    new Webhook(outgoing.secret).verify(deliveries[0].body, deliveries[0].headers);
    assert.deepEqual(receiver.at('/hers'), []);
    await pausedCount(0);
    assert.deepEqual((await disable('ann', false)).pausedHooks, []);
    assert.deepEqual((await call(await team.login('ann'), 'ListHooks', { creatorId: 'ann' })).hooks, []);
    assert.match((await run(heir, ['hook', 'list', '-creator', 'heir'])).stdout, / alerts +incoming .* ok +a$/m);
  });

  test('in a private channel only the new owner adopts, within their share', async () => {
    const pia = await team.join('pia', ['keeper']);
    const channelId = await room(pia, ['heir']);
    const hooks = [];
    for (const name of ['one', 'two']) hooks.push(await call(pia, 'CreateIncomingHook', { channelId, name }));
    const adopt = ({ hookId }) => outcome(heir, 'AdoptHook', { hookId });
    await call(pia, 'SetChannelOwner', { channelId, userId: 'heir' });
    await pausedCount(2);
    assert.equal(await outcome(pia, 'AdoptHook', { hookId: hooks[0].hookId }), FORBIDDEN);
    assert.equal(await outcome(team.root, 'AdoptHook', { hookId: hooks[0].hookId }), 'NOT_FOUND HOOK_NOT_FOUND');
    assert.deepEqual([await adopt(hooks[0]), await adopt(hooks[1])], ['OK', 'RESOURCE_EXHAUSTED TOO_MANY_HOOKS']);
    assert.deepEqual([await post(hooks[0]), await post(hooks[1])], [200, 403]);
    assert.deepEqual(
      (await disable('pia')).pausedHooks.map((hook) => [hook.name, hook.channelId]),
      [['two', '']],
    );
  });

  test("an admin sees a leaver's channels, the tokens that they made for bots, and the uses left of an invite", async () => {
    const ada = await team.join('ada', ['keeper', 'admin']);
    const steward = await team.join('steward', ['steward']);
    const channelId = await room(ada, ['gone', 'heir']);
    await room(heir, ['ada']);
    await call(ada, 'OpenDirect', { userIds: ['heir'] });
    await call(ada, 'CreateBot', { userId: 'robot' });
    const { tokenId } = await call(ada, 'CreateToken', { userId: 'robot', name: 'deploys' });
    await call(team.root, 'CreateToken', { userId: 'robot', name: "root's" });
    const hook = await call(ada, 'CreateIncomingHook', { channelId: 'a', name: 'builds' });
    const code = await team.invite({ maxUses: 3 }, ada);
    await call({}, 'Register', { code, userId: 'guest', password: 'long enough' });
    const invites = async () =>
      (await call(steward, 'ListTokens', { userId: 'ada' })).tokens.filter(({ kind }) => kind === 'INVITE');
    assert.deepEqual(
      (await invites()).map(({ usesLeft }) => usesLeft),
      [2],
    );

    const seen = await call(steward, 'ListHandovers', { userId: 'ada' });
    assert.deepEqual(seen.channels, [{ channelId, name: 'plans', memberCount: 3, successorId: 'heir' }]);
    assert.deepEqual(
      seen.botTokens.map(({ botId, token, isCreatorKnown }) => [botId, token.tokenId, isCreatorKnown]),
      [['robot', tokenId, true]],
    );
    const unseen = await call(team.root, 'ListHandovers', { userId: 'ada' });
    assert.deepEqual([unseen.channels, unseen.hiddenChannelCount], [[], 1]);

    const { stdout } = await run(steward, ['user', 'disable', 'ada']);
    for (const id of [hook.hookId, channelId, tokenId]) assert.ok(stdout.includes(id), stdout);
    assert.deepEqual(await invites(), []);
  });
});
