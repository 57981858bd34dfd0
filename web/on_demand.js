// Modules that the first screen does not need. Each loads when it is used, and all of them once the user is active:
// they come from the page's own node, which may have failed by the time that they are needed.
import { part } from './dom.js';

/** @type {(() => Promise<unknown>)[]} */
const loaders = [];

/**
 * @template Module
 * @param {() => Promise<Module>} load imports the module by a literal path, by which the service worker finds it
 * @returns {(use: (module: Module) => unknown) => Promise<void>} calls `use`, unless the login has ended meanwhile
 */
export function onDemand(load) {
  loaders.push(load);
  return async (use) => {
    const module = await load().catch(() => null);
    part('load-error').hidden = module !== null;
    if (module && !part('app').hidden) use(module);
  };
}

export function loadAllWhenActive() {
  const done = new AbortController();
  const loadAll = () => {
    done.abort();
    for (const load of loaders) load().catch(() => {}); // reported when it is needed
  };
  for (const event of ['pointermove', 'pointerdown', 'keydown']) document.addEventListener(event, loadAll, { capture: true, signal: done.signal });
}
