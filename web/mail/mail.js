// Whether the server sends mail.
import { CALL_OPTIONS } from '../lib/forms.js';
import { session } from '../store/state.js';

export const mail = {
  /** As of the last refresh() that a node has responded to. */
  get isOn() {
    return session.hasMail;
  },
  isKnown: false,

  /** @param {import('../raftogram.js').Client} client */
  async refresh(client) {
    const options = await client.call('GetLoginOptions', {}, CALL_OPTIONS).catch(() => null);
    if (options) session.hasMail = options.hasMail;
    this.isKnown ||= options !== null;
    return this.isOn;
  },
};
