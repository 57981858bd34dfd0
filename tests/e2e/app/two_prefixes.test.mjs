// Two clusters under different path prefixes of one origin, with the same username and channel in both.
// Long: it takes over 10 s of CPU time, and prefix.test.mjs is its quick test.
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
  const bob = await team.register((await ann.call('CreateInvite', { roles: ['member'] }, { retry: true })).code, 'bob');
  return { cluster: team.cluster, bob };
}

async function logIn(page) {
  await page.fill('#login-username', 'ann');
  await page.fill('#login-password', PASSWORD);
  await page.keyboard.press('Enter');
  await waitForText(page, 'hello');
  return page;
}

async function logOut(page, { hasDraft = false } = {}) {
  await page.dispatchEvent('#name-button', 'click');
  await page.getByRole('button', { name: 'Log out', exact: true }).click();
  if (hasDraft) await page.getByRole('button', { name: 'Discard and log out' }).click();
  await page.locator('#login-username').waitFor();
}

test('each path prefix has its own unsent text and notifications', { timeout: 240000 }, async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const teams = await Promise.all([startTeam(t), startTeam(t)]);
  const clusters = teams.map(({ cluster }) => cluster);
  const proxy = await startProxy(t, clusters[0].nodes[0], { '/other': clusters[1].nodes[0] });
  const urls = [proxy.url, new URL('../other/', proxy.url).href];

  await t.test('reading a channel does not silence the one with the same id in the other cluster', async () => {
    const context = await browser.newContext({ viewport: PHONE, ...WITHOUT_WORKER });
    await context.addInitScript(() => {
      for (const name of ['raftogram', 'raftogram/other/']) localStorage.setItem(`${name}.notices`, 'true');
      window.told = [];
      window.Notification = class {
        static permission = 'granted';
        constructor(_, { body }) {
          window.told.push(body);
        }
      };
    });
    const open = async (url) => logIn(await visit(browser, `${url}#general`, { context }));
    const [read, away] = [await open(urls[0]), await open(urls[1])];
    const sendUntilSeen = ({ bob }, least) =>
      until('a message that a tab has claimed', async () => {
        await bob.send({ channelId: 'general', text: 'seen' });
        const { held } = await read.evaluate(() => navigator.locks.query());
        return held.map(({ name }) => Number(/"all"\] (\d+)$/.exec(name)?.[1])).find((sequence) => sequence >= least);
      });
    await sendUntilSeen(teams[1], 1);
    await away.evaluate(() => {
      document.hasFocus = () => false;
    });
    const { sequence } = await teams[1].bob.send({ channelId: 'general', text: 'the last before the mention' });
    await sendUntilSeen(teams[0], Number(sequence) + 1);
    await teams[1].bob.send({ channelId: 'general', text: '@ann over here' });
    await away.waitForFunction(() => window.told.some((body) => body.includes('over here')));
    await context.close();
  });

  for (const [index, which] of ['first', 'second'].entries()) {
    await t.test(
      `the text of the prefix opened ${which} is not shown by the other one, and outlasts its logout`,
      async () => {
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
        await logOut(again, { hasDraft: true });
        assert.doesNotMatch(await stored(again), /a draft|@ann/);
        await context.close();
      },
    );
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
