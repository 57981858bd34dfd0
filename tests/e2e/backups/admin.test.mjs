// The admin's area takes a backup, and shows their age, their place and what is wrong with them.
// Long: it opens a browser.
import assert from 'node:assert/strict';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { backupHealthOf } from '../../../web/backups/backup_health.js';
import { runDaemon, until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, WITHOUT_WORKER } from '../lib/browser.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

test('the words give the age, and say when there are no backups', () => {
  const status = { destination: 's3://b/', lastSuccessUnixMs: '60000', everyMs: '3600000', error: '' };
  assert.deepEqual(backupHealthOf(status, 360000), {
    sign: '',
    isFailing: false,
    text: 'The last good backup was 5\u00a0min ago. They run every 1\u00a0h.',
    verification: '',
    destination: 'Backups are kept in the storage bucket “b”. They are not encrypted.',
    warnings: [],
  });
  assert.match(
    backupHealthOf({ ...status, lastSuccessUnixMs: '0', isRunning: true }, 0).text,
    /no backup yet. One is running/,
  );
  assert.match(
    backupHealthOf({ ...status, lastSuccessUnixMs: '86400000' }, 0).text,
    /^The last backup is dated in the future/,
  );
  assert.match(backupHealthOf(undefined, 0).text, /^No automatic backups/);
});

test('the words give the verification and the encryption, and damage or a second history raise the sign', () => {
  const of = (more) =>
    backupHealthOf(
      {
        destination: 's3://b/chat/',
        lastSuccessUnixMs: '1',
        everyMs: '1000',
        error: '',
        verifyEveryMs: '604800000',
        lastVerifiedUnixMs: '60000',
        ...more,
      },
      360000,
    );
  assert.match(of({}).verification, /verification was 5\smin ago.* every 7\sd\./);
  assert.match(
    of({ verifyEveryMs: '0', lastVerifiedUnixMs: '0' }).verification,
    /no complete verification yet.*turned off/,
  );
  assert.match(of({ isEncrypted: true }).destination, /bucket “b”, under “chat\/”\. They are encrypted/);
  const damaged = of({ damagedCount: 2, isOnDataDisk: true });
  assert.equal(damaged.sign, 'Backups damaged');
  assert.match(damaged.warnings[0], /^2 backups are damaged/);
  assert.match(damaged.text, /last intact backup/);
  assert.match(of({ damagedCount: 2, lastSuccessUnixMs: '0' }).text, /no intact backup/);
  const copied = of({ histories: [{ host: 'chat1' }, { host: '' }] });
  assert.equal(copied.sign, 'Backups conflict');
  assert.match(copied.warnings[0], /^2 copies.*an unknown server, chat1/);
});

test('an admin takes a backup, and sees a failure also in the sidebar', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-backups-'));
  const dir = join(folder, 'backups');
  const [browser, team] = await Promise.all([launch(), Team.start(1, { extra: `backups: {dir: ${dir}, every: 1h}` })]);
  t.after(async () => {
    await Promise.all([browser.close(), team.stop()]);
    rmSync(folder, { recursive: true });
  });
  const root = await team.register(SETUP_CODE, 'root');
  await root.call('TakeBackup', {});
  await root.call('CreateChannel', { channelId: 'general' }, { retry: true });
  const page = await team.open(browser, root, '#general', WITHOUT_WORKER);
  const see = (selector, hasText) => page.locator(selector, { hasText }).waitFor();
  await openAdmin(page, 'Servers');
  await root.call('CreateChannel', { channelId: 'new' });
  const backUp = () => page.getByRole('button', { name: 'Back up now' }).click();
  await backUp();
  await see('#backup-form', 'The backup is complete.');
  await see('#backups-destination', `folder “${dir}”`);
  await see('#backups-verification', 'complete verification');
  await see('#backups-summary', /The last good backup was \d+\ss ago/);
  await see('#backups-warnings:not(.is-urgent)', 'same disk');

  renameSync(dir, `${dir}.away`);
  writeFileSync(dir, '');
  await assert.rejects(root.call('TakeBackup', {}));
  await see('#backups-warnings.is-urgent', 'Backups are failing');
  assert.equal(await page.textContent('#backup-form .form-result'), '');
  await backUp();
  await see('#backup-form', 'The backup has failed.');
  await see('#backups-warnings.is-urgent', /Backups are failing.*backups/);
  assert.equal(await page.textContent('#cluster-sign'), 'Backups failing');
  assert.deepEqual(await findings(page, '#admin-page'), []);

  rmSync(dir);
  renameSync(`${dir}.away`, dir);
  await root.call('TakeBackup', {});
  await page.locator('#backup-form .form-error').waitFor({ state: 'hidden' });
  assertNoComplaints(page);
});

