// A search ends when its client has gone. The node cannot create an index, so every search waits 2 s for one.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { call, exchange } from '../lib/http.mjs';
import { WsClient } from '../lib/websocket.mjs';

const QUERY = { query: 'tea' };

let cluster;
let node;

function post(path, message, headers = '') {
  const body = JSON.stringify(message);
  return (
    `POST ${path} HTTP/1.1\r\nhost: ${node.http}\r\ncontent-type: application/json\r\n${headers}` +
    `content-length: ${body.length}\r\n\r\n${body}`
  );
}

const overConnect = (headers) => post('/raftogram.v1.Messenger/SearchMessages', QUERY, headers);
const overMcp = () =>
  post('/mcp', { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'search_messages', arguments: QUERY } });

async function send(requests) {
  const { hostname, port } = new URL(`http://${node.http}`);
  const socket = connect(port, hostname);
  await once(socket, 'connect');
  socket.write(requests);
  return socket;
}

async function sendOverWs() {
  const { socket } = await WsClient.open(node.http);
  socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'SearchMessages', params: QUERY }));
  return socket;
}

function isSearching() {
  const tasks = `/proc/${node.process.child.pid}/task`;
  return readdirSync(tasks).some((task) => {
    try {
      return readFileSync(join(tasks, task, 'comm'), 'utf8') === 'search\n';
    } catch {
      return false; // the thread has ended
    }
  });
}

const untilSearching = (is) => until(is ? 'a search' : 'no search', () => isSearching() === is, { every: 5 });

const countCancelled = async () =>
  Number(
    /calls_total\{method="SearchMessages",code="CANCELLED"\} (\d+)/.exec(
      (await exchange(node, '/metrics')).text,
    )?.[1] ?? 0,
  );

describe('abandoned searches', () => {
  before(async () => {
    cluster = await Cluster.create({ size: 1, extra: 'search: {enabled: true}\nmcp: {enabled: true}' });
    [node] = cluster.nodes;
    cluster.startAll();
    await cluster.ready(node);
    await call(node, 'Messenger/CreateChannel', { channelId: 'general' });
    await call(node, 'Messenger/SendMessage', { channelId: 'general', payload: btoa('tea') });
    await node.process.stop();
    rmSync(join(node.dataDir, 'search'), { recursive: true, force: true });
    writeFileSync(join(node.dataDir, 'search'), '');
    cluster.startAll();
    await cluster.ready(node);
  });
  after(() => cluster?.destroy());

  for (const [what, start, leave] of [
    ['its gRPC call is cancelled', () => cluster.client(node).messenger.SearchMessages(QUERY, () => {}), 'cancel'],
    ['its WebSocket is closed', sendOverWs, 'close'],
    ['its WebSocket is dropped', sendOverWs, 'terminate'],
    ['its HTTP connection is closed', () => send(overConnect()), 'destroy'],
    ['its HTTP connection is reset', () => send(overConnect()), 'resetAndDestroy'],
    ['its MCP connection is closed', () => send(overMcp()), 'destroy'],
  ]) {
    test(`a search ends when ${what}`, async () => {
      const count = await countCancelled();
      const client = await start();
      await untilSearching(true);
      client[leave]();
      await untilSearching(false);
      assert.equal(await countCancelled(), count + 1);
    });
  }

  test('a client that has only closed its side gets its responses', async () => {
    const socket = await send(overConnect('connect-timeout-ms: 1000\r\n').repeat(2));
    assert.match(await text(socket.end()), /^(HTTP\/1\.1 200 OK\r\n[^{]+\{[^}]*"isPartial":true[^}]*\}\n?){2}$/);
  });

  test('a write that is pipelined behind a search outlives the connection', async () => {
    const socket = await send(
      overConnect('connect-timeout-ms: 1000\r\n') +
        post('/raftogram.v1.Messenger/CreateChannel', { channelId: 'later' }),
    );
    socket.destroySoon();
    await until('the channel', async () => (await call(node, 'Messenger/ListChannels')).text.includes('later'));
  });
});
