// Shows a notification of the browser from a tab.
import '../push/shown.js';

const { showNotice, closeNotices, isReplaced } = /** @type {any} */ (globalThis);

/**
 * @param {string} title
 * @param {NotificationOptions & {tag: string, data: string}} content `data` is the address that a click opens
 * @returns {Notification | null} null if the service worker shows it
 */
export function showSystemNotice(title, content) {
  const options = { ...content, icon: 'push/icon-192.png', badge: 'push/badge.png' };
  try {
    const notice = new Notification(title, options);
    notice.onclick = () => {
      window.focus();
      window.location.hash = options.data;
    };
    return notice;
  } catch {
    // Phones want it from the service worker.
    navigator.serviceWorker?.ready
      .then(async (registration) => {
        await showNotice(registration, title, { ...options, data: { place: options.data } });
        await closeNotices(registration, isReplaced);
      })
      .catch(() => {});
    return null;
  }
}
