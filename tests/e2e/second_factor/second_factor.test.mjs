// A second factor in the web UI. zbarimg reads the QR code, and oathtool makes the codes.
// Long: it needs zbarimg and oathtool.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { needs, runs } from '../../integration/lib/needs.mjs';
import { openAccount } from '../lib/admin.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, visit } from '../lib/browser.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

const codeOf = (secret, when = 'now') =>
  execFileSync('oathtool', ['--totp', '-b', '-N', when, secret], { encoding: 'utf8' }).trim();

describe(
  'a second factor',
  needs(runs('zbarimg', '--version') && runs('oathtool', '--version'), 'zbarimg or oathtool is not installed'),
  () => {
    let browser;
    let team;
    let root;
    let ann;
    let page;
    let factor;

    before(async () => {
      [browser, team] = await Promise.all([launch(), Team.start(1)]);
      root = await team.register(SETUP_CODE, 'root');
      await root.call('CreateChannel', { channelId: 'general' }, { retry: true });
      ann = await team.register((await root.call('CreateInvite', { roles: ['member'] })).code, 'ann', 'Ann Archer');
    });
    after(async () => {
      await browser?.close();
      await team?.stop();
    });

    async function submit(control, text, tab = page) {
      await tab.locator(control).fill(text);
      await tab.locator(control).press('Enter');
    }

    async function logIn() {
      await page.getByLabel('Username', { exact: true }).fill('ann');
      await submit('#login-password', PASSWORD);
    }

    async function openLoginTab() {
      await fromAccountMenu(page, '#name-button');
      await page.getByRole('tab', { name: 'Login' }).click();
    }

    async function setUp(name, part) {
      assert.match(await page.textContent('#factor-warning'), /logs you out on your other devices.*API tokens/);
      await checkScreen(page, `${name}-password`, part);
      await submit('#factor-password', PASSWORD);
      const path = join(team.cluster.dir, 'qr.png');
      await page.locator('#factor-qr').screenshot({ path });
      const uri = new URL(execFileSync('zbarimg', ['--quiet', '--raw', '--nodbus', path], { encoding: 'utf8' }).trim());
      const secret = uri.searchParams.get('secret');
      assert.deepEqual(
        [uri.protocol, secret],
        ['otpauth:', (await page.textContent('#factor-secret')).replaceAll(' ', '')],
      );
      await checkScreen(page, `${name}-qr`, part);
      await submit('#factor-code', codeOf(secret, '1 hour ago'));
      await page.getByText('The code is wrong').waitFor();
      await submit('#factor-code', codeOf(secret).replace(/.../, '$& '));
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        page.getByRole('button', { name: 'Download' }).click(),
      ]);
      const codes = await page.locator('#recovery-codes li').allTextContents();
      assert.deepEqual(
        [
          codes.length,
          readFileSync(await download.path(), 'utf8')
            .trim()
            .split('\n')
            .slice(2),
        ],
        [10, codes],
      );
      await checkScreen(page, `${name}-recovery`, part);
      // A browser lets a page refuse only the first Escape.
      for (let i = 0; i < 3; i += 1) await page.keyboard.press('Escape');
      await page.check('#recovery-saved');
      await page.getByRole('button', { name: 'Done' }).click();
      return { secret, codes };
    }

    test('is set up from a QR code, and then asked for at a change of password and at the login', async () => {
      page = await team.open(browser, ann, '#general', WITHOUT_WORKER);
      await openLoginTab();
      await page.click('#factor-button');
      factor = await setUp('factor', '#factor-dialog');
      await page.locator('#factor-button', { hasText: 'Remove' }).waitFor();

      await page.fill('#password-current', PASSWORD);
      await submit('#password-new', PASSWORD);
      await submit('#password-code', factor.codes.pop());
      await page.getByText('Password changed.').waitFor();

      await page.getByRole('button', { name: 'Log out', exact: true }).click();
      await logIn();
      await page.locator('#login-code:focus[autocomplete="one-time-code"]').waitFor();
      await checkScreen(page, 'login-code', '#login-dialog');
      await submit('#login-code', codeOf(factor.secret, '1 hour ago'));
      await page.getByText('The code is wrong').waitFor();
      await submit('#login-code', codeOf(factor.secret, '30 seconds'));
      await page.locator('#my-name', { hasText: 'Ann Archer' }).waitFor();
    });

    test('is asked for by a reset link, and its owner removes it', async () => {
      const { code } = await root.call('CreateInvite', { userId: 'ann' });
      assertNoComplaints(page);
      await page.context().close();
      page = await visit(browser, `${team.url}#invite=${code}&user=ann`, WITHOUT_WORKER);
      await submit('#invite-password', PASSWORD);
      await page.getByRole('button', { name: 'Use a recovery code' }).click();
      assert.match(await page.textContent('#invite-code-note'), /ask an admin/);
      await submit('#invite-code[inputmode="text"]', factor.codes.pop());
      await openLoginTab();
      await page.click('#factor-button');
      await page.fill('#factor-password', PASSWORD);
      await submit('#factor-code', factor.codes.pop());
      await page.locator('#factor-button', { hasText: 'Set up' }).waitFor();
      assert.equal((await root.call('GetUsers', { userIds: ['ann'] })).users[0].hasSecondFactor, false);
    });

    test('shows recovery codes for the next code, if the response to the first was lost', async () => {
      const bea = await team.register((await root.call('CreateInvite', { roles: ['member'] })).code, 'bea');
      const tab = await team.open(browser, bea, '#general', WITHOUT_WORKER);
      let isLost = false;
      await tab.routeWebSocket(/\/ws/, (socket) => {
        const server = socket.connectToServer();
        server.onMessage((frame) => {
          if (isLost || !frame.includes('recoveryCodes')) return socket.send(frame);
          isLost = true;
          return socket.close();
        });
      });
      await tab.reload();
      await fromAccountMenu(tab, '#name-button');
      await tab.getByRole('tab', { name: 'Login' }).click();
      await tab.click('#factor-button');
      await submit('#factor-password', PASSWORD, tab);
      const secret = (await tab.textContent('#factor-secret')).replaceAll(' ', '');
      await submit('#factor-code', codeOf(secret), tab);
      await tab.getByText('Enter the next code').waitFor();
      await submit('#factor-code', codeOf(secret, '30 seconds'), tab);
      await team.connect().call('Login', {
        userId: 'bea',
        password: PASSWORD,
        secondFactor: await tab.locator('#recovery-codes li').first().textContent(),
      });
      await tab.context().close();
      await root.call('RemoveTotp', { userId: 'bea' });
    });

    test('is demanded of an earlier session and of a new login, and an admin sees and removes it', async () => {
      const { token } = await root.call('CreateToken', { name: 'exempt' });
      const operator = team.connect({ getToken: () => token });
      const { cluster } = team;
      const { config } = cluster;
      const reload = async (text, isDemanded) => {
        cluster.config = (node) => config(node).replace('accounts: {', `accounts: {${text}`);
        cluster.writeConfigs();
        cluster.nodes[0].process.signal('SIGHUP');
        await until(
          'the new setting',
          async () =>
            (await operator.call('GetUsers', { userIds: ['root'] })).users[0].needsSecondFactor === isDemanded,
        );
      };
      await page.evaluate(async () => {
        (await window.importApp()).client.refreshIdentity = () => {};
      }); // as in a hidden tab
      await reload('second_factor: everyone, ', true);
      await page.locator('#login-dialog', { hasText: 'Set up a second factor' }).waitFor();
      await page.evaluate(async () => (await window.importApp()).memory.setDraftIn('general', 'unsent words', ''));
      await page.reload();
      await page
        .locator('#login-dialog', { hasText: 'Set up a second factor' })
        .getByRole('button', { name: 'Log out' })
        .click();
      await page.getByRole('button', { name: 'Discard and log out' }).click();
      await logIn();
      await setUp('demanded', '#login-dialog');
      await page.locator('#my-name', { hasText: 'Ann Archer' }).waitFor();
      assertNoComplaints(page);
      await page.context().close();

      await reload('', false);
      page = await team.open(browser, root, '#general', WITHOUT_WORKER);
      await openAccount(page, 'second factor');
      await page.getByRole('button', { name: 'Remove second factor…' }).click();
      await page.locator('#confirm-dialog', { hasText: 'Ann Archer' }).getByRole('button', { name: 'Remove' }).click();
      await page.locator('#remove-factor-form').waitFor({ state: 'detached' });
      assert.equal((await operator.call('GetUsers', { userIds: ['ann'] })).users[0].hasSecondFactor, false);
      assertNoComplaints(page);
    });
  },
);
