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

/** @typedef {import('../admin/admin_account.js').Admin} Admin */
/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('../raftogram.js').User} User */
/** @typedef {() => {element: HTMLElement, read: () => string[]}} ChooseRoles */

export const CHANNELS_AT_ONCE_MAX = 50; // the limit of CreateInvite
const CHANNELS_NAMED_MAX = 8;

/** @param {Channel} channel */
const labelOfChannel = (channel) => labelOf({ name: nameOfChannel(channel), isPrivate: channel.isPrivate });

/** @param {...(Node | string)} lines */
const consequences = (...lines) => make('ul', { class: 'bullets consequences' }, ...lines.map((line) => make('li', {}, line)));

/**
 * Without `conversations: [access]`, these are the public ones.
 * @param {Admin['client']} client
 * @param {string} readerId
 * @param {string} afterChannelId
 */
async function joinedPage(client, readerId, afterChannelId) {
  const { channels, hasMore } = await client.call('ListChannels', { joinedOnly: true, readerId, afterChannelId, limit: ROWS_PER_STEP }, CALL_OPTIONS);
  return { items: channels.filter(({ isDirect }) => !isDirect), next: hasMore ? channels.at(-1)?.channelId ?? '' : '' };
}

/**
 * @param {Admin} admin
 * @param {User} user
 */
