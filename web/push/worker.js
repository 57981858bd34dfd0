// The service worker's part of push: shows each message of the push service, and renews a subscription that the browser
// has replaced. Browsers end a subscription whose messages show nothing, so one that a tab has sounded for replaces that
// notification in silence.
/* global claimSound, loadTranslation -- sounded.js and languages/worker.js */

/** @typedef {{channelId?: string, sequence?: string, title?: string, body?: string, url?: string, inboxUnread?: number, ring?: string}} Content */

const worker = /** @type {any} */ (self); // the type checker knows only the globals of a document

/**
 * @param {{json: () => Content} | null} data
 * @returns {Content}
 */
function contentOf(data) {
  try {
    return data?.json() ?? {};
  } catch {
    return {};
  }
}

// If a logout deletes the cache meanwhile, what is put into it is gone too.
async function registrationCache() {
  const name = `raftogram.push ${worker.registration.scope}`;
  return (await caches.has(name)) ? caches.open(name) : undefined;
}

/**
 * A push has the inbox's count, which lacks direct messages. Those are added to what a tab has last counted.
 * @type {(channelId: string, sequence: number, inboxUnread: number) => Promise<number>}
 */
async function countBadge(channelId, sequence, inboxUnread) {
  const DIRECTS_MAX = 200;
  const cache = await registrationCache();
  /** @type {import('./push.js').Badge} */
  const last = (await (await cache?.match('push/badge'))?.json()) ?? {
    count: 0,
    inboxUnread: 0,
    directs: {},
    privateIds: [],
  };
  const isDirect = /^pv[0-9a-f]{32}$/.test(channelId) && !last.privateIds.includes(channelId);
  const isNew = isDirect && sequence > (last.directs[channelId] ?? 0);
  const isInInbox = inboxUnread > last.inboxUnread;
  // The cluster also counts the items that were opened ahead of a mark. They stay subtracted unless a mark may have moved.
  const hasOnlyGrown = isInInbox || (isDirect && inboxUnread === last.inboxUnread);
  const count =
    Math.max(hasOnlyGrown ? -Infinity : 0, last.count - last.inboxUnread) + inboxUnread + Number(isNew && !isInInbox);
  const directs = Object.fromEntries(
    Object.entries({ ...last.directs, ...(isNew && { [channelId]: sequence }) }).slice(-DIRECTS_MAX),
  );
  await cache?.put('push/badge', new Response(JSON.stringify({ ...last, count, inboxUnread, directs })));
  return count;
}

/** @param {Content} content */
async function showPush(content) {
  const { channelId = '', sequence: digits, title = 'raftogram', body = '', url = '', inboxUnread, ring } = content;
  const sequence = Number(digits);
  const isThreadOnly = url.includes('/thread/');
  // @ts-expect-error: sounded.js defines it
  const earlierTag = channelId && (await claimSound({ channelId, sequence, isThreadOnly, tag: channelId }));
  /** @type {{focused: boolean}[]} */
  const tabs = await worker.clients.matchAll({ type: 'window' });
  // A tab that has the focus decides by itself what is worth a sound.
  const hasFocus = tabs.some(({ focused }) => focused);
  const silent = channelId !== '' && (earlierTag !== '' || hasFocus || ring === 'answered');
  await worker.showNotice(worker.registration, title, {
    body,
    tag: earlierTag || channelId || '/test',
    silent,
    renotify: !silent,
    requireInteraction: ring === 'ringing',
    icon: 'push/icon-192.png',
    badge: 'push/badge.png',
    data: { place: url, channelId, sequence, isThreadOnly },
  });
  // Without a tab in view, the browser would show a notification of its own in place of one that is closed at once.
  const isNeedless = (/** @type {Notification} */ { data }) =>
    ring === 'answered' && hasFocus && data?.channelId === channelId && data.sequence === sequence;
  /** @type {(notice: Notification, later: Notification[]) => boolean} */
  const isMeant = (notice, later) => isNeedless(notice) || worker.isReplaced(notice, later);
  const closing = worker.closeNotices(worker.registration, isMeant).catch(() => {});
  if (inboxUnread !== undefined && channelId !== '') {
    const count = await navigator.locks
      .request('raftogram.badge', () => countBadge(channelId, sequence, inboxUnread))
      .catch(() => inboxUnread);
    await navigator.setAppBadge?.(count).catch(() => {});
  }
  await closing;
}

const RETRY_WAITS_MS = [1000, 4000, 12000]; // browsers stop a worker after about 30 s

/**
 * @param {string} method
 * @param {object} request
 * @param {string} token
 */
async function callPush(method, request, token) {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  for (let tries = 0; ; tries += 1) {
    const response = await fetch(`raftogram.v1.Push/${method}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(request),
    }).catch(() => null);
    if (response?.ok) return;
    const isFinal = response !== null && response.status < 500 && response.status !== 429;
    if (isFinal || tries === RETRY_WAITS_MS.length) throw new Error(`${method} failed`); // not translated: never shown
    await new Promise((done) => {
      setTimeout(done, RETRY_WAITS_MS[tries]);
    });
  }
}

// Firefox's event may name neither the old subscription nor a new one, so push.js has stored what is needed.
async function renewSubscription() {
  const KEY = 'push/registration';
  const cache = await registrationCache();
  const stored = await (await cache?.match(KEY))?.json();
  if (!stored) return; // notifications are off
  const { token, publicKey } = stored;
  const subscription = await worker.registration.pushManager.subscribe({
    userVisibleOnly: true,
    applicationServerKey: publicKey,
  });
  const { endpoint } = subscription;
  await callPush('RegisterPush', { endpoint, ...subscription.toJSON().keys }, token);
  await cache?.put(KEY, new Response(JSON.stringify({ token, publicKey, endpoint })));
  for (const tab of await worker.clients.matchAll({ type: 'window' })) tab.postMessage({ pushEndpoint: endpoint });
  // If the cluster misses this, the push service tells it at the next message.
  if (endpoint !== stored.endpoint)
    await callPush('UnregisterPush', { endpoint: stored.endpoint }, token).catch(() => {});
}

async function showStopped() {
  // @ts-expect-error: languages/worker.js defines it
  const { t } = await loadTranslation();
  await showPush({ title: t('Notifications have stopped'), body: t('Open the chat to get them again.') });
}

// Without the permission to notify, neither works.
worker.addEventListener('pushsubscriptionchange', (/** @type {any} */ event) =>
  event.waitUntil(
    navigator.locks.request('raftogram.push', renewSubscription).catch(() => showStopped().catch(() => {})),
  ),
);
worker.addEventListener('push', (/** @type {any} */ event) => event.waitUntil(showPush(contentOf(event.data))));
