// The HTTP requests that upload and download a file.
import { ConnectionError, RpcError, Status } from './errors.js';
import { guarded } from './events.js';
import { transfer } from './transfers.js';

const OCTETS = 'application/octet-stream';
const UPLOAD_PIECE_BYTES = 64 * 1024;
const BLOB_PIECE_BYTES = 4 * 1024 * 1024; // a download becomes Blobs as it arrives, which a browser can move to disk
const GATEWAY_STATUSES = [502, 503, 504];

/**
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {import('./transfers.js').HttpRequest} HttpRequest
 * @typedef {import('../raftogram.js').DownloadOptions} DownloadOptions
 * @typedef {{method: string, path: string, headers?: Record<string, string>, body?: Blob}} Request
 * @typedef {{status: number, body: string, headers: string}} HttpResponse
 */

/** @param {string} message @param {object} [data] */
const tooLargeError = (message, data) =>
  new RpcError(message, { code: Status.INVALID_ARGUMENT, data: { reason: 'FILE_TOO_LARGE', ...data } });

/**
 * Returns the error of an HTTP response. A body that is not a node's comes from a proxy.
 * @param {number} httpStatus
 * @param {string} body
 */
function httpError(httpStatus, body) {
  try {
    /** @type {{code: string, message?: string, details?: Array<{type: string, debug?: any}>}} */
    const { code, message, details = [] } = JSON.parse(body);
    const status = /** @type {keyof typeof Status} */ (code === 'canceled' ? 'CANCELLED' : code.toUpperCase());
    const { reason = '', metadata } = details.find(({ type }) => type === 'google.rpc.ErrorInfo')?.debug ?? {};
    return new RpcError(message ?? status, {
      code: Status[status] ?? Status.UNKNOWN,
      data: { ...metadata, status, reason },
    });
  } catch {
    const message = `the response has the HTTP status ${httpStatus}`;
    if (httpStatus === 413) return tooLargeError(message);
    const code = GATEWAY_STATUSES.includes(httpStatus) ? Status.UNAVAILABLE : Status.UNKNOWN;
    return new RpcError(message, { code, data: { httpStatus } });
  }
}

/**
 * In a browser only XMLHttpRequest reports the progress of an upload over HTTP/1.1.
 * @type {(request: HttpRequest, blob: Blob, method?: string) => Promise<HttpResponse>}
 */
function sendWithXhr({ url, headers, signal, progress }, blob, method = 'POST') {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open(method, url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => progress(loaded, blob.size, loaded === blob.size);
    request.onload = () =>
      resolve({ status: request.status, body: request.responseText, headers: request.getAllResponseHeaders() });
    request.onloadend = () => reject(new Error('no response'));
    signal.addEventListener('abort', () => request.abort());
    request.send(blob);
  });
}

/** @type {(request: HttpRequest, blob: Blob) => Promise<{status: number, body: string}>} */
async function postWithFetch({ url, headers, signal, progress, fetch }, blob) {
  let loaded = 0;
  const body = new ReadableStream({
    async pull(stream) {
      const piece = await blob.slice(loaded, loaded + UPLOAD_PIECE_BYTES).arrayBuffer();
      loaded += piece.byteLength;
      if (piece.byteLength > 0) stream.enqueue(new Uint8Array(piece));
      if (loaded === blob.size) stream.close();
      progress(loaded, blob.size, loaded === blob.size);
    },
  });
  /** @type {RequestInit & {duplex: 'half'}} */
  const request = {
    method: 'POST',
    headers: { ...headers, 'content-length': String(blob.size) },
    body,
    duplex: 'half',
    redirect: 'error', // otherwise fetch keeps a copy of the whole body
    window: null,
    signal,
  };
  const response = await fetch(url, request);
  return { status: response.status, body: await response.text() };
}

/**
 * A folder, or a file that has changed since it was chosen, fails like a lost connection.
 * @param {Blob} blob
 */
async function requireReadable(blob) {
  try {
    await blob.slice(0, 1).arrayBuffer();
  } catch {
    throw new ConnectionError('the file cannot be read', Status.INVALID_ARGUMENT, 'FILE_UNREADABLE');
  }
}

/**
 * If the node fails, it starts again on another.
 * @param {Connection} connection
 * @param {import('../raftogram.js').NewFile} file
 * @param {import('../raftogram.js').TransferOptions} options
 * @returns {Promise<import('../raftogram.js').StoredFile>}
 */
