// Clusters that `raftogramctl init` writes, started from their folders as they are.
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { Process, freePorts, until } from './cluster.mjs';
import { ctl } from './ctl.mjs';

export const hasIpv6 = (() => {
  try {
    return /^0{31}1 /m.test(readFileSync('/proc/net/if_inet6', 'utf8'));
  } catch {
    return false;
  }
})();

// The operands for nodes, given as {name: host}, with free ports.
export async function operands(hosts) {
  const all = [];
  for (const [name, host] of Object.entries(hosts)) all.push(`${name}=${host}:${await freePorts(4)}`);
  return all;
}

export class InitCluster {
  static async start(directory, hosts, ...flags) {
    const cluster = new InitCluster();
    const { stdout } = await ctl(['init', directory, ...(await operands(hosts)), '-o', 'json', ...flags]);
    Object.assign(cluster, JSON.parse(stdout), { directory, caPath: join(directory, 'ca.pem') });
    for (const node of cluster.nodes) cluster.run(node);
    for (const node of cluster.nodes) await cluster.ready(node);
    return cluster;
  }

  run(node) {
    node.process = new Process(node.nodeId, ['-config', 'raftogram.yaml'], { cwd: join(this.directory, node.nodeId) });
  }

  ready(node) {
    return until(`${node.nodeId} to be ready`, async () => (await this.ask(node, '/readyz')).status === 200);
  }

  // A GET, or a POST of JSON, on a new connection that trusts only the cluster's CA.
  ask(node, path, { body, headers, ...options } = {}) {
    return new Promise((done, fail) => {
      const sent = request(
        `https://${node.httpAddr}${path}`,
        {
          ...options,
          ca: readFileSync(this.caPath),
          agent: false,
          method: body ? 'POST' : 'GET',
          headers: { 'content-type': 'application/json', ...headers },
        },
        (response) => {
          const certificate = response.socket.getPeerCertificate();
          let text = '';
          response.on('data', (data) => {
            text += data;
          });
          response.on('error', fail);
          response.on('end', () => done({ status: response.statusCode, text, certificate }));
        },
      );
      sent.on('error', fail);
      sent.end(body && JSON.stringify(body));
    });
  }

  // Calls a method such as 'Accounts/Login', again while there is no leader.
  call(node, method, body, token) {
    return until(method, async () => {
      const { status, text } = await this.ask(node, `/raftogram.v1.${method}`, {
        body,
        headers: token && { authorization: `Bearer ${token}` },
      });
      return status !== 503 && { status, text, json: JSON.parse(text) };
    });
  }

  async stop() {
    await Promise.all(this.nodes.map((node) => node.process.stop()));
  }
}
