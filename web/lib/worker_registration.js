// Registers the service worker and looks it up, so that no lookup in any tab overlaps the first registration. Firefox
// would return a registration without a worker. It may then mark the new worker as redundant in that tab, and silently
// drop every message to it.

const LOCK = 'raftogram.registration';

/**
 * Resolves to nothing during the first registration, instead of waiting for a node that may be down.
 * @returns {Promise<ServiceWorkerRegistration | undefined>}
 */
export async function ownRegistration() {
  const find = () => navigator.serviceWorker?.getRegistration();
  const found = navigator.locks?.request(LOCK, { mode: 'shared', ifAvailable: true }, (lock) => lock && find()) ?? find();
  const registration = await found?.catch(() => undefined);
  // Under a path prefix, another application's worker may cover the page too.
  return registration?.scope === new URL('.', window.location.href).href ? registration : undefined;
}

/** Resolves to the registration once its worker is active. Rejects if there can be no service worker. */
export async function registerWorker() {
  const register = () => navigator.serviceWorker.register('service_worker.js');
  const isFirst = !(await ownRegistration())?.active;
  await (isFirst && navigator.locks ? navigator.locks.request(LOCK, register) : register());
  return navigator.serviceWorker.ready;
}
