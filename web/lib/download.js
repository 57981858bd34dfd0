// Downloads the web UI's own files over a link that may fail. Not every browser repeats an import that has failed, so a
// part is imported only once the browser's cache or the service worker has all its files.
import { reportObstacle } from './obstacle.js';
import { afterChange } from '../store/effects.js';
import { tab } from '../store/state.js';

const ATTEMPT_MS = 15000; // times the number of attempts that have timed out, so that a slow link still finishes
const PAUSES_MS = [250, 1000, 3000, 10000, 30000];
const FAILURES_MIN = 3; // of one file beside a working connection, before the page looks for a cause
const IS_BUNDLED = /\/static-\w+\/[^/]+$/.test(import.meta.url);

/** @type {Map<string, Promise<string>>} */
const running = new Map();
const complete = new Set([import.meta.url]);
/** @type {Promise<unknown>} */
let lastImport = Promise.resolve();

/** @param {number} failures */
function pause(failures) {
  return new Promise((done) => {
    const wake = () => {
      stop();
      window.removeEventListener('online', wake);
      done(undefined);
    };
    const stop = afterChange(() => tab.isConnected, wake);
    window.addEventListener('online', wake);
    setTimeout(wake, PAUSES_MS[failures] ?? PAUSES_MS.at(-1));
  });
}

/** @param {string} url */
async function repeat(url) {
  for (let failures = 0, limitMs = ATTEMPT_MS; ; failures += 1) {
    const signal = AbortSignal.timeout(limitMs);
    try {
      const response = await fetch(url, { signal, redirect: 'manual' });
      if (response.ok && !response.headers.get('content-type')?.startsWith('text/html')) return await response.text();
      if (![408, 429, 502, 503, 504].includes(response.status)) {
        if (response.status !== 404) reportObstacle(true); // another version lacks the file
        return '';
      }
    } catch {
      if (signal.aborted) limitMs += ATTEMPT_MS;
    }
    if (failures === FAILURES_MIN && tab.isConnected && limitMs === ATTEMPT_MS) reportObstacle(true);
    await pause(failures);
  }
}

/** @param {string} url Resolves to its text, or to '' if the server refuses it, which waiting would not change. */
export function download(url) {
  const text = running.get(url) ?? repeat(url).finally(() => running.delete(url));
  running.set(url, text);
  return text;
}

/** @param {string} url Resolves once it is cached, with the chunks that it imports. */
export async function preload(url) {
  if (!IS_BUNDLED || complete.has(url)) return;
  const chunks = (await download(url)).match(/\.\/chunk-\w+\.js/g) ?? [];
  await Promise.all(chunks.map((name) => preload(new URL(name, url).href)));
  complete.add(url);
}

/**
 * Files from http.web_root are not cached. Their import only waits until the node responds.
 * @template Module
 * @param {() => Promise<Module>} load an import of a literal path, which is read from its source
 * @returns {Promise<Module>}
 */
export async function imported(load) {
  if (IS_BUNDLED) await preload(new URL(/[\w-]+\.js/.exec(String(load))?.[0] ?? '', import.meta.url).href);
  else if (tab.disconnectedAtMs > 0 && !tab.isConnected) await download(import.meta.url);
  // One at a time. Every part depends on the top-level await in translate.js, and WebKit resolves an import of such a
  // module too early while another import is running it: https://bugs.webkit.org/show_bug.cgi?id=242740
  const loading = lastImport.then(load);
  lastImport = loading.catch(() => {});
  return loading;
}
