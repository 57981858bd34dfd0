// The texts of the admin's page that need no browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { linkTable } from '../../../web/admin/link_table.js';
import {
  checkBackups,
  checkCertificates,
  checkMail,
  checkProvisioning,
  checkServers,
  checkUpgrade,
} from '../../../web/admin/overview_checks.js';
import { peopleCsv } from '../../../web/admin/people_csv.js';
import { wordsOf } from '../../../web/admin_events/event_words.js';

test('a name in the table of links can neither be a formula nor begin another cell or row', () => {
  const names = ['=1+1', ' @SUM(A1)', '＋1', '"=1', 'Ann\t=1\nbob', 'Zoë-Ann'];
  const [, ...lines] = linkTable(names.map((displayName) => ({ userId: 'ann', displayName, link: 'L' }))).split('\n');
  assert.deepEqual(
    lines,
    ["'=1+1", "'@SUM(A1)", "'＋1", '\'"=1', 'Ann =1 bob', 'Zoë-Ann'].map((cell) => `ann\t${cell}\t\tL`),
  );
});

test('no cell of the CSV file is a formula, also where a spreadsheet splits at semicolons', () => {
  const cases = [
    ['=1+1', `"'=1+1"`],
    [' \t\r\n-1', `"'-1"`],
    ['\u200b+1', /^"'\u200b?\+1"$/],
    ['＠SUM(A1)', `"'＠SUM(A1)"`],
    ['Ann;=1', `"Ann;'=1"`],
    ['Ann; "@x', `"Ann;' ""@x"`],
    ['Ann\r\n=1', '"Ann =1"'],
    ['Doe, "Zoë"-Ann', '"Doe, ""Zoë""-Ann"'],
  ];
  const text = peopleCsv(cases.map(([displayName]) => ({ userId: 'ann', displayName, roles: [] })));
  const [head, ...lines] = text.trimEnd().split('\r\n');
  assert.match(head, /^\ufeffuser,name,email,/);
  assert.equal(lines.length, cases.length);
  for (const [i, [, expected]] of cases.entries()) {
    const [, cell] = /^"ann",(.*),"","member"/.exec(lines[i]);
    (expected instanceof RegExp ? assert.match : assert.equal)(cell, expected);
  }
});

test('the overview calls nothing fine that it could not check', () => {
  const silent = { health: null, nodes: null, isUpgradeUnfinished: false };
  for (const check of [checkServers, checkBackups, checkCertificates, checkUpgrade])
    assert.equal(check(silent).state, 'unknown', check.name);

  const nowMs = 100 * 86400000;
  const working = { isEnabled: true, lastSuccessUnixMs: String(nowMs), errors: [], missingNodeIds: [] };
  const provisioning = (status) => checkProvisioning({ ...working, ...status }, nowMs).state;
  assert.equal(provisioning({}), 'good');
  assert.equal(provisioning({ isEnabled: false }), 'off');
  assert.equal(provisioning({ lastSuccessUnixMs: '0' }), 'unknown');
  assert.equal(provisioning({ missingNodeIds: ['node2'] }), 'partial');
  assert.equal(provisioning({ errors: [{ unixMs: String(nowMs - 1000) }] }), 'urgent');
  assert.equal(provisioning({ errors: [{ unixMs: '2000' }] }), 'good');
  assert.equal(provisioning({ errors: [{ unixMs: '2000' }], lastSuccessUnixMs: '1000' }), 'urgent');
});

const BACKUPS = { destination: '/backups', series: 's', lastSuccessUnixMs: '1000', everyMs: '1000', error: '' };

// What the page knows when node1 is fine, and the others differ from it as given.
function polled(others, silentIds = []) {
  const fine = { version: '1.0.0', hasQuorum: true, backups: BACKUPS, warnings: [] };
  const reports = [{}, ...others].map((report, i) => ({ ...fine, nodeId: `node${i + 1}`, ...report }));
  return { health: { sign: '', text: 'Running.' }, nodes: { reports, silentIds, atMs: 2000 } };
}

