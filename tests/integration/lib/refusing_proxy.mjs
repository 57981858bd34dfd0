// A forward proxy that forwards nothing. It responds with the status in the host's name, as in 407.invalid, and
// otherwise closes the connection.
import { once } from 'node:events';
import { createServer } from 'node:net';

/** @returns {Promise<{env: Record<string, string>, close: () => void}>} */
export async function startRefusingProxy() {
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .once('data', (request) => {
        const status = /(\d{3})\.invalid/.exec(String(request))?.[1];
        socket.end(
          status
            ? `HTTP/1.1 ${status} No\r\nproxy-authenticate: Basic realm="x"\r\nconnection: close\r\ncontent-length: 2\r\n\r\nno`
            : '',
        );
      }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://ann:hunter2@127.0.0.1:${server.address().port}`;
  return { env: { http_proxy: url, https_proxy: url, no_proxy: '', NO_PROXY: '' }, close: () => server.close() };
}
