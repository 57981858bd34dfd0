// Inboxes, counts, threads and pins equal those of a plain model, after seeded histories, a snapshot and a restart.
// Long: it waits for the leader's job before somebody returns to a private channel.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { ChannelModel } from '../lib/attention_model.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream } from '../lib/conversations.mjs';
import { randomOf } from '../lib/random.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const SEEDS = (process.env.RAFTOGRAM_SEEDS ?? '1 2 3').split(' ').map(Number);
const STEPS = 150;
const PEOPLE = ['ann', 'bo', 'cy', 'di'];

const channels = [];
const removedMs = new Map(); // when each person was last removed from a channel

const call = (who, method, request, node = team.cluster.knownLeader) =>
  team.connect(node, team.users[who], method, request);

// Somebody who is back before the leader's job has got to them keeps their follows.
const sweptAfter = (timeMs) =>
  until('the sweep of an inbox', async () => {
    const leader = await team.cluster.leader(); // it may change on a busy machine
    const metrics = await (await fetch(`http://${leader.http}/metrics`, { headers: team.operator })).text();
    return 1000 * Number(/^raftogram_job_last_success\w*\{name="upkeep"\} (\S+)/m.exec(metrics)[1]) > timeMs;
  });

function draft({ below }) {
  const userIds = PEOPLE.filter(() => below(6) === 0);
  const isEveryone = below(7) === 0;
  const text = [`text${below(1000)}`, ...userIds.map((id) => `@${id}`), isEveryone ? '@all' : '`@all` @nobody'].join(
    ' ',
  );
  return { text, userIds, isEveryone };
}

// Each takes the channel, who acts, a message that is there (if any), the random numbers, and a call on that channel.
const ACTIONS = {
  async send(channel, who, target, random, ask) {
    const message = { ...draft(random), target: random.below(3) > 0 ? target : undefined };
    message.inThread = message.target !== undefined && random.below(4) > 0;
    message.alsoInChannel = message.inThread && random.below(4) === 0;
    const { inThread, alsoInChannel } = message;
    await ask('SendMessage', {
      payload: base64(message.text),
      targetSequence: message.target?.sequence,
      inThread,
      alsoInChannel,
    });
    channel.send(who, message);
  },
  async edit(channel, who, target, random, ask) {
    if (target?.author !== who || target.isDeleted) return;
    const message = draft(random);
    await ask('SendMessage', { kind: 'EDIT', targetSequence: target.sequence, payload: base64(message.text) });
    channel.edit(target, message);
  },
  async delete(channel, who, target, random, ask) {
    if (target?.author !== who) return;
    await ask('SendMessage', { kind: 'DELETE', targetSequence: target.sequence });
    channel.delete(target);
  },
  async mark(channel, who, target, random, ask) {
    const sequence = random.below(channel.last + 1);
    const marked = target?.root ? channel.follower(target.root, who) : channel.reader(who);
    marked.mark = Math.max(marked.mark, sequence);
    assert.equal(Number((await ask('MarkRead', { sequence, rootSequence: target?.root })).sequence), marked.mark);
  },
  async follow(channel, who, target, random, ask) {
    if (!target) return;
    const isFollowed = random.below(2) === 0;
    const root = target.root || target.sequence;
    await ask('FollowThread', { rootSequence: root, isFollowed });
    if (!target.root) channel.openThread(target);
    if (isFollowed) channel.follow(root, who, true);
    else channel.follower(root, who).state = false;
  },
  async pin(channel, who, target, random, ask) {
    if (!target || target.isDeleted) return;
    const isPinned = !channel.pins.includes(target);
    await ask('SetPinned', { sequence: target.sequence, isPinned });
    channel.pins = isPinned ? [target, ...channel.pins] : channel.pins.filter((pin) => pin !== target);
  },
  async settings(channel, who, target, random, ask) {
    channel.reader(who).notify = random.pick(['MENTIONS', 'ALL', 'NONE']);
    await ask('SetChannelSettings', { notify: channel.reader(who).notify });
  },
  async attend(channel, who, target, random, ask) {
    const other = random.pick(PEOPLE.slice(1));
    if (channel.members && channel.members.has(other)) {
      await call('ann', 'RemoveChannelMember', { channelId: channel.id, userId: other });
      channel.removeMember(other);
      removedMs.set(`${channel.id} ${other}`, Date.now());
    } else if (channel.members) {
      if (removedMs.has(`${channel.id} ${other}`)) await sweptAfter(removedMs.get(`${channel.id} ${other}`));
      await ask('AddChannelMembers', { userIds: [other] });
      channel.addMember(other);
    } else if (random.below(3) === 0) {
      await ask('LeaveChannel');
      channel.reader(who).isJoined = false;
    } else {
      await ask('JoinChannel');
      channel.join(who);
    }
  },
  async trim(channel, who, target, random) {
    if (random.below(2) === 0 || channel.first >= channel.last) return;
    channel.first += 1 + random.below(Math.ceil((channel.last - channel.first) / 3));
    await call(channel.members ? 'ann' : 'root', 'PurgeChannel', {
      channelId: channel.id,
      upToSequence: channel.first - 1,
    });
  },
};
const WEIGHTED = Object.entries({
  send: 10,
  edit: 5,
  delete: 3,
  mark: 3,
  follow: 2,
  pin: 1,
  settings: 1,
  attend: 3,
  trim: 1,
}).flatMap(([name, weight]) => Array(weight).fill(ACTIONS[name]));

