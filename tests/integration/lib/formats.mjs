// The command formats of this build, as its source defines them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './cluster.mjs';

/** @type {(path: string, name: string) => any} */
const defined = (path, name) =>
  JSON.parse(new RegExp(`^#define ${name} (\\S+)`, 'm').exec(readFileSync(join(ROOT, path), 'utf8'))?.[1] ?? '');

/** @type {number} The newest. */
export const FORMAT = defined('node/chat/command.h', 'COMMAND_FORMAT_VERSION');
/** @type {number} That of the previous release, which a cluster uses until its upgrade is finalized. */
export const FLOOR = defined('node/chat/command.h', 'COMMAND_FORMAT_FLOOR');
/** @type {string} */
export const PREVIOUS_RELEASE = defined('node/services/cluster/upgrade.c', 'PREVIOUS_RELEASE');
