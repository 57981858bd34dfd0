// Stock IRC clients, and one conversation between WeeChat, the web UI's client and a gRPC bot.
// Long: it needs WeeChat and ii.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { connect, payloadBytes } from '../../../web/raftogram.js';
import { Cluster, until } from '../lib/cluster.mjs';
import { InitCluster } from '../lib/init.mjs';
import { Ii, WeeChat, openFramework } from '../lib/irc_programs.mjs';
import { Client, grpc } from '../lib/messenger.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { WebSocket } from '../lib/websocket.mjs';

const hasClients = needs(
  runs('weechat-headless', '--version') && runs('sh', '-c', 'command -v ii'),
  'no weechat-headless or ii',
);
const PASSWORD = 'correct horse battery';
const textOf = (message) => Buffer.from(payloadBytes(message)).toString();

// Each client says a line in #general, and all see all of them.
async function greet(weechat, ii, framework) {
  await weechat.shows('#general', /has joined/);
  await ii.shows('', /Welcome/);
  await ii.type('', '/j #general');
  await ii.shows('#general', /has joined/);
  await weechat.type('#general', 'grüße 😀');
  await ii.shows('#general', /^wendy: grüße 😀$/);
  await ii.type('#general', ':) from ii');
  await framework.seen('privmsg', ({ nick, message }) => nick === 'ivan' && message === ':) from ii');
  framework.say('#general', 'from a script');
  for (const client of [weechat, ii]) {
    await client.shows('#general', /from a script/);
    assert.deepEqual(client.said('#general').slice(-3), ['wendy: grüße 😀', 'ivan: :) from ii', 'fred: from a script']);
  }
}

describe('stock IRC clients without TLS and logins', hasClients, () => {
  let cluster;
  let node;
  let weechat;
  let ii;
  let framework;

  before(async () => {
    cluster = await Cluster.start({ size: 1, irc: true });
    [node] = cluster.nodes;
    weechat = new WeeChat(cluster.dir, node.irc, 'wendy', { channel: '#general' });
    ii = new Ii(cluster.dir, node.irc, 'ivan');
    framework = await openFramework(node.irc, 'fred', { channel: '#general' });
  });
  after(async () => {
    framework?.quit();
    await Promise.all([weechat?.stop(), ii?.stop()]);
    await cluster?.destroy();
  });

  test('they talk to each other', () => greet(weechat, ii, framework));

  test('an action is stored as readable text, and arrives as an action', async () => {
    await weechat.type('#general', '/me waves');
    await framework.seen('action', ({ nick, message }) => nick === 'wendy' && message === 'waves');
    assert.equal(String((await cluster.client(node).all('general')).at(-1).payload), '/me waves');
    framework.action('#general', 'waves back');
    await weechat.shows('#general', /^\* fred waves back$/);
  });

  test('a long text of several lines arrives whole', async () => {
    const text = `${'größer 😀 '.repeat(100)}\nQUIT\nthe end`;
    await cluster.client(node).send({ channelId: 'general', authorId: 'bot', payload: Buffer.from(text) });
    for (const client of [weechat, ii]) {
      await client.shows('#general', /the end/);
      const lines = client
        .said('#general')
        .filter((line) => line.startsWith('bot: '))
        .map((line) => line.slice(5));
      assert.deepEqual(lines.join(' ').split(/ +/), text.split(/\s+/));
    }
  });

  test('WeeChat gets what it missed when it connects again', async () => {
    await weechat.type('', '/disconnect');
    await framework.seen('quit', ({ nick }) => nick === 'wendy');
    const before = weechat.said('#general');
    framework.say('#general', 'while you were away');
    await ii.shows('#general', /while you were away/);
    await weechat.type('', '/connect team');
    await weechat.shows('#general', /while you were away/);
    assert.deepEqual(weechat.said('#general'), [...before, 'fred: while you were away']);
  });
});

