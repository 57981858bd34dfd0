// An upgrade of the chart switches neither logins, TLS between nodes nor backups on or off unless its values say so.
// Long: it needs Helm.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { runs } from '../integration/lib/needs.mjs';
import { ROOT } from '../integration/lib/paths.mjs';

const KINDS = {
  v1: ['ConfigMap', 'Secret', 'Service'],
  'apps/v1': ['StatefulSet'],
  'networking.k8s.io/v1': ['NetworkPolicy'],
  'policy/v1': ['PodDisruptionBudget'],
};
const OFF = ['auth.mode=off', 'peerTls.mode=off', 'backups.mode=off'];
const TO_JSON = 'import json, sys, yaml; print(json.dumps([one for one in yaml.safe_load_all(sys.stdin) if one]))';

const parse = (input) => JSON.parse(execFileSync('python3', ['-c', TO_JSON], { input }));
const configOf = (objects) => parse(objects.find(({ kind }) => kind === 'ConfigMap').data['config.yaml'])[0];
const plural = (kind) => `${kind.toLowerCase()}s`;
const pathOf = (version) => (version === 'v1' ? '/api/v1' : `/apis/${version}`);

// What Kubernetes' API has at each path, as far as Helm asks while it renders.
function documents(objects) {
  const groups = Object.keys(KINDS)
    .filter((groupVersion) => groupVersion !== 'v1')
    .map((groupVersion) => ({ name: groupVersion.split('/')[0], versions: [{ groupVersion, version: 'v1' }] }));
  const resourcesOf = (kinds) => kinds.map((kind) => ({ kind, name: plural(kind), namespaced: true, verbs: ['get'] }));
  return new Map([
    ['/version', { major: '1', minor: '33', gitVersion: 'v1.33.0' }],
    ['/api', { versions: ['v1'] }],
    ['/apis', { groups }],
    ...Object.entries(KINDS).map(([groupVersion, kinds]) => [
      pathOf(groupVersion),
      { groupVersion, resources: resourcesOf(kinds) },
    ]),
    ...objects.map((one) => [
      `${pathOf(one.apiVersion)}/namespaces/chat/${plural(one.kind)}/${one.metadata.name}`,
      one,
    ]),
  ]);
}

describe('an upgrade', runs('helm', 'version') ? {} : { skip: 'no helm; ./do test chart builds it' }, () => {
  let deployed;
  const api = createServer((request, response) => {
    const found = deployed.get(request.url.split('?')[0]);
    response.writeHead(found ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(found ?? { kind: 'Status', apiVersion: 'v1', reason: 'NotFound', code: 404 }));
  });
  before(() => once(api.listen(0, '127.0.0.1'), 'listening'));
  after(() => api.close());

  async function render(objects, values, ...flags) {
    deployed = documents(objects);
    const { stdout } = await promisify(execFile)(
      'helm',
      [
        ...['template', 'r', join(ROOT, 'conf/kubernetes/chart'), '--namespace', 'chat', ...flags],
        ...['--dry-run=server', '--disable-openapi-validation'],
        ...['--kube-apiserver', `http://127.0.0.1:${api.address().port}`],
        ...values.flatMap((value) => ['--set', value]),
      ],
      { env: { ...process.env, KUBECONFIG: '/dev/null', KUBECACHEDIR: '/dev/null' } },
    );
    return parse(stdout);
  }
  const install = (...values) => render([], values);
  const upgrade = (objects, ...values) => render(objects, values, '--is-upgrade');

  test('of a release as shipped keeps its settings and its secrets', async () => {
    const release = await install();
    const { auth, peer_tls: peers, backups } = configOf(release);
    assert.deepEqual([auth.mode, peers.mode, backups.dir], ['required', 'required', '/var/lib/raftogram-backups']);
    assert.deepEqual(await upgrade(release), release);
    assert.deepEqual(configOf(await upgrade(release, 'auth.keysSecret=keys')).auth.accounts, auth.accounts);
  });

  test('of an open release fails until its values choose each', async () => {
    const release = await install(...OFF);
    for (const choice of OFF) {
      const others = OFF.filter((other) => other !== choice);
      await assert.rejects(upgrade(release, ...others), ({ stderr }) => {
        assert.deepEqual(stderr.match(/\S+=off/g), [choice]);
        return true;
      });
    }
    // --reuse-values brings the defaults of the chart of 0.3.0.
    await assert.rejects(
      upgrade(release, 'peerTls.mode=required', 'auth.accounts.enabled=false'),
      /auth\.mode=off[^]*peerTls\.mode=off[^]*backups\.mode=off/,
    );
    assert.deepEqual(await upgrade(release, ...OFF), release);
    assert.deepEqual(await upgrade(release, ...OFF.map((choice) => choice.replace('off', 'false'))), release);
    const { auth, peer_tls: peers, backups } = configOf(release);
    assert.deepEqual([auth, peers, backups], [{ mode: 'off' }, { mode: 'off' }, undefined]);
  });

  test('that forgets the values of a secured release fails', async () => {
    const values = ['auth.accounts.enabled=true', 'peerTls.secret=r-peer-tls', 'backups.storage.size=5Gi'];
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'r-peer-tls' }, data: { 'tls.key': '' } };
    const release = await install(...values);
    await assert.rejects(upgrade([...release, secret], 'image=newer'), /logins[^]*TLS between nodes/);
    assert.deepEqual(await upgrade([...release, secret], ...values), release);
  });

  test('secures an open release in two steps', async () => {
    const open = await install(...OFF);
    const values = ['auth.mode=required', 'peerTls.mode=permissive', 'backups.storage.size=5Gi'];
    await assert.rejects(upgrade(open, ...values), /delete statefulset r --cascade=orphan/);
    const orphaned = open.filter(({ kind }) => kind !== 'StatefulSet');
    const first = await upgrade(orphaned, ...values);
    const second = await upgrade(first, ...values, 'peerTls.mode=required');
    const secretsOf = (objects) => objects.filter(({ kind }) => kind === 'Secret');
    assert.equal(secretsOf(first).length, 2);
    assert.deepEqual(secretsOf(second), secretsOf(first));
    assert.deepEqual(configOf(second), configOf(await install()));
  });
});
