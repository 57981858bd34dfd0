// Debian's Firefox, driven through WebDriver BiDi, which it speaks without a driver.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import WebSocket from 'ws';
import { until } from '../../integration/lib/cluster.mjs';

export const FIREFOX = process.env.FIREFOX ?? 'firefox-esr';

// These turn off its background networking. What remains goes to a proxy that hangs up; loopback bypasses that.
const offline = (proxyPort) => ({
  'app.normandy.enabled': false,
  'app.update.disabledForTesting': true,
  'browser.newtabpage.enabled': false,
  'browser.region.network.url': '',
  'browser.safebrowsing.malware.enabled': false,
  'browser.safebrowsing.phishing.enabled': false,
  'browser.startup.page': 0,
  'datareporting.policy.dataSubmissionEnabled': false,
  'dom.push.connection.enabled': false,
  'extensions.update.enabled': false,
  'media.gmp-manager.updateEnabled': false,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'network.dns.disabled': true,
  'network.trr.mode': 5,
  'network.proxy.type': 1,
  'network.proxy.allow_bypass': false,
  'network.proxy.failover_direct': false,
  'network.proxy.http': '127.0.0.1',
  'network.proxy.http_port': proxyPort,
  'network.proxy.ssl': '127.0.0.1',
  'network.proxy.ssl_port': proxyPort,
});

// One tab. `complaints` has the page's exceptions and errors.
export class Firefox {
  complaints = [];
  #calls = [];

  // Keeps its profile in `folder`, and ends with the test `t`.
  static async start(t, folder, preferences = {}) {
    const firefox = new Firefox();
    const proxy = createServer((socket) => socket.destroy());
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    mkdirSync(folder);
    writeFileSync(
      join(folder, 'user.js'),
      Object.entries({ ...offline(proxy.address().port), ...preferences })
        .map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`)
        .join(''),
    );
    const child = spawn(FIREFOX, ['--headless', '--no-remote', '--profile', folder, '--remote-debugging-port', '0'], {
      env: { PATH: process.env.PATH, HOME: folder },
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
    });
    const exited = once(child, 'exit');
    t.after(async () => {
      proxy.close();
      if (child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
      await exited;
    });
    let output = '';
    child.stderr.on('data', (text) => {
      output += text;
    });
    const [, url] = await until("Firefox's port", () => /BiDi listening on (ws:\S+)\n/.exec(output), {
      timeout: 120000,
    });
    await firefox.#connect(`${url}/session`);
    return firefox;
  }

  async #connect(url) {
    this.socket = new WebSocket(url)
      .on('error', () => {})
      .on('message', (text) => {
        const { id, type, method, params, result, message } = JSON.parse(text);
        if (method === 'log.entryAdded' && params.level === 'error') this.complaints.push(params.text);
        if (type === 'success') this.#calls[id].done(result);
        else if (type === 'error') this.#calls[id].fail(new Error(message));
      });
    this.socket.on('close', () => {
      for (const { fail } of this.#calls) fail(new Error('Firefox has ended'));
    });
    await once(this.socket, 'open');
    await this.call('session.new', { capabilities: {} });
    await this.call('session.subscribe', { events: ['log.entryAdded'] });
    [{ context: this.context }] = (await this.call('browsingContext.getTree', {})).contexts;
  }

  call(method, params) {
    return new Promise((done, fail) => {
      this.socket.send(JSON.stringify({ id: this.#calls.push({ done, fail }) - 1, method, params }));
    });
  }

  goTo(url) {
    return this.call('browsingContext.navigate', { context: this.context, url, wait: 'complete' });
  }

  reload() {
    return this.call('browsingContext.reload', { context: this.context, wait: 'complete' });
  }

  // Resolves to a primitive value.
  async evaluate(action, ...values) {
    const expression = `(${action})(...${JSON.stringify(values)})`;
    const { result, exceptionDetails } = await this.call('script.evaluate', {
      expression,
      target: { context: this.context },
      awaitPromise: true,
    });
    if (exceptionDetails) throw new Error(exceptionDetails.text);
    return result.value;
  }

  see(selector, words = '') {
    const isShown = (wanted, text) =>
      [...document.querySelectorAll(wanted)].some(
        (found) => found.checkVisibility() && found.textContent.includes(text),
      );
    return until(`${selector} ${words}`, () => this.evaluate(isShown, selector, words), { timeout: 60000, every: 100 });
  }

  // Types into an element, and presses Enter if the text ends with a line feed.
  async type(selector, text) {
    await this.see(selector);
    await this.evaluate((wanted) => document.querySelector(wanted).focus(), selector);
    const actions = [...text.replace('\n', '\uE007')].flatMap((value) => [
      { type: 'keyDown', value },
      { type: 'keyUp', value },
    ]);
    await this.call('input.performActions', { context: this.context, actions: [{ type: 'key', id: 'keys', actions }] });
  }
}
