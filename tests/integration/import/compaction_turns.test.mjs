// After a large import, three nodes compact their stores in turn, and not while one of them is down.
// Long: it waits up to four minutes for the nodes' turns.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const MESSAGES = 50000;
const BATCH = 250;
const THEN = Date.UTC(2019, 4, 6);
const channelId = 'old';
const timeout = 360000;

const { team, call, say } = sharedTeam({ size: 3 });

async function importMessages() {
  await call(team.root, 'ImportChannel', { sourceKey: channelId, channelId, memberIds: ['root'], oldestUnixMs: THEN });
  for (let first = 0; first < MESSAGES; first += BATCH) {
    const messages = Array.from({ length: BATCH }, (_, i) => ({
      sourceKey: `m${first + i}`,
      authorId: 'root',
      timestampUnixMs: THEN + first + i,
      payload: Buffer.from('old'),
    }));
    await call(team.root, 'ImportMessages', { channelId, messages });
  }
}

test('the nodes wait for a voter that is down, and then compact in turn beside writes', async () => {
  const { cluster } = team;
  let sent = 0;
  async function sendUntilLogged(event) {
    const probe = async () => {
      await say(team.root, channelId, `new ${sent++}`);
      return cluster.running.every((node) => node.process.events(event).length > 0);
    };
    await until(event, probe, { timeout, every: 100 });
  }
  const turns = () => cluster.running.flatMap((node) => node.process.events('store_compaction_due'));

  await cluster.kill(team.follower.index);
  await importMessages();
  await sendUntilLogged(['store_compaction_postponed', 'store_compaction_due']);
  assert.deepEqual(turns(), []);

  cluster.startNode(team.follower.index);
  await sendUntilLogged('store_compacted');
  const slots = turns().map((event) => event.slot);
  assert.equal(slots.length, 3);
  assert.equal(new Set(slots).size, 3, `slots: ${slots}`);

  for (const node of cluster.nodes) {
    await until(`all messages on ${node.id}`, async () => {
      const { channels } = await team.grpc(node, team.root, 'ListChannels', { prefix: channelId });
      return Number(channels[0].lastSequence) === MESSAGES + sent;
    });
  }
});
