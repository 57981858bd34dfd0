// TrashChannel, RestoreChannel and ListTrash, through a follower.
// Long: it tries every way to a channel, for a public and a private one.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS } from '../lib/clock.mjs';
import { BUILD, ROOT, until } from '../lib/cluster.mjs';
import { base64, openStream } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, post, upload } from '../lib/files.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { exchange } from '../lib/http.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { callTool } from '../lib/mcp.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ABSENT = 'NOT_FOUND CHANNEL_NOT_FOUND';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const ROLES = { ann: 'maker', bob: 'maker', cy: 'maker', max: 'keeper', pat: 'part', otto: 'outsider' };

const receiver = await HookReceiver.start();
const { team, users, call, say } = sharedTeam(
  {
    irc: true,
    extra: `mcp: {enabled: true}
search: {enabled: true}
files: {quota: 1MiB}
webhooks: {allowed_hosts: ["${receiver.host}"]}`,
    auth: `    maker: {channels: {"*": [read, send, create]}, conversations: [create]}
    keeper: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [manage]}
    part: {channels: {"list-b*": [manage], "list-d": [manage]}}
    outsider: {channels: {"elsewhere": [read]}}`,
    route: { to: 'follower', isSteady: true },
  },
  async () => {
    for (const [who, role] of Object.entries(ROLES)) await team.join(who, [role]);
  },
);
after(() => receiver.close());

const outcome = (who, method, channelId) => outcomeOf(call(who, method, { channelId }));
const trash = (who, channelId) => call(who, 'TrashChannel', { channelId });
const restore = (who, channelId) => call(who, 'RestoreChannel', { channelId });
const create = async (channelId, who = 'ann') => (await call(who, 'CreateChannel', { channelId })).channelId;
const open = async (who, ...memberIds) =>
  (await call(who, 'CreatePrivateChannel', { name: 'secret', memberIds })).channel.channelId;
const idsOf = ({ channels }) => channels.map((item) => (item.channel ?? item).channelId);
const listed = async (who, request = {}) => idsOf(await call(who, 'ListTrash', request));
const postText = async (path, text) =>
  (
    await exchange(team.follower, path, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ text }),
    })
  ).status;
const tokenOf = (who) => users[who].authorization.slice('Bearer '.length);

async function stream(t, who, method, request, protocol = 'grpc') {
  const opened = await openStream(team, protocol, team.follower, users[who], method, request);
  t.after(() => opened.close());
  return opened;
}

// A channel of ann's that bob has joined.
const KINDS = {
  public: async (name) => (await call('bob', 'JoinChannel', { channelId: await create(name) })).channel.channelId,
  private: () => open('ann', 'bob'),
};

