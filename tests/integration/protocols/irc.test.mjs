// The IRC port without logins: registration, lines, channels, sending and delivery.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, afterEach, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { upload } from '../lib/files.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { metric } from '../lib/prometheus.mjs';
import { WsClient } from '../lib/websocket.mjs';

let cluster;
let api;
const clients = [];

const call = (method, request) => api.call(api.messenger, method, request);
const say = (channelId, text, more = {}) =>
  call('SendMessage', { channelId, authorId: 'bot', payload: Buffer.from(text), ...more });
const numbered = (count, from = 1) => Array.from({ length: count }, (_, i) => `m${from + i}`);
const sayAll = (channelId, texts) =>
  call('SendMessages', { messages: texts.map((text) => ({ channelId, authorId: 'bot', payload: Buffer.from(text) })) });
const textsOf = (client) => client.of('PRIVMSG').map(({ text }) => text);
const commandsOf = (lines) => lines.map(({ command }) => command);
const brief = ({ nick, command, params }) => [nick, command, ...params].join(' ');
const sentOf = (userId, channelId) => markOf(`sent/${userId}`, channelId);
const markOf = async (readerId, channelId) =>
  Number((await call('ListUnread', { readerId })).rows.find((row) => row.channelId === channelId).readSequence);

function connect(node = 0) {
  clients.push(new IrcClient(cluster.nodes[node].irc));
  return clients.at(-1);
}

async function open(nick, { node = 0, caps = [], join } = {}) {
  const client = connect(node);
  await client.register(nick, { caps });
  if (join) await client.join(join);
  return client;
}

before(async () => {
  cluster = await Cluster.start({
    irc: true,
    extra: 'files: {quota: 16MiB}\nhttp: {public_url: "https://chat.example/"}',
  });
  api = cluster.client(await cluster.leader());
  await Promise.all(cluster.nodes.map((node) => cluster.ready(node)));
});
afterEach(() => clients.splice(0).forEach((client) => client.close()));
after(() => cluster.destroy());

test('registration waits for CAP END, and refuses what is malformed or too early', async () => {
  const client = connect();
  const refusals = await client.ask(
    'JOIN #a',
    'NICK',
    'NICK a,b',
    'NICK *',
    'USER u 0 * :',
    'USER u',
    'CAP WHAT',
    'PING',
  );
  assert.deepEqual(commandsOf(refusals), ['451', '431', '432', '432', '461', '461', '410', '409']);
  const [plain, valued] = await client.ask('CAP LS', 'CAP LS 302', 'nick Alice', 'USER u 0 * :Alice');
  assert.deepEqual(
    [plain, valued].map(({ text }) => /sasl\S*/.exec(text)[0]),
    ['sasl', 'sasl=PLAIN'],
  );
  const answers = await client.ask('CAP REQ :batch nope', 'CAP REQ :batch server-time', 'CAP REQ :-batch', 'CAP LIST');
  assert.deepEqual(
    answers.map(({ params }) => params.slice(1).join(' ')),
    ['NAK batch nope', 'ACK batch server-time', 'ACK -batch', 'LIST server-time'],
  );
  const welcome = await client.ask('CAP END');
  assert.deepEqual(commandsOf(welcome), ['001', '002', '003', '004', '005', '005', '422']);
  assert.equal(welcome[0].params[0], 'Alice');
  assert.deepEqual(commandsOf(await client.ask('USER u 0 * :again', 'PASS x', 'FROB')), ['462', '462', '421']);
  client.send('QUIT :bye');
  await client.closed();
  assert.match(client.lines.at(-1).raw, /^ERROR .*bye/);
});

test('a connection that begins like HTTP is closed before its body is read', async () => {
  for (const path of ['/', `/${'x'.repeat(9000)}`]) {
    const client = connect();
    client.send(`POST ${path} HTTP/1.1`, 'Host: localhost', '', 'NICK evil', 'USER u 0 * :u');
    await client.closed();
    assert.deepEqual(client.lines, []);
  }
});

