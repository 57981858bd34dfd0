// Layouts and their elements, natively and in Slack's API.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream, textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { exchange } from '../lib/http.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';
import { WsClient } from '../lib/websocket.mjs';

const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const NO_ELEMENT = 'NOT_FOUND BUTTON_NOT_FOUND';
const tokens = {};
let socket;

const plain = (text) => ({ type: 'plain_text', text });
const section = (text, more) => ({ type: 'section', text: { type: 'mrkdwn', text }, ...more });
const button = (text, more) => ({ type: 'button', text: plain(text), ...more });
const actions = (...elements) => ({ type: 'actions', block_id: 'b', elements });
const option = (value) => ({ text: plain(value.toUpperCase()), value });
const filler = (kilobytes) => Array.from({ length: kilobytes / 2 }, () => section('é'.repeat(980)));

const history = async (channelId) => (await call('ann', 'ReadHistory', { channelId })).messages;
const last = async (channelId) => (await history(channelId)).at(-1);
const slack = (method, args, who = 'bot') => callSlack(team.node, tokens[who], method, args);
const read = async ({ channel, ts }) => (await slack('conversations.replies', { channel, ts })).messages[0];
const respond = (payload, body) =>
  fetch(payload.response_url, {
    method: 'POST',
    body: JSON.stringify(body),
    headers: { 'content-type': 'application/json' },
  });
const use = (channelId, actionId, values = {}, more = {}, who = 'ann') =>
  call(who, 'UseElement', {
    channelId,
    sequence: 1,
    blockId: 'b',
    actionId,
    values: JSON.stringify({ b: values }),
    ...more,
  });

async function addBot(userId, role) {
  await call('root', 'CreateBot', { userId, roles: [role] });
  tokens[userId] = (await call('root', 'CreateToken', { userId, name: 'test' })).token;
  users[userId] = bearer(tokens[userId]);
}

/** Posts the first message of a new channel. */
async function post(channelId, args, who) {
  await call('root', 'CreateChannel', { channelId });
  const posted = await slack('chat.postMessage', { channel: slackId('C', channelId), ...args }, who);
  assert.ok(posted.ok, posted.error);
  return posted;
}

/** Resolves to the payload that `act` causes. */
async function delivered(act, kind = 'interactive') {
  socket.envelopes.length = 0;
  await act();
  return (await socket.next(kind)).payload;
}

const receiver = await HookReceiver.start();
after(async () => {
  receiver.close();
  await socket?.close();
});
const { team, users, call } = sharedTeam(
  {
    size: 1,
    extra: `slack: {enabled: true}\nsearch: {enabled: true}\nwebhooks: {allowed_hosts: ["${receiver.host}"]}`,
    auth: `    person: {channels: {"*": [read, send]}, conversations: [create]}
    blind: {channels: {"*": [send]}}
    mighty: {channels: {"*": [read, send, send_as, moderate, manage]}}`,
    route: { to: 'leader', protocol: 'connect' },
  },
  async () => {
    await team.join('ann', ['person']);
    tokens.ann = (await call('ann', 'CreateToken', { name: 'test' })).token;
    for (const [id, role] of [
      ['bot', 'person'],
      ['blind', 'blind'],
      ['mod', 'mighty'],
    ])
      await addBot(id, role);
    await call('root', 'SetCommands', { botId: 'bot', commands: [{ name: 'ship' }] });
    socket = await SlackSocket.open(team.node, tokens.bot);
  },
);

