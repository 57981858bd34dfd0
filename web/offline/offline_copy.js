// The offline copy: whether there may be one, when it is loaded, written and erased.
//
// The connection never waits for the storage. A tab writes only while it is connected.
import { part } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { directory } from '../people/directory.js';
import { follow, watch } from '../store/effects.js';
import { restore, session, slices, store, tab } from '../store/state.js';
import { KeptImages } from './kept_images.js';
import { parseState, stateText } from './kept_state.js';
import { isCurrent, isSharedComputer, loadLease, touchLease } from './lease.js';
import { Refresher } from './refresher.js';
import { allOf } from './tail.js';
import { Tails } from './tails.js';
import { Vault, eraseCopy } from './vault.js';
import { Visit } from './visit.js';

const SAVE_AFTER_MS = 100;
const SAVE_PAUSE_MS = 1000;
const RECHECK_MS = 15 * 60_000;
const AUTHORS_MAX = 400;

export class OfflineCopy {
  vault = new Vault(() => this.#lease?.key ?? '');
  tails;
  /** @type {Promise<boolean>} whether the store has got its kept slices */
  restored;
  #client;
  #login;
  #storedSession;
  #refresher;
  #images;
  #clusterId = memory.clusterId;
  #secret = ''; // under which this tab has written
  #isEnded = false; // the page is about to reload
  #savedText = '';
  #savedMs = -Infinity;
  #saveTimer = 0;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../accounts/login.js').Login} options.login
   * @param {() => import('../accounts/session.js').Session | null} options.storedSession
   */
  constructor({ client, login, storedSession }) {
    this.#client = client;
    this.#login = login;
    this.#storedSession = storedSession;
    this.tails = new Tails(client, this.vault);
    this.#refresher = new Refresher(this.tails, this.vault, () => this.#complete());
    this.#images = new KeptImages(this.tails, this.vault, () => this.#changed());
    if (!this.#isValid) eraseCopy();
    else touchLease(login.sessionUserId, this.#clusterId, false);
    this.restored = this.vault
      .get('state', '', { waits: true })
      .then((kept) => Boolean(kept) && restore(parseState(kept.text)));
    this.tails.onChange = () => this.#changed();
    store.observe(() => this.#changed());
    watch(
      () => tab.confirmations,
      () => this.#confirmed(),
      0,
    );
    watch(
      () => tab.isListed && !tab.isLocked,
      (isListed) => isListed && this.#recheck(tab.isResumed),
    );
    watch(
      () => tab.isLocked,
      (isLocked) => isLocked && this.tails.unload(),
    );
    watch(
      () => slices.users.values().filter((user) => user?.isErased).length,
      () => this.#recheck(),
      0,
    );
    watch(
      () => JSON.stringify(session.identity?.grants),
      () => tab.isListed && this.#recheck(),
    ); // the sidebar lacks unjoined channels
    follow(() => {
      part('sidebar-stale').hidden = !session.hasChannels || tab.isIdentified;
    });
    setInterval(() => this.#recheck(), RECHECK_MS);
    document.addEventListener('visibilitychange', () => (document.hidden ? this.#save() : this.#resumed()));
    client.on('clusterChanged', () => {
      this.#isEnded = true;
      eraseCopy();
    });
  }

  /**
   * Null without a login.
   * @param {string} channelId
   * @param {Visit['onRead']} onRead
   */
  visit(channelId, onRead) {
    if (!memory.subject) return null;
    const kept = Promise.all([this.tails.load(channelId, { waits: true }), this.restored]).then(([tail]) => {
      if (tail) directory.noteMessages(channelId, allOf(tail));
      return tail;
    });
    const listedLast = (tab.isListed && slices.counts.get(channelId)?.lastSequence) || 0;
    return new Visit(this.tails, { channelId, kept, listedLast, onRead });
  }

  get #lease() {
    return this.#isEnded ? null : loadLease(this.#login.sessionUserId, this.#clusterId);
  }

  // Of the browser's session, which a tab with a pasted token does not use.
  get #isValid() {
    const stored = this.#storedSession();
    const lease = stored && loadLease(stored.userId, this.#clusterId);
    return Boolean(
      lease && isCurrent(lease) && !isSharedComputer() && (Number(stored.expiresUnixMs) || Infinity) > Date.now(),
    );
  }

  // A node has accepted the login, which happens about once a minute.
  #confirmed() {
    const userId = this.#login.session ? this.#login.sessionUserId : '';
    const isForbidden = this.#client.hello?.forbidsOfflineCopy || isSharedComputer() || !session.identity?.subject;
    if (isForbidden) eraseCopy();
    if (isForbidden || !userId || this.#isEnded || this.vault.isBroken || !window.isSecureContext) return;
    if (this.#storedSession()?.userId !== userId) return; // another tab has logged out
    this.#clusterId = this.#client.clusterId;
    touchLease(userId, this.#clusterId, true);
    this.#changed();
  }

  // An installed app can come back after weeks without loading again.
  #resumed() {
    if (this.#lease && !this.#isValid) {
      eraseCopy();
      if (!tab.isListed) window.location.reload();
    }
    touchLease(this.#login.sessionUserId, this.#clusterId, false);
    this.#changed();
  }

  #recheck(trustsSidebar = false) {
    this.#images.forgetAttempts();
    if (memory.subject) this.#refresher.recheck(trustsSidebar);
    this.#changed();
  }

  #changed() {
    if (memory.subject)
      this.#saveTimer ||= window.setTimeout(
        () => this.#save(),
        Math.max(SAVE_AFTER_MS, this.#savedMs + SAVE_PAUSE_MS - performance.now()),
      );
  }

  get #authorIds() {
    const messages = this.tails.all.flatMap((tail) => allOf(tail).reverse()).filter(({ isFromHook }) => !isFromHook);
    return [
      ...new Set([
        memory.subject,
        ...messages.flatMap(({ authorId, mentioned }) => [authorId, ...(mentioned?.userIds ?? [])]),
      ]),
    ].slice(0, AUTHORS_MAX);
  }

  #save() {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = 0;
    this.tails.save();
    if (!tab.isListed || tab.isLocked) return;
    this.#savedMs = performance.now();
    this.#refresher.schedule();
    if (!this.vault.isOn) return;
    const secret = this.#lease?.key ?? '';
    if (this.vault.isEmptied || secret !== (this.#secret || secret)) {
      this.#savedText = '';
      this.#recheck();
    }
    this.vault.isEmptied = false;
    this.#secret = secret;
    const text = stateText(
      this.tails.all.map(({ channelId }) => channelId),
      this.#authorIds,
    );
    if (text !== this.#savedText) this.vault.put('state', '', { text });
    this.#savedText = text;
  }

  // Gets the names and images that the tails need, and removes the other images.
  async #complete() {
    for (const tail of this.tails.all) directory.noteMessages(tail.channelId, allOf(tail));
    for (const userId of this.#authorIds) directory.refresh(userId, Infinity);
    await directory.load(memory.subject, Infinity);
    if (tab.isLocked) return;
    this.#images.prune();
    this.#images.prefetch();
  }
}
