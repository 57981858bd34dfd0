// The worst cases of calls.
import { publicChannel, quotes, times } from './states.mjs';

/** @typedef {import('./workspace.mjs').Person} Person */

/** A member in a call with an admin. @param {Person} member */
async function callOf(member) {
  const channelId = await publicChannel(member);
  const other = await member.workspace.admin.call('JoinCall', { channelId });
  const { participantId, call } = await member.call('JoinCall', { channelId });
  return { own: { channelId, participantId }, otherId: other.participantId, callId: call.callId };
}

/** @type {Record<string, (member: Person) => Promise<any>>} */
export const CALL_CASES = {
  // Each join ends one call, and starts another.
  async JoinCall(member) {
    const ids = [await publicChannel(member), await publicChannel(member)];
    return {
      request: (/** @type {number} */ i) => ({ channelId: ids[i % 2] }),
      mayFail: ['FAILED_PRECONDITION'],
    };
  },
  LeaveCall: async (member) => ({ request: (await callOf(member)).own }),
  async DeclineCall(member) {
    const { own, callId } = await callOf(member);
    return { request: { channelId: own.channelId, callId } };
  },
  async SetCallMedia(member) {
    const { own } = await callOf(member);
    return { request: (/** @type {number} */ i) => ({ ...own, hasCamera: i % 2 === 0 }) };
  },
  async SendCallSignal(member) {
    const { own, otherId } = await callOf(member);
    const data = quotes(32 << 10);
    return {
      request: (/** @type {number} */ i) => ({ ...own, signal: { participantId: otherId, version: i + 1, data } }),
      mayFail: ['RESOURCE_EXHAUSTED'],
    };
  },
  WaitForCall: async (member) => ({ request: (await callOf(member)).own }),
  GetCall: async (member) => ({ request: { channelId: (await callOf(member)).own.channelId } }),
  async ReadCalls(member) {
    const { own } = await callOf(member);
    return { request: { channelId: own.channelId, sequences: times(100, () => 1) } };
  },
};