test('what an app gives comes back in the response, the history and events', async () => {
  const given = {
    text: 'fallback 🎉',
    blocks: [
      section(`*Hi* <@${slackId('U', 'ann')}>`, { block_id: 'hi' }),
      { type: 'future', block_id: 'f', ratio: 1.5 },
    ],
    attachments: [{ color: 'good', text: 'card' }],
    metadata: { event_type: 'x', event_payload: { price: 0.1, list: [null, true] } },
  };
  const { channel } = await post('kept', { text: 'first' });
  await slack('conversations.join', { channel });
  const posted = await slack('chat.postMessage', { channel, ...given });
  const { event } = (await socket.withText('message', given.text)).payload;
  for (const { text, blocks, attachments, metadata } of [posted.message, await read(posted), event]) {
    assert.deepEqual({ text, blocks, attachments, metadata }, given);
  }
  assert.equal(posted.warning, undefined);
  const [first, stored] = await history('kept');
  assert.deepEqual([first.layout, JSON.parse(stored.layout), stored.mentioned.userIds], [undefined, given, ['ann']]);
  assert.match(textOf(stored), /^\*\*Hi\*\* @ann\n[^]*card$/);
  const text = '<!date^1^{date}|then> <mailto:a@example.com|mail>';
  assert.equal((await read(await slack('chat.postMessage', { channel, text }))).text, text);
  await call('ann', 'SendMessage', { channelId: 'kept', text: 'thanks🎉 👍🏽 `🎉`' });
  await socket.withText('message', 'thanks:tada: :+1::skin-tone-4: `🎉`');
});

// python-slack-sdk 523 and slack-go 1214: a text alone, or an empty list, removes the blocks.
test('an update keeps what Slack keeps, also for a bot that may not read', async () => {
  const [blocks, attachments, metadata] = [
    [section('one', { block_id: 'a' })],
    [{ text: 'card' }],
    { event_type: 'x' },
  ];
  for (const who of ['bot', 'blind']) {
    const { channel, ts } = await post(`update-${who}`, { text: 't' }, who);
    for (const [change, expected] of [
      [{ attachments }, { text: 't', attachments }],
      [{ blocks }, { text: 't', blocks, attachments }],
      [{ metadata }, { text: 't', blocks, attachments, metadata }],
      [{ text: 'u' }, { text: 'u', attachments, metadata }],
      [
        { blocks, attachments: [] },
        { text: 'u', blocks, metadata },
      ],
      [{ blocks: [], metadata: {} }, { text: 'u' }],
    ]) {
      const updated = await slack('chat.update', { channel, ts, ...change }, who);
      assert.deepEqual([updated.error, updated.warning], [undefined, undefined]);
      for (const message of [updated.message, await read({ channel, ts })]) {
        for (const name of ['text', 'blocks', 'attachments', 'metadata'])
          assert.deepEqual(message[name], expected[name]);
      }
    }
  }
});

test('every copy has the latest layout; a moderator or a person stores none', async () => {
  const channelId = 'copies';
  const version = (word) => ({
    blocks: [section(`zebra ${word} <@${slackId('U', 'ann')}>`), actions(button('Go', { action_id: 'go' }))],
  });
  const { channel, ts } = await post(channelId, version('old'));
  await call('ann', 'SetPinned', { channelId, sequence: 1, isPinned: true });
  await call('ann', 'SendMessage', { channelId, text: 'reply', targetSequence: 1, inThread: true });
  const copies = async (query) => {
    await until('the index', async () => (await call('ann', 'SearchMessages', { query })).hits.length > 0);
    const lists = [
      ['SearchMessages', { query }],
      ['ListPins', { channelId }],
      ['ListInbox', {}],
      ['ListThreads', {}],
    ];
    return Promise.all(lists.map(async (list) => JSON.stringify(await call('ann', ...list))));
  };
  await slack('chat.update', { channel, ts, ...version('new') });
  for (const copy of await copies('zebra new')) assert.deepEqual(copy.match(/zebra \w+ </g), ['zebra new <']);
  assert.ok((await slack('chat.update', { channel, ts, blocks: version('moderated').blocks.slice(0, 1) }, 'mod')).ok);
  for (const copy of await copies('moderated')) assert.doesNotMatch(copy, /zebra \w+ </);
  assert.equal((await read({ channel, ts })).blocks, undefined);
  assert.equal(await outcomeOf(use(channelId, 'go')), NO_ELEMENT);

  const layout = JSON.stringify({ blocks: [section('x')] });
  for (const [who, more] of [['ann'], ['mod', { authorId: 'bot' }], ['mod', { kind: 'EDIT', targetSequence: 1 }]]) {
    assert.equal(
      await outcomeOf(call(who, 'SendMessage', { channelId, layout, ...more })),
      'PERMISSION_DENIED FORBIDDEN',
    );
  }
  assert.ok((await slack('chat.postMessage', { channel, blocks: [section('mine')] }, 'ann')).ok);
  await slack('chat.delete', { channel, ts });
  assert.deepEqual(
    (await history(channelId)).filter((message) => message.layout),
    [],
  );
});

