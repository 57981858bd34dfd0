// Uploads and downloads over HTTP and gRPC. `headers` and `metadata` carry the caller's credential.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { Refusal } from './accounts.mjs';
import { exchange } from './http.mjs';
import { grpc } from './messenger.mjs';

export const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
export const uploadPath = (channel, name) => `/v1/files?${new URLSearchParams({ channel, name })}`;

/** "200", or the status and reason of an error: "413 FILE_TOO_LARGE". */
export const verdictOf = ({ status, bytes }) =>
  `${status} ${status >= 400 ? (JSON.parse(bytes).details?.[0]?.debug.reason ?? '') : ''}`.trim();

/** Resolves to the response, whatever its status. */
export const post = (node, channel, body, { name = 'file.bin', headers = {} } = {}) =>
  exchange(node, uploadPath(channel, name), { method: 'POST', headers, body });

/** Resolves to the stored file. */
export async function upload(node, channel, body, options) {
  const response = await post(node, channel, body, options);
  if (response.status !== 200) throw Refusal.ofConnect(response.json);
  return response.json;
}

export const download = (node, fileId, headers = {}, method = 'GET') =>
  exchange(node, `/v1/files/${fileId}`, { method, headers });

/**
 * An upload whose body the caller writes to `body`, chunked unless it has a `size`. `opened` resolves when the cluster
 * has accepted it, and `response` to {status, headers, bytes}.
 */
export function beginUpload(node, channel, { name = 'file.bin', size, headers = {} } = {}) {
  const body = request(`http://${node.http}${uploadPath(channel, name)}`, {
    method: 'POST',
    agent: false,
    headers: { expect: '100-continue', ...(size === undefined ? {} : { 'content-length': size }), ...headers },
  });
  const response = once(body, 'response').then(async ([incoming]) => ({
    status: incoming.statusCode,
    headers: incoming.headers,
    bytes: await buffer(incoming),
  }));
  const opened = Promise.race([
    once(body, 'continue'),
    response.then(({ bytes }) => Promise.reject(new Error(`refused: ${bytes}`))),
  ]);
  body.on('error', () => {});
  for (const promise of [response, opened]) promise.catch(() => {});
  return { body, opened, response };
}

/** Resolves to a response of which nothing is read yet. */
export async function beginDownload(node, fileId, headers = {}) {
  const outgoing = request(`http://${node.http}/v1/files/${fileId}`, { agent: false, headers });
  const [response] = await once(outgoing.end(), 'response');
  return response.on('error', () => {});
}

function metadataOf(entries) {
  const metadata = new grpc.Metadata();
  for (const [key, value] of Object.entries(entries)) metadata.set(key, value);
  return metadata;
}

/** The caller writes requests to `stream`. `file` resolves to the response, or rejects with a Refusal. */
export function beginGrpcUpload(client, metadata = {}, options = {}) {
  let stream;
  const file = new Promise((done, fail) => {
    stream = client.messenger.UploadFile(metadataOf(metadata), options, (error, stored) =>
      error ? fail(Refusal.ofGrpc(error)) : done(stored),
    );
  });
  file.catch(() => {});
  return { stream, file };
}

/** `first` has channelId and name. */
export function grpcUpload(client, first, bytes, metadata, pieceBytes = 64 << 10) {
  const { stream, file } = beginGrpcUpload(client, metadata);
  stream.write({ ...first, data: bytes.subarray(0, pieceBytes) });
  for (let at = pieceBytes; at < bytes.length; at += pieceBytes)
    stream.write({ data: bytes.subarray(at, at + pieceBytes) });
  stream.end();
  return file;
}

/** Resolves to the bytes, and the `file` of each response that has one. */
export async function grpcDownload(client, query, metadata = {}) {
  const stream = client.messenger.DownloadFile(query, metadataOf(metadata));
  // The stream may end before its status reports an error.
  const [responses] = await Promise.all([stream.toArray(), once(stream, 'status')]).catch((error) =>
    Promise.reject(Refusal.ofGrpc(error)),
  );
  return {
    files: responses.map(({ file }) => file).filter(Boolean),
    bytes: Buffer.concat(responses.map(({ data }) => data)),
  };
}
