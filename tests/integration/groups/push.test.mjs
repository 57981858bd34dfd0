// What groups and policies change about notifications.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pushing } from '../push/pushing.mjs';

test('the members of a group are notified as by name, and nobody of a restricted mention of everyone', async (t) => {
  const pushing = await Pushing.start(1);
  t.after(() => pushing.destroy());
  const { team, ann } = pushing;
  const [bob, cy] = [await pushing.person('bob'), await pushing.person('cy')];
  const channelId = await pushing.channel(bob, cy);
  await team.call(team.root, 'SetGroup', { groupId: 'oncall', memberIds: ['bob'] });
  await bob.call('SetChannelSettings', { channelId, notify: 'NONE' });
  await pushing.send(channelId, '@oncall look');
  assert.deepEqual([await pushing.settle(bob), await pushing.settle(cy)], [['ann: @oncall look'], []]);
  await team.call(ann, 'SetChannelPolicy', { channelId, policy: { mentioningEveryone: 'RESTRICTED' } });
  await pushing.send(channelId, '@channel in vain', {}, await team.join('loud'));
  assert.deepEqual(await pushing.settle(cy), []);
  await pushing.send(channelId, '@channel heard');
  assert.deepEqual(await pushing.settle(cy), ['ann: @channel heard']);
});
