// The views over the store: what a change redraws, and what a restored copy shows before and after a connection.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { shot } from '../lib/browser.mjs';
import { RETRY, office, see } from '../lib/office.mjs';
import { join } from '../lib/team.mjs';

const scene = office();

const snapshotOf = (page) =>
  page.evaluate(async () =>
    Object.fromEntries(
      Object.entries(structuredClone((await window.importApp()).store.snapshot())).map(([name, entries]) => [
        name,
        Object.fromEntries(entries),
      ]),
    ),
  );
const restore = (page, copy) =>
  page.evaluate(
    async (slices) =>
      (await window.importApp()).restore(
        Object.fromEntries(Object.entries(slices).map(([name, entries]) => [name, new Map(Object.entries(entries))])),
      ),
    copy,
  );

test('a message redraws only its row; a restored copy is drawn without a connection, and then replaced', async () => {
  const { root, ann, bob } = scene;
  for (const channelId of ['busy', 'left']) await root.call('CreateChannel', { channelId }, RETRY);
  await join([ann], 'busy', 'left');
  await root.call('SetTopic', { channelId: 'general', topic: 'Old topic' }, RETRY);
  await bob.call('SetProfile', { displayName: 'Bob Before' }, RETRY);
  await ann.call('OpenDirect', { userIds: ['bob'] }, RETRY);
  const {
    channel: { channelId: secret },
  } = await root.call('CreatePrivateChannel', { name: 'Secret' });
  await root.call('AddChannelMembers', { channelId: secret, userIds: ['ann'] });
  await ann.call('SetPreference', { key: 'web.sidebar/starred', value: '["busy"]' }, RETRY);
  await bob.send({ channelId: 'busy', text: 'one' });
  const page = await scene.open(ann, '#general');
  await see(page, '[data-section=starred] .unread', '1');
  await see(page, '#sections', 'Bob Before');
  await page.locator('#sections [data-sign=online]').waitFor();

  const touched = await page.evaluateHandle(() => {
    const places = new Set();
    const observer = new MutationObserver((changes) =>
      changes.forEach(({ target }) => places.add(target.closest('li')?.dataset.channelId ?? target.id)),
    );
    for (const id of ['sections', 'channel-title', 'composer'])
      observer.observe(document.getElementById(id), { subtree: true, childList: true, attributes: true });
    return places;
  });
  await bob.send({ channelId: 'busy', text: 'two' });
  await see(page, '[data-section=starred] .unread', '2');
  assert.deepEqual(await touched.evaluate((places) => [...places]), ['busy']);

  const copy = await snapshotOf(page);
  copy.users.ghost = { ...copy.users.bob, userId: 'ghost', displayName: 'Ghost' };
  copy.groups.gone = { groupId: 'gone', name: '', memberIds: ['ann'] };
  Object.assign(copy.counts.busy, { firstSequence: 90, lastSequence: 99, seenReplies: null });
  let isOnline = false;
  await page.routeWebSocket(/\/ws/, (socket) => (isOnline ? socket.connectToServer() : socket.close()));
  await page.reload();
  assert.equal(await restore(page, copy), true);
  await see(page, '#sections', /Starred.*busy.*2.*general.*left.*Secret.*Bob Before/s);
  await see(page, '#channel-subtitle', 'Old topic');
  await page.getByPlaceholder('Message #general').fill('without a connection');
  assert.match(await page.title(), /^\(2\) #general/);
  await shot(page, 'restored');

  await ann.call('LeaveChannel', { channelId: 'left' }, RETRY);
  await ann.call('MarkRead', { channelId: 'busy', sequence: 2 }, RETRY);
  await ann.call('SetPreference', { key: 'web.sidebar/starred', value: '' }, RETRY);
  await root.call('RemoveChannelMember', { channelId: secret, userId: 'ann' });
  await root.call('SetTopic', { channelId: 'general', topic: 'New topic' }, RETRY);
  await bob.call('SetProfile', { displayName: 'Bob After' }, RETRY);
  isOnline = true;
  await page.evaluate(() => window.dispatchEvent(new Event('online')));
  await see(page, '#sections', 'Bob After');
  await see(page, '#channel-subtitle', 'New topic');
  const stale = new RegExp(`${secret}|"left"|Ghost|"gone"|starred|Bob Before|Sequence":9`);
  await until('no stale entry', async () => !stale.test(JSON.stringify(await snapshotOf(page))));
  assert.doesNotMatch(await page.locator('#sections').innerText(), /Starred|left|Secret|2/i);
  assert.equal(await restore(page, copy), false);
});

test('repeated signs of an import cause only a few reads', async () => {
  const page = await scene.open(scene.bob, '#general');
  await page.clock.install();
  await page.reload();
  await page.locator('#timeline[aria-busy=false]').waitFor();
  await see(page, '#sections', 'general');
  const reads = await page.evaluateHandle(async () => {
    const { client } = await window.importApp();
    const [call, counter] = [client.call.bind(client), { count: 0 }];
    client.call = (method, ...rest) => {
      if (method === 'ListPreferences') counter.count += 1;
      return call(method, ...rest);
    };
    return counter;
  });
  for (let i = 0; i < 9; i += 1) {
    await scene.channel(`sign${i}`);
    await see(page, '#sections', `sign${i}`);
    await page.clock.fastForward(1500);
  }
  const { count } = await reads.jsonValue();
  assert.ok(count >= 5 && count <= 7, `${count} reads`); // the poll and a reconnection may add one each
});
