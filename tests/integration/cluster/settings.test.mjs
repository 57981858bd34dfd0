// Settings that must be the same on all nodes: status, the metric and the log name those that are not.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { reloadUntil } from '../lib/mock_provider.mjs';
import { metric } from '../lib/prometheus.mjs';

const MAIL = 'mail: {url: "smtp://127.0.0.1:1", from: chat@example.com}\n';

describe('settings that must agree', () => {
  let cluster;
  const status = async (...flags) => (await ctl(['status', '-addr', cluster.nodes[0].grpc, ...flags])).stdout;
  const short = (differences) =>
    Object.fromEntries(
      differences.map(({ key, groups }) => [key, groups.map(({ nodeIds }) => nodeIds.join()).join(' | ')]),
    );

  async function allReport(expected) {
    for (const node of cluster.running) {
      await until(`${node.id} to report ${JSON.stringify(expected)}`, async () =>
        isDeepStrictEqual(short((await cluster.status(node)).configDifferences), expected),
      );
    }
  }

  async function reload(node, settings) {
    node.settings = settings;
    cluster.writeConfigs();
    await reloadUntil(node, 'reloaded');
  }

  before(async () => {
    const first = [`${MAIL}backups: {every: 60m}\nlog: {slow_request: 2s}\n`, MAIL, ''];
    cluster = await Cluster.start({
      extra: (node) => `http: {public_url: "https://chat.example.com"}\n${node.settings ?? first[node.index] ?? MAIL}`,
    });
  });
  after(() => cluster?.destroy());

  test('a key that one node lacks is named everywhere, without its value, until that node has reloaded', async () => {
    const expected = { 'mail.url': 'node1,node2 | node3', 'mail.from': 'node1,node2 | node3' };
    await allReport(expected);
    const [text, json] = [await status(), await status('-o', 'json')];
    assert.match(text, /^SETTINGS DIFFER between \[node1, node2\] and \[node3\]: mail\.url, mail\.from$/m);
    assert.equal(text.match(/SETTINGS DIFFER/g).length, 1);
    assert.deepEqual(short(JSON.parse(json).configDifferences), expected);
    assert.doesNotMatch(text + json, /smtp|chat@/);
    assert.equal(await metric(cluster.nodes[2], 'raftogram_config_keys_differing'), 2);
    await cluster.nodes[2].process.event('config_differs', { keys: 'mail.url, mail.from' });

    await reload(cluster.nodes[2], MAIL);
    await allReport({});
    assert.doesNotMatch(await status(), /DIFFER/);
    assert.equal(await metric(cluster.nodes[0], 'raftogram_config_keys_differing'), 0);
  });

  test('a key that needs a restart counts from the restart on, and a node that is down does not count', async () => {
    const node = cluster.nodes[1];
    await reload(node, `${MAIL}mcp: {enabled: true}\npush: {include_text: false}\n`);
    await allReport({ 'push.include_text': 'node1,node3 | node2' });
    await cluster.stopNode(1);
    await allReport({});
    node.settings = `${MAIL}mcp: {enabled: true}\n`;
    cluster.writeConfigs();
    cluster.startNode(1);
    await allReport({ 'mcp.enabled': 'node1,node3 | node2' });
    await cluster.stopNode(1);
    node.settings = MAIL;
    cluster.writeConfigs();
    await cluster.ready(cluster.startNode(1));
  });

  test('users files are compared by their contents, not by their paths', async () => {
    const line = (name) => `${name}:$2b$04$${'a'.repeat(21)}e${'b'.repeat(30)}e:\n`;
    const use = (node, text) => {
      const path = join(cluster.dir, `${node.id}.users`);
      writeFileSync(path, text, { mode: 0o600 });
      return reload(node, `${MAIL}auth: {users_file: ${path}}\n`);
    };
    for (const node of cluster.nodes) await use(node, line(node.index === 0 ? 'bob' : 'ann'));
    await allReport({ 'auth.users_file': 'node2,node3 | node1' });
    await use(cluster.nodes[0], `# one user\r\n${line('ann')}`);
    await allReport({});
    for (const node of cluster.nodes) await reload(node, MAIL);
  });

  test('a read replica is not compared in keys that have no effect on it', async () => {
    await reload(
      await cluster.addReadReplica(),
      `${MAIL}push: {delay: 1s}\nwebhooks: {allowed_hosts: [hooks.example.com]}\n`,
    );
    await allReport({ 'webhooks.allowed_hosts': 'node1,node2,node3 | node4' });
  });
});
