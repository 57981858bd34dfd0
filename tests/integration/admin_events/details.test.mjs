// The admin events of format 12, their details, and the filters.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { upload } from '../lib/files.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create]}
    chief: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [create, manage], cluster: [users]}
`;

let nodes; // the leader and a follower
let kim;
let chief; // has conversations: [manage], which root lacks

const { team } = sharedTeam({ auth: ROLES, extra: 'files: {quota: 16MiB}' }, async () => {
  const leader = await team.cluster.leader();
  nodes = [leader, team.cluster.followersOf(leader)[0]];
  [kim, chief] = [await team.join('kim', ['keeper']), await team.join('chief', ['chief'])];
});

const list = (request = {}, caller = chief) =>
  team.connect(nodes[0], caller, 'ListAdminEvents', { limit: 1000, ...request });
const brief = ({ actorId, method, target, detail }) => [actorId, method, target, detail].filter(Boolean).join(' ');
const briefs = async (request, caller) => (await list(request, caller)).events.map(brief);

for (const [at, where] of ['the leader', 'a follower'].entries()) {
  test(`each call on ${where} has exactly its events`, async () => {
    // Each of `expected` is the target and the detail of one event.
    const step = async (method, request, ...expected) => {
      const { length } = await briefs();
      const response = await team.connect(nodes[at], chief, method, request);
      assert.deepEqual(
        (await briefs()).reverse().slice(length),
        expected.map((rest) => `chief ${method} ${rest.replace('NEW', response.channel?.channelId)}`),
      );
      return response;
    };
    const [userId, bot, gus, channelId] = ['una', 'bot', 'gus', 'room'].map((name) => name + at);
    const invite = await step('CreateInvite', { roles: ['admin'], email: `new${at}@example.com` }, 'roles=admin');
    await step('RevokeToken', { tokenId: invite.tokenId }, 'chief invite');
    await step('CreateInvite', { roles: ['member'], isGuest: true }, 'guest roles=member');
    await step(
      'CreateUser',
      { userId, roles: ['member'], displayName: 'Secret', email: `${userId}@example.com` },
      `${userId} roles=member`,
    );
    await step('CreateInvite', { userId }, `${userId} claim`);
    await step('CreateInvite', { userId: 'kim' }, 'kim reset');
    assert.deepEqual(
      (await step('ListTokens', {})).tokens.slice(-2).map(({ name }) => name),
      [`claim link for ${userId}`, 'password reset for kim'],
    );
    await step('CreateBot', { userId: bot }, `${bot} roles=`);
    await step(
      'RevokeToken',
      { tokenId: (await step('CreateToken', { userId: bot, name: 'Secret' }, bot)).tokenId },
      bot,
    );
    const imported = { sourceKey: gus, userId: gus, roles: ['member'], isGuest: true };
    await step('ImportUser', imported, `${gus} guest roles=member`);
    await step('ImportUser', imported);
    await step('SetGuest', { userId, isGuest: true }, `${userId} guest`);

    await step('CreateChannel', { channelId });
    await step(
      'AddChannelMembers',
      { channelId, userIds: [gus, 'kim', userId] },
      `${gus} ${channelId}`,
      `${userId} ${channelId}`,
    );
    await step('AddChannelMembers', { channelId, userIds: [gus] });
    await step('RemoveChannelMember', { channelId, userId: gus }, `${gus} ${channelId}`);
    await step('RemoveChannelMember', { channelId, userId: 'kim' });
    const hidden = (await step('CreatePrivateChannel', { name: 'Secret', memberIds: [gus] }, `${gus} NEW`)).channel
      .channelId;
    await step('RemoveChannelMember', { channelId: hidden, userId: gus }, `${gus} ${hidden}`);
    await step('AddChannelMembers', { channelId: hidden, userIds: [gus, 'kim'] }, `${gus} ${hidden}`, `kim ${hidden}`);
    await step(
      'ImportChannel',
      { sourceKey: `old${at}`, name: `old${at}`, channelId: `old${at}`, memberIds: [gus, 'kim'] },
      `${gus} old${at}`,
    );
    await step('OpenDirect', { userIds: [gus] });
    await step('UpdateChannel', { channelId, retention: { maxMessages: 5 } }, `${channelId} maxMessages=5`);
    await step('UpdateChannel', { channelId, retention: { maxMessages: 6 } });
    await step('ArchiveChannel', { channelId: hidden, isArchived: true }, `${hidden} archived`);
    assert.deepEqual(
      [await briefs({ target: hidden }), await briefs({ target: hidden }, team.root)],
      [[`chief ArchiveChannel ${hidden} archived`], []],
    );
    assert.ok(!JSON.stringify(await list({}, team.root)).includes(hidden));

    await step('DeleteUserFiles', { userId }, userId);
    await step('DeleteUserFiles', { userId: 'typo@example.com' });
    for (const word of ['disabled', 'enabled', 'disabled'])
      await step('SetDisabled', { userId, isDisabled: word === 'disabled' }, `${userId} ${word}`);
    await step('EraseUser', { userId }, userId);
    assert.doesNotMatch(JSON.stringify(await list()), /@|Secret/);
  });

  test(`logging out, leaving and deleting files on ${where} have one event each`, async () => {
    const call = (...args) => team.connect(nodes[at], ...args);
    const userId = `lea${at}`;
    const lea = await team.join(userId);
    await call(bearer((await call(lea, 'CreateToken', { name: 'script' })).token), 'Logout');
    for (const text of ['one', 'two']) await upload(nodes[at], 'a', Buffer.from(text), { headers: lea });
    await call(chief, 'DeleteUserFiles', { userId });
    await call(chief, 'SetGuest', { userId, isGuest: true });
    await call(chief, 'AddChannelMembers', { channelId: 'a', userIds: [userId] });
    await call(lea, 'LeaveChannel', { channelId: 'a' });
    await call(lea, 'Logout'); // a session has no event
    assert.deepEqual(
      (await briefs({ target: userId })).reverse().map((text) => text.replaceAll(userId, 'lea')),
      [
        'lea Register lea roles=member',
        'lea CreateToken lea',
        'lea Logout lea',
        'chief DeleteUserFiles lea',
        'chief SetGuest lea guest',
        'chief AddChannelMembers lea a',
        'lea LeaveChannel lea a',
      ],
    );
  });
}

test("a member's flood loses no event, and a filter finds what lies behind it", async () => {
  const call = (...args) => team.connect(nodes[0], ...args);
  const userIds = Array.from({ length: 250 }, (_, i) => `g${100 + i}`);
  for (let i = 0; i < userIds.length; i += 25) {
    await Promise.all(
      userIds.slice(i, i + 25).map((userId) => call(chief, 'ImportUser', { sourceKey: userId, userId, isGuest: true })),
    );
  }
  for (let i = 0; i < 6; i++) {
    await call(kim, 'CreateChannel', { channelId: `flood${i}` });
    await call(kim, 'AddChannelMembers', { channelId: `flood${i}`, userIds });
  }
  const first = await list({ actorId: 'kim' });
  const rest = await list({ actorId: 'kim', pageToken: first.nextPageToken, limit: 501 });
  const added = (i) => userIds.map((userId) => `kim AddChannelMembers ${userId} flood${i}`);
  assert.deepEqual(
    [[...first.events, ...rest.events].map(brief).reverse(), rest.nextPageToken],
    [['kim Register kim roles=keeper', ...[0, 1, 2, 3, 4, 5].flatMap(added)], ''],
  );
  const token = saveSecret(team.cluster.dir, 'token', chief.authorization.replace('Bearer ', ''));
  const { stdout } = await ctl([
    'events',
    '-actor',
    'kim',
    '-target',
    'kim',
    '-addr',
    nodes[0].grpc,
    '-timeout',
    '20s',
    '-token-file',
    token,
  ]);
  assert.match(stdout, /^TIME.*\n\S+ +kim +Register +kim +roles=keeper\n$/);
});

test('identical events in the middle of a flood merge, and show their number', async () => {
  const userIds = Array.from({ length: 250 }, (_, i) => `g${100 + i}`); // of the test above
  for (let i = 0; i < 2; i++) {
    await team.call(kim, 'RemoveChannelMember', { channelId: 'flood4', userId: 'g100' });
    await team.call(kim, 'AddChannelMembers', { channelId: 'flood4', userIds: ['g100'] });
  }
  await team.call(kim, 'CreateChannel', { channelId: 'flood6' });
  await team.call(kim, 'AddChannelMembers', { channelId: 'flood6', userIds });
  const added = (await briefs({ target: 'g100' })).filter((text) => text.includes('AddChannelMembers g100 flood4'));
  assert.match(added.join(), /^kim AddChannelMembers g100 flood4 times=3 lastUnixMs=\d{13}$/);
});

test("an import of guests' channels evicts no other event of an admin", async () => {
  const memberIds = Array.from({ length: 250 }, (_, i) => `g${100 + i}`); // of the test above
  await team.call(chief, 'SetRoles', { userId: 'kim', roles: ['member'] });
  const earlier = await briefs({ target: 'kim' });
  for (let i = 0; i <= 10000 / memberIds.length; i++) {
    await team.call(chief, 'ImportChannel', { sourceKey: `big${i}`, name: `big${i}`, channelId: `big${i}`, memberIds });
  }
  assert.deepEqual(await briefs({ limit: 1 }), ['chief ImportChannel g349 big40']);
  assert.deepEqual(await briefs({ target: 'kim' }), earlier);
});

test('raftogramctl does not show a change of the whole organization as private', async () => {
  await team.call(team.root, 'SetLinks', { callUrl: 'https://meet.example.com/{id}' });
  await team.call(team.root, 'SetRetentionPolicy', { directMaxAgeMs: 86400000 });
  const token = saveSecret(team.cluster.dir, 'token', chief.authorization.replace('Bearer ', ''));
  const { stdout } = await ctl(['events', '-addr', nodes[0].grpc, '-timeout', '20s', '-token-file', token]);
  assert.match(stdout, / SetRetentionPolicy +- /);
  assert.match(stdout, / SetLinks +- /);
});
