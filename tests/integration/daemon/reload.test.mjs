// A reload names every changed key that it cannot apply.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { events } from '../lib/log.mjs';

const MCP = 'mcp: {enabled: true}\n';
let cluster;
let node;

// Resolves to the keys that the log says need a restart.
async function reload(extra) {
  cluster.extra = extra;
  cluster.writeConfigs();
  const from = node.process.stderr.length;
  const logged = (names) => events(node.process.stderr.slice(from), names)[0];
  node.process.signal('SIGHUP');
  assert.equal((await until('the reload', () => logged(['reloaded', 'reload_refused']))).event, 'reloaded');
  return logged(['reload_needs_restart'])?.keys;
}

before(async () => {
  cluster = await Cluster.start({ size: 1, extra: MCP });
  [node] = cluster.nodes;
});
after(() => cluster?.destroy());

test('keys that reload, and defaults that are spelled out, ask for no restart', async () => {
  assert.equal(
    await reload(`${MCP}webhooks: {allowed_hosts: [localhost], burst: 1000}\npush: {delay: 1s}\n`),
    undefined,
  );
});

test('a changed default retention asks for a restart, and so does each other key, by its name', async () => {
  assert.equal(
    await reload(`${MCP}defaults: {retention: {max_messages: 5}}\nfiles: {s3: {keep_deleted: 1d}}\n`),
    'defaults.retention.max_messages, files.s3.keep_deleted',
  );
});

test('switching MCP off asks for a restart, and takes effect with it', async () => {
  const status = async () =>
    (await exchange(node, '/mcp', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' }))
      .status;
  const serving = await status();
  assert.equal(await reload('mcp: {enabled: false}\n'), 'mcp.enabled');
  assert.equal(await reload('mcp: {enabled: false}\n'), 'mcp.enabled');
  assert.equal(await status(), serving);
  await cluster.stopNode(0);
  cluster.startNode(0);
  await cluster.ready(node);
  assert.notEqual(await status(), serving);
  assert.equal(await reload('mcp: {enabled: false}\n'), undefined);
});
