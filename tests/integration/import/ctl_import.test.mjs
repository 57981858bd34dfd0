// raftogramctl import: people, channels and messages, and invite -unclaimed. Each test has names of its own.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { BUILD, ROOT } from '../lib/cluster.mjs';
import { EPOCH, Target, idOf, person, said, skipped, ts, writeFolder } from '../lib/imports.mjs';

const PAYLOAD_BYTES = 4096;
const SAMPLES = join(ROOT, '../shared/exports');

let target;

before(async () => {
  target = await Target.start({ size: 1, extra: `limits: {max_payload_bytes: ${PAYLOAD_BYTES}}` });
});
after(() => target?.stop());

const counts = ({ users, channels, messages, replies, reactions, files }) => [
  users,
  channels,
  messages,
  replies,
  reactions,
  files,
];
const fails = async (code, ...args) => (await target.run(['import', 'slack', ...args], { code })).stderr;
const exists = async (channelId) =>
  (await target.call('ListChannels', { prefix: channelId })).channels.some((each) => each.channelId === channelId);
const say = (channelId, text, caller) => target.call('SendMessage', { channelId, payload: Buffer.from(text) }, caller);

test('a workspace arrives, a second run adds nothing, and a later export only what is new', async () => {
  const messages = [
    said('ann', 0, `Hello <@${idOf('bob')}>, see <#CATTIC|attic>`, {
      thread_ts: ts(0),
      pinned_to: ['CGENERAL'],
      reactions: [{ name: '+1', users: [idOf('bob')], count: 1 }],
    }),
    said('bob', 10, 'Unrelated'),
    said('bob', 200000, 'In the thread', { thread_ts: ts(0) }),
  ];
  const contents = {
    users: [
      'ann',
      'bob',
      person('gone', { deleted: true }),
      person('guest', { is_restricted: true }),
      person('robot', { is_bot: true }),
    ],
    channels: {
      general: { members: ['ann', 'bob'], topic: { value: 'Everything :tada:' }, messages },
      attic: { is_archived: true, messages: [said('gone', 5, 'Dust')] },
    },
    groups: { plans: { members: ['ann', 'bob'], creator: idOf('bob'), messages: [said('ann', 1, 'Secret')] } },
    dms: { D1: { members: ['ann', 'bob'], messages: [said('bob', 2, 'Lunch?')] } },
  };
  const path = target.slack(contents);
  const planned = await target.import(path, ['-dry-run']);
  assert.ok(planned.messageBytes > 0);
  assert.deepEqual([await target.user('ann'), await exists('general')], [undefined, false]);

  const report = await target.import(path);
  assert.deepEqual(report, { users: 5, channels: 4, messages: 6, replies: 1, reactions: 1, files: 0, skipped: [] });
  assert.deepEqual(counts(planned), counts(report));
  const users = await Promise.all(['ann', 'gone', 'guest', 'robot'].map((id) => target.user(id)));
  assert.deepEqual(
    users.map(({ roles, isDisabled, isBot }) => [roles.join(), isDisabled, isBot]),
    [
      ['member', false, false],
      ['member', true, false],
      ['', false, false],
      ['member', false, true],
    ],
  );
  assert.deepEqual([users[0].displayName, users[0].email], ['ann Doe', 'ann@example.com']);

  const history = await target.history('general');
  assert.deepEqual(
    history.map(({ kind, authorId, text, timestampUnixMs, isImported }) => [
      kind,
      authorId,
      text,
      timestampUnixMs / 1000 - EPOCH,
      isImported,
    ]),
    [
      ['MESSAGE', 'ann', 'Hello @bob, see #attic', 0, true],
      ['REACTION', 'bob', '👍', 0, true],
      ['MESSAGE', 'bob', 'Unrelated', 10, true],
      ['MESSAGE', 'bob', 'In the thread', 200000, true],
    ],
  );
  assert.deepEqual([history[0].mentioned.userIds, history[3].threadSequence], [['bob'], '1']);
  assert.equal((await target.call('ListPins', { channelId: 'general' })).pins.length, 1);
  const listed = Object.fromEntries(
    (await target.call('ListChannels', {})).channels.map((each) => [each.channelId, each]),
  );
  assert.deepEqual(
    [listed.general.topic, listed.general.joinedCount, listed.attic.isArchived],
    ['Everything 🎉', 2, true],
  );
  assert.deepEqual(await target.privateChannels(), []);

  const ann = await target.claim('ann');
  const rooms = (await target.privateChannels(ann)).sort((a, b) => a.isDirect - b.isDirect);
  assert.deepEqual(await Promise.all(rooms.map(({ channelId }) => target.texts(channelId, ann))), [
    ['Secret'],
    ['Lunch?'],
  ]);
  const { members } = await target.call('ListChannelMembers', { channelId: rooms[0].channelId }, ann);
  assert.deepEqual(
    members.filter(({ isOwner }) => isOwner).map(({ userId }) => userId),
    ['bob'],
  );

  await say('general', 'Written here', ann);
  assert.deepEqual(await target.import(path), report);
  messages[1].reactions = [{ name: 'tada', users: [idOf('ann')], count: 1 }];
  messages.push(said('cy', 300000, 'Next week', { thread_ts: ts(0) }));
  contents.users.push('cy');
  const later = await target.run(['import', 'slack', target.slack(contents), '-yes']);
  assert.match(
    later.stdout,
    /6 accounts, 4 channels, 7 messages \(with 2 replies\), 2 reactions.*\n5 accounts were there already.\n6 messages were there already/,
  );
  assert.match(later.stdout, /^1 +late additions[^]*invite -unclaimed/m);
  assert.deepEqual(
    (await target.history('general')).slice(history.length).map(({ text }) => text),
    ['Written here', '🎉', 'Next week'],
  );
});

