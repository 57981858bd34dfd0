// The webhooks of a person, of a channel, or for all conversations: lists them with their state, and adopts or removes them.
import { isPrivateId } from '../people/channel_names.js';
import { nameElement } from '../people/names.js';
import { confirmed } from '../lib/confirm.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, input } from '../lib/forms.js';
import { askAndDo } from '../lib/question.js';
import { whenConnected } from '../lib/connection.js';
import { sentences, t, tParts, tn } from '../languages/translate.js';
import { explainWrite } from '../lib/errors.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Hook} Hook */

const NOT_ADOPTABLE = t(
  'Only somebody who could create this webhook can adopt it. In a private channel, that is the owner.',
);
const REFRESH_MS = 2000;
export const URL_BYTES_MAX = 2048;
export const HOOKS_MAX = 1000; // of a channel, and of one response; a person's further ones appear as these are removed

/**
 * @param {Hook} hook
 * @param {number | undefined} lastSequence of its channel, if known
 * @returns {{label: string, look: string, detail: string}}
 */
function stateOf({ isPaused, isIncoming, lastError, deliveredSequence }, lastSequence) {
  if (isPaused)
    return {
      label: t('Paused|webhook'),
      look: 'is-bad',
      detail: t('Whoever created it is disabled, or no longer has the permission.'),
    };
  if (isIncoming)
    return {
      label: lastError ? t('Invalid|webhook') : t('Active|webhook'),
      look: lastError ? 'is-bad' : 'is-good',
      detail: lastError,
    };
  const backlog = (lastSequence ?? 0) - Number(deliveredSequence);
  const detail = [backlog > 0 ? tn('{count} entry waiting', '{count} entries waiting', backlog) : '', lastError]
    .filter(Boolean)
    .join(' · ');
  // A note about skipped messages stays after later deliveries.
  if (lastError.replace(/^skipped [^;]*/, '')) return { label: t('Failing|webhook'), look: 'is-bad', detail };
  if (lastSequence === undefined) return { label: t('Active|webhook'), look: 'is-good', detail };
  return backlog > 0
    ? { label: t('Behind|webhook'), look: '', detail }
    : { label: t('Delivered|webhook'), look: 'is-good', detail };
}

