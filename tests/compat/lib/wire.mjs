// What the recorder of a client's requests and their replay share. A recording is a list of events, each of one
// connection or gRPC call, which its `id` names:
//
//   {open: {protocol, method, path, headers}}   the protocol is grpc, ws or http
//   {send}                                      the client's bytes, as Latin-1
//   {end: true}, {cancel: true}                 the client has sent all, or has gone away
//   {receive}                                   a response, a status or one item of a stream, as JSON
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { require } from './builds.mjs';

export const WebSocket = require('ws');
const FRAME_HEADER_BYTES = 5;

// A stream may deliver its messages in any batches, and heartbeats between them.
function itemsOf(update) {
  return update.messages?.map((message) => ({ message })) ?? [update];
}

function statusOf(release, headers) {
  const status = { grpcStatus: Number(headers['grpc-status']) };
  const encoded = headers['grpc-status-details-bin'];
  if (!encoded) return status;
  const { details } = release.protos.lookupType('google.rpc.Status').decode(Buffer.from(encoded, 'base64'));
  const info = details.find(({ type_url: type }) => type.endsWith('ErrorInfo'));
  return { ...status, reason: info && release.protos.lookupType('google.rpc.ErrorInfo').decode(info.value).reason };
}

/** Calls `receive` for each item of a gRPC call's response, as the release's proto files describe it. */
export function readGrpc(release, path, stream, receive) {
  const [, service, name] = path.split('/');
  const { resolvedResponseType: type, responseStream } = release.protos.lookupService(service).methods[name];
  let pending = Buffer.alloc(0);
  stream.on('data', (data) => {
    pending = Buffer.concat([pending, data]);
    while (pending.length >= FRAME_HEADER_BYTES && pending.length >= FRAME_HEADER_BYTES + pending.readUInt32BE(1)) {
      const end = FRAME_HEADER_BYTES + pending.readUInt32BE(1);
      const message = type.decode(pending.subarray(FRAME_HEADER_BYTES, end));
      const json = type.toObject(message, { longs: String, enums: String, bytes: String, defaults: true });
      pending = pending.subarray(end);
      // The parts of a backup differ with every store.
      if (name !== 'Backup') (responseStream ? itemsOf(json) : [json]).forEach(receive);
    }
  });
  let status;
  for (const event of ['response', 'trailers']) {
    stream.on(event, (headers) => {
      if ('grpc-status' in headers) status = statusOf(release, headers);
    });
  }
  stream.on('end', () => status && receive(status));
}

export function openWebSocket(address, { path, headers: { 'sec-websocket-protocol': protocols, ...headers } }) {
  return new WebSocket(`ws://${address}${path}`, protocols?.split(/, */), { headers });
}

// A sparse delivery has positions instead of names, and the playback knows a time by its name.
function nameSparse([subscription, rows]) {
  const name = ([sequence, authorId, timestampUnixMs, others]) => ({ sequence, authorId, timestampUnixMs, others });
  return { subscription, messages: rows.map(name) };
}

/** Calls `receive` for each response on a WebSocket, and each message of a subscription. */
export function readWebSocket(socket, receive) {
  socket.on('message', (data) => {
    for (const frame of [JSON.parse(data)].flat()) {
      const params = Array.isArray(frame.params) ? nameSparse(frame.params) : frame.params;
      const messages = params?.messages;
      if (!messages) receive(frame);
      for (const message of messages ?? []) receive({ ...frame, params: { ...params, messages: [message] } });
    }
  });
}

/** Resolves to the body of an HTTP response, and its one item. */
export async function readHttp(response) {
  const body = await buffer(response);
  const isJson = response.headers['content-type']?.startsWith('application/json');
  const content = isJson ? JSON.parse(body) : createHash('sha256').update(body).digest('hex');
  return { body, item: { httpStatus: response.statusCode, content } };
}
