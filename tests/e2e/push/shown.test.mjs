// The service worker's notifications in Safari, which ignores their tag, and close() for their first 30 s.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createContext, runInContext } from 'node:vm';
import { BUNDLE } from '../lib/bundle.mjs';

// Runs the bundled worker with a clock that the test moves.
function startWorker() {
  const listeners = {};
  let [nowMs, timers, shown] = [1e12, [], []];
  const registration = {
    getNotifications: async () => [...shown].reverse(),
    async showNotification(title, { body, data }) {
      const closableAtMs = nowMs + 30000;
      const close = () => {
        shown = shown.filter((other) => other.close !== close || nowMs < closableAtMs);
      };
      shown.push({ body, data, close });
    },
  };
  const scope = createContext({
    URL,
    Date: { now: () => nowMs },
    setTimeout: (run, ms) => timers.push({ run, atMs: nowMs + ms }),
    location: { href: 'https://chat.example/service_worker.js' },
    navigator: { locks: { request: async () => '' } },
    clients: { matchAll: async () => [] },
    registration,
    addEventListener: (name, listener) => Object.assign(listeners, { [name]: listener }),
  });
  scope.self = scope;
  runInContext(readFileSync(join(BUNDLE, 'service_worker.js'), 'utf8'), scope);
  let running = 0;
  const waitUntil = async (promise) => {
    running += 1;
    await promise;
    running -= 1;
  };
  return {
    scope,
    bodies: () => shown.map(({ body }) => body),
    async push(channelId, sequence) {
      listeners.push({ data: { json: () => ({ channelId, sequence, body: `${channelId} ${sequence}` }) }, waitUntil });
      await nextTurn();
    },
    // A worker without a running event is stopped, with its timers.
    async pass(ms, { isTab = false } = {}) {
      nowMs += ms;
      const due = running > 0 || isTab ? timers.filter(({ atMs }) => atMs <= nowMs) : [];
      timers = timers.filter(({ atMs }) => atMs > nowMs);
      for (const { run } of due) run();
      await nextTurn();
    },
  };
}

test("a push closes its conversation's older notifications, and no others", async () => {
  const worker = startWorker();
  await worker.push('ops', '1');
  for (const sequence of ['1', '2', '3']) {
    await worker.pass(60000);
    await worker.push('general', sequence);
  }
  assert.deepEqual(worker.bodies(), ['ops 1', 'general 3']);
});

test('of three pushes in a row, the first two are closed once that is possible', async () => {
  const worker = startWorker();
  for (const sequence of ['1', '2', '3']) {
    await worker.push('general', sequence);
    await worker.pass(1000);
  }
  await worker.pass(30000);
  assert.deepEqual(worker.bodies(), ['general 3']);
});

test('a notification that is read at once is closed later, but not the one that has followed it', async () => {
  const worker = startWorker();
  await worker.push('general', '1');
  worker.scope.closeNotices(worker.scope.registration, () => true);
  await nextTurn();
  await worker.pass(1000);
  await worker.push('ops', '1');
  await worker.pass(60000, { isTab: true });
  assert.deepEqual(worker.bodies(), ['ops 1']);
});
