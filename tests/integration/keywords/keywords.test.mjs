// A person's keywords, and whom a message that has one notifies by push and through the watch of their channels.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { patternOf } from '../../../web/keywords/match.js';
import { until } from '../lib/cluster.mjs';
import { openStream } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { Pushing } from '../push/pushing.mjs';
import { CASES } from './cases.mjs';

let pushing;
let bob;
let cy;

const byAnn = (method, request) => pushing.team.call(pushing.ann, method, request);
const setWords = (person, words) => person.call('SetNotifications', { settings: { keywords: { words } } });
const wordsOf = async (person) => (await person.call('GetNotifications', {})).settings.keywords?.words;

// Pushes that different people have caused may come in any order, so settle() alone could miss one.
const pushed = ({ device }, body) => until(body, () => device.pushes.some(({ json }) => json.body === body));

// Nothing is pushed until `act` has ended.
async function duringDelay(act) {
  await pushing.reload({ delay: '10m' });
  await act();
  await pushing.reload();
}

// `hitIn(channelId)` is the sequence that the watch has last reported there.
async function watch(t, session, more) {
  const { team } = pushing;
  const request = { joinedOnly: true, badgesOnly: true, ...more };
  const stream = await openStream(team, 'ws', team.cluster.nodes[0], session, 'WatchChannels', request);
  t.after(() => stream.close());
  await stream.complete();
  const hitIn = (channelId) => stream.list.get(channelId)?.keywordSequence;
  return {
    hitIn,
    shows: (channelId) => stream.until(channelId, () => stream.list.has(channelId)),
    reports: (channelId, sequence) => stream.until(`the hit ${sequence}`, () => hitIn(channelId) === sequence),
    counts: (channelId, last) =>
      stream.until(`message ${last}`, () => stream.list.get(channelId)?.channel.lastSequence === last),
  };
}

before(async () => {
  pushing = await Pushing.start(1);
  bob = await pushing.person('bob');
  cy = await pushing.person('cy');
});
after(() => pushing.destroy());

test('keywords stay unless a request has the field, and JSON has it only while there are any', async () => {
  const set = async (settings, more) => (await bob.call('SetNotifications', { settings, ...more })).settings;
  const stored = await set({ keywords: { words: [' pager ', 'on call', 'pager'] }, language: 'en', isMailOff: true });
  assert.deepEqual([stored.keywords.words, stored.language, stored.isMailOff], [['pager', 'on call'], 'en', true]);
  assert.deepEqual((await set({})).keywords.words, ['pager', 'on call']);
  await set({ language: 'ja', keywords: {} }, { isLanguageSuggestion: true });
  assert.deepEqual([await wordsOf(bob), await wordsOf(cy)], [['pager', 'on call'], undefined]);

  const many = Array.from({ length: 21 }, (_, i) => `${i}`.padEnd(64, 'x'));
  await assert.rejects(setWords(bob, many), /at most 20/);
  for (const word of ['', ' ', 'é'.repeat(33), 'a\nb']) await assert.rejects(setWords(bob, [word]), /1 to 64 bytes/);
  assert.deepEqual(await wordsOf(bob), ['pager', 'on call']);
  await setWords(bob, many.slice(1));

  assert.equal((await set({ keywords: {} })).language, 'en');
  const { json } = await exchange(pushing.team.cluster.nodes[0], '/raftogram.v1.Accounts/GetNotifications', {
    method: 'POST',
    headers: { ...bob.session, 'content-type': 'application/json' },
    body: '{}',
  });
  assert.deepEqual(Object.keys(json.settings), ['isMailOff', 'timeZone', 'hours', 'language']);
});

test('raftogramctl changes the keywords and the other settings apart', async () => {
  const tokenFile = join(pushing.team.cluster.dir, 'token');
  writeFileSync(tokenFile, cy.session.authorization.replace('Bearer ', ''), { mode: 0o600 });
  const run = async (...words) =>
    (await ctl(['-addr', pushing.team.cluster.nodes[0].grpc, '-token-file', tokenFile, 'notifications', ...words]))
      .stdout;
  await run('mail', 'off');
  assert.match(await run('keywords', 'C++', 'on call'), /\noff .*\nKeywords: C\+\+\n +on call\n$/);
  assert.match(await run('mail', 'on'), /\non .*\nKeywords: C/);
  assert.doesNotMatch(await run('keywords', ''), /Keywords/);
});

test('a node and the web UI find the same whole words', async (t) => {
  const watcher = await watch(t, bob.session);
  const rows = CASES.flatMap(([word, having, lacking]) => [
    ...having.map((text) => ({ word, text, has: true })),
    ...lacking.map((text) => ({ word, text, has: false })),
  ]);
  assert.deepEqual(
    rows.filter(({ word, text, has }) => patternOf([word]).test(text) !== has),
    [],
  );
  await bob.call('UnregisterPush', { endpoint: bob.device.subscription.endpoint });
  await setWords(bob, [...new Set(CASES.map(([word]) => word))]);
  for (const row of rows) row.channelId = await pushing.channel(bob);
  const last = await pushing.channel(bob);
  await watcher.shows(last);
  for (const { channelId, text } of rows) await pushing.send(channelId, text);
  for (let i = 0; i < 2; i++) await watcher.reports(last, await pushing.send(last, 'deploy')); // all have had their turn
  assert.deepEqual(
    rows.filter(({ channelId, has }) => (watcher.hitIn(channelId) === '1') !== has),
    [],
  );
  bob.device = await pushing.device(bob.session);
});

