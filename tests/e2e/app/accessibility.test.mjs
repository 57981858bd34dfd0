// The web UI for a screen reader and on small screens, in both themes. On a real node.
// Long: it runs axe on every screen, size and theme.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { WebSocket } from 'ws';
import { connect } from '../../../web/raftogram.js';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, shot, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { openMenuOf } from '../lib/message_actions.mjs';
import { DIALOGS, fillScene, openedAs } from '../lib/scene.mjs';
import { Shipped } from '../lib/shipped.mjs';

let browser;
let cluster;
let client;

before(async () => {
  [browser, cluster] = await Promise.all([launch(), Shipped.start({ size: 1 })]);
  client = connect(cluster.urlOf(cluster.nodes[0]), { WebSocket });
});
after(async () => {
  client?.close();
  await browser?.close();
  await cluster?.destroy();
});

async function open(channelId, options = {}) {
  const page = await visit(browser, `${cluster.urlOf(cluster.nodes[0])}#${channelId}`, {
    name: 'Ann',
    ...WITHOUT_WORKER,
    ...options,
  });
  await page.getByRole('heading', { name: `# ${channelId}` }).waitFor();
  return page;
}

async function close(page) {
  await page.context().close();
  assertNoComplaints(page);
}

const item = (page, text) => page.locator('#messages').getByRole('listitem').filter({ hasText: text });

test('axe finds nothing, and nothing is too wide, on every screen and in both themes', async () => {
  await fillScene(client, 'looks');
  for (const colorScheme of ['light', 'dark']) {
    for (const [width, height] of [
      [1280, 800],
      [390, 844],
      [320, 640],
    ]) {
      const page = await open('looks', { colorScheme, viewport: { width, height } });
      await item(page, 'the old figures').waitFor();
      await item(page, 'half an hour').first().getByRole('button', { name: 'Reply' }).click();
      assert.deepEqual(await findings(page), []);
      await shot(page, `looks-${width}-${colorScheme}`);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
      await item(page, 'half an hour').first().getByRole('button', { name: 'React' }).click();
      await page.locator('dialog[open]').waitFor();
      assert.deepEqual(await findings(page, 'dialog[open]'), []);
      await page.keyboard.press('Escape');
      if (width < 1280) {
        await page.getByRole('link', { name: 'Back to the channels' }).click();
        await page.locator('#sidebar').waitFor();
        assert.deepEqual(await findings(page), []);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
      }
      await close(page);
    }
  }
});

test('axe finds nothing in any dialog, and Escape closes each', async () => {
  await fillScene(client, 'dialogs');
  for (const colorScheme of ['light', 'dark']) {
    const page = await open('dialogs', { colorScheme });
    await item(page, 'Thank you!').waitFor();
    for (const [name, open] of Object.entries(DIALOGS)) {
      await open(page);
      const dialog = openedAs(page, name);
      await dialog.waitFor();
      assert.deepEqual(await findings(page, 'dialog[open], #details-dialog'), [], name);
      await page.keyboard.press('Escape');
      await dialog.waitFor({ state: 'hidden' });
    }
    await close(page);
  }
});

test('a screen reader is told who said what, what can be done, and what each thing is', async () => {
  await fillScene(client, 'spoken');
  const page = await open('spoken');
  await item(page, 'the old figures').waitFor();
  const tree = await page.locator('#messages').ariaSnapshot();
  for (const part of [
    'button "React"',
    'button "Reply"',
    'button "More actions"',
    'link "https://example.org/notes"',
    '"👍 2: Bo, Ann"',
    'blockquote',
    'link "@Ann"',
  ]) {
    assert.ok(tree.includes(part), `${part} is not in\n${tree}`);
  }
  const menu = await (
    await openMenuOf(page.locator('#messages .message:has(.author:has-text("Ann"))').first())
  ).ariaSnapshot();
  for (const part of ['dialog "Message actions"', 'button "Edit"', 'button "Delete"'])
    assert.ok(menu.includes(part), `${part} is not in\n${menu}`);
  await page.keyboard.press('Escape');
  const frame = await page.locator('#app').ariaSnapshot();
  for (const part of [
    'region "Channels"',
    'heading "# spoken"',
    'textbox "Message"',
    'button "Send"',
    'navigation "Conversations"',
    'list "Channels"',
  ]) {
    assert.ok(frame.includes(part), `${part} is not in\n${frame}`);
  }
  await close(page);
});
