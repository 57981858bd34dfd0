// The admin's list of all channels, what can be done with one, and the trash.
import { backHead } from '../lib/back_head.js';
import { withoutControls } from '../lib/bidi.js';
import { labelOf, signOf } from '../people/channel_names.js';
import { channelPage, findChannel, nameOfChannel } from '../people/channel_pages.js';
import { channelRowContent } from '../people/channel_picker.js';
import { whenConnected } from '../lib/connection.js';
import { make, setText } from '../lib/dom.js';
import { byteCount } from '../lib/format.js';
import { CALL_OPTIONS, button, describe, form } from '../lib/forms.js';
import { openMakePrivate } from '../make_private/make_private_dialog.js';
import { plainText } from '../markup/excerpt.js';
import { itemViews, openItem } from '../lib/item_views.js';
import { Outcome } from '../lib/outcome.js';
import { PagedList, filterChoice } from '../lib/paged_list.js';
import { permits } from '../policy/permissions.js';
import { openPolicy } from '../policy/policy_dialog.js';
import { policyText, restrictedRules } from '../policy/rules.js';
import { section } from '../lib/tabbed_dialog.js';
import { restoreChannel, trashChannel } from '../trash/trash.js';
import { trashList } from '../trash/trash_list.js';
import { chooseOwner, ownerText } from './choose_owner.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('./admin_account.js').Admin} Admin */
/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('../people/channel_pages.js').Narrowing} Narrowing */
/**
 * @typedef {object} View
 * @property {(channel: Channel, focusId: string) => void} redraw
 * @property {(text: string, undo?: () => Promise<unknown>) => Promise<void>} finish returns to the list
 */

const ADDRESS = '#/admin/channels';

/**
 * Each is a filter and a tag.
 * @type {Record<string, {tag: string, holds: (channel: Channel) => unknown, narrowing?: Narrowing}>}
 */
const STATES = {
  Default: { tag: t('default|channel'), holds: ({ isDefault }) => isDefault, narrowing: { defaultOnly: true } },
  Private: { tag: t('private|channel'), holds: ({ isPrivate }) => isPrivate, narrowing: { kinds: ['PRIVATE'] } },
  Restricted: { tag: t('restricted|channel'), holds: (channel) => restrictedRules(channel).length > 0 },
  Guests: { tag: t('guests|tag of a channel'), holds: ({ hasGuests }) => hasGuests },
  Archived: { tag: t('archived|channel'), holds: ({ isArchived }) => isArchived },
};

/** @param {Channel} channel */
const labelOfChannel = (channel) => labelOf({ name: nameOfChannel(channel), isPrivate: channel.isPrivate });

/** @param {Channel} channel */
const factsOf = ({ joinedCount = 0, storedBytes, formerId }) => [
  tn('{count} member', '{count} members', joinedCount),
  byteCount(Number(storedBytes)),
  ...(formerId ? [t('formerly {channel}', { channel: `#${withoutControls(formerId)}` })] : []),
];

/**
 * A section with its one button at the side.
 * @param {string} title
 * @param {string} note
 * @param {HTMLElement | null} control
 */
function setting(title, note, control) {
  const element = section(title, note, control);
  element.classList.add('is-setting');
  return element;
}

/** @type {(client: Admin['client'], channel: Channel) => HTMLElement} */
function ownerSection(client, channel) {
  const action = () => chooseOwner(client, channel, labelOfChannel(channel)).then(load);
  const control = form({ id: 'admin-owner', submit: t('Choose an owner…'), action, look: '' });
  const element = setting(t('Owner'), t('Loading…'), control);
  const [note] = element.getElementsByTagName('p');
  note.id = 'admin-owner-name';
  const load = async () =>
    setText(note, await whenConnected(note, () => ownerText(client, channel.channelId)).catch(describe));
  load();
  return element;
}

/**
 * @param {Admin} admin
 * @param {Channel} channel
 * @param {View} view
 */
