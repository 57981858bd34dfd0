// MakeChannelPrivate: what members keep, what the others lose, and who may call it.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream, textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, post, upload, verdictOf } from '../lib/files.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { exchange } from '../lib/http.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { errorDetails } from '../lib/messenger.mjs';
import { PushService } from '../lib/push_service.mjs';
import { WsClient } from '../lib/websocket.mjs';

const ROLES = `    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create]}
    starter: {channels: {"*": [read, send, create]}, conversations: [create]}
    blind: {channels: {"*": [send, manage]}, conversations: [create]}
    open: {channels: {"*": [read, send, manage]}}
    none: {}`;
const PROTOCOLS = ['grpc', 'connect', 'ws'];
const MOVED = 'NOT_FOUND CHANNEL_MOVED';
const ABSENT = 'NOT_FOUND CHANNEL_NOT_FOUND';

let team, receiver, pushes, follower;
// ann makes channels private, bob is a member and eve is left out.
let ann, bob, eve;

before(async () => {
  [receiver, pushes] = await Promise.all([HookReceiver.start(), PushService.start()]);
  team = await (
    await Team.create({
      irc: true,
      auth: ROLES,
      extra: `search: {enabled: true}
files: {quota: 16MiB}
webhooks: {allowed_hosts: ["${receiver.host}"]}
push: ${JSON.stringify(pushes.settings({ delay: '500ms' }))}`,
    })
  ).start();
  [ann, bob, eve] = await Promise.all(['ann', 'bob', 'eve'].map((id) => team.join(id, ['keeper'])));
  [follower] = team.cluster.followersOf(team.cluster.knownLeader);
});
after(async () => {
  receiver.close();
  pushes.close();
  await team.destroy();
});

