// A call is a message with a link to a new room at the organization's provider.
import { session } from '../store/state.js';
import { t } from '../languages/translate.js';

const ROOM_BYTES = 16;

export const hasCalls = () => session.links.callUrl !== '';

/** @param {string} [topic] */
export function callText(topic = '') {
  const room = [...crypto.getRandomValues(new Uint8Array(ROOM_BYTES))].map((byte) =>
    byte.toString(16).padStart(2, '0'),
  );
  const { href } = new URL(session.links.callUrl.replaceAll('{id}', room.join('')));
  return `${topic}\n📞 ${t('Join the call')}\n${href}`.trimStart();
}
