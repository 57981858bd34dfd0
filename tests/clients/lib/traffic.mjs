// A client that sends to its own channel without a pause, and reads it with a subscription and both kinds of consumer.
import assert from 'node:assert/strict';
import { Hopeless, until } from '../../integration/lib/cluster.mjs';
import { always } from '../../integration/lib/faults.mjs';
import { numbered, sequences } from './scene.mjs';

const SENDS_AT_ONCE = 20;

export class Traffic {
  results = [];
  #isStopping = false;

  /** `options` are those of `Scene.connect()`. */
  static async start(scene, driver, route, options) {
    const traffic = new Traffic();
    // A guest can read only this channel. A name has one mark, so the second consumer is another subject.
    const connect = () => scene.connect(driver, { role: 'guest', ...options });
    const [client, other] = [await connect(), await connect()];
    const channel = await scene.privateChannel(client.subject, other.subject);
    Object.assign(traffic, { scene, client, channel, name: `${driver.name}, ${route}` });
    traffic.subscription = client.start('subscribe', { channel, after: 0 });
    traffic.readers = [traffic.subscription, client.start('consume', { channel }), other.start('consume')];
    traffic.sending = traffic.#send().catch((error) => {
      traffic.failure = error;
    });
    await traffic.progress();
    return traffic;
  }

  async #send() {
    while (!this.#isStopping) {
      const results = await this.client.sendAll(this.channel, numbered(SENDS_AT_ONCE, this.results.length + 1));
      assert.deepEqual(
        results.filter(({ error }) => error),
        [],
      );
      this.results.push(...results);
      await this.#read(this.subscription, this.results.length);
    }
  }

  #read(reader, count) {
    return reader.until(`message ${count} in ${reader.op}`, () => reader.events.at(-1)?.message.sequence >= count);
  }

  /** Waits until messages that are sent from now on have been acknowledged and have reached every reader. */
  async progress() {
    const count = this.results.length + 2 * SENDS_AT_ONCE;
    await until('more acknowledged sends', () => {
      if (this.failure) throw new Hopeless(this.failure.message);
      return this.results.length >= count;
    });
    for (const reader of this.readers) await this.#read(reader, count);
  }

  stop() {
    this.#isStopping = true;
    return this.sending;
  }

  /** Stops, and checks that every message was acknowledged, stored and read once, in order. */
  async verify() {
    await this.stop();
    assert.ifError(this.failure);
    const count = this.results.length;
    for (const reader of this.readers) await this.#read(reader, count);
    const stored = await this.scene.stored(this.channel);
    always(() => {
      assert.deepEqual(
        this.results.map(({ sequence }) => sequence),
        sequences(count),
        `${this.name}: acknowledged`,
      );
      assert.deepEqual(stored, numbered(count), `${this.name}: stored`);
      for (const reader of this.readers) assert.deepEqual(reader.texts, stored, `${this.name}: ${reader.op}`);
    });
  }
}
