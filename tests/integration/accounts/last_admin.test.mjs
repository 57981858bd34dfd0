// No change of an account leaves a cluster with only such admins as cannot act.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';

const LAST_ADMIN = 'FAILED_PRECONDITION LAST_ADMIN';

async function startWithBot(t) {
  const team = await Team.create({ size: 1 });
  t.after(() => team.destroy());
  await team.start();
  await team.call(team.root, 'CreateBot', { userId: 'script', roles: ['admin'] });
  const tokenBy = async (creator) => bearer((await team.call(creator, 'CreateToken', { userId: 'script' })).token);
  const disable = (caller, userId) => outcomeOf(team.call(caller, 'SetDisabled', { userId, isDisabled: true }));
  return { team, tokenBy, disable };
}

test('a bot counts as an admin only with a token that stays unpaused', async (t) => {
  const { team, tokenBy, disable } = await startWithBot(t);
  const { root, operator } = team;
  assert.equal(await disable(root, 'root'), LAST_ADMIN, 'without a token');
  const script = await tokenBy(root);
  assert.deepEqual([await disable(root, 'root'), await disable(script, 'root')], [LAST_ADMIN, LAST_ADMIN]);

  const ann = await team.join('ann', ['admin']);
  await tokenBy(ann);
  assert.equal(await disable(root, 'ann'), 'OK');
  assert.equal(await disable(root, 'root'), LAST_ADMIN, 'the other token is paused already');

  await team.call(root, 'SetRoles', { userId: 'root', roles: ['member'] });
  assert.equal(await disable(script, 'root'), LAST_ADMIN, 'the creator is no admin any more');

  const lasting = await tokenBy(operator);
  assert.equal(await disable(lasting, 'root'), 'OK');
  assert.equal(await disable(lasting, 'operator'), LAST_ADMIN, 'the creator has no account');
});

test('the last person cannot give up their roles to a bot without a token', async (t) => {
  const { team, tokenBy } = await startWithBot(t);
  const change = (method, request) => outcomeOf(team.call(team.root, method, { userId: 'root', ...request }));
  assert.equal(await change('SetRoles', { roles: ['member'] }), LAST_ADMIN);
  assert.equal(await change('SetGuest', { isGuest: true }), LAST_ADMIN);
  await tokenBy(team.root);
  assert.equal(await change('SetGuest', { isGuest: true }), 'OK');
});
