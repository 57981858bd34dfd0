// Remembers which messages have sounded in this browser, so that a tab and push never both sound for one. The record
// outlives the tab. This is a module to the tabs and a classic script to the service worker, so it cannot export.

/**
 * A notification of one message. It may stand for a `range` of the channel's messages too, except those of threads.
 * @typedef {{channelId: string, sequence: number, isThreadOnly?: boolean, range?: {first: number, last: number}, tag: string}} Sound
 */

/**
 * Records a notification, unless one has sounded for its message. Returns the tag of that one, or ''.
 * @param {Sound} sound
 * @returns {Promise<string>}
 */
async function claimSound(sound) {
  const KEY = 'push/sounded';
  const KEPT_MS = 24 * 3600000; // nothing older is pushed
  const SOUNDS_MAX = 200;
  return navigator.locks
    .request('raftogram.sounded', async () => {
      const cache = await caches.open('raftogram'); // which a logout erases
      /** @type {(Sound & {atMs: number})[]} */
      const stored = (await (await cache.match(KEY))?.json()) ?? [];
      const sounds = stored.filter(({ atMs }) => atMs > Date.now() - KEPT_MS);
      const earlier = sounds.find(
        ({ channelId, sequence, range }) =>
          channelId === sound.channelId &&
          (sequence === sound.sequence ||
            (range && !sound.isThreadOnly && range.first <= sound.sequence && sound.sequence <= range.last)),
      );
      if (!earlier)
        await cache.put(
          KEY,
          new Response(JSON.stringify([{ ...sound, atMs: Date.now() }, ...sounds].slice(0, SOUNDS_MAX))),
        );
      return earlier?.tag ?? '';
    })
    .catch(() => ''); // without storage, twice is better than never
}

Object.assign(globalThis, { claimSound });
