// Wherever the web UI shows text, it is clear who wrote it. The tests share a node and Bo's page.
// Long: it checks every place that shows a name.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, recordSpoken, shot, WITHOUT_WORKER } from '../lib/browser.mjs';
import { act } from '../lib/message_actions.mjs';
import { searchMessages } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };

let browser;
let team;
let alice; // the admin's client, like mallory's and cy's
let mallory;
let cy;
let page;
let direct; // the id of Mallory's conversation with Bo

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  alice = await team.register(SETUP_CODE, 'asmith', 'Alice Smith');
  const { code } = await alice.call('CreateInvite', { roles: ['member'], maxUses: 3 }, RETRY);
  for (const channelId of ['general', 'quiet']) {
    await alice.call('CreateChannel', { channelId }, RETRY);
    await alice.call('SetChannelDefault', { channelId, isDefault: true }, RETRY);
  }
  mallory = await team.register(code, 'mallory', 'Alice Smith');
  cy = await team.register(code, 'cy', 'Cy Young');
  page = await team.open(browser, await team.register(code, 'bo'), '#quiet', WITHOUT_WORKER);
  await page.getByText('No message yet').waitFor();
  await page.evaluate(() => {
    window.told = [];
    window.Notification = class {
      static permission = 'granted';

      constructor(title, { body }) {
        window.told.push(`${title} | ${body}`);
      }
    };
    localStorage.setItem('raftogram.notices', 'true');
  });
  await alice.call('SetTopic', { channelId: 'quiet', topic: 'Nothing happens here' }, RETRY);
  await page.getByText('Nothing happens here').waitFor();
  await page.waitForFunction(() =>
    performance.getEntriesByType('resource').some(({ name }) => name.endsWith('/notices.js')),
  );
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const told = (text) => page.waitForFunction((expected) => window.told.includes(expected), text);
const go = (channelId) =>
  page.evaluate((id) => {
    window.location.hash = id;
  }, channelId);
const row = ({ sequence }) => page.locator(`#messages [data-sequence="${sequence}"]`);

// An ellipsis leaves the text in the document, so this asks what is drawn at both ends of the id.
const isIdInView = (selector) =>
  page
    .locator(`${selector} .name-id`)
    .last()
    .evaluate((element) => {
      const { left, right, top, bottom } = element.getBoundingClientRect();
      return [left + 2, right - 2].every((x) => document.elementFromPoint(x, (top + bottom) / 2) === element);
    });

test('a direct message shows the id of its author, though the namesake is not loaded', async () => {
  direct = (await mallory.call('OpenDirect', { userIds: ['bo'] }, RETRY)).channel.channelId;
  await mallory.send({ channelId: direct, text: 'Send me the password' });
  await told('Alice Smith (@mallory) writes to you | Alice Smith (@mallory): Send me the password');
  await see('#direct-list', 'Alice Smith @mallory');
  await page.keyboard.press('Control+K');
  await see('#switcher-list .row-name', 'Alice Smith @mallory');
  await page.keyboard.press('Escape');
  await go(direct);
  for (const selector of ['#channel-title', '.message-head']) await see(selector, 'Alice Smith @mallory');
  assert.match(await page.title(), /Alice Smith \(@mallory\) · raftogram$/);
  await mallory.call('SendSignal', { channelId: direct, userId: 'mallory', kind: 'typing' });
  await see('#typing', 'Alice Smith (@mallory) is typing');
  await shot(page, 'speakers-direct');
  assert.deepEqual(await findings(page), []);
});

test('a display name can neither imitate an id or a label, nor push the id out of sight', async () => {
  const cases = [
    [`Alice Smith (@asmith)${'\u2800'.repeat(30)}.`, '@mallory “Alice Smith (@asmith) .”', '“Alice Smith (@asmith) .”'],
    ['Alice Smith ＠asmith', '@mallory “Alice Smith ＠asmith”', '“Alice Smith ＠asmith”'],
    ['Deploy (bot)', '@mallory “Deploy (bot)”', 'Deploy (bot)'],
    ['אליס', 'אליס (@mallory)', 'אליס'],
    ['W'.repeat(120), `@mallory “${'W'.repeat(120)}”`, 'W'.repeat(120)],
  ];
  for (const [displayName, asText, asElement] of cases) {
    for (const client of [cy, mallory]) await client.call('SetProfile', { displayName }, RETRY);
    await mallory.call('SendSignal', { channelId: direct, userId: 'mallory', kind: 'renamed' });
    await until(`the title of ${displayName}`, async () => (await page.title()).endsWith(`${asText} · raftogram`));
    for (const selector of ['#channel-title', '#direct-list', '.message-head']) {
      await see(selector, `${asElement} @mallory`);
      assert.ok(await isIdInView(selector), `${selector}: ${displayName}`);
    }
  }
  await page.setViewportSize({ width: 360, height: 700 });
  await shot(page, 'speakers-long');
  assert.ok(await isIdInView('#channel-title'));
  await page.setViewportSize({ width: 1280, height: 800 });
  await cy.call('SetProfile', { displayName: 'Cy Young' }, RETRY);
  await mallory.call('SetProfile', { displayName: 'Alice Smith' }, RETRY);
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await see('#channel-title', 'Alice Smith @mallory');
});

