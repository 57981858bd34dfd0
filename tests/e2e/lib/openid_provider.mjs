// A real OpenID provider on loopback (oidc-provider), with a login form that asks only for a name.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import Provider from 'oidc-provider';
import { freePorts } from '../../integration/lib/cluster.mjs';

export const CLIENT = { id: 'chat', secret: 'a secret: with +/% in it' };

const FORM = `<!doctype html><title>Provider</title><link rel="icon" href="data:,"><form>
<label>Account <input name="account"></label><button>Sign in</button><button name="deny">Deny</button></form>`;

export class OpenIdProvider {
  // `people` maps a `sub` to its claims, and may change later.
  static async start(people) {
    const provider = new OpenIdProvider();
    provider.people = people;
    [provider.port] = await freePorts(1);
    // Another site than the nodes, so that SameSite applies.
    provider.issuer = `http://localhost:${provider.port}`;
    provider.server = createServer((request, response) => provider.serve(request, response));
    provider.rotate();
    await provider.up();
    return provider;
  }

  redirectUris = [];
  idTokens = [];
  scope = 'openid profile email'; // that the client may request

  up() {
    return once(this.server.listen(this.port, '127.0.0.1'), 'listening');
  }

  down() {
    const closed = new Promise((done) => this.server.close(done));
    this.server.closeAllConnections();
    return closed;
  }

  register(publicUrl) {
    this.redirectUris.push(`${publicUrl}login/callback`);
    this.configure();
  }

  // Replaces the only signing key.
  rotate() {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    this.key = { ...privateKey.export({ format: 'jwk' }), kid: randomUUID() };
    this.configure();
  }

  configure() {
    this.oidc = new Provider(this.issuer, {
      clients: [
        { client_id: CLIENT.id, client_secret: CLIENT.secret, redirect_uris: this.redirectUris, scope: this.scope },
      ],
      jwks: { keys: [this.key] },
      cookies: { keys: ['for tests only'] },
      claims: { openid: ['sub'], profile: ['name', 'preferred_username', 'groups'], email: ['email'] },
      scopes: ['openid', 'profile', 'email'],
      features: { devInteractions: { enabled: false } },
      pkce: { required: () => true },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
      findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...this.people[sub] }) }),
      extraTokenClaims: (_, token) => ({ groups: this.people[token.accountId].groups }),
    });
    this.oidc.on('grant.success', ({ body }) => this.idTokens.push(body.id_token));
    this.handle = this.oidc.callback();
  }

  // An access token as RFC 9068 describes it.
  async accessToken(sub, audience) {
    const { AccessToken, Client, ResourceServer } = this.oidc;
    const resourceServer = new ResourceServer('urn:raftogram', { audience, scope: 'chat', accessTokenFormat: 'jwt' });
    return new AccessToken({
      accountId: sub,
      client: await Client.find(CLIENT.id),
      scope: 'chat',
      resourceServer,
    }).save();
  }

  async serve(request, response) {
    const { pathname, searchParams } = new URL(request.url, this.issuer);
    if (!pathname.startsWith('/interaction/')) return this.handle(request, response);
    if (!searchParams.has('account')) return response.writeHead(200, { 'content-type': 'text/html' }).end(FORM);
    if (searchParams.has('deny')) {
      return this.oidc.interactionFinished(request, response, {
        error: 'access_denied',
        error_description: '<b>Not today</b>',
      });
    }
    const accountId = searchParams.get('account');
    const grant = new this.oidc.Grant({ accountId, clientId: CLIENT.id });
    grant.addOIDCScope(this.scope);
    return this.oidc.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  }
}
