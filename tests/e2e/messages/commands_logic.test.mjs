// What counts as a command, and whom typed names mean. These tests need no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import '../lib/fake_dom.mjs';
import { CommandRunner } from '../../../web/compose/command_runner.js';
import { addressed } from '../../../web/compose/typed_mentions.js';
import { directory } from '../../../web/people/directory.js';

const USERS = Object.entries({
  bob: 'Bob Baker',
  bs: 'Bob Smith',
  sam: 'Sam Jones',
  'sam-taylor': 'Sam Taylor',
  st: 'Sam Taylor',
  ez: 'Émile Zola',
  mark: 'Mark Twain',
  ml: 'Mark Long',
  ma: 'Mary Ann',
  mas: 'Mary Ann Smith',
  j: 'Jay',
}).map(([userId, displayName]) => ({ userId, displayName, isErased: false }));
globalThis.requestAnimationFrame ??= () => 0;
directory.learn(USERS);
directory.search = async () => ({ users: USERS, hasMore: false });

test('a whole name becomes the id of the one account that has it', async () => {
  for (const [written, text] of Object.entries({
    '@Bob Smith, hi': '@bs, hi',
    'hi @bob.smith.': 'hi @bs.',
    "@Bob Baker's and **@emile.zola**": "@bob's and **@ez**",
    '@Émile Zola': '@ez',
    '@Mary Ann Smith @Mary Ann is': '@mas @ma is',
    '@bob can you': '@bob can you',
    '@sam-taylor': '@sam-taylor',
    'at @5pm': 'at @5pm',
    '`@Bob Smith` a@bob.smith \\@Bob Smith\n> @Bob Smith': '`@Bob Smith` a@bob.smith \\@Bob Smith\n> @Bob Smith',
  }))
    assert.deepEqual(await addressed(written), { content: { text }, doubts: [] }, written);
});

test('a name in doubt notifies nobody, and the others still do', async () => {
  for (const typed of ['@Sam Taylor', '@sam.taylor', '@bob.jones', '@mark long', '@Jürgen', '@nobody']) {
    const text = `${typed} and @ez`;
    assert.deepEqual(await addressed(text), {
      content: { text, mentioned: { userIds: ['ez'], isEveryone: false } },
      doubts: [typed],
    });
  }
});

test('@here is marked as such, unless the text also has @channel', async () => {
  assert.deepEqual((await addressed('@here @Bob Smith')).content.mentioned, {
    userIds: ['bs'],
    isEveryone: true,
    isHere: true,
  });
  for (const text of ['@here @channel', '`@here`', '@here/path'])
    assert.deepEqual((await addressed(text)).content, { text });
});

test('a pasted log that repeats a name looks it up once', async (t) => {
  const search = t.mock.method(directory, 'search');
  const { content, doubts } = await addressed(`${'@Override public\n'.repeat(150)}@bs`);
  assert.deepEqual([doubts, content.mentioned.userIds], [['@Override'], ['bs']]);
  assert.equal(search.mock.callCount(), 2);
});

test('mentions beyond the 64th are reported, and a later @here still counts', async () => {
  const userIds = Array.from({ length: 66 }, (_, i) => `user${i}`);
  directory.learn(userIds.map((userId) => ({ userId, displayName: userId, isErased: false })));
  const { content, doubts } = await addressed(`${userIds.map((userId) => `@${userId},`).join(' ')} @user0, @here`);
  assert.deepEqual(doubts, ['@user64', '@user65']);
  assert.deepEqual(content.mentioned, { userIds: userIds.slice(0, 64), isEveryone: true, isHere: true });
});

