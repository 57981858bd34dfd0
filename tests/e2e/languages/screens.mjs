// Walks every screen of the web UI, in any language: a step selects by id, or by the catalog's text for an English key.
import { codeIn } from '../../integration/lib/relay.mjs';
import { totp } from '../../integration/lib/totp.mjs';
import { WITHOUT_WORKER, visit } from '../lib/browser.mjs';
import { PASSWORD } from '../lib/team.mjs';
import { Company, PICTURE } from './company.mjs';

export const SMALL_PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };

// ---- steps: a selector to click, or a function of {page, company, textOf} --------------------------

const shown = (page, selector, hasText) => page.locator(selector, { hasText }).filter({ visible: true }).first();
const exactly = (text) => new RegExp(`^\\s*${text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}\\s*$`);

const see =
  (selector) =>
  ({ page }) =>
    shown(page, selector).waitFor();
const fill =
  (selector, text) =>
  ({ page }) =>
    page.fill(selector, text);
const key =
  (name) =>
  ({ page }) =>
    page.keyboard.press(name);
// The admin's page counts only while no dialog covers it.
const FRONT = ':is(dialog[open], body:not(:has(dialog:modal)) #admin-content)';
const press =
  (english, selector = `${FRONT} button`) =>
  ({ page, textOf }) =>
    shown(page, selector, exactly(textOf(english))).click();
const labelled =
  (english) =>
  ({ page, textOf }) =>
    shown(page, `button[aria-label=${JSON.stringify(textOf(english))}]`).click();
const tab = (english) => press(english, '[role=tab]');
const row = (name) => `${FRONT} .row-button:has-text("${name}")`;
const submit = (form) => `#${form}-form [type=submit]`;
const choosePicture =
  (selector) =>
  ({ page }) =>
    page.setInputFiles(selector, { name: 'Снимок', mimeType: 'image/png', buffer: PICTURE });
const close =
  (id) =>
  ({ page }) =>
    page.locator(`#${id}-dialog`).evaluate((dialog) => dialog.close());
// For a button that only a hovering mouse reveals.
const trigger =
  (selector) =>
  ({ page }) =>
    page.locator(selector).first().dispatchEvent('click');

const load =
  (addressOf) =>
  async ({ page, company }) => {
    await page.goto('about:blank');
    await page.goto(company.url + (await addressOf(company)));
  };

// Closes what is open, and goes to an address.
const at =
  (address) =>
  async ({ page }) => {
    await page.evaluate((hash) => {
      for (const dialog of document.querySelectorAll('dialog:modal')) dialog.close();
      for (const button of document.querySelectorAll(
        '.side-panel:not([hidden], .thread-panel) > header > [id$=-close]',
      ))
        button.click();
      window.location.hash = hash;
    }, address);
    await settled(page);
  };

const OWN_MESSAGE = '#messages .message:has(.edited)';
const fromBar = (action) => [at('#c1'), trigger(`${OWN_MESSAGE} [data-action=${action}]`)];
const act = (action) => [...fromBar('more'), `#action-sheet .is-${action}`];
const hold = ({ page }) =>
  page.locator(`${OWN_MESSAGE} .text`).dispatchEvent('pointerdown', { pointerType: 'touch', isPrimary: true });
const menu = (name) => [at('#'), '#account-button', `#${name}-button`];
const admin = (section) => [at('#'), at(`#/admin/${section}`)];
const details = [at('#c1'), '#details-button'];
const logIn = (password) => [fill('#login-username', 'ann'), fill('#login-password', password), submit('login')];
const holdPhoto = ({ page }) =>
  page.locator('#messages .image-button').dispatchEvent('pointerdown', { pointerType: 'touch', isPrimary: true });
const stallDownloads = ({ page }) => page.route(/\/v1\/files\/[^?]*$/, () => {}, { times: 1 });
const offerSignOn = ({ page }) =>
  page.evaluate(async () => {
    (await window.importApp()).client.hello.hasSignOn = true;
  });
// A node takes a login for old after 10 minutes. This refuses the next request for an invite in its place.
const refuseAsOld = ({ page }) =>
  page.evaluate(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (text) {
      const { id, method } = JSON.parse(text);
      if (method !== 'CreateInvite') return send.call(this, text);
      WebSocket.prototype.send = send;
      const error = { code: 7, message: 'log in again', data: { reason: 'LOGIN_NOT_RECENT' } };
      this.dispatchEvent(new MessageEvent('message', { data: JSON.stringify({ jsonrpc: '2.0', id, error }) }));
    };
  });
