// Notices a frozen node, and keeps the list of members current. Both are done with Discover.
//
// Patience is counted in ticks, not in time. A throttled tab or a blocked event loop then delays the verdict, and
// cannot cause a wrong one: frames that have arrived are handled between two ticks.

const TICK_MS = 250;
const DISCOVER_EVERY_MS = 10000;
const WITNESS_TICKS = 3;
const VERDICT_TICKS = 9;
const SMALL_UNITS = 16 * 1024; // of requests; more may hold up a probe on a slow link
const STABLE_MS = 10000;

export class Watchdog {
  #client;
  #link;
  #platform;
  #greet;
  #timer;
  #heard = 0;
  #ticks = 0; // of silence since a probe
  #isProbing = false;
  #isVouchedFor = false; // the node has answered on another connection during this silence
  #strikes = 0; // connections in a row that were left
  #openedAt = 0;
  #discoveredAt = 0;

  /**
   * @param {import('../../../web/raftogram.js').Client} client
   * @param {import('./client.js').Link} link
   * @param {import('./client.js').Platform} platform
   * @param {import('./greeting.js').Greet} greet
   */
  constructor(client, link, platform, greet) {
    this.#client = client;
    this.#link = link;
    this.#platform = platform;
    this.#greet = greet;
    this.#timer = setInterval(() => this.#tick(), TICK_MS);
    client.on('hello', () => {
      this.#openedAt = this.#discoveredAt = performance.now();
    });
  }

  close() {
    clearInterval(this.#timer);
  }

  #tick() {
    if (this.#client.state !== 'open') return;
    if (this.#link.lastHeard() !== this.#heard) {
      this.#heard = this.#link.lastHeard();
      this.#ticks = 0;
      this.#isVouchedFor = false;
    }
    if (!this.#isProbing) {
      if (this.#isProbeDue()) this.#probe();
      return;
    }
    this.#ticks += 1;
    if (this.#ticks === WITNESS_TICKS) this.#askWitness();
    // On a link that is too slow even for the witness, patience grows until a large frame gets through.
    if (this.#ticks < VERDICT_TICKS * Math.max(1, this.#strikes) || this.#isVouchedFor) return;
    this.#strikes += 1;
    this.#link.leave();
  }

  // A hidden page costs the node nothing until it makes a call. The core still expects heartbeats.
  #isProbeDue() {
    if (/** @type {any} */ (globalThis).document?.hidden && this.#link.pendingUnits() === 0) return false;
    const now = performance.now();
    return (
      now - this.#discoveredAt >= DISCOVER_EVERY_MS ||
      (this.#link.isBusy() && now - this.#heard >= this.#platform.probeAfterMs)
    );
  }

  async #probe() {
    this.#isProbing = true;
    this.#ticks = 0;
    // An error is a sign of life too.
    const found = await this.#client.call('Discover', {}, { retry: false }).catch(() => null);
    this.#isProbing = false;
    this.#discoveredAt = performance.now();
    if (this.#client.state !== 'open') return;
    if (this.#discoveredAt - this.#openedAt >= STABLE_MS) this.#strikes = 0;
    if (found?.nodes?.length) this.#link.learn(found?.nodes, found?.clusterId);
  }

  // The probe or its response may be stuck behind a large frame. A second connection is not.
  async #askWitness() {
    if (this.#platform.seesProgress && this.#link.pendingUnits() <= SMALL_UNITS) return;
    const heard = this.#heard;
    const hello = await this.#greet(this.#client.url);
    // A load balancer may have chosen another node.
    if (hello && hello.nodeId === this.#client.hello?.nodeId && heard === this.#heard) this.#isVouchedFor = true;
  }
}
