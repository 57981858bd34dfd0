// examples/support_desk as the manual starts it: outside the checkout, with the installed package, and on three nodes.
// Long: it installs the package, and waits for an election.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../web/raftogram.js';
import { copyCheckout, run } from '../../clients/lib/programs.mjs';
import { bearer } from '../../integration/lib/accounts.mjs';
import { BUILD, Cluster, Process, ROOT, freePorts, until } from '../../integration/lib/cluster.mjs';
import { launch, say, shot, visit } from '../lib/browser.mjs';
import { shows, write } from '../lib/host_page.mjs';
import { RETRY, see } from '../lib/office.mjs';
import { PASSWORD } from '../lib/team.mjs';

const EXAMPLE = join(ROOT, 'examples/support_desk');
const MANUAL = readFileSync(join(ROOT, 'docs/develop/applications.md'), 'utf8');
const [SETUP, SERVER] = [...MANUAL.matchAll(/^```\w+\n([^]*?)^```$/gm)].map(([, text]) => text);

test('the manual shows the whole example, in under 40 lines', () => {
  assert.equal(SERVER, readFileSync(join(EXAMPLE, 'server.mjs'), 'utf8'));
  assert.ok(SERVER.split('\n').length < 40);
});

async function install(cwd) {
  const env = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? process.env.DOWNLOAD_CA_CERTS };
  const checkout = join(cwd, 'checkout');
  await copyCheckout(checkout);
  cpSync(EXAMPLE, cwd, { recursive: true });
  writeFileSync(join(cwd, 'package.json'), '{}');
  const npm = `npm install --no-audit --no-fund "$(npm pack -s ${checkout}/clients/js)"`;
  await run(['sh', '-ec', `${npm}\n${SETUP}`], { cwd, env });
}

test('a customer talks with an agent through a killed leader, is banned, and is erased', async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'raftogram-desk-'));
  await install(cwd);
  const [port] = await freePorts(1);
  const yaml = readFileSync(join(cwd, 'raftogram.yaml'), 'utf8');
  const extra = yaml.slice(yaml.indexOf('\nhttp:')).replace(':3000', `:${port}`).replaceAll(' ./', ` ${cwd}/`);
  const claims = ['-key', 'shop.key', '-kid', 'shop', '-roles', 'admin'];
  const operator = await run([join(BUILD, 'raftogramctl'), 'token', 'new', 'operator', ...claims], { cwd });
  const cluster = await Cluster.start({ dir: cwd, extra, metadata: bearer(operator.trim()) });
  t.after(() => cluster.destroy());
  const leader = await cluster.leader();
  const [follower] = cluster.followersOf(leader);
  const env = { PORT: String(port), CHAT: `http://${leader.http}` };
  const shop = new Process('shop', ['server.mjs'], { cwd, program: process.execPath, env });
  const browser = await launch();
  const ann = connect(`http://${follower.http}`);
  t.after(async () => {
    ann.close();
    await Promise.all([browser.close(), shop.stop('SIGKILL')]);
  });
  const code = readFileSync(join(cwd, 'setup-code'), 'utf8').trim();
  const { token, expiresUnixMs } = await ann.register({ code, userId: 'ann', password: PASSWORD });
  await ann.call('CreateChannel', { channelId: 'staff-secrets' }, RETRY);
  const url = await until('the shop', () => /^Open (\S+)\n/m.exec(shop.stdout)?.[1]);

  const stranger = await visit(browser, url);
  const other = stranger.locator('#chat');
  for (const [method, more] of [['ArchiveChannel', { isArchived: true }], ['TrashChannel']]) {
    await ann.call(method, { channelId: await other.getAttribute('channel'), ...more }, RETRY);
    await stranger.reload();
    await write(other, 'Another order');
    await shows(other, '#messages .text', 'Another order');
  }
  await stranger.reload();
  await shows(other, '#messages .text', 'Another order');
  const page = await visit(browser, url, { viewport: { width: 360, height: 740 } });
  const chat = page.locator('#chat');
  await write(chat, 'My parcel is damaged');
  await shows(chat, '#messages .message', 'My parcel is damaged');
  const channelId = await chat.getAttribute('channel');

  await leader.process.stop('SIGKILL');
  const buffer = await page.screenshot({ type: 'jpeg' });
  await chat.locator('#attach-input').setInputFiles({ name: 'parcel.jpg', mimeType: 'image/jpeg', buffer });
  await write(chat, 'Look');
  await shows(chat, '#messages image-box img');

  const desk = await visit(browser, `http://${follower.http}/`, { session: { token, expiresUnixMs, userId: 'ann' } });
  await desk.click('#customers-button');
  await desk.locator('#customers-list li', { hasText: 'Look' }).getByRole('link').click();
  await see(desk, '#messages image-box img');
  await shows(chat, '.message:has(#seen)', 'Look');
  await say(desk, 'We will replace it');
  await shows(chat, '.text', 'We will replace it');
  await shot(page, 'support-desk');

  const jwt = await page.evaluate(() => globalThis.chat.getToken());
  const customer = connect(`http://${follower.http}`, { getToken: () => jwt });
  t.after(() => customer.close());
  const { user } = await customer.call('WhoAmI', {}, RETRY);
  const { channels } = await customer.call('ListChannels', {}, RETRY);
  assert.deepEqual(
    channels.map((channel) => channel.channelId),
    [channelId],
  );
  await assert.rejects(customer.call('ListUsers', {}, RETRY), { reason: 'FORBIDDEN' });
  assert.deepEqual((await customer.call('SearchMessages', { query: 'another' }, RETRY)).hits, []);

  await ann.call('SetDisabled', { userId: user.userId, isDisabled: true }, RETRY);
  await shows(chat, '#banner', 'You can no longer use this chat');
  await ann.call('EraseUser', { userId: user.userId, eraseMessages: true }, RETRY);
  await desk.locator('#messages .text', { hasText: 'My parcel is damaged' }).waitFor({ state: 'detached' });
  cluster.startNode(leader.index);
  await cluster.ready(leader);
  await page.reload();
  await write(chat, 'A new start');
  await shows(chat, '.text', 'A new start');
  assert.notEqual(await chat.getAttribute('channel'), channelId);
  assert.deepEqual(await chat.locator('#messages .text').allTextContents(), ['A new start']);
});
