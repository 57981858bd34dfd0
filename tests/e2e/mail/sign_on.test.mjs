// The address of a person of single sign-on, with a real provider that verifies none. The tests build on each other.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Relay, needsRelay } from '../../integration/lib/relay.mjs';
import { WITHOUT_WORKER, launch, visit } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { CLIENT, OpenIdProvider } from '../lib/openid_provider.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

describe('mail and single sign-on', needsRelay(), () => {
  const team = new Team();
  let browser, provider, relay, root, page;
  let intercept = () => false;

  before(async () => {
    const people = { ann: { preferred_username: 'ann', name: 'Ann Archer', email: 'ann@x.test' } };
    [browser, provider, relay] = await Promise.all([launch(), OpenIdProvider.start(people), Relay.start()]);
    team.cluster = await Shipped.create({ kind: 'team', size: 1 });
    const [node] = team.cluster.nodes;
    team.url = team.cluster.urlOf(node);
    provider.scope = 'openid profile';
    provider.register(team.url);
    const secretFile = join(team.cluster.dir, 'client.secret');
    writeFileSync(secretFile, CLIENT.secret, { mode: 0o600 });
    team.cluster.extra = `${relay.section()}http: {public_url: "${team.url}"}`;
    team.cluster.writeConfigs();
    writeFileSync(
      node.configPath,
      readFileSync(node.configPath, 'utf8').replace(
        /^auth:\n/m,
        `$&  default_roles: [member]
  oidc: {issuer: "${provider.issuer}", client_id: ${CLIENT.id}, client_secret_file: ${secretFile}}\n`,
      ),
    );
    team.cluster.startAll();
    root = await team.register(SETUP_CODE, 'root');
    await root.call('CreateUser', { userId: 'ann' }, { retry: true });
    await root.call('CreateInvite', { email: 'guest@x.test', isGuest: true }, { retry: true });
  });
  after(async () => {
    await browser?.close();
    await Promise.all([team.stop(), provider?.down(), relay?.stop()]);
  });

  async function logIn(shown = page.locator('#address-prompt')) {
    await page.context().clearCookies();
    await page.goto(`${team.url}login/oidc`, { waitUntil: 'commit' });
    await page.getByLabel('Account', { exact: true }).fill('ann');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await shown.waitFor();
  }

  test('if the provider refuses the added scope, only an existing account gets in', async () => {
    page = await visit(browser, 'about:blank', WITHOUT_WORKER);
    await page.setViewportSize(PHONE);
    await page.routeWebSocket(/./, (socket) => {
      const server = socket.connectToServer();
      socket.onMessage((frame) => intercept(frame, socket) || server.send(frame));
    });
    await logIn(page.getByText('set auth.oidc.allow_missing_email'));
    await root.call('LinkIdentity', { userId: 'ann', subject: 'ann' });
    const errors = [];
    page.on('request', (request) => errors.push(...new URL(request.url()).searchParams.getAll('error')));
    await logIn();
    assert.deepEqual(errors, ['invalid_scope']);
  });

  test("the provider's address is suggested, and another one is pointed out", async () => {
    provider.scope = 'openid profile email';
    provider.configure();
    await logIn();
    await page.click('#address-prompt-button');
    assert.equal(await page.inputValue('#email-address'), 'ann@x.test');
    await page.fill('#email-address', 'archer@x.test');
    await page.keyboard.press('Enter');
    await page.getByText('Open the link that was mailed to archer@x.test').waitFor();
    await checkScreen(page, 'sign-on-address', '#email-section');
    await root.call('ConfirmEmail', { code: /#confirm=(\S+)/.exec((await relay.next('archer@x.test')).text)[1] });
    await page.evaluate(() => window.dispatchEvent(new Event('focus')));
    await page.locator('#address-prompt', { hasText: 'are mailed to archer@x.test' }).waitFor();
  });

  test('a new login leads back to the form, with what was typed', async () => {
    intercept = (frame, socket) => {
      if (!frame.includes('SetEmail')) return false;
      intercept = () => false;
      socket.send(
        JSON.stringify({
          jsonrpc: '2.0',
          id: JSON.parse(frame).id,
          error: { code: 7, data: { reason: 'FORBIDDEN' }, message: 'log in again' },
        }),
      );
      return true;
    };
    await page.locator('#email-section .is-good').waitFor();
    await page.fill('#email-address', 'later@x.test');
    await page.keyboard.press('Enter');
    const loaded = page.waitForRequest(/login\/callback/);
    await page.getByRole('link', { name: 'Log in again' }).click();
    await page.getByLabel('Account', { exact: true }).fill('ann');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await loaded;
    await page.locator('#email-address:focus').press('Enter');
    await page.getByText('Open the link that was mailed to later@x.test').waitFor();
  });

  test('a confirmation whose response was lost is shown as done', async () => {
    const [link, code] = /\S+#confirm=(\S+)/.exec((await relay.next('later@x.test')).text);
    intercept = (frame, socket) => {
      if (!frame.includes('ConfirmEmail')) return false;
      intercept = () => false;
      return root.call('ConfirmEmail', { code }).then(() => socket.close());
    };
    await page.goto('about:blank');
    await page.goto(link);
    await page.getByRole('button', { name: 'Confirm address' }).click();
    await page.getByText('later@x.test is now the address of ann').waitFor();
  });

  test('a dismissed prompt stays away until the address changes', async () => {
    await page.goto('about:blank');
    await page.goto(team.url);
    await page.locator('#address-prompt', { hasText: 'later@x.test' }).getByRole('button', { name: 'Not now' }).click();
    await page.reload();
    await page.locator('#address-prompt[hidden]', { hasText: 'later@x.test' }).waitFor({ state: 'attached' });
    await page.evaluate(async () => (await window.importApp()).client.call('SetEmail', { email: 'other@x.test' }));
    await root.call('ConfirmEmail', { code: /#confirm=(\S+)/.exec((await relay.next('other@x.test')).text)[1] });
    await page.reload();
    await page.locator('#address-prompt', { hasText: 'are mailed to other@x.test' }).waitFor();
  });
});
