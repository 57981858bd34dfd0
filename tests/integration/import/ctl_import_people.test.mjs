// raftogramctl import: who gets in, and who stays apart. Each test has names of its own.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Target, person, said, writeMattermost } from '../lib/imports.mjs';

/** @type {Target} */
let target;

before(async () => {
  target = await Target.start({ size: 1, auth: '    keeper: {cluster: [users], conversations: [manage]}\n' });
});
after(() => target?.stop());

/** @param {string} team @param {object} users @param {object[]} [conversations] @param {string[]} flags */
const bring = (team, users, conversations, ...flags) =>
  target.run(['import', 'mattermost', writeMattermost(target.dir, team, users, conversations), ...flags]);
/** @param {string} userId */
const secretsOf = async (userId) => target.secrets(await target.claim(userId));

test('a Mattermost user without a team gets no link, and a guest of any kind is one here', async () => {
  const guest = { teams: [{ name: 'in', roles: 'team_guest' }] };
  await bring('in', {
    'in-a': {},
    'in-b': { teams: null },
    'in-c': { teams: [] },
    'in-d': { teams: undefined },
    'in-e': guest,
    'in-f:remote': {},
  });
  assert.deepEqual(
    (await target.call('ListUsers', { prefix: 'in-' })).users.map(({ roles, isDisabled, isGuest }) => [
      roles.join(),
      isDisabled,
      isGuest,
    ]),
    [['member', false, false], ...Array(3).fill(['', true, false]), ...Array(2).fill(['', false, true])],
  );
  assert.deepEqual((await target.run(['invite', '-unclaimed', '-prefix', 'in-'])).stdout.match(/^in-./gm), [
    'in-a',
    'in-e',
    'in-f',
  ]);
  await bring('in', { 'in-a': guest });
  assert.equal((await target.user('in-a')).isGuest, true);
  const [, remedies] = (await bring('in', { 'in-e': {} })).stdout.match(/is a guest only here.*?raftogramctl (.*)/);
  for (const remedy of remedies.split(' && raftogramctl ')) await target.run(remedy.split(' '));
  const { isGuest, roles } = await target.user('in-e');
  assert.deepEqual([isGuest, roles], [false, ['member']]);
});

test('guests get the channels that list them, and a later run does not undo a removal', async () => {
  const UNTIL = 4000000000;
  const conversation = (name, members) => ({ name, members, posts: [['host', 0, `in ${name}`]] });
  const slackOf = (name, members) => ({ [name]: { members, messages: [said('host', 0, `in ${name}`)] } });
  const exports = {
    slack: target.slack({
      users: ['host', person('slack-guest', { is_ultra_restricted: true, profile: { guest_expiration_ts: UNTIL } })],
      channels: { ...slackOf('slack-open', ['host', 'slack-guest']), ...slackOf('slack-staff', ['host']) },
      groups: slackOf('slack-secret', ['host', 'slack-guest']),
    }),
    mattermost: writeMattermost(
      target.dir,
      'visits',
      { host: 'host@x', 'mattermost-guest': { roles: 'system_guest' } },
      [
        { ...conversation('mattermost-open', ['host', 'mattermost-guest']), type: 'O' },
        { ...conversation('mattermost-staff', ['host']), type: 'O' },
        conversation('mattermost-secret', ['host', 'mattermost-guest']),
      ],
    ),
  };
  for (const [format, path] of Object.entries(exports)) {
    const [userId, channelId] = [`${format}-guest`, `${format}-open`];
    assert.match(
      (await target.run(['import', format, path, '-dry-run'])).stdout,
      new RegExp(`^person +${userId} .*new, guest$`, 'm'),
    );
    for (let run = 0; run < 2; run++) assert.deepEqual((await target.import(path, [], { format })).skipped, []);
    const { isGuest, guestUntilUnixMs } = await target.user(userId);
    assert.deepEqual([isGuest, Number(guestUntilUnixMs)], [true, format === 'slack' ? UNTIL * 1000 : 0]);
    const guest = await target.claim(userId);
    const publicIds = async () =>
      (await target.call('ListChannels', {}, guest)).channels
        .filter(({ isPrivate }) => !isPrivate)
        .map((each) => each.channelId);
    await target.call('SendMessage', { channelId, payload: Buffer.from('Hello') }, guest);
    assert.deepEqual(
      [await publicIds(), await target.texts(channelId, guest), await target.secrets(guest)],
      [[channelId], [`in ${channelId}`, 'Hello'], [`in ${format}-secret`]],
    );
    await target.call('RemoveChannelMember', { channelId, userId }, guest);
    await target.import(path, [], { format });
    assert.deepEqual(await publicIds(), []);
  }
});

