// Long: several pages.
// What is unclear about a reminder or an edit is asked.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { LAPTOP } from '../lib/demo.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';

const scene = office();
const HOUR_MS = 3600000;
const listed = async () => (await scene.ann.call('ListScheduled', {}, RETRY)).scheduled;
const texts = async () => (await listed()).map(({ message }) => atob(message.payload));
const schedule = (text, hours, more) =>
  scene.ann.call(
    'ScheduleMessage',
    { message: { channelId: 'general', text }, sendUnixMs: Date.now() + hours * HOUR_MS, ...more },
    RETRY,
  );
afterEach(async () => {
  for (const { scheduledId } of await listed()) await scene.ann.call('CancelScheduled', { scheduledId }, RETRY);
});

test('an abandoned edit is not saved later, and an overtaken one asks', async () => {
  await schedule('first', 1);
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  await page.click('#scheduled-hint');
  await press(page, 'Edit or reschedule');
  await page.fill('#schedule-text', 'abandoned');
  await page.keyboard.press('Escape');
  await press(page, 'Edit or reschedule');
  await page.getByLabel('In 20 minutes').check();
  await press(page, 'Save');
  await see(page, '#scheduled-outcome', 'The change is saved.');
  assert.deepEqual(await texts(), ['first']);

  await press(page, 'Edit or reschedule');
  await page.fill('#schedule-text', 'mine');
  await schedule('theirs', 5, { replacesScheduledId: (await listed())[0].scheduledId });
  const [{ sendUnixMs }] = await listed();
  await press(page, 'Save');
  await see(page, '#confirm-dialog', 'theirs');
  await checkScreen(page, 'later-overtaken', '#confirm-dialog');
  await press(page, 'Cancel', '#confirm-dialog');
  assert.deepEqual(await texts(), ['theirs']);
  await press(page, 'Save', '#schedule-dialog');
  await press(page, 'Save', '#confirm-dialog');
  await see(page, '#scheduled-list', 'mine');
  assert.deepEqual(
    (await listed()).map((item) => item.sendUnixMs),
    [sendUnixMs],
  );
});

test('a recurrence opens the dialog, also in a time zone that Intl refuses', async () => {
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP, timezoneId: 'Asia/Kolkata' });
  await page.addInitScript(() => {
    const { resolvedOptions } = Intl.DateTimeFormat.prototype;
    Intl.DateTimeFormat.prototype.resolvedOptions = function unknown() {
      return { ...resolvedOptions.call(this), timeZone: 'Etc/Unknown' };
    };
  });
  await page.reload();
  await see(page, '#later-button');
  await page.fill('#composer-text', '/remind me to pay weekdays at 11am');
  await press(page, 'Send');
  await see(page, '#schedule-dialog', /If it is to repeat.*11:00.*The time zone is GMT\+5:30/s);
  await press(page, 'Set reminder');
  await see(page, '#composer-notice', /You will be reminded on .*11:00/);
  assert.equal((await listed())[0].sendUnixMs % (24 * HOUR_MS), 5.5 * HOUR_MS);
});

test('a reminder without a note shows the words of its message, and notifies outside the hours', async () => {
  const { sequence } = await scene.bob.send({ channelId: 'general', text: 'which ~~day~~ week?' });
  const weekday = ((new Date().getUTCDay() + 2) % 7) + 1;
  await scene.ann.call(
    'SetNotifications',
    { settings: { timeZone: 'UTC', hours: [{ weekday, toMinute: 1440 }] } },
    RETRY,
  );
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  await page.addInitScript(() => {
    window.notices = [];
    window.Notification = Object.assign(
      function notify(title, { body }) {
        window.notices.push(body);
      },
      { permission: 'granted', requestPermission: async () => 'granted' },
    );
  });
  await page.reload();
  await fromAccountMenu(page, '#notify-button');
  await page.keyboard.press('Escape');
  await act(page.locator(`#messages [data-sequence="${sequence}"]`), 'Remind me');
  await press(page, 'Set reminder');
  await page.click('#scheduled-button');
  await see(page, '#scheduled-list .hit-text', /^bob\b.*: which day week\?$/i);
  assert.doesNotMatch((await texts())[0], /week/);
  await press(page, 'Send now');
  await see(page, '#alert-announcer', 'You have a reminder');
  await page.waitForFunction(() => window.notices.some((body) => /^bob\b.*: which ~~day~~ week\?$/i.test(body)));
});
