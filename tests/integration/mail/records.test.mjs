// Mail's records in an export, the log's dump, a salvage and a restore.
// Long: restarts a node twice.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, outcomeOf } from '../lib/accounts.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { HTTP_SECTION } from './mailing.mjs';

const [OLD, NEW] = ['old@example.com', 'new@example.com'];

test('no copy has a code, and a restore keeps the links only with -keep-credentials', needsRelay(), async (t) => {
  const relay = await Relay.start();
  const team = await Team.create({ size: 1, extra: `${HTTP_SECTION}${relay.section()}` });
  t.after(() => Promise.all([team.destroy(), relay.stop()]));
  const { cluster } = await team.start();
  const [node] = cluster.nodes;
  const ann = await team.join('ann');
  const askFor = async (email) => {
    await team.call(ann, 'SetEmail', { email, password: PASSWORD });
    return codeIn(await relay.next(email), 'confirm');
  };
  const failures = async () => (await team.call(team.operator, 'GetMailStatus')).failures;
  await team.call({}, 'ConfirmEmail', { code: await askFor(OLD) });
  const confirmation = await askFor(NEW);
  await team.call({}, 'RequestPasswordReset', { login: OLD });
  const reset = codeIn(await relay.next(OLD), 'invite');
  await team.invite({ userId: 'ann', email: 'third@example.com' });
  await relay.rule({ at: 'RCPT', reply: '550 unknown', times: 1 });
  await outcomeOf(team.connect(node, team.root, 'TestMail', { email: OLD }));
  await until('the failure', async () => (await failures()).length > 0);
  await cluster.stopNode(0);

  const backup = join(cluster.dir, 'backup');
  const daemon = async (...flags) => {
    const { code, stdout, stderr } = await runDaemon(flags);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const dump = await daemon('-dump-log', node.dataDir);
  assert.match(dump, /operation=request_reset/);
  assert.doesNotMatch(dump, /example\.com|argon2/);
  await daemon('-config', node.configPath, '-salvage', backup);
  await ctl(['backup', 'verify', backup]);
  const { stdout: exported } = await ctl(['backup', 'export', backup, '-all']);
  assert.match(exported, /^{"type":"unconfirmedAddress","userId":"ann","email":"new@example.com","expiresMs":"\d+"}$/m);
  assert.match(exported, /^{"type":"failedMail",.*550 unknown"}$/m);
  for (const code of [reset, confirmation])
    assert.ok(!(dump + exported + node.process.stderr).includes(code.slice(0, 20)));

  const restore = async (...flags) => {
    cluster.closeClients();
    rmSync(node.dataDir, { recursive: true });
    await daemon('-config', node.configPath, '-restore', backup, ...flags);
    cluster.startAll();
    await cluster.leader();
    await cluster.ready(node);
  };
  const confirm = () => outcomeOf(team.call({}, 'ConfirmEmail', { code: confirmation }));
  await restore();
  assert.deepEqual(
    [await confirm(), await outcomeOf(team.call({}, 'Register', { code: reset, password: PASSWORD }))],
    Array(2).fill('PERMISSION_DENIED INVITE_INVALID'),
  );
  assert.equal((await team.call({}, 'Login', { userId: OLD, password: PASSWORD })).user.isEmailConfirmed, true);
  assert.equal((await failures()).length, 1);
  await cluster.stopNode(0);
  await restore('-keep-credentials');
  assert.equal(await confirm(), 'OK');
});
