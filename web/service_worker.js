// Keeps the page's own files, so that it opens also when its node is down: it then works through
// another node, or keeps what is written until there is one. A node that answers is always asked
// first, so the page is never older than the node; only files with a version in their path are not asked
// for again. Browsers run this over https and on localhost only.
const CACHE = 'raftogram';
const PATIENCE_MS = 3000; // for the node, if the file is kept
const ROOT = new URL('./', self.location.href).href;
const FOLDERS = 'accounts|admin|admin_events|apps|attention|backups|channels|cluster|compose|files|groups|guests|lib|mail|make_private|markup|messages|notifications|organization|people|policy|push|renewal|search|second_factor|store|trash|vendor';
const FILE = new RegExp(String.raw`^((${FOLDERS}|static-\w+)/[\w./-]+\.(js|css|json|svg)|[\w-]+\.(js|css|svg|webmanifest))?$`); // below ROOT
const NAMED_FILE = /['"](\.\.?\/[\w./-]+\.(?:js|css|json))['"]/g; // in a script
const FILES_MAX = 500;
const VERSIONS_MAX = 3; // tabs from before an upgrade still load their parts
const TRIES_MAX = 8; // behind a load balancer, the next request may reach a node that has the version

// Nothing else is kept: responses of the API, such as tokens and attachments, are private.
const isOwnFile = (url) => url.startsWith(ROOT) && FILE.test(url.slice(ROOT.length).replace(/[?#].*/, ''));
const keyOf = ({ url }) => url.replace(/[?#].*/, '');
const versionOf = (url) => /^static-\w+(?=\/)/.exec(url.slice(ROOT.length))?.[0];

self.importScripts('./push/sounded.js', './push/worker.js');

self.addEventListener('install', () => self.skipWaiting());
self.addEventListener('activate', (event) => event.waitUntil(self.clients.claim()));

async function fetched(request, isWanted = () => true) {
  let response = await fetch(request);
  for (let tries = 1; response.status === 404 && versionOf(request.url) && tries < TRIES_MAX; tries += 1) response = await fetch(request);
  if (response.ok && isWanted()) await (await caches.open(CACHE)).put(keyOf(request), response.clone()).catch(() => {}); // the disk may be full
  return response;
}

async function answer(request) {
  // Modules are asked for with an Origin, which the answer varies with, but not in what counts here.
  const kept = await caches.match(keyOf(request), { ignoreVary: true });
  if (!kept) return fetched(request);
  if (versionOf(request.url)) return kept;
  // A document that comes too late is not kept: the files that it names would be missing.
  let isLate = false;
  const late = new Promise((done) => { setTimeout(done, PATIENCE_MS); }).then(() => {
    isLate = true;
    return kept;
  });
  // A proxy answers with an error in the place of a node that is down.
  const fresh = fetched(request, () => !isLate).then((response) => (response.status >= 500 ? kept : response), () => kept);
  return Promise.race([fresh, late]);
}

self.addEventListener('fetch', (event) => {
  const { method, url } = event.request;
  if (method === 'GET' && isOwnFile(url)) event.respondWith(answer(event.request));
});

// The node may have been upgraded: the file has changed then, or is gone.
async function renew(cache, url) {
  if (versionOf(url)) return answer(new Request(url));
  const response = await fetch(url);
  if (response.ok) await cache.put(url, response);
  else if (response.status === 404) await cache.delete(url, { ignoreVary: true });
  return response;
}

// Drops the versions that were used longest ago, and the modules of a page that was not bundled.
async function prune(cache, current) {
  const urls = (await cache.keys()).map(keyOf).filter(isOwnFile);
  const versions = [...new Set([current, ...urls.map(versionOf).filter(Boolean).reverse()])].slice(0, VERSIONS_MAX);
  const isStale = (url) => (versionOf(url) ? !versions.includes(versionOf(url)) : /\.(js|css|json)$/.test(url));
  await Promise.all(urls.filter(isStale).map((url) => cache.delete(url, { ignoreVary: true })));
}

// Also keeps what the scripts load on demand, which is needed as well after the page's node has failed.
async function keepNamedFiles(loaded) {
  const cache = await caches.open(CACHE);
  const version = [...loaded].map(versionOf).find(Boolean);
  if (version) await prune(cache, version);
  const urls = new Set([...loaded, ...(await cache.keys()).map(keyOf).filter((url) => isOwnFile(url) && !versionOf(url) && url !== ROOT)]);
  for (const url of urls) { // which grows meanwhile
    if (!loaded.has(url) || versionOf(url)) await renew(cache, url).catch(() => {});
    const script = url.endsWith('.js') && await cache.match(url, { ignoreVary: true });
    for (const [, name] of script ? (await script.text()).matchAll(NAMED_FILE) : []) {
      const named = new URL(name, url).href;
      if (isOwnFile(named) && urls.size < FILES_MAX) urls.add(named);
    }
  }
}

// Only a visit replaces the document. Fetched now, it may be that of another version, whose files are not kept.
async function keepLoadedFiles(files) {
  const cache = await caches.open(CACHE);
  if (await cache.match(ROOT, { ignoreVary: true })) files.delete(ROOT);
  await cache.addAll([...files]);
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
