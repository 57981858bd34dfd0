// What the web UI asks for when it reconnects. The benchmarks replay these calls, from page_calls.json.
// Long: it loads the web UI several times.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { makeCuttable } from '../lib/cut_socket.mjs';
import { RETRY, office, see } from '../lib/office.mjs';

const replayed = JSON.parse(readFileSync(new URL('../../../bench/people/page_calls.json', import.meta.url), 'utf8'));
const scene = office();
const methodsOf = (calls) => calls.map(({ method }) => method).sort();

// Opens ann's page, without its polls. `page.away(change)` resolves to the calls of the connection that follows.
async function openPage() {
  await scene.bob.call('SendMessage', { channelId: 'general', text: 'hello' }, RETRY);
  const page = await scene.open(scene.ann, '#general');
  await page.clock.install();
  await makeCuttable(page);
  await page.addInitScript(() => {
    window.calls = [];
    addEventListener('readystatechange', () => (window.setInterval = () => 0), { capture: true });
  });
  await page.reload();
  await see(page, '#timeline', 'hello');
  await page.evaluate(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (frame) {
      const call = JSON.parse(frame);
      if (call.id !== undefined && call.params?.prefix !== 'barrier') window.calls.push(call);
      return send.call(this, frame);
    };
  });

  // Runs the timers of paced reads until no more calls follow. A watch of its own completes after the page's.
  async function settle() {
    for (let count = -1; ;) {
      const calls = await page.evaluate(async () => {
        const { client } = await window.importApp();
        await new Promise((done) => {
          const onChanges = (changes, watch) => watch.isComplete && done(watch.close());
          client.watchChannels({ prefix: 'barrier' }, { onChanges });
        });
        return window.calls;
      });
      if (calls.length === count) return page.evaluate(() => window.calls.splice(0));
      count = calls.length;
      await page.clock.runFor(2500);
    }
  }
  await settle();
  page.away = async (change) => {
    await page.cut();
    await change?.();
    await page.reconnect();
    return settle();
  };
  return page;
}

test('a reconnect makes three calls, or else those that the benchmarks make', async () => {
  const page = await openPage();
  await page.away(); // the first visit has stored a preference
  const quiet = await page.away();
  assert.deepEqual(methodsOf(quiet), ['Authenticate', 'Subscribe', 'WatchChannels']);
  assert.deepEqual(methodsOf(quiet), replayed.always.toSorted());
  const { cursor, readerId, prefix, ...options } = quiet.find(({ method }) => method === 'WatchChannels').params;
  assert.deepEqual([Boolean(cursor), readerId, prefix, options], [true, 'ann', '', replayed.watch]);

  const whole = await page.away(() => scene.call('SetOrganization', { name: 'Renamed meanwhile' }));
  await see(page, '[data-organization]', 'Renamed meanwhile');
  const unique = (methods) => [...new Set(methods)].sort();
  assert.deepEqual(
    unique(methodsOf(whole)),
    unique([...replayed.always, ...methodsOf([...replayed.rest, ...replayed.inbox])]),
  );
});

test('a resumed page has what changed while it was away, and has lost what it may no longer read', async () => {
  await scene.channel('news');
  await scene.channel('doomed');
  const { channel } = await scene.bob.call('CreatePrivateChannel', { name: 'Secret', memberIds: ['ann'] }, RETRY);
  const page = await openPage();
  const row = (channelId) => page.locator(`nav [data-channel-id="${channelId}"]`).first();
  await row(channel.channelId).waitFor();
  const calls = await page.away(async () => {
    await scene.bob.call('RemoveChannelMember', { channelId: channel.channelId, userId: 'ann' }, RETRY);
    await scene.call('TrashChannel', { channelId: 'doomed' });
    await scene.bob.call('SendMessage', { channelId: 'news', text: 'look, @ann' }, RETRY);
  });
  assert.ok(calls.find(({ method }) => method === 'WatchChannels').params.cursor);
  for (const channelId of [channel.channelId, 'doomed']) await row(channelId).waitFor({ state: 'detached' });
  await see(page, '#inbox-button', '1');
  await row('general').waitFor();

  await page.away(() => scene.bob.call('SetProfile', { displayName: 'Robert' }, RETRY));
  await see(page, '#timeline', 'Robert');

  await page.away(() => scene.ann.call('SetNotifications', { settings: { keywords: { words: ['hello'] } } }, RETRY));
  await see(page, '#timeline mark.keyword', 'hello');
});
