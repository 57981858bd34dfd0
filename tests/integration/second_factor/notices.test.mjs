// What the owner and the audit log learn of a second factor.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { enableTotp } from '../lib/totp.mjs';
import { HTTP_SECTION } from '../mail/mailing.mjs';

describe('changes of a second factor', needsRelay(), () => {
  let relay;
  let team;

  before(async () => {
    relay = await Relay.start();
    team = await Team.create({
      size: 1,
      extra: (node, dir) => `${HTTP_SECTION}${relay.section()}audit: {file: ${dir}/audit}\n`,
    });
    await team.start();
  });
  after(() => Promise.all([team?.destroy(), relay?.stop()]));

  async function enter(userId) {
    const email = `${userId}@example.com`;
    await team.call(team.root, 'CreateInvite', { roles: ['member'], email, isMailed: true });
    const { token } = await team.call({}, 'Register', {
      code: codeIn(await relay.next(email), 'invite'),
      userId,
      password: PASSWORD,
    });
    return { email, call: (method, request) => team.call(bearer(token), method, request) };
  }

  test('each is mailed to the owner, six times an hour at most', async () => {
    const { email, call } = await enter('ann');
    const {
      recoveryCodes: [code],
    } = await enableTotp(call);
    assert.match((await relay.next(email)).subject, /second factor .* added/);
    await assert.rejects(call('RemoveTotp', { password: PASSWORD, code: 'wrong' }));
    await call('RemoveTotp', { password: PASSWORD, code });
    const own = await relay.next(email);
    assert.match(own.subject, /second factor .* removed/);
    assert.doesNotMatch(own.text, /The admin/);
    for (let round = 0; round < 2; round += 1) {
      await enableTotp(call);
      assert.match((await relay.next(email)).subject, /added/);
      await team.call(team.root, 'RemoveTotp', { userId: 'ann' });
      assert.match((await relay.next(email)).text, /The admin root/);
    }
    await enableTotp(call);
    await until('the skipped notice', () => team.cluster.nodes[0].process.events('factor_notice_skipped').length === 1);
  });

  test('the audit log has each change and each wrong code, and no secret', async () => {
    const { call } = await enter('bob');
    const { secret, recoveryCodes } = await enableTotp(call);
    for (const secondFactor of ['', 'a-wrong-code', recoveryCodes[0]]) {
      await outcomeOf(team.call({}, 'Login', { userId: 'bob', password: PASSWORD, secondFactor }));
    }
    await call('RemoveTotp', { password: PASSWORD, code: recoveryCodes[1] });
    const audit = () => readFileSync(`${team.cluster.dir}/audit`, 'utf8');
    const lines = () =>
      audit()
        .split('\n')
        .slice(0, -1)
        .filter((line) => line.includes('"bob"'))
        .map((line) => JSON.parse(line))
        .map(({ method, result }) => `${method} ${result}`);
    await until('the last line', () => lines().includes('RemoveTotp OK'));
    assert.deepEqual(lines(), [
      'Register OK',
      'BeginTotp OK',
      'ConfirmTotp OK',
      'Login SECOND_FACTOR_REQUIRED',
      'Login LOGIN_FAILED',
      'Login OK',
      'RemoveTotp OK',
    ]);
    for (const text of [secret, 'a-wrong-code', PASSWORD, ...recoveryCodes]) assert.ok(!audit().includes(text));
  });
});
