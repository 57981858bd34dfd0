// What the first screen has of calls: the button, and the conditions under which the rest is loaded.
import { t } from '../languages/translate.js';
import { icon, make, part } from '../lib/dom.js';
import { imported } from '../lib/download.js';
import { onDemand, withNote } from '../lib/on_demand.js';
import { botButtons } from '../messages/message_view.js';
import { hasCalls, isCallMessage } from '../organization/calls.js';
import { watch } from '../store/effects.js';
import { place, tab } from '../store/state.js';
import { currentCall } from './current.js';

/** @typedef {import('../app.js').Parts} Parts */

const sheet = new URL('./card.css', import.meta.url);
const withCards = onDemand(() => import('./card.js'), { sheet, isOptional: true });
const withRinging = onDemand(() => import('./ringing.js'), { sheet, isOptional: true });

export const loadEngine = () => imported(() => import('./call.js'));

/** @type {(parts: Parts, channelId: string) => boolean} */
export const mayCall = ({ conversations }, channelId) => hasCalls() && conversations.allows('post', channelId);

/**
 * Without a `callId`, it starts a call if the conversation has none.
 * @type {(parts: Parts, channelId: string, callId?: string) => void}
 */
export function enterCall(parts, channelId, callId) {
  if (!tab.name) {
    parts.person.ask(/** @type {any} */ (() => enterCall(parts, channelId, callId)));
    return;
  }
  withNote(loadEngine()).then(
    ({ joinCall }) => joinCall(parts.client, channelId, { callId }),
    () => part('load-error').removeAttribute('hidden'),
  );
}

/** @param {Parts} parts It stays during the call, or the second half of a double tap would hit its neighbour. */
function addButton(parts) {
  const button = make(
    'button',
    { type: 'button', class: 'icon-button', id: 'call-button', tabindex: -1 },
    icon('phone'),
  );
  button.addEventListener('click', () => enterCall(parts, place.channelId ?? ''));
  part('meeting-button').before(button);
  watch(
    () => {
      const channelId = place.channelId ?? '';
      const hasCall = Boolean(parts.channels.open?.callVersion);
      const action = hasCall ? t('Join call') : t('Start call');
      const label = currentCall.value?.channelId === channelId ? t('In the call') : action;
      return { isOffered: mayCall(parts, channelId), hasCall, label };
    },
    ({ isOffered, hasCall, label }) => {
      button.hidden = !isOffered;
      button.title = label;
      button.setAttribute('aria-label', label);
      button.classList.toggle('has-call', hasCall);
    },
  );
}

/** @param {Parts} parts */
export function startCalls(parts) {
  addButton(parts);
  botButtons.cardOf = ({ channelId }, { message, isEdited }) => {
    if (!isCallMessage(message)) return null;
    withCards(({ defineCards }) => defineCards(parts));
    const { sequence, timestampUnixMs: time } = message;
    return make('call-card', { channel: channelId, sequence, time, class: isEdited ? null : 'hides-text' });
  };
  // A new connection asks again, since a ring may have begun or ended meanwhile.
  watch(
    () => {
      const called = tab.isLocked ? [] : parts.channels.sorted.filter((row) => row.isDirect && row.callVersion);
      return called.map(({ channelId, callVersion }) => [channelId, `${callVersion} ${tab.confirmations}`]);
    },
    (versions) => withRinging(({ followCalls }) => followCalls(parts, new Map(/** @type {any} */ (versions)))),
    [],
  );
}