for (const [kind, make] of Object.entries(KINDS)) {
  test(`a ${kind} channel in the trash is absent in every method, and a restore brings all of it back`, async () => {
    const channelId = await make('absent');
    const word = `${kind}word`;
    const { fileId } = await upload(team.follower, channelId, 'contents', { headers: users.ann });
    const first = { clientMessageId: 'first', fileIds: [fileId], mentioned: { userIds: ['bob'] } };
    await say('ann', channelId, word, first);
    await say('bob', channelId, 'reply', { targetSequence: 1, inThread: true });
    await call('ann', 'SetPinned', { channelId, sequence: 1, isPinned: true });
    const ofChannel = (list) => list.filter((item) => item.channelId === channelId);
    const view = async () => ({
      channels: ofChannel((await call('bob', 'ListChannels', {})).channels),
      joined: ofChannel((await call('bob', 'ListChannels', { joinedOnly: true })).channels),
      unread: ofChannel((await call('bob', 'ListUnread', {})).rows),
      inbox: ofChannel((await call('bob', 'ListInbox', {})).items),
      threads: ofChannel((await call('bob', 'ListThreads', {})).threads),
      hits: (await call('bob', 'SearchMessages', { query: word })).hits,
    });
    const contents = () =>
      Promise.all(
        ['ReadHistory', 'ListPins', 'ListChannelMembers'].map((method) => call('bob', method, { channelId })),
      );
    await until('the index of follows', async () => !(await call('bob', 'ListThreads', {})).isPartial);
    const whole = await view();
    const wholeContents = await contents();
    assert.deepEqual(
      Object.values(whole).map(({ length }) => length),
      [1, 1, 1, 1, 1, 1],
    );

    await trash('max', channelId);
    assert.deepEqual(Object.values(await view()).flat(), []);
    const requests = {
      SendMessage: { payload: base64(word), ...first },
      ReadHistory: {},
      ReadRelated: { targetSequences: [1] },
      ReadThread: { rootSequence: 1 },
      GetThreads: { rootSequences: [1] },
      FollowThread: { rootSequence: 1, isFollowed: true },
      MarkRead: { sequence: 1 },
      GetPresence: {},
      SendSignal: { kind: 'typing' },
      UpdateChannel: { name: 'other' },
      SetTopic: { topic: 'other' },
      ListPins: {},
      SetPinned: { sequence: 1 },
      JoinChannel: {},
      LeaveChannel: {},
      SetChannelSettings: {},
      ArchiveChannel: { isArchived: true },
      ListChannelMembers: {},
      AddChannelMembers: { userIds: ['cy'] },
      RemoveChannelMember: { userId: 'bob' },
      SearchMessages: { query: word },
      TrashChannel: {},
    };
    for (const [method, request] of Object.entries(requests)) {
      assert.equal(await outcomeOf(call('ann', method, { channelId, ...request })), ABSENT, method);
    }
    assert.equal((await download(team.follower, fileId, users.ann)).status, 404);
    assert.equal((await post(team.follower, channelId, 'more', { headers: users.ann })).status, 404);
    assert.equal(await outcomeOf(callTool(team.follower, users.bob, 'list_members', { channelId })), ABSENT);

    assert.equal((await restore('max', channelId)).channel.channelId, channelId);
    assert.deepEqual([await view(), await contents()], [whole, wholeContents]);
    assert.equal(String((await download(team.follower, fileId, users.bob)).bytes), 'contents');
    assert.equal((await say('ann', channelId, word, first)).deduplicated, true);
  });

  test(`the streams of a ${kind} channel end, and its watchers lose it and get it back with its mentions`, async (t) => {
    const channelId = await make('watched');
    await say('ann', channelId, 'hello', { mentioned: { userIds: ['bob', 'cy'] } });
    const watchAll = async () => {
      const requests = [
        ['bob', {}],
        ['bob', { joinedOnly: true, badgesOnly: true }],
        ['cy', { joinedOnly: true }],
      ];
      const opened = await Promise.all(requests.map(([who, request]) => stream(t, who, 'WatchChannels', request)));
      await Promise.all(opened.map((watcher) => watcher.complete()));
      return opened;
    };
    const countOf = (watcher) => Number(watcher.responses.at(-1).inboxUnread);
    const early = await watchAll();
    const counts = early.map(countOf);
    const losses = [1, 1, kind === 'public' ? 1 : 0]; // cy has not joined
    const subscriptions = await Promise.all(
      ['grpc', 'ws'].map((protocol) => stream(t, 'bob', 'Subscribe', { channelId }, protocol)),
    );
    await Promise.all(subscriptions.map((one) => one.until('the message', () => one.messages.length > 0)));
    const irc = new IrcClient(team.follower.irc);
    t.after(() => irc.close());
    await irc.register('bob', { pass: tokenOf('bob') });
    irc.send(`JOIN #${channelId}`);
    await irc.seen(new RegExp(` JOIN .*${channelId}`));

    await trash('ann', channelId);
    assert.deepEqual(
      await Promise.all(subscriptions.map((one) => one.ended())),
      Array(2).fill('NOT_FOUND CHANNEL_DELETED'),
    );
    await irc.seen(new RegExp(` (KICK|PART) #${channelId}`));
    await Promise.all(
      early.map((watcher, i) =>
        watcher.until(
          `the loss at ${i}`,
          () => !watcher.list.has(channelId) && countOf(watcher) === counts[i] - losses[i],
        ),
      ),
    );
    const late = await watchAll();
    assert.deepEqual(
      late.map((watcher) => watcher.changes.some((change) => change.channel.channelId === channelId)),
      [false, false, false],
    );

    await restore('ann', channelId);
    await Promise.all(
      [...early, ...late].map((watcher, i) =>
        watcher.until(
          `the return at ${i}`,
          () => watcher.list.has(channelId) === (i % 3 !== 2) && countOf(watcher) === counts[i % 3],
        ),
      ),
    );
  });

  test(`nobody stays present in a ${kind} channel, or hears of who is there after its restore`, async (t) => {
    const channelId = await make('present');
    const enter = (who) => stream(t, who, 'Subscribe', { channelId, presence: true, userId: who }, 'ws');
    const arePresent = (...userIds) =>
      until(`[${userIds}] to be present`, async () =>
        (
          await Promise.all(team.cluster.nodes.map((node) => team.grpc(node, users.ann, 'GetPresence', { channelId })))
        ).every((list) => `${list.userIds}` === `${userIds}`),
      );
    const early = await enter('bob');
    await arePresent('bob');
    await trash('ann', channelId);
    assert.deepEqual([await early.ended(), await (await enter('ann')).ended()], ['NOT_FOUND CHANNEL_DELETED', ABSENT]);
    await restore('ann', channelId);
    const late = await enter('ann');
    await arePresent('ann');
    await call('bob', 'SendSignal', { channelId, kind: 'typing' });
    await until('the signal', () => late.ws.notifications.some(({ method }) => method === 'signal'));
    await early.ws.call('WhoAmI', {});
    assert.equal(early.ws.notifications.at(-1).method, 'ended');
  });

  test(`only an admin deletes the hooks of a ${kind} channel in the trash, and the others resume`, async () => {
    const who = kind === 'public' ? 'max' : 'ann';
    const channelId = await make('unhooked');
    const made = [];
    for (const name of ['gone', 'kept']) {
      made.push(
        await call(who, 'CreateIncomingHook', { channelId, name }),
        await call(who, 'CreateOutgoingHook', { channelId, name, url: `${receiver.origin}/${kind}-${name}` }),
      );
    }
    const ids = made.map((one) => (one.hook ?? one).hookId);
    await say(who, channelId, 'before');
    await Promise.all(['gone', 'kept'].map((name) => receiver.received(`/${kind}-${name}`, 1)));
    await trash(who, channelId);
    for (const hookId of ids.slice(0, 2)) {
      assert.equal(await outcomeOf(call(who, 'DeleteHook', { hookId })), 'NOT_FOUND HOOK_NOT_FOUND');
      await call('root', 'DeleteHook', { hookId });
    }
    await restore(who, channelId);
    assert.deepEqual(
      (await call(who, 'ListHooks', { channelId })).hooks.map(({ hookId }) => hookId),
      ids.slice(2).sort(),
    );
    assert.deepEqual([await postText(made[0].path, 'refused'), await postText(made[2].path, 'posted')], [404, 200]);
    await say(who, channelId, 'after');
    await receiver.received(`/${kind}-kept`, 2);
    assert.equal(receiver.at(`/${kind}-gone`).length, 1);

    await trash(who, channelId);
    await call(who, 'DeleteChannel', { channelId });
    assert.deepEqual(
      [await postText(made[2].path, 'refused'), (await call('root', 'ListHooks', { creatorId: who })).hooks],
      [404, []],
    );
  });
}

