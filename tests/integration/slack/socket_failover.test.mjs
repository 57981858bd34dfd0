// No event of Socket Mode is lost when a bot, its node or the leader fails.
// Long: it waits for elections and for leases to pass.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { metric } from '../lib/prometheus.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { SlackSocket, textOf } from '../lib/slack_socket.mjs';

let cluster;
let ann;

const running = () => cluster.nodes.filter((node) => node.process.isRunning);
const follower = async () => cluster.followersOf(await cluster.leader()).find((node) => node.process.isRunning);
const leases = (node) => metric(node, 'raftogram_slack_leases', team.root);
const send = (node, texts) =>
  team.grpc(
    node,
    ann,
    'SendMessages',
    { messages: texts.map((text) => ({ channelId: 'a', payload: base64(text), clientMessageId: text })) },
    { isSteady: true },
  );

async function addBot(userId) {
  const root = (method, request) => team.grpc(running()[0], team.root, method, request, { isSteady: true });
  await root('CreateBot', { userId, roles: ['member'] });
  return (await root('CreateToken', { userId, name: 'test' })).token;
}

async function restart(node) {
  cluster.startNode(cluster.nodes.indexOf(node));
  await cluster.ready(node);
}

const { team } = sharedTeam({ extra: 'slack: {enabled: true}' }, async () => {
  ({ cluster } = team);
  ann = await team.join('ann');
});

test('through kills of the bot, its node and the leader, each of 1,000 mentions arrives, and a repeat has the same id', async (t) => {
  const token = await addBot('steady');
  const ids = new Map();
  const acknowledged = new Set();
  let [sent, repeats, seen] = [0, 0, 0];
  let isCareless = true;
  const acks = (envelope) => {
    const number = Number(textOf(envelope).split(' ')[1]);
    repeats += Number(ids.has(number));
    ids.set(number, (ids.get(number) ?? new Set()).add(envelope.payload.event_id));
    if (isCareless && seen++ % 10 === 0) return false;
    acknowledged.add(number);
    return true;
  };
  const connect = async (node) => {
    const socket = await until('a socket', () => SlackSocket.open(node, token, { acks }));
    t.after(() => socket.ws.terminate());
    return socket;
  };
  const mention = (count, node = running()[0]) =>
    send(
      node,
      Array.from({ length: count }, () => `@steady ${sent++}`),
    );
  const interrupt = async (socket, stop) => {
    const count = socket.envelopes.length;
    await mention(150);
    await until('some events', () => socket.envelopes.length > count + 20, { every: 1 });
    await stop();
    await mention(100);
  };

  const first = await connect(await follower());
  await interrupt(first, () => first.ws.terminate());
  const home = await follower();
  await interrupt(await connect(home), () => home.process.stop('SIGKILL'));
  await restart(home);
  const leader = await cluster.leader();
  const third = await connect(await follower());
  await interrupt(third, () => leader.process.stop('SIGKILL'));
  await restart(leader);
  await third.close();
  const next = await cluster.leader();
  await interrupt(await connect(next), () => next.process.stop('SIGKILL'));
  isCareless = false;
  await connect(running()[0]);
  await until('every mention', () => acknowledged.size === 1000);
  assert.ok(repeats > 0);
  assert.deepEqual(
    [...ids.values()].filter((set) => set.size !== 1),
    [],
  );
  assert.equal(new Set([...ids.values()].flatMap((set) => [...set])).size, 1000);
  await restart(next);
});

test('sockets on other nodes stand by, and take over from a node that hangs or drains', async (t) => {
  const token = await addBot('spare');
  const leader = await cluster.leader();
  const [hanging, draining] = cluster.followersOf(leader);
  await team.grpc(leader, bearer(token), 'JoinChannel', { channelId: 'a' }, { isSteady: true });
  await until('no leases', async () => (await Promise.all(cluster.nodes.map(leases))).every((count) => count === 0));
  const connect = async (node) => {
    const socket = await until('a socket', () => SlackSocket.open(node, token));
    t.after(() => socket.ws.terminate());
    return socket;
  };
  const first = await connect(hanging);
  const second = await connect(draining);
  await send(leader, ['one']);
  await first.withText('message', 'one');
  assert.deepEqual([await leases(hanging), await leases(draining), second.envelopes], [1, 0, []]);

  await hanging.process.pause();
  await send(leader, ['two']);
  await second.withText('message', 'two').finally(() => hanging.process.resume());
  await until('the former holder to stand by', async () => (await leases(hanging)) === 0);
  await first.close();

  const third = await connect(leader);
  assert.equal((await draining.process.stop()).code, 0);
  assert.deepEqual([await second.closed, second.disconnect.reason], [1001, 'refresh_requested']);
  await send(leader, ['three']);
  await third.withText('message', 'three');
});
