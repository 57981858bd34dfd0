// raftogramctl import: what the source has closed does not stay open here. Each test has names of its own.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { EPOCH, Target, person, said, skipped, writeFolder, writeMattermost } from '../lib/imports.mjs';

const MATTERMOST = { format: 'mattermost' };
const KEPT = /^restrictions/;
/** @type {Target} */
let target;
/** @type {{authorization: string}} */
let keeper;

before(async () => {
  const rights = 'channels: {"*": [read, send, manage]}, cluster: [users], conversations: [manage]';
  target = await Target.start({ size: 1, auth: `    keeper: {${rights}}\n` });
  keeper = await target.team.join('keeper', ['keeper']);
  target.tokenFile = target.saveToken('keeper.token', keeper);
});
after(() => target?.stop());

/** @param {object} caller */
const publicIds = async (caller) =>
  (await target.call('ListChannels', { kinds: ['PUBLIC'] }, caller)).channels.map(({ channelId }) => channelId);

test('whoever has left or become a guest is restricted, once, and not by a dry run or with -keep-access', async () => {
  const week = (cyd, dan, staff, seconds) =>
    target.slack({
      users: ['ann', person('cyd', cyd), person('dan', dan)],
      channels: {
        project: { members: ['ann', 'dan'] },
        staff: { members: staff, messages: seconds.map((second) => said('ann', second, 'For staff')) },
      },
    });
  await target.import(week({}, {}, ['ann', 'cyd', 'dan'], [0]));
  const dan = await target.claim('dan');
  const next = (...seconds) => week({ deleted: true }, { is_restricted: true }, ['ann'], seconds);
  const state = async () => [(await target.user('cyd')).isDisabled, (await target.user('dan')).isGuest];
  assert.match((await target.run(['import', 'slack', next(0), '-dry-run'])).stdout, /cyd +disabled; has left/);
  assert.equal(skipped(await target.import(next(0), ['-keep-access']), KEPT), 2);
  assert.deepEqual(await state(), [false, false]);

  const { altered } = await target.import(next(0, 1));
  assert.deepEqual(altered.map(({ example }) => example).sort(), ['cyd', 'dan', 'dan']);
  assert.deepEqual([await state(), await publicIds(dan)], [[true, true], ['project']]);
  assert.doesNotMatch((await target.run(['invite', '-unclaimed'])).stdout, /^cyd/m);
  assert.equal(Math.floor((await target.history('staff')).at(-1).timestampUnixMs / 1000), EPOCH + 1);

  await target.call('SetDisabled', { userId: 'cyd', isDisabled: false });
  await target.call('SetGuest', { userId: 'dan', isGuest: false });
  assert.equal(skipped(await target.import(next(0, 1)), KEPT), 2);
  assert.deepEqual(await state(), [false, false]);
});

test('a guest loses the public channel that no longer lists them, and keeps the one that they got here', async () => {
  const week = (members) =>
    writeMattermost(target.dir, 'visits', { gus: { email: 'gus@x', roles: 'system_guest' } }, [
      { name: 'visit-ended', type: 'O', members },
      { name: 'visit-given', type: 'O', members: [] },
    ]);
  await target.import(week(['gus']), [], MATTERMOST);
  await target.call('AddChannelMembers', { channelId: 'visit-given', userIds: ['gus'] }, keeper);
  const tokenFile = target.saveToken('root.token', target.team.root); // it manages no channel
  const { stderr } = await target.run(['import', 'mattermost', week([])], { tokenFile });
  assert.match(stderr, /have an admin run: raftogramctl channel remove visit-ended gus/);
  await target.import(week([]), [], MATTERMOST);
  assert.deepEqual(await publicIds(await target.claim('gus')), ['visit-given']);
});

test('an account is only reported if it is the caller, was named in -user, or is of another team', async () => {
  await target.team.join('eve');
  const week = (more) => target.slack({ users: [person('boss', more), person('old-eve', { deleted: true })] });
  await target.import(week({}), ['-user', 'boss=keeper', '-user', 'old-eve=eve']);
  assert.equal(skipped(await target.import(week({ deleted: true })), KEPT), 2);
  const team = (teams) => writeMattermost(target.dir, 'red', { fay: { email: 'fay@x', teams } });
  await target.import(team([{ name: 'red' }]), [], MATTERMOST);
  await target.import(team([{ name: 'red', delete_at: EPOCH * 1000 }, { name: 'blue' }]), [], MATTERMOST);
  for (const id of ['keeper', 'eve', 'fay']) assert.equal((await target.user(id)).isDisabled, false, id);
  await target.import(team([]), [], MATTERMOST);
  assert.equal((await target.user('fay')).isDisabled, true);
});

