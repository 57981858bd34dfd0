// What the tests of scheduled backups share.
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, until } from './cluster.mjs';
import { ctl } from './ctl.mjs';

const call = (cluster, node, method, request) =>
  cluster.client(node).call(cluster.client(node).cluster, method, request, { patience: 0, deadline: 60000 });

/** The section `backups` of a configuration. A bucket without a key is unencrypted. */
export const section = (keys) =>
  `backups: ${JSON.stringify({ ...(keys.s3 && !keys.key_file && { unencrypted: true }), ...keys })}`;

export const bucketOf = (store, prefix) => ({
  endpoint: store.endpoint,
  bucket: store.bucket,
  credentials_file: store.credentialsFile,
  prefix,
});

export const statusOf = async (cluster, node) => (await call(cluster, node, 'Status', {})).backups;

export const take = (cluster, node, request = {}) => call(cluster, node, 'TakeBackup', request);

/** Resolves to the node's BackupsStatus once `holds` accepts it. */
export const untilStatus = (what, cluster, node, holds) =>
  until(
    what,
    async () => {
      const status = await statusOf(cluster, node);
      return holds(status) && status;
    },
    { every: 100 },
  );

/** The ids of the backups in the node's destination, oldest first. */
export async function listed(node) {
  const { stdout } = await ctl(['backup', 'list', '-config', node.configPath, '-o', 'json']);
  return JSON.parse(stdout).backups.map(({ id }) => id);
}

export async function say(cluster, text, node) {
  await cluster.client(node ?? (await cluster.leader())).send({ channelId: 'a', payload: Buffer.from(text) });
}

export async function start(cluster) {
  cluster.writeConfigs();
  cluster.startAll();
  await cluster.leader();
  for (const node of cluster.nodes) await cluster.ready(node);
}

// `prepare` runs before the start. Resolves when every node has its first backup, unless that is to fail.
export async function create(t, keys = {}, { size = 1, prepare, fails } = {}) {
  const cluster = await Cluster.create({ size });
  t.after(() => cluster.destroy());
  for (const node of cluster.nodes) node.backups = join(cluster.dir, `backups-${node.id}`);
  cluster.extra = (node) => section({ dir: node.backups, ...keys });
  prepare?.(cluster.nodes[0]);
  await start(cluster);
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });
  for (const node of fails ? [] : cluster.nodes)
    await untilStatus('a first backup', cluster, node, (status) => status.lastBackupId && !status.isRunning);
  return [cluster, cluster.nodes[0]];
}

export async function change(cluster, node) {
  await say(cluster, randomBytes(8).toString('hex'));
  return (await take(cluster, node)).backupId;
}

export const statusText = async (node) => (await ctl(['status', '-addr', node.grpc])).stdout;

/** Runs a subcommand of `backup` on the node's destination. */
export const offline = (node, args, options) => ctl(['backup', ...args, '-config', node.configPath], options);

export const offlineJson = async (node, args, options) =>
  JSON.parse((await offline(node, [...args, '-o', 'json'], options)).stdout);

/** The paths in the folder of a node from create() that match. */
export const objectsOf = (node, pattern) =>
  readdirSync(node.backups, { recursive: true })
    .filter((name) => pattern.test(name))
    .sort()
    .map((name) => join(node.backups, name));

/** Starts the nodes from create() again, with other keys in `backups`. */
export async function restartWith(cluster, keys) {
  for (const node of cluster.running) await cluster.stopNode(node.index);
  cluster.extra = (node) => section({ dir: node.backups, ...keys });
  await start(cluster);
}
