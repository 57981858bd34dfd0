// mentioned.isHere in the API, in IRC, and in a backup. tests/integration/push has its effect.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { base64 } from '../lib/conversations.mjs';
import { IrcClient } from '../lib/irc.mjs';

const EVERYONE = { userIds: [], isEveryone: true, isHere: false, groupIds: [] };
const HERE = { ...EVERYONE, isHere: true };

let team;
let ann;
let follower;

before(async () => {
  team = await Team.create({ irc: true });
  await team.start();
  [follower] = team.cluster.followersOf(await team.cluster.leader());
  ann = await team.join('ann');
  await team.call(team.root, 'CreateChannel', { channelId: 'a' });
});
after(() => team?.destroy());

const call = (method, request) => team.connect(follower, ann, method, request);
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
  await follower.process.stop();
  team.cluster.startNode(follower.index);
  await team.cluster.ready(follower);
  assert.deepEqual(await newest(5), expected);
  assert.equal(
    await outcomeOf(call('SendMessage', message({ isHere: true }, { kind: 'REACTION', targetSequence: 1 }))),
    'INVALID_ARGUMENT INVALID_FIELD',
  );
});

test('IRC sets it if a person writes @here and no louder word', async (t) => {
  await team.call(team.root, 'CreateBot', { userId: 'bot', roles: ['member'] });
  const bot = bearer((await team.call(team.root, 'CreateToken', { userId: 'bot', name: 'test' })).token);
  for (const [caller, lines] of [
    [ann, ['@HERE lunch', '@here @all', '@channel @here', 'all: `@all` @here']],
    [bot, ['@here']],
  ]) {
    const client = new IrcClient(follower.irc);
    t.after(() => client.close());
    await client.register('x', { pass: caller.authorization.replace('Bearer ', '') });
    await client.join('#a');
    await client.ask(...lines.map((line) => `PRIVMSG #a :${line}`));
  }
  assert.deepEqual(await newest(5), [HERE, EVERYONE, EVERYONE, HERE, EVERYONE]);
});
