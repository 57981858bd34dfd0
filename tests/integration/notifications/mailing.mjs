// A team whose cluster mails missed messages to a relay on loopback.
import { Team, bearer, callOn } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';
import { Relay } from '../lib/relay.mjs';
import { WsClient } from '../lib/websocket.mjs';

export const PUBLIC_URL = 'https://chat.example.com/';
export const DELAY_MS = 1000;
const ROLES = `    person: {channels: {"*": [read, send, create, manage]}, conversations: [create]}
    bridge: {channels: {"*": [read, send, send_as]}}
    guest: {channels: {"*": [read, send]}}
`;

/** Hours that have all days but yesterday, today and tomorrow. */
export const notNow = () => ({
  timeZone: 'UTC',
  hours: [{ weekday: ((new Date().getUTCDay() + 2) % 7) + 1, fromMinute: 0, toMinute: 1440 }],
});

export class Mailing {
  #count = 0;
  keys = {};

  /** `auth` has more lines of that section. `program` is the daemon of another release. */
  static async start(size, auth = '', program = undefined) {
    const mailing = new Mailing();
    mailing.relay = await Relay.start();
    const extra = () =>
      `${auth}http: {public_url: "${PUBLIC_URL}", trusted_proxies: [127.0.0.1]}\n${mailing.keys ? mailing.relay.section({ delay: `${DELAY_MS}ms`, ...mailing.keys }) : ''}`;
    mailing.team = await Team.create({ size, irc: true, auth: ROLES, extra });
    if (program) for (const node of mailing.team.cluster.nodes) node.program = program;
    await mailing.team.start();
    mailing.ann = await mailing.team.join('ann', ['person']);
    return mailing;
  }

  async destroy() {
    await this.team.destroy();
    await this.relay.stop();
  }

  /** Changes the section `mail`; null switches it off. */
  async reload(keys) {
    this.keys = keys;
    this.team.cluster.writeConfigs();
    await Promise.all(
      this.team.cluster.running.map(({ process }) => {
        const count = process.events('reloaded').length;
        process.signal('SIGHUP');
        return until('the reload', () => process.events('reloaded').length > count);
      }),
    );
  }

  /** A new account, whose address a mailed invite proves. */
  async person(id, invite = { roles: ['person'] }) {
    const email = `${id}@example.com`;
    const code = await this.team.invite({ email, isMailed: true, ...invite });
    if (invite.isMailed !== false) await this.relay.next(email);
    const { token } = await this.team.call({}, 'Register', { code, userId: id, password: PASSWORD });
    const session = bearer(token);
    return {
      id,
      email,
      session,
      token,
      connect: async (node = this.team.cluster.nodes[0]) => {
        const ws = await WsClient.open(node.http);
        await callOn(ws, 'Authenticate', { token });
        return ws;
      },
      call: (method, request) => this.team.call(session, method, request),
      next: () => this.relay.next(email),
      mails: () => this.relay.to(email).filter(({ headers }) => headers['list-unsubscribe']),
    };
  }

  /** A new public channel of ann's, which the people join. */
  async channel(...people) {
    const channelId = `open${this.#count++}`;
    await this.call('CreateChannel', { channelId });
    for (const person of people) await person.call('JoinChannel', { channelId });
    return channelId;
  }

  call(method, request) {
    return this.team.call(this.ann, method, request);
  }

  /** Resolves to the sequence. */
  async send(channelId, text, more = {}) {
    return (await this.call('SendMessage', { channelId, payload: Buffer.from(text), ...more })).sequence;
  }

  /** Waits for a mail about a new message: earlier ones have then had their turn. */
  async settle() {
    const witness = await this.person(`witness${this.#count++}`);
    const sequence = await this.send('a', `@${witness.id}`);
    await witness.next();
    // Or a node that stops before the relay has confirmed this mail would still owe it.
    await witness.call('MarkRead', { channelId: 'a', sequence });
  }

  async metric(name) {
    const { text } = await exchange(this.team.cluster.knownLeader, '/metrics', { headers: this.team.operator });
    return valueOf(parseMetrics(text), `raftogram_${name}`);
  }
}
