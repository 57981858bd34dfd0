// Tells of direct messages, mentions and replies outside the open conversation: with a count on the back arrow and on
// the app's icon, and with a brief notice that screen readers announce. A keyword gets only the notice. It quotes no
// text, which could be deleted.
import { hitListeners } from '../keywords/keywords.js';
import { make, part, setText } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { placeOf, threadInAddress } from '../messages/message_rows.js';
import { isOutsideHours } from '../notifications/hours.js';
import { labelOf } from '../people/channel_names.js';
import { isQuiet } from '../people/status.js';
import { keepBadge } from '../push/push.js';
import { derive, follow, watch } from '../store/effects.js';
import { place, session, slices, tab } from '../store/state.js';
import { showList } from './navigation.js';
import { Panel } from '../lib/panel.js';
import { sleep } from '../client/timing.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {{channelId: string, address: string, text: string}} Alert */

const GATHER_MS = 500; // what a reconnect brings makes one notice
const SHOWN_MS = 6000; // also the least time between two
const ITEMS_MAX = 20; // of the inbox, for one notice

class Alerts {
  #parts;
  /** @type {Map<string, {last: number, mentions: number}> | undefined} */
  #seen;
  #inboxUnread = 0;
  #newItems = 0;
  /** @type {Set<string>} */
  #channelIds = new Set();
  /** @type {Map<string, import('../keywords/keywords.js').Hit>} the latest of each channel */
  #hits = new Map();
  #isBusy = false;
  #link = make('a', { class: 'alert-notice', id: 'alert-notice', hidden: '' });
  #spoken = make('div', { class: 'visually-hidden', id: 'alert-announcer', 'aria-live': 'polite' });

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    part('notice-rows').append(this.#link);
    part('app').append(this.#spoken);
    hitListeners.push((hit) => {
      this.#hits.set(hit.channelId, hit);
      this.#tell();
    });
    this.#link.addEventListener('click', (/** @type {Event} */ event) => {
      if (this.#link.hash !== '') return;
      event.preventDefault();
      this.#show();
      Panel.dismissAll();
      showList();
    });
    watch(
      () => [tab.isListed, tab.connection.shown, slices.counts.version, session.inboxUnread],
      () => this.#compare(),
    );
    watch(
      () => [place.address, tab.isLocked],
      () => this.#show(),
    );
    watch(
      () => parts.channels.size,
      (size, before = 0) => {
        if (size < before) this.#show();
      },
    ); // it may name the lost one
  }

