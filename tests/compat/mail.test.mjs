// Mail while a release without it is a member, and the rollback while only strangers call its methods.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { ctl } from '../integration/lib/ctl.mjs';
import { PASSWORD } from '../integration/lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../integration/lib/relay.mjs';
import { HTTP_SECTION, operatorFlags } from '../integration/mail/mailing.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

const ANN = 'ann@example.com';

for (const release of RELEASES.filter(({ format }) => format === 10)) {
  test(`beside a member of ${release.name}, mail waits for the upgrade`, needsRelay(), async (t) => {
    const relay = await Relay.start();
    const mailers = new Set();
    const team = await Team.create({ extra: (node) => HTTP_SECTION + (mailers.has(node) ? relay.section() : '') });
    t.after(() => Promise.all([team.destroy(), relay.stop()]));
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const restart = async (node, program) => {
      assert.equal((await cluster.stopNode(node.index)).code, 0);
      node.program = program;
      cluster.writeConfigs();
      cluster.startNode(node.index);
      await cluster.leader();
      await cluster.ready(node);
    };
    const outcome = (caller, method, request) => outcomeOf(team.connect(upgraded, caller, method, request));
    const login = () => team.connect(upgraded, {}, 'Login', { userId: ANN, password: PASSWORD });
    old.program = release.daemon;
    await team.start();
    await team.call(team.root, 'CreateUser', { userId: 'ann', email: ANN });
    await team.call({}, 'Register', { code: await team.invite({ userId: 'ann' }), password: PASSWORD });

    // Without a relay nothing uses the new format, even while every member has it.
    await restart(old, TODAY.daemon);
    await login();
    assert.equal(await outcome({}, 'RequestPasswordReset', { login: ANN }), 'FAILED_PRECONDITION MAIL_DISABLED');
    await restart(old, release.daemon);

    mailers.add(upgraded);
    await restart(upgraded, TODAY.daemon);
    const ann = { authorization: `Bearer ${(await login()).token}` };
    const setEmail = () => outcome(ann, 'SetEmail', { email: ANN, password: PASSWORD });
    assert.deepEqual(
      [
        await setEmail(),
        await outcome(team.root, 'CreateInvite', { email: ANN, isMailed: true }),
        await outcome({}, 'RequestPasswordReset', { login: ANN }),
      ],
      Array(3).fill('UNAVAILABLE MEMBER_TOO_OLD'),
    );
    assert.deepEqual(relay.mails, []);

    await restart(old, TODAY.daemon);
    await until('the new format', async () => (await setEmail()) === 'OK');
    assert.equal(await outcome({}, 'ConfirmEmail', { code: codeIn(await relay.next(ANN), 'confirm') }), 'OK');
    assert.equal(await outcome({}, 'RequestPasswordReset', { login: ANN }), 'OK');
    const code = codeIn(await relay.next(ANN), 'invite');
    assert.equal((await team.connect(old, {}, 'Register', { code, password: PASSWORD })).user.isEmailConfirmed, true);
    cluster.nodes.forEach(assertNothingQuarantined);
  });

  test(`switching mail on logs that it ends the rollback to ${release.name}`, async (t) => {
    let section = '';
    const team = await Team.create({ size: 1, extra: () => HTTP_SECTION + section });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [node] = cluster.nodes;
    node.program = release.daemon;
    await team.start();
    await cluster.stopNode(0);
    node.program = TODAY.daemon;
    section = `mail: {url: "smtp://${node.http}", from: chat@example.com}\n`; // no mail is sent
    cluster.writeConfigs();
    cluster.startNode(0);
    await until('the new format', () =>
      node.process.events('data_dir_fenced').some(({ format }) => Number(format) === 11),
    );
    assert.equal(node.process.events('mail_ends_rollback').length, 1);
  });
}

for (const release of RELEASES.filter(({ format }) => format === 11).slice(-1)) {
  test(
    `on the format of ${release.name}, a run repeats the mail of a node that was killed`,
    needsRelay(),
    async (t) => {
      const relay = await Relay.start();
      const team = await Team.create({ size: 1, extra: () => HTTP_SECTION + relay.section() });
      t.after(() => Promise.all([team.destroy(), relay.stop()]));
      const [node] = team.cluster.nodes;
      node.program = release.daemon;
      await team.start();
      for (const userId of ['ann', 'bob'])
        await team.call(team.root, 'CreateUser', { userId, email: `${userId}@example.com` });
      await team.cluster.stopNode(0);
      node.program = TODAY.daemon;
      team.cluster.startNode(0);
      await team.cluster.leader();

      const run = async () => (await ctl([...operatorFlags(team, node), 'invite', '-unclaimed', '-mail'])).stderr;
      await relay.rule({ at: 'RCPT', to: ANN });
      const running = run();
      await relay.untilRuled(ANN);
      await node.process.stop('SIGKILL');
      await relay.rule();
      team.cluster.startNode(0);
      assert.match(await running, /Mailed: 2/);
      await relay.next(ANN);
      assert.match(await run(), /Skipped: 2/);
    },
  );
}
