// backup fetch -skip-damaged on a series of the first release that had them, which stores no spares.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Workspace } from '../integration/lib/damaged_series.mjs';
import { RELEASES } from './lib/builds.mjs';

test('no damaged object of a released series widens access, or costs messages beside its own', async (t) => {
  const workspace = new Workspace();
  t.after(() => workspace.destroy());
  await workspace.create(RELEASES.find((release) => release.has('TakeBackup')).daemon);
  for (const chunk of workspace.chunks) {
    await t.test(chunk.kind, async () => {
      const { lost, messageCount } = await workspace.fetch([chunk]);
      assert.equal(messageCount, workspace.original.messageCount);
      assert.equal(
        lost.some(({ kind }) => kind === 'messages'),
        chunk.kind === 'messages',
      );
      for (const [name, { bytes }] of Object.entries(workspace.files)) {
        if (chunk.contents.includes(bytes))
          assert.ok(
            lost.some((loss) => loss.name === name),
            name,
          );
      }
      if (['channels', 'records', 'file'].includes(chunk.kind)) await workspace.restore();
    });
  }
});
