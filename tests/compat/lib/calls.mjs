// The part of the workload that has calls. No media flows.
import assert from 'node:assert/strict';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

const CHANNEL = 'team-calls';

/**
 * Leaves a call that two people have had, and a missed one.
 * @param {TeamWorkload} team
 */
export async function writeCalls(team) {
  const channelId = (team.channels.calls = CHANNEL);
  await team.call('root', 'CreateChannel', { channelId });
  for (const [who, participantId] of Object.entries(await beginCall(team)))
    await team.people[who].call('LeaveCall', { channelId, participantId });

  const direct = { channelId: team.channels.direct };
  const { call, participantId } = await team.people.amy.call('JoinCall', direct);
  await team.people.ben.call('DeclineCall', { ...direct, callId: call.callId });
  await team.people.amy.call('LeaveCall', { ...direct, participantId });
}

/**
 * Returns the participants' ids by name. The leader ends the call after 30 s.
 * @param {TeamWorkload} team
 */
export async function beginCall({ people }) {
  const participants = {};
  for (const [who, media] of Object.entries({ amy: { hasCamera: true }, ben: { hasScreen: true } })) {
    const { participantId } = await people[who].call('JoinCall', { channelId: CHANNEL, requestId: who });
    await people[who].call('SetCallMedia', { channelId: CHANNEL, participantId, ...media });
    participants[who] = participantId;
  }
  return participants;
}

/**
 * Ends the call of beginCall(), and checks what is kept of it.
 * @param {TeamWorkload} team
 * @param {Record<string, string>} participants
 */
export async function finishCall(team, participants) {
  for (const [who, participantId] of Object.entries(participants))
    await team.people[who].call('LeaveCall', { channelId: CHANNEL, participantId });
  const { calls } = await team.people.ben.call('ReadCalls', { channelId: CHANNEL, sequences: [2] });
  assert.deepEqual(calls[0].attendeeIds, Object.keys(participants));
  assert.notEqual(calls[0].endedUnixMs, '0');
}

/**
 * @param {TeamWorkload} team
 * @param {import('./client.mjs').ReleaseClient} ben
 */
export async function readCalls({ channels }, ben) {
  const sequences = Array.from({ length: 100 }, (_, i) => i + 1);
  return {
    ended: await ben.call('ReadCalls', { channelId: CHANNEL, sequences }),
    missed: await ben.call('ReadCalls', { channelId: channels.direct, sequences }),
  };
}
