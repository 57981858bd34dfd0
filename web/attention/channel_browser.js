// The dialog that lists and searches all channels, and the archived ones. A name opens the channel as a preview.
import { t, tn } from '../languages/translate.js';
import { isGuest } from '../guests/guests.js';
import { openDialog } from '../lib/dialog.js';
import { withoutControls } from '../lib/bidi.js';
import { icon, make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, moreButton } from '../lib/forms.js';
import { skeletons } from '../lib/lookalike.js';
import { plainText } from '../markup/excerpt.js';
import { signOf, titleOf } from '../people/channel_names.js';
import { whenConnected } from '../lib/connection.js';

/** @typedef {import('../raftogram.js').Channel} Channel */

const PAGE = 200;
const ROWS_WANTED = 50; // in a step; the cluster lists archived and other channels together
const PAGES_MAX = 25; // in a step
const ROWS_MAX = 1000;
const TYPING_PAUSE_MS = 150;

/** @param {string} text */
const wordsOf = (text) =>
  text
    .normalize('NFKD')
    .replace(/[\u0300-\u036f]/g, '')
    .toLowerCase()
    .match(/[\p{L}\p{M}\p{N}]+/gu) ?? [];

class ChannelBrowser {
  #attention;
  /** @type {HTMLInputElement} */
  #field = make('input', {
    type: 'search',
    id: 'browse-text',
    dir: 'auto',
    maxlength: '60',
    placeholder: t('Search by name or topic'),
    'aria-label': t('Search channels'),
    autocomplete: 'off',
  });
  /** @type {HTMLInputElement} */
  #isArchived = make('input', { type: 'checkbox', id: 'browse-archived' });
  #list = make('ul', { class: 'rows', id: 'browse-list' });
  #status = make('p', { class: 'part-note', role: 'status' });
  #more = moreButton(t('Show more'), () => this.#load());
  #dialog;
  /** @type {Map<string, HTMLElement>} by the skeletons of a listed name: the hidden id of its first channel */
  #ids = new Map();
  #after = '';
  #round = 0; // responses for an earlier one are discarded
  #timer = 0;

  /** @param {import('./attention.js').Attention} attention */
  constructor(attention) {
    this.#attention = attention;
    this.#isArchived.checked = isGuest(); // their other channels are all in the sidebar
    const trash = button(
      t('Trash'),
      () => {
        this.#dialog.close();
        attention.parts.openTrash();
      },
      'text-button',
    );
    this.#dialog = openDialog(
      'browse-dialog',
      isGuest() ? t('Archived channels') : t('Browse channels'),
      make(
        'div',
        { class: 'people-search' },
        make('div', { class: 'filter' }, icon('search'), this.#field),
        make(
          'div',
          { class: 'browse-options', hidden: isGuest() ? '' : null },
          make('label', { class: 'check' }, this.#isArchived, t('Archived channels')),
          attention.parts.conversations.mayGovernSome ? trash : null,
        ),
        make('div', { class: 'browse-body' }, this.#list, this.#status, this.#more),
      ),
    );
    this.#field.addEventListener('input', () => {
      clearTimeout(this.#timer);
      this.#timer = window.setTimeout(() => this.#restart(), TYPING_PAUSE_MS);
    });
    this.#isArchived.addEventListener('change', () => this.#restart());
    this.#field.focus();
    this.#restart();
  }

  #restart() {
    this.#after = '';
    this.#list.replaceChildren();
    this.#ids.clear();
    this.#load();
  }

  /** The cluster searches for one word, and the others are checked here. */
  async #load() {
    this.#round += 1;
    const [round, count] = [this.#round, this.#list.children.length];
    const [query = '', ...others] = (this.#field.value.match(/[\p{L}\p{M}\p{N}]+/gu) ?? []).sort(
      (a, b) => b.length - a.length,
    );
    let hasMore = true;
    setText(this.#status, t('Loading…'));
    this.#more.hidden = count === 0;
    try {
      for (
        let pages = 0;
        hasMore && pages < PAGES_MAX && this.#list.children.length < count + ROWS_WANTED;
        pages += 1
      ) {
        const page = await whenConnected(this.#status, () =>
          this.#attention.parts.client.call(
            'ListChannels',
            {
              kinds: this.#isArchived.checked ? ['PUBLIC', 'PRIVATE'] : ['PUBLIC'],
              query,
              afterChannelId: this.#after,
              limit: PAGE,
            },
            CALL_OPTIONS,
          ),
        );
        if (round !== this.#round || !this.#dialog.open) return;
        this.#list.append(
          ...page.channels
            .filter((channel) => this.#isWanted(channel, wordsOf(others.join(' '))))
            .map((channel) => this.#rowOf(channel)),
        );
        this.#after = page.channels.at(-1)?.channelId ?? this.#after;
        ({ hasMore } = page);
      }
      const isFull = hasMore && this.#list.children.length >= ROWS_MAX;
      setText(
        this.#status,
        isFull
          ? t('Search to find the others.')
          : this.#list.children.length === 0 && !hasMore
            ? t('No channel found.')
            : '',
      );
      hasMore &&= !isFull;
    } catch (error) {
      if (round !== this.#round) return;
      setText(this.#status, describe(error));
    }
    this.#more.hidden = !hasMore;
  }

  /**
   * A holder of `manage` is also shown private channels that they cannot read, so of those only archived ones are listed.
   * @param {Channel} channel
   * @param {string[]} sought
   */
  #isWanted({ channelId, name, topic, isPrivate, isArchived = false }, sought) {
    if (isArchived !== this.#isArchived.checked || (isPrivate && !isArchived)) return false;
    const words = wordsOf(`${channelId} ${name} ${topic}`);
    return sought.every((begin) => words.some((word) => word.startsWith(begin)));
  }

  /**
   * The id is shown once two listed channels have names that look alike.
   * @param {string} channelId
   * @param {string} name
   */
  #idOf(channelId, name) {
    const id = make('small', { dir: 'auto', hidden: '' }, `#${withoutControls(channelId)}`);
    for (const skeleton of skeletons(name)) {
      const first = this.#ids.get(skeleton) ?? id;
      this.#ids.set(skeleton, first);
      if (first !== id) for (const element of [first, id]) element.hidden = false;
    }
    return id;
  }

  /** @param {Channel} channel */
  #rowOf(channel) {
    const { channels, goTo } = this.#attention.parts;
    const { channelId, topic, joinedCount = 0, isArchived } = channel;
    const name = titleOf(channel, '') || channelId;
    const facts = make('small', { dir: 'auto' });
    /** @param {number} count */
    const showFacts = (count) =>
      setText(
        facts,
        [tn('{count} member', '{count} members', count), withoutControls(plainText(topic))].filter(Boolean).join(' · '),
      );
    showFacts(joinedCount);
    const open = button(
      '',
      () => {
        this.#dialog.close();
        goTo(channelId);
      },
      'row-button',
    );
    open.append(
      signOf(channel, ''),
      make(
        'span',
        { class: 'row-text' },
        make('b', { dir: 'auto' }, name),
        ' ',
        this.#idOf(channelId, name),
        ' ',
        facts,
      ),
    );
    const joined = make('span', { class: 'tag' }, t('Joined|you have joined the channel'));
    const join = button(t('Join'), async () => {
      try {
        if (!(await this.#attention.join(channelId))) channels.add(channel); // the sidebar needs its name
        open.focus();
        join.replaceWith(joined);
        showFacts(channels.get(channelId)?.joinedCount ?? joinedCount);
      } catch (error) {
        setText(this.#status, describe(error));
        this.#status.scrollIntoView({ block: 'nearest' });
      }
    });
    join.setAttribute('aria-label', t('Join {channel}', { channel: name }));
    return make('li', {}, open, isArchived ? null : channels.isListed(channelId) ? joined : join);
  }
}

/** @param {import('./attention.js').Attention} attention */
export const openBrowser = (attention) => new ChannelBrowser(attention);
