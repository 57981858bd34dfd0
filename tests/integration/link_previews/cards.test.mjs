// The link previews that messages carry. No test here fetches anything.
import assert from 'node:assert/strict';
import { finished } from 'node:stream/promises';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { openStream } from '../lib/conversations.mjs';
import { blackPng, chunk } from '../lib/images.mjs';
import { grpc } from '../lib/messenger.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const auth = `    talker: {channels: {"*": [read, send]}, conversations: [create]}\n`;
const { team, users, call } = sharedTeam(
  { size: 3, auth, extra: 'search: {enabled: true}', route: { to: 'follower', protocol: 'connect' } },
  async () => {
    for (const name of ['ann', 'bob', 'gia']) await team.join(name, ['talker']);
    await team.call(team.root, 'SetGuest', { userId: 'gia', isGuest: true });
    await turn(true);
  },
);

const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const DISABLED = 'FAILED_PRECONDITION LINK_PREVIEWS_DISABLED';
const [A, B, C, D] = ['a', 'b', 'c', 'd'].map((name) => `https://${name}.example/page`);

/** @param {number} bytes */
function imageOf(bytes) {
  const padding = Buffer.alloc(bytes - blackPng(8, 8, { after: [chunk('prVt')] }).length);
  return blackPng(8, 8, { after: [chunk('prVt', padding)] }).toString('base64');
}
/** @param {string} url @param {object} [more] */
const card = (url, more) => ({ url, title: 'Größe', description: 'd', siteName: 's', image: imageOf(200), ...more });
/** @param {string} url */
const bare = (url) => card(url, { image: '', hasImage: true });
/** @param {boolean} isEnabled */
const turn = (isEnabled) => team.call(team.root, 'SetLinkPreviews', { isEnabled });
/** @param {object} [more] @returns {Promise<string>} */
const createRoom = async (more) =>
  (await call('ann', 'CreatePrivateChannel', { memberIds: ['bob', 'gia'], ...more })).channel.channelId;
/** @param {string} channelId @param {object[]} linkPreviews @param {object} [more] @returns {Promise<string>} */
const send = async (channelId, linkPreviews, more, who = 'ann') =>
  (await call(who, 'SendMessage', { channelId, text: `${A} ${B} ${C} ${D}`, linkPreviews, ...more })).sequence;
/** @param {string} channelId @param {object} [more] @returns {Promise<(object[] | undefined)[]>} */
const historyOf = async (channelId, more, who = 'bob') =>
  (await call(who, 'ReadHistory', { channelId, ...more })).messages.map((/** @type {any} */ m) => m.linkPreviews);

test('every way of sending stores the largest previews, and subscribers on every protocol get them', async (t) => {
  const channelId = await createRoom();
  const urls = [A, B, C].map((url) => url.padEnd(2048, 'x'));
  const texts = { title: 't'.repeat(300), description: 'd'.repeat(500), siteName: 's'.repeat(100) };
  const linkPreviews = urls.map((url) => card(url, { ...texts, image: imageOf(65536) }));
  const message = { channelId, payload: Buffer.from(urls.join(' ')).toString('base64'), linkPreviews };
  await call('ann', 'SendMessage', { ...message, metadata: { order: '1' } });
  await call('ann', 'SendMessages', { messages: [message, { channelId }] });
  await team.ws(team.follower, users.ann, 'SendMessage', message);
  await team.call(users.ann, 'SendMessage', message);
  const publish = team.client(team.leader).messenger.Publish(grpc.Metadata.fromHttp2Headers(users.ann));
  await finished(publish.end({ frame: 1, messages: [message] }).resume());
  const { scheduled } = await call('ann', 'ScheduleMessage', { message, sendUnixMs: Date.now() + 1500 });
  assert.deepEqual(scheduled.message.linkPreviews, linkPreviews);

  const expected = Array(7).fill(linkPreviews).with(2, undefined);
  for (const protocol of ['grpc', 'connect', 'ws']) {
    const stream = await openStream(team, protocol, team.follower, users.gia, 'Subscribe', { channelId });
    t.after(() => stream.close());
    await stream.until('all messages', () => stream.messages.length === expected.length);
    /** @type {any[]} */
    const messages = stream.messages;
    assert.deepEqual(messages[0].metadata, { order: '1' });
    if (protocol === 'grpc') assert.equal(messages[6].linkPreviews[2].url, urls[2]);
    else
      assert.deepEqual(
        messages.map((stored) => stored.linkPreviews),
        expected,
      );
  }
});

