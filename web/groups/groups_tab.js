// The admin's list of groups, and the form that creates or changes one.
import { backHead } from '../lib/back_head.js';
import { withoutControls } from '../lib/bidi.js';
import { confirmed } from '../lib/confirm.js';
import { channelsField, channelsOf, restoreChannels } from './group_channels.js';
import { saveGroup } from './group_edits.js';
import { isLarge } from './large_groups.js';
import { hasWords } from '../people/channel_pages.js';
import { icon, make } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, form, input } from '../lib/forms.js';
import { groups as knownGroups } from './known_groups.js';
import { itemViews, openItem } from '../lib/item_views.js';
import { Outcome } from '../lib/outcome.js';
import { PagedList } from '../lib/paged_list.js';
import { PeoplePicker } from '../people/people_picker.js';
import { section } from '../lib/tabbed_dialog.js';
import { held } from '../lib/held_calls.js';
import { isolate, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Methods['SetGroup'][1]['group']} Group */
/** @typedef {{group: Group, channels: import('../raftogram.js').Channel[]}} Loaded */
/** @typedef {import('../lib/item_views.js').View} View */

const ADDRESS = '#/admin/groups';
const MEMBERS_MAX = 1000; // the limit of SetGroup
const PAGE = 100;

/** @param {Group} group */
const sizeText = ({ memberCount, memberIds }) =>
  tn('{count} member', '{count} members', memberCount || memberIds.length);

/**
 * SetGroup would replace a group that has the id.
 * @param {Client} client
 * @param {Pick<Group, 'groupId' | 'name' | 'memberIds'>} group
 */
async function create(client, { groupId, name, memberIds }) {
  if (await held('SetGroup', () => knownGroups.load(groupId, 0)))
    throw new Error(t('There is a group {group} already.', { group: `@${groupId}` }));
  await client.call('SetGroup', { groupId, name, memberIds }, CALL_OPTIONS).catch((error) => {
    throw error.reason === 'USER_EXISTS'
      ? new Error(t('{group} is somebody’s username. Choose another handle.', { group: `@${groupId}` }))
      : error;
  });
}

/**
 * @param {Client} client
 * @param {Loaded | undefined} loaded none creates a group
 * @param {(groupId: string) => Promise<void>} onSaved
 */
function groupForm(client, loaded, onSaved) {
  const group = loaded?.group;
  const name = input('group-name', {
    autocomplete: 'off',
    dir: 'auto',
    placeholder: t('On-call engineers'),
    value: group?.name ?? '',
  });
  const id = input('group-id', {
    autocomplete: 'off',
    required: '',
    autocapitalize: 'none',
    maxlength: '32',
    dir: 'ltr',
    placeholder: 'oncall', // not translated: a handle
    pattern: String.raw`[a-z][a-z0-9_\-]{0,31}`,
    title: t('Begin with a letter, and use only lowercase letters, digits, - and _'),
  });
  const picker = new PeoplePicker({ max: MEMBERS_MAX, chosen: group?.memberIds });
  const channels = loaded && channelsField(client, loaded.group.groupId, loaded.channels);
  const action = async () => {
    const changed = { groupId: group?.groupId ?? id.value, name: name.value.trim(), memberIds: picker.userIds };
    if (!group || !channels) await create(client, changed);
    else if (await channels.isAgreed()) await saveGroup(client, group, { ...changed, channelIds: channels.read() });
    else return;
    await onSaved(changed.groupId);
  };
  const members =
    group && isLarge(group)
      ? [section(sizeText(group), t('It is too large to be listed, and a mention of it notifies nobody.'))]
      : [
          make(
            'div',
            { class: 'field-pair' },
            field(t('Name'), name),
            group ? null : field(t('Handle|of a group'), id, t('what follows the @')),
          ),
          make(
            'fieldset',
            { id: 'group-members' },
            make('legend', {}, t('Members')),
            group?.channelIds?.length
              ? make(
                  'p',
                  { class: 'part-note' },
                  t('Whoever you add joins the group’s channels, also the private ones.'),
                )
              : null,
            picker.element,
          ),
        ];
  const element = channels?.element ?? null;
  return form(
    { id: 'group-form', submit: group ? t('Save group') : t('Create group'), action },
    // The provider's groups come here for their channels.
    ...(group?.isProvisioned ? [element, ...members] : [...members, element]),
  );
}

