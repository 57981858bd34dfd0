// Installing the web UI as an app, which push needs on an iPhone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PushService } from '../../integration/lib/push_service.mjs';
import { launchFull, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

let browser;
let service;
let team;

before(async () => {
  [browser, service] = await Promise.all([launchFull(), PushService.start()]);
  team = await Team.start(1, { extra: `push: ${JSON.stringify(service.settings())}` });
  await team.register(SETUP_CODE, 'ann');
});
after(async () => {
  await browser?.close();
  await team?.stop();
  service?.close();
});

test('the web UI can be installed, and each icon has the size that it claims', async (t) => {
  const page = await visit(browser, team.url);
  t.after(() => page.context().close());
  const session = await page.context().newCDPSession(page);
  const { errors, data } = await session.send('Page.getAppManifest');
  assert.deepEqual(errors, []);
  const { installabilityErrors } = await session.send('Page.getInstallabilityErrors');
  assert.deepEqual(
    installabilityErrors.filter(({ errorId }) => errorId !== 'in-incognito'),
    [],
  );
  const apple = { src: await page.getAttribute('link[rel=apple-touch-icon]', 'href'), sizes: '180x180' };
  for (const { src, sizes } of [apple, ...JSON.parse(data).icons.filter(({ type }) => type === 'image/png')]) {
    const png = Buffer.from(await (await fetch(team.url + src)).arrayBuffer());
    assert.equal(`${png.readUInt32BE(16)}x${png.readUInt32BE(20)}`, sizes, src);
  }
});

test('Safari on an iPhone is told about the Home Screen', async () => {
  const context = await browser.newContext({
    userAgent: 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X)',
    hasTouch: true,
    ...WITHOUT_WORKER,
  });
  await context.addInitScript(() => {
    delete window.Notification;
  });
  const page = await visit(browser, team.url, { context });
  await page.fill('input[autocomplete=username]', 'ann');
  await page.fill('input[autocomplete=current-password]', PASSWORD);
  await page.keyboard.press('Enter');
  await page.click('#account-button');
  await page.locator('#push-note', { hasText: 'Add to Home Screen' }).waitFor();
  assert.ok(await page.isHidden('#notify-button'));
});