export async function upload(connection, file, options) {
  const { channelId, data, retryKey, durationMs } = file;
  const own = /** @type {Partial<File> | undefined} */ (data);
  const { name = own?.name, contentType = own?.type } = file;
  if (!channelId || !name || data === undefined) throw new TypeError('upload() needs channelId, name and data');
  const blob = data instanceof Blob ? data : new Blob([/** @type {BlobPart} */ (data)]);
  const type = String(new Headers({ type: contentType || OCTETS }).get('type')); // throws if no header can hold it
  const query = new URLSearchParams({ channel: channelId, name, ...(retryKey && { retryKey }) });
  if (durationMs) query.set('durationMs', String(Math.round(durationMs)));
  const post = globalThis.XMLHttpRequest && !connection.options.fetch ? sendWithXhr : postWithFetch;
  return transfer(connection, `v1/files?${String(query).replaceAll('+', '%20')}`, options, async (request) => {
    const bytesMax = Number(connection.hello?.maxFileBytes) || Infinity;
    if (blob.size > bytesMax)
      throw tooLargeError(`a file may have at most ${bytesMax} bytes`, { maxBytes: String(bytesMax) });
    const headers = { ...request.headers, 'content-type': type };
    const { status, body } = await post({ ...request, headers }, blob).catch(async (error) => {
      await requireReadable(blob);
      throw error;
    });
    if (status >= 300) throw httpError(status, body);
    return JSON.parse(body);
  });
}

/**
 * Any request of the web UI, with the node, the login and the time limits of an upload.
 * @param {Connection} connection
 * @param {Request} request
 * @param {import('../raftogram.js').TransferOptions} options
 */
export const exchange = (connection, { method, path, headers, body = new Blob() }, options) =>
  transfer(connection, path, options, async (attempt) => {
    const response = await sendWithXhr({ ...attempt, headers: { ...attempt.headers, ...headers } }, body, method);
    if (response.status >= 300) throw httpError(response.status, response.body);
    return response;
  });

/** @param {Headers} headers @param {number} size */
function describeFile(headers, size) {
  const [, name = ''] = /; filename\*=UTF-8''([^";]*)$/i.exec(headers.get('content-disposition') ?? '') ?? [];
  return { name: decodeURIComponent(name), contentType: headers.get('content-type') ?? OCTETS, size: String(size) };
}

/**
 * Appends the rest of a file to `received`, which keeps what has arrived if the attempt fails.
 * @param {HttpRequest} request
 * @param {{blobs: Blob[], size: number}} received
 * @param {DownloadOptions} options
 */
async function receiveFile({ url, headers, signal, progress, fetch }, received, { onFile, preview, firstBytes }) {
  const startOver = () => Object.assign(received, { blobs: [], size: 0 });
  if (preview || firstBytes) startOver(); // another node's preview may have other bytes
  const isPartial = received.size > 0 || firstBytes;
  const range = `bytes=${received.size}-${firstBytes ? firstBytes - 1 : ''}`;
  // The browser's cache would outlive the login.
  const response = await fetch(url, {
    headers: isPartial ? { ...headers, range } : headers,
    cache: 'no-store',
    redirect: 'manual',
    signal,
  });
  // A node sends each file with Content-Disposition. A proxy's login page must not be saved in its place.
  const isPage =
    /^text\/html/.test(response.headers.get('content-type') ?? '') && !response.headers.has('content-disposition');
  if (!response.ok || isPage) throw httpError(response.status, await response.text());
  if (response.status !== 206) startOver();
  const total = received.size + Number(response.headers.get('content-length'));
  if (onFile) guarded(onFile, describeFile(response.headers, total));
  const reader = /** @type {ReadableStream} */ (response.body).getReader();
  /** @type {BlobPart[]} */
  let pieces = [];
  let loaded = received.size;
  const keep = () => {
    received.blobs.push(new Blob(pieces));
    received.size = loaded;
    pieces = [];
  };
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      pieces.push(next.value);
      loaded += next.value.length;
      if (loaded - received.size >= BLOB_PIECE_BYTES) keep();
      progress(loaded, Math.max(total, loaded));
      if (firstBytes && loaded > firstBytes) await reader.cancel(); // a proxy has dropped the range
    }
  } finally {
    keep();
  }
}

/**
 * If the node fails, it continues on another. The Blob has the type application/octet-stream: with the uploader's
 * type, its URL could run HTML in the page's origin.
 * @param {Connection} connection
 * @param {string} fileId
 * @param {DownloadOptions} options
 */
export async function download(connection, fileId, options) {
  const query = options.preview === undefined ? '' : `?preview=${encodeURIComponent(options.preview)}`;
  const path = `v1/files/${encodeURIComponent(fileId)}${query}`;
  const received = { blobs: [], size: 0 };
  await transfer(connection, path, options, (request) => receiveFile(request, received, options));
  const blob = new Blob(received.blobs, { type: OCTETS });
  return options.firstBytes ? blob.slice(0, options.firstBytes, OCTETS) : blob;
}
