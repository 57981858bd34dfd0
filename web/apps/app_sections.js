// The admin's area: the list of apps, "Add an app", and the commands on a bot's page.
import { USERNAME_RULE, newUsernameInput, roleChoice } from '../accounts/account_fields.js';
import { sentences, t } from '../languages/translate.js';
import { backHead } from '../lib/back_head.js';
import { commandEditor } from './command_editor.js';
import { confirmed } from '../lib/confirm.js';
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, copyButton, describe, field, form, input } from '../lib/forms.js';
import { avatar, nameElement, nameText } from '../people/names.js';
import { manifestField, manifestNotes } from './manifest_field.js';
import { section } from '../lib/tabbed_dialog.js';
import { whenConnected } from '../lib/connection.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').User} User */
/** @typedef {import('../admin/admin_account.js').Admin} Admin */
/** @typedef {import('../admin/admin_account.js').Show} Show */

const SLACK_OFF = t(
  'Slack’s API is turned off on this server, so a Slack bot cannot connect yet. Ask whoever runs your servers to set slack.enabled to true.',
);
const URL_IGNORED = t(
  'Many Slack apps ignore SLACK_API_URL, and would send this token to slack.com. Before you start one, point it here, as shown below.',
);

/** @param {Client} client */
const slackWarning = (client) => (client.hello?.hasSlack ? null : make('p', { class: 'app-warning' }, SLACK_OFF));

/**
 * The standard role if it exists. Otherwise the one with the fewest permissions among those that write, manage nothing,
 * and read unless the app only sends.
 * @param {Admin['allRoles']} all
 */
function fittingRoles(all, onlySends = false) {
  const standard = onlySends ? 'sender' : 'bot';
  if (all.has(standard)) return [standard];
  const fitting = [...all]
    .map(([role, { channels = {}, cluster = [], conversations = [] } = {}]) => ({
      role,
      granted: [...Object.values(channels).flat(), ...cluster, ...conversations],
    }))
    .filter(
      ({ granted }) =>
        granted.includes('read') !== onlySends &&
        granted.includes('send') &&
        granted.every((permission) => ['read', 'send', 'create'].includes(permission)),
    );
  return fitting
    .sort((a, b) => a.granted.length - b.granted.length)
    .slice(0, 1)
    .map(({ role }) => role);
}

/** @param {URL} root */
function preloadSteps(root) {
  /** @type {(label: string, text: string) => HTMLElement[]} */
  const step = (label, text) => [make('p', {}, label), make('pre', { dir: 'ltr' }, text)];
  return make(
    'div',
    { class: 'app-preload' },
    ...step(
      t('For a program in Node.js, first run:'),
      `curl -fO ${root}slack/preload.cjs\nexport NODE_OPTIONS="--require $PWD/preload.cjs"`,
    ),
    ...step(
      t('For one in Python:'),
      `curl -f --create-dirs -o preload/sitecustomize.py ${root}slack/sitecustomize.py\nexport PYTHONPATH="$PWD/preload"`,
    ),
    make('p', {}, t('In other languages, set the URL in its code, as “Slack apps” in the manual shows.')),
  );
}

/**
 * A bot cannot be removed again. So the requests are first made for one that does not exist, which is the last thing
 * that a node objects to.
 * @param {Client} client
 * @param {Partial<import('./manifest_field.js').Manifest>} parts
 */
async function tryOut(client, { commands, features }) {
  const botId = `trial-${crypto.getRandomValues(new Uint32Array(2)).join('')}`;
  /** @param {any} error */
  const pass = (error) => {
    if (error.reason !== 'USER_NOT_FOUND') throw error;
  };
  await Promise.all([
    commands && client.call('SetCommands', { botId, commands, validateOnly: true }, CALL_OPTIONS).catch(pass),
    features && client.call('SetAppFeatures', { botId, features }, CALL_OPTIONS).catch(pass),
  ]);
}

/**
 * Creates a token, and shows it as Bolt reads it.
 * @param {Client} client
 * @param {string} userId
 * @returns {Promise<HTMLElement>}
 */