const say = async (who, channelId, text, more) =>
  (await team.call(who, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence;
const hide = async (channelId, memberIds = ['bob'], who = ann) =>
  (await team.call(who, 'MakeChannelPrivate', { channelId, memberIds })).channel.channelId;
const history = async (who, channelId) => (await team.call(who, 'ReadHistory', { channelId })).messages.map(textOf);
const membersOf = async (channelId) =>
  (await team.call(ann, 'ListChannelMembers', { channelId, limit: 1000 })).members.map(({ userId }) => userId);
const inboxOf = async (who, ...ids) =>
  (await team.call(who, 'ListInbox')).items
    .filter(({ channelId }) => ids.includes(channelId))
    .map(({ channelId, text }) => [channelId, text]);

async function create(channelId, joiners = [bob, eve]) {
  await team.call(ann, 'CreateChannel', { channelId, name: `Of ${channelId}` });
  for (const who of joiners) await team.call(who, 'JoinChannel', { channelId });
}

test('a channel without a name takes its old id as its name', async () => {
  await team.call(ann, 'CreateChannel', { channelId: 'nameless' });
  const { channel } = await team.call(ann, 'MakeChannelPrivate', { channelId: 'nameless', memberIds: ['bob'] });
  assert.equal(channel.name, 'nameless');
  const { channels } = await team.call(bob, 'ListChannels', { query: 'nameless' });
  assert.deepEqual(
    channels.map(({ channelId, name }) => [channelId, name]),
    [[channel.channelId, 'nameless']],
  );
});

test('members keep the history, threads, pins, marks, files and client ids, and the others lose all of it', async () => {
  await create('plans');
  const file = await upload(follower, 'plans', 'contents', { headers: eve });
  const root = await say(eve, 'plans', 'walrus', { fileIds: [file.fileId] });
  await say(ann, 'plans', '@bob @eve look', { targetSequence: root, inThread: true });
  const once = { clientMessageId: 'once' };
  const stored = await say(bob, 'plans', '@channel hello', once);
  await team.call(ann, 'SetPinned', { channelId: 'plans', sequence: root, isPinned: true });
  await team.call(ann, 'SetTopic', { channelId: 'plans', topic: 'Later' });
  await team.call(bob, 'MarkRead', { channelId: 'plans', sequence: root });
  await team.call(bob, 'SetChannelSettings', { channelId: 'plans', notify: 'ALL' });
  assert.equal((await inboxOf(eve, 'plans')).length, 2);

  const { channel } = await team.ws(follower, ann, 'MakeChannelPrivate', {
    channelId: 'plans',
    memberIds: ['bob', 'bob', 'ann'],
  });
  const id = channel.channelId;
  assert.match(id, /^pv[0-9a-f]{32}$/);
  assert.deepEqual(
    [channel.name, channel.topic, channel.isPrivate, channel.memberCount, channel.lastSequence],
    ['Of plans', 'Later', true, 2, stored],
  );
  assert.deepEqual(
    (await team.call(bob, 'ListChannelMembers', { channelId: id })).members.map(({ userId, isOwner }) => [
      userId,
      isOwner,
    ]),
    [
      ['ann', true],
      ['bob', false],
    ],
  );
  assert.deepEqual(await history(bob, id), ['walrus', '@bob @eve look', '@channel hello']);
  assert.equal(await outcomeOf(say(bob, 'plans', '@channel hello', once)), MOVED);
  assert.equal(await say(bob, id, '@channel hello', once), stored);
  assert.equal((await team.call(bob, 'ListPins', { channelId: id })).pins.length, 1);
  const rows = (await team.call(bob, 'ListUnread', { joinedOnly: true })).rows.filter(({ channelId }) =>
    [id, 'plans'].includes(channelId),
  );
  assert.deepEqual(
    rows.map(({ channelId, readSequence, notify }) => [channelId, readSequence, notify]),
    [[id, root, 'ALL']],
  );

  await say(ann, id, 'walrus @eve', { targetSequence: root, inThread: true });
  const threadsOf = async (who) => (await team.call(who, 'ListThreads')).threads.map(({ channelId }) => channelId);
  const hitsOf = async (who) =>
    (await team.call(who, 'SearchMessages', { query: 'walrus' })).hits.map(({ channelId }) => channelId);
  await until('the new index', async () => (await hitsOf(bob)).length === 2);
  assert.deepEqual(await hitsOf(bob), [id, id]);
  assert.deepEqual(await inboxOf(bob, id, 'plans'), [
    [id, 'walrus @eve'],
    [id, '@bob @eve look'],
  ]);
  assert.deepEqual(await inboxOf(ann, id, 'plans'), [[id, '@channel hello']]);
  assert.deepEqual(await threadsOf(bob), [id]);
  assert.equal(String((await download(follower, file.fileId, bob)).bytes), 'contents');

  assert.deepEqual([await hitsOf(eve), await inboxOf(eve, id, 'plans'), await threadsOf(eve)], [[], [], []]);
  assert.equal((await download(follower, file.fileId, eve)).status, 404);
  for (const joinedOnly of [false, true]) {
    const listed = (await team.call(eve, 'ListUnread', { joinedOnly })).rows.map(({ channelId }) => channelId);
    assert.deepEqual(
      listed.filter((channelId) => [id, 'plans'].includes(channelId)),
      [],
    );
  }
});

test('only members learn the new id, on every protocol and from a follower', async () => {
  await create('moved');
  const roleless = await team.join('nora', ['none']);
  const id = await hide('moved', ['bob', 'nora']);
  const channelId = 'moved';
  const calls = [
    ['ReadHistory', { channelId }],
    ['SendMessage', { channelId, payload: base64('x') }],
    ['MarkRead', { channelId, sequence: 1 }],
    ['SendMessages', { messages: [{ channelId, payload: base64('x') }] }],
    ['JoinChannel', { channelId }],
    ['DeleteChannel', { channelId }],
    ['AddChannelMembers', { channelId, userIds: ['eve'] }],
    ['GetPresence', { channelId }],
    ['ListHooks', { channelId }],
    ['MakeChannelPrivate', { channelId }],
    ['SearchMessages', { channelId, query: 'x' }],
  ];
  for (const protocol of PROTOCOLS) {
    for (const [method, request] of calls) {
      const outcomes = await Promise.all(
        [bob, roleless, eve].map((who) => outcomeOf(team[protocol](follower, who, method, request))),
      );
      assert.deepEqual(outcomes, [MOVED, MOVED, ABSENT], `${method} over ${protocol}`);
    }
    const streams = await Promise.all(
      [bob, roleless, eve].map((who) => openStream(team, protocol, follower, who, 'Subscribe', { channelId })),
    );
    assert.deepEqual(await Promise.all(streams.map((stream) => stream.ended())), [MOVED, MOVED, ABSENT]);
    streams.forEach((stream) => stream.close());
  }
  const publish = await openStream(team, 'grpc', follower, bob, 'Publish', {
    frame: 1,
    messages: [{ channelId, payload: base64('x') }],
  });
  assert.equal(await publish.ended(), MOVED);
  assert.equal(verdictOf(await post(follower, channelId, 'x', { headers: bob })), '404 CHANNEL_MOVED');
  assert.equal(await outcomeOf(team.call(bob, 'CreateChannel', { channelId })), MOVED);
  assert.equal(await outcomeOf(team.call(eve, 'CreateChannel', { channelId })), 'ALREADY_EXISTS CHANNEL_ID_RESERVED');

  const client = team.client(follower);
  const error = await client
    .call(client.messenger, 'ReadHistory', { channelId }, { metadata: bob })
    .catch((thrown) => thrown);
  assert.ok(error.details.includes(id));
  assert.deepEqual(errorDetails(error).info.metadata, { channel_id: id });
  const { json } = await exchange(follower, '/raftogram.v1.Messenger/ReadHistory', {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...bob },
    body: JSON.stringify({ channelId }),
  });
  assert.ok(Buffer.from(json.details[0].value, 'base64').includes(id));
  const ws = await WsClient.open(follower.http, { headers: bob });
  assert.equal((await ws.call('ReadHistory', { channelId }).catch((thrown) => thrown)).data.channelId, id);
  ws.socket.terminate();

  await team.call(ann, 'DeleteChannel', { channelId: id });
  assert.equal(await outcomeOf(history(bob, channelId)), ABSENT);
  const starter = await team.join('successor', ['starter']);
  assert.equal(
    await outcomeOf(team.call(starter, 'CreateChannel', { channelId })),
    'ALREADY_EXISTS CHANNEL_ID_RESERVED',
  );
  assert.equal((await team.grpc(follower, bob, 'CreateChannel', { channelId })).created, true);
});

test('a node that lags creates a former id again, also for a JWT and after a second move', async () => {
  const channelId = 'lagging';
  await create(channelId);
  for (const who of [bob, bearer(team.issuer.token('outsider', ['keeper']))]) {
    await team.grpc(follower, who, 'ListChannels');
    await follower.process.pause();
    await team.call(ann, 'DeleteChannel', { channelId: await hide(channelId) });
    const creation = team.grpc(follower, who, 'CreateChannel', { channelId });
    follower.process.resume();
    assert.equal((await creation).created, true);
  }
});

test('open streams lead members to the new id, and end for the others as at a deletion', async (t) => {
  await create('live');
  await say(ann, 'live', '@eve before');
  const open = (who, method, request) =>
    Promise.all(PROTOCOLS.map((protocol) => openStream(team, protocol, follower, who, method, request)));
  const watch = async (who) => [
    ...(await open(who, 'WatchChannels', {})),
    ...(await open(who, 'WatchChannels', { joinedOnly: true, badgesOnly: true })),
  ];
  const [ofBob, ofEve, bobs, eves] = await Promise.all([
    open(bob, 'Subscribe', { channelId: 'live' }),
    open(eve, 'Subscribe', { channelId: 'live' }),
    watch(bob),
    watch(eve),
  ]);
  const irc = (nick, who) =>
    IrcClient.open(follower.irc, nick, { caps: ALL_CAPS, sasl: who.authorization.replace('Bearer ', '') });
  const [ircBob, ircEve] = await Promise.all([irc('bob', bob), irc('eve', eve)]);
  t.after(() => [...ofBob, ...ofEve, ...bobs, ...eves, ircBob, ircEve].forEach((each) => each.close()));
  await Promise.all([...ofBob, ...ofEve].map((stream) => stream.until('a message', () => stream.messages.length > 0)));
  await Promise.all([...bobs, ...eves].map((stream) => stream.complete()));
  await Promise.all([ircBob.seen(/ 366 bob #live/), ircEve.seen(/ 366 eve #live/)]);

  const id = await hide('live');
  await say(ann, id, '@channel after');
  for (const stream of ofBob) assert.equal(await stream.ended(), MOVED);
  for (const stream of ofEve) assert.equal(await stream.ended(), 'NOT_FOUND CHANNEL_DELETED');
  const goneOf = (stream) =>
    stream.until('the end of the channel', () =>
      stream.changes.find(({ isGone, channel }) => isGone && channel.channelId === 'live'),
    );
  for (const stream of bobs) {
    assert.equal((await goneOf(stream)).movedTo, id);
    await stream.until('the new channel', () => stream.list.get(id)?.channel.lastSequence === '2');
  }
  for (const stream of eves) {
    await goneOf(stream);
    await stream.until('an empty inbox', () => !stream.responses.at(-1).inboxUnread);
  }
  await Promise.all([
    ircBob.seen(new RegExp(`KICK #live bob .*JOIN #${id}`)),
    ircBob.seen('INVITE'),
    ircEve.seen(/KICK #live eve/),
  ]);
  assert.match((await ircBob.ask('PRIVMSG #live :hello')).at(-1).raw, new RegExp(` 404 bob #live .*JOIN #${id}`));
  ircBob.send('JOIN #live');
  await Promise.all([ircBob.seen(new RegExp(` 470 bob #live #${id}`)), ircBob.seen(new RegExp(` 366 bob #${id}`))]);
  assert.match((await ircEve.ask('JOIN #live')).at(-1).raw, / 403 eve #live/);
  const heard = JSON.stringify([
    [...ofEve, ...eves].map(({ responses, refusal }) => [responses, refusal?.message]),
    ircEve.lines,
  ]);
  assert.ok(!heard.includes(id));
  assert.deepEqual(
    ofEve.map(({ messages }) => messages.length),
    [1, 1, 1],
  );
});

test("the caller adopts the members' incoming hooks, and the other hooks end", async () => {
  await create('hooked');
  const incoming = (who, name) => team.call(who, 'CreateIncomingHook', { channelId: 'hooked', name });
  const [kept, ended] = [await incoming(bob, 'kept'), await incoming(eve, 'ended')];
  const held = [];
  receiver.handlers.set('/out', (response) => held.push(response));
  await team.call(bob, 'CreateOutgoingHook', { channelId: 'hooked', name: 'out', url: `${receiver.origin}/out` });
  await say(ann, 'hooked', 'first');
  await receiver.received('/out', 1);

  const id = await hide('hooked');
  await say(ann, id, 'secret');
  held[0].writeHead(204).end();
  const postTo = ({ path }) =>
    exchange(follower, path, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"text":"posted"}',
    });
  assert.deepEqual([(await postTo(kept)).status, (await postTo(ended)).status], [200, 404]);
  assert.deepEqual(await history(bob, id), ['first', 'secret', 'posted']);
  assert.deepEqual(
    (await team.call(ann, 'ListHooks', { channelId: id })).hooks.map(({ name, creatorId, isPaused }) => [
      name,
      creatorId,
      isPaused,
    ]),
    [['kept', 'ann', false]],
  );
  await team.call(ann, 'CreateOutgoingHook', { channelId: id, name: 'witness', url: `${receiver.origin}/witness` });
  await say(ann, id, 'last');
  await receiver.received('/witness', 1);
  assert.equal(receiver.at('/out').length, 1);
});

test('a push that is waiting reaches a member with the new id, and nobody else', async () => {
  const [pia, pat] = await Promise.all(['pia', 'pat'].map((id) => team.join(id)));
  const [member, outsider] = [pushes.subscribe(), pushes.subscribe()];
  await team.call(pia, 'RegisterPush', member.subscription);
  await team.call(pat, 'RegisterPush', outsider.subscription);
  await create('pushed', [pia, pat]);
  await say(ann, 'pushed', '@pia @pat public');
  const id = await hide('pushed', ['pia']);
  const isInTime = member.pushes.length === 0;
  await member.received(1);
  await say(ann, id, '@channel @pat secret');
  assert.ok((await member.received(2)).slice(isInTime ? 0 : 1).every(({ text }) => text.includes(id)));
  await say(ann, 'a', '@pat witness');
  await until('the witness', () => outsider.pushes.some(({ text }) => text.includes('witness')));
  assert.ok(outsider.pushes.every(({ text }) => !text.includes(id) && !text.includes('secret')));
});

test('without member ids, those who have joined and may read it now are the members', async () => {
  const [cy, dan] = await Promise.all(['cy', 'dan'].map((id) => team.join(id)));
  const program = bearer(team.issuer.token('program', ['member']));
  await create('joined', [bob, eve, cy, dan, program]);
  await team.call(eve, 'LeaveChannel', { channelId: 'joined' });
  await team.call(team.root, 'SetRoles', { userId: 'cy', roles: ['none'] });
  await team.call(team.root, 'SetDisabled', { userId: 'dan', isDisabled: true });
  assert.deepEqual(await membersOf(await hide('joined', [])), ['ann', 'bob', 'program']);
});

test('it needs a manager who may read, a public channel that is no default, and valid members', async () => {
  const [sam, blind, open] = await Promise.all(
    [
      ['sam', 'starter'],
      ['bea', 'blind'],
      ['otto', 'open'],
    ].map(([id, role]) => team.join(id, [role])),
  );
  const attempt = (who, channelId, memberIds = []) =>
    outcomeOf(team.grpc(follower, who, 'MakeChannelPrivate', { channelId, memberIds }));
  await create('guarded');
  for (const who of [sam, blind, open]) assert.equal(await attempt(who, 'guarded'), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await attempt(ann, 'missing'), ABSENT);
  assert.equal(await attempt(ann, ''), 'INVALID_ARGUMENT INVALID_FIELD');
  assert.equal(await attempt(ann, 'guarded', ['']), 'INVALID_ARGUMENT INVALID_FIELD');
  assert.equal(await attempt(ann, 'guarded', Array(1001).fill('bob')), 'INVALID_ARGUMENT INVALID_FIELD');
  await assert.rejects(hide('guarded', ['bob', 'nobody']), /USER_NOT_FOUND.*"nobody"/);
  await team.call(ann, 'SetChannelDefault', { channelId: 'guarded', isDefault: true });
  assert.equal(await attempt(ann, 'guarded'), 'FAILED_PRECONDITION DEFAULT_CHANNEL');
  await team.call(ann, 'SetChannelDefault', { channelId: 'guarded', isDefault: false });
  const id = await hide('guarded');
  assert.deepEqual([await attempt(ann, id), await attempt(eve, id)], ['FAILED_PRECONDITION NOT_PUBLIC', ABSENT]);

  for (const channelId of ['alone', 'shared']) {
    await team.call(sam, 'CreateChannel', { channelId });
    await say(sam, channelId, 'mine');
  }
  await say(bob, 'shared', 'theirs');
  assert.deepEqual([await attempt(sam, 'alone'), await attempt(sam, 'shared')], ['OK', 'PERMISSION_DENIED FORBIDDEN']);
});

test('a creator cannot become the owner of a channel that a holder of manage has archived or given a policy', async () => {
  const sue = await team.join('sue', ['starter']);
  const changes = {
    ArchiveChannel: [{ isArchived: true }, { isArchived: false }],
    SetChannelPolicy: [{ policy: { posting: 'RESTRICTED' } }, {}],
  };
  for (const [method, [set, unset]] of Object.entries(changes)) {
    const channelId = `held-${method}`;
    await team.call(sue, 'CreateChannel', { channelId });
    await team.call(ann, method, { channelId, ...set });
    assert.equal(await outcomeOf(hide(channelId, [], sue)), 'PERMISSION_DENIED FORBIDDEN', method);
    await team.call(ann, method, { channelId, ...unset });
    await team.call(sue, method, { channelId, ...set });
    await hide(channelId, [], sue);
  }
});

test('all of it survives a crash of every node, and a backup has no inconsistency', async () => {
  await create('durable');
  const file = await upload(follower, 'durable', 'contents', { headers: bob });
  await say(bob, 'durable', 'purged');
  const root = await say(eve, 'durable', '@bob root');
  await say(bob, 'durable', '@eve reply', { targetSequence: root, inThread: true, fileIds: [file.fileId] });
  const id = await hide('durable');
  await team.call(ann, 'PurgeChannel', { channelId: id, upToSequence: 1 });
  await Promise.all(team.cluster.nodes.map((_, index) => team.cluster.kill(index)));
  team.cluster.startAll();
  const leader = await team.cluster.leader();
  assert.deepEqual(await history(bob, id), ['@bob root', '@eve reply']);
  assert.deepEqual(
    [await outcomeOf(history(bob, 'durable')), await outcomeOf(history(eve, 'durable'))],
    [MOVED, ABSENT],
  );
  assert.equal((await download(leader, file.fileId, bob)).status, 200);

  const backup = join(team.cluster.dir, 'backup');
  await ctl([
    'backup',
    'save',
    backup,
    '-addr',
    leader.grpc,
    '-token-file',
    saveSecret(team.cluster.dir, 'token', team.issuer.token('operator', ['admin'])),
  ]);
  await ctl(['backup', 'verify', backup]);
  const lines = (await ctl(['backup', 'export', '-all', backup])).stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    lines.filter(({ channelId }) => channelId === 'durable'),
    [],
  );
  assert.equal(lines.filter(({ type, channelId }) => type === 'file' && channelId === id).length, 1);
});
