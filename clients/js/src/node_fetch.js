// As much of fetch as uploads and downloads need. The built-in one takes no TLS options.
import { request } from 'node:https';
import { Readable, pipeline } from 'node:stream';

/**
 * @param {import('./index.js').TlsOptions} tls
 * @returns {typeof fetch}
 */
export function fetchWith(tls) {
  return (url, { method, headers, body, signal } = {}) =>
    new Promise((resolve, reject) => {
      const outgoing = request(String(url), /** @type {object} */ ({ ...tls, method, headers, signal }), (response) => {
        try {
          resolve(
            new Response(/** @type {any} */ (response), {
              status: response.statusCode,
              headers: /** @type {any} */ (response.headers),
            }),
          );
        } catch (error) {
          response.destroy(); // a status that may have no body
          reject(error);
        }
      });
      outgoing.on('error', reject);
      if (body) pipeline(Readable.fromWeb(/** @type {any} */ (body)), outgoing, (error) => error && reject(error));
      else outgoing.end();
    });
}