test('ids are readable, a taken one gets a number, and only -user takes an existing account', async () => {
  await target.team.join('dan');
  await target.team.join('eve');
  const path = target.slack({
    users: [
      person('jm0', { name: 'jurgen.muller', deleted: true }),
      person('jm1', { name: 'jürgen.müller' }),
      'dan',
      person('eve.e'),
      person('x', { name: '7', profile: { email: 'not an address' }, real_name: 'Иван' }),
      'here',
    ],
    channels: { ids: { messages: ['jm0', 'jm1', 'dan', 'eve.e', 'x', 'here'].map((name, i) => said(name, i, name)) } },
  });
  assert.match(await fails(2, path, '-user', 'nobody=eve'), /-user nobody=eve: the export has nobody/);
  assert.match(await fails(1, path, '-user', 'eve.e=evee'), /-user eve.e=evee: .*USER_NOT_FOUND/);
  assert.match(await fails(1, path, '-roles', 'membre'), /role/);
  assert.match(await fails(2, path, '-rename', 'idz=new'), /the export has no channel/);
  assert.equal(await target.user('jurgen-muller'), undefined);

  const { stdout } = await target.run(['import', 'slack', path, '-dry-run', '-user', 'eve.e=eve']);
  assert.match(stdout, /^person +dan +dan2 +new; dan is taken/m);
  assert.match(stdout, /^person +jurgen.muller +jurgen-muller2 +new, disabled/m);
  assert.match(stdout, /^person +eve.e +eve +existing account/m);
  assert.match(stdout, /^public +ids +ids +new$[^]*Space on each node: about/m);

  const report = await target.import(path, ['-user', `${idOf('eve.e')}=eve`, '-roles', 'reader']);
  assert.equal(skipped(report, /addresses/), 1);
  const authors = (await target.history('ids')).map(({ authorId }) => authorId);
  assert.deepEqual(authors, ['jurgen-muller2', 'jurgen-muller', 'dan2', 'eve', 'not-an-address', 'here2']);
  assert.deepEqual([(await target.user('dan2')).roles, (await target.user('eve')).roles], [['reader'], ['member']]);
  assert.match(await fails(1, path, '-user', 'dan=dan'), /an earlier run has imported this person as dan2/);
});

