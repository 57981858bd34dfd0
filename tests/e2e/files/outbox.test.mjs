// A message with files arrives once, whatever happens to the link, the page or the cluster; or its author gets it back.
// Long: it reloads the page often, and restores a backup. The tests share one phone, and each has its own channel.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { runDaemon, until } from '../../integration/lib/cluster.mjs';
import { ctl } from '../../integration/lib/ctl.mjs';
import { metric } from '../../integration/lib/prometheus.mjs';
import { launch, say, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { PASSWORD, SETUP_CODE, Team, join } from '../lib/team.mjs';
import { Tunnel } from '../lib/tunnel.mjs';

const UPLOADS = /\/v1\/files\?/;
const PIXEL = Buffer.from('R0lGODlhAQABAIAAAP8AAAAAACwAAAAAAQABAAACAkQBADs=', 'base64');
const MIB = 1024 * 1024;

let browser;
let team;
let tunnel;
let root;
let ann;
let page; // ann's
let channelId;
let channels = 0;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  ann = await team.register((await root.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'ann');
  tunnel = await Tunnel.start(team.cluster.nodes[0]);
  team.url = tunnel.url;
  const session = await team.connect().login({ userId: 'ann', password: PASSWORD });
  page = await team.open(browser, { session: { ...session, expiresUnixMs: '1' } }, '', {
    ...WITHOUT_WORKER,
    viewport: { width: 390, height: 664 },
  });
});
beforeEach(async () => {
  Object.assign(tunnel, { uploads: 0, downloads: 0, faults: [] });
  await leave();
  channelId = `c${(channels += 1)}`;
  await root.call('CreateChannel', { channelId }, RETRY);
  await join([root, ann], channelId);
  await open();
});
afterEach(() =>
  assert.deepEqual(
    page.complaints.splice(0).filter((text) => !/WebSocket connection|Failed to load resource/.test(text)),
    [],
  ),
);
after(async () => {
  await browser?.close();
  tunnel?.close();
  await team?.stop();
});

async function open() {
  await root.send({ channelId, text: `this is ${channelId}` });
  await page.evaluate((hash) => {
    window.location.hash = hash;
  }, channelId);
  await see(page, '#messages', `this is ${channelId}`);
}

async function leave() {
  tunnel.leave();
  await page.evaluate(() => window.dispatchEvent(new Event('online')));
}

// Each `online` event ends the pause between two attempts.
const hurry = (what, check) => until(what, () => leave().then(check), { every: 200 });
const failed = () => hurry('its end', () => page.isVisible('#outbox .is-failed'));

// A picture, filled up to `size`.
const attach = (size = PIXEL.length) =>
  page.evaluate(
    ([start, length]) => {
      const bytes = new Uint8Array(length).fill(7);
      bytes.set(start);
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([bytes], 'dot.gif', { type: 'image/gif' }));
      window.dispatchEvent(new DragEvent('drop', { dataTransfer }));
    },
    [[...PIXEL], size],
  );

async function sendPhoto(size) {
  await attach(size);
  await say(page, 'look');
}

const rows = () =>
  page.evaluate(
    () =>
      new Promise((done) => {
        indexedDB.open('raftogram').onsuccess = ({ target: { result: database } }) => {
          database.transaction('outbox').objectStore('outbox').getAll().onsuccess = ({ target: { result } }) => {
            database.close();
            done(result.map((row) => ({ ...row, bytes: row.bytes?.constructor.name })));
          };
        };
      }),
  );
const kept = () => until('the file to be kept', async () => (await rows()).some(({ file }) => file?.isKept));
const nothingKept = () => until('an empty store', async () => (await rows()).length === 0);
const sent = async () =>
  (await root.call('ReadHistory', { channelId }, RETRY)).messages.filter(({ authorId }) => authorId === 'ann');

async function assertArrived(expected = ['look dot.gif']) {
  await until('the messages', async () => (await sent()).length >= expected.length);
  await nothingKept();
  await page.locator('#outbox > li, .upload').first().waitFor({ state: 'detached' });
  assert.deepEqual(
    (await sent()).map(({ payload, files = [] }) => [atob(payload), ...files.map(({ name }) => name)].join(' ')),
    expected,
  );
}

async function assertSaves() {
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save dot.gif')]);
  assert.deepEqual(readFileSync(await download.path()), PIXEL);
}

async function logIn() {
  await page.getByLabel('Username', { exact: true }).fill('ann');
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await page.keyboard.press('Enter');
}

