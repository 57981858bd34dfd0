// A web site on loopback, for link previews.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';

/** @typedef {import('node:http').RequestListener} Handler */

export class Site {
  /** @type {Map<string, Handler>} */
  routes = new Map();
  /** @type {import('node:http').IncomingMessage[]} */
  requests = [];
  connections = 0;
  host = '';

  /** @param {{key: Buffer, cert: Buffer}} [tls] */
  constructor(tls) {
    /** @type {Handler} */
    const serve = (request, response) => {
      this.requests.push(request);
      const handler = this.routes.get(request.url ?? '');
      if (handler) handler(request, response);
      else response.writeHead(404, { 'content-type': 'text/html' }).end('<title>Our shop</title>');
    };
    this.scheme = tls ? 'https' : 'http';
    this.server = tls ? createTlsServer(tls, serve) : createServer(serve);
    this.server.on('connection', () => (this.connections += 1));
  }

  async listen(port = 0, address = '127.0.0.1') {
    await once(this.server.listen(port, address), 'listening');
    const bound = /** @type {import('node:net').AddressInfo} */ (this.server.address());
    this.host = `${address.includes(':') ? `[${address}]` : address}:${bound.port}`;
    return this;
  }

  /** Returns the URL. @param {Handler} handler */
  handle(handler, path = `/pages/${this.routes.size}`) {
    this.routes.set(path, handler);
    return `${this.scheme}://${this.host}${path}`;
  }

  /** @param {string | Buffer} body @param {Record<string, string>} [headers] @param {string} [path] */
  page(body, headers, path) {
    return this.handle(
      (_, response) => response.writeHead(200, { 'content-type': 'text/html', ...headers }).end(body),
      path,
    );
  }

  /** @param {string} location */
  redirect(location) {
    return this.handle((_, response) => response.writeHead(302, { location, 'set-cookie': 'a=b' }).end('Moved'));
  }

  close() {
    this.server.close();
    this.server.closeAllConnections();
  }
}

/** @param {Record<string, string>} properties of Open Graph, without the prefix */
export const openGraph = (properties) =>
  Object.entries(properties)
    .map(([name, content]) => `<meta property="og:${name}" content="${content}">`)
    .join('');
