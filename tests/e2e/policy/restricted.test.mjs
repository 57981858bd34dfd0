// A channel's policy in the chat: its editor, and what a restricted member sees.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { say } from '../lib/browser.mjs';
import { openDetails } from '../lib/details.mjs';
import { act, menuLabels } from '../lib/message_actions.mjs';
import { interceptCalls, office, press, see } from '../lib/office.mjs';

const scene = office();
const setPolicy = (channelId, policy) => scene.call('SetChannelPolicy', { channelId, policy });

test('announcements close a member’s message box at once, but not threads, edits or a poster’s box', async () => {
  await scene.channel('news');
  const { sequence } = await scene.ann.send({ channelId: 'news', text: 'my words' });
  const [admin, page] = await Promise.all([scene.open(scene.root, '#news'), scene.open(scene.ann, '#news')]);
  await openDetails(admin);
  await admin.getByRole('button', { name: 'Choose who can post' }).click();
  await admin.getByRole('radio', { name: 'Announcements' }).check();
  assert.deepEqual(await findings(admin, '#policy-dialog'), []);
  await press(admin, 'Save', '#policy-dialog');
  await see(page, '#composer-refusal', 'managers can post. You can reply in threads');
  assert.ok(await page.isDisabled('#composer-text'));
  await see(admin, '#details-dialog', 'Only this channel’s managers');
  assert.ok(await admin.isEnabled('#composer-text'));

  const message = page.locator('#messages .message:has(.text)').first();
  assert.doesNotMatch(String(await menuLabels(message)), /Pin|Quote/);
  await act(message, 'Edit');
  await say(page, 'my edit');
  await see(admin, '#messages', 'my edit');

  await page.goto(`${scene.team.url}#news/${sequence}/thread`);
  await see(page, '.thread-also', 'managers can post');
  assert.ok(await page.isDisabled('#thread-also'));
  await page.fill('#composer-text', '@channel look');
  await see(page, '#mention-doubts', '@channel notifies nobody here');
  await page.press('#composer-text', 'Enter');
  await see(admin, '.thread-link', '1 reply');

  await setPolicy('news', { posting: 'RESTRICTED', replying: 'RESTRICTED' });
  await see(page, '#composer-refusal', 'post and reply in threads');
  await setPolicy('news', { posting: 'RESTRICTED', replying: 'RESTRICTED', posterIds: ['ann'] });
  await page.locator('#thread-also:enabled').waitFor();
});

test('a message on its way when the policy changes keeps its text, and can be sent later', async () => {
  await scene.channel('race');
  const page = await scene.open(scene.ann, '#race');
  let held;
  const release = await interceptCalls(
    page,
    (request) => !held && /SendMessage/.test(request.method) && (held = request),
  );
  await say(page, 'too late');
  await until('the call', () => held);
  await setPolicy('race', { posting: 'RESTRICTED' });
  release(held);
  await see(page, '#outbox', /too late.*Not sent. Only some people/);
  await setPolicy('race', {});
  await press(page, 'Retry', '#outbox');
  await see(page, '#messages', 'too late');
});

test('the creator of a channel is not offered to archive it while it is a default', async () => {
  await scene.channel('plans', scene.ann);
  const setDefault = (isDefault) => scene.call('SetChannelDefault', { channelId: 'plans', isDefault });
  const page = await scene.open(scene.ann, '#plans');
  await openDetails(page);
  const archive = page.getByRole('button', { name: 'Archive the channel' });
  await archive.waitFor();
  await setDefault(true);
  await see(page, '#details-dialog', 'New people join it automatically');
  const choices = () => page.locator('.details-choices b:visible').allTextContents();
  assert.deepEqual(await choices(), ['Save as Markdown', 'Leave the channel']);

  // A command's result has no permissions, and changes no offer.
  await press(page, 'Add a topic');
  await page.fill('#topic-text', 'next year');
  await press(page, 'Save', '#topic-form');
  await page.getByRole('button', { name: 'Edit the topic' }).waitFor();
  assert.deepEqual(await choices(), ['Save as Markdown', 'Leave the channel']);
  await setDefault(false);
  await archive.waitFor();
});
