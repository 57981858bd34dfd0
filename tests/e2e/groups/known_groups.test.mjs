// The tab's cache of groups, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groups } from '../../../web/groups/known_groups.js';
import { directory } from '../../../web/people/directory.js';

test('messages that mention every group of a cluster cause no further redraw once those are loaded', async (t) => {
  const all = Array.from({ length: 1000 }, (_, i) => ({ groupId: `g${1000 + i}`, name: '', memberIds: ['ann'] }));
  const call = async (_, { afterGroupId, limit }) => {
    const later = all.filter(({ groupId }) => groupId > afterGroupId);
    return { groups: later.slice(0, limit), hasMore: later.length > limit };
  };
  t.mock.getter(directory, 'client', () => ({ hello: { hasAccounts: true }, call }));
  const draw = () => Promise.all(all.map(({ groupId }) => groups.load(groupId)));
  await draw();
  const { version } = groups;
  await draw();
  assert.equal(groups.version, version);
  assert.ok(all.every(({ groupId }) => groups.includes(groupId, 'ann')));
});
