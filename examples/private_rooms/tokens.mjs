// Signs the tokens of this application. The nodes get only the public key.
import { createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';

const DIR = 'data/private_rooms';
const KEY_ID = 'rooms';
const LIFETIME_S = 15 * 60;

function loadKey() {
  const path = `${DIR}/signing.key`;
  if (!existsSync(path)) {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    mkdirSync(`${DIR}/jwt.d`, { recursive: true, mode: 0o700 });
    writeFileSync(`${DIR}/jwt.d/${KEY_ID}.pem`, createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }), {
      mode: 0o600,
    });
    writeFileSync(path, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  }
  return readFileSync(path);
}

const key = loadKey();

/** @param {object} value */
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

/** @param {string} subject @param {'backend' | 'user'} role */
export function signToken(subject, role) {
  const claims = { sub: subject, roles: [role], aud: 'raftogram', exp: Math.floor(Date.now() / 1000) + LIFETIME_S };
  const text = `${encode({ alg: 'ES256', kid: KEY_ID })}.${encode(claims)}`;
  return `${text}.${sign('sha256', Buffer.from(text), { key, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`;
}