test('every way of sending takes a layout beyond the limit of a payload, and keeps its order', async (t) => {
  const channelId = 'large';
  const blocks = filler(256);
  assert.equal((await read(await post(channelId, { blocks }))).blocks.length, blocks.length);
  const message = { channelId, layout: JSON.stringify({ blocks }) };
  const small = { channelId, payload: base64('after') };
  await team.grpc(team.node, users.bot, 'SendMessage', message);
  await call('bot', 'SendMessages', { messages: [message, small] });
  const ws = await WsClient.open(team.node.http);
  t.after(() => ws.socket.terminate());
  await callOn(ws, 'Authenticate', { token: tokens.bot });
  await Promise.all([message, small].map((request) => callOn(ws, 'SendMessage', request)));
  const publish = await openStream(team, 'grpc', team.node, users.bot, 'Publish', {
    frame: 1,
    messages: [message, small],
  });
  t.after(() => publish.close());
  await publish.until('the acknowledgement', () => publish.responses.length > 0);
  await until('a time that is still ahead', () =>
    call('bot', 'ScheduleMessage', { message, sendUnixMs: Date.now() + 1000 }),
  );
  const stream = await openStream(team, 'ws', team.node, users.ann, 'Subscribe', { channelId });
  t.after(() => stream.close());
  await stream.until('all messages', () => stream.messages.length === 9);
  assert.equal(stream.messages.map((row) => textOf(row).at(-1)).join(''), '………r…r…r…');
  assert.equal(new Set(stream.messages.map((row) => row.layout).filter(Boolean)).size, 1);

  const over = { blocks: [section('short', { padding: 'x'.repeat(256 << 10) })] };
  assert.equal((await post('over', over)).warning, 'blocks_stored_as_text');
  assert.deepEqual(
    (await history('over')).map((row) => [textOf(row), row.layout]),
    [['short', undefined]],
  );
  assert.equal(
    await outcomeOf(call('bot', 'SendMessage', { channelId, layout: JSON.stringify(over) })),
    'INVALID_ARGUMENT PAYLOAD_TOO_LARGE',
  );
  for (const layout of ['[]', '{"blocks":[{}]}', '{"text":1}', `{${' '.repeat(5000)}`]) {
    assert.equal(await outcomeOf(call('bot', 'SendMessages', { messages: [small, { channelId, layout }] })), INVALID);
  }
  const refused = await openStream(team, 'grpc', team.node, users.bot, 'Publish', {
    frame: 1,
    messages: [{ channelId, layout: '{' }],
  });
  assert.equal(await refused.ended(), INVALID);
});

test('a channel with the id "@mod" does not get what is meant for that person', async () => {
  for (const channelId of ['@mod', '@nobody']) await call('root', 'CreateChannel', { channelId });
  await post('lookalike', { blocks: [actions({ type: 'multi_conversations_select', action_id: 'to' })] });
  const { actions: used } = await delivered(() => use('lookalike', 'to', { to: ['@mod', '@nobody'] }));
  assert.deepEqual(used[0].selected_conversations, [slackId('U', 'mod'), slackId('C', '@nobody')]);
});

