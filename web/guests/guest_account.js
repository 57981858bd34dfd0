// What an admin does with a guest's account: its end, its channels, and the change from member to guest and back.
import { labelOf } from '../people/channel_names.js';
import { nameOfChannel } from '../people/channel_pages.js';
import { ChannelPicker, channelRowContent } from '../people/channel_picker.js';
import { confirmed } from '../lib/confirm.js';
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { endDateField } from './end_date.js';
import { CALL_OPTIONS, button, form } from '../lib/forms.js';
import { nameText } from '../people/names.js';
import { Outcome } from '../lib/outcome.js';
import { PagedList, ROWS_PER_STEP } from '../lib/paged_list.js';
import { askAndDo } from '../lib/question.js';
import { section } from '../lib/tabbed_dialog.js';
import { timeText } from '../lib/times.js';
import { held } from '../lib/held_calls.js';
import { commaList, t, tn } from '../languages/translate.js';

/** @typedef {import('../admin/admin_account.js').Admin} Admin */
/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('../raftogram.js').User} User */
/** @typedef {() => {element: HTMLElement, read: () => string[]}} ChooseRoles */

export const CHANNELS_AT_ONCE_MAX = 50; // the limit of CreateInvite
const CHANNELS_NAMED_MAX = 8;

/** @param {Channel} channel */
const labelOfChannel = (channel) => labelOf({ name: nameOfChannel(channel), isPrivate: channel.isPrivate });

/** @param {...(Node | string)} lines */
const consequences = (...lines) =>
  make('ul', { class: 'bullets consequences' }, ...lines.map((line) => make('li', {}, line)));

/**
 * All of the person's channels that this admin may list, also archived ones.
 * @param {Admin['client']} client
 * @param {string} memberId
 * @param {string} afterChannelId
 */
async function joinedPage(client, memberId, afterChannelId) {
  const { channels, hasMore } = await client.call(
    'ListChannels',
    { kinds: ['PUBLIC', 'PRIVATE'], memberId, afterChannelId, limit: ROWS_PER_STEP },
    CALL_OPTIONS,
  );
  return { items: channels, next: hasMore ? (channels.at(-1)?.channelId ?? '') : '' };
}

/**
 * @param {Admin} admin
 * @param {User} user
 */
