// Modals, Homes and shortcuts: the app uses Slack's API, and the person our methods, both through a follower.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';
import { SlackSocket } from '../lib/slack_socket.mjs';

const GONE = 'NOT_FOUND TARGET_NOT_FOUND';
const NO_VIEW = 'NOT_FOUND VIEW_NOT_FOUND';
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';
const FEATURES = {
  hasHome: true,
  shortcuts: [
    { callbackId: 'new', name: 'New' },
    { callbackId: 'file', name: 'File', isForMessage: true },
  ],
};
const tokens = {};
let socket;

const plain = (text) => ({ type: 'plain_text', text });
const NAME = {
  type: 'input',
  block_id: 'name',
  label: plain('Name'),
  element: { type: 'plain_text_input', action_id: 'a', max_length: 10 },
};
const BUTTON = {
  type: 'actions',
  block_id: 'row',
  elements: [{ type: 'button', action_id: 'more', text: plain('More'), value: '7' }],
};
const HOME = { type: 'home', blocks: [BUTTON], private_metadata: 'hush' };
const modal = (title, more) => ({
  type: 'modal',
  title: plain(title),
  submit: plain('OK'),
  blocks: [NAME, BUTTON],
  ...more,
});
const named = (a) => JSON.stringify({ name: { a } });

const outcome = (...args) => outcomeOf(call(...args));
const slack = (method, args, as = 'app') => callSlack(team.follower, tokens[as], method, args);
const errorOf = async (...args) => (await slack(...args)).error;
const respond = (url, body) =>
  fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
const lastOf = async (channelId) => (await call('ann', 'ReadHistory', { channelId, limit: 1000 })).messages.at(-1);
const isInteraction = ({ type, payload }) => type !== 'events_api' || payload.event.type === 'app_home_opened';
const connect = async () => {
  socket = await SlackSocket.open(team.follower, tokens.app, {
    acks: ({ payload }) => payload.type !== 'view_submission',
  });
};

/** Calls a method as ann, and waits for its envelope. @param {string} method @param {object} request */
async function act(method, request) {
  const count = socket.envelopes.length;
  const trigger = await call('ann', method, request);
  return {
    trigger,
    ...(await until('the envelope', () => socket.envelopes.slice(count).find(isInteraction), { every: 2 })),
  };
}
const shortcut = () => act('RunShortcut', { botId: 'app', callbackId: 'new' });
const submit = (viewId, more) => act('UseView', { viewId, operation: 'SUBMIT', values: named('Ada'), ...more });
const press = (viewId) => act('UseView', { viewId, blockId: 'row', actionId: 'more' });

/** @param {object} view */
async function open(view) {
  const { trigger, payload } = await shortcut();
  const response = await slack('views.open', { trigger_id: payload.trigger_id, view });
  assert.ok(response.ok, JSON.stringify(response));
  return { trigger, ...response.view };
}

/** Resolves to a stack once no modal awaits the app. @param {object} trigger */
async function settled(trigger) {
  for (let cursor; ;) {
    const { views, version } = await call('ann', 'GetViews', { trigger, ...cursor });
    assert.notEqual(version, cursor?.afterVersion);
    if (!views.some((view) => view.isSubmitted)) return views;
    cursor = { afterVersion: version, waitMs: 8000 };
  }
}
const titles = async (trigger) => (await settled(trigger)).map(({ content }) => JSON.parse(content).title.text);

const { team, users, call } = sharedTeam(
  {
    auth: '    person: {channels: {"*": [read, send, manage]}, conversations: [create]}',
    extra: 'slack: {enabled: true}',
    route: { to: 'follower', protocol: 'connect' },
  },
  async () => {
    for (const id of ['ann', 'bob']) await team.join(id, ['person']);
    for (const userId of ['app', 'other']) {
      await call('root', 'CreateBot', { userId, roles: ['person'] });
      tokens[userId] = (await call('root', 'CreateToken', { name: 'slack', userId })).token;
      users[userId] = bearer(tokens[userId]);
    }
    await call('root', 'CreateChannel', { channelId: 'hall' });
    await call('root', 'SetCommands', { botId: 'app', commands: [{ name: 'go' }] });
    await call('app', 'SetAppFeatures', { features: FEATURES });
    await connect();
  },
);