async function newVariables(client, userId) {
  const { token } = await client.call('CreateToken', { name: 'App', ttlMs: 0, userId }, CALL_OPTIONS); // not translated: stored
  const publicUrl = client.hello?.publicUrl;
  const root = publicUrl ? new URL('.', String(publicUrl)) : new URL('../', import.meta.url);
  const text = `SLACK_API_URL=${new URL('slack/api/', root)}\nSLACK_BOT_TOKEN=xoxb-${token}\nSLACK_APP_TOKEN=xapp-${token}\n`;
  const variables = make('pre', { id: 'app-variables', dir: 'ltr' }, text);
  return make(
    'div',
    { class: 'secret' },
    make('p', { class: 'app-warning' }, URL_IGNORED),
    make('p', {}, t('Start the app with these environment variables. Copy them now: they are not shown again.')),
    variables,
    copyButton(text, () => window.getSelection()?.selectAllChildren(variables)),
    preloadSteps(root),
    slackWarning(client),
  );
}

/**
 * Creates the bot. One that exists is taken if the admin agrees, so that an interrupted attempt can be finished.
 * @param {Client} client
 * @param {{userId: string, displayName: string, roles: string[]}} bot
 * @returns {Promise<User | null>}
 */
async function createBot(client, bot) {
  try {
    const { user } = await client.call('CreateBot', bot, CALL_OPTIONS);
    directory.learn([user]);
    return user;
  } catch (/** @type {any} */ error) {
    if (error.reason === 'USER_EXISTS') await directory.load(bot.userId, 0);
    const user = directory.account(bot.userId);
    if (error.reason !== 'USER_EXISTS' || !user?.isBot || user.isDisabled) throw error;
    return (await confirmed({
      title: t('Continue with {name}?', { name: nameText(user.userId) }),
      text: t(
        'This bot exists already. It gets a new token, and these commands replace any that it has. Its name and roles stay.',
      ),
      action: t('Continue'),
    }))
      ? user
      : null;
  }
}

/**
 * @param {Admin} admin
 * @param {Show} show
 * @param {() => void} onBack
 */
export function showNewApp({ client, allRoles }, show, onBack) {
  const head = backHead(onBack, null, t('Add an app'));
  const name = input('app-name', { autocomplete: 'off', dir: 'auto', placeholder: t('Deploy bot|example of a name') });
  const userId = newUsernameInput('app-username', 'off');
  userId.placeholder = 'deploy'; // not translated: a username
  let roles = roleChoice(allRoles, fittingRoles(allRoles));
  let hasChosenRoles = false;
  const roleDetails = make(
    'details',
    { open: roles.read().length === 0 ? '' : null },
    make('summary', {}, t('Choose roles')),
    roles.element,
  );
  roleDetails.addEventListener('change', () => {
    hasChosenRoles = true;
  });
  const account = make(
    'fieldset',
    { class: 'app-account' },
    make('div', { class: 'field-pair' }, field(t('Display name'), name), field(t('Username'), userId, USERNAME_RULE)),
    roleDetails,
  );
  let commands = commandEditor([]);
  /** @type {User | null} */
  let bot = null;
  const manifestInput = manifestField(t('optional; in JSON or YAML'), (manifest) => {
    if (!bot) {
      // an input shows its default until the admin types in it
      name.defaultValue = manifest.displayName;
      userId.defaultValue = manifest.botId;
    }
    if (!bot && !hasChosenRoles) {
      const fitting = roleChoice(allRoles, fittingRoles(allRoles, manifest.onlySends));
      roles.element.replaceWith(fitting.element);
      roles = fitting;
      roleDetails.open ||= roles.read().length === 0;
    }
    const editor = commandEditor(manifest.commands);
    commands.element.replaceWith(editor.element);
    commands = editor;
  });
  manifestInput.control.addEventListener('input', () => {
    userId.required = !manifestInput.control.value.trim();
  });
  const action = async () => {
    const manifest = await manifestInput.read();
    const listed = commands.read();
    if (!userId.value) throw new Error(t('Enter a username for the app.'));
    if (!bot && roles.read().length === 0)
      throw new Error(t('Choose a role. Without one, the app cannot read or write in public channels.'));
    await directory.load(userId.value, 0);
    const isNew = !directory.account(userId.value);
    const features = manifest?.features;
    await tryOut(client, { commands: isNew ? listed : undefined, features });
    bot ??= await createBot(client, { userId: userId.value, displayName: name.value.trim(), roles: roles.read() });
    if (!bot) return;
    account.disabled = true;
    const botId = bot.userId;
    /** @type {(what: string) => (error: unknown) => never} */
    const unfinished = (what) => (error) => {
      throw new Error(sentences(what, describe(error), t('Choose “Add app” again to finish.')));
    };
    await client
      .call('SetCommands', { botId, commands: listed }, CALL_OPTIONS)
      .catch(unfinished(t('The bot exists, but its commands are not saved.')));
    if (features)
      await client
        .call('SetAppFeatures', { botId, features }, CALL_OPTIONS)
        .catch(unfinished(t('The bot exists, but its features are not saved.')));
    const variables = await newVariables(client, botId).catch(
      unfinished(t('The bot exists, but it has no token yet.')),
    );
    const added = backHead(onBack, avatar(botId), nameElement(botId, { withId: true }));
    show([added.element, section(t('The app is ready'), '', variables, manifestNotes(manifest))]);
    variables.querySelector('button')?.focus();
  };
  show([
    head.element,
    make(
      'section',
      { class: 'part' },
      slackWarning(client),
      form({ id: 'app-form', submit: t('Add app'), action }, manifestInput.element, account, commands.element),
    ),
  ]);
  head.focus();
}