test('a number does not take the id of somebody else, and a dry run numbers as the run does', async () => {
  for (const userId of ['joe', 'kim', 'kim2']) await target.call('CreateUser', { userId });
  const names = ['joe', 'joe2', 'kim', 'kím'];
  const path = target.slack({
    users: names.map((name, i) => person(`n${i}`, { name })),
    channels: { numbers: { messages: names.map((name, i) => said(`n${i}`, i, name)) } },
  });
  const { stdout } = await target.run(['import', 'slack', path, '-dry-run']);
  await target.import(path);
  const ids = ['joe3', 'joe2', 'kim3', 'kim4'];
  assert.deepEqual(
    (await target.history('numbers')).map(({ authorId }) => authorId),
    ids,
  );
  assert.deepEqual(
    names.map((name) => stdout.match(new RegExp(`^person +${name} +(\\w+)`, 'm'))[1]),
    ids,
  );
});

test('a later run names those who have left since, or are guests no more', async () => {
  await target.import(target.slack({ users: ['quits', person('hired', { is_restricted: true }), 'stays'] }));
  const path = target.slack({ users: [person('quits', { deleted: true }), 'hired', 'stays'] });
  const { stdout } = await target.run(['import', 'slack', path]);
  assert.match(stdout, /^person +quits .*disabled; has left/m);
  assert.match(stdout, /^person +hired .*guest only here.*user roles hired member$/m);
  assert.match(stdout, /^ {2}raftogramctl invite -unclaimed/m);
  assert.deepEqual(
    (await target.import(path)).skipped.map(({ count, example }) => [count, example]),
    [[1, 'hired']],
  );
  await target.call('SetDisabled', { userId: 'quits', isDisabled: true });
  await target.call('SetGuest', { userId: 'hired', isGuest: false });
  await target.call('SetRoles', { userId: 'hired', roles: ['reader'] });
  assert.deepEqual((await target.import(path)).skipped, []);
});

test('the suggested -rename is one word for a shell', async () => {
  const name = "it's $x';y";
  await target.call('CreateChannel', { channelId: name });
  await say(name, 'New');
  const path = target.slack({ users: ['ann'], channels: { [name]: { messages: [said('ann', 0, 'Old')] } } });
  const [, word] = (await fails(1, path)).match(/add -rename (.*)/);
  assert.equal(spawnSync('sh', ['-c', `printf %s ${word}`], { encoding: 'utf8' }).stdout, `${name}=${name}-slack`);
});

test('a channel with newer messages or a short retention is refused, with a -rename that helps', async () => {
  await target.call('CreateChannel', { channelId: 'busy' });
  await target.call('CreateChannel', { channelId: 'busy-slack' });
  await target.call('CreateChannel', { channelId: 'brief', retention: { maxAgeMs: 86400000 } });
  await say('busy', 'Today');
  const old = { messages: [said('fay', 0, 'Long ago')] };
  const path = target.slack({ users: ['fay'], channels: { busy: old, brief: old, calm: old } });
  for (const flags of [['-dry-run'], []]) {
    const { stdout, stderr } = await target.run(['import', 'slack', path, '-o', 'json', ...flags], { code: 1 });
    assert.deepEqual(stderr.match(/-rename \S+/g).sort(), ['-rename brief=brief-slack', '-rename busy=busy-slack2']);
    assert.deepEqual(counts(JSON.parse(stdout)), [1, 1, 1, 0, 0, 0]);
  }
  assert.deepEqual(await Promise.all(['busy', 'brief', 'calm'].map((id) => target.texts(id))), [
    ['Today'],
    [],
    ['Long ago'],
  ]);
  assert.match(await fails(2, path, '-rename', 'busy=calm'), /cannot be merged/);

  const report = await target.import(path, ['-rename', 'busy=busy-slack2', '-rename', 'brief=brief-slack']);
  assert.deepEqual(counts(report), [1, 3, 3, 0, 0, 0]);
  assert.deepEqual(await target.import(path), report);
  assert.deepEqual(await target.texts('busy-slack2'), ['Long ago']);
});

