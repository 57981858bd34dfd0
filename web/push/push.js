// Keeps this browser's push subscription in step with the switch for notifications and with the session, and says below
// the switch whether notifications arrive with the tab closed. worker.js shows them.
import { part, setText } from '../lib/dom.js';
import { explain, explainWrite } from '../lib/errors.js';
import { memory } from '../lib/memory.js';
import { ownRegistration, registerWorker } from '../lib/worker_registration.js';
import { tab } from '../store/state.js';
import { overrides } from '../store/overrides.js';
import { base64FromBytes } from '../client/base64.js';
import './shown.js';
import { sentences, t } from '../languages/translate.js';

export const HOME_SCREEN = t(
  'For notifications on this device, tap Share, then "Add to Home Screen", and open the chat from there.',
);
const NOTES = {
  on: t('Also when no tab is open.'),
  noAccount: t('Only while a tab is open: push needs a login with an account.'),
  noSupport: t('Only while a tab is open: this browser has no push.'),
};
/** @type {Record<string, string>} */
const PROBLEMS = {
  PUSH_DISABLED: t('Push is off on this server.'),
  HOST_NOT_ALLOWED: t("This server does not allow this browser's push service."),
};

/** Safari on iOS has notifications only for an app on the Home Screen. An iPad calls itself a Mac. */
export const needsHomeScreen = () =>
  window.isSecureContext &&
  !window.Notification &&
  /iPhone|iPad|Macintosh/.test(navigator.userAgent) &&
  navigator.maxTouchPoints > 0;

/** @param {ArrayBuffer | null} bytes */
const base64url = (bytes) =>
  base64FromBytes(new Uint8Array(bytes ?? []))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');

/** Has what worker.js needs to renew a subscription: a service worker cannot read the session in localStorage. */
const registrationCache = () => `raftogram.push ${new URL('.', window.location.href).href}`;

/** Erases that copy of the session's token. */
export const forgetRegistration = async () => {
  await window.caches?.delete(registrationCache()).catch(() => {});
};

/** Ends this browser's subscription, and returns its endpoint; '': there was none. */
export async function unsubscribe() {
  memory.pushUserId = '';
  await forgetRegistration();
  const subscription = await (await ownRegistration())?.pushManager?.getSubscription();
  await subscription?.unsubscribe();
  return subscription?.endpoint ?? '';
}

/** @param {number} count */
export function showBadge(count) {
  navigator.setAppBadge?.(count).catch(() => {});
}

/**
 * @typedef {object} Badge
 * @property {number} count
 * @property {number} inboxUnread its part of the count
 * @property {Record<string, number>} directs the last counted sequences of the unread direct conversations
 * @property {string[]} privateIds the private channels, whose ids look like those of direct conversations
 */

/** @param {Badge} badge Shows it, and stores it for worker.js to count on from. */
export function keepBadge(badge) {
  showBadge(badge.count);
  if (!memory.pushUserId) return;
  navigator.locks
    .request('raftogram.badge', async () => {
      if ((await caches.has(registrationCache())) && memory.pushUserId)
        await (await caches.open(registrationCache())).put('push/badge', new Response(JSON.stringify(badge)));
    })
    .catch(() => {});
}

export class Push {
  #client;
  #wanted = ''; // what the subscription was last brought in step with
  #endpoint = '';
  #hasFailed = false;
  #tests = 0; // only the last one reports

