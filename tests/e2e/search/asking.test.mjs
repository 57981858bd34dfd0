// Long: it pages through results, and opens long messages.
// Search names what it cannot use, finds mentions by name, and shows the match.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { LAPTOP } from '../lib/demo.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { searchMessages } from '../lib/sidebar.mjs';

const scene = office();
const texts = (page) => page.locator('#search-hits .hit-text').allTextContents();

async function search(page, typed, status) {
  await searchMessages(page, typed);
  await see(page, '#search-status', status);
}

test('a filter may have a space or a whole name, and one that matches nothing says so', async () => {
  await scene.ann.call('SetProfile', { displayName: 'Ann Archer' }, RETRY);
  for (const client of [scene.ann, scene.bob]) await client.send({ channelId: 'general', text: 'a plan' });
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  await search(page, 'from: ann plan', '1 message.');
  await search(page, 'from:nobody plan', 'Nobody named “nobody”');
  await search(page, 'from:Ann Archer plan', '1 message.');
  await scene.bob.call('SetProfile', { displayName: 'María de la Cruz' }, RETRY);
  await search(page, 'from:María de\u00a0la Cruz', '1 message.');
  await search(page, '« a plan » from:maria de la cruz plan', '1 message.');
  await search(page, 'in:@nemo plan', 'Nobody named “nemo”');
  await search(page, 'plan from:ann in:general after:2020-01-01 before:2999-01-01 -draft', '1 message.');
  assert.ok(
    await page
      .locator('#search-title')
      .evaluate((title) => title.scrollWidth <= title.clientWidth && title.scrollHeight <= title.clientHeight + 1),
  );
  assert.equal(await page.textContent('#search-hits .avatar'), 'AA');
  assert.deepEqual(await findings(page, '#search-panel'), []);
});

test('a name finds its mentions too, in the order of time across pages', async () => {
  await scene.bob.call('SetProfile', { displayName: 'Robert Baker' }, RETRY);
  const expected = [];
  for (let i = 0; i < 48; i += 1) {
    const isMention = i % 8 < 5;
    await scene.ann.send({ channelId: 'general', text: `${isMention ? '@bob' : 'Robert Baker'} ${i}` });
    expected.unshift(`${isMention ? '@' : ''}Robert Baker ${i}`);
  }
  await scene.ann.send({ channelId: 'general', text: 'a bob is a haircut' });
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  await search(page, 'Robert Baker', 'The newest');
  await press(page, 'Show more', '#search-panel');
  await see(page, '#search-status', /^48 messages/);
  assert.deepEqual(await texts(page), expected);
  assert.equal(await page.textContent('#search-hits mark:has([data-mention])'), '@Robert Baker');
  await search(page, 'baker 8', '1 message.');
  await scene.ann.send({ channelId: 'general', text: '@bob is Robert Baker, twice' });
  await search(page, 'Robert Baker twice', '1 message.');
  await see(page, '#search-hits', 'twice');
  assert.equal((await texts(page)).length, 1);
});

test('a match in the folded part of a message is shown in the result, and where it is opened', async () => {
  const log = (word) => `\`\`\`\n${'a line of a long log\n'.repeat(400)}${word}\n${'more\n'.repeat(100)}\`\`\``;
  const { sequence } = await scene.bob.send({ channelId: 'general', text: log('needle') });
  await scene.bob.send({ channelId: 'general', text: log('thimble'), targetSequence: sequence, inThread: true });
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  for (const [word, scroller] of [
    ['needle', '#timeline'],
    ['thimble', '#thread'],
  ]) {
    await search(page, word, '1 message.');
    await page.locator('#search-hits mark', { hasText: word }).click();
    await page.waitForFunction(
      ([wanted, selector]) => {
        const [range] = CSS.highlights.get('search') ?? [];
        const [match, view] = [range, document.querySelector(selector)].map((box) => box?.getBoundingClientRect());
        return String(range) === wanted && match.top >= view.top && match.bottom <= view.bottom;
      },
      [word, scroller],
    );
  }
});

test('a hit is shown although the search for mentions has many pages without one', async () => {
  await scene.bob.call('SetProfile', { displayName: 'Roberto' }, RETRY);
  await scene.ann.send({ channelId: 'general', text: 'ask Roberto' });
  await Promise.all(Array.from({ length: 130 }, () => scene.ann.send({ channelId: 'general', text: 'a bob' })));
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  await search(page, 'Roberto', 'The newest');
  assert.deepEqual(await texts(page), ['ask Roberto']);
  await press(page, 'Show more', '#search-panel');
  await see(page, '#search-hits .hit-text', '@Roberto');
});

test('OR, is:thread, with: and during: narrow a search, which counts and can fill the window', async () => {
  const send = (client, text, more) => client.send({ channelId: 'general', text, ...more });
  await send(scene.ann, 'kiwi or nothing');
  const { sequence } = await send(scene.ann, 'kiwi thread');
  await send(scene.bob, 'lime reply', { targetSequence: sequence, inThread: true });
  const messages = Array.from({ length: 501 }, (_, i) => ({ channelId: 'general', text: i < 30 ? 'fig plum' : 'fig' }));
  await scene.ann.call('SendMessages', { messages }, RETRY);
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  await search(page, 'kiwi OR lime', '3 messages.');
  assert.deepEqual(await page.locator('#search-hits mark').allTextContents(), ['lime', 'kiwi', 'kiwi']);
  await search(page, 'kiwi OR from:bob', 'OR joins words and phrases');
  await search(page, 'kiwi is:thread', '1 message.');
  await search(page, 'is:saved', 'Search knows is:thread');
  await search(page, 'kiwi OR lime with:@bob', '2 messages.');
  await search(page, 'kiwi during:2026-13', 'is not a year, month or day');
  await search(page, 'kiwi during:2020-03', 'No messages found.');
  await search(page, `fig during:${new Date().getFullYear()}`, '500+ messages.');
  await search(page, 'plum', '30 messages.');
  assert.equal((await texts(page)).length, 20);

  const isCovered = () => page.locator('#conversation').evaluate(({ inert }) => inert);
  await press(page, 'Expand', '#search-panel');
  assert.ok((await page.locator('#search-panel').boundingBox()).width > LAPTOP.width * 0.7 && (await isCovered()));
  await checkScreen(page, 'search-wide', '#search-panel');
  await page.click('#search-hits .hit');
  await see(page, '#search-widen', 'Expand');
  assert.equal(await isCovered(), false);
});
