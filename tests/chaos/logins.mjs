// Logins for the clusters that have private channels. They are passwords, which no wrong clock can expire.
import { appendFileSync, readFileSync } from 'node:fs';
import { writeUsers } from '../integration/lib/tokens.mjs';

export const OWNER = 'ann';
export const GUESTS = ['bo', 'cat', 'dan'];

// As gRPC metadata or HTTP headers. All have the password of `ops`.
export const loginOf = (name) => ({ authorization: `Basic ${Buffer.from(`${name}:open sesame`).toString('base64')}` });

export function loginSection(dir) {
  const path = writeUsers(dir);
  const [, hash] = readFileSync(path, 'utf8').split(':');
  appendFileSync(path, [OWNER, ...GUESTS].map((name) => `${name}:${hash}:member\n`).join(''));
  return `auth:
  mode: required
  users_file: ${path}
  roles:
    admin:
      channels: {"*": [read, send, create, send_as], short: [read, send, create, send_as, moderate], files: [read, send, create, send_as, manage],
                 hooked: [read, send, create, send_as, manage]}
      kv: {"*": [read, write]}
      cluster: [status, operate]
    member: {channels: {"*": [read, send]}, conversations: [create]}
`;
}
