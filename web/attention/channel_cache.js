// Keeps what was loaded from channels until they change. A busy channel is loaded again only after a pause.

const PAUSE_MS = 15000;

/** @template Value */
export class ChannelCache {
  /** @type {Map<string, {state: string, renewedMs: number, values: Map<string, Value>}>} */
  #channels = new Map();

  /**
   * @param {string} channelId
   * @param {string} state changes when the channel does
   * @param {string} key
   * @param {() => Value} load
   * @returns {{value: Value, isStale: boolean}} a stale value is worth asking for again
   */
  get(channelId, state, key, load) {
    let kept = this.#channels.get(channelId);
    if (!kept || (kept.state !== state && Math.abs(Date.now() - kept.renewedMs) >= PAUSE_MS)) {
      kept = { state, renewedMs: kept ? Date.now() : -Infinity, values: new Map() };
      this.#channels.set(channelId, kept);
    }
    const value = kept.values.get(key) ?? load();
    kept.values.set(key, value);
    return { value, isStale: kept.state !== state };
  }

  /** @param {(channelId: string) => boolean} isGone */
  forget(isGone) {
    for (const channelId of this.#channels.keys()) if (isGone(channelId)) this.#channels.delete(channelId);
  }
}
