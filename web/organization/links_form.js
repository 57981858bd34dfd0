// Edits where calls and ticket numbers lead. SetLinks replaces all of it.
import { icon, make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, field, form, input } from '../lib/forms.js';
import { held } from '../lib/held_calls.js';
import { section } from '../lib/tabbed_dialog.js';
import { isEqual } from '../store/effects.js';
import { session } from '../store/state.js';
import { t, tParts } from '../languages/translate.js';

/** @typedef {typeof session.links} Links */

const ID = '{id}'; // not translated: typed syntax
const PATTERNS_MAX = 50;
const PREFIX = /^[^\p{Z}\p{C}]{1,32}$/u;
const URL_BYTES_MAX = 1024;

/** @type {(id: string, value: string, placeholder: string) => HTMLInputElement} */
const addressInput = (id, value, placeholder) =>
  input(
    id,
    { value, placeholder, dir: 'ltr', inputmode: 'url', autocapitalize: 'none', autocomplete: 'off' },
    { bytesMax: URL_BYTES_MAX },
  );

/** @type {(control: HTMLInputElement, problem: string) => never} */
function refuse(control, problem) {
  control.focus();
  throw new Error(problem);
}

/** @param {string} address */
function isUrl(address) {
  try {
    const { username, password } = new URL(address.replaceAll(ID, 'a'));
    return username + password === '';
  } catch {
    return false;
  }
}

/** @param {HTMLInputElement} control Returns its address. A browser's address bar copies the braces escaped. */
function addressIn(control) {
  const address = control.value.trim().replace(/%7Bid%7D/gi, ID);
  if (!/^https?:\/\/[^\s/]\S*$/.test(address) || !address.includes(ID) || !isUrl(address))
    refuse(
      control,
      t('“{address}” is not a valid address. It must begin with https:// or http://, and contain {placeholder}.', {
        address,
        placeholder: ID,
      }),
    );
  return address;
}

/**
 * @param {import('../raftogram.js').Client} client
 * @param {Links} links
 */
export function linksSection(client, { callUrl = '', patterns = [] }) {
  let shown = { callUrl, patterns };
  let rowCount = 0;
  const call = addressInput('call-url', callUrl, 'https://meet.example.com/{id}');
  const list = make('div', { id: 'link-patterns' });
  const add = button(t('Add a ticket link'), () => addRow().querySelector('input')?.focus(), 'text-button');

  function addRow({ prefix = '', url = '' } = {}) {
    rowCount += 1;
    const remove = make(
      'button',
      { type: 'button', class: 'icon-button', 'aria-label': t('Remove this link') },
      icon('close'),
    );
    const row = make(
      'div',
      { class: 'link-pattern' },
      field(
        t('Prefix'),
        input(`link-prefix-${rowCount}`, {
          value: prefix,
          autocomplete: 'off',
          dir: 'ltr',
        }),
      ),
      field(t('Leads to'), addressInput(`link-url-${rowCount}`, url, 'https://jira.example.com/browse/PAY-{id}')),
      remove,
    );
    const [first, second] = row.querySelectorAll('input');
    const example = row.appendChild(make('small', { dir: 'ltr' }));
    const showExample = () =>
      setText(example, first.value && `${first.value.trim()}412 → ${second.value.replaceAll(ID, '412')}`);
    row.addEventListener('input', showExample);
    showExample();
    remove.addEventListener('click', () => {
      row.remove();
      add.hidden = false;
      add.focus();
    });
    list.append(row);
    add.hidden = list.children.length >= PATTERNS_MAX;
    return row;
  }

  /** @returns {Links} */
  function entered() {
    /** @type {Map<string, string>} */
    const urls = new Map();
    for (const row of list.children) {
      const [first, second] = row.querySelectorAll('input');
      const prefix = first.value.trim();
      if (prefix + second.value.trim() === '') continue;
      if (!PREFIX.test(prefix))
        refuse(first, t('The prefix “{prefix}” must have 1 to 32 characters, and no spaces.', { prefix }));
      if (urls.has(prefix)) refuse(first, t('The prefix “{prefix}” is there twice.', { prefix }));
      urls.set(prefix, addressIn(second));
    }
    return {
      callUrl: call.value.trim() && addressIn(call),
      patterns: [...urls].map(([prefix, url]) => ({ prefix, url })),
    };
  }

  async function action() {
    const wanted = entered();
    const current = await held('SetLinks', () => client.call('GetOrganization', {}, CALL_OPTIONS));
    const before = shown;
    shown = { callUrl: current.callUrl, patterns: current.patterns };
    if (!isEqual(before, shown) && !isEqual(wanted, shown))
      throw new Error(t('Somebody has changed the links meanwhile. Save again to replace their changes.'));
    shown = await client.call('SetLinks', wanted, CALL_OPTIONS);
    session.links = shown;
    return t('Saved.');
  }

  patterns.forEach((pattern) => addRow(pattern));
  return section(
    t('Calls and tickets'),
    make(
      'span',
      {},
      ...tParts(
        'A word such as PAY-412 becomes a link, also in old messages. {placeholder} stands for its digits, or for the room of a call. Everybody who has logged in sees these addresses.',
        { placeholder: make('code', { translate: 'no' }, ID) },
      ),
    ),
    form(
      { id: 'links-form', submit: t('Save links'), action },
      field(t('Address for calls'), call, t('optional')),
      list,
      make('p', {}, add),
    ),
  );
}
