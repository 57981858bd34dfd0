// The service worker's texts. Of each version it keeps only the catalog that a tab has last loaded.
/* eslint-disable no-unused-vars -- the worker's other scripts use these */

const CATALOG = /\/(?:languages|static-\w+)\/([a-z]{2,3}(?:-[\w-]+)?)\.json$/;

/** @typedef {(text: string, values?: Record<string, number>) => string} Translate */

/** @type {(cache: Cache) => Promise<string[]>} the newest last */
const keptCatalogs = async (cache) => (await cache.keys()).map(({ url }) => url).filter((url) => CATALOG.test(url));

/** @type {(url: string | undefined) => string} */
const tagOf = (url = '') => CATALOG.exec(url)?.[1] ?? 'en';

/** @returns {Promise<{t: Translate, language: string}>} */
async function loadTranslation() {
  const url = await caches
    .has('raftogram')
    .then(async (has) => (has ? (await keptCatalogs(await caches.open('raftogram'))).at(-1) : ''))
    .catch(() => '');
  const catalog =
    url &&
    (await caches
      .match(url, { ignoreVary: true })
      .then((kept) => kept?.json())
      .catch(() => null));
  /** @type {Translate} */
  const t = (text, values) =>
    `${(catalog?.[text]?.other ?? catalog?.[text]) || text}`.replace(/\{(\w+)\}/g, (_, name) => `${values?.[name]}`);
  return { t, language: tagOf(url) };
}
