// The cluster of `./do run --team`, and people with accounts on it.
import WebSocket from 'ws';
import { connect } from '../../../web/raftogram.js';
import { visit } from './browser.mjs';
import { Shipped } from './shipped.mjs';

export { SETUP_CODE } from './shipped.mjs';
export const PASSWORD = 'correct horse battery';

// Puts public channels into the sidebars of these clients' accounts.
export function join(clients, ...channelIds) {
  return Promise.all(
    clients.flatMap((client) =>
      channelIds.map((channelId) => client.call('JoinChannel', { channelId }, { retry: true })),
    ),
  );
}

export class Team {
  clients = [];

  static async start(size, options = {}) {
    const team = new this();
    team.cluster = await Shipped.start({ kind: 'team', size, ...options });
    team.url = team.cluster.urlOf(team.cluster.nodes[0]);
    return team;
  }

  connect(options = {}) {
    this.clients.push(
      connect(
        this.cluster.nodes.map(({ http }) => http),
        { WebSocket, ...options },
      ),
    );
    return this.clients.at(-1);
  }

  // Resolves to a client that is logged in as a new account, with that account's `session`.
  async register(code, userId, displayName = '') {
    const client = this.connect();
    client.session = await client.register({ code, userId, displayName, password: PASSWORD });
    return client;
  }

  // Opens the web UI with the session of a client from register(). `options` are those of a browser context.
  open(browser, client, address = '', { url = this.url, ...options } = {}) {
    const {
      token,
      expiresUnixMs,
      user: { userId },
    } = client.session;
    return visit(browser, url + address, { session: { token, expiresUnixMs, userId }, ...options });
  }

  // Resolves to the subject of a token, or to the reason why a node rejects it.
  async subjectOf(token) {
    const response = await fetch(`http://${this.cluster.running.at(-1).http}/raftogram.v1.Accounts/WhoAmI`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
      body: '{}',
    });
    const body = await response.json();
    return body.user?.userId ?? body.code;
  }

  async stop() {
    for (const client of this.clients) client.close();
    await this.cluster.destroy();
  }
}
