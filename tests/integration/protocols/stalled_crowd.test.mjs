// Many members stop reading at once, as in a train that enters a tunnel. Each holds too little to be refused.
// Long: it fills the memory for clients.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import { test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { frame } from '../lib/raw.mjs';
import { WsClient } from '../lib/websocket.mjs';

const READ = 20; // of the stored messages
// Each method that has been called adds a histogram to /metrics, whatever its outcome.
const USED = [
  'ListChannels',
  'GetChannel',
  'ReadHistory',
  'MarkRead',
  'ListPreferences',
  'SetPreference',
  'SearchMessages',
  'SendMessages',
  'CreateChannel',
  'DeleteChannel',
  'UpdateChannel',
  'GetUsers',
  'ListUsers',
  'Discover',
  'Status',
  'ListKeys',
];
const SUBSCRIBE = { channelId: 'a', encoding: 'text' };

// Starts a node whose channel has 1 MB in `count` messages.
async function start(t, count) {
  const team = await Team.create({ size: 1, extra: 'limits: {memory: 64MiB}' });
  const closers = [];
  t.after(() => {
    closers.forEach((close) => close());
    return team.destroy();
  });
  await team.start();
  const [node] = team.cluster.nodes;
  const member = (name) => bearer(team.issuer.token(name, ['member']));
  const open = async (name) => {
    const ws = await WsClient.open(node.http, { headers: member(name) });
    closers.push(() => ws.socket.terminate());
    return ws;
  };
  const writer = await open('max');
  const send = () => writer.call('SendMessage', { channelId: 'a', text: 'x'.repeat(1000000 / count) });
  for (let i = 0; i < count; i += 1) await send();

  async function assertOthersAreServed() {
    const reader = await open('ann');
    const { subscription } = await reader.call('Subscribe', { ...SUBSCRIBE, afterSequence: count - READ });
    await until('what is stored', () => reader.messages(subscription).length >= READ, { timeout: 20000 });
    await send();
    await until('what is new', () => reader.messages(subscription).length > READ, { timeout: 20000 });
    const sequences = reader.messages(subscription).map(({ sequence }) => Number(sequence));
    assert.deepEqual(
      sequences,
      Array.from({ length: READ + 1 }, (_, i) => count - READ + i + 1),
    );
  }

  // The stream takes one byte of its first page. `bytes` resolves to 1 then, or to 0 if it ends without a page.
  async function stallStream(name, request) {
    const session = http2.connect(`http://${node.grpc}`, { settings: { initialWindowSize: 1 } }).on('error', () => {});
    closers.push(() => session.destroy());
    const headers = {
      ':method': 'POST',
      ':path': '/raftogram.v1.Messenger/Subscribe',
      'content-type': 'application/grpc',
    };
    const stream = session
      .request({ ...headers, ...member(name) })
      .on('error', () => {})
      .end(frame(JSON.stringify(request)));
    const bytes = new Promise((done) => {
      stream.on('readable', () => done(stream.readableLength)).on('close', () => done(0));
    });
    await once(stream, 'response');
    return { bytes };
  }
  const scrape = async () =>
    (
      await fetch(`http://${node.http}/metrics`, { headers: { ...team.operator, 'accept-encoding': 'identity' } })
    ).text();
  return { writer, open, stallStream, scrape, assertOthersAreServed };
}

test('a reader does not wait until stalled WebSockets are disconnected', async (t) => {
  const { open, assertOthersAreServed } = await start(t, 20);
  for (let i = 0; i < 300; i += 1) {
    const ws = await open(`stalled${i}`);
    ws.socket.pause();
    for (let j = 0; j < 4; j += 1) ws.send(ws.request('Subscribe', SUBSCRIBE).text);
  }
  await assertOthersAreServed();
});

test('stalled gRPC streams leave memory for further ones, and for a reader', async (t) => {
  const { stallStream, assertOthersAreServed } = await start(t, 100);
  for (let i = 0; i < 150; i += 1)
    assert.equal(await (await stallStream(`stalled${i}`, { channelId: 'a' })).bytes, 1, `stream ${i}`);
  await assertOthersAreServed();
});

test('sends and /metrics are served when there is no memory for pages', { timeout: 60000 }, async (t) => {
  const { writer, stallStream, scrape } = await start(t, 20);
  for (const method of USED) await writer.call(method, {}).catch(() => {});
  const streams = [];
  for (let i = 0; i < 500; i += 1) streams.push(await stallStream(`stalled${i}`, { channelId: 'a', liveOnly: true }));
  await writer.call('SendMessages', { messages: Array(20).fill({ channelId: 'a', text: 'x'.repeat(40000) }) });
  await Promise.all(streams.map(({ bytes }) => bytes));
  await writer.call('SendMessage', { channelId: 'a', text: 'x'.repeat(60000) });
  const metrics = await scrape();
  assert.ok(metrics.length > 65536, metrics.slice(0, 100)); // smaller responses are never refused
});
