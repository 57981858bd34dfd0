// Every kind of message, in every place that shows messages. Add a new kind to KINDS, and a new place to PLACES.
// Long: it opens each place with all kinds.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { actions, addApp, button, section } from '../lib/block_kit.mjs';
import { shot } from '../lib/browser.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { searchMessages } from '../lib/sidebar.mjs';
import { previewOf } from '../lib/site.mjs';

const scene = office();
const channelId = 'kinds';
const NEVER = /withdrawn|first try|for notifications|\*not marked|<www|\|the|\/me /;
let app, hookUrl, forwardUrl;

const send = async (client, fields) => (await client.call('SendMessage', { channelId, ...fields }, RETRY)).sequence;
const post = (layout, place) => send(app, { layout: JSON.stringify(layout), ...place });

/** Sends a message, and then what is about it. */
async function changed(fields, ...changes) {
  const targetSequence = await send(scene.bob, fields);
  for (const change of changes) await send(scene.bob, { targetSequence, ...change });
  return targetSequence;
}

async function withFile(name, fields, durationMs) {
  const { fileId } = await scene.bob.upload({ channelId, name, data: 'x', durationMs });
  return send(scene.bob, { fileIds: [fileId], ...fields });
}

// `words` are shown everywhere. `whole` is added wherever a message is not shortened.
const BY_PEOPLE = {
  plain: { send: (place) => send(scene.bob, { text: 'just words', ...place }), words: [/just words/] },
  markup: {
    send: (place) => send(scene.bob, { text: '**bold**, [the plan](https://plan.example/) :tada:', ...place }),
    words: [/bold\**, \[?the plan/, /plan\.example/, /🎉/],
  },
  edited: {
    send: (place) => changed({ text: 'first try', ...place }, { kind: 'EDIT', text: 'second thoughts' }),
    words: [/second thoughts/],
    whole: [/edited/i],
  },
  moderated: {
    async send(place) {
      const targetSequence = await send(scene.bob, { text: 'withdrawn', ...place });
      await send(scene.root, { kind: 'EDIT', targetSequence, text: 'toned down' });
      return targetSequence;
    },
    words: [/toned down/, /edited by\W*root/i],
  },
  action: { send: (place) => send(scene.bob, { text: '/me waves', ...place }), words: [/waves/] },
  reactions: {
    send: (place) => changed({ text: 'well done', ...place }, { kind: 'REACTION', text: '👏' }),
    words: [/well done/],
    whole: [/👏/],
  },
  poll: {
    send: (place) => changed({ text: '📊 Lunch?\n1️⃣ Soup\n2️⃣ Rice', ...place }, { kind: 'REACTION', text: '2️⃣' }),
    words: [/Lunch\?.*Soup.*Rice/s],
    whole: [/Soup\W*0.*Rice\W*1\D*bob/s, /Several choices/],
  },
  file: { send: (place) => withFile('minutes.pdf', place), words: [/minutes\.pdf/] },
  log: { send: (place) => withFile('api.log', place), words: [/api\.log/] },
  voice: { send: (place) => withFile('voice.m4a', place, 67000), words: [/Voice message\W*1\\?:07/] },
  'file with text': {
    send: (place) => withFile('budget.pdf', { text: 'the numbers', ...place }),
    words: [/the numbers/, /budget\.pdf/],
  },
  data: { send: (place) => send(scene.bob, { payload: '/wD+', ...place }), words: [/Data for a program \(3.B\)/] },
  empty: { send: (place) => send(scene.bob, { text: '', ...place }), words: [/An empty message/] },
  'link preview': {
    send: (place) => {
      const url = 'https://notes.example/7';
      return send(scene.bob, { text: `read ${url}`, linkPreviews: [previewOf(url, 'The outage')], ...place });
    },
    words: [/read/, /notes\.example/, /The outage/, /What went wrong/],
  },
  'removed link preview': {
    send: (place) => {
      const text = 'https://notes.example/8';
      return changed({ text, linkPreviews: [previewOf(text, 'withdrawn')], ...place }, { kind: 'EDIT', text });
    },
    words: [/notes\.example\/8/],
  },
  forward: {
    send: (place) => send(scene.bob, { text: `look\n[Forwarded message](${forwardUrl})`, ...place }),
    words: [/look/, /said elsewhere/],
  },
};
const BY_APPS = {
  blocks: {
    send: (place) =>
      post({ text: 'for notifications', blocks: [section('*not* marked'), actions(button('Ship'))] }, place),
    words: [/not\** marked/, /Ship/],
  },
  'only buttons': { send: (place) => post({ blocks: [actions(button('Approve'))] }, place), words: [/Approve/] },
  'plain buttons': {
    send: (place) => send(app, { text: 'Ready?', buttons: [{ actionId: 'go', label: 'Launch' }], ...place }),
    words: [/Ready\?/, /Launch/],
  },
  'unknown block': {
    send: (place) => post({ text: 'Lift is out', blocks: [section('Notice'), { type: 'hologram' }] }, place),
    words: [/Lift is out/, /Notice/],
  },
  'unknown rich text': {
    send: (place) => {
      const elements = [{ type: 'rich_text_spoiler', elements: [{ type: 'text', text: 'the butler' }] }];
      return post({ text: 'A spoiler', blocks: [{ type: 'rich_text', elements }] }, place);
    },
    words: [/A spoiler/, /the butler/],
  },
  'links without a scheme': {
    send: (place) => {
      const markdown = { type: 'markdown', text: '<www.example.org/map|the map>' };
      return post({ blocks: [section('<www.example.org/menu|the menu> <bar.example|the bar>'), markdown] }, place);
    },
    words: [/the menu/, /the bar/, /the map/],
  },
  attachments: {
    send: (place) => {
      const attachment = { title: 'Build 7', fallback: 'It is green', blocks: [{ type: 'hologram' }] };
      return post({ text: '2 *times* 3', mrkdwn: false, attachments: [attachment] }, place);
    },
    words: [/2 \\?\*times\\?\* 3/, /Build 7/, /It is green/],
  },
  alias: { send: (place) => post({ text: 'Beep', username: 'Robby' }, place), words: [/as\W*Robby/, /Beep/] },
  streamed: {
    async send(place) {
      const sequence = await send(app, { text: 'Out of ', isStreaming: true, ...place });
      await app.call('StopStream', { channelId, sequence, text: 'paper' }, RETRY);
      return sequence;
    },
    words: [/Out of paper/],
  },
  growing: {
    send: () => send(app, { text: 'Let me think', isStreaming: true }),
    words: [/Let me think/],
    isNoReply: true,
  },
};
const KINDS = {
  ...BY_PEOPLE,
  ...BY_APPS,
  webhook: {
    async send() {
      await fetch(hookUrl, { method: 'POST', body: JSON.stringify({ text: '<www.example.org/log|the log>' }) });
      return (await scene.bob.call('ReadHistory', { channelId }, RETRY)).messages.at(-1).sequence;
    },
    words: [/the log/],
    isNoReply: true,
  },
};

const ALL = Object.keys(KINDS);
const REPLIES = ALL.filter((kind) => !KINDS[kind].isNoReply);
let root;

const textsOf = (page, selector) => page.locator(selector).allTextContents();
const go = (page, address) => page.evaluate((hash) => window.location.assign(hash), address);

async function saveMarkdown(page) {
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save', '#markdown-dialog')]);
  return readFileSync(await download.path(), 'utf8').split(/^##+ /m);
}

const searchFor = (query, kinds) => ({
  kinds: kinds.filter((kind) => !['data', 'empty', 'only buttons'].includes(kind)), // these have no words to find
  async open(page) {
    await searchMessages(page, `${query} in:${channelId}`);
    return () => textsOf(page, '#search-hits > li');
  },
});

async function openUnread(page, name) {
  await page.click('#unread-button');
  const group = page.getByRole('group', { name: `#${name}`, exact: true });
  await group.getByRole('button', { name: 'Show more' }).click();
  return group;
}

// `open` resolves to a function that reads the text of each message there.
const PLACES = {
  // First, while the messages are unread.
  Unread: {
    isWhole: true,
    async open(page) {
      const group = await openUnread(page, channelId);
      return () => textsOf(group, '.message');
    },
  },
  'previews in Unread': {
    async open(page) {
      const group = await openUnread(page, 'links');
      return () => textsOf(group, 'a.link-preview');
    },
  },
  'the inbox': {
    kinds: REPLIES,
    async open(page) {
      await page.click('#inbox-button');
      return () => textsOf(page, '#list-items > li');
    },
  },
  'the channel': {
    isWhole: true,
    async open(page) {
      await go(page, `#${channelId}`);
      return () => textsOf(page, '#messages > .message');
    },
  },
  'a thread': {
    isWhole: true,
    kinds: REPLIES,
    async open(page) {
      await go(page, `#${channelId}/${root}/thread`);
      return () => textsOf(page, '#thread-messages > .message');
    },
  },
  "a search of people's messages": searchFor('from:bob', Object.keys(BY_PEOPLE)),
  "a search of apps' messages": searchFor('from:desk', Object.keys(BY_APPS)),
  "a search of webhooks' messages": searchFor('log', ['webhook']),
  pins: {
    async open(page) {
      await go(page, `#${channelId}`);
      await openDetails(page, /^Pin/);
      return () => textsOf(page, '#pin-list > li');
    },
  },
  'saved messages': {
    async open(page) {
      await page.click('#saved-button');
      return () => textsOf(page, '#list-items > li');
    },
  },
  previews: {
    async open(page) {
      await go(page, '#links');
      return () => textsOf(page, '#messages a.link-preview');
    },
  },
  'saved Markdown': {
    isWhole: true,
    async open(page) {
      await go(page, `#${channelId}`);
      await openDetails(page);
      await page.locator('#details-dialog .row-button', { hasText: 'Save as Markdown' }).click();
      const parts = await saveMarkdown(page);
      return () => parts;
    },
  },
};

test('every kind of message is sent', async () => {
  const { root: admin, ann, bob } = scene;
  app = await addApp(scene, {});
  await admin.call('SetLinkPreviews', { isEnabled: true }, RETRY);
  for (const id of [channelId, 'links', 'elsewhere']) await scene.channel(id);
  const { path } = await admin.call('CreateIncomingHook', { channelId, name: 'ci' }, RETRY);
  hookUrl = new URL(path, scene.team.url);
  const original = await send(bob, { channelId: 'elsewhere', text: 'said elsewhere' });
  forwardUrl = `${scene.team.url}?forward=${bob.clusterId.slice(0, 8)}#elsewhere/${original}`;

  // Each is a reply to Ann, which puts it into her inbox.
  const question = await send(ann, { text: 'What is there?' });
  for (const kind of ALL) {
    const sequence = await KINDS[kind].send({ targetSequence: question });
    await admin.call('SetPinned', { channelId, sequence, isPinned: true }, RETRY);
    await ann.call('SetPreference', { key: `web.saved/${sequence}/${channelId}`, value: '1' }, RETRY);
    await send(bob, { channelId: 'links', text: `${scene.team.url}#${channelId}/${sequence}` });
  }
  await changed({ text: 'withdrawn', targetSequence: question }, { kind: 'DELETE' });
  root = await send(bob, { text: 'Once more' });
  for (const kind of REPLIES) await KINDS[kind].send({ targetSequence: root, inThread: true });
  await changed({ text: 'withdrawn', targetSequence: root, inThread: true }, { kind: 'DELETE' });
});

for (const [place, { open, isWhole, kinds = ALL }] of Object.entries(PLACES)) {
  test(`each kind shows its content in ${place}`, async () => {
    const page = await scene.open(scene.ann, '#general', { viewport: { width: 1280, height: 4000 } });
    await see(page, '#timeline[aria-busy=false]');
    const read = await open(page);
    let [texts, missing] = [[], kinds];
    const isShown = (kind) => {
      const { words, whole = [] } = KINDS[kind];
      return texts.some((text) => [...words, ...(isWhole ? whole : [])].every((pattern) => pattern.test(text)));
    };
    await until(
      `every kind in ${place}`,
      async () => {
        texts = await read();
        missing = kinds.filter((kind) => !isShown(kind));
        return missing.length === 0;
      },
      { every: 250 },
    ).catch((error) => assert.deepEqual(missing, [], `${missing}: ${error.message} ${JSON.stringify(texts)}`));
    assert.doesNotMatch(texts.join('\n'), NEVER);
    await shot(page, `every-kind-in-${place.replace(/\W+/g, '-')}`);
  });
}
