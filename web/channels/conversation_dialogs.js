// The dialogs that start a direct message, and add members.
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, form } from '../lib/forms.js';
import { addMembers } from '../guests/guests.js';
import { PeoplePicker } from '../people/people_picker.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {{client: import('../raftogram.js').Client, me: string, onDone: (channel: Channel) => void}} Context */

const DIRECT_OTHERS_MAX = 8;
const ADDED_MAX = 1000;

/**
 * A dialog with one form, whose call returns a channel.
 * @param {Context} context
 * @param {{id: string, title: string, submit: string, call: () => Promise<{channel?: Channel}>}} options
 * @param {...(Node | null)} fields
 */
function openForm({ onDone }, { id, title, submit, call }, ...fields) {
  const action = async () => {
    const { channel } = await call();
    if (!channel) return;
    dialog.close();
    onDone(channel);
  };
  const dialog = openDialog(`${id}-dialog`, title, form({ id: `${id}-form`, submit, action }, ...fields));
  dialog.querySelector('input')?.focus();
  return dialog;
}

/** @param {string} text */
const note = (text) => make('p', { class: 'part-note' }, text);

/** @param {Context} context */
const hasAccounts = ({ client }) => client.hello?.hasAccounts === true;

/**
 * @param {Context} context
 * @param {string[]} chosen
 */
export function openNewDirect(context, chosen) {
  const picker = new PeoplePicker({ hasAccounts: hasAccounts(context), max: DIRECT_OTHERS_MAX, chosen });
  const call = async () => {
    if (picker.userIds.length === 0) throw new Error('choose somebody first, or yourself for private notes');
    return context.client.call('OpenDirect', { userIds: picker.userIds }, CALL_OPTIONS);
  };
  return openForm(context, { id: 'direct', title: 'New direct message', submit: 'Open conversation', call },
    note(`Choose up to ${DIRECT_OTHERS_MAX} people. Nobody can be added later.`), picker.element);
}

/**
 * @param {Context} context
 * @param {Channel} channel
 * @param {string[]} memberIds
 */
export function openAddMembers(context, channel, memberIds) {
  const present = new Map(memberIds.map((userId) => [userId, 'Member']));
  const picker = new PeoplePicker({ hasAccounts: hasAccounts(context), max: ADDED_MAX, present });
  const call = async () => {
    if (picker.userIds.length === 0) throw new Error('choose somebody first');
    return { channel: await addMembers(context.client, channel, picker.userIds) };
  };
  return openForm(context, { id: 'add-members', title: 'Add people', submit: 'Add', call }, picker.element);
}
