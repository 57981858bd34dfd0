// raftogramctl export as evidence: whose conversations, holds, ranges, stand-ins, export.json and the admin event.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Company, everythingIn, messagesIn } from '../lib/exports.mjs';

const FORMATS = ['slack', 'html'];
/** @type {Company} */
let company;

before(async () => {
  company = await Company.start();
});
after(() => company?.target.stop());

/**
 * Texts begin with "=", which nothing else in an export does before a letter.
 * @param {string[]} flags @param {string[]} expected
 */
async function selects(flags, expected, from = company) {
  for (const format of /** @type {const} */ (['slack', 'html'])) {
    const marks = everythingIn((await from.export(format, flags)).files).match(/=x-[a-z]+/g) ?? [];
    assert.deepEqual(
      [...new Set(marks)].map((mark) => mark.slice(3)).sort(),
      expected.toSorted(),
      `${format} ${flags}`,
    );
  }
}

/** Creates a public channel. Returns a function that writes there. @param {string} channelId */
async function open(channelId, from = company) {
  await from.by('boss', 'CreateChannel', { channelId });
  return (/** @type {string} */ name, /** @type {string} */ mark, more = {}) =>
    from.say(name, channelId, mark && `=x-${mark}`, more);
}

/** @param {string} name */
async function hire(name, from = company) {
  from.as[name] = await from.target.team.join(name, ['talker']);
}

/** @param {string} channelId @param {string[]} flags */
const messagesOf = async (channelId, ...flags) =>
  messagesIn((await company.export('slack', ['-channel', channelId, ...flags])).files, channelId);

/** Resolves to a time that is after all messages so far, and before all later ones. */
async function now() {
  const unixMs = Date.now() + 1;
  await until('the next millisecond', () => Date.now() > unixMs);
  return new Date(unixMs).toISOString();
}

/** Gives a new person four kinds of conversation in which they have not written. @param {string} name */
async function takePart(name, from = company) {
  await hire(name, from);
  const { channel } = await from.by('ann', 'OpenDirect', { userIds: [name] });
  await from.say('ann', channel.channelId, '=x-unanswered');
  const targetSequence = await (await open(`${name}-approved`, from))('ann', 'approved');
  await from.say(name, `${name}-approved`, '👍', { kind: 'REACTION', targetSequence });
  await (
    await open(`${name}-left`, from)
  )('ann', 'left');
  for (const method of ['JoinChannel', 'LeaveChannel']) await from.by(name, method, { channelId: `${name}-left` });
  const channelId = await from.createPrivate('ann', `${name}-removed`, [name]);
  await from.say('ann', channelId, '=x-removed');
  await from.by('ann', 'RemoveChannelMember', { channelId, userId: name });
  await (
    await open(`${name}-other`, from)
  )('ann', 'other');
  return ['unanswered', 'approved', 'left', 'removed'];
}

test('-user and -hold select what a person has only received, reacted to or left', async () => {
  const theirs = await takePart('dee');
  await selects(['-user', 'dee', '-private'], theirs);
  await (
    await open('named')
  )('ann', 'named');
  await company.by('boss', 'SetHold', { holdId: 'unrelated', channelIds: ['dee-other'] });
  await company.by('boss', 'SetHold', { holdId: 'dee', userIds: ['dee'], channelIds: ['named'] });
  await selects(['-hold', 'dee'], [...theirs, 'named']);
});

test('before finalizing, an export works, and finds the conversations that an incomplete hold lacks', async (t) => {
  const old = await Company.start({ maxFormat: 13 });
  t.after(() => old.target.team.destroy());
  const theirs = await takePart('dee', old);
  await old.by('boss', 'SetHold', { holdId: 'dee', userIds: ['dee'] });
  await selects(['-hold', 'dee'], theirs, old);
  const { stderr } = await old.export('html', ['-hold', 'dee', '-backup', await old.save()]);
  assert.match(stderr, /the hold had not found all its conversations/);
  assert.match((await old.export('slack', [])).stderr, /cannot be recorded as an admin event: the upgrade is not/);
  await assert.rejects(old.target.team.grpc(old.node, old.as.boss, 'Export', { format: 'html' }), /MEMBER_TOO_OLD/);
});

