// Wrong wall clocks for daemons, through the preloaded tests/chaos/wrong_clock.c.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUILD } from './paths.mjs';

export const WRONG_CLOCK = join(BUILD, 'libraftogram_wrong_clock.so');
export const HOUR_MS = 3600 * 1000;
export const DAY_MS = 24 * HOUR_MS;
export const YEAR_MS = 365 * DAY_MS;

// Sets the node's clock to the true time plus `errorMs`, whether it runs or not.
export function setClock(node, errorMs) {
  const word = Buffer.alloc(8);
  word.writeBigInt64LE(BigInt(errorMs));
  // A running node has the file mapped, so it must not be truncated.
  const path = `${node.configPath}.clock`;
  writeFileSync(path, word, { flag: existsSync(path) ? 'r+' : 'w' });
  node.env = { ...node.env, LD_PRELOAD: WRONG_CLOCK, RAFTOGRAM_CLOCK_ERROR: path };
}
