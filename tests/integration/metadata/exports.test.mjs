// Metadata in exports, and on its way back from a backup.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Company, everythingIn, messagesIn } from '../lib/exports.mjs';

test('every export has the metadata, and an import from a backup brings that of messages back', async (t) => {
  const company = await Company.start();
  const { target } = company;
  t.after(() => target.stop());
  const [room, first, current, event] = [{ order: '4711' }, { v: '1' }, { v: '<i>2</i>' }, { event: 'paid' }];
  const channelId = await company.createPrivate('ann', 'order', ['bob'], { metadata: room });
  const targetSequence = await company.say('ann', channelId, 'Hello', { metadata: first });
  await company.say('ann', channelId, 'Hi', { kind: 'EDIT', targetSequence, metadata: current });
  await company.say('bob', channelId, 'Plain');
  await company.say('bob', channelId, '', { metadata: event });
  const backup = await company.save();

  const { stdout } = await target.run(['backup', 'export', backup, '-all']);
  const lines = stdout
    .trim()
    .split('\n')
    .map((/** @type {string} */ line) => JSON.parse(line));
  /** @param {string} type */
  const exported = (type) => lines.filter((line) => line.type === type).map(({ metadata }) => metadata);
  assert.deepEqual(exported('message'), [first, current, undefined, event]);
  assert.deepEqual(exported('conversation').at(-1), room);

  const { files } = await company.export('slack', ['-private', '-backup', backup]);
  assert.deepEqual(JSON.parse(String(files.get('groups.json')))[0].app_metadata, room);
  assert.deepEqual(
    messagesIn(files, 'order').map((message) => message.app_metadata),
    [current, undefined, event],
  );
  const html = everythingIn((await company.export('html', ['-private', '-backup', backup])).files);
  assert.match(html, /Metadata: .*order.* = .*4711/);
  assert.match(html, /Metadata: .*&lt;i&gt;2/);

  await company.by('ann', 'DeleteChannel', { channelId });
  await target.import(backup, ['-channel', channelId], { format: 'backup' });
  const [restored] = (await company.by('ann', 'ListChannels', { prefix: 'pv' })).channels;
  const history = await target.history(restored.channelId, company.as.ann);
  assert.deepEqual(
    history.filter(({ kind }) => kind === 'MESSAGE').map(({ metadata }) => metadata),
    [current, {}, event],
  );
});
