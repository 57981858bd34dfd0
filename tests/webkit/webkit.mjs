// Debian's WebKitGTK on a virtual screen, driven through WebDriver. It has Safari's engine, but no touch, push or
// installation.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { freePorts, until } from '../integration/lib/cluster.mjs';

// This build starts its web process without a sandbox, so it also runs in a chroot or a container. That for GTK 4 has
// one, which needs user namespaces.
export const BROWSER = readdirSync('/usr/lib')
  .map((folder) => `/usr/lib/${folder}/webkit2gtk-4.1/MiniBrowser`)
  .find(existsSync);

const ENVIRONMENT = {
  PATH: process.env.PATH,
  LANG: 'C.UTF-8',
  ...(!process.env.RAFTOGRAM_SCREENS && { WEBKIT_DISABLE_COMPOSITING_MODE: '1' }), // saves CPU time, but screenshots hang
  NO_AT_BRIDGE: '1',
  GSETTINGS_BACKEND: 'memory',
  DBUS_SESSION_BUS_ADDRESS: 'disabled:',
  GIO_USE_NETWORK_MONITOR: 'base', // online, whatever routes the machine has
};
const PATIENCE_MS = Number(process.env.RAFTOGRAM_PATIENCE_MS ?? 60000);

// Runs in the page.
const findShown = (selector, words) =>
  [...document.querySelectorAll(selector)].find(
    (found) => found.checkVisibility({ visibilityProperty: true }) && found.textContent.includes(words),
  ) ?? null;

// One tab, as narrow as a phone. Each step waits until it is possible.
export class WebKit {
  #children = [];
  #driver = '';
  #session = '';

  // `folder` becomes its home.
  async start(folder) {
    mkdirSync(folder);
    const screen = this.#spawn('Xvfb', ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', '1024x900x24']);
    let display = '';
    screen.stdout.on('data', (text) => {
      display += text;
    });
    await this.until('the screen', () => display.endsWith('\n'));
    const [port] = await freePorts(1);
    const env = { HOME: folder, DISPLAY: `:${display.trim()}` };
    this.#spawn('WebKitWebDriver', [`--port=${port}`, '--host=127.0.0.1'], env).stdout.resume();
    this.#driver = `http://127.0.0.1:${port}`;
    await this.until('the driver', () => this.#call('GET', '/status'));
    await this.restart();
  }

  // Starts the browser with nothing stored or cached.
  async restart() {
    if (this.#session) await this.#call('DELETE', '');
    this.#session = '';
    const alwaysMatch = {
      pageLoadStrategy: 'none', // or the driver waits without end for a page that does not load
      'webkitgtk:browserOptions': { binary: BROWSER, args: ['--automation'] },
    };
    this.#session = `/session/${(await this.#call('POST', '/session', { capabilities: { alwaysMatch } })).sessionId}`;
    await this.#call('POST', '/window/rect', { width: 390, height: 800 });
  }

  async stop() {
    for (const child of this.#children.splice(0).reverse()) {
      if (!child.pid || child.exitCode !== null || child.signalCode !== null) continue;
      process.kill(-child.pid, child.spawnfile === 'Xvfb' ? 'SIGTERM' : 'SIGKILL'); // Xvfb removes its socket
      await once(child, 'exit');
    }
  }

  #spawn(program, args, env) {
    const options = { env: { ...ENVIRONMENT, ...env }, stdio: ['ignore', 'pipe', 'ignore'], detached: true };
    this.#children.push(spawn(program, args, options));
    return this.#children.at(-1);
  }

  async #call(method, path, body) {
    const signal = AbortSignal.timeout(Math.max(PATIENCE_MS, 60000));
    const response = await fetch(this.#driver + this.#session + path, {
      method,
      body: body && JSON.stringify(body),
      signal,
    });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`${value.error}: ${value.message}`);
    return value;
  }

  until(what, probe) {
    return until(what, probe, { timeout: PATIENCE_MS, every: 50 });
  }

  evaluate(action, ...args) {
    return this.#call('POST', '/execute/sync', { script: `return (${action})(...arguments)`, args });
  }

  // Resolves once a new document has begun to load.
  async load(url) {
    for (const next of ['about:blank', url]) {
      await this.#call('POST', '/url', { url: next });
      await this.until(next, async () => (await this.evaluate(() => location.protocol)) === new URL(next).protocol);
    }
  }

  see(selector, words = '') {
    return this.until(`${selector} ${words}`, () => this.evaluate(findShown, selector, words));
  }

  seeNo(selector) {
    return this.until(`no ${selector}`, async () => !(await this.evaluate(findShown, selector, '')));
  }

  // The driver refuses an element that is covered or has been redrawn.
  #use(selector, words, command, body) {
    return this.until(`to use ${selector} ${words}`, async () => {
      const element = await this.evaluate(findShown, selector, words);
      if (!element) return false;
      await this.evaluate((found) => found.scrollIntoView({ block: 'nearest' }), element);
      await this.#call('POST', `/element/${Object.values(element)[0]}/${command}`, body);
      return true;
    });
  }

  click(selector, words = '') {
    return this.#use(selector, words, 'click', {});
  }

  type(selector, text) {
    return this.#use(selector, '', 'value', { text });
  }

  async chooseFile(selector, path) {
    const [id] = Object.values(await this.#call('POST', '/element', { using: 'css selector', value: selector }));
    await this.#call('POST', `/element/${id}/value`, { text: path });
  }

  async screenshot(path) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, await this.#call('GET', '/screenshot'), 'base64');
  }
}