test('a range has what was written, edited, reacted to or deleted in it, and the roots of its replies', async () => {
  const say = await open('ranged');
  await company.by('boss', 'SetHold', { holdId: 'ranged', channelIds: ['ranged'] });
  /** @type {Record<string, string>} */
  const old = {};
  for (const mark of ['edited', 'reacted', 'deleted', 'root', 'untouched', 'quoted'])
    old[mark] = await say('ann', mark);
  await say('bob', 'earlyreply', { targetSequence: old.root, inThread: true });
  const since = await now();
  await say('ann', 'edit', { kind: 'EDIT', targetSequence: old.edited });
  await say('bob', 'reaction', { kind: 'REACTION', targetSequence: old.reacted });
  await say('ann', '', { kind: 'DELETE', targetSequence: old.deleted });
  await say('bob', 'reply', { targetSequence: old.root, inThread: true });
  await say('bob', 'quote', { targetSequence: old.quoted });
  const before = await now();
  await say('bob', 'latereaction', { kind: 'REACTION', targetSequence: old.untouched });
  await say('bob', 'later');
  const range = ['-since', since, '-before', before];
  const expected = ['edited', 'edit', 'reacted', 'reaction', 'deleted', 'root', 'reply', 'quote'];
  await selects(['-hold', 'ranged', ...range], expected);
  const { counts, manifest } = await company.export('slack', ['-channel', 'ranged', ...range]);
  assert.equal(counts.messages, 5);
  assert.deepEqual(
    manifest.leftOut.map((/** @type {any} */ { what, count }) => `${what} ${count}`),
    ['messagesOutsideRange 4', 'deletedMessages 1', 'earlierVersions 1', 'otherData undefined'],
  );
});

test('a range has a message whose reaction was taken back in it', async () => {
  const say = await open('retracted');
  await company.by('boss', 'SetHold', { holdId: 'retracted', channelIds: ['retracted'] });
  await say('ann', 'untouched');
  const targetSequence = await say('ann', 'approved');
  const reaction = await say('bob', 'reaction', { kind: 'REACTION', targetSequence });
  const since = await now();
  await say('bob', '', { kind: 'DELETE', targetSequence: reaction });
  await selects(['-channel', 'retracted', '-since', since], ['approved']);
  await selects(['-hold', 'retracted', '-since', since], ['approved', 'reaction']);
});

test('a reply brings a stand-in for a root that is deleted or gone', async () => {
  const channelId = 'rootless';
  const say = await open(channelId);
  const roots = [await say('cyd', 'purged'), await say('cyd', 'withdrawn')];
  for (const targetSequence of [...roots, ...roots]) await say('bob', 'reply', { targetSequence, inThread: true });
  await say('ann', 'reaction', { kind: 'REACTION', targetSequence: roots[1] });
  await say('cyd', '', { kind: 'DELETE', targetSequence: roots[1] });
  await company.by('boss', 'PurgeChannel', { channelId, upToSequence: roots[0] });
  for (const flags of [[], ['-deleted']]) await selects(['-channel', channelId, ...flags], ['reply']);
  const [gone, deleted, ...replies] = await messagesOf(channelId);
  for (const root of [gone, deleted])
    assert.deepEqual([root.is_stand_in, root.user, root.reply_count, root.thread_ts], [true, 'USLACKBOT', 2, root.ts]);
  assert.deepEqual(
    replies.map((reply) => reply.thread_ts),
    [gone.ts, deleted.ts, gone.ts, deleted.ts],
  );
  assert.ok(deleted.ts - gone.ts > 0.0009);
  const { files, counts } = await company.export('html', ['-channel', channelId]);
  assert.deepEqual([counts.messages, counts.standIns], [4, 2]);
  assert.match(everythingIn(files), /no\. 1 had already expired[^]*?"thread"[^]*?reply[^]*no\. 2 was deleted[^]*reply/);
  assert.doesNotMatch(everythingIn(files), /cyd/);
});

