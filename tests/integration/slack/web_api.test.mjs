// Requests, errors, and the methods for identity, chat, reactions and pins, by plain HTTP.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId, tsOf } from '../lib/slack.mjs';

const FORM = 'application/x-www-form-urlencoded';

let node; // a follower, if possible
let plain; // has no slack.enabled
let ann;
let token;
let channelCount = 0;

async function newBot(userId, roles) {
  await team.call(team.root, 'CreateBot', { userId, displayName: 'Helper', roles });
  const created = await team.call(team.root, 'CreateToken', { name: 'slack', userId });
  return created.token;
}

const { team } = sharedTeam(
  {
    auth: `    person: {channels: {"*": [read, send]}, conversations: [create]}
    sender: {channels: {"*": [send]}}
    keeper: {channels: {"*": [read, send, manage]}}`,
    extra: ({ index }) => `slack: {enabled: ${index < 2}}\nlimits: {per_client: {bytes_per_day: 1MiB}}`,
  },
  async () => {
    plain = team.cluster.nodes[2];
    node = team.cluster.nodes.find((each) => each !== team.cluster.knownLeader);
    ann = await team.join('ann', ['person', 'keeper']);
    token = await newBot('helper', ['member']);
    await team.call(team.root, 'SetCommands', { botId: 'helper' });
  },
);

const slack = (method, args, as = token) => callSlack(node, as, method, args);
const errorOf = async (...call) => (await slack(...call)).error;
const post = (method, type, body, headers = {}) =>
  exchange(node, `/slack/api/${method}`, {
    method: 'POST',
    headers: { ...(type && { 'content-type': type }), ...headers },
    body,
  });
const history = async (channelId) => {
  const { tsOffset } = await team.call(ann, 'FindChannelName', { channelId });
  return (await team.connect(node, ann, 'ReadHistory', { channelId, encoding: 'text' })).messages.map((each) => ({
    ...each,
    tsOffset,
  }));
};
const metric = async (name) =>
  Number(
    new RegExp(`^raftogram_${name} (\\d+)`, 'm').exec(
      (await exchange(node, '/metrics', { headers: team.operator })).text,
    )[1],
  );

async function newChannel() {
  const channelId = `c${++channelCount}`;
  await team.call(team.operator, 'CreateChannel', { channelId });
  return { channelId, channel: slackId('C', channelId) };
}

async function annSays(channelId, text) {
  await team.call(ann, 'SendMessage', { channelId, payload: base64(text) });
  return tsOf((await history(channelId)).at(-1));
}

test('arguments are read from the query, forms and JSON, and the token is not among them', async () => {
  const multipart = ['a"\r\n\r\nä\r\nb', `token"\r\n\r\nxoxb-${token}`]
    .map((part) => `--X\r\nContent-Disposition: form-data; name="${part}\r\n`)
    .join('');
  for (const [type, body, args] of [
    [FORM, `a=x+%C3%A4&token=xoxb-${token}&blocks=%5B%7B%7D%5D`, { a: 'x ä', blocks: [{}] }],
    [FORM, 'a=100%', { a: '100%' }],
    [`${FORM}; charset=ISO-8859-1`, 'a=%E4', { a: 'ä' }],
    ['multipart/form-data; boundary=X', `${multipart}--X--\r\n`, { a: 'ä\r\nb' }],
    [
      'application/json',
      '\ufeff{"a":1700000000.000100,"b":true,"c":null,"q":"body"}\r\n',
      { a: '1700000000.000100', b: 'true', q: 'body' },
    ],
    ['application/json; charset=utf-8', '', {}],
    [undefined, '', {}],
    [FORM, `a=${'x'.repeat(100_000)}`, { a: 'x'.repeat(100_000) }], // parsed off the loop
  ]) {
    assert.deepEqual(
      (await post('api.test?q=query', type, body)).json,
      { ok: true, args: { q: 'query', ...args } },
      type,
    );
  }
  assert.deepEqual((await exchange(node, '/slack/api/api.test?error=mine')).json, { ok: false, error: 'mine' });
});

