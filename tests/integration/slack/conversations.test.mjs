// Slack's conversations and users methods, and its JSON of messages, by plain HTTP.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { upload } from '../lib/files.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId, tsOf } from '../lib/slack.mjs';
import { SDK_TYPES, mismatches } from './sdk_types.mjs';

const [ANN, BOB, APP] = ['ann', 'bob', 'app'].map((id) => slackId('U', id));

let ann;
let bob;
const tokens = {};
let channelCount = 0;

const { team } = sharedTeam(
  {
    size: 1,
    auth: `    maker: {channels: {"*": [read, send, create]}, conversations: [create]}
    sender: {channels: {"*": [send]}, conversations: [create]}`,
    extra: 'slack: {enabled: true}\nfiles: {quota: 1MiB}\nlimits: {max_payload_bytes: 512KiB}',
  },
  async () => {
    ann = await team.join('ann', ['maker']);
    bob = await team.join('bob');
    await team.call(team.root, 'CreateUser', {
      userId: 'cy',
      displayName: 'Cy Young',
      roles: ['member'],
      email: 'cy@example.org',
    });
    for (const [userId, roles] of [
      ['app', ['maker']],
      ['plain', ['member']],
      ['boss', ['admin']],
    ]) {
      await team.call(team.root, 'CreateBot', { userId, roles });
      tokens[userId] = (await team.call(team.root, 'CreateToken', { name: 'slack', userId })).token;
    }
  },
);

const slack = (method, args, as = 'app') => callSlack(team.node, tokens[as], method, args);
const errorOf = async (...call) => (await slack(...call)).error;
const textsOf = ({ messages }) => messages.map(({ text }) => text);
const entryOf = (text, more) => ({ ...(text !== undefined && { payload: base64(text) }), ...more });
const stored = async (channelId, sequence) => ({
  ...(await team.call(ann, 'ReadHistory', { channelId, beforeSequence: Number(sequence) + 1, limit: 1 })).messages[0],
  tsOffset: (await team.call(ann, 'FindChannelName', { channelId })).tsOffset,
});

async function newChannel() {
  const channelId = `c${++channelCount}`;
  await team.call(ann, 'CreateChannel', { channelId });
  const send = (entries, as = ann) =>
    team.call(as, 'SendMessages', { messages: entries.map((entry) => ({ channelId, ...entry })) });
  const say = async (text, more, as) => stored(channelId, (await send([entryOf(text, more)], as)).results[0].sequence);
  return { channelId, channel: slackId('C', channelId), send, say };
}

// Resolves to the list `field` of each page.
async function pagesOf(method, args, field, between) {
  const pages = [];
  for (let cursor; cursor !== '';) {
    const page = await slack(method, { ...args, cursor });
    assert.equal(page.error, undefined);
    cursor = page.response_metadata.next_cursor;
    if (field === 'messages') assert.equal(page.has_more, cursor !== '');
    pages.push(page[field]);
    await between?.();
  }
  return pages;
}
const textPagesOf = async (method, args, between) =>
  (await pagesOf(method, args, 'messages', between)).map((messages) => textsOf({ messages }));
const inThread = (targetSequence, more) => ({ targetSequence, inThread: true, ...more });

