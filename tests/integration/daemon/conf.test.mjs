// The files under conf/ are right: configurations, unit, alert rules, dashboard.
// Long: it needs promtool, systemd and PyYAML.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { DAEMON, ROOT, runDaemon } from '../lib/cluster.mjs';
import { checkExample } from '../lib/examples.mjs';
import { ROOT_RUNS, needs, runs } from '../lib/needs.mjs';

const CONF = join(ROOT, 'conf');
const has = (program) => needs(runs(program, '--version'), `no ${program}`);
const configurations = readdirSync(CONF, { recursive: true }).map(String).filter((name) => /\.(yaml|dist)$/.test(name) && !name.startsWith('kubernetes/') && name !== 'roles.yaml');

test('every example is a valid configuration', async () => {
  assert.ok(configurations.length >= 7, configurations.join());
  for (const name of configurations) {
    const { code, stderr } = await checkExample(join(CONF, name));
    assert.equal(code, 0, `${name}: ${stderr}`);
  }
});

test('the examples of one cluster differ in what is one node\'s own, and in nothing else', () => {
  for (const folder of ['local', 'three-hosts']) {
    const peers = readdirSync(join(CONF, folder)).map((name) => {
      const text = readFileSync(join(CONF, folder, name), 'utf8');
      return { id: /node_id: (\S+)/.exec(text)[1], file: name, peers: text.slice(text.indexOf('  peers:')) };
    });
    assert.deepEqual(peers.map(({ file }) => file), peers.map(({ id }) => `${id}.yaml`));
    assert.equal(new Set(peers.map((node) => node.peers)).size, 1, folder);
  }
});

