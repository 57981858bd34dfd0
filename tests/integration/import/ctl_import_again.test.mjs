// raftogramctl import: what a dry run foresees, what a repeated run writes, and links between messages.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { BUILD, ROOT, until } from '../lib/cluster.mjs';
import { EPOCH, Target, idOf, said, skipped, ts, writeMattermost } from '../lib/imports.mjs';

const WEB = 'https://chat.example/';
const ROLES = '    talker: {channels: {"*": [read, send, manage]}, conversations: [create]}\n';
const DAY = 86400;

let target;

before(async () => {
  target = await Target.start({ size: 1, auth: ROLES, extra: `http: {public_url: "${WEB}"}\nfiles: {quota: 64MiB}` });
});
after(() => target?.stop());

const altered = (report, pattern) =>
  (report.altered ?? []).filter(({ reason }) => pattern.test(reason)).reduce((sum, { count }) => sum + count, 0);
const seconds = async (channelId) =>
  (await target.history(channelId)).map(({ timestampUnixMs }) => timestampUnixMs / 1000 - EPOCH);
const sorted = (rows = []) => rows.toSorted((a, b) => a.reason.localeCompare(b.reason));

// Resolves to the report, which the dry run has foreseen.
async function rehearse(path, format = 'slack') {
  const outline = ({ messageBytes: _messageBytes, fileBytes: _fileBytes, ...report }) => ({
    ...report,
    skipped: sorted(report.skipped),
    altered: sorted(report.altered),
  });
  const [planned, report] = [
    await target.import(path, ['-dry-run'], { format }),
    await target.import(path, ['-yes'], { format }),
  ];
  assert.deepEqual(outline(planned), outline(report));
  return report;
}

function onTerminal(path, replies, redirection = '') {
  return JSON.parse(
    spawnSync(
      'python3',
      [
        join(ROOT, 'tests/integration/lib/terminal.py'),
        JSON.stringify(replies),
        '/bin/sh',
        '-c',
        `exec "$@" ${redirection}`,
        'sh',
        join(BUILD, 'raftogramctl'),
        'import',
        'slack',
        path,
        ...target.flags(),
      ],
      { encoding: 'utf8' },
    ).stdout,
  );
}

test('older messages after a trial are announced with a remedy that works, and need a terminal or -yes', async () => {
  const messages = [0, DAY, 900 * DAY].map((second) => said('ann', second, `At ${second}`));
  await target.import(target.slack({ users: ['ann'], channels: { trial: { messages: messages.slice(2) } } }));
  const whole = target.slack({ users: ['ann', 'newcomer'], channels: { trial: { messages } } });
  const { stdout, stderr } = await target.run(['import', 'slack', whole, '-dry-run']);
  assert.match(stdout, /^1 message was there already[^]*^2 +late additions/m);
  const [, remedy] = stderr.match(/"trial" has newer messages.* 2 .*2020-09-1.*: raftogramctl (.*)/);

  assert.match((await target.run(['import', 'slack', whole], { code: 1 })).stderr, /nothing was imported; pass -yes/);
  const declined = onTerminal(whole, [['(yes/no)', '\n']]);
  assert.deepEqual(
    [declined.code, declined.screen.includes(remedy), await target.user('newcomer'), await seconds('trial')],
    [1, true, undefined, [900 * DAY]],
  );
  assert.equal(onTerminal(whole, [['(yes/no)', 'no\n']], '2>/dev/null').code, 1);
  assert.equal(onTerminal(whole, [['(yes/no)', 'yes\n']]).code, 0);
  assert.deepEqual(await seconds('trial'), [900 * DAY, 900 * DAY, 900 * DAY]);

  await target.run([...remedy.split(' '), '-yes'], {
    tokenFile: target.saveToken('keeper.token', await target.team.join('keeper', ['talker'])),
  });
  assert.equal(altered(await rehearse(whole), /late/), 0);
  assert.deepEqual(await seconds('trial'), [0, DAY, 900 * DAY]);
});

