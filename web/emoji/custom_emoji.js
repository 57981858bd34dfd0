// The part for custom emoji: it defines their element, and serves the picker and the completion.
import { onDemand } from '../lib/on_demand.js';
import { session } from '../store/state.js';
import { canAsk, matches, queryOf, seek } from './known_emoji.js';
import { defineShortCode } from './short_code.js';

export { known } from './known_emoji.js';

const TYPING_PAUSE_MS = 150;
const FRESH_MS = 5000;

const withManager = onDemand(() => import('./emoji_manager.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

defineShortCode();

export const openManager = () => withManager(({ manageEmoji }) => manageEmoji());

/** Finds names at once among the known ones, and after a pause in the typing asks the cluster for more. */
export class Finder {
  #last = { key: '', atMs: 0, timer: 0 };
  #hasResponse = false;
  #onMore;

  /** @param {() => void} onMore */
  constructor(onMore) {
    this.#onMore = onMore;
  }

  get mayManage() {
    return this.#hasResponse && !session.identity?.isGuest;
  }

  /** @type {(typed: string, limit: number) => string[]} With their colons. */
  find(typed, limit) {
    const query = queryOf(typed);
    const key = `${limit} ${query}`;
    if (canAsk() && (key !== this.#last.key || performance.now() - this.#last.atMs > FRESH_MS)) {
      clearTimeout(this.#last.timer);
      const last = { key, atMs: Infinity, timer: 0 };
      this.#last = last;
      last.timer = window.setTimeout(
        async () => {
          if (await seek(query, limit)) this.#hasResponse = true;
          last.atMs = performance.now();
          this.#onMore();
        },
        query === '' ? 0 : TYPING_PAUSE_MS,
      );
    }
    return matches(query)
      .slice(0, limit)
      .map((name) => `:${name}:`);
  }
}