/**
 * @param {Admin} admin
 * @param {(botId?: string) => void} open without an id, the form for a new app
 */
export function appsSection(admin, open) {
  const list = make('ul', { class: 'rows', id: 'app-list' });
  const status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  whenConnected(status, () => admin.client.call('ListCommands', { withApps: true }, CALL_OPTIONS)).then(
    ({ commands, apps }) => {
      const botIds = apps?.botIds ?? [];
      for (const botId of botIds) {
        const choice = button('', () => open(botId), 'row-button');
        const names = commands.filter((command) => command.botId === botId).map(({ name }) => `/${name}`);
        choice.append(
          avatar(botId),
          make(
            'span',
            { class: 'row-text' },
            nameElement(botId),
            ' ',
            make('small', { dir: 'auto' }, names.join(' ') || t('No commands')),
          ),
        );
        list.append(make('li', {}, choice));
      }
      setText(status, botIds.length === 0 ? t('There is no app yet.') : '');
    },
    (error) => setText(status, sentences(t('The list could not be loaded.'), describe(error))),
  );
  const add = button(t('Add an app'), () => open(), 'button primary');
  add.id = 'add-app-button';
  return make(
    'div',
    { class: 'part' },
    make(
      'div',
      { class: 'list-head' },
      section(t('Apps'), t('An app is a bot with commands and buttons, such as one that was written for Slack.')),
      add,
    ),
    list,
    status,
  );
}

/**
 * For the page of a bot that is enabled: ListCommands leaves out those of a disabled one.
 * @param {Client} client
 * @param {string} botId
 */
export function appSections(client, botId) {
  const content = make('div', {}, make('p', { class: 'part-note', role: 'status' }, t('Loading…')));
  /** @param {import('./command_editor.js').Command[]} commands */
  const showCommands = (commands) => {
    const editor = commandEditor(commands);
    const action = () =>
      client.call('SetCommands', { botId, commands: editor.read() }, CALL_OPTIONS).then(() => t('Saved.'));
    content.replaceChildren(
      form({ id: 'commands-form', submit: t('Save commands'), action, look: '' }, editor.element),
    );
  };
  whenConnected(content.firstChild, () => client.call('ListCommands', {}, CALL_OPTIONS)).then(
    ({ commands }) => showCommands(commands.filter((command) => command.botId === botId)),
    (error) => setText(content.firstChild, sentences(t('The commands could not be loaded.'), describe(error))),
  );
  const manifestInput = manifestField(t('in JSON or YAML'));
  const applyManifest = async () => {
    const manifest = await manifestInput.read();
    if (!manifest) throw new Error(t('Paste a manifest, or choose its file.'));
    const { commands, features } = manifest;
    await tryOut(client, { features });
    await client.call('SetCommands', { botId, commands }, CALL_OPTIONS);
    showCommands(commands);
    await client.call('SetAppFeatures', { botId, features }, CALL_OPTIONS);
    return t('The app is updated.');
  };
  return [
    section(
      t('App'),
      t(
        'Saving commands, even none, makes this bot an app, which can find people and write to them directly. A bot that was written for Slack cannot list its commands itself.',
      ),
      content,
    ),
    section(
      t('Manifest'),
      t('A manifest replaces the app’s commands, shortcuts, Home and assistant. Its name, roles and tokens stay.'),
      form(
        { id: 'manifest-form', submit: t('Apply manifest'), action: applyManifest, look: '' },
        manifestInput.element,
      ),
    ),
    section(
      t('Environment variables'),
      t('For a bot that was written for Slack. This creates a token that never expires.'),
      form({
        id: 'variables-form',
        submit: t('Create variables'),
        action: () => newVariables(client, botId),
        look: '',
      }),
    ),
  ];
}
