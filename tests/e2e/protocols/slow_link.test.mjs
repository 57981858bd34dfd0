// raftogram.js and a node on a slow link: compression, conditional reads, few round trips, and timeouts that grow.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { deflateSync } from 'node:zlib';
import WebSocket from 'ws';
import { Tails } from '../../../web/offline/tails.js';
import { connect } from '../../../web/raftogram.js';
import { until } from '../../integration/lib/cluster.mjs';
import { SlowLink } from '../lib/slow_link.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

const GENERAL = { channelId: 'general' };
let team;
let root;

before(async () => {
  team = await Team.start(1);
  root = await team.register(SETUP_CODE, 'root');
  await root.call('CreateChannel', GENERAL, { retry: true });
  await Promise.all(Array.from({ length: 100 }, (_, i) => root.send({ ...GENERAL, text: `Grüße ${i}` })));
});
after(() => team?.stop());

async function dial(t, options = {}, settings = {}) {
  const link = await SlowLink.start(team.cluster.nodes[0].http, settings);
  const seen = { sent: [], compressed: 0, socket: null };
  class Recording extends WebSocket {
    constructor(...values) {
      super(...values);
      seen.socket = this.on('message', (_, isBinary) => {
        seen.compressed += isBinary;
      });
    }

    send(frame) {
      seen.sent.push(JSON.parse(frame).method);
      super.send(frame);
    }
  }
  const client = connect(link.url, {
    WebSocket: Recording,
    followPeers: false,
    getToken: () => root.session.token,
    ...options,
  });
  t.after(() => {
    client.close();
    link.close();
  });
  return { client, link, seen };
}

test('results and large pages are compressed on request, but no live page, credential or search', async (t) => {
  for (const compress of [false, true]) {
    const { client, seen } = await dial(t, { compress });
    assert.deepEqual(await client.call('ReadHistory', GENERAL), await root.call('ReadHistory', GENERAL));
    const subscription = client.subscribe('general');
    await until('the first page', () => subscription.cursor >= 100n);
    const { sequence } = await root.send({ ...GENERAL, text: 'live '.repeat(2000) });
    await until('the live message', () => subscription.lastSequence === sequence);
    for (const [method, params] of [
      ['CreateToken', { name: 'a' }],
      ['SearchMessages', { query: 'Grüße' }],
    ]) {
      const id = method.repeat(100); // which makes any response large enough
      const answered = new Promise((done) => {
        seen.socket.on('message', (data, isBinary) => (isBinary || data.includes(id)) && done());
      });
      seen.socket.send(JSON.stringify({ jsonrpc: '2.0', id, method, params, compress: true }));
      await answered;
    }
    assert.equal(seen.compressed, compress ? 2 : 0);
  }
});

test('frames keep their order, and a damaged or huge one ends the connection', async (t) => {
  const { client, seen } = await dial(t, { compress: true });
  const methods = [];
  client.on('notification', ({ method }) => methods.push(method));
  for (const invalid of [Buffer.from('damaged'), deflateSync(`{"method":"huge"}${' '.repeat(1 << 20)}`)]) {
    await client.call('WhoAmI');
    const { socket } = seen;
    for (const data of [deflateSync('{"method":"a"}'), '{"method":"b"}', invalid, '{"method":"c"}'])
      socket.onmessage({ data });
    await until('another connection', () => seen.socket !== socket);
    assert.deepEqual(methods.splice(0), ['a', 'b']);
  }
  await client.call('ReadHistory', GENERAL);
  assert.equal(seen.compressed, 0, 'it no longer asks for compression');
});

test('a conditional read sends only a changed result, after all checks', async (t) => {
  const { client } = await dial(t, { compress: true });
  const params = { channelId: 'tags' };
  await root.call('CreateChannel', params);
  const read = (tag) => client.readIfChanged('ReadHistory', params, tag);
  const { tag } = await read('');
  assert.deepEqual(await read(tag), { isChanged: false, tag });
  await root.send({ ...params, text: 'new' });
  const changed = await read(tag);
  assert.equal(changed.result.messages.length, 1);
  assert.deepEqual(await read('x'.repeat(1000)), changed);
  await root.call('DeleteChannel', params);
  await assert.rejects(read(changed.tag), { reason: 'CHANNEL_NOT_FOUND' });
  await assert.rejects(client.readIfChanged('CreateChannel', params, ''), TypeError);
});

test('unchanged tails are confirmed together, and no changed or lost one is', async (t) => {
  globalThis.window = globalThis;
  t.after(() => {
    delete globalThis.window;
  });
  const { client, link, seen } = await dial(t);
  const tails = new Tails(client, { put() {} });
  const ids = Array.from({ length: 40 }, (_, i) => `kept-${i}`);
  await Promise.all(ids.map((channelId) => root.call('CreateChannel', { channelId })));
  await Promise.all(
    ids.map((channelId) => root.send({ channelId, text: 'x' }).then(() => tails.read(channelId, 1, true))),
  );
  const confirm = () => tails.confirm(ids.map((id) => ({ tail: tails.get(id), listedLast: 1 })));
  seen.sent.length = link.bytes.up = link.bytes.down = 0;
  assert.deepEqual([await confirm(), seen.sent], [ids, ['CheckReads']]);
  assert.ok(link.bytes.up + link.bytes.down < 1200);
  await root.send({ channelId: ids[0], kind: 'DELETE', targetSequence: 1 });
  await root.call('DeleteChannel', { channelId: ids[1] });
  assert.deepEqual(await confirm(), ids.slice(2));
  tails.unload();
});

