// Discovery without a failure to prompt it.
// Long: it waits for the libraries to look for new members.
import { describe, test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { Relay } from './lib/relay.mjs';
import { Scene } from './lib/scene.mjs';

describe('a client whose connection is healthy', () => {
  const scene = new Scene({ size: 1 });

  // Puts new relays in front of the node, and makes their addresses the member's.
  async function move() {
    const [node] = scene.cluster.nodes;
    const relays = { grpc: await Relay.open(node.grpc), http: await Relay.open(node.http) };
    const addresses = { grpc: relays.grpc.grpc, http: relays.http.http };
    await scene.call('UpdateMember', {
      nodeId: node.id,
      raftAddr: node.raft,
      grpcAddr: addresses.grpc,
      httpAddr: addresses.http,
    });
    return { relays, addresses };
  }

  test('learns a new address before it needs it', async () => {
    const channel = await scene.channel();
    const first = await move();
    const responses = [];
    for (const relay of Object.values(first.relays)) relay.onResponseBytes = (bytes) => responses.push(bytes);
    const clients = await scene.each((driver) => scene.connect(driver, { nodes: [first.addresses] }));
    const send = () => scene.each((_, i) => clients[i].send({ channel, text: 'hello' }));
    await send();

    const second = await move();
    // A response to Discover names the caller.
    await scene.each((driver, i) =>
      until('a response with the new address', () =>
        responses.some((bytes) => bytes.includes(second.addresses[driver.port]) && bytes.includes(clients[i].subject)),
      ),
    );
    await send();
    for (const relay of Object.values(first.relays)) relay.down();
    await send();
  });
});