test('an edit of a rich text cannot multiply the parts of its initial value', async () => {
  const rich = (...elements) => ({ type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] });
  const date = { type: 'date', fallback: '!', url: `https://example.com/${'a'.repeat(100)}` };
  const bold = { ...date, style: { bold: true } };
  const element = { type: 'rich_text_input', action_id: 'notes', initial_value: rich(date, bold) };
  await post('multiplied', {
    blocks: [{ type: 'input', block_id: 'b', label: plain('Notes'), dispatch_action: true, element }],
  });
  const { actions: used } = await delivered(() => use('multiplied', 'notes', { notes: '!!!!' }));
  assert.deepEqual(used[0].rich_text_value, rich(date, bold, { type: 'text', text: '!!' }));
});

test("a chart's labels mention nobody", async () => {
  const series = [{ name: '<!here>', data: [{ label: '<!channel> <@ann>', value: '<@mod>' }] }];
  await post('chart', { blocks: [{ type: 'data_visualization', title: '<!here>', chart: { type: 'bar', series } }] });
  const { mentioned } = await last('chart');
  assert.deepEqual([mentioned?.isEveryone ?? false, mentioned?.userIds ?? []], [false, []]);
});

test('a choice is checked, and reaches the app with the state', async () => {
  const channelId = 'elements';
  const create = async (who) => (await call(who, 'CreatePrivateChannel', { name: 'secret' })).channel.channelId;
  const [own, hidden] = [await create('ann'), await create('bot')];
  const posted = await post(channelId, {
    blocks: [
      actions(
        { type: 'static_select', action_id: 'size', options: ['s', 'm'].map(option), initial_option: option('s') },
        { type: 'multi_users_select', action_id: 'who' },
        { type: 'conversations_select', action_id: 'where' },
      ),
    ],
  });
  assert.equal(posted.warning, undefined);
  const payload = await delivered(() => use(channelId, 'where', { who: ['mod'], where: own }));
  assert.deepEqual(payload.state.values, {
    b: {
      size: { type: 'static_select', selected_option: { text: { ...plain('S'), emoji: true }, value: 's' } },
      who: { type: 'multi_users_select', selected_users: [slackId('U', 'mod')] },
      where: { type: 'conversations_select', selected_conversation: slackId('G', own) },
    },
  });
  assert.deepEqual(payload.actions, [
    { ...payload.state.values.b.where, block_id: 'b', action_id: 'where', action_ts: payload.actions[0].action_ts },
  ]);
  assert.deepEqual(payload.container, {
    type: 'message',
    message_ts: posted.ts,
    channel_id: posted.channel,
    is_ephemeral: false,
  });
  assert.deepEqual(payload.message.blocks, posted.message.blocks);
  for (const values of [{ size: 'xl' }, { who: ['nobody'] }, { where: hidden }, { where: 'absent' }]) {
    assert.equal(await outcomeOf(use(channelId, 'size', values, { clientMessageId: 'refused' })), INVALID);
  }

  await team.join('gus', ['person']);
  for (const who of ['gus', 'ann']) await call(who, 'JoinChannel', { channelId });
  await call('root', 'SetGuest', { userId: 'gus', isGuest: true });
  const asGuest = (values) => use(channelId, 'who', values, {}, 'gus');
  await delivered(() => asGuest({ who: ['ann'], where: channelId }));
  const { state } = await delivered(() => asGuest({ where: '@ann' }));
  assert.equal(state.values.b.where.selected_conversation, slackId('U', 'ann'));
  for (const pair of [
    [{ where: '@blind' }, { where: '@absent' }],
    [{ who: ['mod'] }, { who: ['nobody'] }],
    [{ where: 'kept' }, { where: 'absent' }],
  ]) {
    const [unseen, absent] = await Promise.all(
      pair.map((values) => asGuest(values).then(assert.fail, (error) => error.message)),
    );
    assert.match(unseen, /no such/);
    assert.equal(unseen, absent);
  }
});

