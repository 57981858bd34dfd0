// Clients that are given a read replica.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { bearer } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { Relay } from './lib/relay.mjs';
import { Scene } from './lib/scene.mjs';

describe('a client that is given a read replica', () => {
  const scene = new Scene({ size: 1 });

  async function forwards(node) {
    const response = await fetch(`http://${node.http}/metrics`, { headers: bearer(scene.operatorToken) });
    return Number(/^raftogram_forwards_total (\d+)$/m.exec(await response.text())[1]);
  }

  test('leaves the voters alone, and continues on another replica when its own dies', async () => {
    const { cluster } = scene;
    const [voter, given, other] = [cluster.nodes[0], await cluster.addReadReplica(), await cluster.addReadReplica()];
    // Clients can learn of the voter only under these addresses.
    const relays = [await Relay.open(voter.grpc), await Relay.open(voter.http)];
    await scene.call('UpdateMember', {
      nodeId: voter.id,
      raftAddr: voter.raft,
      grpcAddr: relays[0].grpc,
      httpAddr: relays[1].http,
    });
    const channel = await scene.channel();
    await cluster.client(given).all(channel); // it has applied the new addresses

    const clients = await scene.each((driver) => scene.connect(driver, { nodes: [given], role: 'author' }));
    const subscriptions = clients.map((client) => client.start('subscribe', { channel, after: 0 }));
    await scene.each(async ({ name }, i) => {
      for (let count = 0; count < 20; count++) await clients[i].send({ channel, text: `${name} ${count}` });
      await subscriptions[i].received(`${name} 19`);
      await clients[i].call('kvSet', { key: name, value: 'set' });
      assert.equal((await clients[i].call('kvGet', { key: name })).value, 'set');
    });
    assert.deepEqual(
      relays.map(({ accepted }) => accepted),
      [0, 0],
    );

    await cluster.kill(given.index);
    for (const [i, client] of clients.entries()) {
      const text = `${client.driver.name} later`;
      await until(`${client.driver.name} to send through the other replica`, async () => {
        const before = await forwards(other);
        for (let count = 0; count < 5; count++) await client.send({ channel, text });
        return (await forwards(other)) >= before + 5;
      });
      await subscriptions[i].received(text);
    }
  });
});
