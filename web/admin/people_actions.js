// One action for several people. Its dialog says first what it will do to whom, and afterwards for whom it has failed.
import { withoutControls } from '../lib/bidi.js';
import { openDialog } from '../lib/dialog.js';
import { make, setText } from '../lib/dom.js';
import { roleNote } from '../accounts/account_fields.js';
import { CALL_OPTIONS, button, describe, field, form, select } from '../lib/forms.js';
import { PROVIDED_ACCESS, WHAT_ENDS } from './leaver.js';
import { isolate, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('./admin_account.js').Admin} Admin */
/** @typedef {import('../raftogram.js').User} User */
/** @typedef {{user: User, why?: string}} Listed */
/**
 * @typedef {object} Action
 * @property {string} label opens the dialog
 * @property {string} submit is also its title
 * @property {boolean} [hasRole]
 * @property {boolean} [isDangerous]
 * @property {(admin: Admin, role: string) => string} effect
 * @property {(user: User, role: string) => boolean} isDone
 * @property {(client: Admin['client'], user: User, role: string) => Promise<User>} run
 */

const CALLS_AT_ONCE = 10;
const NAMED_MAX = 200; // of those who are changed or left out; every failure is named
const STOPPING_REASONS = ['CANCELLED', 'LOGIN_NOT_RECENT']; // the admin has declined to go on

/** @type {(isDisabled: boolean) => Action['run']} */
const setDisabled = (isDisabled) => async (client, user) => {
  await client.call('SetDisabled', { userId: user.userId, isDisabled }, CALL_OPTIONS);
  return { ...user, isDisabled };
};

/** @type {(isGiven: boolean) => Action['run']} */
const setRole =
  (isGiven) =>
  async (client, { userId }, role) => {
    // SetRoles replaces all roles, and those in the table may be old.
    const { users } = await client.call('GetUsers', { userIds: [userId] }, CALL_OPTIONS);
    const roles = [...users[0].roles.filter((other) => other !== role), ...(isGiven ? [role] : [])];
    return (await client.call('SetRoles', { userId, roles }, CALL_OPTIONS)).user;
  };

/** @type {Action[]} */
export const ACTIONS = [
  {
    label: t('Add a role…'),
    submit: t('Add the role'),
    hasRole: true,
    effect: ({ allRoles }, role) => roleNote(allRoles, role),
    isDone: ({ roles }, role) => roles.includes(role),
    run: setRole(true),
  },
  {
    label: t('Remove a role…'),
    submit: t('Remove the role'),
    hasRole: true,
    isDangerous: true,
    effect: () =>
      t('They lose its permissions at once. Without any role, an account has no access to public channels.'),
    isDone: ({ roles }, role) => !roles.includes(role),
    run: setRole(false),
  },
  {
    label: t('Enable…'),
    submit: t('Enable accounts'),
    effect: () =>
      t('They can log in again, and the tokens of bots work again. A person’s earlier sessions and API tokens do not.'),
    isDone: ({ isDisabled }) => !isDisabled,
    run: setDisabled(false),
  },
  {
    label: t('Disable…'),
    submit: t('Disable accounts'),
    isDangerous: true,
    effect: () =>
      sentences(
        t(
          'They are locked out at once. Their webhooks pause, and so do the tokens that they created for bots. Their messages stay, and you can enable them again.',
        ),
        WHAT_ENDS,
      ),
    isDone: ({ isDisabled }) => isDisabled,
    run: setDisabled(true),
  },
];

/** @type {(admin: Admin, action: Action, user: User, role: string) => string} Empty if the action applies. */
function whyLeftOut({ ownUserId }, action, user, role) {
  if (user.isErased) return t('The account is erased.');
  if (action.isDone(user, role)) return t('Nothing would change.');
  if (user.userId === ownUserId) return t('This is your own account.');
  if (action.hasRole && user.isGuest) return t('Guests have no roles.');
  return action.hasRole && user.isExternal ? t('Single sign-on sets their roles.') : '';
}

/** @type {(id: string, title: string, listed: Listed[], namedMax?: number) => HTMLElement[]} */
function nameList(id, title, listed, namedMax = NAMED_MAX) {
  if (listed.length === 0) return [];
  const rows = listed.slice(0, namedMax).map(({ user: { userId, displayName }, why }) => {
    const name = make('bdi', {}, withoutControls(displayName));
    return make('li', {}, isolate(`@${userId}`), ' ', name, why ? make('small', {}, why) : null);
  });
  const rest = listed.length - rows.length;
  if (rest > 0) rows.push(make('li', {}, tn('and {count} more account', 'and {count} more accounts', rest)));
  const list = make('ul', { id, class: 'bulk-list', tabindex: '0', 'aria-label': title }, ...rows);
  return [make('h3', {}, title), list];
}

