// raftogramctl import: exports whose text is not UTF-8.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { BUILD, ROOT } from '../lib/cluster.mjs';
import { Target, said, skipped, writeMattermost } from '../lib/imports.mjs';

const DAY = 86400;
const MATTERMOST = { format: 'mattermost' };

let target;

before(async () => {
  target = await Target.start({ size: 1, extra: 'files: {quota: 64MiB}' });
});
after(() => target?.stop());

const latin1 = (...messages) => Buffer.from(JSON.stringify(messages), 'latin1');
const utf16 = (...messages) => Buffer.from(`\ufeff${JSON.stringify(messages)}`, 'utf16le');

const state = async () => [
  (await target.call('ListUsers', {})).users.map(({ userId }) => userId),
  (await target.call('ListChannels', {})).channels.map(({ channelId, lastSequence }) => [channelId, lastSequence]),
];

// Runs the command that the refusal prints.
function convert(stderr, folder, encoding) {
  const lines = stderr.split('\n').filter((line) => line.startsWith('  '));
  execFileSync('sh', ['-c', lines.join('\n').replace('WINDOWS-1252', encoding)], { cwd: folder });
}

function answerOnTerminal(path, reply) {
  const command = [join(BUILD, 'raftogramctl'), 'import', 'slack', path, ...target.flags()];
  const replies = JSON.stringify([['(yes/no)', reply]]);
  const terminal = join(ROOT, 'tests/integration/lib/terminal.py');
  return JSON.parse(spawnSync('python3', [terminal, replies, ...command], { encoding: 'utf8' }).stdout);
}

function mattermostOf(team, encoding, ...later) {
  const members = ['josé', 'ann'];
  const posts = [['josé', 0, 'first'], ['ann', 1, 'second'], ...later];
  const path = writeMattermost(target.dir, team, { josé: 'jose@a', renée: {}, ann: { first_name: 'Änn' } }, [
    { name: 'café', type: 'O', members, posts },
    { members, posts: [['josé', 0, 'direct']] },
  ]);
  const file = join(path, 'import.jsonl');
  writeFileSync(file, Buffer.from(readFileSync(file, 'utf8'), encoding));
  return path;
}

test('an export in a code page writes nothing, and the printed command converts just those files', async () => {
  const attachment = Buffer.from('"\xb3"', 'latin1');
  const path = target.slack({
    users: ['pia'],
    channels: { polish: { messages: [said('pia', 0, 'żółw')] } },
    files: {
      'polish/2020-09-14.json': latin1(said('pia', DAY, 'plain'), said('pia', DAY + 1, 'Micha\xb3')),
      'polish/2020-09-15.json': latin1(said('pia', 2 * DAY, '\xa3\xf3d\x9f'), said('pia', 2 * DAY + 1, '\xb9')),
      'polish/2020-09-16.json': utf16(said('pia', 3 * DAY, 'gęś 😀')),
      '__uploads/FDATA/data.json': attachment,
    },
  });
  const empty = await state();
  await target.run(['import', 'slack', path, '-dry-run'], { code: 1 });
  const { stderr } = await target.run(['import', 'slack', path], { code: 1 });
  assert.deepEqual(await state(), empty);
  assert.match(stderr, /2 files have bytes that are not UTF-8/);
  assert.match(stderr, /polish\/2020-09-14\.json, record 2: .*Micha\\xb3/);
  assert.match(stderr, /polish\/2020-09-15\.json \(2 records\), record 1: /);
  assert.match(stderr, /-yes/);

  convert(stderr, path, 'WINDOWS-1250');
  await target.import(path);
  assert.deepEqual(await target.texts('polish'), ['żółw', 'plain', 'Michał', 'Łódź', 'ą', 'gęś 😀']);
  assert.deepEqual(readFileSync(join(path, '__uploads/FDATA/data.json')), attachment);
});

test('no command is printed that would garble the valid text of a file', async () => {
  const path = mattermostOf('mixed', 'utf8');
  const file = join(path, 'import.jsonl');
  writeFileSync(file, Buffer.concat([readFileSync(file), Buffer.from('\n{"type":"cut \xf0\x9f"}\n', 'latin1')]));
  const { stderr } = await target.run(['import', 'mattermost', path], { code: 1 });
  assert.match(stderr, /import\.jsonl is valid Unicode/);
  assert.doesNotMatch(stderr, /WINDOWS-1252/);
});

test('with a yes on the terminal, or -yes, such bytes become U+FFFD', async () => {
  const exportOf = (name) =>
    target.slack({
      users: ['ann'],
      channels: { [name]: {} },
      files: { [`${name}/2020-09-13.json`]: latin1(said('ann', 0, 'café')) },
    });
  const path = exportOf('asked');
  const unchanged = await state();
  const declined = answerOnTerminal(path, 'no\n');
  assert.equal(declined.code, 1);
  assert.match(declined.screen, /asked\/2020-09-13\.json, record 1/);
  assert.deepEqual(await state(), unchanged);
  assert.equal(answerOnTerminal(path, 'yes\n').code, 0);
  assert.deepEqual(await target.texts('asked'), ['caf\uFFFD']);

  const { altered } = await target.import(exportOf('unasked'), ['-yes']);
  assert.match(altered[0].reason, /U\+FFFD/);
  assert.deepEqual(await target.texts('unasked'), ['caf\uFFFD']);
});

test('the escape of a lone surrogate needs no yes', async () => {
  await target.import(target.slack({ users: ['ann'], channels: { cut: { messages: [said('ann', 0, 'a\ud83d')] } } }));
  assert.deepEqual(await target.texts('cut'), ['a\uFFFD']);
});

// Releases up to 0.3.0 made of Latin-1 what this one makes of the converted export.
test('names that were imported with their accents get no second account, channel or message', async () => {
  const path = mattermostOf('team', 'latin1');
  const { stderr } = await target.run(['import', 'mattermost', path], { code: 1 });
  assert.match(stderr, /import\.jsonl \(\d+ records\), line 3: /);
  convert(stderr, path, 'WINDOWS-1252');
  await target.import(path, [], MATTERMOST);
  const imported = await state();

  await target.import(mattermostOf('team', 'latin1'), ['-yes'], MATTERMOST);
  assert.deepEqual(await state(), imported);
  await target.import(mattermostOf('team', 'latin1', ['josé', 2, 'déjà vu']), ['-yes'], MATTERMOST);
  const { channels } = await target.call('ListChannels', { prefix: 'caf' });
  assert.deepEqual(await target.texts(channels[0].channelId), ['first', 'second', 'd\uFFFDj\uFFFD vu']);
});

test('a file that was imported with the accents in its name is not added again', async () => {
  const message = said('ann', 0, 'See', { files: [{ id: 'FMENU', name: 'café.txt' }] });
  const exportOf = (day) =>
    target.slack({
      users: ['ann'],
      channels: { menus: {} },
      files: { '__uploads/FMENU/menu': Buffer.from('Soup'), 'menus/2020-09-13.json': day },
    });
  await target.import(exportOf([message]));
  const report = await target.import(exportOf(latin1(message)), ['-yes']);
  assert.equal((await target.history('menus')).length, 1);
  assert.equal(skipped(report, /convert the export/), 1);
});