test('a large group, and a direct channel that is in use, become private channels', async () => {
  const gus = await target.team.join('gus', ['talker']);
  await target.team.join('hal', ['talker']);
  const { channel } = await target.call('OpenDirect', { userIds: ['hal'] }, gus);
  await say(channel.channelId, 'Today', gus);
  const crowd = ['gus', ...Array.from({ length: 260 }, (_, i) => `crowd${i}`)];
  const path = target.slack({
    users: ['hal', ...crowd],
    dms: { D2: { members: ['gus', 'hal'], messages: [said('hal', 0, 'Two')] } },
    mpims: {
      'mpdm-nine': { members: crowd.slice(0, 9), messages: [said('gus', 0, 'Nine')] },
      'mpdm-ten': { members: crowd.slice(0, 10), messages: [said('gus', 0, 'Ten')] },
    },
    groups: {
      all: {
        members: crowd,
        messages: [
          said('gus', 0, 'All', { reactions: ['+1', 'tada'].map((name) => ({ name, users: crowd.map(idOf) })) }),
        ],
      },
      deserted: { messages: [said('gus', 0, 'Nobody')] },
    },
  });
  const report = await target.import(path, ['-user', 'gus=gus', '-user', 'hal=hal']);
  assert.deepEqual([...counts(report), skipped(report, /without members/)], [262, 4, 4, 0, 522, 0, 1]);
  const rooms = await Promise.all(
    (await target.privateChannels(gus)).map(async ({ channelId, isDirect, memberCount }) => [
      (await target.texts(channelId, gus)).join(),
      isDirect,
      memberCount,
      (await target.history(channelId, gus)).length,
    ]),
  );
  assert.deepEqual(rooms.sort(), [
    ['All', false, 261, 523],
    ['Nine', true, 9, 1],
    ['Ten', false, 10, 1],
    ['Today', true, 2, 1],
    ['Two', false, 2, 1],
  ]);
});

test('a long text goes on in further messages, in its thread, and no character is cut', async () => {
  const lines = `${'A line of text.\n'.repeat(600)}Right, <@${idOf('ida')}>?`;
  const word = `x${'語'.repeat(PAYLOAD_BYTES)}`;
  const path = target.slack({
    users: ['ida'],
    channels: { long: { messages: [said('ida', 0, lines), said('ida', 1, word, { thread_ts: ts(0) })] } },
  });
  const report = await target.import(path);
  assert.deepEqual([counts(report), await target.import(path)], [[1, 1, 2, 1, 0, 0], report]);
  const history = await target.history('long');
  const [roots, replies] = [undefined, '1'].map((thread) =>
    history.filter(({ threadSequence }) => threadSequence === thread),
  );
  assert.deepEqual(
    [roots, replies].map((parts) => parts.map(({ text }) => text).join('')),
    [lines.replace(/<@.*>/, '@ida'), word],
  );
  assert.deepEqual(
    roots.map(({ text, mentioned }) => [text.at(-1), mentioned?.userIds ?? []]),
    [
      ['\n', []],
      ['\n', []],
      ['?', ['ida']],
    ],
  );
});

test('a text that an earlier run stored in fewer parts gets no second end', async () => {
  const write = (extra) =>
    target.slack({
      users: ['ida'],
      channels: {
        regrown: {
          messages: [
            said('ida', 0, 'a'.repeat(PAYLOAD_BYTES - 40 + extra), { files: [{ id: 'F9', name: 'x' }] }),
            ...[1, 2].map((parts) => said('ida', parts, 'b'.repeat(parts * PAYLOAD_BYTES + extra))),
          ],
        },
      },
    });
  await target.import(write(0));
  const texts = await target.texts('regrown');
  assert.equal(texts.length, 4);
  for (const flags of [['-dry-run'], []]) {
    const { altered } = await target.import(write(30), flags);
    assert.deepEqual(await target.texts('regrown'), texts);
    assert.equal(altered.find(({ reason }) => /fewer parts/.test(reason)).count, 3);
  }
});

