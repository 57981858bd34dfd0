// CHATHISTORY, MARKREAD and REDACT over IRC, without logins. irc_queries.test.mjs has their permissions.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';

let cluster;
let api;
let reader;

const call = (method, request) => api.call(api.messenger, method, request);
const numbered = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => `m${from + i}`);
const textsOf = (lines) => lines.filter(({ command }) => command === 'PRIVMSG').map(({ text }) => text);
const byId = (line) => `msgid=${line.tags.msgid}`;
const byTime = (line) => `timestamp=${line.tags.time}`;
const LONG_AGO = 'timestamp=1969-01-01T00:00:00.000Z';
const FAR_AHEAD = 'timestamp=2999-01-01T00:00:00.000Z';

// All entries of one call get the same time, which is later than that of the previous call. An entry is a text, or
// the fields of a message.
async function write(channelId, entries) {
  const messages = entries.map((entry) => {
    const { text = '', ...fields } = typeof entry === 'string' ? { text: entry } : entry;
    return { channelId, authorId: 'bob', payload: Buffer.from(text), ...fields };
  });
  await call('SendMessages', { messages });
  const now = Date.now();
  await until('the next millisecond', () => Date.now() > now, { every: 1 });
}

async function create(channelId, ...batches) {
  await call('CreateChannel', { channelId });
  for (const batch of batches) await write(channelId, batch);
}

// Resolves to the lines inside the batch.
async function history(parameters, client = reader) {
  const [start, ...lines] = await client.ask(`CHATHISTORY ${parameters}`);
  const end = lines.pop();
  const [subcommand, target] = parameters.split(' ');
  const type = subcommand === 'TARGETS' ? ['draft/chathistory-targets'] : ['chathistory', target.toLowerCase()];
  assert.deepEqual([start.command, ...start.params.slice(1)], ['BATCH', ...type], start.raw);
  const id = start.params[0].slice(1);
  assert.deepEqual([end.command, ...end.params], ['BATCH', `-${id}`]);
  for (const line of lines) assert.equal(line.tags.batch, id, line.raw);
  return lines;
}

const texts = async (parameters) => textsOf(await history(parameters));
const brief = async (command, client = reader) =>
  (await client.ask(command)).map((line) => [line.command, ...line.params].join(' '));

before(async () => {
  cluster = await Cluster.start({ size: 1, irc: true });
  await cluster.ready(cluster.nodes[0]);
  api = cluster.client(cluster.nodes[0]);
  reader = await IrcClient.open(cluster.nodes[0].irc, 'alice', { caps: ALL_CAPS });
});

after(async () => {
  reader?.close();
  await cluster.destroy();
});

test('every subcommand selects the same messages by msgid and by time', async () => {
  await create('ten', ...numbered(0, 9).map((text) => [text]));
  const all = await history('LATEST #Ten * 50');
  assert.deepEqual(textsOf(all), numbered(0, 9));
  assert.deepEqual(await texts('latest #ten * 3'), numbered(7, 9));
  for (const [first, second] of [
    [byId, byId],
    [byTime, byTime],
    [byId, byTime],
    [byTime, byId],
  ]) {
    const cases = [
      [`LATEST #ten ${first(all[4])} 50`, 5, 9],
      [`LATEST #ten ${first(all[4])} 2`, 8, 9],
      [`BEFORE #ten ${first(all[6])} 50`, 0, 5],
      [`BEFORE #ten ${first(all[6])} 2`, 4, 5],
      [`BEFORE #ten ${first(all[0])} 2`, 1, 0],
      [`AFTER #ten ${first(all[3])} 50`, 4, 9],
      [`AFTER #ten ${first(all[3])} 3`, 4, 6],
      [`AFTER #ten ${first(all[9])} 3`, 1, 0],
      [`AROUND #ten ${first(all[7])} 1`, 7, 7],
      [`AROUND #ten ${first(all[7])} 3`, 6, 8],
      [`AROUND #ten ${first(all[0])} 4`, 0, 3],
      [`BETWEEN #ten ${first(all[0])} ${second(all[9])} 50`, 1, 8],
      [`BETWEEN #ten ${first(all[9])} ${second(all[0])} 50`, 1, 8],
      [`BETWEEN #ten ${first(all[0])} ${second(all[9])} 3`, 1, 3],
      [`BETWEEN #ten ${first(all[9])} ${second(all[0])} 3`, 6, 8],
      [`BETWEEN #ten ${first(all[4])} ${second(all[4])} 3`, 1, 0],
    ];
    for (const [parameters, from, to] of cases)
      assert.deepEqual(await texts(parameters), numbered(from, to), parameters);
  }
  assert.deepEqual(await texts(`BETWEEN #ten ${FAR_AHEAD} ${LONG_AGO} 2`), numbered(8, 9));
  assert.deepEqual(await texts(`BETWEEN #ten ${LONG_AGO} ${FAR_AHEAD} 2`), numbered(0, 1));
  assert.deepEqual(await texts(`AFTER #ten ${FAR_AHEAD} 2`), []);
  await call('PurgeChannel', { channelId: 'ten', upToSequence: 6 });
  assert.deepEqual(await texts(`AFTER #ten ${byId(all[1])} 2`), numbered(6, 7));
  assert.deepEqual(await texts(`BEFORE #ten ${byId(all[1])} 2`), []);
});

