// Long: four pages, and a wait for the leader to disable a guest.
// A guest in the chat: how members see one, and what one is offered.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openAccount, openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { say, shot } from '../lib/browser.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { find } from '../lib/sidebar.mjs';

const scene = office();

test('a guest is added after a warning, is labelled, is offered only what works, and is warned before leaving', async () => {
  const { code } = await scene.call('CreateInvite', { isGuest: true });
  const gus = await scene.team.register(code, 'gus', 'Gus');
  await scene.bob.call('SetProfile', { displayName: 'Bob (guest)' }, RETRY);
  await scene.bob.send({ channelId: 'general', text: 'earlier words' });
  const [admin, guest] = await Promise.all([scene.open(scene.root, '#general'), scene.open(gus, '')]);
  await see(guest, '#welcome', 'You are a guest');

  await say(admin, '/invite @gus ');
  await see(admin, '#confirm-dialog', /Add a guest\?Gus \(guest\) will see.*back to the first one/);
  await press(admin, 'Add', '#confirm-dialog');
  await see(admin, '#composer-audience', 'Guests can read');
  await see(guest, '#messages', 'earlier words');
  await say(guest, 'hello');
  await see(admin, '#messages .message:has(.name-guest)', 'hello');
  assert.equal(await admin.locator('#messages .name-guest').count(), 1);
  assert.deepEqual(await findings(admin, '#conversation'), []);

  assert.equal(
    await guest
      .locator('#new-channel-button:visible, #browse-button:visible, #trash-button:not([hidden]), [role=alert]:visible')
      .count(),
    0,
  );
  await openDetails(guest, 'Members');
  await see(guest, '.members', 'Gus Guest');
  assert.deepEqual(
    await guest
      .locator('#details-dialog')
      .getByRole('button', { name: /Add people|Remove/ })
      .count(),
    0,
  );
  await guest.getByRole('tab', { name: 'About' }).click();
  await guest.getByRole('button', { name: 'Leave the channel' }).click();
  await see(guest, '#confirm-dialog', 'cannot return');
  await press(guest, 'Leave', '#confirm-dialog');
  await see(guest, '#welcome', 'You are a guest');
  await admin.locator('#composer-audience').waitFor({ state: 'hidden' });

  // The open page follows both changes long before its next poll of accounts.
  await scene.call('SetRoles', { userId: 'gus', roles: ['member'] });
  for (const isGuest of [false, true]) {
    await scene.call('SetGuest', { userId: 'gus', isGuest });
    await guest.locator('#browse-button').waitFor({ state: isGuest ? 'hidden' : 'visible', timeout: 10000 });
  }
});

test('a guest who is removed loses the message box, and one whose time has ended is not enabled in vain', async () => {
  const { code } = await scene.call('CreateInvite', { isGuest: true, channelIds: ['general'] });
  const guest = await scene.open(await scene.team.register(code, 'gia', 'Gia'), '#general');
  await say(guest, 'still here');
  await see(guest, '#messages', 'still here');
  await scene.call('RemoveChannelMember', { channelId: 'general', userId: 'gia' });
  await see(guest, '#timeline-error-text', 'no longer a member');
  assert.equal(await guest.getByRole('button', { name: 'Attach files' }).isVisible(), false);

  await scene.call('SetGuest', { userId: 'gia', isGuest: true, untilUnixMs: String(Date.now() + 1000) });
  await guest.getByText('Your account was disabled').waitFor();
  const admin = await scene.open(scene.root, '#general');
  await openAccount(admin, 'Gia');
  for (const name of [/hand over/i, 'Enable account'])
    await admin.locator('#admin-page').getByRole('button', { name }).click();
  await see(admin, '#access-form .form-error', 'last day as a guest has passed');
});

test('a guest sees the name and picture of an author who has left', async () => {
  const channelId = 'alumni';
  const image = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
  await scene.call('CreateChannel', { channelId });
  await scene.bob.call('SetProfile', { displayName: 'Robert Gone' }, RETRY);
  await scene.bob.call('SetAvatar', { image }, RETRY);
  await scene.bob.send({ channelId, text: 'farewell' });
  await scene.bob.call('LeaveChannel', { channelId }, RETRY);
  const { code } = await scene.call('CreateInvite', { isGuest: true, channelIds: [channelId] });
  const guest = await scene.open(await scene.team.register(code, 'gwen', 'Gwen'), `#${channelId}`);
  await see(guest, '#messages .author', 'Robert Gone');
  await guest.locator('#messages .avatar[data-picture]').waitFor();
});

