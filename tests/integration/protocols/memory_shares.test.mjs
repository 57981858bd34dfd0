// Members who make a node hold much are refused first, on every port, and the others notice nothing.
// Long: it fills the memory for clients several times.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request as httpRequest } from 'node:http';
import http2 from 'node:http2';
import { connect } from 'node:net';
import { afterEach, test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { frame } from '../lib/raw.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const MEMORY_MIB = 256;
const MAX_CALLS = 512;
const MESSENGER = '/raftogram.v1.Messenger/';
const TEXT = '\x01'.repeat(4096); // six times as large in JSON
const HISTORY = { channelId: 'a', limit: 256, encoding: 'text' };

/** @typedef {{authorization: string}} Member */
/** @type {(() => void)[]} */
const closers = [];

/** @type {(name: string) => Member} */
const member = (name) => bearer(team.issuer.token(name, ['member']));

/** Adds up the series that begin with `prefix`. @param {string} prefix */
async function sum(prefix) {
  const text = await (await fetch(`http://${team.node.http}/metrics`, { headers: team.operator })).text();
  return text
    .split('\n')
    .filter((line) => line.startsWith(prefix))
    .reduce((total, line) => total + Number(line.split(' ')[1]), 0);
}

/** @param {Member} headers */
async function openSocket(headers) {
  const ws = await WsClient.open(team.node.http, { headers });
  ws.closed.then(({ code }) => ws.pending.forEach(({ fail }) => fail(new Error(`closed with ${code}`))));
  closers.push(() => ws.socket.terminate());
  return ws;
}

/** @type {Record<string, (by: Member, method: string, request: object, count: number) => unknown>} */
const UNREAD = {
  async WebSocket(by, method, request, count) {
    const ws = await openSocket(by);
    ws.socket.pause();
    ws.socket._socket.cork();
    for (let i = 0; i < count; i += 1) ws.send(ws.request(method, request).text);
    ws.socket._socket.uncork();
  },
  Connect(by, method, request, count) {
    const body = JSON.stringify(request);
    for (let i = 0; i < count; i += 1) {
      const socket = connect(Number(team.node.http.split(':')[1]), '127.0.0.1')
        .on('error', () => {})
        .pause();
      closers.push(() => socket.destroy());
      socket.write(
        `POST ${MESSENGER}${method} HTTP/1.1\r\nHost: ${team.node.http}\r\nAuthorization: ${by.authorization}\r\n` +
          `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
      );
    }
  },
  gRPC(by, method, request, count) {
    const session = http2
      .connect(`http://${team.node.grpc}`, { settings: { initialWindowSize: 0 } })
      .on('error', () => {});
    closers.push(() => session.destroy());
    return Promise.all(
      Array.from(
        { length: count },
        () =>
          new Promise((done) => {
            session
              .request({ ':method': 'POST', ':path': MESSENGER + method, 'content-type': 'application/grpc', ...by })
              .on('error', done)
              .on('response', done)
              .end(frame(JSON.stringify(request)));
          }),
      ),
    );
  },
};

/** Has each caller make five calls, and read no response.
 * @param {string} protocol @param {Member[]} callers @param {string} method @param {object} request */
async function flood(protocol, callers, method, request = {}) {
  const served = () => sum(`raftogram_calls_total{method="${method}"`);
  const expected = (await served()) + 5 * callers.length;
  await Promise.all(callers.map((by) => UNREAD[protocol](by, method, request, 5)));
  await until('the calls to be served', async () => (await served()) >= expected, { timeout: 60000 });
}

async function assertOthersAreServed() {
  const ws = await openSocket(member('ann'));
  assert.ok((await ws.call('ReadHistory', HISTORY)).messages.length > 200);
  await ws.close();
  for (const protocol of ['connect', 'grpc']) {
    assert.ok((await team[protocol](team.node, member('ann'), 'ReadHistory', HISTORY)).messages.length > 200, protocol);
  }
  if ((await sum('process_virtual_memory_bytes')) > 2 ** 42) return; // a sanitizer keeps what is freed
  const peakMib =
    Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${team.node.process.child.pid}/status`, 'utf8'))?.[1]) / 1024;
  assert.ok(peakMib < MEMORY_MIB, `${peakMib} MiB`);
}

const { team } = sharedTeam(
  {
    size: 1,
    extra: `limits: {memory: ${MEMORY_MIB}MiB, max_calls: ${MAX_CALLS}, max_payload_bytes: 4KiB, max_frame_bytes: 16MiB}`,
  },
  async () => {
    const ws = await openSocket(member('max'));
    for (let at = 0; at < 256; at += 64) {
      await Promise.all(
        Array.from({ length: 64 }, (_, i) => [
          ws.call('SetPreference', { key: `k${at + i}`, value: TEXT }),
          ws.call('SendMessage', { channelId: 'a', text: TEXT }),
        ]).flat(),
      );
    }
  },
);
afterEach(async () => {
  closers.splice(0).forEach((close) => close());
  await until(
    'the calls and sockets to end',
    async () => (await sum('raftogram_grpc_calls ')) + (await sum('raftogram_websocket_connections ')) === 0,
  );
  await until('the memory to be free', () => team.grpc(team.node, member('max'), 'ListPreferences'));
});

for (const protocol of Object.keys(UNREAD)) {
  test(`unread responses of ${protocol} count against their subject on every port`, async () => {
    const max = member('max');
    await flood(protocol, Array(10).fill(max), 'ListPreferences');
    await assertOthersAreServed();
    const refusal = await until('a refusal', async () => {
      await flood(protocol, [max], 'ListPreferences'); // takes what was only reserved before
      return team.connect(team.node, max, 'ListPreferences').then(
        () => null,
        (error) => error,
      );
    });
    assert.match(refusal.message, /OVERLOADED: .*read the earlier responses/);
    await team.ws(team.node, max, 'SendMessage', { channelId: 'a', text: 'writes go on' });
  });
}

test('when several members read nothing, the heaviest is disconnected', async () => {
  await flood('WebSocket', Array(6).fill(member('max')), 'ListPreferences');
  await flood('WebSocket', ['bob', 'cy', 'dee'].map(member), 'ReadHistory', HISTORY);
  await assertOthersAreServed();
  await until('an eviction', async () => (await sum('raftogram_websocket_connections ')) < 9, { timeout: 30000 }); // before pings time out
});

test('unread gRPC responses leave slots for the calls of others', async () => {
  for (let i = 0; i <= MAX_CALLS / 64; i += 1) await UNREAD.gRPC(member('max'), 'ListChannels', {}, 64);
  await team.grpc(team.node, member('ann'), 'ListChannels');
});

test('half-sent messages of some members leave memory for a large one of another', async () => {
  for (let i = 0, isRefused = false; !isRefused; i += 1) {
    const ws = await openSocket(member(`slow${i % 2}`));
    ws.socket.send(' '.repeat(1000000), { fin: false });
    ws.socket.ping('p');
    isRefused = await new Promise((done) => {
      ws.socket.on('pong', () => done(false)).on('close', () => done(true));
    });
  }
  await team.ws(team.node, member('ann'), 'SendMessages', { messages: Array(20).fill({ channelId: 'a', text: TEXT }) });
});

test('half-sent bodies do not count for another member who used their connections before', async () => {
  const [ann, max] = ['ann', 'max'].map((name) => ({ ...member(name), 'content-type': 'application/json' }));
  const path = `${MESSENGER}ListChannels`;
  const [own, ...pooled] = Array.from({ length: 7 }, () => new Agent({ keepAlive: true, maxSockets: 1 }));
  for (const agent of [own, ...pooled]) {
    closers.push(() => agent.destroy());
    assert.equal((await exchange(team.node, path, { method: 'POST', headers: ann, body: '{}', agent })).status, 200);
  }
  const [refusal] = await Promise.any(
    pooled.map((agent) => {
      const post = httpRequest(`http://${team.node.http}${path}`, { method: 'POST', headers: max, agent }).on(
        'error',
        () => {},
      );
      post.write(Buffer.alloc(9 << 20, ' '));
      return once(post, 'response');
    }),
  );
  assert.equal(refusal.statusCode, 503);
  const { status, text } = await exchange(team.node, path, {
    method: 'POST',
    headers: ann,
    body: '{}'.padEnd(1 << 20),
    agent: own,
  });
  assert.equal(status, 200, text);
});

test('a full batch still reports the outcome of a write', async () => {
  const ws = await openSocket(member('max'));
  // The responses repeat the ids, and add more than the requests have: together, just over 16 MiB.
  const messages = Array(100).fill({ channelId: 'a' });
  const writes = Array.from({ length: 16 }, (_, i) =>
    ws.request('SendMessages', { messages }, `${i}`.padEnd(2 ** 20 - 2000)),
  );
  ws.send(writes.map(({ text }) => text));
  await Promise.all(writes.map(({ answer }) => answer));
});

test('a small limits.max_payload_bytes does not limit lists of users over gRPC', async () => {
  const userIds = Array.from({ length: 1000 }, (_, i) => `${i}`.padStart(100, 'u'));
  for (const method of ['GetUsers', 'GetOnline']) await team.grpc(team.node, team.root, method, { userIds });
});
