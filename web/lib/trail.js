// Numbers this visit's entries in the browser's history, so that the web UI's own ways back can return to one instead
// of adding another. The numbers are in `history.state`, which survives a reload.
//
// An entry may be followed by its guard: a copy that catches one Back, for back_step.js. To the rest of the page the two
// are one entry. A guard that is no longer needed stays, and is skipped: going back to remove it would race with
// whatever the user opens next.

const STEPS_MAX = 40; // browsers keep about 50 entries
const RETURN_MS = 2000; // going to an entry that the browser has dropped does nothing

const { history, location } = window;
/** @returns {number | undefined} */
const position = () => /** @type {any} */ (window).navigation?.currentEntry?.index;

/** @type {{depth: number, from?: string, isGuard?: boolean}} `from`: the address of the previous entry */
let entry = { depth: 0 };
const look = () => ({ hash: location.hash, href: location.href, state: history.state, position: position() });
let seen = look();
let catchBack = () => false;
/** @type {{depth: number, address: string, timer: number} | undefined} */
let goal;

function stamp() {
  entry = history.state?.trail ?? entry;
  if (!history.state?.trail) history.replaceState({ ...history.state, trail: entry }, '');
  seen = look();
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

/** @param {() => boolean} onBack returns whether it has used the Back; otherwise that goes on to the previous entry */
export function guardEntry(onBack) {
  catchBack = onBack;
  if (entry.isGuard || goal) return;
  history.pushState({ ...history.state, trail: { ...entry, depth: entry.depth + 1, isGuard: true } }, '');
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
  if (entry.from?.replace(/\/\d+$/, '') === location.hash)
    returnTo(entry.depth - (entry.isGuard ? 2 : 1), location.hash || '#');
}

window.addEventListener('popstate', (event) => {
  const left = { ...entry, ...seen };
  const isNew = !history.state?.trail; // a link has made it
  const steps = seen.position === undefined ? Number(location.hash !== seen.hash) : Number(position()) - seen.position;
  if (isNew && steps !== 0) entry = { depth: Math.max(0, entry.depth + steps), from: seen.hash };
  stamp();
  const reached = goal;
  clearTimeout(goal?.timer);
  goal = undefined;
  if (isNew) return;
  if (reached) {
    if (entry.depth > reached.depth) returnTo(reached.depth, reached.address);
    else if (reached.address !== (location.hash || '#')) replaceAddress(reached.address);
  } else if (left.isGuard && entry.depth === left.depth - 1) {
    event.stopImmediatePropagation(); // the page would scroll to the message that the address names
    replaceAddress(left.href, left.state);
    if (!catchBack()) history.back();
  } else if (entry.isGuard && entry.depth === left.depth + 1 && location.href === left.href) {
    event.stopImmediatePropagation();
    history.forward();
  }
});
stamp();
