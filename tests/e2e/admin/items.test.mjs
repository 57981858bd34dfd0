// Long: several page loads, and axe.
// The items of the admin's page: their addresses, a group's form, and a private channel's owner.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PHONE } from '../lib/demo.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const { call } = scene;
const hashOf = (page) => new URL(page.url()).hash;

test('a group, a hold, a channel and an app survive a reload, and Back leads to their list', async () => {
  await call('SetGroup', { groupId: 'new', memberIds: ['ann'] });
  await call('SetHold', { holdId: 'case', name: 'Smith', userIds: ['ann'] });
  await call('CreateChannel', { channelId: 'año/50%', name: 'Odd' });
  await call('CreateBot', { userId: 'robot', roles: ['bot'] });
  await call('SetCommands', { botId: 'robot' });
  const page = await scene.open(scene.root, '#/admin/roles');
  for (const [section, list, name, missing] of [
    ['groups', '#group-list', '@new', 'no such group'],
    ['holds', '#hold-list', 'Smith', 'no such hold'],
    ['channels', '#admin-channels', 'Odd', 'No channel found'],
    ['integrations', '#app-list', 'robot', 'no such account'],
  ]) {
    await page.click(`#admin-to-${section}`);
    await page.locator(`${list} button`, { hasText: name }).click();
    await see(page, '.account-head', name);
    await page.reload();
    await see(page, '.account-head', name);
    await page.goBack();
    await see(page, list, name);
    await page.goForward();
    await press(page, 'Back', '#admin-content');
    await see(page, list, name);
    assert.equal(hashOf(page), `#/admin/${section}`);
    await page.goto(`${scene.team.url}#/admin/${section}/unknown`);
    await see(page, '.account-head', missing);
  }
});

test('so do the form for a new item, and what a person has to hand over', async () => {
  const page = await scene.open(scene.root, '#/admin/groups');
  await press(page, 'New group');
  await page.reload();
  await see(page, '.account-head', 'New group');
  await page.goto(`${scene.team.url}#/admin/people/bob`);
  await press(page, 'Disable, hand over or erase…');
  await page.reload();
  await see(page, '#leaver-channels');
  await press(page, 'Back', '#admin-content');
  await see(page, '#roles-form');
  assert.equal(hashOf(page), '#/admin/people/bob');
});

test('one Save stores a group’s name, members and channels, and gives nobody a channel in between', async () => {
  const [before, after] = await Promise.all(
    ['before', 'after'].map(async (name) => (await call('CreatePrivateChannel', { name })).channel.channelId),
  );
  await call('SetGroup', { groupId: 'team', memberIds: ['ann'] });
  await call('SetGroupChannels', { groupId: 'team', channelIds: [before] });
  const page = await scene.open(scene.root, '#/admin/groups/team', { viewport: PHONE });
  const writes = [];
  await interceptCalls(page, ({ method, params }) => {
    if (method?.startsWith('SetGroup')) writes.push(params.memberIds ?? params.channelIds);
  });
  await page.fill('#group-name', 'The team');
  await page.locator('#group-members .chip', { hasText: 'ann' }).click();
  await page.locator('#group-members .row-button', { hasText: 'bob' }).click();
  await page.locator('#group-channels .chip', { hasText: 'before' }).click();
  await page.locator('#group-channels .row-button', { hasText: 'after' }).click();
  await checkScreen(page, 'group-form');
  await press(page, 'Save group');
  await press(page, 'Add channels');
  await see(page, '.outcome:focus', '@team is saved.');
  await see(page, '#group-list [data-key=team]', 'The team');
  assert.deepEqual(writes, [[], [after], ['bob']]);
});

test('a leaver’s channel with only a guest left is to be handed over, and its page names the owner', async () => {
  await scene.team.register((await call('CreateInvite', { isGuest: true })).code, 'gita');
  const dan = await scene.team.register((await call('CreateInvite', { roles: ['admin'] })).code, 'dan');
  const { channelId } = (await dan.call('CreatePrivateChannel', { name: 'clients' }, RETRY)).channel;
  await dan.call('AddChannelMembers', { channelId, userIds: ['gita'] }, RETRY);
  await call('SetDisabled', { userId: 'dan', isDisabled: true });
  const page = await scene.open(scene.root, '#/admin/overview');
  await page.locator('#check-leavers').getByRole('link', { name: /^dan/ }).click();
  await press(page, 'Hand over: clients');
  await see(page, '#confirm-dialog', 'First add somebody who is not a guest');
  await press(page, 'Cancel', '#confirm-dialog');
  await page.click('#admin-to-channels');
  await page.locator('#admin-channels button', { hasText: 'clients' }).click();
  await see(page, '#admin-owner-name', /Its owner is dan \(disabled\)/i);
  await checkScreen(page, 'channel-owner');
});