test('only -deleted has what retention has hidden under a hold, with its files, edits and reactions', async () => {
  const channelId = 'expiring';
  const say = await open(channelId);
  await company.by('boss', 'SetHold', { holdId: channelId, channelIds: [channelId] });
  const targetSequence = await company.attach('ann', channelId, '=x-first', { 'file.txt': '=x-file' });
  await say('ann', 'second', { kind: 'EDIT', targetSequence });
  await say('bob', 'reaction', { kind: 'REACTION', targetSequence });
  await say('bob', 'reply', { targetSequence, inThread: true });
  await company.by('boss', 'UpdateChannel', { channelId, retention: { maxMessages: 3 } });
  await until('the edit and the reaction lose their payloads', async () => {
    const history = await company.target.history(channelId, company.as.ann);
    return history.length === 3 && history[0].isDeleted && history[1].isDeleted;
  });
  await selects(['-channel', channelId], ['reply']);
  await selects(['-hold', channelId], ['first', 'file', 'second', 'reaction', 'reply']);
  const [kept, reply] = await messagesOf(channelId, '-deleted');
  assert.deepEqual(
    [kept.subtype, kept.is_expired, kept.text, kept.earlier_versions[0].text, kept.reactions.length, reply.thread_ts],
    ['message_deleted', true, '=x-second', '=x-first', 1, kept.ts],
  );
  const { files, counts } = await company.export('html', ['-hold', channelId]);
  assert.deepEqual([counts.messages, counts.deletedMessages, counts.expiredMessages, counts.files], [2, 1, 1, 1]);
  assert.match(everythingIn(files), /Removed by retention.*=x-second.*=x-first/);
});

test('only -deleted has the edits and reactions of a message that was gone before the hold', async (t) => {
  const old = await Company.start({ maxFormat: 13 });
  t.after(() => old.target.team.destroy());
  const say = await open('orphans', old);
  const targetSequence = await say('ann', 'gone');
  for (const mark of ['second', 'third']) await say('ann', mark, { kind: 'EDIT', targetSequence });
  await say('bob', 'reaction', { kind: 'REACTION', targetSequence });
  await old.by('boss', 'PurgeChannel', { channelId: 'orphans', upToSequence: targetSequence });
  await old.by('boss', 'SetHold', { holdId: 'orphans', channelIds: ['orphans'] });
  await selects(['-channel', 'orphans'], [], old);
  await selects(['-hold', 'orphans'], ['second', 'third', 'reaction'], old);
  const [kept] = messagesIn((await old.export('slack', ['-hold', 'orphans'])).files, 'orphans');
  assert.deepEqual([kept.subtype, kept.is_stand_in, kept.text], ['message_deleted', true, '=x-third']);
});

test('a rewritten message has its newest text once, and with -deleted the texts that a hold has kept', async () => {
  for (const channelId of ['unheld', 'rewritten']) {
    const say = await open(channelId);
    if (channelId === 'rewritten') await company.by('boss', 'SetHold', { holdId: channelId, channelIds: [channelId] });
    const targetSequence = await say('ann', 'first');
    await say('ann', 'second', { kind: 'EDIT', targetSequence });
    for (const mark of ['third', 'newest'])
      await say('ann', mark, { kind: 'EDIT', targetSequence, erasesEarlier: true });
  }
  for (const flags of [['unheld'], ['unheld', '-deleted'], ['rewritten']]) {
    for (const format of FORMATS) {
      const { files, manifest } = await company.export(format, ['-channel', ...flags]);
      const omission = manifest.leftOut.find((/** @type {any} */ { what }) => what === 'rewrittenTexts');
      assert.equal(omission?.count, 1);
      assert.match(omission.why, flags.includes('-deleted') ? /no hold has kept/ : /-deleted adds/);
      assert.deepEqual(everythingIn(files).match(/=x-[a-z]+/g), ['=x-newest'], `${format} ${flags}`);
    }
  }
  for (const format of FORMATS) {
    const { files, counts, manifest } = await company.export(format, ['-hold', 'rewritten']);
    assert.doesNotMatch(JSON.stringify(manifest), /rewrittenTexts/);
    assert.deepEqual(everythingIn(files).match(/(?<==x-)[a-z]+/g), ['newest', 'first', 'second', 'third'], format);
    assert.deepEqual([counts.messages, counts.deletedMessages], [1, 0]);
  }
});

