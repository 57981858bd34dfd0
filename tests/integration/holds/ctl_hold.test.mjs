// raftogramctl hold, and what `user erase` and `file purge` say of holds.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { onTerminal } from '../lib/ctl.mjs';
import { upload } from '../lib/files.mjs';
import { Target } from '../lib/imports.mjs';

/** @type {Target} */
let target;

before(async () => {
  target = await Target.start({ size: 1, extra: 'files: {quota: 1MiB}' });
  for (const userId of ['ann', 'bob', 'cy']) await target.call('CreateUser', { userId });
  for (const channelId of ['sales', 'free']) await target.call('CreateChannel', { channelId });
});
after(() => target.stop());

/** @param {string[]} args */
const text = async (...args) => (await target.run(args)).stdout;
/** @param {string[]} args */
const json = async (...args) => JSON.parse(await text(...args, '-o', 'json'));
/** @param {number} code @param {string[]} args */
const refusal = async (code, ...args) => (await target.run(['hold', ...args], { code })).stderr;
const holds = async () => (await json('hold', 'list')).holds;

test('set only adds; remove and release say what follows, and ask', async () => {
  await text('hold', 'set', 'case', '-users', 'ann', '-users', 'bob', '-name', 'A case');
  await text('hold', 'set', 'case', '-channels', 'sales');
  const whole = { holdId: 'case', name: 'A case', userIds: ['ann', 'bob', 'cy'], channelIds: ['sales'] };
  assert.deepEqual(await json('hold', 'set', 'case', '-users', 'cy, ann'), whole);
  assert.match(await text('hold', 'list'), /case +A case +ann,bob,cy +sales/);

  for (const args of [
    ['remove', 'case', '-users', 'bob'],
    ['release', 'case'],
  ]) {
    assert.match(await refusal(2, ...args), /deletions that have waited[^]*needs -yes/);
    assert.match(await onTerminal('no', ['hold', ...args, ...target.flags()], 1), /deletions that have waited/);
  }
  assert.match(await refusal(1, 'set', 'case', '-users', 'anne'), /anne has no account/);
  assert.match(await refusal(2, 'set', 'case', '-users', 'ann,'), /an id is empty/);
  assert.match(await refusal(2, 'set', 'other'), /needs -users or -channels/);
  assert.match(await refusal(2, 'remove', 'case', '-yes'), /needs -users or -channels/);
  assert.match(await refusal(1, 'remove', 'case', '-channels', 'free', '-yes'), /does not name free/);
  assert.match(await refusal(1, 'remove', 'case', '-users', 'ann,bob,cy', '-channels', 'sales', '-yes'), /empty/);
  assert.match(await refusal(1, 'release', 'other', '-yes'), /HOLD_NOT_FOUND/);
  assert.deepEqual(await holds(), [whole]);

  await text('hold', 'remove', 'case', '-users', 'bob', '-yes');
  assert.deepEqual(await holds(), [{ ...whole, userIds: ['ann', 'cy'] }]);
  await onTerminal('yes', ['hold', 'release', 'case', ...target.flags()], 0);
  assert.deepEqual(await holds(), []);
});

test('show, remove and release count what only this hold keeps', async () => {
  await target.call('CreateChannel', { channelId: 'kept' });
  await text('hold', 'set', 'case', '-channels', 'kept,free');
  const { sequence } = await target.call('SendMessage', { channelId: 'kept', payload: base64('evidence') });
  await target.call('SendMessage', { channelId: 'kept', kind: 'DELETE', targetSequence: sequence });
  await until('the hold', async () => (await json('hold', 'show', 'case')).isComplete);
  assert.equal((await json('hold', 'show', 'case')).keptMessageCount, '1');
  const counts = /covers 2 conversations\. Releasing it destroys 1 message and 0 files/;
  assert.match(await text('hold', 'show', 'case'), counts);
  assert.match(await refusal(2, 'remove', 'case', '-channels', 'kept'), counts);
  assert.match(await refusal(2, 'release', 'case'), counts);
  assert.deepEqual(await json('hold', 'release', 'case', '-yes'), {});
  assert.match(await refusal(1, 'show', 'case'), /HOLD_NOT_FOUND/);
});