test('a message has its current text, reactions, thread, pin, files and buttons', async (t) => {
  const { channelId, channel, say } = await newChannel();
  const { fileId } = await upload(team.node, channelId, 'data', { name: 'a b.TXT', headers: ann });
  const root = await say('first', { fileIds: [fileId] });
  const targetSequence = root.sequence;
  const edit = await say(`**now** @bob in #${channelId}, not @nobody in #nowhere`, { kind: 'EDIT', targetSequence });
  for (const [text, as] of [
    ['👍', ann],
    ['👍', bob],
    ['🎉', bob],
  ])
    await say(text, { kind: 'REACTION', targetSequence }, as);
  await say(undefined, {
    kind: 'DELETE',
    targetSequence: (await say('👀', { kind: 'REACTION', targetSequence })).sequence,
  });
  await say('hidden', inThread(targetSequence), bob);
  const reply = await say('shown', inThread(targetSequence, { alsoInChannel: true }));
  await team.call(ann, 'SetPinned', { channelId, sequence: targetSequence, isPinned: true });
  const button = {
    type: 'button',
    action_id: 'go',
    value: 'v',
    style: 'primary',
    text: { type: 'plain_text', text: 'Go', emoji: true },
  };
  const blocks = [
    { type: 'section', text: { type: 'mrkdwn', text: 'Ready?' } },
    { type: 'actions', block_id: 'b1', elements: [button] },
  ];
  const posted = await slack('chat.postMessage', { channel, blocks });

  const history = await slack('conversations.history', { channel });
  const [own, broadcast, { files, ...first }, ...rest] = history.messages;
  assert.deepEqual(rest, []);
  assert.deepEqual(first, {
    type: 'message',
    ts: tsOf(root),
    user: ANN,
    team: slackId('T', 'raftogram'),
    upload: false,
    pinned_to: [channel],
    text: `*now* <@${BOB}> in <#${channel}|${channelId}>, not @nobody in #nowhere`,
    edited: { user: ANN, ts: tsOf(edit) },
    reactions: [
      { name: '+1', users: [ANN, BOB], count: 2 },
      { name: 'tada', users: [BOB], count: 1 },
    ],
    thread_ts: tsOf(root),
    reply_count: 2,
    reply_users: [ANN, BOB],
    reply_users_count: 2,
    latest_reply: tsOf(reply),
    subscribed: false,
  });
  assert.deepEqual(
    [files[0].id, files[0].name, files[0].filetype, files[0].size],
    [slackId('F', fileId), 'a b.TXT', 'txt', 4],
  );
  assert.ok(files[0].url_private.endsWith(`/slack/files/${files[0].id}/a%20b.TXT`));
  assert.deepEqual(
    [broadcast.subtype, broadcast.thread_ts, broadcast.parent_user_id],
    ['thread_broadcast', tsOf(root), ANN],
  );
  assert.deepEqual(
    [own.ts, own.user, own.bot_id, own.blocks[0].text.text, own.blocks[1]],
    [posted.ts, APP, slackId('B', 'app'), 'Ready?', blocks[1]],
  );

  await t.test('with the types of the SDK', SDK_TYPES, async () => {
    for (const [method, args, required] of [
      [
        'conversations.history',
        { channel },
        ['has_more', 'messages.0.bot_id', 'messages.2.reactions.0.count', 'messages.2.files.0.url_private'],
      ],
      ['conversations.replies', { channel, ts: tsOf(root) }, ['messages.0.reply_count', 'messages.1.thread_ts']],
      ['conversations.info', { channel }, ['channel.id', 'channel.topic.value', 'channel.is_member']],
      ['conversations.list', {}, ['channels.0.name', 'response_metadata.next_cursor']],
      ['conversations.members', { channel }, ['members.0']],
      ['users.info', { user: APP }, ['user.is_bot', 'user.profile.bot_id']],
      ['users.list', {}, ['members.0.profile.real_name', 'cache_ts']],
    ])
      assert.deepEqual(mismatches(method, await slack(method, args), required), []);
  });
});

test('an echo mentions whom the original did, and nobody else', async () => {
  const { channelId, channel, say } = await newChannel();
  await team.call(team.root, 'SetGroup', { groupId: 'team', memberIds: ['cy'] });
  for (const [text, more, expected, args] of [
    [`<!channel> <@${BOB}> \\@here \`@bob\``, {}, [[], [], false]],
    ['@channel @bob', { mentioned: {} }, [[], [], false]],
    ['@channel @here @all @Bob', { mentioned: {} }, [['bob'], [], false], { link_names: true }],
    ['@channel @bob @team', {}, [['bob'], ['team'], true]],
  ]) {
    const { sequence } = await say(text, more);
    await slack('chat.postMessage', {
      channel,
      ...args,
      text: textsOf(await slack('conversations.history', { channel, limit: 1 }))[0],
    });
    const { payload, mentioned } = await stored(channelId, Number(sequence) + 1);
    assert.deepEqual(
      [String(payload), mentioned.userIds, mentioned.groupIds, mentioned.isEveryone],
      [text, ...expected],
    );
  }
});

