// Many members stop reading at once, as in a train that enters a tunnel. Each holds too little to be refused.
// Long: it fills the memory for clients.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { WsClient } from '../lib/websocket.mjs';

const STALLED = 300;
const MESSAGES = 20;
const SUBSCRIBE = { channelId: 'a', encoding: 'text' };

test('a reader does not wait until the stalled members are disconnected', async (t) => {
  const team = await Team.create({ size: 1, extra: 'limits: {memory: 64MiB}' });
  const sockets = [];
  t.after(() => {
    sockets.forEach((ws) => ws.socket.terminate());
    return team.destroy();
  });
  await team.start();
  const open = async (name) => {
    sockets.push(await WsClient.open(team.cluster.nodes[0].http, { headers: bearer(team.issuer.token(name, ['member'])) }));
    return sockets.at(-1);
  };
  const writer = await open('max');
  const send = () => writer.call('SendMessage', { channelId: 'a', text: 'x'.repeat(50000) });
  for (let i = 0; i < MESSAGES; i += 1) await send();
  for (let i = 0; i < STALLED; i += 1) {
    const ws = await open(`stalled${i}`);
    ws.socket.pause();
    for (let j = 0; j < 4; j += 1) ws.send(ws.request('Subscribe', SUBSCRIBE).text);
  }

  const reader = await open('ann');
  const { subscription } = await reader.call('Subscribe', SUBSCRIBE);
  await until('what is stored', () => reader.messages(subscription).length >= MESSAGES, { timeout: 20000 });
  await send();
  await until('what is new', () => reader.messages(subscription).length > MESSAGES, { timeout: 20000 });
  const sequences = reader.messages(subscription).map(({ sequence }) => Number(sequence));
  assert.deepEqual(sequences, Array.from({ length: MESSAGES + 1 }, (_, i) => i + 1));
});
