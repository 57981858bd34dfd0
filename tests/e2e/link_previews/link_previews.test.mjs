// Link previews, from the admin's switch to the reader's card. Each test needs the switch as the first one leaves it.
// Long: it has a dozen scenes in the browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { shot } from '../lib/browser.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';
import { previewOf, startSite } from '../lib/site.mjs';

const site = await startSite();
const scene = office({ extra: site.extra });
const PHONE = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true };
const BOX = '#composer-text';
const IN_BOX = '.preview-tray .page-card';

const turn = (isEnabled) => scene.call('SetLinkPreviews', { isEnabled });
const rowOf = (page, hasText) => page.locator('#messages > .message', { hasText });
const titlesIn = (row) => row.locator('.page-title').evaluateAll((all) => all.map((one) => one.textContent.trim()));
const seePicture = (card) =>
  until('a picture', () => card.locator('.page-picture > img').evaluate(({ naturalWidth }) => naturalWidth > 0));

async function openNew(channelId, options) {
  await scene.channel(channelId);
  const page = await scene.open(scene.ann, `#${channelId}`, options);
  await see(page, '#timeline[aria-busy=false]');
  site.requests.length = 0;
  return page;
}

async function paste(page, name, words = name) {
  await page.fill(BOX, `${words} ${site.url}${name}`);
  await see(page, IN_BOX, `About ${name}`);
}

test('the overview offers previews until an admin has decided, and the switch changes that later', async () => {
  const page = await scene.open(scene.root, '#/admin/overview', PHONE);
  await see(page, '#check-link-previews', 'the server fetches the public pages');
  await page.locator('#check-link-previews').scrollIntoViewIfNeeded();
  await shot(page, 'link-previews-offer');
  await press(page, 'Leave off');
  await see(page, '#check-link-previews', 'Link previews are off.');

  const laptop = await scene.open(scene.root, '#general');
  await openAdmin(laptop, 'Overview');
  await see(laptop, '#check-leavers[data-state=good]');
  assert.equal(await laptop.locator('#check-link-previews').count(), 0);
  await openAdmin(laptop, 'Organization');
  await laptop.check('#link-previews');
  await see(laptop, '.part-note', 'Link previews are on.');
  await shot(laptop, 'link-previews-switch');
  await openAdmin(laptop, 'Events');
  await laptop.getByText('turned link previews').first().waitFor();
});

test('three cards fit into the message box of a phone', async () => {
  await turn(true);
  const page = await openNew('three-cards', PHONE);
  await page.fill(BOX, ['first', 'second', 'third'].map((name) => `${site.url}${name} `).join(''));
  for (const name of ['first', 'second', 'third']) await see(page, IN_BOX, `About ${name}`);
  await shot(page, 'link-previews-three');
  assert.equal(await page.locator('.preview-tray').evaluate((tray) => tray.scrollHeight - tray.clientHeight), 0);
});

test('a pasted link shows its card, which is sent and opens that link', async () => {
  const page = await openNew('pasted', { ...PHONE, colorScheme: 'dark' });
  await paste(page, 'outage');
  await page.click('#send-button');
  const card = rowOf(page, 'outage').locator('.page-card');
  await seePicture(card);
  assert.equal(await card.locator('a').getAttribute('href'), `${site.url}outage`);
  assert.equal(await card.locator('.link-host').textContent(), site.host);
  assert.equal(await page.locator(IN_BOX).count(), 0);
  await page.fill(BOX, `${site.url}next ${site.url}missing`);
  await see(page, IN_BOX, 'About next');
  await see(page, '.preview-tray p', 'There is no preview');
  await shot(page, 'link-previews-phone');
});

test('only a finished link outside code is fetched, and none to this chat', async () => {
  const page = await openNew('typed');
  await page.fill(BOX, `\`${site.url}code\` ${scene.team.url}#general/1\n\`\`\`\n${site.url}block\n\`\`\`\nsee `);
  await page.locator(BOX).pressSequentially(`${site.url}typed `);
  await see(page, IN_BOX, 'About typed');
  assert.deepEqual(site.requests, ['/typed']);
  assert.equal(await page.locator('.preview-tray > *').count(), 1);
});

test('the cluster accepts the card of a link within a sentence, in emphasis and behind a label', async () => {
  const page = await openNew('forms');
  await page.fill(BOX, `(see ${site.url}a), **${site.url}b** and [this](${site.url}c).`);
  await page.locator(IN_BOX).nth(2).waitFor();
  await page.press(BOX, 'Enter');
  await rowOf(page, 'see').waitFor();
  assert.deepEqual(await titlesIn(rowOf(page, 'see')), ['About a', 'About b', 'About c']);
});

