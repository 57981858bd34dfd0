// Calls any method that the daemon has, in JSON: once for its response, or many times without reading any.
import { once } from 'node:events';
import http2 from 'node:http2';
import { connect } from 'node:net';
import protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor/index.js';
import { grpc } from '../lib/messenger.mjs';
import { ROOT } from '../lib/paths.mjs';
import { frame, http2Call } from '../lib/raw.mjs';
import { WebSocket } from '../lib/websocket.mjs';

/**
 * @typedef {{name: string, path: string, fields: string[], isStream: boolean}} Method
 * @typedef {{grpc: string, http: string}} Node
 * @typedef {{token: string, request: object | object[]}} Call A client's stream has a list of requests.
 * @typedef {'ws' | 'grpc' | 'connect'} Protocol
 */

export const RESPONSE_MS = 30_000;
const CALLS_PER_SOCKET = 9;

/**
 * Asks by reflection. The services `grpc.*` are the frontend's own, and not in the method table.
 * @param {Node} node
 * @param {string} token
 * @returns {Promise<Map<string, Method>>}
 */
export async function listMethods(node, token) {
  const types = protobuf.loadSync(`${ROOT}/proto/grpc/reflection/v1/reflection.proto`);
  const ask = async (question) => {
    const { bodies } = await http2Call(
      node.grpc,
      '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
      frame(types.lookupType('ServerReflectionRequest').encode(question).finish()),
      { headers: { authorization: `Bearer ${token}` } },
    );
    return types.lookupType('ServerReflectionResponse').decode(bodies[0]);
  };
  const methods = new Map();
  for (const { name: service } of (await ask({ listServices: '*' })).listServicesResponse.service) {
    if (service.startsWith('grpc.')) continue;
    const files = (await ask({ fileContainingSymbol: service })).fileDescriptorResponse.fileDescriptorProto.map(
      (bytes) => descriptor.FileDescriptorProto.decode(bytes),
    );
    const find = (kind, symbol) => files.flatMap((file) => file[kind]).find(({ name }) => symbol.endsWith(`.${name}`));
    for (const { name, inputType, clientStreaming, serverStreaming } of find('service', service).method) {
      const fields = find('messageType', inputType).field.map((field) => field.name);
      methods.set(name, { name, path: `/${service}/${name}`, fields, isStream: clientStreaming || serverStreaming });
    }
  }
  return methods;
}

/** @param {Node} node */
export const openSession = (node) =>
  http2.connect(`http://${node.grpc}`, { maxSessionMemory: 1000 }).on('error', () => {});

/** @type {(session: http2.ClientHttp2Session, method: Method, call: Call) => http2.ClientHttp2Stream} */
const startCall = (session, { path }, { token, request }) =>
  session
    .request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc+json',
      te: 'trailers',
      authorization: `Bearer ${token}`,
    })
    .end(Buffer.concat([request].flat().map((each) => frame(JSON.stringify(each)))));

/**
 * Resolves to the response, or to the first one of a stream. An error has the name of its status as `code`.
 * @param {http2.ClientHttp2Session} session
 * @param {Method} method
 * @param {Call} call
 * @returns {Promise<any>}
 */
export function callOnce(session, method, call) {
  return new Promise((done, fail) => {
    const stream = startCall(session, method, call);
    const chunks = [];
    const headers = {};
    let size = 0;
    stream.setTimeout(RESPONSE_MS, () => stream.destroy(new Error(`${method.name}: no response`)));
    stream.on('data', (chunk) => {
      chunks.push(chunk);
      size += chunk.length;
      const end = 5 + Buffer.concat(chunks, 5).readUInt32BE(1);
      if (size < end) return;
      done(JSON.parse(Buffer.concat(chunks, end).subarray(5).toString()));
      if (method.isStream) stream.close(http2.constants.NGHTTP2_CANCEL);
    });
    for (const event of ['response', 'trailers']) stream.on(event, (more) => Object.assign(headers, more));
    stream.on('error', fail).on('close', () => {
      const code = grpc.status[headers['grpc-status']];
      fail(Object.assign(new Error(`${method.name}: ${code}: ${headers['grpc-message']}`), { code }));
    });
  });
}

/**
 * Spreads the calls over the protocols, and reads nothing. Resolves to a function that closes the connections.
 * @param {Node} node
 * @param {Method} method
 * @param {Call[]} calls
 * @param {Protocol[]} protocols
 * @returns {Promise<() => void>}
 */
export async function flood(node, method, calls, protocols) {
  const share = (protocol) => calls.filter((_, i) => protocols[i % protocols.length] === protocol);
  const sockets = await Promise.all(
    share('ws')
      .filter((_, i) => i % CALLS_PER_SOCKET === 0)
      .map(async ({ token }) => {
        const socket = new WebSocket(`ws://${node.http}/ws`, {
          headers: { authorization: `Bearer ${token}` },
          handshakeTimeout: RESPONSE_MS,
          generateMask: () => {},
        });
        await once(socket, 'open');
        socket.on('error', () => {}).pause();
        return socket;
      }),
  );
  const session = openSession(node);
  await once(session, 'remoteSettings');
  share('ws').forEach(({ request: params }, id) =>
    sockets[id % sockets.length].send(JSON.stringify({ jsonrpc: '2.0', id, method: method.name, params })),
  );
  for (const call of share('grpc'))
    startCall(session, method, call)
      .on('error', () => {})
      .pause();
  const [host, port] = node.http.split(':');
  const posts = share('connect').map(({ token, request }) => {
    const body = JSON.stringify(request);
    const socket = connect(Number(port), host)
      .on('error', () => {})
      .pause();
    socket.write(
      `POST ${method.path} HTTP/1.1\r\nhost: ${node.http}\r\nauthorization: Bearer ${token}\r\n` +
        `content-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
    );
    return socket;
  });
  return () => {
    for (const socket of sockets) socket.terminate();
    for (const connection of [session, ...posts]) connection.destroy();
  };
}