test('a second team stops before it writes, and the choices keep the teams apart', async () => {
  const team = (name, second) =>
    writeMattermost(target.dir, name, { [name]: `${name}@x` }, [
      { name: 'town-square', type: 'O', members: [name], posts: [[name, second, `of ${name}`]] },
    ]);
  await target.import(team('board', 5), [], MATTERMOST);
  for (const [second, ...flags] of [[9], [1], [9, '-yes'], [9, '-dry-run']]) {
    const { stderr } = await target.run(['import', 'mattermost', team('sales', second), ...flags], { code: 1 });
    assert.match(
      stderr,
      /-rename town-square=town-square-mattermost.*-rename town-square=town-square\n[^]*-private.*-roles ''/,
    );
    assert.deepEqual([await target.user('sales'), await target.texts('town-square')], [undefined, ['of board']]);
  }
  await target.import(team('sales', 9), ['-private', '-roles', ''], MATTERMOST);
  const forgotten = await target.run(['import', 'mattermost', team('sales', 11)], { code: 1 });
  assert.match(forgotten.stderr, /was imported as a private one.*-private/);
  await target.import(team('sales', 9), ['-private'], MATTERMOST);
  const sales = await target.claim('sales');
  assert.deepEqual([await publicIds(sales), await target.secrets(sales)], [[], ['of sales']]);
  assert.deepEqual(await target.texts('town-square'), ['of board']);
});

test('a channel that has become private stops the import, until its public copy is gone', async () => {
  const messages = [said('hal', 0, 'Salaries')];
  const weeks = {
    slack: (isOpen) =>
      target.slack({
        users: ['hal'],
        [isOpen ? 'channels' : 'groups']: { 'slack-hr': { members: ['hal'], messages } },
      }),
    mattermost: (isOpen) =>
      writeMattermost(target.dir, 'hr', { ivy: 'ivy@x' }, [
        { name: 'mattermost-hr', type: isOpen ? 'O' : 'P', members: ['ivy'], posts: [['ivy', 0, 'Salaries']] },
      ]),
  };
  for (const [format, member] of [
    ['slack', 'hal'],
    ['mattermost', 'ivy'],
  ]) {
    await target.import(weeks[format](true), [], { format });
    const { stderr } = await target.run(['import', format, weeks[format](false)], { code: 1 });
    await target.run(stderr.match(/raftogramctl (channel trash [\w-]+)/)[1].split(' '));
    for (let run = 0; run < 2; run++) await target.import(weeks[format](false), [], { format });
    assert.ok(!(await publicIds(target.team.root)).includes(`${format}-hr`));
    assert.deepEqual(await target.secrets(await target.claim(member)), ['Salaries']);
  }
});

test("an organization's workspaces are opened to each other only with -keep-access", async () => {
  /** @param {string[]} workspaces */
  const organization = (...workspaces) => {
    const files = workspaces.flatMap((name) => [
      [`teams/${name}/users.json`, [person(name)]],
      [`teams/${name}/channels.json`, [{ id: `C${name}`, name: `${name}-news`, members: [person(name).id] }]],
    ]);
    return writeFolder(target.dir, Object.fromEntries(files));
  };
  const opened = async () => (await publicIds(keeper)).filter((id) => /^grid.*-news$/.test(id)).sort();
  /** @param {string} path */
  const stops = async (path) =>
    assert.match((await target.run(['import', 'slack', path], { code: 1 })).stderr, /Grid.*-private.*-keep-access/);

  await stops(organization('grida', 'gridb'));
  await target.import(organization('gridx', 'gridy'), ['-private']);
  assert.deepEqual(await opened(), []);
  await target.import(organization('grida'));
  await stops(organization('grida', 'gridb'));
  await target.import(organization('grida', 'gridb'), ['-keep-access']);
  await target.import(organization('grida', 'gridb'));
  assert.deepEqual(await opened(), ['grida-news', 'gridb-news']);
});
