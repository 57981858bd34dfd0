// What a restore and a salvage do to the cluster's key and the subscriptions.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { runDaemon } from '../lib/cluster.mjs';
import { Pushing } from './pushing.mjs';

const NOT_REGISTERED = 'NOT_FOUND PUSH_NOT_REGISTERED';

let pushing;
let team;
let publicKey;

const keyOf = async (session) => (await team.call(session, 'GetPushKey')).publicKey;

// Salvages the node, with two wrong bytes in `damaged`, and restores it from that. Resolves to the salvage's report.
async function restore(damaged, ...flags) {
  const [node] = team.cluster.nodes;
  const backup = join(team.cluster.dir, 'backup');
  const daemon = (...args) => runDaemon(['-config', node.configPath, ...args]);
  await team.call(team.root, 'Compact');
  await team.cluster.stopNode(0);
  const path = join(node.dataDir, 'store', 'data.mdb');
  const bytes = readFileSync(path);
  for (let at = damaged ? bytes.indexOf(damaged) : -1; at >= 0; at = bytes.indexOf(damaged))
    bytes.writeUInt16LE(bytes.readUInt16LE(at + 4) ^ 0x404, at + 4);
  writeFileSync(path, bytes);
  rmSync(backup, { force: true });
  const { code, stderr } = await daemon('-salvage', backup, '-skip-damaged');
  assert.equal(code, damaged ? 3 : 0, stderr);
  rmSync(node.dataDir, { recursive: true });
  assert.equal((await daemon('-restore', backup, ...flags)).code, 0);
  team.cluster.startAll();
  await team.cluster.leader();
  await team.cluster.ready(node);
  return stderr;
}

before(async () => {
  pushing = await Pushing.start(1);
  team = pushing.team;
  publicKey = await keyOf(pushing.ann);
});
after(() => pushing.destroy());

test('a restore ends the subscriptions and keeps the key', async () => {
  await pushing.person('bob');
  await restore();
  [team.root, pushing.ann] = [await team.login('root'), await team.login('ann')];
  assert.equal(await outcomeOf(team.call(await team.login('bob'), 'TestPush')), NOT_REGISTERED);
  assert.equal(await keyOf(pushing.ann), publicKey);
});

test('damage costs the subscriptions that it hits, and all of them if it hits the key', async () => {
  const [cy, dee] = [await pushing.person('cy'), await pushing.person('dee')];
  assert.match(
    await restore(cy.device.subscription.endpoint, '-keep-credentials'),
    /push subscriptions "\w+": left out/,
  );
  assert.equal(await outcomeOf(cy.call('TestPush')), NOT_REGISTERED);
  await pushing.settle(dee);
  assert.match(
    await restore(Buffer.from(publicKey, 'base64url'), '-keep-credentials'),
    /key for Web Push "": left out/,
  );
  assert.equal(await outcomeOf(dee.call('TestPush')), NOT_REGISTERED);
  assert.notEqual(await keyOf(pushing.ann), publicKey);
});
