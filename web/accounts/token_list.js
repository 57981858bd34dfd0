// Lists an account's sessions, API tokens or invites, revokes them, and creates API tokens.
import { confirmed } from '../lib/confirm.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, form, input, secret, select } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { DAY_MS, dayText, timeText } from '../lib/times.js';
import { whenConnected } from '../lib/connection.js';
import { sentences, t, tn } from '../languages/translate.js';
import { explainWrite } from '../lib/errors.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Token} Token */

const KINDS = {
  SESSION: {
    none: t('No sessions.'),
    question: t('Revoke this session?'),
    effect: t('The browser or program that uses it is logged out at once.'),
  },
  API: {
    none: t('No API tokens.'),
    question: t('Revoke this API token?'),
    effect: t('Programs that use it stop working at once.'),
  },
  INVITE: {
    none: t('No invites.'),
    question: t('Revoke this invite?'),
    effect: t('Its link stops working. Accounts that were created with it stay.'),
  },
};

const NO_EXTERNAL_TOKENS = t(
  'API tokens are turned off for people with single sign-on. Whoever runs your servers can allow them with auth.oidc.token_lifetime.',
);

/** @param {Token} token The node names devices and invites in English. */
function nameOf({ kind, name, device = '' }) {
  const [browser, system] = device.split(/ on /);
  if (system) return t('{browser} on {system}', { browser, system });
  if (kind !== 'INVITE') return name || device;
  if (name === 'guest') return t('guest|beside a name');
  const [, isClaim, username] = /^(?:(claim link)|password reset) for (.+)$/.exec(name) ?? [];
  if (!username) return name;
  return isClaim ? t('claim link for {username}', { username }) : t('password reset for {username}', { username });
}

export class TokenList {
  #client;
  #kind;
  #userId;
  #list = make('ul', { class: 'rows' });
  #status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  /** @type {HTMLElement} */
  element = make('div', { class: 'token-list', tabindex: '-1' }, this.#list, this.#status);

  /**
   * @param {Client} client
   * @param {Token['kind']} kind
   * @param {string} [userId] the caller if absent
   */
  constructor(client, kind, userId = '') {
    this.#client = client;
    this.#kind = kind;
    this.#userId = userId;
    this.load();
  }

  async load() {
    try {
      const { tokens } = await whenConnected(this.#status, () =>
        this.#client.call('ListTokens', { userId: this.#userId }, CALL_OPTIONS),
      );
      const shown = tokens
        .filter(({ kind }) => kind === this.#kind)
        .reverse()
        .sort((a, b) => Number(b.isCurrent) - Number(a.isCurrent));
      this.#list.replaceChildren(...shown.map((token) => this.#row(token)));
      setText(this.#status, shown.length === 0 ? KINDS[this.#kind].none : '');
    } catch (error) {
      setText(this.#status, sentences(t('The list could not be loaded.'), describe(error)));
    }
  }

  /** @param {Token} token */
  #row(token) {
    const created = timeText(token.createdUnixMs);
    const began =
      token.kind === 'SESSION' ? t('Logged in {date}', { date: created }) : t('Created {date}', { date: created });
    const date = Number(token.expiresUnixMs) > 0 ? timeText(token.expiresUnixMs) : '';
    const times =
      token.name || token.device
        ? `${began} · ${date ? t('expires {date}', { date }) : t('never expires')}`
        : date
          ? t('Expires {date}', { date })
          : t('Never expires');
    const title = nameOf(token) || began;
    const uses = token.usesLeft ? ` · ${tn('{count} use left', '{count} uses left', token.usesLeft)}` : '';
    const used =
      Number(token.lastUsedUnixMs) > 0
        ? ` · ${t('last used {date}', { date: dayText(token.lastUsedUnixMs ?? '0') })}`
        : '';
    const revoke = button(t('Revoke'), () => this.#revoke(token), 'button is-warning');
    revoke.setAttribute('aria-label', t('Revoke: {name}', { name: title }));
    return make(
      'li',
      {},
      make('div', { class: 'row-text' }, make('bdi', {}, title), make('small', {}, times, used, uses)),
      token.isCurrent ? make('span', { class: 'tag is-good' }, t('This browser')) : revoke,
    );
  }

  /** @param {Token} token */
  async #revoke({ tokenId, kind }) {
    const { question, effect } = KINDS[kind];
    if (!(await confirmed({ title: question, text: effect, action: t('Revoke') }))) return;
    try {
      await this.#client.call('RevokeToken', { tokenId }, CALL_OPTIONS);
    } catch (/** @type {any} */ error) {
      if (error.reason !== 'TOKEN_NOT_FOUND') {
        setText(this.#status, explainWrite(t('It was not revoked.'), error, describe(error)));
        return;
      }
    }
    this.element.focus(); // the button is about to go
    await this.load();
  }
}

/**
 * A form for a new API token, and the list of the existing ones.
 * @param {Client} client
 * @param {string} note
 * @param {{userId?: string, isExternal?: boolean, isLasting?: boolean}} owner `userId` is a bot, or else it is the
 *   caller. With `isLasting`, the default is a token without an end.
 */
export function apiTokenSections(client, note, { userId = '', isExternal = false, isLasting = false }) {
  const list = new TokenList(client, 'API', userId);
  const name = input('token-name', { required: '', autocomplete: 'off', placeholder: t('Deploy script'), dir: 'auto' });
  const lifetime = select(
    'token-lifetime',
    isExternal
      ? [
          [t('The longest time allowed'), 0],
          [t('1 day'), DAY_MS],
        ]
      : [
          [t('90 days'), 90 * DAY_MS],
          [t('30 days'), 30 * DAY_MS],
          [t('1 year'), 365 * DAY_MS],
          [t('Never'), 0],
        ],
  );
  if (isLasting) lifetime.value = '0';
  const action = async () => {
    const { token, expiresUnixMs } = await client
      .call('CreateToken', { name: name.value.trim(), ttlMs: lifetime.value, userId }, CALL_OPTIONS)
      .catch((error) => {
        throw error.reason === 'EXTERNAL_ACCOUNT' ? new Error(NO_EXTERNAL_TOKENS) : error;
      });
    name.value = '';
    list.load();
    return secret(
      'token-secret',
      t('New token'),
      token,
      Number(expiresUnixMs) > 0
        ? t('Copy it now. It is not shown again. It works until {date}.', { date: timeText(expiresUnixMs) })
        : t('Copy it now. It is not shown again.'),
    );
  };
  return [
    section(
      t('Create an API token'),
      note,
      form(
        { id: 'token-form', submit: t('Create token'), action },
        make('div', { class: 'field-pair' }, field(t('Token name'), name), field(t('Expires after'), lifetime)),
      ),
    ),
    section(t('API tokens'), '', list.element),
  ];
}
