// The second factor in one's own account, and in the admin's view of another's.
import { CodeStep, withCause } from './code_step.js';
import { confirmed } from '../lib/confirm.js';
import { openDialog } from '../lib/dialog.js';
import { directory } from '../people/directory.js';
import { make } from '../lib/dom.js';
import { factorSetup } from './factor_setup.js';
import { CALL_OPTIONS, button, form, passwordField, usernameHint } from '../lib/forms.js';
import { nameText } from '../people/names.js';
import { section } from '../lib/tabbed_dialog.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').User} User */

const TITLE = t('Second factor');

/**
 * @param {Client} client
 * @param {string} userId
 */
function openSetup(client, userId) {
  const dialog = openDialog(
    'factor-dialog',
    t('Set up a second factor'),
    factorSetup({ client, userId, onDone: () => dialog.close() }),
  );
  // The codes are shown only once. A browser lets `cancel` refuse only the first Escape, so the key itself is refused too.
  const keepCodes = (/** @type {Event} */ event) => {
    if (dialog.querySelector('#recovery-codes')) event.preventDefault();
  };
  dialog.addEventListener('cancel', keepCodes);
  dialog.addEventListener('keydown', (event) => {
    if (event.key === 'Escape') keepCodes(event);
  });
  return dialog;
}

/**
 * @param {Client} client
 * @param {string} userId
 */
function openRemoval(client, userId) {
  const password = passwordField('factor-password', t('Your password'), 'current-password');
  const step = new CodeStep('factor-code', true);
  const action = async () => {
    await client
      .call('RemoveTotp', { password: password.control.value, code: step.code }, CALL_OPTIONS)
      .catch((error) => {
        if (error.reason !== 'NO_SECOND_FACTOR') throw withCause(error, t('The password is wrong.')); // else an earlier try has worked
      });
    dialog.close();
  };
  const dialog = openDialog(
    'factor-dialog',
    t('Remove your second factor'),
    make(
      'p',
      { class: 'part-note' },
      t('Your recovery codes stop working too. If your account must have a second factor, you set up a new one next.'),
    ),
    form(
      { id: 'factor-remove-form', submit: t('Remove'), action, look: 'danger' },
      usernameHint(userId),
      password.element,
      step.element,
    ),
  );
  return dialog;
}

/**
 * @param {Client} client
 * @param {User} user the caller
 * @param {() => void} onChange it may have been added or removed
 */
export function ownFactorSection(client, { userId, hasSecondFactor }, onChange) {
  const opener = button(hasSecondFactor ? t('Remove…') : t('Set up…'), () => {
    const dialog = (hasSecondFactor ? openRemoval : openSetup)(client, userId);
    dialog.addEventListener('close', onChange);
    document.getElementById('factor-password')?.focus();
  });
  opener.id = 'factor-button';
  return section(
    TITLE,
    hasSecondFactor
      ? t(
          'On. Logging in takes a code from your authenticator app. To move to a new phone or get new recovery codes, remove it and set it up again.',
        )
      : t('Off. With one, logging in also takes a code from an app on your phone, so a stolen password is not enough.'),
    opener,
  );
}

/**
 * @param {{client: Client, ownUserId: string}} admin
 * @param {User} user
 * @param {() => void} redraw
 */
export function adminFactorSection({ client, ownUserId }, user, redraw) {
  const { userId, hasSecondFactor, needsSecondFactor } = user;
  if (!hasSecondFactor)
    return section(
      TITLE,
      needsSecondFactor ? t('None yet. They must set one up before they can chat.') : t('None.|no second factor'),
    );
  if (userId === ownUserId) return section(TITLE, t('On. You manage your own in your account, under “Login”.'));
  const action = async () => {
    const text = t(
      'Their password alone then opens the account. Asking for this is a common trick: first make sure that it is really them, in person or by a call.',
    );
    if (
      !(await confirmed({
        title: t('Remove the second factor of {name}?', { name: nameText(userId) }),
        text,
        action: t('Remove'),
      }))
    )
      return;
    await client.call('RemoveTotp', { userId }, CALL_OPTIONS);
    directory.learn((await client.call('GetUsers', { userIds: [userId] }, CALL_OPTIONS)).users);
    redraw();
  };
  return section(
    TITLE,
    t('On. Remove it if they have lost both their phone and their recovery codes.'),
    form({ id: 'remove-factor-form', submit: t('Remove second factor…'), action, look: '' }),
  );
}