test('an expired session keeps a photo', async () => {
  tunnel.enter();
  await sendPhoto();
  await kept();
  const token = await page.evaluate(() => JSON.parse(localStorage.getItem('raftogram.session')).token);
  await team.connect({ getToken: () => token }).call('Logout', {}, RETRY); // it is due by the browser's clock
  await leave();
  await see(page, '#login-dialog', 'expired');
  await logIn();
  await assertArrived();
});

// element-web 13852, element-x-ios 4590: texts are queued without a network, but files fail.
test('a photo from a tunnel frees the box, outlives its tab, stays before later texts, and is not downloaded', async () => {
  tunnel.enter();
  await sendPhoto(4 * MIB + 1);
  assert.deepEqual([await page.inputValue('#composer-text'), await page.isVisible('#upload-tray')], ['', false]);
  await say(page, 'later');
  await kept();
  const stored = await rows();
  const context = page.context();
  await page.close();
  page = await visit(browser, `${team.url}#${channelId}`, { context });
  await see(page, '#outbox .upload img');
  await leave();
  await assertArrived(['look dot.gif', 'later']);
  await see(page, '#messages image-box img');
  assert.deepEqual([tunnel.uploads, tunnel.downloads], [1, 0]);
  const bytes = Buffer.from(await (await root.download((await sent())[0].files[0].fileId)).arrayBuffer());
  assert.ok(bytes.equals(Buffer.concat([PIXEL, Buffer.alloc(4 * MIB + 1 - PIXEL.length, 7)])));
  // Dexie 1227: iOS fails to store Blobs.
  assert.deepEqual(
    stored.flatMap((row) => row.bytes ?? []),
    ['ArrayBuffer', 'ArrayBuffer'],
  );
});

// Safari ends its connections to the storage while the app is in the background.
test('what waits survives a lost connection to the storage, and a storage that cannot be read', async () => {
  const failTransactions = (count) =>
    page.evaluate((left) => {
      window.begin ??= IDBDatabase.prototype.transaction;
      window.failuresLeft = left;
      IDBDatabase.prototype.transaction = function beginOrFail(store, mode, options) {
        if (store === 'outbox' && options && (window.failuresLeft -= 1) >= 0)
          throw new DOMException('', 'InvalidStateError');
        return window.begin.call(this, store, mode, options);
      };
    }, count);
  tunnel.enter();
  await failTransactions(1);
  await say(page, 'waits');
  await until('its row', async () => (await rows()).length === 1);
  await failTransactions(2);
  await page.evaluate(() => window.dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true })));
  await page.waitForFunction(() => window.failuresLeft <= 0);
  await leave();
  await assertArrived(['waits']);
});

test('an upload that a proxy holds for 23 s arrives with its first attempt', async () => {
  tunnel.faults = ['held'];
  await sendPhoto();
  await until('the message', async () => (await sent()).length === 1, { timeout: 60000 });
  await assertArrived();
  assert.equal(tunnel.uploads, 1);
});

for (const [what, end, cause] of [
  ['ends with 502', (route) => route.fulfill({ status: 502, body: 'Bad Gateway' }), /A proxy .* the error 502/],
  ['resets', (route) => route.abort(), 'Messages reach the server, but uploads do not'],
])
  test(`an upload that a proxy always ${what} stops and names the cause, and later messages go`, async () => {
    await page.route(UPLOADS, end);
    await sendPhoto();
    await say(page, 'later');
    await see(page, '#messages', 'later');
    await failed();
    await see(page, '#outbox .is-failed', cause);
    await page.unroute(UPLOADS);
    await press(page, 'Retry', '#outbox');
    await assertArrived(['later', 'look dot.gif']);
  });

test('an upload outlasts a node’s transient errors, and later messages go', async () => {
  const details = [{ type: 'google.rpc.ErrorInfo', debug: { reason: 'FILE_STORE_UNAVAILABLE' } }];
  let attempts = 0;
  await page.route(UPLOADS, (route) => {
    attempts += 1;
    return route.fulfill({ status: 503, json: { code: 'unavailable', details } });
  });
  await sendPhoto();
  await say(page, 'later');
  await hurry('many attempts', async () => attempts >= 12 || page.isVisible('#outbox .is-failed'));
  await see(page, '#messages', 'later');
  assert.equal(await page.isVisible('#outbox .is-failed'), false);
  await page.unroute(UPLOADS);
  await hurry('the message', async () => (await sent()).length === 2);
  await assertArrived(['later', 'look dot.gif']);
});