test('without the list of accounts, a whole name is resolved from the known ones, or is in doubt', async (t) => {
  t.mock.method(directory, 'search', () =>
    Promise.reject(Object.assign(new Error(''), { code: 7, reason: 'FORBIDDEN' })),
  );
  directory.learn(
    [
      ['kim', 'Kim Lee', false],
      ['kp', 'Kim Park', false],
      ['kw', 'Kim Wu', true],
    ].map(([userId, displayName, isNameShared]) => ({ userId, displayName, isNameShared, isErased: false })),
  );
  for (const [written, text] of Object.entries({
    '@Kim Park, hi': '@kp, hi',
    '@Kim Lee, hi': '@kim, hi',
    '@kim.park hi': '@kp hi',
    '@kim Can you': '@kim Can you',
    '@Kim can you': '@Kim can you',
    "@Kim I'm here": "@Kim I'm here",
  }))
    assert.deepEqual(await addressed(written), { content: { text }, doubts: [] }, written);
  for (const text of ['@Kim Smith', '@Kim Wu', '@Kim Park Jones', '@kim.smith']) {
    assert.deepEqual(await addressed(text), {
      content: { text, mentioned: { userIds: [], isEveryone: false } },
      doubts: [text],
    });
  }
});

test('/dm takes every leading name for a recipient, up to a colon', async () => {
  for (const [written, expected] of Object.entries({
    '@bob @ez': ['bob ez'],
    '@Bob Smith, @ez and @j': ['bs ez j'],
    '@bob: @ez is late': ['bob', '@ez is late'],
    '@bob @bob hi': ['bob', 'hi'],
    '@bob @5pm then': ['bob', '@5pm then'],
    '@bob and you?': ['bob', 'and you?'],
    '@bob @nobody hi': [],
  })) {
    const done = [];
    const call = async (_, { userIds }) => ({ channel: { channelId: String(done.push(userIds.join(' '))) } });
    const parts = {
      login: { subject: 'ann' },
      client: { call },
      channels: { add() {} },
      send: ({ text }) => done.push(text),
    };
    await new CommandRunner(parts).enter(`/dm ${written}`, {
      ask() {},
      tell() {},
      clear() {},
      isStillOpen: () => false,
    });
    assert.deepEqual(done, expected, written);
  }
});

async function enter(text, { subject = 'ann', ...place } = {}) {
  const done = [];
  const refuse = () => Promise.reject(Object.assign(new Error(''), { reason: 'FORBIDDEN' }));
  const parts = { login: { subject }, client: { call: refuse }, details: { setTopic: refuse }, search: { open() {} } };
  const note = (what) => (words) => done.push(`${what}: ${words}`);
  await new CommandRunner(parts).enter(text, {
    post: note('post'),
    clear: note('clear'),
    tell: note('tell'),
    ask: note('ask'),
    ...place,
  });
  return done.filter((line) => !line.startsWith('ask: Running')).join('\n');
}

test('a path is text, and an unknown command asks', async () => {
  for (const text of [
    '/etc/hosts is odd',
    '/dm/x',
    '/me.txt',
    '// note',
    '/ or not',
    'a /dm',
    '//todo',
    '\\n',
    '\\\\me\\share',
  ])
    assert.equal(await enter(text), `post: ${text}`);
  for (const text of ['/dn @bob secret', '/tmp', '/ dm @bob secret', '//dm @bob secret', '\\dm @bob secret'])
    assert.match(await enter(text), /^ask: .* is not a command[^\n]*$/);
  assert.equal(await enter(' /ME waves', { isInThread: true, hasFiles: true }), 'post: /me waves');
  assert.equal(await enter('/shrug'), 'post: ¯\\_(ツ)_/¯');
});

test('a command that cannot run says why, posts nothing and keeps its text', async () => {
  for (const [text, why, place] of [
    ['/dm @bob secret', 'permission'],
    ['\n  /DM @bob secret', 'permission'],
    ['/msg@bob secret', 'permission'],
    ['/topic x', 'permission'],
    ['/dm @bob secret', 'login', { subject: '' }],
    ['/dm @bob secret', 'files', { hasFiles: true }],
    ['/leave', 'thread', { isInThread: true }],
    ['/dm bob secret', 'Name the person'],
    ['/dm @Sam Taylor secret', 'not clear'],
    ['/dm @Bob Jones secret', 'not clear'],
    ['/leave me alone', 'Nothing may follow'],
    ['/topic', 'Type it as'],
    ['/invite @bob to lunch', 'only people'],
    ['/search x', 'loaded'],
  ])
    assert.match(await enter(text, place), new RegExp(`^tell: [^\n]*${why}[^\n]*Nothing was posted.$`), text);
});
