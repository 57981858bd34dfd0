// What a JWT's subject has written, and an account that takes its id later.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { base64 } from '../lib/conversations.mjs';
import { download, upload } from '../lib/files.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const NOT_AUTHOR = 'PERMISSION_DENIED NOT_AUTHOR';

const jwt = (subject, role) => bearer(team.issuer.token(subject, [role]));
const say = (caller, more) => team.call(caller, 'SendMessage', { channelId: 'a', payload: base64('text'), ...more });

const { team } = sharedTeam({
  size: 1,
  auth: `    staff: {channels: {"*": [read, send, create]}}
    importer: {channels: {"*": [read, send, create, send_as, manage]}, cluster: [users]}
    bridge: {channels: {"*": [read, send, send_as]}}`,
  extra: 'files: {quota: 1MiB}',
});

test('an account owns only what was written since it exists', async () => {
  const write = async (caller, channelId) => ({
    ...(await team.call(caller, 'CreateChannel', { channelId })),
    targetSequence: (await say(caller)).sequence,
    fileId: (await upload(team.cluster.knownLeader, 'a', 'bytes', { headers: caller })).fileId,
  });
  const earlier = await write(jwt('ann', 'staff'), 'earlier');
  const ann = await team.join('ann', ['staff']);
  const later = await write(ann, 'later');
  const attempt = async ({ channelId, targetSequence, fileId }) => {
    const { channels } = await team.call(ann, 'ListChannels', { withPermissions: true });
    return [
      channels.find((channel) => channel.channelId === channelId).permissions.includes('rename'),
      await outcomeOf(team.call(ann, 'UpdateChannel', { channelId, name: 'Mine' })),
      await outcomeOf(say(ann, { kind: 'EDIT', targetSequence })),
      await outcomeOf(say(ann, { kind: 'DELETE', targetSequence, payload: '' })),
      (await download(team.cluster.knownLeader, fileId, ann)).status,
      await outcomeOf(say(ann, { fileIds: [fileId] })),
    ];
  };
  assert.deepEqual(await attempt(earlier), [
    false,
    'PERMISSION_DENIED FORBIDDEN',
    NOT_AUTHOR,
    NOT_AUTHOR,
    404,
    'NOT_FOUND FILE_NOT_FOUND',
  ]);
  assert.deepEqual(await attempt(later), [true, 'OK', 'OK', 'OK', 200, 'OK']);
});

test('a bridge still edits what it has sent under that id', async () => {
  const bridge = jwt('bridge', 'bridge');
  const { sequence } = await say(bridge, { authorId: 'bob' });
  const bob = await team.join('bob', ['staff']);
  const edit = { kind: 'EDIT', targetSequence: sequence, authorId: 'bob' };
  assert.deepEqual([await outcomeOf(say(bob, edit)), await outcomeOf(say(bridge, edit))], [NOT_AUTHOR, 'OK']);
});

test('imported messages belong to an account only once an import has matched it', async () => {
  const importer = jwt('importer', 'importer');
  await team.call(importer, 'ImportChannel', { sourceKey: 'old', channelId: 'old' });
  const messages = [{ sourceKey: '1', authorId: 'cy', timestampUnixMs: 1000, payload: base64('text') }];
  await team.call(importer, 'ImportMessages', { channelId: 'old', messages });
  const cy = await team.join('cy', ['staff']);
  const edit = () => outcomeOf(say(cy, { channelId: 'old', kind: 'EDIT', targetSequence: 1 }));
  assert.equal(await edit(), NOT_AUTHOR);
  await team.call(team.root, 'ImportUser', { sourceKey: 'cy', userId: 'cy', useExisting: true });
  assert.equal(await edit(), 'OK');
});