test('a malformed request gets its name', async () => {
  for (const [type, body, error, status = 200] of [
    ['application/json', '{', 'invalid_json'],
    ['application/json', '[]', 'json_not_object'],
    ['application/json', '{"a":"\\u0000b\\u0000"}', /^invalid_(arguments|json)$/],
    [FORM, '{"a":1}', 'invalid_form_data'],
    [FORM, 'a=%FF', 'invalid_form_data'],
    [FORM, 'a=%00', 'invalid_form_data'],
    [FORM, 'a=1&'.repeat(101), 'invalid_arguments'],
    [`${FORM}; charset=utf-16`, 'a=1', 'invalid_charset'],
    [
      'multipart/form-data; boundary=X',
      '--X\r\nContent-Disposition: form-data; name="a"\r\n\r\ncut',
      'invalid_form_data',
    ],
    ['text/xml', '<a/>', 'invalid_post_type'],
    [undefined, 'a=1', 'missing_post_type'],
    [FORM, `a=${'x'.repeat(256 << 10)}`, 'request_too_large', 413],
  ]) {
    const response = await post('api.test', type, body);
    assert.equal(response.status, status);
    assert.match(response.json.error, new RegExp(error), body.slice(0, 40));
  }
  const missing = await slack('chat.postMessage', { text: 'x' });
  assert.deepEqual(
    [missing.error, missing.response_metadata.messages],
    ['invalid_arguments', ['[ERROR] missing required field: channel']],
  );
  const off = await exchange(plain, '/slack/api/api.test');
  assert.equal(off.status, 404);
  assert.match(off.text, /slack\.enabled/);
});

test('only a token in the header or the form logs a caller in', async () => {
  const outcome = async (query, body, headers) => {
    const { json } = await post(`auth.test${query}`, FORM, body, headers);
    return json.error ?? json.user;
  };
  assert.equal(
    await outcome('', '', { authorization: `Bearer xapp-${token}`, origin: 'https://api.slack.com' }),
    'helper',
  );
  assert.equal(await outcome('', `token=xoxb-${token}`), 'helper');
  assert.equal(await outcome(`?token=xoxb-${token}`, ''), 'not_authed');
  assert.equal(await outcome('', '', { cookie: `token=${token}` }), 'not_authed');
  assert.equal(await outcome('', '', { authorization: `Basic ${base64(`ann:${PASSWORD}`)}` }), 'not_authed');
  assert.equal(await outcome('', 'token=xoxb-1234'), 'invalid_auth');
  const gone = await newBot('gone', ['member']);
  await team.call(team.root, 'SetDisabled', { userId: 'gone', isDisabled: true });
  await until('the token to end', async () =>
    /^(account_inactive|invalid_auth)$/.test(await errorOf('auth.test', {}, gone)),
  );
});

test('an unknown method is logged once, and no token ever', async () => {
  const counted = await metric('slack_unknown_methods_total');
  for (const method of ['dialog.open', 'dialog.open', `xoxb-${token}`, 'rtm.connect'])
    assert.equal(await errorOf(method), 'unknown_method');
  const logged = () => node.process.events('slack_unknown_method').map(({ method }) => method);
  await until('the last line', () => logged().includes('rtm.connect'));
  assert.deepEqual(logged(), ['dialog.open', 'rtm.connect']);
  assert.ok(!node.process.stderr.includes(token));
  assert.equal(await metric('slack_unknown_methods_total'), counted + 4);
});

test('auth.test, team.info and bots.info agree', async () => {
  await team.call(team.root, 'SetOrganization', { name: 'Acme' });
  const self = await slack('auth.test');
  assert.deepEqual(self, {
    ok: true,
    url: `http://${node.http}/`,
    team: 'Acme',
    team_id: self.team_id,
    user: 'helper',
    user_id: slackId('U', 'helper'),
    bot_id: slackId('B', 'helper'),
    app_id: slackId('A', 'helper'),
    is_enterprise_install: false,
  });
  const { team: info } = await slack('team.info');
  assert.deepEqual(
    [info.id, info.name, info.icon],
    [
      self.team_id,
      'Acme',
      {
        ...Object.fromEntries(
          [34, 44, 68, 88, 102, 132, 230].map((size) => [`image_${size}`, `http://${node.http}/push/icon-192.png`]),
        ),
        image_default: true,
      },
    ],
  );
  assert.equal(await errorOf('team.info', { team: 'T0' }), 'team_not_found');
  const { bot } = await slack('bots.info', { bot: self.bot_id });
  assert.deepEqual([bot.id, bot.user_id, bot.name, bot.deleted], [self.bot_id, self.user_id, 'Helper', false]);
  for (const id of ['ann', 'nobody', 'No Id'])
    assert.equal(await errorOf('bots.info', { bot: slackId('B', id) }), 'bot_not_found');
});

