// The message box in a browser: nothing that is begun gets lost or blocks the rest, and its tools work by keyboard.
// Long: it opens a browser for each test.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { say, visit } from '../lib/browser.mjs';
import { people, waitForText } from '../lib/people.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const scene = people();
const box = (page) => page.locator('#composer-text');
const message = (page, sequence) => page.locator(`#messages [data-sequence="${sequence}"]`);
const sent = (after) =>
  scene.cluster.channels
    .get('general')
    .messages.slice(after)
    .map(({ kind, targetSequence, text }) => [kind, targetSequence, text]);
const stored = (count) => until(`${count} messages`, () => scene.stored('general').length === count);

async function ann(options) {
  scene.fill('general', 3, { authorId: 'ann' });
  scene.fill('other', 1, { words: 'elsewhere' });
  const page = await scene.person(0, { name: 'ann', hash: '#general', ...options });
  await waitForText(page, 'message 3');
  return page;
}

async function leaveAndReturn(page) {
  await page.evaluate(() => {
    window.location.hash = '#other';
  });
  await waitForText(page, 'elsewhere');
  assert.deepEqual([await box(page).inputValue(), await page.isVisible('#about')], ['', false]);
  await page.goBack();
  await waitForText(page, 'message 3');
}

test('edits and the target of a reply survive each other, another channel and a reload', async () => {
  const page = await ann();
  await message(page, 1).press('e');
  await box(page).fill('first edit');
  await message(page, 3).press('r');
  await box(page).fill('a reply');
  await leaveAndReturn(page);
  await message(page, 2).press('e');
  await box(page).fill('second edit');
  await leaveAndReturn(page);
  await page.reload();
  await waitForText(page, 'message 3');
  assert.deepEqual(await findings(page, '#compose'), []);
  await box(page).press('Escape');
  await page.getByRole('button', { name: 'Undo' }).click();
  await box(page).press('Enter');
  scene.cluster.store({ channelId: 'general', authorId: 'ann', kind: 'EDIT', targetSequence: 3, text: 'reworded' });
  await page.locator('#about', { hasText: 'reworded' }).waitFor();
  await box(page).press('Enter');
  await page.getByRole('button', { name: 'Resume' }).click();
  await box(page).press('Enter');
  await stored(7);
  assert.deepEqual(
    sent(3).filter(([, , text]) => text !== 'reworded'),
    [
      ['EDIT', 2, 'second edit'],
      [undefined, 3, 'a reply'],
      ['EDIT', 1, 'first edit'],
    ],
  );
});

test('a refused reaction or edit holds back no message, and a refused reply keeps its text', async () => {
  const page = await ann();
  scene.cluster.refuseSends = { code: 9, reason: 'TOO_MANY_REACTIONS' };
  await message(page, 1).press('+');
  await page.getByLabel('Search emoji').press('Enter');
  await page.getByText('The reaction was not stored').waitFor();
  scene.cluster.refuseSends = { code: 7, reason: 'NOT_AUTHOR' };
  await message(page, 2).press('e');
  await say(page, 'refused edit');
  await page.locator('#outbox .is-failed', { hasText: 'refused edit' }).waitFor();
  scene.cluster.refuseSends = null;
  await say(page, 'later');
  await waitForText(page, 'later');
  await page.locator('#outbox').getByRole('button', { name: 'Discard' }).click();

  scene.cluster.refuseSends = { code: 5, reason: 'TARGET_NOT_FOUND' };
  await message(page, 3).press('r');
  await say(page, 'too late');
  await page.locator('#outbox .is-failed', { hasText: 'too late' }).waitFor();
  scene.cluster.refuseSends = null;
  await message(page, 1).press('+');
  await page.getByLabel('Search emoji').press('Enter');
  await stored(5);
  await page.locator('#outbox').getByRole('button', { name: 'Edit' }).click();
  await box(page).press('Enter');
  await stored(6);
  assert.deepEqual(sent(3), [
    [undefined, undefined, 'later'],
    ['REACTION', 1, '👍'],
    [undefined, undefined, 'too late'],
  ]);
});

test('emoji and formats are written by keyboard, and code is coloured', async () => {
  const page = await ann();
  const loaded = () =>
    page.evaluate(
      () => performance.getEntriesByType('resource').filter(({ name }) => /emoji\.json|highlight/.test(name)).length,
    );
  assert.equal(await loaded(), 0);
  await box(page).pressSequentially(':tad');
  await page.getByRole('option', { name: ':tada:' }).waitFor();
  await page.keyboard.press('Enter');
  await page.keyboard.type(':+1: ');
  await page.keyboard.press('Control+b');
  await page.keyboard.type('yes');
  await page.keyboard.press('Control+b');
  await page.keyboard.press('Control+.');
  await page.getByLabel('Search emoji').fill('cat face');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowLeft');
  assert.deepEqual(await findings(page, '#emoji-dialog'), []);
  const cat = await page.locator('#emoji-list [aria-current]').textContent();
  await page.keyboard.press('Enter');
  assert.equal(await box(page).inputValue(), `🎉 👍 **yes**${cat}`);

  // A suggestion would replace the text between its sign and the cursor.
  await box(page).fill('keep #oth');
  await page.getByRole('option', { name: 'other' }).waitFor();
  await page.keyboard.press('Home');
  await page.keyboard.press('Enter');
  await waitForText(page, 'keep #oth');

  const program = 'if (a < b && c) return "<i>&amp;";';
  await say(page, `\`\`\`js\n${program}\n\`\`\`\n| a | |\n|-|-|\n| [b](http://b.example) | c |`);
  await page.locator('#messages .hljs-string').waitFor();
  assert.deepEqual(await page.locator('#messages pre span').allTextContents(), ['if', 'return', '"<i>&amp;"']);
  assert.equal(await page.textContent('#messages pre'), program);
  assert.deepEqual(await findings(page, '#messages'), []);
});