test("somebody else's message notifies, also in a thread, and the watcher's own does not hide it", async (t) => {
  await Promise.all([setWords(bob, ['outage']), setWords(cy, ['outage', 'lunch'])]);
  const channelId = await pushing.channel(bob, cy);
  const [his, hers] = [await watch(t, bob.session), await watch(t, cy.session)];
  let first;
  let second;
  await duringDelay(async () => {
    first = await pushing.send(channelId, 'an Outage!');
    second = await pushing.send(channelId, 'my outage', { threadSequence: first, isThreadOnly: true }, bob.session);
    await pushing.send(channelId, 'nothing');
  });
  await Promise.all([his.reports(channelId, first), hers.reports(channelId, second)]);
  await Promise.all([pushed(cy, 'bob: my outage'), pushed(bob, 'ann: an Outage!')]);
  await pushing.settle(cy); // she may have got the first one too
  assert.deepEqual(await pushing.settle(bob), ['ann: an Outage!']);

  await setWords(cy, ['lunch']);
  await his.reports(channelId, await pushing.send(channelId, 'outage again'));
  await pushed(bob, 'ann: outage again');
  assert.deepEqual([await pushing.settle(bob), await pushing.settle(cy)], [['ann: outage again'], []]);
  assert.equal(hers.hitIn(channelId), second);
});

test('a muted, unjoined or left conversation, an import, an edit and a reaction notify nobody', async (t) => {
  await setWords(bob, ['outage']);
  const { team } = pushing;
  const [muted, unjoined, plain] = [await pushing.channel(bob), await pushing.channel(), await pushing.channel(bob)];
  await bob.call('SetChannelSettings', { channelId: muted, notify: 'NONE' });
  const { channelId: secret } = (await byAnn('CreatePrivateChannel', { name: 'Secret', memberIds: ['bob'] })).channel;
  await team.call(team.root, 'ImportChannel', { sourceKey: 'old', channelId: 'old' });
  await bob.call('JoinChannel', { channelId: 'old' });
  const watcher = await watch(t, bob.session);
  const payload = Buffer.from('outage');
  await team.call(team.root, 'ImportMessages', {
    channelId: 'old',
    messages: [{ sourceKey: 'm', authorId: 'ann', timestampUnixMs: Date.now() - 1000, payload }],
  });
  await byAnn('RemoveChannelMember', { channelId: secret, userId: 'bob' });
  for (const channelId of [muted, unjoined, secret]) await pushing.send(channelId, 'outage');
  const targetSequence = await pushing.send(plain, 'fine');
  await watcher.counts(plain, targetSequence);
  for (const kind of ['EDIT', 'REACTION']) await pushing.send(plain, 'outage', { kind, targetSequence });
  assert.deepEqual(await pushing.settle(bob), []);

  const last = await pushing.channel(bob);
  await watcher.shows(last);
  await watcher.reports(last, await pushing.send(last, 'outage'));
  assert.deepEqual([muted, unjoined, secret, plain, 'old'].filter(watcher.hitIn), []);
  assert.deepEqual(await pushing.settle(bob), ['ann: outage']);
});

test('what is read or deleted during the delay is not pushed, and nothing is during "do not disturb"', async () => {
  await setWords(bob, ['outage']);
  const [read, changed] = [await pushing.channel(bob), await pushing.channel(bob)];
  await duringDelay(async () => {
    await bob.call('MarkRead', { channelId: read, sequence: await pushing.send(read, 'outage') });
    await pushing.send(changed, 'first outage');
    await pushing.send(changed, '', { kind: 'DELETE', targetSequence: await pushing.send(changed, 'second outage') });
  });
  assert.deepEqual(await pushing.settle(bob), ['ann: first outage']);
  await bob.call('SetStatus', { isQuiet: true });
  await pushing.send(read, 'outage');
  await pushing.settle(cy);
  await bob.call('SetStatus', {});
  assert.deepEqual(await pushing.settle(bob), []);
});

test('whoever watches for somebody else learns nothing of their keywords', async (t) => {
  await setWords(bob, ['outage']);
  const channelId = await pushing.channel(bob);
  const bridge = await pushing.team.addBot('bridge', ['bridge']);
  const [own, other] = [await watch(t, bob.session), await watch(t, bridge, { readerId: 'bob' })];
  await own.reports(channelId, await pushing.send(channelId, 'outage'));
  await other.counts(channelId, await pushing.send(channelId, 'more'));
  assert.equal(other.hitIn(channelId), undefined);
});

test('a node follows more changes of keywords than it remembers', async (t) => {
  const channelId = await pushing.channel(bob);
  const watcher = await watch(t, bob.session);
  await setWords(bob, ['early']);
  for (let i = 0; i < 130; i++) await setWords(cy, [`word${i}`]);
  await watcher.reports(channelId, await pushing.send(channelId, 'early'));
});
