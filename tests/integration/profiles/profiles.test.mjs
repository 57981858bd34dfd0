// A person's title, pronouns and phone number: how they change, and who sees them through which protocol.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { APPLICATION_ROLES, addEndUser, createRoom } from '../lib/end_users.mjs';
import { FLOOR } from '../lib/formats.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { callTool } from '../lib/mcp.mjs';
import { patchOf } from '../lib/scim.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack } from '../lib/slack.mjs';

const ALL = { title: 'SRE', pronouns: 'she/her', phone: '+49 30 1234' };
const profileOf = (user) => Object.fromEntries(Object.entries(user).filter(([key]) => key in ALL));
const tokenOf = (header) => header.authorization.replace('Bearer ', '');

describe('profiles', () => {
  const { team, users, call } = sharedTeam(
    {
      auth: `    lister: {conversations: [create]}\n${APPLICATION_ROLES}`,
      extra: 'mcp: {enabled: true}\nslack: {enabled: true}\nscim: {enabled: true}',
      route: { to: 'follower', protocol: 'connect' },
    },
    async () => {
      await team.join('ann');
      await team.join('bob', ['member', 'lister']);
    },
  );
  const seenBy = async (who, userId = 'ann') =>
    profileOf((await call(who, 'GetUsers', { userIds: [userId] })).users[0]);
  const runAs = (who, ...words) => {
    const tokenFile = join(team.cluster.dir, 'token');
    writeFileSync(tokenFile, tokenOf(users[who]), { mode: 0o600 });
    return ctl(['-addr', team.leader.grpc, '-token-file', tokenFile, ...words]);
  };

  test('a field that is left out stays, an empty one goes, and a request without any resets the name', async () => {
    const set = async (request) => {
      const { user } = await call('ann', 'SetProfile', request);
      assert.deepEqual(profileOf(user), await seenBy('bob'));
      return { name: user.displayName, ...profileOf(user) };
    };
    assert.deepEqual(await set({ displayName: 'Ann', title: ' SRE ' }), { name: 'Ann', title: 'SRE' });
    assert.deepEqual(await set({ pronouns: ALL.pronouns, phone: ALL.phone }), { name: 'Ann', ...ALL });
    assert.deepEqual(await set({ displayName: 'Ann Lee' }), { name: 'Ann Lee', ...ALL });
    assert.deepEqual((await call('bob', 'ListUsers', { query: 'lee' })).users.map(profileOf), [ALL]);
    assert.deepEqual(await set({}), { name: 'ann', ...ALL });
    assert.deepEqual(await set({ title: '', pronouns: '' }), { name: 'ann', phone: ALL.phone });
    for (const [field, bytes] of Object.entries({ title: 128, pronouns: 64, phone: 64 })) {
      await set({ [field]: 'x'.repeat(bytes) });
      for (const text of ['x'.repeat(bytes + 1), 'a\nb'])
        await assert.rejects(
          set({ displayName: 'No', [field]: text }),
          new RegExp(`${field} must be at most ${bytes}`),
        );
    }
    assert.deepEqual(await set(ALL), { name: 'ann', ...ALL });
    assert.deepEqual(profileOf((await call('ann', 'WhoAmI', {})).user), ALL);
    assert.deepEqual(profileOf((await call('ann', 'SetStatus', {})).user), ALL);
  });

  test('raftogramctl sets and shows a profile', async () => {
    await runAs('bob', 'user', 'title', 'Cook');
    await runAs('bob', 'user', 'phone', '12');
    await runAs('bob', 'user', 'pronouns', 'he');
    assert.match((await runAs('ann', 'user', 'show', 'bob')).stdout, /\nTitle: Cook\nPronouns: he\nPhone: 12\n$/);
  });

  test('a guest sees only the title, and an end user nothing', async () => {
    await call('ann', 'SetProfile', ALL);
    await call('root', 'CreateChannel', { channelId: 'shared' });
    await call('ann', 'JoinChannel', { channelId: 'shared' });
    const code = await team.invite({ isGuest: true, channelIds: ['shared'] });
    users.gus = bearer((await call({}, 'Register', { code, userId: 'gus', password: PASSWORD })).token);
    const customer = await addEndUser(team, 'c:1');
    await createRoom(team, [customer.userId, 'ann']);
    assert.deepEqual([await seenBy('gus'), await seenBy(customer.header)], [{ title: 'SRE' }, {}]);
    const listed = (await call('gus', 'ListUsers', { prefix: 'ann' })).users;
    assert.deepEqual(listed.map(profileOf), [{ title: 'SRE' }]);
    assert.deepEqual(profileOf((await call('gus', 'SetProfile', ALL)).user), ALL);
    assert.match(await outcomeOf(call(customer.header, 'SetProfile', ALL)), /PERMISSION_DENIED/);

    const inSlack = async (who) =>
      profileOf((await callSlack(team.follower, tokenOf(users[who]), 'users.info', { user: 'ann' })).user.profile);
    assert.deepEqual([await inSlack('bob'), await inSlack('gus')], [ALL, { title: 'SRE', phone: '' }]);
    const inMcp = async (who) =>
      profileOf((await callTool(team.follower, users[who], 'find_people', { query: 'ann' })).people[0]);
    assert.deepEqual(
      [await inMcp('bob'), await inMcp('gus')],
      [{ title: 'SRE', pronouns: 'she/her' }, { title: 'SRE' }],
    );
  });

  test("the provider's title wins while it has one, and it gets nothing of the person's own", async () => {
    await call('bob', 'SetProfile', ALL);
    await team.addBot('directory', ['admin']);
    const patch = (operation) =>
      exchange(team.leader, '/scim/v2/Users/bob', {
        method: 'PATCH',
        headers: { ...users.directory, 'content-type': 'application/scim+json' },
        body: JSON.stringify(patchOf(operation)),
      });
    assert.equal((await patch({ op: 'replace', path: 'title', value: 'CTO' })).status, 200);
    assert.equal((await call('bob', 'SetProfile', { title: 'Chief' })).user.title, 'CTO');
    assert.deepEqual(await seenBy('ann', 'bob'), { ...ALL, title: 'CTO' });
    assert.doesNotMatch((await patch({ op: 'remove', path: 'title' })).text, /Chief|she\/her|1234/);
    assert.equal((await seenBy('ann', 'bob')).title, 'Chief');
  });

  test('an erasure removes the profile and the keywords', async () => {
    await call('ann', 'SetProfile', { title: 'Unmistakable' });
    await call('ann', 'SetNotifications', { settings: { keywords: { words: ['unforgettable'] } } });
    const stored = async (name) => {
      const file = join(team.cluster.dir, name);
      await runAs('root', 'backup', 'save', file);
      return (await ctl(['backup', 'export', '-all', file])).stdout.match(/Unmistakable|unforgettable/g)?.sort();
    };
    assert.deepEqual(await stored('before'), ['Unmistakable', 'unforgettable']);
    await call('root', 'SetDisabled', { userId: 'ann', isDisabled: true });
    await call('root', 'EraseUser', { userId: 'ann' });
    assert.deepEqual(await seenBy('root'), {});
    await until('the erasure', async () => !(await call('root', 'GetUsers', { userIds: ['ann'] })).users[0].isErasing);
    assert.equal(await stored('after'), undefined);
  });
});

describe('before the upgrade is finalized', () => {
  const { call } = sharedTeam({ size: 1, maxFormat: FLOOR });

  test('a name and the older settings can be set, but no profile and no keywords', async () => {
    const [TOO_OLD, settings] = ['UNAVAILABLE MEMBER_TOO_OLD', { isMailOff: true }];
    assert.equal((await call('root', 'SetProfile', { displayName: 'Ruth' })).user.displayName, 'Ruth');
    assert.equal((await call('root', 'SetNotifications', { settings })).settings.isMailOff, true);
    assert.equal(await outcomeOf(call('root', 'SetProfile', ALL)), TOO_OLD);
    const keywords = { words: ['a'] };
    assert.equal(await outcomeOf(call('root', 'SetNotifications', { settings: { keywords } })), TOO_OLD);
  });
});
