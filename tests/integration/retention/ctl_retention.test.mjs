// raftogramctl retention, and what imports and `channel info` say of the policy.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { DAY_MS } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { onTerminal } from '../lib/ctl.mjs';
import { OPTIONS } from '../lib/exports.mjs';
import { EPOCH, Target, idOf, said, ts } from '../lib/imports.mjs';

/** @type {Target} */
let target;
/** @type {string} of somebody who may manage channels */
let tokenFile;

before(async () => {
  target = await Target.start(OPTIONS);
  tokenFile = target.saveToken('boss.token', await target.team.join('boss', ['boss']));
});
afterEach(() => target.call('SetRetentionPolicy', {}));
after(() => target.stop());

/** @param {string[]} args */
const run = (...args) => target.run(['retention', ...args]);
/** @param {Record<string, string>} [ages] */
const daysOf = (ages) => ages && Object.values(ages).map((ms) => Number(ms) / DAY_MS);

async function shown() {
  const { policy, pending, effectiveUnixMs } = JSON.parse((await run('show', '-o', 'json')).stdout);
  const inDays = pending ? Math.round((effectiveUnixMs - Date.now()) / DAY_MS) : 0;
  return { policy: daysOf(policy), pending: daysOf(pending ?? undefined), inDays };
}
const NOTHING = { policy: [0, 0, 0], pending: undefined, inDays: 0 };
const YESTERDAY = Math.floor(Date.now() / 1000) - 86400 - EPOCH;

test('an age that could be misread is refused', async () => {
  for (const age of ['6mo', '90', '0', '0d', '1.5y', '101y', '-1d', '', '99999999999999999999d']) {
    const { stderr } = await target.run(['retention', 'set', `direct=${age}`], { code: 2 });
    assert.match(stderr, /direct is forever, or an age like/, age);
  }
  const others = [[], ['90d'], ['channels=2y'], ['public=1y', 'public=2y']];
  for (const delay of ['0', '6m', '2y']) others.push(['public=1y', '-delay', delay]);
  for (const args of others) await target.run(['retention', 'set', ...args], { code: 2 });
  assert.deepEqual(await shown(), NOTHING);
});

test('every age is read alike: 6m is ambiguous, and 1y is a year', async () => {
  await target.run(['channel', 'create', 'plans'], { tokenFile });
  /** @type {((age: string) => string[])[]} */
  const commands = [
    (age) => ['channel', 'update', 'plans', '-max-age', age],
    (age) => ['channel', 'update', 'plans', '-dedupe-window', age],
    (age) => ['retention', 'set', `direct=${age}`, '-dry-run'],
    (age) => ['retention', 'set', 'direct=9y', '-delay', age, '-dry-run'],
    (age) => ['file', 'purge', 'root', '-since', age, '-yes'],
    (age) => ['history', 'plans', '-before', age],
    (age) => ['invite', '-guest', '-channels', 'plans', '-until', age],
  ];
  for (const command of commands) {
    for (const years of ['', '1y']) {
      const { stderr } = await target.run(command(`${years}6m`), { code: 2 });
      assert.match(stderr, RegExp(`6m is ambiguous; write ${years}6min for minutes, or ${years}180d for months`));
    }
    for (const age of ['1y', '1s']) await target.run(command(age), { tokenFile });
  }
  const ages = { '1y': 365 * DAY_MS, '1w1d': 8 * DAY_MS, '6min': 360000, '1h30m': 5400000, '1m1s': 61000, '0m': 0 };
  for (const [age, ms] of Object.entries(ages)) {
    await target.run(commands[0](age), { tokenFile });
    const { stdout } = await target.run(['channel', 'info', 'plans', '-o', 'json']);
    assert.equal(JSON.parse(stdout).retention.maxAgeMs, String(ms), age);
  }
  for (const age of ['1d1y', '1m1min', 'd', '101y']) await target.run(commands[0](age), { code: 2 });
});

test('-ttl and the time of a reminder have the same units, and 15m is minutes', async () => {
  for (const [age, ms] of Object.entries({ '15m': 900000, '30min': 1800000, '2w': 14 * DAY_MS, '1y': 365 * DAY_MS })) {
    for (const command of [
      ['invite', '-ttl', age],
      ['remind', age, 'tea'],
    ]) {
      const begunMs = Date.now();
      const result = JSON.parse((await target.run([...command, '-o', 'json'], { tokenFile })).stdout);
      const startMs = (result.expiresUnixMs ?? result.sendUnixMs) - ms;
      assert.ok(begunMs <= startMs && startMs <= Date.now(), `${command} ${JSON.stringify(result)}`);
    }
  }
  for (const age of ['0', '2y', '1y6m']) await target.run(['invite', '-ttl', age], { code: 2 });
});