  /** @param {import('../raftogram.js').Client} client */
  constructor(client) {
    this.#client = client;
    part('push-test').addEventListener('click', () => this.#test());
    client.on('hello', () => {
      if (this.#hasFailed) this.#wanted = '';
    }); // push may be on by now
    navigator.serviceWorker?.addEventListener('message', ({ data }) => {
      if (this.#endpoint && data.pushEndpoint) this.#endpoint = data.pushEndpoint;
    });
    if (needsHomeScreen()) this.#say(HOME_SCREEN);
  }

  /**
   * @param {boolean} isOn the switch, which asks for permission
   * @param {{token: string, userId: string} | null} session
   */
  follow(isOn, session) {
    const wanted = JSON.stringify([isOn, session?.token]);
    if (wanted === this.#wanted || needsHomeScreen()) return;
    this.#wanted = wanted;
    this.#hasFailed = false;
    this.#endpoint = '';
    if (!isOn) this.#say('');
    else if (!session) this.#say(NOTES.noAccount);
    else if (!('PushManager' in window && navigator.serviceWorker)) this.#say(NOTES.noSupport);
    if (!('PushManager' in window && navigator.serviceWorker) || (isOn && !session)) return;
    // The tabs share one subscription.
    navigator.locks
      .request('raftogram.push', async () => {
        if (wanted !== this.#wanted) return;
        const endpoint = isOn && session ? await this.#subscribe(session) : await this.#end();
        if (wanted !== this.#wanted || !endpoint) return;
        this.#endpoint = endpoint;
        this.#say(NOTES.on);
      })
      .catch((error) => {
        if (wanted !== this.#wanted) return;
        this.#hasFailed = true;
        const problem =
          error instanceof DOMException
            ? t('This browser could not reach its push service.')
            : (PROBLEMS[error.reason] ?? explain(error));
        if (isOn) this.#say(sentences(t('Notifications come only while a tab is open.'), problem));
      });
  }

  /**
   * Closes the pushed notifications of what has been read since, and
   * those of channels in which deletions have left nothing unread.
   * @param {{inbox: {unread: number}, get: (channelId: string) => {marks?: {read: number, last: number, unread: number} | null} | undefined}} channels
   */
  async review(channels) {
    if (!memory.pushUserId) return;
    const { closeNotices, isReplaced } = /** @type {any} */ (globalThis);
    closeNotices(await ownRegistration(), (/** @type {Notification} */ notice, /** @type {Notification[]} */ later) => {
      const { channelId, sequence, isThreadOnly } = notice.data ?? {};
      const marks = isThreadOnly ? null : channels.get(channelId)?.marks;
      const isDone = marks ? sequence <= (marks.unread === 0 ? marks.last : marks.read) : channels.inbox.unread === 0;
      return isReplaced(notice, later) || (channelId && (isDone || overrides.isOpened(notice.data)));
    });
  }

  /**
   * Registering again binds the subscription to the present session, and restores one that the cluster has dropped.
   * @param {{token: string, userId: string}} session
   */
  async #subscribe({ token, userId }) {
    const { publicKey } = await this.#client.call('GetPushKey', {}, { retry: true }).catch((error) => {
      if (error.reason === 'PUSH_DISABLED') memory.pushUserId = '';
      throw error;
    });
    const { pushManager } = await registerWorker();
    const earlier = await pushManager.getSubscription();
    // One that outlives another person's expired session would go on bringing their notifications.
    if (earlier && (memory.pushUserId !== userId || base64url(earlier.options.applicationServerKey) !== publicKey))
      await unsubscribe();
    const subscription = await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: publicKey });
    const { endpoint } = subscription;
    memory.pushUserId = userId;
    // If a logout deletes the cache meanwhile, what is put into it is gone too.
    const cache = await caches.open(registrationCache()).catch(() => null);
    await this.#client
      .call('RegisterPush', { endpoint, ...subscription.toJSON().keys }, { retry: true })
      .catch(async (error) => {
        if (error.reason === 'HOST_NOT_ALLOWED') await unsubscribe();
        throw error;
      });
    await cache?.put('push/registration', new Response(JSON.stringify({ token, publicKey, endpoint }))).catch(() => {}); // then only the next visit renews the subscription
    return endpoint;
  }

  // If the cluster misses this, the push service tells it at the next message.
  async #end() {
    const endpoint = await unsubscribe();
    if (endpoint) await this.#client.call('UnregisterPush', { endpoint }, { retry: true });
    return '';
  }

  async #test() {
    this.#tests += 1;
    const number = this.#tests;
    const text = await this.#client.call('TestPush', { endpoint: this.#endpoint }).then(
      () => t('A test is on its way.'),
      (error) => {
        if (error.reason === 'PUSH_NOT_REGISTERED')
          return t('The push service has ended this subscription. Turn notifications off and on again.');
        return error.reason === 'RATE_LIMITED'
          ? t('Wait 10 seconds before the next test.')
          : explainWrite(t('No test was sent.'), error, PROBLEMS[error.reason]);
      },
    );
    if (this.#endpoint && number === this.#tests) this.#say(text);
  }

  /** @param {string} text */
  #say(text) {
    tab.pushNote = text;
    setText(part('push-note'), text);
    part('push-test').hidden = this.#endpoint === '';
  }
}
