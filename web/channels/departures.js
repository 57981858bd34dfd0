// What becomes of the user's own things when a channel goes. If it was made private, they follow it to its new id.
// Otherwise the user is offered the text and files that they had not sent.
import { alertWith } from '../compose/send_alerts.js';
import { part } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { movedTo } from '../make_private/moves.js';
import { isPrivateId } from '../people/channel_names.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { replaceAddress } from '../lib/trail.js';
import { isProvisional } from '../people/new_directs.js';
import { sentences, t } from '../languages/translate.js';

/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('./channels.js').Channels} channels
 * @property {import('../messages/timeline.js').Timeline} timeline
 * @property {import('../compose/outbox.js').Outbox} outbox
 * @property {import('../compose/composer.js').Composer} composer
 * @property {import('./sidebar.js').Sidebar} sidebar
 * @property {import('../attention/attention.js').Attention} attention
 * @property {() => void} showChannel opens the one that the address names
 */
/** @typedef {(channelId: string) => boolean} Choice */

const withDialog = onDemand(() => import('../trash/unsent_dialog.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

const ASKED_MAX = 200; // channels that are not in the sidebar, in one search for moves

/**
 * @param {string} channelId
 * @returns {string[]}
 */
function draftsIn(channelId) {
  /** @type {Partial<import('../compose/drafts.js').Work>} */
  const { edits = [], threads = [] } = memory.workIn(channelId) ?? {};
  return [
    memory.draftIn(channelId),
    ...threads.map(([, text]) => text),
    ...edits.filter(({ text, original }) => text !== original).map(({ text }) => text),
  ];
}

export class Departures {
  #parts;
  /** @type {Set<string>} the channels whose preferences are being rewritten */
  #moving = new Set();
  /** @type {Map<string, HTMLElement | undefined>} the public channels whose text was offered, with the alert, until they are back */
  #offered = new Map();

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    watch(
      () => parts.channels.namesVersion,
      () => this.#withdrawOffers(),
    );
    watch(
      (previous) => this.#privateIds ?? previous,
      (privateIds) => this.#search(privateIds),
    );
  }

  /**
   * The list, the open channel and the outbox may each report the same move.
   * @param {string} oldId
   * @param {string} newId
   */
  moved(oldId, newId) {
    const { channels, timeline, outbox, composer, showChannel } = this.#parts;
    const isOpen = timeline.channelId === oldId;
    const news = isOpen && !isProvisional(oldId) && channels.get(oldId) && t('This channel is now private.');
    if (isOpen) timeline.close(); // which stores the place
    const hasDrafts = memory.moveChannel(oldId, newId);
    outbox.move(oldId, newId);
    this.#movePreferences(oldId, newId);
    if (!isProvisional(oldId)) channels.remove(oldId);
    if (isOpen) {
      replaceAddress(window.location.hash.replace(/^[^/]*/, `#${newId}`));
      showChannel();
      if (news) composer.tell(composer.place, news);
    } else if (hasDrafts && timeline.channelId === newId) {
      composer.show(newId);
    }
  }

  /**
   * What fails is found again at the next visit.
   * @param {string} oldId
   * @param {string} newId
   */
  async #movePreferences(oldId, newId) {
    const { sidebar, attention } = this.#parts;
    if (!attention.isOn || this.#moving.has(oldId)) return;
    this.#moving.add(oldId);
    if (this.#arrangedIds.includes(oldId)) await sidebar.change(['replaceChannel', oldId, newId]);
    await attention.moveSaved(oldId, newId).catch(() => {});
    this.#moving.delete(oldId);
  }

  get #arrangedIds() {
    const { starred, sections } = this.#parts.sidebar.arrangement;
    return [...starred, ...sections.flatMap(({ channelIds }) => channelIds)];
  }

  #withdrawOffers() {
    for (const [channelId, alert] of this.#offered) {
      if (!this.#parts.channels.get(channelId)) continue;
      this.#offered.delete(channelId);
      if (![...this.#offered.values()].includes(alert)) alert?.remove();
    }
  }

  /** Each move adds one. Undefined while the list is not complete. */
  get #privateIds() {
    const { channels, attention } = this.#parts;
    const isReady = !tab.isLocked && (attention.isOn ? attention.isCurrent : !channels.isPartial);
    return isReady
      ? channels.sorted
          .filter(({ isPrivate, isDirect }) => isPrivate && !isDirect)
          .map(({ channelId }) => channelId)
          .join()
      : undefined;
  }

  /** @param {string} privateIds Finds the channels that went while this tab was not connected. */
  async #search(privateIds) {
    const { channels, attention, outbox } = this.#parts;
    await outbox.loaded;
    const kept = privateIds ? [...this.#arrangedIds, ...attention.savedChannelIds] : [];
    await this.#ask(
      [...memory.unfinishedChannelIds, ...outbox.channelIds, ...kept].filter(
        (channelId) => !channels.isListed(channelId),
      ),
    );
  }

  /** @param {Choice} isGone is true of channels that have left the list. Those that are public keep their text. */
  async withdrawn(isGone) {
    await this.#parts.outbox.loaded;
    await this.#ask([...memory.unfinishedChannelIds, ...this.#parts.outbox.channelIds].filter(isGone));
  }

  /** @param {string[]} channelIds */
  async #ask(channelIds) {
    const { client, outbox, composer, timeline } = this.#parts;
    /** @type {string[]} */
    const gone = [];
    for (const channelId of [...new Set(channelIds)]
      .filter((id) => !isPrivateId(id) && !isProvisional(id))
      .slice(0, ASKED_MAX)) {
      const error = await client.call('ReadHistory', { channelId, limit: 1 }, { retry: true }).then(
        () => undefined,
        (problem) => problem,
      );
      if (movedTo(error)) this.moved(channelId, movedTo(error));
      if (error?.reason !== 'CHANNEL_NOT_FOUND' || this.#offered.has(channelId)) continue;
      this.#offered.set(channelId, undefined);
      gone.push(channelId);
    }
    /** @type {Choice} */
    const isGone = (channelId) => gone.includes(channelId) && this.#offered.has(channelId);
    const alert = this.#offer(gone.flatMap(draftsIn), isGone, () => {
      memory.forgetChannels(isGone);
      outbox.discardIn(isGone);
      if (isGone(timeline.channelId ?? '')) composer.show(timeline.channelId);
    });
    for (const channelId of gone.filter(isGone)) this.#offered.set(channelId, alert);
  }

  /**
   * Must be called before the text of private channels is erased. From then on only this tab's memory has it.
   * @param {Choice} isLost
   */
  async losing(isLost) {
    const drafts = memory.unfinishedChannelIds.filter(isLost).flatMap(draftsIn);
    await this.#parts.outbox.loaded;
    this.#offer(drafts, isLost);
  }

  /**
   * @param {string[]} drafts
   * @param {Choice} isMeant chooses from the outbox
   * @param {() => void} [erase] takes them out of the browser's storage, if they are there
   */
  #offer(drafts, isMeant, erase) {
    const { outbox } = this.#parts;
    const files = outbox.filesIn(isMeant);
    const texts = [...drafts, ...outbox.textsIn(isMeant)].filter((text) => text.trim() !== '');
    if (texts.length + files.length === 0 || part('app').hidden) return undefined;
    const discard = () => {
      erase?.();
      alert.remove();
    };
    const news =
      files.length > 0
        ? t('A conversation is no longer available, and you had unsent files in it.')
        : t('A conversation is no longer available, and you had unsent text in it.');
    const alert = alertWith(
      sentences(news, outbox.hasDoubtIn(isMeant) && t('Some of it may have arrived after all.')),
      t('Show'),
      () => withDialog(({ openUnsent }) => openUnsent({ texts, files, isStored: erase !== undefined, discard })),
    );
    return alert;
  }
}