test('chat.postMessage stores a message by any name of its channel, and returns its ts', async () => {
  const { channelId, channel } = await newChannel();
  for (const name of [channel, `#${channelId}`, channelId]) {
    const sent = await slack('chat.postMessage', {
      channel: name,
      text: `*hi* <@${slackId('U', 'ann')}>`,
      unfurl_links: false,
    });
    const stored = (await history(channelId)).at(-1);
    assert.deepEqual(
      [sent.channel, sent.ts, sent.message.ts, sent.message.bot_id],
      [channel, tsOf(stored), tsOf(stored), slackId('B', 'helper')],
    );
    assert.deepEqual([stored.text, stored.authorId, stored.mentioned.userIds], ['**hi** @ann', 'helper', ['ann']]);
  }
  const direct = await slack('chat.postMessage', { channel: slackId('U', 'ann'), text: 'for you' });
  const opened = (await team.call(ann, 'OpenDirect', { userIds: ['helper'] })).channel.channelId;
  assert.deepEqual([direct.channel, (await history(opened)).at(-1).text], [slackId('D', opened), 'for you']);

  const once = { channel, text: 'once', client_msg_id: 'job-1' };
  assert.equal((await slack('chat.postMessage', once)).ts, (await slack('chat.postMessage', once)).ts);
  assert.equal((await history(channelId)).length, 4);
  // It is stored, so it must not look as if it had failed.
  assert.equal((await slack('chat.postMessage', once, await newBot('blind', ['sender']))).ok, true);
  assert.equal((await history(channelId)).length, 5);
});

test('a bot that may only send can reply to, update and delete its message', async () => {
  const { channelId, channel } = await newChannel();
  const notifier = await newBot('notifier', ['sender']);
  const { ts } = await slack('chat.postMessage', { channel, text: 'building' }, notifier);
  assert.equal(
    (await slack('chat.postMessage', { channel, text: 'log', thread_ts: ts }, notifier)).message?.thread_ts,
    ts,
  );
  assert.equal((await slack('chat.update', { channel: `#${channelId}`, ts, text: 'built' }, notifier)).ts, ts);
  assert.deepEqual(
    (await history(channelId)).map((each) => [each.text, each.targetSequence]),
    [
      ['building', '0'],
      ['log', '1'],
      ['built', '1'],
    ],
  );
  assert.deepEqual(await slack('chat.delete', { channel, ts }, notifier), { ok: true, channel, ts });
  assert.equal((await history(channelId))[0].isDeleted, true);
  await annSays(channelId, 'hers');
  assert.equal(await errorOf('chat.delete', { channel, ts: '0.000005' }, notifier), 'cant_delete_message');
});

test('an argument that has no effect is named in a warning', async () => {
  const { channel } = await newChannel();
  const warned = async (method, args) => (await slack(method, { channel, text: 'x', ...args })).warning;
  const { ts, warning } = await slack('chat.postMessage', {
    channel,
    text: 'x',
    username: '',
    as_user: true,
    reply_broadcast: false,
  });
  assert.equal(warning, undefined);
  assert.equal(
    await warned('chat.postMessage', { username: 'ci', icon_emoji: ':ghost:', icon_url: 'x', metadata: 'no object' }),
    'ignored_icon_url,ignored_metadata',
  );
  assert.equal(
    await warned('chat.update', { ts, file_ids: ['F1'], reply_broadcast: true }),
    'ignored_file_ids,ignored_reply_broadcast',
  );
  assert.equal(await warned('chat.postEphemeral', { user: 'ann', thread_ts: '1.999999' }), 'ignored_thread_ts');
});

