// Numbers this visit's entries in the browser's history, so that the web UI's own ways back can return to one instead
// of adding another. The numbers are in `history.state`, which survives a reload.

const STEPS_MAX = 40; // browsers keep about 50 entries
const RETURN_MS = 2000; // going to an entry that the browser has dropped does nothing

const { history, location } = window;
/** @returns {number | undefined} */
const position = () => /** @type {any} */ (window).navigation?.currentEntry?.index;

/** @type {{depth: number, from?: string}} `from`: the address of the previous entry */
let entry = { depth: 0 };
let seen = { hash: location.hash, position: position() };
/** @type {{depth: number, address: string, timer: number} | undefined} */
let goal;

function stamp() {
  entry = history.state?.trail ?? entry;
  if (!history.state?.trail) history.replaceState({ ...history.state, trail: entry }, '');
  seen = { hash: location.hash, position: position() };
}

/** @type {(address: string, state?: object) => void} Like replaceAddress(), it fires no event. */
export function pushAddress(address, state) {
  history.pushState({ ...state, trail: { depth: entry.depth + 1, from: location.hash } }, '', address);
  stamp();
}

/** @type {(address: string, state?: object) => void} */
export function replaceAddress(address, state) {
  history.replaceState({ ...state, trail: entry }, '', address);
  stamp();
}

/** @param {string} address replaces the present one, and is opened */
export function redirect(address) {
  replaceAddress(address);
  window.dispatchEvent(new HashChangeEvent('hashchange', { newURL: location.href }));
}

/** @type {(depth: number, address: string) => void} Returns to an entry, and opens the address there. */
export function returnTo(depth, address) {
  const steps = entry.depth - depth;
  const stay = () => {
    goal = undefined;
    entry = { depth: 0 };
    redirect(address);
  };
  if (goal) {
    Object.assign(goal, { depth, address });
  } else if (steps <= 0 || steps > Math.min(STEPS_MAX, position() ?? history.length - 1)) {
    stay();
  } else {
    goal = { depth, address, timer: window.setTimeout(stay, RETURN_MS) };
    history.go(-steps);
  }
}

/** Leaves the present entry if the previous one has the same conversation, where Back would seem to do nothing. */
export function dropRepeat() {
  if (entry.from?.replace(/\/\d+$/, '') === location.hash) returnTo(entry.depth - 1, location.hash || '#');
}

window.addEventListener('popstate', () => {
  const isNew = !history.state?.trail; // a link has made it
  const steps = seen.position === undefined ? Number(location.hash !== seen.hash) : Number(position()) - seen.position;
  if (isNew && steps !== 0) entry = { depth: Math.max(0, entry.depth + steps), from: seen.hash };
  stamp();
  const reached = goal;
  clearTimeout(goal?.timer);
  goal = undefined;
  if (!reached || isNew) return;
  if (entry.depth > reached.depth) returnTo(reached.depth, reached.address);
  else if (reached.address !== (location.hash || '#')) replaceAddress(reached.address);
});
stamp();
