// An erasure waits for whatever a hold keeps of the person, and reaches the disks right after the release.
// Long: it waits for the nodes' turns.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { upload } from '../lib/files.mjs';
import { filesWith } from '../lib/space.mjs';

const WORD = 'zqannword';

/** @param {any} team @param {object} person @param {string} text @param {object} [more] */
const say = (team, person, text, more) =>
  team.call(person, 'SendMessage', { channelId: 'a', payload: Buffer.from(text), ...more });

/** What a hold on `a` can keep of Ann. @type {Record<string, (team: any, ann: object) => Promise<unknown>>} */
const KEPT = {
  'her message': (team, ann) => say(team, ann, WORD),
  async 'the copy of her deleted message'(team, ann) {
    const { sequence } = await say(team, ann, WORD);
    await say(team, ann, '', { kind: 'DELETE', targetSequence: sequence });
  },
  async 'her message that retention has removed'(team, ann) {
    await say(team, ann, WORD);
    await say(team, team.root, 'newer');
    const manager = bearer(team.issuer.token('manager', ['manager']));
    await team.call(manager, 'UpdateChannel', { channelId: 'a', retention: { maxMessages: 1 } });
    const { messages } = await team.call(team.root, 'ReadHistory', { channelId: 'a' });
    assert.equal(messages.length, 1);
  },
  async 'her purged file'(team, ann) {
    const { fileId } = await upload(team.cluster.nodes[0], 'a', Buffer.from(WORD), { headers: ann });
    await say(team, ann, 'attached', { fileIds: [fileId] });
    await team.call(team.root, 'DeleteUserFiles', { userId: 'ann' });
  },
};

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const auth = '    manager: {channels: {"*": [manage]}}';
  const team = await Team.create({ size: 1, auth, extra: 'files: {quota: 4MiB}\nsearch: {enabled: true}' });
  t.after(() => team.destroy());
  await team.start();
  await team.call(team.root, 'SetHold', { holdId: 'case', channelIds: ['a'] });
  return { team, ann: await team.join('ann', ['member']), node: team.cluster.nodes[0] };
}

/** Resolves to whether the erasure waits. @param {any} team @param {boolean} eraseMessages */
async function erase(team, eraseMessages) {
  await team.call(team.root, 'SetDisabled', { userId: 'ann', isDisabled: true });
  const { isErasing, isWaitingForHold } = await team.call(team.root, 'EraseUser', { userId: 'ann', eraseMessages });
  await until(
    'the end',
    async () => !(await team.call(team.root, 'GetUsers', { userIds: ['ann'] })).users[0].isErasing,
  );
  const isWaiting = (await waiting(team)).includes('ann');
  assert.ok(isErasing || isWaitingForHold === isWaiting);
  return isWaiting;
}

/** @param {any} team @returns {Promise<string[]>} */
const waiting = async (team) => (await team.call(team.root, 'ListHolds')).waitingErasureUserIds;

test('an erasure waits for', { concurrency: true }, async (t) => {
  const cases = Object.entries(KEPT).map(([name, keep]) =>
    t.test(name, async (t) => {
      const { team, ann, node } = await start(t);
      await keep(team, ann);
      assert.equal(await erase(team, name !== 'her purged file'), true);
      await node.process.event('disk_erasure_finished');
      assert.notDeepEqual(filesWith(node.dataDir, WORD), []);

      await team.call(team.root, 'ReleaseHold', { holdId: 'case' });
      await until('the second erasure', () => node.process.events('disk_erasure_finished').length === 2);
      assert.deepEqual(filesWith(node.dataDir, WORD), []);
      assert.deepEqual(await waiting(team), []);
    }),
  );
  await Promise.all(cases);
});

test('it does not wait for what a hold keeps of others', async (t) => {
  const { team } = await start(t);
  const bob = await team.join('bob', ['member']);
  await KEPT['the copy of her deleted message'](team, bob);
  await KEPT['her message that retention has removed'](team, bob);
  assert.equal(await erase(team, true), false);
});