test('a later run gives their channels to a guest whom an older release has imported, and none to one who is a guest only here', async () => {
  const run = (fields, ...flags) =>
    bring(
      'former',
      { former: fields, narrowed: {} },
      [{ name: 'former', type: 'O', members: ['former', 'narrowed'] }],
      ...flags,
    );
  await run({}, '-roles', '');
  for (const userId of ['former', 'narrowed']) await target.call('SetGuest', { userId, isGuest: true });
  const callers = [await target.claim('former'), await target.claim('narrowed')];
  const counts = () =>
    Promise.all(callers.map(async (caller) => (await target.call('ListChannels', {}, caller)).channels.length));
  assert.deepEqual(await counts(), [0, 0]);
  await run({ roles: 'system_guest' });
  assert.deepEqual(await counts(), [1, 0]);
});

test('a guest who lacks the end date of the export gets it', async () => {
  const UNTIL = 4000000000;
  const write = (more) =>
    target.slack({
      users: [
        person('dated', { is_restricted: true, ...more }),
        person('demoted', { is_restricted: 'profile' in more, ...more }),
      ],
    });
  // As after a run that was interrupted between the account and its date.
  await target.import(write({}));
  const path = write({ profile: { guest_expiration_ts: UNTIL } });
  await target.import(path);
  for (const userId of ['dated', 'demoted'])
    assert.equal(Number((await target.user(userId)).guestUntilUnixMs), UNTIL * 1000, userId);
  assert.deepEqual((await target.import(path)).skipped, []);
});

test('namesakes of three servers keep their own accounts and conversations, in any order of runs', async () => {
  const server = (host, ...flags) =>
    bring(
      'main',
      { alex: `alex@${host}`, boss: host === 'a' ? 'boss@all' : 'Boss@All' },
      [
        { name: 'hr', members: ['alex', 'boss'], posts: [['alex', 0, `hr ${host}`]] },
        { members: ['alex', 'boss'], posts: [['boss', 0, `direct ${host}`]] },
      ],
      ...flags,
    );
  await server('a');
  assert.match((await server('b', '-dry-run')).stderr, /alex <alex@b> is not .* alex, and would get the account alex2/);
  for (const host of 'bccba') await server(host);
  await server('a', '-user', 'alex=alex');
  for (const [id, host] of [
    ['alex', 'a'],
    ['alex2', 'b'],
    ['alex3', 'c'],
  ])
    assert.deepEqual(await secretsOf(id), [`direct ${host}`, `hr ${host}`]);
  assert.equal((await secretsOf('boss')).length, 6);
});

test('-user follows a changed address, and is remembered', async () => {
  const notes = [{ name: 'notes', members: ['moved'], posts: [['moved', 0, 'Mine']] }];
  await bring('move', { moved: 'old@a' }, notes);
  await bring('move', { moved: 'new@a' }, notes, '-user', 'moved=moved');
  await bring('move', { moved: 'new@a' }, notes);
  assert.deepEqual([await secretsOf('moved'), await target.user('moved2')], [['Mine'], undefined]);
});

