// The fields in which an admin lists an app's commands.
import { COMMANDS } from '../compose/commands.js';
import { t } from '../languages/translate.js';
import { icon, make } from '../lib/dom.js';
import { button, field, input } from '../lib/forms.js';

/** @typedef {{name: string, hint: string, description: string}} Command */

const COMMANDS_MAX = 50; // the limits of SetCommands
const TEXT_BYTES_MAX = 256;

/**
 * @param {Command[]} commands
 * @param {string} name
 */
function check(commands, name) {
  if (!name) throw new Error(t('Every command needs a name.'));
  if (!/^[a-z0-9][a-z0-9_-]{0,31}$/.test(name))
    throw new Error(
      t(
        '“{name}” cannot be a command. Use up to 32 lowercase letters, digits, - and _, and begin with a letter or a digit.',
        { name },
      ),
    );
  if (COMMANDS.some((own) => own.name === name && !own.yieldsToApp))
    throw new Error(t('{command} is a command of the chat itself. Choose another name.', { command: `/${name}` }));
  if (commands.filter((other) => other.name === name).length > 1)
    throw new Error(t('{command} is listed twice.', { command: `/${name}` }));
}

/**
 * @param {Command[]} initial
 * @returns {{element: HTMLElement, read: () => Command[]}} read() leaves out empty rows, and throws if one is invalid
 */
export function commandEditor(initial) {
  const list = make('ul', { class: 'command-rows' });
  let created = 0;

  /** @param {Command} [command] */
  const addRow = (command) => {
    created += 1;
    /** @type {(key: keyof Command, label: string, placeholder: string) => HTMLElement} */
    const part = (key, label, placeholder) =>
      field(
        label,
        input(
          `command-${key}-${created}`,
          { autocomplete: 'off', autocapitalize: 'none', dir: 'auto', placeholder, value: command?.[key] ?? '' },
          { bytesMax: TEXT_BYTES_MAX },
        ),
      );
    const remove = button(
      '',
      () => {
        remove.parentElement?.remove();
        add.hidden = false;
        add.focus();
      },
      'icon-button',
    );
    remove.setAttribute('aria-label', t('Remove command'));
    remove.append(icon('delete'));
    list.append(
      make(
        'li',
        {},
        part('name', t('Command'), '/deploy'),
        part('hint', t('Usage hint'), t('SERVICE [VERSION]|example of a usage hint')),
        part('description', t('Description'), t('Deploy a service|example of a description')),
        remove,
      ),
    );
    add.hidden = list.children.length >= COMMANDS_MAX;
  };
  const add = button(
    t('Add a command'),
    () => {
      addRow();
      list.lastElementChild.querySelector('input').focus();
    },
    'text-button',
  );
  for (const command of initial) addRow(command);
  if (initial.length === 0) addRow();

  const read = () => {
    const commands = [...list.children]
      .map((row) => [...row.querySelectorAll('input')].map(({ value }) => value.trim()))
      .filter((values) => values.some(Boolean))
      .map(([name, hint, description]) => ({ name: name.replace(/^\//, '').toLowerCase(), hint, description }));
    for (const { name } of commands) check(commands, name);
    return commands;
  };
  return { element: make('fieldset', { class: 'command-editor' }, make('legend', {}, t('Commands')), list, add), read };
}