test('nor does a text of several batches, or one with more reactions than a batch takes', async () => {
  const reactions = Array.from({ length: 501 }, (_, i) => ({ name: `custom${i}`, users: [idOf('ida')] }));
  // The earlier text ends with a batch of 256 KiB, within the next one, or is huge.
  const write = (extra) =>
    target.slack({
      users: ['ida'],
      channels: {
        outgrown: {
          messages: [
            ...[1, 2, 62, 63, 64, 100, 126].map((parts) =>
              said('ida', parts, 'b'.repeat(parts * PAYLOAD_BYTES + extra), parts <= 2 && { reactions }),
            ),
          ],
        },
      },
    });
  await target.import(write(0));
  const { length } = await target.history('outgrown');
  assert.equal(length, 418 + 2 * 501);
  const { altered } = await target.import(write(30));
  assert.equal((await target.history('outgrown')).length, length);
  assert.equal(altered.find(({ reason }) => /fewer parts/.test(reason)).count, 7);
});

test('a message gets 4000 reactions, and the report counts the others as skipped', async () => {
  const reactions = Array.from({ length: 10_100 }, (_, i) => ({ name: `custom${i}`, users: [idOf('ida')] }));
  const report = await target.import(
    target.slack({ users: ['ida'], channels: { loved: { messages: [said('ida', 0, 'Hi', { reactions })] } } }),
  );
  assert.deepEqual([report.reactions, skipped(report, /reactions/)], [4000, 6100]);
  assert.equal((await target.history('loved')).filter(({ kind }) => kind === 'REACTION').length, 4000);
});

test('a huge text that was interrupted is completed', async () => {
  const parts = Array.from({ length: 101 }, (_, i) => `${i}`.padEnd(PAYLOAD_BYTES, 'c'));
  const write = (messages) => target.slack({ users: ['ida'], channels: { resumed: { messages } } });
  await target.import(write([]));
  await target.call('ImportMessages', {
    channelId: 'resumed',
    messages: ['', '/2of101', '/3'].map((suffix, i) => ({
      sourceKey: ts(0) + suffix,
      authorId: 'ida',
      timestampUnixMs: EPOCH * 1000,
      payload: Buffer.from(parts[i]),
    })),
  });
  await target.import(write([said('ida', 0, parts.join(''))]));
  assert.deepEqual(await target.texts('resumed'), parts);
});

test('code that is split is code in each part', async () => {
  const fence = '```';
  const codes = ['rm *.o _a_\n'.repeat(1000).trim(), 'x'.repeat(2 * PAYLOAD_BYTES)];
  const messages = codes.map((code, i) => said('ida', i, `Run:\n${fence}sh\n${code}\n${fence}\nDone`));
  await target.import(target.slack({ users: ['ida'], channels: { fenced: { messages } } }));
  const parts = (await target.texts('fenced')).map(
    (text) => text.match(/^(?:Run:\n)?```sh\n([^`]+)\n```(?:\nDone)?$/)?.[1],
  );
  assert.deepEqual([parts.slice(0, 3).join('\n'), parts.slice(3).join('')], codes);
});

test('a shared message that is split is a quotation in each part', async () => {
  const text = 'word '.repeat(PAYLOAD_BYTES / 2).trim();
  await target.import(
    target.slack({
      users: ['ida'],
      channels: { quoted: { messages: [said('ida', 0, '', { attachments: [{ is_share: true, text }] })] } },
    }),
  );
  const parts = await target.texts('quoted');
  assert.ok(parts.length > 2);
  assert.equal(parts.map((part) => part.match(/^> (.*)$/)[1]).join(''), text);
});

test('a channel that continues the history of another source is named, once', async () => {
  const exportOf = (id, second) =>
    target.slack({ users: ['ida'], channels: { square: { id, messages: [said('ida', second, id)] } } });
  const warning = async (...args) => (await target.run(['import', 'slack', '-o', 'json', ...args])).stderr;
  assert.equal(await warning(exportOf('CRED', 0)), '');
  const later = exportOf('CBLUE', 1);
  assert.match(await warning(later, '-rename', 'square=square', '-dry-run'), /"square" would be merged into square/);
  assert.match(await warning(later, '-rename', 'square=square'), /"square" is merged into square/);
  assert.equal(await warning(later), '');
});

test('a bad record is reported, and an erased person does not come back', async () => {
  const path = target.slack({
    users: ['jo', 'kim'],
    channels: { mixed: { messages: [said('jo', 0, 'Hers'), said('kim', 1, 'His')] } },
    files: { 'mixed/2021-01-01.json': [7, { type: 'message', user: idOf('kim'), text: 'No time' }] },
  });
  const report = await target.import(path);
  assert.deepEqual([report.messages, skipped(report, /./)], [2, 2]);
  assert.ok(report.skipped.every(({ example }) => example.includes('2021-01-01.json')));
  await target.call('SetDisabled', { userId: 'jo', isDisabled: true });
  await target.call('EraseUser', { userId: 'jo', eraseMessages: true });
  const again = await target.import(path);
  assert.deepEqual([again.users, again.messages, skipped(again, /erased/)], [1, 1, 2]);
  assert.deepEqual([(await target.texts('mixed')).includes('Hers'), await target.user('jo2')], [false, undefined]);
});

test('with files off, a dry run says what they need, and a file leaves a line', async () => {
  const messages = [said('kai', 0, '', { files: [{ id: 'F1', name: 'a`b.txt' }] })];
  const path = target.slack({
    users: ['kai'],
    channels: { off: { messages } },
    files: { '__uploads/F1/a`b.txt': Buffer.alloc(77) },
  });
  assert.equal((await target.import(path, ['-dry-run'])).fileBytes, 77);
  assert.equal(skipped(await target.import(path), /files\.quota is 0/), 1);
  assert.deepEqual(await target.texts('off'), ["File not imported: `a'b.txt`"]);
});

