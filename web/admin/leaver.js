// What an admin does when a person leaves: disables the account, hands over what depends on it, and erases it.
import { confirmed } from '../lib/confirm.js';
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { explain } from '../lib/errors.js';
import { CALL_OPTIONS, button, describe, field, form, input } from '../lib/forms.js';
import { Handovers, adoptToken, tokenLabel } from './handovers.js';
import { isErasureWaiting } from '../holds/hold_calls.js';
import { HOOKS_MAX, HookList } from '../accounts/hook_list.js';
import { nameText } from '../people/names.js';
import { askAndDo } from '../lib/question.js';
import { section } from '../lib/tabbed_dialog.js';
import { TokenList } from '../accounts/token_list.js';
import { held } from '../lib/held_calls.js';
import { commaList, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('./admin_account.js').Admin} Admin */
/** @typedef {import('../raftogram.js').User} User */
/** @typedef {(news?: string) => void} Redraw shows the account as the directory has it now */

const ERASING_POLL_MS = 2000;
const BOTS_NAMED_MAX = 10;
const ERASED = t(
  'This account is erased. The servers now remove its data from their disks. It stays in earlier backups.',
);
export const PROVIDED_ACCESS = t(
  'Turn people off and on at the identity provider. It cannot enable an account that you disable here, and may disable one that you enable.',
);
export const WHAT_ENDS = t(
  'Sessions and own API tokens end for good, and so does a shared invite link by which they came.',
);
const INVITE_ENDED = t(
  'The shared invite link by which they came has ended. Create a new one for whoever still needs it.',
);
const WAITING = t('A legal hold covers some of their conversations. What is there is erased when the hold ends.');

/**
 * Lists the bots' tokens that will pause, and adopts the chosen ones, so that their programs do not stop.
 * @param {Admin} admin
 * @param {string} userId
 */
