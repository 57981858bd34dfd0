// What people read: the cause of a refused code, and the chat's name in other apps.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { enableTotp, totp } from '../lib/totp.mjs';

const { team, call } = sharedTeam({ size: 1, route: { to: 'leader', protocol: 'connect' } });

test('a refused code names its cause, but only after the password', async () => {
  const ann = await team.join('ann');
  await assert.rejects(call(ann, 'ConfirmTotp', { code: '123456' }), /NO_SECOND_FACTOR.*setup has expired/);
  const { secret, code, recoveryCodes } = await enableTotp((method, request) => call(ann, method, request));
  const logIn = (secondFactor, password = PASSWORD) => call({}, 'Login', { userId: 'ann', password, secondFactor });
  await assert.rejects(logIn(code, 'another'), /LOGIN_FAILED.*wrong user id or password/);
  await assert.rejects(logIn(code), /LOGIN_FAILED.*the code was used/);
  await assert.rejects(logIn(totp(secret, -6)), /LOGIN_FAILED.*clock is behind/);
  await assert.rejects(logIn(totp(secret, 6)), /LOGIN_FAILED.*the code is wrong: check/);
  await assert.rejects(logIn('12345'), /LOGIN_FAILED.*6 digits/);
  await logIn(
    [...totp(secret, 1)]
      .map((digit, i) => String.fromCodePoint([0x660, 0x6f0, 0x966, 0xff10, 0x1d7e2, 0x30][i] + Number(digit)))
      .join(' '),
  );
  await logIn(recoveryCodes[0]);
  await assert.rejects(logIn(recoveryCodes[0]), /LOGIN_FAILED.*the recovery code/);
  await assert.rejects(call(ann, 'RemoveTotp', { password: 'another', code }), /LOGIN_FAILED.*wrong password/);
  await assert.rejects(call(ann, 'RemoveTotp', { password: PASSWORD, code }), /the code was used/);
  await assert.rejects(
    call(ann, 'ChangePassword', { oldPassword: PASSWORD, newPassword: PASSWORD, secondFactor: code }),
    /the code was used/,
  );
  await assert.rejects(
    call({}, 'Register', { code: await team.invite({ userId: 'ann' }), password: PASSWORD, secondFactor: code }),
    /the code was used/,
  );
});

test('an authenticator shows the name and the host', async () => {
  const { clusterId } = await call(team.root, 'Status');
  const place = `${team.cluster.nodes[0].http.replace(':', ' ')} (${clusterId.slice(0, 8)})`;
  for (const [name, issuer] of [
    ['', place],
    ['Star Trek: Web', 'Star Trek Web'],
    [`a${'語'.repeat(42)}`, `a${'語'.repeat(15)}`],
  ]) {
    await call(team.root, 'SetOrganization', { name });
    const uri = new URL((await call(team.root, 'BeginTotp', { password: PASSWORD })).uri);
    assert.deepEqual(
      [decodeURIComponent(uri.pathname), uri.searchParams.get('issuer')],
      [`/${issuer}:root@${place}`, issuer],
    );
  }
});

test('the manifest follows the name', async () => {
  let etag = '"none"';
  const get = () =>
    fetch(`http://${team.cluster.nodes[0].http}/manifest.webmanifest`, { headers: { 'if-none-match': etag } });
  for (const name of ['Müller "&" Co\\', '']) {
    await call(team.root, 'SetOrganization', { name });
    const response = await get();
    const manifest = await response.json();
    assert.deepEqual(
      [manifest.name, manifest.short_name, response.headers.get('cache-control')],
      [name || 'raftogram', name || 'raftogram', 'no-cache'],
    );
    etag = response.headers.get('etag');
    assert.equal((await get()).status, 304);
  }
});