test('a message keeps its username and emoji through an update, and they change neither its text nor its author', async () => {
  const { channelId, channel } = await newChannel();
  const content = { channel, text: '@ann *look*', link_names: true };
  await slack('chat.postMessage', content);
  const { ts } = await slack('chat.postMessage', { ...content, username: 'ann', icon_emoji: ':ghost:' });
  const [without, named] = (await history(channelId)).map(({ authorId, text, mentioned }) => ({
    authorId,
    text,
    mentioned,
  }));
  assert.deepEqual(named, without);
  await assert.rejects(
    team.call({ authorization: `Bearer ${token}` }, 'SendMessage', { channelId, layout: '{"text":"x","username":5}' }),
    /must be strings/,
  );
  for (const change of [{ text: 'new' }, { blocks: [{ type: 'divider' }] }]) {
    await slack('chat.update', { channel, ts, ...change });
    const [message] = (await slack('conversations.replies', { channel, ts })).messages;
    assert.deepEqual(
      [message.text, message.username, message.icon_emoji, message.user],
      ['new', 'ann', ':ghost:', slackId('U', 'helper')],
    );
  }
});

test('a bookmark is a pinned link, and leaves no message if the pins are full', async () => {
  const { channelId, channel } = await newChannel();
  const bookmark = { channel_id: channel, type: 'link', title: 'Call <!channel>', link: 'https://example.org/a?b&c' };
  assert.equal(await errorOf('bookmarks.add', { ...bookmark, link: 'ftp://example.org' }), 'invalid_link');
  assert.deepEqual((await slack('bookmarks.add', bookmark)).bookmark, { ...bookmark, id: 'Bk1' });
  assert.equal((await slack('pins.list', { channel })).items.length, 1);
  const [{ text, mentioned }] = await history(channelId);
  assert.match(text, /\[Call .*channel>\]\(https:\/\/example\.org\/a\?b&c\)/);
  assert.ok(!mentioned?.isEveryone);
  const filler = await newBot('filler', ['member']);
  assert.equal(
    await until('full pins', () => errorOf('bookmarks.add', bookmark, filler), { every: 0 }),
    'too_many_bookmarks',
  );
  const { messages } = await slack('conversations.history', { channel, limit: 200 });
  assert.equal(messages.length, (await slack('pins.list', { channel })).items.length);
});

test('updates of different parts through two nodes at once keep each other', async () => {
  const { channel } = await newChannel();
  const updater = await newBot('updater', ['member']);
  const { ts } = await slack('chat.postMessage', { channel, text: 't' }, updater);
  for (const word of 'abcdefgh') {
    const parts = {
      blocks: [{ type: 'divider', block_id: word }],
      attachments: [{ text: word }],
      metadata: { event_type: word },
    };
    const results = await Promise.all(
      Object.entries(parts).map(([name, value], i) =>
        callSlack(team.cluster.nodes[i % 2], updater, 'chat.update', { channel, ts, [name]: value }),
      ),
    );
    assert.deepEqual(
      results.filter(({ ok }) => !ok),
      [],
    );
    const { blocks, attachments, metadata } = (await slack('conversations.replies', { channel, ts }, updater))
      .messages[0];
    assert.deepEqual({ blocks, attachments, metadata }, parts);
  }
});

test('replies stay in their thread unless they are broadcast', async () => {
  const { channelId, channel } = await newChannel();
  const root = await annSays(channelId, 'root');
  const reply = await slack('chat.postMessage', { channel, text: 'one', thread_ts: root });
  const loud = await slack('chat.postMessage', { channel, text: 'two', thread_ts: reply.ts, reply_broadcast: true });
  assert.deepEqual(
    [reply.message.thread_ts, loud.message.thread_ts, loud.message.subtype],
    [root, root, 'thread_broadcast'],
  );
  assert.deepEqual(
    (await history(channelId)).slice(1).map((each) => [each.threadSequence, each.isThreadOnly]),
    [
      ['1', true],
      ['1', undefined],
    ],
  );
  const linkOf = async (ts) => (await slack('chat.getPermalink', { channel, message_ts: ts })).permalink;
  assert.equal(await linkOf(root), `http://${node.http}/#${channelId}/1`);
  assert.equal(await linkOf(reply.ts), `http://${node.http}/#${channelId}/1/thread/2`);
  assert.equal(await errorOf('chat.postMessage', { channel, text: 'x', thread_ts: 'soon' }), 'invalid_thread_ts');
  assert.equal(
    await errorOf('chat.postMessage', { channel, text: 'x', thread_ts: '1700000000.000099' }),
    'thread_not_found',
  );
});

