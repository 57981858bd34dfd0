// Today's daemon responds to the recorded requests of each release's clients as that release did.
import { test } from 'node:test';
import { setClock } from '../integration/lib/clock.mjs';
import { RELEASES, TODAY, start } from './lib/builds.mjs';
import { playBack } from './lib/playback.mjs';
import { Sample, createClusterAt, releasePortsAfter } from './lib/sample.mjs';

for (const release of RELEASES) {
  const sample = new Sample(release);

  test(`raftogram.js and raftogramctl of ${release.name}, without logins`, async (t) => {
    const recording = sample.json('clients/open.json');
    const cluster = await createClusterAt(t, release, TODAY, 1);
    releasePortsAfter(t, cluster);
    setClock(cluster.nodes[0], recording.unixMs - Date.now());
    await playBack(sample.release, await start(cluster), recording);
  });

  if (!sample.release.has('Register')) continue;
  test(`the libraries and raftogramctl of ${release.name}, with accounts`, async (t) => {
    const recording = sample.json('clients/team.json');
    const site = await sample.prepare(t, 'node', ['stopped']);
    site.setTime(recording.unixMs);
    await playBack(sample.release, await start(site.cluster), recording);
  });
}
