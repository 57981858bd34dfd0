// The list of keyboard shortcuts.
import { openDialog } from './dialog.js';
import { closeOnBackdrop, make } from './dom.js';

/** @type {[title: string, rows: [keys: string, meaning: string][]][]} */
const GROUPS = [
  ['Anywhere', [
    ['Alt ↑ ↓', 'The conversation above or below'],
    ['Alt Shift ↓ ↑', 'The next or previous unread conversation'],
    ['Ctrl K', 'Find a conversation, a person or a message'],
    ['Ctrl Shift F', 'Search messages'],
    ['Ctrl /', 'This list'],
  ]],
  ['In the sidebar', [
    ['↑ ↓', 'Another conversation'],
    ['→', 'To the button that stars or moves it, with an account'],
  ]],
  ['In the message box', [
    ['Enter', 'Send'],
    ['Shift Enter', 'New line, or the next item of a list'],
    ['Ctrl Enter', 'Send, also from inside a code block'],
    ['Ctrl Shift V', 'Paste as plain text'],
    ['↑', 'Edit your last message, if the box is empty'],
    ['@ #', 'Name a person or a channel'],
    [':', 'Complete an emoji'],
    ['Ctrl .', 'Choose an emoji'],
    ['Ctrl U', 'Attach files'],
    ['Ctrl B', 'Bold'],
    ['Ctrl I', 'Italics'],
    ['Ctrl E', 'Code'],
    ['Ctrl Shift X', 'Strikethrough'],
    ['Ctrl Shift L', 'Link'],
    ['Ctrl Shift 8', 'List'],
    ['Ctrl Shift 9', 'Quote'],
    ['Esc', 'End an edit or a reply'],
    ['Shift Tab', 'To the messages'],
  ]],
  ['On a message', [
    ['↑ ↓', 'Another message'],
    ['+', 'React'],
    ['R', 'Reply'],
    ['Q', 'Quote it in the channel'],
    ['E', 'Edit'],
    ['Del', 'Delete, after a question'],
    ['T', 'Open its thread'],
    ['U', 'Mark as unread from here'],
    ['J', 'Jump to a date or the first unread message'],
    ['W', 'Show who wrote it'],
    ['C', 'Copy a link'],
    ['F', 'Forward'],
    ['P', 'Pin, with an account'],
    ['S', 'Save for later, with an account'],
  ]],
];

/** @param {[string, string]} row */
const rowOf = ([keys, meaning]) =>
  make('div', {}, make('dt', {}, ...keys.split(' ').flatMap((key) => [make('kbd', {}, key), ' '])), make('dd', {}, meaning));

export function openKeys() {
  if (document.getElementById('keys-dialog')) return;
  closeOnBackdrop(openDialog('keys-dialog', 'Keys', make('div', { class: 'keys', tabindex: '0', role: 'region', 'aria-label': 'List of keys' },
    ...GROUPS.flatMap(([title, rows]) => [make('h3', {}, title), make('dl', {}, ...rows.map(rowOf))]))));
}