test('the example for three hosts has logins, TLS between nodes and backups', () => {
  const text = readFileSync(join(CONF, 'three-hosts/node1.yaml'), 'utf8');
  for (const pattern of [/^auth:\n  mode: required/m, /^peer_tls:\n  mode: required/m, /^backups:\n  dir: \//m]) assert.match(text, pattern);
});

// It wants to write below /run, which an ordinary user may only where systemd runs.
test('systemd takes the unit', needs(runs(...ROOT_RUNS, 'systemd-analyze', '--version'), 'no systemd-analyze, or not as root'), () => {
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-unit-'));
  const path = join(folder, 'raftogram.service');
  writeFileSync(path, readFileSync(join(CONF, 'raftogram.service'), 'utf8').replaceAll('/usr/local/bin/raftogram ', `${DAEMON} `));
  const [program, ...args] = [...ROOT_RUNS, 'systemd-analyze', 'verify', '--man=no', path];
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  rmSync(folder, { recursive: true });
  const ours = (stdout + stderr).split('\n').filter((line) => line.includes('raftogram'));
  assert.deepEqual({ status, ours }, { status: 0, ours: [] });
});

test('the unit lets the node write backups, but never names their folder, which systemd would wait for', () => {
  const unit = readFileSync(join(CONF, 'raftogram.service'), 'utf8').replace(/^#.*/gm, '');
  assert.match(unit, /^ReadWritePaths=\/var\/lib$/m);
  assert.doesNotMatch(unit + readFileSync(join(ROOT, 'debian/raftogram.tmpfiles'), 'utf8'), /raftogram-backups/);
});

test('the unit bounds the memory, with room for limits.memory, the node itself and the decoder of previews', () => {
  const bytes = (text) => Number(/^\d+/.exec(text)[0]) * { K: 2 ** 10, M: 2 ** 20, G: 2 ** 30 }[/[KMG]/.exec(text)[0]];
  const [, most] = /^MemoryMax=(\S+)$/m.exec(readFileSync(join(CONF, 'raftogram.service'), 'utf8'));
  const [, clients] = /^ *memory: (\S+)/m.exec(readFileSync(join(CONF, 'config.yaml.dist'), 'utf8'));
  assert.ok(bytes(most) >= bytes(clients) + 2 ** 30 + bytes('512M'), `${most} for ${clients}`);
});

test('Prometheus takes the alert rules', has('promtool'), () => {
  const { status, stdout, stderr } = spawnSync('promtool', ['check', 'rules', join(CONF, 'prometheus-alerts.yml')], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
});

// `series` maps each series to its values, one a minute.
function testAlerts(series, expectations) {
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-alert-'));
  const path = join(folder, 'test.yml');
  writeFileSync(path, JSON.stringify({ rule_files: [join(CONF, 'prometheus-alerts.yml')], evaluation_interval: '1m', tests: [{ interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })), ...expectations }] }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', path], { encoding: 'utf8' });
  rmSync(folder, { recursive: true });
  assert.equal(status, 0, stdout + stderr);
}

test('an alert fires when nodes hold different contents', has('promtool'), () => {
  const alert = { exp_labels: { severity: 'page', instance: 'node2:8080' }, exp_annotations: {
    summary: 'node2:8080 and another node hold different contents',
    description: 'Run `raftogramctl verify`, save a backup from each node, and empty the one that differs from the others.\n' } };
  testAlerts({ 'raftogram_state_differs{instance="node2:8080"}': '0 1 1' }, {
    alert_rule_test: [{ eval_time: '0m', alertname: 'RaftogramStateDiffers', exp_alerts: [] },
      { eval_time: '1m', alertname: 'RaftogramStateDiffers', exp_alerts: [alert] }] });
});

test('a read replica that is down, not ready or full pages nobody, and a voter does', has('promtool'), () => {
  const series = {};
  for (const [kind, flag] of [['voter', 0], ['replica', 1]]) {
    const add = (state, values) => {
      for (const [name, value] of Object.entries(values)) series[`${name}{job="raftogram",instance="${state}-${kind}"}`] = value;
    };
    add('dead', { up: '1 0x30', raftogram_replica: `${flag} stale` });
    add('unready', { up: '1x30', raftogram_replica: `${flag}x30`, raftogram_is_ready: '0x30' });
    add('full', { up: '1x30', raftogram_replica: `${flag}x30`, raftogram_store_full: '1x30' });
    add('well', { up: '1x30', raftogram_replica: `${flag}x30`, raftogram_is_ready: '1x30' });
  }
  const firing = [['NodeDown', 'dead-voter'], ['NotReady', 'unready-voter'], ['DiskFull', 'full-voter'],
    ...['dead', 'unready', 'full'].map((state) => ['ReplicaDown', `${state}-replica`])];
  testAlerts(series, { promql_expr_test: [{ expr: 'sum by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: '30m',
    exp_samples: firing.map(([name, instance]) => ({ labels: `{alertname="Raftogram${name}",instance="${instance}"}`, value: 1 })) }] });
});

test('alerts fire for a nearly used quota and a stuck index, but not for files that are off or a rebuild', has('promtool'), () => {
  const firing = ['alertname="RaftogramFileQuotaNearlyUsed",job="full"', 'alertname="RaftogramSearchBehind",job="stuck"',
    'alertname="RaftogramSearchPaused",job="stuck"'];
  testAlerts({
    'raftogram_files_bytes{job="full"}': '95x20',
    'raftogram_files_quota_bytes{job="full"}': '100x20',
    'raftogram_files_bytes{job="half"}': '50x20',
    'raftogram_files_quota_bytes{job="half"}': '100x20',
    'raftogram_files_bytes{job="off"}': '95x20',
    'raftogram_files_quota_bytes{job="off"}': '0x20',
    'raftogram_search_lag_messages{job="stuck"}': '20000x20',
    'raftogram_search_paused{job="stuck"}': '1x20',
    'raftogram_search_lag_messages{job="rebuilding"}': '90000000-2000000x20',
    'raftogram_search_paused{job="rebuilding"}': '0x20',
  }, { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '20m',
    exp_samples: firing.map((labels) => ({ labels: `{${labels}}`, value: 1 })) }] });
});

test('alerts fire for backups that fail, are old or are not pruned, but not without a schedule', has('promtool'), () => {
  const firing = ['alertname="RaftogramBackupFailing",job="failing"', 'alertname="RaftogramBackupTooOld",job="old"',
    'alertname="RaftogramBackupTooOld",job="future"', 'alertname="RaftogramBackupsNotOwned",job="copy"'];
  testAlerts({
    'raftogram_backup_failing{job="failing"}': '0x57 1x3',
    'raftogram_backup_failing{job="recovered"}': '1x57 0x3',
    'raftogram_backup_last_success_timestamp_seconds{job="old"}': '60x60',
    'raftogram_backup_interval_seconds{job="old"}': '600x60',
    'raftogram_backup_last_success_timestamp_seconds{job="future"}': '86400x60',
    'raftogram_backup_interval_seconds{job="future"}': '600x60',
    'raftogram_backup_last_success_timestamp_seconds{job="daily"}': '60x60',
    'raftogram_backup_interval_seconds{job="daily"}': '86400x60',
    'raftogram_backup_last_success_timestamp_seconds{job="off"}': '0x60',
    'raftogram_backup_interval_seconds{job="off"}': '0x60',
    'raftogram_backup_unowned{job="copy"}': '1x60',
  }, { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '60m',
    exp_samples: firing.map((labels) => ({ labels: `{${labels}}`, value: 1 })) }] });
});

