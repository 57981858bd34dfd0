// Mentions of groups in the message box and in messages.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { interceptCalls, office, see } from '../lib/office.mjs';

const scene = office();

test('a group is completed, sent, highlighted for its members only, and shows who is in it', async () => {
  await scene.call('SetGroup', { groupId: 'oncall', name: 'Night shift', memberIds: ['bob', 'root'] });
  await scene.call('SetGroup', { groupId: 'sales', memberIds: ['ann'] });
  await scene.root.send({ channelId: 'general', text: 'hello' });
  const [writer, member] = await Promise.all([scene.open(scene.ann, '#general'), scene.open(scene.bob, '#general')]);
  const calls = [];
  await interceptCalls(member, ({ method, params }) => {
    if (method.endsWith('ListGroups')) calls.push(params);
  });
  await see(member, '#messages', 'hello');
  await see(member, '#cluster-sign', /Connected/);
  assert.deepEqual(calls, []);

  await writer.fill('#composer-text', 'help @nig');
  await see(writer, '#suggestions', /oncall.*Night shift · 2 people/);
  await writer.press('#composer-text', 'Enter');
  await writer.press('#composer-text', 'Enter');
  await see(member, '.is-mention a.is-me', '@oncall');
  assert.deepEqual(
    calls.map(({ limit }) => limit),
    [1],
  );
  const { messages } = await scene.call('ReadHistory', { channelId: 'general' });
  assert.deepEqual(messages.at(-1).mentioned.groupIds, ['oncall']);

  await scene.root.send({ channelId: 'general', text: 'numbers, @sales', mentioned: { groupIds: ['sales'] } });
  await see(writer, '.is-mention', 'numbers');
  await member.click('a[data-group=sales]');
  await see(member, '#group-card-list', 'ann');
  assert.deepEqual(await findings(member, '#group-card'), []);
  assert.equal(await member.locator('dialog[open]').count(), 1);
  assert.equal(await member.locator('.is-mention').count(), 1);
});
