// limits.end_users, and that a back end has no daily allowance.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { openStream } from '../lib/conversations.mjs';
import { APPLICATION_ROLES, addEndUser, callAsBackend, createRoom } from '../lib/end_users.mjs';
import { upload } from '../lib/files.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const KIB = 1024;
const BURST = 5;
const TOO_FAST = /RATE_LIMITED: .*limits\.end_users\.sends_per_second\): try again in \d+ s/;
const NO_SPACE = /FILE_QUOTA: .*limits\.end_users\.file_bytes.*half of files\.quota/;
const CONFIG = `files: {quota: 1000KiB}
limits:
  per_client: {channels_per_day: 2, bytes_per_day: 200KiB}
  end_users: {sends_per_second: 1, bytes_per_day: 100KiB, file_bytes: 300KiB}
`;

const { team, call } = sharedTeam({ auth: APPLICATION_ROLES, extra: CONFIG, route: { to: 'follower' } });

/** @param {string} subject */
async function customer(subject) {
  const { userId, header } = await addEndUser(team, subject);
  const channelId = await createRoom(team, [userId, 'root']);
  await call(header, 'WhoAmI');
  return { userId, header, channelId };
}

/**
 * Repeats a call until it is refused. The allowance refills meanwhile, so only the least number is certain.
 * @param {number} least @param {() => Promise<unknown>} attempt
 */
async function exhaust(least, attempt) {
  for (let i = 0; i < least; i++) await attempt();
  await assert.rejects(async () => {
    for (let i = 0; i < 20; i++) await Promise.all(Array.from({ length: least }, attempt));
  }, TOO_FAST);
}

test('messages, edits and reactions have a rate, for each end user alone', async () => {
  for (const kind of ['MESSAGE', 'EDIT', 'REACTION']) {
    const { header, channelId } = await customer(`fast-${kind}`);
    const { sequence } = await call(header, 'SendMessage', { channelId });
    const request = { channelId, kind, payload: Buffer.from('x'), targetSequence: kind === 'MESSAGE' ? 0 : sequence };
    await exhaust(BURST - 1, () => call(header, 'SendMessage', request));
    await call(header, 'MarkRead', { channelId, sequence });
    await call('root', 'SendMessages', { messages: Array(2 * BURST).fill({ channelId }) });
  }
});

test('a batch or a frame counts by its messages, and one beyond the burst stores nothing', async () => {
  const { header, channelId } = await customer('batches');
  /** @param {number} count */
  const batch = (count) => ({ messages: Array(count).fill({ channelId }) });
  await assert.rejects(call(header, 'SendMessages', batch(BURST + 1)), /at most 5 messages at once .*sends_per_second/);
  const stream = await openStream(team, 'grpc', team.follower, header, 'Publish', { frame: 1, ...batch(BURST + 1) });
  assert.equal(await stream.ended(), 'RESOURCE_EXHAUSTED RATE_LIMITED');
  const outcomes = await Promise.all([1, 2].map(() => outcomeOf(call(header, 'SendMessages', batch(BURST)))));
  assert.deepEqual(outcomes.sort(), ['OK', 'RESOURCE_EXHAUSTED RATE_LIMITED']);
  assert.equal((await call('root', 'ReadHistory', { channelId })).messages.length, BURST);
});

test('signals and read marks have a rate of their own', async () => {
  for (const [method, request] of Object.entries({ SendSignal: { kind: 'typing' }, MarkRead: { sequence: 1 } })) {
    const { header, channelId } = await customer(method);
    await call('root', 'SendMessage', { channelId });
    await exhaust(5 * BURST, () => call(header, method, { channelId, ...request }));
    await call(header, 'SendMessage', { channelId });
  }
});

test('an end user has a daily allowance of their own, and the back end has none', async () => {
  const { header, channelId } = await customer('wordy');
  const large = { channelId, payload: Buffer.alloc(60 * KIB) };
  await call(header, 'SendMessage', large);
  await assert.rejects(call(header, 'SendMessage', large), /RATE_LIMITED: .*limits\.end_users\.bytes_per_day/);
  for (let i = 0; i < 5; i++) {
    await callAsBackend(team, 'SendMessage', large);
    await createRoom(team, []);
  }
});

test('uploads have a daily allowance, also those that are discarded or refused', async () => {
  const TOO_MUCH = /RATE_LIMITED: .*upload only four times .*limits\.end_users\.file_bytes\): try again in \d+ s/;
  const { header, channelId } = await customer('restless');
  /** @param {number} kib @param {object} [headers] */
  const send = (kib, headers = header) => upload(team.follower, channelId, Buffer.alloc(kib * KIB), { headers });
  for (let i = 0; i < 4; i++) await call(header, 'DiscardUpload', { channelId, fileId: (await send(285)).fileId });
  await assert.rejects(send(301), NO_SPACE);
  for (let i = 0; i < 60; i++) await assert.rejects(send(301), /FILE_QUOTA|RATE_LIMITED/);
  await assert.rejects(send(1), TOO_MUCH);
  await call(header, 'SendMessage', { channelId });
  await call('root', 'DiscardUpload', { channelId, fileId: (await send(1, team.root)).fileId });
});

test('files fit the share of one end user and half of the quota, which deletion and erasure free', async () => {
  const [ann, bob] = [await customer('ann'), await customer('bob')];
  /** @param {{header: object, channelId: string}} by @param {number} kib */
  async function attach({ header, channelId }, kib) {
    const { fileId } = await upload(team.leader, channelId, Buffer.alloc(kib * KIB), { headers: header });
    return (await call(header, 'SendMessage', { channelId, fileIds: [fileId] })).sequence;
  }
  /** @param {{header: object, channelId: string}} by @param {number} kib */
  const attachOnceFreed = (by, kib) =>
    until('the quota to be freed', async () => (await outcomeOf(attach(by, kib))) === 'OK');

  const targetSequence = await attach(ann, 300);
  await assert.rejects(attach(ann, 1), NO_SPACE);
  await assert.rejects(attach(bob, 201), NO_SPACE);
  await attachOnceFreed(bob, 200);
  await assert.rejects(attach(bob, 1), NO_SPACE);
  await attach({ header: team.root, channelId: ann.channelId }, 400);

  await call(ann.header, 'SendMessage', { channelId: ann.channelId, kind: 'DELETE', targetSequence });
  await attachOnceFreed(await customer('cy'), 300);

  await callAsBackend(team, 'SetDisabled', { userId: bob.userId, isDisabled: true });
  await callAsBackend(team, 'EraseUser', { userId: bob.userId, eraseMessages: true });
  await attachOnceFreed(ann, 200);
  await assert.rejects(attach(ann, 1), NO_SPACE);

  const token = saveSecret(team.cluster.dir, 'token', team.issuer.token('operator', ['admin']));
  await ctl(['-addr', team.leader.grpc, '-timeout', '40s', '-token-file', token, 'verify']);
});
