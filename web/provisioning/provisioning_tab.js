// The admin's section for SCIM: what to enter at the identity provider, and how its requests have fared.
import { USERNAME_RULE, newUsernameInput } from '../accounts/account_fields.js';
import { allAccounts } from '../people/all_accounts.js';
import { whenConnected } from '../lib/connection.js';
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, form, secret, select } from '../lib/forms.js';
import { nameText } from '../people/names.js';
import { statusTexts } from './provisioning_words.js';
import { section } from '../lib/tabbed_dialog.js';
import { timeText } from '../lib/times.js';
import { apiTokenSections } from '../accounts/token_list.js';
import { isolate, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../admin/admin_account.js').Admin} Admin */
/** @typedef {import('../raftogram.js').User} User */

/** @param {import('./provisioning_words.js').Status['errors'][number]} error */
function errorRow({ unixMs, count, nodeId, request, status, detail }) {
  const facts = [timeText(unixMs), isolate(nodeId), count > 1 && tn('{count} time', '{count} times', count)];
  return make(
    'li',
    {},
    make(
      'div',
      { class: 'row-text' },
      make('code', {}, request),
      make('bdi', {}, detail),
      make('small', {}, facts.filter(Boolean).join(' · ')),
    ),
    make('span', { class: 'tag is-bad' }, String(status)),
  );
}

/** @param {Admin} admin */
function statusSection({ client }) {
  const note = make('p', { id: 'provisioning-status', class: 'part-note', role: 'status' }, t('Loading…'));
  const list = make('ul', { id: 'provisioning-errors', class: 'rows' });
  const load = async () => {
    try {
      const status = await whenConnected(note, () => client.call('GetProvisioningStatus', {}, CALL_OPTIONS));
      const errors =
        status.errors.length > 0 &&
        t('These requests have failed, or have skipped members. A server forgets them when it restarts.');
      setText(note, sentences(...statusTexts(status), errors));
      list.replaceChildren(...status.errors.map(errorRow));
    } catch (error) {
      setText(note, sentences(t('This could not be checked.'), describe(error)));
    }
  };
  load();
  return section(
    t('Latest requests'),
    '',
    note,
    make('div', { class: 'token-list' }, list),
    button(t('Check again'), load),
  );
}

/**
 * The roles that allow provisioning. The one that allows least besides comes first.
 * @param {Admin['allRoles']} allRoles
 */
const provisioningRoles = (allRoles) =>
  [...allRoles]
    .filter(([, grants]) => grants?.cluster?.includes('users'))
    .sort(([, a], [, b]) => JSON.stringify(a).length - JSON.stringify(b).length)
    .map(([role]) => role);

/**
 * @param {Admin} admin
 * @param {(bot: User) => void} onCreated
 */
function newBotForm({ client, allRoles }, onCreated) {
  const userId = newUsernameInput('provisioning-username', 'off');
  userId.value = 'provisioning'; // not translated: a username
  const role = select(
    'provisioning-role',
    provisioningRoles(allRoles).map((name) => [name, name]),
  );
  const action = async () =>
    onCreated((await client.call('CreateBot', { userId: userId.value, roles: [role.value] }, CALL_OPTIONS)).user);
  return form(
    { id: 'provisioning-bot-form', submit: t('Create bot'), action },
    make('div', { class: 'field-pair' }, field(t('Username'), userId, USERNAME_RULE), field(t('Role'), role)),
  );
}

/** @param {Admin} admin */
function tokenSection(admin) {
  const { client, allRoles } = admin;
  const body = make('div', {}, make('p', { class: 'part-note' }, t('Loading…')));
  const tokens = make('div', { class: 'part', hidden: '' });
  /** @param {User[]} bots */
  const showBots = (bots) => {
    directory.learn(bots);
    const choice = select(
      'provisioning-bot',
      bots.map(({ userId }) => [nameText(userId), userId]),
    );
    const note = t('Provisioning stops when this token expires, or when you, its creator, are disabled.');
    // After an expiry that nobody notices, leavers would stay in.
    const showTokens = () =>
      tokens.replaceChildren(...apiTokenSections(client, note, { userId: choice.value, isLasting: true }));
    choice.addEventListener('change', showTokens);
    body.replaceChildren(field(t('Bot'), choice));
    tokens.hidden = false;
    showTokens();
  };
  /** @param {User} bot */
  const onCreated = (bot) => {
    showBots([bot]);
    tokens.querySelector('input')?.focus();
  };
  whenConnected(body.firstElementChild, () => allAccounts(client)).then(
    (accounts) => {
      const allowed = provisioningRoles(allRoles);
      const bots = accounts.filter(
        ({ isBot, isDisabled, roles }) => isBot && !isDisabled && roles.some((role) => allowed.includes(role)),
      );
      if (bots.length > 0) showBots(bots);
      else body.replaceChildren(newBotForm(admin, onCreated));
    },
    (error) => setText(body.firstElementChild, sentences(t('The list could not be loaded.'), describe(error))),
  );
  const note = t(
    'The provider uses the token of a bot that may manage accounts. The token can do all that the bot’s role allows, so a role with only the permission “users” is safest.',
  );
  return [section(t('Token'), note, body), tokens];
}

/** @param {Admin} admin */
export function provisioningTab(admin) {
  const url = new URL('scim/v2', String(admin.client.hello?.publicUrl || window.location.href));
  return [
    section(
      '',
      t('With SCIM, your identity provider creates, changes and disables people here, and keeps their groups.'),
      secret('provisioning-url', t('Base URL'), url.href, t('Enter it at the provider, together with a token.')),
    ),
    statusSection(admin),
    ...tokenSection(admin),
  ];
}
