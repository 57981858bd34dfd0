// A receiver of outgoing hooks on loopback, which records every request.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { until } from './cluster.mjs';

/** @typedef {{path: string, headers: Record<string, string>, body: string, json: any, port: number}} Delivery */

export class HookReceiver {
  /** @type {Delivery[]} */
  deliveries = [];

  /**
   * By path; the others respond 204.
   * @type {Map<string, (response: import('node:http').ServerResponse, delivery: Delivery) => void>}
   */
  handlers = new Map();

  /** @param {import('node:https').ServerOptions} [tls] */
  static async start(tls) {
    const receiver = new HookReceiver();
    const take = (request, response) =>
      buffer(request).then(
        (bytes) => receiver.take(request, response, bytes),
        () => {},
      );
    receiver.server = (tls ? createTlsServer(tls, take) : createServer(take)).listen(0, '127.0.0.1');
    await once(receiver.server, 'listening');
    receiver.host = `127.0.0.1:${receiver.server.address().port}`;
    receiver.origin = `${tls ? 'https' : 'http'}://${receiver.host}`;
    return receiver;
  }

  take({ url: path, headers, socket }, response, bytes) {
    const body = bytes.toString();
    const delivery = { path, headers, body, json: JSON.parse(body), port: socket.remotePort };
    this.deliveries.push(delivery);
    (this.handlers.get(path) ?? (() => response.writeHead(204).end()))(response, delivery);
  }

  /** @param {string} path */
  at(path) {
    return this.deliveries.filter((delivery) => delivery.path === path);
  }

  /**
   * Waits for at least `count` requests to a path, and returns all of them.
   * @param {string} path
   * @param {number} count
   */
  received(path, count) {
    return until(`${count} requests to ${path}`, () => this.at(path).length >= count && this.at(path));
  }

  close() {
    this.server.close();
    this.server.closeAllConnections();
  }
}