  /** What the first list brings is not new, unless the user has been reading offline. Nor is what they mark as unread. */
  #compare() {
    const isOffline = tab.connection.shown === 'lost' && session.hasChannels && !tab.isIdentified;
    if (!tab.isListed && !isOffline) return;
    const before = isOffline ? undefined : this.#seen;
    this.#seen = new Map(
      slices.counts
        .values()
        .map(({ channelId, marks, lastSequence, mentions }) => [
          channelId,
          { last: marks?.last ?? lastSequence, mentions },
        ]),
    );
    if (before) this.#newItems += Math.max(0, session.inboxUnread - this.#inboxUnread);
    this.#inboxUnread = session.inboxUnread;
    for (const [channelId, { last, mentions }] of before ? this.#seen : []) {
      const known = before?.get(channelId) ?? { last: 0, mentions: 0 };
      if (last > known.last && mentions > known.mentions) this.#channelIds.add(channelId);
    }
    this.#tell();
  }

  async #tell() {
    if (this.#isBusy || this.#channelIds.size + this.#newItems + this.#hits.size === 0) return;
    this.#isBusy = true;
    await sleep(GATHER_MS);
    const alerts = await this.#collect();
    if (alerts.length > 0) {
      this.#show(
        alerts.length === 1
          ? alerts[0]
          : {
              address: '#',
              text: tn(
                'New messages for you in {count} conversation',
                'New messages for you in {count} conversations',
                alerts.length,
              ),
            },
      );
      await sleep(SHOWN_MS);
      this.#show();
    }
    this.#isBusy = false;
    this.#tell();
  }

  /** @returns {Promise<Alert[]>} one for each conversation */
  async #collect() {
    const { client, channels } = this.#parts;
    const [counted, limit] = [[...this.#channelIds], Math.min(this.#newItems, ITEMS_MAX, session.inboxUnread)];
    const hits = [...this.#hits.values()].map((hit) => ({ ...hit, reason: 'KEYWORD' }));
    this.#hits.clear();
    this.#channelIds.clear();
    this.#newItems = 0;
    if (document.hidden) return [];
    const page = limit > 0 ? await client.call('ListInbox', { unreadOnly: true, limit }).catch(() => null) : null;
    const found = [
      ...[...hits, ...(page?.items ?? [])].map(({ channelId, message, reason }) => ({
        channelId,
        address: placeOf(channelId, message),
        thread: message.isThreadOnly ? Number(message.threadSequence) : 0,
        reason,
      })),
      ...counted
        .filter((channelId) => channels.get(channelId)?.mentions > 0)
        .map((channelId) => ({ channelId, address: `#${encodeURIComponent(channelId)}`, thread: 0, reason: '' })),
    ];
    const due = () =>
      found.filter(
        ({ channelId, thread }) =>
          !memory.isMuted(channelId) && !(channelId === place.channelId && [0, threadInAddress()].includes(thread)),
      );
    if (due().length === 0) return [];
    const [isBusy, isOff] = await Promise.all([
      isQuiet(tab.name),
      isOutsideHours(client),
      channels.learn(due().map(({ channelId }) => channelId)),
    ]);
    if (isBusy || tab.isLocked) return [];
    return [...new Map(due().map((item) => [item.channelId, item])).values()].flatMap(
      ({ channelId, address, reason }) => {
        const channel = channels.about(channelId);
        if (!channel) return [];
        if (channel.isDirect && channel.memberIds?.join() === tab.name)
          return [{ channelId, address, text: t('You have a reminder') }];
        if (isOff) return [];
        const label = labelOf({ ...channel, name: channels.nameOf(channelId) });
        const text = channel.isDirect
          ? t('New direct message: {name}', { name: channel.name })
          : reason === 'REPLY'
            ? t('New reply in {channel}', { channel: label })
            : channel.hasEndUsers
              ? t('New message in {channel}', { channel: label })
              : reason === 'KEYWORD'
                ? t('One of your keywords is in {channel}', { channel: label })
                : t('New mention in {channel}', { channel: label });
        return [{ channelId, address, text }];
      },
    );
  }

  /** A sidebar that is in view shows it already. */
  #show({ address, text } = { address: '', text: '' }) {
    this.#link.hidden = text === '' || (part('sidebar').offsetParent !== null && !part('sidebar').inert);
    this.#link.setAttribute('href', address);
    setText(this.#link, this.#link.hidden ? '' : text);
    setText(this.#spoken, text);
  }
}

/** @param {Parts} parts */
export function startAlerts(parts) {
  const { channels } = parts;
  new Alerts(parts);
  /** @param {{channelId: string, isDirect: boolean}} counts */
  const isSilent = ({ channelId, isDirect }) => isDirect && memory.isMuted(channelId);
  /** @param {(counts: any) => boolean} isLeftOut */
  const countWithout = (isLeftOut) =>
    channels.unread.filter(isLeftOut).reduce((left, { mentions }) => left - mentions, channels.totals.mentions);
  follow(() => {
    const count = countWithout((counts) => isSilent(counts) || counts.channelId === place.channelId);
    part('back-count').hidden = count === 0;
    setText(part('back-count'), count > 99 ? '99+' : String(count));
    part('back-button').setAttribute(
      'aria-label',
      count > 0
        ? tn('Back to the channels, {count} new for you', 'Back to the channels, {count} new for you', count, { count })
        : t('Back to the channels'),
    );
  });
  const badge = derive(
    () =>
      tab.isSwept &&
      !tab.isLocked && {
        count: countWithout(isSilent),
        inboxUnread: session.inboxUnread,
        directs: Object.fromEntries(
          channels.unread
            .filter(({ isDirect }) => isDirect)
            .map(({ channelId, lastSequence }) => [channelId, lastSequence]),
        ),
        privateIds: channels.sorted
          .filter(({ isPrivate, isDirect }) => isPrivate && !isDirect)
          .map(({ channelId }) => channelId),
      },
  );
  // Without a connection, the service worker knows better.
  const keep = () => {
    if (badge.value && tab.isConnected) keepBadge(badge.value);
  };
  watch(() => [badge.value, tab.isConnected], keep);
  document.addEventListener('visibilitychange', keep);
}
