// What is sent is what was typed, in a browser: suggestions, pasted pictures, overtaken edits, and drafts in two tabs.
// Long: a page for each case.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { say } from '../lib/browser.mjs';
import { LAPTOP, PHONE } from '../lib/demo.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const BOX = '#composer-text';
const PIXEL = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==';
const DRAWING = "<svg xmlns='http://www.w3.org/2000/svg' width='9' height='9'><rect width='100%' height='9'/></svg>";
const NARROW = { viewport: { ...PHONE, width: 360 } };
const scene = office();

const boxIs = (page, text) =>
  page.waitForFunction((wanted) => document.getElementById('composer-text').value === wanted, text);

async function opened(channelId, options = { viewport: LAPTOP }) {
  await scene.channel(channelId);
  await scene.bob.send({ channelId, text: 'hello' });
  const page = await scene.open(scene.ann, `#${channelId}`, options);
  await see(page, '#messages', 'hello');
  return page;
}

async function paste(page, clipboard) {
  await page.evaluate((types) => navigator.clipboard.write([new ClipboardItem(types)]), clipboard);
  await page.press(BOX, 'Control+V');
}

async function stored(channelId) {
  const { messages } = await scene.bob.call('ReadHistory', { channelId });
  return messages.slice(1).map(({ payload }) => String(Buffer.from(payload, 'base64')));
}

test('Enter takes no suggestion in code, or after a bare sign', async () => {
  const page = await opened('code');
  await page.fill(BOX, '@');
  await see(page, '#suggestions', 'bob');
  await checkScreen(page, 'suggestions-unasked', '#compose');
  await page.keyboard.press('Enter');
  const texts = ['```\n#\nexec ./app $@\n#gen\n@bo\n:tada:\n```', 'exec ./app $@', 'see #', 'port :100', '結果:ok'];
  for (const text of texts) {
    await boxIs(page, '');
    await page.keyboard.type(`${text}\n`);
  }
  await see(page, '#messages', '結果');
  assert.deepEqual(await stored('code'), ['@', ...texts]);
});

test('names and emoji are completed without spaces, and a name that is offered gets no warning', async () => {
  await scene.call('SetProfile', { displayName: '田中 太郎' });
  await scene.bob.call('SetProfile', { displayName: 'Tomas Berg' }, RETRY);
  const page = await opened('names');
  for (const [typed, offered, key, result] of [
    ['はい＠田中さん', '田中 太郎', 'Enter', 'はい@root さん'],
    ['@田中太郎さん', '田中 太郎', 'Enter', '@root さん'],
    ['了解：tada', ':tada:', 'Tab', '了解🎉 '],
    ['詳細は＃gene', 'general', 'Tab', '詳細は #general '],
  ]) {
    await page.fill(BOX, typed);
    await see(page, '#suggestions', offered);
    await page.keyboard.press(key);
    await boxIs(page, result);
  }
  await page.fill(BOX, ' and @nobody');
  await page.keyboard.press('Home');
  await page.keyboard.type('@to');
  await see(page, '#suggestions', 'Tomas');
  await see(page, '#mention-doubts', '@nobody'); // at the end of the text, that takes a pause in typing
  assert.doesNotMatch(await page.textContent('#mention-doubts'), /@to/);
  await page.keyboard.press('Escape');
  await see(page, '#mention-doubts', '@to');
});

test('shortcuts work in a Russian layout, and leave no marks that are not drawn', async () => {
  const page = await opened('keys');
  const hit = (selector, key, code, held) => page.dispatchEvent(selector, 'keydown', { key, code, ...held });
  await page.fill(BOX, '- one');
  await page.press(BOX, 'Control+a');
  await hit(BOX, 'и', 'KeyB', { ctrlKey: true });
  await boxIs(page, '- **one**');
  await page.fill(BOX, 'a ');
  await page.keyboard.press('Control+b');
  await page.keyboard.type('word \n');
  await see(page, '#messages strong', 'word');
  await page.keyboard.press('Tab');
  await page.focus('#messages .message:last-child');
  await hit('#messages .message:last-child', 'у', 'KeyE');
  await boxIs(page, 'a **word**');
  await hit(BOX, 'А', 'KeyF', { ctrlKey: true, shiftKey: true });
  await page.locator('dialog[open]').waitFor();
});

