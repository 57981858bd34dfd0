// Channel policies, mostly through a follower.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { base64, openStream, textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { callTool } from '../lib/mcp.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const REFUSED = 'PERMISSION_DENIED CHANNEL_RESTRICTED';
const RESTRICTED = 'RESTRICTED';
const OPEN = { posting: 'ANYONE', replying: 'ANYONE', mentioningEveryone: 'ANYONE', curating: 'ANYONE', posterIds: [] };
const ROLES = {
  ann: 'maker',
  bob: 'maker',
  cy: 'member',
  max: 'keeper',
  pat: 'warden',
  bridge: 'bridge',
  otto: 'outsider',
};

const { team, users } = sharedTeam(
  {
    irc: true,
    extra: 'mcp: {enabled: true}',
    auth: `    maker: {channels: {"*": [read, send, create]}, conversations: [create]}
    keeper: {channels: {"*": [read, send, manage]}}
    warden: {conversations: [manage]}
    bridge: {channels: {"*": [read, send, send_as]}}
    outsider: {channels: {"elsewhere": [read]}}`,
  },
  async () => {
    for (const [who, role] of Object.entries(ROLES)) await team.join(who, [role]);
  },
);

const call = (who, method, request, node = team.follower) =>
  team.grpc(node, users[who], method, request, { isSteady: true });
const create = async (channelId) => (await call('ann', 'CreateChannel', { channelId })).channelId;
const set = (who, channelId, policy, node) => call(who, 'SetChannelPolicy', { channelId, policy }, node);
const message = (channelId, text, more) => ({ channelId, payload: base64(text), ...more });
const say = (who, channelId, text = 'hello', more = {}) =>
  outcomeOf(call(who, 'SendMessage', message(channelId, text, more)));
const history = async (channelId) => (await call('ann', 'ReadHistory', { channelId })).messages;
const listed = async (who, prefix) => (await call(who, 'ListChannels', { prefix })).channels[0];
const tokenOf = (who) => users[who].authorization.slice('Bearer '.length);

async function restricted(channelId, policy = { posting: RESTRICTED }) {
  await create(channelId);
  await say('ann', channelId, 'first');
  await set('max', channelId, policy);
  return channelId;
}

// Sends each text as a frame. Resolves to "OK", or to the refusal.
async function publish(who, node, channelId, texts) {
  const frameOf = (text, i) => ({ frame: i + 1, messages: [message(channelId, text)] });
  const stream = await openStream(team, 'grpc', node, users[who], 'Publish', frameOf(texts[0], 0));
  texts.slice(1).forEach((text, i) => stream.call.write(frameOf(text, i + 1)));
  await stream.until(
    'all responses',
    () => stream.refusal || Number(stream.responses.at(-1)?.ackedFrame) === texts.length,
  );
  const outcome = stream.refusal?.outcome ?? 'OK';
  stream.call.cancel();
  return outcome;
}