async function confirmDisabling({ client, ownUserId }, userId) {
  const isOwn = userId === ownUserId;
  const title = t('Disable {name}?', { name: nameText(userId) });
  const text = isOwn
    ? t('You are logged out at once, and only another admin can enable you again.')
    : sentences(
        t(
          'The account is locked out at once, and its webhooks pause until somebody adopts them. Its messages stay, and you can enable it again.',
        ),
        !directory.account(userId)?.isBot && WHAT_ENDS,
      );
  const { botTokens } = await held('SetDisabled', () => client.call('ListHandovers', { userId }, CALL_OPTIONS));
  const choices = botTokens
    .filter(({ isCreatorKnown }) => isCreatorKnown)
    .map((token) => ({ token, box: make('input', { type: 'checkbox' }) }));
  if (choices.length === 0) return confirmed({ title, text, action: t('Disable') });
  let isConfirmed = false;
  const action = async () => {
    for (const { token, box } of choices) if (box.checked) await adoptToken(client, token);
    isConfirmed = true;
  };
  const note = sentences(
    t('These tokens of bots pause too.'),
    isOwn ? '' : t('Select those that you want to adopt. They keep working, also for anybody who has a copy.'),
  );
  await askAndDo(
    { id: 'disable', title, text: sentences(text, note), submit: t('Disable'), look: 'danger', action },
    ...choices.map(({ token, box }) =>
      make(isOwn ? 'p' : 'label', { class: 'check' }, isOwn ? null : box, make('bdi', {}, tokenLabel(token))),
    ),
  );
  return isConfirmed;
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {Redraw} redraw
 * @param {string} news
 */
function accessSection(admin, user, redraw, news) {
  const { client } = admin;
  const { userId, isDisabled } = user;
  const action = async () => {
    if (!isDisabled && !(await confirmDisabling(admin, userId))) return;
    const {
      pausedHooks = [],
      hasMore,
      hasEndedInvite,
    } = await client.call('SetDisabled', { userId, isDisabled: !isDisabled }, CALL_OPTIONS);
    directory.learn([{ ...(directory.account(userId) ?? user), isDisabled: !isDisabled }]);
    const hookNews =
      pausedHooks.length === 0
        ? ''
        : hasMore
          ? tn(
              'More than {count} webhook has paused. Adopt what the team still needs.',
              'More than {count} webhooks have paused. Adopt what the team still needs.',
              pausedHooks.length,
            )
          : tn(
              '{count} webhook has paused. Adopt what the team still needs.',
              '{count} webhooks have paused. Adopt what the team still needs.',
              pausedHooks.length,
            );
    redraw(sentences(hasEndedInvite && INVITE_ENDED, hookNews));
  };
  return section(
    t('Access|noun'),
    isDisabled ? t('This account is disabled.') : t('A disabled account can neither log in nor use its tokens.'),
    news ? make('p', { class: 'part-news', role: 'alert' }, news) : null,
    user.isProvisioned ? make('p', { class: 'list-note' }, PROVIDED_ACCESS) : null,
    form({
      id: 'access-form',
      submit: isDisabled ? t('Enable account') : t('Disable account'),
      action,
      look: isDisabled ? '' : 'is-warning',
    }),
  );
}

/**
 * Says what has not been handed over. Resolves to null if the user cancels the wait for a connection.
 * @param {Admin['client']} client
 * @param {string} userId
 */
async function leftoversOf(client, userId) {
  try {
    const [{ hooks }, { botTokens, hasMore }] = await held('EraseUser', () =>
      Promise.all([
        client.call('ListHooks', { creatorId: userId, limit: HOOKS_MAX }, CALL_OPTIONS),
        client.call('ListHandovers', { userId }, CALL_OPTIONS),
      ]),
    );
    const working = botTokens.filter(({ isPaused }) => !isPaused);
    const bots = [...new Set(working.map(({ botId }) => `@${botId}`))];
    const named = { bots: commaList(bots.slice(0, BOTS_NAMED_MAX)) };
    return sentences(
      hooks.length === 0
        ? t('They have no webhooks.')
        : hooks.length < HOOKS_MAX
          ? tn(
              'It destroys {count} webhook that nobody has adopted.',
              'It destroys {count} webhooks that nobody has adopted.',
              hooks.length,
            )
          : tn(
              'It destroys at least {count} webhook that nobody has adopted.',
              'It destroys at least {count} webhooks that nobody has adopted.',
              hooks.length,
            ),
      bots.length === 0
        ? ''
        : hasMore || bots.length > BOTS_NAMED_MAX
          ? tn(
              '{count} token that they may have a copy of will keep working, for {bots} and others.',
              '{count} tokens that they may have a copy of will keep working, for {bots} and others.',
              working.length,
              named,
            )
          : tn(
              '{count} token that they may have a copy of will keep working, for {bots}.',
              '{count} tokens that they may have a copy of will keep working, for {bots}.',
              working.length,
              named,
            ),
    );
  } catch (/** @type {any} */ error) {
    if (error.reason === 'CANCELLED') return null;
    return sentences(
      t('It destroys the webhooks that nobody has adopted. These could not be listed.'),
      describe(error),
    );
  }
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {Redraw} redraw
 */
async function erase({ client }, { userId, isErased }, redraw) {
  const leftovers = isErased ? '' : await leftoversOf(client, userId);
  if (leftovers === null) return;
  const messages = make('input', { type: 'checkbox', id: 'erase-messages' });
  const typed = input('erase-username', { required: '', autocomplete: 'off', autocapitalize: 'none', dir: 'ltr' });
  let isDone = false;
  let news = '';
  const action = async () => {
    if (typed.value.trim().replace(/^@/, '') !== userId)
      throw new Error(t('Type {username} to confirm.', { username: userId }));
    const { isErasing, isWaitingForHold } = await client.call(
      'EraseUser',
      { userId, eraseMessages: isErased || messages.checked },
      CALL_OPTIONS,
    );
    directory.learn([
      {
        userId,
        displayName: '',
        roles: [],
        isBot: false,
        isExternal: false,
        isDisabled: true,
        isErased: true,
        isErasing,
      },
    ]);
    directory.refresh(userId, 0);
    isDone = true;
    news = isWaitingForHold ? WAITING : '';
  };
  const question = isErased
    ? {
        title: t('Delete the messages of {username}?', { username: `@${userId}` }),
        text: t('This cannot be undone. It deletes all their texts, reactions and files.'),
        submit: t('Delete messages'),
      }
    : {
        title: t('Erase {username}?', { username: `@${userId}` }),
        text: sentences(
          t(
            'This cannot be undone. It removes their name, address, picture, logins and memberships, and the private channels with no other member. The username stays in old messages, and is never given out again.',
          ),
          leftovers,
        ),
        submit: t('Erase'),
      };
  await askAndDo(
    { id: 'erase', ...question, look: 'danger', action },
    field(t('Their username'), typed, t('type {username} to confirm', { username: userId })),
    isErased
      ? null
      : make('label', { class: 'check' }, messages, t('Also delete all their messages, reactions and files')),
  );
  if (isDone) redraw(news);
}

/**
 * Follows an erasure that goes on in the background.
 * @param {Admin} admin
 * @param {User} user
 * @param {Redraw} redraw
 * @param {string} news
 */
function erasedSection(admin, user, redraw, news) {
  const waiting = make('p', { id: 'erase-waiting', class: 'part-note', role: 'status' }, news);
  const status = make('p', { id: 'erase-status', class: 'part-note', role: 'status' });
  const follow = () => {
    const isErasing = directory.account(user.userId)?.isErasing;
    setText(status, isErasing ? t('Erasing… It goes on if you leave this page.') : ERASED);
    if (isErasing)
      setTimeout(() => {
        if (status.isConnected) directory.load(user.userId, 0).then(follow);
      }, ERASING_POLL_MS);
    else
      isErasureWaiting(admin.client, user.userId).then(
        (isWaiting) => setText(waiting, isWaiting ? WAITING : ''),
        (error) => setText(waiting, explain(error)),
      );
  };
  follow();
  return section(
    t('Erased|account'),
    '',
    status,
    waiting,
    button(t('Delete their messages…'), () => erase(admin, user, redraw), 'button is-warning'),
  );
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {Redraw} redraw
 * @param {string} news what the last change has caused
 * @returns {HTMLElement[]}
 */
export function leaverSections(admin, user, redraw, news) {
  const { client } = admin;
  const { userId, isDisabled, isErased } = user;
  if (isErased) return [erasedSection(admin, user, redraw, news), new Handovers(client, userId).tokenSection];
  let isAsking = false; // a second click may come while the question loads
  const eraseButton = button(
    t('Erase account…'),
    async () => {
      if (isAsking) return;
      isAsking = true;
      await erase(admin, user, redraw).finally(() => {
        isAsking = false;
      });
    },
    'button is-warning',
  );
  return [
    accessSection(admin, user, redraw, news),
    section(
      t('Webhooks'),
      isDisabled ? '' : t('They pause when the account is disabled. You can then adopt them.'),
      new HookList(client, { creatorId: userId }).element,
    ),
    ...new Handovers(client, userId).sections,
    section(
      t('Open invites|not used yet'),
      t('They end when the account is disabled. Create your own for whoever still needs one.'),
      new TokenList(client, 'INVITE', userId).element,
    ),
    section(
      t('Erase'),
      isDisabled
        ? t('Removes the person’s data for good. Hand everything over first.')
        : t('Only a disabled account can be erased.'),
      isDisabled ? eraseButton : null,
    ),
  ];
}
