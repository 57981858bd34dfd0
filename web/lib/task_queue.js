// Runs tasks in order, a limited number at once. A browser has only six connections to a host.

export class TaskQueue {
  #free;
  /** @type {Set<() => void>} */
  #waiting = new Set();

  /** @param {number} runningMax */
  constructor(runningMax) {
    this.#free = runningMax;
  }

  /**
   * @template Result
   * @param {AbortSignal} signal takes a waiting task out of the queue
   * @param {() => Promise<Result>} task
   */
  async run(signal, task) {
    if (this.#free > 0) this.#free -= 1;
    else await this.#turn(signal);
    try {
      return await task();
    } finally {
      const [next] = this.#waiting;
      if (this.#waiting.delete(next)) next();
      else this.#free += 1;
    }
  }

  /**
   * @param {AbortSignal} signal
   * @returns {Promise<void>}
   */
  #turn(signal) {
    return new Promise((start, reject) => {
      this.#waiting.add(start);
      signal.addEventListener('abort', () => {
        if (this.#waiting.delete(start)) reject(signal.reason);
      });
    });
  }
}
