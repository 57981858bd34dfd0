// Notes the facts (facts.mjs) of Slack's API: each method of the release, and the envelopes of Socket Mode.
import assert from 'node:assert/strict';
import { until } from '../../integration/lib/cluster.mjs';
import { exchange } from '../../integration/lib/http.mjs';
import { callSlack, slackId } from '../../integration/lib/slack.mjs';
import { SlackSocket } from '../../integration/lib/slack_socket.mjs';
import { pathOf } from './apps.mjs';

const SECTION = { type: 'section', block_id: 'text', text: { type: 'mrkdwn', text: '_choose_', verbatim: true } };
const BUTTON = {
  type: 'actions',
  block_id: 'buttons',
  elements: [{ type: 'button', action_id: 'go', value: 'v', text: { type: 'plain_text', text: 'Go', emoji: true } }],
};

// Members that are random, or depend on the time: only their types are facts.
const VOLATILE =
  /^(ts|\w+_ts|latest\w*|last_read|last_set|created|updated|timestamp|event_time|envelope_id|event_id|event_context|trigger_id|\w*url\w*|permalink\w*|file_id|hash|post_at|date_\w+|scheduled_message_id|\w*view_id|image_\d+|\w*team(_id)?)$/;
const RANDOM_ID = /^[A-Z][A-Z0-9]{24,}$/;

const steady = (value) =>
  JSON.parse(
    JSON.stringify(value, (key, member) =>
      member !== null && typeof member !== 'object' && (VOLATILE.test(key) || RANDOM_ID.test(member))
        ? typeof member
        : member,
    ),
  );

const methodsOf = (release) =>
  release
    .files('frontends/slack/methods', /\.c$/)
    .flatMap((file) =>
      [...release.read(`frontends/slack/methods/${file}`).matchAll(/"(\w+(?:\.\w{2,})+)"/g)].map(([, name]) => name),
    );

// Those of 0.3.0, apart from the modals'.
async function callLaterMethods(call, channel, user) {
  await call('users.profile.get', { user });
  await call('users.getPresence', { user });
  const { usergroups } = await call('usergroups.list');
  await call('usergroups.users.list', { usergroup: usergroups[0].id });
  await call('emoji.list');
  await call('pins.list', { channel });
  await call('bookmarks.add', { channel_id: channel, title: 'Docs', type: 'link', link: 'https://example.com/' });
  await call('apps.manifest.validate', { manifest: JSON.stringify({ display_information: { name: 'Shipper' } }) });
  await call('views.publish', { user_id: user, view: { type: 'home', blocks: [SECTION] } });

  const later = { channel, text: 'later', post_at: Math.floor(Date.now() / 1000) + 86400 };
  const { scheduled_message_id } = await call('chat.scheduleMessage', later);
  await call('chat.scheduledMessages.list', { channel });
  await call('chat.deleteScheduledMessage', { channel, scheduled_message_id });

  const { ts } = await call('chat.startStream', { channel });
  await call('chat.appendStream', { channel, ts, markdown_text: 'an answer' });
  await call('chat.stopStream', { channel, ts });
  const thread = { channel_id: channel, thread_ts: ts };
  await call('assistant.threads.setStatus', { ...thread, status: 'is thinking' });
  await call('assistant.threads.setTitle', { ...thread, title: 'A title' });
  await call('assistant.threads.setSuggestedPrompts', { ...thread, prompts: [{ title: 'Help', message: 'Help me' }] });
  await call('agents.sessions.setStatus', { ...thread, status: 'processing' });
  await call('agents.sessions.rename', { ...thread, title: 'Another title' });
  await call('conversations.rename', { channel, name: 'renamed' });
}

