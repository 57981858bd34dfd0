// Where channels and threads open and what that marks as read; replies and quotes; deleted messages; previews of links.
// The tests share ann's page, on the node of `./do run --team`.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { ctl } from '../../integration/lib/ctl.mjs';
import { said, ts, writeSlack } from '../../integration/lib/imports.mjs';
import { saveSecret } from '../../integration/lib/logins.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, say, texts, WITHOUT_WORKER } from '../lib/browser.mjs';
import { join, SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };
const THREAD = '#thread-messages';
const times = (length, make) => Array.from({ length }, (_, i) => make(i));

let browser;
let team;
let root; // a client, like ann
let ann;
let page;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  const { dir, nodes } = team.cluster;
  root = await team.register(SETUP_CODE, 'root');
  const run = (...args) =>
    ctl([
      ...args,
      '-addr',
      nodes[0].grpc,
      '-timeout',
      '40s',
      '-token-file',
      saveSecret(dir, 'token', root.session.token),
    ]);
  const history = { members: ['ann', 'bob'], messages: times(200, (i) => said('bob', i, `old ${i}`)) };
  const saga = {
    members: ['ann', 'bob'],
    messages: times(200, (i) => said(i ? 'bob' : 'ann', i, `old ${i}`, { thread_ts: ts(0) })),
  };
  await run(
    'import',
    'slack',
    writeSlack(dir, {
      users: ['ann', 'bob'],
      channels: { start: { members: ['ann'] }, moved: history, linked: history, saga },
    }),
  );
  ann = await team.register(
    JSON.parse((await run('invite', '-unclaimed', '-prefix', 'ann', '-o', 'json')).stdout).code,
    'ann',
  );
  page = await team.open(browser, ann, '#start', WITHOUT_WORKER);
  await page.locator('#timeline[aria-busy="false"]').waitFor();
});
after(async () => {
  await browser?.close();
  await team?.stop();
  if (page) assertNoComplaints(page);
});

const go = (address) =>
  page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
const row = (sequence, list = '#messages') => page.locator(`${list} > [data-sequence="${sequence}"]`);
const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const unreadIn = async (channelId) =>
  Number((await ann.call('ListUnread', {})).rows.find((other) => other.channelId === channelId).unread);
const unreadReplies = async (channelId) =>
  Number((await ann.call('GetThreads', { channelId, rootSequences: ['1'] })).threads[0].unread);
const reply = (text, more) => ({ text, targetSequence: 1, inThread: true, ...more });

const inView = (sequence, list = '#messages') =>
  page.waitForFunction((selector) => {
    const element = document.querySelector(selector);
    const [box, region] = [element, element?.closest('#timeline, #thread')].map((part) =>
      part?.getBoundingClientRect(),
    );
    return box?.top >= region?.top - 1 && box.bottom <= region.bottom + 1;
  }, `${list} > [data-sequence="${sequence}"]`);

async function store(channelId, messages) {
  for (let i = 0; i < messages.length; i += 500) {
    await root.call(
      'SendMessages',
      { messages: messages.slice(i, i + 500).map((message) => ({ channelId, ...message })) },
      RETRY,
    );
  }
}

// A channel of ann's. With `first`, she has begun a thread in it.
async function create(channelId, first) {
  await root.call('CreateChannel', { channelId }, RETRY);
  await join([ann], channelId);
  if (first) await ann.send({ channelId, text: first });
}

test('an imported channel opens at its one new message', async () => {
  await root.send({ channelId: 'moved', text: 'news' });
  await go('moved');
  await row(201).locator('.divider.unread').waitFor();
  await inView(201);
  await until('nothing unread', async () => (await unreadIn('moved')) === 0);
});

test('a link to the only new message of an imported channel reads it', async () => {
  await root.send({ channelId: 'linked', text: '@ann news' });
  await go('linked/201');
  await row(201).locator('.divider.unread').waitFor();
  await until('nothing unread', async () => (await unreadIn('linked')) === 0);
  assert.equal(await page.isVisible('#unread-bar'), false);
});

test('a channel with a count opens at what is new, not where a link had led', async () => {
  await store('linked', [{ text: 'unseen' }]);
  await until('nothing unread', async () => (await unreadIn('linked')) === 0);
  await go('start');
  await see('#channel-title', 'start');
  await store('linked', [{ text: 'missed' }]);
  await go('linked/20');
  await see('#jump-text', '1 new message');
  await go('start');
  await see('#channel-title', 'start');
  await go('linked');
  await inView(203);
});

