// Tells a user with a pasted or fetched token who they are, and lets them log out.
import { make } from '../lib/dom.js';
import { commaList, locale, t } from '../languages/translate.js';

/**
 * @param {{subject: string, roles?: string[], expiresUnixMs?: string}} identity
 * @param {() => void} onLogout
 */
export function openIdentityDialog({ subject, roles = [], expiresUnixMs }, onLogout) {
  const until = Number(expiresUnixMs);
  const dialog = make(
    'dialog',
    { id: 'identity-dialog', 'aria-labelledby': 'identity-title' },
    make(
      'form',
      { method: 'dialog' },
      make('h2', { id: 'identity-title', dir: 'auto' }, subject),
      make(
        'p',
        {},
        roles.length > 0 ? t('Roles: {roles}', { roles: commaList(roles) }) : t('No role: nothing is allowed.'),
      ),
      until > 0 ? make('p', {}, t('Logged in until {date}', { date: new Date(until).toLocaleString(locale) })) : null,
      make(
        'menu',
        {},
        make('li', {}, make('button', { type: 'submit', class: 'button' }, t('Close'))),
        make('li', {}, make('button', { type: 'submit', class: 'button primary', value: 'leave' }, t('Log out'))),
      ),
    ),
  );
  dialog.addEventListener('close', () => {
    dialog.remove();
    if (dialog.returnValue === 'leave') onLogout();
  });
  document.body.append(dialog);
  dialog.showModal();
}
