// The web UI renews its session, in several tabs and after a lost response.
// Long: it waits for the first token to expire.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, say, visit, textOfFrame } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

test('two tabs outlive their first token without a reload, though a response is lost and a call is late', async (t) => {
  const team = new Team();
  team.cluster = await Shipped.create({ kind: 'team', size: 1 });
  const browser = await launch();
  t.after(async () => {
    await browser.close();
    await team.stop();
  });
  const { cluster } = team;
  const { config } = cluster;
  cluster.config = (node) => config(node).replace('accounts: {', 'accounts: {session_lifetime: 60s, ');
  cluster.writeConfigs();
  cluster.startAll();
  team.url = cluster.urlOf(cluster.nodes[0]);
  const ann = await team.register(SETUP_CODE, 'ann');
  await ann.call('CreateChannel', { channelId: 'general' }, { retry: true });

  const context = await browser.newContext(WITHOUT_WORKER);
  let lostToken = '';
  await context.routeWebSocket(/\/ws$/, (socket) => {
    const server = socket.connectToServer();
    const renewals = new Set();
    let isCut = false;
    socket.onMessage((frame) => {
      for (const { id, method } of [JSON.parse(frame)].flat()) if (method === 'RenewSession') renewals.add(id);
      if (!isCut) server.send(frame);
    });
    server.onMessage((frame) => {
      const renewed = !lostToken && [JSON.parse(textOfFrame(frame))].flat().find(({ id }) => renewals.has(id));
      if (!renewed) return socket.send(frame);
      lostToken = renewed.result.token;
      isCut = true;
      return socket.close();
    });
  });
  const first = await visit(browser, `${team.url}#general`, { context });
  await first.getByLabel('Username', { exact: true }).fill('ann');
  await first.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await first.keyboard.press('Enter');
  await first.locator('#my-name', { hasText: 'ann' }).waitFor();
  const stored = () => first.evaluate(() => JSON.parse(localStorage.getItem('raftogram.session')));
  const { token } = await stored();
  const second = await visit(browser, `${team.url}#general`, { context });
  for (const page of [first, second])
    await page.evaluate(() => {
      window.isOriginal = true;
    });

  // As if the first call had reached the node only after its repeat.
  const replaced = await until(
    'a renewal',
    async () => {
      const session = await stored();
      return session.token !== token && session;
    },
    { timeout: 45000 },
  );
  const late = team.connect({ getToken: () => replaced.previous.token });
  await late.call('RenewSession');
  late.close();
  assert.equal(await team.subjectOf(replaced.token), 'unauthenticated');
  await until(
    'another renewal',
    async () => ![replaced.token, replaced.previous.token].includes((await stored()).token),
    { timeout: 45000 },
  );

  await until('the end of the first token', async () => (await team.subjectOf(token)) === 'unauthenticated', {
    timeout: 45000,
    every: 250,
  });
  assert.match(lostToken, /^rgt_/);
  assert.equal(await team.subjectOf(lostToken), 'unauthenticated');
  assert.equal(await team.subjectOf((await stored()).token), 'ann');
  await say(second, 'still here');
  await waitForText(first, 'still here');
  assert.equal(
    (await first.evaluate(async () => (await window.importApp()).client.call('ListTokens'))).tokens.length,
    2,
  );
  for (const page of [first, second]) {
    assert.equal(await page.evaluate(() => window.isOriginal), true);
    assertNoComplaints(page);
  }
});

test('on a shared computer, the login lasts an hour at the node, and a hidden tab renews it', async (t) => {
  const team = new Team();
  team.cluster = await Shipped.create({ kind: 'team', size: 1 });
  const browser = await launch();
  t.after(async () => {
    await browser.close();
    await team.stop();
  });
  team.cluster.startAll();
  team.url = team.cluster.urlOf(team.cluster.nodes[0]);
  const ann = await team.register(SETUP_CODE, 'ann');
  const page = await visit(browser, team.url, WITHOUT_WORKER);
  await page.clock.install();
  await page.getByLabel('Username', { exact: true }).fill('ann');
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await page.getByLabel('This is a shared computer').check();
  await page.getByRole('button', { name: 'Log in', exact: true }).click();
  const stored = () => page.evaluate(() => JSON.parse(sessionStorage.getItem('raftogram.session')));
  await until('the first renewal', async () => (await stored())?.isRenewed);
  const others = (await ann.call('ListTokens', {})).tokens.filter(({ isCurrent }) => !isCurrent);
  assert.deepEqual(
    others.map(({ expiresUnixMs }) => Math.ceil((expiresUnixMs - Date.now()) / 3600000)),
    [1],
  );

  const { token } = await stored();
  await page.evaluate(() => Object.defineProperty(document, 'hidden', { value: true }));
  // One jump past a tenth of the hour. Repeated ones would time out each connection before it opens.
  await page.clock.fastForward('06:10');
  await until('the next renewal', async () => (await stored()).token !== token);
});
