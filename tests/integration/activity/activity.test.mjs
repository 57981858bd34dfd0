// The day of a person's last activity, and messages by week. The clocks are moved on, so that no test waits a minute.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, basic, bearer } from '../lib/accounts.mjs';
import { DAY_MS, HOUR_MS, setClock } from '../lib/clock.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { addEndUser, callAsBackend, createApplicationTeam, createRoom } from '../lib/end_users.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';

const WEEK_MS = 7 * DAY_MS;
const REPORT_MS = 2 * 60_000; // by which a node has reported

/**
 * Starts a cluster at noon of a Wednesday. `pass` moves its clocks on.
 * @param {import('node:test').TestContext} t @param {object} options those of Team
 */
async function start(t, options) {
  const team = await Team.create({ ...options, accounts: ', session_lifetime: 365d' });
  t.after(() => team.destroy());
  const dayMs = Math.ceil(Date.now() / WEEK_MS) * WEEK_MS - DAY_MS; // 1970 began on a Thursday
  let errorMs = 0;
  const pass = (ms) => {
    errorMs += ms;
    for (const node of team.cluster.nodes) setClock(node, errorMs);
    const exp = Math.floor((Date.now() + errorMs + HOUR_MS) / 1000);
    Object.assign(team.operator, bearer(team.issuer.token('operator', ['admin'], { exp })));
  };
  pass(dayMs + DAY_MS / 2 - Date.now());
  await team.start();
  const admin = (method, request) => team.call(team.root, method, request);
  const days = async () => {
    const active = (await admin('ListUsers')).users.filter((user) => user.lastActiveUnixMs !== undefined);
    return Object.fromEntries(active.map((user) => [user.userId, (user.lastActiveUnixMs - dayMs) / DAY_MS]));
  };
  return { team, admin, dayMs, days, pass };
}

test('a read on any node and protocol counts, once a day, and only admins see it', async (t) => {
  const { team, admin, dayMs, days, pass } = await start(t, { irc: true });
  const [follower, other] = team.cluster.followersOf(await team.cluster.leader());
  const [ann, bob] = [await team.join('ann'), await team.join('bob')];
  for (const userId of ['cyd', 'dee', 'idle']) await team.join(userId);
  await admin('CreateBot', { userId: 'robot', roles: ['member'] });
  const robot = bearer((await admin('CreateToken', { userId: 'robot' })).token);
  const read = async () => {
    await team.grpc(follower, ann, 'ListChannels');
    await team.ws(other, bob, 'ListChannels');
    await team.connect(follower, basic('cyd', PASSWORD), 'ListChannels');
    (await IrcClient.open(other.irc, 'dee', { sasl: PASSWORD })).close();
    await team.grpc(follower, robot, 'ListChannels');
  };
  await read();
  pass(REPORT_MS);
  await until('the reports', async () => Object.keys(await days()).length === 5);
  assert.deepEqual(await days(), { ann: 0, bob: 0, cyd: 0, dee: 0, root: 0 });
  assert.ok((await admin('GetUsers', { userIds: ['ann'] })).users[0].lastActiveUnixMs);
  const { users } = await team.call(ann, 'GetUsers', { userIds: ['ann', 'bob'] });
  assert.deepEqual(
    users.map((user) => user.lastActiveUnixMs),
    [undefined, undefined],
  );
  const flags = [
    '-addr',
    follower.grpc,
    '-token-file',
    saveSecret(team.cluster.dir, 'root', team.root.authorization.slice(7)),
  ];
  const { stdout } = await ctl([...flags, 'user', 'list']);
  assert.match(stdout, new RegExp(`^ann .* ${new Date(dayMs).toISOString().slice(0, 10)} +- +ann$`, 'm'));
  assert.match(stdout, /^idle +user +enabled +member +- +- +idle$/m);

  // Both nodes look at the same people again, and one of them has somebody new.
  const late = await team.join('late');
  await team.grpc(other, ann, 'ListChannels');
  await read();
  await team.grpc(follower, late, 'ListChannels');
  pass(REPORT_MS);
  await until('the newcomer', async () => 'late' in (await days()));

  pass(DAY_MS);
  await until('the next day', async () => {
    await team.grpc(follower, ann, 'ListChannels');
    pass(REPORT_MS);
    return (await days()).ann === 1;
  });
  assert.equal((await days()).bob, 0);

  await team.cluster.stopNode(follower.index);
  const log = (await runDaemon(['-dump-log', follower.dataDir])).stdout;
  const reports = [...log.matchAll(/ activity timestamp_ms=(\d+) people=(\d+)/g)].filter(
    ([, ms]) => ms < dayMs + DAY_MS,
  );
  assert.equal(
    reports.reduce((sum, [, , people]) => sum + Number(people), 0),
    7,
    'each person, and the token of the bot, once on the first day',
  );
});