test('no name that a person can choose mentions anybody when a program repeats it', async () => {
  const { channelId, channel, say } = await newChannel();
  const name = 'R&D.<!channel>';
  await team.call(ann, 'UpdateChannel', { channelId, name: name.toLowerCase() });
  await team.call(bob, 'SetProfile', { displayName: name });
  const { fileId } = await upload(team.node, channelId, 'data', { name, headers: ann });
  await say('<!here>', { kind: 'REACTION', targetSequence: (await say('file', { fileIds: [fileId] })).sequence });
  const { user } = await slack('users.info', { user: BOB });
  assert.equal(user.real_name, 'R&D.&lt;!channel&gt;');
  const all = [user, await slack('conversations.info', { channel }), await slack('conversations.history', { channel })];
  assert.doesNotMatch(JSON.stringify(all), /</);
});

test("a button's value cannot change its action_id", async () => {
  const { channel, say } = await newChannel();
  const values = ['slack:["b","delete","v"]', 'slack:["","","v"]', 'slack: ["b","","v"]'];
  const buttons = values.map((value, i) => ({ actionId: `vote${i}`, label: 'Vote', value }));
  await say('Poll', { buttons }, { authorization: `Bearer ${tokens.app}` });
  const [{ blocks }] = (await slack('conversations.history', { channel })).messages;
  assert.deepEqual(
    blocks[1].elements.map((each) => [each.action_id, each.value]),
    buttons.map((each) => [each.actionId, each.value]),
  );
});

test('pages of history are full, whatever lies between the messages, and new ones do not move them', async () => {
  const { channel, send, say } = await newChannel();
  for (const text of ['1', '2', '3', '4']) {
    const { sequence: targetSequence } = await say(text);
    const count = text === '2' ? 1000 : 30;
    await send(Array.from({ length: count }, (_, i) => entryOf(`r${i}`, inThread(targetSequence))));
    await send(
      Array.from({ length: 15 }, (_, i) => [
        entryOf(text, { kind: 'EDIT', targetSequence }),
        entryOf(`x${i}`, { kind: 'REACTION', targetSequence }),
      ]).flat(),
    );
    await say(undefined, { kind: 'DELETE', targetSequence: (await say('gone')).sequence });
  }
  assert.deepEqual(await textPagesOf('conversations.history', { channel, limit: 2 }), [
    ['4', '3'],
    ['2', '1'],
  ]);
  assert.deepEqual(await textPagesOf('conversations.history', { channel, limit: 1 }, () => say('new')), [
    ['4'],
    ['3'],
    ['2'],
    ['1'],
  ]);
});

test('large messages and edits make pages shorter, and none is skipped', async () => {
  const { channel, say } = await newChannel();
  const large = (name) => `${name} ${'x'.repeat(400_000)}`;
  for (const name of 'abcd') await say(large(name));
  for (const name of 'efgh') await say(large(name), { kind: 'EDIT', targetSequence: (await say('small')).sequence });
  const pages = await textPagesOf('conversations.history', { channel });
  assert.ok(pages.length > 1);
  assert.deepEqual(
    pages.flat().map((text) => text === large(text[0]) && text[0]),
    [...'hgfedcba'],
  );
});

test('oldest, latest and inclusive compare as timestamps do', async () => {
  const { channel, say } = await newChannel();
  const all = [tsOf(await say('1')), tsOf(await say('2'))];
  await until('the next second', () => Date.now() / 1000 > Math.floor(all[1]) + 1);
  all.push(tsOf(await say('3')), tsOf(await say('4')));
  const second = Math.floor(all[1]);
  for (const bound of [
    ...all,
    `${second}`,
    `${second}.5`,
    `${second + 1}`,
    `${second - 5}`,
    `${second + 500}.000002`,
  ]) {
    for (const inclusive of [false, true]) {
      const read = async (name) =>
        (await slack('conversations.history', { channel, [name]: bound, inclusive })).messages
          .map(({ ts }) => ts)
          .reverse();
      const isEqual = (ts) => inclusive && Number(ts) === Number(bound);
      assert.deepEqual(
        await read('oldest'),
        all.filter((ts) => Number(ts) > Number(bound) || isEqual(ts)),
        bound,
      );
      assert.deepEqual(
        await read('latest'),
        all.filter((ts) => Number(ts) < Number(bound) || isEqual(ts)),
        bound,
      );
    }
  }
  assert.deepEqual(await textPagesOf('conversations.history', { channel, oldest: all[0], latest: all[3], limit: 1 }), [
    ['3'],
    ['2'],
  ]);
  assert.equal((await slack('conversations.history', { channel, oldest: '0', latest: '' })).messages.length, 4);
  for (const [args, error] of [
    [{ oldest: 'x' }, 'invalid_ts_oldest'],
    [{ latest: '-1' }, 'invalid_ts_latest'],
    [{ cursor: 'eA' }, 'invalid_cursor'],
    [{ channel: 'C404' }, 'channel_not_found'],
    [{ channel: 'x'.repeat(1000) }, 'channel_not_found'],
  ]) {
    assert.equal(await errorOf('conversations.history', { channel, ...args }), error);
  }
});