test('of several Mattermost teams, -team chooses one', async () => {
  const lines = [
    { type: 'version', version: 1 },
    ...['red', 'blue'].flatMap((team) => [
      { type: 'team', team: { name: team, display_name: team, type: 'O' } },
      { type: 'channel', channel: { team, name: 'town-square', display_name: 'Town Square', type: 'O' } },
    ]),
    {
      type: 'user',
      user: {
        username: 'lou',
        email: 'lou@example.com',
        teams: ['red', 'blue'].map((name) => ({ name, channels: [{ name: 'town-square' }] })),
      },
    },
    ...['red', 'blue'].map((team, age) => ({
      type: 'post',
      post: { team, channel: 'town-square', user: 'lou', message: team, create_at: (EPOCH - age) * 1000 },
    })),
  ];
  const path = writeFolder(target.dir, {
    'import.jsonl': Buffer.from(lines.map((line) => JSON.stringify(line)).join('\n')),
  });
  assert.match((await target.run(['import', 'mattermost', path], { code: 1 })).stderr, /-team/);
  await target.import(path, ['-team', 'red'], { format: 'mattermost' });
  const { stderr } = await target.run(['import', 'mattermost', path, '-team', 'blue'], { code: 1 });
  assert.match(stderr, /-rename town-square=town-square-mattermost/);
  await target.import(path, ['-team', 'blue', '-rename', 'town-square=blue'], { format: 'mattermost' });
  assert.deepEqual(
    [await target.texts('town-square'), await target.texts('blue'), await target.user('lou2')],
    [['red'], ['blue'], undefined],
  );
});

test('wrong usage, a wrong file and a missing permission are named', async () => {
  const path = target.slack({ users: ['max'] });
  assert.match(
    (await target.run(['import', 'teams', path], { code: 2 })).stderr,
    /slack, mattermost or backup, not "teams"/,
  );
  assert.match(await fails(2, path, '-rename', 'general'), /-rename is OLD=NEW/);
  assert.match(await fails(2, path, '-team', 'red'), /does not take -team/);
  assert.match(await fails(1, join(path, 'absent.zip')), /absent\.zip: /);
  writeFileSync(join(path, 'cut.zip'), 'PK\x03\x04 and no more');
  assert.match(await fails(1, join(path, 'cut.zip')), /cut\.zip: /);
  const tokenFile = target.saveToken('member.token', await target.team.join('ned', ['talker']));
  for (const args of [
    ['import', 'slack', path],
    ['invite', '-unclaimed'],
  ]) {
    const { stdout, stderr } = await target.run(args, { code: 1, tokenFile });
    assert.deepEqual([stdout, /\busers\b/.test(stderr)], ['', true], stderr);
  }
  assert.equal(await target.user('max'), undefined);
});

