// A TCP relay in front of one node, which loses responses, breaks connections or is slow on request.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { freePorts } from '../../integration/lib/cluster.mjs';

export class Relay {
  accepted = 0;
  #links = new Set();

  /** A relay can stand in for a node in `Driver.connect()`. */
  static async open(address, { bytesPerSecond } = {}) {
    const relay = new Relay();
    [relay.port] = await freePorts(1);
    relay.grpc = relay.http = `127.0.0.1:${relay.port}`;
    relay.server = createServer((client) => relay.#accept(client, address, bytesPerSecond)).unref();
    await relay.up();
    return relay;
  }

  #accept(client, address, bytesPerSecond) {
    const [host, port] = address.split(':');
    const link = { client, node: connect(Number(port), host), isMuted: false };
    this.accepted += 1;
    this.#links.add(link);
    for (const [from, to] of [
      [client, link.node],
      [link.node, client],
    ]) {
      from
        .setNoDelay()
        .unref()
        .on('error', () => {});
      from.on('close', () => {
        if (from === client || !link.isMuted) to.end();
        if (from === client) this.#links.delete(link);
      });
      from.on('data', (data) => {
        if (from !== client) this.onResponseBytes?.(data);
        if (from === client || !link.isMuted) to.write(data);
        if (!bytesPerSecond) return;
        from.pause();
        setTimeout(() => from.resume(), (1000 * data.length) / bytesPerSecond);
      });
    }
  }

  /** The connections that are open now still pass requests, but no more responses. */
  mute() {
    for (const link of this.#links) link.isMuted = true;
  }

  /** Breaks the open connections. */
  cut() {
    for (const { client, node } of this.#links) {
      client.destroy();
      node.destroy();
    }
  }

  /** New connections are refused, until `up()`. */
  refuse() {
    this.server.close();
  }

  down() {
    this.refuse();
    this.cut();
  }

  up() {
    return once(this.server.listen(this.port, '127.0.0.1'), 'listening');
  }
}
