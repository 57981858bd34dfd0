// A form's field for choosing several channels from a search.
import { signOf } from './channel_names.js';
import { channelPage, nameOfChannel } from './channel_pages.js';
import { icon, make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { PagedList } from '../lib/paged_list.js';
import { t, tParts, tn } from '../languages/translate.js';
import { spokenAround } from '../lib/spoken.js';

/** @typedef {import('../raftogram.js').Channel} Channel */

/**
 * Names are not unique, so a public channel shows its id unless that only repeats the name.
 * @param {Channel} channel
 * @param {...string} facts
 * @returns {HTMLElement[]}
 */
export function channelRowContent(channel, ...facts) {
  const name = nameOfChannel(channel);
  const hasId = !channel.isPrivate && name.toLowerCase().replaceAll(' ', '-') !== channel.channelId;
  const note = [hasId ? `#${nameOfChannel({ ...channel, name: channel.channelId })}` : '', ...facts]
    .filter(Boolean)
    .join(' · ');
  return [
    signOf(channel, ''),
    make('span', { class: 'row-text' }, make('b', { dir: 'auto' }, name), ' ', note ? make('small', {}, note) : null),
  ];
}

export class ChannelPicker {
  /** @type {Map<string, Channel>} */
  #chosen;
  #max;
  #list;
  #chips = make('ul', { class: 'chips', 'aria-label': t('Chosen channels'), hidden: '' });
  #note = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  /** @type {HTMLElement} */
  element;

  /** @param {{client: import('../raftogram.js').Client, max: number, isOffered: (channel: Channel) => boolean, chosen?: Channel[], withArchived?: boolean}} options */
  constructor({ client, max, isOffered, chosen = [], withArchived = false }) {
    this.#chosen = new Map(chosen.map((channel) => [channel.channelId, channel]));
    this.#drawChips();
    this.#max = max;
    this.#list = new PagedList({
      load: (cursor, text) =>
        channelPage(client, cursor, text, (channel) => (withArchived || !channel.isArchived) && isOffered(channel)),
      rowOf: (channel) => this.#rowOf(channel),
      countText: (count, isPartial) =>
        isPartial
          ? tn('The first {count} channel', 'The first {count} channels', count)
          : tn('{count} channel', '{count} channels', count),
      emptyText: () => t('No channel found.'),
      search: { label: t('Search channels'), placeholder: t('Search by name or topic') },
    });
    this.element = make('div', { class: 'people-picker channel-picker' }, this.#chips, this.#note, this.#list.element);
    this.element.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' && event.target instanceof HTMLInputElement) event.preventDefault(); // it would submit the form
    });
  }

  get channels() {
    return [...this.#chosen.values()];
  }

  get channelIds() {
    return [...this.#chosen.keys()];
  }

  /** @param {Channel} channel */
  #rowOf(channel) {
    const isChosen = this.#chosen.has(channel.channelId);
    const choice = button('', () => this.#toggle(channel), 'row-button');
    choice.append(...channelRowContent(channel), isChosen ? icon('check', t('Chosen|channel')) : '');
    return make('li', { 'data-key': channel.channelId }, choice);
  }

  /** @param {Channel} channel */
  #toggle(channel) {
    const { channelId } = channel;
    const isFull = !this.#chosen.has(channelId) && this.#chosen.size >= this.#max;
    setText(
      this.#note,
      isFull
        ? tn('You can choose at most {count} channels.', 'You can choose at most {count} channels.', this.#max, {
            count: this.#max,
          })
        : '',
    );
    this.#note.hidden = !isFull;
    if (!this.#chosen.delete(channelId) && !isFull) this.#chosen.set(channelId, channel);
    this.#drawChips();
    this.#list.focus(channelId, channel);
    this.element.dispatchEvent(new Event('change', { bubbles: true })); // as any other field of a form
  }

  #drawChips() {
    this.#chips.hidden = this.#chosen.size === 0;
    this.#chips.replaceChildren(
      ...[...this.#chosen.values()].map((chosen) => {
        const chip = button('', () => this.#toggle(chosen), 'chip');
        chip.append(
          ...spokenAround(
            (name) => tParts('Remove {name}', { name }),
            signOf(chosen, ''),
            make('bdi', {}, nameOfChannel(chosen)),
          ),
          icon('close'),
        );
        return make('li', {}, chip);
      }),
    );
  }
}