test('a creator trashes only what nobody else has written in, and cannot undo a holder of manage', async () => {
  const channelId = await create('rules');
  await say('ann', channelId, 'mine');
  assert.deepEqual(
    [await outcome('bob', 'TrashChannel', channelId), await outcome('otto', 'TrashChannel', channelId)],
    [FORBIDDEN, ABSENT],
  );
  await trash('ann', channelId);
  assert.deepEqual(
    [await outcome('bob', 'RestoreChannel', channelId), await outcome('otto', 'RestoreChannel', channelId)],
    [ABSENT, ABSENT],
  );
  assert.deepEqual(
    [await outcome('bob', 'CreateChannel', channelId), await outcome('otto', 'CreateChannel', channelId)],
    ['ALREADY_EXISTS CHANNEL_IN_TRASH', await outcome('otto', 'CreateChannel', 'never')],
  );
  await restore('ann', channelId);
  await restore('ann', channelId);
  await say('bob', channelId, 'mine too');
  assert.equal(await outcome('ann', 'TrashChannel', channelId), FORBIDDEN);
  await call('max', 'SetChannelDefault', { channelId, isDefault: true });
  await trash('max', channelId);
  assert.equal(await outcome('ann', 'RestoreChannel', channelId), FORBIDDEN);
  assert.ok(!(await listed('ann')).includes(channelId));
  assert.equal((await restore('max', channelId)).channel.isDefault, true);

  await trash('max', channelId);
  await call('max', 'DeleteChannel', { channelId });
  assert.deepEqual([await outcome('max', 'RestoreChannel', channelId), await listed('max')], [ABSENT, []]);
  assert.equal((await call('bob', 'CreateChannel', { channelId })).created, true);
  assert.equal(await outcome('max', 'TrashChannel', ''), 'INVALID_ARGUMENT INVALID_FIELD');
  const { events } = await call('root', 'ListAdminEvents', {});
  assert.deepEqual(
    events
      .filter(({ target }) => target === channelId)
      .slice(-2)
      .map(({ actorId, method }) => `${actorId} ${method}`),
    ['ann RestoreChannel', 'ann TrashChannel'],
  );
});