test('a thread begins with its root, and outlasts its deletion and its trimming', async () => {
  const { channelId, channel, say } = await newChannel();
  const root = await say('root');
  const ts = tsOf(root);
  const replies = [];
  for (const text of ['1', 'gone', '2', '3']) replies.push(await say(text, inThread(root.sequence)));
  const deletion = await say(undefined, { kind: 'DELETE', targetSequence: replies[1].sequence });
  const single = await say('single');
  const read = (args) => textPagesOf('conversations.replies', { channel, ts, ...args });
  assert.deepEqual(await read({ limit: 2 }), [
    ['root', '1'],
    ['2', '3'],
  ]);
  assert.deepEqual(await read({ limit: 1 }), [['root'], ['1'], ['2'], ['3']]);
  const alone = await slack('conversations.replies', { channel, ts: tsOf(replies[2]) });
  assert.deepEqual(
    alone.messages.map(({ text, thread_ts }) => [text, thread_ts]),
    [['2', ts]],
  );
  assert.deepEqual(await read({ oldest: tsOf(replies[0]), latest: tsOf(replies[3]) }), [['root', '2']]);
  assert.deepEqual(await read({ oldest: '9999999999' }), [['root']]);
  assert.deepEqual(await read({ ts: tsOf(single) }), [['single']]);
  await say(undefined, { kind: 'DELETE', targetSequence: single.sequence });
  for (const wrong of [
    'x',
    tsOf(single),
    tsOf(replies[1]),
    tsOf(deletion),
    ts.replace(/^\d+/, (second) => second - 1),
    ts.replace(/\d+$/, '000099'),
  ]) {
    assert.equal(await errorOf('conversations.replies', { channel, ts: wrong }), 'thread_not_found', wrong);
  }

  await say(undefined, { kind: 'DELETE', targetSequence: root.sequence });
  assert.deepEqual(
    (await slack('conversations.history', { channel })).messages.map((each) => [
      each.subtype,
      each.ts,
      each.reply_count,
    ]),
    [['tombstone', ts, 3]],
  );

  await team.call(team.operator, 'PurgeChannel', { channelId, upToSequence: root.sequence });
  const { messages } = await slack('conversations.replies', { channel, ts });
  assert.deepEqual(
    messages.map(({ text, thread_ts }) => [text, thread_ts]),
    ['1', '2', '3'].map((text) => [text, '0000000000.000001']),
  );
  assert.equal((await slack('chat.postMessage', { channel, text: '4', thread_ts: messages[0].thread_ts })).ok, true);
  assert.deepEqual(await read({ ts: messages[0].thread_ts }), [['1', '2', '3', '4']]);
});

test('a channel is found by each form of its id, but not by a name that members can change', async () => {
  const idOf = async (channel) => {
    const found = await slack('conversations.info', { channel });
    return found.channel?.id ?? found.error;
  };
  await team.call(ann, 'CreateChannel', { channelId: 'dev', name: 'Development Team' });
  for (const name of [slackId('C', 'dev'), 'dev', '#dev']) assert.equal(await idOf(name), slackId('C', 'dev'));
  assert.equal(await idOf('#development team'), 'channel_not_found');
  assert.equal((await slack('conversations.info', { channel: 'dev' })).channel.name, 'dev');
  await team.call(ann, 'CreateChannel', { channelId: 'CMY' });
  assert.equal(await idOf('CMY'), slackId('C', 'CMY'));
  const create = async () =>
    (await team.call(ann, 'CreatePrivateChannel', { name: 'twin', memberIds: ['app'] })).channel.channelId;
  const first = slackId('G', await create());
  assert.deepEqual([await idOf('#twin'), await idOf(first)], ['channel_not_found', first]);
  assert.equal(await errorOf('conversations.create', { name: 'twin', is_private: true }), 'name_taken');
});

