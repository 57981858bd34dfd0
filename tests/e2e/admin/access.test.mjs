// What the web UI says about who can read what, and about what ends, is true.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openAccount, openAdmin } from '../lib/admin.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { PASSWORD } from '../lib/team.mjs';

const scene = office();
const { call } = scene;
const invite = async (request) => (await call('CreateInvite', request)).code;
const channelsOf = async (id) => (await call('ListGroups')).groups.find(({ groupId }) => groupId === id).channelIds;

async function createGroup(groupId, memberIds, channelIds) {
  await call('SetGroup', { groupId, memberIds });
  await call('SetGroupChannels', { groupId, channelIds });
}

test('a guest’s page lists an archived channel that they can read', async () => {
  await scene.channel('launch');
  await scene.root.send({ channelId: 'launch', text: 'the plan' });
  const guest = await scene.team.register(await invite({ isGuest: true, channelIds: ['launch'] }), 'gus', 'Gus Gray');
  await call('ArchiveChannel', { channelId: 'launch', isArchived: true });
  assert.equal((await guest.call('ReadHistory', { channelId: 'launch' }, RETRY)).messages.length, 1);
  const page = await scene.open(scene.root, '#general');
  await openAccount(page, 'Gus Gray');
  await see(page, '#guest-channels li', /launch.*Archived/);
  assert.equal(await page.locator('#guest-channels li').count(), 1);
  await page.locator('#guest-channels').scrollIntoViewIfNeeded();
  await checkScreen(page, 'guest-archived', '#admin-page');
});

test('a guest’s invite link goes when a channel is chosen or removed', async () => {
  await scene.channel('design');
  const page = await scene.open(scene.root, '#general');
  await openAdmin(page, 'Invite');
  await page.check('#invite-guests');
  await page.click('#invite-channels [data-key=general] button');
  for (const change of ['[data-key=design] button', '.chip:has-text("general")']) {
    await press(page, 'Create invite link');
    await page.locator('#invite-link').waitFor();
    await page.click(`#invite-channels ${change}`);
    await page.locator('#invite-link').waitFor({ state: 'detached' });
  }
  await checkScreen(page, 'guest-invite', '#admin-page');
});

test('the password form says how many open invites end, from this login and from others', async () => {
  const here = await scene.team.register(await invite({ roles: ['admin'] }), 'ida');
  const elsewhere = scene.team.connect();
  await elsewhere.login({ userId: 'ida', password: PASSWORD });
  const codes = [];
  for (const client of [here, elsewhere, elsewhere])
    codes.push((await client.call('CreateInvite', { roles: ['member'] }, RETRY)).code);
  const page = await scene.open(here, '#general');
  await fromAccountMenu(page, '#name-button');
  await page.getByRole('tab', { name: 'Login' }).click();
  await see(page, '#password-invites', 'It also ends your 3 open invites.');
  await checkScreen(page, 'password-invites', '#account-dialog');
  await page.fill('#password-current', PASSWORD);
  await page.fill('#password-new', 'another password');
  await press(page, 'Change password');
  await see(page, '#account-dialog', 'Password changed.');
  assert.equal(await page.isVisible('#password-invites'), false);
  for (const code of codes) await assert.rejects(scene.team.register(code, 'newcomer'), { reason: 'INVITE_INVALID' });
});

test('Undo of a deleted group keeps its archived channel', async () => {
  await scene.channel('attic');
  await createGroup('keepers', ['ann'], ['attic', 'general']);
  await call('ArchiveChannel', { channelId: 'attic', isArchived: true });
  const page = await scene.open(scene.root, '#general');
  await openAdmin(page, 'Groups');
  await page.click('#group-list [data-key=keepers] button');
  await press(page, 'Delete group');
  await press(page, 'Undo');
  await see(page, '#admin-page', '@keepers is back.');
  assert.deepEqual((await channelsOf('keepers')).toSorted(), ['attic', 'general']);
  await checkScreen(page, 'group-undo', '#admin-page');
});

test('making a channel private says which groups keep it and which lose it', async () => {
  await scene.channel('deal');
  await createGroup('buyers', ['ann'], ['deal']);
  await createGroup('sellers', ['ann', 'bob'], ['deal']);
  const page = await scene.open(scene.root, '#deal');
  await openDetails(page);
  await page.getByRole('button', { name: 'Make it private' }).click();
  await see(page, '#make-private-groups', /^Groups that keep the channel[^.]*@buyers[^.]*@sellers[^.]*\.$/);
  await press(page, 'Remove bob');
  await see(
    page,
    '#make-private-groups',
    /^Groups that keep the channel[^@]*@buyers[^@]*Groups that lose it[^@]*@sellers[^@]*$/,
  );
  await checkScreen(page, 'make-private-groups', '#make-private-dialog');
  await press(page, 'Make private');
  await page.waitForURL(/#pv[0-9a-f]{32}$/);
  assert.deepEqual(await channelsOf('buyers'), [new URL(page.url()).hash.slice(1)]);
  assert.deepEqual(await channelsOf('sellers'), []);
});

test('disabling says that the shared invite link has ended', async () => {
  const code = await invite({ roles: ['member'], maxUses: 5 });
  await scene.team.register(code, 'lea', 'Lea Lind');
  const page = await scene.open(scene.root, '#general');
  await openAccount(page, 'Lea Lind');
  await press(page, 'Disable, hand over or erase…');
  await press(page, 'Disable account');
  await see(page, 'dialog[open]', 'so does a shared invite link');
  await checkScreen(page, 'disable-question', 'dialog[open]');
  await press(page, 'Disable', 'dialog[open]');
  await see(page, '[role=alert]', 'The shared invite link by which they came has ended.');
  await checkScreen(page, 'disable-invite-ended', '#admin-page');
  await assert.rejects(scene.team.register(code, 'lea2'), { reason: 'INVITE_INVALID' });
});