/** @param {import('./team.mjs').TeamWorkload} team */
export async function observeSlack(facts, team) {
  const { cluster, release } = team.client;
  const node = cluster.knownLeader;
  await team.client.call('CreateBot', { userId: 'slack-app', roles: ['admin'] });
  await team.client.call('SetCommands', { botId: 'slack-app', commands: [{ name: 'ship' }] });
  const { token } = await team.client.call('CreateToken', { userId: 'slack-app', name: 'Slack' });
  const called = new Set();
  async function call(method, args) {
    const response = await callSlack(node, token, method, args);
    assert.ok(response.ok, `${method}: ${response.error}`);
    called.add(method);
    facts.addValue(`Slack ${method}`, steady(response));
    return response;
  }

  const user = slackId('U', 'ben');
  await call('api.test');
  const { bot_id: bot } = await call('auth.test');
  await call('team.info');
  await call('bots.info', { bot });
  await call('users.list', { limit: 3 });
  await call('users.info', { user });
  await call('users.lookupByEmail', { email: 'ivy@example.com' });

  const {
    channel: { id: channel },
  } = await call('conversations.create', { name: 'from-slack' });
  for (const action of ['leave', 'join']) await call(`conversations.${action}`, { channel });
  await call('conversations.invite', { channel, users: user });
  await call('conversations.setTopic', { channel, topic: 'A topic' });
  const { ts } = await call('chat.postMessage', { channel, text: `*hello* <@${user}>` });
  await call('chat.update', { channel, ts, text: '_choose_', blocks: [SECTION, BUTTON] });
  for (const method of ['reactions.add', 'reactions.get', 'reactions.remove', 'pins.add', 'pins.remove'])
    await call(method, { channel, timestamp: ts, name: 'tada' });
  await call('chat.getPermalink', { channel, message_ts: ts });
  await call('chat.postEphemeral', { channel, user, text: 'only for you' });
  await call('chat.delete', {
    channel,
    ts: (await callSlack(node, token, 'chat.postMessage', { channel, text: 'a mistake' })).ts,
  });
  const upload = await call('files.getUploadURLExternal', { filename: 'log.txt', length: 3 });
  assert.equal(
    (
      await exchange(node, pathOf(upload.upload_url), {
        method: 'POST',
        body: 'log',
        headers: { 'content-type': 'text/plain' },
      })
    ).status,
    200,
  );
  await call('files.completeUploadExternal', { files: [{ id: upload.file_id }], channel_id: channel, thread_ts: ts });
  await call('files.info', { file: upload.file_id });

  const socket = await SlackSocket.at(`ws://${node.http}${pathOf((await call('apps.connections.open')).url)}`);
  try {
    const ask = (method, request) => team.people.ben.call(method, { channelId: 'from-slack', ...request });
    const { sequence } = (await ask('ReadHistory')).messages.find(({ kind }) => kind === 'MESSAGE');
    await ask('SendMessage', { payload: Buffer.from('**hello** @slack-app') });
    const reaction = await ask('SendMessage', {
      kind: 'REACTION',
      targetSequence: sequence,
      payload: Buffer.from('👍'),
    });
    await socket.next('reaction_added');
    await ask('SendMessage', { kind: 'DELETE', targetSequence: reaction.sequence });
    const trigger = await ask('RunCommand', { name: 'ship', text: 'it' });
    await ask('PressButton', { sequence, actionId: 'go' });
    for (const kind of [
      'message',
      'app_mention',
      'reaction_added',
      'reaction_removed',
      'slash_commands',
      'interactive',
    ]) {
      facts.addValue(`Slack envelope ${kind}`, steady(await socket.next(kind)));
    }
    const modal = { type: 'modal', title: { type: 'plain_text', text: 'Ship' }, blocks: [BUTTON] };
    const { payload: command } = await socket.next('slash_commands');
    const { view } = await call('views.open', { trigger_id: command.trigger_id, view: modal });
    await call('views.update', { view_id: view.id, view: modal });
    const [{ viewId }] = (await team.people.ben.call('GetViews', { trigger })).views;
    await team.people.ben.call('UseView', { viewId, blockId: 'buttons', actionId: 'go' });
    const { payload: use } = await socket.next('interactive', ({ payload }) => payload.view);
    await call('views.push', { trigger_id: use.trigger_id, view: modal });
    facts.addShape('Slack hello', await until('the hello', () => socket.hello));
  } finally {
    await socket.close();
  }

  for (const action of ['info', 'history', 'replies', 'members'])
    await call(`conversations.${action}`, { channel, ts });
  await call('conversations.open', { users: user });
  await call('conversations.list', { limit: 2 });
  await call('users.conversations');
  await callLaterMethods(call, channel, user);
  for (const action of ['archive', 'unarchive']) await call(`conversations.${action}`, { channel });
  for (const [name, ...request] of [
    ['an unknown method', token, 'absent.method'],
    ['a wrong token', 'wrong', 'auth.test'],
    ['a missing channel', token, 'chat.postMessage', { channel: slackId('C', 'missing'), text: 'lost' }],
  ])
    facts.set(`Slack error for ${name}`, (await callSlack(node, ...request)).error);
  assert.deepEqual(
    methodsOf(release).filter((method) => !called.has(method)),
    [],
    "methods of Slack's API without a call",
  );
}
