// How views follow the store. They run in a microtask, in the order of their creation, so none sees half of a change
// or re-enters the code that makes it. A hidden tab has microtasks too.
import { computed, effect, untracked } from '../vendor/signals/signals.js';

export { batch, computed, signal, untracked } from '../vendor/signals/signals.js';

const ROUNDS_MAX = 100; // of views that trigger each other

/** @type {Map<number, () => void>} by the view's number */
const due = new Map();
let viewCount = 0;
/** @type {(() => void)[] | undefined} */
let scopeStops;

/** @type {(a: any, b: any) => boolean} Compares plain data, Maps and Sets by their contents. */
export function isEqual(a, b) {
  if (Object.is(a, b)) return true;
  if (!a || !b || typeof a !== 'object' || a.constructor !== b.constructor) return false;
  if (a instanceof Map || a instanceof Set) return a.size === b.size && isEqual([...a], [...b]);
  if (Array.isArray(a)) return a.length === b.length && a.every((item, i) => isEqual(item, b[i]));
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => key in b && isEqual(a[key], b[key]));
}

/** Runs the pending views now, for a caller that goes on to focus what they draw. One that throws stops no other. */
export function flush() {
  for (let round = 0; due.size > 0; round += 1) {
    if (round === ROUNDS_MAX) {
      setTimeout(flush, 1000);
      throw new Error('views keep triggering each other'); // not translated: for the console
    }
    for (const [number, run] of [...due].sort(([a], [b]) => a - b)) {
      try {
        if (due.delete(number)) untracked(run);
      } catch (error) {
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }
}

/**
 * Calls `act` whenever `select` has another result. Only what `select` reads is followed.
 * @template Value
 * @param {(previous: any) => Value} select
 * @param {(value: Value, previous: Value | undefined) => unknown} act
 * @param {Value} [value] the result that needs no call at first
 * @returns {() => void} stops it
 */
export function watch(select, act, value) {
  viewCount += 1;
  const number = viewCount;
  let dispose = () => {};
  const schedule = () => {
    if (due.size === 0) queueMicrotask(flush);
    due.set(number, run);
  };
  function run() {
    const previous = value;
    let step = () => {
      step = schedule;
      try {
        value = select(previous);
      } catch (error) {
        queueMicrotask(() => {
          throw error;
        }); // a throwing effect would never run again
      }
    };
    dispose();
    dispose = effect(() => step());
    if (!isEqual(value, previous)) act(/** @type {Value} */ (value), previous);
  }
  const stop = () => {
    dispose();
    due.delete(number);
  };
  schedule();
  scopeStops?.push(stop);
  return stop;
}

/** @type {(select: () => unknown, act: () => unknown) => () => void} As watch(), but not for the present result. */
export const afterChange = (select, act) => watch(select, () => act(), untracked(select));

/** @param {() => unknown} draw runs once, and again whenever something that it has read changes */
export const follow = (draw) =>
  watch(
    () => {
      draw();
    },
    () => {},
  );

/** @type {<Value>(compute: () => Value) => {value: Value}} A computed value whose readers ignore an equal result. */
export function derive(compute) {
  /** @type {any} */
  let kept;
  return computed(() => {
    const next = compute();
    if (!isEqual(kept, next)) kept = next;
    return kept;
  });
}

/** @type {<Built>(build: () => Built) => Built & {stop: () => void}} `stop` ends all views that `build` has created. */
export function scope(build) {
  const [outer, stops] = [scopeStops, /** @type {(() => void)[]} */ ([])];
  scopeStops = stops;
  try {
    return { ...untracked(build), stop: () => stops.forEach((stop) => stop()) };
  } finally {
    scopeStops = outer;
  }
}