test('set asks before it replaces what a salvage has left of a hold', async () => {
  await target.call('CreateChannel', { channelId: '*' });
  await target.call('SetHold', { holdId: 'lost', name: 'Damaged: covers everything', channelIds: ['*'] });
  assert.match(await refusal(2, 'set', 'lost', '-users', 'ann'), /narrows[^]*needs -yes/);
  await text('hold', 'set', 'lost', '-users', 'ann', '-yes');
  assert.deepEqual(await holds(), [{ holdId: 'lost', name: '', userIds: ['ann'], channelIds: [] }]);
  await text('hold', 'release', 'lost', '-yes');
});

test('file purge and user erase say what a hold has kept', async () => {
  const headers = await target.team.join('dee', ['talker']);
  for (const channelId of ['sales', 'free']) {
    const { fileId } = await upload(target.team.cluster.nodes[0], channelId, 'numbers', { headers });
    await target.call('SendMessage', { channelId, payload: base64('words'), fileIds: [fileId] }, headers);
  }
  await text('hold', 'set', 'case', '-channels', 'sales');
  assert.match(await text('file', 'purge', 'dee', '-yes'), /Deleted 1 file of dee.*\nKept 1 file .* on hold/);

  await text('user', 'disable', 'dee');
  assert.match(
    await text('user', 'erase', 'dee', '-messages', '-yes'),
    /Erased dee only in part\.\n.* on hold were skipped/,
  );
  assert.equal((await json('user', 'erase', 'dee', '-messages', '-yes')).isWaitingForHold, true);
  assert.match(await text('hold', 'list'), /erasure .* waits.*\n +dee\n/);
  assert.deepEqual((await json('hold', 'list')).waitingErasureUserIds, ['dee']);
  assert.match((await target.run(['hold', 'release', 'case', '-yes'])).stderr, /\n +dee\n/);
  await until('the erasure', async () => `${await target.texts('sales')}` === '');
  assert.match(await text('user', 'erase', 'dee', '-messages', '-yes'), /Erased dee, with all messages/);
});

test('list and set reach the holds beyond the first page', async () => {
  const channelIds = Array.from({ length: 1000 }, (_, i) => String(i).padStart(250, 'c'));
  for (let i = 0; i < channelIds.length; i += 50) {
    await Promise.all(channelIds.slice(i, i + 50).map((channelId) => target.call('CreateChannel', { channelId })));
  }
  const ids = [...'abcdefghijklmn'].map((letter) => `case-${letter}`);
  for (const holdId of ids) await target.call('SetHold', { holdId, channelIds });
  assert.ok((await target.call('ListHolds', {})).hasMore);

  await text('hold', 'set', 'case-n', '-users', 'ann');
  assert.match(await refusal(1, 'set', 'case-n', '-channels', 'free'), /at most 1000/);
  assert.deepEqual(
    (await holds()).map((hold) => `${hold.holdId} ${hold.channelIds.length}`),
    ids.map((id) => `${id} 1000`),
  );
});

test('before finalizing, the commands say that a hold pauses retention, and do not wait for counts', async (t) => {
  const old = await Target.start({ size: 1, maxFormat: 13 });
  t.after(() => old.stop());
  await old.call('CreateChannel', { channelId: 'sales' });
  assert.doesNotMatch((await old.run(['status'])).stdout, /RETENTION PAUSED/);
  await old.run(['hold', 'set', 'case', '-channels', 'sales']);
  await until('the warning', async () => /RETENTION PAUSED/.test((await old.run(['status'])).stdout));
  assert.match((await old.run(['retention', 'set', 'public=1d', '-dry-run'])).stdout, /any legal hold pauses this/);
  const shown = await old.run(['hold', 'show', 'case'], { code: 1 });
  assert.match(shown.stderr, /counted once the upgrade is finalized.*MEMBER_TOO_OLD/);
  const released = await old.run(['hold', 'release', 'case', '-yes']);
  assert.match(released.stderr, /cannot be counted/);
  assert.doesNotMatch(released.stderr, /nothing was done/);
});