/** @type {import('../admin/sections.js').Section['render']} */
export function groupsTab({ client }, show, onItem) {
  const outcome = new Outcome();
  /**
   * @param {View} view
   * @param {string} groupId
   * @param {string} text
   * @param {() => Promise<unknown>} [undo]
   */
  const finish = async (view, groupId, text, undo) => {
    knownGroups.load(groupId, 0).catch(() => {}); // for this tab's mentions
    await list.reload();
    await view.back();
    outcome.tell(text, undo);
  };
  /** @type {(listed: Group, view: View) => HTMLElement} */
  const deleteSection = (listed, view) => {
    const { groupId } = listed;
    const question = {
      title: t('Delete {group}?', { group: `@${groupId}` }),
      text: t('This cannot be undone here. The identity provider may report errors, or create the group again.'),
      action: t('Delete group'),
    };
    const action = async () => {
      if (listed.isProvisioned && !(await confirmed(question))) return;
      const { group } = await client.call('DeleteGroup', { groupId }, CALL_OPTIONS);
      const undo = async () => {
        const { channelIds = [] } = group;
        await create(client, group);
        const error = await restoreChannels(client, groupId, channelIds);
        const names = { group: `@${groupId}` };
        return finish(
          view,
          groupId,
          error
            ? sentences(t('{group} is back, but not with all its channels.', names), describe(error))
            : t('{group} is back.', names),
        );
      };
      const text = t('{group} is deleted.', { group: `@${groupId}` });
      await finish(view, groupId, text, group.isProvisioned || isLarge(group) ? undefined : undo);
    };
    return section(
      t('Delete'),
      t('Its members and its earlier mentions stay.'),
      form({ id: 'delete-group-form', submit: t('Delete group'), action, look: 'is-warning' }),
    );
  };
  /** @param {string} groupId */
  const load = async (groupId) => {
    const group = await knownGroups.load(groupId, 0);
    return group && { group, channels: await channelsOf(client, group) };
  };
  /** @type {(loaded: Loaded | undefined, view: View) => void} */
  const draw = (loaded, view) => {
    const group = loaded?.group;
    const head = backHead(view.back, null, group ? `@${group.groupId}` : t('New group'));
    /** @param {string} groupId */
    const onSaved = (groupId) => finish(view, groupId, t('{group} is saved.', { group: `@${groupId}` }));
    view.show([
      head.element,
      group?.isProvisioned
        ? section(
            t('Managed by the identity provider'),
            t('It sets this group’s name and members, and may undo what you change here. You choose the channels.'),
          )
        : null,
      make('section', { class: 'part' }, groupForm(client, loaded, onSaved)),
      group ? deleteSection(group, view) : null,
    ]);
    head.focus();
  };
  /** @param {Group} group */
  const rowOf = (group) => {
    const count = group.channelIds?.length;
    const facts = [
      isolate(`@${group.groupId}`),
      sizeText(group),
      count && tn('{count} channel', '{count} channels', count),
    ];
    const choice = button('', () => openItem(ADDRESS, group.groupId), 'row-button');
    choice.append(
      make('span', { class: 'avatar is-group' }, icon('people')),
      make(
        'span',
        { class: 'row-text' },
        make('b', { dir: 'auto' }, withoutControls(group.name) || group.groupId),
        ' ',
        make('small', {}, facts.filter(Boolean).join(' · ')),
      ),
      group.isProvisioned ? make('span', { class: 'tag' }, t('managed by the provider')) : '',
    );
    return make('li', { 'data-key': group.groupId }, choice);
  };
  const list = new PagedList({
    id: 'group-list',
    load: async (afterGroupId, text) => {
      const { groups, hasMore } = await client.call('ListGroups', { afterGroupId, limit: PAGE }, CALL_OPTIONS);
      const next = hasMore ? (groups.at(-1)?.groupId ?? '') : '';
      return { items: groups.filter(({ groupId, name }) => hasWords(`${groupId} ${name}`, text)), next };
    },
    rowOf,
    countText: (count, isPartial) =>
      isPartial
        ? tn('The first {count} group', 'The first {count} groups', count)
        : tn('{count} group', '{count} groups', count),
    emptyText: (text) => (text ? t('No group found.') : t('No groups yet.')),
    search: { label: t('Search groups'), placeholder: t('Search by name or handle') },
  });
  const overview = make(
    'div',
    {},
    make(
      'div',
      { class: 'list-head' },
      section(
        '',
        t(
          'A mention such as @oncall notifies the group’s members. If the group has channels, they are added to those.',
        ),
      ),
      button(t('New group'), () => openItem(ADDRESS), 'button primary'),
    ),
    outcome.element,
    list.element,
  );
  /** @param {string} [previousId] */
  const showList = (previousId) => {
    show([overview]);
    if (previousId !== undefined) list.focus(previousId);
  };
  onItem(
    itemViews({
      address: ADDRESS,
      show,
      showList,
      load,
      missing: t('There is no such group.'),
      draw,
      drawNew: (view) => draw(undefined, view),
    }),
  );
  return [];
}
