// The admin's list of who has changed accounts, groups and channels.
import { selectedChannelIds, selectionLines } from './event_selection.js';
import { isPrivateId, labelOf } from '../people/channel_names.js';
import { findChannel, nameOfChannel } from '../people/channel_pages.js';
import { icon, make } from '../lib/dom.js';
import { splitDetail, wordsOf } from './event_words.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { nameElement } from '../people/names.js';
import { filterChoice, PagedList, ROWS_PER_STEP } from '../lib/paged_list.js';
import { section } from '../lib/tabbed_dialog.js';
import { timeText } from '../lib/times.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../admin/admin_account.js').Admin} Admin */
/** @typedef {import('../raftogram.js').Methods['ListAdminEvents'][1]['events'][number]} AdminEvent */

const LOOKUPS_AT_ONCE = 10;

// The names of the channels that events refer to.
class ChannelNames {
  #client;
  /** @type {Map<string, string>} */
  #names = new Map();
  /** @type {Promise<unknown> | undefined} */
  #trashLoaded;

  /** @param {Admin['client']} client */
  constructor(client) {
    this.#client = client;
  }

  /**
   * A name that cannot be loaded only makes a sentence less precise.
   * @param {string[]} channelIds
   */
  async load(channelIds) {
    /** @param {import('../raftogram.js').Channel | undefined} channel */
    const learn = (channel) => {
      if (channel && !channel.isDirect) this.#names.set(channel.channelId, nameOfChannel(channel));
    };
    this.#trashLoaded ??= this.#client.call('ListTrash', { limit: 1000 }, CALL_OPTIONS).then(
      ({ channels }) => channels.forEach(({ channel }) => learn(channel)),
      () => {},
    );
    await this.#trashLoaded;
    const unknown = [...new Set(channelIds)].filter((channelId) => channelId && !this.#names.has(channelId));
    while (unknown.length > 0) {
      await Promise.allSettled(
        unknown.splice(0, LOOKUPS_AT_ONCE).map(async (channelId) => learn(await findChannel(this.#client, channelId))),
      );
    }
  }

  /** @param {string} channelId empty for a private channel that the caller may not know of */
  element(channelId) {
    const isPrivate = channelId === '' || isPrivateId(channelId);
    const name = this.#names.get(channelId);
    if (isPrivate && name === undefined) return t('a private channel|in place of its name in an event');
    return make(
      'b',
      {},
      isPrivate ? icon('lock', t('Private|channel')) : null,
      make('bdi', {}, labelOf({ name: name ?? channelId, isPrivate })),
    );
  }
}

/** @param {AdminEvent} event */
function channelIdOf(event) {
  const { kind } = wordsOf(event);
  if (kind === 'guest') return splitDetail(event.detail).own;
  return kind === 'channel' ? event.target : '';
}

/**
 * @param {AdminEvent} event
 * @param {ChannelNames} channels
 */
function rowOf(event, channels) {
  const { unixMs, actorId, target } = event;
  const { kind, sentence } = wordsOf(event);
  const words = sentence({
    actor: actorId ? nameElement(actorId) : t('The server|the actor of an event'),
    name: kind === 'person' || kind === 'guest' ? nameElement(target) : '',
    group: make('b', { dir: 'ltr' }, `@${target}`),
    hold: make('b', { dir: 'ltr' }, target),
    channel: channels.element(channelIdOf(event)),
  });
  const selection = selectionLines(event, {
    person: (userId) => nameElement(userId),
    channel: (id) => channels.element(id),
  });
  return make(
    'li',
    {},
    make(
      'div',
      { class: 'row-text' },
      make('span', {}, ...words, splitDetail(event.detail).repeats),
      ...selection.map((line) => make('div', { class: 'event-selection' }, ...line)),
      ' ',
      make('small', {}, make('time', { datetime: new Date(Number(unixMs)).toISOString() }, timeText(unixMs))),
    ),
  );
}

/** @param {Admin} admin */
export function eventsTab(admin) {
  const { client } = admin;
  const channels = new ChannelNames(client);
  const side = filterChoice('event-side', { 'Done to': t('Done to'), 'Done by': t('Done by') });
  const list = new PagedList({
    id: 'event-list',
    search: {
      label: t('Filter by the id of a person, group or channel'),
      placeholder: t('Exact user, group or channel id'),
    },
    filter: side.element,
    load: async (pageToken, text) => {
      const field = side.read() === 'Done by' ? 'actorId' : 'target';
      const id = text.replace(/^[@#]/, '');
      const { events, nextPageToken } = await client.call(
        'ListAdminEvents',
        { pageToken, limit: ROWS_PER_STEP, ...(id && { [field]: id }) },
        CALL_OPTIONS,
      );
      await channels.load(events.flatMap((event) => [channelIdOf(event), ...selectedChannelIds(event)]));
      return { items: events, next: nextPageToken };
    },
    rowOf: (event) => rowOf(event, channels),
    countText: (count, isPartial) =>
      isPartial
        ? tn('The first {count} event', 'The first {count} events', count)
        : tn('{count} event', '{count} events', count),
    emptyText: (text) => (text ? t('No events match this id.') : t('No events yet.')),
  });
  return [
    section(
      '',
      t('Who has changed accounts, groups and channels, newest first.'),
      make('div', { class: 'token-list' }, list.element),
    ),
  ];
}
