// mentioned.isHere in the API, in IRC, and in a backup. tests/integration/push has its effect.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { base64 } from '../lib/conversations.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const EVERYONE = { userIds: [], isEveryone: true, isHere: false, groupIds: [] };
const HERE = { ...EVERYONE, isHere: true };

let ann;

const { team } = sharedTeam({ irc: true }, async () => {
  ann = await team.join('ann');
  await team.call(team.root, 'CreateChannel', { channelId: 'a' });
});

const call = (method, request) => team.connect(team.follower, ann, method, request);
const message = (mentioned, more) => ({ channelId: 'a', payload: base64('@here'), mentioned, ...more });
const newest = async (count) =>
  (await call('ReadHistory', { channelId: 'a' })).messages.slice(-count).map(({ mentioned }) => mentioned);

async function sendAll() {
  await call('SendMessage', message({ isHere: true }));
  await call('SendMessages', {
    messages: [message({ ...HERE, userIds: ['root', 'nobody'] }), message(), message({ isHere: false }), message(HERE)],
  });
  return newest(5);
}

test('it is stored, is never read from the text of a program, and outlasts a restart', async () => {
  const expected = [
    HERE,
    { ...HERE, userIds: ['root'] },
    EVERYONE,
    { userIds: [], isEveryone: false, isHere: false, groupIds: [] },
    HERE,
  ];
  assert.deepEqual(await sendAll(), expected);
  await team.follower.process.stop();
  team.cluster.startNode(team.follower.index);
  await team.cluster.ready(team.follower);
  assert.deepEqual(await newest(5), expected);
  assert.equal(
    await outcomeOf(call('SendMessage', message({ isHere: true }, { kind: 'REACTION', targetSequence: 1 }))),
    'INVALID_ARGUMENT INVALID_FIELD',
  );
});

test('IRC sets it if a person writes @here and no louder word', async (t) => {
  const bot = await team.addBot('bot');
  for (const [caller, lines] of [
    [ann, ['@HERE lunch', '@here @all', '@channel @here', 'all: `@all` @here']],
    [bot, ['@here']],
  ]) {
    const client = new IrcClient(team.follower.irc);
    t.after(() => client.close());
    await client.register('x', { pass: caller.authorization.replace('Bearer ', '') });
    await client.join('#a');
    await client.ask(...lines.map((line) => `PRIVMSG #a :${line}`));
  }
  assert.deepEqual(await newest(5), [HERE, EVERYONE, EVERYONE, HERE, EVERYONE]);
});
