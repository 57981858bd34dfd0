// Holds the calls that cannot be queued until a node responds, and then makes them once. Their arguments stay in
// memory.
//
// In a tunnel a connection still seems open, so a small read goes first. The dialog that waits for it is modal, so that
// the form is still there for a result such as a token. If the response to the call itself is lost, the form says that
// it may or may not have worked. A call that is refused because the nodes' clocks differ is not held, since an operator
// has to act.
import { Status } from '../raftogram.js';
import { DEFER_MS, isUnreachable } from '../store/actions.js';
import { session, tab } from '../store/state.js';
import { isOfClocks } from './errors.js';
import { CALL_OPTIONS } from './forms.js';
import { ANONYMOUS, IRREVERSIBLE, LABELS, OF_BOTS, OF_MEMBERS } from './held_methods.js';
import { sleep } from '../client/timing.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/**
 * @typedef {object} Notice
 * @property {() => void} show
 * @property {(warning: string) => Promise<boolean>} reconfirm asks if the user may no longer expect the call, and resolves to whether it has
 * @property {() => void} begin the call can no longer be cancelled
 * @property {(error?: any) => void} end
 */
/** @typedef {(call: {method: string, label: string, isOfBot: boolean, isAnonymous: boolean, cancel: () => void}) => Notice} Notify */

/** For callers that repeat a call themselves. */
export const UNHELD = { ...CALL_OPTIONS, isUnheld: true };

/** After that, a call that could do harm asks again. By the wall clock, which also runs while the device sleeps. */
export const EXPECTED_MS = 60000;
export const IRREVERSIBLE_WARNING = t('It cannot be undone.');
export const MEMBERS_WARNING = t('People may have joined or left the channel meanwhile.');

const PROVEN_MS = 250; // a response that recent stands in for the probe
const PAUSE_MS = 1000;

/** @type {{client: Client, notify: Notify} | undefined} */
let host;
let respondedAtMs = -Infinity;

/**
 * Runs `attempt` once a node responds, and again if it surely had no effect. A read that prepares a write runs under that
 * write's `method`, and with its `warning` if the user has already agreed to the write.
 * @template Result
 * @param {string} method
 * @param {(signal?: AbortSignal) => Promise<Result>} attempt
 * @param {string} [warning] why to ask again after a long wait
 * @returns {Promise<Result>}
 */
export async function held(method, attempt, warning) {
  if (!host) return attempt();
  const { client, notify } = host;
  const [isOfBot, isAnonymous] = [
    OF_BOTS.includes(method),
    ANONYMOUS.includes(method) || tab.isLocked || !session.identity,
  ];
  const controller = new AbortController();
  const notice = notify({
    method,
    label: LABELS.get(method) ?? '',
    isOfBot,
    isAnonymous,
    cancel: () => controller.abort(),
  });
  /** @type {any} */
  let doubt;
  const isDown = () => (isAnonymous ? tab.connection.shown === 'lost' : !tab.isConnected);
  for (
    let mustProbe = isDown() || (!isAnonymous && performance.now() - respondedAtMs > PROVEN_MS);
    ;
    mustProbe = true
  ) {
    const timer = setTimeout(notice.show, isDown() ? 0 : DEFER_MS + client.slackMs);
    if (mustProbe) await probe(client, isAnonymous, controller.signal);
    clearTimeout(timer);
    if (warning && !controller.signal.aborted && (await notice.reconfirm(warning))) continue; // the connection may be gone again
    try {
      notice.begin();
      if (controller.signal.aborted)
        throw doubt ?? Object.assign(new Error('cancelled'), { code: Status.CANCELLED, reason: 'CANCELLED' });
      const result = await attempt(isAnonymous ? undefined : controller.signal);
      notice.end();
      return result;
    } catch (/** @type {any} */ error) {
      if (
        controller.signal.aborted ||
        !isUnreachable(error) ||
        isOfClocks(error) ||
        (error.outcomeUnknown && !isOfBot)
      ) {
        notice.end(error);
        throw error;
      }
      if (error.outcomeUnknown) doubt = error;
      notice.show();
      await sleep(PAUSE_MS);
    }
  }
}

/** @type {(client: Client, isAnonymous: boolean, signal: AbortSignal) => Promise<void>} In a tunnel, a connection still seems open. */
async function probe(client, isAnonymous, signal) {
  const options = { ...CALL_OPTIONS, signal };
  const read = () =>
    isAnonymous ? client.call('GetLoginOptions', {}, options) : client.call('ListChannels', { limit: 1 }, options);
  while (await read().then(() => false, isUnreachable));
}

/** @param {string} method */
function warningOf(method) {
  if (IRREVERSIBLE.includes(method)) return IRREVERSIBLE_WARNING;
  return OF_MEMBERS.includes(method) ? MEMBERS_WARNING : '';
}

/** @type {(client: Client, notify: Notify) => void} Makes `client.call` hold the methods of LABELS. */
export function holdCalls(client, notify) {
  const call = /** @type {(method: string, params?: object, options?: any) => Promise<any>} */ (
    client.call.bind(client)
  );
  host = { client, notify };
  client.on(/** @type {any} */ ('received'), () => {
    respondedAtMs = performance.now();
  });
  client.call = /** @type {typeof call} */ (method, params, options) => {
    if (!LABELS.has(method) || options?.isUnheld) return call(method, params, options);
    // Without the signal, a call could wait in the client until the next person logs in.
    return held(method, (signal) => call(method, params, { signal, ...options }), warningOf(method));
  };
}
