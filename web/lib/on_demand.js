// Modules and style sheets that the first screen does not need. Each loads when it is used, and all of them once the
// user is active: they come from the page's own node, which may have failed by the time that they are needed.
import { make, part } from './dom.js';
import { imported, preload } from './download.js';

const NOTE_AFTER_MS = 1000;
const TOUCH_LOADS_MAX = 3; // at once: over HTTP/1.1, the part that the first tap asks for would queue behind all others

/** @type {(() => Promise<unknown>)[]} */
const loaders = [];
/** @type {Map<string, Promise<unknown>>} */
const sheets = new Map();

/** @param {string} href */
export function loadSheet(href) {
  const loading =
    sheets.get(href) ??
    preload(href).then(
      () =>
        new Promise((done, fail) => {
          const link = make('link', { rel: 'stylesheet', href });
          link.onload = done;
          link.onerror = () => {
            link.remove();
            sheets.delete(href);
            fail(new Error(`${href} was not loaded`)); // not translated: never shown
          };
          document.head.append(link);
        }),
    );
  sheets.set(href, loading);
  return loading;
}

let awaited = 0;

/** @type {<Result>(loading: Promise<Result>) => Promise<Result>} Says so if it takes long. */
export function withNote(loading) {
  const timer = setTimeout(() => {
    part('load-wait').hidden = false;
  }, NOTE_AFTER_MS);
  awaited += 1;
  return loading.finally(() => {
    clearTimeout(timer);
    awaited -= 1;
    if (awaited === 0) part('load-wait').hidden = true;
  });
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
  const complete = () =>
    Promise.all([imported(load), ...[sheet].flat().map(({ href }) => loadSheet(href))]).then(
      ([loaded]) => {
        module = loaded;
      },
      () => {},
    );
  loaders.push(complete);
  return async (use) => {
    uses += 1;
    const [number, sinceMs] = [uses, performance.now()];
    if (!module) await (isOptional ? complete() : withNote(complete()));
    if (!isOptional && number !== uses && performance.now() - sinceMs > NOTE_AFTER_MS) return; // the user has pressed again
    if (!isOptional) part('load-error').hidden = module !== undefined;
    if (module && !part('app').hidden) use(module);
  };
}

export function loadAll(loadsMax = loaders.length) {
  const waiting = [...loaders];
  const next = () => {
    waiting.shift()?.().then(next);
  };
  for (let i = 0; i < loadsMax; i += 1) next();
}

export function loadAllWhenActive() {
  const done = new AbortController();
  const begin = (/** @type {Event & {pointerType?: string}} */ { pointerType }) => {
    done.abort();
    loadAll(pointerType === 'touch' ? TOUCH_LOADS_MAX : undefined);
  };
  for (const event of ['pointermove', 'pointerdown', 'keydown'])
    document.addEventListener(event, begin, { capture: true, signal: done.signal });
}