test('only managers and posters post, on every protocol', async (t) => {
  const channelId = await restricted('news', { posting: RESTRICTED, posterIds: ['cy', 'cy'] });
  assert.deepEqual(
    [await say('max', channelId), await say('ann', channelId), await say('cy', channelId)],
    ['OK', 'OK', 'OK'],
  );
  for (const protocol of ['grpc', 'connect', 'ws']) {
    assert.equal(
      await outcomeOf(team[protocol](team.follower, users.bob, 'SendMessage', message(channelId, 'no'))),
      REFUSED,
      protocol,
    );
  }
  assert.equal(
    await outcomeOf(call('bob', 'SendMessages', { messages: [message('a', 'no'), message(channelId, 'no')] })),
    REFUSED,
  );
  assert.deepEqual(await history('a'), []);
  assert.equal(await outcomeOf(callTool(team.follower, users.bob, 'send_message', { channelId, text: 'no' })), REFUSED);
  for (const node of [team.leader, team.follower])
    assert.equal(await publish('bob', node, channelId, ['no', 'no']), REFUSED);
  const client = new IrcClient(team.follower.irc);
  t.after(() => client.close());
  await client.register('bob', { pass: tokenOf('bob') });
  await client.join('#news');
  client.send('PRIVMSG #news :no');
  await client.seen(/ 404 bob #news :the channel's policy/);
  assert.equal((await history(channelId)).length, 4);
});

test('the sender counts, not the author', async () => {
  const channelId = await restricted('bridged', { posting: RESTRICTED, posterIds: ['cy'] });
  assert.deepEqual(
    [
      await say('bridge', channelId, 'no', { authorId: 'cy' }),
      await say('bridge', channelId, 'no', { authorId: 'max' }),
    ],
    [REFUSED, REFUSED],
  );
  await set('max', channelId, { posting: RESTRICTED, posterIds: ['bridge'] });
  assert.equal(await say('bridge', channelId, 'yes', { authorId: 'bob' }), 'OK');
});

test('each rule covers its own, and reactions, edits and deletions stay open', async (t) => {
  const channelId = await create('rules');
  await say('bob', channelId);
  await say('bob', channelId, 'reply', { targetSequence: 1, inThread: true });
  const attempts = {
    post: () => say('bob', channelId),
    quote: () => say('bob', channelId, 'quote', { targetSequence: 1 }),
    both: () => say('bob', channelId, 'both', { targetSequence: 1, inThread: true, alsoInChannel: true }),
    reply: () => say('bob', channelId, 'reply', { targetSequence: 1, inThread: true }),
    toReply: () => say('bob', channelId, 'stays in the thread', { targetSequence: 2 }),
    topic: () => outcomeOf(call('bob', 'SetTopic', { channelId, topic: 'mine' })),
    pin: () => outcomeOf(call('bob', 'SetPinned', { channelId, sequence: 1, isPinned: true })),
    unpin: () => outcomeOf(call('bob', 'SetPinned', { channelId, sequence: 1 })),
    react: () => say('bob', channelId, 'x', { kind: 'REACTION', targetSequence: 1 }),
    edit: () => say('bob', channelId, 'edited', { kind: 'EDIT', targetSequence: 1 }),
  };
  const covered = {
    posting: ['post', 'quote', 'both'],
    replying: ['reply', 'toReply'],
    mentioningEveryone: [],
    curating: ['topic', 'pin', 'unpin'],
  };
  for (const [rule, names] of Object.entries(covered)) {
    await set('max', channelId, { [rule]: RESTRICTED });
    for (const [name, attempt] of Object.entries(attempts))
      assert.equal(await attempt(), names.includes(name) ? REFUSED : 'OK', `${name} under ${rule}`);
  }
  await set('max', channelId, { posting: RESTRICTED, replying: RESTRICTED, curating: RESTRICTED });
  await call('max', 'SetTopic', { channelId, topic: 'theirs' });
  await call('ann', 'SetPinned', { channelId, sequence: 1, isPinned: true });
  assert.equal(await say('bob', channelId, '', { kind: 'DELETE', targetSequence: 2 }), 'OK');
  const client = new IrcClient(team.follower.irc);
  t.after(() => client.close());
  await client.register('bob', { pass: tokenOf('bob') });
  await client.join('#rules');
  client.send('TOPIC #rules :mine');
  await client.seen(/ 482 bob #rules /);
});

test('a deletion cannot carry a text past a policy', async () => {
  const channelId = await restricted('smuggled');
  await say('bob', channelId, 'x', { kind: 'REACTION', targetSequence: 1 });
  await say('bob', channelId, 'reply', { targetSequence: 1, inThread: true });
  const remove = (who, targetSequence, text) => say(who, channelId, text, { kind: 'DELETE', targetSequence });
  assert.equal(await remove('bob', 2, 'an announcement'), REFUSED);
  assert.equal((await history(channelId))[1].isDeleted, false);
  assert.deepEqual(
    [await remove('bob', 2, ''), await remove('bob', 3, 'in the thread'), await remove('ann', 1, 'by a manager')],
    ['OK', 'OK', 'OK'],
  );
});

test('a restricted mention of everyone is stored without it, also in an edit', async () => {
  const channelId = await restricted('quiet', { mentioningEveryone: RESTRICTED });
  await call('cy', 'JoinChannel', { channelId });
  await say('bob', channelId, '@channel @ann');
  await say('bob', channelId, 'here', { mentioned: { isHere: true } });
  await say('bob', channelId, '@all', { kind: 'EDIT', targetSequence: 3 });
  await say('max', channelId, '@channel');
  assert.deepEqual(
    (await history(channelId))
      .slice(1)
      .map(({ mentioned }) => [mentioned.isEveryone, mentioned.isHere, mentioned.userIds]),
    [
      [false, false, ['ann']],
      [false, false, []],
      [false, false, []],
      [true, false, []],
    ],
  );
  const { items } = await call('cy', 'ListInbox', {});
  assert.deepEqual(
    items.map((item) => Number(item.message.sequence)),
    [5],
  );
  const { rows } = await call('cy', 'ListUnread', { joinedOnly: true });
  assert.equal(Number(rows.find((row) => row.channelId === channelId).mentions), 1);
});

test('incoming hooks are exempt', async () => {
  const channelId = await restricted('alerts', { posting: RESTRICTED, mentioningEveryone: RESTRICTED });
  const { path } = await call('max', 'CreateIncomingHook', { channelId, name: 'ci' });
  const body = JSON.stringify({ text: '<!channel> down' });
  assert.equal(
    (await exchange(team.follower, path, { method: 'POST', headers: { 'content-type': 'application/json' }, body }))
      .status,
    200,
  );
  assert.equal((await history(channelId)).at(-1).mentioned.isEveryone, true);
});

test('a creator restricts posting only while alone, and cannot undo what a holder of manage has set', async () => {
  const channelId = await create('own');
  const outcomes = (...steps) =>
    steps.reduce(async (list, [who, policy]) => [...(await list), await outcomeOf(set(who, channelId, policy))], []);
  await say('ann', channelId);
  await say('bob', channelId, 'x', { kind: 'REACTION', targetSequence: 1 });
  assert.deepEqual(await outcomes(['bob', {}], ['cy', {}], ['otto', {}], ['ann', { posting: RESTRICTED }]), [
    FORBIDDEN,
    FORBIDDEN,
    'NOT_FOUND CHANNEL_NOT_FOUND',
    'OK',
  ]);
  await say('bob', channelId, 'reply', { targetSequence: 1, inThread: true });
  assert.deepEqual(
    await outcomes(
      ['ann', { posting: RESTRICTED, curating: RESTRICTED }],
      ['ann', {}],
      ['ann', { posting: RESTRICTED }],
      ['ann', { replying: RESTRICTED }],
    ),
    ['OK', 'OK', FORBIDDEN, 'OK'],
  );
  assert.deepEqual(
    await outcomes(['max', { posting: RESTRICTED }], ['ann', {}], ['ann', undefined], ['max', undefined], ['ann', {}]),
    ['OK', FORBIDDEN, FORBIDDEN, 'OK', 'OK'],
  );
  await call('max', 'SetChannelDefault', { channelId, isDefault: true });
  assert.deepEqual(await outcomes(['ann', {}], ['max', { posting: RESTRICTED }]), [FORBIDDEN, 'OK']);
  assert.equal(await say('ann', channelId), REFUSED);
  await call('max', 'SetChannelDefault', { channelId });
});

test('a private channel is managed by its owner and by conversations: [manage], and a direct one by nobody', async () => {
  const { channelId } = (await call('ann', 'CreatePrivateChannel', { memberIds: ['bob', 'max'] })).channel;
  await say('bob', channelId);
  const policy = { posting: RESTRICTED };
  assert.deepEqual(
    await Promise.all(['bob', 'max', 'pat', 'ann'].map((who) => outcomeOf(set(who, channelId, policy)))),
    [FORBIDDEN, FORBIDDEN, 'OK', 'OK'],
  );
  for (const who of ['cy', 'otto', 'bridge'])
    assert.equal(
      await outcomeOf(set(who, channelId, policy)),
      await outcomeOf(set(who, `pv${'0'.repeat(32)}`, policy)),
    );
  assert.deepEqual(await Promise.all(['ann', 'bob', 'max'].map((who) => say(who, channelId))), [
    'OK',
    REFUSED,
    REFUSED,
  ]);
  assert.deepEqual(
    await Promise.all(['ann', 'bob', 'max'].map(async (who) => (await listed(who, channelId)).isManager)),
    [true, undefined, undefined],
  );
  const direct = (await call('ann', 'OpenDirect', { userIds: ['bob'] })).channel;
  assert.equal(await outcomeOf(set('ann', direct.channelId, policy)), 'FAILED_PRECONDITION DIRECT_CHANNEL');
});

test('responses and watchers show the policy, and who manages the channel', async (t) => {
  const channelId = await create('shown');
  const watch = await openStream(team, 'ws', team.follower, users.ann, 'WatchChannels', { prefix: channelId });
  t.after(() => watch.close());
  await watch.complete();
  assert.equal((await listed('ann', channelId)).policy, undefined);
  const posterIds = Array.from({ length: 100 }, (_, i) => String(i).padStart(256, 'p'));
  const policy = { ...OPEN, curating: RESTRICTED, posterIds };
  const { channel } = await set('max', channelId, policy);
  assert.deepEqual([channel.policy, channel.isManager], [policy, true]);
  await watch.until('the policy', () => watch.list.get(channelId).channel.policy);
  assert.deepEqual(
    [watch.list.get(channelId).channel.policy, watch.list.get(channelId).channel.isManager],
    [policy, true],
  );
  const joined = (await call('bob', 'JoinChannel', { channelId })).channel;
  assert.deepEqual([joined.policy, joined.isManager], [policy, undefined]);
  for (const bad of [{ posterIds: [...posterIds, 'one more'] }, { posterIds: [''] }, { posting: 2 }]) {
    assert.equal(await outcomeOf(set('max', channelId, bad)), 'INVALID_ARGUMENT INVALID_FIELD');
  }
  await call('max', 'DeleteChannel', { channelId });
  await create(channelId);
  assert.equal((await listed('ann', channelId)).policy, undefined);
});

test('a stream stores nothing after the frame that a new policy refuses', async () => {
  const channelId = await create('stream');
  const texts = Array.from({ length: 2000 }, (_, i) => String(i));
  const published = publish('bob', team.leader, channelId, texts);
  while ((await history(channelId)).length === 0);
  await set('max', channelId, { posting: RESTRICTED }, team.leader);
  await set('max', channelId, {}, team.leader);
  assert.ok(['OK', REFUSED].includes(await published));
  const stored = (await team.cluster.client(team.leader).all(channelId)).map(textOf);
  assert.deepEqual(stored, texts.slice(0, stored.length));
});

test('a manager posts through a restarted node, in the order of the calls', async (t) => {
  const ordered = Array.from({ length: 8 }, (_, i) => `ordered${i}`);
  const ids = ['unary', 'frames', 'loud', 'topic', ...ordered];
  for (const channelId of ids)
    await restricted(channelId, {
      [{ loud: 'mentioningEveryone', topic: 'curating' }[channelId] ?? 'posting']: RESTRICTED,
    });
  await team.call(team.operator, 'Compact', {});
  await team.follower.process.stop();
  team.cluster.startNode(team.follower.index);
  await team.cluster.ready(team.follower);
  assert.deepEqual(
    [
      await say('max', 'unary'),
      await say('max', 'loud', '@channel'),
      await publish('max', team.follower, 'frames', ['1', '2', '3']),
    ],
    ['OK', 'OK', 'OK'],
  );
  await call('max', 'SetTopic', { channelId: 'topic', topic: 'mine' });
  assert.equal((await history('loud')).at(-1).mentioned.isEveryone, true);
  assert.deepEqual((await history('frames')).map(textOf), ['first', '1', '2', '3']);

  const ws = await WsClient.open(team.follower.http);
  t.after(() => ws.socket.terminate());
  await callOn(ws, 'Authenticate', { token: tokenOf('max') });
  for (const channelId of ordered) {
    const sends = [];
    for (let i = 0; i < 40; i += 1) {
      sends.push(callOn(ws, 'SendMessage', message(channelId, String(i))));
      await callOn(ws, 'WhoAmI', {}); // so that some are sent while the first ones are applied
    }
    assert.deepEqual(
      (await Promise.all(sends)).map(({ sequence }) => Number(sequence)),
      sends.map((_, i) => i + 2),
    );
  }
});

test('the sends of a connection keep their order while its caller loses a role', async (t) => {
  const channelId = await create('demoted');
  await team.join('dee');
  const setRoles = (...roles) => team.call(team.root, 'SetRoles', { userId: 'dee', roles });
  for (const node of [team.leader, team.follower]) {
    const ws = await WsClient.open(node.http);
    t.after(() => ws.socket.terminate());
    await callOn(ws, 'Authenticate', { token: tokenOf('dee') });
    for (let round = 0; round < 4; round += 1) {
      await setRoles('member', 'reader');
      const sends = [];
      let count = 200;
      const changed = setRoles('member').then(() => {
        count = sends.length + 20;
      });
      while (sends.length < count) {
        sends.push(callOn(ws, 'SendMessage', message(channelId, 'x')));
        await callOn(ws, 'GetLoginOptions', {}); // needs no consensus, so several sends are in flight
      }
      const sequences = (await Promise.all(sends)).map(({ sequence }) => Number(sequence));
      assert.deepEqual(
        sequences,
        sequences.map((_, i) => sequences[0] + i),
      );
      await changed;
    }
  }
});

test('raftogramctl shows and changes it', async () => {
  const channelId = await create('ctl');
  const flags = [
    '-addr',
    team.follower.grpc,
    '-timeout',
    '30s',
    '-token-file',
    saveSecret(team.cluster.dir, 'max.token', tokenOf('max')),
  ];
  const run = (...args) => ctl([...flags, 'channel', 'policy', channelId, ...args]);
  assert.match((await run('posters=bob,typo,cy')).stderr, /^No account has the id "typo"[^\n]*\n$/);
  assert.equal((await run('posting=restricted', 'posters=bob,cy')).stderr, '');
  await run('everyone=restricted');
  assert.match(
    (await run()).stdout,
    /^RULE.*\nposting +restricted\nreplying +anyone\neveryone +restricted\ncurating +anyone\nposters +bob,cy\n$/,
  );
  assert.deepEqual(JSON.parse((await run('posters=', 'everyone=anyone', '-o', 'json')).stdout), {
    ...OPEN,
    posting: RESTRICTED,
  });
  await ctl([...flags, 'channel', 'policy', channelId, 'posting=some'], { code: 2 });
  await run('none');
  assert.equal((await listed('max', channelId)).policy, undefined);
});

test('a sender without an account is known as a poster', async () => {
  const channelId = await restricted('tokens', { posting: RESTRICTED, posterIds: ['Some Program'] });
  for (const who of ['Some Program', 'other']) users[who] = bearer(team.issuer.token(who, ['member']));
  assert.deepEqual([await say('Some Program', channelId), await say('other', channelId)], ['OK', REFUSED]);
});

test('without logins everybody is a manager', async (t) => {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  cluster.startAll();
  const client = cluster.client(await cluster.leader());
  await client.createChannel({ channelId: 'a' });
  const { channel } = await client.call(client.messenger, 'SetChannelPolicy', {
    channelId: 'a',
    policy: { posting: RESTRICTED },
  });
  assert.deepEqual([channel.policy.posting, channel.isManager], [RESTRICTED, true]);
  assert.equal(Number((await client.send({ channelId: 'a', payload: Buffer.from('hello') })).sequence), 1);
  await client.createChannel({ channelId: 'b' });
  const { results } = await client.call(client.messenger, 'SendMessages', {
    messages: [{ channelId: 'b' }, { channelId: 'a' }],
  });
  assert.deepEqual(
    results.map(({ sequence }) => Number(sequence)),
    [1, 2],
  );
});
