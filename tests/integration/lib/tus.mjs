// The requests of tus, one by one. `headers` carry the caller's credential.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { exchange } from './http.mjs';

export const TUS = { 'tus-resumable': '1.0.0' };
export const PATCH = { ...TUS, 'content-type': 'application/offset+octet-stream' };

export const metadataOf = (pairs) =>
  Object.entries(pairs)
    .map(([key, value]) => `${key} ${Buffer.from(value).toString('base64')}`)
    .join(',');

/** Resolves to the response, whatever its status. */
export const postUpload = (node, channel, length, headers = {}) =>
  exchange(node, '/v1/uploads', {
    method: 'POST',
    headers: {
      ...TUS,
      'upload-length': length,
      'upload-metadata': metadataOf({ channel, filename: 'file.bin' }),
      ...headers,
    },
  });

export class Upload {
  static async create(node, channel, length, headers = {}) {
    const response = await postUpload(node, channel, length, headers);
    assert.equal(response.status, 201, response.text);
    return new Upload(response.headers.location, headers);
  }

  constructor(path, headers = {}) {
    this.path = path;
    this.fileId = path.split('/').at(-1);
    this.headers = headers;
  }

  send(node, method, headers, body) {
    return exchange(node, this.path, { method, headers: { ...TUS, ...this.headers, ...headers }, body });
  }

  patch(node, offset, body, headers) {
    return this.send(node, 'PATCH', { ...PATCH, 'upload-offset': offset, ...headers }, body);
  }

  /** Resolves to the offset, or to the status of an error as a string. */
  async offset(node, headers) {
    const response = await this.send(node, 'HEAD', headers);
    return response.status === 200 ? Number(response.headers['upload-offset']) : `${response.status}`;
  }

  /** Sends a part of `bytes`, which must be accepted. */
  async append(node, bytes, from, to = bytes.length) {
    const response = await this.patch(node, from, bytes.subarray(from, to));
    assert.equal(response.status, 204, response.text);
    assert.equal(response.headers['upload-offset'], `${to}`);
    return response;
  }

  /** A PATCH without a length, whose body the caller writes. Resolves when the cluster has accepted it. */
  async begin(node, offset) {
    const body = request(`http://${node.http}${this.path}`, {
      method: 'PATCH',
      agent: false,
      headers: { ...PATCH, ...this.headers, 'upload-offset': offset, expect: '100-continue' },
    }).on('error', () => {});
    const response = once(body, 'response').then(async ([incoming]) => ({
      status: incoming.statusCode,
      bytes: await buffer(incoming),
    }));
    const refused = response.then(({ bytes }) => Promise.reject(new Error(`refused: ${bytes}`)));
    refused.catch(() => {});
    await Promise.race([once(body, 'continue'), refused]);
    return { body, response };
  }
}
