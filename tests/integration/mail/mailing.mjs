// What the tests of mail share.
import { saveSecret } from '../lib/logins.mjs';

export const PUBLIC_URL = 'https://chat.example.com/';
export const HTTP_SECTION = `http: {public_url: "${PUBLIC_URL}"}\n`;

/** The flags with which raftogramctl calls a node as the admin `root`. */
export const operatorFlags = (team, node) => [
  '-addr',
  node.grpc,
  '-token-file',
  saveSecret(team.cluster.dir, 'root-token', team.root.authorization.replace('Bearer ', '')),
];
