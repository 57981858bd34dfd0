// Long: several pages.
// Repeating messages and reminders are chosen, listed and edited.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { PHONE } from '../lib/demo.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const timeZone = 'Asia/Tokyo';
const listed = async () => (await scene.ann.call('ListScheduled', {}, RETRY)).scheduled;
const localOf = ({ sendUnixMs }) =>
  new Date(Number(sendUnixMs)).toLocaleString('en-GB', {
    timeZone,
    weekday: 'short',
    hour: '2-digit',
    minute: '2-digit',
  });
afterEach(async () => {
  for (const { scheduledId } of await listed()) await scene.ann.call('CancelScheduled', { scheduledId }, RETRY);
});

test('a message repeats on the chosen days, and an edit elsewhere keeps its time and zone', async () => {
  const page = await scene.open(scene.ann, '#general', { viewport: PHONE, timezoneId: timeZone });
  await page.fill('#composer-text', 'Stand-up');
  await page.click('#later-button');
  await page.selectOption('#schedule-repeat', 'weekly');
  await page.locator('.schedule-week :checked').click();
  await see(page, '#schedule-result', 'Choose a day of the week.');
  for (const day of ['Monday', 'Thursday']) await page.getByLabel(day, { exact: true }).check();
  await see(page, '#schedule-result', 'It repeats every Monday and Thursday.');
  await checkScreen(page, 'repeat-dialog', '#schedule-dialog');
  await press(page, 'Schedule', '#schedule-dialog');
  await page.click('#scheduled-hint');
  await see(page, '#scheduled-list', 'It repeats every Monday and Thursday.');
  await checkScreen(page, 'repeat-list', '#scheduled-panel');
  assert.equal(await page.getByRole('button', { name: 'Send now' }).count(), 0);
  const [before] = await listed();
  assert.match(localOf(before), /^(Mon|Thu),? 09:00$/);

  const abroad = await scene.open(scene.ann, '#general', { viewport: PHONE, timezoneId: 'America/Lima' });
  await abroad.click('#scheduled-hint');
  await press(abroad, 'Edit or reschedule');
  await abroad.fill('#schedule-text', 'Stand-up!');
  await press(abroad, 'Save');
  await see(abroad, '#scheduled-outcome', 'The change is saved.');
  const [after] = await listed();
  assert.deepEqual([after.sendUnixMs, after.repeat], [before.sendUnixMs, before.repeat]);
});

test('/remind repeats, also in a channel', async () => {
  const page = await scene.open(scene.ann, '#general', { viewport: PHONE, timezoneId: timeZone });
  for (const [typed, notice] of [
    ['me every month on the 1st to pay', /reminded on .* It repeats on day 1 of every month/],
    ['#general every weekday at 9:30 to stand up, @bob', /sent to general on .* from Monday to Friday/],
    ['#nowhere every day to wait', /no channel named “nowhere”/],
  ]) {
    await page.fill('#composer-text', `/remind ${typed} `);
    await press(page, 'Send');
    await see(page, '#composer-notice', notice);
  }
  const [rent, standUp, ...more] = await listed();
  assert.deepEqual([rent.isReminder, rent.repeat.dayOfMonth, more], [true, 1, []]);
  assert.deepEqual([standUp.message.channelId, atob(standUp.message.payload)], ['general', 'stand up, @bob']);
  assert.match(localOf(standUp), /^(Mon|Tue|Wed|Thu|Fri),? 09:30$/);
});
