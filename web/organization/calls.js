// Which kinds of call there are. An outside meeting is a message with a link to a new room at the organization's provider.
import { promptly } from '../lib/connection.js';
import { session } from '../store/state.js';
import { t } from '../languages/translate.js';

const ROOM_BYTES = 16;

export const hasCalls = () => session.hasCalls;

export const hasMeetings = () => session.links.callUrl !== '';

/** @param {{clientMessageId?: string}} message Anybody can send such a one: only ReadCalls confirms its call. */
export const isCallMessage = ({ clientMessageId = '' }) => clientMessageId.startsWith('call:');

/**
 * The link is stored for good, and nothing announces a change of provider, so the address is read again.
 * @param {import('../raftogram.js').Client} client
 * @param {string} [topic]
 */
export async function meetingText(client, topic = '') {
  const current = await promptly(() => client.call('GetOrganization')).catch(() => {});
  if (current) session.links = { callUrl: current.callUrl ?? '', patterns: current.patterns ?? [] };
  if (!hasMeetings()) throw new Error(t('An admin has to set an address for calls first.'));
  const room = [...crypto.getRandomValues(new Uint8Array(ROOM_BYTES))].map((byte) =>
    byte.toString(16).padStart(2, '0'),
  );
  const { href } = new URL(session.links.callUrl.replaceAll('{id}', room.join('')));
  return `${topic}\n📞 ${t('Join the call')}\n${href}`.trimStart();
}