test('buttons work in attachments, with a URL and as feedback; older clients get none that must confirm', async () => {
  const channelId = 'buttons';
  const { message, channel, ts } = await post(channelId, {
    blocks: [
      actions(
        button('Drop', { action_id: 'drop', confirm: { title: plain('Sure?') } }),
        button('Docs', { action_id: 'docs', url: 'https://example.com' }),
      ),
      {
        type: 'context_actions',
        block_id: 'c',
        elements: [
          {
            type: 'feedback_buttons',
            action_id: 'rate',
            positive_button: option('good'),
            negative_button: option('bad'),
          },
        ],
      },
    ],
    attachments: [{ blocks: [section('Pizza', { accessory: button('Vote', { value: 'pizza' }) })] }],
  });
  const [row] = message.attachments[0].blocks;
  const { buttons } = await last(channelId);
  assert.deepEqual(
    buttons.map(({ label }) => label),
    ['Vote'],
  );
  const gist = ({ actions: [action], container, state }) => ({ ...action, action_ts: '', container, state });
  const used = gist(await delivered(() => use(channelId, row.accessory.action_id, {}, { blockId: row.block_id })));
  assert.deepEqual([used.value, used.container.type, used.container.attachment_id], ['pizza', 'message_attachment', 1]);
  assert.deepEqual(
    gist(await delivered(() => call('ann', 'PressButton', { channelId, sequence: 1, actionId: buttons[0].actionId }))),
    used,
  );
  assert.equal(gist(await delivered(() => use(channelId, 'docs', { docs: 'forged' }))).value, undefined);
  assert.equal(
    gist(await delivered(() => use(channelId, 'rate', {}, { blockId: 'c', values: '{"c":{"rate":"bad"}}' }))).value,
    'bad',
  );

  const drop = (clientMessageId) => use(channelId, 'drop', {}, { clientMessageId });
  const payload = await delivered(() => drop('once'));
  const first = await drop('once');
  await respond(payload, { blocks: [section('Dropped', { block_id: 'done' })] });
  assert.deepEqual((await read({ channel, ts })).blocks, [section('Dropped', { block_id: 'done' })]);
  assert.deepEqual(await drop('once'), first);
  assert.equal(await outcomeOf(drop('again')), NO_ELEMENT);
});

test('older clients can tell the rows of a poll apart, and each kind of bot gets what it gave', async () => {
  const channelId = 'rows';
  const blocks = ['Tea', 'Soup', 'é'.repeat(80)].map((value, i) =>
    section(`*${value}*\n2 votes`, { block_id: `row${i}`, accessory: button('Vote', { action_id: 'vote', value }) }),
  );
  await post(channelId, { blocks });
  await call('bot', 'SendMessage', { channelId, layout: JSON.stringify({ blocks }) });
  for (const { sequence, buttons } of await history(channelId)) {
    assert.deepEqual(
      buttons.map(({ label }) => label),
      ['Vote: Tea', 'Vote: Soup', `Vote: ${'é'.repeat(68)}…`],
    );
    const {
      actions: [action],
    } = await delivered(() => call('ann', 'PressButton', { channelId, sequence, actionId: buttons[1].actionId }));
    assert.deepEqual(
      [action.block_id, action.action_id, action.value, action.text.text],
      ['row1', 'vote', 'Soup', 'Vote'],
    );
  }
  const { interaction } = await last((await call('ann', 'OpenDirect', { userIds: ['bot'] })).channel.channelId);
  assert.deepEqual([interaction.actionId, interaction.value], ['vote', 'Soup']);
});

test('where blocks are stored as text, a button keeps its question, also if the app sends it back', async () => {
  const channelId = 'flat';
  const drop = button('Drop', {
    action_id: 'drop',
    value: 'v',
    confirm: { title: plain('Sure?'), text: plain('It is final.') },
  });
  const posted = await post(channelId, { blocks: [actions(drop, { ...drop, value: 'v'.repeat(2000) })] });
  assert.match(posted.warning, /^blocks_stored_as_text/);
  const actionId = 'button-1?It is final.';
  assert.deepEqual(
    (await last(channelId)).buttons.map((row) => row.actionId),
    [actionId],
  );
  const {
    actions: [action],
    message,
  } = await delivered(() => call('ann', 'PressButton', { channelId, sequence: 1, actionId }));
  assert.deepEqual([action.block_id, action.action_id, action.value], ['b', 'drop', 'v']);
  assert.equal(message.blocks.at(-1).elements[0].confirm.text.text, 'It is final.');
});