test('the weeks count the messages of all kinds of channels', async (t) => {
  const auth = '    talker: {channels: {"*": [read, send, create]}, conversations: [create]}';
  const { team, admin, dayMs, pass } = await start(t, { size: 1, auth });
  const ann = await team.join('ann', ['talker']);
  const channelIds = [(await team.call(ann, 'OpenDirect', { userIds: ['root'] })).channel.channelId];
  for (let i = 0; i < 40; i++) {
    await team.call(ann, 'CreateChannel', { channelId: `c${i}` });
    channelIds.push(`c${i}`);
  }
  const send = (ids) => Promise.all(ids.map((channelId) => team.call(ann, 'SendMessage', { channelId })));
  await send(channelIds);
  await team.cluster.stopNode(0); // a running one would take the jump for an error
  pass(2 * WEEK_MS);
  team.cluster.startAll();
  await team.cluster.leader();
  await send(channelIds.slice(0, 3));
  const { weeks } = await admin('GetActivity');
  assert.equal(Number(weeks.at(-1).startUnixMs), dayMs - 2 * DAY_MS + 2 * WEEK_MS);
  assert.deepEqual(
    weeks.map((week) => Number(week.messageCount)),
    [...Array(9).fill(0), 41, 0, 3],
  );
});

test('the weeks leave out channels with end users, and follow new and deleted channels', async (t) => {
  const team = await createApplicationTeam({ size: 1 });
  t.after(() => team.destroy());
  await team.start();
  const count = async () =>
    (await team.call(team.root, 'GetActivity')).weeks.reduce((sum, week) => sum + Number(week.messageCount), 0);
  const { userId } = await addEndUser(team, 'customer');
  const ann = await team.join('ann', ['agent']);
  /** @param {string} channelId */
  const send = async (channelId) => Number((await team.call(ann, 'SendMessage', { channelId })).sequence);
  await send(await createRoom(team, [userId, 'ann']));
  assert.equal(await count(), 0);
  const rooms = await Promise.all(Array.from({ length: 40 }, () => createRoom(team, ['ann'])));
  const [each] = await Promise.all(rooms.map(send));
  assert.equal(await count(), 40 * each);
  await callAsBackend(team, 'AddChannelMembers', { channelId: rooms[0], userIds: [userId] });
  await callAsBackend(team, 'DeleteChannel', { channelId: rooms[1] });
  assert.equal(await count(), 38 * each);
  const { channelId } = (await team.call(ann, 'OpenDirect', { userIds: ['root'] })).channel;
  const inDirect = await send(channelId);
  assert.equal(await count(), 38 * each + inDirect);
});

test('each token has the day of its last use', async (t) => {
  const { team, admin, dayMs, pass } = await start(t, {});
  const session = await team.join('ann');
  const used = bearer((await team.call(session, 'CreateToken', { name: 'used' })).token);
  await team.call(session, 'CreateToken', { name: 'idle' });
  pass(3 * DAY_MS);
  await until('the report', async () => {
    await team.call(used, 'ListChannels');
    pass(REPORT_MS);
    const { tokens } = await admin('ListTokens', { userId: 'ann' });
    assert.deepEqual(
      tokens.map(({ lastUsedUnixMs }) => Number(lastUsedUnixMs)),
      [dayMs, dayMs + 3 * DAY_MS, 0],
    );
    return true;
  });
});
