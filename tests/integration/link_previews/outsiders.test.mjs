// Who and what cannot have link previews and durations: end users, and a cluster that is being upgraded.
import assert from 'node:assert/strict';
import { finished } from 'node:stream/promises';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { addEndUser, createApplicationTeam, createRoom, endUserToken } from '../lib/end_users.mjs';
import { grpcUpload } from '../lib/files.mjs';
import { errorDetails } from '../lib/messenger.mjs';

const url = 'https://a.example/';
const content = { payload: Buffer.from(url), linkPreviews: [{ url, title: 'A' }] };

test('an end user cannot send a preview', async (t) => {
  const team = await createApplicationTeam({ size: 1 });
  t.after(() => team.destroy());
  await team.start();
  await team.call(team.root, 'SetLinkPreviews', { isEnabled: true });
  const channelId = await createRoom(team, [(await addEndUser(team, 'kim')).userId]);
  const kim = bearer(endUserToken(team, 'kim'));
  assert.equal(
    await outcomeOf(team.call(kim, 'SendMessage', { channelId, ...content })),
    'PERMISSION_DENIED FORBIDDEN',
  );
  await team.call(kim, 'SendMessage', { channelId, payload: content.payload });
});

test('previews and durations get MEMBER_TOO_OLD before the upgrade is finalized', async (t) => {
  const cluster = await Cluster.start({ size: 1, maxFormat: 13, extra: 'files: {quota: 1GiB}' });
  t.after(() => cluster.destroy());
  await cluster.liftMaxFormat();
  const client = cluster.client(await cluster.leader());
  const channelId = 'old';
  await client.createChannel({ channelId });
  const messages = [{ channelId, authorId: 'ann', ...content }];
  /** @type {(method: string, request: object) => Promise<any>} */
  const callOnce = (method, request) => client.call(client.messenger, method, request, { patience: 0 });
  const isTooOld = (/** @type {any} */ error) => errorDetails(error).info.reason === 'MEMBER_TOO_OLD';
  /** @param {number} durationMs */
  const upload = (durationMs) => grpcUpload(client, { channelId, name: 'a.m4a', durationMs }, Buffer.from('sound'));

  await assert.rejects(callOnce('SendMessage', messages[0]), isTooOld);
  await assert.rejects(callOnce('SendMessages', { messages }), isTooOld);
  await assert.rejects(finished(client.messenger.Publish().end({ frame: 1, messages }).resume()), isTooOld);
  assert.match(await outcomeOf(upload(4200)), / MEMBER_TOO_OLD$/);
  await upload(0);

  await client.call(client.cluster, 'FinalizeUpgrade', {});
  assert.equal((await upload(4200)).durationMs, 4200);
  await assert.rejects(callOnce('SendMessage', messages[0]), /previews/);
});
