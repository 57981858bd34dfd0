// Modules and style sheets that the first screen does not need. Each loads when it is used, and all of them once the
// user is active: they come from the page's own node, which may have failed by the time that they are needed.
import { make, part } from './dom.js';
import { whenConnected } from './connection.js';
import { tab } from '../store/state.js';

const PROBE_MS = 5000;

/** @type {(() => Promise<unknown>)[]} */
const loaders = [];
/** @type {Map<string, Promise<unknown>>} */
const sheets = new Map();

/** @param {string} href */
export function loadSheet(href) {
  const loading = sheets.get(href) ?? new Promise((done, fail) => {
    const link = make('link', { rel: 'stylesheet', href });
    link.onload = done;
    link.onerror = () => {
      link.remove();
      sheets.delete(href);
      fail(new Error(`${href} was not loaded`));
    };
    document.head.append(link);
  });
  sheets.set(href, loading);
  return loading;
}

/** @type {Promise<void> | undefined} */
let reaching;

/** A browser does not repeat an import that has failed, so none is begun that is sure to fail. */
function reachNode() {
  const isInDoubt = tab.disconnectedAtMs > 0 && !tab.isConnected && !navigator.serviceWorker?.controller;
  if (!isInDoubt) return undefined;
  const connected = () => whenConnected(null, async () => {}).catch(() => {});
  reaching ??= fetch(import.meta.url, { method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(PROBE_MS) }).catch(connected).then(() => {
    reaching = undefined;
    part('load-wait').hidden = true;
  });
  return reaching;
}

/**
 * Paths must be literal and relative to the script, so that the service worker finds them.
 * @template Module
 * @param {() => Promise<Module>} load imports the module
 * @param {{sheet?: URL | URL[], isOptional?: boolean}} [options] the failure of an optional module is not reported
 * @returns {(use: (module: Module) => unknown) => Promise<void>} calls `use`, unless the login has ended. Once the
 *   module is there it does so at once, so that a dialog has the focus before the next key arrives.
 */
export function onDemand(load, { sheet = [], isOptional = false } = {}) {
  /** @type {Module | undefined} */
  let module;
  let uses = 0;
  const loadNow = () => Promise.all([load(), ...[sheet].flat().map(({ href }) => loadSheet(href))])
    .then(([loaded]) => { module = loaded; }, () => {});
  const complete = () => reachNode()?.then(loadNow) ?? loadNow();
  loaders.push(complete);
  return async (use) => {
    uses += 1;
    const [number, isWaiting] = [uses, !module && !isOptional && reachNode() !== undefined];
    if (isWaiting) part('load-wait').hidden = false;
    if (!module) await complete();
    if (isWaiting && number !== uses) return; // the user has pressed again
    if (!isOptional) part('load-error').hidden = module !== undefined;
    if (module && !part('app').hidden) use(module);
  };
}

export function loadAll() { for (const load of loaders) load(); }

export function loadAllWhenActive() {
  const done = new AbortController();
  const begin = () => {
    done.abort();
    loadAll();
  };
  for (const event of ['pointermove', 'pointerdown', 'keydown']) document.addEventListener(event, begin, { capture: true, signal: done.signal });
}