test('channels of the same team and name stay apart, and each still takes later messages and members', async () => {
  const users = { both: 'both@x', one: 'one@x', two: 'two@x', late: 'late@x' };
  const channel = (name, type, member, second) => ({
    name,
    type,
    members: ['both', member],
    posts: [['both', second, `${name} ${member}`]],
  });
  const first = [
    channel('closed', 'P', 'one', 1),
    channel('opens', 'P', 'one', 1),
    channel('closes', 'O', 'one', 1),
    channel('open', 'O', 'one', 1),
    { name: 'empty', members: ['both', 'one'] },
  ];
  const second = [
    channel('closed', 'P', 'two', 2),
    channel('opens', 'O', 'two', 2),
    channel('closes', 'P', 'two', 2),
    channel('open', 'O', 'two', 2),
    channel('empty', 'P', 'two', 2),
  ];
  await bring('same', users, first);
  assert.match(
    (await bring('same', users, second, '-rename', 'open=open2', '-keep-access')).stdout,
    /closed .*kept apart/,
  );
  second[0].members.push('late');
  second[0].posts.push(['late', 3, 'more']);
  for (const channels of [first, second]) await bring('same', users, channels);
  assert.deepEqual(await secretsOf('one'), ['', 'closed one', 'opens one']);
  assert.deepEqual(await secretsOf('two'), ['closed two,more', 'closes two', 'empty two']);
  assert.deepEqual(await secretsOf('late'), ['closed two,more']);
  assert.deepEqual(await Promise.all(['opens', 'closes', 'open', 'open2'].map((id) => target.texts(id))), [
    ['opens two'],
    ['closes one'],
    ['open one'],
    ['open two'],
  ]);
  assert.match((await target.run(['history', 'open'])).stdout, /\[imported\] both +open one/);
});

test('a Slack id counts in its workspace, whatever the address', async () => {
  for (const [second, workspace] of ['T1', 'T2', 'T1'].entries()) {
    const conversation = { members: ['sam'], messages: [said('sam', second, workspace)] };
    await target.import(
      target.slack({
        users: [person('sam', { team_id: workspace, profile: { email: `sam@${second}` } })],
        groups: { own: conversation },
        dms: { D1: conversation },
      }),
    );
  }
  assert.deepEqual(
    [await secretsOf('sam'), await secretsOf('sam2')],
    [
      ['T1,T1', 'T1,T1'],
      ['T2', 'T2'],
    ],
  );
});

test('namesakes without an address need -user once, and later exports of either server do not', async () => {
  /** @param {number[]} seconds */
  const command = (...seconds) => [
    'import',
    'mattermost',
    writeMattermost(target.dir, 'bare', { kim: {}, chief: 'chief@all', [`new${seconds.at(-1)}`]: {} }, [
      { members: ['kim', 'chief'], posts: seconds.map((second) => ['chief', second, `m${second}`]) },
    ]),
  ];
  await target.run(command(1));
  assert.match((await target.run(command(2), { code: 1 })).stderr, /no address.*-user kim=kim/);
  assert.equal(await target.user('new2'), undefined);
  const other = await target.team.join('kimberly');
  await target.run([...command(2), '-user', 'kim=kimberly']);
  for (const seconds of [[1], [2], [1, 3], [2, 4]]) await target.run(command(...seconds));
  assert.deepEqual([await secretsOf('kim'), await target.secrets(other)], [['m1,m3'], ['m2,m4']]);
});

test('a member who was added here does not read the channel of another server', async () => {
  const users = { pat: 'pat@x', quin: 'quin@x' };
  await bring('local', users, [
    { name: 'full', members: ['pat'], posts: [['pat', 1, 'first']] },
    { name: 'void', members: ['pat'] },
  ]);
  const pat = await target.claim('pat');
  for (const { channelId, isPrivate } of (await target.call('ListChannels', {}, pat)).channels) {
    if (isPrivate) await target.call('AddChannelMembers', { channelId, userIds: ['quin'] }, pat);
  }
  const command = [
    'import',
    'mattermost',
    writeMattermost(
      target.dir,
      'local',
      users,
      ['full', 'void'].map((name) => ({ name, members: ['pat'], posts: [['pat', 2, 'second']] })),
    ),
  ];
  const { stdout, stderr } = await target.run([...command, '-dry-run']);
  assert.match(stdout, /full .*kept apart/);
  assert.match(stderr, /void" matches .* only by its members/);
  const tokenFile = target.saveToken('keeper', await target.team.join('keeper', ['keeper']));
  await target.run(command, { tokenFile });
  assert.doesNotMatch((await secretsOf('quin')).join(), /second/);
  assert.equal((await target.secrets(pat)).filter((texts) => texts === 'second').length, 2);
});

test('somebody who has joined a team since is reported, with the commands that let them in', async () => {
  await bring('back', { ret: { email: 'ret@x', teams: null } });
  assert.match((await bring('back', { ret: 'ret@x' })).stdout, /user enable ret && raftogramctl user roles ret member/);
});
