// The part of the workload that has legal holds and a retention policy.
import assert from 'node:assert/strict';
import { YEAR_MS } from '../../integration/lib/clock.mjs';
import { until } from '../../integration/lib/cluster.mjs';
import { TODAY } from './builds.mjs';
import { ReleaseClient } from './client.mjs';

export const HELD = 'team-held';
export const HELD_TEXT = 'deleted under a hold';

/**
 * From format 14 on, a hold on a person covers every conversation until it has found theirs. The release's proto files
 * lack GetHold, which tells when, so this asks with today's.
 * @param {ReleaseClient} client
 * @param {string} holdId
 */
export async function awaitCompleteHold({ cluster, release }, holdId) {
  if (cluster.knownLeader.program !== TODAY.daemon && !release.has('GetHold')) return;
  const admin = new ReleaseClient(TODAY, cluster);
  await until('the hold to be complete', async () => {
    const { isComplete, reason } = await admin.attempt('GetHold', { holdId });
    return isComplete || reason === 'MEMBER_TOO_OLD';
  });
}

/**
 * Leaves a hold with a deleted message and its file, and a policy of which a part is pending.
 * @param {import('./team.mjs').TeamWorkload} team
 */
export async function writeHolds(team) {
  const channelId = (team.channels.held = HELD);
  await team.call('root', 'CreateChannel', { channelId });
  await team.call('root', 'SetHold', { holdId: 'case', name: 'A case', userIds: ['old-bot'], channelIds: [channelId] });
  await awaitCompleteHold(team.client, 'case');
  await team.call('root', 'SetHold', { holdId: 'released', channelIds: [channelId] });
  const fileIds = [await team.upload('cat', channelId, 'held.txt', Buffer.from('evidence'))];
  team.files.push(...fileIds);
  const { sequence } = await team.say('cat', channelId, HELD_TEXT, { fileIds });
  await team.say('cat', channelId, '', { kind: 'DELETE', targetSequence: sequence });
  await team.call('root', 'ReleaseHold', { holdId: 'released' });
  assert.equal((await team.attempt('root', 'DeleteChannel', { channelId })).reason, 'ON_HOLD');

  // No test looks that far ahead.
  const ages = { publicMaxAgeMs: 50 * YEAR_MS, privateMaxAgeMs: 40 * YEAR_MS };
  await team.client.call('SetRetentionPolicy', { ...ages, delayMs: 1 });
  await until('the policy to take effect', async () => !(await team.client.call('GetRetentionPolicy')).pending);
  await team.call('root', 'SetRetentionPolicy', { ...ages, directMaxAgeMs: 30 * YEAR_MS });
}

/** @param {ReleaseClient} admin */
export async function readHolds(admin) {
  const { policy, pending } = await admin.call('GetRetentionPolicy'); // a restore starts the delay again
  return { ...(await admin.call('ListHolds')), policy, pending };
}
