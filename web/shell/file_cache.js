// Registers the service worker, which keeps the web UI's files for when its node is down.
import { finishLogout } from '../accounts/logout.js';
import { loadAll, loadAllWhenActive } from '../lib/on_demand.js';
import { registerWorker } from '../lib/worker_registration.js';

const COMPLETE_AFTER_MS = 5000; // files that are loaded on demand must not compete with the first messages

/** @param {ServiceWorker | null} worker */
function nameFiles(worker) {
  const files = performance
    .getEntriesByType('resource')
    .map(({ name }) => name)
    .filter((name) => name.startsWith(window.location.origin));
  worker?.postMessage(['./', ...files]);
  setTimeout(() => worker?.postMessage({ namedBy: files }), COMPLETE_AFTER_MS);
}

/** @param {Promise<unknown>} firstHello */
async function keepFiles(firstHello) {
  await finishLogout();
  await firstHello; // not for a visitor who never logs in
  try {
    const { serviceWorker } = navigator;
    // After an upgrade the previous release's worker is still active, and may not keep this release's files.
    if (serviceWorker.controller)
      serviceWorker.addEventListener('controllerchange', () => nameFiles(serviceWorker.controller));
    nameFiles((await registerWorker()).active);
  } catch {
    setTimeout(loadAll, COMPLETE_AFTER_MS); // there is no service worker over plain http, or it is forbidden
  }
}

/** @param {import('../app.js').Parts} parts */
export function startFileCache({ client }) {
  const firstHello = new Promise((done) => {
    client.on('hello', done);
  });
  if (document.readyState === 'complete')
    setTimeout(() => keepFiles(firstHello)); // `load` does not wait for the catalog
  else window.addEventListener('load', () => keepFiles(firstHello));
  firstHello.then(loadAllWhenActive);
}