test('a thread opens at its first new reply, also behind imported ones, and then at its end', async () => {
  await ann.call('FollowThread', { channelId: 'saga', rootSequence: 1, isFollowed: true }, RETRY);
  await store(
    'saga',
    times(40, (i) => reply(`new ${i}`)),
  );
  await go('saga/1/thread');
  await row(201, THREAD).locator('.divider.unread').waitFor();
  await inView(201, THREAD);
  await inView(200, THREAD);
  await see('#thread-count', /^239 replies/);
  await until('a mark', async () => (await unreadReplies('saga')) < 40);
  const unread = await unreadReplies('saga');
  await inView(240 - unread, THREAD);
  await row(1)
    .locator('.thread-link', { hasText: `${unread} new` })
    .waitFor();
  await page.click('#thread-close');
  await ann.call('MarkRead', { channelId: 'saga', rootSequence: 1, sequence: 240 }, RETRY); // on another device
  await row(1).locator('.thread-link .count').waitFor({ state: 'detached' });
  await go('saga/1/thread');
  await inView(240, THREAD);
});

test('a link to a late reply leaves an earlier mention unread until it has been on the screen', async () => {
  await create('late', 'a question');
  await store('late', [reply('@ann decide'), ...times(40, (i) => reply(`r${i}`))]);
  await go('late/1/thread/42');
  await inView(42, THREAD);
  await see('#thread-unread-bar', '41 unread replies');
  assert.deepEqual(await findings(page, '#thread-panel'), []);
  assert.equal(await unreadReplies('late'), 41);
  await page.locator('#thread-unread-bar').getByRole('button', { name: 'Go to the first' }).click();
  await inView(2, THREAD);
  await until('a mark', async () => (await unreadReplies('late')) < 41);
  assert.ok((await unreadReplies('late')) > 0);
});

test('a reply that was seen in the channel is no longer new in its thread', async () => {
  await create('seen', 'a question');
  await store('seen', [reply('aside'), reply('for all', { alsoInChannel: true })]);
  await go('seen');
  await row(1)
    .getByRole('link', { name: /^2 replies 1 new/ })
    .waitFor();
});

test('"Reply" on a reply in the channel stays in its thread, and quoting is another action', async () => {
  await create('both', 'a question');
  await store('both', [reply('for all', { alsoInChannel: true })]);
  const newest = async (count) =>
    until(
      'the message',
      async () => (await root.call('ReadHistory', { channelId: 'both', encoding: 'text' })).messages[count - 1],
    );
  await go('both');
  await row(2).filter({ hasText: 'for all' }).hover();
  await row(2)
    .getByRole('button', { name: /^Reply/ })
    .click();
  await row(2, THREAD).waitFor();
  await say(page, 'in the thread');
  const { threadSequence, isThreadOnly } = await newest(3);
  assert.deepEqual([threadSequence, isThreadOnly], ['1', true]);
  await row(2).press('q');
  await see('#about', 'for all');
  await say(page, 'quoted');
  const quoting = await newest(4);
  assert.deepEqual([quoting.targetSequence, quoting.threadSequence], ['2', undefined]);
  await row(4).press('r');
  await see(`${THREAD} .is-thread-first`, 'quoted');
});

test('deleted messages leave the screen unless a thread hangs on them, and the rest fills it', async () => {
  await create('spam');
  await store('spam', [
    ...times(40, (i) => ({ text: `kept ${i}` })),
    ...times(1100, () => ({ text: 'buy' })),
    reply('stop', { targetSequence: 50 }),
  ]);
  const deletions = (from, length) => times(length, (i) => ({ kind: 'DELETE', targetSequence: from + i }));
  await store('spam', deletions(41, 1090));
  await ann.call('MarkRead', { channelId: 'spam', sequence: 2231 }, RETRY);
  await go('spam');
  await inView(1140);
  await store('spam', deletions(1131, 10));
  await row(1140).waitFor({ state: 'detached' });
  await inView(30);
  assert.deepEqual((await texts(page)).slice(-2), ['kept 39', 'This message was deleted.']);
  await row(50)
    .getByRole('link', { name: /^1 reply/ })
    .waitFor();
});

test('a thread lists the replies behind pages of deleted ones', async () => {
  await create('swamped');
  await store('swamped', [
    { text: 'root' },
    ...times(250, () => reply('buy')),
    reply('kept'),
    ...times(250, (i) => ({ kind: 'DELETE', targetSequence: 2 + i })),
  ]);
  await go('swamped/1/thread');
  await inView(252, THREAD);
  assert.deepEqual(await page.locator(`${THREAD} .text`).allTextContents(), ['root', 'kept']);
});