/**
 * @param {User[]} users
 * @param {(user: User) => Promise<User>} change
 * @param {(count: number) => boolean} goesOn is told how many have been changed
 */
async function changeAll(users, change, goesOn) {
  /** @type {{changed: User[], failed: Listed[]}} */
  const { changed, failed } = { changed: [], failed: [] };
  let isStopped = false;
  for (let at = 0; at < users.length; at += CALLS_AT_ONCE) {
    isStopped ||= !goesOn(changed.length);
    const batch = users.slice(at, at + CALLS_AT_ONCE);
    const results = isStopped ? [] : await Promise.allSettled(batch.map(change));
    for (const [i, user] of batch.entries()) {
      const result = results[i];
      if (result?.status === 'fulfilled') changed.push(result.value);
      else failed.push({ user, why: result ? describe(result.reason) : t('It was cancelled.') });
      isStopped ||= result?.status === 'rejected' && STOPPING_REASONS.includes(result.reason.reason);
    }
  }
  return { changed, failed };
}

/**
 * Closing the dialog stops the action.
 * @param {Admin} admin
 * @param {Action} action
 * @param {User[]} users
 * @param {(changed: User[], failedIds: string[]) => void} onDone
 * @returns {HTMLDialogElement}
 */
export function openAction(admin, action, users, onDone) {
  const held = action.isDangerous ? users.flatMap(({ roles }) => roles) : [...admin.allRoles.keys()];
  // Nobody becomes an admin because a choice was overlooked.
  const role = select('bulk-role', [
    [t('Choose a role'), ''],
    ...[...new Set(held)].map((name) => /** @type {[string, string]} */ ([name, name])),
  ]);
  role.required = true;
  const plan = make('div');
  const progress = make('p', { class: 'part-note', role: 'status' });
  /** @type {User[]} */
  let due = [];
  const showPlan = () => {
    const listed = users.map((user) => ({ user, why: whyLeftOut(admin, action, user, role.value) }));
    const [applying, others] = [listed.filter(({ why }) => !why), listed.filter(({ why }) => why)];
    due = applying.map(({ user }) => user);
    const isProvided = !action.hasRole && due.some(({ isProvisioned }) => isProvisioned);
    plan.replaceChildren(
      make('p', { class: 'part-note' }, action.effect(admin, role.value)),
      isProvided ? make('p', { class: 'part-news' }, PROVIDED_ACCESS) : '',
      ...nameList('bulk-due', tn('{count} account will change', '{count} accounts will change', due.length), applying),
      ...nameList('bulk-left-out', tn('{count} is left out', '{count} are left out', others.length), others),
    );
  };
  const run = async () => {
    if (due.length === 0) throw new Error(t('Nothing would change.'));
    role.disabled = true;
    const { changed, failed } = await changeAll(
      due,
      (user) => action.run(admin.client, user, role.value),
      (count) => {
        setText(progress, sentences(changedText(count), t('Keep this dialog open.')));
        return dialog.open;
      },
    );
    onDone(
      changed,
      failed.map(({ user }) => user.userId),
    );
    const result = make('p', { id: 'bulk-result', class: 'part-news', tabindex: '-1' }, changedText(changed.length));
    asking.replaceWith(
      result,
      ...nameList(
        'bulk-failed',
        tn('It failed for {count} account', 'It failed for {count} accounts', failed.length),
        failed,
        Infinity,
      ),
      make(
        'menu',
        {},
        make(
          'li',
          {},
          button(t('Done'), () => dialog.close()),
        ),
      ),
    );
    result.focus();
  };
  const asking = form(
    { id: 'bulk-form', submit: action.submit, look: action.isDangerous ? 'danger' : 'primary', action: run },
    action.hasRole ? field(t('Role'), role) : null,
    plan,
    progress,
  );
  role.addEventListener('change', () => (role.value ? showPlan() : plan.replaceChildren()));
  if (!action.hasRole) showPlan();
  const dialog = openDialog('bulk-dialog', action.submit, asking);
  if (action.hasRole) role.focus();
  return dialog;
}

/** @param {number} count */
const changedText = (count) => tn('{count} account was changed.', '{count} accounts were changed.', count);
