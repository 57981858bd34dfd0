// Long: several page loads, and axe.
// The admin's page: its addresses, and the table of people.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { adminLink, openAdmin } from '../lib/admin.mjs';
import { interceptCalls, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const { call } = scene;
const listed = (page) => page.locator('#people tbody tr').evaluateAll((rows) => rows.map(({ dataset }) => dataset.key));
const accountOf = async (userId) => (await call('GetUsers', { userIds: [userId] })).users[0];
const hashOf = (page) => new URL(page.url()).hash;

test('Back, a reload and a link lead to a section, and the chat reads nothing meanwhile', async () => {
  const page = await scene.open(scene.root, '#general');
  await openAdmin(page, 'People');
  assert.equal(await page.isVisible('#sidebar'), false);
  await scene.bob.send({ channelId: 'general', text: 'unread' });
  await page.waitForFunction(() => document.title.startsWith('(1) People · Administration'));
  await page.getByLabel('Search people').fill('bo');
  await page.locator('#people a').press('Enter');
  await see(page, '.account-head', 'bob');
  assert.equal(hashOf(page), '#/admin/people/bob');
  await page.goBack();
  await see(page, '#people a:focus', 'bob');
  assert.deepEqual(await listed(page), ['bob']);
  await page.goForward();
  await page.reload();
  await see(page, '.account-head', 'bob');
  assert.equal(await adminLink(page, 'People').getAttribute('aria-current'), 'page');
  await page.goto(`${scene.team.url}#/admin/people/nobody`);
  await see(page, '#admin-content', 'There is no such account.');
  await page.goto(`${scene.team.url}#/admin/unknown`);
  await see(page, '#admin-title:focus', 'Overview');
  await page.click('#admin-leave');
  await see(page, '#messages', 'unread');
  assert.equal(await page.locator('#admin-page').count(), 0);
});

test('a member gets the chat, a monitor only the servers, and the page goes with the role', async () => {
  const page = await scene.open(scene.ann, '#/admin/people');
  await see(page, '#channel-title', 'general');
  await call('SetRoles', { userId: 'ann', roles: ['member', 'monitor'] });
  await openAdmin(page, 'Servers');
  assert.deepEqual(await page.locator('#admin-nav a:visible').allTextContents(), ['Overview', 'Servers']);
  await call('SetRoles', { userId: 'ann', roles: ['member'] });
  await page.locator('#admin-page').waitFor({ state: 'detached' });
});

test('the table sorts and filters, and saves what it lists', async () => {
  await call('CreateUser', { userId: 'zed', displayName: '=Zed', email: 'aa@example.com', roles: ['monitor'] });
  await call('CreateUser', { userId: 'cy', displayName: 'Çy', email: 'zz@example.com', roles: ['member'] });
  const page = await scene.open(scene.root, '#/admin/people');
  await see(page, '#people-status', '5 accounts');
  assert.deepEqual(await listed(page), ['zed', 'ann', 'bob', 'cy', 'root']);
  await checkScreen(page, 'admin-people');
  await press(page, 'Email address');
  assert.deepEqual(await listed(page), ['zed', 'cy', 'ann', 'bob', 'root']);
  await press(page, 'Email address');
  assert.deepEqual(await listed(page), ['cy', 'zed', 'ann', 'bob', 'root']);
  await page.getByLabel('Search people').fill('ZZ@exam');
  assert.deepEqual(await listed(page), ['cy']);
  await page.getByLabel('Search people').fill('');
  await page.getByRole('radio', { name: 'Unclaimed' }).check();
  await page.selectOption('#people-role', 'monitor');
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save as CSV')]);
  assert.equal(
    readFileSync(await download.path(), 'utf8'),
    '\ufeffuser,name,email,kind,state,roles,login,second_factor,last_active,provisioned\r\n' +
      `"zed","'=Zed","aa@example.com","member","enabled","monitor","unclaimed","false","","false"\r\n`,
  );
});

test('an action for several people says first what it will do, and then who failed', async () => {
  const page = await scene.open(scene.root, '#/admin/people');
  await interceptCalls(page, ({ id, method, params }, socket) => {
    if (method !== 'SetDisabled' || params.userId !== 'cy') return false;
    const error = { code: 9, message: 'refused', data: { reason: 'LAST_ADMIN' } };
    socket.send(JSON.stringify({ jsonrpc: '2.0', id, error }));
    return true;
  });
  for (const name of [/Zed/, /Çy/, /root/]) await page.getByRole('checkbox', { name }).check();
  await press(page, 'Disable…');
  await see(page, '#bulk-dialog', '2 accounts will change');
  await see(page, '#bulk-left-out', /root.*your own account/);
  await checkScreen(page, 'admin-bulk', '#bulk-dialog');
  assert.equal((await accountOf('zed')).isDisabled, false);
  await press(page, 'Disable accounts');
  await see(page, '#bulk-result', '1 account was changed.');
  await see(page, '#bulk-failed', /@cy.*last admin/);
  assert.equal((await accountOf('zed')).isDisabled, true);
  await press(page, 'Done');
  await see(page, '#people [data-key=zed]', 'Disabled');
  await see(page, '#people-actions', '1 selected');

  await call('SetRoles', { userId: 'cy', roles: ['backup'] }); // the table still says "member"
  await press(page, 'Add a role…');
  await page.selectOption('#bulk-role', 'monitor');
  await press(page, 'Add the role');
  await see(page, '#bulk-result', '1 account was changed.');
  assert.deepEqual((await accountOf('cy')).roles.toSorted(), ['backup', 'monitor']);
});

test('an action does not leave somebody out because the table is old', async () => {
  const page = await scene.open(scene.root, '#/admin/people');
  await page.getByRole('checkbox', { name: /Zed/ }).check();
  await see(page, '#people [data-key=zed]', 'Disabled');
  await call('SetDisabled', { userId: 'zed', isDisabled: false });
  await press(page, 'Disable…');
  await see(page, '#bulk-due', 'zed');
  await press(page, 'Disable accounts');
  await see(page, '#bulk-result', '1 account was changed.');
  assert.equal((await accountOf('zed')).isDisabled, true);
});

test('a filter narrows a selection of all, and keeps who was picked by hand', async () => {
  const page = await scene.open(scene.root, '#/admin/people');
  await page.getByRole('checkbox', { name: /bob/ }).check();
  await page.getByLabel('Select all in the list').check();
  await see(page, '#people-actions', '5 selected');
  await page.getByRole('radio', { name: 'Unclaimed' }).check();
  await see(page, '#people-actions', '3 selected');
  await press(page, 'Disable…');
  await see(page, '#bulk-due', /^[^@]*@bob[^@]*@cy[^@]*$/);
});
