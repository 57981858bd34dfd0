// raftogramctl import: members whom a later export no longer lists in a private channel.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { Target, idOf, said, skipped } from '../lib/imports.mjs';

const USERS = ['ann', 'bob', 'cyd', 'dan'];
const auth = `    talker: {channels: {"*": [read, send]}, conversations: [create]}
    boss: {channels: {"*": [read, send]}, cluster: [status, operate, users], conversations: [create, manage]}
`;

class Office {
  static async start() {
    const office = new Office();
    const target = (office.target = await Target.start({ size: 1, auth }));
    office.boss = await target.team.join('boss', ['boss']);
    target.tokenFile = target.saveToken('boss.token', office.boss);
    await target.import(target.slack({ users: USERS }), ['-roles', 'talker']);
    office.ann = await target.claim('ann');
    office.bob = await target.claim('bob');
    return office;
  }

  // The export of a week has one message for each week so far.
  import(name, members, week, flags = [], options = {}) {
    const messages = Array.from({ length: week }, (_, i) => said('ann', i + 1, `${name} ${i + 1}`));
    return this.target.import(
      this.target.slack({
        users: USERS,
        groups: { [name]: { members, messages, creator: idOf(members[0] ?? 'ann') } },
      }),
      flags,
      options,
    );
  }

  async idOf(name) {
    return (await this.target.privateChannels(this.boss)).find((channel) => channel.name === name).channelId;
  }

  async members(name) {
    const { members } = await this.target.call('ListChannelMembers', { channelId: await this.idOf(name) }, this.boss);
    return members.map(({ userId, isOwner }) => (isOwner ? `${userId}*` : userId));
  }

  async add(name, userId, caller) {
    await this.target.call('AddChannelMembers', { channelId: await this.idOf(name), userIds: [userId] }, caller);
  }

  async say(name, caller) {
    await this.target.call('SendMessage', { channelId: await this.idOf(name), payload: Buffer.from('hello') }, caller);
  }

  async texts(name, caller) {
    return this.target.texts(await this.idOf(name), caller);
  }
}

let office;
before(async () => (office = await Office.start()));
after(() => office?.target.stop());

const removed = ({ removedMembers = [] }) => removedMembers.map(({ userId }) => userId).sort();

test('a leaver is removed and reported, the new messages keep their dates, and a later export brings him back', async () => {
  await office.import('pay', ['bob', 'ann'], 1);
  assert.deepEqual(removed(await office.import('pay', ['ann'], 2, ['-dry-run'])), ['bob']);
  assert.deepEqual(await office.members('pay'), ['ann', 'bob*']);
  const report = await office.import('pay', ['ann'], 2);
  assert.deepEqual([removed(report), report.altered.length, await office.members('pay')], [['bob'], 1, ['ann*']]);
  await assert.rejects(office.texts('pay', office.bob));
  assert.deepEqual(await office.texts('pay', office.ann), ['pay 1', 'pay 2']);
  assert.deepEqual(removed(await office.import('pay', ['ann'], 2)), []);
  await office.import('pay', ['ann', 'bob'], 3);
  assert.deepEqual(await office.texts('pay', office.bob), ['pay 1', 'pay 2', 'pay 3']);
});

test('whoever was added here stays, also if an export has listed them', async () => {
  await office.import('plans', ['ann', 'bob'], 1);
  await office.add('plans', 'cyd', office.boss);
  await office.target.call('RemoveChannelMember', { channelId: await office.idOf('plans') }, office.bob);
  await office.add('plans', 'bob', office.ann);
  await office.import('plans', ['ann', 'bob', 'cyd', 'dan'], 1);
  assert.deepEqual(removed(await office.import('plans', ['ann'], 1)), ['dan']);
  assert.deepEqual(await office.members('plans'), ['ann*', 'bob', 'cyd']);
});

test('an older export neither adds nor removes members, also where people have written', async () => {
  for (const name of ['quiet', 'busy']) {
    await office.import(name, ['ann', 'bob'], 1);
    if (name === 'busy') await office.say(name, office.ann);
    await office.import(name, ['ann', 'cyd'], 2, ['-yes']);
    for (const flags of [['-dry-run'], []]) {
      const report = await office.import(name, ['ann', 'bob'], 1, flags);
      assert.deepEqual([removed(report), skipped(report, /^member lists older/)], [[], 1]);
    }
    assert.deepEqual(await office.members(name), ['ann*', 'cyd']);
    await office.import(name, ['ann', 'bob'], 3, ['-yes']);
    assert.deepEqual(await office.members(name), ['ann*', 'bob']);
  }
});

test('an empty list removes nobody, and the channel is reported as skipped', async () => {
  await office.import('empty', ['ann', 'bob'], 1);
  assert.equal(skipped(await office.import('empty', [], 2), /without members/), 1);
  assert.deepEqual(await office.members('empty'), ['ann*', 'bob']);
  assert.deepEqual(await office.texts('empty', office.bob), ['empty 1']);
});

test('once people have used a channel, listing and removing its members needs conversations: [manage]', async () => {
  const { target } = office;
  const options = { tokenFile: target.saveToken('users.token', target.team.root) };
  const request = { sourceKey: 'guessable', kind: 'PRIVATE', name: 'board' };
  const { channelId } = await target.call('ImportChannel', { ...request, memberIds: ['ann', 'bob'] });
  await office.say('board', office.ann);
  const list = (caller) => target.call('FindImported', { channelId, sourceKeys: ['x'], listsMembers: true }, caller);
  const remove = (caller) =>
    target.call('ImportChannel', { ...request, memberIds: ['ann'], removesMembers: true }, caller);
  for (const call of [list, remove]) assert.equal(await outcomeOf(call()), 'PERMISSION_DENIED FORBIDDEN');
  assert.deepEqual((await list(office.boss)).importedMemberIds, ['ann', 'bob']);
  await remove(office.boss);
  assert.deepEqual(await office.members('board'), ['bob*']);

  await office.import('used', ['ann', 'bob', 'cyd'], 1);
  assert.deepEqual(removed(await office.import('used', ['ann', 'bob'], 1, [], options)), ['cyd']);
  await office.say('used', office.ann);
  const report = await office.import('used', ['ann'], 2, ['-yes'], { ...options, code: 1 });
  assert.equal(skipped(report, /^channels that were refused/), 1);
  assert.deepEqual(await office.texts('used', office.bob), ['used 1', 'hello']);
});

test('the last member stays, and gets no new messages', async () => {
  await office.import('last', ['ann', 'bob', 'cyd'], 1);
  await office.target.call('SetDisabled', { userId: 'dan', isDisabled: true });
  await office.target.call('EraseUser', { userId: 'dan' });
  assert.deepEqual(removed(await office.import('last', ['dan'], 2)), ['bob', 'cyd']);
  assert.deepEqual([await office.members('last'), await office.texts('last', office.ann)], [['ann*'], ['last 1']]);
  assert.deepEqual(removed(await office.import('last', ['bob'], 2, ['-dry-run'])), ['ann']);
  await office.import('last', ['bob'], 2);
  assert.deepEqual(await office.members('last'), ['bob*']);
});
