// An application's own page with the embedded chat, on another origin than the nodes, and the team behind it.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, afterEach, before } from 'node:test';
import {
  addEndUser,
  callAsBackend,
  createApplicationTeam,
  createRoom,
  endUserToken,
} from '../../integration/lib/end_users.mjs';
import { assertNoComplaints, launch, visit } from './browser.mjs';

// Every rule would show in a chat that the page's styles could reach.
const HOSTILE_SHEET = `body { margin: 0; font: italic 30px serif; letter-spacing: 4px; color: red; text-transform: uppercase }
.message, .text, textarea, button { display: none !important } raftogram-chat { height: 600px }`;

/** @type {(nodes: {http: string}[]) => string} The least that docs/develop/embed.md asks for. */
const policyFor = (nodes) =>
  `default-src 'none'; style-src 'self'; script-src http://${nodes[0].http}; img-src blob: data:; media-src blob:; ` +
  `connect-src ${nodes.map(({ http }) => `http://${http} ws://${http}`).join(' ')}; require-trusted-types-for 'script'`;

/**
 * Registers the hooks. The staff is the account `agent`.
 * @param {{size?: number, extra?: string}} [options] those of the cluster
 */
export function hostPage({ size = 1, extra = '' } = {}) {
  /** @type {any[]} */
  const pages = [];
  const server = createServer(({ url = '' }, response) => {
    const { nodes } = scene.team.cluster;
    const isSheet = url === '/host.css';
    const script = `<script src="http://${nodes[0].http}/embed.js"${url === '/module' ? ' type="module"' : ''}></script>`;
    response.writeHead(200, {
      'content-type': isSheet ? 'text/css' : 'text/html',
      'content-security-policy': policyFor(nodes),
    });
    response.end(
      isSheet
        ? HOSTILE_SHEET
        : `<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Shop</title>
           <link rel="stylesheet" href="/host.css">${url === '/empty' ? '' : script}<body>`,
    );
  });
  let customerCount = 0;
  /** @type {any} */
  let browser;
  /** @type {any} */
  const scene = {
    /** @type {(method: string, request: object) => Promise<any>} */
    asAgent: (method, request) => scene.team.call(scene.team.users.agent, method, request),

    /** @type {(channelId: string, text: string, more?: object) => Promise<any>} */
    answer: (channelId, text, more) =>
      scene.asAgent('SendMessage', { channelId, authorId: 'agent', payload: Buffer.from(text), ...more }),

    /** @type {(method: string, request: object) => Promise<any>} */
    asBackend: (method, request) => callAsBackend(scene.team, method, request),

    /** Resolves to a new end user, with the `channelId` of a room. */
    async customer(displayName = 'Carla Diaz') {
      customerCount += 1;
      const user = await addEndUser(scene.team, `customer-${customerCount}`, { displayName });
      return { ...user, channelId: await createRoom(scene.team, [user.userId, 'agent'], { sharesReads: true }) };
    },

    /** The page's `methods` are those that it has called. Its script has token(subject, claims), and `unread`. */
    async open({ path = '/', origin = scene.origin, ...options } = {}) {
      const page = await visit(browser, 'about:blank', { viewport: { width: 360, height: 640 }, ...options });
      pages.push(page);
      page.methods = new Set();
      page.on('websocket', (/** @type {any} */ socket) =>
        socket.on('framesent', (/** @type {any} */ { payload }) => page.methods.add(JSON.parse(payload).method)),
      );
      await page.exposeFunction('token', (/** @type {string} */ subject, /** @type {any} */ claims) =>
        endUserToken(scene.team, subject, claims),
      );
      await page.goto(origin + path);
      return page;
    },

    /** @type {(page: any, customer: {subject: string, channelId: string}, attributes?: object) => Promise<any>} */
    async embed(page, { subject, channelId }, attributes = {}) {
      const id = await page.evaluate(
        (/** @type {any} */ given) => {
          const chat = document.createElement('raftogram-chat');
          chat.id = `chat-${document.body.children.length}`;
          for (const [name, value] of Object.entries(given.attributes)) chat.setAttribute(name, value);
          Object.assign(chat, { getToken: () => Reflect.get(window, 'token')(given.subject) });
          chat.addEventListener('unread', (event) => {
            chat.dataset.unread = /** @type {CustomEvent} */ (event).detail.count;
          });
          return document.body.appendChild(chat).id;
        },
        { subject, attributes: { channel: channelId, ...attributes } },
      );
      return page.locator(`#${id}`);
    },
  };
  before(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    scene.port = /** @type {import('node:net').AddressInfo} */ (server.address()).port;
    scene.origin = `http://127.0.0.1:${scene.port}`;
    scene.team = await createApplicationTeam({ size, extra: `http: {allowed_origins: ["${scene.origin}"]}\n${extra}` });
    [browser] = await Promise.all([launch(), scene.team.start()]);
    await scene.team.join('agent', ['agent']);
  });
  afterEach(async () => {
    await Promise.all(pages.map((page) => page.context().close()));
    pages.splice(0).forEach(assertNoComplaints);
  });
  after(async () => {
    await browser?.close();
    await scene.team?.destroy();
    server.close();
  });
  return scene;
}

/** @type {(chat: any, selector: string, hasText?: string | RegExp) => Promise<void>} */
export const shows = (chat, selector, hasText) => chat.locator(selector, { hasText }).first().waitFor();

/** @type {(chat: any, text: string) => Promise<void>} */
export async function write(chat, text) {
  await chat.locator('textarea').fill(text);
  await chat.locator('#send-button').click();
}
