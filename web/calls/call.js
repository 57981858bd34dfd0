// Joins and leaves calls. A tab takes part in one at a time, whichever conversation or page it shows.
import { follow, scope } from '../store/effects.js';
import { tab } from '../store/state.js';
import { currentCall } from './current.js';
import { showPanel } from './panel.js';
import { Participation } from './participation.js';

/** @type {{remove: () => void, focus: () => void} | undefined} It outlasts a call, to say why that has ended. */
let panel;
let lastJoin = Promise.resolve();
let leaveCurrent = () => {};

export const leaveCall = () => leaveCurrent();

/** @param {AbortSignal} signal A phone whose screen sleeps may lose its microphone. */
function keepAwake(signal) {
  const request = async () => {
    if (document.hidden) return;
    const lock = await navigator.wakeLock?.request('screen').catch(() => null); // refused when the battery is low
    if (signal.aborted) lock?.release();
    else signal.addEventListener('abort', () => lock?.release());
  };
  document.addEventListener('visibilitychange', request, { signal }); // a hidden page loses its lock
  request();
}

/**
 * Starts or joins a conversation's call, and leaves any other first. The panel explains a failure.
 * @param {import('../raftogram.js').Client} client
 * @param {string} channelId
 * @param {{callId?: string}} [options] with `callId`, only that call is joined, and none is started
 */
export function joinCall(client, channelId, { callId = '' } = {}) {
  if (currentCall.value?.channelId === channelId) {
    panel?.focus();
    return lastJoin;
  }
  leaveCall();
  panel?.remove();

  const participation = new Participation(client, channelId);
  const over = new AbortController();
  const leave = () => {
    participation.leave();
    if (over.signal.aborted) return;
    over.abort();
    views.stop();
    stopListening();
    currentCall.value = null;
  };
  const stopListening = client.on('state', ({ state }) => state === 'closed' && leave());
  const views = scope(() => {
    follow(() => {
      if (participation.hasEnded.value || tab.isLocked) leave();
      else currentCall.value = { channelId, callId: participation.call.value?.callId ?? callId };
    });
    return {};
  });
  currentCall.value = { channelId, callId };
  leaveCurrent = leave;
  for (const event of ['pagehide', 'logout']) window.addEventListener(event, leave, { signal: over.signal });
  keepAwake(over.signal);
  panel = showPanel(participation);
  lastJoin = participation.join(callId, lastJoin);
  return lastJoin;
}