test('a link to a message has a preview for its readers, which follows edits, deletion and loss of access', async () => {
  const privately = async (name, memberIds) => {
    const {
      channel: { channelId },
    } = await root.call('CreatePrivateChannel', { name, memberIds }, RETRY);
    await root.send({ channelId, text: `the **${name}** plan` });
    return channelId;
  };
  const [shared, secret] = [await privately('shared', ['ann']), await privately('secret', [])];
  await create('links');
  const linkTo = (place) => ({ text: `see ${team.url}#${place}` });
  await store('links', [
    { text: 'nearby' },
    linkTo(`${shared}/1`),
    linkTo(`${secret}/1`),
    linkTo(`pv${'0'.repeat(32)}/1`),
    linkTo('links/1'),
    linkTo('late/1/thread/3'),
  ]);
  await go('links');
  const preview = (sequence, hasText) => row(sequence).locator('.link-preview', { hasText });
  await preview(2, /root.*shared · .*the shared plan/).waitFor(); // the highest link is read last
  await preview(6, /#late · .*r0/).waitFor();
  const below = (sequence) =>
    row(sequence)
      .locator('.text + *')
      .evaluate((box) => box.outerHTML);
  assert.deepEqual([await below(3), await below(4)], ['<div></div>', '<div></div>']);
  assert.deepEqual(await findings(page, '#messages'), []);
  await store('links', [{ kind: 'EDIT', targetSequence: 1, text: 'changed' }]);
  await preview(5, 'changed').waitFor();
  await store('links', [{ kind: 'DELETE', targetSequence: 1 }]);
  await preview(5).waitFor({ state: 'detached' });
  await store(shared, [{ kind: 'EDIT', targetSequence: 1, text: 'plan B' }, { text: 'see above' }]);
  await preview(2, 'plan B').waitFor();
  await root.call('RemoveChannelMember', { channelId: shared, userId: 'ann' }, RETRY);
  await preview(2).waitFor({ state: 'detached' });
  await preview(6).click();
  await see(`${THREAD} .is-marked`, 'r0');
});

test('a shared message stands once: the link in its heading has no preview', async () => {
  await create('sharing');
  await store('sharing', [{ text: `> **[Bob](${team.url}#linked/1)**\n> old 0, unlike ${team.url}#linked/2` }]);
  await go('sharing');
  await row(1).locator('.link-preview', { hasText: 'old 1' }).waitFor();
  await store('sharing', [{ text: `${team.url}#linked/1` }]);
  await row(2).locator('.link-preview', { hasText: 'old 0' }).waitFor();
  assert.equal(await row(1).locator('.link-preview').count(), 1);
});

test('a message has at most 3 previews, which are read only near the screen', async () => {
  await create('many');
  await store(
    'many',
    times(45, (i) => ({ text: times(4, (k) => `${team.url}#moved/${4 * i + k + 1}`).join(' ') })),
  );
  await ann.call('MarkRead', { channelId: 'many', sequence: 45 }, RETRY);
  await go('many');
  await row(42).locator('.link-preview').nth(2).waitFor();
  await inView(45);
  assert.deepEqual(
    [await row(45).locator('.link-preview').count(), await row(1).locator('.link-preview').count()],
    [3, 0],
  );
  await row(1).scrollIntoViewIfNeeded();
  await row(1).locator('.link-preview', { hasText: 'old 0' }).waitFor();
});

test('an action keeps the name of its author', async () => {
  await create('waving');
  await store('waving', [{ text: 'hello' }, { text: '/me waves' }]);
  await go('waving');
  await row(2).locator('em', { hasText: 'waves' }).waitFor();
  assert.equal(await page.locator('#messages .is-continued').count(), 0);
});

test('the newest message stays in view when a label makes a row taller', async () => {
  await create('labels');
  await store(
    'labels',
    times(40, (i) => ({ text: `m${i}` })),
  );
  await ann.call('MarkRead', { channelId: 'labels', sequence: 40 }, RETRY);
  await ann.call('SetPinned', { channelId: 'labels', sequence: 39, isPinned: true }, RETRY);
  let release;
  const held = new Promise((done) => {
    release = done;
  });
  await page.routeWebSocket(/\/ws$/, (socket) => {
    const server = socket.connectToServer();
    socket.onMessage(async (frame) => {
      if (frame.includes('ListPins')) await held;
      server.send(frame);
    });
  });
  await go('labels');
  await page.reload();
  await inView(40);
  await see('#people-count', /\d/);
  release();
  await row(39).getByText('Pinned').waitFor();
  await inView(40);
});
