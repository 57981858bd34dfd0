// A backup's contents make no ticket of Slack's API, while real tickets work on every node.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { Backup, addApp, issue, redeem } from './from_backup.mjs';

let team, cluster, nodes, token, directId, real, backup;
const fileOf = (/** @type {{dataDir: string}} */ node) => join(node.dataDir, 'keyring');
const fieldsOf = (/** @type {string} */ path) => Buffer.from(path.split('/').at(-1), 'base64url').subarray(0, -32);

/** @type {(started: object[], meanwhile: () => void) => Promise<void>} Kills all nodes, and starts these. */
async function restart(started, meanwhile) {
  await Promise.all(cluster.running.map((node) => cluster.kill(node.index)));
  meanwhile();
  await Promise.all(started.map((node) => cluster.ready(cluster.startNode(node.index))));
  await cluster.leader();
}

before(async () => {
  team = await Team.create({ extra: 'slack: {enabled: true}\nfiles: {quota: 8MiB, max_bytes: 1MiB}' });
  ({
    cluster,
    cluster: { nodes },
  } = await team.start());
  ({ token, directId } = await addApp(team));
  real = await issue(nodes[0], token);
  backup = await Backup.save(team);
  assert.equal(`/slack/upload/${backup.sign(token, fieldsOf(real))}`, real, 'the test has found the right secret');
});
after(() => team?.destroy());

test('a ticket that is made from a backup is refused', async () => {
  for (const node of nodes) {
    assert.deepEqual(
      await Promise.all(backup.tickets(token, directId).map((path) => redeem(node, path))),
      [401, 401, 404],
    );
  }
  assert.deepEqual((await team.call(team.root, 'ReadHistory', { channelId: 'a' })).messages, []);
});

test('a real ticket cannot be changed with the help of a backup', async () => {
  for (let i = 0; i < fieldsOf(real).length; i += 1) {
    const fields = fieldsOf(real);
    fields[i] ^= 1;
    assert.equal(await redeem(nodes[1], `/slack/upload/${backup.sign(token, fields)}`), 401, `byte ${i}`);
  }
  assert.equal(await redeem(nodes[1], real), 200);
});

test('every node saves all keys in a private file, and the backup has none', async () => {
  await until('three keys on each node', () => nodes.every((node) => statSync(fileOf(node)).size === 2 + 3 * 40 + 8));
  assert.equal(statSync(fileOf(nodes[0])).mode & 0o077, 0);
  for (const at of [10, 50, 90])
    assert.ok(!backup.bytes.includes(readFileSync(fileOf(nodes[0])).subarray(at, at + 32)));
});

test('a ticket outlasts its node, a restart of the others, and damage to one keyring', async () => {
  const paths = [await issue(nodes[0], token), await issue(nodes[0], token)];
  await restart(nodes.slice(1), () => writeFileSync(fileOf(nodes[1]), 'damaged'));
  await nodes[1].process.event('keyring_damaged');
  assert.deepEqual([await redeem(nodes[1], paths[0]), await redeem(nodes[2], paths[1])], [200, 200]);
});

test('deleting the keyring on all nodes replaces it', async () => {
  const path = await issue(nodes[1], token);
  await restart(nodes, () => nodes.forEach((node) => rmSync(fileOf(node))));
  assert.deepEqual([await redeem(nodes[1], path), await redeem(nodes[1], await issue(nodes[2], token))], [401, 200]);
});

test('a new replica accepts an earlier ticket, and issues its own', async () => {
  const path = await issue(nodes[0], token);
  const replica = await cluster.addReadReplica();
  assert.deepEqual([await redeem(replica, path), await redeem(nodes[0], await issue(replica, token))], [200, 200]);
});
