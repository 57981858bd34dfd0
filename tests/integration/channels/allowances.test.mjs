// What one person may add to the store in a day (docs/reference/configuration.md, "Per-client limits").
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { BUILD, Cluster, ROOT } from '../lib/cluster.mjs';
import { openStream } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { fieldBytes, fieldVarint, frame, http2Call } from '../lib/raw.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const CHANNELS = 4;
const KIB = 1024;
const LIMITS = `limits: {per_client: {channels_per_day: ${CHANNELS}, bytes_per_day: 100KiB}}`;
const LIMITED = 'RESOURCE_EXHAUSTED RATE_LIMITED';
const LARGE = { channelId: 'a', payload: Buffer.alloc(60 * KIB) };
const ROLES = `    person: {channels: {"*": [read, send, create], "own-*": [read, send, create, manage]}, conversations: [create]}
    manager: {channels: {"*": [read, send, manage]}, conversations: [create, manage], cluster: [status]}
    backend: {conversations: [access]}
`;

/** @type {<T>(count: number, make: (i: number) => T) => T[]} */
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));

describe('daily allowances', () => {
  let manager;

  const { team, call } = sharedTeam({ auth: ROLES, extra: LIMITS, route: { to: 'follower' } }, async () => {
    manager = bearer(team.issuer.token('manager', ['manager']));
    await Promise.all(['ann', 'bo', 'cy'].map((userId) => team.call(team.root, 'CreateBot', { userId })));
  });

  const outcome = (by, method, request) => outcomeOf(call(by, method, request));
  const person = (subject) => bearer(team.issuer.token(subject, ['person']));

  test('all kinds of channel and added members count together, and what exists stays open', async () => {
    const mallory = person('mallory');
    await call(mallory, 'CreateChannel', { channelId: 'first' });
    const { channelId } = (await call(mallory, 'CreatePrivateChannel', { requestId: 'r' })).channel;
    await call(mallory, 'OpenDirect', { userIds: ['ann', 'bo'] });
    await call(mallory, 'AddChannelMembers', { channelId, userIds: ['ann'] });
    for (const [method, request] of [
      ['CreateChannel', { channelId: 'second' }],
      ['CreateChannel', {}],
      ['CreatePrivateChannel', {}],
      ['OpenDirect', { userIds: ['ann', 'cy'] }],
      ['AddChannelMembers', { channelId, userIds: ['bo'] }],
    ]) {
      assert.equal(await outcome(mallory, method, request), LIMITED, method);
    }
    assert.equal((await call(mallory, 'CreateChannel', { channelId: 'first' })).created, false);
    assert.equal((await call(mallory, 'CreatePrivateChannel', { requestId: 'r' })).channel.channelId, channelId);
    assert.equal((await call(mallory, 'OpenDirect', { userIds: ['bo', 'ann'] })).created, false);
    assert.equal((await call(mallory, 'OpenDirect', { userIds: ['cy'] })).created, true);
    await call(mallory, 'CreateChannel', { channelId: 'own-1' });
    await call(mallory, 'SendMessage', { channelId });
    await call(person('another'), 'CreateChannel', { channelId: 'second' });
  });

  test('calls in flight together stay within it, and a refused one costs nothing', async () => {
    const eve = person('eve');
    for (let i = 0; i <= CHANNELS; i++) {
      assert.equal(await outcome(eve, 'CreatePrivateChannel', { memberIds: ['nobody'] }), 'NOT_FOUND USER_NOT_FOUND');
    }
    const outcomes = await Promise.all(range(50, () => outcome(eve, 'CreateChannel', {})));
    assert.deepEqual(outcomes.sort(), [...range(CHANNELS, () => 'OK'), ...range(50 - CHANNELS, () => LIMITED)]);
  });

  test('holders of users and of manage have none', async () => {
    for (const [by, method] of [
      [team.root, 'CreateChannel'],
      [manager, 'CreatePrivateChannel'],
    ]) {
      await Promise.all(range(CHANNELS + 1, () => call(by, method, {})));
      await call(by, 'SendMessages', { messages: [LARGE, LARGE] });
      await call(by, 'SendMessage', LARGE);
    }
  });

  test('messages count by their bytes, however they are sent', async () => {
    const writer = person('writer');
    await call(writer, 'SendMessage', LARGE);
    assert.equal(await outcome(writer, 'SendMessage', LARGE), LIMITED);
    assert.equal(await outcome(writer, 'SendMessages', { messages: range(400, () => ({ channelId: 'a' })) }), LIMITED);
    const stream = await openStream(team, 'grpc', team.follower, writer, 'Publish', { frame: 1, messages: [LARGE] });
    assert.equal(await stream.ended(), LIMITED);
    await team.follower.process.event('allowance_used_up', { subject: 'writer', limit: 'bytes_per_day' });
    await call(writer, 'SendMessage', { channelId: 'a', payload: Buffer.alloc(KIB) });
    await call(person('another'), 'SendMessage', LARGE);
  });

  test('Publish stores the frames that fit, also if they arrive together with one that does not', async () => {
    const headers = person('publisher');
    const leader = await team.cluster.leader();
    const send = (message) => team.grpc(leader, headers, 'SendMessage', message);
    await send(LARGE);
    await send({ channelId: 'a', payload: Buffer.alloc(30 * KIB) });
    const first = await send({ channelId: 'a' });
    const frames = [1, 1, 1, 12 * KIB, 1].map((size, i) =>
      frame(
        Buffer.concat([
          fieldVarint(1, i + 1),
          fieldBytes(2, Buffer.concat([fieldBytes(1, 'a'), fieldBytes(3, 'x'.repeat(size))])),
        ]),
      ),
    );
    const path = '/raftogram.v1.Messenger/Publish';
    const { trailers } = await http2Call(leader.grpc, path, Buffer.concat(frames), { headers });
    assert.match(decodeURIComponent(trailers['grpc-message']), /bytes_per_day/);
    const last = await send({ channelId: 'a' });
    assert.equal(Number(last.sequence), Number(first.sequence) + 4);
  });

  test('a reply counts by what it stores for the followers of its thread', async () => {
    const followers = range(50, (i) => `follower${i}`);
    await Promise.all(followers.map((userId) => team.call(team.root, 'CreateBot', { userId })));
    const root = await call(team.root, 'SendMessage', { channelId: 'a', mentioned: { userIds: followers } });
    const reply = { channelId: 'a', targetSequence: root.sequence, inThread: true };
    for (const [subject, at] of [
      ['near', await team.cluster.leader()],
      ['far', team.follower],
    ]) {
      let stored = 0;
      while ((await outcomeOf(team.grpc(at, person(subject), 'SendMessage', reply))) === 'OK') stored++;
      // Each writes 100 records of more than 100 bytes.
      assert.ok(stored >= 4 && stored <= 11, `${subject} has stored ${stored}`);
      assert.equal(await outcomeOf(team.grpc(at, person(subject), 'SendMessage', reply)), LIMITED);
    }
  });

  test('a write counts without code of its own, and reading and leaving always work', async () => {
    const talker = person('talker');
    const setTopic = (i) => outcome(talker, 'SetTopic', { channelId: 'a', topic: String(i).padEnd(KIB, '.') });
    assert.deepEqual(new Set(await Promise.all(range(100, setTopic))), new Set(['OK', LIMITED]));
    for (let i = 0; i < 20; i++) {
      await call(talker, 'MarkRead', { channelId: 'a', sequence: 1 });
      await call(talker, 'LeaveChannel', { channelId: 'a' });
    }
  });

  test('nobody deletes more than 16,384 edits in one batch', async () => {
    const send = (messages) => call(team.root, 'SendMessages', { messages });
    const { results } = await send(range(17, () => ({ channelId: 'a' })));
    const change = (kind) => results.map(({ sequence }) => ({ channelId: 'a', kind, targetSequence: sequence }));
    for (const edit of change('EDIT')) await send(range(1000, () => edit));
    await call(team.root, 'ReadHistory', { channelId: 'a', limit: 1 }); // the follower catches up
    assert.equal(await outcomeOf(send(change('DELETE'))), 'INVALID_ARGUMENT BATCH_TOO_LARGE');
    await send([...change('DELETE').slice(1), { channelId: 'a' }]);
  });

  test('that limit also holds for `access` to a private channel', async () => {
    const { channelId } = (await call(manager, 'CreatePrivateChannel', {})).channel;
    const send = (by, messages) => call(by, 'SendMessages', { messages });
    const { results } = await send(
      manager,
      range(17, () => ({ channelId })),
    );
    const change = (kind) => results.map(({ sequence }) => ({ channelId, kind, targetSequence: sequence }));
    for (const edit of change('EDIT'))
      await send(
        manager,
        range(1000, () => edit),
      );
    await call(manager, 'ReadHistory', { channelId, limit: 1 }); // the follower catches up
    const backend = bearer(team.issuer.token('backend', ['backend']));
    assert.equal(await outcomeOf(send(manager, change('DELETE'))), 'INVALID_ARGUMENT BATCH_TOO_LARGE');
    assert.equal(await outcomeOf(send(backend, change('DELETE'))), 'INVALID_ARGUMENT BATCH_TOO_LARGE', 'with `access`');
    await send(backend, change('DELETE').slice(1));
  });

  test("a person's hooks share an allowance, which is not that of the person's messages", async () => {
    const owner = person('owner');
    await call(owner, 'CreateChannel', { channelId: 'own-hooks' });
    const responses = [];
    for (const name of ['one', 'two']) {
      const { path } = await call(owner, 'CreateIncomingHook', { channelId: 'own-hooks', name });
      await call(owner, 'ListChannels', {}); // a follower that lacks the hook may respond 503 to a large post
      responses.push(await exchange(team.follower, path, { method: 'POST', body: 'x'.repeat(60 * KIB) }));
    }
    assert.deepEqual(
      responses.map(({ status }) => status),
      [200, 429],
    );
    const [, { headers, json }] = responses;
    assert.match(json.message, new RegExp(`try again in ${headers['retry-after']} s`));
    await call(owner, 'SendMessage', LARGE);
  });

  test(
    "the manual's commands find who created channels, and delete them",
    needs(runs('jq', '--version'), 'jq is missing'),
    async () => {
      const list = async () => (await call(manager, 'ListChannels', {})).channels.map(({ channelId }) => channelId);
      const kept = await list();
      const vandal = person('vandal');
      await call(vandal, 'CreateChannel', { channelId: 'a' });
      await call(vandal, 'CreateChannel', { channelId: '-x "it\'s"\na' });
      await call(vandal, 'CreateChannel', {});
      await call(vandal, 'CreatePrivateChannel', { memberIds: ['ann'] });
      const { channelId } = (await call(vandal, 'OpenDirect', { userIds: ['ann', 'bo'] })).channel;
      await team.follower.process.event('channel_created', { channel_id: channelId });
      assert.equal((await list()).length, kept.length + CHANNELS);

      const dir = mkdtempSync(join(team.cluster.dir, 'admin-'));
      writeFileSync(join(dir, 'node1.log'), team.follower.process.stderr);
      writeFileSync(join(dir, 'token'), manager.authorization.replace('Bearer ', ''), { mode: 0o600 });
      const [script] = /^jq .*channel_created[^`]*/m.exec(
        readFileSync(join(ROOT, 'docs/reference/configuration.md'), 'utf8'),
      );
      const env = {
        PATH: `${BUILD}:${process.env.PATH}`,
        RAFTOGRAM_ADDR: team.cluster.knownLeader.grpc,
        RAFTOGRAM_TOKEN_FILE: 'token',
      };
      const { stdout } = await promisify(execFile)('sh', ['-ec', script.replace('mallory', 'vandal')], {
        cwd: dir,
        env,
      });
      assert.match(stdout, new RegExp(`^ *${CHANNELS} vandal$`, 'm'));
      assert.deepEqual(await list(), kept);
    },
  );
});

test('without logins there are no allowances', async (t) => {
  const cluster = await Cluster.start({ size: 1, extra: LIMITS });
  t.after(() => cluster.destroy());
  const client = cluster.client(await cluster.leader());
  await Promise.all(range(CHANNELS + 1, (i) => client.createChannel({ channelId: `c${i}` })));
});
