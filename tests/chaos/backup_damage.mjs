// Damages the objects of a series, and checks that the cluster repairs them or reports them.
import { join } from 'node:path';
import { until } from '../integration/lib/cluster.mjs';
import { Command } from '../integration/lib/ctl.mjs';
import { listBackups } from './backups.mjs';

// Only one of two twins is ever chosen. The loss of both unlists a backup, or leaves nothing to fetch.
export const OBJECT_KINDS = {
  chunk: /\/data\//,
  index: /-index$/,
  origin: /-origin-.*-copy$/,
  claim: /-claim-.*[0-9a-f]$/,
  done: /-done-.*-copy$/,
  pruned: /-pruned$/,
  note: /\/notes\//,
};

/** Flips a bit of one object of that kind, truncates it or deletes it. Resolves to what it did, if there was one. */
export async function damageObject(store, kind, random) {
  const objects = (await store.list('backups/')).filter(({ key }) => OBJECT_KINDS[kind].test(key));
  if (objects.length === 0) return undefined;
  const { key, size } = random.pick(objects);
  const harm = size === 0 ? 'delete' : random.pick(['flip', 'truncate', 'delete']);
  if (harm === 'delete') {
    await store.delete(key);
  } else {
    const bytes = await store.get(key);
    const at = random.below(kind === 'note' ? 48 : bytes.length); // most of a note is padding
    bytes[at] ^= 1 << random.below(8);
    await store.put(key, harm === 'flip' ? bytes : bytes.subarray(0, at));
  }
  return `${harm} ${key}`;
}

/** Call it once the damage has ended. Resolves to the violations. */
export async function checkReports(cluster, timeout) {
  const leader = await cluster.leader();
  const statusOf = async () => (await cluster.status(leader)).backups;
  const untilStatus = (what, holds) =>
    until(
      what,
      async () => {
        const status = await statusOf();
        return holds(status) && status;
      },
      { timeout, every: 200 },
    );
  // The pass that is under way may have gone past the damage.
  for (let i = 0, sinceMs = Date.now(); i < 2; i += 1) {
    sinceMs = Number(
      (await untilStatus('a verification', (status) => Number(status.lastVerifiedUnixMs) > sinceMs)).lastVerifiedUnixMs,
    );
  }
  const { histories } = await untilStatus('a good backup', ({ error }) => !error);
  const violations = histories.length > 0 ? ['one cluster has written several histories'] : [];
  const list = () => listBackups(leader.configPath);
  for (const { id, isDamaged } of await list()) {
    const args = [
      'backup',
      'fetch',
      id,
      join(cluster.dir, 'checked'),
      '-config',
      leader.configPath,
      ...(isDamaged ? ['-skip-damaged'] : []),
    ];
    const { code, stderr } = await new Command(args).exited;
    if (code !== 0 && code !== 4 && (await list()).some((each) => each.id === id))
      violations.push(`${args.join(' ')}: ${stderr}`);
  }
  await until(
    'Status to count the marked backups',
    async () => (await statusOf()).damagedCount === (await list()).filter(({ isDamaged }) => isDamaged).length,
    { timeout, every: 200 },
  );
  return violations;
}
