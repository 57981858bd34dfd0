// What a person is told who has used up a daily allowance.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { WITHOUT_WORKER, launch, say, shot } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };
let browser;
let team;
let ann;
let page;

before(async () => {
  [browser, team] = await Promise.all([
    launch(),
    Team.start(1, { extra: 'limits:\n  per_client: {channels_per_day: 1, bytes_per_day: 1MiB}' }),
  ]);
  const root = await team.register(SETUP_CODE, 'root');
  ann = await team.register((await root.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'ann');
  for (const channelId of ['general', 'bulk']) await root.call('CreateChannel', { channelId }, RETRY);
  await join([ann], 'general');
  await root.send({ channelId: 'general', text: 'hello' });
  page = await team.open(browser, ann, '#general', { viewport: PHONE, ...WITHOUT_WORKER });
  await page.locator('#messages .text').waitFor();
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

test('a channel beyond the allowance is refused in plain words, with the time of the next one', async () => {
  await ann.call('CreateChannel', { channelId: 'first' }, RETRY);
  await page.dispatchEvent('#new-channel-button', 'click');
  await page.fill('#channel-name', 'second');
  await page.keyboard.press('Enter');
  await page.locator('#channel-error').waitFor();
  await shot(page, 'allowance-channels');
  const text = await page.innerText('#channel-error');
  await page.keyboard.press('Escape');
  assert.match(text, /daily limit for starting conversations and adding people\. You can continue after .*\d:\d\d/);
});

test('a message beyond the allowance waits, and says why in plain words', async () => {
  const text = 'word '.repeat(3000);
  await assert.rejects(
    async () => {
      for (;;) await ann.call('SendMessage', { channelId: 'bulk', text });
    },
    { reason: 'RATE_LIMITED' },
  );
  await say(page, text);
  const waiting = page.locator('#outbox').getByText('Trying again');
  await waiting.scrollIntoViewIfNeeded();
  await shot(page, 'allowance-bytes');
  assert.match(
    await waiting.innerText(),
    /^You have reached your daily limit for messages and changes\. You can continue after .*\d:\d\d/,
  );
});
