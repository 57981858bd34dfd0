// The card of one person, and the note about the others in a direct message.
import { redraw } from './avatars.js';
import { withoutControls } from '../lib/bidi.js';
import { directory } from './directory.js';
import { closeOnBackdrop, make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { localTime } from './local_time.js';
import { entriesOf, metadataList } from '../lib/metadata_list.js';
import { avatar, nameElement } from './names.js';
import { askOnline, isOnline } from './online.js';
import { profileLines } from '../profiles/profile_lines.js';
import { statusOf, untilText } from './status.js';
import { afterChange } from '../store/effects.js';
import { t, tParts } from '../languages/translate.js';

/** @typedef {(() => void) | false} Action false if it is not offered */

const POLL_MS = 5000; // while a card is open

/**
 * The status in one line, or null. The text is quoted, so it cannot pass for the web UI's own words.
 * @param {string} userId
 */
function statusLine(userId) {
  const status = statusOf(userId);
  if (!status) return null;
  const text = withoutControls(status.text.replace(/\s+/g, ' '))
    .replace(/(\p{M}{4})\p{M}+/gu, '$1')
    .trim();
  const parts = [
    status.isQuiet && make('b', {}, t('Do not disturb')),
    text && make('q', {}, make('bdi', {}, text)),
  ].filter(Boolean);
  if (parts.length === 0) return null;
  if (untilText(status)) parts.push(make('span', {}, untilText(status)));
  return make('span', { class: 'status-line' }, ...parts.flatMap((part) => [' · ', part]).slice(1));
}

/**
 * Replaces the children only if they read differently, because a screen reader would repeat them.
 * @param {HTMLElement} element
 * @param {(Node | null)[]} children
 */
function update(element, children) {
  const next = make('div', {}, ...children);
  if (next.textContent !== element.textContent) element.replaceChildren(...next.childNodes);
}

/**
 * @param {string} userId
 * @param {{isMe: boolean, isHere: boolean | null}} facts
 */
function whereabouts(userId, { isMe, isHere }) {
  const user = directory.account(userId);
  if (user?.isErased) return t('This account was erased.');
  if (user?.isDisabled) return t('This account is disabled.');
  if (isMe) return t('This is you.');
  if (isHere) return t('In this channel now');
  if (!user) return isHere === null ? '' : t('Not in this channel now');
  return isOnline(userId) === undefined ? '' : isOnline(userId) ? t('Online') : t('Offline');
}

/**
 * @param {string} userId
 * @param {{isMe: boolean, isWithCustomer: boolean, isHere: () => boolean | null, onMention: Action, onDirect: Action}} options
 *   `isWithCustomer` is about the open channel. `isHere` is null if it is not known.
 */
export function openCard(userId, { isMe, isWithCustomer, isHere, onMention, onDirect }) {
  /** @type {(label: string, action: Action, look: string) => HTMLElement | null} */
  const offer = (label, action, look) =>
    action
      ? make(
          'li',
          {},
          button(
            label,
            () => {
              for (const open of [...document.querySelectorAll('dialog')].reverse())
                if (open.matches(':modal')) open.close();
              action();
            },
            `button ${look}`,
          ),
        )
      : null;
  const mention = offer(t('Mention|verb'), onMention, onDirect ? '' : 'primary');
  const direct = offer(t('Message|verb'), onDirect, 'primary');
  const profile = make('div', { id: 'person-profile' });
  const metadata = make('div', { id: 'person-metadata' });
  const note = make('p', { class: 'person-note', id: 'person-note' });
  const guest = make('p', { class: 'person-note' }, t('A guest sees only the channels that they were added to.'));
  const status = make('p', { id: 'person-status' });
  const time = localTime(userId, isMe);
  /** @type {HTMLDialogElement} */
  const dialog = make(
    'dialog',
    { id: 'person-dialog', 'aria-labelledby': 'person-title', 'aria-describedby': 'person-note person-status' },
    make(
      'div',
      { class: 'person' },
      avatar(userId, undefined, 'is-large'),
      make('h2', { id: 'person-title', dir: 'auto' }, nameElement(userId, { withId: true })),
      profile,
      note,
      time.element,
      guest,
      status,
      metadata,
    ),
    make(
      'menu',
      {},
      make(
        'li',
        {},
        button(t('Close'), () => dialog.close()),
      ),
      mention,
      direct,
    ),
  );
  const render = () => {
    setText(note, whereabouts(userId, { isMe, isHere: isHere() }));
    const user = directory.account(userId);
    const { isDisabled = false, isEndUser = false } = user ?? {};
    guest.hidden = !directory.appearance(userId).isGuest;
    /** @type {[string, string][]} */
    const login = user?.subject ? [[t('Id in the application'), user.subject]] : [];
    update(metadata, [metadataList(login), metadataList(entriesOf(user?.metadata))]);
    update(profile, profileLines(user));
    time.render();
    update(status, [statusLine(userId)]);
    mention?.toggleAttribute('hidden', isDisabled || (isEndUser && !isWithCustomer));
    direct?.toggleAttribute('hidden', isDisabled || isEndUser);
  };
  const poll = async () => {
    if (document.hidden) return;
    directory.refresh(userId, 0);
    if (!isMe && directory.client?.hello?.hasAccounts) await askOnline([userId], 0);
    render();
    redraw();
  };
  const timer = setInterval(poll, POLL_MS);
  const stopListening = afterChange(() => directory.version, render);
  dialog.addEventListener('close', () => {
    clearInterval(timer);
    stopListening();
    dialog.remove();
  });
  closeOnBackdrop(dialog);
  render();
  poll();
  document.getElementById(dialog.id)?.dispatchEvent(new Event('close'));
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * Tells the writer of a direct message who will not read it, or not now.
 * @param {HTMLElement} element
 * @param {string[]} userIds
 */
export function fillDirectNote(element, userIds) {
  update(
    element,
    userIds.map((userId) => {
      const user = directory.account(userId);
      if (user?.isDisabled) {
        const name = nameElement(userId);
        return make(
          'p',
          { class: 'is-gone' },
          ...(user.isErased
            ? tParts('{name} will never read this.', { name })
            : tParts('{name} cannot log in, and does not see what you write.', { name })),
        );
      }
      const status = statusLine(userId);
      return status && make('p', {}, nameElement(userId), ' ', status);
    }),
  );
}
