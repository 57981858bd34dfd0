// The admin's list of groups, and the form that creates or changes one.
import { backHead } from '../lib/back_head.js';
import { withoutControls } from '../lib/bidi.js';
import { confirmed } from '../lib/confirm.js';
import { channelsSection, restoreChannels } from './group_channels.js';
import { currentGroup, withEdits } from './group_edits.js';
import { isLarge } from './large_groups.js';
import { hasWords } from '../people/channel_pages.js';
import { icon, make } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, form, input } from '../lib/forms.js';
import { groups as knownGroups } from './known_groups.js';
import { Outcome } from '../lib/outcome.js';
import { PagedList } from '../lib/paged_list.js';
import { PeoplePicker } from '../people/people_picker.js';
import { section } from '../lib/tabbed_dialog.js';
import { held } from '../lib/held_calls.js';
import { isolate, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Methods['SetGroup'][1]['group']} Group */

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
 * @param {Group} shown
 * @param {Pick<Group, 'groupId' | 'name' | 'memberIds'>} edited
 */
async function save(client, shown, edited) {
  const { groupId } = shown;
  const current = await currentGroup(groupId);
  const name = edited.name === shown.name ? current.name : edited.name;
  const memberIds = withEdits(current.memberIds, shown.memberIds, edited.memberIds);
  await client.call('SetGroup', { groupId, name, memberIds }, CALL_OPTIONS);
}

/**
 * @param {Client} client
 * @param {Group | undefined} group none creates one
 * @param {(groupId: string) => Promise<void>} onSaved
 */
function groupForm(client, group, onSaved) {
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
  const action = async () => {
    const changed = { groupId: group?.groupId ?? id.value, name: name.value.trim(), memberIds: picker.userIds };
    await (group ? save(client, group, changed) : create(client, changed));
    await onSaved(changed.groupId);
  };
  return form(
    { id: 'group-form', submit: group ? t('Save group') : t('Create group'), action },
    make(
      'div',
      { class: 'field-pair' },
      field(t('Name'), name),
      group ? null : field(t('Handle|of a group'), id, t('what follows the @')),
    ),
    make(
      'fieldset',
      {},
      make('legend', {}, t('Members')),
      group?.channelIds?.length
        ? make('p', { class: 'part-note' }, t('Whoever you add joins the group’s channels, also the private ones.'))
        : null,
      picker.element,
    ),
  );
}

/**
 * @param {import('../admin/admin_account.js').Admin} admin
 * @param {import('../admin/admin_account.js').Show} show
 */
export function groupsTab({ client }, show) {
  const outcome = new Outcome();
  /**
   * @param {string} groupId
   * @param {string} text
   * @param {() => Promise<unknown>} [undo]
   */
  const finish = async (groupId, text, undo) => {
    knownGroups.load(groupId, 0).catch(() => {}); // for this tab's mentions
    await list.reload();
    show([overview]);
    outcome.tell(text, undo);
  };
  /** @param {Group} listed */
  const deleteSection = (listed) => {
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
          groupId,
          error
            ? sentences(t('{group} is back, but not with all its channels.', names), describe(error))
            : t('{group} is back.', names),
        );
      };
      const text = t('{group} is deleted.', { group: `@${groupId}` });
      await finish(groupId, text, group.isProvisioned || isLarge(group) ? undefined : undo);
    };
    return section(
      t('Delete'),
      t('Its members and its earlier mentions stay.'),
      form({ id: 'delete-group-form', submit: t('Delete group'), action, look: 'is-warning' }),
    );
  };
  /** @param {Group} [group] */
  const edit = (group) => {
    const head = backHead(
      () => {
        show([overview]);
        list.focus(group?.groupId ?? '');
      },
      null,
      group ? `@${group.groupId}` : t('New group'),
    );
    /** @param {string} groupId */
    const onSaved = (groupId) => finish(groupId, t('{group} is saved.', { group: `@${groupId}` }));
    const members =
      group && isLarge(group)
        ? section(sizeText(group), t('It is too large to be listed, and a mention of it notifies nobody.'))
        : make('section', { class: 'part' }, groupForm(client, group, onSaved));
    show([
      head.element,
      group?.isProvisioned
        ? section(
            t('Managed by the identity provider'),
            t('It sets this group’s name and members, and may undo what you change here. You choose the channels.'),
          )
        : null,
      // The provider's groups come here for their channels.
      ...(group?.isProvisioned
        ? [channelsSection(client, group, onSaved), members]
        : [members, group ? channelsSection(client, group, onSaved) : null]),
      group ? deleteSection(group) : null,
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
    const choice = button('', () => edit(group), 'row-button');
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
      button(t('New group'), () => edit(), 'button primary'),
    ),
    outcome.element,
    list.element,
  );
  return [overview];
}
