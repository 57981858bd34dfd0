// The "rest" is what WatchChannels does not announce, such as accounts and preferences. A new connection loads it again,
// unless the watch has resumed and knows that none of it has changed.

/** @type {(() => unknown)[]} */
const loaders = [];

/** @param {() => unknown} load is called on each connection that has to load the rest */
export const onRestDue = (load) => loaders.push(load);

export function loadRest() {
  for (const load of loaders) queueMicrotask(load);
}
