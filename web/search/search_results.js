// The hits of one search, a page at a time.
import { forgetHiddenFiles } from '../files/attachments.js';
import { make, setText } from '../lib/dom.js';
import { explain } from '../lib/format.js';
import { catalog } from '../markup/emoji.js';
import { hitElement } from './search_hit.js';
import { phrasesOf } from './search_marks.js';
import { HITS_MAX, mentionQueries, searchAll } from './search_mentions.js';
import { revealMatch } from './search_reveal.js';
import { promptly, whenConnected } from '../lib/connection.js';
import { numberText, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').SearchHit} SearchHit */
/** @typedef {import('./search_mentions.js').Page} SearchPage */

const PAGE = 20;
const EMPTY_PAGES_MAX = 5; // in a row, before the user has to ask for more
const RECHECK_PAUSE_MS = 2000;
const EMOJI_CODE = /:[a-z_+][\w+-]*:/;

/** @param {SearchHit} hit */
const keyOf = ({ channelId, message }) => `${message.sequence} ${channelId}`;

/** @param {SearchHit} hit */
const timeOf = ({ message }) => Number(message.timestampUnixMs);

/** @param {any} error */
function problemOf(error) {
  if (error.reason === 'SEARCH_DISABLED') return t('Search is switched off on this server. An admin can switch it on.');
  return ['TIMEOUT', 'CONNECTION_LOST'].includes(error.reason)
    ? t('The search failed: no answer came.')
    : sentences(t('The search failed.'), explain(error));
}

export class SearchResults {
  #client;
  #channels;
  #params;
  #status;
  #closing = new AbortController();
  /** @type {Map<string, {hit: SearchHit, element: HTMLElement}>} newest first */
  #rows = new Map();
  #mentions;
  /** @type {SearchPage['next']} */
  #next;
  #total = 0; // 0: unknown
  #isPartial = false;
  #isLoading = false;
  #checked = ''; // the state of the hits' channels when they were last known to be right
  #recheckTimer = 0;
  #list = make('ol', { class: 'hits', id: 'search-hits', 'aria-label': t('Results') });
  #more = make('button', { type: 'button', class: 'button', id: 'search-more', 'data-repeats': '', hidden: '' });
  /** @type {HTMLElement} */
  element = make('div', {}, this.#list, this.#more);

  /**
   * @param {import('../raftogram.js').SearchParams} params
   * @param {HTMLElement} status
   * @param {import('./search_controls.js').Parts} parts
   */
  constructor(params, status, { client, channels }) {
    this.#client = client;
    this.#channels = channels;
    this.#params = params;
    this.#status = status;
    this.#mentions = mentionQueries(params.query ?? '');
    this.#more.addEventListener('click', () => this.#load());
    this.#load();
  }

  close() {
    this.#closing.abort();
    clearTimeout(this.#recheckTimer);
    this.element.remove();
    if (this.element.querySelector('image-box')) forgetHiddenFiles();
  }

  /** @param {(channelId: string) => boolean} isLost */
  forget(isLost) {
    this.#remove(({ channelId }) => isLost(channelId));
  }

  /** Hits may have been edited, deleted or purged if their channels have changed. */
  recheckSoon() {
    if (this.#recheckTimer !== 0 || this.#rows.size === 0 || this.#channelsState === this.#checked) return;
    this.#recheckTimer = setTimeout(async () => {
      await this.#recheck();
      this.#recheckTimer = 0;
      if (!this.#closing.signal.aborted && this.element.offsetParent) this.recheckSoon();
    }, RECHECK_PAUSE_MS);
  }

  /** Nothing was checked while the panel was closed, so the hits stay hidden until they are. */
  async recheckNow() {
    // The state of a channel that is not listed does not follow its messages.
    const isWatched = this.#channelIds.every((channelId) => this.#channels.isListed(channelId));
    if (isWatched && (this.#rows.size === 0 || this.#channelsState === this.#checked)) return;
    this.#list.classList.add('is-unchecked');
    await this.#recheck();
    this.#list.classList.remove('is-unchecked');
    this.recheckSoon();
  }

  get #channelIds() {
    return [...new Set([...this.#rows.values()].map(({ hit }) => hit.channelId))];
  }

  get #channelsState() {
    return this.#channels.stateOf(this.#channelIds);
  }

  /**
   * @param {object} params
   * @param {SearchPage['next']} [next]
   * @returns {Promise<SearchPage>}
   */
  async #search(params, next) {
    const { signal } = this.#closing;
    const search = (/** @type {object} */ more) =>
      this.#client.call('SearchMessages', { ...this.#params, ...params, ...more }, { retry: true, signal });
    const found = await searchAll(search, this.#mentions, next);
    if (found.hits.some((/** @type {SearchHit} */ { text }) => EMOJI_CODE.test(text)))
      await promptly(() => catalog.load());
    signal.throwIfAborted();
    return found;
  }

  /** @param {SearchPage} found */
  #phrasesIn({ matchedForms = '' }) {
    return [...phrasesOf(this.#params.query), ...phrasesOf(matchedForms)];
  }

  async #load() {
    if (this.#isLoading) return;
    this.#isLoading = true;
    setText(this.#status, t('Searching…'));
    const count = this.#rows.size;
    // A message may change while its hit is on the way.
    const before = new Map(
      this.#channels.sorted.map(({ channelId }) => [channelId, this.#channels.stateOf([channelId])]),
    );
    try {
      for (let pages = 1; pages <= EMPTY_PAGES_MAX; pages += 1) {
        const found = await whenConnected(this.#status, () =>
          this.#search({ limit: PAGE, withCount: !this.#next }, this.#next),
        );
        // Another of the searches may have many more pages without a hit.
        if (pages === EMPTY_PAGES_MAX) found.hits.push(...(found.next?.held.splice(0) ?? []));
        await this.#channels.learn(found.hits.map(({ channelId }) => channelId));
        this.#closing.signal.throwIfAborted();
        this.#append(found);
        if (this.#rows.size > count || !this.#next) break;
      }
      if (count === 0) this.#checked = this.#channelIds.map((channelId) => before.get(channelId)).join();
      this.recheckSoon();
      if (document.activeElement === this.#more)
        (this.#list.children[count] ?? this.#list.lastChild)?.firstChild.focus();
      this.#describe();
    } catch (/** @type {any} */ error) {
      if (this.#closing.signal.aborted) return;
      setText(this.#status, problemOf(error));
      setText(this.#more, t('Try again'));
      this.#more.hidden = error.reason === 'SEARCH_DISABLED';
    } finally {
      this.#isLoading = false;
    }
  }

  /** @param {SearchPage} found */
  #append(found) {
    const phrases = this.#phrasesIn(found);
    this.#next = found.next;
    if (found.count && !found.isPartial) this.#total = found.count;
    this.#isPartial ||= found.isPartial;
    for (const hit of found.hits) {
      if (this.#rows.has(keyOf(hit))) continue; // as words, and as a mention
      const element = hitElement(hit, phrases, this.#channels, { showsPictures: true });
      element.firstElementChild?.addEventListener('click', () => revealMatch(hit, phrases));
      this.#rows.set(keyOf(hit), { hit, element });
      const older = [...this.#rows.values()].filter((row) => timeOf(row.hit) < timeOf(hit)); // released early
      this.#list.insertBefore(element, older.sort((a, b) => timeOf(b.hit) - timeOf(a.hit))[0]?.element ?? null);
    }
  }

  get #countText() {
    const count = this.#rows.size;
    const hasMore = this.#next !== undefined;
    if (count === 0) return hasMore || this.#isPartial ? t('No messages found so far.') : t('No messages found.');
    if (hasMore && this.#total > HITS_MAX) return t('{count}+ messages.', { count: numberText(HITS_MAX) });
    if (hasMore && this.#total <= count)
      return tn('The newest {count} message.', 'The newest {count} messages.', count);
    return tn('{count} message.', '{count} messages.', hasMore ? this.#total : count);
  }

  #describe() {
    const count = this.#rows.size;
    const hasMore = this.#next !== undefined;
    setText(
      this.#status,
      sentences(
        this.#countText,
        this.#isPartial ? t('Some may be missing: the server is still indexing, or the search took too long.') : '',
        hasMore && count >= HITS_MAX ? t('To see older ones, add a word or a date.') : '',
      ),
    );
    setText(this.#more, t('Show more'));
    this.#more.hidden = !hasMore || count >= HITS_MAX;
  }

  // Searches the same span of time again. It adds no hits, which would move the list under the pointer.
  async #recheck() {
    this.#remove(({ channelId, message }) => Number(message.sequence) < this.#channels.get(channelId)?.firstSequence);
    const state = this.#channelsState;
    const shown = new Set([...this.#rows.values()].map(({ hit }) => hit));
    if (shown.size === 0) return;
    const times = [...shown].map(timeOf);
    const span = { afterUnixMs: Math.min(...times) - 1, beforeUnixMs: Math.max(...times) + 1, limit: 2 * HITS_MAX };
    const found = await this.#search(span).catch(() => null);
    if (!found || found.isPartial) return;
    const current = new Map(found.hits.map((hit) => [keyOf(hit), hit]));
    const coveredMs = found.next ? Math.min(...found.hits.map(timeOf)) : 0;
    this.#remove((hit) => shown.has(hit) && !current.has(keyOf(hit)) && timeOf(hit) > coveredMs);
    const reworded = found.hits.filter((hit) => {
      const before = this.#rows.get(keyOf(hit))?.hit;
      return (
        before &&
        (hit.text !== before.text ||
          hit.editorId !== before.editorId ||
          JSON.stringify(hit.message.buttons) !== JSON.stringify(before.message.buttons))
      );
    });
    this.#checked = state;
    for (const hit of reworded) {
      const row = this.#rows.get(keyOf(hit));
      if (!row) continue;
      row.hit = hit;
      const [link, ...buttons] = hitElement(hit, this.#phrasesIn(found), this.#channels, {
        showsPictures: true,
      }).children;
      row.element.firstElementChild?.replaceChildren(...link.childNodes);
      row.element.querySelector('.bot-buttons')?.remove();
      row.element.append(...buttons);
    }
  }

  /** @param {(hit: SearchHit) => boolean} isGone */
  #remove(isGone) {
    const gone = [...this.#rows].filter(([, { hit }]) => isGone(hit));
    for (const [key, { element }] of gone) {
      if (element.contains(document.activeElement)) this.element.parentElement?.focus();
      element.remove();
      this.#rows.delete(key);
    }
    if (gone.some(([, { element }]) => element.querySelector('image-box'))) forgetHiddenFiles();
    if (this.#total <= HITS_MAX) this.#total -= gone.length;
    if (gone.length > 0) this.#describe();
  }
}
