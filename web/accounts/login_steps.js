// What the login screen shows only now and then, and so loads on first use.
import { connect } from '../raftogram.js';
import { factorSetup } from '../second_factor/factor_setup.js';

export { confirmationForm, resetRequestForm } from '../mail/email_forms.js';

/**
 * Sets up the second factor that a session must have. It uses a connection of its own, since the chat's would
 * make calls that the session may not.
 * @param {import('../raftogram.js').Client} client
 * @param {import('./session.js').Session} session
 */
export function demandedSetup(client, { token, userId }) {
  const reload = () => window.location.reload();
  const own = connect([client.url, ...client.nodes.map(({ url }) => url)], {
    followPeers: false,
    adaptsTimeouts: true,
    getToken: ({ reason }, rejectedToken) => {
      if (rejectedToken) reload();
      return reason === 'TOKEN_EXPIRING' ? '' : token;
    },
  });
  return factorSetup({ client: own, userId, onDone: reload });
}