test('a dry run reports what the real run does', async () => {
  const contents = {
    users: ['bea', 'cal', 'gone'],
    groups: { used: { members: ['bea'], messages: [said('bea', 50, 'First')] } },
    channels: { told: { messages: [said('bea', 50, 'First')] } },
  };
  await rehearse(target.slack(contents));
  await target.call('SetDisabled', { userId: 'gone', isDisabled: true });
  await target.call('EraseUser', { userId: 'gone' });
  await target.call('SetRoles', { userId: 'bea', roles: ['talker'] });
  const bea = await target.claim('bea');
  const [{ channelId }] = await target.privateChannels(bea);
  await target.call('SendMessage', { channelId, payload: Buffer.from('Here') }, bea);
  const found = await target.call('FindImported', { channelId, sourceKeys: [ts(50)] });
  assert.deepEqual([found.exists, found.sequences], [[true], ['0']]);

  contents.groups.used.members.push('cal');
  contents.groups.used.messages.push(said('bea', 60, 'Late'));
  contents.channels.told.members = ['bea', 'gone'];
  contents.channels.told.messages.push(
    said('bea', 1, 'Late'),
    said('gone', 60, 'Erased'),
    said('bea', 61, 'Orphan', { thread_ts: ts(60) }),
    said('bea', 62, 'Reply', { thread_ts: ts(50), reactions: [{ name: '+1', users: ['gone', 'cal'].map(idOf) }] }),
    ...Array.from({ length: 102 }, (_, i) => said('bea', 100 + i, 'Pinned', { pinned_to: ['CTOLD'] })),
    said('bea', 9e9, 'Future'),
  );
  const { stderr } = await target.run(['import', 'slack', target.slack(contents), '-dry-run']);
  assert.match(stderr, /"told" has newer messages[^]*"used" is in use here, and may have newer messages/);
  const report = await rehearse(target.slack(contents));
  assert.deepEqual(
    [/late/, /no thread/, /future/].map((reason) => altered(report, reason)),
    [2, 1, 1],
  );
  assert.deepEqual(
    sorted(report.skipped).map(({ reason, count }) => `${count} ${reason.split(' ')[0]}`),
    ['2 members', '1 messages', '1 people', '2 pins', '1 reactions'],
  );
  assert.equal((await seconds('told')).at(-1), 201);
});

test('channels that are in the trash or were made private are skipped and reported, under any id', async () => {
  const owner = await target.team.join('owner', ['talker']);
  const exportOf = (format, count) => {
    const posts = Array.from({ length: count }, (_, i) => ['hal', i, `Number ${i}`]);
    const of = (name) => ({
      [`${format}-${name}`]: { members: ['hal'], messages: posts.map((post) => said(...post)) },
    });
    return format === 'slack'
      ? target.slack({
          users: ['hal'],
          channels: { ...of('binned'), ...of('closed'), ...of('open') },
          groups: of('secret'),
        })
      : writeMattermost(
          target.dir,
          'hidden',
          { hal: 'hal@x' },
          ['binned', 'closed', 'open', 'secret'].map((name) => ({
            name: `${format}-${name}`,
            type: name === 'secret' ? 'P' : 'O',
            members: ['hal'],
            posts,
          })),
        );
  };
  for (const [format, member] of [
    ['slack', 'hal'],
    ['mattermost', 'hal2'],
  ]) {
    await target.import(exportOf(format, 1), ['-rename', `${format}-closed=${format}-renamed`], { format });
    const hal = await target.claim(member);
    const [secret] = await target.privateChannels(hal);
    const trashed = [
      [`${format}-binned`, owner],
      [secret.channelId, hal],
    ];
    for (const [channelId, caller] of trashed) await target.call('TrashChannel', { channelId }, caller);
    const { channel } = await target.call('MakeChannelPrivate', { channelId: `${format}-renamed` }, owner);

    const later = exportOf(format, 2);
    assert.match(
      (await target.run(['import', format, later, '-dry-run'])).stdout,
      /-binned .*in the trash\n.*-closed .*made private\n[^]*-secret .*in the trash/,
    );
    const report = await rehearse(later, format);
    assert.deepEqual(
      [report.channels, ...[/in the trash/, /made private/, /^messages/].map((reason) => skipped(report, reason))],
      [1, 2, 1, 6],
    );
    assert.deepEqual(
      (await target.call('ListChannels', { prefix: `${format}-` })).channels.map(({ channelId }) => channelId),
      [`${format}-open`],
    );
    assert.deepEqual(await target.texts(channel.channelId, owner), ['Number 0']);

    for (const [channelId, caller] of trashed) await target.call('RestoreChannel', { channelId }, caller);
    await target.import(later, [], { format });
    for (const [channelId, caller] of trashed)
      assert.deepEqual(await target.texts(channelId, caller), ['Number 0', 'Number 1']);
  }
  // Nothing was imported into these.
  for (const [channelId, method] of [
    ['own-binned', 'TrashChannel'],
    ['own-closed', 'MakeChannelPrivate'],
  ]) {
    await target.call('CreateChannel', { channelId });
    await target.call(method, { channelId }, owner);
  }
  const messages = [said('hal', 0, 'New')];
  const report = await rehearse(
    target.slack({ users: ['hal'], channels: { 'own-binned': { messages }, 'own-closed': { messages } } }),
  );
  assert.deepEqual([report.channels, skipped(report, /in the trash/), skipped(report, /made private/)], [0, 1, 1]);
});

