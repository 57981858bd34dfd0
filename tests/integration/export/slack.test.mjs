// raftogramctl export -format slack: the zip's layout, and its way back through the import.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Company, OPTIONS, entriesIn, everythingIn, messagesIn } from '../lib/exports.mjs';
import { Target } from '../lib/imports.mjs';

const TEXTS = [
  'plain <b>text</b> & "quotes" <@U123> <!channel>',
  '**bold**, _italics_, ~~struck~~ and `a < b`',
  'hello @bob, see #plans and [the site](https://example.com/?a=1&b=2) 🎉',
  '```\nif (a && b) {}\n```',
  '> quoted\n\nanswer',
  '- one\n- two\n\n1. first\n2. second',
  '# Heading\n\n| a | b |\n|---|---|\n| 1 | 2 |',
  '2*3*4, snake_case_name, done🎉 and 10🎉x',
  'C:\\dir\\file, \\*no emphasis\\*, 日本語',
  'mail ann@example.com about https://example.com/a_b_c',
];
const BURST = 1200;
let company;
let whole;
const ids = {};

before(async () => {
  company = await Company.start();
  await company.by('boss', 'CreateChannel', { channelId: 'plans', name: 'The plans' });
  for (const name of ['ann', 'bob']) await company.by(name, 'JoinChannel', { channelId: 'plans' });
  for (const text of TEXTS) await company.say('ann', 'plans', text);
  const root = await company.say('ann', 'plans', 'first wording');
  await company.say('ann', 'plans', 'the root', { kind: 'EDIT', targetSequence: root });
  await company.say('bob', 'plans', 'in the thread', { targetSequence: root, inThread: true });
  await company.say('cyd', 'plans', 'in both places', { targetSequence: root, inThread: true, alsoInChannel: true });
  for (const [name, emoji] of Object.entries({ ann: '👍', bob: '👍', cyd: '👋🏽', boss: ':own:' }))
    await company.say(name, 'plans', emoji, { kind: 'REACTION', targetSequence: root });
  await company.by('ann', 'SetPinned', { channelId: 'plans', sequence: root, isPinned: true });
  await company.attach('bob', 'plans', 'files', { 'naïve: a?.bin': randomBytes(200000), '.empty': '' });
  await company.say('bob', 'plans', '', { kind: 'DELETE', targetSequence: await company.say('bob', 'plans', 'oops') });

  ids.board = await company.createPrivate('ann', '../Board: 2026', ['bob'], { topic: 'a < b' });
  ids.twin = await company.createPrivate('ann', 'PLANS', ['cyd']);
  ids.direct = (await company.by('ann', 'OpenDirect', { userIds: ['bob'] })).channel.channelId;
  ids.group = (await company.by('ann', 'OpenDirect', { userIds: ['bob', 'cyd'] })).channel.channelId;
  ids.self = (await company.by('ann', 'OpenDirect', { userIds: ['ann'] })).channel.channelId;
  for (const [name, id] of Object.entries(ids)) await company.say('ann', id, `secret of ${name}`);
  whole = await company.export('slack', ['-private']);
});
after(() => company?.target.stop());

// What ann sees, with positions in place of sequences.
async function viewOf(target, caller, { channelId, name, topic, isPrivate, isDirect }) {
  const history = await target.history(channelId, caller);
  const messages = history.filter(({ kind, isDeleted }) => kind === 'MESSAGE' && !isDeleted);
  const about = (kind, { sequence }) => history.filter((row) => row.kind === kind && row.targetSequence === sequence);
  const { pins } = await target.call('ListPins', { channelId }, caller);
  const { members } = await target.call('ListChannelMembers', { channelId }, caller);
  return {
    channel: { name, topic, isPrivate, isDirect, members: members.map(({ userId }) => userId).sort() },
    messages: messages.map((message) => ({
      author: message.authorId,
      second: Math.round(message.timestampUnixMs / 1000),
      text: (about('EDIT', message).at(-1) ?? message).text,
      root: messages.findIndex(({ sequence }) => sequence === message.threadSequence),
      isThreadOnly: Boolean(message.isThreadOnly),
      mentioned: message.mentioned?.userIds ?? [],
      reactions: about('REACTION', message).map(({ authorId, text }) => `${authorId} ${text}`),
      isPinned: pins.some((pin) => pin.message.sequence === message.sequence),
      files: message.files.map((file) => [file.name, file.sha256, file.contentType]),
    })),
  };
}

async function viewsOf(target, caller) {
  const { channels } = await target.call('ListChannels', {}, caller);
  const wanted = channels.filter(({ channelId, isPrivate }) => isPrivate || channelId === 'plans');
  const views = await Promise.all(wanted.map((channel) => viewOf(target, caller, channel)));
  return Object.fromEntries(views.map((view) => [view.messages[0].text, view]));
}