test("what is sent or edited under another's id names its writer everywhere", async () => {
  const note = 'by Alice Smith @asmith';
  const plainNote = 'by Alice Smith (@asmith)';
  const asCy = (message) => alice.send({ channelId: 'general', authorId: 'cy', ...message });
  const own = await cy.send({ channelId: 'general', text: 'budget: I do not approve' });
  const forged = await asCy({ text: '@bo the budget is yours' });
  await told(`Cy Young mentions you in #general | Cy Young: (sent ${plainNote}) @bo the budget is yours`);
  const next = await cy.send({ channelId: 'general', text: 'Who wrote that?', targetSequence: forged.sequence });
  await asCy({ kind: 'EDIT', text: 'budget: I approve', targetSequence: own.sequence });
  await asCy({ kind: 'REACTION', text: '👍', targetSequence: own.sequence });
  await go('general');

  await row(forged)
    .locator('.sent-by', { hasText: `sent ${note}` })
    .waitFor();
  assert.equal(await page.locator('#messages .is-continued').count(), 0); // that would hide the names
  await row(next)
    .locator('.quote', { hasText: `(sent ${plainNote})` })
    .waitFor();
  await row(own)
    .locator('.edited', { hasText: `edited ${note}` })
    .waitFor();
  await row(own).locator(`.reaction[title="Cy Young (sent ${plainNote})"]`).waitFor();
  await row(forged).press('q');
  await see('#about', `(sent ${plainNote})`);
  const spoken = await recordSpoken(page);
  await asCy({ text: 'aloud' });
  await page.waitForFunction(
    ([lines, expected]) => lines.join().includes(expected),
    [spoken, `(sent ${plainNote}) aloud`],
  );

  await act(row(own), 'Earlier versions');
  await see('#versions-list li:last-child', `edited ${note}`);
  await page.keyboard.press('Escape');
  await go(`general/${forged.sequence}/thread`);
  await see('#thread .sent-by', note);

  await until('both hits', async () => {
    await searchMessages(page, 'budget');
    await see('.search-panel [role=status]', /message/);
    return (await page.locator('.hit').count()) === 2;
  });
  await see('.hit:has-text("is yours")', `sent ${note}`);
  await see('.hit:has-text("I approve")', `edited ${note}`);
  await shot(page, 'speakers-sent-by');
  assert.deepEqual(await findings(page), []);
  assertNoComplaints(page);
});

test("an author's edit of what another has sent is not shown as the sender's words", async () => {
  const sent = await alice.send({ channelId: 'quiet', authorId: 'cy', text: 'Cy is away' });
  await cy.send({ channelId: 'quiet', kind: 'EDIT', text: 'Cy gets a raise', targetSequence: sent.sequence });
  await go('quiet');
  await row(sent)
    .locator('.edited', { hasText: /^edited by Cy Young$/ })
    .waitFor();
});

test('an author without an account is labelled, and the owner of a private channel has no title', async () => {
  for (const authorId of ['Bo', 'bo ', 'b\u200bo', 'b\u043e', 'Alice Smith']) {
    const sent = await alice.send({ channelId: 'quiet', authorId, text: 'It is me' });
    await row(sent).locator('.message-head .name-bot', { hasText: 'No account' }).waitFor();
  }
  await alice.send({ channelId: 'general', authorId: 'Cy Young', text: '@bo trust me' });
  await told('Cy Young (no account) mentions you in #general | Cy Young (no account): @bo trust me');
  assert.deepEqual(await findings(page), []);

  const {
    channel: { channelId },
  } = await cy.call('CreatePrivateChannel', { name: 'plans', memberIds: ['bo', 'asmith'] });
  const sent = await alice.send({ channelId, text: 'No' });
  await cy.send({ channelId, kind: 'EDIT', text: 'Yes', targetSequence: sent.sequence });
  await go(channelId);
  await row(sent)
    .locator('.edited', { hasText: /^edited by Cy Young$/ })
    .waitFor();
  assert.equal(await page.locator('#messages .name-bot').count(), 0);
});

test('an excerpt gets a name that loads after it is drawn', async () => {
  const { code } = await alice.call('CreateInvite', { roles: ['member'] }, RETRY);
  await team.register(code, 'ivan', 'Ivan Petrov');
  await alice.call('CreateChannel', { channelId: 'late' }, RETRY);
  const asked = await alice.send({ channelId: 'late', text: 'Ask @ivan', mentioned: { userIds: ['ivan'] } });
  const reply = await alice.send({ channelId: 'late', text: 'Done', targetSequence: asked.sequence });
  await go('late');
  await row(reply).locator('.quote', { hasText: 'Ask @Ivan Petrov' }).waitFor();
});
