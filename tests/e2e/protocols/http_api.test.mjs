// The HTTP API from a page of another site: Connect's own client, and the browser's EventSource.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join, normalize } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { BUILD, freePorts, until } from '../../integration/lib/cluster.mjs';
import { call } from '../../integration/lib/http.mjs';
import { launch } from '../lib/browser.mjs';
import { Shipped } from '../lib/shipped.mjs';

const MODULES = fileURLToPath(new URL('../node_modules', import.meta.url));
const IMPORTS = Object.fromEntries(['@connectrpc/connect', '@connectrpc/connect-web', '@bufbuild/protobuf'].flatMap((name) =>
  Object.entries(JSON.parse(readFileSync(join(MODULES, name, 'package.json'))).exports)
    .map(([path, { import: file }]) => [join(name, path), `/${name}/${normalize(file)}`])));
const PAGE = `<!doctype html><title>elsewhere</title><script type="importmap">${JSON.stringify({ imports: IMPORTS })}</script>`;

// The site: a page, and the packages as npm has them.
function site(port) {
  const server = createServer((request, response) => {
    if (request.url === '/favicon.ico') {
      response.writeHead(404).end();
      return;
    }
    const path = new URL(request.url, 'http://localhost').pathname;
    const [type, body] = path === '/' ? ['text/html', PAGE]
      : path === '/descriptors.bin' ? ['application/octet-stream', readFileSync(join(BUILD, 'proto/gen/descriptors.bin'))]
        : [extname(path) === '.js' ? 'text/javascript' : 'text/plain', readFileSync(join(MODULES, normalize(path)))];
    response.writeHead(200, { 'content-type': type });
    response.end(body);
  });
  return new Promise((done) => server.listen(port, '127.0.0.1', () => done(server)));
}

describe('a page of another site', () => {
  let server;
  let cluster;
  let browser;
  let page;
  let stranger;

  before(async () => {
    const [port, other] = await freePorts(2);
    const servers = [await site(port), await site(other)];
    server = { close: () => servers.forEach((one) => { one.closeAllConnections(); one.close(); }) };
    cluster = await Shipped.start({ extra: `http: {allowed_origins: ["http://localhost:${port}"]}` });
    for (const channelId of ['a', 'b']) {
      await until('the channel', async () => (await call(await cluster.leader(), 'Messenger/CreateChannel', { channelId })).status === 200);
    }
    browser = await launch();
    page = await browser.newPage();
    await page.goto(`http://localhost:${port}/`);
    stranger = await browser.newPage();
    await stranger.goto(`http://localhost:${other}/`);
  });
  after(async () => {
    await browser?.close();
    await cluster?.destroy();
    server?.close();
  });

  // What runs in the page: calls and a subscription by connect-web.
  const talk = async ({ url, useBinaryFormat, useHttpGet }) => {
    const [{ createClient }, { createConnectTransport }, { createFileRegistry, fromBinary }, { FileDescriptorSetSchema }] = await Promise.all(
      ['@connectrpc/connect', '@connectrpc/connect-web', '@bufbuild/protobuf', '@bufbuild/protobuf/wkt'].map((name) => import(name)));
    const bytes = new Uint8Array(await (await fetch('/descriptors.bin')).arrayBuffer());
    const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, bytes));
    const client = createClient(registry.getService('raftogram.v1.Messenger'), createConnectTransport({ baseUrl: url, useBinaryFormat, useHttpGet }));
    const payload = new TextEncoder().encode('hi');
    const { sequence } = await client.sendMessage({ channelId: 'a', payload }, { timeoutMs: 9000 });
    const { messages } = await client.readHistory({ channelId: 'a', afterSequence: sequence - 1n });
    const missing = await client.readHistory({ channelId: 'nowhere' }).catch((error) => String(error));
    for await (const chunk of client.subscribe({ channelId: 'a', afterSequence: sequence - 1n })) {
      return { read: new TextDecoder().decode(messages[0].payload), heard: new TextDecoder().decode(chunk.messages[0].payload), missing };
    }
  };

  test('@connectrpc/connect-web calls and subscribes, if its site is allowed', async () => {
    for (const options of [{}, { useBinaryFormat: true }, { useHttpGet: true }]) {
      const answer = await page.evaluate(talk, { url: `http://${cluster.nodes[0].http}`, ...options });
      assert.deepEqual(answer, { read: 'hi', heard: 'hi', missing: 'ConnectError: [not_found] no such channel' });
    }
    await assert.rejects(stranger.evaluate(talk, { url: `http://${cluster.nodes[0].http}` }), /Failed to fetch/);
  });

  test('a page may send the headers that libraries add', async () => {
    const status = await page.evaluate(async (url) =>
      (await fetch(url, { headers: { 'cache-control': 'no-cache', 'x-user-agent': 'test' } })).status, `http://${cluster.nodes[0].http}/health`);
    assert.equal(status, 200);
  });

  test('EventSource goes on by itself, and on another node, when the leader dies', async () => {
    const leader = await cluster.leader();
    const [follower] = cluster.followersOf(leader);
    const count = (await call(leader, 'Messenger/ReadHistory', { channelId: 'a' })).json.messages.length;
    // The page moves to the next node when its own is gone for good.
    await page.evaluate((addresses) => {
      window.seen = { a: [], b: [] };
      let lastEventId = '';
      const open = (i) => {
        const source = new EventSource(`http://${addresses[i % addresses.length]}/v1/events?channel=a&channel=b&encoding=text&lastEventId=${encodeURIComponent(lastEventId)}`);
        let failures = 0;
        source.onopen = () => { failures = 0; };
        source.onerror = () => {
          failures += 1;
          if (failures < 2) return;
          source.close();
          open(i + 1);
        };
        source.onmessage = (event) => {
          lastEventId = event.lastEventId;
          const { channelId, sequence } = JSON.parse(event.data);
          window.seen[channelId].push(Number(sequence));
        };
      };
      open(0);
    }, [leader.http, follower.http]);
    const send = async (from, to) => {
      for (let i = from; i < to; i++) {
        for (const channelId of ['a', 'b']) {
          await until('an answer', async () => (await call(follower, 'Messenger/SendMessage', { channelId, text: `${i}`, clientMessageId: `e${i}` })).status === 200);
        }
      }
    };
    await send(0, 20);
    await page.waitForFunction(() => window.seen.b.length === 20);
    await cluster.kill(cluster.nodes.indexOf(leader));
    await send(20, 40);
    await page.waitForFunction(() => window.seen.b.length >= 40, undefined, { timeout: 30000 });
    await until('the other channel', async () => (await page.evaluate(() => window.seen.a.length)) >= count + 40);
    const { a, b } = await page.evaluate(() => window.seen);
    assert.deepEqual(a, Array.from({ length: count + 40 }, (_, i) => i + 1));
    assert.deepEqual(b, Array.from({ length: 40 }, (_, i) => i + 1));
  });

  test('EventSource stops after `ended`', async () => {
    const [node] = cluster.running;
    const told = await page.evaluate((address) => new Promise((done) => {
      const source = new EventSource(`http://${address}/v1/events?channel=nowhere`);
      let reason;
      source.addEventListener('ended', ({ data }) => { ({ reason } = JSON.parse(data)); });
      source.onerror = () => { if (source.readyState === EventSource.CLOSED) done(reason); };
    }), node.http);
    assert.equal(told, 'CHANNEL_NOT_FOUND');
  });
});
