// Uploads a file with tus, from where the cluster has it. upload.js repeats the attempts.
//
// tus-js-client would replace only the three requests: it notices no stall, and starts over when a HEAD fails with 502.
import { RpcError, Status, base64FromBytes } from '../raftogram.js';
import { isOfNode } from './upload.js';

/**
 * @typedef {import('./upload.js').Opened} Opened
 * @typedef {Omit<import('../client/files.js').Request, 'path'>} Request
 * @typedef {{channelId: string, name: string, contentType: string, durationMs?: number, data: Blob}} NewFile
 * @typedef {{signal: AbortSignal, onProgress: (progress: {loaded: number}) => void}} Attempt
 */

const LOCKED = 423; // a node's status for "try again later": the upload stays
const PROBE_MS = 2000; // of silence, after which the node is asked what it has received
const SILENCE_MS = 6000;
const PIECE_BYTES_MIN = 128 * 1024;
const PIECE_DIVISOR = 4;
const TERMINATE_MS = 60 * 60 * 1000; // a tunnel may be long

/** @param {string} text */
const encoded = (text) => base64FromBytes(new TextEncoder().encode(text));

/** @param {string} reason */
const interrupted = (reason) => Object.assign(new Error(reason), { reason, code: Status.ABORTED });

/** @type {(error: any) => never} The response to a HEAD has no body that would mark it as a node's. */
function rethrow(error) {
  if (error.data?.httpStatus !== LOCKED) throw error;
  throw new RpcError(error.message, { code: Status.UNAVAILABLE, data: { reason: 'FILE_STORE_UNAVAILABLE' } });
}

/**
 * @param {any} client
 * @param {string} fileId empty to create one
 * @param {Request} request
 * @param {import('../raftogram.js').TransferOptions} options
 * @returns {Promise<import('../client/files.js').HttpResponse>}
 */
const ask = (client, fileId, { headers, ...request }, options) =>
  client[Symbol.for('raftogram.link')]()
    .request(
      { ...request, path: `v1/uploads${fileId && '/'}${fileId}`, headers: { ...headers, 'tus-resumable': '1.0.0' } },
      { timeoutMs: 0, ...options },
    )
    .catch(rethrow);

/** @param {import('../client/files.js').HttpResponse} response which may be a proxy's login page */
function offsetIn(response) {
  const offset = /^upload-offset: (\d+)/im.exec(response.headers)?.[1];
  if (!offset) throw interrupted('CONNECTION_LOST');
  return Number(offset);
}

/** @type {(client: import('../raftogram.js').Client, opened: Opened) => void} */
export function terminate(client, { fileId }) {
  ask(client, fileId, { method: 'DELETE' }, { timeoutMs: TERMINATE_MS }).catch(() => {});
}

export class Resumable {
  /** The highest offset that a node has reported. */
  furthest = 0;
  #client;
  #upload;
  #onAdvance;
  #pieceBytes = Infinity;
  #patchedFrom = -1;
  #silentHeads = 0;

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {import('./upload.js').Upload} upload its record keeps which upload is open
   * @param {() => void} onAdvance
   */
  constructor(client, upload, onAdvance) {
    this.#client = client;
    this.#upload = upload;
    this.#onAdvance = onAdvance;
  }

  /**
   * Resolves to the file's id, or to '' if /v1/files must take it: another node has the upload, or a proxy refuses tus.
   * @param {NewFile} file
   * @param {Attempt} attempt
   */
  async send(file, attempt) {
    try {
      return await this.#send(file, attempt);
    } catch (/** @type {any} */ error) {
      const isOfProxy = error.data?.httpStatus < 500 && ![408, 429].includes(error.data.httpStatus);
      if (!isOfProxy && error.code !== Status.NOT_FOUND) throw error;
      this.#upload.terminate(); // it would count toward the quota
      return '';
    }
  }

  /** @type {(file: NewFile, attempt: Attempt) => Promise<string>} */
  async #send(file, attempt) {
    const { data } = file;
    const { opened } = this.#upload.record;
    const found = opened?.channelId === file.channelId ? await this.#find(opened.fileId, attempt.signal) : null;
    const fileId = opened && found !== null ? opened.fileId : await this.#create(file, attempt.signal);
    if (found === this.#patchedFrom) this.#shrink(data); // a proxy that buffers passes on only whole requests
    for (let offset = found ?? 0; offset < data.size;) {
      this.#patchedFrom = offset;
      const end = Math.min(data.size, offset + this.#pieceBytes); // WebKit slices nothing up to Infinity
      offset = await this.#patch(fileId, offset, data.slice(offset, end), attempt).catch((error) => {
        if (error.reason === 'FILE_TOO_LARGE' && this.#shrink(data)) return this.#patchedFrom; // a proxy's limit
        if (isOfNode(error)) this.#patchedFrom = -1; // smaller requests would not help
        throw error;
      });
    }
    return fileId;
  }