test('a direct conversation fetches only on a click, and /dm not at all', async () => {
  const { channel } = await scene.ann.call('OpenDirect', { userIds: ['bob'] }, RETRY);
  const page = await openNew('public');
  await page.fill(BOX, `/dm bob ${site.url}command `);
  await page.evaluate((id) => window.location.assign(`#${encodeURIComponent(id)}`), channel.channelId);
  await until('the other draft', async () => (await page.inputValue(BOX)) === '');
  await page.fill(BOX, `${site.url}secret `);
  await see(page, '.preview-tray button', 'Add a preview');
  await page.fill(BOX, `${site.url}wanted `);
  await press(page, `Add a preview of ${site.host}`);
  await see(page, IN_BOX, 'About wanted');
  assert.deepEqual(site.requests, ['/wanted']);
});

test('a guest is offered none', async () => {
  await scene.channel('visited');
  const { code } = await scene.call('CreateInvite', { isGuest: true, channelIds: ['visited'] });
  const page = await scene.open(await scene.team.register(code, 'gil'), '#visited');
  await see(page, '#timeline[aria-busy=false]');
  await page.fill(BOX, `${site.url}guest `);
  await page.locator('.preview-tray').waitFor({ state: 'attached' });
  assert.equal(await page.locator('.preview-tray > *').count(), 0);
});

test('sending does not wait, and the late card joins no other message', async () => {
  const page = await openNew('hurry');
  await page.fill(BOX, `${site.url}slow`);
  await until('the fetch', () => site.requests.includes('/slow'));
  await page.press(BOX, 'Enter');
  await rowOf(page, 'slow').waitFor();
  site.release();
  await paste(page, 'later');
  assert.deepEqual([await titlesIn(rowOf(page, 'slow')), await titlesIn(page.locator(IN_BOX))], [[], ['About later']]);
});

test('a card waits with its draft, and a removed one stays away', async () => {
  const page = await openNew('drafted');
  await paste(page, 'draft');
  await page.click('#sidebar a[href="#general"]');
  await page.locator(IN_BOX).waitFor({ state: 'detached' });
  await page.click('#sidebar a[href="#drafted"]');
  await press(page, 'Remove the preview', IN_BOX);
  await page.locator(BOX).pressSequentially(' and more');
  await page.press(BOX, 'Enter');
  await rowOf(page, 'and more').waitFor();
  assert.deepEqual([await titlesIn(rowOf(page, 'and more')), site.requests], [[], ['/draft']]);
});

test('a card outlasts a reload in the outbox', async () => {
  const page = await openNew('waiting');
  let isHeld = true;
  await interceptCalls(page, ({ method }) => isHeld && method === 'SendMessage');
  await see(page, '#timeline[aria-busy=false]');
  await paste(page, 'kept');
  await page.press(BOX, 'Enter');
  await see(page, '#outbox .page-card', 'About kept');
  await page.reload();
  await see(page, '#outbox .page-card', 'About kept');
  isHeld = false;
  await page.reload();
  await seePicture(rowOf(page, 'About kept'));
});

test('an edit keeps the cards of its links with their pictures, and the author can remove one', async () => {
  const page = await openNew('edited');
  const names = ['one', 'two', 'three'];
  const linkPreviews = names.map((name) => previewOf(site.url + name, name));
  await scene.ann.send({ channelId: 'edited', text: names.map((name) => site.url + name).join(' '), linkPreviews });
  await rowOf(page, 'three').waitFor();
  await page.press(BOX, 'ArrowUp');
  await see(page, IN_BOX, 'three');
  await page.fill(BOX, `now ${site.url}one ${site.url}two ${site.url}new `);
  await see(page, IN_BOX, 'About new');
  await page.press(BOX, 'Enter');
  const row = rowOf(page, 'now');
  await row.locator('.edited').waitFor();
  assert.deepEqual(await titlesIn(row), ['one', 'two', 'About new']);
  await shot(page, 'link-previews-laptop');

  const reader = await scene.open(scene.bob, '#edited');
  await see(reader, '.page-card', 'two');
  assert.equal(await reader.locator('.page-card button').count(), 0);
  await row.locator('.page-card', { hasText: 'two' }).getByRole('button').click();
  await press(page, 'Remove', '#confirm-dialog');
  await reader.locator('.page-card', { hasText: 'two' }).waitFor({ state: 'detached' });
  await reader.reload();
  await seePicture(reader.locator('.page-card').first());
  assert.deepEqual([await titlesIn(rowOf(reader, 'now')), site.requests], [['one', 'About new'], ['/new']]);
});

