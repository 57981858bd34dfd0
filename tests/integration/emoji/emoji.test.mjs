// Custom emoji: the methods, the images over HTTP, Slack's API, raftogramctl and the imports.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, cpSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { callOn, outcomeOf } from '../lib/accounts.mjs';
import { exchange } from '../lib/http.mjs';
import { blackPng, blinkingGif } from '../lib/images.mjs';
import { Target, said, skipped, writeFolder, writeMattermost } from '../lib/imports.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { callSlack } from '../lib/slack.mjs';
import { WsClient } from '../lib/websocket.mjs';

const [PNG, GIF] = [blackPng(512, 512), blinkingGif()];
const padded = (size) => Buffer.concat([PNG], size);
const LARGE = padded((256 << 10) + 1);
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';

let target;
let team;
let node;
let ann;
let bob;

before(async () => {
  target = await Target.start({ size: 1, extra: 'slack: {enabled: true}' });
  ({ team } = target);
  [node] = team.cluster.nodes;
  [ann, bob] = [await team.join('ann'), await team.join('bob')];
});
after(() => target?.stop());

const call = (caller, method, request) => team.grpc(node, caller, method, request);
const set = async (name, content = PNG, caller = ann) =>
  (await call(caller, 'SetEmoji', { name, [typeof content === 'string' ? 'aliasOf' : 'image']: content })).emoji;
const list = async (request) =>
  (await call(bob, 'ListEmoji', request)).emoji
    .map(({ name, aliasOf }) => (aliasOf ? `${name}=${aliasOf}` : name))
    .join(' ');

test('the largest image is added over every protocol, and served like a picture', async () => {
  const image = padded(256 << 10);
  for (const name of ['grpc', 'connect', 'ws']) {
    const { emoji } = await team[name](node, ann, 'SetEmoji', {
      name: `${name}+`,
      image: name === 'grpc' ? image : image.toString('base64'),
    });
    assert.deepEqual(emoji, { name: `${name}+`, url: emoji.url, aliasOf: '', creatorId: 'ann' });
    const { bytes, headers } = await exchange(node, emoji.url, { headers: bob });
    assert.ok(bytes.equals(image));
    assert.deepEqual(
      [headers['content-type'], headers['x-content-type-options'], headers['content-security-policy']],
      ['image/png', 'nosniff', "default-src 'none'; sandbox"],
    );
    assert.equal((await exchange(node, emoji.url, { headers: { ...bob, 'if-none-match': headers.etag } })).status, 304);
    assert.equal((await exchange(node, emoji.url)).status, 401);
  }
  for (const rest of ['', 'ws+', 'ws+/0', '%ff/0', `${'a'.repeat(200)}/0`])
    assert.equal((await exchange(node, `/v1/emoji/${rest}`, { headers: bob })).status, 404);
});

test('invalid names and images are refused', async () => {
  for (const name of ['', 'Party', ':a:', 'a b', '了\u3000解', 'a\u202eb', '承'.repeat(21), 'n'.repeat(63)])
    assert.equal(await outcomeOf(set(name)), INVALID, name);
  for (const image of [
    LARGE,
    blackPng(513, 1),
    blackPng(1, 513),
    blinkingGif(512),
    PNG.subarray(0, 12),
    Buffer.from('<svg/>'),
    '',
    'No',
  ]) {
    assert.equal(await outcomeOf(set('bad', image)), INVALID);
  }
  assert.equal(await outcomeOf(call(ann, 'SetEmoji', { name: 'bad', image: PNG, aliasOf: 'tada' })), INVALID);
  assert.equal(await outcomeOf(set('bad', 'bad')), 'NOT_FOUND EMOJI_NOT_FOUND');
  assert.equal(await outcomeOf(call(ann, 'SetAvatar', { image: GIF })), INVALID);
});

test('a full share has the status of a full quota', async () => {
  const eve = await team.join('eve', []);
  for (let i = 0; i < 100; i += 20)
    await Promise.all(Array.from({ length: 20 }, (_, j) => set(`eve${i + j}`, 'tada', eve)));
  assert.equal(await outcomeOf(set('eve', PNG, eve)), 'RESOURCE_EXHAUSTED EMOJI_SHARE_FULL');
});

test('no standard name of the web UI or the node can be taken', async (t) => {
  const rows = Object.values(
    JSON.parse(readFileSync(new URL('../../../web/vendor/emoji/emoji.json', import.meta.url), 'utf8')),
  ).flat();
  const names = rows.flatMap(([, , codes]) => codes.split(' ')).filter((name) => /^[a-z0-9_+-]{1,62}$/.test(name));
  const ws = await WsClient.open(node.http, { headers: team.root });
  t.after(() => ws.close());
  names.push('simple_smile', 'wave_dark_skin_tone', 'skin-tone-2');
  while (names.length > 0) {
    await Promise.all(
      names.splice(0, 32).map(async (name) => {
        assert.equal(
          await outcomeOf(callOn(ws, 'SetEmoji', { name, aliasOf: 'tada' })),
          'ALREADY_EXISTS EMOJI_EXISTS',
          name,
        );
      }),
    );
  }
});