test('a channel is created, joined, filled, left and archived', async () => {
  for (const [name, error] of [
    ['', 'invalid_name_required'],
    ['A b', 'invalid_name_specials'],
    ['--', 'invalid_name_punctuation'],
    ['x'.repeat(81), 'invalid_name_maxlength'],
    ['a', 'name_taken'],
  ]) {
    assert.equal(await errorOf('conversations.create', { name }), error);
  }
  assert.equal(await errorOf('conversations.create', { name: 'not-mine' }, 'plain'), 'missing_scope');
  for (const is_private of [false, true]) {
    const name = `made-${is_private}`;
    const created = (await slack('conversations.create', { name, is_private })).channel;
    const channel = created.id;
    assert.deepEqual(
      [channel[0], created.name, created.is_private, created.is_member],
      [is_private ? 'G' : 'C', name, is_private, true],
    );
    assert.equal(await errorOf('conversations.create', { name, is_private }), 'name_taken');
    assert.equal(
      (await slack('conversations.invite', { channel, users: `${ANN},${BOB},plain` })).channel.num_members,
      4,
    );
    for (const [users, error] of [
      [ANN, 'already_in_channel'],
      [APP, 'cant_invite_self'],
      ['', 'no_user'],
      [slackId('U', 'zed'), 'user_not_found'],
    ]) {
      assert.equal(await errorOf('conversations.invite', { channel, users }), error);
    }
    assert.deepEqual(await slack('conversations.leave', { channel }, 'plain'), { ok: true });
    assert.deepEqual(await pagesOf('conversations.members', { channel, limit: 2 }, 'members'), [[ANN, APP], [BOB]]);
    for (const topic of ['a &lt;b&gt;', ''])
      assert.equal((await slack('conversations.setTopic', { channel, topic })).channel.topic.value, topic);
    assert.equal(await errorOf('conversations.setTopic', { channel, topic: 'x'.repeat(251) }), 'too_long');
    if (is_private) {
      assert.equal(await errorOf('conversations.join', { channel }), 'method_not_supported_for_channel_type');
      const [left, joined] = (await slack('conversations.history', { channel })).messages;
      assert.deepEqual(
        [left.subtype, left.user, joined.subtype, joined.inviter],
        ['channel_leave', slackId('U', 'plain'), 'channel_join', APP],
      );
    } else {
      assert.deepEqual(await slack('conversations.leave', { channel }, 'plain'), { ok: true, not_in_channel: true });
      assert.equal((await slack('conversations.info', { channel }, 'plain')).channel.is_member, false);
      for (const warning of [undefined, 'already_in_channel']) {
        const joined = await slack('conversations.join', { channel }, 'plain');
        assert.deepEqual([joined.channel.is_member, joined.warning], [true, warning]);
      }
      assert.equal(await errorOf('conversations.archive', { channel }, 'plain'), 'missing_scope');
    }
    assert.deepEqual(await slack('conversations.archive', { channel }), { ok: true });
    assert.equal(await errorOf('conversations.archive', { channel }), 'already_archived');
    assert.equal(await errorOf('conversations.setTopic', { channel, topic: 'x' }), 'is_archived');
  }
});

test('already_in_channel does not depend on who else comes and goes', async () => {
  const { channelId, channel } = await newChannel();
  await slack('conversations.join', { channel });
  let isDone = false;
  const churn = (async () => {
    while (!isDone)
      for (const method of ['JoinChannel', 'RemoveChannelMember']) await team.call(bob, method, { channelId });
  })();
  const errors = [];
  for (let i = 0; i < 15; i++) {
    for (const users of ['plain,ann', 'ann,plain'])
      errors.push(await errorOf('conversations.invite', { channel, users }));
    await slack('conversations.leave', { channel }, 'plain');
  }
  isDone = true;
  await churn;
  await slack('conversations.leave', { channel });
  assert.deepEqual(errors, Array(15).fill([undefined, 'already_in_channel']).flat());
});

test('a topic is converted both ways', async () => {
  const { channel, channelId } = await newChannel();
  const rest = '<https://example.org/?a=1&amp;b=2|runbook> *urgent* &amp; more';
  const changed = await slack('conversations.setTopic', { channel, topic: `On call: <@${ANN}> ${rest}` });
  assert.equal(changed.channel.topic.value, `On call: @ann ${rest}`);
  const { channels } = await team.call(ann, 'ListChannels', { prefix: channelId });
  assert.equal(channels[0].topic, 'On call: @ann [runbook](https://example.org/?a=1&b=2) **urgent** & more');
});

