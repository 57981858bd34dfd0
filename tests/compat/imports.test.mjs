// Today's raftogramctl repeats a release's imports, and brings a channel back from its backup.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RELEASES, TODAY, start, succeed } from './lib/builds.mjs';
import { IMPORTS, createTarget, useRoot } from './lib/imports.mjs';
import { Sample } from './lib/sample.mjs';

for (const sample of RELEASES.map((release) => new Sample(release))) {
  for (const [name, { claim, release, extra, check }] of Object.entries(IMPORTS)) {
    if (!sample.release.has('ImportUser') || (release ?? sample.name) !== sample.name) continue;
    test(`on top of an import by ${sample.name}, ${claim}`, async (t) => {
      const target = await createTarget(t, extra);
      const { cluster } = target.team;
      await succeed(TODAY.daemon, ['-config', cluster.nodes[0].configPath, '-restore', sample.path(`imports/${name}`)]);
      await start(cluster);
      await useRoot(target);
      await check(target);
    });
  }

  if (!sample.release.has('Backup')) continue;
  test(`a channel comes back from a backup of ${sample.name}`, async (t) => {
    const target = await createTarget(t);
    await target.team.start();
    await useRoot(target);
    await target.import(sample.path('node/backup'), ['-channel', 'first-social'], { format: 'backup' });
    assert.deepEqual(
      (await target.history('first-social')).map(({ authorId, text }) => `${authorId}: ${text}`),
      ['ann: hello again @bob', 'bob: 👍', 'ann: 🎉', 'ann: spam', 'bob: a reply', 'ann: a reply to a deleted message'],
    );
  });
}
