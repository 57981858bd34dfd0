// One node with the sample company of `./do run --demo`; scripts/demo/ says who and what is in it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WITHOUT_WORKER } from './browser.mjs';
import { runScript } from './shipped.mjs';
import { PASSWORD, Team } from './team.mjs';

export const LAPTOP = { width: 1366, height: 680 };
export const PHONE = { width: 390, height: 664 };

export class Demo extends Team {
  // Takes the options of Shipped.start(). `maya` is a client of the login that ./do run --demo prints.
  static async start(options = {}) {
    const demo = await super.start(1, { kind: 'demo', ...options });
    try {
      const {
        dir,
        nodes: [node],
      } = demo.cluster;
      writeFileSync(join(dir, 'data/demo/password'), PASSWORD);
      await runScript('demo', dir, 'fill_demo', node.http, node.grpc);
      demo.maya = await demo.login('maya');
    } catch (error) {
      await demo.stop();
      throw error;
    }
    return demo;
  }

  // Resolves to a client of maya, or of an author in scripts/demo/unread.txt.
  async login(userId) {
    const client = this.connect();
    client.session = await client.login({ userId, password: PASSWORD });
    return client;
  }

  // Opens the web UI as maya, on a laptop unless the options of the browser context say otherwise.
  visit(browser, address = '', options = {}) {
    return this.open(browser, this.maya, address, { viewport: LAPTOP, ...WITHOUT_WORKER, ...options });
  }
}

// For screenshots: resolves once the page lists conversations and has not changed for a moment.
export async function settled(page) {
  await page.locator('a[href="#general"]').first().waitFor({ state: 'attached' });
  await page.evaluate(
    (quietMs) =>
      new Promise((resolve) => {
        let timer = setTimeout(resolve, quietMs);
        new MutationObserver(() => {
          clearTimeout(timer);
          timer = setTimeout(resolve, quietMs);
        }).observe(document.body, { childList: true, subtree: true });
      }),
    700,
  );
}