test('direct channels are opened once', async () => {
  const { channel, no_op } = await slack('conversations.open', { users: ANN });
  assert.deepEqual([channel.id[0], channel.is_im, channel.user, no_op], ['D', true, ANN, undefined]);
  for (const args of [{ users: [ANN, APP] }, { channel: channel.id }]) {
    assert.deepEqual(await slack('conversations.open', args), { ok: true, no_op: true, already_open: true, channel });
  }
  const group = (await slack('conversations.open', { users: `${ANN}, ${BOB}` })).channel;
  assert.deepEqual([group.id[0], group.is_mpim, group.name], ['G', true, 'mpdm-ann--app--bob-1']);
  for (const [args, error] of [
    [{}, 'users_list_not_supplied'],
    [{ users: 'zed' }, 'user_not_found'],
    [{ users: [...'abcdefghi'] }, 'too_many_users'],
    [{ channel: 'a' }, 'method_not_supported_for_channel_type'],
  ]) {
    assert.equal(await errorOf('conversations.open', args), error);
  }
  assert.equal(await errorOf('conversations.leave', { channel: channel.id }), 'method_not_supported_for_channel_type');
});

test('lists of channels have full pages of the types that were asked for', async () => {
  const types = 'public_channel,private_channel,mpim,im';
  await slack('conversations.join', { channel: 'a' });
  await slack('conversations.open', { users: BOB });
  await slack('conversations.archive', { channel: (await slack('conversations.create', { name: 'old' })).channel.id });
  const [all] = await pagesOf('conversations.list', { types }, 'channels');
  assert.equal(
    all.length,
    (await team.call({ authorization: `Bearer ${tokens.app}` }, 'ListChannels')).channels.length,
  );
  for (const [method, args, isWanted] of [
    ['conversations.list', {}, (each) => !each.is_private],
    ['conversations.list', { exclude_archived: true }, (each) => !each.is_private && !each.is_archived],
    ['conversations.list', { types: 'im' }, (each) => each.is_im],
    ['conversations.list', { types: 'private_channel,mpim' }, (each) => each.is_private && !each.is_im],
    ['users.conversations', { types }, (each) => each.is_member && !each.is_archived],
    ['users.conversations', { user: APP }, (each) => each.id === slackId('C', 'a')],
  ]) {
    assert.deepEqual(
      await pagesOf(method, { ...args, limit: 1 }, 'channels'),
      all.filter(isWanted).map((each) => [each]),
      JSON.stringify(args),
    );
  }
  assert.equal(await errorOf('conversations.list', { types: 'all' }), 'invalid_types');
  assert.equal(await errorOf('conversations.list', { cursor: '!' }), 'invalid_cursor');
  assert.equal(await errorOf('users.conversations', { user: ANN }), 'missing_scope');
});

test('users are listed and found, and only an admin sees or finds an address', async () => {
  const names = (await pagesOf('users.list', { limit: 3 }, 'members')).map((page) => page.map(({ name }) => name));
  assert.deepEqual(names, [['ann', 'app', 'bob'], ['boss', 'cy', 'plain'], ['root']]);
  assert.equal(await errorOf('users.list', {}, 'plain'), 'missing_scope');
  const { user } = await slack('users.info', { user: slackId('U', 'cy') });
  assert.deepEqual([user.name, user.real_name, user.is_bot, user.profile.email], ['cy', 'Cy Young', false, undefined]);
  for (const wrong of [slackId('U', 'zed'), 'mailto:cy@example.org'])
    assert.equal(await errorOf('users.info', { user: wrong }), 'user_not_found');
  const refusal = await slack('users.lookupByEmail', { email: 'cy@example.org' });
  assert.match(refusal.response_metadata.messages[0], /cluster permission users/);
  const found = (await slack('users.lookupByEmail', { email: 'Cy@example.org' }, 'boss')).user;
  assert.deepEqual([found.id, found.profile.email], [user.id, 'cy@example.org']);
  const isAdmin = async (id, as) => (await slack('users.info', { user: id }, as)).user.is_admin;
  assert.deepEqual(
    [await isAdmin('root', 'boss'), await isAdmin('cy', 'boss'), await isAdmin('root', 'app')],
    [true, false, false],
  );
  assert.equal((await team.call(team.root, 'GetUsers', { userIds: ['cy', 'mailto:cy@example.org'] })).users.length, 1);
  for (const email of ['cy', 'zed@example.org'])
    assert.equal(await errorOf('users.lookupByEmail', { email }, 'boss'), 'users_not_found');
  for (const email of ['cy@example.org', 'zed@example.org'])
    assert.equal(await errorOf('users.lookupByEmail', { email }), 'missing_scope');
});

