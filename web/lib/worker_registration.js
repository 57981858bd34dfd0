// Registers the service worker and looks it up, so that no lookup in any tab overlaps the first registration. Firefox
// would return a registration without a worker. It may then mark the new worker as redundant in that tab, and silently
// drop every message to it.

const scope = () => new URL('.', window.location.href).href;
const lockName = () => `raftogram.registration ${scope()}`;

/**
 * Resolves to nothing if the first registration takes longer than `waitMs`, because its node may be down.
 * @returns {Promise<ServiceWorkerRegistration | undefined>}
 */
export async function ownRegistration(waitMs = 0) {
  const find = () => navigator.serviceWorker?.getRegistration();
  const patience = waitMs ? { signal: AbortSignal.timeout(waitMs) } : { ifAvailable: true };
  const found =
    navigator.locks?.request(lockName(), { mode: 'shared', ...patience }, (lock) => lock && find()) ?? find();
  const registration = await found?.catch(() => undefined);
  // Under a path prefix, another application's worker may cover the page too.
  return registration?.scope === scope() ? registration : undefined;
}

/** Resolves to the registration once its worker is active. Rejects if there can be no service worker. */
export async function registerWorker() {
  const register = () => navigator.serviceWorker.register('service_worker.js');
  const isFirst = !(await ownRegistration())?.active;
  await (isFirst && navigator.locks ? navigator.locks.request(lockName(), register) : register());
  return navigator.serviceWorker.ready;
}
