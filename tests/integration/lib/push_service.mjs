// A push service (RFC 8030) on loopback, together with the browsers behind it: it checks each request's VAPID token
// (RFC 8292), and decrypts its content (RFC 8291) with a library that shares no code with the daemon.
import assert from 'node:assert/strict';
import { createECDH, createPublicKey, randomBytes, verify } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { buffer } from 'node:stream/consumers';
import * as ece from 'http_ece';
import { until } from './cluster.mjs';

export const CONTACT = 'mailto:admin@example.com';

/** @typedef {{headers: Record<string, string>, claims: any, publicKey: string, text: string, json: any}} Push */

/**
 * @param {string} authorization
 * @param {string} origin
 */
function checkToken(authorization, origin) {
  const [, header, payload, signature, publicKey] =
    /^vapid t=([\w-]+)\.([\w-]+)\.([\w-]+), ?k=([\w-]+)$/.exec(authorization) ??
    assert.fail(`not VAPID: ${authorization}`);
  const point = Buffer.from(publicKey, 'base64url');
  const [x, y] = [point.subarray(1, 33), point.subarray(33)].map((half) => half.toString('base64url'));
  const key = createPublicKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', x, y } });
  assert.ok(
    verify(
      'sha256',
      Buffer.from(`${header}.${payload}`),
      { key, dsaEncoding: 'ieee-p1363' },
      Buffer.from(signature, 'base64url'),
    ),
    'the signature matches',
  );
  const [{ alg }, claims] = [header, payload].map((part) => JSON.parse(Buffer.from(part, 'base64url').toString()));
  assert.equal(alg, 'ES256');
  assert.equal(claims.aud, origin);
  assert.match(claims.sub, /^(mailto|https):/);
  return { claims, publicKey };
}

/** One browser's subscription. */
export class Device {
  /** @type {Push[]} Every valid request, whatever the response was. */
  pushes = [];

  /** @type {(response: import('node:http').ServerResponse, push: Push) => void} */
  respond = (response) => {
    response.writeHead(201).end();
  };

  /**
   * @param {PushService} service
   * @param {string} path
   */
  constructor(service, path) {
    this.service = service;
    this.privateKey = createECDH('prime256v1');
    /** The request of RegisterPush. */
    this.subscription = {
      endpoint: `${service.origin}${path}`,
      p256dh: this.privateKey.generateKeys('base64url'),
      auth: randomBytes(16).toString('base64url'),
    };
  }

  /**
   * Waits for at least `count` requests, and returns all of them.
   * @param {number} count
   */
  async received(count) {
    await until(
      `${count} pushes to ${this.subscription.endpoint}`,
      () => this.service.errors.length > 0 || this.pushes.length >= count,
    );
    assert.deepEqual(this.service.errors, []);
    return this.pushes;
  }
}

export class PushService {
  /** @type {Map<string, Device>} by path */
  devices = new Map();

  /** @type {Error[]} Why requests were invalid. */
  errors = [];

  /** How far the daemons' clocks are ahead of this one. */
  clockOffsetMs = 0;

  /** @param {import('node:https').ServerOptions} [tls] */
  static async start(tls) {
    const service = new PushService();
    const take = (request, response) =>
      buffer(request).then(
        (bytes) => service.take(request, response, bytes),
        () => {},
      );
    service.server = (tls ? createTlsServer(tls, take) : createServer(take)).listen(0, '127.0.0.1');
    await once(service.server, 'listening');
    service.host = `127.0.0.1:${service.server.address().port}`;
    service.origin = `${tls ? 'https' : 'http'}://${service.host}`;
    return service;
  }

  /**
   * The `push` section of a configuration that allows only this service.
   * @param {object} [more]
   */
  settings(more) {
    return { contact: CONTACT, allowed_hosts: [this.host], delay: '200ms', ...more };
  }

  /** What PushManager.subscribe() does. */
  subscribe() {
    const path = `/push/${randomBytes(12).toString('base64url')}`;
    this.devices.set(path, new Device(this, path));
    return this.devices.get(path);
  }

  take({ method, url, headers }, response, bytes) {
    const device = this.devices.get(url);
    let push;
    try {
      assert.ok(device, `no subscription at ${url}`);
      assert.equal(method, 'POST');
      assert.equal(headers['content-encoding'], 'aes128gcm');
      assert.match(headers.ttl, /^\d+$/);
      assert.match(headers.topic ?? 'none', /^[\w-]{1,32}$/);
      // Mozilla forwards it to Android in base64, within 4096 bytes of JSON.
      assert.ok(bytes.length <= 2900, `${bytes.length} bytes`);
      const token = checkToken(headers.authorization, this.origin);
      const lifeMs = token.claims.exp * 1000 - Date.now() - this.clockOffsetMs;
      assert.ok(lifeMs > 0 && lifeMs <= 24 * 3600_000, `the token expires in ${lifeMs} ms`);
      const plain = ece.decrypt(bytes, {
        version: 'aes128gcm',
        privateKey: device.privateKey,
        authSecret: device.subscription.auth,
      });
      const text = new TextDecoder('utf-8', { fatal: true }).decode(plain);
      push = { headers, ...token, text, json: JSON.parse(text) };
    } catch (error) {
      this.errors.push(error);
      response.writeHead(400).end();
      return;
    }
    device.pushes.push(push);
    device.respond(response, push);
  }

  close() {
    this.server.close();
    this.server.closeAllConnections();
  }
}