test('after Retry, later messages wait for an upload again', async () => {
  await page.route(UPLOADS, (route) => route.abort());
  await sendPhoto();
  await failed();
  await page.unroute(UPLOADS);
  tunnel.faults = ['silent'];
  await press(page, 'Retry', '#outbox');
  await say(page, 'later');
  await see(page, '#outbox', 'Waiting for the message before it');
  await press(page, 'Cancel', '#outbox');
  await assertArrived(['later']);
});

for (const [what, end] of [
  ['401', (route) => route.fulfill({ status: 401, body: 'Log in' })],
  ['a login page', (route) => route.fulfill({ contentType: 'text/html', body: 'Log in' })],
])
  test(`an upload that gets ${what} from a proxy whose session has ended leads to its login`, async () => {
    const gated = /\/v1\/files\?|\/index\.html$/;
    await page.route(gated, end);
    tunnel.enter(); // so that it fails as a message, not as a draft
    await see(page, '#banner');
    await sendPhoto();
    await failed();
    assert.match(await page.textContent('#outbox .is-failed'), /asks you to log in/);
    await page.unroute(gated);
    await Promise.all([page.waitForEvent('load'), press(page, 'Log in', '#obstacle')]);
    await press(page, 'Retry', '#outbox');
    await assertArrived();
  });

test('an upload whose packets were dropped starts again when the connection is back, not after its timeout', async () => {
  tunnel.faults = ['silent'];
  await sendPhoto();
  await until('the upload', () => tunnel.uploads === 1);
  tunnel.enter();
  await leave();
  await until('another upload', () => tunnel.uploads === 2, { timeout: 15000 });
  await assertArrived();
});

// element-android 1732: a picture that is stuck cannot be cancelled.
test('a stuck upload shows its progress and can be cancelled, which lets later texts go', async () => {
  tunnel.faults = ['silent'];
  await sendPhoto(12 * MIB);
  await see(page, '#outbox .upload', 'of 12.0 MiB');
  await say(page, 'later');
  await see(page, '#outbox', 'Waiting for the message before it');
  await press(page, 'Cancel', '#outbox');
  await assertArrived(['later']);
  tunnel.faults = ['silent'];
  await press(page, 'Undo');
  await press(page, 'Cancel dot.gif');
  assert.equal(await page.inputValue('#composer-text'), 'look');
  await nothingKept();
});

test('a message arrives once if the responses to its upload and to itself are lost', async () => {
  Object.assign(tunnel, { faults: ['unanswered'], isDeaf: true });
  await sendPhoto();
  await until('the message', async () => (await sent()).length === 1);
  await page.evaluate(() => {
    window.location.hash = '';
  }); // so that no subscription confirms it
  tunnel.enter();
  await leave();
  await assertArrived();
  assert.equal(tunnel.uploads, 2);
});

// The node has the message, and the page is in a tunnel without knowing that.
async function discardUnanswered(send, verb = 'Discard') {
  const count = (await sent()).length;
  tunnel.isDeaf = true;
  await send();
  await until('the message', async () => (await sent()).length > count);
  tunnel.enter();
  await press(page, verb, '#outbox');
  await see(page, '#composer-notice', 'may have arrived already');
  await press(page, 'Undo');
}

test('a discarded message that may have arrived says so, and is stored once after Undo, a restart and Send', async () => {
  await discardUnanswered(() => say(page, 'once'));
  await page.reload();
  await leave();
  await see(page, '#messages', 'once');
  await press(page, 'Send');
  await discardUnanswered(sendPhoto, 'Cancel');
  await see(page, '#upload-tray .upload');
  await press(page, 'Send');
  await say(page, 'end');
  await leave();
  await assertArrived(['once', 'look dot.gif', 'end']);
});

test('after Undo, a draft is stored once although another one was sent in between', async () => {
  const enterThread = async () => {
    await page.locator('#messages > li', { hasText: 'this is' }).hover();
    await press(page, 'Reply in thread', '#messages > li:has-text("this is")');
  };
  await discardUnanswered(() => say(page, 'once'));
  await leave();
  await see(page, '#messages', 'once');
  await enterThread();
  await say(page, 'reply');
  await assertArrived(['once', 'reply']);
  await discardUnanswered(() => say(page, 'inside'));
  await leave();
  await page.goBack();
  await until('the channel’s draft', async () => (await page.inputValue('#composer-text')) === 'once');
  await press(page, 'Send');
  await enterThread();
  await until('the thread’s draft', async () => (await page.inputValue('#composer-text')) === 'inside');
  await press(page, 'Send');
  await say(page, 'end');
  await assertArrived(['once', 'reply', 'inside', 'end']);
});