test('a private channel in the trash is unknown to outsiders, and lists page past it', async () => {
  const ids = (await Promise.all([1, 2, 3, 4].map(() => open('cy', 'pat')))).sort();
  assert.equal(await outcome('pat', 'TrashChannel', ids[0]), FORBIDDEN);
  await Promise.all(ids.slice(0, 3).map((id) => trash('cy', id)));
  for (const method of ['TrashChannel', 'RestoreChannel', 'DeleteChannel']) {
    assert.equal(await outcome('bob', method, ids[0]), await outcome('bob', method, `pv${'0'.repeat(32)}`), method);
  }
  assert.equal(await outcome('bob', 'CreateChannel', ids[0]), await outcome('bob', 'CreateChannel', ids[3]));
  assert.deepEqual(await Promise.all(['cy', 'max', 'pat', 'bob'].map((who) => listed(who))), [
    ids.slice(0, 3),
    ids.slice(0, 3),
    [],
    [],
  ]);
  const page = await call('cy', 'ListChannels', { prefix: 'pv', limit: 1 });
  assert.deepEqual([idsOf(page), page.hasMore], [[ids[3]], false]);
  const direct = (await call('cy', 'OpenDirect', { userIds: ['bob'] })).channel.channelId;
  assert.equal(await outcome('cy', 'TrashChannel', direct), 'FAILED_PRECONDITION DIRECT_CHANNEL');
  await Promise.all(ids.slice(0, 3).map((channelId) => call('cy', 'DeleteChannel', { channelId })));
  assert.deepEqual(await listed('max'), []);
});

test('ListTrash pages through what each caller could restore', async () => {
  const long = ['z', 'x', 'y'].map((end) => `list-b${'-'.repeat(70)}${end}`); // created out of order
  const own = ['list-a', 'list-c', ...long, 'zz'];
  for (const id of own) await trash('ann', await create(id));
  await trash('bob', await create('list-d', 'bob'));
  const secret = await open('ann');
  const begun = Date.now();
  await trash('ann', secret);
  const expected = {
    ann: [...own, secret],
    bob: ['list-d'],
    max: [...own, secret, 'list-d'],
    pat: [...long, 'list-d'],
    otto: [],
  };
  for (const [who, ids] of Object.entries(expected)) {
    const pages = [];
    do
      pages.push(
        await call(who, 'ListTrash', { limit: 1, afterChannelId: pages.length > 0 ? idsOf(pages.at(-1))[0] : '' }),
      );
    while (pages.at(-1).hasMore);
    assert.deepEqual([pages.flatMap(idsOf), await listed(who)], [ids.sort(), ids], who);
  }
  const [item] = (await call('ann', 'ListTrash', { afterChannelId: 'pv', limit: 1 })).channels;
  assert.deepEqual([item.trashedBy, item.channel.name], ['ann', 'secret']);
  assert.ok(Math.abs(Number(item.deleteUnixMs) - begun - 30 * DAY_MS) < 60000);
  assert.equal(
    await outcomeOf(call('ann', 'ListTrash', { afterChannelId: 'x'.repeat(257) })),
    'INVALID_ARGUMENT INVALID_FIELD',
  );
  for (const channelId of expected.max) await call('max', 'DeleteChannel', { channelId });
});

test('hooks pause, and lose or repeat nothing after a restore', async () => {
  const channelId = await create('hooked', 'max');
  const { path } = await call('max', 'CreateIncomingHook', { channelId, name: 'in' });
  await call('max', 'CreateOutgoingHook', { channelId, name: 'out', url: `${receiver.origin}/out` });
  const held = new Promise((resolve) => receiver.handlers.set('/out', resolve));
  await say('max', channelId, 'one');
  await say('max', channelId, 'two');
  const response = await held;
  receiver.handlers.delete('/out');
  await trash('max', channelId);
  response.writeHead(204).end();
  assert.equal(await postText(path, 'refused'), 403);
  const hooks = await until('the position to be stored', async () => {
    const page = await call('root', 'ListHooks', { creatorId: 'max' });
    return page.hooks.some(({ deliveredSequence }) => Number(deliveredSequence) > 0) && page.hooks;
  });
  assert.deepEqual([hooks.map(({ isPaused }) => isPaused), receiver.at('/out').length], [[true, true], 1]);
  await restore('max', channelId);
  assert.equal(await postText(path, 'three'), 200);
  assert.deepEqual(
    (await receiver.received('/out', 3)).map(({ json }) => /"sequence":"(\d+)"/.exec(JSON.stringify(json))[1]),
    ['1', '2', '3'],
  );
});

