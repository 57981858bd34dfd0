// A reverse proxy that serves a node under a path prefix.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:net';

const PREFIX = '/chat';

// Strips the prefix. Paths outside it are collected in `strays`, and get no response.
export async function startProxy(t, node) {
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
    const upstream = request({ host, port, path, method: incoming.method, headers: incoming.headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)));
    incoming.pipe(upstream.on('error', () => response.destroy()));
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
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { url: `http://${host}:${server.address().port}${PREFIX}/`, strays };
}
