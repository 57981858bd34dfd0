// What is visible on the sample company of `./do run --demo`: 46 accounts, 100 conversations and a year of messages.
// The tests share one page.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch } from '../lib/browser.mjs';
import { Demo, PHONE } from '../lib/demo.mjs';
import { closeDetails, openDetails } from '../lib/details.mjs';

const LONG_NAME = 'proj-payments-provider-migration-phase-two';

let browser;
let demo;
let page;
let thread; // the address of one with new replies

before(async () => {
  [browser, demo] = await Promise.all([launch(), Demo.start()]);
  const {
    pins: [{ message }],
  } = await demo.maya.call('ListPins', { channelId: 'engineering' });
  thread = `#engineering/${message.sequence}/thread`;
  page = await demo.visit(browser, '#general');
});
afterEach(() => assertNoComplaints(page));
after(async () => {
  await browser?.close();
  await demo?.stop();
});

const go = (address) =>
  page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);

async function open(channelId, title = channelId) {
  await go(`#${channelId}`);
  await page.locator('#channel-title-name', { hasText: title }).waitFor();
  await page.locator('#messages .text').first().waitFor();
}

async function openThread() {
  await go(thread);
  await page.locator('#thread-panel .text').first().waitFor();
}

// The texts of the elements that are on screen from top to bottom, and that nothing covers.
const textsInView = (selector) =>
  page.locator(selector).evaluateAll((elements) =>
    elements
      .filter((element) => {
        const { left, top, bottom, width } = element.getBoundingClientRect();
        return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(left + width / 2, y)));
      })
      .map((element) => element.innerText),
  );

const inView = (selector, text) =>
  until(`"${text}" on screen`, async () => `${await textsInView(selector)}`.includes(text));

// Whatever scrolls sideways or crosses the edge of the screen. Code, tables and tabs may scroll, text may be cut short,
// and a button may be folded away.
const overflowing = () =>
  page.evaluate(() => {
    const mayScroll = 'pre, table, [role=tablist]';
    const cutsShort = ({ textOverflow, overflowX, width }) =>
      textOverflow === 'ellipsis' || (overflowX === 'hidden' && width === '0px');
    const isClipped = (element) =>
      element !== null &&
      (element.matches(mayScroll) || cutsShort(getComputedStyle(element)) || isClipped(element.parentElement));
    return [...document.querySelectorAll('html, body *')]
      .filter((element) => {
        if (!element.checkVisibility({ visibilityProperty: true }) || isClipped(element.parentElement)) return false;
        const { left, right } = element.getBoundingClientRect();
        const scrolls = element.matches('html') || /auto|scroll/.test(getComputedStyle(element).overflowX);
        return (
          (left < window.innerWidth && right > window.innerWidth + 1) ||
          (scrolls && !element.matches(mayScroll) && element.scrollWidth > element.clientWidth + 1)
        );
      })
      .map((element) => element.cloneNode().outerHTML);
  });

async function assertAccessible(what) {
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    assert.deepEqual(await findings(page), [], `${what}, ${colorScheme}`);
  }
}

test('a laptop shows at least 12 conversations, each once, and the account', async () => {
  await page.getByText('Starred', { exact: true }).waitFor();
  await page.locator('#channels li', { hasText: 'Carla Duarte' }).first().waitFor();
  const rows = await textsInView('#channels li[data-channel-id]');
  assert.ok(rows.length >= 12, `only ${rows}`);
  const ids = await page
    .locator('#channels li[data-channel-id]')
    .evaluateAll((all) => all.map(({ dataset }) => dataset.channelId));
  assert.deepEqual(ids, [...new Set(ids)]);
  assert.match(`${await textsInView('#account-button')}`, /Maya Okafor/);
});

test('topics show no raw Markdown', async () => {
  for (const [channelId, words] of [
    ['general', 'with the handbook'],
    ['announcements', 'go to #general'],
    ['deploys', 'with fw rollback'],
  ]) {
    await open(channelId);
    const topic = await page.textContent('#channel-subtitle');
    assert.ok(topic.includes(words), topic);
    assert.doesNotMatch(topic, /[[\]*`]/);
  }
});

test('a channel and a thread with a year of history open at what is new', async () => {
  await open('engineering');
  await inView('#messages .text', 'the code freeze starts on Friday');
  await openThread();
  await inView('#thread-panel .text', 'The load test ran early');
});

test('the card of a colleague has a title and the local time', async () => {
  await open('incidents');
  await page.locator('#messages > .message', { hasText: 'Step 3 of the runbook' }).getByText('Yusuf Demir').click();
  await page.locator('#person-job', { hasText: 'Backend engineer' }).waitFor();
  await page.locator('#person-time', { hasText: 'Local time' }).waitFor();
  await page.keyboard.press('Escape');
});

test('axe finds nothing on a laptop, in either theme', async () => {
  await openThread();
  await assertAccessible('a channel and a thread');
});

test('nothing overflows on a phone, and axe finds nothing there', async () => {
  await page.setViewportSize(PHONE);
  await openThread();
  assert.deepEqual(await overflowing(), [], 'a thread');
  await page
    .locator('#thread-panel')
    .getByRole('button', { name: /^(Close|Back)/ })
    .click();
  const { channel } = await demo.maya.call('OpenDirect', { userIds: ['alexandra-montgomery'] }, { retry: true });
  for (const [channelId, title] of [['general'], ['engineering'], [channel.channelId, 'Alexandra'], [LONG_NAME]]) {
    await open(channelId, title);
    assert.deepEqual(await overflowing(), [], title ?? channelId);
  }
  await openDetails(page);
  assert.deepEqual(await overflowing(), [], 'the details');
  await closeDetails(page);
  await page.click('#back-button');
  await page.locator('#account-button').waitFor();
  assert.deepEqual(await overflowing(), [], 'the sidebar');
  await assertAccessible('the sidebar');
});
