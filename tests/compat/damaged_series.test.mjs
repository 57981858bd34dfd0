// backup fetch -skip-damaged on a series of the first release that had them, which stores no spares.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { chunksIn, whileDamaged } from '../integration/lib/damaged_series.mjs';
import { PASSWORD, SETUP_CODE } from '../integration/lib/logins.mjs';
import { RELEASES, start, stop } from './lib/builds.mjs';
import { Sample } from './lib/sample.mjs';
import { renewToken } from './lib/workload.mjs';

const sample = new Sample(RELEASES.find(({ name }) => name === '0.2.0'));
const PEOPLE = ['amy', 'ben', 'cat', 'gus', 'hal', 'lee', 'disabled', 'revoked'];

// Restores a backup, and returns all that people can then read or do.
async function accessAfter(site, backup) {
  const { cluster, team } = site;
  const { people, channels } = team;
  rmSync(cluster.nodes[0].dataDir, { recursive: true, force: true });
  await site.restore(backup, '-keep-credentials');
  await start(cluster);
  const access = [];
  for (const who of PEOPLE) {
    for (const channelId of Object.values(channels)) {
      const { messages = [] } = await people[who].attempt('ReadHistory', { channelId });
      for (const { sequence, payload } of messages) if (payload) access.push(`${who} reads ${sequence} ${payload}`);
    }
  }
  for (const [who, method, request] of [
    ['nobody', 'Register', { code: SETUP_CODE, userId: 'mallory', password: PASSWORD }],
    ['nobody', 'Login', { userId: 'tess', password: PASSWORD }],
    ['disabled', 'WhoAmI'],
    ...['archived', 'trashed', 'former', 'open'].map((name) => ['cat', 'SendMessage', { channelId: channels[name] }]),
    ['ben', 'SetChannelOwner', { channelId: channels.late, userId: 'ben' }],
  ]) {
    assert.ok((await people[who].attempt(method, request)).reason, `${method} ${JSON.stringify(request)}`);
  }
  await site.client.call('CreateChannel', { channelId: 'fresh' });
  await stop(cluster);
  return access;
}

test('no damaged object of a released series widens access, or costs messages beside its own', async (t) => {
  const site = await sample.prepare(t, 'node');
  renewToken(site.cluster, site.clockErrorMs, 'auditor'); // it has left no trace, so no repair disables it
  const offline = site.useSeries('series');
  const fetched = join(site.cluster.dir, 'fetched');
  const fetch = (damaged) => whileDamaged(damaged, () => offline('fetch', 'latest', fetched, '-skip-damaged'));
  const whole = await fetch([]);
  const allowed = new Set(await accessAfter(site, fetched));
  assert.ok(allowed.size > 0);

  for (const chunk of chunksIn(site.backups.dir)) {
    const { kind = 'file' } = chunk; // one in the bucket has no kind
    await t.test(kind, async () => {
      const { lost, messageCount } = await fetch([chunk]);
      assert.equal(messageCount, whole.messageCount);
      assert.equal(
        lost.some((loss) => loss.kind === 'messages'),
        kind === 'messages',
      );
      if (!['channels', 'records', 'file'].includes(kind)) return;
      assert.deepEqual(
        (await accessAfter(site, fetched)).filter((each) => !allowed.has(each)),
        [],
      );
    });
  }
});