test('an admin names an owner for a channel of guests, and a guest is never offered as one', async () => {
  const { root, ann } = scene;
  await scene.team.register((await root.call('CreateInvite', { isGuest: true }, RETRY)).code, 'gita', 'Gita');
  const { channelId } = (await root.call('CreatePrivateChannel', { name: 'clients' }, RETRY)).channel;
  await root.call('AddChannelMembers', { channelId, userIds: ['gita'] }, RETRY);
  await root.call('RemoveChannelMember', { channelId, userId: 'root' }, RETRY);

  const admin = await scene.open(root, '#general');
  await openAdmin(admin, 'Channels');
  await admin.setViewportSize({ width: 360, height: 664 });
  await admin.locator('#admin-channels .row-button', { hasText: 'clients' }).click();
  await see(admin, '#admin-owner-name', 'has no owner');
  await shot(admin, 'owner-setting');
  await press(admin, 'Choose an owner…');
  await see(admin, '#confirm-dialog', 'No member who can own it');
  await shot(admin, 'owner-nobody');
  await press(admin, 'Add people', '#confirm-dialog');
  await admin.locator('#add-members-dialog input').first().fill('ann');
  await admin.locator('#add-members-dialog .row-button', { hasText: 'ann' }).click();
  await press(admin, 'Add', '#add-members-dialog');
  await admin.locator('#add-members-dialog').waitFor({ state: 'hidden' });
  await press(admin, 'Choose an owner…');
  await admin.locator('#handover-owner').waitFor();
  assert.deepEqual(await admin.locator('#handover-owner option').allTextContents(), ['ann']);
  await shot(admin, 'owner-choice');
  await press(admin, 'Make owner');
  await see(admin, '#admin-owner-name', 'Its owner is ann.');

  await ann.call('AddChannelMembers', { channelId, userIds: ['bob'] }, RETRY);
  const owner = await scene.open(ann, `#${channelId}`);
  await openDetails(owner, 'Members');
  await see(owner, '.members [data-user-id=ann]', 'Owner');
  await see(owner, '.members [data-user-id=bob]', 'Make owner');
  await see(owner, '.members [data-user-id=gita]', /Guest.*Remove/);
  assert.doesNotMatch(await owner.locator('.members [data-user-id=gita]').textContent(), /Make owner/);
  await owner.setViewportSize({ width: 360, height: 664 });
  await shot(owner, 'owner-members');
});

test('a hand-over neither offers nor preselects a guest', async () => {
  const { code } = await scene.call('CreateInvite', { isGuest: true });
  await scene.team.register(code, 'greta', 'Greta');
  const { channel } = await scene.ann.call('CreatePrivateChannel', { name: 'Launch', memberIds: ['greta'] }, RETRY);
  await scene.ann.call('AddChannelMembers', { channelId: channel.channelId, userIds: ['bob'] }, RETRY);
  await scene.ann.call('SetProfile', { displayName: 'Ann Archer' }, RETRY);
  const admin = await scene.open(scene.root, '#general');
  await openAccount(admin, 'Ann Archer');
  for (const name of [/^Disable, hand over/, 'Hand over: Launch'])
    await admin.locator('#admin-page').getByRole('button', { name }).click();
  const owner = admin.locator('#handover-owner');
  assert.equal(await owner.inputValue(), 'bob');
  assert.equal(await owner.locator('option').count(), 1);
});

test('a guest finds their archived channels, in a list and in the search box', async () => {
  const { root } = scene;
  for (const channelId of ['old-public', 'old-other']) await root.call('CreateChannel', { channelId }, RETRY);
  const { code } = await root.call('CreateInvite', { isGuest: true, channelIds: ['general', 'old-public'] }, RETRY);
  const gerda = await scene.team.register(code, 'gerda');
  const { channel } = await root.call('CreatePrivateChannel', { name: 'Old deal', memberIds: ['gerda'] }, RETRY);
  await root.send({ channelId: channel.channelId, text: 'what was agreed' });
  for (const channelId of ['old-public', 'old-other', channel.channelId])
    await root.call('ArchiveChannel', { channelId, isArchived: true }, RETRY);
  const page = await scene.open(gerda, '#general');
  await press(page, 'Archived channels');
  await see(page, '#browse-list', 'Old deal');
  assert.deepEqual((await page.locator('#browse-list b').allTextContents()).sort(), ['Old deal', 'old-public']);
  await press(page, 'Close', '#browse-dialog');
  await find(page, 'old');
  await see(page, '#switcher-list', 'old-public');
  await page.getByRole('option', { name: /Old deal/ }).click();
  await see(page, '#messages', 'what was agreed');
});