async function listInbox(who, node, request) {
  const items = [];
  let pageToken = '';
  do {
    const page = await call(who, 'ListInbox', { ...request, pageToken }, node);
    items.push(...page.items);
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  const times = items.map(({ message }) => Number(message.timestampUnixMs));
  assert.deepEqual(
    times,
    [...times].sort((a, b) => b - a),
  );
  return items
    .map(
      ({ channelId, message, reason, isRead, text }) => `${channelId} ${message.sequence} ${reason} ${isRead} ${text}`,
    )
    .sort();
}

async function readPages(who, node, method, request, nextOf) {
  const sequences = [];
  for (let cursor = {}; cursor;) {
    const page = await call(who, method, { limit: 7, ...request, ...cursor }, node);
    sequences.push(...page.messages.map(({ sequence }) => Number(sequence)));
    cursor = page.hasMore && nextOf(page);
  }
  return sequences.sort((a, b) => a - b);
}

const rowOf = (row) =>
  `${row.channelId} ${row.readSequence} ${row.unread} ${row.mentions ?? 0} ${row.isJoined} ${row.notify}`;
const inboxOf = (who) => channels.flatMap((channel) => channel.inbox(who)).sort();
const unreadOf = (who) => inboxOf(who).filter((item) => item.split(' ')[3] === 'false');
const joinedRowsOf = (who) =>
  channels
    .filter((channel) => channel.isJoined(who))
    .map((channel) => channel.row(who))
    .sort();

async function compareChannel(channel, who, node) {
  const channelId = channel.id;
  const rootSequences = Array.from({ length: channel.last + 1 }, (_, i) => i + 1);
  const threads = (await call(who, 'GetThreads', { channelId, rootSequences }, node)).threads.filter(
    ({ replyCount }) => replyCount !== '0',
  );
  assert.deepEqual(
    threads.map(
      (t) => `${t.rootSequence} ${t.replyCount} ${t.lastSequence} ${t.authorIds} ${t.isFollowed} ${t.unread}`,
    ),
    channel.threads(who),
  );
  const listed = (await call(who, 'ListThreads', {}, node)).threads.filter(
    (row) => row.channelId === channelId && row.thread.replyCount !== '0',
  );
  assert.deepEqual(
    listed.map(({ thread }) => thread).sort((a, b) => a.rootSequence - b.rootSequence),
    threads.filter(({ isFollowed }) => isFollowed),
  );
  if (who !== 'ann') return;
  for (const { rootSequence } of threads) {
    assert.deepEqual(
      await readPages(who, node, 'ReadThread', { channelId, rootSequence, limit: 3 }, ({ messages }) => ({
        afterSequence: messages.at(-1).sequence,
      })),
      channel.sequences(({ root }) => root === Number(rootSequence)),
    );
  }
  for (const [cursor, start] of [
    ['afterSequence', 0],
    ['beforeSequence', channel.last + 1],
  ]) {
    assert.deepEqual(
      await readPages(who, node, 'ReadHistory', { channelId, skipThreads: true, [cursor]: start }, (page) => ({
        [cursor]: page.scannedSequence,
      })),
      channel.sequences(({ isThreadOnly }) => !isThreadOnly),
    );
  }
  assert.deepEqual(
    (await call(who, 'ListPins', { channelId }, node)).pins.map(({ message, text }) => `${message.sequence} ${text}`),
    channel.pins.filter((pin) => channel.live.includes(pin)).map(({ sequence, text }) => `${sequence} ${text}`),
  );
}

async function compare(node, some = channels) {
  for (const who of PEOPLE) {
    const readable = channels.filter((channel) => channel.mayRead(who));
    assert.deepEqual(await listInbox(who, node, { limit: 7 }), inboxOf(who));
    assert.deepEqual(await listInbox(who, node, { limit: 5, unreadOnly: true }), unreadOf(who));
    const { rows } = await call(who, 'ListUnread', {}, node);
    assert.deepEqual(
      rows
        .filter(({ channelId }) => channelId !== 'a')
        .map(rowOf)
        .sort(),
      readable.map((channel) => channel.row(who)).sort(),
    );
    assert.deepEqual(
      (await call(who, 'ListUnread', { joinedOnly: true }, node)).rows.map(rowOf).sort(),
      joinedRowsOf(who),
    );
    for (const channel of some.filter((other) => other.mayRead(who))) await compareChannel(channel, who, node);
  }
}

async function compareWatcher(stream, who) {
  const seen = () => [
    [...stream.list.values()].map(({ unread }) => rowOf(unread)).sort(),
    stream.responses.at(-1).inboxUnread,
  ];
  const expected = [joinedRowsOf(who), Math.min(unreadOf(who).length, 100)];
  await stream
    .until('the state of the model', () => isDeepStrictEqual(seen(), expected))
    .catch(() => assert.deepEqual(seen(), expected));
}

const { team } = sharedTeam(
  {
    extra: 'raft: {snapshot_interval: 1s, snapshot_threshold: 10, trailing_logs: 5}',
    auth: '    person: {channels: {"*": [read, send]}, conversations: [create]}\n',
  },
  async () => {
    for (const who of PEOPLE) await team.addBot(who, ['person']);
  },
);

test('every answer and every watcher agrees with the model', async (t) => {
  const [watched, behind] = team.cluster.followersOf(await team.cluster.leader());
  await team.cluster.stopNode(behind.index);
  const streams = await Promise.all(
    PEOPLE.map((who) => openStream(team, 'connect', watched, team.users[who], 'WatchChannels', { joinedOnly: true })),
  );
  t.after(() => streams.forEach((stream) => stream.close()));
  await Promise.all(streams.map((stream) => stream.complete()));
  for (const seed of SEEDS) {
    t.diagnostic(`seed ${seed}`);
    const random = randomOf(seed);
    await call('root', 'CreateChannel', { channelId: `open-${seed}` });
    const {
      channel: { channelId },
    } = await call('ann', 'CreatePrivateChannel', { name: 'Closed', memberIds: ['bo'] });
    const pair = [new ChannelModel(`open-${seed}`), new ChannelModel(channelId, { members: ['ann', 'bo'] })];
    channels.push(...pair);
    for (let step = 1; step <= STEPS; step++) {
      const channel = random.pick(pair);
      const who = random.pick(PEOPLE.filter((id) => channel.mayRead(id)));
      const target = random.pick(
        channel.messages.filter(({ kind, sequence }) => kind === 'MESSAGE' && sequence >= channel.first).slice(-8),
      );
      await random.pick(WEIGHTED)(channel, who, target, random, (method, request) =>
        call(who, method, { channelId: channel.id, ...request }),
      );
      if (step % 75 !== 0) continue;
      await until('the index of follows', async () => !(await call('ann', 'ListThreads', {}, watched)).isPartial);
      await compare(watched, pair);
    }
    await Promise.all(PEOPLE.map((who, i) => compareWatcher(streams[i], who)));
  }
});

test('so does a node that got a snapshot, also after a restart', async () => {
  const { cluster } = team;
  const behind = cluster.nodes.find((node) => !cluster.running.includes(node));
  await until('the log to be compacted', async () => {
    await call('root', 'SendMessage', { channelId: 'a' });
    return Number((await cluster.status(cluster.knownLeader)).firstIndex) > STEPS / 2;
  });
  cluster.startNode(behind.index);
  await behind.process.event('snapshot_installed');
  await cluster.ready(behind);
  await compare(behind);
  await cluster.stopNode(behind.index);
  cluster.startNode(behind.index);
  await cluster.ready(behind);
  await compare(behind);
});
