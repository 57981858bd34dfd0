// The view of everything unread, and the entry of this folder's part that loads on demand. Groups keep their places
// while it is open: one that is marked stays, and what arrives waits behind a button.
import { t, tn } from '../languages/translate.js';
import { whenConnected } from '../lib/connection.js';
import { make, part, setText } from '../lib/dom.js';
import { button, describe, moreButton } from '../lib/forms.js';
import { Panel } from '../lib/panel.js';
import { holdShifts, watchPointer } from '../lib/pointer_watch.js';
import { movedTo } from '../make_private/moves.js';
import { labelOf } from '../people/channel_names.js';
import { isPassing } from '../raftogram.js';
import { afterChange } from '../store/effects.js';
import { overrides } from '../store/overrides.js';
import { session, tab } from '../store/state.js';
import { checkOverrides, scanInbox } from './inbox_scan.js';
import { markOpened } from './opened_marks.js';
import { askToReadAll, byPlace, markOf, unreadPart } from './read_all.js';
import { beyondSidebar } from './unread.js';
import { paced } from '../lib/paced.js';
import { UnreadGroup } from './unread_group.js';

export { askToReadAll };

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('./unread_group.js').Source} Source */

const STEP = 5; // groups
const GROUPS_MAX = 50; // the first ones make room
const RELOADS_MAX = 2; // groups, in a second
const MOVES_MAX = 20; // look-ups in one check

/** @param {Source} source */
const keyOf = ({ channelId, root, item }) => `${root}/${item?.sequence}/${channelId}`;

/** @param {Parts} parts The overrides of a channel that was made private follow it first, or they would be removed. */
async function check(parts) {
  const { client, channels, timeline } = parts;
  const unlisted = [...overrides.all.keys()].filter((id) => !channels.isListed(id));
  for (const channelId of unlisted.slice(0, MOVES_MAX)) {
    const error = await client.call('ReadHistory', { channelId, limit: 1 }).then(
      () => undefined,
      (problem) => problem,
    );
    if (error && isPassing(error)) return;
    const newId = movedTo(error);
    const own = overrides.entries.filter(([id]) => id === channelId);
    if (newId)
      overrides.change(
        own.flatMap(([id, field, value]) => [
          [id, field, null],
          [newId, field, value],
        ]),
      );
    else if (error?.reason === 'CHANNEL_NOT_FOUND') overrides.change(own.map(([id, field]) => [id, field, null]));
  }
  await channels.learn(unlisted.filter((id) => channels.hasCustomers && channels.isPrivate(id)));
  /** @param {string} channelId */
  const isJoined = (channelId) => channels.isListed(channelId) || channels.about(channelId)?.hasEndUsers;
  await checkOverrides(
    client,
    (channelId) => !channels.hasListedJoined || isJoined(channelId) || channelId === timeline.channelId,
    (channelId) => !channels.isListed(channelId) && !unlisted.includes(channelId),
  ); // the next check looks it up
  if (channels.hasListedJoined) await markOpened(parts);
}

/** @type {(() => void) | undefined} */
let pacedCheck;

/** @param {Parts} parts After a failure, the next change or connection checks again. */
export const checkSoon = (parts) => (pacedCheck ??= paced(() => check(parts).catch(() => {})))();

