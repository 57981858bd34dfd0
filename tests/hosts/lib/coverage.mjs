// Runs after all tests: fails if one of these pages has commands that none of them has typed.
import { existsSync } from 'node:fs';
import { markOf } from './host.mjs';
import { blocksOf } from './manual.mjs';
import { hasHistory } from './old_release.mjs';

const PAGES = ['start/deploy', 'operate/restore', 'operate/backup', ...(hasHistory ? ['operate/upgrading'] : [])];
const SKIPPED = hasHistory ? [] : ['Restoring a backup file', 'Salvage'];

const missed = PAGES.flatMap(blocksOf).filter(
  (block) =>
    ['console', 'sh'].includes(block.language) && !SKIPPED.includes(block.heading) && !existsSync(markOf(block)),
);
for (const { id } of missed) console.error(`hosts: no test runs ${id}`);
process.exitCode = missed.length > 0 ? 1 : 0;
