// Chooses the direct messages that the sidebar shows.

/** @typedef {{channelId: string, lastSequence: number, lastUnixMs?: number}} Direct */

const SHOWN_MIN = 5; // however old they are
const SHOWN_MAX = 15; // beside those that are unread or were opened
const RECENT_MS = 30 * 86_400_000;

export class RecentDirects {
  #memory;
  /** @type {Set<string>} what the user had reason to look at stays until the page is loaded again */
  #kept = new Set();

  /** @param {Pick<typeof import('../lib/memory.js').memory, 'draftIn' | 'workIn'>} memory */
  constructor(memory) {
    this.#memory = memory;
  }

  /**
   * @template {Direct} Channel
   * @param {Channel[]} directs
   * @param {(channel: Channel) => boolean} isNeeded
   * @returns {Channel[]} in the same order
   */
  choose(directs, isNeeded) {
    for (const channel of directs) if (isNeeded(channel)) this.#kept.add(channel.channelId);
    if (directs.length <= SHOWN_MIN) return directs;
    const recent = this.#rank(directs);
    return directs.filter(({ channelId }) => this.#kept.has(channelId) || recent.has(channelId));
  }

  /** @param {Direct[]} directs */
  #rank(directs) {
    const since = Date.now() - RECENT_MS;
    const latest = directs
      .map(({ channelId, lastUnixMs }) => ({ channelId, unixMs: lastUnixMs ?? 0 }))
      .sort((a, b) => b.unixMs - a.unixMs)
      .slice(0, SHOWN_MAX)
      .filter(({ unixMs }, i) => i < SHOWN_MIN || unixMs >= since);
    const drafted = directs.filter(
      ({ channelId }) => this.#memory.draftIn(channelId) || this.#memory.workIn(channelId),
    );
    return new Set([...latest, ...drafted].map(({ channelId }) => channelId));
  }
}
