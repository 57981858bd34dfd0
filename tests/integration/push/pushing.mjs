// A team whose cluster pushes to a service on loopback.
import assert from 'node:assert/strict';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';
import { PushService } from '../lib/push_service.mjs';

const ROLES = `    person: {channels: {"*": [read, send, create, manage]}, conversations: [create]}
    backend: {conversations: [create, access]}
    bridge: {channels: {"*": [read, send_as]}}
    guest: {channels: {"open*": [read, send]}}
`;

export class Pushing {
  #count = 0;

  /**
   * @param {number} size
   * @param {(cluster: import('../lib/cluster.mjs').Cluster) => void} [prepare] runs before the nodes start
   * @param {string} [more] further sections of the configuration
   */
  static async start(size, prepare, more = '') {
    const pushing = new Pushing();
    pushing.service = await PushService.start();
    pushing.settings = pushing.service.settings({ delay: '100ms' });
    pushing.team = await Team.create({
      size,
      auth: ROLES,
      extra: () => `push: ${JSON.stringify(pushing.settings)}\n${more}`,
    });
    prepare?.(pushing.team.cluster);
    await pushing.team.start();
    pushing.ann = await pushing.team.join('ann', ['person']);
    return pushing;
  }

  async destroy() {
    await this.team.destroy();
    this.service.close();
    assert.deepEqual(this.service.errors, []);
  }

  /** Changes the section `push` on these nodes, from its defaults. */
  async reload(more, nodes = this.team.cluster.running) {
    this.settings = this.service.settings({ delay: '100ms', ...more });
    this.team.cluster.writeConfigs();
    await Promise.all(
      nodes.map(({ process }) => {
        const count = process.events('reloaded').length;
        process.signal('SIGHUP');
        return until('the reload', () => process.events('reloaded').length > count);
      }),
    );
  }

  /** A new account with one device. */
  async person(id, { roles = ['person'], service = this.service } = {}) {
    const session = await this.team.join(id, roles);
    const person = { id, session, call: (method, request) => this.team.call(session, method, request) };
    person.device = await this.device(session, service);
    return person;
  }

  async device(session, service = this.service) {
    const device = service.subscribe();
    await this.team.call(session, 'RegisterPush', device.subscription);
    return device;
  }

  /** A new public channel of ann's, which the people join. */
  async channel(...people) {
    const channelId = `open${this.#count++}`;
    await this.team.call(this.ann, 'CreateChannel', { channelId });
    for (const person of people) await person.call('JoinChannel', { channelId });
    return channelId;
  }

  /** Resolves to the sequence. */
  async send(channelId, text, more = {}, caller = this.ann) {
    return (await this.team.call(caller, 'SendMessage', { channelId, payload: Buffer.from(text), ...more })).sequence;
  }

  /**
   * Mentions a person and waits for that on a device: earlier messages have then had their turn. Resolves to the
   * bodies that the device has got since the last call, without this one.
   */
  async settle({ id, device }) {
    const channelId = await this.channel();
    await this.send(channelId, `@${id}`);
    await until(`the mention of ${id}`, () => device.pushes.some(({ json }) => json.channelId === channelId));
    return device.pushes
      .splice(0)
      .filter(({ json }) => json.channelId !== channelId)
      .map(({ json }) => json.body);
  }

  async metric(name) {
    const { text } = await exchange(this.team.cluster.knownLeader, '/metrics', { headers: this.team.operator });
    return valueOf(parseMetrics(text), `raftogram_${name}`);
  }
}