test('aliases go with their target, and an admin reuses the name under another URL', async () => {
  const { url } = await set('p-a');
  assert.deepEqual(
    [(await set('p-b', 'p-a', bob)).url, (await set('p-c', 'p-b')).url, (await set('p-d', 'tada')).url],
    [url, url, ''],
  );
  assert.equal(await list({ query: 'p-' }), 'p-a p-b=p-a p-c=p-a p-d=tada');
  assert.equal(await list({ afterName: 'p-a', limit: 1 }), 'p-b=p-a');
  assert.equal(await list({ names: ['p-d', 'No', 'p-a', 'p-d', 'none'] }), 'p-a p-d=tada');
  for (const limit of [3, 4]) assert.equal((await call(bob, 'ListEmoji', { query: 'p-', limit })).hasMore, limit === 3);
  assert.equal((await call(bob, 'GetEmoji', { name: 'p-c' })).url, url);

  assert.equal(await outcomeOf(call(bob, 'DeleteEmoji', { name: 'p-a' })), FORBIDDEN);
  await call(ann, 'DeleteEmoji', { name: 'p-a' });
  assert.equal(await list({ query: 'p-' }), 'p-d=tada');
  for (const name of ['p-a', 'p-b']) assert.equal(await outcomeOf(set(name)), 'ALREADY_EXISTS EMOJI_NAME_RETIRED');
  assert.equal(
    (await exchange(node, (await set('p-a', GIF, team.root)).url, { headers: bob })).headers['content-type'],
    'image/gif',
  );
  assert.equal((await exchange(node, url, { headers: bob })).status, 404);
});

test('a guest adds none and learns no creator, and an emoji outlives its creator', async () => {
  const gil = await team.join('gil');
  const emoji = await set('gils', PNG, gil);
  await call(team.root, 'SetGuest', { userId: 'gil', isGuest: true });
  assert.equal(await outcomeOf(set('more', PNG, gil)), FORBIDDEN);
  assert.deepEqual((await call(gil, 'ListEmoji', { names: ['gils'] })).emoji, [{ ...emoji, creatorId: '' }]);
  assert.equal((await exchange(node, emoji.url, { headers: gil })).status, 200);
  await call(team.root, 'SetDisabled', { userId: 'gil', isDisabled: true });
  await call(team.root, 'EraseUser', { userId: 'gil', eraseMessages: true });
  assert.equal((await exchange(node, emoji.url, { headers: bob })).status, 200);
});

test("Slack's API lists them, reacts with the longest name, and takes that back after its deletion", async () => {
  const { name, url } = await set('n'.repeat(62));
  await set('thumbs-up', name);
  await call(team.root, 'CreateBot', { userId: 'app', roles: ['member'] });
  const { token } = await call(team.root, 'CreateToken', { userId: 'app', name: 'slack' });
  const slack = (method, request) => callSlack(node, token, method, request);
  const { emoji } = await slack('emoji.list', {});
  assert.deepEqual([new URL(emoji[name]).pathname, emoji['thumbs-up']], [url, `alias:${name}`]);
  assert.equal((await fetch(emoji[name], { headers: { authorization: `Bearer xoxb-${token}` } })).status, 200);
  const item = { channel: 'a', timestamp: (await slack('chat.postMessage', { channel: 'a', text: 'hi' })).ts };
  assert.equal((await slack('reactions.remove', { ...item, name })).error, 'no_reaction');
  for (const each of [name, ':thumbs-up:'])
    assert.equal((await slack('reactions.add', { ...item, name: each })).error, undefined);
  assert.deepEqual(
    (await target.history('a')).slice(-2).map(({ text }) => text),
    [`:${name}:`, ':thumbs-up:'],
  );
  await call(team.root, 'DeleteEmoji', { name });
  assert.equal((await slack('reactions.remove', { ...item, name })).error, undefined);
  assert.equal((await slack('reactions.add', { ...item, name })).error, 'invalid_name');
});

test('raftogramctl imports a folder as people save it, and names what it skips', async () => {
  const good = { 'F-Party Parrot (2).GIF': GIF, 'f-twice.png.png': PNG, 'pack/f-deep': PNG, ':f-colons:.jpg': PNG };
  const bad = {
    'README.txt': 'x',
    'f-empty.png': Buffer.alloc(0),
    'f-large.png': LARGE,
    'pack/f-twice.gif': GIF,
    'tada.png': PNG,
    'why?.png': PNG,
  };
  const dir = writeFolder(target.dir, {
    ...good,
    ...bad,
    '.DS_Store': 1,
    '._f-twice.png': 1,
    'Thumbs.db': 1,
    '__MACOSX/x.png': 1,
  });
  const run = async (...words) => JSON.parse((await target.run(['emoji', ...words, '-o', 'json'])).stdout);
  for (const counts of [
    [4, 0],
    [0, 4],
  ]) {
    const report = await run('import', dir);
    assert.deepEqual(
      [report.added, report.unchanged, ...report.skipped.map(({ file }) => file.slice(dir.length + 1)).sort()],
      [...counts, ...Object.keys(bad)],
    );
  }
  await run('add', ':f-one:', join(dir, 'tada.png'));
  await run('alias', 'f-two', ':f-one:');
  await run('delete', 'f-deep');
  assert.equal(
    (await run('list')).emoji
      .map(({ name }) => name)
      .filter((name) => name.startsWith('f-'))
      .join(' '),
    'f-colons f-one f-party_parrot_2 f-twice f-two',
  );
  assert.match(
    (await target.run(['emoji', 'add', 'big', join(dir, 'f-large.png')], { code: 1 })).stderr,
    /f-large.png: must be at most 256 KiB/,
  );
  await target.run(['emoji', 'import', join(dir, 'tada.png')], { code: 1 });
});

