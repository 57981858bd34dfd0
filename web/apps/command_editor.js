// The fields in which an admin lists an app's commands.
import { COMMANDS } from '../compose/commands.js';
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
  if (!name) throw new Error('Every command needs a name.');
  if (!/^[a-z0-9][a-z0-9_-]{0,31}$/.test(name)) throw new Error(`“${name}” cannot be a command. Use up to 32 lowercase letters, digits, - and _, and begin with a letter or a digit.`);
  if (COMMANDS.some((own) => own.name === name && !own.yieldsToApp)) throw new Error(`/${name} is a command of the chat itself. Choose another name.`);
  if (commands.filter((other) => other.name === name).length > 1) throw new Error(`/${name} is listed twice.`);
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
    const part = (key, label, placeholder) => field(label, input(`command-${key}-${created}`,
      { autocomplete: 'off', autocapitalize: 'none', dir: 'auto', placeholder, value: command?.[key] ?? '' }, { bytesMax: TEXT_BYTES_MAX }));
    const remove = button('', () => {
      remove.parentElement?.remove();
      add.hidden = false;
      add.focus();
    }, 'icon-button');
    remove.setAttribute('aria-label', 'Remove command');
    remove.append(icon('delete'));
    list.append(make('li', {}, part('name', 'Command', '/deploy'), part('hint', 'Usage hint', 'SERVICE [VERSION]'), part('description', 'Description', 'Deploy a service'), remove));
    add.hidden = list.children.length >= COMMANDS_MAX;
  };
  const add = button('Add a command', () => {
    addRow();
    list.lastElementChild.querySelector('input').focus();
  }, 'text-button');
  for (const command of initial) addRow(command);
  if (initial.length === 0) addRow();

  const read = () => {
    const commands = [...list.children].map((row) => [...row.querySelectorAll('input')].map(({ value }) => value.trim()))
      .filter((values) => values.some(Boolean)).map(([name, hint, description]) => ({ name: name.replace(/^\//, '').toLowerCase(), hint, description }));
    for (const { name } of commands) check(commands, name);
    return commands;
  };
  return { element: make('fieldset', { class: 'command-editor' }, make('legend', {}, 'Commands'), list, add), read };
}
