// Shows and closes the service worker's notifications. Safari shows each beside the older ones with its tag, and ignores
// close() for their first 30 s. Like sounded.js, this is a module to the tabs and a classic script to the worker.

/** @type {(notice: Notification) => number} */
const shownAtMs = ({ data }) => data?.shownAtMs ?? 0;

/**
 * Resolves after the second attempt, if there was something to close. That spares what has been shown meanwhile.
 * @param {ServiceWorkerRegistration | undefined} registration
 * @param {(notice: Notification, later: Notification[]) => unknown} isMeant
 */
async function closeNotices(registration, isMeant) {
  const CLOSABLE_AFTER_MS = 30500;
  const close = async (/** @type {number} */ untilMs) => {
    const all = ((await registration?.getNotifications?.()) ?? []).sort((a, b) => shownAtMs(a) - shownAtMs(b));
    const meant = all.filter((notice, i) => shownAtMs(notice) <= untilMs && isMeant(notice, all.slice(i + 1)));
    for (const notice of meant) notice.close();
    return meant.at(-1);
  };
  const newest = await close(Infinity);
  const waitMs = newest ? shownAtMs(newest) + CLOSABLE_AFTER_MS - Date.now() : 0;
  if (!newest || waitMs <= 0) return;
  await new Promise((done) => {
    setTimeout(done, Math.min(waitMs, CLOSABLE_AFTER_MS));
  });
  await close(shownAtMs(newest));
}

/**
 * @param {ServiceWorkerRegistration} registration
 * @param {string} title
 * @param {NotificationOptions & {tag: string, data: {place: string}}} options
 */
function showNotice(registration, title, options) {
  const data = { ...options.data, tag: options.tag, shownAtMs: Date.now() };
  return registration.showNotification(title, { ...options, data });
}

/** @type {(notice: Notification, later: Notification[]) => boolean} For closeNotices(). */
const isReplaced = ({ tag, data }, later) => later.some((other) => other.data?.tag === (data?.tag ?? tag));

Object.assign(globalThis, { closeNotices, showNotice, isReplaced });