test('a message waits for its files, and keeps them and its text if the cluster loses them again and again', async () => {
  for (const node of scene.cluster.nodes) {
    const write = node.write.bind(node);
    node.write = (socket, frame) =>
      write(socket, frame.method === 'hello' ? { ...frame, params: { ...frame.params, maxFileBytes: 1000 } } : frame);
  }
  const page = await ann({
    viewport: { width: 360, height: 700 },
    hasTouch: true,
    isMobile: true,
    serviceWorkers: 'block',
  });
  await page.click('#format-button');
  const sizes = await page
    .locator('#composer button:visible')
    .evaluateAll((all) => all.map((button) => Math.min(button.offsetWidth, button.offsetHeight)));
  assert.deepEqual(sizes, Array(13).fill(44));

  const uploads = [];
  const sends = [];
  const store = scene.cluster.store.bind(scene.cluster);
  scene.cluster.store = (request) => sends.push(request) && store(request);
  const file = { fileId: 'ab'.repeat(16), name: 'notes.txt', contentType: 'text/plain', size: '2' };
  await page.route('**/v1/files?*', (route) => {
    uploads.push(route);
  });
  const acceptUpload = async () => {
    await until('the upload', () => uploads.length > 0);
    await uploads.pop().fulfill({ json: file });
  };
  const sendWithFile = async (text) => {
    await page.setInputFiles('#attach-input', {
      name: file.name,
      mimeType: file.contentType,
      buffer: Buffer.from('hi'),
    });
    await box(page).fill(text);
    await page.click('#send-button');
    await page.locator('#outbox .is-sending progress').waitFor();
    await acceptUpload();
  };
  scene.cluster.refuseSends = { code: 14, reason: 'NO_QUORUM' };
  await sendWithFile('');
  await page.locator('#outbox', { hasText: 'notes.txt' }).waitFor();
  await until('an attempt', () => scene.cluster.sends > 0);
  await page.evaluate(async () =>
    new (await import('./compose/outbox_store.js')).OutboxStore({ onPut() {}, onFile() {} }).load(),
  ); // waits for the writes
  await page.reload();
  await page.locator('#outbox', { hasText: 'notes.txt' }).waitFor();
  scene.cluster.refuseSends = null;
  await stored(4);
  assert.deepEqual([sends[0].text, sends[0].fileIds], ['', [file.fileId]]);

  scene.cluster.refuseSends = { code: 5, reason: 'FILE_NOT_FOUND' };
  await sendWithFile('my words');
  await acceptUpload();
  await acceptUpload();
  await page.locator('#outbox .is-failed', { hasText: 'expired' }).getByRole('button', { name: 'Edit' }).click();
  assert.equal(await box(page).inputValue(), 'my words');
  await page.locator('#upload-tray .upload', { hasText: 'notes.txt' }).waitFor();
});

test('on a real node, mentions offer those who can read them, and the libraries load under its policy', async (t) => {
  const team = await Team.start(1);
  t.after(() => team.stop());
  const root = await team.register(SETUP_CODE, 'root');
  const call = (method, params) => root.call(method, params, { retry: true });
  const { code } = await call('CreateInvite', { roles: ['member'], maxUses: 2 });
  await Promise.all([team.register(code, 'bob', 'Silent Bob'), team.register(code, 'cat', 'Silent Cat')]);
  await call('CreateChannel', { channelId: 'general' });
  await root.send({ channelId: 'general', text: 'done :tada:\n```dockerfile\nFROM debian\n```' });
  const { channel } = await call('CreatePrivateChannel', { name: 'Plans', memberIds: ['bob'] });
  const value = JSON.stringify({ ...root.session, userId: 'root' });
  const page = await visit(scene.browser, `${team.url}#general`, {
    storageState: {
      cookies: [],
      origins: [{ origin: new URL(team.url).origin, localStorage: [{ name: 'raftogram.session', value }] }],
    },
  });
  scene.pages.push(page);
  await waitForText(page, 'done 🎉');
  await page.locator('#messages .hljs-keyword').waitFor();
  const offered = (expected) =>
    until(
      `the offer of ${expected}`,
      async () =>
        (await page.locator('#suggestions .name > :first-child').allTextContents()).sort().join() === expected,
    );
  await box(page).fill('@sil');
  await offered('Silent Bob,Silent Cat');
  await page.evaluate((id) => {
    window.location.hash = encodeURIComponent(id);
  }, channel.channelId);
  await page.locator('#composer-text[placeholder*="Plans"]').fill('@sil');
  await offered('Silent Bob');
});

test('keys pressed while the emoji picker loads are its own, and its emoji are buttons', async () => {
  scene.fill('general', 2);
  const page = await scene.person(0, { name: 'ann', hash: '#general' });
  await waitForText(page, 'message 2');
  let release;
  const released = new Promise((done) => {
    release = done;
  });
  await page.route('**/parts.js', (route) => released.then(() => route.continue()));
  await message(page, 1).press('+');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Enter');
  release();
  await stored(3);
  await message(page, 2).press('+');
  await page.getByRole('button', { name: 'grinning face', exact: true }).waitFor();
  await page.getByRole('dialog').getByRole('button', { name: '👍' }).click();
  await stored(4);
  assert.deepEqual(
    sent(2).map(([, target, text]) => `${target} ${text}`),
    ['1 ❤️', '2 👍'],
  );
});