export class HookList {
  #client;
  #owner;
  #mayRemove;
  #round = 0; // only the newest load is shown
  #timer = 0;
  /** @type {Map<string, HTMLElement>} */
  #rows = new Map();
  #list = make('ul', { class: 'rows' });
  #status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  #problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  /** @type {HTMLElement} */
  element = make('div', { class: 'token-list', tabindex: '-1' }, this.#list, this.#status, this.#problem);

  /**
   * @param {Client} client
   * @param {{channelId?: string, creatorId?: string, allConversations?: boolean}} owner one of the three
   * @param {(hook: Hook) => boolean} [mayRemove]
   */
  constructor(client, owner, mayRemove = () => true) {
    this.#mayRemove = mayRemove;
    this.#client = client;
    this.#owner = owner;
    this.element.id = owner.channelId ? 'hook-list' : owner.allConversations ? 'conversation-hooks' : 'person-hooks';
    this.load();
  }

  // Repeats for as long as the list is in the document.
  async load() {
    this.#round += 1;
    const round = this.#round;
    const { channelId } = this.#owner;
    clearTimeout(this.#timer);
    try {
      const channel = channelId
        ? (
            await whenConnected(this.#status, () =>
              this.#client.call('ListChannels', { prefix: channelId, limit: 1 }, CALL_OPTIONS),
            )
          ).channels[0]
        : undefined;
      const { hooks } = await whenConnected(this.#status, () =>
        this.#client.call('ListHooks', { ...this.#owner, limit: HOOKS_MAX }, CALL_OPTIONS),
      );
      if (round === this.#round)
        this.#show(hooks, channel && channel.channelId === channelId ? Number(channel.lastSequence) : undefined);
    } catch (error) {
      if (round === this.#round) setText(this.#status, sentences(t('The list could not be loaded.'), describe(error)));
    }
    if (round === this.#round)
      this.#timer = window.setTimeout(() => {
        if (this.element.isConnected) this.load();
      }, REFRESH_MS);
  }

  /**
   * Rows are updated in place, so that a button keeps the focus.
   * @param {Hook[]} hooks
   * @param {number | undefined} lastSequence
   */
  #show(hooks, lastSequence) {
    const ids = new Set(hooks.map(({ hookId }) => hookId));
    for (const [hookId, row] of this.#rows) {
      if (ids.has(hookId)) continue;
      if (row.contains(document.activeElement)) this.element.focus();
      row.remove();
      this.#rows.delete(hookId);
    }
    for (const hook of hooks.sort((a, b) => a.name.localeCompare(b.name))) {
      const [text, tag, adopt, remove] = (this.#rows.get(hook.hookId) ?? this.#add(hook)).children;
      const { label, look, detail } = stateOf(hook, lastSequence);
      setText(text.lastElementChild, detail);
      setText(tag, label);
      tag.className = `tag ${look}`;
      if (!hook.isPaused && adopt === document.activeElement) this.element.focus();
      adopt.toggleAttribute('hidden', !hook.isPaused);
      remove.toggleAttribute('hidden', !this.#mayRemove(hook));
    }
    setText(
      this.#status,
      hooks.length > 0 ? '' : this.#owner.channelId ? t('This channel has none yet.|webhooks') : t('No webhooks.'),
    );
  }

  /** @param {Hook} hook */
  #add(hook) {
    const remove = button(t('Remove'), () => this.#remove(hook), 'button is-warning');
    remove.setAttribute('aria-label', t('Remove: {name}', { name: hook.name }));
    const adopt = button(t('Adopt'), () => this.#adopt(hook));
    adopt.setAttribute('aria-label', t('Adopt: {name}', { name: hook.name }));
    const kind = hook.isIncoming
      ? t('Incoming|webhook')
      : hook.format === 'SLACK'
        ? t('Slack’s format to {url}', { url: hook.url })
        : t('JSON to {url}', { url: hook.url });
    const row = make(
      'li',
      {},
      make(
        'div',
        { class: 'row-text' },
        make('bdi', {}, hook.name),
        make('small', {}, kind, this.#placeOf(hook)),
        make('small'),
      ),
      make('span'),
      adopt,
      remove,
    );
    this.#rows.set(hook.hookId, row);
    this.#list.append(row);
    return row;
  }

  /** @param {Hook} hook */
  #placeOf({ channelId = '', allConversations, creatorId }) {
    if (this.#owner.channelId) return '';
    if (this.#owner.allConversations)
      return make('span', {}, ' · ', ...tParts('Created by {name}', { name: nameElement(creatorId) }));
    if (allConversations) return ` · ${t('in all conversations')}`;
    return channelId === '' || isPrivateId(channelId)
      ? ` · ${t('in a private channel')}`
      : make('span', {}, ' · ', ...tParts('in #{channel}', { channel: make('bdi', {}, channelId) }));
  }

  /** @param {Hook} hook */
  async #adopt({ hookId, name, isIncoming, url: origin }) {
    const url = input(
      'adopt-url',
      { type: 'url', dir: 'ltr', required: '', autocomplete: 'off', placeholder: `${origin}/…` },
      { bytesMax: URL_BYTES_MAX },
    );
    const action = () =>
      this.#client.call('AdoptHook', { hookId, url: url.value }, CALL_OPTIONS).catch((error) => {
        if (error.reason === 'FORBIDDEN') throw new Error(NOT_ADOPTABLE);
        if (error.reason !== 'HOOK_NOT_PAUSED') throw error;
      });
    const text = isIncoming
      ? t('It becomes yours and works again at the same URL. Whoever knows that URL can post, also its former owner.')
      : t(
          'It becomes yours and delivers again, with the same signing secret. Enter its URL anew, so that you know who receives the messages.',
        );
    await askAndDo(
      { id: 'adopt', title: t('Adopt {name}', { name }), text, submit: t('Adopt'), action },
      isIncoming ? null : field(t('Receiver’s URL'), url),
    );
    await this.load();
    if (!this.#rows.has(hookId)) this.element.focus();
  }

  /** @param {Hook} hook */
  async #remove({ hookId, name, isIncoming }) {
    const text = isIncoming
      ? t('Its URL stops working at once. Its messages stay.')
      : t('Its receiver gets no more messages, not even those that are waiting.');
    if (!(await confirmed({ title: t('Remove this webhook?'), quote: name, text, action: t('Remove') }))) return;
    this.#problem.hidden = true;
    try {
      await this.#client.call('DeleteHook', { hookId }, CALL_OPTIONS);
    } catch (/** @type {any} */ error) {
      setText(this.#problem, explainWrite(t('It was not removed.'), error, describe(error)));
      this.#problem.hidden = error.reason === 'HOOK_NOT_FOUND';
    }
    await this.load();
  }
}
