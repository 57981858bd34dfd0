// Part of the bundled index.html. During an upgrade, a load balancer may ask one node for the document and another for
// the files that it names. This asks for the missing ones again, which leaves them in the browser's cache, and reloads.
const KEY = 'raftogram.reloads';
const TRIES_MAX = 8;
const RELOADS_MAX = 3;

/** @type {string[]} */
const missing = [];

/** @param {string} url */
async function fetchAgain(url) {
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const response = await fetch(url).catch(() => null);
    await response?.blob().catch(() => {});
    if (response?.ok) return;
  }
}

/**
 * Returns how often this tab has failed in a row. Without storage that cannot be counted, so it is too often.
 * @param {boolean} hasFailed
 */
function countFailures(hasFailed) {
  try {
    const count = hasFailed ? Number(sessionStorage.getItem(KEY)) + 1 : 0;
    if (count > 0 && count <= RELOADS_MAX) sessionStorage.setItem(KEY, String(count));
    else sessionStorage.removeItem(KEY);
    return count;
  } catch {
    return hasFailed ? Infinity : 0;
  }
}

window.addEventListener(
  'error',
  ({ target }) => {
    if (target instanceof Element && target.hasAttribute('data-needed'))
      missing.push(target.getAttribute('src') ?? target.getAttribute('href') ?? '');
  },
  true,
);

window.addEventListener('load', async () => {
  const failures = countFailures(missing.length > 0);
  if (failures > RELOADS_MAX) {
    document.getElementById('load-error')?.removeAttribute('hidden');
  } else if (failures > 0) {
    for (const url of missing) await fetchAgain(url);
    window.location.reload();
  }
});

export {};
