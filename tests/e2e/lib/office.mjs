// One node with the admin `root` and the members `ann` and `bob`, for the tests of a file.
import { after, afterEach, before } from 'node:test';
import { assertNoComplaints, launch, WITHOUT_WORKER } from './browser.mjs';
import { SETUP_CODE, Team, join } from './team.mjs';

export const RETRY = { retry: true };

export const see = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
export const press = (page, name, within = 'body') =>
  page.locator(within).getByRole('button', { name, exact: true }).click();

// Registers the hooks. The object has a client for each person, and `team`. `options` are the cluster's.
export function office(options = {}) {
  const pages = [];
  let browser;
  const scene = {
    // Calls a method as `root`, and retries.
    call: (method, params = {}) => scene.root.call(method, params, RETRY),

    async open(client, address, options = {}) {
      pages.push(await scene.team.open(browser, client, address, { ...WITHOUT_WORKER, ...options }));
      return pages.at(-1);
    },

    // Creates a public channel that all three have joined.
    async channel(channelId, creator = scene.root) {
      await creator.call('CreateChannel', { channelId }, RETRY);
      await join([scene.root, scene.ann, scene.bob], channelId);
    },
  };
  before(async () => {
    [browser, scene.team] = await Promise.all([launch(), Team.start(1, options)]);
    scene.root = await scene.team.register(SETUP_CODE, 'root');
    const { code } = await scene.root.call('CreateInvite', { roles: ['member'], maxUses: 2 }, RETRY);
    [scene.ann, scene.bob] = await Promise.all(['ann', 'bob'].map((userId) => scene.team.register(code, userId)));
    await scene.channel('general');
  });
  afterEach(async () => {
    await Promise.all(pages.map((page) => page.context().close()));
    pages.splice(0).forEach(assertNoComplaints);
  });
  after(async () => {
    await browser?.close();
    await scene.team?.stop();
  });
  return scene;
}

// Reloads a page with a connection that passes through `intercept(request, socket)`, which returns true to keep a request
// from the node. Resolves to a function that sends a kept one after all.
export async function interceptCalls(page, intercept) {
  let server;
  await page.routeWebSocket(/\/ws$/, (socket) => {
    const own = socket.connectToServer(); // a page may open several
    socket.onMessage((frame) => {
      if (intercept(JSON.parse(frame), socket)) server = own;
      else own.send(frame);
    });
  });
  await page.reload();
  return (request) => server.send(JSON.stringify(request));
}