test('an invalid preview is refused with its limit, and nothing is stored', async () => {
  const channelId = await createRoom();
  const targetSequence = await send(channelId, []);
  const long = A.padEnd(2049, 'x');
  /** @type {[RegExp, object[], object?][]} */
  const cases = [
    [/at most 3/, [A, B, C, D].map((url) => card(url))],
    [/url of its own/, [card(A), card(A)]],
    [/in the text/, [card('https://other.example/')]],
    [/in the text/, [card('https://a.example')], { text: 'https://a.example.evil.example/' }],
    [/in the text/, [card('https://a.example')], { text: 'https://a.example@evil.example/' }],
    [/in the text/, [card(A)], { text: `${A}s ${A}/more ${A}?q=1` }],
    [/in the text/, [bare(A)], { text: 'no link', kind: 'EDIT', targetSequence }],
    [/http:/, [card('javascript:alert(1)')], { text: 'javascript:alert(1)' }],
    [/http:/, [card('https://')], { text: 'https:// x' }],
    [/http:/, [card(`${A} ${B}`)]],
    [/2048 bytes/, [card(long)], { text: long }],
    [/300 bytes/, [card(A, { title: 'ü'.repeat(151) })]],
    [/500 bytes/, [card(A, { description: 'x'.repeat(501) })]],
    [/100 bytes/, [card(A, { siteName: 'x'.repeat(101) })]],
    [/64 KiB/, [card(A, { image: imageOf(65537) })]],
    [/PNG, JPEG or WebP/, [card(A, { image: Buffer.from('<svg/>').toString('base64') })]],
    [/2048 pixels/, [card(A, { image: blackPng(2049, 1).toString('base64') })]],
    [/only an EDIT can keep/, [bare(A)]],
    [/only a MESSAGE or an EDIT/, [card(A)], { kind: 'REACTION', targetSequence, text: A }],
  ];
  for (const [words, previews, more] of cases) await assert.rejects(send(channelId, previews, more), words);
  const withNul = { channelId, payload: Buffer.from(A), linkPreviews: [card(A, { title: 'a\0b' })] };
  assert.equal(await outcomeOf(team.call(users.ann, 'SendMessages', { messages: [withNul] })), INVALID);
  assert.deepEqual(await historyOf(channelId), [undefined]);

  for (const text of [`(${A}).`, `[x](${A})y`, `<${A}>`, `**${A}**`, `${A}, ${B}`, `${A}。次`, `${A}s ${A}`])
    await send(channelId, [card(A)], { text });
});

test('an edit replaces them all, and lists show the current ones without their images', async () => {
  const channelId = await createRoom();
  const text = `@bob parcel ${A} ${B} ${C}`;
  const targetSequence = await send(channelId, [card(A), card(B)], { text });
  /** @param {object[]} previews @param {object} [more] */
  const edit = (previews, more) => send(channelId, previews, { kind: 'EDIT', targetSequence, text, ...more });
  await edit([card(C), { url: B, hasImage: true, title: 'ignored' }]);
  await edit([bare(A), bare(C)]);
  assert.deepEqual(await historyOf(channelId), [[card(A), card(B)], [card(C), card(B)], [card(C)]]);

  await call('ann', 'SetPinned', { channelId, sequence: targetSequence, isPinned: true });
  const { pins } = await call('bob', 'ListPins', { channelId });
  assert.deepEqual(pins[0].message.linkPreviews, [bare(C)]);
  const { hits } = await until('the index', async () => {
    const page = await call('bob', 'SearchMessages', { query: 'parcel' });
    return !page.isPartial && page;
  });
  assert.deepEqual(hits[0].message.linkPreviews, [bare(C)]);

  await edit([bare(C)], { erasesEarlier: true });
  assert.deepEqual(await historyOf(channelId), [[card(C)], undefined, undefined, [card(C)]]);
  await edit([], { erasesEarlier: true });
  assert.deepEqual(await historyOf(channelId), Array(5).fill(undefined));
});

test('removing a card does not make a mention unread again', async () => {
  const channelId = await createRoom();
  const text = `@bob ${A}`;
  const targetSequence = await send(channelId, [card(A)], { text });
  const mentions = async () =>
    (await call('bob', 'ListUnread', {})).rows.find((/** @type {any} */ row) => row.channelId === channelId).mentions;
  assert.equal(await mentions(), '1');
  await call('bob', 'MarkRead', { channelId, sequence: targetSequence });
  await send(channelId, [], { kind: 'EDIT', targetSequence, text });
  assert.equal(await mentions(), undefined);
});

