// The playback of recordings excuses only the differences that a release has announced.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { test } from 'node:test';
import { playBack } from './lib/playback.mjs';
import { readHttp } from './lib/wire.mjs';

test('expireNewest may have become true only beside an age limit', async (t) => {
  let retention;
  const servers = [
    http2.createServer(),
    http.createServer((_, response) =>
      response.setHeader('content-type', 'application/json').end(JSON.stringify({ retention })),
    ),
  ];
  await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
  t.after(() => {
    for (const server of servers) server.close();
  });
  const [grpc, web] = servers.map((server) => `127.0.0.1:${server.address().port}`);

  async function playWith(maxAgeMs) {
    retention = { maxAgeMs, expireNewest: false };
    const [response] = await once(http.get(`http://${web}/`, { agent: false }), 'response');
    const { item } = await readHttp(response);
    retention.expireNewest = true;
    const open = { protocol: 'http', method: 'GET', path: '/', headers: {} };
    await playBack(null, { nodes: [{ grpc, http: web }] }, { events: [{ id: 1, open, end: true, receive: item }] });
  }
  await playWith('1000');
  await assert.rejects(playWith('0'), /expireNewest: false -> true/);
});
