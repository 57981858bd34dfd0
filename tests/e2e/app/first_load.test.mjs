// The bundled web UI: what a visit costs, and how an upgrade reaches it. A proxy in front of one node stands in for a load
// balancer in front of two releases: the other release has the same files under another version.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { gunzipSync, gzipSync } from 'node:zlib';
import { ROOT, until } from '../../integration/lib/cluster.mjs';
import { assertNoComplaints, launchFull, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { BUNDLE, CATALOG, bundledFiles } from '../lib/bundle.mjs';
import { Shipped } from '../lib/shipped.mjs';

const FIRST_LOAD_BYTES_MAX = 214000;
const VERSION = /static-\w+/g;
const [OLD] = bundledFiles()[0].match(VERSION);
const NEW = 'static-0123456789abcdef';

let browser;
let cluster;

before(async () => {
  [browser, cluster] = await Promise.all([launchFull(), Shipped.start({ size: 1 })]);
});
after(async () => {
  await browser?.close();
  await cluster?.destroy();
});

// `releaseFor(path)` chooses the version of the node that gets a request. `admit(path)` may hold the request back.
async function startBalancer(t) {
  const [host, port] = cluster.nodes[0].http.split(':');
  const balancer = { releaseFor: () => OLD, admit: () => {}, onDial: () => {}, served: [], sockets: [] };
  const server = createServer(async (incoming, response) => {
    await balancer.admit(incoming.url);
    if (balancer.gate?.(incoming, response)) return;
    const isNew = balancer.releaseFor(incoming.url) === NEW;
    const path = isNew ? incoming.url.replace(VERSION, (version) => (version === NEW ? OLD : NEW)) : incoming.url;
    const headers = { ...incoming.headers };
    if (isNew) delete headers['if-none-match'];
    request({ host, port, path, headers }, async (reply) => {
      let body = await buffer(reply);
      if (isNew && reply.headers['content-type'].startsWith('text/html')) {
        body = gzipSync(gunzipSync(body).toString().replaceAll(OLD, NEW));
        Object.assign(reply.headers, { etag: '"new"', 'content-length': body.length });
      }
      if (balancer.source)
        reply.headers['content-security-policy'] &&= reply.headers['content-security-policy'].replace(
          'connect-src',
          `$& ${balancer.source}`,
        );
      balancer.served.push({ path: incoming.url, status: reply.statusCode, bytes: body.length });
      response.writeHead(reply.statusCode, reply.headers).end(body);
    })
      .on('error', () => response.destroy())
      .end();
  });
  server.on('upgrade', (incoming, socket) => {
    if (balancer.gate) return void socket.destroy();
    balancer.onDial();
    balancer.sockets.push(socket);
    const upstream = connect(port, host);
    const fields = Object.entries(incoming.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    upstream.write(`GET ${incoming.url} HTTP/1.1\r\n${fields.join('')}\r\n`);
    for (const [from, to] of [
      [socket, upstream],
      [upstream, socket],
    ])
      from.on('error', () => to.destroy()).pipe(to);
  });
  await once(server.listen(0, host), 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return Object.assign(balancer, { url: `http://${host}:${server.address().port}/` });
}

async function newContext(t, options) {
  const context = await browser.newContext(options);
  t.after(() => context.close());
  return context;
}

const connected = (page) => page.locator('#cluster-sign', { hasText: 'Connected' }).waitFor();
const versionOf = async (page) => (await page.getAttribute('script[type=module]', 'src')).match(VERSION)[0];

// Each round has the paths that one round trip can bring. Whatever else the page requests is held back until it has
// dialed, so it never dials if it needs more round trips. Returns the responses before the WebSocket.
async function visitWithin(rounds, balancer, context) {
  const dialed = new Promise((done) => {
    balancer.onDial = () => done([...balancer.served]);
  });
  balancer.served = [];
  balancer.admit = (path) => rounds.flat().includes(path) || dialed;
  const page = await visit(browser, balancer.url, { context, name: 'Ann' });
  await connected(page);
  return { page, served: await dialed };
}

for (const [kind, options] of [
  ['with', {}],
  ['without', WITHOUT_WORKER],
]) {
  test(`the WebSocket is dialed after 2 round trips, and after ${kind === 'with' ? 0 : 1} on a later visit, ${kind} a service worker`, async (t) => {
    const [balancer, context] = await Promise.all([startBalancer(t), newContext(t, options)]);
    const html = await (await fetch(cluster.urlOf(cluster.nodes[0]))).text();
    const named = [...new Set(html.match(/static-\w+\/[\w.-]+/g))].map((path) => `/${path}`);
    assert.equal(named.length, 3);
    const first = await visitWithin([['/'], named], balancer, context);
    await first.page.locator('#welcome-title').waitFor();
    const bytes = await first.page.evaluate(() =>
      ['navigation', 'resource']
        .flatMap((type) => performance.getEntriesByType(type))
        .reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0),
    );
    t.diagnostic(`${first.served.length} requests before the WebSocket, and ${bytes} bytes for the first screen`);
    assert.ok(bytes > 50000 && bytes <= FIRST_LOAD_BYTES_MAX, `${bytes} bytes`);
    if (kind === 'with')
      await until('the kept page', () => first.page.evaluate(() => caches.match('./').then(Boolean)));
    assertNoComplaints(first.page);
    await first.page.close();

    const later = await visitWithin(kind === 'with' ? [] : [['/']], balancer, context);
    assert.deepEqual(
      later.served.filter(({ path }) => path === '/' || named.includes(path)),
      kind === 'with' ? [] : [{ path: '/', status: 304, bytes: 0 }],
    );
  });
}

for (const [kind, options] of [
  ['with', {}],
  ['without', WITHOUT_WORKER],
]) {
  test(`a part opens although each of its downloads breaks off midway, ${kind} a service worker`, async (t) => {
    const [balancer, context] = await Promise.all([startBalancer(t), newContext(t, options)]);
    const page = await visit(browser, balancer.url, { context, name: 'Ann' });
    await connected(page);
    if (kind === 'with') await page.waitForFunction(() => navigator.serviceWorker.controller);
    const requests = new Map();
    balancer.gate = ({ url }, response) => {
      requests.set(url, (requests.get(url) ?? 0) + 1);
      if (requests.get(url) === 2) return false; // so the import itself must find it in a cache
      response
        .writeHead(200, {
          'content-type': url.endsWith('.css') ? 'text/css' : 'text/javascript',
          'content-length': 1000,
        })
        .write('/* half', () => response.destroy());
      return true;
    };
    await page.dispatchEvent('#new-channel-button', 'click');
    await page.locator('dialog[open]').waitFor();
  });
}

// In Firefox, such a lookup can make the tab drop its messages to the worker, which then never keeps the document.
test('no tab looks the service worker up during its first registration, or waits for that to end', async (t) => {
  const [balancer, context] = await Promise.all([startBalancer(t), newContext(t)]);
  await context.addInitScript(() => {
    const { locks, serviceWorker } = navigator;
    if (!locks) return; // about:blank
    const [getRegistration, request] = [serviceWorker.getRegistration.bind(serviceWorker), locks.request.bind(locks)];
    window.lookups = 0;
    serviceWorker.getRegistration = () => {
      window.lookups += 1;
      return getRegistration();
    };
    locks.request = (name, ...rest) =>
      request(name, ...rest).finally(() => {
        window.isPushChecked ||= name === 'raftogram.push';
      });
  });
  let release;
  balancer.admit = (path) =>
    path !== '/service_worker.js' ||
    release ||
    new Promise((done) => {
      release = done;
    });
  const first = await visit(browser, balancer.url, { context, name: 'Ann' });
  await until('the request for the worker', () => release);
  const second = await visit(browser, balancer.url, { context });
  await connected(second);
  await second.keyboard.press('Shift'); // loads the parts
  await until('the check of the push subscription', () => second.evaluate(() => window.isPushChecked));
  assert.equal(await second.evaluate(() => window.lookups), 0);
  release();
  await until('the kept page', () => first.evaluate(() => caches.match('./').then(Boolean)));
});

test('a catalog loads beside the script, and only that one is kept, also over an upgrade', async (t) => {
  const [balancer, context] = await Promise.all([startBalancer(t), newContext(t, { locale: 'ja' })]);
  balancer.admit = (path) =>
    !path.includes('chunk') ||
    until('the catalog', () => balancer.served.some((each) => each.path.endsWith('/ja.json')));
  const page = await visit(browser, balancer.url, { context, name: 'Ann' });
  const kept = (version) =>
    until('the kept page', () =>
      page
        .evaluate(async () => (await caches.match('./'))?.text())
        .then(
          (text) => text?.includes(version),
          () => false,
        ),
    );
  await kept(OLD);
  balancer.releaseFor = () => NEW;
  await page.evaluate(() => fetch('./')); // has the worker fetch the new version, which no tab has shown
  await kept(NEW);
  await page.close();
  assert.deepEqual(
    balancer.served.map(({ path }) => path).filter((path) => CATALOG.test(path)),
    [`/${OLD}/ja.json`, `/${NEW}/ja.json`],
  );
  balancer.admit = () => new Promise(() => {});
  const later = await visit(browser, balancer.url, { context });
  await later.locator('[lang=ja][dir] #welcome-button').waitFor();
  assert.equal(await versionOf(later), NEW);
});

test('an open tab keeps its parts over an upgrade, and offers the new version', async (t) => {
  const [balancer, context] = await Promise.all([startBalancer(t), newContext(t)]);
  const page = await visit(browser, balancer.url, { context, name: 'Ann' });
  const keep = () =>
    page.evaluate(async () => {
      // what file_cache.js does after a pause
      (await navigator.serviceWorker.ready).active.postMessage({
        namedBy: [document.querySelector('script[type=module]').src],
      });
    });
  const kept = () =>
    page.evaluate(async () => (await (await caches.open('raftogram')).keys()).map(({ url }) => new URL(url).pathname));
  await page.waitForFunction(() => navigator.serviceWorker.controller);
  const stale = ['/static-1/a.js', '/lib/dom.js'];
  await page.evaluate(
    async (paths) => {
      for (const path of paths) await (await caches.open('raftogram')).put(path, new Response(''));
    },
    [...stale, '/static-2/a.js', '/static-3/a.js'],
  );
  await keep();
  await until('all parts', async () => {
    const paths = await kept();
    return bundledFiles().every((path) => paths.includes(path) || path.endsWith('/app.js'));
  });
  assert.deepEqual(
    (await kept()).filter((path) => stale.includes(path)),
    [],
  );

  balancer.releaseFor = () => NEW;
  assert.ok(await page.isHidden('#upgrade'));
  for (const socket of balancer.sockets) socket.destroy();
  await page.locator('#upgrade').waitFor();
  await page.click('#new-channel-button');
  await page.locator('dialog[open]').waitFor();
  await page.keyboard.press('Escape');
  await Promise.all([page.waitForEvent('load'), page.click('#upgrade-button')]);
  await connected(page);
  assert.equal(await versionOf(page), NEW);
  assert.ok(await page.isHidden('#upgrade'));
});

test('a kept document gives way to an upgrade, a rollback, another policy and the login of a proxy', async (t) => {
  const [balancer, context] = await Promise.all([startBalancer(t), newContext(t)]);
  const page = await visit(browser, balancer.url, { context, name: 'Ann' });
  const kept = () => page.evaluate(async () => (await caches.match('./'))?.text());
  const start = async () => {
    await page.goto('about:blank');
    await page.goto(balancer.url, { waitUntil: 'commit' });
  };
  const reloaded = () =>
    until('a reload', () =>
      page.evaluate(() => performance.getEntriesByType('navigation')[0].type === 'reload').catch(() => false),
    );
  await until('the kept page', kept);
  for (const [version, source] of [[NEW], [OLD], [OLD, 'https://tokens.example']]) {
    Object.assign(balancer, { releaseFor: () => version, source });
    await start();
    await reloaded();
    assert.equal(await versionOf(page), version);
    assert.ok((await kept()).includes(version));
  }
  const form = (response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<p id="gate">Log in');
  for (const redirects of [true, false]) {
    balancer.gate = ({ url }, response) =>
      redirects && url !== '/gate' ? response.writeHead(302, { location: '/gate' }).end() : form(response);
    await start();
    await page.locator('#gate').waitFor();
    assert.ok((await kept()).includes(OLD));
    balancer.gate = null;
    await start();
    await connected(page);
  }
});

test('a reload does not wait for a silent node, and still ends at its version', async (t) => {
  const [balancer, context] = await Promise.all([startBalancer(t), newContext(t)]);
  const page = await visit(browser, balancer.url, { context, name: 'Ann' });
  await until('the kept page', () => page.evaluate(() => caches.match('./').then(Boolean)));
  let release;
  const held = new Promise((done) => {
    release = done;
  });
  Object.assign(balancer, { admit: () => held, releaseFor: () => NEW });
  await page.reload({ waitUntil: 'domcontentloaded' });
  assert.ok((await page.evaluate(() => performance.getEntriesByType('navigation')[0].responseEnd)) < 3000);
  release();
  await until('the new version', async () => (await versionOf(page).catch(() => '')) === NEW);
});

test('in a mixed cluster the page starts, although its files are first requested from a node that lacks them', async (t) => {
  const [balancer, context] = await Promise.all([startBalancer(t), newContext(t, WITHOUT_WORKER)]);
  const requests = new Map();
  balancer.releaseFor = (path) => {
    requests.set(path, (requests.get(path) ?? 0) + 1);
    return path === '/' || requests.get(path) === 3 ? NEW : OLD;
  };
  const page = await visit(browser, balancer.url, { context, name: 'Ann' });
  await connected(page);
  assert.equal(await versionOf(page), NEW);
  assert.equal(requests.get('/'), 2);
});

test('a page whose files no node has stops reloading, and says so', async (t) => {
  const [balancer, context] = await Promise.all([startBalancer(t), newContext(t, WITHOUT_WORKER)]);
  balancer.releaseFor = (path) => (path === '/' ? NEW : OLD);
  const page = await visit(browser, balancer.url, { context });
  await page.locator('#load-error').waitFor();
  assert.equal(balancer.served.filter(({ path }) => path === '/').length, 4);
});

test('the same sources give the same files in another folder, and a changed part gives another version', async () => {
  const [web, out, script] = ['web', 'bundle', 'run.cmake'].map((name) => join(cluster.dir, name));
  cpSync(join(ROOT, 'web'), web, { recursive: true });
  writeFileSync(
    script,
    `cmake_minimum_required(VERSION 3.22)\ninclude("${ROOT}/frontends/http/bundle.cmake")\nbundle("${web}" "${out}" hash)\n`,
  );
  const bundle = () => promisify(execFile)('cmake', ['-D', 'ESBUILD=esbuild', '-P', script]);
  await bundle();
  assert.deepEqual(bundledFiles(out), bundledFiles());
  assert.equal(readFileSync(join(out, 'index.html'), 'utf8'), readFileSync(join(BUNDLE, 'index.html'), 'utf8'));
  writeFileSync(join(web, 'lib/dialogs.css'), 'p { color: red; }', { flag: 'a' });
  await bundle();
  assert.notEqual(bundledFiles(out)[0].match(VERSION)[0], OLD);
});