test('a message with blocks is posted from a form, updated and deleted', async () => {
  const { channelId, channel } = await newChannel();
  const blocks = [
    { type: 'section', text: { type: 'mrkdwn', text: 'Deploy?' } },
    {
      type: 'actions',
      elements: [
        { type: 'button', action_id: 'go', text: { type: 'plain_text', text: 'Go' } },
        { type: 'external_select', action_id: 'day' },
      ],
    },
  ];
  const form = new URLSearchParams({ token: `xoxb-${token}`, channel, blocks: JSON.stringify(blocks) });
  const { ts, message, response_metadata: metadata } = (await post('chat.postMessage', FORM, String(form))).json;
  assert.deepEqual(
    message.blocks,
    blocks.map((block, i) => ({ ...block, block_id: message.blocks[i].block_id })),
  );
  assert.match(metadata.warnings.join(), /external_select/);
  const updated = await slack('chat.update', { channel, ts, text: 'Done' });
  const [first, edit] = await history(channelId);
  assert.deepEqual([updated.ts, updated.text, updated.message.edited.ts], [ts, 'Done', tsOf(edit)]);
  assert.deepEqual(
    [first.buttons.map(({ label }) => label), edit.kind, edit.text, edit.buttons],
    [['Go'], 'EDIT', 'Done', undefined],
  );
  assert.deepEqual(await slack('chat.delete', { channel, ts }), { ok: true, channel, ts });
  for (const method of ['chat.update', 'chat.delete'])
    assert.equal(await errorOf(method, { channel, ts, text: 'x' }), 'message_not_found');
  const hers = { channel, ts: await annSays(channelId, 'hers'), text: 'x' };
  assert.equal(await errorOf('chat.update', hers), 'cant_update_message');
  assert.equal(await errorOf('chat.delete', hers), 'cant_delete_message');
});

test('chat.postEphemeral is a private answer about the channel', async () => {
  const { channelId, channel } = await newChannel();
  const told = await slack('chat.postEphemeral', { channel, user: slackId('U', 'ann'), text: 'only you' });
  const stored = (await history((await team.call(ann, 'OpenDirect', { userIds: ['helper'] })).channel.channelId)).at(
    -1,
  );
  assert.deepEqual([stored.text, stored.aboutChannelId, told.message_ts], ['only you', channelId, tsOf(stored)]);
  assert.deepEqual(await history(channelId), []);
  assert.equal(
    await errorOf('chat.postEphemeral', { channel, user: slackId('U', 'nobody'), text: 'x' }),
    'user_not_found',
  );
  const shared = (await team.call(ann, 'CreatePrivateChannel', { name: 'shared', memberIds: ['helper'] })).channel
    .channelId;
  assert.equal(
    await errorOf('chat.postEphemeral', { channel: slackId('G', shared), user: 'root', text: 'x' }),
    'user_not_in_channel',
  );
  assert.equal((await slack('chat.postEphemeral', { channel: slackId('G', shared), user: 'ann', text: 'x' })).ok, true);
});

test('reactions and pins say when there is nothing to do', async () => {
  const { channelId, channel } = await newChannel();
  const item = { channel, timestamp: await annSays(channelId, 'react') };
  const outcomes = async (method, args) => [(await errorOf(method, args)) ?? 'ok', await errorOf(method, args)];
  const reactions = async () => (await slack('reactions.get', item)).message.reactions;
  assert.deepEqual(await outcomes('reactions.add', { ...item, name: 'tada' }), ['ok', 'already_reacted']);
  assert.equal((await history(channelId)).at(-1).text, '🎉');
  await team.call(ann, 'SendMessage', { channelId, kind: 'REACTION', targetSequence: 1, payload: base64('🎉') });
  assert.deepEqual(
    (await reactions()).map(({ name, count }) => [name, count]),
    [['tada', 2]],
  );
  assert.deepEqual(await outcomes('reactions.remove', { ...item, name: 'tada' }), ['ok', 'no_reaction']);
  assert.deepEqual(await reactions(), [{ name: 'tada', users: [slackId('U', 'ann')], count: 1 }]);
  assert.equal(await errorOf('reactions.add', { ...item, name: 'no-such-emoji' }), 'invalid_name');
  assert.equal(await errorOf('reactions.add', { channel, name: 'tada' }), 'no_item_specified');
  assert.equal(await errorOf('pins.add', { channel, timestamp: 'now' }), 'bad_timestamp');

  assert.deepEqual(await outcomes('pins.add', item), ['ok', 'already_pinned']);
  assert.equal((await team.call(ann, 'ListPins', { channelId })).pins[0].pinnedBy, 'helper');
  assert.deepEqual(await outcomes('pins.remove', item), ['ok', 'no_pin']);
});

