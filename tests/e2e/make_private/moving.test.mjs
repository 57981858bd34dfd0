// Making a channel private, and what follows it to its new id.
// Long: it opens five browsers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { say } from '../lib/browser.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';

const scene = office();
const preferencesOf = async (client) => JSON.stringify((await client.call('ListPreferences', {}, RETRY)).preferences);

test('a member’s open page follows with its draft and queued message, and whoever is left out loses the channel', async () => {
  await scene.channel('deal');
  await scene.root.send({ channelId: 'deal', text: 'the offer' });
  const [admin, member, other] = await Promise.all(
    [scene.root, scene.ann, scene.bob].map((client) => scene.open(client, '#deal')),
  );
  let held;
  const release = await interceptCalls(
    member,
    (request) => !held && /SendMessage/.test(request.method) && (held = request),
  );
  await say(member, 'on its way');
  await until('the call', () => held);
  await member.fill('#composer-text', 'half a thought');

  await openDetails(admin);
  await admin.getByRole('button', { name: 'Make it private' }).click();
  await see(admin, '#make-private-dialog', /cannot be undone.*webhooks end.*You and 2 others/);
  assert.deepEqual(await findings(admin, '#make-private-dialog'), []);
  await press(admin, 'Remove bob');
  await press(admin, 'Make private');
  await see(member, '#composer-notice', 'now private');
  release(held);
  await see(admin, '#messages', /the offer.*on its way/);
  assert.match(admin.url(), /#pv[0-9a-f]{32}$/);
  assert.equal(member.url(), admin.url());
  assert.equal(await member.inputValue('#composer-text'), 'half a thought');
  await see(member, '#messages .text', 'on its way');
  await member.locator('#outbox li').waitFor({ state: 'detached' });
  assert.equal(await member.locator('#messages .text', { hasText: 'on its way' }).count(), 1);
  await see(other, '#timeline', 'deleted');
  assert.doesNotMatch(await other.content(), /the offer|#pv[0-9a-f]/);
});

test('a later visit finds the draft, star and saved message again, and an old link leads to its message', async () => {
  await scene.channel('hiring');
  const { sequence } = await scene.root.send({ channelId: 'hiring', text: 'the candidate' });
  await scene.ann.call('SetPreference', { key: 'web.sidebar/starred', value: '["hiring"]' }, RETRY);
  await scene.ann.call('SetPreference', { key: `web.saved/${sequence}/hiring`, value: '1' }, RETRY);
  const page = await scene.open(scene.ann, '#hiring');
  await page.fill('#composer-text', 'my opinion');
  await page.goto('about:blank');
  const {
    channel: { channelId },
  } = await scene.call('MakeChannelPrivate', { channelId: 'hiring' });

  await scene.root.send({ channelId: 'general', text: 'see #hiring' });
  await page.goto(`${scene.team.url}#general`);
  await see(page, '#messages a[href="#hiring"]', '#hiring');
  await page.click(`[data-section=starred] a[href="#${channelId}"]`);
  await see(page, '#messages', /the candidate.*Saved for later/);
  assert.equal(await page.inputValue('#composer-text'), 'my opinion');
  await until('no old id', async () => !(await preferencesOf(scene.ann)).includes('hiring'));

  const linked = await scene.open(scene.bob, `#hiring/${sequence}`);
  await see(linked, '#messages .is-marked', 'the candidate');
  assert.ok(linked.url().endsWith(`#${channelId}/${sequence}`));
});
