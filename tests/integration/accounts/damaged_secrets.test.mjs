// The error for a token or a code that was not copied right speaks of that secret, and does not show it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { basic, bearer } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack } from '../lib/slack.mjs';

let token;
let invite;

const { team } = sharedTeam({ size: 1, irc: true, extra: 'slack: {enabled: true}' }, async () => {
  ({ token } = await team.call(team.root, 'CreateToken', { name: 'test' }));
  ({ code: invite } = await team.call(team.root, 'CreateInvite', { roles: ['member'] }));
});

for (const protocol of ['grpc', 'connect', 'ws']) {
  test(`${protocol} says what is wrong with a token`, async () => {
    for (const [secret, pattern] of [
      [token.slice(0, -1), /it is cut off: an API token has 47 characters/],
      [`${token}.`, /it is too long: an API token/],
      [token.slice(1), /it is neither an API token, which begins with rgt_, nor a JWT/],
      [`xoxb-${token}`, /leave out xoxb-/],
      [invite, /it is the code of an invite/],
      ['whsec_AAAA', /signs a webhook/],
    ]) {
      await assert.rejects(team[protocol](team.node, bearer(secret), 'ListChannels'), ({ outcome, message }) => {
        assert.equal(outcome, 'UNAUTHENTICATED TOKEN_INVALID');
        assert.match(message, pattern);
        return !message.includes(secret.slice(-20));
      });
    }
  });
}

test("MCP and Slack's API say that a token is cut off", async () => {
  const cut = token.slice(0, -1);
  const headers = { ...bearer(cut), 'content-type': 'application/json' };
  assert.match((await exchange(team.node, '/mcp', { method: 'POST', headers, body: '{}' })).text, /it is cut off/);
  const { error, response_metadata: metadata } = await callSlack(team.node, cut, 'auth.test');
  assert.match(`${error}: ${metadata?.messages}`, /^invalid_auth: .*it is cut off/);
});

test('a token in place of a password is named', async (t) => {
  await assert.rejects(team.connect(team.node, basic('root', token), 'ListChannels'), /with the scheme Bearer/);
  const irc = new IrcClient(team.node.irc);
  t.after(() => irc.close());
  await irc.requestCaps(['sasl']);
  assert.match((await irc.authenticate('root', token.slice(0, -1))).raw, / 904 .*API token, copy its 47 characters/);
});

test('raftogramctl says the same', async () => {
  const path = saveSecret(team.cluster.dir, 'cut', token.slice(0, -1));
  const env = { XDG_CONFIG_HOME: team.cluster.dir };
  for (const [args, code] of [
    [['whoami', '-token-file', path], 1],
    [['token', 'inspect', path], 1],
    [['login', 'root', '-password-file', path], 1],
  ]) {
    assert.match((await ctl([...args, '-addr', team.node.grpc], { code, env })).stderr, /API token.* 47 characters/);
  }
});

test('an invite that is cut off is called incomplete', async () => {
  const request = { code: invite.slice(0, -1), userId: 'ann', password: PASSWORD };
  await assert.rejects(team.call({}, 'Register', request), /INVITE_INVALID: the invite is incomplete/);
});
