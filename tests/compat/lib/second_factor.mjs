// The part of the workload that has every operation of the command `second_factor`.
import { PASSWORD } from '../../integration/lib/logins.mjs';
import { enableTotp } from '../../integration/lib/totp.mjs';

/**
 * Leaves Tess with a second factor.
 * @param {import('./team.mjs').TeamWorkload} team
 */
export async function writeSecondFactor(team) {
  const { code } = await team.call('root', 'CreateInvite', { roles: ['member'] });
  await team.acquire('tess', 'nobody', 'Register', { code, userId: 'tess', password: PASSWORD });
  const enable = async () =>
    (await enableTotp((method, request) => team.call('tess', method, request))).recoveryCodes[0];
  await team.call('tess', 'RemoveTotp', { password: PASSWORD, code: await enable() });
  await enable();
  await team.call('root', 'RemoveTotp', { userId: 'tess' });
  const secondFactor = await enable();
  const login = { userId: 'tess', password: PASSWORD };
  await team.attempt('nobody', 'Login', login);
  await team.attempt('nobody', 'Login', { ...login, secondFactor: 'wrong' });
  await team.call('nobody', 'Login', { ...login, secondFactor });
}
