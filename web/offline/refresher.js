// Keeps the tails current in the background, and fetches those of unread conversations.
import { memory } from '../lib/memory.js';
import { slices, tab } from '../store/state.js';
import { allOf, firstOf, lastOf, withoutOrphans } from './tail.js';
import { OPENED_MAX, UNREAD_MAX } from './tails.js';
import { sleep } from '../client/timing.js';

const TAILS_MAX = OPENED_MAX + UNREAD_MAX;
const PAUSE_MS = 2000; // between two passes
const READ_COST_MS = 3000; // changes are followed at this rate, after a burst of TAILS_MAX

/** @param {string} channelId */
const listedLastOf = (channelId) => slices.counts.get(channelId)?.lastSequence ?? 0;

/** The most urgent first. */
function unreadIds() {
  const unread = [...slices.counts].filter(
    ([channelId, counts]) => counts.mentions > 0 || (counts.unread > 0 && !memory.isMuted(channelId)),
  );
  return unread.sort(([, a], [, b]) => Math.sign(b.mentions) - Math.sign(a.mentions)).map(([channelId]) => channelId);
}

/**
 * What the sidebar shows that a tail lacks, or should no longer have. Empty if there is nothing.
 * @param {string} channelId
 * @param {import('./tail.js').Tail | undefined} tail
 */
function lagOf(channelId, tail) {
  const { firstSequence, lastSequence } = { ...slices.channels.get(channelId), ...slices.counts.get(channelId) };
  const roots =
    tail?.threads.filter(({ root, pages }) => root < firstOf(tail) && pages.length === 0).map(({ root }) => root) ?? [];
  const hasTrimmed =
    tail && (firstSequence > Number(allOf(tail)[0]?.sequence) || withoutOrphans(tail, firstSequence) !== tail);
  const isBehind = !tail || lastSequence > lastOf(tail) || hasTrimmed || tail.presumedUpTo || roots.length > 0;
  return isBehind ? `${firstSequence} ${lastSequence} ${roots} ${tail?.presumedUpTo}` : '';
}

export class Refresher {
  #tails;
  #vault;
  #onPass;
  /** @type {Map<string, {lag: string, atMs: number}>} the last read of each since recheck() */
  #reads = new Map();
  #isRunning = false;
  #isDue = false;
  #hasPassed = false; // the first pass fetches nothing new: the first screen is still loading
  #paidUntilMs = -Infinity;

  /**
   * @param {import('./tails.js').Tails} tails
   * @param {import('./vault.js').Vault} vault
   * @param {() => void} onPass called after a pass that knew all stored tails
   */
  constructor(tails, vault, onPass) {
    this.#tails = tails;
    this.#vault = vault;
    this.#onPass = onPass;
  }

  /**
   * Reads all tails again: an erasure does not show in the sidebar.
   * @param {boolean} trustsSidebar there was none, so only the channels outside it are read
   */
  recheck(trustsSidebar) {
    this.#reads = new Map([...this.#reads].filter(([channelId]) => trustsSidebar && slices.channels.has(channelId)));
    this.schedule();
  }

  async schedule() {
    this.#isDue = true;
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (this.#isDue && tab.isListed && !tab.isLocked) {
      this.#isDue = !this.#hasPassed;
      await this.#pass();
      this.#hasPassed = true;
      await sleep(PAUSE_MS);
    }
    this.#isRunning = false;
  }

  async #pass() {
    const isComplete = await this.#tails.loadOthers();
    this.#isDue ||= !isComplete && this.#vault.isOn;
    const { all } = this.#tails;
    const opened = all
      .filter(({ openedMs }) => openedMs > 0)
      .slice(0, OPENED_MAX)
      .map(({ channelId }) => channelId);
    const unread =
      isComplete && this.#hasPassed
        ? unreadIds()
            .filter((id) => !opened.includes(id))
            .slice(0, UNREAD_MAX)
        : [];
    const wanted = [...new Set([...opened, ...unread, ...all.map(({ channelId }) => channelId)])].slice(0, TAILS_MAX);
    this.#tails.drop((channelId) => !wanted.includes(channelId) && channelId !== this.#tails.shown?.channelId);
    for (const channelId of this.#reads.keys()) if (!wanted.includes(channelId)) this.#reads.delete(channelId);
    if (tab.isListed && !tab.isLocked) await this.#confirmUnchanged();
    // What the sidebar lacks is probably lost, and goes first.
    const rank = (/** @type {string} */ channelId) =>
      this.#reads.get(channelId)?.atMs ?? Number(slices.channels.has(channelId));
    for (const channelId of wanted.sort((a, b) => rank(a) - rank(b))) {
      if (!tab.isListed || tab.isLocked) return;
      if (unread.includes(channelId) || this.#tails.get(channelId))
        await this.#refresh(channelId).catch(() => {
          this.#isDue = true;
        });
    }
    if (isComplete) this.#onPass();
  }

  async #confirmUnchanged() {
    const reads = this.#reads;
    const unchecked = this.#tails.all.filter((tail) => !reads.has(tail.channelId) && !lagOf(tail.channelId, tail));
    const confirmed = await this.#tails.confirm(
      unchecked.map((tail) => ({ tail, listedLast: listedLastOf(tail.channelId) })),
    );
    for (const channelId of confirmed) reads.set(channelId, { lag: '', atMs: performance.now() });
  }

  /** @param {string} channelId */
  async #refresh(channelId) {
    const [reads, tail] = [this.#reads, this.#tails.get(channelId)];
    const lag = lagOf(channelId, tail);
    const isUnchecked = tail && !reads.has(channelId);
    if (!isUnchecked && (!lag || lag === reads.get(channelId)?.lag || document.hidden)) return;
    if (this.#tails.isReading(channelId) || !(isUnchecked || this.#pay())) {
      this.#isDue = true;
      return;
    }
    await this.#tails.read(channelId, listedLastOf(channelId), false);
    reads.set(channelId, { lag, atMs: performance.now() });
  }

  #pay() {
    const now = performance.now();
    if (this.#paidUntilMs > now) return false;
    this.#paidUntilMs = Math.max(this.#paidUntilMs, now - TAILS_MAX * READ_COST_MS) + READ_COST_MS;
    return true;
  }
}
