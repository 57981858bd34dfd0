// compose.yaml, without an engine: its services run as pods.mjs runs pods, through the steps of the manual.
// Long: it starts three nodes three times.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { ROOT } from '../integration/lib/paths.mjs';
import { manualScript } from './manual.mjs';
import { HAS_NAMESPACES, IS_INSIDE, runInNamespaces } from './namespaces.mjs';
import { Pods, killPods } from './pods.mjs';

const USER = 10001;
const NODES = ['node1', 'node2', 'node3'];
const TO_JSON = 'import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))';

const read = (file) =>
  JSON.parse(String(execFileSync('python3', ['-c', TO_JSON, join(ROOT, file)])).replaceAll('$$', () => '$'));

class Project extends Pods {
  constructor(dir) {
    const securityContext = { runAsUser: USER, runAsGroup: USER };
    const template = { spec: { securityContext, terminationGracePeriodSeconds: 30, containers: [] } };
    super(dir, [{ kind: 'StatefulSet', metadata: { name: 'compose' }, spec: { replicas: 0, template } }]);
    this.services = read('compose.yaml').services;
    this.pods = NODES.map((name) => ({ name, log: '' }));
  }

  names() {
    return this.pods.map(({ name, address }) => (address ? `${address} ${name}` : ''));
  }

  volume(_, name) {
    const directory = join(this.dir, 'volumes', name);
    mkdirSync(directory, { recursive: true });
    chownSync(directory, USER, USER);
    return directory;
  }

  environment({ name, settings }) {
    const variables = {
      HOME: '/var/lib/raftogram',
      PATH: '/usr/bin:/bin',
      ...this.services[name].environment,
      ...settings,
    };
    return Object.entries(variables).map((pair) => pair.join('='));
  }

  start(pod, command = this.services[pod.name].entrypoint) {
    const volumeMounts = [...this.services[pod.name].volumes, 'image:/etc/raftogram:ro'].map((volume) => {
      const [name, mountPath, readOnly] = volume.split(':');
      return { name, mountPath, readOnly };
    });
    this.container = { command, volumeMounts };
    super.start(pod);
  }

  // As `docker compose run`.
  async run(name, command, settings) {
    const pod = { name, log: '', settings };
    this.start(pod, command);
    return { code: (await pod.exited).code, log: pod.log };
  }

  async succeed(name, command) {
    const { code, log } = await this.run(name, command);
    assert.equal(code, 0, log);
  }

  async up() {
    await this.succeed('init');
    for (const pod of this.pods) this.start(pod);
    for (const pod of this.pods) {
      const [, ...check] = this.services[pod.name].healthcheck.test;
      await until(`${pod.name} to be healthy`, () => this.exec(pod, '', ...check).status === 0, { timeout: 60000 });
    }
  }

  down() {
    return Promise.all(this.pods.map((pod) => this.stop(pod)));
  }
}

async function week(t) {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-compose-'));
  t.after(() => {
    killPods();
    rmSync(dir, { recursive: true, force: true });
  });
  const project = new Project(dir);
  // In node2's container, the address that node1 advertises leads to node2.
  const ctl = (line, input = '') => {
    const { status, stdout, stderr } = project.exec(
      project.pods[1],
      input,
      'raftogramctl',
      '-timeout',
      '30s',
      ...line.split(' '),
    );
    assert.equal(status, 0, `${line}: ${stderr}`);
    return String(stdout);
  };
  const password = 'long enough for ann\n';

  writeFileSync(join(project.volume(null, 'node1'), 'store'), '');
  const { log: refusal } = await project.run('init');
  assert.match(refusal, /compose\.demo\.yaml/, 'the data of an open cluster is not hidden');
  assert.doesNotMatch(refusal, /down -v/, 'after the loss of the volume team, that would delete its backups');
  rmSync(project.volume(null, 'node1'), { recursive: true });

  await project.up();
  ctl('login ann -invite-file /var/lib/raftogram/cluster/node1/setup-code', password);
  ctl('transfer-leader node1');
  ctl('create plans');

  const check = [...project.services.node1.entrypoint, '-check-config'];
  await project.succeed('node1', check);
  assert.equal((await project.run('node1', check, { RAFTOGRAM_SERACH__ENABLED: 'true' })).code, 2);

  await project.down();
  await project.up();
  ctl('send plans hello');
  await until('all nodes', () => JSON.parse(ctl('status -o json')).nodes.every(({ hasQuorum }) => hasQuorum));
  for (const line of ['compact', 'backup now'])
    assert.deepEqual(
      ctl(line)
        .match(/^node\d/gm)
        .sort(),
      NODES,
    );

  await project.down();
  rmSync(project.volume(null, 'team'), { recursive: true });
  await project.succeed('init');
  await project.succeed('node1', ['sh', '-ec', manualScript('docker compose run')]);
  await project.up();
  ctl('login ann', password);
  assert.match(ctl('history plans'), /hello/);
  await project.destroy();
}

if (IS_INSIDE) {
  test('a restart, a wrong value, a lost volume and a restore', week);
} else {
  test('the nodes return after a reboot, and no other file replaces them', HAS_NAMESPACES, () => {
    const team = read('compose.yaml');
    for (const name of NODES) assert.equal(team.services[name].restart, 'always');
    assert.notEqual(read('compose.demo.yaml').name, team.name);
  });

  test('the services', HAS_NAMESPACES, () => runInNamespaces(import.meta.url, 1));
}
