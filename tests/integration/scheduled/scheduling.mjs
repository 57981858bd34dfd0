// A team that schedules messages, on nodes whose clocks the test moves.
import { Team, bearer } from '../lib/accounts.mjs';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { upload } from '../lib/files.mjs';

export const STEP_MS = 10 * 60000;
export const DAILY = { weekdays: [1, 2, 3, 4, 5, 6, 7], timeZone: 'UTC' };
const ROLES = `    boss: {channels: {"*": [read, send, create, manage, moderate, send_as]}, conversations: [create], cluster: [users]}
    guest: {channels: {"*": [read, send]}}
`;

export class Scheduling {
  aheadMs = 0;

  /** @param {object} options those of Team */
  static async start(options) {
    const self = new Scheduling();
    self.team = await Team.create({ auth: ROLES, ...options });
    self.cluster = self.team.cluster;
    self.#renewOperator();
    self.advance(0);
    await self.team.start();
    self.boss = await self.person('boss', ['boss']);
    return self;
  }

  #renewOperator() {
    const [iat, exp] = [this.now, this.now + DAY_MS / 2].map((unixMs) => Math.floor(unixMs / 1000));
    Object.assign(this.team.operator, bearer(this.team.issuer.token('operator', ['admin'], { iat, exp })));
  }

  get now() {
    return Date.now() + this.aheadMs;
  }

  /** By default, what was scheduled so far becomes due. @param {number} ms */
  advance(ms = STEP_MS) {
    this.aheadMs += ms;
    for (const node of this.cluster.nodes) setClock(node, this.aheadMs);
  }

  /** For a single node, which believes a large step of its clock only at a start. @param {() => unknown} whileStopped */
  async restart(whileStopped) {
    await this.cluster.stopNode(0);
    await whileStopped();
    this.#renewOperator();
    this.cluster.startAll();
    await this.cluster.leader();
    await this.cluster.ready(this.cluster.nodes[0]);
  }

  /** Advances, and waits until nothing of this person's is due. @param {number} ms @param {any} person */
  async pass(ms, person) {
    if (ms > STEP_MS) await this.restart(() => this.advance(ms));
    else this.advance(ms);
    const isDue = ({ failure, sendUnixMs }) => !failure && Number(sendUnixMs) <= this.now;
    await until('nothing to be due', async () => !(await person.list()).some(isDue), { every: 100 });
  }

  /** @param {string} id @param {string[]} [roles] */
  async person(id, roles) {
    if (roles) await this.team.call(this.team.root, 'ConfirmLogin', { password: PASSWORD });
    return this.as(await this.team.join(id, roles));
  }

  /** @param {{authorization: string}} session */
  as(session) {
    const call = (method, request) => this.team.call(person.session, method, request);
    const person = {
      session,
      call,
      /** Without a channel it is a reminder. */
      schedule: async (channelId, text, message = {}, more = {}) =>
        (
          await call('ScheduleMessage', {
            message: { channelId, payload: base64(text), ...message },
            isReminder: !channelId,
            sendUnixMs: this.now + STEP_MS,
            ...more,
          })
        ).scheduled,
      list: async () => (await call('ListScheduled')).scheduled,
      /** Waits until only failed ones are listed. Resolves to their failures, by their texts. */
      settled: () =>
        until(
          'nothing to wait',
          async () => {
            const list = await person.list();
            return (
              list.every(({ failure }) => failure) &&
              Object.fromEntries(list.map(({ message, failure }) => [textOf(message), failure]))
            );
          },
          { every: 100 },
        ),
      history: async (channelId) => (await call('ReadHistory', { channelId, limit: 1000 })).messages,
      texts: async (channelId) => (await person.history(channelId)).map(textOf),
      own: async () => (await call('ListChannels')).channels.find(({ isDirect }) => isDirect)?.channelId,
      upload: async (channelId, text) =>
        (await upload(this.cluster.nodes[0], channelId, Buffer.from(text), { headers: person.session })).fileId,
    };
    return person;
  }
}
