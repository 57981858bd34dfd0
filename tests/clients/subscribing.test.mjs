// Subscriptions over TLS: cursors, the errors that stand in for a gap, and tokens.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { bearer } from '../integration/lib/accounts.mjs';
import { Authority } from '../integration/lib/certificates.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { grpc } from '../integration/lib/messenger.mjs';
import { inSeconds } from '../integration/lib/tokens.mjs';
import { assertError } from './lib/drivers.mjs';
import { Relay } from './lib/relay.mjs';
import { Scene, numbered } from './lib/scene.mjs';

describe('over TLS', { concurrency: 4 }, () => {
  const scene = new Scene({ size: 1, hasTls: true });

  // What a driver's token function reads, and how often it has.
  class TokenFile {
    path = join(scene.dir, scene.name('token'));

    constructor(token) {
      this.set(token);
    }

    set(token) {
      writeFileSync(`${this.path}.new`, token);
      renameSync(`${this.path}.new`, this.path);
    }

    get calls() {
      return existsSync(`${this.path}.calls`) ? readFileSync(`${this.path}.calls`).length : 0;
    }
  }

  const expired = (token) =>
    until(
      'the token to expire',
      () =>
        scene.stock.channels({ limit: 1 }, { metadata: bearer(token) }).then(
          () => false,
          ({ code }) => code === grpc.status.UNAUTHENTICATED,
        ),
      { every: 200 },
    );

  scene.test('a subscription and concurrent calls outlive their token, with one renewal', async (driver) => {
    const channel = await scene.channel(['m1']);
    const subject = scene.name('renewer');
    const short = scene.issuer.token(subject, ['member'], { exp: inSeconds(4) });
    const file = new TokenFile(short);
    const client = await scene.connect(driver, { tokenFile: file.path });
    const subscription = client.start('subscribe', { channel, after: 0 });
    await until('a call of the token function', () => file.calls > 0);
    file.set(scene.issuer.token(subject, ['member']));
    await subscription.received('m1');
    await expired(short);
    await Promise.all([
      client.sendAll(channel, numbered(20, 2)),
      ...numbered(10).map(() => client.call('history', { channel })),
    ]);
    await subscription.received('m21');
    assert.deepEqual(subscription.texts, numbered(21));
    // The WebSocket warns of the expiry, and a renewal at that moment may still have read the old token.
    assert.ok(file.calls <= (driver.port === 'http' ? 3 : 2), `the token function was called ${file.calls} times`);
  });

  scene.test(
    'a token that expires for good is lost access, and until then an idle connection is kept',
    async (driver) => {
      const channel = await scene.channel();
      const client = await scene.connectByRelay(driver, {
        token: scene.issuer.token(scene.name('brief'), ['reader'], { exp: inSeconds(8) }),
      });
      const subscription = client.start('subscribe', { channel });
      await subscription.opened();
      const { accepted } = client.relay;
      await expired(scene.issuer.token('clock', ['reader'], { exp: inSeconds(5) }));
      if (!subscription.response) assert.equal(client.relay.accepted, accepted);
      assertError(await subscription.error(), { type: 'accessLost', code: 'UNAUTHENTICATED', channel });
    },
  );

  scene.test('a silent stream is resumed on a new connection', async (driver) => {
    const channel = await scene.channel(['m1']);
    const client = await scene.connectByRelay(driver);
    const subscription = client.start('subscribe', { channel, after: 0 });
    await subscription.received('m1');
    client.relay.mute();
    await scene.say(channel, 'm2', 'm3');
    await subscription.received('m3');
    assert.deepEqual(subscription.texts, numbered(3));
  });

  scene.test('a fresh token that is rejected too is final', async (driver) => {
    const file = new TokenFile('invalid');
    const client = await scene.connect(driver, { tokenFile: file.path });
    assertError(await client.sendError({ channel: await scene.channel(), text: 'x' }), {
      type: 'error',
      code: 'UNAUTHENTICATED',
      reason: 'TOKEN_INVALID',
      unknown: undefined,
    });
  });

  scene.test('an error of the token function is final only until it has returned a token', async (driver) => {
    const channel = await scene.channel();
    const subject = scene.name('renewer');
    const file = new TokenFile('');
    rmSync(file.path);
    const client = await scene.connect(driver, { tokenFile: file.path });
    assertError(await client.sendError({ channel, text: 'x' }), {
      code: 'UNAUTHENTICATED',
      reason: 'TOKEN_UNAVAILABLE',
      unknown: undefined,
    });

    const short = scene.issuer.token(subject, ['member'], { exp: inSeconds(4) });
    file.set(short);
    await client.send({ channel, text: 'm1' });
    rmSync(file.path);
    await expired(short);
    const { calls } = file;
    const send = client.start('send', { messages: [{ channel, text: 'm2' }] });
    await send.until('more calls of the token function', () => file.calls >= calls + 2);
    file.set(scene.issuer.token(subject, ['member']));
    assert.deepEqual(await send.result(), [{ sequence: 2 }]);
  });

  scene.test('a certificate from another CA is rejected, and the error says so', async (driver) => {
    const client = await scene.connect(driver, { caFile: new Authority(scene.dir, scene.name('ca')).cert });
    const channel = await scene.channel();
    const options = { timeoutMs: 2000 };
    const calls = ['history', 'subscribe', 'consume'].map((op) => client.start(op, { channel, ...options }).error());
    for (const error of await Promise.all([client.sendError({ channel, text: 'x' }, options), ...calls])) {
      assertError(error, { type: 'error', unknown: undefined });
      assert.match(error.message, /certificate/i);
    }
  });

  scene.test('a token may be the content of a file, with a byte order mark and a line break', async (driver) => {
    const token = `\ufeff${scene.issuer.token(scene.name('windows'), ['member'])}\r\n`;
    for (const options of [{ token }, { tokenFile: new TokenFile(token).path }]) {
      await (await scene.connect(driver, options)).send({ channel: await scene.channel(), text: 'x' });
    }
  });

  scene.test('without TLS, the error says that it is needed, and the outcome is known', async (driver) => {
    const error = await (
      await scene.connect(driver, { caFile: undefined })
    ).sendError({ channel: 'any', text: 'x' }, { timeoutMs: 2000 });
    assertError(error, { type: 'error', unknown: undefined });
    assert.match(error.message, /WithTLS|tls=|https/);
  });

  scene.test('at the wrong port of a node, the error says so', async (driver) => {
    const [{ grpc: http, http: grpcPort }] = scene.cluster.nodes;
    const client = await scene.connect(driver, { nodes: [{ http, grpc: grpcPort }] });
    assert.match(
      (await client.sendError({ channel: 'any', text: 'x' }, { timeoutMs: 2000 })).message,
      /node's (gRPC|HTTP) port/,
    );
  });

  scene.test('a later subscription continues at the position of an earlier one', async (driver) => {
    const channel = await scene.channel(numbered(5));
    const client = await scene.connect(driver, { role: 'reader' });
    const first = client.start('subscribe', { channel, after: 2, step: true });
    await first.received('m3');
    const { cursor, clusterId } = await first.position();
    assert.deepEqual({ cursor, clusterId }, { cursor: 3, clusterId: (await scene.stock.status()).clusterId });
    await first.cancel();
    const second = client.start('subscribe', { channel, after: cursor, clusterId });
    await second.received('m5');
    assert.deepEqual([...first.texts, ...second.texts], ['m3', 'm4', 'm5']);
    await second.cancel();
  });

  scene.test('a caller that falls far behind misses nothing', async (driver) => {
    const channel = await scene.channel(['m1']);
    const client = await scene.connect(driver);
    const subscription = client.start('subscribe', { channel, after: 0, step: true });
    await subscription.received('m1');
    await scene.say(channel, ...numbered(1499, 2));
    assert.equal((await subscription.position()).cursor, 1);
    subscription.release();
    // Each message takes a round trip to the driver, so one deadline for all would measure the machine.
    for (let count = 100; count <= 1500; count += 100) await subscription.received(`m${count}`);
    assert.deepEqual(subscription.texts, numbered(1500));
  });

  scene.test('a reconnect resumes the TLS session', async (driver) => {
    // RFC 8446 4.2.11: the extension by which a ServerHello, which is not encrypted, accepts the first ticket.
    const accepted = Buffer.from('002900020000', 'hex');
    const channel = await scene.channel();
    const relay = await Relay.open(scene.cluster.knownLeader[driver.port]);
    const address = `localhost:${relay.port}`;
    const client = await scene.connect(driver, { nodes: [{ grpc: address, http: address }], discovery: false });
    const subscription = client.start('subscribe', { channel });
    await subscription.opened();
    let isResumed = false;
    relay.onResponseBytes = (data) => {
      isResumed ||= data.includes(accepted);
    };
    relay.cut();
    await scene.say(channel, 'm1');
    await subscription.received('m1');
    assert.ok(isResumed);
  });

  for (const old of [[], ['old']]) {
    scene.test(
      `new messages that arrive during an outage are delivered, after ${old.length} old ones`,
      async (driver) => {
        const channel = await scene.channel(old);
        const client = await scene.connectByRelay(driver);
        const subscription = client.start('subscribe', { channel });
        await subscription.opened();
        client.relay.down();
        await scene.say(channel, 'm1', 'm2');
        await client.relay.up();
        await subscription.received('m2');
        assert.deepEqual(subscription.texts, numbered(2));
      },
    );

    scene.test(
      `messages that are trimmed during an outage are an error, at the cursor ${old.length}`,
      async (driver) => {
        const channel = await scene.channel(old);
        const client = await scene.connectByRelay(driver);
        const subscription = client.start('subscribe', { channel });
        await subscription.opened();
        client.relay.down();
        await scene.say(channel, ...numbered(5 - old.length));
        await scene.purge(channel, 3);
        await client.relay.up();
        assertError(await subscription.error(), {
          type: 'trimmed',
          reason: 'CURSOR_TRIMMED',
          channel,
          first: 4,
          last: 5,
        });
        assert.deepEqual(subscription.texts, []);
      },
    );
  }

  scene.test(
    'in a trimmed channel, the cursor 0 starts at the oldest message and an old cursor fails',
    async (driver) => {
      const channel = await scene.channel(numbered(5));
      await scene.purge(channel, 3);
      const client = await scene.connect(driver);
      const subscription = client.start('subscribe', { channel, after: 0 });
      await subscription.received('m5');
      assert.deepEqual(subscription.texts, ['m4', 'm5']);
      for (const op of ['subscribe', 'history']) {
        assertError(await client.start(op, { channel, after: 1 }).error(), {
          type: 'trimmed',
          channel,
          first: 4,
          last: 5,
        });
      }
    },
  );

  scene.test('a subscription that never opens has not lost access', async (driver) => {
    const client = await scene.connect(driver, { role: 'sender' });
    assertError(await client.start('subscribe', { channel: await scene.channel() }).error(), {
      type: 'error',
      reason: 'FORBIDDEN',
    });
    const reader = await scene.connect(driver);
    assertError(await reader.start('subscribe', { channel: 'absent' }).error(), {
      type: 'error',
      reason: 'CHANNEL_NOT_FOUND',
    });
  });

  const remove = (channelId, userId) => scene.call('RemoveChannelMember', { channelId, userId });
  for (const [reason, isOffline, takeAway] of [
    ['REMOVED_FROM_CHANNEL', false, remove],
    ['CHANNEL_DELETED', false, (channelId) => scene.call('DeleteChannel', { channelId })],
    ['CHANNEL_NOT_FOUND', true, remove],
  ]) {
    scene.test(`${reason} ends an open subscription as lost access`, async (driver) => {
      const client = await scene.connectByRelay(driver);
      const channel = await scene.privateChannel(client.subject);
      const subscription = client.start('subscribe', { channel });
      await subscription.opened();
      if (isOffline) client.relay.down();
      await takeAway(channel, client.subject);
      if (isOffline) await client.relay.up();
      assertError(await subscription.error(), { type: 'accessLost', reason, channel });
    });
  }
});