test('the name of a public channel works as its #name, also once it is private', async () => {
  const create = async (fields) => (await team.call(ann, 'CreateChannel', fields)).channelId;
  const ids = [
    await create({ channelId: 'ops', name: 'operations' }),
    await create({ channelId: 'ops2', name: 'ops' }),
    await create({ name: 'Sales' }),
  ];
  const check = async (id) => {
    const { name } = (await slack('conversations.info', { channel: id })).channel;
    assert.equal((await slack('chat.postMessage', { channel: `#${name}`, text: 'x' })).channel, id, name);
  };
  for (const id of ids) await check(slackId('C', id));
  await slack('conversations.join', { channel: 'ops' });
  await check((await slack('conversations.create', { name: 'operations' })).channel.id);
  const channelId = await create({ channelId: 'hr', name: 'people' });
  await check(
    slackId('G', (await team.call(ann, 'MakeChannelPrivate', { channelId, memberIds: ['app'] })).channel.channelId),
  );
});

test('no member can block or divert the posts to a #name', async () => {
  await team.call(team.root, 'CreateBot', { userId: 'blind', roles: ['sender'] });
  tokens.blind = (await team.call(team.root, 'CreateToken', { name: 'slack', userId: 'blind' })).token;
  const createPrivate = async (name) =>
    (await team.call(ann, 'CreatePrivateChannel', { name, memberIds: ['app', 'blind'] })).channel.channelId;
  const post = (channel, as) => slack('chat.postMessage', { channel, text: 'secret' }, as);
  const assertGoesTo = async (name, id) => {
    for (const as of ['app', 'blind']) assert.equal((await post(name, as)).channel, id, as);
  };
  const older = await createPrivate('older');
  await team.call(ann, 'CreateChannel', { channelId: 'older' });
  await team.call(ann, 'CreateChannel', { channelId: 'news' });
  await createPrivate('news');
  await team.call(ann, 'CreateChannel', { channelId: 'later', name: 'news' });
  for (const channelId of [older, 'older']) await team.call(ann, 'UpdateChannel', { channelId, name: 'news' });
  await team.call(ann, 'UpdateChannel', { channelId: 'news', name: 'renamed' });
  await assertGoesTo('#news', slackId('C', 'news'));

  const { channelId: moved } = (
    await team.call(ann, 'MakeChannelPrivate', { channelId: 'later', memberIds: ['app', 'blind'] })
  ).channel;
  await assertGoesTo('#later', slackId('G', moved));
  assert.equal((await post('#later', 'plain')).error, 'channel_not_found');

  // If this worked, a later public channel with that id would take its posts.
  const payroll = await createPrivate('Payroll');
  assert.match(JSON.stringify(await post('#payroll')), /channel_not_found.*id from conversations.list/);
  for (const id of [slackId('G', payroll), payroll]) await assertGoesTo(id, slackId('G', payroll));
  assert.equal(await errorOf('conversations.create', { name: 'payroll' }), 'name_taken');
});

test('no direct channel is opened with a disabled or erased user', async () => {
  await team.join('gone');
  const GONE = slackId('U', 'gone');
  const errors = () =>
    Promise.all([
      errorOf('chat.postMessage', { channel: GONE, text: 'a' }),
      errorOf('chat.postMessage', { channel: '@gone', text: 'a' }),
      errorOf('conversations.open', { users: `${ANN},${GONE}` }),
    ]);
  assert.deepEqual(await errors(), Array(3).fill(undefined));
  for (const [method, more] of [['SetDisabled', { isDisabled: true }], ['EraseUser']]) {
    await team.call(team.root, method, { userId: 'gone', ...more });
    assert.deepEqual(await errors(), Array(3).fill('user_disabled'));
  }
});