test('to an outsider, a private channel is like one that does not exist', async () => {
  const { channelId } = (await team.call(ann, 'CreatePrivateChannel', { name: 'secret' })).channel;
  const ts = await annSays(channelId, 'hidden');
  const args = { text: 'x', user: 'ann', name: 'tada', ts, timestamp: ts, message_ts: ts };
  const absent = channelId.replace(/.$/, (last) => (last === '0' ? '1' : '0'));
  for (const method of [
    'chat.postMessage',
    'chat.postEphemeral',
    'chat.update',
    'chat.delete',
    'chat.getPermalink',
    'reactions.add',
    'reactions.remove',
    'reactions.get',
    'pins.add',
    'pins.remove',
  ]) {
    const [hidden, missing] = await Promise.all(
      [channelId, absent].map((id) => slack(method, { ...args, channel: slackId('G', id) })),
    );
    assert.equal(hidden.error, 'channel_not_found', method);
    assert.deepEqual(hidden, missing);
  }
});

test("our refusals have Slack's names, and a limit is 429", async () => {
  const { channelId, channel } = await newChannel();
  assert.equal(await errorOf('chat.postMessage', { channel }), 'no_text');
  assert.equal(await errorOf('chat.postMessage', { channel, blocks: '[' }), 'invalid_blocks_format');
  assert.equal(await errorOf('chat.postMessage', { channel, text: 'x'.repeat(70_000) }), 'msg_too_long');
  assert.equal(
    await errorOf('chat.postMessage', { channel, text: 'x' }, await newBot('watcher', ['reader'])),
    'missing_scope',
  );
  const flooder = { authorization: `Bearer xoxb-${await newBot('flooder', ['member'])}` };
  const limited = await until(
    'the allowance to end',
    async () => {
      const response = await post('chat.postMessage', FORM, `channel=${channel}&text=${'x'.repeat(60_000)}`, flooder);
      return !response.json.ok && response;
    },
    { every: 0 },
  );
  assert.deepEqual([limited.status, limited.json.error], [429, 'ratelimited']);
  assert.ok(Number(limited.headers['retry-after']) >= 1);
  assert.equal(await metric('slack_rate_limited_total'), 1);
  await team.call(ann, 'ArchiveChannel', { channelId, isArchived: true });
  assert.equal(await errorOf('chat.postMessage', { channel, text: 'x' }), 'is_archived');
});

test('posts that are in flight when the leader changes are stored once', async () => {
  const { channelId, channel } = await newChannel();
  const leader = await team.cluster.leader();
  const via = team.cluster.nodes.find((each) => each !== leader);
  let isMoved = false;
  const sent = [];
  const senders = Array.from({ length: 8 }, async (_, number) => {
    for (let count = 0; !isMoved; count++)
      sent.push(await callSlack(via, token, 'chat.postMessage', { channel, text: `${number} ${count}` }));
  });
  await until('some posts', () => sent.length > 0);
  await team.cluster.stopNode(leader.index);
  const atChange = sent.length;
  await until('posts under the next leader', () => sent.length > atChange + 16).finally(() => {
    isMoved = true;
  });
  await Promise.all(senders);
  assert.deepEqual(
    sent.filter(({ ok }) => !ok),
    [],
  );
  const { channels } = await team.connect(via, ann, 'ListChannels', { prefix: channelId, limit: 1 });
  assert.equal(Number(channels[0].lastSequence), sent.length);
  assert.equal(new Set(sent.map(({ ts }) => ts)).size, sent.length);
});