test('the import of the zip into an empty cluster gives the same conversations', async (t) => {
  const empty = await Target.start(OPTIONS);
  t.after(() => empty.team.destroy());
  const report = await empty.import(whole.path, ['-roles', 'talker', '-yes']);
  assert.deepEqual(report.skipped, []);
  const original = await viewsOf(company.target, company.as.ann);
  assert.equal(Object.keys(original).length, 6);
  assert.deepEqual(await viewsOf(empty, await empty.claim('ann')), original);
});

test('the import also gives an archived channel, an empty one, and the replies to a deleted message', async (t) => {
  for (const channelId of ['closed', 'silent']) await company.by('boss', 'CreateChannel', { channelId });
  const targetSequence = await company.say('ann', 'closed', 'withdrawn');
  await company.say('bob', 'closed', 'the reply', { targetSequence, inThread: true });
  await company.say('ann', 'closed', '', { kind: 'DELETE', targetSequence });
  await company.by('boss', 'ArchiveChannel', { channelId: 'closed', isArchived: true });
  const { path } = await company.export('slack', ['-channel', 'closed', '-channel', 'silent']);
  const empty = await Target.start(OPTIONS);
  t.after(() => empty.team.destroy());
  await empty.import(path, ['-roles', 'talker', '-yes']);
  const bob = await empty.claim('bob');
  assert.deepEqual([await empty.texts('closed', bob), await empty.texts('silent', bob)], [['the reply'], []]);
  const { channels } = await empty.call('ListChannels', { prefix: 'closed' }, bob);
  assert.ok(channels[0].isArchived);
  assert.doesNotMatch(JSON.stringify(await empty.call('ListUsers', {}, bob)), /stand-in|slackbot/i);
});

test('a reply outside a thread joins the thread of its target, and stays in the channel', async () => {
  const channelId = 'quoting';
  await company.by('boss', 'CreateChannel', { channelId });
  const root = await company.say('ann', channelId, 'question');
  const targetSequence = await company.say('bob', channelId, 'answer', { targetSequence: root });
  await company.say('ann', channelId, 'thanks', { targetSequence });
  await company.say('cyd', channelId, 'aside', { targetSequence, inThread: true });
  const messages = messagesIn((await company.export('slack', ['-channel', channelId])).files, channelId);
  assert.deepEqual(
    messages.map((message) => [message.thread_ts, message.subtype]),
    [undefined, 'thread_broadcast', 'thread_broadcast', undefined].map((subtype) => [messages[0].ts, subtype]),
  );
});