function makeGuest({ client, ownUserId }, { userId }) {
  const end = endDateField('guest-end');
  const kept = make('span', {}, 'They keep the public channels that they have joined');
  joinedPage(client, userId, '').then(({ items, next }) => {
    const labels = items.filter(({ isPrivate }) => !isPrivate).map(labelOfChannel);
    const rest = labels.length > CHANNELS_NAMED_MAX || next ? ' and others' : '';
    if (labels.length > 0) setText(kept, `${kept.textContent} (${labels.slice(0, CHANNELS_NAMED_MAX).join(', ')}${rest})`);
  }, () => {}); // the sentence is true without the names
  const action = async () => directory.learn([(await client.call('SetGuest', { userId, isGuest: true, untilUnixMs: end.read() }, CALL_OPTIONS)).user]);
  return askAndDo({ id: 'make-guest', title: `Make ${nameText(userId)} a guest?`, text: 'This takes effect at once.', submit: 'Make a guest', action },
    consequences(
      make('span', {}, kept, ', and their private conversations. Every other channel disappears for them.'),
      userId === ownUserId ? 'You are no longer an admin, and only another admin can change that.' : 'Their roles stop counting, also an admin’s.',
      'They find only the people in their channels, and cannot create channels or add anybody.',
      'Their open invites end, and their webhooks pause.',
      'Others see the label “Guest” beside their name.'),
    end.element);
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {ChooseRoles} chooseRoles
 */
function makeMember({ client }, { userId, roles, isExternal }, chooseRoles) {
  const choice = isExternal ? null : chooseRoles();
  const action = async () => {
    if (choice?.read().length === 0) throw new Error('Choose a role. A member without one loses all public channels.');
    // A guest's roles count for nothing, so this order never gives them the wrong ones.
    if (choice && choice.read().join() !== roles.join()) await client.call('SetRoles', { userId, roles: choice.read() }, CALL_OPTIONS);
    directory.learn([(await client.call('SetGuest', { userId, isGuest: false }, CALL_OPTIONS)).user]);
  };
  return askAndDo({ id: 'make-member', title: `Make ${nameText(userId)} a member?`, text: 'This takes effect at once.', submit: 'Make a member', action },
    consequences(
      `They can read every public channel that their roles allow, with its history.${isExternal ? ` Single sign-on has given them these: ${roles.join(', ') || 'none'}.` : ''}`,
      'They find everybody, and their account has no last day.'),
    choice?.element ?? null);
}

/**
 * @param {Admin} admin
 * @param {User} user
 */
function channelsSection({ client }, { userId }) {
  const outcome = new Outcome();
  /** @param {Channel} channel */
  const remove = async (channel) => {
    const question = { title: `Remove ${nameText(userId)} from ${labelOfChannel(channel)}?`, text: 'They can no longer read it. Their messages stay.', action: 'Remove' };
    if (!await confirmed(question)) return;
    await client.call('RemoveChannelMember', { channelId: channel.channelId, userId }, CALL_OPTIONS);
    list.remove(channel.channelId);
    outcome.tell(`Removed from ${labelOfChannel(channel)}.`);
  };
  /** @param {Channel} channel */
  const rowOf = (channel) => {
    const control = button('Remove', () => outcome.attempt(() => remove(channel)), 'button is-warning');
    control.setAttribute('aria-label', `Remove from ${labelOfChannel(channel)}`);
    return make('li', { 'data-key': channel.channelId }, ...channelRowContent(channel), control);
  };
  const list = new PagedList({
    id: 'guest-channels', load: (cursor) => joinedPage(client, userId, cursor), rowOf, noun: 'channel', emptyText: () => 'They are in no public channel.',
  });
  const add = async () => {
    const picker = new ChannelPicker({ client, max: CHANNELS_AT_ONCE_MAX, isOffered: ({ isPrivate }) => !isPrivate });
    const action = async () => {
      if (picker.channelIds.length === 0) throw new Error('Choose a channel.');
      for (const channelId of picker.channelIds) await client.call('AddChannelMembers', { channelId, userIds: [userId] }, CALL_OPTIONS);
    };
    await askAndDo({ id: 'guest-add', title: `Add ${nameText(userId)} to channels`, text: 'They can read all of each channel’s history.', submit: 'Add', action }, picker.element);
    list.reload();
  };
  return section('Channels', 'Archived channels may be missing here. A private one is managed by its members.', outcome.element,
    make('div', { class: 'token-list' }, list.element), button('Add to channels…', add));
}

/**
 * Empty on a node of a release without guests.
 * @param {Admin} admin
 * @param {User} user
 * @param {ChooseRoles} chooseRoles
 * @param {() => void} redraw
 * @returns {HTMLElement[]}
 */
export function guestSections(admin, user, chooseRoles, redraw) {
  const { userId, isGuest, isBot, isDisabled, guestUntilUnixMs = '0' } = user;
  /** @param {Promise<void>} asked */
  const redrawAfter = (asked) => asked.then(() => { if (directory.account(userId)?.isGuest !== isGuest) redraw(); });
  if (isGuest === undefined || (isBot && !isGuest)) return [];
  if (!isGuest) {
    return [section('Guest access', 'A guest sees only the channels that they were added to.', button('Make a guest…', () => redrawAfter(makeGuest(admin, user))))];
  }
  const end = endDateField('guest-last-day', guestUntilUnixMs);
  const hasEnded = Number(guestUntilUnixMs) > 0 && Number(guestUntilUnixMs) <= Date.now();
  const action = async () => {
    // SetGuest would also turn them back into a guest.
    const { users: [now] } = await held('SetGuest', () => admin.client.call('GetUsers', { userIds: [userId] }, CALL_OPTIONS));
    directory.learn([now]);
    if (!now.isGuest) throw new Error('Somebody has made them a member meanwhile, so they have no last day.');
    directory.learn([(await admin.client.call('SetGuest', { userId, isGuest: true, untilUnixMs: end.read() }, CALL_OPTIONS)).user]);
    return isDisabled ? 'Saved. The account is still disabled: enable it under “Leaving”.' : 'Saved.';
  };
  return [
    section('Guest', `They see only the channels that they were added to.${hasEnded ? ` Their time ended on ${timeText(guestUntilUnixMs)}.` : ''}`,
      form({ id: 'guest-end-form', submit: 'Save last day', action, look: '' }, end.element)),
    channelsSection(admin, user),
    section('Membership', 'A member can use whatever their roles allow.', button('Make a member…', () => redrawAfter(makeMember(admin, user, chooseRoles)))),
  ];
}
