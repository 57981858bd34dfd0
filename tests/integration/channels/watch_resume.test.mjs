// WatchChannels resumes from a cursor, on any node.
// Long: each round waits for the watchers' next turn.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { runDaemon } from '../lib/cluster.mjs';
import { base64, openStream } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { randomOf } from '../lib/random.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    boss: {channels: {"*": [read, send, create, moderate, manage, send_as]}, conversations: [create], cluster: [users]}
    person: {channels: {"*": [read, send]}, conversations: [create]}
    narrow: {channels: {"c1*": [read, send]}, conversations: [create]}
    all: {channels: {"*": [read, send]}}
    no_secrets: {channels: {"secret*": []}}
    not_all: {channels: {"*": [read, send], "secret*": []}}
`;
const SIDEBAR = { joinedOnly: true, badgesOnly: true, withHidden: true, withPermissions: true, withCursor: true };

// Watches until the list is complete, and applies the responses to what an earlier visit has left.
async function visit(team, node, headers, earlier, request = {}) {
  const stream = await openStream(team, 'ws', node, headers, 'WatchChannels', {
    ...SIDEBAR,
    cursor: earlier?.cursor,
    ...request,
  });
  await stream.complete();
  const resumed = stream.responses.find(({ isComplete }) => isComplete).resumed ?? undefined;
  function state() {
    const list = new Map(resumed ? earlier.list : []);
    for (const change of stream.changes)
      if (change.isGone) list.delete(change.channel.channelId);
      else list.set(change.channel.channelId, change);
    const { cursor, inboxUnread = 0 } = stream.responses.at(-1);
    return { list, cursor, inboxUnread, resumed, sent: stream.changes.map(({ channel }) => channel.channelId) };
  }
  return { stream, state };
}

async function look(...all) {
  const { stream, state } = await visit(...all);
  stream.close();
  return state();
}

describe('in a cluster', () => {
  const { team, users, call, say } = sharedTeam({ auth: ROLES }, async () => {
    await team.addBot('boss', ['boss']);
    // A node begins its journal shortly after it has caught up, or with its first watcher.
    for (const node of team.cluster.nodes) await look(team, node, users.boss);
  });
  const on = (number, who, ...more) => look(team, team.cluster.nodes[number % 3], users[who], ...more);
  // A node may repeat what changed just before the cursor. It does not after a visit of each.
  async function settled(who, state) {
    for (const number of [0, 1, 2]) state = await on(number, who, state);
    return state;
  }
  async function person(userId, ...channelIds) {
    await team.join(userId, ['person']);
    for (const channelId of channelIds) {
      await call('boss', 'CreateChannel', { channelId });
      await call(userId, 'JoinChannel', { channelId });
    }
  }

  test('only what has changed is sent, and nothing of other people', async () => {
    await person('ann', 'one', 'two');
    const first = await on(0, 'ann');
    assert.deepEqual([first.sent, first.resumed], [['one', 'two'], undefined]);
    const known = await settled('ann', first);
    const hidden = (await call('boss', 'CreatePrivateChannel', {})).channel.channelId;
    await say('boss', hidden, 'psst, @ann');
    await call('boss', 'TrashChannel', { channelId: hidden });
    await call('boss', 'SetPreference', { key: 'k', value: 'v' });
    await say('boss', 'a', 'not joined');
    const quiet = await on(1, 'ann', known);
    assert.deepEqual([quiet.sent, quiet.resumed], [[], { hasInboxChanged: false, hasRestChanged: false }]);
    assert.notEqual((await on(1, 'ann', quiet)).cursor, quiet.cursor, 'equal cursors would show that all is quiet');

    await say('boss', 'two', 'hello, @ann');
    const mentioned = await on(2, 'ann', quiet);
    assert.deepEqual([mentioned.sent, mentioned.inboxUnread], [['two'], 1]);
    assert.deepEqual(mentioned.resumed, { hasInboxChanged: true, hasRestChanged: false });
    const told = await settled('ann', mentioned);
    await call('ann', 'SetPreference', { key: 'k', value: 'v' });
    const preferred = await on(0, 'ann', told);
    assert.deepEqual([preferred.sent, preferred.resumed], [[], { hasInboxChanged: false, hasRestChanged: true }]);
    const last = await settled('ann', preferred);
    await call('boss', 'SetProfile', { displayName: 'The boss' });
    assert.equal((await on(1, 'ann', last)).resumed.hasRestChanged, true);
  });

  test('a resumed watcher hears of later messages, keywords and losses', async (t) => {
    await person('bob', 'three', 'four');
    await call('bob', 'SetNotifications', { settings: { keywords: { words: ['pager'] } } });
    const { stream, state } = await visit(team, team.follower, users.bob, await on(0, 'bob'));
    t.after(() => stream.close());
    assert.deepEqual(state().sent, []);
    const { sequence } = await say('boss', 'three', 'the pager is ringing');
    await stream.until('the keyword', () => state().list.get('three').keywordSequence === sequence);
    await call('boss', 'TrashChannel', { channelId: 'four' });
    await stream.until('the loss', () => !state().list.has('four'));
  });

  test('a cursor that cannot be used gets the whole list', async () => {
    await person('cy', 'c1-five', 'six');
    await person('dan');
    const isWhole = async (...all) => (await on(...all)).resumed === undefined;
    let own = await on(0, 'cy');
    assert.equal(await isWhole(1, 'cy', own), false);
    assert.deepEqual(await on(1, 'dan', own).then(({ sent, resumed }) => [sent, resumed]), [[], undefined]);
    for (const request of [{ prefix: 's' }, { badgesOnly: false }, { joinedOnly: false }, { withCursor: false }])
      assert.ok(await isWhole(1, 'cy', own, request), JSON.stringify(request));
    const flipped = (own.cursor[0] === 'A' ? 'B' : 'A') + own.cursor.slice(1);
    for (const cursor of [flipped, own.cursor.slice(1), `${own.cursor}AAAA`, '%é', 'x'.repeat(5000)])
      assert.ok(await isWhole(1, 'cy', { cursor }), cursor);
    assert.equal((await on(1, 'cy', undefined, { withCursor: false })).cursor, undefined);

    await call('boss', 'SetOrganization', { name: 'A kind of command that is not known to be harmless' });
    assert.ok(await isWhole(1, 'cy', own));

    own = await on(0, 'cy');
    await call('root', 'SetRoles', { userId: 'cy', roles: ['narrow'] });
    own = await on(1, 'cy', own);
    assert.deepEqual([...own.list.keys()], ['c1-five']);
    await call('root', 'SetGuest', { userId: 'cy', isGuest: true });
    own = await on(2, 'cy', own);
    assert.equal(own.resumed, undefined);
    await call('cy', 'LeaveChannel', { channelId: 'c1-five' });
    assert.ok(!(await on(0, 'cy', own)).list.has('c1-five'));
  });

  test('the same rules in other roles are other permissions', async () => {
    await person('gus', 'plain', 'secret');
    await call('root', 'SetRoles', { userId: 'gus', roles: ['all', 'no_secrets'] });
    const before = await on(0, 'gus');
    assert.deepEqual([...before.list.keys()], ['plain', 'secret']);
    await call('root', 'SetRoles', { userId: 'gus', roles: ['not_all'] });
    assert.deepEqual([...(await on(1, 'gus', before)).list.keys()], ['plain']);
  });

  test('after random changes, the resumed state equals a fresh one', async () => {
    const { below, pick } = randomOf(Number(process.env.SEED ?? 1));
    const publics = ['c10', 'c11', 'c20', 'c21', 'c22'];
    const privates = [];
    await person('eve', ...publics);
    await person('fay');
    const anyChannel = () => pick([...publics, ...privates]);
    const inAny = (who, method, request) => call(who, method, { channelId: anyChannel(), ...request });
    const inPublic = (who, method, request) => call(who, method, { channelId: pick(publics), ...request });
    const post = (who, more, text = 'text') => inAny(who, 'SendMessage', { payload: base64(text), ...more });
    const create = async (method, request) => privates.push((await call('boss', method, request)).channel.channelId);
    const early = () => 1 + below(4);
    const coin = () => below(2) === 0;
    const common = [
      () => post('boss'),
      () => post('eve'),
      () => post('boss', {}, 'hello, @eve'),
      () => post('boss', { mentioned: { isEveryone: true } }),
      () => post('boss', { kind: 'REACTION', targetSequence: early() }, '+1'),
      () => post('boss', { inThread: true, targetSequence: early() }),
      () => post('boss', { kind: 'EDIT', targetSequence: early() }, 'now for @eve'),
      () => post('boss', { kind: 'DELETE', targetSequence: early() }, ''),
      () => inAny('eve', 'MarkRead', { sequence: early() }),
      () => inAny('eve', 'MarkRead', { rootSequence: early(), sequence: 1000 }),
      () => inAny('eve', 'FollowThread', { rootSequence: early(), isFollowed: coin() }),
      () => inAny('eve', 'SetChannelSettings', { notify: pick(['ALL', 'NONE', 'MENTIONS']), isHidden: below(4) === 0 }),
      () => inPublic(pick(['eve', 'fay']), 'JoinChannel'),
      () => inPublic(pick(['eve', 'fay']), 'LeaveChannel'),
      () => inAny('boss', 'AddChannelMembers', { userIds: [pick(['eve', 'fay'])] }),
      () => inAny('boss', 'RemoveChannelMember', { userId: pick(['eve', 'fay']) }),
      () => inAny('boss', 'SetChannelOwner', { userId: 'eve' }),
      () => inAny('boss', 'SetTopic', { topic: `topic ${below(100)}` }),
      () => inAny('boss', 'UpdateChannel', { name: `name ${below(100)}` }),
      () => inAny('boss', 'SetChannelMetadata', { metadata: { key: `${below(100)}` } }),
      () => inAny('boss', 'SetChannelPolicy', { policy: { posting: pick(['RESTRICTED', 'ANYONE']) } }),
      () => inAny('boss', 'ArchiveChannel', { isArchived: below(3) === 0 }),
      () => inAny('boss', 'SetPinned', { sequence: early(), isPinned: coin() }),
      () => inAny('boss', 'PurgeChannel', { upToSequence: early() }),
      () => inAny('boss', below(3) === 0 ? 'TrashChannel' : 'RestoreChannel'),
      () => inPublic('boss', below(3) === 0 ? 'DeleteChannel' : 'CreateChannel'),
      () => create('CreatePrivateChannel', { memberIds: ['eve'] }),
      () => create('OpenDirect', { userIds: ['eve'] }),
    ];
    const rare = [
      () => call('root', 'SetRoles', { userId: 'eve', roles: [pick(['narrow', 'person', 'person'])] }),
      () => call('root', 'SetDisabled', { userId: 'fay', isDisabled: coin() }),
      () => inPublic('boss', 'MakeChannelPrivate', { memberIds: ['eve'] }),
      () => inPublic('boss', 'SetChannelDefault', { isDefault: coin() }),
      () => call('boss', 'SetGroup', { groupId: 'team', memberIds: coin() ? ['eve'] : [] }),
      () => call('boss', 'SetGroupChannels', { groupId: 'team', channelIds: [pick(publics)] }),
    ];
    async function change() {
      for (let done = 0; done < 4;) {
        const step = pick(below(25) === 0 ? rare : common);
        done += await step().then(
          () => 1,
          () => 0, // such as a reaction to a message that is gone
        );
      }
    }

    const ROUNDS = 60;
    const rowsOf = ({ list, inboxUnread }) => ({ list, inboxUnread });
    let [state, resumedCount] = [await on(0, 'eve'), 0];
    for (let round = 1; round <= ROUNDS; round += 1) {
      await change();
      // The leader's jobs may still change something between the two.
      for (let attempt = 0; ; attempt += 1) {
        const before = await on(round + 1, 'eve');
        state = await on(round, 'eve', state);
        const fresh = await on(round + 1, 'eve');
        resumedCount += attempt === 0 && state.resumed ? 1 : 0;
        if (JSON.stringify([...before.list]) !== JSON.stringify([...fresh.list])) continue;
        assert.deepEqual(rowsOf(state), rowsOf(fresh), `round ${round}`);
        break;
      }
      if (round % 3 !== 0) continue;
      // A connection that ends in the middle of changes.
      const live = await visit(team, team.leader, users.eve, state);
      await change();
      live.stream.close();
      state = live.state();
    }
    assert.ok(resumedCount >= ROUNDS / 2, `only ${resumedCount} rounds have resumed`);
  });
});

test('a restart, a restore and an overflow of the journal end all cursors', async (t) => {
  const team = await (await Team.create({ size: 1, auth: ROLES })).start();
  t.after(() => team.destroy());
  const { cluster } = team;
  const [node] = cluster.nodes;
  const ann = await team.addBot('ann', ['boss']);
  await team.call(ann, 'JoinChannel', { channelId: 'a' });
  async function endsCursor(event) {
    const before = await look(team, node, ann);
    assert.ok((await look(team, node, ann, before)).resumed);
    await event();
    const { resumed, sent } = await look(team, node, ann, before);
    assert.deepEqual([resumed, sent], [undefined, ['a']]);
  }

  await endsCursor(async () => {
    await cluster.stopNode(0);
    await cluster.ready(cluster.startNode(0));
  });

  // The mark of each reader is an item of its own.
  await endsCursor(async () => {
    const { stream } = await visit(team, node, ann);
    for (let reader = 0; reader < 17000; reader += 100) {
      const mark = (_, i) => stream.ws.call('MarkRead', { channelId: 'a', readerId: `reader${reader + i}` });
      await Promise.all(Array.from({ length: 100 }, mark));
    }
    stream.close();
  });

  const file = join(cluster.dir, 'saved.backup');
  const tokenFile = join(cluster.dir, 'operator.token');
  writeFileSync(tokenFile, team.operator.authorization.replace('Bearer ', ''), { mode: 0o600 });
  await ctl(['backup', 'save', file, '-addr', node.grpc, '-token-file', tokenFile]);
  await endsCursor(async () => {
    await cluster.stopNode(0);
    rmSync(node.dataDir, { recursive: true });
    const { code, stderr } = await runDaemon(['-config', node.configPath, '-restore', file, '-keep-credentials']);
    assert.equal(code, 0, stderr);
    await cluster.ready(cluster.startNode(0));
    await look(team, node, ann);
    // Its log passes the cursor's index.
    for (let i = 0; i < 20; i += 1) await team.call(ann, 'MarkRead', { channelId: 'a' });
  });
});

test('a reader of more than 4096 channels gets the whole list', async (t) => {
  const team = await (await Team.create({ size: 1, auth: ROLES })).start();
  t.after(() => team.destroy());
  const [node] = team.cluster.nodes;
  const ann = await team.addBot('ann', ['boss']);
  const create = () => team.call(ann, 'CreatePrivateChannel', {});
  for (let count = 0; count < 4096; count += 32) await Promise.all(Array.from({ length: 32 }, create));
  const state = await look(team, node, ann, await look(team, node, ann));
  assert.ok(state.resumed);
  await create();
  const { resumed, list } = await look(team, node, ann, state);
  assert.deepEqual([resumed, list.size], [undefined, 4097]);
});
