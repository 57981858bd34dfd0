// A TCP proxy in front of a node's plain HTTP port, which stands in for a phone's network.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

export class SlowLink {
  roundTripMs = 0;
  /** Before a new connection carries data: 2 for TCP and TLS 1.3. */
  setupRoundTrips = 0;
  /** What the node sends waits for step(). */
  isLockStep = false;
  /** As they reach the proxy. `files` is the part of `down` that responds to /v1/files. */
  bytes = { up: 0, down: 0, files: 0 };
  /** @type {string[]} such as "GET /ws" */
  requests = [];
  url = '';
  #server;
  #sockets = new Set();
  #held = [];
  #tunnel = null; // what waits for its end

  /** @param {string} address host:port @param {Partial<SlowLink>} [settings] which may also change later */
  static async start(address, settings = {}) {
    const link = Object.assign(new SlowLink(), settings);
    const [host, port] = address.split(':');
    link.#server = createServer({ noDelay: true, allowHalfOpen: true }, (near) =>
      link.#join(near, connect({ host, port, noDelay: true })),
    );
    await once(link.#server.listen(0, host), 'listening');
    link.url = `http://${host}:${link.#server.address().port}/`;
    return link;
  }

  get isHolding() {
    return this.#held.length > 0;
  }

  /** Completes one round trip. */
  step() {
    for (const deliver of this.#held.splice(0)) deliver();
  }

  /** From now on nothing passes, not even the end of a connection. */
  enterTunnel() {
    this.#tunnel ??= [];
  }

  /** What was sent meanwhile is lost and the connections are reset, unless they `survive`, as by retransmission. */
  leaveTunnel({ survive = false } = {}) {
    const waiting = this.#tunnel ?? [];
    this.#tunnel = null;
    if (survive) for (const deliver of waiting) deliver();
    else for (const socket of this.#sockets) socket.destroy();
  }

  close() {
    this.#server.close();
    this.leaveTunnel();
  }

  #join(near, far) {
    const readyAt = performance.now() + this.setupRoundTrips * this.roundTripMs;
    let request = '';
    near.on('data', (data) => {
      this.bytes.up += data.length;
      const line = /^[A-Z]+ \S+(?= HTTP\/1)/.exec(data.toString('latin1', 0, 2048))?.[0];
      if (line) this.requests.push((request = line));
    });
    far.on('data', (data) => {
      this.bytes.down += data.length;
      if (request.includes('/v1/files')) this.bytes.files += data.length;
    });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      let last = Promise.resolve();
      const pass = (deliver) => {
        const dueAt = Math.max(readyAt, performance.now()) + this.roundTripMs / 2;
        last = last.then(async () => {
          if (dueAt > performance.now())
            await new Promise((done) => {
              setTimeout(done, dueAt - performance.now());
            });
          if (this.#tunnel) this.#tunnel.push(deliver);
          else if (this.isLockStep && from === far) this.#held.push(deliver);
          else deliver();
        });
      };
      this.#sockets.add(from);
      from.on('data', (data) => pass(() => to.write(data)));
      from.on('end', () => pass(() => to.end()));
      from.on('error', () => pass(() => to.destroy()));
      from.on('close', () => this.#sockets.delete(from));
    }
  }
}
