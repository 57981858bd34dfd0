// The field of the invite form into which an admin pastes addresses.
import { addressKey, readAddresses } from './address_list.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, field, select } from '../lib/forms.js';
import { Mailing } from './mailing.js';
import { memory } from '../lib/memory.js';
import { held } from '../lib/held_calls.js';
import { languageNames } from '../languages/names.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').User} User */

const ENTRIES_MAX = 1000; // an admin cannot have more open invites
const ROWS_MAX = 5000; // with what is left out
const PAGE = 1000;

/**
 * @param {Client} client
 * @returns {Promise<Map<string, User>>} the accounts, by address; an enabled one if several share it
 */
async function accountsByAddress(client) {
  const found = new Map();
  for (let afterUserId = '', hasMore = true; hasMore;) {
    const page = await client.call('ListUsers', { afterUserId, limit: PAGE }, CALL_OPTIONS);
    for (const user of page.users) {
      const key = addressKey(user.email ?? '');
      if (key && (!user.isDisabled || !found.has(key))) found.set(key, user);
    }
    afterUserId = page.users.at(-1)?.userId ?? '';
    hasMore = page.hasMore;
  }
  return found;
}

/**
 * @param {import('./address_list.js').Entry} entry
 * @param {User} [user] who has the address
 * @returns {import('./mailing.js').Recipient}
 */
function recipientOf({ address, text, isRepeated, whyNot }, user) {
  if (whyNot) return { label: text, note: '', whyNot };
  if (!address)
    return {
      label: text,
      note: '',
      whyNot: text.includes('@') ? t('invalid address') : t('no address'),
      isProblem: true,
    };
  if (isRepeated) return { label: address, note: text, whyNot: t('listed twice') };
  if (!user) return { label: address, note: text, invite: { email: address } };
  if (user.isDisabled)
    return { label: address, note: `@${user.userId}`, whyNot: t('account is disabled'), isProblem: true };
  if (!user.isUnclaimed) return { label: address, note: `@${user.userId}`, whyNot: t('has an account') };
  return {
    label: address,
    note: t('Gets the account {username}, with its roles and channels', { username: `@${user.userId}` }),
    invite: { userId: user.userId },
  };
}

export class InviteAddresses {
  #client;
  #onChange;
  /** @type {HTMLTextAreaElement} */
  #text = make('textarea', {
    id: 'invite-addresses',
    class: 'address-box',
    rows: '3',
    dir: 'ltr',
    spellcheck: 'false',
    autocapitalize: 'none',
    autocomplete: 'off',
  });
  #mailing = new Mailing(() => this.#onChange());
  /** @type {Promise<Map<string, User>> | null} */
  #accounts = null;
  #restored = make(
    'p',
    { class: 'part-note', hidden: '' },
    t('This list was interrupted. Choose its roles, channels and dates again, and send the rest.'),
  );
  #language = select('invite-language', [[t('The server’s default'), ''], ...languageNames()]);
  languageField = field(t('Language of the mail'), this.#language);
  element = make(
    'div',
    {},
    this.#restored,
    field(
      t('Email addresses'),
      this.#text,
      t('paste them from a mail program or a spreadsheet, or leave this empty for a link'),
    ),
    this.#mailing.element,
  );

  /**
   * @param {Client} client
   * @param {() => void} onChange of `isUsed` or `count`
   */
  constructor(client, onChange) {
    this.#client = client;
    this.#onChange = onChange;
    this.languageField.hidden = true;
    this.#text.addEventListener('input', () => {
      this.#remember(null);
      this.#read().catch(() => {}); // send() reports it
    });
  }

  /** @param {{addresses: string[], isForGuests: boolean} | null} list */
  #remember(list) {
    memory.inviteList = list;
    this.#restored.hidden = true;
  }

  /** Shows the list of this tab's interrupted run, if any. Returns whether it was for guests. */
  restore() {
    const list = memory.inviteList;
    if (!list) return false;
    this.#text.value = list.addresses.join('\n');
    this.#restored.hidden = false;
    this.#read().catch(() => {});
    return list.isForGuests;
  }

  get isUsed() {
    return this.#text.value.trim() !== '';
  }

  get count() {
    return this.#mailing.due.length;
  }

  /** @param {boolean} isForGuests */
  setKind(isForGuests) {
    this.#mailing.isForGuests = isForGuests;
    this.#mailing.show();
    this.#onChange();
  }

  async #read() {
    this.languageField.hidden = !this.isUsed;
    this.#onChange();
    this.#accounts ??= this.#mailing
      .load(this.#client)
      .then(() => accountsByAddress(this.#client))
      .catch((error) => {
        this.#accounts = null;
        throw error;
      });
    const accounts = await this.#accounts;
    const entries = readAddresses(this.#text.value);
    let count = 0;
    const end = entries.findIndex(
      ({ address, isRepeated }, index) => index === ROWS_MAX || (address && !isRepeated && ++count > ENTRIES_MAX),
    );
    const recipients = entries
      .slice(0, end < 0 ? undefined : end)
      .map((entry) => recipientOf(entry, accounts.get(addressKey(entry.address))));
    if (end >= 0) {
      const { address, text } = entries[end];
      const note = tn('A list has at most {count} address.', 'A list has at most {count} addresses.', ENTRIES_MAX, {
        count: ENTRIES_MAX,
      });
      recipients.push({
        label: t('{email} and all after it', { email: address || text }),
        note,
        whyNot: t('too many|addresses'),
        isProblem: true,
      });
    }
    this.#mailing.show(recipients);
    this.#onChange();
  }

  /** @param {import('./mailing.js').Invite} settings of the new accounts */
  async send(settings) {
    this.#accounts = null; // people may have joined since
    await held('CreateInvite', () => this.#read());
    if (this.count === 0) throw new Error(t('There is nobody in this list to invite.'));
    this.#text.readOnly = true;
    this.#mailing.element.scrollIntoView({ block: 'nearest' });
    // Only the addresses: an export may have passwords.
    this.#remember({ addresses: this.#mailing.due.map(({ label }) => label), isForGuests: this.#mailing.isForGuests });
    const language = this.#language.value;
    try {
      const isComplete = await this.#mailing.send(this.#client, ({ invite }) => ({
        ...(invite?.userId ? { ttlMs: settings.ttlMs } : settings),
        ...(language && { language }),
      }));
      if (isComplete) this.#remember(null);
    } finally {
      this.#text.readOnly = false;
      this.#onChange();
    }
  }
}