function makeGuest({ client, ownUserId }, { userId }) {
  const end = endDateField('guest-end');
  const kept = make(
    'span',
    {},
    t(
      'They keep the public channels that they have joined, and their private conversations. Every other channel disappears for them.',
    ),
  );
  joinedPage(client, userId, '').then(
    ({ items, next }) => {
      const labels = items.filter(({ isPrivate }) => !isPrivate).map(labelOfChannel);
      if (labels.length === 0) return;
      const channels = commaList(labels.slice(0, CHANNELS_NAMED_MAX));
      setText(
        kept,
        labels.length > CHANNELS_NAMED_MAX || next
          ? t(
              'They keep the public channels that they have joined ({channels} and others), and their private conversations. Every other channel disappears for them.',
              { channels },
            )
          : t(
              'They keep the public channels that they have joined ({channels}), and their private conversations. Every other channel disappears for them.',
              { channels },
            ),
      );
    },
    () => {},
  ); // the sentence is true without the names
  const action = async () =>
    directory.learn([
      (await client.call('SetGuest', { userId, isGuest: true, untilUnixMs: end.read() }, CALL_OPTIONS)).user,
    ]);
  return askAndDo(
    {
      id: 'make-guest',
      title: t('Make {name} a guest?', { name: nameText(userId) }),
      text: t('This takes effect at once.'),
      submit: t('Make a guest'),
      action,
    },
    consequences(
      kept,
      userId === ownUserId
        ? t('You are no longer an admin, and only another admin can change that.')
        : t('Their roles stop counting, also an admin’s.'),
      t('They find only the people in their channels, and cannot create channels or add anybody.'),
      t('Their open invites end, and their webhooks pause.'),
      t('The private channels that they own pass to other members, for good.'),
      t('Others see the label “Guest” beside their name.'),
    ),
    end.element,
  );
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {ChooseRoles} chooseRoles
 */
function makeMember({ client }, { userId, roles, isExternal }, chooseRoles) {
  const choice = isExternal ? null : chooseRoles();
  const action = async () => {
    if (choice?.read().length === 0) throw new Error(t('Choose a role. An account without one can do nothing.'));
    // A guest's roles count for nothing, so this order never gives them the wrong ones.
    if (choice && choice.read().join() !== roles.join())
      await client.call('SetRoles', { userId, roles: choice.read() }, CALL_OPTIONS);
    const { user } = await client.call('SetGuest', { userId, isGuest: false }, CALL_OPTIONS).catch((error) => {
      throw error.reason === 'CANNOT_READ'
        ? new Error(t('These roles cannot read all of their channels. Choose others, or remove them from those first.'))
        : error;
    });
    directory.learn([user]);
  };
  return askAndDo(
    {
      id: 'make-member',
      title: t('Make {name} a member?', { name: nameText(userId) }),
      text: t('This takes effect at once.'),
      submit: t('Make a member'),
      action,
    },
    consequences(
      isExternal
        ? t(
            'They can read every public channel that their roles allow, with its history. Single sign-on has given them these: {roles}.',
            { roles: commaList(roles) || t('none|no roles') },
          )
        : t('They can read every public channel that their roles allow, with its history.'),
      t('They keep their channels.'),
      t('They find everybody, and their account has no last day.'),
    ),
    choice?.element ?? null,
  );
}

/**
 * @param {Admin} admin
 * @param {User} user
 */
function channelsSection({ client }, { userId }) {
  const outcome = new Outcome();
  /** @param {Channel} channel */
  const remove = async (channel) => {
    const question = {
      title: t('Remove {name} from {channel}?', { name: nameText(userId), channel: labelOfChannel(channel) }),
      text: t('They can no longer read it. Their messages stay.'),
      action: t('Remove'),
    };
    if (!(await confirmed(question))) return;
    await client.call('RemoveChannelMember', { channelId: channel.channelId, userId }, CALL_OPTIONS);
    list.remove(channel.channelId);
    outcome.tell(t('Removed from {channel}.', { channel: labelOfChannel(channel) }));
  };
  /** @param {Channel} channel */
  const rowOf = (channel) => {
    const control = button(t('Remove'), () => outcome.attempt(() => remove(channel)), 'button is-warning');
    control.setAttribute('aria-label', t('Remove from {channel}', { channel: labelOfChannel(channel) }));
    return make(
      'li',
      { 'data-key': channel.channelId },
      ...channelRowContent(channel, channel.isArchived ? t('Archived|channel') : ''),
      control,
    );
  };
  const list = new PagedList({
    id: 'guest-channels',
    load: (cursor) => joinedPage(client, userId, cursor),
    rowOf,
    emptyText: () => t('They are in no channel that you can see.'),
    countText: (count, isPartial) =>
      isPartial
        ? tn('The first {count} channel', 'The first {count} channels', count)
        : tn('{count} channel', '{count} channels', count),
  });
  const add = async () => {
    const picker = new ChannelPicker({ client, max: CHANNELS_AT_ONCE_MAX, isOffered: ({ isPrivate }) => !isPrivate });
    const action = async () => {
      if (picker.channelIds.length === 0) throw new Error(t('Choose a channel.'));
      for (const channelId of picker.channelIds)
        await client.call('AddChannelMembers', { channelId, userIds: [userId] }, CALL_OPTIONS);
    };
    await askAndDo(
      {
        id: 'guest-add',
        title: t('Add {name} to channels', { name: nameText(userId) }),
        text: t('They can read all of each channel’s history.'),
        submit: t('Add'),
        action,
      },
      picker.element,
    );
    list.reload();
  };
  return section(
    t('Channels'),
    t('They can read these and their direct messages. A private channel is listed if you are in it or may manage it.'),
    outcome.element,
    make('div', { class: 'token-list' }, list.element),
    button(t('Add to channels…'), add),
  );
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {ChooseRoles} chooseRoles
 * @param {() => void} redraw
 * @returns {HTMLElement[]}
 */
export function guestSections(admin, user, chooseRoles, redraw) {
  const { userId, isGuest, isBot, isDisabled, guestUntilUnixMs = '0' } = user;
  /** @param {Promise<void>} asked */
  const redrawAfter = (asked) =>
    asked.then(() => {
      if (directory.account(userId)?.isGuest !== isGuest) redraw();
    });
  if (isBot && !isGuest) return [];
  if (!isGuest) {
    return [
      section(
        t('Guest access'),
        t('A guest sees only the channels that they were added to.'),
        button(t('Make a guest…'), () => redrawAfter(makeGuest(admin, user))),
      ),
    ];
  }
  const end = endDateField('guest-last-day', guestUntilUnixMs);
  const hasEnded = Number(guestUntilUnixMs) > 0 && Number(guestUntilUnixMs) <= Date.now();
  const action = async () => {
    // SetGuest would also turn them back into a guest.
    const {
      users: [now],
    } = await held('SetGuest', () => admin.client.call('GetUsers', { userIds: [userId] }, CALL_OPTIONS));
    directory.learn([now]);
    if (!now.isGuest) throw new Error(t('Somebody has made them a member meanwhile, so they have no last day.'));
    directory.learn([
      (await admin.client.call('SetGuest', { userId, isGuest: true, untilUnixMs: end.read() }, CALL_OPTIONS)).user,
    ]);
    return isDisabled ? t('Saved. The account is still disabled: enable it under “Leaving”.') : t('Saved.');
  };
  return [
    section(
      t('Guest'),
      hasEnded
        ? t('They see only the channels that they were added to. Their time ended on {time}.', {
            time: timeText(guestUntilUnixMs),
          })
        : t('They see only the channels that they were added to.'),
      form({ id: 'guest-end-form', submit: t('Save last day'), action, look: '' }, end.element),
    ),
    channelsSection(admin, user),
    section(
      t('Membership'),
      t('A member can use whatever their roles allow.'),
      button(t('Make a member…'), () => redrawAfter(makeMember(admin, user, chooseRoles))),
    ),
  ];
}
