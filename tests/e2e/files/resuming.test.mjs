// A photo's upload continues from where the cluster has it, whatever a link or a proxy does to its requests.
// Long: it waits until the page notices a silent cut.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { Upload } from '../../integration/lib/tus.mjs';
import { launch, say, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const PHOTO = randomBytes(2e6);
const LOST_BYTES_MAX = 512 * 1024; // of a request that is cut

let browser;
let team;
let channels = 0;

async function startTeam() {
  const started = await Team.start(1);
  return Object.assign(started, { ann: await started.register(SETUP_CODE, 'ann') });
}

before(async () => {
  [browser, team] = await Promise.all([launch(), startTeam()]);
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

/**
 * It cuts each request after `cutBytes` of its body: with a reset, or `isSilent`. With `buffers`, only whole requests
 * reach the node. `statusOf(request)` may respond in the node's place.
 */
async function startProxy(t, node, settings) {
  const [host, port] = node.http.split(':');
  const proxy = { cutBytes: Infinity, statusOf: () => 0, bytes: 0, cuts: 0, requests: [], ...settings };
  const server = createServer((incoming, response) => {
    const { method, url: path, headers } = incoming;
    if (/^\/v1\/(uploads|files\?)/.test(path)) proxy.requests.push(`${method} ${path.split('?')[0]}`);
    const status = proxy.statusOf(incoming);
    if (status) return void incoming.resume().on('end', () => response.writeHead(status).end());
    const upstream = request({ host, port, method, path, headers, agent: false }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
    ).on('error', () => {});
    const held = [];
    let left = proxy.cutBytes;
    incoming.on('data', (data) => {
      if (left <= 0) return;
      const part = data.subarray(0, Math.min(left, data.length));
      proxy.bytes += part.length;
      left -= part.length;
      if (proxy.buffers) held.push(part);
      else upstream.write(part);
      if (left > 0) return;
      proxy.cuts += 1;
      if (proxy.isSilent) return;
      upstream.write('', () => upstream.destroy());
      response.socket.end('HTTP/1.1 2'); // after a first byte, the browser does not repeat the request by itself
    });
    return incoming.on('end', () => left > 0 && upstream.end(Buffer.concat(held)));
  });
  server.on('upgrade', (incoming, socket) => {
    const upstream = connect(port, host);
    const fields = Object.entries(incoming.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    upstream.write(`GET ${incoming.url} HTTP/1.1\r\n${fields.join('')}\r\n`);
    socket.on('error', () => upstream.destroy()).pipe(upstream);
    upstream.on('error', () => socket.destroy()).pipe(socket);
  });
  await once(server.listen(0, host), 'listening');
  t.after(() => server.close().closeAllConnections());
  return Object.assign(proxy, { url: `http://${host}:${server.address().port}/` });
}

async function sendPhoto(t, settings) {
  const { ann, cluster } = team;
  const channelId = `c${(channels += 1)}`;
  await ann.call('CreateChannel', { channelId }, RETRY);
  await ann.send({ channelId, text: 'hello' });
  const [node] = cluster.nodes;
  const proxy = await startProxy(t, node, settings);
  const page = await team.open(browser, ann, `#${channelId}`, { ...WITHOUT_WORKER, url: proxy.url });
  t.after(() => page.context().close());
  await see(page, '#messages', 'hello');
  await page.setInputFiles('#attach-input', { name: 'Straße.bin', mimeType: 'application/x-test', buffer: PHOTO });
  await say(page, 'look');

  const assertArrived = async () => {
    const read = async () => (await ann.call('ReadHistory', { channelId }, RETRY)).messages[1];
    const [{ fileId, name, contentType }] = (await until('the message', read, { timeout: 60000 })).files;
    assert.deepEqual([name, contentType], ['Straße.bin', 'application/x-test']);
    assert.ok(PHOTO.equals(Buffer.from(await (await ann.download(fileId)).arrayBuffer())));
  };
  const offset = () => {
    const path = proxy.requests.find((line) => line.startsWith('PATCH')).split(' ')[1];
    return new Upload(path, { authorization: `Bearer ${ann.session.token}` }).offset(node);
  };
  const posts = () => proxy.requests.filter((line) => line.startsWith('POST')).map((line) => line.split('/').at(-1));
  return { page, proxy, assertArrived, offset, posts };
}

// Half of the photo is there, and no more passes.
async function sendHalf(t) {
  const sending = await sendPhoto(t, { cutBytes: 1.2e6, isSilent: true });
  await until('half of it', async () => sending.proxy.cuts > 0 && (await sending.offset()) >= PHOTO.length / 2);
  sending.proxy.cutBytes = Infinity;
  return sending;
}

for (const [kind, settings] of [
  ['reset', { cutBytes: 700000 }],
  ['cut silently', { cutBytes: 1.2e6, isSilent: true }],
])
  test(`an upload whose every request is ${kind} arrives, and little is sent twice`, async (t) => {
    const { proxy, assertArrived, posts } = await sendPhoto(t, settings);
    await assertArrived();
    assert.ok(proxy.cuts > 0 && proxy.bytes <= PHOTO.length + proxy.cuts * LOST_BYTES_MAX, `${proxy.bytes} bytes`);
    assert.deepEqual(posts(), ['uploads']);
  });

test('an upload continues after the app was ended halfway', async (t) => {
  const { page, proxy, assertArrived, posts } = await sendHalf(t);
  await until('the copy', () =>
    page.evaluate(() => window.dispatchEvent(new Event('beforeunload', { cancelable: true }))),
  );
  await page.close();
  proxy.bytes = 0;
  await visit(browser, proxy.url, { context: page.context() });
  await assertArrived();
  assert.ok(proxy.bytes <= PHOTO.length / 2, `${proxy.bytes} bytes`);
  assert.deepEqual(posts(), ['uploads']);
});

test('a message that is cancelled ends its upload', async (t) => {
  const { page, offset } = await sendHalf(t);
  await press(page, 'Cancel', '#outbox');
  await until('its end', async () => (await offset()) === '404');
});

test('an upload that the node does not know, as with files.s3, starts again', async (t) => {
  const statusOf = ({ method }) => method === 'HEAD' && 404;
  const { page, proxy, assertArrived, posts, offset } = await sendPhoto(t, { cutBytes: 700000, statusOf });
  await until('a cut', () => proxy.cuts > 0);
  proxy.cutBytes = Infinity;
  await assertArrived();
  assert.deepEqual([...new Set(posts())], ['uploads']);
  assert.ok(posts().length > 1);
  await until('the end of the first', async () => (await offset()) === '404');
  await page.locator('#outbox > li').waitFor({ state: 'detached' });
});

for (const [what, settings] of [
  ['drops each request that is cut', { cutBytes: 700000, buffers: true }],
  ['limits a request to 1 MB', { statusOf: ({ headers }) => headers['content-length'] > 1e6 && 413 }],
])
  test(`behind a proxy that ${what}, it arrives in pieces`, async (t) => {
    const { assertArrived, posts } = await sendPhoto(t, settings);
    await assertArrived();
    assert.deepEqual(posts(), ['uploads']);
  });

for (const status of [405, 502])
  test(`behind a proxy that responds to PATCH with ${status}, /v1/files takes it`, async (t) => {
    const { assertArrived, posts, offset } = await sendPhoto(t, {
      statusOf: ({ method }) => method === 'PATCH' && status,
    });
    await assertArrived();
    assert.deepEqual(posts(), ['uploads', 'files']);
    await until('the end of the open one', async () => (await offset()) === '404');
  });

// Each `online` event ends the pause between two attempts.
const hurry = (page, what, check) =>
  until(what, () => page.evaluate(() => window.dispatchEvent(new Event('online'))).then(check), { every: 200 });

test('an upload outlasts 423 to its PATCH and to its HEAD, and stays whole', async (t) => {
  let locked = 0;
  const statusOf = ({ method }) =>
    (locked < 10 ? method === 'PATCH' : locked < 20 && method === 'HEAD') && (locked += 1) && 423;
  const { page, proxy, assertArrived, posts } = await sendPhoto(t, { statusOf });
  await hurry(page, 'its bytes', () => proxy.bytes > 0 || page.isVisible('#outbox .is-failed'));
  assert.deepEqual([locked, posts()], [20, ['uploads']]);
  await assertArrived();
  assert.equal(proxy.requests.filter((line) => line.startsWith('PATCH')).length, 11);
});

test('later messages wait again once a failing upload gets further', async (t) => {
  const { page, proxy } = await sendPhoto(t, { cutBytes: 700000, statusOf: ({ method }) => method === 'PATCH' && 423 });
  await say(page, 'passes');
  await see(page, '#messages', 'passes');
  proxy.statusOf = ({ headers }) =>
    void (headers['upload-offset'] > 0 && Object.assign(proxy, { cutBytes: 1, isSilent: true }));
  await hurry(page, 'its second part', () => proxy.isSilent);
  await say(page, 'waits');
  await see(page, '#outbox', 'Waiting for the message before it');
});