test('alerts fire for backups that stay damaged, go unverified or have two histories', has('promtool'), () => {
  const verified = (job, last, interval, start = 0) => ({
    [`raftogram_backup_last_verified_timestamp_seconds{job="${job}"}`]: `${last}x60`,
    [`raftogram_backup_verify_interval_seconds{job="${job}"}`]: `${interval}x60`,
    [`process_start_time_seconds{job="${job}"}`]: `${start}x60`,
  });
  const firing = { damaged: 'BackupDamaged', stale: 'BackupsNotVerified', never: 'BackupsNotVerified', copied: 'BackupHistoriesDiffer' };
  testAlerts({
    'raftogram_backup_damaged{job="damaged"}': '0x40 2x20',
    'raftogram_backup_damaged{job="repairing"}': '0x55 6x5',
    'raftogram_backup_histories{job="copied"}': '1x50 2x10',
    'raftogram_backup_histories{job="alone"}': '1x60',
    ...verified('stale', 60, 600, 3000), ...verified('never', 0, 600), ...verified('new', 0, 600, 3000),
    ...verified('recent', 3000, 600), ...verified('off', 0, 0),
  }, { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '60m',
    exp_samples: Object.entries(firing).map(([job, name]) => ({ labels: `{alertname="Raftogram${name}",job="${job}"}`, value: 1 })) }] });
});

test('alerts fire for hooks that fail, fall behind or skip messages, but not for one that catches up', has('promtool'), () => {
  const firing = ['alertname="RaftogramHooksFailing",job="dead"', 'alertname="RaftogramHookBehind",job="slow"',
    'alertname="RaftogramHookLostMessages",job="rejected"', 'alertname="RaftogramHookLostMessages",job="trimmed"'];
  testAlerts({
    'raftogram_hooks_failing{job="dead",instance="old-leader"}': '1x9 0x10',
    'raftogram_hooks_failing{job="dead",instance="new-leader"}': '0x9 1x10',
    'raftogram_hooks_failing{job="brief"}': '0x15 1x4',
    'raftogram_hook_lag_messages{job="slow"}': '2000+100x20',
    'raftogram_hook_lag_messages{job="recovering"}': '90000-2000x20',
    'raftogram_hook_skipped_messages_total{job="rejected"}': '0x10 1x9',
    'raftogram_hook_trimmed_messages_total{job="rejected"}': '0x20',
    'raftogram_hook_skipped_messages_total{job="trimmed"}': '0x20',
    'raftogram_hook_trimmed_messages_total{job="trimmed"}': '0x10 50x9',
    'raftogram_hook_skipped_messages_total{job="long-ago"}': '3x20',
    'raftogram_hook_trimmed_messages_total{job="long-ago"}': '7x20',
  }, { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '20m',
    exp_samples: firing.map((labels) => ({ labels: `{${labels}}`, value: 1 })) }] });
});

