// The admin's area. A new section is a row of SECTIONS.
import { USERNAME_RULE, newRoleChoice, newUsernameInput, roleNote } from '../accounts/account_fields.js';
import { showAccount } from './admin_account.js';
import { appsSection } from '../apps/app_sections.js';
import { channelsTab, trashTab } from './channels_tab.js';
import { directory } from '../people/directory.js';
import { make } from '../lib/dom.js';
import { eventsTab } from '../admin_events/events_tab.js';
import { CALL_OPTIONS, field, form, input } from '../lib/forms.js';
import { groupsTab } from '../groups/groups_tab.js';
import { HookList } from '../accounts/hook_list.js';
import { inviteTab } from './invite_tab.js';
import { mail } from '../mail/mail.js';
import { mailTab } from '../mail/mail_tab.js';
import { organizationTab } from '../organization/organization_form.js';
import { peopleTab } from './people_tab.js';
import { serversTab } from './servers_tab.js';
import { openTabbedDialog, section } from '../lib/tabbed_dialog.js';

/** @typedef {import('./admin_account.js').Admin} Admin */
/** @typedef {import('./admin_account.js').Show} Show */

/**
 * @param {Admin} admin
 * @param {Show} show
 * @returns {HTMLElement[]}
 */
function botTab(admin, show) {
  const name = input('bot-name', { autocomplete: 'off', dir: 'auto', placeholder: 'Build server' });
  const userId = newUsernameInput('bot-username', 'off');
  userId.placeholder = 'builds';
  const roles = newRoleChoice(admin.allRoles, 'bot');
  const action = async () => {
    const { user } = await admin.client.call('CreateBot', { userId: userId.value, displayName: name.value.trim(), roles: roles.read() }, CALL_OPTIONS);
    directory.learn([user]);
    showAccount(admin, user, show, () => {
      show(botTab(admin, show));
      document.getElementById('bot-name')?.focus();
    });
  };
  const onBack = () => {
    show(botTab(admin, show));
    document.getElementById('add-app-button')?.focus();
  };
  return [
    appsSection(admin, show, { onBack, onChoose: (bot) => showAccount(admin, bot, show, onBack) }),
    section('Create a bot', 'A bot is an account for a program. In place of a password it has tokens, which you create next. Your bots are listed under “People”.',
      form({ id: 'bot-form', submit: 'Create bot', action }, field('Display name', name), field('Username', userId, USERNAME_RULE), roles.element)),
    section('Your webhooks', 'A webhook connects one channel to another program. Create one in that channel’s details, under “Settings”. Other people’s are listed with their accounts.',
      new HookList(admin.client, { creatorId: admin.ownUserId }).element),
  ];
}

/** @param {Admin} admin */
function rolesTab({ allRoles }) {
  const rows = [...allRoles.keys()].map((role) => make('li', {},
    make('div', { class: 'row-text' }, make('b', {}, role), roleNote(allRoles, role) || 'What it allows is shown once this server is upgraded.')));
  return [
    section('What each role allows', 'A person can do whatever one of their roles allows, and use any private channel that they were added to. Give roles under “People”.',
      make('div', { class: 'token-list' }, make('ul', { class: 'rows', id: 'role-list' }, ...rows))),
    section('Need another role?', 'Whoever runs your servers can add or change roles, in the setting auth.roles.'),
  ];
}

/** @type {{label: string, needs: string, isOn?: () => boolean, render: (admin: Admin, show: Show) => import('../lib/tabbed_dialog.js').Content}[]} */
const SECTIONS = [
  { label: 'People', needs: 'users', render: peopleTab },
  { label: 'Invite', needs: 'users', render: inviteTab },
  { label: 'Groups', needs: 'users', render: groupsTab },
  { label: 'Channels', needs: 'users', render: channelsTab },
  { label: 'Trash', needs: 'users', render: trashTab },
  { label: 'Integrations', needs: 'users', render: botTab },
  { label: 'Roles', needs: 'users', render: rolesTab },
  { label: 'Events', needs: 'users', render: eventsTab },
  { label: 'Organization', needs: 'users', render: organizationTab },
  { label: 'Mail', needs: 'users', isOn: () => mail.isOn, render: mailTab },
  { label: 'Servers', needs: 'status', render: serversTab },
];

/**
 * @param {Admin} admin
 * @param {string} first the label of the section to open
 */
export function openAdminDialog(admin, first) {
  /** @type {import('../lib/tabbed_dialog.js').Tab[]} */
  const tabs = SECTIONS.map(({ label, needs, isOn = () => true, render }) =>
    ({ label, isOffered: () => admin.allows(needs) && isOn(), render: (show) => render(admin, show) }));
  return openTabbedDialog({ id: 'admin-dialog', title: 'Administration', tabs, first: SECTIONS.findIndex(({ label }) => label === first) });
}