test('only -deleted has the texts that a bot has replaced in a streamed answer', async () => {
  const { target, node } = company;
  const channelId = 'streamed';
  await target.call('CreateBot', { userId: 'bot', roles: ['talker'] });
  const { token } = await target.call('CreateToken', { userId: 'bot', name: 'test' });
  company.as.bot = { authorization: `Bearer ${token}` };
  const say = await open(channelId);
  await company.by('boss', 'SetHold', { holdId: channelId, channelIds: [channelId] });
  const sequence = await say('bot', 'begun', { isStreaming: true });
  /** @param {string} method @param {object} request */
  const call = (method, request) =>
    target.team.connect(node, company.as.bot, method, { channelId, sequence, ...request });
  for (const text of ['=x-regretted', '=x-final']) await call('AppendStream', { text, replacesText: true });
  await selects(['-channel', channelId], ['begun']);
  await selects(['-hold', channelId], ['begun', 'regretted', 'final']);
  await call('StopStream', {});
  const [plain] = await messagesOf(channelId);
  assert.deepEqual([plain.text, plain.earlier_versions], ['=x-final', undefined]);
  assert.doesNotMatch(everythingIn((await company.export('html', ['-channel', channelId])).files), /regretted/);
  for (const format of FORMATS) {
    const { files } = await company.export(format, ['-hold', channelId]);
    assert.deepEqual(everythingIn(files).match(/(?<==x-)[a-z]+/g), ['final', 'begun', 'regretted'], format);
  }
});

test('export.json describes the export, and sha256sum accepts its list', async () => {
  await open('described');
  await company.attach('ann', 'described', 'a file', { 'naïve \\ name.txt': 'contents' });
  const begun = await now();
  const { clusterId } = JSON.parse(
    (await company.target.run(['backup', 'save', company.newPath(), '-o', 'json'])).stdout,
  );
  for (const format of FORMATS) {
    const flags = ['-user', 'ann', '-user', 'bob', '-channel', 'described', '-since', '2020-01-01'];
    const { path, counts, manifest } = await company.export(format, flags);
    assert.deepEqual(manifest.selection, {
      holdId: null,
      userIds: ['ann', 'bob'],
      channelIds: ['described'],
      since: '2020-01-01T00:00:00.000Z',
      before: null,
      private: false,
      deleted: false,
    });
    assert.deepEqual([manifest.format, manifest.cluster, { ...manifest.counts, path }], [format, clusterId, counts]);
    assert.ok(begun <= manifest.time && manifest.time <= manifest.writtenTime, manifest.time);
    const cwd = format === 'html' ? path : company.newPath();
    if (format === 'slack') execFileSync('python3', ['-m', 'zipfile', '-e', path, cwd]);
    assert.match(
      execFileSync('sha256sum', ['-c', '--strict', 'SHA256SUMS'], { cwd, encoding: 'utf8' }),
      /name.txt: OK/,
    );
  }
});

test('an export from the cluster is an admin event with its selection, which hides private channels', async () => {
  const { target } = company;
  company.as.archivist = await target.team.join('archivist', ['archivist']);
  company.as.clerk = await target.team.join('clerk', ['clerk']);
  const tokenFile = target.saveToken('archivist.token', company.as.archivist);
  const secret = await company.createPrivate('ann', 'secret', []);
  await open('a, b');
  await company.by('boss', 'SetHold', { holdId: 'event', channelIds: ['a'] });
  const flags = ['-user', 'ann', '-channel', 'a, b', '-channel', secret, '-private', '-before', '2030-01-01'];
  await company.export('html', flags, { tokenFile });
  await company.export('slack', ['-hold', 'event'], { tokenFile });
  await company.export('slack', ['-backup', await company.save()]);
  /** @param {string} name */
  const detailsFor = async (name) =>
    (await company.by(name, 'ListAdminEvents', { actorId: 'archivist' })).events
      .filter((/** @type {any} */ event) => event.method === 'Export')
      .map((/** @type {any} */ event) => event.detail);
  /** @param {string} id */
  const expected = (id) => [
    'format=slack hold=event private deleted',
    `format=html users=ann channels=a%2C%20b,${id} before=2030-01-01T00:00:00Z private`,
  ];
  assert.deepEqual(await detailsFor('boss'), expected(secret));
  assert.deepEqual(await detailsFor('clerk'), expected('(private)'));

  const userIds = Array.from({ length: 100 }, (_, i) => String(i).padEnd(99, 'x'));
  await company.by('archivist', 'Export', { format: 'html', userIds, channelIds: userIds });
  assert.match((await detailsFor('boss'))[0], /,17x+ moreUsers=82 channels=0x.*,17x+ moreChannels=82$/);
  for (const request of [{ format: 'pdf' }, { userIds: [''] }, { holdId: 'event', userIds: ['ann'] }])
    await assert.rejects(company.by('archivist', 'Export', { format: 'html', ...request }), /INVALID/);
});
