// The hook for all conversations, against a receiver on loopback.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Webhook } from 'standardwebhooks';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { addEndUser, backendToken, createApplicationTeam, createRoom } from '../lib/end_users.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { saveSecret } from '../lib/logins.mjs';

/** @typedef {{authorization: string}} Header */

const ROLES = '    founder: {channels: {"*": [read, send, create]}, conversations: [create, access]}\n';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';

describe('a hook for all conversations', () => {
  /** @type {import('../lib/accounts.mjs').Team} */
  let team;
  /** @type {HookReceiver} */
  let receiver;
  /** @type {Header} */
  let backend;
  /** @type {Header} */
  let agent;

  /** @type {(caller: Header, channelId: string, text: string) => Promise<unknown>} */
  const send = (caller, channelId, text) => team.call(caller, 'SendMessage', { channelId, payload: Buffer.from(text) });

  /** @type {(caller: Header, memberIds?: string[]) => Promise<string>} */
  const roomOf = async (caller, memberIds = []) =>
    (await team.call(caller, 'CreatePrivateChannel', { name: 'room', memberIds })).channel.channelId;

  /** @type {(caller: Header) => Promise<any[]>} */
  const list = async (caller) => (await team.call(caller, 'ListHooks', { allConversations: true })).hooks;

  /** @param {number} count */
  const createRooms = (count) => Promise.all(Array.from({ length: count }, () => createRoom(team, [])));

  /**
   * Creates a hook that ends with the test. Its receiver responds with `statusOf`.
   * @param {import('node:test').TestContext} context
   * @param {string} name
   * @param {Header} [creator]
   */
  async function addHook(context, name, creator = backend) {
    const path = `/${name}`;
    const url = `${receiver.origin}${path}`;
    const { hookId, secret } = await team.call(creator, 'CreateOutgoingHook', { allConversations: true, name, url });
    context.after(() => outcomeOf(team.call(team.root, 'DeleteHook', { hookId })));
    /** @type {import('../lib/hook_receiver.mjs').Delivery[]} */
    const accepted = [];
    const hook = {
      hookId,
      secret,
      url,
      accepted,
      /** @type {(channelId: string) => number} */
      statusOf: () => 204,
      attempts: () => receiver.at(path),
      /** The texts that the receiver has accepted, without repeats. @param {string} channelId */
      texts: (channelId) => [
        ...new Set(
          accepted
            .filter(({ json }) => json.channelId === channelId && json.message.kind === 'MESSAGE')
            .map(({ json }) => json.message.text),
        ),
      ],
      /** @type {(channelId: string, text: string) => Promise<unknown>} */
      got: (channelId, text) => until(`"${text}" at ${path}`, () => hook.texts(channelId).includes(text)),
    };
    receiver.handlers.set(path, (response, delivery) => {
      const status = hook.statusOf(delivery.json.channelId);
      if (status === 204) accepted.push(delivery);
      response.writeHead(status).end();
    });
    return hook;
  }

  before(async () => {
    receiver = await HookReceiver.start();
    team = await createApplicationTeam({ auth: ROLES, extra: `webhooks: {allowed_hosts: ["${receiver.host}"]}` });
    await team.start();
    backend = bearer(backendToken(team));
    agent = await team.join('agent', ['agent']);
  });

  after(async () => {
    receiver.close();
    await team.destroy();
  });

  test('it needs access, JSON, an allowed host and no channel', async () => {
    const request = { allConversations: true, name: 'all', url: `${receiver.origin}/refused` };
    /** @type {(caller: Header, fields?: object) => Promise<string>} */
    const create = (caller, fields) => outcomeOf(team.call(caller, 'CreateOutgoingHook', { ...request, ...fields }));
    assert.equal(await create(agent), FORBIDDEN);
    assert.equal(await create(team.root), FORBIDDEN);
    assert.equal(await create(backend, { format: 'SLACK' }), 'INVALID_ARGUMENT INVALID_FIELD');
    assert.equal(await create(backend, { channelId: 'a' }), 'INVALID_ARGUMENT INVALID_FIELD');
    assert.equal(await create(backend, { allConversations: false }), 'INVALID_ARGUMENT INVALID_FIELD');
    assert.equal(await create(backend, { url: 'http://127.0.0.1:1/' }), 'PERMISSION_DENIED HOST_NOT_ALLOWED');
  });

  test("it delivers the new messages of its creator's channels, signed, and none of anybody else's", async (context) => {
    const founder = await team.join('founder', ['founder']);
    const old = await roomOf(founder);
    const staff = await roomOf(agent, ['founder']);
    await send(founder, old, 'before');
    const hook = await addHook(context, 'own', founder);
    await send(agent, staff, 'staff');
    await send(agent, 'a', 'public');
    await team.call(founder, 'CreateChannel', { channelId: 'founded' });
    const later = await roomOf(founder);
    for (const channelId of [old, later, 'founded']) {
      await send(founder, channelId, 'one');
      await send(founder, channelId, 'two');
      await hook.got(channelId, 'two');
      assert.deepEqual(hook.texts(channelId), ['one', 'two']);
    }
    assert.deepEqual(new Set(hook.attempts().map(({ json }) => json.channelId)), new Set([old, later, 'founded']));
    for (const { body, headers, json } of hook.accepted) {
      assert.deepEqual(new Webhook(hook.secret).verify(body, headers), json);
    }
    assert.equal(new Set(hook.accepted.map(({ headers }) => headers['webhook-id'])).size, hook.accepted.length);
  });

  test('however late, it delivers exactly what was written with an end user or under its creator', async (context) => {
    const chief = await team.join('chief', ['founder']);
    const hook = await addHook(context, 'periods', chief);
    hook.statusOf = () => 503;
    const { userId } = await addEndUser(team, 'customer');
    const channelId = await roomOf(agent, ['chief']);
    /** @type {[string, () => Promise<unknown>][]} */
    const steps = [
      ['staff 1', async () => {}],
      ['visit 1', () => team.call(chief, 'AddChannelMembers', { channelId, userIds: [userId] })],
      ['staff 2', () => team.call(agent, 'RemoveChannelMember', { channelId, userId })],
      ['visit 2', () => team.call(chief, 'AddChannelMembers', { channelId, userIds: [userId] })],
      ['staff 3', () => team.call(agent, 'RemoveChannelMember', { channelId, userId })],
      ['owned 1', () => team.call(agent, 'SetChannelOwner', { channelId, userId: 'chief' })],
      ['staff 4', () => team.call(chief, 'SetChannelOwner', { channelId, userId: 'agent' })],
      ['owned 2', () => team.call(agent, 'SetChannelOwner', { channelId, userId: 'chief' })],
    ];
    for (const [text, change] of steps) {
      await change();
      await send(agent, channelId, text);
    }
    await until('the error', async () => (await list(chief))[0].lastError.includes('HTTP 503'));
    hook.statusOf = () => 204;
    await hook.got(channelId, 'owned 2');
    assert.deepEqual(hook.texts(channelId), ['visit 1', 'visit 2', 'owned 1', 'owned 2']);
    await until('no error', async () => (await list(chief))[0].lastError === '');
  });

  test('failing channels take turns while nothing succeeds, and delay no other', async (context) => {
    const [healthy, ...failing] = await createRooms(81);
    const hook = await addHook(context, 'failing');
    /** @type {number[]} */
    const times = [];
    hook.statusOf = (channelId) => (channelId === healthy ? 204 : times.push(performance.now()) && 500);
    await Promise.all(failing.map((channelId) => send(backend, channelId, 'stuck')));
    await until('some retries', () => times.length >= failing.length + 4);
    const seconds = (performance.now() - times[0]) / 1000;
    assert.ok(times.length <= failing.length + 16 + 4 * seconds, `${times.length} attempts in ${seconds} s`);
    await send(backend, healthy, 'through');
    await hook.got(healthy, 'through');
    hook.statusOf = () => 204;
    for (const channelId of failing) await hook.got(channelId, 'stuck');
    assert.ok(new Set(hook.attempts().map(({ port }) => port)).size <= 64);
  });

  test('it pauses with its creator, and whoever adopts it gets the backlog', async (context) => {
    const leaver = await team.join('leaver', ['founder']);
    const { userId, header } = await addEndUser(team, 'waiting');
    const channelId = await roomOf(agent, [userId]);
    const own = await createRoom(team, []);
    const hook = await addHook(context, 'paused', leaver);
    const request = { hookId: hook.hookId, url: hook.url };
    assert.equal(await outcomeOf(team.call(backend, 'AdoptHook', request)), 'FAILED_PRECONDITION HOOK_NOT_PAUSED');
    await team.call(team.root, 'SetRoles', { userId: 'leaver', roles: ['agent'] });
    assert.equal((await list(team.root))[0].isPaused, true);
    await team.call(team.root, 'SetRoles', { userId: 'leaver', roles: ['founder'] });
    assert.equal((await list(team.root))[0].isPaused, false);
    const { pausedHooks } = await team.call(team.root, 'SetDisabled', { userId: 'leaver', isDisabled: true });
    assert.deepEqual([pausedHooks.length, pausedHooks[0].allConversations], [1, true]);
    await send(header, channelId, 'anybody?');
    await send(backend, own, 'before the adoption');
    assert.equal(await outcomeOf(team.call(agent, 'AdoptHook', request)), FORBIDDEN);
    assert.deepEqual(hook.attempts(), []);
    await team.call(backend, 'AdoptHook', request);
    await send(backend, own, 'after');
    await hook.got(channelId, 'anybody?');
    await hook.got(own, 'after');
    assert.deepEqual(hook.texts(own), ['after']);
  });

  test('admins see it, and can delete it through a follower', async (context) => {
    const { hookId } = await addHook(context, 'listed');
    const [hook] = await list(team.root);
    assert.deepEqual(
      [hook.hookId, hook.creatorId, hook.allConversations, hook.channelId, hook.url],
      [hookId, 'backend', true, '', receiver.origin],
    );
    assert.deepEqual(await list(backend), [hook]);
    assert.deepEqual(await list(agent), []);
    assert.equal(await outcomeOf(team.call(agent, 'DeleteHook', { hookId })), FORBIDDEN);
    const follower = team.cluster.nodes.find((node) => node !== team.cluster.knownLeader);
    await team.grpc(follower, team.root, 'DeleteHook', { hookId });
    const request = { allConversations: true, name: 'forwarded', url: `${receiver.origin}/forwarded` };
    await team.grpc(follower, backend, 'DeleteHook', await team.grpc(follower, backend, 'CreateOutgoingHook', request));
    assert.deepEqual(await list(team.root), []);
    const { events } = await team.call(team.root, 'ListAdminEvents', { target: hookId });
    assert.deepEqual(
      events.map((/** @type {any} */ { actorId, method }) => `${actorId} ${method}`),
      ['root DeleteHook', 'backend CreateOutgoingHook'],
    );
  });

  test('raftogramctl adds, lists and removes it', async () => {
    const env = { RAFTOGRAM_TOKEN_FILE: saveSecret(team.cluster.dir, 'backend-token', backendToken(team)) };
    /** @type {(args: string[], code?: number) => Promise<{stdout: string, stderr: string}>} */
    const hook = (args, code = 0) => ctl(['hook', ...args, '-addr', team.cluster.knownLeader.grpc], { env, code });
    const url = `${receiver.origin}/ctl`;
    assert.match((await hook(['add', '-all-conversations', 'a', 'Shop', url], 2)).stderr, /no CHANNEL/);
    assert.match((await hook(['add', '--all-conversations', 'Shop', url])).stdout, /^whsec_/);
    const { stdout } = await hook(['list', '-all-conversations']);
    const [, hookId] = stdout.match(/^(\w{32}) +Shop +all conversations +http:/m) ?? assert.fail(stdout);
    await hook(['remove', hookId]);
    assert.deepEqual(await list(backend), []);
  });

  test('a response of 410 for one channel ends nothing', async (context) => {
    const [closed, open] = await createRooms(2);
    const hook = await addHook(context, 'gone');
    hook.statusOf = (channelId) => (channelId === closed ? 410 : 204);
    await send(backend, closed, 'late');
    await until('the error', async () => /HTTP 410/.test((await list(backend))[0].lastError));
    await send(backend, open, 'next');
    await hook.got(open, 'next');
  });

  test("it ends with its creator's erasure", async (context) => {
    await addHook(context, 'erased', await team.join('erased', ['founder']));
    await team.call(team.root, 'SetDisabled', { userId: 'erased', isDisabled: true });
    await team.call(team.root, 'EraseUser', { userId: 'erased' });
    await until('no hook', async () => (await list(team.root)).length === 0);
  });

  test('a new leader delivers the backlog in order, and nothing whose position is stored', async (context) => {
    const [done, marker, ...rooms] = await createRooms(12);
    const hook = await addHook(context, 'failover');
    await send(backend, done, 'done');
    await hook.got(done, 'done');
    // The error is stored together with the earlier position, or after it.
    hook.statusOf = (channelId) => (channelId === done ? 204 : 503);
    await send(backend, marker, 'marker');
    await until('the error', async () => (await list(backend))[0].lastError !== '');
    const texts = ['1', '2', '3'];
    for (const text of texts) await Promise.all(rooms.map((channelId) => send(backend, channelId, text)));
    await team.cluster.kill(team.cluster.knownLeader.index);
    hook.statusOf = () => 204;
    await send(backend, done, 'again');
    await hook.got(done, 'again');
    for (const channelId of rooms) {
      await hook.got(channelId, '3');
      assert.deepEqual(hook.texts(channelId), texts);
    }
    assert.equal(hook.accepted.filter(({ json }) => json.message.text === 'done').length, 1);
  });
});
