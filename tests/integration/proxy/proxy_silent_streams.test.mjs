// A stream that has nothing to say yet is seen as open behind each shipped proxy.
// Long: it needs nginx and HAProxy.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request as plainRequest } from 'node:http';
import { connect } from 'node:http2';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';
import { prefix } from '../lib/frames.mjs';
import { grpc } from '../lib/messenger.mjs';
import { RECIPES, publicUrlOf, startProxy } from '../lib/recipes.mjs';

const MESSENGER = 'raftogram.v1.Messenger';
const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
const framed = (/** @type {string} */ text) => Buffer.concat([prefix(text.length), Buffer.from(text)]);
const patiently = () => ({ signal: AbortSignal.timeout(20000) });

after(() => {
  killCommands();
  rmSync(dir, { recursive: true, force: true });
});

async function subscriptionsAt({ node, ca }) {
  const get = ca ? request : plainRequest;
  const [response] = await once(
    get(`${ca ? 'https' : 'http'}://${node.http}/metrics`, { ca: ca && readFileSync(ca) }).end(),
    'response',
  );
  return Number(/^raftogram_subscriptions (\d+)/m.exec(await textOf(response))?.[1]);
}

function recipeTests(recipe, getNodes) {
  let proxy;
  let authority;
  let ports;
  let flags;

  before(async () => {
    const { node, ca } = getNodes();
    ports = await freePorts(2);
    ({ proxy, authority } = await startProxy(recipe, mkdtempSync(join(dir, 'proxy-')), [node, node, node], ports, ca));
    flags = ['-forward', '-addr', `127.0.0.1:${ports[1]}`, '-ca', authority.cert, '-timeout', '20s'];
  });
  after(() => proxy?.stop());

  const overHttp1 = (method, path, headers) =>
    request({
      ca: authority.pem,
      host: '127.0.0.1',
      port: ports[0],
      path: publicUrlOf(recipe).pathname + path,
      method,
      headers,
      agent: false,
    });

  // Resolves to the status once the response headers have arrived.
  async function statusOverHttp2(t, port, headers, body) {
    const session = connect(`https://127.0.0.1:${port}`, {
      ca: authority.pem,
      servername: publicUrlOf(recipe).hostname,
    });
    t.after(() => session.destroy());
    const stream = session.request(headers, { endStream: false }).on('error', () => {});
    stream.end(body);
    return (await once(stream, 'response', patiently()))[0][':status'];
  }

  for (const [method, message] of [
    ['Subscribe', '{"channelId":"empty"}'],
    ['WatchChannels', '{"prefix":"none"}'],
  ]) {
    test(`gRPC's ${method} with heartbeats responds with its headers at once`, async (t) => {
      const headers = {
        ':method': 'POST',
        ':path': `/${MESSENGER}/${method}`,
        'content-type': 'application/grpc',
        te: 'trailers',
        'raftogram-heartbeat-ms': '3600000',
      };
      assert.equal(await statusOverHttp2(t, ports[1], headers, framed(message)), 200);
    });
  }

  const connectHeaders = { 'content-type': 'application/connect+json' };
  for (const [name, method, path, headers, body] of [
    ["Connect's Subscribe", 'POST', `${MESSENGER}/Subscribe`, connectHeaders, framed('{"channelId":"empty"}')],
    ["Connect's WatchChannels", 'POST', `${MESSENGER}/WatchChannels`, connectHeaders, framed('{"prefix":"none"}')],
    ['an event stream', 'GET', 'v1/events?channel=empty', {}, ''],
  ]) {
    test(`${name} responds with its headers at once, over HTTP/1.1 and HTTP/2`, async (t) => {
      const url = publicUrlOf(recipe).pathname + path;
      const outgoing = overHttp1(method, path, headers);
      t.after(() => outgoing.on('error', () => {}).destroy());
      assert.equal((await once(outgoing.end(body), 'response', patiently()))[0].statusCode, 200);
      assert.equal(await statusOverHttp2(t, ports[0], { ':method': method, ':path': url, ...headers }, body), 200);
    });
  }

  test("the envelopes of Connect's Subscribe are whole, whether a message or the end comes first", async () => {
    const { cluster, node } = getNodes();
    for (const texts of [['one', 'two'], []]) {
      const channelId = `connect-${ports[0]}-${texts.length}`;
      await cluster.client(node).createChannel({ channelId });
      const [response] = await once(
        overHttp1('POST', `${MESSENGER}/Subscribe`, connectHeaders).end(framed(JSON.stringify({ channelId }))),
        'response',
      );
      let bytes = Buffer.alloc(0);
      response.on('data', (data) => {
        bytes = Buffer.concat([bytes, data]);
      });
      for (const text of texts) {
        await ctl([...flags, 'send', channelId, text, '-id', text]);
        await until('the message', () => bytes.includes(`"${text}"`));
      }
      await Promise.all([once(response, 'end'), ctl([...flags, 'channel', 'delete', channelId, '-yes'])]);
      const seen = [];
      for (let at = 0; at < bytes.length; at += 5 + bytes.readUInt32BE(at + 1)) {
        const { messages = [], error } = JSON.parse(
          bytes.subarray(at + 5, at + 5 + bytes.readUInt32BE(at + 1)).toString(),
        );
        seen.push(
          ...(bytes[at] === 2
            ? [error.details[0].debug.reason]
            : messages.map(({ clientMessageId }) => clientMessageId)),
        );
      }
      assert.deepEqual(seen, [...texts, 'CHANNEL_DELETED']);
    }
  });

  // It reports a loss only of a stream that it has seen open. This test ends the proxy, so it is the last.
  test('raftogramctl sees its streams open before the first message', async () => {
    const { cluster, node } = getNodes();
    const channelId = `tail-${ports[1]}`;
    await cluster.client(node).createChannel({ channelId });
    const commands = [
      ['tail', channelId],
      ['tail', channelId, '-live', '-o', 'json'],
      ['channels', '-watch', '-prefix', 'none'],
    ].map((args) => new Command([...flags, ...args]));
    await until(
      'the subscriptions',
      async () => (await subscriptionsAt(getNodes())) === commands.length && commands[2].stdout !== '',
    );
    await ctl([...flags, 'history', channelId]); // by its response, the proxy has read the streams' headers
    proxy.child.kill('SIGKILL');
    for (const command of commands) {
      await command.runsUntil('the loss of its stream', () => command.stderr.includes('lost '));
      await command.stop();
    }
    assert.deepEqual([commands[0].stdout, commands[1].stdout], ['', '']);
  });
}

for (const hasTls of [false, true]) {
  describe(hasTls ? 'a node with TLS' : 'a node without TLS', () => {
    let nodes;

    before(async () => {
      const authority = new Authority(mkdtempSync(join(dir, 'ca-')));
      const { cert, key } = authority.issue('node', 'DNS:localhost,IP:127.0.0.1');
      const cluster = await Cluster.start({
        size: 1,
        credentials: hasTls ? grpc.credentials.createSsl(authority.pem) : undefined,
        extra: `http: {trusted_proxies: [127.0.0.1], allowed_hosts: [example.com, chat.example.com]}\n${hasTls ? `tls: {cert_file: ${cert}, key_file: ${key}}` : ''}`,
      });
      nodes = { cluster, node: cluster.nodes[0], ca: hasTls ? authority.cert : undefined };
      await cluster.client(nodes.node).createChannel({ channelId: 'empty' });
    });
    after(() => nodes?.cluster.destroy());

    // Each recipe once: those with a path prefix in front of the node with TLS.
    const recipes = RECIPES.filter(({ file }) => file.includes('-path') === hasTls);
    for (const recipe of recipes)
      describe(`behind ${recipe.file}`, recipe.options, () => recipeTests(recipe, () => nodes));
  });
}
