// Mail in the web UI, on the sample company and with a real relay.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { Relay, needsRelay } from '../../integration/lib/relay.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, visit } from '../lib/browser.mjs';
import { Demo } from '../lib/demo.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { PASSWORD } from '../lib/team.mjs';

const linkIn = (mail) => mail.text.match(/http\S+#(invite|confirm)=\S+/)[0];

describe('mail', needsRelay(), () => {
  let browser;
  let demo;
  let relay;
  let page;

  before(async () => {
    relay = await Relay.start();
    const extra = (node) => `${relay.section()}http: {public_url: "http://${node.http}/"}\n`;
    [browser, demo] = await Promise.all([launch(), Demo.start({ extra })]);
    page = await demo.visit(browser, '#general', { timezoneId: 'Asia/Tokyo' });
  });
  after(async () => {
    await browser?.close();
    await Promise.all([demo?.stop(), relay?.stop()]);
  });

  const own = async () => (await demo.maya.call('WhoAmI')).user;
  const rows = () =>
    page
      .locator('.mailing li')
      .evaluateAll((items) =>
        items
          .map((item) => `${item.querySelector('bdi').textContent}: ${item.querySelector('.tag')?.textContent ?? ''}`)
          .sort(),
      );

  test('a person is asked for their address, and its link counts only after a click', async () => {
    await page.locator('#address-prompt').waitFor();
    await checkScreen(page, 'address-prompt', '#address-prompt');
    await page.click('#address-prompt-button');
    await page.fill('#email-address', 'Maya@x.test');
    await page.fill('#email-password', PASSWORD);
    await page.keyboard.press('Enter');
    await page.getByText('Open the link that was mailed to Maya@x.test').waitFor();
    await checkScreen(page, 'address-form', '#account-dialog');
    const first = page;
    await first.evaluate(async () => {
      (await window.importApp()).client.refreshIdentity = () => {};
    });
    page = await visit(browser, linkIn(await relay.next('Maya@x.test')), { context: first.context() });
    await page.locator('#confirm-email-form').waitFor();
    assert.deepEqual([(await own()).isEmailConfirmed, page.url().includes('confirm')], [false, false]);
    await checkScreen(page, 'address-confirm', '#login-dialog');
    await page.getByRole('button', { name: 'Confirm address' }).click();
    await page.getByText('Maya@x.test is now the address of maya').waitFor();
    await checkScreen(page, 'address-confirmed', '#login-dialog');
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.locator('#my-name').waitFor();
    assert.equal((await own()).isEmailConfirmed, true);

    await first.evaluate(() => window.dispatchEvent(new Event('focus')));
    await first.locator('#email-section .tag.is-good').waitFor();
    await first.locator('#address-prompt').waitFor({ state: 'hidden' });
    await first.close();
  });

  test('a pasted list is shown as it was understood, and each address has its result', async () => {
    await demo.maya.call('CreateUser', {
      userId: 'uma',
      displayName: 'Uma Unclaimed',
      roles: ['member'],
      email: 'uma@x.test',
    });
    await demo.maya.call('CreateUser', { userId: 'leaver', email: 'Leaver@x.test' });
    await demo.maya.call('SetDisabled', { userId: 'leaver', isDisabled: true });
    await relay.rule({ at: 'RCPT', to: 'gone@', reply: '550 5.1.1 <b>no such user</b>' });
    await fromAccountMenu(page, '#invite-button');
    await page.fill(
      '#invite-addresses',
      'Müller, Søren <sm@x.test>; gone@x.test; Doe, Jane; SM@x.test; maya@x.test; UMA@x.test; Leaver@x.test',
    );
    const send = page.getByRole('button', { name: 'Send 3 invites' });
    await send.waitFor();
    const leftOut = ['Doe, Jane: no address', 'Leaver@x.test: account is disabled', 'SM@x.test: listed twice'];
    assert.deepEqual(await rows(), [
      ...leftOut,
      'UMA@x.test: ',
      'gone@x.test: ',
      'maya@x.test: has an account',
      'sm@x.test: ',
    ]);
    await checkScreen(page, 'invite-list', '#admin-page');
    await send.click();
    await page.getByText('2 sent. 1 failed. 4 left out.').waitFor();
    assert.deepEqual(await rows(), [
      ...leftOut,
      'UMA@x.test: sent',
      'gone@x.test: failed',
      'maya@x.test: has an account',
      'sm@x.test: sent',
    ]);
    assert.match(await page.textContent('.mailing li'), /<b>no such user<\/b>/);
    assert.match(linkIn(await relay.next('uma@x.test')), /&user=uma$/);
    await checkScreen(page, 'invite-results', '#admin-page');

    await relay.rule({ at: 'MAIL', reply: '454 4.7.0 Throttling failure: Maximum sending rate exceeded' });
    await page.getByRole('button', { name: 'Send 1 invite' }).click();
    await page.getByText('0 of 1 sent. Waiting for the mail server.').waitFor();
    await checkScreen(page, 'invite-waiting', '#admin-page');
    await page.getByRole('button', { name: 'Stop', exact: true }).click();
    await page.getByText('Stopped. Send again for the other 1.').waitFor();

    const pasted = await page.inputValue('#invite-addresses');
    await page.reload();
    assert.equal(await page.inputValue('#invite-addresses'), 'gone@x.test');
    await checkScreen(page, 'invite-restored', '#admin-page');
    await page.fill('#invite-addresses', pasted);
    await relay.rule({ at: 'MAIL', reply: '454 4.7.0 slow down', times: 1 });
    await page.getByRole('button', { name: 'Send 1 invite' }).click();
    await page.getByText('1 sent. 6 left out.').waitFor();
    assert.deepEqual([relay.to('gone@x.test').length, relay.to('sm@x.test').length], [1, 1]);
  });

  test('an admin sees why a mail failed, sends a test, and mails claim links', async () => {
    await openAdmin(page, 'Mail');
    await page.locator('#mail-failures', { hasText: 'no such user' }).waitFor();
    await page.fill('#test-mail-address', 'test@x.test');
    await page.keyboard.press('Enter');
    await page.getByText('The mail server has accepted it').waitFor();
    await relay.next('test@x.test');
    await checkScreen(page, 'mail-tab', '#admin-page');

    await openAdmin(page, 'People');
    await page.getByRole('radio', { name: 'Unclaimed' }).check();
    await checkScreen(page, 'unclaimed', '#admin-page');
    await page.locator('#admin-page').getByRole('searchbox').fill('uma uncl');
    await page.getByRole('button', { name: 'Mail links to all…' }).click();
    await page.getByText('0 invites to send. 1 left out.').waitFor();
    await page.locator('#claim-mail-dialog').getByLabel('Also mail those').check();
    await page.getByText('1 invite to send.').waitFor();
    await checkScreen(page, 'claim-mails', '#claim-mail-dialog');
    await page.getByRole('button', { name: 'Send invites' }).click();
    await relay.next('uma@x.test');
    await page.keyboard.press('Escape');

    await page.locator('#admin-page .row-button', { hasText: 'Uma Unclaimed' }).click();
    await page.getByRole('button', { name: 'Mail a claim link' }).click();
    await page.locator('#confirm-dialog', { hasText: 'uma@x.test' }).getByRole('button', { name: 'Send' }).click();
    await page.getByText('Sent to uma@x.test').waitFor();
    await checkScreen(page, 'claim-mail', '#admin-page');
    await page.click('#admin-leave');
  });

  test("hours are saved in the browser's zone, and outside them the page does not notify", async () => {
    await page.addInitScript(() => {
      window.notices = [];
      window.Notification = Object.assign(
        function notify(title, { body }) {
          window.notices.push(body);
        },
        { permission: 'granted', requestPermission: async () => 'granted' },
      );
    });
    const sockets = [];
    page.on('websocket', (socket) => socket.once('framesent', () => sockets.push(socket)));
    await page.reload();
    await fromAccountMenu(page, '#name-button');
    await page.getByRole('tab', { name: 'Notifications' }).click();
    await page.uncheck('#notify-mail');
    assert.equal(sockets.length, 1, 'a logged-in page learns of mail on its one connection');
    assert.ok(!(await demo.maya.call('GetNotifications')).settings.timeZone, 'only Save writes the settings');
    assert.ok(await page.isVisible('#hours-zone'));
    await page.check('#hours-on');
    await page.getByLabel('Friday, from').fill('22:00');
    await page.getByLabel('Friday, until').fill('06:30');
    await checkScreen(page, 'hours', '#account-dialog');
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByText('Saved.').waitFor();
    const { settings } = await demo.maya.call('GetNotifications');
    assert.deepEqual(
      [settings.isMailOff, settings.timeZone, settings.hours.slice(4)],
      [
        true,
        'Asia/Tokyo',
        [
          { weekday: 5, fromMinute: 1320, toMinute: 1440 },
          { weekday: 6, fromMinute: 0, toMinute: 390 },
        ],
      ],
    );
    await page.keyboard.press('Escape');

    await page.evaluate(async () => {
      const { client } = await window.importApp();
      const call = client.call.bind(client);
      client.call = (method, ...rest) =>
        call(method, ...rest).finally(() => {
          window.hasAskedHours ||= method === 'GetNotifications';
        });
    });
    await fromAccountMenu(page, '#notify-button');
    await page.keyboard.press('Escape');
    const colleague = await demo.register(
      (await demo.maya.call('CreateInvite', { roles: ['member'] })).code,
      'colleague',
    );
    const {
      channel: { channelId },
    } = await colleague.call('OpenDirect', { userIds: ['maya'] });
    const weekday = ((new Date().getUTCDay() + 2) % 7) + 1;
    await demo.maya.call('SetNotifications', {
      settings: { timeZone: 'UTC', hours: [{ weekday, fromMinute: 0, toMinute: 1440 }] },
    });
    await colleague.send({ channelId, text: 'at night' });
    await page.waitForFunction(() => window.hasAskedHours);
    await demo.maya.call('SetNotifications', { settings: {} });
    await colleague.send({ channelId, text: 'by day' });
    await until('a notification', () => page.evaluate(() => window.notices.length > 0));
    assert.deepEqual(await page.evaluate(() => window.notices), ['colleague: by day']);
    assertNoComplaints(page);
    await page.context().close();
  });

  test('a forgotten password is reset by mail, and the address logs in', async () => {
    page = await visit(browser, demo.url, WITHOUT_WORKER);
    await page.fill('#login-username', 'maya@x.test');
    await page.getByRole('button', { name: 'Forgot your password?' }).waitFor();
    await checkScreen(page, 'login', '#login-dialog');
    await page.getByRole('button', { name: 'Forgot your password?' }).click();
    await page.getByRole('button', { name: 'Mail me a link' }).click();
    await page.getByText('Check your mail').waitFor();
    await checkScreen(page, 'forgot-sent', '#login-dialog');
    const link = linkIn(await relay.next('Maya@x.test'));
    await page.goto(link);
    await page.fill('#invite-password', 'a new password');
    await page.keyboard.press('Enter');
    await fromAccountMenu(page, '#name-button');
    await page.getByRole('button', { name: 'Log out', exact: true }).click();
    await page.locator('#login-form').waitFor();
    await page.goto(link);
    await page.fill('#invite-password', 'another password');
    await page.keyboard.press('Enter');
    await page
      .getByRole('alert')
      .filter({ hasText: /already used.*Forgot your password/ })
      .waitFor();
    await page.getByRole('button', { name: 'I already have a login' }).click();
    await page.fill('#login-username', 'MAYA@x.test');
    await page.fill('#login-password', 'a new password');
    await page.keyboard.press('Enter');
    await page.locator('#my-name', { hasText: 'Maya' }).waitFor();
    assertNoComplaints(page);
  });
});
