// Makes tickets and unsubscribe codes from the contents of a test cluster's backup, as 0.2.0 made them.
import assert from 'node:assert/strict';
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import WebSocket from 'ws';
import { bearer } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { saveSecret } from '../lib/logins.mjs';

/** @typedef {import('../lib/accounts.mjs').Team} Team */

const sha256 = (/** @type {Buffer | string} */ data) => createHash('sha256').update(data).digest();
const short = (/** @type {Buffer | string} */ data) => sha256(data).subarray(0, 12);
const hmac = (/** @type {Buffer} */ key, /** @type {Buffer} */ data) => createHmac('sha256', key).update(data).digest();

/** @type {(value: number | string | Buffer) => Buffer} As node/chat/record_codec.h. */
function encode(value) {
  if (typeof value !== 'number') return Buffer.concat([encode(value.length), Buffer.from(value)]);
  const bytes = Buffer.alloc(Math.ceil(value.toString(2).length / 7));
  bytes.writeUIntBE(value, 0, bytes.length);
  bytes[0] |= 0xff00 >> (bytes.length - 1);
  return bytes;
}

export class Backup {
  /** @param {Team} team */
  static async save({ cluster, operator }) {
    const backup = new Backup();
    backup.path = join(cluster.dir, 'backup');
    const tokenFile = saveSecret(cluster.dir, 'token', operator.authorization.replace('Bearer ', ''));
    await ctl(['backup', 'save', backup.path], {
      env: { RAFTOGRAM_ADDR: (await cluster.leader()).grpc, RAFTOGRAM_TOKEN_FILE: tokenFile },
    });
    backup.bytes = readFileSync(backup.path);
    return backup;
  }

  /** @param {string} tag of a record of 32 bytes. In LMDB's page, sizes precede the key, and a checksum follows it. */
  #secret(tag) {
    const start = Buffer.from(`\x24\0\0\0\0\0\x03\0\0${tag}`);
    const at = this.bytes.indexOf(start);
    assert.ok(at > 0, `the backup has the record ${tag}`);
    return this.bytes.subarray(at + start.length + 4).subarray(0, 32);
  }

  /** @type {(token: string, fields: Buffer) => string} Uses only the token's hash. */
  sign(token, fields) {
    assert.ok(this.bytes.includes(sha256(token)));
    return Buffer.concat([fields, hmac(hmac(this.#secret('cs'), sha256(token)), fields)]).toString('base64url');
  }

  /** @type {(token: string, directId: string) => string[]} The paths of a socket, an upload and a response in channel a. */
  tickets(token, directId) {
    return Object.entries({
      socket: ['', 0, ''],
      upload: [randomBytes(16), 1, 'a.txt'],
      response: [directId, 1, 'a'],
    }).map(
      ([name, fields], i) =>
        `/slack/${name}/${this.sign(token, Buffer.concat([short(token), i + 1, Date.now() + 600000, ...fields, 0, ''].map(encode)))}`,
    );
  }

  /** @param {{id: string, email: string}} person */
  stopCode({ id, email }) {
    return `${id}.${short(Buffer.concat([this.#secret('Nk'), short(id), short(email)])).toString('base64url')}`;
  }
}

/** @type {(node: {http: string}, path: string) => Promise<number>} Uses a ticket, and resolves to the HTTP status. */
export async function redeem(node, path) {
  if (!path.startsWith('/slack/socket/')) {
    const body = path.startsWith('/slack/upload/') ? 'a' : '{"text":"hello","response_type":"in_channel"}';
    return (await exchange(node, path, { method: 'POST', headers: { 'content-type': 'application/json' }, body }))
      .status;
  }
  const socket = new WebSocket(`ws://${node.http}${path}`);
  return new Promise((done, fail) => {
    socket
      .on('open', () => done(101))
      .on('unexpected-response', (_, response) => done(response.statusCode))
      .on('error', fail);
  }).finally(() => socket.terminate());
}

/** @type {(node: {http: string}, token: string, method?: string) => Promise<string>} Resolves to a real ticket's path. */
export async function issue(node, token, method = 'files.getUploadURLExternal?filename=a&length=1') {
  const { json } = await exchange(node, `/slack/api/${method}`, { method: 'POST', headers: bearer(token) });
  assert.ok(json.ok, JSON.stringify(json));
  return new URL(json.upload_url ?? json.url).pathname;
}

/** @type {(team: Team) => Promise<{token: string, directId: string}>} Adds a bot, whose command root has run. */
export async function addApp(team) {
  await team.call(team.root, 'CreateBot', { userId: 'bot', roles: ['admin'] });
  await team.call(team.root, 'SetCommands', { botId: 'bot', commands: [{ name: 'deploy' }] });
  const { token } = await team.call(team.root, 'CreateToken', { userId: 'bot', name: 'app' });
  return { token, directId: (await team.call(team.root, 'RunCommand', { channelId: 'a', name: 'deploy' })).channelId };
}

/** @type {(mailing: import('../notifications/mailing.mjs').Mailing, id: string) => Promise<{id: string, email: string, code: string}>} */
export async function mailedPerson(mailing, id) {
  const person = await mailing.person(id);
  await mailing.send('a', `@${id} hello`);
  return {
    ...person,
    code: new URL((await person.next()).headers['list-unsubscribe'].slice(1, -1)).searchParams.get('code'),
  };
}

/** @type {(node: {http: string}, code: string) => Promise<number>} */
export const unsubscribe = async (node, code) =>
  (await exchange(node, `/unsubscribe?code=${code}`, { method: 'POST' })).status;
