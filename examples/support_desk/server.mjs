// A shop's page with a support chat. It signs tokens and opens rooms, and no message passes through it.
import { randomUUID, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'raftogram';

const { CHAT = 'http://127.0.0.1:8090', AGENTS = 'ann', PORT = '3000' } = process.env;
const key = readFileSync('shop.key');
const encode = (/** @type {object} */ value) => Buffer.from(JSON.stringify(value)).toString('base64url');
function signToken(/** @type {object} */ claims) {
  const exp = Math.floor(Date.now() / 1000) + 900;
  const text = `${encode({ alg: 'EdDSA', kid: 'shop' })}.${encode({ ...claims, aud: 'raftogram', exp })}`;
  return `${text}.${sign(null, Buffer.from(text), key).toString('base64url')}`;
}
const chat = connect(CHAT, { token: () => signToken({ sub: 'shop:backend', roles: ['backend'] }) });

async function page(/** @type {string} */ subject) {
  const { user } = await chat.call('SetEndUser', { subject, displayName: 'Visitor', metadata: { plan: 'free' } });
  const room = { name: `Support ${subject.slice(-4)}`, memberIds: [user.userId, ...AGENTS.split(',')] };
  const [open] = (await chat.call('ListConversations', { readerId: user.userId, limit: 1 })).conversations;
  const { channelId } = open?.channel ?? (await chat.createPrivateChannel({ ...room, sharesReads: true }));
  return `<!doctype html><meta name="viewport" content="width=device-width"><title>Shop</title>
    <raftogram-chat id="chat" channel="${channelId}" style="height: 90dvh"></raftogram-chat>
    <script>chat.getToken = async () => (await fetch('/token')).text();</script>
    <script type="module" src="${CHAT}/embed.js"></script>`;
}

createServer(async ({ url, headers }, response) => {
  // Your own login goes here. This one gives each browser a random id.
  const visitor = /\bvisitor=([\da-f-]{36})/.exec(headers.cookie ?? '')?.[1] ?? randomUUID();
  if (url !== '/' && url !== '/token') return response.writeHead(404).end();
  response.setHeader('set-cookie', `visitor=${visitor}; HttpOnly; SameSite=Lax; Max-Age=31536000`);
  response.setHeader('cache-control', 'no-store').setHeader('content-type', 'text/html; charset=utf-8');
  const sub = `customer:${visitor}`;
  if (url === '/token') return response.end(signToken({ sub, end_user: true }));
  response.end(await page(sub).catch((error) => (console.error(error), 'The chat is not available.')));
}).listen(Number(PORT), '127.0.0.1', () => console.log(`Open http://127.0.0.1:${PORT}`));