test('paging skips and repeats nothing among messages of the same time', async () => {
  await create('burst', numbered(0, 4), numbered(5, 129), numbered(130, 149));
  assert.equal((await texts('LATEST #burst * 99999999999999999999')).length, 100);
  for (const selector of [byId, byTime]) {
    const older = [];
    for (
      let page = await history('LATEST #burst * 40');
      page.length > 0;
      page = await history(`BEFORE #burst ${selector(page[0])} 40`)
    ) {
      older.unshift(textsOf(page));
    }
    assert.deepEqual(older, [numbered(0, 29), numbered(30, 69), numbered(70, 109), numbered(110, 149)]);
    const newer = [];
    for (
      let page = await history(`AFTER #burst ${LONG_AGO} 60`);
      page.length > 0;
      page = await history(`AFTER #burst ${selector(page.at(-1))} 60`)
    ) {
      newer.push(textsOf(page));
    }
    assert.deepEqual(newer, [numbered(0, 59), numbered(60, 119), numbered(120, 149)]);
  }
});

test('a page has the current texts, and is full however many other entries lie in between', async () => {
  const reactions = (from) => numbered(from, from + 699).map((text) => ({ kind: 'REACTION', targetSequence: 2, text }));
  await create('noisy', ['one', 'two', 'gone', 'three'], reactions(0), ['four'], reactions(700), [
    { kind: 'EDIT', targetSequence: 2, text: 'stale' },
    { kind: 'EDIT', targetSequence: 2, text: 'two\nlines' },
    { kind: 'EDIT', targetSequence: 4, text: 'THREE' },
    { kind: 'DELETE', targetSequence: 3 },
  ]);
  const latest = await history('LATEST #noisy * 3');
  assert.deepEqual(
    latest.map(({ command, text, tags }) => [command, text, 'msgid' in tags]),
    [
      ['PRIVMSG', 'two', true],
      ['PRIVMSG', 'lines', false],
      ['PRIVMSG', 'THREE', true],
      ['PRIVMSG', 'four', true],
    ],
  );
  assert.deepEqual(await texts(`AFTER #noisy ${LONG_AGO} 4`), ['one', 'two', 'lines', 'THREE', 'four']);
});

test('the latest edit is found among more related entries than one response has', async () => {
  const edits = numbered(0, 599).map((text) => ({ kind: 'EDIT', targetSequence: 1, text }));
  await create(
    'edited',
    ['first', 'second', 'third'],
    edits,
    edits.map((edit) => ({ ...edit, targetSequence: 2, text: `${edit.text}!` })),
  );
  assert.deepEqual(await texts('LATEST #edited * 3'), ['m599', 'm599!', 'third']);
});

