// Proxies between the nodes of a cluster, for tests of what a network does to their bytes.
import { writeFileSync } from 'node:fs';
import net from 'node:net';
import { freePorts } from './cluster.mjs';

// Rewrites the configurations of a cluster that is not started. `forward(left, right, to)` has to pass the bytes
// of each connection to the node `to`; its answers pass as they are. Returns a function that closes the proxies.
export async function putProxiesBetween(cluster, forward) {
  const servers = [];
  async function proxy(to) {
    const [port] = await freePorts(1);
    const [host, toPort] = to.raft.split(':');
    const server = net.createServer((left) => {
      const right = net.connect(Number(toPort), host);
      forward(left, right, to);
      right.on('data', (data) => left.write(data));
      for (const socket of [left, right]) {
        socket.setNoDelay();
        socket.on('error', () => {});
        socket.on('close', () => { left.destroy(); right.destroy(); });
      }
    });
    servers.push(server);
    await new Promise((done) => server.listen(port, '127.0.0.1', done));
    return `127.0.0.1:${port}`;
  }

  for (const node of cluster.nodes) {
    const seen = await Promise.all(cluster.nodes.map(async (peer) => ({ ...peer, raft: peer === node ? peer.raft : await proxy(peer) })));
    const peers = seen.map((peer) => `    - {node_id: ${peer.id}, raft_addr: "${peer.raft}", grpc_addr: "${peer.grpc}", http_addr: "${peer.http}"}`).join('\n');
    writeFileSync(node.configPath, cluster.config(node).replace(/( {2}peers:\n)( {4}- .*\n?)+/, `$1${peers}\n`));
  }
  return () => servers.forEach((server) => server.close());
}
