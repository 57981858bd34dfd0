// Clusters with the configurations that `./do run` starts: conf/local, or what --team, --demo or --secure make of it.
// Only ports, paths and the number of nodes differ, and the sections that a test replaces.
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BUILD, Cluster, ROOT, until } from '../../integration/lib/cluster.mjs';
import { grpc } from '../../integration/lib/messenger.mjs';

export const SETUP_CODE = 'a setup+code&with=signs/in it';

const FOLDERS = { local: 'conf/local', team: 'data/team', demo: 'data/demo', secure: 'data/secure' };
const FIRST_PORTS = { raft: 7000, grpc: 9000, http: 8080, irc: 6667 };

// Runs a function of scripts/run_KIND.sh, with `dir` in place of the repository.
export function runScript(kind, dir, ...command) {
  const script = `say() { :; }; ensure_packages() { :; }; fail() { echo "$*" >&2; exit 1; }
    source "$1/run.sh"; source "$1/run_team.sh"; source "$1/run_$2.sh"; "\${@:3}"`;
  return promisify(execFile)('bash', ['-c', script, 'bash', join(ROOT, 'scripts'), kind, ...command], {
    cwd: dir,
    env: { ...process.env, BUILD },
  });
}

// The top-level sections of a YAML text, as [key, text].
const sections = (yaml) =>
  yaml
    .split(/^(?=\w+:)/m)
    .map((text) => [/^\w*/.exec(text)[0], text.trimEnd()])
    .filter(([key]) => key);

function configOf(cluster, folder, node) {
  let text = readFileSync(join(cluster.dir, folder, `${node.id}.yaml`), 'utf8')
    .replace(/^ *- \{node_id: node(\d).*\n/gm, (line, number) => (number <= cluster.nodes.length ? line : ''))
    .replace(/(data_dir:) .*/, `$1 ${node.dataDir}`)
    .replaceAll(' ./data/', ` ${cluster.dir}/data/`);
  for (const [kind, first] of Object.entries(FIRST_PORTS)) {
    for (const peer of cluster.nodes)
      text = text.replace(new RegExp(`127\\.0\\.0\\.1:${first + peer.index}\\b`, 'g'), peer[kind]);
  }
  const extra = typeof cluster.extra === 'function' ? cluster.extra(node) : cluster.extra;
  return `${[...new Map([...sections(text), ...sections(extra)]).values()].join('\n')}\n`;
}

export const Shipped = {
  // Takes the options of Cluster.create(), and `kind`: local, team, demo or secure. A section in `extra` replaces the shipped
  // one. The cluster also has urlOf(node), and if it is secure `ca` and `adminToken`.
  async create({ kind = 'local', ...options } = {}) {
    const cluster = await Cluster.create({ irc: true, ...options });
    const folder = join(cluster.dir, FOLDERS[kind]);
    for (const name of ['conf/local', 'conf/roles.yaml'])
      cpSync(join(ROOT, name), join(cluster.dir, name), { recursive: true });
    if (kind === 'team') {
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'setup-code'), SETUP_CODE, { mode: 0o600 });
    }
    if (kind !== 'local') await runScript(kind, cluster.dir, `make_${kind}`);
    if (kind === 'secure') {
      cluster.ca = readFileSync(join(folder, 'ca.pem'));
      cluster.adminToken = readFileSync(join(folder, 'admin.jwt'), 'utf8').trim();
      cluster.credentials = grpc.credentials.createSsl(cluster.ca);
      cluster.metadata ??= { authorization: `Bearer ${cluster.adminToken}` };
    }
    cluster.urlOf = (node) => `${kind === 'secure' ? 'https' : 'http'}://${node.http}/`;
    cluster.config = (node) => configOf(cluster, FOLDERS[kind], node);
    cluster.writeConfigs();
    return cluster;
  },

  async start(options = {}) {
    const cluster = await Shipped.create(options);
    cluster.startAll();
    if (!['team', 'demo'].includes(options.kind)) await cluster.leader();
    else {
      // nobody may call Status yet
      await Promise.all(
        cluster.nodes.map((node) =>
          until('a ready node', async () => (await fetch(`${cluster.urlOf(node)}readyz`)).ok),
        ),
      );
    }
    return cluster;
  },
};
