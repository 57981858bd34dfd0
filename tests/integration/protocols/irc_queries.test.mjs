// The IRC commands that look at and manage channels and users. irc_history.test.mjs has the history.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { WsClient } from '../lib/websocket.mjs';

// What the server pushes may arrive during any command.
const PUSHED = ['JOIN', 'PART', 'QUIT', 'INVITE', 'NOTICE'];

// The response, without the client's own nick in numerics.
async function ask(client, command) {
  return (await client.ask(command))
    .filter((line) => !PUSHED.includes(line.command))
    .map(({ command: name, params }) => [name, ...params.slice(/^\d/.test(name) ? 1 : 0)].join(' '));
}

const codes = async (client, command) => (await ask(client, command)).map((line) => line.split(' ')[0]);

describe('without logins', () => {
  let cluster;
  let web;
  let alice;
  let bob;
  let idle;
  const call = (method, request) => web.call(method, request);

  before(async () => {
    cluster = await Cluster.start({ irc: true });
    const [first, second, third] = cluster.nodes;
    await Promise.all(cluster.nodes.map((node) => cluster.ready(node)));
    web = await WsClient.open(third.http);
    [alice, bob, idle] = await Promise.all(
      [
        [first, 'alice'],
        [second, 'bob'],
        [first, 'idle'],
      ].map(([node, nick]) => IrcClient.open(node.irc, nick, { realName: `Real ${nick}` })),
    );
    await alice.join('#room');
    await bob.join('#room');
    await call('Subscribe', { channelId: 'room', presence: true, userId: 'Web User' });
    await until('all three to be present', async () => (await ask(alice, 'WHO #room')).length === 4);
  });

  after(async () => {
    for (const client of [alice, bob, idle]) client?.close();
    web?.socket.terminate();
    await cluster.destroy();
  });

  test('NAMES and WHO list who is present on any node and protocol', async () => {
    assert.deepEqual(await ask(idle, 'NAMES #ROOM'), [
      '353 = #room %57eb%20%55ser alice bob',
      '366 #room End of /NAMES list',
    ]);
    const who = await ask(idle, 'WHO #ROOM');
    assert.equal(who[2], '352 #room u raftogram raftogram bob H 0 bob');
    assert.match(who[3], /^315 #ROOM /);
    const nicks = async (mask) =>
      (await alice.ask(`WHO ${mask}`))
        .filter(({ command }) => command === '352')
        .map(({ params }) => params[5])
        .sort();
    assert.deepEqual(await nicks('*'), ['%57eb%20%55ser', 'alice', 'bob']);
    assert.deepEqual(await nicks('B?b*'), ['bob']);
    assert.deepEqual(await nicks('*c*e'), ['alice']);
    assert.deepEqual(await nicks('IDLE'), ['idle']);
    for (const mask of ['nobody', 'b*x', '#missing', '#room o'])
      assert.deepEqual(await codes(alice, `WHO ${mask}`), ['315'], mask);
    for (const name of ['', '#missing', 'bob', '#'])
      assert.deepEqual(await codes(alice, `NAMES ${name}`), ['366'], name);
  });

  test('WHOIS, ISON and USERHOST find those in shared channels and on the same node', async () => {
    assert.deepEqual(await ask(alice, 'WHOIS raftogram BOB'), [
      '311 bob u raftogram * bob',
      '319 bob #room',
      '318 BOB End of /WHOIS list',
    ]);
    assert.deepEqual(await codes(alice, 'WHOIS nobody'), ['401', '318']);
    assert.deepEqual(await codes(alice, `WHOIS ${'x'.repeat(300)}`), ['401', '318']);
    assert.deepEqual(await codes(alice, 'WHOIS'), ['431']);
    assert.deepEqual(await ask(alice, 'ISON Bob :nobody  idle %57eb%20%55ser'), ['303 bob idle %57eb%20%55ser']);
    assert.deepEqual(await codes(idle, 'AWAY :at lunch'), ['306']);
    assert.ok((await ask(alice, 'WHOIS idle')).includes('301 idle at lunch'));
    assert.equal((await ask(alice, 'WHO idle'))[0], '352 * user raftogram raftogram idle G 0 Real idle');
    assert.deepEqual(await ask(alice, 'USERHOST idle nobody bob'), ['302 idle=-u@raftogram bob=+u@raftogram']);
    assert.deepEqual(await codes(idle, 'AWAY :'), ['305']);
    assert.deepEqual(await codes(alice, 'WHOIS idle'), ['311', '318']);
  });

  test('TOPIC reads and sets the topic of every protocol', async () => {
    await call('CreateChannel', { channelId: 'news' });
    await idle.join('#news');
    assert.deepEqual(await codes(idle, 'TOPIC #news'), ['331']);
    assert.deepEqual(await ask(idle, 'TOPIC #news :hello there'), ['TOPIC #news hello there']);
    assert.equal((await call('ListChannels', { prefix: 'news' })).channels[0].topic, 'hello there');
    assert.deepEqual(await codes(bob, 'TOPIC #news :not joined'), ['442']);
    await idle.ask('PART #news');
    await call('SetTopic', { channelId: 'news', topic: `one\nQUIT ${'é'.repeat(400)}` });
    assert.deepEqual(await ask(bob, 'TOPIC #news'), [`332 #news one QUIT ${'é'.repeat(145)}`]);
    for (const command of ['TOPIC #new', 'TOPIC #new :x', 'TOPIC bob'])
      assert.deepEqual(await codes(bob, command), ['403'], command);
  });

  test('LIST has every matching channel once, with the number of those present', async () => {
    const ids = Array.from({ length: 230 }, (_, i) => `list-${1000 + i}`);
    await Promise.all(ids.map((channelId) => call('CreateChannel', { channelId })));
    const rows = async (masks) => {
      const lines = await ask(alice, `LIST ${masks}`);
      assert.match(`${lines[0]}\n${lines.at(-1)}`, /^321 .*\n323 /);
      return lines.slice(1, -1);
    };
    assert.deepEqual(
      await rows('#list-*'),
      ids.map((id) => `322 #${id} 0 `),
    );
    assert.equal((await rows('')).at(-1), '322 #room 3 ');
    assert.deepEqual(await rows('#ROOM,*1229'), ['322 #list-1229 0 ', '322 #room 3 ']);
    assert.deepEqual(await rows('#list-1100'), ['322 #list-1100 0 ']);
    assert.deepEqual(await rows('#list'), []);
  });

  test('modes can be read, and changes of modes are refused', async () => {
    assert.match((await ask(alice, 'MODE #room')).join(), /^324 #room \+,329 #room \d+$/);
    const cases = [
      ['MODE #room +b', '368'],
      ['MODE #room +b bob', '482'],
      ['MODE #room +o bob', '482'],
      ['MODE #missing', '403'],
      ['MODE ALICE', '221'],
      ['MODE alice +i', 'MODE'],
      ['MODE alice +w', '501'],
      ['MODE bob', '502'],
      ['MODE', '461'],
      ['KICK #room bob', '441'],
      ['KICK #missing bob', '403'],
      ['KICK #room', '461'],
      ['TIME', '391'],
    ];
    for (const [command, code] of cases) assert.deepEqual(await codes(alice, command), [code], command);
    assert.deepEqual(await ask(alice, 'MODE alice'), ['221 +i']);
    assert.deepEqual(
      [...(await codes(alice, 'INFO')), ...(await codes(alice, 'WHOWAS bob'))],
      ['371', '374', '406', '369'],
    );
    assert.deepEqual([...new Set(await codes(alice, 'VERSION'))], ['351', '005']);
    assert.match((await ask(alice, 'LUSERS'))[1], /^255 I have 2 clients/);
  });
});

describe('with accounts', () => {
  const ROLES = `    starter: {channels: {"a": [read, send]}, conversations: [create]}
    guest: {channels: {"a": [read]}}
    manager: {conversations: [manage]}
`;
  const ALWAYS = 'timestamp=2000-01-01T00:00:00.000Z timestamp=2999-01-01T00:00:00.000Z 50';
  const headers = {};
  const irc = {};
  let team;

  const by = (user, method, request) => team.call(headers[user], method, request);
  const say = (user, channelId, text) => by(user, 'SendMessage', { channelId, payload: Buffer.from(text) });
  const open = async (user, request) => (await by(user, 'CreatePrivateChannel', request)).channel.channelId;
  const members = async (channelId) =>
    (await by('ann', 'ListChannelMembers', { channelId })).members.map(({ userId }) => userId);
  const texts = async (client, target) =>
    (await client.ask(`CHATHISTORY LATEST ${target} * 50`))
      .filter(({ tags }) => tags.batch)
      .map(({ nick, params }) => [nick, ...params].join(' '));

  before(async () => {
    team = await (await Team.create({ size: 1, irc: true, auth: ROLES })).start();
    const address = team.cluster.nodes[0].irc;
    for (const [user, role] of [
      ['ann', 'starter'],
      ['ben', 'starter'],
      ['eve', 'guest'],
    ]) {
      headers[user] = await team.join(user, [role]);
      irc[user] = await IrcClient.open(address, user, {
        caps: ALL_CAPS,
        sasl: headers[user].authorization.replace('Bearer ', ''),
      });
    }
    irc.bot = await IrcClient.open(address, 'bot', { caps: ALL_CAPS, sasl: team.issuer.token('bot', ['admin']) });
  });

  after(async () => {
    for (const client of Object.values(irc)) client.close();
    await team.destroy();
  });

  test('an outsider gets the same responses as for a channel that never existed', async () => {
    const secret = await open('ann', { name: 'plans', topic: 'secret' });
    await team.call(team.root, 'CreateChannel', { channelId: 'staff' });
    for (const [id, member, missing] of [
      [secret, irc.ann, `pv${'0'.repeat(32)}`],
      ['staff', irc.bot, 'stuff'],
    ]) {
      await member.join(`#${id}`);
      const [
        {
          tags: { msgid, time },
        },
      ] = (await member.ask(`PRIVMSG #${id} :hello`)).filter(({ command }) => command === 'PRIVMSG');
      const commands = [
        'TOPIC $',
        'TOPIC $ :x',
        'NAMES $',
        'LIST $',
        'WHO $',
        'MODE $',
        'MODE $ b',
        'MODE $ +i',
        'INVITE eve $',
        'KICK $ ann',
        'CHATHISTORY LATEST $ * 5',
        `CHATHISTORY AROUND $ timestamp=${time} 5`,
        'MARKREAD $',
        `MARKREAD $ timestamp=${time}`,
        `REDACT $ ${msgid}`,
        'REDACT $ nonsense',
      ];
      for (const command of commands) {
        const response = async (name) =>
          (await ask(irc.eve, command.replace('$', `#${name}`))).join('\n').replaceAll(name, '$');
        assert.equal(await response(id), await response(missing), command);
      }
      assert.match(
        (await ask(irc.eve, `CHATHISTORY AFTER #${id} msgid=${msgid} 5`)).join(),
        /^FAIL CHATHISTORY INVALID_TARGET /,
      );
    }
    for (const command of ['LIST', 'WHO *', 'WHOIS ann', `CHATHISTORY TARGETS ${ALWAYS}`]) {
      assert.doesNotMatch((await ask(irc.eve, command)).join(), /pv[0-9a-f]|staff|plans/, command);
    }
    assert.deepEqual((await ask(irc.ann, `LIST #${secret}`))[1], `322 #${secret} 1 (owner ann) [plans] secret`);
    assert.deepEqual(await ask(irc.ann, `MODE #${secret}`), [`324 #${secret} +is`]);
  });

  test('who manages private channels sees them in LIST, but neither their people nor their history', async () => {
    const id = await open('ann', { memberIds: ['ben'] });
    await say('ann', id, 'hello');
    irc.boss = await IrcClient.open(team.cluster.nodes[0].irc, 'boss', {
      caps: ALL_CAPS,
      sasl: team.issuer.token('boss', ['manager']),
    });
    assert.equal((await ask(irc.boss, `LIST #${id}`))[1], `322 #${id} 2 (owner ann) `);
    assert.deepEqual(await codes(irc.boss, `NAMES #${id}`), ['366']);
    assert.deepEqual(await codes(irc.boss, `CHATHISTORY LATEST #${id} * 5`), ['FAIL']);
    assert.deepEqual(await codes(irc.boss, `CHATHISTORY TARGETS ${ALWAYS}`), ['BATCH', 'BATCH']);
    await irc.ben.seen(({ command, params }) => command === 'INVITE' && params[1] === `#${id}`);
    assert.match((await ask(irc.ben, `CHATHISTORY TARGETS ${ALWAYS}`)).join(), new RegExp(`TARGETS #${id} `));
  });

  test('WHOIS shows accounts, and discloses no connection of somebody unknown', async () => {
    await by('ben', 'SetProfile', { displayName: 'Ben Bitdiddle' });
    assert.deepEqual(await ask(irc.eve, 'WHOIS ben'), [
      '311 ben u raftogram * Ben Bitdiddle',
      '330 ben ben is the account',
      '318 ben End of /WHOIS list',
    ]);
    assert.deepEqual(await codes(irc.eve, 'WHOIS root'), ['311', '330', '318']);
    assert.deepEqual(await codes(irc.eve, 'WHOIS bot'), ['401', '318']);
    assert.deepEqual(await ask(irc.eve, 'ISON root bot ben'), ['303 ben']);
  });

  test('a reader may neither set the topic nor delete', async () => {
    await say('ann', 'a', 'hello');
    await irc.eve.join('#a');
    assert.deepEqual(await codes(irc.eve, 'TOPIC #a :mine'), ['482']);
    const {
      tags: { msgid },
    } = (await irc.eve.ask('CHATHISTORY LATEST #a * 1'))[1];
    assert.match((await ask(irc.eve, `REDACT #a ${msgid}`)).join(), /^FAIL REDACT REDACT_FORBIDDEN /);
    assert.deepEqual(await ask(irc.bot, `REDACT #a ${msgid}`), [`REDACT #a ${msgid}`]);
    await irc.eve.seen('REDACT');
  });

  test('INVITE and KICK change the members of a private channel', async () => {
    const id = await open('ann', { history: 'SINCE_JOIN' });
    await say('ann', id, 'before');
    await irc.ann.join(`#${id}`);
    assert.ok((await ask(irc.ann, `INVITE Ben #${id}`)).includes(`341 Ben #${id}`));
    assert.deepEqual(await members(id), ['ann', 'ben']);
    await irc.ben.seen(({ command, params }) => command === 'INVITE' && params[1] === `#${id}`);
    await say('ann', id, 'after');
    await irc.ann.seen(/:after$/);
    assert.deepEqual(await texts(irc.ben, `#${id}`), [`ann #${id} after`]);
    assert.deepEqual(await codes(irc.ann, `INVITE ben #${id}`), ['443']);
    assert.match((await ask(irc.ann, `INVITE nobody #${id}`)).join(), /^401 nobody /);
    assert.deepEqual(await codes(irc.ann, `KICK #${id} eve`), ['441']);
    assert.deepEqual(await codes(irc.ann, `KICK #${id} :`), ['441']);
    assert.deepEqual(await codes(irc.ben, `KICK #${id} ann`), ['482']);
    assert.match((await ask(irc.ann, `KICK #${id} ben :bye`)).join(), new RegExp(`^KICK #${id} ben`));
    assert.deepEqual(await members(id), ['ann']);
    assert.deepEqual(await codes(irc.ben, `CHATHISTORY LATEST #${id} * 5`), ['FAIL']);
  });

  test('direct messages have a history, a mark and a target under the nick', async () => {
    assert.deepEqual(await texts(irc.ben, 'eve'), []);
    assert.equal((await by('ben', 'OpenDirect', { userIds: ['eve'] })).created, true);
    const {
      channel: { channelId },
    } = await by('ann', 'OpenDirect', { userIds: ['ben'] });
    await say('ann', channelId, 'ping');
    await say('ben', channelId, 'pong');
    const {
      tags: { time },
    } = await irc.ann.seen(/:pong$/);
    await irc.ben.seen(/:pong$/);
    assert.deepEqual(await texts(irc.ann, 'BEN'), ['ann ben ping', 'ben ann pong']);
    assert.deepEqual(await texts(irc.ben, 'ann'), ['ann ben ping', 'ben ann pong']);
    assert.ok((await ask(irc.ben, `CHATHISTORY TARGETS ${ALWAYS}`)).includes(`CHATHISTORY TARGETS ann ${time}`));
    assert.ok((await ask(irc.ann, `MARKREAD ben timestamp=${time}`)).includes(`MARKREAD ben timestamp=${time}`));
    assert.deepEqual(await codes(irc.ann, `LIST #${channelId}`), ['321', '323']);
    assert.deepEqual(await codes(irc.ann, `INVITE eve #${channelId}`), ['482']);
  });
});
