// A guest's search for people, in a channel of thousands.
// Long: it creates 3000 accounts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { metric } from '../lib/prometheus.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const IDS = Array.from({ length: 3000 }, (_, i) => `p${String(i).padStart(4, '0')}`);
const isContact = (id) => !id.endsWith('7') && !id.startsWith('p11') && !id.startsWith('p12');
let guest;

const { team } = sharedTeam({ size: 1 }, async () => {
  const call = (method, request) => team.call(team.root, method, request);
  guest = await team.join('gus', ['member']);
  await call('CreateChannel', { channelId: 'all' });
  await team.call(guest, 'JoinChannel', { channelId: 'all' });
  await call('SetGuest', { userId: 'gus', isGuest: true });
  for (let at = 0; at < IDS.length; at += 200) {
    const ids = IDS.slice(at, at + 200);
    await Promise.all(ids.map((userId) => call('CreateBot', { userId, roles: ['member'] })));
    await call('AddChannelMembers', { channelId: 'all', userIds: ids.filter(isContact) });
  }
});

test('its pages have exactly the contacts that match', async () => {
  for (const [request, start] of [
    [{ limit: 1000 }, 'p'],
    [{ prefix: 'p1', limit: 70 }, 'p1'],
    [{ query: 'p1', limit: 1000 }, 'p1'],
    [{ query: 'p12' }, 'p12'],
  ]) {
    const found = [];
    for (let hasMore = true; hasMore;) {
      const page = await team.call(guest, 'ListUsers', { ...request, afterUserId: found.at(-1) });
      found.push(...page.users.map(({ userId }) => userId));
      ({ hasMore } = page);
    }
    assert.deepEqual(
      found.filter((id) => id !== 'gus' && id !== 'root'),
      IDS.filter((id) => id.startsWith(start) && isContact(id)),
    );
  }
});

test("it costs the node about as much CPU time as a member's", async () => {
  const cpuSeconds = () => metric(team.cluster.nodes[0], 'process_cpu_seconds_total', team.operator);
  const costOf = async (caller) => {
    const start = await cpuSeconds();
    for (let i = 0; i < 100; i++)
      for (const request of [{ query: 'p2999' }, { prefix: 'nobody' }]) await team.call(caller, 'ListUsers', request);
    return (await cpuSeconds()) - start;
  };
  await team.call(team.root, 'ListUsers', { query: 'p' }); // builds the index
  const [ofMember, ofGuest] = [await costOf(team.root), await costOf(guest)];
  assert.ok(ofGuest < 3 * ofMember + 0.1, `${ofGuest} s against ${ofMember} s`);
});
