// Long: the quick tests have no time left for it.
// Each badge agrees with its list, and only reading clears it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';

const scene = office();

test('the badge of Unread counts threads and mentions outside the sidebar, as its list does', async () => {
  const { ann, bob, root } = scene;
  const { sequence } = await ann.send({ channelId: 'general', text: 'a question' });
  const page = await scene.open(ann, '#general');
  for (const text of ['one', 'two'])
    await bob.send({ channelId: 'general', text, targetSequence: sequence, inThread: true });
  await see(page, '#unread-count', /^1$/);
  await root.call('CreateChannel', { channelId: 'elsewhere' }, RETRY);
  await root.send({ channelId: 'elsewhere', text: '@ann come here' });
  await see(page, '#unread-count', /^2$/);
  await page.click('#unread-button');
  await see(page, '.unread-group', 'come here');
  await see(page, '.unread-group', /one.*two/);
  assert.equal(await page.locator('.unread-group').count(), 2);
  await press(page, 'Mark as read', '.unread-group:has-text("a question")');
  await see(page, '#unread-count', /^1$/);
  await press(page, 'Mark as read', '.unread-group:has-text("come here")');
  await page.locator('#unread-count').waitFor({ state: 'hidden' });
});

test('what is sent from outside a conversation leaves it unread', async () => {
  const { ann, bob } = scene;
  const { channelId } = (await bob.call('OpenDirect', { userIds: ['ann'] }, RETRY)).channel;
  await bob.send({ channelId, text: 'before this browser knew of it' });
  await bob.send({ channelId: 'general', text: 'worth passing on' });
  const page = await scene.open(ann, '#general');
  await act(page.locator('#messages .message', { hasText: 'worth passing on' }), 'Forward');
  await page.locator('#forward-dialog .row-button', { hasText: 'bob' }).click();
  await press(page, 'Forward', '#forward-dialog');
  await until('the stored forward', () =>
    page.evaluate(async (id) => (await window.importApp()).memory.unreadIn(id, 2) === 0, channelId),
  );
  await bob.send({ channelId, text: 'another' });
  await see(page, '#direct-list .unread', /^2$/);
});