test("Mattermost's come from its export, and one that was deleted here stays so", async () => {
  const path = writeMattermost(target.dir, 'team', { mia: 'mia@example.com' });
  cpSync(
    writeFolder(target.dir, { 'data/emoji/1/image': GIF, 'exported_emoji/2/image': PNG, 'data/emoji/3/image': LARGE }),
    path,
    { recursive: true },
  );
  const images = {
    'M-One': 'emoji/1/image',
    'm-two': 'exported_emoji/2/image',
    'm-large': 'emoji/3/image',
    'm-lost': '../root.token',
    tada: 'emoji/1/image',
  };
  for (const [name, image] of Object.entries(images))
    appendFileSync(join(path, 'import.jsonl'), `\n${JSON.stringify({ type: 'emoji', emoji: { name, image } })}`);
  const run = async (...flags) => {
    const report = await target.import(path, flags, { format: 'mattermost' });
    return [report.emoji, skipped(report, /^custom emoji/), await list({ query: 'm-' })];
  };
  assert.deepEqual(
    [await run('-dry-run'), await run()],
    [
      [2, 3, ''],
      [2, 3, 'm-one m-two'],
    ],
  );
  await call(team.root, 'DeleteEmoji', { name: 'm-two' });
  assert.deepEqual(await run(), [1, 4, 'm-one']);
});

test("a later run with a token brings Slack's, and names each one that it skips", async (t) => {
  const authorized = new Set();
  const server = createServer(({ url, headers }, response) => {
    if (headers.authorization) authorized.add(url);
    const body = {
      '/gif': GIF,
      '/signed': GIF,
      '/large': LARGE,
      '/page': '<html>',
      '/api/emoji.list': JSON.stringify(
        headers.authorization === 'Bearer right' ? { ok: true, emoji } : { ok: false, error: 'missing_scope' },
      ),
    }[url];
    if (url === '/moved') response.writeHead(302, { location: '/signed' }).end();
    else response.writeHead(body ? 200 : 404).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const origin = `http://127.0.0.1:${server.address().port}`;
  const bad = {
    'sl-large': `${origin}/large`,
    'sl-page': `${origin}/page`,
    'sl-gone': `${origin}/gone`,
    'sl-foreign': `${origin.replace('127.0.0.1', 'localhost')}/gif`,
    "it's": `${origin}/gif`,
    parrot: `${origin}/gif`,
    'sl-orphan': 'alias:sl-large',
    'sl-loop': 'alias:sl-loop',
    'sl-null': null,
  };
  const emoji = {
    'sl-c': 'alias:sl-b',
    'sl-b': 'alias:sl-a',
    'sl-a': `${origin}/moved`,
    'sl-ok': "alias:it's",
    承知しました: `${origin}/gif`,
    'sl-yes': 'alias:+1',
    ...bad,
  };
  const text = 'go :sl-a: :party_-_parrot_::a_-_b_: (:a_-_b_:) _so :a_-_b_: on_ :_it_:s\na:b_c_:d 12:30:45';
  const path = target.slack({ users: ['sam'], channels: { fun: { messages: [said('sam', 0, text)] } } });
  const flags = (token) => ['-files-origin', origin, '-files-token-file', saveSecret(target.dir, 'slack.token', token)];

  assert.match((await target.run(['import', 'slack', path])).stdout, /Custom emoji .* need -files-token-file/);
  assert.deepEqual(await target.texts('fun'), [text]);
  assert.equal((await target.import(path, flags('wrong'))).skipped[0].example, 'missing_scope');
  const { stdout, stderr } = await target.run(['import', 'slack', path, '-o', 'json', ...flags('right')]);
  const report = JSON.parse(stdout);
  assert.equal(await list({ query: 'sl-' }), 'sl-a sl-b=sl-a sl-c=sl-a sl-ok sl-yes=+1');
  assert.deepEqual([...stderr.matchAll(/:(\S+): is skipped/g)].map(([, name]) => name).sort(), Object.keys(bad).sort());
  assert.deepEqual(
    [report.emoji, skipped(report, /^custom emoji/), skipped(report, /256 KiB/), [...authorized]],
    [6, 9, 1, ['/api/emoji.list', '/moved', '/gif', '/large', '/page', '/gone']],
  );
  assert.deepEqual(await target.import(path, flags('right')), report);
  const [{ url }] = (await call(bob, 'ListEmoji', { names: ['承知しました'] })).emoji;
  assert.ok((await exchange(node, url, { headers: bob })).bytes.equals(GIF));
});
