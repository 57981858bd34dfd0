// What the tests of full stores and of erasure share.
import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { BUILD } from './cluster.mjs';

/** Runs raftogramctl against the running nodes. Resolves to its exit code and output. */
export function ctl(cluster, ...args) {
  const addresses = cluster.running.map((node) => node.grpc).join(',');
  return new Promise((done) => {
    execFile(join(BUILD, 'raftogramctl'), [...args, '-addr', addresses], (error, stdout, stderr) =>
      done({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
}

export const statusOf = async (node) => (await fetch(`http://${node.http}/status`)).json();

export const purge = (client, channelId) =>
  client.call(client.messenger, 'PurgeChannel', { channelId, upToSequence: '18446744073709551615' });

export const compact = (client) => client.call(client.cluster, 'Compact', {}, { patience: 0 });

/** The files below `folder` that contain `text`. */
export function filesWith(folder, text) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    try {
      if (entry.isDirectory()) return filesWith(path, text);
      return readFileSync(path).includes(text) ? [path] : [];
    } catch (error) {
      if (error.code === 'ENOENT') return []; // the running node has removed or renamed it
      throw error;
    }
  });
}