test('an erasure goes on in the trash, and the next owner can restore', async () => {
  await team.join('eve', ['maker']);
  const [shared, alone, square] = [await open('eve', 'bob'), await open('eve'), await create('square', 'eve')];
  for (const channelId of [shared, alone, square]) {
    await say('eve', channelId, 'erasedword');
    await trash('eve', channelId);
  }
  await call('root', 'SetDisabled', { userId: 'eve', isDisabled: true });
  await until(
    'the end of the erasure',
    async () => !(await call('root', 'EraseUser', { userId: 'eve', eraseMessages: true })).isErasing,
  );
  assert.deepEqual([await listed('bob'), await listed('max')], [[shared], [shared, square]]);
  await restore('bob', shared);
  assert.equal((await restore('max', square)).channel.joinedCount, 0);
  for (const channelId of [shared, square]) {
    assert.equal((await call('bob', 'ReadHistory', { channelId })).messages[0].isDeleted, true);
  }
  assert.deepEqual(
    (await call('bob', 'ListChannelMembers', { channelId: shared })).members.map(({ userId }) => userId),
    ['bob'],
  );
});

test('an import skips a channel in the trash', async () => {
  const request = { sourceKey: 'slack:C1', channelId: 'imported' };
  await call('root', 'ImportChannel', request);
  await trash('max', 'imported');
  for (const more of [{}, { dryRun: true }, { sourceKey: 'slack:C2' }, { channelId: 'renamed' }]) {
    const response = await call('root', 'ImportChannel', { ...request, ...more });
    assert.deepEqual([response.isTrashed, response.created, response.channelId], [true, false, '']);
  }
  const messages = [{ sourceKey: 'm', authorId: 'ann', timestampUnixMs: 1000, payload: base64('old') }];
  assert.equal(await outcomeOf(call('root', 'ImportMessages', { channelId: 'imported', messages })), ABSENT);
  assert.equal(await outcomeOf(call('root', 'FindImported', { channelId: 'imported', sourceKeys: ['m'] })), ABSENT);
  await restore('max', 'imported');
  assert.equal((await call('root', 'ImportChannel', request)).isTrashed, false);
});

test('raftogramctl trashes, lists and restores, and on a terminal asks before it deletes', async () => {
  const flags = [
    '-addr',
    team.follower.grpc,
    '-timeout',
    '40s',
    '-token-file',
    saveSecret(team.cluster.dir, 'max.token', tokenOf('max')),
  ];
  const run = async (...args) => (await ctl([...flags, 'channel', ...args])).stdout;
  const type = async (reply, ...args) =>
    JSON.parse(
      (
        await promisify(execFile)('python3', [
          join(ROOT, 'tests/integration/lib/terminal.py'),
          JSON.stringify([['(yes/no)', `${reply}\n`]]),
          join(BUILD, 'raftogramctl'),
          ...flags,
          'channel',
          ...args,
        ])
      ).stdout,
    );
  const channelId = await create('by-ctl');
  await say('ann', channelId, 'text');
  assert.match(await run('trash', channelId), /^by-ctl is in the trash.*\n$/);
  assert.match(await run('trashed'), /^by-ctl +1 +max +20\d\d-/m);
  assert.deepEqual(idsOf(JSON.parse(await run('trashed', '-o', 'json'))), [channelId]);
  assert.match(await run('restore', channelId), /by-ctl is restored/);
  for (const args of [
    ['delete', channelId],
    ['purge', channelId, 'all'],
  ]) {
    const { screen, code } = await type('no', ...args);
    assert.deepEqual([/channel trash/.test(screen), code], [true, 1]);
    assert.match((await ctl([...flags, 'channel', ...args], { code: 2 })).stderr, /needs -yes/);
  }
  assert.equal((await call('ann', 'ReadHistory', { channelId })).messages.length, 1);
  assert.match((await type('no', 'purge', channelId, 'all', '-yes')).screen, /^by-ctl now begins at 2/);
  assert.match((await type('y', 'delete', channelId)).screen, /by-ctl deleted/);
});

test('with onlyFromTrash, DeleteChannel spares a channel that was restored', async () => {
  for (const [method, request] of [
    ['CreateChannel', { channelId: 'spared' }],
    ['CreatePrivateChannel', { name: 'spared' }],
  ]) {
    const { channel, channelId = channel.channelId } = await call('ann', method, request);
    const erase = () => outcomeOf(call('max', 'DeleteChannel', { channelId, onlyFromTrash: true }));
    await trash('ann', channelId);
    await restore('ann', channelId);
    assert.equal(await erase(), ABSENT);
    await trash('ann', channelId);
    assert.equal(await erase(), 'OK');
    assert.equal(await outcome('ann', 'RestoreChannel', channelId), ABSENT);
  }
});
