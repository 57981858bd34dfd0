// Limits how often a reload runs that the user has not asked for.

const PAUSE_MS = 1000;

/** @type {(task: () => unknown, pauseMs?: () => number) => () => void} Runs it at once, or after the pause if it has just run. */
export function paced(task, pauseMs = () => PAUSE_MS) {
  let calls = 0;
  return async function run() {
    if ((calls += 1) > 1) return;
    await task();
    setTimeout(() => {
      const isDue = calls > 1;
      calls = 0;
      if (isDue) run();
    }, pauseMs());
  };
}
