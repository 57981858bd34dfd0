// Backups on a network share that lacks some operations, as tests/integration/share.c imitates it.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, realpathSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { BUILD, Cluster } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { section, take } from '../lib/schedules.mjs';

const { EDQUOT, EINVAL, EIO, ENOLCK, ENOTSUP } = constants.errno;
const LD_PRELOAD = join(BUILD, 'raftogram-share.so');
const options = { skip: !existsSync(LD_PRELOAD) && 'a build with a sanitizer preloads nothing' };

async function start(t, refusals) {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  const SHARE = join(realpathSync(cluster.dir), 'share');
  mkdirSync(SHARE);
  cluster.extra = section({ dir: join(SHARE, 'backups') });
  cluster.writeConfigs();
  node.env = { LD_PRELOAD, SHARE, ...refusals };
  await cluster.ready(cluster.startNode(0));
  return { cluster, node, SHARE };
}

test('a share that cannot sync folders takes backups, and the files of fetch and save', options, async (t) => {
  const { cluster, node, SHARE } = await start(t, { SHARE_FOLDER_SYNC: EINVAL });
  await take(cluster, node);
  const run = (args, refusals, code) => ctl(['backup', ...args], { env: { ...node.env, ...refusals }, code });
  const fetch = ['fetch', 'latest', join(SHARE, 'fetched'), '-config', node.configPath];
  await run(fetch, { SHARE_LOCK: ENOLCK });
  await run(['save', join(SHARE, 'saved'), '-addr', node.grpc], { SHARE_FOLDER_SYNC: ENOTSUP });
  for (const name of ['fetched', 'saved']) await run(['verify', join(SHARE, name)]);

  assert.match((await run(fetch, { SHARE_FOLDER_SYNC: EIO }, 1)).stderr, /Input\/output error/);
  assert.match((await run(fetch, { SHARE_CLOSE: EDQUOT }, 1)).stderr, /quota/);
  assert.match(
    (await run(['prune', '-config', node.configPath], { SHARE_LOCK: ENOLCK }, 1)).stderr,
    /cannot be locked.*nolock/,
  );
});

test('a write that fails only at its close fails the backup', options, async (t) => {
  const { cluster, node } = await start(t, { SHARE_CLOSE: EDQUOT });
  await assert.rejects(take(cluster, node), /quota/);
});
