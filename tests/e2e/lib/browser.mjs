// Debian's Chromium, driven by playwright-core.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inflateSync } from 'node:zlib';

// An import would first scan 3 MB of CommonJS for its exports, which doubles the CPU time of loading it.
const { chromium } = createRequire(import.meta.url)('playwright-core');

const SHOTS = process.env.RAFTOGRAM_SCREENSHOTS ??
  resolve(dirname(fileURLToPath(import.meta.url)), '../../../build/screenshots');

const RUN_CHROMIUM = fileURLToPath(new URL('run_chromium.py', import.meta.url));
const PATIENCE_MS = Number(process.env.RAFTOGRAM_PATIENCE_MS ?? 60000); // for whatever a test awaits: the machine may be busy

// Chromium reads only the last --disable-features, so this repeats what Playwright relies on.
const PLAYWRIGHT_DISABLED = [
  'AvoidUnnecessaryBeforeUnloadCheckSync', 'BoundaryEventDispatchTracksNodeRemoval', 'DestroyProfileOnBrowserClose',
  'DialMediaRouteProvider', 'GlobalMediaControls', 'HttpsUpgrades', 'LensOverlay', 'MediaRouter', 'OptimizationHints',
  'PaintHolding', 'RenderDocument', 'ThirdPartyStoragePartitioning', 'Translate',
];
// Even without a screen, each context would start renderers for the browser's own toolbar, and a spare one. They take
// more CPU time than most tests.
const UNUSED = [
  'InitialWebUI', 'SpareRendererForSitePerProcess', 'WebUIOmniboxAimPopup', 'WebUIOmniboxFullPopup', 'WebUIOmniboxPopup',
  'WebUIReloadButton',
];

// A test's page closes before optimized code pays off.
const SHORT_LIVED = '--js-flags=--no-opt --no-maglev --single-threaded-gc';

// The web UI marks nothing as read after a minute without input, which a busy machine may take between two steps. A test
// of that rule sets `window.isDeskEmpty`.
function stayAtDesk() {
  setInterval(() => window.isDeskEmpty || window.dispatchEvent(new Event('wheel')), 10000);
}

// The headless shell denies notifications from the start, so the web UI would never offer them.
function leaveNotificationsUndecided() {
  if (window.isSecureContext) Object.defineProperty(Notification, 'permission', { value: 'default' });
}

// Chromium's engine without the browser's own UI and services, which take a fifth of a test's CPU time.
export const launch = (...more) => start('/usr/bin/chromium-headless-shell', [stayAtDesk, leaveNotificationsUndecided], [SHORT_LIVED, ...more]);

// For measurements, pictures, and what the headless shell lacks: real notifications, tab icons, installation.
export const launchFull = (...more) => start('/usr/bin/chromium', [stayAtDesk], more);

// A context whose storage is on the disk, and outlives it. That of all others is in memory.
export const launchProfile = (folder, options) =>
  chromium.launchPersistentContext(folder, { ...optionsOf('/usr/bin/chromium-headless-shell', [SHORT_LIVED]), ...options });

function optionsOf(program, more) {
  return {
    executablePath: RUN_CHROMIUM,
    env: { CHROMIUM: program, ...process.env },
    args: ['--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
      '--disable-component-update', '--disable-sync', '--disable-dev-shm-usage', '--disable-software-rasterizer',
      '--in-process-gpu', '--enable-features=CDPScreenshotNewSurface,NetworkServiceInProcess2',
      `--disable-features=${[...PLAYWRIGHT_DISABLED, ...UNUSED]}`, ...more],
  };
}

async function start(program, initScripts, more) {
  const browser = await chromium.launch(optionsOf(program, more));
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async (options) => {
    const context = await newContext(options);
    for (const script of initScripts) await context.addInitScript(script);
    return context;
  };
  return browser;
}

// For files with many short tests of what the web UI shows. The service worker copies all files in each new context,
// which takes a third of such a test's CPU time. Tests of logins, reloads and failover on real clusters keep it.
export const WITHOUT_WORKER = { serviceWorkers: 'block' };

// In an outage the web UI makes these requests to learn why they fail (web/lib/obstacle.js).
const PROBE = /\/(index\.html|raftogram\.v1\.Accounts\/GetLoginOptions)$/;

// A person at a node's page: a context of its own, so its own storage, or a tab more of `context`.
// What the browser complains about (an exception, a policy, a missing file) is kept in `complaints`.
export async function visit(browser, url, { name, session, context: given, ...options } = {}) {
  const context = given ?? await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  if (name) {
    await context.addInitScript((value) => {
      // about:blank has no storage
      if (window.location.origin !== 'null') localStorage.setItem('raftogram.name', JSON.stringify(value));
    }, name);
  }
  context.setDefaultTimeout(PATIENCE_MS);
  const page = await context.newPage();
  await page.emulateMedia({ reducedMotion: 'reduce' }); // without a GPU, the pulse of the connection sign is costly
  await exposeApp(page);
  page.complaints = [];
  page.on('pageerror', (error) => page.complaints.push(String(error)));
  const isProbe = (message) => PROBE.test(message.location().url) && message.text().startsWith('Failed to load resource');
  // The script that Playwright injects for routeWebSocket also forwards to a closed socket. Unlike ours, it has no URL.
  const isRoute = (message) => message.location().url === '' && message.text().startsWith('WebSocket is already in CLOSING');
  page.on('console', (message) => {
    if (message.type() === 'error' && !isProbe(message) && !isRoute(message)) page.complaints.push(message.text());
  });
  // For the first document only. Playwright's storageState would start another renderer.
  const login = session && !given && await page.addInitScript((value) => {
    if (window.location.origin !== 'null') localStorage.setItem('raftogram.session', value);
  }, JSON.stringify(session));
  await page.goto(url);
  if (login) await login.dispose();
  return page;
}

// A node that was killed refuses or resets connections, and the browser says so: that is no fault
// of the page. What the service worker cannot fetch from it has simply failed.
export function assertNoComplaints(page) {
  const expected = /WebSocket connection to .* failed|net::ERR_(FAILED|CONNECTION_(RESET|REFUSED))/;
  assert.deepEqual(page.complaints.filter((text) => !expected.test(text)), []);
}

// The text of a node's WebSocket frame, which may be compressed.
export const textOfFrame = (frame) => (typeof frame === 'string' ? frame : String(inflateSync(frame)));

export async function say(page, text) {
  await page.getByLabel('Message', { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}

// Tells the features of a page that its login has expired. A logout also reloads the page, which hides what they miss.
export function lock(page) {
  return page.evaluate(async () => (await window.importApp()).lock());
}

// The texts of the messages that the cluster has, in order.
export function texts(page) {
  return page.locator('#messages .text').allTextContents();
}

// Resolves to a handle of the lines that a screen reader gets from now on. Each stays in the page for a second only,
// which a busy machine may miss.
export function recordSpoken(page) {
  return page.getByRole('log', { name: 'New messages' }).evaluateHandle((log) => {
    const lines = [];
    new MutationObserver((changes) => lines.push(...changes.flatMap((change) => [...change.addedNodes].map((line) => line.textContent))))
      .observe(log, { childList: true });
    return lines;
  });
}

export async function shot(page, name) {
  mkdirSync(SHOTS, { recursive: true });
  await page.screenshot({ path: join(SHOTS, `${name}.png`) });
}

// Gives the page importApp(): the exports of app.js, whether the page is bundled or not.
export function exposeApp(page) {
  return page.addInitScript(() => {
    window.importApp = () => import(new URL('app.js', document.querySelector('script[type=module]').src));
  });
}
