// Restores the backups that a cluster has taken while its nodes and the store were killed.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, runDaemon, until } from '../integration/lib/cluster.mjs';
import { ctl } from '../integration/lib/ctl.mjs';

/** @typedef {{endpoint: string, bucket: string, credentialsFile: string, section: (s3: object) => string}} Store */

/** The section `backups`: the nodes take, verify and prune backups all the time. @param {Store} store @param {string} keyFile */
export function backupsSection({ endpoint, bucket, credentialsFile }, keyFile) {
  const s3 = { endpoint, bucket, prefix: 'backups/', credentials_file: credentialsFile };
  const keep = { last: 2, daily: 0, weekly: 0 };
  return `backups: ${JSON.stringify({ s3, key_file: keyFile, unencrypted: !keyFile, every: '1s', verify_every: '1s', keep })}`;
}

/** Resolves to the next node that lists a backup, which then begins to prune. @param {Cluster} cluster @param {number} timeout */
export function awaitPruning(cluster, timeout) {
  const countOf = (/** @type {Cluster['nodes'][number]} */ node) => node.process.stderr.split('backup_stored').length;
  const counts = new Map(cluster.running.map((node) => [node, countOf(node)]));
  return until('a pruning', () => [...counts.keys()].find((node) => countOf(node) > counts.get(node)), {
    timeout,
    every: 5,
  });
}

/** @param {string[]} args */
const json = async (...args) => JSON.parse((await ctl([...args, '-o', 'json'])).stdout);

/** The listed backups, oldest first, each with the hash of the state that its node had, unless it is encrypted. @param {string} config */
export async function listBackups(config) {
  const { stdout } = await ctl(['backup', 'list', '-config', config]);
  return [...stdout.matchAll(/^(\w{8}-\w{8}) .*? (?:([0-9a-f]{16})|encrypted) (.*)/gm)].map(([, id, hash, rest]) => ({
    id,
    hash,
    isDamaged: /\bdamaged$/.test(rest),
  }));
}

/**
 * Restores a backup on a new node, with a prefix of its own for files.s3. Resolves to the state hashes of the fetched
 * file and of this node before its start, after `inspect` has seen it run.
 * @param {Store} store @param {Cluster} original @param {string} id @param {(node: object) => Promise<void>} inspect
 */
export async function restoreBackup(store, original, id, inspect) {
  const dir = mkdtempSync(join(original.dir, 'restored-'));
  const [fetched, salvaged] = [join(dir, 'fetched.backup'), join(dir, 'salvaged.backup')];
  const restored = await Cluster.create({ size: 1, dir, extra: store.section({ prefix: `restored/${id}/` }) });
  const [node] = restored.nodes;
  try {
    const { stateHash } = await json('backup', 'fetch', id, fetched, '-config', original.nodes[0].configPath);
    for (const flags of [
      ['-restore', fetched],
      ['-salvage', salvaged],
    ]) {
      const { code, stderr } = await runDaemon(['-config', node.configPath, ...flags]);
      if (code !== 0) throw new Error(`${flags[0]} of ${id}: ${stderr}`);
    }
    await restored.ready(restored.startNode(0));
    await inspect(node);
    return { fetched: stateHash, found: (await json('backup', 'verify', salvaged)).stateHash };
  } finally {
    await restored.destroy({ keep: true });
  }
}

/** Resolves once a backup of the resting cluster has the state hash of a full copy. @param {Cluster} cluster @param {number} timeout */
export function awaitEqualBackup(cluster, timeout) {
  const flags = ['-addr', cluster.nodes.map(({ grpc }) => grpc).join(), '-timeout', '30s'];
  return until(
    'a backup with the state hash of the cluster',
    async () => {
      const dir = mkdtempSync(join(cluster.dir, 'compared-'));
      await ctl(['backup', 'now', ...flags]);
      const fetched = await json(
        'backup',
        'fetch',
        'latest',
        join(dir, 'fetched'),
        '-config',
        cluster.nodes[0].configPath,
      );
      return fetched.stateHash === (await json('backup', 'save', join(dir, 'saved'), ...flags)).stateHash;
    },
    { timeout, every: 200 },
  );
}