const visitNode =
  (start) =>
  async ({ page, company }) =>
    page.goto(await start(company));
const dropSession = ({ page }) => page.evaluate(() => localStorage.removeItem('raftogram.session'));

const setHold = ({ company }) =>
  company.call('SetHold', { holdId: 'h1', name: 'Дело', userIds: ['ann'], channelIds: ['c1'] });

async function chooseAges({ page }) {
  for (const [kind, days] of Object.entries({ public: '2', private: '1' })) {
    await page.selectOption(`#retention-${kind}-unit`, { index: 1 });
    await page.fill(`#retention-${kind}`, days);
  }
}

async function enterCode({ page, company }) {
  company.secret = (await page.textContent('#factor-secret')).replaceAll(' ', '');
  await page.fill('#factor-code', totp(company.secret));
}
const enterNextCode = ({ page, company }) => page.fill('#login-code', totp(company.secret, 1));

// ---- screens --------------------------------------------------------------------------------------

// A tour is a list of screens, each of which starts from the one before. A screen is its name, a selector of what it
// must show, and the steps that lead there.
const TOURS = [
  [
    ['login', '#login-form', load(() => '')],
    ['login-token', '#login-token-form', press('Use a token instead')],
    ['login-forgotten', '#forgot-form', press('Use a password instead'), press('Forgot your password?')],
    ['login-refused', '#login-form .form-error', press('Back to the login'), logIn('wrong password')],
    ['welcome', '#welcome-create', logIn(PASSWORD)],
  ],
  [
    ['invite', '#invite-form', ({ company }) => company.fill(), load(({ inviteCode }) => `#invite=${inviteCode}`)],
    ['reset', '#invite-form', load(({ resetCode }) => `#invite=${resetCode}&user=u2`)],
    ['sidebar', '#scheduled-button', '#login-dialog footer button'],
  ],
  [['account-menu', '#account-menu', at('#'), '#account-button']],
  [
    ['sidebar-menu', '#sidebar-menu', at('#'), trigger('#channel-list .menu-button')],
    ['new-section', '#section-dialog', press('Move to a new section…')],
    [
      'section-menu',
      '#sidebar-menu',
      fill('#section-name', 'Работа'),
      submit('section'),
      trigger('.channels-head .menu-button'),
    ],
    ['sidebar-note', '#sidebar-note', press('Delete the section')],
  ],
  [['unread', '#unread-panel :text("привет")', trigger('#sidebar-note-close'), at('#'), '#unread-button']],
  [['inbox', '#list-panel .hit', at('#'), '#inbox-button']],
  [['threads', '#list-panel .hit', at('#'), '#threads-button']],
  [['saved-empty', '#list-panel', at('#'), '#saved-button']],
  [
    ['channel', OWN_MESSAGE, at('#c1')],
    ['message-actions', '#action-sheet', hold],
  ],
  [['channel-preview', '#preview', at('#c4')]],
  [['saved', '#list-panel .hit', act('save'), at('#'), '#saved-button']],
  [['thread', '#thread-panel :text("Успеем")', fromBar('thread')]],
  [
    ['emoji', '#emoji-list button', fromBar('react')],
    ['emoji-manager', '#emoji-manager li', press('Add or delete')],
  ],
  [['remind', '#schedule-dialog', act('remind')]],
  [['reactors', '#reactors-dialog li', act('reactors')]],
  [['forward', '#forward-dialog', act('forward')]],
  [['versions', '#versions-list time', act('versions')]],
  [['message-shortcuts', '#shortcuts-dialog', act('shortcut')]],
  [['confirmation', '#confirm-dialog', act('delete')]],
  [
    ['edit', '#about', act('edit')],
    ['commands', '#suggestions li', '#about-cancel', fill('#composer-text', '/')],
    ['mentions', '#suggestions :text("Борис")', fill('#composer-text', '@')],
    ['schedule', '#schedule-dialog', fill('#composer-text', 'Черновик'), '#later-button'],
    ['upload', '#conversation :text("Снимок")', close('schedule'), choosePicture('#attach-input')],
    ['drafts', '#drafts-list li', at('#c2'), at('#'), '#drafts-button'],
  ],
  [['scheduled', '#scheduled-list li', at('#'), '#scheduled-button']],
  [['export', '#export-dialog', at('#c1'), stallDownloads, holdPhoto, press('Save photo')]],
  [['viewer', '#image-dialog', at('#c1'), '#messages .image-button']],
  [['document', '#document-dialog .text-page', at('#c1'), '#messages .file-card']],
  [['file', '#file-dialog menu button', at('#c1'), (walk) => at(`#file=${walk.company.fileId}`)(walk)]],
  [['group-card', '#group-card li', at('#c1'), '#messages [data-group]']],
  [['person-card', '#person-dialog', at('#/@u2')]],
  [
    ['switcher', '#switcher-list li', at('#'), '#switcher-button'],
    ['switcher-words', '#switcher-list :text("Выпуск")', fill('#switcher-text', 'Выпуск')],
    ['search', '#search-hits .hit', '#switcher-list :text("Выпуск")'],
    ['search-filters', '#search-filters', '#search-fold'],
  ],
  [['browse', '#browse-dialog li', at('#'), '#browse-button']],
  [
    ['create-channel', '#channel-dialog', at('#'), '#new-channel-button'],
    ['create-private-channel', '#channel-if-private li', '#channel-private'],
  ],
  [['new-direct', '#direct-dialog li', at('#'), '#new-direct-button']],
  [
    ['details-about', '#details-jump', details],
    ['details-members', '#details-dialog .row-button', '#details-dialog-tab-1'],
    ['details-pins', '#pin-list li', tab('Pins')],
    ['details-notifications', '.levels', tab('Notifications')],
    ['details-settings', '#hook-form', tab('Settings')],
  ],
  [['jump', '#jump-dialog', details, '#details-jump']],
  [['markdown', '#markdown-form', details, press('Save as Markdown', '.details-choices b')]],
  [
    [
      'poll',
      '#poll-dialog',
      at('#c2'),
      fill('#composer-text', '/poll'),
      '#send-button',
      see('#poll-dialog'),
      fill('#composer-text', ''),
    ],
  ],
  [
    ['policy', '#policy-dialog', details, press('Choose who can post', '.details-choices b')],
    [
      'policy-restricted',
      '#policy-form .people-picker',
      press('Announcements', '#policy-form b'),
      press('Custom|kind of channel', '#policy-form b'),
      '#policy-form summary',
    ],
  ],
  [['make-private', '#make-private-form', details, press('Make it private', '.details-choices b')]],
  [
    ['private-channel', '.member-change', at('#'), '#sidebar a:has-text("Планы")'],
    ['private-about', '#details-jump', '#details-button'],
    ['private-members', '.member-actions button', tab('Members')],
    ['add-members', '#add-members-dialog li', press('Add people', '#details-dialog button')],
    [
      'channel-lost',
      '#send-alerts p',
      at('#'),
      '#sidebar a:has-text("Планы")',
      see('.member-change'),
      fill('#composer-text', 'Позже'),
      ({ company }) => company.call('DeleteChannel', { channelId: company.privateId }),
    ],
    ['unsent', '#unsent-dialog', press('Show', '#send-alerts button')],
    ['channel-gone', '#conversation', press('Discard it')],
  ],
  [['trash', '#trash-list li', menu('trash')]],
  [['language', '#language-dialog', menu('language')]],
  [['keys', '#keys-dialog', at('#'), key('Control+/')]],
  [['cluster', '#cluster-nodes tr', at('#'), '#cluster-button']],
  [
    ['apps', '#apps-dialog li', at('#'), '#apps-button'],
    ['app-home', '#app-home :text("Заявки")', '#apps-dialog li button'],
    ['app-menu', '.block-menu', labelled('More options')],
    ['app-messages', '#composer', key('Escape'), tab('Messages')],
  ],
  [
    [
      'app-modal',
      '.app-dialog input',
      at('#'),
      '#apps-button',
      '#apps-dialog button:has-text("Новая")',
      ({ company }) => company.answerShortcut(),
    ],
    ['app-modal-errors', '.block-error', '.app-dialog [type=submit]'],
  ],
  [['admin-link', '#link-dialog', offerSignOn, admin('people'), row('Борис'), press('Link to single sign-on…')]],
  [
    ['admin-people', row('Борис'), admin('people')],
    ['admin-selection', '#people-actions', '#people thead input'],
    ['admin-bulk', '#bulk-due', press('Disable…')],
    ['admin-overview', '#check-leavers:not([data-state=unknown])', close('bulk'), '#admin-to-overview'],
    ['admin-provisioning', '#provisioning-bot-form', '#admin-to-provisioning'],
    ['admin-person', '#roles-form', '#admin-to-people', row('Борис')],
    ['admin-make-guest', '#make-guest-dialog', press('Make a guest…')],
    ['admin-leaver', '#access-form', close('make-guest'), press('Disable, hand over or erase…')],
    ['admin-handover', '#handover-dialog', press('Hand over')],
    ['admin-disable', '#confirm-dialog', close('handover'), submit('access')],
    ['admin-disabled', '#access-form .button:not(.is-warning)', '#confirm-dialog [value=yes]'],
    ['admin-erase', '#erase-dialog', press('Erase account…')],
    ['admin-adopt', '#adopt-dialog', admin('people'), row('Борис'), press('Adopt')],
  ],
  [
    [
      'admin-disable-with-tokens',
      '#disable-dialog',
      admin('people'),
      row('Анна'),
      press('Disable, hand over or erase…'),
      submit('access'),
    ],
  ],
  [
    ['admin-guest', '#guest-end-form', admin('people'), row('Глеб')],
    ['admin-guest-channels', '#guest-add-dialog li', press('Add to channels…')],
    ['admin-make-member', '#make-member-dialog', close('guest-add'), press('Make a member…')],
    ['admin-bot', '#commands-form', close('make-member'), '#admin-to-people', row('Робот')],
    ['admin-unclaimed', '.list-note', '#admin-to-people', press('Unclaimed|accounts', '.filter-choice label')],
    ['admin-claim-links', '#claim-dialog', press('Create links for all…')],
    ['admin-claim-mails', '#claim-mail-dialog', close('claim'), press('Mail links to all…')],
  ],
  [
    ['admin-invite', '#new-invite-form', admin('invite')],
    ['admin-invite-link', '#admin-page .secret', submit('new-invite')],
    ['confirm-login', '#confirm-login-form', refuseAsOld, submit('new-invite')],
    ['admin-invite-guests', '#invite-last-day', close('confirm-login'), '#invite-guests'],
  ],
  [
    ['admin-groups', row('Дежурные'), admin('groups')],
    ['admin-group', '#group-channels', row('Дежурные')],
    ['admin-channels', row('Общий'), '#admin-to-channels'],
    ['admin-channel', '.account-head', row('Общий')],
    ['admin-trash', '#trash-list li', '#admin-to-trash'],
    ['admin-integrations', '#app-list li', '#admin-to-integrations'],
    ['admin-new-app', '#app-form', '#add-app-button'],
    ['admin-roles', '#role-list', '#admin-to-roles'],
    ['admin-events', '#event-list li', '#admin-to-events'],
    ['admin-organization', '.logo-row', '#admin-to-organization'],
    ['admin-links', '.link-pattern', press('Add a ticket link')],
    ['admin-mail', '#test-mail-form', '#admin-to-mail'],
    ['admin-calls', '#test-calls-form', '#admin-to-calls'],
    ['admin-servers', '#server-list li', '#admin-to-servers'],
  ],
  [
    ['customers', '#customers-list li', ({ company }) => company.addCustomer(), at('#'), '#customers-button'],
    ['admin-customers', '#customer-accounts li', admin('customers')],
  ],
  // Somebody who is alone in a call opens no connection.
  [
    ['call', '#call-panel', at('#c2'), '#call-button'],
    ['call-devices', '#call-devices', labelled('Devices|of a call')],
    ['call-left', '#messages call-card', key('Escape'), '.call-leave'],
  ],
  [
    ['admin-holds', '#hold-list li', setHold, admin('holds')],
    ['admin-hold', '#hold-command', row('Дело')],
    ['admin-release-hold', '#confirm-dialog', submit('release-hold')],
    ['admin-retention', '#retention-form', '#confirm-dialog [value=yes]', see('.outcome'), '#admin-to-retention'],
    ['admin-retention-preview', '#confirm-dialog', chooseAges, submit('retention')],
    ['admin-retention-pending', '#retention-pending', '#confirm-dialog [value=yes]'],
    ['retention-notice', '#retention-notice', at('#c1')],
    ['make-private-loss', '#make-private-loss', details, press('Make it private', '.details-choices b')],
    ['admin-retention-undone', '.outcome', admin('retention'), press('Take it back')],
  ],
  [
    ['account-profile', '#profile-form', menu('name')],
    ['account-picture', '#picture-dialog', choosePicture('#picture-file')],
    ['account-sessions', '#account-dialog .token-list li', close('picture'), tab('Sessions')],
    ['account-tokens', '#token-form .secret', tab('API tokens'), fill('#token-name', 'Скрипт'), submit('token')],
    [
      'account-notifications',
      '#hours-days',
      tab('Notifications'),
      press('Notify me only during these hours', '#account-dialog label'),
    ],
  ],
  [
    ['account-login', '#password-form', menu('name'), tab('Login|noun')],
    [
      'account-address',
      '#email-form .form-result:not(:empty)',
      fill('#email-address', 'u1@x1.test'),
      fill('#email-password', PASSWORD),
      submit('email'),
    ],
    [
      'confirm-address',
      '#confirm-email-form',
      load(async ({ relay }) => `#confirm=${codeIn(await relay.next('u1@x1.test'), 'confirm')}`),
    ],
    ['address-confirmed', '#login-dialog > .button', submit('confirm-email')],
  ],
  [
    [
      'factor-password',
      '#factor-begin-form',
      load(() => ''),
      see('#scheduled-button'),
      menu('name'),
      tab('Login|noun'),
      '#factor-button',
    ],
    ['factor-key', '#factor-secret', fill('#factor-password', PASSWORD), submit('factor-begin')],
    ['factor-recovery', '#recovery-codes', enterCode, submit('factor-confirm')],
    ['factor-removal', '#factor-remove-form', '#recovery-saved', submit('recovery'), press('Remove…')],
    ['login-code', '#login-code', dropSession, load(() => ''), logIn(PASSWORD)],
    ['sidebar-after-login', '#scheduled-button', enterNextCode, key('Enter')],
  ],
  // The dialog is opened once while the node can still serve its files.
  [
    [
      'outage',
      '#outbox .message-status',
      at('#'),
      '#new-channel-button',
      see('#channel-dialog'),
      at('#c2'),
      see('#messages :text("привет")'),
      ({ company: { cluster } }) => cluster.kill(0),
      see('#banner-button'),
      fill('#composer-text', 'Есть кто?'),
      '#send-button',
    ],
    ['outage-sidebar', '#sidebar', at('#')],
    [
      'outage-held',
      '#held-dialog',
      '#new-channel-button',
      fill('#channel-name', 'Пятый'),
      fill('#channel-id', 'c5'),
      '#channel-submit',
    ],
  ],
  [['name', '#name-dialog', visitNode((company) => company.startOther()), '#account-button', '#name-button']],
  [
    ['login-only-token', '#login-token', visitNode((company) => company.startWithTokens())],
    [
      'identity',
      '#identity-dialog',
      ({ page, company }) => page.fill('#login-token', company.token),
      submit('login-token'),
      see('#my-name:text("u1")'),
      '#account-button',
      '#name-button',
    ],
  ],
];

