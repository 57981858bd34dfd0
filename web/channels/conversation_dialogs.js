// The dialogs that start a direct message, and add members.
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { form } from '../lib/forms.js';
import { addMembers } from '../guests/guests.js';
import { PeoplePicker } from '../people/people_picker.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */

const DIRECT_OTHERS_MAX = 8;
const ADDED_MAX = 1000;

/**
 * @param {{id: string, title: string, submit: string, action: () => Promise<void>}} options
 * @param {...Node} fields
 */
function openForm({ id, title, submit, action }, ...fields) {
  const dialog = openDialog(`${id}-dialog`, title, form({ id: `${id}-form`, submit, action }, ...fields));
  dialog.querySelector('input')?.focus();
  return dialog;
}

/**
 * @param {string[]} chosen
 * @param {(userIds: string[]) => Promise<string>} open
 * @param {(channelId: string) => void} goTo
 */
export function openNewDirect(chosen, open, goTo) {
  const picker = new PeoplePicker({ max: DIRECT_OTHERS_MAX, chosen });
  const action = async () => {
    if (picker.userIds.length === 0) throw new Error(t('Choose somebody first, or yourself for private notes.'));
    const channelId = await open(picker.userIds);
    dialog.close();
    goTo(channelId);
  };
  const dialog = openForm(
    { id: 'direct', title: t('New direct message'), submit: t('Open conversation'), action },
    make(
      'p',
      { class: 'part-note' },
      tn(
        'Choose up to {count} person. Nobody can be added later.',
        'Choose up to {count} people. Nobody can be added later.',
        DIRECT_OTHERS_MAX,
      ),
    ),
    picker.element,
  );
  return dialog;
}

/**
 * @param {import('../raftogram.js').Client} client
 * @param {Pick<Channel, 'channelId' | 'isPrivate'>} channel
 * @param {string[]} memberIds
 */
export function openAddMembers(client, channel, memberIds) {
  const picker = new PeoplePicker({
    max: ADDED_MAX,
    present: new Map(memberIds.map((userId) => [userId, t('Member')])),
  });
  const action = async () => {
    if (picker.userIds.length === 0) throw new Error(t('Choose somebody first.'));
    if (await addMembers(client, channel, picker.userIds)) dialog.close();
  };
  const dialog = openForm({ id: 'add-members', title: t('Add people'), submit: t('Add'), action }, picker.element);
}
