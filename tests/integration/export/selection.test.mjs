// raftogramctl export: what the flags select in both formats, what holds have kept, and failures.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { BUILD } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { Company, everythingIn, messagesIn, readFolder } from '../lib/exports.mjs';
import { EPOCH, said } from '../lib/imports.mjs';

const FORMATS = ['slack', 'html'];
const KEPT = ['=kept-file', '=kept-first', '=kept-name', '=kept-reaction', '=kept-second'];
const at = (second) => new Date((EPOCH + second) * 1000).toISOString().replace('.000', '');
let company;
let backup;
let direct;

before(async () => {
  company = await Company.start();
  const messages = [said('old', 0, '=early'), said('old', 10, '=middle'), said('old', 20, '=late')];
  messages[1].thread_ts = messages[0].ts;
  const slack = company.target.slack({ users: ['old'], channels: { dated: { messages } } });
  await company.target.import(slack, ['-roles', 'talker', '-yes']);
  for (const channelId of ['held', 'binned']) await company.by('boss', 'CreateChannel', { channelId });
  direct = (await company.by('ann', 'OpenDirect', { userIds: ['cyd'] })).channel.channelId;
  await company.say('cyd', direct, '=direct');
  await company.say('ann', 'binned', '=binned');
  await company.by('boss', 'SetHold', { holdId: 'case', name: 'A case', channelIds: ['held', 'binned'] });
  await company.by('boss', 'TrashChannel', { channelId: 'binned' });

  const visible = await company.attach('bob', 'held', '=visible', { 'large.bin': randomBytes(400000) });
  const reaction = await company.say('ann', 'held', '=kept-reaction', { kind: 'REACTION', targetSequence: visible });
  await company.say('ann', 'held', '', { kind: 'DELETE', targetSequence: reaction });
  const targetSequence = await company.attach('ann', 'held', '=kept-first', { '=kept-name.txt': '=kept-file' });
  await company.say('ann', 'held', '=kept-second', { kind: 'EDIT', targetSequence });
  await company.say('boss', 'held', '', { kind: 'DELETE', targetSequence });
  await company.say('ann', 'a', '', { kind: 'DELETE', targetSequence: await company.say('ann', 'a', '=unheld') });
  backup = await company.save();
});
after(() => company?.target.stop());

const run = (format, ...flags) => company.export(format, ['-backup', backup, ...flags]);
const marksIn = (text) =>
  [...new Set(text.match(/=(kept-[a-z]+|early|middle|late|direct|binned|visible|unheld)/g))].sort();

async function selects(flags, expected) {
  for (const format of FORMATS)
    assert.deepEqual(marksIn(everythingIn((await run(format, ...flags)).files)), expected.sort(), `${format} ${flags}`);
}

function newFolder() {
  const path = company.newPath();
  mkdirSync(path);
  return path;
}

test('the flags select conversations and times', async () => {
  await selects([], ['=early', '=middle', '=late', '=visible']);
  await selects(['-private'], ['=early', '=middle', '=late', '=visible', '=direct']);
  await selects(['-private', '-user', 'cyd'], ['=direct']);
  await selects(['-private', '-user', 'ann'], ['=direct', '=visible']);
  await selects(['-private', '-user', 'cyd', '-user', 'old'], ['=direct', '=early', '=middle', '=late']);
  await selects(['-user', 'cyd'], []);
  await selects(['-private', '-channel', direct, '-channel', 'held'], ['=direct', '=visible']);
  await selects(['-since', at(10), '-before', at(20)], ['=early', '=middle']);
  await selects(['-since', at(20), '-before', at(21)], ['=late']);
});

test('an export of all conversations says if it lacks the private ones', async () => {
  for (const flags of [[], ['-user', 'cyd']]) assert.match((await run('slack', ...flags)).stderr, /-private adds them/);
  for (const flags of [['-private'], ['-channel', 'held']])
    assert.doesNotMatch((await run('slack', ...flags)).stderr, /-private/);
});

test('a channel in the trash is reported, unless it is named or -deleted is given', async () => {
  const { counts, stderr, files } = await run('html', '-user', 'ann');
  assert.equal(counts.trashedChannels, 1);
  assert.match(stderr, /in the trash are left out \(1\): -deleted adds them/);
  assert.match(String(files.get('index.html')), /Channels in the trash, not included/);
  await selects(['-channel', 'binned'], ['=binned']);
});

test('-deleted adds what a hold has kept, and marks it', async () => {
  await selects(['-deleted', '-user', 'ann'], [...KEPT, '=binned', '=visible']);
  const { files, counts } = await run('slack', '-deleted', '-channel', 'held');
  const [visible, kept] = messagesIn(files, 'held');
  const boss = JSON.parse(files.get('users.json')).find(({ name }) => name === 'boss');
  assert.deepEqual([counts.messages, counts.deletedMessages], [2, 1]);
  assert.deepEqual([visible.subtype, visible.reactions, visible.deleted_reactions.length], [undefined, undefined, 1]);
  assert.deepEqual(
    [kept.subtype, kept.deleted.user, kept.text, kept.earlier_versions[0].text],
    ['message_deleted', boss.id, '=kept-second', '=kept-first'],
  );
  assert.equal(kept.attachments[0].service_name, 'Deleted');
  const page = everythingIn((await run('html', '-deleted', '-channel', 'held')).files);
  assert.match(page, /class="deleted">.*Deleted<\/strong> by <bdi>boss<.*=kept-second.*=kept-first.*=kept-name/);
});