test('each line of the overview names the other node that has a problem, or could not be checked', () => {
  for (const [check, report] of [
    [checkServers, { warnings: ['DISK FULL: free or add space'] }],
    [checkServers, { hasQuorum: false }],
    [checkServers, { isBucketUnowned: true }],
    [checkBackups, { backups: { ...BACKUPS, error: 'cannot write' } }],
    [checkBackups, { backups: { ...BACKUPS, damagedCount: 1 } }],
    [checkBackups, { backups: { ...BACKUPS, lastSuccessUnixMs: '0' } }],
    [checkCertificates, { warnings: ['CERTIFICATE EXPIRES 2027-01-09: renew tls.cert_file'] }],
    [checkCertificates, { acme: { expiresUnixMs: '1900000000000', failures: 1, error: 'refused' } }],
    [checkUpgrade, { version: '1.0.1' }],
  ]) {
    const { state, texts } = check(polled([{}, report]));
    assert.equal(state, 'urgent', JSON.stringify(report));
    assert.match(texts.join(), /node3/);
    assert.equal(check(polled([{}, {}])).state, 'good');
    const partial = check(polled([{}], ['node3']));
    assert.deepEqual([partial.state, partial.texts.at(-1)], ['partial', 'Could not be checked: node3.']);
  }
  assert.match(checkServers(polled([{ missingObjectCount: '2' }])).texts.join(), /2 files are missing/);
});

test('a node needs no backups of its own, and one that shares a bucket may learn of a backup late', () => {
  assert.equal(checkBackups(polled([{ backups: undefined }])).state, 'good');
  const shared = { ...BACKUPS, destination: 's3://b/' };
  const late = { ...shared, lastSuccessUnixMs: '0' };
  assert.equal(checkBackups(polled([{ backups: shared }, { backups: late }])).state, 'good');
  assert.equal(checkBackups(polled([{ backups: shared }, { backups: { ...late, series: 'other' } }])).state, 'urgent');
});

test('a failed mail needs the admin for a day, and until another is accepted', () => {
  const dayMs = 86400000;
  const state = (failedDay, sentDay) =>
    checkMail({ failures: [{ unixMs: failedDay * dayMs, error: '' }], lastSentUnixMs: sentDay * dayMs }, 10 * dayMs)
      .state;
  assert.deepEqual([state(9.5, 9.9), state(5, 4), state(5, 6)], ['urgent', 'urgent', 'good']);
  assert.equal(checkMail({ failures: [], lastSentUnixMs: '0' }, dayMs).state, 'unknown');
});

test('every event in the manual has a sentence', () => {
  const manual = readFileSync(new URL('../../../docs/admin/admin-events.md', import.meta.url), 'utf8');
  const methods = manual.match(/^\| target \| methods \|\n(?:\|.*\n)+/m)[0].match(/(?<=`)\w+(?=`)/g);
  assert.deepEqual(
    methods.filter((method) => wordsOf({ actorId: 'ann', method, target: 'x' }).kind === 'none'),
    [],
  );
});

test('an event of a later release is shown with its method and target', () => {
  const { kind, sentence } = wordsOf({ actorId: 'ann', method: 'constructor', target: 'x' });
  assert.deepEqual([kind, sentence({ actor: 'Ann' }).join('')], ['none', 'Ann called constructor for x']);
});

test('an event with a detail says which change was made', () => {
  const say = (method, detail) =>
    wordsOf({ actorId: 'ann', method, target: 'x', detail })
      .sentence({ actor: 'Ann', name: 'Bob', channel: '#x' })
      .join('');
  assert.deepEqual(
    [
      say('SetDisabled', 'enabled'),
      say('CreateInvite', 'claim'),
      say('CreateInvite', 'roles=admin,member'),
      say('UpdateChannel', 'maxAgeMs=86400000'),
    ],
    [
      'Ann enabled Bob',
      'Ann created a claim link for Bob',
      'Ann created an invite (roles: admin, member)',
      'Ann shortened the retention of #x (at most 1 day)',
    ],
  );
});