test('lines may arrive in pieces, and one that is too long gets 417', async () => {
  const client = await open('lines');
  const ping = (bytes) => `PING ${'x'.repeat(bytes - 7)}`;
  const tagged = (bytes) => `@a=${'x'.repeat(bytes - 2)} PING x`;
  const replies = await client.ask(ping(512), ping(513), tagged(4094), tagged(4095), ping(200_000), 'PING a\0b', '');
  assert.deepEqual(commandsOf(replies), ['PONG', '417', 'PONG', '417', '417', '400']);
  assert.equal(replies[0].raw.length, 510);
  client.socket.write('PING one\nPI');
  await client.next(/one$/);
  client.socket.write('NG two\r\n');
  await client.next(/two$/);
});

test('a client that closes its side still has its lines served', async () => {
  const client = connect();
  client.send('NICK script', 'USER u 0 * :u', 'JOIN #script', 'PRIVMSG #script :one', 'PRIVMSG #script :two');
  client.socket.end();
  await client.closed();
  assert.deepEqual(
    (await api.all('script')).map(({ payload }) => String(payload)),
    ['one', 'two'],
  );
});

test('JOIN creates channels and maps their names, and PART leaves them', async () => {
  const client = await open('Joiner');
  await call('CreateChannel', { channelId: 'Q&A 1' });
  await call('SetTopic', { channelId: 'Q&A 1', topic: 'ask\naway' });
  assert.deepEqual((await client.ask('JOIN #Fresh,nohash,#%51&%41%201', 'JOIN #fresh')).map(brief), [
    'Joiner JOIN #fresh',
    'raftogram 353 Joiner = #fresh Joiner',
    'raftogram 366 Joiner #fresh End of /NAMES list',
    'raftogram 403 Joiner nohash Invalid channel name',
    'Joiner JOIN #%51&%41%201',
    'raftogram 332 Joiner #%51&%41%201 ask away',
    'raftogram 353 Joiner = #%51&%41%201 Joiner',
    'raftogram 366 Joiner #%51&%41%201 End of /NAMES list',
  ]);
  assert.deepEqual((await client.ask('PART #fresh :enough', 'PART #fresh', 'JOIN 0')).map(brief), [
    'Joiner PART #fresh enough',
    "raftogram 442 Joiner #fresh You're not on that channel",
    'Joiner PART #%51&%41%201',
  ]);
  await until('the end of its presence', async () => (await call('GetPresence', { channelId: 'fresh' })).count === 0);
});

test('a channel whose name is a hash can be joined and written to', async () => {
  const channelId = 'L'.repeat(100);
  const client = await open('hasher');
  await call('CreateChannel', { channelId });
  const name = `#%~${createHash('sha256').update(channelId).digest('hex').slice(0, 32)}`;
  await client.join(name);
  assert.deepEqual(await client.ask(`PRIVMSG ${name} :found`), []);
  assert.equal((await api.all(channelId)).length, 1);
});

test('clients on three nodes see one order, and a sender sees its own lines only as echoes', async () => {
  const plain = await open('ann', { node: 0, join: '#order' });
  const echoed = await open('ben', { node: 1, caps: ALL_CAPS, join: '#order' });
  const second = await open('ann', { node: 2, caps: ['message-tags', 'server-time'], join: '#order' });
  for (const text of numbered(20)) {
    plain.send(`PRIVMSG #order :ann ${text}`);
    echoed.send(`PRIVMSG #order :ben ${text}`);
    await say('order', `bot ${text}`);
  }
  for (const client of [echoed, second]) await client.until('all', () => textsOf(client).length === 60);
  await plain.until('the others', () => textsOf(plain).length >= 40);
  const stored = (await api.all('order')).map(({ payload }) => String(payload));
  assert.deepEqual(textsOf(echoed), stored);
  assert.deepEqual(
    second.of('PRIVMSG').map(({ raw }) => raw),
    echoed.of('PRIVMSG').map(({ raw }) => raw),
  );
  assert.deepEqual(
    textsOf(plain),
    stored.filter((text) => !text.startsWith('ann')),
  );
  assert.ok(plain.lines.every(({ raw }) => !raw.startsWith('@')));
  assert.ok((await metric(cluster.nodes[1], 'raftogram_irc_messages_sent_total')) >= 60);
});

