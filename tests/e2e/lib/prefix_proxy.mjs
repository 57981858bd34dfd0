// A reverse proxy that serves nodes under path prefixes.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:net';

const PREFIX = '/chat';

// Serves `node` at `url`, and `others` by their prefixes, which it strips. Paths outside them are collected in `strays`,
// and get no response. `intercept(request, response)` returns true if it has dealt with a request, and gets no
// `response` for a WebSocket, which is then refused. cutSockets() ends the open ones.
export async function startProxy(t, node, others = {}) {
  const routes = Object.entries({ [PREFIX]: node, ...others });
  const strays = [];
  const sockets = [];
  const proxy = { strays, intercept: null, cutSockets: () => sockets.splice(0).forEach((socket) => socket.destroy()) };
  const inner = ({ url, socket }) => {
    for (const [prefix, { http }] of routes) {
      const [host, port] = http.split(':');
      if (url.startsWith(`${prefix}/`)) return { host, port, path: url.slice(prefix.length) };
    }
    strays.push(url);
    socket.destroy();
    return null;
  };
  const server = createServer((incoming, response) => {
    if (proxy.intercept?.(incoming, response)) return;
    const target = inner(incoming);
    if (!target) return;
    const upstream = request({ ...target, method: incoming.method, headers: incoming.headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
    );
    incoming.pipe(upstream.on('error', () => response.destroy()));
  });
  server.on('upgrade', (incoming, socket) => {
    if (proxy.intercept?.(incoming)) return void socket.destroy();
    sockets.push(socket);
    const target = inner(incoming);
    if (!target) return;
    const upstream = connect(target.port, target.host);
    const fields = Object.entries(incoming.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    upstream.write(`GET ${target.path} HTTP/1.1\r\n${fields.join('')}\r\n`);
    for (const [from, to] of [
      [socket, upstream],
      [upstream, socket],
    ])
      from.on('error', () => to.destroy()).pipe(to);
  });
  const [host] = node.http.split(':');
  await once(server.listen(0, host), 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return Object.assign(proxy, { url: `http://${host}:${server.address().port}${PREFIX}/` });
}
