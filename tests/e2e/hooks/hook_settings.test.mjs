// The webhooks in the settings of a channel, and how their messages appear. On a real node.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Issuer } from '../../integration/lib/tokens.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, shot, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { openDetails } from '../lib/details.mjs';
import { waitForText } from '../lib/people.mjs';
import { searchMessages } from '../lib/sidebar.mjs';
import { Shipped } from '../lib/shipped.mjs';

let browser;
let cluster;
let issuer;
let client;
let receiver;
let receiverStatus = 500;

before(async () => {
  browser = await launch();
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  issuer = new Issuer(dir);
  receiver = createServer((request, response) => response.writeHead(receiverStatus).end()).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  cluster = await Shipped.start({
    dir,
    size: 1,
    extra: `auth:
  mode: required
  jwt: {keys_dir: ${issuer.dir}}
  roles:
    admin: {channels: {"*": [read, send, create, moderate, manage, send_as]}, cluster: [status]}
webhooks: {allowed_hosts: ["127.0.0.1:${receiver.address().port}"]}
`,
    metadata: { authorization: `Bearer ${issuer.token('root', ['admin'])}` },
  });
  client = cluster.client(cluster.nodes[0]);
});
after(async () => {
  await browser?.close();
  await cluster?.destroy();
  receiver?.close();
});

test('webhooks are created, followed and removed, and only their messages have the label', async () => {
  await client.createChannel({ channelId: 'hooked' });
  await client.sendAll([{ channelId: 'hooked', payload: Buffer.from('word 1') }]);
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...WITHOUT_WORKER });
  await context.addInitScript(
    (token) => {
      if (window.location.origin !== 'null') sessionStorage.setItem('raftogram.token', token);
    },
    issuer.token('ann', ['admin']),
  );
  const page = await visit(browser, `${cluster.urlOf(cluster.nodes[0])}#hooked`, { context });
  await waitForText(page, 'word 1');
  const create = async (name) => {
    await page.getByLabel('Webhook title').fill(name);
    await page.getByRole('button', { name: 'Create webhook' }).click();
  };
  await openDetails(page, 'Settings');
  await create('CI');
  assert.equal(String(execFileSync('sh', ['-c', `${await page.getByLabel('Try it').inputValue()} -s`])), 'ok');
  await shot(page, 'hooks-incoming');
  await page.getByLabel('Kind').selectOption('JSON');
  await page.getByLabel('Receiver’s URL').fill(`http://127.0.0.1:${receiver.address().port}/in`);
  await create('Archive');
  assert.match(await page.getByLabel('Signing secret').inputValue(), /^whsec_/);

  for (const authorId of ['hook:CI', 'CI Webh\u043eok']) {
    await client.sendAll([{ channelId: 'hooked', authorId, targetSequence: 2, payload: Buffer.from('Hello') }]);
  }
  const archive = page.locator('#hook-list li', { hasText: 'Archive' });
  await archive.getByText('Failing').waitFor();
  receiverStatus = 204;
  assert.match(await archive.textContent(), /500/);
  await page.setViewportSize({ width: 320, height: 640 });
  await archive.scrollIntoViewIfNeeded();
  await shot(page, 'hooks-outgoing');
  assert.ok(
    await page.locator('#details-dialog-panel').evaluate((element) => element.scrollWidth <= element.clientWidth),
    'the dialog is too wide',
  );
  await page.setViewportSize({ width: 1280, height: 800 });
  assert.deepEqual(await findings(page, '#details-dialog'), []);
  await archive.getByText('Delivered').waitFor();
  await page.getByRole('button', { name: 'Remove: Archive' }).click();
  await page.locator('#confirm-dialog').getByRole('button', { name: 'Remove' }).click();
  await archive.waitFor({ state: 'detached' });
  await page.keyboard.press('Escape');
  await page.locator('#hook-secret').waitFor({ state: 'detached' });

  const names = (selector) => page.locator(`#messages .message:not(.is-continued) ${selector} .name`).allTextContents();
  assert.deepEqual((await names('.message-head')).slice(1), ['CI Webhook', 'hook:CI', 'CI Webh\u043eok User']);
  assert.deepEqual(await names('.quote'), ['CI Webhook', 'CI Webhook']);
  assert.equal(await page.locator('#messages .message-head .name-hook').count(), 1);
  const spoken = await page.evaluate(async () => {
    const [{ nameText }, { authorOf }] = await Promise.all([import('./people/names.js'), import('./lib/story.js')]);
    return [{ authorId: 'hook:CI', isFromHook: true }, { authorId: 'Webhook “CI”' }].map((message) =>
      nameText(authorOf(message)),
    );
  });
  assert.deepEqual(spoken, ['Webhook “CI”', 'User “Webhook “CI””']);
  assert.deepEqual(await findings(page, '#messages'), []);
  await page.locator('.thread-link').click();
  await page.locator('.message-head .name-hook').nth(1).waitFor();
  await shot(page, 'hooks-label');
  await searchMessages(page, 'Hello');
  await page.locator('.hit-author').nth(2).waitFor();
  assert.deepEqual(await page.locator('.name:has(.hit-author)').allTextContents(), [
    'CI Webh\u043eok User',
    'hook:CI',
    'CI Webhook',
  ]);
  assertNoComplaints(page);
});