test('one alert fires for settings that stay different, but none during a rolling change', has('promtool'), () => {
  testAlerts({
    'raftogram_config_keys_differing{job="left",instance="a"}': '2x40',
    'raftogram_config_keys_differing{job="left",instance="b"}': '2x40',
    'raftogram_config_keys_differing{job="rolling",instance="a"}': '0x20 1x20',
  }, { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '35m',
    exp_samples: [{ labels: '{alertname="RaftogramSettingsDiffer",job="left"}', value: 1 }] }] });
});

test('an alert fires for as long as a node rejects its files', has('promtool'), () => {
  testAlerts({
    'raftogram_file_reload_rejected{job="broken"}': '0 1x120',
    'raftogram_file_reloads_failed_total{job="broken"}': '0 1x120',
    'raftogram_file_reload_rejected{job="fixed"}': '0x100 1 0x20',
    'raftogram_file_reloads_failed_total{job="fixed"}': '0x100 1x21',
  }, { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '120m',
    exp_samples: [{ labels: '{alertname="RaftogramReloadFailed",job="broken"}', value: 1 }] }] });
});

test('one alert fires for an upgrade that stays unfinished', has('promtool'), () => {
  testAlerts({
    'raftogram_upgrade_unfinished{job="left",instance="a"}': '1x70',
    'raftogram_upgrade_unfinished{job="left",instance="b"}': '1x70',
    'raftogram_upgrade_unfinished{job="recent",instance="a"}': '0x50 1x20',
  }, { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '70m',
    exp_samples: [{ labels: '{alertname="RaftogramUpgradeUnfinished",job="left"}', value: 1 }] }] });
});

test('an alert fires for a job that keeps failing, but not for a single failure', has('promtool'), () => {
  testAlerts({
    'raftogram_job_failures_total{name="retention"}': '0+12x30',
    'raftogram_job_failures_total{name="verify"}': '0x12 1x18',
  }, { promql_expr_test: [{ expr: 'sum by (alertname, name) (ALERTS{alertstate="firing"})', eval_time: '20m',
    exp_samples: [{ labels: '{alertname="RaftogramJobFailing",name="retention"}', value: 1 }] }] });
});

test('alerts fire for ACME orders that keep failing, but not for a retry or a short-lived certificate', has('promtool'), () => {
  const firing = ['alertname="RaftogramAcmeFailing",job="first"', 'alertname="RaftogramAcmeFailing",job="late"',
    'alertname="RaftogramAcmeCertificateExpires",job="late"'];
  const jobs = { first: ['1x70', 0], late: ['1x70', 50000], retry: ['0x65 1x4', 9000000], short: ['0x70', 50000] };
  testAlerts(Object.fromEntries(Object.entries(jobs).flatMap(([job, [failures, expiry]]) => [[`raftogram_acme_failures{job="${job}"}`, failures],
    [`raftogram_acme_certificate_expiry_timestamp_seconds{job="${job}"}`, `${expiry}x70`]])),
  { promql_expr_test: [{ expr: 'sum by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: '70m',
    exp_samples: firing.map((labels) => ({ labels: `{${labels}}`, value: 1 })) }] });
});

