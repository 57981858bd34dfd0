// Keycloak's own distribution on loopback, with the realm `acme` and a database in memory.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Process, ROOT, freePorts, until } from '../integration/lib/cluster.mjs';
import { needs } from '../integration/lib/needs.mjs';

const HOME = join(ROOT, 'build-tools/keycloak');
const PROGRAM = join(HOME, 'bin/kc.sh');
const START_MS = 180000;
// The library of integration/lib/clock.mjs spares other libraries, and the JVM is one.
const FAKE_TIME = {
  LD_PRELOAD: '/usr/$LIB/faketime/libfaketimeMT.so.1',
  FAKETIME_CACHE_DURATION: '1',
  FAKETIME_DONT_FAKE_MONOTONIC: '1',
  FAKETIME_FORCE_MONOTONIC_FIX: '0', // with it, the JVM's timed waits spin
};

export const NEEDS_KEYCLOAK = needs(existsSync(PROGRAM), 'Keycloak is missing: ./do test keycloak installs it');

export class Keycloak {
  #password = randomUUID();
  #clockFile;
  #javaPid;

  constructor(dir) {
    this.#clockFile = join(dir, 'keycloak.clock');
  }

  async start() {
    [this.port] = await freePorts(1);
    // Another site than the node, so that SameSite applies.
    this.url = `http://localhost:${this.port}`;
    this.issuer = `${this.url}/realms/acme`;
    writeFileSync(this.#clockFile, '+0');
    // By default it listens on all addresses, and opens JGroups' ports. The management port needs health or metrics.
    const network = ['--http-enabled=true', '--http-host=127.0.0.1', `--http-port=${this.port}`, '--cache=local'];
    this.process = new Process('keycloak', ['start', '--optimized', `--hostname=${this.url}`, ...network], {
      program: PROGRAM,
      env: {
        ...FAKE_TIME,
        DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${HOME}/no-bus`, // see setup_keycloak
        FAKETIME_TIMESTAMP_FILE: this.#clockFile,
        JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1',
        KC_BOOTSTRAP_ADMIN_USERNAME: 'admin',
        KC_BOOTSTRAP_ADMIN_PASSWORD: this.#password,
      },
    });
    this.process.mayCrash = true; // Java exits with 143 on SIGTERM
    await until('Keycloak to start', async () => !this.process.isRunning || (await this.#token()), {
      timeout: START_MS,
      every: 250,
    });
    assert.ok(this.process.isRunning, this.process.stdout + this.process.stderr);
    // Java is a child of the script, and would outlive its SIGKILL.
    const { pid } = this.process.child;
    this.#javaPid = Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
    process.once('exit', () => this.process.isRunning && process.kill(this.#javaPid, 'SIGKILL'));
    await this.#request('POST', '', { realm: 'acme', enabled: true });
  }

  stop() {
    return this.process?.stop();
  }

  // Puts its clock ahead of the true time.
  async setClock(aheadMs) {
    writeFileSync(`${this.#clockFile}.new`, `+${aheadMs / 1000}`);
    renameSync(`${this.#clockFile}.new`, this.#clockFile);
    const dueMs = Date.now() + aheadMs;
    await until('Keycloak’s clock to move', async () => {
      const { iat } = JSON.parse(Buffer.from((await this.#token()).split('.')[1], 'base64url'));
      return iat * 1000 >= dueMs;
    });
  }

  // The addresses of its TCP and UDP listeners.
  get listeners() {
    return execFileSync('ss', ['--no-header', '-lntup'], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(`pid=${this.#javaPid},`))
      .map((line) => line.split(/\s+/)[4].replace(/^\[::ffff:(.*)\]/, '$1'));
  }

  // An admin's token lasts only a minute.
  async #token() {
    const response = await fetch(`${this.url}/realms/master/protocol/openid-connect/token`, {
      method: 'POST',
      body: new URLSearchParams({
        grant_type: 'password',
        client_id: 'admin-cli',
        username: 'admin',
        password: this.#password,
      }),
    });
    return (await response.json()).access_token;
  }

  async #request(method, path, body) {
    const response = await fetch(`${this.url}/admin/realms${path}`, {
      method,
      headers: { authorization: `Bearer ${await this.#token()}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    assert.ok(response.ok, `${method} ${path}: ${response.status} ${text}`);
    return text ? JSON.parse(text) : response.headers.get('location')?.split('/').at(-1);
  }

  // Calls the API behind the admin console. Resolves to the response, or to the id of what was created.
  admin(method, path, body) {
    return this.#request(method, `/acme/${path}`, body);
  }

  // Resolves to the user's id.
  async addUser({ username, firstName, lastName, password, role }) {
    const id = await this.admin('POST', 'users', {
      username,
      firstName,
      lastName,
      email: `${username}@example.com`,
      emailVerified: true,
      enabled: true,
      credentials: [{ type: 'password', value: password }],
    });
    await this.admin('POST', `users/${id}/role-mappings/realm`, [await this.admin('GET', `roles/${role}`)]);
    return id;
  }

  // Client scopes, `roles`, Mappers, `realm roles`, "Add to ID token".
  async addRolesToIdToken() {
    const scope = (await this.admin('GET', 'client-scopes')).find(({ name }) => name === 'roles');
    const mapper = scope.protocolMappers.find(({ name }) => name === 'realm roles');
    mapper.config['id.token.claim'] = 'true';
    await this.admin('PUT', `client-scopes/${scope.id}/protocol-mappers/models/${mapper.id}`, mapper);
  }
}
