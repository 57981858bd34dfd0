// office() with an application: its back end, and customers who each have a conversation with the agent `ann`.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { ROOT } from '../../integration/lib/cluster.mjs';
import { Issuer } from '../../integration/lib/tokens.mjs';
import { RETRY, office } from './office.mjs';
import { SETUP_CODE } from './team.mjs';

// Resolves to the scene, which also has the `hookUrl` of a receiver that accepts everything.
export async function desk() {
  const receiver = createServer((request, response) => response.end()).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  const host = `127.0.0.1:${receiver.address().port}`;
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-desk-'));
  const issuer = new Issuer(dir);
  writeFileSync(join(dir, 'setup-code'), SETUP_CODE, { mode: 0o600 });
  const roles = readFileSync(join(ROOT, 'conf/roles.yaml'), 'utf8').replace(/^/gm, '    ');
  const scene = office({
    extra: `webhooks: {allowed_hosts: ["${host}"]}
auth:
  mode: required
  jwt: {keys_dir: ${issuer.dir}}
  accounts: {enabled: true, setup_code_file: ${dir}/setup-code}
  roles:
${roles}`,
  });
  after(() => {
    receiver.close();
    rmSync(dir, { recursive: true });
  });
  scene.hookUrl = `http://${host}/`;
  const clientOf = (subject, ...roleNames) => scene.team.connect({ getToken: () => issuer.token(subject, roleNames) });
  let backend;

  // Calls a method as the application's back end.
  scene.backend = (method, params) => (backend ??= clientOf('shop', 'backend')).call(method, params, RETRY);

  // Resolves to {userId, channelId, say(text)}. `room` has more fields of CreatePrivateChannel.
  scene.customer = async (subject, { displayName, metadata, ...room } = {}) => {
    const { userId } = (await scene.backend('SetEndUser', { subject, displayName, metadata })).user;
    const { channel } = await scene.backend('CreatePrivateChannel', {
      name: `Order of ${subject}`,
      memberIds: ['ann', userId],
      ...room,
    });
    let client;
    const say = (text) => (client ??= clientOf(subject)).send({ channelId: channel.channelId, text });
    return { userId, channelId: channel.channelId, say };
  };
  return scene;
}