test('after Undo, a text that is changed or typed anew is another message', async () => {
  await discardUnanswered(() => say(page, 'ok'));
  await page.fill('#composer-text', '');
  await say(page, 'ok');
  await leave();
  await assertArrived(['ok', 'ok']);
  await discardUnanswered(() => say(page, 'yes'));
  await say(page, 'yes!');
  await leave();
  await assertArrived(['ok', 'ok', 'yes', 'yes!']);
});

test('the list of conversations leads to messages that wait or have failed, also after a restart', async () => {
  tunnel.enter();
  await say(page, 'waits');
  await until('its row', async () => (await rows()).length === 1);
  await page.click('#back-button');
  await page.reload();
  await see(page, '#unsent-link', '1 message waits.');
  await root.call('ArchiveChannel', { channelId, isArchived: true }, RETRY);
  await leave();
  await see(page, '#unsent-link', '1 message was not sent.');
  await page.locator('#send-alerts').getByRole('button', { name: 'Dismiss' }).click();
  await page.click('#unsent-link');
  await press(page, 'Discard', '#outbox');
  await page.click('#back-button');
  await page.locator('#unsent-link').waitFor({ state: 'hidden' });
});

test('an upload to /v1/files that is cut again and again leaves one file', async (t) => {
  await page.route('**/v1/uploads', (route) => route.fulfill({ status: 404 }));
  t.after(() => page.unroute('**/v1/uploads'));
  const usage = () =>
    metric(team.cluster.nodes[0], 'raftogram_files_bytes', { authorization: `Bearer ${root.session.token}` });
  const earlier = await usage();
  tunnel.faults = Array(2).fill(['unanswered', 'cut']).flat();
  await sendPhoto(4e6);
  await until(
    'the message',
    () =>
      leave()
        .then(sent)
        .then(({ length }) => length > 0),
    { every: 200, timeout: 60000 },
  );
  await assertArrived();
  assert.deepEqual([tunnel.faults, (await usage()) - earlier], [[], 4e6]);
});

test('an attached file outlives a reload, and is uploaded again if the cluster has dropped it', async () => {
  await attach();
  const fileId = await until(
    'the upload',
    async () => (await rows()).find(({ file }) => file?.isKept)?.file.stored?.fileId,
  );
  await page.reload();
  await see(page, '#upload-tray .upload img');
  await ann.call('DiscardUpload', { channelId, fileId }, RETRY);
  await say(page, 'look');
  await assertArrived();
  assert.equal(tunnel.uploads, 2);
});

test('two tabs upload a file once, and one takes over from the other', async () => {
  const second = await visit(browser, page.url(), { context: page.context() });
  await see(second, '#messages', 'this is');
  await page.bringToFront();
  tunnel.faults = ['silent'];
  await sendPhoto();
  await see(second, '#outbox .upload img');
  await until('the upload', () => tunnel.uploads === 1);
  assert.deepEqual(await sent(), []);
  await page.close();
  page = second;
  await assertArrived();
  assert.equal(tunnel.uploads, 2);
});

test('a photo that an archived channel or the quota refuses can be saved and retried', async () => {
  tunnel.enter();
  await sendPhoto();
  await root.call('ArchiveChannel', { channelId, isArchived: true }, RETRY);
  await leave();
  await see(page, '#outbox .is-failed', 'archived');
  await assertSaves();
  await root.call('ArchiveChannel', { channelId, isArchived: false }, RETRY);
  const others = await Promise.all(
    Array.from({ length: 20 }, () =>
      ann.upload({ channelId, name: 'x', data: 'x' }, { timeoutMs: 3000 }).catch(() => []),
    ),
  );
  await press(page, 'Retry', '#outbox');
  await see(page, '#outbox .is-failed', 'no space for more of your files');
  await Promise.all(others.flat().map(({ fileId }) => ann.call('DiscardUpload', { channelId, fileId }, RETRY)));
  await press(page, 'Retry', '#outbox');
  await assertArrived();
});