describe('one conversation on three nodes with TLS and accounts', hasClients, () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const seenByPage = { messages: [], present: new Set(), signals: [] };
  const tokens = {};
  let cluster;
  let weechat;
  let framework;
  let ii;
  let tunnel;
  let page;
  let bot;
  let botFeed;

  const asBot = (method, request) => bot.call(bot.messenger, method, request);
  const pageSees = (text) => until(text, () => seenByPage.messages.find((message) => textOf(message) === text));
  const frameworkSees = (text) => framework.seen('privmsg', ({ message }) => message.endsWith(text));

  async function createAccounts() {
    const register = async (userId, code) => {
      tokens[userId] = (
        await cluster.call(cluster.nodes[0], 'Accounts/Register', { code, userId, password: PASSWORD })
      ).json.token;
    };
    await register('paula', new URL(cluster.setupUrl).hash.replace('#invite=', ''));
    const asAdmin = async (method, request) =>
      (await cluster.call(cluster.nodes[0], method, request, tokens.paula)).json;
    for (const userId of ['wendy', 'ivan', 'fred', 'bot'])
      await register(userId, (await asAdmin('Accounts/CreateInvite', { roles: ['member'] })).code);
    await asAdmin('Messenger/CreateChannel', { channelId: 'general' });
  }

  before(async () => {
    cluster = await InitCluster.start(join(dir, 'cluster'), {
      node1: 'localhost',
      node2: 'localhost',
      node3: 'localhost',
    });
    await createAccounts();
    const [first, second, third] = cluster.nodes;
    const ca = readFileSync(cluster.caPath);

    const Trusting = class extends WebSocket {
      constructor(url, protocols) {
        super(url, protocols, { ca });
      }
    };
    page = connect([`https://${second.httpAddr}/`], {
      WebSocket: Trusting,
      followPeers: false,
      getToken: () => tokens.paula,
    });
    page.subscribe(
      'general',
      { presence: true, userId: 'paula' },
      {
        onMessages: (messages) => seenByPage.messages.push(...messages),
        onSignal: ({ userId, kind }) => seenByPage.signals.push(`${userId} ${kind}`),
        onPresence: ({ joined, left }) => {
          for (const userId of joined) seenByPage.present.add(userId);
          for (const userId of left) seenByPage.present.delete(userId);
        },
      },
    );
    bot = new Client(third.grpcAddr, grpc.credentials.createSsl(ca), {
      metadata: { authorization: `Bearer ${tokens.bot}`, 'raftogram-forward': '1' },
    });
    botFeed = bot.subscribe({ channelId: 'general' });
    weechat = new WeeChat(dir, first.ircAddr, 'wendy', {
      channel: '#general',
      password: PASSWORD,
      caFile: cluster.caPath,
    });
    framework = await openFramework(third.ircAddr, 'fred', {
      channel: '#general',
      password: tokens.fred,
      tls: true,
      caps: ['draft/read-marker'],
    });

    // ii has neither TLS nor SASL. Its manual recommends a tunnel.
    const [host, port] = second.ircAddr.split(':');
    tunnel = createServer((plain) =>
      pipeline(plain, connectTls({ host, port: Number(port), ca }), plain, () => {}),
    ).listen(0, '127.0.0.1');
    await once(tunnel, 'listening');
    ii = new Ii(dir, `127.0.0.1:${tunnel.address().port}`, 'ivan', { password: tokens.ivan });
  });
  after(async () => {
    framework?.quit();
    page?.close();
    botFeed?.cancel();
    bot?.close();
    tunnel?.close();
    await Promise.all([weechat?.stop(), ii?.stop()]);
    await cluster?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  test('the IRC clients log in and talk to each other', async () => {
    await greet(weechat, ii, framework);
    await weechat.shows('', /SASL authentication successful/);
  });

  test('messages that are sent at once have the same order for everybody', async () => {
    for (let n = 0; n < 10; n++) {
      await Promise.all([
        weechat.type('#general', `wendy ${n}`),
        page.send({ channelId: 'general', text: `paula ${n}` }),
        asBot('SendMessage', { channelId: 'general', payload: Buffer.from(`bot ${n}`) }),
      ]);
    }
    await pageSees('wendy 9');
    await page.send({ channelId: 'general', text: 'the end' });
    await Promise.all([pageSees('the end'), frameworkSees('the end'), weechat.shows('#general', /the end/)]);
    const order = seenByPage.messages.map((message) => `${message.authorId}: ${textOf(message)}`);
    assert.equal(order.length, 3 + 30 + 1);
    await until('the bot to have all', () => botFeed.messages.length === order.length);
    assert.deepEqual(
      botFeed.messages.map(({ authorId, payload }) => `${authorId}: ${payload}`),
      order,
    );
    assert.deepEqual(
      framework.all('privmsg').map(({ nick, message }) => `${nick}: ${message}`),
      order,
    );
    // Without echo-message, a client shows its own lines as they are typed, and not where they are stored.
    const isOwn = (line) => line.startsWith('wendy: ');
    assert.deepEqual(
      weechat.said('#general').filter((line) => !isOwn(line)),
      order.filter((line) => !isOwn(line)),
    );
    assert.deepEqual(weechat.said('#general').filter(isOwn), order.filter(isOwn));
  });

  test('everybody sees who is present', async () => {
    await until('all four in the web UI', () => [...seenByPage.present].sort().join() === 'fred,ivan,paula,wendy');
    await until(
      'all four for the bot',
      async () => (await asBot('GetPresence', { channelId: 'general' })).userIds.join() === 'fred,ivan,paula,wendy',
    );
    await weechat.type('#general', '/names');
    await weechat.shows('#general', /Nicks #general: \[fred ivan paula wendy\]/);
    await ii.type('#general', '/l');
    await weechat.shows('#general', /ivan .*has left/);
    await until('ivan to leave the web UI', () => !seenByPage.present.has('ivan'));
  });

  test('typing shows in both directions', async () => {
    await page.call('SendSignal', { channelId: 'general', userId: 'paula', kind: 'typing' });
    await asBot('SendSignal', { channelId: 'general', userId: 'bot', kind: 'typing' });
    await weechat.shows('', /;typing;paula$/);
    await weechat.shows('', /;typing;bot$/);
    await weechat.type('#general', '/input insert half a thought');
    await until('wendy to type', () => seenByPage.signals.includes('wendy typing'));
    await weechat.type('#general', '/input delete_line');
  });

  test('a reply keeps its target on every protocol', async () => {
    await asBot('SendMessage', { channelId: 'general', payload: Buffer.from('lunch?') });
    const { sequence } = await pageSees('lunch?');
    const { msgid } = (await frameworkSees('lunch?')).tags;
    await page.send({ channelId: 'general', text: 'at noon', targetSequence: sequence });
    assert.equal((await frameworkSees('at noon')).tags['+draft/reply'], msgid);
    await weechat.shows('#general', /^paula: \[reply to bot's "lunch\?"\] at noon$/);
    await weechat.type('#general', `/quote @+draft/reply=${msgid} PRIVMSG #general :me too`);
    assert.equal((await pageSees('me too')).targetSequence, sequence);
    assert.equal(
      (await until('the reply', () => botFeed.messages.find(({ payload }) => String(payload) === 'me too')))
        .targetSequence,
      sequence,
    );
  });

  test("a user's read mark is the same in IRC and elsewhere", async () => {
    const { sequence } = await page.send({ channelId: 'general', text: 'read this' });
    const markOf = async (token) =>
      (await cluster.call(cluster.nodes[1], 'Messenger/ListUnread', {}, token)).json.rows.find(
        ({ channelId }) => channelId === 'general',
      ).readSequence;
    await weechat.shows('#general', /read this/);
    assert.ok(Number(await markOf(tokens.wendy)) < Number(sequence));
    await weechat.type('#general', 'done');
    await until("WeeChat's mark to advance", async () => Number(await markOf(tokens.wendy)) > Number(sequence));

    const { time } = (await frameworkSees('read this')).tags;
    await cluster.call(
      cluster.nodes[1],
      'Messenger/MarkRead',
      { channelId: 'general', readerId: 'fred', sequence },
      tokens.fred,
    );
    await framework.seen(
      'unknown command',
      ({ command, params }) => command === 'MARKREAD' && params[1] === `timestamp=${time}`,
    );
  });

  test('WeeChat is invited to a private channel, and talks there under its name', async () => {
    const {
      channel: { channelId },
    } = await asBot('CreatePrivateChannel', { name: 'Plans', memberIds: ['wendy'] });
    await asBot('SendMessage', { channelId, payload: Buffer.from('what now, @wendy?') });
    await weechat.shows('', /&plans is the private channel/);
    await weechat.type('', '/join &plans');
    await weechat.shows('&plans', /^bot: wendy: what now, @wendy\?$/);
    await weechat.type('&plans', 'bot: deploy');
    await until('the mention', async () =>
      (await bot.all(channelId)).some(({ mentioned }) => mentioned?.userIds.includes('bot')),
    );
  });

  test('direct messages go both ways, without JOIN', async () => {
    const {
      channel: { channelId },
    } = await asBot('OpenDirect', { userIds: ['wendy'] });
    await asBot('SendMessage', { channelId, payload: Buffer.from('your build is done') });
    await weechat.shows('bot', /^bot: your build is done$/);
    await weechat.type('bot', 'thanks');
    await until('the thanks', async () =>
      (await bot.all(channelId)).some(({ authorId, payload }) => `${authorId}: ${payload}` === 'wendy: thanks'),
    );

    await weechat.type('', '/query paula just between us');
    const direct = (await page.call('OpenDirect', { userIds: ['wendy'] })).channel.channelId;
    await until('the direct message', async () =>
      (await page.call('ReadHistory', { channelId: direct })).messages.some(
        (message) => textOf(message) === 'just between us',
      ),
    );
    await page.send({ channelId: direct, text: 'of course' });
    await weechat.shows('paula', /of course/);
    assert.deepEqual(weechat.said('paula'), ['wendy: just between us', 'paula: of course']);
  });
});
