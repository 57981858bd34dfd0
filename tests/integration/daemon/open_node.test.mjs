// A node serves without logins, TLS between nodes, a key for backups or a map of roles only if it is asked to.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { Person, accountsSection, saveSecret } from '../lib/logins.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { bucketOf } from '../lib/schedules.mjs';

const AUTH_CHOICES = /auth\.mode: is missing.* required .* off /;
const opened = (text, key) => text.replace(`${key}: 127.0.0.1`, `${key}: 0.0.0.0`);

async function create(t) {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  const run = (text, flags, env) => {
    writeFileSync(node.configPath, text);
    return runDaemon(['-config', node.configPath, ...flags], { env, timeout: 20000 });
  };
  return {
    cluster,
    node,
    run,
    plain: cluster.config(node),
    async refuses(text, pattern, env) {
      for (const flags of [['-check-config'], []]) {
        const { code, stderr } = await run(text, flags, env);
        assert.equal(code, 2, stderr);
        assert.match(stderr, pattern);
      }
    },
    async accepts(text, env) {
      const { code, stderr } = await run(text, ['-check-config'], env);
      assert.equal(code, 0, stderr);
    },
  };
}

// A running node with an admin.
async function createTeam(t) {
  const site = await create(t);
  const { cluster, node, plain } = site;
  writeFileSync(node.configPath, plain + accountsSection(cluster.dir));
  await cluster.ready(cluster.startNode(0));
  const admin = new Person(cluster.dir);
  await admin.login('ann', '-addr', node.grpc, '-invite-file', join(cluster.dir, 'setup-code'));
  return { ...site, admin };
}

async function assertFindsAccounts({ run, plain }) {
  const { code, stderr } = await run(plain, []);
  assert.equal(code, 1, stderr);
  assert.match(stderr, AUTH_CHOICES);
  assert.match(stderr, /has accounts/);
}

test('a port for clients beyond loopback needs auth.mode, from the file or the environment', async (t) => {
  const { plain, refuses, accepts } = await create(t);
  await accepts(plain);
  await accepts(`${plain}http: {probe_bind_addr: "0.0.0.0:1"}`);
  const open = opened(plain, 'grpc_bind_addr');
  for (const text of [open, opened(plain, 'health_bind_addr'), `${plain}irc: {bind_addr: "[::]:1"}`]) {
    await refuses(text, AUTH_CHOICES);
    await accepts(`${text}\nauth: {mode: off}`);
    await accepts(text, { RAFTOGRAM_AUTH__MODE: 'off' });
  }
  for (const empty of ['auth:', 'auth: {}', 'auth:\n  mode:']) await refuses(`${open}${empty}\n`, /auth\.mode/);
  await refuses(open, /auth\.mode/, { RAFTOGRAM_AUTH__MODE: '' });
  await refuses(plain, /RAFTOGRAM_IRC__BIND_ADDR: auth\.mode/, { RAFTOGRAM_IRC__BIND_ADDR: '0.0.0.0:1' });
});

test('a Raft port beyond loopback needs peer_tls.mode', async (t) => {
  const { plain, refuses, accepts, run } = await create(t);
  const open = opened(plain, 'raft_bind_addr');
  await refuses(open, /peer_tls\.mode: is missing.* required .* off /);
  await accepts(`${open}peer_tls: {mode: off}`);
  await accepts(open, { RAFTOGRAM_PEER_TLS__MODE: 'off' });
  assert.equal((await run(open, ['-check-config', '-isolated'])).code, 0, 'an isolated node binds loopback');
});

test('backups in a bucket need a key, or unencrypted: true', async (t) => {
  const { cluster, plain, refuses, accepts } = await create(t);
  const store = await MockS3.start();
  t.after(() => store.destroy());
  const withBucket = (keys) => `${plain}backups: ${JSON.stringify({ s3: bucketOf(store, 'backups/'), ...keys })}`;
  for (const keys of [{}, { unencrypted: false }]) {
    await refuses(withBucket(keys), /backups\.key_file: is missing.*backups\.unencrypted: true/);
  }
  await accepts(withBucket({ unencrypted: true }));
  await accepts(withBucket({}), { RAFTOGRAM_BACKUPS__UNENCRYPTED: 'true' });

  const folder = join(cluster.dir, 'cluster');
  const { stdout } = await new Person(cluster.dir).run(['init', folder, 'a=h', '-backup-s3', 's3://chat']);
  assert.match(stdout, /backup\.key.*lost without a copy/);
  await accepts(withBucket({ key_file: join(folder, 'a/backup.key') }));
});

test('single sign-on with another claim than roles needs a role_map', async (t) => {
  const { cluster, plain, refuses, accepts } = await create(t);
  const accounts = `${plain}http: {public_url: "https://chat.example.com/"}\n${accountsSection(cluster.dir)}`;
  const secret = saveSecret(cluster.dir, 'secret', 'secret');
  const oidc = `${accounts}  oidc: {issuer: "http://127.0.0.1:1", client_id: chat, client_secret_file: ${secret}}\n`;
  const choices = /auth\.role_map: is missing.*JWTs.*auth\.roles_claim: roles/;
  await refuses(`${oidc}  roles_claim: groups\n`, choices);
  await refuses(`${oidc}  role_map: {}\n`, choices, { RAFTOGRAM_AUTH__ROLES_CLAIM: 'groups' });
  await accepts(`${oidc}  roles_claim: groups\n  role_map: {staff: [member]}\n`);
  await accepts(oidc);
  await accepts(`${accounts}  roles_claim: groups\n`);
});

for (const signal of ['SIGTERM', 'SIGKILL']) {
  test(`a team's node does not start from a file without auth, after ${signal}`, async (t) => {
    const team = await createTeam(t);
    const { cluster, node, plain } = team;
    await node.process.stop(signal);
    await assertFindsAccounts(team);
    writeFileSync(node.configPath, `${plain}auth: {mode: off}`);
    await cluster.ready(cluster.startNode(0));
  });
}

test("a team's backup can be restored before anything is chosen, but not served", async (t) => {
  const { cluster, admin } = await createTeam(t);
  const backup = join(cluster.dir, 'backup');
  await admin.run(['backup', 'save', backup]);
  const site = await create(t);
  const { code, stderr } = await site.run(opened(site.plain, 'grpc_bind_addr'), ['-restore', backup]);
  assert.equal(code, 0, stderr);
  await assertFindsAccounts(site);
});

test("a reload does not open a team's node with a file without auth", async (t) => {
  const { node, plain } = await createTeam(t);
  writeFileSync(node.configPath, plain);
  node.process.signal('SIGHUP');
  await node.process.event('reload_refused', { reason: AUTH_CHOICES });
  assert.equal((await fetch(`http://${node.http}/status`)).status, 401);
});

test('a reload without auth.mode counts the ports that are bound, and not those of its file', async (t) => {
  const { cluster, node, plain } = await create(t);
  writeFileSync(node.configPath, opened(plain, 'grpc_bind_addr') + accountsSection(cluster.dir));
  await cluster.ready(cluster.startNode(0));
  writeFileSync(node.configPath, plain);
  node.process.signal('SIGHUP');
  await node.process.event('reload_refused', { reason: /auth\.mode: is missing.*0\.0\.0\.0/ });
});
