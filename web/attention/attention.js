// What an account follows and keeps: joined channels, the inbox, threads, pins, saved messages, levels and the theme.
// This file has their state and their buttons; panels and dialogs load on demand. Without an account, or if its
// preferences are refused, `isOn` is false: the sidebar then lists every channel, and settings stay in the browser.
import { isPassing } from '../raftogram.js';
import { t, tn } from '../languages/translate.js';
import { part, setText } from '../lib/dom.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { isGuest } from '../guests/guests.js';
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { onRestDue } from '../lib/rest.js';
import { ThreadCount } from './thread_count.js';
import { afterChange, derive, follow, signal, watch } from '../store/effects.js';
import { place, session, slices, tab } from '../store/state.js';
import { actions } from '../store/actions.js';
import { overrides } from '../store/overrides.js';
import { explainWrite } from '../lib/errors.js';

/** @typedef {import('../raftogram.js').Channel & {isJoined?: boolean}} Channel */
/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('../accounts/login.js').Login} login
 * @property {import('../channels/channels.js').Channels} channels
 * @property {import('../channels/conversations.js').Conversations} conversations
 * @property {import('../messages/timeline.js').Timeline} timeline
 * @property {(channelId: string, options?: {replace?: boolean}) => void} goTo
 * @property {(theme: string) => void} onTheme
 * @property {() => void} openTrash
 * @property {() => import('../compose/drafts.js').Edit | undefined} editInBox
 */

const sheet = ['../lib/dialogs.css', '../search/search_panel.css', './attention.css'].map(
  (path) => new URL(path, import.meta.url),
);
const withPanel = onDemand(() => import('./list_panel.js'), { sheet });
const withBrowser = onDemand(() => import('./channel_browser.js'), { sheet });
const withWarnings = onDemand(() => import('./mention_warnings.js'), { sheet });
const withQuietWarnings = onDemand(() => import('./mention_warnings.js'), { sheet, isOptional: true }); // drops no use
const withFirstVisit = onDemand(() => import('./first_visit.js'), { isOptional: true });

const REFRESH_MS = 60000; // the cluster announces neither preferences nor pins
const ANNOUNCE_AGAIN_MS = 1000; // a watch merges the changes of 250 ms
const SAVED_MAX = 200; // of an account's 256 preferences
const MANY = 10; // people, from whom on @channel needs a confirmation
export const SAVED = 'web.saved/'; // the key of a saved message, before "SEQUENCE/CHANNEL"; its value is a time