test('a file that is too large holds nothing back, and returns to the box', async () => {
  await page.route(UPLOADS, (route) => route.fulfill({ status: 413, body: 'from a proxy' }), { times: 1 });
  tunnel.enter();
  await see(page, '#banner');
  await sendPhoto();
  await say(page, 'later');
  await leave();
  await see(page, '#outbox .is-failed', 'too large');
  await press(page, 'Edit', '#outbox');
  await assertSaves();
  await press(page, 'Remove dot.gif');
  await press(page, 'Send');
  await assertArrived(['later', 'look']);
});

test('files follow a channel that is made private, and can be saved when its access is lost', async () => {
  await attach();
  await see(page, '.upload[data-state=stored]');
  tunnel.isDeaf = true; // only the upload learns of the move
  let held;
  await page.route(
    UPLOADS,
    (route) => {
      held = route;
    },
    { times: 1 },
  );
  await sendPhoto();
  ({
    channel: { channelId },
  } = await root.call('MakeChannelPrivate', { channelId }, RETRY));
  await (await until('the upload', () => held)).continue();
  await page.waitForURL(`**/#${channelId}`);
  tunnel.enter();
  await leave();
  await assertArrived(['look dot.gif dot.gif']);
  await see(page, '#messages', 'look');
  tunnel.enter();
  await sendPhoto();
  await root.call('RemoveChannelMember', { channelId, userId: 'ann' }, RETRY);
  await leave();
  await press(page, 'Show', '#send-alerts');
  await nothingKept();
  await assertSaves();
  await press(page, 'Discard it');
});

test('with full or denied storage the tab says so, and still sends', async () => {
  const expected = [];
  for (const isDenied of [false, true]) {
    const undo = await page.evaluateHandle((refusesAll) => {
      const { put } = IDBObjectStore.prototype;
      IDBObjectStore.prototype.put = function refuse(row) {
        const request = put.call(this, row);
        if (refusesAll || row.bytes) this.transaction.abort();
        return request;
      };
      return () => {
        IDBObjectStore.prototype.put = put;
      };
    }, isDenied);
    tunnel.enter();
    await sendPhoto();
    await see(page, '#outbox .upload', 'keep this tab open');
    await see(page, '#keeping', 'in this tab only');
    await leave();
    expected.push('look dot.gif');
    await assertArrived(expected);
    await page.locator('#keeping').waitFor({ state: 'hidden' });
    await undo.evaluate((restore) => restore());
  }
});

test('a reaction in a tunnel shows on its message, and can be taken back there', async () => {
  for (const text of ['👍', '🎉']) await root.send({ channelId, kind: 'REACTION', targetSequence: 1, text });
  await see(page, '.reaction', '🎉');
  tunnel.enter();
  for (const hasText of ['👍', '🎉', '🎉']) await page.locator('.reaction', { hasText }).click();
  await see(page, '#messages .is-pending', /👍\s*2.*🎉\s*1.*Reaction pending/);
  assert.equal(await page.locator('#outbox > li').count(), 0);
  await leave();
  await nothingKept();
  await see(page, '#messages > li:not(.is-pending)', /👍\s*2.*🎉\s*1/);
});

test('a logout asks before it erases an attached file', async () => {
  await attach();
  await kept();
  await page.evaluate(() => {
    window.location.hash = '';
  });
  await fromAccountMenu(page, '#name-button');
  await page.getByRole('button', { name: 'Log out', exact: true }).last().click();
  await press(page, 'Discard and log out');
  await see(page, '#login-dialog', 'You have logged out');
  await nothingKept();
  await logIn();
  await see(page, '#my-name', 'ann');
});

test('after a restore, which ends all sessions, a photo waits for its author to confirm it', async () => {
  const { cluster } = team;
  const [node] = cluster.nodes;
  writeFileSync(`${cluster.dir}/token`, root.session.token, { mode: 0o600 });
  await ctl(['backup', 'save', `${cluster.dir}/saved`, '-addr', node.grpc, '-token-file', `${cluster.dir}/token`]);
  await attach();
  await see(page, '.upload[data-state=stored]');
  tunnel.enter();
  await say(page, 'look');
  await kept();
  await cluster.kill(0);
  rmSync(node.dataDir, { recursive: true });
  const { code, stderr } = await runDaemon(['-config', node.configPath, '-restore', `${cluster.dir}/saved`]);
  assert.equal(code, 0, stderr);
  cluster.startNode(0);
  root = team.connect();
  await until('a login', () => root.login({ userId: 'root', password: PASSWORD }));
  await leave();
  await logIn();
  await see(page, '#outbox .is-failed', 'restored from a backup');
  await assertSaves();
  await press(page, 'Retry', '#outbox');
  await assertArrived();
});
