// Root works on the backups and the data_dir of a node that runs as another user.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, DAEMON } from '../lib/cluster.mjs';
import { ROOT_RUNS, needs, runs } from '../lib/needs.mjs';
import { BUILD } from '../lib/paths.mjs';
import { section, untilStatus } from '../lib/schedules.mjs';

const SERVICE = '65534';
const CTL = join(BUILD, 'raftogramctl');

describe('as root', needs(runs(...ROOT_RUNS, 'true'), 'not as root'), () => {
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-root-'));
  const [program, ...words] = [...ROOT_RUNS, 'sh', '-ec'];
  const shell = (script) => execFileSync(program, [...words, script], { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  let cluster;

  // Writes NAME.yaml, whose folders are NAME/backups and NAME/data, and gives these to the service.
  function copyNode(name) {
    const [node] = cluster.nodes;
    writeFileSync(
      join(folder, `${name}.yaml`),
      readFileSync(node.configPath, 'utf8')
        .replace(join(cluster.dir, 'backups'), join(folder, name, 'backups'))
        .replace(node.dataDir, join(folder, name, 'data')),
    );
    shell(
      `mkdir -m 755 ${name} ${name}/data; cp -a ${cluster.dir}/backups ${name}/; chown -R ${SERVICE}:${SERVICE} ${name}/*`,
    );
  }

  before(async () => {
    chmodSync(folder, 0o755);
    cluster = await Cluster.create({ size: 1 });
    cluster.extra = section({ dir: join(cluster.dir, 'backups') });
    cluster.writeConfigs();
    cluster.startAll();
    await cluster.ready(await cluster.leader());
    await untilStatus(
      'a first backup',
      cluster,
      cluster.nodes[0],
      (status) => status.lastBackupId && !status.isRunning,
    );
    await cluster.stopNode(0);
  });
  after(async () => {
    shell(`rm -r ${folder}`);
    await cluster.destroy();
  });

  test('pruning leaves only files of the service', () => {
    copyNode('live');
    shell(`rm live/backups/*/lock; ${CTL} backup prune -config live.yaml`);
    assert.equal(shell('stat -c %u live/backups/*/lock'), `${SERVICE}\n`);
  });

  test('a copy in a folder that only root can enter is verified and pruned', () => {
    for (const [name, close] of [
      ['above', 'chmod 700 above'],
      ['itself', 'chown 0:0 itself/backups; chmod 700 itself/backups'],
    ]) {
      copyNode(name);
      assert.match(shell(`${close}; ${CTL} backup verify -config ${name}.yaml`), /^1 of 1 backups are intact/);
      assert.match(shell(`${CTL} backup prune -config ${name}.yaml`), /kept 1/);
    }
  });

  test("a link of the service in place of its series gives it none of root's permissions", () => {
    copyNode('linked');
    shell(`series=$(echo linked/backups/*); mv $series linked/other; chown -R 0:0 linked/other; rm linked/other/lock
      ln -s ../other $series; chown -h ${SERVICE} $series`);
    assert.throws(
      () => shell(`${CTL} backup prune -config linked.yaml`),
      ({ stderr }) => /Permission denied/.test(stderr),
    );
    assert.equal(shell('find linked/other -name lock'), '');
  });

  test('a restore gives the data to the owner of the data_dir, or warns that it cannot', () => {
    copyNode('new');
    const restore = `${DAEMON} -config new.yaml -restore fetched 2>&1`;
    assert.doesNotMatch(shell(`${CTL} backup fetch latest fetched -config new.yaml; ${restore}`), /warning/);
    assert.equal(shell('stat -c %u:%g new/data/* | sort -u'), `${SERVICE}:${SERVICE}\n`);
    assert.match(
      shell(`rm new/data/*; setpriv --bounding-set=-chown ${restore}`),
      /warning: the restored data belongs to root/,
    );
  });

  test('an empty node does not bootstrap beside backups that belong to another user', () => {
    copyNode('moved');
    shell(`chown -R 0:0 moved/backups; chmod 700 moved/backups; cp ${DAEMON} moved/daemon`);
    assert.throws(
      () =>
        shell(
          `timeout 30 setpriv --reuid ${SERVICE} --regid ${SERVICE} --clear-groups moved/daemon -config moved.yaml`,
        ),
      /cannot be read and may have backups/,
    );
  });
});