test('updates of different parts at once keep each other', async () => {
  const { channel, ts } = await post('parts', { text: 't' });
  for (const word of ['a', 'b', 'c']) {
    const parts = {
      blocks: [{ type: 'divider', block_id: word }],
      attachments: [{ text: word }],
      metadata: { event_type: word },
    };
    const changes = [['blocks', [{}]], ...Object.entries(parts)];
    const results = await Promise.all(
      changes.map(([name, value]) => slack('chat.update', { channel, ts, [name]: value })),
    );
    assert.deepEqual(
      results.map(({ ok }) => ok),
      [false, true, true, true],
    );
    const { blocks, attachments, metadata } = await read({ channel, ts });
    assert.deepEqual({ blocks, attachments, metadata }, parts);
  }
});

test('no member that the web UI ignores displaces the text that it shows', async () => {
  await post('same', { blocks: [{ type: 'divider' }] });
  for (const layout of [
    { text: 'shown', markdown_text: 'hidden', attachments: [{}] },
    {
      attachments: [{ is_share: true, text: 'shown', message_blocks: [{ message: { blocks: [section('hidden')] } }] }],
    },
    { attachments: [{ is_share: true, text: 'shown', blocks: [section('too')] }] },
    { attachments: [{ is_share: true, footer: 'shown' }] },
    { blocks: [section('shown'), { type: 'future', element: { type: 'button' } }] },
  ]) {
    await call('bot', 'SendMessage', { channelId: 'same', layout: JSON.stringify(layout) });
    const text = textOf(await last('same'));
    assert.match(text, /shown/);
    assert.doesNotMatch(text, /hidden/);
  }
});

test('the largest layout fits the default limit of a body, however an SDK escapes it', async () => {
  const blocks = JSON.stringify(filler(256));
  const headers = { authorization: `Bearer xoxb-${tokens.bot}` };
  const { channel } = await post('escaped', { text: 'first' });
  for (const [type, body] of [
    ['x-www-form-urlencoded', String(new URLSearchParams({ channel, blocks }))],
    ['json', `{"channel": "${channel}", "blocks": ${blocks.replaceAll('é', '\\u00e9')}}`],
  ]) {
    const { json } = await exchange(team.node, '/slack/api/chat.postMessage', {
      method: 'POST',
      headers: { ...headers, 'content-type': `application/${type}` },
      body,
    });
    assert.deepEqual([json.ok, json.warning], [true, undefined]);
  }
});

test('hooks and exports have layouts and values until an erasure; an import keeps the text', async () => {
  await addBot('leaver', 'person');
  const { channel } = await post('exported', { text: 'first' });
  await call('mod', 'CreateOutgoingHook', { channelId: 'exported', name: 'out', url: `${receiver.origin}/out` });
  const blocks = [section('visible'), actions({ type: 'plain_text_input', action_id: 'note' })];
  await slack('chat.postMessage', { channel, blocks, metadata: { event_type: 'regretted layout' } }, 'leaver');
  assert.match((await receiver.received('/out', 1))[0].body, /regretted layout/);
  await slack('chat.postMessage', { channel, blocks });
  const { channelId: direct } = await use('exported', 'note', { note: 'regretted value' }, { sequence: 3 }, 'leaver');
  const login = [
    '-addr',
    team.node.grpc,
    '-token-file',
    saveSecret(team.cluster.dir, 'token', team.root.authorization.replace('Bearer ', '')),
  ];
  const regrets = async (file) => {
    await ctl([...login, 'backup', 'save', file]);
    return new Set((await ctl(['backup', 'export', '-all', file])).stdout.match(/regretted \w+/g));
  };
  const file = join(team.cluster.dir, 'backup');
  assert.deepEqual(await regrets(file), new Set(['regretted layout', 'regretted value']));
  const { stdout, stderr } = await ctl([
    ...login,
    'import',
    'backup',
    file,
    '-channel',
    'exported',
    '-rename',
    'exported=again',
    '-dry-run',
  ]);
  assert.match(stdout + stderr, /messages with blocks or buttons/);
  await call('root', 'SetDisabled', { userId: 'leaver', isDisabled: true });
  await call('root', 'EraseUser', { userId: 'leaver', eraseMessages: true });
  await until(
    'the erasure',
    async () =>
      (await history('exported'))[1].isDeleted &&
      (await call('bot', 'ReadHistory', { channelId: direct })).messages[0].isDeleted,
  );
  assert.deepEqual(await regrets(`${file}-after`), new Set());
});