test('responses keep the order of the commands, also within a batch of sends', async () => {
  const client = await open('Mixed', { caps: ['echo-message'], join: '#mixed' });
  await call('CreateChannel', { channelId: 'outside' });
  const replies = await client.ask(
    'PRIVMSG #mixed :1',
    'PRIVMSG #none :x',
    'NOTICE #none :x',
    'NOTICE #mixed :2',
    'PRIVMSG #mixed',
    'PRIVMSG #outside :3',
    'PRIVMSG',
    'PRIVMSG somebody :x',
    'PRIVMSG #mixed :\x01VERSION\x01',
    'PRIVMSG #mixed :\x01ACTION 4\x01',
  );
  assert.deepEqual(commandsOf(replies), [
    'PRIVMSG',
    '403',
    'NOTICE',
    '412',
    'PRIVMSG',
    '411',
    '401',
    'FAIL',
    'PRIVMSG',
  ]);
  assert.equal(brief(replies.at(-1)), 'Mixed PRIVMSG #mixed \x01ACTION 4\x01');
  const silent = await open('silent');
  assert.deepEqual(commandsOf(await silent.ask('PRIVMSG #mixed :5', 'PRIVMSG #none :x', 'PRIVMSG #mixed :6')), ['403']);
  assert.deepEqual(
    (await api.all('mixed')).map(({ payload }) => String(payload)),
    ['1', '2', '/me 4', '5', '6'],
  );
});

test('a label comes back on one line, on a batch, or on an ACK', async () => {
  const client = await open('labeled', { caps: ALL_CAPS });
  const [start, ...inner] = await client.ask('@label=j JOIN #labels');
  assert.deepEqual(
    [start.tags.label, start.params[1], inner.pop().params[0]],
    ['j', 'labeled-response', `-${start.params[0].slice(1)}`],
  );
  assert.deepEqual(
    inner.map(({ command, tags }) => [command, `+${tags.batch}`]),
    ['JOIN', 'MARKREAD', '353', '366'].map((command) => [command, start.params[0]]),
  );
  const replies = await client.ask(
    '@label=a\\sb PRIVMSG #labels :hi',
    '@label=c PONG x',
    'PRIVMSG #labels :plain',
    '@label=d FROB',
  );
  assert.deepEqual(
    replies.map(({ command, tags }) => [command, tags.label]),
    [
      ['PRIVMSG', 'a b'],
      ['ACK', 'c'],
      ['PRIVMSG', undefined],
      ['421', 'd'],
    ],
  );
});

test('replies, reactions, edits, deletions and files are tags or readable lines', async () => {
  const rich = await open('rich', { caps: ALL_CAPS, join: '#kinds' });
  const plain = await open('plain', { node: 1, join: '#kinds' });
  await say('kinds', 'question');
  const { msgid } = (await rich.next('PRIVMSG')).tags;
  const sent = await rich.ask(
    `@+reply=${msgid} PRIVMSG #kinds :answer`,
    `@+draft/reply=${msgid};+draft/react=a\\sb TAGMSG #kinds`,
    '@+draft/reply=123;+draft/react=x TAGMSG #kinds',
  );
  assert.deepEqual(
    sent.map(({ command, tags }) => [command, tags['+draft/reply'], tags['+draft/react']]),
    [
      ['PRIVMSG', msgid, undefined],
      ['TAGMSG', msgid, 'a b'],
      ['FAIL', undefined, undefined],
    ],
  );
  assert.deepEqual(
    (await api.all('kinds')).map(({ kind, targetSequence }) => `${kind} ${targetSequence}`),
    ['MESSAGE 0', 'MESSAGE 1', 'REACTION 1'],
  );
  await say('kinds', 'better', { kind: 'EDIT', targetSequence: 1 });
  await Promise.all([plain.seen(/better/), rich.seen(/better/)]);
  await say('kinds', '', { kind: 'DELETE', targetSequence: 1 });
  const { fileId } = await upload(cluster.nodes[0], 'kinds', Buffer.from('12345'), { name: 'a.txt' });
  await say('kinds', '', { fileIds: [fileId] });
  await plain.seen(/a\.txt/);
  assert.deepEqual(
    plain.of(['PRIVMSG', 'NOTICE', 'TAGMSG']).map(({ text }) => text.replace(/ of .* UTC/, '')),
    [
      'question',
      '[reply to bot\'s "question"] answer',
      '[reacted with a b to bot\'s "question"]',
      '[edited bot\'s "question"] better',
      "[deleted bot's message]",
      `[file] a.txt (5 bytes) https://chat.example/#file=${fileId}`,
    ],
  );
  assert.equal(brief(await rich.seen('REDACT')), `bot REDACT #kinds ${msgid}`);
});