test('a page that is larger than the socket takes arrives whole, and delays nobody else', async () => {
  const text = `${'x'.repeat(399)} `.repeat(150);
  await create('large', ...Array(10).fill(Array(10).fill(text)));
  const slow = await IrcClient.open(cluster.nodes[0].irc, 'slow', { caps: ALL_CAPS });
  slow.socket.pause();
  slow.send('CHATHISTORY LATEST #large * 100', 'CHATHISTORY LATEST #large * 100');
  assert.equal((await texts('LATEST #large * 1')).join(''), text);
  slow.socket.resume();
  const lines = await slow.sync();
  assert.equal(textsOf(lines).join('').length, 200 * text.length);
  assert.equal(lines.filter(({ tags }) => tags.msgid).length, 200);
  slow.send('CHATHISTORY LATEST #large * 100');
  await slow.next('PRIVMSG');
  slow.close();
});

test('a labeled history is nested in its label, and needs no capability', async () => {
  await create('plain', ['hello']);
  const lines = await reader.ask('@label=x CHATHISTORY LATEST #plain * 5');
  assert.deepEqual(
    lines.filter(({ tags }) => tags.label),
    [lines[0]],
  );
  const batch = lines.find(({ params }) => params[1] === 'chathistory');
  assert.equal(lines.find(({ text }) => text === 'hello').tags.batch, batch.params[0].slice(1));
  const plain = await IrcClient.open(cluster.nodes[0].irc, 'plain');
  assert.deepEqual(
    (await plain.ask('CHATHISTORY LATEST #plain * 5')).map(({ raw }) => raw),
    [':bob!u@raftogram PRIVMSG #plain :hello'],
  );
  plain.close();
});

test('a wrong CHATHISTORY gets the standard reply', async () => {
  await create('one', ['hello']);
  await create('other');
  const [line] = await history('LATEST #one * 1');
  const cases = [
    ['SIDEWAYS #one * 5', 'INVALID_PARAMS SIDEWAYS'],
    ['LATEST #one *', 'INVALID_PARAMS LATEST'],
    ['LATEST #one * 5 5', 'INVALID_PARAMS LATEST'],
    ['LATEST #one * 0', 'INVALID_PARAMS LATEST 0'],
    ['LATEST #one * -1', 'INVALID_PARAMS LATEST -1'],
    ['LATEST #one * :1 2', 'INVALID_PARAMS LATEST *'],
    ['BEFORE #one * 5', 'INVALID_PARAMS BEFORE *'],
    ['AFTER #one timestamp=yesterday 5', 'INVALID_PARAMS AFTER timestamp=yesterday'],
    [`AFTER #other ${byId(line)} 5`, `INVALID_PARAMS AFTER ${byId(line)}`],
    [`TARGETS ${byId(line)} ${FAR_AHEAD} 5`, `INVALID_PARAMS TARGETS ${byId(line)}`],
    ['LATEST #missing * 5', 'INVALID_TARGET LATEST #missing'],
    [`AFTER #missing ${LONG_AGO} 5`, 'INVALID_TARGET AFTER #missing'],
    ['LATEST # * 5', 'INVALID_TARGET LATEST #'],
  ];
  for (const [parameters, expected] of cases) {
    const lines = await reader.ask(`CHATHISTORY ${parameters}`);
    assert.deepEqual(
      lines.map(({ command, params }) => [command, ...params.slice(0, -1)].join(' ')),
      [`FAIL CHATHISTORY ${expected}`],
    );
  }
  assert.deepEqual(await history('LATEST #other * 5'), []);
  assert.deepEqual(await history('LATEST nobody * 5'), []);
});

