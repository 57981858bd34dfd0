// The official MCP SDKs for TypeScript and Python: without logins, and with them behind the shipped nginx configuration.
// Long: it needs nginx and the Python SDK.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { bearer } from '../lib/accounts.mjs';
import { Cluster, ROOT, until } from '../lib/cluster.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { RECIPES, startBehind } from '../lib/recipes.mjs';
import { Issuer, authSection } from '../lib/tokens.mjs';
import { MODERN, contentOf, metricOf } from '../lib/mcp.mjs';

const NGINX = RECIPES.find(({ file }) => file === 'nginx-path.conf');
const PYTHON = needs(
  runs('python3', '-c', 'import importlib.metadata as m; m.version("mcp")'),
  'the Python package mcp is missing',
);
const ERAS = { auto: MODERN, legacy: '2025-11-25' };

// Node's own fetch cannot be given a CA.
const fetchWith =
  (ca) =>
  async (url, { method, headers, body, signal }) => {
    const sent = request(url, { method, headers: Object.fromEntries(new Headers(headers)), signal, ca, agent: false });
    const [response] = await once(sent.end(body), 'response');
    return new Response(await buffer(response), { status: response.statusCode, headers: response.headers });
  };

async function open(t, { url, headers, authority }, mode) {
  const client = new Client({ name: 'test', version: '1' }, { versionNegotiation: { mode } });
  await client.connect(
    new StreamableHTTPClientTransport(new URL(url), {
      requestInit: { headers },
      fetch: authority && fetchWith(authority.pem),
    }),
  );
  t.after(() => client.close());
  return { client, call: async (name, args) => contentOf(await client.callTool({ name, arguments: args })) };
}

// `site` is filled in before they run.
function sdkTests(site, self) {
  const toolCount = 15; // without search and accounts
  for (const [mode, version] of Object.entries(ERAS)) {
    test(`the TypeScript SDK converses in ${version}`, async (t) => {
      const { client, call } = await open(t, site, mode);
      assert.deepEqual([client.getNegotiatedProtocolVersion(), client.getServerVersion().name], [version, 'raftogram']);
      assert.equal((await client.listTools()).tools.length, toolCount);
      const [{ channelId, lastSequence = 0 }] = (await call('list_channels', {})).channels;
      const pending = call('wait_for_messages', { channelId, afterSequence: lastSequence });
      const { sequence } = await call('send_message', { channelId, text: mode });
      assert.deepEqual(
        (await pending).messages.map(({ authorId, text }) => [authorId, text]),
        [[self, mode]],
      );
      await call('react', { channelId, targetSequence: sequence, text: '👍' });
      assert.equal((await call('mark_read', { channelId, sequence })).sequence, sequence);
      assert.equal((await call('read_thread', { channelId, rootSequence: sequence })).messages[0].text, mode);
      assert.deepEqual((await call('list_inbox', {})).messages, []);
      await assert.rejects(call('read_messages', { channelId: 'missing' }), { outcome: 'NOT_FOUND CHANNEL_NOT_FOUND' });
    });
  }

  test('the Python SDK converses in both', PYTHON, async () => {
    const { stdout } = await promisify(execFile)(
      'python3',
      [
        join(ROOT, 'tests/integration/mcp/sdk_client.py'),
        site.url,
        'a',
        ...(site.authority ? [site.authority.cert] : []),
      ],
      { env: { ...process.env, AUTHORIZATION: site.headers?.authorization }, timeout: 120000 },
    );
    assert.deepEqual(
      JSON.parse(stdout),
      Object.entries(ERAS).map(([mode, version]) => ({
        version,
        toolCount,
        messages: [`${self} ${mode}`],
        reason: 'CHANNEL_NOT_FOUND',
      })),
    );
  });
}

describe('without logins', () => {
  const site = {};
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ size: 1, extra: 'mcp: {enabled: true}' });
    await cluster.client(cluster.knownLeader).createChannel({ channelId: 'a' });
    site.url = `http://${cluster.knownLeader.http}/mcp`;
  });
  after(() => cluster?.destroy());
  sdkTests(site, 'agent');
});

describe('with logins, behind nginx', NGINX.options, () => {
  const site = {};
  let behind;
  before(async () => {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    const issuer = new Issuer(dir);
    site.headers = bearer(issuer.token('root', ['admin']));
    behind = await startBehind(NGINX, dir, {
      extra: `${authSection(issuer)}mcp: {enabled: true}\n`,
      metadata: site.headers,
    });
    await behind.cluster.client(behind.cluster.knownLeader).createChannel({ channelId: 'a' });
    site.url = `https://127.0.0.1:${behind.url.port}${behind.url.pathname}mcp`;
    site.authority = behind.authority;
  });
  after(() => behind?.stop());
  sdkTests(site, 'root');

  test('a client without a token cannot connect', (t) =>
    assert.rejects(open(t, { ...site, headers: {} }, 'legacy'), /401|credential|token/i));

  test('through a kill of the node, a waiting client gets every message once', async (t) => {
    const { cluster } = behind;
    const { call } = await open(t, site, 'auto');
    const persist = (name, args) => until(name, () => call(name, { channelId: 'a', ...args }));
    const texts = Array.from({ length: 12 }, (_, i) => `m${i}`);
    let afterSequence = (await persist('read_messages')).nextAfterSequence;
    const seen = [];
    const following = (async () => {
      while (seen.at(-1) !== texts.at(-1)) {
        const page = await persist('wait_for_messages', { afterSequence, limit: 3 });
        seen.push(...page.messages.map(({ text }) => text));
        afterSequence = page.nextAfterSequence;
      }
    })();
    // The node that holds the wait is killed as the leader, while sends are on their way.
    const waiter = await until('the waiting call', async () => {
      const counts = await Promise.all(cluster.nodes.map((node) => metricOf(node, site.headers, 'mcp_waiting_calls')));
      return cluster.nodes[counts.indexOf(1)];
    });
    await until('its leadership', async () => {
      const leader = await cluster.leader();
      if (leader === waiter) return true;
      const client = cluster.client(leader);
      await client.call(
        client.stubs.find((stub) => stub.TransferLeadership),
        'TransferLeadership',
        { targetNodeId: waiter.id },
      );
      return false;
    });
    const send = (text) => persist('send_message', { text, clientMessageId: text });
    await Promise.all([...texts.slice(0, -1).map(send), cluster.kill(waiter.index)]);
    await send(texts.at(-1));
    await following;
    assert.deepEqual(seen.sort(), [...texts].sort());
  });
});
