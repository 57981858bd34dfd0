// Legal holds in the admin's area.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';

const scene = office();
const { call } = scene;
const holds = async () => (await call('ListHolds')).holds;
afterEach(async () => Promise.all((await holds()).map(({ holdId }) => call('ReleaseHold', { holdId }))));

async function openTab(name) {
  const page = await scene.open(scene.root, '#general');
  await openAdmin(page, name);
  return page;
}

async function choose(page, within, text) {
  await page.fill(`${within} input`, text);
  await page.locator(`${within} .row-button`, { hasText: text }).click();
}

test('holds with the same name get their own ids, and each shows its export command', async () => {
  await scene.channel('closed');
  await call('ArchiveChannel', { channelId: 'closed', isArchived: true });
  const page = await openTab('Holds');
  for (const [within, text] of [
    ['#hold-people', 'ann'],
    ['#hold-channels', 'closed'],
  ]) {
    await press(page, 'New hold');
    await page.fill('#hold-name', '2031: Müller <b>v.</b> us');
    await press(page, 'Create hold');
    await see(page, '#hold-form .form-error', 'at least one person or channel');
    await choose(page, within, text);
    await press(page, 'Create hold');
    await see(page, '.outcome', 'saved');
  }
  const both = await holds();
  assert.deepEqual(both.map(({ userIds, channelIds }) => `${userIds}/${channelIds}`).sort(), ['/closed', 'ann/']);
  for (const { holdId } of both) assert.match(holdId, /^hold-2031-muller-b-v-b-us-[0-9a-f]{4}$/);
  await page.locator('#hold-list button', { hasText: '<b>v.</b> us 1 person' }).click();
  const { holdId } = both.find(({ userIds }) => userIds.length > 0);
  await see(page, '#hold-command', new RegExp(`^raftogramctl export -format html OUT -hold ${holdId}$`));
  assert.deepEqual(await findings(page), []);
  await openAdmin(page, 'Events');
  await see(page, '#event-list', `created or changed the hold ${both[0].holdId}`);
});

test('narrowing and releasing warn first, and never drop what another admin has added', async () => {
  await scene.channel('binned');
  const hold = { holdId: 'case', name: 'Case', userIds: ['ann', 'bob'], channelIds: ['binned'] };
  await call('SetHold', hold);
  await call('TrashChannel', { channelId: 'binned' });
  const page = await openTab('Holds');
  await page.click('#hold-list button');
  await page.locator('#hold-people .chip', { hasText: 'bob' }).click();
  await press(page, 'Save', '#hold-form');
  await see(page, '#confirm-text', /will be destroyed: deleted messages.*cannot be undone/);
  assert.deepEqual(await holds(), [hold]);
  await press(page, 'Narrow the hold');
  await see(page, '.outcome', 'saved');
  assert.deepEqual(await holds(), [{ ...hold, userIds: ['ann'] }]);

  const release = async () => {
    await press(page, 'Release…');
    await see(page, '#confirm-text', /will be destroyed: deleted messages.*cannot be undone/);
    await press(page, 'Release the hold', '#confirm-dialog');
  };
  await page.click('#hold-list button');
  await call('SetHold', hold);
  await press(page, 'Save', '#hold-form');
  await see(page, '#hold-form .form-error', 'in the meantime');
  await release();
  await see(page, '#release-hold-form .form-error', 'in the meantime');
  assert.deepEqual(await holds(), [hold]);
  await press(page, 'Back', '#admin-page');
  await page.click('#hold-list button');
  await release();
  await see(page, '#admin-page', 'No holds yet.');
  assert.deepEqual(await holds(), []);
});

test('the page and its questions count what only this hold keeps, or say why they cannot', async () => {
  await scene.channel('kept');
  await call('SetHold', { holdId: 'case', channelIds: ['kept'] });
  await until('the hold', async () => (await call('GetHold', { holdId: 'case' })).isComplete);
  const sendAndDelete = async () => {
    const { sequence } = await call('SendMessage', { channelId: 'kept', text: 'evidence' });
    await call('SendMessage', { channelId: 'kept', kind: 'DELETE', targetSequence: sequence });
  };
  await sendAndDelete();
  const page = await openTab('Holds');
  await page.click('#hold-list button');
  await see(page, '#hold-counts', /^Conversations covered1Messages that only this hold keeps1Files .*0$/);
  await sendAndDelete();
  await press(page, 'Release…');
  await see(page, '#confirm-dialog', 'Messages that only this hold keeps2');
  await press(page, 'Cancel', '#confirm-dialog');

  await interceptCalls(page, ({ id, method }, socket) => {
    if (method !== 'GetHold') return false;
    const error = { code: 9, message: 'too old', data: { reason: 'MEMBER_TOO_OLD' } };
    socket.send(JSON.stringify({ jsonrpc: '2.0', id, error }));
    return true;
  });
  await openAdmin(page, 'Holds');
  await page.click('#hold-list button');
  await press(page, 'Release…');
  await see(page, '#confirm-dialog', /could not be counted.*finalized/);
  await press(page, 'Release the hold', '#confirm-dialog');
  await see(page, '#admin-page', 'No holds yet.');
});

test('events name what a hold has gained or lost, and a held channel cannot be deleted from the trash', async () => {
  const channelId = "it's 100%, a=b";
  await call('CreateChannel', { channelId });
  await call('SetHold', { holdId: 'case', userIds: ['ann'], channelIds: [channelId] });
  await call('TrashChannel', { channelId });
  await call('SetHold', { holdId: 'case', userIds: ['bob'], channelIds: [channelId] });
  await call('Export', {
    format: 'html',
    userIds: ['ann'],
    channelIds: [channelId],
    sinceUnixMs: 1e12,
    hasPrivate: true,
  });
  const page = await openTab('Events');
  await see(page, '#event-list', `the hold caseAdded: ann, #${channelId}`);
  await see(page, '#event-list', 'the hold caseAdded: bobRemoved: ann');
  await see(page, '#event-list', `started an exportSelected: ann, #${channelId}From`);
  await see(page, '#event-list', /2001.* · With private conversations · Format: html/);
  await openAdmin(page, 'Trash');
  await press(page, `Delete now: #${channelId}`);
  await press(page, 'Delete permanently');
  await see(page, '#admin-page .form-error', 'A legal hold covers this');
});

test('an erasure says that a hold refuses it, or makes a part of it wait', async () => {
  await scene.bob.call('SendMessage', { channelId: 'general', text: 'evidence' }, RETRY);
  await call('SetHold', { holdId: 'case', userIds: ['bob'] });
  await call('SetDisabled', { userId: 'bob', isDisabled: true });
  const page = await openTab('People');
  await page.locator('#admin-page .row-button', { hasText: 'bob' }).click();
  await press(page, 'Enable, hand over or erase…');
  await press(page, 'Erase account…');
  await page.fill('#erase-username', 'bob');
  await page.check('#erase-messages');
  await press(page, 'Erase', '#erase-dialog');
  await see(page, '#erase-form .form-error', 'A legal hold covers this');
  await call('SetHold', { holdId: 'case', channelIds: ['general'] });
  await press(page, 'Erase', '#erase-dialog');
  await see(page, '#erase-waiting', 'erased when the hold ends');
  await openAdmin(page, 'Holds');
  await see(page, '#waiting-erasures', '@bob');
});