test('CheckReads refuses writes and invalid lists', async () => {
  const check = (more) =>
    root.call('CheckReads', { method: 'ReadHistory', shared: {}, each: { channelId: ['none', 7] }, ...more });
  assert.deepEqual(await check(), { tags: ['', ''] });
  for (const more of [
    { method: 'DeleteChannel' },
    { method: 1 },
    { shared: null },
    { shared: { x: 'x'.repeat(300) } },
    { each: [] },
    { each: { channelId: ['a'], limit: [] } },
    { each: { channelId: Array(101).fill('a') } },
  ])
    await assert.rejects(check(more), { code: -32602 });
});

test('a start takes one connection, and only reads go out with Authenticate', async (t) => {
  const { client, link, seen } = await dial(t, { readsEarly: true });
  let early;
  client.on('identity', () => {
    early = [...seen.sent];
  });
  await Promise.all([
    client.send({ ...GENERAL, text: 'a' }),
    ...['ReadHistory', 'JoinChannel', 'ListPins'].map((method) => client.call(method, GENERAL)),
  ]);
  assert.deepEqual(early, ['Authenticate', 'ReadHistory']);
  assert.deepEqual(link.requests, ['GET /ws']);
});

test('early reads outlast a refused token', async (t) => {
  const { client } = await dial(t, {
    readsEarly: true,
    getToken: (_, rejected) => (rejected ? root.session.token : 'wrong'),
  });
  const subscription = client.subscribe('general');
  assert.equal((await client.call('WhoAmI')).user.userId, 'root');
  await until('the messages', () => subscription.cursor >= 100n);
});

test('timeouts grow on a link that is slower than they are, and a call outlasts a tunnel', async (t) => {
  const { client, link } = await dial(
    t,
    { connectTimeoutMs: 350, adaptsTimeouts: true },
    { roundTripMs: 250, setupRoundTrips: 2 },
  );
  await until('a connection', () => client.state === 'open');
  await client.call('WhoAmI', {}, { timeoutMs: 100 });
  link.roundTripMs = 0;
  link.enterTunnel();
  const { up } = link.bytes;
  const asked = client.call('WhoAmI');
  await until('the lost request', () => link.bytes.up > up);
  link.leaveTunnel();
  await asked;
});

test('a login screen reads on the first connection, and the session continues on that of Login', async (t) => {
  const { client, link } = await dial(t, {
    readsEarly: true,
    getToken: async () => {
      await Promise.all([client.call('GetOrganization'), client.call('GetLoginOptions')]);
      return (await client.call('Login', { userId: 'root', password: PASSWORD })).token;
    },
  });
  await client.call('WhoAmI');
  assert.equal(link.requests.length, 2);
});

test('the first call of a client with a token gets the links of the organization', async (t) => {
  const links = { callUrl: 'https://meet.example/{id}' };
  const { client: admin } = await dial(t);
  await admin.call('SetLinks', links);
  const { client } = await dial(t);
  assert.equal(client.state, 'connecting');
  assert.equal((await client.call('GetOrganization')).callUrl, links.callUrl);
});

test('a read outlasts the connection that waits for a token', async (t) => {
  const { client, seen } = await dial(t, { readsEarly: true, getToken: () => new Promise(() => {}) });
  await until('the login', () => client.state === 'login');
  seen.socket.terminate();
  await client.call('GetOrganization');
});

test('invalid options of a request are ignored, and a batch has tags but no compression', async (t) => {
  const { client, seen } = await dial(t);
  const { tag } = await client.readIfChanged('ReadHistory', GENERAL, '');
  const values = [tag, true, null, 1e30, [], {}, '\0'.repeat(24)];
  const answered = new Promise((done) => {
    seen.socket.on('message', (data) => String(data).startsWith('[') && done(JSON.parse(data)));
  });
  seen.socket.send(
    JSON.stringify(
      values.map((value, i) => ({
        jsonrpc: '2.0',
        id: `b${i}`,
        method: 'ReadHistory',
        params: GENERAL,
        compress: value,
        ifNoneMatch: value,
      })),
    ),
  );
  assert.deepEqual(
    (await answered).filter(({ result }) => !result).map(({ id, unchanged }) => [id, unchanged]),
    [['b0', true]],
  );
});

test('an election between hello and Authenticate is reported', async (t) => {
  const three = await Team.start(3);
  t.after(() => three.stop());
  const witness = connect(three.url, { WebSocket, followPeers: false });
  three.clients.push(witness);
  const { token } = await witness.register({ code: SETUP_CODE, userId: 'root', password: PASSWORD });
  await witness.call('WhoAmI');
  const others = three.cluster.nodes.filter(({ id }) => id !== witness.hello.nodeId).map(({ process }) => process);
  await Promise.all(others.map((other) => other.pause()));
  await until('no quorum', () => !witness.leader.hasQuorum);
  const getToken = async () => {
    for (const other of others) other.resume();
    await until('a quorum', () => witness.leader.hasQuorum);
    return token;
  };
  const client = connect(witness.url, { WebSocket, followPeers: false, getToken });
  three.clients.push(client);
  await until('the notification', () => client.leader?.hasQuorum);
});
