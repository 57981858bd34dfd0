// The queue of actions, without a browser.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { ACTIONS_MAX, Actions } from '../../../web/store/actions.js';
import { beginAttempt } from '../../../web/store/attempts.js';
import { holdCalls } from '../../../web/lib/held_calls.js';
import { LABELS } from '../../../web/lib/held_methods.js';
import { withChange } from '../../../web/notifications/hours.js';

function tabOf(storage = { actions: [], attempts: [], clusterId: 'one' }) {
  const tab = { storage, isUp: false, sent: [], refused: [], doubts: [], errors: [], queue: new Actions() };
  tab.queue.start({
    storage,
    canSend: () => tab.isUp,
    send: async ({ args }) => (tab.errors.length > 0 ? Promise.reject(tab.errors.shift()) : tab.sent.push(args)),
    onRefused(_, error) {
      tab.refused.push(error.reason ?? error.message);
      tab.doubts.push(Boolean(error.outcomeUnknown));
    },
    onTaken() {},
  });
  tab.connect = () => Object.assign(tab, { isUp: true }).queue.resume();
  return tab;
}

test('the last action for a key is sent once, whichever tab has made it', async () => {
  const first = tabOf();
  const second = tabOf(first.storage);
  for (const [tab, key, args] of [
    [first, 'a', 1],
    [first, 'b', 2],
    [second, 'a', 3],
  ])
    await tab.queue.submit('save', key, args);
  await second.connect();
  await first.connect();
  assert.deepEqual([second.sent, first.sent, first.storage.actions, first.queue.size], [[2, 3], [], [], 0]);
});

test('a full queue takes only replacements', async () => {
  const { queue } = tabOf();
  for (let i = 0; i < ACTIONS_MAX; i += 1) await queue.submit('save', String(i), i);
  await assert.rejects(queue.submit('save', 'more', 0), /Too many/);
  await queue.submit('save', '0', 1);
});

test('another cluster, old age and a quota are reported, and hold up nothing', async () => {
  const tab = tabOf();
  for (const key of 'abcd') await tab.queue.submit('pin', key, key);
  tab.storage.actions[0].clusterId = 'earlier';
  tab.storage.actions[1].atMs = 0;
  tab.errors.push({ code: 8, reason: 'TOO_MANY_PINS' });
  await tab.connect();
  assert.deepEqual(
    [tab.refused, tab.sent],
    [['CLUSTER_CHANGED', 'It has waited for more than 30 days.', 'TOO_MANY_PINS'], ['d']],
  );
});

test('a refusal keeps the doubt of an earlier attempt, and passes it to no other action', async (t) => {
  t.mock.method(globalThis, 'setTimeout', (run) => {
    queueMicrotask(run);
  });
  const tab = tabOf();
  const refusal = { code: 7 };
  for (const key of 'ab') await tab.queue.submit('pin', key, key);
  tab.errors.push({ code: 4, outcomeUnknown: true }, refusal, refusal);
  await tab.connect();
  assert.deepEqual(tab.doubts, [true, false]);
});

test('an attempt that a page has left unanswered is in doubt on the next', async () => {
  const first = tabOf();
  await first.queue.submit('pin', 'a', 1);
  first.queue.start({ storage: first.storage, canSend: () => true, send: () => new Promise(() => {}), onTaken() {} });
  first.queue.resume();
  const next = tabOf(first.storage);
  next.errors.push({ code: 7 });
  await next.connect();
  assert.deepEqual([next.doubts, next.storage.attempts], [[true], []]);
});

test('an action that two tabs send at once, and that is refused to each in turn, is not in doubt', async () => {
  const first = tabOf();
  const second = tabOf(first.storage);
  await first.queue.submit('pin', 'a', 1);
  for (const { errors } of [first, second]) errors.push({ code: 7 });
  await Promise.all([first.connect(), second.connect()]);
  assert.deepEqual([first.doubts, second.doubts], [[false], [false]]);
});

test('a refusal does not clear the doubt of another tab', () => {
  const storage = { attempts: [] };
  const [endFirst, endSecond] = [beginAttempt(storage, 'a'), beginAttempt(storage, 'a')];
  assert.deepEqual([endSecond({ outcomeUnknown: true }), endFirst({})], [true, true]);
});

test('an action that times out is deferred and repeated', async (t) => {
  t.mock.method(globalThis, 'setTimeout', (run) => {
    queueMicrotask(run);
  });
  const tab = Object.assign(tabOf(), { isUp: true, errors: [{ code: 4 }, { code: 14 }] });
  assert.equal(await tab.queue.submit('save', 'a', 1), false);
  await new Promise(setImmediate);
  assert.deepEqual([tab.sent, tab.refused], [[1], []]);
});

test('every write of the web UI is queued, held, made in the background, or part of a call', () => {
  const read = (path) => readFileSync(new URL(`../../../web/${path}`, import.meta.url), 'utf8');
  const reads = /const READS = .*?\]/s.exec(read('client/methods.js'))[0];
  const methods = readdirSync(new URL('../../../web', import.meta.url), { recursive: true })
    .filter((path) => path.endsWith('.js'))
    .flatMap((path) =>
      [...read(path).matchAll(/(?:call\(|\(\s*client,)\s*'([A-Z][a-z]\w+)'/g)].map(([, method]) => method),
    );
  const queued =
    'FollowThread JoinChannel LeaveChannel MarkRead OpenDirect SetChannelSettings SetNotifications SetPinned SetPreference SetStatus SetTopic';
  const background = 'DiscardUpload GetPushKey Logout OpenHome RegisterPush RenewSession SendSignal UnregisterPush';
  const live = 'DeclineCall JoinCall LeaveCall SendCallSignal SetCallMedia'; // they would be wrong later
  assert.deepEqual(
    new Set(methods.filter((method) => !reads.includes(`'${method}'`) && !LABELS.has(method))),
    new Set(`${queued} ${background} ${live}`.split(' ')),
  );
});

test('a held call whose response is lost is repeated only if it has an id', async () => {
  const made = [];
  const call = async (method) => {
    if (!LABELS.has(method) || made.push(method) === 3) return;
    throw Object.assign(new Error('lost'), { reason: 'CONNECTION_LOST', outcomeUnknown: true });
  };
  const client = { call, on() {}, slackMs: 0 };
  holdCalls(client, () => ({ show() {}, begin() {}, end() {} }));
  await assert.rejects(client.call('CreatePrivateChannel'), /lost/);
  await client.call('PressButton');
  assert.deepEqual(made, ['CreatePrivateChannel', 'PressButton', 'PressButton']);
});

test('late notification settings replace only the fields and days that were changed', () => {
  const settings = (ends, more) => ({
    isMailOff: false,
    timeZone: 'UTC',
    hours: ends.map((toMinute, i) => ({ weekday: i + 1, fromMinute: 60, toMinute })),
    ...more,
  });
  const [before, elsewhere] = [settings([600, 600]), { isMailOff: true, timeZone: 'Asia/Tokyo' }];
  assert.deepEqual(
    withChange(settings([600, 900], elsewhere), { before, after: settings([700, 600]) }),
    settings([700, 900], elsewhere),
  );
  assert.deepEqual(
    withChange(settings([]), { before, after: settings([600, 600], elsewhere) }),
    settings([], elsewhere),
  );
  assert.deepEqual(withChange(settings([600, 600, 600]), { before, after: settings([]) }), settings([]));
});
