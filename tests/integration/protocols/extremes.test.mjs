// Every method of proto/, on every frontend, with extreme values in all fields: each call is answered,
// none with an internal error, and the node lives.
// Long: it makes thousands of calls.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import loader from '@grpc/proto-loader';
import { Cluster } from '../lib/cluster.mjs';
import { grpc } from '../lib/messenger.mjs';
import { ROOT } from '../lib/paths.mjs';
import { WsClient } from '../lib/websocket.mjs';

const ROUNDS = Number(process.env.RAFTOGRAM_EXTREME_ROUNDS ?? 30);
const FAULTS = [grpc.status.INTERNAL, grpc.status.UNKNOWN, grpc.status.DATA_LOSS];
const PROTO = join(ROOT, 'proto');

const files = [...readdirSync(join(PROTO, 'raftogram/v1')).map((name) => `raftogram/v1/${name}`), 'phalanx/kv.proto'];
const definitions = loader.loadSync(files.filter((name) => name.endsWith('.proto')), { includeDirs: [PROTO], longs: String });
const methods = Object.values(definitions).filter(({ format }) => format === undefined).flatMap(Object.values);
const typeOf = (name) => Object.entries(definitions).find(([full]) => full.endsWith(`.${name}`))[1].type;

let seed = 1;
function pick(...values) {
  seed = (seed * 48271) % 2147483647;
  return values[seed % values.length];
}

const VALUES = {
  TYPE_STRING: () => pick('c', 'c', 'c', '', '\u202e%n\n', 'é'.repeat(128), 'x'.repeat(257), 'x'.repeat(5000)),
  TYPE_BYTES: () => Buffer.alloc(pick(0, 1, 64, 65537), pick(0, 65, 255)).toString('base64'),
  TYPE_BOOL: () => pick(true, false),
  TYPE_ENUM: () => pick(0, 0, 1, 2, 3, 256, -1),
  TYPE_UINT32: () => pick(0, 1, 1001, 2 ** 31, 2 ** 32 - 1),
  TYPE_INT32: () => pick(0, 1, -1, 2 ** 31 - 1, -(2 ** 31)),
  TYPE_UINT64: () => String(pick(0n, 1n, 2n, 2n ** 32n, 2n ** 63n, 2n ** 64n - 1n)),
  TYPE_INT64: () => String(pick(0n, 1n, -1n, 2n ** 63n - 1n, -(2n ** 63n))),
  TYPE_MESSAGE: ({ typeName }) => requestOf(typeOf(typeName)),
};

function requestOf(type) {
  return Object.fromEntries(type.field.filter(({ name }) => name === 'channelId' || pick(true, false)).map((field) => {
    const value = () => VALUES[field.type](field);
    const entry = () => [VALUES.TYPE_STRING(), VALUES.TYPE_STRING()];
    if (field.name === 'metadata') return [field.name, Object.fromEntries(Array.from({ length: pick(0, 1, 3) }, entry))];
    return [field.name, field.label === 'LABEL_REPEATED' ? Array.from({ length: pick(0, 1, 3) }, value) : value()];
  }));
}

describe('extreme requests', () => {
  let cluster;
  let node;
  before(async () => {
    cluster = await Cluster.start({ size: 1 });
    node = await cluster.leader();
  });
  after(() => cluster?.destroy());

  // Each resolves to a status code. A stream is left once it is open.
  const WAYS = {
    gRPC: (method, request) => new Promise((done) => {
      const call = cluster.client(node).messenger.makeBidiStreamRequest(method.path, method.requestSerialize, (bytes) => bytes);
      call.on('error', () => {}).on('status', ({ code }) => done(code)).resume().end(request);
      if (method.responseStream && !method.requestStream) call.on('metadata', () => call.cancel());
    }),
    async HTTP({ path }, request) {
      const response = await fetch(`http://${node.http}${path}`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(request) });
      await response.arrayBuffer();
      return response.status === 500 ? grpc.status.INTERNAL : grpc.status.OK;
    },
    WebSocket: ({ path }, request, socket) => Promise.race([
      socket.call(path.split('/').at(-1), request, { patience: 0 }).then(() => grpc.status.OK, ({ code }) => code),
      socket.closed.then(() => grpc.status.UNKNOWN),
    ]),
  };

  for (const [way, call] of Object.entries(WAYS)) {
    test(`over ${way}`, async () => {
      assert.ok(methods.length > 20);
      for (let round = 0; round < ROUNDS; round += 1) {
        const socket = await WsClient.open(node.http);
        for (const method of methods) {
          await Promise.all(['CreateChannel', 'SendMessage'].map((name) => socket.call(name, { channelId: 'c' })));
          const request = requestOf(method.requestType.type);
          const code = await call(method, request, socket);
          assert.ok(!FAULTS.includes(code), `${code}: ${method.path} ${JSON.stringify(request).slice(0, 500)}`);
          if (request.isArchived) await cluster.client(node).call(cluster.client(node).messenger, 'ArchiveChannel', { channelId: 'c' });
          if (method.path.endsWith('/TrashChannel')) await cluster.client(node).call(cluster.client(node).messenger, 'RestoreChannel', { channelId: 'c' });
        }
        await socket.close();
      }
    });
  }
});