test('Prometheus takes every query of the dashboard', has('promtool'), () => {
  const { panels } = JSON.parse(readFileSync(join(CONF, 'grafana-dashboard.json'), 'utf8'));
  const rules = panels.flatMap(({ targets = [] }) => targets).map(({ expr }, i) => ({ record: `query:${i}`,
    expr: expr.replaceAll('$__rate_interval', '5m').replaceAll(/\$(job|instance)/g, '.*') }));
  assert.ok(rules.length > 20);
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-rules-'));
  const path = join(folder, 'rules.yml');
  writeFileSync(path, JSON.stringify({ groups: [{ name: 'dashboard', rules }] }));
  const { status, stdout, stderr } = spawnSync('promtool', ['check', 'rules', path], { encoding: 'utf8' });
  rmSync(folder, { recursive: true });
  assert.equal(status, 0, stdout + stderr);
});

test('the dashboard is JSON, and its panels do not overlap', () => {
  const { panels } = JSON.parse(readFileSync(join(CONF, 'grafana-dashboard.json'), 'utf8'));
  assert.equal(new Set(panels.map((panel) => panel.id)).size, panels.length);
  const taken = new Set();
  for (const { title, gridPos: { x, y, w, h } } of panels) {
    assert.ok(x + w <= 24, title);
    for (let column = x; column < x + w; column++) {
      for (let line = y; line < y + h; line++) {
        assert.ok(!taken.has(`${column},${line}`), title);
        taken.add(`${column},${line}`);
      }
    }
  }
});

const readYaml = (path) => JSON.parse(spawnSync('python3', ['-c',
  'import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))', path], { encoding: 'utf8' }).stdout);

test('compose.demo.yaml and the file of the image configure three nodes of one cluster, which Prometheus may ask', needs(runs('python3', '-c', 'import yaml'), 'no PyYAML'), async () => {
  const { services } = readYaml(join(ROOT, 'compose.demo.yaml'));
  const [{ static_configs: [{ targets }] }] = readYaml(join(CONF, 'container/prometheus.yml')).scrape_configs;
  const image = join(CONF, 'container/config.yml');
  const nodes = Object.entries(services).filter(([, service]) => service.environment?.RAFTOGRAM_CLUSTER__NODE_ID);
  assert.deepEqual(nodes.map(([name]) => `${name}:8080`), targets);
  for (const [name, { environment, ports }] of nodes) {
    const told = environment.RAFTOGRAM_CLUSTER__PEERS.match(`node_id: ${name},.*?grpc_addr: "(.*?)", http_addr: "(.*?)"`);
    assert.deepEqual(ports.slice(0, 3), [`${told[2]}:8080`, `${told[2]}:8080/udp`, `${told[1]}:9000`], 'clients are told the published ports');
    assert.deepEqual(ports.slice(3), [`127.0.0.1:${6666 + Number(name.at(-1))}:${environment.RAFTOGRAM_IRC__BIND_ADDR.split(':')[1]}`]);
    assert.equal(environment.RAFTOGRAM_CLUSTER__NODE_ID, name);
    assert.ok(environment.RAFTOGRAM_HTTP__ALLOWED_HOSTS.includes(name));
    const { code, stderr } = await runDaemon(['-config', image, '-check-config'], { env: environment });
    assert.equal(code, 0, `${name}: ${stderr}`);
    for (const key of ['AUTH', 'PEER_TLS']) {
      const { [`RAFTOGRAM_${key}__MODE`]: mode, ...env } = environment;
      const bare = await runDaemon(['-config', image, '-check-config'], { env });
      assert.deepEqual([mode, bare.code], ['off', 2], 'the image itself is not open');
    }
  }
  for (const service of Object.values(services)) {
    for (const [path] of service.volumes.map((volume) => volume.split(':')).filter(([from]) => from.startsWith('./'))) {
      assert.ok(existsSync(join(ROOT, path)), path);
    }
  }
  const { code, stderr } = await runDaemon(['-config', image, '-check-config']);
  assert.deepEqual([code, /cluster\.node_id: is missing/.test(stderr)], [2, true], stderr);
});
