// Participants who are gone, and ringing that nobody answers.
// Long: it waits for the 30 s of silence and the 45 s of ringing.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { Conversations } from '../lib/conversations.mjs';
import { NOT_IN_CALL, Participant } from './participant.mjs';

const PATIENCE_MS = 90_000;

test('after the leader is killed, only the silent participant leaves, and the unanswered call is missed', async (t) => {
  const team = await Conversations.create({ size: 3 });
  t.after(() => team.destroy());
  await team.start();
  const leader = await team.cluster.leader();
  const [first, second] = team.cluster.followersOf(leader);
  /** @param {string} id @param {any} node @returns {import('./participant.mjs').Caller} */
  const as = (id, node) => (method, request) => team.grpc(node, team.as(id), method, request, { isSteady: true });
  const channelId = await team.open('ann', ['bob', 'cat']);
  const { channel } = await team.by('dan', 'OpenDirect', { userIds: ['eve'] });
  const ann = await Participant.join(as('ann', first), channelId);
  const bob = await Participant.join(as('bob', second), channelId);
  await Participant.join(as('cat', leader), channelId);
  const dan = await Participant.join(as('dan', first), channel.channelId);
  await leader.process.stop('SIGKILL');

  let outcome = '';
  await Promise.all([
    outcomeOf(dan.waitUntil(() => false, PATIENCE_MS)).then((/** @type {string} */ ended) => (outcome = ended)),
    ...[ann, bob].map((each) => each.waitUntil(() => outcome, PATIENCE_MS)),
  ]);
  assert.equal(outcome, NOT_IN_CALL);
  assert.deepEqual(ann.userIds, ['ann', 'bob']);
  const request = { channelId: dan.channelId, sequences: [dan.call.sequence] };
  const [missed] = (await as('eve', second)('ReadCalls', request)).calls;
  assert.equal(missed.isMissed, true);
  assert.ok(missed.endedUnixMs - missed.startedUnixMs >= 45_000);
});
