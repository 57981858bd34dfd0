// Whether the cluster has been out of reach for long enough to say so. The event `change` reports each change.

class Outage extends EventTarget {
  isOn = false;
  #next = new AbortController();

  /** Aborts when the next outage begins. */
  get signal() {
    return this.#next.signal;
  }

  /** @param {boolean} isOn */
  set(isOn) {
    if (isOn === this.isOn) return;
    this.isOn = isOn;
    if (isOn) {
      this.#next.abort();
      this.#next = new AbortController();
    }
    this.dispatchEvent(new Event('change'));
  }
}

export const outage = new Outage();