export class UnreadPanel {
  #parts;
  /** @type {UnreadGroup[]} */
  #groups = [];
  /** @type {Set<string>} the groups that have been shown */
  #keys = new Set();
  /** @type {{items: import('../store/overrides.js').Item[], isWhole: boolean, changes: number} | undefined} */
  #inbox;
  #turn = 0; // so that a busy channel does not take all reloads
  #status = make('p', { class: 'panel-status', role: 'status' });
  #list = make('div', { id: 'unread-groups' });
  #kept = make('div', { id: 'unread-kept' }); // links to the offline copy
  #more = moreButton('', () => this.#extend()[0]?.element.querySelector('a')?.focus());
  #readAll = button(
    t('Mark all as read'),
    async () => {
      if (await askToReadAll(this.#parts)) this.#close();
    },
    'text-button',
  );
  #body = make('div', { class: 'panel-body', tabindex: '-1' }, this.#list, this.#status, this.#kept, this.#more);
  #panel = new Panel({
    name: 'unread',
    kind: 'list',
    title: [t('Unread')],
    actions: [this.#readAll],
    content: [this.#body],
    onDismiss: () => this.#close(),
  });
  #followSoon = paced(() => this.#follow());
  #mustWait = holdShifts(watchPointer('#unread-groups', this.#followSoon), this.#followSoon);

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    afterChange(() => [parts.channels.statesVersion, tab.inboxChanges, session.overridden], this.#followSoon);
    afterChange(
      () => [tab.isLocked, tab.name],
      () => this.#close(),
    );
  }

  toggle() {
    if (this.#panel.isOpen) {
      this.#close();
      return;
    }
    this.#panel.open();
    part('unread-button').setAttribute('aria-expanded', 'true');
    setText(this.#status, t('Loading…'));
    this.#more.hidden = true;
    this.#body.focus();
    this.#follow();
  }

  #close() {
    this.#panel.close();
    part('unread-button').setAttribute('aria-expanded', 'false');
    this.forget(() => true);
    this.#keys.clear();
    this.#kept.replaceChildren();
    this.#inbox = undefined;
  }

  /** @param {(channelId: string) => boolean} isGone */
  forget(isGone) {
    for (const group of this.#groups) if (isGone(group.source.channelId)) group.close();
    this.#groups = this.#groups.filter(({ element }) => element.isConnected);
  }

  /** @returns {Source[]} those not shown yet: direct messages, mentions, threads, and then the other channels */
  get #waiting() {
    const { channels, sidebar } = this.#parts;
    const listed = sidebar.unreadIds.map((channelId) => ({
      channelId,
      root: 0,
      mark: unreadPart(channels.get(channelId)),
    }));
    const others = byPlace(beyondSidebar(this.#parts, this.#inbox?.items ?? [])).flatMap((place) => {
      const [{ channelId, root }] = place;
      // After a scan that was cut short, earlier replies may be unread too.
      if (root)
        return [{ channelId, root, mark: { ...markOf(place), ...(!this.#inbox?.isWhole && { sequence: root + 1 }) } }];
      return place.map((item) => ({ channelId, root, item, mark: markOf([item]) }));
    });
    return [
      ...listed.filter(({ mark }) => mark.mentions),
      ...others,
      ...listed.filter(({ mark }) => !mark.mentions),
    ].filter((source) => !this.#keys.has(keyOf(source)));
  }

  async #loadInbox() {
    const { client, channels } = this.#parts;
    const changes = tab.inboxChanges;
    if (this.#inbox?.changes === changes) return;
    const scan = session.inboxUnread > 0 ? await scanInbox(client, true) : { items: [], isWhole: true };
    await channels.learn(
      [...new Set([...scan.items, ...session.overridden].map(({ channelId }) => channelId))].slice(0, GROUPS_MAX),
    );
    this.#inbox = { ...scan, changes };
  }

  #showKept() {
    const { channels, sidebar } = this.#parts;
    this.#kept.replaceChildren(
      ...sidebar.unreadIds
        .slice(0, GROUPS_MAX)
        .map((channelId) =>
          make(
            'a',
            { class: 'hit', href: `#${encodeURIComponent(channelId)}` },
            make('bdi', {}, labelOf({ ...channels.about(channelId), name: channels.nameOf(channelId) })),
          ),
        ),
    );
  }

  async #follow() {
    if (!this.#panel.isOpen) return;
    if (!tab.isConnected && this.#groups.length === 0) this.#showKept();
    const failure = await whenConnected(this.#status, () => this.#loadInbox()).then(() => '', describe);
    this.#kept.replaceChildren();
    if (!this.#panel.isOpen) return;
    if (this.#groups.length === 0) this.#extend();
    this.#showRest();
    if (failure) setText(this.#status, failure);
    const stale = this.#groups.filter(
      ({ state, source }) => state !== this.#parts.channels.stateOf([source.channelId]),
    );
    if (this.#mustWait(stale.length > 0)) return; // a group grows and shrinks with its messages
    for (let i = 0; i < Math.min(RELOADS_MAX, stale.length); i += 1) stale[(this.#turn += 1) % stale.length].load(0);
    if (stale.length > RELOADS_MAX) this.#followSoon();
  }

  /** Returns the new groups. */
  #extend() {
    const added = this.#waiting.slice(0, STEP).map((source) => new UnreadGroup(this.#parts, source));
    this.#groups.push(...added);
    for (const group of this.#groups.splice(0, Math.max(0, this.#groups.length - GROUPS_MAX))) group.close();
    for (const group of added) {
      this.#keys.add(keyOf(group.source));
      this.#list.append(group.element);
      group.load();
    }
    this.#showRest();
    return added;
  }

  #showRest() {
    const { length } = this.#waiting;
    this.#more.hidden = length === 0;
    this.#readAll.hidden = part('read-all-button').hidden;
    setText(
      this.#more,
      tn('Show {count} more conversation', 'Show {count} more conversations', Math.min(length, STEP)),
    );
    setText(
      this.#status,
      length > 0
        ? ''
        : this.#groups.length > 0
          ? t('There are no other unread conversations.')
          : t('You have read everything.'),
    );
  }
}
