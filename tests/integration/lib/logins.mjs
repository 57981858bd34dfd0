// Clusters with accounts, and people who use raftogramctl from their own home directories.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, ctl } from './ctl.mjs';

// It has characters that a link must percent-encode.
export const SETUP_CODE = 'setup+code/with=22&more#characters';
export const PASSWORD = ' correct horse \u00e9 ';

export function saveSecret(dir, name, contents) {
  writeFileSync(join(dir, name), contents, { mode: 0o600 });
  return join(dir, name);
}

export const accountsSection = (dir) => `auth:
  mode: required
  accounts: {enabled: true, setup_code_file: ${saveSecret(dir, 'setup-code', `${SETUP_CODE}\n`)}}
  roles:
    admin: {channels: {"*": [read, send, create]}, cluster: [status, users, operate, backup]}
    member: {channels: {"*": [read, send]}}
`;

export class Person {
  constructor(dir) {
    this.home = mkdtempSync(join(dir, 'home-'));
    this.file = join(this.home, '.config/raftogram/login.json');
    this.env = { HOME: this.home, XDG_CONFIG_HOME: '' };
  }

  get stored() {
    return JSON.parse(readFileSync(this.file, 'utf8'));
  }

  run(args, { env, ...options } = {}) {
    return ctl(['-timeout', '30s', ...args], { ...options, env: { ...this.env, ...env } });
  }

  start(args) {
    return new Command(args, this.env);
  }

  async json(...args) {
    return JSON.parse((await this.run([...args, '-o', 'json'])).stdout);
  }

  // Resolves to stderr.
  async fails(code, args, options) {
    return (await this.run(args, { ...options, code })).stderr;
  }

  login(...args) {
    return this.run(['login', ...args], { input: `${PASSWORD}\n` });
  }
}
