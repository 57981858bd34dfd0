// raftogramctl for an application's back end: end users, metadata, conversations and read marks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ctl } from '../lib/ctl.mjs';
import { APPLICATION_ROLES, addEndUser, backendToken } from '../lib/end_users.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ESCAPE = '\u001b[31m';

/** @type {string[]} */
let flags = [];

const { team, call } = sharedTeam({ size: 1, auth: APPLICATION_ROLES }, () => {
  const token = saveSecret(team.cluster.dir, 'token', backendToken(team));
  flags = ['-addr', team.node.grpc, '-timeout', '40s', '-token-file', token];
});

/** @param {string[]} args */
const text = async (...args) => (await ctl([...flags, ...args])).stdout;
/** @param {string[]} args */
const json = async (...args) => JSON.parse(await text(...args, '-o', 'json'));
/** @param {string[]} args @returns {Promise<string>} */
const createRoom = async (...args) => (await json('channel', 'create', '-private', 'room', ...args)).channelId;

test('end users are set, found, listed, disabled and erased', async () => {
  await text('end-user', 'set', 'c-1', '-name', 'Kim', '-metadata', 'plan=free', '-metadata', 'url=/a?b=c');
  const { user } = await json('end-user', 'set', 'c-1', '-metadata', 'plan=', '-metadata', `note=${ESCAPE}`);
  assert.equal(user.displayName, 'Kim');
  assert.deepEqual(user.metadata, { note: ESCAPE, url: '/a?b=c' });
  assert.equal((await json('end-user', 'get', 'c-1')).user.userId, user.userId);
  assert.deepEqual((await json('end-user', 'list')).users[0].metadata, user.metadata);
  assert.match(await text('end-user', 'list'), /c-1 +Kim +enabled +note=\\x1b\[31m url=\/a\?b=c\n/);

  await text('user', 'disable', user.userId, '-yes');
  assert.match(await text('end-user', 'get', 'c-1'), /Kim +disabled/);
  await text('user', 'erase', user.userId, '-yes');
  assert.match((await ctl([...flags, 'end-user', 'get', 'c-1'], { code: 1 })).stderr, /USER_NOT_FOUND/);
});

test('messages and channels get metadata, by which conversations are found', async () => {
  const open = await createRoom('-members', 'root', '-metadata', 'status=open', '-metadata', 'order=1');
  const closed = await createRoom('-metadata', 'status=open');
  await text('channel', 'metadata', closed, 'status=closed', `note=${ESCAPE}`);
  assert.deepEqual((await json('channel', 'info', open)).metadata, { order: '1', status: 'open' });
  assert.match(await text('channel', 'info', closed), /metadata +note=\\x1b\[31m status=closed\n/);

  await call('root', 'SendMessage', { channelId: open, payload: Buffer.from(`help${ESCAPE}`) });
  await text('send', closed, 'one', '-metadata', 'n=1');
  await ctl([...flags, 'send', closed, '-lines', '-metadata', 'n=2'], { input: 'two\nthree\n' });
  const history = (await text('history', closed, '-o', 'json')).trim().split('\n');
  assert.deepEqual(
    history.map((line) => JSON.parse(line).metadata.n),
    ['1', '2', '2'],
  );

  /** @param {string[]} args */
  async function listed(...args) {
    /** @type {{conversations: {channel: {channelId: string}}[]}} */
    const { conversations } = await json('conversations', ...args);
    return conversations.map(({ channel }) => channel.channelId);
  }
  assert.deepEqual(await listed(), [closed, open]);
  assert.deepEqual(await listed('-unread'), [open]);
  assert.deepEqual(await listed('-metadata', 'status=closed'), [closed]);
  assert.match(await text('conversations', '-unread'), /\) +1 +1 +\S+ +root +help\\x1b\[31m\n/);
});

test('members have read marks only in a channel that shares them', async () => {
  const { userId, header } = await addEndUser(team, 'c-2');
  const channelId = await createRoom('-members', userId, '-shares-reads');
  await text('send', channelId, 'one');
  const { sequence } = await json('send', channelId, 'two');
  await call(header, 'MarkRead', { channelId, sequence });
  assert.match(await text('channel', 'members', channelId), new RegExp(`READ\n[^]*${userId} +member +1 +2\n`));
  assert.match(await text('channel', 'members', await createRoom()), /^USER +ROLE +FIRST\n/);
});

test('malformed metadata is a usage error', async () => {
  for (const args of [
    ['send', 'a', 'text', '-metadata', 'key'],
    ['conversations', '-metadata', '=value'],
    ['channel', 'metadata', 'a', 'key'],
  ]) {
    assert.match((await ctl([...flags, ...args], { code: 2 })).stderr, /KEY=VALUE, not/);
  }
  assert.match(
    (await ctl([...flags, 'channel', 'create', 'b', '-shares-reads'], { code: 2 })).stderr,
    /needs -private/,
  );
});