test('while previews are off, only new ones fail, and a scheduled message goes without them', async (t) => {
  const channelId = await createRoom();
  const first = { clientMessageId: 'first' };
  const targetSequence = await send(channelId, [card(A), card(B)], first);
  const message = { channelId, text: A, linkPreviews: [card(A)] };
  const { scheduled } = await call('ann', 'ScheduleMessage', { message, sendUnixMs: Date.now() + 3_600_000 });
  await turn(false);
  t.after(() => turn(true));
  const edit = { kind: 'EDIT', targetSequence };

  assert.equal(await outcomeOf(send(channelId, [card(A)])), DISABLED);
  assert.equal(await outcomeOf(call('ann', 'SendMessages', { messages: [{ channelId }, message] })), DISABLED);
  assert.equal(await outcomeOf(call('ann', 'ScheduleMessage', { message, sendUnixMs: Date.now() + 60_000 })), DISABLED);
  assert.equal(await outcomeOf(send(channelId, [card(A), card(C)], edit)), DISABLED);
  assert.equal(await outcomeOf(send(channelId, [card(A, { title: 'other' })], edit)), DISABLED);
  assert.equal(await send(channelId, [card(A), card(B)], first), targetSequence);
  await send(channelId, [card(A), bare(B)], edit);
  await send(channelId, [bare(B)], edit);

  const replacesScheduledId = scheduled.scheduledId;
  await call('ann', 'ScheduleMessage', { message, replacesScheduledId, sendUnixMs: Date.now() + 1500 });
  await until('the scheduled message', async () => (await historyOf(channelId)).length === 4);
  assert.deepEqual(await historyOf(channelId), [[card(A), card(B)], [card(A), card(B)], [card(B)], undefined]);
});

test('a guest cannot add a preview, but keeps those from before', async () => {
  await team.join('lea', ['talker']);
  const channelId = await createRoom({ memberIds: ['bob', 'lea'] });
  const targetSequence = await send(channelId, [card(A)], {}, 'lea');
  await team.call(team.root, 'SetGuest', { userId: 'lea', isGuest: true });
  assert.equal(await outcomeOf(send(channelId, [card(A)], {}, 'lea')), 'PERMISSION_DENIED FORBIDDEN');
  await send(channelId, [bare(A)], { kind: 'EDIT', targetSequence }, 'lea');
  assert.deepEqual((await historyOf(channelId)).at(-1), [card(A)]);
});

test('somebody who joins later does not get the previews of an edit of an earlier message', async () => {
  const channelId = await createRoom({ memberIds: [], history: 'SINCE_JOIN' });
  const targetSequence = await send(channelId, []);
  await call('ann', 'AddChannelMembers', { channelId, userIds: ['bob'] });
  await send(channelId, [card(A)], { kind: 'EDIT', targetSequence });
  for (const withoutPreviewImages of [false, true])
    assert.deepEqual(await historyOf(channelId, { withoutPreviewImages }), [undefined, undefined]);
});

test('without their images, 50 large previews fit into one page', async () => {
  const channelId = await createRoom();
  const message = {
    channelId,
    text: `${A} ${B}`,
    linkPreviews: [card(A, { image: imageOf(65536) }), card(B, { image: '' })],
  };
  for (let i = 0; i < 6; i++) await call('ann', 'SendMessages', { messages: Array(10).fill(message) });
  assert.ok((await historyOf(channelId)).length < 50);
  /** @type {[object, number, boolean][]} */
  const reads = [
    [{}, 1, true],
    [{ afterSequence: 10 }, 11, false],
    [{ beforeSequence: 99 }, 11, true],
    [{ beforeSequence: 51 }, 1, false],
  ];
  for (const skipThreads of [false, true]) {
    for (const [cursor, first, hasMore] of reads) {
      const page = await call('bob', 'ReadHistory', {
        channelId,
        limit: 50,
        withoutPreviewImages: true,
        skipThreads,
        ...cursor,
      });
      assert.deepEqual([Number(page.messages[0].sequence), page.messages.length, page.hasMore], [first, 50, hasMore]);
      assert.deepEqual(page.messages[49].linkPreviews, [bare(A), card(B, { image: '' })]);
      assert.equal('scannedSequence' in page, skipThreads && hasMore);
    }
  }
});

test('previews count toward the bytes that retention keeps', async () => {
  const channelId = await createRoom({ retention: { maxBytes: 100_000 } });
  for (let i = 0; i < 3; i++) await send(channelId, [card(A, { image: imageOf(40_000) })]);
  assert.equal((await historyOf(channelId)).length, 2);
});
