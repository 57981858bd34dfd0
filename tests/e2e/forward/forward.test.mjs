// Long: five pages, and waits for previews to be read again.
// Forwarding a message, and what each reader then sees.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { shot } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { hold } from '../lib/steps.mjs';
import { settled } from '../lib/timeline.mjs';
import { Tunnel } from '../lib/tunnel.mjs';

const scene = office();
const textsIn = async (channelId) =>
  (await scene.ann.call('ReadHistory', { channelId, encoding: 'text' })).messages.map(({ text }) => text);

test('a forward copies nothing, and its preview follows access, edits and deletion under another host name', async (t) => {
  const { root, ann, bob } = scene;
  const {
    channel: { channelId },
  } = await root.call('CreatePrivateChannel', { name: 'Merger', memberIds: ['ann'] }, RETRY);
  const first = await root.send({ channelId, text: 'terms' });
  const { fileId } = await root.upload({
    channelId,
    name: 'plan.png',
    contentType: 'image/png',
    data: readFileSync(new URL('../files/samples/located.png', import.meta.url)),
  });
  const { sequence } = await root.send({
    channelId,
    text: 'nine million',
    fileIds: [fileId],
    targetSequence: first.sequence,
    inThread: true,
  });
  const tunnel = await Tunnel.start(scene.team.cluster.nodes[0]);
  t.after(() => tunnel.close());
  const page = await scene.open(ann, `#${channelId}/${first.sequence}/thread`, { url: tunnel.url });
  const row = page.locator('#thread .message', { hasText: 'nine million' });
  await act(row, 'Forward');
  await page.keyboard.type('gener');
  await page.getByRole('searchbox', { name: 'Forward to' }).press('Enter');
  await see(page, '#forward-warning', 'Only the members of its conversation');
  await page.fill('#forward-comment', '**so**');
  await see(page, '#forward-preview strong', 'so');
  await page.fill('#forward-comment', '');
  await page.keyboard.type('ما رأيك؟');
  await checkScreen(page, 'forward', '#forward-dialog');
  await page.keyboard.press('Enter');
  const reader = await scene.open(bob, '#general');
  await see(reader, '.link-preview', 'not available to you');
  const link = `${tunnel.url}?forward=${ann.clusterId.slice(0, 8)}#${channelId}/${first.sequence}/thread/${sequence}`;
  assert.deepEqual(await textsIn('general'), [`ما رأيك؟\n\n[Forwarded message](${link})`]); // all that push and mail can quote

  await root.call('AddChannelMembers', { channelId, userIds: ['bob'] }, RETRY);
  await see(reader, '.link-preview:has(image-box img)', /root.*Merger.*In a thread.*nine million/);
  await checkScreen(reader, 'forwarded', '#messages');
  await root.send({ channelId, kind: 'EDIT', targetSequence: sequence, text: 'ten million' });
  await see(reader, '.link-preview', 'ten million');
  await root.call('RemoveChannelMember', { channelId, userId: 'bob' }, RETRY);
  await see(reader, '.link-preview', 'not available to you');
  assert.doesNotMatch(await reader.content(), /million|Merger|plan\.png/);

  await page.click('#channels a[href="#general"]');
  await see(page, '.link-preview', 'ten million');
  await page.click(`#channels a[href="#${channelId}"]`);
  await see(page, '#messages', 'terms');
  tunnel.enter();
  await page.reload();
  await page.click('#channels a[href="#general"]');
  await see(page, '.link-preview', 'ten million');
  await root.send({ channelId, kind: 'DELETE', targetSequence: sequence });
  tunnel.leave();
  await see(page, '.link-preview', 'not available to you');
});

test('a phone forwards to a new conversation without a connection, and an open code fence does not swallow the link', async (t) => {
  await scene.channel('news');
  await scene.bob.call('SetProfile', { displayName: 'Bob Builder' });
  await scene.bob.send({ channelId: 'news', text: 'we move on Monday' });
  const tunnel = await Tunnel.start(scene.team.cluster.nodes[0]);
  t.after(() => tunnel.close());
  const page = await scene.open(scene.ann, '#news', { url: tunnel.url, viewport: PHONE, hasTouch: true });
  await see(page, '#messages', 'Bob Builder'); // without a connection, only known accounts are offered
  await settled(page);
  await hold(page, '#messages .text');
  tunnel.enter();
  await press(page, 'Forward', '#action-sheet');
  await page.locator('#forward-dialog .row-button', { hasText: 'bob' }).click();
  await page.fill('#forward-comment', '```\nsee');
  await press(page, 'Forward', '#forward-dialog');
  await see(page, '#send-alerts', 'once you are connected');
  await press(page, 'Show', '#send-alerts');
  tunnel.leave();
  await see(page, '.link-preview', 'we move on Monday');
  const {
    channel: { channelId },
  } = await scene.call('MakeChannelPrivate', { channelId: 'news' });
  await see(page, `.link-preview[href^="#${channelId}"]`);
});

test('the warning of a message that was sent at once outlasts the next one, with its remedy', async () => {
  const {
    channel: { channelId },
  } = await scene.ann.call('CreatePrivateChannel', { name: 'Hasty' }, RETRY);
  const page = await scene.open(scene.ann, `#${channelId}`);
  await page.fill('#composer-text[placeholder*=Hasty]', '@');
  await page.locator('#mention-sent').waitFor({ state: 'attached' });
  await page.fill('#composer-text', '@bob, look');
  await page.keyboard.type('\nnext\n');
  await see(page, '#messages', 'next');
  await see(page, '#mention-sent', /look.*is not in this conversation/);
  await press(page, 'Add to the channel', '#mention-sent');
  await page.locator('#mention-sent').waitFor({ state: 'hidden' });
  await scene.bob.call('ReadHistory', { channelId });
});

test('a forwarded log shows its first lines and opens, and a forwarded voice message has its player', async () => {
  const { ann, bob } = scene;
  for (const id of ['incident', 'summary']) await scene.channel(id);
  const channelId = 'incident';
  const files = await Promise.all([
    bob.upload({ channelId, name: 'api.log', data: 'db-3 timed out\n' }),
    bob.upload({ channelId, name: 'voice.m4a', contentType: 'audio/mp4', data: 'x', durationMs: 67000 }),
  ]);
  const text = 'https://grafana.example/d/abc123/overview?orgId=1&var-node=db-3&from=now-6h&to=now';
  const { sequence } = await bob.send({ channelId, text, fileIds: files.map(({ fileId }) => fileId) });
  const link = `${scene.team.url}?forward=${bob.clusterId.slice(0, 8)}#incident/${sequence}`;
  await bob.send({ channelId: 'summary', text: `[Forwarded message](${link})` });
  const page = await scene.open(ann, '#summary', { viewport: PHONE, hasTouch: true, colorScheme: 'dark' });
  await see(page, '.link-preview-words', 'abc123/o…-6h');
  await see(page, '.link-preview-files text-excerpt', 'db-3 timed out');
  await see(page, '.link-preview-files voice-player', '1:07');
  await shot(page, 'forward-files');
  await page.click('.link-preview-files .file-card');
  await see(page, '#document-dialog', 'db-3 timed out');
  await bob.send({ channelId, kind: 'DELETE', targetSequence: sequence, text: '' });
  await page.locator('#document-dialog').waitFor({ state: 'hidden' });
});
