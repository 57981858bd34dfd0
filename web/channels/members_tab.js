// The people in a conversation's details: its members, with the changes that the user may make, and who else has a
// public channel open.
import { confirmed } from '../lib/confirm.js';
import { openAddMembers } from './conversation_dialogs.js';
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, moreButton } from '../lib/forms.js';
import { isGuest, queueMembers } from '../guests/guests.js';
import { avatar, nameElement, nameText } from '../people/names.js';
import { section } from '../lib/tabbed_dialog.js';
import { follow, signal, watch } from '../store/effects.js';
import { place } from '../store/state.js';
import { whenConnected } from '../lib/connection.js';
import { actions } from '../store/actions.js';
import { commaList, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').ChannelMember} Member */
/** @typedef {import('./details.js').Details} Details */
/** @typedef {import('./details.js').Channel} Channel */

const PAGE = 200;

/** @type {(details: Details, userId: string, ...more: Node[]) => HTMLElement} Opens the person's card. */
function personButton({ parts: { people } }, userId, ...more) {
  const choice = button('', () => people.open(userId), 'row-button');
  choice.append(avatar(userId), make('span', { class: 'row-text' }, nameElement(userId), ...more));
  return choice;
}

/**
 * @param {Details} details
 * @param {string} title
 * @param {() => Member[]} [listed] are left out, and without anybody else the section is hidden
 */
function presentPeople(details, title, listed) {
  const list = make('ul', { class: 'rows', id: 'people-list', tabindex: '-1' });
  const more = make('p', { class: 'part-note' });
  const element = section(title, '', list, more);
  follow(() => {
    const { userIds, count } = place.present;
    const rest = count - userIds.size;
    setText(
      more,
      rest > 0
        ? tn('and {count} more|people', 'and {count} more|people', rest, { count: rest })
        : count === 0
          ? t('Nobody at the moment.')
          : '',
    );
  });
  const others = () => [...place.present.userIds].filter((id) => !listed?.().some(({ userId }) => userId === id));
  watch(
    () => others().sort((a, b) => nameText(a).localeCompare(nameText(b))),
    (userIds) => {
      if (list.contains(document.activeElement)) list.focus();
      list.replaceChildren(...userIds.map((userId) => make('li', {}, personButton(details, userId))));
      element.hidden = listed !== undefined && userIds.length === 0;
    },
  );
  return element;
}

class MemberList {
  #details;
  #context;
  #channel;
  /** @type {{value: Member[]}} */
  #members = signal([]);
  #pages = 1;
  #round = 0; // the response to an earlier load is dropped
  #orphaned = make(
    'p',
    { class: 'part-note', hidden: '' },
    t('The owner’s account is disabled. The member who has been here longest can choose a new one.'),
  );
  #count = make('h3');
  #unnamed = make('p', { class: 'part-note', hidden: '' });
  #add;
  #status = make('div', { class: 'part-note', 'aria-live': 'polite' });
  #list = make('ul', { class: 'rows members', tabindex: '-1' });
  #problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  #more = moreButton(t('Show more'), () => {
    this.#pages += 1;
    this.load();
  });

  /**
   * @param {Details} details
   * @param {Channel} channel
   */
  constructor(details, channel) {
    const { client, login, conversations } = details.parts;
    this.#details = details;
    this.#context = { client, me: login.subject, onDone: (/** @type {Channel} */ changed) => details.changed(changed) };
    this.#channel = channel;
    this.#more.hidden = true;
    this.#add = channel.isDirect
      ? make('p', { class: 'part-note' }, t('To talk with other people too, start a new direct message.'))
      : button(
          t('Add people'),
          () =>
            openAddMembers(
              client,
              channel,
              this.#members.value.map(({ userId }) => userId),
            ),
          'button primary',
        );
    const present = channel.isPrivate ? null : presentPeople(details, t('Also here now'), () => this.#members.value);
    const head = channel.isPrivate ? this.#add : make('div', { class: 'members-head' }, this.#count, this.#add);
    const queued = make('div', { class: 'part-note', 'aria-live': 'polite' });
    follow(() =>
      setText(
        queued,
        sentences(
          ...actions
            .all('members')
            .filter(({ args, isDeferred }) => isDeferred && args.channelId === channel.channelId)
            .map(({ args }) => {
              const names = commaList(args.userIds.map(nameText));
              return args.isAdded
                ? t('{names} will be added once you are connected.', { names })
                : t('{names} will be removed once you are connected.', { names });
            }),
        ),
      ),
    );
    this.content = [
      head,
      this.#orphaned,
      this.#problem,
      queued,
      this.#status,
      this.#list,
      this.#more,
      this.#unnamed,
      present,
    ];
    watch(
      () => (channel.isPrivate ? place.memberChecks : details.memberCount),
      () => this.load(),
    );
    watch(
      () => ({
        members: this.#members.value,
        // Only so that the rows are drawn again once the directory knows their accounts.
        guestCount: this.#members.value.filter(({ userId }) => isGuest(userId)).length,
        mayChange: conversations.allows('remove_members', channel.channelId),
        isOrphaned: this.#members.value.some(({ userId, isOwner }) => isOwner && directory.account(userId)?.isDisabled),
      }),
      ({ members, mayChange, isOrphaned }) => {
        this.#orphaned.hidden = !isOrphaned;
        if (this.#list.contains(document.activeElement)) this.#list.focus();
        this.#list.replaceChildren(...members.map((member) => this.#row(member, mayChange)));
        this.follow();
      },
    );
  }

  follow() {
    const { userIds } = place.present;
    this.#add.hidden =
      !this.#channel.isDirect && !this.#details.parts.conversations.allows('add_members', this.#channel.channelId);
    setText(this.#count, tn('{count} member', '{count} members', this.#details.memberCount ?? 0));
    for (const row of this.#list.children)
      setText(row.querySelector('small'), userIds.has(row.dataset.userId) ? t('Here now') : '');
  }

  async load() {
    this.#round += 1;
    const round = this.#round;
    /** @type {Member[]} */
    const members = [];
    let hasMore = true;
    /** @type {Channel | undefined} */
    let counted;
    try {
      for (let pages = 0; hasMore && pages < this.#pages; pages += 1) {
        const params = { channelId: this.#channel.channelId, afterUserId: members.at(-1)?.userId ?? '', limit: PAGE };
        const page = await whenConnected(this.#status, () =>
          this.#context.client.call('ListChannelMembers', params, CALL_OPTIONS),
        );
        if (round !== this.#round) return;
        members.push(...page.members);
        hasMore = page.hasMore;
      }
      const { channelId, isPrivate } = this.#channel;
      const { channels = [] } = isPrivate
        ? {}
        : await this.#context.client.call('ListChannels', { prefix: channelId, limit: 1 }, CALL_OPTIONS);
      if (round !== this.#round) return;
      counted = channels.find((row) => row.channelId === channelId);
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.#members.value = members;
    this.#more.hidden = !hasMore;
    const unnamed = hasMore ? 0 : (counted?.joinedCount ?? 0) - members.length;
    this.#unnamed.hidden = unnamed <= 0;
    setText(
      this.#unnamed,
      tn(
        'And {count} without an account, whose names are not known.',
        'And {count} without an account, whose names are not known.',
        unnamed,
        { count: unnamed },
      ),
    );
    if (counted && counted.joinedCount !== this.#details.memberCount) this.#details.changed(counted);
    const owner = members.find(({ isOwner }) => isOwner);
    if (owner) directory.refresh(owner.userId, 0);
  }

  /**
   * @param {Member} member
   * @param {boolean} mayChange
   */
  #row({ userId, isOwner }, mayChange) {
    /** @type {(label: string, change: () => Promise<void>) => HTMLElement} */
    const action = (label, change) => {
      const element = button(label, () => this.#attempt(change), 'text-button');
      element.setAttribute('aria-label', t('{action}: {name}', { action: label, name: nameText(userId) }));
      return element;
    };
    const { isPrivate } = this.#channel;
    const person = isPrivate
      ? [avatar(userId), make('span', { class: 'row-text' }, nameElement(userId), make('small'))]
      : [personButton(this.#details, userId, make('small'))];
    return make(
      'li',
      { 'data-user-id': userId },
      ...person,
      make(
        'span',
        { class: 'member-actions' },
        isOwner ? make('span', { class: 'tag is-good' }, t('Owner')) : null,
        isPrivate && (mayChange || !this.#orphaned.hidden) && !isOwner && !isGuest(userId)
          ? action(t('Make owner'), () => this.#makeOwner(userId))
          : null,
        mayChange && userId !== this.#context.me ? action(t('Remove'), () => this.#remove(userId)) : null,
      ),
    );
  }

  /** @param {() => Promise<void>} change */
  async #attempt(change) {
    this.#problem.hidden = true;
    try {
      await change();
    } catch (error) {
      this.#fail(error);
    }
    if (this.#list.isConnected) this.load();
  }

  /** @param {unknown} error */
  #fail(error) {
    setText(this.#problem, describe(error));
    this.#problem.hidden = false;
  }

  /** @param {string} userId */
  async #makeOwner(userId) {
    const text = t(
      'A channel has one owner, who can remove members and messages, and delete the channel. The former owner’s webhooks pause until the new one adopts them.',
    );
    if (
      !(await confirmed({
        title: t('Make {name} the owner?', { name: nameText(userId) }),
        text,
        action: t('Make owner'),
      }))
    )
      return;
    const { client, onDone } = this.#context;
    onDone(
      (await client.call('SetChannelOwner', { channelId: this.#channel.channelId, userId }, CALL_OPTIONS)).channel,
    );
  }

  /** @param {string} userId */
  async #remove(userId) {
    const text =
      this.#channel.isPrivate || isGuest(userId)
        ? t('They lose access to the channel and its history at once. Their messages stay.')
        : t('The channel leaves their sidebar. It is public, so they can still read it and join again.');
    if (!(await confirmed({ title: t('Remove {name}?', { name: nameText(userId) }), text, action: t('Remove') })))
      return;
    await queueMembers(this.#channel.channelId, { userIds: [userId], isAdded: false });
  }
}

/** @type {(details: Details, channel: Channel) => import('./details_panel.js').View} */
export function membersTab(details, channel) {
  return details.memberCount === undefined
    ? { content: [presentPeople(details, t('Here now'))] }
    : new MemberList(details, channel);
}