// Resolves once the page awaits no response, and has drawn two frames since.
async function settled(page) {
  await page.evaluate(async () => {
    const { client } = await window.importApp();
    window.quietFrames = 0;
    if (window.isWaiting) return;
    const call = client.call.bind(client);
    let pending = 0;
    client.call = (method, request, options) => {
      if (request?.waitMs || method === 'WaitForCall') return call(method, request, options);
      pending += 1;
      return call(method, request, options).finally(() => {
        pending -= 1;
      });
    };
    const waitsForUser = () => document.querySelector('#confirm-login-dialog[open]');
    window.isWaiting = () => pending > 0 && client.state === 'open' && !waitsForUser();
  });
  await page.waitForFunction(() => {
    window.quietFrames = window.isWaiting() ? 0 : window.quietFrames + 1;
    return window.quietFrames > 2;
  });
}

/**
 * Starts a node, and awaits `onScreen(name, page)` on each screen. The page gets `catalog` for the language `tag`, and
 * `device` has options of its browser context. A step that fails ends only its tour.
 * @returns {Promise<string[]>} those failures, and the page's exceptions
 */
export async function walkScreens(browser, { tag, catalog, device }, onScreen) {
  const textOf = (english) => (catalog[english]?.other ?? catalog[english]) || english.split('|')[0];
  const failures = [];
  const company = await Company.start();
  let page;
  try {
    page = await visit(browser, 'about:blank', { locale: tag, timezoneId: 'UTC', ...WITHOUT_WORKER, ...device });
    page.on('pageerror', (error) => failures.push(String(error)));
    await page.route(`**/${tag}.json`, (route) => route.fulfill({ json: catalog }));
    for (const tour of TOURS) {
      for (const [name, sign, ...steps] of tour) {
        try {
          for (const step of [...steps.flat(), see(sign)])
            await (typeof step === 'string' ? shown(page, step).click() : step({ page, company, textOf }));
          await settled(page);
        } catch (error) {
          failures.push(`${name}: ${error.message}`);
          if (!company.app) return failures; // the other tours need the login and the data
          break;
        }
        await onScreen(name, page);
      }
    }
    return failures;
  } finally {
    await page?.context().close();
    await company.stop();
  }
}
