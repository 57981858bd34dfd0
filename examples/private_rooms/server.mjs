// The back end: it logs users in, issues their tokens and creates their rooms. No message passes through it.
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { connect } from 'raftogram';
import { signToken } from './tokens.mjs';
import { logIn, passwords, userOf } from './users.mjs';

const CLUSTER = process.env.RAFTOGRAM_URL ?? 'http://127.0.0.1:8090';
const PORT = Number(process.env.PORT ?? 3000);
const BODY_BYTES_MAX = 4096;
const PUBLIC = fileURLToPath(new URL('public', import.meta.url));
// A bundler would make this unnecessary.
const PACKAGE = dirname(createRequire(import.meta.url).resolve('raftogram/package.json'));
const PACKAGE_FILE = /^\/raftogram\/((?:web|web\/client|clients\/js\/src)\/\w+\.js)$/;

const client = connect(CLUSTER, { token: () => signToken('backend', 'backend') });

/** The prefix keeps users from having the back end's subject, which owns the rooms. @param {string} name */
const subjectOf = (name) => `user:${name}`;

class HttpError extends Error {
  /** @param {number} status @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** @param {import('node:http').IncomingMessage} request */
async function readForm(request) {
  if (!(Number(request.headers['content-length']) <= BODY_BYTES_MAX))
    throw new HttpError(413, 'The request is too large.');
  const pieces = [];
  for await (const piece of request) pieces.push(piece);
  return new URLSearchParams(Buffer.concat(pieces).toString());
}

/** @param {import('node:http').IncomingMessage} request @param {import('node:http').ServerResponse} response */
async function post(request, response) {
  const form = await readForm(request);
  if (request.url === '/login') {
    const session = logIn(form.get('name') ?? '', form.get('password') ?? '');
    if (!session) throw new HttpError(401, 'Wrong name or password.');
    response.setHeader('set-cookie', `session=${session}; HttpOnly; SameSite=Strict`);
    return { cluster: CLUSTER };
  }
  const user = userOf(/(?:^|; )session=([^;]*)/.exec(request.headers.cookie ?? '')?.[1] ?? '');
  if (!user) throw new HttpError(401, 'Log in first.');
  if (request.url === '/token') return { token: signToken(subjectOf(user), 'user') };
  if (request.url !== '/rooms') throw new HttpError(404, 'Not found.');

  const names = [...new Set([user, ...(form.get('guests')?.match(/[^\s,]+/g) ?? [])])];
  const unknown = names.find((name) => !passwords.has(name));
  if (unknown) throw new HttpError(400, `There is no user ${unknown}.`);
  const { channelId } = await client.createPrivateChannel({
    name: form.get('room') ?? '',
    memberIds: names.map(subjectOf),
  });
  return { channelId };
}

/** @param {string} url */
async function readStatic(url) {
  const inPackage = PACKAGE_FILE.exec(url)?.[1];
  const path = inPackage ? join(PACKAGE, inPackage) : join(PUBLIC, url === '/page.js' ? url : 'index.html');
  const body = await readFile(path).catch(() => {
    throw new HttpError(404, 'Not found.');
  });
  return { type: extname(path) === '.js' ? 'text/javascript' : 'text/html', body };
}

createServer(async (request, response) => {
  try {
    const { type, body } =
      request.method === 'POST'
        ? { type: 'application/json', body: JSON.stringify(await post(request, response)) }
        : await readStatic(request.url ?? '/');
    response.writeHead(200, { 'content-type': `${type}; charset=utf-8` }).end(body);
  } catch (/** @type {any} */ error) {
    response
      .writeHead(error instanceof HttpError ? error.status : 502, { 'content-type': 'text/plain; charset=utf-8' })
      .end(error.message);
  }
}).listen(PORT, '127.0.0.1', () => {
  for (const [name, password] of passwords) console.log(`${name}: ${password}`);
  console.log(`Open http://127.0.0.1:${PORT}`);
});
