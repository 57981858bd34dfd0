// The list of keyboard shortcuts.
import { openDialog } from './dialog.js';
import { closeOnBackdrop, make } from './dom.js';
import { isRightToLeft, t } from '../languages/translate.js';

/** @type {Record<string, string>} */
const KEY_LABELS = {
  ALT: t('Alt|key'),
  CTRL: t('Ctrl|key'),
  SHIFT: t('Shift|key'),
  ENTER: t('Enter|key'),
  ESC: t('Esc|key'),
  TAB: t('Tab|key'),
  DEL: t('Del|key'),
};

/** @type {[title: string, rows: [keys: string, meaning: string][]][]} */
const GROUPS = [
  [
    t('Anywhere'),
    [
      ['ALT ↑ ↓', t('The conversation above or below')],
      ['ALT SHIFT ↓ ↑', t('The next or previous unread conversation')],
      ['CTRL K', t('Find a conversation, a person or a message')],
      ['CTRL SHIFT F', t('Search messages')],
      ['CTRL SHIFT H', t('To the buttons of a call that rings')],
      ['CTRL /', t('This list')],
    ],
  ],
  [
    t('In the sidebar'),
    [
      ['↑ ↓', t('Another conversation')],
      [isRightToLeft ? '←' : '→', t('To the button that stars or moves it, with an account')],
    ],
  ],
  [
    t('In the message box'),
    [
      ['ENTER', t('Send')],
      ['SHIFT ENTER', t('New line, or the next item of a list')],
      ['CTRL ENTER', t('Send, also from inside a code block')],
      ['CTRL SHIFT V', t('Paste as plain text')],
      ['↑', t('Edit your last message, if the box is empty')],
      ['@ #', t('Name a person or a channel')],
      [':', t('Complete an emoji')],
      ['CTRL .', t('Choose an emoji')],
      ['CTRL U', t('Attach files')],
      ['CTRL B', t('Bold')],
      ['CTRL I', t('Italics')],
      ['CTRL E', t('Code|text format')],
      ['CTRL SHIFT X', t('Strikethrough')],
      ['CTRL SHIFT L', t('Link|text format')],
      ['CTRL SHIFT 8', t('List|text format')],
      ['CTRL SHIFT 9', t('Quote|text format')],
      ['ESC', t('End an edit or a reply')],
      ['SHIFT TAB', t('To the messages')],
    ],
  ],
  [
    t('On a message'),
    [
      ['↑ ↓', t('Another message')],
      ['+', t('React')],
      ['R', t('Reply|verb')],
      ['Q', t('Quote it in the channel')],
      ['E', t('Edit')],
      ['DEL', t('Delete, after a question')],
      ['T', t('Open its thread')],
      ['U', t('Mark as unread from here')],
      ['J', t('Jump to a date or the first unread message')],
      ['W', t('Show who wrote it')],
      ['C', t('Copy a link')],
      ['F', t('Forward|verb')],
      ['P', t('Pin, with an account')],
      ['S', t('Save for later, with an account')],
    ],
  ],
];

/** @param {[string, string]} row */
const rowOf = ([keys, meaning]) =>
  make(
    'div',
    {},
    make('dt', {}, ...keys.split(' ').flatMap((key) => [make('kbd', {}, KEY_LABELS[key] ?? key), ' '])),
    make('dd', {}, meaning),
  );

export function openKeys() {
  if (document.getElementById('keys-dialog')) return;
  closeOnBackdrop(
    openDialog(
      'keys-dialog',
      t('Keys|keyboard'),
      make(
        'div',
        { class: 'keys', tabindex: '0', role: 'region', 'aria-label': t('List of keys') },
        ...GROUPS.flatMap(([title, rows]) => [make('h3', {}, title), make('dl', {}, ...rows.map(rowOf))]),
      ),
    ),
  );
}
