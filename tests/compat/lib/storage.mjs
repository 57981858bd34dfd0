// The part of the workload with shares and files in S3. Both begin in a cluster that already has files and hooks.
import assert from 'node:assert/strict';
import { until } from '../../integration/lib/cluster.mjs';
import { post, verdictOf } from '../../integration/lib/files.mjs';

const CHANNEL = 'team-files';
const SHARE_BYTES = 1000000; // one of the team's large files
const POPULAR_REACTIONS = 2000; // from here on, each person has a share

/** @param {import('./team.mjs').TeamWorkload} team */
async function exceedShares(team) {
  await team.attach('dan', CHANNEL, 'purged');
  const refusal = await post(team.client.cluster.knownLeader, CHANNEL, Buffer.alloc(1), {
    headers: team.people.amy.metadata,
  });
  assert.equal(verdictOf(refusal), '429 FILE_QUOTA');
  await team.call('root', 'DeleteUserFiles', { userId: 'dan' });

  const { channelId } = (await team.call('dan', 'CreatePrivateChannel', { name: 'shares' })).channel;
  await team.call('dan', 'CreateIncomingHook', { channelId, name: 'within the share' });
  assert.ok((await team.attempt('dan', 'CreateIncomingHook', { channelId, name: 'beyond it' })).reason);

  const { sequence: targetSequence } = await team.say('dan', channelId, 'popular');
  const reaction = (number) => ({ channelId, kind: 'REACTION', targetSequence, payload: Buffer.from(`${number}`) });
  for (let sent = 0; sent < POPULAR_REACTIONS; sent += 500) {
    await team.people.dan.call('SendMessages', { messages: Array.from({ length: 500 }, (_, i) => reaction(sent + i)) });
  }
  for (let i = 0; i <= 20; i += 1) await team.attempt('dan', 'SendMessage', reaction(POPULAR_REACTIONS + i));
}

/** @param {import('./team.mjs').TeamWorkload} team */
export function useBucket({ bucket, settings }) {
  const s3 = {
    endpoint: bucket.endpoint,
    bucket: bucket.bucket,
    credentials_file: bucket.credentialsFile,
    prefix: 'chat/',
  };
  Object.assign(settings.files, { quota_per_user: SHARE_BYTES, s3 });
  Object.assign(settings.webhooks, { max_incoming_per_user: 1, max_outgoing_per_user: 1 });
}

/**
 * Leaves files both in the store and in the bucket.
 * @param {import('./team.mjs').TeamWorkload} team
 */
export async function writeStorage(team) {
  const { client, bucket, settings } = team;
  useBucket(team);
  settings.files.s3.keep_deleted = 0;
  await team.restart();
  await team.call('root', 'CreateChannel', { channelId: CHANNEL });
  await exceedShares(team);

  await team.call('root', 'OwnFiles');
  for (const to of ['s3', 'store']) {
    let pageToken = '';
    do ({ nextPageToken: pageToken } = await client.call('MoveFiles', { to, pageToken }));
    while (pageToken);
  }
  await until('the leader to delete the objects', () => bucket.objects.size === 0, { timeout: 60000, every: 100 });
  await team.attach('ben', CHANNEL, 'in the bucket');
  assert.equal(bucket.objects.size, 1);
  // With the default, the leader seldom renews the ownership marker, and the log comes to rest.
  delete settings.files.s3.keep_deleted;
  await team.restart();
}
