// Chat inside a product: end users, metadata, the inbox, the hook for all conversations, presence and read receipts.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe } from 'node:test';
import { assertError } from './lib/drivers.mjs';
import { Scene } from './lib/scene.mjs';

const receiver = createServer((request, response) => request.resume().on('end', () => response.end())).unref();
await once(receiver.listen(0, '127.0.0.1'), 'listening');
const RECEIVER = `127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (receiver.address()).port}`;

describe('end users', () => {
  /** @type {any} */
  const scene = new Scene({
    size: 1,
    extra: `  accounts: {enabled: true}\nwebhooks: {allowed_hosts: ["${RECEIVER}"]}`,
  });

  async function endUser() {
    const subject = scene.name('customer');
    return { subject, userId: (await scene.call('SetEndUser', { subject })).user.userId };
  }

  scene.test('a back end manages an end user and their conversations', async (/** @type {any} */ driver) => {
    const backend = await scene.connect(driver, { role: 'operator' });
    const subject = scene.name('customer');
    assertError(await backend.start('getEndUser', { subject }).error(), { reason: 'USER_NOT_FOUND' });
    const user = await backend.call('setEndUser', { subject, name: 'Kim', metadata: { plan: 'pro' } });
    assert.deepEqual(await backend.call('getEndUser', { subject }), {
      id: user.id,
      name: 'Kim',
      metadata: { plan: 'pro' },
    });

    const create = (/** @type {string} */ state) =>
      backend.call('createPrivate', { members: [user.id], metadata: { state, order: '7' } });
    const [{ channel }, closed] = [await create('open'), await create('closed')];
    assert.deepEqual(await backend.call('setChannelMetadata', { channel, metadata: { order: '', agent: 'ann' } }), {
      metadata: { state: 'open', agent: 'ann' },
    });
    const target = await backend.send({ channel, text: 'first', metadata: { card: '1' } });
    await backend.send({ channel, text: 'second', kind: 'EDIT', target, metadata: { card: '2' } });
    await backend.send({ channel, text: 'third', kind: 'EDIT', target });
    const cards = async (/** @type {object} */ fields) =>
      (await backend.call('history', { channel, ...fields })).map((/** @type {any} */ each) => each.metadata?.card);
    assert.deepEqual((await cards({ after: target - 1 })).slice(0, 2), ['1', '2']);
    assert.deepEqual(await cards({ current: true }), ['2']);

    const open = { channel, text: 'third' };
    assert.deepEqual(await backend.call('conversations'), [open, closed]);
    assert.deepEqual(await backend.call('conversations', { metadata: { state: 'open' } }), [open]);

    const hook = await backend.call('createConversationsHook', { name: 'desk', url: `http://${RECEIVER}/hook` });
    assert.match(hook.secret, /^whsec_/);
    const { hooks } = await scene.call('ListHooks', { allConversations: true });
    assert.ok(hooks.some((/** @type {any} */ { hookId }) => hookId === hook.id));
    await scene.call('DeleteHook', { hookId: hook.id });
  });

  scene.test('conversations are listed beyond the first page', async (/** @type {any} */ driver) => {
    const { subject, userId } = await endUser();
    const client = await scene.connect(driver, { subject });
    const count = driver.name === 'js' ? 1001 : 101; // one more than the library's page
    for (let left = count; left > 0; left -= 50)
      await Promise.all(Array.from({ length: Math.min(left, 50) }, () => scene.privateChannel(userId)));
    const listed = await client.call('conversations');
    assert.equal(listed.length, count);
    assert.equal(new Set(listed.map((/** @type {any} */ { channel }) => channel)).size, count);
  });

  scene.test('presence, signals and reads continue after a broken connection', async (/** @type {any} */ driver) => {
    const { subject, userId } = await endUser();
    const client = await scene.connectByRelay(driver, { subject, discovery: false });
    const backend = await scene.connect(driver, { subject: 'operator', role: 'operator' });
    const { channel } = await backend.call('createPrivate', { members: [userId], sharesReads: true });
    const sequence = await client.send({ channel, text: 'one' });
    await client.send({ channel, text: 'two' });
    const subscription = client.start('subscribe', { channel, presence: true });
    const all = (/** @type {string} */ name) =>
      subscription.events.flatMap((/** @type {any} */ event) => event[name] ?? []);
    const welcomes = () => all('presence').filter((/** @type {any} */ { isFirst }) => isFirst);
    await subscription.until('who is present', () => welcomes().length === 1);
    assert.deepEqual(welcomes()[0].joined, [userId]);
    await scene.call('MarkRead', { channelId: channel, sequence });
    await subscription.until('the mark', () => all('read').length > 0);
    assert.deepEqual(all('read'), [{ user: 'operator', sequence }]);

    client.relay.cut();
    await scene.call('MarkRead', { channelId: channel, sequence: sequence + 1 });
    await subscription.until('a new stream', () => welcomes().length === 2);
    await subscription.until('the later mark', () => all('read').at(-1).sequence === sequence + 1);
    await scene.call('SendSignal', { channelId: channel, kind: 'typing', data: 'AP8=' });
    await subscription.until('the signal', () => all('signal').length > 0);
    assert.deepEqual(all('signal'), [{ user: 'operator', kind: 'typing', data: 'AP8=' }]);
    await subscription.cancel();
    await client.call('close');
    client.relay.down();
  });
});
