// Checks the example configurations, with the files that `raftogramctl init` writes in place of /etc/raftogram.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runDaemon } from './cluster.mjs';
import { ctl } from './ctl.mjs';

/** Resolves as runDaemon() does. `options` are its own. */
export async function checkExample(path, options) {
  const text = readFileSync(path, 'utf8');
  const id = /^ {2}node_id: (\w+)/m.exec(text)[1];
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  try {
    await ctl(['init', join(dir, 'cluster'), `${id}=10.0.0.1`]);
    const config = join(dir, 'example.yaml');
    writeFileSync(config, text.replaceAll('/etc/raftogram/', `${dir}/cluster/${id}/`));
    return await runDaemon(['-config', config, '-check-config'], options);
  } finally {
    rmSync(dir, { recursive: true });
  }
}