test('-deleted has the streamed text that a moderator has replaced under a hold', async () => {
  const { target, node } = company;
  const channelId = 'streamed';
  await target.call('CreateBot', { userId: 'bot', roles: ['talker'] });
  const { token } = await target.call('CreateToken', { userId: 'bot', name: 'test' });
  company.as.bot = { authorization: `Bearer ${token}` };
  await company.by('boss', 'CreateChannel', { channelId });
  await company.by('boss', 'SetHold', { holdId: 'bot', channelIds: [channelId] });
  const sequence = await company.say('bot', channelId, 'begun ', { isStreaming: true });
  await target.team.connect(node, company.as.bot, 'AppendStream', { channelId, sequence, text: '=kept-piece' });
  await company.say('boss', channelId, '=visible', { kind: 'EDIT', targetSequence: sequence });
  for (const format of FORMATS) {
    const marks = async (...flags) =>
      marksIn(everythingIn((await company.export(format, ['-channel', channelId, ...flags])).files));
    assert.deepEqual(await marks(), ['=visible'], format);
    assert.deepEqual(await marks('-deleted'), ['=kept-piece', '=visible'], format);
  }
});

test('backup export and import backup show nothing that a hold has kept', async () => {
  const folder = company.newPath();
  const { stdout } = await ctl(['backup', 'export', backup, '-all', '-files', folder]);
  const lines = stdout.trim().split('\n').map(JSON.parse);
  const payloads = lines.map(({ payload }) => Buffer.from(payload ?? '', 'base64'));
  assert.doesNotMatch(`${stdout} ${payloads} ${everythingIn(readFolder(folder))}`, /=kept/);
  assert.deepEqual([lines.filter(({ type }) => type === 'file').length, readdirSync(folder).length], [1, 1]);
  const report = await company.target.import(backup, ['-channel', 'held', '-rename', 'held=again', '-yes'], {
    format: 'backup',
  });
  const history = await company.target.history('again', company.as.ann);
  assert.deepEqual(marksIn(JSON.stringify([report, history])), ['=visible']);
  assert.deepEqual(
    history.flatMap(({ files }) => files.map(({ name }) => name)),
    ['large.bin'],
  );
});

test('mistakes get an error that says what to do, and leave nothing', async () => {
  const folder = newFolder();
  const damaged = company.newPath();
  writeFileSync(damaged, readFileSync(backup).fill(7, 20000, 20010));
  for (const [flags, code, error] of [
    [['-channel', direct], 1, /is a private conversation: add -private/],
    [['-channel', 'held', '-channel', 'nowhere'], 1, /no channel with the id nowhere/],
    [['-user', 'anne'], 1, /anne has no account/],
    [['-user', 'ann', '-user', 'anne'], 1, /anne has no account/],
    [['-hold', 'cold'], 1, /no hold with the id cold/],
    [['-hold', 'case', '-user', 'ann'], 2, /cannot have -user or -channel/],
    [['-hold', 'case', '-channel', 'held'], 2, /cannot have -user or -channel/],
    [['-since', at(5), '-before', at(5)], 2, /-since must be earlier than -before/],
    [['-format', 'json'], 2, /-format is slack or html, not json/],
    [['-backup', damaged], 1, /damaged|checksum/],
  ]) {
    const source = flags.includes('-backup') ? [] : ['-backup', backup];
    const { stderr } = await ctl(['export', '-format', 'html', join(folder, 'out'), ...source, ...flags], { code });
    assert.match(stderr, error);
  }
  assert.match((await ctl(['export', 'out', '-backup', backup], { code: 2 })).stderr, /wants -format slack or/);
  const tokenFile = company.target.saveToken('ann.token', company.as.ann);
  await company.target.run(['export', '-format', 'slack', join(folder, 'out')], { tokenFile, code: 1 });
  assert.deepEqual(readdirSync(folder), []);
});

for (const format of FORMATS) {
  test(`${format}: the export is private, and the backup that it takes is not left behind`, async () => {
    const folder = newFolder();
    await company.target.run(['export', '-format', format, join(folder, 'out')]);
    assert.deepEqual(readdirSync(folder), ['out']);
    for (const name of readdirSync(folder, { recursive: true }))
      assert.equal(statSync(join(folder, name)).mode & 0o77, 0, name);
  });

  test(`${format}: it replaces no file, folder or link`, async () => {
    const folder = newFolder();
    writeFileSync(join(folder, 'file'), 'mine');
    mkdirSync(join(folder, 'folder'));
    symlinkSync('elsewhere', join(folder, 'link'));
    for (const name of ['file', 'folder', 'link']) {
      const { stderr } = await ctl(['export', '-format', format, join(folder, name), '-backup', backup], { code: 1 });
      assert.match(stderr, /exists already/);
    }
    assert.deepEqual(readdirSync(folder, { recursive: true }), ['file', 'folder', 'link']);
    assert.equal(readFileSync(join(folder, 'file'), 'utf8'), 'mine');
  });

  test(`${format}: a write that fails leaves nothing`, () => {
    const folder = newFolder();
    const words = [join(BUILD, 'raftogramctl'), 'export', '-format', format, join(folder, 'out'), '-backup', backup];
    const { status, stderr } = spawnSync('prlimit', ['--fsize=100000', ...words], { encoding: 'utf8' });
    assert.match(stderr, /^raftogramctl: .*out: File too large\n$/);
    assert.deepEqual([status, readdirSync(folder)], [1, []]);
  });
}