test('a quote is never cut within struck words or code', async () => {
  const client = await open('quoter', { join: '#cuts' });
  for (const [i, mark] of ['~~', '`'].entries()) {
    await say('cuts', `${mark}deploy it to production on Friday, whatever they say${mark}`);
    await say('cuts', `answer${i}`, { targetSequence: 2 * i + 1 });
    assert.match((await client.seen(new RegExp(`answer${i}`))).text, /^\[reply to bot's message of .* UTC\] /);
  }
});

test('no text ends a line or makes one too long, and only its first line has the msgid', async () => {
  const client = await open('reader', { caps: ['message-tags'], join: '#texts' });
  await say('texts', `a\r\n:x KILL reader\n\x01VERSION\x01\n${'é'.repeat(600)}`, { authorId: 'Some One' });
  await sayAll('texts', [...Array(10).fill('x\n'.repeat(2000)), 'end']);
  await client.seen(/:end$/);
  const lines = client.of(({ nick }) => nick === '%53ome%20%4fne');
  assert.deepEqual(
    lines.map(({ command, tags }) => [command, 'msgid' in tags]),
    lines.map((_, i) => ['PRIVMSG', i === 0]),
  );
  assert.equal(
    lines
      .slice(3)
      .map(({ text }) => text)
      .join(''),
    'é'.repeat(600),
  );
  assert.ok(lines.slice(1).every(({ raw }) => Buffer.byteLength(raw) <= 510 && !raw.includes('\x01')));
  assert.equal(client.of(/:x$/).length, 20_000);
});

test('the sender of a text that is not UTF-8 is warned that others see only its size', async () => {
  const client = await open('latin', { caps: ['echo-message'], join: '#latin' });
  const replies = await client.ask('PRIVMSG #latin :tea', Buffer.from('PRIVMSG #latin :café', 'latin1'));
  assert.deepEqual(commandsOf(replies), ['PRIVMSG', 'WARN', 'PRIVMSG']);
  assert.match(replies[2].text, /4 bytes/);
});

test('presence and typing cross nodes and protocols', async () => {
  const first = await open('first', { caps: ['message-tags'], join: '#here' });
  const page = await WsClient.open(cluster.nodes[1].http);
  clients.push({ close: () => page.socket.terminate() });
  await page.call('Subscribe', { channelId: 'here', presence: true, userId: 'web' });
  assert.equal(brief(await first.next('JOIN')), 'web JOIN #here');
  await until('the IRC user on the page', () => page.of('presence').some(({ joined }) => joined.includes('first')));
  const second = await open('second', { join: '#here' });
  assert.equal(second.of('353')[0].text, 'second first web');

  await page.call('SendSignal', { channelId: 'here', userId: 'web', kind: 'typing' });
  assert.equal((await first.seen('TAGMSG')).raw, '@+typing=active :web!u@raftogram TAGMSG #here');
  first.send('@+typing=active TAGMSG #here');
  const { userId, kind } = await page.notification('signal');
  assert.deepEqual([userId, kind], ['first', 'typing']);

  await second.ask('NICK third');
  await until(
    'the new nick',
    async () => (await call('GetPresence', { channelId: 'here' })).userIds.join() === 'first,third,web',
  );
  assert.deepEqual(second.of('TAGMSG'), []);
  second.send('QUIT :gone');
  await first.seen('QUIT');
  await page.close();
  await first.seen('PART');
  assert.deepEqual(first.of(['JOIN', 'NICK', 'QUIT', 'PART']).slice(2).map(brief), [
    'second JOIN #here',
    'second NICK third',
    'third QUIT Quit: gone',
    'web PART #here',
  ]);
});

test('NAMES of a joined channel agrees with the JOIN lines before it, and brief visitors part', async () => {
  const watcher = await open('watcher', { join: '#brief' });
  const page = await WsClient.open(cluster.nodes[0].http);
  clients.push({ close: () => page.socket.terminate() });
  for (const userId of ['one', 'two', 'three']) {
    await page.call('Subscribe', { channelId: 'brief', presence: true, userId });
    const names = (await watcher.ask('NAMES #brief')).find(({ command }) => command === '353').text.split(' ');
    assert.deepEqual(
      names.sort(),
      watcher
        .of('JOIN')
        .map(({ nick }) => nick)
        .sort(),
    );
    assert.ok(names.includes(userId));
  }
  await page.close();
  await watcher.until('all three to part', () => watcher.of('PART').length === 3);
});

test('others know a user by one spelling, and follow it through a shared nick', async () => {
  const bar = await open('bar', { join: '#nicks' });
  const foo = await open('foo', { join: '#nicks' });
  await bar.next('JOIN');
  await foo.ask('NICK Foo', 'TOPIC #nicks :new', 'NICK bar', 'NICK Qux', 'PART #nicks');
  assert.deepEqual((await bar.sync()).map(brief), [
    'foo TOPIC #nicks new',
    'foo PART #nicks',
    'qux JOIN #nicks',
    'qux PART #nicks',
  ]);
});

test('topics and read marks that are set elsewhere arrive', async () => {
  const client = await open('marker', { caps: ALL_CAPS, join: '#marks' });
  await say('marks', 'one');
  const { time } = (await client.next('PRIVMSG')).tags;
  await call('SetTopic', { channelId: 'marks', topic: 'news' });
  assert.equal(brief(await client.next('TOPIC')), 'raftogram TOPIC #marks news');
  assert.equal(await markOf('marker', 'marks'), 0);
  await call('MarkRead', { channelId: 'marks', readerId: 'marker', sequence: 1 });
  assert.deepEqual((await client.next('MARKREAD')).params, ['#marks', `timestamp=${time}`]);
});

test('a plain client gets the newest 100 unread messages, once', async () => {
  await call('CreateChannel', { channelId: 'replay' });
  await sayAll('replay', numbered(130));
  const client = await open('late');
  await client.ask('JOIN #replay');
  assert.deepEqual(textsOf(client), numbered(100, 31));
  assert.match(client.of('NOTICE')[0].text, / 30 earlier/);
  await client.ask('PART #replay');
  await say('replay', 'm131');
  await client.ask('JOIN #replay');
  assert.deepEqual(textsOf(client), numbered(101, 31));
  client.send('QUIT');
  await client.closed();
  assert.deepEqual([await sentOf('late', 'replay'), await markOf('late', 'replay')], [131, 0]);
  const modern = await open('modern', { caps: ALL_CAPS });
  await modern.ask('JOIN #replay');
  assert.deepEqual(textsOf(modern), []);
});

test('reactions do not count among the 100 messages of a replay', async () => {
  await call('CreateChannel', { channelId: 'liked' });
  await sayAll('liked', numbered(110));
  await call('SendMessages', {
    messages: numbered(50).map((text) => ({
      channelId: 'liked',
      authorId: 'bot',
      kind: 'REACTION',
      targetSequence: 110,
      payload: Buffer.from(text),
    })),
  });
  const client = await open('late');
  await client.ask('JOIN #liked');
  assert.deepEqual(textsOf(client), numbered(100, 11));
});

test('a client that does not read delays nobody, is served from the store, and learns of a purge', async () => {
  const [slow, trimmed] = [await open('slow', { join: '#slow' }), await open('trimmed', { join: '#slow' })];
  const quick = await open('quick', { join: '#slow' });
  slow.socket.pause();
  trimmed.socket.pause();
  const texts = numbered(30_000).map((text) => text.padEnd(400, '.'));
  for (let at = 0; at < texts.length; at += 1000) await sayAll('slow', texts.slice(at, at + 1000));
  await quick.readThrough(({ text }) => text === texts.at(-1));
  assert.ok((await sentOf('slow', 'slow')) < texts.length);
  slow.socket.resume();
  await slow.readThrough(({ text }) => text === texts.at(-1));
  assert.ok(textsOf(slow).join() === texts.join());
  await call('PurgeChannel', { channelId: 'slow', upToSequence: texts.length - 1 });
  await until('the purge on the node', async () => (await cluster.client(cluster.nodes[0]).all('slow')).length === 1);
  trimmed.socket.resume();
  await trimmed.readThrough(({ text }) => text === texts.at(-1));
  assert.equal(Number.parseInt(trimmed.of('NOTICE')[0].text, 10) + textsOf(trimmed).length, texts.length);
});

test('QUIT marks nothing as sent that the client has not acknowledged', async () => {
  const [stalled, quick] = [await open('stalled', { join: '#stall' }), await open('quick', { join: '#stall' })];
  stalled.socket.pause();
  await sayAll('stall', Array(8).fill('x'.repeat(60_000)));
  await sayAll('stall', [...Array(8).fill('x'.repeat(60_000)), 'end']);
  await quick.seen(/:end$/);
  stalled.send('QUIT');
  await quick.seen('QUIT');
  assert.ok((await sentOf('stalled', 'stall')) <= 8);
});

test('PART ends in a busy channel, and the mark is at the last message that was delivered', async () => {
  const client = await open('leaver', { join: '#busy', caps: ['message-tags'] });
  let isBusy = true;
  const writers = Array.from({ length: 16 }, async () => {
    while (isBusy) await say('busy', 'more');
  });
  try {
    for (let round = 0; round < 5; round++) {
      await client.next('PRIVMSG');
      client.send('PART #busy');
      await client.next('PART');
      const last = Number(client.of('PRIVMSG').at(-1).tags.msgid.split('-')[1]);
      assert.equal(await sentOf('leaver', 'busy'), last);
      await client.join('#busy');
    }
  } finally {
    isBusy = false;
    await Promise.all(writers);
  }
});

test('a deleted channel throws its clients out', async () => {
  const client = await open('stayer', { join: '#doomed' });
  await call('DeleteChannel', { channelId: 'doomed' });
  assert.equal(brief(await client.next('KICK')), 'raftogram KICK #doomed stayer the channel was deleted');
  assert.deepEqual(commandsOf(await client.ask('PART #doomed', 'JOIN #doomed')), ['442', 'JOIN', '353', '366']);
});

test('a paste survives the death of the leader, whose client gets what it missed on another node', async () => {
  const leader = cluster.nodes.indexOf(await cluster.leader());
  const [writing, other] = [1, 2].map((step) => (leader + step) % 3);
  const writer = await open('writer', { node: writing, caps: ['echo-message'], join: '#paste' });
  const victim = await open('victim', { node: leader, join: '#paste' });
  await writer.ask('PRIVMSG #paste :before');
  await until('the mark', async () => (await sentOf('victim', 'paste')) === 1);
  await cluster.nodes[leader].process.pause();
  writer.send(...numbered(90).map((text) => `PRIVMSG #paste :${text}`));
  await cluster.kill(leader);
  await writer.sync();
  const back = await open('victim', { node: other, join: '#paste' });
  writer.send(...numbered(3000, 91).map((text) => `PRIVMSG #paste :${text}`));
  await writer.sync();
  await back.seen(/m3090$/);
  assert.deepEqual([...textsOf(victim), ...textsOf(back)], ['before', ...numbered(3090)]);
  assert.deepEqual(textsOf(writer), ['before', ...numbered(3090)]);
  assert.deepEqual(writer.of(['FAIL', 'NOTICE', 'ERROR']), []);
  cluster.startNode(leader);
  await cluster.ready(cluster.nodes[leader]);
});

test('a node that shuts down says so', async () => {
  const client = await open('guest', { join: '#last' });
  const stopped = cluster.stopNode(0);
  await client.closed();
  assert.match(client.lines.at(-1).raw, /^ERROR .*shutting down/);
  assert.equal((await stopped).code, 0);
});