  /** @param {Blob} data Returns whether the requests have become smaller. */
  #shrink({ size }) {
    const before = Math.min(size, this.#pieceBytes);
    this.#pieceBytes = Math.max(PIECE_BYTES_MIN, Math.ceil(before / PIECE_DIVISOR));
    return this.#pieceBytes < before;
  }

  /** @type {(file: NewFile, signal: AbortSignal) => Promise<string>} */
  async #create({ channelId, name, contentType, durationMs, data }, signal) {
    this.#upload.terminate();
    const type = contentType && `,filetype ${encoded(contentType)}`;
    const duration = durationMs ? `,durationMs ${encoded(String(durationMs))}` : '';
    const headers = {
      'upload-length': String(data.size),
      'upload-metadata': `channel ${encoded(channelId)},filename ${encoded(name)}${type}${duration}`, // not translated: a header
    };
    const response = await ask(this.#client, '', { method: 'POST', headers }, { signal });
    // Only the id is kept: the next request may go to another node.
    const fileId = /^location: .*\/(\w+)\s*$/im.exec(response.headers)?.[1];
    if (!fileId) throw interrupted('CONNECTION_LOST');
    this.#upload.update({ opened: { fileId, channelId } });
    return fileId;
  }

  /**
   * Resolves to the offset, or to null if the upload is gone. After a cut, the browser may use a dead connection.
   * @type {(fileId: string, signal: AbortSignal) => Promise<number | null>}
   */
  async #find(fileId, signal) {
    try {
      const offset = await this.#head(fileId, signal, PROBE_MS * 2 ** Math.min(this.#silentHeads, 4));
      this.#silentHeads = 0;
      return offset;
    } catch (/** @type {any} */ error) {
      if (isOfNode(error)) throw error;
      const status = error.data?.httpStatus;
      if ([403, 404, 405, 410].includes(status)) return null;
      this.#silentHeads += 1;
      throw interrupted('CONNECTION_LOST'); // the response to a HEAD has no body that could say more
    }
  }

  /** @type {(fileId: string, signal: AbortSignal, limitMs: number) => Promise<number>} */
  async #head(fileId, signal, limitMs) {
    const controller = childOf(signal);
    const timer = setTimeout(() => controller.abort(), limitMs + this.#client.slackMs);
    try {
      return this.#note(offsetIn(await ask(this.#client, fileId, { method: 'HEAD' }, { signal: controller.signal })));
    } finally {
      clearTimeout(timer);
      controller.abort();
    }
  }

  /**
   * Resolves to the new offset. The browser reports what has entered its buffers, so silence may mean a slow link, a
   * proxy that holds the request, or a cut. It is a cut if the node has received a part of the request, and then no more.
   * @type {(fileId: string, start: number, body: Blob, attempt: Attempt) => Promise<number>}
   */
  async #patch(fileId, start, body, { signal, onProgress }) {
    const controller = childOf(signal);
    let [sent, received, heardAtMs] = [start, -1, performance.now()];
    const hear = () => {
      heardAtMs = performance.now();
      onProgress({ loaded: sent });
    };
    const probe = async () => {
      const silentMs = performance.now() - heardAtMs;
      const isStreamed = received > start;
      if (isStreamed && silentMs >= SILENCE_MS + this.#client.slackMs) controller.abort();
      else if (silentMs >= PROBE_MS / 2) {
        const offset = await this.#head(fileId, controller.signal, PROBE_MS).catch(() => -1);
        if (received >= 0 && offset > received) hear();
        received = Math.max(received, offset);
      }
    };
    const timer = setInterval(probe, PROBE_MS);
    const headers = { 'upload-offset': String(start), 'content-type': 'application/offset+octet-stream' };
    /** @param {{loaded: number}} progress */
    const onSent = ({ loaded }) => {
      sent = start + loaded;
      hear();
    };
    try {
      const request = { method: 'PATCH', headers, body };
      const offset = this.#note(
        offsetIn(await ask(this.#client, fileId, request, { signal: controller.signal, onProgress: onSent })),
      );
      if (offset <= start) throw interrupted('CONNECTION_LOST');
      return offset;
    } catch (error) {
      throw controller.signal.aborted ? interrupted('CONNECTION_LOST') : error;
    } finally {
      clearInterval(timer);
      controller.abort();
    }
  }

  /** @param {number} offset */
  #note(offset) {
    if (offset > this.furthest) this.#onAdvance();
    this.furthest = Math.max(this.furthest, offset);
    return offset;
  }
}

/** @param {AbortSignal} signal Safari has AbortSignal.any() only from 17.4. */
function childOf(signal) {
  const controller = new AbortController();
  signal.addEventListener('abort', () => controller.abort(), { signal: controller.signal });
  if (signal.aborted) controller.abort();
  return controller;
}
