// Metadata in exports, and on its way back from a backup.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Company, everythingIn, messagesIn } from '../lib/exports.mjs';

test('every export has the metadata, and an import from a backup brings it back', async (t) => {
  const company = await Company.start();
  const { target } = company;
  t.after(() => target.stop());
  const [room, first, current, event] = [{ order: '4711' }, { v: '1' }, { v: '<i>2</i>' }, { event: 'paid' }];
  const channelId = await company.createPrivate('ann', 'order', ['bob'], { metadata: room, sharesReads: true });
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
  assert.deepEqual([restored.metadata, restored.sharesReads], [room, true]);
  const history = await target.history(restored.channelId, company.as.ann);
  assert.deepEqual(
    history.filter(({ kind }) => kind === 'MESSAGE').map(({ metadata }) => metadata),
    [current, undefined, event],
  );
});

test('deletion, erasesEarlier, trimming and erasure remove it, unless a hold keeps it', async (t) => {
  const company = await Company.start();
  const { target } = company;
  t.after(() => target.stop());
  const ways = ['deleted', 'edited', 'rewritten', 'trimmed', 'erased'];
  /** @param {string} name */
  const fill = async (name, isHeld = false) => {
    const channelId = await company.createPrivate('ann', name, ['cyd']);
    const short = await company.createPrivate('ann', `${name} short`, [], { retention: { maxMessages: 1 } });
    if (isHeld) await company.by('boss', 'SetHold', { holdId: name, channelIds: [channelId, short] });
    await company.say('ann', short, 'text', { metadata: { mark: `${name}-trimmed` } });
    await company.say('ann', short, 'newer');
    /** @type {(way: string, more?: object, author?: string) => Promise<string>} */
    const say = (way, more, author = 'ann') =>
      company.say(author, channelId, 'text', { metadata: { mark: `${name}-${way}` }, ...more });
    const deleted = await say('deleted');
    await say('edited', { kind: 'EDIT', targetSequence: deleted });
    await company.say('ann', channelId, '', { kind: 'DELETE', targetSequence: deleted });
    await say('kept', { kind: 'EDIT', targetSequence: await say('rewritten'), erasesEarlier: true });
    await say('erased', {}, 'cyd');
  };
  await fill('free');
  await fill('held', true);
  await company.by('boss', 'SetDisabled', { userId: 'cyd', isDisabled: true });
  await company.by('boss', 'EraseUser', { userId: 'cyd', eraseMessages: true });

  const { backup, stored } = await until('the erasure', async () => {
    const path = await company.save();
    const text = readFileSync(path, 'latin1');
    return !text.includes('free-erased') && { backup: path, stored: text };
  });
  /** @type {(text: string, name: string) => string[]} */
  const found = (text, name) => [...ways, 'kept'].filter((way) => text.includes(`${name}-${way}`));
  assert.deepEqual(found(stored, 'free'), ['kept']);
  assert.deepEqual(found(stored, 'held'), [...ways, 'kept']);
  for (const format of /** @type {const} */ (['slack', 'html'])) {
    const { files } = await company.export(format, ['-private', '-deleted', '-backup', backup]);
    assert.deepEqual(found(everythingIn(files), 'held'), [...ways, 'kept'], format);
  }
});
