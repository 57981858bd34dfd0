// A channel that is made private comes under the retention policy's age for private channels.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { openDetails } from '../lib/details.mjs';
import { interceptCalls, office, press, see } from '../lib/office.mjs';

const DAY_MS = 86400000;
const scene = office();
const { call } = scene;
const isPublic = async (channelId) => (await call('ListChannels', { prefix: channelId })).channels.length === 1;
afterEach(() => call('SetRetentionPolicy'));

async function enact(ages) {
  await call('SetRetentionPolicy', { ...ages, delayMs: 1 });
  await until('the policy', async () => !(await call('GetRetentionPolicy')).pending);
}

const ask = (page) => page.getByRole('button', { name: 'Make it private' }).click();

test('the dialog says that older messages will be deleted, and when, only if the age gets shorter', async () => {
  await call('CreateChannel', { channelId: 'plans', retention: { maxAgeMs: 100 * DAY_MS } });
  const page = await scene.open(scene.root, '#plans');
  await openDetails(page);
  const ages = ([common, own]) => ({ publicMaxAgeMs: common * DAY_MS, privateMaxAgeMs: own * DAY_MS });
  for (const [present, pending, expected] of [
    [[0, 0], null, /^$/],
    [[30, 30], null, /^$/],
    [[30, 0], null, /^$/],
    [[0, 200], null, /^$/], // the channel's own limit is shorter
    [[0, 0], [30, 30], /^$/],
    [[0, 30], null, /^Private channels keep messages for only 30 days\. Older ones here are deleted at once[^.]+\.$/],
    [[0, 0], [0, 30], /^From .+, private channels keep messages for only 30 days\..+then\.$/],
    [[0, 30], [0, 9], /only 30 days.+at once.+From .+only 9 days/],
  ]) {
    await enact(ages(present));
    if (pending) await call('SetRetentionPolicy', ages(pending));
    await ask(page);
    assert.match(await page.textContent('#make-private-loss'), expected, `${present} then ${pending}`);
    if (pending) assert.deepEqual(await findings(page, '#make-private-dialog'), []);
    await page.keyboard.press('Escape');
    await page.locator('#make-private-dialog').waitFor({ state: 'detached' });
  }
});

test('a policy that changes while the dialog is open is shown before anything is deleted', async () => {
  await scene.channel('deal');
  await call('SendMessage', { channelId: 'deal', text: 'the offer' });
  const page = await scene.open(scene.root, '#deal');
  await openDetails(page);
  await ask(page);
  await see(page, '#make-private-warning', 'cannot be undone');
  await enact({ privateMaxAgeMs: 1000 });
  await press(page, 'Make private');
  await see(page, '#make-private-form .form-error', 'has just changed');
  await see(page, '#make-private-warning', /^Private channels keep messages for only 1 second/);
  assert.ok(await isPublic('deal'));
  await press(page, 'Make private');
  await see(page, '#timeline-edge', 'Earlier messages are no longer kept.');
});

test('the dialog does not open if the policy cannot be read', async () => {
  await scene.channel('old');
  const page = await scene.open(scene.root, '#old');
  const error = { code: 13, message: 'broken' };
  await interceptCalls(page, ({ id, method }, socket) => {
    if (method === 'GetRetentionPolicy') socket.send(JSON.stringify({ jsonrpc: '2.0', id, error }));
    return method === 'GetRetentionPolicy';
  });
  await openDetails(page);
  await ask(page);
  await see(page, '#details-dialog', 'Something went wrong.');
  assert.equal(await page.locator('#make-private-dialog').count(), 0);
});
