// An invite goes through a follower and a real relay, and its link makes an account.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, needsRelay } from '../lib/relay.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { HTTP_SECTION, PUBLIC_URL } from './mailing.mjs';

const at = (name) => `${name}@example.com`;

describe('mail', needsRelay(), () => {
  let relay;
  before(async () => {
    relay = await Relay.start();
  });
  after(() => relay?.stop());

  const { team, call } = sharedTeam({
    extra: (node, dir) => `${HTTP_SECTION}${relay.section()}audit: {file: ${dir}/${node.id}.audit}\n`,
    route: { to: 'follower' },
  });
  const outcome = (caller, method, request) => outcomeOf(call(caller, method, request));
  const register = (code, userId) => team.call({}, 'Register', { code, userId, password: PASSWORD });
  const invites = async () => (await call(team.root, 'ListTokens', {})).tokens.filter(({ usesLeft }) => usesLeft > 0);

  test('a mailed invite works once, proves its address, and is stored nowhere', async () => {
    await call(team.root, 'SetProfile', { displayName: 'Røøt <b>' });
    const { code, url } = await team.connect(team.follower, team.root, 'CreateInvite', {
      roles: ['member'],
      email: ` ${at('Ann')} `,
      isMailed: true,
    });
    const mail = await relay.next(at('Ann'));
    assert.equal(url, `${PUBLIC_URL}#invite=${code}`);
    assert.equal(mail.subject, 'Røøt <b> invites you to chat.example.com');
    assert.ok(mail.text.includes(`\n${url}\n`) && mail.html.includes(`href="${url}"`) && !mail.html.includes('<b>'));
    assert.deepEqual(
      (await invites()).map(({ name }) => name),
      [at('Ann')],
    );
    const { user } = await register(code, 'ann');
    assert.deepEqual([user.email, user.isEmailConfirmed, user.roles], [at('Ann'), true, ['member']]);
    assert.equal(await outcomeOf(register(code, 'ann2')), 'PERMISSION_DENIED INVITE_INVALID');
    assert.throws(() => execFileSync('grep', ['-rqF', code, team.cluster.dir]), { status: 1 });
    for (const request of [{ isMailed: true }, { email: at('x'), maxUses: 2 }, { email: 'x' }]) {
      assert.equal(await outcome(team.root, 'CreateInvite', request), 'INVALID_ARGUMENT INVALID_FIELD');
    }
    assert.equal(
      await outcome(team.root, 'CreateInvite', { userId: 'root', isMailed: true }),
      'FAILED_PRECONDITION NO_EMAIL',
    );
  });
});
