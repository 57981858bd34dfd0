// Long: it provisions 1001 people, and waits a minute for the day of the last activity.
// What the admin's page shows of provisioning: the token, errors, leavers, and groups with their channels. The tests build
// on each other.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAccount, openAdmin } from '../lib/admin.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';

const scene = office({ extra: 'scim: {enabled: true}' });
const { call } = scene;
const provision = async (user) =>
  (await call('ProvisionUser', { user, fields: Object.keys(user).filter((field) => field !== 'userId') })).user;
const newGroup = async (displayName, memberIds) =>
  (await call('ProvisionGroup', { group: { displayName, memberIds }, fields: ['displayName', 'memberIds'] })).group;
const groupOf = async (id) => (await call('ListGroups')).groups.find(({ groupId }) => groupId === id);

test('the base URL and a new token work, and a refused request appears in the overview', async () => {
  const page = await scene.open(scene.root, '#/admin/overview');
  await see(page, '#check-provisioning', 'Not checked');
  await see(page, '#check-backups', 'Needs attention');
  await page.click('#check-provisioning a');
  await press(page, 'Create bot');
  await page.fill('#token-name', 'Entra');
  assert.equal(await page.inputValue('#token-lifetime'), '0', 'by default it does not expire');
  await press(page, 'Create token');
  const headers = {
    authorization: `Bearer ${await page.inputValue('#token-secret')}`,
    'content-type': 'application/scim+json',
  };
  const url = `${await page.inputValue('#provisioning-url')}/Users`;
  const body = JSON.stringify({ schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'], userName: 'jo@example.com' });
  for (const status of [201, 409]) assert.equal((await fetch(url, { method: 'POST', headers, body })).status, status);
  await press(page, 'Check again');
  await see(page, '#provisioning-errors li', /POST.*userName.*409/);
  await checkScreen(page, 'provisioning');
  await openAdmin(page, 'Overview');
  await see(page, '#check-provisioning', /Needs attention.*userName/);
});

test('what the provider manages says so, to the admin and to the person', async () => {
  await provision({ userId: 'ann', userName: 'ann@example.com' });
  const page = await scene.open(scene.root, '#/admin/people');
  await see(page, '#people [data-key=ann]', 'provider');
  await openAccount(page, /^.{0,2}ann/i);
  await see(page, '#admin-content', 'Managed by the identity provider');
  const hers = await scene.open(scene.ann, '#general');
  await fromAccountMenu(hers, '#name-button');
  await see(hers, '#profile-provided', 'manages your name');
});

test('a private channel is added to a group only after a question', async () => {
  const { channel } = await call('CreatePrivateChannel', { name: 'payroll' });
  const { groupId } = await newGroup('Finance', ['ann']);
  const page = await scene.open(scene.root, '#/admin/groups');
  await page.locator('#group-list .row-button', { hasText: /Finance.*managed by the provider/ }).click();
  await page.locator('#group-channels .row-button', { hasText: 'payroll' }).click();
  await checkScreen(page, 'group-channels');
  await press(page, 'Save group');
  await see(page, '#confirm-dialog', /payroll.*written from then on/);
  assert.deepEqual((await groupOf(groupId)).channelIds, []);
  await press(page, 'Add channels');
  await see(page, '#group-list', '1 member · 1 channel');
  await until('her membership', async () =>
    (await scene.ann.call('ListChannels')).channels.some(({ channelId }) => channelId === channel.channelId),
  );
  await page.locator('#group-list .row-button').click();
  await see(page, '#group-channels .chip', 'payroll');
});

test('saving a group does not undo what the provider has changed since it was listed', async () => {
  const page = await scene.open(scene.root, '#/admin/groups');
  await page.locator('#group-list .row-button').click();
  await see(page, '#group-members .chip', 'ann');
  const group = { groupId: 'finance', displayName: 'Accounting', memberIds: ['bob'] };
  await call('ProvisionGroup', { group, fields: ['displayName', 'memberIds'] });
  await page.locator('#group-members .row-button', { hasText: 'root' }).click();
  await press(page, 'Save group');
  await see(page, '#admin-content', 'is saved');
  const { name, memberIds } = await groupOf('finance');
  assert.deepEqual([name, memberIds], ['Accounting', ['bob', 'root']]);
});

test('saving its channels does not bring back one that another admin has taken away', async () => {
  const page = await scene.open(scene.root, '#/admin/groups');
  await page.locator('#group-list .row-button').click();
  await see(page, '#group-channels .chip', 'payroll');
  await call('SetGroupChannels', { groupId: 'finance', channelIds: [] });
  await page.locator('#group-channels .row-button', { hasText: 'general' }).click();
  await press(page, 'Save group');
  await see(page, '#admin-content', 'is saved');
  assert.deepEqual((await groupOf('finance')).channelIds, ['general']);
});

test('the overview leads to what a leaver has to hand over, and the events say what the provider did', async () => {
  await scene.bob.call('CreatePrivateChannel', { name: 'Launch', memberIds: ['ann'] }, RETRY);
  await scene.bob.send({ channelId: 'general', text: 'goodbye' });
  const page = await scene.open(scene.root, '#/admin/overview');
  await see(page, '#check-leavers', 'Fine');
  await provision({ userId: 'bob', isActive: false });
  await page.reload();
  await see(page, '#check-leavers', 'Needs attention');
  await see(page, '#activity li:last-child', /Week of .*: [1-9]\d* message/);
  await checkScreen(page, 'overview');
  await page.locator('#check-leavers').getByRole('link', { name: /^bob/ }).click();
  await see(page, '#leaver-channels', 'Launch');
  await openAdmin(page, 'Events');
  for (const words of [
    /disabled bob.* for the identity provider/,
    'changed the channels of the group @finance',
    'created the group @finance for the identity provider',
    /created the account of .* for the identity provider/,
  ])
    await see(page, '#event-list li', words);
});

test('a group of more than 1000 is not taken for an empty one', async () => {
  const memberIds = [];
  while (memberIds.length < 1001) {
    const names = Array.from({ length: 77 }, (_, i) => `u${memberIds.length + i}@example.com`);
    memberIds.push(...(await Promise.all(names.map(async (userName) => (await provision({ userName })).userId))));
  }
  await newGroup('Staff', memberIds);
  const page = await scene.open(scene.root, '#general');
  await page.fill('#composer-text', '@staff, hello');
  await see(page, '#conversation', '@staff will notify nobody. The group has more than 1,000 members.');
  await openAdmin(page, 'Groups');
  await page.locator('#group-list .row-button', { hasText: '1,001 members' }).click();
  await see(page, '#admin-content', 'too large to be listed');
  assert.equal(await page.locator('#group-members').count(), 0);
  await openAdmin(page, 'People');
  await see(page, '#people-status', '1,006 accounts · 50 are shown');
});

test('the table shows the day of the last activity', async () => {
  const stored = async () => (await call('GetUsers', { userIds: ['root'] })).users[0].lastActiveUnixMs;
  const day = new Date(Number(await until('the day', stored, { timeout: 150000, every: 500 })));
  const page = await scene.open(scene.root, '#/admin/people', { timezoneId: 'America/Los_Angeles' });
  await see(page, '#people [data-key=root] .is-active', `${day.getUTCDate()}, ${day.getUTCFullYear()}`);
});
