// Keeps the page's own files, so that it opens at once, and also when its node is down. A visit gets the kept document,
// and the node is asked behind it. docs/design/web.md has the rules. Browsers run this over https and on
// localhost only.
/* global CATALOG, keptCatalogs, tagOf -- languages/worker.js */
const CACHE = 'raftogram';
const PATIENCE_MS = 3000; // for the node, if the file is kept
const ROOT = new URL('./', self.location.href).href;
const FOLDERS = 'accounts|admin|admin_events|apps|assistants|attention|backups|blocks|calls|channels|client|cluster|compose|drafts|embed|emoji|end_users|export|files|forward|groups|guests|holds|keywords|languages|lib|link_previews|mail|make_private|markup|messages|notifications|offline|organization|people|policy|polls|profiles|provisioning|push|renewal|retention|scheduled|search|second_factor|share|shell|store|streams|trash|unread|vendor|views|voice|writing';
const FILE = new RegExp(String.raw`^((${FOLDERS}|static-\w+)/[\w./-]+\.(js|css|json|svg)|[\w-]+\.(js|css|svg|webmanifest))?$`); // below ROOT
const NAMED_FILE = /['"](\.\.?\/[\w./-]+\.(?:js|css|json))['"]/g; // in a script
const START_FILE = /static-\w+\/[\w.-]+/g; // in the document
const OWN_DOCUMENT = 'id="load-error"'; // which a proxy's login page lacks
const DOUBT = `${ROOT}document-in-doubt`; // kept while the node serves something that could not replace the document
const DOUBT_PATIENCE_MS = 15000;
const OUTDATED = `${ROOT}document-outdated`; // kept once a tab has met another version, which its reload is then for
const RELOAD_PATIENCE_MS = 150; // not noticed, and on a fast link it saves a second reload
const FILES_MAX = 1000;
const VERSIONS_MAX = 3; // tabs from before an upgrade still load their parts
const TRIES_MAX = 8; // behind a load balancer, the next request may reach a node that has the version

// Nothing else is kept: responses of the API, such as tokens and attachments, are private.
const isOwnFile = (url) => url.startsWith(ROOT) && FILE.test(url.slice(ROOT.length).replace(/[?#].*/, ''));
const keyOf = ({ url }) => url.replace(/[?#].*/, '');
const versionOf = (url) => /^static-\w+(?=\/)/.exec(url.slice(ROOT.length))?.[0];
const isDown = ({ status }) => (status >= 500 && status !== 511) || status === 408 || status === 429; // says a proxy, in the node's place; 511 is a network's login
const isFile = ({ ok, redirected, headers }) => ok && !redirected && !headers.get('content-type')?.startsWith('text/html');
const after = (ms, value) => new Promise((done) => { setTimeout(done, ms, value); });

const markOutdated = () => caches.open(CACHE).then((cache) => cache.put(OUTDATED, new Response(''))).catch(() => {});
const markInDoubt = (cache) => cache.put(DOUBT, new Response('')).catch(() => cache.delete(ROOT, { ignoreVary: true })); // the disk is full

self.importScripts('./languages/worker.js', './push/shown.js', './push/sounded.js', './push/worker.js', './share/worker.js');

self.addEventListener('install', () => self.skipWaiting());
self.addEventListener('activate', (event) => event.waitUntil(self.clients.claim()));

async function fetched(request, isWanted = () => true) {
  let response = await fetch(request);
  for (let tries = 1; response.status === 404 && versionOf(request.url) && tries < TRIES_MAX; tries += 1) response = await fetch(request);
  if (response.status === 404 && versionOf(request.url)) await markOutdated();
  if (isFile(response) && isWanted()) await caches.open(CACHE).then((cache) => cache.put(keyOf(request), response.clone())).catch(() => {}); // the disk may be full
  return response;
}

async function answer(request) {
  // Modules are asked for with an Origin, which the answer varies with, but not in what counts here.
  const kept = await caches.match(keyOf(request), { ignoreVary: true }).catch(() => null);
  if (!kept) return fetched(request);
  if (versionOf(request.url)) return kept;
  // A module that comes too late is not kept: those that it imports would be missing.
  let isLate = false;
  const late = after(PATIENCE_MS).then(() => {
    isLate = true;
    return kept;
  });
  const fresh = fetched(request, () => !isLate).then((response) => (isDown(response) ? kept : response), () => kept);
  return Promise.race([fresh, late]);
}

// Resolves to null unless the response is the web UI's document. One from http.web_root has no files and no version.
async function describe(response) {
  const text = response?.ok ? await response.clone().text() : '';
  if (!text.includes(OWN_DOCUMENT)) return null;
  const files = [...new Set(text.match(START_FILE))].map((path) => ROOT + path);
  const sources = /connect-src[^;]*/.exec(response.headers.get('content-security-policy'))?.[0].split(' ').sort().join();
  return { response, files, sources, version: files.map(versionOf)[0] };
}

const hasAll = async (cache, urls) => (await Promise.all(urls.map((url) => cache.match(url, { ignoreVary: true })))).every(Boolean);

// The cache may be one that 0.2.0 has left, with a login page or a document without its files.
async function keptDocument(cache) {
  const kept = await describe(await cache.match(ROOT, { ignoreVary: true }));
  return kept && await hasAll(cache, kept.files) ? kept : null;
}

// Keeps the document after its files. Resolves to how it differs from the kept one: 'foreign', 'changed' or ''.
async function keepDocument(cache, response) {
  if (isDown(response)) return '';
  const [kept, fresh] = await Promise.all([keptDocument(cache), describe(response)]);
  if (!fresh) {
    await markInDoubt(cache);
    return 'foreign';
  }
  const tag = tagOf((await keptCatalogs(cache)).at(-1));
  const catalog = fresh.version && tag !== 'en' && kept?.version !== fresh.version ? [`${ROOT}${fresh.version}/${tag}.json`] : [];
  await Promise.all([...catalog, ...fresh.files].map((url) => renew(cache, url)));
  if (kept && kept.version !== fresh.version) await keepWithNamed(cache, new Set(fresh.files), (url) => renew(cache, url));
  const isKept = await hasAll(cache, [...fresh.files, ...catalog]) && await cache.put(ROOT, response).then(() => true, () => false);
  if (isKept) await Promise.all([cache.delete(DOUBT), cache.delete(OUTDATED)]);
  else await markInDoubt(cache);
  return kept && (kept.version !== fresh.version || kept.sources !== fresh.sources) ? 'changed' : '';
}

const renewDocument = async (cache) =>
  keepDocument(cache, await fetch(ROOT, { cache: 'no-cache', redirect: 'manual', headers: { accept: 'text/html' } }));

// How long a visit waits for the node before it gets the kept document.
async function patienceFor(request, cache, kept) {
  const isReload = request.isReloadNavigation || ['no-cache', 'no-store', 'reload'].includes(request.cache);
  if (isReload && await cache.match(OUTDATED)) return DOUBT_PATIENCE_MS;
  if (!kept?.version || new URL(request.url).search) return PATIENCE_MS; // a query may be the end of a proxy's login
  return isReload ? RELOAD_PATIENCE_MS : 0;
}

// For lib/version_watch.js and lib/obstacle.js. After a proxy's login page, a reload must reach that.
async function answerVersionCheck(request) {
  const response = await fetch(request);
  const [served, kept] = await Promise.all([describe(response), caches.match(ROOT, { ignoreVary: true }).then(describe, () => null)]);
  if (served && kept && served.version !== kept.version) await markOutdated();
  if (!served && !isDown(response)) await caches.open(CACHE).then(markInDoubt).catch(() => {});
  return response;
}

async function answerVisit(event) {
  const { request } = event;
  const cache = await caches.open(CACHE);
  const [kept, isInDoubt] = await Promise.all([keptDocument(cache), cache.match(DOUBT)]);
  const patienceMs = isInDoubt ? DOUBT_PATIENCE_MS : await patienceFor(request, cache, kept);
  const tell = async (difference) => {
    if (difference) (await self.clients.get(event.resultingClientId))?.postMessage({ document: difference });
  };
  if (patienceMs === 0) {
    event.waitUntil(renewDocument(cache).then(tell).catch(() => {}));
    return kept.response;
  }
  const fresh = fetch(request);
  const keeping = fresh.then((response) => keepDocument(cache, response.clone())).catch(() => '');
  event.waitUntil(keeping);
  if (!kept) return fresh;
  const response = await Promise.race([fresh.catch(() => null), after(patienceMs, null)]);
  if (response && !isDown(response)) return response;
  if (!isInDoubt) event.waitUntil(keeping.then(tell));
  return kept.response;
}

self.addEventListener('fetch', (event) => {
  const { method, url } = event.request;
  if (url === `${ROOT}index.html`) event.respondWith(answerVersionCheck(event.request));
  if (method !== 'GET' || !isOwnFile(url)) return;
  if (keyOf(event.request) !== ROOT) event.respondWith(answer(event.request));
  else event.respondWith(answerVisit(event).catch(() => fetch(event.request))); // the storage may be denied
});

// The node may have been upgraded: the file has changed then, or is gone.
async function renew(cache, url) {
  if (versionOf(url)) return await cache.match(url, { ignoreVary: true }) ?? fetched(new Request(url));
  const response = await fetch(url);
  if (isFile(response)) await cache.put(url, response);
  else if (response.status === 404) await cache.delete(url, { ignoreVary: true });
  return response;
}

// Drops the versions that were used longest ago, and the modules of a page that was not bundled.
async function prune(cache, current) {
  const urls = (await cache.keys()).map(keyOf).filter(isOwnFile);
  const versions = [...new Set([current, (await keptDocument(cache))?.version ?? current, ...urls.map(versionOf).filter(Boolean).reverse()])].slice(0, VERSIONS_MAX);
  const isStale = (url) => (versionOf(url) ? !versions.includes(versionOf(url)) : /\.(js|css|json)$/.test(url));
  await Promise.all(urls.filter(isStale).map((url) => cache.delete(url, { ignoreVary: true })));
}

// Also keeps what the scripts load on demand, which is needed as well after the page's node has failed.
async function keepNamedFiles(loaded) {
  const cache = await caches.open(CACHE);
  const version = [...loaded].map(versionOf).find(Boolean);
  if (version) await prune(cache, version);
  const urls = new Set([...loaded, ...(await cache.keys()).map(keyOf).filter((url) => isOwnFile(url) && !versionOf(url) && url !== ROOT)]);
  await keepWithNamed(cache, urls, (url) => (!loaded.has(url) || versionOf(url)) && renew(cache, url).catch(() => {}));
}

// In parallel: one by one, a slow link would outlast the worker.
function keepWithNamed(cache, urls, keep) {
  const follow = async (url) => {
    await keep(url);
    const script = url.endsWith('.js') && await cache.match(url, { ignoreVary: true });
    const named = [...script ? (await script.text()).matchAll(NAMED_FILE) : []].map(([, name]) => new URL(name, url).href);
    await Promise.all(named.filter((other) => isOwnFile(other) && !urls.has(other) && urls.size < FILES_MAX && urls.add(other)).map(follow));
  };
  return Promise.all([...urls].map(follow));
}

async function keepLoadedFiles(files) {
  const cache = await caches.open(CACHE);
  files.delete(ROOT);
  const tag = tagOf([...files].findLast((url) => CATALOG.test(url)));
  await Promise.all((await keptCatalogs(cache)).filter((url) => tagOf(url) !== tag).map((url) => cache.delete(url, { ignoreVary: true })));
  await Promise.all([...files].map((url) => renew(cache, url)));
  if (!await keptDocument(cache)) await renewDocument(cache);
}

// The page names what it has loaded before this worker served it, and later asks for the rest.
self.addEventListener('message', (event) => {
  const { data } = event;
  const files = new Set((data.namedBy ?? data).map((name) => new URL(name, ROOT).href).filter(isOwnFile));
  const kept = data.namedBy ? keepNamedFiles(files) : keepLoadedFiles(files);
  event.waitUntil(kept.catch(() => {})); // the next visit tries again
});

// `place` is a fragment. Without one, the page stays where it is.
async function open(place) {
  const url = new URL(place.startsWith('#') ? place : '', ROOT).href;
  const [page] = await self.clients.matchAll({ type: 'window' });
  if (!page) return self.clients.openWindow(url);
  await page.focus().catch(() => {});
  return url === ROOT ? page : page.navigate(url).catch(() => self.clients.openWindow(url));
}

self.addEventListener('notificationclick', (event) => {
  const { data, tag } = event.notification;
  event.notification.close();
  event.waitUntil(open(data?.place ?? data ?? `#${encodeURIComponent(tag)}`));
});
