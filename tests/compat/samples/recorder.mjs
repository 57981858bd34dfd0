// Proxies in front of a node, which record what its clients send and receive (../lib/wire.mjs).
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import { start } from '../lib/builds.mjs';
import { WebSocket, openWebSocket, readGrpc, readHttp, readWebSocket } from '../lib/wire.mjs';

// They belong to one connection.
const HOP_HEADERS = /^(:|host$|connection$|upgrade$|sec-websocket-(key|version|extensions)$)/;

export class Recorder {
  events = [];
  #lastId = 0;

  /** Starts the only node of a cluster on other ports, and takes its place until the test `t` ends. */
  static async start(t, release, cluster) {
    const [node] = cluster.nodes;
    const [grpc, web] = cluster.ports.spare.map((port) => `127.0.0.1:${port}`);
    const recorder = Object.assign(new Recorder(), { release, grpc, web, unixMs: Date.now(), token: cluster.token });
    const config = cluster
      .config(node)
      .replace(`grpc_bind_addr: ${node.grpc}`, `grpc_bind_addr: ${grpc}`)
      .replace(`health_bind_addr: ${node.http}`, `health_bind_addr: ${web}`);
    writeFileSync(node.configPath, config);
    const servers = {
      [node.grpc]: http2.createServer().on('stream', (stream, headers) => recorder.#passGrpc(stream, headers)),
      [node.http]: http
        .createServer((request, response) => recorder.#passHttp(request, response))
        .on('upgrade', (...upgrade) => recorder.#passWebSocket(...upgrade)),
    };
    for (const [address, server] of Object.entries(servers)) {
      await once(server.listen(address.split(':')[1], '127.0.0.1'), 'listening');
      t.after(() => server.close());
    }
    await start(cluster);
    recorder.events = [];
    return recorder;
  }

  /** The recording, with the time of its start and the admin's token in it. */
  finish() {
    return { unixMs: this.unixMs, token: this.token, events: this.events };
  }

  // Returns the function that notes the further events.
  #open(protocol, method, path, all) {
    this.#lastId += 1;
    const { events } = this;
    const id = this.#lastId;
    const headers = Object.fromEntries(Object.entries(all).filter(([name]) => !HOP_HEADERS.test(name)));
    events.push({ id, open: { protocol, method, path, headers } });
    return (event) => events.push({ id, ...event });
  }

  #passGrpc(stream, headers) {
    const note = this.#open('grpc', 'POST', headers[':path'], headers);
    const session = http2.connect(`http://${this.grpc}`).on('error', () => {});
    const upstream = session.request(headers).on('error', () => stream.close(http2.constants.NGHTTP2_REFUSED_STREAM));
    let trailers = {};
    readGrpc(this.release, headers[':path'], upstream, (receive) => stream.closed || note({ receive }));
    upstream.on('trailers', (received) => (trailers = received));
    upstream.on('response', (received) => {
      if (stream.closed) return;
      const isWhole = 'grpc-status' in received;
      stream.respond(received, { endStream: isWhole, waitForTrailers: !isWhole });
      if (!isWhole) upstream.pipe(stream);
    });
    stream.on('wantTrailers', () => stream.sendTrailers(trailers));
    stream.on('data', (data) => note({ send: data.toString('latin1') }));
    stream.on('end', () => note({ end: true }));
    stream.on('error', () => {});
    stream.on('close', () => {
      note({ cancel: true });
      session.destroy();
    });
    stream.pipe(upstream);
  }

  #passHttp(request, response) {
    const { method, url, headers } = request;
    const note = this.#open('http', method, url, headers);
    const upstream = http.request(`http://${this.web}${url}`, { method, headers, agent: false }, async (incoming) => {
      const { body, item } = await readHttp(incoming);
      note({ receive: item });
      response.writeHead(incoming.statusCode, incoming.headers).end(body);
    });
    request.on('data', (data) => note({ send: data.toString('latin1') }));
    request.on('end', () => note({ end: true }));
    request.pipe(upstream);
  }

  #passWebSocket(request, socket, head) {
    const note = this.#open('ws', 'GET', request.url, request.headers);
    const upstream = openWebSocket(this.web, this.events.at(-1).open);
    upstream.on('error', () => socket.destroy());
    // The node's first frame may follow at once, so this is no promise.
    upstream.on('open', () =>
      new WebSocket.Server({ noServer: true }).handleUpgrade(request, socket, head, (client) => {
        readWebSocket(upstream, (receive) => client.readyState === WebSocket.OPEN && note({ receive }));
        upstream.on('message', (data) => client.send(String(data)));
        client.on('message', (data) => {
          note({ send: data.toString('latin1') });
          upstream.send(String(data));
        });
        client.on('close', () => {
          note({ cancel: true });
          upstream.terminate();
        });
      }),
    );
  }
}