// bolt-python 842 and slack-go 888: answers and containers have their thread.
test('private answers and responses stay in their thread', async () => {
  const channelId = 'threads';
  const { channel, ts } = await post(channelId, { text: 'root' });
  const direct = (await call('ann', 'OpenDirect', { userIds: ['bot'] })).channel.channelId;
  const placeOf = (row) => [textOf(row), row.aboutChannelId, row.aboutThreadSequence];
  const blocks = [section('psst'), actions(button('Go', { action_id: 'go' }))];
  assert.equal((await slack('chat.postEphemeral', { channel, thread_ts: ts, user: 'ann', blocks })).warning, undefined);
  const answer = await last(direct);
  assert.deepEqual(placeOf(answer), ['psst', channelId, '1']);
  const press = await delivered(() => use(direct, 'go', {}, { sequence: answer.sequence }));
  assert.equal((await read({ channel, ts: press.container.thread_ts })).ts, ts);
  const run = (more) =>
    delivered(() => call('ann', 'RunCommand', { channelId, name: 'ship', ...more }), 'slash_commands');
  const [typed, outside] = [await run({ threadSequence: 1 }), await run()];
  for (const [text, payload, more] of [
    ['a', press, { replace_original: false }],
    ['b', typed],
    ['c', outside, { thread_ts: ts }],
  ]) {
    await respond(payload, { text, ...more });
    assert.deepEqual(placeOf(await last(direct)), [text, channelId, '1']);
  }
  await respond(typed, { text: 'shipped', response_type: 'in_channel' });
  assert.equal((await last(channelId)).threadSequence, '1');

  socket.acks = () => false;
  await respond(await run({ channelId: direct }), { text: 'by URL' });
  socket.acks = () => true;
  socket.ack(await socket.next('slash_commands'), { blocks });
  await until('the acknowledgement', async () => (await last(direct)).layout);
  assert.deepEqual((await slack('conversations.history', { channel: slackId('D', direct) })).messages, []);
});

test('twenty votes at once all count, although each updates the poll', async () => {
  const voters = Array.from({ length: 20 }, (_, i) => `voter${i}`);
  await Promise.all(voters.map((id) => addBot(id, 'person')));
  for (const channelId of ['generated', 'renewed']) {
    const poll = (count) =>
      ['tea', 'coffee'].map((value) =>
        section(`${value}: ${count}`, {
          block_id: channelId === 'renewed' ? `${value}-${count}` : undefined,
          accessory: button('Vote', { action_id: 'vote', value }),
        }),
      );
    const { channel, ts, message } = await post(channelId, { blocks: poll(0) });
    const vote = (who, row = 1) => use(channelId, 'vote', {}, { blockId: message.blocks[row].block_id }, who);
    const updates = [];
    socket.acks = ({ payload }) =>
      payload.actions?.[0].value !== 'coffee' ||
      updates.push(slack('chat.update', { channel, ts, blocks: poll(updates.length + 1) }));
    await slack('chat.update', { channel, ts, blocks: poll('none') });
    await Promise.all(voters.map((who) => vote(who)));
    await until('all votes', () => updates.length === voters.length);
    assert.ok((await Promise.all(updates)).every(({ ok }) => ok));
    await slack('chat.update', { channel, ts, blocks: poll(20).slice(1) });
    assert.equal(await outcomeOf(vote('ann', 0)), NO_ELEMENT, 'a removed row is not taken for the next');
  }
});
