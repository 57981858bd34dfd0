// Takes the code of a link, #invite=CODE[&user=ID] or #confirm=CODE, out of the address bar and the tab's history.
// The tab keeps it until it is used or dismissed, so that a reload does not lose it.
import { tabNotes } from './session.js';

/** @typedef {{code: string, userId: string}} Invite `userId` is set for a password reset */

let fragment = tabNotes.get('invite');

/** @returns {boolean} whether the address had such a link */
function takeFromAddress() {
  const { hash, pathname, search } = window.location;
  if (!/^#(invite|confirm)=/.test(hash)) return false;
  window.history.replaceState(null, '', pathname + search);
  fragment = hash.slice(1);
  tabNotes.set('invite', fragment);
  return true;
}

takeFromAddress();
// A link that is opened in a running tab. These listeners precede the ones that would take it for a channel.
for (const event of ['popstate', 'hashchange']) {
  window.addEventListener(event, () => {
    if (takeFromAddress()) window.location.reload();
  });
}

/** @returns {Invite | null} */
export function pendingInvite() {
  const fields = new URLSearchParams(fragment.replaceAll('+', '%2B')); // a setup code may be base64
  const code = fields.get('invite');
  return code ? { code, userId: fields.get('user') ?? '' } : null;
}

/** @returns {string} the code that confirms an address; '': none */
export const pendingConfirmation = () => new URLSearchParams(fragment).get('confirm') ?? '';

export const hasPendingLink = () => pendingInvite() !== null || pendingConfirmation() !== '';

export function forgetInvite() {
  fragment = '';
  tabNotes.set('invite', '');
}