test('the zip has the layout and the markup of Slack', () => {
  const { files, counts } = whole;
  const list = (name) => JSON.parse(files.get(`${name}.json`));
  const userId = (name) => list('users').find((user) => user.name === name).id;
  const plans = list('channels').find(({ name }) => name === 'plans');
  assert.match(userId('ann'), /^U[0-9A-F]{12}$/);
  assert.deepEqual([list('groups').length, list('dms').length, list('mpims').length], [2, 2, 1]);
  for (const { id, name = id } of ['groups', 'dms', 'mpims'].flatMap(list))
    assert.match(messagesIn(files, name)[0].text, /^secret of/, name);
  for (const path of files.keys()) assert.doesNotMatch(path, /(^|\/)\.|[:?]|^PLANS\//);

  const messages = messagesIn(files, 'plans');
  assert.match(messages[0].text, /^plain &lt;b&gt;text&lt;\/b&gt; &amp; "quotes" &lt;@U123&gt; &lt;!channel&gt;$/);
  assert.equal(messages[1].text, '*bold*, _italics_, ~struck~ and `a &lt; b`');
  assert.ok(messages[2].text.startsWith(`hello <@${userId('bob')}>, see <#${plans.id}|plans> and <https://`));
  const [root, ...replies] = messages.filter((message) => message.thread_ts);
  assert.deepEqual([root.text, root.reply_count, root.edited.user], ['the root', 2, userId('ann')]);
  assert.deepEqual(
    root.replies,
    replies.map(({ user, ts }) => ({ user, ts })),
  );
  assert.deepEqual(root.reactions[0], { name: '+1', count: 2, users: [userId('ann'), userId('bob')] });
  assert.doesNotMatch(everythingIn(files), /first wording|oops/);
  assert.deepEqual([counts.messages, counts.files, counts.fileBytes], [TEXTS.length + 9, 2, 200000]);
});

// From mmetl's Precheck() and AddPostToThreads(), and Rocket.Chat's SlackImporter.
test('the zip has what the importers of Mattermost and Rocket.Chat need', async () => {
  const channelId = 'beheaded';
  await company.by('boss', 'CreateChannel', { channelId });
  const roots = [await company.say('ann', channelId, 'purged'), await company.say('ann', channelId, 'withdrawn')];
  for (const targetSequence of roots) await company.say('bob', channelId, 'reply', { targetSequence, inThread: true });
  await company.say('ann', channelId, '', { kind: 'DELETE', targetSequence: roots[1] });
  await company.by('boss', 'PurgeChannel', { channelId, upToSequence: roots[0] });
  const { files, counts } = await company.export('slack', ['-private']);
  const list = (name) => JSON.parse(files.get(`${name}.json`));
  const users = new Set(list('users').map(({ id }) => id));
  assert.deepEqual(list('integration_logs'), []);
  assert.ok(counts.standIns >= 2);
  for (const { name, creator } of ['channels', 'groups', 'mpims'].flatMap(list)) {
    assert.ok(users.has(creator), name);
    const imported = new Set();
    for (const { ts, thread_ts = ts, user, subtype } of messagesIn(files, name)) {
      assert.ok(users.has(user) && [undefined, 'thread_broadcast'].includes(subtype), `${name} ${ts}`);
      assert.ok(imported.add(ts).has(thread_ts), `${name} ${ts}`);
    }
  }
});

test('messages of one millisecond get their own ts, and a long day and binary payloads stay whole', async () => {
  const texts = Array.from({ length: BURST }, (_, i) => `${i} ${'x'.repeat(1000)}`);
  for (let i = 0; i < BURST; i += 100) {
    const messages = texts.slice(i, i + 100).map((text) => ({ channelId: 'a', payload: Buffer.from(text) }));
    await company.by('boss', 'SendMessages', { messages });
  }
  await company.say('boss', 'a', Buffer.from([0xff, 0, 65]));
  const messages = messagesIn((await company.export('slack', ['-channel', 'a'])).files, 'a');
  assert.equal(messages.at(-1).payload_base64, '/wBB');
  assert.deepEqual(
    messages.slice(0, -1).map(({ text }) => text),
    texts,
  );
  const times = messages.map(({ ts }) => ts);
  assert.deepEqual([...new Set(times)].sort(), times);
});

test('joins and departures show who could read a message, and the import skips them', async (t) => {
  const channelId = await company.createPrivate('ann', 'passing', []);
  await company.by('ann', 'AddChannelMembers', { channelId, userIds: ['bob', 'cyd'] });
  await company.say('ann', channelId, 'read by all');
  await company.by('ann', 'RemoveChannelMember', { channelId, userId: 'bob' });
  await company.by('cyd', 'RemoveChannelMember', { channelId, userId: 'cyd' });
  const { files, counts, path } = await company.export('slack', ['-private', '-channel', channelId]);
  const names = new Map(JSON.parse(files.get('users.json')).map(({ id, name }) => [id, name]));
  const entries = entriesIn(files, 'passing');
  assert.deepEqual(
    entries
      .slice(-5)
      .map((entry) => [entry.subtype, ...[entry.user, entry.inviter, entry.removed_by].map((id) => names.get(id))]),
    [
      ['channel_join', 'bob', 'ann', undefined],
      ['channel_join', 'cyd', 'ann', undefined],
      [undefined, 'ann', undefined, undefined],
      ['channel_leave', 'bob', undefined, 'ann'],
      ['channel_leave', 'cyd', undefined, undefined],
    ],
  );
  assert.equal(entries.at(-1).text, `<@${entries.at(-1).user}> has left the channel`);
  assert.deepEqual([new Set(entries.map(({ ts }) => ts)).size, counts.messages], [entries.length, 1]);
  const empty = await Target.start(OPTIONS);
  t.after(() => empty.team.destroy());
  const { skipped } = await empty.import(path, ['-roles', 'talker', '-yes']);
  assert.deepEqual(
    skipped.map(({ reason, count }) => `${count} ${reason}`),
    ['4 join and leave notices'],
  );
});

test('a member whose history is limited is left out, and reported', async () => {
  const channelId = await company.createPrivate('ann', 'late', ['bob'], { history: 'SINCE_JOIN' });
  await company.say('ann', channelId, 'before cyd');
  await company.by('ann', 'AddChannelMembers', { channelId, userIds: ['cyd'] });
  const { files, counts, stderr } = await company.export('slack', ['-private', '-channel', channelId]);
  const users = JSON.parse(files.get('users.json'));
  const { members } = JSON.parse(files.get('groups.json'))[0];
  assert.deepEqual(members.map((member) => users.find(({ id }) => id === member).name).sort(), ['ann', 'bob']);
  assert.equal(counts.limitedMembers, 1);
  assert.match(stderr, /cyd is not listed as a member of late/);
});
