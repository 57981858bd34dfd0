// Two clusters under different path prefixes of one origin, with the same username and channel in both.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { WITHOUT_WORKER, launch, say, texts, visit } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { waitForText } from '../lib/people.mjs';
import { startProxy } from '../lib/prefix_proxy.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

const box = (page) => page.getByLabel('Message', { exact: true });
const stored = (page) => page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }]));

async function startTeam(t) {
  const team = await Team.start(1);
  t.after(() => team.stop());
  const ann = await team.register(SETUP_CODE, 'ann');
  await ann.call('CreateChannel', { channelId: 'general' }, { retry: true });
  await ann.send({ channelId: 'general', text: 'hello' });
  return team.cluster;
}

async function logIn(page) {
  await page.fill('#login-username', 'ann');
  await page.fill('#login-password', PASSWORD);
  await page.keyboard.press('Enter');
  await waitForText(page, 'hello');
  return page;
}

async function logOut(page) {
  await page.dispatchEvent('#name-button', 'click');
  await page.getByRole('button', { name: 'Log out', exact: true }).click();
  await page.locator('#login-username').waitFor();
}

test('unsent text stays with its own path prefix', { timeout: 240000 }, async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const clusters = await Promise.all([startTeam(t), startTeam(t)]);
  const proxy = await startProxy(t, clusters[0].nodes[0], { '/other': clusters[1].nodes[0] });
  const urls = [proxy.url, new URL('../other/', proxy.url).href];

  for (const [index, which] of ['first', 'second'].entries()) {
    await t.test(`that of the prefix opened ${which} is not shown by the other one, and outlasts its logout`, async () => {
      const context = await browser.newContext({ viewport: PHONE, ...WITHOUT_WORKER });
      const open = (url) => visit(browser, `${url}#general`, { context });
      const pages = [await logIn(await open(urls[0])), await logIn(await open(urls[1]))];
      const [own, other] = [pages[index], pages[1 - index]];
      await clusters[index].kill(0);
      await say(own, `unsent ${which}`);
      await own.locator('#outbox', { hasText: 'unsent' }).waitFor();
      await box(own).fill('a draft');
      await own.waitForFunction(() => Object.values(localStorage).includes('"a draft"'));

      await other.reload();
      await say(other, `sent ${which}`);
      await waitForText(other, `sent ${which}`);
      await other.locator('#outbox li').waitFor({ state: 'detached' });
      assert.ok(!(await texts(other)).includes(`unsent ${which}`));
      await own.close();
      await logOut(other);

      clusters[index].startNode(0);
      await until('a ready node', async () => (await fetch(`${urls[index]}readyz`)).ok);
      const again = await open(urls[index]);
      await waitForText(again, `unsent ${which}`);
      assert.equal(await box(again).inputValue(), 'a draft');
      await again.locator('#outbox li').waitFor({ state: 'detached' });
      await logOut(again);
      assert.doesNotMatch(await stored(again), /a draft|@ann/);
      await context.close();
    });
  }

  await t.test('the prefix opened first has the draft of an earlier release, and the other one does not', async () => {
    const context = await browser.newContext({ viewport: PHONE, ...WITHOUT_WORKER });
    const page = await visit(browser, `${urls[1]}readyz`, { context });
    await page.evaluate(() => localStorage.setItem('raftogram.@ann/draft.general', '"from before"'));
    await page.goto(`${urls[1]}#general`);
    assert.equal(await box(await logIn(page)).inputValue(), 'from before');
    await page.goto(`${urls[0]}#general`);
    assert.equal(await box(await logIn(page)).inputValue(), '');
  });
});