test('a run that adds nothing writes nothing to the log', async () => {
  const members = ['dan', 'eli'];
  const messages = Array.from({ length: 600 }, (_, i) =>
    said('dan', i, `Message ${i}`, {
      ...(i % 5 === 4 && { thread_ts: ts(0) }),
      ...(i % 10 === 0 && { reactions: [{ name: '+1', users: members.map(idOf) }] }),
      ...(i === 7 && { pinned_to: ['C'] }),
      ...(i === 8 && { edited: { ts: ts(9) }, files: [{ id: 'F1', name: 'a.txt' }] }),
    }),
  );
  const exports = {
    slack: target.slack({
      users: members,
      channels: { same: { members, messages, topic: { value: 'Topic' }, is_archived: true } },
      groups: { same2: { members, messages } },
      dms: { DSAME: { members, messages } },
      files: { 'attachments/F1-a.txt': Buffer.from('a') },
    }),
    mattermost: writeMattermost(target.dir, 'team', { fay: {} }, [
      { name: 'same3', members: ['fay'], posts: [['fay', 0, 'Once']] },
      { name: 'undated', members: ['fay'], posts: [['fay', 9e9, 'Future']] },
    ]),
  };
  const lastIndex = async () => (await target.call('Status', {})).lastIndex;
  for (const [format, path] of Object.entries(exports)) {
    const start = await lastIndex();
    const report = await target.import(path, [], { format });
    assert.ok(Number(await lastIndex()) > Number(start));
    // The leader's own jobs may write meanwhile.
    await until('a run without a write', async () => {
      const index = await lastIndex();
      assert.deepEqual(await target.import(path, [], { format }), report);
      return (await lastIndex()) === index;
    });
  }
});

test('links between messages lead to their copies, whichever channel comes first', async () => {
  const link = (channel, second, query = '') =>
    `https://acme.slack.com/archives/C${channel.toUpperCase()}/p${ts(second).replace('.', '')}${query}`;
  const contents = {
    users: ['gil'],
    channels: {
      east: {
        messages: [
          said('gil', 0, 'Start'),
          said('gil', 2, `<${link('west', 1)}|there>`),
          said('gil', 5, `<${link('west', 4, `?thread_ts=${ts(1)}&amp;cid=CWEST`)}>`),
          said('gil', 6, `<${link('east', 5)}>`),
          said('gil', 7, `<${link('west', 99)}>`),
          said('gil', 8, '<https://acme.slack.com/archives/CWEST>'),
        ],
      },
      west: {
        messages: [
          said('gil', 1, `<${link('east', 0)}>`, { reactions: [{ name: '+1', users: [idOf('gil')] }] }),
          said('gil', 4, `<${link('east', 2)}>`, { thread_ts: ts(1) }),
          said('gil', 9, 'End'),
        ],
      },
    },
  };
  assert.equal(altered(await rehearse(target.slack(contents)), /still lead to Slack/), 1);
  assert.deepEqual(await target.texts('east'), [
    'Start',
    `[there](${WEB}#west/1)`,
    `${WEB}#west/1/thread/3`,
    `${WEB}#east/3`,
    link('west', 99),
    `${WEB}#west`,
  ]);
  assert.deepEqual(await target.texts('west'), [`${WEB}#east/1`, `${WEB}#east/2`, 'End']);

  contents.channels.east.messages = [said('gil', 10, `<${link('west', 9)}>`)];
  contents.channels.west.messages = [];
  await rehearse(target.slack(contents));
  assert.equal((await target.texts('east')).at(-1), `${WEB}#west/4`);
});
