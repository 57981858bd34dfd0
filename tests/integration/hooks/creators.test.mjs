// The hooks of a member in a public channel that they have created. Every call goes to a follower.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { exchange } from '../lib/http.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const ROLES = `    person: {channels: {"*": [read, send, create]}}
    keeper: {channels: {"*": [read, send, create, manage]}}
`;

let ann;
let bob;
let keeper;
let count = 0;

const receiver = await HookReceiver.start();
const { team, call } = sharedTeam(
  { auth: ROLES, extra: `webhooks: {allowed_hosts: ["${receiver.host}"]}`, route: { to: 'follower', isSteady: true } },
  async () => {
    [ann, bob, keeper] = [
      await team.join('ann', ['person']),
      await team.join('bob', ['person']),
      await team.join('keeper', ['keeper']),
    ];
  },
);
after(() => receiver.close());

const outcome = (caller, method, request) => outcomeOf(call(caller, method, request));
const post = async ({ path }) => (await exchange(team.follower, path, { method: 'POST', body: 'hi' })).status;
const addIncoming = (caller, channelId) => call(caller, 'CreateIncomingHook', { channelId, name: 'in' });
const addOutgoing = (caller, channelId, url = `${receiver.origin}/${channelId}`) =>
  call(caller, 'CreateOutgoingHook', { channelId, name: 'out', url });

async function newChannel(creator = ann) {
  count += 1;
  await call(creator, 'CreateChannel', { channelId: `c${count}` });
  return `c${count}`;
}

test('the creator adds, lists and deletes hooks, and another member cannot', async () => {
  const channelId = await newChannel();
  const [incoming] = [await addIncoming(ann, channelId), await addOutgoing(ann, channelId)];
  assert.equal(await post(incoming), 200);
  await receiver.received(`/${channelId}`, 1);
  assert.match(await outcomeOf(addOutgoing(ann, channelId, 'https://receiver.invalid/')), /HOST_NOT_ALLOWED/);
  assert.equal((await call(ann, 'ListHooks', { channelId })).hooks.length, 2);
  const { hookId } = incoming;
  assert.deepEqual(
    [
      await outcomeOf(addIncoming(bob, channelId)),
      await outcomeOf(addOutgoing(bob, channelId)),
      await outcome(bob, 'ListHooks', { channelId }),
      await outcome(bob, 'AdoptHook', { hookId }),
      await outcome(bob, 'DeleteHook', { hookId }),
    ],
    Array(5).fill(FORBIDDEN),
  );
  await call(ann, 'DeleteHook', { hookId });
  assert.equal(await post(incoming), 404);
});

test("the creator sees no secret of a manager's hook, and deletes or adopts only a paused one", async () => {
  const [channelId, leaver] = [await newChannel(), await team.join('leaver', ['keeper'])];
  const incoming = await addIncoming(leaver, channelId);
  const { hookId } = await addOutgoing(leaver, channelId, `${receiver.origin}/secret`);
  assert.doesNotMatch(JSON.stringify(await call(ann, 'ListHooks', { channelId })), /secret|whsec/);
  await assert.rejects(call(ann, 'DeleteHook', { hookId }), /FORBIDDEN: deleting somebody else's/);
  assert.match(await outcome(ann, 'AdoptHook', { hookId: incoming.hookId }), /HOOK_NOT_PAUSED/);
  await team.call(team.root, 'SetRoles', { userId: 'leaver', roles: ['person'] });
  await call(ann, 'DeleteHook', { hookId });
  await call(ann, 'AdoptHook', { hookId: incoming.hookId });
  assert.equal(await post(incoming), 200);
});

test("under a manager's policy the creator's hooks go on, but no incoming one is added", async () => {
  const channelId = await newChannel();
  const restrict = (caller) => call(caller, 'SetChannelPolicy', { channelId, policy: { posting: 'RESTRICTED' } });
  await restrict(ann);
  const incoming = await addIncoming(ann, channelId);
  await restrict(keeper);
  await assert.rejects(addIncoming(ann, channelId), /FORBIDDEN: an admin has set this channel's policy/);
  await addOutgoing(ann, channelId);
  assert.equal(await post(incoming), 200);
  await call(ann, 'DeleteHook', { hookId: incoming.hookId });
});

// Each takes the channel from its creator, or gives it back.
const LOSSES = {
  'the channel is a default': async ({ channelId }, isLost) => {
    await team.call(keeper, 'SetChannelDefault', { channelId, isDefault: isLost });
    await call(keeper, 'ReadHistory', { channelId }); // apply guards only the account, so the follower must catch up
  },
  'the creator lacks `create`': ({ userId }, isLost) =>
    team.call(team.root, 'SetRoles', { userId, roles: [isLost ? 'member' : 'person'] }),
  'the creator is disabled': ({ userId }, isLost) =>
    team.call(team.root, 'SetDisabled', { userId, isDisabled: isLost }),
};

for (const [what, setLost] of Object.entries(LOSSES)) {
  test(`hooks pause while ${what}`, async () => {
    const userId = `creator${count}`;
    const creator = await team.join(userId, ['person']);
    const channelId = await newChannel(creator);
    const [incoming, { hookId }] = [await addIncoming(creator, channelId), await addOutgoing(creator, channelId)];
    await setLost({ channelId, userId }, true);
    assert.equal(await post(incoming), 403);
    assert.notEqual(await outcomeOf(addIncoming(creator, channelId)), 'OK');
    await call(bob, 'SendMessage', { channelId, payload: base64('meanwhile') });
    await team.cluster.knownLeader.process.event('hook_paused', { hook_id: hookId });
    assert.deepEqual(receiver.at(`/${channelId}`), []);
    await setLost({ channelId, userId }, false);
    await receiver.received(`/${channelId}`, 1);
    await until('a post', async () => (await post(incoming)) === 200);
  });
}

test('a creator who has become a guest has no hooks', async () => {
  const creator = await team.join('gus', ['person']);
  const channelId = await newChannel(creator);
  const incoming = await addIncoming(creator, channelId);
  await team.call(team.root, 'SetGuest', { userId: 'gus', isGuest: true });
  await team.call(keeper, 'AddChannelMembers', { channelId, userIds: ['gus'] });
  assert.equal(await post(incoming), 403);
  assert.equal(await outcomeOf(addIncoming(creator, channelId)), FORBIDDEN);
});
