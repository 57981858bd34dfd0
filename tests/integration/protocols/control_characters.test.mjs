// No text that a user has chosen carries control characters to an IRC client, or through raftogramctl to a terminal.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Target } from '../lib/imports.mjs';
import { outcomeOf } from '../lib/accounts.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';

const TEXT = 'x\x1b]0;y\x07\x9b\x7f\x01';
const CONTROL = /(?!\n)\p{Cc}/u;

/** @type {Target} */
let target;
/** @type {IrcClient[]} */
let clients;

before(async () => {
  target = await Target.start({
    size: 1,
    irc: true,
    extra: 'search: {enabled: true}',
    auth: '    owner: {channels: {"*": [read, send, create, manage, send_as]}, conversations: [create]}',
  });
  const { team } = target;
  await target.call('SetRoles', { userId: 'root', roles: ['admin', 'owner'] });
  const ann = await team.join('ann', ['owner']);
  clients = await Promise.all(
    [[], ALL_CAPS].map((caps) =>
      IrcClient.open(team.cluster.nodes[0].irc, 'root', { caps, sasl: team.root.authorization.replace('Bearer ', '') }),
    ),
  );
  for (const client of clients) await client.ask('JOIN #a');
  const message = { channelId: 'a', payload: base64(TEXT), targetSequence: 1 };
  for (const [method, request] of [
    ['SetProfile', { displayName: TEXT }],
    ['SetStatus', { text: TEXT }],
    ['SetTopic', { channelId: 'a', topic: TEXT }],
    ['CreateChannel', { channelId: TEXT, name: TEXT }],
    ['CreatePrivateChannel', { name: TEXT, memberIds: ['root'] }],
    ['SendMessage', { channelId: 'a', payload: base64(`@root ${TEXT}`) }],
    ['SendMessage', { ...message, authorId: TEXT }],
    ['SendMessage', { ...message, kind: 'EDIT' }],
    ['SendMessage', { ...message, kind: 'REACTION' }],
  ])
    assert.match(await outcomeOf(team.call(ann, method, request)), /^OK|^INVALID_ARGUMENT/, method);
});
after(() => {
  clients?.forEach((client) => client.close());
  return target?.stop();
});

test('over IRC', async () => {
  for (const client of clients) {
    await client.seen(/draft\/react=|reacted with/);
    await client.ask(
      'LIST',
      'TOPIC #a',
      'NAMES #a',
      'WHO ann',
      'WHOIS ann',
      'CHATHISTORY LATEST #a * 10',
      `WHOIS ${TEXT}`,
      `PART #a :${TEXT}`,
    );
    assert.deepEqual(
      client.of(CONTROL).map(({ raw }) => raw),
      [],
    );
  }
});

test('through raftogramctl', async () => {
  for (const args of [
    ['channels'],
    ['history', 'a'],
    ['history', 'a', '-o', 'json'],
    ['inbox'],
    ['search', 'x'],
    ['user', 'list'],
    ['user', 'show', 'ann'],
    ['channel', 'create', TEXT],
    ['channel', 'delete', '-yes', TEXT],
  ]) {
    const { stdout, stderr } = await target.run(args);
    assert.doesNotMatch(stdout + stderr, CONTROL, args.join(' '));
  }
});