test('TARGETS lists joined channels by their latest message', async () => {
  for (const id of ['t2', 't3', 't1', 'unjoined']) await create(id, ['hello']);
  await create('t0');
  await write(
    't2',
    numbered(0, 19).map((text) => ({ kind: 'REACTION', targetSequence: 1, text })),
  );
  const client = await IrcClient.open(cluster.nodes[0].irc, 'carol', { caps: ALL_CAPS });
  await client.ask('JOIN #t0,#t1,#t2,#t3');
  const names = async (parameters) => (await history(`TARGETS ${parameters}`, client)).map(({ params }) => params[1]);
  const all = await history(`TARGETS ${LONG_AGO} ${FAR_AHEAD} 10`, client);
  const [first] = await history('LATEST #t2 * 1');
  assert.deepEqual([all[0].command, ...all[0].params], ['CHATHISTORY', 'TARGETS', '#t2', first.tags.time]);
  assert.deepEqual(
    all.map(({ params }) => params[1]),
    ['#t2', '#t3', '#t1'],
  );
  assert.deepEqual(await names(`${LONG_AGO} ${FAR_AHEAD} 2`), ['#t2', '#t3']);
  assert.deepEqual(await names(`${FAR_AHEAD} ${LONG_AGO} 2`), ['#t3', '#t1']);
  assert.deepEqual(await names(`${byTime(first)} timestamp=${all[2].text} 10`), ['#t3']);
  client.close();
});

test('MARKREAD moves the mark that the other protocols see, and only forward', async () => {
  await create('marks', ['a'], ['b', 'c'], ['d']);
  const [a, b, , d] = await history('LATEST #marks * 9');
  const mark = async () =>
    (await call('ListUnread', { readerId: 'alice' })).rows.find(({ channelId }) => channelId === 'marks').readSequence;
  assert.deepEqual(await brief('MARKREAD #marks'), ['MARKREAD #marks *']);
  assert.deepEqual(await brief(`MARKREAD #marks ${LONG_AGO}`), ['MARKREAD #marks *']);
  await call('MarkRead', { channelId: 'marks', readerId: 'alice', sequence: 1 });
  assert.deepEqual(await brief('MARKREAD #marks'), [`MARKREAD #marks ${byTime(a)}`]);
  assert.deepEqual(await brief(`MARKREAD #marks ${byTime(b)}`), [`MARKREAD #marks ${byTime(b)}`]);
  assert.deepEqual(await brief(`MARKREAD #marks ${byTime(a)}`), [`MARKREAD #marks ${byTime(b)}`]);
  assert.equal(Number(await mark()), 3);
  assert.deepEqual(await brief(`MARKREAD #marks ${FAR_AHEAD}`), [`MARKREAD #marks ${byTime(d)}`]);
  assert.equal(Number(await mark()), 4);
  assert.deepEqual(await brief('MARKREAD #missing'), ['MARKREAD #missing *']);
  assert.deepEqual(await brief('MARKREAD nobody'), ['MARKREAD nobody *']);
  assert.match((await brief('MARKREAD'))[0], /^FAIL MARKREAD NEED_MORE_PARAMS /);
  assert.match((await brief('MARKREAD #marks *'))[0], /^FAIL MARKREAD INVALID_PARAMS \* /);
});

test('REDACT deletes a message of the client, and says why it cannot delete another', async () => {
  await create('oops', ['by bob']);
  const client = await IrcClient.open(cluster.nodes[0].irc, 'dave', { caps: ALL_CAPS });
  await client.join('#oops');
  const [
    {
      tags: { msgid },
    },
  ] = await client.ask('PRIVMSG #oops :by dave');
  const [
    {
      tags: { msgid: foreign },
    },
  ] = await history('LATEST #oops * 9');
  assert.deepEqual(await brief(`REDACT #oops ${msgid}`, client), [`REDACT #oops ${msgid}`]);
  assert.deepEqual(await texts('LATEST #oops * 9'), ['by bob']);
  const cases = [
    [`#oops ${foreign}`, `REDACT_FORBIDDEN #oops ${foreign}`],
    [`#oops ${msgid}9`, `UNKNOWN_MSGID #oops ${msgid}9`],
    ['#oops nonsense', 'UNKNOWN_MSGID #oops nonsense'],
    [`#missing ${msgid}`, 'INVALID_TARGET #missing'],
    [`nobody ${msgid}`, 'INVALID_TARGET nobody'],
  ];
  for (const [parameters, expected] of cases) {
    const lines = await client.ask(`REDACT ${parameters}`);
    assert.deepEqual(
      lines.map(({ command, params }) => [command, ...params.slice(0, -1)].join(' ')),
      [`FAIL REDACT ${expected}`],
    );
  }
  client.close();
});
