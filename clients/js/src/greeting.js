// Tries a node on a connection of its own, without disturbing the client's.

const GREETING_WAIT_MS = 3000;
const CLOSE_NORMAL = 1000;

/** @typedef {(url: string) => Promise<Record<string, unknown> | null>} Greet resolves to the node's hello, if any */

/**
 * @param {any} WebSocket
 * @param {AbortSignal} signal
 * @returns {Greet}
 */
export const greeterWith = (WebSocket, signal) => async (url) => {
  let socket;
  let timer;
  let giveUp = () => {};
  try {
    socket = new WebSocket(url, ['raftogram.v1.json']);
    const opened = socket;
    const { data } = await new Promise((resolve, reject) => {
      giveUp = reject;
      opened.onmessage = resolve;
      opened.onerror = opened.onclose = reject;
      timer = setTimeout(reject, GREETING_WAIT_MS);
      signal.addEventListener('abort', reject);
    });
    return JSON.parse(data).params ?? null;
  } catch {
    return null;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', giveUp);
    socket?.close(CLOSE_NORMAL);
  }
};
