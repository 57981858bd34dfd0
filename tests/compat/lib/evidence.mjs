// The part of the workload in which edits destroy earlier texts, and a hold finds and keeps all that a person has had.
import { awaitCompleteHold } from './holds.mjs';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

export const EVIDENCE = 'team-evidence';
/** Only the hold still has these. */
export const EVIDENCE_TEXTS = { expired: 'expired text', rewritten: 'rewritten text', streamed: 'streamed text' };
const holdId = 'audit';

/** @param {TeamWorkload} team */
async function rewrite(team, channelId) {
  const { sequence: targetSequence } = await team.say('cat', channelId, EVIDENCE_TEXTS.rewritten);
  await team.say('cat', channelId, 'a second text', { kind: 'EDIT', targetSequence });
  await team.say('cat', channelId, 'the last text', { kind: 'EDIT', targetSequence, erasesEarlier: true });
}

/** @param {TeamWorkload} team */
export async function writeEvidence(team) {
  await rewrite(team, team.channels.public);

  // Only this message ties the bot to the channel.
  const channelId = (team.channels.evidence = EVIDENCE);
  await team.call('root', 'CreateChannel', { channelId });
  await team.call('root', 'CreateBot', { userId: 'witness' });
  const { sequence: expired } = await team.say('root', channelId, EVIDENCE_TEXTS.expired, { authorId: 'witness' });
  await team.call('root', 'SetHold', { holdId, userIds: ['witness'] });
  await awaitCompleteHold(team.client, holdId);

  await team.say('ben', channelId, 'a reply', { targetSequence: expired, inThread: true });
  await team.say('ben', channelId, '👍', { kind: 'REACTION', targetSequence: expired });
  await rewrite(team, channelId);
  const { sequence } = await team.say('app', channelId, EVIDENCE_TEXTS.streamed, { isStreaming: true });
  await team.call('app', 'AppendStream', { channelId, sequence, text: 'another answer', replacesText: true });
  const { sequence: last } = await team.call('app', 'StopStream', { channelId, sequence });
  await team.call('root', 'UpdateChannel', { channelId, retention: { maxMessages: last - expired } });
  await team.call('root', 'Export', { format: 'html', holdId, sinceUnixMs: 1, hasDeleted: true });
}

/** @param {import('./client.mjs').ReleaseClient} admin */
export async function readEvidence(admin) {
  const { events } = await admin.call('ListAdminEvents', { limit: 1000 });
  return {
    hold: await admin.call('GetHold', { holdId }),
    thread: await admin.call('ReadThread', { channelId: EVIDENCE, rootSequence: 1 }),
    events: events.filter(({ method }) => ['SetHold', 'ReleaseHold', 'Export'].includes(method)),
  };
}
