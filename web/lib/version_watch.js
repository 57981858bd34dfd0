// Offers a reload when the page's node serves another version of the web UI. It reloads by itself only if the service
// worker has started it from an outdated document, and then once: in a mixed cluster it would go back and forth.
import { part } from './dom.js';

const RELOADED_KEY = 'raftogram.reloadedForVersion';
const CHECK_MS = 10 * 60000;
const AFTER_FAILOVER_MS = 30000; // the page's node may be restarting while the client uses another

/** @type {Promise<string>} how the node's document differs from the kept one that the service worker has served */
const difference = new Promise((done) => {
  navigator.serviceWorker?.addEventListener('message', ({ data }) => data.document && done(data.document));
});

/** @param {string} text */
const versionIn = (text) => /static-\w+(?=\/)/.exec(text)?.[0];

/**
 * Notes whether the tab reloads by itself, and returns the previous note. Without storage, any reload may be such a one.
 * @param {boolean} isAutomatic
 */
function noteReload(isAutomatic) {
  try {
    const wasAutomatic = sessionStorage.getItem(RELOADED_KEY) !== null;
    if (isAutomatic) sessionStorage.setItem(RELOADED_KEY, '1');
    else sessionStorage.removeItem(RELOADED_KEY);
    return wasAutomatic;
  } catch {
    return true;
  }
}

/** @param {import('../raftogram.js').Client} client */
export function watchVersion(client) {
  const own = versionIn(document.querySelector('script[data-needed]')?.getAttribute('src') ?? '');
  if (!own) return; // the sources, from http.web_root
  let dueAtMs = Date.now() + CHECK_MS;
  let hellos = 0;

  /** @param {number} nextMs */
  async function check(nextMs) {
    dueAtMs = Date.now() + nextMs;
    try {
      const response = await fetch('index.html', { cache: 'no-cache' }); // a name that the service worker does not keep
      const served = versionIn(await response.text());
      if (served) part('upgrade').hidden = served === own;
    } catch {
      dueAtMs = Date.now() + AFTER_FAILOVER_MS;
    }
  }

  const wasAutomatic = noteReload(false);
  let isUsed = false;
  for (const event of ['pointerdown', 'keydown'])
    document.addEventListener(
      event,
      () => {
        isUsed = true;
      },
      { capture: true, once: true },
    );
  difference.then((kind) => {
    const [visit] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'));
    if (kind === 'foreign' && client.state !== 'open') window.location.reload(); // to a proxy's login
    if (kind !== 'changed') return;
    const isOffered = isUsed || (visit?.type === 'reload' && wasAutomatic);
    noteReload(!isOffered);
    if (isOffered) part('upgrade').hidden = false;
    else window.location.reload();
  });

  const checkIfDue = () => {
    if (!document.hidden && client.hello && Date.now() >= dueAtMs) check(CHECK_MS);
  };
  client.on('hello', () => {
    hellos += 1;
    if (hellos > 1) check(AFTER_FAILOVER_MS);
  });
  setInterval(checkIfDue, AFTER_FAILOVER_MS);
  document.addEventListener('visibilitychange', checkIfDue);
  part('upgrade-button').addEventListener('click', () => window.location.reload());
}