test('a picture that the clipboard has only as HTML is attached', async () => {
  const page = await opened('pictures', { permissions: ['clipboard-read', 'clipboard-write'] });
  const { html } = await page.evaluate(() => ({
    html: `<img alt="chart" src="${document.createElement('canvas').toDataURL()}">`,
  }));
  await paste(page, { 'text/html': html });
  await see(page, '#upload-tray', 'image.png');
  assert.equal(await page.inputValue(BOX), '');
});

test('a text keeps its emoji, and only its whole pictures are attached', async () => {
  const page = await opened('icons', { permissions: ['clipboard-read', 'clipboard-write'] });
  const image = (source, alt = '') => `<img alt="${alt}" src="data:image/${source}">`;
  const drawing = (text) => image(`svg+xml,${text.replaceAll('<', '%3C').replaceAll('>', '%3E')}`, '😀');
  await page.fill(BOX, 'a');
  await page.locator('#composer-preview').waitFor({ state: 'attached' });
  await paste(page, { 'text/html': drawing(DRAWING), 'text/plain': '😀' });
  await boxIs(page, 'a😀');
  await paste(page, {
    'text/html': image(`png;base64,${PIXEL}`) + image('a'.repeat(20000)) + image('png;base64,%') + drawing(DRAWING),
  });
  await see(page, '#upload-tray', 'image.svg');
  const large = DRAWING.replace('><', `>${'<g/>'.repeat(1100)}<`);
  await paste(page, { 'text/html': `words${drawing(DRAWING)}${drawing(large)}`, 'text/plain': 'words' });
  await boxIs(page, 'a😀words');
  await page.waitForFunction(() => document.getElementById('upload-tray').textContent.split('.svg').length > 2);
  await page.keyboard.press('Enter');
  const files = await until(
    'the message',
    async () => (await scene.bob.call('ReadHistory', { channelId: 'icons' })).messages[1]?.files,
  );
  assert.deepEqual(
    files.map(({ size }) => Number(size)),
    [DRAWING.length, large.length],
  );
});

test('an edit that was overtaken asks first, and its text is not lost', async () => {
  const page = await opened('edits', NARROW);
  const elsewhere = (kind, text) => scene.ann.send({ channelId: 'edits', kind, text, targetSequence: 2 });
  await say(page, 'first');
  await see(page, '#messages', 'first');
  await page.press(BOX, 'ArrowUp');
  await page.fill(BOX, 'mine');
  await elsewhere('EDIT', 'newer');
  await see(page, '#messages', 'newer');
  await page.keyboard.type('\n\n');
  await see(page, '#composer-notice', 'Replace the newer text?');
  await see(page, '#about', 'newer');
  await checkScreen(page, 'edit-overtaken', '#compose');
  assert.deepEqual(await stored('edits'), ['first', 'newer']);
  await press(page, 'Replace');
  await see(page, '#messages', 'mine');
  await page.press(BOX, 'ArrowUp');
  await page.fill(BOX, 'too late');
  await elsewhere('DELETE', '');
  await see(page, '#about', 'deleted');
  await page.keyboard.press('Enter');
  await press(page, 'Keep as a draft');
  await page.keyboard.press('Enter');
  await see(page, '#messages', 'too late');
});

test('an edit that is overtaken on its way is not stored', async () => {
  const page = await opened('late');
  let held;
  const release = await interceptCalls(page, (request) => {
    if (held || request.params?.kind !== 'EDIT') return false;
    held = request;
    return true;
  });
  await see(page, '#messages', 'hello');
  await say(page, 'first');
  await see(page, '#messages', 'first');
  await page.press(BOX, 'ArrowUp');
  await say(page, 'mine');
  await until('the edit', () => held);
  await scene.ann.send({ channelId: 'late', kind: 'EDIT', text: 'newer', targetSequence: 2 });
  release(held);
  await see(page, '#outbox', 'changed in the meantime');
  await see(page, '#messages', 'newer');
  assert.deepEqual(await stored('late'), ['first', 'newer']);
  await press(page, 'Edit', '#outbox');
  await page.keyboard.press('Enter');
  await see(page, '#messages', 'mine');
});

