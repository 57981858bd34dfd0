// Threads, mentions and archived channels in IRC, server-sent events and outgoing hooks.
import assert from 'node:assert/strict';
import { after, afterEach, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { textOf } from '../lib/conversations.mjs';
import { EventReader } from '../lib/events.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const clients = [];

const receiver = await HookReceiver.start();
const { team, users, call, say } = sharedTeam(
  {
    size: 1,
    irc: true,
    auth: '    keeper: {channels: {"*": [read, send, create, manage]}}\n',
    extra: `webhooks: {allowed_hosts: ["${receiver.host}"]}`,
  },
  async () => {
    for (const userId of ['ann', 'bo']) await team.addBot(userId);
    await team.addBot('kay', ['keeper']);
  },
);
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});
after(() => receiver.close());

const history = async (channelId) => (await call('kay', 'ReadHistory', { channelId })).messages;

async function open(user, channelId, caps = []) {
  const client = new IrcClient(team.cluster.nodes[0].irc);
  clients.push(client);
  await client.register('x', { caps, pass: users[user].authorization.replace('Bearer ', '') });
  await call('kay', 'CreateChannel', { channelId });
  await client.join(`#${channelId}`);
  return client;
}

test('IRC marks each line of a reply in a thread, and a reply tag stays there', async () => {
  const [plain, modern] = [await open('ann', 'threads'), await open('ann', 'threads', ALL_CAPS)];
  await say('bo', 'threads', 'root');
  await say('bo', 'threads', 'one\ntwo', { targetSequence: 1, inThread: true });
  const { tags } = await modern.seen(({ text }) => text === '[thread 1] one');
  await modern.ask(`@+draft/reply=${tags.msgid} PRIVMSG #threads :three`);
  const { threadSequence, isThreadOnly } = (await history('threads')).at(-1);
  assert.deepEqual([Number(threadSequence), isThreadOnly], [1, true]);
  await plain.seen(/three/);
  assert.deepEqual(
    plain.of('PRIVMSG').map(({ text }) => text),
    ['root', '[thread 1] [reply to bo\'s "root"] one', '[thread 1] two', '[thread 1] [reply to bo\'s "one two"] three'],
  );
});

test('in IRC, a nick at the start of a line is a mention', async () => {
  const ann = await open('ann', 'mentions');
  const mentioned = {
    'bo: hello': ['bo'],
    'BO, hello @root': ['bo', 'root'],
    'bo:': ['bo'],
    'hello @bo': ['bo'],
    'bo: @bo': ['bo'],
    'bo hello': [],
    'hello bo: no': [],
    'bo://host': [],
    'note: no account': [],
    'all: not everyone': [],
  };
  await ann.ask(...Object.keys(mentioned).map((text) => `PRIVMSG #mentions :${text}`));
  await say('ann', 'mentions', 'bo: only IRC has this custom');
  const messages = await history('mentions');
  assert.deepEqual(
    Object.fromEntries(messages.map((message) => [textOf(message), [...message.mentioned.userIds].sort()])),
    { ...mentioned, 'bo: only IRC has this custom': [] },
  );
  assert.ok(messages.every((message) => !message.mentioned.isEveryone));
  assert.equal((await call('bo', 'ListInbox', {})).items.filter(({ channelId }) => channelId === 'mentions').length, 5);
});

test('IRC explains an archived channel', async () => {
  const [inside, outside] = [await open('kay', 'old'), await open('ann', 'other', ALL_CAPS)];
  await say('bo', 'old', 'last words');
  await inside.seen(/last words/);
  await call('kay', 'ArchiveChannel', { channelId: 'old', isArchived: true });
  const refusals = async (client, ...lines) =>
    (await client.ask(...lines)).map(({ command, text }) => [command, /is archived/.test(text)]);
  assert.deepEqual(await refusals(inside, 'PRIVMSG #old :hello', 'TOPIC #old :new'), [
    ['404', true],
    ['482', true],
  ]);
  assert.deepEqual(await refusals(outside, 'JOIN #old'), [
    ['403', true],
    ['NOTICE', true],
  ]);
  assert.ok((await outside.ask('CHATHISTORY LATEST #old * 10')).some(({ text }) => text === 'last words'));
  await call('kay', 'ArchiveChannel', { channelId: 'old', isArchived: false });
  await outside.join('#old');
});

test('JOIN and PART leave the joined channels as they are', async () => {
  const bo = await open('bo', 's-kept');
  await call('bo', 'JoinChannel', { channelId: 's-kept' });
  await call('kay', 'CreateChannel', { channelId: 's-left' });
  for (const method of ['JoinChannel', 'LeaveChannel']) await call('bo', method, { channelId: 's-left' });
  await bo.join('#s-left');
  await bo.ask('PRIVMSG #s-left :moves the mark');
  await bo.ask('PART #s-kept', 'JOIN 0');
  const { channels } = await call('bo', 'ListChannels', { prefix: 's-', joinedOnly: true });
  assert.deepEqual(
    channels.map(({ channelId }) => channelId),
    ['s-kept'],
  );
});

test('server-sent events and outgoing hooks have the thread and the mentions', async () => {
  await call('kay', 'CreateChannel', { channelId: 'out' });
  await call('kay', 'CreateOutgoingHook', { channelId: 'out', name: 'bot', url: `${receiver.origin}/out` });
  await say('bo', 'out', 'root');
  await say('bo', 'out', '@ann @here', { targetSequence: 1, inThread: true });
  const replies = [(await receiver.received('/out', 2))[1].json.message];
  for (const encoding of ['text', 'base64']) {
    const reader = new EventReader(
      team.cluster.nodes[0],
      { channel: 'out', after: 1, encoding },
      { headers: users.ann },
    );
    clients.push(reader);
    replies.push((await until('the event', () => reader.events.find(({ data }) => data.sequence === '2'))).data);
  }
  for (const { threadSequence, isThreadOnly, mentioned } of replies) {
    assert.deepEqual(
      [threadSequence, isThreadOnly, mentioned],
      ['1', true, { userIds: ['ann'], isEveryone: true, isHere: false, groupIds: [] }],
    );
  }
});
