// The sections of the admin's page. A new one is a row of SECTIONS.
import { USERNAME_RULE, newRoleChoice, newUsernameInput, roleNote } from '../accounts/account_fields.js';
import { accountItems } from './admin_account.js';
import { appsSection, showNewApp } from '../apps/app_sections.js';
import { channelsTab, trashTab } from './channels_tab.js';
import { customersTab } from './customers_tab.js';
import { make } from '../lib/dom.js';
import { eventsTab } from '../admin_events/events_tab.js';
import { CALL_OPTIONS, field, form, input } from '../lib/forms.js';
import { groupsTab } from '../groups/groups_tab.js';
import { holdsTab } from '../holds/holds_tab.js';
import { HookList } from '../accounts/hook_list.js';
import { inviteTab } from './invite_tab.js';
import { itemViews, openItem } from '../lib/item_views.js';
import { mail } from '../mail/mail.js';
import { mailTab } from '../mail/mail_tab.js';
import { organizationTab } from '../organization/organization_form.js';
import { overviewTab } from './overview_tab.js';
import { peopleTab } from './people_tab.js';
import { provisioningTab } from '../provisioning/provisioning_tab.js';
import { retentionTab } from '../retention/retention_tab.js';
import { serversTab } from './servers_tab.js';
import { testCallsTab } from '../calls/check.js';
import { section } from '../lib/tabbed_dialog.js';
import { t } from '../languages/translate.js';

/** @typedef {import('./admin_account.js').Admin} Admin */
/** @typedef {import('./admin_account.js').Show} Show */

const INTEGRATIONS = '#/admin/integrations';

/**
 * @param {Admin} admin
 * @returns {HTMLElement[]}
 */
function botSections(admin) {
  const name = input('bot-name', {
    autocomplete: 'off',
    dir: 'auto',
    placeholder: t('Build server|example of a bot’s name'),
  });
  const userId = newUsernameInput('bot-username', 'off');
  userId.placeholder = 'builds'; // not translated: a username
  const roles = newRoleChoice(admin.allRoles, 'bot');
  const action = async () => {
    const { user } = await admin.client.call(
      'CreateBot',
      { userId: userId.value, displayName: name.value.trim(), roles: roles.read() },
      CALL_OPTIONS,
    );
    openItem(INTEGRATIONS, user.userId);
  };
  return [
    appsSection(admin, (botId) => openItem(INTEGRATIONS, botId)),
    section(
      t('Create a bot'),
      t(
        'A bot is an account for a program. In place of a password it has tokens, which you create next. Your bots are listed under “People”.',
      ),
      form(
        { id: 'bot-form', submit: t('Create bot'), action },
        field(t('Display name'), name),
        field(t('Username'), userId, USERNAME_RULE),
        roles.element,
      ),
    ),
    section(
      t('Your webhooks'),
      t(
        'A webhook connects one channel to another program. Create one in that channel’s details, under “Settings”. Other people’s are listed with their accounts.',
      ),
      new HookList(admin.client, { creatorId: admin.ownUserId }).element,
    ),
    section(
      t('Webhooks for all conversations'),
      t(
        'An application creates such a webhook. It receives the messages of every conversation with a customer, and of every channel that its creator owns.',
      ),
      new HookList(admin.client, { allConversations: true }).element,
    ),
  ];
}

/** @type {Section['render']} */
function botTab(admin, show, onItem) {
  onItem(
    itemViews({
      address: INTEGRATIONS,
      show,
      showList(previousId) {
        show(botSections(admin));
        if (previousId !== undefined) document.getElementById('add-app-button')?.focus();
      },
      ...accountItems(admin),
      drawNew: (view) => showNewApp(admin, view.show, view.back),
    }),
  );
  return [];
}

/** @param {Admin} admin */
function rolesTab({ allRoles }) {
  const rows = [...allRoles.keys()].map((role) =>
    make('li', {}, make('div', { class: 'row-text' }, make('b', {}, role), roleNote(allRoles, role))),
  );
  return [
    section(
      t('What each role allows'),
      t(
        'A person can do whatever one of their roles allows, and use any private channel that they were added to. Give roles under “People”.',
      ),
      make('div', { class: 'token-list' }, make('ul', { class: 'rows', id: 'role-list' }, ...rows)),
    ),
    section(
      t('Need another role?'),
      t('Whoever runs your servers can add or change roles, in the setting auth.roles.'),
    ),
  ];
}

/**
 * @typedef {object} Section
 * @property {string} id its address is #/admin/ID
 * @property {string} label
 * @property {string} [needs] a permission of the scope `cluster`; `users` by default, and empty for any admin
 * @property {() => boolean} [isOn]
 * @property {(admin: Admin, show: Show, onItem: OnItem) => import('../lib/tabbed_dialog.js').Content} render
 */
/** @typedef {(listener: (item: string[]) => void) => void} OnItem for a section with addresses below its own */

/** @type {Section[][]} in the groups of the navigation */
export const SECTIONS = [
  [{ id: 'overview', label: t('Overview'), needs: '', render: overviewTab }],
  [
    { id: 'people', label: t('People'), render: peopleTab },
    { id: 'invite', label: t('Invite|verb'), render: inviteTab },
    { id: 'customers', label: t('Customers'), render: customersTab },
    { id: 'groups', label: t('Groups'), render: groupsTab },
    { id: 'roles', label: t('Roles'), render: rolesTab },
    { id: 'provisioning', label: t('Provisioning'), render: provisioningTab },
  ],
  [
    { id: 'channels', label: t('Channels'), render: channelsTab },
    { id: 'trash', label: t('Trash'), render: trashTab },
    { id: 'retention', label: t('Retention'), render: retentionTab },
    { id: 'holds', label: t('Holds'), render: holdsTab },
  ],
  [
    { id: 'integrations', label: t('Integrations'), render: botTab },
    { id: 'events', label: t('Events'), render: eventsTab },
    { id: 'organization', label: t('Organization'), render: organizationTab },
    { id: 'mail', label: t('Mail|noun'), isOn: () => mail.isOn, render: mailTab },
    { id: 'calls', label: t('Test calls'), render: testCallsTab },
    { id: 'servers', label: t('Servers'), needs: 'status', render: serversTab },
  ],
];
