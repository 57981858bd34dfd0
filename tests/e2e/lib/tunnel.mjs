// A phone's link to a node, which fails as a test says. The web UI's own files always pass, as if a service worker had them.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

const CUT_BYTES = 2e6;
const HELD_MS = 23000;

export class Tunnel {
  isDown = false;
  /**
   * Of the next uploads: no more bytes pass, only the phone's side ends midway, the response is lost, or a proxy takes
   * all bytes and holds them.
   * @type {Array<'silent' | 'cut' | 'unanswered' | 'held'>}
   */
  faults = [];
  isDeaf = false; // WebSockets receive nothing
  uploads = 0;
  downloads = 0;
  url = '';
  #server = createServer();
  #links = new Set();

  /** @param {{http: string}} node */
  static async start(node) {
    const tunnel = new Tunnel();
    const [host, port] = node.http.split(':');
    tunnel.#server.on('connection', (phone) => tunnel.#relay(phone, connect(Number(port), host)));
    await once(tunnel.#server.listen(0, host), 'listening');
    tunnel.url = `http://${host}:${tunnel.#server.address().port}/`;
    return tunnel;
  }

  /** Ends the WebSockets. A silent upload learns nothing of it. */
  enter() {
    this.isDown = true;
    for (const link of this.#links) if (link.isWebSocket) link.end();
  }

  leave() {
    Object.assign(this, { isDown: false, isDeaf: false });
  }

  close() {
    this.#server.close();
    for (const link of this.#links) link.end();
  }

  #relay(phone, node) {
    const end = () => {
      phone.destroy();
      node.destroy();
      this.#links.delete(link);
    };
    const link = { isWebSocket: false, fault: '', bytes: 0, end };
    this.#links.add(link);
    const left = () => link.fault === 'cut' || end();
    phone
      .on('error', left)
      .on('close', left)
      .on('data', (bytes) => {
        const line = bytes.toString('latin1', 0, 40);
        const isUpload = /^(POST \/v1\/files|PATCH )/.test(line);
        link.isWebSocket ||= /^GET \S*\/ws\b/.test(line);
        if (this.isDown && (isUpload || link.isWebSocket)) return end();
        if (line.startsWith('GET /v1/files')) this.downloads += 1;
        if (isUpload) {
          this.uploads += 1;
          link.fault = this.faults.shift();
          if (link.fault === 'held') {
            node.cork();
            setTimeout(() => node.uncork(), HELD_MS).unref();
          }
        }
        if (link.fault === 'cut' && (link.bytes += bytes.length) > CUT_BYTES) return phone.destroy();
        return link.fault === 'silent' ? phone.pause() : node.write(bytes);
      });
    node
      .on('error', end)
      .on('close', () => link.fault === 'silent' || phone.end())
      .on('data', (bytes) => {
        // After a first byte the browser does not repeat the request by itself.
        if (link.fault === 'unanswered') phone.end('HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n');
        else if (!(link.isWebSocket && this.isDeaf)) phone.write(bytes);
      });
  }
}