test('an edit whose message is not loaded does not replace a newer text', async () => {
  const page = await opened('unloaded');
  await say(page, 'first');
  await see(page, '#messages', 'first');
  await page.press(BOX, 'ArrowUp');
  await page.fill(BOX, 'mine');
  const url = new URL(page.url());
  await page.goto('about:blank');
  const devTools = await page.context().newCDPSession(page);
  await devTools.send('Storage.clearDataForOrigin', { origin: url.origin, storageTypes: 'indexeddb' }); // the offline copy
  await scene.ann.send({ channelId: 'unloaded', kind: 'EDIT', text: 'newer', targetSequence: 2 });
  let edit;
  await interceptCalls(page, ({ method, params }) => {
    if (params?.kind === 'EDIT') edit = params;
    return /ReadHistory$|Subscribe$/.test(method);
  });
  await page.goto(url.href);
  await see(page, '#about');
  await boxIs(page, 'mine');
  await page.press(`${BOX}:enabled`, 'Enter');
  await until('the edit', () => edit);
  assert.equal(Number(edit.replacedSequence), 2);
});

test('a draft that another tab has sent goes, and any other stays', async () => {
  const one = await opened('tabs');
  const two = await one.context().newPage();
  for (const [draft, keys, sent] of [
    ['as it is', '', 'as it is'],
    ['begun', ' and ended', 'begun and ended'],
  ]) {
    await one.fill(BOX, draft);
    await two.goto('about:blank');
    await two.goto(one.url());
    await boxIs(two, draft);
    await two.press(BOX, 'End');
    await two.keyboard.type(`${keys}\n`);
    await see(one, '#messages', sent);
    await boxIs(one, '');
  }
  await one.fill(BOX, 'kept');
  await two.reload();
  await boxIs(two, 'kept');
  await say(two, 'something else');
  await see(one, '#messages', 'something else');
  assert.equal(await one.inputValue(BOX), 'kept');
  await one.fill(BOX, 'Kept too.');
  await two.goto('about:blank');
  await two.goto(one.url());
  await boxIs(two, 'Kept too.');
  await say(two, 'Another sentence.');
  await see(one, '#messages', 'Another sentence.');
  assert.equal(await one.inputValue(BOX), 'Kept too.');
});

test('an archived channel says so above its draft, which the list offers to copy', async () => {
  const page = await opened('old');
  await page.fill(BOX, 'last words');
  await scene.call('ArchiveChannel', { channelId: 'old', isArchived: true });
  await see(page, '#composer-refusal', 'This channel is archived.');
  assert.equal(await page.inputValue(BOX), 'last words');
  await page.click('#drafts-button');
  await see(page, '#drafts-list', /archived.*last words.*Copy text/);
  await checkScreen(page, 'draft-archived', '#compose');
});

test('a thread lists only its own waiting messages, and Discard stays beside their note', async () => {
  const page = await opened('waiting', NARROW);
  await interceptCalls(page, ({ method }) => /SendMessage$/.test(method));
  await see(page, '#messages', 'hello');
  await say(page, 'for the channel');
  await page.evaluate(() => {
    window.location.hash = '#waiting/1/thread';
  });
  await page.fill(`#thread-panel ${BOX}`, 'for the thread');
  await page.keyboard.press('Enter');
  await see(page, '#thread-panel #outbox', 'for the thread');
  assert.doesNotMatch(await page.textContent('#thread-panel'), /for the channel/);
  await page.context().setOffline(true);
  await see(page, '#outbox button', 'Discard');
  const [note, button] = await Promise.all(
    ['span', 'button'].map((tag) => page.locator(`#outbox .message-status > ${tag}`).boundingBox()),
  );
  assert.ok(button.x >= note.x + note.width);
  await checkScreen(page, 'thread-waiting', '#thread-panel');
  await page.goBack();
  await see(page, '#timeline #outbox', /for the channel.*for the thread/);
});
