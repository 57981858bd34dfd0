// A member who repeats the worst case of a method harms nobody else.
// Long: it floods a node once for each method.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { DAEMON } from '../lib/paths.mjs';
import { callSlack } from '../lib/slack.mjs';
import { until } from '../lib/cluster.mjs';
import { WsClient } from '../lib/websocket.mjs';
import { RESPONSE_MS, flood } from './calls.mjs';
import { SLACK_CASES } from './slack_cases.mjs';
import { publicChannel, times } from './states.mjs';
import { BYTES_PER_DAY, MEMORY_BYTES, MIB, Workspace } from './workspace.mjs';
import { CALLS, WORST_CASES, methodOf } from './worst_cases.mjs';

/** @typedef {import('./workspace.mjs').Person} Person */

// The allowance counts records, and the store's pages may be half empty.
const GROWTH_BYTES_MAX = 2 * BYTES_PER_DAY;
const FLOOD_STATUSES = ['OK', 'RESOURCE_EXHAUSTED', 'DEADLINE_EXCEEDED'];
const isSanitized = /__[at]san_init/.test(readFileSync(DAEMON, 'latin1')); // a sanitizer keeps what is freed

const workspace = new Workspace();
/** @type {Person} */
let other;

before(async () => {
  await workspace.start();
  other = await workspace.join('member');
  await publicChannel(other, 'quiet');
});

after(() => workspace.destroy());

/** @type {(ws: WsClient) => Promise<string[]>} Resolves to the errors of the other member's sends and reads. */
async function probe(ws) {
  const lost = Promise.race([
    ws.closed.then(({ code }) => `close code ${code}`),
    delay(RESPONSE_MS, 'no response', { ref: false }),
  ]).then((what) => assert.fail(`${what} on the WebSocket`));
  const calls = Object.entries({ SendMessage: { channelId: 'quiet' }, ReadHistory: { channelId: 'quiet' } });
  const results = await Promise.allSettled(
    calls.flatMap((call) => [other.callOnce(...call), Promise.race([ws.call(...call), lost])]),
  );
  ws.frames.length = 0;
  return results.flatMap(({ reason }) => reason?.message ?? []);
}

/** @type {(name: string, first: Record<string, number>, last: Record<string, number>) => Record<string, number>} */
function countStatuses(name, first, last) {
  return Object.fromEntries(
    Object.keys(last)
      .filter((series) => series.startsWith(`calls_total{method="${name}",`))
      .map((series) => [series.split('"')[3], last[series] - (first[series] ?? 0)])
      .filter(([, count]) => count > 0),
  );
}

/** @type {(first: Record<string, number>, last: Record<string, number>) => Record<string, number>} */
function countSlackCalls(first, last) {
  const count = last.slack_calls_total - first.slack_calls_total;
  return count > 0 ? { OK: count } : {};
}

for (const [name, build] of Object.entries({ ...SLACK_CASES, ...WORST_CASES })) {
  const isSlack = name in SLACK_CASES;
  test(`a member who repeats ${name} harms nobody else`, { timeout: 300_000 }, async (t) => {
    const disconnect = () => workspace.closers.splice(0).forEach((close) => close());
    t.after(disconnect);
    if (!isSanitized) await workspace.restartIfGrown();
    const method = isSlack ? { name, path: `/slack/api/${name}` } : workspace.methods.get(methodOf(name));
    // An admin has no daily allowance, and so builds at once what takes a member days.
    const member = await workspace.join('admin');
    const {
      request,
      check = () => true,
      calls = CALLS,
      token = () => member.token,
      refusal,
      mayFail = [],
      protocols = method.isStream ? ['grpc'] : ['ws', 'grpc', 'ws', 'connect'],
    } = { ...(await build(member)), ...(isSlack && { protocols: ['connect'] }) }; // the same POST of JSON
    await workspace.admin.call('SetRoles', { userId: member.userId, roles: ['member'] });
    const [first, ...repeats] = times(calls, (i) => ({
      token: token(i),
      request: typeof request === 'function' ? request(i) : request,
    }));
    await workspace.idle();
    const storeBefore = await workspace.storeBytes();
    const firstCall = isSlack
      ? callSlack(workspace.node, first.token, name, first.request)
      : member.callOnce(method.name, first.request, first.token);
    if (refusal) await assert.rejects(firstCall, { code: refusal });
    else assert.ok(check(await firstCall), 'the response is that of the worst case');

    const ws = await WsClient.open(workspace.node.http, {
      patience: 0,
      headers: { authorization: `Bearer ${other.token}` },
    });
    workspace.closers.push(() => ws.socket.terminate());
    const metricsBefore = await workspace.metrics();
    const memory = [workspace.memoryBytes()];
    const sampler = setInterval(() => memory.push(workspace.memoryBytes()), 5);
    t.after(() => clearInterval(sampler));
    const refusals = new Set();
    workspace.closers.push(await flood(workspace.node, method, repeats, protocols));
    await workspace.idle(async () => {
      if (refusals.size === 0) (await probe(ws)).forEach((error) => refusals.add(error));
    });
    disconnect();
    // A chain of calls goes on until it responds, and holds memory that the next case needs.
    if (isSlack)
      await until(
        'the flood to end',
        async () => (await workspace.metrics()).http_connections <= metricsBefore.http_connections,
        { timeout: 60_000 },
      );
    await workspace.idle();
    const stored = (await workspace.storeBytes()) - storeBefore;
    const metrics = await workspace.metrics();
    const statuses = isSlack
      ? countSlackCalls(metricsBefore, metrics)
      : countStatuses(method.name, metricsBefore, metrics);
    const held = Math.max(...memory) - memory[0];

    t.diagnostic(
      `growth: memory ${Math.round(held / MIB)} MiB, store ${Math.round(stored / MIB)} MiB, ${JSON.stringify(statuses)}`,
    );
    const problems = [
      ...[...refusals].map((error) => `the other member got ${error}`),
      ...Object.keys(statuses)
        .filter((code) => ![...FLOOD_STATUSES, refusal, ...mayFail].includes(code))
        .map((code) => `repeats got ${code}`),
      !method.isStream && Object.keys(statuses).length === 0 && 'no repeat has reached the method',
      held > MEMORY_BYTES && !isSanitized && `memory grew by ${held} bytes`,
      stored > GROWTH_BYTES_MAX && `the store grew by ${stored} bytes`,
    ];
    assert.ok(!problems.some(Boolean), problems.filter(Boolean).join('; '));
  });
}
