// What an admin can do with one account: roles, guest access, password reset, single sign-on, tokens and webhooks.
import { newRoleChoice, roleChoice } from '../accounts/account_fields.js';
import { appSections } from '../apps/app_sections.js';
import { backHead } from '../lib/back_head.js';
import { confirmed } from '../lib/confirm.js';
import { directory } from '../people/directory.js';
import { make } from '../lib/dom.js';
import { adminFactorSection } from '../second_factor/factor_sections.js';
import { CALL_OPTIONS, button, field, form, input, secret } from '../lib/forms.js';
import { guestSections } from '../guests/guest_account.js';
import { HookList } from '../accounts/hook_list.js';
import { inviteLink } from './invite_address.js';
import { goUp } from '../lib/item_views.js';
import { leaverSections } from './leaver.js';
import { mail } from '../mail/mail.js';
import { MAIL_OPTIONS, requireMail } from '../mail/mailing.js';
import { avatar, nameElement, nameText } from '../people/names.js';
import { askAndDo } from '../lib/question.js';
import { section } from '../lib/tabbed_dialog.js';
import { DAY_MS, timeText } from '../lib/times.js';
import { TokenList, apiTokenSections } from '../accounts/token_list.js';
import { commaList, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').User} User */
/** @typedef {import('../lib/item_views.js').View} View */
/**
 * @typedef {object} Admin
 * @property {import('../raftogram.js').Client} client
 * @property {import('../accounts/login.js').Login} login
 * @property {import('../accounts/account_fields.js').Roles} allRoles
 * @property {string} ownUserId
 * @property {(permission: string) => boolean} allows a permission of the scope `cluster`
 * @property {import('../cluster/cluster_health.js').ClusterHealth} health
 * @property {() => void} showCluster opens the table of the nodes
 * @property {(channelId: string) => boolean} isMemberOf a private channel
 * @property {(channelId: string) => void} goTo
 * @property {() => void} showList of the conversations, on a phone
 */
/** @typedef {(content: import('../lib/tabbed_dialog.js').Content) => void} Show */

const SUBJECT_BYTES_MAX = 255;
const CLAIM_TTL_MS = 14 * DAY_MS;
export const NO_LINK_NEEDED = t('People from the identity provider need no link if they use single sign-on.');

/**
 * @param {Admin} admin
 * @param {User} user
 */
function rolesSection({ client, allRoles, ownUserId }, { userId, roles, isExternal }) {
  if (isExternal)
    return section(
      t('Roles'),
      t('{roles}. They come from your company’s single sign-on, at each login.', {
        roles: commaList(roles) || t('None|no roles'),
      }),
    );
  const choice = roleChoice(allRoles, roles);
  const action = async () => {
    const lost = (directory.account(userId)?.roles ?? roles).filter((role) => !choice.read().includes(role));
    if (lost.length > 0 && (userId === ownUserId || choice.read().length === 0)) {
      const question =
        userId === ownUserId
          ? {
              title: t('Give up {roles}?', { roles: commaList(lost) }),
              text: t('You lose these permissions at once, and may need another admin to get them back.'),
            }
          : {
              title: t('Take every role from {name}?', { name: nameText(userId) }),
              text: t('The account loses access to all public channels at once, and its webhooks there pause.'),
            };
      if (!(await confirmed({ ...question, action: t('Remove roles') }))) return '';
    }
    const { user } = await client.call('SetRoles', { userId, roles: choice.read() }, CALL_OPTIONS);
    directory.learn([user]);
    return t('Saved.');
  };
  return make(
    'section',
    { class: 'part' },
    form({ id: 'roles-form', submit: t('Save roles'), action }, choice.element),
  );
}

/**
 * @param {Admin} admin
 * @param {User} user
 */
function passwordSection({ client }, { userId, isUnclaimed, isProvisioned, email, isEmailConfirmed }) {
  const ttlMs = isUnclaimed ? CLAIM_TTL_MS : DAY_MS;
  const mailLink = async () => {
    const text = t(
      'Whoever reads mail at {address} can then take this account. Nobody has confirmed that address yet.',
      { address: email },
    );
    if (
      !isEmailConfirmed &&
      !(await confirmed({ title: t('Mail a link for {name}?', { name: nameText(userId) }), text, action: t('Send') }))
    )
      return '';
    await requireMail(client);
    const { expiresUnixMs } = await client.call('CreateInvite', { userId, ttlMs, isMailed: true }, MAIL_OPTIONS);
    return t('Sent to {address}. It works until {time}.', { address: email, time: timeText(expiresUnixMs) });
  };
  const mailForm =
    mail.isOn && email
      ? form({
          id: 'mail-reset-form',
          submit: isUnclaimed ? t('Mail a claim link') : t('Mail a reset link'),
          action: mailLink,
          look: isUnclaimed ? 'primary' : '',
        })
      : null;
  const action = async () => {
    const { code, expiresUnixMs } = await client.call('CreateInvite', { userId, ttlMs }, CALL_OPTIONS);
    return secret(
      'reset-link',
      isUnclaimed ? t('Claim link|noun') : t('Reset link|noun'),
      inviteLink({ code, userId }, client.hello?.publicUrl),
      t('It works once, until {time}.', { time: timeText(expiresUnixMs) }),
    );
  };
  if (isUnclaimed) {
    return section(
      t('Not claimed yet'),
      t(
        'They have never logged in. Whoever opens the link chooses a password and gets this account, so send it privately.',
      ),
      isProvisioned && client.hello?.hasSignOn ? make('p', { class: 'part-note' }, NO_LINK_NEEDED) : null,
      mailForm,
      form({ id: 'reset-form', submit: t('Create claim link'), action, look: mailForm ? '' : 'primary' }),
    );
  }
  return section(
    t('Password'),
    t(
      'For a forgotten password. Whoever opens the link gets this account, so send it privately. Using it logs the account out on all devices, and ends its API tokens.',
    ),
    mailForm,
    form({ id: 'reset-form', submit: t('Create reset link'), action, look: '' }),
  );
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {() => void} redraw
 */
function linkSection({ client }, { userId, hasSecondFactor }, redraw) {
  const link = async () => {
    const subject = input(
      'link-subject',
      { required: '', autocomplete: 'off', autocapitalize: 'none', dir: 'ltr' },
      { bytesMax: SUBJECT_BYTES_MAX },
    );
    await askAndDo(
      {
        id: 'link',
        title: t('Link {name}', { name: nameText(userId) }),
        text: hasSecondFactor
          ? t(
              'Whoever has this id at the identity provider gets the account with all its private messages. Its password, second factor and tokens end.',
            )
          : t(
              'Whoever has this id at the identity provider gets the account with all its private messages. Its password and tokens end.',
            ),
        submit: t('Link account'),
        action: async () =>
          directory.learn([
            (await client.call('LinkIdentity', { userId, subject: subject.value.trim() }, CALL_OPTIONS)).user,
          ]),
      },
      field(t('Id at the provider'), subject, t('whoever runs your single sign-on knows it as “sub”')),
    );
    if (directory.account(userId)?.isExternal) redraw();
  };
  return section(
    t('Single sign-on'),
    t('People can also connect their account themselves.'),
    button(t('Link to single sign-on…'), link),
  );
}

/**
 * @param {Admin} admin
 * @param {User} user
 * @param {() => void} redraw
 */
function pictureSection({ client }, { userId }, redraw) {
  const action = async () => {
    if (
      !(await confirmed({
        title: t('Remove the picture of {name}?', { name: nameText(userId) }),
        text: t('They can choose another one.'),
        action: t('Remove'),
      }))
    )
      return;
    directory.learn([(await client.call('SetAvatar', { userId }, CALL_OPTIONS)).user]);
    redraw();
  };
  return section(t('Picture'), '', form({ id: 'remove-picture-form', submit: t('Remove picture'), action, look: '' }));
}

/** @param {User} user */
function mailText({ email, isEmailConfirmed, isExternal, isDisabled }) {
  if (isDisabled) return t('Not mailed, because the account is disabled.');
  if (isEmailConfirmed)
    return t('Mailed to {address}, unless they have turned that off or are outside their hours.', { address: email });
  if (!isExternal)
    return t(
      'Not mailed, because they have no confirmed address. They can confirm one in their account, under “Login”.',
    );
  return t(
    'Not mailed, because single sign-on has given no verified address. They can confirm one in their account, under “Login”. For everybody at once, add email to auth.oidc.scopes. Entra ID also needs the claim xms_edov.',
  );
}

/**
 * @param {User} user
 * @param {(Node | null)[]} sections
 * @param {Show} show
 * @param {() => void} onBack
 */
function showWithHead({ userId, email }, sections, show, onBack) {
  const head = backHead(onBack, avatar(userId), nameElement(userId, { withId: true }), email);
  show([head.element, ...sections]);
  head.focus();
}

/**
 * What itemViews() needs for a list of accounts.
 * @param {Admin} admin
 */
export const accountItems = (admin) => ({
  /** @param {string} userId */
  async load(userId) {
    const { users } = await admin.client.call('GetUsers', { userIds: [userId] }, CALL_OPTIONS);
    directory.learn(users);
    return users.at(0);
  },
  missing: t('There is no such account.'),
  /** @type {(user: User, view: View) => void} */
  draw: (user, view) => showAccount(admin, user, view),
});

/**
 * Its part `leaving` has what they have to hand over.
 * @param {Admin} admin
 * @param {User} listed may be older than the directory's
 * @param {View} view
 */
function showAccount(admin, listed, view) {
  const { client } = admin;
  const { show, back, address } = view;
  const current = () => directory.account(listed.userId) ?? listed;
  const user = current();
  const { userId, isBot, isExternal, isDisabled, isGuest, isUnclaimed, avatarUrl, roles } = user;
  const redraw = () => showAccount(admin, listed, view);
  const showLeaver = (news = '') =>
    showWithHead(
      current(),
      leaverSections(admin, current(), showLeaver, news),
      show,
      current().isErased ? back : () => goUp(address),
    );
  if (user.isErased || view.part === 'leaving') {
    showLeaver();
    return;
  }
  const hasPassword = !isBot && !isExternal;
  const chooseRoles = () =>
    roles.length > 0 ? roleChoice(admin.allRoles, roles) : newRoleChoice(admin.allRoles, 'member');
  showWithHead(
    user,
    [
      user.isProvisioned
        ? section(
            t('Managed by the identity provider'),
            t('It sets this person’s name and address, and whether the account is enabled. Change these there.'),
          )
        : null,
      isUnclaimed && !isDisabled ? passwordSection(admin, user) : null,
      ...(isBot && !isDisabled ? appSections(client, userId) : []),
      ...(isBot
        ? apiTokenSections(client, t('A token is a password for a program. Whoever has it can act as this bot.'), {
            userId,
          })
        : []),
      isGuest ? null : rolesSection(admin, user),
      ...guestSections(admin, user, chooseRoles, redraw),
      section(
        t('Leaving|the organization'),
        isDisabled
          ? t('This account is disabled.')
          : t('When somebody leaves: lock the account, and pass on what the team still needs.'),
        button(isDisabled ? t('Enable, hand over or erase…') : t('Disable, hand over or erase…'), () => {
          window.location.hash = `${address}/leaving`;
        }),
      ),
      hasPassword && !isUnclaimed ? passwordSection(admin, user) : null,
      hasPassword && !isUnclaimed ? adminFactorSection(admin, user, redraw) : null,
      hasPassword && client.hello?.hasSignOn ? linkSection(admin, user, redraw) : null,
      mail.isOn && !isBot && !isUnclaimed ? section(t('Missed messages'), mailText(user)) : null,
      avatarUrl ? pictureSection(admin, user, redraw) : null,
      isBot
        ? null
        : section(
            t('Sessions'),
            t('The browsers and devices where they are logged in.'),
            new TokenList(client, 'SESSION', userId).element,
          ),
      isBot
        ? null
        : section(
            t('API tokens'),
            t('Keys with which programs act as this person.'),
            new TokenList(client, 'API', userId).element,
          ),
      section(t('Webhooks'), '', new HookList(client, { creatorId: userId }).element),
    ],
    show,
    back,
  );
}
