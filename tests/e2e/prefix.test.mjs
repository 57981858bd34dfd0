// The page behind a proxy that serves it under a path prefix.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:net';
import { test } from 'node:test';
import { Cluster } from '../integration/lib/cluster.mjs';
import { assertNoComplaints, launch, say, visit } from './lib/browser.mjs';
import { waitForText } from './lib/people.mjs';

const PREFIX = '/chat';

// Strips the prefix. Paths outside it are collected in `strays`, and get no response.
async function startProxy(t, node) {
  const [host, port] = node.http.split(':');
  const strays = [];
  const inner = ({ url, socket }) => {
    if (url.startsWith(`${PREFIX}/`)) return url.slice(PREFIX.length);
    strays.push(url);
    socket.destroy();
    return null;
  };
  const server = createServer((incoming, response) => {
    const path = inner(incoming);
    if (path === null) return;
    const upstream = request({ host, port, path, headers: incoming.headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)));
    upstream.on('error', () => response.destroy()).end();
  });
  server.on('upgrade', (incoming, socket) => {
    const path = inner(incoming);
    if (path === null) return;
    const upstream = connect(port, host);
    const fields = Object.entries(incoming.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    upstream.write(`GET ${path} HTTP/1.1\r\n${fields.join('')}\r\n`);
    for (const [from, to] of [[socket, upstream], [upstream, socket]]) from.on('error', () => to.destroy()).pipe(to);
  });
  await once(server.listen(0, host), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { url: `http://${host}:${server.address().port}${PREFIX}/`, strays };
}

test('the page loads and chats under a path prefix', { timeout: 120000 }, async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  const browser = await launch();
  t.after(async () => {
    await browser.close();
    await cluster.destroy();
  });
  const node = await cluster.leader();
  await cluster.client(node).createChannel({ channelId: 'general' });
  const proxy = await startProxy(t, node);

  const page = await visit(browser, `${proxy.url}?from=mail#general`, { name: 'Ann' });
  await say(page, 'through the proxy');
  await waitForText(page, 'through the proxy');
  assert.deepEqual(proxy.strays, []);
  assertNoComplaints(page);
});