test('a scheduled message has its card', async () => {
  const page = await openNew('planned');
  await paste(page, 'plan');
  await page.click('#later-button');
  await press(page, 'Schedule', 'dialog[open]');
  const { message } = await until('it', async () => (await scene.ann.call('ListScheduled', {}, RETRY)).scheduled[0]);
  assert.equal(message.linkPreviews[0].title, 'About plan');
});

test('a picture is read when it comes to the screen, and moves nothing', async () => {
  await scene.channel('many');
  for (let i = 0; i < 30; i += 1)
    await scene.ann.send({
      channelId: 'many',
      text: site.url + i,
      linkPreviews: [previewOf(site.url + i, `Page ${i}`)],
    });
  const page = await scene.open(scene.ann, '#general', PHONE);
  const held = [];
  const pass = await interceptCalls(page, (request) => {
    const isPicture = request.method === 'ReadHistory' && request.params.limit === 1 && !request.params.encoding;
    return isPicture && held.push(request);
  });
  await page.evaluate(() => window.location.assign('#many'));
  const card = page.locator('.page-card', { hasText: 'Page 29' });
  await until('the request', () => held.some(({ params }) => params.beforeSequence));
  const before = await card.boundingBox();
  assert.equal(await page.locator('.page-picture > img').count(), 0);
  await until('the picture', () => {
    held.splice(0).forEach(pass);
    return card.locator('img').count();
  });
  await seePicture(card);
  assert.deepEqual(await card.boundingBox(), before);
  assert.ok((await page.locator('.page-picture > img').count()) < 15);
});

test('a message goes without its card if previews were turned off meanwhile', async () => {
  const page = await openNew('off');
  await paste(page, 'last');
  await turn(false);
  await page.press(BOX, 'Enter');
  await rowOf(page, 'last').waitFor();
  assert.deepEqual(await titlesIn(rowOf(page, 'last')), []);
});

test('an edit keeps a card without a picture while previews are off', async () => {
  await turn(true);
  await scene.ann.send({ channelId: 'off', text: site.url, linkPreviews: [{ url: site.url, title: 'Only words' }] });
  await turn(false);
  const page = await scene.open(scene.ann, '#off');
  await act(rowOf(page, 'Only words'), 'Edit');
  await page.locator(BOX).pressSequentially(' still');
  await page.press(BOX, 'Enter');
  await rowOf(page, 'still').locator('.edited').waitFor();
  assert.deepEqual(await titlesIn(rowOf(page, 'still')), ['Only words']);
});

test('a long link is drawn short with its whole host, and is copied whole', async () => {
  const page = await openNew('long', { viewport: PHONE.viewport });
  const host = 'grafana.monitoring.eu-west-1.fernwick.example';
  const url = `https://${host}/d/checkout/latency?${'var-service=payments&'.repeat(20)}to=now`;
  await scene.bob.send({ channelId: 'long', text: url });
  const link = page.locator(`#messages a[href="${url}"]`);
  assert.ok((await link.boundingBox()).height < 80);
  const [start, selected] = await link.evaluate((element) => {
    getSelection().selectAllChildren(element);
    return [element.firstChild.data, String(getSelection())];
  });
  assert.deepEqual([start, selected], [`https://${host}/d/checkout`, url]);
  await shot(page, 'link-previews-long');
});

test('deleting a message says that its forwards will be empty', async () => {
  const page = await openNew('deleted');
  await scene.ann.send({ channelId: 'deleted', text: 'soon gone' });
  await act(rowOf(page, 'soon gone'), 'Delete');
  await see(page, '#confirm-text', 'Forwards of it will be empty.');
});

test("the line above the messages names the day only once that day's divider has left", async () => {
  const page = await scene.open(scene.ann, '#many', PHONE);
  await see(page, '.page-card', 'Page 29');
  const scrollPast = (edge) =>
    page.locator('#messages .divider.day').evaluate((divider, side) => {
      const region = document.getElementById('timeline');
      region.scrollTop += divider.getBoundingClientRect()[side] + 1 - region.getBoundingClientRect().top;
    }, edge);
  await scrollPast('bottom');
  await page.locator('.top-day[data-day="Today"]').waitFor({ state: 'attached' });
  await scrollPast('top');
  await page.locator('.top-day[data-day="Today"]').waitFor({ state: 'detached' });
});