export class Attention {
  parts;
  preferences = slices.preferences;
  /** @type {(item: import('../store/overrides.js').Item) => void} "Mark all as read" is about to clear it */
  onCleared = () => {};
  #isRefused = signal(false);
  #announcement = 0; // a timer
  #writes = 0; // a list that was asked for before a write is out of date
  #savedTimes = derive(() => {
    const times = new Map([...this.preferences].filter(([key]) => key.startsWith(SAVED)));
    for (const { key, args } of actions.all('save')) times.set(key, args.value);
    return new Map([...times].filter(([, value]) => value !== ''));
  });

  /** @type {import('./list_panel.js').ListPanel | undefined} */
  #panel;
  /** @type {import('./mention_warnings.js').BoxWarnings | undefined} */
  #warnings;
  #agreed = ''; // a text for everybody that the user has confirmed

  /** @param {Parts} parts */
  constructor(parts) {
    const { client, channels, timeline } = parts;
    this.parts = parts;
    const threadCount = new ThreadCount(client);
    timeline.addEventListener('thread', () => {
      tab.threadChanges += 1;
    });
    timeline.rows.flagsOf = (sequence) =>
      this.isOn ? { isPinned: this.#isPinned(sequence), isSaved: this.savedTimes.has(this.#savedKey(sequence)) } : null;
    /** @type {(id: string, action: () => unknown) => void} */
    const on = (id, action) => part(id).addEventListener('click', action);
    for (const list of /** @type {const} */ (['inbox', 'threads', 'saved']))
      on(`${list}-button`, () => this.#toggleList(list));
    for (const id of ['browse-button', 'archived-button', 'welcome-browse-button'])
      on(id, () => withBrowser(({ openBrowser }) => openBrowser(this)));
    on('join-button', () => this.#joinOpen());
    const field = /** @type {HTMLTextAreaElement} */ (part('composer-text'));
    field.addEventListener('input', () => this.warn(field.value));
    field.addEventListener('replace', () => (field.value ? this.warn(field.value) : this.#warnings?.emptied()));
    afterChange(
      () => [tab.isConnected, this.#channel],
      () => this.#warnings?.refresh(this.#channel),
    );
    const refresh = () => {
      if (!document.hidden) this.refresh();
    };
    onRestDue(() => this.refresh());
    document.addEventListener('visibilitychange', refresh);
    setInterval(refresh, REFRESH_MS);
    afterChange(
      () => tab.imports,
      () => this.refresh(),
    );
    watch(
      () => this.#channel?.channelId,
      () => {
        place.pins = new Set(slices.pins.get(this.#channel?.channelId ?? '')?.sequences);
        this.#warnings?.clear();
        this.warn(field.value);
        this.#loadPins();
      },
    );
    follow(() => this.#show());
    afterChange(
      () => [this.isOn, place.pins, actions.all('pin'), this.#saved],
      () => timeline.redraw(),
    );
    watch(
      () => (this.isOn && channels.hasListedJoined && !tab.isLocked ? `${this.threadsState} ${tab.listings}` : ''),
      (state) => threadCount.follow(state),
    );
    afterChange(
      () => [this.threadsState, this.savedTimes, channels.statesVersion],
      () => this.#panel?.follow(),
    );
    watch(
      (hasStarted) => hasStarted || this.isCurrent,
      () => this.#startVisit(),
      false,
    );
  }

  get #hasAccount() {
    return memory.subject !== '' && Boolean(session.hello?.hasAccounts ?? memory.hasAccounts);
  }

  get isOn() {
    return this.#hasAccount && !this.#isRefused.value;
  }

  /** Changes when the inbox or the followed threads may have. */
  get threadsState() {
    return `${this.parts.channels.inbox.changes} ${tab.threadChanges} ${overrides.entries}`;
  }

  /** Whether the joined channels and the preferences are a node's, and not just restored. */
  get isCurrent() {
    return this.isOn && this.parts.channels.hasListedJoined && tab.hasPreferences && this.preferences.has('web.visit');
  }

  /** @returns {Channel | undefined} */
  get #channel() {
    return this.parts.channels.open;
  }

  /** @returns {Promise<void>} */
  async loadPreferences() {
    tab.accountPolls += 1;
    const writes = this.#writes;
    const { preferences } = await this.parts.client.call('ListPreferences', {}, CALL_OPTIONS);
    if (writes !== this.#writes) return this.loadPreferences();
    this.preferences.replace(preferences.map(({ key, value }) => [key, value]));
    tab.hasPreferences = true;
    return undefined;
  }

  /** Loads the preferences. The first write also shows whether this user can store any. */
  async refresh() {
    const { client, channels, onTheme } = this.parts;
    if (!this.#hasAccount || client.state !== 'open') return;
    try {
      await this.loadPreferences();
      if (!this.preferences.has('web.visit')) await this.prefer('web.visit', 'first');
      this.#isRefused.value = false;
      const theme = this.preferences.get('web.theme');
      if (!actions.get('theme', '') && (theme === 'light' || theme === 'dark')) onTheme(theme);
    } catch (/** @type {any} */ error) {
      if (!isPassing(error) && !this.preferences.has('web.visit')) this.#isRefused.value = true;
    }
    tab.threadChanges += 1; // another device may have read or followed one
    channels.refresh();
    this.#loadPins();
  }

  /**
   * @param {string} key
   * @param {string} value empty removes it
   */
  async prefer(key, value) {
    this.#writes += 1;
    try {
      await this.parts.client.call('SetPreference', { key, value }, CALL_OPTIONS);
    } finally {
      this.#writes += 1;
    }
    this.preferences.set(key, value || undefined);
  }

  /**
   * Makes the account's other tabs read the preferences and the scheduled messages: their watches repeat the row of a
   * channel whose mark does not move. A change of that channel at the same time hides this, so it is done twice.
   * @param {string | undefined} channelId a listed one
   */
  announce(channelId = this.parts.channels.sorted.at(-1)?.channelId) {
    if (!channelId) return;
    const mark = () => this.parts.client.call('MarkRead', { channelId, sequence: 0 }).catch(() => {}); // they also poll
    mark();
    clearTimeout(this.#announcement);
    this.#announcement = window.setTimeout(mark, ANNOUNCE_AGAIN_MS);
  }

  /**
   * Reports a failure above the messages.
   * @param {string} failure a sentence that says what has failed
   * @param {() => Promise<unknown>} action
   */
  async attempt(failure, action) {
    part('change-error').hidden = true;
    try {
      await action();
    } catch (/** @type {any} */ error) {
      setText(part('change-error-text'), explainWrite(failure, error));
      part('change-error').hidden = false;
    }
  }

  #show() {
    for (const list of ['inbox', 'threads', 'saved']) part(`${list}-button`).hidden = !this.isOn;
    part('browse-button').toggleAttribute('hidden', !this.isOn || isGuest());
    part('archived-button').toggleAttribute('hidden', !this.isOn || !isGuest());
    for (const [list, count] of Object.entries({
      inbox: this.parts.channels.totals.inbox,
      threads: tab.isLocked ? 0 : session.threadsUnread,
    })) {
      part(`${list}-count`).hidden = count === 0;
      setText(part(`${list}-count`), count > 99 ? '99+' : String(count));
    }
    part('preview').hidden = !this.#isPreview;
    setText(
      part('preview-text'),
      tn(
        'This is a preview. {count} person has joined.',
        'This is a preview. {count} people have joined.',
        this.#channel?.joinedCount ?? 0,
      ),
    );
  }

  #startVisit() {
    const hasOwnTheme = document.documentElement.dataset.theme && !this.preferences.has('web.theme');
    const isDue = hasOwnTheme || memory.storedLevels.length > 0 || this.preferences.get('web.visit') === 'first';
    if (isDue || !this.preferences.has('web.marks')) withFirstVisit(({ firstVisit }) => firstVisit(this));
  }

  get #isPreview() {
    const channel = this.#channel;
    if (!this.isOn || !channel || channel.isPrivate || channel.isArchived) return false;
    return (this.parts.channels.deferred.get(channel.channelId) ?? channel.isJoined) === false;
  }

  clear() {
    this.#panel?.clear();
  }

  /** @param {(channelId: string) => boolean} isGone */
  forget(isGone) {
    this.#panel?.forget(isGone);
    slices.pins.replace([], isGone);
  }

  /** @param {import('./list_panel.js').Name} name */
  #toggleList(name) {
    withPanel(({ ListPanel }) => {
      this.#panel ??= new ListPanel(this);
      this.#panel.toggle(name);
    });
  }

  /**
   * After the user has read or unfollowed a thread from outside it.
   * @param {string} channelId
   * @param {string} root
   */
  threadChanged(channelId, root) {
    this.parts.timeline.refreshThread(Number(root), channelId);
  }

  /** @param {string} channelId */
  join(channelId) {
    return actions.submit('listed', channelId, { channelId, isListed: true });
  }

  #joinOpen() {
    const channelId = this.#channel?.channelId ?? '';
    if (document.activeElement === part('join-button')) part('composer-text').focus(); // the button goes
    this.attempt(t('You have not joined.'), () => this.join(channelId));
  }

  /**
   * @param {string} channelId
   * @param {string} [level] all, mentions or none
   */
  setLevel(channelId, level) {
    if (memory.accountLevels)
      this.attempt(t('The setting was not stored.'), () =>
        actions.submit('level', channelId, { channelId, level: level ?? 'mentions' }),
      );
    else memory.setNoticeLevelIn(channelId, level);
  }

  /** @param {string} channelId */
  keepSettings(channelId, { level = memory.noticeLevelIn(channelId), isHidden = false } = {}) {
    return this.parts.client.call(
      'SetChannelSettings',
      { channelId, notify: level.toUpperCase(), isHidden },
      CALL_OPTIONS,
    );
  }

  /** @param {string} theme */
  keepTheme(theme) {
    if (this.isOn) this.attempt(t('The theme was not stored.'), () => actions.submit('theme', '', { theme }));
  }

  /** @param {number} sequence */
  #savedKey(sequence) {
    return `${SAVED}${sequence}/${this.parts.timeline.channelId}`;
  }

  /** The preferences of the saved messages, with the pending changes. */
  get savedTimes() {
    return this.#savedTimes.value;
  }

  get #saved() {
    return [...this.savedTimes].flatMap(([key, value]) => {
      const [, place, channelId] = /^(\d+\/)(.+)$/s.exec(key.slice(SAVED.length)) ?? [];
      return channelId ? [{ key, value, place, channelId }] : [];
    });
  }

  get savedChannelIds() {
    return this.#saved.map(({ channelId }) => channelId);
  }

  /**
   * @param {string} oldId of a channel that was made private
   * @param {string} newId
   */
  async moveSaved(oldId, newId) {
    for (const { key, value, place } of this.#saved.filter(({ channelId }) => channelId === oldId)) {
      await this.prefer(SAVED + place + newId, value);
      await this.prefer(key, '');
    }
  }

  /**
   * @param {'pin' | 'save'} flag
   * @param {number} sequence in the open channel
   */
  toggle(flag, sequence) {
    const key = this.#savedKey(sequence);
    return this.attempt(t('That was not stored.'), async () => {
      if (flag === 'pin') return this.setPinned(sequence, !this.#isPinned(sequence));
      const isSaved = this.savedTimes.has(key);
      if (!isSaved && this.savedTimes.size >= SAVED_MAX)
        throw new Error(
          tn(
            'You can save {count} message. Remove one first.',
            'You can save {count} messages. Remove one first.',
            SAVED_MAX,
          ),
        );
      return actions.submit('save', key, { value: isSaved ? '' : String(Date.now()) });
    });
  }

  /** @type {(sequence: number) => boolean} */
  #isPinned(sequence) {
    return actions.get('pin', `${sequence}/${place.channelId}`)?.args.isPinned ?? place.pins.has(sequence);
  }

  /** @type {(sequence: number, isPinned: boolean) => Promise<boolean>} In the open channel. */
  setPinned(sequence, isPinned) {
    return actions.submit('pin', `${sequence}/${place.channelId}`, { channelId: place.channelId, sequence, isPinned });
  }

  // The panel shows the error.
  async #loadPins() {
    if (this.isOn) await this.listPins(slices.pins.get(this.#channel?.channelId ?? '')?.tag).catch(() => {});
  }

  /** @param {string} knownTag of pins that need not be listed again */
  async listPins(knownTag = '') {
    const channelId = this.#channel?.channelId;
    if (!channelId) return [];
    const { result, tag } = await this.parts.client.readIfChanged('ListPins', { channelId }, knownTag);
    if (!result) return [];
    const { pins } = result;
    const sequences = pins.map(({ message }) => Number(message.sequence));
    slices.pins.set(channelId, pins.length > 0 && slices.channels.has(channelId) ? { sequences, tag } : undefined);
    if (channelId === this.#channel?.channelId) place.pins = new Set(sequences);
    return pins.map((pin) => ({ ...pin, channelId }));
  }

  /** @param {string} text */
  warn(text, isSent = false) {
    if (memory.subject === '' || !(this.#warnings || /[@＠]|#\S{1,800}\/\d/.test(text))) return;
    const sent = isSent ? { text, channel: this.#channel, edit: this.parts.editInBox(), isSent } : undefined;
    withQuietWarnings(({ BoxWarnings }) => (this.#warnings ??= new BoxWarnings(this)).update(sent));
  }

  /** @param {Channel | undefined} channel Whether a mention of everyone needs a confirmation there. */
  asksAboutEveryone(channel) {
    return (
      this.isOn &&
      channel !== undefined &&
      (channel.joinedCount ?? 0) >= MANY &&
      this.parts.conversations.allows('mention_everyone', channel.channelId)
    );
  }

  /**
   * Returns whether a text must wait for the question whether it is to reach many people.
   * @param {string} text
   * @param {() => void} send sends it again
   * @param {string} original the text before an edit
   */
  holdsBack(text, send, original = '') {
    const isAgreed = text === this.#agreed;
    this.#agreed = '';
    const count = this.#channel?.joinedCount ?? 0;
    if (!this.asksAboutEveryone(this.#channel) || isAgreed || !/[@＠](channel|here|all|everyone)/i.test(text))
      return false;
    withWarnings(async ({ isEveryoneAgreed }) => {
      if (!(await isEveryoneAgreed(text, count, original))) return;
      this.#agreed = text;
      send();
    });
    return true;
  }

  /** @param {{text: string, inThread?: boolean}} message */
  sent({ text, inThread }) {
    this.warn(text, true);
    if (this.#isPreview && !inThread) this.#joinOpen(); // or the user would miss the answers
  }
}
