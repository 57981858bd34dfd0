// The menus that star or move a conversation and that rename or delete a section, and the dialog for a section's name.
import { NAME_MAX } from './arrangement.js';
import { openDialog } from '../lib/dialog.js';
import { icon, make } from '../lib/dom.js';
import { button, field, form, input } from '../lib/forms.js';
import { makeMenu, showMenu } from '../lib/menu.js';
import { t } from '../languages/translate.js';

/** @typedef {import('./sidebar.js').Sidebar} Sidebar */

/**
 * @param {string} sign an icon
 * @param {string} label
 * @param {() => void} action
 */
function item(sign, label, action) {
  const element = button('', action, 'side-button');
  element.append(icon(sign), make('span', { class: 'row-name' }, label));
  return element;
}

/**
 * @param {HTMLElement} opener
 * @param {string} title
 * @param {HTMLElement[]} items
 */
function openMenu(opener, title, items) {
  const dialog = make(
    'dialog',
    { id: 'sidebar-menu', class: 'menu', 'aria-label': title },
    make('p', { class: 'menu-title row-name', dir: 'auto', 'aria-hidden': 'true' }, title),
    ...items,
  );
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  makeMenu(dialog);
  showMenu(dialog, opener);
  return dialog;
}

/**
 * @param {{title: string, submit: string, name?: string}} words
 * @param {(name: string) => void} onName
 */
function askName({ title, submit, name = '' }, onName) {
  const attributes = {
    dir: 'auto',
    required: '',
    pattern: String.raw`.*\S.*`,
    maxlength: String(NAME_MAX),
    placeholder: t('Projects'),
    autocomplete: 'off',
  };
  const text = input('section-name', attributes, { bytesMax: 4 * NAME_MAX });
  const action = async () => {
    dialog.close();
    onName(text.value.trim());
  };
  const dialog = openDialog(
    'section-dialog',
    title,
    form({ id: 'section-form', submit, action }, field(t('Name'), text, t('only you see your sections'))),
  );
  text.value = name;
  text.focus();
  text.select();
}

/**
 * @param {Sidebar} sidebar
 * @param {HTMLElement} opener
 * @param {import('./sidebar_section.js').Listed} channel
 */
export function openConversationMenu(sidebar, opener, { channelId, name, isDirect }) {
  const { sections } = sidebar.arrangement;
  const isStarred = sidebar.isStarred(channelId);
  const home = sections.findLast(({ channelIds }) => channelIds.includes(channelId))?.id ?? '';
  /** @param {import('./arranger.js').Step[]} changes */
  const change = (...changes) => {
    sidebar.change(...changes);
    sidebar.focusOn(channelId);
  };
  const targets = [...sections, { id: '', name: isDirect ? t('Direct messages') : t('Channels') }].filter(
    ({ id }) => id !== home,
  );
  const menu = openMenu(opener, name || channelId, [
    item('star', isStarred ? t('Remove the star') : t('Star|verb'), () => {
      sidebar.setStarred(channelId, !isStarred);
      sidebar.focusOn(channelId);
    }),
    ...targets.map((target) =>
      item('folder', t('Move to {section}', { section: target.name }), () => change(['move', channelId, target.id])),
    ),
    item('plus', t('Move to a new section…'), () =>
      askName({ title: t('New section'), submit: t('Create') }, (chosen) => {
        const id = crypto.getRandomValues(new Uint32Array(1))[0].toString(16);
        change(['addSection', { id, name: chosen, channelIds: [] }], ['move', channelId, id]);
      }),
    ),
  ]);
  menu.dataset.channelId = channelId;
}

/**
 * @param {Sidebar} sidebar
 * @param {HTMLElement} opener
 * @param {string} id
 */
export function openSectionMenu(sidebar, opener, id) {
  const section = sidebar.arrangement.sections.find((other) => other.id === id);
  if (!section) return;
  const undo = () => {
    sidebar.tell('');
    sidebar.change(['addSection', section]);
    sidebar.focusOnSection(id);
  };
  openMenu(opener, section.name, [
    item('edit', t('Rename…'), () =>
      askName({ title: t('Rename the section'), submit: t('Rename'), name: section.name }, (name) => {
        sidebar.change(['renameSection', id, name]);
        sidebar.focusOnSection(id);
      }),
    ),
    item('delete', t('Delete the section'), () => {
      sidebar.change(['deleteSection', id]);
      sidebar.tell(
        t('The section “{section}” is deleted. You still have its conversations.', { section: section.name }),
        undo,
      );
      document.getElementById('sidebar-undo')?.focus();
    }),
  ]);
}