test('show says when deleted data leaves the disks', async () => {
  assert.match((await run('show')).stdout, /leaves the nodes' disks within 7 days/);
});

test('other kinds stay as they are, and only -delay brings a pending date closer', async () => {
  await run('set', 'public=2y', '-delay', 'now', '-yes');
  await run('set', 'direct=90d', '-delay', '30d', '-yes');
  await run('set', 'private=6w', '-yes');
  assert.deepEqual(await shown(), { policy: [730, 0, 0], pending: [730, 42, 90], inDays: 30 });
  await run('set', 'private=6w', '-delay', '2d', '-yes');
  await run('set', 'public=3y', '-yes');
  assert.deepEqual(await shown(), { policy: [1095, 0, 0], pending: [1095, 42, 90], inDays: 2 });
  const { stdout } = await run('set', 'direct=12h', 'private=forever', '-yes');
  assert.match(stdout, /FROM 20.*\npublic +3 years +3 years\nprivate +forever +forever\ndirect +forever +12 hours\n/);
  assert.equal((await shown()).inDays, 7);

  await run('cancel');
  assert.deepEqual(await shown(), { ...NOTHING, policy: [1095, 0, 0] });
  assert.match((await target.run(['retention', 'cancel'], { code: 1 })).stderr, /no change is pending/);
});

test('it says what it will delete and when, and asks first', async () => {
  const messages = [said('ann', 1, 'old'), said('ann', 2, 'old too'), said('ann', YESTERDAY, 'new')];
  await target.import(target.slack({ users: ['ann'], channels: { news: { messages }, held: { messages } } }));
  await target.call('SetHold', { holdId: 'case', channelIds: ['held'] });
  await target.call('SetPinned', { channelId: 'news', sequence: 1, isPinned: true });
  const summary = /forever\s+On 20\S+, this deletes about 4 messages in 2 [^]* 1 pinned [^]* cover 1 of these/;
  const set = ['retention', 'set', 'public=1y', ...target.flags()];

  assert.match((await run('set', 'public=1y', '-dry-run')).stdout, summary);
  assert.equal(JSON.parse((await run('set', 'public=1y', '-dry-run', '-o', 'json')).stdout).messageCount, '4');
  assert.match(await onTerminal('no', set, 1), summary);
  const { stderr } = await target.run(['retention', 'set', 'public=1y', '-delay', 'now'], { code: 2 });
  assert.match(stderr, /At once, this deletes about 4 [^]*needs -yes/);
  assert.match((await target.run(['retention', 'set', 'public=1y', '-delay', '1s'], { code: 2 })).stderr, /needs -yes/);
  assert.deepEqual(await shown(), NOTHING);

  await onTerminal('yes', set, 0);
  assert.match((await target.run(['channel', 'info', 'news'])).stdout, /From 20.* public channels after 1 year/);
  await onTerminal('yes', [...set, '-delay', 'now'], 0);
  await until('the old ones to go', async () => `${await target.texts('news')}` === 'new');
  await onTerminal('no', ['retention', 'set', 'public=forever', ...target.flags()], 0);
  assert.doesNotMatch((await target.run(['channel', 'info', 'news'])).stdout, /policy/);
});

test('an import says what the present and the pending policy will delete', async () => {
  const messages = [said('bob', 1, 'old'), said('bob', YESTERDAY, 'new')];
  const both = { members: ['bob', 'cy'], messages };
  const path = target.slack({ users: ['bob', 'cy'], channels: { a: both }, groups: { b: both }, dms: { D1: both } });
  await run('set', 'public=1y', '-delay', 'now', '-yes');
  await run('set', 'direct=2d', '-yes');
  for (const flags of [['-dry-run'], []]) {
    const { stdout, stderr } = await target.run(['import', 'slack', path, '-o', 'json', ...flags]);
    assert.match(stderr, /public channels after 1 year[^]*From 20.* direct messages after 2 days/);
    assert.doesNotMatch(stderr, /private/);
    const counts = JSON.parse(stdout).altered.map(({ reason, count }) => `${count} ${/pending|at once/.exec(reason)}`);
    assert.deepEqual(counts.sort(), ['1 at once', '2 pending']);
  }
});

for (const dedupeWindowMs of [0, 1000]) {
  test(`an import outlives the policy's trimming, with a dedupe window of ${dedupeWindowMs} ms`, async () => {
    const name = `trimmed${dedupeWindowMs}`;
    const root = said('dee', 1, 'root', { thread_ts: ts(1), reactions: [{ name: 'eyes', users: [idOf('dee')] }] });
    const first = [{ ...root, pinned_to: [`C${name.toUpperCase()}`] }, said('dee', 2, 'old')];
    const rest = [said('dee', 3, 'old reply', { thread_ts: ts(1) }), said('dee', YESTERDAY, 'new')];
    /** @param {object[]} messages */
    const importAll = (messages) => target.import(target.slack({ users: ['dee'], channels: { [name]: { messages } } }));
    /** @param {string} texts */
    const becomes = (texts) => until(`"${texts}" to be left`, async () => `${await target.texts(name)}` === texts);
    await target.call('CreateChannel', { channelId: name, retention: { dedupeWindowMs } });
    await run('set', 'public=1y', '-delay', 'now', '-yes');

    await importAll(first);
    await becomes('');
    assert.deepEqual((await importAll([...first, ...rest])).skipped, []);
    await becomes('new');
    const end = (await target.history(name)).at(-1).sequence;
    await importAll([...first, ...rest]);
    assert.equal((await target.history(name)).at(-1).sequence, end);
  });
}

test('a script makes a channel private under a shorter age only with -yes', async () => {
  for (const channelId of ['kept', 'shortened']) await target.call('CreateChannel', { channelId });
  await run('set', 'public=1y', 'private=2y', '-delay', 'now', '-yes');
  await target.run(['channel', 'private', 'kept'], { tokenFile });
  await run('set', 'private=30d', '-yes');
  const { stderr } = await target.run(['channel', 'private', 'shortened'], { tokenFile, code: 2 });
  assert.match(stderr, /private channels after 30 days[^]*for good[^]*still public.*-yes/);
  await target.run(['channel', 'private', 'shortened', '-yes'], { tokenFile });
});
