// JWTs as identity providers issue them, against the settings in docs/admin/identity-providers.md.
import assert from 'node:assert/strict';
import { constants, generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, ROOT, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { Client, grpc, refusal } from '../lib/messenger.mjs';
import { inSeconds } from '../lib/tokens.mjs';
import { WsClient } from '../lib/websocket.mjs';

const MANUAL = readFileSync(join(ROOT, 'docs/admin/identity-providers.md'), 'utf8');
const ROLES = readFileSync(join(ROOT, 'conf/roles.yaml'), 'utf8').replaceAll(/^/gm, '    ');
const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
const jwksFile = join(dir, 'jwks.json');
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
let cluster;
let node;
let client;

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
const jwk = (pair, members) => ({ ...pair.publicKey.export({ format: 'jwk' }), ...members });
const bearer = (token) => ({ authorization: `Bearer ${token}` });
const times = (lifetime) => {
  const iat = inSeconds(0);
  return { iat, exp: iat + lifetime };
};

function issue(header, claims, pair = rsa) {
  const text = `${encode(header)}.${encode(claims)}`;
  const options = { key: pair.privateKey, dsaEncoding: 'ieee-p1363' };
  if (header.alg.startsWith('PS')) {
    Object.assign(options, { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST });
  }
  const digest = header.alg === 'EdDSA' ? null : `sha${header.alg.slice(2)}`;
  return `${text}.${sign(digest, Buffer.from(text), options).toString('base64url')}`;
}

// Returns the contents of `auth:` in the first YAML block after a heading.
function block(heading) {
  const start = MANUAL.indexOf(`${heading}\n`);
  assert.notEqual(start, -1, heading);
  return /```yaml\nauth:\n(.*?)```/s.exec(MANUAL.slice(start))[1];
}

const configuration = (settings) =>
  `auth:\n  mode: required\n  roles:\n${ROLES}\n${settings}`.replace(
    /jwks_url: discover|jwks_file: \/etc\S+/,
    `jwks_file: ${jwksFile}`,
  );

const RELOADS = ['reloaded', 'reload_refused'];

// Saves the key set and the settings, and returns the log line of the reload.
async function reload(keys, settings) {
  writeFileSync(jwksFile, Array.isArray(keys) ? JSON.stringify({ keys }) : keys);
  cluster.extra = configuration(settings);
  cluster.writeConfigs();
  const count = node.process.events(RELOADS).length;
  node.process.signal('SIGHUP');
  return until('the reload', () => node.process.events(RELOADS)[count]);
}

const configure = async (keys, settings) => assert.equal((await reload(keys, settings)).event, 'reloaded');

const post = (token, method, body) =>
  exchange(node, `/raftogram.v1.Messenger/${method}`, {
    method: 'POST',
    headers: { ...bearer(token), 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });

// Finds out what a token may do. Whatever it sends must have `subject` as author.
async function access(token, subject) {
  const metadata = bearer(token);
  const sent = await post(token, 'SendMessage', { channelId: 'a', text: 'hello' });
  if (sent.status !== 200) return { 401: 'rejected', 404: 'no role' }[sent.status] ?? sent.text;
  const messages = await client.all('a', { metadata });
  assert.equal(messages.at(-1).authorId, subject);
  return (await exchange(node, '/status', { headers: metadata })).status === 200 ? 'admin' : 'member';
}

const OWN = '  jwt: {jwks_url: discover, issuer: own}\n';
const own = (more) => ({ iss: 'own', sub: 'ann', aud: 'raftogram', roles: 'admin', ...times(600), ...more });

before(async () => {
  writeFileSync(jwksFile, JSON.stringify({ keys: [jwk(rsa)] }), { mode: 0o644 });
  cluster = await Cluster.start({
    size: 1,
    dir,
    extra: configuration(OWN),
    metadata: bearer(issue({ alg: 'RS256' }, own())),
  });
  [node] = cluster.nodes;
  await cluster.client(node).createChannel({ channelId: 'a' });
  client = new Client(node.grpc);
});

after(() => {
  client?.close();
  return cluster?.destroy();
});

const TENANT = '11111111-2222-3333-4444-555555555555';
const CERTIFICATE = { x5c: ['MIICmzCCAYMCBgGM'], x5t: 'nOo3ZDrODXEK1jKWhXslHR_KXEg' }; // never parsed

// `key`: the members of its JWK. `cases`: [expected access, other claims, other header members].
const PROVIDERS = {
  Keycloak: {
    header: { typ: 'JWT', kid: 'nnniBrxL0qhG79pkF3ccQj_l0jDmxKrYYy2YLlEe1s' },
    key: { alg: 'RS256', use: 'sig', ...CERTIFICATE },
    otherKeys: [jwk(rsa, { kid: 'encryption', alg: 'RSA-OAEP', use: 'enc' })],
    claims: {
      ...times(300),
      iss: 'https://sso.example.com/realms/acme',
      aud: ['raftogram', 'account'],
      sub: randomUUID(),
      typ: 'Bearer',
      azp: 'chat-cli',
      sid: randomUUID(),
      acr: '1',
      'allowed-origins': ['/*'],
      scope: 'openid email profile',
      realm_access: { roles: ['default-roles-acme', 'offline_access', 'chat-user'] },
      resource_access: { account: { roles: ['manage-account'] } },
      preferred_username: 'ann',
    },
    cases: [
      ['admin', { realm_access: { roles: ['chat-admin'] } }],
      ['no role', { realm_access: { roles: ['admin'] }, roles: ['admin'] }],
      ['no role', { realm_access: undefined }],
      ['rejected', { aud: 'account', azp: 'raftogram' }],
      ['rejected', {}, { kid: 'encryption' }],
      ['rejected', {}, { typ: 'logout+jwt' }],
    ],
  },
  Auth0: {
    header: { typ: 'JWT', kid: 'NkJCQzIyQzRBMEU4NjhGNUU4MzU4RkY0M0ZD' },
    key: { alg: 'RS256', use: 'sig', ...CERTIFICATE },
    claims: {
      ...times(86400),
      iss: 'https://acme.eu.auth0.com/',
      sub: 'auth0|6553da60a54af58e29493993',
      azp: 'K1AUPhZq8mRi',
      aud: ['https://chat.example.com/api', 'https://acme.eu.auth0.com/userinfo'],
      scope: 'openid profile',
      'https://chat.example.com/roles': ['chat-user'],
    },
    cases: [
      ['member', { azp: undefined, client_id: 'K1AUPhZq8mRi', jti: '73WakrfVbNJBaAmh' }, { typ: 'at+jwt' }],
      [
        'admin',
        { sub: 'awZfdIir8YFd@clients', gty: 'client-credentials', 'https://chat.example.com/roles': ['chat-admin'] },
      ],
      ['rejected', { iss: 'https://acme.eu.auth0.com' }],
    ],
  },
  'Microsoft Entra ID': {
    header: { typ: 'JWT', kid: CERTIFICATE.x5t },
    key: { use: 'sig', ...CERTIFICATE, issuer: 'https://login.microsoftonline.com/{tenantid}/v2.0' },
    claims: {
      ...times(5100),
      nbf: inSeconds(0),
      aud: 'aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee',
      ver: '2.0',
      tid: TENANT,
      iss: `https://login.microsoftonline.com/${TENANT}/v2.0`,
      azp: randomUUID(),
      azpacr: '0',
      oid: randomUUID(),
      sub: 'HKZpfaHyWadeOouYlitjrI-KffTm222X5rrV3xDqfKQ',
      scp: 'access_as_user',
      roles: ['Chat.User'],
      groups: Array.from({ length: 200 }, () => randomUUID()), // the most that it lists: over 10 KB
    },
    cases: [
      ['admin', { roles: ['Chat.User', 'Chat.Admin'] }],
      ['rejected', { iss: `https://login.microsoftonline.com/${randomUUID()}/v2.0` }],
    ],
  },
  Okta: {
    header: { kid: 'ZkvelLN_seik7w4pc_prCcfUf-h2hFfiwkDeCrs0iUc' },
    key: { alg: 'RS256', use: 'sig' },
    claims: {
      ...times(3600),
      ver: 1,
      jti: 'AT.MNAoEQ_jbKqo',
      iss: 'https://acme.okta.com/oauth2/default',
      aud: 'api://default',
      cid: '0oa1abcd',
      uid: '00u1abcd',
      scp: ['openid'],
      sub: 'ann@example.com',
      groups: ['Everyone', 'Chat Users'],
    },
    cases: [
      ['admin', { groups: 'Chat Admins' }],
      ['rejected', { aud: '0oa1abcd' }],
    ],
  },
  Dex: {
    header: { kid: '9d7447a1b8c3e5f60718293a4b5c6d7e8f901234' },
    key: { alg: 'RS256', use: 'sig' },
    claims: {
      ...times(86400),
      iss: 'https://dex.example.com',
      sub: 'CgcyMzQyNzQ5EgZnaXRodWI',
      aud: 'raftogram-api',
      at_hash: 'bi96gOXZShvlWYtal9Eqiw',
      email: 'ann@example.com',
      email_verified: true,
      name: 'Ann',
    },
    cases: [
      ['admin', { groups: ['acme:platform'], aud: ['raftogram-api', 'cli'], azp: 'cli' }],
      ['member', { groups: ['admin'] }],
    ],
  },
  'Amazon Cognito': {
    header: { kid: 'ab/cD+1234example=' },
    key: { alg: 'RS256', use: 'sig' },
    claims: {
      ...times(3600),
      sub: randomUUID(),
      'cognito:groups': ['chat-users'],
      version: 2,
      token_use: 'access',
      username: 'ann',
      iss: 'https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_AbCdEfGhI',
      client_id: '1example23456789abcdefghij',
      scope: 'aws.cognito.signin.user.admin',
    },
    cases: [
      ['rejected', { client_id: 'another' }],
      ['rejected', { token_use: 'id' }],
      ['rejected', { aud: 'https://elsewhere.example.com' }],
    ],
  },
  'Kubernetes service accounts': {
    header: { kid: 'OAjVVaejWFc0Yt9ykr0_8lMMuRNs67OXTWHsN02Pkyw' },
    key: { alg: 'RS256', use: 'sig' },
    claims: {
      ...times(3600),
      nbf: inSeconds(0),
      aud: ['raftogram'],
      iss: 'https://kubernetes.default.svc.cluster.local',
      'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'notifier', uid: randomUUID() } },
      sub: 'system:serviceaccount:shop:notifier',
    },
    cases: [
      ['no role', { sub: 'system:serviceaccount:shop:default' }],
      ['rejected', { aud: ['https://kubernetes.default.svc.cluster.local'] }],
    ],
  },
};

for (const [name, { header, key, otherKeys = [], claims, cases }] of Object.entries(PROVIDERS)) {
  test(`the manual's settings work for ${name}`, async () => {
    await configure([...otherKeys, jwk(rsa, { kid: header.kid, ...key })], block(`### ${name}`));
    for (const [expected, moreClaims, moreHeader] of [
      ['member'],
      ['rejected', { iss: 'https://other.example' }],
      ...cases,
    ]) {
      const all = { ...claims, ...moreClaims };
      const token = issue({ alg: 'RS256', ...header, ...moreHeader }, all);
      assert.equal(await access(token, all.sub), expected, JSON.stringify([moreClaims, moreHeader]));
    }
  });
}

test('every algorithm verifies, with its own key only', async () => {
  const ec = (namedCurve) => generateKeyPairSync('ec', { namedCurve });
  const pairs = {
    RS256: rsa,
    RS384: rsa,
    RS512: rsa,
    PS256: rsa,
    PS384: rsa,
    PS512: rsa,
    ES256: ec('P-256'),
    ES384: ec('P-384'),
    ES512: ec('P-521'),
    EdDSA: generateKeyPairSync('ed25519'),
  };
  await configure(
    Object.entries(pairs).map(([alg, pair]) => jwk(pair, { kid: alg, alg })),
    OWN,
  );
  for (const [alg, pair] of Object.entries(pairs)) {
    assert.equal(await access(issue({ alg }, own(), pair), 'ann'), 'admin', `${alg} without a kid`);
    for (const kid of Object.keys(pairs)) {
      assert.equal(
        (await post(issue({ alg, kid }, own(), pair), 'ListChannels', {})).status,
        kid === alg ? 200 : 401,
        `${alg}, ${kid}`,
      );
    }
  }
  await configure([jwk(pairs.ES384)], OWN);
  assert.equal(
    await access(issue({ alg: 'ES256' }, own(), pairs.ES384), 'ann'),
    'rejected',
    'the digest of another curve',
  );
});

// Base64 skips every fourth length, so the header is padded too.
function tokenOfSize(size) {
  for (const pad of ['', 'x']) {
    const make = (count) => issue({ alg: 'RS256', pad }, own({ pad: 'x'.repeat(count) }));
    const estimate = Math.floor(((size - make(0).length) * 3) / 4);
    const token = [-1, 0, 1].map((more) => make(estimate + more)).find(({ length }) => length === size);
    if (token) return token;
  }
  throw new Error(`no token of ${size} bytes`);
}

test('a token of 16 KiB works on every transport, and a longer one on none', async () => {
  await configure([jwk(rsa)], OWN);
  const [largest, tooLarge] = [16384, 16385].map(tokenOfSize);
  assert.equal((await post(largest, 'ListChannels', {})).status, 200);
  assert.equal((await post(tooLarge, 'ListChannels', {})).status, 401);

  assert.equal((await client.status({ metadata: bearer(largest) })).nodeId, node.id);
  const { code, reason } = await refusal(client.status({ metadata: bearer(tooLarge) }));
  assert.deepEqual([code, reason], ['UNAUTHENTICATED', 'TOKEN_INVALID']);

  const withHeader = await WsClient.open(node.http, { headers: bearer(largest) });
  const withCall = await WsClient.open(node.http);
  try {
    assert.equal((await withCall.refused('Authenticate', { token: tooLarge })).data.reason, 'TOKEN_INVALID');
    await withCall.call('Authenticate', { token: largest });
    for (const socket of [withHeader, withCall])
      assert.equal((await socket.call('ListChannels', {})).channels.length, 1);
  } finally {
    await Promise.all([withHeader.close(), withCall.close()]);
  }

  const file = join(dir, 'token');
  writeFileSync(file, `${largest}\n`, { mode: 0o600 });
  await ctl(['send', 'a', 'hello', '-token-file', file, '-addr', node.grpc]);
  await ctl(['token', 'inspect', file]);
  writeFileSync(file, tooLarge);
  await ctl(['send', 'a', 'hello', '-token-file', file, '-addr', node.grpc], { code: 1 });
});

test('jwks_file can be rotated, and a broken one changes nothing', async () => {
  const next = generateKeyPairSync('ed25519');
  const oldToken = issue({ alg: 'RS256', kid: 'old' }, own());
  const newToken = issue({ alg: 'EdDSA', kid: 'new' }, own(), next);
  await configure([jwk(rsa, { kid: 'old' })], OWN);
  const stream = client.subscribe({ channelId: 'a' }, { metadata: bearer(oldToken) });
  await until('a message', () => stream.messages.length > 0);

  assert.equal((await reload('{"keys": [', OWN)).event, 'reload_refused');
  assert.deepEqual([await access(oldToken, 'ann'), await access(newToken, 'ann')], ['admin', 'rejected']);

  // As PowerShell saves it.
  await configure(Buffer.from(`\ufeff${JSON.stringify({ keys: [jwk(next, { kid: 'new' })] })}\r\n`, 'utf16le'), OWN);
  assert.deepEqual([await access(oldToken, 'ann'), await access(newToken, 'ann')], ['rejected', 'admin']);
  await until('the end of the subscription', () => stream.error);
  assert.equal(stream.error.code, grpc.status.UNAUTHENTICATED);
});