test('a terminal shows the progress, within its width', () => {
  const path = target.slack({ users: ['ola'], channels: { shown: { messages: [said('ola', 0, 'One')] } } });
  const { stdout } = spawnSync(
    'python3',
    [
      join(ROOT, 'tests/integration/lib/terminal.py'),
      '[]',
      '/bin/sh',
      '-c',
      'stty cols 44; exec "$@"',
      'sh',
      join(BUILD, 'raftogramctl'),
      'import',
      'slack',
      path,
      ...target.flags(),
    ],
    { encoding: 'utf8' },
  );
  assert.match(stdout, /messages \[ +\] +0 % +0 of 1 /);
  const drawn = JSON.parse(stdout).screen.split('\r\x1b[K').slice(0, -1);
  assert.deepEqual(
    drawn.filter((line) => line.length >= 44),
    [],
  );
});

test('invite -unclaimed prints a link for each person who can still claim an account, as safe CSV', async () => {
  const names = { 'zz-a': '=HYPERLINK("x")', 'zz-b': 'Doe, Jo;+1', 'zz-c': 'Plain' };
  await target.import(
    target.slack({
      users: [
        ...Object.entries(names).map(([name, realName]) => person(name, { real_name: realName })),
        person('zz-left', { deleted: true }),
        person('zz-bot', { is_bot: true }),
      ],
    }),
  );
  const invite = async (...flags) =>
    (await target.run(['invite', '-unclaimed', '-prefix', 'zz-', ...flags])).stdout.trimEnd().split('\n');
  const rows = await invite();
  assert.deepEqual(
    rows.map((row) => row.replace(/http.*/, 'LINK')),
    [
      'user,name,email,link',
      'zz-a,"\'=HYPERLINK(""x"")",zz-a@example.com,LINK',
      'zz-b,"Doe, Jo;\'+1",zz-b@example.com,LINK',
      'zz-c,Plain,zz-c@example.com,LINK',
    ],
  );
  const code = new URLSearchParams(rows[3].split('#')[1]).get('invite');
  assert.equal((await target.call('Register', { code, password: 'a long password' }, {})).user.userId, 'zz-c');
  assert.deepEqual(
    (await invite('-o', 'json')).map((line) => JSON.parse(line).displayName),
    Object.values(names).slice(0, 2),
  );
  assert.match((await target.run(['invite', '-unclaimed', '-uses', '2'], { code: 2 })).stderr, /exclude each other/);
});

test('the export of a backup says which messages were imported', async () => {
  await target.import(target.slack({ users: ['kept'], channels: { saved: { messages: [said('kept', 0, 'Then')] } } }));
  await say('saved', 'Now');
  const backup = join(target.dir, 'saved.backup');
  await target.run(['backup', 'save', backup]);
  const rows = (await target.run(['backup', 'export', backup])).stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    rows.filter((row) => row.type === 'message' && row.channelId === 'saved').map((row) => row.isImported),
    [true, undefined],
  );
});

test('the public samples arrive once', { skip: !existsSync(SAMPLES) && 'no ../shared/exports' }, async (t) => {
  for (const [name, ...flags] of [
    ['slack-2016'],
    ['slack-records'],
    ['mattermost-direct'],
    ['mattermost-teams', '-team', 'north'],
  ]) {
    const own = await Target.start({ size: 1, extra: 'files: {quota: 64MiB}' });
    t.after(() => own.stop());
    const run = () => own.import(join(SAMPLES, name), flags, { format: name.split('-')[0] });
    const stored = async () => (await own.call('ListChannels', {})).channels.map(({ lastSequence }) => lastSequence);
    const [report, sequences] = [await run(), await stored()];
    assert.ok(report.messages > 0, name);
    assert.deepEqual([await run(), await stored()], [report, sequences], name);
  }
});
