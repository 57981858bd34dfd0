// -salvage -skip-damaged rebuilds the indexes of joins, threads and inboxes.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runDaemon } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const PEOPLE = ['ann', 'bob', 'cy'];
const ROLES = '    person: {channels: {"*": [read, send, create]}}\n';
// The keys of each type, behind their 0 byte.
const DAMAGED = {
  'joined channel': /^J/,
  'joined reader': /^M/,
  'notify-all index': /^C.{8}n.{16}$/s,
  'inbox item': /^I/,
  'unread item': /^U/,
  'mention of everyone': /^C.{8}e.{16}$/s,
  'mention of everyone in a thread': /^C.{8}o.{16}$/s,
  thread: /^C.{8}t.{8}s$/s,
  'thread root': /^m.{16}t$/s,
  'reply index': /^C.{8}t.{8}a.{8}$/s,
  'thread reply': /^C.{8}t.{8}d.{16}$/s,
  'edit list': /^m.{16}e$/s,
  'reaction index': /^m.{16}r.{16}$/s,
};

// Changes two bytes of each such record in the leaves of LMDB's file, which is more than a checksum can correct.
function damageIndexes(file) {
  for (let page = 0; page < file.length; page += 4096) {
    const count = file.readUInt16LE(page + 10) === 2 ? (file.readUInt16LE(page + 12) - 16) / 2 : 0;
    for (let i = 0; i < count; i++) {
      const key = page + file.readUInt16LE(page + 16 + 2 * i) + 8;
      const value = key + file.readUInt16LE(key - 2);
      const text = file.toString('latin1', key + 1, value);
      if (file[key] === 0 && Object.values(DAMAGED).some((pattern) => pattern.test(text))) {
        file.writeUInt16LE(file.readUInt16LE(value) ^ 0x5555, value);
      }
    }
  }
}

const channelId = 'general';

const say = async (who, text, more) =>
  (await call(who, 'SendMessage', { channelId, payload: base64(text), ...more })).sequence;
const inbox = async (who, request) => (await call(who, 'ListInbox', request)).items;
const threads = async (who, root) => (await call(who, 'GetThreads', { channelId, rootSequences: [root] })).threads;

// Returns the report.
async function salvageAndRestore(damage) {
  const path = join(team.node.dataDir, 'store', 'data.mdb');
  const backup = join(team.cluster.dir, 'backup');
  await team.connect(team.node, team.root, 'Compact');
  await team.cluster.stopNode(0);
  team.cluster.closeClients();
  const file = readFileSync(path);
  damage(file);
  writeFileSync(path, file);
  const { code, stderr } = await runDaemon(['-config', team.node.configPath, '-salvage', backup, '-skip-damaged']);
  assert.equal(code, 3, stderr);
  rmSync(team.node.dataDir, { recursive: true });
  assert.equal((await runDaemon(['-config', team.node.configPath, '-restore', backup, '-keep-credentials'])).code, 0);
  rmSync(backup);
  team.cluster.startAll();
  await team.cluster.leader();
  await team.cluster.ready(team.node);
  return stderr;
}

const { team, call } = sharedTeam({ size: 1, auth: ROLES, route: { to: 'leader', protocol: 'connect' } }, async () => {
  for (const who of PEOPLE) await team.join(who, ['person']);
  await call('ann', 'CreateChannel', { channelId });
  for (const who of ['bob', 'cy']) await call(who, 'JoinChannel', { channelId });
});

test('after the loss of the indexes, the API responds as before', async () => {
  await call('cy', 'SetChannelSettings', { channelId, notify: 'ALL' });
  await call('bob', 'MarkRead', { channelId, sequence: await say('ann', 'read, @bob') });
  const root = await say('ann', '@channel and @bob');
  const inThread = { targetSequence: root, inThread: true };
  await say('bob', 'a reply', inThread);
  await say('cy', '@channel', inThread);
  await say('ann', '@channel, @bob and @cy', { kind: 'EDIT', targetSequence: root });
  const observe = async () => [
    await say('bob', '+', { kind: 'REACTION', targetSequence: root }), // a repetition gets the same sequence
    ...(await Promise.all(
      PEOPLE.map(async (who) => ({
        inbox: await inbox(who),
        unread: await inbox(who, { unreadOnly: true }),
        joined: (await call(who, 'ListChannels', { joinedOnly: true })).channels,
        members: (await call(who, 'ListChannelMembers', { channelId })).members,
        threads: await threads(who, root),
        replies: (await call(who, 'ReadThread', { channelId, rootSequence: root })).messages,
      })),
    )),
  ];
  await call('ann', 'AddChannelMembers', { channelId, userIds: PEOPLE });
  const seen = await observe();
  for (const [name, list] of Object.entries(seen[2])) assert.ok(list.length > 0, name);

  const report = await salvageAndRestore(damageIndexes);
  for (const name of Object.keys(DAMAGED)) assert.match(report, new RegExp(`damaged: ${name} "\\w+": rebuilt`));
  assert.ok(report.includes(`inbox item "bob": rebuilt; nothing is lost (channel "general", message ${root})`), report);
  assert.deepEqual(await observe(), seen);
  const reply = await say('ann', 'for the followers', inThread);
  assert.equal((await inbox('bob', { unreadOnly: true }))[0].message.sequence, reply);
});

test('a lost reply leaves the inboxes, the pins and the count of its thread', async () => {
  const text = 'the lost reply, @cy';
  const root = await say('ann', 'a question');
  const kept = await say('bob', 'the kept reply', { targetSequence: root, inThread: true });
  const lost = await say('bob', text, { targetSequence: root, inThread: true });
  for (const sequence of [kept, lost]) await call('ann', 'SetPinned', { channelId, sequence, isPinned: true });
  await salvageAndRestore((file) => {
    for (let at = file.indexOf(text); at >= 0; at = file.indexOf(text, at + 1)) file[at] ^= 4;
  });
  assert.equal((await inbox('ann'))[0].message.sequence, kept);
  assert.equal(Number((await threads('ann', root))[0].replyCount), 1);
  assert.deepEqual(
    (await call('ann', 'ListPins', { channelId })).pins.map((pin) => pin.message.sequence),
    [kept],
  );
});