test('an app gets only what it has declared', async () => {
  const { apps } = await call('ann', 'ListApps', {});
  assert.deepEqual(
    apps.map(({ botId, features }) => [botId, features.hasHome, features.shortcuts.map(({ name }) => name)]),
    [['app', true, ['New', 'File']]],
  );
  for (const who of ['ann', 'other'])
    assert.equal(await outcome(who, 'SetAppFeatures', {}), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcome('app', 'SetAppFeatures', { botId: 'other' }), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(
    await outcome('ann', 'RunShortcut', { botId: 'app', callbackId: 'file' }),
    'NOT_FOUND SHORTCUT_NOT_FOUND',
  );
  assert.equal(await outcome('ann', 'OpenHome', { botId: 'other', isMessages: true }), 'FAILED_PRECONDITION NO_HOME');
  assert.equal(await errorOf('views.publish', { user_id: 'ann', view: HOME }, 'other'), 'not_enabled');
});

test('a trigger opens one modal, which only its person and its app can reach', async () => {
  const {
    trigger,
    payload: { trigger_id },
  } = await act('RunCommand', { channelId: 'hall', name: 'go' });
  const waiting = call('ann', 'GetViews', { trigger, waitMs: 8000 });
  const view = modal('One', { private_metadata: 'hush', callback_id: 'hush', external_id: 'hush' });
  assert.equal(await errorOf('views.open', { trigger_id, view }, 'other'), 'invalid_trigger_id');
  assert.equal(await errorOf('views.open', { trigger_id: 'x', view }), 'invalid_trigger_id');
  assert.equal(await errorOf('views.push', { trigger_id, view }), 'not_found');
  for (const bad of [HOME, modal('x'.repeat(25)), 'nonsense', modal('One', { private_metadata: 7 })])
    assert.equal(await errorOf('views.open', { trigger_id, view: bad }), 'invalid_arguments');
  assert.equal(
    await errorOf('views.open', {
      trigger_id,
      view: modal('One', { blocks: [{ type: 'x', text: 'x'.repeat(270000) }] }),
    }),
    'view_too_large',
  );
  const {
    view: { id, blocks },
  } = await slack('views.open', { trigger_id, view: JSON.stringify(view) });
  assert.deepEqual(blocks, view.blocks);
  assert.equal(await errorOf('views.open', { trigger_id, view }), 'exchanged_trigger_id');
  assert.equal((await waiting).views[0].viewId, id);
  assert.doesNotMatch(JSON.stringify([await waiting, await call('ann', 'GetViews', { viewId: id })]), /hush/);
  assert.equal(await outcome('bob', 'GetViews', { trigger }), 'NOT_FOUND TRIGGER_INVALID');
  for (const who of ['bob', 'app'])
    assert.equal(await outcome(who, 'UseView', { viewId: id, operation: 'SUBMIT', values: named('x') }), NO_VIEW);
  assert.equal(
    await outcome('ann', 'SetView', { operation: 'UPDATE', viewId: id, content: JSON.stringify(view) }),
    NO_VIEW,
  );
  assert.equal(await errorOf('views.update', { view_id: id, view }, 'other'), 'not_found');
  assert.equal(await outcome('ann', 'ReadInteraction', (await press(id)).trigger), GONE);
});

test('each response_action works, and values stay out of the direct channel', async () => {
  const { trigger, id } = await open(modal('One', { private_metadata: 'm' }));
  for (const name of ['', 'x'.repeat(11)])
    assert.equal(await outcome('ann', 'UseView', { viewId: id, operation: 'SUBMIT', values: named(name) }), INVALID);
  assert.match(await outcome('ann', 'UseView', { viewId: id, blockId: 'name', actionId: 'a' }), /^NOT_FOUND /);
  const first = await submit(id);
  assert.deepEqual(
    [first.payload.view.private_metadata, first.payload.view.state.values.name.a.value, first.payload.response_urls],
    ['m', 'Ada', []],
  );
  assert.doesNotMatch(JSON.stringify(await lastOf(trigger.channelId)), /Ada/);
  socket.ack(first, { response_action: 'errors', errors: { name: 'Taken' } });
  assert.equal((await settled(trigger))[0].errors, '{"name":"Taken"}');
  socket.ack(await submit(id), { response_action: 'push', view: modal('Two') });
  const [lower, upper] = await settled(trigger);
  assert.equal(lower.errors, '');
  assert.equal(
    await outcome('ann', 'UseView', { viewId: id, operation: 'SUBMIT', values: named('x') }),
    'FAILED_PRECONDITION VIEW_CHANGED',
  );
  socket.ack(await submit(upper.viewId), { response_action: 'update', view: modal('Three') });
  assert.deepEqual(await titles(trigger), ['One', 'Three']);
  const { view: top } = await slack('views.push', {
    trigger_id: (await press(upper.viewId)).payload.trigger_id,
    view: modal('Four'),
  });
  assert.deepEqual([top.root_view_id, top.previous_view_id], [id, upper.viewId]);
  assert.equal(
    await errorOf('views.push', { trigger_id: (await press(top.id)).payload.trigger_id, view: modal('Five') }),
    'push_limit_reached',
  );
  const closing = await submit(top.id, { clientMessageId: 'once' });
  socket.ack(closing);
  assert.deepEqual(await titles(trigger), ['One', 'Three']);
  assert.deepEqual(
    await call('ann', 'UseView', { viewId: top.id, operation: 'SUBMIT', clientMessageId: 'once' }),
    closing.trigger,
  );
  socket.ack(await submit(upper.viewId), { response_action: 'clear' });
  assert.deepEqual(await titles(trigger), []);
  assert.equal(await errorOf('views.update', { view_id: id, view: modal('Late') }), 'not_found');
});

// bolt-js 304, 1123 and 907.
test('calls that race with the acknowledgement keep the order of the program', async () => {
  const { trigger, id } = await open(modal('One'));
  const overtaken = await submit(id);
  const update = slack('views.update', { view_id: id, view: modal('Result') });
  await slack('auth.test');
  socket.ack(overtaken, { response_action: 'update', view: modal('Loading') });
  await update;
  assert.deepEqual(await titles(trigger), ['Result']);
  const last = await submit(id);
  assert.ok((await slack('views.update', { view_id: id, view: modal('Working') })).ok);
  assert.ok((await slack('views.open', { trigger_id: last.payload.trigger_id, view: modal('Next') })).ok);
  socket.ack(last, {});
  assert.deepEqual([await titles(trigger), await titles(last.trigger)], [[], ['Next']]);
});

// slack-api-specs 52, node-slack-sdk 1012 and bolt-js 1080.
test('an external_id is unique, but a closed tab does not hold it, and a hash detects a race', async () => {
  const abandoned = await open(modal('One', { external_id: 'e' }));
  const { trigger, hash } = await open(modal('Two', { external_id: 'e' }));
  assert.equal(
    await errorOf('views.publish', { user_id: 'bob', view: { ...HOME, external_id: 'e' } }),
    'duplicate_external_id',
  );
  assert.ok((await slack('views.update', { external_id: 'e', hash, view: modal('Three') })).ok);
  assert.equal(await errorOf('views.update', { external_id: 'e', hash, view: modal('Four') }), 'hash_conflict');
  assert.deepEqual([await titles(abandoned.trigger), await titles(trigger)], [[], ['Three']]);
});

// bolt-python 624 and bolt-js 1827.
test('view_closed needs notify_on_close, and clear_on_close closes the stack', async () => {
  const { trigger, id } = await open(modal('One', { notify_on_close: true }));
  const push = async (more) =>
    (await slack('views.push', { trigger_id: (await press(id)).payload.trigger_id, view: modal('Two', more) })).view.id;
  assert.equal((await call('ann', 'UseView', { viewId: await push(), operation: 'CLOSE' })).channelId, '');
  const { payload } = await act('UseView', { viewId: await push({ clear_on_close: true }), operation: 'CLOSE' });
  assert.deepEqual(
    [payload.type, payload.is_cleared, payload.view.id, await titles(trigger)],
    ['view_closed', true, id, []],
  );
});

test('a submission has a response_url for a chosen channel, even one that the app cannot read', async () => {
  const { channelId } = (await call('ann', 'CreatePrivateChannel', { name: 'mine' })).channel;
  const { id, trigger } = await open(
    modal('One', {
      blocks: [{ ...NAME, element: { type: 'conversations_select', action_id: 'a', response_url_enabled: true } }],
    }),
  );
  const envelope = await submit(id, { values: named(channelId) });
  socket.ack(envelope);
  const [{ response_url: url, ...rest }] = envelope.payload.response_urls;
  assert.deepEqual(rest, { block_id: 'name', action_id: 'a', channel_id: slackId('G', channelId) });
  await respond(url, { text: 'done' });
  assert.equal((await lastOf(trigger.channelId)).aboutChannelId, channelId);
});

test('a Home is published after its opening, and its elements work', async () => {
  const { event } = (await act('OpenHome', { botId: 'app' })).payload;
  assert.deepEqual([event.tab, event.user, event.view], ['home', slackId('U', 'ann'), undefined]);
  const waiting = call('ann', 'GetViews', { botId: 'app', waitMs: 8000 });
  const { view } = await slack('views.publish', { user_id: event.user, view: HOME });
  assert.equal((await waiting).views[0].viewId, view.id);
  assert.deepEqual((await call('bob', 'GetViews', { botId: 'app' })).views, []);
  assert.deepEqual((await act('OpenHome', { botId: 'app' })).payload.event.view, view);
  assert.equal((await act('OpenHome', { botId: 'app', isMessages: true })).payload.event.tab, 'messages');
  const { payload } = await press(view.id);
  assert.deepEqual([payload.container, payload.actions[0].value], [{ type: 'view', view_id: view.id }, '7']);
  assert.ok((await slack('views.update', { view_id: view.id, view: payload.view })).ok);
  assert.equal(await errorOf('views.publish', { user_id: event.user, hash: view.hash, view: HOME }), 'hash_conflict');
  assert.equal(await errorOf('views.publish', { user_id: 'nobody', view: HOME }), 'user_not_found');
});

test("a message shortcut shows the current text, with the person's access", async () => {
  const { channelId } = (await call('bob', 'CreatePrivateChannel', { name: 'ours', memberIds: ['ann'] })).channel;
  const say = (text, more) => call('bob', 'SendMessage', { channelId, payload: base64(text), ...more });
  const { sequence } = await say('old', { targetSequence: (await say('root')).sequence, inThread: true });
  await say('new', { kind: 'EDIT', targetSequence: sequence });
  const { trigger, payload } = await act('RunShortcut', { botId: 'app', callbackId: 'file', channelId, sequence });
  assert.deepEqual(
    [payload.type, payload.message.text, payload.message.user, payload.channel.name],
    ['message_action', 'new', slackId('U', 'bob'), 'privategroup'],
  );
  assert.match(payload.message.thread_ts, /^\d{10}\./);
  await respond(payload.response_url, { text: 'filed' });
  assert.equal(textOf(await lastOf(trigger.channelId)), 'filed');
  await call('bob', 'RemoveChannelMember', { channelId, userId: 'ann' });
  assert.equal(await outcome('app', 'ReadInteraction', trigger), GONE);
});

test('a message shortcut that could never be delivered is refused', async () => {
  const { sequence } = await call('bob', 'SendMessage', { channelId: 'hall', payload: base64('hi') });
  const withoutAccount = team.connect(team.follower, team.operator, 'RunShortcut', {
    botId: 'app',
    callbackId: 'file',
    channelId: 'hall',
    sequence,
  });
  assert.equal(await outcomeOf(withoutAccount), 'NOT_FOUND USER_NOT_FOUND');
});

test('the responses to a command stay in its thread', async () => {
  const { ts } = await slack('chat.postMessage', { channel: 'hall', text: 'root' });
  const { sequence } = await lastOf('hall');
  const { trigger, payload } = await act('RunCommand', { channelId: 'hall', name: 'go', threadSequence: sequence });
  assert.equal(payload.thread_ts, ts);
  await respond(payload.response_url, { text: 'for all', response_type: 'in_channel' });
  assert.equal((await lastOf('hall')).threadSequence, sequence);
  await respond(payload.response_url, { text: 'for one' });
  assert.equal((await lastOf(trigger.channelId)).aboutThreadSequence, sequence);
  const root = await call('ann', 'SendMessage', { channelId: trigger.channelId, payload: base64('hi') });
  const direct = await act('RunCommand', { channelId: trigger.channelId, name: 'go', threadSequence: root.sequence });
  await respond(direct.payload.response_url, { text: 'for us' });
  assert.equal((await lastOf(trigger.channelId)).threadSequence, root.sequence);
});

test('an app that was down gets the last submission of a closed modal, and no deleted message', async () => {
  const { id } = await open(modal('One'));
  await socket.close();
  const { sequence } = await call('bob', 'SendMessage', { channelId: 'hall', payload: base64('oops') });
  await call('ann', 'RunShortcut', { botId: 'app', callbackId: 'file', channelId: 'hall', sequence });
  await call('bob', 'SendMessage', { channelId: 'hall', kind: 'DELETE', targetSequence: sequence });
  for (const name of ['first', 'second'])
    await call('ann', 'UseView', { viewId: id, operation: 'SUBMIT', values: named(name) });
  await call('ann', 'UseView', { viewId: id, operation: 'CLEAR' });
  await connect();
  const envelope = await socket.next('interactive', ({ payload }) => payload.view?.id === id);
  socket.ack(envelope);
  assert.equal(envelope.payload.view.state.values.name.a.value, 'second');
  assert.doesNotMatch(JSON.stringify(socket.envelopes), /oops/);
});

test('a guest uses only the apps in their channels', async () => {
  assert.ok((await slack('views.publish', { user_id: 'bob', view: HOME })).ok);
  await call('root', 'SetGuest', { userId: 'bob', isGuest: true });
  await call('ann', 'AddChannelMembers', { channelId: 'hall', userIds: ['bob'] });
  const attempt = async () => [
    (await call('bob', 'ListApps', {})).apps.length,
    (await call('bob', 'GetViews', { botId: 'app' })).views.length,
    await outcome('bob', 'OpenHome', { botId: 'app' }),
    await errorOf('views.publish', { user_id: 'bob', view: HOME }),
  ];
  await call('app', 'LeaveChannel', { channelId: 'hall' });
  assert.deepEqual(await attempt(), [0, 0, 'FAILED_PRECONDITION NO_HOME', 'user_not_found']);
  await call('app', 'JoinChannel', { channelId: 'hall' });
  assert.deepEqual(await attempt(), [1, 1, 'OK', undefined]);
  await socket.next('app_home_opened', ({ payload }) => payload.event.user === slackId('U', 'bob'));
});

test('a form and the buttons of a private answer end with the channel in which they were opened', async () => {
  await call('root', 'CreateChannel', { channelId: 'annex' });
  await call('app', 'JoinChannel', { channelId: 'annex' });
  await call('ann', 'AddChannelMembers', { channelId: 'annex', userIds: ['bob'] });
  await team.join('cat', ['person']);
  const secret = (await call('ann', 'CreatePrivateChannel', { memberIds: ['cat'] })).channel.channelId;
  const openFrom = async (trigger) => {
    const content = JSON.stringify(modal('Form', { notify_on_close: true }));
    return { trigger, ...(await call('app', 'SetView', { operation: 'OPEN', trigger, content })).view };
  };
  for (const [who, channelId] of [
    ['bob', 'annex'], // a guest, who still shares the hall with the app
    ['cat', secret],
  ]) {
    const first = await openFrom(await call(who, 'RunCommand', { channelId, name: 'go' }));
    const direct = first.trigger.channelId;
    const buttons = [{ actionId: 'yes', label: 'Yes' }];
    const answer = await call('app', 'SendMessage', { channelId: direct, aboutChannelId: channelId, buttons });
    const pressed = { channelId: direct, sequence: answer.sequence, actionId: 'yes' };
    const element = { blockId: 'row', actionId: 'more' };
    const forms = [
      first,
      await openFrom(await call(who, 'UseView', { viewId: first.viewId, ...element })),
      await openFrom(await call(who, 'PressButton', pressed)),
    ];
    for (const { trigger } of forms) assert.equal((await call(who, 'GetViews', { trigger })).views.length, 1);
    const received = async () => (await call('app', 'ReadHistory', { channelId: direct, limit: 1000 })).messages.length;
    const count = await received();

    await call('ann', 'RemoveChannelMember', { channelId, userId: who });
    for (const { trigger, viewId } of forms) {
      for (const use of [{ operation: 'SUBMIT', values: named('Ada') }, { operation: 'KEEP' }, element])
        assert.equal(await outcome(who, 'UseView', { viewId, ...use }), NO_VIEW);
      assert.deepEqual((await call(who, 'GetViews', { trigger })).views, []);
      await call(who, 'UseView', { viewId, operation: 'CLOSE', values: named('Ada') });
    }
    assert.equal(await outcome(who, 'PressButton', pressed), GONE);
    assert.equal(await received(), count);
  }
});

test('a modal of a disabled app can be closed, and views go with an erased person or app', async () => {
  const { view } = await slack('views.publish', { user_id: 'bob', view: HOME });
  await call('root', 'SetDisabled', { userId: 'bob', isDisabled: true });
  await call('root', 'EraseUser', { userId: 'bob' });
  await until('the Home is gone', async () => (await call('app', 'GetViews', { viewId: view.id })).views.length === 0);
  const [closed, left] = [await open(modal('One', { notify_on_close: true })), await open(modal('Two'))];
  await call('root', 'SetDisabled', { userId: 'app', isDisabled: true });
  assert.equal(
    await outcome('ann', 'UseView', { viewId: closed.id, operation: 'SUBMIT', values: named('x') }),
    'FAILED_PRECONDITION BOT_UNAVAILABLE',
  );
  await call('ann', 'UseView', { viewId: closed.id, operation: 'CLOSE' });
  assert.deepEqual([await titles(closed.trigger), (await call('ann', 'GetViews', { botId: 'app' })).views], [[], []]);
  await call('root', 'EraseUser', { userId: 'app' });
  await until('the modal is gone', async () => (await titles(left.trigger)).length === 0, { every: 200 });
});
