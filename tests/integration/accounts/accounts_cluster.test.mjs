// Accounts on three nodes: a follower that lags, races, snapshots, restarts and the loss of the quorum.
// Long: it starts many clusters.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, beforeEach, describe, test } from 'node:test';
import { Refusal, Team, basic, bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { EventReader } from '../lib/events.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD, SETUP_CODE } from '../lib/logins.mjs';
import { grpc } from '../lib/messenger.mjs';
import { putProxiesBetween } from '../lib/proxies.mjs';
import { OPS } from '../lib/tokens.mjs';
import { WsClient } from '../lib/websocket.mjs';

const TOKEN_INVALID = 'UNAUTHENTICATED TOKEN_INVALID';
const NO_QUORUM = 'UNAVAILABLE NO_QUORUM';
const CHANNEL = { channelId: 'a' };
const LIVE = { ...CHANNEL, liveOnly: true };

const tokenOf = ({ authorization }) => authorization.replace('Bearer ', '');
const mapValues = (object, change) =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value, key)]));
const allValues = async (object) =>
  Object.fromEntries(await Promise.all(Object.entries(object).map(async ([key, value]) => [key, await value])));

describe('accounts on three nodes', () => {
  let team;
  let cluster;
  let leader;
  let follower;
  let closeProxies;
  let isCut = false; // connections to the follower break
  let held = null; // the writes to the follower that wait

  before(async () => {
    // The follower keeps its leader while its entries are held back.
    team = await Team.create({ extra: 'raft: {election_timeout: 1500ms}' });
    ({ cluster } = team);
    closeProxies = await putProxiesBetween(cluster, (left, right, to) =>
      left.on('data', (data) => {
        if (isCut && to === follower) left.destroy();
        else if (held !== null && to === follower) held.push(() => right.write(data));
        else right.write(data);
      }),
    );
    await team.start();
  });
  beforeEach(async () => {
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
    await cluster.ready(follower);
  });
  after(async () => {
    await team?.destroy();
    closeProxies?.();
  });

  // Makes a change of which the follower hears nothing, and starts calls there. The follower gets its entries only
  // when it has responded to a later request on each port. Resolves to the result of `start`.
  async function whileLagging(change, start) {
    await until('the follower to be up to date', () => team.grpc(follower, team.operator, 'ListChannels'));
    held = [];
    let calls;
    try {
      const changed = await change();
      calls = start(changed);
      calls.catch(() => {});
      await exchange(follower, '/livez');
      const [behind, ahead] = await Promise.all(
        [follower, leader].map((node) => team.grpc(node, team.operator, 'Status')),
      );
      assert.ok(Number(behind.commitIndex) < Number(ahead.commitIndex), 'the follower lags');
    } finally {
      for (const write of held.splice(0)) write();
      held = null;
    }
    return calls;
  }

  function openPublish(headers) {
    const stream = team
      .client(follower)
      .messenger.Publish(grpc.Metadata.fromHttp2Headers({ ...headers, 'raftogram-forward': '1' }));
    const ended = new Promise((done, fail) =>
      stream.on('end', done).on('error', (error) => fail(Refusal.ofGrpc(error))),
    );
    return { stream: stream.resume(), ended };
  }

  function publish(headers) {
    const { stream, ended } = openPublish(headers);
    for (const frame of [1, 2, 3]) stream.write({ frame, messages: [CHANNEL] });
    stream.end();
    return ended;
  }

  async function subscribe(headers) {
    const stream = team.client(follower).subscribe(LIVE, { metadata: headers });
    await until('the subscription', () => stream.isOpen || stream.isEnded);
    if (stream.error) throw Refusal.ofGrpc(stream.error);
    return stream;
  }

  async function follow(headers) {
    const reader = new EventReader(follower, { channel: 'a' }, { headers });
    await until('the event stream', () => reader.lastEventId || reader.isEnded);
    const ended = reader.events.find(({ event }) => event === 'ended');
    if (ended)
      throw new Refusal(ended.data.code, ended.data.reason ?? ended.data.details[0].debug.reason, ended.data.message);
    if (reader.response.statusCode !== 200) throw new Refusal('http', reader.response.statusCode, '');
    return reader;
  }

  // Starts every kind of call on the follower. Resolves to their outcomes.
  function useFollower(headers) {
    return allValues(
      mapValues(
        {
          grpcWrite: team.grpc(follower, headers, 'SendMessage', CHANNEL),
          grpcBatch: team.grpc(follower, headers, 'SendMessages', { messages: [CHANNEL] }),
          grpcRead: team.grpc(follower, headers, 'ReadHistory', CHANNEL),
          connectWrite: team.connect(follower, headers, 'SendMessage', CHANNEL),
          connectRead: team.connect(follower, headers, 'ReadHistory', CHANNEL),
          publish: publish(headers),
          subscribe: subscribe(headers).then((stream) => stream.cancel()),
          events: follow(headers).then((reader) => reader.close()),
        },
        outcomeOf,
      ),
    );
  }

  // The same on an open WebSocket. A connection that closes instead counts as `whenClosed`.
  function useSocket(ws, whenClosed) {
    const closed = ws.closed.then(({ code }) => (code === 4401 ? whenClosed : `closed with ${code}`));
    return allValues(
      mapValues({ SendMessage: CHANNEL, ReadHistory: CHANNEL, Subscribe: LIVE }, (request, method) =>
        Promise.race([outcomeOf(callOn(ws, method, request)), closed]),
      ),
    );
  }

  const useBoth = async (headers, ws, whenClosed) =>
    Object.assign(...(await Promise.all([useFollower(headers), useSocket(ws, whenClosed)])));

  // An event stream has no reason in its 401.
  function assertAll(outcomes, expected) {
    const isRefusedEarly = (key) => outcomes[key] === 'HTTP 401' && expected.startsWith('UNAUTHENTICATED');
    assert.deepEqual(
      outcomes,
      mapValues(outcomes, (outcome, key) => (isRefusedEarly(key) ? outcome : expected)),
    );
  }

  const lastSequence = async () =>
    (await team.call(team.root, 'ListChannels', { prefix: 'a' })).channels[0].lastSequence;

  test('a new token or password works on a follower that has not seen it', async () => {
    assertAll(await whileLagging(() => team.join('fresh'), useFollower), 'OK');
    assertAll(
      await whileLagging(
        () => team.join('fresher'),
        () => useFollower(basic('fresher', PASSWORD)),
      ),
      'OK',
    );
    await whileLagging(
      () => team.join('freshest'),
      () => team.connect(follower, {}, 'Login', { userId: 'freshest', password: PASSWORD }),
    );
    await whileLagging(
      () => team.invite(),
      (code) => team.connect(follower, {}, 'Register', { code, userId: 'invited', password: PASSWORD }),
    );
  });

  test('a handshake waits for a token that the follower has not seen', async () => {
    const ws = await whileLagging(
      () => team.login('root'),
      (headers) => WsClient.open(follower.http, { headers }),
    );
    assert.equal((await ws.call('WhoAmI')).user.userId, 'root');
    await ws.close();
    await assert.rejects(WsClient.open(follower.http, { headers: bearer(`rgt_${'A'.repeat(43)}`) }), { status: 401 });
    // A connection that was leaked would keep the node from stopping.
    assert.equal((await cluster.stopNode(follower.index)).code, 0);
    cluster.startNode(follower.index);
  });

  for (const isBatch of [false, true]) {
    test(`requests ${isBatch ? 'in a batch with' : 'pipelined after'} Authenticate wait for it, in order`, async () => {
      const ids = ['first', 'second'].map((name) => `${name}-${isBatch}`);
      const ws = await WsClient.open(follower.http);
      const results = await whileLagging(
        () => Promise.all(ids.map((id) => team.join(id))),
        (sessions) => {
          const requests = sessions.flatMap((session) => [
            ws.request('Authenticate', { token: tokenOf(session) }),
            ...[1, 2, 3].map(() => ws.request('SendMessage', CHANNEL)),
          ]);
          if (isBatch) ws.send(requests.map(({ text }) => text));
          else requests.forEach(({ text }) => ws.send(text));
          return Promise.all(requests.map(({ answer }) => answer));
        },
      );
      assert.deepEqual([results[0].subject, results[4].subject], ids);
      const sequences = results.flatMap(({ sequence }) => sequence ?? []);
      const { messages } = await ws.call('ReadHistory', { ...CHANNEL, afterSequence: sequences[0] - 1 });
      assert.deepEqual(
        messages.map(({ sequence, authorId }) => [sequence, authorId]),
        sequences.map((sequence, i) => [sequence, ids[i < 3 ? 0 : 1]]),
      );
      await ws.close();
    });
  }

  test('a request behind a refused Authenticate runs as the earlier user', async () => {
    const ws = await WsClient.open(follower.http, { headers: team.root });
    const refused = outcomeOf(callOn(ws, 'Authenticate', { token: `rgt_${'A'.repeat(43)}` }));
    assert.equal((await ws.call('WhoAmI')).user.userId, 'root');
    assert.equal(await refused, TOKEN_INVALID);
    await ws.close();
  });

  // `ends` is the outcome of the subscriptions that were open.
  const RESTRICTIONS = {
    Logout: { change: (session) => team.call(session, 'Logout'), outcome: TOKEN_INVALID },
    RevokeToken: {
      change: async (session) =>
        team.call(team.root, 'RevokeToken', (await team.call(session, 'ListTokens')).tokens[0]),
      outcome: TOKEN_INVALID,
    },
    ChangePassword: {
      change: (_, userId) =>
        team.call(basic(userId, PASSWORD), 'ChangePassword', {
          oldPassword: PASSWORD,
          newPassword: 'another password',
        }),
      outcome: TOKEN_INVALID,
    },
    SetDisabled: {
      change: (_, userId) => team.call(team.root, 'SetDisabled', { userId, isDisabled: true }),
      outcome: 'UNAUTHENTICATED USER_DISABLED',
    },
    'SetDisabled of a JWT': {
      credential: (userId) => bearer(team.issuer.token(userId, ['member'])),
      change: (_, userId) => team.call(team.root, 'SetDisabled', { userId, isDisabled: true }),
      outcome: 'UNAUTHENTICATED USER_DISABLED',
    },
    "SetDisabled of a bot token's creator": {
      async credential(userId) {
        const creator = await team.join(`${userId}-creator`, ['admin']);
        await team.call(creator, 'CreateBot', { userId, roles: ['member'] });
        return bearer((await team.call(creator, 'CreateToken', { userId })).token);
      },
      change: (_, userId) => team.call(team.root, 'SetDisabled', { userId: `${userId}-creator`, isDisabled: true }),
      outcome: 'UNAUTHENTICATED USER_DISABLED',
    },
    'Register with the id of a JWT': {
      credential: (userId) => bearer(team.issuer.token(userId, ['member'])),
      change: (_, userId) => team.join(userId),
      outcome: TOKEN_INVALID,
    },
    SetRoles: {
      change: (_, userId) => team.call(team.root, 'SetRoles', { userId, roles: [] }),
      outcome: 'NOT_FOUND CHANNEL_NOT_FOUND',
      ends: 'PERMISSION_DENIED FORBIDDEN',
    },
  };

  Object.entries(RESTRICTIONS).forEach(
    ([name, { credential = (id) => team.join(id), change, outcome, ends = outcome }], i) => {
      test(`a follower that lags obeys ${name}, and ends what is open`, async (t) => {
        const userId = `restricted${i}`;
        const headers = await credential(userId);
        const [busy, idle] = await Promise.all([1, 2].map(() => WsClient.open(follower.http, { headers })));
        t.after(() => [busy, idle].forEach(({ socket }) => socket.terminate()));
        assertAll(await useBoth(headers, busy), 'OK');
        const [stream, events] = await Promise.all([subscribe(headers), follow(headers), idle.call('Subscribe', LIVE)]);
        const publisher = openPublish(headers);
        const published = outcomeOf(publisher.ended);
        publisher.stream.write({ frame: 1, messages: [CHANNEL] });
        await once(publisher.stream, 'data');
        const sequence = await lastSequence();

        assertAll(
          await whileLagging(
            () => change(headers, userId),
            async () => {
              publisher.stream.write({ frame: 2, messages: [CHANNEL] });
              return { ...(await useBoth(headers, busy, outcome)), openPublish: await published };
            },
          ),
          outcome,
        );
        assert.equal(await lastSequence(), sequence);

        await until('the streams to end', () => stream.isEnded && events.isEnded);
        assert.equal(Refusal.ofGrpc(stream.error).outcome, ends);
        if (ends === outcome) assert.equal((await idle.closed).code, 4401);
        else assert.equal(Refusal.ofJsonRpc(await idle.notification('ended')).outcome, ends);
      });
    },
  );

  test('a follower that lags obeys a granted role', async () => {
    const headers = await team.join('promoted', []);
    const ws = await WsClient.open(follower.http, { headers });
    assertAll(await useBoth(headers, ws), 'NOT_FOUND CHANNEL_NOT_FOUND');
    const grant = (roles) => () => team.call(team.root, 'SetRoles', { userId: 'promoted', roles });
    assertAll(await whileLagging(grant(['member']), () => useBoth(headers, ws)), 'OK');

    const { sequence } = await team.call(team.root, 'SendMessage', CHANNEL);
    await whileLagging(grant(['member', 'admin']), () =>
      Promise.all([
        team.grpc(follower, headers, 'SendMessage', { ...CHANNEL, kind: 'DELETE', targetSequence: sequence }),
        team.grpc(follower, headers, 'CreateInvite'),
        team.grpc(follower, headers, 'ListUsers'),
      ]),
    );
    await ws.close();
  });

  test('a follower that lags obeys an enabled user', async () => {
    const headers = bearer(team.issuer.token('pardoned', ['member'])); // a session would have ended
    const set = (isDisabled) => team.call(team.root, 'SetDisabled', { userId: 'pardoned', isDisabled });
    await set(true);
    assertAll(
      await whileLagging(
        () => set(false),
        () => useFollower(headers),
      ),
      'OK',
    );
  });

  test('a write that is still allowed after a role was taken away is stored once', async () => {
    const headers = await team.join('demoted', ['member', 'admin']);
    const sequence = Number((await team.grpc(follower, headers, 'SendMessage', CHANNEL)).sequence);
    const sent = await whileLagging(
      () => team.call(team.root, 'SetRoles', { userId: 'demoted', roles: ['member'] }),
      () =>
        Promise.all([
          team.grpc(follower, headers, 'SendMessage', CHANNEL),
          outcomeOf(team.grpc(follower, headers, 'CreateInvite', { roles: ['admin'] })),
          outcomeOf(publish(headers)),
        ]),
    );
    assert.deepEqual(
      [Number(sent[0].sequence), ...sent.slice(1)],
      [sequence + 1, 'PERMISSION_DENIED FORBIDDEN', 'ABORTED ACCOUNT_CHANGED'],
    );
    assert.equal(Number(await lastSequence()), sequence + 1);
  });

  test('concurrent Registers on all nodes get no more uses than an invite has, and an id only once', async () => {
    const race = async (code, idOf) =>
      (
        await Promise.all(
          [...cluster.nodes, ...cluster.nodes].map((node, i) =>
            outcomeOf(team.connect(node, {}, 'Register', { code, userId: idOf(i), password: PASSWORD })),
          ),
        )
      ).sort();
    assert.deepEqual(await race(await team.invite({ maxUses: 2 }), (i) => `racer${i}`), [
      'OK',
      'OK',
      ...Array(4).fill('PERMISSION_DENIED INVITE_INVALID'),
    ]);
    assert.equal((await team.call(team.root, 'ListUsers', { prefix: 'racer' })).users.length, 2);
    assert.deepEqual(await race(await team.invite({ maxUses: 2 }), () => 'twin'), [
      ...Array(5).fill('ALREADY_EXISTS USER_EXISTS'),
      'OK',
    ]);
  });

  test('a snapshot and a restart keep accounts, tokens, invites and revocations', async () => {
    const revoked = await team.join('keeper');
    await team.grpc(follower, revoked, 'WhoAmI');
    const ws = await WsClient.open(follower.http, { headers: revoked });
    isCut = true;
    const kept = await team.login('keeper');
    const disabled = await team.join('banned');
    const code = await team.invite({ maxUses: 2 });
    await team.call(revoked, 'Logout');
    await team.call(team.root, 'SetDisabled', { userId: 'banned', isDisabled: true });
    const state = (node) =>
      Promise.all([
        team.grpc(node, team.root, 'ListUsers'),
        team.grpc(node, kept, 'ListTokens'),
        ...[revoked, disabled, basic('keeper', PASSWORD)].map((headers) =>
          outcomeOf(team.grpc(node, headers, 'SendMessage', CHANNEL)),
        ),
        outcomeOf(team.grpc(node, {}, 'Register', { code: SETUP_CODE, userId: 'usurper', password: PASSWORD })),
        outcomeOf(team.grpc(node, {}, 'Register', { code, userId: 'keeper', password: PASSWORD })),
      ]);
    const expected = await state(leader);
    assert.deepEqual(expected.slice(2), [
      TOKEN_INVALID,
      'UNAUTHENTICATED USER_DISABLED',
      'OK',
      'PERMISSION_DENIED INVITE_INVALID',
      'ALREADY_EXISTS USER_EXISTS',
    ]);
    await team.call(team.root, 'Compact');
    isCut = false;
    assert.equal((await ws.closed).code, 4401);
    await leader.process.event('snapshot_sending');
    assert.deepEqual(await state(follower), expected);

    await Promise.all(cluster.nodes.map((node) => cluster.kill(node.index)));
    for (const { configPath } of cluster.nodes)
      writeFileSync(configPath, readFileSync(configPath, 'utf8').replace(/^raft:.*/m, ''));
    cluster.startAll();
    await cluster.leader();
    for (const node of cluster.nodes) {
      await until('a connection', () => team.grpc(node, team.operator, 'ListChannels'));
      assert.deepEqual(await state(node), expected, node.id);
    }
  });

  test('without a quorum an unknown token is UNAVAILABLE, and monitoring goes on', async () => {
    await Promise.all(cluster.nodes.filter((node) => node !== follower).map((node) => cluster.kill(node.index)));
    await until('the loss of the quorum', async () => !(await cluster.status(follower)).hasQuorum);
    const unknown = bearer(`rgt_${'B'.repeat(43)}`);
    const ws = await WsClient.open(follower.http);
    const handshake = new WsClient(follower.http, { headers: unknown }).opened;
    const stream = exchange(follower, '/v1/events?channel=a', { headers: unknown });
    assertAll(
      await allValues(
        mapValues(
          {
            grpc: team.grpc(follower, unknown, 'WhoAmI'),
            connect: team.connect(follower, unknown, 'WhoAmI'),
            authenticate: callOn(ws, 'Authenticate', { token: tokenOf(unknown) }),
            basic: team.connect(follower, basic('unknown', PASSWORD), 'WhoAmI'),
            known: team.connect(follower, team.root, 'WhoAmI'),
            login: team.connect(follower, {}, 'Login', { userId: 'root', password: PASSWORD }),
            register: team.connect(follower, {}, 'Register', { code: 'unknown' }),
          },
          outcomeOf,
        ),
      ),
      NO_QUORUM,
    );
    assert.equal((await ws.closed).code, 1013);
    await assert.rejects(handshake, { status: 503 });
    const events = await stream;
    assert.deepEqual([events.status, /^retry: /m.test(events.text)], [200, true]);
    for (const headers of [team.root, { authorization: OPS }, bearer(team.issuer.token('prometheus', ['admin']))]) {
      assert.equal((await exchange(follower, '/metrics', { headers })).status, 200);
    }
  });
});
