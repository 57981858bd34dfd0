// An identity provider on loopback whose every response a test can replace.
import { createHash, generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { freePorts, until } from './cluster.mjs';
import { inSeconds } from './tokens.mjs';

export const DISCOVERY = '/.well-known/openid-configuration';

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
export const sendJson = (response, value, status = 200) =>
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value));

export class MockProvider {
  // `tls` is a certificate of certificates.mjs.
  static async start({ tls } = {}) {
    const provider = new MockProvider();
    [provider.port] = await freePorts(1);
    provider.url = `${tls ? 'https' : 'http'}://127.0.0.1:${provider.port}`;
    const serve = (request, response) => provider.serve(request, response);
    provider.server = tls ? createTlsServer({ cert: tls.certPem, key: tls.keyPem }, serve) : createServer(serve);
    provider.rotate();
    await provider.up();
    return provider;
  }

  requests = []; // { path, headers, form }
  overrides = {}; // path: (response) => void
  metadata = {}; // further members of the discovery document
  omitsScope = false; // in token responses
  grants = new Map();

  up() {
    return once(this.server.listen(this.port, '127.0.0.1'), 'listening');
  }

  down() {
    const closed = new Promise((done) => this.server.close(done));
    this.server.closeAllConnections();
    return closed;
  }

  // Replaces the only key.
  rotate() {
    this.kid = randomUUID();
    this.pair = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  }

  get jwks() {
    return { keys: [{ ...this.pair.publicKey.export({ format: 'jwk' }), kid: this.kid }] };
  }

  token(claims = {}, header = {}) {
    const all = { iss: this.url, aud: 'raftogram', sub: 'ann', iat: inSeconds(0), exp: inSeconds(600), ...claims };
    const text = `${encode({ alg: 'ES256', kid: this.kid, ...header })}.${encode(all)}`;
    const signature = sign('sha256', Buffer.from(text), { key: this.pair.privateKey, dsaEncoding: 'ieee-p1363' });
    return `${text}.${signature.toString('base64url')}`;
  }

  requestsTo(path) {
    return this.requests.filter((request) => request.path === path);
  }

  // Does what the authorization endpoint would do for `location`, and returns the callback's arguments.
  authorize(location, { claims = {}, userinfo = {} } = {}) {
    const asked = Object.fromEntries(new URL(location).searchParams);
    const code = `${randomUUID()}+/ &=`;
    this.grants.set(code, { asked, claims, userinfo });
    return { code, state: asked.state };
  }

  redeem(form, response) {
    const grant = this.grants.get(form.code);
    this.grants.delete(form.code);
    const challenge = createHash('sha256')
      .update(form.code_verifier ?? '')
      .digest('base64url');
    if (grant?.asked.code_challenge !== challenge || grant.asked.redirect_uri !== form.redirect_uri) {
      return sendJson(response, { error: 'invalid_grant' }, 400);
    }
    const { client_id: aud, nonce, max_age: maxAge } = grant.asked;
    const claims = { aud, nonce, auth_time: maxAge && inSeconds(0), ...grant.claims };
    const userinfo = { sub: claims.sub ?? 'ann', ...grant.userinfo };
    return sendJson(response, {
      token_type: 'Bearer',
      scope: this.omitsScope ? undefined : grant.asked.scope,
      access_token: encode(userinfo),
      id_token: this.token(claims),
    });
  }

  async serve(request, response) {
    let body = '';
    request.on('data', (data) => {
      body += data;
    });
    await new Promise((done) => request.on('end', done));
    const { url: path, headers } = request;
    const form = Object.fromEntries(new URLSearchParams(body));
    this.requests.push({ path, headers, form });
    if (this.overrides[path]) return this.overrides[path](response);
    if (path === '/keys') return sendJson(response, this.jwks);
    if (path === '/token') return this.redeem(form, response);
    if (path === '/userinfo') return response.end(Buffer.from(headers.authorization.split(' ')[1], 'base64url'));
    if (path !== DISCOVERY) return sendJson(response, {}, 404);
    return sendJson(response, {
      issuer: this.url,
      jwks_uri: `${this.url}/keys`,
      authorization_endpoint: `${this.url}/authorize`,
      token_endpoint: `${this.url}/token`,
      userinfo_endpoint: `${this.url}/userinfo`,
      ...this.metadata,
    });
  }
}

// Sends SIGHUP, and returns the first line with this event that the node logs afterwards.
export async function reloadUntil(node, event) {
  const before = node.process.events(event).length;
  node.process.signal('SIGHUP');
  return until(event, () => node.process.events(event)[before]);
}