test('the overview names the other nodes whose backups fail, and one that hangs', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-backups-'));
  const extra = ({ id }) => `backups: {dir: ${join(folder, id)}, every: 1s}`;
  const [browser, team] = await Promise.all([launch(), Team.start(3, { extra })]);
  t.after(async () => {
    await Promise.all([browser.close(), team.stop()]);
    rmSync(folder, { recursive: true });
  });
  const [own, ...others] = team.cluster.nodes;
  const root = await team.register(SETUP_CODE, 'root');
  await until('a backup on each node', async () => {
    const { backups, peerReports } = await root.call('Status', {}, { retry: true });
    const all = [backups, ...peerReports.map((report) => report.backups)];
    return all.filter(({ lastSuccessUnixMs }) => lastSuccessUnixMs > 0).length === 3;
  });
  for (const { id } of others) {
    renameSync(join(folder, id), join(folder, `${id}.away`));
    writeFileSync(join(folder, id), '');
  }
  await root.call('CreateChannel', { channelId: 'general' }, { retry: true });
  const page = await team.open(browser, root, '#/admin/overview', WITHOUT_WORKER);
  const see = (selector, hasText) => page.locator(selector, { hasText }).waitFor();
  for (const { id } of others) await see('#check-backups p', new RegExp(`${id}.*Backups are failing`));
  assert.doesNotMatch(await page.textContent('#check-backups'), new RegExp(`${own.id}: Backups are failing`));
  assert.equal(await page.textContent('#cluster-sign'), 'Backups failing');
  await see('#check-certificates', 'Fine');
  await checkScreen(page, 'admin-overview-nodes');

  others[1].process.signal('SIGSTOP');
  try {
    await see('#check-certificates', new RegExp(`Partly checked.*Could not be checked: ${others[1].id}`));
  } finally {
    others[1].process.signal('SIGCONT');
  }
});

test('after a restore, the overview says until when retention deletes nothing', async (t) => {
  const [browser, team] = await Promise.all([launch(), Team.start(1)]);
  t.after(() => Promise.all([browser.close(), team.stop()]));
  const { cluster } = team;
  const [node] = cluster.nodes;
  const file = join(cluster.dir, 'salvaged');
  const root = await team.register(SETUP_CODE, 'root');
  await root.call('CreateChannel', { channelId: 'general' }, { retry: true });
  await cluster.stopNode(0);
  assert.equal((await runDaemon(['-config', node.configPath, '-salvage', file])).code, 0);
  rmSync(node.dataDir, { recursive: true });
  assert.equal((await runDaemon(['-config', node.configPath, '-restore', file, '-keep-credentials'])).code, 0);
  cluster.startAll();
  await cluster.ready(node);
  const page = await team.open(browser, root, '#general', WITHOUT_WORKER);
  await openAdmin(page, 'Overview');
  await page.locator('#check-retention', { hasText: /Paused.*retention deletes nothing until/ }).waitFor();
  await page.click('#check-retention a');
  await page.locator('#retention-paused').waitFor();
  assertNoComplaints(page);
});
