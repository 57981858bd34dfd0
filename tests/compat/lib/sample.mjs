// The archives in ../samples/, which make.mjs there writes and describes, and today's daemon on their contents.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setClock } from '../../integration/lib/clock.mjs';
import { ROOT, until } from '../../integration/lib/cluster.mjs';
import { saveSecret } from '../../integration/lib/logins.mjs';
import { Build, RELEASES, TODAY, createCluster, execute, succeed } from './builds.mjs';
import { ReleaseClient } from './client.mjs';
import { configureLogins, readContents, renewToken } from './workload.mjs';

export const BACKUP_KEY = `AGE-SECRET-KEY-1${'GFPYYSJZ'.repeat(6)}GFPQ4EGAEX`;
const EXIT_DAMAGED = 4;
// Below those of the other tests.
const FIRST_PORT = 9600;
const PORTS_PER_RELEASE = 20;

export const archiveOf = ({ commit }) => join(ROOT, `tests/compat/samples/${commit}.tar.xz`);

// A sample stores addresses, so each release has its own ports. Waits while another test has them.
async function takePorts({ commit }) {
  const first = FIRST_PORT + PORTS_PER_RELEASE * RELEASES.findIndex((release) => release.commit === commit);
  const lock = createServer();
  await until(`port ${first}`, () => once(lock.listen(first, '127.0.0.1'), 'listening'), {
    timeout: 600000,
    every: 200,
  });
  const ports = Array.from({ length: PORTS_PER_RELEASE - 1 }, (_, i) => first + 1 + i);
  return { lock, nodes: ports.slice(0, 9), servers: ports.slice(9, 12), spare: ports.slice(12) };
}

/** A cluster that is not started yet, on the ports of the release. It has them as `ports`, and ends with the test `t`. */
export async function createClusterAt(t, release, build, size) {
  const ports = await takePorts(release);
  const cluster = await createCluster(t, build, { size });
  for (const node of cluster.nodes) {
    [node.raft, node.grpc, node.http] = ports.nodes.slice(3 * node.index).map((port) => `127.0.0.1:${port}`);
  }
  cluster.writeConfigs();
  return Object.assign(cluster, { ports });
}

/** Ends a test's use of its ports. Hooks run in the order of their registration, so this must be the last one. */
export const releasePortsAfter = (t, cluster) => t.after(() => cluster.ports.lock.close());

/** Everything that is read of a sample's data, as JSON. */
export async function readAll(client, team, { hasCredentials = true } = {}) {
  const credentials = hasCredentials ? await team?.useCredentials() : undefined;
  return JSON.parse(JSON.stringify({ credentials, team: await team?.readContents(), ...(await readContents(client)) }));
}

/** Today's daemon on a sample's data. */
class Site {
  /** Sets the clocks, by which sessions, invites and messages expire. */
  setTime(unixMs) {
    const { cluster, team } = this;
    this.clockErrorMs = unixMs - Date.now();
    for (const node of cluster.nodes) setClock(node, this.clockErrorMs);
    if (cluster.issuer) renewToken(cluster, this.clockErrorMs);
    if (team) team.pushService.clockOffsetMs = this.clockErrorMs;
  }

  /** Copies a series, whose section is then `backups`. Returns a function that runs `raftogramctl backup` on it. */
  useSeries(name) {
    const { cluster, sample } = this;
    const config = join(cluster.dir, 'series.yaml');
    this.backups = { dir: join(cluster.dir, name) };
    if (name === 'encrypted') this.backups.key_file = saveSecret(cluster.dir, 'key', BACKUP_KEY);
    cpSync(sample.path(`node/${name}`), this.backups.dir, { recursive: true });
    writeFileSync(config, `${cluster.config(cluster.nodes[0])}backups: ${JSON.stringify(this.backups)}\n`);
    const { env } = cluster.nodes[0];
    return async (...args) => {
      const { code, stdout, stderr } = await execute(TODAY.ctl, ['backup', ...args, '-config', config, '-o', 'json'], {
        env,
      });
      assert.ok(code === 0 || (code === EXIT_DAMAGED && args.includes('-skip-damaged')), stderr);
      return JSON.parse(stdout);
    };
  }

  /** Sets `restoredMs`, by the node's clock. */
  restore(backup, ...flags) {
    const [{ configPath, env }] = this.cluster.nodes;
    this.restoredMs = Date.now() + this.clockErrorMs;
    return succeed(TODAY.daemon, ['-config', configPath, '-restore', backup, ...flags], { env });
  }
}

export class Sample {
  /** Unpacks the sample of a line of RELEASES, until the process ends. */
  constructor(release) {
    Object.assign(this, release);
    this.dir = mkdtempSync(join(tmpdir(), 'raftogram-sample-'));
    process.on('exit', () => rmSync(this.dir, { recursive: true, force: true }));
    execFileSync('tar', ['-xJpf', archiveOf(release), '--no-same-owner', '-C', this.dir]);
    /** Its interfaces. It has no programs. */
    this.release = new Build(release.name, '', this.path('source'));
  }

  path(name) {
    return join(this.dir, name);
  }

  json(name) {
    return JSON.parse(readFileSync(this.path(name), 'utf8'));
  }

  /**
   * Sets today's daemon up as the release was when it wrote `part`, and at that time. It is not started yet.
   * @param {import('node:test').TestContext} t
   * @param {'node' | 'cluster'} part
   * @param {string[]} [dataDirs] in that part, one for each node; without them, there is one node without data
   */
  async prepare(t, part, dataDirs = []) {
    const state = this.json(`${part}/state.json`);
    const cluster = await createClusterAt(t, this, TODAY, dataDirs.length || 1);
    const client = new ReleaseClient(this.release, cluster);
    const team = await configureLogins(t, client, cluster.ports.servers);
    releasePortsAfter(t, cluster);
    team?.load(state.team);
    dataDirs.forEach((name, i) => cpSync(this.path(`${part}/${name}`), cluster.nodes[i].dataDir, { recursive: true }));
    const site = Object.assign(new Site(), { sample: this, cluster, client, team, state });
    site.setTime(state.unixMs);
    return site;
  }
}
