// SetPreference and ListPreferences.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';

describe('preferences', () => {
  const { team } = sharedTeam({ auth: '    none: {}\n', extra: 'limits: {per_client: {bytes_per_day: 2MiB}}' });

  const person = (subject) => bearer(team.issuer.token(subject, ['none']));
  const set = (by, key, value) => outcomeOf(team.grpc(team.follower, by, 'SetPreference', { key, value }));
  const list = async (by, protocol = 'grpc') =>
    (await team[protocol](team.follower, by, 'ListPreferences')).preferences.map(({ key, value }) => `${key}=${value}`);

  test('they follow an account to its next session, sorted by key, and reach nobody else', async () => {
    const ann = await team.join('ann');
    for (const [key, value] of [
      ['theme', 'light'],
      ['säved', '["a"]'],
      ['old', '1'],
      ['theme', 'dark'],
      ['old', ''],
      ['never', ''],
    ]) {
      assert.equal(await set(ann, key, value), 'OK');
    }
    await team.call(ann, 'Logout');
    const again = await team.login('ann');
    for (const protocol of ['grpc', 'connect', 'ws'])
      assert.deepEqual(await list(again, protocol), ['säved=["a"]', 'theme=dark']);
    assert.deepEqual(await list(team.root), []);
  });

  test('a key has 1 to 256 bytes, and a value at most 4096', async () => {
    const bob = person('bob');
    for (const [key, value] of [
      ['', 'x'],
      ['k'.repeat(257), 'x'],
      ['k', 'é'.repeat(2049)],
    ])
      assert.equal(await set(bob, key, value), INVALID);
    assert.deepEqual(await list(bob), []);
  });

  test('a caller without an account or a permission has 256 of the largest, within the daily allowance', async () => {
    const cy = person('cy@example.com');
    const value = '\x01'.repeat(4096); // six times as long in JSON
    const keys = Array.from({ length: 256 }, (_, i) => String(i).padStart(256, '0'));
    const setAll = async () => {
      const outcomes = [];
      for (let at = 0; at < keys.length; at += 64)
        outcomes.push(...(await Promise.all(keys.slice(at, at + 64).map((key) => set(cy, key, value)))));
      return new Set(outcomes);
    };
    assert.deepEqual(await setAll(), new Set(['OK']));
    assert.equal(await set(cy, 'more', 'x'), 'RESOURCE_EXHAUSTED TOO_MANY_PREFERENCES');
    for (const protocol of ['grpc', 'connect', 'ws'])
      assert.deepEqual(
        await list(cy, protocol),
        keys.map((key) => `${key}=${value}`),
        protocol,
      );
    assert.deepEqual(await setAll(), new Set(['OK', 'RESOURCE_EXHAUSTED RATE_LIMITED']));
    assert.equal(await set(person('dee'), 'theme', 'dark'), 'OK');
  });

  test('without logins there are none', async (t) => {
    const cluster = await Cluster.create({ size: 1 });
    t.after(() => cluster.destroy());
    cluster.startAll();
    const leader = await cluster.leader();
    for (const [method, request] of [
      ['SetPreference', { key: 'k', value: 'v' }],
      ['ListPreferences', {}],
    ]) {
      assert.equal(await outcomeOf(team.connect(leader, {}, method, request)), 'FAILED_PRECONDITION AUTH_REQUIRED');
    }
  });
});