function managingSections({ client, login }, channel, { redraw, finish }) {
  const { channelId, isPrivate, isDefault, isArchived } = channel;
  const label = labelOfChannel(channel);
  /** @type {(id: string, submit: string, action: () => Promise<void>, look?: string) => HTMLElement} */
  const control = (id, submit, action, look = '') => form({ id, submit, action, look });
  /** @type {(changed: Channel, focusId: string) => Promise<void>} A command's result has no permissions. */
  const reload = async (changed, focusId) =>
    redraw(
      (await findChannel(client, channelId).catch(() => undefined)) ?? { ...changed, permissions: channel.permissions },
      focusId,
    );
  const setDefault = async () =>
    reload(
      (await client.call('SetChannelDefault', { channelId, isDefault: !isDefault }, CALL_OPTIONS)).channel,
      'admin-default',
    );
  const archive = async () =>
    reload(
      (await client.call('ArchiveChannel', { channelId, isArchived: !isArchived }, CALL_OPTIONS)).channel,
      'admin-archive',
    );
  const restrict = async () => openPolicy({ client, channel, onDone: (changed) => reload(changed, 'admin-policy') });
  const makePrivate = () =>
    openMakePrivate({ client, channel, onDone: () => finish(t('{channel} is now private.', { channel: label })) });
  const undoTrash = async () => {
    await restoreChannel(client, channelId);
    await finish(
      isDefault
        ? t('{channel} is back. It is no longer a default channel.', { channel: label })
        : t('{channel} is back.', { channel: label }),
    );
  };
  const trash = async () => {
    if (!(await trashChannel(client, { channelId, label }))) return;
    await finish(t('{channel} is in the trash.', { channel: label }), undoTrash);
  };
  const maySetDefault = !isPrivate && login.manages(channel) && (isDefault || !isArchived);
  const sections = [
    isPrivate && permits(channel, 'remove_members') && ownerSection(client, channel),
    permits(channel, 'set_policy') &&
      setting(
        t('Posting'),
        policyText(channel) || t('Everybody in it can post.'),
        control('admin-policy', t('Choose who can post…'), restrict),
      ),
    maySetDefault &&
      setting(
        t('Default channel'),
        isDefault
          ? t('New accounts join it, except guests.')
          : t('New accounts join the default channels. This is not one.'),
        control('admin-default', isDefault ? t('Remove from the defaults') : t('Make it a default'), setDefault),
      ),
    permits(channel, 'make_private')
      ? setting(
          t('Privacy'),
          t('It is public. Making it private cannot be undone.'),
          control('admin-private', t('Make private…'), makePrivate),
        )
      : maySetDefault && isDefault && setting(t('Privacy'), t('A default channel cannot be made private.'), null),
    permits(channel, 'archive') &&
      setting(
        t('Archive|verb'),
        isArchived
          ? t('It is archived: people can read and search it, but not write.')
          : t('An archived channel can be read and searched, but nobody can write in it.'),
        control('admin-archive', isArchived ? t('Unarchive') : t('Archive|verb'), archive),
      ),
    permits(channel, 'trash') &&
      setting(
        t('Delete'),
        t('It moves to the trash, from where it can be restored for a while.'),
        control('admin-trash', t('Delete…'), trash, 'is-warning'),
      ),
  ].flatMap((element) => element || []);
  return sections.length > 0 ? sections : [section(t('Settings'), t('Your roles do not let you manage this channel.'))];
}

/** @type {import('./sections.js').Section['render']} */
export function channelsTab(admin, show, onItem) {
  const outcome = new Outcome();
  const choice = filterChoice('channel-filter', {
    All: t('All|channels'),
    Default: t('Default|channels'),
    Private: t('Private|channels'),
    Restricted: t('Restricted|channels'),
    Guests: t('Guests'),
    Archived: t('Archived|channels'),
  });
  /** @type {Channel | undefined} the open one, for its row */
  let shown;
  /** @type {(channel: Channel, view: import('../lib/item_views.js').View, focusId?: string) => void} */
  const draw = (channel, view, focusId = '') => {
    shown = channel;
    const { channelId, topic } = channel;
    /** @type {View['finish']} */
    const finish = async (text, undo) => {
      await list.reload();
      shown = undefined;
      await view.back();
      outcome.tell(text, undo);
    };
    /** @type {View['redraw']} */
    const redraw = (changed, id) => draw(changed, view, id);
    const head = backHead(
      view.back,
      signOf(channel, ''),
      make('bdi', {}, nameOfChannel(channel)),
      [...factsOf(channel), withoutControls(plainText(topic))].filter(Boolean).join(' · '),
    );
    const open = button(t('Open|verb'), () => admin.goTo(channelId));
    if (permits(channel, 'read')) head.element.append(open);
    view.show([head.element, ...managingSections(admin, channel, { redraw, finish })]);
    (document.getElementById(focusId)?.querySelector('button') ?? head).focus();
  };
  /** @param {Channel} channel */
  const rowOf = (channel) => {
    const tags = Object.values(STATES)
      .filter(({ holds }) => holds(channel))
      .map(({ tag }) => make('span', { class: 'tag' }, tag));
    const row = button('', () => openItem(ADDRESS, channel.channelId), 'row-button');
    row.append(...channelRowContent(channel, ...factsOf(channel)), make('span', { class: 'tags' }, ...tags));
    return make('li', { 'data-key': channel.channelId }, row);
  };
  const list = new PagedList({
    id: 'admin-channels',
    load: (cursor, text) =>
      channelPage(
        admin.client,
        cursor,
        text,
        (channel) => Boolean(STATES[choice.read()]?.holds(channel) ?? choice.read() === 'All'),
        STATES[choice.read()]?.narrowing,
      ),
    rowOf,
    countText: (count, isPartial) =>
      isPartial
        ? tn('The first {count} channel', 'The first {count} channels', count)
        : tn('{count} channel', '{count} channels', count),
    emptyText: () => t('No channel found.'),
    search: { label: t('Search channels'), placeholder: t('Search by name or topic') },
    filter: choice.element,
  });
  const overview = make('div', {}, outcome.element, list.element);
  /** @param {string} channelId */
  const load = (channelId) =>
    findChannel(admin.client, channelId).then((found) => (found?.isDirect ? undefined : found));
  /** @param {string} [previousId] */
  const showList = (previousId) => {
    show([overview]);
    if (previousId !== undefined) list.focus(previousId, shown?.channelId === previousId ? shown : undefined);
  };
  onItem(itemViews({ address: ADDRESS, show, showList, load, missing: t('No channel found.'), draw }));
  return [];
}

/** @param {Admin} admin */
export const trashTab = (admin) => [
  section(
    '',
    t('Nobody sees these channels. Restoring one brings back its messages, files, members and webhooks.'),
    trashList({ client: admin.client, mayDelete: (channel) => admin.login.manages(channel) }),
  ),
];
