// conf/kubernetes: the manifests and the chart are valid, say the same, and start nodes that find each other.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { Client } from '../integration/lib/messenger.mjs';
import { needs, runs } from '../integration/lib/needs.mjs';
import { BUILD, ROOT } from '../integration/lib/paths.mjs';
import { manualScript } from './manual.mjs';
import { HAS_NAMESPACES, IS_INSIDE, runInNamespaces } from './namespaces.mjs';
import { Pods, killPods } from './pods.mjs';

const VERSIONS = ['1.27', '1.37']; // of Kubernetes: the oldest and the newest
const CHART = join(ROOT, 'conf/kubernetes/chart');
const plain = readFileSync(join(ROOT, 'conf/kubernetes/raftogram.yaml'), 'utf8');
const hasSchemas = needs(runs('kubernetes-validate', '--version'), 'no kubernetes-validate');
const hasHelm = runs('helm', 'version') ? {} : { skip: 'no helm; ./do test chart builds it' };

function run(command, args, input = '') {
  const { status, stdout, stderr } = spawnSync(command, args, { input, encoding: 'utf8', maxBuffer: 1 << 26 });
  return { status, stdout, stderr };
}

function succeed(...command) {
  const { status, stdout, stderr } = run(...command);
  assert.equal(status, 0, `${command[0]} ${command[1].join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

const parse = (yaml) => JSON.parse(succeed('python3', ['-c', 'import json, sys, yaml; print(json.dumps([one for one in yaml.safe_load_all(sys.stdin) if one]))'], yaml));
const render = (...flags) => succeed('helm', ['template', 'raftogram', CHART, '--namespace', 'raftogram', ...flags]);
const set = (values) => Object.entries(values).flatMap(([name, value]) => ['--set', `${name}=${value}`]);

function validate(yaml) {
  for (const version of VERSIONS) {
    const shown = succeed('kubernetes-validate', ['--kubernetes-version', version, '--strict', '-'], yaml);
    assert.doesNotMatch(shown, /WARN|ERROR/);
  }
}

// What differs although both say the same: the order of keys in the text of the configuration.
function compared(yaml) {
  const objects = parse(yaml).filter(({ kind }) => kind !== 'Namespace' && kind !== 'Secret');
  for (const { kind, data, spec } of objects) {
    if (kind === 'ConfigMap') [data['config.yaml']] = parse(data['config.yaml']);
    if (kind === 'StatefulSet') delete spec.template.metadata.annotations;
  }
  return Object.fromEntries(objects.map((one) => [`${one.kind} ${one.metadata.name}`, one]));
}

const SECRETS = { 'tls.secret': 'clients', 'peerTls.secret': 'nodes', 'auth.keysSecret': 'keys', 'auth.usersSecret': 'users',
  'auth.accounts.enabled': true, 'auth.accounts.setupCodeSecret': 'setup' };

const OPEN = { 'auth.mode': 'off' };
const REPLICAS = { 'readReplicas.enabled': true, 'readReplicas.job.tokenSecret': 'token', 'readReplicas.job.caSecret': 'ca' };
const SHIPPED = [['peer-tls', 'raftogram-peer-tls'], ['setup-code', 'raftogram-setup-code']];
const withSecrets = (yaml) => parse(yaml + succeed('sh', [join(ROOT, 'conf/kubernetes/secrets.sh')]));
const passes = ({ status, stdout, stderr }) => { assert.equal(status, 0, String(stderr)); return stdout; };
const jobOf = (objects) => objects.find(({ kind }) => kind === 'Job');

if (!IS_INSIDE) {
  test('the schemas of Kubernetes take the manifests', hasSchemas, () => validate(plain + succeed('sh', [join(ROOT, 'conf/kubernetes/secrets.sh')])));

  test('the chart says the same as the manifests', hasHelm, () => {
    succeed('helm', ['lint', '--strict', CHART]);
    assert.deepEqual(compared(render()), compared(plain));
  });

  test('the schemas take what the chart makes of any values', { ...hasSchemas, ...hasHelm }, () => {
    for (const values of [{ replicas: 5, antiAffinity: 'preferred', 'storage.className': 'fast', 'service.type': 'LoadBalancer' },
      { ...SECRETS, ...REPLICAS, 'readReplicas.job.tokenSecret': 'token', 'readReplicas.job.caSecret': 'ca', 'allowedHosts[0]': 'chat.example.com', 'imagePullSecrets[0].name': 'registry', 'nodeSelector.disk': 'ssd',
        'tolerations[0].operator': 'Exists', 'podAnnotations.a': 'b', 'service.annotations.a': 'b' }]) {
      const yaml = render(...set(values));
      validate(yaml);
      const [config] = parse(parse(yaml).find(({ kind }) => kind === 'ConfigMap').data['config.yaml']);
      assert.equal(config.cluster.peers.length, values.replicas ?? 3);
    }
    validate(render('--is-upgrade', ...set({ 'auth.mode': 'required', 'peerTls.mode': 'permissive', 'backups.mode': 'off', 'tls.secret': 'tls' })));
    for (const [name, value] of [['replicas', 4], ['replica', 3], ['storage.class', 'fast'], ['readReplicas.count', 17]]) {
      assert.notEqual(run('helm', ['template', 'x', CHART, ...set({ [name]: value })]).status, 0, name);
    }
  });

  test('an IRC address in the chart opens its port in the pods, the service and the network policy', hasHelm, () => {
    const all = compared(render(...set({ 'config.irc.bind_addr': '0.0.0.0:6697' })));
    assert.deepEqual(all['StatefulSet raftogram'].spec.template.spec.containers[0].ports.at(-1), { name: 'irc', containerPort: 6697 });
    assert.deepEqual(all['Service raftogram'].spec.ports.at(-1), { name: 'irc', port: 6697, targetPort: 'irc' });
    assert.deepEqual(all['NetworkPolicy raftogram'].spec.ingress[0].ports.at(-1), { port: 'irc' });
  });

  test('a domain for calls gives each voter a relay of its own, which TCP and UDP reach', { ...hasSchemas, ...hasHelm }, () => {
    const yaml = render(...set({ ...REPLICAS, 'calls.relayDomain': 'calls.example.com' }));
    validate(yaml);
    const all = compared(yaml);
    const relays = Object.values(all).filter(({ spec }) => spec?.type === 'LoadBalancer');
    assert.deepEqual(relays.map(({ spec }) => Object.values(spec.selector)), [['raftogram-0'], ['raftogram-1'], ['raftogram-2']]);
    const ports = relays[0].spec.ports.map(({ port, protocol }) => ({ port, protocol }));
    assert.deepEqual(ports, [{ port: 3478, protocol: 'TCP' }, { port: 3478, protocol: 'UDP' }]);
    assert.deepEqual(all['NetworkPolicy raftogram'].spec.ingress.at(-1), { ports });
    const relayOf = (name) => all[`StatefulSet ${name}`].spec.template.spec.containers[0].env.filter((each) => each.name.includes('CALLS')).map(({ value }) => value);
    assert.deepEqual(relayOf('raftogram'), ['0.0.0.0:3478', '$(RAFTOGRAM_CLUSTER__NODE_ID).calls.example.com:3478']);
    assert.deepEqual(relayOf('raftogram-replica'), []);
  });

  test('the chart mounts the secret of an outside TURN server for calls, and needs it', hasHelm, () => {
    const server = { 'config.calls.turn.urls[0]': 'turn:turn.example.com' };
    const all = compared(render(...set({ ...server, 'calls.turnSecret': 'coturn' })));
    assert.deepEqual(all['ConfigMap raftogram'].data['config.yaml'].calls, { turn: { urls: ['turn:turn.example.com'], secret_file: '/run/secrets/turn/secret' } });
    assert.equal(all['StatefulSet raftogram'].spec.template.spec.volumes.find(({ name }) => name === 'turn').secret.secretName, 'coturn');
    assert.match(run('helm', ['template', 'x', CHART, ...set(server)]).stderr, /needs both calls\.turnSecret/);
    assert.match(run('helm', ['template', 'x', CHART, ...set({ ...server, 'calls.relayDomain': 'a' })]).stderr, /set either/);
  });

  test('an empty section of the values counts as absent', hasHelm, () => {
    const sections = ['http', 'auth', 'cluster', 'irc', 'tls', 'peer_tls', 'mail', 'backups', 'files.s3'].map((name) => `config.${name}`);
    const empty = Object.fromEntries([...sections, 'auth', 'tls', 'peerTls', 'service', 'storage', 'backups', 'calls'].map((name) => [name, null]));
    assert.deepEqual(compared(render(...set(empty))), compared(render()));
    assert.ok(compared(render(...set({ config: null })))['ConfigMap raftogram']);
  });

  test('the chart mounts the secrets for S3, and needs them with an endpoint', hasHelm, () => {
    const store = { 'config.files.s3.endpoint': 'https://s3.example', 'config.files.s3.bucket': 'chat' };
    const all = compared(render(...set({ ...store, 's3.credentialsSecret': 'aws', 's3.caSecret': 'authority' })));
    assert.deepEqual(all['ConfigMap raftogram'].data['config.yaml'].files.s3,
      { endpoint: 'https://s3.example', bucket: 'chat', credentials_file: '/run/secrets/s3/credentials', ca_file: '/run/secrets/s3-ca/ca.crt' });
    const secrets = all['StatefulSet raftogram'].spec.template.spec.volumes.filter(({ secret }) => secret);
    assert.deepEqual(secrets.map(({ name, secret }) => [name, secret.secretName]), [SHIPPED[0], ['s3', 'aws'], ['s3-ca', 'authority'], SHIPPED[1]]);
    assert.match(run('helm', ['template', 'x', CHART, ...set(store)]).stderr, /set s3\.credentialsSecret/);
  });

  test('the chart sends backups to a bucket or to a volume of each voter, and mounts the secrets for mail', hasHelm, () => {
    const store = { 'config.backups.s3.endpoint': 'https://s3.example', 'config.backups.s3.bucket': 'chat' };
    const all = compared(render(...set({ ...store, 'backups.credentialsSecret': 'aws', 'backups.caSecret': 'authority', 'config.backups.unencrypted': true,
      'config.mail.url': 'smtp://relay.example:587', 'mail.credentialsSecret': 'smtp' })));
    const { backups, mail } = all['ConfigMap raftogram'].data['config.yaml'];
    assert.deepEqual(backups.s3, { endpoint: 'https://s3.example', bucket: 'chat',
      credentials_file: '/run/secrets/backups/credentials', ca_file: '/run/secrets/backups-ca/ca.crt' });
    assert.deepEqual(mail, { url: 'smtp://relay.example:587', credentials_file: '/run/secrets/mail/credentials' });
    const secrets = all['StatefulSet raftogram'].spec.template.spec.volumes.filter(({ secret }) => secret);
    assert.deepEqual(secrets.map(({ name, secret }) => [name, secret.secretName]), [['backups', 'aws'], ['backups-ca', 'authority'], ['mail', 'smtp'], ...SHIPPED]);
    assert.match(run('helm', ['template', 'x', CHART, ...set({ ...store, 'backups.credentialsSecret': 'aws' })]).stderr, /backups\.keySecret, or config\.backups\.unencrypted/);
    assert.match(run('helm', ['template', 'x', CHART, ...set(store)]).stderr, /set backups\.credentialsSecret/);

    const local = compared(render(...set({ ...REPLICAS, 'backups.storage.size': '5Gi', 'backups.keySecret': 'age' })));
    for (const name of ['raftogram', 'raftogram-replica']) {
      assert.equal(local[`ConfigMap ${name}`].data['config.yaml'].backups.key_file, '/run/secrets/backups-key/backup.key');
      assert.equal(local[`StatefulSet ${name}`].spec.template.spec.volumes.find((volume) => volume.name === 'backups-key').secret.secretName, 'age');
    }
    const placeOf = (name) => [local[`ConfigMap ${name}`].data['config.yaml'].backups?.dir, local[`StatefulSet ${name}`].spec.volumeClaimTemplates.length,
      local[`StatefulSet ${name}`].spec.template.spec.containers[0].volumeMounts.find((mount) => mount.name === 'backup-data')?.mountPath];
    assert.deepEqual(placeOf('raftogram'), ['/var/lib/raftogram-backups', 2, '/var/lib/raftogram-backups']);
    assert.deepEqual(placeOf('raftogram-replica'), [undefined, 1, undefined]);
  });

  test('read replicas restart no voter, and are in none of their selectors', hasHelm, () => {
    const voters = (yaml) => parse(yaml).filter(({ kind, metadata }) => metadata.name === 'raftogram' && kind !== 'NetworkPolicy');
    const yaml = render(...set({ ...REPLICAS, 'readReplicas.config.limits.max_connections': 1000000 }));
    assert.deepEqual(voters(yaml), voters(render()));
    const all = compared(yaml);
    const labels = ['raftogram', 'raftogram-replica'].map((name) => all[`StatefulSet ${name}`].spec.template.metadata.labels);
    assert.notEqual(labels[0]['app.kubernetes.io/name'], labels[1]['app.kubernetes.io/name']);
    for (const name of ['raftogram', 'raftogram-replica']) {
      assert.deepEqual(all[`NetworkPolicy ${name}`].spec.ingress[1].from.map(({ podSelector }) => podSelector.matchLabels), labels);
    }
    assert.equal(all['ConfigMap raftogram-replica'].data['config.yaml'].limits.max_connections, 1000000);
    assert.equal(all['StatefulSet raftogram-replica'].spec.persistentVolumeClaimRetentionPolicy.whenScaled, 'Delete');
    assert.notEqual(jobOf(parse(yaml)).metadata.name, jobOf(parse(render(...set({ ...REPLICAS, 'readReplicas.count': 3 })))).metadata.name);

    const paused = parse(render(...set({ ...REPLICAS, maintenance: true })));
    assert.deepEqual([paused.filter(({ kind }) => kind === 'StatefulSet').map(({ spec }) => spec.replicas), jobOf(paused)], [[3, 0], undefined]);
    assert.match(run('helm', ['template', 'x', CHART, ...set({ 'readReplicas.enabled': true, ...SECRETS })]).stderr, /readReplicas\.job\.tokenSecret/);
  });

  test('with accounts the chart has the default roles but `backend`, unless it is given its own', hasHelm, () => {
    const auth = (values) => compared(render(...set({ 'auth.accounts.enabled': true, ...values })))['ConfigMap raftogram'].data['config.yaml'].auth;
    const [roles] = parse(readFileSync(join(ROOT, 'conf/roles.yaml'), 'utf8'));
    delete roles.backend;
    assert.deepEqual(auth({}), { mode: 'required', accounts: { enabled: true }, roles });
    assert.deepEqual(auth({ 'config.auth.roles.member.channels.general[0]': 'read' }).roles, { member: { channels: { general: ['read'] } } });
    assert.match(run('helm', ['template', 'x', CHART, ...set({ 'auth.keysSecret': 'keys', 'auth.accounts.setupCodeSecret': 'setup' })]).stderr, /auth\.accounts\.enabled=true/);
  });

  test('the pods', HAS_NAMESPACES, () => runInNamespaces(import.meta.url, hasHelm.skip ? 2 : 7));
} else {
  describe('pods', () => {
    let dir;
    let backup;
    let claims; // the folder of the first test's volumes
    before(() => { dir = mkdtempSync(join(tmpdir(), 'raftogram-pods-')); });
    after(() => {
      killPods();
      rmSync(dir, { recursive: true, force: true });
    });

    test('of the manifests found a cluster, and one that moves to another address finds the others', async () => {
      const pods = new Pods(claims = mkdtempSync(join(dir, 'plain-')), withSecrets(plain));
      for (const pod of pods.pods) pods.start(pod);
      for (const pod of pods.pods) await pods.ready(pod);
      const [first, second] = pods.pods;
      const client = new Client(`${first.address}:${pods.port('grpc')}`);
      await assert.rejects(client.status(), /UNAUTHENTICATED/);
      client.close();
      assert.match(first.log, /"tls":"on"/);
      // Without TLS for clients, a login works on loopback.
      const inPod = (pod, input, ...args) => {
        const { status, stdout, stderr } = pods.exec(pod, input, 'raftogramctl', '-forward', '-timeout', '30s', ...args);
        assert.equal(status, 0, String(stderr));
        return stdout;
      };
      inPod(first, 'long enough for ann\n', 'login', 'ann', '-invite-file', '/run/secrets/setup-code/setup-code');
      const { members } = JSON.parse(inPod(first, '', 'member', 'list', '-o', 'json'));
      assert.deepEqual(members.map(({ nodeId, grpcAddr }) => [nodeId, grpcAddr]),
        pods.pods.map(({ name }) => [name, `${name}.raftogram-nodes.raftogram.svc:9000`]));
      inPod(first, '', 'create', 'c');
      assert.match(String(passes(pods.exec(first, '', 'raftogramctl', 'status'))), /raftogram-2/);
      const partial = pods.exec(first, '', 'raftogramctl', 'backup', 'now');
      assert.deepEqual([partial.status, String(partial.stderr).match(/raftogram-\d(?=": left out)/g)], [3, ['raftogram-1', 'raftogram-2']]);
      const status = readFileSync(`/proc/${pods.pid(second)}/status`, 'utf8');
      for (const pattern of [/^Name:\s+raftogram$/m, /^Uid:\s+10001\s/m, /^CapEff:\s+0+$/m, /^NoNewPrivs:\s+1$/m]) assert.match(status, pattern);
      assert.deepEqual(await pods.stop(second), { code: 0, signal: null });
      pods.start(second);
      await pods.ready(second);
      inPod(second, 'long enough for ann\n', 'login', 'ann');
      assert.deepEqual(JSON.parse(inPod(second, '', 'channel', 'list', '-o', 'json')).channels.map(({ channelId }) => channelId), ['c']);
      backup = inPod(first, '', 'backup', 'save', '-');
      await pods.destroy();
    });

    test("of the manifests are restored by the manual's steps from one pod's scheduled backup", async () => {
      const objects = withSecrets(plain);
      const paused = structuredClone(objects);
      const { spec } = paused.find(({ kind }) => kind === 'StatefulSet').spec.template;
      spec.containers[0].command = ['sh', '-c', "trap 'exit 0' TERM; sleep infinity & wait"];
      spec.containers[0].volumeMounts.push({ name: 'tmp', mountPath: '/tmp' });
      spec.volumes.push({ name: 'tmp', emptyDir: {} });
      const pods = new Pods(claims, paused);
      const [first, second] = pods.pods;
      rmSync(pods.claim(first, 'data'), { recursive: true });
      for (const pod of pods.pods) pods.start(pod);
      for (const pod of pods.pods) await until(`${pod.name} to run`, () => pods.exec(pod, '', 'test', '-d', '/run/login').status === 0);
      const fetched = passes(pods.exec(first, '', 'sh', '-ec', manualScript('kubectl exec raftogram-0')));
      const restore = (pod, file) => pods.exec(pod, file, 'sh', '-ec', manualScript('kubectl exec -i raftogram-$N'));
      const listing = () => String(passes(pods.exec(second, '', 'ls', '/var/lib/raftogram')));
      const files = listing();
      assert.notEqual(restore(second, fetched.subarray(0, -1)).status, 0);
      assert.equal(listing(), files, 'a damaged file deletes nothing');
      for (const pod of pods.pods) {
        passes(restore(pod, fetched));
        await pods.stop(pod);
      }
      pods.apply(objects);
      for (const pod of pods.pods) pods.start(pod);
      for (const pod of pods.pods) await pods.ready(pod);
      passes(pods.exec(second, 'long enough for ann\n', 'raftogramctl', 'login', 'ann', '-forward', '-timeout', '30s'));
      assert.match(String(passes(pods.exec(second, '', 'raftogramctl', 'channel', 'list'))), /^c /m);
      await pods.destroy();
    });

    test('of the chart run raftogramctl with a certificate that has only the public name', hasHelm, async () => {
      const folder = mkdtempSync(join(dir, 'public-'));
      succeed(join(BUILD, 'raftogramctl'), ['init', join(folder, 'c'), 'n=chat.example.com']);
      const text = (name) => readFileSync(join(folder, 'c', name), 'utf8');
      const tls = { 'tls.crt': text('n/tls/server.pem'), 'tls.key': text('n/tls/server.key'), 'ca.crt': text('ca.pem') };
      // Rendering alone does not see the secret's ca.crt: upgrade.test.mjs checks that.
      const yaml = render(...set({ 'tls.secret': 'tls', 'allowedHosts[0]': 'chat.example.com' })).replace('value: system', 'value: /run/secrets/tls/ca.crt');
      const pods = new Pods(folder, parse(yaml), { tls });
      for (const pod of pods.pods) pods.start(pod);
      for (const pod of pods.pods) await pods.ready(pod);
      const ctl = (input, ...args) => passes(pods.exec(pods.pods[0], input, 'raftogramctl', '-timeout', '30s', ...args));
      ctl('long enough for ann\n', 'login', 'ann', '-invite-file', '/run/secrets/setup-code/setup-code');
      assert.deepEqual(JSON.parse(ctl('', 'status', '-o', 'json')).nodes.map(({ isReachable }) => isReachable), [true, true, true]);
      assert.equal(String(ctl('', 'backup', 'now')).match(/^raftogram-\d: /gm).length, 3);
      writeFileSync(join(folder, 'saved'), ctl('', 'backup', 'save', '-'));
      succeed(join(BUILD, 'raftogramctl'), ['backup', 'verify', join(folder, 'saved')]);
      await pods.destroy();
    });

    test('of the check before an upgrade fail on a wrong value', hasHelm, async () => {
      const chosen = { 'auth.mode': 'required', 'peerTls.mode': 'permissive', 'backups.storage.size': '1Gi', ...REPLICAS };
      for (const [name, values, error] of [['raftogram-check', {}], ['raftogram-replica-check', {}],
        ['raftogram-check', { 'config.files.quota': 'plenty' }, /files\.quota/], ['raftogram-check', { 'config.auth.users_file': '/absent' }, /absent/]]) {
        const yaml = render('--is-upgrade', ...set({ ...chosen, ...values }));
        const hooks = parse(yaml).filter(({ metadata }) => metadata.annotations?.['helm.sh/hook'] === 'pre-upgrade');
        const template = hooks.find(({ kind, metadata }) => kind === 'Pod' && metadata.name === name);
        const pods = new Pods(mkdtempSync(join(dir, 'check-')), [...hooks, { kind: 'StatefulSet', metadata: { name }, spec: { replicas: 1, template } }]);
        pods.names = () => [];
        const [pod] = pods.pods;
        pods.start(pod);
        assert.equal((await pod.exited).code !== 0, Boolean(error), pod.log);
        if (error) assert.match(pod.log, error);
        await pods.destroy();
      }
    });

    test('of the chart are filled from a backup in maintenance, and start with it', hasHelm, async () => {
      const pods = new Pods(mkdtempSync(join(dir, 'restored-')), parse(render('--set', 'maintenance=true')));
      for (const pod of pods.pods) {
        pods.start(pod);
        await until(`${pod.name} to run`, () => pods.exec(pod, '', 'true').status === 0);
        const { status, stderr } = pods.exec(pod, backup, 'sh', '-c', 'cat > /tmp/backup && raftogram -restore /tmp/backup');
        assert.equal(status, 0, String(stderr));
        assert.deepEqual(await pods.stop(pod), { code: 0, signal: null });
      }
      pods.apply(parse(render(...set(OPEN))));
      for (const pod of pods.pods) pods.start(pod);
      for (const pod of pods.pods) await pods.ready(pod);
      const client = new Client(`${pods.pods[0].address}:${pods.port('grpc')}`);
      assert.deepEqual((await client.channels({})).channels.map(({ channelId }) => channelId), ['c']);
      client.close();
      await pods.destroy();
    });

    test('of the chart become read replicas by its job, which also removes them, but never a voter', hasHelm, async () => {
      const objects = (count) => parse(render(...set({ ...OPEN, 'readReplicas.enabled': true, replicas: 1, 'readReplicas.count': count })));
      const release = objects(2);
      const voters = new Pods(mkdtempSync(join(dir, 'voters-')), release);
      const replicas = new Pods(mkdtempSync(join(dir, 'replicas-')), release, {}, { name: 'raftogram-replica', beside: voters });
      const [voter] = voters.pods;
      voters.start(voter);
      for (const pod of replicas.pods) replicas.start(pod);
      await voters.ready(voter);
      const job = (count) => voters.exec(voter, '', ...jobOf(objects(count)).spec.template.spec.containers[0].command);
      const ctl = (...args) => voters.exec(voter, '', 'raftogramctl', ...args);
      const passes = ({ status, stdout, stderr }) => { assert.equal(status, 0, String(stderr)); return String(stdout); };
      const roles = () => JSON.parse(passes(ctl('member', 'list', '-o', 'json'))).members.map(({ isReplica }) => Boolean(isReplica));

      passes(job(2));
      passes(job(2));
      for (const pod of replicas.pods) await replicas.ready(pod);
      assert.deepEqual(roles(), [false, true, true]);

      passes(ctl('member', 'promote', ...replicas.pods.map(({ name }) => name)));
      await until('three voters', () => passes(ctl('member', 'list')).match(/VOTER/g).length === 3);
      assert.match(String(job(1).stderr), /raftogram-replica-1 is not a read replica/);
      passes(ctl('member', 'demote', ...replicas.pods.map(({ name }) => name)));
      await until('two replicas', () => roles().filter(Boolean).length === 2);

      await replicas.stop(replicas.pods[1]);
      passes(job(1));
      assert.deepEqual(roles(), [false, true]);
      await replicas.stop(replicas.pods[0]);
      passes(job(0));
      assert.deepEqual(roles(), [false]);
      await voters.destroy();
    });

    test('of the chart have TLS and logins from secrets', hasHelm, async () => {
      const secrets = mkdtempSync(join(dir, 'secrets-'));
      const names = [0, 1, 2].map((i) => `IP:10.244.0.1${i},DNS:raftogram-${i}`).join();
      succeed('sh', ['-euc', `cd "$0"
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=ca -addext keyUsage=critical,keyCertSign -keyout ca.key -out ca.crt
        openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=all -keyout tls.key -out csr
        printf 'subjectAltName=${names}\\nextendedKeyUsage=serverAuth,clientAuth\\n' > ext
        openssl x509 -req -in csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 2 -out tls.crt -extfile ext
        openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out token.key
        openssl pkey -in token.key -pubout -out key.pem`, secrets]);
      const text = (name) => readFileSync(join(secrets, name), 'utf8');
      const tls = { 'tls.crt': text('tls.crt'), 'tls.key': text('tls.key'), 'ca.crt': text('ca.crt') };
      const code = 'the-setup-code-of-this-test';
      const values = join(secrets, 'values.yaml');
      writeFileSync(values, 'config: {auth: {roles: {admin: {cluster: [status, operate, users]}}}}\n');
      const pods = new Pods(mkdtempSync(join(dir, 'chart-')), parse(render(...set(SECRETS), '--values', values)),
        { clients: tls, nodes: tls, keys: { 'k1.pem': text('key.pem') }, users: { users: '# nobody\n' }, setup: { 'setup-code': `${code}\n` } });
      for (const pod of pods.pods) pods.start(pod);
      for (const pod of pods.pods) await pods.ready(pod);
      const [pod] = pods.pods;
      assert.match(pod.log, /"tls":"on"/);
      const ctl = join(BUILD, 'raftogramctl');
      const token = join(secrets, 'token');
      // Outside the pods nobody knows their names.
      const addresses = pods.pods.map(({ address }) => `${address}:${pods.port('grpc')}`).join();
      const status = [ctl, ['-ca', join(secrets, 'ca.crt'), '-addr', addresses, 'status']];
      assert.match(run(...status).stderr, /who calls: send a token/);
      writeFileSync(token, succeed(ctl, ['token', 'new', 'ann', '-key', join(secrets, 'token.key'), '-kid', 'k1', '-roles', 'admin', '-ttl', '1h']), { mode: 0o600 });
      succeed(status[0], ['-token-file', token, ...status[1]]);
      const registered = succeed('curl', ['-sS', '--cacert', join(secrets, 'ca.crt'), '--json', JSON.stringify({ code, userId: 'bea', password: 'long enough' }),
        `https://${pod.address}:${pods.port('http')}/raftogram.v1.Accounts/Register`]);
      assert.deepEqual(JSON.parse(registered).user?.roles, ['admin'], registered);

      // The job runs in a node's pod here, which has its secrets in other places.
      const job = jobOf(parse(render(...set({ ...SECRETS, ...REPLICAS, 'readReplicas.job.tokenSecret': 'token', 'readReplicas.job.caSecret': 'ca',
        'readReplicas.job.address': addresses.replaceAll(',', '\\,') })))).spec.template.spec.containers[0].command;
      pods.exec(pod, text('token'), 'sh', '-c', 'umask 077; cat > /var/lib/raftogram/token');
      const added = pods.exec(pod, '', 'env', '-u', 'RAFTOGRAM_TLS_NAME', ...job.map((word) => word.replace('/secrets/ca/', '/secrets/tls/').replace('/run/secrets/token/', '/var/lib/raftogram/')));
      assert.match(String(added.stdout), /^raftogram-replica-1 +REPLICA/m, String(added.stderr));
      await pods.destroy();
    });
  });
}
